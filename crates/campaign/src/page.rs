//! The result of a campaign as an HTML page.

use super::tally::Campaign;
use maud::{Html, html};
use squall_core::collections::SharedSort;
use squall_findings::Cause;
use squall_judges::format::{count, counted, moment, short};
use squall_render::html::{Grown, blocks, code, growth, table};
use squall_render::page::{Block, FAINT, Grid, NO_KINDS};
use squall_render::{html, page};
use std::collections::BTreeMap;

/// The scenario of each finding by its seed: its file's name, and its text.
pub(crate) type Smallest = BTreeMap<u64, (String, String)>;

impl Campaign {
    /// The summary as a self-contained page, with the smallest scenario of each finding. `lacking`
    /// names missing seeds, if any.
    pub fn page(&self, smallest: &Smallest, lacking: Option<&str>) -> String {
        let title = format!("{}: random runs{}", self.profile, self.scope());
        let verdict = self.verdict();
        let words = self.incompleteness().unwrap_or_else(|| verdict.to_string());
        let body = html! {
            h1 { (title) }
            p.verdict { "Verdict: " strong class=(html::class(verdict)) { (words) } ": " (self.statement_with_origin()) }
            @if let Some(lacking) = lacking { p { strong.bad { (lacking) } } }
            p { "digest: " code { (self.total.digest) } }
            @for caveat in self.caveats(false) { p.faint { (code(&caveat)) } }
            h2 { "Findings" }
            (self.findings_over_time())
            @for (at, cause) in self.causes.iter().enumerate() {
                (self.finding(at + 1, cause, smallest.get(&cause.seed())))
            }
            (blocks(&page::blocks(NO_KINDS, |page| self.known_findings(page))))
            (self.what_was_covered())
            (blocks(&self.figures()))
        };
        html::page(&title, &body)
    }

    /// A chart and a table of the findings, by when they were found.
    fn findings_over_time(&self) -> Html {
        if self.causes.is_empty() {
            return html! { p { @if self.total.failed == 0 { "No run failed." } @else { "None is new." } } };
        }
        let mut found: Vec<u64> = self.causes.iter().map(|cause| cause.runs.first.after).collect();
        found.sort_shared();
        let steps: Vec<(u64, u64)> = found.into_iter().zip(1..).collect();
        let grown = Grown { id: "findings", title: "Distinct failures", counts: "distinct failures found" };
        let head = ["failure", "runs", "share", "first seed", "after runs", "after virtual time"];
        let mut grid = Grid::with_head(head).numbers(1..6);
        for cause in &self.causes {
            let runs = &cause.runs;
            grid.rows.push(vec![
                cause.name(),
                count(runs.count),
                self.share(runs.count),
                runs.first.seed.to_string(),
                count(runs.first.after),
                short(runs.first.simulated),
            ]);
        }
        html! {
            (table("Findings", &grid))
            (growth(&grown, &steps, self.total.runs))
        }
    }

    /// A finding with its smallest run.
    fn finding(&self, number: usize, cause: &Cause, smallest: Option<&(String, String)>) -> Html {
        let run = &cause.runs.smallest;
        html! {
            h3 { (number) ". " (cause.name()) }
            p {
                "Smallest run: seed " (run.seed) ", failed at " (moment(run.failure.at)) " after " (counted(run.failure.faults, "fault")) "."
                @if self.needs_no_fault(cause) { " It also fails without faults." }
                @if let Some(reason) = &run.reason { " " (code(reason)) "." }
            }
            div.scroll tabindex="0" role="region" aria-label="How to run it again" { pre { (self.replay(run.seed)) } }
            @if let Some((file, text)) = smallest {
                details {
                    summary { "The scenario, " code { (file) } }
                    div.scroll tabindex="0" role="region" aria-label=(file) { pre { (text) } }
                }
            }
        }
    }

    fn what_was_covered(&self) -> Html {
        let Some(covered) = &self.covered else { return html! {} };
        let grown = Grown { id: "coverage", title: "Coverage", counts: "points of coverage reached" };
        html! {
            (blocks(&page::blocks(NO_KINDS, |page| {
                page.coverage(&covered.reached());
                page.paragraph(&covered.statement(), FAINT);
            })))
            (growth(&grown, covered.growth(), self.total.runs))
        }
    }

    fn figures(&self) -> Vec<Block> {
        page::blocks(NO_KINDS, |page| {
            page.heading("Runs", "");
            self.totals(page);
            self.what_was_drawn(page);
            self.what_was_left_out(page);
        })
    }
}
