//! `squall gallery --outages`: outages whose cause is known, and in how many runs it is named.

use super::{Arguments, results};
use crate::cli::{Failure, Output, Status};
use crate::gallery::{Situation, Told};
use crate::render::json::versioned_sorted;
use crate::render::page::{BAD, FAINT, GOOD, Grid};
use serde_json::{Value, json};
use squall_fuzzer::runner::Progress;
use squall_judges::report::format::{count, counted, moment, percent};
use std::ops::Range;

/// Percentage of runs in which the right faults have to be blamed.
const WANTED: u64 = 95;

/// A situation and the explanation of each of its runs.
struct Shown<'a> {
    situation: &'a Situation,
    told: &'a [Told],
}

impl Shown<'_> {
    fn right(&self) -> u64 {
        self.told.iter().filter(|told| told.is_right).count() as u64
    }

    /// The seed and the explanation of the first run that was explained wrongly.
    fn first_wrong(&self, seeds: &Range<u64>) -> Option<String> {
        let (place, told) = self.told.iter().enumerate().find(|(_, told)| !told.is_right)?;
        let otherwise = told.outage.as_ref().map_or("there was no outage".into(), |outage| {
            let fault = outage.fault.as_deref().unwrap_or("none");
            format!("{}: {} ({fault})", moment(outage.from), outage.why)
        });
        Some(format!("{}, seed {}: {otherwise}.", self.situation.name, seeds.start + place as u64))
    }
}

pub(super) fn gallery(arguments: &Arguments, output: &Output) -> Result<Status, Failure> {
    let situations = Situation::all().map_err(|errors| anyhow::anyhow!("{errors}"))?;
    let seeds = &arguments.seeds;
    let each = seeds.end - seeds.start;
    let runs = each.saturating_mul(situations.len() as u64);
    let run = |number: u64| situations[(number / each) as usize].tell(seeds.start + number % each);
    let told = results(arguments.jobs, runs, &Progress::of_runs(runs), 1, run);
    let shown = situations.iter().zip(told.chunks(each as usize));
    let shown: Vec<Shown<'_>> = shown.map(|(situation, told)| Shown { situation, told }).collect();
    let right = shown.iter().map(Shown::right).sum::<u64>();
    if arguments.json {
        output.print(versioned_sorted(document(&shown, right, runs)))?;
    } else {
        output.print(table(&shown, seeds, right, runs, output))?;
    }
    Ok(if right * 100 >= runs * WANTED { Status::Held } else { Status::Unsafe })
}

fn table(shown: &[Shown<'_>], seeds: &Range<u64>, right: u64, runs: u64, output: &Output) -> String {
    let mut page = output.page();
    page.title("Gallery", "outages whose cause is known");
    page.gap();
    let mut grid = Grid::with_head(["scenario", "right", "cause", "faults"]).numbers([1]);
    let each = seeds.end - seeds.start;
    for (at, one) in shown.iter().enumerate() {
        let right = one.right();
        grid.styles.push((at + 1, 1, if right == each { GOOD } else { BAD }));
        let Situation { name, cause, ref faults, .. } = *one.situation;
        let faults = if faults.is_empty() { "-".into() } else { faults.join(", ") };
        grid.rows.push(vec![name.into(), count(right), cause.into(), faults]);
    }
    page.grid(grid);
    page.gap();
    page.paragraph(
        &format!(
            "right: of {}, how many blamed exactly these faults for their longest outage.",
            counted(each, "run")
        ),
        FAINT,
    );
    for wrong in shown.iter().filter_map(|one| one.first_wrong(seeds)) {
        page.paragraph(&wrong, BAD);
    }
    let share = percent(right as f64 / runs.max(1) as f64);
    let style = if right * 100 >= runs * WANTED { GOOD } else { BAD };
    let verdict = format!("right in {} of {}, {share}", count(right), counted(runs, "run"));
    page.text += &format!("\nverdict: {}\n", page.styled(style, &verdict));
    page.text
}

fn document(shown: &[Shown<'_>], right: u64, runs: u64) -> Value {
    let situations = shown.iter().map(|one| {
        let wrong = one.told.iter().filter(|told| !told.is_right).map(|told| &told.outage);
        json!({
            "scenario": one.situation.name,
            "cause": one.situation.cause,
            "fault": one.situation.fault,
        "faults": one.situation.faults,
            "runs": one.told.len(),
            "right": one.right(),
            "otherwise": wrong.collect::<Vec<_>>(),
        })
    });
    json!({ "runs": runs, "right": right, "outages": situations.collect::<Vec<_>>() })
}
