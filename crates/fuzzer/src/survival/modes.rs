//! The table of failure modes.

use super::Layout;
use squall_core::ids::NodeSet;
use squall_core::plan::Action::{self, Clog, Crash, Deaf, DiskStall, Mute, Partition, Pause};
use squall_core::plan::Shape::{self, Isolate};
use squall_core::plan::Target::{self, Follower, Leader, Rest};
use squall_core::plan::{Corruption, Edge, Plan};
use squall_core::replica::System;
use squall_core::rng::{Distribution, Rate};
use squall_core::time::Duration;

/// The row of the runs without a fault.
pub(super) const NO_FAULT: &str = "no-fault";

/// The row of the runs with two faults, each of which the cluster survives alone.
pub(super) const TWO_FAULTS: &str = "two-faults";

/// The rows of a layout in which one node, or one site, takes the quorum with it.
pub(super) const CRITICAL_NODE: &str = "critical-node";
pub(super) const CRITICAL_SITE: &str = "critical-site";

/// A flood has this many times the requests that a node can take.
const FLOOD_FACTOR: u64 = 5;

/// One way in which a part of a cluster fails.
pub(super) struct Mode {
    /// It begins with the part that fails.
    pub(super) name: &'static str,
    pub(super) extent: Extent,
    pub(super) pattern: Pattern,
    pub(super) action: fn(&Aim<'_>) -> Action,
}

/// How much of a cluster a failure takes away.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Extent {
    /// One node, or some of its links.
    Node,
    /// The same, but in a small cluster it would be like another mode.
    NodeOfMany,
    Minority,
    /// A site without which a quorum remains.
    Site,
    CriticalNode,
    CriticalSite,
    /// The capacity that clients need.
    Overload,
}

/// When the action of a mode takes place.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Pattern {
    Once,
    /// Several times, each shorter than an election timeout.
    Briefly,
    /// Once, and its follower restarts.
    WithRestart,
    /// For each voter in turn.
    InTurn,
}

/// What a mode needs to know to become an action.
pub(super) struct Aim<'a> {
    pub(super) plan: &'a Plan,
    pub(super) follower: Target,
    /// The site or the node whose turn it is.
    pub(super) nodes: NodeSet,
    /// The longest election timeout.
    pub(super) timeout: Duration,
}

pub(super) const LEADER_CRASH: Mode = node("leader-crash", |_| Crash(Leader));

pub(super) static MODES: [Mode; 34] = [
    // The layout.
    mode(CRITICAL_NODE, Extent::CriticalNode, |aim| Crash(Target::Nodes(aim.nodes))),
    mode(CRITICAL_SITE, Extent::CriticalSite, |aim| Crash(Target::Nodes(aim.nodes))),
    // Partitions.
    node("leader-isolated", |_| Partition(Isolate(Leader))),
    node("follower-isolated", |aim| Partition(Isolate(aim.follower))),
    node("leader-flapping", |aim| aim.flapping(Leader)),
    node("follower-flapping", |aim| aim.flapping(aim.follower)),
    node("link-cut", |aim| Partition(links_of_leader([aim.follower], false))),
    node("link-one-way", |aim| Partition(links_of_leader([aim.follower], true))),
    node("link-lossy", |aim| Action::Lose {
        links: links_of_leader([aim.follower], false),
        rate: share(0.5),
    }),
    node("leader-lossy", |_| Action::Lose { links: Isolate(Leader), rate: share(0.2) }),
    mode("leader-reaches-one", Extent::NodeOfMany, |aim| {
        Partition(links_of_leader((2..aim.plan.cluster.voters).map(Follower), false))
    }),
    mode("bare-quorum", Extent::Minority, |aim| {
        // Just enough followers reach each other, and one of them still hears the leader.
        let quorum = aim.plan.cluster.voters / 2 + 1;
        let pairs = (1..=quorum).flat_map(|one| (1..one).map(move |other| (Follower(other), Follower(one))));
        let links = [(Leader, Follower(1))].into_iter().chain(pairs);
        Partition(Shape::Keep(links.map(|(from, to)| Edge { from, to, one_way: false }).collect()))
    }),
    mode("minority-isolated", Extent::Minority, |aim| {
        let minority = [Leader].into_iter().chain((1..(aim.plan.cluster.voters - 1) / 2).map(Follower));
        Partition(Shape::Groups(vec![minority.collect(), vec![Rest]]))
    }),
    mode("site-isolated", Extent::Site, |aim| {
        Partition(Shape::Groups(vec![aim.nodes.iter().map(Target::Node).collect(), vec![Rest]]))
    }),
    // Unresponsive peers.
    LEADER_CRASH,
    node("follower-crash", |aim| Crash(aim.follower)),
    mode("minority-crash", Extent::Minority, |_| Crash(Target::Minority)),
    node("leader-pause", |_| Pause(Leader)),
    node("leader-stalls", |_| Pause(Leader)).happening(Pattern::Briefly),
    node("follower-pause", |aim| Pause(aim.follower)),
    node("leader-deaf", |_| Deaf(Leader)),
    node("leader-mute", |_| Mute(Leader)),
    node("follower-deaf", |aim| Deaf(aim.follower)),
    node("follower-moved", |aim| Action::NewAddress(aim.follower)),
    node("follower-clogged", |aim| Clog(Isolate(aim.follower))),
    node("leader-disk-stall", |_| DiskStall(Leader)),
    node("leader-slow-disk", |aim| aim.slow_disk(Leader)),
    node("leader-busy-disk", |aim| aim.busy_disk(Leader)),
    node("follower-slow-disk", |aim| aim.slow_disk(aim.follower)),
    node("rolling-restart", |aim| Action::Stop {
        target: Target::Nodes(aim.nodes),
        hand_over: aim.plan.extras.system.is_some_and(System::hands_over),
    })
    .happening(Pattern::InTurn),
    // Overload.
    mode("leader-flood", Extent::Overload, |aim| {
        let cost = aim.plan.machines().map(|machine| machine.cpu.cost_per_frame.nanos()).max().unwrap_or(0);
        Action::Flood {
            target: Leader,
            mean: Duration::from_nanos((cost / FLOOD_FACTOR).max(1_000)),
            bytes: 16,
        }
    }),
    mode("leader-slow-cpu", Extent::Overload, |_| Action::Slow { target: Leader, permille: 20_000 }),
    // Corruption.
    node("corruption", |_| Action::Corrupt {
        links: Isolate(Leader),
        rate: share(0.1),
        kind: Corruption::BitFlip(1, 3),
        clients: false,
    }),
    node("follower-bad-disk", |aim| Action::Rot(aim.follower)).happening(Pattern::WithRestart),
];

