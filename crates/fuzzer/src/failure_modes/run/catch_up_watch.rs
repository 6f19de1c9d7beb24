//! Measures how long the members take to catch up after the faults of a run.

use crate::failure_modes::cluster::demand::Demand;
use crate::failure_modes::draw::drawn_run::DrawnRun;
use squall_core::ids::Index;
use squall_core::time::{Duration, Time};
use squall_judges::report::Judges;
use std::iter::successors;

/// The time to catch up is measured to within this time, plus a tenth.
const PRECISION: Duration = Duration::from_millis(100);

/// Measures the time from the end of a run's faults until all members have applied a later entry.
#[derive(Default)]
pub(crate) struct CatchUpWatch {
    /// The times at which it has to look. The first is the end of the faults.
    pub(crate) checkpoints: Vec<Time>,
    members: usize,
    applied_before: Option<Index>,
    has_caught_up: bool,
    /// The result, or the time up to the last look while a member is behind.
    pub(crate) time: Option<Duration>,
}

impl CatchUpWatch {
    pub(crate) fn new(run: &DrawnRun) -> Self {
        let Some(healed) = run.end_of_faults().filter(|_| run.demands.contains(&Demand::CatchUp)) else {
            return Self::default();
        };
        let next =
            |time: &Time| Some(*time + PRECISION + Duration::from_nanos(time.since(healed).nanos() / 10));
        Self {
            checkpoints: successors(Some(healed), next)
                .take_while(|time| *time < Time::ZERO + run.plan.duration)
                .collect(),
            members: (run.plan.cluster.voters + run.plan.cluster.learners) as usize,
            ..Self::default()
        }
    }

    pub(crate) fn look(&mut self, judges: &Judges, now: Time) {
        let Some(healed) = self.checkpoints.first().filter(|_| !self.has_caught_up) else { return };
        let applied = judges.view().nodes[..self.members].iter().map(|node| node.applied);
        if now <= *healed {
            self.applied_before = self.applied_before.max(applied.max());
        } else {
            self.has_caught_up = applied.min() > self.applied_before;
            self.time = Some(now.since(*healed));
        }
    }
}
