// Names for the numbers that `recorder.rs` packs.
//
// A run has a column for each thing that records say. If `run.kind[at]` is `Kind.became`, then
// `run.became.role[at]` is a `Role`. `at` is always a place in the columns, from 0, and `record` is the
// number of a record, from 1.

/**
 * Numbers some names, from 0.
 * @template {string} Name
 * @param {Name[]} all
 */
function numbered(all) {
  return /** @type {Record<Name, number>} */ (Object.fromEntries(all.map((name, number) => [name, number])));
}

/** The kinds of record. `unpack` holds them against those of the recorder. */
export const Kind = numbered([
  'other',
  'notable',
  'woke',
  'delivered',
  'flushed',
  'sent',
  'held',
  'lost',
  'again',
  'altered',
  'appended',
  'truncated',
  'committed',
  'applied',
  'compacted',
  'restored',
  'preloaded',
  'voted',
  'became',
  'booted',
  'crashed',
  'stopped',
  'paused',
  'resumed',
  'cut',
  'cutAgain',
  'healed',
  'faultStarted',
  'faultEnded',
  'invoked',
  'returned',
  'accepted',
  'acknowledged',
  'voters',
  'readRound',
  'served',
  'voteRefused',
  'newLearner',
  'promotion',
  'handover',
  'believed',
  'callFailed',
  'breaker',
  'shed',
  'unexecuted',
  'afflicted',
  'rejected',
  'late',
  'turnedAway',
]);

export const Role = numbered(['follower', 'preCandidate', 'candidate', 'leader']);
export const Operation = numbered(['get', 'put', 'compareAndSet', 'delete']);
export const Outcome = numbered(['done', 'refused', 'unknown']);
export const BreakerState = numbered(['closed', 'open', 'halfOpen']);

/** What a lost message ran into. */
export const Obstacle = numbered(['other', 'cutLink', 'receiverDown']);

/** True, in a column. */
export const YES = 1;

/** The address of a flood. Nodes have lower addresses, and clients higher ones. */
export const CLIENTS = 65536;

/**
 * The fields of each form of message, as figures 2 and 13 of the Raft paper name them. `recorder.rs` numbers
 * the forms.
 */
export const FORMS = {
  none: [],
  candidacy: ['lastLogIndex', 'lastLogTerm'],
  vote: ['voteGranted'],
  entries: ['prevLogIndex', 'prevLogTerm', 'entries', 'leaderCommit'],
  acknowledgement: ['matchIndex'],
  refusal: ['refused prevLogIndex'],
  snapshot: ['lastIncludedIndex'],
};
export const FORM_NAMES = /** @type {(keyof typeof FORMS)[]} */ (Object.keys(FORMS));

/**
 * Whether the message that a record has sent is a heartbeat. One kind may serve for entries too, and then
 * only its fields tell. The pages of the lab don't speak of heartbeats.
 * @param {Run} run
 * @param {number} at the record's place
 */
export function sendsHeartbeat(run, at) {
  if (run.head.lab) return false;
  const [forms, , , counts] = run.fields;
  if (FORM_NAMES[forms[at]] === 'entries') return counts[at] === 0;

  const { functions } = run.messages[run.sent.kind[at]];
  return functions.length === 1 && functions[0] === 'heartbeat';
}

/**
 * Whether a record sends a client's request again, after a timeout or a wait. Following a hint at the leader
 * is no retry.
 * @param {Run} run
 * @param {number} at the record's place
 */
export function sendsRetry(run, at) {
  if (run.node[at] <= CLIENTS || run.head.lab) return false;
  const cause = run.kind[run.cause[at] - 1];
  return cause === Kind.woke || cause === Kind.callFailed;
}

/**
 * Names the four columns of numbers for each kind of record. All kinds share the same four.
 * @param {Float64Array[]} columns
 * @param {Uint8Array} grantsVote
 */
export function nameColumns([first, second, third, fourth], grantsVote) {
  return {
    delivered: { from: first, kind: second },
    flushed: { write: first },
    sent: { to: first, kind: second, term: third, bytes: fourth, grantsVote },
    held: { to: first, kind: second },
    lost: { to: first, kind: second, text: third, obstacle: fourth },
    again: { to: first, kind: second },
    appended: { write: first, index: second, term: third, differs: fourth },
    truncated: { write: first, from: second },
    committed: { index: first, term: second },
    applied: { index: first, term: second },
    compacted: { index: first, term: second },
    restored: { index: first, term: second, isAtStart: third },
    preloaded: { index: first, term: second },
    voted: { write: first, term: second, vote: third },
    became: { role: first, term: second, leader: third },
    booted: { term: first, vote: second, last: third, epoch: fourth },
    stopped: { text: first },
    cut: { to: first, holds: second },
    afflicted: { to: first },
    cutAgain: { to: first },
    healed: { to: first, holds: second },
    faultStarted: { fault: first },
    faultEnded: { fault: first },
    invoked: { operation: first, kind: second, key: third },
    returned: { operation: first, outcome: second, found: third, hasWritten: fourth },
    accepted: { index: first, term: second, request: third, operation: fourth },
    acknowledged: { index: first, term: second },
    voters: { count: first },
    readRound: { reads: first },
    served: { applied: first, right: second },
    breaker: { to: first, state: second },
    /** Any other kind: one of `head.texts`, and the numbers for its gaps. */
    worded: { text: first, first: second, second: third, third: fourth },
  };
}
