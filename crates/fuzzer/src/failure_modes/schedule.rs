//! When the faults of a run begin and end.
//!
//! ```text
//! 0 -- warm-up -- start -- faults -- healed -- recovery -- recovered -- judged -- end
//! ```

use super::goal::Goal;
use squall_core::plan::{Arrival, Plan};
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

/// The times that all runs of a scenario share.
#[derive(Clone, Copy, Debug)]
pub struct Schedule {
    /// The longest election timeout of any node.
    pub(super) timeout: Duration,
    /// The shortest one.
    pub(super) shortest_timeout: Duration,
    pub(super) start: Time,
    /// All faults are over by then.
    pub(super) healed: Time,
    /// The cluster has to serve again from then on.
    pub(super) recovered: Time,
    pub(super) end: Time,
    /// A period of this length shows whether the cluster serves.
    pub(super) judged: Duration,
}

impl Schedule {
    pub(super) fn new(plan: &Plan, goal: &Goal, recover_within: Option<Duration>) -> Self {
        let timeout =
            plan.machines().map(|machine| machine.raft.election_timeout.1).max().unwrap_or_default();
        let period = |(least, timeouts): (Duration, u64)| least.max(timeout.saturating_mul(timeouts));
        let clients = Habits::of(plan);
        let limit = goal.longest_limit();

        // A long fault outlasts every wait that the clients and the goal allow. Otherwise a cluster would
        // pass that only waits for its end.
        let long =
            period(LONG_FAULT).max(limit.max(clients.wait_for_node).saturating_mul(2)).max(clients.sample);
        let recovery = period(RECOVERY).max(limit).saturating_add(clients.longest_absence);
        let recovery = recovery.saturating_add(plan.longest_tcp_backoff(long));

        let start = (plan.extras.clients_start + period(WARM_UP)).max(goal.first_judged());
        let recovered = start + long + recover_within.unwrap_or(recovery);
        let judged = period(JUDGED).max(clients.sample);

        // A share of the run means less in a shorter run.
        let end = (recovered + judged).max(start + goal.length_for_shares);
        let shortest_timeout =
            plan.machines().map(|machine| machine.raft.election_timeout.0).min().unwrap_or_default();
        Self { timeout, shortest_timeout, start, healed: start + long, recovered, end, judged }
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
            start,
            healed,
            recovered,
            end: (recovered + judged).max(start + longer(|schedule| schedule.end.since(schedule.start))),
            judged,
        }
    }

    /// The schedule with enough time for this many nodes to restart in turn.
    pub(super) fn with_turns(self, nodes: u32) -> Self {
        let healed =
            self.healed.max(self.start + self.timeout.saturating_mul(TIMEOUTS_OF_TURN * u64::from(nodes)));
        let recovered = self.recovered + healed.since(self.healed);
        Self { healed, recovered, end: self.end.max(recovered + self.judged), ..self }
    }

    /// The length of a long fault.
    pub fn long(self) -> Duration {
        self.healed.since(self.start)
    }
}

/// The times that the clients need; all zero without clients.
#[derive(Default)]
struct Habits {
    /// How long they wait for one node before they ask another.
    wait_for_node: Duration,
    /// For how long after a fault they may still wait for an answer, or for a breaker.
    longest_absence: Duration,
    /// The time in which they begin [`FEWEST_OPERATIONS`].
    sample: Duration,
}

impl Habits {
    fn of(plan: &Plan) -> Self {
        let Some(clients) = &plan.clients else { return Self::default() };
        let (Arrival::OpenLoop { mean: pause } | Arrival::ClosedLoop { think: pause }) = clients.arrival;
        let cool_down = clients.breaker.map_or(Duration::ZERO, |breaker| breaker.cool_down);
        let between_operations = pause.nanos() / u64::from(clients.count.max(1));
        Self {
            wait_for_node: clients.retry_after.unwrap_or(clients.timeout),
            longest_absence: clients.timeout.saturating_add(cool_down),
            sample: Duration::from_secs(
                between_operations.saturating_mul(FEWEST_OPERATIONS).div_ceil(1_000_000_000),
            ),
        }
    }
}
