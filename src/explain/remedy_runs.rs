//! Runs a scenario as it stands and with each remedy, over the same seeds from its own on.
//!
//! With another seed a fault may hit another node. So a remedy that acts on a node is aimed anew in each run,
//! by that run's blame. Where it finds nothing to act on, the run stays as it is.
//!
//! A remedy can gain only where there is trouble. So if the trouble is over early, runs that end there sort
//! out the useless remedies. Their clients begin only shortly before the trouble, unless that changes the
//! loss. The other remedies get whole runs, which also show any harm that they do earlier or later.
//!
//! If outages are long, the runs may have a thin load instead. The first seed then also runs under the full
//! load: as it stands before all other runs, and afterwards with the remedies that matter. If the two loads
//! disagree, the full one decides.

use crate::advise::thinning::{self, Thinning};
use crate::advise::{FEW_SEEDS, Goal, Remedy, Trial, Trials, aimed_remedies, race, usual_faults};
use crate::files::{go_on_unless, was_interrupted};
use crate::paired_runs::run;
use squall_core::plan::Plan;
use squall_core::time::{Duration, Time};
use squall_core::trace::FaultSource;
use squall_fuzzer::runner::{Progress, in_order};
use squall_judges::report::{ExtendedReport, Judges};
use std::cell::LazyCell;
use std::ops::Range;

/// What is to be run.
#[derive(Clone, Copy)]
pub(super) struct Request<'a> {
    pub(super) plan: &'a Plan,
    pub(super) goal: Goal,
    /// Maximum number of seeds for each remedy.
    pub(super) seeds: u64,
    /// Whether the remedies [`race`] for the seeds, in short or thin runs if those will do.
    pub(super) hurries: bool,
    pub(super) threads: usize,
}

/// The results of all runs.
pub(super) struct Results {
    /// The runs without a remedy.
    pub(super) present: Trials,
    /// The runs with each remedy. One that was dropped on the way has fewer runs.
    pub(super) with_remedy: Vec<Trials>,
    /// The load of these runs, unless it is the full one.
    pub(super) thinning: Option<Thinning>,
}

/// Makes the runs. If they are interrupted, there are no results.
pub(super) struct RemedyRuns<'a> {
    request: Request<'a>,
    /// The runs of the first few seeds without a remedy. They show what is usually blamed.
    first: Vec<Baseline>,
    /// If the load is thin: the run of the first seed under the full load.
    control: Option<Baseline>,
    thinning: Option<Thinning>,
}

/// The run of one seed without a remedy.
#[derive(Clone)]
struct Baseline {
    /// The scenario with this seed, and with its full load.
    plan: Plan,
    thinning: Option<Thinning>,
    cut_to: Option<Cut>,
    trial: Trial,
    report: ExtendedReport,
}

/// The part of a scenario that a short run has.
#[derive(Clone, Copy)]
struct Cut {
    /// For how much longer than in the scenario the clients wait before their first operation.
    idle: Duration,
    /// The length of the run, with that idle time.
    length: Duration,
}

impl<'a> RemedyRuns<'a> {
    /// Chooses the load, and runs the first seeds without a remedy. `report` is of the run that is explained.
    pub(super) fn begin(request: Request<'a>, report: &ExtendedReport) -> Option<Self> {
        let Request { plan, goal, hurries, .. } = request;
        let full = Baseline::new(plan, 0, None);
        let mut runs = Self { request, first: Vec::new(), control: None, thinning: None };

        let thinning = Thinning::for_run(plan, report, goal).filter(|_| hurries);
        match thinning.map(|thinning| Baseline::new(plan, 0, Some(thinning))) {
            Some(thin) if thinning::agree(&thin.trial, &full.trial) => {
                runs.first.push(thin);
                runs.control = Some(full);
                runs.thinning = thinning;
            }
            _ => runs.first.push(full),
        }

        let others = 1..request.seeds.min(FEW_SEEDS);
        let others = runs.in_parallel(others, |number| Baseline::new(plan, number, runs.thinning), || ());
        runs.first.extend(others);
        (!was_interrupted()).then_some(runs)
    }

    /// The faults that are blamed with most of the first few seeds. One run can miss a fault by luck.
    pub(super) fn usually_blamed(&self) -> Vec<FaultSource> {
        let reports: Vec<_> = self.first.iter().map(|baseline| baseline.report.clone()).collect();
        usual_faults(&reports)
    }

