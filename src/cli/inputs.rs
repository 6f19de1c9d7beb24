//! Reads the input files of a command, and prints their errors and warnings.

use super::implementation::Whose;
use super::options::Drawing;
use super::{Failure, Output};
use crate::run::catalogue::built_in;
use crate::run::catalogue::names::{ANY, Unread, called, unknown, with_ending};
use crate::run::catalogue::patterns::paths_for;
use squall_campaign::{MixedIn, name_after_profile};
use squall_core::plan::{Implementation, Plan, Profile};
use squall_fuzzer::{Hunt, Strategy, allow_for_timers};
use squall_language::scenario::vocabulary::Language;
use squall_language::scenario::{self, Errors, Meant, Warning};
use squall_render::batch::{NotRun, lacking};
use squall_render::ci::Invalid;
use squall_report::Report;
use squall_runner::is_standard_input;
use std::cell::RefCell;
use std::collections::BTreeSet;
use std::io::ErrorKind;
use std::num::NonZeroU64;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Once};

pub(super) use crate::run::scenario_runs::Scenario;

/// The scenarios that a command names.
#[derive(Debug, Default)]
pub(super) struct Inputs {
    pub(super) scenarios: Vec<Scenario>,
    /// Those that the implementation can't express.
    pub(super) not_run: Vec<NotRun>,
    pub(super) invalid: Vec<Invalid>,
}

impl Scenario {
    /// Reads a scenario for the given implementation, or its own. Prints warnings to standard error.
    pub(super) fn read(
        path: &Path,
        implementation: Option<Implementation>,
        output: &Output,
    ) -> Result<Self, Failure> {
        let read = |text: &str| {
            let (plan, warnings) = scenario::read_for(text, implementation)?;
            let warnings = worth_showing(&plan, warnings);
            Ok((plan, warnings))
        };
        let (mut plan, _) = understand(path, &[Language::Scenario], output, read)?;
        allow_for_timers(&mut plan);
        let implementation = plan.cluster.implementation;
        if let (Some(found), Some(package)) = (&plan.found, implementation.guest_package())
            && let Some((_, then)) = found.version.split_once(" with ")
            && !package.starts_with(then)
        {
            output.diagnose(&format!(
                "note: {} was found with {then}\n      and runs with {package}",
                path.display()
            ));
        }
        Ok(Self::new(path.to_owned(), plan, Vec::new()))
    }

    /// Reads scenarios for the given implementation, or their own, and prints all errors. Invalid inputs are
    /// an error, unless `tolerates_invalid`.
    pub(super) fn read_all(
        files: &[PathBuf],
        implementation: Option<Implementation>,
        tolerates_invalid: bool,
        output: &Output,
    ) -> Result<Inputs, Failure> {
        let (mut inputs, mut failures, mut seen) = (Inputs::default(), Vec::new(), BTreeSet::new());
        for name in files {
            let paths = paths_for(name, |path| language_of(path, output) == Language::Scenario);
            let paths = paths.map_err(Failure::bad_input).unwrap_or_else(|failure| {
                inputs.invalid.push(failure.of_input(name));
                failures.push(failure);
                Vec::new()
            });
            for path in paths {
                let is_new = seen.insert(std::fs::canonicalize(&path).unwrap_or_else(|_| path.clone()));
                match if is_new { Self::read(&path, implementation, output) } else { Err(named_twice(&path)) }
                {
                    Ok(scenario) => inputs.scenarios.push(scenario),
                    Err(failure) => {
                        match implementation.filter(|_| is_new).and_then(|it| not_run(&path, it, output)) {
                            Some(not_run) => inputs.not_run.push(not_run),
                            None => inputs.invalid.push(failure.of_input(&path)),
                        }
                        failures.push(failure);
                    }
                }
            }
        }
        // The report lists what can't be expressed.
        if inputs.invalid.is_empty() && !inputs.scenarios.is_empty() {
            return Ok(inputs);
        }
        let last = failures.pop_if(|_| !inputs.invalid.is_empty() && !tolerates_invalid);
        for failure in &failures {
            output.error(failure);
        }
        last.map_or(Ok(inputs), Err)
    }

