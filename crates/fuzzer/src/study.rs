//! One trial of a study.
//!
//! A trial is not judged: no checker runs, and it ends as soon as the values are known. All cells use the
//! same seeds, and results are taken in order, so nothing depends on the number of threads.

use squall_core::ids::{NodeId, Term};
use squall_core::plan::{Measure, Plan};
use squall_core::replica::Role;
use squall_core::time::{Duration, Time};
use squall_core::trace::{Body, FaultSource, Observer, Record};
use squall_judges::report::Metrics;

/// Shares are in parts of this.
const BILLION: u128 = 1_000_000_000;

/// The result of a trial.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Trial {
    /// The value of each quantity, if it had one by the end of the run.
    pub values: Vec<Option<u64>>,
    /// Whether the software under test panicked before the end of the trial.
    pub panicked: bool,
}

/// Observes a trial.
#[derive(Clone, Debug)]
pub struct Watch {
    measure: Measure,
    /// When the measurement begins; `None` before the fault.
    from: Option<Time>,
    /// The time of the first candidacy or pre-candidacy.
    candidacy: Option<Time>,
    /// The terms with candidates, and whether each had a leader.
    terms: Vec<(Term, bool)>,
    /// The first leader; when a stable one is measured, the latest.
    leader: Option<Leader>,
    /// Time after which a leader counts as stable.
    stays: Duration,
    /// Number of earlier leaders that were not stable.
    deposed: u64,
    /// For links and the effective leader, if needed.
    metrics: Option<Box<Metrics>>,
    is_done: bool,
    panicked: bool,
}

/// A node that leads.
#[derive(Clone, Copy, Debug)]
struct Leader {
    node: NodeId,
    since: Time,
    term: Term,
}

impl Watch {
    /// Prepares a trial of this plan.
    pub fn new(plan: &Plan, measure: Measure) -> Self {
        let is_first = [Measure::FirstLeader, Measure::StableLeader].contains(&measure);
        let heartbeats = if measure == Measure::StableLeader { Measure::STAYS } else { 0 };
        Self {
            measure,
            from: is_first.then_some(Time::ZERO),
            stays: plan.cluster.raft.heartbeat.saturating_mul(heartbeats),
            deposed: 0,
            candidacy: None,
            terms: Vec::new(),
            leader: None,
            metrics: (!is_first).then(|| Box::new(Metrics::new(plan).without_causes())),
            is_done: false,
            panicked: false,
        }
    }

    /// The result of the trial, which ended at this time.
    pub fn trial(&self, end: Time) -> Trial {
        let values = match (self.measure, self.metrics.as_deref()) {
            (Measure::Availability, Some(metrics)) => Self::availability(metrics, end),
            (Measure::Election { .. }, Some(metrics)) => self.election(metrics),
            _ => self.first_leader(),
        };
        Trial { values, panicked: self.panicked }
    }

    fn first_leader(&self) -> Vec<Option<u64>> {
        let since = |time: Time| self.from.map(|from| time.since(from).nanos());
        let leader = self.leader.filter(|_| self.is_done);
        let total = leader.and_then(|it| since(it.since));
        let detect = self.candidacy.and_then(since);
        let elect = total.zip(detect).map(|(total, detect)| total - detect);
        let (terms, split_votes, first_split) = self.votes(leader.map(|it| it.term));
        let mut values = vec![total, detect, elect, terms, split_votes, first_split];
        if self.measure == Measure::StableLeader {
            values.push(leader.map(|_| self.deposed));
        }
        values
    }

    fn election(&self, metrics: &Metrics) -> Vec<Option<u64>> {
        let since = |time: Time| self.from.map(|from| time.since(from).nanos());
        let announced = self.is_done.then(|| metrics.announced()).flatten();
        let total = announced.and_then(|it| since(it.at));
        let announce = announced.map(|it| it.at.since(it.led).nanos());
        let detect = self.candidacy.and_then(since);
        let elect = announced.zip(self.candidacy).map(|(it, first)| it.led.since(first.min(it.led)).nanos());
        let (terms, split_votes, first_split) = self.votes(announced.map(|it| it.term));
        vec![total, detect, elect, announce, terms, split_votes, first_split]
    }

