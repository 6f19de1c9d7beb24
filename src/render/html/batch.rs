//! The summary of many runs as an HTML page.

use super::tables::blocks;
use super::{charts, page, verdict};
use crate::experiment::batch::Batch;
use crate::render::page::capitalised;
use crate::render::times::short_ns;
use crate::render::verdict_words;
use maud::{Html, html};
use squall_judges::report::format::count;

/// The summary as a self-contained page. `kind` names kinds of message.
pub fn render(batch: &Batch, kind: &dyn Fn(u8) -> String) -> String {
    let parts = batch.parts(kind);
    let (name, periods) = batch.elections.charted();
    let statement = capitalised(&batch.statement());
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
    let (name, periods) = batch.elections.charted();
    let title = format!("{name}: {}", title(batch));
    charts::vacancies(&title, name, periods.lengths(), periods.marks()).map(|chart| chart.file())
}

fn title(batch: &Batch) -> String {
    format!("{}{}, {}", batch.scenario, batch.with(), batch.seeds_text())
}

/// How to repeat the runs.
fn origin(batch: &Batch) -> Html {
    let total = batch.total();
    html! {
        p { "digest: " code { (total.digest) } "; " code { (batch.file) } ", " (batch.seeds_text()) (batch.with()) }
        div.scroll tabindex="0" role="region" aria-label="How to run it again" { pre { (batch.replay()) } }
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
        batch.causes_by_time().into_iter().map(|(cause, sum)| (cause, sum.time_ns)).collect();
    let about = "Time without a leader in all runs, by cause. The table above has the numbers.";
    charts::bar(("causes", "Causes of the time without a leader", about), "time", (&parts, &short_ns))
}
