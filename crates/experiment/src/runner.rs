//! Makes runs in parallel, shows their progress, pays for them, and stops at an interrupt.
//!
//! Results are taken and paid in order, so the number of threads changes nothing.

use super::{Budget, Trial, Trials, Yardstick};
use squall_core::plan::{Cell, Plan};
use squall_fuzzer::weighted_events;
use squall_judges::{Assessment, Judges};
use squall_language::scenario::runs_in_memory;
use squall_runner::{Run, abandoning_when, in_order};
use squall_system::files::{go_on_unless, is_interrupt_overdue, was_interrupted};
use squall_system::progress::Progress;
use squall_system::stopwatch::Stopwatch;
use std::cell::OnceCell;
use std::ops::{ControlFlow, Range};
use std::rc::Rc;

/// A run that is under way gets these nanoseconds beyond a time limit.
const GRACE: u64 = 3_000_000_000;

/// Makes runs. Its methods return `None` after an interrupt or a panic, or if the budget does not last.
pub struct Runner {
    threads: usize,
    shows_progress: bool,
    /// Whether runs that can hardly change the answer are left out.
    pub stops_early: bool,
    pub budget: Budget,
    /// No run begins once this watch shows these nanoseconds.
    deadline: Option<(Stopwatch, u64)>,
    /// Runs are given up once this one does.
    end_of_grace: Option<(Stopwatch, u64)>,
    /// The progress that all its runs share, in place of a bar for each series.
    search: Option<Rc<Progress>>,
    /// The error of the first trial that panicked.
    panic: OnceCell<anyhow::Error>,
}

impl Runner {
    /// A runner whose budget has no limit.
    pub fn new(threads: usize, shows_progress: bool) -> Self {
        Self {
            threads,
            shows_progress,
            stops_early: true,
            deadline: None,
            end_of_grace: None,
            search: None,
            budget: Budget::unlimited(1),
            panic: OnceCell::new(),
        }
    }

    /// A runner like this one that pays from another budget.
    pub fn within(&self, budget: Budget) -> Self {
        Self { budget, panic: OnceCell::new(), search: self.search.clone(), ..*self }
    }

    /// A runner for a search of unknown length, whose progress has this title.
    pub fn searching(&self, title: &str) -> Self {
        let search =
            self.search.clone().or_else(|| self.shows_progress.then(|| Progress::of_search(title).into()));
        Self { search, ..self.within(self.budget.clone()) }
    }

    /// A runner that makes no more runs at a time than fit into memory, if they are like this one.
    pub fn for_runs_like(&self, plan: &Plan) -> Self {
        Self { threads: self.threads.min(runs_in_memory(plan)).max(1), ..self.within(self.budget.clone()) }
    }

    /// Limits all its work, and that of the runners made from it, to this many nanoseconds of real time.
    pub fn with_time_limit(self, nanos: Option<u64>) -> Self {
        let end_of_grace = nanos.map(|nanos| (Stopwatch::start(), nanos.saturating_add(GRACE)));
        Self { end_of_grace, ..self.for_time(nanos) }
    }

    /// Begins runs for only this many nanoseconds of real time, or else until the grace of its limit ends.
    pub fn for_time(self, nanos: Option<u64>) -> Self {
        Self { deadline: nanos.map(|nanos| (Stopwatch::start(), nanos)), ..self }
    }

    /// The nanoseconds until its deadline, if it has one.
    pub fn time_left(&self) -> Option<u64> {
        self.deadline.map(|(watch, nanos)| nanos.saturating_sub(watch.nanos()))
    }

    /// Whether an interrupt or the deadline has ended its runs.
    pub fn is_stopped(&self) -> bool {
        was_interrupted() || self.time_left() == Some(0) || self.has_given_up()
    }

    /// Whether even the runs that were under way have had to end.
    pub fn has_given_up(&self) -> bool {
        self.must_give_up()()
    }

