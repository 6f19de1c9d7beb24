//! Reports how soon blind hunts and hunts that learn catch each bug.

use super::{Exhibit, Medians, race};
use serde::Serialize;
use squall_core::plan::Profile;
use squall_core::time::Duration;
use squall_experiment::Runner;
use squall_fuzzer::Strategy;
use squall_judges::format::{count, counted};
use squall_render::page::{FAINT, Form, Grid, Page};
use squall_render::times::short_ns;
use squall_system::progress::Progress;

/// Distance between the first seeds of two hunts.
const APART: u64 = 1_000_000;

/// The medians of both strategies for each bug. It is also the JSON document.
#[derive(Serialize)]
pub struct RaceReport<'a> {
    profile: &'a str,
    starts: u64,
    limit_ns: u64,
    bugs: Vec<Entry>,
}

#[derive(Serialize)]
struct Entry {
    bug: &'static str,
    blind: Medians,
    learning: Medians,
}

impl<'a> RaceReport<'a> {
    /// Hunts each bug `starts` times with each strategy. A hunt is given up after `limit` of processor time.
    pub fn new(
        exhibits: &[Exhibit],
        profile: &'a Profile,
        starts: u64,
        limit: Duration,
        threads: usize,
    ) -> Self {
        let first_seeds: Vec<u64> = (0..starts).map(|start| start * APART).collect();

        // Each bug has two pieces of work: its blind hunts, then those that learn.
        let pieces = 2 * exhibits.len() as u64;
        let piece = |number: u64| {
            let strategy = [Strategy::Blind, Strategy::Learning][number as usize % 2];
            race(profile, exhibits[number as usize / 2].bug, strategy, &first_seeds, limit)
        };
        let medians = Runner::new(threads, true).collect(pieces, Progress::of_hunts, piece);

        let pairs = exhibits.iter().zip(medians.chunks(2));
        let bugs =
            pairs.map(|(exhibit, pair)| Entry { bug: exhibit.name, blind: pair[0], learning: pair[1] });
        Self { profile: &profile.name, starts, limit_ns: limit.nanos(), bugs: bugs.collect() }
    }

    /// Whether each bug was caught by at least one strategy.
    pub fn are_all_caught(&self) -> bool {
        self.bugs.iter().all(|entry| entry.blind.processor_ns.or(entry.learning.processor_ns).is_some())
    }

    /// A row for each bug, with the time of each strategy.
    pub fn table(&self, form: &Form<'_>) -> String {
        let mut page = Page::new(form);
        page.title("Race", "processor time until a planted bug is caught");
        page.gap();

        let limit = short_ns(self.limit_ns);
        let time = |nanos: Option<u64>| nanos.map_or(format!(">{limit}"), short_ns);
        let mut grid = Grid::with_head(["bug", "blind", "learning", "speed-up", "in events"]).numbers(1..5);
        for Entry { bug, blind, learning } in &self.bugs {
            let speed_up = match (blind.processor_ns, learning.processor_ns) {
                (Some(blind), Some(learning)) => ratio(blind, learning),
                (None, Some(learning)) => format!(">{}", ratio(self.limit_ns, learning)),
                (Some(blind), None) => format!("<{}", ratio(blind, self.limit_ns)),
                (None, None) => "survived".into(),
            };
            let events = blind
                .events
                .zip(learning.events)
                .map_or(String::new(), |(blind, learning)| ratio(blind, learning));
            grid.rows.push(vec![
                (*bug).into(),
                time(blind.processor_ns),
                time(learning.processor_ns),
                speed_up,
                events,
            ]);
        }
        page.grid(grid);

        page.gap();
        let legend = format!(
            "blind, learning: the median of {} in the profile `{}`, each given up after {limit}. speed-up: blind divided by \
             learning. in events: the same for simulated events, which don't depend on the machine.",
            counted(self.starts, "campaign"),
            self.profile
        );
        page.paragraph(&legend, FAINT);
        page.text
    }
}

/// How many times the blind cost is that of learning; with a decimal place below ten.
fn ratio(blind: u64, learning: u64) -> String {
    match blind / learning.max(1) {
        whole @ 10.. => count(whole),
        _ => format!("{:.1}", blind as f64 / learning.max(1) as f64),
    }
}
