//! The harm done to clients: lost writes, and groups without service.

use crate::render::page::{BAD, Block, FAINT, Grid, Page};
use crate::render::times::short_ns;
use squall_judges::report::format::{count, counted, moment, percent, short, wrap};
use squall_judges::report::{ExtendedReport, GroupService};

/// Maximum number of single clients in the table.
const SINGLES: usize = 5;

/// The definition of a time without service.
pub(in crate::render) const WITHOUT_SERVICE: &str = "in which clients waited and no operation succeeded";

impl Page<'_> {
    /// Lost writes and a group without service, if there are any. Every form has this directly below its
    /// title.
    pub(crate) fn harm(&mut self, report: &ExtendedReport) {
        report.lost_writes.iter().for_each(|lost| self.warning(&format!("{lost}.")));
        unserved_group(report).iter().for_each(|sentence| self.warning(sentence));
    }

    /// A paragraph that stands out, without an indent.
    pub(in crate::render) fn warning(&mut self, text: &str) {
        let lines = wrap(text, self.room().min(100));
        let lines: String = lines.lines().map(|line| format!("{}\n", self.styled(BAD, line))).collect();
        self.add_as(Block::Paragraph(text.into(), BAD), &lines);
    }

    /// A row for each group of clients, and for the single clients that were cut off.
    pub(super) fn groups(&mut self, report: &ExtendedReport) {
        if report.groups.is_empty() {
            return;
        }
        self.heading("Clients", "the service of each group");
        let names = ["group", "clients", "operations", "done", "no service", "from", "p50", "p99"];
        let mut grid = Grid::with_head(names).numbers(1..8);
        let whole = report.groups.iter().filter(|group| group.client.is_none()).count();
        for group in report.groups.iter().take(whole + SINGLES) {
            let cells = [
                Some(group_name(group)),
                Some(count(group.clients.into())),
                Some(count(group.invoked)),
                share_done(group).map(percent),
                group.longest.map(|window| short(window.length())),
                group.longest.map(|window| moment(window.from)),
                group.latency.map(|latency| short_ns(latency.p50)),
                group.latency.map(|latency| short_ns(latency.p99)),
            ];
            grid.rows.push(cells.map(|cell| cell.unwrap_or_else(|| "-".into())).into());
        }
        self.grid(grid);
        self.legend(&[
            format!("no service: the longest time {WITHOUT_SERVICE}, as `Downtime` measures it."),
            "from: when that time began. p50, p99: latency of completed operations.".into(),
        ]);
        match report.groups.len() - whole {
            0 => {}
            1..=SINGLES => self.paragraph(&format!("{SINGLE}."), FAINT),
            all => self.paragraph(&format!("{SINGLE}; JSON has all {all}."), FAINT),
        }
    }
}

const SINGLE: &str =
    "A single client has a row if it went without service for over twice as long as its group";

/// The name of a group or a single client in a table.
pub(in crate::render) fn group_name(group: &GroupService) -> String {
    match (group.client, group.name) {
        (None, Some(name)) => name.into(),
        (None, None) => "(no group)".into(),
        (Some(client), Some(name)) => format!("{client} of {name}"),
        (Some(client), None) => client.to_string(),
    }
}

/// The share of a group's operations that were done; none if it began none.
pub(in crate::render) fn share_done(group: &GroupService) -> Option<f64> {
    (group.invoked > 0).then(|| group.done as f64 / group.invoked as f64)
}

/// The service of a group in a line.
pub(super) fn group_line(group: &GroupService) -> String {
    let who = match (group.client, group.name) {
        (None, Some(name)) => format!("group {name}"),
        (None, None) => "the clients in no group".into(),
        (Some(_), _) => format!("client {}", group_name(group)),
    };
    let from = group.longest.map_or(String::new(), |window| format!(" from {} on", moment(window.from)));
    let done = percent(share_done(group).unwrap_or(0.0));
    let operations = counted(group.invoked, "operation");
    format!("{who} had no service for {}{from}; {done} of {operations} done", short(group.downtime()))
}

/// A sentence about the worst group, if it waited over twice as long as all clients together, or else as the
/// minimum election timeout.
pub(crate) fn unserved_group(report: &ExtendedReport) -> Option<String> {
    let service = &report.service;
    let usual = service.windows.iter().map(|window| window.length()).max().unwrap_or(service.threshold);
    let worst = report.worst_group().filter(|group| group.downtime() > usual.saturating_mul(2))?;
    Some(format!("Worst served: {}.", group_line(worst)))
}
