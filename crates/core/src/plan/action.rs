//! What a fault does, and to which nodes or links.

use super::frame_faults::{Corruption, FrameFault};
use super::targets::{Shape, Target};
use super::tuning::Tuning;
use crate::action_kind::ActionKind;
use crate::ids::{NodeId, NodeSet};
use crate::replica::{DiskPart, StateCosts, Traffic};
use crate::rng::{Distribution, Rate};
use crate::time::{Duration, Time};

/// What a fault does.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Action {
    /// Links lose all messages.
    Partition(Shape),
    /// Links hold all messages back until the fault ends.
    Clog(Shape),
    /// Links lose some messages at random, in addition to their usual loss.
    Lose {
        /// The links.
        links: Shape,
        /// The probability for each message.
        rate: Rate,
    },
    /// Links duplicate some messages.
    Duplicate {
        /// The links.
        links: Shape,
        /// The probability for each message.
        rate: Rate,
    },
    /// Links delay all messages.
    Delay {
        /// The links.
        links: Shape,
        /// The additional delay.
        by: Distribution,
    },
    /// The same links are cut and healed again and again.
    Flap {
        /// The links, whose targets are bound once when the fault begins.
        shape: Shape,
        /// The length of each cut; above 0.
        down: Distribution,
        /// The time between two cuts; above 0.
        up: Distribution,
    },
    /// Nodes lose power, and with it their memory and unflushed writes. They boot when the fault ends.
    Crash(Target),
    /// Like `Crash`, and the nodes also lose their disks. They boot with blank ones.
    Wipe(Target),
    /// Nodes receive nothing from other nodes and clients.
    Deaf(Target),
    /// Nothing that the nodes send arrives.
    Mute(Target),
    /// Disks accept writes but finish no flush until the fault ends.
    DiskStall(Target),
    /// Disks are full: a write fails and stops the node. It boots when the fault ends.
    DiskFull(Target),
    /// Disks report flushes as done although a crash still loses the writes. The first flush after the fault
    /// makes all of them durable.
    LoseFlush(Target),
    /// One durable bit flips on each disk. This is not undone at the end.
    Rot(Target),
    /// Clocks run too fast, or too slow if negative. They never go back.
    Drift {
        /// The nodes.
        nodes: Target,
        /// Parts per million, above -1,000,000. Several faults add up.
        ppm: i32,
    },
    /// Nodes receive no messages of one kind of traffic.
    Starve {
        /// The kind.
        kind: Traffic,
        /// The nodes.
        to: Target,
    },
    /// Wall clocks are set forward, or back if negative, until the fault ends. Timers use another clock.
    Skew {
        /// The nodes.
        nodes: Target,
        /// Nanoseconds.
        ahead_ns: i64,
    },
    /// Like `Skew`, but not undone at the end.
    Step {
        /// The nodes.
        nodes: Target,
        /// Nanoseconds.
        ahead_ns: i64,
    },
    /// Processes are paused: messages wait, and timers fire late.
    Pause(Target),
    /// Nodes are slow: each message costs them more.
    Slow {
        /// The nodes.
        target: Target,
        /// The factor in thousandths, at least 1,000.
        permille: u32,
    },
    /// Nodes get many requests from outside, for whose answers nobody waits.
    Flood {
        /// The nodes.
        target: Target,
        /// The mean time between two requests to a node; above 0.
        mean: Duration,
        /// The length of the value that each request writes, at least 8 bytes.
        bytes: u32,
    },
    /// Asks the leader to transfer leadership to this node. This and the next four wait for a leader, and are
    /// not undone at the end.
    Transfer(Target),
    /// Asks the leader to add this node as a learner.
    AddLearner(Target),
    /// Asks the leader to make this learner a voter once it has caught up.
    Promote(Target),
    /// Asks the leader to remove this node.
    Remove(Target),
    /// Asks the leader to replace a voter by another node.
    Replace {
        /// The voter.
        old: Target,
        /// The other node.
        new: NodeId,
    },
    /// Links corrupt some messages.
    Corrupt {
        /// The links.
        links: Shape,
        /// The probability for each message.
        rate: Rate,
        /// The kind of corruption.
        kind: Corruption,
        /// Whether all links between nodes and clients do so too.
        clients: bool,
    },
    /// Links deliver some messages to the wrong node.
    Misdirect {
        /// The links.
        links: Shape,
        /// The probability for each message.
        rate: Rate,
    },
    /// With some messages an old one of the same link arrives again.
    Replay {
        /// The links.
        links: Shape,
        /// The probability for each message.
        rate: Rate,
    },
    /// Someone outside the cluster sends forged messages to nodes.
    Forge {
        /// The nodes.
        to: Target,
        /// The mean time between two messages to a node; above 0.
        mean: Duration,
    },
    /// Flushes that begin during the fault have another latency. Of several such faults the slowest counts.
    SlowDisk {
        /// The nodes.
        target: Target,
        /// The latency.
        flush: Distribution,
    },
    /// State machines hang: they apply nothing, answer no read and receive no snapshot. Raft goes on.
    ApplyStall(Target),
    /// Like `Wipe`, but the nodes boot with the initial membership and take part again.
    Amnesia(Target),
    /// Like `Crash`, and the nodes boot from old copies of their disks.
    Restore {
        /// The nodes.
        target: Target,
        /// When the copies are made. Before that time the fault waits.
        copy_at: Time,
    },
    /// Asks the leader to make this node a voter at once.
    AddVoter(Target),
    /// Asks the leader to make this voter a learner.
    Demote(Target),
    /// Asks the leader to make these nodes the voters, and to remove all other voters.
    SetVoters(Target),
    /// Nodes flush their disks and shut down. They boot when the fault ends.
    Stop {
        /// The nodes.
        target: Target,
        /// Whether a leader first transfers its leadership, for at most its minimum election timeout.
        hand_over: bool,
    },
    /// Nodes restart as the only members, without asking a leader. Those that are down do so at their next
    /// boot.
    ForceVoters(Target),
    /// Nodes keep running, but store no commands of clients, and no entries or snapshots of leaders.
    WriteErrors(Target),
    /// Nodes have addresses that the others don't know: they get only answers from them.
    NewAddress(Target),
    /// State machines take time for their work. Of several such faults the slowest counts.
    SlowStateMachine {
        /// The nodes.
        target: Target,
        /// The times.
        costs: StateCosts,
    },
    /// Nodes refuse the commands of clients. Replication goes on.
    QuotaAlarm(Target),
    /// Nodes share another cluster id: no message passes between them and the other nodes.
    NewClusterId(Target),
    /// Membership changes and transfers are asked of this node instead of the leader.
    OperatorAt(Target),
    /// Like `Amnesia`, but the nodes don't campaign until they have been sent entries.
    Reinstall(Target),
    /// Like `Crash`, and the nodes boot from a copy of another node's disk.
    CopyDisk {
        /// The node whose disk is copied when the fault begins.
        from: NodeId,
        /// The nodes that get the copy.
        to: Target,
    },
    /// Nodes receive no long messages.
    SizeLimit {
        /// The nodes.
        to: Target,
        /// The greatest length that arrives.
        bytes: u32,
    },
    /// Nodes have other settings of Raft, also after a restart. Of several values for one setting the latest
    /// counts.
    Configure {
        /// The nodes.
        target: Target,
        /// The settings.
        raft: Box<Tuning>,
    },
    /// Nodes receive only heartbeats and answers, and don't campaign.
    Hang(Target),
    /// State machines silently drop the writes that they apply.
    Diverge(Target),
    /// Like `Rot`, in one part of each disk. The fault waits until one of the disks has that part.
    RotIn {
        /// The nodes.
        target: Target,
        /// The part.
        part: DiskPart,
    },
    /// Like `Stop`, and the logs lose their tails: a torn write, and all entries from the first damaged one
    /// on.
    TruncateLog {
        /// The nodes.
        target: Target,
        /// The least number of entries to remove, as far as no snapshot covers them.
        entries: u32,
    },
    /// Like `Pause`, and the nodes' clocks stand still.
    Suspend(Target),
    /// Like `NewAddress`, for some of the other nodes only.
    StaleAddress {
        /// The nodes that have moved.
        of: Target,
        /// The nodes that can't call them.
        callers: NodeSet,
    },
    /// Leaders become followers, without a successor.
    StepDown(Target),
    /// The election timers of nodes run out at once.
    Campaign(Target),
    /// Nodes take a snapshot and compact their logs.
    TakeSnapshot(Target),
}

