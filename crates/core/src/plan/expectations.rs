//! Expectations of a scenario.

use super::{GroupName, NodeState, Property};
use crate::ids::{NodeId, NodeSet};
use crate::rng::Rate;
use crate::time::{Duration, Time};

/// What a scenario expects of a run, besides safety.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Expectation {
    /// There is an effective leader at some time within `bound` after the moment.
    LeaderWithin {
        /// The maximum time.
        bound: Duration,
        /// The moment.
        after: Moment,
    },
    /// At least one new command is committed in the span.
    Progress {
        /// The span.
        during: Span,
    },
    /// No new command is committed in the span.
    NoProgress {
        /// The span.
        during: Span,
    },
    /// Service returns `within` this time after the moment: every operation that begins later succeeds.
    Returns {
        /// The maximum time.
        within: Duration,
        /// The moment.
        after: Moment,
        /// If given, it is enough that the goodput recovers to this level.
        to: Option<Goodput>,
    },
    /// The share of operations begun in the span that succeed at any time.
    Availability {
        /// At least this share.
        at_least: Option<Rate>,
        /// At most this share.
        at_most: Option<Rate>,
        /// The span.
        during: Span,
    },
    /// The number of changes of the effective leader in the span. The same node in a later term counts as
    /// another leader.
    LeaderChanges {
        /// At least this number.
        at_least: Option<u64>,
        /// At most this number.
        at_most: Option<u64>,
        /// The span.
        during: Span,
    },
    /// The core for which the run settles works like a cluster without faults:
    ///
    /// - Within this time there is a leader, and every node of the core has all earlier commits.
    /// - Within this time after a new command reaches the core, every node of the core has applied one. From
    ///   then on the term does not change.
    /// - At the end, every node of the core has applied what was committed or requested longer ago than this.
    Settled {
        /// The maximum time for each.
        within: Duration,
    },
    /// Every leadership transfer that nothing disturbs makes its target the leader in time.
    NoFailedTransfer {
        /// The time for a transfer, and for which the cluster has to be calm before it.
        within: Duration,
    },
    /// A leader that hears from no quorum steps down in time.
    NoLeaderWithoutQuorum {
        /// The maximum time without messages of a quorum.
        within: Duration,
    },
    /// At the end of the run every member has applied what was committed longer ago than this.
    NoLaggards {
        /// The maximum lag.
        within: Duration,
    },
    /// No node ever reaches a term above this.
    TermAtMost(u64),
    /// This happens at least once.
    Sometimes(Event),
    /// This never happens.
    Never(Event),
    /// Linearizability was examined and holds, even if nodes answer reads locally.
    Linearizable,
    /// It was examined that no operation takes effect twice, and that holds.
    ExactlyOnce,
    /// This property is violated, by a planted bug or a broken assumption. Later violations count as
    /// consequences, not as failures.
    Violates(Property),
    /// A percentile of the latency of operations begun in the span. One that fails is slower than any limit.
    Latency {
        /// The group of clients; `None` for all.
        clients: Option<GroupName>,
        /// The operations that count.
        of: Operations,
        /// The percentile in thousandths: 99,900 for the 99.9th.
        thousandths: u32,
        /// At least this time.
        at_least: Option<Duration>,
        /// At most this time.
        at_most: Option<Duration>,
        /// The span.
        during: Span,
    },
    /// The longest time in the span in which clients asked and no operation succeeded.
    Downtime {
        /// The group of clients whose operations count; `None` for all clients.
        clients: Option<GroupName>,
        /// The operations that count.
        of: Operations,
        /// At least this time.
        at_least: Option<Duration>,
        /// At most this time.
        at_most: Option<Duration>,
        /// The span.
        during: Span,
    },
    /// The highest number of committed entries that a member has not applied, at any time in the span.
    Lag {
        /// The member; `None` for all.
        node: Option<NodeId>,
        /// At least this number.
        at_least: Option<u64>,
        /// At most this number.
        at_most: Option<u64>,
        /// The span.
        during: Span,
    },
    /// Like `Availability`, for one group of clients.
    AvailabilityFor {
        /// The group.
        clients: GroupName,
        /// At least this share.
        at_least: Option<Rate>,
        /// At most this share.
        at_most: Option<Rate>,
        /// The span.
        during: Span,
    },
    /// How often an event happens in the span.
    Count {
        /// The node at which it happens; `None` for anywhere.
        node: Option<NodeId>,
        /// The event.
        event: Event,
        /// At least this number.
        at_least: Option<u64>,
        /// At most this number.
        at_most: Option<u64>,
        /// The span.
        during: Span,
    },
    /// At the end exactly these are the members, according to the latest leader.
    Members {
        /// The voters.
        voters: NodeSet,
        /// The learners, if there are any.
        learners: Option<NodeSet>,
    },
    /// The number of nodes that are in a state at the same time. Without a limit all of them have to be.
    InState {
        /// The state.
        state: NodeState,
        /// The nodes that count; `None` for all.
        nodes: Option<NodeSet>,
        /// At least this number.
        at_least: Option<u64>,
        /// At most this number.
        at_most: Option<u64>,
        /// For at least this long without a break; `None` for the whole span.
        lasting: Option<Duration>,
        /// The span.
        during: Span,
    },
}

