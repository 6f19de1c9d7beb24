//! The faults and defences that had no effect in any run of a scenario.

use squall_judges::RunVerdict;
use squall_report::{Effect, Report};

/// What was idle in every run; none before the first run.
#[derive(Clone, Debug, Default)]
pub struct AlwaysIdle(Option<Vec<Effect>>);

impl AlwaysIdle {
    /// Takes what was idle in one more run.
    pub(crate) fn add(&mut self, idle: &[Effect]) {
        self.0.get_or_insert_with(|| idle.to_vec()).retain_mut(|effect| {
            let again =
                idle.iter().find(|other| (&other.name, other.action) == (&effect.name, effect.action));
            if again.is_some_and(|again| again.text != effect.text) {
                effect.text = "the reasons differ; run a single seed to see one".into();
            }

            // The numbers are those of a single run.
            effect.counts.clear();
            again.is_some()
        });
    }

    pub fn all(&self) -> &[Effect] {
        self.0.as_deref().unwrap_or_default()
    }
}

/// The idle faults and defences that are named beside the verdict.
pub fn idle_effects(report: &Report) -> Vec<Effect> {
    // An idle defence says nothing about a run that broke a rule or ended early.
    let shows_defences = !report.cut && matches!(report.verdict, RunVerdict::Pass | RunVerdict::Expectation);
    let is_named = |effect: &&Effect| !effect.took_effect && (shows_defences || effect.action.is_some());
    report.effects.iter().filter(is_named).cloned().collect()
}
