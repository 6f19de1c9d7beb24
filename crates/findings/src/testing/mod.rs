//! Scenarios and random runs as tests of a crate, for Squall's Raft or your own implementation.

mod gate;

use crate::shrink::attempt::Finding;
use crate::shrink::search::{Shrink, Shrunk};
use crate::shrink::{attempt, attempts_like, shrunk};
use gate::{Files, Gate};
use squall_core::collections::SharedSort;
use squall_core::plan::{Implementation, Plan, Profile};
use squall_core::property::Property;
use squall_core::time;
use squall_fuzzer::{Drawn, Hunt, Hunter, RandomRun, Strategy, Unjudged, allow_for_timers, preface};
use squall_judges::{Assessment, Ending, Evidence, RunVerdict, shell_word};
use squall_language::adapters;
use squall_language::adapters::{RESTARTS, SharedSoftware};
use squall_language::scenario::vocabulary::Language;
use squall_language::scenario::{self, Meant};
use squall_report::{Inquiries, Report};
use squall_runner::{Failure, JudgedRun, Run, slug_of};
use std::io::Write;
use std::ops::{ControlFlow, Range};
use std::path::{Path, PathBuf};
use std::time::Duration;
use std::{fmt, fs, io};

/// The folder for findings of `fuzz`, relative to the working directory, which is the package's folder in a
/// test.
const FOLDER: &str = "target/squall/testing";

/// Maximum number of runs while shrinking; takes a few seconds.
const MOST_RUNS: u64 = 20_000;

/// The time between two lines about the progress of a hunt.
const PROGRESS_EVERY: Duration = Duration::from_secs(30);

/// Learned runs that pass are repeated if their seed is a multiple of this, or if they are the first of a
/// call.
const LEARNED_REPEATED: u64 = 250;

/// The note in a finding of software that was handed in, which its file can't name.
const RUNS_WITH_OWN_SOFTWARE: &str =
    "// Run it from your tests: the program `squall` would run its own Raft.\n";

/// The note in a finding that has passed when it was repeated.
const FAILS_SOMETIMES: &str = "\
// It fails only sometimes, so it was not shrunk. Look for a rule or a state that depends on something
// outside the run: a clock, a global variable or the order of a hash map.
";

/// Runs scenarios and random runs with one implementation.
///
/// ```no_run
/// # use squall_findings as squall;
/// use squall::testing::Storm;
///
/// // In a `#[test]` each:
/// Storm::squall().scenarios("scenarios");
/// Storm::squall().fuzz("default", 0..100);
/// Storm::squall().baseline("tests/known.json").fuzz("default", 0..2000);
/// ```
///
/// Failed runs are repeated, and so are some that pass: software that is not deterministic fails too, because
/// its failures can't be reproduced.
///
/// A failed test panics with the verdict, its evidence and the command that runs it again. The environment
/// variable `SQUALL_SEEDS=17..18` replaces the seeds of all random runs; `fuzz` does not shrink a single seed
/// again.
#[derive(Clone, Copy)]
pub struct Storm {
    software: Option<SharedSoftware>,
    strategy: Strategy,
    jobs: usize,
    budget: Duration,
    shrinking_budget: Duration,
    recover_within: Option<Duration>,
    baseline: Files,
}

/// A random run that failed, with the smallest scenario that fails in the same way.
#[derive(Clone, Debug)]
pub struct Found {
    /// The profile of the run.
    pub profile: String,
    /// The seed of the run.
    pub seed: u64,
    /// The failure of the smallest scenario, which is of the same kind as that of the run.
    pub failure: Failure,
    /// The smallest scenario. [`Run`] replays it with the same software.
    pub plan: Plan,
    /// The smallest scenario as a file, with the story of the failure.
    pub text: String,
}

impl Storm {
    /// Nodes run the implementation that a scenario names, or else Squall's Raft.
    pub const fn squall() -> Self {
        Self {
            software: None,
            strategy: Strategy::Mixed,
            jobs: 0,
            budget: Duration::MAX,
            shrinking_budget: Duration::MAX,
            recover_within: None,
            baseline: Files::NONE,
        }
    }

