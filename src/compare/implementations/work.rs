//! Makes the runs of a comparison.

use super::comparison::{AgainstFirst, Cell, Comparison, OfRuns, OfScenario};
use squall_core::plan::{Implementation, Plan};
use squall_experiment::ranking::{Combination, Setup, Sweep, rank_pair};
use squall_experiment::{Runner, Trial, Trials, Yardstick, tested};
use squall_judges::{arguments_for, program_for, shell_word};
use squall_language::adapters;
use squall_render::batch::sweep::opening;
use squall_render::batch::{Lacking, lacking};
use squall_runner::Run;
use squall_system::progress::Progress;
use std::ops::Range;

/// A scenario to compare the implementations by.
pub(crate) struct Scenario<'a> {
    pub(crate) file: String,
    pub(crate) plan: &'a Plan,
}

/// A scenario with an implementation.
struct Pairing<'a> {
    /// The scenario's file.
    file: &'a str,
    plan: Plan,
    /// What the implementation can't express. The pairing is run only if that is nothing.
    lacking: Vec<Lacking>,
}

impl Pairing<'_> {
    /// The command that repeats the run of a seed. It names the implementation, as the file may name another.
    fn replay(&self, seed: u64) -> String {
        let implementation = self.plan.cluster.implementation;
        let (program, file) = (program_for(implementation), arguments_for(self.file));
        format!("{program} run {file} --seed {seed} --implementation {}", shell_word(implementation.name()))
    }
}

/// The runs to make.
pub(crate) struct Work<'a> {
    implementations: &'a [Implementation],
    seeds: Option<Range<u64>>,
    /// Each scenario with each implementation, grouped by scenario.
    pairings: Vec<Pairing<'a>>,
}