    /// Tries the remedies. `usual` are the faults that are [usually blamed](Self::usually_blamed).
    pub(super) fn try_all(mut self, remedies: &[Remedy], usual: &[FaultSource]) -> Option<Results> {
        let all: Vec<usize> = (0..remedies.len()).collect();
        if let Some(control) = self.control.take() {
            let thin = self.race(remedies, &all, usual)?;
            return self.checked(thin, control, remedies, usual);
        }

        let mut promising = all;
        if let Some(short_runs) = self.around_trouble() {
            let short = short_runs.race(remedies, &promising, usual)?;
            promising.retain(|&place| short.with_remedy[place].is_in_race(&short.present, self.request.goal));
        }
        self.race(remedies, &promising, usual)
    }

    /// The first few runs, cut down to their trouble. `None` if that saves too little, or hides a loss.
    fn around_trouble(&self) -> Option<Self> {
        let Request { plan, goal, hurries, .. } = self.request;
        let length = self.first.iter().map(Baseline::time_for_trouble).max()?;

        // Promising remedies repeat these seeds in whole runs, so a small cut would not pay.
        let saves_half = length.saturating_mul(2) <= plan.duration;
        if !hurries || goal != Goal::Service || !saves_half {
            return None;
        }

        // An idle cluster costs little. But the trouble may need the earlier load, such as for a long log.
        let idle = self.first.iter().map(Baseline::time_before_trouble).min()?;
        let is_mostly_idle = idle.saturating_mul(2) >= length;
        if is_mostly_idle && let Some(runs) = self.cut(Cut { idle, length }) {
            return Some(runs);
        }
        self.cut(Cut { idle: Duration::ZERO, length })
    }

    /// The first few runs with this cut; `None` if it changes their loss. For example, single operations may
    /// fail outside of any outage.
    fn cut(&self, cut: Cut) -> Option<Self> {
        let first: Vec<Baseline> = self.first.iter().map(|whole| whole.cut(cut)).collect();
        let trials = |runs: &[Baseline]| Trials(runs.iter().map(|run| run.trial.clone()).collect());
        if !trials(&first).lose_as_much_as(&trials(&self.first)) {
            return None;
        }

        let request = Request { seeds: first.len() as u64, ..self.request };
        Some(Self { request, first, control: None, thinning: None })
    }

    /// The `results` of thin runs if they hold under the full load, and otherwise those of the full load.
    fn checked(
        mut self,
        mut results: Results,
        control: Baseline,
        remedies: &[Remedy],
        usual: &[FaultSource],
    ) -> Option<Results> {
        let needs_check = |&place: &usize| {
            thinning::needs_check(&remedies[place], &results.with_remedy[place], &results.present)
        };
        let places: Vec<usize> = (0..remedies.len()).filter(needs_check).collect();
        let is_confirmed = places
            .iter()
            .all(|&place| self.confirm(&mut results.with_remedy[place], &remedies[place], &control, usual));

        if !is_confirmed {
            // The thin runs have then only sorted out the useless remedies. The others race again.
            self.thinning = None;
            self.first = vec![control];
            return self.race(remedies, &places, usual);
        }
        thinning::scale_messages(&mut results.present, &control.trial);

        // No remedy may count as a help by runs that were not checked.
        for place in (0..remedies.len()).filter(|place| !places.contains(place)) {
            results.with_remedy[place] = Trials::default();
        }
        (!was_interrupted()).then_some(results)
    }

    /// Returns whether the `thin` runs of a remedy hold under the full load, and scales their messages to it.
    fn confirm(&self, thin: &mut Trials, remedy: &Remedy, control: &Baseline, usual: &[FaultSource]) -> bool {
        if self.thinning.is_some_and(|thinning| !thinning.can_measure(thin)) {
            return false;
        }

        let full = control.with_each(&[remedy], usual).remove(0);
        thinning::scale_messages(thin, &full);
        thinning::agree(&thin.0[0], &full)
    }

    /// Gives seeds to the remedies at the places of `entrants`, under the chosen load. The others get none.
    fn race(&self, remedies: &[Remedy], entrants: &[usize], usual: &[FaultSource]) -> Option<Results> {
        let Request { plan, goal, seeds, hurries, .. } = self.request;
        let progress = Progress::of_runs((entrants.len() as u64 + 1).saturating_mul(seeds));

        let (present, raced) = race(goal, entrants.len(), seeds, hurries, |places, numbers| {
            let in_race: Vec<&Remedy> = places.iter().map(|&place| &remedies[entrants[place]]).collect();
            let with_seed = |number: u64| {
                let baseline = match self.first.get(number as usize) {
                    Some(known) => known,
                    None => &Baseline::new(plan, number, self.thinning),
                };
                (baseline.trial.clone(), baseline.with_each(&in_race, usual))
            };
            self.in_parallel(numbers, with_seed, || (0..=entrants.len()).for_each(|_| progress.step()))
        });

        let mut with_remedy = vec![Trials::default(); remedies.len()];
        for (&place, trials) in entrants.iter().zip(raced) {
            with_remedy[place] = trials;
        }
        (!was_interrupted()).then_some(Results { present, with_remedy, thinning: self.thinning })
    }

