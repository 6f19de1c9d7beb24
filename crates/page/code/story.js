// Captions: what happens at which moment, in words for somebody who has never seen Raft.
//
// The storyteller sees each record in turn, and has a method for each kind that may get a caption. There,
// `at` is the record's place in the columns, and `server` and `state` are as they were before the record.

import { appendedBy } from './logs.js';
import { CLIENTS, Kind, Outcome, Role } from './records.js';
import { blockedBy, invocationOf, isDetailed, leaderAt, nextState, reignsAt, termAt } from './state.js';
import { lastOf } from './why.js';
import {
  MICROSECOND,
  brokenText,
  capital,
  entries,
  faultName,
  fill,
  lasting,
  nameOf,
  names,
  nodeWord,
  operationName,
  outcomeName,
  small,
  wishName,
} from './words.js';

/**
 * The numbers of the servers that meet a condition.
 * @param {State} state
 * @param {(server: Server) => boolean} fits
 */
function nodesWhere(state, fits) {
  return state.servers.flatMap((server, place) => (fits(server) ? [place + 1] : []));
}

/**
 * Whether a server commits a further entry in the same step.
 * @param {Run} run
 * @param {number} at
 */
function commitsMore(run, at) {
  for (let next = at + 1; next < run.count; next++) {
    const isSameStep = run.time[next] === run.time[at] && run.cause[next] === run.cause[at];
    if (!isSameStep) break;
    if (run.kind[next] === Kind.committed && run.node[next] === run.node[at]) return true;
  }
  return false;
}

/**
 * Whether the captions of a fault say that its nodes stop, and that they run again.
 * @param {Fault} fault
 */
function stopsNodes({ action }) {
  return action === 'crash' || action === 'pause';
}

export class Storyteller {
  /** @param {Run} run */
  constructor(run) {
    this.run = run;
    /** @type {Caption[]} */
    this.captions = [];
    /** What was told once and needs no second time. @type {Set<string>} */
    this.told = new Set();
    /** The highest term that has had a leader. */
    this.highestTerm = 0;
    /** The place of the record that began the latest fault. */
    this.lastFault = 0;
    /** The record with which each entry was taken for committed first. @type {Map<number, number>} */
    this.safe = new Map();
    this.highestCommitted = 0;
    /**
     * For each operation that the scenario lists, by its number: the place of the record that began it.
     * @type {Map<number, number>}
     */
    this.requests = new Map();
    /** The records that accepted these, each by its node, index and term. @type {Set<string>} */
    this.requested = new Set();
  }

  /**
   * @param {number} at
   * @param {CaptionKind} kind
   * @param {string} title
   * @param {string} text
   */
  add(at, kind, title, text) {
    this.captions.push({ at: this.run.time[at], record: at + 1, kind, title, text });
  }

  /**
   * Whether something has not been told yet. After this call it counts as told.
   * @param {string} what
   */
  isFirst(what) {
    if (this.told.has(what)) return false;
    this.told.add(what);
    return true;
  }

