//! The table of failure modes.

use super::mode::Family::{self, Operations, Overload, Partitions, Unresponsive};
use super::mode::{Aim, Description, Extent, Mode, Pattern, Procedure};
use super::revision::Revision;
use super::sizes::{BUSY_FLUSH, FLOOD_FACTOR, LINK_DELAY, SHARED_FLUSH, SLOW_CLOCK_PPM, SLOW_FLUSH};
use squall_core::ids::NodeId;
use squall_core::plan::Action::{self, Clog, Crash, Deaf, DiskStall, Mute, Partition, Pause};
use squall_core::plan::Shape::{self, Isolate};
use squall_core::plan::Target::{self, All, Follower, Leader, Rest};
use squall_core::plan::{Corruption, Edge};
use squall_core::replica::System;
use squall_core::rng::{Distribution, Rate};
use squall_core::time::Duration;
use squall_core::trace::ActionKind;

pub(crate) const CRITICAL_NODE: Mode = mode(
    "critical-node",
    Family::Layout,
    "A node crashes that the cluster can't do without.",
    Extent::CriticalNode,
    |aim| Crash(Target::Nodes(aim.nodes)),
);

pub(crate) const CRITICAL_SITE: Mode = mode(
    "critical-site",
    Family::Layout,
    "A whole site goes down that the cluster can't do without.",
    Extent::CriticalSite,
    |aim| Crash(Target::Nodes(aim.nodes)),
);

pub(crate) const LEADER_CRASH: Mode =
    node("leader-crash", Unresponsive, "The leader crashes, and restarts later.", |_| Crash(Leader));

pub(crate) const ROLLING_CATCH_UP: Mode = operation(
    "rolling-catch-up",
    "Voters stop in turn for so long that they need a snapshot, each once the last has caught up.",
    Procedure::RestartInTurn,
    |aim| aim.stop(),
);

