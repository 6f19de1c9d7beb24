//! The figures of a run, each with its definition.

use super::page::{FAINT, Grid};
use super::replication::catch_up_lines;
use super::text::blamed_faults;
use super::times::short_ns;
use squall_core::collections::SortedSet;
use squall_core::replica::NoChange;
use squall_core::time::{Duration, Time};
use squall_judges::format::{count, counted, percent, short, wrap};
use squall_judges::{Breakers, Counters, Flooded, FrameFaults, Inbox};
use squall_report::{Lag, Report};
use std::cmp::Reverse;
use std::fmt::Display;

/// The table of a run's figures, with definitions wrapped to `room` characters. Features that the run did not
/// use are left out.
pub(super) fn table(report: &Report, room: usize) -> Grid {
    let grid = Grid { right: vec![1], names: &["figure", "value", "definition"], ..Grid::default() };
    let mut table = Table { grid, room };
    let (counters, has_clients) = (&report.counters, report.service.invoked > 0);
    table.leadership(report);
    if has_clients {
        table.service(report);
        table.latency(report);
    }
    table.messages(counters);
    table.message_faults(&counters.frame_faults);
    if has_clients {
        table.requests(report);
    }
    table.floods(&counters.floods);
    table.defences(counters);
    table.reads(counters);
    table.sessions(counters);
    table.transfers(counters);
    table.changes(counters);
    table.snapshots(counters);
    report.inboxes.iter().for_each(|inbox| table.inboxes(inbox));
    table.grid
}

/// For how long and how far each member lagged, the longest first.
pub(super) fn lagging(report: &Report, lags: &[Lag]) -> Vec<String> {
    let end = Time::ZERO + report.simulated;
    let nodes: SortedSet<_> = lags.iter().map(|lag| lag.node).collect();
    let describe = |node| {
        let lags = || lags.iter().filter(|lag| lag.node == node);
        let time = lags().fold(Duration::ZERO, |sum, lag| sum + lag.to.unwrap_or(end).since(lag.from));
        let extent = lag_extent(&lags().collect::<Vec<_>>());
        // A fault that caused an outage is explained there.
        let own = report.lags.iter().filter(|lag| lag.node == node && lags().any(|own| own.from == lag.from));
        let longest = own.max_by_key(|lag| lag.to.unwrap_or(end).since(lag.from));
        let is_known =
            |name: &&str| report.outages.iter().any(|outage| outage.blame.fault_names().contains(name));
        let cause = match longest.map(|lag| (&lag.why, lag.blame.fault_names())) {
            Some((Some(why), faults)) if faults.is_empty() || !faults.iter().all(is_known) => {
                format!("; it fell behind when {why}{}", blamed_faults(&faults))
            }
            _ => String::new(),
        };
        (Reverse(time), format!("{node} for {} {extent}{cause}", short(time)))
    };
    let sorted: SortedSet<_> = nodes.into_iter().map(describe).collect();
    sorted.into_iter().map(|(_, text)| text).collect()
}

/// How far a member was behind in these lags, and what came of it: "by up to 9 entries, got 1 snapshot".
pub fn lag_extent(lags: &[&Lag]) -> String {
    let entries = counted_entries(lags.iter().map(|lag| lag.entries).max().unwrap_or(0));
    let sent = lags.iter().map(|lag| lag.snapshots_sent).sum();
    let snapshots = match lags.iter().map(|lag| lag.snapshots).sum() {
        got if got < sent => format!(", got {got} of {} sent to it", counted(sent, "snapshot")),
        0 => String::new(),
        snapshots => format!(", got {}", counted(snapshots, "snapshot")),
    };
    let never = if lags.iter().any(|lag| lag.to.is_none()) { ", still behind at the end" } else { "" };
    let periods = match lags.len() {
        1 => String::new(),
        periods => format!(" in {periods} periods"),
    };
    format!("by up to {entries}{periods}{snapshots}{never}")
}

pub(super) fn counted_entries(entries: u64) -> String {
    if entries == 1 { "1 entry".into() } else { format!("{} entries", count(entries)) }
}

struct Table {
    grid: Grid,
    /// Width of the definitions.
    room: usize,
}