/// What an action hits.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Hits<Links, Nodes> {
    /// Links.
    Links(Links),
    /// Nodes, or the node that a request to the leader is about.
    Nodes(Nodes),
}

/// Which runs may have an action.
enum Usage {
    /// Also random runs, which have to know how soon a cluster recovers from it.
    Drawn,
    /// Only those of scenarios.
    Scripted,
}

/// The table of actions: the kind of each, the field that says what it hits, and its [`Usage`].
macro_rules! actions {
    ($($variant:ident $fields:tt => $kind:ident, $hits:ident($field:ident), $usage:ident;)*) => {
        impl Action {
            /// Its kind, as in records.
            pub const fn kind(&self) -> ActionKind {
                match self {
                    $(Self::$variant { .. } => ActionKind::$kind,)*
                }
            }

            const fn usage(&self) -> Usage {
                match self {
                    $(Self::$variant { .. } => Usage::$usage,)*
                }
            }

            /// The links or nodes that it hits.
            pub const fn hits(&self) -> Hits<&Shape, &Target> {
                match self {
                    $(Self::$variant $fields => Hits::$hits($field),)*
                }
            }

            /// The links or nodes that it hits, to change them.
            pub const fn hits_mut(&mut self) -> Hits<&mut Shape, &mut Target> {
                match self {
                    $(Self::$variant $fields => Hits::$hits($field),)*
                }
            }
        }
    };
}

