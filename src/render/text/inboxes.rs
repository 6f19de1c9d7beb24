//! The table of inboxes.

use crate::render::page::{FAINT, Grid, Page};
use crate::render::times::short_ns;
use squall_core::ids::NodeId;
use squall_judges::report::Report;
use squall_judges::report::format::count;

impl Page<'_> {
    /// The queue at each node, if processing messages takes time.
    pub(super) fn inboxes(&mut self, report: &Report) {
        let Some(inbox) = &report.inboxes else { return };
        self.heading("Inboxes", "");
        let names = ["node", "longest", "served", "mean wait", "dropped", "turned away", "left"];
        let mut grid = Grid::with_head(names).numbers(1..7);
        for of in &inbox.each {
            grid.rows.push(vec![
                NodeId(of.node).to_string(),
                count(of.longest),
                count(of.served),
                of.mean_wait_ns.map_or("-".into(), short_ns),
                count(of.dropped),
                count(of.turned_away),
                count(of.left),
            ]);
        }
        self.grid(grid);
        self.paragraph(
            "left: messages still waiting when the run ended; they count neither as served nor as dropped.",
            FAINT,
        );
    }
}
