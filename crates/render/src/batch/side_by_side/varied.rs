//! The answer if the scenarios are those of `--vary`.

use super::{Row, SideBySide};
use crate::batch::sweep::SweepReport;
use crate::page::{Block, FAINT, Form, NO_KINDS, Page, blocks};
use squall_experiment::agreeing_with;
use squall_experiment::ranking::{Combination, Sweep};
use squall_language::scenario::Assignment;

impl SideBySide {
    pub(super) fn is_varied(&self) -> bool {
        self.varied.iter().any(|values| !values.is_empty())
    }

    pub(super) fn report_on_values(&self) -> SweepReport {
        let sides = Vec::from_iter(self.rows.iter().map(|row| &row.trials));
        let combination = |(row, values): (&Row, &Vec<Assignment>)| Combination {
            values: values.iter().map(|one| one.label.clone()).collect(),
            capacity: self.capacity(row),
            ..row.combination(&sides)
        };
        let sweep = Sweep::new(
            self.varied[0].iter().map(|one| one.name.clone()).collect(),
            self.rows.iter().zip(&self.varied).map(combination).collect(),
        );
        SweepReport::new(self.scenario.clone(), sweep)
    }

    /// A cluster has one capacity, which agrees with its runs at all loads.
    fn capacity(&self, row: &Row) -> Option<u64> {
        let alike = self.rows.iter().filter(|other| other.setup.has_cluster_of(&row.setup));
        agreeing_with(&Vec::from_iter(alike.map(|other| other.served_load)), row.estimated_capacity?)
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
            page.yardstick(self.yardstick);
            report.add_plots(page);
            self.checks(page, usize::MAX);
            self.show_tested(page);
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
