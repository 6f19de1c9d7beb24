//! Chooses the next plan of a hunt from what earlier runs reached.
//!
//! A run is valuable if its [situations](super::situations) are rare and it took few events. The best runs
//! are kept, and their [recipes](super::recipe) are varied. Variations reach many of the same situations,
//! which makes these common, so the hunt moves on by itself.
//!
//! The profiles of a mixture share events, not runs, so that one with long runs does not starve the others.
//!
//! The learner sees neither the software nor its planted bug, and measures cost in events, never by a clock.

use super::recipe::Recipe;
use super::situations::{IDS, Situation, Situations, VERY_CLOSE};
use crate::draw::plan::{choose, complete, unsupported};
use crate::shrink::resolve::Resolver;
use crate::shrink::signature::Failure;
use squall_core::collections::SharedSort;
use squall_core::plan::{Plan, Profile};
use squall_core::rng::{Stream, below};
use squall_core::time::Duration;
use squall_judges::report::Report;
use squall_language::adapters::Unexpressed;

/// The usual number of consecutive seeds whose runs learn from each other.
pub const SERIES: u64 = 1000;

/// The cost of drawing and judging a run, in events.
const RUN_EVENTS: u64 = 1_000;

/// No run is charged more events: a storm of messages may be the first sign of a bug.
const MOST_EVENTS: u64 = 30_000;

/// A run with this many new situations is charged half of its events.
const NEWS: u64 = 8;

/// Number of runs that are kept for each profile of a mixture.
const KEPT: usize = 12;

/// Number of variations that halve the worth of a run.
const HALVED_AFTER: u64 = 4;

/// Number of runs of a profile before any is varied.
const FIRST_RUNS: u64 = 6;

/// The least share of runs that build on no other.
const FRESH_PERCENT: u64 = 15;

/// The share of variations that branch off a run. It is small, because nothing new happens before the branch.
const BRANCH_PERCENT: u64 = 10;

/// Number of runs with watchful clients that follow a very close call.
const FOLLOW_UPS: u64 = 6;

/// At most this many of [`SERIES`] runs are follow-ups, in case a software has such calls all the time.
const MOST_FOLLOW_UPS: u64 = SERIES / 10;

/// The share of all runs, in the unit of [`Part::share`].
const ALL: u128 = 1 << 32;

/// How a hunt chooses its plans.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Strategy {
    /// Each plan is drawn on its own.
    #[default]
    Blind,
    /// Plans whose runs reached rare situations are varied. Runs end once the cluster has recovered.
    Learning,
}

/// What a hunt has learned.
pub(crate) struct Learner {
    parts: Vec<Part>,
    /// The latest run that was harmless by luck only, and the number of its follow-ups so far.
    suspect: Option<(Choice, u64)>,
    /// Number of follow-ups of all such runs.
    follow_ups: u64,
}

/// One profile of a mixture.
struct Part {
    profile: Profile,
    /// Its share of the runs of a blind hunt, in parts of 2^32; above 0.
    share: u64,
    runs: u64,
    /// The cost that was charged for its runs.
    events: u64,
    /// How much each situation was visited.
    visits: Vec<u32>,
    kept: Vec<Kept>,
}

/// A run that is worth varying.
struct Kept {
    recipe: Recipe,
    reached: Vec<Situation>,
    faults: Resolver,
    /// Its cost.
    events: u64,
    /// Number of variations made of it.
    varied: u64,
    /// Its worth after the last run.
    worth: u64,
}

/// The origin of a plan. The hunt passes it back to the learner after the run.
pub(crate) struct Choice {
    part: usize,
    recipe: Recipe,
}

impl Learner {
    pub(crate) fn new(profile: &Profile) -> Self {
        let mut learner = Self { parts: Vec::new(), suspect: None, follow_ups: 0 };
        learner.add(profile, ALL);
        learner.parts.iter_mut().for_each(|part| part.profile.implementation = profile.implementation);
        learner
    }

    fn add(&mut self, profile: &Profile, share: u128) {
        let mut own = share;
        for (rate, other) in &profile.mixture {
            let part = (share * rate.parts()).div_ceil(1 << 64).min(own);
            self.add(other, part);
            own -= part;
        }
        if own > 0 {
            let profile = Profile { mixture: Vec::new(), ..profile.clone() };
            self.parts.push(Part {
                profile,
                share: own as u64,
                runs: 0,
                events: 0,
                visits: vec![0; IDS],
                kept: Vec::new(),
            });
        }
    }

    /// The next plan, and what was left out of it because the implementation does not support it.
    pub(crate) fn choose(&mut self, seed: u64) -> (Choice, Plan, Vec<Unexpressed>) {
        if seed.is_multiple_of(SERIES) {
            self.follow_ups = 0;
        }
        if let Some(choice) = self.follow_up(seed) {
            let (plan, left_out) = self.parts[choice.part].plan(&choice.recipe, seed);
            return (choice, plan, left_out);
        }
        // Small parts get more than their share, because they find what the others can't.
        let due = |part: &Part| ((part.events + 2 * RUN_EVENTS) << 16) / part.share.isqrt();
        let parts = self.parts.iter_mut().enumerate();
        let (place, part) = parts.min_by_key(|(_, part)| due(part)).expect("shares add up to all");
        let stream = &mut Stream::new(seed, "learner", 0, 0);
        loop {
            let recipe = part.next_recipe(seed, stream);
            let (plan, left_out) = part.plan(&recipe, seed);
            // Overload costs many events and mostly harms liveness, so it is seldom worth a run that owes
            // none.
            let is_wasteful = plan.cluster.cpu.costs() && plan.expectations.is_empty();
            if !is_wasteful || below(stream.word(), 10) == 0 {
                return (Choice { part: place, recipe }, plan, left_out);
            }
        }
    }

