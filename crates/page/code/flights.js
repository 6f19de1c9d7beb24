// Messages on their way: each from when it was sent until it arrived or got lost.

import { CLIENTS, Kind, YES, sendsHeartbeat, sendsRetry } from './records.js';

/** A message that is lost at once flies on for this part of the usual time, so that one sees it. */
export const SHORT_FLIGHT = 0.6;

/** The usual time of a message in a run in which none arrives, in nanoseconds. */
const ASSUMED_TIME = 1e6;

/**
 * The messages between servers, or else those from and to clients.
 * @param {Run} run
 * @param {'servers' | 'clients'} whose
 * @returns {Flights}
 */
export function collectFlights(run, whose) {
  const tracker = new FlightTracker(run, whose);
  for (let at = 0; at < run.count; at++) tracker.see(at);
  const { all } = tracker;

  const usual = medianTime(all);
  for (const flight of all) {
    const isLostAtOnce = flight.isLost && flight.end === flight.start;
    if (isLostAtOnce) flight.end = Math.min(flight.start + usual * SHORT_FLIGHT, run.head.end);
  }

  // The latest end up to each flight tells `flightsBetween` where it can stop.
  const latest = new Float64Array(all.length);
  let latestEnd = 0;
  for (let place = 0; place < all.length; place++) {
    latestEnd = Math.max(latestEnd, all[place].end);
    latest[place] = latestEnd;
  }
  return { all, latest, usual };
}

/** Pairs the record that sends a message with the record that delivers or loses it. */
class FlightTracker {
  /**
   * @param {Run} run
   * @param {'servers' | 'clients'} whose
   */
  constructor(run, whose) {
    this.run = run;
    this.whose = whose;
    /** In the order of their starts. @type {Flight[]} */
    this.all = [];
    /** By the record that sent a message: the number of its unfinished flight in `all`, from 1; else 0. */
    this.open = new Uint32Array(run.count + 1);
    /** The further flights of messages that are on their way more than once. @type {Map<number, Flight[]>} */
    this.copies = new Map();
    /** @type {Flight | undefined} */
    this.lastEnded = undefined;
  }

  /** @param {number} at the place of the next record */
  see(at) {
    const cause = this.run.cause[at];
    switch (this.run.kind[at]) {
      case Kind.sent:
        this.begin(at, at + 1);
        break;
      case Kind.again:
        if (cause) this.begin(at, cause);
        break;
      case Kind.delivered:
      case Kind.lost:
      case Kind.turnedAway:
        this.end(at, cause);
        break;
      case Kind.rejected:
        if (this.lastEnded?.done === cause) this.lastEnded.rejectedBy = at + 1;
        break;
      case Kind.altered: {
        const flight = this.openFlight(cause);
        if (flight) flight.isAltered = true;
      }
    }
  }

  /** @param {number} sent the record that sent the message */
  openFlight(sent) {
    return this.open[sent] > 0 ? this.all[this.open[sent] - 1] : undefined;
  }

  /**
   * @param {number} at the place of the record that puts the message on its way
   * @param {number} sent the record that first sent it
   */
  begin(at, sent) {
    const { run, all, open, copies } = this;
    const origin = sent - 1;
    const from = run.node[origin];
    const to = run.sent.to[origin];

    const isOfWorldOrFlood = from === 0 || from === CLIENTS || to === CLIENTS;
    const whose = Math.max(from, to) > CLIENTS ? 'clients' : 'servers';
    if (isOfWorldOrFlood || whose !== this.whose) return;

    const kind = run.sent.kind[origin];
    const { family, isReply } = run.messages[kind];
    // Such a reply has no entries either, and is drawn alike.
    const answersEntries = family === 'entries' && isReply && !run.head.lab;
    /** @type {Flight} */
    const flight = {
      sent,
      from,
      to,
      start: run.time[at],
      end: run.head.end,
      kind,
      grants: run.sent.grantsVote[origin] === YES,
      isHeartbeat: answersEntries || sendsHeartbeat(run, origin),
      isRetry: sendsRetry(run, origin),
      done: 0,
      isLost: false,
      isAltered: false,
      rejectedBy: 0,
    };

    all.push(flight);
    if (open[sent] === 0) open[sent] = all.length;
    else copies.set(sent, [...(copies.get(sent) ?? []), flight]);
  }

  /**
   * @param {number} at the place of the record that delivers or loses the message
   * @param {number} sent the record that sent it
   */
  end(at, sent) {
    const { run, all, open, copies } = this;
    const flight = this.openFlight(sent);
    if (!flight) return;

    this.lastEnded = flight;
    flight.end = run.time[at];
    flight.done = at + 1;
    flight.isLost = run.kind[at] === Kind.lost;
    if (!flight.isLost) flight.to = run.node[at];

    // The next arrival of this message belongs to its oldest copy.
    const copy = copies.size > 0 ? copies.get(sent)?.shift() : undefined;
    open[sent] = copy ? all.indexOf(copy, open[sent]) + 1 : 0;
  }
}

/**
 * How long the messages that arrive usually take.
 * @param {Flight[]} flights
 */
function medianTime(flights) {
  const arrived = flights.filter((flight) => flight.done && !flight.isLost && flight.end > flight.start);

  // A thousand or two tell the median well enough.
  const step = Math.max(1, Math.floor(arrived.length / 1000));
  const sample = arrived.filter((_, place) => place % step === 0);
  const times = Float64Array.from(sample, (flight) => flight.end - flight.start).sort();
  return times[Math.floor(times.length / 2)] ?? ASSUMED_TIME;
}

/**
 * The messages that are on their way at some moment between two.
 * @param {Flights} flights
 * @param {number} from
 * @param {number} to
 * @param {number} most
 */
export function flightsBetween(flights, from, to, most) {
  // Bisect for the first flight that starts after the period.
  let [low, high] = [0, flights.all.length];
  while (low < high) {
    const middle = (low + high) >> 1;
    if (flights.all[middle].start <= to) low = middle + 1;
    else high = middle;
  }

  // Go back from there, until all earlier flights have ended before the period.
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
  const sent = [Kind.delivered, Kind.lost, Kind.turnedAway].includes(run.kind[record - 1])
    ? run.cause[record - 1]
    : record;
  return run.kind[sent - 1] === Kind.sent ? sent : 0;
}

/**
 * The messages of nodes and clients that are on their way at a moment.
 * @param {Film} film
 * @param {number} time
 */
export function flightsAt({ flights, calls }, time) {
  return [flights, calls]
    .flatMap((some) => flightsBetween(some, time, time, Infinity))
    .filter((flight) => flight.start < flight.end);
}

/**
 * The messages that were rejected just before a moment. They stay on show for as long as a message flies.
 * @param {Film} film
 * @param {number} time
 */
export function rejectedAt({ flights, calls }, time) {
  return [flights, calls]
    .flatMap((some) => flightsBetween(some, time - flights.usual, time, Infinity))
    .filter((flight) => flight.rejectedBy && flight.end <= time);
}
