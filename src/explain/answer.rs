//! Decides what `explain` says about a run: what failed, and the stories that fit on two screens with it.

use super::failures::{self, Failed};
use super::periods::{self, Kind, Period};
use super::proofs::{self, Proofs};
use super::stories::{self, Story};
use crate::render::page::{Form, NO_KINDS, Page};
use crate::scene::Inspection;
use squall_core::collections::{SharedSort, SortedSet};
use squall_core::plan::Plan;
use squall_fuzzer::runner::BrokenRules;
use squall_judges::report::{ExtendedReport, RunVerdict, Suspect};
use std::cmp::Reverse;

/// The lines that failures and stories may take, at 80 columns. The rest of two screens is for what would
/// have helped.
const LINES: usize = 32;

/// Number of failures whose longest period is shown even if there is no room.
const ALWAYS: usize = 2;

/// What the user wants to know about a run.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Question {
    /// The place of the only outage to explain, in the report's list. None for the whole run.
    pub(crate) outage: Option<usize>,
    /// Whether the answer is a JSON document, which leaves nothing out for a reader's sake.
    pub(crate) is_for_programs: bool,
    /// Whether all proofs are made, however many runs they take.
    pub(crate) proves_all: bool,
    /// Number of seeds with which each measure is tried. None leaves that to the cost of a run.
    pub(crate) trials: Option<u64>,
    /// Number of runs at a time.
    pub(crate) threads: usize,
}

/// What is said about a run.
pub(super) struct Answer<'a> {
    pub(super) plan: &'a Plan,
    pub(super) report: &'a ExtendedReport,
    pub(super) broken: &'a BrokenRules,
    pub(super) inspection: &'a Inspection,
    /// Whether the answer is only about the mistake that a random run has found. The outages and refusals
    /// that its many faults cause on the way would hide that mistake from a reader.
    pub(super) is_finding: bool,
    pub(super) failed: Vec<Failed<'a>>,
    /// The stories that are shown, in that order.
    pub(super) stories: Vec<(Story<'a>, Proofs)>,
    /// The outages and slow periods that found no room. The usual first election is not among them.
    pub(super) left_out: Vec<Period<'a>>,
}

impl<'a> Answer<'a> {
    /// The answer about the whole run, or about the outage that the question names.
    pub(super) fn new(
        plan: &'a Plan,
        report: &'a ExtendedReport,
        broken: &'a BrokenRules,
        inspection: &'a Inspection,
        question: Question,
    ) -> Self {
        let periods = periods::all(report);
        let failed = failures::all(plan, report, &periods);

        // Programs get all outages, as for any other run.
        let has_mistake = report.verdict != RunVerdict::Pass && inspection.scene.is_some();
        let is_finding = plan.found.is_some() && has_mistake && !question.is_for_programs;
        let (stories, left_out) = (Vec::new(), Vec::new());
        let mut answer = Self { plan, report, broken, inspection, is_finding, failed, stories, left_out };

        let shown = match question.outage {
            Some(place) => periods.get(place).copied().map(Story::single).into_iter().collect(),
            None => answer.choose(stories::all(plan, &periods)),
        };
        let proofs = proofs::all(plan, report, &shown, question.proves_all);
        answer.stories = shown.into_iter().zip(proofs).collect();
        answer
            .stories
            .sort_shared_by_key(|(story, _)| (story.first().laggard().is_none(), story.first().from));
        answer
    }

    /// Whether the proofs refute this fault for all of these periods that blame it.
    pub(super) fn refutes(&self, fault: &Suspect, periods: &[Period<'_>]) -> bool {
        let is_refuted_for = |period: &Period<'_>| {
            let is_tested = |story: &Story<'_>| story.claim().iter().any(|it| it.id() == period.id());
            self.stories.iter().any(|(story, proofs)| is_tested(story) && proofs.refutes(fault))
        };
        let blames = |period: &&Period<'_>| period.blame.faults().any(|it| it.source == fault.source);
        periods.iter().filter(blames).all(is_refuted_for)
    }

    /// The stories that find room, the most important first: those behind a failure, then the longest.
    fn choose(&mut self, mut all: Vec<Story<'a>>) -> Vec<Story<'a>> {
        if self.is_finding {
            let periods = all.iter().flat_map(Story::periods);
            self.left_out.extend(periods.filter(|period| period.laggard().is_none()));
            return Vec::new();
        }

        let behind: SortedSet<_> = self.failed.iter().flat_map(|it| &it.behind).map(Period::id).collect();
        let worst = self.failed.iter().filter_map(|it| it.behind.iter().max_by_key(|it| it.length()));
        let worst: SortedSet<_> = worst.take(ALWAYS).map(Period::id).collect();
        let has = |story: &Story<'_>, ids: &SortedSet<_>| story.periods().any(|it| ids.contains(&it.id()));
        let is_lag = |story: &Story<'_>| story.first().laggard().is_some();
        all.retain(|it| has(it, &behind) || !it.is_usual_start(self.plan));
        // A lag harms no client, so it is told only if it explains a failure, or if nothing else happened.
        let is_calm = self.failed.is_empty() && self.broken.told.is_empty() && all.iter().all(is_lag);
        all.retain(|it| is_calm || has(it, &behind) || !is_lag(it));
        all.sort_by_cached_key(|it| Reverse((has(it, &worst), has(it, &behind), self.weight(it))));
        let (mut used, mut shown) = (lines(|page| page.failures(self)), Vec::new());
        let mut is_full = false;
        for story in all {
            // Most proofs take two lines.
            let needed = lines(|page| page.story(self, &story, None)) + 2 * story.suspects().len();
            is_full |= used + needed > LINES;
            if !is_full || has(&story, &worst) || shown.is_empty() && self.broken.told.is_empty() {
                used += needed;
                shown.push(story);
            } else if !is_lag(&story) {
                self.left_out.extend(story.periods());
            }
        }
        shown
    }

    /// The time that a story cost, in nanoseconds. A slow period counts by its share of failed operations.
    fn weight(&self, story: &Story<'_>) -> u128 {
        let cost = |period: &Period<'_>| {
            let slow = self.report.slow_periods.get(period.place).filter(|_| period.kind == Kind::Slow);
            let (failed, all) = slow.map_or((1, 1), |it| (it.failed, it.failed + it.done));
            u128::from(period.length().nanos()) * u128::from(failed) / u128::from(all.max(1))
        };
        story.periods().map(cost).sum()
    }
}

/// Number of lines that something takes at 80 columns. The choice of stories does not depend on the terminal.
fn lines(fill: impl FnOnce(&mut Page<'_>)) -> usize {
    let mut page = Page::new(&Form { width: 80, colour: false, kind: NO_KINDS });
    fill(&mut page);
    page.text.lines().count()
}
