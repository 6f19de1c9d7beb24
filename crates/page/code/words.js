// Names, times and records in words.

import { FIRST_COMMAND, lab, sayInLab } from './lab.js';
import {
  CLIENTS,
  FORMS,
  FORM_NAMES,
  Kind,
  Operation,
  Outcome,
  Role,
  YES,
  sendsHeartbeat,
  sendsRetry,
} from './records.js';

/** In nanoseconds, as all times are. */
export const SECOND = 1e9;
export const MILLISECOND = 1e6;
export const MICROSECOND = 1e3;

/**
 * Who has this address.
 * @param {number} address
 */
export function nameOf(address) {
  if (address === 0) return 'the world';
  if (address < CLIENTS) return lab ? `S${address - 1}` : `n${address}`;
  return address === CLIENTS ? 'a flood' : `client ${address - CLIENTS}`;
}

/** What the members of a cluster are called. */
export function nodeWord() {
  return lab ? 'server' : 'node';
}

/**
 * Several names as a list in a sentence.
 * @param {number[]} nodes
 */
export function names(nodes) {
  const all = nodes.map(nameOf);
  return all.length < 2 ? all.join('') : `${all.slice(0, -1).join(', ')} and ${all.at(-1)}`;
}

/**
 * A number with its noun, such as “1 vote” or “2 votes”.
 * @param {number} count
 * @param {string} one
 * @param {string} [many]
 */
export function counted(count, one, many = `${one}s`) {
  return `${count.toLocaleString('en')} ${count === 1 ? one : many}`;
}

/**
 * A number as a word if it is below ten.
 * @param {number} number
 */
export function small(number) {
  return (
    ['no', 'one', 'two', 'three', 'four', 'five', 'six', 'seven', 'eight', 'nine'][number] ?? String(number)
  );
}

/**
 * As a sentence begins; names of servers stay as they are.
 * @param {string} text
 */
export function capital(text) {
  return /^n[0-9]/.test(text) ? text : text.charAt(0).toUpperCase() + text.slice(1);
}

/**
 * A length of time with three digits that count.
 * @param {number} nanos
 */
export function lasting(nanos) {
  if (nanos >= 120 * SECOND)
    return `${Math.floor(nanos / 60 / SECOND)} min ${Math.round((nanos / SECOND) % 60)} s`;

  /** @type {[number, string][]} */
  const units = [
    [SECOND, 's'],
    [MILLISECOND, 'ms'],
    [MICROSECOND, 'µs'],
    [1, 'ns'],
  ];
  const [unit, name] = units.find(([unit]) => nanos >= unit) ?? [1, 'ns'];
  const value = nanos / unit;
  return `${Number(value.toFixed(value >= 100 ? 0 : value >= 10 ? 1 : 2))} ${name}`;
}

/**
 * A moment of the run in seconds.
 * @param {number} nanos
 * @param {number} [digits]
 */
export function moment(nanos, digits = 3) {
  return `${(nanos / SECOND).toFixed(digits)} s`;
}

/**
 * A moment as it stands in an address, to the nanosecond.
 * @param {number} nanos
 */
export function momentInAddress(nanos) {
  const rounded = Math.round(nanos);
  const rest = String(rounded % SECOND)
    .padStart(9, '0')
    .replace(/0+$/, '');
  return `${Math.floor(rounded / SECOND)}${rest ? `.${rest}` : ''}s`;
}

/**
 * The nanoseconds of a text such as 5.188s, 20ms or 1.5m; none if it is no time.
 * @param {string} text
 */
export function parseMoment(text) {
  const parts = /^([0-9]*\.?[0-9]+)(ns|us|µs|ms|s|m|min|h)?$/.exec(text.trim());
  if (!parts) return null;
  /** @type {Record<string, number>} */
  const units = {
    ns: 1,
    us: MICROSECOND,
    µs: MICROSECOND,
    ms: MILLISECOND,
    s: SECOND,
    m: 60 * SECOND,
    min: 60 * SECOND,
    h: 3600 * SECOND,
  };
  return Math.round(Number(parts[1]) * units[parts[2] ?? 's']);
}

export const ROLES = ['follower', 'pre-candidate', 'candidate', 'leader'];

/**
 * The fields of a message with their values, as far as its software reveals them.
 * @param {Run} run
 * @param {number} sent the record that sent it
 * @returns {string[][]}
 */