    /// Nodes run this implementation, whatever a scenario names.
    pub const fn over(software: SharedSoftware) -> Self {
        Self { software: Some(software), ..Self::squall() }
    }

    /// Guides all random runs, and not only the profile's share of them, like `squall fuzz --learn`.
    #[must_use]
    pub const fn learning(self) -> Self {
        Self { strategy: Strategy::Learning, ..self }
    }

    /// Goes on past the findings in this file, like `squall fuzz --baseline`, and lists them. Only a new
    /// finding fails the test.
    #[must_use]
    pub const fn baseline(self, file: &'static str) -> Self {
        Self { baseline: Files { read: Some(file), ..self.baseline }, ..self }
    }

    /// Runs all seeds, and saves their findings to this file as known, like `squall fuzz --save-baseline`.
    /// With a [`baseline`](Self::baseline), it is saved only if no finding is new.
    #[must_use]
    pub const fn save_baseline(self, file: &'static str) -> Self {
        Self { baseline: Files { saved: Some(file), ..self.baseline }, ..self }
    }

    /// Makes this many random runs at a time. The default, 0, is one for each core.
    #[must_use]
    pub const fn jobs(self, jobs: usize) -> Self {
        Self { jobs, ..self }
    }

    /// Ends a hunt after this much real time, even if seeds are left. Shrinking a failure takes extra time.
    #[must_use]
    pub const fn within(self, budget: Duration) -> Self {
        Self { budget, ..self }
    }

    /// Ends the shrinking of a failure after this much real time, with the smallest scenario up to then. By
    /// default only the number of runs is limited, so that the result does not depend on the machine.
    #[must_use]
    pub const fn shrink_within(self, budget: Duration) -> Self {
        Self { shrinking_budget: budget, ..self }
    }

    /// Sets the time within which random runs owe a leader once their faults are over, like
    /// `squall fuzz --recover-within`. By default it is the profile's, or follows from the software's
    /// timeouts and is at least two minutes.
    ///
    /// # Panics
    /// If the time is zero.
    #[must_use]
    pub const fn recover_within(self, bound: Duration) -> Self {
        assert!(!bound.is_zero(), "no cluster recovers in no time; write a longer one");
        Self { recover_within: Some(bound), ..self }
    }

    /// Runs a scenario, or all in a folder and its subfolders, each with its own seed. With an implementation
    /// of your own each runs twice. Profiles and studies are ignored.
    ///
    /// # Panics
    /// If a scenario fails, can't be read or asks for what the software lacks, if a second run differs, or if
    /// there is no scenario.
    pub fn scenarios(&self, files: impl AsRef<Path>) {
        let files = files.as_ref();
        let all = scenarios_in(files, self.implementation());
        assert!(!all.is_empty(), "{} has no scenario", files.display());
        let (mut failed, mut unjudged) = (Vec::new(), Vec::new());
        for (number, (path, plan)) in (0..).zip(&all) {
            if let Some((switch, why)) = self.software.and_then(|own| adapters::lacked(plan, own).pop()) {
                failed.push(format!(
                    "{} asks for `{switch}`, which the software lacks: {why}\n",
                    path.display()
                ));
                continue;
            }
            let is_repeated = self.software.is_some() || squall_runner::is_repeated(number, plan.seed);
            let (run, assessed) = checked_run(plan, is_repeated);
            let report = run.report_from(assessed, Inquiries::default());
            unjudged.extend(report.liveness_not_judged().map(|why| (path, why)));
            if report.failed() {
                let again = match self.software {
                    None => {
                        format!("squall run {} --seed {}", shell_word(&path.to_string_lossy()), plan.seed)
                    }
                    Some(_) => replay(None),
                };
                failed.push(format!("{}replay: {again}\n", describe_failure(path, plan, &report)));
            }
        }
        self.warn_of_hidden_rules(&files.display().to_string());
        if let Some((first, why)) = unjudged.first() {
            let more =
                if unjudged.len() > 1 { format!(" and {} more", unjudged.len() - 1) } else { String::new() };
            warn(&format!("{}{more}: liveness not judged: {why}", first.display()));
        }
        assert!(
            failed.is_empty(),
            "{} of {} scenarios failed\n\n{}",
            failed.len(),
            all.len(),
            failed.join("\n")
        );
    }

