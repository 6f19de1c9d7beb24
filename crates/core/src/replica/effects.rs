//! What a replica wants done, as data.

use super::{Change, ChangeStep, HardState, Refusal, Status, Topic, VoteRefusal};
use crate::ids::{Index, NodeId, RequestId, Term, WriteId};
use crate::time::LocalTime;
use serde::Serialize;

/// A range of bytes in the buffer of [`Effects`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Bytes {
    start: u32,
    end: u32,
}

impl Bytes {
    /// The number of bytes.
    pub const fn len(self) -> usize {
        (self.end - self.start) as usize
    }
    /// Whether there are none.
    pub const fn is_empty(self) -> bool {
        self.start == self.end
    }
}

/// What a replica wants done.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Effect {
    /// Send a message. Sends of the same step may share their payload.
    Send {
        /// The receiver.
        to: NodeId,
        /// The implementation's own number for this kind of message.
        kind: u8,
        /// The message, encoded.
        payload: Bytes,
        /// The write that must be durable first.
        after: Option<WriteId>,
    },
    /// Write to disk. Ids rise by one.
    Persist {
        /// The id by which [`Input::Persisted`](super::Input::Persisted) will report it.
        id: WriteId,
        /// What to write.
        write: Write,
    },
    /// The request is now this entry of the leader's log.
    Accepted {
        /// The request.
        request: RequestId,
        /// The entry's index.
        index: Index,
        /// The entry's term.
        term: Term,
    },
    /// Apply these committed entries to the state machine. After each start every index comes exactly once.
    Apply {
        /// The index of the first of them.
        first: Index,
        /// The entries in wire form.
        entries: Bytes,
    },
    /// Save the contents of the state machine as of entry `at`, and return them as
    /// [`Input::SnapshotTaken`](super::Input::SnapshotTaken). Comes right after that entry was applied.
    TakeSnapshot {
        /// The last entry applied.
        at: Index,
    },
    /// Replace the contents of the state machine. Everything up to this index is committed and won't be
    /// applied one by one. Later entries follow.
    RestoreSnapshot {
        /// The last entry that the snapshot covers.
        index: Index,
        /// That entry's term.
        term: Term,
        /// The contents, as another node's host saved them.
        data: Bytes,
    },
    /// Refuse the request. It will have no effect.
    Refuse {
        /// The request.
        request: RequestId,
        /// Why.
        reason: Refusal,
    },
    /// Answer the read from the state machine, once the entry `at` is applied.
    Serve {
        /// The request.
        request: RequestId,
        /// The entry that has to be applied.
        at: Index,
        /// Why the answer is up to date.
        right: ReadRight,
    },
    /// For information: a leader begins to send a snapshot.
    SnapshotSent {
        /// The follower.
        to: NodeId,
    },
    /// For information: a leader asks all others whether it still leads, for the sake of reads.
    ReadRound {
        /// The number of the round, which rises until the server restarts.
        round: u64,
        /// The number of reads that wait for it.
        reads: u32,
    },
    /// For information: a vote or pre-vote is refused. If there is a message that says so, it is an effect of
    /// its own.
    VoteRefused {
        /// The candidate.
        candidate: NodeId,
        /// Whether it was a pre-vote (Raft thesis, section 9.6).
        pre_vote: bool,
        /// Why.
        why: VoteRefusal,
    },
    /// For information: the progress of a leadership transfer.
    Transfer {
        /// The new leader.
        to: NodeId,
        /// The step that it has reached.
        step: TransferStep,
    },
    /// For information: these members are in force for this replica. An entry that names them has joined its
    /// log, or one that named others was removed (Raft thesis, section 4.1). With
    /// [`Changes::count_once_applied`](super::Changes::count_once_applied) the entry was applied.
    Membership {
        /// The entry that names them; 0 for the initial ones.
        index: Index,
        /// The members in wire form.
        members: Bytes,
    },
    /// The implementation has panicked and takes no more steps: its process ends. Reported only by guards
    /// around other people's software.
    Panicked {
        /// The message of the panic.
        message: Bytes,
    },
    /// For information: the progress of a membership change.
    Change {
        /// The change.
        change: Change,
        /// The step that it has reached.
        step: ChangeStep,
    },
}

/// Why a read may be answered.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub enum ReadRight {
    /// A quorum has confirmed the leader after the read had arrived.
    Index,
    /// The leader holds a lease.
    Lease,
    /// The leader has told a follower the read index.
    Follower,
    /// For no reason: the answer may be out of date.
    Local,
}

/// The steps of a leadership transfer (Raft thesis, section 3.10).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub enum TransferStep {
    /// The leader accepts no more commands, and brings the new leader up to date.
    Begun,
    /// The new leader has all entries, and is asked to campaign at once.
    Asked,
    /// An election timeout has passed and the old leader still leads. It accepts commands again.
    Aborted,
    /// It was not begun.
    Refused(NoTransfer),
}

