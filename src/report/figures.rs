//! The figures of a run, each with its definition.

use super::FrameFaults;
use super::format::{count, counted, moment, percent, short};
use super::{Breakers, Counters, Flooded, Inbox, Report};
use crate::report::times::short_ns;
use squall_core::replica::NoChange;
use squall_core::time::{Duration, Time};
use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::fmt::Display;

/// A figure with its definition.
pub(super) struct Figure {
    pub(super) name: &'static str,
    pub(super) value: String,
    pub(super) meaning: String,
}

/// All figures of a run, in the order of the report. Those about clients are left out if there were none.
pub(super) fn figures(report: &Report) -> Vec<Figure> {
    let mut all = leadership(report);
    if report.service.invoked > 0 {
        all.extend(service(report));
    }
    all.extend(traffic(report));
    all.extend(report.inboxes.iter().flat_map(inboxes));
    all
}

fn figure(name: &'static str, value: String, meaning: impl Into<String>) -> Figure {
    Figure { name, value, meaning: meaning.into() }
}

fn leadership(report: &Report) -> Vec<Figure> {
    let counters = &report.counters;
    let longest = report.elections.iter().map(|election| election.vacant).max().unwrap_or_default();
    let or_none = |share: Option<f64>| share.map_or("-".into(), percent);
    let mut all = vec![
        figure(
            "leader availability",
            or_none(report.leader_availability()),
            "share of the run with a leader that can reach a quorum",
        ),
        figure(
            "without a leader",
            short(report.leaderless()),
            format!("in total; the longest period lasted {}", short(longest)),
        ),
        figure("terms", count(counters.terms), "highest term of any node"),
        figure("candidacies", count(counters.candidacies), "how often a node started an election"),
        figure("elections", count(counters.elections), "how often a node won one"),
        figure("leader changes", count(counters.leader_changes), "including the same leader in a later term"),
    ];
    let lagging = lagging(report);
    if !lagging.is_empty() {
        all.push(figure("members that lagged", count(lagging.len() as u64), lagging.join("; ")));
    }
    all
}

/// For how long and how far each member lagged, the longest first.
pub(super) fn lagging(report: &Report) -> Vec<String> {
    let end = Time::ZERO + report.simulated;
    let nodes: BTreeSet<_> = report.lags.iter().map(|lag| lag.node).collect();
    let describe = |node| {
        let lags = || report.lags.iter().filter(|lag| lag.node == node);
        let time = lags().fold(Duration::ZERO, |sum, lag| sum + lag.to.unwrap_or(end).since(lag.from));
        let entries = counted_entries(lags().map(|lag| lag.entries).max().unwrap_or(0));
        let sent = lags().map(|lag| lag.snapshots_sent).sum();
        let snapshots = match lags().map(|lag| lag.snapshots).sum() {
            got if got < sent => format!(", got {got} of {} sent to it", counted(sent, "snapshot")),
            0 => String::new(),
            snapshots => format!(", got {}", counted(snapshots, "snapshot")),
        };
        let never = if lags().any(|lag| lag.to.is_none()) { ", still behind at the end" } else { "" };
        // A fault that caused an outage is explained there.
        let longest = lags().max_by_key(|lag| lag.to.unwrap_or(end).since(lag.from));
        let cause = longest
            .filter(|lag| {
                lag.fault.is_none() || report.outages.iter().all(|outage| outage.fault != lag.fault)
            })
            .and_then(|lag| Some((lag.why.as_ref()?, lag.fault.as_ref().map(|it| format!(" (fault: {it})")))))
            .map_or(String::new(), |(why, fault)| {
                format!("; it fell behind when {why}{}", fault.unwrap_or_default())
            });
        (Reverse(time), format!("{node} for {} by up to {entries}{snapshots}{never}{cause}", short(time)))
    };
    let sorted: BTreeSet<_> = nodes.into_iter().map(describe).collect();
    sorted.into_iter().map(|(_, text)| text).collect()
}

fn counted_entries(entries: u64) -> String {
    if entries == 1 { "1 entry".into() } else { format!("{} entries", count(entries)) }
}

