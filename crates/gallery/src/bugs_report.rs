//! Runs the script of each planted bug, hunts the bug in random runs, and reports what caught it.

use super::{BugResult, Exhibit, Found, hunt};
use serde::Serialize;
use squall_core::plan::Profile;
use squall_core::time::Duration;
use squall_experiment::Runner;
use squall_judges::format::{count, counted, moment, short};
use squall_language::scenario::Errors;
use squall_render::page::{BAD, FAINT, Form, GOOD, Grid, Page};
use squall_system::progress::Progress;

/// Distance between the first seeds of two hunts.
pub const APART: u64 = 10_000;

/// How much each bug is hunted.
#[derive(Clone, Copy, Debug)]
pub struct Effort {
    /// Number of hunts, each with other seeds.
    pub starts: u64,
    /// Maximum number of seeds in a hunt.
    pub within: u64,
}

/// Runs all scripts, and all hunts. Returns a verdict for each bug.
pub fn verdicts(
    exhibits: &[Exhibit],
    profile: &Profile,
    Effort { starts, within }: Effort,
    threads: usize,
) -> Result<Vec<BugResult>, Errors> {
    let bugs = exhibits.len() as u64;
    let runner = Runner::new(threads, true);
    let scripts = runner.collect(bugs, Progress::of_hunts, |number| exhibits[number as usize].show());

    // The hunts are ordered by bug, then by first seed.
    let one_hunt = |number: u64| {
        hunt(profile, exhibits[(number / starts) as usize].bug, number % starts * APART, within)
    };
    let mut hunts = runner.collect(bugs * starts, Progress::of_hunts, one_hunt).into_iter();

    let mut verdicts = Vec::new();
    for (&exhibit, shown) in exhibits.iter().zip(scripts) {
        verdicts.push(BugResult {
            exhibit,
            shown: shown?,
            found: hunts.by_ref().take(starts as usize).collect(),
        });
    }
    Ok(verdicts)
}

/// The verdicts as text. `profile` is the profile of the hunts, as the user named it.
pub fn table(gallery: &[BugResult], profile: &str, effort: Effort, form: &Form<'_>) -> String {
    let mut page = Page::new(form);
    page.title("Gallery", "planted bugs, and what catches them");
    page.gap();

    let hunted = effort.starts > 0;
    let columns = if hunted { 5 } else { 3 };
    let head = ["bug", "caught by", "after", "seeds", "simulated"].into_iter().take(columns);
    let mut grid = Grid::with_head(head).numbers(2..columns);
    for (at, verdict) in gallery.iter().enumerate() {
        grid.styles.push((at + 1, 1, if verdict.shown.caught { GOOD } else { BAD }));
        if hunted && verdict.median_seeds().is_none() {
            grid.styles.push((at + 1, 3, BAD));
        }
        grid.rows.push(row(verdict, hunted, effort.within));
    }
    page.grid(grid);

    page.gap();
    page.paragraph(
        "caught by: the rule that the bug breaks in its script, scenarios/bugs/*.ron. after: when it does so. Without the bug the same run \
         keeps the rule.",
        FAINT,
    );
    if hunted {
        let many = counted(effort.starts, "campaign");
        page.paragraph(
            &format!(
                "seeds, simulated: number of random runs of the profile `{}` until one fails, and their virtual time; \
                 the median of {many} of at most {} seeds each.",
                profile,
                count(effort.within)
            ),
            FAINT,
        );
    }

    let survivors: Vec<&str> =
        gallery.iter().filter(|verdict| !verdict.caught()).map(|verdict| verdict.exhibit.name).collect();
    let (style, verdict) = match survivors.is_empty() {
        true => (GOOD, format!("{} of {} caught", gallery.len(), counted(gallery.len() as u64, "bug"))),
        false => {
            (BAD, format!("{} survived: {}", counted(survivors.len() as u64, "bug"), survivors.join(", ")))
        }
    };
    page.text += &format!("\nverdict: {}\n", page.styled(style, &verdict));
    page.text
}

/// A bug's row of the table. Without hunts it has no columns for them.
fn row(verdict: &BugResult, hunted: bool, within: u64) -> Vec<String> {
    let BugResult { exhibit, shown, .. } = verdict;
    let by = match shown.at {
        Some(_) if shown.caught => exhibit.breaks.name().into(),
        Some(_) => "not the bug alone".into(),
        None => "nothing".into(),
    };
    let mut row = vec![exhibit.name.into(), by, shown.at.map_or(String::new(), moment)];
    if hunted {
        row.push(verdict.median_seeds().map_or_else(|| format!(">{}", count(within)), count));
        row.push(verdict.median_simulated().map_or_else(String::new, time));
    }
    row
}

/// Virtual time, which may be hours.
fn time(span: Duration) -> String {
    const HOUR: u64 = 3600 * 1_000_000_000;
    match span.nanos() {
        0..HOUR => short(span),
        nanos => format!("{:.1}h", nanos as f64 / HOUR as f64),
    }
}

/// The table for programs.
#[derive(Serialize)]
pub struct Document {
    profile: String,
    starts: u64,
    within: u64,
    caught: bool,
    bugs: Vec<Entry>,
}

#[derive(Serialize)]
struct Entry {
    bug: &'static str,
    breaks: &'static str,
    caught: bool,
    script: ScriptedRun,
    median_seeds: Option<u64>,
    median_simulated_ns: Option<u64>,
    hunts: Vec<Hunt>,
}

#[derive(Serialize)]
struct ScriptedRun {
    path: String,
    caught: bool,
    by: Vec<&'static str>,
    at_ns: Option<u64>,
}

#[derive(Serialize)]
struct Hunt {
    /// As text: not every JSON reader keeps 64 bits.
    seed: String,
    seeds: u64,
    simulated_ns: u64,
    by: Option<String>,
}

impl Document {
    /// The JSON for these results of hunts with a profile.
    pub fn new(gallery: &[BugResult], profile: String, Effort { starts, within }: Effort) -> Self {
        let caught = gallery.iter().all(BugResult::caught);
        Self { profile, starts, within, caught, bugs: gallery.iter().map(Entry::new).collect() }
    }
}

impl Entry {
    fn new(verdict: &BugResult) -> Self {
        let BugResult { exhibit, shown, found } = verdict;
        let hunt = |found: &Found| Hunt {
            seed: found.start.to_string(),
            seeds: found.seeds,
            simulated_ns: found.simulated.nanos(),
            by: found.by.as_ref().map(ToString::to_string),
        };
        Self {
            bug: exhibit.name,
            breaks: exhibit.breaks.name(),
            caught: verdict.caught(),
            script: ScriptedRun {
                path: exhibit.path(),
                caught: shown.caught,
                by: shown.by.clone(),
                at_ns: shown.at.map(|at| at.nanos()),
            },
            median_seeds: verdict.median_seeds(),
            median_simulated_ns: verdict.median_simulated().map(Duration::nanos),
            hunts: found.iter().map(hunt).collect(),
        }
    }
}
