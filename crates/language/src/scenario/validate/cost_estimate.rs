//! Estimates a run's time and memory. An absurd scenario, such as a heartbeat each nanosecond for a month, is
//! reported at once rather than run for ever. The rates were measured on one core of a 2024 server; a factor
//! of two does not matter.
//!
//! **A scenario that nobody can wait for is refused** by an estimate of its messages and bytes. A world in
//! which a million events happen at one instant ends as a livelock.

use super::mean;
use super::setting::Setting;
use crate::scenario::notes::Notes;
use crate::scenario::path::{FAULTS, Path, STORM};
use squall_core::plan::{Action, Arrival, Clients, End, Hits, Plan, Start, Target};
use squall_core::replica::ReadBy;
use squall_core::time::Time;

/// The field that errors about the whole run point at.
const DURATION: Path<'_> = Path::Root.field("duration");

/// The longest that a run may be expected to take, in seconds: a day.
const LONGEST: f64 = 86_400.0;

/// The same for a random run, of which there are thousands.
const LONGEST_DRAWN: f64 = 2_000.0;

/// A longer run, in seconds, gets a warning.
const LONG: f64 = 3_600.0;

/// How many messages are carried in a second.
const MESSAGES: f64 = 1e6;

/// How many links and nodes are changed in a second.
const CHANGES: f64 = 1e7;

/// How many bytes of snapshots are taken in a second.
const SNAPSHOT_BYTES: f64 = 3e8;

/// The most bytes of memory that a run may be expected to take.
const MOST_BYTES: f64 = 8.0 * GIB;

const GIB: f64 = 1024.0 * 1024.0 * 1024.0;

/// Bytes per entry besides its value, in a log and on a disk together.
const ENTRY_OVERHEAD: f64 = 140.0;

/// Bytes per key besides its value, in a state machine.
const KEY_OVERHEAD: f64 = 40.0;

/// Maximum number of copies of a node's state: in use, as a snapshot in memory and on disk, and being sent or
/// rewritten.
const COPIES: f64 = 6.0;

/// Bytes that the checkers keep of an entry while an absent node still has it on disk.
const CHECKED: f64 = 30.0;

/// Bytes kept of each client operation, from which service is measured.
const OPERATION: f64 = 44.0;

/// Bytes kept of each fault for the report.
const FAULT: f64 = 700.0;

/// Notes an error if a run of this plan would take too long or too much memory, and a warning if it takes
/// long.
pub(in crate::scenario) fn limit(plan: &Plan, notes: &mut Notes<'_>) {
    let load = Load::new(plan);
    let seconds = time(plan, &load, LONGEST, notes);
    if notes.is_clean() && seconds > LONG {
        let message = format!("a run takes about {}", in_words(seconds));
        notes.warn(&DURATION, message, "shorten `duration` or ask for less load, unless it is meant");
    }
    memory(plan, &load, notes);
}

/// The same for a plan that is drawn from a profile.
pub(super) fn limit_drawn(plan: &Plan, notes: &mut Notes<'_>) {
    let load = Load::new(plan);
    time(plan, &load, LONGEST_DRAWN, notes);
    memory(plan, &load, notes);
}

/// How many runs of this plan at a time stay within the limit on memory.
pub fn runs_in_memory(plan: &Plan) -> usize {
    (MOST_BYTES / (Load::new(plan).memory(plan) + bytes_of_history(plan))) as usize
}

fn bytes_of_history(plan: &Plan) -> f64 {
    plan.duration.as_secs_f64() * operations_per_second(plan) * OPERATION
}

/// How many seconds a run takes. Notes an error if they are more than `longest`.
fn time(plan: &Plan, load: &Load, longest: f64, notes: &mut Notes<'_>) -> f64 {
    let changes = faults(plan, longest, notes);
    let snapshots = load.copied(plan) / SNAPSHOT_BYTES;
    let seconds = load.messages / MESSAGES + changes / CHANGES + snapshots;
    if notes.is_clean() && seconds > longest {
        let message = format!(
            "a run would take about {}; at most {} can be waited for",
            in_words(seconds),
            in_words(longest)
        );
        let help = if load.flooded > load.messages / 2.0 {
            "let floods bring fewer requests, or last a shorter time"
        } else if snapshots > seconds / 2.0 {
            "let `snapshot_every` be more, or ask for fewer `keys` or smaller values"
        } else {
            "shorten `duration`, lengthen `heartbeat` and `election_timeout`, or ask for less load"
        };
        notes.error(&DURATION, message, help);
    }
    seconds
}