    /// Makes random runs until one fails. `profile` is the name of a profile that comes with Squall, or a
    /// file.
    ///
    /// # Panics
    /// If a run fails, with the smallest scenario that fails in the same way. That is also written to a file
    /// in `target/squall/testing`. Also panics like [`hunt`](Self::hunt).
    pub fn fuzz(&self, profile: &str, seeds: Range<u64>) {
        if let Some((seed, plan, assessment)) = self.first_failure(profile, seeds) {
            let preface = preface(&assessment).map_or(String::new(), |preface| preface + "\n");
            if chosen_seeds() == Some(seed..seed + 1) {
                let (run, mut again) = checked_run(&plan, false);
                squall_runner::keep_own_violation(assessment, &mut again);
                let again = run.report_from(again, Inquiries::default());
                let story = describe_failure(Path::new(profile), &plan, &again);
                panic!("{preface}{story}replay: {}", replay(Some(seed)));
            }
            let found = self.found(profile, seed, plan, assessment);
            let kept = match found.keep(Path::new(FOLDER)) {
                Ok(path) => format!("kept in: {}", path.display()),
                Err(error) => format!("not kept: {error}"),
            };
            panic!("{preface}{found}\n{kept}\nreplay: {}", replay(Some(found.seed)));
        }
    }

    /// Makes random runs until one fails, and returns the smallest scenario that fails in the same way.
    /// `None` if all pass.
    ///
    /// # Panics
    /// If the profile does not exist, if no run had a leader or served a client, or if a repeated run
    /// differed.
    pub fn hunt(&self, profile: &str, seeds: Range<u64>) -> Option<Found> {
        self.first_failure(profile, seeds)
            .map(|(seed, plan, assessment)| self.found(profile, seed, plan, assessment))
    }

    /// The seed, plan and assessment of the first random run that fails by no known finding.
    fn first_failure(&self, profile: &str, seeds: Range<u64>) -> Option<(u64, Plan, Assessment)> {
        let (mut ranges, text) = read_profile(profile);
        ranges.implementation = self.implementation().unwrap_or(ranges.implementation);
        let nanos = |bound: Duration| u64::try_from(bound.as_nanos()).unwrap_or(u64::MAX);
        let recover_within =
            self.recover_within.map(|it| time::Duration::from_nanos(nanos(it))).or(ranges.recover_within);
        let hunt = Hunt { recover_within, ..Hunt::new(&ranges, self.strategy) };
        hunt.note_on_timers().iter().for_each(|note| eprintln!("{profile}: {note}"));

        // Whoever replays a seed wants to see its failure, and no baseline of that seed alone.
        let is_replay = chosen_seeds().is_some_and(|seeds| seeds.end.saturating_sub(seeds.start) == 1);
        let mut gate = Gate::new(hunt, &text, if is_replay { Files::NONE } else { self.baseline });
        let failing = self.search(hunt, profile, chosen_seeds().unwrap_or(seeds), &mut gate);

        let surged = gate.list_known();
        let Some((seed, run)) = failing.or_else(|| surged.map(|seed| (seed, hunt.hunter().run(seed)))) else {
            gate.save(self.threads());
            return None;
        };
        if let Some(difference) = &run.assessment.nondeterminism {
            panic!(
                "seed {seed} of {profile} is not deterministic: {difference}\nreplay: {}",
                replay(Some(seed))
            );
        }

        // That is no finding: there is nothing to shrink or to keep.
        if let (Ending::Unsupported(what), None) = (&run.assessment.ending, run.assessment.first_violation())
        {
            panic!("seed {seed} of {profile} has no verdict. {what}\nreplay: {}", replay(Some(seed)));
        }
        Some((seed, run.plan, run.assessment))
    }

