//! The lost writes and the groups of clients of many runs, as text and as JSON.

use super::shares::share_text;
use crate::page::{FAINT, Grid, Page};
use crate::text::{WITHOUT_SERVICE, group_name};
use crate::times::short_ns;
use serde::Serialize;
use squall_experiment::batch::clients::{Group, Groups, Lost};
use squall_judges::format::{count, counted};

/// A group or the worst single client in the JSON summary.
#[derive(Serialize)]
pub(super) struct Element {
    /// None for clients in no group.
    name: Option<&'static str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    client: Option<u32>,
    clients: u32,
    invoked: u128,
    done: u128,
    availability: Option<f64>,
    least_availability: Option<f64>,
    share_of_time: Option<f64>,
    /// The longest time without service in any run, and the seed of that run.
    downtime_ns: u64,
    downtime_seed: Option<String>,
    highest_latency_p99_ns: Option<u64>,
}

/// Says how many were lost in `all` runs, if any were.
pub(super) fn show_lost(lost: &Lost, all: u64, page: &mut Page<'_>) {
    if lost.is_empty() {
        return;
    }
    page.warning(&format!(
        "{} {} lost, in {} of {}. The most in one run: {}, with seed {}.",
        counted(lost.count, "acknowledged write"),
        if lost.count == 1 { "was" } else { "were" },
        count(lost.runs),
        counted(all, "run"),
        count(lost.most),
        lost.seed
    ));
}

pub(super) fn group_elements(groups: &Groups) -> Vec<Element> {
    let element = |Group { first, done, time, downtime, p99, .. }| Element {
        name: first.name,
        client: first.client.map(|client| client.0),
        clients: first.clients,
        invoked: done.all.whole,
        done: done.all.part,
        availability: done.all.float(),
        least_availability: done.least.and_then(|(share, _)| share.float()),
        share_of_time: time.all.float(),
        downtime_ns: downtime.map_or(0, |(nanos, _)| nanos),
        downtime_seed: downtime.map(|(_, seed)| seed.to_string()),
        highest_latency_p99_ns: p99.map(|(nanos, _)| nanos),
    };
    groups.rows().into_iter().map(element).collect()
}

pub(super) fn show_groups(groups: &Groups, page: &mut Page<'_>) {
    let rows = groups.rows();
    if rows.is_empty() {
        return;
    }
    page.heading("Clients", "the service of each group in all runs");
    let names = ["group", "operations", "done", "lowest", "time", "no service", "seed", "p99"];
    let mut grid = Grid::with_head(names).numbers(1..8);
    for Group { first, succeeded: done, time, downtime, p99, .. } in rows {
        let cells = [
            Some(group_name(&first)),
            u64::try_from(done.all.whole).ok().map(count),
            Some(share_text(done.all)),
            done.least.map(|(share, _)| share_text(share)),
            Some(share_text(time.all)),
            downtime.map(|(nanos, _)| short_ns(nanos)),
            downtime.map(|(_, seed)| seed.to_string()),
            p99.map(|(nanos, _)| short_ns(nanos)),
        ];
        grid.rows.push(cells.map(|cell| cell.unwrap_or_else(|| "-".into())).into());
    }
    page.grid(grid);
    page.legend(&[
        "done: the share of operations that completed. lowest: that in the worst run.".into(),
        "time: the share of the time with service.".into(),
        format!("no service: the longest time {WITHOUT_SERVICE}. seed: the run that had it."),
        "p99: the highest 99th percentile of the latency of completed operations in any run.".into(),
    ]);
    if groups.runs_with_singles > 0 {
        let runs = counted(groups.runs_with_singles, "run");
        let note = format!(
            "In {runs} a single client waited far longer than the others. The last row shows the worst."
        );
        page.paragraph(&note, FAINT);
    }
}
