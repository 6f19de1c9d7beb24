//! The report on the logs of real clusters, for a terminal and as blocks.
//!
//! It answers in the order in which an operator asks: how things stand (`standing`), why (`findings`), and
//! what happened before (`timeline`, `history`).

pub(super) mod findings;
pub(super) mod history;
mod nothing;
pub(super) mod standing;
pub(super) mod timeline;

pub use nothing::nothing_found;

use super::page::{FAINT, Grid, Page};
use squall_core::collections::SharedSort;
use squall_judges::format::{count, counted};
use squall_logs::{Cluster, Diagnosis, File, Origin, Time};

/// Maximum number of rows of a list in a terminal, and in a page.
const ROWS: usize = 10;
pub(super) const PAGE_ROWS: usize = 1_000;

/// Number of lines for the answer: the state, the first cause, its lines and its remedy.
const SCREEN: usize = 24;

/// Maximum number of members that are listed.
const MOST_MEMBERS: usize = 18;

/// The report for a terminal, without the results of any runs.
pub fn text(found: &Diagnosis, mut page: Page<'_>) -> String {
    if found.clusters.is_empty() {
        page.title("etcd", "(metrics only)");
        page.gap();
    }
    if let Some(warning) = several(found) {
        page.paragraph(&warning, super::page::ODD);
        page.gap();
    }

    for cluster in in_order(found) {
        let top = page.text.len();
        page.title(&title(cluster), &format!("({})", period(cluster)));
        standing::fill(&mut page, cluster);
        let room = SCREEN.saturating_sub(page.text[top..].lines().count());
        findings::fill_briefly(&mut page, cluster, room);
        findings::other_complaints(&mut page, cluster, ROWS / 2);
        if history::is_known(cluster) {
            page.heading("History", "");
            timeline::strip(&mut page, cluster);
            history::fill(&mut page, cluster, ROWS);
        }
        page.gap();
        page.grid(facts(cluster));
        page.gap();
    }

    page.paragraph(&read(found), FAINT);
    page.text
}

/// The clusters, with those in trouble first. But one that ended before another began comes last.
pub(super) fn in_order(found: &Diagnosis) -> Vec<&Cluster> {
    let mut clusters: Vec<&Cluster> = found.clusters.iter().collect();
    let is_past = |cluster: &Cluster| {
        cluster.is_superseded
            || found.clusters.iter().any(|other| other.system == cluster.system && cluster.until < other.from)
    };
    clusters.sort_shared_by_key(|cluster| {
        (is_past(cluster), cluster.standing.is_healthy, std::cmp::Reverse(cluster.until))
    });
    clusters
}

/// A warning if clusters of one system ran at the same time. Their members may have been meant for one.
pub(super) fn several(found: &Diagnosis) -> Option<String> {
    let are_side_by_side = |one: &Cluster, other: &Cluster| {
        one.system == other.system && one.from < other.until && other.from < one.until
    };
    let mut clusters = found.clusters.iter().enumerate();
    let (_, one) =
        clusters.find(|(at, one)| found.clusters[..*at].iter().any(|other| are_side_by_side(one, other)))?;
    Some(format!(
        "These logs are of separate clusters of {}, whose members never name each other. If they should be \
         one, that is the trouble: each takes writes of its own.",
        one.system
    ))
}

pub(super) fn title(cluster: &Cluster) -> String {
    let version = cluster.version.as_ref().map_or(String::new(), |version| format!(" {version}"));
    match cluster.program.as_deref() {
        None => format!("{}{version}", cluster.system),
        Some(program @ ("OpenBao" | "rqlite")) => format!("{program}{version}"),
        Some(program @ "Docker Swarm") => format!("{program}, with etcd's Raft"),
        Some(program) => format!("{program}, with {}{version}", cluster.system),
    }
}

pub(super) fn period(cluster: &Cluster) -> String {
    if !cluster.from.is_known() {
        return "lines without times".into();
    }
    format!("{} {} UTC, {}", cluster.from.day(), &cluster.from.clock()[..8], cluster.until - cluster.from)
}

/// A time, with its day if the logs have several.
fn moment(cluster: &Cluster, time: Time) -> String {
    if cluster.from.day() == cluster.until.day() {
        time.clock()
    } else {
        format!("{} {}", time.day(), &time.clock()[..8])
    }
}

