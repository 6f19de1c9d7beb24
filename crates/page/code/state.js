// What each server is at a moment, worked out from the records up to there.

import { lab } from './lab.js';
import { FORM_NAMES, Kind, Role, YES } from './records.js';

/** After how many records a state is kept, from which later ones are worked out. */
const STRIDE = 4096;

/**
 * The key of a link that loses its messages, or with `holds` = 1 holds them back.
 * @param {number} from
 * @param {number} to
 * @param {number} holds
 */
export function linkKey(from, to, holds) {
  return (from * 2 ** 24 + to) * 2 + holds;
}

/**
 * The record that blocked a link; 0 if the link works.
 * @param {State} state
 * @param {number} from
 * @param {number} to
 */
export function blockedBy(state, from, to) {
  return state.cut.get(linkKey(from, to, 0))?.[0] ?? state.cut.get(linkKey(from, to, 1))?.[0] ?? 0;
}

/**
 * The faults that have begun by a moment, and not ended.
 * @param {Run} run
 * @param {number} time
 */
export function activeFaults(run, time) {
  return run.head.faults.filter(
    (fault) => !fault.is_moment && fault.from <= time && time < (fault.to ?? Infinity),
  );
}

/**
 * The request to remove a node, unless one to add it came later. The node may never hear of it.
 * @param {Run} run
 * @param {number} node
 * @param {number} time
 */
export function removalOf(run, node, time) {
  const change = run.head.faults.findLast(
    (fault) => fault.from <= time && fault.nodes.includes(node) && /^(remove|add-voter)$/.test(fault.action),
  );
  return change?.action === 'remove' ? change : undefined;
}

/**
 * Whether some node has applied an entry by a moment.
 * @param {Run} run
 * @param {number} appended the place of the record that made the entry
 * @param {number} time
 */
export function isApplied(run, appended, time) {
  for (let at = appended; run.time[at] <= time; at++) {
    if (run.kind[at] === Kind.applied && run.applied.index[at] === run.appended.index[appended])
      return run.applied.term[at] === run.appended.term[appended];
  }
  return false;
}

/**
 * The faults that corrupt messages between two nodes at a moment, in either direction.
 * @param {Run} run
 * @param {number} time
 * @param {number} one
 * @param {number} other
 */
export function corruptionsOf(run, time, one, other) {
  return activeFaults(run, time).filter((fault) => {
    if (fault.action !== 'corrupt') return false;

    // At its start a fault has a record for each link that it hits.
    for (let at = countUpTo(run, fault.from - 1); run.time[at] === fault.from; at++) {
      if (run.kind[at] !== Kind.afflicted) continue;
      const ends = [run.node[at], run.afflicted.to[at]];
      const isOwn = run.head.faults[run.faultStarted.fault[run.cause[at] - 1]] === fault;
      if (isOwn && ends.includes(one) && ends.includes(other)) return true;
    }
    return false;
  });
}

/**
 * Whether the page has all records of a moment, and not only the outline.
 * @param {Run} run
 * @param {number} time
 */
export function isDetailed(run, time) {
  return run.head.periods.some(([from, to]) => from <= time && time <= to);
}

/**
 * @param {number} node
 * @param {number} voters
 * @returns {Server}
 */
function newServer(node, voters) {
  return {
    state: 'up',
    why: '',
    role: Role.follower,
    term: 0,
    vote: 0,
    leader: 0,
    stretches: [],
    base: 0,
    last: 0,
    durable: 0,
    committed: 0,
    applied: 0,
    writes: [],
    votes: [],
    ballots: [],
    voters,
    isVoter: node <= voters,
    heard: 0,
    heardBy: 0,
  };
}

/**
 * Lists in a state are never changed, but replaced: so a copy may share them.
 * @param {State} state
 * @returns {State}
 */
export function copyState(state) {
  return { servers: state.servers.map((server) => ({ ...server })), cut: new Map(state.cut) };
}

