//! The cold start and the failovers of a run. Reports, studies and comparisons take their figures of these
//! from this record. The table of failure modes counts leaderships instead, to see whether elections go on.
//!
//! `docs/reference/metrics.md` defines its terms, and `failovers` makes it.

use super::elections::{Election, Reign};
use super::faults::FaultSpan;
use super::rounds::RoundCounts;
use super::service::{Account, Window};
use serde::Serialize;
use squall_core::collections::SharedSort;
use squall_core::ids::{NodeId, Term};
use squall_core::time::{Duration, Time};

/// The elections of a run.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct ElectionRecord {
    /// The cold start, unless it took no time, and then the failovers.
    pub successions: Vec<Succession>,
    /// The periods after which a leader resumed its term.
    pub interruptions: Vec<Window>,
    /// Number of terms with several candidates and no winner.
    pub split_votes: u64,
    /// Those terms, in order.
    pub split_terms: Vec<Term>,
    /// Number of terms whose only candidate lost.
    pub lone_losers: u64,
}

/// The wait for a newly elected leader: the cold start, or a failover.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Succession {
    /// Why a leader was elected.
    pub reason: ElectionReason,
    /// When it began.
    pub from: Time,
    /// When the new leader became effective, or the run ended.
    pub to: Time,
    /// The new leader and its term; none if the run ended first.
    pub leader: Option<(NodeId, Term)>,
    /// The time until a node asked for votes or pre-votes.
    pub detect: Option<Duration>,
    /// As [`Election::announce`].
    pub announce: Option<Duration>,
    /// As [`Election::recover`].
    pub recover: Option<Duration>,
    /// Its rounds, including the winner's.
    pub rounds: RoundCounts,
}

/// Why a leader was elected.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum ElectionReason {
    /// There had been none yet.
    ColdStart,
    /// The old one went down, or a lasting fault kept it from its quorum.
    Failure,
    /// The old one handed over, or an operator took it out.
    Planned,
    /// The old one was healthy, or its trouble was brief.
    Needless,
}

impl Succession {
    /// How long it took; a lower bound if it is unfinished.
    pub const fn length(&self) -> Duration {
        self.to.since(self.from)
    }

    /// The time from the first request for votes to the new leader.
    pub fn elect(&self) -> Option<Duration> {
        self.leader.and(self.detect).map(|detect| self.to.since(self.from + detect))
    }

    /// Whether the run ended before there was a new leader.
    pub const fn is_unfinished(&self) -> bool {
        self.leader.is_none()
    }

    /// Whether a leader was lost at its beginning.
    pub fn is_failover(&self) -> bool {
        self.reason != ElectionReason::ColdStart
    }
}

impl ElectionRecord {
    /// The wait for the first leader; none if that took no time.
    pub fn cold_start(&self) -> Option<&Succession> {
        self.successions.first().filter(|first| !first.is_failover())
    }

    /// The failovers, in order. Only the last one can be unfinished.
    pub fn failovers(&self) -> &[Succession] {
        &self.successions[usize::from(self.cold_start().is_some())..]
    }

    /// The unfinished failover, or else the longest.
    pub fn longest_failover(&self) -> Option<&Succession> {
        self.failovers().iter().max_by_key(|failover| (failover.is_unfinished(), failover.length()))
    }

    /// The time from which comparisons count a run: the end of its cold start, or its first fault if that
    /// came sooner. Otherwise a cluster that starts late would seem to be spared its faults.
    pub fn start_of_comparison(&self, account: &Account<'_>, faults: &[FaultSpan]) -> Time {
        let Some(cold_start) = self.cold_start().filter(|first| !first.is_unfinished()) else {
            return Time::ZERO;
        };
        let starts = faults.iter().filter_map(|fault| fault.from_ns).map(Time::from_nanos);
        starts.fold(account.end_of_cold_start(cold_start.to), Time::min)
    }

    /// The length of each election and interruption, as far as it lies after this time.
    pub fn leaderless_since(&self, start: Time) -> impl Iterator<Item = Duration> + Clone {
        self.periods().map(move |period| period.to.since(period.from.max(start)))
    }

    /// The parts of the elections and interruptions that lie outside these periods without an effective
    /// leader, in order.
    pub fn outside(&self, vacancies: &[Election]) -> Vec<Window> {
        let end_of =
            |vacancy: &Election| Time::ZERO + vacancy.from.since(Time::ZERO).saturating_add(vacancy.vacant);
        let mut parts = Vec::new();
        for Window { mut from, to } in self.periods() {
            let later = &vacancies[vacancies.partition_point(|vacancy| end_of(vacancy) <= from)..];
            for vacancy in later.iter().take_while(|vacancy| vacancy.from < to) {
                parts.push(Window { from, to: vacancy.from });
                from = end_of(vacancy);
            }
            parts.push(Window { from, to });
        }

        parts.retain(|part| part.from < part.to);
        parts.sort_shared_by_key(|part| part.from);
        parts
    }

    /// The reigns of a run that ended at `end`, without a leader during any election or interruption. A
    /// slow or lossy leader is still effective then, but no quorum follows it.
    pub(crate) fn followed(&self, reigns: &[Reign], end: Time) -> Vec<Reign> {
        let mut periods: Vec<Window> = self.periods().filter(|period| period.from < period.to).collect();
        periods.sort_shared_by_key(|period| period.from);
        let is_leaderless = |time: Time| {
            let begun = &periods[..periods.partition_point(|period| period.from <= time)];
            begun.last().is_some_and(|period| time < period.to)
        };

        // The end of the run brings no leader back.
        let edges = periods.iter().flat_map(|period| [period.from, period.to]).filter(|time| *time < end);
        let mut changes: Vec<Time> = reigns.iter().map(|reign| reign.from).chain(edges).collect();
        changes.sort_shared();

        let reign_from = |from| {
            let leader = Reign::leader_at(from, reigns).filter(|_| !is_leaderless(from));
            Reign { from, leader, announce: None, recover: None }
        };
        let mut followed: Vec<Reign> = changes.into_iter().map(reign_from).collect();
        followed.dedup_by_key(|reign| reign.leader);
        followed
    }

    /// The elections, and then the interruptions.
    fn periods(&self) -> impl Iterator<Item = Window> + Clone {
        let elections =
            self.successions.iter().map(|election| Window { from: election.from, to: election.to });
        elections.chain(self.interruptions.iter().copied())
    }
}
