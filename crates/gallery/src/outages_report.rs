//! Runs the outages whose cause is known, and reports in how many runs that cause is named.

use super::{Situation, Told};
use serde_json::{Value, json};
use squall_experiment::Runner;
use squall_judges::format::{count, counted, moment, percent};
use squall_language::scenario::Errors;
use squall_render::json_document::JsonDocument;
use squall_render::page::{BAD, FAINT, Form, GOOD, Grid, Page};
use squall_system::progress::Progress;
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
            let fault = outage.blame.main_fault().unwrap_or("none");
            format!("{}: {} ({fault})", moment(outage.from), outage.why)
        });
        Some(format!("{}, seed {}: {otherwise}.", self.situation.name, seeds.start + place as u64))
    }
}

/// What Squall said about the runs of all situations.
pub struct OutagesReport {
    situations: Vec<Situation>,
    seeds: Range<u64>,
    /// Ordered by situation, then by seed.
    told: Vec<Told>,
}

impl OutagesReport {
    /// Runs each situation with each seed.
    pub fn new(seeds: Range<u64>, threads: usize) -> Result<Self, Errors> {
        let situations = Situation::all()?;
        let each = seeds.end - seeds.start;
        let runs = each.saturating_mul(situations.len() as u64);
        let run = |number: u64| situations[(number / each) as usize].tell(seeds.start + number % each);
        let told = Runner::new(threads, true).collect(runs, Progress::of_runs, run);
        Ok(Self { situations, seeds, told })
    }

    /// Whether enough runs were explained rightly.
    pub fn is_good(&self) -> bool {
        self.right() * 100 >= self.runs() * WANTED
    }

    fn runs(&self) -> u64 {
        self.told.len() as u64
    }

    /// Number of runs that were explained rightly.
    fn right(&self) -> u64 {
        self.by_situation().iter().map(Shown::right).sum()
    }

    fn by_situation(&self) -> Vec<Shown<'_>> {
        let chunks = self.told.chunks((self.seeds.end - self.seeds.start) as usize);
        self.situations.iter().zip(chunks).map(|(situation, told)| Shown { situation, told }).collect()
    }

    /// A row for each situation, the first wrong explanation of each, and the verdict.
    pub fn table(&self, form: &Form<'_>) -> String {
        let shown = self.by_situation();
        let mut page = Page::new(form);
        page.title("Gallery", "outages whose cause is known");
        page.gap();

        let mut grid = Grid::with_head(["scenario", "right", "cause", "faults"]).numbers([1]);
        let each = self.seeds.end - self.seeds.start;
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
        for wrong in shown.iter().filter_map(|one| one.first_wrong(&self.seeds)) {
            page.paragraph(&wrong, BAD);
        }

        let right = self.right();
        let runs = self.runs();
        let share = percent(right as f64 / runs.max(1) as f64);
        let style = if self.is_good() { GOOD } else { BAD };
        let verdict = format!("right in {} of {}, {share}", count(right), counted(runs, "run"));
        page.text += &format!("\nverdict: {}\n", page.styled(style, &verdict));
        page.text
    }

    /// The results as JSON, with every wrong explanation.
    pub fn document(&self) -> JsonDocument {
        let shown = self.by_situation();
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
        let outages: Vec<Value> = situations.collect();
        JsonDocument::sorted(json!({ "runs": self.runs(), "right": self.right(), "outages": outages }))
    }
}
