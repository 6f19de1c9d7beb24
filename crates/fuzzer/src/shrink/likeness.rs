//! Whether two runs fail an expectation in the same way.
//!
//! Almost any expectation fails in a cluster without a quorum, or in a run that ends too soon. So a smaller
//! run has to show the same as the original:
//!
//! - **About as much.** Each amount is within a third of the original's. A failure that ended still ends, and
//!   one that lasted is watched for about as long.
//! - **The same faults.** The faults in the period of the failure are among the original's, by their kind and
//!   by whether they hit a leader.
//! - **The same cause.** Leaders are lost for the same [`Cause`]. If much of the period had no leader, the
//!   same one takes most of that time.
//! - **A quorum**, in the period and in the whole run, if the original had one.
//!
//! Each run is compared with the original, so that small differences don't add up.

use super::remove_for_expectations::TOLERANT;
use squall_core::collections::SortedMap;
use squall_core::ids::NodeId;
use squall_core::plan::{Expectation, Plan};
use squall_core::time::{Duration, Time};
use squall_core::trace::{ActionKind, Observer, Record};
use squall_judges::report::{Cause, FaultSpan, Metrics, Report, Shortfall};
use std::collections::BTreeSet;

/// The fewest operations in a period, and before it. With fewer, the result shows the clients' own pauses or
/// their start.
const ENOUGH_OPERATIONS: u64 = 10;

/// Below this share of a period, in percent, time without a leader explains nothing.
const NEGLIGIBLE: u64 = 10;

/// Maximum difference between the shares of time without a leader, in percent.
const SHARES_APART: u64 = 33;

/// The kinds of some faults, each with whether it hit a leader.
type Faults = BTreeSet<(ActionKind, bool)>;

/// What a run shows of its failed expectation.
#[derive(Clone, Debug)]
pub(crate) struct Likeness {
    shortfall: Shortfall,
    /// Whether the expectation measures what clients get.
    is_about_clients: bool,
    /// The faults that were active in the period.
    active: Faults,
    /// The same, with those that were over less than an election timeout before.
    recent: Faults,
    /// Those that were active an election timeout before the period and at its beginning, and so did not set
    /// it off.
    older: Faults,
    all_faults: Faults,
    /// Why leaders were lost in the period, or less than an election timeout before.
    losses: BTreeSet<Cause>,
    ever_lacks_quorum: bool,
    ends_without_leader: bool,
    voters: u32,
    longest_timeout: Duration,
}

impl Likeness {
    pub(crate) fn new(plan: &Plan, report: &Report, expectation: Expectation, shortfall: Shortfall) -> Self {
        let (from, to) = shortfall.period;
        let (least_timeout, longest_timeout) = plan.cluster.raft.election_timeout;
        let lately = Time::from_nanos(from.nanos().saturating_sub(least_timeout.nanos()));
        let end = Time::ZERO + report.simulated;
        let faults = |period, begun_by| faults(report, plan.cluster.nodes(), period, begun_by);
        let losses =
            report.elections.iter().filter(|it| it.why.before.is_some() && (lately..=to).contains(&it.from));
        Self {
            losses: losses.map(|election| election.why.lost).collect(),
            is_about_clients: matches!(
                expectation,
                Expectation::Progress { .. }
                    | Expectation::Returns { .. }
                    | Expectation::Settled { .. }
                    | Expectation::Availability { .. }
                    | Expectation::AvailabilityFor { .. }
                    | Expectation::Latency { .. }
                    | Expectation::Downtime { .. }
            ),
            active: faults((from, to), end),
            recent: faults((lately, to), end),
            older: faults((from, to), lately),
            all_faults: faults((Time::ZERO, end), end),
            ever_lacks_quorum: report.causes().iter().any(|(cause, _)| lacks_quorum(*cause)),
            ends_without_leader: report.elections.last().is_some_and(|last| last.leader.is_none()),
            voters: plan.cluster.voters,
            longest_timeout,
            shortfall,
        }
    }

    /// The period that shows the failure.
    pub(crate) const fn period(&self) -> (Time, Time) {
        self.shortfall.period
    }

    /// Whether it fails by about as much as the original, in a cluster that is no worse off.
    pub(crate) fn has_size_of(&self, original: &Self) -> bool {
        let (own, other) = (&self.shortfall, &original.shortfall);
        let length = |it: &Shortfall| it.period.1.since(it.period.0).nanos();
        (own.is_lasting, own.is_absence, own.members) == (other.is_lasting, other.is_absence, other.members)
            && own.amounts.len() == other.amounts.len()
            && own.amounts.iter().zip(&other.amounts).all(|(own, other)| are_near(*own, *other))
            && (!own.is_lasting && !own.is_absence || are_near(length(own), length(other)))
            && (!own.is_absence || self.voters >= original.voters.min(TOLERANT))
            && self.ever_lacks_quorum <= original.ever_lacks_quorum
            && self.ends_without_leader <= original.ends_without_leader
            && (self.longest_timeout <= original.longest_timeout
                || are_near(self.longest_timeout.nanos(), original.longest_timeout.nanos()))
    }

    /// Whether the faults that are active in its period are among the original's.
    pub(crate) fn has_active_faults_of(&self, original: &Self) -> bool {
        self.active.is_subset(&original.active)
    }

    /// The same for the faults whose effects may last into the period. A failure that set in with a fault
    /// still does.
    pub(crate) fn has_recent_faults_of(&self, original: &Self) -> bool {
        self.recent.is_subset(&original.recent) && self.older.is_subset(&original.older)
    }

    /// Whether leaders are lost as in the original: for no other cause, and at all if one was lost there.
    pub(crate) fn has_losses_of(&self, original: &Self) -> bool {
        self.losses.is_subset(&original.losses) && self.losses.is_empty() == original.losses.is_empty()
    }

