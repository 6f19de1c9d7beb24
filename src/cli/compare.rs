//! `squall compare`: runs the same scenarios with several implementations, side by side.

use super::implementation::one_of_some;
use super::inputs::{Scenario, lacking};
use super::numbers::seeds;
use super::options::{Form, Jobs, Printed};
use super::{Failure, Output, Status};
use crate::compare::{Cell, Comparison, OfRuns, OfScenario, Ran};
use crate::files;
use crate::files::create_folder;
use crate::render::batch::Lacking;
use crate::render::json::versioned;
use crate::render::text;
use squall_core::plan::{Implementation, Plan};
use squall_fuzzer::runner::{self, Progress};
use squall_judges::report::{Report, shell_word};
use squall_language::adapters;
use std::ops::Range;
use std::path::PathBuf;

/// Arguments of `squall compare`.
#[derive(Debug, clap::Args)]
#[command(after_help = EXAMPLES)]
pub(super) struct Arguments {
    /// Scenario files, or patterns in quotes. The implementation named in them is ignored.
    #[arg(value_name = "FILE", required = true)]
    files: Vec<PathBuf>,
    /// Two or more implementations, separated by commas: Squall, RaftRs, OmniPaxos; by default all that this
    /// build has. Each is compared with the first.
    #[arg(long, value_name = "NAMES", value_delimiter = ',', value_parser = one_of_some)]
    implementations: Vec<Implementation>,
    /// Seeds from A to B, B excluded; by default each scenario's own seed.
    #[arg(long, value_name = "A..B", value_parser = seeds)]
    seeds: Option<Range<u64>>,
    #[command(flatten)]
    jobs: Jobs,
    /// Also write the comparison to this folder, in all forms.
    #[arg(long, value_name = "DIR")]
    out: Option<PathBuf>,
    #[command(flatten)]
    printed: Printed,
    /// No progress, and nothing on standard error but errors.
    #[arg(long, short)]
    quiet: bool,
}

const EXAMPLES: &str = "\
Examples:
  squall compare leader-crash --implementations Squall,RaftRs
  squall compare 'scenarios/partial/*.ron' --seeds 0..20 --out compared

A scenario that an implementation can't express is marked, not run. With at least 10 seeds, figures have 95 % \
intervals, and each implementation is compared with the first, seed by seed. The exit code is 0 whatever the verdicts \
are, and 2 if nothing could be run; `squall run --implementation`, as in the `replay` lines, exits with the verdict of one \
run. After an interrupt the report covers the seeds that every implementation has run, and the exit code is 6.";

pub(super) fn compare(arguments: &Arguments, output: &Output) -> Result<Status, Failure> {
    let implementations = chosen(&arguments.implementations)?;
    // Squall's own Raft can express every scenario.
    let scenarios =
        Scenario::read_all(&arguments.files, Some(Implementation::Squall), false, output)?.scenarios;
    if let Some(out) = &arguments.out {
        output.files.writes_into("--out", out, Form::FILES.map(|(form, _)| format!("comparison.{form}")))?;
    }
    files::report_when_interrupted();
    arguments.out.as_deref().map_or(Ok(()), create_folder)?;
    let work = Work::new(&scenarios, &implementations, arguments.seeds.clone());
    let ran = work.carry_out(arguments.jobs.threads(), arguments.quiet);
    let comparison = work.comparison(&ran, command(arguments, &implementations));
    let render = |form, layout: &text::Form<'_>| match form {
        Form::Text => comparison.render(layout),
        Form::Markdown => comparison.markdown(),
        Form::Html => comparison.html(),
        Form::Json => versioned(&comparison) + "\n",
    };
    if let Some(out) = &arguments.out {
        Form::write_all(out, "comparison", render)?;
    }
    output.print(render(arguments.printed.form(), &output.form()))?;
    if let Some(interruption) = comparison.interruption() {
        output.diagnose(&interruption);
        return Ok(Status::Failed);
    }
    if ran.iter().all(Vec::is_empty) {
        output.diagnose(
            &"error: nothing was run: none of these implementations can express any of the scenarios",
        );
        return Ok(Status::BadInput);
    }
    Ok(Status::Held)
}

/// The command that repeats the comparison, without options that don't affect its result.
fn command(arguments: &Arguments, implementations: &[Implementation]) -> String {
    let files = arguments.files.iter().map(|file| shell_word(&file.display().to_string()));
    let names: Vec<&str> = implementations.iter().map(|it| it.name()).collect();
    let seeds = arguments.seeds.as_ref();
    let seeds = seeds.map_or(String::new(), |seeds| format!(" --seeds {}..{}", seeds.start, seeds.end));
    let files = files.collect::<Vec<_>>().join(" ");
    // Guests come last in the order, and their program runs the others too.
    let program = implementations.iter().max().copied().unwrap_or_default().program();
    format!("{program} compare {files} --implementations {}{seeds}", names.join(","))
}

/// The implementations to compare: the named ones, or all that this build has.
fn chosen(named: &[Implementation]) -> Result<Vec<Implementation>, Failure> {
    let has = |it: &Implementation| adapters::software(*it).is_some();
    let all: Vec<Implementation> = match named {
        [] => {
            let own = adapters::usual().map(adapters::guest).map(Implementation::Guest);
            own.into_iter().chain(Implementation::ALL).filter(has).collect()
        }
        named => named.to_vec(),
    };
    for (at, it) in all.iter().enumerate() {
        if all[..at].contains(it) {
            let text = format!("--implementations names `{}` twice\nhelp: name each once", it.name());
            return Err(Failure::bad_input(text));
        }
    }
    match all.as_slice() {
        [only] if named.is_empty() => Err(Failure::bad_input(format!(
            "this build has only `{}`\nhelp: build with `--features raft-rs,omnipaxos`, or with one of them",
            only.name()
        ))),
        [only] => Err(Failure::bad_input(format!(
            "there is nothing to compare `{}` with\nhelp: name two or more of {}, such as --implementations Squall,RaftRs",
            only.name(),
            Implementation::ALL.map(Implementation::name).join(", ")
        ))),
        _ => Ok(all),
    }
}

