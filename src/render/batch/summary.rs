//! The summary of many runs as text, and as blocks for the other forms.

use super::events::Room;
use super::intervals::range_or_why;
use crate::experiment::batch::intervals::Average;
use crate::experiment::batch::series::{SUMMARISED, Series};
use crate::experiment::batch::{Batch, CauseSum, Figures, LISTED};
use crate::experiment::metric::WASTE;
use crate::experiment::verdict::{Allowance, FailureRate};
use crate::experiment::{Metric, Wish};
use crate::render::code_spans::as_code;
use crate::render::page::{BAD, Block, FAINT, Form, Grid, Page, blocks};
use crate::render::times::short_ns;
use crate::render::{elections, tested, text};
use anstyle::Style;
use squall_core::collections::SharedSort;
use squall_core::statistics::{FEWEST, FEWEST_FOR_MEDIAN, Interval, Missing};
use squall_judges::report::format::{at_most, count, counted, percent, wrap};
use squall_judges::report::{Cause, Report, arguments_for, option_for, program_for, with_other};
use std::ops::Range;

/// The terms in the table of elections that the report of one run lacks.
const TERMS: [&str; 4] = [
    "Each row begins with how often that happened. p50, p90: half and 90 % of them took at most this long.",
    "cold start: from the start of a run until its first leader.",
    "two leaders: a replaced leader still acted as one. That is safe, as it can commit nothing.",
    "catch-up: from the return of a node until it had the entries that it missed, or a snapshot.",
];

/// The parts of the summary.
pub(in crate::render) struct Parts {
    /// The acknowledged writes that were lost.
    pub(in crate::render) lost_writes: Vec<Block>,
    /// The answer, with its picture.
    pub(in crate::render) overview: Vec<Block>,
    /// The settings, the faults and the goal.
    pub(in crate::render) tested: Vec<Block>,
    /// The figures.
    pub(in crate::render) summary: Vec<Block>,
    /// The lengths of periods without a leader.
    pub(in crate::render) spans: Vec<Block>,
    /// Their causes.
    pub(in crate::render) causes: Vec<Block>,
    /// The failed runs, with details of the first.
    pub(in crate::render) failed: Vec<Block>,
}

impl Batch {
    /// The summary as text, followed by the failed runs, the first of them in full. With `brief` only these.
    pub fn render(&self, form: &Form<'_>, brief: bool) -> String {
        let mut page = Page::new(form);
        page.idle(" in any run", self.idle.all());
        self.render_with(form, brief, text::full_among_others) + &page.text
    }

