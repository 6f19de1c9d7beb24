//! Would the course's tests see a bug? Squall answers that by playing them in simulated time.
//!
//! The run that has found a failure says little on this: it has other faults than the course, and Squall
//! judges steps that the course never looks at. So the `scripts` bring about what the course's do, and the
//! `tester` fails them only for what the course's tester can see.

mod scripts;
mod tester;

use super::Lab;
use super::drills::reliable;
use super::run::{Failure, Run};
use super::storms::Storms;
use super::survey::Harness;
use super::text::{TITLE, Text};
use scripts::{TESTS, Test};
use squall::cli::lab::{Part, Trouble};
use squall::plan::{Action, Plan};
use squall::report::RunVerdict;
use squall::report::format::counted;
use squall::runner;
use std::collections::BTreeMap;
use tester::{Ending, Symptom};

/// The nearest test is played this often, unless the work runs out.
const MOST_RUNS: u64 = 10;

/// With fewer runs of the nearest test, it means little that none has failed.
const FEWEST_RUNS: u64 = 2;

/// The work for all runs, as the tester counts it: about 20 seconds. With a limit on real time the same
/// solution would get another answer on a busy machine.
const WORK: u64 = 1_500_000;

/// What the course's tests make of a solution with a bug.
pub(super) struct Prospect {
    /// The first test that has failed, or else the one that comes nearest to the bug.
    pub(super) test: &'static str,
    /// How often that test was played, and how often it failed.
    pub(super) runs: u64,
    pub(super) failed: u64,
    /// How it failed first, and whether the reported failure would show in that way.
    symptom: Option<(Symptom, bool)>,
    /// The number of other tests that were played once, and passed.
    others: u64,
}

impl Prospect {
    /// Writes its section of a report.
    pub(super) fn write(&self, text: &mut Text) {
        text.heading(TITLE, "Would the course's tests see it?");
        text.indented(&self.answer());
    }

    fn answer(&self) -> String {
        let Self { test, failed, .. } = self;
        let runs = counted(self.runs, "run");

        if let Some((symptom, fits)) = self.symptom {
            let word = if self.failed * 2 >= self.runs { "Yes" } else { "Sometimes" };
            let caveat = if fits { "" } else { " That may come from another bug." };
            return format!(
                "{word}: in Squall's imitation, `{test}` fails in {failed} of {runs}, since {}.{caveat}",
                symptom.describe()
            );
        }
        if self.runs < FEWEST_RUNS {
            return format!(
                "Squall can't tell, since your code takes long to simulate. The nearest test is `{test}`."
            );
        }
        format!(
            "Hardly: this is a real bug, but in Squall's imitation the nearest test, `{test}`, passes \
             {runs}, as does one run of {}. It may still fail now and then.",
            counted(self.others, "other test")
        )
    }
}

/// Plays tests until its work is used up.
struct Player<'a> {
    lab: &'a Lab<'a>,
    /// A plan without faults for each part whose tests have been played.
    plans: BTreeMap<Part, Plan>,
    work_left: u64,
}

impl Player<'_> {
    /// Plays a test with a seed.
    fn play(&mut self, test: &Test, seed: u64) -> Result<Ending, Trouble> {
        if self.work_left == 0 || runner::was_interrupted() {
            return Ok(Ending::Unfinished);
        }
        if !self.plans.contains_key(&test.part) {
            let software = self.lab.survey.software(test.part, Harness::COURSE)?;
            self.plans.insert(test.part, reliable(Storms::new(test.part, software).plan(0)));
        }
        Ok(tester::play(test, &self.plans[&test.part], seed, self.lab.solution.year, &mut self.work_left))
    }

    /// Plays the test of a prospect with further seeds, until it has this many runs.
    fn repeat(
        &mut self,
        test: &Test,
        prospect: &mut Prospect,
        runs: u64,
        failure: &Failure,
    ) -> Result<(), Trouble> {
        while prospect.runs < runs {
            match self.play(test, prospect.runs)? {
                Ending::Unfinished => break,
                Ending::Passed => {}
                Ending::Failed(symptom) => {
                    prospect.failed += 1;
                    prospect.symptom.get_or_insert((symptom, may_show_as(failure, symptom)));
                }
            }
            prospect.runs += 1;
        }
        Ok(())
    }
}

impl Lab<'_> {
    /// Plays the tests that may reach the failure of a shrunk run in this part.
    pub(super) fn prospect(&self, part: Part, run: &Run, failure: &Failure) -> Result<Prospect, Trouble> {
        let has_crash = run.script.actions().any(|action| matches!(action, Action::Crash(_)));
        let is_taken = |test: &Test| self.obstacle(test.part).is_none() && test.since <= self.solution.year.0;
        let (nearest, others) = candidates(part, has_crash, is_taken);

        let mut player = Player { lab: self, plans: BTreeMap::new(), work_left: WORK };
        let untried =
            |test: &Test| Prospect { test: test.name, runs: 0, failed: 0, symptom: None, others: 0 };
        let mut prospect = untried(nearest);
        player.repeat(nearest, &mut prospect, FEWEST_RUNS, failure)?;

        // The nearest test is only a guess. Another that fails at once is nearer.
        for test in others {
            if prospect.failed > 0 {
                break;
            }
            let mut other = untried(test);
            player.repeat(test, &mut other, 1, failure)?;
            if other.failed > 0 {
                player.repeat(test, &mut other, MOST_RUNS, failure)?;
                return Ok(other);
            }
            prospect.others += other.runs;
        }

        player.repeat(nearest, &mut prospect, MOST_RUNS, failure)?;
        Ok(prospect)
    }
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
    fn the_nearest_test_is_one_that_the_solution_has_to_pass() {
        let nearest = |part, written, year| {
            candidates(part, false, |test| test.part <= written && test.since <= year).0.name
        };
        assert_eq!(nearest(Part::Elections, Part::Elections, 2018), "ReElection");
        assert_eq!(nearest(Part::Log, Part::Log, 2023), "Backup");
        assert_eq!(nearest(Part::Log, Part::Persistence, 2023), "Figure8Unreliable");
        assert_eq!(nearest(Part::Snapshots, Part::Snapshots, 2021), "SnapshotInstallUnreliable");
    }

    #[test]
    fn too_few_runs_promise_nothing() {
        let passed = |runs| Prospect { test: "Backup", runs, failed: 0, symptom: None, others: 2 }.answer();
        assert!(passed(1).starts_with("Squall can't tell") && passed(2).starts_with("Hardly"));
    }
}
