//! When the faults of a run begin and end.
//!
//! ```text
//! 0 -- warm-up -- start -- faults -- healed -- recovery -- recovered -- judged -- end -- catching up
//! ```

use super::automation::reacts_to_load;
use super::capacity::highest_cost;
use super::catch_up::{CatchUp, highest_loss};
use super::goal::Goal;
use super::share_periods::SharePeriods;
use super::standing_faults::standing_actions;
use squall_core::plan::{Action, Arrival, Clients, Plan};
use squall_core::time::{Duration, Time};

/// Each period lasts for at least this time, and this many of the longest election timeouts.
const WARM_UP: (Duration, u64) = (Duration::from_secs(2), 3);
const LONG_FAULT: (Duration, u64) = (Duration::from_secs(8), 6);
const RECOVERY: (Duration, u64) = (Duration::from_secs(4), 4);
const JUDGED: (Duration, u64) = (Duration::from_secs(2), 1);

/// In a rolling restart, each node has at least this many election timeouts until the next one stops.
const TIMEOUTS_OF_TURN: u64 = 4;

/// Clients begin about this many operations in a long fault and in the judged period, however rarely they
/// ask.
const FEWEST_OPERATIONS: u64 = 20;

/// Where messages are lost without a fault, recovery is judged over this many periods, and this many waits of
/// a client that can do nothing else meanwhile.
const PERIODS_WITH_LOSS: u64 = 4;
const STALLS_WITH_LOSS: u64 = 12;

/// Service without faults is sampled for this long before the rest of a run is calculated from it.
pub(crate) const CALM_SAMPLE: Duration = Duration::from_secs(60);

/// Clients that start late still have this time before the faults, and this many operations each.
const LEAD_OF_CLIENTS: (Duration, u64) = (Duration::from_secs(1), 10);

/// The times that all runs of a scenario share.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Schedule {
    /// The longest election timeout of any node.
    pub(crate) timeout: Duration,
    /// The shortest one.
    pub shortest_timeout: Duration,
    /// A fault begins at any point of a period of this length.
    pub(crate) heartbeat: Duration,
    /// The time that a message takes to handle. The rate of a flood follows from it.
    pub(crate) cost_per_frame: Duration,
    /// The end of the warm-up.
    pub start: Time,
    /// All faults are over by then.
    pub(crate) healed: Time,
    /// The cluster has to serve again from then on.
    pub(crate) recovered: Time,
    pub(crate) end: Time,
    /// A period of this length shows whether the cluster serves.
    pub(crate) judged: Duration,
    pub(crate) share_periods: SharePeriods,
    /// In a shorter period, a few lost messages or stalls by automation could look like a cluster that has
    /// not recovered.
    sample_with_loss: Duration,
    pub(crate) catch_up: CatchUp,
}

impl Schedule {
    pub(crate) fn new(plan: &Plan, goal: &Goal, recover_within: Option<Duration>) -> Self {
        let timeouts = election_timeouts(plan);
        let timeout = timeouts.iter().map(|(_, most)| *most).max().unwrap_or_default();
        let period = |(least, timeouts): (Duration, u64)| least.max(timeout.saturating_mul(timeouts));
        let clients = Habits::of(plan);
        let limit = goal.longest_limit();

        // A long fault outlasts every wait that the clients and the goal allow. Otherwise a cluster would
        // pass that only waits for its end.
        let share_periods = periods_without_timers(goal, clients.sample);
        let long =
            period(LONG_FAULT).max(clients.wait_for_node.saturating_mul(2)).max(share_periods.of_fault);
        let recovery = period(RECOVERY).max(limit).saturating_add(clients.longest_absence);
        let catch_up = CatchUp::new(plan, long, timeout);
        let recovery = recovery.saturating_add(plan.longest_tcp_backoff(long)).saturating_add(catch_up.load);

        let start = (plan.clients_start() + period(WARM_UP)).max(goal.first_judged());
        let recovered = start + long + recover_within.unwrap_or(recovery);
        let judged = period(JUDGED).max(clients.sample);

        // A share of the run means less in a shorter run.
        let end = (recovered + judged).max(start + goal.length_for_shares);
        let shortest_timeout = timeouts.iter().map(|(least, _)| *least).min().unwrap_or_default();
        let with_loss =
            judged.saturating_mul(PERIODS_WITH_LOSS).max(clients.stall.saturating_mul(STALLS_WITH_LOSS));
        let is_restless = has_background_loss(plan) || reacts_to_load(plan);
        let sample_with_loss = if is_restless { with_loss } else { Duration::ZERO };
        Self {
            timeout,
            shortest_timeout,
            heartbeat: plan.cluster.raft.heartbeat.min(timeout),
            cost_per_frame: highest_cost(plan),
            start,
            healed: start + long,
            recovered,
            end,
            judged,
            share_periods,
            sample_with_loss,
            catch_up,
        }
    }