/// A scenario with an implementation.
struct Pairing<'a> {
    scenario: &'a Scenario,
    plan: Plan,
    lacking: Vec<Lacking>,
}

/// The runs to make.
struct Work<'a> {
    implementations: &'a [Implementation],
    seeds: Option<Range<u64>>,
    /// Each scenario with each implementation, grouped by scenario.
    pairings: Vec<Pairing<'a>>,
}

impl<'a> Work<'a> {
    fn new(
        scenarios: &'a [Scenario],
        implementations: &'a [Implementation],
        seeds: Option<Range<u64>>,
    ) -> Self {
        let pair = |scenario: &'a Scenario, implementation: Implementation| {
            let mut plan = scenario.plan.clone();
            plan.cluster.implementation = implementation;
            Pairing { scenario, lacking: lacking(&plan), plan }
        };
        let of = |scenario| implementations.iter().map(move |it| pair(scenario, *it));
        Self { implementations, seeds, pairings: scenarios.iter().flat_map(of).collect() }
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
        let able = self.pairings.iter().filter(|it| it.lacking.is_empty());
        able.count() as u64 * self.seeds()
    }

    /// Makes all runs, until interrupted. Each seed is run with all implementations before the next, so that
    /// the results can be compared at any time.
    fn carry_out(&self, threads: usize, quiet: bool) -> Vec<Vec<Ran>> {
        let each = self.implementations.len() as u64;
        let count = self.count();
        let progress = (!quiet && count > 1).then(|| Progress::of_runs(count));
        let place = |piece: u64| {
            let (row, column) = (piece / (each * self.seeds()), piece % each);
            (row * each + column) as usize
        };
        let work = |piece: u64| {
            let Pairing { scenario, plan, lacking } = &self.pairings[place(piece)];
            let seed = self.first_seed(plan) + piece / each % self.seeds();
            lacking.is_empty().then(|| {
                let report = runner::report(&Plan { seed, ..plan.clone() });
                Ran::of(&Report { file: Some(scenario.name()), ..report })
            })
        };
        let mut ran: Vec<Vec<Ran>> = self.pairings.iter().map(|_| Vec::new()).collect();
        let pieces = self.pairings.len() as u64 * self.seeds();
        runner::in_order(threads, pieces, work, |piece, run| {
            if run.is_some() {
                progress.iter().for_each(Progress::step);
            }
            ran[place(piece)].extend(run);
            files::go_on_unless(false)
        });
        ran
    }

    /// Number of seeds that every implementation has run, of those that can express the scenario; all seeds
    /// if none can.
    fn done(&self, pairings: &[Pairing<'_>], ran: &[Vec<Ran>]) -> u64 {
        let able = pairings.iter().zip(ran).filter(|(pairing, _)| pairing.lacking.is_empty());
        able.map(|(_, runs)| runs.len() as u64).min().unwrap_or(self.seeds())
    }

    /// Compares the runs, up to the last seed that every implementation has run.
    fn comparison(&self, ran: &[Vec<Ran>], command: String) -> Comparison {
        let each = self.implementations.len();
        let scenarios = self.pairings.chunks(each).zip(ran.chunks(each)).filter_map(|(pairings, ran)| {
            let scenario = pairings.first()?.scenario;
            let seeds = self.done(pairings, ran);
            let ran: Vec<&[Ran]> = ran.iter().map(|runs| &runs[..runs.len().min(seeds as usize)]).collect();
            let against = ran.first().copied().filter(|runs| !runs.is_empty());
            let cells = pairings.iter().zip(ran).enumerate().map(|(at, (pairing, runs))| {
                if !pairing.lacking.is_empty() {
                    return Cell::CannotExpress(pairing.lacking.clone());
                }
                Cell::Runs(OfRuns::new(runs, against.filter(|_| at > 0)))
            });
            (seeds > 0).then(|| OfScenario {
                scenario: scenario.plan.name.clone(),
                about: scenario.plan.about.clone(),
                file: scenario.name(),
                first_seed: self.first_seed(&scenario.plan),
                seeds,
                cells: cells.collect(),
            })
        });
        let scenarios: Vec<OfScenario> = scenarios.collect();
        let files = self.pairings.iter().step_by(each).map(|it| it.scenario.name());
        let not_reached = files.filter(|file| scenarios.iter().all(|it| it.file != *file)).collect();
        Comparison {
            implementations: self.implementations.iter().map(|it| it.name()).collect(),
            packages: self.implementations.iter().map(|it| adapters::package(*it)).collect(),
            command,
            planned: self.count(),
            runs: ran.iter().map(Vec::len).sum::<usize>() as u64,
            scenarios,
            not_reached,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::render::page::FILED;
    use squall_judges::report::RunVerdict;

    /// An interrupted comparison covers only seeds that all implementations have run.
    #[test]
    fn an_interrupted_comparison_has_the_seeds_that_all_have_run() {
        let text = r#"(format: 1, name: "x", duration: "1s", cluster: (voters: 3))"#;
        let (plan, _) = squall_language::scenario::read(text).expect("a scenario");
        let scenarios = ["a.ron", "b.ron"].map(|path| Scenario { path: path.into(), plan: plan.clone() });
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
}
