//! A plan in words, with its diff.

use super::{Extent, Planning, RemedyPlan, is_near_limit};
use crate::render::page::{BAD, Block, FAINT, GOOD, ODD, Page, listed};
use anstyle::Style;
use similar::TextDiff;
use squall_judges::report::format::counted;
use squall_judges::report::{RunVerdict, shell_word};

impl Planning {
    /// Adds the result to a page. Lists have at most `most` items.
    pub(in crate::failure_modes) fn fill(&self, page: &mut Page<'_>, most: usize) {
        match (&self.plan, self.search) {
            (Some(plan), _) => plan.fill(page, most),
            (None, Extent::Skipped) => {}
            (None, Extent::Complete) => {
                page.heading("Plan", "none: no setting proved to help on fresh seeds")
            }
            (None, _) => page.heading("Plan", "none yet"),
        }

        let is_enough = self.plan.as_ref().is_some_and(|plan| plan.verdict == Some(RunVerdict::Pass));
        match self.search {
            Extent::OutOfRuns if !is_enough => {
                page.paragraph("The search ran out of runs; `--trials 20` lifts that limit.", ODD)
            }
            Extent::Stopped if !is_enough => {
                page.paragraph("The search was stopped before its end; give it more time.", ODD)
            }
            _ => {}
        }

        if let Some(feature) = &self.missing_feature {
            page.heading("Missing feature", "for rows that still fail");
            feature.fill("", page);
        }
    }
}

impl RemedyPlan {
    fn fill(&self, page: &mut Page<'_>, most: usize) {
        let runs = counted(self.rows.iter().map(|row| row.runs).sum(), "run");
        let outcome = match self.remaining.len() {
            0 if self.passes => format!("with it, no row fails in {runs}, or comes close"),
            0 if self.verdict.is_some() => format!("no row fails with it in {runs}, but other seeds may"),
            0 => "it helps, but its table is incomplete".into(),
            rows if self.verdict.is_none() => {
                format!("it helps, but leaves at least {}", counted(rows as u64, "failing row"))
            }
            rows => format!("it helps, but leaves {}", counted(rows as u64, "failing row")),
        };
        page.heading("Plan", &outcome);

        self.add_diff(page);
        self.assessment.fill("", page);
        if most == usize::MAX {
            page.paragraph(
                "The gain is a mean over whole runs of the failing rows, with long and short faults.",
                FAINT,
            );
        }

        let mut list = |label: &str, items: &[String], style| {
            if !items.is_empty() {
                page.paragraph(&format!("{label}: {}.", listed(items, most)), style);
            }
        };
        let failing = self.rows.iter().filter(|row| row.fails_the_table());
        list(
            "Failing with the plan",
            &Vec::from_iter(failing.map(|row| format!("{} ({})", row.id, row.result()))),
            BAD,
        );
        list("Lost guarantees", &self.lost_guarantees, BAD);
        list("Rows that get worse", &self.worse_in_words, ODD);
        if self.remaining.is_empty() {
            let near = self.rows.iter().filter(|row| is_near_limit(row));
            list(
                "Over half of what the goal allows",
                &Vec::from_iter(near.map(|row| row.id.to_string())),
                ODD,
            );
        }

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

/// The changed lines between two texts, in the unified format.
pub(super) fn diff(old: &str, new: &str) -> String {
    TextDiff::from_lines(old, new).unified_diff().context_radius(0).to_string()
}
