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
//! Each run is compared with the original, so that small differences don't add up. But a fault may also have
//! cut the failure short. So a run that only lacks some faults may fail by more, and is the original from
//! then on.
//!
//! A `Shortfall` says how an expectation failed: in which *period*, and by which *amounts*, such as the
//! nanoseconds of an outage. It is an *absence* if something that was expected never happened.

use super::remove_for_expectations::TOLERANT;
use squall_core::collections::SortedMap;
use squall_core::ids::NodeId;
use squall_core::plan::{Expectation, Plan};
use squall_core::time::{Duration, Time};
use squall_core::trace::{ActionKind, Observer, Record};
use squall_judges::{Assessment, Cause, Election, FaultSpan, Metrics, Shortfall};
use std::collections::BTreeSet;
use std::ops::Range;

/// The fewest operations in a period, and before it. With fewer, the result shows the clients' own pauses or
/// their start.
const ENOUGH_OPERATIONS: u64 = 10;

/// Below this share of a period, in percent, time without a leader explains nothing.
const NEGLIGIBLE: u64 = 10;

/// Maximum difference between the shares of time without a leader, in percent.
const SHARES_APART: u64 = 33;

/// What has to agree for faults of two runs to count as the same.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct FaultKind {
    action: ActionKind,
    hits_leader: bool,
}

