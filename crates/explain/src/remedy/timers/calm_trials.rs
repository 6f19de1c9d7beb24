//! The two trials that judge timers without the scenario's own faults, and how to read their results.
//!
//! Short timers fail over quickly, which a trial with a [`crash`] shows. Long timers keep a healthy leader in
//! office, which a [`quiet`] trial shows. A [`Cell`] holds the plan of a trial and says what to measure, and
//! a [`Trial`] holds the measured values.

use super::setting::Setting;
use squall_core::plan::{Action, Cell, End, Fault, Measure, Milestone, Plan, Start, Target};
use squall_core::time::Duration;
use squall_experiment::Trial;
use squall_fuzzer::cost_of_run;
use squall_judges::Counters;
use squall_runner::watched_trial;

/// A trial waits for a new leader for as long as this many rounds of an election take with the longest
/// timers.
const ROUNDS_TO_WAIT: u64 = 40;

/// The longest wait for a new leader, unless a single round takes longer.
const LONGEST_WAIT: Duration = Duration::from_secs(600);

/// Maximum length of a trial without faults. More seeds show as much as longer trials, and the user chooses
/// their number.
const LONGEST_QUIET: Duration = Duration::from_secs(10);

/// The plan with these timers, and without faults and expectations.
pub(crate) fn calm(plan: &Plan, setting: Setting) -> Plan {
    setting.put(Plan {
        events: None,
        names: Vec::new(),
        faults: Vec::new(),
        storms: Vec::new(),
        settle: None,
        expectations: Vec::new(),
        found: None,
        ..plan.clone()
    })
}

/// How long trials wait for a new leader after the crash. It is the same for all settings, so that none seems
/// better only because its trials are shorter.
pub(crate) fn horizon(plan: &Plan, settings: &[Setting]) -> Duration {
    let longest_timeout = settings.iter().map(|setting| setting.most).max().unwrap_or(Duration::ZERO);
    let round = longest_timeout.saturating_add(slowest_step(plan));
    round.saturating_mul(ROUNDS_TO_WAIT).min(LONGEST_WAIT.max(round))
}

/// The greatest usual latency of a message plus that of a flush.
fn slowest_step(plan: &Plan) -> Duration {
    plan.network.default.latency.max().saturating_add(plan.cluster.disk.flush.max())
}

/// A trial of the time without a leader: the first leader crashes at a random point of its heartbeat, after
/// all nodes know it. The trial then lasts for at most the horizon.
pub(crate) fn crash(plan: &Plan, setting: Setting, horizon: Duration) -> Cell {
    // By then the first election is over on all nodes, and a heartbeat has been answered.
    let two_round_trips = slowest_step(plan).saturating_mul(4);
    let settled = setting.most.saturating_add(setting.heartbeat).saturating_add(two_round_trips);

    let mut plan = calm(plan, setting);
    plan.faults = vec![Fault {
        id: Some("crash".into()),
        start: Start::When { milestone: Milestone::Elected(1), after: settled },
        spread: setting.heartbeat,
        end: End::Never,
        action: Action::Crash(Target::Leader),
        refused: false,
    }];
    plan.duration = settled.saturating_add(horizon);

    // Measure the election that follows the plan's first fault.
    Cell { values: Vec::new(), plan, measure: Measure::Election { after: 0 } }
}

/// A trial of needless leader changes: a run without faults.
pub(crate) fn quiet(plan: &Plan, setting: Setting) -> Cell {
    let plan = Plan { duration: quiet_time(plan), ..calm(plan, setting) };
    Cell { values: Vec::new(), plan, measure: Measure::Availability }
}

/// The length of a trial without faults: that of the plan, but at most ten seconds.
pub(crate) fn quiet_time(plan: &Plan) -> Duration {
    plan.duration.min(LONGEST_QUIET)
}

/// The nanoseconds from the crash to the next leader in a [`crash`] trial; `None` if no leader came.
///
/// Timers that are too short elect quickly, but depose their leaders as quickly. So a leader counts only if
/// all nodes then heard from it.
pub(crate) fn failover_time(trial: &Trial) -> Option<u64> {
    trial.watched_election.as_ref()?.established.map(Duration::nanos)
}

/// Whether an election followed the fault of a trial that was made by [`crash`].
pub(crate) fn had_election(trial: &Trial) -> bool {
    trial.watched_election.as_ref().is_some_and(|election| election.terms > Some(0))
}

/// The cost of a trial, which is run to find that out. One that panics costs nothing: the search ends there.
pub(crate) fn cost_of_trial(cell: &Cell, seed: u64) -> u64 {
    let Ok(run) = watched_trial(cell, seed) else { return 0 };
    cost_of_run(&cell.plan, &Counters { records: run.end.records, ..Counters::default() })
}
