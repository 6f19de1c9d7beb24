// The steps of the lessons. `play/lessons.rs` has their clusters and their goals, in the same order.
//
// A text has one or two sentences. If a result names a node, a term or an entry, let `until` wait for just
// that: then the tests notice when the run no longer agrees with the text.
//
// Links name a step by its number, so a new step goes at the end of its lesson.

import { BreakerState, Kind, Outcome, Role, YES } from '../records.js';
import { appendsTo, lastReading, operationsDone, retries } from './comparison.js';
import {
  allOf,
  appends,
  applied,
  becomes,
  breakerTurns,
  firstRecord,
  inTurn,
  inboxOf,
  passing,
  returns,
} from './moments.js';

/**
 * @param {string} question
 * @param {'A' | 'B' | 'C'} right
 * @param {...string} options
 */
function quiz(question, right, ...options) {
  return { question, options, right: 'ABC'.indexOf(right) };
}

/** n1 leads three nodes, and all know that its first entry is committed. */
const SETTLED = applied([1, 2, 3], 1);

/** @type {LessonScript} */
const ELECTION = {
  steps: [
    {
      say:
        'These three nodes have to agree on a value, x, which is not set yet. ' +
        'Raft does that by letting one of them lead.',
    },
    {
      say: 'Each ring is an election timer: when it runs out, its node asks for votes. You will time out n3.',
      actions: [['time_out', 3]],
      ask: quiz('How many votes will n3 need to lead?', 'B', 'One: its own', 'Two: a majority', 'All three'),
      until: inTurn(becomes(3, Role.leader, 1), passing(4)),
      result:
        'n3 became a candidate and voted for itself, so one more vote was enough. It leads term 1: ' +
        'terms count the elections.',
    },
    {
      say: 'A leader sends heartbeats, again and again. Watch what they do to the rings.',
      until: passing(170),
      result:
        'Each heartbeat restarts a timer, so nobody else starts an election. ' +
        'The “no-op” in the logs is an entry without a command, which each new leader adds.',
    },
  ],
};

/** @type {LessonScript} */
const CRASH = {
  begins: SETTLED,
  steps: [
    {
      say: 'n1 leads, and n2 and n3 follow. You are about to crash n1.',
      ask: quiz(
        'How will the others notice?',
        'C',
        'n1 says goodbye',
        'The network tells them',
        'A timer runs out',
      ),
      actions: [['crash', 1]],
      until: becomes(2, Role.candidate, 2),
      result:
        'Nobody can see a crash: the heartbeats just stop. ' +
        'The timer of n2 ran out first, so it is now a candidate for term 2.',
    },
    {
      say: 'The candidate asks both other nodes for their votes. Only one can answer.',
      until: applied([2, 3], 2),
      result: 'Two of three are still a majority, so the cluster has a leader again.',
    },
    {
      say: 'n1 was the leader when it crashed. Now it comes back.',
      ask: quiz('What will n1 do?', 'A', 'Follow the new leader', 'Lead again', 'Start an election'),
      actions: [['restart', 1]],
      until: applied([1], 2),
      result:
        'Every node starts as a follower. ' +
        'The next heartbeat told n1 of the new term, and it got the entry that it had missed.',
    },
  ],
};

/** @type {LessonScript} */
const COPYING = {
  begins: SETTLED,
  steps: [
    {
      say: 'Each node keeps a log: a list of commands. The client will ask the leader, n1, to set x to 1.',
      ask: quiz(
        'What does n1 do first?',
        'B',
        'It changes its x',
        'It adds the command to its log',
        'It answers the client',
      ),
      actions: [['put', 1]],
      until: appends(1, 2),
      result:
        'The command x←1 is entry 2 of the log of n1. ' +
        'It is dashed because it is not committed, that is, not final, so x has not changed yet.',
    },
    {
      say: 'n1 sends the entry to its followers, in a message called AppendEntries.',
      until: allOf(applied([1], 2), returns(Outcome.done)),
      result:
        'One reply was enough: with n1 itself, a majority has the entry. ' +
        'So it is committed, and n1 sets its x and answers the client.',
    },
    {
      say: 'The followers have the entry, but do not know yet that it is committed.',
      pace: 1.5,
      until: applied([2, 3], 2),
      result: 'The next heartbeat told them. Now x is 1 on every node.',
    },
    {
      say: 'This time the client asks a follower, n2.',
      ask: quiz(
        'What will n2 do?',
        'C',
        'Add the command to its log',
        'Ignore the client',
        'Tell the client who leads',
      ),
      actions: [['put', 2]],
      until: allOf(applied([1, 2, 3], 3), returns(Outcome.done)),
      result:
        'n2 sent the client to n1. ' +
        'All commands go through the leader, so all logs have them in the same order.',
    },
  ],
};

