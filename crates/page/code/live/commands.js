// What the entries of the logs hold, and which value of x each node has as a result.
//
// Records have no values, so this repeats the work of the state machine for the one key x. Where the records
// leave an entry's command open, x is shown as unknown until the next write.

import { CLIENTS, Kind, Operation, Outcome, Role, YES } from '../records.js';
import { keyName } from '../words.js';

const KEY_X = 0;
const UNSET = '–';
const UNKNOWN = '?';

/**
 * An entry, with the value that it gives x. Without a value it leaves x alone.
 * @typedef {Label & {value?: string}} Entry
 */

/** An entry from before the run has nothing but its term. */
const PRELOADED = plain('');

/** @type {Entry} */
const DAMAGED = { text: 'damaged', look: 'damaged', value: UNKNOWN };

/** @type {Entry} */
const UNREADABLE = { text: '…', look: 'plain', value: UNKNOWN };

/**
 * @param {string} text
 * @returns {Entry}
 */
function plain(text) {
  return { text, look: 'plain' };
}

export class Commands {
  /** @param {Run} run */
  constructor(run) {
    this.run = run;
    /**
     * What each node has had at each index, by `NODE INDEX`.
     * @type {Map<string, {at: number, entry: Entry}[]>}
     */
    this.slots = new Map();
    /** The values that x has had on each node. @type {{at: number, value: string}[][]} */
    this.values = Array.from({ length: run.head.nodes }, () => []);

    /** The number of letters in the longest write. */
    this.longest = 0;

    const commands = commandsOfClients(run);
    /** The value of x after each index, which is what a snapshot holds. @type {Map<number, string>} */
    const valueAfter = new Map();
    for (let at = 0; at < run.count; at++) {
      const node = run.node[at];
      switch (run.kind[at]) {
        case Kind.preloaded: {
          const index = run.preloaded.index[at];
          commands.set(`${index} ${run.preloaded.term[at]}`, PRELOADED);
          this.put(at, index, PRELOADED);
          break;
        }
        case Kind.appended: {
          const index = run.appended.index[at];
          const name = `${index} ${run.appended.term[at]}`;
          const entry = commands.get(name) ?? entryOfLeader(run, at);
          commands.set(name, entry);
          this.put(at, index, run.appended.differs[at] === YES ? DAMAGED : entry);
          break;
        }
        case Kind.applied: {
          const index = run.applied.index[at];
          const { value } = this.labelOf(node, index, at);
          if (value && run.kind[at + 1] !== Kind.unexecuted) this.values[node - 1].push({ at, value });
          if (!valueAfter.has(index)) valueAfter.set(index, this.valueOf(node, at + 1));
          break;
        }
        case Kind.restored:
          this.values[node - 1].push({ at, value: valueAfter.get(run.restored.index[at]) ?? UNKNOWN });
          break;
        case Kind.crashed:
        case Kind.stopped:
          this.values[node - 1].push({ at, value: UNSET });
          break;
      }
    }
  }

  /**
   * @param {number} at
   * @param {number} index
   * @param {Entry} entry
   */
  put(at, index, entry) {
    if (entry.look === 'write') this.longest = Math.max(this.longest, entry.text.length);
    const slot = `${this.run.node[at]} ${index}`;
    this.slots.set(slot, [...(this.slots.get(slot) ?? []), { at, entry }]);
  }

  /**
   * What a node has at an index of its log, after `count` records.
   * @param {number} node
   * @param {number} index
   * @param {number} count
   */
  labelOf(node, index, count) {
    return this.slots.get(`${node} ${index}`)?.findLast(({ at }) => at < count)?.entry ?? UNREADABLE;
  }

  /**
   * The x of a node after `count` records.
   * @param {number} node
   * @param {number} count
   */
  valueOf(node, count) {
    return this.values[node - 1].findLast(({ at }) => at < count)?.value ?? UNSET;
  }
}

/**
 * The entries that leaders made for requests, by `INDEX TERM`.
 * @param {Run} run
 */
function commandsOfClients(run) {
  /** @type {Map<number, Entry>} */
  const operations = new Map();
  /** @type {Map<string, Entry>} */
  const commands = new Map();

  for (let at = 0; at < run.count; at++) {
    if (run.kind[at] === Kind.invoked) {
      operations.set(run.invoked.operation[at], entryOfOperation(run, at));
    } else if (run.kind[at] === Kind.accepted) {
      const cause = run.cause[at] - 1;
      const isOfFlood = run.kind[cause] === Kind.delivered && run.delivered.from[cause] === CLIENTS;
      const entry = isOfFlood ? plain('flood') : operations.get(run.accepted.operation[at]);
      commands.set(`${run.accepted.index[at]} ${run.accepted.term[at]}`, entry ?? UNREADABLE);
    } else if (run.kind[at] === Kind.returned && run.returned.outcome[at] === Outcome.done) {
      // Only its answer tells whether a compare-and-set has written.
      const operation = run.returned.operation[at];
      const entry = operations.get(operation);
      if (entry?.value === UNKNOWN)
        entry.value = run.returned.hasWritten[at] === YES ? String(operation) : undefined;
    }
  }
  return commands;
}

/**
 * @param {Run} run
 * @param {number} at the place of the record that began the operation
 * @returns {Entry}
 */
function entryOfOperation(run, at) {
  const key = keyName(run.invoked.key[at]).replace('key ', 'k');
  const number = String(run.invoked.operation[at]);
  /** @type {(text: string, value: string) => Entry} */
  const write = (text, value) => ({
    text,
    look: 'write',
    value: run.invoked.key[at] === KEY_X ? value : undefined,
  });

  switch (run.invoked.kind[at]) {
    case Operation.put:
      return write(`${key}←${number}`, number);
    case Operation.compareAndSet:
      return write(`cas ${key}`, UNKNOWN);
    case Operation.delete:
      return write(`del ${key}`, UNSET);
    default:
      return plain(`read ${key}`);
  }
}

/**
 * An entry that no client asked for. The other records of the same step tell what it is.
 * @param {Run} run
 * @param {number} appended the place of the record that first put it into a log
 */
function entryOfLeader(run, appended) {
  let first = appended;
  while (run.cause[first - 1] === run.cause[appended]) first--;

  for (let at = first; run.cause[at] === run.cause[appended]; at++) {
    if (run.kind[at] === Kind.became && run.became.role[at] === Role.leader) return plain('no-op');
    if (run.kind[at] === Kind.voters) return plain('members');
  }
  return UNREADABLE;
}
