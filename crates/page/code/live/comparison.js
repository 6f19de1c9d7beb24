// The table in which a lesson compares the same period with and without its cure.

import { make } from '../elements.js';
import { Kind, Outcome } from '../records.js';
import { countUpTo } from '../state.js';
import { capital } from '../words.js';
import { SWITCHES } from './offers.js';

/** @import { Guide } from './guide.js' */

/**
 * The table of the present step, if it has one.
 * @param {Guide} guide
 */
export function comparisonTable({ step, uncured, version, starts, start, end }) {
  if (!step?.compares || !uncured) return [];
  const { cure, stepsBack, rows } = step.compares;
  const from = stepsBack > 0 ? starts[starts.length - stepsBack] : start;

  const titles = [capital(SWITCHES[cure]), 'off', 'on'].map((title) => make('th', '', title));
  const lines = Object.entries(rows).map(([name, count]) => {
    const counts = [uncured, version].map(({ film }) => count(film, from, end).toLocaleString('en'));
    return make('tr', '', make('th', '', name), ...counts.map((text) => make('td', '', text)));
  });
  return [
    make('table', 'comparison', make('thead', '', make('tr', '', ...titles)), make('tbody', '', ...lines)),
  ];
}

/** @type {Count} */
export function retries({ calls }, from, to) {
  return calls.all.filter(({ isRetry, start }) => isRetry && from <= start && start <= to).length;
}

/** @type {Count} */
export function operationsDone({ run }, from, to) {
  let done = 0;
  for (let at = countUpTo(run, from); run.time[at] <= to; at++)
    if (run.kind[at] === Kind.returned && run.returned.outcome[at] === Outcome.done) done++;
  return done;
}

/**
 * The messages with entries that were sent to a node.
 * @param {number} node
 * @returns {Count}
 */
export function appendsTo(node) {
  return ({ run, flights }, from, to) => {
    const sent = flights.all.filter(
      (flight) => flight.to === node && from <= flight.start && flight.start <= to,
    );
    return sent.filter(({ kind, isHeartbeat }) => run.messages[kind].family === 'entries' && !isHeartbeat)
      .length;
  };
}

/**
 * The value of a gauge at the end of the period.
 * @param {import('../gauges.js').Gauge} gauge
 * @param {number} owner
 * @returns {Count}
 */
export function lastReading(gauge, owner) {
  return ({ run }, _, to) => run.gauges.read(gauge, owner, to);
}
