//! What many runs have tested, so that their report can be read without their scenario.

use crate::experiment::batch::Batch;
use crate::render::page::{Grid, Page, labelled};
use squall_judges::report::format::wrap;

/// The width of the longest name, with the gap after it.
const NAMES: usize = 20;

impl Batch {
    /// The section with the settings, the faults, the goal, the seeds and the version.
    pub(super) fn show_tested(&self, page: &mut Page<'_>) {
        page.heading("What was tested", "");
        let of_runs = [
            ("seeds", vec![format!("{} to {}", self.seeds.start, self.seeds.end.saturating_sub(1))]),
            ("version", vec![concat!("squall ", env!("CARGO_PKG_VERSION")).into()]),
        ];

        let mut grid = Grid { names: &["setting", "value"], ..Grid::default() };
        for (name, lines) in self.tested.iter().cloned().chain(of_runs) {
            for (label, line) in labelled(name, lines) {
                grid.faint_first(vec![label.into(), wrap(&line, page.room().saturating_sub(NAMES))]);
            }
        }
        page.grid(grid);
    }
}
