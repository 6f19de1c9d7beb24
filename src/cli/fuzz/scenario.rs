//! `squall fuzz SCENARIO`: draws faults for the user's own cluster.

use super::Arguments;
use super::table::Report;
use crate::campaign::{Header, Sample, Seeds};
use crate::cli::inputs::{Scenario, text_of};
use crate::cli::{Failure, Output, Status, junit};
use crate::experiment::Runner;
use crate::failure_modes::{Answer, Table, condensed};
use crate::files::kinds::Kind;
use crate::files::results::{ResultsFile, ResultsReader};
use crate::files::uses::refuse_unwritable;
use crate::files::{self};
use crate::render::page::Detail;
use crate::stopwatch::Stopwatch;
use squall_core::time::Duration;
use squall_fuzzer::failure_modes::Subject;
use squall_fuzzer::runner::Progress;
use squall_judges::report::RunVerdict;
use squall_language::scenario::vocabulary::Language;
use squall_language::scenario::{language, read_profile};
use std::path::Path;

/// With `--for`, a table leaves half of the time for the work after it, but no more than this.
const MOST_TIME_AFTER_TABLE: Duration = Duration::from_secs(300);

/// Whether a text is a scenario. In case of doubt it is a profile.
pub(in crate::cli) fn is_scenario(text: &str) -> bool {
    language(text) == Some(Language::Scenario) && read_profile(text).is_err()
}

/// The text of the scenario that the command names; none if it names a profile, or nothing.
pub(super) fn named(name: &str, output: &Output) -> Option<std::sync::Arc<str>> {
    let text = |wanted| text_of(Path::new(name), &[wanted], output).ok();
    text(Language::Profile).or_else(|| text(Language::Scenario)).filter(|text| is_scenario(text))
}

pub(super) fn fuzz(text: &str, arguments: &Arguments, output: &Output) -> Result<Status, Failure> {
    let (file, junit) = (&arguments.profile, arguments.junit.as_deref());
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

    let mut scenario = Scenario::read(Path::new(file), arguments.whose.implementation, output)
        .map_err(|failure| junit::refuse_input("squall fuzz", file, failure, junit, output))?;
    scenario.plan.events = arguments.events;
    let subject = Subject::new(&scenario.plan, text, arguments.recover_within);
    let seeds = arguments.chosen_seeds(subject.seeds_for_all())?;

    let baseline = arguments
        .gate
        .baseline(&subject, file, output)
        .map_err(|failure| junit::refuse_input("squall fuzz", file, failure, junit, output))?;

    // A shard has only a part of the table, so it leaves the files and the remedies to `squall merge`.
    let folder = (!arguments.is_shard()).then(|| arguments.out.join(scenario.report_name()));
    refuse_unwritable("--out", folder.as_ref().unwrap_or(&arguments.out))?;
    arguments.gate.register_outputs(folder.as_deref(), output)?;
    junit::refuse_unwritable(junit)?;
    junit.iter().try_for_each(|file| output.files.writes("--junit", file, Kind::Junit))?;

    let mut header = Header::new(&scenario.plan.name, file, text, &seeds, false, arguments.events);
    header.implementation = arguments.whose.implementation.map(|named| named.name().to_owned());
    header.version = scenario.plan.cluster.implementation.version();
    header.recover_within = arguments.recover_within;
    let (results, _) = arguments.results(&header, &seeds, output)?;

    files::report_when_interrupted();
    let runner =
        Runner::new(arguments.jobs.threads(), !arguments.quiet).for_time(arguments.time.map(Duration::nanos));
    let mut table = run(&subject, &seeds, results, arguments)?;
    table.follow_up(&subject);
    let has_seeds_left = arguments.is_shard() && table.total.runs < seeds.count();
    let lacks_time =
        arguments.time.is_some() && table.total.runs < seeds.count().min(subject.seeds_per_round());
    let mut answer = Answer::new(&subject, table, &arguments.gate.accept, baseline.as_ref(), &runner);

    let mut status = Status::Held;
    if has_seeds_left {
        answer.incomplete = Some("the shard has seeds left");
    } else if files::was_interrupted() {
        (answer.incomplete, status) = (Some("interrupted"), Status::Failed);
    } else if lacks_time {
        answer.verdict = answer.verdict.max(RunVerdict::Vacuous);
        answer.incomplete = Some("the time did not last for each mode");
    }
    let mut troubles = Vec::from_iter(arguments.gate.save_baseline(&mut answer));
    let status = if has_seeds_left { Status::Failed } else { Status::from(answer.verdict).worst(status) };

    let report = Report {
        folder: folder.as_deref(),
        form: arguments.printed.form,
        detail: Detail::of_flags(arguments.quiet, arguments.full),
        trials: if arguments.is_shard() { Some(0) } else { arguments.gate.trials },
        runner: Some(&runner),
    };
    troubles.extend(report.give(&mut answer, status, output));
    troubles.extend(output.annotations.page(&answer.blocks()).err());
    let cases = answer.cases(file);
    cases.annotate(&output.annotations);
    troubles.extend(cases.end(
        &format!("squall fuzz {file}"),
        &answer.statement(),
        junit,
        &output.annotations,
    ));
    Ok(output.settle(status, &troubles))
}

