//! Estimates how long messages wait at nodes that take time to serve them. Times are in seconds.
//!
//! Nothing is expected of a cluster that is busy with its usual load, or whose inboxes may overflow from a
//! *burst* of messages that arrive at once. In such a cluster messages wait for each other, timers expire
//! meanwhile, and elections cause more messages.
//!
//! In any other cluster a message may have to wait for a whole burst, and for the open requests of clients.
//! After the last fault, nodes first have to work off what floods and slowness have left behind.

use super::estimates::seconds;
use super::load::ENTRY_OVERHEAD;
use squall_core::plan::{Action, Arrival, Clients, Cluster, Cpu, Jitter, Lanes, Plan};

/// The largest share of its time that a node may be busy, for anything to be expected.
const MOST_BUSY: f64 = 0.2;

/// Bytes of a message besides its entries, rounded up generously.
const MESSAGE_OVERHEAD: f64 = 160.0;

/// An inbox has to hold a burst this many times.
const INBOX_MARGIN: f64 = 1.5;

/// Messages that a burst may have besides those that are counted.
const STRAY_MESSAGES: f64 = 4.0;

/// A burst includes all that arrives while a node flushes once and serves this many messages.
const BURST_LENGTH_IN_MESSAGES: f64 = 10.0;

/// Clients in a closed loop count as thinking for at least this long, so that their rate is finite.
const SHORTEST_THINKING: f64 = 1e-3;

/// The growing waits of a client are followed for at most this many requests, in case they begin at 0.
const MOST_FOLLOWED_REQUESTS: f64 = 64.0;

/// How long nodes take to serve messages once all faults are over.
pub(super) struct Serving {
    /// The longest time for a message to wait and be served.
    pub(super) queue: f64,
    /// The time to work off the messages that are left from the faults.
    pub(super) drain: f64,
}

impl Serving {
    /// The times of nodes that serve every message at once.
    pub(super) const INSTANT: Self = Self { queue: 0.0, drain: 0.0 };

    /// The times for this plan; `None` if its usual load may be too much for the nodes, or may fill an inbox.
    pub(super) fn new(plan: &Plan) -> Option<Self> {
        let requests = Requests::new(plan);
        Self::with_room_for(requests.open, plan, &requests)
    }

    /// Like [`new`](Self::new), but the requests of clients may fill an inbox now and then. That is harmless
    /// if recovery may take long.
    pub(super) fn tolerating_full_inboxes(plan: &Plan) -> Option<Self> {
        Self::with_room_for(0.0, plan, &Requests::new(plan))
    }

    /// The times for this plan; `None` if a leader is too busy, or if its inbox can't hold a burst and
    /// `extra_messages` more.
    fn with_room_for(extra_messages: f64, plan: &Plan, requests: &Requests) -> Option<Self> {
        let cluster = &plan.cluster;
        let cpu = &cluster.cpu;
        if !cpu.costs() && !cluster.disk.blocking {
            return Some(Self::INSTANT);
        }

        let work = LeaderWork::new(cluster, requests);
        let inbox = f64::from(cpu.inbox.get());
        let copes = work.busy_share <= MOST_BUSY && inbox >= INBOX_MARGIN * work.burst + extra_messages;
        if !copes {
            return None;
        }

        // The longest message is a full batch, or a chunk of a snapshot.
        let longest_bytes = cluster.raft.max_batch_bytes.max(cluster.raft.snapshot_chunk.get());
        let longest_cost = cost_of_message(cpu, f64::from(longest_bytes) + requests.value_bytes);

        // A message waits for a burst, and for clients too if the inbox has only one queue, or *lane*. Long
        // messages and flushes come one at a time, so at most one is in progress and one is next.
        let requests_ahead = if cpu.lanes == Lanes::One { requests.open.min(inbox) } else { 0.0 };
        let queue =
            (work.burst + requests_ahead) * work.usual_cost + 2.0 * longest_cost + 2.0 * work.blocking_flush;

        // Faults may leave two full lanes behind, and a long message that the node began while it was slow.
        let drain = 2.0 * inbox * work.usual_cost + longest_cost * worst_slowdown(plan);

        Some(Self { queue, drain })
    }
}

/// The usual work of a leader, which is the busiest node.
struct LeaderWork {
    /// The time to serve a message with one entry.
    usual_cost: f64,
    /// The longest time for which a flush keeps the node from serving; 0 if flushes don't block.
    blocking_flush: f64,
    /// The share of its time that the node is busy.
    busy_share: f64,
    /// The most messages that arrive at once, without the open requests of clients.
    burst: f64,
}

