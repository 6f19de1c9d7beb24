//! Scripted faults and storms of random ones: what happens, when, and to which nodes and links.

use super::frame_faults::{Corruption, FrameFault};
use super::targets::{Shape, Target};
use super::triggers::Trigger;
use super::tuning::Tuning;
use crate::ids::{Index, NodeId, NodeSet};
use crate::replica::{DiskPart, StateCosts, Traffic};
use crate::rng::{Distribution, Rate};
use crate::time::{Duration, Time};

/// A scripted fault.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Fault {
    /// A name, for milestones and expectations.
    pub id: Option<String>,
    /// When it begins.
    pub start: Start,
    /// Maximum random delay of its beginning.
    pub spread: Duration,
    /// When it ends.
    pub end: End,
    /// What it does.
    pub action: Action,
}

/// When a fault begins. If a target is missing then, the fault waits for it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Start {
    /// At this time.
    At(Time),
    /// This long after a milestone, and one nanosecond more, so that a fault scripted for that time does the same.
    /// Without the milestone the fault never begins.
    When {
        /// The milestone.
        milestone: Milestone,
        /// The time after it.
        after: Duration,
    },
}

/// When a fault ends.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum End {
    /// When the run settles. If it does not, or outside its core, the fault never ends.
    Never,
    /// At this time. If the fault has not begun by then, it never does.
    Until(Time),
    /// This long after its beginning.
    For(Duration),
}

/// An event that a fault can wait for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Milestone {
    /// This node becomes leader, for the first time.
    Leader(NodeId),
    /// A node learns that the entry at this index is committed.
    Committed(Index),
    /// The n-th time that any node becomes leader.
    Elected(u64),
    /// The n-th membership change is done.
    Changed(u64),
    /// The fault at this place of the plan begins.
    Fault(u32),
    /// The fault at this place of the plan ends.
    End(u32),
    /// A node does something.
    On {
        /// What it does.
        event: Trigger,
        /// The only node whose events count, if there is one.
        node: Option<NodeId>,
        /// Which of the events that count, from 1.
        nth: u64,
        /// Earlier events don't count.
        from: Time,
    },
}

/// A random sequence of faults.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Storm {
    /// The period in which faults begin. The first one begins one interval after its start.
    pub during: (Time, Time),
    /// The time between the beginnings of two faults.
    pub every: Distribution,
    /// The length of each fault. Some may last longer than the storm.
    pub length: Distribution,
    /// What each fault does. A fault is skipped if its target is missing.
    pub action: Action,
}

/// When faults are over.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Settle {
    /// From this time on there are no faults, and links neither lose nor duplicate messages.
    pub from: Time,
    /// The nodes for which this holds.
    pub core: Core,
    /// For this long after `from`, clients begin and retry no operations.
    pub quiet: Duration,
}

/// The nodes for which a run settles. Other nodes and their links stay as they are for good.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Core {
    /// All nodes.
    All,
    /// A random quorum of the current voters, from those whose disks are intact as far as possible.
    Random,
    /// These nodes.
    Nodes(NodeSet),
}

impl Settle {
    /// Settles for all nodes at this time, without a pause of clients.
    pub const fn at(from: Time) -> Self {
        Self { from, core: Core::All, quiet: Duration::ZERO }
    }

    /// When clients begin operations again.
    pub fn loaded(&self) -> Time {
        self.from + self.quiet
    }
}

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
    /// Disks report flushes as done although a crash still loses the writes. The first flush after the fault makes all
    /// of them durable.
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
    /// Asks the leader to transfer leadership to this node. This and the next four wait for a leader, and are not
    /// undone at the end.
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
    /// Nodes restart as the only members, without asking a leader. Those that are down do so at their next boot.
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
    /// Nodes have other settings of Raft, also after a restart. Of several values for one setting the latest counts.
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
    /// Like `Stop`, and the logs lose their tails: a torn write, and all entries from the first damaged one on.
    TruncateLog {
        /// The nodes.
        target: Target,
        /// The least number of entries to remove, as far as no snapshot covers them.
        entries: u32,
    },
}

/// What an action hits.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Hits<Links, Nodes> {
    /// Links.
    Links(Links),
    /// Nodes, or the node that a request to the leader is about.
    Nodes(Nodes),
}

