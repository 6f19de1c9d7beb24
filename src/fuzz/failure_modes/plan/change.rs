//! A change to the user's file, and the changes that may help some rows.

use super::reversals;
use crate::explain::remedy::cost::Cost;
use crate::explain::remedy::propose::measures::{Kind, Precedence, option_remedies, remedies};
use crate::explain::remedy::propose::options_and_timers::single_changes;
use crate::explain::remedy::propose::suspects::usual_faults;
use crate::explain::remedy::propose::validity::objection;
use crate::explain::remedy::{Measure, Remedy};
use squall_core::plan::Plan;
use squall_fuzzer::failure_modes::{Row, Subject};
use squall_fuzzer::runner::extended_report;
use squall_language::scenario::{self, Edit};

/// The settings in which the plan of a remedy differs from the plan that it was proposed for, or edits of
/// text.
#[derive(Clone)]
pub(super) struct Change {
    from: Plan,
    edits: Vec<Edit>,
    pub(super) remedy: Remedy,
}

/// A change, and the cluster with it.
#[derive(Clone)]
pub(super) struct Candidate {
    pub(super) change: Change,
    pub(super) subject: Subject,
}

impl Change {
    pub(super) fn new(from: &Plan, remedy: Remedy) -> Self {
        Self { from: from.clone(), edits: Vec::new(), remedy }
    }

    pub(super) fn of_text(edits: &[Edit], kind: Kind, name: String, cost: Cost, subject: &Subject) -> Self {
        let remedy = Remedy { kind, cost, ..Remedy::new(Measure { name, plan: subject.scenario.clone() }) };
        Self { edits: edits.into(), ..Self::new(&subject.scenario, remedy) }
    }

    pub(super) fn name(&self) -> &str {
        &self.remedy.measure.name
    }

    pub(super) fn precedence(&self) -> Precedence {
        self.remedy.precedence()
    }

    /// Whether it only turns on pre-vote or check-quorum, which an expert wants even if no goal needs them.
    pub(super) fn is_standard_defence(&self) -> bool {
        self.remedy.kind == Kind::Options
            && self.remedy.measure.plan.cluster.raft.sticky == self.from.cluster.raft.sticky
    }

    /// The cluster with this change; `None` if its file can't have it.
    pub(super) fn applied_to(&self, subject: &Subject) -> Option<Subject> {
        let text = match &self.edits[..] {
            [] => scenario::patched(&subject.text, &self.from, &self.remedy.measure.plan)?,
            edits => edits.iter().fold(subject.text.clone(), |text, edit| edit.applied_to(&text)),
        };
        subject.variant(&text, subject.plan.cluster.implementation)
    }

    /// The same, but also `None` if nothing changes, if its runs are too large, or if it gets a new warning.
    pub(super) fn tried_on(self, subject: &Subject) -> Option<Candidate> {
        let variant = self.applied_to(subject)?;
        let is_fit = variant.scenario != subject.scenario
            && scenario::runs_in_memory(&variant.plan) > 0
            && objection(&subject.scenario, &variant.scenario).is_none();
        is_fit.then_some(Candidate { change: self, subject: variant })
    }

    /// One change for each option that it switches on, or else itself.
    pub(super) fn parts(self) -> Vec<Self> {
        if self.remedy.kind != Kind::Options {
            return vec![self];
        }
        let parts = single_changes(&self.from, &self.remedy.measure.plan);
        parts.into_iter().map(|remedy| Self::new(&self.from, remedy)).collect()
    }
}

/// All changes that may help these failing rows, the safest first. Without any, only the standard defences.
pub(super) fn candidates(failing: &[&Row], undoable: &[Edit], subject: &Subject) -> Vec<Candidate> {
    let options =
        option_remedies(&subject.scenario).into_iter().map(|remedy| Change::new(&subject.scenario, remedy));
    let mut proposed = Vec::from_iter(
        options.filter(Change::is_standard_defence).filter_map(|change| change.tried_on(subject)),
    );
    if !failing.is_empty() {
        proposed.extend(reversals::to_baseline(undoable, subject));
        proposed.extend(reversals::to_defaults(subject));
        proposed.extend(proposed_for(failing, subject));
    }
    proposed.sort_by_key(|candidate| candidate.change.precedence());

    let mut distinct: Vec<Candidate> = Vec::new();
    for candidate in proposed {
        if distinct.iter().all(|known| known.subject.scenario != candidate.subject.scenario) {
            distinct.push(candidate);
        }
    }
    distinct
}

/// The changes of settings that `explain` proposes for the worst runs of these rows.
fn proposed_for(rows: &[&Row], subject: &Subject) -> Vec<Candidate> {
    let mut changes: Vec<Change> = Vec::new();
    for row in rows {
        let plan = row.beginning_of_worst_run(subject, subject);
        let report = extended_report(&plan);

        for remedy in remedies(&plan, &report, &usual_faults(&[&report])) {
            // Nobody knows beforehand whom a fault will hit, or who will lead by then.
            let changed = &remedy.measure.plan;
            let is_setting = !remedy.is_aimed()
                && changed.faults == plan.faults
                && changed.cluster.first_leader == plan.cluster.first_leader;

            // A further voter needs a site, which only the layout can give it.
            let has_place = changed.cluster.voters == plan.cluster.voters || plan.network.links.is_empty();
            let is_new = changes.iter().all(|known| known.name() != remedy.measure.name);
            if is_setting && has_place && is_new {
                changes.push(Change::new(&plan, remedy));
            }
        }
    }
    changes.into_iter().filter_map(|change| change.tried_on(subject)).collect()
}
