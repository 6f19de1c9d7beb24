//! Writes an incident as a scenario, with the origin of each value above it.
//!
//! **No text of a log or of a file's name gets into it**: only numbers, and words of this module.

use super::faults::{Fault, Faults, Kind};
use super::{measured, rounded};
use squall_core::plan::System;
use squall_core::time::Duration;
use squall_core::trace::ActionKind;
use squall_judges::format::{counted, wrap};
use squall_logs::{Cluster, Evidence, Metrics, Origin};
use std::ops::RangeInclusive;

/// The most operations of clients in one election timeout. More would only take time.
const MOST_OPERATIONS: f64 = 50.0;

/// A number of members or a logged election timeout is taken only within these ranges.
const USUAL_VOTERS: RangeInclusive<usize> = 3..=9;
const USUAL_TIMEOUTS: RangeInclusive<Duration> = Duration::from_millis(10)..=Duration::from_secs(60);

/// etcd refuses an election timeout of fewer heartbeat intervals than this.
const FEWEST_HEARTBEATS: u64 = 5;

/// How the versions of etcd begin in which pre-vote is missing, or off by default.
const ETCD_BEFORE_PRE_VOTE: [&str; 6] = ["2.", "3.0.", "3.1.", "3.2.", "3.3.", "3.4."];

/// A measured round trip is cut to this length.
const LONGEST_ROUND_TRIP: Duration = Duration::from_secs(60);

/// Maximum number of log lines that the comment on a fault cites.
const MOST_CITATIONS: usize = 8;

/// Of the stalls that caused no election, the scenario has this many, this many election timeouts apart.
const MOST_SURVIVED_STALLS: usize = 3;
const TIMEOUTS_BETWEEN_STALLS: u64 = 3;

/// The width of a comment with its indentation, not counting the slashes.
const COMMENT_WIDTH: usize = 96;

/// A value, and where it comes from.
pub(super) struct Sourced<T> {
    pub(super) value: T,
    origin: &'static str,
}

const fn sourced<T>(value: T, origin: &'static str) -> Sourced<T> {
    Sourced { value, origin }
}

/// What the logs and metrics say about the cluster.
pub(super) struct Settings {
    pub(super) system: Sourced<System>,
    pub(super) voters: Sourced<usize>,
    pub(super) timeout: Sourced<Duration>,
    heartbeat: Sourced<Duration>,
    pre_vote: Sourced<bool>,
}

impl Settings {
    pub(super) fn new(cluster: Option<&Cluster>, metrics: &[&Metrics]) -> Self {
        let system = system(cluster);
        let voters = voters(cluster, metrics);
        let timeout = election_timeout(cluster, system.value);
        let heartbeat = heartbeat(cluster, timeout.value);
        let pre_vote = pre_vote(cluster, system.value);
        Self { system, voters, timeout, heartbeat, pre_vote }
    }
}

/// The system that wrote the logs. Metrics without logs are of etcd.
fn system(cluster: Option<&Cluster>) -> Sourced<System> {
    match cluster.map(|cluster| cluster.system) {
        None | Some(squall_logs::System::Etcd) => sourced(System::Etcd, ""),
        Some(squall_logs::System::Consul) => sourced(System::Consul, ""),
        Some(squall_logs::System::Nomad) => sourced(System::Nomad, ""),
        Some(squall_logs::System::Vault) => sourced(System::Vault, ""),
        Some(_) => sourced(System::Consul, "assumed: the lines may also be of Nomad or Vault"),
    }
}

/// The number of voters by the logs, or else by the metrics.
fn voters(cluster: Option<&Cluster>, metrics: &[&Metrics]) -> Sourced<usize> {
    let in_logs = cluster.map_or(0, |cluster| cluster.standing.voters.unwrap_or(cluster.members.len()));
    let in_metrics = metrics.iter().map(|member| member.peers + 1).max().unwrap_or(0);

    if USUAL_VOTERS.contains(&in_logs) {
        sourced(in_logs, "the members that the logs name")
    } else if USUAL_VOTERS.contains(&in_metrics) {
        sourced(in_metrics, "the members that the metrics name")
    } else {
        sourced(3, "assumed")
    }
}

