//! Writes an incident as a scenario, with the origin of each value above it.
//!
//! **No text of a log or of a file's name gets into it**: only numbers, and words of this module.

use super::faults::{Fault, Faults, Kind};
use super::{measured, rounded};
use squall_core::plan::System;
use squall_core::time::Duration;
use squall_judges::report::format::{counted, wrap};
use squall_logs::{Cluster, Metrics, Origin};

/// The most operations of clients in one election timeout. More would only take time.
const MOST_OPERATIONS: f64 = 100.0;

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
        let system = match cluster.map(|it| it.system) {
            None | Some(squall_logs::System::Etcd) => sourced(System::Etcd, ""),
            Some(squall_logs::System::Consul) => sourced(System::Consul, ""),
            Some(squall_logs::System::Nomad) => sourced(System::Nomad, ""),
            Some(squall_logs::System::Vault) => sourced(System::Vault, ""),
            Some(_) => sourced(System::Consul, "assumed: the lines may also be of Nomad or Vault"),
        };
        let probed = metrics.iter().map(|it| it.peers + 1).max().unwrap_or(0);
        let voters = match (
            cluster.map_or(0, |cluster| cluster.standing.voters.unwrap_or(cluster.members.len())),
            probed,
        ) {
            (named @ 3..=9, _) => sourced(named, "the members that the logs name"),
            (_, 3..=9) => sourced(probed, "the members that the metrics name"),
            _ => sourced(3, "assumed"),
        };
        let is_usual = |it: &Duration| (Duration::from_millis(10)..=Duration::from_secs(60)).contains(it);
        let logged = cluster.and_then(|it| it.election_timeout).map(rounded).filter(is_usual);
        let likely = cluster.map_or(1_000, |it| it.likely_election_timeout.micros() / 1_000);
        let (step, most) = if system.value == System::Etcd { (100, 500) } else { (1_000, 10) };
        let likely = Duration::from_millis(((likely + step / 2) / step).clamp(1, most) * step);
        let is_estimated =
            cluster.is_some_and(|cluster| cluster.election_timeout_origin == Origin::Estimated);
        let timeout = logged.map_or(
            sourced(
                likely,
                if is_estimated { "estimated from several waits" } else { "assumed: the default" },
            ),
            |it| sourced(it, "logged"),
        );
        let fits = |it: &Duration| *it > Duration::ZERO && it.saturating_mul(5) <= timeout.value;
        let tenth = sourced(
            Duration::from_nanos(timeout.value.nanos() / 10),
            "assumed: a tenth of the election timeout",
        );
        let heartbeat = cluster
            .and_then(|it| it.heartbeat)
            .map(rounded)
            .filter(fits)
            .map_or(tenth, |it| sourced(it, "logged"));
        let has_campaigns = cluster.is_some_and(|it| {
            !it.campaigns_in_vain.is_empty() || it.outages.iter().any(|it| it.campaigns > 0)
        });
        let version =
            cluster.filter(|_| system.value == System::Etcd).and_then(|cluster| cluster.version.as_deref());
        let is_before_pre_vote = version.is_some_and(|version| {
            ["2.", "3.0.", "3.1.", "3.2.", "3.3.", "3.4."].iter().any(|old| version.starts_with(old))
        });
        let pre_vote = match cluster.and_then(|it| it.pre_vote) {
            Some(is_on) => sourced(is_on, "logged"),
            None if is_before_pre_vote => sourced(false, "the default of this version of etcd"),
            None if has_campaigns => sourced(false, "the logs have campaigns, and no pre-vote"),
            None => sourced(true, "assumed: the default, except in old versions such as etcd 3.4"),
        };
        Self { system, voters, timeout, heartbeat, pre_vote }
    }
}

/// A field at some depth of brackets, below a comment unless that is empty.
fn field(depth: usize, comment: &str, text: &str) -> String {
    let indent = "    ".repeat(depth);
    let comment = wrap(comment, 96 - indent.len());
    let comment = comment.lines().filter(|line| !line.is_empty()).map(|line| format!("{indent}// {line}\n"));
    comment.chain(format!("{text},").lines().map(|line| format!("{indent}{line}\n"))).collect()
}

pub(super) fn write(settings: &Settings, metrics: &[&Metrics], faults: &Faults<'_>) -> String {
    let Settings { system, voters, timeout, heartbeat, pre_vote } = settings;
    let (least, most) = (timeout.value, timeout.value.saturating_mul(2));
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
    let list: String = (1..).zip(&faults.list).map(|(number, it)| fault(number, it, faults)).collect();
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
        faults.duration(least),
        cluster.concat(),
        network(metrics),
        clients(metrics, settings),
    )
}

