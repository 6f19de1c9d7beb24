//! The answer as text, and as blocks for Markdown and HTML.

use super::TableReport;
use super::baseline::Compared;
use super::findings::findings;
use super::notes::{allowed, label, names};
use super::page::Content;
use super::plan::Planning;
use crate::experiment::metric::LONGEST_OUTAGE;
use crate::experiment::verdict::Total;
use crate::render::page::listed;
use crate::render::page::{BAD, Block, Detail, FAINT, Form, GOOD, Grid, NO_KINDS, ODD, Page, blocks};
use crate::render::verdict_words;
use anstyle::Style;
use squall_fuzzer::failure_modes::{Row, RowId};
use squall_judges::report::format::{count, counted, percent};
use squall_judges::report::{RunVerdict, shell_word, with_other};
use std::collections::BTreeMap;
use std::path::Path;

/// The lines of a screen that the table leaves for the verdict, and for a plan.
const LINES_OF_VERDICT: usize = 4;
const LINES_OF_PLAN: usize = 15;

/// A plan shows this many rows before and after.
const ROWS_OF_PLAN: usize = 6;

/// A list of rows has room for this many even on a full screen.
const ROWS_IN_LIST: usize = 4;

impl TableReport<'_> {
    /// The text up to the plan. It is known, and printed, before the search begins.
    pub(crate) fn opening(&self, form: &Form<'_>, detail: Detail) -> String {
        let later_lines = LINES_OF_VERDICT + if self.findings.is_empty() { 0 } else { LINES_OF_PLAN };
        Page::screen(form, &"\n".repeat(later_lines), |page, most| {
            let most = if detail == Detail::Screen { most } else { usize::MAX };
            page.title(&self.name(), &self.statement());

            // Whoever reads a red gate wants to know what changed, and not what has always been so.
            let is_red = self.baseline.is_some() && self.verdict >= RunVerdict::Expectation;
            if is_red {
                self.changes(page, most.max(ROWS_IN_LIST));
                if detail != Detail::Full {
                    self.left_out().iter().for_each(|left_out| page.paragraph(left_out, ODD));
                    return self.weaknesses(page, most.div_ceil(10));
                }
                page.heading("All failure modes", "");
            }

            self.layout(page);
            if detail == Detail::Quiet {
                self.worst_group().iter().for_each(|group| page.paragraph(group, Style::new()));
                self.limits(page, detail);
            } else {
                self.table(page, most, detail);
            }

            if !is_red {
                self.changes(page, most.max(ROWS_IN_LIST));
            }
            self.weaknesses(page, most.div_ceil(10));
        })
    }

    /// The rest of the text: the plan, the path of the page, and the verdict.
    pub(crate) fn closing(&self, html: Option<&Path>, form: &Form<'_>, detail: Detail) -> String {
        let mut page = Page::new(&form.of_screen());
        self.planning.fill(
            &self.rows,
            &mut page,
            if detail == Detail::Full { usize::MAX } else { ROWS_OF_PLAN },
        );
        html.iter().for_each(|file| page.copyable("the page", &shell_word(&file.to_string_lossy())));

        let words = Some(self.verdict_words());
        page.text + &Total { verdict: self.verdict, ..self.total }.render_as(words.as_deref(), form)
    }

    /// The title and the content of a page.
    pub(crate) fn blocks(&self) -> (String, Vec<Block>) {
        let blocks = blocks(NO_KINDS, |page| {
            if self.baseline.is_some() {
                self.changes(page, usize::MAX);
                page.heading("All failure modes", "");
            }
            self.layout(page);
            self.table(page, usize::MAX, Detail::Full);
            self.weaknesses(page, usize::MAX);
            self.planning.fill(&self.rows, page, usize::MAX);
            self.verdict(page);
        });
        (self.title(), blocks)
    }

    /// The content of the HTML page.
    pub(crate) fn content<'a>(&'a self, title: &'a str) -> Content<'a> {
        Content {
            title,
            testbed: self.testbed,
            rows: &self.rows,
            planned: self.planning.plan.as_ref().map(|plan| (&plan.testbed, &plan.rows[..])),
            opening: blocks(NO_KINDS, |page| {
                self.verdict(page);
                self.changes(page, usize::MAX);
                self.layout(page);
                self.goal_without_failover().iter().for_each(|advice| page.paragraph(advice, ODD));
            }),
            plan: blocks(NO_KINDS, |page| self.planning.fill(&self.rows, page, usize::MAX)),
            closing: blocks(NO_KINDS, |page| {
                page.heading("All figures", "");
                self.table(page, usize::MAX, Detail::Full);
            }),
        }
    }

    fn title(&self) -> String {
        format!("{}: {}", self.name(), self.statement())
    }

    fn verdict_words(&self) -> String {
        let has_regressed = self.baseline.as_ref().is_some_and(|baseline| baseline.difference.regressed);
        if has_regressed
            && self.verdict == RunVerdict::Expectation
            && !self.rows.iter().any(Row::fails_the_table)
        {
            "worse than the baseline".into()
        } else {
            verdict_words(self.verdict, self.incomplete)
        }
    }

    fn verdict(&self, page: &mut Page<'_>) {
        page.paragraph(&format!("Verdict: {}.", self.verdict_words()), Style::new());
    }

    /// What changed since the baseline, if there is one.
    fn changes(&self, page: &mut Page<'_>, most: usize) {
        let Some(baseline) = &self.baseline else { return };
        let difference = &baseline.difference;
        page.heading(
            "Since the baseline",
            self.incomplete.filter(|_| !difference.regressed).unwrap_or(difference.headline()),
        );
        difference.fill(page, most);
        let worse = difference
            .changes
            .iter()
            .filter(|change| change.regressed || change.in_doubt)
            .map(|change| &change.new);
        self.overloads(&Vec::from_iter(worse)).iter().for_each(|note| page.paragraph(note, FAINT));

        self.way_to_a_run(baseline, page);
        let has_regressed = |row: &Row| difference.regressions().any(|change| change.new.id == row.id);
        if difference.goal_changed && self.rows.iter().any(|row| row.fails_the_table() && !has_regressed(row))
        {
            page.paragraph("Rows that miss a changed expectation fail until you update the baseline.", ODD);
        }

        if self.verdict > RunVerdict::Expectation {
            page.paragraph(&format!("No baseline excuses the verdict \"{}\".", self.verdict), BAD);
        } else if difference.is_notable() && self.saved.is_none() {
            let purpose = match self.verdict {
                RunVerdict::Pass if difference.has_gain() => "to protect this gain",
                RunVerdict::Pass => "to update the baseline",
                _ => "to accept this and silence the alarm",
            };
            page.copyable(purpose, &baseline.update());
        }
    }

    /// For a red gate: the command that repeats its worst row in any checkout, and the one that explains the
    /// run.
    fn way_to_a_run(&self, baseline: &Compared, page: &mut Page<'_>) {
        // A lost guarantee or a stricter goal may fail the gate although no row is worse.
        let own = self.rows.iter().find(|row| row.fails_the_table());
        let stale = self.rows.iter().find(|row| row.stale_reads.as_ref().is_some_and(|reads| reads.seen));
        let Some(row) =
            baseline.worst_row().or(own).or(stale.filter(|_| baseline.difference.has_lost_current_reads()))
        else {
            return;
        };

        // This may be that replay.
        if self.table.runs.len() > 1 {
            page.copyable(&format!("replay {}", row.id), &baseline.replay(row, self.row(row.id)));
        }
        let is_weakness = self.row(row.id).is_some_and(Row::fails_the_table);
        if let Some(file) = baseline.worst_run.as_ref().or(row.file.as_ref()).filter(|_| !is_weakness) {
            page.copyable("why", &self.command_for_file("explain", file));
        }
    }

    /// The result in a few words.
    pub(crate) fn statement(&self) -> String {
        let safety =
            if self.rows.iter().any(|row| row.verdict() == RunVerdict::Safety) { "unsafe; " } else { "" };
        let reads = match self.stale_reads() {
            Some(reads) if reads.seen => "; reads were stale",
            Some(_) => "; reads may be stale",
            None => "",
        };
        format!("{safety}{}{reads}", self.survival())
    }

    fn survival(&self) -> String {
        if self.rows.iter().any(Row::fails_without_fault) {
            return "fails without any fault".into();
        }
        let modes = || self.rows.iter().filter(|row| !row.is_calm() && !row.only_informs());
        let survived = modes().filter(|row| row.verdict() == RunVerdict::Pass).count();
        let regressions =
            self.baseline.as_ref().map_or(0, |baseline| baseline.difference.count_regressions());
        let mut text = match modes().count() as u64 {
            0 if self.verdict == RunVerdict::Pass && self.testbed.only.contains(&RowId::NoFault) => {
                return "meets its goal without any fault; no failure mode has a verdict".into();
            }
            0 if regressions > 0 => {
                format!("{}; no failure mode has a verdict", counted(regressions as u64, "regression"))
            }
            0 => "no failure mode has a verdict".into(),
            tested if self.testbed.goal.is_untestable => {
                format!(
                    "none of its goal can be tested; recovers from {survived} of {}",
                    counted(tested, "failure mode")
                )
            }
            tested if regressions > 0 => format!(
                "{}; meets its goal in {survived} of {}",
                counted(regressions as u64, "regression"),
                counted(tested, "failure mode")
            ),
            tested => format!("survives {survived} of {}", counted(tested, "failure mode")),
        };

        // Neither a goal that asks for little nor a short test may sound like a robust cluster.
        let degraded = modes().filter(|row| row.is_degraded()).count();
        if degraded > 0 {
            text += &format!(", {degraded} of them degraded");
        }
        text += &self.excused_rows();
        if self.rows.iter().any(|row| row.fails_by_cold_start()) {
            text += "; its cold start misses the goal";
        }
        if let Some(why) = self.incomplete {
            text += &format!("; {why}");
        }
        if self.not_tested.len() > modes().count() || !self.testbed.only.is_empty() {
            text += &format!("; {} are not tested", self.not_tested.len());
        }
        text
    }

    /// The clauses on rows that fail with an excuse.
    fn excused_rows(&self) -> String {
        let excuse = |row: &Row| match &self.baseline {
            Some(baseline) if !baseline.difference.is_complete => "not fully compared",
            Some(baseline) if baseline.difference.was_weak(row.id) => "as in the baseline",
            Some(_) if !self.accepted.contains(&row.id) => "that the baseline lacks, perhaps by chance",
            _ => "accepted",
        };
        let mut rows_by_excuse = BTreeMap::<&str, u64>::new();
        for row in self.rows.iter().filter(|row| row.is_accepted()) {
            *rows_by_excuse.entry(excuse(row)).or_default() += 1;
        }
        rows_by_excuse
            .iter()
            .map(|(excuse, rows)| format!("; {} {excuse}", counted(*rows, "failing row")))
            .collect()
    }

    fn name(&self) -> String {
        format!("{}{}", self.scenario, with_other(self.testbed.plan.cluster.implementation))
    }

    fn layout(&self, page: &mut Page<'_>) {
        let style = if self.testbed.weaknesses_of_layout().next().is_some() { BAD } else { Style::new() };
        page.paragraph(&format!("Layout: {}", self.testbed.layout.words()), style);
    }

    /// All rows that fail, then degraded ones, and then others, up to `most` if that leaves room for them.
    fn table(&self, page: &mut Page<'_>, most: usize, detail: Detail) {
        let (harmless, mut others): (Vec<&Row>, Vec<&Row>) =
            self.rows.iter().partition(|row| row.is_harmless() && self.testbed.only.is_empty());
        let needs_action = |row: &Row| !row.only_informs() && (row.is_weak() || row.is_degraded());
        others.sort_by_key(|row| (!row.fails_the_table(), !needs_action(row), row.only_informs()));
        let failing = others.partition_point(|row| row.fails_the_table());
        let urgent = others.partition_point(|row| needs_action(row)).min(failing + ROWS_IN_LIST);

        let (shown, hidden) = others.split_at(most.clamp(urgent, others.len()));
        if !shown.is_empty() {
            page.grid(self.grid(shown));
        }

        let names: Vec<String> = harmless.into_iter().filter(|row| !row.is_calm()).map(label).collect();
        if detail == Detail::Full && !names.is_empty() {
            page.paragraph(&format!("No outage, and over 99 % served: {}.", names.join(", ")), GOOD);
        } else if hidden.len() + names.len() > 0 {
            let rows = counted((hidden.len() + names.len()) as u64, "more row");
            let poor = match hidden.iter().filter(|row| needs_action(row)).count() {
                0 => String::new(),
                poor => format!(", {poor} with poor service"),
            };
            page.paragraph(&format!("--full explains the columns, and has {rows}{poor}."), FAINT);
        }

        let few = most.div_ceil(4);
        let notes = [
            self.weaker_guarantee(),
            self.worst_group(),
            self.repeated_elections(few),
            self.sequential_caller(few),
            self.worst_pair(),
            self.overloads(shown),
            self.allowance(),
        ];
        notes.iter().flatten().for_each(|note| page.paragraph(note, Style::new()));

        if detail == Detail::Full || shown.iter().any(|row| row.failures.is_assumed) {
            self.assumption().iter().for_each(|assumption| page.paragraph(assumption, ODD));
        }
        self.limits(page, detail);
        self.remarks().iter().for_each(|remark| page.paragraph(remark, FAINT));
        if detail == Detail::Full {
            page.legend(&self.method());
            self.sizes(page);
        }

        // A row with an assumed capacity says the least about the user's cluster.
        let example = self.rows.iter().find(|row| !row.failures.is_assumed).or(self.rows.first());
        if let Some(command) =
            example.filter(|_| self.findings.is_empty()).and_then(|row| self.command("run", row))
        {
            page.copyable("replay a row", &command);
        }
    }

    fn grid(&self, rows: &[&Row]) -> Grid {
        // A terminal has room for either. With a goal of availability, the cost says more than the outage.
        let figures = match self.error_budget {
            None => ["typical", "worst", "served", "cost"],
            Some(_) => ["worst", "served", "cost", "in 30d"],
        };
        let mut grid =
            Grid::with_head([&["failure"][..], &figures, &["recovers", "failed"]].concat()).numbers(1..5);

        for row in rows {
            let impact = &row.impact;
            let mut cells =
                vec![label(row), time(impact.worst_outage_ns), percent(impact.served), time(impact.cost_ns)];
            match self.error_budget {
                None => cells.insert(1, time(impact.typical_outage_ns)),
                Some(_) => cells.push(allowed(row)),
            }
            let result = if self.baseline.is_some() && row.is_weak() { failures(row) } else { row.result() };
            cells.extend([impact.course.words().into(), result]);

            let weak = row.is_weak().then_some((6, if row.fails_the_table() { BAD } else { ODD }));
            grid.push_styled(cells, weak.or(row.is_degraded().then_some((5, ODD))));
        }
        grid
    }

    /// The size of each row's fault.
    fn sizes(&self, page: &mut Page<'_>) {
        let rows = RowId::all().filter_map(|id| Some((self.row(id)?.size.as_ref()?, id.name())));
        let mut left: Vec<_> = rows.collect();
        if left.is_empty() {
            return;
        }

        let mut grid = Grid::with_head(["failure", "size of the fault"]);
        while let Some(&(size, _)) = left.first() {
            let alike: Vec<&str> =
                left.extract_if(.., |(other, _)| *other == size).map(|(_, row)| row).collect();
            grid.push_styled(vec![alike.join(", "), size.clone()], None);
        }
        page.grid(grid);
    }

    /// What a pass does not show.
    fn limits(&self, page: &mut Page<'_>, detail: Detail) {
        self.without_verdict().iter().for_each(|why| page.paragraph(why, ODD));
        if !self.not_tested.is_empty() {
            page.paragraph(&format!("Not tested: {}.", self.lacks().join("; ")), ODD);
        }
        self.left_out().iter().for_each(|left_out| page.paragraph(left_out, ODD));
        if detail == Detail::Full || self.verdict == RunVerdict::Pass || self.has_few_runs() {
            self.confidence().iter().for_each(|confidence| page.paragraph(confidence, FAINT));
        }
    }

    /// The first `most` of the ways in which rows fail.
    fn weaknesses(&self, page: &mut Page<'_>, most: usize) {
        let findings = findings(&self.rows, &Planning::default());
        for finding in findings.iter().take(most) {
            let row = self.row(finding.modes[0]).expect("findings come from rows");
            page.heading(
                "Weakness",
                &listed(&names(&finding.modes), most.max(ROWS_IN_LIST)).replace(';', ","),
            );
            let size =
                row.size.clone().map(|usual| self.testbed.size_if_short(row.seeds[0]).unwrap_or(usual));
            let size = size.map_or(String::new(), |size| format!(" The fault: {}, {size}.", row.id));
            page.paragraph(&format!("{}.{size}", self.failure(row)), BAD);
            if let Some(command) = self.command("explain", row) {
                page.copyable("why", &command);
            }
        }
        page.more(findings.len(), most, "finding");
        self.goal_without_failover().iter().for_each(|advice| page.paragraph(advice, ODD));
    }
}

pub(super) fn time(nanos: u64) -> String {
    LONGEST_OUTAGE.text(nanos as f64)
}

pub(super) fn failures(row: &Row) -> String {
    format!("{} of {}", count(row.failed), count(row.runs))
}
