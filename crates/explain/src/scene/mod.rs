//! The scene of a failure: the likely mistake, what the nodes involved hold, and their steps.
//!
//! The run is repeated up to the failure, for the state of all nodes (`cluster`). If a rule broke, its
//! mistake names the nodes. Otherwise the software has left something undone, and `stalls`, `elections` or
//! `duties` follow Raft's course to the first step that is missing. One more run then collects what these
//! nodes did (`steps`).
//!
//! - All of it comes from records, so it works for every implementation. Only a Go package also shows
//!   where it `waits`, and has sentences of its own (`packages`).
//! - A sentence about a mistake states only what the records show. The reader draws the conclusion.
//! - Faults can excuse a missing step, so one is looked for only where the software is known to have failed.
//!   Even there, a step that the settings allow is marked as lawful.

mod cluster;
mod duties;
mod elections;
pub(crate) mod harness;
mod node;
mod packages;
mod portrait;
mod stalls;
mod steps;
mod stuck;
#[cfg(test)]
mod tests;
mod waits;

pub(crate) use steps::NodeEvent;
pub(crate) use stuck::Stuck;
pub use waits::{are_waits_wanted, report_waits};

use cluster::{Cluster, Until};
use portrait::Portrait;
use serde::Serialize;
use squall_core::ids::{NodeId, RecordId};
use squall_core::plan::{Event, Expectation, NodeState, Plan};
use squall_core::property::Property;
use squall_core::time::{Duration, Time};
use squall_findings::{BrokenRule, BrokenRules, Decisive};
use squall_judges::{Judgement, Order, OrderState, Task};
use squall_report::Report;
use steps::{Selection, Topic};

/// Maximum number of nodes in a scene.
const MOST_NODES: usize = 4;

/// What the nodes involved in a failure held and did.
#[derive(Serialize)]
pub(crate) struct Scene {
    /// The step that is missing or wrong. A broken rule has its decisive record instead.
    pub(crate) mistake: Option<String>,
    /// Whether Raft allows that step with the settings and faults of the run, so that it is no mistake.
    pub(crate) is_lawful: bool,
    /// The time at which the nodes are shown.
    #[serde(rename = "at_ns")]
    pub(crate) time: Time,
    pub(crate) nodes: Vec<Portrait>,
    pub(crate) steps: Vec<NodeEvent>,
}

/// The scene of a run's first failure, and its nodes at the end if it is stuck.
#[derive(Default)]
pub(crate) struct Inspection {
    pub(crate) scene: Option<Scene>,
    pub(crate) stuck: Option<Stuck>,
    /// Whether the scene is about the standstill at the end. If not, that is a consequence of the failure.
    pub(crate) is_about_end: bool,
}

/// A likely mistake, and where to look for it.
struct Suspicion {
    text: String,
    /// The nodes involved, the most important first.
    nodes: Vec<NodeId>,
    /// Steps matter from this time on.
    from: Time,
    topics: &'static [Topic],
    /// A record whose step has to be shown.
    pinned: Option<RecordId>,
    is_lawful: bool,
}

impl Suspicion {
    fn new(
        text: String,
        nodes: impl IntoIterator<Item = NodeId>,
        from: Time,
        topics: &'static [Topic],
    ) -> Self {
        Self { text, nodes: nodes.into_iter().collect(), from, topics, pinned: None, is_lawful: false }
    }

    /// Clears the software if the excuse holds, and then adds the sentence with the reason.
    fn excused_if(self, holds: bool, reason: &str) -> Self {
        if holds { Self { text: format!("{} {reason}", self.text), is_lawful: true, ..self } } else { self }
    }
}