/** @type {LessonScript} */
const MAJORITY = {
  begins: applied([1, 2, 3, 4, 5], 1),
  steps: [
    {
      say: 'This cluster has five nodes. You will crash two followers, and then set x.',
      ask: quiz(
        'Will the write succeed?',
        'A',
        'Yes, as usual',
        'Only after an election',
        'Not until they are back',
      ),
      actions: [
        ['crash', 4],
        ['crash', 5],
        ['put', 1],
      ],
      until: allOf(applied([1, 2, 3], 2), returns(Outcome.done)),
      result: 'Three of five are a majority, so x is 1. The leader did not wait for the other two.',
    },
    {
      say: 'Now you will crash a third node, and set x again.',
      ask: quiz('What becomes of this write?', 'B', 'It succeeds', 'It stays uncommitted', 'n1 refuses it'),
      actions: [
        ['crash', 3],
        ['put', 1],
      ],
      until: inTurn(appends(2, 3), passing(120)),
      result:
        'n1 and n2 have x←2 in their logs, but two of five are no majority. ' +
        'So x stays 1, and the client waits.',
    },
    {
      say: 'Bring one node back.',
      actions: [['restart', 3]],
      until: allOf(applied([1, 2, 3], 3), returns(Outcome.done)),
      result: 'With a third copy the entry is committed. Now x is 2, and the client has its answer.',
    },
  ],
};

/** @type {LessonScript} */
const SPLIT_VOTE = {
  steps: [
    {
      say: 'Each node has one vote in a term. You will make all three timers run out at the same moment.',
      ask: quiz(
        'Who will win term 1?',
        'C',
        'n1, by its low number',
        'The node with the fastest link',
        'Nobody',
      ),
      actions: [
        ['time_out', 1],
        ['time_out', 2],
        ['time_out', 3],
      ],
      until: inTurn(firstRecord(Kind.voteRefused), passing(16)),
      result:
        'Each candidate voted for itself, and so had to refuse the others. Each has one vote, and needs two.',
    },
    {
      say: 'Each candidate has set its timer to a new, random time. Watch the rings.',
      until: becomes(2, Role.leader, 2),
      result:
        'The timer of n2 ran out before the others. ' +
        'It began term 2, in which everybody had a new vote, and won.',
    },
  ],
};

/** @type {LessonScript} */
const CUT_OFF = {
  begins: SETTLED,
  steps: [
    {
      say:
        'A partition will cut the leader off from the other nodes. ' +
        'The client can still reach it, and sets x.',
      ask: quiz(
        'What will n1 do with the command?',
        'A',
        'Log it, but not commit it',
        'Commit it alone',
        'Refuse it',
      ),
      actions: [
        ['isolate', 1],
        ['put', 1],
      ],
      until: inTurn(appends(1, 2), passing(20)),
      result:
        'n1 does not know that it is cut off, so it takes the command. ' +
        'But no copy reaches a follower, and the entry stays dashed.',
    },
    {
      say: 'Meanwhile n2 and n3 hear no heartbeats, and the client waits for its answer.',
      until: allOf(applied([2, 3], 2), returns(Outcome.unknown)),
      result: 'The client has given up, and two nodes call themselves leader. Their logs differ in entry 2.',
    },
    {
      say: 'Now the partition ends, and the two leaders meet.',
      ask: quiz(
        'What happens to the entry x←1?',
        'B',
        'It is committed at last',
        'It is thrown away',
        'It moves to the end of the log',
      ),
      actions: [['reconnect', 1]],
      until: firstRecord(Kind.truncated, 1),
      result:
        'n1 heard of a higher term, and stepped down. ' +
        'The entry of the new leader replaced its own, and x was never set.',
    },
  ],
};

