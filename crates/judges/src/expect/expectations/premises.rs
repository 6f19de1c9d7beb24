//! What the expectations of a run take for granted.
//!
//! A script that asks n3 to take over assumes that n3 does not lead already. If the run goes another way,
//! for example because a bug was fixed, its expectations say nothing about the software.

use super::limits::Limits;
use super::moments::Moments;
use super::states::InState;
use super::{Miss, Run};
use squall_core::plan::{NodeState, Plan, Premise, Span};
use squall_core::trace::Record;

#[derive(Clone, Debug)]
pub(super) struct Premises(Vec<(NodeState, InState)>);

impl Premises {
    pub(super) fn new(plan: &Plan) -> Self {
        let watch = |&Premise { nodes, state, during: (from, to), .. }: &Premise| {
            let all_of_them = Limits { at_least: None, at_most: None, during: Span::Between(from, to) };
            (state, InState::new((state, Some(nodes)), all_of_them, None, plan))
        };
        Self(plan.premises.iter().map(watch).collect())
    }

    pub(super) fn take(&mut self, record: &Record, moments: &Moments) {
        for (_, watch) in &mut self.0 {
            watch.take(record, moments);
        }
    }

    /// Waives an expectation, unless all premises have held.
    pub(super) fn check(&self, run: &Run<'_>) -> Result<(), Miss> {
        for (state, watch) in &self.0 {
            if let Err(Miss::Failed(why) | Miss::Vacuous(why)) = watch.judge(run) {
                return Err(Miss::Waived(format!("not tested: the scenario assumes {state}, but {why}")));
            }
        }
        Ok(())
    }
}
