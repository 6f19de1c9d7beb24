//! Races changes of settings against each other, as `explain` races its remedies.
//!
//! Advice is for the long run, so it asks for more than a remedy has to give: no more elections, and no more
//! failed operations.

use super::goal::{Goal, does_net_harm, fails_less, helps};
use super::race::{Race, Round, Track};
use super::ranking::Ranking;
use crate::remedy::{Evidence, FRESH_SEEDS, MOST_FRESH_SEEDS, Remedy};
use squall_core::plan::Plan;
use squall_experiment::{ERROR, NewFailure, Runner, Trial, Trials};
use std::ops::Range;

/// A cure leaves at most one in this many of the failed runs.
const FAILURES_PER_REMAINING_ONE: u64 = 10;

/// Runs each of some plans with these seeds. Returns the results in that order; `None` if interrupted.
pub(crate) type Run<'a> = &'a dyn Fn(&[&Plan], Range<u64>) -> Option<Vec<Trials>>;

/// A plan that changes have to beat.
pub(crate) struct Contest<'a> {
    pub(crate) plan: &'a Plan,
    /// The runs that it has had already, from the first seed on.
    pub(crate) known: &'a Trials,
    pub(crate) first_seed: u64,
    pub(crate) run: Run<'a>,
}

impl Contest<'_> {
    /// Ranks changes with up to this many seeds.
    pub(crate) fn rank(&self, changes: Vec<Remedy>, seeds: u64, stops_early: bool) -> Option<Ranking> {
        let count = changes.len();
        let goal = Goal::of_runs(self.known);
        let mut race = Race::new(goal, changes, stops_early);
        race.go_on(seeds, self)?;

        let mut ranking = Ranking::new(race, &[]);
        ranking.helps.retain(|(_, trials)| is_proved(trials, &ranking.present, count));
        Some(ranking)
    }
}

/// The evidence for a change of settings, from runs of the scenario with the fresh seeds from `first` on.
pub(crate) fn confirm(
    plan: &Plan,
    remedy: &Remedy,
    goal: Goal,
    first: u64,
    runner: &Runner,
) -> Option<Evidence> {
    Evidence::of_one(goal, MOST_FRESH_SEEDS, FRESH_SEEDS, |Range { start, end }| {
        runner
            .runs(plan, &[plan, &remedy.measure.plan], first.wrapping_add(start)..first.wrapping_add(end))?
            .try_into()
            .ok()
    })
}

impl Track for Contest<'_> {
    fn run(&self, remedies: &[&Remedy], Range { start, end }: Range<u64>) -> Option<Round> {
        let seeds = self.first_seed.wrapping_add(start)..self.first_seed.wrapping_add(end);
        let present = match self.known.0.get(start as usize..end as usize) {
            Some(known) => Trials(known.to_vec()),
            None => (self.run)(&[self.plan], seeds.clone())?.pop()?,
        };
        let plans: Vec<&Plan> = remedies.iter().map(|remedy| &remedy.measure.plan).collect();
        Some(Round { present, with_remedy: (self.run)(&plans, seeds)? })
    }
}

/// Whether a change cures a scenario that fails, or [is advisable](is_advisable) and breaks no expectation.
pub(crate) fn is_proved(trials: &Trials, present: &Trials, changes: usize) -> bool {
    let cures = present.failed() >= trials.failed() * FAILURES_PER_REMAINING_ONE
        && fails_less(trials, present, ERROR)
        && !trials.had_it_easier(present)
        && !does_net_harm(trials, present, Goal::PASS);
    cures || is_advisable(trials, present, changes) && NewFailure::all(present, trials).is_empty()
}

/// Whether a change clearly helps clients. `changes` is the number that were tried, which share the error.
pub(crate) fn is_advisable(trials: &Trials, present: &Trials, changes: usize) -> bool {
    helps(trials, present, Goal::SERVICE, ERROR / changes.max(1) as f64)
        && !trials.exceed(present, Trial::failed_operations)
        && !trials.exceed(present, |trial| trial.elections)
}

#[cfg(test)]
mod tests {
    use super::*;
    use squall_judges::RunVerdict;
    use squall_language::scenario;

    /// Twenty runs with about this downtime, each with the same other figures.
    fn runs(leaderless: u64, figures: &Trial) -> Trials {
        Trials((0..20).map(|seed| Trial { leaderless: leaderless + seed % 3, ..figures.clone() }).collect())
    }

    #[test]
    fn a_change_is_advisable_only_if_it_saves_enough_and_worsens_nothing() {
        let usual = Trial { done: 100, begun: 100, elections: 1, ..Trial::default() };
        let present = runs(1_000, &usual);
        assert!(is_advisable(&runs(500, &usual), &present, 1));
        assert!(!is_advisable(&runs(990, &usual), &present, 1), "one percent is not worth a change");

        for worse in [
            Trial { done: 90, ..usual.clone() },
            Trial { elections: 2, ..usual.clone() },
            Trial { dodged: 1, ..usual.clone() },
            Trial { verdict: RunVerdict::Safety, ..usual.clone() },
        ] {
            assert!(!is_advisable(&runs(500, &worse), &present, 1), "{worse:?}");
        }
    }

    #[test]
    fn a_longer_blackout_is_never_advisable() {
        for arrival in ["OpenLoop(rate: 10)", r#"ClosedLoop(think: "100ms")"#] {
            for blackout in ["Crash(All)", "Pause(All)"] {
                let [short, long] = [1, 10].map(|seconds| {
                    let text = format!(
                        r#"(format: 1, name: "blackout", duration: "20s", cluster: (voters: 3),
                            clients: (count: 2, start: "1s", arrival: {arrival}),
                            faults: [(at: "6s", for: "{seconds}s", do: {blackout})])"#
                    );
                    scenario::read(&text).expect("a valid scenario").0
                });

                let runs = Runner::new(1, false).runs(&short, &[&short, &long], 0..10).expect("no interrupt");
                assert!(!is_advisable(&runs[1], &runs[0], 1), "{arrival}, {blackout}");
            }
        }
    }
}
