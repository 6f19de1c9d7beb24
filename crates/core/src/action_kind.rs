//! The kinds of faults, as plans, records and reports share them, and what each kind does.
//!
//! Code that depends on the effect of a fault asks the table here instead of listing kinds. That way, faults
//! with the same effect are treated alike.

use serde::Serialize;

/// How a fault acts over time.
#[derive(Clone, Copy)]
enum Persistence {
    /// It acts until it ends.
    Lasting,
    /// Its nodes are down until it ends.
    Down,
    /// It does everything when it begins.
    Instant,
    /// It asks for a membership change when it begins.
    Change,
}

/// The part of a cluster that a fault hinders directly.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Hindered {
    /// Messages don't reach their receivers intact.
    Delivery,
    /// Messages arrive late, or additional ones arrive.
    Traffic,
    /// The process does not run.
    Process,
    /// The process runs, but handles only heartbeats.
    MainLoop,
    /// The host has too little processor time for its messages.
    Processor,
    /// Writes to the disk are slow, hang or fail.
    Disk,
    /// Committed entries are applied late, or not at all.
    StateMachine,
    /// The clock is wrong.
    Clock,
    /// The commands of clients are refused.
    Commands,
    /// An operator makes a node give up or seek the leadership.
    Role,
    /// The members change.
    Membership,
    /// Nothing is held up, or that depends on the fault's parameters.
    Nothing,
}

/// The state in which a fault leaves the data of its nodes, even after it has ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum DataLeft {
    /// The node has all that it acknowledged.
    Intact,
    /// The disk is blank or unreadable, so the node may never vote again.
    LostDisk,
    /// The node restarts under its old ID, but may lack entries that it acknowledged.
    LostEntries,
    /// Acknowledged entries are not durable, so a crash loses them.
    Unflushed,
    /// The state machine does not match the log.
    WrongState,
}

/// Why a fault happens.
#[derive(Clone, Copy)]
enum Occasion {
    /// An operator stops a healthy node, or directs the leadership or the membership.
    Planned,
    /// It befalls a node or a link, if only through an operator's mistake.
    Mishap,
}

impl ActionKind {
    /// Whether its nodes are down until it ends.
    pub const fn takes_down(self) -> bool {
        matches!(self.persistence(), Persistence::Down)
    }

    /// Whether it does everything when it begins, so that its length does not matter.
    pub const fn is_done_at_once(self) -> bool {
        matches!(self.persistence(), Persistence::Instant | Persistence::Change)
    }

    /// Whether it asks for a membership change.
    pub const fn changes_members(self) -> bool {
        matches!(self.persistence(), Persistence::Change)
    }

    /// Whether its nodes may have lost or damaged data after it has ended.
    pub const fn leaves_damage(self) -> bool {
        !matches!(self.leaves(), DataLeft::Intact)
    }

    /// Whether it destroys disks, so that its nodes may never vote again.
    pub const fn takes_disks(self) -> bool {
        matches!(self.leaves(), DataLeft::LostDisk)
    }

    /// Whether it is an operator's planned work on a healthy node.
    pub const fn is_planned(self) -> bool {
        matches!(self.occasion(), Occasion::Planned)
    }

    /// Whether it may end a process. A full disk does so at the next write, and forced voters restart.
    pub const fn ends_processes(self) -> bool {
        self.takes_down() || matches!(self, Self::DiskFull | Self::ForceVoters)
    }

    /// Whether its nodes keep running, but refuse the commands of clients.
    pub const fn refuses_commands(self) -> bool {
        matches!(self.hinders(), Hindered::Commands) || matches!(self, Self::WriteErrors)
    }

    /// Whether it makes messages with contents that no node or client has sent.
    pub const fn falsifies_messages(self) -> bool {
        matches!(self, Self::Corrupt | Self::Forge)
    }
}