    /// The result of `work` for each number, in order; fewer if interrupted. Calls `done` after each.
    fn in_parallel<T: Send>(
        &self,
        numbers: Range<u64>,
        work: impl Fn(u64) -> T + Sync,
        done: impl Fn(),
    ) -> Vec<T> {
        let mut results = Vec::new();
        let work = |offset| work(numbers.start + offset);
        in_order(self.request.threads, numbers.end - numbers.start, work, |_, result| {
            results.push(result);
            done();
            go_on_unless(false)
        });
        results
    }
}

impl Baseline {
    /// Runs a scenario with the seed that is `number` after its own.
    fn new(original: &Plan, number: u64, thinning: Option<Thinning>) -> Self {
        let plan = Plan { seed: original.seed.wrapping_add(number), ..original.clone() };
        let loaded = with_load(plan.clone(), thinning);
        let (trial, report, judges) = run(Judges::new(&loaded), &plan, &loaded, outage_threshold(&plan));
        let report = ExtendedReport::new(report, &loaded, &judges, None);
        Self { plan, thinning, cut_to: None, trial, report }
    }

    /// How long a run has to be to show all outages and slow periods of this one, and the waits after them.
    fn time_for_trouble(&self) -> Duration {
        let outages = self.report.outages.iter().map(|outage| outage.from + outage.length);
        let slow_periods = self.report.slow_periods.iter().map(|slow| slow.to);
        let end = outages.chain(slow_periods).max().unwrap_or_default();
        end.since(Time::ZERO).saturating_add(self.time_to_find_leader())
    }

    /// How much later the clients of this run could begin, and still be at work when its first fault comes.
    fn time_before_trouble(&self) -> Duration {
        let first_fault = self.report.faults.iter().filter_map(|fault| fault.from_ns).min().unwrap_or(0);
        let at_work =
            self.plan.extras.clients_start.nanos().saturating_add(self.time_to_find_leader().nanos());
        Duration::from_nanos(first_fault.saturating_sub(at_work))
    }

    /// The time for an election, and for a request to the wrong node.
    fn time_to_find_leader(&self) -> Duration {
        let client_timeout = self.plan.clients.as_ref().map_or(Duration::ZERO, |clients| clients.timeout);
        self.plan.cluster.raft.election_timeout.1.saturating_add(client_timeout)
    }

    /// The same for runs with this cut. Remedies are still aimed by the report of the whole run.
    fn cut(&self, cut: Cut) -> Self {
        let mut short = Self { cut_to: Some(cut), ..self.clone() };
        short.trial = short.trial_of(&self.plan);
        short
    }

    /// The run with the same seed and load, and with each of these remedies.
    fn with_each(&self, remedies: &[&Remedy], usual: &[FaultSource]) -> Vec<Trial> {
        let aimed = LazyCell::new(|| aimed_remedies(&self.plan, &self.report, usual));

        let mut trials = Vec::new();
        for &remedy in remedies {
            let remedy = if remedy.is_aimed() {
                aimed.iter().find(|aimed| aimed.is_like(remedy))
            } else {
                Some(remedy)
            };
            trials.push(match remedy {
                Some(remedy) if !was_interrupted() => self.trial_of(&remedy.measure.plan),
                _ => self.trial.clone(),
            });
        }
        trials
    }

    /// Runs a variant with the seed, the load and the length of this run.
    fn trial_of(&self, variant: &Plan) -> Trial {
        let mut variant = with_load(Plan { seed: self.plan.seed, ..variant.clone() }, self.thinning);
        if let Some(cut) = self.cut_to {
            variant.extras.clients_start += cut.idle;
            variant.duration = cut.length;

            // Expectations are about the whole run.
            variant.expectations.clear();
        }

        let judges = Judges::new(&variant).without_causes();
        let (trial, ..) = run(judges, &self.plan, &variant, outage_threshold(&self.plan));
        trial.without_idle(self.cut_to.map_or(Duration::ZERO, |cut| cut.idle))
    }
}

fn with_load(plan: Plan, thinning: Option<Thinning>) -> Plan {
    match thinning {
        Some(thinning) => thinning.put(plan),
        None => plan,
    }
}

/// The length from which a stall counts: half of the usual threshold. With all of it, halved timeouts would
/// seem to end the stalls that they only shorten.
fn outage_threshold(original: &Plan) -> Duration {
    Duration::from_nanos(original.cluster.raft.election_timeout.0.nanos() / 2)
}
