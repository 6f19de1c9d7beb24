//! The tables of outages and slow periods.

use super::SPANS;
use crate::render::page::{FAINT, Grid, Page};
use crate::render::times::longest;
use squall_judges::report::format::{count, counted, moment, short, wrap};
use squall_judges::report::{ExtendedReport, SlowPeriod};

impl Page<'_> {
    pub(super) fn outages(&mut self, report: &ExtendedReport) {
        if report.outages.is_empty() {
            return;
        }
        let all = counted(report.outages.len() as u64, "period");
        self.heading("Outages", &format!("{all} in which no write was served, and why"));
        let shown =
            longest(report.outages_with_blame(), SPANS, |outage| outage.period.length, |outage| outage.place);
        let rows = shown.iter().map(|blamed| {
            let outage = blamed.period;
            let leader = outage.leader.map_or("none".into(), |leader| leader.to_string());
            ([moment(outage.from), short(outage.length), leader], blamed.faults(), &*outage.why)
        });
        self.blamed_periods("leader", rows.collect(), report.outages.len());
    }

    pub(super) fn slow_periods(&mut self, report: &ExtendedReport) {
        if report.slow_periods.is_empty() {
            return;
        }
        let all = counted(report.slow_periods.len() as u64, "period");
        self.heading("Slow periods", &format!("{all} in which operations failed under a working leader"));
        let shown = longest(&report.slow_periods, SPANS, |it| it.length(), |it| it.from);
        let rows = shown
            .iter()
            .map(|it| ([moment(it.from), short(it.length()), count(it.failed)], it.faults(), &*it.why));
        self.blamed_periods("failed", rows.collect(), report.slow_periods.len());
    }

    /// A table of some of `all` periods. Each has three short cells, the last one named `third`; its faults;
    /// and its reason.
    fn blamed_periods(&mut self, third: &str, rows: Vec<([String; 3], Vec<&str>, &str)>, all: usize) {
        let names = rows.iter().flat_map(|(_, faults, _)| faults).map(|name| name.chars().count());
        let comma = usize::from(rows.iter().any(|(_, faults, _)| faults.len() > 1));
        let widest = (names.max().unwrap_or(0) + comma).max("faults".len());
        let room = self.room().saturating_sub(30 + widest).max(20);
        let mut grid = Grid::with_head(["from", "length", third, "faults", "why"]).numbers([0, 1]);
        for (cells, faults, why) in &rows {
            let faults = if faults.is_empty() { "-".into() } else { faults.join(",\n") };
            grid.rows.push(cells.iter().cloned().chain([faults, wrap(why, room)]).collect());
        }
        self.grid(grid);
        if rows.len() < all {
            self.paragraph(&format!("Shown are the {SPANS} longest, in order of time."), FAINT);
        }
    }
}

/// The end of a sentence that names these faults, such as " (faults: a, b)"; empty if there are none.
pub(crate) fn blamed_faults(names: &[&str]) -> String {
    match names {
        [] => String::new(),
        [one] => format!(" (fault: {one})"),
        _ => format!(" (faults: {})", names.join(", ")),
    }
}

/// How many operations failed in these periods, and of how many.
pub(crate) fn failed_operations<'a>(periods: impl IntoIterator<Item = &'a SlowPeriod>) -> String {
    let (failed, done) = periods.into_iter().fold((0, 0), |sum, it| (sum.0 + it.failed, sum.1 + it.done));
    format!("{} of {} failed", count(failed), counted(failed + done, "operation"))
}
