//! The answer if the scenarios are those of `--vary`.

use super::{Row, SideBySide};
use crate::experiment::Metric;
use crate::experiment::metric::{BUSY, CONTEXT};
use crate::render::batch::sweep::{Cell, FAILED, Sweep};
use crate::render::page::{Block, FAINT, Form, NO_KINDS, Page, blocks};
use squall_language::scenario::Assignment;

impl SideBySide {
    pub(super) fn is_varied(&self) -> bool {
        self.varied.iter().any(|values| !values.is_empty())
    }

    pub(super) fn summary_of_values(&self) -> Sweep {
        let cell = |(row, values): (&Row, &Vec<Assignment>)| {
            let column = |metric: Metric| (metric, row.trials.0.iter().map(metric.value).collect());
            Cell {
                values: values.iter().map(|one| one.label.clone()).collect(),
                columns: Metric::all().chain(CONTEXT).chain([BUSY, FAILED]).map(column).collect(),
                capacity: row.capacity,
                is_unsafe: row
                    .trials
                    .0
                    .iter()
                    .any(|trial| trial.is_unsafe() || !trial.broken_rules.is_empty()),
            }
        };
        let fields = self.varied[0].iter().map(|one| one.name.clone()).collect();
        let mut sweep = Sweep::new(fields, self.rows.iter().zip(&self.varied).map(cell).collect());
        sweep.scenario.clone_from(&self.scenario);
        sweep
    }

    pub(super) fn screen_of_values(&self, sweep: &Sweep, form: &Form<'_>, last_lines: &str) -> String {
        Page::screen(form, last_lines, |page, most| {
            sweep.fill(page, usize::MAX);
            self.checks(page, most.div_ceil(20));
            page.paragraph(
                "`--page FILE` plots this with intervals; --full has the report of each value.",
                FAINT,
            );
        })
    }

    pub(super) fn page_of_values(&self, sweep: &Sweep) -> (String, Vec<Block>) {
        let blocks = blocks(NO_KINDS, |page| {
            sweep.fill(page, usize::MAX);
            self.checks(page, usize::MAX);
            page.copyable("the scenario", &self.scenario);
            page.yardstick(self.yardstick);
            sweep.add_plots(page);
        });
        (format!("The effect of {}", sweep.fields.join(" and ")), blocks)
    }

    /// What became of the safety rules and the expectations, for at most `most` values that failed.
    fn checks(&self, page: &mut Page<'_>, most: usize) {
        if let Some(first) =
            self.rows.first().filter(|first| self.rows.iter().all(|row| row.safety == first.safety))
        {
            page.paragraph(&format!("Safety with each value: {}.", first.safety), FAINT);
        }
        self.harm(page, most);
    }
}
