//! Settles a *doubt*: a run in which a field that Squall reads disagrees with what its server does.
//!
//! Either the solution is wrong or Squall has misread it. Unless the run proves the former, the field is not
//! read again, and the part starts over.

use super::Lab;
use super::event::Kind;
use super::hunt::{FailingSeed, Hunt, Hunted, Seen};
use super::introduction::loss_without;
use super::run::run;
use super::survey::{Harness, Survey};
use squall_system::lab::Trouble;

impl Lab<'_> {
    /// Makes a hunt, and makes it again for each field that turns out to be misread.
    pub(super) fn hunt_without_doubts(&mut self, hunt: &Hunt, seen: &mut Seen) -> Result<Hunted, Trouble> {
        loop {
            let hunted = hunt.run(&self.trials(hunt.part)?, seen).map_err(Trouble::Failed)?;
            let Some(last) = &hunted.failing_seed else { return Ok(hunted) };
            let Some(doubt) = &last.tried.run.doubt else { return Ok(hunted) };
            let Kind::Doubt(what) = doubt.kind else { unreachable!("a run keeps only a doubt as its doubt") };

            let without_field = self.survey.without(what, &self.solution)?;
            let is_failure_itself =
                last.tried.run.failure.as_ref().is_some_and(|failure| failure.time() == doubt.time);
            if is_failure_itself && fails_with(&without_field, last)? {
                return Ok(hunted);
            }

            let field = self.survey.field(what).unwrap_or_default();
            let mut text = self.text();
            text.hanging(
                "",
                2,
                &format!("Not read: {what}={field}, since {}. {}", doubt.text, loss_without(what)),
            );
            self.terminal.print(&text.lines)?;

            // Any earlier warning may rest on that field.
            seen.warnings.clear();
            self.survey = without_field;
        }
    }
}

/// Whether a failing run also fails if the solution is read as this survey says.
fn fails_with(survey: &Survey, failing: &FailingSeed) -> Result<bool, Trouble> {
    let mut plan = failing.tried.plan.clone();
    let judging = failing.tried.judging;
    plan.cluster.implementation = survey.software(failing.part, Harness::usual(judging))?;
    Ok(run(&plan, judging, false).map_err(Trouble::Failed)?.failure.is_some())
}
