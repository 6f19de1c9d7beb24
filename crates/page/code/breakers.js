// The circuit breakers of nodes and clients: when each was not closed, and the captions for that.

import { BreakerState, CLIENTS, Kind } from './records.js';
import { nameOf } from './words.js';

/**
 * The periods in which a breaker was open or half open, in the order of their beginnings.
 * @param {Run} run
 * @returns {BreakerPeriod[]}
 */
export function collectBreakers(run) {
  const periods = [];
  /** The periods that have not ended, by owner and peer. @type {Map<number, Map<number, BreakerPeriod>>} */
  const current = new Map();

  for (let at = 0; at < run.count; at++) {
    const owner = run.node[at];
    const time = run.time[at];

    // Breakers live in memory, so they end with their process. No record says so.
    if (run.kind[at] === Kind.crashed) {
      for (const period of current.get(owner)?.values() ?? []) period.to = time;
      current.delete(owner);
    }
    if (run.kind[at] !== Kind.breaker) continue;

    const peer = run.breaker.to[at];
    const own = current.get(owner) ?? new Map();
    const closes = run.breaker.state[at] === BreakerState.closed;
    const wasClosed = !own.has(peer);
    if (!wasClosed) Object.assign(own.get(peer), { to: time, closedBy: closes ? at + 1 : 0 });
    own.delete(peer);
    if (closes) continue;

    const isHalfOpen = run.breaker.state[at] === BreakerState.halfOpen;
    const period = {
      owner,
      peer,
      isHalfOpen,
      wasClosed,
      from: time,
      to: Infinity,
      record: at + 1,
      closedBy: 0,
    };
    periods.push(period);
    current.set(owner, own.set(peer, period));
  }
  return periods;
}

/**
 * Groups periods by the link that the page draws them on. All clients share one link to each node.
 * @param {BreakerPeriod[]} periods
 */
export function byLink(periods) {
  /** @type {Map<string, BreakerPeriod[]>} */
  const links = new Map();
  for (const period of periods) {
    const key = `${Math.min(period.owner, CLIENTS)} ${period.peer}`;
    const link = links.get(key) ?? [];
    link.push(period);
    links.set(key, link);
  }
  return [...links.values()];
}

/**
 * What a breaker does while it is not closed.
 * @param {BreakerPeriod} period
 */
export function effectOf({ owner, peer, isHalfOpen }) {
  if (isHalfOpen)
    return (
      `The cool-down is over, and a few calls probe ${nameOf(peer)}. ` +
      'Answers close the breaker, and a failure opens it again.'
    );
  return owner > CLIENTS
    ? `During a cool-down the client sends ${nameOf(peer)} no requests, even if that node leads.`
    : 'An open breaker holds new entries back, and lets heartbeats pass. ' +
        'After a cool-down it probes the node.';
}

/**
 * A caption for each wave of openings on a link, and one whenever all its breakers are closed again.
 * @param {BreakerPeriod[]} periods
 */
export function breakerCaptions(periods) {
  return byLink(periods).flatMap((link) => [...openings(link), ...closings(link)]);
}

/**
 * Clients open their breakers in waves, which share a caption. A wave lasts until any breaker closes.
 * @param {BreakerPeriod[]} link
 */
function openings(link) {
  /** @type {Caption[]} */
  const captions = [];
  let endOfWave = 0;

  for (const period of link) {
    const { owner, peer, from, to, record } = period;
    const isInWave = owner > CLIENTS && from < endOfWave;
    if (period.wasClosed && isInWave) captions.at(-1)?.repeats?.push(from);
    else if (period.wasClosed) {
      const who = owner > CLIENTS ? 'A client' : nameOf(owner);
      const title = `${who} opens a circuit breaker for ${nameOf(peer)}`;
      const text = `Its calls to ${nameOf(peer)} keep failing. ${effectOf(period)}`;
      captions.push({ at: from, record, kind: 'defence', title, text, repeats: [] });
      endOfWave = Infinity;
    }

    if (period.closedBy) endOfWave = Math.min(endOfWave, to);
  }
  return captions;
}

/** @param {BreakerPeriod[]} link */
function closings(link) {
  const { owner, peer } = link[0];
  const isOfClients = owner > CLIENTS;
  const title = isOfClients
    ? `The clients' breakers for ${nameOf(peer)} are all closed`
    : `${nameOf(owner)} closes its circuit breaker for ${nameOf(peer)}`;
  const text = `The node has answered in time, so it gets ${isOfClients ? 'requests' : 'entries'} again.`;

  /** @type {Caption[]} */
  const captions = [];
  let lastToEnd = link[0];
  for (const [place, period] of link.entries()) {
    if (period.to >= lastToEnd.to) lastToEnd = period;
    const { to, closedBy } = lastToEnd;
    const nextOpening = link[place + 1]?.from ?? Infinity;
    if (closedBy && to < nextOpening)
      captions.push({ at: to, record: closedBy, kind: 'defence', title, text });
  }
  return captions;
}