impl Inspection {
    /// Inspects a run. `broken` has the rules that it broke, and then its panic; `decisive` has the
    /// record that shows the mistake of each.
    pub(crate) fn new(
        plan: &Plan,
        report: &Report,
        broken: &BrokenRules,
        decisive: &[Option<Decisive>],
    ) -> Self {
        let end = stuck::cluster_at_end(plan, report);
        let stuck = end.as_ref().map(Stuck::new).or_else(|| Stuck::in_long_outage(plan, report));
        let is_mirrored = |stuck: &Stuck| {
            harness::mirror_fails_at(plan, report).is_none_or(|time| stuck.at.is_some_and(|at| at < time))
        };
        let stuck = stuck.filter(is_mirrored);

        // A waived rule was broken by a fault that no software survives.
        let is_waived =
            |name| report.checks.iter().any(|check| check.name == name && report.waiver(check).is_some());
        if let Some(place) = broken.told.iter().position(|broken| !is_waived(broken.check)) {
            let scene = Scene::of_rule(plan, report, &broken.told[place], decisive[place].as_ref());
            return Self { scene: Some(scene), stuck, is_about_end: false };
        }

        let failure = first_failure(report).filter(|_| report.ending.livelock().is_none());
        if let Some(scene) = failure.and_then(|failure| Scene::of_duty(plan, report, failure)) {
            return Self { scene: Some(scene), stuck, is_about_end: false };
        }

        // A standstill that has ended is looked at just before it did.
        let is_about_end = end.is_some();
        let earlier = || {
            let (from, to) = failure.filter(|_| plan.found.is_some())?.period;

            // A failure may show in a single instant, in which a message under way would look like a stall.
            let from = from.min(before(to, plan.cluster.raft.election_timeout.1));
            Some(stuck::cluster_after(plan, from, before(to, Duration::from_nanos(1))))
        };

        // In other runs than findings, a request may go unanswered because the cluster is overloaded.
        let scene = end.or_else(earlier).and_then(|cluster| {
            let suspicion = stalls::suspicion(&cluster)
                .or_else(|| duties::unserved_request(&cluster).filter(|_| plan.found.is_some()))?;
            Some(Scene::new(&cluster, suspicion, Until::Time(cluster.now)))
        });
        Self { scene, stuck, is_about_end }
    }
}

/// An expectation that failed, and the time that shows it.
#[derive(Clone, Copy)]
struct Failure {
    expectation: Expectation,
    period: (Time, Time),
}

fn first_failure(report: &Report) -> Option<Failure> {
    let first = report.expectations.iter().find(|expected| expected.verdict == Judgement::Failed)?;
    Some(Failure { expectation: first.expectation, period: first.measured.shortfall.as_ref()?.period })
}

/// The change or transfer that a failed expectation is about. `period` is the time that shows the failure.
pub(crate) fn order_behind(
    report: &Report,
    expectation: Expectation,
    period: (Time, Time),
) -> Option<&Order> {
    let is_transfer = |order: &&Order| matches!(order.task, Task::Handover(_));
    let mut transfers = report.orders.iter().filter(is_transfer);
    match expectation {
        Expectation::Members { .. } => {
            report.orders.iter().rfind(|order| matches!(order.task, Task::Change(_)))
        }
        Expectation::Count {
            event: Event::ChangeDone | Event::ChangeAborted | Event::ChangeRefused,
            at_least: Some(_),
            ..
        } => {
            // A change that is to end in the period may have begun before it.
            let mut changes =
                report.orders.iter().filter(|order| !is_transfer(order) && order.from <= period.1);
            changes.clone().find(|order| order.from >= period.0).or_else(|| changes.next_back())
        }
        Expectation::NoFailedTransfer { .. } => {
            transfers.find(|order| order.from == period.0 && !order.is_refused())
        }
        Expectation::LeaderChanges { at_least: Some(_), .. }
        | Expectation::Count { event: Event::LeaderElected, at_least: Some(_), .. } => {
            transfers.find(|order| (period.0..=period.1).contains(&order.from))
        }
        _ => None,
    }
}

/// The last change that concerns a node whose vote is not as expected. Later changes may have gone well.
fn change_of_wrong_voter<'r>(plan: &Plan, report: &'r Report, failure: Failure) -> Option<&'r Order> {
    let Expectation::Members { voters, .. } = failure.expectation else { return None };
    let cluster = stuck::cluster_after(plan, Time::ZERO, Time::ZERO + report.simulated);
    let leader = cluster.leader()?;

    let is_wrong = |node| voters.contains(node) != leader.members().votes(node);
    report.orders.iter().rfind(|order| matches!(order.task, Task::Change(change) if duties::subjects(change, leader).iter().any(is_wrong)))
}

