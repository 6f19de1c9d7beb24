//! The table of outages.

use super::SPANS;
use crate::report::Report;
use crate::report::format::{counted, moment, short, wrap};
use crate::report::page::{FAINT, Grid, Page};
use crate::report::times::longest;

impl Page<'_> {
    pub(super) fn outages(&mut self, report: &Report) {
        if report.outages.is_empty() {
            return;
        }
        let all = counted(report.outages.len() as u64, "period");
        self.heading("Outages", &format!("{all} in which no write was served, and why"));
        let shown = longest(&report.outages, SPANS, |it| it.length, |it| it.from);
        let faults = shown.iter().filter_map(|outage| outage.fault.as_ref()).map(|name| name.chars().count());
        let room = self.room().saturating_sub(30 + faults.max().unwrap_or(1).max(5)).max(20);
        let mut grid = Grid::with_head(["from", "length", "leader", "fault", "why"]).numbers([0, 1]);
        for outage in &shown {
            grid.rows.push(vec![
                moment(outage.from),
                short(outage.length),
                outage.leader.map_or("none".into(), |leader| leader.to_string()),
                outage.fault.clone().unwrap_or_else(|| "-".into()),
                wrap(&outage.why, room),
            ]);
        }
        self.grid(grid);
        if shown.len() < report.outages.len() {
            self.paragraph(&format!("Shown are the {SPANS} longest, in order of time."), FAINT);
        }
    }
}