/// A time in its largest unit.
fn in_words(seconds: f64) -> String {
    let units = [(31_557_600.0, "years"), (86_400.0, "days"), (3_600.0, "hours"), (60.0, "minutes")];
    let (length, unit) =
        units.into_iter().find(|(length, _)| seconds >= 1.5 * length).unwrap_or((1.0, "seconds"));
    format!("{:.0} {unit}", seconds / length)
}

/// The load from clients and floods in a whole run.
struct Load {
    /// How many messages are carried.
    messages: f64,
    /// How many of them floods lead to.
    flooded: f64,
    /// How many entries each log gets.
    entries: f64,
    /// How many bytes these take, in a log and on its disk.
    bytes: f64,
    /// How many bytes the state machine of a node holds.
    state: f64,
}

impl Load {
    fn new(plan: &Plan) -> Self {
        let seconds = plan.duration.as_secs_f64();
        let nodes = f64::from(plan.cluster.nodes());
        let operations = operations_per_second(plan) * tries(plan);
        let round = 2.0 * (nodes - 1.0);
        let raft = &plan.cluster.raft;
        // An operation goes to all, and so may the news that it is committed.
        let rounds = if raft.announce_commits { 2.0 } else { 1.0 };
        let operation = rounds * round + 4.0;
        let heartbeat = plan.all_options().map(|it| it.heartbeat).min().unwrap_or(raft.heartbeat);
        let timeouts = plan
            .all_options()
            .map(|it| it.election_timeout)
            .chain(plan.cluster.raft.quirks.candidate_timeout);
        let heartbeats = round / heartbeat.as_secs_f64();
        let elections = nodes * round / timeouts.min().unwrap_or(raft.election_timeout).0.as_secs_f64();
        let (requests, flooded_bytes) = floods(plan);
        let flooded = requests * operation;
        let (logged, written) = plan.clients.as_ref().map_or((0.0, 0.0), |clients| logged(plan, clients));
        let entries = seconds * operations * logged;
        let value = plan.clients.as_ref().map_or(0.0, |clients| f64::from(clients.value_bytes));
        let keys = plan.clients.as_ref().map_or(0.0, |clients| f64::from(clients.keys));
        let usual = heartbeats + elections + operations * operation + retries_per_second(plan);
        Self {
            messages: seconds * usual + flooded,
            flooded,
            entries: entries + requests,
            bytes: entries * (2.0 * value * written + ENTRY_OVERHEAD) + flooded_bytes,
            state: keys.min(entries * written) * (value + KEY_OVERHEAD),
        }
    }

    /// How many snapshots a node takes, and how many bytes its log and its disk grow to until the next one.
    fn snapshots(&self, plan: &Plan) -> Option<(f64, f64)> {
        let every = f64::from(plan.cluster.raft.snapshot_every?.get());
        let entry = self.bytes / self.entries.max(1.0);
        // An entry counts towards the next snapshot with its size in a message.
        let counted = (entry / 2.0 - ENTRY_OVERHEAD / 3.0).max(1.0);
        let snapshots = self.entries * (counted / every).min(1.0);
        let trailing = plan.cluster.raft.quirks.trailing_bytes.map_or(0.0, f64::from);
        Some((snapshots, (2.0 * every.max(counted) + trailing) * entry / counted))
    }

    /// How many bytes of snapshots all nodes take.
    fn copied(&self, plan: &Plan) -> f64 {
        let snapshots = self.snapshots(plan).map_or(0.0, |(snapshots, _)| snapshots);
        f64::from(plan.cluster.nodes()) * snapshots * self.state
    }

    /// How many bytes all nodes take.
    fn memory(&self, plan: &Plan) -> f64 {
        let nodes = f64::from(plan.cluster.nodes());
        let cut =
            self.snapshots(plan).map(|(_, log)| nodes * (log + COPIES * self.state) + CHECKED * self.entries);
        let whole = nodes * self.bytes;
        cut.map_or(whole, |cut| cut.min(whole))
    }
}

