//! The facts of one run from which its metrics follow.
//!
//! Every comparison has this one record of a run, whether it comes from a report, from the measurement of a
//! study, or from a stored report that `diff` reads.
//!
//! **Advice leaves out the first election of a run**: nobody tunes a cluster for it. The wait for the first
//! leader does count from the first scheduled fault on, and where it takes unusually long. Otherwise a
//! cluster that starts late would seem to be spared its faults.

use super::{Comparable, ElectionFigures, Recovery, Yardstick};
use serde::{Deserialize, Serialize};
use squall_core::check::Verdict;
use squall_core::plan::{Expectation, Fault, Milestone, Plan, Start, Trigger};
use squall_core::time::{Duration, Time};
use squall_core::trace::{ActionKind, FaultSource};
use squall_failure_modes::first_scheduled_fault;
use squall_judges::{
    Assessment, Counters, Election, FaultSpan, Judgement, Judges, Metrics, RunVerdict, ServiceFigures,
    Untested,
};
use squall_report::Report;
use squall_runner::study::{Measured, WatchedElection, WatchedRun};
use xxhash_rust::xxh3::xxh3_64;

/// One run. Times are in nanoseconds. A fact is `None` if the run, or what is known of it, lacks that fact.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Trial {
    pub verdict: RunVerdict,
    /// Why the run did not pass.
    pub failure: Option<String>,
    /// All expectations that failed, and the verdict if it has another reason.
    pub missed: Vec<String>,
    pub expected: Vec<Demanded>,
    pub untested: Vec<Untested>,
    /// The safety rules that broke, even if the scenario expects or waives that.
    pub broken_rules: Vec<&'static str>,
    pub length: u64,
    /// Number of all operations, of those that count, and of those that succeeded.
    pub invoked: u64,
    pub begun: u64,
    pub done: u64,
    pub service: Option<ServiceTimes>,
    /// The total of the waits that advice counts, also those too short or too steady to be outages.
    pub waiting: u64,
    /// The downtime of the group of clients that had most.
    pub worst_group: Option<u64>,
    pub recovery: Option<Recovery>,
    /// The mean and the 99th percentile of the operations that succeeded.
    pub mean_latency: Option<u64>,
    pub tail_latency: Option<u64>,
    pub leaderless: u64,
    pub longest_leaderless: u64,
    pub election_figures: Option<ElectionFigures>,
    /// The one election that a study has measured. Such a run has no other figures.
    pub watched_election: Option<Box<WatchedElection>>,
    /// Whether a node panicked before a study's measurement was over.
    pub panicked: bool,
    pub elections: u64,
    pub leader_changes: u64,
    /// Total time for which members lagged.
    pub lagging: u64,
    pub traffic: Option<Traffic>,
    /// The utilisation of the busiest node, in parts per billion.
    pub busy: Option<u64>,
    /// Number of faults that the run was spared, although a real cluster would have met them.
    pub dodged: u64,
    /// The events that it took to get these facts, where a budget counts them.
    pub cost: u64,
    /// The figures that a comparison puts in place of the run's own, and the yardstick once it has done so.
    pub comparable: Option<Comparable>,
    pub yardstick: Option<Yardstick>,
    /// Whether the run ended in an outage, by that yardstick.
    pub ends_in_outage: bool,
    /// The downtime by the run's own threshold, whatever the yardstick.
    pub own_downtime: u64,
}

/// What a comparison needs to know of an expectation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Demanded {
    hash_of_text: u64,
    depends_on_outages: bool,
    purpose: Purpose,
}

/// Why a scenario has an expectation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Purpose {
    /// A goal that limits elections, and any other goal.
    FewElections,
    OtherGoal,
    /// The description of an outage, and of any other trouble.
    Outage,
    OtherTrouble,
}

impl Demanded {
    pub fn new(text: &str, expectation: Expectation) -> Self {
        use Expectation::{Availability, AvailabilityFor, Downtime, LeaderChanges, NoProgress, TermAtMost};
        let purpose = match (expectation.demands_trouble(), expectation) {
            (false, LeaderChanges { .. } | TermAtMost(_)) => Purpose::FewElections,
            (false, _) => Purpose::OtherGoal,
            (true, NoProgress { .. } | Downtime { .. } | Availability { .. } | AvailabilityFor { .. }) => {
                Purpose::Outage
            }
            (true, _) => Purpose::OtherTrouble,
        };
        Self {
            hash_of_text: xxh3_64(text.as_bytes()),
            depends_on_outages: depends_on_outages(&expectation),
            purpose,
        }
    }
}

