// Leads through the steps of a lesson.
//
// An action of a lesson always takes effect at the moment of its step, however far the user has played on.
// So the run is the one that the texts describe, and three numbers are all that a link or a reload needs.

import { ask, justAfter } from './engine.js';
import { SCRIPTS } from './lessons.js';
import { keep, recall } from './memory.js';
import { Offers } from './offers.js';

/**
 * The step, from 0; how many of its actions are taken; and the answer that was chosen for its question.
 * @typedef {{place: number, taken: number, guess: number | null}} Progress
 */

export class Guide {
  /**
   * Takes the steps of a lesson up to some point.
   * @param {number} lesson from 1
   * @param {Progress} progress
   */
  static async resume(lesson, { place, taken, guess }) {
    const guide = new Guide(lesson, await ask({ lesson }));
    while (guide.step && guide.place < place) {
      while (guide.action) await guide.act();
      guide.next();
    }
    while (guide.action && guide.taken < taken) await guide.act();
    if (guess !== null && guide.step?.ask?.options[guess]) guide.answer(guess);
    return guide;
  }

  /**
   * @param {number} lesson
   * @param {Version} version the lesson without any action
   */
  constructor(lesson, version) {
    const { begins, steps } = SCRIPTS[lesson - 1];
    this.lesson = lesson;
    this.steps = steps;
    this.version = version;
    /** The same run without the cure, for a step that compares the two. @type {Version | null} */
    this.uncured = null;
    this.place = 0;
    this.taken = 0;
    /** @type {number | null} */
    this.guess = null;
    /** Whether an earlier step has reached the goal. A later one may replay the run with a cure. */
    this.hasReachedGoal = false;

    /** Where the step stands: the moment of its next action, or the one from which it is watched. */
    this.start = begins?.(version.film, 0) ?? 0;
    /** The same for the earlier steps. @type {number[]} */
    this.starts = [];
    /** When the step has shown its point; Infinity while an action is missing. */
    this.end = Infinity;
    this.findEnd();
  }

  /** The present step; none after the last one. */
  get step() {
    return this.steps.at(this.place);
  }

  /** The action that is due. */
  get action() {
    return this.step?.actions?.at(this.taken);
  }

  get offer() {
    return this.action && new Offers(this.version, this.start).find(this.action);
  }

  /** @param {number} horizon how far the run has been played */
  phase(horizon) {
    if (!this.step) return 'finished';
    if (this.step.ask && this.guess === null && this.taken === 0) return 'question';
    if (this.action) return 'action';
    return horizon < this.end ? 'watching' : 'result';
  }

  /** @param {number} guess the place of an option of the step's question */
  answer(guess) {
    this.guess = guess;
    keep(`right ${this.lesson} ${this.place}`, guess === this.step?.ask?.right ? 'yes' : '');
  }

  /** The steps, from 1, whose questions have no answer, or a wrong one as their latest. */
  get missedSteps() {
    return this.steps.flatMap((step, place) =>
      step.ask && !recall(`right ${this.lesson} ${place}`) ? [place + 1] : [],
    );
  }

  /** Takes the action that is due. */
  async act() {
    const { offer, lesson, step } = this;
    if (!offer) throw new Error(`step ${this.place + 1} of this lesson asks for an impossible action`);
    const at = justAfter(this.start);
    const version = await ask({
      lesson,
      scenario: this.version.answer.scenario,
      edit: { at, ...offer.change },
    });

    // The next step may have no action, and so no other chance to ask.
    const cure = (step?.compares ?? this.steps[this.place + 1]?.compares)?.cure;
    const { scenario } = version.answer;
    if (cure) this.uncured = await ask({ lesson, scenario, edit: { at, do: cure, on: false } });

    this.version = version;
    this.taken++;
    this.start = step?.replays && !this.action ? this.starts[this.place - step.replays] : at;
    this.findEnd();
  }

  next() {
    this.hasReachedGoal ||= (this.version.answer.solved ?? Infinity) <= this.end;
    this.starts.push(this.start);
    this.start = this.end;
    this.place++;
    this.taken = 0;
    this.guess = null;
    this.findEnd();
  }

  findEnd() {
    this.end = this.action ? Infinity : (this.step?.until?.(this.version.film, this.start) ?? this.start);
  }

  /** The progress, as an address has it. */
  get address() {
    const address = new URLSearchParams({ lesson: String(this.lesson), step: String(this.place + 1) });
    if (this.taken > 0) address.set('taken', String(this.taken));
    if (this.guess !== null) address.set('guess', String(this.guess));
    return address;
  }
}

/**
 * @param {URLSearchParams} address
 * @returns {Progress}
 */
export function progressIn(address) {
  return {
    place: Number(address.get('step')) - 1,
    taken: Number(address.get('taken')),
    guess: address.has('guess') ? Number(address.get('guess')) : null,
  };
}
