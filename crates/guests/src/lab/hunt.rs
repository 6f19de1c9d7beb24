//! The hunt in one part, and making its finding small.

use super::event::Event;
use super::run::{Failure, Run, run};
use super::storms::{Storms, suits_the_lab};
use squall::fuzz::{Shrink, Trial};
use squall::plan::Plan;
use squall::runner::{self, Progress};
use std::collections::BTreeMap;
use std::ops::{ControlFlow, Range};
use std::time::{Duration, Instant};

/// The events that shrinking may take: some seconds for most solutions.
const SHRINK_EVENTS: u64 = 250_000;

/// The real time after which it stops all the same.
const SHRINK_TIME: Duration = Duration::from_secs(22);

/// The present moment.
#[expect(clippy::disallowed_methods, reason = "it ends a search, and no record sees it")]
pub(super) fn now() -> Instant {
    Instant::now()
}

/// A departure from the paper in runs that did not fail.
pub(super) struct Warning {
    /// The first example, with the name of its part and its seed.
    pub(super) example: Event,
    pub(super) part: &'static str,
    pub(super) seed: u64,
    pub(super) runs: u64,
}

/// The warnings by the name of their departure.
pub(super) type Warnings = BTreeMap<String, Warning>;

/// The result of a hunt.
#[derive(Default)]
pub(super) struct Hunted {
    pub(super) runs: u64,
    /// The first seed that fails, with its run.
    pub(super) finding: Option<(u64, Run)>,
}

/// The limits of a hunt.
pub(super) struct Hunt {
    pub(super) part: &'static str,
    pub(super) seeds: Range<u64>,
    pub(super) until: Option<Instant>,
    pub(super) threads: usize,
}

impl Hunt {
    /// Runs the seeds in order, up to the first that fails.
    ///
    /// # Errors
    /// If Squall itself panicked.
    pub(super) fn run(&self, storms: &Storms, warnings: &mut Warnings) -> Result<Hunted, String> {
        let count = self.seeds.end - self.seeds.start;
        let progress = Progress::of_seeds(self.until.is_none().then_some(count));
        let (mut hunted, mut trouble) = (Hunted::default(), None);
        let work = |number| run(&storms.plan(self.seeds.start + number), false);
        runner::in_order(self.threads, count, work, |number, result| {
            let seed = self.seeds.start + number;
            progress.step();
            hunted.runs += 1;
            match result {
                Err(message) => trouble = Some(format!("the run of seed {seed} broke off: {message}")),
                Ok(run) if run.failure.is_some() => hunted.finding = Some((seed, run)),
                Ok(run) => self.warn(seed, run.events, warnings),
            }
            let is_late = self.until.is_some_and(|until| now() >= until) || runner::was_interrupted();
            let is_over = is_late || trouble.is_some() || hunted.finding.is_some();
            if is_over { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
        });
        trouble.map_or(Ok(hunted), Err)
    }

    fn warn(&self, seed: u64, events: Vec<Event>, warnings: &mut Warnings) {
        let departures = events.into_iter().rev().filter_map(|it| Some((it.departure()?.to_owned(), it)));
        for (name, example) in BTreeMap::from_iter(departures) {
            warnings.entry(name).or_insert(Warning { example, part: self.part, seed, runs: 0 }).runs += 1;
        }
    }
}

/// The smallest plan that is found to fail in the same way as this run of `origin`.
pub(super) fn shrink(origin: &Plan, found: &Run) -> Plan {
    let Some(failure) = &found.failure else { return origin.clone() };
    // A cluster without clients owes less, so it would stall for another reason.
    let keeps_load =
        |plan: &Plan| !matches!(failure, Failure::Stalled { .. }) || plan.clients == origin.clients;
    let mut attempt = |plan: &Plan| {
        let made = (suits_the_lab(plan) && keeps_load(plan)).then(|| run(plan, false).ok()).flatten();
        made.map_or(Trial { failed: None, events: 0 }, |made| Trial {
            failed: made
                .failure
                .map(|it| it.for_shrinking(made.script.faults.len()))
                .map(|it| (it, made.script)),
            events: made.cost,
        })
    };
    let end = now() + SHRINK_TIME;
    let (must_stop, mut kept) = (|| now() >= end || runner::was_interrupted(), |_: &Plan| ());
    let failure = failure.for_shrinking(found.script.faults.len());
    Shrink::new(found.script.clone(), failure, &mut attempt, &mut kept)
        .resolved_from(origin)
        .within(SHRINK_EVENTS)
        .until(&must_stop)
        .finish()
        .plan
}