  /**
   * Sees a record, with the state before it.
   * @param {number} at
   * @param {State} state
   */
  see(at, state) {
    const { run } = this;
    const server = state.servers[run.node[at] - 1];
    if (run.kind[at] === Kind.faultStarted) this.fault(at, state);
    if (run.kind[at] === Kind.faultEnded) this.faultOver(at);
    if (run.kind[at] === Kind.invoked) this.invoked(at);
    if (run.kind[at] === Kind.returned) this.returned(at);

    if (!server) return;
    switch (run.kind[at]) {
      case Kind.became:
        return this.role(at, server, state);
      case Kind.accepted:
        return this.accepted(at);
      case Kind.acknowledged:
        return this.acknowledged(at);
      case Kind.appended:
        return this.appended(at, server, state);
      case Kind.committed:
        return this.committed(at, server);
      case Kind.truncated:
        return this.truncated(at, server);
      case Kind.restored:
        return this.restored(at);
      case Kind.compacted:
        return this.compacted(at);
      case Kind.voteRefused:
        if (this.isFirst(`refusal ${run.worded.text[at]} ${this.highestTerm}`))
          this.add(at, 'election', `${nameOf(run.node[at])} says no to a candidate`, `It ${fill(run, at)}.`);
        return;
      case Kind.readRound:
        return this.readRound(at, server, state);
      case Kind.served:
        return this.served(at, server);
      case Kind.newLearner:
        return this.notable(at, 'A learner gets the log, but has no vote yet.');
      case Kind.promotion:
        return this.notable(
          at,
          'A learner that has caught up gets a vote. From then on more votes make a majority.',
        );
      case Kind.handover:
        return this.notable(at, 'The leader lets another node lead, without waiting for a timer.');
      case Kind.notable:
        return this.notable(at, '');
      case Kind.rejected:
        return this.checked(
          at,
          'rejects a message',
          `It ${fill(run, at)}. For Raft the message is simply lost.`,
        );
      case Kind.believed:
        return this.checked(
          at,
          'believes a corrupted message',
          'Nothing shows that the message is not what a member has sent.',
        );
    }
  }

  /**
   * Tells of a snapshot from the leader, but not of one that a server reads from its own disk.
   * @param {number} at
   */
  restored(at) {
    const { run } = this;
    if (run.restored.isAtStart[at]) return;

    const text =
      'It was too far behind to get each entry. So the leader sends its state after entry ' +
      `${run.restored.index[at].toLocaleString('en')}.`;
    this.add(at, 'log', `${nameOf(run.node[at])} takes over a snapshot`, text);
  }

  /** @param {number} at */
  compacted(at) {
    const { run } = this;
    if (!this.isFirst('compacted')) return;

    const text =
      'It has saved its state as a snapshot, so it can drop the entries up to ' +
      `${run.compacted.index[at].toLocaleString('en')}. Each node does this on its own.`;
    this.add(at, 'log', `${nameOf(run.node[at])} shortens its log`, text);
  }

  /**
   * Tells what a node makes of a bad message, once for each node and fault.
   * @param {number} at
   * @param {string} deed
   * @param {string} text
   */
  checked(at, deed, text) {
    const title = `${nameOf(this.run.node[at])} ${deed}`;
    const kind = this.run.kind[at] === Kind.rejected ? 'defence' : 'fault';
    if (this.isFirst(`${title} ${this.lastFault}`)) this.add(at, kind, title, text);
  }

  /**
   * @param {number} at
   * @param {Server} server
   * @param {State} state
   */
  readRound(at, server, state) {
    const node = this.run.node[at];
    const reached = state.servers.filter(
      (other, place) =>
        other.isVoter && !blockedBy(state, node, place + 1) && !blockedBy(state, place + 1, node),
    );

    const reachesMajority = 2 * reached.length > server.voters;
    if (!reachesMajority && this.isFirst(`cut off ${server.term}`)) {
      this.add(
        at,
        'log',
        `${nameOf(node)} can't confirm that it leads`,
        'A client wants to read, but no majority can answer the leader. The read has to wait: ' +
          'another leader may have newer data.',
      );
    } else if (this.isFirst('read round')) {
      this.add(
        at,
        'log',
        `${nameOf(node)} checks that it still leads`,
        'A client wants to read. Before the leader answers, it asks the others whether they still follow it.',
      );
    }
  }

  /**
   * @param {number} at
   * @param {Server} server
   */
  served(at, server) {
    if (!this.isFirst(`served ${server.term}`)) return;
    const reasons = [
      'A majority has confirmed that it leads, so its data is up to date.',
      'It holds a lease: the others have promised to elect nobody else for a while.',
      'It has asked the leader what is committed, and has applied that much.',
      'It asks nobody first, so the answer may be out of date.',
    ];
    this.add(at, 'log', `${nameOf(this.run.node[at])} answers a read`, reasons[this.run.served.right[at]]);
  }

