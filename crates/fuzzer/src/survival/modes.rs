//! The table of failure modes.

use squall_core::ids::NodeSet;
use squall_core::plan::Action::{self, Clog, Crash, Deaf, DiskStall, Mute, Partition, Pause};
use squall_core::plan::Shape::{self, Isolate};
use squall_core::plan::Target::{self, Follower, Leader, Rest};
use squall_core::plan::{Corruption, Edge, Plan};
use squall_core::rng::{Distribution, Rate};
use squall_core::time::Duration;

/// The row of the runs without a fault.
pub(super) const NO_FAULT: &str = "no-fault";

/// The row of the runs with two faults, each of which the cluster survives alone.
pub(super) const TWO_FAULTS: &str = "two-faults";

/// A flood has this many times the requests that a node can take.
const FLOOD_FACTOR: u64 = 5;

/// One way in which a part of a cluster fails.
pub(super) struct Mode {
    /// It begins with the part that fails.
    pub(super) name: &'static str,
    pub(super) extent: Extent,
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
    Site,
    /// The capacity that clients need.
    Overload,
}

/// What a mode needs to know to become an action.
pub(super) struct Aim<'a> {
    pub(super) plan: &'a Plan,
    pub(super) follower: Target,
    pub(super) site: NodeSet,
    /// The longest election timeout.
    pub(super) timeout: Duration,
}

pub(super) const LEADER_CRASH: Mode = node("leader-crash", |_| Crash(Leader));

pub(super) static MODES: [Mode; 28] = [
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
        let minority = [Leader].into_iter().chain((1..tolerated(aim.plan)).map(Follower));
        Partition(Shape::Groups(vec![minority.collect(), vec![Rest]]))
    }),
    mode("site-isolated", Extent::Site, |aim| {
        Partition(Shape::Groups(vec![aim.site.iter().map(Target::Node).collect(), vec![Rest]]))
    }),
    // Unresponsive peers.
    LEADER_CRASH,
    node("follower-crash", |aim| Crash(aim.follower)),
    mode("minority-crash", Extent::Minority, |_| Crash(Target::Minority)),
    node("leader-pause", |_| Pause(Leader)),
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
];

const fn mode(name: &'static str, extent: Extent, action: fn(&Aim<'_>) -> Action) -> Mode {
    Mode { name, extent, action }
}

const fn node(name: &'static str, action: fn(&Aim<'_>) -> Action) -> Mode {
    mode(name, Extent::Node, action)
}

/// The names of all rows that a table can have.
pub fn names_of_rows() -> impl Iterator<Item = &'static str> {
    MODES.iter().map(|mode| mode.name).chain([TWO_FAULTS, NO_FAULT])
}

/// Number of voters that may fail.
pub(super) const fn tolerated(plan: &Plan) -> u32 {
    plan.cluster.voters.saturating_sub(1) / 2
}

impl Mode {
    /// Whether the leader keeps a healthy quorum, so that no election is needed.
    pub(super) fn spares_leader(&self) -> bool {
        self.name.starts_with("follower-") || self.name.starts_with("link-")
    }
}

impl Extent {
    /// The setting that a scenario lacks for such a failure; none if it can be tested.
    pub(super) fn lacks(self, plan: &Plan, has_site: bool) -> Option<&'static str> {
        let has_capacity = plan.machines().all(|machine| machine.cpu.cost_per_frame > Duration::ZERO);
        match self {
            Self::Node if tolerated(plan) < 1 => Some("3 `voters`"),
            Self::NodeOfMany | Self::Minority if tolerated(plan) < 2 => Some("5 `voters`"),
            Self::Site if !has_site => Some("a minority in `network.sites`"),
            Self::Overload if !has_capacity => Some("`cluster.host.cost_per_frame`"),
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
