//! The coverage of many random runs, and whether more runs are likely to extend it.

use serde::Serialize;
use squall_core::plan::Event;
use squall_judges::Point;
use std::collections::{BTreeMap, BTreeSet};

/// Minimum number of runs without anything new before coverage counts as complete.
const FEW: u64 = 100;

/// A missing point is given up after this multiple of the runs that all others took. If it happened in one of
/// n runs, the probability of missing it would be e^-10.
const PATIENCE: u64 = 10;

/// The coverage so far.
#[derive(Clone, Debug, Default)]
pub struct Covered {
    /// Events that have to happen in at least one run.
    gates: BTreeSet<Event>,
    points: BTreeMap<Point, Reached>,
    runs: u64,
    /// Number of runs up to the last one that reached something new.
    last: u64,
    /// Each growth of the coverage: number of runs, and points reached.
    growth: Vec<(u64, u64)>,
}

/// How often a point was reached.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub struct Reached {
    /// Number of runs.
    pub runs: u64,
    /// The first seed.
    pub first_seed: u64,
}

impl Covered {
    /// No coverage yet. `gates` are events that have to happen.
    pub fn new(gates: &[Event]) -> Self {
        Self { gates: gates.iter().copied().collect(), ..Self::default() }
    }

    /// Adds the coverage of a run.
    pub fn add(&mut self, seed: u64, reached: &BTreeSet<Point>) {
        self.runs += 1;
        for point in reached {
            let known = self.points.entry(*point).or_insert_with(|| {
                self.last = self.runs;
                Reached { runs: 0, first_seed: seed }
            });
            known.runs += 1;
        }
        if self.last == self.runs {
            self.growth.push((self.runs, self.points.len() as u64));
        }
    }

    /// Each growth of the coverage: number of runs, and points reached.
    pub fn growth(&self) -> &[(u64, u64)] {
        &self.growth
    }

    /// All points reached, as if by one run.
    pub fn reached(&self) -> squall_judges::Reached {
        squall_judges::Reached {
            points: self.points.keys().copied().collect(),
            ..squall_judges::Reached::default()
        }
    }

    /// The points reached, and how often.
    pub fn points(&self) -> &BTreeMap<Point, Reached> {
        &self.points
    }

    /// The points never reached.
    pub fn never(&self) -> BTreeSet<Point> {
        Point::all().into_iter().filter(|point| !self.points.contains_key(point)).collect()
    }

    /// Events that have to happen but did not.
    pub fn missing(&self) -> Vec<Event> {
        self.gates.iter().copied().filter(|gate| !self.points.contains_key(&Point::Event(*gate))).collect()
    }

    /// Number of runs since something new was reached.
    pub fn level_for(&self) -> u64 {
        self.runs - self.last
    }

    /// Number of runs without anything new after which coverage has levelled off: as many as it took to reach
    /// everything, at least a hundred.
    pub fn level_after(&self) -> u64 {
        self.last.max(FEW)
    }

    /// Whether coverage has levelled off.
    pub fn is_level(&self) -> bool {
        self.level_for() >= self.level_after()
    }

    /// Whether an event that has to happen most likely never will.
    pub fn is_hopeless(&self) -> bool {
        !self.missing().is_empty() && self.level_for() >= self.level_after() * PATIENCE
    }

    /// Whether all required events happened and coverage has levelled off.
    pub fn is_complete(&self) -> bool {
        self.missing().is_empty() && self.is_level()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn reached(events: &[Event]) -> BTreeSet<Point> {
        events.iter().copied().map(Point::Event).collect()
    }

    #[test]
    fn it_is_complete_once_all_events_happened_and_coverage_levelled_off() {
        let mut covered = Covered::new(&[Event::LeaderElected, Event::NodeBlank]);
        for seed in 0..300 {
            covered.add(seed, &reached(&[Event::LeaderElected]));
        }
        assert!(covered.is_level() && !covered.is_complete() && !covered.is_hopeless());
        assert_eq!(covered.missing(), [Event::NodeBlank]);
        covered.add(300, &reached(&[Event::NodeBlank]));
        assert!(covered.missing().is_empty() && !covered.is_level());
        for seed in 301..601 {
            covered.add(seed, &BTreeSet::new());
            assert!(!covered.is_complete());
        }
        let text = covered.statement();
        assert!(text.ends_with("300 runs; coverage counts as levelled off after 1 more such run."), "{text}");
        covered.add(601, &reached(&[Event::LeaderElected]));
        assert!(covered.is_complete());
        let leader = Reached { runs: 301, first_seed: 0 };
        assert_eq!(covered.points()[&Point::Event(Event::LeaderElected)], leader);
        assert_eq!(covered.never().len(), Point::all().len() - 2);
    }

    #[test]
    fn it_is_hopeless_after_many_times_as_many_runs() {
        let mut covered = Covered::new(&[Event::LeaderElected, Event::NodeBlank]);
        for seed in 0..1_001 {
            assert!(!covered.is_hopeless(), "after {seed} runs");
            covered.add(seed, &reached(&[Event::LeaderElected]));
        }
        assert!(covered.is_hopeless());
        covered.add(1_001, &reached(&[Event::NodeBlank]));
        assert!(!covered.is_hopeless());
    }

    #[test]
    fn a_few_runs_are_not_enough() {
        let mut covered = Covered::new(&[]);
        for seed in 0..100 {
            covered.add(seed, &reached(&[Event::LeaderElected]));
            assert!(!covered.is_complete());
        }
        covered.add(100, &reached(&[]));
        assert!(covered.is_complete());
    }
}
