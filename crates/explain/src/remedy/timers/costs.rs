//! The two costs of timers: the time to fail over, and the needless elections that stalls cause.

use super::calm_trials::{cost_of_trial, crash, failover_time, horizon};
use super::fragility::{Fragility, usual_trial};
use super::setting::Setting;
use super::stalls::Stalls;
use squall_core::plan::{Arrival, Clients, Plan};
use squall_core::time::{Duration, Time};
use squall_experiment::Runner;
use squall_judges::Summary;
use squall_judges::format::count;
use std::ops::Range;

/// The most operations in one minimum election timeout of a trial. More would only take time.
pub(crate) const MOST_OPERATIONS: u64 = 50;

/// Each client has time for at least this many operations before the fault of a trial, to find the leader.
const OPERATIONS_BEFORE_FAULT: u64 = 3;

/// The two costs of some timers, as trials without the scenario's faults show them.
pub(crate) struct TimerCosts {
    /// The time from a leader's crash to the next leader.
    pub(crate) failover: Summary,
    pub(crate) always_elects: bool,
    pub(crate) fragility: Fragility,
    pub(crate) needless_per_day: f64,
}

/// The figures of [`TimerCosts`] that users see.
#[derive(Clone, Copy, Debug, PartialEq, serde::Serialize)]
pub(crate) struct TimerFigures {
    /// The median time from a leader's crash to the next leader.
    pub(crate) failover_ns: u64,
    pub(crate) needless_per_day: f64,
}

impl TimerCosts {
    /// Tries the timers of a plan with crashes and with stalls of the leader; `None` if interrupted.
    pub(crate) fn measure(
        variant: &Plan,
        stalls: Stalls<'_>,
        seeds: &Range<u64>,
        runner: &Runner,
    ) -> Option<Self> {
        let setting = Setting::of(variant);
        let plan = with_late_load(lightly_loaded(variant));

        // Crash the leader. A trial that ends without a new one counts with the whole time that it waited.
        let horizon = horizon(&plan, &[setting]);
        let crashes = runner.repeat(&crash(&plan, setting, horizon), seeds)?;
        let times = crashes.iter().map(|trial| failover_time(trial).unwrap_or(horizon.nanos()));
        let failover = Summary::of(times.collect())?;
        let always_elects = crashes.iter().all(|trial| failover_time(trial).is_some());

        let fragility = Fragility::measure(&plan, stalls, seeds, runner)?;
        Some(Self {
            failover,
            always_elects,
            needless_per_day: fragility.needless_per_day(stalls),
            fragility,
        })
    }

    /// What [`measure`](Self::measure) costs for each seed: a trial with a crash, and about one with a stall.
    pub(crate) fn cost_per_seed(variant: &Plan, seed: u64) -> u64 {
        let setting = Setting::of(variant);
        let plan = with_late_load(lightly_loaded(variant));
        let with_crash = crash(&plan, setting, horizon(&plan, &[setting]));
        cost_of_trial(&with_crash, seed).saturating_add(cost_of_trial(&usual_trial(&plan), seed))
    }
}

/// The plan with no more load than a trial needs.
///
/// Its clients make one operation at a time. Otherwise the operations that pile up while there is no leader
/// would take most of a trial's time, and they change nothing about an election.
fn lightly_loaded(plan: &Plan) -> Plan {
    let mut plan = plan.clone();
    let shortest_timeout = plan.cluster.raft.election_timeout.0;
    if let Some(clients) = &mut plan.clients {
        let own_pause = match clients.arrival {
            Arrival::OpenLoop { mean } => mean,
            Arrival::ClosedLoop { think } => think,
        };

        // The limit is for all clients together, so each pauses for longer the more there are.
        let between_operations = Duration::from_nanos(shortest_timeout.nanos() / MOST_OPERATIONS);
        let shortest_pause = between_operations.saturating_mul(clients.count.into());
        clients.arrival = Arrival::ClosedLoop { think: own_pause.max(shortest_pause) };
    }
    plan
}

/// A [lightly loaded](lightly_loaded) plan whose clients begin only shortly before the fault of a trial.
///
/// That fault waits for more than a maximum election timeout, so that the timers of all nodes have settled.
/// They settle in an idle cluster too, which takes far less time to simulate.
fn with_late_load(mut plan: Plan) -> Plan {
    let Some(Clients { arrival: Arrival::ClosedLoop { think }, .. }) = plan.clients else { return plan };

    let warm_up = think.saturating_mul(OPERATIONS_BEFORE_FAULT);
    let start = Time::from_nanos(Setting::of(&plan).most.nanos().saturating_sub(warm_up.nanos()));
    plan.change_clients(|clients| clients.start = clients.start.max(start));
    plan
}

/// A number of events a day as text, no more exactly than it is known.
pub(crate) fn daily(number: f64) -> String {
    if number > 0.0 && number < 0.01 {
        "<0.01".into()
    } else if (0.1..10.0).contains(&number) {
        format!("{number:.1}")
    } else {
        rate(number)
    }
}

/// A number of events in some time: with two decimals below ten, and otherwise as a whole number.
pub(crate) fn rate(events: f64) -> String {
    // From here on two decimals would round to 10.00.
    const ROUNDS_TO_TEN: f64 = 9.995;

    if events == 0.0 {
        "0".into()
    } else if events < ROUNDS_TO_TEN {
        format!("{events:.2}")
    } else {
        count(events.round() as u64)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use squall_experiment::Pairs;

    #[test]
    fn a_load_that_begins_near_the_fault_gives_the_same_failover_and_elections() {
        for cluster in ["like: Etcd, first_leader: 1", "like: Consul"] {
            let text = format!(
                r#"(format: 1, name: "cluster", duration: "30s", cluster: ({cluster}, voters: 3),
                    clients: (count: 4, arrival: OpenLoop(rate: 50), timeout: "1s"))"#
            );
            let (plan, _) = squall_language::scenario::read(&text).expect("a valid scenario");
            let whole = lightly_loaded(&plan);
            let late = with_late_load(whole.clone());
            assert!(late.clients_start() > Time::ZERO);

            let runner = Runner::new(1, false);
            let setting = Setting::of(&plan);
            let failovers = |plan: &Plan| {
                let cell = crash(plan, setting, horizon(plan, &[setting]));
                let trials = runner.repeat(&cell, &(0..100)).expect("trials");
                Vec::from_iter(trials.iter().map(|trial| failover_time(trial).expect("a leader")))
            };
            let change = Pairs::new(&failovers(&whole), &failovers(&late)).interval().expect("an interval");
            assert!(change.holds(0.0), "{cluster}: {change:?}");

            // Other seeds change this figure by about a tenth.
            let stalls = Stalls::Assumed(1.0);
            let needless = |plan: &Plan| {
                Fragility::measure(plan, stalls, &(0..100), &runner).expect("trials").needless_per_day(stalls)
            };
            let ratio = needless(&late) / needless(&whole);
            assert!((0.9..1.1).contains(&ratio), "{cluster}: {ratio}");
        }
    }
}