type Faults = BTreeSet<FaultKind>;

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
    pub(crate) fn new(
        plan: &Plan,
        assessment: &Assessment,
        expectation: Expectation,
        shortfall: Shortfall,
    ) -> Self {
        let (from, to) = shortfall.period;
        let (least_timeout, longest_timeout) = plan.cluster.raft.election_timeout;
        let lately = Time::from_nanos(from.nanos().saturating_sub(least_timeout.nanos()));
        let end = Time::ZERO + assessment.simulated;

        // An election shows a loss only if there was a leader before it.
        let mut losses = BTreeSet::new();
        for election in &assessment.elections {
            if election.why.before.is_some() && (lately..=to).contains(&election.from) {
                losses.insert(election.why.lost);
            }
        }

        let faults = |period, begun_by| faults(assessment, plan.cluster.nodes(), period, begun_by);
        Self {
            losses,
            is_about_clients: is_about_clients(expectation),
            active: faults(from..to, end),
            recent: faults(lately..to, end),
            older: faults(from..to, lately),
            all_faults: faults(Time::ZERO..end, end),
            ever_lacks_quorum: Election::time_by_cause(&assessment.elections)
                .iter()
                .any(|(cause, _)| lacks_quorum(*cause)),
            ends_without_leader: assessment.elections.last().is_some_and(|last| last.leader.is_none()),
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
        are_similar(&self.shortfall, &original.shortfall) && !self.is_worse_off_than(original)
    }

    /// Whether it fails by about as much as the original or more, in a cluster that is no worse off.
    pub(crate) fn has_at_least_size_of(&self, original: &Self) -> bool {
        let mut capped = self.shortfall.clone();
        for (amount, original) in capped.amounts.iter_mut().zip(&original.shortfall.amounts) {
            *amount = (*amount).min(*original);
        }
        are_similar(&capped, &original.shortfall) && !self.is_worse_off_than(original)
    }

    /// Whether the cluster has a new handicap, which could fail the expectation on its own.
    fn is_worse_off_than(&self, original: &Self) -> bool {
        // An expected event may be absent merely because the cluster is too small for it.
        let is_too_small = self.shortfall.is_absence && self.voters < original.voters.min(TOLERANT);
        let loses_quorum = self.ever_lacks_quorum && !original.ever_lacks_quorum;
        let stays_leaderless = self.ends_without_leader && !original.ends_without_leader;
        let has_slower_timers = self.longest_timeout > original.longest_timeout
            && !are_near(self.longest_timeout.nanos(), original.longest_timeout.nanos());

        is_too_small || loses_quorum || stays_leaderless || has_slower_timers
    }

    /// Whether the faults that are active in its period are among the original's.
    pub(crate) fn has_active_faults_of(&self, original: &Self) -> bool {
        self.active.is_subset(&original.active)
    }

    /// Whether the faults in or just before its period are among the original's, and so are those that began
    /// well before it. If the original failed right after a partition began, a run that fails only long into
    /// that partition does not match.
    pub(crate) fn has_recent_faults_of(&self, original: &Self) -> bool {
        self.recent.is_subset(&original.recent) && self.older.is_subset(&original.older)
    }

    /// Whether leaders are lost as in the original: for no other cause, and at all if one was lost there.
    pub(crate) fn has_losses_of(&self, original: &Self) -> bool {
        self.losses.is_subset(&original.losses) && self.losses.is_empty() == original.losses.is_empty()
    }

    /// Whether it has each kind of fault that should have caused the event that the original missed.
    ///
    /// If the original failed because n4 never became a voter, a run without the request to promote it fails
    /// too, but shows nothing.
    pub(crate) fn has_attempts_of(&self, original: &Self) -> bool {
        let Shortfall { is_absence, members, .. } = original.shortfall;
        if !is_absence {
            return true;
        }

        // Only a membership change can bring the expected members. Any fault may cause another event.
        let is_attempt = |fault: &&FaultKind| members.is_none() || fault.action.changes_members();
        original.all_faults.iter().filter(is_attempt).all(|fault| self.all_faults.contains(fault))
    }

    /// Whether another run lacks a leader for the same main cause as this one, and for a similar share of its
    /// period, under enough load to tell. Two runs that nearly always have a leader are alike too.
    ///
    /// `own` has the causes of this run, and `other` those of the other run.
    pub(crate) fn is_explained_alike(&self, own: &Causes, other: &Causes) -> bool {
        let loses_quorum = other.lacks_quorum && !own.lacks_quorum;
        if loses_quorum || !self.has_enough_load(own, other) {
            return false;
        }

        let are_negligible = own.leaderless.max(other.leaderless) < NEGLIGIBLE;
        let are_same = own.main == other.main && own.leaderless.abs_diff(other.leaderless) <= SHARES_APART;
        are_negligible || are_same
    }

    /// Whether the `other` run has enough operations for a comparison with this one.
    fn has_enough_load(&self, own: &Causes, other: &Causes) -> bool {
        // An expected event may depend on the load, so its absence counts only under a similar one.
        if self.shortfall.is_absence && self.shortfall.members.is_none() {
            return are_near(own.operations, other.operations);
        }
        if !self.is_about_clients {
            return true;
        }

        other.operations >= own.operations.min(ENOUGH_OPERATIONS)
            && other.earlier_operations >= own.earlier_operations.min(ENOUGH_OPERATIONS)
    }
}

/// Whether an expectation measures what clients get.
fn is_about_clients(expectation: Expectation) -> bool {
    matches!(
        expectation,
        Expectation::Progress { .. }
            | Expectation::Returns { .. }
            | Expectation::Settled { .. }
            | Expectation::Availability { .. }
            | Expectation::AvailabilityFor { .. }
            | Expectation::Latency { .. }
            | Expectation::Downtime { .. }
    )
}

/// Whether two shortfalls are of the same kind and about the same size.
fn are_similar(one: &Shortfall, other: &Shortfall) -> bool {
    let is_same_kind = one.is_lasting == other.is_lasting
        && one.is_absence == other.is_absence
        && one.members == other.members;
    let has_near_amounts = one.amounts.len() == other.amounts.len()
        && one.amounts.iter().zip(&other.amounts).all(|(one, other)| are_near(*one, *other));
    if !is_same_kind || !has_near_amounts {
        return false;
    }

    // In a short enough period any failure lasts and any event is absent. So these need a similar period.
    let depends_on_period = one.is_lasting || one.is_absence;
    !depends_on_period || are_near(period_nanos(one), period_nanos(other))
}

fn period_nanos(shortfall: &Shortfall) -> u64 {
    let (from, to) = shortfall.period;
    to.since(from).nanos()
}

