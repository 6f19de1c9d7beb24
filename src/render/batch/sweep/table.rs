//! A row for each combination of values, with as many figures as fit.

use super::{Cell, FAILED, Sweep, short_name};
use crate::experiment::Metric;
use crate::experiment::metric::{BUSY, FAILOVER, SPLIT_ELECTIONS, TAIL_LATENCY};
use crate::render::page::{BAD, FAINT, Grid, Page};
use crate::render::text::inboxes::busy_text;
use squall_judges::report::format::{count, counted};

/// What a short name does not say.
const LEGEND: [(Metric, &str); 4] = [
    (FAILOVER, "Failover is a run's longest."),
    (SPLIT_ELECTIONS, "Split votes are the share of elections with one."),
    (TAIL_LATENCY, "Latency covers all successful reads and writes. The cold start counts apart."),
    (BUSY, "Busy is the time that the busiest node works."),
];

impl Sweep {
    pub(super) fn add_table(&self, page: &mut Page<'_>, most: usize) {
        let mut figures = self.shown();
        while figures.len() > 1 && !page.form.fits(&self.grid(&figures, most)) {
            let is_dispensable = |metric: &Metric| ![FAILED, BUSY].contains(metric);
            let unchanged =
                figures.iter().rposition(|metric| is_dispensable(metric) && !self.differing.contains(metric));
            figures.remove(unchanged.or_else(|| figures.iter().rposition(is_dispensable)).unwrap_or(1));
        }
        page.grid(self.grid(&figures, most));
        page.more(self.cells.len(), most, "row");

        let mut notes = vec![format!("Means of {}.", counted(self.seeds() as u64, "seed"))];
        notes.extend(
            LEGEND.iter().filter(|(metric, _)| figures.contains(metric)).map(|(_, note)| (*note).into()),
        );
        if self.cells.iter().any(|cell| figures.iter().any(|metric| cell.text(*metric).starts_with('≥'))) {
            notes.push("≥ means that some runs ended first.".into());
        }
        if self.cells.iter().any(|cell| cell.capacity.is_some()) {
            notes.push("Service begins to fail at about the capacity.".into());
        }
        page.paragraph(&notes.join(" "), FAINT);
    }

    fn grid(&self, figures: &[Metric], most: usize) -> Grid {
        let has_capacity = self.cells.iter().any(|cell| cell.capacity.is_some());
        let mut head = self.fields.clone();
        head.extend(figures.iter().map(|metric| short_name(*metric).into()));
        head.extend(has_capacity.then(|| "capacity".into()));

        let numbers = self.fields.len()..head.len();
        let mut grid = Grid::with_head(head).numbers(numbers);
        for cell in self.cells.iter().take(most) {
            let mut row = cell.values.clone();
            row.extend(figures.iter().map(|metric| cell.text(*metric)));
            row.extend(has_capacity.then(|| cell.capacity.map_or("-".into(), |rate| count(rate) + "/s")));
            grid.push_styled(row, (cell.mean(FAILED) > Some(0.0)).then_some((self.fields.len(), BAD)));
        }
        grid
    }
}

impl Cell {
    /// The mean of a figure, or the number of failed runs.
    pub(super) fn text(&self, metric: Metric) -> String {
        match self.mean(metric) {
            None if self.is_lower_bound(metric) => "never".into(),
            None => "-".into(),
            Some(_) if metric == FAILED => {
                count(self.column(FAILED).iter().filter(|run| **run > Some(0)).count() as u64)
            }
            Some(mean) if metric == BUSY => busy_text(mean),
            Some(mean) if self.is_lower_bound(metric) => format!("≥{}", metric.text(mean)),
            Some(mean) => metric.text(mean),
        }
    }
}
