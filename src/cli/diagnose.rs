//! `squall diagnose`: how a cluster stands, its outages and their causes, from the logs and metrics of a real
//! cluster.

use super::numbers::seeds;
use super::options::Jobs;
use super::{Failure, Output, Status};
use crate::advise::{FIRST, Threads};
use crate::files::{is_same_file, write_file};
use crate::incident::{Forecast, Incident, Recurrence};
use crate::render::page::Page;
use crate::render::{diagnosis, html};
use anstyle::Style;
use serde::Serialize;
use squall_core::collections::SharedSort;
use squall_fuzzer::runner::is_standard_input;
use squall_judges::report::format::counted;
use squall_logs::{Diagnosis, Logs, Unreadable, printable};
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::{fs, io};

/// Arguments of `squall diagnose`.
#[derive(Debug, clap::Args)]
#[command(after_help = EXAMPLES)]
pub(super) struct Arguments {
    /// Logs of one, some or all members, and scrapes of etcd's /metrics, as text or gzip; folders of them; or
    /// `-` for standard input.
    #[arg(value_name = "FILE|FOLDER", required = true)]
    logs: Vec<PathBuf>,
    /// Print one JSON document, with every leader, outage and line of evidence.
    #[arg(long)]
    json: bool,
    /// Also write an HTML page with the timeline. It needs no network.
    #[arg(long, value_name = "FILE")]
    page: Option<PathBuf>,
    /// Write the incident as a scenario, run it, and say what would have helped if the symptom comes back.
    #[arg(long, short, value_name = "FILE")]
    out: Option<PathBuf>,
    /// The seeds of the runs: every one from A to B, B excluded.
    #[arg(long, value_name = "A..B", value_parser = enough_seeds, default_value = "0..100")]
    seeds: Range<u64>,
    #[command(flatten)]
    jobs: Jobs,
    /// No progress, and nothing on standard error but errors and warnings.
    #[arg(long, short)]
    quiet: bool,
}

fn enough_seeds(text: &str) -> Result<Range<u64>, String> {
    let is_enough = |it: &Range<u64>| (FIRST..=MOST_SEEDS).contains(&(it.end - it.start));
    let range = Some(seeds(text).map_err(|error| error.to_string())?).filter(is_enough);
    range.ok_or(format!("name from {FIRST} to {MOST_SEEDS} seeds"))
}

const MOST_SEEDS: u64 = 100_000;

/// What runs of the cluster have shown.
#[derive(Default, Serialize)]
struct Simulated {
    forecast: Option<Forecast>,
    recurrence: Option<Recurrence>,
}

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

/// Maximum number of files and folders below a folder.
const MOST_FILES: usize = 10_000;

pub(super) fn diagnose(arguments: &Arguments, output: &Output) -> Result<Status, Failure> {
    let found = read_all(arguments, output)?;
    if found.clusters.is_empty() && found.metrics.is_empty() {
        return Err(nothing_found(&found));
    }
    let incident =
        (arguments.out.is_some() || !found.metrics.is_empty()).then(|| Incident::new(&found)).transpose();
    let incident = incident.map_err(|errors| {
        Failure::bad_input(format!(
            "Squall can't simulate this cluster: {errors}\nhelp: give the logs alone, without metrics and --out"
        ))
    })?;
    if let Some((out, incident)) = arguments.out.as_ref().zip(incident.as_ref()) {
        write_file(out, &incident.scenario)?;
    }
    let simulated = incident.as_ref().map(|it| simulate(it, arguments)).transpose()?.unwrap_or_default();
    let file = arguments.out.as_ref().map(|out| printable(&out.to_string_lossy()));
    let fill = |page: &mut Page<'_>| incident.iter().for_each(|it| simulated.fill(it, file.as_deref(), page));
    if arguments.json {
        output.print_json(&Document { found: &found, simulated: &simulated })?;
    } else {
        output.print(diagnosis::text(&found, &fill, output.page()))?;
    }
    if let Some(page) = &arguments.page {
        write_file(page, &html::diagnosis::render(&found, &fill))?;
    }
    Ok(Status::Held)
}

fn simulate(incident: &Incident<'_>, arguments: &Arguments) -> Result<Simulated, Failure> {
    let (threads, seeds) =
        (Threads::new(&incident.plan, arguments.jobs.threads(), !arguments.quiet), &arguments.seeds);
    let both = || {
        let mut simulated = Simulated::default();
        if Forecast::is_possible(incident) {
            simulated.forecast = Some(Forecast::new(incident, seeds, &threads)?);
        }
        if arguments.out.is_some() && Recurrence::is_possible(incident) {
            simulated.recurrence = Some(Recurrence::new(incident, seeds, &threads)?);
        }
        Some(simulated)
    };
    both()
        .ok_or_else(|| threads.failure(Failure::Interrupted("not all runs were made, so there is no report")))
}