    /// A schedule that judges a share only over the whole of its time.
    pub(crate) fn without_share_periods(plan: &Plan, recover_within: Option<Duration>) -> Self {
        let mut goal = Goal::new(plan);
        goal.share_periods = SharePeriods::default();
        Self { share_periods: SharePeriods::ENDLESS, ..Self::new(plan, &goal, recover_within) }
    }

    /// A schedule that is as hard as both, so that two clusters can meet the same faults. On their own
    /// schedules, shorter timers would seem to gain only because they get shorter faults.
    #[must_use]
    pub fn covering(self, other: Self) -> Self {
        let longer = |period: fn(Self) -> Duration| period(self).max(period(other));
        let start = self.start.max(other.start);
        let healed = start + longer(Self::long);
        let recovered = healed + longer(|schedule| schedule.recovered.since(schedule.healed));
        let judged = self.judged.max(other.judged);
        Self {
            timeout: self.timeout.max(other.timeout),
            shortest_timeout: self.shortest_timeout.max(other.shortest_timeout),
            heartbeat: self.heartbeat.max(other.heartbeat),
            cost_per_frame: self.cost_per_frame.min(other.cost_per_frame),
            start,
            healed,
            recovered,
            end: (recovered + judged).max(start + longer(|schedule| schedule.end.since(schedule.start))),
            judged,
            share_periods: self.share_periods.covering(other.share_periods),
            sample_with_loss: self.sample_with_loss.max(other.sample_with_loss),
            catch_up: self.catch_up.covering(other.catch_up),
        }
    }

    /// The schedule with enough time for this many nodes to restart in turn.
    pub(crate) fn with_turns(self, nodes: u32) -> Self {
        let turn = self.timeout.saturating_mul(TIMEOUTS_OF_TURN).saturating_add(self.catch_up.load);
        self.with_faults_for(turn.saturating_mul(nodes.into()))
    }

    /// The schedule whose faults may last for at least this time.
    pub(crate) fn with_faults_for(self, length: Duration) -> Self {
        self.healed_at(self.healed.max(self.start + length))
    }

    /// The schedule in which the transfer of a snapshot belongs to the fault.
    pub(crate) fn with_transfer(self) -> Self {
        self.healed_at(self.healed + self.catch_up.transfer)
    }

    /// The schedule of a run with a fault of this length, after which only the recovery is judged.
    pub(crate) fn with_fault_of(self, length: Duration) -> Self {
        let healed = self.start + length;
        let recovered = healed + self.recovered.since(self.healed);
        Self { healed, recovered, end: recovered + self.judged, ..self }
    }

    /// The schedule of a run whose faults may come at any time from `start` to its `end`.
    pub(crate) const fn between(self, start: Time, end: Time) -> Self {
        Self { start, healed: end, recovered: end, end, ..self }
    }

    /// The schedule with the same faults, and this much `more` time to recover.
    pub(crate) fn with_more_time(self, more: Duration) -> Self {
        let recovered = self.recovered + more;
        Self { recovered, end: recovered + self.judged, ..self }
    }

    /// The schedule in which an operator has this much `more` time to finish. The run gets no shorter.
    pub(crate) fn with_time_to_finish(self, more: Duration) -> Self {
        let later = self.with_more_time(more);
        Self { end: self.end.max(later.end), ..later }
    }

    /// The end of the period that shows whether service has returned.
    pub fn end_of_sample(self) -> Time {
        let longest = self.recovered + self.judged.max(CALM_SAMPLE);
        self.end.min(longest).max(self.recovered + self.sample_with_loss)
    }

