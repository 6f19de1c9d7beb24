//! Ends a run once its faults are over, it meets its goal, and the cluster is back to normal.
//!
//! The rest of such a run is like a run without a fault. Those last to their end, and so does every run that
//! fails. `benches/calibration` compares the verdicts with those of whole runs.

use super::draw::Drawn;
use crate::run::judged::JudgedRun;
use squall_core::plan::Expectation;
use squall_core::time::{Duration, Time};
use squall_judges::report::{Judgement, Judges, Report};
use std::iter::successors;

impl Drawn {
    /// The report and the judges of its run, which may end early.
    pub fn judged(&self) -> (Report, Judges) {
        let run = self.run_until_decided();
        (run.bare_report(), run.judges)
    }

    /// Makes the run for as long as its verdict is in doubt.
    pub(super) fn run_until_decided(&self) -> JudgedRun<'_> {
        let (start, faults_end) = (self.schedule.start, self.end_of_faults().unwrap_or(self.schedule.end));
        let waits = successors(Some(self.schedule.judged), |wait| Some(wait.saturating_mul(2)));
        let looks = [Duration::ZERO].into_iter().chain(waits).map(|wait| faults_end + wait);
        let checkpoints: Vec<Time> =
            [start].into_iter().chain(looks.take_while(|time| *time < self.schedule.end)).collect();

        // Another leader may be farther from the clients, which shows only over the rest of the run.
        let limits_latency =
            self.plan.expectations.iter().any(|one| matches!(one, Expectation::Latency { .. }));
        let members = (self.plan.cluster.voters + self.plan.cluster.learners) as usize;

        let (mut first_leader, mut last_look) = (None, None);
        JudgedRun::until_decided(&self.plan, &checkpoints, |judges, now| {
            let leader = judges.metrics().effective_leader();
            if now == start {
                first_leader = leader;
                return false;
            }

            let nodes = &judges.view().nodes[..members];
            let applied = nodes.iter().map(|node| node.applied).max();
            let Some((earlier_leader, earlier_applied)) = last_look.replace((leader, applied)) else {
                return false;
            };
            let Some((_, term)) = leader.filter(|_| leader == earlier_leader) else { return false };

            nodes.iter().all(|node| node.term() == term && Some(node.applied) >= earlier_applied)
                && (!limits_latency || leader == first_leader)
                && self.serves_everybody(judges, now)
                && meets_goal(judges, now)
        })
    }

    fn serves_everybody(&self, judges: &Judges, now: Time) -> bool {
        let since = Time::from_nanos(now.nanos() - self.schedule.judged.nanos());
        let service = judges.metrics().account(now).availability_since(since);
        let is_flawless =
            service.done > 0 && service.done == service.operations && service.uptime == service.observed;
        self.plan.clients.is_none() || (is_flawless && !self.plan.extras.only_requests)
    }
}

fn meets_goal(judges: &Judges, now: Time) -> bool {
    let expected = judges.expected(now, &judges.verdicts());
    let Some((recovery, goal)) = expected.split_last() else { return false };
    judges.violations() == 0
        && recovery.verdict != Judgement::Failed
        && goal.iter().all(|one| one.verdict == Judgement::Held)
}