export function fieldsOf(run, sent) {
  const at = sent - 1;
  const kind = run.messages[run.sent.kind[at]];
  const [number, ...values] = run.fields.map((column) => column[at]);
  const form = FORM_NAMES[number];

  /** @type {Record<string, string>} */
  const fields = { message: kind.name };
  if (kind.family !== 'client') fields.term = String(run.sent.term[at]);
  if (form === 'acknowledgement') fields.success = 'true';
  if (form === 'refusal') fields.success = 'false';
  for (const [place, name] of FORMS[form].entries()) fields[name] = String(values[place]);

  // Two fields are packed as numbers, but shown in words.
  if (form === 'vote') fields.voteGranted = String(values[0] === YES);
  if (form === 'entries') {
    const [previous, , count] = values;
    fields.entries = count === 0 ? 'none: a heartbeat' : entries(previous + 1, previous + count);
  }
  return Object.entries(fields);
}

/**
 * @param {number} first
 * @param {number} last
 */
export function entries(first, last) {
  return first === last ? `entry ${first}` : `entries ${first} to ${last}`;
}

/** @param {number} index the last entry, or 0 */
export function upTo(index) {
  return index ? `up to entry ${index.toLocaleString('en')}` : 'nothing';
}

/** @param {number} key */
export function keyName(key) {
  return 'xyz'[key] ?? `key ${key}`;
}

/**
 * What an operation is, such as “set x = 5”. A put writes the number of its operation.
 * @param {Run} run
 * @param {number} at the place of the record that began it
 */
export function operationName(run, at) {
  if (lab) return `Start(${FIRST_COMMAND + run.invoked.operation[at]})`;

  const key = keyName(run.invoked.key[at]);
  const texts = {
    [Operation.get]: `read ${key}`,
    [Operation.put]: `set ${key} = ${run.invoked.operation[at]}`,
    [Operation.compareAndSet]: `compare and set ${key}`,
    [Operation.delete]: `delete ${key}`,
  };
  return texts[run.invoked.kind[at]];
}

/**
 * The same after “wants to”.
 * @param {Run} run
 * @param {number} at
 */
export function wishName(run, at) {
  return lab ? `call ${operationName(run, at)}` : operationName(run, at);
}

/**
 * How an operation ended.
 * @param {Run} run
 * @param {number} invoked the place of the record that began it
 * @param {number} returned the place of the record that ended it
 */
export function outcomeName(run, invoked, returned) {
  if (run.returned.outcome[returned] !== Outcome.done)
    return run.returned.outcome[returned] === Outcome.refused ? 'refused' : 'no answer';
  if (run.invoked.kind[invoked] !== Operation.get) return 'done';

  const key = keyName(run.invoked.key[invoked]);
  return `${key} is ${run.returned.found[returned] || 'not set'}`;
}

/**
 * What a message is, to whom it goes and from whom it comes, in a sentence.
 * @param {Run} run
 * @param {number} sent the record that sent it
 */
export function sayMessage(run, sent) {
  const at = sent - 1;
  const kind = run.messages[run.sent.kind[at]];
  const grants = run.sent.grantsVote[at] === YES;
  const to = nameOf(run.sent.to[at]);
  const from = nameOf(run.node[at]);

  const content = run.head.contents?.[sent];
  if (content) return `${from} sends ${to} ${content}`;

  if (kind.family === 'vote') {
    if (kind.isReply) {
      if (kind.isPreVote) return `${from} answers whether ${to} could win`;
      return grants ? `${from} gives ${to} its vote` : `${from} refuses ${to} its vote`;
    }
    return kind.isPreVote
      ? `${from} asks ${to} whether it would vote for it`
      : `${from} asks ${to} for its vote`;
  }

  if (kind.family === 'entries') {
    if (kind.isReply) return `${from} answers ${to}`;
    if (sendsHeartbeat(run, at)) return `${from} sends ${to} a heartbeat`;
    const isKnown = kind.functions.length === 1 || FORM_NAMES[run.fields[0][at]] === 'entries';
    if (isKnown) return `${from} sends ${to} log entries`;
  }

  if (kind.family === 'snapshot')
    return kind.isReply ? `${from} answers ${to}` : `${from} sends ${to} a snapshot`;
  if (sendsRetry(run, at)) return `${from} retries its request at ${to}`;
  if (kind.family === 'client') return kind.isReply ? `${from} answers ${to}` : `${from} asks ${to}`;
  return `${from} sends ${to} ${kind.name}`;
}

/**
 * A text with its numbers in place.
 * @param {Run} run
 * @param {number} at
 */
export function fill(run, at) {
  const numbers = [run.worded.first[at], run.worded.second[at], run.worded.third[at]];
  // eslint-disable-next-line no-control-regex -- it marks the gaps
  return (run.head.texts[run.worded.text[at]] ?? '').replace(/\u0001/g, () => String(numbers.shift() ?? ''));
}