/// Which part of what clients ask for becomes an entry, and which part of that has a value.
fn logged(plan: &Plan, clients: &Clients) -> (f64, f64) {
    let mix = &clients.mix;
    let writes = (mix.put as f64 + mix.cas as f64) / (mix.put as f64 + mix.cas as f64 + mix.get as f64);
    match plan.cluster.raft.reads.by {
        ReadBy::Log => (1.0, writes),
        _ => (writes, 1.0),
    }
}

/// Notes an error if a run would take too much memory.
fn memory(plan: &Plan, load: &Load, notes: &mut Notes<'_>) {
    let bytes = load.memory(plan);
    let with_operations = bytes + bytes_of_history(plan);
    if bytes > MOST_BYTES {
        let message =
            format!("the logs would grow to about {:.0} GiB; at most {} fit", bytes / GIB, MOST_BYTES / GIB);
        let help = match plan.cluster.raft.snapshot_every {
            None => {
                "let snapshots cut them with `cluster: (raft: (snapshot_every: 1000000))`, shorten `duration`, or ask for fewer \
                     operations or smaller values"
            }
            Some(_) => {
                "let `snapshot_every` be less, shorten `duration`, or ask for fewer operations, `keys` or smaller values"
            }
        };
        notes.error(&DURATION, message, help);
    } else if with_operations > MOST_BYTES {
        let message = format!(
            "the logs and the history of all operations would take about {:.1} GiB; at most {} fit",
            with_operations / GIB,
            MOST_BYTES / GIB
        );
        notes.error(&DURATION, message, "shorten `duration`, or ask for fewer operations");
    }
}

/// How many requests all floods bring, and how many bytes these take in a log.
fn floods(plan: &Plan) -> (f64, f64) {
    let stop = Setting::of_plan(plan).stop().as_secs_f64();
    let (mut requests, mut bytes) = (0.0, 0.0);
    let mut add = |action: &Action, seconds: f64| {
        let Action::Flood { target, mean, bytes: value } = action else { return };
        let nodes = match target {
            Target::Node(_)
            | Target::Leader
            | Target::Follower(_)
            | Target::Random
            | Target::EventNode
            | Target::EventPeer => 1.0,
            Target::Nodes(nodes) => f64::from(nodes.len()),
            _ => f64::from(plan.cluster.nodes()),
        };
        let number = seconds * nodes / mean.as_secs_f64();
        requests += number;
        bytes += number * (2.0 * f64::from(*value) + ENTRY_OVERHEAD);
    };
    for fault in &plan.faults {
        let at = match fault.start {
            Start::At(at) => at.since(Time::ZERO).as_secs_f64(),
            Start::When { .. } => 0.0,
        };
        let lasts = match fault.end {
            End::For(length) => length.as_secs_f64(),
            End::Until(until) => until.since(Time::ZERO).as_secs_f64() - at,
            End::Never | End::When(_) => f64::INFINITY,
        };
        add(&fault.action, lasts.min(stop - at).max(0.0));
    }
    for storm in &plan.storms {
        let times =
            storm.during.1.since(storm.during.0).as_secs_f64().min(stop) / mean(&storm.every).as_secs_f64();
        add(&storm.action, times * mean(&storm.length).as_secs_f64().min(stop));
    }
    (requests, bytes)
}

/// How often faults and storms change links and nodes. Notes an error if one of them takes longer than
/// `longest`, or has more faults than can be kept.
fn faults(plan: &Plan, longest: f64, notes: &mut Notes<'_>) -> f64 {
    let nodes = f64::from(plan.cluster.nodes());
    let stop = Setting::of_plan(plan).stop().as_secs_f64();
    let mut all = 0.0;
    for (i, fault) in plan.faults.iter().enumerate() {
        let lasts = match fault.end {
            End::For(length) => length.as_secs_f64(),
            End::Until(_) | End::Never | End::When(_) => stop,
        };
        all += changes(&FAULTS.item(i), steps(&fault.action, lasts.min(stop), nodes), longest, notes);
    }
    for (i, storm) in plan.storms.iter().enumerate() {
        let lasts = mean(&storm.length).as_secs_f64().min(stop);
        let times =
            storm.during.1.since(storm.during.0).as_secs_f64().min(stop) / mean(&storm.every).as_secs_f64();
        let item = STORM.item(i);
        all += changes(&item, times * steps(&storm.action, lasts, nodes), longest, notes);
        let each =
            if let Action::Flap { .. } = storm.action { steps(&storm.action, lasts, 1.0) / 2.0 } else { 1.0 };
        if times * each * FAULT > MOST_BYTES {
            let message = format!(
                "this would be about {:.0e} faults; at most {:.0e} can be kept",
                times * each,
                MOST_BYTES / FAULT
            );
            notes.error(&item, message, "let it come less often, or for a shorter time");
        }
    }
    all
}

