//! `explain --seeds`: how often each obstacle delayed a leader, over many runs.

use super::Arguments;
use super::spans::{Explained, SPANS, explained};
use crate::cli::{Failure, Output, Status, inputs};
use crate::render::json::versioned_sorted;
use crate::render::page::{FAINT, Grid, Page};
use serde_json::json;
use squall_core::collections::SharedSort;
use squall_core::plan::Plan;
use squall_core::time::Duration;
use squall_fuzzer::runner;
use squall_judges::report::Cause;
use squall_judges::report::format::{count, counted, short};
use squall_language::scenario::Meant;
use std::collections::BTreeMap;
use std::ops::{ControlFlow, Range};

/// The totals of a cause over many runs.
#[derive(Clone, Debug, Default)]
struct Tally {
    spans: u64,
    time: Duration,
    tried: u64,
    helped: u64,
}

pub(super) fn many(arguments: &Arguments, seeds: Range<u64>, output: &Output) -> Result<Status, Failure> {
    let meant = inputs::either(&arguments.given.file, arguments.given.whose, output)?;
    let threads = arguments.jobs.threads();
    let runs = match &meant {
        Meant::Scenario(plan) => Err(plan),
        Meant::Profile(profile) => Ok(inputs::hunt(profile, &arguments.given.file, output)),
    };
    let work = |number: u64| {
        let seed = seeds.start + number;
        let plan = runs.map_or_else(|plan| Plan { seed, ..(**plan).clone() }, |it| it.hunter().plan(seed));
        explained(&plan, &runner::report(&plan), None)
    };
    let mut tallies: BTreeMap<Cause, Tally> = BTreeMap::new();
    runner::in_order(threads, seeds.end - seeds.start, work, |_, all: Vec<Explained>| {
        for explained in all {
            let tally = tallies.entry(explained.span.why.cause).or_default();
            tally.spans += 1;
            tally.time = tally.time + explained.span.vacant;
            tally.tried += u64::from(explained.tried.is_some());
            tally.helped += u64::from(explained.helps());
        }
        ControlFlow::Continue(())
    });
    if arguments.json {
        output.print(causes(&tallies))?;
    } else {
        let mut page = output.page();
        page.causes(&tallies, seeds.end - seeds.start);
        output.print(page.text)?;
    }
    Ok(Status::Held)
}

impl Page<'_> {
    fn causes(&mut self, tallies: &BTreeMap<Cause, Tally>, runs: u64) {
        let spans: u64 = tallies.values().map(|tally| tally.spans).sum();
        self.heading(
            "Causes",
            &format!("of {} without a leader in {}", counted(spans, "outage"), counted(runs, "run")),
        );
        let mut grid =
            Grid::with_head(["cause", "outages", "share", "time", "a leader without it"]).numbers(1..5);
        let mut rows: Vec<(&Cause, &Tally)> = tallies.iter().collect();
        rows.sort_shared_by_key(|(_, tally)| std::cmp::Reverse(tally.spans));
        for (cause, tally) in rows {
            let share = |part: u64, all: u64| format!("{:.1} %", part as f64 * 100.0 / all.max(1) as f64);
            grid.rows.push(vec![
                cause.to_string(),
                count(tally.spans),
                share(tally.spans, spans),
                short(tally.time),
                share(tally.helped, tally.spans),
            ]);
        }
        self.grid(grid);
        self.paragraph(
            &format!(
                "The table counts the {SPANS} longest outages of each run, by their main cause. Each run is \
                 repeated without that cause. The last column says how often a leader then comes sooner."
            ),
            FAINT,
        );
    }
}

fn causes(tallies: &BTreeMap<Cause, Tally>) -> String {
    let rows = tallies.iter().map(|(cause, tally)| {
        json!({
            "cause": cause,
            "spans": tally.spans,
            "vacant_ns": tally.time.nanos(),
            "tried": tally.tried,
            "helped": tally.helped,
        })
    });
    versioned_sorted(json!({ "causes": rows.collect::<Vec<_>>() }))
}