fn service(report: &Report) -> Vec<Figure> {
    let service = &report.service;
    let longest = service.windows.iter().max_by_key(|window| (window.length(), Reverse(window.from)));
    let longest = longest.map_or(String::new(), |window| {
        format!(", the longest from {} to {}", moment(window.from), moment(window.to))
    });
    let unserved = service.windows.iter().fold(Duration::ZERO, |sum, window| sum + window.length());
    let mut all = vec![
        figure(
            "client availability",
            report.client_availability().map_or("-".into(), percent),
            format!("{} completed, of {}", count(service.done), counted(service.invoked, "operation")),
        ),
        figure(
            "not done",
            count(service.invoked - service.done),
            format!(
                "refused: {}; without an answer in time: {}; open at the end: {}",
                count(service.refused),
                count(service.unknown),
                count(service.open)
            ),
        ),
        figure(
            "unavailable windows",
            count(service.windows.len() as u64),
            format!(
                "periods of more than {} (the minimum election timeout) in which clients had open operations and none completed; {} \
                 in total{longest}",
                service.threshold,
                short(unserved)
            ),
        ),
        standstills(report),
    ];
    if let Some(latency) = service.latency {
        all.extend([
            figure("client latency mean", short_ns(latency.mean), "of completed operations"),
            figure("client latency p50", short_ns(latency.p50), "percentiles are samples, by nearest rank"),
            figure("client latency p90", short_ns(latency.p90), ""),
            figure("client latency p99", short_ns(latency.p99), ""),
            figure("client latency max", short_ns(latency.max), ""),
        ]);
    }
    all
}

/// The periods with a leader but without progress.
fn standstills(report: &Report) -> Figure {
    let sums = report.standstill_sums();
    let longest = sums.longest_from_ns.map_or(String::new(), |from| {
        format!(", the longest {} from {} on", short_ns(sums.longest_ns), moment(Time::from_nanos(from)))
    });
    figure(
        "leader, no progress",
        count(sums.count),
        format!(
            "periods of more than {} with a leader in which clients waited, but no entry took effect and no operation \
             completed; {} in total{longest}",
            report.service.threshold,
            short_ns(sums.total_ns)
        ),
    )
}

/// Faults that hit messages, and how many of the altered ones were believed.
fn done_to_frames(faults: &FrameFaults) -> Vec<Figure> {
    let altered = faults.corrupted + faults.forged;
    let all = [
        ("messages corrupted", faults.corrupted, "number of changes on their way"),
        ("messages misdirected", faults.misdirected, "delivered to the wrong node"),
        ("messages replayed", faults.replayed, "old ones of the same link, delivered again"),
        ("messages delayed", faults.delayed, "by faults"),
    ];
    let hit = all.into_iter().filter(|(_, times, _)| *times > 0);
    let mut figures: Vec<Figure> = hit.map(|(name, times, what)| figure(name, count(times), what)).collect();
    if faults.forged > 0 {
        let what = format!("sent by a stranger; delivered: {}", count(faults.forged_delivered));
        figures.push(figure("messages forged", count(faults.forged), what));
    }
    if altered > 0 {
        let what = "corrupted or forged ones that passed every check";
        figures.push(figure("messages believed", count(faults.believed), what));
    }
    figures
}

fn traffic(report: &Report) -> Vec<Figure> {
    let counters = &report.counters;
    let lost = counters.frames_lost.by_reason();
    let rejected = counters.frames_rejected.by_reason();
    let mut all = vec![
        figure("messages sent", count(counters.frames_sent), "between nodes"),
        figure("messages delivered", count(counters.frames_delivered), "including duplicates"),
        figure("messages lost", sum(&lost), reasons(&lost, "on their way")),
        figure("messages duplicated", count(counters.frames_duplicated), "on their way"),
        figure(
            "messages rejected",
            sum(&rejected),
            reasons(&rejected, "by the receiver, before Raft saw them"),
        ),
        figure(
            "stale replies",
            count(counters.replies_stale),
            "arrived when the node no longer waited for them",
        ),
        figure(
            "calls failed",
            count(counters.calls_failed),
            "requests between nodes without an answer in time",
        ),
        figure("entries committed", count(counters.entries_committed), "highest index known to be committed"),
    ];
    all.extend(with_clients(counters));
    all.extend(done_to_frames(&counters.frame_faults));
    all.extend(asked(report));
    all.extend(flooded(&counters.floods));
    if counters.requests_put_off > 0 {
        let note = "by leaders that were handing over or had reached a limit";
        all.push(figure("requests put off", count(counters.requests_put_off), note));
    }
    let denied = counters.frames_denied.by_reason();
    if denied.iter().any(|(_, times)| *times > 0) {
        let why = "their senders had no right to the function";
        all.push(figure("messages denied", sum(&denied), reasons(&denied, why)));
    }
    all.extend(breakers(counters));
    all.extend(reads(counters));
    all.extend(sessions(counters));
    all.extend(transfers(counters));
    all.extend(changes(counters));
    all.extend(snapshots(counters));
    all
}

