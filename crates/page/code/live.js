// Starts the live page, and keeps its scenario: in the address, and with all earlier ones for undoing.

/** After so many milliseconds the pointer shows that a task takes long. Changing it restyles the whole page. */
const PATIENCE = 200;

class Session {
  constructor() {
    this.scenario = '';
    /** From 1. @type {number | undefined} */
    this.lesson = undefined;
    /** The lesson and the scenario in the address, as far as they are on show. @type {string | null} */
    this.shown = null;
    /** The scenario before each edit, with the moment on show then. @type {{scenario: string, time: number}[]} */
    this.earlier = [];
    this.showsHint = false;
    /** The number of tasks that have not finished, and the last of them. */
    this.waiting = 0;
    this.last = Promise.resolve();
    this.troubleText = make('span');
    this.trouble = make('div', 'panel trouble', this.troubleText, button('✕', () => (this.trouble.hidden = true), '', 'Close'));
    Object.assign(this.trouble, { hidden: true, role: 'alert' });
    document.body.append(this.trouble);
  }

  /**
   * Carries out a task after all earlier ones. If it fails, the page says why and stays as it is.
   * @param {() => Promise<void>} task
   */
  enqueue(task) {
    const { dataset } = document.documentElement;
    this.waiting++;
    dataset.busy = 'true';
    const slow = setTimeout(() => (dataset.slow = 'true'), PATIENCE);
    this.trouble.hidden = true;
    this.last = this.last.then(task).catch((error) => this.complain(error)).then(() => {
      clearTimeout(slow);
      if (--this.waiting > 0) return;
      delete dataset.busy;
      delete dataset.slow;
    });
    return this.last;
  }

  /** @param {Error} error */
  complain(error) {
    this.troubleText.textContent = capital(error.message);
    this.trouble.hidden = false;
    const hand = player?.hand;
    // A switch that was refused goes back.
    if (hand) hand.element.querySelectorAll('select').forEach((list) => (list.value = hand.answer.bug ?? 'none'));
    setTimeout(() => player?.show());
  }

  /** Shows what the address asks for. */
  open() {
    const address = readAddress();
    return this.enqueue(async () => {
      if (Session.key(address) === this.shown) return player?.follow();
      const [lesson, letters] = [parseInt(address.get('lesson') ?? '') || undefined, address.get('scenario')];
      try {
        await this.begin(await ask({ lesson, scenario: letters ? await fromLink(letters) : undefined }), lesson, address);
      } catch (error) {
        if (!player) await this.begin(await ask({}), undefined, new URLSearchParams());
        throw error;
      }
    });
  }

  /** @param {URLSearchParams} address */
  static key(address) {
    return `${address.get('lesson')} ${address.get('scenario')}`;
  }

  /**
   * Shows a run that has nothing to do with the one before.
   * @param {Answer} answer
   * @param {number | undefined} lesson
   * @param {URLSearchParams} address
   */
  async begin(answer, lesson, address) {
    Object.assign(this, { lesson, earlier: [], showsHint: false });
    const next = this.adopt(answer, await load(answer.sheet), address);
    /** @type {[string, string, string][]} */
    const all = answer.lessons.map((title, place) => [String(place + 1), title, `lesson=${place + 1}`]);
    const list = lessons([['Free play', '', ''], ...all], lesson ?? 0);
    list.children[0].after(make('li', 'faint', 'Lessons:'));
    document.getElementById('page')?.replaceChildren(...(all.length > 0 ? [list] : []), next.element);
    list.scrollLeft = /** @type {HTMLElement} */ (list.querySelector('[aria-current]')).offsetLeft - 60;
    next.timeline.show(0, 10 * next.head.election_timeout[1]);
    next.follow();
  }

  /**
   * Changes the scenario at the moment on show, unless the change has its own.
   * @param {Change} change
   */
  edit(change) {
    return this.enqueue(async () => {
      const { time } = /** @type {Player} */ (player);
      // The next whole microsecond: all that is on show has happened by then.
      const now = (Math.floor(time / 1e3) + 1) * 1e3;
      const answer = await ask({ scenario: this.scenario, lesson: this.lesson, edit: { at: now, ...change } });
      this.earlier.push({ scenario: this.scenario, time });
      await this.replace(answer, 'at' in change ? time : now);
    });
  }

  undo() {
    return this.enqueue(async () => {
      const last = this.earlier.at(-1);
      if (!last) return;
      const answer = await ask({ scenario: last.scenario, lesson: this.lesson });
      this.earlier.pop();
      await this.replace(answer, last.time);
    });
  }

  /**
   * Shows a changed run in place of the present one.
   * @param {Answer} answer
   * @param {number} time
   */
  async replace(answer, time) {
    const [film, scenario] = await Promise.all([load(answer.sheet), toLink(answer.scenario)]);
    const old = /** @type {Player} */ (player);
    const focusable = (/** @type {Player} */ it) => [.../** @type {NodeListOf<HTMLElement>} */ (it.element.querySelectorAll('.controls button, .hand .row :is(button, input, select), .actions button'))];
    const focus = focusable(old).findIndex((element) => element === document.activeElement);
    const scrolled = scrollY;
    const next = this.adopt(answer, film, new URLSearchParams({ ...(this.lesson && { lesson: String(this.lesson) }), scenario }));
    old.element.replaceWith(next.element);
    next.succeed(old, time);
    focusable(next)[focus]?.focus({ preventScroll: true });
    scrollTo(0, scrolled);
  }

  /**
   * Makes the player of a run, and puts its scenario into the address.
   * @param {Answer} answer
   * @param {Film} film
   * @param {URLSearchParams} address
   */
  adopt(answer, film, address) {
    [this.scenario, this.shown] = [answer.scenario, Session.key(address)];
    writeAddress(address);
    player = new Player(film, new Hand(this, answer, film.run));
    return player;
  }

  copyLink() {
    return this.enqueue(async () => {
      player?.remember();
      const address = readAddress();
      address.set('scenario', await toLink(this.scenario));
      this.shown = Session.key(address);
      writeAddress(address);
      flushAddress();
      try {
        await navigator.clipboard.writeText(location.href);
      } catch (cause) {
        throw new Error("this browser doesn't let the page copy\nhelp: copy the link from the address bar", { cause });
      }
    });
  }
}

const session = new Session();
start(() => session.open());