/** @type {LessonScript} */
const WHO_MAY_LEAD = {
  steps: [
    {
      say:
        'The logs have old entries from an earlier leader, and n3 has missed two. ' +
        'You will let it ask for votes before anybody else does.',
      ask: quiz(
        'Will n3 be elected?',
        'C',
        'Yes, since it asks first',
        'Yes, and it fetches the entries',
        'No, both others refuse',
      ),
      actions: [['time_out', 3]],
      until: inTurn(allOf(firstRecord(Kind.voteRefused, 1), firstRecord(Kind.voteRefused, 2)), passing(16)),
      result:
        'A node refuses a candidate whose log is behind its own. ' +
        'As leader, n3 would have erased entries that may be committed.',
    },
    {
      say: 'Soon the timer of another node runs out. Watch the log of n3.',
      pace: 1.5,
      until: applied([3], 4),
      result: 'A node with a full log won, and sent n3 the missing entries.',
    },
    {
      say: 'The log of n3 is now as good as any. It tries again, although there is a leader.',
      ask: quiz('Will n3 be elected this time?', 'A', 'Yes', 'No, the leader stays'),
      actions: [['time_out', 3]],
      until: becomes(3, Role.leader),
      result: 'Its higher term made the leader step down, and nobody had a reason to refuse it.',
    },
  ],
};

/** @type {LessonScript} */
const FIGURE_8 = {
  steps: [
    {
      say:
        'This is figure 8 of the Raft paper. Look at entry 2: ' +
        'n1 and n2 have one of term 2, and n5, which is down, has another of term 3.',
    },
    {
      say: 'n1 gets elected, and copies its log to the others, one entry at a time.',
      until: allOf(appends(3, 2), appends(4, 2)),
      result:
        'Four of five nodes have entry 2, but n1 counts only copies of entries of its own term, 4. ' +
        'Committing its no-op would commit all entries before it, too.',
    },
    {
      say: 'You will crash n1 and n2, and restart n5 with its own entry 2.',
      ask: quiz(
        'Can an entry that four nodes have still be lost?',
        'B',
        'No, a majority has it',
        'Yes, n5 can overwrite it',
      ),
      actions: [
        ['crash', 1],
        ['crash', 2],
        ['restart', 5],
      ],
      pace: 2.5,
      until: allOf(
        becomes(5, Role.leader),
        firstRecord(Kind.truncated, 3),
        firstRecord(Kind.truncated, 4),
        applied([3, 4, 5], 3),
      ),
      result:
        'Only n5 could win, since its last entry had the highest term. ' +
        'Its entry 2 replaced the other, and was committed along with its no-op.',
    },
  ],
};

/** @type {LessonScript} */
const STALE_READ = {
  begins: SETTLED,
  steps: [
    {
      say:
        'This cluster takes a shortcut: a node answers a read with its own x, without asking anybody. ' +
        'First give x a value.',
      actions: [['put', 1]],
      until: applied([1, 2, 3], 2),
      result: 'x is 1 on all nodes.',
    },
    {
      say: 'Cut the leader off, so that the others elect a new one.',
      actions: [['isolate', 1]],
      pace: 1.5,
      until: applied([2, 3], 3),
      result: 'There is a new leader. n1 has not heard of it, and believes that it still leads.',
    },
    {
      say: 'Change x on the side that has the majority.',
      actions: [['put', 2]],
      until: allOf(applied([2, 3], 4), returns(Outcome.done)),
      result: 'The write is committed, and the client was told that x is 2.',
    },
    {
      say: 'Now the same client reads x at the old leader.',
      ask: quiz('Which answer will it get?', 'A', 'x is 1', 'x is 2', 'None at all'),
      actions: [['get', 1]],
      until: firstRecord(Kind.returned, 0, (run, at) => run.returned.found[at] === 1),
      result:
        'The client wrote 2, and then read 1: a stale read. That breaks linearizability, the rule ' +
        'that a read sees every write that was done before it.',
    },
    {
      say:
        'With ReadIndex, a leader first asks a majority whether it still leads. ' +
        'You will switch it on, and the same read will replay.',
      ask: quiz('Which answer will n1 give now?', 'C', 'x is 1', 'x is 2', 'None at all'),
      actions: [['read_index']],
      replays: 1,
      pace: 3,
      until: returns(Outcome.unknown),
      result:
        'Nobody confirmed that n1 leads, so it kept its old x to itself. ' +
        'The client gave up, and no rule is broken.',
    },
    {
      say: 'The client tries the other side.',
      actions: [['get', 2]],
      until: firstRecord(Kind.returned, 0, (run, at) => run.returned.found[at] === 2),
      result:
        'A majority confirmed the new leader, which then answered that x is 2. ' +
        'A safe read costs one more round trip.',
    },
  ],
};