/**
 * What a record says, as a sentence without its full stop.
 * @param {Run} run
 * @param {number} record
 * @returns {string}
 */
export function say(run, record) {
  const at = record - 1;
  const inLab = lab && sayInLab(run, at);
  if (inLab) return inLab;

  const who = nameOf(run.node[at]);
  const cause = run.cause[at];
  const message = (/** @type {number} */ kind) => run.messages[kind]?.name ?? 'a message';
  switch (run.kind[at]) {
    case Kind.woke:
      return `${who}'s timer runs out`;
    case Kind.delivered:
      return cause && run.kind[cause - 1] === Kind.sent
        ? `${who} hears: ${sayMessage(run, cause)}`
        : `${who} receives ${message(run.delivered.kind[at])}`;
    case Kind.flushed:
      return `${who}'s disk has written all up to write ${run.flushed.write[at]}`;
    case Kind.sent:
      return sayMessage(run, record);
    case Kind.held:
      return (
        `${who} keeps ${message(run.held.kind[at])} to ${nameOf(run.held.to[at])} back until its disk ` +
        'has written'
      );
    case Kind.lost:
      return `${who}'s message to ${nameOf(run.lost.to[at])} is lost: ${run.head.texts[run.lost.text[at]]}`;
    case Kind.again:
      return `The message to ${nameOf(run.again.to[at])} is on its way once more`;
    case Kind.altered:
      return `${who}'s ${fill(run, at)}`;
    case Kind.appended:
      return `${who} adds entry ${run.appended.index[at]} of term ${run.appended.term[at]} to its log`;
    case Kind.truncated:
      return `${who} throws away its log from entry ${run.truncated.from[at]} on`;
    case Kind.committed:
      return `${who} counts entry ${run.committed.index[at]} of term ${run.committed.term[at]} as committed`;
    case Kind.applied:
      return `${who} applies entry ${run.applied.index[at]}`;
    case Kind.compacted:
      return `${who} cuts its log up to entry ${run.compacted.index[at]}, which a snapshot stands for`;
    case Kind.restored:
      return `${who} takes over a snapshot up to entry ${run.restored.index[at]}`;
    case Kind.preloaded:
      return (
        `${who} has entry ${run.preloaded.index[at]} of term ${run.preloaded.term[at]} from ` +
        'the beginning'
      );
    case Kind.voted:
      return run.voted.vote[at]
        ? `${who} writes down: term ${run.voted.term[at]}, vote for ${nameOf(run.voted.vote[at])}`
        : `${who} writes down: term ${run.voted.term[at]}, no vote yet`;
    case Kind.became: {
      const leader =
        run.became.role[at] === Role.follower && run.became.leader[at]
          ? ` of ${nameOf(run.became.leader[at])}`
          : '';
      return `${who} is ${ROLES[run.became.role[at]]}${leader} in term ${run.became.term[at]}`;
    }
    case Kind.booted:
      return (
        `${who} starts with ${counted(run.booted.last[at], 'entry', 'entries')} in its log, in term ` +
        `${run.booted.term[at]}`
      );
    case Kind.crashed:
      return `${who} loses power`;
    case Kind.stopped:
      return `${who} stops: ${run.head.texts[run.stopped.text[at]]}`;
    case Kind.paused:
      return `${who} freezes`;
    case Kind.resumed:
      return `${who} goes on`;
    case Kind.cut:
      return (
        `The link from ${who} to ${nameOf(run.cut.to[at])} ` +
        `${run.cut.holds[at] ? 'is clogged: it holds all messages back' : 'is cut: it loses all messages'}`
      );
    case Kind.afflicted:
      return `A fault begins to hit messages from ${who} to ${nameOf(run.afflicted.to[at])}`;
    case Kind.cutAgain:
      return `The link from ${who} to ${nameOf(run.cutAgain.to[at])} stays blocked`;
    case Kind.healed:
      return `Messages get from ${who} to ${nameOf(run.healed.to[at])} again`;
    case Kind.faultStarted:
      return `Fault: ${faultName(run.head.faults[run.faultStarted.fault[at]])}`;
    case Kind.faultEnded:
      return `End of the fault: ${faultName(run.head.faults[run.faultEnded.fault[at]])}`;
    default:
      return sayService(run, at);
  }
}

/**
 * The same for records about clients and members, and for those that bring their own text.
 * @param {Run} run
 * @param {number} at
 */
