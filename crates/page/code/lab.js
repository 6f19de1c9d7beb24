// The words of a page that shows a solution of the Raft lab. `lab.rs` says why they differ.
//
// Squall sees a solution from outside: its messages, what GetState answers, what comes on applyCh, and its
// log if that can be read. Timers, saves and commitIndex are the solution's own, so nothing here speaks of
// them. Nor does a caption say what a correct Raft would have done: this one may be wrong.

import { make } from './elements.js';
import { sendingOf } from './flights.js';
import { Kind } from './records.js';
import { fill, lasting, moment, nameOf, sayMessage, upTo } from './words.js';

/** Set when a run is loaded; null unless it is one of the lab. @type {Solution | null} */
export let lab = null;

/** @param {Solution | null} solution */
export function setLab(solution) {
  lab = solution;
}

/** The harness adds this to the number of an operation to make its command: `firstCommand` in go/lab. */
export const FIRST_COMMAND = 1000;

/** A message that takes more nanoseconds is late. The course's network usually takes at most 27 ms. */
const LATE = 100e6;

/** The shortest and the longest time by which the course's network holds a reply back, in nanoseconds. */
export const LAB_DELAYS = [200e6, 2200e6];

/**
 * Whether the page passes over a record. It never does if a rule was broken there.
 * @param {Run} run
 * @param {number} at
 */
export function isHidden(run, at) {
  if (!lab || run.head.broken.some((rule) => rule.record === at + 1)) return false;
  return isOfSimulator(run, at);
}

/**
 * Whether a record is about the simulator, and not about the solution.
 * @param {Run} run
 * @param {number} at
 */
function isOfSimulator(run, at) {
  switch (run.kind[at]) {
    // The harness wakes up too. It notes votes for Squall's checks, and accepts a command only once that is
    // applied.
    case Kind.woke:
    case Kind.held:
    case Kind.afflicted:
    case Kind.flushed:
    case Kind.voted:
    case Kind.accepted:
    case Kind.breaker:
      return true;
    case Kind.other:
    case Kind.rejected:
    case Kind.notable:
    case Kind.voteRefused:
    case Kind.late:
    case Kind.believed:
    case Kind.callFailed:
    case Kind.turnedAway:
    case Kind.shed:
    case Kind.unexecuted:
      return fill(run, at) === '';
    default:
      return false;
  }
}

/**
 * For how long a message was on its way, if a record delivers it late; else 0.
 * @param {Run} run
 * @param {number} at
 */
export function lateness(run, at) {
  const sent = run.kind[at] === Kind.delivered ? sendingOf(run, at + 1) : 0;
  const time = sent ? run.time[at] - run.time[sent - 1] : 0;
  return time > LATE ? time : 0;
}

/**
 * What a record says in the lab; null if that is what it says on any page.
 * @param {Run} run
 * @param {number} at
 */
export function sayInLab(run, at) {
  const who = nameOf(run.node[at]);
  if (isOfSimulator(run, at)) return isHidden(run, at) ? `${who} runs` : `${who} breaks the rule`;

  const late = lateness(run, at);
  if (late) return `${who} hears, ${lasting(late)} later: ${sayMessage(run, run.cause[at])}`;

  switch (run.kind[at]) {
    case Kind.booted:
      return `${who} ${run.time[at] === 0 ? 'starts' : 'restarts'}`;
    case Kind.crashed:
      return `${who} crashes`;
    case Kind.truncated:
      return `${who}'s log loses its entries from ${run.truncated.from[at]} on`;
    case Kind.committed:
      return `${who} counts entry ${run.committed.index[at]} as committed`;
    default:
      return null;
  }
}

/**
 * The times of a message. Its fields are in its description, under the student's names.
 * @param {Film} film
 * @param {number} record the record that sent, delivered or lost it
 * @param {number} horizon
 */
export function timesOfMessage({ run, flights }, record, horizon) {
  const sent = sendingOf(run, record);
  const end = record === sent ? flights.all.find((flight) => flight.sent === sent)?.done : record;
  const times = [['sent', moment(run.time[sent - 1], 6)]];
  if (end && run.time[end - 1] <= horizon)
    times.push([run.kind[end - 1] === Kind.lost ? 'lost' : 'received', moment(run.time[end - 1], 6)]);
  return times;
}

/**
 * In place of logs that can't be read: how far each server has applied.
 * @param {State} state
 */
export function appliedEntries(state) {
  const rows = state.servers.map((server, place) => {
    const name = Object.assign(make('th', '', nameOf(place + 1)), { scope: 'row' });
    return make('tr', '', name, make('td', 'behind', upTo(server.applied)));
  });
  return make('table', '', make('tbody', '', ...rows));
}