impl Table {
    fn add(&mut self, name: &str, value: String, meaning: &str) {
        let style = (!meaning.is_empty()).then_some((2, FAINT));
        self.grid.push_styled(vec![name.into(), value, wrap(meaning, self.room)], style);
    }

    fn count(&mut self, name: &str, number: u64, meaning: &str) {
        self.add(name, count(number), meaning);
    }

    fn count_if_any(&mut self, name: &str, number: u64, meaning: &str) {
        if number > 0 {
            self.count(name, number, meaning);
        }
    }

    /// Adds a total with the reasons that occurred, or with `otherwise` if none did.
    fn by_reason(&mut self, name: &str, reasons: &[(impl Display, u64)], otherwise: &str) {
        self.count(name, total(reasons), occurred(reasons).as_deref().unwrap_or(otherwise));
    }

    fn leadership(&mut self, report: &Report) {
        let counters = &report.counters;
        let available = report.share_with_leader().map_or("-".into(), percent);
        self.add("leader availability", available, "share of the run with a leader that can reach a quorum");
        self.add("without a leader", short(report.time_without_leader()), "in total");
        let record = &report.election_record;
        for (name, election, meaning) in [
            ("cold start", record.cold_start(), "until the first leader"),
            ("longest failover", record.longest_failover(), "from the loss of a leader until a new one"),
        ] {
            if let Some(election) = election {
                self.add(name, super::elections::length(election), meaning);
            }
        }
        self.count("terms", counters.terms, "highest term of any node");
        self.count("candidacies", counters.candidacies, "how often a node started an election");
        self.count("elections", counters.elections, "how often a node won an election");
        self.count(
            "leader changes",
            counters.leader_changes,
            "how often a new leader followed; a re-election counts too",
        );
        let lagging = lagging(report, &report.lags);
        self.count_if_any("members that lagged", lagging.len() as u64, &lagging.join("; "));
        let catch_ups = catch_up_lines(&report.catch_ups).join("; ");
        self.count_if_any("catch-ups", report.catch_ups.len() as u64, &catch_ups);
    }

    fn service(&mut self, report: &Report) {
        let clients = &report.clients;
        let share = |share: Option<f64>| share.map_or("-".into(), percent);
        let meaning =
            format!("{} completed, of {}", count(clients.done), counted(clients.operations, "operation"));
        self.add("client availability", share(clients.share_of_operations()), &meaning);

        let (failed, refused, unknown) =
            (clients.operations - clients.done, report.service.refused, report.service.unknown);
        let [refused, unknown, overdue] =
            [refused, unknown, failed.saturating_sub(refused + unknown)].map(count);
        let meaning = format!(
            "refused: {refused}; without an answer in time: {unknown}; still waiting at the end: {overdue}"
        );
        self.count("not done", failed, &meaning);

        let meaning = "share of the time since the first operation, without outages and missed deadlines";
        self.add("time with service", share(clients.share_of_time()), meaning);
        if let Some(wait) = clients.mean_wait {
            self.add(
                "mean wait",
                short(wait),
                "from the start of an operation until its client has a success",
            );
        }
        self.add("downtime", short(clients.downtime), &format!("in {}", counted(clients.outages, "outage")));
        if clients.outages > 1 {
            self.add("longest outage", short(clients.longest_outage), "");
        }
    }

    fn latency(&mut self, report: &Report) {
        let clients = &report.clients;
        if clients.latency_p50.is_some() {
            for (rank, latency) in
                [(50, clients.latency_p50), (90, clients.latency_p90), (99, clients.latency_p99)]
            {
                let meaning = match latency {
                    Some(_) => format!("{rank} % of all operations succeeded within this time"),
                    None => format!("none, since over {} % failed or were held up by a failure", 100 - rank),
                };
                self.add(&format!("client latency p{rank}"), latency.map_or("-".into(), short), &meaning);
            }
        }

        if let Some(latency) = report.service.latency {
            self.add("client latency mean", short_ns(latency.mean), "of completed operations only");
            self.add("client latency max", short_ns(latency.max), "of completed operations only");
        }
    }

