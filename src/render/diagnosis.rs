//! The report on the logs of real clusters, for a terminal and as blocks.

use super::page::{BAD, Block, FAINT, GOOD, Grid, ODD, Page, TITLE};
use anstyle::Style;
use squall_core::collections::SharedSort;
use squall_judges::report::format::{count, counted, wrap};
use squall_logs::{Certainty, Cluster, Diagnosis, Evidence, File, Finding, Span, Time};

/// Maximum number of rows of a list in a terminal, and in a page.
const ROWS: usize = 10;
pub(super) const PAGE_ROWS: usize = 1_000;
/// Maximum number of lanes of each kind, and length of their names.
const LANES: usize = 9;
const NAME: usize = 20;

/// What a lane of the timeline shows.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Shows {
    Leader,
    Outages,
    Campaigns,
}

/// A lane of the timeline, with periods in microseconds from the start of the logs.
pub(super) struct Lane {
    pub(super) name: String,
    pub(super) shows: Shows,
    pub(super) periods: Vec<(u64, u64)>,
}

/// The report for a terminal. `simulated` adds what follows from runs.
pub(crate) fn text(found: &Diagnosis, simulated: &dyn Fn(&mut Page<'_>), mut page: Page<'_>) -> String {
    if found.clusters.is_empty() {
        page.title("etcd", "(metrics only)");
    }
    for cluster in &found.clusters {
        page.title(&title(cluster), &format!("({})", period(cluster)));
        strip(&mut page, cluster);
        events(&mut page, cluster, ROWS);
        findings(&mut page, cluster);
        page.gap();
        page.grid(facts(cluster));
        page.gap();
    }
    if found.clusters.is_empty() {
        page.gap();
    }
    page.paragraph(&read(&found.files), FAINT);
    simulated(&mut page);
    page.text
}

pub(super) fn title(cluster: &Cluster) -> String {
    let version = cluster.version.as_ref().map_or(String::new(), |version| format!(" {version}"));
    format!("{}{version}", cluster.system)
}

pub(super) fn period(cluster: &Cluster) -> String {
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

/// The label of a time on the axis, given in microseconds from the start.
pub(super) fn tick(cluster: &Cluster, micros: u64) -> String {
    let time = cluster.from.after(micros);
    let (day, clock) = (time.day(), time.clock());
    match (cluster.until - cluster.from).micros() / 1_000_000 {
        ..10 => clock[..10].to_owned(),
        10..86_400 => clock[..8].to_owned(),
        _ => format!("{} {}", &day[day.len().saturating_sub(6)..].trim_start_matches('-'), &clock[..5]),
    }
}

pub(super) fn lanes(cluster: &Cluster) -> Vec<Lane> {
    let mut lanes: Vec<Lane> = Vec::new();
    let mut add = |name: String, shows, from: Time, length: Span| {
        let from = (from - cluster.from).micros();
        let period = (from, from.saturating_add(length.micros()));
        if let Some(lane) = lanes.iter_mut().find(|lane| lane.name == name) {
            lane.periods.push(period);
        } else if lanes.iter().filter(|lane| lane.shows == shows).count() < LANES {
            lanes.push(Lane { name, shows, periods: vec![period] });
        }
    };
    for reign in &cluster.leaders {
        add(
            format!("{} leads", shortened(&reign.leader, NAME)),
            Shows::Leader,
            reign.from,
            reign.until - reign.from,
        );
    }
    for outage in &cluster.outages {
        add("no leader".into(), Shows::Outages, outage.from, outage.length);
    }
    for writes in &cluster.failed_writes {
        add("no writes".into(), Shows::Outages, writes.from, writes.length);
    }
    for row in &cluster.campaigns_in_vain {
        let name = shortened(row.why.member.as_deref().unwrap_or_default(), NAME);
        add(format!("{name} in vain"), Shows::Campaigns, row.from, row.length);
    }
    lanes
}

/// A text without its middle, if it is too long.
fn shortened(text: &str, most: usize) -> String {
    let letters: Vec<char> = text.chars().collect();
    if letters.len() <= most {
        return text.into();
    }
    let (start, end) = (&letters[..most / 2], &letters[letters.len() - (most - 1) / 2..]);
    start.iter().chain(&['…']).chain(end).collect()
}

/// The timeline in characters.
fn strip(page: &mut Page<'_>, cluster: &Cluster) {
    let lanes = lanes(cluster);
    let Some(indent) = lanes.iter().map(|lane| lane.name.chars().count() + 2).max() else { return };
    let (cells, length) = (page.room() - indent, (cluster.until - cluster.from).micros().max(1));
    let quarter = cells / 4;
    let ticks =
        (0..4).map(|at| format!("{:quarter$}", tick(cluster, length / cells as u64 * (at * quarter) as u64)));
    page.text += &format!("\n  {:indent$}{}\n", "", page.styled(FAINT, ticks.collect::<String>().trim_end()));
    let cell =
        |micros: u64| (u128::from(micros.min(length - 1)) * cells as u128 / u128::from(length)) as usize;
    for lane in lanes {
        let (mark, style) = match lane.shows {
            Shows::Leader => ('━', GOOD),
            Shows::Outages => ('×', BAD),
            Shows::Campaigns => ('┄', ODD),
        };
        let mut marks = vec![' '; cells];
        lane.periods.iter().for_each(|(from, until)| marks[cell(*from)..=cell(*until)].fill(mark));
        let marks = page.styled(style, String::from_iter(marks).trim_end());
        page.text += &format!("  {:indent$}{marks}\n", lane.name);
    }
}

/// Leaders, outages, failed writes and campaigns in vain, with at most `most` rows each.
pub(super) fn events(page: &mut Page<'_>, cluster: &Cluster, most: usize) {
    let leaders = &cluster.leaders;
    page.heading(
        "Leaders",
        &if leaders.is_empty() { "none in these logs".into() } else { counted(leaders.len() as u64, "term") },
    );
    let rows = leaders[leaders.len().saturating_sub(most)..].iter().map(|reign| {
        let term = reign.term.map_or("an unknown term".into(), |term| format!("term {term}"));
        let seen = if reign.election_seen { "" } else { ", elected earlier" };
        let what = format!("{} in {term}{seen}", reign.leader);
        let length = format!("{}{}", if reign.election_seen { "" } else { "≥" }, reign.until - reign.from);
        vec![moment(cluster, reign.from), length, what]
    });
    list(page, rows.collect(), (leaders.len(), "last"), &["from", "for", "leader"]);

    let outages = &cluster.outages;
    let total = outages.iter().fold(Span::default(), |sum, outage| sum + outage.length);
    let is_open = outages.iter().any(|outage| outage.new_leader.is_none());
    let total = format!("{}{total}", if is_open { "≥" } else { "" });
    let summary = match outages.iter().filter(|outage| outage.needless).count() as u64 {
        _ if outages.is_empty() && leaders.iter().all(|reign| !reign.election_seen) => {
            "none seen, but these logs have no election at all".into()
        }
        _ if outages.is_empty() => "none in these logs".into(),
        0 => format!("{total} in {}", counted(outages.len() as u64, "period")),
        needless => format!(
            "{total} in {}; {}",
            counted(outages.len() as u64, "period"),
            counted(needless, "needless election")
        ),
    };
    page.heading("Outages", &summary);
    let rows = longest(outages, most, |outage| outage.length).map(|outage| {
        let mark = if outage.new_leader.is_none() {
            "≥"
        } else if outage.exact {
            ""
        } else {
            "~"
        };
        let end = if outage.new_leader.is_none() { "; no later leader is in the logs" } else { "" };
        let why = format!("{} ({}){end}", outage.why.summary, outage.why.certainty);
        vec![moment(cluster, outage.from), format!("{mark}{}", outage.length), why]
    });
    list(page, rows.collect(), (outages.len(), "longest"), &["from", "for", "cause"]);

    under_a_leader(page, cluster, most);
}

/// Failed writes and campaigns in vain.
fn under_a_leader(page: &mut Page<'_>, cluster: &Cluster, most: usize) {
    let failed = &cluster.failed_writes;
    if !failed.is_empty() {
        page.heading("Failed writes", &counted(failed.len() as u64, "period"));
        let rows = longest(failed, most, |it| it.length).map(|it| {
            vec![
                moment(cluster, it.from),
                format!("≥{}", it.length),
                format!("{} ({})", it.why.summary, it.why.certainty),
            ]
        });
        list(page, rows.collect(), (failed.len(), "longest"), &["from", "for", "cause"]);
    }
    let vain = &cluster.campaigns_in_vain;
    if !vain.is_empty() {
        page.heading("In vain", &counted(vain.iter().map(|row| row.count as u64).sum(), "campaign"));
        let rows = longest(vain, most, |row| row.length).map(|row| {
            let why = format!("{} ({})", row.why.summary, row.why.certainty);
            vec![moment(cluster, row.from), counted(row.count as u64, "time"), why]
        });
        list(page, rows.collect(), (vain.len(), "longest"), &["from", "campaigned", "cause"]);
    }
}

/// The `most` longest, in their order.
fn longest<T>(all: &[T], most: usize, length: fn(&T) -> Span) -> impl Iterator<Item = &T> {
    let mut places: Vec<usize> = (0..all.len()).collect();
    places.sort_shared_by_key(|at| std::cmp::Reverse(length(&all[*at])));
    places.truncate(most);
    places.sort_shared();
    places.into_iter().map(|at| &all[at])
}

fn list(page: &mut Page<'_>, rows: Vec<Vec<String>>, (all, which): (usize, &str), names: &'static [&str]) {
    let shown = rows.len();
    if shown > 0 {
        page.grid(Grid { rows, names, ..Grid::default() }.numbers([1]));
    }
    if shown < all {
        page.paragraph(
            &format!("These are the {which} {shown} of {}; `--json` has all.", count(all as u64)),
            FAINT,
        );
    }
}

pub(super) fn findings(page: &mut Page<'_>, cluster: &Cluster) {
    for finding in &cluster.findings {
        let example = &finding.example;
        page.heading(&finding.title, &extent(finding));
        let style = if example.certainty == Certainty::Shown { TITLE } else { Style::new() };
        let which = if finding.cases > 1 { "For example" } else { "Cause" };
        page.paragraph(&format!("{which}: {}.", example.summary), style);
        evidence(page, &example.evidence);
        if let Some(source) = &example.to_decide {
            page.paragraph(&format!("To decide, see {source}."), Style::new());
        }
        if let Some(advice) = &finding.advice {
            page.paragraph(advice, Style::new());
        }
    }
}

/// How sure a finding is, and what it cost.
fn extent(finding: &Finding) -> String {
    let mut parts = vec![finding.example.certainty.to_string()];
    if finding.cases_as_certain < finding.cases {
        parts[0] += &format!(
            " in {} of {} cases",
            count(finding.cases_as_certain as u64),
            count(finding.cases as u64)
        );
    }
    if finding.outages > 0 {
        parts.push(format!("{}, {}", counted(finding.outages as u64, "outage"), finding.without_leader));
    }
    if finding.without_writes > Span::default() {
        parts.push(format!("{} without writes", finding.without_writes));
    }
    if finding.campaigns_in_vain > 0 {
        parts.push(counted(finding.campaigns_in_vain as u64, "campaign") + " in vain");
    }
    if finding.members.len() > 1 {
        parts.push(finding.members[..finding.members.len().min(LANES)].join(", "));
    }
    parts.join("; ")
}

pub(super) fn evidence(page: &mut Page<'_>, lines: &[Evidence]) {
    let place = |line: &Evidence| format!("{}:{}  {}", line.file, line.line, line.time.clock());
    let mut text = String::new();
    for line in lines {
        text += &format!("    {}\n", page.styled(FAINT, &place(line)));
        wrap(&line.text, page.room().min(100) - 4)
            .lines()
            .for_each(|part| text += &format!("      {part}\n"));
    }
    if !lines.is_empty() {
        page.add_as(
            Block::Lines(
                lines.iter().map(|line| (false, format!("{}  {}", place(line), line.text))).collect(),
            ),
            &text,
        );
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
    let members = || cluster.members.iter().take(2 * LANES);
    let named = members().map(|member| match member.id.as_ref().filter(|id| **id != member.name) {
        Some(id) => format!("{} ({id})", member.name),
        None => member.name.clone(),
    });
    add("members", named.collect(), ", ");
    let timeout = cluster.election_timeout.map(|timeout| format!("election timeout {timeout}"));
    let pre_vote = cluster.pre_vote.map(|is_on| format!("pre-vote {}", if is_on { "on" } else { "off" }));
    add("settings", timeout.into_iter().chain(pre_vote).collect(), ", ");
    let starts = members().filter_map(|member| {
        let times = if member.starts.len() > 1 {
            format!(" {} times, last", member.starts.len())
        } else {
            String::new()
        };
        Some(format!("{}{times} at {}", member.name, moment(cluster, *member.starts.last()?)))
    });
    add("started", starts.collect(), "; ");
    let syncs = members().filter_map(|member| {
        Some(format!(
            "{} on {}, up to {}",
            count(member.slow_syncs as u64),
            member.name,
            member.slowest_sync?
        ))
    });
    add("slow syncs", syncs.collect(), "; ");
    cluster.notes.iter().take(2 * ROWS).for_each(|note| add("note", vec![note.clone()], ""));
    grid
}

/// What was read and skipped.
pub(super) fn read(files: &[File]) -> String {
    let sum = |part: fn(&File) -> u64| files.iter().map(part).sum::<u64>();
    let mut text = format!(
        "Read {} in {}: {} about Raft, {} skipped (other programs, or no entry).",
        counted(sum(|file| file.lines), "line"),
        counted(files.len() as u64, "file"),
        count(sum(|file| file.raft)),
        count(sum(|file| file.skipped)),
    );
    if sum(|file| file.scrapes) > 0 {
        text += &format!(" They have {} of metrics.", counted(sum(|file| file.scrapes), "scrape"));
    }
    if sum(|file| file.untimed) > 0 {
        text += &format!(
            " Of the skipped, {} about Raft had no time.",
            counted(sum(|file| file.untimed), "line")
        );
    }
    let empty: Vec<&str> =
        files.iter().filter(|file| file.raft + file.scrapes == 0).map(|file| file.name.as_str()).collect();
    match empty[..] {
        [] => {}
        [only] => text += &format!(" Nothing of Raft is in {only}."),
        [first, ..] => text += &format!(" Nothing of Raft is in {} files, such as {first}.", empty.len()),
    }
    for (file, problem) in
        files.iter().filter_map(|file| Some((&file.name, file.problem.as_ref()?))).take(ROWS)
    {
        text += &format!(" {file} was not read whole: {problem}.");
    }
    text
}