actions! {
    Partition(shape) => Partition, Links(shape), Drawn;
    Clog(shape) => Clog, Links(shape), Drawn;
    Flap { shape, .. } => Partition, Links(shape), Drawn;
    Lose { links, .. } => Lose, Links(links), Drawn;
    Duplicate { links, .. } => Duplicate, Links(links), Drawn;
    Delay { links, .. } => Delay, Links(links), Drawn;
    Corrupt { links, .. } => Corrupt, Links(links), Drawn;
    Misdirect { links, .. } => Misdirect, Links(links), Drawn;
    Replay { links, .. } => Replay, Links(links), Drawn;
    Crash(target) => Crash, Nodes(target), Drawn;
    Wipe(target) => Wipe, Nodes(target), Drawn;
    Deaf(target) => Deaf, Nodes(target), Drawn;
    Mute(target) => Mute, Nodes(target), Drawn;
    DiskStall(target) => DiskStall, Nodes(target), Drawn;
    DiskFull(target) => DiskFull, Nodes(target), Drawn;
    LoseFlush(target) => LoseFlush, Nodes(target), Drawn;
    Rot(target) => Rot, Nodes(target), Drawn;
    Drift { nodes, .. } => Drift, Nodes(nodes), Drawn;
    Starve { to, .. } => Starve, Nodes(to), Drawn;
    Skew { nodes, .. } => Skew, Nodes(nodes), Drawn;
    Step { nodes, .. } => Step, Nodes(nodes), Drawn;
    Pause(target) => Pause, Nodes(target), Drawn;
    Slow { target, .. } => Slow, Nodes(target), Drawn;
    Flood { target, .. } => Flood, Nodes(target), Drawn;
    Forge { to, .. } => Forge, Nodes(to), Drawn;
    Transfer(target) => Transfer, Nodes(target), Drawn;
    AddLearner(target) => AddLearner, Nodes(target), Drawn;
    Promote(target) => Promote, Nodes(target), Drawn;
    Remove(target) => Remove, Nodes(target), Drawn;
    SlowDisk { target, .. } => SlowDisk, Nodes(target), Drawn;
    ApplyStall(target) => ApplyStall, Nodes(target), Drawn;
    Amnesia(target) => Amnesia, Nodes(target), Scripted;
    Restore { target, .. } => Restore, Nodes(target), Scripted;
    AddVoter(target) => AddVoter, Nodes(target), Drawn;
    Demote(target) => Demote, Nodes(target), Drawn;
    SetVoters(target) => SetVoters, Nodes(target), Drawn;
    Stop { target, .. } => Stop, Nodes(target), Drawn;
    ForceVoters(target) => ForceVoters, Nodes(target), Scripted;
    WriteErrors(target) => WriteErrors, Nodes(target), Scripted;
    NewAddress(target) => NewAddress, Nodes(target), Scripted;
    QuotaAlarm(target) => QuotaAlarm, Nodes(target), Scripted;
    NewClusterId(target) => NewClusterId, Nodes(target), Scripted;
    OperatorAt(target) => OperatorAt, Nodes(target), Drawn;
    Reinstall(target) => Reinstall, Nodes(target), Scripted;
    Configure { target, .. } => Configure, Nodes(target), Scripted;
    Hang(target) => Hang, Nodes(target), Scripted;
    Diverge(target) => Diverge, Nodes(target), Scripted;
    RotIn { target, .. } => Rot, Nodes(target), Scripted;
    TruncateLog { target, .. } => TruncateLog, Nodes(target), Scripted;
    CopyDisk { to, .. } => CopyDisk, Nodes(to), Scripted;
    SizeLimit { to, .. } => SizeLimit, Nodes(to), Scripted;
    SlowStateMachine { target, .. } => SlowStateMachine, Nodes(target), Scripted;
    Replace { old, .. } => Replace, Nodes(old), Drawn;
    Suspend(target) => Pause, Nodes(target), Scripted;
    StaleAddress { of, .. } => NewAddress, Nodes(of), Scripted;
    StepDown(target) => StepDown, Nodes(target), Drawn;
    Campaign(target) => Campaign, Nodes(target), Drawn;
    TakeSnapshot(target) => TakeSnapshot, Nodes(target), Drawn;
}

