//! The capacity that is assumed for a cluster whose scenario states none. An overload needs one.

use squall_core::plan::{Arrival, Plan};
use squall_core::time::Duration;

/// The leader is assumed to manage this many times its usual messages.
const HEADROOM: f64 = 10.0;

/// However small its load, no server takes longer for a message.
const HIGHEST_COST_MICROS: u64 = 1_000;

/// The cost of a message that follows from the offered load; none if the scenario states one for all nodes.
pub(crate) fn assumed_cost(plan: &Plan) -> Option<Duration> {
    plan.machines()
        .any(|machine| machine.cpu.cost_per_frame == Duration::ZERO)
        .then(|| cost_with_headroom(plan))
}

/// Whether no node is stated to be slower than would be assumed.
pub(crate) fn has_headroom(plan: &Plan) -> bool {
    plan.machines().all(|machine| machine.cpu.cost_per_frame <= cost_with_headroom(plan))
}

/// Whether the usual load would keep some node busy for over half of its time, if it led.
pub(crate) fn is_near_capacity(plan: &Plan) -> bool {
    plan.machines().any(|machine| machine.cpu.cost_per_frame.as_secs_f64() * messages_per_second(plan) > 0.5)
}

fn cost_with_headroom(plan: &Plan) -> Duration {
    let micros = (1e6 / (messages_per_second(plan) * HEADROOM)) as u64;
    Duration::from_micros(micros.clamp(1, HIGHEST_COST_MICROS))
}

/// The leader gets each request, and a reply of each follower for each request and each heartbeat.
fn messages_per_second(plan: &Plan) -> f64 {
    let followers = f64::from(plan.cluster.voters + plan.cluster.learners - 1);
    operations_per_second(plan) * (1.0 + followers) + followers / plan.cluster.raft.heartbeat.as_secs_f64()
}

/// The cost of a message at the slowest node, stated or assumed.
pub(crate) fn highest_cost(plan: &Plan) -> Duration {
    let stated = plan.machines().map(|machine| machine.cpu.cost_per_frame);
    let assumed = assumed_cost(plan).filter(|_| plan.cluster.cpu.cost_per_frame == Duration::ZERO);
    stated.chain(assumed).max().unwrap_or_default()
}

pub(crate) fn operations_per_second(plan: &Plan) -> f64 {
    let Some(clients) = plan.load() else { return 0.0 };
    let cycle = match clients.arrival {
        Arrival::OpenLoop { mean } => mean,
        Arrival::ClosedLoop { think } => {
            let one_way = plan.network.default.latency.min() + plan.network.clients.latency.min();
            think + one_way.saturating_mul(2) + plan.cluster.disk.flush.min()
        }
    };
    f64::from(clients.count) / cycle.as_secs_f64()
}