impl Scene {
    fn new(cluster: &Cluster<'_>, suspicion: Suspicion, until: Until) -> Self {
        let Suspicion { text, nodes, from, topics, pinned, is_lawful } = suspicion;
        let nodes = portraits(cluster, nodes);
        let selection = Selection {
            nodes: nodes.iter().map(|portrait| portrait.node).collect(),
            topics,
            from,
            until,
            looks_back: false,
            pinned: pinned.into_iter().collect(),
            broke_off: None,
        };
        Self {
            mistake: Some(text),
            is_lawful,
            time: cluster.now,
            nodes,
            steps: selection.steps(cluster.plan),
        }
    }

    /// The nodes at the wrong step behind a violation, or else at the violation, and their steps up to there.
    fn of_rule(plan: &Plan, report: &Report, broken: &BrokenRule, decisive: Option<&Decisive>) -> Self {
        let violation = &broken.violation;
        let decisive = decisive.filter(|decisive| decisive.linked);
        let pinned: Vec<RecordId> =
            decisive.iter().map(|decisive| decisive.record).chain([violation.record]).collect();

        // By the time of the harm, the nodes may have nothing left of what made the step wrong.
        let step = broken.chain.iter().find(|record| record.id == pinned[0]);
        let (time, until) = match step.filter(|step| step.time < violation.time) {
            Some(step) => (step.time, Until::Time(step.time)),
            None => (violation.time, Until::Record(violation.record)),
        };
        let cluster = Cluster::at(plan, until, time);
        let nodes = portraits(&cluster, nodes_of_rule(plan, broken, decisive));

        // Where no record shows the mistake, any of the last steps may hold it.
        let has_panicked = broken.check == Property::SoundImplementation.name();
        let lately = if has_panicked || decisive.is_none() { cluster.timeout() } else { Duration::ZERO };
        let selection = Selection {
            nodes: nodes.iter().map(|portrait| portrait.node).collect(),
            topics: Topic::ALL,
            from: before(time, lately),
            until,
            looks_back: true,
            pinned,
            broke_off: (has_panicked && report.ending.has_broken_off()).then_some(violation.record),
        };
        Self { mistake: None, is_lawful: false, time, nodes, steps: selection.steps(plan) }
    }

