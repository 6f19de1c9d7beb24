// What each server is at a moment, worked out from the records up to there.
//
// A record is known by its number, from 1, and 0 means none. Its place in the columns, `at`, is one less.

import { lab } from './lab.js';
import { FORM_NAMES, Kind, Role, YES } from './records.js';

/** After how many records a state is kept, from which later ones are worked out. */
const STRIDE = 4096;

/** The search for the operation behind a record gives up after this many causes. */
const MOST_CAUSES = 200;

/** The kinds of record that change a process. */
const PROCESS_KINDS = [Kind.booted, Kind.crashed, Kind.stopped, Kind.paused, Kind.resumed];

/** What a blocked link does with its messages, as the column `holds` says it. */
export const Block = { loses: 0, holds: 1 };

/**
 * The key of a blocked link in a state.
 * @param {number} from
 * @param {number} to
 * @param {number} holds a `Block`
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
  const losing = state.cut.get(linkKey(from, to, Block.loses));
  const holding = state.cut.get(linkKey(from, to, Block.holds));
  return losing?.[0] ?? holding?.[0] ?? 0;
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
 * The reigns that the report has at a moment. That of a rival comes last.
 * @param {Run} run
 * @param {number} time
 */
export function reignsAt({ head }, time) {
  // The end of the run ends no reign.
  return head.reigns.filter(({ from, to }) => from <= time && (time < to || to === head.duration));
}

/**
 * The node that leads at a moment; 0 if none does.
 * @param {Run} run
 * @param {number} time
 */
export function leaderAt(run, time) {
  return reignsAt(run, time)[0]?.leader ?? 0;
}

/**
 * What becomes of a node's process in the rest of a record's instant; nothing if it stays as it is.
 * @param {Run} run
 * @param {number} node
 * @param {number} at
 */
export function nextState(run, node, at) {
  let state;
  for (let next = at; run.time[next] === run.time[at]; next++)
    if (run.node[next] === node && PROCESS_KINDS.includes(run.kind[next]))
      state = run.head.facts[next + 1].state;
  return state;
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
 * Ends a server's log with this entry. A log is kept as stretches, each a first index and a term.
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
    if (run.kind[at] === Kind.late || run.kind[at] === Kind.rejected) return true;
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
  if (PROCESS_KINDS.includes(kind) || kind === Kind.restored || kind === Kind.voters)
    Object.assign(server, run.head.facts[at + 1]);

  switch (kind) {
    case Kind.became:
      changeRole(run, server, at);
      break;
    case Kind.voted:
      server.term = run.voted.term[at];
      server.vote = run.voted.vote[at];
      break;
    case Kind.sent:
      if (run.sent.grantsVote[at] === YES) restartTimer(run, server, at);
      break;
    case Kind.delivered:
      if (!isRejected(run, at)) receive(run, server, at);
      break;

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
      server.applied = run.restored.index[at];
      server.committed = Math.max(server.committed, run.restored.index[at]);
      server.durable = Math.min(Math.max(server.durable, run.restored.index[at]), server.last);
      break;
    default:
      changeProcess(run, server, at);
  }
}

/**
 * A server takes another role or term, or learns who leads.
 * @param {Run} run
 * @param {Server} server
 * @param {number} at
 */
function changeRole(run, server, at) {
  const role = run.became.role[at];
  const term = run.became.term[at];
  const leader = run.became.leader[at];

  // A later term alone does not restart the timer. But a leader has none, so one begins when it steps down.
  const followsNobody = role === Role.follower && !leader;
  if (!followsNobody || server.role === Role.leader) restartTimer(run, server, at);

  if (term > server.term) server.vote = 0;
  server.role = role;
  server.term = term;
  server.leader = role === Role.leader ? run.node[at] : leader;

  if (role === Role.candidate) {
    server.votes = [run.node[at]];
    server.ballots = [];
  }
}

/**
 * A server gets a message, which may restart its timer or bring a vote.
 * @param {Run} run
 * @param {Server} server
 * @param {number} at
 */
function receive(run, server, at) {
  const sender = run.delivered.from[at];
  if (sender === server.leader && isFromLeader(run, at)) restartTimer(run, server, at);
  if (server.role !== Role.candidate) return;

  const sent = run.cause[at] - 1;
  const isVote = sent >= 0 && run.kind[sent] === Kind.sent && run.sent.grantsVote[sent] === YES;
  if (isVote && run.sent.term[sent] === server.term) {
    server.votes = [...new Set([...server.votes, sender])];
    server.ballots = [...server.ballots, at + 1];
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
      for (const link of [key(Block.loses), key(Block.holds)])
        if (links.has(link)) links.set(link, [...(links.get(link) ?? []), at + 1]);
      break;
    default:
      // A fault has ended. A link that other faults still block is put down to them alone.
      for (const [link, records] of links) {
        const others = records.filter(
          (record) => run.faultStarted.fault[run.cause[record - 1] - 1] !== run.faultEnded.fault[at],
        );
        if (others.length > 0) links.set(link, others);
      }
  }
}

