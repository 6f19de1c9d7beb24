//! The answer as text, and as blocks for Markdown and HTML.

use super::Answer;
use super::findings::Finding;
use super::notes::label;
use crate::experiment::metric::LONGEST_OUTAGE;
use crate::render::batch::Total;
use crate::render::page::{BAD, Block, Detail, FAINT, Form, GOOD, Grid, NO_KINDS, ODD, Page, blocks};
use crate::render::verdict_words;
use anstyle::Style;
use squall_fuzzer::survival::Row;
use squall_judges::report::format::{count, counted, percent};
use squall_judges::report::{RunVerdict, with_other};

impl Answer<'_> {
    /// The answer as text.
    pub(crate) fn text(&self, form: &Form<'_>, detail: Detail) -> String {
        let words = self.incomplete.map(|why| verdict_words(self.verdict, Some(why)));
        let last_lines = Total { verdict: self.verdict, ..self.total }.render_as(words.as_deref(), form);
        let text = Page::screen(form, &last_lines, |page, most| {
            let most = if detail == Detail::Screen { most } else { usize::MAX };
            page.title(&self.name(), &self.statement());
            self.layout(page);
            if detail == Detail::Quiet {
                self.worst_group().iter().for_each(|group| page.paragraph(group, Style::new()));
                self.limits(page);
            } else {
                self.table(page, most);
            }

            // A finding takes the room of several rows.
            let few = most.div_ceil(10);
            self.findings.iter().take(few).for_each(|finding| self.finding(finding, page));
            page.more(self.findings.len(), few, "finding");
        });
        text + &last_lines
    }

    /// The title and the content of a page.
    pub(crate) fn blocks(&self) -> (String, Vec<Block>) {
        let blocks = blocks(NO_KINDS, |page| {
            self.layout(page);
            self.table(page, usize::MAX);
            self.findings.iter().for_each(|finding| self.finding(finding, page));
            page.paragraph(
                &format!("Verdict: {}.", verdict_words(self.verdict, self.incomplete)),
                Style::new(),
            );
        });
        (format!("{}: {}", self.name(), self.statement()), blocks)
    }

    /// The result in a few words.
    pub(crate) fn statement(&self) -> String {
        if self.rows.iter().any(Row::fails_without_fault) {
            return "fails without any fault".into();
        }
        let modes = || self.rows.iter().filter(|row| !row.is_calm() && !row.only_informs());
        let survived = modes().filter(|row| row.verdict == RunVerdict::Pass).count();
        let mut text = format!("survives {survived} of {}", counted(modes().count() as u64, "failure mode"));

        // Neither a goal that asks for little nor a short test may sound like a robust cluster.
        let degraded = modes().filter(|row| row.is_degraded()).count();
        if degraded > 0 {
            text += &format!(", {degraded} of them degraded");
        }
        let accepted = self.rows.iter().filter(|row| row.accepted).count();
        if accepted > 0 {
            text += &format!("; {} accepted", counted(accepted as u64, "failing row"));
        }
        if self.rows.iter().any(|row| row.cold_start) {
            text += "; its cold start misses the goal";
        }
        if self.not_tested.len() > modes().count() {
            text += &format!("; {} are not tested", self.not_tested.len());
        }
        text
    }

    fn name(&self) -> String {
        format!("{}{}", self.scenario, with_other(self.subject.plan.cluster.implementation))
    }

    fn layout(&self, page: &mut Page<'_>) {
        let style = if self.subject.weaknesses_of_layout().next().is_some() { BAD } else { Style::new() };
        page.paragraph(&format!("Layout: {}", self.subject.layout.words()), style);
    }

    fn table(&self, page: &mut Page<'_>, most: usize) {
        let (harmless, others): (Vec<&Row>, Vec<&Row>) = self.rows.iter().partition(|row| row.is_harmless());
        let (shown, hidden) = others.split_at(others.len().min(most));
        if !shown.is_empty() {
            page.grid(self.grid(shown));
        }
        if !hidden.is_empty() {
            let failing = hidden.iter().filter(|row| row.is_weak()).count();
            let degraded = hidden.iter().filter(|row| row.is_degraded()).count();
            let rows = counted(hidden.len() as u64, "more row");
            page.paragraph(&format!("--full has {rows}: {failing} failing, {degraded} degraded."), FAINT);
        }

        // Neither the names of harmless rows nor the method may take the room of other rows.
        let has_room = most > others.len();
        let names: Vec<String> = harmless.into_iter().filter(|row| !row.is_calm()).map(label).collect();
        if !names.is_empty() {
            let names = if has_room { names.join(", ") } else { counted(names.len() as u64, "further row") };
            page.paragraph(&format!("No outage, and over 99 % served: {names}."), GOOD);
        }

        let few = most.div_ceil(4);
        for note in
            [self.worst_group(), self.repeated_elections(few), self.sequential_caller(few), self.allowance()]
                .iter()
                .flatten()
        {
            page.paragraph(note, Style::new());
        }
        self.assumption().iter().for_each(|assumption| page.paragraph(assumption, ODD));
        self.limits(page);
        self.remarks_on_goal().iter().for_each(|remark| page.paragraph(remark, FAINT));
        if has_room {
            page.paragraph(&self.method(), FAINT);
        }
        if let Some(command) = self.rows.first().and_then(|row| self.command("run", row)) {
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
            let impact = row.shown();
            let mut cells =
                vec![label(row), time(impact.worst_outage_ns), percent(impact.served), time(impact.cost_ns)];
            match self.error_budget {
                None => cells.insert(1, time(impact.typical_outage_ns)),
                Some(_) => cells.push(impact.allowed_in_30_days.map_or("-".into(), count)),
            }
            cells.extend([impact.course.words().into(), row.result()]);

            let weak = row.is_weak().then_some((6, if row.fails_the_table() { BAD } else { ODD }));
            grid.push_styled(cells, weak.or(row.is_degraded().then_some((5, ODD))));
        }
        grid
    }

    /// What a pass does not show.
    fn limits(&self, page: &mut Page<'_>) {
        if !self.not_tested.is_empty() {
            page.paragraph(&format!("Not tested: {}.", self.lacks().join("; ")), ODD);
        }
        self.confidence().iter().for_each(|confidence| page.paragraph(confidence, FAINT));
    }

    fn finding(&self, finding: &Finding, page: &mut Page<'_>) {
        let row = self.row(&finding.modes[0]).expect("findings come from rows");
        page.heading("Weakness", &finding.modes.join(", "));
        page.paragraph(&format!("{}.", self.failure(row)), BAD);
        match &finding.remedy {
            Some(cure) => {
                let others = match &cure.breaks[..] {
                    [] => "No other row fails because of it".into(),
                    broken => format!("But then these fail: {}", broken.join(", ")),
                };
                let base = match &cure.on_top_of[..] {
                    [] => String::new(),
                    earlier => format!(", together with {}", earlier.join(" and ")),
                };
                let or: String = cure.alternatives.iter().map(|other| format!(" Or: {other}.")).collect();
                page.paragraph(
                    &format!("Remedy: {}{base}. Cost: {}. {others}.{or}", cure.with, cure.cost),
                    GOOD,
                );
            }
            None if finding.searched => page.paragraph("No setting that was tried removes it.", ODD),
            None if self.incomplete.is_some() => {
                page.paragraph("The search for a remedy did not finish.", ODD)
            }
            None => {}
        }

        if let Some(command) = self.command("explain", row) {
            page.copyable("why", &command);
        }
        if let Some(file) = finding.remedy.as_ref().and_then(|cure| cure.file.as_ref()) {
            page.copyable("fixed", file);
        }
    }
}

pub(super) fn time(nanos: u64) -> String {
    LONGEST_OUTAGE.text(nanos as f64)
}
