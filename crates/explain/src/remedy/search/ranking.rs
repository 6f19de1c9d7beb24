//! Ranks remedies **by what clients get**. The cheaper comes first only where luck alone tells two apart, and
//! those that give up fault tolerance or need foresight come last. If the run failed, the number of seeds
//! that pass comes before all that. Then each gives way to any [safer](Precedence) one that does nearly as
//! well.
//!
//! **No remedy makes more runs fail**, unless all that then fails is an expectation of the trouble itself.

use super::goal::{Goal, Trouble, WORTH, does_net_harm, fails_less, helps};
use super::race::{Entrant, Race, State};
use crate::remedy::Remedy;
use crate::remedy::cost::{Burden, Cost};
use crate::remedy::propose::measures::Precedence;
use squall_core::collections::SharedSort;
use squall_experiment::{ERROR, NewFailure, Trials};
use std::cmp::Reverse;

/// A safer remedy comes first if it has this share of the gain.
const NEARLY_ALL: f64 = 0.8;

/// The remedies that were tried.
#[derive(Debug)]
pub(crate) struct Ranking {
    pub(crate) goal: Goal,
    /// The runs without a remedy.
    pub(crate) present: Trials,
    /// The remedies that help, with their runs, best first.
    pub(crate) helps: Vec<(Remedy, Trials)>,
    /// The remedies that don't help, or make something worse.
    pub(crate) others: Vec<Remedy>,
    /// The names of those among them that would help, each with an expectation that it breaks.
    pub(crate) against_expectations: Vec<(String, NewFailure)>,
    /// The remedies that got too few runs to tell, for lack of events.
    pub(crate) left_out: Vec<Remedy>,
}

impl Ranking {
    /// Ranks the remedies of a race that is over. The `symptoms` are expectations that a remedy may break.
    pub(crate) fn new(Race { goal, present, entrants, .. }: Race, symptoms: &[&str]) -> Self {
        // The best of many remedies would seem to help by luck alone, so each gets only a part of the error.
        let error = ERROR / entrants.len().max(1) as f64;

        // A pair has two costs, so it has to pass more often than any single remedy.
        let singles = entrants.iter().filter(|entrant| entrant.remedy.parts.is_none());
        let best_single = singles.map(|entrant| entrant.trials.passes()).max().unwrap_or(0);

        let mut helping = Vec::new();
        let mut others = Vec::new();
        let mut against_expectations = Vec::new();
        let mut left_out = Vec::new();
        for Entrant { remedy, trials, state } in entrants {
            match state {
                State::Running if remedy.parts.is_some() && trials.passes() <= best_single => {
                    others.push(remedy)
                }
                State::Running if is_help(&remedy, &trials, &present, goal, error) => {
                    let mut failures = NewFailure::all(&present, &trials).into_iter();
                    let broken = failures.find(|failure| !symptoms.contains(&failure.reason.as_str()));
                    if let Some(broken) = broken.filter(|_| trials.passes() <= present.passes()) {
                        against_expectations.push((remedy.measure.name.clone(), broken));
                        others.push(remedy);
                    } else {
                        helping.push((remedy, trials));
                    }
                }
                State::Running | State::Beaten => others.push(remedy),
                State::LeftOut => left_out.push(remedy),
            }
        }

        let helps = in_order(helping, |remedy| remedy, &present, goal);
        Self { goal, present, helps, others, against_expectations, left_out }
    }
}

/// Whether the runs of a remedy show that it helps. `error` is the accepted chance that a gain is luck.
fn is_help(remedy: &Remedy, trials: &Trials, present: &Trials, goal: Goal, error: f64) -> bool {
    if goal.must_pass {
        if trials.always_pass() || fails_less(trials, present, error) {
            return !trials.had_it_easier(present) && !does_net_harm(trials, present, goal);
        }
        if trials.passes() < present.passes() {
            return false;
        }
    }

    // A member that is taken out lags no more, and longer timeouts hide a lag. Neither cures it.
    let hides_lag = remedy.cost.drops_voters || remedy.cost.timeouts.is_some();
    helps(trials, present, goal, error) && !(goal.trouble == Trouble::Lag && hides_lag)
}

/// Orders candidates with their runs, the best first.
pub fn in_order<T>(
    candidates: Vec<(T, Trials)>,
    remedy: fn(&T) -> &Remedy,
    present: &Trials,
    goal: Goal,
) -> Vec<(T, Trials)> {
    let cost =
        |(candidate, trials): &(T, Trials)| remedy(candidate).cost.clone().and_elections_in(present, trials);

    // The sorts are stable, so the loss still decides where passes don't.
    let mut ranked = best_first(candidates, cost, present, goal);
    ranked.sort_shared_by_key(|(candidate, _)| remedy(candidate).cost.is_last_resort());
    if goal.must_pass {
        ranked.sort_shared_by_key(|(_, trials)| (Reverse(trials.passes()), trials.first_failure().is_some()));
    }

    for place in 0..ranked.len() {
        let precedence = |index: &usize| remedy(&ranked[*index].0).precedence();
        let is_rival = |index: &usize| {
            does_nearly_as_well(&ranked[*index].1, (precedence(&place), &ranked[place].1), present, goal)
        };
        let rivals = (place + 1..ranked.len()).filter(is_rival);
        let safest = [place].into_iter().chain(rivals).min_by_key(precedence).unwrap_or(place);
        ranked[place..=safest].rotate_right(1);
    }

    // No gain is worth acknowledged writes while anything else helps.
    ranked.sort_shared_by_key(|(candidate, _)| remedy(candidate).cost.reaches(Burden::Data));
    ranked
}