const fn mode(name: &'static str, extent: Extent, action: fn(&Aim<'_>) -> Action) -> Mode {
    Mode { name, extent, pattern: Pattern::Once, action }
}

const fn node(name: &'static str, action: fn(&Aim<'_>) -> Action) -> Mode {
    mode(name, Extent::Node, action)
}

/// The names of all rows that a table can have.
pub fn names_of_rows() -> impl Iterator<Item = &'static str> {
    MODES.iter().map(|mode| mode.name).chain([TWO_FAULTS, NO_FAULT])
}

/// Whether a table has this row only if the layout is weak.
pub fn is_about_layout(row: &str) -> bool {
    [CRITICAL_NODE, CRITICAL_SITE].contains(&row)
}

impl Mode {
    const fn happening(self, pattern: Pattern) -> Self {
        Self { pattern, ..self }
    }

    /// Whether the leader keeps a healthy quorum, so that no election is needed.
    pub(super) fn spares_leader(&self) -> bool {
        self.name.starts_with("follower-") || self.name.starts_with("link-")
    }
}

impl Extent {
    /// The setting that a scenario lacks for such a failure; none if it can be tested.
    pub(super) fn lacks(self, plan: &Plan, layout: &Layout) -> Option<&'static str> {
        match self {
            Self::Node if plan.cluster.voters < 3 => Some("3 `voters`"),
            Self::NodeOfMany | Self::Minority if plan.cluster.voters < 5 => Some("5 `voters`"),
            Self::Node | Self::NodeOfMany if layout.tolerated_failures == 0 => Some("fewer witnesses"),
            Self::Minority if !layout.tolerates_any_minority() => Some("fewer witnesses"),
            Self::Site if layout.sites.iter().all(|site| site.critical) => {
                Some("a minority in `network.sites`")
            }
            _ => None,
        }
    }
}

impl Aim<'_> {
    /// Some cuts and some of the times between them are shorter than an election timeout, and some longer.
    fn flapping(&self, target: Target) -> Action {
        let time = Distribution::Uniform(self.part_of_timeout(4), self.timeout.saturating_mul(2));
        Action::Flap { shape: Isolate(target), down: time, up: time }
    }

    /// Some flushes are short enough for a leader to stay in office, and some are not.
    fn slow_disk(&self, target: Target) -> Action {
        Action::SlowDisk { target, flush: Distribution::Uniform(self.part_of_timeout(10), self.timeout) }
    }

    /// No flush is long enough for an election, so a slow leader stays in office.
    fn busy_disk(&self, target: Target) -> Action {
        Action::SlowDisk {
            target,
            flush: Distribution::Uniform(self.part_of_timeout(100), self.part_of_timeout(20)),
        }
    }

    fn part_of_timeout(&self, parts: u64) -> Duration {
        Duration::from_nanos(self.timeout.nanos().div_ceil(parts))
    }
}

fn links_of_leader(followers: impl IntoIterator<Item = Target>, one_way: bool) -> Shape {
    Shape::Cut(followers.into_iter().map(|to| Edge { from: Leader, to, one_way }).collect())
}

fn share(share: f64) -> Rate {
    Rate::new(share).expect("it is between 0 and 1")
}
