//! Recipes: how a hunt that learns makes a plan, and the ways to vary one.
//!
//! A recipe holds the random numbers from which a plan is drawn: seeds, and *words*, which are random `u64`s.
//! A variation changes these numbers, not the plan. So each setting stays within the profile's ranges, and
//! new fields of profiles are varied without a change here. The only faults that a recipe adds are those that
//! a storm of the profile could have made. What a run owes is computed from the finished plan.
//!
//! A run *settles* when its faults end. A recipe may let that happen sooner than the profile does, which
//! makes the run cheaper.

use super::aim::{self, AimedFault};
use super::bias;
use super::situations::Situation;
use crate::draw::numbers::{draw_by_magnitude, one_in};
use crate::draw::plan::{complete, draw_unmixed};
use crate::script::faults::begin;
use crate::script::resolve::Resolver;
use squall_core::plan::{Action, End, Fault, FaultRanges, Plan, Profile, Start, StartRanges};
use squall_core::rng::{Rate, Stream, below};
use squall_core::time::{Duration, Time};
use std::array;

/// Number of groups into which the fields of a plan are hashed. Each group is drawn from a seed of its own.
const FIELD_GROUPS: usize = 128;

/// The most storms that a recipe aims at kinds of events.
const MOST_AIMED_STORMS: usize = 3;

/// The whole time of a profile's faults, in thousandths.
const FULL_LENGTH: u64 = 1000;

/// The shortest part of that time that a recipe keeps.
const SHORTEST_LENGTH: u64 = FULL_LENGTH / 8;

/// With each run of a profile, its fresh recipes may keep this much more of that time. Most mistakes show
/// within a few elections if the settings suit them, so at first many short runs beat a few long ones.
const LENGTH_PER_RUN: u64 = 10;

/// No run is made to settle before this time.
const EARLIEST_SETTLING: Time = Time::from_nanos(2_000_000_000);

/// How a plan is made from a profile.
#[derive(Clone, Debug)]
pub(super) struct Recipe {
    /// The seed of the run: it decides timeouts, latencies and the faults of storms.
    run_seed: u64,
    /// The seed of each group of fields.
    field_seeds: [u64; FIELD_GROUPS],
    /// A word for each way in which the profile's ranges may be [narrowed](bias::narrow).
    bias_words: [u64; bias::COUNT],
    /// When the run settles, in thousandths of the profile's time for that.
    length_permille: u64,
    /// A word for each storm that may be aimed at a kind of event.
    storm_words: [u64; MOST_AIMED_STORMS],
    /// A word for two storms that may strike together.
    pair_word: u64,
    /// What was added to repeat an earlier run with a difference.
    additions: Additions,
}

/// The ways in which a recipe departs from an earlier run with the same seed and settings. They make no sense
/// for any other run, so fresh and crossed recipes have none.
#[derive(Clone, Debug)]
struct Additions {
    /// Faults that are aimed at situations of the earlier run, in the order of their situations.
    aimed: Vec<AimedFault>,
    /// When storms begin. Their random streams depend on it.
    storms_from: Time,
    /// The faults that the storms made before that time in the earlier run.
    earlier_faults: Vec<Fault>,
    /// A word for the clients, if they are [watchful](bias::make_watchful).
    watchful_word: Option<u64>,
}

impl Additions {
    const NONE: Self =
        Self { aimed: Vec::new(), storms_from: Time::ZERO, earlier_faults: Vec::new(), watchful_word: None };
}

impl Recipe {
    /// A recipe that builds on no other, for a run with this seed. Its profile has had `earlier_runs`.
    pub(super) fn fresh(seed: u64, earlier_runs: u64, stream: &mut Stream) -> Self {
        let longest = FULL_LENGTH.min(SHORTEST_LENGTH + earlier_runs * LENGTH_PER_RUN);
        Self {
            run_seed: seed,
            // One seed is enough for all groups at first. Crosses then mix the seeds of different recipes.
            field_seeds: [stream.word(); FIELD_GROUPS],
            bias_words: stream.words(),
            storm_words: stream.words(),
            length_permille: draw_by_magnitude(stream.word(), SHORTEST_LENGTH, longest),
            pair_word: stream.word(),
            additions: Additions::NONE,
        }
    }

