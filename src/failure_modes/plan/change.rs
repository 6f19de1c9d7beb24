//! A change to the user's file, and the changes that may help some rows.

use crate::remedy::Remedy;
use crate::remedy::propose::measures::{Kind, remedies};
use crate::remedy::propose::options_and_timers::single_changes;
use crate::remedy::propose::suspects::usual_faults;
use crate::remedy::propose::validity::objection;
use squall_core::plan::Plan;
use squall_fuzzer::failure_modes::{Row, Subject};
use squall_fuzzer::runner::extended_report;
use squall_language::scenario;

/// The settings in which the plan of a remedy differs from the plan that it was proposed for.
#[derive(Clone)]
pub(super) struct Change {
    from: Plan,
    pub(super) remedy: Remedy,
}

/// A change, and the cluster with it.
pub(super) struct Candidate {
    pub(super) change: Change,
    pub(super) subject: Subject,
}

impl Change {
    pub(super) fn new(from: &Plan, remedy: Remedy) -> Self {
        Self { from: from.clone(), remedy }
    }

    /// The cluster with this change; `None` if its file can't have it.
    pub(super) fn applied_to(&self, subject: &Subject) -> Option<Subject> {
        let text = scenario::patched(&subject.text, &self.from, &self.remedy.measure.plan)?;
        subject.variant(&text, subject.plan.cluster.implementation)
    }

    /// The same, but also `None` if nothing changes, or if the file gets a new warning.
    pub(super) fn tried_on(self, subject: &Subject) -> Option<Candidate> {
        let variant = self.applied_to(subject)?;
        let is_fit =
            variant.text != subject.text && objection(&subject.scenario, &variant.scenario).is_none();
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

/// The changes of settings that `explain` proposes for the worst runs of these rows.
pub(super) fn proposed_for(rows: &[&Row], subject: &Subject) -> Vec<Candidate> {
    let mut changes: Vec<Change> = Vec::new();
    for row in rows {
        let plan = row.worst_run(subject, subject);
        let report = extended_report(&plan);

        for remedy in remedies(&plan, &report, &usual_faults(&[&report])) {
            // Nobody knows beforehand whom a fault will hit, or who will lead by then.
            let changed = &remedy.measure.plan;
            let is_setting = !remedy.is_aimed()
                && changed.faults == plan.faults
                && changed.cluster.first_leader == plan.cluster.first_leader;

            // A further voter needs a site, which only the layout can give it.
            let has_place = changed.cluster.voters == plan.cluster.voters || plan.network.links.is_empty();
            let is_new = changes.iter().all(|known| known.remedy.measure.name != remedy.measure.name);
            if is_setting && has_place && is_new {
                changes.push(Change::new(&plan, remedy));
            }
        }
    }
    changes.into_iter().filter_map(|change| change.tried_on(subject)).collect()
}
