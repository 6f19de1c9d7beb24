//! `squall run --vary`: each value makes a scenario, and all run with the same seeds.

use super::{Arguments, many, note_outputs};
use crate::cli::{Failure, Output, Status, junit};
use crate::run::scenario_runs::{Scenario, Work};
use squall_core::statistics::FEWEST;
use squall_experiment::offered_rate;

/// More rows would not fit a screen.
const MOST_COMBINATIONS: usize = 24;

/// By default, each value gets enough seeds for the interval of a mean. If these would take more calls than
/// this, which is about half a minute of one processor, it gets only enough for a clear difference.
const MOST_CALLS: f64 = 1e7;
const FEW_SEEDS: u64 = 20;

/// The operations a second that are assumed for each client that waits for its answers.
const RATE_OF_CLOSED_LOOP: u64 = 50;

pub(super) fn run(arguments: &Arguments, output: &Output) -> Result<Status, Failure> {
    let ([file], false) = (&arguments.files[..], arguments.drawing.is_given()) else {
        return Err(Failure::bad_input(
            "--vary needs one scenario\nhelp: name one file, and no option for profiles",
        ));
    };
    let varied = arguments.vary.scenarios(file, arguments.whose.implementation, MOST_COMBINATIONS, output)?;
    let scenarios = Vec::from_iter(varied.into_iter().map(|(scenario, _)| scenario));

    let seeds = arguments.chosen.range()?.unwrap_or_else(|| 0..default_seeds(&scenarios));
    let work = Work { scenarios, not_run: Vec::new(), invalid: Vec::new(), seed: None, seeds: Some(seeds) };
    arguments.closer.refuse(&work)?;
    junit::refuse_unwritable(arguments.junit.as_deref())?;
    note_outputs(&work, arguments, output)?;
    many::run(&work, arguments, output)
}

fn default_seeds(scenarios: &[Scenario]) -> u64 {
    let calls = scenarios.iter().map(|Scenario { plan, .. }| {
        let clients = plan.clients.as_ref().map_or(0, |clients| u64::from(clients.count));
        let operations = offered_rate(plan).unwrap_or(clients * RATE_OF_CLOSED_LOOP) as f64;
        let heartbeats = 1.0 / plan.cluster.raft.heartbeat.as_secs_f64();
        (operations + heartbeats) * f64::from(plan.cluster.nodes()) * plan.duration.as_secs_f64()
    });
    if calls.sum::<f64>() * FEWEST as f64 <= MOST_CALLS { FEWEST as u64 } else { FEW_SEEDS }
}
