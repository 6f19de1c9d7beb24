//! The summary of many runs as text, and as blocks for the other forms.

use super::allowance::{allowance_option, allowance_words};
use super::clients::{show_groups, show_lost};
use super::elections::show_periods;
use super::events::{Room, election_and_replication_rows, safety_text, show_faults};
use super::intervals::range_or_why;
use super::overview::{headline, show_overview};
use super::shares::{met_despite_outage_text, waived_text};
use crate::code_spans::as_code;
use crate::page::{BAD, Block, FAINT, Form, Grid, Page, blocks};
use crate::times::short_ns;
use crate::{elections, tested, text};
use anstyle::Style;
use squall_core::collections::SharedSort;
use squall_core::statistics::{FEWEST, FEWEST_FOR_MEDIAN, Interval, Missing};
use squall_experiment::batch::intervals::Average;
use squall_experiment::batch::series::{SUMMARISED, Series};
use squall_experiment::batch::{Batch, CauseSum, Figures, LISTED};
use squall_experiment::metric::WASTE;
use squall_experiment::verdict::FailureRate;
use squall_experiment::{Metric, Wish};
use squall_judges::format::{at_most, count, counted, percent, wrap};
use squall_judges::{Cause, arguments_for, option_for, program_for, with_other};
use squall_report::Report;
use std::ops::Range;

/// The terms in the table of elections that the report of one run lacks.
const TERMS: [&str; 4] = [
    "Each row begins with how often that happened. p50, p90: half and 90 % of them took at most this long.",
    "cold start: from the start of a run until its first leader.",
    "two leaders: a replaced leader still acted as one. That is safe, as it can commit nothing.",
    "catch-up: from the return of a node until it had the entries that it missed, or a snapshot.",
];

/// The parts of the summary.
pub(crate) struct Parts {
    /// The acknowledged writes that were lost.
    pub(crate) lost_writes: Vec<Block>,
    /// The answer, with its picture.
    pub(crate) overview: Vec<Block>,
    /// The settings, the faults and the goal.
    pub(crate) tested: Vec<Block>,
    /// The figures.
    pub(crate) summary: Vec<Block>,
    /// The lengths of periods without a leader.
    pub(crate) spans: Vec<Block>,
    /// Their causes.
    pub(crate) causes: Vec<Block>,
    /// The failed runs, with details of the first.
    pub(crate) failed: Vec<Block>,
}

/// The summary as text, followed by the failed runs, the first of them in full. With `brief` only these.
pub fn batch_text(batch: &Batch, form: &Form<'_>, brief: bool) -> String {
    let mut page = Page::new(form);
    page.idle(" in any run", batch.idle.all());
    batch_text_with(batch, form, brief, text::full_among_others) + &page.text
}

