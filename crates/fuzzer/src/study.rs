//! One trial of a study.
//!
//! A trial ends as soon as its values are known. All cells use the same seeds, and results are taken in
//! order, so nothing depends on the number of threads.

use serde::{Deserialize, Serialize};
use squall_core::ids::{NodeId, Term};
use squall_core::plan::{Measure, Plan};
use squall_core::replica::Role;
use squall_core::time::{Duration, Time};
use squall_core::trace::{Body, FaultSource, Observer, Record};
use squall_judges::report::{
    Announced, ComparableService, Metrics, RoundCounts, RoundResult, Rounds, RunVerdict, Succession,
};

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

/// What speaks against the safety of a trial.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Flaw {
    /// The verdict on its safety. It is a pass if the scenario waives or expects the broken rule, and vacuous
    /// if no fault began or an operation was refused.
    pub verdict: RunVerdict,
    /// The first rule that broke; none if a rule was only undecided.
    pub broken_rule: Option<String>,
}

/// Observes a trial.
#[derive(Clone, Debug)]
pub struct Watch {
    measurement: Measurement,
    is_done: bool,
    panicked: bool,
}

#[derive(Clone, Debug)]
enum Measurement {
    FirstLeader(FirstLeader),
    Election(Box<ElectionAfterFault>),
    Availability { plan: Box<Plan>, metrics: Box<Metrics> },
}

impl Watch {
    /// Prepares a trial of this plan.
    pub fn new(plan: &Plan, measure: Measure) -> Self {
        let metrics = || Metrics::new(plan).without_causes();
        let measurement = match measure {
            Measure::FirstLeader => Measurement::FirstLeader(FirstLeader::default()),
            Measure::StableLeader => Measurement::FirstLeader(FirstLeader {
                stable_after: Some(plan.cluster.raft.heartbeat.saturating_mul(Measure::STAYS)),
                ..FirstLeader::default()
            }),
            Measure::Election { after } => Measurement::Election(Box::new(ElectionAfterFault {
                plan: plan.clone(),
                metrics: metrics(),
                fault: FaultSource::Fault(after),
                began: None,
                has_ended: false,
                announced: None,
                resumed: None,
            })),
            Measure::Availability => {
                Measurement::Availability { plan: Box::new(plan.clone()), metrics: Box::new(metrics()) }
            }
        };
        Self { measurement, is_done: false, panicked: false }
    }

    /// The threshold for late operations that suits this trial; none unless it measures availability.
    pub fn own_threshold(&self, end: Time) -> Option<Duration> {
        let Measurement::Availability { metrics, .. } = &self.measurement else { return None };
        Some(metrics.account(end).own_threshold())
    }

    /// The result of the trial, which ended at this time.
    pub fn trial(&self, end: Time) -> Trial {
        let values = match &self.measurement {
            Measurement::FirstLeader(first) => first.values(self.is_done),
            Measurement::Election(election) => election.values(self.is_done, end),
            Measurement::Availability { plan, metrics } => availability(plan, metrics, None, end),
        };
        Trial { values, panicked: self.panicked }
    }
}

impl Observer for Watch {
    fn observe(&mut self, record: &Record) {
        if self.is_done {
            return; // More records follow at the end of the run.
        }
        match &mut self.measurement {
            Measurement::FirstLeader(first) => self.is_done = first.ends_with(record),
            Measurement::Election(election) => self.is_done = election.ends_with(record),
            Measurement::Availability { metrics, .. } => metrics.observe(record),
        }
        self.panicked |= matches!(record.body, Body::Panicked { .. });
    }

    fn is_done(&self) -> bool {
        self.is_done
    }
}

/// Measures the wait for the first leader, or for the first stable one.
#[derive(Clone, Debug, Default)]
struct FirstLeader {
    /// For how long a leader has to stay; none if the first one counts.
    stable_after: Option<Duration>,
    rounds: Rounds,
    leader: Option<Leader>,
    /// Number of earlier leaders that were not stable.
    deposed: u64,
}

/// A node that leads.
#[derive(Clone, Copy, Debug)]
struct Leader {
    node: NodeId,
    since: Time,
    term: Term,
}

