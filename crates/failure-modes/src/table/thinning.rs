//! Decides when runs with a part of a heavy load may confirm a pass.
//!
//! The load may be what defeats a cluster. So a test's first seeds run with both loads, and it goes on thinly
//! only if the full one is no harder. **Thin runs only ever add to a pass.** No figure, failure or saved run
//! comes from one, and once one comes near a limit, all are set aside and their seeds get the full load.

use super::row_impact::NOTABLE_LOSS_PPB;
use crate::draw::drawn_run::STAGES;
use crate::run::impact::{Impact, Margin, WHOLE};
use crate::run::measurement::{Figure, values_by_figure};
use crate::run::observation::Observation;
use squall_judges::RunVerdict;

/// This many seeds of a test run with both loads, one for each stage.
pub(crate) const PAIRED_RUNS: usize = STAGES.len();

/// Outages may be a quarter longer with the full load, so a thin run may use only this share of a limit.
const MOST_OF_LIMIT_PPB: u64 = WHOLE / 5 * 4;

/// The runs of one test, in the order of their seeds.
pub(crate) struct Loads<'a> {
    pub(crate) full: Vec<&'a Observation>,
    pub(crate) thin: Vec<&'a Observation>,
}

impl<'a> Loads<'a> {
    pub(crate) fn new(runs: impl Iterator<Item = &'a Observation>) -> Self {
        let (thin, full) = runs.partition(|run| run.is_thin);
        Self { full, thin }
    }

    /// Whether the test has had its first runs, and nothing speaks against thin ones.
    pub(crate) fn allow_thinning(&self) -> bool {
        let all = [&self.full[..], &self.thin].concat();
        let has_room = |run: &Impact| run.margin < Margin::Narrow || run.used_ppb <= MOST_OF_LIMIT_PPB;
        self.full.len() == PAIRED_RUNS
            && all.iter().all(|run| run.result.verdict == RunVerdict::Pass)
            && take_one_course(&self.full)
            && all.iter().flat_map(|run| &run.impact).all(has_room)
            && self.thin.get(..PAIRED_RUNS).is_none_or(|paired| !is_harder(&self.full, paired))
    }

    /// The thin runs that count beside the full ones.
    pub(crate) fn further_passes(&self) -> &[&'a Observation] {
        self.thin.get(PAIRED_RUNS..).filter(|_| self.allow_thinning()).unwrap_or_default()
    }
}

/// Whether service is poor at the end of all long faults, or of none. Otherwise it takes more runs to tell
/// whether a row is degraded.
fn take_one_course(runs: &[&Observation]) -> bool {
    let mut impacts = runs.iter().filter(|run| !run.is_short).flat_map(|run| &run.impact);
    let is_poor = |run: &Impact| run.repeats_elections || run.at_last.served_ppb + NOTABLE_LOSS_PPB < WHOLE;
    impacts.clone().all(is_poor) || !impacts.any(is_poor)
}

/// Whether any figure is materially worse with the full load.
fn is_harder(full: &[&Observation], thin: &[&Observation]) -> bool {
    let [full, thin] = [full, thin].map(values_by_figure);
    full.iter().filter(|full| full.figure != Figure::Throughput).any(|full| {
        let Some(thin) = thin.iter().find(|thin| thin.is_like(full)) else { return true };
        let figure = full.figure;
        let rising = if figure.is_better_when_higher() { [full, thin] } else { [thin, full] };
        let [low, high] = rising.map(|one| figure.mean(&one.value));
        high - low > figure.material_difference(low, false)
    })
}
