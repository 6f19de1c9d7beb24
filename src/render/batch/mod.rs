//! Summary of many runs.

mod allowance;
mod clients;
mod document;
mod elections;
mod events;
mod failures;
mod intervals;
mod not_run;
mod overview;
mod periods;
mod shares;
mod side_by_side;
mod summary;
pub(crate) mod sweep;

use crate::experiment::batch::each::OfSeed;
pub use crate::experiment::batch::{Batch, CauseSum, Figures, LISTED};
pub use crate::experiment::verdict::Total;
pub(crate) use document::ShortSummary;
pub(crate) use not_run::lacking;
pub use not_run::{Lacking, NotRun, not_run};
pub(crate) use side_by_side::SideBySide;

use super::page::{Form, Grid, Page, WIDE};
use super::text::verdict_style;
use crate::experiment::batch::shares::Share;
use squall_judges::report::format::count;
use squall_judges::report::with_other;

impl Total {
    /// The last lines of the output.
    pub fn render(&self, form: &Form<'_>) -> String {
        self.render_as(None, form)
    }

    /// The same, with other words for the verdict if there are any.
    pub(crate) fn render_as(&self, verdict: Option<&str>, form: &Form<'_>) -> String {
        let mut page = Page::new(form);
        let not_run = if self.not_run == 0 { String::new() } else { format!(", not run: {}", self.not_run) };
        let allowed = if self.failed > 0 && self.passes() { " (allowed)" } else { "" };
        page.text += &format!("runs: {}, failed: {}{allowed}{not_run}\n", self.runs, self.failed);
        match verdict {
            None => page.verdict(self.verdict, self.digest),
            Some(words) => page.text += &format!("verdict: {words}\ndigest: {}\n", self.digest),
        }
        page.text
    }
}

/// A line for each run that lost acknowledged writes.
pub(crate) fn lost_writes(runs: &[Figures], form: &Form<'_>) -> String {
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
            Share::of(OfSeed::new(run).with_leader()).text(),
            Share::availability(&run.service).text(),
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