/**
 * The term of an entry of a server's log; 0 if it has none there.
 * @param {Server} server
 * @param {number} index
 */
export function termAt(server, index) {
  if (index > server.last || index <= server.base) return 0;
  const stretch = server.stretches.findLast(([first]) => first <= index);
  return stretch ? stretch[1] : 0;
}

/**
 * @param {Server} server
 * @param {number} index
 * @param {number} term
 */
function append(server, index, term) {
  const kept = index <= server.last ? server.stretches.filter(([first]) => first < index) : server.stretches;
  server.stretches = kept.at(-1)?.[1] === term ? kept : [...kept, [index, term]];
  server.last = index;
}

/**
 * Whether a message that arrived was thrown away before Raft saw it.
 * @param {Run} run
 * @param {number} delivered the place of the record of its arrival
 */
function isRejected(run, delivered) {
  for (let at = delivered + 1; run.cause[at] === delivered + 1; at++) {
    if (run.kind[at] === Kind.badChecksum || run.kind[at] === Kind.rejected) return true;
  }
  return false;
}

/**
 * Whether a message keeps its receiver from asking for votes: it comes from the leader.
 * @param {Run} run
 * @param {number} at
 */
function isFromLeader(run, at) {
  const kind = run.messages[run.delivered.kind[at]];
  return !!kind && !kind.isReply && (kind.family === 'entries' || kind.family === 'snapshot');
}

/**
 * @param {Run} run
 * @param {Server} server
 * @param {number} at
 */
function restartTimer(run, server, at) {
  server.heard = run.time[at];
  server.heardBy = at + 1;
}

/**
 * Takes the next record in.
 * @param {Run} run
 * @param {State} state
 * @param {number} at
 */
function apply(run, state, at) {
  const kind = run.kind[at];
  const node = run.node[at];
  if (kind === Kind.cut || kind === Kind.cutAgain || kind === Kind.healed || kind === Kind.faultEnded)
    changeLinks(run, state.cut, at);
  const server = state.servers[node - 1];
  if (!server) return;
  switch (kind) {
    case Kind.became:
      // A leader has no election timer, so one begins when it steps down.
      if (server.role === Role.leader) restartTimer(run, server, at);
      if (run.became.term[at] > server.term) server.vote = 0;
      [server.role, server.term, server.leader] = [
        run.became.role[at],
        run.became.term[at],
        run.became.role[at] === Role.leader ? node : run.became.leader[at],
      ];
      if (run.became.role[at] === Role.candidate) [server.votes, server.ballots] = [[node], []];
      if (run.became.role[at] !== Role.follower || run.became.leader[at]) restartTimer(run, server, at);
      break;
    case Kind.voted:
      [server.term, server.vote] = [run.voted.term[at], run.voted.vote[at]];
      break;
    case Kind.sent:
      if (run.sent.grantsVote[at] === YES) restartTimer(run, server, at);
      break;
    case Kind.delivered: {
      if (isRejected(run, at)) break;
      const sent = run.cause[at] - 1;
      if (run.delivered.from[at] === server.leader && isFromLeader(run, at)) restartTimer(run, server, at);
      if (
        server.role === Role.candidate &&
        sent >= 0 &&
        run.kind[sent] === Kind.sent &&
        run.sent.grantsVote[sent] === YES &&
        run.sent.term[sent] === server.term
      ) {
        server.votes = [...new Set([...server.votes, run.delivered.from[at]])];
        server.ballots = [...server.ballots, at + 1];
      }
      break;
    }
    case Kind.preloaded:
      append(server, run.preloaded.index[at], run.preloaded.term[at]);
      server.durable = server.last;
      break;
    case Kind.appended:
      append(server, run.appended.index[at], run.appended.term[at]);
      server.writes = [...server.writes, [run.appended.write[at], server.last]];
      break;
    case Kind.truncated:
      server.stretches = server.stretches.filter(([first]) => first < run.truncated.from[at]);
      server.last = run.truncated.from[at] - 1;
      server.durable = Math.min(server.durable, server.last);
      server.writes = server.writes.map(([write, last]) => [write, Math.min(last, server.last)]);
      break;
    case Kind.flushed:
      for (const [write, last] of server.writes)
        if (write <= run.flushed.write[at]) server.durable = Math.min(last, server.last);
      server.writes = server.writes.filter(([write]) => write > run.flushed.write[at]);
      break;
    case Kind.committed:
      server.committed = run.committed.index[at];
      break;
    case Kind.applied:
      server.applied = run.applied.index[at];
      break;
    case Kind.compacted:
      server.base = run.compacted.index[at];
      break;
    case Kind.restored:
      Object.assign(server, {
        base: run.restored.index[at],
        last: Math.max(server.last, run.restored.index[at]),
        applied: run.restored.index[at],
      });
      server.committed = Math.max(server.committed, run.restored.index[at]);
      server.durable = Math.max(server.durable, run.restored.index[at]);
      break;
    default:
      live(run, server, at);
  }
}

