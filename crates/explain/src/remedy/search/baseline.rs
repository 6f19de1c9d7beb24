//! The run of one seed without a remedy, and the runs with remedies that are compared with it.
//!
//! With another seed a fault may hit another node. So a remedy that acts on a node is aimed anew in each run,
//! by that run's blame. Where it finds nothing to act on, the run stays as it is. **With the explained seed a
//! remedy runs as it was proposed**, since that is the plan that the answer names and `--out` writes.

use super::thinning::Thinning;
use crate::remedy::Remedy;
use crate::remedy::propose::measures::{aimed_remedies, remedies};
use squall_core::plan::Plan;
use squall_core::time::{Duration, Time};
use squall_core::trace::FaultSource;
use squall_experiment::{Trial, run_variant, trial_of_variant};
use squall_judges::{Judges, Livelock};
use squall_report::{Inquiries, Report};
use squall_runner::Run;
use std::num::NonZeroU64;
use std::sync::OnceLock;

/// The run of one seed without a remedy.
#[derive(Clone)]
pub(super) struct UnremediedRun {
    /// The scenario with this seed, and with its full load.
    plan: Plan,
    /// Whether this is the scenario's own seed.
    is_explained: bool,
    thinning: Option<Thinning>,
    cut_to: Option<Cut>,
    pub(super) trial: Trial,
    pub(super) report: Report,
    /// The remedies as they are aimed in this run.
    aimed: OnceLock<Vec<Remedy>>,
}

/// The part of a scenario that a short run has.
#[derive(Clone, Copy)]
pub(super) struct Cut {
    /// For how much longer than in the scenario the clients wait before their first operation.
    pub(super) idle: Duration,
    /// The length of the run, with that idle time.
    pub(super) length: Duration,
}

impl UnremediedRun {
    /// Runs a scenario with the seed that is `number` after its own.
    pub(super) fn new(original: &Plan, number: u64, thinning: Option<Thinning>) -> Self {
        let plan = Plan { seed: original.seed.wrapping_add(number), ..original.clone() };
        let loaded = with_load(plan.clone(), thinning);
        let run = Run::new(&loaded).without_digest().one_of_many().judge();
        let assessed = run.assess();
        let trial = trial_of_variant(&plan, &loaded, &assessed, &run.judges);
        let report = Report::assemble(&loaded, &run.judges, &run.outcome, assessed, Inquiries::default());
        Self {
            plan,
            is_explained: number == 0,
            thinning,
            cut_to: None,
            trial,
            report,
            aimed: OnceLock::new(),
        }
    }

    /// How long a run has to be to show all outages and slow periods of this one, and the waits after them.
    pub(super) fn time_for_trouble(&self) -> Duration {
        let outages = self.report.outages.iter().map(|outage| outage.from + outage.length);
        let slow_periods = self.report.slow_periods.iter().map(|slow| slow.to);
        let end = outages.chain(slow_periods).max().unwrap_or_default();
        end.since(Time::ZERO).saturating_add(self.time_to_find_leader())
    }

    /// How much later the clients of this run could begin, and still be at work when its first fault comes.
    pub(super) fn time_before_trouble(&self) -> Duration {
        let first_fault = self.report.faults.iter().filter_map(|fault| fault.from_ns).min().unwrap_or(0);
        let at_work = self.plan.clients_start().nanos().saturating_add(self.time_to_find_leader().nanos());
        Duration::from_nanos(first_fault.saturating_sub(at_work))
    }

    /// The time for an election, and for a request to the wrong node.
    fn time_to_find_leader(&self) -> Duration {
        let client_timeout = self.plan.clients.as_ref().map_or(Duration::ZERO, |clients| clients.timeout);
        self.plan.cluster.raft.election_timeout.1.saturating_add(client_timeout)
    }

    /// The same for runs with this cut. Remedies are still aimed by the report of the whole run.
    pub(super) fn cut(&self, cut: Cut) -> Self {
        let mut short = Self { cut_to: Some(cut), ..self.clone() };
        short.trial = short.trial_of(&self.plan, None).expect("it has no limit");
        short
    }

    /// The run with the same seed and load, and with this remedy; `None` if it takes more than `most_events`.
    /// `usual` are the faults that are blamed with most seeds.
    pub(super) fn with(
        &self,
        remedy: &Remedy,
        usual: &[FaultSource],
        most_events: Option<NonZeroU64>,
    ) -> Option<Trial> {
        let Some([first, second]) = remedy.parts.as_deref().filter(|_| self.aims_anew(remedy)) else {
            return match self.plan_with(remedy, usual) {
                Some(plan) => self.trial_of(plan, most_events),
                // It takes no run, so it costs nothing.
                None => Some(Trial { cost: 0, ..self.trial.clone() }),
            };
        };

        // The second part of a pair is aimed at the trouble that the first leaves.
        let (proposed, cost) = self.remedies_after(first, usual);
        let mut trial = match second.among(&proposed) {
            Some(second) => self.trial_of(&second.measure.plan, most_events)?,
            None => self.with(first, usual, most_events)?,
        };
        trial.cost += cost;
        Some(trial)
    }

    /// The remedies for the trouble that is left with this one, and the cost of the run that shows it.
    pub(super) fn remedies_after(&self, remedy: &Remedy, usual: &[FaultSource]) -> (Vec<Remedy>, u64) {
        let plan = self.plan_with(remedy, usual).unwrap_or(&self.plan);
        let after = Self::new(&Plan { seed: self.plan.seed, ..plan.clone() }, 0, None);
        (remedies(&after.plan, &after.report, usual), after.trial.cost)
    }

    /// The plan with a remedy as it is aimed in this run; `None` if it finds nothing to act on.
    fn plan_with<'a>(&'a self, remedy: &'a Remedy, usual: &[FaultSource]) -> Option<&'a Plan> {
        if !self.aims_anew(remedy) {
            return Some(&remedy.measure.plan);
        }
        let aimed = self.aimed.get_or_init(|| aimed_remedies(&self.plan, &self.report, usual));
        Some(&remedy.among(aimed)?.measure.plan)
    }

    fn aims_anew(&self, remedy: &Remedy) -> bool {
        remedy.is_aimed() && !self.is_explained
    }

    /// Runs a variant with the seed, the load and the length of this run.
    fn trial_of(&self, variant: &Plan, most_events: Option<NonZeroU64>) -> Option<Trial> {
        let mut variant = with_load(Plan { seed: self.plan.seed, ..variant.clone() }, self.thinning);
        if let Some(cut) = self.cut_to {
            variant.change_clients(|clients| clients.start += cut.idle);
            variant.duration = cut.length;

            // Expectations are about the whole run.
            variant.expectations.clear();
        }

        // A lower limit of the scenario's own fails the run. This one only leaves it without a result.
        let limit = most_events.filter(|most| variant.events.is_none_or(|own| *most < own));
        variant.events = limit.or(variant.events);

        let (trial, report, _) = run_variant(Judges::new(&variant).without_causes(), &self.plan, &variant);
        if limit.is_some() && matches!(report.ending.livelock(), Some(Livelock::Events(_))) {
            return None;
        }

        // Failed operations weigh as much as if the clients had been served while they were held back.
        let idle = self.cut_to.map_or(0, |cut| cut.idle.nanos());
        Some(Trial { length: trial.length.saturating_sub(idle), ..trial })
    }
}

fn with_load(plan: Plan, thinning: Option<Thinning>) -> Plan {
    match thinning {
        Some(thinning) => thinning.put(plan),
        None => plan,
    }
}