    /// The schedule without the long calm rest after this time, if it has one. Its shares are then stricter.
    pub(crate) fn without_rest_after(self, time: Time) -> Self {
        let is_long = self.end > self.end_of_sample();
        if is_long {
            Self { end: self.end.min(time.max(self.recovered + self.judged)), ..self }
        } else {
            self
        }
    }

    /// The latest start with which these clients know the leader and their usual latency before any fault.
    pub(crate) fn latest_start_of(self, clients: &Clients) -> Time {
        let (Arrival::OpenLoop { mean: pause } | Arrival::ClosedLoop { think: pause }) = clients.arrival;
        let (least, operations) = LEAD_OF_CLIENTS;
        let lead = least.max(pause.saturating_mul(operations)).max(self.shortest_timeout);
        Time::from_nanos(self.start.nanos().saturating_sub(lead.nanos()))
    }

    /// When all members have to have caught up, or to be on their way; none if no run can wait for that.
    pub(crate) fn caught_up(self) -> Option<Time> {
        let time_to_gain = Duration::from_nanos(self.long().nanos() / 2) + self.judged;
        Some(self.end_of_sample().max(self.healed + self.catch_up.patience()? + time_to_gain))
    }

    fn healed_at(self, healed: Time) -> Self {
        let recovered = self.recovered + healed.since(self.healed);
        Self { healed, recovered, end: self.end.max(recovered + self.judged), ..self }
    }

    /// The length of a long fault.
    pub fn long(self) -> Duration {
        self.healed.since(self.start)
    }
}

/// The times that the clients need; all zero without a load.
#[derive(Default)]
struct Habits {
    /// How long they wait for one node before they ask another.
    wait_for_node: Duration,
    /// For how long after a fault they may still wait for an answer, or for a breaker.
    longest_absence: Duration,
    /// The time in which they begin [`FEWEST_OPERATIONS`].
    sample: Duration,
    /// For how long a lost message keeps one from asking.
    stall: Duration,
}

impl Habits {
    fn of(plan: &Plan) -> Self {
        let Some(clients) = plan.load() else {
            return Self::default();
        };
        let (Arrival::OpenLoop { mean: pause } | Arrival::ClosedLoop { think: pause }) = clients.arrival;
        let cool_down = clients.breaker.map_or(Duration::ZERO, |breaker| breaker.cool_down);
        let between_operations = pause.nanos() / u64::from(clients.count.max(1));
        let wait_for_node = clients.retry_after.unwrap_or(clients.timeout);
        let is_closed_loop = matches!(clients.arrival, Arrival::ClosedLoop { .. });
        Self {
            wait_for_node,
            stall: if is_closed_loop { wait_for_node } else { Duration::ZERO },
            longest_absence: clients.timeout.saturating_add(cool_down),
            sample: Duration::from_secs(
                between_operations.saturating_mul(FEWEST_OPERATIONS).div_ceil(1_000_000_000),
            ),
        }
    }
}

/// The ranges of election timeouts that nodes have by their settings, or by a standing fault.
fn election_timeouts(plan: &Plan) -> Vec<(Duration, Duration)> {
    let configured = standing_actions(plan).filter_map(|action| match action {
        Action::Configure { raft, .. } if raft.names.contains(&"election_timeout") => {
            Some(raft.options.election_timeout)
        }
        _ => None,
    });
    plan.machines().map(|machine| machine.raft.election_timeout).chain(configured).collect()
}

/// The periods that a run would have if no timer lengthened them, but only its goal and the time for a
/// `sample` of operations.
fn periods_without_timers(goal: &Goal, sample: Duration) -> SharePeriods {
    let (stated, limit) = (goal.share_periods, goal.longest_limit());
    let of_fault = LONG_FAULT.0.max(limit.saturating_mul(2)).max(sample).max(stated.of_fault);
    let after_faults = RECOVERY.0.max(limit).saturating_add(JUDGED.0.max(sample));
    stated.covering(SharePeriods { of_run: of_fault.saturating_add(after_faults), of_fault, after_faults })
}

/// Whether messages are lost without any fault.
pub(crate) fn has_background_loss(plan: &Plan) -> bool {
    highest_loss(plan).max(plan.network.clients.loss.as_f64()) > 0.0
}
