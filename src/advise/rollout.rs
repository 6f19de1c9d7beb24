//! The way from a cluster's settings to the advised ones, in steps that have held in a rehearsal.
//!
//! Members are restarted one at a time, so for a while some have the old settings and some the new. **That
//! mixture can be worse than either.** An old leader's lease may outlast the new timeouts of its voters, and
//! a new leader's heartbeats may be too rare for an old follower.
//!
//! A step is rehearsed with the leader first and last, and with a fault at each point on the way. The same
//! runs are made with only the old settings and with only the new. If the step breaks a rule, or fares worse
//! than both, the way leads through settings in between: some of the changes alone, or other timers.

use super::deployable::{self, Stage};
use super::deployment::Laboratory;
use super::grid::{Setting, calm, one_way};
use super::runs::Runs;
use crate::import::spelling;
use crate::render::paired::{EARLY_ERROR, Pairs};
use serde::Serialize;
use squall_core::collections::SharedSort;
use squall_core::ids::NodeId;
use squall_core::plan::{
    Action, Arrival, Clients, End, Expectation, Fault, Implementation, Plan, Shape, Start, System, Target,
    Tuning,
};
use squall_core::statistics::mean;
use squall_core::time::{Duration, Time};
use std::ops::Range;

/// Number of seeds for each script.
const SEEDS: u64 = 4;

/// Clients are served worse if their outages or failures exceed those at both ends by this share.
const MARGIN: f64 = 0.15;

/// The times of a script, in longest election timeouts: a member is down for one, and has two more to catch
/// up. A fault lasts until the others have long had their election.
const RESTART: u64 = 3;
const FAULT: u64 = 4;

/// Clients begin this many operations in the shortest election timeout, but at most `MOST_OPERATIONS` in the
/// longest.
const OPERATIONS: u64 = 10;
const MOST_OPERATIONS: u64 = 100;

const STALE_READS: &str =
    "a leader's lease would outlast the election timeout of others, so reads could be stale";

/// How to get to the advised settings.
#[derive(Debug, Serialize)]
pub(crate) struct Rollout {
    #[serde(skip)]
    pub(super) system: System,
    /// The settings at the end of the way, a line for each.
    #[serde(skip)]
    pub(super) settings: Vec<String>,
    /// Whether the user has one of them in several places, such as for all hosts and for one.
    #[serde(skip)]
    pub(super) has_several_places: bool,
    /// The settings of each step, a line for each. All members get one step before any gets the next. There
    /// are none if no way has held.
    pub(super) steps: Vec<Vec<String>>,
    /// What goes wrong if all is changed in one step.
    pub(super) objection: Option<String>,
    /// Whether clients were served in the rehearsal of each step. Otherwise it has shown nothing.
    pub(super) served_clients: bool,
}

impl Rollout {
    /// Finds the way from a plan's settings to the timers of its variant. The inner `None` if there is
    /// nothing to roll out on a real system, the outer if the search was interrupted.
    pub(crate) fn of_timers(
        plan: &Plan,
        variant: &Plan,
        laboratory: &impl Laboratory,
    ) -> Option<Option<Self>> {
        let has_other_timers = Setting::of(variant) != Setting::of(plan);
        let Some(system) = plan.extras.system.filter(|_| has_other_timers) else { return Some(None) };
        Self::find((plan, system), Stage::of(variant, system), plan.seed, laboratory).map(Some)
    }

