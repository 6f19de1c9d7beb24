//! The runs of the user's file as it is written, so that a table sees whatever `squall run` sees.
//!
//! They take no turn among the seeds of the failure modes. Each has the seed that `squall run` would get.

use super::cluster_under_test::{ClusterUnderTest, Test};
use super::drawn_run::{DrawnRun, Stage};
use crate::cluster::demand::Demand;
use crate::cluster::goal::first_scheduled_fault;
use squall_core::plan::{Fault, Plan};
use squall_core::time::Time;

impl ClusterUnderTest {
    /// The run of the file with this seed. Like every run of a table, it must not lose data.
    pub(crate) fn draw_as_written(&self, seed: u64) -> DrawnRun {
        let mut plan = Plan { seed, ..self.scenario.clone() };
        plan.found.take_if(|_| seed != self.scenario.seed);
        plan.allows_data_loss = false;

        // As in the other rows the figures leave out the warm-up, but not a fault that begins in it.
        let end = Time::ZERO + plan.duration;
        let warm = Some(self.schedule.start).filter(|warm| *warm < end).unwrap_or_default();
        let first_fault = first_scheduled_fault(&plan).filter(|_| self.own_faults > 0);
        let start = first_fault.map_or(warm, |first| first.min(warm));

        DrawnRun {
            plan,
            demands: self.goal.written.iter().cloned().map(Demand::Written).collect(),
            modes: Vec::new(),
            test: Test::AsWritten,
            stage: Stage::Long,
            schedule: self.schedule.between(start, end),
            is_assumed: false,
            fault_count: 0,
        }
    }

    /// Whether the same happens to both clusters in their files, so that their figures can be compared.
    pub fn has_script_of(&self, other: &Self) -> bool {
        let [own, other] = [&self.scenario, &other.scenario];

        // Neither the names of the faults nor their order matter.
        let is_in_other = |fault: &Fault| {
            other.faults.iter().any(|one| *one == Fault { id: one.id.clone(), ..fault.clone() })
        };
        let targets = |plan: &Plan| Vec::from_iter(plan.names.iter().map(|name| name.target));
        let storms = |plan: &Plan| Vec::from_iter(plan.storms.iter().filter(|it| !it.is_automation).cloned());
        own.faults.iter().all(is_in_other)
            && (own.faults.len(), targets(own)) == (other.faults.len(), targets(other))
            && (own.duration, storms(own), own.settle) == (other.duration, storms(other), other.settle)
            && own.requests() == other.requests()
    }
}

impl DrawnRun {
    pub(crate) const fn is_as_written(&self) -> bool {
        matches!(self.test, Test::AsWritten)
    }
}
