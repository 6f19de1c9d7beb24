//! Aims faults at delicate moments: at each event of a kind, at other faults, or at one situation of an
//! earlier run.
//!
//! Actions and lengths are those of the profile's storms, which may strike at any time. So an aimed fault is
//! one that a blind run could have had by luck.

use super::situations::Situation;
use crate::draw::faults::{fault, storm_trigger};
use crate::draw::numbers::{choose, draw_by_magnitude, draw_duration};
use crate::draw::plan::LONGEST;
use squall_core::plan::{
    Action, Fault, Hits, Plan, Profile, Shape, Start, Storm, StormRanges, Target, Trigger,
};
use squall_core::replica::ReadBy;
use squall_core::rng::{Distribution, Expansion, below};
use squall_core::time::{Duration, Time};

/// Maximum number of times that two storms strike together.
const MOST_PAIRS: u32 = 20;

/// A fault that is aimed at a situation of an earlier run.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Aimed {
    pub(crate) situation: Situation,
    /// Words for the choice of the storm, the delay, the length and the target.
    pub(crate) words: [u64; 4],
}

impl Aimed {
    /// The fault; `None` if the profile has no storm for this plan.
    pub(crate) fn fault(&self, profile: &Profile, plan: &Plan) -> Option<Fault> {
        let [storm, delay, length, target] = self.words;
        let storm = choose_storm(storm, 2, profile, plan)?;
        let start = Start::At(self.situation.time + draw_delay(delay, plan));
        let action = aimed_action(target, storm, Target::Node(self.situation.node));
        Some(fault(start, draw_duration(length, storm.length), action))
    }
}

/// For two in five words, adds a storm that strikes soon after each event of a kind.
pub(crate) fn add_storm(word: u64, profile: &Profile, plan: &mut Plan) {
    let mut words = Expansion::new(word);
    let [likely, storm, event, delay, length, target] = std::array::from_fn(|_| words.word());
    let storm = choose_storm(storm, 2, profile, plan).filter(|_| below(likely, 100) < 40);
    let Some((storm, event)) = storm.zip(choose_event(event, plan)) else { return };
    let trigger = storm_trigger(event, Distribution::Uniform(Duration::ZERO, draw_delay(delay, plan)));
    let storm = Storm {
        during: (Time::ZERO, profile.settle.from),
        every: interval(storm.every.least),
        length: Distribution::Uniform(storm.length.least, draw_duration(length, storm.length)),
        action: aimed_action(target, storm, Target::EventNode),
    };
    plan.add_storm(storm, Some(trigger));
}

/// For half of all words, adds faults of two storms that strike together, again and again.
pub(crate) fn add_pairs(word: u64, profile: &Profile, plan: &mut Plan) {
    let mut words = Expansion::new(word);
    let [likely, first, second] = std::array::from_fn(|_| words.word());
    let pair = choose_storm(first, 2, profile, plan).zip(choose_storm(second, 1, profile, plan));
    let Some((first, second)) = pair.filter(|_| below(likely, 2) == 0) else { return };
    let mut luck = Expansion::new(word ^ plan.seed);
    let mut at = Time::ZERO;
    let every = interval(first.every.least.max(second.every.least));
    for _ in 0..MOST_PAIRS {
        at += every.sample(luck.word());
        for storm in [first, second] {
            let start = Start::At(at + draw_delay(luck.word(), plan));
            plan.faults.push(fault(start, draw_duration(luck.word(), storm.length), storm.action.clone()));
        }
    }
}

/// Times between faults with this mean: the least that the profile allows.
fn interval(mean: Duration) -> Distribution {
    Distribution::Uniform(Duration::ZERO, mean.saturating_mul(2).min(LONGEST))
}

/// One of the profile's storms that suit the plan, weighted by this power of its `likely`.
fn choose_storm<'p>(word: u64, power: u32, profile: &'p Profile, plan: &Plan) -> Option<&'p StormRanges> {
    let suits = |storm: &&StormRanges| {
        let has_effect = plan.cluster.cpu.costs() || !matches!(storm.action, Action::Slow { .. });
        // Aimed faults take no disks: a lost disk would change what the run owes.
        storm.least_voters <= plan.cluster.voters && has_effect && !storm.action.takes_disks()
    };
    choose(
        word,
        profile.storms.iter().filter(suits).map(|it| (it, ((it.likely.parts() >> 48) as u64).pow(power))),
    )
}

/// One of the events that may happen in a run of the plan.
fn choose_event(word: u64, plan: &Plan) -> Option<Trigger> {
    let raft = &plan.cluster.raft;
    let snapshots = u64::from(raft.snapshot_every.is_some());
    let changes = u64::from(plan.members_vary());
    let transfers = u64::from(plan.actions().any(|action| matches!(action, Action::Transfer(_))));
    let events = [
        (Trigger::LeaderElected, 6),
        (Trigger::Candidacy, 1),
        (Trigger::VoteGranted, 1),
        (Trigger::NodeRestarted, 1),
        (Trigger::EntryCommitted, 1),
        (Trigger::EntryTruncated, 1),
        (Trigger::SnapshotTaken, snapshots),
        (Trigger::SnapshotInstalled, snapshots),
        (Trigger::ChangeAppended, 4 * changes),
        (Trigger::TransferAsked, 2 * transfers),
        (Trigger::ReadRound, u64::from(raft.reads.by == ReadBy::Index)),
    ];
    choose(word, events.into_iter())
}

/// The storm's action. If that hits a random node, it mostly hits this one.
fn aimed_action(word: u64, storm: &StormRanges, node: Target) -> Action {
    let mut action = storm.action.clone();
    if let Hits::Nodes(any @ Target::Random) | Hits::Links(Shape::Isolate(any @ Target::Random)) =
        action.hits_mut()
        && below(word, 3) > 0
    {
        *any = node;
    }
    action
}

/// A time from a fraction of one message and one flush to a few round trips.
fn draw_delay(word: u64, plan: &Plan) -> Duration {
    let step = plan.network.default.latency.max().saturating_add(plan.cluster.flush.max());
    Duration::from_nanos(draw_by_magnitude(word, step.nanos() / 8, step.nanos() * 8)).min(plan.duration)
}