impl Action {
    /// All targets that it names.
    pub fn targets(&self) -> Vec<Target> {
        match self.hits() {
            Hits::Links(shape) => shape.targets(),
            Hits::Nodes(target) => vec![*target],
        }
    }

    /// Whether its nodes are down until it ends.
    pub const fn takes_down(&self) -> bool {
        self.kind().takes_down()
    }

    /// Whether profiles may draw it.
    pub const fn can_be_drawn(&self) -> bool {
        matches!(self.usage(), Usage::Drawn) && !matches!(self, Self::Stop { hand_over: true, .. })
    }

    /// Whether it destroys disks, so that nodes may stay silent for good.
    pub const fn takes_disks(&self) -> bool {
        self.kind().takes_disks()
    }

    /// Whether it may ask for a leadership transfer.
    pub const fn transfers(&self) -> bool {
        matches!(self, Self::Transfer(_) | Self::Stop { hand_over: true, .. })
    }

    /// Whether it does everything when it begins, so that its length does not matter.
    pub const fn is_done_at_once(&self) -> bool {
        self.kind().is_done_at_once()
    }

    /// Its links and its effect on single messages, if it has one.
    pub const fn on_frames(&self) -> Option<(&Shape, FrameFault)> {
        Some(match self {
            Self::Lose { links, rate } => (links, FrameFault::Lose(*rate)),
            Self::Duplicate { links, rate } => (links, FrameFault::Duplicate(*rate)),
            Self::Delay { links, by } => (links, FrameFault::Delay(*by)),
            Self::Corrupt { links, rate, kind, clients: _ } => (links, FrameFault::Corrupt(*rate, *kind)),
            Self::Misdirect { links, rate } => (links, FrameFault::Misdirect(*rate)),
            Self::Replay { links, rate } => (links, FrameFault::Replay(*rate)),
            _ => return None,
        })
    }

    /// Whether it asks for a membership change.
    pub const fn changes_members(&self) -> bool {
        self.kind().changes_members()
    }
}