/// Rejected messages between clients and nodes, if any.
fn with_clients(counters: &Counters) -> Option<Figure> {
    let rejected = counters.client_frames_rejected.by_reason();
    (total(&rejected) > 0).then(|| {
        let why = reasons(&rejected, "");
        figure("client messages rejected", sum(&rejected), format!("to or from clients; {why}"))
    })
}

/// Requests of floods, if any.
fn flooded(floods: &Flooded) -> Option<Figure> {
    let Flooded { sent, lost, turned_away, refused, accepted, acknowledged } = *floods;
    let parts = [
        ("made entries", accepted),
        ("acknowledged", acknowledged),
        ("refused", refused),
        ("turned away", turned_away),
        ("lost", lost),
    ];
    let parts: Vec<String> = parts
        .iter()
        .filter(|(_, times)| *times > 0)
        .map(|(what, times)| format!("{what}: {}", count(*times)))
        .collect();
    let parts = if parts.is_empty() { String::new() } else { format!("; {}", parts.join("; ")) };
    (sent > 0)
        .then(|| figure("requests of floods", count(sent), format!("sent by faults, not by clients{parts}")))
}

/// Requests of clients, if any.
fn asked(report: &Report) -> Vec<Figure> {
    let counters = &report.counters;
    if report.service.invoked == 0 {
        return Vec::new();
    }
    let is_busy = counters.requests_put_off > 0;
    let refusers =
        if is_busy { "by nodes that were no leader, or busy" } else { "by nodes that were no leader" };
    let commands = counters.requests_acknowledged + counters.floods.acknowledged;
    let per_command = match commands {
        0 => "-".into(),
        commands => format!("{:.2}", counters.frames_delivered as f64 / commands as f64),
    };
    let of_which = match counters.floods.acknowledged {
        0 => "messages delivered for each acknowledged request",
        _ => "messages delivered for each acknowledged request, including those of floods",
    };
    let each = match report.service.done {
        0 => "-".into(),
        done => format!("{:.2}", counters.requests_sent as f64 / done as f64),
    };
    let mut all = vec![
        figure("requests refused", count(counters.requests_refused), refusers),
        figure("messages per command", per_command, of_which),
        figure(
            "requests sent",
            count(counters.requests_sent),
            format!("by clients; {each} for each completed operation"),
        ),
    ];
    if counters.operations_forgone > 0 {
        all.push(figure(
            "operations given up",
            count(counters.operations_forgone),
            format!(
                "early, since clients had reached their limit of retries; budgets spent: {}",
                count(counters.retry_budgets_spent)
            ),
        ));
    }
    all
}

/// Queues at the nodes.
fn inboxes(inbox: &Inbox) -> Vec<Figure> {
    let mut all = vec![figure(
        "longest inbox",
        count(inbox.longest),
        "most messages that waited at one node, without the one being processed",
    )];
    let lanes = [
        ("inbox wait of nodes", "inbox drops of nodes", &inbox.nodes),
        ("inbox wait of clients", "inbox drops of clients", &inbox.clients),
    ];
    for (wait, drops, lane) in lanes {
        if let Some(waited) = lane.waited {
            let meaning = format!(
                "mean time from a message's arrival until its processing began; p99 {}, max {}",
                short_ns(waited.p99),
                short_ns(waited.max)
            );
            all.push(figure(wait, short_ns(waited.mean), meaning));
        }
        all.push(figure(drops, count(lane.dropped), "messages dropped because the inbox was full"));
    }
    all.push(figure(
        "turned away",
        count(inbox.turned_away),
        "requests rejected at once because the inbox was full, as busy or with the leader's address",
    ));
    all
}

