//! Ends a run once its faults are over, it meets its goal, and the cluster is back to normal.
//!
//! The rest of such a run is like a run without a fault. Those last to the end of the judged period, and so
//! does every run that fails. Beyond that, a run goes on only while its recovery is in doubt.
//! `benches/calibration` compares the verdicts with those of whole runs.

use super::catch_up::CatchUpWatch;
use super::draw::Drawn;
use super::goal::{Demand, limits_share};
use super::schedule::{Schedule, has_background_loss};
use crate::run::judged::JudgedRun;
use squall_core::ids::{Index, NodeId, Term};
use squall_core::plan::Expectation;
use squall_core::time::Time;
use squall_judges::report::{Judgement, Judges, Report};
use std::iter::successors;

/// The cluster at a checkpoint.
#[derive(Clone, Copy)]
struct Look {
    at: Time,
    leader: Option<(NodeId, Term)>,
    applied: Option<Index>,
}

impl Drawn {
    /// The report and the judges of its run, which may end early.
    pub fn judged(&self) -> (Report, Judges) {
        let run = self.run_until_decided(&mut CatchUpWatch::default());
        (run.bare_report(), run.judges)
    }

    /// Makes the run for as long as its verdict is in doubt.
    pub(super) fn run_until_decided(&self, watch: &mut CatchUpWatch) -> JudgedRun<'_> {
        let Schedule { start, end, judged, .. } = self.schedule;

        // Another leader may be farther from the clients, which shows only over the rest of the run.
        let limits_latency =
            self.plan.expectations.iter().any(|one| matches!(one, Expectation::Latency { .. }));

        // Lost messages go on taking from a share that the faults have all but used up.
        let mut goal =
            self.demands.iter().zip(&self.plan.expectations).filter(|(demand, _)| !demand.is_of_recovery());
        let keeps_losing = has_background_loss(&self.plan) && goal.any(|(_, one)| limits_share(*one));

        let own = self.checkpoints();
        let mut checkpoints = [&own[..], &watch.checkpoints].concat();
        checkpoints.sort_unstable();
        checkpoints.dedup();

        let (mut looks, mut has_failed) = (Vec::<Look>::new(), false);
        let mut run = JudgedRun::until_decided(&self.plan, &checkpoints, |judges, now| {
            watch.look(judges, now);
            if !own.contains(&now) {
                return false;
            }

            let leader = judges.metrics().effective_leader();
            looks.push(Look {
                at: now,
                leader,
                applied: judges.view().nodes.iter().map(|node| node.applied).max(),
            });

            let earlier = looks.iter().find(|look| look.at > start && look.at + judged == now);
            if !earlier.is_some_and(|earlier| self.is_steady(judges, earlier)) {
                return false;
            }
            if now < end {
                return !keeps_losing
                    && (!limits_latency || leader == looks[0].leader)
                    && self.serves_everybody(judges, now)
                    && self.judgement(judges, now) == Judgement::Held;
            }

            let judgement = self.judgement(judges, now);
            has_failed = judgement == Judgement::Failed;
            judgement != Judgement::Vacuous
        });

        // The report of a run that was cut would leave out the expectations.
        run.outcome.cut &= !has_failed;
        run
    }

    /// The start of the faults, and both ends of some judged periods after them, ever further apart.
    fn checkpoints(&self) -> Vec<Time> {
        let Schedule { start, end, judged, .. } = self.schedule;
        let faults_end = self.end_of_faults().unwrap_or(end);
        let last = Time::ZERO + self.plan.duration;

        let waits = successors(Some(judged), |wait| Some(wait.saturating_mul(2)));
        let decisions = waits.map(|wait| faults_end + wait).take_while(|time| *time < last);

        let mut checkpoints = vec![start];
        for decision in decisions.chain((end < last).then_some(end)) {
            checkpoints.extend([Time::from_nanos(decision.nanos() - judged.nanos()), decision]);
        }
        checkpoints
    }

    /// Whether the leader has stayed since an `earlier` look, and all members have what was applied by then.
    fn is_steady(&self, judges: &Judges, earlier: &Look) -> bool {
        let members = (self.plan.cluster.voters + self.plan.cluster.learners) as usize;
        let mut nodes = judges.view().nodes[..members].iter();
        let Some((_, term)) = earlier.leader else { return false };
        judges.metrics().effective_leader() == earlier.leader
            && nodes.all(|node| node.term() == term && Some(node.applied) >= earlier.applied)
    }

    fn serves_everybody(&self, judges: &Judges, now: Time) -> bool {
        let since = Time::from_nanos(now.nanos() - self.schedule.judged.nanos());
        let service = judges.metrics().account(now).availability_since(since);
        let is_flawless =
            service.done > 0 && service.done == service.operations && service.uptime == service.observed;
        self.plan.clients.is_none() || (is_flawless && !self.plan.extras.only_requests)
    }

    /// The result of a steady run if it ended now; vacuous while it has to go on.
    fn judgement(&self, judges: &Judges, now: Time) -> Judgement {
        let expected = judges.expected(now, &judges.verdicts());
        let is_open = self.demands.iter().zip(&expected).any(|(demand, expected)| match demand {
            Demand::Recovery => expected.verdict == Judgement::Failed && now < self.schedule.end_of_sample(),
            Demand::CatchUp => false,
            _ => !matches!(expected.verdict, Judgement::Held | Judgement::Failed),
        });

        if judges.violations() > 0 || is_open {
            Judgement::Vacuous
        } else if expected.iter().any(|expected| expected.verdict == Judgement::Failed) {
            Judgement::Failed
        } else {
            Judgement::Held
        }
    }
}
