//! Turns what the hunts have found into [`Problem`]s, each with a report, files, and a command to repeat it.

use super::conclusion::{Attachment, Problem};
use super::course::Bug;
use super::event::Event;
use super::finding::Finding;
use super::hunt::{self, FailingSeed, Seen};
use super::parts::name_of;
use super::run::{self, Failure, Judging, Run};
use super::survey::Harness;
use super::text::{TITLE, seconds, server};
use super::{Lab, prints};
use squall_core::plan::Plan;
use squall_core::time::{Duration, Time};
use squall_judges::{RunVerdict, shell_word};
use squall_system::lab::{Part, Trouble};

/// How long the page of a run goes on after its problem, so that it shows the whole step.
const PAGE_AFTER_PROBLEM: Duration = Duration::from_millis(1);

impl Lab<'_> {
    /// Shrinks a failing run, reports it, and writes its page and prints. Also returns the test's verdict.
    pub(super) fn failure(&self, failing: &FailingSeed) -> Result<(Problem, RunVerdict), Trouble> {
        let FailingSeed { part, seed, tried } = failing;
        let plan = if self.request.no_shrink { tried.plan.clone() } else { hunt::shrink(tried) };
        let run = self.run_for_report(*part, &plan, tried.judging)?;

        // Whoever repeats a seed wants to know whether a change has helped, and not to wait for more.
        let command = self.command(*part, *seed, self.request.strict) + " --no-shrink";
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
        problem.source = problem.suspect.as_deref().map_or(Vec::new(), |suspect| finding.lines_of(suspect));

        if !self.request.no_shrink {
            problem.bug = Bug::behind(*part, &run);
        }

        let stem = format!("{}-{seed}", problem.part);
        let page = self.page(&problem, &run.script, failure.time(), finding.cause());
        self.attach(&mut problem, "page", &format!("{stem}.html"), &page)?;
        self.attach(&mut problem, "prints", &format!("{stem}.txt"), &prints::all_prints(&run))?;
        Ok((problem, failure.verdict()))
    }

    /// Plays the course's tests for a problem that calls for them, and adds the answer to its report.
    pub(super) fn ask_course(&self, problem: &mut Problem) -> Result<(), Trouble> {
        let Some(bug) = &problem.bug else { return Ok(()) };

        // The question tells the user what the wait is for.
        let mut question = self.text();
        question.heading(TITLE, "Would the course's tests see it?");
        self.print_unless_json(&question)?;

        let prospect = self.prospect(bug)?;
        let mut answer = self.text();
        answer.indented(&prospect.answer());
        self.print_unless_json(&answer)?;

        problem.report.lines += &(question.lines + &answer.lines);
        problem.prospect = Some(prospect);
        Ok(())
    }

    /// The missed demands of the course, each with a page that ends where it was missed.
    pub(super) fn missed(&self, seen: &Seen) -> Result<Vec<Problem>, Trouble> {
        let mut problems = Vec::new();
        for (title, missed) in &seen.missed {
            let command = self.command(missed.part, missed.seed, false);
            let mut problem = Problem::of_missed(missed, self.text(), command);

            let file = format!("{}-{}-{}.html", problem.part, problem.seed, title.replace(' ', "-"));
            let page = self.page(&problem, &missed.script, missed.example.time, None);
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
            let page = self.page(&problem, &warning.script, warning.example.time, Some(&warning.example));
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

    /// The HTML page of a run that ends just after the time of its problem. It opens at the cause, if that is
    /// known.
    fn page(&self, problem: &Problem, script: &Plan, time: Time, cause: Option<&Event>) -> String {
        let about = head_of_page(problem, time, cause);
        let duration = script.duration.min(time.since(Time::ZERO) + PAGE_AFTER_PROBLEM);
        let opening = cause.map_or(time, |cause| cause.time);
        self.terminal.page_at(&Plan { about, duration, ..script.clone() }, opening)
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
        let file = self.request.out.join(name);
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
        let program = squall_language::adapters::program();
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

/// The text above a page: the problem at this time, its cause, the suspect, and the command.
fn head_of_page(problem: &Problem, time: Time, cause: Option<&Event>) -> String {
    let mut about = format!("At {}: {}.", seconds(time), problem.title.trim_end_matches('.'));

    // The page has no record of most departures, so only this text tells of them.
    if let Some(Event { time, node, text, .. }) = cause {
        about += &format!(" The page opens at {}, where {} {text}.", seconds(*time), server(*node));
    }
    if let Some(suspect) = &problem.suspect {
        let lines: Vec<String> = problem.source.iter().map(|line| format!(" `{line}`")).collect();
        let colon = if lines.is_empty() { "" } else { ":" };
        about += &format!(" Look first at {suspect}{colon}{}.", lines.join(","));
    }
    about + &format!(" To repeat it: {}", problem.command)
}

#[cfg(test)]
mod tests {
    use super::super::text::Text;
    use super::*;
    use squall_core::ids::NodeId;

    #[test]
    fn the_head_of_a_page_has_the_cause_and_its_lines_of_source() {
        let at = |seconds| Time::ZERO + Duration::from_secs(seconds);
        let remark = "departure vote/vote-erased\t1\t0\t0\trule\tforgets its vote";
        let cause = Event::read(at(1), NodeId(2), remark).expect("a remark");
        let problem = Problem {
            title: "two votes".into(),
            suspect: Some("Beat (a.go:3)".into()),
            source: vec!["a.go:5: rf.vote = -1".into()],
            ..Problem::new(Part::Elections, 7, Text::new(80), "squall lab".into())
        };

        assert_eq!(
            head_of_page(&problem, at(2), Some(&cause)),
            "At 2.000s: two votes. The page opens at 1.000s, where S1 forgets its vote. Look first at Beat \
             (a.go:3): `a.go:5: rf.vote = -1`. To repeat it: squall lab"
        );
    }
}
