//! The advice for a real system as text, Markdown and HTML.
//!
//! All three are made from one [`Page`] with two sections: what to deploy, and a table of all timers that
//! were tried. Each row of the table is a [`Choice`].

use super::Deployment;
use super::choice::{Choice, SEEDS_NEAR_LIMIT};
use crate::advise::cost::HURRIED;
use crate::advise::timers::text::timeout;
use crate::remedy::rollout::deployable;
use crate::remedy::rollout::text::OWN_IMAGE;
use crate::remedy::timers::costs::{MOST_OPERATIONS, daily};
use crate::remedy::timers::fragility::STALL_TRIALS_PER_SEED;
use crate::remedy::timers::stalls;
use anstyle::Style;
use squall_core::plan::System;
use squall_judges::format::counted;
use squall_render::page::{Block, FAINT, Form, GOOD, Grid, NO_KINDS, ODD, Page, blocks};
use squall_render::times::short_ns;
use squall_render::{html, markdown};

/// Outages are mentioned if they take longer than this many slow failovers.
const LONG_OUTAGES: u64 = 3;

/// Each seed has one trial with a crash, and several with a stall.
const TRIALS_PER_SEED: u64 = 1 + STALL_TRIALS_PER_SEED;

/// The head of the table of choices.
const COLUMNS: [&str; 6] = ["heartbeat", "timeout", "failover", "90 % within", "needless a day", "marks"];

/// The columns that are aligned as numbers.
const NUMBER_COLUMNS: [usize; 4] = [0, 2, 3, 4];

const MARKS_COLUMN: usize = 5;

const LEGEND: &str = "failover: the median time from a leader's crash to the next leader. needless a day: \
                      elections that these stalls cause. The advice allows one a day.";

/// The reason for timers that [are a trade](Deployment::is_trade).
pub(super) const TRADE: &str = "You can trade more needless elections for a faster failover. If your machines \
                                may stall more often than assumed, keep your timers.";

impl Deployment {
    /// The advice as text, for the scenario in this file.
    pub fn render(&self, file: &str, form: &Form<'_>) -> String {
        let mut page = Page::new(form);
        page.title(&self.scenario, file);
        self.fill(&mut page);
        page.text
    }

    /// The advice as Markdown.
    pub fn markdown(&self, file: &str) -> String {
        markdown::page_of(&self.title(file), &self.blocks())
    }

    /// The advice as a self-contained HTML page.
    pub fn html(&self, file: &str) -> String {
        let title = self.title(file);
        html::page(&title, &maud::html! { h1 { (title) } (html::blocks(&self.blocks())) })
    }

    fn title(&self, file: &str) -> String {
        format!("Settings for {}, {file}", self.scenario)
    }

    /// The page as headings, paragraphs and tables, from which Markdown and HTML are made.
    fn blocks(&self) -> Vec<Block> {
        blocks(NO_KINDS, |page| self.fill(page))
    }

    fn fill(&self, page: &mut Page<'_>) {
        self.add_advice(page);
        self.add_choices(page);
    }

    /// Adds the section that says what to deploy, and how.
    fn add_advice(&self, page: &mut Page<'_>) {
        page.heading("Advice", &format!("for all servers of {}", self.system));
        match self.advised() {
            Some(advised) if advised.is_present => page.paragraph(&self.advice_to_keep(advised), GOOD),
            Some(advised) => page.paragraph(&self.advice_to_change(advised), GOOD),
            None => {
                let text = format!(
                    "No timers of {} suit these machines. Fix the stalls or the links first.",
                    self.system
                );
                page.paragraph(&text, ODD);
            }
        }

        if let Some(failures) = self.advised().and_then(|advised| self.about_failures(advised)) {
            page.paragraph(&failures, ODD);
        }

        match &self.assessment {
            Some(assessment) => {
                assessment.fill("", page);
                assessment.threshold_words().iter().for_each(|words| page.paragraph(words, FAINT));
            }
            None if self.has_own_image => page.paragraph(OWN_IMAGE, ODD),
            None => {}
        }
        let is_stated = self.assessment.as_ref().is_some_and(|assessment| assessment.assumption.is_some());
        if let Some(per_day) = self.assumed_stalls_per_day.filter(|_| !is_stated && self.advised().is_some())
        {
            page.paragraph(&stalls::assumption(per_day, Some(self.like)), Style::new());
        }

        if self.adds_pre_vote {
            let text = "Pre-vote shortens the outages of the scenario. All timers below were tried with it, also \
                        your present ones.";
            page.paragraph(text, Style::new());
        }
        for caveat in self.caveats() {
            page.paragraph(&caveat, ODD);
        }
        self.add_hurry(page);
    }

