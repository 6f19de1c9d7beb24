// Messages on their way: each from when it was sent until it arrived or got lost.

import { CLIENTS, Kind, YES } from './records.js';

/**
 * The messages between servers, or else those from and to clients.
 * @param {Run} run
 * @param {'servers' | 'clients'} whose
 * @returns {Flights}
 */
export function collectFlights(run, whose) {
  /** @type {Flight[]} */
  const all = [];
  /** By the record that sent it: the flight that is still on its way, by its place and one more. */
  const open = new Uint32Array(run.count + 1);
  /** The flights of messages that are on their way more than once. @type {Map<number, Flight[]>} */
  const copies = new Map();
  const begin = (/** @type {number} */ at, /** @type {number} */ sent) => {
    const origin = sent - 1;
    const from = run.node[origin];
    const to = run.sent.to[origin];
    if (
      from === 0 ||
      from === CLIENTS ||
      to === CLIENTS ||
      Math.max(from, to) > CLIENTS !== (whose === 'clients')
    )
      return;
    const kind = run.sent.kind[origin];
    const isHeartbeat =
      run.messages[kind].family === 'entries' && run.sent.bytes[origin] <= run.messages[kind].least;
    /** @type {Flight} */
    const flight = {
      sent,
      from,
      to,
      start: run.time[at],
      end: run.head.end,
      kind,
      grants: run.sent.grantsVote[origin] === YES,
      isHeartbeat,
      done: 0,
      isLost: false,
      isAltered: false,
    };
    all.push(flight);
    if (open[sent] === 0) open[sent] = all.length;
    else copies.set(sent, [...(copies.get(sent) ?? []), flight]);
  };
  const end = (/** @type {number} */ at, /** @type {boolean} */ isLost) => {
    const sent = run.cause[at];
    const flight = open[sent] > 0 ? all[open[sent] - 1] : undefined;
    if (!flight) return;
    const copy = copies.size > 0 ? copies.get(sent)?.shift() : undefined;
    open[sent] = copy ? all.indexOf(copy, open[sent]) + 1 : 0;
    flight.end = run.time[at];
    flight.done = at + 1;
    flight.isLost = isLost;
    if (!isLost) flight.to = run.node[at];
  };
  for (let at = 0; at < run.count; at++) {
    const kind = run.kind[at];
    if (kind === Kind.sent) begin(at, at + 1);
    else if (kind === Kind.again && run.cause[at]) begin(at, run.cause[at]);
    else if (kind === Kind.delivered) end(at, false);
    else if (kind === Kind.lost) end(at, true);
    else if (kind === Kind.altered && open[run.cause[at]] > 0) all[open[run.cause[at]] - 1].isAltered = true;
  }
  const arrived = all.filter((flight) => flight.done && !flight.isLost && flight.end > flight.start);
  // A thousand or two tell the median well enough.
  const step = Math.max(1, Math.floor(arrived.length / 1000));
  const sorted = Float64Array.from(
    arrived.filter((_, place) => place % step === 0),
    (flight) => flight.end - flight.start,
  ).sort();
  const usual = sorted[sorted.length >> 1] ?? 1e6;
  // What is lost at once flies on for a while, so that one sees it.
  for (const flight of all)
    if (flight.isLost && flight.end === flight.start)
      flight.end = Math.min(flight.start + usual * 0.6, run.head.end);
  const latest = new Float64Array(all.length);
  let most = 0;
  all.forEach((flight, place) => (latest[place] = most = Math.max(most, flight.end)));
  return { all, latest, usual };
}

/**
 * The messages that are on their way at some moment between two.
 * @param {Flights} flights
 * @param {number} from
 * @param {number} to
 * @param {number} most
 */
export function flightsBetween(flights, from, to, most) {
  let [low, high] = [0, flights.all.length];
  while (low < high) {
    const middle = (low + high) >> 1;
    if (flights.all[middle].start <= to) low = middle + 1;
    else high = middle;
  }
  const found = [];
  for (let place = low - 1; place >= 0 && flights.latest[place] >= from && found.length < most; place--) {
    const flight = flights.all[place];
    if (flight.end >= from) found.push(flight);
  }
  return found;
}

/**
 * The record that sent the message which this record is about; 0 if it is about none.
 * @param {Run} run
 * @param {number} record
 */
export function sendingOf(run, record) {
  const sent = [Kind.delivered, Kind.lost].includes(run.kind[record - 1]) ? run.cause[record - 1] : record;
  return run.kind[sent - 1] === Kind.sent ? sent : 0;
}

/** More messages than this are no picture. */
const MOST_AT_ONCE = 300;

/**
 * The messages of nodes and clients that are on their way at a moment.
 * @param {Film} film
 * @param {number} time
 */
export function flightsAt({ flights, calls }, time) {
  return [flights, calls]
    .flatMap((some) => flightsBetween(some, time, time, MOST_AT_ONCE))
    .filter((flight) => flight.start < flight.end);
}