impl<'a> Work<'a> {
    /// Pairs each scenario with each implementation. Without `seeds`, each scenario is run with its own.
    pub(crate) fn new(
        scenarios: &'a [Scenario<'a>],
        implementations: &'a [Implementation],
        seeds: Option<Range<u64>>,
    ) -> Self {
        let mut pairings = Vec::new();
        for scenario in scenarios {
            for implementation in implementations {
                let mut plan = scenario.plan.clone();
                plan.cluster.implementation = *implementation;
                pairings.push(Pairing { file: &scenario.file, lacking: lacking(&plan), plan });
            }
        }
        Self { implementations, seeds, pairings }
    }

    /// Number of seeds for each pairing.
    fn seeds(&self) -> u64 {
        self.seeds.as_ref().map_or(1, |seeds| seeds.end - seeds.start)
    }

    fn first_seed(&self, plan: &Plan) -> u64 {
        self.seeds.as_ref().map_or(plan.seed, |seeds| seeds.start)
    }

    /// Number of runs to make.
    fn count(&self) -> u64 {
        let able = self.pairings.iter().filter(|pairing| pairing.lacking.is_empty());
        able.count() as u64 * self.seeds()
    }

    /// Makes all runs, until interrupted. Each seed is run with all implementations before the next, so that
    /// the results can be compared at any time. Returns the trials of each pairing.
    pub(crate) fn carry_out(&self, threads: usize, quiet: bool) -> Vec<Trials> {
        let each = self.implementations.len() as u64;

        // Pieces are ordered by scenario, then by seed, then by implementation.
        let place = |piece: u64| {
            let row = piece / (each * self.seeds());
            let column = piece % each;
            (row * each + column) as usize
        };
        let work = |piece: u64| {
            let Pairing { plan, lacking, .. } = &self.pairings[place(piece)];
            let seed = self.first_seed(plan) + piece / each % self.seeds();
            let run = Run::new(plan).with_seed(seed).one_of_many();
            lacking.is_empty().then(|| Trial::of(&run.judge().report()))
        };

        let mut trials = vec![Trials::default(); self.pairings.len()];
        let pieces = self.pairings.len() as u64 * self.seeds();
        Runner::new(threads, !quiet).each(pieces, Progress::of_runs, work, |piece, trial| {
            trials[place(piece)].0.extend(trial);
        });
        trials
    }

    /// Compares each further implementation with the first. `trials` has the runs of each pairing.
    fn verdicts(&self, trials: &[Trials]) -> Vec<AgainstFirst> {
        let mut verdicts = Vec::new();
        for (place, Pairing { file, plan, .. }) in self.pairings.iter().enumerate() {
            let first = place - place % self.implementations.len();
            let comparison = squall_experiment::Comparison::new(&trials[first], &trials[place]);
            if place > first && !comparison.metrics.is_empty() {
                let implementation = plan.cluster.implementation.name();
                let sides = [&trials[first], &trials[place]];
                let [old, new] = sides.map(|side| Combination::of_runs(side, &sides, Setup::default()));
                let ranking = rank_pair(&old, &new);
                verdicts.push(AgainstFirst { file: (*file).into(), implementation, comparison, ranking });
            }
        }
        verdicts
    }

    /// Compares the trials that were `made` for each pairing. `command` repeats the comparison.
    pub(crate) fn comparison(&self, made: &[Trials], command: String) -> Comparison {
        let each = self.implementations.len();
        let mut judged = made.to_vec();
        judged.iter_mut().for_each(Trials::judge_together);
        judged.chunks_mut(each).for_each(Yardstick::align);

        let rows = self.pairings.chunks(each).zip(made.chunks(each)).zip(judged.chunks(each));
        let scenarios =
            Vec::from_iter(rows.filter_map(|((pairings, made), judged)| self.row(pairings, made, judged)));

        let files = self.pairings.iter().step_by(each).map(|pairing| pairing.file.to_owned());
        let not_reached = files.filter(|file| scenarios.iter().all(|row| row.file != *file)).collect();
        Comparison {
            implementations: self.implementations.iter().copied().map(Implementation::name).collect(),
            packages: self.implementations.iter().copied().map(adapters::package).collect(),
            command,
            planned: self.count(),
            runs: made.iter().map(Trials::seeds).sum(),
            scenarios,
            not_reached,
            against_first: self.verdicts(&judged),
        }
    }

    /// Compares the runs of one scenario, up to the last seed that every implementation has run. None if
    /// there is no such seed. The trials are given as they were `made`, and as they were `judged` together.
    fn row(&self, pairings: &[Pairing<'_>], made: &[Trials], judged: &[Trials]) -> Option<OfScenario> {
        let Pairing { file, plan, .. } = pairings.first()?;
        let first_seed = self.first_seed(plan);
        let able = pairings.iter().zip(made).filter(|(pairing, _)| pairing.lacking.is_empty());
        let seeds = able.map(|(_, runs)| runs.seeds()).min().unwrap_or(self.seeds());
        if seeds == 0 {
            return None;
        }

        let mut cells = Vec::new();
        let no_runs = Trials::default();
        for (column, pairing) in pairings.iter().enumerate() {
            if !pairing.lacking.is_empty() {
                cells.push(Cell::CannotExpress(pairing.lacking.clone()));
                continue;
            }

            // A run that lacks a verdict only together with the others would pass if it were repeated.
            let fails_alone = |seed: u64| !made[column].0[(seed - first_seed) as usize].passes();
            let replay = |seed| fails_alone(seed).then(|| pairing.replay(seed));

            let runs = Trials(judged[column].0[..seeds as usize].to_vec());
            let first = if column > 0 { &judged[0] } else { &no_runs };
            cells.push(Cell::Runs(OfRuns::new(&runs, first, first_seed, &replay)));
        }

        let able = pairings.iter().zip(judged).filter(|(pairing, _)| pairing.lacking.is_empty());
        let sides = Vec::from_iter(able.clone().map(|(_, runs)| runs));
        let named = able.map(|(Pairing { plan, .. }, runs)| {
            (plan.cluster.implementation.name(), Combination::of_runs(runs, &sides, Setup::default()))
        });

        let mut common = plan.clone();
        common.cluster.implementation = Implementation::Squall;
        Some(OfScenario {
            conclusion: opening(&Sweep::of_named("implementation", named)),
            tested: tested(&common),
            scenario: plan.name.clone(),
            about: plan.description(),
            file: (*file).to_owned(),
            first_seed,
            seeds,
            cells,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use squall_experiment::Ruling;
    use squall_experiment::metric::LEADERLESS;
    use squall_render::page::FILED;

    /// An interrupted comparison covers only seeds that all implementations have run.
    #[test]
    fn an_interrupted_comparison_has_the_seeds_that_all_have_run() {
        let text = r#"(format: 1, name: "x", duration: "1s", cluster: (voters: 3))"#;
        let (plan, _) = squall_language::scenario::read(text).expect("a scenario");
        let scenarios = ["a.ron", "b.ron"].map(|path| Scenario { file: path.into(), plan: &plan });
        let implementations = [Implementation::Squall; 2];
        let work = Work::new(&scenarios, &implementations, Some(7..12));
        let runs = |seeds: Range<u64>| Trials(seeds.map(|_| Trial::default()).collect());
        let compared = |made: [Trials; 4]| work.comparison(&made, String::new());
        let seeds = |of: &Comparison| of.scenarios.iter().map(|it| it.seeds).collect::<Vec<_>>();
        let cut = compared([runs(7..10), runs(7..9), runs(7..7), runs(7..7)]);
        assert_eq!(seeds(&cut), [2], "the second scenario was not begun");
        assert_eq!(
            cut.interruption().map(|it| it.to_string()).as_deref(),
            Some("interrupted after 5 of 20 runs")
        );
        for cell in &cut.scenarios[0].cells {
            let Cell::Runs(runs) = cell else { panic!("it can be expressed") };
            assert_eq!((runs.verdicts[0].runs, runs.figures[0].runs), (2, 2));
        }
        let text = cut.text(&FILED);
        assert!(text.contains("was interrupted after 5 of 20 runs") && text.contains("Not reached: b.ron."));
        let whole = compared([runs(7..12), runs(7..12), runs(7..12), runs(7..12)]);
        assert_eq!((seeds(&whole), whole.interruption()), (vec![5, 5], None));
        let none = compared([runs(7..8), runs(7..7), runs(7..7), runs(7..7)]);
        assert!(none.scenarios.is_empty() && none.interruption().is_some());
        let text = none.text(&FILED);
        assert!(text.contains("reached: a.ron, b.ron.") && !text.contains("Overview"), "{text}");
    }

    #[test]
    fn a_difference_is_that_of_the_further_implementation_from_the_first() {
        let text = r#"(format: 1, name: "x", duration: "1s", cluster: (voters: 3))"#;
        let (plan, _) = squall_language::scenario::read(text).expect("a scenario");
        let scenarios = [Scenario { file: "a.ron".into(), plan: &plan }];
        let work = Work::new(&scenarios, &[Implementation::Squall; 2], Some(0..10));
        let leaderless_ns = [200_000_000, 500_000_000];

        let trials =
            leaderless_ns.map(|leaderless| Trials(vec![Trial { leaderless, ..Trial::default() }; 10]));
        let verdicts = work.verdicts(&trials);
        let change =
            verdicts[0].comparison.metrics.iter().find(|change| change.metric == LEADERLESS).unwrap();
        assert_eq!((change.values.difference, change.values.ruling), (300e6, Ruling::Worse));

        let text = work.comparison(&trials, String::new()).text(&FILED);
        assert!(text.contains("+300ms, worse"), "{text}");
    }
}
