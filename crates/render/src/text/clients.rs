//! The harm done to clients: lost writes, and groups without service.

use crate::page::{BAD, Block, FAINT, Grid, Page};
use crate::times::short_ns;
use squall_experiment::is_slower_than_outages;
use squall_judges::format::{count, counted, moment, percent, short, wrap};
use squall_judges::{GroupService, NOTICEABLE_WAIT, PATIENCE, ServiceFigures};
use squall_report::Report;

/// Maximum number of single clients in the table.
const SINGLES: usize = 5;

/// The definition of a time without service.
pub(crate) const WITHOUT_SERVICE: &str = "in which clients waited and no operation succeeded";

impl Page<'_> {
    /// Lost writes, slow service and a group without service, if there are any. Every form has this directly
    /// below its title.
    pub fn harm(&mut self, report: &Report) {
        report.lost_writes.iter().for_each(|lost| self.warning(&format!("{lost}.")));
        slow_service(report).iter().for_each(|sentence| self.warning(sentence));
        unserved_group(report).iter().for_each(|sentence| self.warning(sentence));
    }

    /// A paragraph that stands out, without an indent.
    pub(crate) fn warning(&mut self, text: &str) {
        let lines = wrap(text, self.room().min(100));
        let lines: String = lines.lines().map(|line| format!("{}\n", self.styled(BAD, line))).collect();
        self.add_as(Block::Paragraph(text.into(), BAD), &lines);
    }

    /// A row for each group of clients, and for the single clients that were cut off.
    pub(super) fn groups(&mut self, report: &Report) {
        if report.groups.is_empty() {
            return;
        }
        self.heading("Clients", "the service of each group");
        let names = ["group", "clients", "operations", "done", "time", "no service", "from", "p99"];
        let mut grid = Grid::with_head(names).numbers(1..8);
        let whole = report.groups.iter().filter(|group| group.client.is_none()).count();
        for group in report.groups.iter().take(whole + SINGLES) {
            let cells = [
                Some(group_name(group)),
                Some(count(group.clients.into())),
                Some(count(group.figures.operations)),
                group.figures.share_of_operations().map(percent),
                group.figures.share_of_time().map(percent),
                group.longest.map(|window| short(window.length())),
                group.longest.map(|window| moment(window.from)),
                group.figures.latency_p99.map(short),
            ];
            grid.rows.push(cells.map(|cell| cell.unwrap_or_else(|| "-".into())).into());
        }
        self.grid(grid);
        self.legend(&[
"time: the share of the time with service.".into(),
            format!("no service: the longest time {WITHOUT_SERVICE}, as `Downtime` measures it."),
            "from: when that time began. p99: the time within which 99 % of all operations succeeded, if they did.".into(),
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
pub(crate) fn group_name(group: &GroupService) -> String {
    match (group.client, group.name) {
        (None, Some(name)) => name.into(),
        (None, None) => "(no group)".into(),
        (Some(client), Some(name)) => format!("{client} of {name}"),
        (Some(client), None) => client.to_string(),
    }
}

/// Both shares of availability in a line; none if no operation counts.
pub(super) fn availability_line(clients: &ServiceFigures) -> Option<String> {
    let (done, time) = (percent(clients.share_of_operations()?), percent(clients.share_of_time()?));
    let is_own_deadline = clients.mean_wait.is_some() && clients.deadline != PATIENCE;
    let within = if is_own_deadline { format!(" within {}", clients.deadline) } else { String::new() };
    Some(format!(
        "{done} of {} succeeded; service{within} {time} of the time",
        counted(clients.operations, "operation")
    ))
}

/// The median latency, and the highest percentile that was reached; none if most operations failed.
pub(super) fn latency_line(clients: &ServiceFigures) -> Option<String> {
    let tail = match (clients.latency_p90, clients.latency_p99) {
        (_, Some(p99)) => format!(", p99 {}", short(p99)),
        (Some(p90), None) => format!(", p90 {}; no p99, as over 1 % of operations failed", short(p90)),
        (None, None) => "; no p90, as over 10 % of operations failed".into(),
    };

    // Otherwise the tail would seem to contradict the share of operations.
    let missed = if clients.latency_p90.is_none() { 0.9 } else { 0.99 };
    let has_omitted = clients.latency_p99.is_none() && clients.share_of_operations() >= Some(missed);
    let omitted = if has_omitted { ", or could not begin since their clients were stuck" } else { "" };
    Some(format!("p50 {}{tail}{omitted}", short(clients.latency_p50?)))
}

/// The mean wait in a line; none if nothing succeeded.
pub(super) fn wait_line(clients: &ServiceFigures) -> Option<String> {
    let wait = clients.mean_wait.filter(|_| clients.share_of_operations() > Some(0.0))?;
    Some(format!("{} on average until a success, counting outages and failures", short(wait)))
}

/// A sentence about waits that the outages don't show.
fn slow_service(report: &Report) -> Option<String> {
    let (clients, latency) = (&report.clients, report.service.latency?);
    let mean_wait = clients.mean_wait?;
    is_slower_than_outages(latency.p99, clients.longest_outage.nanos(), clients.deadline.nanos()).then(|| {
        format!(
            "Slow service: the mean wait was {}, and operations took up to {}.",
            short(mean_wait),
            short_ns(latency.max)
        )
    })
}

/// The service of a group in a line.
pub(super) fn group_line(group: &GroupService) -> String {
    let who = match (group.client, group.name) {
        (None, Some(name)) => format!("group {name}"),
        (None, None) => "the clients in no group".into(),
        (Some(_), _) => format!("client {}", group_name(group)),
    };
    let from = group.longest.map_or(String::new(), |window| format!(" from {} on", moment(window.from)));
    let done = percent(group.figures.share_of_operations().unwrap_or(0.0));
    let operations = counted(group.figures.operations, "operation");
    format!("{who} had no service for {}{from}; {done} of {operations} succeeded", short(group.downtime()))
}

/// A sentence about the worst group, if it had an outage over twice as long as any of all clients together.
pub fn unserved_group(report: &Report) -> Option<String> {
    let usual = report.clients.longest_outage.max(NOTICEABLE_WAIT);
    let worst =
        report.worst_group().filter(|group| group.figures.longest_outage > usual.saturating_mul(2))?;
    Some(format!("Worst served: {}.", group_line(worst)))
}
