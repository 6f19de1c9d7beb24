//! Summary of many runs.

pub mod allowance;
mod clients;
pub mod document;
pub(crate) mod elections;
mod events;
mod failures;
mod intervals;
mod not_run;
pub mod overview;
pub(crate) mod periods;
mod shares;
mod side_by_side;
pub mod summary;
pub mod sweep;

pub use document::ShortSummary;
pub use not_run::{Lacking, NotRun, lacking, not_run};
use shares::share_text;
pub use side_by_side::SideBySide;
use squall_experiment::batch::each::OfSeed;

use super::page::{Form, Grid, Page, WIDE};
use super::text::verdict_style;
use squall_experiment::batch::Figures;
use squall_experiment::batch::shares::Share;
use squall_experiment::verdict::Total;
use squall_judges::format::count;
use squall_judges::with_other;

/// The last lines of the output.
pub fn total_text(total: &Total, form: &Form<'_>) -> String {
    total_text_as(total, None, form)
}

/// The same, with other words for the verdict if there are any.
pub fn total_text_as(total: &Total, verdict: Option<&str>, form: &Form<'_>) -> String {
    let mut page = Page::new(form);
    let not_run = if total.not_run == 0 { String::new() } else { format!(", not run: {}", total.not_run) };
    let allowed = if total.failed > 0 && total.passes() { " (allowed)" } else { "" };
    page.text += &format!("runs: {}, failed: {}{allowed}{not_run}\n", total.runs, total.failed);
    match verdict {
        None => page.verdict(total.verdict, total.digest),
        Some(words) => page.text += &format!("verdict: {words}\ndigest: {}\n", total.digest),
    }
    page.text
}

/// A line for each run that lost acknowledged writes.
pub fn lost_writes(runs: &[Figures], form: &Form<'_>) -> String {
    let mut page = Page::new(form);
    for run in runs {
        let name = format!("{}{}", run.scenario, with_other(run.implementation));
        run.lost_writes.iter().for_each(|lost| page.warning(&format!("{name}: {}.", lost.headline())));
    }
    page.text
}

/// A table with a row for each run.
pub fn table(runs: &[Figures], form: &Form<'_>) -> String {
    let mut page = Page::new(form);
    let wide = form.width >= WIDE + 12;
    let names =
        ["scenario", "with", "seed", "verdict", "elections", "failover", "leader", "clients", "digest"];
    let mut grid = Grid::with_head(names).numbers([2, 4, 5, 6, 7]);
    for run in runs {
        let digest = run.digest.to_string();
        let row = vec![
            run.scenario.clone(),
            run.implementation.name().to_owned(),
            run.seed.to_string(),
            run.verdict.to_string(),
            count(run.trial.elections),
            run.election_record.longest_failover().map_or("-".into(), super::elections::length),
            share_text(Share::of(OfSeed::new(run).with_leader())),
            share_text(Share::availability(&run.service)),
            if wide { digest } else { digest[..8].to_owned() },
        ];
        grid.push_styled(row, [(3, verdict_style(run.verdict))]);
    }
    let has_others = runs.iter().any(|run| run.implementation.other().is_some());
    page.grid(if has_others { grid } else { grid.without(&[1]) });
    page.legend(&[
        "elections: how many were won. failover: the longest time to replace a leader.",
        "leader: the share of the run with a leader.",
        "clients: the share of operations that succeeded, or of the time with service if that is lower.",
        if wide {
            "digest: a hash of the whole run."
        } else {
            "digest: the first 8 digits of a hash of the whole run."
        },
    ]);
    page.text
}
