//! The hunt in one part: it tries seeds in order until one fails or its time is over. A failing run is then
//! made small, so that its report is short.

use super::event::{Event, Kind};
use super::limits::{self, Missed};
use super::run::{Failure, Run, run};
use super::solution::Year;
use super::storms::suits_the_lab;
use super::trials::{Trials, Tried};
use squall_core::plan::Plan;
use squall_findings::{Shrink, Trial};
use squall_system::files::unless_interrupted;
use squall_system::lab::Part;
use squall_system::progress::Progress;
use std::collections::BTreeMap;
use std::io::IsTerminal;
use std::ops::{ControlFlow, Range};
use std::time::Instant;

/// A part holds only after this many runs, however long they take. They include each drill twice.
pub(super) const FEWEST_RUNS: u64 = 20;

/// At least this many of them have to reach what the part is about. The hunt goes on for them up to
/// `MOST_RUNS_TO_REACH`, also after its time.
pub(super) const FEWEST_REACHING: u64 = 3;
const MOST_RUNS_TO_REACH: u64 = 60;

/// The seeds of a hunt that only its time limits: more than it can ever try.
const ENDLESS_SEEDS: Range<u64> = 0..u64::MAX / 2;

/// The events that shrinking may take: some seconds for most solutions. With a limit on real time the same
/// seed would tell another story on a busy machine.
const SHRINK_EVENTS: u64 = 250_000;

/// The present moment.
#[expect(clippy::disallowed_methods, reason = "it ends a search, and no record sees it")]
pub(super) fn now() -> Instant {
    Instant::now()
}

/// Something that was wrong in runs that did not fail.
pub(super) struct Recurring<T> {
    /// The first example, with its part, its seed and its run.
    pub(super) example: T,
    pub(super) part: Part,
    pub(super) seed: u64,
    pub(super) script: Plan,
    /// The number of runs that had it.
    pub(super) runs: u64,
}

/// What the hunts of all parts have seen without ending.
#[derive(Default)]
pub(super) struct Seen {
    /// Departures from the paper, by their names.
    pub(super) warnings: BTreeMap<String, Recurring<Event>>,
    /// Demands of the course, by their titles.
    pub(super) missed: BTreeMap<String, Recurring<Missed>>,
}

impl Seen {
    /// The number of demands that were first missed in this part.
    pub(super) fn missed_in(&self, part: Part) -> u64 {
        self.missed.values().filter(|missed| missed.part == part).count() as u64
    }
}

/// The first seed of a part that fails, with its run. That may also be a run with a doubt about a field,
/// which `doubts` settles before anything is reported.
pub(super) struct FailingSeed {
    pub(super) part: Part,
    pub(super) seed: u64,
    pub(super) tried: Tried,
}

/// The result of a hunt.
#[derive(Default)]
pub(super) struct Hunted {
    pub(super) runs: u64,
    /// The number of runs that reached what the part is about.
    pub(super) reaching: u64,
    pub(super) failing_seed: Option<FailingSeed>,
}

/// The limits of a hunt.
pub(super) struct Hunt {
    pub(super) part: Part,
    pub(super) year: Year,
    /// The seeds that the user has chosen.
    pub(super) seeds: Option<Range<u64>>,
    /// When its time is over; `None` if only its seeds limit it.
    pub(super) until: Option<Instant>,
    pub(super) threads: usize,
}

