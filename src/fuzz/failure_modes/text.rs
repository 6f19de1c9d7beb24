//! The answer as text, and as blocks for Markdown and HTML.

use super::TableReport;
use super::baseline::Compared;
use super::findings::findings;
use super::fix::Planning;
use super::notes::{
    allowed_cell, is_counted, label, listed_modes, names, repeated_elections, sequential_caller,
};
use super::page::Content;
use anstyle::Style;
use squall_experiment::metric::LONGEST_OUTAGE;
use squall_failure_modes::{Row, RowId, RowStatus, ServiceGrade};
use squall_judges::format::{count, counted, percent};
use squall_judges::{RunVerdict, shell_word, with_other};
use squall_render::batch::total_text_as;
use squall_render::page::{
    BAD, Block, Detail, FAINT, Form, GOOD, Grid, NO_KINDS, ODD, Page, blocks, capitalised,
};
use squall_render::verdict_words;
use std::collections::BTreeMap;
use std::path::Path;

/// The lines of a screen that the table leaves for the verdict, and for a plan.
const LINES_OF_VERDICT: usize = 4;
const LINES_OF_PLAN: usize = 15;

/// A plan shows this many rows before and after.
const ROWS_OF_PLAN: usize = 6;

/// The heads of the table's columns. They have to do without a legend.
const COLUMNS: [&str; 8] = [
    "failure\nmode",
    "typical\noutage",
    "worst\noutage",
    "served\nin fault",
    "service\nlost",
    "allowed in\n30 days",
    "during\nthe fault",
    "failed\nruns",
];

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
        page.text + &total_text_as(&self.total(), words.as_deref(), form)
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
            under_test: self.under_test,
            rows: &self.rows,
            planned: self.planning.plan.as_ref(),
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
            page.paragraph(
                "A failure mode that misses a changed expectation fails until you update the baseline.",
                ODD,
            );
        }

        if self.verdict > RunVerdict::Expectation {
            page.paragraph(&format!("No baseline excuses the verdict \"{}\".", self.verdict), BAD);
        } else if difference.is_notable() && self.saved.is_none() {
            let purpose = match self.verdict {
                RunVerdict::Pass if difference.has_gain() => "to keep this gain in the baseline",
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
        if self.total().runs > 1 {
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
        let file = match self.row(RowId::AsWritten).map(|row| (row.standing, row.fails_own_seed)) {
            Some((RowStatus::Fails, true)) => "fails as it is written; ",
            Some((RowStatus::Fails, false)) => "fails as it is written with some seeds; ",
            Some((RowStatus::Untested, _)) => "no verdict as it is written; ",
            _ => "",
        };
        format!("{safety}{file}{}{reads}", self.survival())
    }

    fn survival(&self) -> String {
        if self.rows.iter().any(Row::fails_without_fault) {
            return "fails without any fault".into();
        }
        let modes = || self.rows.iter().filter(|row| is_counted(row));
        let survived = modes().filter(|row| row.verdict() == RunVerdict::Pass).count();
        let regressions =
            self.baseline.as_ref().map_or(0, |baseline| baseline.difference.count_regressions());
        let mut text = match modes().count() as u64 {
            0 if self.verdict == RunVerdict::Pass && self.under_test.only.contains(&RowId::NoFault) => {
                return "meets its goal without any fault; no failure mode has a verdict".into();
            }
            0 if self.verdict == RunVerdict::Pass
                && self.row(RowId::AsWritten).is_some_and(|row| !row.is_weak()) =>
            {
                return "passes as it is written; no failure mode has a verdict".into();
            }
            0 if regressions > 0 => {
                format!("{}; no failure mode has a verdict", counted(regressions as u64, "regression"))
            }
            0 => "no failure mode has a verdict".into(),
            tested if self.under_test.goal.is_untestable => {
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
        if self.not_tested.len() > modes().count() || !self.under_test.only.is_empty() {
            text += &format!("; {} are not tested", self.not_tested.len());
        }
        text
    }

    /// The clauses on rows that fail with an excuse.
    fn excused_rows(&self) -> String {
        let excuse = |row: &Row| match &self.baseline {
            Some(baseline) if !baseline.difference.is_complete => "without a full comparison",
            // The baseline's cluster may have run again with other seeds, and failed only then.
            Some(baseline) if baseline.difference.was_weak(row.id) => "for the baseline's cluster too",
            Some(_) if !self.accepted.contains(&row.id) => "perhaps only by chance",
            None if !self.accepted.contains(&row.id) => "as in the saved baseline",
            _ => "as you accepted",
        };
        let mut rows_by_excuse = BTreeMap::<&str, u64>::new();
        for row in self.rows.iter().filter(|row| row.is_accepted()) {
            *rows_by_excuse.entry(excuse(row)).or_default() += 1;
        }
        rows_by_excuse
            .iter()
            .map(|(excuse, rows)| format!("; {rows} {} {excuse}", if *rows == 1 { "fails" } else { "fail" }))
            .collect()
    }

    fn name(&self) -> String {
        format!("{}{}", self.scenario, with_other(self.under_test.plan.cluster.implementation))
    }

    fn layout(&self, page: &mut Page<'_>) {
        let style = if self.under_test.weaknesses_of_layout().next().is_some() { BAD } else { Style::new() };
        page.paragraph(&format!("Cluster: {}", self.under_test.layout.words()), style);
    }

    /// All rows that fail, then degraded ones, and then others, up to `most` if that leaves room for them.
    fn table(&self, page: &mut Page<'_>, most: usize, detail: Detail) {
        let (harmless, mut others): (Vec<&Row>, Vec<&Row>) =
            self.rows.iter().partition(|row| row.is_harmless() && self.under_test.only.is_empty());
        let needs_action = |row: &Row| row.is_weak() || !row.only_informs() && row.is_degraded();
        others.sort_by_key(|row| {
            (!row.fails_the_table(), !row.is_weak(), !needs_action(row), row.only_informs())
        });
        let failing = others.partition_point(|row| row.fails_the_table());
        let urgent = others.partition_point(|row| needs_action(row)).min(failing + ROWS_IN_LIST);
        let fewest = urgent.max(self.under_test.only.len().min(ROWS_IN_LIST)).min(others.len());

        let (shown, hidden) = others.split_at(most.clamp(fewest, others.len()));
        if !shown.is_empty() {
            self.grids(shown, detail).into_iter().for_each(|grid| page.grid(grid));
        }

        let names: Vec<String> = harmless.iter().filter(|row| !row.is_calm()).map(|row| label(row)).collect();
        let unlisted = hidden.iter().chain(&harmless).filter(|row| is_counted(row)).count();
        if detail == Detail::Full && !names.is_empty() {
            page.paragraph(&format!("No outage, and over 99 % served: {}.", names.join(", ")), GOOD);
        } else if unlisted > 0 {
            let rows = counted(unlisted as u64, "more failure mode");
            let mut poor = match hidden.iter().filter(|row| needs_action(row) && !row.is_weak()).count() {
                0 => String::new(),
                poor => format!(", {poor} degraded"),
            };

            // The last line counts these too.
            if let failed @ 1.. = hidden.iter().map(|row| row.failed).sum() {
                poor += &format!(", with {}", counted(failed, "failed run"));
            }
            page.paragraph(&format!("--full explains the columns, and shows {rows}{poor}."), FAINT);
        }

        // The mark of an assumed capacity is explained only below a table that has it.
        let has_assumption = detail == Detail::Full || shown.iter().any(|row| row.failures.is_assumed);
        let known = Vec::from_iter(self.rows.iter().filter(|row| has_assumption || !row.failures.is_assumed));
        let few = most.div_ceil(4);
        let notes = [
            self.weaker_guarantee(),
            self.worst_group(),
            repeated_elections(&known, few),
            sequential_caller(&known, few),
            self.wait_between_restarts(),
            self.worst_pair(),
            self.overloads(shown),
            self.allowance(),
        ];
        notes.iter().flatten().for_each(|note| page.paragraph(note, Style::new()));

        if has_assumption {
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
        if let Some(row) = example.filter(|_| self.findings.is_empty())
            && let Some(command) = self.command("run", row)
        {
            page.copyable(&format!("worst run of {}", row.id), &command);
        }
    }

    fn grids(&self, rows: &[&Row], detail: Detail) -> Vec<Grid> {
        let mut grid = Grid::with_head(COLUMNS).numbers(1..6);
        for row in rows {
            let impact = &row.impact;
            let cells = vec![
                label(row),
                time(impact.typical_outage_ns),
                time(impact.worst_outage_ns),
                percent(impact.served),
                time(impact.cost_ns),
                allowed_cell(row),
                course_words(impact.course).into(),
                if self.baseline.is_some() && row.is_weak() { failures(row) } else { row.result() },
            ];
            let weak = row.is_weak().then_some((7, if row.fails_the_table() { BAD } else { ODD }));
            grid.push_styled(cells, weak.or(row.is_degraded().then_some((6, ODD))));
        }

        // A terminal has no room for all columns. With a goal of availability, lost service matters most.
        match self.error_budget {
            None => vec![grid.without(&[5])],
            Some(_) if detail == Detail::Full => {
                vec![grid.clone().without(&[5]), grid.without(&[1, 2, 3, 6, 7])]
            }
            Some(_) => vec![grid.without(&[1, 3])],
        }
    }

    /// The size of each row's fault.
    fn sizes(&self, page: &mut Page<'_>) {
        let rows = RowId::all().filter_map(|id| Some((self.row(id)?.size.as_ref()?, id.name())));
        let mut left: Vec<_> = rows.collect();
        if left.is_empty() {
            return;
        }

        let mut grid = Grid::with_head(["failure mode", "size of the fault"]);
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
            let most = if detail == Detail::Full { usize::MAX } else { ROWS_IN_LIST };
            page.paragraph(&format!("Not tested: {}.", self.lacks(most).join("; ")), ODD);
        }
        self.left_out().iter().chain(&self.idle_rules()).for_each(|left_out| page.paragraph(left_out, ODD));
        if detail == Detail::Full || self.verdict == RunVerdict::Pass || self.has_few_runs() {
            self.confidence().iter().for_each(|confidence| page.paragraph(confidence, FAINT));
        }
    }

    /// The first `most` of the ways in which rows fail.
    fn weaknesses(&self, page: &mut Page<'_>, most: usize) {
        let findings = findings(&self.rows, &Planning::default());
        for finding in findings.iter().take(most) {
            let row = self.row(finding.modes[0]).expect("findings come from rows");
            page.heading("Fails", &listed_modes(&names(&finding.modes), most.max(ROWS_IN_LIST)));
            let size =
                row.size.clone().map(|usual| self.under_test.size_if_short(row.seeds[0]).unwrap_or(usual));
            let fault = size.map_or(String::new(), |size| {
                format!("{} ({}, {size}). ", row.id.description().sentence.trim_end_matches('.'), row.id)
            });
            page.paragraph(&format!("{fault}{}.", capitalised(&self.failure(row))), BAD);
            if let Some(command) = self.command("explain", row) {
                page.copyable("why", &command);
            }
        }
        let further: usize = findings.iter().skip(most).map(|finding| finding.modes.len()).sum();
        if further > 0 {
            page.paragraph(
                &format!("--full has the reasons for {}.", counted(further as u64, "more failure mode")),
                FAINT,
            );
        }
        self.goal_without_failover().iter().for_each(|advice| page.paragraph(advice, ODD));
    }
}

/// What became of the service while the fault lasted.
const fn course_words(course: ServiceGrade) -> &'static str {
    match course {
        ServiceGrade::Unaffected => "no outage",
        ServiceGrade::ByItself => "recovers",
        ServiceGrade::Degraded => "degraded",
        ServiceGrade::Down => "stays down",
        ServiceGrade::Never => "never\nrecovers",
    }
}

pub(super) fn time(nanos: u64) -> String {
    LONGEST_OUTAGE.text(nanos as f64)
}

pub(super) fn failures(row: &Row) -> String {
    format!("{} of {}", count(row.failed), count(row.runs))
}