    fn messages(&mut self, counters: &Counters) {
        self.count("messages sent", counters.frames_sent, "between nodes");
        self.count("messages delivered", counters.frames_delivered, "including duplicates");
        let lost = counters.frames_lost.by_reason();
        let why = occurred(&lost).map_or(String::new(), |why| format!(" ({why})"));
        let meaning = match counters.client_frames_lost {
            0 => format!("between nodes{why}"),
            clients => format!("{} between nodes{why}, {} of clients", count(total(&lost)), count(clients)),
        };
        self.count("messages lost", total(&lost) + counters.client_frames_lost, &meaning);
        self.count("messages duplicated", counters.frames_duplicated, "by the network");
        let rejected = counters.frames_rejected.by_reason();
        self.by_reason("messages rejected", &rejected, "by the receiver, before Raft saw them");
        self.count(
            "stale replies",
            counters.replies_stale,
            "arrived when the node no longer waited for them",
        );
        self.count("calls failed", counters.calls_failed, "requests between nodes without an answer in time");
        self.count("entries committed", counters.entries_committed, "highest index known to be committed");
        let rejected = counters.client_frames_rejected.by_reason();
        if let Some(why) = occurred(&rejected) {
            self.count(
                "client messages rejected",
                total(&rejected),
                &format!("to or from clients, such as replies that came too late; {why}"),
            );
        }
    }

    /// Faults that hit messages, and how many of the altered ones were believed.
    fn message_faults(&mut self, faults: &FrameFaults) {
        self.count_if_any("messages corrupted", faults.corrupted, "how often a fault changed a message");
        self.count_if_any("messages misdirected", faults.misdirected, "delivered to the wrong node");
        self.count_if_any("messages replayed", faults.replayed, "old ones of the same link, delivered again");
        self.count_if_any("messages delayed", faults.delayed, "by faults");
        let meaning = format!("sent by a stranger; delivered: {}", count(faults.forged_delivered));
        self.count_if_any("messages forged", faults.forged, &meaning);
        if faults.corrupted + faults.forged > 0 {
            self.count(
                "messages believed",
                faults.believed,
                "corrupted or forged ones that passed every check",
            );
        }
    }

    /// Requests of clients.
    fn requests(&mut self, report: &Report) {
        let counters = &report.counters;
        let ratio = |part: u64, whole: u64| match whole {
            0 => "-".into(),
            _ => format!("{:.2}", part as f64 / whole as f64),
        };
        let busy = if counters.requests_put_off > 0 { ", or busy" } else { "" };
        let meaning = format!("by nodes that were not the leader{busy}");
        self.count("requests refused", counters.requests_refused, &meaning);
        let commands = counters.requests_acknowledged + counters.floods.acknowledged;
        let floods = if counters.floods.acknowledged > 0 { ", including those of floods" } else { "" };
        let meaning = format!("messages between nodes for each operation that was done{floods}");
        self.add("messages per command", ratio(counters.frames_delivered, commands), &meaning);
        let each = ratio(counters.requests_sent, report.service.done);
        let meaning = format!("by clients; {each} for each completed operation");
        self.count("requests sent", counters.requests_sent, &meaning);
        let spent = count(counters.retry_budgets_spent);
        let meaning = format!("since clients had reached their limit of retries; budgets spent: {spent}");
        self.count_if_any("operations given up", counters.operations_forgone, &meaning);
    }

    fn floods(&mut self, floods: &Flooded) {
        let Flooded { sent, lost, turned_away, refused, accepted, acknowledged } = *floods;
        let parts = [
            ("appended to the log", accepted),
            ("acknowledged", acknowledged),
            ("refused", refused),
            ("turned away", turned_away),
            ("lost", lost),
        ];
        let parts = occurred(&parts).map_or(String::new(), |parts| format!("; {parts}"));
        self.count_if_any("requests of floods", sent, &format!("sent by faults, not by clients{parts}"));
    }

    /// What limits, access rights and circuit breakers kept away.
    fn defences(&mut self, counters: &Counters) {
        let meaning = "by leaders that were handing over or had reached a limit";
        self.count_if_any("requests put off", counters.requests_put_off, meaning);
        let denied = counters.frames_denied.by_reason();
        if let Some(why) = occurred(&denied) {
            self.count("messages denied", total(&denied), &why);
        }
        let Breakers { opened, probes_failed, probes_succeeded } = counters.breakers;
        if opened > 0 {
            let [succeeded, failed] = [probes_succeeded, probes_failed].map(count);
            let meaning = format!("after failed calls; probes succeeded: {succeeded}, failed: {failed}");
            self.count("breakers opened", opened, &meaning);
            self.count("messages shed", counters.frames_shed, "not sent: open breaker or full queue");
        }
    }

