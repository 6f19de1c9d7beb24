//! Recipes: how a hunt that learns makes a plan, and the ways to vary one.
//!
//! A recipe changes the random numbers from which a plan is drawn, not the plan. So each setting stays within
//! the profile's ranges, and new fields of profiles are varied without a change here. The only faults that a
//! recipe adds are those that a storm of the profile could have made. What a run owes is computed from the
//! finished plan.

use super::aim::{Aimed, add_pairs, add_storm};
use super::bias;
use super::situations::Situation;
use crate::draw::numbers::draw_by_magnitude;
use crate::draw::plan::{complete, draw_unmixed};
use crate::shrink::remove::begin;
use crate::shrink::resolve::Resolver;
use squall_core::plan::{Action, End, Fault, Plan, Profile, Start, StartRanges};
use squall_core::rng::{Rate, Stream, below};
use squall_core::time::{Duration, Time};

/// Number of groups of fields. Each group is drawn from a seed of its own.
const GROUPS: usize = 128;

/// The whole time of a profile's faults, in thousandths.
const WHOLE: u64 = 1000;

/// Faults are not made to end before this time.
const EARLIEST: Time = Time::from_nanos(3_000_000_000);

/// How a plan is made from a profile.
#[derive(Clone, Debug)]
pub(crate) struct Recipe {
    /// The seed of the run: it decides timeouts, latencies and the faults of storms.
    luck: u64,
    /// The seed of each group of fields.
    fields: [u64; GROUPS],
    /// A word for each of the biases (`bias`).
    leanings: [u64; bias::COUNT],
    /// When faults end, in thousandths of the profile's time.
    length: u64,
    /// A word for each storm that may be aimed at a kind of event.
    storms: [u64; 3],
    /// A word for two storms that may strike together.
    pairs: u64,
    aimed: Vec<Aimed>,
    /// When storms begin. Their random streams depend on it.
    storms_from: Time,
    /// The faults that the storms made before that time, in the run that this one branches off.
    past: Vec<Fault>,
    /// A word for its clients, if they are [watchful](bias::make_watchful).
    watchers: Option<u64>,
}

impl Recipe {
    /// A recipe that builds on no other.
    pub(crate) fn new(seed: u64, stream: &mut Stream) -> Self {
        Self {
            luck: seed,
            fields: [stream.word(); GROUPS],
            leanings: stream.words(),
            storms: stream.words(),
            length: draw_by_magnitude(stream.word(), WHOLE / 8, WHOLE),
            aimed: Vec::new(),
            storms_from: Time::ZERO,
            past: Vec::new(),
            watchers: None,
            pairs: stream.word(),
        }
    }

    /// A recipe with another seed, which takes one in `one_in` of its settings from another recipe.
    pub(crate) fn joined(&self, other: &Self, one_in: u64, seed: u64, stream: &mut Stream) -> Self {
        let mut either = |own, other| if below(stream.word(), one_in) == 0 { other } else { own };
        let fields = std::array::from_fn(|group| either(self.fields[group], other.fields[group]));
        let leanings = std::array::from_fn(|place| either(self.leanings[place], other.leanings[place]));
        let storms = std::array::from_fn(|place| either(self.storms[place], other.storms[place]));
        Self {
            luck: seed,
            fields,
            storms,
            leanings,
            length: either(self.length, other.length),
            aimed: Vec::new(),
            storms_from: Time::ZERO,
            past: Vec::new(),
            watchers: None,
            pairs: either(self.pairs, other.pairs),
        }
    }

    /// The same recipe, but with clients that are likelier to notice harm.
    pub(crate) fn watched(&self, word: u64) -> Self {
        Self { watchers: Some(word), ..self.clone() }
    }

    /// The same run up to a situation, with one more fault there.
    pub(crate) fn aimed_at(&self, situation: Situation, stream: &mut Stream) -> Self {
        let mut recipe = self.clone();
        // The run goes another way from here on, so later faults would miss their situations.
        recipe.aimed.retain(|earlier| earlier.situation.time <= situation.time);
        recipe.aimed.push(Aimed { situation, words: stream.words() });
        recipe
    }

