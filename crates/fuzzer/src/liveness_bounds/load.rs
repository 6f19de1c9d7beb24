//! Estimates the load that clients put on the log: how many entries they append, and how fast.
//!
//! Clients in an *open loop* begin operations at random times, without waiting for answers. Clients in a
//! *closed loop* wait for each answer, think for a while, and then begin their next operation. A client with
//! a session first has to *register* it, which takes a log entry too.

use super::elections::Timing;
use super::estimates::{most_arrivals, seconds, seconds_before_settling};
use super::floods::Floods;
use crate::common_values::USUAL_BACKOFF;
use squall_core::plan::{Arrival, Clients, Plan};
use squall_core::rng::Rate;

/// Bytes of an entry in a message besides its value, rounded up generously.
pub(super) const ENTRY_OVERHEAD: u32 = 64;

/// In an open loop, a gap between two operations is practically never longer than this many mean gaps.
const LONGEST_GAP_IN_MEANS: f64 = 30.0;

/// The load from the clients of a plan.
#[derive(Clone, Copy)]
pub(super) struct Load {
    /// The most entries that are appended before the run settles, including those of floods.
    pub(super) entries: f64,
    /// Commands per second while nobody answers, including retries.
    pub(super) commands_per_second: f64,
    /// Operations per second while all succeed.
    pub(super) served_per_second: f64,
    /// The longest time until the next operation begins, in seconds.
    pub(super) longest_gap: f64,
}

impl Load {
    /// The load from `clients`, which are those of `plan`.
    pub(super) fn new(clients: &Clients, timing: &Timing, plan: &Plan) -> Self {
        let mut load = Self::without_retries(clients, timing, plan);

        // Retries multiply the entries. If sessions may be dropped, each operation may need a new one too.
        let requests_per_operation = if may_lose_sessions(clients, plan) { 2.0 } else { 1.0 };
        let entries_per_operation = entries_per_request(clients, plan) * requests_per_operation;
        load.entries *= entries_per_operation;
        load.commands_per_second *= entries_per_operation;

        // A client whose registration gets no answer registers again after each timeout.
        if clients.sessions.is_some() {
            let registrations_per_second =
                f64::from(clients.count) * entries_per_operation / seconds(clients.timeout);
            load.entries += registrations_per_second * seconds_before_settling(plan);
            load.commands_per_second += registrations_per_second;
        }

        load.entries += Floods::new(plan).entries;
        load
    }

    /// The load if each operation makes exactly one entry.
    fn without_retries(clients: &Clients, timing: &Timing, plan: &Plan) -> Self {
        let count = f64::from(clients.count);
        let until_settled = seconds_before_settling(plan);

        match clients.arrival {
            Arrival::OpenLoop { mean } => {
                let per_second = count / seconds(mean);
                Self {
                    entries: most_arrivals(per_second * until_settled),
                    commands_per_second: per_second,
                    served_per_second: per_second,
                    longest_gap: LONGEST_GAP_IN_MEANS / per_second,
                }
            }
            Arrival::ClosedLoop { think } => {
                // An operation takes at least a round trip and a flush, and at most the client's timeout.
                let fastest_cycle =
                    seconds(think) + 2.0 * timing.latency.least + seconds(plan.cluster.disk.flush.min());
                let slowest_cycle = seconds(clients.timeout) + seconds(think);
                Self {
                    entries: count * until_settled / fastest_cycle,
                    commands_per_second: count / slowest_cycle,
                    served_per_second: count / slowest_cycle,
                    longest_gap: slowest_cycle,
                }
            }
        }
    }

    /// The same entries from before the run settles, but no new commands after that.
    pub(super) const fn without_arrivals(&self) -> Self {
        Self { commands_per_second: 0.0, ..*self }
    }
}

/// Whether clients may retry an operation without limits, and do so soon.
pub(super) fn has_usual_retries(clients: &Clients) -> bool {
    let backoff = &clients.backoff;
    let may_give_up = clients.breaker.is_some() || backoff.attempts.is_some() || backoff.budget.is_some();
    let may_wait_long = backoff.after_silence || backoff.cap > USUAL_BACKOFF.cap;
    !may_give_up && !may_wait_long
}

/// Whether the cluster may run out of room for sessions, and drop one that is still in use.
pub(super) fn may_lose_sessions(clients: &Clients, plan: &Plan) -> bool {
    let Some(sessions) = clients.sessions else { return false };

    // A registration without an answer leaves an unused session behind. Each client begins one registration
    // at the start, and at most one more in each timeout.
    let registrations_per_client = seconds(plan.duration) / seconds(clients.timeout) + 1.0;
    let most_sessions =
        f64::from(clients.count) * registrations_per_client * entries_per_request(clients, plan);

    f64::from(sessions.most) < most_sessions
}

/// The most log entries for one request of a client: one for each copy that reaches a leader.
///
/// A client that retries every 300 ms until a timeout of 1 s sends 4 copies. Links that duplicate make it 8.
fn entries_per_request(clients: &Clients, plan: &Plan) -> f64 {
    let retries = match clients.retry_after {
        Some(wait) => libm::floor(seconds(clients.timeout) / seconds(wait)),
        None => 0.0,
    };
    let copies_per_message = if plan.network.clients.duplicate == Rate::ZERO { 1.0 } else { 2.0 };
    (1.0 + retries) * copies_per_message
}
