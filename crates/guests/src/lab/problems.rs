//! Turns what the hunts have found into [`Problem`]s, each with a report, files, and a command to repeat it.

use super::Lab;
use super::conclusion::{Attachment, Problem};
use super::finding::Finding;
use super::hunt::{self, FailingSeed, Seen};
use super::parts::name_of;
use super::prints;
use super::run::{self, Failure, Judging, Run};
use super::survey::Harness;
use super::text::seconds;
use squall::cli::lab::{Part, Trouble};
use squall::plan::Plan;
use squall::report::{RunVerdict, shell_word};
use squall::time::{Duration, Time};
use std::ops::Range;

/// How long the page of a run goes on after its problem, so that it shows the whole step.
const PAGE_AFTER_PROBLEM: Duration = Duration::from_millis(1);

impl Lab<'_> {
    /// Shrinks a failing run, reports it, and writes its page and prints. Also returns the test's verdict.
    pub(super) fn failure(&self, failing: &FailingSeed) -> Result<(Problem, RunVerdict), Trouble> {
        let FailingSeed { part, seed, tried } = failing;
        let plan = if self.arguments.no_shrink { tried.plan.clone() } else { hunt::shrink(tried) };
        let run = self.run_for_report(*part, &plan, tried.judging)?;

        let command = self.command(*part, *seed, self.arguments.strict);
        let mut problem = Problem::new(*part, *seed, self.text(), command);
        let Some(failure) = &run.failure else {
            problem.title =
                "the same seed gave another run, so your code depends on something outside".into();
            return Ok((problem, RunVerdict::Nondeterminism));
        };

        let finding = Finding { run: &run, failure, solution: &self.solution, survey: &self.survey };
        finding.write(&mut problem.report);
        problem.title = finding.title().into();
        problem.suspect = finding.suspect();
        let source = problem.suspect.as_deref().and_then(|place| self.solution.places.source_at(place));
        problem.source = source.map(str::to_owned);

        // A departure that has done no harm is nothing that the course could see.
        if !self.arguments.no_shrink && !matches!(failure, Failure::Departed(_)) {
            let prospect = self.prospect(*part, &run, failure)?;
            prospect.write(&mut problem.report);
            problem.prospect = Some(prospect);
        }

        let stem = format!("{}-{seed}", problem.part);
        let page = self.page(&problem, &run.script, finding.time_of_cause()..failure.time());
        self.attach(&mut problem, "page", &format!("{stem}.html"), &page)?;
        self.attach(&mut problem, "prints", &format!("{stem}.txt"), &prints::all_prints(&run))?;
        Ok((problem, failure.verdict()))
    }

    /// The missed demands of the course, each with a page that ends where it was missed.
    pub(super) fn missed(&self, seen: &Seen) -> Result<Vec<Problem>, Trouble> {
        let mut problems = Vec::new();
        for (title, missed) in &seen.missed {
            let command = self.command(missed.part, missed.seed, false);
            let mut problem = Problem::of_missed(missed, self.text(), command);

            let file = format!("{}-{}-{}.html", problem.part, problem.seed, title.replace(' ', "-"));
            let page = self.page(&problem, &missed.script, missed.example.time..missed.example.time);
            self.attach(&mut problem, "page", &file, &page)?;
            problems.push(problem);
        }
        Ok(problems)
    }

    /// The warnings, each with a page that ends at its example.
    pub(super) fn warnings(&self, seen: &Seen) -> Result<Vec<Problem>, Trouble> {
        let mut problems = Vec::new();
        for (name, warning) in &seen.warnings {
            // Only a strict test stops at a departure from the paper.
            let command = self.command(warning.part, warning.seed, true);
            let mut problem = Problem::of_warning(warning, self.text(), command);

            let file = format!("{}-{}-{}.html", problem.part, problem.seed, name.replace('/', "-"));
            let page = self.page(&problem, &warning.script, warning.example.time..warning.example.time);
            self.attach(&mut problem, "page", &file, &page)?;
            problems.push(problem);
        }
        Ok(problems)
    }

    /// Repeats a failing run with all that its report needs: prints, messages, and the servers' last states.
    fn run_for_report(&self, part: Part, plan: &Plan, judging: Judging) -> Result<Run, Trouble> {
        let mut run = run::run(plan, judging, true).map_err(Trouble::Failed)?;

        // Servers tell their state only if they know when the run will end. So a stall or a panic is
        // repeated once more, with a harness that knows its time.
        let usual = Harness::usual(judging);
        let repeat_with = |harness: Harness| {
            let mut plan = plan.clone();
            plan.cluster.implementation = self.survey.software(part, harness)?;
            run::run(&plan, judging, true).map_err(Trouble::Failed)
        };

        match &run.failure {
            Some(Failure::Stalled(stall)) => {
                // The page is made from the script, which keeps the usual harness.
                let with_states = repeat_with(Harness { deadline: Some(stall.period.end), ..usual })?;
                run = Run { script: run.script, ..with_states };
            }
            Some(failure) if failure.verdict() == RunVerdict::Panicked && !failure.is_overwork() => {
                let time_of_panic = Some(failure.time());
                let with_states = repeat_with(Harness { panic: time_of_panic, ..usual })?;

                // Printing the states may have changed the run, and then they would mislead.
                let is_same_run = with_states.events == run.events
                    && with_states.failure.as_ref().map(Failure::time) == time_of_panic;
                if is_same_run {
                    run.events.extend(prints::last_states(&with_states));
                }
            }
            _ => {}
        }
        Ok(run)
    }

    /// The HTML page of a run. `span` goes from the cause, where the page opens, to the problem, just after
    /// which it ends.
    fn page(&self, problem: &Problem, script: &Plan, span: Range<Time>) -> String {
        let duration = script.duration.min(span.end.since(Time::ZERO) + PAGE_AFTER_PROBLEM);
        let mut about = format!("At {}: {}.", seconds(span.end), problem.title.trim_end_matches('.'));
        if span.start < span.end {
            about += &format!(" The page opens at its likely cause, at {}.", seconds(span.start));
        }
        if let Some(suspect) = &problem.suspect {
            let source = self.solution.places.source_at(suspect).map(|line| format!(": `{line}`"));
            about += &format!(" Look first at {suspect}{}.", source.unwrap_or_default());
        }
        about += &format!(" To repeat it: {}", problem.command);
        self.terminal.page_at(&Plan { about, duration, ..script.clone() }, span.start)
    }

    /// Writes a file about a problem, unless it would be empty. The report lists it under `label`.
    fn attach(
        &self,
        problem: &mut Problem,
        label: &'static str,
        name: &str,
        content: &str,
    ) -> Result<(), Trouble> {
        if content.is_empty() {
            return Ok(());
        }

        // A folder that can't be written must not hide the verdict, so the report only mentions that.
        let file = self.arguments.out.join(name);
        let path = match self.terminal.write(&file, content) {
            Ok(()) => Ok(file.display().to_string()),
            Err(Trouble::Failed(why)) => Err(why),
            Err(other) => return Err(other),
        };
        problem.attachments.push(Attachment { label, path });
        Ok(())
    }

    /// The command that repeats a seed.
    fn command(&self, part: Part, seed: u64, is_strict: bool) -> String {
        let program = squall::adapters::program();
        let folder = self.solution.folder.to_string_lossy();
        let mut command =
            format!("{program} lab {} --part {} --seed {seed}", shell_word(&folder), name_of(part));

        for (what, path) in &self.survey.named {
            command += &format!(" --field {}", shell_word(&format!("{what}={path}")));
        }
        if is_strict {
            command += " --strict";
        }
        command
    }
}