    /// The same with the first failed run as `report` shows it. It leaves out what had no effect, which the
    /// caller puts beside the verdict.
    pub(crate) fn render_with(
        &self,
        form: &Form<'_>,
        brief: bool,
        report: fn(&Report, &Form<'_>) -> String,
    ) -> String {
        let mut page = Page::new(form);
        let has_no_failure = self.outcomes.total.passes() || self.outcomes.lacking.is_some();
        if brief && has_no_failure && self.lost_writes.is_empty() {
            return page.text;
        }

        page.title(&self.scenario, &format!("{}, {}{}", self.file, self.seeds_text(), self.with()));
        self.lost_writes.show(self.outcomes.total.runs, &mut page);
        page.package(self.implementation);
        if !brief {
            page.paragraph(&format!("Conclusion: {}.", self.statement()), Style::new());
            self.headline().iter().for_each(|headline| page.paragraph(headline, Style::new()));
            self.show_tested(&mut page);
            page.copyable("repeat these runs", &self.replay());
            page.heading("All runs", "");
            self.summary(&mut page);
            self.show_faults(&mut page);
            self.spans(&mut page);
            self.causes(&mut page);
        }
        self.failures(&mut page);
        self.show_allowance(&mut page);
        if let Some(first) = &self.first {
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
    pub(in crate::render) fn parts(&self, kind: &dyn Fn(u8) -> String) -> Parts {
        let mut failed = blocks(kind, |page| self.failures(page));
        if let Some(first) = &self.first {
            failed.push(Block::Heading("The first that failed".into(), format!("seed {}", first.seed)));
            let parts = text::parts(first, kind);
            failed.extend(parts.harm.into_iter().chain(parts.failures));
        }
        Parts {
            lost_writes: blocks(kind, |page| self.lost_writes.show(self.outcomes.total.runs, page)),
            overview: blocks(kind, |page| self.overview(page, LISTED)),
            tested: blocks(kind, |page| self.show_tested(page)),
            summary: blocks(kind, |page| {
                page.heading("All runs", "");
                self.summary(page);
                page.idle(" in any run", self.idle.all());
            }),
            spans: blocks(kind, |page| self.spans(page)),
            causes: blocks(kind, |page| self.causes(page)),
            failed,
        }
    }

    fn show_tested(&self, page: &mut Page<'_>) {
        page.tested("", &self.tested, vec![tested::seeds(self.seeds.clone())]);
        page.terms();
    }

    /// The conclusion in one sentence.
    pub(in crate::render) fn statement(&self) -> String {
        let (seeds, failed) = (counted(self.outcomes.total.runs, "seed"), count(self.outcomes.total.failed));
        if let Some(why) = &self.outcomes.lacking {
            return format!("no verdict from {seeds}: in each, {why}");
        }

        let seeds = match self.outcomes.untested_runs {
            0 => seeds,
            untested => format!("{seeds} ({} left a part untested)", count(untested)),
        };
        match self.outcomes.failure_rate() {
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
    pub(in crate::render) fn with(&self) -> String {
        with_other(self.implementation)
    }

    fn summary(&self, page: &mut Page<'_>) {
        let grid = self.figures(page.room() - 55);
        let has = |why: Missing| grid.rows.iter().any(|row| row[2] == why.text());
        let (has_too_few, has_all_the_same) = (has(Missing::TooFew), has(Missing::AllTheSame));
        page.grid(if self.each.len() < FEWEST_FOR_MEDIAN { grid.without(&[2]) } else { grid });
        if Average::for_runs(self.each.len()) == Average::Median {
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
        if let Some(met) = &self.met_despite_outage {
            page.paragraph(&met.text(), Style::new());
        }
        self.groups.show(page);
    }

    /// The table of figures, with definitions wrapped to `room` characters.
    fn figures(&self, room: usize) -> Grid {
        let runs = self.outcomes.total.runs;
        let average = Average::for_runs(self.each.len());
        let statistic = average.name();
        let exact = |number: u64| [count(number), String::new()];

        let mut grid = Grid::with_head(["figure", "value", "95 % interval", "what it is"]).numbers([1]);
        let mut row = |name: &str, [value, interval]: [String; 2], meaning: String| {
            grid.push_styled(vec![name.into(), value, interval, wrap(&meaning, room)], [(3, FAINT)]);
        };
        row("runs", exact(runs), self.ended());

        for (series, (metric, meaning)) in self.series.iter().zip(SUMMARISED) {
            let (Some(value), interval) = series.estimate(metric).get(average) else { continue };
            let cells = [metric.text(value), range_or_why(interval, &|end| metric.text(end))];
            let worst = if WASTE.contains(&metric) { String::new() } else { series.worst_text(metric) };
            row(metric.name, cells, format!("{statistic} {meaning}{worst}"));
        }

        if self.waived.runs > 0 {
            row("waived violations", exact(self.waived.runs), self.waived.text());
        }
        if let Some((term, seed)) = self.terms {
            row("highest term", exact(term), format!("of any node, with seed {seed}"));
        }
        grid
    }

    /// The verdicts, and why runs are missing.
    pub(super) fn ended(&self) -> String {
        let ended = self
            .outcomes
            .runs_by_verdict
            .iter()
            .map(|(verdict, runs)| format!("{verdict}: {}", count(*runs)));
        let mut ended = ended.collect::<Vec<_>>().join("; ");
        let planned = self.seeds.end - self.seeds.start;
        if self.outcomes.total.runs < planned {
            let why = if self.was_interrupted { "interrupted" } else { "stopped at the first that failed" };
            ended += &format!("; {why}, of {}", count(planned));
        }
        ended
    }

    fn spans(&self, page: &mut Page<'_>) {
        page.heading("Elections", "in all runs together");
        let mut grid = Grid { names: &["figure", "value"], ..Grid::default() };
        let rows = self.election_and_replication_rows(false).into_iter();
        let lone_losers = elections::lone_losers_line(&self.elections.counts)
            .map(|line| (Room::Ample, "lost rounds", line));
        for (_, label, text) in rows.chain(lone_losers).chain([(Room::None, "safety", self.safety())]) {
            grid.faint_first(vec![label.into(), text]);
        }
        page.grid(grid);
        page.legend(&TERMS);
        page.legend(&elections::LEGEND);

        self.elections.show_periods(page);
        page.legend(&[format!("too few: an interval needs more runs, such as {FEWEST} for a mean.")]);
    }

    fn causes(&self, page: &mut Page<'_>) {
        if self.causes.is_empty() {
            return;
        }
        page.heading("Causes", "why there was no leader");
        let mut grid = Grid::with_head(["cause", "time", "share", "periods", "runs"]).numbers(1..5);
        let all: f64 = self.causes_by_time().iter().map(|(_, sum)| sum.time_ns as f64).sum();
        for (cause, sum) in self.causes_by_time() {
            let share = if all > 0.0 { percent(sum.time_ns as f64 / all) } else { "-".into() };
            let time = short_ns(sum.time_ns);
            grid.rows.push(vec![cause, time, share, count(sum.spans), count(sum.runs)]);
        }
        page.grid(grid);
        page.legend(&elections::causes_legend(self.causes.keys().copied()));
        if self.unfollowed.runs > 0 {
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
    pub(in crate::render) fn causes_by_time(&self) -> Vec<(String, CauseSum)> {
        let name =
            |cause: &Cause| if *cause == Cause::Start { "cold start".into() } else { cause.to_string() };
        let mut all: Vec<(String, _)> = self.causes.iter().map(|(cause, sum)| (name(cause), *sum)).collect();
        all.extend((self.unfollowed.runs > 0).then(|| (elections::UNFOLLOWED.into(), self.unfollowed)));
        all.sort_shared_by_key(|(_, sum)| std::cmp::Reverse(sum.time_ns));
        all
    }

    fn failures(&self, page: &mut Page<'_>) {
        if !self.failed() {
            return;
        }
        page.heading(
            "Failed",
            &format!("{} of {} runs", count(self.outcomes.total.failed), count(self.outcomes.total.runs)),
        );
        failing(page, &self.failing);
        if let Some(more) = self.outcomes.total.failed.checked_sub(LISTED as u64).filter(|more| *more > 0) {
            page.paragraph(&format!("and {} more", count(more)), FAINT);
        }
    }

    pub(super) fn show_allowance(&self, page: &mut Page<'_>) {
        if let Some(words) = self.outcomes.allowance.and_then(Allowance::words) {
            page.paragraph(&words, Style::new());
        }
    }

    /// The command that repeats all runs.
    pub(in crate::render) fn replay(&self) -> String {
        let Range { start, end } = self.seeds;
        format!(
            "{} run {} --seeds {start}..{end}{}{}",
            program_for(self.implementation),
            arguments_for(&self.file),
            option_for(self.implementation),
            self.outcomes.allowance.map_or(String::new(), Allowance::option)
        )
    }

    pub(in crate::render) fn seeds_text(&self) -> String {
        format!("seeds {}..{}", self.seeds.start, self.seeds.end)
    }
}

impl Series {
    /// A clause on the worst run; empty if all runs are alike.
    fn worst_text(&self, metric: Metric) -> String {
        let worst = self.worst.filter(|(worst, _)| self.values.iter().any(|value| value != worst));
        let word = if metric.wish == Wish::More { "lowest" } else { "highest" };
        worst.map_or(String::new(), |(worst, seed)| {
            format!("; {word} {}, with seed {seed}", metric.text(worst as f64))
        })
    }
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
