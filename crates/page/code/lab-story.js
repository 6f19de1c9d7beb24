// The captions for a solution of the Raft lab. They say what it did, and not what a correct Raft would do.

import { sendingOf } from './flights.js';
import { isHidden } from './lab.js';
import { Kind, Role, YES } from './records.js';
import { termAt } from './state.js';
import { Storyteller } from './story.js';
import { counted, entries, lasting, nameOf, names, small } from './words.js';

export class LabStoryteller extends Storyteller {
  /**
   * Whose votes have arrived, by their receiver and their term. A server's own `votes` are not enough: they
   * count only while Squall knows it as a candidate.
   * @type {Map<string, Set<number>>}
   */
  voters = new Map();

  /**
   * @param {number} at
   * @param {State} state
   */
  see(at, state) {
    const { run } = this;
    const server = state.servers[run.node[at] - 1];
    switch (run.kind[at]) {
      case Kind.faultStarted:
        return this.fault(at, state);
      case Kind.faultEnded:
        return this.faultOver(at);
      case Kind.invoked:
        return this.invoked(at);
      case Kind.returned:
        return this.returned(at);
      case Kind.became:
        return this.role(at, server);
      case Kind.delivered:
        return server && this.delivered(at, server);
      case Kind.committed:
        return this.committed(at, server);
      case Kind.truncated:
        return this.truncated(at, server);
      case Kind.notable:
        return isHidden(run, at) ? undefined : this.notable(at, '');
    }
  }

  /**
   * @param {number} at
   * @param {Server} server
   */
  role(at, server) {
    const { run } = this;
    const role = run.became.role[at];
    const term = run.became.term[at];
    const who = nameOf(run.node[at]);
    if (role === Role.candidate) this.candidate(at, server);
    else if (role === Role.leader) this.elected(at);
    else if (server.role === Role.leader) {
      const later = term > server.term ? `, and is in term ${term} now` : '';
      this.add(at, 'election', `${who} steps down`, `It was the leader of term ${server.term}${later}.`);
    }
  }

  /**
   * @param {number} at
   * @param {Server} server
   */
  candidate(at, server) {
    const { run } = this;
    let before = '';
    if (server.role === Role.candidate) before = this.votes(at, server.term);
    else if (server.role === Role.leader) before = `It was the leader of term ${server.term}.`;
    else if (server.leader) before = `It followed ${nameOf(server.leader)} in term ${server.term}.`;

    const title = `${nameOf(run.node[at])} is a candidate for term ${run.became.term[at]}`;
    this.add(at, 'election', title, `It asks for votes. ${before}`.trim());
  }

  /** @param {number} at */
  elected(at) {
    const who = nameOf(this.run.node[at]);
    const term = this.run.became.term[at];
    this.add(at, 'election', `${who} leads term ${term}`, this.votes(at, term));
  }

  /**
   * Which votes of a term have reached the server of a record, in a sentence.
   * @param {number} at
   * @param {number} term
   */
  votes(at, term) {
    // Squall may have failed to find out which replies of this solution are votes.
    if (this.voters.size === 0) return '';

    const { node, head } = this.run;
    const voters = [...(this.voters.get(`${node[at]} ${term}`) ?? [])].sort((one, other) => one - other);
    const needed = `it needs ${small(Math.floor(head.voters / 2))} besides its own`;
    const votes = voters.length === 1 ? 'vote' : 'votes';
    const whose = voters.length === 0 ? 'No vote' : `The ${votes} of ${names(voters)}`;
    return `${whose} for term ${term} reached it; ${needed}.`;
  }

  /**
   * Notes a vote that arrives. Tells of one for an earlier term, which a candidate may count by mistake.
   * @param {number} at
   * @param {Server} server
   */
  delivered(at, server) {
    const { run } = this;
    const sent = sendingOf(run, at + 1) - 1;
    const isVote = sent >= 0 && run.sent.grantsVote[sent] === YES;
    if (!isVote) return;
    const key = `${run.node[at]} ${run.sent.term[sent]}`;
    this.voters.set(key, (this.voters.get(key) ?? new Set()).add(run.node[sent]));

    if (server.role !== Role.candidate || run.sent.term[sent] >= server.term) return;
    const who = nameOf(run.node[at]);
    const voter = nameOf(run.node[sent]);
    const given =
      `${voter} gave it for term ${run.sent.term[sent]}, ` + `${lasting(run.time[at] - run.time[sent])} ago.`;
    this.add(at, 'election', `${who} gets an old vote`, `${given} ${who} is in term ${server.term} by now.`);
  }

  /**
   * Tells of the first new entry that a leader commits.
   * @param {number} at
   * @param {Server} server
   */
  committed(at, server) {
    const { run } = this;
    const index = run.committed.index[at];
    if (index <= this.highestCommitted) return;
    this.highestCommitted = index;
    this.safe.set(index, at);

    if (server.role === Role.leader && this.isFirst(`committed ${server.term}`)) {
      const text = `It is the first new entry that the leader of term ${server.term} applies.`;
      this.add(at, 'log', `${nameOf(run.node[at])} applies entry ${index}`, text);
    }
  }

  /**
   * @param {number} at
   * @param {Server} server
   */
  truncated(at, server) {
    const { run } = this;
    const from = run.truncated.from[at];
    if (from > server.last) return;

    const commit = this.safe.get(from);
    const wasCommitted = commit !== undefined && run.committed.term[commit] === termAt(server, from);
    const title = `${nameOf(run.node[at])}'s log loses ${entries(from, server.last)}`;
    if (wasCommitted) this.add(at, 'log', title, `${nameOf(run.node[commit])} had applied entry ${from}.`);
    else this.add(at, 'log', title, `Entry ${from} was of term ${termAt(server, from)}.`);
  }

  /**
   * @param {number} at
   * @param {State} state
   */
  fault(at, state) {
    const fault = this.run.head.faults[this.run.faultStarted.fault[at]];
    if (fault?.action !== 'crash') return super.fault(at, state);

    const leaders = this.leadersHitBy(fault);
    const led = leaders.length > 0 ? `${names(leaders)} led. ` : '';
    const title = `${names(fault.nodes)} ${fault.nodes.length === 1 ? 'crashes' : 'crash'}`;
    this.add(at, 'fault', title, `${led}A crash ends all goroutines, and only the persister is kept.`);
  }

  /**
   * @param {Fault} fault
   * @param {number} now
   * @returns {[string, string]}
   */
  afterFault(fault, now) {
    if (fault.action !== 'crash') return [super.afterFault(fault, now)[0], ''];
    const title = `${names(fault.nodes)} ${fault.nodes.length === 1 ? 'restarts' : 'restart'}`;
    return [title, 'Make is called again, with what is in the persister.'];
  }

  /** @returns {[string, string]} */
  beginning() {
    const title = counted(this.run.head.nodes, 'server starts', 'servers start');
    return [title, 'Each is made by your Make. S0 is the one with me = 0.'];
  }
}
