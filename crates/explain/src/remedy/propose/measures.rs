//! Measures that an operator can take against the trouble of a run. Each is the same plan with one thing
//! changed.
//!
//! Other options of the protocol and other timers are always proposed, by `options_and_timers`. Everything
//! else is aimed at the `Suspects`, which are what the run's blame names: `settings` changes blamed
//! settings, `by_hand` acts on blamed nodes, and `repairs` ends their faults. `put_off` and `schedule` change
//! the times of the operator's own work, `placement` moves the leader, `alignment` makes nodes alike,
//! `operations` guard routine work, and `safeguards` protect the rules.
//!
//! This file gathers the proposals, and orders their kinds by [`Precedence`]. Runs decide whether one helps.

use super::case::Intervention;
use super::proposals::Proposals;
use super::suspects::{Culprit, Suspects};
use super::{
    alignment, by_hand, operations, options_and_timers, placement, put_off, repairs, safeguards, schedule,
    settings,
};
use crate::remedy::Setting;
use crate::remedy::cost::{Burden, Cost};
use squall_core::plan::Plan;
use squall_core::trace::{ActionKind, FaultSource};
use squall_judges::{FaultSpan, RunVerdict};
use squall_report::Report;

/// The name and the cost of the remedy for `vote_ignores_logs`.
pub const LOG_CHECK: (&str, &str) =
    ("the log check for votes", "a node whose log is behind can't be elected");

/// Something that an operator can change.
#[derive(Clone, Debug)]
pub struct Measure {
    /// Its description, to follow "with".
    pub name: String,
    /// The plan with it.
    pub plan: Plan,
}

/// A measure with its cost.
#[derive(Clone, Debug)]
pub struct Remedy {
    pub measure: Measure,
    pub cost: Cost,
    pub kind: Kind,
    /// The two remedies that it combines, if it does. The second was proposed for the plan of the first.
    pub parts: Option<Box<[Self; 2]>>,
}

/// What a measure does, without its nodes and times. Those may differ from seed to seed, so the kind is what
/// identifies a measure across seeds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    /// Switches options of the protocol on.
    Options,
    /// Changes the heartbeat or the election timeouts.
    Timers,
    /// Gives settings the values of a baseline.
    Undo,
    /// Gives a node the settings of the others.
    Alignment,
    /// Prefers some nodes as leaders.
    Placement,
    /// Takes a mechanism away, such as a circuit breaker.
    Removal,
    /// Changes any other setting.
    Setting,
    /// Delays the operator's own work.
    PutOff,
    /// Acts on one of the nodes that are blamed for `culprit`. The node that did most harm has `rank` 0.
    OnNode { step: Intervention, culprit: Culprit, rank: usize },
    /// Acts on all nodes that a culprit has hit; without one, on all that are lost.
    OnAll { step: Intervention, culprit: Option<Culprit> },
    /// Ends all faults of this kind.
    Repair(ActionKind),
    /// Does the operator's own work at other times.
    Schedule(schedule::Change),
}

/// The settings that protect the safety rules which the run of this report has broken.
pub fn safeguard_remedies(plan: &Plan, report: &Report) -> Vec<Remedy> {
    let mut proposals = Proposals::new(plan);
    safeguards::propose(report, &mut proposals);
    proposals.into_remedies()
}

/// The order in which an expert tries changes, the safest first. A defence such as pre-vote costs next to
/// nothing, but other timers trade slower failovers against needless elections.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Precedence {
    Undo,
    /// Only the plan puts these first, for rows that are unsafe.
    Safeguard,
    Defence,
    Alignment,
    Placement,
    /// Clients, retries, and any other setting or step.
    Adjustment,
    Removal,
    Hardware,
    Timers,
    LastResort,
}

impl Kind {
    /// Whether it changes another setting than options and timers. Each such change is an idea of its own.
    pub const fn is_other_setting(self) -> bool {
        matches!(self, Self::Undo | Self::Alignment | Self::Placement | Self::Removal | Self::Setting)
    }
}

impl Remedy {
    /// A change of a setting that has no cost.
    pub fn new(measure: Measure) -> Self {
        Self { measure, cost: Cost::default(), kind: Kind::Setting, parts: None }
    }

    /// Its place in the order of safety. A pair has that of its riskier part.
    pub fn precedence(&self) -> Precedence {
        if let Some([first, second]) = self.parts.as_deref() {
            return first.precedence().max(second.precedence());
        }
        match self.kind {
            _ if self.cost.is_last_resort() => Precedence::LastResort,
            Kind::Undo => Precedence::Undo,
            Kind::Options => Precedence::Defence,
            Kind::Alignment => Precedence::Alignment,
            Kind::Placement => Precedence::Placement,
            Kind::Removal => Precedence::Removal,
            Kind::Timers => Precedence::Timers,
            _ if self.cost.reaches(Burden::Repair) => Precedence::Hardware,
            _ => Precedence::Adjustment,
        }
    }

