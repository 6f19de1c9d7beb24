//! Runs the whole scenario with each [`Choice`] of timers for a real system.
//!
//! These runs take far longer than calm trials. So every choice gets a few seeds, and the other seeds go only
//! to the *contenders*: the choices that `squall advise` or `squall diagnose` may still propose. **No new
//! timers are proposed on the first seeds alone.**
//!
//! Choices are named by their index. They are in order, the shortest timers first.

use super::choice::{Choice, best};
use super::hindsight::shortest_that_keeps_leader;
use crate::remedy::Goal;
use crate::remedy::search::contest::is_advisable;
use crate::remedy::search::goal::may_help;
use squall_core::plan::Plan;
use squall_core::statistics::FEWEST_PAIRS;
use squall_experiment::{Comparison, Runner, Trial, Trials, Yardstick};
use std::ops::Range;

/// Number of seeds that every choice gets. They are the fewest that give a confidence interval.
pub(super) const FIRST_SEEDS: u64 = FEWEST_PAIRS as u64;

/// Timers that keep the leader in this share of the first runs may turn out to keep it nearly always.
const MAY_KEEP_LEADER: f64 = 0.6;

/// Notes in each choice how it does in the whole scenario. `variants` has the scenario with the timers of
/// each choice, and `candidates` is the number of timers that share the chance of error. Returns `None` if
/// the runs were interrupted.
pub(super) fn add_scenario_results(
    choices: &mut [Choice],
    variants: &[Plan],
    candidates: usize,
    seeds: Range<u64>,
    runner: &Runner,
) -> Option<()> {
    assert_eq!(choices.len(), variants.len(), "each choice has its plan");
    let present = choices.iter().position(|choice| choice.is_present).expect("the present timers are tried");
    let after_calm_trials = choices.to_vec();
    let judged =
        |index: usize, runs: &[Trials]| with_results(&after_calm_trials, runs, index, present, candidates);

    // All choices get the first seeds.
    let border =
        if runner.stops_early { seeds.end.min(seeds.start.saturating_add(FIRST_SEEDS)) } else { seeds.end };
    let later_seeds = border..seeds.end;
    let run = |plans: &[&Plan], seeds| runner.runs(&variants[present], plans, seeds);
    let all: Vec<&Plan> = variants.iter().collect();
    let mut runs = run(&all, seeds.start..border)?;
    for (index, choice) in choices.iter_mut().enumerate() {
        *choice = judged(index, &runs);
    }
    if later_seeds.is_empty() {
        return Some(());
    }

    // The further seeds may show that a contender is no good, and so put another choice in its place.
    // If the present timers have no rival, further seeds would decide nothing.
    let mut unfinished: Vec<usize> = (0..choices.len()).collect();
    loop {
        let favourite = best(choices).unwrap_or(present);
        let contenders = contenders(&after_calm_trials, &runs, present, favourite);
        let has_rival = contenders.iter().any(|&index| index != present);
        let next: Vec<usize> = unfinished.extract_if(.., |index| contenders.contains(index)).collect();
        if !has_rival || next.is_empty() {
            break;
        }

        let plans: Vec<&Plan> = next.iter().map(|&index| &variants[index]).collect();
        for (&index, later_runs) in next.iter().zip(run(&plans, later_seeds.clone())?) {
            runs[index].0.extend(later_runs.0);
        }
        Yardstick::align(&mut runs);
        for index in next {
            choices[index] = judged(index, &runs);
        }
    }

    // Find the shortest timers that keep the leader. That takes no comparison with the present ones.
    for index in present + 1..choices.len() {
        let is_found = shortest_that_keeps_leader(choices).is_some_and(|shortest| shortest < index);
        let may_keep_leader = share_with_one_leader(&runs[index]) >= MAY_KEEP_LEADER;
        if !is_found && may_keep_leader && unfinished.contains(&index) {
            runs[index].0.extend(run(&[&variants[index]], later_seeds.clone())?.pop()?.0);
            choices[index].keeps_leader = Some(share_with_one_leader(&runs[index]));
        }
    }
    Some(())
}

/// The choices that need all seeds: the `present` one, the `favourite` by the runs so far, and those that may
/// still replace it.
fn contenders(after_calm_trials: &[Choice], runs: &[Trials], present: usize, favourite: usize) -> Vec<usize> {
    let to_beat = favourite.min(present);

    // Shorter timers that suit fail over faster, and only all seeds can tell whether they do harm. Longer
    // ones have to shorten the outages.
    let mut contenders = vec![present, favourite];
    for (index, choice) in after_calm_trials.iter().enumerate() {
        if choice.suits() && (index < to_beat || may_help(&runs[index], &runs[to_beat], Goal::SERVICE)) {
            contenders.push(index);
        }
    }
    contenders
}

/// The share of runs in which the first leader has stayed: its election was the only one.
fn share_with_one_leader(runs: &Trials) -> f64 {
    runs.mean(|trial| (trial.elections == 1).into())
}

/// The choice at `index`, with what its runs show against those of the `present` choice.
fn with_results(
    choices: &[Choice],
    all_runs: &[Trials],
    index: usize,
    present: usize,
    candidates: usize,
) -> Choice {
    let mut choice = choices[index].clone();
    let runs = &all_runs[index];
    let present_runs = &all_runs[present];
    assert_eq!(runs.seeds(), present_runs.seeds(), "both have had the same seeds");
    let comparison = Comparison::new(present_runs, runs);
    let fails_more = !comparison.new_failures.is_empty();

    // Only shorter timers can be ruled out here: a scenario may be too brief for longer ones.
    if choice.setting.least < choices[present].setting.least && choice.ruled_out.is_none() {
        if fails_more {
            choice.ruled_out = Some("more runs of the scenario fail".into());
        } else if runs.exceed(present_runs, |trial| trial.elections) {
            choice.ruled_out = Some("the scenario has more elections".into());
        }
    }

    choice.keeps_leader = Some(share_with_one_leader(runs));
    choice.failures = runs.failures();
    choice.always_passes = choice.failures.is_none() && !runs.had_it_easier(present_runs);

    let outages_ns = runs.mean(Trial::unserved) as u64;
    let helps = !fails_more && is_advisable(runs, present_runs, candidates);
    choice.outages_ns = Some(outages_ns);
    choice.shorter_outages_ns = helps.then_some(outages_ns);
    choice.comparison = (index != present).then_some(comparison);
    choice
}