/// Notes an error if `steps` changes of links and nodes take longer than `longest`. Returns `steps`.
fn changes(path: &Path<'_>, steps: f64, longest: f64, notes: &mut Notes<'_>) -> f64 {
    if steps / CHANGES > longest {
        let message = format!(
            "this would change links and nodes about {steps:.0e} times, for which a run takes about {}; at most {} can be waited for",
            in_words(steps / CHANGES),
            in_words(longest)
        );
        notes.error(path, message, "let it come less often, or last a shorter time");
    }
    steps
}

/// Number of changes of links and nodes that an action makes in `seconds`: each link is cut and healed.
fn steps(action: &Action, seconds: f64, nodes: f64) -> f64 {
    let links = 2.0 * nodes * nodes;
    match action {
        Action::Forge { mean, .. } => nodes * (2.0 + seconds / mean.as_secs_f64().max(1e-9)),
        Action::Flap { down, up, .. } => {
            links * (seconds / (mean(down).as_secs_f64() + mean(up).as_secs_f64())).max(1.0)
        }
        Action::Deaf(_) | Action::Mute(_) => links,
        _ if matches!(action.hits(), Hits::Links(_)) => links,
        _ => 2.0 * nodes,
    }
}

/// How often clients retry per second, at most: without a leader each open operation is repeated after each
/// wait.
fn retries_per_second(plan: &Plan) -> f64 {
    let Some(clients) = &plan.clients else { return 0.0 };
    let open = match clients.arrival {
        Arrival::OpenLoop { mean } => clients.timeout.as_secs_f64() / mean.as_secs_f64().max(1e-9),
        Arrival::ClosedLoop { .. } => 1.0,
    };
    let wait = clients.backoff.base.as_secs_f64() + 2.0 * plan.network.clients.latency.min().as_secs_f64();
    // Waits double up to their cap, so most of them are far longer than the first.
    let waits = (clients.timeout.as_secs_f64() / wait).max(1.0).log2()
        + clients.timeout.as_secs_f64() / clients.backoff.cap.as_secs_f64();
    2.0 * f64::from(clients.count) * open * waits / clients.timeout.as_secs_f64()
}

/// The expected number of times that an operation gets into the log. A client that retries before an answer
/// can come adds it many times. Otherwise an outage and each lost message add it once more. Each try may be
/// duplicated.
fn tries(plan: &Plan) -> f64 {
    let Some(clients) = &plan.clients else { return 1.0 };
    let link = &plan.network.clients;
    let asked = clients.retry_after.map_or(0.0, |wait| {
        let most = (clients.timeout.as_secs_f64() / wait.as_secs_f64()).floor();
        let trips = 2.0 * (mean(&link.latency) + mean(&plan.network.default.latency)).as_secs_f64();
        let answered = (1.0 - link.loss.as_f64()).powi(2);
        if trips + mean(&plan.cluster.disk.flush).as_secs_f64() >= wait.as_secs_f64() {
            most
        } else {
            (1.0 / answered).min(most)
        }
    });
    (1.0 + asked) * (1.0 + link.duplicate.as_f64())
}

/// How many operations begin in a second, at most. Closed loops that wait for nothing at all count as none:
/// they are a livelock, and end as one.
fn operations_per_second(plan: &Plan) -> f64 {
    let Some(clients) = &plan.clients else { return 0.0 };
    let cycle = match clients.arrival {
        Arrival::OpenLoop { mean } => mean.as_secs_f64(),
        Arrival::ClosedLoop { think } => {
            let trips = if plan.cluster.nodes() > 1 { 2.0 } else { 0.0 };
            think.as_secs_f64()
                + 2.0 * plan.network.clients.latency.min().as_secs_f64()
                + trips * plan.network.default.latency.min().as_secs_f64()
                + plan.cluster.disk.flush.min().as_secs_f64()
        }
    };
    if cycle > 0.0 { f64::from(clients.count) / cycle } else { 0.0 }
}