/// The election timeout that is logged, or else the likely one.
fn election_timeout(cluster: Option<&Cluster>, system: System) -> Sourced<Duration> {
    const DEFAULT_MILLIS: u64 = 1_000;

    let logged = cluster.and_then(|cluster| cluster.election_timeout).map(rounded);
    if let Some(timeout) = logged.filter(|timeout| USUAL_TIMEOUTS.contains(timeout)) {
        return sourced(timeout, "logged");
    }

    // Round to a value that an operator would set: tenths of a second up to etcd's limit of 50 s, or
    // HashiCorp's one second times a multiplier of up to 10.
    let likely_millis =
        cluster.map_or(DEFAULT_MILLIS, |cluster| cluster.likely_election_timeout.micros() / 1_000);
    let step_millis = if system == System::Etcd { 100 } else { 1_000 };
    let most_steps = if system == System::Etcd { 500 } else { 10 };
    let steps = ((likely_millis + step_millis / 2) / step_millis).clamp(1, most_steps);

    let is_estimated = cluster.is_some_and(|cluster| cluster.election_timeout_origin == Origin::Estimated);
    let origin = if is_estimated { "estimated from several waits" } else { "assumed: the default" };
    sourced(Duration::from_millis(steps * step_millis), origin)
}

/// The heartbeat interval. A logged one is taken only if it fits the election timeout.
fn heartbeat(cluster: Option<&Cluster>, timeout: Duration) -> Sourced<Duration> {
    let fits = |interval: Duration| {
        interval > Duration::ZERO && interval.saturating_mul(FEWEST_HEARTBEATS) <= timeout
    };
    match cluster.and_then(|cluster| cluster.heartbeat).map(rounded) {
        Some(logged) if fits(logged) => sourced(logged, "logged"),
        _ => sourced(Duration::from_nanos(timeout.nanos() / 10), "assumed: a tenth of the election timeout"),
    }
}

/// Whether pre-vote is on, by the best evidence that the logs have.
fn pre_vote(cluster: Option<&Cluster>, system: System) -> Sourced<bool> {
    let assumed = sourced(true, "assumed: the default, except in old versions such as etcd 3.4");
    let Some(cluster) = cluster else { return assumed };

    let version = cluster.version.as_deref().unwrap_or_default();
    let is_before_pre_vote =
        system == System::Etcd && ETCD_BEFORE_PRE_VOTE.iter().any(|old| version.starts_with(old));
    let has_campaigns =
        !cluster.campaigns_in_vain.is_empty() || cluster.outages.iter().any(|outage| outage.campaigns > 0);

    match cluster.pre_vote {
        Some(is_on) => sourced(is_on, "logged"),
        None if is_before_pre_vote => sourced(false, "the default of this version of etcd"),
        None if has_campaigns => sourced(false, "the logs have campaigns, and no pre-vote"),
        None => assumed,
    }
}

/// The lines of one field, such as `voters: 3,`, indented by `depth` levels. `comment` stands above it,
/// unless it is empty.
fn field(depth: usize, comment: &str, text: &str) -> String {
    let indent = "    ".repeat(depth);
    let comment = wrap(comment, COMMENT_WIDTH - indent.len());

    let mut lines = String::new();
    for line in comment.lines().filter(|line| !line.is_empty()) {
        lines += &format!("{indent}// {line}\n");
    }
    for line in format!("{text},").lines() {
        lines += &format!("{indent}{line}\n");
    }
    lines
}

/// The text of the scenario. `survived` has the stalls that caused no election, the shortest first.
pub(super) fn write(
    settings: &Settings,
    metrics: &[&Metrics],
    faults: &Faults<'_>,
    survived: &[Duration],
) -> String {
    let Settings { system, voters, timeout, heartbeat, pre_vote } = settings;
    let least = timeout.value;
    let most = least.saturating_mul(2);
    let cluster = [
        field(2, system.origin, &format!("like: {:?}", system.value)),
        field(2, voters.origin, &format!("voters: {}", voters.value)),
        field(2, "assumed: faults aim at roles, so these nodes are not your members", "first_leader: 1"),
        "        raft: (\n".into(),
        field(3, heartbeat.origin, &format!("heartbeat: \"{}\"", heartbeat.value)),
        field(3, timeout.origin, &format!("election_timeout: (\"{least}\", \"{most}\")")),
        field(3, pre_vote.origin, &format!("pre_vote: {}", pre_vote.value)),
        "        ),\n".into(),
        disk(metrics),
    ];

    let mut list = String::new();
    for (number, fault) in (1..).zip(&faults.list) {
        list += &fault_lines(number, fault, faults, system.value);
    }

    // These stalls come last, where they change nothing about the incident itself.
    let mut end = faults.duration(least);
    for stall in survived.iter().rev().take(MOST_SURVIVED_STALLS) {
        list += &survived_stall(*stall, end.saturating_add(least), settings);
        end = end.saturating_add(least.saturating_mul(TIMEOUTS_BETWEEN_STALLS));
    }

    let left_out = match faults.left_out {
        0 => String::new(),
        count => format!("    // Left out: {}, which did less harm.\n", counted(count as u64, "fault")),
    };

    format!(
        "// Made by `squall diagnose`. Long calm between faults is left out. Members are numbered in the\n\
         // order of its report, and times are in UTC.\n\
         (\n    format: 1,\n    name: \"incident\",\n    about: \"A cluster of {}, as its logs and metrics show it.\",\n    \
         duration: \"{}\",\n    cluster: (\n{}    ),\n{}{}{left_out}    faults: [\n{list}    ],\n)\n",
        system.value.name(),
        end,
        cluster.concat(),
        network(metrics),
        clients(metrics, settings),
    )
}

