//! The hunt in one part, and making its finding small.

use super::event::{Event, Kind};
use super::limits::{self, Missed};
use super::run::{Failure, Run, run};
use super::solution::Year;
use super::storms::suits_the_lab;
use super::trials::{Trials, Tried};
use squall::cli::lab::Part;
use squall::fuzz::{Shrink, Trial};
use squall::plan::Plan;
use squall::runner::{self, Progress};
use std::collections::BTreeMap;
use std::ops::{ControlFlow, Range};
use std::time::Instant;

/// A part holds only after this many runs, however long they take. They include each drill twice.
pub(super) const FEWEST_RUNS: u64 = 20;

/// At least this many of them have to reach what the part is about. The hunt goes on for them up to
/// `MOST_RUNS_TO_REACH`, also after its time.
pub(super) const FEWEST_REACHING: u64 = 3;
const MOST_RUNS_TO_REACH: u64 = 60;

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
    /// The first example, with the name of its part, its seed and its run.
    pub(super) example: T,
    pub(super) part: &'static str,
    pub(super) seed: u64,
    pub(super) script: Plan,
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

/// The result of a hunt.
#[derive(Default)]
pub(super) struct Hunted {
    pub(super) runs: u64,
    /// The number of runs that reached what the part is about.
    pub(super) reaching: u64,
    /// The first seed that fails, with its run.
    pub(super) finding: Option<(u64, Tried)>,
}

/// The limits of a hunt.
pub(super) struct Hunt {
    pub(super) part: &'static str,
    pub(super) year: Year,
    /// The seeds that the user has chosen.
    pub(super) seeds: Option<Range<u64>>,
    pub(super) until: Option<Instant>,
    pub(super) threads: usize,
}

impl Hunt {
    /// Runs the seeds in order, up to the first that fails.
    ///
    /// # Errors
    /// If Squall itself panicked.
    pub(super) fn run(&self, trials: &Trials, seen: &mut Seen) -> Result<Hunted, String> {
        let seeds = self.seeds.clone().unwrap_or(0..u64::MAX / 2);
        let count = seeds.end - seeds.start;
        let progress = Progress::of_seeds(self.until.is_none().then_some(count));

        let mut hunted = Hunted::default();
        let mut trouble = None;
        let work = |number| trials.of_seed(seeds.start + number);
        runner::in_order(self.threads, count, work, |number, result| {
            let seed = seeds.start + number;
            progress.step();
            hunted.runs += 1;
            match result {
                Err(message) => trouble = Some(format!("the run of seed {seed} broke off: {message}")),
                Ok(tried) if tried.run.failure.is_some() => hunted.finding = Some((seed, tried)),
                Ok(tried) => {
                    hunted.reaching += u64::from(reaches(trials.part, &tried.run.events));
                    self.note(seed, &tried, seen);
                }
            }

            let is_over = trouble.is_some() || hunted.finding.is_some() || self.has_enough(&hunted);
            if is_over || runner::was_interrupted() {
                ControlFlow::Break(())
            } else {
                ControlFlow::Continue(())
            }
        });
        trouble.map_or(Ok(hunted), Err)
    }

    fn has_enough(&self, hunted: &Hunted) -> bool {
        let is_late = self.until.is_some_and(|until| now() >= until);
        let has_reached = hunted.reaching >= FEWEST_REACHING || hunted.runs >= MOST_RUNS_TO_REACH;
        is_late && hunted.runs >= FEWEST_RUNS && has_reached
    }

    fn note(&self, seed: u64, Tried { run, judging, .. }: &Tried, seen: &mut Seen) {
        for event in run.departures() {
            self.count(&mut seen.warnings, event.departure().unwrap_or_default(), event, seed, run);
        }
        for missed in judging.drill.iter().flat_map(|drill| limits::missed(*drill, run, self.year)) {
            self.count(&mut seen.missed, missed.title, &missed, seed, run);
        }
    }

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

fn reaches(part: Part, events: &[Event]) -> bool {
    let steps: &[Kind] = match part {
        Part::Elections => &[Kind::Leader, Kind::Leader],
        Part::Log => &[Kind::Leader, Kind::Leader, Kind::Apply],
        Part::Persistence => &[Kind::Restart, Kind::Apply],
        _ => &[Kind::Install],
    };
    let mut events = events.iter();
    steps.iter().all(|step| events.any(|event| event.kind == *step))
}

/// The smallest plan that is found to fail in the same way.
pub(super) fn shrink(Tried { plan: origin, judging, run: found }: &Tried) -> Plan {
    let Some(failure) = &found.failure else { return origin.clone() };

    // A cluster with fewer commands owes less, so it would stall for another reason.
    let is_stall = matches!(failure, Failure::Stalled(_));
    let has_load =
        |plan: &Plan| plan.clients == origin.clients && plan.extras.requests == origin.extras.requests;
    // The report and the page name one seed.
    let may_be_tried =
        |plan: &Plan| suits_the_lab(plan) && plan.seed == origin.seed && (!is_stall || has_load(plan));

    let mut attempt = |plan: &Plan| {
        let Some(made) = may_be_tried(plan).then(|| run(plan, *judging, false).ok()).flatten() else {
            return Trial { failed: None, events: 0 };
        };
        let failure = made.failure.map(|failure| failure.for_shrinking(made.script.faults.len()));
        Trial { failed: failure.map(|failure| (failure, made.script)), events: made.cost }
    };

    let failure = failure.for_shrinking(found.script.faults.len());
    Shrink::new(found.script.clone(), failure, &mut attempt, &mut |_: &Plan| ())
        .resolved_from(origin)
        .within(SHRINK_EVENTS)
        .until(&runner::was_interrupted)
        .finish()
        .plan
}

#[cfg(test)]
mod tests {
    use super::super::conclusion::{Conclusion, Outcome};
    use super::*;
    use squall::ids::NodeId;
    use squall::report::RunVerdict;
    use squall::time::Time;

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
        let hunted = |runs, reaching| Hunted { runs, reaching, finding: None };
        let late = Hunt { part: "snapshots", year: Year(2023), seeds: None, until: Some(now()), threads: 1 };
        assert!(late.has_enough(&hunted(20, 3)));
        assert!(!late.has_enough(&hunted(59, 2)));
        assert!(late.has_enough(&hunted(60, 2)));

        for (reaching, text, passes) in
            [(2, "no verdict: 2 of 60 runs had a snapshot on applyCh", false), (3, "holds in 60 runs", true)]
        {
            let earlier = Outcome::of_hunt(Part::Log, "log", &hunted(60, 60), 0);
            let outcome = Outcome::of_hunt(Part::Snapshots, "snapshots", &hunted(60, reaching), 0);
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
