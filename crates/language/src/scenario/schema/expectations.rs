//! What a run is expected to show.

use super::numbers::Thousandths;
use super::references::FaultId;
use crate::scenario::described::{Entry, Fields, Group, Names, Reader, Text};
use squall_core::ids::{NodeId, NodeSet};
use squall_core::plan::{self, Expectation, Goodput, GroupName};
use squall_core::rng::Rate;
use squall_core::time::{Duration, Time};
use squall_describe::describe;

/// What a run has to show, besides safety, which is always checked.
#[describe("Expectation", of = Expectation)]
enum Expected {
    /// There is an effective leader soon after a moment.
    #[value(example = LeaderWithin(bound: "2s", after: Start))]
    LeaderWithin {
        /// How long it may take.
        #[value(example = "2s", range = > "0s"..)]
        bound: Duration,
        /// After which moment.
        #[value(example = Start)]
        after: plan::Moment,
    },
    /// A new command is committed in a span of time.
    #[value(example = Progress(during: Run))]
    Progress {
        /// In which span.
        #[value(example = Run)]
        during: plan::Span,
    },
    /// No new command is committed in a span of time.
    #[value(example = NoProgress(during: Between("6s", "12s")))]
    NoProgress {
        /// In which span.
        #[value(example = Run)]
        during: plan::Span,
    },
    /// Clients are served again soon after a moment: none stays stuck, and every operation that begins later
    /// succeeds.
    #[value(example = Returns(within: "2s", after: At("1s")))]
    Returns {
        /// How long it may take.
        #[value(example = "2s", range = > "0s"..)]
        within: Duration,
        /// After which moment.
        #[value(example = Start)]
        after: plan::Moment,
        #[value(flat)]
        to: Restored,
    },
    /// The share of the operations in a span that succeed, or the share of its time with service if that is
    /// lower. Needs one limit or both.
    #[value(example = Availability(at_least: 0.95, during: Run))]
    Availability {
        /// The smallest share.
        #[value(example = 0.95, limit = "0 to 1")]
        at_least: Option<Rate>,
        /// The largest share.
        #[value(example = 0.5, limit = "0 to 1")]
        at_most: Option<Rate>,
        /// In which span.
        #[value(default = Run, example = Settle)]
        during: plan::Span,
    },
    /// As `Availability`, for one group of clients.
    #[value(example = AvailabilityFor(clients: "east", at_least: 0.95))]
    AvailabilityFor {
        /// For which group.
        #[value(example = "east")]
        clients: GroupName,
        /// The smallest share.
        #[value(example = 0.95, limit = "0 to 1")]
        at_least: Option<Rate>,
        /// The largest share.
        #[value(example = 0.5, limit = "0 to 1")]
        at_most: Option<Rate>,
        /// In which span.
        #[value(default = Run, example = Settle)]
        during: plan::Span,
    },
    /// How often another node becomes leader in a span of time, or the same one in a later term. Needs one
    /// limit or both.
    #[value(example = LeaderChanges(at_most: 2))]
    LeaderChanges {
        /// At least this often.
        #[value(example = 1, range = 0..=4_294_967_296)]
        at_least: Option<u64>,
        /// At most this often.
        #[value(example = 2, range = 0..=4_294_967_296)]
        at_most: Option<u64>,
        /// In which span.
        #[value(default = Run, example = Settle)]
        during: plan::Span,
    },
    /// A percentile of the latency of operations that begin in a span of time, or that stuck clients could
    /// not begin. Needs one limit or both.
    #[value(example = Latency(percentile: 99, at_most: "50ms"))]
    Latency {
        /// For which operations.
        #[value(off = All, example = Reads)]
        of: plan::Operations,
        /// For which group of clients.
        #[value(without = "all clients", example = "east")]
        clients: Option<GroupName>,
        /// Which percentile: 50 is the median, 100 the slowest operation.
        #[value(example = 99, range = 0.001..=100, is = thousandths)]
        percentile: Thousandths,
        /// At least this long.
        #[value(example = "10ms")]
        at_least: Option<Duration>,
        /// At most this long.
        #[value(example = "50ms")]
        at_most: Option<Duration>,
        /// In which span.
        #[value(default = Run, example = Settle)]
        during: plan::Span,
    },
    /// The longest time within a span in which clients ask and no operation succeeds. Needs one limit or
    /// both.
    #[value(example = Downtime(at_most: "2s"))]
    Downtime {
        /// For which operations.
        #[value(off = All, example = Writes)]
        of: plan::Operations,
        /// For which group of clients.
        #[value(without = "all clients", example = "east")]
        clients: Option<GroupName>,
        /// At least this long.
        #[value(example = "1s")]
        at_least: Option<Duration>,
        /// At most this long.
        #[value(example = "2s")]
        at_most: Option<Duration>,
        /// In which span.
        #[value(default = Run, example = Settle)]
        during: plan::Span,
    },
    /// The most committed entries that a member, up or not, has yet to apply at any time in a span. Needs one
    /// limit or both.
    #[value(example = Lag(at_most: 100))]
    Lag {
        /// Which member.
        #[value(without = "any", example = 3, limit = "a node of the cluster")]
        node: Option<NodeId>,
        /// At least this many entries.
        #[value(example = 10, range = 0..=4_294_967_296)]
        at_least: Option<u64>,
        /// At most this many entries.
        #[value(example = 100, range = 0..=4_294_967_296)]
        at_most: Option<u64>,
        /// In which span.
        #[value(default = Run, example = Settle)]
        during: plan::Span,
    },
    /// How many nodes are in a state at the same time, throughout a span or for a while. Without a limit, all
    /// of `nodes` are.
    #[value(example = InState(state: Leading, at_least: 2, lasting: "1s"))]
    InState {
        /// Which state.
        #[value(example = Leading)]
        state: plan::NodeState,
        /// Which nodes count.
        #[value(without = "all, also spares", example = [2, 3], limit = "nodes of the cluster")]
        nodes: Option<NodeSet>,
        /// At least this many of them.
        #[value(example = 1, range = 0..=255)]
        at_least: Option<u64>,
        /// At most this many of them.
        #[value(example = 2, range = 0..=255)]
        at_most: Option<u64>,
        /// For at least this long without a break, at any time in the span.
        #[value(without = "the whole span", example = "1s", range = > "0s"..)]
        lasting: Option<Duration>,
        /// In which span.
        #[value(default = Run, example = Settle)]
        during: plan::Span,
    },
    /// How often an event happens in a span of time. Needs one limit or both.
    #[value(example = Count(event: SnapshotInstalled, at_most: 2))]
    Count {
        /// Which event.
        #[value(example = SnapshotInstalled)]
        event: plan::Event,
        /// At which node.
        #[value(without = "anywhere", example = 3, limit = "a node of the cluster")]
        node: Option<NodeId>,
        /// At least this often.
        #[value(example = 1, range = 0..=4_294_967_296)]
        at_least: Option<u64>,
        /// At most this often.
        #[value(example = 2, range = 0..=4_294_967_296)]
        at_most: Option<u64>,
        /// In which span.
        #[value(default = Run, example = Settle)]
        during: plan::Span,
    },
    /// After the run settles, its core elects a leader, agrees, serves clients, stays in its term and empties
    /// its queues.
    #[value(example = Settled(within: "2s"))]
    Settled {
        /// How long each of these may take.
        #[value(example = "2s", range = > "0s"..)]
        within: Duration,
    },
    /// Every leadership transfer that could succeed does: its target lacks at most three entries, and no
    /// fault, lost message or election disturbs it.
    #[value(example = NoFailedTransfer(within: "300ms"))]
    NoFailedTransfer {
        /// How soon the target leads. The cluster has to be calm for as long before the transfer.
        #[value(example = "300ms", range = > "0s"..)]
        within: Duration,
    },
    /// A running leader that gets no valid messages from a quorum steps down, as `check_quorum` promises.
    #[value(example = NoLeaderWithoutQuorum(within: "700ms"))]
    NoLeaderWithoutQuorum {
        /// How soon.
        #[value(example = "700ms", range = > "0s"..)]
        within: Duration,
    },
    /// At the end every member, up or not, has applied what was committed some time before.
    #[value(example = NoLaggards(within: "2s"))]
    NoLaggards {
        /// How long before the end.
        #[value(example = "2s", range = > "0s"..)]
        within: Duration,
    },
    /// At the end exactly these nodes are the members, according to the latest leader.
    #[value(example = Members(voters: [1, 2, 3]))]
    Members {
        /// The voters.
        #[value(example = [1, 2, 3], limit = "nodes of the cluster")]
        voters: NodeSet,
        /// The learners.
        #[value(without = "there are none", example = [4], limit = "other nodes of the cluster")]
        learners: Option<NodeSet>,
    },
    /// No node ever reaches a higher term.
    #[value(example = TermAtMost(5), range = 1..=4_294_967_296)]
    TermAtMost(u64),
    /// This happens at least once.
    #[value(example = Sometimes(NodeRestarted))]
    Sometimes(plan::Event),
    /// This never happens.
    #[value(example = Never(NodeStopped))]
    Never(plan::Event),
    /// The operations on each key are linearizable, even with `read: Local`.
    Linearizable,
    /// No operation takes effect twice.
    ExactlyOnce,
    /// This safety property is violated. For scenarios that show a bug.
    #[value(example = Violates(AcknowledgedWrites))]
    Violates(plan::Property),
}