    /// Makes runs until the gate stops one, or seeds or time are used up. Says what a pass has not shown.
    #[expect(clippy::disallowed_methods, reason = "the clock decides only how many runs are made")]
    fn search(
        &self,
        hunt: Hunt<'_>,
        profile: &str,
        seeds: Range<u64>,
        gate: &mut Gate<'_>,
    ) -> Option<(u64, RandomRun)> {
        let (began, mut runs, mut next_line) = (std::time::Instant::now(), 0_u64, PROGRESS_EVERY);
        let (mut failing, mut telling, mut empty) = (None, 0, None);
        let (mut leaders, mut progress) = (0, 0);
        let mut reached = std::collections::BTreeSet::new();

        let work = |hunter: &mut Hunter<'_>, seed: u64| {
            let mut run = hunter.run(seed);
            if run.unjudged.contains(&Unjudged::Load) {
                eprintln!("{profile}: seed {seed}: not checked: {}", Unjudged::Load.name());
            }
            run.assessment = self.repeat(run.assessment, &run.plan, seed - seeds.start, seed);
            (seed, run)
        };
        let all = (seeds.end.saturating_sub(seeds.start), |number| seeds.start + number);
        hunt.for_seeds(self.threads(), all, work, |(seed, run)| {
            let RandomRun { plan, assessment, effects, .. } = &run;
            let lacking = assessment.reason().filter(|_| assessment.verdict == RunVerdict::Vacuous);
            let drawn = Drawn::of(plan);
            leaders += u64::from(drawn.contains(&Drawn::OwesLeader));
            progress += u64::from(drawn.contains(&Drawn::OwesProgress));
            reached.extend(effects.iter().copied());
            telling += u64::from(lacking.is_none());
            empty = empty.take().or(lacking.map(|reason| reason + &notes(&assessment.mistakes)));
            runs += 1;

            let spent = began.elapsed();
            if spent >= next_line.min(self.budget) {
                eprintln!("{profile}: {runs} runs in {spent:.0?}");
                next_line = spent + PROGRESS_EVERY;
            }
            failing = gate.stops(seed, plan, assessment).then_some((seed, run));
            if failing.is_some() || spent >= self.budget {
                ControlFlow::Break(())
            } else {
                ControlFlow::Continue(())
            }
        });