function sayService(run, at) {
  const who = nameOf(run.node[at]);
  switch (run.kind[at]) {
    case Kind.breaker: {
      const state = ['closed', 'open', 'half open'][run.breaker.state[at]];
      return `${capital(who)}'s circuit breaker for ${nameOf(run.breaker.to[at])} is ${state}`;
    }
    case Kind.voters:
      return `${who} counts ${counted(run.voters.count[at], 'voter')}`;
    case Kind.readRound:
      return `${who} asks the others whether it still leads, for ${counted(run.readRound.reads[at], 'read')}`;
    case Kind.served:
      return `${who} answers a read with its state after entry ${run.served.applied[at]}`;
    case Kind.invoked:
      return `${capital(who)} wants to ${wishName(run, at)}`;
    case Kind.returned:
      return (
        `${capital(who)} ` +
        `${['has its answer', 'was refused', 'had no answer in time'][run.returned.outcome[at]]}`
      );
    case Kind.accepted:
      return `${who} takes a client's command as entry ${run.accepted.index[at]}`;
    case Kind.acknowledged:
      return `${who} tells a client that entry ${run.acknowledged.index[at]} is done`;
    default:
      return `${who} ${fill(run, at)}`;
  }
}

/**
 * What a fault is, in a few words.
 * @param {Fault | undefined} fault
 */
export function faultName(fault) {
  if (!fault) return 'something goes wrong';
  const whom = fault.nodes.length < 9 ? names(fault.nodes) : counted(fault.nodes.length, nodeWord());
  if (fault.action === 'deaf') return `${whom} can't hear`;
  if (fault.action === 'mute') return `nobody hears ${whom}`;
  if (fault.action === 'campaign') return `timeout of ${whom}`;
  if (fault.action === 'add-voter') return `adding ${whom}`;
  if (fault.action === 'remove') return `removing ${whom}`;
  if (fault.action === 'configure') return `${fault.noun}${fault.strength ? ` (${fault.strength})` : ''}`;
  if (fault.nodes.length > 0) return `${fault.noun} of ${whom}`;
  return fault.between ? `${fault.noun} (${fault.between})` : fault.noun;
}

/** The note on an outage lists at most this many of its phases. */
const MOST_PHASES = 6;

/** @param {Trouble} period */
export function troubleName(period) {
  if ('failed' in period) return `${counted(period.failed, 'operation')} failed`;
  const length = lasting(period.to - period.from);
  if ('phases' in period) return `outage of ${length}`;
  return `${period.leader === null ? 'no leader' : `${nameOf(period.leader)} served nobody`} for ${length}`;
}

/**
 * The reason of a period, or of the longest phase of an outage; empty if it is not known.
 * @param {Trouble} period
 */
export function troubleReason(period) {
  const parts = 'phases' in period ? period.phases : [period];
  return parts.toSorted((one, other) => other.to - other.from - (one.to - one.from))[0]?.why ?? '';
}

/**
 * The reason and the blamed faults as the end of a sentence.
 * @param {Phase | SlowPeriod} period
 */
function blameOf({ why, faults }) {
  const blamed =
    faults.length === 0 ? '' : ` (${faults.length === 1 ? 'fault' : 'faults'}: ${faults.join(', ')})`;
  return why === null ? '.' : `: ${why}${blamed}.`;
}

/**
 * What a click on an outage, a time without a leader or a slow period tells.
 * @param {Trouble} period
 * @returns {Note}
 */
export function troubleNote(period) {
  const title = capital(troubleName(period));
  const when = `From ${moment(period.from)} to ${moment(period.to)}`;
  if (!('phases' in period)) return { title, text: when + blameOf(period), record: 0 };

  const { phases, served_reads } = period;
  const sentences = [
    `${when} ${served_reads ? 'writes were not served, but some reads were' : 'clients had no service'}.`,
    ...phases
      .slice(0, MOST_PHASES)
      .map((phase) => `From ${moment(phase.from)} on, ${troubleName(phase)}${blameOf(phase)}`),
  ];
  if (phases.length > MOST_PHASES) sentences.push(`It has ${counted(phases.length, 'phase')} in all.`);
  return { title, text: sentences.join(' '), record: 0 };
}

/**
 * How a rule was broken. Some messages end with a drawing in characters, and the sentence before it
 * introduces that.
 * @param {Broken} rule
 */
export function brokenText(rule) {
  const [first, ...lines] = rule.message
    .replace(/\bk(\d+)\b/g, (name, key) => (lab ? name : keyName(Number(key))))
    .split('\n');
  const sentence = lines.length > 0 ? first.replace(/(\. [^.]*)?:$/, '') : first;
  return { sentence: `${capital(sentence)}.`, drawing: lines.join('\n') };
}
