// The moments for which the steps of lessons wait. Each is found in the records of the run.

import { Kind } from '../records.js';
import { countUpTo } from '../state.js';

/**
 * The first record of a kind.
 * @param {number} kind
 * @param {number} [node] whose record; by default anybody's
 * @param {(run: Run, at: number) => boolean} [fits]
 * @returns {Moment}
 */
export function firstRecord(kind, node = 0, fits = () => true) {
  return ({ run }, from) => {
    for (let at = countUpTo(run, from - 1); at < run.count; at++) {
      if (run.kind[at] === kind && (!node || run.node[at] === node) && fits(run, at)) return run.time[at];
    }
    return Infinity;
  };
}

/**
 * @param {number} node 0 for any
 * @param {number} role
 * @param {number} [term] by default any
 */
export function becomes(node, role, term) {
  return firstRecord(
    Kind.became,
    node,
    (run, at) => run.became.role[at] === role && (!term || run.became.term[at] === term),
  );
}

/**
 * @param {number} node
 * @param {number} index
 */
export function appends(node, index) {
  return firstRecord(Kind.appended, node, (run, at) => run.appended.index[at] === index);
}

/**
 * @param {number[]} nodes
 * @param {number} index
 */
export function applied(nodes, index) {
  return allOf(
    ...nodes.map((node) => firstRecord(Kind.applied, node, (run, at) => run.applied.index[at] === index)),
  );
}

/**
 * @param {number} node
 * @param {number} state a `BreakerState`
 */
export function breakerTurns(node, state) {
  return firstRecord(Kind.breaker, node, (run, at) => run.breaker.state[at] === state);
}

/** @param {number} outcome how an operation of the client ends */
export function returns(outcome) {
  return firstRecord(Kind.returned, 0, (run, at) => run.returned.outcome[at] === outcome);
}

/**
 * A node has served a message, and the length of its inbox meets a condition.
 * @param {number} node
 * @param {(messages: number) => boolean} fits
 */
export function inboxOf(node, fits) {
  return firstRecord(Kind.delivered, node, (run, at) => fits(run.gauges.read('inbox', node, run.time[at])));
}

/**
 * @param {number} milliseconds
 * @returns {Moment}
 */
export function passing(milliseconds) {
  return (_, from) => from + milliseconds * 1e6;
}

/**
 * @param {...Moment} moments in any order
 * @returns {Moment}
 */
export function allOf(...moments) {
  return (film, from) => Math.max(...moments.map((find) => find(film, from)));
}

/**
 * @param {...Moment} moments each from the one before
 * @returns {Moment}
 */
export function inTurn(...moments) {
  return (film, from) => moments.reduce((time, find) => find(film, time), from);
}