impl FirstLeader {
    /// Handles a record, and returns whether the values are known.
    fn ends_with(&mut self, record: &Record) -> bool {
        // A leader that has lasted long enough is stable, whatever this record does to it.
        if let Some((leader, time)) = self.leader.zip(self.stable_after)
            && record.time.since(leader.since) >= time
        {
            return true;
        }

        let Some(node) = record.node.as_node() else { return false };
        let is_leader = self.leader.is_some_and(|leader| leader.node == node);
        match record.body {
            Body::RoleChanged { role, term, .. } => {
                self.rounds.role_changed(record.time, node, role, term);

                // A late winner of an earlier term replaces nobody.
                if role == Role::Leader && self.leader.is_none_or(|leader| leader.term < term) {
                    self.replace(Some(Leader { node, since: record.time, term }));
                } else if role != Role::Leader && is_leader {
                    self.replace(None);
                }
            }
            Body::Crashed | Body::Stopped { .. } if is_leader => self.replace(None),
            _ => {}
        }
        self.leader.is_some() && self.stable_after.is_none()
    }

    fn replace(&mut self, by: Option<Leader>) {
        self.deposed += u64::from(self.leader.is_some());
        self.leader = by;
    }

    fn values(&self, is_done: bool) -> Vec<Option<u64>> {
        // A leader does not count if the run ended before it was stable.
        let leader = self.leader.filter(|_| is_done);

        // The first candidacy divides the total time in two.
        let total = leader.map(|leader| leader.since.nanos());
        let detect = self.rounds.first_campaign(Time::ZERO).map(Time::nanos);
        let elect = total.zip(detect).map(|(total, detect)| total.saturating_sub(detect));

        let rounds =
            self.rounds.results().filter(|(term, _)| leader.is_none_or(|leader| *term <= leader.term));
        let [terms, split_votes, first_split, lone_losers] =
            values_of_rounds(rounds.map(|(_, result)| result).collect(), is_done);

        let mut values = vec![total, detect, elect, terms, split_votes, first_split];
        values.extend(self.stable_after.map(|_| leader.map(|_| self.deposed)));
        values.push(lone_losers);
        values
    }
}

/// Measures the election that follows a fault.
#[derive(Clone, Debug)]
struct ElectionAfterFault {
    plan: Plan,
    metrics: Metrics,
    fault: FaultSource,
    /// When the fault began.
    began: Option<Time>,
    /// Whether the fault is over for good.
    has_ended: bool,
    /// The last leader that took or resumed its office after the fault, and that all members heard from.
    announced: Option<Announced>,
    /// When the old leader was heard again after the fault.
    resumed: Option<Time>,
}

impl ElectionAfterFault {
    /// Handles a record, and returns whether the values are known.
    fn ends_with(&mut self, record: &Record) -> bool {
        self.metrics.observe(record);
        match record.body {
            Body::FaultStarted { source, .. } if source == self.fault => {
                _ = self.began.get_or_insert(record.time)
            }
            Body::FaultEnded { source, last, .. } if source == self.fault => self.has_ended = last,
            _ => {}
        }

        if self.resumed.is_some_and(|resumed| self.is_return_decided(resumed, record.time)) {
            if self.election(record.time).is_none() {
                return true;
            }
            self.resumed = None;
        }

        let Some((began, announced)) = self.began.zip(self.metrics.announced()) else { return false };
        if announced.led <= began || self.announced.replace(announced) == Some(announced) {
            return false;
        }
        match self.election(record.time) {
            Some(election) if !election.is_unfinished() => election.to <= announced.led,
            // The old leader is back, and may have survived a fault that is over. Until the answers of a
            // quorum reach it, its absence still looks like an unfinished election.
            _ => {
                self.resumed = self.resumed.or(self.has_ended.then_some(record.time));
                false
            }
        }
    }

    /// Whether it is known if the leader that was heard again at `resumed` has survived the fault.
    ///
    /// Once a quorum has answered it, any later loss is not due to the fault. But members may hear a leader
    /// that gets none of their answers, and that takes a while to show.
    fn is_return_decided(&self, resumed: Time, now: Time) -> bool {
        let patience = self.plan.cluster.raft.election_timeout.1.saturating_mul(2);
        now > resumed + patience || self.metrics.is_followed_since(resumed, now)
    }