        if let (0, Some(lacking)) = (telling, empty) {
            panic!("no run of {profile} showed anything: {lacking}\nreplay: {}", replay(Some(seeds.start)));
        }
        if failing.is_none() && runs > 0 {
            eprintln!("{profile}: of {runs} runs {leaders} had to elect a leader, {progress} to commit");
            hunt.unjudged(seeds.start, leaders, progress)
                .iter()
                .for_each(|it| warn(&format!("{profile}: {it}")));
            self.warn_of_hidden_rules(profile);
            let untested = hunt.untested(&reached);
            if !untested.is_empty() {
                warn(&format!(
                    "{profile}: not tested, since they took effect in no run: {}",
                    untested.join(", ")
                ));
            }
        }
        failing
    }

    /// Names the rules that no run can judge, so that a pass does not seem to cover them.
    fn warn_of_hidden_rules(&self, subject: &str) {
        let Some(software) = self.software else { return };
        let hidden = Property::ALL.into_iter().filter(|rule| software.hidden().hides(*rule));
        let mut names: Vec<&str> = hidden.map(Property::name).collect();
        names.extend(software.lacks().iter().map(|(name, _)| *name).filter(|name| *name == RESTARTS));
        if !names.is_empty() {
            warn(&format!("{subject}: not tested, since the adapter leaves them out: {}", names.join(", ")));
        }
    }

    fn threads(&self) -> usize {
        let cores = std::thread::available_parallelism().map_or(1, std::num::NonZeroUsize::get);
        if self.jobs == 0 { cores } else { self.jobs }
    }

    /// Repeats a random run that failed, and some that passed. `number` is its place in the hunt.
    fn repeat(&self, assessment: Assessment, plan: &Plan, number: u64, seed: u64) -> Assessment {
        if Failure::of(&assessment).is_some() {
            return squall_runner::repeat(assessment, (true, false), &|| Run::new(plan));
        }

        let is_repeated = match self.strategy {
            Strategy::Mixed | Strategy::Blind => {
                squall_runner::is_repeated(number, seed) && !squall_runner::is_deterministic(&Run::new(plan))
            }
            Strategy::Learning => number == 0 || seed.is_multiple_of(LEARNED_REPEATED),
        };

        // A run that passes may have ended early, so two whole runs are compared. Only their difference
        // counts: a seed has to get the same verdict wherever the hunt begins.
        let whole = is_repeated.then(|| checked_run(plan, true).1);
        whole.filter(|whole| whole.nondeterminism.is_some()).unwrap_or(assessment)
    }

    /// The finding for a run that has failed with this assessment.
    fn found(&self, profile: &str, seed: u64, plan: Plan, assessment: Assessment) -> Found {
        eprintln!("{profile}: seed {seed} fails; shrinking it, which `Storm::shrink_within` can limit");
        let (smallest, assessment, evidence, note) = match self.shrink(&plan) {
            Some((smallest, Finding { assessment, evidence, .. })) => (smallest, assessment, evidence, ""),
            None => (plan.clone(), assessment, None, FAILS_SOMETIMES),
        };

        let failure = Failure::of(&assessment).expect("both runs have failed");
        let head = head(profile, &Plan { seed, ..plan }, &failure, (&assessment, evidence.as_ref()));

        // No program could load software that was handed in, so the file names none.
        let mut portable = smallest.clone();
        portable.cluster.implementation = Implementation::default();
        let whose = if self.software.is_some() { RUNS_WITH_OWN_SOFTWARE } else { "" };
        let text = head + note + whose + &scenario::write(&portable);
        Found { profile: profile.to_owned(), seed, failure, plan: smallest, text }
    }

    /// The smallest plan that fails like this one, with its run; `None` if either passes when repeated.
    #[expect(clippy::disallowed_methods, reason = "the clock decides only how many runs are made")]
    fn shrink(&self, plan: &Plan) -> Option<(Plan, Finding)> {
        let began = std::time::Instant::now();
        let first = attempt::find(plan);
        let original = first.failure.clone()?;

        // A run that can't be written as a script stays as it was drawn.
        let scripted = squall_fuzzer::statable(first.script.clone()).ok().and_then(|script| {
            let failure = attempt::find(&script).failure?;
            failure.is_alike(&original).then_some((script, failure))
        });
        let Some((script, failure)) = scripted else { return Some((plan.clone(), first)) };

        let mut run = attempts_like::attempts_like(&script);
        let Shrunk { plan: smallest, is_minimal, .. } = Shrink::new(script, failure, &mut run, &mut |_| {})
            .resolved_from(plan)
            .at_most(MOST_RUNS)
            .within(Shrink::USUAL_EVENTS)
            .until(&|| began.elapsed() >= self.shrinking_budget)
            .finish();
        let last = attempt::find(&smallest);
        Some((shrunk::named(smallest, &last.failure.as_ref()?.signature, is_minimal), last))
    }

    /// The implementation that replaces those of scenarios and profiles, if any.
    fn implementation(&self) -> Option<Implementation> {
        self.software.map(adapters::hand_in)
    }
}

impl Found {
    /// Writes the scenario to a file in this folder, which is created if necessary. If another finding has
    /// its name, it gets a number.
    fn keep(&self, folder: &Path) -> io::Result<PathBuf> {
        fs::create_dir_all(folder)?;

        let base = slug_of(&self.plan.name);
        let numbered = (2..u64::MAX).map(|number| format!("{base}-{number}"));
        let names = std::iter::once(base.clone()).chain(numbered);
        let is_taken = |path: &PathBuf| fs::read(path).is_ok_and(|old| old != self.text.as_bytes());
        let mut paths = names.map(|name| folder.join(name).with_added_extension("ron"));
        let path = paths.find(|path| !is_taken(path)).expect("a folder is finite");
        fs::write(&path, &self.text)?;
        Ok(path)
    }
}

impl fmt::Display for Found {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { profile, seed, failure, text, .. } = self;
        write!(
            f,
            "seed {seed} of {profile} fails by {}. The smallest scenario found to fail that way:\n\n{text}",
            failure.signature
        )
    }
}