    /// A variation of the suspect run in which clients are likelier to notice harm, if one is due.
    fn follow_up(&mut self, seed: u64) -> Option<Choice> {
        let (suspect, made) = self.suspect.as_mut()?;
        if *made == FOLLOW_UPS || self.follow_ups == MOST_FOLLOW_UPS {
            self.suspect = None;
            return None;
        }
        *made += 1;
        self.follow_ups += 1;
        Some(Choice { part: suspect.part, recipe: suspect.recipe.watched(seed) })
    }

    /// Learns from the run of a choice: from its situations, its faults and its report.
    pub(crate) fn learn(
        &mut self,
        Choice { part: place, recipe }: Choice,
        situations: Situations,
        faults: Resolver,
        report: &Report,
    ) {
        let part = &mut self.parts[place];
        let (reached, events) = (situations.into_reached(), report.events.min(MOST_EVENTS) + RUN_EVENTS);
        part.runs += 1;
        for situation in &reached {
            part.visits[usize::from(situation.id)] += visits(situation);
        }
        // A part that reaches rare situations gets its next turn sooner.
        let news: u64 = reached.iter().map(|situation| rarity(situation, &part.visits)).sum();
        part.events += events * NEWS / (NEWS + (news >> 16)).min(8 * NEWS);
        // Variations of a failure would mostly find it again.
        if Failure::of(report).is_some() {
            self.suspect = None;
        } else {
            let is_follow_up = self.suspect.as_ref().is_some_and(|(_, made)| *made > 0);
            if !is_follow_up && reached.iter().any(|situation| situation.weight == VERY_CLOSE) {
                self.suspect = Some((Choice { part: place, recipe: recipe.clone() }, 0));
            }
            part.kept.push(Kept { recipe, reached, faults, events, varied: 0, worth: 0 });
        }
        for kept in &mut part.kept {
            let rarity: u64 = kept.reached.iter().map(|situation| rarity(situation, &part.visits)).sum();
            kept.worth = (rarity << 16) / kept.events / (HALVED_AFTER + kept.varied);
        }
        part.kept.sort_shared_by_key(|kept| std::cmp::Reverse(kept.worth));
        part.kept.truncate(KEPT);
    }
}

impl Part {
    /// The plan of a recipe, and what was left out of it.
    fn plan(&self, recipe: &Recipe, seed: u64) -> (Plan, Vec<Unexpressed>) {
        let about = format!("Learned from the profile {} with seed {seed}.", self.profile.name);
        let plan = Plan { about, ..recipe.plan(&self.profile) };
        let left_out = unsupported(&plan);
        (complete(plan), left_out)
    }

    fn next_recipe(&mut self, seed: u64, stream: &mut Stream) -> Recipe {
        let fresh = Recipe::new(seed, stream);
        let parents =
            stream.words().map(|word| choose(word, self.kept.iter().map(|kept| kept.worth).enumerate()));
        let [Some(parent), Some(other)] = parents else { return fresh };
        // At first there is little to build on.
        if below(stream.word(), self.runs) < FIRST_RUNS || below(stream.word(), 100) < FRESH_PERCENT {
            return fresh;
        }
        self.kept[parent].varied += 1;
        let parent = &self.kept[parent];
        if below(stream.word(), 100) < BRANCH_PERCENT
            && let Some(recipe) = self.branch(parent, stream)
        {
            return recipe;
        }
        match below(stream.word(), 3) {
            0 => parent.recipe.joined(&self.kept[other].recipe, 2, seed, stream),
            1 => parent.recipe.joined(&fresh, 4, seed, stream),
            _ => parent.recipe.joined(&fresh, 12, seed, stream),
        }
    }

    /// A recipe that repeats a run up to a rare situation and goes another way there; `None` if no fault can
    /// do that.
    fn branch(&self, parent: &Kept, stream: &mut Stream) -> Option<Recipe> {
        if self.profile.storms.is_empty() {
            return None;
        }
        if below(stream.word(), 4) == 0
            && let Some(recipe) = parent.recipe.adjusted(stream)
        {
            return Some(recipe);
        }
        let settles = parent.recipe.settles(&self.profile);
        let in_time = parent.reached.iter().filter(|situation| situation.time < settles);
        let situation = choose(stream.word(), in_time.map(|it| (*it, rarity(it, &self.visits))))?;
        if below(stream.word(), 2) == 0 {
            return Some(parent.recipe.aimed_at(situation, stream));
        }
        // A little later each time, since branches at the same time would have the same luck.
        let later = below(stream.word(), settles.since(situation.time).nanos().min(1_000_000));
        Some(parent.recipe.branched(
            situation.time + Duration::from_nanos(later),
            &parent.faults,
            &self.profile,
        ))
    }
}

/// How much a run visited a situation: only the first repetitions count.
fn visits(situation: &Situation) -> u32 {
    u32::from(situation.count).min(32)
}

/// A run's share of all visits of a situation, in parts of 2^16, times its weight.
fn rarity(situation: &Situation, all: &[u32]) -> u64 {
    u64::from((visits(situation) << 16) / all[usize::from(situation.id)]) * u64::from(situation.weight)
}