    /// Says so if the budget has left seeds out.
    pub(super) fn add_hurry(&self, page: &mut Page<'_>) {
        if self.is_hurried {
            page.paragraph(HURRIED, FAINT);
        }
    }

    /// A warning if the scenario fails with the `advised` timers, and what makes it pass.
    fn about_failures(&self, advised: &Choice) -> Option<String> {
        let failures = advised.failures.as_ref()?.words();
        if self.present().always_passes {
            return Some(format!(
                "With your timers the scenario passes, but with these it fails in {failures}. If that matters \
                 more to you, keep your timers."
            ));
        }

        // Timers that pass would have been advised, unless they have a drawback or the failure is rare.
        let way_out = match self.choices.iter().rfind(|choice| choice.always_passes && !choice.suits()) {
            Some(cure) => {
                let drawback = match &cure.ruled_out {
                    Some(why) => format!("are ruled out: {why}"),
                    None => format!("cause about {} needless elections a day", daily(cure.needless_per_day)),
                };
                format!(
                    "It passes with timeouts of {}, but those {drawback}. `squall explain` also tries other \
                     remedies.",
                    timeout(cure.setting)
                )
            }
            None => "`squall explain` says why, and tries other remedies.".into(),
        };
        Some(format!("With these timers the scenario fails in {failures}. {way_out}"))
    }

    /// Whether these timers buy a faster failover with elections whose number nobody has measured.
    pub(super) fn is_trade(&self, choice: &Choice) -> bool {
        let present = self.present();
        !self.stalls_are_measured
            && present.ruled_out.is_none()
            && choice.setting.least < present.setting.least
    }

    /// The advice in words, if the present timers stay.
    fn advice_to_keep(&self, present: &Choice) -> String {
        let advice =
            if self.adds_pre_vote { "Keep your timers, and turn pre-vote on" } else { "Keep your settings" };
        format!(
            "{advice}. Failover takes {}, with about {} needless elections a day.",
            short_ns(present.failover_ns),
            daily(present.needless_per_day)
        )
    }

    /// The advice in words, if other timers are advised: why to change.
    fn advice_to_change(&self, advised: &Choice) -> String {
        let present = self.present();
        let reason = if present.ruled_out.is_some() {
            // The reason stands below the table.
            ""
        } else if !present.suits() {
            " to have fewer needless elections"
        } else if present.clearly_fails() && advised.always_passes {
            " to make the scenario pass"
        } else if advised.failover_ns < present.failover_ns {
            " to fail over faster"
        } else {
            " to shorten the outages of the scenario"
        };

        let advice =
            if self.is_trade(advised) { TRADE.into() } else { format!("Change the timers{reason}.") };
        if self.adds_pre_vote { format!("Turn pre-vote on. {advice}") } else { advice }
    }

