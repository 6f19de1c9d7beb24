//! The line beside a pass that a deadlock would have got too.

use crate::page::{Block, Page};
use anstyle::Style;
use squall_report::Report;

/// The note for a terminal; `runs` says which runs are meant, if not all. What to do about it follows the
/// reason after a semicolon, and gets a line of its own.
pub fn not_judged(runs: &str, why: &str) -> String {
    format!("liveness not judged{runs}: {}", why.replacen("; ", ";\n  ", 1))
}

impl Page<'_> {
    pub(super) fn liveness(&mut self, report: &Report) {
        // A run that was stopped early has a note already.
        if let Some(why) = report.liveness_not_judged().filter(|_| !report.cut) {
            let line = format!("liveness not judged: {why}");
            self.add_as(Block::Paragraph(line, Style::new()), &(not_judged("", why) + "\n"));
        }
    }
}
