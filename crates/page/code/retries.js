// The clients' retries and their backoff over time: rows for the timeline, and captions.

import { ALL_CLIENTS } from './gauges.js';
import { CLIENTS } from './records.js';
import { countUpTo } from './state.js';

/**
 * The times at which an operation began to back off. An excerpt has none between its periods.
 * @param {Run} run
 */
function backoffTimes(run) {
  // A reading at the start of a period sums up the gap before it.
  const isExact = (/** @type {number} */ time) =>
    run.head.periods.some(([from, to]) => from < time && time <= to);
  return run.gauges.rises('backingOff', ALL_CLIENTS).filter(isExact);
}

/**
 * The rows of the timeline that count what clients do about failed requests.
 * @param {Film} film
 * @returns {CountedRow[]}
 */
export function retryRows({ run, calls }) {
  if (run.head.lab) return [];
  const retries = calls.all.filter((flight) => flight.isRetry).map((flight) => flight.start);
  return [
    { name: 'retries', colour: 'pre', about: 'Requests that clients repeated', times: retries },
    { name: 'backoff', colour: 'defence', about: 'Waits before a retry', times: backoffTimes(run) },
  ];
}

/**
 * A caption for the first backoff after each fault. It counts the others up to the next fault.
 * @param {Run} run
 */
export function backoffCaptions(run) {
  if (run.head.lab) return [];
  const title = 'A client backs off';
  const text =
    'Its request was refused or not answered in time, so it waits before it asks again. ' +
    'That gives the cluster time to recover.';

  /** By the fault that began last. @type {Map<Fault, Caption>} */
  const captions = new Map();
  for (const at of backoffTimes(run)) {
    const fault = run.head.faults.findLast(({ from }) => from <= at);
    if (!fault) continue;

    const earlier = captions.get(fault);
    if (earlier) earlier.repeats?.push(at);
    else
      captions.set(fault, { at, record: recordOfClient(run, at), kind: 'defence', title, text, repeats: [] });
  }
  return [...captions.values()];
}

/**
 * The latest record of any client up to a moment.
 * @param {Run} run
 * @param {number} time
 */
function recordOfClient(run, time) {
  return run.node.subarray(0, countUpTo(run, time)).findLastIndex((node) => node > CLIENTS) + 1;
}
