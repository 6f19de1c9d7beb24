//! How often each obstacle delayed a leader, over many runs.

use super::spans::{Explained, SPANS, explained};
use serde_json::json;
use squall_core::collections::SharedSort;
use squall_core::plan::Plan;
use squall_core::time::Duration;
use squall_experiment::Runner;
use squall_judges::Cause;
use squall_judges::format::{count, counted, short};
use squall_render::json_document::JsonDocument;
use squall_render::page::{FAINT, Form, Grid, Page};
use squall_runner::Run;
use std::collections::BTreeMap;
use std::ops::Range;

/// The causes of the outages without a leader in many runs.
pub struct Causes {
    runs: u64,
    tallies: BTreeMap<Cause, Tally>,
}

/// The totals of one cause.
#[derive(Clone, Debug, Default)]
struct Tally {
    /// Number of outages with this main cause, and their length.
    spans: u64,
    time: Duration,
    /// Number of these that were repeated without the cause, and of those in which a leader came sooner.
    tried: u64,
    helped: u64,
}

impl Causes {
    /// Runs the plan of each seed, and repeats its longest outages without their main cause.
    pub fn count(seeds: &Range<u64>, plan_of: &(dyn Fn(u64) -> Plan + Sync), threads: usize) -> Self {
        let runs = seeds.end - seeds.start;
        let work = |number: u64| {
            let plan = plan_of(seeds.start + number);
            explained(&plan, &Run::new(&plan).one_of_many().judge().report(), None, u64::MAX)
        };

        let mut tallies: BTreeMap<Cause, Tally> = BTreeMap::new();
        Runner::new(threads, true).each(
            runs,
            squall_system::progress::Progress::of_runs,
            work,
            |_, outages: Vec<Explained>| {
                for outage in outages {
                    let tally = tallies.entry(outage.span.why.cause).or_default();
                    tally.spans += 1;
                    tally.time = tally.time + outage.span.vacant;
                    tally.tried += u64::from(outage.tried.is_some());
                    tally.helped += u64::from(outage.helps());
                }
            },
        );
        Self { runs, tallies }
    }

    /// A table of the causes, the most frequent first.
    pub fn text(&self, form: &Form<'_>) -> String {
        let mut page = Page::new(form);
        let spans: u64 = self.tallies.values().map(|tally| tally.spans).sum();
        let scope =
            format!("of {} without a leader in {}", counted(spans, "period"), counted(self.runs, "run"));
        page.heading("Causes", &scope);

        let mut rows: Vec<(&Cause, &Tally)> = self.tallies.iter().collect();
        rows.sort_shared_by_key(|(_, tally)| std::cmp::Reverse(tally.spans));
        let share = |part: u64, all: u64| format!("{:.1} %", part as f64 * 100.0 / all.max(1) as f64);
        let mut grid =
            Grid::with_head(["cause", "periods", "share", "time", "shorter without it"]).numbers(1..5);
        for (cause, tally) in rows {
            grid.rows.push(vec![
                cause.to_string(),
                count(tally.spans),
                share(tally.spans, spans),
                short(tally.time),
                share(tally.helped, tally.spans),
            ]);
        }
        page.grid(grid);

        let legend = format!(
            "The table counts the {SPANS} longest outages of each run, by their main cause. Each run is \
             repeated without that cause. The last column says how often a leader then comes sooner."
        );
        page.paragraph(&legend, FAINT);
        page.text
    }

    /// The same as JSON.
    pub fn document(&self) -> JsonDocument {
        let rows = self.tallies.iter().map(|(cause, tally)| {
            json!({
                "cause": cause,
                "spans": tally.spans,
                "vacant_ns": tally.time.nanos(),
                "tried": tally.tried,
                "helped": tally.helped,
            })
        });
        JsonDocument::sorted(json!({ "causes": rows.collect::<Vec<_>>() }))
    }
}