/// The same with the first failed run as `report` shows it. It leaves out what had no effect, which the
/// caller puts beside the verdict.
pub fn batch_text_with(
    batch: &Batch,
    form: &Form<'_>,
    brief: bool,
    report: fn(&Report, &Form<'_>) -> String,
) -> String {
    let mut page = Page::new(form);
    let has_no_failure = batch.outcomes.total.passes() || batch.outcomes.lacking.is_some();
    if brief && has_no_failure && batch.lost_writes.is_empty() {
        return page.text;
    }

    page.title(
        &batch.scenario,
        &format!("{}, {}{}", batch.file, seeds_text(batch), implementation_suffix(batch)),
    );
    show_lost(&batch.lost_writes, batch.outcomes.total.runs, &mut page);
    page.package(batch.implementation);
    if !brief {
        page.paragraph(&format!("Conclusion: {}.", statement(batch)), Style::new());
        headline(batch).iter().for_each(|headline| page.paragraph(headline, Style::new()));
        show_tested(batch, &mut page);
        page.copyable("repeat these runs", &replay_command(batch));
        page.heading("All runs", "");
        show_summary(batch, &mut page);
        show_faults(batch, &mut page);
        show_spans(batch, &mut page);
        show_causes(batch, &mut page);
    }
    show_failures(batch, &mut page);
    show_allowance(batch, &mut page);
    if let Some(first) = &batch.first {
        page.gap();
        if !brief {
            page.paragraph("The whole report of the first run that failed follows.", FAINT);
            page.gap();
        }
        page.text += &report(first, form);
    }
    page.text
}

/// The parts of the summary.
pub(crate) fn batch_parts(batch: &Batch, kind: &dyn Fn(u8) -> String) -> Parts {
    let mut failed = blocks(kind, |page| show_failures(batch, page));
    if let Some(first) = &batch.first {
        failed.push(Block::Heading("The first that failed".into(), format!("seed {}", first.seed)));
        let parts = text::parts(first, kind);
        failed.extend(parts.harm.into_iter().chain(parts.failures));
    }
    Parts {
        lost_writes: blocks(kind, |page| show_lost(&batch.lost_writes, batch.outcomes.total.runs, page)),
        overview: blocks(kind, |page| show_overview(batch, page, LISTED)),
        tested: blocks(kind, |page| show_tested(batch, page)),
        summary: blocks(kind, |page| {
            page.heading("All runs", "");
            show_summary(batch, page);
            page.idle(" in any run", batch.idle.all());
        }),
        spans: blocks(kind, |page| show_spans(batch, page)),
        causes: blocks(kind, |page| show_causes(batch, page)),
        failed,
    }
}

fn show_tested(batch: &Batch, page: &mut Page<'_>) {
    page.tested("", &batch.tested, vec![tested::seeds(batch.seeds.clone())]);
    page.terms();
}

/// The conclusion in one sentence.
pub(crate) fn statement(batch: &Batch) -> String {
    let (seeds, failed) = (counted(batch.outcomes.total.runs, "seed"), count(batch.outcomes.total.failed));
    if let Some(why) = &batch.outcomes.lacking {
        return format!("no verdict from {seeds}: in each, {why}");
    }

    let seeds = match batch.outcomes.untested_runs {
        0 => seeds,
        untested => format!("{seeds} ({} left a part untested)", count(untested)),
    };
    match batch.outcomes.failure_rate() {
        FailureRate::Unbounded => format!("no failure in {seeds}"),
        FailureRate::AtMost(share) => {
            format!("no failure in {seeds}: at most {} of seeds fail (95 % confidence)", at_most(share))
        }
        FailureRate::Within(Interval { low, high }) => format!(
            "{failed} of {seeds} failed, so {} to {} of all possible seeds fail (95 % confidence)",
            percent(low),
            percent(high)
        ),
        FailureRate::OnlyVacuous => format!("{failed} of {seeds} showed too little for a verdict"),
    }
}

/// The implementation as an addition to a name; empty for Squall's own.
pub(crate) fn implementation_suffix(batch: &Batch) -> String {
    with_other(batch.implementation)
}

fn show_summary(batch: &Batch, page: &mut Page<'_>) {
    let grid = figures_grid(batch, page.room() - 55);
    let has = |why: Missing| grid.rows.iter().any(|row| row[2] == why.text());
    let (has_too_few, has_all_the_same) = (has(Missing::TooFew), has(Missing::AllTheSame));
    page.grid(if batch.each.len() < FEWEST_FOR_MEDIAN { grid.without(&[2]) } else { grid });
    if Average::for_runs(batch.each.len()) == Average::Median {
        let note = format!("Medians are shown, because the interval of a mean needs {FEWEST} runs.");
        page.paragraph(&note, FAINT);
    }
    if has_too_few {
        let note = format!(
            "too few: the interval of a median needs {FEWEST_FOR_MEDIAN} runs, that of a mean {FEWEST}."
        );
        page.paragraph(&note, FAINT);
    }
    if has_all_the_same {
        let note = "all the same: every run had this value, so there is no estimate of the variation.";
        page.paragraph(note, FAINT);
    }
    if let Some(met) = &batch.met_despite_outage {
        page.paragraph(&met_despite_outage_text(met), Style::new());
    }
    show_groups(&batch.groups, page);
}

/// The table of figures, with definitions wrapped to `room` characters.
fn figures_grid(batch: &Batch, room: usize) -> Grid {
    let runs = batch.outcomes.total.runs;
    let average = Average::for_runs(batch.each.len());
    let statistic = average.name();
    let exact = |number: u64| [count(number), String::new()];

    let mut grid = Grid::with_head(["figure", "value", "95 % interval", "what it is"]).numbers([1]);
    let mut row = |name: &str, [value, interval]: [String; 2], meaning: String| {
        grid.push_styled(vec![name.into(), value, interval, wrap(&meaning, room)], [(3, FAINT)]);
    };
    row("runs", exact(runs), endings(batch));

    for (series, (metric, meaning)) in batch.series.iter().zip(SUMMARISED) {
        let (Some(value), interval) = series.estimate(metric).get(average) else { continue };
        let cells = [metric.text(value), range_or_why(interval, &|end| metric.text(end))];
        let worst = if WASTE.contains(&metric) { String::new() } else { worst_text(series, metric) };
        row(metric.name, cells, format!("{statistic} {meaning}{worst}"));
    }

    if batch.waived.runs > 0 {
        row("waived violations", exact(batch.waived.runs), waived_text(&batch.waived));
    }
    if let Some((term, seed)) = batch.terms {
        row("highest term", exact(term), format!("of any node, with seed {seed}"));
    }
    grid
}

/// The verdicts, and why runs are missing.
pub(super) fn endings(batch: &Batch) -> String {
    let ended =
        batch.outcomes.runs_by_verdict.iter().map(|(verdict, runs)| format!("{verdict}: {}", count(*runs)));
    let mut ended = ended.collect::<Vec<_>>().join("; ");
    let planned = batch.seeds.end - batch.seeds.start;
    if batch.outcomes.total.runs < planned {
        let why = if batch.was_interrupted { "interrupted" } else { "stopped at the first that failed" };
        ended += &format!("; {why}, of {}", count(planned));
    }
    ended
}

fn show_spans(batch: &Batch, page: &mut Page<'_>) {
    page.heading("Elections", "in all runs together");
    let mut grid = Grid { names: &["figure", "value"], ..Grid::default() };
    let rows = election_and_replication_rows(batch, false).into_iter();
    let lone_losers =
        elections::lone_losers_line(&batch.elections.counts).map(|line| (Room::Ample, "lost rounds", line));
    for (_, label, text) in rows.chain(lone_losers).chain([(Room::None, "safety", safety_text(batch))]) {
        grid.faint_first(vec![label.into(), text]);
    }
    page.grid(grid);
    page.legend(&TERMS);
    page.legend(&elections::LEGEND);

    show_periods(&batch.elections, page);
    page.legend(&[format!("too few: an interval needs more runs, such as {FEWEST} for a mean.")]);
}

fn show_causes(batch: &Batch, page: &mut Page<'_>) {
    if batch.causes.is_empty() {
        return;
    }
    page.heading("Causes", "why there was no leader");
    let mut grid = Grid::with_head(["cause", "time", "share", "periods", "runs"]).numbers(1..5);
    let all: f64 = causes_by_time(batch).iter().map(|(_, sum)| sum.time_ns as f64).sum();
    for (cause, sum) in causes_by_time(batch) {
        let share = if all > 0.0 { percent(sum.time_ns as f64 / all) } else { "-".into() };
        let time = short_ns(sum.time_ns);
        grid.rows.push(vec![cause, time, share, count(sum.spans), count(sum.runs)]);
    }
    page.grid(grid);
    page.legend(&elections::causes_legend(batch.causes.keys().copied()));
    if batch.unfollowed.runs > 0 {
        page.legend(&[format!(
            "{}: a node still acted as leader, but no quorum heard from it.",
            elections::UNFOLLOWED
        )]);
    }
    page.legend(&[
        "time: the sum over all runs. share: its part of all time without a leader. A period may have several causes.",
        "periods: how many periods without a leader had this as their main cause.",
        "runs: how many runs lost any time to this cause.",
        "`squall explain` shows the evidence for one run.",
    ]);
}

/// The causes, ordered by their time.
pub(crate) fn causes_by_time(batch: &Batch) -> Vec<(String, CauseSum)> {
    let name = |cause: &Cause| if *cause == Cause::Start { "cold start".into() } else { cause.to_string() };
    let mut all: Vec<(String, _)> = batch.causes.iter().map(|(cause, sum)| (name(cause), *sum)).collect();
    all.extend((batch.unfollowed.runs > 0).then(|| (elections::UNFOLLOWED.into(), batch.unfollowed)));
    all.sort_shared_by_key(|(_, sum)| std::cmp::Reverse(sum.time_ns));
    all
}

fn show_failures(batch: &Batch, page: &mut Page<'_>) {
    if !batch.failed() {
        return;
    }
    page.heading(
        "Failed",
        &format!("{} of {} runs", count(batch.outcomes.total.failed), count(batch.outcomes.total.runs)),
    );
    failing(page, &batch.failing);
    if let Some(more) = batch.outcomes.total.failed.checked_sub(LISTED as u64).filter(|more| *more > 0) {
        page.paragraph(&format!("and {} more", count(more)), FAINT);
    }
}

pub(super) fn show_allowance(batch: &Batch, page: &mut Page<'_>) {
    if let Some(words) = batch.outcomes.allowance.and_then(allowance_words) {
        page.paragraph(&words, Style::new());
    }
}

/// The command that repeats all runs.
pub(crate) fn replay_command(batch: &Batch) -> String {
    let Range { start, end } = batch.seeds;
    format!(
        "{} run {} --seeds {start}..{end}{}{}",
        program_for(batch.implementation),
        arguments_for(&batch.file),
        option_for(batch.implementation),
        batch.outcomes.allowance.map_or(String::new(), allowance_option)
    )
}

pub(crate) fn seeds_text(batch: &Batch) -> String {
    format!("seeds {}..{}", batch.seeds.start, batch.seeds.end)
}

/// A clause on the worst run; empty if all runs are alike.
fn worst_text(series: &Series, metric: Metric) -> String {
    let worst = series.worst.filter(|(worst, _)| series.values.iter().any(|value| value != worst));
    let word = if metric.wish == Wish::More { "lowest" } else { "highest" };
    worst.map_or(String::new(), |(worst, seed)| {
        format!("; {word} {}, with seed {seed}", metric.text(worst as f64))
    })
}

/// A line for each failed run. If it is too long the command goes below it, unbroken, so that it can be
/// copied.
fn failing(page: &mut Page<'_>, runs: &[Figures]) {
    let mut grid = Grid { names: &["verdict", "reason", "command to repeat it"], ..Grid::default() };
    let mut rows = Vec::new();
    for run in runs {
        let (verdict, reason) = (run.verdict.to_string(), run.reason.clone().unwrap_or_default());
        let [code, line] =
            run.replay.as_ref().map(|it| [as_code(it), format!("replay: {it}")]).unwrap_or_default();
        grid.push_styled(vec![verdict.clone(), reason.clone(), code], [(1, BAD)]);
        rows.push([verdict, reason, line]);
    }
    let mut text = String::new();
    let widest = |column: usize| rows.iter().map(|row| row[column].chars().count()).max().unwrap_or(0);
    let (verdicts, reasons, commands) = (widest(0), widest(1), widest(2));
    let fits = verdicts + 2 + reasons + 2 + commands <= page.room();
    for [verdict, reason, replay] in &rows {
        let verdict =
            format!("{}{}  ", page.styled(BAD, verdict), " ".repeat(verdicts - verdict.chars().count()));
        if fits {
            text += format!("  {verdict}{reason:reasons$}  {replay}").trim_end();
            text.push('\n');
            continue;
        }
        let reason = wrap(reason, page.room().saturating_sub(verdicts + 2));
        let below = format!("\n{}", " ".repeat(verdicts + 4));
        text += &format!("  {verdict}{}\n", reason.replace('\n', &below));
        if !replay.is_empty() {
            text += &format!("    {replay}\n");
        }
    }
    page.add_as(Block::Table(grid), &text);
}
