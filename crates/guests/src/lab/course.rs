//! Would the course's tests see a bug? Squall answers that by playing them in simulated time.
//!
//! The run that has found a failure says little on this: it has other faults than the course, and Squall
//! judges steps that the course never looks at. So the `scripts` bring about what the course's do, and the
//! `tester` fails them only for what the course's tester can see. The `prospect` sums their runs up.

mod prospect;
mod scripts;
mod tester;

use super::Lab;
use super::drills::reliable;
use super::parts::{PARTS, share_of_time};
use super::run::{Failure, Run};
use super::storms::Storms;
use super::survey::Harness;
use prospect::RUNS;
use scripts::{TESTS, Test};
use squall_core::plan::{Action, Plan};
use squall_judges::RunVerdict;
use squall_system::lab::{Part, Trouble};
use squall_system::progress::Progress;
use std::collections::BTreeMap;
use tester::{Ending, Symptom};

pub(super) use prospect::Prospect;

/// The fuel for all runs after a failure in the last part: about ten seconds. With a limit on real time the
/// same solution would get another answer on a busy machine.
const LEAST_FUEL: u64 = 120_000_000_000;

/// An earlier failure leaves the time of the later parts unused, and the runs get that too. This is the fuel
/// for the whole minute of a test, at the pace of code that is not optimised yet.
const FUEL_OF_TEST: u64 = 300_000_000_000;

/// With less fuel than this left, the other tests get their turn before the nearest one goes on.
const FUEL_FOR_OTHERS: u64 = LEAST_FUEL / 4;

/// What a failing run tells of its bug.
pub(super) struct Bug {
    part: Part,
    needs_crash: bool,
    failure: Failure,
}

impl Bug {
    /// The bug behind a shrunk run of this part. `None` for a departure that has done no harm, which is
    /// nothing that the course could see.
    pub(super) fn behind(part: Part, run: &Run) -> Option<Self> {
        let failure = run.failure.clone().filter(|failure| !matches!(failure, Failure::Departed(_)))?;
        let needs_crash = run.script.actions().any(|action| matches!(action, Action::Crash(_)));
        Some(Self { part, needs_crash, failure })
    }
}

/// Plays tests until its fuel is used up.
struct Player<'a> {
    lab: &'a Lab<'a>,
    bug: &'a Bug,
    /// A plan without faults for each part whose tests have been played.
    plans: BTreeMap<Part, Plan>,
    /// The tests end once the solution has used this much fuel, with that of the hunts.
    fuel_limit: u64,
    progress: Progress,
}

impl Player<'_> {
    fn fuel_left(&self) -> u64 {
        self.fuel_limit.saturating_sub(self.lab.survey.fuel_used())
    }

    fn has_to_stop(&self) -> bool {
        self.fuel_left() == 0 || squall_system::files::was_interrupted()
    }

    /// Plays a test with its next seed, and counts the run in its prospect unless it has to stop.
    fn play(&mut self, test: &Test, prospect: &mut Prospect) -> Result<(), Trouble> {
        if self.has_to_stop() {
            return Ok(());
        }
        if !self.plans.contains_key(&test.part) {
            let software = self.lab.survey.software(test.part, Harness::COURSE)?;
            self.plans.insert(test.part, reliable(Storms::new(test.part, software).plan(0)));
        }

        let (plan, year) = (&self.plans[&test.part], self.lab.solution.year);
        match tester::play(test, plan, prospect.runs, year, &|| self.has_to_stop()) {
            Ending::Unfinished => return Ok(()),
            Ending::Passed => {}
            Ending::Failed(symptom) => {
                prospect.failed += 1;
                prospect.symptom.get_or_insert((symptom, may_show_as(&self.bug.failure, symptom)));
            }
        }
        prospect.runs += 1;
        self.progress.step();
        Ok(())
    }

    /// Plays a test until it has all its runs. It begins none once only `reserve` is left of the fuel.
    fn repeat(&mut self, test: &Test, prospect: &mut Prospect, reserve: u64) -> Result<(), Trouble> {
        for _ in prospect.runs..RUNS {
            if self.fuel_left() > reserve {
                self.play(test, prospect)?;
            }
        }
        Ok(())
    }

    /// The first of these tests that fails at once, and about as often as the `nearest`. A student meets it
    /// sooner, and it is easier to follow.
    fn first_as_telling<'t>(
        &mut self,
        tests: impl Iterator<Item = &'t Test>,
        nearest: &Prospect,
    ) -> Result<Option<Prospect>, Trouble> {
        for test in tests {
            let mut prospect = Prospect::untried(test.name);
            self.play(test, &mut prospect)?;
            if prospect.failed > 0 {
                self.repeat(test, &mut prospect, 0)?;
            }
            if prospect.failed >= nearest.failed.min(RUNS / 2) {
                return Ok(Some(prospect));
            }
        }
        Ok(None)
    }
}