  /**
   * @param {number} at
   * @param {Server} server
   * @param {State} state
   */
  role(at, server, state) {
    const role = this.run.became.role[at];
    if (role === Role.candidate) this.candidate(at, server, state);
    else if (role === Role.preCandidate && server.role !== Role.preCandidate) this.preCandidate(at, server);
    else if (role === Role.leader) this.elected(at, server);
    else if (role === Role.follower && server.role === Role.leader) this.steppedDown(at, server);
  }

  /**
   * @param {number} at
   * @param {Server} server
   */
  preCandidate(at, server) {
    const text =
      `${this.silence(at, server)} Before it starts an election, it asks the others whether they would ` +
      'vote for it. This “pre-vote” disturbs nobody.';
    this.add(at, 'election', `${nameOf(this.run.node[at])} asks whether it could win`, text);
  }

  /**
   * @param {number} at
   * @param {Server} server
   */
  steppedDown(at, server) {
    const term = this.run.became.term[at];
    let reason = 'It gives up its leadership.';
    if (term > server.term)
      reason = `It hears of term ${term}. Its own was ${server.term}, so somebody else may lead by now.`;
    else if (this.kindOfCause(at) === Kind.woke) reason = 'It has heard from no majority for too long.';

    this.add(at, 'election', `${nameOf(this.run.node[at])} steps down`, `${reason} From now on it follows.`);
  }

  /** @param {number} at */
  kindOfCause(at) {
    return this.run.kind[this.run.cause[at] - 1];
  }

  /**
   * For how long a server had heard from no leader, in a sentence.
   * @param {number} at
   * @param {Server} server
   */
  silence(at, server) {
    const passed = this.run.time[at] - server.heard;
    const since = lasting(passed);
    if (this.kindOfCause(at) === Kind.faultStarted) return 'Its timer is made to run out.';
    if (server.role === Role.preCandidate)
      return 'A majority would vote for it, so it starts a real election.';
    if (this.kindOfCause(at) === Kind.delivered) return 'A message tells it not to wait for its timer.';

    if (server.role !== Role.follower) return `After ${since} it has no majority yet.`;
    if (passed < MICROSECOND) return 'Its timer runs out at once.';
    return server.leader
      ? `It has heard nothing from ${nameOf(server.leader)} for ${since}, so its timer has run out.`
      : `It has heard from no leader for ${since}, so its timer has run out.`;
  }

  /**
   * @param {number} at
   * @param {Server} server
   * @param {State} state
   */
  candidate(at, server, state) {
    const isForced = this.kindOfCause(at) === Kind.faultStarted;
    if (server.role === Role.candidate && !isForced) return this.candidateAgain(at, server, state);

    const title = `${nameOf(this.run.node[at])} is a candidate for term ${this.run.became.term[at]}`;
    const meaning = this.isFirst('candidate')
      ? 'It votes for itself, and asks the others. A term is a turn at leading, with one vote for each node.'
      : 'As a candidate it asks the others for their votes.';
    this.add(at, 'election', title, `${this.silence(at, server)} ${meaning}`);
  }

  /**
   * Tells why the last election of a candidate has failed.
   * @param {number} at
   * @param {Server} server
   * @param {State} state
   */
  candidateAgain(at, server, state) {
    const { run } = this;
    const node = run.node[at];
    const term = run.became.term[at];
    const who = nameOf(node);

    const winner = run.head.reigns.find((reign) => reign.term === server.term && reign.from <= run.time[at]);
    if (winner) {
      this.add(
        at,
        'election',
        `${who} tries again`,
        `It has not heard that ${nameOf(winner.leader)} won term ${server.term}. ` +
          `It now asks for votes in term ${term}.`,
      );
      return;
    }

    // Only the first candidate that gives a term up gets the count of the votes.
    if (!this.isFirst(`split ${server.term}`)) {
      this.add(at, 'election', `${who} tries again, too`, `It now asks for votes in term ${term}.`);
      return;
    }

    const candidates = nodesWhere(
      state,
      (other) => other.role === Role.candidate && other.term === server.term,
    );
    const rivals = candidates.filter((other) => other !== node);
    const counts = [node, ...rivals].map(
      (one) => `${nameOf(one)} had ${small(state.servers[one - 1].votes.length)}`,
    );
    const split = run.head.split_terms.includes(server.term)
      ? `The vote was split: ${counts.join(', ')}, and ${this.needed(server)} are needed. ` +
        'Timers are random, so that soon one node is alone in asking.'
      : `It had only ${small(server.votes.length)} of the ${this.needed(server)} votes that it needs.`;
    this.add(
      at,
      'election',
      `Nobody won; ${who} tries again`,
      `${split} ${who} now asks for votes in term ${term}.`,
    );
  }

