//! `squall fuzz SCENARIO`: draws faults for the user's own cluster.

use super::forecast::how_to_shorten;
use super::table::{Report, withdraw_outputs};
use super::table_runs::TableRuns;
use super::{Arguments, SEEDS_LEFT};
use crate::cli::inputs::{Scenario, text_of, written_text};
use crate::cli::{Failure, Output, Status, junit};
use crate::fuzz::failure_modes::{TableBaseline, TableReport, follow_up};
use squall_campaign::Header;
use squall_core::time::Duration;
use squall_experiment::Runner;
use squall_failure_modes::{ClusterUnderTest, Revision, not_tested, usual_runs};
use squall_judges::{RunVerdict, arguments_for, note_edited};
use squall_language::scenario::vocabulary::Language;
use squall_language::scenario::{language, read_profile, runs_in_memory, with_datagrams};
use squall_render::page::Detail;
use squall_system::files::kinds::Kind;
use squall_system::files::uses::refuse_unwritable;
use squall_system::files::{self};
use std::path::Path;

/// Whether a text is a scenario. In case of doubt it is a profile.
pub(in crate::cli) fn is_scenario(text: &str) -> bool {
    language(text) == Some(Language::Scenario) && read_profile(text).is_err()
}

/// Whether the command names a scenario, and not a profile or nothing.
pub(super) fn is_named(name: &str, output: &Output) -> bool {
    let text = |wanted| written_text(Path::new(name), &[wanted], output).ok();
    text(Language::Profile).or_else(|| text(Language::Scenario)).is_some_and(|text| is_scenario(&text))
}

/// Runs a file that names no transport without TCP, if its baseline has none. An upgrade is then no
/// regression.
fn keep_datagrams(
    under_test: &mut ClusterUnderTest,
    baseline: Option<&TableBaseline>,
    file: &str,
    output: &Output,
) {
    if !baseline.is_some_and(TableBaseline::lacks_tcp) {
        return;
    }
    let implementation = under_test.plan.cluster.implementation;
    let Some(variant) =
        with_datagrams(&under_test.text).and_then(|text| under_test.variant(&text, implementation))
    else {
        return;
    };

    *under_test = variant;
    note_edited(file.into(), arguments_for(file) + " --set network.transport=Datagrams");
    output.diagnose(
        &"note: the baseline has no TCP, so these runs have none. To test TCP, save the baseline again",
    );
}