    /// Number of terms up to the leader's, number of these without a leader, and whether the first one had
    /// none.
    fn votes(&self, leader: Option<Term>) -> (Option<u64>, Option<u64>, Option<u64>) {
        let up_to = |last: Term| self.terms.iter().filter(move |(term, _)| *term <= last);
        let terms = leader.map(|last| up_to(last).count() as u64);
        let split = leader.map(|last| up_to(last).filter(|(_, elected)| !elected).count() as u64);
        let first = self.terms.iter().min();
        // The first term may still get a leader until the second begins.
        let is_over = leader.is_some() || self.terms.len() > 1;
        (
            terms,
            split,
            first.filter(|(_, elected)| *elected || is_over).map(|(_, elected)| u64::from(!elected)),
        )
    }

    fn availability(metrics: &Metrics, end: Time) -> Vec<Option<u64>> {
        let share = |part: u64, whole: u64| {
            (whole > 0).then(|| (u128::from(part) * BILLION / u128::from(whole)) as u64)
        };
        let vacant = metrics.elections(end).into_iter().map(|election| election.vacant.nanos());
        let (without, longest) = vacant.fold((0, 0), |(sum, most), it| (sum + it, it.max(most)));
        let service = metrics.service(end);
        vec![
            share(end.nanos() - without, end.nanos()),
            share(service.done, service.invoked),
            Some(longest),
            Some(metrics.counters().leader_changes),
        ]
    }

    /// Notes that the leader has changed, if a stable one is measured.
    fn replaced(&mut self, by: Option<Leader>) {
        if self.measure == Measure::StableLeader {
            self.deposed += u64::from(self.leader.is_some());
            self.leader = by;
        }
    }

    fn role_changed(&mut self, time: Time, node: NodeId, (role, term): (Role, Term)) {
        if role != Role::Leader && self.leader.is_some_and(|leader| leader.node == node) {
            self.replaced(None);
        }
        if role == Role::Follower {
            return;
        }
        if role != Role::Leader {
            self.candidacy.get_or_insert(time);
        }
        if role == Role::PreCandidate {
            return;
        }
        let place = self.terms.iter().position(|(known, _)| *known == term).unwrap_or_else(|| {
            self.terms.push((term, false));
            self.terms.len() - 1
        });
        if role == Role::Leader {
            self.terms[place].1 = true;
            let leader = Leader { node, since: time, term };
            match self.leader {
                None => self.leader = Some(leader),
                Some(before) if before.term < term => self.replaced(Some(leader)),
                Some(_) => {}
            }
            self.is_done |= self.measure == Measure::FirstLeader;
        }
    }
}

impl Observer for Watch {
    fn observe(&mut self, record: &Record) {
        if self.is_done {
            return; // More records follow at the end of the run.
        }
        if let Some(metrics) = &mut self.metrics {
            metrics.observe(record);
        }
        if self.measure == Measure::StableLeader {
            self.is_done = self.leader.is_some_and(|leader| record.time.since(leader.since) >= self.stays);
            if self.is_done {
                return;
            }
        }
        let node = record.node.as_node();
        let is_leader = self.leader.is_some_and(|leader| Some(leader.node) == node);
        match (record.body, self.from, self.measure) {
            (Body::Panicked { .. }, ..) => self.panicked = true,
            (Body::RoleChanged { role, term, .. }, Some(_), _) => {
                if let Some(node) = node {
                    self.role_changed(record.time, node, (role, term));
                }
            }
            (Body::Crashed | Body::Stopped { .. }, Some(_), _) if is_leader => self.replaced(None),
            (
                Body::FaultStarted { source: FaultSource::Fault(fault), .. },
                None,
                Measure::Election { after },
            ) if fault == after => {
                self.from = Some(record.time);
            }
            (Body::Delivered { .. }, Some(from), Measure::Election { .. }) => {
                let announced = self.metrics.as_ref().and_then(|metrics| metrics.announced());
                self.is_done |= announced.is_some_and(|it| it.led >= from);
            }
            _ => {}
        }
    }

    fn is_done(&self) -> bool {
        self.is_done
    }
}
