//! What a report adds to the broken rules of software in a child process.

use crate::page::{Block, Page, TITLE};
use anstyle::Style;
use squall_language::adapters::command_in;
use squall_report::Report;

const SYNC_IS_NEEDED: &str = "A write is durable only after `sync`. If the library stores nothing, its \
                              adapter still has to call `sync` after each write.";

impl Page<'_> {
    pub(super) fn help_for_process(&mut self, report: &Report) {
        if command_in(report.implementation.name()).is_some() && report.has_early_acknowledgement {
            self.paragraph(SYNC_IS_NEEDED, Style::new());
        }

        // Editors follow the places in a traceback, so its lines are not wrapped.
        if let Some(traceback) = &report.traceback {
            self.alert(TITLE, "The first panic", "");
            let lines = traceback.lines().map(|line| (false, line.to_owned())).collect();
            self.add_as(Block::Lines(lines), &format!("  {}\n", traceback.replace('\n', "\n  ")));
        }
    }
}