pub(crate) static MODES: [Mode; 47] = [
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
        |aim| Partition(links_of_leader(aim.followers().into_iter().skip(1), false)),
    )
    .revised_in(&[Revision::SHUFFLED]),
    mode(
        "bare-quorum",
        Partitions,
        "Just enough followers for a quorum reach each other, and only one of them reaches the leader.",
        Extent::Minority,
        |aim| {
            let quorum = &aim.followers()[..aim.plan.cluster.voters as usize / 2 + 1];
            let pairs =
                (0..quorum.len()).flat_map(|one| (0..one).map(move |other| (quorum[other], quorum[one])));
            let links = [(Leader, quorum[0])].into_iter().chain(pairs);
            Partition(Shape::Keep(links.map(|(from, to)| Edge { from, to, one_way: false }).collect()))
        },
    )
    .revised_in(&[Revision::SHUFFLED]),
    mode(
        "minority-isolated",
        Partitions,
        "A minority that includes the leader is cut off from the other nodes.",
        Extent::Minority,
        |aim| {
            let minority =
                [Leader].into_iter().chain(aim.followers()).take((aim.plan.cluster.voters as usize - 1) / 2);
            Partition(Shape::Groups(vec![minority.collect(), vec![Rest]]))
        },
    )
    .revised_in(&[Revision::SHUFFLED]),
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
        "The leader freezes, as in a long garbage collection, and resumes later.",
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
    disk("leader-disk-stall", "The leader's disk stops completing writes.", |_| DiskStall(Leader)),
    disk("leader-slow-disk", "The leader's disk is failing, and flushes very slowly.", |aim| {
        aim.slow_disk(Leader, SLOW_FLUSH)
    })
    .revised_in(&[Revision::MEASUREMENTS]),
    disk("leader-busy-disk", "The leader's disk is busy with other work.", |aim| {
        aim.slow_disk(Leader, BUSY_FLUSH)
    })
    .revised_in(&[Revision::MEASUREMENTS]),
    node(
        "follower-slow-disk",
        Unresponsive,
        "One follower's disk is failing, and flushes very slowly.",
        |aim| aim.slow_disk(aim.follower, SLOW_FLUSH),
    )
    .revised_in(&[Revision::MEASUREMENTS]),
    node(
        "rolling-restart",
        Operations,
        "Each voter in turn stops for an election timeout, as in an upgrade.",
        |aim| aim.stop(),
    )
    .happening(Pattern::InTurn)
    .revised_in(&[Revision::SHUFFLED]),
    mode(
        "leader-flood",
        Overload,
        "The leader gets five times the requests that it can handle.",
        Extent::Overload,
        |aim| Action::Flood {
            target: Leader,
            mean: Duration::from_nanos((aim.cost_per_frame.nanos() / FLOOD_FACTOR).max(1_000)),
            bytes: 16,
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
    mode(
        "all-slow-disks",
        Unresponsive,
        "The disks of all nodes are slow, as on busy shared storage.",
        Extent::AllDisks,
        |aim| aim.slow_disk(All, SHARED_FLUSH),
    )
    .revised_in(&[Revision::MEASUREMENTS]),
    mode("slow-links", Partitions, "All links between nodes are congested.", Extent::AllLinks, |_| {
        Action::Delay { links: Isolate(All), by: LINK_DELAY }
    })
    .revised_in(&[Revision::MEASUREMENTS]),
    mode(
        "power-cut",
        Unresponsive,
        "All nodes lose power at once, and restart together.",
        Extent::AllNodes,
        |_| Crash(All),
    )
    .revised_in(&[Revision::MEASUREMENTS]),
    node(
        "leader-suspended",
        Unresponsive,
        "The leader and its clock stop, like a suspended virtual machine. A reader gets to it first.",
        |_| Action::Suspend(Leader),
    )
    .happening(Pattern::WithReader)
    .revised_in(&[Revision::MEASUREMENTS]),
    node(
        "leader-slow-clock",
        Partitions,
        "The leader is cut off while its clock runs slow. A reader stays with it.",
        |_| Action::Drift { nodes: Leader, ppm: SLOW_CLOCK_PPM },
    )
    .happening(Pattern::WithReader)
    .revised_in(&[Revision::MEASUREMENTS]),
    node(
        "follower-snapshot",
        Unresponsive,
        "One follower is down until the log is compacted, and returns by snapshot.",
        |aim| Crash(aim.follower),
    )
    .happening(Pattern::BySnapshot)
    .revised_in(&[Revision::MEASUREMENTS]),
    mode(
        "site-link-cut",
        Partitions,
        "Two sites and their clients can't reach each other. Both still reach the other sites.",
        Extent::TwoSites,
        |aim| aim.cut_between_sites(),
    )
    .revised_in(&[Revision::MEASUREMENTS]),
    operation(
        "member-replaced",
        "A new member is added and starts late. Once it has caught up, a running one is removed.",
        Procedure::Replace { is_down: false },
        |aim| aim.addition(),
    ),
    operation(
        "dead-member-replaced",
        "A member dies. A new one, which starts late, replaces it by the procedure of your system.",
        Procedure::Replace { is_down: true },
        |aim| Crash(Target::Nodes(aim.nodes)),
    ),
    operation("member-rebuilt", "A member loses its disk, and is rebuilt.", Procedure::Rebuild, |aim| {
        Action::Wipe(Target::Nodes(aim.nodes))
    }),
    operation("leader-handover", "The leader hands over to a follower.", Procedure::HandOver, |aim| {
        aim.handover(Target::Node(aim.nodes.iter().next().expect("a successor")))
    }),
    node("member-disk-full", Operations, "The disk of one member is full for a while.", |aim| {
        Action::DiskFull(aim.member)
    })
    .revised_in(&[Revision::OPERATIONS]),
    ROLLING_CATCH_UP,
];

const fn mode(
    name: &'static str,
    family: Family,
    sentence: &'static str,
    extent: Extent,
    action: fn(&Aim<'_>) -> Action,
) -> Mode {
    let description = Description { family, sentence };
    Mode { name, description, extent, pattern: Pattern::Once, action, revisions: &[] }
}

const fn node(
    name: &'static str,
    family: Family,
    sentence: &'static str,
    action: fn(&Aim<'_>) -> Action,
) -> Mode {
    mode(name, family, sentence, Extent::Node, action)
}

const fn disk(name: &'static str, sentence: &'static str, action: fn(&Aim<'_>) -> Action) -> Mode {
    mode(name, Unresponsive, sentence, Extent::Disk, action)
}

const fn operation(
    name: &'static str,
    sentence: &'static str,
    procedure: Procedure,
    action: fn(&Aim<'_>) -> Action,
) -> Mode {
    node(name, Operations, sentence, action)
        .happening(Pattern::Procedure(procedure))
        .revised_in(&[Revision::OPERATIONS])
}

impl Aim<'_> {
    /// The spare that a run has got for a new member.
    pub(crate) fn newcomer(&self) -> NodeId {
        NodeId(self.plan.cluster.nodes())
    }

    /// Adds that member in the system's default way, or else as a learner (Raft thesis, 4.2.1).
    pub(crate) fn addition(&self) -> Action {
        let adds_voters = self.plan.cluster.system.is_some_and(|system| system.operations().adds_voters);
        let new = Target::Node(self.newcomer());
        if adds_voters { Action::AddVoter(new) } else { Action::AddLearner(new) }
    }

    /// Some systems choose the successor themselves.
    pub(crate) fn handover(&self, successor: Target) -> Action {
        match self.plan.cluster.system.and_then(|system| system.missing_call(ActionKind::Transfer)) {
            Some(_) => Action::StepDown(Leader),
            None => Action::Transfer(successor),
        }
    }

    fn stop(&self) -> Action {
        let hand_over = self.plan.cluster.system.is_some_and(System::hands_over);
        Action::Stop { target: Target::Nodes(self.nodes), hand_over }
    }

    /// All followers, in a random order.
    fn followers(&self) -> Vec<Target> {
        self.order
            .iter()
            .filter(|number| **number < self.plan.cluster.voters)
            .map(|number| Follower(*number))
            .collect()
    }

    /// Some cuts and some of the times between them are shorter than an election timeout, and some longer.
    fn flapping(&self, target: Target) -> Action {
        let time = Distribution::Uniform(
            Duration::from_nanos(self.timeout.nanos().div_ceil(4)),
            self.timeout.saturating_mul(2),
        );
        Action::Flap { shape: Isolate(target), down: time, up: time }
    }

    /// The fault replaces a disk's latency, and must not speed up one that is slower anyway.
    fn slow_disk(&self, target: Target, flush: Distribution) -> Action {
        let usual = self.plan.cluster.disk.flush.min();
        Action::SlowDisk {
            target,
            flush: Distribution::Uniform(flush.min().max(usual), flush.max().max(usual)),
        }
    }

    fn cut_between_sites(&self) -> Action {
        let first = self.sites.iter().find(|site| site.is_among(self.nodes)).expect("a site").nodes;
        let mut edges = Vec::new();
        for from in first.iter().map(Target::Node) {
            let second = self.nodes.iter().filter(|node| !first.contains(*node));
            edges.extend(second.map(|to| Edge { from, to: Target::Node(to), one_way: false }));
        }
        Partition(Shape::Cut(edges))
    }
}

fn links_of_leader(followers: impl IntoIterator<Item = Target>, one_way: bool) -> Shape {
    Shape::Cut(followers.into_iter().map(|to| Edge { from: Leader, to, one_way }).collect())
}

fn share(share: f64) -> Rate {
    Rate::new(share).expect("it is between 0 and 1")
}