    /// Whether it has each kind of fault that should have caused the event that the original missed.
    pub(crate) fn has_attempts_of(&self, original: &Self) -> bool {
        let Shortfall { is_absence, members, .. } = original.shortfall;
        let is_attempt =
            |(kind, _): &&(ActionKind, bool)| is_absence && (members.is_none() || kind.changes_members());
        original.all_faults.iter().filter(is_attempt).all(|fault| self.all_faults.contains(fault))
    }

    /// Whether another run has the cause of this one in its period, under enough load to tell.
    pub(crate) fn is_explained_alike(&self, own: &Causes, other: &Causes) -> bool {
        let is_loaded = if self.shortfall.is_absence && self.shortfall.members.is_none() {
            are_near(own.operations, other.operations)
        } else {
            let has_enough = |count: fn(&Causes) -> u64| count(other) >= count(own).min(ENOUGH_OPERATIONS);
            !self.is_about_clients || has_enough(|it| it.operations) && has_enough(|it| it.earlier_operations)
        };
        let are_negligible = own.leaderless.max(other.leaderless) < NEGLIGIBLE;
        let are_same = own.main == other.main && own.leaderless.abs_diff(other.leaderless) <= SHARES_APART;
        is_loaded && (are_negligible || are_same) && other.lacks_quorum <= own.lacks_quorum
    }
}

/// Whether the larger of two amounts exceeds the smaller by at most a third.
fn are_near(one: u64, other: u64) -> bool {
    3 * u128::from(one.max(other)) <= 4 * u128::from(one.min(other))
}

const fn lacks_quorum(cause: Cause) -> bool {
    matches!(cause, Cause::NoQuorumUp | Cause::NoConnectedQuorum)
}

/// The faults that were active in a period, and had begun by some time.
fn faults(report: &Report, nodes: u32, (from, to): (Time, Time), begun_by: Time) -> Faults {
    let if_active = |fault: &FaultSpan| {
        let begun = fault.from_ns.filter(|begun| *begun <= begun_by.nanos())?;
        let over = if fault.is_done_at_once() { begun } else { fault.to_ns.unwrap_or(u64::MAX) };
        let mut leaders = report.leaderships.iter().filter(|it| hits(fault, it.leader, nodes));
        let hits_leader = || leaders.any(|it| it.from.nanos() < over && it.to.nanos() >= begun);
        let is_active = begun <= to.nanos() && (over > from.nanos() || begun >= from.nanos());
        Some((fault.action, is_active.then(hits_leader)?))
    };
    report.faults.iter().filter_map(if_active).collect()
}

/// Whether a fault hits a node itself, or its links to most of the others.
fn hits(fault: &FaultSpan, node: NodeId, nodes: u32) -> bool {
    let is_hit =
        |other: &NodeId| fault.directed.contains(&(node, *other)) || fault.directed.contains(&(*other, node));
    fault.nodes.contains(node) || 2 * (1..=nodes).map(NodeId).filter(is_hit).count() >= nodes as usize
}

/// Why a period had no leader, and its load.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Causes {
    /// The cause with the most time.
    main: Option<Cause>,
    /// The share of the period without a leader, in percent.
    leaderless: u64,
    lacks_quorum: bool,
    /// Number of operations that began in the period, and before it.
    operations: u64,
    earlier_operations: u64,
}

/// Observes a run to find the [`Causes`] of a period. A report has them only for whole spans without a
/// leader, which may begin long before.
pub(crate) struct Probe {
    metrics: Metrics,
    period: [Time; 2],
    /// The totals at the beginning and at the end of the period, as far as those have come.
    totals: Vec<Totals>,
}

/// The time without a leader by cause in nanoseconds, and the number of operations begun.
type Totals = (SortedMap<Cause, u64>, u64);

impl Probe {
    pub(crate) fn new(plan: &Plan, period: (Time, Time)) -> Self {
        Self { metrics: Metrics::new(plan), period: period.into(), totals: Vec::new() }
    }

    /// Takes the totals that are due by this time.
    fn pass(&mut self, now: Time) {
        while let Some(&due) = self.period.get(self.totals.len()).filter(|due| **due <= now) {
            let mut times: SortedMap<Cause, u64> = SortedMap::new();
            for (cause, time) in self.metrics.elections(due).iter().flat_map(|it| &it.why.shares) {
                *times.get_or_default(*cause) += time.nanos();
            }
            self.totals.push((times, self.metrics.service(due).invoked));
        }
    }

    /// The causes, once the run is over.
    pub(crate) fn finish(mut self) -> Causes {
        let [from, to] = self.period;
        self.pass(from.max(to));
        let ((before, begun_before), (after, begun)) = (&self.totals[0], &self.totals[1]);
        let within =
            |&(cause, time): &(Cause, u64)| (time.saturating_sub(*before.get(&cause).unwrap_or(&0)), cause);
        let times: Vec<(u64, Cause)> = after.iter().map(within).filter(|(time, _)| *time > 0).collect();
        let leaderless: u64 = times.iter().map(|(time, _)| time).sum();
        Causes {
            main: times.iter().max().map(|(_, cause)| *cause),
            leaderless: leaderless.saturating_mul(100).checked_div(to.since(from).nanos()).unwrap_or(0),
            lacks_quorum: times.iter().any(|(_, cause)| lacks_quorum(*cause)),
            operations: begun.saturating_sub(*begun_before),
            earlier_operations: *begun_before,
        }
    }
}

impl Observer for Probe {
    fn observe(&mut self, record: &Record) {
        self.pass(record.time);
        self.metrics.observe(record);
    }

    fn is_done(&self) -> bool {
        self.totals.len() == self.period.len()
    }
}
