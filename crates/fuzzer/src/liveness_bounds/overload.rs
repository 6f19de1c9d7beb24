//! How the cost of messages affects what can be expected of a random run.
//!
//! Nothing is expected of a cluster that is busy with its usual load, or whose inboxes may overflow from
//! messages that arrive at once: there messages wait for each other, timers expire meanwhile, and elections
//! cause more messages. Otherwise a message may have to wait for everything that arrives at once: the answers
//! of all nodes to a broadcast, twice, and the open requests of clients. After the last fault, nodes first
//! have to work off what floods and slowness have left behind.

use super::owed_after_settling::{seconds, until_settled};
use squall_core::plan::{Action, Arrival, Clients, Jitter, Lanes, Plan};
use squall_core::rng::Distribution;

/// Maximum share of time that a node may be busy, for anything to be expected.
const MOST_BUSY: f64 = 0.2;

/// Bytes of a message besides its entries, rounded up generously.
const FRAME_OVERHEAD: f64 = 160.0;

/// How nodes serve messages once all faults are over, in seconds.
pub(crate) struct Serving {
    /// Maximum time for a message to wait and be served.
    pub(crate) queue: f64,
    /// Time to work off what is left from before.
    pub(crate) drain: f64,
}

impl Serving {
    /// The times for this plan; `None` if its usual load may be too much for the nodes.
    pub(crate) fn new(plan: &Plan) -> Option<Self> {
        Self::with_room(plan, true)
    }

    /// The times for a recovery that may take long. Clients may then fill an inbox now and then.
    pub(crate) fn at_length(plan: &Plan) -> Option<Self> {
        Self::with_room(plan, false)
    }

    fn with_room(plan: &Plan, for_clients: bool) -> Option<Self> {
        let cluster = &plan.cluster;
        let cpu = &cluster.cpu;
        if !cpu.costs() && !cluster.blocking {
            return Some(Self { queue: 0.0, drain: 0.0 });
        }
        let cost = |bytes: f64| {
            seconds(cpu.cost_per_frame) + seconds(cpu.cost_per_kib) * (bytes + FRAME_OVERHEAD) / 1024.0
        };
        let nodes = f64::from(cluster.nodes());
        let (per_second, open, value) = plan.clients.as_ref().map_or((0.0, 0.0, 0.0), load);
        let flush = if cluster.blocking { seconds(cluster.flush.max()) } else { 0.0 };
        let usual = cost(value + 64.0);
        let heartbeats = 2.0 * nodes / seconds(cluster.raft.heartbeat);
        // Each command arrives, goes to all nodes and is answered by all. The same may hold for its commit.
        let rounds = if cluster.raft.announce_commits { 2.0 } else { 1.0 };
        let served = rounds * nodes + 2.0;
        let busy = per_second * (served * usual + flush) + heartbeats * usual;
        let longest = f64::from(cluster.raft.max_batch_bytes.max(cluster.raft.snapshot_chunk.get())) + value;
        let at_once = 2.0 * rounds * nodes + 4.0 + per_second * served * (flush + 10.0 * usual);
        let inbox = f64::from(cpu.inbox.get());
        let clients = if cpu.lanes == Lanes::One { open.min(inbox) } else { 0.0 };
        let fits = inbox >= 1.5 * at_once + if for_clients { open } else { 0.0 };
        // Long messages come one at a time.
        let queue = (at_once + clients) * usual + 2.0 * cost(longest) + 2.0 * flush;
        let left = 2.0 * inbox * usual + cost(longest) * slowest(plan);
        (busy <= MOST_BUSY && fits).then_some(Self { queue, drain: left })
    }
}

/// Operations of all clients per second, maximum number of open ones, and length of their values.
fn load(clients: &Clients) -> (f64, f64, f64) {
    let count = f64::from(clients.count);
    let (per_second, open) = match clients.arrival {
        Arrival::OpenLoop { mean } => {
            let rate = count / seconds(mean);
            (rate, rate * seconds(clients.timeout))
        }
        // Each client begins its next operation as soon as possible.
        Arrival::ClosedLoop { think } => (count / seconds(think).max(1e-3), count),
    };
    let unbounded = asks(clients);
    let asks = clients.backoff.attempts.map_or(unbounded, |most| unbounded.min(f64::from(most.get())));
    // Registrations of sessions have no limit.
    let sessions = if asks < unbounded { count * unbounded } else { 0.0 };
    let per_second = per_second * asks + sessions / seconds(clients.timeout);
    (per_second, open * asks + sessions, f64::from(clients.value_bytes))
}

/// Number of requests that a client sends for one operation if nobody answers.
fn asks(clients: &Clients) -> f64 {
    let Some(patience) = clients.retry_after.map(seconds) else { return 1.0 };
    let (whole, backoff) = (seconds(clients.timeout), &clients.backoff);
    if !backoff.after_silence || backoff.jitter == Jitter::Decorrelated {
        return 1.0 + whole / patience;
    }
    // Half of each wait counts, because jitter may start at 0.
    let (mut wait, cap) = (seconds(backoff.base), seconds(backoff.cap));
    let (mut at, mut times) = (0.0, 1.0);
    while wait < cap && at < whole && times < 64.0 {
        at += patience + wait / 2.0;
        (wait, times) = (2.0 * wait, times + 1.0);
    }
    times + (whole - at).max(0.0) / (patience + cap / 2.0)
}

/// The largest factor by which a fault slows nodes down.
fn slowest(plan: &Plan) -> f64 {
    let factors = plan.actions().map(|action| match action {
        Action::Slow { permille, .. } => f64::from(*permille) / 1e3,
        _ => 1.0,
    });
    factors.fold(1.0, f64::max)
}

/// Maximum number of entries that floods add to the logs, and the maximum length of their values.
pub(crate) fn flooded(plan: &Plan) -> (f64, u32) {
    let until = until_settled(plan);
    let (mut entries, mut longest) = (0.0, 0);
    let mut add = |action: &Action, lasts: f64| {
        if let Action::Flood { mean, bytes, .. } = action {
            // Only one node at a time appends them. Six standard deviations above the mean.
            let number = lasts.min(until) / seconds(*mean);
            entries += number + 6.0 * libm::sqrt(number);
            longest = longest.max(*bytes);
        }
    };
    plan.faults.iter().for_each(|fault| add(&fault.action, until));
    for storm in &plan.storms {
        let every = match storm.every {
            Distribution::Constant(always) => seconds(always),
            Distribution::Uniform(least, most) => (seconds(least) + seconds(most)) / 2.0,
            Distribution::Exponential { mean, .. } | Distribution::Normal { mean, .. } => seconds(mean),
        };
        let times = until / every;
        add(&storm.action, (times + 6.0 * libm::sqrt(times) + 1.0) * seconds(storm.length.max()));
    }
    (entries, longest)
}
