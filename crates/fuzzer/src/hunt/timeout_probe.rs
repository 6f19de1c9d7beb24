//! Measures the election timeouts of software that does not come with Squall.

use crate::timers::{NARROW, SETTINGS, Timeouts, Timers, keeps_to, understates_timeouts};
use squall_core::ids::NodeSet;
use squall_core::plan::{Expectation, Guest, Implementation, Plan};
use squall_core::replica::Role;
use squall_core::rng::Rate;
use squall_core::time::{Duration, Time};
use squall_core::trace::{Body, Observer, Record};
use squall_language::adapters::command_in;
use squall_language::scenario;
use squall_runner::Run;
use std::num::NonZeroU64;
use std::ptr;
use std::sync::{Mutex, PoisonError};

/// The cluster that is measured.
const SCENARIO: &str = r#"(format: 1, name: "timers", duration: "600s", cluster: (voters: 5))"#;

/// Number of runs with each setting.
const SEEDS: u64 = 6;

/// Maximum number of events in a run, for software that keeps waking and never campaigns.
const MOST_EVENTS: u64 = 200_000;

/// The same for a process, which takes a few seconds for them. A limit of real time would make the runs of a
/// hunt depend on the machine.
const MOST_EVENTS_OF_PROCESS: u64 = 20_000;

/// A node that campaigns sooner has not waited for a timeout, but at most for a few flushes.
const SHORTEST: Duration = Duration::from_millis(10);

/// The software that was measured. The results depend on nothing else.
static MEASURED: Mutex<Vec<(&'static Guest, Timers)>> = Mutex::new(Vec::new());

/// The election timeouts of an implementation. A guest is measured at the first call.
pub(crate) fn timers_of(implementation: Implementation) -> Timers {
    let Implementation::Guest(guest) = implementation else { return Timers::Drawn };

    // All software that is handed in has the same name, so only the address tells it apart.
    let mut measured = MEASURED.lock().unwrap_or_else(PoisonError::into_inner);
    if let Some((_, timers)) = measured.iter().find(|(known, _)| ptr::eq(*known, guest)) {
        return *timers;
    }

    let (mut plan, _) = scenario::read(SCENARIO).expect("a scenario");
    plan.cluster.implementation = implementation;
    let is_process = command_in(guest.name).is_some();
    plan.events = NonZeroU64::new(if is_process { MOST_EVENTS_OF_PROCESS } else { MOST_EVENTS });

    let timers = measure(plan);
    measured.push((guest, timers));
    timers
}

/// Extends the deadlines for a leader in a finding, if they follow from shorter timeouts than its software
/// has. It may have been found with other software. A user's own deadline has no `demand`, and stays.
pub fn allow_for_timers(plan: &mut Plan) {
    let is_deadline = |expectation: &Expectation| matches!(expectation, Expectation::LeaderWithin { .. });
    let is_doubtful = understates_timeouts(plan) && plan.expectations.iter().any(is_deadline);
    if !is_doubtful || timers_of(plan.cluster.implementation) != Timers::Twofold {
        return;
    }

    let (shortest, longest) = plan.cluster.raft.election_timeout;
    for expectation in &mut plan.expectations {
        if let Expectation::LeaderWithin { bound, .. } = expectation {
            let nanos =
                u128::from(bound.nanos()) * 2 * u128::from(shortest.nanos()) / u128::from(longest.nanos());
            let extended = Duration::from_millis(nanos.div_ceil(1_000_000) as u64);

            // The run has to last beyond the deadline.
            let lasts = plan.settle.map(|settle| (settle.from + extended).since(Time::ZERO));
            (*bound, plan.duration) = (extended, lasts.unwrap_or_default().max(plan.duration));
        }
    }
}

/// Measures the timers: nodes start without links, and each campaigns once its timeout is over.
fn measure(mut plan: Plan) -> Timers {
    plan.network.default.loss = Rate::ONE;
    let mut under = |setting| {
        (plan.cluster.raft.heartbeat, plan.cluster.raft.election_timeout) = setting;
        first_campaigns(&plan)
    };
    let seen = under(SETTINGS[0]).and_then(|short| Some([short, under(SETTINGS[1])?]));
    match seen.map_or(Timers::Unknown, Timers::measured) {
        Timers::Drawn if under(NARROW).is_some_and(|seen| !keeps_to(NARROW, seen)) => Timers::Twofold,
        timers => timers,
    }
}

/// The earliest and the latest time at which a node first campaigned; `None` if in some run none did.
fn first_campaigns(plan: &Plan) -> Option<Timeouts> {
    let mut times = Vec::new();
    for seed in 0..SEEDS {
        let mut seen = Campaigns { waiting: plan.cluster.members().all(), times: Vec::new() };
        // A panic shows in the hunt too.
        let _ = Run::new(plan).with_seed(seed).watch(&mut seen);
        seen.times.retain(|time| *time >= SHORTEST);
        if seen.times.is_empty() {
            return None;
        }
        times.extend(seen.times);
    }
    times.iter().copied().min().zip(times.iter().copied().max())
}

/// Observes when each node first campaigns.
struct Campaigns {
    waiting: NodeSet,
    times: Vec<Duration>,
}

impl Observer for Campaigns {
    fn observe(&mut self, record: &Record) {
        if matches!(record.body, Body::RoleChanged { role, .. } if role != Role::Follower)
            && let Some(node) = record.node.as_node().filter(|node| self.waiting.contains(*node))
        {
            self.waiting.remove(node);
            self.times.push(record.time.since(Time::ZERO));
        }
    }

    fn is_done(&self) -> bool {
        self.waiting.is_empty()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_campaign_right_after_the_start_shows_no_timeout() {
        let (mut plan, _) = scenario::read(SCENARIO).expect("a scenario");
        plan.network.default.loss = Rate::ONE;
        let mut within = |least, most| {
            plan.cluster.raft.heartbeat = Duration::from_millis(1);
            plan.cluster.raft.election_timeout = (Duration::from_millis(least), Duration::from_millis(most));
            first_campaigns(&plan)
        };
        assert_eq!(within(2, 4), None);
        assert!(within(50, 100).is_some());
    }
}