  /**
   * The number of votes that make a majority, as a word.
   * @param {Server} server
   */
  needed(server) {
    return small(Math.floor(server.voters / 2) + 1);
  }

  /**
   * @param {number} at
   * @param {Server} server
   */
  elected(at, server) {
    const { run } = this;
    const node = run.node[at];
    const term = run.became.term[at];
    const who = nameOf(run.node[at]);

    const voters = server.votes.filter((voter) => voter !== node).toSorted((one, other) => one - other);
    const votes =
      voters.length > 0
        ? `${capital(names(voters))} voted for it. With its own vote it has ` +
          `${small(voters.length + 1)} of ${small(server.voters)}: ` +
          `${2 * (voters.length + 1) > server.voters ? 'a' : 'no'} majority.`
        : 'It has a majority.';

    const old = term < this.highestTerm ? ` But term ${this.highestTerm} has begun already.` : '';
    const first = this.isFirst('elected')
      ? ' It tells the others at once, and again and again: ' +
        'these heartbeats keep their timers from running out.'
      : '';
    this.add(at, 'election', `${who} leads term ${term}`, votes + old + first);
    this.highestTerm = Math.max(this.highestTerm, term);

    // The first commit of each leader gets a caption.
    this.told.delete('committed');
  }

  /**
   * Tells of the first command that a leader takes, and of each one that the scenario lists.
   * @param {number} at
   */
  accepted(at) {
    const { run } = this;
    const isRequested =
      this.requests.size > 0 &&
      this.requests.has(run.accepted.operation[at] || run.invoked.operation[invocationOf(run, at)]);
    if (isRequested) this.requested.add(`${run.node[at]} ${run.accepted.index[at]} ${run.accepted.term[at]}`);
    if (!this.isFirst('accepted') && !isRequested) return;
    const who = nameOf(run.node[at]);
    this.add(
      at,
      'log',
      `${who} takes a command from a client`,
      `It becomes entry ${run.accepted.index[at]} of ${who}'s log. It goes to the followers with ` +
        'AppendEntries, and counts only once a majority has it on disk.',
    );
  }

  /** @param {number} at */
  acknowledged(at) {
    const { run } = this;
    const index = run.acknowledged.index[at];
    const isRequested = this.requested.has(`${run.node[at]} ${index} ${run.acknowledged.term[at]}`);
    if (!this.isFirst('acknowledged') && !isRequested) return;

    const text = `It has applied entry ${index}, which holds the client's command.`;
    this.add(at, 'log', `${nameOf(run.node[at])} answers the client`, text);
  }

  /**
   * Tells of an operation that the scenario lists. The first client makes all of these.
   * @param {number} at
   */
  invoked(at) {
    const { run } = this;
    if (run.node[at] !== CLIENTS + 1 || !run.head.requests.includes(run.time[at])) return;
    this.requests.set(run.invoked.operation[at], at);
    this.add(at, 'log', `The client wants to ${wishName(run, at)}`, '');
  }

  /** @param {number} at */
  returned(at) {
    const { run } = this;
    const invoked = this.requests.get(run.returned.operation[at]);
    if (invoked === undefined) return;

    const texts = {
      [Outcome.done]: 'The client has its answer.',
      [Outcome.refused]: `No ${nodeWord()} took it, so it has no effect.`,
      [Outcome.unknown]: 'The client gives up, and does not know whether it has taken effect.',
    };
    this.add(
      at,
      'log',
      `${capital(operationName(run, invoked))}: ${outcomeName(run, invoked, at)}`,
      texts[run.returned.outcome[at]],
    );
  }

