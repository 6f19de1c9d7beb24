//! Makes the runs that an incident allows, and adds their results to a diagnosis.

use super::{Forecast, Incident, Recurrence};
use crate::advise::Scope;
use anstyle::Style;
use serde::Serialize;
use squall_experiment::Runner;
use squall_render::page::Page;
use std::ops::Range;

/// What runs of the cluster have shown.
#[derive(Default, Serialize)]
pub struct Simulated {
    forecast: Option<Forecast>,
    recurrence: Option<Recurrence>,
}

impl Simulated {
    /// Forecasts elections if the metrics allow that. With `repeats_faults`, also tries whether the faults
    /// bring the symptom back, and searches for advice of this `scope`. None if not all runs were made.
    pub fn new(
        incident: &Incident<'_>,
        repeats_faults: bool,
        scope: Scope,
        seeds: &Range<u64>,
        runner: &Runner,
    ) -> Option<Self> {
        let mut simulated = Self::default();
        if Forecast::is_possible(incident) {
            simulated.forecast = Some(Forecast::new(incident, seeds, runner)?);
        }
        if repeats_faults && Recurrence::is_possible(incident) {
            simulated.recurrence = Some(Recurrence::new(incident, scope, seeds, runner)?);
        }
        Some(simulated)
    }

    /// Adds the results to a report. `file` has the scenario, if it was written.
    pub fn fill(&self, incident: &Incident<'_>, file: Option<&str>, page: &mut Page<'_>) {
        match &self.forecast {
            Some(forecast) => forecast.fill(incident, page),
            None if incident.has_metrics() => {
                page.heading("Forecast", "none, since the metrics count no sync")
            }
            None => {}
        }

        match (file, &self.recurrence) {
            (Some(file), Some(recurrence)) => recurrence.fill(incident, file, page),
            (Some(file), None) => {
                page.heading("Scenario", &format!("{file}, without faults"));
                let text = incident.beyond_simulation().unwrap_or_else(|| {
                    format!(
                        "The logs show no fault to repeat. `squall advise {file}` finds timers that suit \
                        this cluster."
                    )
                });
                page.paragraph(&text, Style::new());
            }
            (None, _) => {}
        }
    }
}
