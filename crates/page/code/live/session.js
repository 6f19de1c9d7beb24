// The state of the live page, and all that changes it.
//
// In free play the state is a scenario, and in a lesson it is the progress of its guide. Either is kept in
// the address. A link with both a lesson and a scenario has no steps: the user solves its task in any way.

import { flushAddress, readAddress, writeAddress } from '../address.js';
import { Player } from '../player.js';
import { putOnShow } from '../start.js';
import { momentInAddress } from '../words.js';
import { ask, fromLink, justAfter, toLink } from './engine.js';
import { Guide, progressIn } from './guide.js';
import { keep, keepHistory, recall, recallHistory } from './memory.js';
import { LiveScreen } from './screen.js';

/** The parts of an address that say which run is on show. */
const RUN_IN_ADDRESS = ['lesson', 'scenario', 'step', 'taken', 'guess'];

/** @param {URLSearchParams} address */
function runIn(address) {
  return RUN_IN_ADDRESS.map((name) => address.get(name)).join();
}

export class Session {
  /** @type {{version: Version, player: Player} | null} */
  #current = null;

  constructor() {
    /** From 1. @type {number | undefined} */
    this.lesson = undefined;
    /** @type {Guide | null} */
    this.guide = null;
    /** The address of the run on show, without the moment. */
    this.address = new URLSearchParams();
    /** What was on show before each edit or new start. @type {Past[]} */
    this.earlier = [];
    /** Whether the cluster runs on after an action in free play. */
    this.runsOn = true;

    /** The action whose run is being made. @type {Offer | null} */
    this.pending = null;
    /** The number of tasks that have not finished, and the last of them. */
    this.waiting = 0;
    this.last = Promise.resolve();

    /** @type {LiveScreen} */
    this.screen = new LiveScreen(this);
    addEventListener('pagehide', () => this.keepWork());
  }

  get player() {
    return this.#current?.player;
  }

