// What the user can do at a moment: to a node, a link or a message, and with the switches.

import { sendingOf } from '../flights.js';
import { FIRST_COMMAND, LAB_DELAYS, lab } from '../lab.js';
import { CLIENTS, Kind, Role } from '../records.js';
import {
  Block,
  activeFaults,
  blockedBy,
  copyState,
  corruptionsOf,
  countUpTo,
  linkKey,
  removalOf,
} from '../state.js';
import { capital, lasting, nameOf } from '../words.js';

/** The faults whose end restarts a node. */
const TAKES_DOWN = /^(crash|stop|wipe|amnesia|reinstall|disk-full|restore|copy-disk|truncate-log)$/;

/** The switches, by the name of their edit. @type {Record<string, string>} */
export const SWITCHES = {
  pre_vote: 'pre-vote',
  breaker: 'circuit breakers',
  priority: 'priority for Raft',
  checksums: 'checksums',
  read_index: 'ReadIndex',
  backoff: 'backoff',
};

export class Offers {
  /**
   * @param {Version} version
   * @param {number} time
   */
  constructor({ answer, film }, time) {
    this.answer = answer;
    this.run = film.run;
    this.time = time;
    this.state = copyState(film.history.after(countUpTo(film.run, time)));
    this.nodes = this.state.servers.map((_, place) => place + 1);
  }

  /**
   * The offer with a name, if it stands at this moment.
   * @param {LessonAction} action
   */
  find([name, node, other]) {
    if (!node) return this.forSwitch(name);
    if (name === 'burst') return { name, key: '', text: 'Set x 20 times', change: { do: name, node }, node };
    return (other ? this.forLink(node, other) : this.forNode(node)).find((offer) => offer.name === name);
  }

  /** @param {Choice} chosen */
  forChoice(chosen) {
    if ('node' in chosen) return this.forNode(chosen.node);
    if ('title' in chosen) return chosen.link ? this.forLink(...chosen.link) : [];
    return this.forMessage(sendingOf(this.run, chosen.record));
  }

  /**
   * @param {number} node
   * @returns {Offer[]}
   */
  forNode(node) {
    const { run, state, time } = this;
    const server = state.servers[node - 1];
    const who = nameOf(node);
    const own = activeFaults(run, time).filter((fault) => fault.nodes.includes(node));
    const active = (/** @type {RegExp} */ actions) => own.filter((fault) => actions.test(fault.action));
    /** @type {(name: string, key: string, text: string) => Offer} */
    const offer = (name, key, text) => ({ name, key, text, change: { do: name, node } });

    const others = this.nodes.filter((other) => other !== node);
    const cuts = others.flatMap((other) => faultsOfLink(run, state, node, other));
    const isUp = server.state === 'up';
    const mayLead = isUp && server.role !== Role.leader && server.isVoter;
    const wasRemoved = removalOf(run, node, time) !== undefined;

    // While a fault is active, the offer to end it takes the place and the key of the offer to begin it.
    const all = this.possible([
      ending('restart', 'C', `Restart ${who}`, active(TAKES_DOWN)) ??
        (server.state !== 'down' && offer('crash', 'C', `Crash ${who}`)),
      ending('resume', 'Z', `Wake ${who}`, active(/^(pause|suspend)$/)) ??
        (isUp && offer('pause', 'Z', `Freeze ${who}`)),
      this.isIsolated(node)
        ? ending('reconnect', 'I', `Reconnect ${who}`, cuts)
        : offer('isolate', 'I', `Isolate ${who}`),
      offer('put', 'S', `${this.nextWrite()} at ${who}`),
      offer('get', 'R', `Read x at ${who}`),
      mayLead && offer('time_out', 'V', `Time out ${who}`),
      ending('end_flood', 'W', `Stop flooding ${who}`, active(/^flood$/)) ??
        (isUp && offer('flood', 'W', `Flood ${who}`)),
      ending('release_disk', 'D', 'Release disk', active(/^disk-stall$/)) ??
        (!lab && offer('stall_disk', 'D', 'Stall disk')),
      mayLead && offer('hand_over', 'H', `Hand over to ${who}`),
      (!server.isVoter || wasRemoved) && offer('add', 'A', `Add ${who}`),
      server.isVoter && offer('remove', 'X', `Remove ${who}`),
    ]);
    return all.map((possible) => ({ ...possible, node }));
  }

  /**
   * Whether all links between a node and the others are blocked.
   * @param {number} node
   */
  isIsolated(node) {
    return this.nodes.every(
      (other) => other === node || (blockedBy(this.state, node, other) && blockedBy(this.state, other, node)),
    );
  }

