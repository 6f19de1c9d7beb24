//! Chooses the next plan of a hunt from what earlier runs reached.
//!
//! A run is worth the more, the rarer its [situations](super::situations) are and the fewer events it took. The best
//! runs are kept, and their [recipes](super::recipe) are varied. Variations reach many of the same situations, which
//! makes these common, so the hunt moves on by itself.
//!
//! The profiles of a mixture share events, not runs, so that one with long runs does not starve the others.
//!
//! The learner sees neither the software nor its planted bug, and measures cost in events, never by a clock.

use super::Failure;
use super::draw::{choose, complete, unsupported};
use super::recipe::Recipe;
use super::situations::{IDS, Situation, Situations};
use crate::report::Report;
use squall_core::plan::{Plan, Profile};
use squall_core::rng::{Stream, below};
use squall_language::adapters::Unexpressed;

/// Number of consecutive seeds whose runs learn from each other.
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
    /// Its cost.
    events: u64,
    /// Number of variations made of it.
    varied: u64,
    /// Its worth after the last run.
    worth: u64,
}

/// How a plan came about, to be handed back after its run.
pub(crate) struct Choice {
    part: usize,
    recipe: Recipe,
}

impl Learner {
    pub(crate) fn new(profile: &Profile) -> Self {
        let mut learner = Self { parts: Vec::new() };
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
        // Small parts get more than their share, since they are there for what the others can't find.
        let due = |part: &Part| ((part.events + 2 * RUN_EVENTS) << 16) / part.share.isqrt();
        let (place, part) = self
            .parts
            .iter_mut()
            .enumerate()
            .min_by_key(|(_, part)| due(part))
            .expect("shares add up to all");
        let stream = &mut Stream::new(seed, "learner", 0, 0);
        loop {
            let recipe = part.next_recipe(seed, stream);
            let about = format!("Learned from the profile {} with seed {seed}.", part.profile.name);
            let plan = Plan { about, ..recipe.plan(&part.profile) };
            let (left_out, plan) = (unsupported(&plan), complete(plan));
            // Overload costs many events and mostly harms liveness, so it is seldom worth a run that owes none.
            let is_wasteful = plan.cluster.cpu.costs() && plan.expectations.is_empty();
            if !is_wasteful || below(stream.word(), 10) == 0 {
                return (Choice { part: place, recipe }, plan, left_out);
            }
        }
    }

    /// Takes what the run of a choice reached, and its report.
    pub(crate) fn learn(&mut self, Choice { part, recipe }: Choice, situations: Situations, report: &Report) {
        let part = &mut self.parts[part];
        let (reached, events) = (situations.into_reached(), report.events.min(MOST_EVENTS) + RUN_EVENTS);
        part.runs += 1;
        for situation in &reached {
            part.visits[usize::from(situation.id)] += visits(situation);
        }
        // A part that reaches rare situations gets its next turn sooner.
        let news: u64 = reached.iter().map(|situation| rarity(situation, &part.visits)).sum();
        part.events += events * NEWS / (NEWS + (news >> 16)).min(8 * NEWS);
        // Variations of a failure would mostly find it again.
        if Failure::of(report).is_none() {
            part.kept.push(Kept { recipe, reached, events, varied: 0, worth: 0 });
        }
        for kept in &mut part.kept {
            let rarity: u64 = kept.reached.iter().map(|situation| rarity(situation, &part.visits)).sum();
            kept.worth = (rarity << 16) / kept.events / (HALVED_AFTER + kept.varied);
        }
        part.kept.sort_by_key(|kept| std::cmp::Reverse(kept.worth));
        part.kept.truncate(KEPT);
    }
}

impl Part {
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

    /// A recipe that repeats a run up to a rare situation and goes another way there; `None` if no fault can do that.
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
        Some(parent.recipe.aimed_at(situation, stream))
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
