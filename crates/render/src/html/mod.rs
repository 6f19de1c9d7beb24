//! Reports as self-contained HTML pages.

mod batch;
mod charts;
mod curves;
pub mod diagnosis;
mod frame;
mod growth;
mod load;
mod outages;
mod plot;
mod scatter;
mod tables;
mod timeline;

use super::batch::NotRun;
use super::links::{Links, PAGE_LINK};
use super::page::Block;
use super::text;
use crate::verdict_words;
pub use batch::{picture as picture_batch, render as render_batch};
pub use curves::{Axes, Curve, MOST as MOST_CURVES, curves};
pub use growth::{Grown, growth};
pub(super) use load::load_chart;
use maud::{DOCTYPE, Html, html};
pub use outages::{Service, outage_chart};
pub(crate) use plot::{Line, Plot, Point};
pub use scatter::{Dot, Look, scatter};
use squall_core::plan::Implementation;
use squall_judges::{RunVerdict, with_other};
use squall_report::Report;
pub use tables::{blocks, code, headed, table};

/// The style sheet of pages.
const STYLE: Html = Html::from_already_escaped_const(include_str!("page.css"));
/// The style sheet of charts.
const PICTURE_STYLE: Html = Html::from_already_escaped_const(include_str!("picture.css"));

/// The report as a self-contained page. `kind` names kinds of message.
///
/// It has links to the files beside it. `undone` is as for [`verdict_words`].
pub fn render(report: &Report, kind: &dyn Fn(u8) -> String, links: &Links, undone: Option<&str>) -> String {
    let parts = text::parts(report, kind);
    let failovers = report.election_record.failovers().iter();
    let lengths = failovers.map(|failover| failover.leader.map(|_| failover.length().nanos())).collect();
    let body = html! {
        h1 { (report.scenario) }
        (blocks(&parts.harm))
        (opening(report, &parts.outcome, undone))
        @if let Some(page) = &links.page { p { a href=(page) { (PAGE_LINK) } } }
        (blocks(&parts.notes))
        @if !report.about.is_empty() { p { (code(&report.about)) } }
        (charts::service(report))
        @if let Some(timelines) = &report.timeline {
            h2 { "Timeline" }
            (timeline::chart(report, timelines).picture())
            (timeline::table(timelines))
        }
        (blocks(&parts.failures))
        (blocks(&parts.tested))
        (blocks(&parts.events))
        @if let Some(chart) = charts::vacancies("Failovers", "failovers", lengths, Vec::new()) {
            h3 { "Failovers" }
            (chart.captioned())
        }
        (charts::frames(report))
        (blocks(&parts.results))
    };
    let verdict = verdict_words(report.verdict, undone);
    page(&format!("{}{}: {verdict}", report.scenario, with_other(report.implementation)), &body)
}

/// The page about a scenario that was not run because this implementation can't express it.
pub fn render_not_run(it: &NotRun, implementation: Implementation) -> String {
    page_of(&it.title(implementation), &it.blocks(implementation))
}

/// A page with these blocks.
pub fn page_of(title: &str, all: &[Block]) -> String {
    page(title, &html! { h1 { (title) } (blocks(all)) })
}

/// A self-contained page.
pub fn page(title: &str, body: &Html) -> String {
    styled_page(title, &Html::default(), body)
}

/// The same with a further style sheet.
pub fn styled_page(title: &str, own_style: &Html, body: &Html) -> String {
    let page = html! {
        (DOCTYPE)
        html lang="en" {
            head {
                meta charset="utf-8";
                meta name="viewport" content="width=device-width, initial-scale=1";
                meta name="color-scheme" content="light dark";
                meta name="generator" content="Squall";
                title { (title) }
                style { (PICTURE_STYLE) (STYLE) (own_style) }
            }
            body { main { (body) } }
        }
    };
    page.into_string() + "\n"
}

/// The timeline of a run as an SVG file; none if it was not recorded.
pub fn picture(report: &Report) -> Option<String> {
    report.timeline.as_ref().map(|timelines| timeline::chart(report, timelines).file())
}

/// The verdict, the `outcome`, and how to repeat the run.
fn opening(report: &Report, outcome: &[Block], undone: Option<&str>) -> Html {
    html! {
        p.verdict {
            "Verdict: " (verdict(report.verdict, undone))
            @if let Some(reason) = report.reason() { ": " (reason) }
        }
        (blocks(outcome))
        p {
            "digest: " code { (report.digest) }
            "; " @if let Some(file) = &report.file { code { (file) } ", " }
            "seed " (report.seed) (with_other(report.implementation))
        }
        @if let Some(replay) = report.replay() {
            div.scroll tabindex="0" role="region" aria-label="How to run it again" { pre { (replay) } }
        }
    }
}

/// The [words](verdict_words) of a verdict, in their colour.
fn verdict(verdict: RunVerdict, undone: Option<&str>) -> Html {
    let is_incomplete = verdict == RunVerdict::Pass && undone.is_some();
    let class = if is_incomplete { "odd" } else { class(verdict) };
    html! { strong class=(class) { (verdict_words(verdict, undone)) } }
}

/// The CSS class of a verdict.
pub fn class(verdict: RunVerdict) -> &'static str {
    match verdict {
        RunVerdict::Pass => "good",
        RunVerdict::Vacuous | RunVerdict::Undecided => "odd",
        _ => "bad",
    }
}