/// Prints a line even if the test passes: the test harness keeps back only what `eprintln!` prints.
fn warn(line: &str) {
    let _ = writeln!(io::stderr(), "{line}");
}

/// Makes a run and assesses it. If it fails, or `is_repeated`, a second run has to be the same.
fn checked_run(plan: &Plan, is_repeated: bool) -> (JudgedRun<'_>, Assessment) {
    let run = Run::new(plan).judge();
    let assessed = squall_runner::repeat(run.assess(), (is_repeated, false), &|| Run::new(plan));
    (run, assessed)
}

/// The message about a scenario that failed.
fn describe_failure(path: &Path, plan: &Plan, report: &Report) -> String {
    let (name, assessed) = (path.display().to_string(), report.assessment());
    let run = (&assessed, report.evidence.as_ref());
    let story = Failure::of(&assessed).map_or(String::new(), |failure| head(&name, plan, &failure, run));
    let reason = report.reason().map_or(String::new(), |reason| format!(": {reason}"));
    // The notes have the preface.
    let heading = 1 + usize::from(preface(&assessed).is_some());
    let story = story.lines().skip(heading).map(|line| line.trim_start_matches("//")).collect::<Vec<_>>();
    let story = report.nondeterminism.clone().unwrap_or_else(|| story.join("\n"));
    let lost = report.lost_writes.map_or(String::new(), |lost| format!("\n{lost}."));
    format!("{name}: {}{reason}{lost}{}\n{story}\n", report.verdict, notes(&report.mistakes))
}

/// The story of a failure, as a comment.
fn head(from: &str, plan: &Plan, failure: &Failure, run: (&Assessment, Option<&Evidence>)) -> String {
    let kind_name = |kind| squall_runner::kind_name_in(plan.cluster.implementation, kind).to_owned();
    shrunk::head(from, plan, &failure.signature, run, &kind_name)
}

/// The mistakes that a run shows, each on a new line.
fn notes(mistakes: &[String]) -> String {
    mistakes.iter().map(|mistake| format!("\nnote: {mistake}")).collect()
}

/// The RON files in a folder and its subfolders, sorted by name.
fn ron_files_in(folder: &Path) -> io::Result<Vec<PathBuf>> {
    let mut entries = fs::read_dir(folder)?.map(|entry| Ok(entry?.path())).collect::<io::Result<Vec<_>>>()?;
    entries.sort_shared();
    let mut files = Vec::new();
    for path in entries {
        if path.is_dir() {
            files.extend(ron_files_in(&path)?);
        } else if path.extension().is_some_and(|extension| extension == "ron") {
            files.push(path);
        }
    }
    Ok(files)
}

/// The scenarios at a path, sorted by name. They get this `implementation`, if one is given.
fn scenarios_in(files: &Path, implementation: Option<Implementation>) -> Vec<(PathBuf, Plan)> {
    let paths = if files.is_dir() {
        ron_files_in(files).unwrap_or_else(|error| panic!("{}: {error}", files.display()))
    } else {
        vec![files.to_owned()]
    };
    let read = |path: PathBuf| {
        let text = read_text(&path);

        // A finding names the software that it was found with, which only its own program can load.
        let meant = match scenario::read_either_for(&text, None, &beside(&path)) {
            Err(_) if implementation.is_some() => {
                scenario::read_either_for(&text, implementation, &beside(&path))
            }
            // The knobs of a scenario that names no software have to be those of this implementation.
            Ok((Meant::Scenario(plan), _)) if !plan.cluster.knobs.is_empty() => {
                scenario::read_either_for(&text, implementation, &beside(&path))
            }
            meant => meant,
        };
        match meant {
            Ok((Meant::Scenario(mut plan), _)) => {
                plan.cluster.implementation = implementation.unwrap_or(plan.cluster.implementation);
                allow_for_timers(&mut plan);
                Some((path, *plan))
            }
            Ok((Meant::Profile(_), _)) => None,
            // Studies are ignored.
            Err(_) if scenario::language(&text) == Some(Language::Study) => None,
            Err(errors) => panic!("{}", errors.render(&path.display().to_string(), &text, false)),
        }
    };
    paths.into_iter().filter_map(read).collect()
}