    /// A recipe for a run with this seed. It takes one out of `taken_one_in` of its numbers from `other`, at
    /// random, and the rest from this recipe.
    pub(super) fn crossed_with(
        &self,
        other: &Self,
        taken_one_in: u64,
        seed: u64,
        stream: &mut Stream,
    ) -> Self {
        let mut either = |ours, theirs| if one_in(stream.word(), taken_one_in) { theirs } else { ours };
        Self {
            run_seed: seed,
            field_seeds: array::from_fn(|group| either(self.field_seeds[group], other.field_seeds[group])),
            bias_words: array::from_fn(|place| either(self.bias_words[place], other.bias_words[place])),
            storm_words: array::from_fn(|place| either(self.storm_words[place], other.storm_words[place])),
            length_permille: either(self.length_permille, other.length_permille),
            pair_word: either(self.pair_word, other.pair_word),
            additions: Additions::NONE,
        }
    }

    /// The same recipe, but with clients that are likelier to notice harm. `word` decides their details.
    pub(super) fn with_watchful_clients(&self, word: u64) -> Self {
        let mut recipe = self.clone();
        recipe.additions.watchful_word = Some(word);
        recipe
    }

    /// The same run up to one of its situations, with one more fault there.
    pub(super) fn aimed_at(&self, situation: Situation, stream: &mut Stream) -> Self {
        let mut recipe = self.clone();
        let aimed = &mut recipe.additions.aimed;

        // The run goes another way from here on, so later faults would miss their situations.
        aimed.retain(|fault| fault.situation.time <= situation.time);
        aimed.push(AimedFault { situation, words: stream.words() });

        recipe
    }

    /// The same run with another kind, delay, length or target of the fault that was aimed last; `None` if no
    /// fault was aimed.
    pub(super) fn with_adjusted_aim(&self, stream: &mut Stream) -> Option<Self> {
        let mut recipe = self.clone();
        let last_fault = recipe.additions.aimed.last_mut()?;

        // Each word of the fault decides one of these four things.
        let [new_word, place_word] = stream.words();
        let place = below(place_word, last_fault.words.len() as u64) as usize;
        last_fault.words[place] = new_word;

        Some(recipe)
    }

    /// The same run up to the time `at`, with other random faults from then on. `observed` has the faults of
    /// this recipe's run.
    ///
    /// Say a storm crashed n2 at 1 s and n3 at 4 s, and `at` is 2 s. The new recipe has the crash of n2 as a
    /// fixed fault, and the storm begins at 2 s.
    pub(super) fn with_other_storms_from(&self, at: Time, observed: &Resolver, profile: &Profile) -> Self {
        let mut recipe = self.clone();
        let additions = &mut recipe.additions;

        // Whatever was added for a later time belongs to the way that the run no longer goes.
        additions.aimed.retain(|fault| fault.situation.time <= at);
        additions.earlier_faults.retain(|fault| begin(fault) <= at);

        // The storms begin anew at that time, and what they did before is repeated as single faults.
        let observed_plan = complete(self.plan(profile));
        additions.earlier_faults.extend(observed.storm_faults(&observed_plan, at));
        additions.storms_from = at;

        recipe
    }

    /// When the faults of this recipe's run end.
    pub(super) fn settles(&self, profile: &Profile) -> Time {
        let full = profile.settle.from;

        // A disk is restored from a copy that is made at a fixed time, which has to stay within the run.
        let is_restore = |action: &Action| matches!(action, Action::Restore { .. });
        if profile.faults.iter().any(|fault| is_restore(&fault.action))
            || profile.storms.iter().any(|storm| is_restore(&storm.action))
        {
            return full;
        }

        let shortened = Time::from_nanos(full.nanos() / FULL_LENGTH * self.length_permille);
        shortened.max(EARLIEST_SETTLING).min(full)
    }