/// Figures of the account of service, under their keys in reports.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ServiceTimes {
    pub operations: u64,
    pub(super) observed_ns: u64,
    pub(super) uptime_ns: u64,
    pub(super) downtime_ns: u64,
    pub(super) longest_outage_ns: u64,
    pub(super) mean_wait_ns: Option<u64>,
    #[serde(skip_serializing)]
    pub(super) latency_p50_ns: Option<u64>,
    /// 0 in reports up to version 0.1.11, whose time with service had no deadline.
    #[serde(default)]
    pub(super) deadline_ns: u64,
}

impl ServiceTimes {
    pub(super) fn new(service: &ServiceFigures) -> Self {
        Self {
            operations: service.operations,
            observed_ns: service.observed.nanos(),
            uptime_ns: service.uptime.nanos(),
            downtime_ns: service.downtime.nanos(),
            longest_outage_ns: service.longest_outage.nanos(),
            mean_wait_ns: service.mean_wait.map(Duration::nanos),
            latency_p50_ns: service.latency_p50.map(Duration::nanos),
            deadline_ns: service.deadline.nanos(),
        }
    }
}

/// The [`Counters`] that show waste, under their keys in reports.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub struct Traffic {
    pub calls_failed: u64,
    pub requests_sent: u64,
    pub frames_sent: u64,
    pub client_frames_sent: u64,
}

impl Trial {
    /// A whole run.
    pub fn of(report: &Report) -> Self {
        let worst_group = report.groups.iter().map(|group| group.figures.downtime.nanos()).max();
        let worst_group = worst_group.filter(|_| report.groups.iter().any(|group| group.name.is_some()));
        let end = Time::ZERO + report.simulated;
        let lags = report.lags.iter().map(|lag| lag.to.unwrap_or(end).since(lag.from));
        let lagging = lags.fold(Duration::ZERO, Duration::saturating_add);
        Self {
            worst_group,
            recovery: Recovery::of(report),
            leaderless: report.time_without_leader().nanos(),
            election_figures: Some(ElectionFigures::of(report)),
            comparable: Some(Comparable::of(report)),
            busy: report.utilisation.map(|busy| busy.mean_ppb),
            ..Self::new(&report.assessment(), &report.clients, lagging)
        }
    }

    /// A run of a `plan` that is a variant of the `original`, from its first leader on.
    pub(super) fn of_variant(original: &Plan, plan: &Plan, assessment: &Assessment, judges: &Judges) -> Self {
        let (end, metrics) = (assessment.end(), judges.metrics());
        let (account, record) = (metrics.account(end), metrics.election_record(plan, end));

        // With a higher threshold, halved timeouts would seem to end the outages that they only shorten.
        let threshold = Duration::from_nanos(original.cluster.raft.election_timeout.0.nanos() / 2);
        let start = start_of_counting(original, plan, assessment);
        let mut service = account.availability_since(start);
        service.latency_p50 = account.latency_since(start, 50);

        let whole = Self::new(assessment, &service, squall_report::time_lagging(assessment, plan, judges));
        let leaderless = assessment
            .elections
            .iter()
            .map(|period| (period.from + period.vacant).since(period.from.max(start)));
        let has_groups = !plan.groups().is_empty();
        Self {
            waiting: account.waiting_since(start, threshold).nanos(),
            worst_group: has_groups.then(|| account.worst_group_downtime(plan, start).nanos()),
            leaderless: whole.leaderless.saturating_sub(start.nanos()),
            longest_leaderless: leaderless.max().map_or(0, Duration::nanos),
            election_figures: Some(ElectionFigures { cold_start_ns: None, ..ElectionFigures::new(&record) }),
            comparable: Some(Comparable::new(
                &account.comparable_since(plan, &assessment.faults, start),
                &record,
            )),
            dodged: assessment.faults.iter().filter(|fault| is_dodged(fault, plan, assessment)).count()
                as u64,
            ..whole
        }
    }

