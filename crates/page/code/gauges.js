// The numbers beside nodes and clients, such as the length of an inbox. `gauges.rs` counts them.

import { countTimesUpTo } from './state.js';

/** In the order of their numbers. */
const GAUGES = /** @type {const} */ (['inbox', 'shed', 'rejected', 'waiting', 'backingOff']);

/** @typedef {(typeof GAUGES)[number]} Gauge */

/** Stands in place of a node for all clients together. */
export const ALL_CLIENTS = 0;

export class Gauges {
  /** For each gauge, by owner. @type {Map<number, {times: number[], values: number[]}>[]} */
  #series = GAUGES.map(() => new Map());

  /**
   * Takes the next reading.
   * @param {{gauge: number, owner: number, time: number, value: number}} reading
   */
  add({ gauge, owner, time, value }) {
    const series = this.#series[gauge].get(owner) ?? { times: [], values: [] };
    this.#series[gauge].set(owner, series);
    series.times.push(time);
    series.values.push(value);
  }

  /**
   * Whether anybody's gauge of this kind ever leaves zero.
   * @param {Gauge} gauge
   */
  moves(gauge) {
    return this.#series[GAUGES.indexOf(gauge)].size > 0;
  }

  /**
   * When anybody's gauge of this kind first leaves zero; Infinity if none does.
   * @param {Gauge} gauge
   */
  firstMove(gauge) {
    return Math.min(...[...this.#series[GAUGES.indexOf(gauge)].values()].map(({ times }) => times[0]));
  }

  /**
   * The times at which a gauge rose, each as often as it rose then.
   * @param {Gauge} gauge
   * @param {number} owner
   * @returns {number[]}
   */
  rises(gauge, owner) {
    const { times = [], values = [] } = this.#series[GAUGES.indexOf(gauge)].get(owner) ?? {};
    return times.flatMap((time, place) =>
      Array(Math.max(0, values[place] - (values[place - 1] ?? 0))).fill(time),
    );
  }

  /**
   * The value of a gauge at a moment. It is right only where the page has all records.
   * @param {Gauge} gauge
   * @param {number} owner a node, or `ALL_CLIENTS`
   * @param {number} time
   */
  read(gauge, owner, time) {
    const series = this.#series[GAUGES.indexOf(gauge)].get(owner);
    return series?.values[countTimesUpTo(series.times, time) - 1] ?? 0;
  }
}