/**
 * A fault blocks a link, or ends.
 * @param {Run} run
 * @param {State['cut']} links
 * @param {number} at
 */
function changeLinks(run, links, at) {
  const key = (/** @type {number} */ holds) => linkKey(run.node[at], run.cut.to[at], holds);
  switch (run.kind[at]) {
    case Kind.cut:
      links.set(key(run.cut.holds[at]), [at + 1]);
      break;
    case Kind.healed:
      links.delete(key(run.healed.holds[at]));
      break;
    case Kind.cutAgain:
      for (const link of [key(0), key(1)])
        if (links.has(link)) links.set(link, [...(links.get(link) ?? []), at + 1]);
      break;
    default:
      for (const [link, records] of links) {
        const others = records.filter(
          (record) => run.faultStarted.fault[run.cause[record - 1] - 1] !== run.faultEnded.fault[at],
        );
        if (others.length > 0) links.set(link, others);
      }
  }
}

/**
 * A server starts, stops, resumes, or learns of other members.
 * @param {Run} run
 * @param {Server} server
 * @param {number} at
 */
function live(run, server, at) {
  switch (run.kind[at]) {
    case Kind.booted: {
      const last = run.booted.last[at];
      const stretches = server.stretches.filter(([first]) => first <= last);
      const base = Math.min(server.base, last);
      const isUp = { state: /** @type {const} */ ('up'), why: '', role: Role.follower, leader: 0 };
      Object.assign(server, isUp, {
        term: run.booted.term[at],
        vote: run.booted.vote[at],
        last,
        durable: last,
        stretches,
        base,
        writes: [],
      });
      Object.assign(server, { committed: base, applied: base, heard: run.time[at], heardBy: at + 1 });
      break;
    }
    case Kind.voters:
      [server.voters, server.isVoter] = [run.voters.count[at], run.voters.isVoter[at] === YES];
      break;
    case Kind.crashed:
      Object.assign(server, { state: 'down', role: Role.follower, leader: 0, writes: [] });
      server.why = lab ? 'crashed' : 'no power';
      break;
    case Kind.stopped:
      Object.assign(server, {
        state: 'down',
        why: run.head.texts[run.stopped.text[at]],
        role: Role.follower,
        leader: 0,
      });
      break;
    case Kind.paused:
      Object.assign(server, { state: 'paused', why: 'frozen' });
      break;
    case Kind.resumed:
      if (server.state === 'paused') Object.assign(server, { state: 'up', why: '' });
      break;
  }
}

/**
 * A leader's nextIndex and matchIndex for each other server, as figure 2 of the Raft paper derives them from
 * the messages of its term. Servers of which these show nothing are missing.
 * @param {Run} run
 * @param {number} leader
 * @param {number} count the number of records up to the moment
 * @returns {Map<number, {next: number, match: number}>}
 */