impl LeaderWork {
    fn new(cluster: &Cluster, requests: &Requests) -> Self {
        let nodes = f64::from(cluster.nodes());
        let usual_cost = cost_of_message(&cluster.cpu, requests.value_bytes + f64::from(ENTRY_OVERHEAD));
        let blocking_flush = if cluster.disk.blocking { seconds(cluster.disk.flush.max()) } else { 0.0 };

        // Each command arrives, is broadcast, and is answered by all nodes. The same may hold for its commit.
        let broadcasts = if cluster.raft.announce_commits { 2.0 } else { 1.0 };
        let messages_per_command = broadcasts * nodes + 2.0;
        let cost_per_command = messages_per_command * usual_cost + blocking_flush;

        // Each heartbeat counts as two messages for each node: the heartbeat and its answer.
        let heartbeat_messages_per_second = 2.0 * nodes / seconds(cluster.raft.heartbeat);
        let busy_share = requests.per_second * cost_per_command + heartbeat_messages_per_second * usual_cost;

        // The answers of all nodes to two commands may arrive together, and new commands add to them.
        let answers = 2.0 * broadcasts * nodes;
        let burst_length = blocking_flush + BURST_LENGTH_IN_MESSAGES * usual_cost;
        let burst = answers + STRAY_MESSAGES + requests.per_second * messages_per_command * burst_length;

        Self { usual_cost, blocking_flush, busy_share, burst }
    }
}

/// The requests of all clients together while nobody answers them, including retries.
struct Requests {
    per_second: f64,
    /// The most requests that wait for an answer at once.
    open: f64,
    /// The length of the value in each.
    value_bytes: f64,
}

impl Requests {
    fn new(plan: &Plan) -> Self {
        let Some(clients) = &plan.clients else {
            return Self { per_second: 0.0, open: 0.0, value_bytes: 0.0 };
        };
        let count = f64::from(clients.count);
        let timeout = seconds(clients.timeout);

        // In an open loop each operation stays open until its timeout. In a closed loop each client has one
        // open operation, and begins the next one as soon as possible.
        let (operations_per_second, open_operations) = match clients.arrival {
            Arrival::OpenLoop { mean } => {
                let per_second = count / seconds(mean);
                (per_second, per_second * timeout)
            }
            Arrival::ClosedLoop { think } => (count / seconds(think).max(SHORTEST_THINKING), count),
        };

        // A limit on attempts holds for operations, but not for registering a session. If 10 requests fit
        // into the timeout and the limit is 3, each operation counts as 3 requests, and each client adds 10.
        let unlimited = requests_until_timeout(clients);
        let per_operation = match clients.backoff.attempts {
            Some(limit) => unlimited.min(f64::from(limit.get())),
            None => unlimited,
        };
        let registrations = if per_operation < unlimited { count * unlimited } else { 0.0 };

        Self {
            per_second: operations_per_second * per_operation + registrations / timeout,
            open: open_operations * per_operation + registrations,
            value_bytes: f64::from(clients.value_bytes),
        }
    }
}

/// The number of requests that a client sends for one operation if nobody answers, and attempts are not
/// limited.
fn requests_until_timeout(clients: &Clients) -> f64 {
    let Some(retry_after) = clients.retry_after.map(seconds) else { return 1.0 };
    let timeout = seconds(clients.timeout);
    let backoff = &clients.backoff;

    // A client that backs off only after refusals retries at a fixed interval here: every 250 ms for 1 s
    // counts as 5 requests. Waits with decorrelated jitter may stay short, so they are ignored.
    if !backoff.after_silence || backoff.jitter == Jitter::Decorrelated {
        return 1.0 + timeout / retry_after;
    }

    // Otherwise it also waits before each retry, twice as long each time up to a cap. Half of each wait
    // counts, because jitter may shorten it to 0.
    let cap = seconds(backoff.cap);
    let mut wait = seconds(backoff.base);
    let mut elapsed = 0.0;
    let mut requests = 1.0;
    while wait < cap && elapsed < timeout && requests < MOST_FOLLOWED_REQUESTS {
        elapsed += retry_after + wait / 2.0;
        wait *= 2.0;
        requests += 1.0;
    }

    // For the rest of the timeout the wait stays at the cap.
    let remaining = (timeout - elapsed).max(0.0);
    requests + remaining / (retry_after + cap / 2.0)
}

/// The time to serve a message whose entries have this many bytes.
fn cost_of_message(cpu: &Cpu, bytes: f64) -> f64 {
    seconds(cpu.cost_per_frame) + seconds(cpu.cost_per_kib) * (bytes + MESSAGE_OVERHEAD) / 1024.0
}

/// The largest factor by which a fault slows nodes down; at least 1.
fn worst_slowdown(plan: &Plan) -> f64 {
    let mut worst: f64 = 1.0;
    for action in plan.actions() {
        if let Action::Slow { permille, .. } = action {
            worst = worst.max(f64::from(*permille) / 1e3);
        }
    }
    worst
}