    /// Finds the way from a plan's settings to these; `None` if it was interrupted.
    pub(super) fn find(
        (plan, system): (&Plan, System),
        goal: Stage,
        first_seed: u64,
        laboratory: &impl Laboratory,
    ) -> Option<Self> {
        let seeds = first_seed..first_seed.saturating_add(SEEDS);
        let mut stage = Stage::of(plan, system);
        let mut before = plan.clone();
        before.extras.raft.max_lease = stage.lease;

        let mut rollout = Self {
            system,
            settings: deployable::spelt(&goal.put(plan), system, goal.pre_vote && !stage.pre_vote),
            has_several_places: spelling::has_several_places(system, &plan.extras.written_as),
            steps: Vec::new(),
            objection: None,
            served_clients: true,
        };

        match (Step { system, before: &before, after: goal }).judge(&seeds, laboratory)? {
            Verdict::Holds { served_clients } => {
                return Some(Self { steps: vec![goal.lines(plan, system)], served_clients, ..rollout });
            }
            Verdict::Fails(objection) => rollout.objection = Some(objection),
        }

        // Each step goes as far as holds, and so comes nearer to the goal.
        let mut ahead = stages_between(system, stage, goal);
        while stage != goal {
            let is_first = rollout.steps.is_empty();
            ahead.retain(|next| distance(*next, goal) < distance(stage, goal));

            let mut held = None;
            for next in ahead.iter().copied().filter(|next| !(is_first && *next == goal)) {
                let step = Step { system, before: &before, after: next };
                if let Verdict::Holds { served_clients } = step.judge(&seeds, laboratory)? {
                    rollout.served_clients &= served_clients;
                    held = Some(next);
                    break;
                }
            }
            let Some(next) = held else { return Some(Self { steps: Vec::new(), ..rollout }) };

            rollout.steps.push(next.lines(&before, system));
            before = next.put(&before);
            stage = next;
        }
        Some(rollout)
    }
}

/// Whether a leader of this system transfers its leadership when it is stopped.
pub(super) const fn hands_over(system: System) -> bool {
    !matches!(system, System::Consul | System::Nomad)
}

/// The goal, and what the system accepts on the way to it. Stages that need no further timers come first,
/// and among those the nearest to the goal.
fn stages_between(system: System, start: Stage, goal: Stage) -> Vec<Stage> {
    let (old, new) = (start.timers, goal.timers);
    let between = old.least.min(new.least)..=old.least.max(new.least);
    let halves = [Setting { heartbeat: old.heartbeat, ..new }, Setting { heartbeat: new.heartbeat, ..old }];
    let others = deployable::choices(system).into_iter().filter(|it| between.contains(&it.least));

    let mut stages = Vec::new();
    for timers in [new, old].into_iter().chain(halves).chain(others) {
        for lease in [goal.lease, start.lease] {
            for pre_vote in [goal.pre_vote, start.pre_vote] {
                let stage = Stage { timers, lease, pre_vote };
                if stage.is_accepted(system) && !stages.contains(&stage) {
                    stages.push(stage);
                }
            }
        }
    }
    stages.sort_shared_by_key(|stage| (![new, old].contains(&stage.timers), distance(*stage, goal)));
    stages
}

/// How much two stages differ: the factors between their times in thousandths of a natural logarithm, and a
/// little for pre-vote.
fn distance(one: Stage, other: Stage) -> u64 {
    let logarithms = |stage: Stage| {
        let Setting { least, most, heartbeat } = stage.timers;
        let times = [least, most, heartbeat, stage.lease.unwrap_or(Duration::ZERO)];
        times.map(|time| (libm::log(time.nanos().max(1) as f64) * 1_000.0) as u64)
    };
    let times: u64 = logarithms(one).into_iter().zip(logarithms(other)).map(|(a, b)| a.abs_diff(b)).sum();
    times + u64::from(one.pre_vote != other.pre_vote)
}

/// One rolling restart.
struct Step<'a> {
    system: System,
    before: &'a Plan,
    after: Stage,
}

/// What the rehearsal of a step has shown.
enum Verdict {
    Holds { served_clients: bool },
    Fails(String),
}

/// Makes the fault of a script, given the first member that was changed.
type FaultOf = fn(NodeId) -> Option<Action>;

/// One run of a rehearsal. Node 1 leads at first.
struct Script {
    /// The members that are restarted, in order.
    restarted: Vec<NodeId>,
    /// What happens then, while the others wait for their turn.
    fault: Option<Action>,
}

