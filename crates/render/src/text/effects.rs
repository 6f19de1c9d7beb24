//! What each fault and each defence did, and the lines beside the verdict for those that did nothing.

use super::{SPANS, first_three};
use crate::page::{Block, Grid, Page, labelled};
use anstyle::Style;
use squall_judges::format::wrap;
use squall_report::{Effect, Report};

/// Maximum number of reasons for idleness beside the verdict.
const REASONS: usize = 4;

/// The faults and the defences that took effect, as rows with a label and a text.
pub(crate) fn rows(
    effects: &[Effect],
    most_faults: usize,
    most_defences: usize,
) -> Vec<(&'static str, String)> {
    let mut rows = Vec::new();
    for (label, of_faults, most) in [("faults", true, most_faults), ("defences", false, most_defences)] {
        let shown =
            effects.iter().filter(|effect| effect.took_effect && effect.action.is_some() == of_faults);
        let mut lines: Vec<String> =
            shown.map(|effect| format!("{}: {}", effect.title(), effect.text)).collect();
        if lines.len() > most.max(2) {
            let more = lines.split_off(most.max(2) - 1).len();
            lines.push(format!("and {more} more {label}"));
        }
        rows.extend(labelled(label, lines));
    }
    rows
}

/// A line for each reason, with the names of the faults and defences that were idle for it.
fn idle_lines(idle: &[Effect]) -> Vec<String> {
    let mut reasons: Vec<(&str, Vec<String>)> = Vec::new();
    for effect in idle {
        match reasons.iter_mut().find(|(reason, _)| *reason == effect.text) {
            Some((_, titles)) => titles.push(effect.title()),
            None => reasons.push((&effect.text, vec![effect.title()])),
        }
    }

    if reasons.len() > REASONS {
        let others = reasons.split_off(REASONS - 1).into_iter().flat_map(|(_, titles)| titles);
        reasons.push(("`--json` has the reasons", others.collect()));
    }
    let line = |(reason, titles): (&str, Vec<String>)| {
        format!("{}: {reason}", first_three(titles.iter().map(String::as_str)))
    };
    reasons.into_iter().map(line).collect()
}

impl Page<'_> {
    /// The table of the full report.
    pub(super) fn effects(&mut self, report: &Report) {
        let rows = rows(&report.effects, SPANS, usize::MAX);
        if rows.is_empty() {
            return;
        }

        self.heading("Effects", "");
        let mut grid = Grid { names: &["of", "effect"], ..Grid::default() };
        for (label, text) in rows {
            grid.faint_first(vec![label.into(), wrap(&text, self.room() - 10)]);
        }
        self.grid(grid);
    }

    /// The lines beside the verdict. `whose` follows "no effect", if several runs or scenarios are reported.
    pub fn idle(&mut self, whose: &str, idle: &[Effect]) {
        for line in idle_lines(idle) {
            let line = format!("no effect{whose}: {line}");

            // The remedy follows the reason after a semicolon, and gets a line of its own.
            let parts: Vec<String> = line.split_inclusive("; ").map(|part| wrap(part, self.room())).collect();
            let text = parts.join("\n").replace('\n', "\n  ") + "\n";
            self.add_as(Block::Paragraph(line, Style::new()), &text);
        }
    }
}