impl Hunt {
    /// Runs the seeds in order, up to the first that fails.
    ///
    /// # Errors
    /// If Squall itself panicked.
    pub(super) fn run(&self, trials: &Trials, seen: &mut Seen) -> Result<Hunted, String> {
        let seeds = self.seeds.clone().unwrap_or(ENDLESS_SEEDS);
        let count = seeds.end - seeds.start;

        // In a pipe the lines on progress would stand between those of the parts.
        let is_watched = std::io::stderr().is_terminal();
        let progress = is_watched.then(|| Progress::of_seeds(self.until.is_none().then_some(count)));

        // Seeds are tried in parallel, but their results are taken in order. So the first seed that fails
        // does not depend on the number of threads.
        let mut hunted = Hunted::default();
        let mut trouble = None;
        let try_seed = |number| unless_interrupted(|| trials.of_seed(seeds.start + number));
        squall_runner::in_order(self.threads, count, try_seed, |number, result| {
            let Some(result) = result else { return ControlFlow::Break(()) };
            let seed = seeds.start + number;
            progress.iter().for_each(Progress::step);
            match result {
                Ok(tried) => self.take_result(seed, tried, &mut hunted, seen),
                Err(message) => trouble = Some(format!("the run of seed {seed} broke off: {message}")),
            }

            let is_over = trouble.is_some() || hunted.failing_seed.is_some() || self.has_enough(&hunted);
            if is_over || squall_system::files::was_interrupted() {
                ControlFlow::Break(())
            } else {
                ControlFlow::Continue(())
            }
        });

        match trouble {
            Some(message) => Err(message),
            None => Ok(hunted),
        }
    }

    /// Whether the time is over, and the hunt has the runs for a verdict or has given up on getting them.
    fn has_enough(&self, hunted: &Hunted) -> bool {
        let is_late = self.until.is_some_and(|until| now() >= until);
        let has_reached = hunted.reaching >= FEWEST_REACHING || hunted.runs >= MOST_RUNS_TO_REACH;
        is_late && hunted.runs >= FEWEST_RUNS && has_reached
    }

    /// Adds the run of a seed to the result of this hunt, and its lesser problems to those of all hunts.
    fn take_result(&self, seed: u64, tried: Tried, hunted: &mut Hunted, seen: &mut Seen) {
        hunted.runs += 1;
        if tried.run.ends_hunt() {
            hunted.failing_seed = Some(FailingSeed { part: self.part, seed, tried });
            return;
        }

        let run = &tried.run;
        if reaches(self.part, &run.events) {
            hunted.reaching += 1;
        }
        for event in run.departures() {
            self.count(&mut seen.warnings, event.departure().unwrap_or_default(), event, seed, run);
        }

        // The course's limits hold only on the reliable network of a drill.
        if let Some(drill) = tried.judging.drill {
            for missed in limits::missed(drill, run, self.year) {
                self.count(&mut seen.missed, missed.title, &missed, seed, run);
            }
        }
    }

    /// Counts a run for the problem with this name. The example is kept if the problem is new to `all`.
    fn count<T: Clone>(
        &self,
        all: &mut BTreeMap<String, Recurring<T>>,
        name: &str,
        example: &T,
        seed: u64,
        run: &Run,
    ) {
        let first = || Recurring {
            example: example.clone(),
            part: self.part,
            seed,
            script: run.script.clone(),
            runs: 0,
        };
        all.entry(name.to_owned()).or_insert_with(first).runs += 1;
    }
}

/// What a run has to reach to be evidence for a part.
pub(super) const fn goal(part: Part) -> &'static str {
    match part {
        Part::Elections => "a second leader",
        Part::Log => "a command applied under a second leader",
        Part::Persistence => "a command applied after a restart",
        _ => "a snapshot on applyCh",
    }
}

/// Whether a run with these events has reached the [`goal`] of a part.
fn reaches(part: Part, events: &[Event]) -> bool {
    let steps: &[Kind] = match part {
        Part::Elections => &[Kind::Leader, Kind::Leader],
        Part::Log => &[Kind::Leader, Kind::Leader, Kind::Apply],
        Part::Persistence => &[Kind::Restart, Kind::Apply],
        _ => &[Kind::Install],
    };

    // The steps have to come in this order, so the search for each goes on where the last one has ended.
    let mut later_events = events.iter();
    steps.iter().all(|step| later_events.any(|event| event.kind == *step))
}