/// The field of an action that says what it hits; shared by `hits` and `hits_mut`.
macro_rules! hits {
    ($action:expr) => {
        match $action {
            Self::Partition(shape)
            | Self::Clog(shape)
            | Self::Flap { shape, .. }
            | Self::Lose { links: shape, .. }
            | Self::Duplicate { links: shape, .. }
            | Self::Delay { links: shape, .. }
            | Self::Corrupt { links: shape, .. }
            | Self::Misdirect { links: shape, .. }
            | Self::Replay { links: shape, .. } => Hits::Links(shape),
            Self::Crash(target)
            | Self::Wipe(target)
            | Self::Deaf(target)
            | Self::Mute(target)
            | Self::DiskStall(target)
            | Self::DiskFull(target)
            | Self::LoseFlush(target)
            | Self::Rot(target)
            | Self::Drift { nodes: target, .. }
            | Self::Starve { to: target, .. }
            | Self::Skew { nodes: target, .. }
            | Self::Step { nodes: target, .. }
            | Self::Pause(target)
            | Self::Slow { target, .. }
            | Self::Flood { target, .. }
            | Self::Forge { to: target, .. }
            | Self::Transfer(target)
            | Self::AddLearner(target)
            | Self::Promote(target)
            | Self::Remove(target)
            | Self::SlowDisk { target, .. }
            | Self::ApplyStall(target)
            | Self::Amnesia(target)
            | Self::Restore { target, .. }
            | Self::AddVoter(target)
            | Self::Demote(target)
            | Self::SetVoters(target)
            | Self::Stop { target, .. }
            | Self::ForceVoters(target)
            | Self::WriteErrors(target)
            | Self::NewAddress(target)
            | Self::QuotaAlarm(target)
            | Self::NewClusterId(target)
            | Self::OperatorAt(target)
            | Self::Reinstall(target)
            | Self::Configure { target, .. }
            | Self::Hang(target)
            | Self::Diverge(target)
            | Self::RotIn { target, .. }
            | Self::TruncateLog { target, .. }
            | Self::CopyDisk { to: target, .. }
            | Self::SizeLimit { to: target, .. }
            | Self::SlowStateMachine { target, .. }
            | Self::Replace { old: target, .. } => Hits::Nodes(target),
        }
    };
}

impl Action {
    /// The links or nodes that it hits.
    pub const fn hits(&self) -> Hits<&Shape, &Target> {
        hits!(self)
    }

    /// The links or nodes that it hits, to change them.
    pub const fn hits_mut(&mut self) -> Hits<&mut Shape, &mut Target> {
        hits!(self)
    }

    /// Whether its nodes are down until it ends.
    pub const fn takes_down(&self) -> bool {
        matches!(
            self,
            Self::Crash(_)
                | Self::Wipe(_)
                | Self::Amnesia(_)
                | Self::Reinstall(_)
                | Self::CopyDisk { .. }
                | Self::Stop { .. }
                | Self::Restore { .. }
                | Self::TruncateLog { .. }
        )
    }

    /// Whether profiles may draw it: random runs know how soon a cluster has to recover from it.
    pub const fn can_be_drawn(&self) -> bool {
        !matches!(
            self,
            Self::Amnesia(_)
                | Self::Reinstall(_)
                | Self::CopyDisk { .. }
                | Self::SizeLimit { .. }
                | Self::Stop { .. }
                | Self::ForceVoters(_)
                | Self::WriteErrors(_)
                | Self::NewAddress(_)
                | Self::QuotaAlarm(_)
                | Self::NewClusterId(_)
                | Self::OperatorAt(_)
                | Self::SlowStateMachine { .. }
                | Self::Restore { .. }
                | Self::TruncateLog { .. }
                | Self::Configure { .. }
                | Self::Hang(_)
                | Self::Diverge(_)
                | Self::RotIn { .. }
        )
    }

    /// Whether it destroys disks, so that nodes may stay silent for good.
    pub const fn takes_disks(&self) -> bool {
        matches!(self, Self::Wipe(_) | Self::Rot(_) | Self::RotIn { .. })
    }

    /// Whether it may ask for a leadership transfer.
    pub const fn transfers(&self) -> bool {
        matches!(self, Self::Transfer(_) | Self::Stop { hand_over: true, .. })
    }

    /// Whether it does everything when it begins, so that its length does not matter.
    pub const fn is_done_at_once(&self) -> bool {
        self.changes_members()
            || matches!(
                self,
                Self::Step { .. }
                    | Self::Rot(_)
                    | Self::RotIn { .. }
                    | Self::Transfer(_)
                    | Self::ForceVoters(_)
            )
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

    /// Its links, if it affects single messages.
    #[deprecated(note = "use `hits_mut`, which covers all actions")]
    pub const fn links_of_frames(&mut self) -> Option<&mut Shape> {
        match self {
            Self::Lose { links, .. }
            | Self::Duplicate { links, .. }
            | Self::Delay { links, .. }
            | Self::Corrupt { links, .. }
            | Self::Misdirect { links, .. }
            | Self::Replay { links, .. } => Some(links),
            _ => None,
        }
    }

    /// Whether it asks for a membership change.
    pub const fn changes_members(&self) -> bool {
        matches!(
            self,
            Self::AddLearner(_)
                | Self::Promote(_)
                | Self::Remove(_)
                | Self::Replace { .. }
                | Self::AddVoter(_)
                | Self::Demote(_)
                | Self::SetVoters(_)
        )
    }
}