    /// Calls `work`, which makes runs on this thread. `None` if one had to be given up.
    pub fn unless_given_up<T>(&self, work: impl FnOnce() -> T) -> Option<T> {
        abandoning_when(self.must_give_up(), work)
    }

    fn must_give_up(&self) -> impl Fn() -> bool + Copy + use<> {
        let end_of_grace = self.end_of_grace;
        move || is_interrupt_overdue() || end_of_grace.is_some_and(|(watch, nanos)| watch.nanos() >= nanos)
    }

    /// Like [`each`](Self::each), but it shows nothing, and ends only when `take` breaks or a run is given
    /// up.
    pub fn in_order<T: Send>(
        &self,
        count: u64,
        run: impl Fn(u64) -> T + Sync,
        mut take: impl FnMut(u64, T) -> ControlFlow<()>,
    ) {
        let must_give_up = self.must_give_up();
        let run = |number| abandoning_when(must_give_up, || run(number));
        in_order(self.threads, count, run, |number, result| match result {
            Some(result) => take(number, result),
            None => ControlFlow::Break(()),
        });
    }

    /// Makes all runs with all seeds, even where the result is clear sooner.
    pub fn exhaustive(self) -> Self {
        Self { stops_early: false, ..self }
    }

    /// Why the runs gave no result: the panic of a trial if there was one, and otherwise `interrupted`.
    pub fn failure<F: From<anyhow::Error>>(self, interrupted: F) -> F {
        self.panic.into_inner().map_or(interrupted, F::from)
    }

    /// Calls `run` with each number below `count`, and `take` with each result in that order. It ends early
    /// once the budget is spent, but only a [stop](Self::is_stopped) gives `None`.
    pub fn each<T: Send>(
        &self,
        count: u64,
        bar: impl FnOnce(u64) -> Progress,
        run: impl Fn(u64) -> T + Sync,
        mut take: impl FnMut(u64, T),
    ) -> Option<()> {
        let progress = self.search.clone().or_else(|| self.shows_progress.then(|| bar(count).into()));
        self.in_order(count, run, |number, result| {
            take(number, result);
            progress.iter().for_each(|progress| progress.step());
            go_on_unless(self.budget.left() == 0 || self.panic.get().is_some() || self.is_stopped())
        });
        (!self.is_stopped()).then_some(())
    }

    /// The results of [`each`](Self::each), as far as it comes.
    pub fn collect<T: Send>(
        &self,
        count: u64,
        bar: impl FnOnce(u64) -> Progress,
        run: impl Fn(u64) -> T + Sync,
    ) -> Vec<T> {
        let mut results = Vec::new();
        self.each(count, bar, run, |_, result| results.push(result));
        results
    }

    /// Makes `count` short runs that each measure one thing, such as an election. `trial` gets the number of
    /// each, and gives its cell and its seed.
    pub fn trials(&self, count: u64, trial: &(dyn Fn(u64) -> (Cell, u64) + Sync)) -> Option<Vec<Trial>> {
        let run = |number| {
            let (cell, seed) = trial(number);
            run_trial(&cell, seed)
        };
        let mut results = Vec::new();
        self.each(count, Progress::of_trials, run, |_, result| match result {
            Ok(result) => results.push(result),
            Err(panic) => drop(self.panic.set(panic)),
        })?;
        (results.len() as u64 == count).then_some(results)
    }

    /// Makes one such run with each of these seeds.
    pub fn repeat(&self, cell: &Cell, seeds: &Range<u64>) -> Option<Vec<Trial>> {
        self.trials(seeds.end - seeds.start, &|number| (cell.clone(), seeds.start + number))
    }

