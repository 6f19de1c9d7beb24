//! All that the page shows of one row. Only weaknesses and the worst row are unfolded from the start.

use super::Content;
use super::figures::{Badge, availability, how_often, leniency, sentence};
use super::worst_runs::WorstRun;
use maud::{Html, html};
use squall_failure_modes::{Row, ServiceGrade};
use squall_judges::{option_for, program_for, shell_word};
use squall_render::html::{code, outage_chart};

pub(super) struct Card<'a> {
    pub(super) content: &'a Content<'a>,
    pub(super) row: &'a Row,
    pub(super) run: Option<&'a WorstRun>,
    /// The URL of the page of its worst run.
    pub(super) link: Option<&'a str>,
}

impl Card<'_> {
    pub(super) fn render(&self) -> Html {
        let Self { content, row, run, link } = *self;
        let is_worst =
            content.rows.iter().find(|row| !row.failures.is_assumed).is_some_and(|worst| worst.id == row.id);
        html! {
            details.card open[is_worst || Badge::of_row(row).is_weakness()] {
                summary {
                    h3 { (row.id) }
                    span.sentence { (sentence(row)) }
                    span.result {
                        (content.result(row))
                        @if let Some(why) = leniency(row) { br; small { (why) } }
                    }
                }
                // A browser unfolds a card when a link leads inside it.
                div.inside id=(row.id) {
                    div.facts { (self.figures()) @if let Some(run) = run { (run.sketches) } }
                    @if let Some(run) = run { (self.chart(run)) }
                    footer {
                        @if let Some(link) = link { a href=(link) { "Step through the worst run" } }
                        @if let Some(command) = self.command() { code { (command) } }
                    }
                }
            }
        }
    }

    fn figures(&self) -> Html {
        let Self { content, row, .. } = *self;
        html! {
            dl {
                @if let Some(size) = &row.size { dt { "Fault" } dd { (size) } }
                dt { "How long" } dd { (content.how_long(row)) }
                dt { "How often" } dd { (how_often(row)) "." }
                dt { "Availability" } dd { (availability(row)) }
                @if let Some(why) = content.why(row) { dt { "Reason" } dd { (code(&why)) "." } }
                @if let Some(reads) = row.stale_reads.as_ref().filter(|reads| reads.seen) {
                    dt { "Reads" } dd { "Some were stale: " (reads.why) "." }
                }
                @if row.only_informs() {
                    dt { "Assumption" }
                    dd { (code("The capacity of a node is assumed. Set `cluster.host.cost_per_frame` to apply your goal.")) }
                }
                @if let Some(result) = content.with_plan(row) { dt { "With the plan" } dd { (result) } }
            }
        }
    }

    fn chart(&self, run: &WorstRun) -> Html {
        let Self { content, row, .. } = *self;
        let mut sides = vec![("The worst run", &run.before)];
        sides.extend(run.after.as_ref().map(|(title, after)| (*title, after)));

        // A slow cluster may still serve all its load.
        let with_latency = run.misses_latency || row.impact.course == ServiceGrade::Degraded;
        let title = format!("Service over time in the worst run of {}", row.id);
        outage_chart((row.id.name(), &title, &content.how_long(row)), &sides, with_latency).picture()
    }

    /// The command that repeats the worst run, if that was written.
    fn command(&self) -> Option<String> {
        let implementation = self.content.under_test.plan.cluster.implementation;
        let verb = if self.row.is_weak() { "explain" } else { "run" };
        let file = shell_word(self.row.file.as_ref()?);
        Some(format!("{} {verb} {file}{}", program_for(implementation), option_for(implementation)))
    }
}
