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
    /// The terms with candidates.
    terms: Vec<Contest>,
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

/// A term with at least one candidate.
#[derive(Clone, Copy, Debug)]
struct Contest {
    term: Term,
    has_leader: bool,
}

/// The quantities about split votes; each is `None` while it is unknown.
#[derive(Default)]
struct Votes {
    /// Number of terms up to the leader's.
    terms: Option<u64>,
    /// Number of these terms without a leader.
    split: Option<u64>,
    /// 1 if the first term had no leader, else 0.
    first_split: Option<u64>,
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

    /// Nanoseconds from the beginning of the measurement to `time`.
    fn elapsed(&self, time: Time) -> Option<u64> {
        Some(time.since(self.from?).nanos())
    }

    /// The values for the first leader, or the first stable one.
    fn first_leader(&self) -> Vec<Option<u64>> {
        // A leader does not count if the run ended before it was stable.
        let leader = if self.is_done { self.leader } else { None };

        // The first candidacy divides the total time in two.
        let total = leader.and_then(|leader| self.elapsed(leader.since));
        let detect = self.candidacy.and_then(|time| self.elapsed(time));
        let elect = total.zip(detect).map(|(total, detect)| total - detect);

        let votes = self.votes(leader.map(|leader| leader.term));
        let mut values = vec![total, detect, elect, votes.terms, votes.split, votes.first_split];
        if self.measure == Measure::StableLeader {
            values.push(leader.map(|_| self.deposed));
        }
        values
    }

    /// The values for the election after a fault.
    fn election(&self, metrics: &Metrics) -> Vec<Option<u64>> {
        let winner = if self.is_done { metrics.announced() } else { None };

        // The total time has three parts: up to the first candidacy, the victory, and its announcement.
        let total = winner.and_then(|winner| self.elapsed(winner.at));
        let detect = self.candidacy.and_then(|time| self.elapsed(time));
        let elect = winner.zip(self.candidacy).map(|(winner, candidacy)| winner.led.since(candidacy).nanos());
        let announce = winner.map(|winner| winner.at.since(winner.led).nanos());

        let votes = self.votes(winner.map(|winner| winner.term));
        vec![total, detect, elect, announce, votes.terms, votes.split, votes.first_split]
    }

    /// Counts the split votes up to the term of the measured leader, if there is one.
    fn votes(&self, leader: Option<Term>) -> Votes {
        let mut votes = Votes::default();
        if let Some(last) = leader {
            let contests = self.terms.iter().filter(|contest| contest.term <= last);
            votes.terms = Some(contests.clone().count() as u64);
            votes.split = Some(contests.filter(|contest| !contest.has_leader).count() as u64);
        }

        // The first term may still get a leader until the second begins.
        if let Some(first) = self.terms.iter().min_by_key(|contest| contest.term) {
            let is_decided = first.has_leader || leader.is_some() || self.terms.len() > 1;
            votes.first_split = is_decided.then_some(u64::from(!first.has_leader));
        }
        votes
    }

    /// The values for the availability over a whole run.
    fn availability(metrics: &Metrics, end: Time) -> Vec<Option<u64>> {
        let mut leaderless = 0;
        let mut longest = 0;
        for election in metrics.elections(end) {
            leaderless += election.vacant.nanos();
            longest = election.vacant.nanos().max(longest);
        }

        let service = metrics.service(end);
        let clients = metrics.account(end).availability_since(Time::ZERO);
        let counters = metrics.counters();
        let per_second = clients.done as f64 * 1e9 / clients.observed.nanos().max(1) as f64;
        let has_clients = service.invoked > 0;
        vec![
            share(end.nanos() - leaderless, end.nanos()),
            share(clients.done, clients.operations),
            Some(longest),
            Some(counters.leader_changes),
            share(clients.uptime.nanos(), clients.observed.nanos()),
            has_clients.then_some(clients.longest_outage.nanos()),
            has_clients.then_some(clients.downtime.nanos()),
            has_clients.then(|| per_second.round() as u64),
            Some(counters.calls_failed),
            has_clients.then(|| counters.requests_sent.saturating_sub(service.invoked)),
            Some(counters.frames_sent + counters.client_frames_sent),
            clients.mean_wait.map(Duration::nanos),
        ]
    }

