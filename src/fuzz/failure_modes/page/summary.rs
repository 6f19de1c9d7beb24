//! The top of the page: what fails, and for how long.

use super::Content;
use super::figures::{Badge, how_often, sentence};
use crate::fuzz::failure_modes::notes::is_counted;
use maud::{Html, html};
use squall_failure_modes::{Row, ServiceGrade};
use squall_judges::RunVerdict;
use squall_judges::format::percent;

/// Further rows are only named or counted, so that the plan stays near the top.
const MOST_DESCRIBED: usize = 6;

pub(super) fn what_fails(content: &Content<'_>) -> Html {
    let rows_that = |badge| Vec::from_iter(content.rows.iter().filter(|row| Badge::of_row(row) == badge));
    let weak = [Badge::Unsafe, Badge::Fails, Badge::Accepted].map(rows_that).concat();
    let (described, further) = weak.split_at(weak.len().min(MOST_DESCRIBED));
    let broken = broken_by_plan(content);

    html! {
        section #summary {
            h2 { "What fails" }
            p {
                "Most of the simulated faults last " (content.under_test.schedule.long()) ". "
                "The goal is to stay safe and to recover"
                @for (index, expectation) in content.under_test.goal.kept.iter().enumerate() {
                    (if index == 0 { ", and to meet " } else { ", " }) code { (expectation) }
                }
                "."
            }
            @if !described.is_empty() {
                ul.weaknesses { @for row in described { (weakness(content, row)) } }
            } @else if !content.rows.iter().any(Row::is_weak) {
                p { strong { "No run missed the goal." } }
            }
            (named("Also failing", further))
            (named("Failing with an assumed capacity", &rows_that(Badge::MayFail)))
            (named("Failing with and without their faults", &rows_that(Badge::FailsAnyway)))
            (degraded(rows_that(Badge::Degraded)))
            (named("Without a verdict", &rows_that(Badge::NoVerdict)))
            @if !broken.is_empty() { p { strong { "Failing only with the plan: " } (broken.join(", ")) "." } }
        }
    }
}

/// How many of a family's rows meet the goal. These figures add up to those of the headline.
pub(super) fn tally(rows: &[&Row]) -> String {
    let (modes, others): (Vec<&Row>, Vec<&Row>) = rows.iter().partition(|row| is_counted(row));
    let passed = modes.iter().filter(|row| row.verdict() == RunVerdict::Pass).count();
    let others = Vec::from_iter(others.iter().map(|row| row.id.name()));
    let parts = [
        (!modes.is_empty()).then(|| format!("{passed} of {} passed", modes.len())),
        (!others.is_empty()).then(|| format!("not counted: {}", others.join(", "))),
    ];
    Vec::from_iter(parts.into_iter().flatten()).join("; ")
}

fn weakness(content: &Content<'_>, row: &Row) -> Html {
    html! {
        li {
            div { strong { (link(row)) } br; (sentence(row)) }
            div {
                small { @if content.planned.is_some() { "Now: " } (how_often(row)) }
                br;
                (content.result(row))
                // A longer fault would mean a longer outage.
                @if row.impact.course == ServiceGrade::Down { br; small { "Down until the fault ends" } }
            }
            @if let Some(result) = content.with_plan(row) { div { small { "With the plan" } br; (result) } }
        }
    }
}

/// A sentence with the least available of these rows.
fn degraded(mut rows: Vec<&Row>) -> Html {
    // The headline does not count rows with an assumed capacity either.
    rows.retain(|row| !row.only_informs());
    rows.sort_by(|one, other| one.impact.served.total_cmp(&other.impact.served));
    html! {
        @if !rows.is_empty() {
            p {
                strong { "Degraded, but within the goal: " }
                @for (index, row) in rows.iter().take(MOST_DESCRIBED).enumerate() {
                    @if index > 0 { ", " }
                    (link(row)) " " small { "(" (percent(row.impact.served)) " available)" }
                }
                @if rows.len() > MOST_DESCRIBED { " and " (rows.len() - MOST_DESCRIBED) " more" }
                "."
            }
        }
    }
}

/// A sentence that links to these rows; nothing if there are none.
fn named(label: &str, rows: &[&Row]) -> Html {
    html! {
        @if !rows.is_empty() {
            p {
                strong { (label) ": " }
                @for (index, row) in rows.iter().enumerate() {
                    @if index > 0 { ", " }
                    (link(row))
                }
                "."
            }
        }
    }
}

fn link(row: &Row) -> Html {
    html! { a href={ "#" (row.id) } { (row.id) } }
}

/// The rows that fail with the plan, and that passed or were not tested without it.
fn broken_by_plan<'a>(content: &Content<'a>) -> Vec<&'a str> {
    let was_weak = |id| content.rows.iter().any(|row| row.id == id && row.is_weak());
    let planned = content.planned.into_iter().flat_map(|plan| &plan.rows);
    planned.filter(|row| row.fails_the_table() && !was_weak(row.id)).map(|row| row.id.name()).collect()
}