/** @type {LessonScript} */
const PRE_VOTE = {
  begins: SETTLED,
  steps: [
    {
      say: 'This time a partition cuts off a follower. Watch its term.',
      actions: [['isolate', 2]],
      until: inTurn(becomes(2, Role.candidate, 2), passing(15)),
      result:
        'n2 heard no heartbeats, and began an election that it cannot win. ' +
        'Its term is now higher than that of the leader.',
    },
    {
      say: 'n1 and n3 have worked well all along. Now n2 comes back.',
      ask: quiz('What happens to the leader, n1?', 'B', 'Nothing', 'It has to step down'),
      actions: [['reconnect', 2]],
      until: becomes(1, Role.follower),
      result:
        'Any higher term deposes a leader, even a healthy one. ' +
        'Nobody can write until the next election is over.',
    },
    {
      say: 'The cluster has to wait for a timer, and elect again.',
      pace: 1.5,
      until: applied([1, 2, 3], 2),
      result: 'There is a leader again. That outage was needless.',
    },
    {
      say:
        'With pre-vote, a node first asks whether it could win, and only then begins an election. ' +
        'You will cut off a follower again.',
      ask: quiz(
        'What happens to its term?',
        'A',
        'It stays the same',
        'It rises once',
        'It rises again and again',
      ),
      actions: [['pre_vote'], ['isolate', 3]],
      until: inTurn(becomes(3, Role.preCandidate), passing(15)),
      result: 'n3 is only a pre-candidate. Nobody answers it, so it keeps its term.',
    },
    {
      say: 'Bring n3 back.',
      actions: [['reconnect', 3]],
      until: becomes(3, Role.follower),
      result: 'n3 simply follows again, and the leader stays.',
    },
  ],
};

/** @type {LessonScript} */
const MEMBERS = {
  begins: SETTLED,
  steps: [
    {
      say: 'n4 runs, but is no member of the cluster yet. It is to replace n1.',
      ask: quiz(
        'How will the others learn that n4 joins?',
        'C',
        'n4 tells them',
        'By an election',
        'From an entry in the log',
      ),
      actions: [['add', 4]],
      until: applied([1, 2, 3, 4], 2),
      result:
        'The new list of members is entry 2, and n4 got the whole log. A majority is now three of four.',
    },
    {
      say: 'Before n1 leaves, it hands its leadership over to n4.',
      ask: quiz('Does n4 need an election?', 'A', 'Yes, it needs votes', 'No, n1 appoints it'),
      actions: [['hand_over', 4]],
      until: allOf(becomes(4, Role.leader, 2), applied([1, 2, 3, 4], 3)),
      result:
        'n1 told n4 to campaign at once, without waiting for its timer. ' +
        'n4 won term 2 by votes, like any leader.',
    },
    {
      say: 'Now take n1 out of the cluster.',
      actions: [['remove', 1]],
      until: applied([2, 3, 4], 4),
      result: 'Entry 4 names n2, n3 and n4 as the members. n1 no longer counts, but is not even told.',
    },
    {
      say: 'n1 still runs, and gets no more heartbeats. Watch its timer.',
      until: inTurn(becomes(1, Role.preCandidate), passing(30)),
      result:
        'n1 wants to be elected. ' +
        'That is harmless only because this cluster uses pre-vote: nobody agrees, so no term changes.',
    },
    {
      say: 'You will switch pre-vote off.',
      ask: quiz(
        'Can the removed node disturb the cluster?',
        'B',
        'No, it is no member',
        'Yes, it deposes n4',
      ),
      actions: [['pre_vote']],
      until: inTurn(becomes(1, Role.candidate), becomes(4, Role.follower)),
      result:
        'n1 began a new term, and that made n4 step down. ' +
        'n1 cannot win, but it will try again until it is switched off.',
    },
  ],
};

/** @type {LessonScript} */
const SNAPSHOTS = {
  begins: SETTLED,
  steps: [
    {
      say: 'A log cannot grow for ever. Crash n3, and then write three times while it is away.',
      actions: [
        ['crash', 3],
        ['put', 1],
        ['put', 1],
        ['put', 1],
      ],
      until: allOf(firstRecord(Kind.compacted, 1), firstRecord(Kind.compacted, 2), applied([1, 2], 4)),
      result: 'n1 and n2 have saved their x as a snapshot, and dropped the entries that led to it.',
    },
    {
      say: 'n3 comes back, and needs entries that no log has any more.',
      ask: quiz(
        'How will n3 catch up?',
        'B',
        'The client writes again',
        'The leader sends its snapshot',
        'It never will',
      ),
      actions: [['restart', 3]],
      until: firstRecord(Kind.restored, 3),
      result:
        'n1 sent its snapshot, drawn as a square. ' +
        'n3 has the value of x without ever having seen the commands.',
    },
  ],
};

