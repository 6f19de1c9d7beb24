// What the parts of the page hand to each other. Not in the page: for `tsc` only.

/** What a run is, beside its records: made by `sheet.rs`. Times are in nanoseconds. */
interface Head {
  scenario: string;
  about: string;
  seed: string;
  implementation: string;
  replay: string | null;
  verdict: string;
  reason: string | null;
  /** A sentence about each expectation that failed. */
  missed: string[];
  lost_writes: string | null;
  unserved_group: string | null;
  /** Lines about the whole run. */
  totals: Record<'clients' | 'faults' | 'defences', string[]>;
  mood: 'good' | 'odd' | 'bad' | 'faint';
  duration: number;
  /** Where the page ends: at `duration`, unless even the outline of the run was too long. */
  end: number;
  nodes: number;
  voters: number;
  learners: number;
  /** The process, the log and the voters of a node after each record that does not show them, by its number. */
  facts: Record<number, Partial<Server>>;
  clients: number;
  /** For each node with an inbox: the number of messages that one lane of it holds. */
  inboxes: (number | null)[];
  /** When the operations begin that the scenario lists. */
  requests: number[];
  election_timeout: [number, number];
  record_kinds: string[];
  message_kinds: string[];
  meanings: Record<number, { functions: string[]; is_reply: boolean } | undefined>;
  texts: string[];
  /** What messages say, by the number of the record that sent them. */
  contents?: Record<number, string>;
  /** The periods of which the page has all records, and the answers to clients outside them. */
  periods: [number, number][];
  tallies: Tally[];
  reigns: Reign[];
  /** The terms whose vote was split, by the record of elections. */
  split_terms: number[];
  lags: Lag[];
  outages: Outage[];
  leaderless: Phase[];
  slow_periods: SlowPeriod[];
  faults: Fault[];
  broken: Broken[];
  lesson: { title: string; text: string } | null;
  /** Points of the curve: a time, the number of runs from there that failed, and the number of all runs. */
  likelihood?: [number, number, number][];
  /** Only in a run of the Raft lab. */
  lab?: Solution;
}

interface Solution {
  shows_log: boolean;
  opens_at?: number;
}

interface Tally {
  from: number;
  to: number;
  done: number;
  failed: number;
}
interface Reign {
  leader: number;
  term: number;
  from: number;
  to: number;
  is_rival: boolean;
}
interface Lag {
  node: number;
  from_ns: number;
  to_ns: number | null;
  entries: number;
  snapshots: number;
}
/** A period in which clients got no service. */
interface Outage {
  from: number;
  to: number;
  served_reads: boolean;
  phases: Phase[];
}
/** A period without a leader, or a phase of an outage under one. */
interface Phase {
  from: number;
  to: number;
  leader: number | null;
  why: string | null;
  faults: string[];
}
interface SlowPeriod {
  from: number;
  to: number;
  failed: number;
  why: string;
  faults: string[];
}
type Trouble = Outage | Phase | SlowPeriod;
interface Fault {
  name: string | null;
  /** Its place in the scenario; none if a storm brought it. */
  place: number | null;
  action: string;
  noun: string;
  strength: string | null;
  nodes: number[];
  between: string;
  from: number;
  to: number | null;
  is_moment: boolean;
}
interface Broken {
  rule: string;
  about: string;
  message: string;
  record: number;
  time: number;
  is_excused: boolean;
  chain: number[];
}

/** The records of a run, a column for each thing. A record's number is its place and one more; 0 is none. */
interface Run extends Columns {
  head: Head;
  count: number;
  kind: Uint8Array;
  node: Uint32Array;
  time: Float64Array;
  cause: Uint32Array;
  /** For a record that sent a message: the number of its form in `FORMS`, and its fields. */
  fields: Float64Array[];
  /** What a record builds upon beside its cause. */
  upon: Map<number, number>;
  messages: MessageKind[];
  gauges: import('./gauges.js').Gauges;
}

type Family = 'vote' | 'entries' | 'snapshot' | 'client' | 'other';

interface MessageKind {
  name: string;
  family: Family;
  isReply: boolean;
  isPreVote: boolean;
  /** The functions that its messages had in the run. */
  functions: string[];
}

interface Server {
  state: 'up' | 'down' | 'paused';
  why: string;
  /** A `Role`. */
  role: number;
  term: number;
  vote: number;
  leader: number;
  /** The entries of its log: where each stretch of one term begins. */
  stretches: [number, number][];
  /** The last entry that a snapshot stands for. */
  base: number;
  last: number;
  durable: number;
  committed: number;
  applied: number;
  /** Writes that the disk has not finished: each with the last entry of the log then. */
  writes: [number, number][];
  /** Who has voted for it since it became a candidate, as far as it knows. */
  votes: number[];
  /** The records with which those votes arrived. */
  ballots: number[];
  /** The number of voters as it knows them, and whether it is one. */
  voters: number;
  isVoter: boolean;
  /** When its election timer began anew, and with which record. */
  heard: number;
  heardBy: number;
}

interface State {
  servers: Server[];
  /** Links that let nothing through, by `linkKey`, each with a record for each fault that blocks it. */
  cut: Map<number, number[]>;
}

/** A campaign: when the timer that began at `heard` ran out. */
interface Campaign {
  heard: number;
  at: number;
}

