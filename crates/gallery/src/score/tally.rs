//! The scores of many runs, summed up, as text and as JSON.

use super::{Scored, score};
use serde::Serialize;
use serde_json::json;
use squall_core::plan::Plan;
use squall_experiment::Runner;
use squall_findings::Proof;
use squall_judges::format::{count, counted, moment, percent, short};
use squall_render::json_document::JsonDocument;
use squall_render::page::{BAD, FAINT, Form, Grid, Page};
use squall_system::progress::Progress;
use std::ops::Range;

/// Number of wrong blames that the text shows.
const SHOWN: usize = 5;

/// The two figures for some outages.
#[derive(Clone, Copy, Debug, Default, Serialize)]
struct Figures {
    outages: u64,
    with_needed_faults: u64,
    all_needed_named: u64,
    with_named_faults: u64,
    with_an_innocent_fault: u64,
}

impl Figures {
    fn add(&mut self, scored: &Scored) {
        self.outages += 1;
        self.with_needed_faults += u64::from(!scored.needed.is_empty());
        self.all_needed_named += u64::from(!scored.needed.is_empty() && scored.missed().is_empty());
        self.with_named_faults += u64::from(!scored.blamed.is_empty());
        self.with_an_innocent_fault += u64::from(!scored.innocent().is_empty());
    }
}

/// The numbers of blamed faults, by the results of their proofs.
#[derive(Clone, Copy, Debug, Default, Serialize)]
struct NamedFaults {
    confirmed: u64,
    /// These matter only together with other faults.
    together: u64,
    chance: u64,
    not_confirmed: u64,
}

/// The totals over all runs.
#[derive(Debug, Default)]
pub struct Tally {
    all: Figures,
    /// Those of the outages that lasted for two election timeouts or more.
    long: Figures,
    named_faults: NamedFaults,
    /// The wrong blames, each with its seed.
    wrong: Vec<(u64, Scored)>,
}

impl Tally {
    /// Scores the run of each seed that has a plan. Only outages count during which at least `overlap`
    /// faults or storms were active.
    pub fn of_runs(
        seeds: &Range<u64>,
        plan_of: &(dyn Fn(u64) -> Option<Plan> + Sync),
        overlap: usize,
        threads: usize,
    ) -> Self {
        let runs = seeds.end - seeds.start;
        let work =
            |number: u64| plan_of(seeds.start + number).map_or(Vec::new(), |plan| score(&plan, overlap));

        let mut tally = Self::default();
        Runner::new(threads, true).each(runs, Progress::of_runs, work, |number, outages: Vec<Scored>| {
            for scored in outages {
                tally.add(seeds.start + number, scored);
            }
        });
        tally
    }

    /// Whether no outage was scored.
    pub const fn is_empty(&self) -> bool {
        self.all.outages == 0
    }

    fn add(&mut self, seed: u64, scored: Scored) {
        self.all.add(&scored);
        if scored.is_long {
            self.long.add(&scored);
        }

        for proven in &scored.blamed {
            match proven.proof {
                Proof::Confirmed => self.named_faults.confirmed += 1,
                Proof::Together(_) => self.named_faults.together += 1,
                Proof::Chance => self.named_faults.chance += 1,
                _ => self.named_faults.not_confirmed += 1,
            }
        }

        if !scored.missed().is_empty() || !scored.innocent().is_empty() {
            self.wrong.push((seed, scored));
        }
    }
}

/// The totals as text, for this many runs and outages with at least `overlap` faults.
pub fn text(tally: &Tally, runs: u64, overlap: u64, form: &Form<'_>) -> String {
    let mut page = Page::new(form);
    let runs = counted(runs, "run");
    let faults = counted(overlap, "fault");
    page.title(
        "Score",
        &format!("{} with at least {faults}, in {runs}", counted(tally.all.outages, "outage")),
    );
    if tally.is_empty() {
        page.paragraph("There is nothing to score. Try more seeds, or a lower --overlap.", BAD);
        return page.text;
    }

    page.gap();
    let mut grid =
        Grid::with_head(["outages", "with every needed fault named", "with an innocent fault named"])
            .numbers(1..3);
    let share = |part: u64, all: u64| match all {
        0 => "-".into(),
        _ => format!("{} of {}, {}", count(part), count(all), percent(part as f64 / all as f64)),
    };
    for (what, figures) in [("all", tally.all), ("long", tally.long)] {
        let named = share(figures.all_needed_named, figures.with_needed_faults);
        grid.rows.push(vec![
            what.into(),
            named,
            share(figures.with_an_innocent_fault, figures.with_named_faults),
        ]);
    }
    page.grid(grid);
    page.gap();

    let NamedFaults { confirmed, together, chance, not_confirmed } = tally.named_faults;
    let [confirmed, together, chance, innocent] = [confirmed, together, chance, not_confirmed].map(count);
    page.paragraph(
        &format!(
            "Of the faults named for these outages {confirmed} are confirmed, {together} are not the only \
             cause, {chance} could be chance, and {innocent} are innocent. A fault is needed if leaving it \
             out removes more than half of the outage. It is innocent if that removes less than a tenth, also \
             when other faults are left out with it. A long outage lasts for two election timeouts or more."
        ),
        FAINT,
    );

    if !tally.wrong.is_empty() {
        page.heading("Wrong", &format!("{} of {}", tally.wrong.len().min(SHOWN), tally.wrong.len()));
    }
    for (seed, scored) in tally.wrong.iter().take(SHOWN) {
        page.paragraph(&wrong_blame(*seed, scored), FAINT);
    }
    page.text
}

/// A sentence on the faults that an outage's blame lacks, and those that it has in vain.
fn wrong_blame(seed: u64, scored: &Scored) -> String {
    let mut lists = Vec::new();
    for (label, names) in [("not named", scored.missed()), ("innocent", scored.innocent())] {
        if !names.is_empty() {
            lists.push(format!("{label}: {}", names.join(", ")));
        }
    }

    let length = short(scored.outage.length);
    let from = moment(scored.outage.from);
    format!("Seed {seed}, outage {} ({length} from {from}): {}.", scored.number, lists.join("; "))
}

/// The totals as JSON, with every wrong blame.
pub fn document(tally: &Tally) -> JsonDocument {
    let wrong = tally.wrong.iter().map(|(seed, scored)| {
        json!({
            "seed": seed.to_string(),
            "number": scored.number,
            "outage": scored.outage,
            "named": scored.blamed.iter().map(|proven| &proven.suspect.name).collect::<Vec<_>>(),
            "needed": scored.needed,
            "not_named": scored.missed(),
            "innocent": scored.innocent(),
        })
    });
    JsonDocument::sorted(json!({
        "all": tally.all,
        "long": tally.long,
        "named_faults": tally.named_faults,
        "wrong": wrong.collect::<Vec<_>>(),
    }))
}