/** @type {LessonScript} */
const UNRESPONSIVE = {
  begins: SETTLED,
  steps: [
    {
      say:
        'A node can freeze without crashing, for example in a long garbage collection. ' +
        'Messages still reach it, but it answers none.',
      actions: [['pause', 3]],
      until: inTurn(firstRecord(Kind.callFailed, 1), passing(60)),
      result: 'Heartbeats pile up in front of n3. All that n1 notices is that its calls get no answer.',
    },
    {
      say: 'The client writes while n3 is frozen.',
      ask: quiz(
        'Does the client have to wait for n3?',
        'B',
        'Yes, until the call times out',
        'No, n1 and n2 are enough',
      ),
      actions: [['put', 1]],
      until: returns(Outcome.done),
      result:
        'The write is done. But n1 sent the entry to n3 as well, the blue dot in the pile: ' +
        'under load, that wastes memory and bandwidth.',
    },
    {
      say:
        'A circuit breaker holds entries back from a node whose calls keep failing. ' +
        'Switch it on, and the last two steps replay.',
      actions: [['breaker']],
      replays: 2,
      until: inTurn(firstRecord(Kind.shed, 1), returns(Outcome.done)),
      result:
        'After two failed calls the breaker opened: the switch on the link lets no entry through. ' +
        'Only small heartbeats still go to n3.',
    },
    {
      say: 'Now n3 wakes up.',
      ask: quiz('Will n3 get the entry?', 'A', 'Yes, once it answers again', 'No, it has missed it for good'),
      actions: [['resume', 3]],
      until: allOf(breakerTurns(1, BreakerState.closed), applied([3], 2)),
      result: 'n3 answered a heartbeat, so the breaker closed. Then n1 sent what n3 had missed.',
    },
    {
      say: 'How does a breaker know when to close? Freeze n3 again, and watch the switch.',
      actions: [['pause', 3]],
      until: breakerTurns(1, BreakerState.open),
      result:
        'The breaker is open, and its cool-down has begun. ' +
        'For at least 80 ms it stays open, whatever n3 does.',
    },
    {
      say: 'Watch the switch when the cool-down is over.',
      until: inTurn(breakerTurns(1, BreakerState.halfOpen), passing(5)),
      result:
        'The breaker is half open: the heartbeat to n3 is a probe. ' +
        'An answer would close the breaker, but entries are still held back.',
    },
    {
      say: 'n3 is still frozen, so the probe gets no answer.',
      until: breakerTurns(1, BreakerState.open),
      result:
        'One failed probe opened the breaker for another cool-down. ' + 'That repeats until n3 answers.',
    },
    {
      say: 'What does the breaker save under load? Let the client write 20 times.',
      actions: [['burst', 1]],
      pace: 3,
      until: inTurn(applied([1], 22), passing(15)),
      result: 'The client notices no difference, but n1 sends no entries in vain.',
      compares: {
        cure: 'breaker',
        stepsBack: 0,
        rows: { 'Writes done': operationsDone, 'AppendEntries piled up at n3': appendsTo(3) },
      },
    },
  ],
};

/** @type {LessonScript} */
const OVERLOAD = {
  begins: SETTLED,
  steps: [
    {
      say:
        'Each node works through one inbox, in order. ' +
        'You will flood the follower n3 with far more client requests than it can serve.',
      ask: quiz('Can that harm the leader, n1?', 'B', 'No, n1 and n2 are a majority', 'Yes, n1 gets deposed'),
      actions: [['flood', 3]],
      until: inTurn(firstRecord(Kind.lost, 1), becomes(3, Role.candidate), becomes(1, Role.follower)),
      result:
        'Requests filled the inbox of n3, so heartbeats were late or lost, and its timer ran out. ' +
        'Its election then deposed a healthy leader.',
    },
    {
      say:
        'With priority, the messages of Raft go before those of clients. ' +
        'You will switch it on, and the same flood will replay.',
      ask: quiz('What changes?', 'A', 'n1 stays the leader', 'n3 serves all requests', 'Nothing'),
      actions: [['priority']],
      replays: 1,
      until: firstRecord(Kind.faultEnded),
      result:
        'n3 was just as overloaded, but each heartbeat went to the front of its inbox. ' +
        'The flood is over, and there was no election.',
    },
  ],
};