pub(super) fn fuzz(arguments: &Arguments, output: &Output) -> Result<Status, Failure> {
    let (file, junit) = (&arguments.profile, arguments.junit.as_deref());
    refuse_unfit_options(arguments)?;

    let refuse = |failure| junit::refuse_input("squall fuzz", file, failure, junit, output);
    let mut scenario =
        Scenario::read(Path::new(file), arguments.whose.implementation, output).map_err(refuse)?;
    scenario.plan.events = arguments.events;
    let text = text_of(Path::new(file), &[Language::Scenario], output).map_err(Failure::bad_input)?;
    let mut under_test = ClusterUnderTest::new(&scenario.plan, &text, arguments.recover_within);
    under_test.only.clone_from(&arguments.only);
    under_test.may_lack_rows = arguments.is_shard();
    refuse_untestable(&under_test, file).map_err(refuse)?;
    let seeds = arguments.chosen_seeds(under_test.seeds_for_all())?;

    let baseline = arguments.gate.baseline(&under_test, file, output).map_err(refuse)?;
    keep_datagrams(&mut under_test, baseline.as_ref(), file, output);
    let text = under_test.text.as_str();

    // A shard has only a part of the table, so it leaves the files and the remedies to `squall merge`.
    let folder = (!arguments.is_shard()).then(|| arguments.out.join(scenario.report_name()));
    refuse_unwritable("--out", folder.as_ref().unwrap_or(&arguments.out))?;
    arguments.gate.register_outputs(folder.as_deref(), output)?;
    junit::refuse_unwritable(junit)?;
    junit.iter().try_for_each(|file| output.files.writes("--junit", file, Kind::Junit))?;

    let mut header = Header::new(&scenario.plan.name, file, text, &seeds, false, arguments.events);
    header.implementation = arguments.whose.implementation.map(|named| named.name().to_owned());
    header.made_with(scenario.plan.cluster.implementation);
    header.recover_within = arguments.recover_within;
    header.table_revision = Some(Revision::CURRENT);
    let (results, _) = arguments.results(&header, &seeds, output)?;
    let written = written_text(Path::new(file), &[Language::Scenario], output).map_err(Failure::bad_input)?;
    folder.as_deref().map_or(Ok(()), files::create_folder)?;
    output.files.lock()?;
    withdraw_outputs(folder.as_deref(), &written, output)?;

    files::report_when_interrupted();
    let runner = Runner::new(arguments.jobs.threads(), !arguments.quiet)
        .with_time_limit(arguments.time.map(Duration::nanos));
    let mut runs = TableRuns::new(&under_test, results, &runner, arguments, output);
    let (mut table, pace) = runs.run(&seeds)?;
    let (lacks_time, has_enough_failures) = (runs.lacks_time(), runs.has_enough_failures());
    follow_up(&mut table, &under_test, &runner);
    let has_seeds_left = arguments.is_shard() && (table.runs.len() as u64) < seeds.count();

    if baseline.as_ref().is_some_and(|baseline| baseline.needs_runs_for(&under_test)) {
        let note = pace.note("the comparison", usual_runs(&under_test), &how_to_shorten(&under_test));
        note.iter().for_each(|note| output.diagnose(note));
    }
    let mut answer = TableReport::new(&under_test, table, &arguments.gate.accept, baseline.as_ref(), &runner);

    answer.text_without_set = (*written != *text).then(|| written.to_string());

    let mut status = Status::Held;
    if has_seeds_left {
        answer.incomplete = Some(SEEDS_LEFT);
    } else if files::was_interrupted() {
        answer.stop_early("interrupted");
        status = Status::Failed;
    } else if lacks_time {
        answer.run_out_of_time();
    } else if has_enough_failures && answer.verdict == RunVerdict::Pass {
        // The failures that ended the runs are excused, so they say nothing about the runs that were not
        // made.
        answer.verdict = RunVerdict::Vacuous;
        answer.incomplete = Some("stopped by --max-failures");
    }
    let troubles = Vec::from_iter(arguments.gate.save_baseline(&mut answer));
    let status = if has_seeds_left { Status::Failed } else { Status::from(answer.verdict).worst(status) };

    let report = Report {
        folder: folder.as_deref(),
        form: arguments.printed.form,
        detail: Detail::of_flags(arguments.quiet, arguments.full),
        trials: if arguments.is_shard() { Some(0) } else { arguments.gate.trials },
        runner: Some(&runner),
        pace,
    };
    let troubles =
        report.give(&mut answer, status, troubles, |answer| tell_ci(answer, arguments, output), output);
    Ok(output.settle(status, &troubles))
}

/// Reports the table to CI. Returns errors.
fn tell_ci(answer: &TableReport<'_>, arguments: &Arguments, output: &Output) -> Vec<anyhow::Error> {
    let (file, annotations) = (&arguments.profile, &output.annotations);
    let mut troubles = Vec::from_iter(annotations.page(&answer.blocks()).err());
    let cases = answer.cases(file);
    cases.annotate(annotations);
    let title = format!("squall fuzz {file}");
    troubles.extend(cases.end(&title, &answer.statement(), arguments.junit.as_deref(), annotations));
    troubles
}

pub(super) fn refuse_unfit_options(arguments: &Arguments) -> Result<(), Failure> {
    let file = &arguments.profile;
    if arguments.learn || arguments.coverage || arguments.until_covered {
        return Err(Failure::bad_input(format!(
            "{file} is a scenario, but --learn, --coverage and --until-covered need a profile\nhelp: leave them out"
        )));
    }
    if let Some(option) = arguments.gate.option_for_baseline().filter(|_| arguments.is_shard()) {
        return Err(Failure::bad_input(format!(
            "a shard has only a part of the table\nhelp: give {option} to `squall merge` instead"
        )));
    }
    Ok(())
}

/// Fails if the cluster's runs are too large, or if it can't have a row that is asked for.
pub(super) fn refuse_untestable(under_test: &ClusterUnderTest, file: &str) -> Result<(), Failure> {
    if runs_in_memory(&under_test.plan) == 0 {
        return Err(Failure::bad_input(format!(
            "{file} can't be fuzzed: its runs would exceed the limit on memory\n\
             note: they last {}, to outlast your timers and the limits in `expect`\n\
             help: shorten these, or ask for fewer operations or smaller values",
            under_test.plan.duration
        )));
    }

    let Some(row) = under_test.only.iter().find(|row| !under_test.can_test(**row)) else { return Ok(()) };
    let lacking = not_tested(under_test, &[]).into_iter().find(|one| one.name == row.name());
    let (needs, help) = match lacking {
        Some(lacking) => {
            (lacking.needs, "give the scenario what it needs, or leave the failure mode out of --only")
        }
        None => ("a weak layout".into(), "leave it out of --only"),
    };
    Err(Failure::bad_input(format!(
        "{file} can't be tested for the failure mode {row}, which needs {needs}\nhelp: {help}"
    )))
}
