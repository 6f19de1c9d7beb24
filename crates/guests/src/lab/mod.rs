//! `squall-guests lab`: tests a solution of the Raft lab of MIT 6.824 and 6.5840, part by part.
//!
//! ```text
//! solution -> copy (source, tokens) -> module (toolchain) -> survey
//!     -> hunt -> trials (drills, storms, chase) -> run (progress, limits) -> finding -> conclusion
//! ```
//!
//! The harness in `go/lab` runs inside the module. It finds the solution's state, mirrors it for Squall's
//! checkers, and tells what each server does in the student's terms (`event`).

mod chase;
mod conclusion;
mod drills;
mod event;
mod finding;
mod hunt;
mod introduction;
mod limits;
mod prints;
mod progress;
mod run;
mod solution;
mod source;
mod storms;
mod stuck;
mod survey;
mod text;
mod tokens;
mod toolchain;
mod trials;

pub(crate) use survey::loaded;

use conclusion::{Conclusion, Outcome, Problem};
use finding::Finding;
use hunt::{Hunt, Seen, now};
use run::Failure;
use solution::Solution;
use squall::check::Property;
use squall::cli::lab::{Arguments, Part, Terminal, Trouble};
use squall::plan::Plan;
use squall::report::{RunVerdict, shell_word};
use squall::runner;
use squall::time::{Duration, Time};
use std::time::Instant;
use storms::Storms;
use survey::{Harness, PARTS, Survey};
use text::Text;
use toolchain::Go;
use trials::{Trials, Tried};

/// The real time of a hunt, unless the user names a time or seeds.
const USUAL_TIME: Duration = Duration::from_secs(60);

/// One call of the command.
struct Lab<'a> {
    arguments: &'a Arguments,
    terminal: &'a Terminal<'a>,
    solution: Solution,
    survey: Survey,
}

/// Carries out `squall-guests lab`.
///
/// # Errors
/// If the solution can't be built or started, or a file can't be written.
pub fn lab(arguments: &Arguments, terminal: &Terminal<'_>) -> Result<RunVerdict, Trouble> {
    let fields = survey::field_settings(&arguments.field)?;
    let folder = solution::locate(&arguments.path).map_err(Trouble::BadInput)?;
    let go = Go::find()?;
    let solution = Solution::read(folder, &go).map_err(Trouble::BadInput)?;
    let survey = Survey::new(&go.build(&solution)?, &solution, &fields)?;
    let lab = Lab { arguments, terminal, solution, survey };
    if arguments.play.is_some() {
        return lab.play();
    }
    runner::report_when_interrupted();
    lab.introduce()?;
    lab.test_parts()
}

