//! The page that shows how a cluster fails.
//!
//! A `summary` of what fails comes first, then the plan, then a `card` for each row. A card has the row's
//! `figures` in words, and pictures of its worst run: a `sketch` of the nodes and links that were hit, and
//! the service over time. A table keeps too little of a run for pictures, so [`WorstRuns`] repeats them.

mod card;
mod figures;
mod run_links;
mod sketch;
mod summary;
mod worst_runs;

pub(crate) use run_links::RunLinks;
pub(crate) use worst_runs::WorstRuns;

use super::fix::RemedyPlan;
use card::Card;
use figures::Badge;
use maud::{Html, html};
use squall_failure_modes::{ClusterUnderTest, Family, Row};
use squall_render::html::{blocks, styled_page};
use squall_render::page::Block;

const STYLE: Html = Html::from_already_escaped_const(include_str!("page.css"));

/// What the page says.
pub(crate) struct Content<'a> {
    pub(crate) title: &'a str,
    pub(crate) under_test: &'a ClusterUnderTest,
    /// The worst first.
    pub(crate) rows: &'a [Row],
    /// The plan with its own table, which may have other voters, sites and rows.
    pub(super) planned: Option<&'a RemedyPlan>,
    /// The blocks below the title, below the summary, and at the end. They bring their own headings.
    pub(crate) opening: Vec<Block>,
    pub(crate) plan: Vec<Block>,
    pub(crate) closing: Vec<Block>,
}

impl Content<'_> {
    /// The page as HTML. Without `runs` it has no pictures, and without `links` it needs no other file.
    pub(crate) fn render(&self, runs: &WorstRuns, links: &RunLinks) -> String {
        let families = self.families();
        let body = html! {
            h1 { (self.title) }
            (blocks(&self.opening))
            (summary::what_fails(self))
            section #plan { (with_diffs(&self.plan)) }
            @for (family, rows) in &families {
                section.family {
                    h2 { (family.title()) " " small { (summary::tally(rows)) } }
                    @if *family == Family::Overload {
                        p.faint { "Enough load stops any cluster, so these failure modes have to meet the goal only after the overload." }
                    }
                    @for row in rows {
                        (Card { content: self, row, run: runs.of_row(row), link: links.of_row(row) }.render())
                    }
                }
            }
            section #closing { (blocks(&self.closing)) }
        };
        styled_page(self.title, &STYLE, &body)
    }

    /// The rows of each family. Failing rows come first, and so do their families.
    fn families(&self) -> Vec<(Family, Vec<&Row>)> {
        let family = |row: &Row| row.id.description().family;
        let mut rows: Vec<&Row> = self.rows.iter().collect();
        rows.sort_by_key(|row| (family(row), Badge::of_row(row)));

        let groups = rows.chunk_by(|one, next| family(one) == family(next));
        let mut families: Vec<_> = groups.map(|rows| (family(rows[0]), rows.to_vec())).collect();
        families.sort_by_key(|(_, rows)| Badge::of_row(rows[0]).min(Badge::MayFail));
        families
    }
}

/// Blocks among which a diff gets its colours. Only a diff has marked lines: flags begin with `-` too.
fn with_diffs(all: &[Block]) -> Html {
    let is_diff =
        |block: &Block| matches!(block, Block::Lines(lines) if lines.iter().any(|(is_added, _)| *is_added));
    html! {
        @for part in all.chunk_by(|one, next| !is_diff(one) && !is_diff(next)) {
            @if let ([Block::Lines(lines)], true) = (part, is_diff(&part[0])) {
                pre.diff {
                    @for (_, line) in lines {
                        @match line.chars().next() {
                            Some('+') => ins { (line) "\n" },
                            Some('-') => del { (line) "\n" },
                            _ => span { (line) "\n" },
                        }
                    }
                }
            } @else {
                (blocks(part))
            }
        }
    }
}