/// Circuit breakers, if any opened.
fn breakers(counters: &Counters) -> Vec<Figure> {
    let Breakers { opened, probes_failed, probes_succeeded } = counters.breakers;
    if opened == 0 {
        return Vec::new();
    }
    vec![
        figure(
            "breakers opened",
            count(opened),
            format!(
                "after failed calls; probes succeeded: {}, failed: {}",
                count(probes_succeeded),
                count(probes_failed)
            ),
        ),
        figure("messages shed", count(counters.frames_shed), "not sent: open breaker or full queue"),
    ]
}

/// Reads without a log entry, if any.
fn reads(counters: &Counters) -> Vec<Figure> {
    let served = counters.reads_served.by_right();
    if served.iter().any(|(_, times)| *times > 0) {
        return vec![
            figure("reads served", sum(&served), reasons(&served, "from the store of a node")),
            figure("read rounds", count(counters.read_rounds), "in which a leader confirmed its leadership"),
        ];
    }
    Vec::new()
}

/// Client sessions, if any.
fn sessions(counters: &Counters) -> Vec<Figure> {
    if counters.sessions_opened > 0 {
        return vec![
            figure(
                "sessions opened",
                count(counters.sessions_opened),
                format!("by clients; expired: {}", count(counters.sessions_expired)),
            ),
            figure(
                "repeats answered",
                count(counters.repeats_answered),
                format!(
                    "repeated commands, answered from the session without effect; refused because the session was gone: {}",
                    count(counters.commands_disowned)
                ),
            ),
        ];
    }
    Vec::new()
}

/// Leadership transfers, if any.
fn transfers(counters: &Counters) -> Vec<Figure> {
    let refused = counters.transfers_refused.by_reason();
    if counters.transfers_begun == 0 && total(&refused) == 0 {
        return Vec::new();
    }
    vec![
        figure(
            "transfers begun",
            count(counters.transfers_begun),
            format!(
                "of leadership; successors told to start an election: {}, aborted: {}",
                count(counters.transfers_asked),
                count(counters.transfers_aborted),
            ),
        ),
        figure("transfers refused", sum(&refused), reasons(&refused, "by the leader")),
    ]
}

/// Membership changes, if any.
fn changes(counters: &Counters) -> Vec<Figure> {
    if counters.changes_asked == 0 {
        return Vec::new();
    }
    let (refused, aborted) = (counters.changes_refused.by_reason(), counters.changes_aborted.by_reason());
    // One counter stands for both reasons.
    let refused = refused.map(|(why, number)| match why {
        NoChange::AnotherOpen => (format!("{why} (or max_learners is reached)"), number),
        _ => (why.to_string(), number),
    });
    vec![
        figure("changes requested", count(counters.changes_asked), "of the members, by operators"),
        figure("changes refused", sum(&refused), reasons(&refused, "by the node that got the request")),
        figure("changes begun", count(counters.changes_begun), "by leaders"),
        figure("changes done", count(counters.changes_done), "completed by the leader that began them"),
        figure("changes aborted", sum(&aborted), reasons(&aborted, "by the leader that began them")),
    ]
}

/// Snapshots, if any.
fn snapshots(counters: &Counters) -> Option<Figure> {
    (counters.snapshots_taken + counters.snapshots_installed > 0).then(|| {
        figure(
            "snapshots taken",
            count(counters.snapshots_taken),
            format!(
                "by nodes, of their own state; installed from a leader: {}, logs compacted: {}",
                count(counters.snapshots_installed),
                count(counters.logs_cut)
            ),
        )
    })
}

fn sum<R>(reasons: &[(R, u64)]) -> String {
    count(total(reasons))
}

fn total<R>(reasons: &[(R, u64)]) -> u64 {
    reasons.iter().map(|(_, times)| times).sum()
}

/// The reasons that occurred, or `otherwise` if none did.
fn reasons<R: Display>(reasons: &[(R, u64)], otherwise: &str) -> String {
    let occurred: Vec<String> = reasons
        .iter()
        .filter(|(_, times)| *times > 0)
        .map(|(reason, times)| format!("{reason}: {}", count(*times)))
        .collect();
    if occurred.is_empty() { otherwise.into() } else { occurred.join("; ") }
}