fn disk(metrics: &[&Metrics]) -> String {
    let Some(flushes) = measured::flushes(metrics) else {
        return field(2, "assumed", r#"disk: (flush: Uniform("500us", "2ms"))"#);
    };
    let bucket = |(bound, count): &(Duration, u64)| format!("    (up_to: \"{bound}\", count: {count}),\n");
    let buckets: String = flushes.histogram.buckets().iter().map(bucket).collect();
    let text = format!("disk: (measured: (seconds: {}, buckets: [\n{buckets}]))", flushes.over.as_secs_f64());
    field(2, "etcd_disk_wal_fsync_duration_seconds of all members together", &text)
}

fn network(metrics: &[&Metrics]) -> String {
    let (trip, origin) = match measured::round_trip(metrics) {
        Some(trip) => (
            trip.min(Duration::from_secs(60)),
            "around half of the median of etcd_network_peer_round_trip_time_seconds",
        ),
        None => (Duration::from_millis(2), "assumed"),
    };
    let [low, high] = [1, 3].map(|quarters| Duration::from_micros(trip.nanos() / 4_000 * quarters));
    field(1, origin, &format!("network: (default: (latency: Uniform(\"{low}\", \"{high}\")))"))
}

fn clients(metrics: &[&Metrics], settings: &Settings) -> String {
    let timeout = settings.timeout.value;
    let most = MOST_OPERATIONS / timeout.as_secs_f64();
    let (rate, puts, origin) = match measured::load(metrics, settings.voters.value)
        .filter(|(writes, _)| *writes > 0.0)
    {
        Some((writes, reads)) => {
            let fewer = if writes + reads > most { "; fewer keep runs short" } else { "" };
            let origin = format!("the metrics have {writes:.1} writes and {reads:.1} reads a second{fewer}");
            ((writes + reads).min(most), (100.0 * writes / (writes + reads)).ceil().min(100.0), origin)
        }
        None => (most / 4.0, 100.0, "assumed".into()),
    };
    let text = format!(
        "clients: (count: 4, arrival: OpenLoop(rate: {}), mix: (put: {}, get: {}), timeout: \"{timeout}\")",
        rate.ceil(),
        puts / 100.0,
        (100.0 - puts) / 100.0
    );
    field(1, &origin, &text)
}

fn fault(number: usize, fault: &Fault<'_>, faults: &Faults<'_>) -> String {
    let followers =
        |action: &str| (1..=faults.too_many).map(|it| format!("{action}(Follower({it}))")).rev().collect();
    let actions: Vec<String> = match fault.kind {
        Kind::Crash => vec!["Crash(Leader)".into()],
        Kind::Stop { hands_over } => vec![format!("Stop(target: Leader, hand_over: {hands_over})")],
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
        Kind::FollowersStall => followers("DiskStall"),
    };
    let length =
        if fault.kind == Kind::Transfer { String::new() } else { format!(" for: \"{}\",", fault.length) };
    let line = |(action, letter): (&String, char)| {
        let part = if actions.len() > 1 { letter.to_string() } else { String::new() };
        format!("(id: \"fault {number}{part}\", at: \"{}\",{length} do: {action})", fault.at)
    };
    let lines: Vec<String> = actions.iter().zip('a'..).map(line).collect();
    field(2, &origin(fault, &faults.members), &lines.join(",\n"))
}

/// What a fault rests on.
fn origin(fault: &Fault<'_>, members: &[&str]) -> String {
    let (why, seen) = (fault.why[0], format!("{} {}", fault.seen.day(), fault.seen.clock()));
    if fault.kind == Kind::FollowerDown {
        return format!("The logs show that another member did not run at {seen}.");
    }

    let mut text = match fault.is_assumed() {
        true => format!("assumed: the logs don't tell the cause of what happened at {seen}."),
        false => format!("{}: {}, at {seen}.", why.certainty, why.cause.title()),
    };
    let place = |line: &squall_logs::Evidence| {
        let member = members.iter().position(|it| Some(*it) == line.member.as_deref());
        member.map_or(format!("line {}", line.line), |place| {
            format!("line {} of member {}", line.line, place + 1)
        })
    };
    let lines: Vec<String> = fault.why.iter().flat_map(|why| &why.evidence).take(8).map(place).collect();
    if !lines.is_empty() {
        text += &format!(" See {}.", lines.join(", "));
    }
    match fault.shortened_from {
        _ if fault.kind == Kind::Transfer => text,
        _ if !fault.has_length => text + " Its length is assumed.",
        Some(real) => format!("{text} It really lasted {real}."),
        None => text,
    }
}
