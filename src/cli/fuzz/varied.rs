//! `squall fuzz SCENARIO --vary`: a table of failure modes for each value.

use super::Arguments;
use super::scenario::{refuse_unfit_options, refuse_untestable};
use super::table_runs::TableRuns;
use crate::cli::options::Form;
use crate::cli::output::{AN_ERROR, Printout};
use crate::cli::{Failure, Output, Status, answer};
use crate::fuzz::failure_modes::{TableReport, Variants, follow_up};
use crate::run::scenario_runs::Scenario;
use squall_campaign::Seeds;
use squall_core::plan::Plan;
use squall_experiment::Runner;
use squall_failure_modes::ClusterUnderTest;
use squall_render::json_document::JsonDocument;
use squall_render::page::Detail;
use squall_render::{html, markdown};
use squall_system::files;
use squall_system::files::kinds::Kind;
use squall_system::files::uses::refuse_unwritable;
use std::path::Path;

/// The options that make sense only for one table.
pub(super) const FOR_ONE_TABLE: [&str; 7] =
    ["baseline", "save_baseline", "shard", "shards", "junit", "time", "max_failures"];

/// More columns would not fit a screen.
const MOST_TABLES: usize = 4;

pub(super) fn fuzz(arguments: &Arguments, output: &Output) -> Result<Status, Failure> {
    let file = Path::new(&arguments.profile);
    let scenarios = arguments.vary.scenarios(file, arguments.whose.implementation, MOST_TABLES, output)?;
    refuse_unfit_options(arguments)?;
    let clusters = clusters(&scenarios, arguments)?;

    let seeds = clusters.iter().map(|under_test| arguments.chosen_seeds(under_test.seeds_for_all()));
    let seeds: Vec<Seeds> = seeds.collect::<Result<_, _>>()?;

    let folder = arguments.out.join(scenarios[0].0.report_name());
    let page = folder.join("values.html");
    refuse_unwritable("--out", &arguments.out)?;
    output.files.writes("--out", &page, Kind::Page)?;
    files::create_folder(&folder)?;
    output.files.begin()?;

    files::report_when_interrupted();
    let (mut variants, mut troubles) = (Variants::default(), Vec::new());
    for (number, (((scenario, _), under_test), seeds)) in
        (1..).zip(scenarios.iter().zip(&clusters).zip(&seeds))
    {
        if !arguments.quiet {
            output.diagnose(&format!("table {number} of {}: {}", clusters.len(), scenario.values()));
        }
        let mut table = table(under_test, seeds, arguments, output)?;
        troubles.extend(table.write_rows(&folder.join(format!("value-{number}")), &output.files).err());
        variants.add(&scenario.varied, table);
        if files::was_interrupted() {
            break;
        }
    }

    let of_work = if files::was_interrupted() { Status::Failed } else { Status::Held };
    let status = Status::from(variants.verdict()).worst(of_work);
    variants.undone = (of_work == Status::Failed).then_some("interrupted");
    let (title, blocks) = variants.blocks();
    troubles.extend(files::write_file(&page, &html::page_of(&title, &blocks)).err());
    variants.undone = variants.undone.or((!troubles.is_empty()).then_some(AN_ERROR));

    let printout = match arguments.printed.form {
        Form::Text => Printout::Text(variants.text(
            &page,
            &output.form(),
            Detail::of_flags(arguments.quiet, arguments.full),
        )),
        Form::Markdown => Printout::Text(markdown::page_of(&title, &blocks)),
        Form::Html => Printout::Text(html::page_of(&title, &blocks)),
        Form::Json => Printout::Json(answer::with_verdict(JsonDocument::new(&variants), status)),
    };
    troubles.extend(output.print_out(printout).err());
    Ok(output.settle(status, &troubles))
}

/// The clusters, all with the same faults. With their own, short timers would get shorter ones.
fn clusters(
    scenarios: &[(Scenario, String)],
    arguments: &Arguments,
) -> Result<Vec<ClusterUnderTest>, Failure> {
    let mut own = Vec::new();
    for (scenario, text) in scenarios {
        let plan = Plan { events: arguments.events, ..scenario.plan.clone() };
        let mut under_test = ClusterUnderTest::new(&plan, text, arguments.recover_within);
        under_test.only.clone_from(&arguments.only);
        refuse_untestable(&under_test, &scenario.name())?;
        own.push(under_test);
    }
    let covering = |under_test: &ClusterUnderTest| {
        own.iter().fold(under_test.clone(), |one, other| one.with_faults_covering(other))
    };
    Ok(own.iter().map(covering).collect())
}

fn table<'a>(
    under_test: &'a ClusterUnderTest,
    seeds: &Seeds,
    arguments: &Arguments,
    output: &Output,
) -> Result<TableReport<'a>, Failure> {
    let runner = Runner::new(arguments.jobs.threads(), !arguments.quiet);
    let mut runs = TableRuns::new(under_test, None, &runner, arguments, output);
    let (mut table, _) = runs.run(seeds)?;
    follow_up(&mut table, under_test, &runner);

    let mut answer = TableReport::new(under_test, table, &arguments.gate.accept, None, &runner);
    answer.incomplete = files::was_interrupted().then_some("interrupted");
    Ok(answer)
}