/// Runs the seeds that the `results` of a shard still lack, until a limit is reached. Unless the user has
/// chosen seeds or a time, the table chooses its own, from the first of these on.
fn run(
    subject: &Subject,
    seeds: &Seeds,
    mut results: Option<ResultsFile>,
    arguments: &Arguments,
) -> Result<Table, Failure> {
    let mut table = Table::default();
    if let Some(results) = &results {
        let mut reader = ResultsReader::open(results.path()).map_err(Failure::bad_input)?;
        while let Some((sample, line)) = reader.next_run().map_err(Failure::bad_input)? {
            table.add(&sample, Sample::outcome_in(&line).map_err(Failure::bad_input)?);
        }
    }

    let done = table.total.runs;
    let left = seeds.count() - done;
    let is_adaptive = arguments.has_end() && arguments.chosen.range()?.is_none();
    let planned = (arguments.has_end() && !is_adaptive).then_some(left);
    let progress = (!arguments.quiet).then(|| Progress::of_seeds(planned));

    let watch = Stopwatch::start();
    let is_over = |table: &Table| {
        // A baseline and a plan need time of their own.
        let wants_plan = table.total.failed > 0 && arguments.gate.trials != Some(0) && !arguments.is_shard();
        let leaves_time = !arguments.has_end() && (wants_plan || arguments.gate.has_baseline());
        let left = |time: Duration| {
            if leaves_time { MOST_TIME_AFTER_TABLE.nanos().min(time.nanos() / 2) } else { 0 }
        };

        arguments.time.is_some_and(|time| watch.nanos() >= time.nanos() - left(time))
            || arguments.max_failures.is_some_and(|most| table.total.failed >= most.get())
            || files::was_interrupted()
    };

    let mut written = Ok(());
    let mut run_seeds = |count: u64, nth: &(dyn Fn(u64) -> u64 + Sync), table: &mut Table| {
        let run = |number| condensed(subject.run(nth(number)));
        files::in_order_until_interrupted(arguments.jobs.threads(), count, run, |_, (sample, outcome)| {
            written = results
                .as_mut()
                .map_or(Ok(()), |results| results.write(&(sample.line_with(&outcome) + "\n")));
            table.add(&sample, outcome);
            progress.iter().for_each(Progress::step);
            files::go_on_unless(is_over(table) || written.is_err())
        });
    };

    if is_adaptive {
        while !is_over(&table)
            && let next @ [_, ..] = &subject.next_seeds(seeds.range.start, &table.runs)[..]
        {
            run_seeds(next.len() as u64, &|number| next[number as usize], &mut table);
        }
    } else {
        run_seeds(left, &|number| seeds.nth(done + number), &mut table);
    }
    written?;
    Ok(table)
}