    fn new(assessment: &Assessment, service: &ServiceFigures, lagging: Duration) -> Self {
        let failed = assessment.expectations.iter().filter(|expected| expected.verdict == Judgement::Failed);
        let mut missed: Vec<String> = failed.map(|expected| expected.text.clone()).collect();
        if assessment.failed() && assessment.verdict != RunVerdict::Expectation {
            missed.push(format!("the verdict \"{}\"", assessment.verdict));
        }

        Self {
            verdict: assessment.verdict,
            failure: assessment.failed().then(|| assessment.reason().unwrap_or_default()),
            missed,
            untested: assessment.untested.clone(),
            expected: assessment
                .expectations
                .iter()
                .map(|expected| Demanded::new(&expected.text, expected.expectation))
                .collect(),
            broken_rules: assessment
                .checks
                .iter()
                .filter(|check| matches!(check.verdict, Verdict::Violated(_)))
                .map(|check| check.name)
                .collect(),
            mean_latency: assessment.service.latency.map(|latency| latency.mean),
            tail_latency: assessment.service.latency.map(|latency| latency.p99),
            leaderless: Election::total(&assessment.elections).nanos(),
            longest_leaderless: assessment
                .elections
                .iter()
                .map(|period| period.vacant.nanos())
                .max()
                .unwrap_or(0),
            lagging: lagging.nanos(),
            ..Self::of_counts(assessment.simulated, &assessment.counters, assessment.service.invoked, service)
        }
    }

    /// A run of a study of this plan. Operations are late after `late_after`, or else by its own latency.
    pub fn of_watched(plan: &Plan, run: &WatchedRun, late_after: Option<Duration>) -> Self {
        let figures = match &run.measured {
            Measured::Election(election) => {
                Self { watched_election: Some(Box::new(*election)), ..Self::default() }
            }
            Measured::Availability(metrics) => Self::of_metrics(plan, metrics, run.end.time, late_after),
        };
        Self {
            verdict: run.verdict,
            failure: (run.verdict != RunVerdict::Pass).then(|| run.verdict.to_string()),
            broken_rules: Vec::from_iter(run.broken_rule),
            panicked: run.panicked,
            ..figures
        }
    }

    /// The figures of a whole run without a report. As in any comparison, the cold start counts apart.
    fn of_metrics(plan: &Plan, metrics: &Metrics, end: Time, late_after: Option<Duration>) -> Self {
        let (account, record) = (metrics.account(end), metrics.election_record(plan, end));
        let faults = metrics.faults();
        let start = record.start_of_comparison(&account, &faults);

        // The threshold may be above the run's own, so the comparable figures need not have it.
        let account = late_after.map(|threshold| account.late_after(threshold)).unwrap_or(account);
        let service = account.availability_since(start);
        let comparable = Comparable::new(&account.comparable_since(plan, &faults, start), &record);

        let invoked = metrics.service(end).invoked;
        let mut trial = Self {
            election_figures: Some(ElectionFigures::new(&record)),
            busy: metrics.utilisation(end).map(|busy| busy.mean_ppb),
            comparable: Some(comparable),
            yardstick: (invoked > 0).then_some(Yardstick { late_after_ns: late_after.map(Duration::nanos) }),
            ends_in_outage: account.ends_in_outage(),
            ..Self::of_counts(end.since(Time::ZERO), &metrics.counters(), invoked, &service)
        };
        trial.set_cold_start_apart();
        trial
    }

    /// A run of this length with these counters, in which `invoked` operations got this service.
    fn of_counts(length: Duration, counters: &Counters, invoked: u64, service: &ServiceFigures) -> Self {
        let Counters { calls_failed, requests_sent, frames_sent, client_frames_sent, .. } = *counters;
        Self {
            length: length.nanos(),
            invoked,
            begun: service.operations,
            done: service.done,
            service: (invoked > 0).then_some(ServiceTimes::new(service)),
            own_downtime: service.downtime.nanos(),
            elections: counters.elections,
            leader_changes: counters.leader_changes,
            traffic: Some(Traffic { calls_failed, requests_sent, frames_sent, client_frames_sent }),
            ..Self::default()
        }
    }