    /// Whether it ends this fault, or acts on a node because of it.
    pub(crate) fn is_aimed_at(&self, fault: &FaultSpan) -> bool {
        match self.kind {
            Kind::OnNode { culprit, .. } => culprit == Culprit::Fault(fault.source),
            kind => kind == Kind::Repair(fault.action),
        }
    }

    /// Whether it depends on whom faults hit and when, so that it has to be aimed anew for each seed.
    pub fn is_aimed(&self) -> bool {
        match &self.parts {
            Some(parts) => parts.iter().any(Self::is_aimed),
            None => {
                !self.kind.is_other_setting()
                    && !matches!(self.kind, Kind::Options | Kind::Timers | Kind::PutOff)
            }
        }
    }

    /// Whether the two are variants of one idea, such as two lengths of timeouts.
    pub(crate) fn is_like(&self, other: &Self) -> bool {
        match (&self.parts, &other.parts) {
            (None, None) if self.kind.is_other_setting() => self.measure.name == other.measure.name,
            (None, None) => match (self.kind, other.kind) {
                (Kind::OnAll { step, .. }, Kind::OnAll { step: other_step, .. }) => step == other_step,
                (kind, other_kind) => kind == other_kind,
            },
            (Some(own), Some(others)) => {
                own.iter().all(|part| others.iter().any(|other| part.is_like(other)))
            }
            _ => false,
        }
    }

    /// Whether a reader who knows the `other` learns nothing from this one: it is like that one, or takes the
    /// same step on another node.
    pub(crate) fn repeats(&self, other: &Self) -> bool {
        let step = |remedy: &Self| match remedy.kind {
            Kind::OnNode { step, .. } if remedy.parts.is_none() => Some(step),
            _ => None,
        };
        self.is_like(other) || step(self).is_some_and(|own| step(other) == Some(own))
    }

    /// This remedy as it is among those that were proposed for a run with another seed.
    pub(crate) fn among<'a>(&self, proposed: &'a [Self]) -> Option<&'a Self> {
        let is_same = |other: &&Self| {
            self.kind == other.kind && (self.is_aimed() || self.measure.name == other.measure.name)
        };
        proposed.iter().find(is_same)
    }

    /// Whether this remedy adds something to a `first`. It must not move the steps that the first has made.
    pub(crate) fn can_follow(&self, first: &Self) -> bool {
        let moves_steps = matches!(self.kind, Kind::PutOff | Kind::Schedule(schedule::Change::Swap(_)));
        !(self.is_like(first) || moves_steps && first.is_aimed())
    }

    /// This remedy together with a `second`, which was proposed for its plan.
    pub(crate) fn and(&self, second: Self) -> Self {
        let name = format!("{}, and {}", self.measure.name, second.measure.name);
        Self {
            measure: Measure { name, plan: second.measure.plan.clone() },
            cost: self.cost.clone().plus(second.cost.clone()),
            kind: second.kind,
            parts: Some(Box::new([self.clone(), second])),
        }
    }

    /// One remedy with the names and costs of all these changes, which together lead to this plan.
    pub fn of_all<'a>(changes: impl IntoIterator<Item = &'a Self>, plan: Plan) -> Self {
        let changes: Vec<&Self> = changes.into_iter().collect();
        let cost = changes.iter().fold(Cost::default(), |cost, change| cost.plus(change.cost.clone()));

        let groups = changes.chunk_by(|one, next| one.kind == Kind::Options && next.kind == Kind::Options);
        let name_of =
            |group: &[&Self]| Vec::from_iter(group.iter().map(|change| &*change.measure.name)).join(" + ");
        let name = match &Vec::from_iter(groups.map(name_of))[..] {
            [first @ .., last] if !first.is_empty() => format!("{}, and {last}", first.join(", ")),
            only => only.concat(),
        };
        Self { cost, ..Self::new(Measure { name, plan }) }
    }

    /// The remedy that leads from a plan to its variant with other options or timers.
    pub(crate) fn of_settings(plan: &Plan, changed: &Plan) -> Self {
        Self::of_all(&options_and_timers::single_changes(plan, changed), changed.clone())
    }

    /// A remedy that changes nothing.
    #[cfg(test)]
    pub(crate) fn example(name: &str, burden: Burden) -> Self {
        let text = r#"(format: 1, name: "test", duration: "1s", cluster: (voters: 3))"#;
        let (plan, _) = squall_language::scenario::read(text).expect("valid");
        Self { cost: Cost::new(burden, "a cost"), ..Self::new(Measure { name: name.into(), plan }) }
    }
}

