//! Decides what `explain` says about a run: what failed, and the stories that fit on two screens with it.

use super::evidence::Evidence;
use super::failure_text::show_failures;
use super::failures::{self, Failed};
use super::periods::{self, Kind, Period};
use super::proofs::{self, Proofs};
use super::stories::{self, Story};
use super::story_text::show_story;
use super::words;
use squall_core::collections::{SharedSort, SortedSet};
use squall_core::plan::Plan;
use squall_experiment::Budget;
use squall_judges::RunVerdict;
use squall_render::page::{Form, NO_KINDS, Page};
use squall_report::Report;
use std::cmp::Reverse;

/// The lines that failures and stories may take, at 80 columns. The rest of two screens is for what would
/// have helped.
const LINES: usize = 32;

/// The lines that most proofs take.
const LINES_OF_PROOF: usize = 2;

/// Number of failures whose longest period is shown even if there is no room.
const ALWAYS: usize = 2;

/// What the user wants to know about a run.
#[derive(Clone, Copy, Debug)]
pub struct Question {
    /// The place of the only outage to explain, in the report's list. None for the whole run.
    pub outage: Option<usize>,
    /// Whether the answer is a JSON document, which leaves nothing out for a reader's sake.
    pub is_for_programs: bool,
    /// Whether all proofs are made, however many runs they take.
    pub proves_all: bool,
    /// Number of seeds with which each measure is tried. None leaves that to the cost of a run.
    pub trials: Option<u64>,
    /// Number of runs at a time.
    pub threads: usize,
}

/// What is said about a run.
pub(super) struct Answer<'a> {
    pub(super) plan: &'a Plan,
    pub(super) report: &'a Report,
    pub(super) evidence: &'a Evidence,
    /// Whether the answer is only about the mistake that a random run has found. The outages and refusals
    /// that its many faults cause on the way would hide that mistake from a reader.
    pub(super) is_finding: bool,
    pub(super) failed: Vec<Failed<'a>>,
    /// The stories that are shown. They are in order of importance until they are proved.
    pub(super) stories: Vec<(Story<'a>, Proofs)>,
    /// The outages and slow periods that found no room. The usual first election is not among them.
    pub(super) left_out: Vec<Period<'a>>,
}

impl<'a> Answer<'a> {
    /// What the run itself shows: about all of it, or about the outage that the question names.
    pub(super) fn new(
        plan: &'a Plan,
        report: &'a Report,
        evidence: &'a Evidence,
        question: Question,
    ) -> Self {
        let periods = periods::all(report);
        let failed = failures::all(plan, report, &periods);

        // Programs get all outages, as for any other run.
        let has_mistake = report.verdict != RunVerdict::Pass && evidence.inspection.scene.is_some();
        let is_finding = plan.found.is_some() && has_mistake && !question.is_for_programs;
        let mut answer =
            Self { plan, report, evidence, is_finding, failed, stories: Vec::new(), left_out: Vec::new() };

        let shown = match question.outage {
            Some(place) => periods.get(place).copied().map(Story::single).into_iter().collect(),
            None => answer.choose(stories::all(plan, &periods)),
        };
        for story in shown {
            let proofs = Proofs::none(&story);
            answer.stories.push((story, proofs));
        }
        answer
    }

    /// Proves the blame of the stories, and puts them in the order in which they are printed. If proofs are
    /// slow, `hint` gets a first answer before them.
    pub(super) fn prove(&mut self, budget: &Budget, hint: &dyn Fn(&str)) {
        let shown: Vec<Story<'a>> = self.stories.drain(..).map(|(story, _)| story).collect();
        if proofs::are_slow(budget)
            && let Some(line) = shown.first().and_then(first_answer)
        {
            hint(&line);
        }

        let proofs = proofs::all(self.plan, self.report, &shown, budget);
        self.stories = shown.into_iter().zip(proofs).collect();

        // Lags come first, and then all else in order of time.
        self.stories.sort_shared_by_key(|(story, _)| (story.first().laggard().is_none(), story.first().from));
    }

    /// The stories that find room, the most important first: those behind a failure, then the longest.
    fn choose(&mut self, mut all: Vec<Story<'a>>) -> Vec<Story<'a>> {
        if self.is_finding {
            let periods = all.iter().flat_map(Story::periods);
            self.left_out.extend(periods.filter(|period| period.laggard().is_none()));
            return Vec::new();
        }

        // The periods behind any failure, and the longest one behind each of the first failures.
        let behind: Ids = self.failed.iter().flat_map(|failed| &failed.behind).map(Period::id).collect();
        let longest =
            |failed: &Failed<'_>| Some(failed.behind.iter().max_by_key(|period| period.length())?.id());
        let worst: Ids = self.failed.iter().filter_map(longest).take(ALWAYS).collect();

        // Every run begins with an election. A lag harms no client, so it is told only if it explains a
        // failure, or if nothing else happened.
        all.retain(|story| has_any(story, &behind) || !story.is_usual_start(self.plan));
        let is_calm =
            self.failed.is_empty() && self.evidence.broken.told.is_empty() && all.iter().all(is_lag);
        all.retain(|story| is_calm || has_any(story, &behind) || !is_lag(story));

        all.sort_by_cached_key(|story| {
            Reverse((has_any(story, &worst), has_any(story, &behind), self.weight(story)))
        });
        self.fit(all, &worst)
    }

    /// Takes stories in this order until the room is used up, and notes the rest as left out. The stories of
    /// the `worst` periods are always taken.
    fn fit(&mut self, all: Vec<Story<'a>>, worst: &Ids) -> Vec<Story<'a>> {
        let mut used = lines(|page| show_failures(page, self));
        let mut shown = Vec::new();
        let mut is_full = false;

        for story in all {
            let needed =
                lines(|page| show_story(page, self, &story, None)) + LINES_OF_PROOF * story.suspects().len();
            is_full |= used + needed > LINES;

            let would_say_nothing = shown.is_empty() && self.evidence.broken.told.is_empty();
            if !is_full || has_any(&story, worst) || would_say_nothing {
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
            let (failed, all) = slow.map_or((1, 1), |slow| (slow.failed, slow.failed + slow.done));
            u128::from(period.length().nanos()) * u128::from(failed) / u128::from(all.max(1))
        };
        story.periods().map(cost).sum()
    }
}

/// The reason that the run itself gives for a story, which the proofs may still correct.
fn first_answer(story: &Story<'_>) -> Option<String> {
    let why = story.main().why?;
    Some(format!("first answer for {}, not yet proved: {why}", words::periods(story.longest())))
}

/// Some periods, by their ids.
type Ids = SortedSet<(Kind, usize)>;

fn has_any(story: &Story<'_>, ids: &Ids) -> bool {
    story.periods().any(|period| ids.contains(&period.id()))
}

fn is_lag(story: &Story<'_>) -> bool {
    story.first().laggard().is_some()
}

/// Number of lines that something takes at 80 columns. The choice of stories does not depend on the terminal.
fn lines(fill: impl FnOnce(&mut Page<'_>)) -> usize {
    let mut page = Page::new(&Form { width: 80, colour: false, kind: NO_KINDS });
    fill(&mut page);
    page.text.lines().count()
}