/** What a server is after a record that may change its role or its process. */
interface Standing extends Pick<Server, 'state' | 'role' | 'term'> {
  at: number;
}

interface Flight {
  sent: number;
  from: number;
  to: number;
  start: number;
  end: number;
  kind: number;
  grants: boolean;
  isHeartbeat: boolean;
  isRetry: boolean;
  /** The record with which it ended; 0 if the run ended first. */
  done: number;
  isLost: boolean;
  isAltered: boolean;
  /** The record with which its receiver rejected it; else 0. */
  rejectedBy: number;
}

/** A message on the stage, or a pile of `count` messages of which this is the oldest. */
interface Dot {
  flight: Flight;
  count: number;
  x: number;
  y: number;
}

/** A row of the timeline that shows how often something happened. */
interface CountedRow {
  name: string;
  colour: string;
  about: string;
  /** In rising order. */
  times: number[];
}

interface Flights {
  all: Flight[];
  /** The latest end of each flight and all before it. */
  latest: Float64Array;
  /** How long a message usually takes. */
  usual: number;
}

/** What a server was for a while, and how much of its lane that fills. */
interface Stretch {
  from: number;
  to: number;
  what: string;
  height: number;
  term: number;
  record: number;
}

/** A time in which the circuit breaker of a node or client for a peer was open, or half open. */
interface BreakerPeriod {
  owner: number;
  peer: number;
  isHalfOpen: boolean;
  /** Whether the breaker was closed before this period. */
  wasClosed: boolean;
  from: number;
  /** Infinity if the run ended first. */
  to: number;
  record: number;
  /** The record that closed the breaker at the end of this period; 0 if the period ended in another way. */
  closedBy: number;
}

type CaptionKind = 'start' | 'election' | 'fault' | 'defence' | 'log' | 'change' | 'rule' | 'end';

interface Caption {
  at: number;
  record: number;
  kind: CaptionKind;
  title: string;
  text: string;
  /** When the same happened again, without a caption of its own. */
  repeats?: number[];
}

interface Step {
  record: number;
  text: string;
}

/** Something that is no event, such as an entry of a log: its description, and the record behind it or 0. */
interface Note {
  title: string;
  text: string;
  record: number;
}

/** What the reader has clicked. */
type Choice = { record: number } | { node: number } | (Note & { link?: [number, number] });

interface Box {
  x: number;
  y: number;
  width: number;
  height: number;
}

/** All that is known of a run once it is unpacked. */
interface Film {
  run: Run;
  history: import('./state.js').StateHistory;
  flights: Flights;
  /** The messages from and to clients. */
  calls: Flights;
  breakers: BreakerPeriod[];
  story: Caption[];
  /** Only in the live page. */
  commands?: import('./live/commands.js').Commands;
}

/** A change of the scenario, as `play/edit.rs` reads it. Without `at` it is made at the moment on show. */
interface Change {
  do: string;
  at?: number;
  [field: string]: unknown;
}

interface Question {
  scenario?: string;
  lesson?: number;
  edit?: Change;
}

/** What the engine answers, as `play/mod.rs` describes it. */
interface Answer {
  scenario: string;
  file: string;
  program: string;
  digest: string;
  sheet: string;
  pre_vote: [number, boolean][];
  bug: string | null;
  bugs: string[];
  bug_meanings: Record<string, string>;
  cures: Record<string, boolean>;
  has_costs: boolean;
  has_retries: boolean;
  impossible: string[];
  requests: [number, number, boolean][];
  lessons: string[];
  lesson: { title: string; text: string; task: string; hint: string; moral: string } | null;
  solved: number | null;
}

/** A scenario with its run. */
interface Version {
  answer: Answer;
  film: Film;
}

/** A scenario that Undo leads back to, and the moment that was on show. */
interface Past {
  scenario: string;
  time: number;
}

/** Something that the user can do to the cluster. */
interface Offer {
  /** What lessons call it. */
  name: string;
  text: string;
  /** The key that does it. */
  key: string;
  change: Change;
  /** The node that it hits, if it hits one. */
  node?: number;
}

/** What a log entry holds, in a word or two. */
interface Label {
  text: string;
  look: 'write' | 'plain' | 'damaged';
}

/** Finds the first moment from `from` on at which something has happened; Infinity if it never does. */
type Moment = (film: Film, from: number) => number;

/** Counts something in a period of a run. */
type Count = (film: Film, from: number, to: number) => number;

/** The name of an offer, and the node or the two ends of the link that it is for. */
type LessonAction = [name: string, node?: number, other?: number];

/** A step of a lesson. Its parts come in this order. */
interface LessonStep {
  say: string;
  /** Asked before the actions, so that playing on can't give the answer away. */
  ask?: { question: string; options: string[]; right: number };
  actions?: LessonAction[];
  /** After the actions, time goes back by this many steps, to show the same again with a cure. */
  replays?: number;
  /** The cluster runs until then. */
  until?: Moment;
  /** A factor on the speed, for a step that would take long. */
  pace?: number;
  /** What was to be seen. */
  result?: string;
  /** Counts with and without a cure, from the start of the step `stepsBack` before to the end of this one. */
  compares?: { cure: string; stepsBack: number; rows: Record<string, Count> };
}

interface LessonScript {
  begins?: Moment;
  steps: LessonStep[];
}

type Columns = ReturnType<typeof import('./records.js').nameColumns>;