impl Simulated {
    /// Adds the results to a report. `file` has the scenario, if it was written.
    fn fill(&self, incident: &Incident<'_>, file: Option<&str>, page: &mut Page<'_>) {
        match &self.forecast {
            Some(forecast) => forecast.fill(incident, page),
            None if incident.has_metrics() => {
                page.heading("Forecast", "none, since the metrics count no sync")
            }
            None => {}
        }
        match (file, &self.recurrence) {
            (Some(file), Some(recurrence)) => recurrence.fill(incident, file, page),
            (Some(file), None) => {
                page.heading("Scenario", &format!("{file}, without faults"));
                let text = incident.beyond_simulation().unwrap_or_else(|| {
                    format!(
                        "The logs show no fault to repeat. `squall advise {file}` finds timers that suit \
                        this cluster."
                    )
                });
                page.paragraph(&text, Style::new());
            }
            (None, _) => {}
        }
    }
}

fn read_all(arguments: &Arguments, output: &Output) -> Result<Diagnosis, Failure> {
    let results = [("--page", &arguments.page, "html"), ("--out", &arguments.out, "ron")];
    let results =
        || results.iter().filter_map(|(flag, path, extension)| Some((*flag, path.as_deref()?, *extension)));
    // The results of an earlier call, and this call's own output, are no logs.
    let is_result = |file: &Path| {
        let is_it = |(_, path, extension)| {
            is_same_file(path, file) && file.extension().is_some_and(|it| it == extension)
        };
        output.files.has(file) || results().any(is_it)
    };
    let mut inputs = Vec::new();
    for path in &arguments.logs {
        if path.is_dir() {
            inputs.extend(
                files_below(path)?.into_iter().filter(|file| !is_result(file)).map(|file| (file, false)),
            );
        } else {
            inputs.push((path.clone(), true));
        }
    }
    for (path, _) in &inputs {
        output.files.reads(path).map_err(Failure::bad_input)?;
    }
    results().try_for_each(|(flag, path, _)| output.files.writes(flag, path))?;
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

fn read(logs: &mut Logs, path: &Path, name: &str) -> Result<(), Unreadable> {
    if is_standard_input(path) {
        logs.read(name, io::stdin().lock())
    } else {
        logs.read(name, fs::File::open(path)?)
    }
}

/// The ordinary files in a folder and below, sorted. Links to files count, as in `/var/log/containers`; links
/// to folders don't, since they may form a loop.
fn files_below(top: &Path) -> Result<Vec<PathBuf>, Failure> {
    let (mut folders, mut files, mut seen) = (vec![top.to_owned()], Vec::new(), 0);
    while let Some(folder) = folders.pop() {
        let name = printable(&folder.to_string_lossy());
        let unreadable = |error| Failure::bad_input(format!("{name} can't be read: {error}"));
        for entry in fs::read_dir(&folder).map_err(unreadable)? {
            let entry = entry.map_err(unreadable)?;
            seen += 1;
            if seen > MOST_FILES {
                let (top, most) = (top.display(), counted(MOST_FILES as u64, "file"));
                return Err(Failure::bad_input(format!(
                    "{top} has more than {most}\nhelp: name the logs in it"
                )));
            } else if entry.file_type().is_ok_and(|kind| kind.is_dir()) {
                folders.push(entry.path());
            } else if entry.path().is_file() {
                files.push(entry.path());
            }
        }
    }
    files.sort_shared();
    Ok(files)
}

/// Why there is no report, and what to give instead.
fn nothing_found(found: &Diagnosis) -> Failure {
    for file in &found.files {
        if let Some(problem) = &file.problem {
            return Failure::bad_input(format!("{} can't be used: {problem}", file.name));
        }
        if let Some(program) = &file.unread_program {
            return Failure::bad_input(format!(
                "{} seems to be a log of {program}, which Squall can't read\nhelp: {WHAT_IS_READ}",
                file.name
            ));
        }
    }

    let place = match &found.files[..] {
        [file] => file.name.clone(),
        files => counted(files.len() as u64, "file"),
    };
    let lines = counted(found.files.iter().map(|file| file.lines).sum(), "line");
    Failure::bad_input(format!(
        "nothing of Raft in {place} ({lines}): no start, election or complaint\nhelp: {WHAT_IS_READ}"
    ))
}

const WHAT_IS_READ: &str = "\
give logs of etcd, Consul, Nomad, Vault or OpenBao, or of another program
      with the Raft of etcd or HashiCorp; or give etcd's metrics";
