//! A [`Recommendation`] in words: what to change in a scenario, and a table of what that does.

use crate::advise::{Advice, Means, Recommendation};
use anstyle::Style;
use squall_experiment::Yardstick;
use squall_experiment::metric::{CLIENT_AVAILABILITY, DOWNTIME, ELECTIONS, LEADERLESS};
use squall_judges::format::{counted, percent};
use squall_render::page::{FAINT, GOOD, Grid, ODD, Page};
use squall_render::times::short_mean;

impl Recommendation {
    /// Adds the recommendation to a page, as a section of its own.
    pub(super) fn fill(&self, page: &mut Page<'_>, advice: &Advice) {
        page.heading(
            "Advice",
            &format!("from {} of the scenario with all its faults", counted(self.runs, "run")),
        );
        self.add_verdict(page);
        advice.assessment.iter().for_each(|assessment| assessment.fill("", page));
        if let Some(failures) = &advice.failures {
            let text = format!(
                "The scenario still fails in {}. `squall explain` says why, and tries other remedies.",
                failures.words()
            );
            page.paragraph(&text, ODD);
        }

        page.gap();
        page.grid(self.table());
        page.gap();

        // A change that makes the scenario pass need not shorten its outages.
        if let Some(change) = &self.change
            && let Some(spared) = change.spared_ns.filter(|spared| spared.low > 0.0)
        {
            let low = short_mean(spared.low);
            let high = short_mean(spared.high);
            page.paragraph(
                &format!("Downtime per run is {low} to {high} shorter (95 % confidence)."),
                Style::new(),
            );
        }
        if let Some((name, why)) = self.against_expectations.first() {
            page.paragraph(&format!("Outages are shorter with {name}, but then more runs fail: {why}."), ODD);
        }
        let mut notes = vec![format!("Tried: {}. `squall explain` tries more.", self.tried.join("; "))];
        notes.extend(advice.yardstick.and_then(Yardstick::threshold_words));
        page.paragraph(&notes.join(" "), FAINT);
        if advice.assessment.as_ref().is_none_or(|assessment| assessment.assumption.is_none()) {
            page.paragraph(&advice.about_stalls(), Style::new());
        }
    }

    /// Adds what to change, or why to keep the present settings.
    fn add_verdict(&self, page: &mut Page<'_>) {
        if let Some(change) = &self.change {
            page.paragraph(&format!("Recommended: {}.", change.with), GOOD);
            page.paragraph(&format!("raft: ({})", change.fields.join(", ")), Style::new());
        } else if self.against_expectations.is_empty() {
            page.paragraph("Keep the present settings: nothing that was tried clearly helps.", GOOD);
        } else {
            page.paragraph(
                "Keep the present settings, or change `expect`: what helps makes more runs fail.",
                ODD,
            );
        }
    }

    /// The figures of the scenario as it stands, and with the change if there is one.
    fn table(&self) -> Grid {
        let unserved = if self.before.served.is_some() { DOWNTIME } else { LEADERLESS };
        let head = ["settings", unserved.name, ELECTIONS.name, CLIENT_AVAILABILITY.name, "failed runs"];
        let mut grid = Grid::with_head(head).numbers(1..head.len());
        match &self.change {
            Some(change) => grid.rows.extend([row("before", self.before), row("after", change.after)]),
            None => grid.rows.push(row("present", self.before)),
        }
        grid
    }
}

fn row(name: &str, means: Means) -> Vec<String> {
    vec![
        name.into(),
        short_mean(means.outages_ns as f64),
        format!("{:.1}", means.elections),
        means.served.map_or("-".into(), percent),
        means.failed.to_string(),
    ]
}