    /// Says so if another version found this scenario, and its whole run has another digest here.
    pub(super) fn note_other_run(&self, report: &Report, output: &Output) {
        let Some(found) = self.plan.found.as_ref().filter(|_| report.seed == self.plan.seed) else { return };
        let (then, now) = (found.version.split(' ').next().unwrap_or_default(), env!("CARGO_PKG_VERSION"));
        if then != now && found.digest != report.digest.value() {
            output.diagnose(&format!(
                "note: this is not the run that Squall {then} found: its digest differs\n      \
                 either {now} simulates it differently, or the file or the implementation changed"
            ));
        }
    }
}

fn named_twice(path: &Path) -> Failure {
    let help = "name each scenario once; patterns count, too";
    Failure::bad_input(format!("{} is named twice\nhelp: {help}", path.display()))
}

/// The scenario in this file, if its only fault is that this implementation can't express it.
fn not_run(path: &Path, implementation: Implementation, output: &Output) -> Option<NotRun> {
    let text = text_of(path, &[Language::Scenario], output).ok()?;
    let (mut plan, _) = scenario::read_for(&text, Some(Implementation::Squall)).ok()?;
    plan.cluster.implementation = implementation;
    let cannot_express = lacking(&plan);
    Some(NotRun { scenario: plan.name, file: path.display().to_string(), cannot_express })
}

/// The profile in this file, or of this name, with its text and with the files that it mixes in.
pub(super) fn profile(name: &str, output: &Output) -> Result<(Profile, Arc<str>, MixedIn), Failure> {
    let (path, mixed_in) = (Path::new(name), RefCell::new(MixedIn::new()));
    let fetch = |file: &str| {
        let text = mixed_into(path, output)(file)?;
        mixed_in.borrow_mut().insert(file.to_owned(), text.clone());
        Ok(text)
    };
    let (profile, text) =
        understand(path, &[Language::Profile], output, |text| scenario::read_profile_with(text, &fetch))?;
    Ok((profile, text, mixed_in.take()))
}

/// Reads a file that a profile mixes in, by its path from the profile's folder.
pub(super) fn mixed_into<'a>(
    profile: &Path,
    output: &'a Output,
) -> impl Fn(&str) -> Result<String, String> + use<'a> {
    // A profile from a pipe has no folder.
    let file = with_ending(profile);
    let folder = file.parent().filter(|_| file.is_file()).unwrap_or(Path::new("")).to_owned();
    move |path| {
        let text = output.files.text(&folder.join(path), scenario::MAX_BYTES as u64, "profile");
        text.map(|text| text.to_string()).map_err(|error| error.to_string())
    }
}

/// The warnings about a scenario, unless it is a finding: the requests of a random run are often impossible,
/// and meant to be.
fn worth_showing(plan: &Plan, warnings: Vec<Warning>) -> Vec<Warning> {
    if plan.found.is_some() { Vec::new() } else { warnings }
}

/// The scenario or profile in this file, or of this name, for the chosen implementation.
pub(super) fn either(name: &Path, whose: Whose, output: &Output) -> Result<Meant, Failure> {
    let read = |text: &str| {
        let (meant, warnings) =
            scenario::read_either_for(text, whose.implementation, &mixed_into(name, output))?;
        let warnings =
            if let Meant::Scenario(plan) = &meant { worth_showing(plan, warnings) } else { warnings };
        Ok((meant, warnings))
    };
    let (mut meant, _) = understand(name, &[Language::Scenario, Language::Profile], output, read)?;
    match &mut meant {
        Meant::Profile(profile) => whose.run_profile(profile)?,
        Meant::Scenario(plan) => allow_for_timers(plan),
    }
    Ok(meant)
}

/// Whether a name that may stand for a scenario stands for a profile.
pub(super) fn is_profile(name: &Path, output: &Output) -> bool {
    let text = written_text(name, &[Language::Scenario], output);
    text.is_ok_and(|text| scenario::language(&text) == Some(Language::Profile))
}