/// Why a leadership transfer was not begun.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub enum NoTransfer {
    /// The server does not lead.
    NotLeader,
    /// The server is down.
    Down,
    /// Another transfer is under way.
    HandingOver,
    /// The target already leads.
    Leads,
    /// The target is no voter, so it can't be elected.
    NoVoter,
    /// The imitated system has no call for this request.
    NoSuchCall,
    /// The imitated system finds the target down or behind.
    NotReady,
}

/// A change of what is on disk.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Write {
    /// A new term or vote.
    HardState(HardState),
    /// Entries at the end of the log, in wire form.
    Append {
        /// The index of the first of them.
        first: Index,
        /// The entries in wire form.
        entries: Bytes,
    },
    /// Remove this entry and all after it.
    TruncateFrom(Index),
    /// A snapshot that replaces the previous one. If the log has no entry of this index and term, it is
    /// replaced too: it becomes empty and begins after the snapshot (figure 13). So log and snapshot on disk
    /// always fit together.
    Snapshot {
        /// The last entry that it covers.
        index: Index,
        /// That entry's term.
        term: Term,
        /// The membership as of that entry, as [`Membership::encode`](super::Membership::encode) writes it.
        membership: Bytes,
        /// The contents of the state machine.
        data: Bytes,
    },
    /// Remove the entries up to and including this one, which becomes the log's base.
    CompactTo(Index),
    /// The software's own files, in a form of its choice. They replace the previous ones, and come back with
    /// [`Boot::files`](super::Boot::files).
    Files(Bytes),
}

/// The buffer that a step fills. It is reused, so that steps allocate nothing in the long run.
#[derive(Clone, Debug, Default)]
pub struct Effects {
    list: Vec<Effect>,
    notes: Vec<(Topic, Bytes)>,
    bytes: Vec<u8>,
    commit: Option<Index>,
    pub(crate) is_blocked: bool,
    /// When the replica wants [`Input::Wake`](super::Input::Wake); `None` for never. Kept from step to step.
    pub deadline: Option<LocalTime>,
    /// The state of the replica. Kept from step to step.
    pub status: Status,
}

impl Effects {
    /// Adds an effect.
    #[inline]
    pub fn push(&mut self, effect: Effect) {
        self.list.push(effect);
    }

    /// Copies `content` into the buffer, for use in an effect.
    #[inline]
    pub fn bytes(&mut self, content: &[u8]) -> Bytes {
        self.write(|buffer| buffer.extend_from_slice(content))
    }

    /// Lets `fill` append bytes to the buffer, for use in an effect.
    ///
    /// # Panics
    /// If the effects of one step exceed 4 GiB.
    #[inline]
    pub fn write(&mut self, fill: impl FnOnce(&mut Vec<u8>)) -> Bytes {
        let start = u32::try_from(self.bytes.len()).expect("the effects of a step stay below 4 GiB");
        fill(&mut self.bytes);
        let end = u32::try_from(self.bytes.len()).expect("the effects of a step stay below 4 GiB");
        Bytes { start, end }
    }

    /// The bytes that an effect refers to.
    #[inline]
    pub fn get(&self, bytes: Bytes) -> &[u8] {
        &self.bytes[bytes.start as usize..bytes.end as usize]
    }

    /// Has the disk keep the commit index, for [`Boot::commit`](super::Boot::commit). This causes no flush:
    /// after a crash the disk may have the index of an earlier step.
    pub fn keep_commit(&mut self, commit: Index) {
        self.commit = Some(commit);
    }

    /// The commit index that the disk has to keep, if this step has a new one.
    pub fn kept_commit(&self) -> Option<Index> {
        self.commit
    }

    /// Says whether the replica is in a call that blocks, such as a sync. Messages then wait outside, unless
    /// the node has a `cpu` with an inbox. Other inputs still come. Kept from step to step.
    pub fn set_blocked(&mut self, is_blocked: bool) {
        self.is_blocked = is_blocked;
    }

    /// Adds a note for observers. They get it after the effects of the step. It is no part of the digest.
    #[inline]
    pub fn note(&mut self, topic: Topic, text: &[u8]) {
        let text = self.bytes(text);
        self.notes.push((topic, text));
    }

    /// The notes, in order.
    #[inline]
    pub fn notes(&self) -> &[(Topic, Bytes)] {
        &self.notes
    }

    /// The effects, in order.
    pub fn list(&self) -> &[Effect] {
        &self.list
    }

    /// Removes the effects, the notes and their bytes. Keeps the deadline, the status and the allocated
    /// memory.
    #[inline]
    pub fn clear(&mut self) {
        self.list.clear();
        self.notes.clear();
        self.bytes.clear();
        self.commit = None;
    }
}
