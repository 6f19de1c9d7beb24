//! `squall diagnose`: leaders, outages and their causes, from the logs of a real cluster.

use super::files::write_file;
use super::{Failure, Output, Status};
use crate::report::format::counted;
use crate::report::{diagnosis, html};
use crate::runner::is_standard_input;
use squall_logs::{Diagnosis, Logs, Unreadable, printable};
use std::path::{Path, PathBuf};
use std::{fs, io};

/// Arguments of `squall diagnose`.
#[derive(Debug, clap::Args)]
#[command(after_help = EXAMPLES)]
pub(super) struct Arguments {
    /// Logs of one, some or all members, as text or gzip; folders of them; or `-` for standard input.
    #[arg(value_name = "FILE|FOLDER", required = true)]
    logs: Vec<PathBuf>,
    /// Print one JSON document, with every leader, outage and line of evidence.
    #[arg(long)]
    json: bool,
    /// Also write an HTML page with the timeline. It needs no network.
    #[arg(long, value_name = "FILE")]
    page: Option<PathBuf>,
}

const EXAMPLES: &str = "\
Reads etcd 3.4 or later (also in k3s), Consul, Nomad and Vault. Nothing is sent anywhere.

Examples:
  squall diagnose logs/ --page incident.html
  journalctl -u etcd -o short-iso-precise | squall diagnose -
  kubectl -n kube-system logs -l component=etcd --prefix --tail=-1 | squall diagnose -";

/// Maximum number of files and folders below a folder.
const MOST_FILES: usize = 10_000;

pub(super) fn diagnose(arguments: &Arguments, output: &Output) -> Result<Status, Failure> {
    let mut inputs = Vec::new();
    for path in &arguments.logs {
        if path.is_dir() {
            let page = arguments.page.as_deref();
            // The page of an earlier call, and this call's own output, are no logs.
            let is_log =
                |file: &PathBuf| !output.files.has(file) && !page.is_some_and(|page| is_own_page(page, file));
            inputs.extend(files_below(path)?.into_iter().filter(is_log).map(|file| (file, false)));
        } else {
            inputs.push((path.clone(), true));
        }
    }
    for (path, _) in &inputs {
        output.files.reads(path).map_err(Failure::bad_input)?;
    }
    if let Some(page) = &arguments.page {
        output.files.writes("--page", page)?;
    }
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
    let found = logs.diagnose();
    if found.clusters.is_empty() {
        return Err(nothing_found(&found));
    }
    if arguments.json {
        output.print_json(&found)?;
    } else {
        output.print(diagnosis::text(&found, output.page()))?;
    }
    if let Some(page) = &arguments.page {
        write_file(page, &html::diagnosis::render(&found))?;
    }
    Ok(Status::Held)
}

fn is_own_page(page: &Path, file: &Path) -> bool {
    super::files::is_same_file(page, file) && file.extension().is_some_and(|extension| extension == "html")
}

fn read(logs: &mut Logs, path: &Path, name: &str) -> Result<(), Unreadable> {
    if is_standard_input(path) {
        logs.read(name, io::stdin().lock())
    } else {
        logs.read(name, fs::File::open(path)?)
    }
}

/// The ordinary files in a folder and below, sorted. Links to files count, as in `/var/log/containers`; links to
/// folders don't, since they may form a loop.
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
    files.sort();
    Ok(files)
}

fn nothing_found(found: &Diagnosis) -> Failure {
    let place = match &found.files[..] {
        [file] => file.name.clone(),
        files => counted(files.len() as u64, "file"),
    };
    let lines = counted(found.files.iter().map(|file| file.lines).sum(), "line");
    Failure::bad_input(if found.files.iter().any(|file| file.untimed > 0) {
        format!(
            "the lines about Raft in {place} have no times\n\
             help: collect them with `journalctl -o short-iso-precise` or `kubectl logs --timestamps`"
        )
    } else {
        format!(
            "nothing of Raft in {place} ({lines})\n\
             note: looked for lines of etcd, such as `became leader at term` or `slow fdatasync`,\n      \
             and of Consul, Nomad and Vault, such as `raft: entering candidate state`\n\
             help: give the logs of the servers, at level info, from before the incident on"
        )
    })
}