    /// Warnings about what the advice does not cure or does not cover, a paragraph for each.
    fn caveats(&self) -> Vec<String> {
        let mut caveats = Vec::new();

        // Outages far beyond a failover have a cause that no timers remove.
        if let Some(advised) = self.advised()
            && let Some(outages_ns) = advised.outages_ns
            && outages_ns > LONG_OUTAGES * advised.failover_p90_ns
        {
            caveats.push(format!(
                "The scenario still has {} of downtime per run, far more than one failover. `squall explain` \
                 names their causes.",
                short_ns(outages_ns)
            ));
        }

        let can_turn_pre_vote_on = deployable::pre_vote_value(self.like).is_some();
        if self.lacks_pre_vote && self.predates_pre_vote {
            let text = "Your release has no pre-vote, so a member that was cut off may depose the leader when it \
                        is back. Later releases have it.";
            caveats.push(text.into());
        } else if self.lacks_pre_vote && can_turn_pre_vote_on {
            let text = "Pre-vote is off. This scenario does not need it, but without it a member that was \
                        cut off deposes the leader when it is back.";
            caveats.push(text.into());
        }
        if self.like == System::Consul && !self.lacks_pre_vote {
            let text = "The figures are with pre-vote. Consul before 1.20.2 has none, and fails over more \
                        slowly. For such a release write `pre_vote: false` in the scenario, and add --calm.";
            caveats.push(text.into());
        }

        if self.timers_differ {
            let text = "Members have different timers now. The row marked mixed shows those of the cluster.";
            caveats.push(text.into());
        }
        if self.like == System::Tikv {
            let text = "This is for one region. Shorter ticks cost processor time for each of your regions, \
                        which is not simulated.";
            caveats.push(text.into());
        }
        caveats
    }

    /// Adds the section with the table of all choices, and the notes that explain it.
    fn add_choices(&self, page: &mut Page<'_>) {
        let trials = counted(TRIALS_PER_SEED * self.seeds.max(SEEDS_NEAR_LIMIT), "trial");
        page.heading("The trade", &format!("from up to {trials} for each row"));

        let mut grid = Grid::with_head(COLUMNS).numbers(NUMBER_COLUMNS);
        for choice in &self.choices {
            let row = vec![
                choice.setting.heartbeat.to_string(),
                timeout(choice.setting),
                short_ns(choice.failover_ns),
                short_ns(choice.failover_p90_ns),
                daily(choice.needless_per_day),
                self.marks(choice).join(", "),
            ];
            let style = if choice.is_advised { GOOD } else { ODD };
            grid.push_styled(row, [(MARKS_COLUMN, style)]);
        }
        page.grid(grid);
        page.gap();

        for choice in &self.choices {
            if let Some(why) = &choice.ruled_out {
                page.paragraph(&format!("{} is ruled out: {why}.", timeout(choice.setting)), Style::new());
            }
        }
        page.paragraph(&self.origin_of_stalls(), Style::new());
        let load = format!("In these trials clients make at most {MOST_OPERATIONS} operations in a timeout.");
        let has_failures = self.choices.iter().any(|choice| choice.failures.is_some());
        let fails = if has_failures { " fails: some runs of the scenario do not pass." } else { "" };
        page.paragraph(&format!("{LEGEND}{fails} {load}"), FAINT);
    }

    /// The words in the last column of a choice's row.
    fn marks(&self, choice: &Choice) -> Vec<&'static str> {
        let mut marks = Vec::new();
        if choice.is_present {
            marks.push(if self.timers_differ { "present, mixed" } else { "present" });
        }
        if choice.is_advised {
            marks.push("advised");
        }
        if choice.ruled_out.is_some() {
            marks.push("ruled out");
        }
        if choice.failures.is_some() {
            marks.push("fails");
        }
        marks
    }

    /// Says whether the stalls behind the needless elections are measured or assumed.
    fn origin_of_stalls(&self) -> String {
        // Only measured stalls give an interval.
        match self.present().needless_interval {
            Some(interval) => format!(
                "Measured: {} flushes a day take over a second. With the present timers, slow flushes cause \
                 {} to {} elections a day (95 % interval). Pauses between flushes are not measured.",
                daily(self.stalls_per_day),
                daily(interval.low),
                daily(interval.high)
            ),
            None if self.advised().is_some() => {
                "Half of the assumed stalls pause the process, and half hold up a sync.".into()
            }
            None => format!(
                "{} Half of these stalls pause the process, and half hold up a sync. Give your own number \
                 with --stalls.",
                stalls::assumption_in_words(self.stalls_per_day)
            ),
        }
    }
}
