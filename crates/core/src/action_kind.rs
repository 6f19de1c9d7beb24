//! The kinds of faults, as plans, records and reports share them.

use serde::Serialize;

/// How a fault acts over time.
#[derive(Clone, Copy)]
enum Course {
    /// It acts until it ends.
    Lasting,
    /// Its nodes are down until it ends.
    Down,
    /// It does everything when it begins.
    Instant,
    /// It asks for a membership change when it begins.
    Change,
}

impl ActionKind {
    /// Whether its nodes are down until it ends.
    pub const fn takes_down(self) -> bool {
        matches!(self.course(), Course::Down)
    }

    /// Whether it does everything when it begins, so that its length does not matter.
    pub const fn is_done_at_once(self) -> bool {
        matches!(self.course(), Course::Instant | Course::Change)
    }

    /// Whether it asks for a membership change.
    pub const fn changes_members(self) -> bool {
        matches!(self.course(), Course::Change)
    }
}

/// The table of kinds of faults: number in the digest, name in records, noun for one such fault, and its
/// course.
macro_rules! kinds {
    ($($(#[$about:meta])* $kind:ident = $number:literal, $name:literal, $noun:literal, $course:ident;)*) => {
        /// The kinds of faults. Flapping links count as partitions.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
        #[serde(rename_all = "snake_case")]
        pub enum ActionKind {
            $($(#[$about])* $kind = $number,)*
        }

        impl ActionKind {
            /// All of them.
            pub const ALL: &[Self] = &[$(Self::$kind),*];

            /// Its name in records.
            pub const fn name(self) -> &'static str {
                match self {
                    $(Self::$kind => $name,)*
                }
            }

            /// A noun for one such fault.
            pub const fn noun(self) -> &'static str {
                match self {
                    $(Self::$kind => $noun,)*
                }
            }

            const fn course(self) -> Course {
                match self {
                    $(Self::$kind => Course::$course,)*
                }
            }
        }
    };
}

kinds! {
    /// Links lose all messages.
    Partition = 0, "partition", "partition", Lasting;
    /// Links hold all messages back.
    Clog = 1, "clog", "clog", Lasting;
    /// Nodes crash.
    Crash = 2, "crash", "crash", Down;
    /// Nodes crash and lose their disks.
    Wipe = 3, "wipe", "wipe", Down;
    /// Processes are paused.
    Pause = 4, "pause", "pause", Lasting;
    /// The leader is asked for a leadership transfer.
    Transfer = 5, "transfer", "transfer", Instant;
    /// The leader is asked to add a learner.
    AddLearner = 6, "add-learner", "membership change", Change;
    /// The leader is asked to promote a learner.
    Promote = 7, "promote", "membership change", Change;
    /// The leader is asked to remove a member.
    Remove = 8, "remove", "membership change", Change;
    /// The leader is asked to replace a voter.
    Replace = 9, "replace", "membership change", Change;
    /// Nodes receive nothing.
    Deaf = 10, "deaf", "deaf node", Lasting;
    /// Nothing that nodes send arrives.
    Mute = 11, "mute", "mute node", Lasting;
    /// Disks finish no flush.
    DiskStall = 40, "disk-stall", "stalled disk", Lasting;
    /// Disks are full.
    DiskFull = 41, "disk-full", "full disk", Lasting;
    /// Disks report flushes as done that are not.
    LoseFlush = 42, "lose-flush", "lying disk", Lasting;
    /// One bit flips on each disk.
    Rot = 43, "rot", "rotten disk", Instant;
    /// Wall clocks are wrong for a while.
    Skew = 50, "skew", "wrong clock", Lasting;
    /// Clocks run too fast or too slow.
    Drift = 51, "drift", "drifting clock", Lasting;
    /// Nodes receive no messages of one kind of traffic.
    Starve = 60, "starve", "starved node", Lasting;
    /// Wall clocks are set forward or back.
    Step = 52, "step", "wrong clock", Instant;
    /// Links lose some messages.
    Lose = 13, "lose", "loss", Lasting;
    /// Links duplicate some messages.
    Duplicate = 14, "duplicate", "duplication", Lasting;
    /// Links delay messages.
    Delay = 15, "delay", "delay", Lasting;
    /// Links corrupt some messages.
    Corrupt = 30, "corrupt", "corruption", Lasting;
    /// Links deliver some messages to the wrong node.
    Misdirect = 31, "misdirect", "misdirection", Lasting;
    /// Links deliver old messages again.
    Replay = 32, "replay", "replay", Lasting;
    /// Forged messages arrive.
    Forge = 33, "forge", "forgery", Lasting;
    /// Nodes are slow.
    Slow = 20, "slow", "slow host", Lasting;
    /// Nodes get many requests from outside.
    Flood = 21, "flood", "flood", Lasting;
    /// Flushes take longer.
    SlowDisk = 44, "slow-disk", "slow disk", Lasting;
    /// State machines hang.
    ApplyStall = 45, "apply-stall", "stalled state machine", Lasting;
    /// Nodes crash, lose their disks and take part again.
    Amnesia = 46, "amnesia", "emptied disk", Down;
    /// Nodes crash and boot from old copies of their disks.
    Restore = 47, "restore", "restored disk", Down;
    /// The leader is asked to add a voter at once.
    AddVoter = 16, "add-voter", "membership change", Change;
    /// The leader is asked to demote a voter.
    Demote = 17, "demote", "membership change", Change;
    /// The leader is asked for other voters.
    SetVoters = 18, "set-voters", "membership change", Change;
    /// Nodes shut down cleanly.
    Stop = 70, "stop", "stop", Down;
    /// Nodes restart as the only members.
    ForceVoters = 71, "force-voters", "forced membership", Instant;
    /// Nodes keep running but store no entries.
    WriteErrors = 72, "write-errors", "failing disk", Lasting;
    /// Nodes have addresses that the others don't know.
    NewAddress = 73, "new-address", "address change", Lasting;
    /// State machines take time for their work.
    SlowStateMachine = 74, "slow-state-machine", "slow state machine", Lasting;
    /// Nodes refuse the commands of clients.
    QuotaAlarm = 75, "quota-alarm", "quota alarm", Lasting;
    /// Nodes have another cluster id than their peers.
    NewClusterId = 76, "new-cluster-id", "cluster id mismatch", Lasting;
    /// The operator's requests go to one node.
    OperatorAt = 77, "operator-at", "operator's endpoint", Lasting;
    /// Nodes lose their disks and wait to join.
    Reinstall = 78, "reinstall", "reinstalled node", Down;
    /// Nodes boot from a copy of another node's disk.
    CopyDisk = 79, "copy-disk", "copied disk", Down;
    /// Nodes receive no long messages.
    SizeLimit = 80, "size-limit", "size limit", Lasting;
    /// Nodes have other settings of Raft.
    Configure = 81, "configure", "setting change", Lasting;
    /// Nodes do nothing but heartbeats.
    Hang = 82, "hang", "hung node", Lasting;
    /// State machines drop writes.
    Diverge = 83, "diverge", "diverging state machine", Lasting;
    /// Nodes boot without the tails of their logs.
    TruncateLog = 84, "truncate-log", "truncated log", Down;
    /// Leaders resign without a successor.
    StepDown = 85, "step-down", "resignation", Instant;
    /// Election timers run out at once.
    Campaign = 86, "campaign", "forced election", Instant;
    /// Nodes take snapshots at once.
    TakeSnapshot = 87, "take-snapshot", "forced snapshot", Instant;
}