impl Lab<'_> {
    /// The parts that were asked for, each with its name and its share of the time.
    fn parts(&self) -> impl Iterator<Item = ((Part, &'static str), u32)> + use<> {
        let wanted = self.arguments.part;
        PARTS.into_iter().zip(1..).filter(move |((part, _), _)| wanted.is_none_or(|it| it == *part))
    }

    /// Why a part can't be tested; `None` if it can.
    fn obstacle(&self, part: Part) -> Option<&'static str> {
        if part == Part::Snapshots && !self.solution.year.has_snapshots() {
            return Some("not tested: before 2021 the lab has no common API for them");
        }
        if part == Part::Snapshots && self.survey.has_own_snapshot_api() {
            return Some("not tested: Snapshot or CondInstallSnapshot has changed parameters");
        }
        (!self.survey.is_written(part)).then_some("not written yet")
    }

    /// Serves the live page with the last part that is written.
    fn play(&self) -> Result<RunVerdict, Trouble> {
        let written = self.parts().map(|(part, _)| part).filter(|(part, _)| self.obstacle(*part).is_none());
        let (part, name) = written.last().unwrap_or(PARTS[0]);
        let software = self.survey.software(part, name, Harness::CALM)?;
        self.terminal.play(self.arguments, software, storms::objection).map(|()| RunVerdict::Pass)
    }

    fn test_parts(&self) -> Result<RunVerdict, Trouble> {
        let Arguments { seed, seeds, time, .. } = self.arguments;
        let time = time.or((seed.is_none() && seeds.is_none()).then_some(USUAL_TIME));
        let end = time.map(|time| now() + std::time::Duration::from_nanos(time.nanos()));

        let mut seen = Seen::default();
        let mut parts = Vec::new();
        let mut failed = None;
        for ((part, name), _) in self.parts() {
            let is_over = failed.is_some() || runner::was_interrupted();
            let outcome = match self.obstacle(part).or(is_over.then_some("not tried")) {
                Some(why) => Outcome::not_tested(name, why),
                None => {
                    let hunt = self.hunt(name, end.map(|end| self.end_of(part, end)));
                    let hunted = hunt.run(&self.trials(part, name)?, &mut seen).map_err(Trouble::Failed)?;
                    let missed = seen.missed.values().filter(|missed| missed.part == name).count();
                    let outcome = Outcome::of_hunt(part, name, &hunted, missed as u64);
                    failed = hunted.finding.map(|(seed, tried)| (part, name, seed, tried));
                    outcome
                }
            };

            let style = outcome.style();
            self.terminal.print(&format!("{name:<13}{style}{}{style:#}\n", outcome.text))?;
            parts.push(outcome);
        }

        let failure =
            failed.map(|(part, name, seed, tried)| self.report(part, name, seed, &tried)).transpose()?;
        if failure.is_none() && runner::was_interrupted() {
            return Err(Trouble::Failed("interrupted before the test was over".into()));
        }
        let (missed, warnings) = (self.missed(&seen)?, self.warnings(&seen)?);
        self.conclude(&Conclusion { parts, failure, missed, warnings })
    }

    /// When the time of a part is over. What earlier parts have taken beyond their shares is missing for all
    /// that follow.
    fn end_of(&self, part: Part, end_of_all: Instant) -> Instant {
        let left = self.parts().filter(|((other, _), _)| *other >= part && self.obstacle(*other).is_none());
        let shares: Vec<u32> = left.map(|(_, share)| share).collect();
        now() + end_of_all.saturating_duration_since(now()) / shares.iter().sum::<u32>() * shares[0]
    }

    fn hunt(&self, part: &'static str, until: Option<Instant>) -> Hunt {
        let Arguments { seed, seeds, .. } = self.arguments;
        let seeds = seed.map(|seed| seed..seed.saturating_add(1)).or(seeds.clone());
        Hunt { part, year: self.solution.year, seeds, until, threads: self.arguments.threads() }
    }

    fn trials(&self, part: Part, name: &str) -> Result<Trials, Trouble> {
        Ok(Trials {
            part,
            storms: Storms::new(part, name, self.survey.software(part, name, Harness::STORM)?),
            drilled: self.survey.software(part, name, Harness::DRILL)?,
            is_strict: self.arguments.strict,
        })
    }

    fn conclude(&self, conclusion: &Conclusion) -> Result<RunVerdict, Trouble> {
        if self.arguments.json {
            self.terminal.print_json(&conclusion.json())?;
        } else {
            let mut text = self.text();
            conclusion.write(&mut text);
            self.terminal.print(&text.lines)?;
        }
        Ok(conclusion.verdict())
    }

    /// Shrinks a failing run, reports it, and writes its page and prints.
    fn report(
        &self,
        part: Part,
        name: &'static str,
        seed: u64,
        found: &Tried,
    ) -> Result<(Problem, RunVerdict), Trouble> {
        let plan = if self.arguments.no_shrink { found.plan.clone() } else { hunt::shrink(found) };
        let detailed = |plan: &Plan| run::run(plan, found.judging, true).map_err(Trouble::Failed);
        let mut run = detailed(&plan)?;

        // Servers tell their state only if they know when the run will end.
        let usual = if found.judging.drill.is_some() { Harness::DRILL } else { Harness::STORM };
        let repeat_with = |harness: Harness| {
            let mut telling = plan.clone();
            telling.cluster.implementation = self.survey.software(part, name, harness)?;
            detailed(&telling)
        };
        match &run.failure {
            Some(Failure::Stalled(stall)) => {
                let told = repeat_with(Harness { deadline: Some(stall.period.end), ..usual })?;
                run = run::Run { script: run.script, ..told };
            }
            Some(failure) if verdict(failure) == RunVerdict::Panicked && !failure.is_overwork() => {
                let panic = Some(failure.time());
                let told = repeat_with(Harness { panic, ..usual })?;
                if told.events == run.events && told.failure.as_ref().map(Failure::time) == panic {
                    run.events.extend(prints::last_states(&told));
                }
            }
            _ => {}
        }

        let command = self.command(name, seed, self.arguments.strict);
        let mut problem = Problem {
            part: name,
            seed,
            title: String::new(),
            suspect: None,
            report: self.text(),
            files: Vec::new(),
            command,
        };
        let Some(failure) = &run.failure else {
            problem.title =
                "the same seed gave another run, so your code depends on something outside".into();
            return Ok((problem, RunVerdict::Nondeterminism));
        };

        let finding = Finding { run: &run, failure, solution: &self.solution, survey: &self.survey };
        finding.write(&mut problem.report);
        (problem.title, problem.suspect) = (finding.title().into(), finding.suspect());

        let stem = format!("{name}-{seed}");
        let page = self.page(&problem, &run.script, failure.time());
        self.add_file(&mut problem, "page", &format!("{stem}.html"), &page)?;
        self.add_file(&mut problem, "prints", &format!("{stem}.txt"), &prints::all_prints(&run))?;
        Ok((problem, verdict(failure)))
    }

    /// The missed demands of the course, each with a page that ends where it was missed.
    fn missed(&self, seen: &Seen) -> Result<Vec<Problem>, Trouble> {
        let mut all = Vec::new();
        for (title, missed) in &seen.missed {
            let command = self.command(missed.part, missed.seed, false);
            let mut problem = Problem::of_missed(missed, self.text(), command);

            let file = format!("{}-{}-{}.html", missed.part, missed.seed, title.replace(' ', "-"));
            let page = self.page(&problem, &missed.script, missed.example.time);
            self.add_file(&mut problem, "page", &file, &page)?;
            all.push(problem);
        }
        Ok(all)
    }

    /// The warnings, each with a page that ends at its example.
    fn warnings(&self, seen: &Seen) -> Result<Vec<Problem>, Trouble> {
        let mut all = Vec::new();
        for (name, warning) in &seen.warnings {
            let mut problem =
                Problem::of_warning(warning, self.text(), self.command(warning.part, warning.seed, true));
            let file = format!("{}-{}-{}.html", warning.part, warning.seed, name.replace('/', "-"));
            let page = self.page(&problem, &warning.script, warning.example.time);
            self.add_file(&mut problem, "page", &file, &page)?;
            all.push(problem);
        }
        Ok(all)
    }

    /// The page of a run up to just after its problem.
    fn page(&self, problem: &Problem, script: &Plan, end: Time) -> String {
        let duration = script.duration.min(end.since(Time::ZERO) + Duration::from_millis(1));
        let about = format!(
            "At {}: {}. To repeat it: {}",
            text::seconds(end),
            problem.title.trim_end_matches('.'),
            problem.command
        );
        self.terminal.page(&Plan { about, duration, ..script.clone() })
    }

    /// Writes a file about a problem, unless it would be empty. A folder that can't be written does not hide
    /// the verdict.
    fn add_file(
        &self,
        problem: &mut Problem,
        what: &'static str,
        name: &str,
        content: &str,
    ) -> Result<(), Trouble> {
        if content.is_empty() {
            return Ok(());
        }
        let file = self.arguments.out.join(name);
        let written = match self.terminal.write(&file, content) {
            Ok(()) => Ok(file.display().to_string()),
            Err(Trouble::Failed(why)) => Err(why),
            Err(other) => return Err(other),
        };
        problem.files.push((what, written));
        Ok(())
    }

    fn text(&self) -> Text {
        Text::new(self.terminal.width())
    }

    /// The command that repeats a seed.
    fn command(&self, part: &str, seed: u64, is_strict: bool) -> String {
        let fields: String =
            self.arguments.field.iter().map(|it| format!(" --field {}", shell_word(it))).collect();
        let strict = if is_strict { " --strict" } else { "" };
        let folder = self.solution.folder.to_string_lossy();
        let program = squall::adapters::program();
        format!("{program} lab {} --part {part} --seed {seed}{fields}{strict}", shell_word(&folder))
    }
}

fn verdict(failure: &Failure) -> RunVerdict {
    match failure {
        Failure::Stalled(_) => RunVerdict::Expectation,
        Failure::Broken { name, .. } if *name == Property::SoundImplementation.name() => RunVerdict::Panicked,
        Failure::Broken { .. } | Failure::Departed(_) => RunVerdict::Safety,
    }
}