    /// The scene of an expectation that asks for more than progress; `None` for the others.
    fn of_duty(plan: &Plan, report: &Report, failure: Failure) -> Option<Self> {
        // Random runs demand only what the software owes. An undisturbed transfer is owed in any scenario.
        if plan.found.is_none() && !matches!(failure.expectation, Expectation::NoFailedTransfer { .. }) {
            return None;
        }

        let order = change_of_wrong_voter(plan, report, failure)
            .or_else(|| order_behind(report, failure.expectation, failure.period));
        if let Some(order) = order {
            return Self::of_order(plan, report, order, failure.period.1);
        }

        if let Some(scene) = Self::of_slow_request(plan, failure) {
            return Some(scene);
        }

        let (from, to) = failure.period;
        let (cluster, suspect): (_, fn(&Cluster<'_>) -> Option<Suspicion>) = match failure.expectation {
            Expectation::LeaderChanges { at_most: Some(_), .. } => return Self::of_deposition(plan, from),
            Expectation::NoLeaderWithoutQuorum { .. }
            | Expectation::Count { event: Event::LeaderElected, .. } => {
                (stuck::cluster_after(plan, from, to), |cluster| elections::missing_successor(cluster))
            }
            Expectation::Count { event: Event::SnapshotTaken, .. }
            | Expectation::InState { state: NodeState::LogLength(_), .. } => {
                (stuck::cluster_after(plan, from, to), duties::long_log)
            }
            Expectation::InState { state: NodeState::Joint, .. } => {
                (stuck::cluster_after(plan, Time::ZERO, to), duties::lasting_joint)
            }
            Expectation::InState { state: NodeState::Behind(_), .. } => {
                (stuck::cluster_after(plan, Time::ZERO, to), |cluster| {
                    stalls::suspicion(cluster).or_else(|| duties::furthest_behind(cluster))
                })
            }
            Expectation::Availability { .. }
            | Expectation::Latency { .. }
            | Expectation::Returns { .. }
            | Expectation::Count { .. } => {
                let end = Time::ZERO + report.simulated;
                (Cluster::at(plan, Until::Time(end), from), |cluster| {
                    stalls::suspicion(cluster).or_else(|| duties::unserved_request(cluster))
                })
            }
            _ => return None,
        };
        Some(Self::new(&cluster, suspect(&cluster)?, Until::Time(cluster.now)))
    }

    /// The scene of a request that had to be answered before any election timeout could run out. The other
    /// scenes take only longer silences for a stall, and by then a later request may have ended this one.
    fn of_slow_request(plan: &Plan, failure: Failure) -> Option<Self> {
        let Expectation::Latency { at_most: Some(at_most), .. } = failure.expectation else { return None };
        if at_most > plan.cluster.raft.election_timeout.1 {
            return None;
        }

        // Part of the limit passes before a request reaches its node.
        let patience = Duration::from_nanos(at_most.nanos() / 2);
        let (from, to) = failure.period;
        let cluster = Cluster::at(plan, Until::Time(to), from);
        let suspicion = duties::unanswered_request(&cluster, to, patience)?;
        Some(Self::new(&cluster, suspicion, Until::Time(to)))
    }

    /// The scene of a change or a transfer that had to succeed by a `deadline`.
    fn of_order(plan: &Plan, report: &Report, order: &Order, deadline: Time) -> Option<Self> {
        // The next step of a scenario may crash the nodes that the change should have made needless.
        let starts = report.faults.iter().filter_map(|fault| fault.from_ns).map(Time::from_nanos);
        let next_fault = starts.filter(|start| *start > order.from).min();
        let end = match order.state {
            _ if order.is_open() || order.state == OrderState::Done => {
                next_fault.map_or(deadline, |start| before(start, Duration::from_nanos(1)))
            }
            OrderState::Overtaken(_) => before(order.since, Duration::from_nanos(1)),
            _ => order.since,
        };

        let cluster = stuck::cluster_after(plan, order.from, end.min(deadline));
        let suspicion = match order.task {
            Task::Change(change) => duties::change(&cluster, order, change)?,
            Task::Handover(successor) => duties::transfer(&cluster, order, successor)?,
            _ => return None,
        };
        Some(Self::new(&cluster, suspicion, Until::Time(cluster.now)))
    }

    /// The scene of the step that ended the office of a leader at the time `lost`.
    fn of_deposition(plan: &Plan, lost: Time) -> Option<Self> {
        let challenge = *Cluster::at(plan, Until::Time(lost), lost).challenges.last()?;
        let cluster = Cluster::at(plan, Until::Record(challenge.record), challenge.time);

        let mut suspicion = elections::deposition(&cluster, challenge)?;
        suspicion.pinned = Some(challenge.record);
        Some(Self::new(&cluster, suspicion, Until::Time(lost)))
    }
}

/// The node that erred, the others that its step is about, and those of the violation.
fn nodes_of_rule(plan: &Plan, broken: &BrokenRule, decisive: Option<&Decisive>) -> Vec<NodeId> {
    let mut nodes = decisive.map_or(Vec::new(), |decisive| decisive.nodes.clone());
    nodes.extend(broken.chain.last().and_then(|violation| violation.node.as_node()));
    if let Some(mistake) = squall_findings::mistake_of(plan, broken.check, &broken.violation) {
        nodes.extend(mistake.what.facts().nodes);
    }

    // A wrong result shows at a client, and names no node. The last one of its chain gave the answer.
    if nodes.is_empty() {
        nodes.extend(broken.chain.iter().rev().find_map(|record| record.node.as_node()));
    }
    nodes
}

/// The first few of these nodes, each once.
fn portraits(cluster: &Cluster<'_>, ids: Vec<NodeId>) -> Vec<Portrait> {
    let mut portraits: Vec<Portrait> = Vec::new();
    for node in ids.into_iter().filter_map(|id| cluster.node(id)) {
        if portraits.len() < MOST_NODES && portraits.iter().all(|known| known.node != node.id) {
            portraits.push(Portrait::new(cluster, node));
        }
    }
    portraits
}

/// An earlier time, but none before the run.
fn before(time: Time, length: Duration) -> Time {
    Time::from_nanos(time.nanos().saturating_sub(length.nanos()))
}
