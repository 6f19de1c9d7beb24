//! Reports as Markdown.

use super::batch::NotRun;
use super::code_spans::{Piece, as_code, pieces};
use super::links::{Links, PAGE_LINK};
use super::page::{BAD, Block, Grid, ODD};
use super::{over_time, text, verdict_words};
use crate::batch::summary::{batch_parts, implementation_suffix, replay_command, seeds_text, statement};
use squall_core::plan::Implementation;
use squall_experiment::batch::Batch;
use squall_judges::format::short;
use squall_judges::with_other;
use squall_report::Report;

/// The report as Markdown, verdict first. `kind` names kinds of message.
///
/// It has its picture, and a link to the page of the run. `undone` is as for [`verdict_words`].
pub fn render(report: &Report, kind: &dyn Fn(u8) -> String, links: &Links, undone: Option<&str>) -> String {
    let parts = text::parts(report, kind);
    let mut page = format!("# {}\n\n", literal(&report.scenario));
    page += &blocks(&parts.harm);
    let file = report.file.as_ref().map_or(String::new(), |file| format!("{}, ", code(file)));
    let with = with_other(report.implementation);
    let reason = report.reason().map_or(String::new(), |reason| format!(": {}", prose(&reason)));
    page += &format!(
        "**Verdict: {}**{reason}, digest `{}`; {file}seed {}{with}.\n\n",
        verdict_words(report.verdict, undone),
        report.digest,
        report.seed
    );
    page += &blocks(&parts.outcome);
    if let Some(replay) = report.replay() {
        page += &format!("Repeat this run: {}\n\n", code(&replay));
    }
    if let Some(url) = &links.page {
        page += &format!("[{PAGE_LINK}]({url})\n\n");
    }
    page += &blocks(&parts.notes);
    if !report.about.is_empty() {
        page += &format!("{}\n\n", prose(&report.about));
    }
    if let Some(url) = &links.picture {
        page += &format!("![Timeline: roles of the nodes, faults, and periods without a leader]({url})\n\n");
    }
    page += &blocks(&parts.failures);
    page += &blocks(&parts.tested);
    page += &blocks(&parts.events);
    over_time(&mut page, report);
    page += &blocks(&parts.results);
    format!("{}\n", page.trim_end())
}

/// The data of the page's charts as tables; long ones are collapsed.
fn over_time(page: &mut String, report: &Report) {
    let folded = |title: &str, grid: &Grid| {
        format!("<details><summary>{title}</summary>\n\n{}</details>\n\n", table(grid))
    };
    if let Some(timelines) = &report.timeline {
        *page += &format!("## Roles over time\n\n{}", table(&over_time::roles(timelines)));
        let (each, more) = over_time::stretches(timelines);
        if more > 0 {
            *page += &format!("{}\n\n", over_time::left_out(more));
        }
        *page += &folded("All role changes", &each);
        if !timelines.buckets.is_empty() {
            let each = format!("Operations by when they ended, for each {}", short(timelines.bucket));
            *page += "## Client operations over time\n\n";
            *page += &folded(&each, &over_time::service(timelines));
        }
    }
    let frames = over_time::frames(report);
    if !frames.is_empty() {
        *page += &format!("## Messages between nodes\n\n{}", table(&over_time::frames_table(&frames)));
    }
}

/// The summary of many runs as Markdown. `kind` names kinds of message.
pub fn render_batch(batch: &Batch, kind: &dyn Fn(u8) -> String) -> String {
    render_batch_linked(batch, kind, None)
}

/// The same with the picture at this URL.
pub(crate) fn render_batch_linked(
    batch: &Batch,
    kind: &dyn Fn(u8) -> String,
    picture: Option<&str>,
) -> String {
    let parts = batch_parts(batch, kind);
    let total = batch.total();
    let mut page = format!("# {}\n\n", literal(&batch.scenario));
    page += &blocks(&parts.lost_writes);
    page += &format!(
        "**Verdict: {}**; {}; digest `{}`; {}, {}{}.\n\n",
        verdict_words(total.verdict, batch.undone()),
        prose(&statement(batch)),
        total.digest,
        code(&batch.file),
        seeds_text(batch),
        implementation_suffix(batch)
    );
    page += &format!("Repeat these runs: {}\n\n", code(&replay_command(batch)));
    let in_order = [&parts.overview, &parts.tested, &parts.summary, &parts.failed, &parts.spans];
    page.extend(in_order.map(|part| blocks(part)));
    if let Some(url) = picture {
        page += &format!("![Distribution of the periods without a leader]({url})\n\n");
    }
    page += &blocks(&parts.causes);
    format!("{}\n", page.trim_end())
}

