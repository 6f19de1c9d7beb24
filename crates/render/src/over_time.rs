//! A run over time as tables: roles, client operations and messages.

use super::page::Grid;
use crate::times::{longest, short_ns};
use squall_core::time::Time;
use squall_judges::format::{count, moment, percent, short};
use squall_judges::{Bucket, State, Stretch, Timelines};
use squall_report::Report;

/// Maximum number of listed stretches.
const LISTED: usize = 200;

/// The time of each node in each role.
pub(super) fn roles(timelines: &Timelines) -> Grid {
    let states = State::ALL.map(|state| match state {
        State::Up(_) => format!("as {}", state.name()),
        State::Paused | State::Down => state.name().into(),
    });
    let names = [String::from("node")].into_iter().chain(states).chain(["changes".into()]);
    let mut grid = Grid::with_head(names).numbers(1..8);
    for lane in &timelines.lanes {
        let times = lane.times.iter().map(|time| short(*time));
        let changes = count((lane.stretches.len() as u64 + lane.left_out).saturating_sub(1));
        grid.rows.push([lane.node.to_string()].into_iter().chain(times).chain([changes]).collect());
    }
    grid
}

/// The longest stretches in which a node kept its role, in order of time, and the number left out.
pub(super) fn stretches(timelines: &Timelines) -> (Grid, usize) {
    let all = timelines.lanes.iter().flat_map(|lane| lane.stretches.iter().map(move |it| (lane, it)));
    let more = all.clone().count().saturating_sub(LISTED);
    let all = longest(all, LISTED, |(_, it)| it.to.since(it.from), |(lane, it)| (it.from, lane.node));
    let mut grid = Grid::with_head(["node", "from", "until", "length", "role"]).numbers([1, 2, 3]);
    for (lane, &Stretch { from, to, state }) in all {
        let length = short(to.since(from));
        grid.rows.push(vec![lane.node.to_string(), moment(from), moment(to), length, state.name().into()]);
    }
    (grid, more)
}

/// A note about stretches that are left out.
pub(super) fn left_out(more: usize) -> String {
    format!("The {LISTED} longest, in order of time; {} more are left out.", count(more as u64))
}

/// The buckets with their beginning and end.
pub(super) fn spans(timelines: &Timelines) -> impl Iterator<Item = (u64, u64, &Bucket)> {
    let length = timelines.bucket.nanos();
    timelines.buckets.iter().zip(0_u64..).map(move |(bucket, at)| (at * length, (at + 1) * length, bucket))
}

/// Client operations by when they ended, and their latency.
pub(super) fn service(timelines: &Timelines) -> Grid {
    let mut grid = Grid::with_head(["from", "done", "failed", "mean", "p50", "p99"]).numbers(0..6);
    for (begin, _, bucket) in spans(timelines) {
        let mut row = vec![moment(Time::from_nanos(begin)), count(bucket.done), count(bucket.failed)];
        row.extend(match bucket.latency {
            Some(latency) => [latency.mean, latency.p50, latency.p99].map(short_ns),
            None => ["-"; 3].map(String::from),
        });
        grid.rows.push(row);
    }
    grid
}

/// A whole and its parts, each with a number.
pub(super) type Whole = (&'static str, Vec<(String, u64)>);

/// What became of the messages between nodes, and why some were lost or rejected.
pub(super) fn frames(report: &Report) -> Vec<Whole> {
    let counters = &report.counters;
    let lost = counters.frames_lost.by_reason().map(|(why, times)| (why.to_string(), times)).to_vec();
    let rejected = counters.frames_rejected.by_reason().map(|(why, times)| (why.to_string(), times)).to_vec();
    let all_lost = lost.iter().map(|(_, times)| times).sum();
    let ends = vec![("delivered".to_string(), counters.frames_delivered), ("lost".into(), all_lost)];
    let mut bars = vec![("sent", ends), ("lost", lost), ("rejected", rejected)];
    bars.iter_mut().for_each(|(_, parts)| parts.retain(|(_, times)| *times > 0));
    bars.retain(|(_, parts)| !parts.is_empty());
    bars
}

/// The same as a table.
pub(super) fn frames_table(bars: &[Whole]) -> Grid {
    let mut grid = Grid::with_head(["messages", "which", "number", "share"]).numbers([2, 3]);
    for (bar, parts) in bars {
        let all: u64 = parts.iter().map(|(_, times)| times).sum();
        for (what, times) in parts {
            let share = percent(*times as f64 / all as f64);
            grid.rows.push(vec![(*bar).into(), what.clone(), count(*times), share]);
        }
    }
    grid
}
