//! A plan in words, with its diff.

use super::change::Untried;
use super::choice::is_unsafe;
use super::{Extent, Planning, RemedyPlan, improved_rows};
use crate::fuzz::failure_modes::text::{failures, time};
use anstyle::Style;
use similar::TextDiff;
use squall_core::statistics::mean;
use squall_failure_modes::{Figure, Row, RowId};
use squall_judges::format::counted;
use squall_judges::{RunVerdict, shell_word};
use squall_render::page::{BAD, Block, FAINT, GOOD, Grid, ODD, Page, listed};

impl Planning {
    /// Adds the result for a table with these rows to a page. Lists have at most `most` items.
    pub(in crate::fuzz::failure_modes) fn fill(&self, before: &[Row], page: &mut Page<'_>, most: usize) {
        match (&self.plan, self.search) {
            (Some(plan), _) => plan.fill_gain(before, page, most),
            (None, Extent::Skipped) => return,
            (None, _) if !before.iter().any(Row::fails_the_table) => return,
            (None, _) if before.iter().any(is_unsafe) => {
                page.heading("Plan", "none: the cluster stays unsafe")
            }
            (None, Extent::Complete) if !self.not_tried.is_empty() => {
                page.heading("Plan", "none that your file allows")
            }
            (None, Extent::Complete) => {
                page.heading("Plan", "none: no setting proved to help on fresh seeds")
            }
            (None, _) => page.heading("Plan", "none yet"),
        }
        for Untried { with, why } in self.not_tried.iter().take(most.div_ceil(3)) {
            page.paragraph(&format!("Could not try {with}: {why}."), ODD);
        }
        self.stable_limit.iter().for_each(|limit| page.paragraph(&limit.words(), ODD));
        if let Some(lost) = self.narrow_pass_ns {
            page.paragraph(
                &format!(
                    "The goal is met only narrowly: one run lost {} of service, so other seeds may fail.",
                    time(lost)
                ),
                ODD,
            );
        }
        self.plan.iter().for_each(|plan| plan.fill_costs(page));

        let is_enough = self.plan.as_ref().is_some_and(|plan| plan.verdict == Some(RunVerdict::Pass));
        match self.search {
            Extent::OutOfRuns if !is_enough => page
                .paragraph("The search for a plan reached its limit of runs; `--trials 20` lifts it.", ODD),
            Extent::Stopped if !is_enough => {
                page.paragraph("The search for a plan was stopped early; give it more time.", ODD)
            }
            _ => {}
        }

        if let Some(feature) = &self.missing_feature {
            page.heading("Missing feature", "for the failure modes that still fail");
            feature.fill("", page);
        }
    }
}

impl RemedyPlan {
    fn fill_gain(&self, before: &[Row], page: &mut Page<'_>, most: usize) {
        page.heading("Plan", &format!("{}{}{}", self.warning(before), self.gain(before), self.trade(before)));
        self.add_diff(page);
        page.paragraph(&format!("With {}:", self.assessment.with), GOOD);
        self.add_rows(before, page, most);

        if let Some(row) = self.rows.iter().find(|row| is_unsafe(row)) {
            page.paragraph(
                &format!("Still in {}: {}.", row.id, row.failure_with_advice(&self.under_test)),
                BAD,
            );
        }

        self.lost_guarantees.iter().for_each(|lost| page.paragraph(&format!("{lost}."), BAD));
        let worse = self
            .difference
            .regressions()
            .filter(|change| change.old.is_some())
            .map(|change| format!("{} ({})", change.new.id, change.reasons()[0]));
        if let worse @ [_, ..] = &Vec::from_iter(worse)[..] {
            page.paragraph(&format!("Worse with the plan: {}.", listed(worse, most / 2)), ODD);
        }
    }

