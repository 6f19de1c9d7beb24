//! Takes back the edits by which a file fails the gate, and keeps all others.
//!
//! No row has to fail for that: a worse figure or a lost guarantee stops the user's CI just as well.

use super::Task;
use super::layout::Rebuilt;
use super::reversals::undoing;
use super::tested::TestedVariant;
use crate::fuzz::failure_modes::gate::Effort;
use squall_experiment::Runner;
use squall_language::scenario::Edit;

/// `None` unless some edits since the baseline are plainly to blame for a regression.
pub(super) fn undone(task: Task<'_>, runner: &Runner) -> Option<Rebuilt> {
    let mut needed = edits_to_undo(task);
    let with = |edits: &[Edit]| {
        let mut cluster = TestedVariant::new(undoing(edits, task.under_test)?.under_test);
        cluster.extend(task, runner).map(|_| cluster)
    };

    // Unlike the baseline, this has today's goal.
    let restored = with(&needed)?;
    let is_worse = |cluster: &TestedVariant| cluster.since(&restored, Effort::Glance, task, runner).regressed;
    if !is_worse(&task.original()) {
        return None;
    }

    for index in (0..needed.len()).rev() {
        let others = [&needed[..index], &needed[index + 1..]].concat();
        if with(&others).is_some_and(|cluster| !is_worse(&cluster)) {
            needed = others;
        }
    }
    let candidate = undoing(&needed, task.under_test)?;
    Some(Rebuilt { under_test: candidate.under_test, remedies: vec![candidate.change.remedy] })
}

/// The edits that lead back to the settings of the baseline; none if the gate has passed.
pub(super) fn edits_to_undo(task: Task<'_>) -> Vec<Edit> {
    let failed = task.baseline.filter(|baseline| baseline.difference.regressed);
    failed
        .and_then(|baseline| Some(Edit::towards(&task.under_test.text, baseline.text.as_ref()?)))
        .unwrap_or_default()
}