/// Members, settings, and what else limits or supports the diagnosis.
pub(super) fn facts(cluster: &Cluster) -> Grid {
    let mut grid = Grid { names: &["about", ""], ..Grid::default() };
    let mut add = |name: &str, parts: Vec<String>, joint| {
        if !parts.is_empty() {
            grid.faint_first(vec![name.into(), parts.join(joint)]);
        }
    };

    let mut ids = Vec::new();
    let mut starts = Vec::new();
    let mut syncs = Vec::new();
    for member in cluster.members.iter().take(MOST_MEMBERS) {
        let name = &member.name;
        ids.extend(member.id.as_ref().filter(|id| *id != name).map(|id| format!("{name} is {id}")));
        if let Some(last) = member.starts.last().filter(|last| last.is_known()) {
            let times = if member.starts.len() > 1 {
                format!(" {} times, last", member.starts.len())
            } else {
                String::new()
            };
            starts.push(format!("{name}{times} at {}", moment(cluster, *last)));
        }
        if let Some(slowest) = member.slowest_sync {
            syncs.push(format!("{} on {name}, up to {slowest}", count(member.slow_syncs as u64)));
        }
    }

    add("ids", ids, ", ");
    add("settings", settings(cluster), ", ");
    add("started", starts, "; ");
    add("slow syncs", syncs, "; ");
    for note in cluster.notes.iter().take(2 * ROWS) {
        add("note", vec![note.clone()], "");
    }
    grid
}

/// The settings that are known, and the election timeout if lengths rest on it.
fn settings(cluster: &Cluster) -> Vec<String> {
    let origin = match cluster.election_timeout_origin {
        Origin::Logged => "logged",
        Origin::Estimated => "estimated from several waits",
        _ => "the default, since no line states it",
    };
    let matters = cluster.election_timeout.is_some()
        || !cluster.outages.is_empty()
        || !cluster.campaigns_in_vain.is_empty();
    let timeout = matters.then(|| format!("election timeout {} ({origin})", cluster.likely_election_timeout));
    let pre_vote = cluster.pre_vote.map(|is_on| format!("pre-vote {}", if is_on { "on" } else { "off" }));
    timeout.into_iter().chain(pre_vote).collect()
}

/// What was read and skipped.
pub(super) fn read(found: &Diagnosis) -> String {
    let files = &found.files;
    let sum = |part: fn(&File) -> u64| files.iter().map(part).sum::<u64>();
    let mut text = format!(
        "Read {} in {}.",
        counted(sum(|file| file.lines), "line"),
        counted(files.len() as u64, "file")
    );
    if sum(|file| file.scrapes) > 0 {
        text += &format!(" They have {} of metrics.", counted(sum(|file| file.scrapes), "scrape"));
    }
    if sum(|file| file.untimed) > 0 {
        text += &format!(
            " Skipped for lack of a timestamp: {} about Raft.",
            counted(sum(|file| file.untimed), "line")
        );
    }
    match unused(found)[..] {
        [] => {}
        [only] => text += &format!(" Found no Raft messages in {only}."),
        ref all @ [first, ..] => {
            text += &format!(" Found no Raft messages in {} files, such as {first}.", all.len())
        }
    }

    for file in files.iter().filter(|file| file.unread_program.is_some() || file.problem.is_some()).take(ROWS)
    {
        if let Some(program) = &file.unread_program {
            text += &format!(" {} seems to be a log of {program}, which Squall can't read.", file.name);
        }
        if let Some(problem) = &file.problem {
            text += &format!(" {} was only partly read: {problem}.", file.name);
        }
    }
    text
}

/// The names of the files that gave nothing to any cluster.
fn unused(found: &Diagnosis) -> Vec<&str> {
    let is_cited = |name: &String| {
        let mut complaints = found.clusters.iter().flat_map(|cluster| &cluster.complaints);
        let mut members = found.clusters.iter().flat_map(|cluster| &cluster.members);
        members.any(|member| member.files.contains(name))
            || complaints.any(|complaint| complaint.example.file == *name)
    };
    let empty =
        found.files.iter().filter(|file| file.raft + file.scrapes == 0 && file.unread_program.is_none());
    empty.filter(|file| !is_cited(&file.name)).map(|file| file.name.as_str()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::page::{Form, NO_KINDS};
    use std::fs;

    #[test]
    fn the_answer_fits_a_small_terminal_for_every_fixture() {
        let fixtures = concat!(env!("CARGO_MANIFEST_DIR"), "/../../tests/fixtures/troubles");
        let folders: Vec<_> = fs::read_dir(fixtures).unwrap().collect();
        assert!(!folders.is_empty());

        for folder in folders {
            let mut logs = squall_logs::Logs::default();
            for file in fs::read_dir(folder.unwrap().path()).unwrap().map(Result::unwrap) {
                let name = format!("logs/{}", file.file_name().display());
                logs.read(&name, fs::File::open(file.path()).unwrap()).unwrap();
            }
            let report =
                text(&logs.diagnose(), Page::new(&Form { width: 80, colour: false, kind: NO_KINDS }));

            let cause = report.find("\nCause: ").or(report.find("\nNo cause")).unwrap_or(0);
            let answer = &report[..cause + report[cause..].find("\n\n").unwrap()];
            let rows: usize = answer.lines().map(|line| line.chars().count().div_ceil(80).max(1)).sum();
            assert!(rows <= SCREEN, "{answer}");
        }
    }
}
