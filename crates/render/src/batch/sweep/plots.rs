//! Each figure against the values of the main field, with a line for each value of the others.

use super::{SweepReport, label, short_name};
use crate::html::{Line, MOST_CURVES, Plot, Point};
use crate::page::{Block, FAINT, Page};
use squall_experiment::Metric;
use squall_experiment::batch::intervals::{Average, Estimate};
use squall_experiment::metric::{FAILED_RUNS, Unit, WHOLE};
use squall_experiment::ranking::Combination;
use squall_judges::format::counted;

impl SweepReport {
    pub fn add_plots(&self, page: &mut Page<'_>) {
        for plot in self.plots() {
            page.add_as(Block::Picture(plot.chart().picture(), Vec::new()), "");
        }
        let lines = self.sweep.main_field().map_or(0, |field| self.sweep.lines_along(field).len());
        if lines > MOST_CURVES {
            page.paragraph(&format!("The plots have only the first {MOST_CURVES} of {lines} lines."), FAINT);
        }
    }

    /// The first plot as an SVG file.
    pub(crate) fn picture(&self) -> Option<String> {
        self.plots().first().map(|plot| plot.chart().file())
    }

    fn plots(&self) -> Vec<Plot> {
        let Some(field) = self.sweep.main_field().filter(|_| self.sweep.combinations.len() > 1) else {
            return Vec::new();
        };
        let (lines, average) = (self.sweep.lines_along(field), Average::for_runs(self.sweep.seeds()));
        let seeds = counted(self.sweep.seeds() as u64, "seed");

        let plot = |metric: Metric| {
            let line = |line: &Vec<usize>| Line {
                name: label(&self.sweep, line[0], |other| other != field),
                points: line
                    .iter()
                    .map(|&index| combination_point(&self.sweep[index], metric, average))
                    .collect(),
            };
            Plot {
                title: format!("{} by {}", short_name(metric), self.sweep.fields[field]),
                caption: format!("{}s of {seeds}, with 95 % intervals", average.name()),
                metric,
                values: lines[0].iter().map(|&index| self.sweep[index].values[field].clone()).collect(),
                lines: lines.iter().take(MOST_CURVES).map(line).collect(),
            }
        };
        self.shown().into_iter().filter(|metric| *metric != FAILED_RUNS).map(plot).collect()
    }
}

fn combination_point(combination: &Combination, metric: Metric, average: Average) -> Option<Point> {
    let most = if metric.unit == Unit::Share { WHOLE } else { f64::INFINITY };
    let values = combination.column(metric).iter().flatten().map(|value| (*value, 1));
    let (value, interval) = Estimate::of_ratios(values, most).get(average);
    let is_lower_bound = combination.is_lower_bound(metric);
    Some(Point { value: value?, interval: interval.ok().filter(|_| !is_lower_bound), is_lower_bound })
}