/// The operations that count for an expectation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Operations {
    /// Reads and writes.
    All,
    /// Gets.
    Reads,
    /// Puts, deletes and compare-and-sets.
    Writes,
}

impl Expectation {
    /// The group of clients that it is restricted to, if any.
    pub const fn group(self) -> Option<GroupName> {
        match self {
            Self::Latency { clients, .. } | Self::Downtime { clients, .. } => clients,
            Self::AvailabilityFor { clients, .. } => Some(clients),
            _ => None,
        }
    }

    /// Whether it states the trouble that a scenario shows. Any cure makes such a one fail.
    pub const fn demands_trouble(self) -> bool {
        use Expectation::{Availability, AvailabilityFor, Count, Downtime, Lag, Latency, LeaderChanges};
        match self {
            Self::NoProgress { .. } | Self::Violates(_) | Self::Sometimes(_) => true,
            Availability { at_most, .. } | AvailabilityFor { at_most, .. } => at_most.is_some(),
            Downtime { at_least, .. } | Latency { at_least, .. } => at_least.is_some(),
            LeaderChanges { at_least, .. } | Lag { at_least, .. } | Count { at_least, .. } => {
                at_least.is_some()
            }
            _ => false,
        }
    }

    /// The moments that it names.
    pub fn moments_mut(&mut self) -> Vec<&mut Moment> {
        match self {
            Self::Returns { after, to: Some(goodput), .. } => vec![after, &mut goodput.before],
            Self::Returns { after, .. } | Self::LeaderWithin { after, .. } => vec![after],
            _ => Vec::new(),
        }
    }

    /// The time that it is about, if it names one.
    pub const fn span_mut(&mut self) -> Option<&mut Span> {
        match self {
            Self::Progress { during }
            | Self::NoProgress { during }
            | Self::Availability { during, .. }
            | Self::AvailabilityFor { during, .. }
            | Self::LeaderChanges { during, .. }
            | Self::Latency { during, .. }
            | Self::Downtime { during, .. }
            | Self::Lag { during, .. }
            | Self::Count { during, .. }
            | Self::InState { during, .. } => Some(during),
            _ => None,
        }
    }

    /// The operations that it is about.
    pub const fn operations(self) -> Operations {
        match self {
            Self::Downtime { of, .. } | Self::Latency { of, .. } => of,
            _ => Operations::All,
        }
    }

    /// The event that it is about, if any.
    pub const fn event(self) -> Option<Event> {
        match self {
            Self::Sometimes(event) | Self::Never(event) | Self::Count { event, .. } => Some(event),
            _ => None,
        }
    }

    /// The safety property that this expects to hold, if any.
    pub const fn holds(self) -> Option<Property> {
        match self {
            Self::Linearizable => Some(Property::Linearizability),
            Self::ExactlyOnce => Some(Property::ExactlyOnce),
            _ => None,
        }
    }
}

/// A level of goodput: successful operations per second, by the time of their beginning.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Goodput {
    /// Share of the goodput from the start of the run to `before`; above 0.
    pub share: Rate,
    /// The end of the period that it is compared with.
    pub before: Moment,
}

/// A moment of a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Moment {
    /// The start of the run.
    Start,
    /// This time.
    At(Time),
    /// When the run settles.
    Settle,
    /// When the fault at this place of the plan begins.
    Fault(u32),
    /// When the fault at this place of the plan ends.
    End(u32),
}

/// A span of a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Span {
    /// The whole run.
    Run,
    /// Between these times.
    Between(Time, Time),
    /// From the settling to the end of the run.
    Settle,
    /// While the fault at this place of the plan is active.
    Fault(u32),
}

