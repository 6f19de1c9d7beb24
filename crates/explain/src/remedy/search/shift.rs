//! Tries a remedy with the faults at a later time.
//!
//! A change can help only because the faults of a script then come too early to do harm: with rarer
//! snapshots, a restart comes before the first one. Other seeds don't show that, since they keep the times.

use super::baseline::UnremediedRun;
use super::goal::{Goal, WORTH};
use super::rounds::FEW_SEEDS;
use crate::remedy::Remedy;
use crate::remedy::propose::settings::TENFOLD;
use squall_core::plan::{Action, End, Milestone, Plan, Start};
use squall_core::time::{Duration, Time};
use squall_core::trace::FaultSource;
use squall_experiment::{Trials, Yardstick};
use squall_system::files::was_interrupted;
use std::collections::BTreeMap;

/// The time before the shifted faults may cost each run about this many events.
const MOST_EVENTS: u64 = 200_000;

/// The runs of a scenario whose faults all come later by the same time.
pub(crate) struct Shift<'a> {
    plan: &'a Plan,
    goal: Goal,
    /// The faults that are blamed with most seeds.
    usual: &'a [FaultSource],
    /// Zero if no fault has a time, or if no shift that matters can be afforded.
    pub(crate) by: Duration,
    /// The runs without a remedy, as far as they were needed.
    without: Vec<UnremediedRun>,
    /// Whether each remedy that was tried survives, by its name.
    known: BTreeMap<String, bool>,
}

impl<'a> Shift<'a> {
    /// The shift for a plan whose run takes `events`. No remedy changes a setting more than tenfold, so the
    /// last fault comes ten times as late, or as late as the events allow.
    pub(crate) fn new(plan: &'a Plan, goal: Goal, usual: &'a [FaultSource], events: u64) -> Self {
        let times = plan.faults.iter().filter_map(|fault| match fault.start {
            Start::At(time) => Some(time.nanos()),
            Start::When { .. } => None,
        });
        let last = times.max().unwrap_or(0);
        let affordable = (plan.duration.nanos() / events.max(1)).saturating_mul(MOST_EVENTS);

        let multiple = affordable.checked_div(last).unwrap_or(0).min(u64::from(TENFOLD.get()) - 1);
        let by = Duration::from_nanos(last * multiple);
        Self { plan, goal, usual, by, without: Vec::new(), known: BTreeMap::new() }
    }

    /// Whether a remedy keeps half of the gain that its `trials` have over the `present` ones, with any of a
    /// few seeds. One seed is enough for most remedies.
    pub(crate) fn survives(&mut self, remedy: &Remedy, trials: &Trials, present: &Trials) -> bool {
        let loss = self.goal.loss();
        let (usual_loss, gain) = (present.mean(loss), -trials.change_from(present, loss).difference());
        if self.by == Duration::ZERO || gain <= usual_loss * WORTH {
            return true;
        }
        if let Some(known) = self.known.get(&remedy.measure.name) {
            return *known;
        }

        let shifted = shifted_remedy(remedy, self.by);
        let keeps_gain = |seed: u64| {
            let [without, with] = self.runs(&shifted, seed).map(|run| run.mean(loss));

            // Faults that do less harm at the later time speak against no remedy.
            was_interrupted() || with <= without.max(usual_loss) - gain / 2.0
        };
        let survives = (0..FEW_SEEDS).any(keeps_gain);
        self.known.insert(remedy.measure.name.clone(), survives);
        survives
    }

    /// The names of the remedies that have not survived.
    pub(crate) fn accidents(&self) -> Vec<String> {
        self.known.iter().filter(|(_, survives)| !**survives).map(|(name, _)| name.clone()).collect()
    }

    /// The runs of the seed with this number, without a shifted remedy and with it.
    fn runs(&mut self, remedy: &Remedy, number: u64) -> [Trials; 2] {
        // The faults may hit other nodes at the later time. So even the first seed is one that aims anew.
        if self.without.len() as u64 == number {
            self.without.push(UnremediedRun::new(&shifted(self.plan, self.by), number + 1, None));
        }
        let without = &self.without[number as usize];
        let with = without.with(remedy, self.usual, None).expect("it has no limit");

        let mut runs = [without.trial.clone(), with].map(|trial| Trials(vec![trial]));
        Yardstick::align(&mut runs);
        runs
    }
}

fn shifted_remedy(remedy: &Remedy, by: Duration) -> Remedy {
    let mut remedy = remedy.clone();
    remedy.measure.plan = shifted(&remedy.measure.plan, by);
    remedy.parts = remedy.parts.map(|parts| Box::new(parts.map(|part| shifted_remedy(&part, by))));
    remedy
}

/// The plan in which the cluster first runs under its load for this long. It has no expectations, since they
/// are about a run of the original length.
fn shifted(plan: &Plan, by: Duration) -> Plan {
    let mut plan = Plan { events: None, expectations: Vec::new(), premises: Vec::new(), ..plan.clone() };
    plan.duration = plan.duration.saturating_add(by);

    let mut times: Vec<&mut Time> = Vec::new();
    for fault in &mut plan.faults {
        if let Start::At(time) | Start::When { milestone: Milestone::On { from: time, .. }, .. } =
            &mut fault.start
        {
            times.push(time);
        }
        if let End::Until(time) | End::When(Milestone::On { from: time, .. }) = &mut fault.end {
            times.push(time);
        }
        if let Action::Restore { copy_at, .. } = &mut fault.action {
            times.push(copy_at);
        }
    }
    times.extend(plan.storms.iter_mut().flat_map(|storm| [&mut storm.during.0, &mut storm.during.1]));
    times.extend(plan.settle.iter_mut().map(|settle| &mut settle.from));
    times.extend(
        plan.clients.iter_mut().flat_map(|clients| &mut clients.requests).map(|request| &mut request.at),
    );

    for time in times {
        *time = Time::from_nanos(time.nanos().saturating_add(by.nanos()));
    }
    plan
}