/// Everything that can be tried against what is blamed in this run, and against the `usual` faults, which are
/// blamed with most other seeds.
pub fn remedies(plan: &Plan, report: &Report, usual: &[FaultSource]) -> Vec<Remedy> {
    let suspects = Suspects::new(plan, report, usual);
    propose_all(plan, report, &suspects).into_remedies()
}

/// Only those of the [`remedies`] that are [aimed](Remedy::is_aimed).
pub(crate) fn aimed_remedies(plan: &Plan, report: &Report, usual: &[FaultSource]) -> Vec<Remedy> {
    let suspects = Suspects::new(plan, report, usual);
    propose_aimed(plan, report, &suspects).into_remedies()
}

/// The options of the protocol that can be switched on, the fewest first.
pub(crate) fn other_options(plan: &Plan) -> Vec<Measure> {
    without_costs(option_remedies(plan))
}

pub fn option_remedies(plan: &Plan) -> Vec<Remedy> {
    let mut proposals = Proposals::new(plan);
    options_and_timers::propose_options(plan, &mut proposals);
    proposals.into_remedies()
}

/// A longer grace period for each rule of the cluster's automation.
pub fn automation_remedies(plan: &Plan) -> Vec<Remedy> {
    let mut proposals = Proposals::new(plan);
    operations::propose_grace(plan, |place| plan.storms[place].is_automation, &mut proposals);
    proposals.into_remedies()
}

/// Timers near the present ones, and last the `calm` ones, which are best without the scenario's faults.
pub(crate) fn other_timers(plan: &Plan, calm: Option<Setting>) -> Vec<Measure> {
    without_costs(timer_remedies(plan, calm))
}

pub(crate) fn timer_remedies(plan: &Plan, calm: Option<Setting>) -> Vec<Remedy> {
    let mut proposals = Proposals::new(plan);
    options_and_timers::propose_timers(plan, &mut proposals);
    if let Some(setting) = calm {
        options_and_timers::propose_setting(plan, setting, &mut proposals);
    }
    proposals.into_remedies()
}

fn without_costs(remedies: Vec<Remedy>) -> Vec<Measure> {
    remedies.into_iter().map(|remedy| remedy.measure).collect()
}

/// Gathers the proposals of all kinds.
fn propose_all<'a>(plan: &'a Plan, report: &Report, suspects: &Suspects<'_>) -> Proposals<'a> {
    // Any other change would only hide that votes are unsafe, as pre-vote does for a follower that returns.
    if plan.cluster.raft.quirks.vote_ignores_logs && report.verdict == RunVerdict::Safety {
        let mut proposals = Proposals::new(plan);
        safeguards::propose(report, &mut proposals);
        return proposals;
    }

    let mut proposals = propose_aimed(plan, report, suspects);
    safeguards::propose(report, &mut proposals);
    operations::propose_settings(plan, report, &mut proposals);
    alignment::propose(plan, &mut proposals);
    placement::propose(plan, report, &mut proposals);
    put_off::propose(plan, report, suspects, &mut proposals);
    settings::propose(plan, report, suspects, &mut proposals);
    options_and_timers::propose_options(plan, &mut proposals);
    options_and_timers::propose_timers(plan, &mut proposals);
    if report.failed() {
        options_and_timers::propose_risky_timers(plan, &mut proposals);
    }
    proposals
}

fn propose_aimed<'a>(plan: &'a Plan, report: &Report, suspects: &Suspects<'_>) -> Proposals<'a> {
    let mut proposals = Proposals::new(plan);
    by_hand::propose(plan, report, suspects, &mut proposals);
    operations::propose_to_wait(plan, report, suspects, &mut proposals);
    schedule::propose(plan, report, suspects, &mut proposals);
    repairs::propose(plan, report, suspects, &mut proposals);
    proposals
}

#[cfg(test)]
mod tests {
    use super::*;
    use squall_language::scenario;

    #[test]
    fn other_timers_are_accepted_by_the_system_and_by_check() {
        let names = |cluster: &str| {
            let text = format!(r#"(format: 1, name: "a", duration: "9s", cluster: (voters: 3, {cluster}))"#);
            let (plan, _) = scenario::read(&text).expect("a valid scenario");
            Vec::from_iter(other_timers(&plan, None).into_iter().map(|measure| measure.name))
        };

        let flags = [
            "--heartbeat-interval=200 --election-timeout=2000",
            "--heartbeat-interval=500 --election-timeout=5000",
        ];
        assert_eq!(names("like: Etcd"), flags);

        let halved = "election timeouts from 75ms to 150ms".to_owned();
        assert!(names("").contains(&halved));
        let with_slow_disk = names(r#"disk: (flush: Constant("70ms"))"#);
        assert!(!with_slow_disk.contains(&halved), "a round trip and a flush take longer");
    }
}