    /// The same run up to a time, with other luck in its storms from then on. `run` has observed this
    /// recipe's run.
    pub(crate) fn branched(&self, at: Time, run: &Resolver, profile: &Profile) -> Self {
        let mut recipe = Self { storms_from: at, ..self.clone() };
        recipe.aimed.retain(|earlier| earlier.situation.time <= at);
        recipe.past.retain(|fault| begin(fault) <= at);
        recipe.past.extend(run.storm_faults(&complete(self.plan(profile)), at));
        recipe
    }

    /// The same run with another kind, delay, length or target of the fault that was aimed last, if there is
    /// one.
    pub(crate) fn adjusted(&self, stream: &mut Stream) -> Option<Self> {
        let mut recipe = self.clone();
        let words = &mut recipe.aimed.last_mut()?.words;
        words[below(stream.word(), words.len() as u64) as usize] = stream.word();
        Some(recipe)
    }

    /// When the faults end.
    pub(crate) fn settles(&self, profile: &Profile) -> Time {
        let whole = profile.settle.from;
        let mut actions =
            profile.faults.iter().map(|it| &it.action).chain(profile.storms.iter().map(|it| &it.action));
        // A copy of a disk is made at a fixed time, which has to stay within the run.
        if actions.any(|action| matches!(action, Action::Restore { .. })) {
            return whole;
        }
        Time::from_nanos(whole.nanos() / WHOLE * self.length).max(EARLIEST).min(whole)
    }

    /// The plan without expectations, including what the implementation does not support.
    pub(crate) fn plan(&self, profile: &Profile) -> Plan {
        let settles = self.settles(profile);
        let mut narrow = shortened(profile, settles);
        bias::narrow(&mut narrow, self.leanings);
        let mut plan = draw_unmixed(profile.implementation, &narrow, self.luck, &self.fields);
        self.storms.iter().for_each(|word| add_storm(*word, &narrow, &mut plan));
        add_pairs(self.pairs, &narrow, &mut plan);
        if let (Some(word), Some(clients), Some(ranges)) =
            (self.watchers, &mut plan.clients, &profile.clients)
        {
            bias::make_watchful(clients, ranges, word);
        }
        let aimed: Vec<Fault> = self.aimed.iter().filter_map(|aimed| aimed.fault(profile, &plan)).collect();
        plan.faults.extend(aimed.into_iter().chain(self.past.iter().cloned()));
        plan.storms.iter_mut().for_each(|storm| storm.during.0 = self.storms_from);
        plan.faults.retain_mut(|fault| end_by(settles, fault));
        plan
    }
}

/// Makes a fault end by this time. Returns whether it can begin before.
fn end_by(settles: Time, fault: &mut Fault) -> bool {
    let earliest = match fault.start {
        Start::At(at) => at,
        Start::When { after, .. } => Time::ZERO + after,
    };
    if let End::For(length) = &mut fault.end
        && earliest < settles
    {
        *length = settles.since(earliest).min(*length);
    }
    earliest < settles
}

/// The profile with faults that end at this time. The time left for recovery stays the same.
fn shortened(profile: &Profile, settles: Time) -> Profile {
    let mut short = profile.clone();
    short.settle.from = settles;
    short.duration =
        Duration::from_nanos(profile.duration.nanos() - profile.settle.from.since(settles).nanos());
    for fault in &mut short.faults {
        match &mut fault.start {
            StartRanges::At(times) if times.least >= settles => fault.likely = Rate::ZERO,
            StartRanges::At(times) => times.most = times.most.min(settles),
            StartRanges::On { after, .. } if Time::ZERO + after.most >= settles => fault.likely = Rate::ZERO,
            StartRanges::On { .. } => {}
            StartRanges::Elected { election, .. } => {
                let times_shorter = profile.settle.from.nanos().checked_div(settles.nanos()).unwrap_or(1);
                election.most = election.least + (election.most - election.least) / times_shorter;
            }
        }
    }
    short
}
