//! A change to the user's file, and the changes that may help some rows.

use super::choice::{Offer, is_unsafe};
use super::reversals;
use serde::Serialize;
use squall_core::plan::Plan;
use squall_explain::remedy::cost::{Burden, Cost};
use squall_explain::remedy::propose::measures::{
    Kind, Precedence, automation_remedies, option_remedies, remedies, safeguard_remedies,
};
use squall_explain::remedy::propose::options_and_timers::single_changes;
use squall_explain::remedy::propose::suspects::usual_faults;
use squall_explain::remedy::propose::validity::objection;
use squall_explain::remedy::{Measure, Remedy};
use squall_failure_modes::{ClusterUnderTest, Row};
use squall_language::scenario::{self, Edit};
use squall_runner::Run;

/// The settings in which the plan of a remedy differs from the plan that it was proposed for, or edits of
/// text.
#[derive(Clone)]
pub(super) struct FileChange {
    from: Plan,
    edits: Vec<Edit>,
    pub(super) remedy: Remedy,
    /// Whether it removes the cause of a broken safety rule.
    pub(super) is_safeguard: bool,
}

/// A change, and the cluster with it.
#[derive(Clone)]
pub(super) struct Candidate {
    pub(super) change: FileChange,
    pub(super) under_test: ClusterUnderTest,
}

/// A change that may help, but that the user's file can't have.
#[derive(Clone, PartialEq, Serialize)]
pub(super) struct Untried {
    pub(super) with: String,
    pub(super) why: &'static str,
}

impl FileChange {
    pub(super) fn new(from: &Plan, remedy: Remedy) -> Self {
        Self { from: from.clone(), edits: Vec::new(), remedy, is_safeguard: false }
    }

    pub(super) fn of_text(
        edits: &[Edit],
        kind: Kind,
        name: String,
        cost: Cost,
        under_test: &ClusterUnderTest,
    ) -> Self {
        let remedy =
            Remedy { kind, cost, ..Remedy::new(Measure { name, plan: under_test.scenario.clone() }) };
        Self { edits: edits.into(), ..Self::new(&under_test.scenario, remedy) }
    }

    pub(super) fn name(&self) -> &str {
        &self.remedy.measure.name
    }

    pub(super) fn precedence(&self) -> Precedence {
        if self.is_safeguard { Precedence::Safeguard } else { self.remedy.precedence() }
    }

    /// Whether it only turns on pre-vote or check-quorum, which an expert wants even if no goal needs them.
    pub(super) fn is_standard_defence(&self) -> bool {
        self.remedy.kind == Kind::Options
            && self.remedy.measure.plan.cluster.raft.sticky == self.from.cluster.raft.sticky
    }

    pub(super) fn offer(&self) -> Offer<'_> {
        Offer {
            name: self.name(),
            precedence: self.precedence(),
            is_standard_defence: self.is_standard_defence(),
            is_harmless: self.remedy.kind.is_other_setting() && !self.remedy.cost.reaches(Burden::Risk),
        }
    }

    /// The cluster with this change; `None` if its file can't have it.
    pub(super) fn applied_to(&self, under_test: &ClusterUnderTest) -> Option<ClusterUnderTest> {
        let text = match &self.edits[..] {
            [] => scenario::patched(&under_test.text, &self.from, &self.remedy.measure.plan)?,
            edits => edits.iter().fold(under_test.text.clone(), |text, edit| edit.applied_to(&text)),
        };
        under_test.variant(&text, under_test.plan.cluster.implementation)
    }

    /// The same, but also `None` if nothing changes, if its runs are too large, or if it gets a new warning.
    pub(super) fn tried_on(self, under_test: &ClusterUnderTest) -> Option<Candidate> {
        let variant = self.applied_to(under_test)?;
        let is_fit = variant.scenario != under_test.scenario
            && scenario::runs_in_memory(&variant.plan) > 0
            && objection(&under_test.scenario, &variant.scenario).is_none();
        is_fit.then_some(Candidate { change: self, under_test: variant })
    }

    /// Why the file of a cluster can't have it; none if it can.
    pub(super) fn obstacle(&self, under_test: &ClusterUnderTest) -> Option<Untried> {
        if self.applied_to(under_test).is_some() {
            return None;
        }

        let without_script = scenario::write(&under_test.plan.without_sites());
        let why = match scenario::patched(&without_script, &self.from, &self.remedy.measure.plan) {
            Some(_) if under_test.own_faults > 0 => {
                "a step in your `faults` would no longer be valid. Leave that step out"
            }
            _ => "it takes more than an edit of some fields of your file",
        };
        Some(Untried { with: self.name().into(), why })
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
/// Those that the file can't have go to `untried`.
pub(super) fn candidates(
    failing: &[&Row],
    undoable: &[Edit],
    under_test: &ClusterUnderTest,
    untried: &mut Vec<Untried>,
) -> Vec<Candidate> {
    let mut proposed = standard_defences(under_test);
    if !failing.is_empty() {
        proposed.extend(reversals::to_baseline(undoable, under_test));
        proposed.extend(reversals::to_defaults(under_test));
        let of_automation = automation_remedies(&under_test.scenario).into_iter();
        let of_automation = of_automation.map(|remedy| FileChange::new(&under_test.scenario, remedy));
        for change in of_automation.chain(proposed_for(failing, under_test)) {
            match change.obstacle(under_test) {
                Some(obstacle) => untried.push(obstacle),
                None => proposed.extend(change.tried_on(under_test)),
            }
        }
    }
    proposed.sort_by_key(|candidate| candidate.change.precedence());

    let mut distinct: Vec<Candidate> = Vec::new();
    for candidate in proposed {
        if distinct.iter().all(|known| known.under_test.scenario != candidate.under_test.scenario) {
            distinct.push(candidate);
        }
    }
    distinct
}

/// Each of the standard defences that a cluster lacks, and then all together.
pub(super) fn standard_defences(under_test: &ClusterUnderTest) -> Vec<Candidate> {
    let options = option_remedies(&under_test.scenario)
        .into_iter()
        .map(|remedy| FileChange::new(&under_test.scenario, remedy));
    options.filter(FileChange::is_standard_defence).filter_map(|change| change.tried_on(under_test)).collect()
}

/// The changes of settings that `explain` proposes for the worst runs of these rows.
fn proposed_for(rows: &[&Row], under_test: &ClusterUnderTest) -> Vec<FileChange> {
    let mut changes: Vec<FileChange> = Vec::new();
    for row in rows {
        let plan = row.beginning_of_worst_run(under_test, under_test);
        let report = Run::new(&plan).one_of_many().judge().report();
        let safeguards = if is_unsafe(row) { safeguard_remedies(&plan, &report) } else { Vec::new() };

        for remedy in remedies(&plan, &report, &usual_faults(&[&report])) {
            // Nobody knows beforehand whom a fault will hit, or who will lead by then.
            let changed = &remedy.measure.plan;
            let is_setting = !remedy.is_aimed()
                && (&changed.faults, &changed.storms) == (&plan.faults, &plan.storms)
                && changed.cluster.first_leader == plan.cluster.first_leader;

            // A further voter needs a site, which only the layout can give it.
            let has_place = changed.cluster.voters == plan.cluster.voters || plan.network.links.is_empty();
            let is_new = changes.iter().all(|known| known.name() != remedy.measure.name);
            if is_setting && has_place && is_new {
                let is_safeguard =
                    safeguards.iter().any(|safeguard| safeguard.measure.name == remedy.measure.name);
                changes.push(FileChange { is_safeguard, ..FileChange::new(&plan, remedy) });
            }
        }
    }
    changes
}