  /** The run on show, and its player. */
  get current() {
    if (!this.#current) throw new Error('no run is on show yet');
    return this.#current;
  }

  /** Whether the point of the lesson has happened, and has been played together with all steps. */
  get isFinished() {
    const { version, player } = this.current;
    const { guide } = this;
    const hasStepsLeft =
      guide !== null && (guide.place < guide.steps.length - 1 || player.horizon < guide.end);
    return !hasStepsLeft && (guide?.hasReachedGoal || (version.answer.solved ?? Infinity) <= player.horizon);
  }

  /** Whether the lesson is finished, with a right answer to each of its questions. */
  get isSolved() {
    return this.isFinished && !this.guide?.missedSteps.length;
  }

  /**
   * Carries out a task after all earlier ones. If it fails, the page says why and stays as it is.
   * @param {() => Promise<void> | void} task
   */
  enqueue(task) {
    const { dataset } = document.documentElement;
    this.waiting++;
    dataset.busy = 'true';
    this.screen.complain('');

    const finish = () => {
      if (--this.waiting > 0) return;
      delete dataset.busy;
      this.pending = null;
      this.player?.show();
    };
    this.last = this.last
      .then(task)
      .catch((error) => this.screen.complain(error.message))
      .then(finish);
    return this.last;
  }

  /** Shows what the address asks for. */
  open() {
    const asked = readAddress();
    // The player must not write its moment into the new address.
    if (this.player) this.player.isPlaying = false;

    return this.enqueue(async () => {
      this.keepWork();
      const isBareLesson = [...asked.keys()].join() === 'lesson';
      const address = new URLSearchParams((isBareLesson && recall(`lesson ${asked.get('lesson')}`)) || asked);
      if (this.player && !this.guide && runIn(address) === runIn(this.address)) {
        writeAddress(address);
        return this.player.follow();
      }

      try {
        await this.begin(address);
      } catch (error) {
        if (!this.player) await this.begin(new URLSearchParams());
        throw error;
      }
    });
  }

  /**
   * Shows a run that has nothing to do with the one before.
   * @param {URLSearchParams} address
   */
  async begin(address) {
    const lesson = parseInt(address.get('lesson') ?? '') || undefined;
    if (lesson && !/^\d{1,9}$/.test(String(lesson))) throw new Error(`there is no lesson ${lesson}`);
    const letters = address.get('scenario');
    const guide = lesson && !letters ? await Guide.resume(lesson, progressIn(address)) : null;
    const version =
      guide?.version ?? (await ask({ lesson, scenario: letters ? await fromLink(letters) : undefined }));

    // Undo leads from one free play back to the one before, also if lessons or a reload came between them.
    this.keepWork();
    const history = lesson ? [] : recallHistory();
    const isResumed = history.at(-1)?.scenario === version.answer.scenario;
    this.earlier = isResumed ? history.slice(0, -1) : history;

    this.lesson = lesson;
    this.guide = guide;
    this.screen.view = '';
    if (guide && !address.has('t')) address.set('t', momentInAddress(guide.start));

    const player = this.adopt(version, address);
    player.horizon = guide?.start ?? 0;
    player.timeline.show(0, 10 * player.head.election_timeout[1]);
    player.follow();
    player.halt = guide?.end ?? Infinity;
  }

  /**
   * Makes the player of a run, and puts the run into the address.
   * @param {Version} version
   * @param {URLSearchParams} address
   */
  adopt(version, address) {
    const player = new Player(version.film);
    this.#current = { version, player };
    this.address = address;
    writeAddress(address);
    putOnShow(player);
    this.screen.mount(player);
    return player;
  }

  /**
   * Takes an action at the moment on show. The screen shows it at once, and time waits for the new run.
   * @param {Offer} offer
   */
  act(offer) {
    // The buttons are those of the run on show, and may mean something else in the one that is being made.
    if (this.waiting > 0) return;
    const { version, player } = this.current;
    const { time, isPlaying } = player;
    this.pending = offer;
    player.play(false);

    this.enqueue(async () => {
      if (this.guide) {
        await this.guide.act();
        return this.showStep(this.guide);
      }

      const { scenario } = version.answer;
      const at = justAfter(time);
      const changed = await ask({ scenario, lesson: this.lesson, edit: { at, ...offer.change } });
      this.earlier.push({ scenario, time });
      await this.replace(changed, 'at' in offer.change ? time : at);
      this.current.player.play((this.runsOn || isPlaying) && time < player.head.end);
    });
  }

  /**
   * Goes on in free play with the cluster of a lesson. Undo brings the present one back.
   * @param {number} lesson
   */
  borrowCluster(lesson) {
    if (this.waiting > 0) return;
    const { version, player } = this.current;
    this.enqueue(async () => {
      const guide = new Guide(lesson, await ask({ lesson }));
      const borrowed = await ask({ scenario: guide.version.answer.scenario });
      this.earlier.push({ scenario: version.answer.scenario, time: player.time });
      await this.replace(borrowed, guide.start);
    });
  }

  undo() {
    this.enqueue(async () => {
      const last = this.earlier.at(-1);
      if (!last) return;
      const version = await ask({ scenario: last.scenario, lesson: this.lesson });
      this.earlier.pop();
      await this.replace(version, last.time);
    });
  }

  /**
   * Shows a changed run in place of the present one. What had been played after `time` is void.
   * @param {Version} version
   * @param {number} time
   */
  async replace(version, time) {
    const address = await this.addressOf(version, this.lesson);
    const old = this.current.player;
    this.adopt(version, address).succeed(old, time);
    this.keepWork();
  }

  /**
   * @param {Version} version
   * @param {number} [lesson]
   */
  async addressOf({ answer }, lesson) {
    return new URLSearchParams({
      ...(lesson && { lesson: String(lesson) }),
      scenario: await toLink(answer.scenario),
    });
  }

  /**
   * Shows the moment at which a lesson stands, and plays after the last action of a step.
   * @param {Guide} guide
   */
  showStep(guide) {
    const old = this.current.player;
    old.chosen = null;
    this.screen.view = '';

    const player = this.adopt(guide.version, guide.address);
    player.halt = guide.end;
    player.succeed(old, guide.start);
    // A step without an action waits until its text has been read.
    player.play(guide.taken > 0 && guide.phase(player.horizon) === 'watching');
    flushAddress();
    this.keepWork();
  }

  /** Keeps the place in the lesson or in free play, so that the user can come back to it. */
  keepWork() {
    if (!this.player) return;
    const address = new URLSearchParams(this.address);
    address.set('t', momentInAddress(this.player.time));
    address.delete('event');

    // A finished lesson has no work left, and begins anew when it is chosen again.
    if (this.lesson) return keep(`lesson ${this.lesson}`, this.isFinished ? '' : String(address));

    keep('free play', `${location.pathname}#${address}`);
    keepHistory([
      ...this.earlier,
      { scenario: this.current.version.answer.scenario, time: this.player.time },
    ]);
  }

  /** Goes back to free play. What another server left in the browser began with another scenario. */
  freePlay() {
    this.keepWork();
    const [path, address] = recall('free play').split('#');
    location.hash = path === location.pathname ? address : '';
  }

  /** Takes the cluster of a lesson into free play. */
  async experiment() {
    const { version, player } = this.current;
    location.hash = `${await this.addressOf(version)}&t=${momentInAddress(player.time)}`;
  }

  /** @param {() => void} confirm */
  copyLink(confirm) {
    this.enqueue(async () => {
      const { version, player } = this.current;
      this.address = this.guide?.address ?? (await this.addressOf(version, this.lesson));
      writeAddress(this.address);
      player.remember();
      flushAddress();

      try {
        await navigator.clipboard.writeText(location.href);
      } catch (cause) {
        throw new Error("this browser doesn't let the page copy\nhelp: copy the link from the address bar", {
          cause,
        });
      }
      confirm();
    });
  }
}
