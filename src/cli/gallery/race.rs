//! `squall gallery --race`: how soon blind hunts and hunts that learn catch each bug.

use super::{Arguments, results};
use crate::cli::{Failure, Output, Status};
use crate::gallery::{Exhibit, Medians, race};
use crate::render::json::versioned;
use crate::render::page::{FAINT, Grid};
use crate::render::times::short_ns;
use serde::Serialize;
use squall_core::plan::Profile;
use squall_fuzzer::fuzz::Strategy;
use squall_fuzzer::runner::Progress;
use squall_judges::report::format::{count, counted};

/// Distance between the first seeds of two hunts.
const APART: u64 = 1_000_000;

/// The table for programs.
#[derive(Serialize)]
struct Document<'a> {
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

pub(super) fn gallery(
    exhibits: &[Exhibit],
    profile: &Profile,
    arguments: &Arguments,
    output: &Output,
) -> Result<Status, Failure> {
    if arguments.starts == 0 {
        return Err(Failure::bad_input("`--race` needs at least one hunt\nhelp: leave out `--starts 0`"));
    }
    let starts: Vec<u64> = (0..arguments.starts).map(|start| start * APART).collect();
    let pieces = 2 * exhibits.len() as u64;
    let progress = Progress::of_hunts(pieces * arguments.starts);
    let piece = |number: u64| {
        let strategy = [Strategy::Blind, Strategy::Learning][number as usize % 2];
        race(profile, exhibits[number as usize / 2].bug, strategy, &starts, arguments.limit)
    };
    let medians = results(arguments.jobs, pieces, &progress, arguments.starts, piece);
    drop(progress);
    let pairs = exhibits.iter().zip(medians.chunks(2));
    let bugs =
        pairs.map(|(exhibit, pair)| Entry { bug: exhibit.name, blind: pair[0], learning: pair[1] }).collect();
    let document = Document {
        profile: &profile.name,
        starts: arguments.starts,
        limit_ns: arguments.limit.nanos(),
        bugs,
    };
    output.print(if arguments.json { versioned(&document) + "\n" } else { document.table(output) })?;
    let is_caught = |entry: &Entry| entry.blind.processor_ns.or(entry.learning.processor_ns).is_some();
    Ok(if document.bugs.iter().all(is_caught) { Status::Held } else { Status::Unsafe })
}

impl Document<'_> {
    fn table(&self, output: &Output) -> String {
        let mut page = output.page();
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
            counted(self.starts, "hunt"),
            self.profile
        );
        page.paragraph(&legend, FAINT);
        page.text
    }
}

fn ratio(blind: u64, learning: u64) -> String {
    match blind / learning.max(1) {
        whole @ 10.. => count(whole),
        _ => format!("{:.1}", blind as f64 / learning.max(1) as f64),
    }
}
