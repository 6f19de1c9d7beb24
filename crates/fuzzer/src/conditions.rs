//! The features and kinds of fault that a bug may need.
//!
//! Each makes the software run code that it otherwise would not. Partitions, pauses, stalls and lost messages
//! have no row of their own: to a node they all look like delays, so a bug that one of them shows can be
//! shown by the others too. Results and baselines store the names, so keep them.

use serde::{Deserialize, Serialize};
use squall_core::plan::{Core, Integrity, Logs, Plan};
use squall_core::replica::{Flow, Members, ReadBy};
use squall_core::rng::{Distribution, Rate};
use squall_core::time::{Duration, Time};
use squall_core::trace::{ActionKind, Hindered};
use squall_judges::Assessment;
use std::collections::BTreeSet;

/// The condition that any fault is, and so are links that lose or repeat messages.
pub const FAULTS: &str = "faults";

/// The condition that a node starts again.
pub const RESTARTS: &str = "restarts";

/// The condition that the members change.
pub const CHANGES: &str = "membership changes";
const READS: &str = "unlogged reads";
/// The condition that reads rely on a lease.
pub const LEASES: &str = "leases";
const FOLLOWER_READS: &str = "reads at followers";

const LEARNERS: &str = "learners";
const ONE_VOTER: &str = "one voter";
const TWO_VOTERS: &str = "two voters";

/// A knob of the software is a condition with this prefix and its name.
const KNOB: &str = "knob ";

/// A row of the table. A run has the condition if it has one of its faults, or its setting.
struct Row {
    name: &'static str,
    is_fault: fn(ActionKind) -> bool,
    is_set: fn(&Plan) -> bool,
    unset: fn(&mut Plan),
}

const fn fault(name: &'static str, is_fault: fn(ActionKind) -> bool) -> Row {
    Row { name, is_fault, is_set: |_| false, unset: |_| {} }
}

const fn setting(name: &'static str, is_set: fn(&Plan) -> bool, unset: fn(&mut Plan)) -> Row {
    Row { name, is_fault: |_| false, is_set, unset }
}

const TABLE: &[Row] = &[
    Row {
        name: FAULTS,
        is_fault: |_| true,
        is_set: |plan| plan.network.default.loss != Rate::ZERO || repeats_messages(plan),
        unset: |plan| {
            for link in [&mut plan.network.default, &mut plan.network.clients] {
                (link.loss, link.duplicate) = (Rate::ZERO, Rate::ZERO);
            }
        },
    },
    fault(RESTARTS, ActionKind::ends_processes),
    fault("shutdowns", |kind| kind == ActionKind::Stop),
    fault("damaged disks", ActionKind::leaves_damage),
    fault("disk errors", |kind| matches!(kind, ActionKind::DiskFull | ActionKind::WriteErrors)),
    fault("overload", |kind| kind.hinders() == Hindered::Processor),
    fault("transfers", |kind| kind == ActionKind::Transfer),
    fault(CHANGES, |kind| kind.hinders() == Hindered::Membership),
    fault("an operator's orders", |kind| {
        use ActionKind::{Campaign, Configure, StepDown};
        matches!(kind, Campaign | Configure | StepDown)
    }),
    Row {
        name: "repeated messages",
        is_fault: |kind| matches!(kind, ActionKind::Duplicate | ActionKind::Replay),
        is_set: repeats_messages,
        unset: |plan| plan.network.default.duplicate = Rate::ZERO,
    },
    Row {
        name: "false messages",
        is_fault: |kind| kind == ActionKind::Forge,
        is_set: |plan| plan.cluster.integrity == Integrity::Unchecked,
        unset: |plan| plan.cluster.integrity = Integrity::Crc32c,
    },
    Row {
        name: "wrong clocks",
        is_fault: |kind| kind.hinders() == Hindered::Clock,
        is_set: |plan| !plan.cluster.drifts_ppm.is_empty(),
        unset: |plan| plan.cluster.drifts_ppm.clear(),
    },
    Row {
        name: "snapshots",
        is_fault: |kind| kind == ActionKind::TakeSnapshot,
        is_set: |plan| plan.cluster.raft.snapshot_every.is_some(),
        unset: |plan| plan.cluster.raft.snapshot_every = None,
    },
    Row {
        name: LEARNERS,
        is_fault: |kind| matches!(kind, ActionKind::AddLearner | ActionKind::Demote),
        is_set: |plan| plan.cluster.learners > 0,
        unset: |plan| plan.cluster.spares += std::mem::take(&mut plan.cluster.learners),
    },
    setting(ONE_VOTER, |plan| plan.cluster.voters == 1, grow_to_three_voters),
    setting(TWO_VOTERS, |plan| plan.cluster.voters == 2, grow_to_three_voters),
    setting("slow links", has_slow_links, speed_links_up),
    setting(
        READS,
        |plan| plan.cluster.raft.reads.by != ReadBy::Log,
        |plan| plan.cluster.raft.reads = Default::default(),
    ),
    setting(
        LEASES,
        |plan| plan.cluster.raft.reads.by == ReadBy::Lease,
        |plan| plan.cluster.raft.reads.by = ReadBy::Index,
    ),
    setting(
        FOLLOWER_READS,
        |plan| plan.cluster.raft.reads.at_followers,
        |plan| plan.cluster.raft.reads.at_followers = false,
    ),
    setting("pre-vote", |plan| plan.cluster.raft.pre_vote, |plan| plan.cluster.raft.pre_vote = false),
    setting(
        "eager votes",
        |plan| plan.cluster.raft.eager_votes,
        |plan| plan.cluster.raft.eager_votes = false,
    ),
    setting("priorities", |plan| !plan.cluster.priorities.is_empty(), |plan| plan.cluster.priorities.clear()),
    setting(
        "flow limits",
        |plan| plan.cluster.raft.flow != Flow::default(),
        |plan| plan.cluster.raft.flow = Flow::default(),
    ),
];