    /// Reads without a log entry.
    fn reads(&mut self, counters: &Counters) {
        let served = counters.reads_served.by_right();
        if let Some(how) = occurred(&served) {
            self.count("reads served", total(&served), &how);
            self.count("read rounds", counters.read_rounds, "in which a leader confirmed its leadership");
        }
    }

    fn sessions(&mut self, counters: &Counters) {
        if counters.sessions_opened == 0 {
            return;
        }
        let [expired, disowned] = [counters.sessions_expired, counters.commands_disowned].map(count);
        self.count("sessions opened", counters.sessions_opened, &format!("by clients; expired: {expired}"));
        let meaning = format!(
            "repeated commands, answered from the session without effect; refused because the session was gone: {disowned}"
        );
        self.count("repeats answered", counters.repeats_answered, &meaning);
    }

    fn transfers(&mut self, counters: &Counters) {
        let refused = counters.transfers_refused.by_reason();
        if counters.transfers_begun == 0 && total(&refused) == 0 {
            return;
        }
        let [asked, aborted] = [counters.transfers_asked, counters.transfers_aborted].map(count);
        let meaning =
            format!("of leadership; successors told to start an election: {asked}, aborted: {aborted}");
        self.count("transfers begun", counters.transfers_begun, &meaning);
        self.by_reason("transfers refused", &refused, "by the leader");
    }

    /// Membership changes.
    fn changes(&mut self, counters: &Counters) {
        if counters.changes_asked == 0 {
            return;
        }
        // One counter stands for both reasons.
        let refused = counters.changes_refused.by_reason().map(|(why, number)| match why {
            NoChange::AnotherOpen => (format!("{why} (or max_learners is reached)"), number),
            _ => (why.to_string(), number),
        });
        self.count("changes requested", counters.changes_asked, "of the members, by operators");
        self.by_reason("changes refused", &refused, "by the node that got the request");
        self.count("changes begun", counters.changes_begun, "by leaders");
        self.count("changes done", counters.changes_done, "completed by the leader that began them");
        let aborted = counters.changes_aborted.by_reason();
        self.by_reason("changes aborted", &aborted, "by the leader that began them");
    }

    fn snapshots(&mut self, counters: &Counters) {
        if counters.snapshots_taken + counters.snapshots_installed == 0 {
            return;
        }
        let [installed, cut] = [counters.snapshots_installed, counters.logs_cut].map(count);
        let meaning = format!(
            "by nodes, of their own state; installed from a leader: {installed}, logs compacted: {cut}"
        );
        self.count("snapshots taken", counters.snapshots_taken, &meaning);
    }

    fn inboxes(&mut self, inbox: &Inbox) {
        let meaning = "most messages that waited at one node, without the one being processed";
        self.count("longest inbox", inbox.longest, meaning);
        for (senders, lane) in [("nodes", &inbox.nodes), ("clients", &inbox.clients)] {
            if let Some(waited) = lane.waited {
                let [mean, p99, max] = [waited.mean, waited.p99, waited.max].map(short_ns);
                let meaning = format!(
                    "mean time that messages from {senders} waited in a node's inbox; p99 {p99}, max {max}"
                );
                self.add(&format!("inbox wait of {senders}"), mean, &meaning);
            }
            let meaning = format!("messages from {senders} dropped because a node's inbox was full");
            self.count(&format!("inbox drops of {senders}"), lane.dropped, &meaning);
        }
        let meaning =
            "requests rejected at once because the inbox was full, as busy or with the leader's address";
        self.count("turned away", inbox.turned_away, meaning);
    }
}

fn total<R>(reasons: &[(R, u64)]) -> u64 {
    reasons.iter().map(|(_, times)| times).sum()
}

/// The reasons that occurred, each with its number; none if none did.
fn occurred(reasons: &[(impl Display, u64)]) -> Option<String> {
    let occurred = reasons.iter().filter(|(_, times)| *times > 0);
    let occurred: Vec<String> =
        occurred.map(|(reason, times)| format!("{reason}: {}", count(*times))).collect();
    (!occurred.is_empty()).then(|| occurred.join("; "))
}