  /**
   * Tells when a message ends with an entry of an earlier term, and so brings that to a majority.
   * @param {number} at
   * @param {Server} server
   * @param {State} state
   */
  appended(at, server, state) {
    const { run } = this;
    const index = run.appended.index[at];
    const term = run.appended.term[at];
    const isOldAndUncommitted = term < server.term && index > this.highestCommitted;
    if (!isOldAndUncommitted || !server.isVoter || !isDetailed(run, run.time[at])) return;

    const messageHasMore = run.kind[at + 1] === Kind.appended && run.cause[at + 1] === run.cause[at];
    if (messageHasMore) return;

    const holders = nodesWhere(
      state,
      (other) => other === server || (other.isVoter && termAt(other, index) === term),
    );
    if (2 * holders.length <= server.voters || !this.isFirst(`spread ${server.term}`)) return;

    const why =
      `${names(holders)} have it. But it is of term ${term}, and the leader of term ${server.term} ` +
      'may count only copies of its own entries.';
    this.add(at, 'log', `Entry ${index} is on a majority, but not committed`, why);
  }

  /**
   * Tells of a leader's first commit, and of a commit that figure 8 of the Raft paper forbids.
   * @param {number} at
   * @param {Server} server
   */
  committed(at, server) {
    const { run } = this;
    const node = run.node[at];
    const index = run.committed.index[at];
    const term = run.committed.term[at];
    if (!this.safe.has(index)) this.safe.set(index, at);
    this.highestCommitted = Math.max(this.highestCommitted, index);
    if (server.role !== Role.leader) return;

    // If the page lacks the details of the first commit, no later commit is told in its place.
    if (!isDetailed(run, run.time[at])) {
      this.told.add('committed');
      return;
    }
    if (commitsMore(run, at)) return;

    const who = nameOf(node);
    if (term > 0 && term < server.term) {
      if (!this.isFirst(`old ${node} ${server.term}`)) return;
      this.add(
        at,
        'rule',
        `${who} commits an old entry by counting copies`,
        `Entry ${index} is of term ${term}, and ${who} leads term ${server.term}. A majority has ` +
          'the entry, but that is not enough: a node whose last entry is newer could still be ' +
          'elected and replace it. ' +
          'A leader may commit an old entry only by committing a later one of its own term.',
      );
    } else if (this.isFirst('committed')) {
      const safe = this.isFirst('safe') ? ' Raft promises that every later leader has it, too.' : '';
      const elected = lastOf(run, at + 1, Kind.became, node);
      const appended = appendedBy(run, at, node, index);
      const cameWithElection = appended > elected && run.cause[appended - 1] === run.cause[elected - 1];
      const empty = cameWithElection
        ? ' This is the no-op, an entry without a command, that a new leader adds.'
        : '';
      this.add(
        at,
        'log',
        `${who} commits entry ${index.toLocaleString('en')}`,
        `That takes an entry of its own term on a majority.${empty}${safe}`,
      );
    }
  }

  /**
   * @param {number} at
   * @param {Server} server
   */
  truncated(at, server) {
    const { run } = this;
    const from = run.truncated.from[at];
    const who = nameOf(run.node[at]);
    if (from > server.last) return;

    const lost = entries(from, server.last);
    const safe = this.safe.get(from);
    const isSafe = safe !== undefined && run.committed.term[safe] === termAt(server, from);

    // After the first period the page may lack a commit, so it can't say that there was none.
    const knowsAllCommits = run.time[at] <= run.head.periods[0][1];
    const harmless = knowsAllCommits ? 'Nobody had committed that, so no client had an answer for it.' : '';
    const fate = isSafe ? `But ${nameOf(run.node[safe])} had committed it!` : harmless;
    this.add(
      at,
      isSafe ? 'rule' : 'log',
      `${who} throws ${lost} away`,
      `Its leader has something else in that place, and the leader's log counts. ${fate}`,
    );
  }

