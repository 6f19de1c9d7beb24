//! The table of failure modes.

use self::Family::{Overload, Partitions, Unresponsive};
use super::Layout;
use squall_core::ids::NodeSet;
use squall_core::plan::Action::{self, Clog, Crash, Deaf, DiskStall, Mute, Partition, Pause};
use squall_core::plan::Shape::{self, Isolate};
use squall_core::plan::Target::{self, Follower, Leader, Rest};
use squall_core::plan::{Corruption, Edge, Plan};
use squall_core::replica::System;
use squall_core::rng::{Distribution, Rate};
use squall_core::time::Duration;

/// A flood has this many times the requests that a node can take.
const FLOOD_FACTOR: u64 = 5;

/// One way in which a part of a cluster fails.
pub struct Mode {
    /// It begins with the part that fails.
    pub(super) name: &'static str,
    pub(super) description: Description,
    pub(super) extent: Extent,
    pub(super) pattern: Pattern,
    pub(super) action: fn(&Aim<'_>) -> Action,
}

/// What a row tests, for a reader who does not know its name.
#[derive(Clone, Copy)]
pub struct Description {
    pub family: Family,
    pub sentence: &'static str,
}

/// A group of similar rows.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Family {
    Layout,
    Partitions,
    Unresponsive,
    Overload,
    Corruption,
    Combinations,
    NoFault,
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

pub(super) const CRITICAL_NODE: Mode = mode(
    "critical-node",
    Family::Layout,
    "A node crashes that the cluster can't do without.",
    Extent::CriticalNode,
    |aim| Crash(Target::Nodes(aim.nodes)),
);

pub(super) const CRITICAL_SITE: Mode = mode(
    "critical-site",
    Family::Layout,
    "A whole site goes down that the cluster can't do without.",
    Extent::CriticalSite,
    |aim| Crash(Target::Nodes(aim.nodes)),
);

pub(super) const LEADER_CRASH: Mode =
    node("leader-crash", Unresponsive, "The leader crashes, and restarts later.", |_| Crash(Leader));

pub(super) static MODES: [Mode; 34] = [
    CRITICAL_NODE,
    CRITICAL_SITE,
    node("leader-isolated", Partitions, "The leader is cut off from all other nodes.", |_| {
        Partition(Isolate(Leader))
    }),
    node("follower-isolated", Partitions, "One follower is cut off from all other nodes.", |aim| {
        Partition(Isolate(aim.follower))
    }),
    node(
        "leader-flapping",
        Partitions,
        "The leader's links go down and come back, again and again.",
        |aim| aim.flapping(Leader),
    ),
    node(
        "follower-flapping",
        Partitions,
        "One follower's links go down and come back, again and again.",
        |aim| aim.flapping(aim.follower),
    ),
    node(
        "link-cut",
        Partitions,
        "The link between the leader and one follower is cut. Both still reach the others.",
        |aim| Partition(links_of_leader([aim.follower], false)),
    ),
    node(
        "link-one-way",
        Partitions,
        "The leader's messages to one follower are lost, but the other direction works.",
        |aim| Partition(links_of_leader([aim.follower], true)),
    ),
    node(
        "link-lossy",
        Partitions,
        "The link between the leader and one follower drops half of its messages.",
        |aim| Action::Lose { links: links_of_leader([aim.follower], false), rate: share(0.5) },
    ),
    node("leader-lossy", Partitions, "All of the leader's links drop a fifth of their messages.", |_| {
        Action::Lose { links: Isolate(Leader), rate: share(0.2) }
    }),
    mode(
        "leader-reaches-one",
        Partitions,
        "The leader reaches only one follower, while all followers reach each other.",
        Extent::NodeOfMany,
        |aim| Partition(links_of_leader((2..aim.plan.cluster.voters).map(Follower), false)),
    ),
    mode(
        "bare-quorum",
        Partitions,
        "Just enough followers for a quorum reach each other, and only one of them reaches the leader.",
        Extent::Minority,
        |aim| {
            let quorum = aim.plan.cluster.voters / 2 + 1;
            let pairs =
                (1..=quorum).flat_map(|one| (1..one).map(move |other| (Follower(other), Follower(one))));
            let links = [(Leader, Follower(1))].into_iter().chain(pairs);
            Partition(Shape::Keep(links.map(|(from, to)| Edge { from, to, one_way: false }).collect()))
        },
    ),
    mode(
        "minority-isolated",
        Partitions,
        "A minority that includes the leader is cut off from the other nodes.",
        Extent::Minority,
        |aim| {
            let minority = [Leader].into_iter().chain((1..(aim.plan.cluster.voters - 1) / 2).map(Follower));
            Partition(Shape::Groups(vec![minority.collect(), vec![Rest]]))
        },
    ),
    mode(
        "site-isolated",
        Partitions,
        "One site is cut off from the others, which still have a quorum.",
        Extent::Site,
        |aim| Partition(Shape::Groups(vec![aim.nodes.iter().map(Target::Node).collect(), vec![Rest]])),
    ),
    LEADER_CRASH,
    node("follower-crash", Unresponsive, "One follower crashes, and restarts later.", |aim| {
        Crash(aim.follower)
    }),
    mode(
        "minority-crash",
        Unresponsive,
        "A minority of the voters crash together, and restart later.",
        Extent::Minority,
        |_| Crash(Target::Minority),
    ),
    node(
        "leader-pause",
        Unresponsive,
        "The leader freezes, like a suspended virtual machine, and resumes later.",
        |_| Pause(Leader),
    ),
    node(
        "leader-stalls",
        Unresponsive,
        "The leader freezes several times, each for at most an election timeout.",
        |_| Pause(Leader),
    )
    .happening(Pattern::Briefly),
    node("follower-pause", Unresponsive, "One follower freezes, and resumes later.", |aim| {
        Pause(aim.follower)
    }),
    node(
        "leader-deaf",
        Unresponsive,
        "The leader still sends heartbeats, but receives nothing from the other nodes.",
        |_| Deaf(Leader),
    ),
    node(
        "leader-mute",
        Unresponsive,
        "The leader still hears the other nodes, but its messages to them are lost.",
        |_| Mute(Leader),
    ),
    node(
        "follower-deaf",
        Unresponsive,
        "One follower can send, but receives nothing from the other nodes.",
        |aim| Deaf(aim.follower),
    ),
    node(
        "follower-moved",
        Unresponsive,
        "One follower moves to an address that the other nodes don't know.",
        |aim| Action::NewAddress(aim.follower),
    ),
    node(
        "follower-clogged",
        Unresponsive,
        "Messages to and from one follower are held up, and all arrive later.",
        |aim| Clog(Isolate(aim.follower)),
    ),
    node("leader-disk-stall", Unresponsive, "The leader's disk stops completing writes.", |_| {
        DiskStall(Leader)
    }),
    node(
        "leader-slow-disk",
        Unresponsive,
        "Each flush of the leader's disk takes up to an election timeout.",
        |aim| aim.slow_disk(Leader),
    ),
    node(
        "leader-busy-disk",
        Unresponsive,
        "Each flush of the leader's disk takes up to a twentieth of an election timeout.",
        |aim| aim.busy_disk(Leader),
    ),
    node(
        "follower-slow-disk",
        Unresponsive,
        "Each flush of one follower's disk takes up to an election timeout.",
        |aim| aim.slow_disk(aim.follower),
    ),
    node(
        "rolling-restart",
        Unresponsive,
        "Each voter in turn stops for an election timeout, as in an upgrade.",
        |aim| Action::Stop {
            target: Target::Nodes(aim.nodes),
            hand_over: aim.plan.extras.system.is_some_and(System::hands_over),
        },
    )
    .happening(Pattern::InTurn),
    mode(
        "leader-flood",
        Overload,
        "The leader gets five times the requests that it can handle.",
        Extent::Overload,
        |aim| {
            let cost =
                aim.plan.machines().map(|machine| machine.cpu.cost_per_frame.nanos()).max().unwrap_or(0);
            Action::Flood {
                target: Leader,
                mean: Duration::from_nanos((cost / FLOOD_FACTOR).max(1_000)),
                bytes: 16,
            }
        },
    ),
    mode(
        "leader-slow-cpu",
        Overload,
        "The leader's processor becomes twenty times slower.",
        Extent::Overload,
        |_| Action::Slow { target: Leader, permille: 20_000 },
    ),
    node(
        "corruption",
        Family::Corruption,
        "Bits flip in a tenth of the messages to and from the leader.",
        |_| Action::Corrupt {
            links: Isolate(Leader),
            rate: share(0.1),
            kind: Corruption::BitFlip(1, 3),
            clients: false,
        },
    ),
    node(
        "follower-bad-disk",
        Family::Corruption,
        "One follower restarts with a flipped bit on its disk, and may stay down.",
        |aim| Action::Rot(aim.follower),
    )
    .happening(Pattern::WithRestart),
];

const fn mode(
    name: &'static str,
    family: Family,
    sentence: &'static str,
    extent: Extent,
    action: fn(&Aim<'_>) -> Action,
) -> Mode {
    Mode { name, description: Description { family, sentence }, extent, pattern: Pattern::Once, action }
}

const fn node(
    name: &'static str,
    family: Family,
    sentence: &'static str,
    action: fn(&Aim<'_>) -> Action,
) -> Mode {
    mode(name, family, sentence, Extent::Node, action)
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

impl Family {
    pub const fn title(self) -> &'static str {
        match self {
            Self::Layout => "Single points of failure",
            Self::Partitions => "Partitions",
            Self::Unresponsive => "Unresponsive peers",
            Self::Overload => "Overload",
            Self::Corruption => "Corruption",
            Self::Combinations => "Combinations",
            Self::NoFault => "Normal operation",
        }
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