    /// The plan without expectations, including what the implementation does not support.
    pub(super) fn plan(&self, profile: &Profile) -> Plan {
        // The plan is drawn from a profile that is shorter, and whose ranges lean to their ends.
        let settles = self.settles(profile);
        let mut narrowed = shortened(profile, settles);
        bias::narrow(&mut narrowed, self.bias_words);
        let mut plan = draw_unmixed(profile.implementation, &narrowed, self.run_seed, &self.field_seeds);

        // Some of its storms also strike at delicate moments: after events, and together with each other.
        for word in self.storm_words {
            aim::maybe_add_storm(word, &narrowed, &mut plan);
        }
        aim::maybe_add_pairs(self.pair_word, &narrowed, &mut plan);

        self.additions.apply(profile, &mut plan);

        // All faults, the added ones too, have to be over when the run settles.
        plan.faults.retain(|fault| earliest_start(fault) < settles);
        for fault in &mut plan.faults {
            let time_left = settles.since(earliest_start(fault));
            if let End::For(length) = &mut fault.end {
                *length = time_left.min(*length);
            }
        }

        plan
    }
}

impl Additions {
    /// Makes these changes to a plan. They draw from the full ranges of the profile, without any bias.
    fn apply(&self, profile: &Profile, plan: &mut Plan) {
        if let Some(word) = self.watchful_word
            && let Some(clients) = &mut plan.clients
            && let Some(ranges) = &profile.clients
        {
            bias::make_watchful(clients, ranges, word);
        }

        for aimed in &self.aimed {
            if let Some(fault) = aimed.draw(profile, plan) {
                plan.faults.push(fault);
            }
        }

        // Up to the time at which the storms begin, single faults stand in for them.
        plan.faults.extend_from_slice(&self.earlier_faults);
        for storm in &mut plan.storms {
            let (from, _) = &mut storm.during;
            *from = self.storms_from;
        }
    }
}

/// The earliest time at which a fault can begin. A milestone that it waits for may be reached at once.
fn earliest_start(fault: &Fault) -> Time {
    match fault.start {
        Start::At(at) => at,
        Start::When { after, .. } => Time::ZERO + after,
    }
}

/// A copy of the profile whose runs settle at this earlier time. The time left for recovery stays the same.
fn shortened(profile: &Profile, settles: Time) -> Profile {
    let saved = profile.settle.from.since(settles);
    let mut short = profile.clone();
    short.settle.from = settles;
    short.duration = Duration::from_nanos(profile.duration.nanos() - saved.nanos());

    let times_shorter = profile.settle.from.nanos().checked_div(settles.nanos()).unwrap_or(1);
    for faults in &mut short.faults {
        start_before(settles, times_shorter, faults);
    }
    short
}

/// Narrows the ranges of one kind of faults to a run that settles this many times sooner. If the faults can't
/// be made to begin in time, no run gets them.
fn start_before(settles: Time, times_shorter: u64, faults: &mut FaultRanges) {
    match &mut faults.start {
        StartRanges::At(times) if times.least >= settles => faults.likely = Rate::ZERO,
        StartRanges::At(times) => times.most = times.most.min(settles),

        // A fault that waits for an event has to fit even with its longest delay.
        StartRanges::On { after, .. } if Time::ZERO + after.most >= settles => faults.likely = Rate::ZERO,
        StartRanges::On { .. } => {}

        // A shorter run has fewer elections to wait for: in half the time, "1 to 9" becomes "1 to 5".
        StartRanges::Elected { election, .. } => {
            election.most = election.least + (election.most - election.least) / times_shorter;
        }
    }
}