/// Reads the files that a profile mixes in.
fn beside(profile: &Path) -> impl Fn(&str) -> Result<String, String> {
    move |file| {
        let path = profile.parent().unwrap_or(profile).join(file);
        squall_runner::read_text(&path, scenario::MAX_BYTES as u64, "profile")
            .map_err(|error| error.to_string())
    }
}

fn read_text(path: &Path) -> String {
    let text = squall_runner::read_text(path, scenario::MAX_BYTES as u64, "scenario");
    text.unwrap_or_else(|error| panic!("{error}"))
}

/// Reads the profile with this name that comes with Squall, or else from this file, with its text.
fn read_profile(profile: &str) -> (Profile, String) {
    let text = match scenario::shipped::profile(profile) {
        Some(text) => text.to_owned(),
        None if Path::new(profile).exists() => read_text(Path::new(profile)),
        None => panic!("there is no profile or file {profile}"),
    };
    match scenario::read_profile_with(&text, &beside(Path::new(profile))) {
        Ok((profile, _)) => (profile, text),
        Err(errors) => panic!("{}", errors.render(profile, &text, false)),
    }
}

/// The seeds in the environment variable `SQUALL_SEEDS`.
fn chosen_seeds() -> Option<Range<u64>> {
    let asked = std::env::var_os("SQUALL_SEEDS")?;
    let range = asked.to_str().and_then(|text| {
        let (first, end) = text.split_once("..")?;
        Some(first.parse().ok()?..end.parse().ok()?)
    });
    Some(range.unwrap_or_else(|| panic!("SQUALL_SEEDS has to look like 17..18, not {}", asked.display())))
}

/// The command that runs this test again, with only this seed if one is given.
fn replay(seed: Option<u64>) -> String {
    seed.map_or(String::new(), |seed| format!("SQUALL_SEEDS={seed}..{} ", seed + 1)) + &command_of_this_test()
}

/// The command that runs the current test alone.
pub fn command_of_this_test() -> String {
    // The test harness names the thread after the test.
    let thread = std::thread::current();
    let test = thread.name().filter(|name| *name != "main");
    let package = std::env::var_os("CARGO_PKG_NAME").and_then(|name| name.into_string().ok());
    cargo_test(package.as_deref(), test)
}

/// The command that runs a test of this program. A plain `cargo test` leaves out other packages of the
/// workspace, examples and ignored tests.
fn cargo_test(package: Option<&str>, test: Option<&str>) -> String {
    let package = package.map_or(String::new(), |name| format!(" -p {name}"));
    let test =
        test.map_or(String::new(), |name| format!(" -- --include-ignored --exact {}", shell_word(name)));
    format!("cargo test{package} --tests --examples{test}")
}

#[cfg(test)]
mod tests {
    use super::*;
    use squall_core::time::Time;
    use squall_runner::Signature;

    #[test]
    fn the_replay_line_reaches_the_test_wherever_it_is() {
        assert_eq!(
            cargo_test(Some("my-raft"), Some("tests::holds")),
            "cargo test -p my-raft --tests --examples -- --include-ignored --exact tests::holds"
        );
    }

    #[test]
    fn a_finding_is_written_to_a_new_folder_and_replaces_no_other() {
        let text = r#"(format: 1, name: "gone", duration: "1s", cluster: (voters: 3))"#;
        let (plan, _) = scenario::read(text).expect("a scenario");
        let failure = Failure { signature: Signature::Livelock, at: Time::ZERO, faults: 0 };
        let found = Found { profile: "quick".into(), seed: 1, failure, plan, text: text.into() };
        let folder = tempfile::tempdir().expect("a folder");
        let kept = found.keep(&folder.path().join("target/squall/testing")).expect("kept");

        let keep = |found: &Found| found.keep(kept.parent().expect("a folder")).expect("kept");
        assert_eq!(keep(&found), kept);
        assert!(keep(&Found { text: format!("// Another.\n{text}"), ..found }).ends_with("gone-2.ron"));
        assert_eq!(std::fs::read_to_string(kept).expect("a file"), text);
    }
}