/// Which operations count.
#[describe(of = plan::Operations)]
enum Operations {
    /// Reads and writes. A successful read ends a downtime, even if no write succeeds.
    All,
    /// Gets.
    Reads,
    /// Puts, deletes and compare-and-sets.
    Writes,
}

/// How much service has to return.
struct Restored(Option<Goodput>);
wraps!(Restored, Option<Goodput>);

/// How much service has to return.
#[describe]
struct Compared {
    /// It is enough if as many operations per second succeed as this share of those before.
    #[value(example = 0.9, range = > 0..=1)]
    to: Option<Rate>,
    /// Until when operations count as those before.
    #[value(without = "`after`, or if that is a fault's end, its beginning", example = At("10s"))]
    before: Option<plan::Moment>,
}

impl Group for Restored {
    const ENTRIES: &'static [Entry] = Compared::ENTRIES;

    fn read(fields: &Fields<'_>, reader: &mut Reader<'_>) -> Self {
        let Compared { to, before } = <Compared as Group>::read(fields, reader);
        if !fields.is_given("to") && before.is_some() {
            let help = "say how much of it has to return, for example `to: 0.9`";
            reader.notes.warn_at(
                fields.around.place.clone(),
                "nothing is compared with what was before",
                help,
            );
        }
        let after = fields.around.items().iter().find(|item| item.key.as_deref() == Some("after"));
        let usual = || match after.and_then(|after| reader.read(after)) {
            Some(plan::Moment::End(fault)) => plan::Moment::Fault(fault),
            after => after.unwrap_or(plan::Moment::Start),
        };
        Self(to.map(|share| Goodput { share, before: before.unwrap_or_else(usual) }))
    }

