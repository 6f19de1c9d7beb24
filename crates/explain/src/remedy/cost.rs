//! What a remedy costs, in words for the user and as an order from cheap to expensive.

use crate::remedy::USUAL_STALLS;
use crate::remedy::timers::costs::{TimerFigures, daily};
use crate::remedy::timers::stalls::{TOLERATED, deposing_pause, estimate_for};
use serde::{Serialize, Serializer};
use squall_core::collections::SharedSort;
use squall_core::plan::Plan;
use squall_core::time::Duration;
use squall_experiment::{NewFailure, SIDE_EFFECT_ERROR, Trials};
use squall_judges::format::counted;
use squall_render::times::short_ns;
use std::cmp::Reverse;

/// How hard a cost is to bear, the easiest first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Burden {
    /// Hardly noticed, such as a round trip or one election.
    Slight,
    /// More work for machines or people.
    Work,
    /// The cluster gets worse at other faults.
    Risk,
    /// The cause of a fault has to be found and removed, each time that it comes.
    Repair,
    /// Something has to be bought.
    Hardware,
    /// The operator would have to know whom a fault will hit, or how long it will last.
    Foresight,
    /// Fewer failures are tolerated, or not even the usual stalls.
    Tolerance,
    /// Acknowledged writes may be lost.
    Data,
}

/// One cost of a remedy.
#[derive(Clone, Debug, PartialEq)]
struct Part {
    burden: Burden,
    words: String,
}

/// All costs of a remedy. Pairs hold the value without the remedy, then with it.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Cost {
    parts: Vec<Part>,
    /// The sum of the shortest and the longest election timeout, if these change.
    pub(crate) timeouts: Option<(Duration, Duration)>,
    /// Number of voters that may fail, if that changes for a while or for good.
    pub(crate) tolerated: Option<(u32, u32)>,
    /// Number of elections that the remedy itself asks for.
    pub(super) own_elections: u64,
    /// Whether the cluster is left with fewer voters.
    pub(super) drops_voters: bool,
}

impl Cost {
    /// A cost with one cost.
    pub fn new(burden: Burden, cost: impl Into<String>) -> Self {
        Self::default().and(burden, cost)
    }

    /// Adds a cost.
    pub fn and(mut self, burden: Burden, cost: impl Into<String>) -> Self {
        self.parts.push(Part { burden, words: cost.into() });
        self
    }

    /// Adds the costs of another remedy.
    pub(crate) fn plus(mut self, other: Self) -> Self {
        self.parts.extend(other.parts);
        Self {
            parts: self.parts,
            timeouts: other.timeouts.or(self.timeouts),
            tolerated: other.tolerated.or(self.tolerated),
            own_elections: self.own_elections + other.own_elections,
            drops_voters: self.drops_voters || other.drops_voters,
        }
    }

    /// Adds the cost of the election that replaces a leader.
    pub(super) fn and_election(mut self) -> Self {
        self.own_elections += 1;
        self.and(Burden::Slight, "one election")
    }

    /// Adds the cost of going from `before` voters to `after`.
    pub(super) fn and_voters(mut self, before: u32, after: u32) -> Self {
        self.drops_voters = true;
        let tolerated_before = tolerated_failures(before);
        let tolerated_after = tolerated_failures(after);

        let voters = counted(after.into(), "voter");
        let tolerate = if after == 1 { "tolerates" } else { "tolerate" };
        let failures = counted(tolerated_after.into(), "failure");
        let outcome = format!("{voters} left, which {tolerate} {failures}");

        // Fewer voters need not tolerate less: both four and three tolerate one failure.
        if tolerated_after < tolerated_before {
            self.tolerated = Some((tolerated_before, tolerated_after));
            self.and(Burden::Tolerance, format!("{outcome} instead of {tolerated_before}"))
        } else {
            self.and(Burden::Work, format!("{outcome}, as before"))
        }
    }

    /// Adds the cost of having one of this many voters down for a while.
    pub(super) fn and_one_down(mut self, voters: u32) -> Self {
        let usually = tolerated_failures(voters);
        let meanwhile = usually.saturating_sub(1);
        self.tolerated = Some((usually, meanwhile));

        let cost = match usually {
            0 => "no quorum meanwhile".into(),
            _ => format!("meanwhile {} tolerated instead of {usually}", counted(meanwhile.into(), "failure")),
        };
        self.and(Burden::Risk, cost)
    }

