//! `squall-guests lab`: tests a solution of the Raft lab of MIT 6.824 and 6.5840, part by part.
//!
//! A solution is a student's Go package. It uses goroutines, locks and timers, and names its fields as it
//! likes. Squall runs it in simulated time, and reports what goes wrong in the student's own terms. That
//! takes four steps.
//!
//! 1. **Build.** `solution` finds and copies the package, with the help of `source` and `tokens`. `toolchain`
//!    compiles the copy to WebAssembly, together with the *harness* in `go/lab`. The harness takes the place
//!    of the course's tester. It mirrors the solution's state for Squall's checkers, and tells what each
//!    server does (`event`).
//! 2. **Survey.** The harness finds out which fields hold the term, the vote and the log, and which `parts`
//!    are written (`survey`, `fields`). The `introduction` tells the user. A field that later disagrees with
//!    its server is given up (`doubts`).
//! 3. **Hunt.** For each part, `hunt` tries seed after seed (`trials`). A seed is either a *drill*, which
//!    imitates a test of the course (`drills`), or a *storm* of random faults (`storms`). Each `run` is held
//!    to the rules of Raft and to deadlines (`progress`), and a drill also to the course's `limits`.
//! 4. **Report.** The first failing run is made small and repeated in detail (`problems`). `finding`
//!    explains it, with `stuck` and `prints`, and the `conclusion` sums up. Once that is printed, `course`
//!    finds out whether the course's tests would see it.
//!
//! Three things can be wrong with a solution:
//!
//! - A *failure* is a broken rule, or a cluster that makes no progress. It ends the test.
//! - A *missed demand* is a limit of the course that is not Raft's, such as the number of RPCs. It fails the
//!   part, but the test goes on.
//! - A *departure* is a step that does not follow the paper. It is only a warning unless the test is strict,
//!   but a `chase` adds faults around it to bring its harm about.

mod chase;
mod conclusion;
mod course;
mod doubts;
mod drills;
mod event;
mod faults;
mod fields;
mod finding;
mod hunt;
mod introduction;
mod limits;
mod parts;
mod prints;
mod problems;
mod progress;
mod run;
mod solution;
mod storms;
mod stuck;
mod survey;
mod text;
mod trials;

pub(crate) use survey::loaded;

use crate::go::toolchain::Go;
use conclusion::{Conclusion, Outcome};
use hunt::{Hunt, Seen, now};
use parts::{PARTS, share_of_time};
use solution::Solution;
use squall_core::time::Duration;
use squall_judges::RunVerdict;
use squall_system::lab::{Part, Request, Terminal, Trouble};
use std::time::Instant;
use storms::Storms;
use survey::{Harness, Survey};
use text::Text;
use trials::Trials;

/// The real time of a hunt, unless the user names a time or seeds.
const USUAL_TIME: Duration = Duration::from_secs(60);

/// One call of the command.
struct Lab<'a> {
    request: &'a Request,
    terminal: &'a dyn Terminal,
    solution: Solution,
    survey: Survey,
}

/// Carries out `squall-guests lab`.
///
/// # Errors
/// If the solution can't be built or started, or a file can't be written.
pub fn lab(request: &Request, terminal: &dyn Terminal) -> Result<RunVerdict, Trouble> {
    let start = now();

    // The arguments are checked first, since the build takes seconds.
    let named_fields = fields::named_fields(&request.field)?;
    let folder = solution::locate(&request.path).map_err(Trouble::BadInput)?;

    let go = Go::find()?;
    let solution = Solution::read(folder, &go).map_err(Trouble::BadInput)?;
    let module = solution.build(&go)?;
    let survey = Survey::new(&module, &solution, &named_fields, planned_use(request))?;

    let mut lab = Lab { request, terminal, solution, survey };
    if request.play {
        return lab.play();
    }

    squall_system::files::report_when_interrupted();
    lab.introduce()?;
    let mut conclusion = lab.test_parts(start)?;
    lab.report(&mut conclusion)?;
    Ok(conclusion.verdict())
}

/// The real time for which the solution is expected to run. Chosen seeds count as a usual test.
fn planned_use(request: &Request) -> std::time::Duration {
    if request.play {
        return std::time::Duration::MAX;
    }
    std::time::Duration::from_nanos(request.time.unwrap_or(USUAL_TIME).nanos())
}

