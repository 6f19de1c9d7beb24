// Starts a page that holds its runs, and lays out all parts of a run at once.

import { readAddress } from './address.js';
import { button, dropDown, make, setText } from './elements.js';
import { load } from './film.js';
import { lab } from './lab.js';
import { Player } from './player.js';
import { putOnShow, start } from './start.js';
import { SECOND, capital, counted, lasting, moment, nameOf, nodeWord } from './words.js';

/**
 * How much time goes by in a second of watching; 0 goes slowly where something happens.
 * @type {[string, number][]}
 */
const SPEEDS = [
  ['slow where it matters', 0],
  ['10 µs a second', 1e4],
  ['100 µs a second', 1e5],
  ['1 ms per second', 1e6],
  ['10 ms per second', 1e7],
  ['100 ms per second', 1e8],
  ['as it was', 1e9],
  ['10 s a second', 1e10],
  ['1 min a second', 6e10],
  ['10 min a second', 6e11],
];

/** What one can jump to. @type {[string, CaptionKind | ''][]} */
const TARGETS = [
  ['anything', ''],
  ['election', 'election'],
  ['fault', 'fault'],
  ['defence', 'defence'],
  ['broken rule', 'rule'],
];

/** The totals list at most this many faults. */
const MOST_FAULTS = 4;

const recordings = [.../** @type {NodeListOf<HTMLElement>} */ (document.querySelectorAll('script.run'))];
let shownRecording = -1;
/** @type {Player | null} */
let shownPlayer = null;

start(async (page) => {
  const number = parseInt(readAddress().get('run') ?? '') || 1;
  const wanted = Math.max(0, Math.min(recordings.length - 1, number - 1));
  if (wanted !== shownRecording) {
    shownRecording = wanted;
    if (shownPlayer) shownPlayer.isPlaying = false;

    // The user may go on to another run while this one loads.
    const film = await load(recordings[wanted].textContent ?? '');
    if (wanted !== shownRecording) return;

    const hadFocus = !!document.activeElement?.closest('.lessons');
    shownPlayer = new Player(film);
    putOnShow(shownPlayer);
    const list = lessons(
      recordings.map((run, place) => [String(place + 1), run.dataset.title ?? '', `run=${place + 1}`]),
      wanted,
    );
    page.replaceChildren(...(recordings.length > 1 ? [list] : []), layOut(shownPlayer));
    if (hadFocus) /** @type {HTMLElement} */ (page.querySelector('.play')).focus({ preventScroll: true });
  }
  shownPlayer?.follow();
});

/** @param {Player} player */
function layOut(player) {
  player.track.bar.prepend(reignsOf(player));
  const cluster = make('div', 'cluster', player.stagePanel, player.logsPanel, player.captions.panel);
  const main = make(
    'div',
    'main',
    headerOf(player.head),
    controlsOf(player),
    cluster,
    player.track.panel,
    player.messagesPanel,
  );
  const side = make(
    'div',
    'side',
    player.details.element,
    ...totalsOf(player.head),
    player.captions.listPanel,
  );
  return make('div', 'player', main, side);
}

/** @param {Player} player */
function controlsOf(player) {
  const play = button('', () => player.play(!player.isPlaying), 'play');
  const clock = Object.assign(make('output'), { ariaLive: 'off' });
  player.onShow = () => {
    setText(play, player.isPlaying ? '❚❚ Pause' : '▶ Play');
    setText(clock, player.clock);
  };

  const speed = dropDown(SPEEDS, (value) => (player.speed = value));
  const target = dropDown(TARGETS, (value) => (player.target = value));
  const jumps = [
    button('◀', () => player.next(-1), '', 'Jump back'),
    button('▶', () => player.next(1), '', 'Jump on'),
  ];
  return make(
    'div',
    'controls',
    play,
    clock,
    make('label', 'speed', 'Speed', speed),
    make('span', 'group', make('label', '', 'Jump to', target), ...jumps),
  );
}

/** @param {Head['broken'][number]} rule */
function brokenRule(rule) {
  return `At ${moment(rule.time)} ${rule.rule} is broken: ${rule.message}.`;
}

/**
 * Why the run did not pass: its first failure, and the number of the others. Null if it passed.
 * @param {Head} head
 */
function failureOf(head) {
  if (head.mood === 'good') return null;
  const rules = head.broken.filter((rule) => !rule.is_excused).sort((one, other) => one.time - other.time);
  const [first, ...others] = [...rules.map(brokenRule), ...head.missed];
  if (!first) return head.reason && `${capital(head.verdict)}: ${head.reason}.`;
  return others.length > 0 ? `${first} The run has ${counted(others.length, 'more failure')}.` : first;
}

