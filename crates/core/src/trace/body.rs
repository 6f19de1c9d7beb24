//! The kinds of records.

use super::parts::{
    BreakerState, CorruptionKind, Denial, Disowned, FaultSource, Forgery, Forgone, Loss, MembersPart,
    Operation, Outcome, Rejection, StopReason,
};
use super::record::{hexadecimal, nanoseconds};
use crate::action_kind::ActionKind;
use crate::ids::{
    Address, CallId, CommandId, Epoch, Index, NodeId, NodeSet, OperationId, RequestId, SessionId, Term,
    WriteId,
};
use crate::replica::{
    Change, ChangeStep, Function, NodeState, ReadRight, Refusal, Role, TransferStep, VoteRefusal,
};
use crate::time::Duration;
use serde::Serialize;

/// What happened. The fields are complete, so that a record can be read without the run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(tag = "what", rename_all = "snake_case")]
pub enum Body {
    // ---- events ----
    /// A replica or a client was woken at its deadline.
    Woke,
    /// A message reached its receiver (`node`).
    Delivered {
        /// The sender.
        from: Address,
        /// The kind of message.
        kind: u8,
        /// The call it belongs to.
        call: CallId,
        /// Its length with header and tag.
        bytes: u32,
        /// The hash of its payload.
        #[serde(serialize_with = "hexadecimal")]
        hash: u64,
    },
    /// All writes up to this one are durable.
    Flushed {
        /// The last write.
        write: WriteId,
    },
    /// A command was proposed without a client.
    Proposed {
        /// Its length.
        bytes: u32,
        /// Its hash.
        #[serde(serialize_with = "hexadecimal")]
        hash: u64,
    },
    /// The message delivered just before had waited in the inbox of `node`.
    Waited {
        /// The time until its service began.
        #[serde(rename = "waited_ns", serialize_with = "nanoseconds")]
        waited: Duration,
        /// Number of messages ahead of it when it arrived.
        ahead: u32,
    },
    /// A node with a full inbox refused a client's request without handling it.
    TurnedAway {
        /// The client.
        from: Address,
        /// The call.
        call: CallId,
    },
    /// A client began an operation.
    Invoked {
        /// The operation.
        operation: OperationId,
        /// What it does.
        request: Operation,
    },
    /// A client's operation ended.
    Returned {
        /// The operation.
        operation: OperationId,
        /// How it ended.
        outcome: Outcome,
    },
    /// A call of `node` was not answered in time.
    CallFailed {
        /// The node that was called.
        to: Address,
        /// The kind of request.
        kind: u8,
        /// The call.
        call: CallId,
    },

    // ---- faults ----
    /// A fault began. Records of its effects follow.
    FaultStarted {
        /// Its number, from 0 in order of beginning.
        fault: u32,
        /// Its place in the plan.
        source: FaultSource,
        /// What it does.
        action: ActionKind,
        /// The nodes that it hits; empty if it hits links.
        nodes: NodeSet,
    },
    /// A fault ended.
    FaultEnded {
        /// Its number.
        fault: u32,
        /// Its place in the plan.
        source: FaultSource,
        /// What it did.
        action: ActionKind,
        /// The nodes that it had hit; empty if it had hit links.
        nodes: NodeSet,
        /// Whether it is over for good. Flapping links are cut again.
        last: bool,
    },
    /// A fault was skipped because its milestone or its target never came. It has a cause only if the
    /// milestone came.
    FaultSkipped {
        /// Its place in the plan.
        source: FaultSource,
        /// What it would have done.
        action: ActionKind,
    },
    /// There are no more faults from now on.
    Settled,
    /// There are no more faults within this core: on these nodes and the links among them. Elsewhere they
    /// last for good.
    SettledFor {
        /// The core.
        nodes: NodeSet,
    },
    /// These nodes outside the core, or links of theirs, have lasting faults.
    Beset {
        /// The nodes.
        nodes: NodeSet,
    },
    /// The link from `node` to `to` was cut: it loses all messages.
    Cut {
        /// The receiving end.
        to: Address,
    },
    /// A fault hit the link from `node` to `to`, which was cut or clogged already.
    HitAlready {
        /// The receiving end.
        to: Address,
    },
    /// The link from `node` to `to` is whole again.
    Healed {
        /// The receiving end.
        to: Address,
    },
    /// The link from `node` to `to` was clogged: it holds all messages back.
    Clogged {
        /// The receiving end.
        to: Address,
    },
    /// The link from `node` to `to` delivers the messages that it held back.
    Unclogged {
        /// The receiving end.
        to: Address,
    },
    /// A fault begins to affect single messages on the link from `node` to `to`.
    Afflicted {
        /// The receiving end.
        to: Address,
    },
    /// A fault no longer affects messages on the link from `node` to `to`.
    Relieved {
        /// The receiving end.
        to: Address,
    },
    /// A node crashed and lost its memory and unflushed writes.
    Crashed,
    /// The disk of a crashed node was replaced by a blank one.
    Wiped,
    /// A durable bit on a disk flipped.
    Rotted {
        /// The byte, from 0.
        at: u64,
        /// The bit in this byte, from 0.
        bit: u8,
    },
    /// A node found a torn write at the end of its disk at its start, and removed it.
    TailCut {
        /// Length of the torn write.
        bytes: u64,
    },
    /// The rate of a clock changed.
    ClockRate {
        /// How fast it is, in parts per million; slow if negative.
        ppm: i32,
    },
    /// A wall clock was set forward or back.
    ClockStepped {
        /// How far it is ahead now, in nanoseconds; behind if negative.
        ahead_ns: i64,
    },
    /// A process was paused: messages and timers wait.
    Paused,
    /// A paused process resumed.
    Resumed,

