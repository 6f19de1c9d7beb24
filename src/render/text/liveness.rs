//! The line beside a pass that a deadlock would have got too.

use crate::render::page::{Block, Page};
use anstyle::Style;
use squall_judges::report::Report;

impl Page<'_> {
    pub(super) fn liveness(&mut self, report: &Report) {
        // A run that was stopped early has a note already.
        if let Some(why) = report.liveness_not_judged().filter(|_| !report.cut) {
            let line = format!("liveness not judged: {why}");
            self.add_as(Block::Paragraph(line.clone(), Style::new()), &(line + "\n"));
        }
    }
}
