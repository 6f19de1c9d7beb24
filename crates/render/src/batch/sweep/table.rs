//! A row for each combination of values, with as many figures as fit.

use super::{SweepReport, short_name};
use crate::page::{BAD, FAINT, Grid, Page};
use crate::text::inboxes::busy_text;
use squall_experiment::Metric;
use squall_experiment::metric::{
    BUSY, FAILED_RUNS, FAILOVER, SPLIT_ELECTIONS, TAIL_LATENCY, TIME_WITH_SERVICE,
};
use squall_experiment::ranking::Combination;
use squall_judges::format::{count, counted};

/// What a short name does not say.
const LEGEND: [(Metric, &str); 5] = [
    (TIME_WITH_SERVICE, "In service is a share of the time."),
    (FAILOVER, "Failover is the longest of a run, followed by how many runs had one if not all."),
    (SPLIT_ELECTIONS, "Split votes are the share of elections with one."),
    (TAIL_LATENCY, "Latency covers all successful reads and writes after the first election."),
    (BUSY, "Busy is the time that the busiest node works."),
];

impl SweepReport {
    pub(super) fn add_table(&self, page: &mut Page<'_>, most: usize) {
        let mut figures = self.shown();
        while figures.len() > 1 && !page.form.fits(&self.grid(&figures, most)) {
            let is_dispensable =
                |metric: &Metric| ![FAILED_RUNS, BUSY].contains(metric) && !self.cited.contains(metric);
            let unchanged =
                figures.iter().rposition(|metric| is_dispensable(metric) && !self.differing.contains(metric));
            figures.remove(unchanged.or_else(|| figures.iter().rposition(is_dispensable)).unwrap_or(1));
        }
        page.grid(self.grid(&figures, most));
        page.more(self.sweep.combinations.len(), most, "row");

        let mut notes = vec![format!("Means of {}.", counted(self.sweep.seeds() as u64, "seed"))];
        notes.extend(
            LEGEND.iter().filter(|(metric, _)| figures.contains(metric)).map(|(_, note)| (*note).into()),
        );
        if self.sweep.combinations.iter().any(|combination| {
            figures.iter().any(|metric| combination_text(combination, *metric).starts_with('≥'))
        }) {
            notes.push("≥ means that some runs ended first.".into());
        }
        if self.sweep.combinations.iter().any(|combination| combination.capacity.is_some()) {
            notes.push("Capacity is the highest steady rate with service, without faults.".into());
        }
        page.paragraph(&notes.join(" "), FAINT);
    }

    fn grid(&self, figures: &[Metric], most: usize) -> Grid {
        let has_capacity = self.sweep.combinations.iter().any(|combination| combination.capacity.is_some());
        let mut head = self.sweep.fields.clone();
        head.extend(figures.iter().map(|metric| short_name(*metric).into()));
        head.extend(has_capacity.then(|| "capacity".into()));

        let numbers = self.sweep.fields.len()..head.len();
        let mut grid = Grid::with_head(head).numbers(numbers);
        for combination in self.sweep.combinations.iter().take(most) {
            let mut row = combination.values.clone();
            if let Some(last) = row.last_mut().filter(|_| combination.setup.refused.is_some()) {
                last.push_str(" (refused)");
            }
            row.extend(figures.iter().map(|metric| combination_cell(combination, *metric)));
            row.extend(
                has_capacity.then(|| combination.capacity.map_or("-".into(), |rate| count(rate) + "/s")),
            );
            grid.push_styled(
                row,
                (combination.mean(FAILED_RUNS) > Some(0.0)).then_some((self.sweep.fields.len(), BAD)),
            );
        }
        grid
    }
}

/// The text of a figure; for failovers with the number of runs that had one, unless all or none did.
fn combination_cell(combination: &Combination, metric: Metric) -> String {
    let runs = combination.column(metric);
    let with_figure = runs.iter().flatten().count();
    if metric == FAILOVER && (1..runs.len()).contains(&with_figure) && !combination.is_lower_bound(metric) {
        return format!("{} in {}", combination_text(combination, metric), count(with_figure as u64));
    }
    combination_text(combination, metric)
}

/// The mean of a figure, or the number of failed runs.
pub(super) fn combination_text(combination: &Combination, metric: Metric) -> String {
    match combination.mean(metric) {
        None if combination.is_lower_bound(metric) => "never".into(),
        None => "-".into(),
        Some(_) if metric == FAILED_RUNS => {
            count(combination.column(FAILED_RUNS).iter().filter(|run| **run > Some(0)).count() as u64)
        }
        Some(mean) if metric == BUSY => busy_text(mean),
        Some(mean) if combination.is_lower_bound(metric) => format!("≥{}", metric.text(mean)),
        Some(mean) => metric.text(mean),
    }
}