    fn write(&self, names: &Names<'_>) -> Vec<(&'static str, Text)> {
        let compared = Compared { to: self.0.map(|it| it.share), before: self.0.map(|it| it.before) };
        Group::write(&compared, names)
    }
}

/// A moment of the run.
#[describe(of = plan::Moment)]
enum Moment {
    /// The start of the run.
    Start,
    /// This time.
    #[value(example = At("5s"), limit = "within the run")]
    At(Time),
    /// When the run settles.
    Settle,
    /// When the fault with this id begins.
    #[value(example = Fault("split"))]
    Fault(FaultId),
    /// When the fault with this id ends.
    #[value(example = End("split"))]
    End(FaultId),
}

/// A span of time within the run.
#[describe(of = plan::Span)]
enum Span {
    /// The whole run.
    Run,
    /// From the first time to the second.
    #[value(example = Between("5s", "12s"), limit = "within the run")]
    Between(Time, Time),
    /// From when the run settles to its end.
    Settle,
    /// While the fault with this id lasts.
    #[value(example = Fault("split"))]
    Fault(FaultId),
}

/// Something that can happen in a run.
#[describe(of = plan::Event)]
enum Event {
    /// A node begins to ask for pre-votes. It counts once, however often the node repeats its request.
    PreCandidacy,
    /// A node asks for votes.
    Candidacy,
    /// A node becomes leader.
    LeaderElected,
    /// A leader steps down because of a later term.
    LeaderDeposed,
    /// A leader steps down within its term: it has heard from no quorum, was removed, or was made to.
    LeaderSteppedDown,
    /// A leader begins a leadership transfer: it accepts no commands and brings its successor up to date.
    TransferBegun,
    /// A leader asks its successor to campaign at once.
    TransferAsked,
    /// A leader gives up a transfer and remains leader.
    TransferAborted,
    /// A node refuses a transfer: it doesn't lead, is transferring already, or would be its own successor.
    TransferRefused,
    /// A node's configuration changes: a configuration entry was added to its log or removed from it.
    MembersChanged,
    /// A leader begins to change the members.
    ChangeBegun,
    /// A leader finds that a learner has caught up and may vote.
    LearnerCaughtUp,
    /// A leader commits a membership change that it began. One that a later leader completes does not count.
    ChangeDone,
    /// A leader gives up a membership change.
    ChangeAborted,
    /// A node refuses to change the members.
    ChangeRefused,
    /// A node removes entries from its log that conflict with the leader's.
    EntryTruncated,
    /// A node takes a snapshot of its state.
    SnapshotTaken,
    /// A node replaces its state by its leader's snapshot.
    SnapshotInstalled,
    /// A message between nodes is lost, for any reason.
    FrameLost,
    /// A message between nodes is duplicated.
    FrameDuplicated,
    /// A receiver rejects a message, for any reason.
    FrameRejected,
    /// The bytes of a message are changed in transit.
    FrameCorrupted,
    /// A message goes to a node that it is not for.
    FrameMisdirected,
    /// An old message arrives again.
    FrameReplayed,
    /// A fault delays a message.
    FrameDelayed,
    /// An attacker sends a message.
    FrameForged,
    /// A changed or forged message passes every check and is processed.
    FrameBelieved,
    /// A message is rejected because of its length.
    LengthWrong,
    /// A message is rejected because its checksum doesn't match.
    ChecksumWrong,
    /// A message is rejected because it does not belong to this protocol.
    MagicWrong,
    /// A message is rejected because it doesn't name the ends of its link.
    AddressWrong,
    /// A message is rejected because it can't be decoded.
    MessageUndecodable,
    /// A message is rejected because its indexes or terms contradict each other.
    IndexesWrong,
    /// A message is rejected because its entries are not those that it announces.
    EntriesWrong,
    /// A message is rejected because of a term that no cluster can have reached.
    TermImpossible,
    /// A message is rejected because it is longer than allowed.
    FrameTooLong,
    /// A client rejects a message of another cluster. (Nodes deny such messages: `AccessDenied`.)
    ClusterWrong,
    /// A client rejects an answer for which it no longer waits.
    ReplyLate,
    /// A call between nodes gets no answer in time.
    CallFailed,
    /// A node refuses a client's request.
    RequestRefused,
    /// A busy leader refuses a client's request for now.
    RequestPutOff,
    /// A client's operation succeeds.
    OperationDone,
    /// A client's operation ends without an answer. It may have taken effect or not.
    OperationUnknown,
    /// A repeated command is answered from its session, without taking effect again.
    RepeatAnswered,
    /// A node drops the session that was unused for longest.
    SessionExpired,
    /// A leader answers a read after a majority has confirmed that it leads.
    IndexRead,
    /// A leader answers a read by its lease.
    LeaseRead,
    /// A follower answers a read with its leader's help.
    FollowerRead,
    /// A node answers a read without asking anybody.
    LocalRead,
    /// A leader asks all other nodes whether it still leads, in order to answer reads.
    ReadRound,
    /// A message finds a node's inbox full, and it or another one is dropped.
    InboxOverflowed,
    /// A node crashes or is stopped.
    NodeCrashed,
    /// A node starts again after a crash.
    NodeRestarted,
    /// A node starts with an empty disk.
    NodeBlank,
    /// A node fails to start, because its disk can't be recovered. Each attempt counts.
    NodeStopped,
    /// A node or client is denied something that it may not ask for.
    AccessDenied,
    /// A circuit breaker opens after failed calls.
    BreakerOpened,
    /// A half-open circuit breaker opens again.
    ProbeFailed,
    /// A half-open circuit breaker closes.
    ProbeSucceeded,
    /// A message or request is not sent because of a circuit breaker or a full `send_queue`.
    FrameShed,
    /// A client gives up an operation because its retry budget is spent.
    RetryBudgetSpent,
    /// A node starts and removes an unfinished write from its disk.
    TornTailCut,
    /// A node stops because its disk is full.
    DiskFilled,
    /// A fault is skipped, because what it waited for never came.
    FaultSkipped,
    /// A leader begins to send a snapshot, or starts over after `snapshot_timeout`. Only with Squall's Raft.
    SnapshotSent,
}

/// The safety properties, which are checked in every run.
#[describe(of = plan::Property)]
enum Property {
    /// A term has at most one leader.
    ElectionSafety,
    /// A node votes at most once in a term.
    OneVote,
    /// Leaders only append to their logs.
    LeaderAppendOnly,
    /// Logs with an entry of the same index and term are equal up to there.
    LogMatching,
    /// All nodes commit and apply the same entries (State Machine Safety).
    CommittedChain,
    /// Nodes commit and apply entries in order.
    CommitOrder,
    /// Later leaders have everything that is committed.
    LeaderCompleteness,
    /// No node forgets a term or a vote that it has sent.
    TermAndVote,
    /// What was flushed survives a crash.
    Recovery,
    /// What is committed is durable on a quorum.
    DurableCommit,
    /// No acknowledged write is lost.
    AcknowledgedWrites,
    /// No operation takes effect twice.
    ExactlyOnce,
    /// The operations on a key are linearizable.
    Linearizability,
    /// A node rejects each message that its sender has no right to send.
    Access,
    /// The software under test doesn't panic.
    SoundImplementation,
    /// A node's configuration is the one in its log and its snapshot.
    Members,
}