    // ---- processes ----
    /// A log had this entry before the run.
    Preloaded {
        /// Its index.
        index: Index,
        /// Its term.
        term: Term,
        /// The chained hash of the log up to this entry.
        #[serde(serialize_with = "hexadecimal")]
        hash: u64,
    },
    /// A node booted, at time 0 or after a crash.
    Booted {
        /// Number of boots.
        epoch: Epoch,
        /// Whether its disk was blank.
        blank: bool,
        /// The term on its disk.
        term: Term,
        /// The vote on its disk.
        vote: Option<NodeId>,
        /// The last index on its disk.
        last: Index,
        /// The chained hash of its log.
        #[serde(serialize_with = "hexadecimal")]
        hash: u64,
    },
    /// A process stopped by itself, or did not start.
    Stopped {
        /// Why.
        reason: StopReason,
    },
    /// The software of a replica panicked. Its process ends.
    Panicked {
        /// The beginning of the message.
        message: &'static str,
    },

    // ---- effects ----
    /// A message left its sender (`node`).
    Sent {
        /// The receiver.
        to: Address,
        /// The kind of message.
        kind: u8,
        /// The call it belongs to.
        call: CallId,
        /// Its length with header and tag.
        bytes: u32,
        /// The hash of its payload.
        #[serde(serialize_with = "hexadecimal")]
        hash: u64,
        /// The sender's term, if known.
        term: Term,
        /// Whether it grants the sender's vote in that term.
        grants_vote: bool,
    },
    /// A message was held back by its sender until a write is durable.
    Held {
        /// The receiver.
        to: Address,
        /// The kind of message.
        kind: u8,
        /// The write.
        after: WriteId,
    },
    /// A message from `node` was lost. Its cause is `Sent`.
    Lost {
        /// The receiver.
        to: Address,
        /// The kind of message.
        kind: u8,
        /// Why.
        why: Loss,
    },
    /// A message from `node` was duplicated.
    Duplicated {
        /// The receiver.
        to: Address,
        /// The kind of message.
        kind: u8,
    },
    /// A message from `node` was corrupted.
    Corrupted {
        /// The receiver.
        to: Address,
        /// The kind of message.
        kind: u8,
        /// How.
        how: CorruptionKind,
        /// Number of bits flipped, or of bytes removed, added or left.
        count: u32,
    },
    /// A message from `node` was misdirected.
    Misdirected {
        /// The receiver.
        to: Address,
        /// The kind of message.
        kind: u8,
        /// The wrong receiver.
        instead: NodeId,
    },
    /// An old message from `node` was sent again. Its cause is `Sent`.
    Replayed {
        /// The receiver.
        to: Address,
        /// The kind of message.
        kind: u8,
    },
    /// A message from `node` was delayed by a fault.
    Delayed {
        /// The receiver.
        to: Address,
        /// The kind of message.
        kind: u8,
        /// The additional delay.
        by_ns: u64,
    },
    /// Someone outside the cluster sent a forged message to `node`.
    Forged {
        /// The apparent sender; the world if that does not exist.
        from: Address,
        /// The apparent kind of message.
        kind: u8,
        /// The kind of forgery.
        like: Forgery,
        /// Its length.
        bytes: u32,
    },
    /// A corrupted or forged message passed all checks of its receiver (`node`).
    Believed {
        /// The sending end of its link.
        from: Address,
        /// The kind of message, as sent.
        kind: u8,
    },
    /// The receiver (`node`) rejected a message.
    Rejected {
        /// The sending end of its link.
        from: Address,
        /// Why.
        why: Rejection,
    },
    /// An entry was appended to a log.
    Appended {
        /// The write to disk.
        write: WriteId,
        /// Its index.
        index: Index,
        /// Its term.
        term: Term,
        /// The chained hash of the log up to this entry.
        #[serde(serialize_with = "hexadecimal")]
        hash: u64,
    },
    /// Entries were removed from the end of a log.
    Truncated {
        /// The write to disk.
        write: WriteId,
        /// The first entry removed.
        from: Index,
    },
    /// A node took a snapshot of its state machine.
    SnapshotTaken {
        /// The last entry applied.
        index: Index,
        /// That entry's term.
        term: Term,
        /// The chained hash of the applied entries.
        #[serde(serialize_with = "hexadecimal")]
        hash: u64,
        /// The hash of the state machine.
        #[serde(serialize_with = "hexadecimal")]
        store: u64,
    },
    /// A snapshot was written to disk, the node's own or the leader's.
    SnapshotWritten {
        /// The write to disk.
        write: WriteId,
        /// The last entry in it.
        index: Index,
        /// That entry's term.
        term: Term,
        /// The chained hash of the log up to there.
        #[serde(serialize_with = "hexadecimal")]
        hash: u64,
        /// Its length.
        bytes: u32,
    },
    /// A log was compacted: its entries up to this one were removed.
    Compacted {
        /// The write to disk.
        write: WriteId,
        /// The last entry removed.
        index: Index,
        /// That entry's term.
        term: Term,
        /// The chained hash of the log up to this entry.
        #[serde(serialize_with = "hexadecimal")]
        hash: u64,
    },
    /// A state machine was replaced by a snapshot: the leader's, or at a start the one on disk.
    Restored {
        /// The last entry in it.
        index: Index,
        /// That entry's term.
        term: Term,
        /// The chained hash in the snapshot.
        #[serde(serialize_with = "hexadecimal")]
        hash: u64,
        /// The hash of the state machine.
        #[serde(serialize_with = "hexadecimal")]
        store: u64,
        /// Whether it is the one on disk.
        at_start: bool,
    },
    /// A term and vote were written to disk.
    HardStateWritten {
        /// The write to disk.
        write: WriteId,
        /// The term.
        term: Term,
        /// The vote in that term.
        vote: Option<NodeId>,
    },
    /// A leader appended an entry for a request.
    Accepted {
        /// The request.
        request: RequestId,
        /// The entry's index.
        index: Index,
        /// The entry's term.
        term: Term,
    },
    /// A request was refused.
    Refused {
        /// The request.
        request: RequestId,
        /// Why.
        reason: Refusal,
    },
    /// A node learned that an entry is committed. There is one record for each index.
    Committed {
        /// The index.
        index: Index,
        /// The entry's term; 0 if the node lacks the entry.
        term: Term,
        /// The chained hash of the node's log up to there.
        #[serde(serialize_with = "hexadecimal")]
        hash: u64,
    },
    /// An entry was applied to the state machine. There is one record for each index.
    Applied {
        /// The index.
        index: Index,
        /// The entry's term.
        term: Term,
        /// The chained hash of the applied entries.
        #[serde(serialize_with = "hexadecimal")]
        hash: u64,
    },
    /// The last applied entry opened a session.
    SessionOpened {
        /// The session.
        session: SessionId,
        /// The session that was dropped for it, which was unused for longest.
        dropped: Option<SessionId>,
    },
    /// The command of the last applied entry was executed. Recorded only if clients may send operations
    /// twice.
    Executed {
        /// The entry's index.
        index: Index,
        /// The client's operation, if it writes.
        operation: Option<OperationId>,
        /// Its number in the session, if it has one.
        command: Option<CommandId>,
    },
    /// The command of the last applied entry had been executed before. It was answered from the session,
    /// without effect.
    Repeated {
        /// The entry's index.
        index: Index,
        /// The command.
        command: CommandId,
    },
    /// The command of the last applied entry was not executed, and its answer is unknown.
    Disowned {
        /// The entry's index.
        index: Index,
        /// The command.
        command: CommandId,
        /// Why.
        why: Disowned,
    },
    /// A node acknowledged a client's request.
    Acknowledged {
        /// The request.
        request: RequestId,
        /// The index of its entry.
        index: Index,
        /// That entry's term.
        term: Term,
    },
    /// A leader asked the other nodes whether it still leads, to answer reads.
    ReadRound {
        /// The number of the round since the last boot.
        round: u64,
        /// Number of reads that wait for it.
        reads: u32,
    },
    /// A node answered a read from its state machine.
    Served {
        /// The request.
        request: RequestId,
        /// The index that had to be applied.
        at: Index,
        /// The last applied index.
        applied: Index,
        /// Why the node may answer.
        right: ReadRight,
    },
    /// A step of a leadership transfer.
    Transfer {
        /// The new leader.
        to: NodeId,
        /// The step.
        step: TransferStep,
    },
    /// The membership in force for a node changed. Up to three records describe it: learners and outgoing
    /// voters, if there are any, and last the voters, with which it takes effect.
    Membership {
        /// The part of the members.
        part: MembersPart,
        /// The index of the entry with this membership; 0 for the initial one.
        index: Index,
        /// The nodes.
        nodes: NodeSet,
    },
    /// The software refused to start from its disk. `Stopped` follows. Not part of the digest.
    BootRefused {
        /// The beginning of its reason.
        message: &'static str,
    },
    /// The software synced one of its own files or folders.
    FilesSynced {
        /// The write.
        write: WriteId,
        /// The size of all that it has synced.
        bytes: u32,
    },
    /// The members that an entry or a snapshot names, in parts like `Membership`. These records follow
    /// `Appended`, and come before `SnapshotWritten` unless that has the initial members. Not part of the
    /// digest.
    MembersWritten {
        /// The part of the members.
        part: MembersPart,
        /// The index of the entry, or the last one in the snapshot.
        index: Index,
        /// The nodes.
        nodes: NodeSet,
        /// Whether it is a snapshot.
        in_snapshot: bool,
    },
    /// A step of a membership change.
    Change {
        /// The change.
        change: Change,
        /// The step.
        step: ChangeStep,
    },
    /// A node's role, term or known leader changed.
    RoleChanged {
        /// The new role.
        role: Role,
        /// The new term.
        term: Term,
        /// The leader of that term, if known.
        leader: Option<NodeId>,
    },

