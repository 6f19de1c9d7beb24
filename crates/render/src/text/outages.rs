//! The tables of outages, their phases, and slow periods.

use super::SPANS;
use crate::page::{FAINT, Grid, Page};
use crate::times::longest;
use squall_core::time::{Duration, Time};
use squall_experiment::batch::downtime::parts_of;
use squall_judges::format::{count, counted, moment, short, wrap};
use squall_judges::{ClientOutage, Window};
use squall_report::{Outage, Report, SlowPeriod};

/// The phases with or without a leader are named only if they took one part in this many of their outage.
const NOTABLE_PART: u64 = 20;

impl Page<'_> {
    /// At most this many outages, each with its main causes; or else the periods without a leader.
    pub(super) fn longest_outages(&mut self, report: &Report, most: usize) {
        if lists_leaderless(report) {
            let phases = report.outages.iter().filter(|phase| phase.leader.is_none());
            let shown = longest(phases, most, |phase| phase.length, |phase| phase.place);
            let vacant = shown.iter().map(|phase| (phase.from, phase.length, reason(phase)));

            let unfollowed = report.unfollowed_periods();
            let row =
                |period: &Window| (period.from, period.length(), "no quorum followed the leader".into());
            let rows = longest(vacant.chain(unfollowed.iter().map(row)), most, |row| row.1, |row| row.0);
            let all = report.elections.len() + unfollowed.len();
            self.periods("No leader", (all, report.time_without_leader()), rows);
        } else {
            let shown = longest(&report.client_outages, most, |outage| outage.length(), |outage| outage.from);
            let rows = shown.iter().map(|outage| (outage.from, outage.length(), causes(outage, report)));
            self.periods("Outages", (report.client_outages.len(), report.clients.downtime), rows.collect());
        }
    }

    /// A table of some of `all` periods with this `total` length. A reason may have several lines.
    fn periods(&mut self, title: &str, (all, total): (usize, Duration), rows: Vec<(Time, Duration, String)>) {
        if rows.is_empty() {
            return;
        }
        let which =
            if rows.len() < all { format!("; these are the {} longest", rows.len()) } else { String::new() };
        self.heading(title, &format!("{} in {}{which}", short(total), counted(all as u64, "period")));

        let mut grid = Grid { right: vec![0, 1], names: &["from", "length", "why"], ..Grid::default() };
        for (from, length, why) in rows {
            let lines: Vec<String> = why.lines().map(|line| wrap(line, self.room() - 20)).collect();
            grid.rows.push(vec![moment(from), short(length), lines.join("\n")]);
        }
        self.grid(grid);
    }

    /// The outages, and then their phases.
    pub(super) fn outages(&mut self, report: &Report) {
        if !report.client_outages.is_empty() {
            self.longest_outages(report, SPANS);
        }
        if report.outages.is_empty() {
            return;
        }

        self.heading("Phases", "what the cluster did in outages, and each time without a leader");
        let shown = longest(&report.outages, SPANS, |outage| outage.length, |outage| outage.place);
        let rows = shown.iter().map(|outage| {
            let leader = outage.leader.map_or("none".into(), |leader| leader.to_string());
            ([moment(outage.from), short(outage.length), leader], outage.blame.fault_names(), &*outage.why)
        });
        self.blamed_periods("leader", rows.collect(), report.outages.len());
    }

    pub(super) fn slow_periods(&mut self, report: &Report) {
        if report.slow_periods.is_empty() {
            return;
        }
        let all = counted(report.slow_periods.len() as u64, "period");
        self.heading("Slow periods", &format!("{all} outside outages in which some operations failed"));
        let shown = longest(&report.slow_periods, SPANS, |it| it.length(), |it| it.from);
        let rows = shown.iter().map(|it| {
            ([moment(it.from), short(it.length()), count(it.failed)], it.blame.fault_names(), &*it.why)
        });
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

/// Whether a short report lists the periods without a leader: no client had an outage, and there is more to
/// say than that the cluster started.
pub(super) fn lists_leaderless(report: &Report) -> bool {
    report.client_outages.is_empty() && (report.service.invoked == 0 || report.elections.len() > 1)
}

/// The main reason of an outage for its time without a leader, and that for its time with one.
fn causes(outage: &ClientOutage, report: &Report) -> String {
    let mut lines = match parts_of(outage, report) {
        [Some(without), Some(with)]
            if without.length.min(with.length).saturating_mul(NOTABLE_PART) < outage.length() =>
        {
            vec![reason(if without.length > with.length { without.main } else { with.main })]
        }
        [Some(without), Some(with)] => {
            let election = format!("{} without a leader: {}", short(without.length), reason(without.main));
            let rest = format!("{} with a leader: {}", short(with.length), reason(with.main));
            if without.main.place < with.main.place { vec![election, rest] } else { vec![rest, election] }
        }
        [without, with] => without.or(with).iter().map(|part| reason(part.main)).collect(),
    };
    if outage.served_reads {
        lines.push("writes were not served, but some reads were".into());
    }
    if outage.is_lasting {
        lines.push("no later operation showed that service was back".into());
    }
    lines.join("\n")
}

fn reason(phase: &Outage) -> String {
    format!("{}{}", phase.why, blamed_faults(&phase.blame.fault_names()))
}

/// The end of a sentence that names these faults, such as " (faults: a, b)"; empty if there are none.
pub fn blamed_faults(names: &[&str]) -> String {
    match names {
        [] => String::new(),
        [one] => format!(" (fault: {one})"),
        _ => format!(" (faults: {})", names.join(", ")),
    }
}

/// How many operations failed in these periods, and of how many.
pub fn failed_operations<'a>(periods: impl IntoIterator<Item = &'a SlowPeriod>) -> String {
    let (failed, done) = periods.into_iter().fold((0, 0), |sum, it| (sum.0 + it.failed, sum.1 + it.done));
    format!("{} of {} failed", count(failed), counted(failed + done, "operation"))
}
