//! The table of inboxes, and how busy the nodes were.

use crate::page::{FAINT, Grid, Page};
use crate::times::short_ns;
use anstyle::Style;
use squall_core::ids::NodeId;
use squall_experiment::metric::WHOLE;
use squall_judges::format::count;
use squall_report::Report;

impl Page<'_> {
    /// The queue at each node, if processing messages takes time.
    pub(super) fn inboxes(&mut self, report: &Report) {
        let Some(inbox) = &report.inboxes else { return };
        self.heading("Inboxes", "");
        load_line(report).iter().for_each(|line| self.paragraph(&format!("Load: {line}."), Style::new()));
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

/// The utilisation and the capacity; none if messages cost nothing.
pub(super) fn load_line(report: &Report) -> Option<String> {
    let busy = report.utilisation?;
    let [mean, peak] = [busy.mean_ppb, busy.peak_ppb].map(|share| busy_text(share as f64));
    Some(format!("busiest node {mean} busy, {peak} at its peak{}", capacity_clause(report.capacity)))
}

pub(crate) fn busy_text(parts_per_billion: f64) -> String {
    format!("{:.0} %", 100.0 * parts_per_billion / WHOLE)
}

pub(crate) fn capacity_clause(capacity: Option<u64>) -> String {
    capacity.map_or(String::new(), |rate| format!("; capacity about {} operations/s", count(rate)))
}