    /// Runs each variant of a scenario with these seeds, which may wrap around. All share one yardstick.
    pub fn runs(&self, original: &Plan, variants: &[&Plan], seeds: Range<u64>) -> Option<Vec<Trials>> {
        let each = seeds.end.wrapping_sub(seeds.start);
        let run = |number: u64| {
            let seed = seeds.start.wrapping_add(number % each);
            let variant = Plan { seed, ..variants[(number / each) as usize].clone() };
            let (trial, assessment, _) =
                run_variant(Judges::new(&variant).without_causes(), original, &variant);

            // The figures of a part of a run can't be compared with those of whole ones.
            match assessment.ending.limit() {
                Some(stop) => Err(anyhow::anyhow!("a run with seed {seed} {stop}")),
                None => Ok(trial),
            }
        };

        let mut all = vec![Trials::default(); variants.len()];
        self.each(each.saturating_mul(variants.len() as u64), Progress::of_runs, run, |number, trial| {
            match trial {
                Ok(trial) => {
                    self.budget.spend(trial.cost);
                    all[(number / each) as usize].0.push(trial);
                }
                Err(stop) => drop(self.panic.set(stop)),
            }
        })?;
        if self.panic.get().is_some() {
            return None;
        }

        Yardstick::align(&mut all);
        (self.budget.left() > 0).then_some(all)
    }
}

/// Runs a variant on this thread.
pub fn run_variant(judges: Judges, original: &Plan, variant: &Plan) -> (Trial, Assessment, Judges) {
    let run = Run::new(variant).without_digest().judge_with(judges);
    let assessment = run.assess();
    (trial_of_variant(original, variant, &assessment, &run.judges), assessment, run.judges)
}

/// The trial of a variant whose run is over.
pub fn trial_of_variant(original: &Plan, variant: &Plan, assessment: &Assessment, judges: &Judges) -> Trial {
    Trial {
        cost: weighted_events(variant, assessment),
        ..Trial::of_variant(original, variant, assessment, judges)
    }
}

/// Runs one trial on this thread. A panic becomes an error that names the seed.
pub fn run_trial(cell: &Cell, seed: u64) -> anyhow::Result<Trial> {
    let run = squall_runner::watched_trial(cell, seed);
    let run = run.map_err(|panicked| anyhow::anyhow!("a run with seed {seed} panicked: {panicked}"))?;
    Ok(Trial::of_watched(&cell.plan, &run, None))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_pass_that_is_due_to_a_slower_disk_proves_nothing() {
        let [fast, slow] = ["1ms", "40ms"].map(|flush| {
            let text = format!(
                r#"(format: 1, name: "stall", duration: "6s", network: (default: (latency: "35ms")),
                cluster: (voters: 3, first_leader: 1, disk: (flush: "{flush}"), rpc: (timeout: "400ms"),
                    raft: (heartbeat: "100ms", election_timeout: ("1s", "2s"))),
                clients: (count: 3, start: "1s", arrival: OpenLoop(rate: 20), timeout: "1s"),
                faults: [(at: "4s", for: "170ms", do: Pause(Leader))],
                expect: [Availability(at_least: 0.98)])"#
            );
            squall_language::scenario::read(&text).expect("valid").0
        });
        let runs = Runner::new(1, false).runs(&fast, &[&fast, &slow], 0..10).expect("no interrupt");
        assert!(runs[1].passes() > runs[0].passes());
        assert!(runs[1].had_it_easier(&runs[0]) && !runs[0].had_it_easier(&runs[1]));
    }

    #[test]
    fn a_trial_is_the_same_without_causes() {
        for name in ["outages/leader-flaps", "outages/hung-state-machine", "incidents/snapshot-loop"] {
            let file = squall_scenarios::SHIPPED.get_file(format!("{name}.ron")).expect("a file");
            let (plan, _) = squall_language::scenario::read(file.contents_utf8().expect("text")).unwrap();
            let trial = |judges| run_variant(judges, &plan, &plan).0;
            assert_eq!(trial(Judges::new(&plan).without_causes()), trial(Judges::new(&plan)), "{name}");
        }
    }
}
