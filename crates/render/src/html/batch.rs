//! The summary of many runs as an HTML page.

use super::tables::blocks;
use super::{charts, page, verdict};
use crate::batch::elections::charted_periods;
use crate::batch::summary::{
    batch_parts, causes_by_time, implementation_suffix, replay_command, seeds_text, statement,
};
use crate::page::capitalised;
use crate::times::short_ns;
use crate::verdict_words;
use maud::{Html, html};
use squall_experiment::batch::Batch;
use squall_judges::format::count;

/// The summary as a self-contained page. `kind` names kinds of message.
pub fn render(batch: &Batch, kind: &dyn Fn(u8) -> String) -> String {
    let parts = batch_parts(batch, kind);
    let (name, periods) = charted_periods(&batch.elections);
    let statement = capitalised(&statement(batch));
    let body = html! {
        h1 { (batch.scenario) }
        (blocks(&parts.lost_writes))
        p.verdict { "Verdict: " (verdict(batch.total().verdict, batch.undone())) }
        p { (statement) "." }
        @if let Some(chart) = charts::vacancies(name, name, periods.lengths(), periods.marks()) { (chart.captioned()) }
        (blocks(&parts.overview))
        (blocks(&parts.tested))
        (origin(batch))
        (blocks(&parts.summary))
        (outcomes(batch))
        (blocks(&parts.failed))
        (blocks(&parts.spans))
        (blocks(&parts.causes))
        (causes(batch))
    };
    page(&format!("{}: {}", title(batch), verdict_words(batch.total().verdict, batch.undone())), &body)
}

/// The distribution of failovers, or else of cold starts, as an SVG file; none if there are too few.
pub fn picture(batch: &Batch) -> Option<String> {
    let (name, periods) = charted_periods(&batch.elections);
    let title = format!("{name}: {}", title(batch));
    charts::vacancies(&title, name, periods.lengths(), periods.marks()).map(|chart| chart.file())
}

fn title(batch: &Batch) -> String {
    format!("{}{}, {}", batch.scenario, implementation_suffix(batch), seeds_text(batch))
}

/// How to repeat the runs.
fn origin(batch: &Batch) -> Html {
    let total = batch.total();
    html! {
        p { "digest: " code { (total.digest) } "; " code { (batch.file) } ", " (seeds_text(batch)) (implementation_suffix(batch)) }
        div.scroll tabindex="0" role="region" aria-label="How to run it again" { pre { (replay_command(batch)) } }
    }
}

/// A chart of the verdicts, if there are several.
fn outcomes(batch: &Batch) -> Html {
    let parts: Vec<(String, u64)> =
        batch.outcomes.runs_by_verdict.iter().map(|(verdict, runs)| (verdict.to_string(), *runs)).collect();
    let about = "Number of runs with each verdict. The table above has the numbers.";
    charts::bar(("outcomes", "Verdicts", about), "runs", (&parts, &count))
}

/// A chart of the causes, if there are several.
fn causes(batch: &Batch) -> Html {
    let parts: Vec<(String, u64)> =
        causes_by_time(batch).into_iter().map(|(cause, sum)| (cause, sum.time_ns)).collect();
    let about = "Time without a leader in all runs, by cause. The table above has the numbers.";
    charts::bar(("causes", "Causes of the time without a leader", about), "time", (&parts, &short_ns))
}