    /// The cost of election timeouts from `least` to `most` instead of the plan's.
    pub(super) fn of_timeouts(plan: &Plan, least: Duration, most: Duration) -> Self {
        let (old_least, old_most) = plan.cluster.raft.election_timeout;
        let (before, after) = (old_least.saturating_add(old_most), least.saturating_add(most));

        // Longer timeouts notice a crash later. Shorter ones mistake more pauses for crashes.
        let cost = if after > before {
            "a crash is noticed later".into()
        } else {
            let [new, old] = [least, old_least].map(|least| deposing_pause(plan, least));
            if new < old {
                format!("a pause of {new} can depose a leader, instead of {old}")
            } else {
                "followers give up on a silent leader sooner".into()
            }
        };

        // `squall advise` would take such timers back from a real system, so any repair comes before them.
        // Other clusters may halve theirs, since even the timers of the Raft paper don't stand the usual
        // stalls.
        let shortest_usual =
            if plan.cluster.system.is_some() { old_least.nanos() } else { old_least.nanos() / 2 };
        let is_fragile =
            least.nanos() < shortest_usual && estimate_for(plan, least, USUAL_STALLS) > TOLERATED;
        let burden = if is_fragile { Burden::Tolerance } else { Burden::Risk };
        let cost = Self { timeouts: Some((before, after)), ..Self::new(burden, cost) };

        // Such timers may pass only because the run ends before any of them does.
        if least >= plan.duration {
            return cost.and(Burden::Tolerance, "no failover at all within a run of this length");
        }
        cost
    }

    /// Adds what trials have shown about the timers `before` and `after` the remedy.
    pub(super) fn and_timers(self, before: TimerFigures, after: TimerFigures) -> Self {
        let [new, old] = [after, before].map(|figures| short_ns(figures.failover_ns));
        let [needless, usual] = [after, before].map(|figures| daily(figures.needless_per_day));
        let elections = format!("about {needless} needless elections a day instead of {usual}");
        self.and(Burden::Risk, format!("failover takes {new} instead of {old}, with {elections}"))
    }

    /// Adds the further elections that runs with the remedy show.
    pub(super) fn and_elections_in(self, before: &Trials, after: &Trials) -> Self {
        // One election may be the cure, as when a useless leader steps down.
        let elections = after.change_from(before, |trial| trial.elections);
        if !elections.rose(self.own_elections.max(1) as f64, SIDE_EFFECT_ERROR) {
            return self;
        }
        let [before, after] = elections.means();
        self.and(Burden::Risk, format!("{after:.1} elections instead of {before:.1}"))
    }

    /// Adds the expectations that more runs miss with the remedy.
    pub fn and_failures_in(self, before: &Trials, after: &Trials) -> Self {
        NewFailure::all(before, after)
            .iter()
            .fold(self, |cost, failure| cost.and(Burden::Slight, failure.words()))
    }

    /// Whether an operator would try every other remedy first.
    pub fn is_last_resort(&self) -> bool {
        self.reaches(Burden::Foresight)
    }

    /// Whether any of its parts is at least this hard to bear.
    pub fn reaches(&self, burden: Burden) -> bool {
        self.parts.iter().any(|cost| cost.burden >= burden)
    }

    /// All costs in words, the heaviest first.
    pub fn words(&self) -> String {
        let mut costs: Vec<&Part> = self.parts.iter().collect();
        costs.sort_shared_by_key(|cost| Reverse(cost.burden));

        let mut words: Vec<&str> = costs.iter().map(|cost| cost.words.as_str()).collect();
        words.dedup();
        words.join("; ")
    }

    /// A key that sorts cheaper remedies first: by the heaviest cost, then by the number of costs, then by
    /// how much the timeouts change.
    pub(crate) fn order(&self) -> impl Ord + use<> {
        let heaviest = self.parts.iter().map(|cost| cost.burden).max();
        let change_of_timeouts = self.timeouts.map(|(before, after)| after.nanos().abs_diff(before.nanos()));
        (heaviest, self.parts.len(), change_of_timeouts)
    }
}

impl Serialize for Cost {
    fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        to.serialize_str(&self.words())
    }
}

/// Number of voters that may fail in a cluster of this many, so that the rest is still a majority.
const fn tolerated_failures(voters: u32) -> u32 {
    voters.saturating_sub(1) / 2
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn fewer_voters_weaken_a_cluster_only_if_it_tolerates_fewer_failures() {
        let harmless = Cost::default().and_voters(4, 3);
        assert_eq!(harmless.words(), "3 voters left, which tolerate 1 failure, as before");
        assert_eq!(harmless.tolerated, None);

        let harmful = Cost::default().and_voters(3, 1);
        assert_eq!(harmful.words(), "1 voter left, which tolerates 0 failures instead of 1");
        assert!(harmful.order() > harmless.order());
    }

    #[test]
    fn a_pause_that_can_depose_a_leader_is_named_only_if_it_gets_shorter() {
        let text = r#"(format: 1, name: "a", duration: "9s", cluster: (voters: 3))"#;
        let (plan, _) = squall_language::scenario::read(text).expect("a valid scenario");
        let words = |least, most| {
            Cost::of_timeouts(&plan, Duration::from_millis(least), Duration::from_millis(most)).words()
        };

        assert_eq!(words(150, 200), "followers give up on a silent leader sooner");
        assert!(words(100, 200).starts_with("a pause of "), "{}", words(100, 200));
    }

    #[test]
    fn the_heaviest_cost_is_named_first_and_decides_the_order() {
        let heavy = Cost::default().and_election().and(Burden::Hardware, "a disk");
        assert_eq!(heavy.words(), "a disk; one election");

        let many_light = Cost::new(Burden::Work, "memory").and_election().and_election();
        assert!(many_light.order() < heavy.order());
    }
}