    /// The election that the fault led to, in a run that ends at this time.
    fn election(&self, end: Time) -> Option<Succession> {
        let first = self.metrics.succession_after(self.began?, &self.plan, end)?;
        self.resumed.is_none_or(|resumed| first.from < resumed).then_some(first)
    }

    fn values(&self, is_done: bool, end: Time) -> Vec<Option<u64>> {
        let election = self.election(end);
        let interruptions = self.began.map(|began| {
            let record = self.metrics.election_record(&self.plan, end);
            let until = election.map_or(self.resumed.unwrap_or(end), |election| election.from);
            record.interruptions.iter().filter(|period| began < period.to && period.from < until).count()
                as u64
        });

        // The total time has three parts: up to the first candidacy, the victory, and its announcement.
        let announced = election.zip(self.announced).filter(|_| is_done);
        let times = [
            announced.map(|(election, heard)| heard.at.since(election.from)),
            election.and_then(|election| election.detect),
            election.and_then(|election| election.elect()),
            announced.map(|(election, heard)| heard.at.since(election.to)),
        ];

        let mut values = times.map(|time| time.map(Duration::nanos)).to_vec();
        values.extend(
            election
                .map_or([None; 4], |election| values_of_rounds(election.rounds, !election.is_unfinished())),
        );
        values.push(announced.map(|(election, heard)| heard.led.since(election.from).nanos()));
        values.extend([self.began.map(|_| election.is_some().into()), interruptions]);
        values
    }
}

/// The terms of an election, its split votes, whether its first term split, and its lone losers.
fn values_of_rounds(rounds: RoundCounts, is_finished: bool) -> [Option<u64>; 4] {
    let first = rounds.first.filter(|first| *first != RoundResult::Open);
    [
        is_finished.then_some(rounds.all),
        is_finished.then_some(rounds.split_votes),
        first.map(|first| (first == RoundResult::Split).into()),
        is_finished.then_some(rounds.lone_losers),
    ]
}

/// The values for the availability over a run. As in any comparison, the cold start counts apart.
pub(crate) fn availability(
    plan: &Plan,
    metrics: &Metrics,
    late_after: Option<Duration>,
    end: Time,
) -> Vec<Option<u64>> {
    let (account, record) = (metrics.account(end), metrics.election_record(plan, end));
    let faults = metrics.faults();
    let start = record.start_of_comparison(&account, &faults);
    let leaderless = record.leaderless_since(start).map(Duration::nanos);

    let account = late_after.map(|threshold| account.late_after(threshold)).unwrap_or(account);
    let clients = account.availability_since(start);

    let service = metrics.service(end);
    let counters = metrics.counters();
    let per_second = clients.done as f64 * 1e9 / clients.observed.nanos().max(1) as f64;
    let has_clients = service.invoked > 0;
    vec![
        share(end.nanos().saturating_sub(leaderless.clone().sum()), end.nanos()),
        share(clients.done, clients.operations),
        Some(leaderless.max().unwrap_or(0)),
        Some(counters.leader_changes),
        share(clients.uptime.nanos(), clients.observed.nanos()),
        has_clients.then_some(clients.longest_outage.nanos()),
        has_clients.then_some(clients.downtime.nanos()),
        has_clients.then(|| per_second.round() as u64),
        Some(counters.calls_failed),
        has_clients.then(|| counters.requests_sent.saturating_sub(service.invoked)),
        Some(counters.frames_sent + counters.client_frames_sent),
        clients.mean_wait.map(Duration::nanos),
        Some(record.cold_start().map_or(0, |cold_start| cold_start.length().nanos())),
        late_after.filter(|_| has_clients).map(Duration::nanos),
        has_clients.then(|| account.ends_in_outage().into()),
        Some(record.failovers().last().is_some_and(|last| last.is_unfinished()).into()),
        Some(ComparableService::last_trigger(plan, &faults).nanos()),
        account.comparable_since(plan, &faults, start).tail_latency.map(Duration::nanos),
        metrics.utilisation(end).map(|busy| busy.mean_ppb),
    ]
}

/// A share in parts per billion; `None` if the whole is zero.
fn share(part: u64, whole: u64) -> Option<u64> {
    (whole > 0).then(|| (u128::from(part) * BILLION / u128::from(whole)) as u64)
}
