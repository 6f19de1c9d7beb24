//! The answer if the scenarios are those of `--vary`.

use super::{Row, SideBySide};
use crate::experiment::ranking::{Combination, Sweep, rank_sweep};
use crate::render::batch::sweep::SweepReport;
use crate::render::page::{Block, FAINT, Form, NO_KINDS, Page, blocks};
use squall_language::scenario::Assignment;

impl SideBySide {
    pub(super) fn is_varied(&self) -> bool {
        self.varied.iter().any(|values| !values.is_empty())
    }

    pub(super) fn report_on_values(&self) -> SweepReport {
        let combination = |(row, values): (&Row, &Vec<Assignment>)| {
            let labels = values.iter().map(|one| one.label.clone()).collect();
            Combination::of_runs(labels, &row.trials, row.capacity)
        };
        let sweep = Sweep {
            fields: self.varied[0].iter().map(|one| one.name.clone()).collect(),
            combinations: self.rows.iter().zip(&self.varied).map(combination).collect(),
        };
        SweepReport::new(self.scenario.clone(), rank_sweep(&sweep), sweep)
    }

    pub(super) fn screen_of_values(&self, report: &SweepReport, form: &Form<'_>, last_lines: &str) -> String {
        Page::screen(form, last_lines, |page, most| {
            report.fill(page, usize::MAX);
            self.checks(page, most.div_ceil(20));
            page.paragraph(
                "`--page FILE` plots this with intervals; --full has the report of each value.",
                FAINT,
            );
        })
    }

    pub(super) fn page_of_values(&self, report: &SweepReport) -> (String, Vec<Block>) {
        let blocks = blocks(NO_KINDS, |page| {
            report.fill(page, usize::MAX);
            self.checks(page, usize::MAX);
            page.copyable("the scenario", &self.scenario);
            page.yardstick(self.yardstick);
            report.add_plots(page);
        });
        (format!("The effect of {}", report.sweep.fields.join(" and ")), blocks)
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