    /// The beginning of the first line, unless the cluster is safe with the plan.
    fn warning(&self, before: &[Row]) -> &'static str {
        if self.rows.iter().any(is_unsafe) {
            "the cluster stays unsafe; "
        } else if self.verdict.is_none() && before.iter().any(is_unsafe) {
            "the cluster may stay unsafe; "
        } else {
            ""
        }
    }

    fn gain(&self, before: &[Row]) -> String {
        let failing = before.iter().filter(|row| row.fails_the_table()).count();
        let improved = improved_rows(&self.difference).filter(|row| !self.cured.contains(row)).count() as u64;

        let fixes = match self.cured.len() {
            _ if self.verdict.is_none() => return "helps, but its table is incomplete".into(),
            0 if self.undoes_regressions => return "undoes the regressions".into(),
            0 if improved == 0 => return "helps a little".into(),
            0 if failing == 0 => return format!("improves {}", counted(improved, "failure mode")),
            0 => return format!("fixes no failure mode, but improves {improved}"),
            1 if failing == 1 => "fixes the failure mode that fails".into(),
            cured if cured == failing => format!("fixes the {cured} failure modes that fail"),
            cured => format!("fixes {cured} of the {failing} failure modes that fail"),
        };

        // A trade is more important.
        if improved == 0 || !self.trade(before).is_empty() {
            fixes
        } else {
            format!("{fixes}, and improves {improved} more")
        }
    }

    /// What speaks against it, as the end of a sentence; empty if nothing does.
    fn trade(&self, before: &[Row]) -> String {
        // These rows are new, or failed too rarely to show in the user's table.
        let passed = |id: RowId| !before.iter().any(|row| row.id == id && row.is_weak());
        let uncovered =
            Vec::from_iter(self.rows.iter().filter(|row| row.fails_the_table() && passed(row.id)));

        // A sound layout has no row for its critical site.
        let missing = Vec::from_iter(self.difference.missing.iter().filter(|row| !self.cured.contains(row)));

        match (&self.worse[..], &uncovered[..], &missing[..]) {
            _ if !self.lost_guarantees.is_empty() => ", but gives up a guarantee".into(),
            ([row], ..) => format!(", but {row} gets worse"),
            ([_, ..], ..) => format!(", but {} failure modes get worse", self.worse.len()),
            (_, [row], _) => format!(", but {} fails {} runs", row.id, failures(row)),
            (_, [_, ..], _) => format!(", but {} others fail", uncovered.len()),
            (.., [row, ..]) => format!(", but {row} is no longer tested"),
            _ if self.difference.regressions().next().is_some() => {
                ", but a new failure mode fails rarely".into()
            }
            _ => String::new(),
        }
    }

    /// Adds the rows that still fail, those that failed, and those that improve, before and after.
    fn add_rows(&self, before: &[Row], page: &mut Page<'_>, most: usize) {
        let failed = before.iter().filter(|row| row.fails_the_table()).map(|row| row.id);
        let mut notable = self.remaining.clone();
        for row in failed.chain(improved_rows(&self.difference)) {
            if !notable.contains(&row) {
                notable.push(row);
            }
        }

        let mut grid =
            Grid::with_head(["failure mode", "failed runs", "with plan", "mean outage", "with plan"])
                .numbers(3..5);
        for id in notable.iter().take(most) {
            let counted = [before, &self.rows].map(|rows| rows.iter().find(|row| row.id == *id));

            // Only the gate has given both clusters the same faults in each row.
            let compared = self.difference.changes.iter().find(|change| change.new.id == *id);
            let measured = compared.map_or(counted, |change| [change.old.as_ref(), Some(&change.new)]);

            let mut failed = counted.map(|row| row.map(failures));
            if self.cured.contains(id) {
                // A sound layout has no row for its critical site.
                failed[1].get_or_insert_with(|| "can't occur".into());
            }

            let figures = [failed, measured.map(|row| mean_outage(row?))];
            let cells = figures.into_iter().flatten().map(|cell| cell.unwrap_or_else(|| "-".into()));
            let style = if self.remaining.contains(id) { BAD } else { GOOD };
            grid.push_styled([id.to_string()].into_iter().chain(cells).collect(), [(2, style)]);
        }
        if !notable.is_empty() {
            page.grid(grid);
        }
        page.more(notable.len(), most, "failure mode");
    }

    fn fill_costs(&self, page: &mut Page<'_>) {
        self.assessment.fill_costs(page);
        if let Some(file) = &self.file {
            page.copyable("your file with the plan", &shell_word(file));
        } else {
            page.paragraph("`--out DIR` saves your file with the plan.", FAINT);
        }
    }

    /// Adds the diff. Its lines are never wrapped.
    fn add_diff(&self, page: &mut Page<'_>) {
        let mut text = String::new();
        for line in self.diff.lines() {
            let style = match line.chars().next() {
                Some('+') => GOOD,
                Some('-') => ODD,
                _ => Style::new(),
            };

            // A comment in the user's file must not steer the terminal.
            let line = line.replace(|letter: char| letter.is_control() && letter != '\t', " ");
            text += &format!("{}\n", page.styled(style, &line));
        }
        page.add_as(
            Block::Lines(self.diff.lines().map(|line| (line.starts_with('+'), line.into())).collect()),
            &text,
        );
    }
}

/// The mean of the longest outage in each run with a long fault, for the clients that fare worst.
fn mean_outage(row: &Row) -> Option<String> {
    let outages = row.measurements.iter().filter(|one| one.figure == Figure::Outage);
    Some(time(outages.filter_map(|one| mean(&one.value)).reduce(f64::max)? as u64))
}

/// The changed lines between two texts, in the unified format.
pub(super) fn diff(old: &str, new: &str) -> String {
    TextDiff::from_lines(old, new).unified_diff().context_radius(0).to_string()
}
