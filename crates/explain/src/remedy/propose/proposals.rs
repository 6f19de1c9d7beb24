//! Collects the remedies that are proposed for a plan, and drops those that are pointless or invalid.
//!
//! So whoever proposes a change need not check whether the plan has that change already.

use super::measures::{Kind, Measure, Remedy};
use super::validity::objection;
use crate::remedy::cost::{Burden, Cost};
use crate::remedy::rollout::deployable;
use squall_core::plan::Plan;
use squall_experiment::guarantees::{Guarantee, Guarantees};

/// The remedies for one plan, in the order in which they were proposed.
///
/// - The plan of each remedy differs from the original, and from that of every other remedy.
/// - Each of these plans is a valid scenario, without a new warning.
/// - None gives up a guarantee about reads or writes, except a last resort whose cost is the loss of data.
pub(super) struct Proposals<'a> {
    original: &'a Plan,
    remedies: Vec<Remedy>,
}

impl<'a> Proposals<'a> {
    pub(super) const fn new(original: &'a Plan) -> Self {
        Self { original, remedies: Vec::new() }
    }

    /// Proposes a remedy. `change` makes the remedy's plan from a copy of the original, and `name` describes
    /// it in words that can follow "with".
    pub(super) fn add(
        &mut self,
        kind: Kind,
        name: impl Into<String>,
        cost: Cost,
        change: impl FnOnce(&mut Plan),
    ) {
        let mut plan = self.original.clone();
        change(&mut plan);
        self.add_measure(kind, cost, Measure { name: name.into(), plan });
    }

    /// The part of [`Self::add`] that is not generic, and so is compiled only once.
    fn add_measure(&mut self, kind: Kind, cost: Cost, measure: Measure) {
        if self.is_new(&measure.plan)
            && self.is_allowed(&measure.plan)
            && self.keeps_guarantees(&measure.plan, &cost)
        {
            self.remedies.push(Remedy { kind, cost, ..Remedy::new(measure) });
        }
    }

    pub(super) const fn count(&self) -> usize {
        self.remedies.len()
    }

    pub(super) fn into_remedies(self) -> Vec<Remedy> {
        self.remedies
    }

    /// Whether a plan differs from the original, and from the plans of all earlier proposals.
    fn is_new(&self, plan: &Plan) -> bool {
        plan != self.original && self.remedies.iter().all(|remedy| remedy.measure.plan != *plan)
    }

    fn keeps_guarantees(&self, plan: &Plan, cost: &Cost) -> bool {
        let given_up = Guarantees::of(plan).given_up([&Guarantees::of(self.original)]);
        given_up.is_empty() || (given_up == [Guarantee::DurableWrites] && cost.reaches(Burden::Data))
    }

    /// Whether the user could make this change, and should be advised to.
    fn is_allowed(&self, plan: &Plan) -> bool {
        // The operator of a real system can't change what is built into it.
        deployable::keeps_design(self.original, plan) && objection(self.original, plan).is_none()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use squall_core::time::Duration;

    #[test]
    fn only_new_and_valid_changes_that_keep_all_guarantees_are_kept() {
        let text = r#"(format: 1, name: "test", duration: "1s", cluster: (voters: 3))"#;
        let (plan, _) = squall_language::scenario::read(text).unwrap();
        let mut proposals = Proposals::new(&plan);
        let mut add = |name: &str, change: fn(&mut Plan)| {
            proposals.add(Kind::Setting, name, Cost::default(), change);
        };

        add("no change", |_| {});
        add("five voters", |plan| plan.cluster.voters = 5);
        add("five voters again", |plan| plan.cluster.voters = 5);
        add("no checksums", |plan| plan.cluster.integrity = squall_core::plan::Integrity::Unchecked);
        add("invalid", |plan| plan.cluster.raft.heartbeat = Duration::ZERO);

        let names: Vec<String> =
            proposals.into_remedies().into_iter().map(|remedy| remedy.measure.name).collect();
        assert_eq!(names, ["five voters"]);
    }
}
