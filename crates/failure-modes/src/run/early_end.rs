//! Ends a run once its faults are over, the cluster is back to normal, and its verdict is known.
//!
//! Before the end of the schedule, the verdict follows from the `calm_rest`. Beyond it, a run goes on only
//! while its recovery is in doubt. `benches/calibration` compares the verdicts with those of whole runs.

use super::calm_rest::CalmRest;
use squall_runner::Run;

use crate::cluster::capacity::is_near_capacity;
use crate::cluster::demand::Demand;
use crate::cluster::schedule::Schedule;
use crate::draw::drawn_run::DrawnRun;
use squall_core::ids::{Index, NodeId, Term};
use squall_core::time::{Duration, Time};
use squall_judges::{Assessment, Expected, Judgement, Judges};
use squall_runner::JudgedRun;
use std::iter::{successors, zip};

/// The cluster at a checkpoint.
#[derive(Clone, Copy)]
struct Look {
    at: Time,
    leader: Option<(NodeId, Term)>,
    applied: Option<Index>,
}

/// The assessment and the judges of a run that lasts at least until `earliest`, and may end early after that.
pub fn judge_drawn(drawn: &DrawnRun, earliest: Time) -> (Assessment, Judges) {
    let (assessment, run) =
        drawn.decide(Run::new(&drawn.plan).without_digest(), earliest.max(drawn.earliest_end()));
    (assessment, run.judges)
}

impl DrawnRun {
    /// A run without a fault is there to sample the usual service. And near its capacity, a cluster may
    /// collapse even after a good period.
    pub(super) fn earliest_end(&self) -> Time {
        self.end_of_faults()
            .filter(|_| !is_near_capacity(&self.plan))
            .unwrap_or(self.schedule.end_of_sample())
    }

    /// Makes the run up to its `earliest` end, and then for as long as its verdict is in doubt.
    pub(super) fn run_until_decided(&self, earliest: Time) -> (Assessment, JudgedRun<'_>) {
        self.decide(Run::new(&self.plan), earliest)
    }

    fn decide<'plan>(&self, run: Run<'plan, '_>, earliest: Time) -> (Assessment, JudgedRun<'plan>) {
        let mut checkpoints = self.checkpoints(earliest);
        checkpoints.sort_unstable();
        checkpoints.dedup();

        let (mut looks, mut decided) = (Vec::new(), None);
        let mut run = run.judge_until_decided(&checkpoints, |judges, now| {
            let leader = judges.metrics().effective_leader();
            looks.push(Look {
                at: now,
                leader,
                applied: judges.view().nodes.iter().map(|node| node.applied).max(),
            });

            if now >= earliest {
                decided = self.decided(judges, &looks);
            }
            decided.is_some()
        });

        // The assessment of a run that was cut would leave out the expectations.
        let Some(expectations) = decided.filter(|all| all.iter().any(has_failed)) else {
            return (run.assess(), run);
        };
        let cut = std::mem::take(&mut run.outcome.cut);
        (Assessment { expectations, cut, ..run.assess() }, run)
    }

    /// The start of the faults, and both ends of some judged periods after them, ever further apart.
    fn checkpoints(&self, earliest: Time) -> Vec<Time> {
        // Only the whole run of the user's file has the verdict of `squall run`.
        if self.is_as_written() {
            return Vec::new();
        }

        let Schedule { start, end, judged, .. } = self.schedule;
        let faults_end = self.end_of_faults().unwrap_or(earliest);
        let last = Time::ZERO + self.plan.duration;

        let waits = successors(Some(judged), |wait| Some(wait.saturating_mul(2)));
        let decisions = waits.map(|wait| faults_end + wait).take_while(|time| *time < last);
        let asked = (earliest >= self.end_of_faults().unwrap_or(start) + judged).then_some(earliest);
        let ends = [end, self.end_of_answers(), self.end_of_recovery()];

        let mut checkpoints = vec![start];
        for decision in decisions.chain(asked).chain(ends).filter(|time| *time < last) {
            checkpoints.extend([Time::from_nanos(decision.nanos() - judged.nanos()), decision]);
        }
        checkpoints
    }

    /// When the last operation of the schedule has its answer or has timed out. Until then, a cluster that
    /// does not serve everybody may still turn out to have failed within the schedule.
    fn end_of_answers(&self) -> Time {
        self.schedule.end + self.plan.clients.as_ref().map_or(Duration::ZERO, |clients| clients.timeout)
    }

    /// The results of the expectations, if the run can end at the last of these looks.
    fn decided(&self, judges: &Judges, looks: &[Look]) -> Option<Vec<Expected>> {
        let Schedule { start, end, judged, .. } = self.schedule;
        let Look { at: now, leader, .. } = *looks.last()?;
        let calm_since = self.end_of_faults().unwrap_or(start);
        let earlier = looks.iter().find(|look| look.at >= calm_since && look.at + judged == now)?;

        let is_overdue = now >= self.end_of_recovery();
        let is_normal = self.is_steady(judges, earlier)
            && (is_overdue || now >= self.end_of_answers() || self.serves_everybody(judges, now));
        if !is_overdue && (!is_normal || judges.violations() > 0) {
            return None;
        }

        let expected = match now < end {
            true => {
                CalmRest { run: self, judges, now, has_first_leader: leader == looks[0].leader }.expected()
            }
            false => judges.expected(now, &judges.verdicts()),
        };
        let is_open = |(demand, one): (&Demand, &Expected)| match demand {
            Demand::Recovery => has_failed(one) && now < self.schedule.end_of_sample(),
            Demand::CatchUp => has_failed(one) && now < end,
            Demand::Voters => false,
            Demand::Operation => one.verdict == Judgement::Vacuous,
            _ => !matches!(one.verdict, Judgement::Held | Judgement::Failed),
        };

        // A cluster that has not recovered in all its time need not wait for further ways to fail. Any other
        // does, since a known weakness excuses only its own demand.
        let mut results = zip(&self.demands, &expected);
        let mut missed = results.clone().filter(|result| has_failed(result.1) && !is_open(*result));
        let is_lost = is_overdue && missed.any(|(demand, _)| demand.is_of_recovery() || !is_normal);
        (is_lost || is_normal && !results.any(is_open)).then_some(expected)
    }

    /// Whether the leader has stayed since an `earlier` look, no voter is missing, and all members have what
    /// was applied by then.
    fn is_steady(&self, judges: &Judges, earlier: &Look) -> bool {
        let Some((_, term)) = earlier.leader else { return false };
        let (view, members) = (judges.view(), judges.view().latest_members);
        let nodes = members.all().iter().filter_map(|member| view.node(member));
        let behind = nodes.filter(|node| node.term() != term || Some(node.applied) < earlier.applied);

        let may_stay_down = usize::from(self.leaves_damage() && earlier.at >= self.schedule.recovered);
        judges.metrics().effective_leader() == earlier.leader
            && behind.count() <= may_stay_down
            && Some(members.voters.len()) >= self.intended_voters()
    }

    fn serves_everybody(&self, judges: &Judges, now: Time) -> bool {
        let since = Time::from_nanos(now.nanos() - self.schedule.judged.nanos());
        let service = judges.metrics().account(now).availability_since(since);
        let is_flawless =
            service.done > 0 && service.done == service.operations && service.uptime == service.observed;
        self.plan.clients.as_ref().is_none_or(|clients| is_flawless && !clients.only_requests)
    }
}

fn has_failed(expected: &Expected) -> bool {
    expected.verdict == Judgement::Failed
}