  /** A put writes the number of its operation. Under load that changes too quickly for a button. */
  nextWrite() {
    const { run, time } = this;
    const invoked = run.kind.lastIndexOf(Kind.invoked, countUpTo(run, time) - 1);
    const count = run.invoked.operation[invoked] ?? 0;
    const isKnown = count === run.head.requests.filter((at) => at <= time).length;

    if (lab) return `Start(${isKnown ? FIRST_COMMAND + count + 1 : '…'})`;
    return isKnown ? `Set x = ${count + 1}` : 'Set x';
  }

  /**
   * @param {number} one
   * @param {number} other
   */
  forLink(one, other) {
    const { run, state } = this;
    /** @type {(name: string, key: string, from: number, to: number) => Offer | false} */
    const oneWay = (name, key, from, to) =>
      !blockedBy(state, from, to) && {
        name,
        key,
        text: `${capital(name)} ${nameOf(from)} → ${nameOf(to)}`,
        change: { do: name, from, to, one_way: true },
      };
    const isWhole = !blockedBy(state, one, other) && !blockedBy(state, other, one);

    return this.possible([
      ending('repair', 'R', 'Repair', faultsOfLink(run, state, one, other)),
      isWhole && {
        name: 'cut',
        key: 'C',
        text: 'Cut both ways',
        change: { do: 'cut', from: one, to: other, one_way: false },
      },
      oneWay('cut', 'A', one, other),
      oneWay('cut', 'B', other, one),
      !lab && oneWay('corrupt', 'X', one, other),
      !lab && oneWay('corrupt', 'Y', other, one),
      ending('end_corruption', 'Z', 'End corruption', corruptionsOf(run, this.time, one, other)),
    ]);
  }

  /**
   * @param {number} sent the record that sent the message, or 0
   * @returns {Offer[]}
   */
  forMessage(sent) {
    const { run } = this;
    const message = { from: run.node[sent - 1], to: run.sent.to[sent - 1], at: run.time[sent - 1] };
    if (!sent || message.from === 0 || Math.max(message.from, message.to) >= CLIENTS) return [];

    const [least, most] = run.head.election_timeout;
    const lengths = lab ? LAB_DELAYS : [least / 3, 2 * most].map(Math.round);
    const delays = lengths.map((by, place) => ({
      name: 'delay',
      key: 'AB'[place],
      text: `Delay by ${lasting(by)}`,
      change: { do: 'delay', ...message, by },
    }));
    return [{ name: 'drop', key: 'D', text: 'Drop', change: { do: 'drop', ...message } }, ...delays];
  }

  /**
   * The offer to put a switch into its other position.
   * @param {string} name
   */
  forSwitch(name) {
    const { cures, pre_vote } = this.answer;
    const on = !(cures[name] ?? pre_vote.findLast(([at]) => at <= this.time)?.[1]);
    const text = `Switch ${on ? 'on' : 'off'} ${SWITCHES[name]}`;
    return this.possible([!lab && { name, key: '', text, change: { do: name, on } }]).at(0);
  }

  /**
   * Leaves out gaps, and the offers that the implementation can't take.
   * @param {(Offer | false | undefined)[]} offers
   */
  possible(offers) {
    return offers.flatMap((offer) =>
      offer && !this.answer.impossible.includes(offer.change.do) ? [offer] : [],
    );
  }
}

/**
 * The offer to end these faults, if there are any. Faults of storms end only by themselves.
 * @param {string} name
 * @param {string} key
 * @param {string} text
 * @param {Fault[]} faults
 * @returns {Offer | undefined}
 */
function ending(name, key, text, faults) {
  const places = [...new Set(faults.map((fault) => fault.place))].filter((place) => place !== null);
  return places.length > 0 ? { name, key, text, change: { do: 'end', faults: places } } : undefined;
}

/**
 * The faults that block the link between two servers, in either direction.
 * @param {Run} run
 * @param {State} state
 * @param {number} one
 * @param {number} other
 */
function faultsOfLink(run, state, one, other) {
  const records = [Block.loses, Block.holds]
    .flatMap((holds) => [linkKey(one, other, holds), linkKey(other, one, holds)])
    .flatMap((key) => state.cut.get(key) ?? []);
  const starts = records
    .map((record) => run.cause[record - 1] - 1)
    .filter((at) => run.kind[at] === Kind.faultStarted);
  return starts.map((at) => run.head.faults[run.faultStarted.fault[at]]);
}