    /// Whether all rules and expectations held.
    pub const fn passes(&self) -> bool {
        self.failure.is_none()
    }

    /// Whether the run had the expectation with this text.
    pub(super) fn expects(&self, text: &str) -> bool {
        self.demanded(text).is_some()
    }

    /// Whether the run had the expectation with this text, and its verdict depends on outages.
    pub(super) fn judges_by_outages(&self, text: &str) -> bool {
        self.demanded(text).is_some_and(|demanded| demanded.depends_on_outages)
    }

    pub(super) fn demanded(&self, text: &str) -> Option<&Demanded> {
        self.expected.iter().find(|demanded| demanded.hash_of_text == xxh3_64(text.as_bytes()))
    }

    /// The places of the expectations that it missed.
    pub(crate) fn failed_expectations(&self) -> impl Iterator<Item = usize> {
        let is_missed = move |one: &Demanded| self.missed.iter().any(|text| self.demanded(text) == Some(one));
        (0..self.expected.len()).filter(move |place| is_missed(&self.expected[*place]))
    }

    /// Its expectations, without those that describe trouble.
    pub(super) fn goals(&self) -> impl Iterator<Item = &Demanded> {
        self.expected.iter().filter(|one| matches!(one.purpose, Purpose::FewElections | Purpose::OtherGoal))
    }

    /// Whether it missed one of these goals. A run that livelocks or tests nothing has met none.
    pub(super) fn misses_any(&self, goals: &[&Demanded]) -> bool {
        let mut missed = self.missed.iter().filter_map(|text| self.demanded(text));

        // A scenario may expect an outage together with the leader that causes it. Elections are then the
        // cure.
        let avoids_outage = missed.clone().any(|one| one.purpose == Purpose::Outage);
        matches!(self.verdict, RunVerdict::Livelock | RunVerdict::Vacuous)
            || missed
                .any(|one| goals.contains(&one) && !(avoids_outage && one.purpose == Purpose::FewElections))
    }

    /// Whether a rule of safety was broken, or the software panicked.
    pub(crate) fn is_unsafe(&self) -> bool {
        self.verdict >= RunVerdict::Panicked
    }

    /// The downtime; in a run without operations, the time without a leader.
    pub fn unserved(&self) -> u64 {
        self.service.map_or(self.leaderless, |service| service.downtime_ns)
    }

    /// The longest outage; in a run without operations, the longest time without a leader.
    pub fn longest_unserved(&self) -> u64 {
        self.service.map_or(self.longest_leaderless, |service| service.longest_outage_ns)
    }

    /// The time that an availability counts as lost.
    pub fn unavailable(&self) -> u64 {
        self.service.map_or(self.leaderless, |service| service.observed_ns.saturating_sub(service.uptime_ns))
    }

    /// The downtime by the yardstick that the run's own report lacks.
    pub(super) fn overlooked_downtime(&self) -> u64 {
        self.service.map_or(0, |service| service.downtime_ns.saturating_sub(self.own_downtime))
    }

    pub const fn failed_operations(&self) -> u64 {
        self.begun.saturating_sub(self.done)
    }

    /// The failed operations as a time. If a tenth of the operations failed, it is a tenth of the run.
    pub fn failing(&self) -> u64 {
        (u128::from(self.length) * u128::from(self.failed_operations()) / u128::from(self.begun.max(1)))
            as u64
    }

    /// What clients lost: waits, failed operations and the worst group's downtime, each as a time.
    pub fn loss(&self) -> u64 {
        let waits = self.unserved().max(self.waiting);
        waits.saturating_add(self.failing()).saturating_add(self.worst_group.unwrap_or(0))
    }
}

/// Whether the verdict on an expectation depends on which waits are outages.
const fn depends_on_outages(expectation: &Expectation) -> bool {
    use Expectation::{Availability, AvailabilityFor, Returns, Settled};
    matches!(expectation, Availability { .. } | AvailabilityFor { .. } | Returns { .. } | Settled { .. })
}

/// Whether outages understate how long clients waited, as in a backlog: the p99 of successes is beyond the
/// deadline, and far beyond the longest outage.
pub fn is_slower_than_outages(tail_latency: u64, longest_outage: u64, deadline: u64) -> bool {
    tail_latency > deadline.max(longest_outage.saturating_mul(2))
}