impl Step<'_> {
    /// Objects if a lease can last longer than the promises that it rests on. Runs show that only by luck
    /// where the two are close.
    fn lease_objection(&self) -> Option<String> {
        let (before, after) = (self.before, &self.after.put(self.before));
        let excess = |leaders: &Plan, voters: &Plan| {
            let timeouts = voters.machines().map(|machine| machine.raft.election_timeout.0.nanos());
            let lease = deployable::longest_lease(leaders, self.system).nanos();
            timeouts.map(|timeout| lease.saturating_sub(timeout)).max()
        };

        // Members that differ today may be at that risk already. No step could then be free of it.
        let is_worse = excess(before, after).max(excess(after, before)) > excess(before, before);
        is_worse.then(|| STALE_READS.into())
    }

    /// Rehearses this step; `None` if its runs were interrupted.
    fn judge(&self, seeds: &Range<u64>, laboratory: &impl Laboratory) -> Option<Verdict> {
        if let Some(objection) = self.lease_objection() {
            return Some(Verdict::Fails(objection));
        }

        let loaded = self.under_load();
        let voters = loaded.cluster.voters;

        // Under load entries stand in for heartbeats. Only an idle cluster shows that those are too rare.
        let idle = Plan { clients: None, ..loaded.clone() };
        let hand_over: FaultOf = |changed| Some(Action::Transfer(Target::Node(changed)));
        let trials: [(&Plan, FaultOf); 5] = [
            (&idle, hand_over),
            (&loaded, |_| Some(Action::Partition(Shape::Isolate(Target::Leader)))),
            (&loaded, |_| Some(Action::Crash(Target::Leader))),
            (&loaded, hand_over),
            (&loaded, |_| None),
        ];

        let mut served_clients = true;
        for (old, fault) in trials {
            let new = &self.after.put(old);
            let mut all: [Runs; 3] = Default::default();
            for script in scripts(voters, fault) {
                let plans = [(old, Some(new)), (old, None), (new, None)];
                let plans = plans.map(|(plan, change)| self.scripted(plan, change, &script));
                for (all, runs) in all.iter_mut().zip(laboratory.runs(&plans.each_ref(), seeds.clone())?) {
                    all.extend(runs);
                }
            }

            let [mixed, ends @ ..] = &all;
            if let Some(objection) = self.objection(mixed, ends) {
                return Some(Verdict::Fails(objection));
            }
            served_clients &= old.clients.is_none() || mixed.served() > Some(0.0);
        }
        Some(Verdict::Holds { served_clients })
    }

    /// What is wrong with the runs of a step, beside those with the settings of its two ends.
    fn objection(&self, mixed: &Runs, ends: &[Runs]) -> Option<String> {
        let is_worse = |figure: fn(&Runs) -> Vec<u64>, margin: f64| {
            ends.iter().map(figure).all(|end| {
                let margin = mean(&end).unwrap_or(0.0) * margin;
                Pairs::new(&end, &figure(mixed)).rose(margin, EARLY_ERROR)
            })
        };
        let failed = |runs: &Runs| runs.operations.iter().map(|(done, begun)| begun - done).collect();

        Some(if mixed.is_unsafe && !ends.iter().any(|end| end.is_unsafe) {
            "a rule of safety was broken on the way".into()
        } else if is_worse(|runs| runs.elections.clone(), 0.0) {
            "there are more elections on the way than with the old or the new settings".into()
        } else if is_worse(|runs| runs.unserved.clone(), MARGIN) || is_worse(failed, MARGIN) {
            "clients are served worse on the way than with the old or the new settings".into()
        } else {
            return None;
        })
    }

    /// The shortest and the longest election timeout of both ends.
    fn timeouts(&self) -> (Duration, Duration) {
        let Setting { least, most, .. } = self.after.timers;
        let old = self.before.machines().map(|machine| machine.raft.election_timeout);
        old.fold((least, most), |(least, most), (shortest, longest)| (least.min(shortest), most.max(longest)))
    }

    /// The cluster with its old settings and without its faults, under a load that can show a stale read.
    fn under_load(&self) -> Plan {
        let mut plan = calm(self.before, Setting::of(self.before));
        let (least, most) = self.timeouts();
        let gap = Duration::from_nanos((least.nanos() / OPERATIONS).max(most.nanos() / MOST_OPERATIONS));
        let patience = Duration::from_nanos(least.nanos() / 2).max(one_way(&plan).saturating_mul(8));

        let usual = squall_language::scenario::read(USUAL_CLIENTS).expect("a valid scenario").0.clients;
        plan.clients = usual.map(|usual| Clients {
            arrival: Arrival::OpenLoop { mean: gap.saturating_mul(usual.count.into()) },
            timeout: patience,
            ..usual
        });
        let extras = &mut plan.extras;
        (extras.groups, extras.requests) = (Vec::new(), Vec::new());
        (extras.only_requests, extras.clients_start) = (false, Time::ZERO);

        // Only Squall's own Raft takes new settings in a run. Unless it is expected, linearizability is
        // waived where timeouts differ.
        plan.cluster.implementation = Implementation::Squall;
        plan.cluster.first_leader = Some(NodeId(1));
        plan.expectations = vec![Expectation::Linearizable];
        plan
    }

    /// A plan with the faults of a script. Members come back with the settings of `change`, if there is one.
    fn scripted(&self, plan: &Plan, change: Option<&Plan>, script: &Script) -> Plan {
        let unit = self.timeouts().1;
        let hand_over = hands_over(self.system);
        let mut plan = plan.clone();
        let mut add = |from: Duration, end: End, action: Action| {
            let start = Start::At(Time::ZERO + from);
            plan.faults.push(Fault { id: None, start, spread: Duration::ZERO, end, action });
        };

        let mut now = unit;
        for target in script.restarted.iter().copied().map(Target::Node) {
            add(now, End::For(unit), Action::Stop { target, hand_over });
            if let Some(raft) = change.map(tuning) {
                let before_start = Duration::from_nanos(now.saturating_add(unit).nanos() - 1);
                add(before_start, End::Never, Action::Configure { target, raft });
            }
            now = now.saturating_add(unit.saturating_mul(RESTART));
        }
        if let Some(action) = script.fault.clone() {
            add(now, End::Never, action);
            now = now.saturating_add(unit.saturating_mul(FAULT));
        }
        Plan { duration: now, ..plan }
    }
}