/// The page about a scenario that was not run because this implementation can't express it.
pub fn render_not_run(it: &NotRun, implementation: Implementation) -> String {
    page_of(&it.title(implementation), &it.blocks(implementation))
}

/// A page with these blocks.
pub fn page_of(title: &str, all: &[Block]) -> String {
    let page = format!("# {}\n\n{}", literal(title), blocks(all));
    format!("{}\n", page.trim_end())
}

pub fn blocks(blocks: &[Block]) -> String {
    let text = |block: &Block| match block {
        Block::Heading(title, more) if more.is_empty() => format!("## {}\n\n", prose(title)),
        Block::Heading(title, more) => format!("## {}\n\n{}.\n\n", prose(title), prose(more)),
        Block::Paragraph(text, style) if [BAD, ODD].contains(style) => format!("**{}**\n\n", prose(text)),
        Block::Paragraph(text, _) => format!("{}\n\n", prose(text)),
        Block::Table(grid) => table(grid),
        Block::Picture(_, lines) if lines.is_empty() => String::new(),
        Block::Lines(lines) | Block::Picture(_, lines) => fenced(lines),
    };
    blocks.iter().map(text).collect()
}

/// A table and an empty line.
fn table(grid: &Grid) -> String {
    table_with(grid, " ") + "\n"
}

/// A table with this padding around the dashes below its head.
pub fn table_with(grid: &Grid, padding: &str) -> String {
    let (columns, (head, first)) = (grid.columns(), grid.head());
    let line = |cells: &[String]| {
        let cells = (0..columns).map(|column| cells.get(column).map_or(String::new(), |text| cell(text)));
        format!("| {} |\n", cells.collect::<Vec<_>>().join(" | "))
    };
    let dashes = (0..columns).map(|column| if grid.right.contains(&column) { "---:" } else { "---" });
    let dashes: String = dashes.map(|dashes| format!("{padding}{dashes}{padding}|")).collect();
    let rows: String = grid.rows[first..].iter().map(|row| line(row)).collect();
    format!("{}|{dashes}\n{rows}", line(&head))
}

pub(crate) fn cell(text: &str) -> String {
    prose(text).replace('|', "\\|")
}

/// A code block whose fence is longer than any in its lines.
fn fenced(lines: &[(bool, String)]) -> String {
    let lines: String = lines.iter().map(|(_, line)| format!("{line}\n")).collect();
    let runs = lines.split(|c| c != '`').map(str::len).max().unwrap_or(0);
    let fence = "`".repeat(runs.max(2) + 1);
    format!("{fence}text\n{lines}{fence}\n\n")
}

/// Inline code, also for text with backticks.
pub fn code(text: &str) -> String {
    as_code(&one_line(text))
}

/// Text on one line with Markdown escaped, except for code in backticks.
pub fn prose(text: &str) -> String {
    let markdown = |piece| match piece {
        Piece::Text(text) => escaped(text),
        Piece::Code(code) => as_code(code),
    };
    pieces(&one_line(text)).into_iter().map(markdown).collect()
}

/// Text on one line with all Markdown escaped. It is for names, whose backticks don't mark code.
pub fn literal(text: &str) -> String {
    escaped(&one_line(text))
}

fn one_line(text: &str) -> String {
    text.split_whitespace().collect::<Vec<_>>().join(" ")
}

fn escaped(text: &str) -> String {
    let mut safe = String::new();
    for c in text.chars() {
        if matches!(c, '\\' | '<' | '*' | '_' | '[' | ']' | '&' | '#' | '~' | '`') {
            safe.push('\\');
        }
        safe.push(c);
    }
    safe
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn markdown_is_escaped() {
        assert_eq!(cell("a|b\n<c> *d* `e|f` _g_"), "a\\|b \\<c> \\*d\\* `e\\|f` \\_g\\_");
        assert_eq!(prose("one ` alone"), "one \\` alone");
        assert_eq!(code("a`b"), "`` a`b ``");
        assert!(fenced(&[(false, "a ``` b".into())]).starts_with("````text\n"));
    }
}
