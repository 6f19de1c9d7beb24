//! The table of circuit breakers.

use crate::page::{FAINT, Grid, Page};
use crate::times::short_ns;
use squall_core::time::Time;
use squall_judges::format::{count, moment};
use squall_report::Report;

/// Maximum number of rows.
const ROWS: usize = 12;

impl Page<'_> {
    /// Every breaker that opened.
    pub(super) fn breakers(&mut self, report: &Report) {
        if report.breakers.is_empty() {
            return;
        }
        self.heading("Breakers", "");
        let names = ["breaker", "opened", "failed", "succeeded", "shed", "open for", "first"];
        let mut grid = Grid::with_head(names).numbers(1..7);
        for breaker in report.breakers.iter().take(ROWS) {
            grid.rows.push(vec![
                format!("{} -> {}", breaker.of, breaker.to),
                count(breaker.opened),
                count(breaker.probes_failed),
                count(breaker.probes_succeeded),
                count(breaker.shed),
                short_ns(breaker.open_ns),
                moment(Time::from_nanos(breaker.first_opened_ns)),
            ]);
        }
        self.grid(grid);
        if let Some(more) = report.breakers.len().checked_sub(ROWS).filter(|more| *more > 0) {
            self.paragraph(&format!("{more} more are in the JSON report"), FAINT);
        }
        self.paragraph(
            "breaker: owner and destination of the calls. opened: how often it opened after failed calls. failed, succeeded: probes, after \
             which it opened again or closed. shed: messages that it held back. open for: total time, without that of probes. first: when it \
             first opened. Sorted by time open.",
            FAINT,
        );
    }
}
