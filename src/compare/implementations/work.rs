//! Makes the runs of a comparison.

use super::{Cell, Comparison, FIGURES, OfRuns, OfScenario, Ran, Verdict};
use crate::experiment::ranking::{Combination, Setup, rank_pair};
use crate::experiment::{self, Runner, Trial, Trials, Yardstick};
use crate::render::batch::{Lacking, lacking};
use squall_core::plan::{Implementation, Plan};
use squall_fuzzer::runner::{self, Progress};
use squall_judges::report::Report;
use squall_language::adapters;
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
    /// the results can be compared at any time.
    pub(crate) fn carry_out(&self, threads: usize, quiet: bool) -> (Vec<Vec<Ran>>, Vec<Verdict>) {
        let each = self.implementations.len() as u64;

        // Pieces are ordered by scenario, then by seed, then by implementation.
        let place = |piece: u64| {
            let row = piece / (each * self.seeds());
            let column = piece % each;
            (row * each + column) as usize
        };
        let work = |piece: u64| {
            let Pairing { file, plan, lacking } = &self.pairings[place(piece)];
            let seed = self.first_seed(plan) + piece / each % self.seeds();
            lacking.is_empty().then(|| {
                let report = runner::extended_report(&Plan { seed, ..plan.clone() });
                let trial = Trial::of(&report);
                (trial, Ran::of(&Report { file: Some((*file).to_owned()), ..report.report }))
            })
        };

        let mut ran = vec![Vec::new(); self.pairings.len()];
        let mut trials = vec![Trials::default(); self.pairings.len()];
        let pieces = self.pairings.len() as u64 * self.seeds();
        Runner::new(threads, !quiet).each(pieces, Progress::of_runs, work, |piece, made| {
            let (trial, run) = made.unzip();
            trials[place(piece)].0.extend(trial);
            ran[place(piece)].extend(run);
        });

        trials.iter_mut().for_each(Trials::judge_together);
        for sides in trials.chunks_mut(each as usize) {
            let yardstick = Yardstick::for_sides(&*sides);
            sides.iter_mut().for_each(|side| *side = side.measured_by(yardstick));
        }
        for (run, trial) in ran.iter_mut().flatten().zip(trials.iter().flat_map(|side| &side.0)) {
            (run.verdict, run.reason) = (trial.verdict, trial.failure.clone());
            run.figures = FIGURES.map(|figure| (figure.metric().value)(trial));
        }
        (ran, self.verdicts(&trials))
    }

    /// Compares each further implementation with the first. `trials` has the runs of each pairing.
    fn verdicts(&self, trials: &[Trials]) -> Vec<Verdict> {
        let mut verdicts = Vec::new();
        for (place, Pairing { file, plan, .. }) in self.pairings.iter().enumerate() {
            let first = place - place % self.implementations.len();
            let comparison = experiment::Comparison::new(&trials[first], &trials[place]);
            if place > first && !comparison.metrics.is_empty() {
                let implementation = plan.cluster.implementation.name();
                let sides = [&trials[first], &trials[place]];
                let [old, new] = sides.map(|side| Combination::of_runs(side, &sides, Setup::default()));
                let ranking = rank_pair(&old, &new);
                verdicts.push(Verdict { file: (*file).into(), implementation, comparison, ranking });
            }
        }
        verdicts
    }

    /// Number of seeds that every implementation has run, of those that can express the scenario; all seeds
    /// if none can.
    fn done(&self, pairings: &[Pairing<'_>], ran: &[Vec<Ran>]) -> u64 {
        let able = pairings.iter().zip(ran).filter(|(pairing, _)| pairing.lacking.is_empty());
        able.map(|(_, runs)| runs.len() as u64).min().unwrap_or(self.seeds())
    }

    /// Compares the runs, which `ran` has for each pairing. `command` repeats the comparison.
    pub(crate) fn comparison(&self, ran: &[Vec<Ran>], command: String) -> Comparison {
        let each = self.implementations.len();
        let rows = self.pairings.chunks(each).zip(ran.chunks(each));
        let scenarios: Vec<OfScenario> = rows.filter_map(|(pairings, ran)| self.row(pairings, ran)).collect();

        let files = self.pairings.iter().step_by(each).map(|pairing| pairing.file.to_owned());
        let not_reached = files.filter(|file| scenarios.iter().all(|row| row.file != *file)).collect();
        Comparison {
            implementations: self.implementations.iter().copied().map(Implementation::name).collect(),
            packages: self.implementations.iter().copied().map(adapters::package).collect(),
            command,
            planned: self.count(),
            runs: ran.iter().map(Vec::len).sum::<usize>() as u64,
            scenarios,
            not_reached,
        }
    }

    /// Compares the runs of one scenario, up to the last seed that every implementation has run. None if
    /// there is no such seed.
    fn row(&self, pairings: &[Pairing<'_>], ran: &[Vec<Ran>]) -> Option<OfScenario> {
        let Pairing { file, plan, .. } = pairings.first()?;
        let seeds = self.done(pairings, ran);
        if seeds == 0 {
            return None;
        }

        // Each further implementation is compared with the first.
        let ran: Vec<&[Ran]> = ran.iter().map(|runs| &runs[..runs.len().min(seeds as usize)]).collect();
        let first = ran.first().copied().filter(|runs| !runs.is_empty());
        let mut cells = Vec::new();
        for (column, (pairing, runs)) in pairings.iter().zip(ran).enumerate() {
            cells.push(if pairing.lacking.is_empty() {
                Cell::Runs(OfRuns::new(runs, first.filter(|_| column > 0)))
            } else {
                Cell::CannotExpress(pairing.lacking.clone())
            });
        }

        Some(OfScenario {
            scenario: plan.name.clone(),
            about: plan.description(),
            file: (*file).to_owned(),
            first_seed: self.first_seed(plan),
            seeds,
            cells,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::experiment::Ruling;
    use crate::experiment::metric::LEADERLESS;
    use crate::render::page::FILED;
    use squall_judges::report::RunVerdict;

    /// An interrupted comparison covers only seeds that all implementations have run.
    #[test]
    fn an_interrupted_comparison_has_the_seeds_that_all_have_run() {
        let text = r#"(format: 1, name: "x", duration: "1s", cluster: (voters: 3))"#;
        let (plan, _) = squall_language::scenario::read(text).expect("a scenario");
        let scenarios = ["a.ron", "b.ron"].map(|path| Scenario { file: path.into(), plan: &plan });
        let implementations = [Implementation::Squall; 2];
        let work = Work::new(&scenarios, &implementations, Some(7..12));
        let runs = |seeds: Range<u64>| -> Vec<Ran> {
            let run = |seed| Ran {
                seed,
                verdict: RunVerdict::Pass,
                reason: None,
                replay: None,
                figures: [None, Some(seed), None, None],
            };
            seeds.map(run).collect()
        };
        let compared = |ran: [Vec<Ran>; 4]| work.comparison(&ran, String::new());
        let seeds = |of: &Comparison| of.scenarios.iter().map(|it| it.seeds).collect::<Vec<_>>();
        let cut = compared([runs(7..10), runs(7..9), Vec::new(), Vec::new()]);
        assert_eq!(seeds(&cut), [2], "the second scenario was not begun");
        assert_eq!(
            cut.interruption().map(|it| it.to_string()).as_deref(),
            Some("interrupted after 5 of 20 runs")
        );
        for cell in &cut.scenarios[0].cells {
            let Cell::Runs(runs) = cell else { panic!("it can be expressed") };
            assert_eq!((runs.verdicts[0].runs, runs.figures[0].runs), (2, 2));
        }
        let text = cut.render(&FILED);
        assert!(text.contains("was interrupted after 5 of 20 runs") && text.contains("Not reached: b.ron."));
        let whole = compared([runs(7..12), runs(7..12), runs(7..12), runs(7..12)]);
        assert_eq!((seeds(&whole), whole.interruption()), (vec![5, 5], None));
        let none = compared([runs(7..8), Vec::new(), Vec::new(), Vec::new()]);
        assert!(none.scenarios.is_empty() && none.interruption().is_some());
        let text = none.render(&FILED);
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

        let ran = leaderless_ns.map(|leaderless| {
            let figures = [None, Some(leaderless), None, None];
            Vec::from_iter((0..10).map(|seed| Ran {
                seed,
                verdict: RunVerdict::Pass,
                reason: None,
                replay: None,
                figures,
            }))
        });
        let text = work.comparison(&ran, String::new()).render(&FILED);
        assert!(text.contains("+300ms, worse"), "{text}");
    }
}