/// A set of conditions, by their names.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Conditions(BTreeSet<String>);

impl Conditions {
    /// Those that this plan asks for. A run may get more, if its members change.
    pub fn of_plan(plan: &Plan) -> Self {
        Self::with_faults(plan, &Vec::from_iter(plan.actions().map(|action| action.kind())))
    }

    /// Those that a run has had up to this time.
    pub fn of_run(plan: &Plan, assessment: &Assessment, until: Time) -> Self {
        let begun = assessment.faults.iter().filter(|it| it.from_ns.is_some_and(|ns| ns <= until.nanos()));
        let asked = Self::with_faults(plan, &Vec::from_iter(begun.map(|fault| fault.action)));
        let memberships = assessment.memberships.iter().filter(|(since, _)| *since <= until);
        memberships.fold(asked, |all, (_, members)| all.joined_with(&Self::of_members(members)))
    }

    /// A bug of a lone voter also shows once the others have been removed, and likewise for other members.
    fn of_members(members: &Members) -> Self {
        let voters = members.voters.len();
        let all =
            [(ONE_VOTER, voters == 1), (TWO_VOTERS, voters == 2), (LEARNERS, !members.learners.is_empty())];
        all.into_iter().filter(|(_, has)| *has).map(|(name, _)| name).collect()
    }

    fn with_faults(plan: &Plan, faults: &[ActionKind]) -> Self {
        let rows = TABLE.iter().filter(|row| (row.is_set)(plan) || faults.iter().copied().any(row.is_fault));
        let knobs = plan.cluster.knobs.iter().map(|knob| format!("{KNOB}{knob}"));
        Self(rows.map(|row| row.name.to_owned()).chain(knobs).collect())
    }

    /// Takes these conditions out of a plan. The result can be run, but need not be a valid scenario.
    pub fn remove_from(&self, plan: &mut Plan) {
        for row in TABLE.iter().filter(|row| self.has(row.name)) {
            plan.faults.retain(|fault| !(row.is_fault)(fault.action.kind()));
            plan.retain_storms(|storm| !(row.is_fault)(storm.action.kind()));
            if (row.is_set)(plan) {
                (row.unset)(plan);
            }
        }
        plan.cluster.knobs.retain(|knob| !self.has(&format!("{KNOB}{knob}")));
    }