/// The smallest plan that is found to fail in the same way.
pub(super) fn shrink(original: &Tried) -> Plan {
    let Some(failure) = &original.run.failure else { return original.plan.clone() };
    let script = &original.run.script;
    let _progress = Progress::of_wait("making the failing run smaller");

    // Squall's shrinker proposes ever smaller plans, and keeps those that fail like the original.
    let mut attempt = |smaller: &Plan| try_smaller(smaller, original);
    let mut ignore_progress = |_: &Plan| ();
    let failure = failure.for_shrinking(script.faults.len());
    Shrink::new(script.clone(), failure, &mut attempt, &mut ignore_progress)
        .resolved_from(&original.plan)
        .within(SHRINK_EVENTS)
        .until(&squall_system::files::was_interrupted)
        .finish()
        .plan
}

/// Runs a plan that the shrinker proposes. One that the lab can't use counts as a run without a failure.
fn try_smaller(smaller: &Plan, original: &Tried) -> Trial {
    if may_replace(smaller, original)
        && let Some(Ok(run)) = unless_interrupted(|| run(smaller, original.judging, false))
    {
        let faults = run.script.faults.len();
        let failed = run.failure.map(|failure| (failure.for_shrinking(faults), run.script));
        return Trial { failed, events: run.cost };
    }
    Trial { failed: None, events: 0 }
}

/// Whether a smaller plan may be reported in place of the original, if it fails.
fn may_replace(smaller: &Plan, original: &Tried) -> bool {
    // The report and the page name one seed.
    if !suits_the_lab(smaller) || smaller.seed != original.plan.seed {
        return false;
    }

    // A cluster with fewer commands owes less, so it would stall for another reason.
    let is_stall = matches!(original.run.failure, Some(Failure::Stalled(_)));
    smaller.clients == original.plan.clients || !is_stall
}

#[cfg(test)]
mod tests {
    use super::super::conclusion::{Conclusion, Outcome};
    use super::*;
    use squall_core::ids::NodeId;
    use squall_core::time::Time;
    use squall_judges::RunVerdict;

    fn events(kinds: &str) -> Vec<Event> {
        let read =
            |kind| Event::read(Time::ZERO, NodeId(1), &format!("{kind}\t1\t0\t0\t\t")).expect("a remark");
        kinds.split(' ').map(read).collect()
    }

    #[test]
    fn a_run_is_evidence_only_if_it_reaches_what_its_part_is_about() {
        for (part, too_little, enough) in [
            (Part::Elections, "vote leader vote", "leader vote leader"),
            (Part::Log, "leader apply leader commit", "leader leader apply"),
            (Part::Persistence, "leader apply restart leader", "restart leader apply"),
            (Part::Snapshots, "leader log restart apply", "leader install"),
        ] {
            assert!(!reaches(part, &events(too_little)), "{too_little}");
            assert!(reaches(part, &events(enough)), "{enough}");
        }
    }

    #[test]
    fn with_too_little_evidence_a_hunt_goes_on_and_then_has_no_verdict() {
        let hunted = |runs, reaching| Hunted { runs, reaching, failing_seed: None };
        let late =
            Hunt { part: Part::Snapshots, year: Year(2023), seeds: None, until: Some(now()), threads: 1 };
        assert!(late.has_enough(&hunted(20, 3)));
        assert!(!late.has_enough(&hunted(59, 2)));
        assert!(late.has_enough(&hunted(60, 2)));

        for (reaching, text, passes) in
            [(2, "no verdict: 2 of 60 runs had a snapshot on applyCh", false), (3, "holds in 60 runs", true)]
        {
            let earlier = Outcome::of_hunt(Part::Log, &hunted(60, 60), 0);
            let outcome = Outcome::of_hunt(Part::Snapshots, &hunted(60, reaching), 0);
            assert_eq!(outcome.text, text);

            let conclusion = Conclusion {
                parts: vec![earlier, outcome],
                failure: None,
                missed: Vec::new(),
                warnings: Vec::new(),
            };
            assert_eq!(conclusion.verdict() == RunVerdict::Pass, passes);
        }
    }
}