  /**
   * @param {number} at
   * @param {State} state
   */
  fault(at, state) {
    const fault = this.run.head.faults[this.run.faultStarted.fault[at]];
    this.lastFault = at;
    if (!fault) return;

    // What an operator asks of the leader is told by what the leader does.
    const isRequest = fault.is_moment && fault.nodes.length > 0 && !/rot|step/.test(fault.action);
    if (isRequest) return;

    // A node that is down can neither lose power nor freeze.
    const isDown = (/** @type {number} */ node) => state.servers[node - 1]?.state === 'down';
    if (stopsNodes(fault) && fault.nodes.every(isDown))
      return this.add(at, 'fault', `Fault: ${faultName(fault)}`, 'It hits no node that is up.');

    const leaders = this.leadersHitBy(fault);
    const led = leaders.length > 0 ? ` ${capital(names(leaders))} was the leader.` : '';
    const whom = names(fault.nodes);
    const verbEnding = fault.nodes.length === 1 ? 's' : '';

    /** @type {Record<string, [string, string]>} */
    const texts = {
      crash: [`${capital(whom)} lose${verbEnding} power`, `${led} ${this.afterCrash(fault, state)}`],
      'disk-stall': [
        `The disk of ${whom} stalls`,
        `${led} Nothing gets written, so every reply that promises a write has to wait.`,
      ],
      pause: [
        `${capital(whom)} freeze${verbEnding}`,
        `${led} The process stands still, as for a long garbage collection, and does not know it.`,
      ],
      configure: [`The settings of ${whom} change`, fault.strength ? `This concerns ${fault.strength}.` : ''],
      flood: [
        `Requests flood ${whom}`,
        'Those that it has no time for wait in its inbox. If that is full, messages are lost.',
      ],
      corrupt: ['Messages get corrupted', 'Their bytes change on the way. A bolt marks each such message.'],
      deaf: [`${capital(whom)} can't hear anybody`, 'It can still speak. But no message reaches it.'],
      mute: [`Nobody hears ${whom}`, `${led} It hears the others, but what it says is lost.`],
      partition: [
        'The network is cut',
        fault.between
          ? `No message gets from one group to another: ${fault.between.replaceAll(' | ', '  |  ')}.`
          : 'Some links let nothing through.',
      ],
    };

    const other = `${faultName(fault)}${fault.strength ? `, ${fault.strength}` : ''}`;
    const [title, text] = texts[fault.action] ?? [`Fault: ${other}`, led.trim()];
    const name = fault.name ? ` In the scenario this is “${fault.name}”.` : '';
    this.add(at, 'fault', title, (text + name).trim());
  }

  /**
   * The nodes of a fault that led when it began.
   * @param {Fault} fault
   */
  leadersHitBy({ nodes, from }) {
    const reigns = reignsAt(this.run, from - 1);
    return nodes.filter((node) => reigns.some((reign) => reign.leader === node));
  }

  /**
   * What a crash means for the others.
   * @param {Fault} fault
   * @param {State} state
   */
  afterCrash(fault, state) {
    const leader = leaderAt(this.run, fault.from - 1);
    const left = state.servers.filter(
      (server, place) => server.isVoter && server.state !== 'down' && !fault.nodes.includes(place + 1),
    ).length;
    const { voters } = state.servers[(leader || fault.nodes[0] || 1) - 1];
    const count = `${left ? capital(small(left)) : 'None'} of ${small(voters)} voters ${left > 1 ? 'are' : 'is'} left`;

    if (2 * left <= voters) return `${count}: no majority. No new entry can get one, and no candidate.`;
    if (fault.nodes.includes(leader))
      return "The others can't see that. They only stop hearing from it, and wait until a timer runs out.";
    const goesOn = leader > 0 && leader === leaderAt(this.run, fault.from);
    return `${count}: still a majority.${goesOn ? ` ${nameOf(leader)} goes on as leader.` : ''}`;
  }