listed! {
    /// An event of a run that a scenario can expect or rule out.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
    pub enum Event {
        /// A node starts a pre-vote.
        PreCandidacy,
        /// A node starts an election.
        Candidacy,
        /// A node becomes leader.
        LeaderElected,
        /// A leader steps down because of a later term.
        LeaderDeposed,
        /// A leader steps down within its term because it has not heard from a quorum.
        LeaderSteppedDown,
        /// A leader begins a leadership transfer.
        TransferBegun,
        /// A leader asks its successor to campaign at once.
        TransferAsked,
        /// A leader aborts a leadership transfer and continues to lead.
        TransferAborted,
        /// A node refuses a leadership transfer.
        TransferRefused,
        /// The membership of a node changes, because an entry with another one was appended or removed.
        MembersChanged,
        /// A leader begins a membership change.
        ChangeBegun,
        /// A leader finds that a learner has caught up and can become a voter.
        LearnerCaughtUp,
        /// A leader commits a membership change that it began. One that a later leader completes does not
        /// count.
        ChangeDone,
        /// A leader aborts a membership change.
        ChangeAborted,
        /// A node refuses a membership change.
        ChangeRefused,
        /// A node truncates entries that conflict with the leader's.
        EntryTruncated,
        /// A node takes a snapshot of its state machine.
        SnapshotTaken,
        /// A node installs a snapshot from its leader.
        SnapshotInstalled,
        /// A message between nodes is lost, for any reason.
        FrameLost,
        /// A message between nodes is duplicated.
        FrameDuplicated,
        /// A receiver rejects a message, for any reason. Messages of clients count too.
        FrameRejected,
        /// A message is corrupted on its way.
        FrameCorrupted,
        /// A message goes to the wrong node.
        FrameMisdirected,
        /// An old message is sent again.
        FrameReplayed,
        /// A fault delays a message.
        FrameDelayed,
        /// A forged message is sent.
        FrameForged,
        /// A corrupted or forged message passes all checks of its receiver.
        FrameBelieved,
        /// A message is rejected for its length.
        LengthWrong,
        /// A message is rejected for a wrong checksum.
        ChecksumWrong,
        /// A message is rejected because it is not of this protocol.
        MagicWrong,
        /// A message is rejected because its addresses are not those of the link.
        AddressWrong,
        /// A message is rejected because it can't be decoded.
        MessageUndecodable,
        /// A message is rejected for contradictory indexes or terms.
        IndexesWrong,
        /// A message is rejected because its entries are not as it says.
        EntriesWrong,
        /// A message is rejected for an impossible term.
        TermImpossible,
        /// A message is rejected because it is too long.
        FrameTooLong,
        /// A client rejects a message of another cluster. Nodes deny it instead.
        ClusterWrong,
        /// A client rejects an answer that it no longer waits for.
        ReplyLate,
        /// A call between nodes is not answered in time.
        CallFailed,
        /// A node refuses a client's request.
        RequestRefused,
        /// A busy leader refuses a client's request for now.
        RequestPutOff,
        /// A client's operation succeeds.
        OperationDone,
        /// A client's operation ends without an answer. It may have taken effect.
        OperationUnknown,
        /// A node answers a repeated command from its session, without executing it again.
        RepeatAnswered,
        /// A node drops the session that was unused for longest.
        SessionExpired,
        /// A leader answers a read after a quorum has confirmed that it leads.
        IndexRead,
        /// A leader answers a read by its lease.
        LeaseRead,
        /// A follower answers a read with an index from its leader.
        FollowerRead,
        /// A node answers a read without asking other nodes.
        LocalRead,
        /// A leader asks the other nodes whether it still leads, to answer reads.
        ReadRound,
        /// A node's inbox is full and drops a message.
        InboxOverflowed,
        /// A node crashes.
        NodeCrashed,
        /// A crashed node boots.
        NodeRestarted,
        /// A node boots with a blank disk.
        NodeBlank,
        /// A node fails to start, because its disk can't be recovered. Each attempt counts.
        NodeStopped,
        /// A sender has no right to what its message asks for.
        AccessDenied,
        /// A circuit breaker opens because calls have failed.
        BreakerOpened,
        /// A half-open circuit breaker opens again.
        ProbeFailed,
        /// A half-open circuit breaker closes.
        ProbeSucceeded,
        /// A message is not sent because a circuit breaker is open, or a send queue is full.
        FrameShed,
        /// A client gives an operation up because it may not retry it.
        RetryBudgetSpent,
        /// A node boots and removes a torn write from its disk.
        TornTailCut,
        /// A node stops because its disk is full.
        DiskFilled,
        /// A fault is skipped because its milestone or target never came.
        FaultSkipped,
        /// A leader begins to send a snapshot, or begins anew.
        SnapshotSent,
    }
}

impl Event {
    /// All of them.
    pub const ALL: &[Self] = &Self::VARIANTS;
}