/// Whether a fault waits for another fault, or for an event that a cluster without trouble does not have.
pub const fn is_set_off(fault: &Fault) -> bool {
    use Trigger::{CallFailed, LeaderDeposed, LeaderSteppedDown, NodeCrashed, RequestPutOff};
    let Start::When { milestone, .. } = fault.start else { return false };
    match milestone {
        Milestone::Fault(_) | Milestone::Elected(2..) => true,
        Milestone::On { event, nth, from, .. } => match event {
            Trigger::PreCandidacy | Trigger::Candidacy | Trigger::LeaderElected => {
                nth > 1 || from.nanos() > 0
            }
            CallFailed | LeaderDeposed | LeaderSteppedDown | NodeCrashed | RequestPutOff => true,
            Trigger::SnapshotSent | Trigger::SnapshotInstalled | Trigger::EntryTruncated => true,
            _ => event.state().is_some(),
        },
        _ => false,
    }
}

/// Whether a run was spared a fault only because the script does not react as reality would.
fn is_dodged(fault: &FaultSpan, plan: &Plan, assessment: &Assessment) -> bool {
    // To prevent the trouble that sets a fault off is a true cure.
    let Some(from) = fault.from_ns else {
        return skipped_place(fault).is_some_and(|place| !is_set_off(&plan.faults[place]));
    };

    // A scripted flood stays with its nodes. Real senders would follow the leader.
    let to = fault.to_ns.unwrap_or(assessment.simulated.nanos());
    let elsewhere = assessment.leaderships.iter().filter(|term| !fault.nodes.contains(term.leader));
    let times = elsewhere.map(|term| term.to.nanos().min(to).saturating_sub(term.from.nanos().max(from)));
    fault.action == ActionKind::Flood && times.sum::<u64>() > to.saturating_sub(from) / 4
}

/// The index in the plan of a scripted fault that never began.
const fn skipped_place(fault: &FaultSpan) -> Option<usize> {
    match fault.source {
        FaultSource::Fault(place) if fault.from_ns.is_none() => Some(place as usize),
        _ => None,
    }
}

/// The time by which the first election of a run is usually over: two longest election timeouts.
pub fn first_election_deadline(plan: &Plan) -> Time {
    let longest_timeout = plan.cluster.raft.election_timeout.1;
    Time::ZERO + longest_timeout.saturating_mul(2)
}

/// The time from which a run of `variant` counts when it is compared with `original`: its first leader, or
/// else a deadline.
///
/// If the first election is due by 2 s in the original and by 10 s in the variant, and the first fault comes
/// at 5 s, the deadline is 5 s.
fn start_of_counting(original: &Plan, variant: &Plan, assessment: &Assessment) -> Time {
    // A scenario without faults has no other election than its first, so that one counts.
    if original.actions().next().is_none() {
        return Time::ZERO;
    }

    let original_deadline = first_election_deadline(original);
    let later_deadline = original_deadline.max(first_election_deadline(variant));

    // A variant with longer timeouts gets more time for its first election, but only until the first fault.
    let latest_start = match first_scheduled_fault(original) {
        Some(fault) => fault.clamp(original_deadline, later_deadline),
        None => later_deadline,
    };

    assessment.leaderships.first().map_or(latest_start, |first| first.from.min(latest_start))
}

#[cfg(test)]
mod tests {
    use super::*;
    use squall_runner::Run;

    #[test]
    fn the_type_of_an_expectation_says_whether_it_depends_on_outages() {
        let text = r#"(format: 1, name: "test", duration: "1s", cluster: (voters: 3), clients: (count: 1),
            expect: [Availability(at_least: 0.5), TermAtMost(9)])"#;
        let (plan, _) = squall_language::scenario::read(text).expect("valid");
        let mut report = Run::new(&plan).one_of_many().judge().report();
        report.expectations[0].text = "Uptime".into();
        report.expectations[1].text = "Settled term".into();

        let trial = Trial::of(&report);
        assert!(trial.judges_by_outages("Uptime"));
        assert!(!trial.judges_by_outages("Settled term"));
    }
}