/** @param {Head} head */
function headerOf(head) {
  const expected = head.mood === 'good' && head.broken.length > 0 ? ', as expected' : '';
  const result =
    head.broken.length > 0 ? counted(head.broken.length, 'broken rule') + expected : head.verdict;
  const verdict = make('span', `verdict ${head.mood}`, result);
  const size = `${counted(head.nodes, nodeWord())}, ${lasting(head.duration)}`;
  const facts = `${size}, seed ${head.seed}${head.implementation}`;

  const about = make('details', '', make('summary', '', 'About this run, and keys'));
  if (!lab) about.append(make('p', '', head.about));
  if (head.reason) about.append(make('p', '', `Verdict: ${head.verdict}: ${head.reason}`));
  if (head.replay) about.append(make('p', '', 'Run it again: ', make('code', '', head.replay)));
  about.append(
    make(
      'p',
      '',
      'Keys: space plays; ← and → go from caption to caption, with Shift from record to record; Enter ' +
        'on the timeline shows the causes; Tab reaches the messages in the picture; ↑ and ↓ go through the ' +
        'diagram of messages; + and − zoom; Escape closes.',
    ),
  );

  const header = make(
    'header',
    '',
    make('h1', '', head.lesson?.title ?? head.scenario),
    verdict,
    make('span', 'faint', facts),
  );

  // The lab has rules of its own, such as deadlines. Only this text tells of one that was broken.
  if (lab && head.about) header.append(make('p', '', head.about));
  const failure = lab || head.lesson ? null : failureOf(head);
  if (failure) header.append(make('p', `failure ${head.mood}`, failure));
  if (head.lost_writes) header.append(make('p', 'bad', make('strong', '', head.lost_writes)));
  if (head.unserved_group) header.append(make('p', 'odd', head.unserved_group));
  if (head.end < head.duration)
    header.append(make('p', 'odd', `This run has too many events: the page ends at ${moment(head.end)}.`));
  for (const sentence of head.broken.filter(({ record }) => !record).map(brokenRule))
    if (!failure?.startsWith(sentence)) header.append(make('p', 'bad', sentence));
  if (head.lesson) header.append(make('p', '', head.lesson.text));
  header.append(about);
  return header;
}

/**
 * The panel with the figures of the whole run, if there are any. A lesson does not give its end away.
 * @param {Head} head
 */
function totalsOf({ totals, lesson }) {
  const faults = totals.faults.slice(0, MOST_FAULTS);
  if (totals.faults.length > MOST_FAULTS) faults.push(`and ${totals.faults.length - MOST_FAULTS} more`);

  const rows = Object.entries({ ...totals, faults })
    .filter(([, lines]) => lines.length > 0)
    .flatMap(([subject, lines]) => [
      make('dt', `of-${subject}`, subject),
      ...lines.map((line) => make('dd', '', line)),
    ]);
  if (lesson || rows.length === 0) return [];

  const panel = make(
    'details',
    'panel totals',
    make('summary', '', 'The whole run'),
    make('dl', '', ...rows),
  );
  panel.open = true;
  return [panel];
}

/**
 * Who led, and why that changed.
 * @param {Player} player
 */
function reignsOf(player) {
  const list = make('ol', 'reigns');
  list.setAttribute('aria-label', 'Who led, and why it changed');
  const { reigns, leaderless } = player.head;

  /** @type {(className: string, time: number, ...text: (string | Node)[]) => void} */
  const item = (className, time, ...text) => {
    const element = button('', () => player.jump(time), 'plain-text');
    element.append(...text);
    list.append(make('li', className, element));
  };

  const most = 9;
  const digits = player.head.end < 5 * SECOND ? 3 : 1;
  const all = [
    ...reigns.map((reign) => ({ at: reign.from, reign, outage: null })),
    ...leaderless.map((outage) => ({ at: outage.from, reign: null, outage })),
  ].sort((one, other) => one.at - other.at);

  for (const { reign, outage } of all.slice(0, most)) {
    const { from, to } = reign ?? outage;
    const length = ` for ${lasting(to - from)}`;
    if (reign) {
      const since = `${reign.is_rival ? ' as a rival' : ''} from ${moment(from, digits)}`;
      item('led', from, make('b', '', `${nameOf(reign.leader)} led`), since + length);
    } else if (outage.why === null) item('gap', from, make('b', '', 'no leader'), length);
    else item('gap', from, make('b', '', outage.why), `: no leader${length}`);
  }
  if (all.length > most) list.append(make('li', 'faint', `and ${all.length - most} more: see the timeline`));
  return list;
}

/**
 * Buttons that lead from lesson to lesson. Only the current one shows its title.
 * @param {[string, string, string][]} all the mark, the title and the address of each
 * @param {number} current
 */
function lessons(all, current) {
  const items = all.map(([mark, title, address], place) => {
    const item = button(
      place === current ? `${mark}  ${title}` : mark,
      () => (location.hash = address),
      '',
      `${mark} ${title}`,
    );
    item.title = title;
    if (place === current) item.setAttribute('aria-current', 'true');
    return make('li', '', item);
  });
  const list = make('ol', 'lessons', ...items);
  list.setAttribute('aria-label', 'Lessons');
  return list;
}