/// Whether the larger of two amounts exceeds the smaller by at most a third.
fn are_near(one: u64, other: u64) -> bool {
    3 * u128::from(one.max(other)) <= 4 * u128::from(one.min(other))
}

const fn lacks_quorum(cause: Cause) -> bool {
    matches!(cause, Cause::NoQuorumUp | Cause::NoConnectedQuorum)
}

/// The kinds of the faults that were active in `period` or began at its very end, without those that began
/// after `begun_by`. `nodes` is the size of the cluster.
fn faults(assessment: &Assessment, nodes: u32, period: Range<Time>, begun_by: Time) -> Faults {
    let from = period.start.nanos();
    let latest_begin = period.end.min(begun_by).nanos();

    let mut faults = Faults::new();
    for fault in &assessment.faults {
        let Some(begun) = fault.from_ns else { continue };
        let over = if fault.is_done_at_once() { begun } else { fault.to_ns.unwrap_or(u64::MAX) };
        let is_before_period = begun < from && over <= from;
        if is_before_period || begun > latest_begin {
            continue;
        }

        let hits_leader = assessment.leaderships.iter().any(|leadership| {
            let overlaps = leadership.from.nanos() < over && leadership.to.nanos() >= begun;
            overlaps && hits(fault, leadership.leader, nodes)
        });
        faults.insert(FaultKind { action: fault.action, hits_leader });
    }
    faults
}

/// Whether a fault hits a node itself, or its links to most of the others.
fn hits(fault: &FaultSpan, node: NodeId, nodes: u32) -> bool {
    if fault.nodes.contains(node) {
        return true;
    }

    let is_link_hit =
        |other: &NodeId| fault.directed.contains(&(node, *other)) || fault.directed.contains(&(*other, node));
    let hit_links = (1..=nodes).map(NodeId).filter(is_link_hit).count();
    2 * hit_links >= nodes as usize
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

/// Sums from the start of a run up to some time.
struct Totals {
    /// The time without a leader by cause, in nanoseconds.
    leaderless: SortedMap<Cause, u64>,
    /// Number of operations begun.
    operations: u64,
}

impl Probe {
    pub(crate) fn new(plan: &Plan, period: (Time, Time)) -> Self {
        Self { metrics: Metrics::new(plan), period: period.into(), totals: Vec::new() }
    }

    /// Takes the totals at the beginning of the period and at its end, each once `now` has reached it.
    fn pass(&mut self, now: Time) {
        while let Some(&due) = self.period.get(self.totals.len())
            && due <= now
        {
            let mut leaderless: SortedMap<Cause, u64> = SortedMap::new();
            for election in self.metrics.elections(due) {
                for (cause, time) in &election.why.shares {
                    *leaderless.get_or_default(*cause) += time.nanos();
                }
            }
            self.totals.push(Totals { leaderless, operations: self.metrics.service(due).invoked });
        }
    }

    /// The causes, once the run is over.
    pub(crate) fn finish(mut self) -> Causes {
        let [from, to] = self.period;
        self.pass(from.max(to));
        let before = &self.totals[0];
        let after = &self.totals[1];

        // The time of a cause within the period is the difference of its totals.
        let mut times: Vec<(u64, Cause)> = Vec::new();
        for &(cause, total) in after.leaderless.iter() {
            let earlier = before.leaderless.get(&cause).copied().unwrap_or(0);
            if total > earlier {
                times.push((total - earlier, cause));
            }
        }

        let leaderless: u64 = times.iter().map(|(time, _)| time).sum();
        Causes {
            main: times.iter().max().map(|(_, cause)| *cause),
            leaderless: leaderless.saturating_mul(100).checked_div(to.since(from).nanos()).unwrap_or(0),
            lacks_quorum: times.iter().any(|(_, cause)| lacks_quorum(*cause)),
            operations: after.operations.saturating_sub(before.operations),
            earlier_operations: before.operations,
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