/// The lines of a stall that caused no election. It makes `squall advise` reject timers that are too short.
fn survived_stall(real: Duration, at: Duration, settings: &Settings) -> String {
    // It must cause no election in the scenario either. HashiCorp's leader gives up after half a timeout.
    let timeout = settings.timeout.value.nanos();
    let patience = if settings.system.value == System::Etcd { timeout } else { timeout / 2 };
    let harmless = Duration::from_nanos(patience.saturating_sub(2 * settings.heartbeat.value.nanos()));

    let origin = format!("The logs show a stall of {real} that caused no election.");
    field(2, &origin, &format!("(at: \"{at}\", for: \"{}\", do: Pause(Leader))", real.min(harmless)))
}

/// The field `disk`, with the measured histogram of syncs, or else with a fast disk.
fn disk(metrics: &[&Metrics]) -> String {
    let Some(flushes) = measured::flushes(metrics) else {
        return field(2, "assumed", r#"disk: (flush: Uniform("500us", "2ms"))"#);
    };

    let mut buckets = String::new();
    for (bound, count) in flushes.histogram.buckets() {
        buckets += &format!("    (up_to: \"{bound}\", count: {count}),\n");
    }
    let text = format!("disk: (measured: (seconds: {}, buckets: [\n{buckets}]))", flushes.over.as_secs_f64());
    field(2, "etcd_disk_wal_fsync_duration_seconds of all members together", &text)
}

/// The field `network`. A round trip of 2 ms gives latencies from 0.5 to 1.5 ms.
fn network(metrics: &[&Metrics]) -> String {
    let round_trip = match measured::round_trip(metrics) {
        Some(trip) => sourced(
            trip.min(LONGEST_ROUND_TRIP),
            "around half of the median of etcd_network_peer_round_trip_time_seconds",
        ),
        None => sourced(Duration::from_millis(2), "assumed"),
    };

    // One way takes half of the round trip, give or take a quarter.
    let quarter_micros = round_trip.value.nanos() / 4_000;
    let low = Duration::from_micros(quarter_micros);
    let high = Duration::from_micros(quarter_micros * 3);
    field(1, round_trip.origin, &format!("network: (default: (latency: Uniform(\"{low}\", \"{high}\")))"))
}

fn clients(metrics: &[&Metrics], settings: &Settings) -> String {
    let timeout = settings.timeout.value;
    let highest_rate = MOST_OPERATIONS / timeout.as_secs_f64();
    let load = Load::new(metrics, settings.voters.value, highest_rate);

    let text = format!(
        "clients: (count: 4, arrival: OpenLoop(rate: {}), mix: (put: {}, get: {}), timeout: \"{timeout}\")",
        load.rate.ceil(),
        load.put_percent / 100.0,
        (100.0 - load.put_percent) / 100.0
    );
    field(1, &load.origin, &text)
}

/// What the clients of the scenario do.
struct Load {
    /// Operations a second.
    rate: f64,
    put_percent: f64,
    origin: String,
}

impl Load {
    /// The measured load, up to `highest_rate`. If the metrics have no writes, a light load of puts.
    fn new(metrics: &[&Metrics], voters: usize, highest_rate: f64) -> Self {
        let Some((writes, reads)) = measured::load(metrics, voters).filter(|(writes, _)| *writes > 0.0)
        else {
            return Self { rate: highest_rate / 2.0, put_percent: 100.0, origin: "assumed".into() };
        };

        let rate = writes + reads;
        let fewer = if rate > highest_rate { "; fewer keep runs short" } else { "" };
        Self {
            rate: rate.min(highest_rate),
            put_percent: (100.0 * writes / rate).ceil().min(100.0),
            origin: format!("the metrics have {writes:.1} writes and {reads:.1} reads a second{fewer}"),
        }
    }
}

/// The lines of one fault, below its origin. `number` is its place among `faults`, from 1.
fn fault_lines(number: usize, fault: &Fault<'_>, faults: &Faults<'_>, system: System) -> String {
    let actions = actions(number, fault, faults, system);
    let length =
        if fault.kind == Kind::Transfer { String::new() } else { format!(" for: \"{}\",", fault.length) };

    // Each action needs an id of its own: "fault 2a", "fault 2b".
    let mut lines = Vec::new();
    for (action, letter) in actions.iter().zip('a'..) {
        let part = if actions.len() > 1 { letter.to_string() } else { String::new() };
        lines.push(format!("(id: \"fault {number}{part}\", at: \"{}\",{length} do: {action})", fault.at));
    }
    field(2, &origin(fault, &faults.members), &lines.join(",\n"))
}

/// What the fault with this number does, in the language of scenarios: one action for each target.
fn actions(number: usize, fault: &Fault<'_>, faults: &Faults<'_>, system: System) -> Vec<String> {
    match fault.kind {
        Kind::Crash => vec!["Crash(Leader)".into()],
        Kind::Stop { hands_over } => vec![format!("Stop(target: Leader, hand_over: {hands_over})")],
        Kind::Transfer if system.missing_call(ActionKind::Transfer).is_some() => {
            vec!["StepDown(Leader)".into()]
        }
        Kind::Transfer => vec!["Transfer(Follower(1))".into()],
        Kind::Pause => vec!["Pause(Leader)".into()],
        Kind::DiskStall => vec!["DiskStall(Leader)".into()],
        Kind::LeaderAlone => vec!["Clog(isolate: Leader)".into()],
        Kind::FollowerAlone => vec!["Clog(isolate: Follower(1))".into()],
        Kind::Link => vec![r#"Clog(cut: ["leader-follower1"])"#.into()],
        Kind::FollowerDown => {
            // Other faults aim at the first follower, so those that are down are counted from the last.
            let is_down_then =
                |other: &&Fault<'_>| other.kind == Kind::FollowerDown && other.seen == fault.seen;
            let earlier = faults.list[..number - 1].iter().filter(is_down_then).count();
            vec![format!("Crash(Follower({}))", faults.followers.saturating_sub(earlier).max(1))]
        }
        Kind::FollowersStall => {
            (1..=faults.too_many).rev().map(|follower| format!("DiskStall(Follower({follower}))")).collect()
        }
    }
}

/// The comment above a fault in the scenario: its cause, how certain that is, and the log lines that show it.
fn origin(fault: &Fault<'_>, members: &[&str]) -> String {
    let why = fault.why[0];
    let seen = format!("{} {}", fault.seen.day(), fault.seen.clock());
    if fault.kind == Kind::FollowerDown {
        return format!("The logs show that another member did not run at {seen}.");
    }

    let mut text = match fault.is_assumed() {
        true => format!("assumed: the logs don't tell the cause of what happened at {seen}."),
        false => format!("{}: {}, at {seen}.", why.certainty, why.cause.title()),
    };

    let evidence = fault.why.iter().flat_map(|why| &why.evidence).take(MOST_CITATIONS);
    let citations: Vec<String> = evidence.map(|line| citation(line, members)).collect();
    if !citations.is_empty() {
        text += &format!(" See {}.", citations.join(", "));
    }

    // A transfer has no length to comment on.
    if fault.kind == Kind::Transfer {
        return text;
    }
    if !fault.has_length {
        text += " Its length is assumed.";
    } else if let Some(real) = fault.shortened_from {
        text += &format!(" It really lasted {real}.");
    }
    text
}

/// Where a line stands in the logs. Its member gets a number, since the name is text of a log.
fn citation(evidence: &Evidence, members: &[&str]) -> String {
    match members.iter().position(|name| Some(*name) == evidence.member.as_deref()) {
        Some(place) => format!("line {} of member {}", evidence.line, place + 1),
        None => format!("line {}", evidence.line),
    }
}