/**
 * What follows for a server when it starts, stops, freezes or resumes.
 * @param {Run} run
 * @param {Server} server
 * @param {number} at
 */
function changeProcess(run, server, at) {
  switch (run.kind[at]) {
    case Kind.booted: {
      Object.assign(server, { why: '', role: Role.follower, leader: 0, writes: [] });
      restartTimer(run, server, at);

      // The server has what its disk has kept, and knows only its snapshot to be committed.
      server.term = run.booted.term[at];
      server.vote = run.booted.vote[at];
      Object.assign(server, { durable: server.last, committed: server.base, applied: server.base });
      break;
    }
    case Kind.crashed:
      Object.assign(server, { role: Role.follower, leader: 0, writes: [] });
      server.why = lab ? 'crashed' : 'no power';
      break;
    case Kind.stopped:
      Object.assign(server, { why: run.head.texts[run.stopped.text[at]], role: Role.follower, leader: 0 });
      break;
    case Kind.paused:
      server.why = 'frozen';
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
  // The index is prevLogIndex in a request, and matchIndex in an acknowledgement.
  const [form, index] = run.fields;
  /** @type {Map<number, {next: number, match: number}>} */
  const progress = new Map();

  let elected = count - 1;
  while (elected > 0 && !(run.kind[elected] === Kind.became && run.node[elected] === leader)) elected--;

  /** @type {(sent: number, name: string) => boolean} */
  const isOfThisTerm = (sent, name) =>
    sent >= 0 && FORM_NAMES[form[sent]] === name && run.sent.term[sent] === run.became.term[elected];

  for (let at = elected + 1; at < count; at++) {
    if (run.node[at] !== leader) continue;

    const cause = run.cause[at] - 1;
    if (run.kind[at] === Kind.delivered && isOfThisTerm(cause, 'acknowledgement')) {
      const peer = run.delivered.from[at];
      const match = index[cause];
      if (match > (progress.get(peer)?.match ?? 0)) progress.set(peer, { next: match + 1, match });
    }

    // Before the first acknowledgement, the lowest place that the leader has tried counts.
    if (run.kind[at] === Kind.sent && isOfThisTerm(at, 'entries')) {
      const peer = run.sent.to[at];
      const { next, match } = progress.get(peer) ?? { next: Infinity, match: 0 };
      if (match === 0) progress.set(peer, { next: Math.min(index[at] + 1, next), match });
    }
  }
  return progress;
}

/**
 * The place of the record that began the operation which led to this record; -1 if there is none.
 * @param {Run} run
 * @param {number} at
 */
export function invocationOf(run, at) {
  for (let steps = 0; at >= 0 && steps < MOST_CAUSES; steps++) {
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
    /** For each server. @type {Standing[][]} */
    this.standings = this.campaigns.map(() => []);
    const state = {
      servers: Array.from({ length: run.head.nodes }, (_, place) => newServer(place + 1, run.head.voters)),
      cut: new Map(),
    };

    for (let at = 0; at < run.count; at++) {
      if (at % STRIDE === 0) this.kept.push(copyState(state));

      const node = run.node[at];
      const role = run.became.role[at];
      const campaigns =
        run.kind[at] === Kind.became && (role === Role.preCandidate || role === Role.candidate);
      if (campaigns)
        this.campaigns[node - 1].push({ heard: state.servers[node - 1].heard, at: run.time[at] });

      for (const watch of watchers) watch(at, state);
      apply(run, state, at);

      const server = state.servers[node - 1];
      if (server && (run.kind[at] === Kind.became || PROCESS_KINDS.includes(run.kind[at])))
        this.standings[node - 1].push({ at, state: server.state, role: server.role, term: server.term });
    }
    if (this.kept.length === 0) this.kept.push(state);

    /** The state that was last asked for, and the number of records that it has taken in. */
    this.current = copyState(this.kept[0]);
    this.taken = 0;
  }

  /**
   * The state after `count` records. It may change with the next call.
   * @param {number} count
   */
  after(count) {
    // Go on from the current state, unless that is too late or a kept one is closer.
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
  return countTimesUpTo(run.time, time);
}

/**
 * How many of some rising times are at or before a moment.
 * @param {ArrayLike<number>} times
 * @param {number} time
 */
export function countTimesUpTo(times, time) {
  let [low, high] = [0, times.length];
  while (low < high) {
    const middle = (low + high) >> 1;
    if (times[middle] <= time) low = middle + 1;
    else high = middle;
  }
  return low;
}