const USUAL_CLIENTS: &str = r#"(format: 1, name: "rollout", duration: "1s", cluster: (voters: 3),
    clients: (count: 6, mix: (put: 0.3, get: 0.7), keys: 1))"#;

/// The scripts with one kind of fault. With a fault the rollout has got to one member, to a majority, or to
/// all but one. Without one it is complete.
fn scripts(voters: u32, fault: FaultOf) -> Vec<Script> {
    let leader_first: Vec<NodeId> = (1..=voters).map(NodeId).collect();
    let leader_last: Vec<NodeId> = leader_first.iter().rev().copied().collect();

    let mut scripts = Vec::new();
    for order in [leader_first, leader_last] {
        let fault = fault(order[0]);
        let mut counts = if fault.is_some() { vec![1, voters / 2 + 1, voters - 1] } else { vec![voters] };
        counts.dedup();
        for count in counts {
            let restarted = order.iter().copied().take(count as usize).collect();
            scripts.push(Script { restarted, fault: fault.clone() });
        }
    }
    scripts
}

/// The change that gives a member those settings of a plan that advice may change.
fn tuning(plan: &Plan) -> Box<Tuning> {
    let mut names = vec!["heartbeat", "election_timeout", "max_lease"];

    // If members differ in pre-vote, the advice leaves that alone.
    names.extend(plan.extras.nodes.values().all(|own| own.pre_vote.is_none()).then_some("pre_vote"));
    Box::new(Tuning { names, options: plan.cluster.raft.clone(), variations: plan.extras.raft })
}