impl Lab<'_> {
    /// Serves the live page with the last part that is written.
    fn play(&self) -> Result<RunVerdict, Trouble> {
        let part = self.testable_parts().last().unwrap_or(Part::Elections);
        let software = self.survey.software(part, Harness::CALM)?;
        self.terminal.play(software, storms::objection)?;
        Ok(RunVerdict::Pass)
    }

    /// Tests the parts in their order up to the first failure, and prints a line for each.
    fn test_parts(&mut self, start_of_command: Instant) -> Result<Conclusion, Trouble> {
        // The usual minute includes the build. A time that the user has named is all for the runs.
        let start = if self.request.time.is_some() { now() } else { start_of_command };
        let end_of_test =
            self.time_limit().map(|limit| start + std::time::Duration::from_nanos(limit.nanos()));

        let mut seen = Seen::default();
        let mut outcomes = Vec::new();
        let mut failing_seed = None;
        for part in Vec::from_iter(self.wanted_parts()) {
            let outcome = if let Some(why) = self.obstacle(part) {
                Outcome::not_tested(part, why)
            } else if failing_seed.is_some() || squall_system::files::was_interrupted() {
                Outcome::not_tested(part, "not tried")
            } else {
                let hunt = self.hunt(part, end_of_test);
                let hunted = self.hunt_without_doubts(&hunt, &mut seen)?;
                let outcome = Outcome::of_hunt(part, &hunted, seen.missed_in(part));
                failing_seed = hunted.failing_seed;
                outcome
            };

            // A part takes a while, so its line does not wait for the others.
            let style = outcome.style();
            self.terminal.print(&format!("{:<13}{style}{}{style:#}\n", outcome.name, outcome.text))?;
            outcomes.push(outcome);
        }

        // A failure is worth its report also after an interruption. The absence of one would mean nothing.
        let failure = match failing_seed {
            Some(failing_seed) => Some(self.failure(&failing_seed)?),
            None if squall_system::files::was_interrupted() => {
                return Err(Trouble::Failed("interrupted before the test was over".into()));
            }
            None => None,
        };
        Ok(Conclusion {
            parts: outcomes,
            failure,
            missed: self.missed(&seen)?,
            warnings: self.warnings(&seen)?,
        })
    }

    /// The parts that the user has asked for: one, or all.
    fn wanted_parts(&self) -> impl Iterator<Item = Part> {
        PARTS.into_iter().filter(|part| self.request.part.is_none_or(|wanted| wanted == *part))
    }

    /// Those of them that can be tested.
    fn testable_parts(&self) -> impl Iterator<Item = Part> {
        self.wanted_parts().filter(|part| self.obstacle(*part).is_none())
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

    /// The real time that all hunts together may take; `None` if only the user's seeds limit them.
    fn time_limit(&self) -> Option<Duration> {
        let has_seeds = self.request.seed.is_some() || self.request.seeds.is_some();
        if has_seeds { self.request.time } else { Some(self.request.time.unwrap_or(USUAL_TIME)) }
    }

    /// When the time of a testable part is over, if it begins now.
    fn end_of_part(&self, part: Part, end_of_test: Instant) -> Instant {
        // This part and the later ones share the time that is left. So if an earlier part has taken more than
        // its share, each of them gets less.
        let time_left = end_of_test.saturating_duration_since(now());
        let shares_left: u32 = self.testable_parts().filter(|other| *other >= part).map(share_of_time).sum();
        now() + time_left / shares_left * share_of_time(part)
    }

    /// The hunt in a part, which begins now.
    fn hunt(&self, part: Part, end_of_test: Option<Instant>) -> Hunt {
        let seeds = match self.request.seed {
            Some(seed) => Some(seed..seed.saturating_add(1)),
            None => self.request.seeds.clone(),
        };
        let until = end_of_test.map(|end| self.end_of_part(part, end));
        Hunt { part, year: self.solution.year, seeds, until, threads: self.request.threads }
    }

    /// The drills and storms of a part, each with the solution in its harness.
    fn trials(&self, part: Part) -> Result<Trials, Trouble> {
        Ok(Trials {
            part,
            storms: Storms::new(part, self.survey.software(part, Harness::STORM)?),
            drilled: self.survey.software(part, Harness::DRILL)?,
            is_strict: self.request.strict,
        })
    }

    /// Prints the end of the report, as text or as JSON, with the answer about the course.
    fn report(&self, conclusion: &mut Conclusion) -> Result<(), Trouble> {
        // The course's tests take a while, in which the user can already read of the failure.
        let mut text = self.text();
        conclusion.write(&mut text);
        self.print_unless_json(&text)?;

        if let Some((problem, _)) = &mut conclusion.failure {
            self.ask_course(problem)?;
        }
        if self.request.json {
            self.terminal.print_json(&conclusion.json());
        }
        Ok(())
    }

    /// Prints a piece of the report, unless the JSON document has it.
    fn print_unless_json(&self, text: &Text) -> Result<(), Trouble> {
        if self.request.json { Ok(()) } else { self.terminal.print(&text.lines) }
    }

    /// An empty text as wide as the terminal.
    fn text(&self) -> Text {
        Text::new(self.terminal.width())
    }
}