    /// Notes that the leader has changed, if a stable one is measured.
    fn replaced(&mut self, by: Option<Leader>) {
        if self.measure == Measure::StableLeader {
            self.deposed += u64::from(self.leader.is_some());
            self.leader = by;
        }
    }

    fn role_changed(&mut self, time: Time, node: NodeId, role: Role, term: Term) {
        let steps_down = role != Role::Leader && self.leader.is_some_and(|leader| leader.node == node);
        if steps_down {
            self.replaced(None);
        }

        match role {
            Role::Follower => {}
            // A pre-candidate has noticed the lack of a leader, but begins no term.
            Role::PreCandidate => {
                self.candidacy.get_or_insert(time);
            }
            Role::Candidate => {
                self.candidacy.get_or_insert(time);
                self.note_contest(Contest { term, has_leader: false });
            }
            Role::Leader => self.elected(Leader { node, since: time, term }),
        }
    }

    fn elected(&mut self, leader: Leader) {
        self.note_contest(Contest { term: leader.term, has_leader: true });
        match self.leader {
            None => self.leader = Some(leader),
            Some(before) if before.term < leader.term => self.replaced(Some(leader)),
            // A late winner of an earlier term replaces nobody.
            Some(_) => {}
        }
        self.is_done |= self.measure == Measure::FirstLeader;
    }

    /// Adds a term, or notes that a known one has got its leader.
    fn note_contest(&mut self, contest: Contest) {
        match self.terms.iter_mut().find(|known| known.term == contest.term) {
            Some(known) => known.has_leader |= contest.has_leader,
            None => self.terms.push(contest),
        }
    }

    /// Follows candidates and leaders during the measurement, which began at `from`.
    fn follow_election(&mut self, record: &Record, from: Time) {
        let node = record.node.as_node();
        let is_leader = self.leader.is_some_and(|leader| Some(leader.node) == node);
        match record.body {
            Body::RoleChanged { role, term, .. } => {
                if let Some(node) = node {
                    self.role_changed(record.time, node, role, term);
                }
            }
            Body::Crashed | Body::Stopped { .. } if is_leader => self.replaced(None),
            Body::Delivered { .. } if matches!(self.measure, Measure::Election { .. }) => {
                // A leader from before the fault does not end the trial.
                let announced = self.metrics.as_ref().and_then(|metrics| metrics.announced());
                self.is_done |= announced.is_some_and(|winner| winner.led >= from);
            }
            _ => {}
        }
    }

    /// Whether a record starts the fault after which an election is measured.
    fn begins_measurement(&self, record: &Record) -> bool {
        let Measure::Election { after } = self.measure else { return false };
        matches!(record.body, Body::FaultStarted { source: FaultSource::Fault(fault), .. } if fault == after)
    }
}

/// A share in parts per billion; `None` if the whole is zero.
fn share(part: u64, whole: u64) -> Option<u64> {
    (whole > 0).then(|| (u128::from(part) * BILLION / u128::from(whole)) as u64)
}

impl Observer for Watch {
    fn observe(&mut self, record: &Record) {
        if self.is_done {
            return; // More records follow at the end of the run.
        }
        if let Some(metrics) = &mut self.metrics {
            metrics.observe(record);
        }

        // A leader that has lasted long enough is stable, whatever this record does to it.
        if self.measure == Measure::StableLeader
            && self.leader.is_some_and(|leader| record.time.since(leader.since) >= self.stays)
        {
            self.is_done = true;
            return;
        }

        if matches!(record.body, Body::Panicked { .. }) {
            self.panicked = true;
        } else if let Some(from) = self.from {
            self.follow_election(record, from);
        } else if self.begins_measurement(record) {
            self.from = Some(record.time);
        }
    }

    fn is_done(&self) -> bool {
        self.is_done
    }
}