/** @type {LessonScript} */
const CORRUPTION = {
  begins: SETTLED,
  steps: [
    {
      say:
        'This cluster has no checksums. ' +
        'A bad link will flip one bit in each message from n1 to n3, while the client sets x.',
      ask: quiz(
        'Will Raft notice that the command is damaged?',
        'C',
        'Yes, n3 refuses it',
        'Yes, the majority corrects it',
        'No, n3 stores it',
      ),
      actions: [
        ['corrupt', 1, 3],
        ['put', 1],
      ],
      until: allOf(
        appends(2, 2),
        firstRecord(Kind.appended, 3, (run, at) => run.appended.differs[at] === YES),
      ),
      result:
        'Raft compares only the number and the term of an entry. ' +
        'The logs differ now, which breaks a rule of Raft, and no node can see it.',
    },
    {
      say:
        'A checksum lets the receiver find flipped bits. ' +
        'You will switch checksums on, and the same write will replay.',
      ask: quiz('What will n3 do with the message?', 'B', 'Repair it', 'Throw it away', 'Shut down'),
      actions: [['checksums']],
      replays: 1,
      until: allOf(appends(2, 2), firstRecord(Kind.rejected, 3)),
      result: 'n3 rejected the message. Its log is one entry short, but nothing in it is wrong.',
    },
    {
      say: 'Now repair the link.',
      actions: [['end_corruption', 1, 3]],
      until: applied([3], 2),
      result: 'n1 found that n3 lacks the entry, and sent it again. All three logs are the same.',
    },
  ],
};

/** @type {LessonScript} */
const RETRY_STORM = {
  begins: passing(1500),
  steps: [
    {
      say:
        'Four clients keep reading x, and repeat any request that has no answer after 120 ms. ' +
        'You will flood the leader for half a second.',
      ask: quiz('What will its inbox do after the flood?', 'B', 'Empty quickly', 'Stay crowded'),
      actions: [['flood', 1]],
      pace: 12,
      until: inTurn(
        firstRecord(Kind.faultEnded),
        passing(4000),
        inboxOf(1, (messages) => messages >= 40),
      ),
      result:
        'The flood is long over, but retries keep the inbox full, so it sheds (drops) requests. ' +
        'Each late or missing answer brings another retry.',
    },
    {
      say:
        'With backoff, a client waits for a random time before it repeats a request, ' +
        'and longer if that fails too. The same flood will replay.',
      ask: quiz('What does the waiting do?', 'A', 'It ends the overload', 'It only delays the answers'),
      actions: [['backoff']],
      replays: 1,
      pace: 12,
      until: inTurn(
        firstRecord(Kind.faultEnded),
        inboxOf(1, (messages) => messages === 0),
      ),
      result:
        'While requests were backing off, n1 emptied its inbox. ' +
        'Those that are left come back at different times, and not all at once.',
    },
    {
      say: 'Play on for two seconds, and compare with the same run without backoff.',
      pace: 12,
      until: passing(2000),
      result: 'Since the flood began, the clients have asked less often and got more answers.',
      compares: {
        cure: 'backoff',
        stepsBack: 1,
        rows: {
          Retries: retries,
          'Reads done': operationsDone,
          'Messages shed': lastReading('shed', 1),
          'Inbox of n1 now': lastReading('inbox', 1),
        },
      },
    },
  ],
};

export const SCRIPTS = [
  ELECTION,
  CRASH,
  COPYING,
  MAJORITY,
  SPLIT_VOTE,
  CUT_OFF,
  WHO_MAY_LEAD,
  FIGURE_8,
  STALE_READ,
  PRE_VOTE,
  MEMBERS,
  SNAPSHOTS,
  UNRESPONSIVE,
  OVERLOAD,
  CORRUPTION,
  RETRY_STORM,
];

/** The number of the lesson whose clients can cause a retry storm. */
export const RETRY_LESSON = SCRIPTS.indexOf(RETRY_STORM) + 1;

/**
 * The names of the offers that a lesson teaches.
 * @param {number} lesson from 1
 */
export function actionsOfLesson(lesson) {
  return SCRIPTS[lesson - 1].steps.flatMap((step) => step.actions ?? []).map(([name]) => name);
}