/// Whether the runs of a safer remedy leave the `best` one too small a lead for its risk.
fn does_nearly_as_well(
    safer: &Trials,
    (risk, best): (Precedence, &Trials),
    present: &Trials,
    goal: Goal,
) -> bool {
    let saved = |trials: &Trials| present.mean(goal.loss()) - trials.mean(goal.loss());
    let cured = |trials: &Trials| trials.passes().saturating_sub(present.passes()) as f64;
    let passes_as_often = !goal.must_pass || safer.passes() >= best.passes();
    let is_by_passes = goal.must_pass && cured(best) > 0.0;

    match risk {
        Precedence::LastResort if is_by_passes => cured(safer) >= cured(best) * NEARLY_ALL,
        Precedence::Timers if is_by_passes => passes_as_often,
        _ => passes_as_often && saved(safer) >= saved(best) * NEARLY_ALL,
    }
}

/// Orders remedies by their loss. Among remedies whose losses are not clearly different, the cheapest is
/// first.
///
/// If a new disk and a leadership transfer both leave about 1 s of loss, and pre-vote leaves 3 s, the order
/// is transfer, disk, pre-vote.
fn best_first<T>(
    mut unranked: Vec<(T, Trials)>,
    cost: impl Fn(&(T, Trials)) -> Cost,
    present: &Trials,
    goal: Goal,
) -> Vec<(T, Trials)> {
    let loss = goal.loss();
    unranked.sort_shared_by(|(_, a), (_, b)| a.mean(loss).total_cmp(&b.mean(loss)));

    // A fifth of the least gain that counts is too little to tell two remedies apart.
    let negligible = present.mean(loss) * WORTH / 5.0;

    // Each round takes the cheapest of the remedies that tie with the best remaining one.
    let mut ranked = Vec::new();
    while let Some((_, best)) = unranked.first() {
        let mut cheapest = 0;
        for (place, candidate @ (_, trials)) in unranked.iter().enumerate() {
            // Too few pairs for a test must not make all remedies tie.
            let behind = trials.change_from(best, loss);
            let is_always_behind = behind.difference() > present.mean(loss) * WORTH
                && best.change_from(trials, loss).fell_more_often(ERROR);
            let ties = !behind.rose(negligible, ERROR) && !is_always_behind;
            if ties && cost(candidate).order() < cost(&unranked[cheapest]).order() {
                cheapest = place;
            }
        }
        ranked.push(unranked.remove(cheapest));
    }
    ranked
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::remedy::cost::Burden;
    use squall_experiment::Trial;

    /// Twenty runs with about this downtime.
    fn trials(unserved: u64) -> Trials {
        let trial =
            |seed: u64| Trial { length: 100_000, leaderless: unserved + seed % 3, ..Trial::default() };
        Trials((0..20).map(trial).collect())
    }

    /// These runs, of which only the last `passes` pass.
    fn passing(passes: usize, mut trials: Trials) -> Trials {
        for trial in trials.0.iter_mut().rev().skip(passes) {
            trial.failure = Some("too slow".into());
        }
        trials
    }

    /// The names of the remedies that help, in their order.
    fn ranked(present: Trials, tried: Vec<(&str, Burden, Trials)>) -> Vec<String> {
        let goal = Goal { trouble: Trouble::Service, must_pass: !present.always_pass() };
        let mut race = Race::new(goal, Vec::new(), false);
        race.present = present;
        for (name, burden, trials) in tried {
            race.enter(Remedy::example(name, burden), trials);
        }
        Ranking::new(race, &[]).helps.into_iter().map(|(remedy, _)| remedy.measure.name).collect()
    }

    #[test]
    fn the_cost_decides_only_between_remedies_that_tie() {
        let all = vec![
            ("weaker", Burden::Slight, trials(500)),
            ("useless", Burden::Slight, trials(980)),
            ("costly", Burden::Hardware, trials(100)),
            ("cheap", Burden::Work, trials(105)),
        ];
        assert_eq!(ranked(trials(1_000), all), ["cheap", "costly", "weaker"]);
    }

    #[test]
    fn after_a_failure_passes_decide_and_then_the_loss() {
        let all = vec![
            ("least loss", Burden::Slight, passing(0, trials(10))),
            ("harmful", Burden::Slight, trials(5_000)),
            ("lucky", Burden::Slight, passing(1, trials(1_000))),
            ("mostly", Burden::Slight, passing(17, trials(50))),
            ("costly", Burden::Hardware, trials(100)),
            ("cheap", Burden::Work, trials(1_000)),
        ];
        assert_eq!(ranked(passing(0, trials(1_000)), all), ["costly", "cheap", "mostly", "least loss"]);
    }
}