    /// Those that say something about a bug. Most bugs need some fault, many a restart, and all of reads a
    /// read.
    pub fn distinctive(&self) -> Self {
        self.names().filter(|name| ![FAULTS, RESTARTS, READS].contains(name)).collect()
    }

    /// Whether one of them concerns only reads.
    pub fn concern_reads(&self) -> bool {
        [READS, LEASES, FOLLOWER_READS].iter().any(|name| self.has(name))
    }

    /// These needs as an addition to the name of a finding, such as ` with leases and restarts`.
    pub fn as_addition(&self) -> String {
        let is_plain = |name: &str| name == FAULTS || name == READS && self.distinctive().concern_reads();
        let names: Vec<&str> = self.names().filter(|name| !is_plain(name)).collect();
        match names.split_last() {
            None => String::new(),
            Some((only, [])) => format!(" with {only}"),
            Some((last, others)) => format!(" with {} and {last}", others.join(", ")),
        }
    }

    /// The names, in the order of the alphabet.
    pub fn names(&self) -> impl Iterator<Item = &str> {
        self.0.iter().map(String::as_str)
    }

    /// Whether this is one of them.
    pub fn has(&self, name: &str) -> bool {
        self.0.contains(name)
    }

    /// Whether there are none.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// The number of conditions.
    pub fn len(&self) -> usize {
        self.0.len()
    }

    /// Whether the others include all of these.
    pub fn are_among(&self, others: &Self) -> bool {
        self.0.is_subset(&others.0)
    }

    /// The conditions that both have.
    pub fn shared_with(&self, others: &Self) -> Self {
        Self(&self.0 & &others.0)
    }

    /// The conditions that either has.
    pub fn joined_with(&self, others: &Self) -> Self {
        Self(&self.0 | &others.0)
    }
}

impl<'a> FromIterator<&'a str> for Conditions {
    fn from_iter<I: IntoIterator<Item = &'a str>>(names: I) -> Self {
        Self(names.into_iter().map(str::to_owned).collect())
    }
}

fn repeats_messages(plan: &Plan) -> bool {
    plan.network.default.duplicate != Rate::ZERO
}

/// Whether an answer may come after the next heartbeat.
fn has_slow_links(plan: &Plan) -> bool {
    plan.network.default.latency.max().saturating_mul(2) > plan.cluster.raft.heartbeat
}

fn speed_links_up(plan: &mut Plan) {
    let longest = Duration::from_nanos(plan.cluster.raft.heartbeat.nanos() / 4);
    plan.network.default.latency = Distribution::Uniform(Duration::from_nanos(longest.nanos() / 4), longest);
}

/// Adds plain voters. A fault that named a learner or a spare node may then hit one of them.
fn grow_to_three_voters(plan: &mut Plan) {
    let cluster = &mut plan.cluster;
    cluster.voters = 3;
    cluster.logs = Logs::Same;

    let nodes = cluster.nodes() as usize;
    if !cluster.priorities.is_empty() {
        cluster.priorities.resize(3, 0);
    }
    if !cluster.drifts_ppm.is_empty() {
        cluster.drifts_ppm.resize(nodes, 0);
    }
    if let Some(settle) = &mut plan.settle {
        settle.core = Core::All;
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::draw::plan::draw;
    use squall_language::scenario::{read_profile, shipped};

    #[test]
    fn removing_a_condition_removes_it_and_adds_none() {
        let (profile, _) = read_profile(shipped::profile("default").expect("a profile")).expect("valid");
        let mut seen = Conditions::default();
        for seed in 0..400 {
            let plan = draw(&profile, seed);
            let before = Conditions::of_plan(&plan);
            for name in before.names() {
                let mut smaller = plan.clone();
                Conditions::from_iter([name]).remove_from(&mut smaller);
                let after = Conditions::of_plan(&smaller);
                assert!(!after.has(name) && after.are_among(&before), "seed {seed}, {name}: {after:?}");
            }
            seen = seen.joined_with(&before);
        }
        assert_eq!(seen.len(), TABLE.len(), "the default profile draws them all: {seen:?}");
    }
}
