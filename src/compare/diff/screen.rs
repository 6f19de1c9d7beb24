//! The changes on one screen: the outcome, and only the figures that clearly changed.

use super::compare::Difference;
use super::scenario::{OfScenario, Parameter};
use super::text::{
    show_openings, show_outcome, show_parameters_changed, show_scenario_heading, show_tolerance,
    show_versions,
};
use super::values::ruling_word;
use anstyle::Style;
use squall_experiment::{Change, Ruling};
use squall_judges::format::counted;
use squall_render::page::{BAD, FAINT, Form, Grid, ODD, Page};

impl Difference {
    pub(crate) fn screen(&self, [old, new]: [&str; 2], form: &Form<'_>) -> String {
        let mut last = Page::new(form);
        show_tolerance(&mut last, self);
        show_outcome(&mut last, self);

        let has_regressed = |one: &OfScenario| {
            one.verdicts.iter().any(|turn| turn.regressed)
                || one.changes.iter().any(|change| change.values.regressed)
        };
        let mut scenarios: Vec<&OfScenario> = self.scenarios.iter().collect();
        scenarios.sort_by_key(|one| (!has_regressed(one), one.is_nothing()));

        let text = Page::screen(form, &last.text, |page, most| {
            let words = self.words();
            let (answer, _) = words.split_once("; ").unwrap_or((&words, ""));
            page.title(answer, &format!("{old} -> {new}"));
            let few = most.div_ceil(5).min(3);
            show_openings(page, self, few);
            show_versions(page, self);

            self.regressions.iter().take(few).for_each(|regression| page.paragraph(regression, BAD));
            page.more(self.regressions.len(), few, "regression");
            self.unpaired
                .iter()
                .take(few)
                .for_each(|what| page.paragraph(&format!("not compared: {what}"), ODD));
            page.more(self.unpaired.len(), few, "unpaired scenario");

            for scenario in scenarios.iter().take(most) {
                scenario.fill(page, most);
            }
            page.more(scenarios.len(), most, "scenario");
            self.study.iter().for_each(|study| study.fill_briefly(page, most));
            page.paragraph("--full has all figures, with intervals and definitions.", FAINT);
        });
        format!("{text}\n{}", last.text)
    }
}

impl OfScenario {
    fn fill(&self, page: &mut Page<'_>, most: usize) {
        show_scenario_heading(page, self);
        if self.is_nothing() {
            return;
        }

        show_parameters_changed(
            page,
            &Vec::from_iter(self.parameters.iter().take(most / 4).map(changed_clauses)),
        );
        for turn in self.verdicts.iter().chain(&self.judged).take(most.div_ceil(3)) {
            let (on, runs) = (turn.on.as_deref().unwrap_or("verdict"), counted(turn.runs, "run"));
            let seed = turn.seeds.first().map_or(String::new(), |seed| format!(", first with seed {seed}"));
            page.paragraph(&format!("{on}: {} -> {} in {runs}{seed}", turn.old, turn.new), ODD);
        }

        let is_telling = |change: &&Change| {
            (change.shows() || change.values.regressed)
                && matches!(
                    change.values.ruling,
                    Ruling::Better | Ruling::Worse | Ruling::Changed | Ruling::TooFew
                )
        };
        let mut telling: Vec<&Change> = self.changes.iter().filter(is_telling).collect();
        if telling.is_empty() {
            return page.paragraph("No figure clearly changed.", Style::new());
        }
        telling.sort_by_key(|change| (!change.values.regressed, change.values.ruling != Ruling::Worse));

        let mut grid = Grid::with_head(["mean", "old", "new", "change"]).numbers([1, 2]);
        for Change { metric, values } in telling.iter().take(most) {
            let (word, style) = ruling_word(values);
            grid.push_styled(
                vec![metric.label(), metric.text(values.old), metric.text(values.new), word.into()],
                [(3, style)],
            );
        }
        let is_judged = telling.iter().any(|change| change.values.ruling != Ruling::TooFew);
        page.grid(if is_judged { grid } else { grid.without(&[3]) });
        page.more(telling.len(), most, "figure");
        page.yardstick(self.yardstick);
    }
}

/// A parameter without the clauses that are the same before and after.
fn changed_clauses(parameter: &Parameter) -> Parameter {
    let [old, new] = [&parameter.old, &parameter.new].map(|text| {
        Vec::from_iter(text.iter().flat_map(|text| text.split("; ")).flat_map(|part| part.split(", ")))
    });
    let only_in = |own: &[&str], other: &[&str]| {
        let clauses = Vec::from_iter(own.iter().copied().filter(|clause| !other.contains(clause)));
        if clauses.is_empty() { "without that".into() } else { clauses.join(", ") }
    };
    Parameter { name: parameter.name.clone(), old: Some(only_in(&old, &new)), new: Some(only_in(&new, &old)) }
}