/// The table of kinds of faults: number in the digest, name in records, noun for one such fault, how long it
/// acts, the part that it hinders, the data that it leaves, and its occasion.
macro_rules! kinds {
    ($(
        $(#[$about:meta])*
        $kind:ident = $number:literal, $name:literal, $noun:literal,
        $persistence:ident, $hinders:ident, $leaves:ident, $occasion:ident;
    )*) => {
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

            /// The part of the cluster that it hinders directly.
            pub const fn hinders(self) -> Hindered {
                match self {
                    $(Self::$kind => Hindered::$hinders,)*
                }
            }

            /// The state in which it leaves the data of its nodes.
            pub const fn leaves(self) -> DataLeft {
                match self {
                    $(Self::$kind => DataLeft::$leaves,)*
                }
            }

            const fn occasion(self) -> Occasion {
                match self {
                    $(Self::$kind => Occasion::$occasion,)*
                }
            }

            const fn persistence(self) -> Persistence {
                match self {
                    $(Self::$kind => Persistence::$persistence,)*
                }
            }
        }
    };
}

kinds! {
    /// Links lose all messages.
    Partition = 0, "partition", "partition", Lasting, Delivery, Intact, Mishap;
    /// Links hold all messages back.
    Clog = 1, "clog", "clog", Lasting, Delivery, Intact, Mishap;
    /// Nodes crash.
    Crash = 2, "crash", "crash", Down, Process, Intact, Mishap;
    /// Nodes crash and lose their disks.
    Wipe = 3, "wipe", "wipe", Down, Process, LostDisk, Mishap;
    /// Processes are paused.
    Pause = 4, "pause", "pause", Lasting, Process, Intact, Mishap;
    /// The leader is asked for a leadership transfer.
    Transfer = 5, "transfer", "transfer", Instant, Role, Intact, Planned;
    /// The leader is asked to add a learner.
    AddLearner = 6, "add-learner", "membership change", Change, Membership, Intact, Planned;
    /// The leader is asked to promote a learner.
    Promote = 7, "promote", "membership change", Change, Membership, Intact, Planned;
    /// The leader is asked to remove a member.
    Remove = 8, "remove", "membership change", Change, Membership, Intact, Planned;
    /// The leader is asked to replace a voter.
    Replace = 9, "replace", "membership change", Change, Membership, Intact, Planned;
    /// Nodes receive nothing.
    Deaf = 10, "deaf", "deaf node", Lasting, Delivery, Intact, Mishap;
    /// Nothing that nodes send arrives.
    Mute = 11, "mute", "mute node", Lasting, Delivery, Intact, Mishap;
    /// Disks finish no flush.
    DiskStall = 40, "disk-stall", "stalled disk", Lasting, Disk, Intact, Mishap;
    /// Disks are full.
    DiskFull = 41, "disk-full", "full disk", Lasting, Disk, Intact, Mishap;
    /// Disks report flushes as done that are not.
    LoseFlush = 42, "lose-flush", "lying disk", Lasting, Nothing, Unflushed, Mishap;
    /// One bit flips on each disk.
    Rot = 43, "rot", "rotten disk", Instant, Nothing, LostDisk, Mishap;
    /// Wall clocks are wrong for a while.
    Skew = 50, "skew", "wrong clock", Lasting, Clock, Intact, Mishap;
    /// Clocks run too fast or too slow.
    Drift = 51, "drift", "drifting clock", Lasting, Clock, Intact, Mishap;
    /// Nodes receive no messages of one kind of traffic.
    Starve = 60, "starve", "starved node", Lasting, Delivery, Intact, Mishap;
    /// Wall clocks are set forward or back.
    Step = 52, "step", "wrong clock", Instant, Clock, Intact, Mishap;
    /// Links lose some messages.
    Lose = 13, "lose", "loss", Lasting, Delivery, Intact, Mishap;
    /// Links duplicate some messages.
    Duplicate = 14, "duplicate", "duplication", Lasting, Traffic, Intact, Mishap;
    /// Links delay messages.
    Delay = 15, "delay", "delay", Lasting, Traffic, Intact, Mishap;
    /// Links corrupt some messages.
    Corrupt = 30, "corrupt", "corruption", Lasting, Delivery, Intact, Mishap;
    /// Links deliver some messages to the wrong node.
    Misdirect = 31, "misdirect", "misdirection", Lasting, Delivery, Intact, Mishap;
    /// Links deliver old messages again.
    Replay = 32, "replay", "replay", Lasting, Traffic, Intact, Mishap;
    /// Forged messages arrive.
    Forge = 33, "forge", "forgery", Lasting, Traffic, Intact, Mishap;
    /// Nodes are slow.
    Slow = 20, "slow", "slow host", Lasting, Processor, Intact, Mishap;
    /// Nodes get many requests from outside.
    Flood = 21, "flood", "flood", Lasting, Processor, Intact, Mishap;
    /// Flushes take longer.
    SlowDisk = 44, "slow-disk", "slow disk", Lasting, Disk, Intact, Mishap;
    /// State machines hang.
    ApplyStall = 45, "apply-stall", "stalled state machine", Lasting, StateMachine, Intact, Mishap;
    /// Nodes crash, lose their disks and take part again.
    Amnesia = 46, "amnesia", "emptied disk", Down, Process, LostEntries, Mishap;
    /// Nodes crash and boot from old copies of their disks.
    Restore = 47, "restore", "restored disk", Down, Process, LostEntries, Mishap;
    /// The leader is asked to add a voter at once.
    AddVoter = 16, "add-voter", "membership change", Change, Membership, Intact, Planned;
    /// The leader is asked to demote a voter.
    Demote = 17, "demote", "membership change", Change, Membership, Intact, Planned;
    /// The leader is asked for other voters.
    SetVoters = 18, "set-voters", "membership change", Change, Membership, Intact, Planned;
    /// Nodes shut down cleanly.
    Stop = 70, "stop", "stop", Down, Process, Intact, Planned;
    /// Nodes restart as the only members.
    ForceVoters = 71, "force-voters", "forced membership", Instant, Membership, Intact, Planned;
    /// Nodes keep running but store no entries.
    WriteErrors = 72, "write-errors", "failing disk", Lasting, Disk, Intact, Mishap;
    /// Nodes have addresses that the others don't know.
    NewAddress = 73, "new-address", "address change", Lasting, Delivery, Intact, Mishap;
    /// State machines take time for their work.
    SlowStateMachine = 74, "slow-state-machine", "slow state machine", Lasting, StateMachine, Intact, Mishap;
    /// Nodes refuse the commands of clients.
    QuotaAlarm = 75, "quota-alarm", "quota alarm", Lasting, Commands, Intact, Mishap;
    /// Nodes have another cluster id than their peers.
    NewClusterId = 76, "new-cluster-id", "cluster id mismatch", Lasting, Delivery, Intact, Mishap;
    /// The operator's requests go to one node.
    OperatorAt = 77, "operator-at", "operator's endpoint", Lasting, Nothing, Intact, Planned;
    /// Nodes lose their disks and wait to join.
    Reinstall = 78, "reinstall", "reinstalled node", Down, Process, LostEntries, Mishap;
    /// Nodes boot from a copy of another node's disk.
    CopyDisk = 79, "copy-disk", "copied disk", Down, Process, LostEntries, Mishap;
    /// Nodes receive no long messages.
    SizeLimit = 80, "size-limit", "size limit", Lasting, Delivery, Intact, Mishap;
    /// Nodes have other settings of Raft.
    Configure = 81, "configure", "setting change", Lasting, Nothing, Intact, Mishap;
    /// Nodes do nothing but heartbeats.
    Hang = 82, "hang", "hung node", Lasting, MainLoop, Intact, Mishap;
    /// State machines drop writes.
    Diverge = 83, "diverge", "diverging state machine", Lasting, Nothing, WrongState, Mishap;
    /// Nodes boot without the tails of their logs.
    TruncateLog = 84, "truncate-log", "truncated log", Down, Process, LostEntries, Mishap;
    /// Leaders resign without a successor.
    StepDown = 85, "step-down", "resignation", Instant, Role, Intact, Planned;
    /// Election timers run out at once.
    Campaign = 86, "campaign", "forced election", Instant, Role, Intact, Planned;
    /// Nodes take snapshots at once.
    TakeSnapshot = 87, "take-snapshot", "forced snapshot", Instant, Nothing, Intact, Mishap;
}
