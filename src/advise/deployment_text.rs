//! The advice for a real system as text, Markdown and HTML.

use super::deployment::{Choice, Deployment};
use super::stalls;
use super::text::{rate, timeout};
use crate::report::format::counted;
use crate::report::page::{Block, FAINT, Form, GOOD, Grid, NO_KINDS, ODD, Page, blocks};
use crate::report::times::short_ns;
use crate::report::{html, markdown};
use anstyle::Style;
use squall_core::plan::System;

impl Deployment {
    /// The advice as text, for the scenario in this file.
    pub(crate) fn render(&self, file: &str, form: &Form<'_>) -> String {
        let mut page = Page::new(form);
        page.title(&self.scenario, file);
        self.fill(&mut page);
        page.text
    }

    pub(crate) fn markdown(&self, file: &str) -> String {
        markdown::page_of(&self.title(file), &self.blocks())
    }

    pub(crate) fn html(&self, file: &str) -> String {
        let title = self.title(file);
        html::page(&title, &maud::html! { h1 { (title) } (html::blocks(&self.blocks())) })
    }

    fn title(&self, file: &str) -> String {
        format!("Settings for {}, {file}", self.scenario)
    }

    fn blocks(&self) -> Vec<Block> {
        blocks(NO_KINDS, |page| self.fill(page))
    }

    fn fill(&self, page: &mut Page<'_>) {
        page.heading("Advice", &format!("for all servers of {}", self.system));
        let (verdict, style) = self.verdict();
        page.paragraph(&verdict, style);
        self.settings.iter().for_each(|line| page.paragraph(line, Style::new().bold()));
        if self.adds_pre_vote {
            page.paragraph(
                "Pre-vote shortens the outages of the scenario. All figures below are with it.",
                Style::new(),
            );
        }
        if self.system == System::Tikv.name() {
            page.paragraph("This is for one region. Shorter ticks cost processor time for each of your regions, which is not simulated.", ODD);
        }
        page.heading("The trade", &format!("from {} for each row", counted(5 * self.seeds, "trial")));
        let head = ["heartbeat", "timeout", "failover", "90 % within", "needless a day", "marks"];
        let mut grid = Grid::with_head(head).numbers([0, 2, 3, 4]);
        for it in &self.choices {
            let marks = [
                (it.is_present, "present"),
                (it.is_advised, "advised"),
                (it.ruled_out.is_some(), "ruled out"),
            ];
            let marks: Vec<&str> = marks.into_iter().filter_map(|(is, mark)| is.then_some(mark)).collect();
            let (failover, slow) = (short_ns(it.failover_ns), short_ns(it.failover_p90_ns));
            let row = [
                it.setting.heartbeat.to_string(),
                timeout(it.setting),
                failover,
                slow,
                needless(it),
                marks.join(", "),
            ];
            grid.push_styled(row.into(), [(5, if it.is_advised { GOOD } else { ODD })]);
        }
        page.grid(grid);
        page.gap();
        for (it, why) in self.choices.iter().filter_map(|it| Some((it, it.ruled_out.as_ref()?))) {
            page.paragraph(&format!("{} is ruled out: {why}.", timeout(it.setting)), Style::new());
        }
        let assumed = stalls::assumed(self.stalls_per_day)
            + " Half of these stalls pause the process, and half hold up a sync. Give your own number with --stalls.";
        page.paragraph(&assumed, Style::new());
        page.paragraph(
            "failover: the median time from a leader's crash to the next leader. needless a day: elections that these stalls cause. \
             The advice allows one a day.",
            FAINT,
        );
    }

    /// The advice in a few sentences.
    fn verdict(&self) -> (String, Style) {
        let present = self.choices.iter().find(|it| it.is_present).expect("the present timers are tried");
        let Some(advised) = self.choices.iter().find(|it| it.is_advised) else {
            return (
                format!(
                    "No timers of {} suit these machines. Mend the stalls or the links first.",
                    self.system
                ),
                ODD,
            );
        };
        let (failover, elections) = (short_ns(advised.failover_ns), needless(advised));
        if advised.is_present {
            let kept = if self.adds_pre_vote {
                "Keep your timers, and turn pre-vote on"
            } else {
                "Keep your settings"
            };
            return (
                format!(
                    "{kept}. Failover takes {failover}, with about {elections} needless elections a day."
                ),
                GOOD,
            );
        }
        let reason = match present.ruled_out {
            Some(_) => "",
            None if !present.suits() => " to have fewer needless elections",
            None if advised.failover_ns < present.failover_ns => " to fail over faster",
            None => " to shorten the outages of the scenario",
        };
        let (before, elections_before) = (short_ns(present.failover_ns), needless(present));
        let text = format!(
            "Change the timers{reason}. Failover then takes {failover} instead of {before}, with about {elections} needless elections a day \
             instead of {elections_before}."
        );
        (text, GOOD)
    }
}

/// The needless elections a day, no more exactly than an assumption allows.
fn needless(choice: &Choice) -> String {
    match choice.needless_per_day {
        few if few > 0.0 && few < 0.01 => "<0.01".into(),
        some if (0.1..10.0).contains(&some) => format!("{some:.1}"),
        other => rate(other),
    }
}
