//! What a trial of a study measures. The program makes its figures from that.
//!
//! A trial ends as soon as its values are known. All cells use the same seeds, and results are taken in
//! order, so nothing depends on the number of threads.

use squall_core::ids::{NodeId, Term};
use squall_core::plan::{Measure, Plan};
use squall_core::replica::Role;
use squall_core::time::{Duration, Time};
use squall_core::trace::{Body, FaultSource, Observer, Record};
use squall_core::world::End;
use squall_judges::{Announced, Metrics, RoundCounts, RoundResult, Rounds, RunVerdict, Succession};

/// A run that lasted until its measurement was over.
#[derive(Debug)]
pub struct WatchedRun {
    /// What it measured.
    pub measured: Measured,
    /// How it ended.
    pub end: End,
    /// Whether the software under test panicked before that.
    pub panicked: bool,
    /// The verdict on its safety. It is a pass if that was not checked or the scenario waives or expects the
    /// broken rule, and vacuous if no fault began or an operation was refused.
    pub verdict: RunVerdict,
    /// The first rule that broke.
    pub broken_rule: Option<&'static str>,
}

/// The result of a [`Measure`].
#[derive(Debug)]
pub enum Measured {
    /// The first election, or the one after a fault.
    Election(WatchedElection),
    /// The measurements of a whole run.
    Availability(Box<Metrics>),
}

/// One election. A figure is `None` if the run ended before it was known, or the measure lacks it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct WatchedElection {
    /// From the beginning of the run until the victory, or from the loss of a leader until all reachable
    /// nodes had heard from a new one.
    pub total: Option<Duration>,
    /// The part of it before the first candidacy.
    pub detect: Option<Duration>,
    /// The part from there to the victory.
    pub elect: Option<Duration>,
    /// The part after the victory.
    pub announce: Option<Duration>,
    /// From the loss of a leader until the victory of one that lasted until it was announced.
    pub established: Option<Duration>,
    /// Number of terms with candidates.
    pub terms: Option<u64>,
    /// Number of those with several candidates and no winner.
    pub split_votes: Option<u64>,
    /// Whether the first term was one of them.
    pub first_term_split: Option<bool>,
    /// Number of terms whose only candidate lost.
    pub lone_losers: Option<u64>,
    /// Number of earlier leaders that were not stable.
    pub deposed: Option<u64>,
    /// Whether the fault led to an election at all.
    pub is_failover: Option<bool>,
    /// How often the old leader was missing and then resumed its term.
    pub interruptions: Option<u64>,
}

impl WatchedElection {
    /// An election of which only the rounds are known.
    fn of_rounds(rounds: RoundCounts, is_finished: bool) -> Self {
        let first = rounds.first.filter(|first| *first != RoundResult::Open);
        Self {
            terms: is_finished.then_some(rounds.all),
            split_votes: is_finished.then_some(rounds.split_votes),
            first_term_split: first.map(|first| first == RoundResult::Split),
            lone_losers: is_finished.then_some(rounds.lone_losers),
            ..Self::default()
        }
    }
}

/// Observes a trial.
#[derive(Clone, Debug)]
pub(crate) struct Watch {
    measurement: Measurement,
    is_done: bool,
    panicked: bool,
}

#[derive(Clone, Debug)]
enum Measurement {
    FirstLeader(FirstLeader),
    Election(Box<ElectionAfterFault>),
    Availability(Box<Metrics>),
}

impl Watch {
    /// Prepares a trial of this plan.
    pub(crate) fn new(plan: &Plan, measure: Measure) -> Self {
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
            Measure::Availability => Measurement::Availability(Box::new(metrics())),
        };
        Self { measurement, is_done: false, panicked: false }
    }

    /// The run that it has watched, which had this end.
    pub(crate) fn finish(self, end: End) -> WatchedRun {
        let measured = match self.measurement {
            Measurement::FirstLeader(first) => Measured::Election(first.figures(self.is_done)),
            Measurement::Election(election) => Measured::Election(election.figures(self.is_done, end.time)),
            Measurement::Availability(metrics) => Measured::Availability(metrics),
        };
        WatchedRun { measured, end, panicked: self.panicked, verdict: RunVerdict::Pass, broken_rule: None }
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
            Measurement::Availability(metrics) => metrics.observe(record),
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

    fn figures(&self, is_done: bool) -> WatchedElection {
        // A leader does not count if the run ended before it was stable.
        let leader = self.leader.filter(|_| is_done);

        // The first candidacy divides the total time in two.
        let total = leader.map(|leader| leader.since.since(Time::ZERO));
        let campaign = self.rounds.first_campaign(Time::ZERO);

        let rounds =
            self.rounds.results().filter(|(term, _)| leader.is_none_or(|leader| *term <= leader.term));
        WatchedElection {
            total,
            detect: campaign.map(|campaign| campaign.since(Time::ZERO)),
            elect: leader.zip(campaign).map(|(leader, campaign)| leader.since.since(campaign)),
            deposed: self.stable_after.and(leader).map(|_| self.deposed),
            ..WatchedElection::of_rounds(rounds.map(|(_, result)| result).collect(), is_done)
        }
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

    fn figures(&self, is_done: bool, end: Time) -> WatchedElection {
        let election = self.election(end);
        let interruptions = self.began.map(|began| {
            let record = self.metrics.election_record(&self.plan, end);
            let until = election.map_or(self.resumed.unwrap_or(end), |election| election.from);
            record.interruptions.iter().filter(|period| began < period.to && period.from < until).count()
                as u64
        });

        // The total time has three parts: up to the first candidacy, the victory, and its announcement.
        let announced = election.zip(self.announced).filter(|_| is_done);
        let rounds =
            election.map(|election| WatchedElection::of_rounds(election.rounds, !election.is_unfinished()));
        WatchedElection {
            total: announced.map(|(election, heard)| heard.at.since(election.from)),
            detect: election.and_then(|election| election.detect),
            elect: election.and_then(|election| election.elect()),
            announce: announced.map(|(election, heard)| heard.at.since(election.to)),
            established: announced.map(|(election, heard)| heard.led.since(election.from)),
            is_failover: self.began.map(|_| election.is_some()),
            interruptions,
            ..rounds.unwrap_or_default()
        }
    }
}
