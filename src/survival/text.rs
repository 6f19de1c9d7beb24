//! The answer as text, and as blocks for Markdown and HTML.

use super::Answer;
use super::findings::Finding;
use crate::experiment::metric::LONGEST_OUTAGE;
use crate::render::batch::Total;
use crate::render::page::{BAD, Block, Detail, FAINT, Form, GOOD, Grid, NO_KINDS, ODD, Page, blocks};
use crate::render::verdict_words;
use anstyle::Style;
use squall_fuzzer::survival::{Recovery, Row};
use squall_judges::report::format::{counted, percent};
use squall_judges::report::{RunVerdict, with_other};

impl Answer<'_> {
    /// The answer as text.
    pub(crate) fn text(&self, form: &Form<'_>, detail: Detail) -> String {
        let words = self.incomplete.map(|why| verdict_words(self.verdict, Some(why)));
        let last_lines = Total { verdict: self.verdict, ..self.total }.render_as(words.as_deref(), form);
        let text = Page::screen(form, &last_lines, |page, most| {
            let most = if detail == Detail::Screen { most } else { usize::MAX };
            page.title(&self.name(), &self.statement());
            if detail != Detail::Quiet {
                self.table(page, most);
            }
            self.findings.iter().take(most.div_ceil(2)).for_each(|finding| self.finding(finding, page));
            page.more(self.findings.len(), most.div_ceil(2), "finding");
        });
        text + &last_lines
    }

    /// The title and the content of a page.
    pub(crate) fn blocks(&self) -> (String, Vec<Block>) {
        let blocks = blocks(NO_KINDS, |page| {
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
        if self.rows.iter().any(|row| row.is_calm() && row.is_weak()) {
            return "fails without any fault".into();
        }
        let modes = || self.rows.iter().filter(|row| !row.is_calm());
        let survived = modes().filter(|row| row.verdict == RunVerdict::Pass).count();
        let mut text = format!("survives {survived} of {}", counted(modes().count() as u64, "failure mode"));

        // Neither a goal that asks for little nor a short test may sound like a robust cluster.
        let waits = |row: &&Row| {
            row.recovery == Recovery::WhenFaultEnded
                && row.worst_outage_ns > self.subject.schedule.long().nanos() / 2
        };
        let waiting = modes().filter(|row| row.verdict == RunVerdict::Pass).filter(waits).count();
        if waiting > 0 {
            text += &format!(", but in {waiting} of these it is down until the fault ends");
        }
        if self.not_tested.len() > modes().count() {
            text += &format!("; {} are not tested", self.not_tested.len());
        }
        text
    }

    fn name(&self) -> String {
        format!("{}{}", self.scenario, with_other(self.subject.plan.cluster.implementation))
    }

    fn table(&self, page: &mut Page<'_>, most: usize) {
        let head = ["failure", "typical", "worst", "served", "recovers", "failed"];
        let mut grid = Grid::with_head(head).numbers(1..4);
        let (harmless, others): (Vec<&Row>, Vec<&Row>) = self.rows.iter().partition(|row| row.is_harmless());
        for row in others.iter().take(most) {
            let [typical, worst] = [row.typical_outage_ns, row.worst_outage_ns].map(time);
            let cells = vec![
                row.name.clone(),
                typical,
                worst,
                percent(row.served),
                row.recovery.words().into(),
                row.result(),
            ];
            grid.push_styled(cells, row.is_weak().then_some((5, if row.accepted { ODD } else { BAD })));
        }
        if !others.is_empty() {
            page.grid(grid);
        }
        if let Some(worst) = others.iter().skip(most).map(|row| row.worst_outage_ns).max() {
            let rows = counted((others.len() - most) as u64, "more row");
            page.paragraph(&format!("--full has {rows}, whose longest outage is {}.", time(worst)), FAINT);
        }

        let names: Vec<&str> = harmless.iter().filter(|row| !row.is_calm()).map(|row| &*row.name).collect();
        if !names.is_empty() {
            page.paragraph(&format!("No outage, and over 99 % served: {}.", names.join(", ")), GOOD);
        }
        if !self.not_tested.is_empty() {
            page.paragraph(&format!("Not tested: {}.", self.lacks().join("; ")), ODD);
        }
        page.paragraph(&self.method(), FAINT);
        if let Some(command) = self.rows.first().and_then(|row| self.command("run", row)) {
            page.copyable("replay a row", &command);
        }
    }

    /// Each thing that is lacking, after the failures that need it.
    fn lacks(&self) -> Vec<String> {
        let mut left: Vec<_> = self.not_tested.iter().collect();
        let mut clauses = Vec::new();
        while let Some(needs) = left.first().map(|first| &first.needs) {
            let names: Vec<&str> =
                left.extract_if(.., |one| one.needs == *needs).map(|one| &*one.name).collect();
            clauses.push(format!("{} (needs {needs})", names.join(", ")));
        }
        clauses
    }

    /// What the figures mean, and what became of the scenario's own faults and expectations.
    fn method(&self) -> String {
        let subject = self.subject;
        let outage = if subject.plan.clients.is_some() { "outage" } else { "period without a leader" };
        let mut text =
            format!("Times are a run's longest {outage}; faults last up to {}.", subject.schedule.long());
        if subject.own_faults > 0 {
            text += " They replace yours, also in expectations.";
        }
        text += &match &subject.goal.kept[..] {
            [] => " Only safety and recovery are judged.".into(),
            kept => format!(" Goal: safety, recovery, {}.", kept.join(", ")),
        };
        let unlisted = self.total.runs - self.rows.iter().map(|row| row.runs).sum::<u64>();
        if unlisted > 0 {
            text += &format!(" No row has the {} with a fault that fails alone.", counted(unlisted, "pair"));
        }
        if subject.goal.limits_elections() {
            text += " Elections are limited only where the leader has no fault.";
        }
        if !subject.goal.limits_outages() {
            text += " To limit outages, add `Downtime` to `expect`.";
        }
        if !subject.goal.left_out.is_empty() {
            text += &format!(" Left out, as written for other faults: {}.", subject.goal.left_out.join(", "));
        }
        text
    }

    fn finding(&self, finding: &Finding, page: &mut Page<'_>) {
        let row = self.row(&finding.modes[0]).expect("findings come from rows");
        page.heading("Weakness", &finding.modes.join(", "));
        page.paragraph(&format!("{}.", row.failure()), BAD);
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