impl Lab<'_> {
    /// Plays the tests that may reach a bug.
    pub(super) fn prospect(&self, bug: &Bug) -> Result<Prospect, Trouble> {
        let is_taken = |test: &Test| self.obstacle(test.part).is_none() && test.since <= self.solution.year.0;
        let (nearest, others) = candidates(bug.part, bug.needs_crash, is_taken);

        let progress = Progress::of_runs(RUNS + others.len() as u64);
        let written = PARTS.into_iter().filter(|part| self.obstacle(*part).is_none());
        let fuel_limit = self.survey.fuel_used() + fuel_after_failure(bug.part, written);
        let mut player = Player { lab: self, bug, plans: BTreeMap::new(), fuel_limit, progress };
        let mut prospect = Prospect::untried(nearest.name);
        player.repeat(nearest, &mut prospect, FUEL_FOR_OTHERS)?;

        if prospect.failed > 0 {
            let earlier = TESTS.iter().take_while(|test| test.name != nearest.name);
            let earlier = earlier.filter(|test| test.part >= bug.part && is_taken(test));
            if let Some(earliest) = player.first_as_telling(earlier, &prospect)? {
                return Ok(earliest);
            }
        }

        // The nearest test is only a guess. If it passes, another that fails at once is nearer.
        for test in others {
            if prospect.failed > 0 {
                break;
            }
            let mut other = Prospect::untried(test.name);
            player.play(test, &mut other)?;
            if other.failed > 0 {
                player.repeat(test, &mut other, 0)?;
                return Ok(other);
            }
            prospect.others += other.runs;
        }

        player.repeat(nearest, &mut prospect, 0)?;
        Ok(prospect)
    }
}

/// The fuel for all runs after a failure in one of the written parts.
fn fuel_after_failure(failing: Part, written: impl Iterator<Item = Part> + Clone) -> u64 {
    let all_shares: u32 = written.clone().map(share_of_time).sum();
    let unused_shares: u32 = written.filter(|part| *part > failing).map(share_of_time).sum();
    LEAST_FUEL + FUEL_OF_TEST * u64::from(unused_shares) / u64::from(all_shares)
}

/// The test that is likeliest to reach a bug of this part, and the others that may: those of the same part.
/// `is_taken` says whether a solution has to pass a test yet.
fn candidates(
    part: Part,
    needs_crash: bool,
    is_taken: impl Fn(&Test) -> bool,
) -> (&'static Test, Vec<&'static Test>) {
    // Only `Figure8Unreliable` has late replies, so it also tries the first two parts hardest.
    let by_nearness: &[&str] = match part {
        Part::Elections => &["Figure8Unreliable", "ManyElections", "ReElection"],
        Part::Log => &["Figure8Unreliable", "Backup"],
        Part::Persistence if needs_crash => &["Figure8"],
        Part::Persistence => &["Figure8Unreliable"],
        _ if needs_crash => &["SnapshotInstallUnCrash"],
        _ => &["SnapshotInstallUnreliable"],
    };
    let named = |name: &&str| TESTS.iter().find(|test| test.name == *name);
    let nearest = by_nearness.iter().filter_map(named).find(|test| is_taken(test));
    let nearest = nearest.expect("the last test of each list is taken whenever its part is tested");

    let is_other = |test: &&Test| test.part == part && test.name != nearest.name && is_taken(test);
    (nearest, TESTS.iter().filter(is_other).collect())
}

/// Whether the bug behind a failure may show to the course's tester in this way.
fn may_show_as(failure: &Failure, symptom: Symptom) -> bool {
    let is_stuck = matches!(symptom, Symptom::NoLeader | Symptom::NoAgreement | Symptom::TooSlow);
    match failure.verdict() {
        RunVerdict::Panicked => symptom == Symptom::Panic,
        RunVerdict::Expectation => is_stuck,
        _ if failure.broken_rule() == Some("no deadlock") => is_stuck || symptom == Symptom::Hang,
        _ => !is_stuck && !matches!(symptom, Symptom::Panic | Symptom::Hang),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_tests_get_the_time_of_the_parts_that_are_not_tried() {
        let extra =
            |failing, written| fuel_after_failure(failing, PARTS.into_iter().take(written)) - LEAST_FUEL;
        assert_eq!(extra(Part::Snapshots, 4), 0);
        assert_eq!(extra(Part::Log, 2), 0);
        assert_eq!(extra(Part::Log, 3), FUEL_OF_TEST / 2);
    }

    #[test]
    fn the_nearest_test_is_one_that_the_solution_has_to_pass() {
        let nearest = |part, written, year| {
            candidates(part, false, |test| test.part <= written && test.since <= year).0.name
        };
        assert_eq!(nearest(Part::Elections, Part::Elections, 2018), "ReElection");
        assert_eq!(nearest(Part::Log, Part::Log, 2023), "Backup");
        assert_eq!(nearest(Part::Log, Part::Persistence, 2023), "Figure8Unreliable");
        assert_eq!(nearest(Part::Snapshots, Part::Snapshots, 2021), "SnapshotInstallUnreliable");
    }
}
