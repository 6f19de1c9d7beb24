//! `squall diagnose`: how a cluster stands, its outages and their causes, from the logs and metrics of a real
//! cluster.

use super::options::{Chosen, Jobs, Printed, noting};
use super::{Failure, Output, Status, answer};
use serde::Serialize;
use squall_experiment::Runner;
use squall_explain::advise::{FIRST, Scope};
use squall_explain::incident::{Incident, Simulated};
use squall_judges::shell_word;
use squall_logs::{Diagnosis, Logs, Unreadable, printable};
use squall_render::page::Page;
use squall_render::{diagnosis, html};
use squall_runner::is_standard_input;
use squall_system::files::kinds::Kind;
use squall_system::files::logs::{files_below, read};
use squall_system::files::{is_same_file, write_file};
use std::ops::Range;
use std::path::{Path, PathBuf};

/// Arguments of `squall diagnose`.
#[derive(Debug, clap::Args)]
#[command(after_help = EXAMPLES)]
#[command(mut_arg("seeds", noting("By default 0..100, or fewer if the result is clear")))]
pub(super) struct Arguments {
    /// Logs of one, some or all members, and scrapes of etcd's /metrics, as text or gzip; folders of them; or
    /// `-` for standard input.
    #[arg(value_name = "FILE|FOLDER", required = true)]
    logs: Vec<PathBuf>,
    #[command(flatten)]
    printed: Printed,
    /// Also write an HTML page with the timeline. It needs no network.
    #[arg(long, value_name = "FILE")]
    page: Option<PathBuf>,
    /// Write the incident as a scenario, run it, and say what would have helped if the symptom comes back.
    #[arg(long, short, value_name = "FILE")]
    out: Option<PathBuf>,
    #[command(flatten)]
    chosen: Chosen,
    #[command(flatten)]
    jobs: Jobs,
    /// No progress, and nothing on standard error but errors and warnings.
    #[arg(long, short)]
    quiet: bool,
}

/// The seeds that the user has named, if they are enough for an interval.
fn enough_seeds(chosen: &Chosen) -> Result<Option<Range<u64>>, Failure> {
    match chosen.range()? {
        Some(seeds) if !(FIRST..=MOST_SEEDS).contains(&(seeds.end - seeds.start)) => Err(Failure::bad_input(
            format!("name from {FIRST} to {MOST_SEEDS} seeds, as with `--seeds 0..{FIRST}`"),
        )),
        seeds => Ok(seeds),
    }
}

const MOST_SEEDS: u64 = 100_000;

#[derive(Serialize)]
struct Document<'a> {
    #[serde(flatten)]
    found: &'a Diagnosis,
    #[serde(flatten)]
    simulated: &'a Simulated,
}

const EXAMPLES: &str = "\
Reads etcd (also in k3s), Consul, Nomad, Vault and OpenBao, and their Raft in
other programs. A few pasted lines will do. Nothing is sent anywhere.

Examples:
  squall diagnose logs/ --page incident.html --out incident.ron
  curl -si http://127.0.0.1:2381/metrics | squall diagnose -
  journalctl -u etcd -o short-iso-precise | squall diagnose -
  kubectl -n kube-system logs -l component=etcd --prefix --tail=-1 | squall diagnose -";

pub(super) fn diagnose(arguments: &Arguments, output: &Output) -> Result<Status, Failure> {
    let seeds = enough_seeds(&arguments.chosen)?;
    let found = read_all(arguments, output)?;
    if found.clusters.is_empty() && found.metrics.is_empty() {
        return Err(Failure::bad_input(diagnosis::nothing_found(&found)));
    }

    let incident =
        (arguments.out.is_some() || !found.metrics.is_empty()).then(|| Incident::new(&found)).transpose();
    let incident = incident.map_err(|errors| {
        Failure::bad_input(format!(
            "Squall can't simulate this cluster: {errors}\nhelp: give the logs alone, without metrics and --out"
        ))
    })?;
    if let Some((out, incident)) = arguments.out.as_ref().zip(incident.as_ref()) {
        output.print_or_write(&incident.scenario, Some(out))?;
    }

    // The runs take seconds, in which the user can read what the logs show.
    if !arguments.printed.is_json() {
        output.print(diagnosis::text(&found, output.page()))?;
    }
    let simulated =
        incident.as_ref().map(|it| simulate(it, seeds, arguments)).transpose()?.unwrap_or_default();

    let file = arguments.out.as_ref().map(|out| shell_word(&printable(&out.to_string_lossy())));
    let fill = |page: &mut Page<'_>| incident.iter().for_each(|it| simulated.fill(it, file.as_deref(), page));
    if arguments.printed.is_json() {
        answer::give_content(&Document { found: &found, simulated: &simulated });
    } else {
        let mut page = output.page();
        fill(&mut page);
        output.print(page.text)?;
    }
    if let Some(page) = &arguments.page {
        write_file(page, &html::diagnosis::render(&found, &fill))?;
    }
    Ok(Status::Held)
}

fn simulate(
    incident: &Incident<'_>,
    seeds: Option<Range<u64>>,
    arguments: &Arguments,
) -> Result<Simulated, Failure> {
    const USUAL_SEEDS: Range<u64> = 0..100;

    // Seeds that the user has named are all run.
    let runner = Runner::new(arguments.jobs.threads(), !arguments.quiet);
    let runner = if seeds.is_some() { runner.exhaustive() } else { runner };
    let seeds = seeds.as_ref().unwrap_or(&USUAL_SEEDS);

    // Only JSON lists all timers, and the way to those that suit in the long run.
    let scope = if arguments.printed.is_json() { Scope::Whole } else { Scope::Proposals };

    Simulated::new(incident, arguments.out.is_some(), scope, seeds, &runner)
        .ok_or_else(|| runner.failure(Failure::Interrupted("not all runs were made, so they have no result")))
}

fn read_all(arguments: &Arguments, output: &Output) -> Result<Diagnosis, Failure> {
    let results = [("--page", &arguments.page, Kind::Page), ("--out", &arguments.out, Kind::Incident)];
    let results = || results.iter().filter_map(|(flag, path, kind)| Some((*flag, path.as_deref()?, *kind)));

    // The results of an earlier call, and this call's own output, are no logs.
    let is_result =
        |file: &Path| output.files.has(file) || results().any(|(_, path, _)| is_same_file(path, file));

    let mut inputs = Vec::new();
    for path in &arguments.logs {
        if path.is_dir() {
            let files = files_below(path).map_err(Failure::bad_input)?;
            inputs.extend(files.into_iter().filter(|file| !is_result(file)).map(|file| (file, false)));
        } else {
            inputs.push((path.clone(), true));
        }
    }
    for (path, _) in &inputs {
        output.files.reads(path).map_err(Failure::bad_input)?;
    }
    results().try_for_each(|(flag, path, kind)| output.files.writes(flag, path, kind))?;

    let mut logs = Logs::default();
    for (path, is_named) in &inputs {
        let name = if is_standard_input(path) { "stdin".into() } else { printable(&path.to_string_lossy()) };
        match read(&mut logs, path, &name) {
            Err(Unreadable { problem, help, .. }) if *is_named => {
                return Err(Failure::bad_input(format!("{name} can't be read: {problem}\nhelp: {help}")));
            }
            Err(error) => output.diagnose(&format_args!("warning: {name} can't be read: {error}")),
            Ok(()) => {}
        }
    }
    Ok(logs.diagnose())
}