  /** @param {number} at */
  faultOver(at) {
    const fault = this.run.head.faults[this.run.faultEnded.fault[at]];
    if (!fault || fault.is_moment) return;

    // Another fault or a damaged disk may keep a node down.
    const nodes = fault.nodes.filter((node) => !stopsNodes(fault) || nextState(this.run, node, at) === 'up');
    if (!stopsNodes(fault) || nodes.length > 0)
      this.add(at, 'fault', ...this.afterFault({ ...fault, nodes }, this.run.time[at]));

    const staying = fault.nodes.filter((node) => !nodes.includes(node));
    if (fault.action === 'crash' && staying.length > 0) {
      const title = `${capital(names(staying))} ${staying.length === 1 ? 'stays' : 'stay'} down`;
      this.add(at, 'fault', title, 'The crash is over, but no process has started.');
    }
  }

  /**
   * The title and the text for the end of a fault.
   * @param {Fault} fault
   * @param {number} now
   * @returns {[string, string]}
   */
  afterFault(fault, now) {
    const whom = names(fault.nodes);
    const isCut = this.run.head.faults.some(
      (other) => other.action === 'partition' && other.from <= now && (other.to ?? Infinity) > now,
    );
    /** @type {Record<string, [string, string]>} */
    const texts = {
      crash: [
        `${capital(whom)} ${fault.nodes.length === 1 ? 'is' : 'are'} back`,
        'What the disk had written is still there: term, vote and log. The rest is gone. ' +
          'It asks nobody for votes as long as it hears from a leader.',
      ],
      pause: [
        `${capital(whom)} ${fault.nodes.length === 1 ? 'goes' : 'go'} on`,
        'For it no time has passed.',
      ],
      flood: [`The flood of ${whom} is over`, 'What is in the inbox still has to be served.'],
      corrupt: ['The corruption is over', 'Messages arrive as they were sent.'],
      partition: isCut
        ? ['One cut of the network is over', 'Another one goes on.']
        : [
            'The network is whole again',
            'Nodes that were apart hear from each other. The highest term wins.',
          ],
    };
    return texts[fault.action] ?? [`Over: ${faultName(fault)}`, ''];
  }

  /**
   * @param {number} at
   * @param {string} reason
   */
  notable(at, reason) {
    this.add(at, 'change', `${nameOf(this.run.node[at])} ${fill(this.run, at)}`, reason);
  }

  /**
   * The title and the text of the first caption.
   * @returns {[string, string]}
   */
  beginning() {
    const { head } = this.run;
    const spares = head.nodes - head.voters - head.learners;
    const kinds = /** @type {const} */ ([
      [head.voters, 'voter'],
      [head.learners, 'learner'],
      [spares, 'spare'],
    ]).filter(([count]) => count > 0);
    const all = kinds
      .map(([count, name]) => `${small(count)} ${kinds.length > 1 ? name : 'node'}${count === 1 ? '' : 's'}`)
      .join(' and ');

    const start =
      `${capital(all)} ${head.nodes === 1 ? 'starts' : 'start'}, and nobody leads. Each ` +
      `${kinds.length > 1 ? 'voter ' : ''}waits for a random time. ` +
      'The first whose timer runs out asks the others for their votes.';
    const topic = head.lesson || !head.about ? '' : `\nAbout this run: ${head.about.split(/(?<=\.) /)[0]}`;
    return ['All nodes are followers', `${start} ${topic}`.trim()];
  }

  /**
   * The captions in order.
   * @param {Caption[]} others those that were made elsewhere
   */
  finish(others) {
    const { head } = this.run;
    const [title, text] = this.beginning();
    this.captions.unshift({ at: 0, record: 0, kind: 'start', title, text });

    for (const rule of head.broken.filter(({ record }) => record)) {
      const text = `${brokenText(rule).sentence} The rule: ${rule.about}.`;
      this.captions.push({
        at: rule.time,
        record: rule.record,
        kind: 'rule',
        title: `A rule is broken: ${rule.rule}`,
        text,
      });
    }
    return this.captions.concat(others).sort((one, other) => one.at - other.at || one.record - other.record);
  }
}
