// Starts a page that holds its runs.

const recordings = [.../** @type {NodeListOf<HTMLElement>} */ (document.querySelectorAll('script.run'))];
let shownRecording = -1;

start(async (page) => {
  const address = readAddress();
  const wanted = Math.max(0, Math.min(recordings.length - 1, (parseInt(address.get('run') ?? '') || 1) - 1));
  if (wanted !== shownRecording) {
    shownRecording = wanted;
    if (player) player.isPlaying = false;
    const film = await load(recordings[wanted].textContent ?? '');
    if (wanted !== shownRecording) return;
    const hadFocus = !!document.activeElement?.closest('.lessons');
    player = new Player(film);
    const list = lessons(recordings.map((run, place) => [String(place + 1), run.dataset.title ?? '', `run=${place + 1}`]), wanted);
    page.replaceChildren(...(recordings.length > 1 ? [list] : []), player.element);
    if (hadFocus) player.playButton.focus({ preventScroll: true });
  }
  player?.timeline.draw();
  player?.follow();
});