    /// The receiver (`node`) denied a message because its sender has no right to what it asks for.
    Denied {
        /// The sending end of its link.
        from: Address,
        /// The function that it asked for, if known.
        function: Option<Function>,
        /// Why.
        why: Denial,
    },
    /// The receiver (`node`) ignored a late reply that has no meaning for its role. Not part of the digest.
    Stale {
        /// The sender.
        from: Address,
        /// The kind of message.
        kind: u8,
    },

    /// A node refused its vote or pre-vote. Not part of the digest, which has the answer.
    VoteRefused {
        /// The candidate.
        candidate: NodeId,
        /// Whether it was a pre-vote.
        pre_vote: bool,
        /// Why.
        why: VoteRefusal,
    },

    /// A message was not sent because the sender's circuit breaker is not closed, or its send queue is full.
    Shed {
        /// The receiver.
        to: Address,
        /// The kind of message.
        kind: u8,
    },
    /// A circuit breaker changed its state.
    Breaker {
        /// The node whose calls it guards.
        to: Address,
        /// The old state.
        was: BreakerState,
        /// The new state.
        is: BreakerState,
    },
    /// A client may not retry an operation any more.
    Forgone {
        /// The operation.
        operation: OperationId,
        /// Why.
        why: Forgone,
    },

    /// The disk of a node that is down was replaced on purpose, so the node starts a new life.
    DiskReplaced {
        /// The node whose disk was copied; `None` for an empty one.
        copy_of: Option<NodeId>,
    },

    // ---- only if the plan asks about them, and not part of the digest ----
    /// A node entered a state, or left it.
    StateChanged {
        /// The state.
        state: NodeState,
        /// Whether the node is in it.
        holds: bool,
    },
    /// A leader began to send a snapshot.
    SnapshotSent {
        /// The follower.
        to: NodeId,
    },

    // ---- end of the run ----
    /// The final state of a node.
    FinalNode {
        /// The hash of its log.
        #[serde(serialize_with = "hexadecimal")]
        log: u64,
        /// The hash of its hard state.
        #[serde(serialize_with = "hexadecimal")]
        hard_state: u64,
        /// The hash of its state machine.
        #[serde(serialize_with = "hexadecimal")]
        store: u64,
    },
    /// The positions of all random streams of links, disks, replicas and clients.
    FinalStreams {
        /// The hash of the positions.
        #[serde(serialize_with = "hexadecimal")]
        positions: u64,
    },
}