export function progressOf(run, leader, count) {
  const [form, index] = run.fields;
  /** @type {Map<number, {next: number, match: number}>} */
  const progress = new Map();
  let first = count - 1;
  while (first > 0 && !(run.kind[first] === Kind.became && run.node[first] === leader)) first--;
  for (let at = first + 1; at < count; at++) {
    if (run.node[at] !== leader) continue;
    const sent = run.kind[at] === Kind.delivered ? run.cause[at] - 1 : run.kind[at] === Kind.sent ? at : -1;
    if (sent < 0 || run.sent.term[sent] !== run.became.term[first]) continue;
    const peer = sent === at ? run.sent.to[at] : run.delivered.from[at];
    const match = progress.get(peer)?.match ?? 0;
    const name = FORM_NAMES[form[sent]];
    if (sent !== at && name === 'acknowledgement' && index[sent] > match)
      progress.set(peer, { next: index[sent] + 1, match: index[sent] });
    // Before the first acknowledgement, the lowest place that the leader has tried counts.
    else if (sent === at && name === 'entries' && match === 0)
      progress.set(peer, { next: Math.min(index[at] + 1, progress.get(peer)?.next ?? Infinity), match });
  }
  return progress;
}

/**
 * The place of the record that began the operation which led to this record; -1 if there is none.
 * @param {Run} run
 * @param {number} at
 */
export function invocationOf(run, at) {
  for (let steps = 0; at >= 0 && steps < 200; steps++) {
    if (run.kind[at] === Kind.invoked) return at;
    at = run.cause[at] - 1;
  }
  return -1;
}

/** The states of a run: some are kept, the others are worked out from these. */
export class StateHistory {
  /**
   * @param {Run} run
   * @param {((at: number, before: State) => void)[]} watchers see each record with the state before it
   */
  constructor(run, watchers) {
    this.run = run;
    /** @type {State[]} */
    this.kept = [];
    /** @type {Campaign[][]} */
    this.campaigns = Array.from({ length: run.head.nodes }, () => []);
    const state = {
      servers: Array.from({ length: run.head.nodes }, (_, place) => newServer(place + 1, run.head.voters)),
      cut: new Map(),
    };
    const became = Kind.became;
    for (let at = 0; at < run.count; at++) {
      if (at % STRIDE === 0) this.kept.push(copyState(state));
      const node = run.node[at];
      if (
        run.kind[at] === became &&
        (run.became.role[at] === Role.preCandidate || run.became.role[at] === Role.candidate)
      ) {
        this.campaigns[node - 1].push({ heard: state.servers[node - 1].heard, at: run.time[at] });
      }
      for (const watch of watchers) watch(at, state);
      apply(run, state, at);
    }
    if (this.kept.length === 0) this.kept.push(state);
    this.current = copyState(this.kept[0]);
    this.taken = 0;
  }

  /**
   * The state after `count` records. It may change with the next call.
   * @param {number} count
   */
  after(count) {
    const nearest = Math.min(Math.floor(count / STRIDE), this.kept.length - 1);
    if (count < this.taken || nearest * STRIDE > this.taken) {
      this.current = copyState(this.kept[nearest]);
      this.taken = nearest * STRIDE;
    }
    for (; this.taken < count; this.taken++) apply(this.run, this.current, this.taken);
    return this.current;
  }

  /**
   * When the election timer of a server runs out, if it does before it begins anew; none else.
   * @param {number} node
   * @param {number} heard
   */
  endOfTimer(node, heard) {
    return (
      this.campaigns[node - 1].find((campaign) => campaign.heard === heard && campaign.at >= heard)?.at ??
      null
    );
  }
}

/**
 * How many records there are up to and with this moment.
 * @param {Run} run
 * @param {number} time
 */
export function countUpTo(run, time) {
  let [low, high] = [0, run.count];
  while (low < high) {
    const middle = (low + high) >> 1;
    if (run.time[middle] <= time) low = middle + 1;
    else high = middle;
  }
  return low;
}