/// The run that a seed selects: that of a scenario, or the one that it draws from a profile. `events`
/// limits the earlier runs from which a guided run learns.
pub(super) fn one_run(
    name: &Path,
    seed: Option<u64>,
    whose: Whose,
    drawing: Drawing,
    events: Option<NonZeroU64>,
    output: &Output,
) -> Result<Plan, Failure> {
    match (either(name, whose, output)?, seed) {
        (Meant::Scenario(_), _) if drawing.is_given() => Err(Failure::bad_input(format!(
            "{} is a scenario, but --learn and --recover-within choose a run of a profile\n\
             help: leave them out",
            name.display()
        ))),
        (Meant::Scenario(plan), seed) => Ok(Plan { seed: seed.unwrap_or(plan.seed), ..*plan }),
        (Meant::Profile(profile), Some(seed)) => {
            let mut hunt = Hunt::new(&profile, Strategy::Mixed);
            hunt.recover_within = drawing.recover_within.or(hunt.recover_within);
            if drawing.learn {
                hunt.strategy = Strategy::Learning;
                hunt.series = drawing.series.unwrap_or(hunt.series);
            }
            hunt.events = events.filter(|_| hunt.is_guided(seed));

            let mut plan = hunt.hunter().plan(seed);
            name_after_profile(&mut plan, &profile.name, seed);
            plan.passes_untested = true;
            Ok(plan)
        }
        (Meant::Profile(_), None) => Err(Failure::bad_input(format!(
            "{} is a profile: each seed gives another run\n\
             help: choose a run with `--seed N`; `squall fuzz` finds seeds that fail",
            name.display()
        ))),
    }
}

/// Reads a file in one of these languages with `read`. Prints warnings to standard error.
pub(super) fn understand<T>(
    path: &Path,
    wanted: &[Language],
    output: &Output,
    read: impl Fn(&str) -> Result<(T, Vec<Warning>), Errors>,
) -> Result<(T, Arc<str>), Failure> {
    let name = path.display().to_string();
    let bad = |text: String| {
        output.annotations.bad_file(&name, &text);
        Failure::bad_input(text)
    };
    let text = text_of(path, wanted, output).map_err(|error| bad(error.to_string()))?;
    let (meant, warnings) = read(&text).map_err(|errors| output.reject(&name, &text, &errors))?;
    warnings.iter().for_each(|warning| output.warn(&name, &text, warning));
    Ok((meant, text))
}

/// The text of a file, or of the shipped file of this name, with the values of `--set`.
pub(super) fn text_of(path: &Path, wanted: &[Language], output: &Output) -> Result<Arc<str>, Unread> {
    let text = written_text(path, wanted, output)?;
    Ok(output.set.applied_to(&text, path)?.map_or(text, Arc::from))
}

/// The same as it is written.
pub(super) fn written_text(path: &Path, wanted: &[Language], output: &Output) -> Result<Arc<str>, Unread> {
    if let Some(shipped) = called(path, wanted)? {
        if built_in::inside(path).is_some() {
            // A command in the wrong folder must not seem to have run the user's files.
            static NOTED: Once = Once::new();
            let note = "note: no folder `scenarios` is here; using the one that comes with Squall";
            NOTED.call_once(|| output.diagnose(&note));
        }
        return Ok(shipped.text.into());
    }
    let path = &with_ending(path);
    let text = output.files.text(path, scenario::MAX_BYTES as u64, "scenario");
    let is_missing =
        || !is_standard_input(path) && path.metadata().is_err_and(|it| it.kind() == ErrorKind::NotFound);
    text.map_err(|error| {
        if is_missing() { unknown(path, wanted) } else { Unread { message: error.to_string(), help: None } }
    })
}

/// The language of a file, judged by its folder, or by its text.
pub(super) fn language_of(path: &Path, output: &Output) -> Language {
    let stands_in = |name: &str| path.parent().is_some_and(|folder| folder.ends_with(name));
    let by_text = || scenario::language(&written_text(path, &ANY, output).ok()?);
    match called(path, &ANY) {
        Ok(Some(shipped)) => shipped.language,
        _ if stands_in("profiles") => Language::Profile,
        _ if stands_in("studies") => Language::Study,
        _ => by_text().unwrap_or(Language::Scenario),
    }
}

/// Reads the scenario that a study names: by its path relative to the study, or by the name of a shipped one.
pub(super) fn beside<'a>(
    study: &Path,
    output: &'a Output,
) -> impl Fn(&str) -> Result<String, String> + use<'a> {
    // A study from a pipe has no folder.
    let folder = study.parent().filter(|_| study.is_file()).unwrap_or(Path::new("")).to_owned();
    move |path| {
        let file = folder.join(path);
        let is_own = built_in::inside(Path::new(path)).is_some() && built_in::is_hidden_in(&folder);
        let name = if file.exists() || is_own {
            file
        } else {
            called(Path::new(path), &[Language::Scenario])
                .map_err(|it| it.to_string())?
                .map_or(file, |_| path.into())
        };
        text_of(&name, &[Language::Scenario], output)
            .map(|text| text.to_string())
            .map_err(|it| it.to_string())
    }
}
