//! Storms: the random runs of each part. Squall's fuzzer draws them from a profile, which lists the faults
//! with their chances and times.
//!
//! Two of three seeds keep to what the course's network does: it cuts servers off, loses messages, delays
//! requests by at most 27 ms, and never duplicates. The harness adds late replies and preemption. The third
//! seed also cuts single links and delays requests.

use super::parts::name_of;
use squall_core::plan::{Action, Clients, Implementation, Mix, Plan, Profile, Rpc};
use squall_core::rng::{Distribution, Rate};
use squall_core::time::Duration;
use squall_language::scenario;
use squall_system::lab::Part;

/// When the faults end, and for how long a cluster may then recover. The course's tester waits 10 s.
pub(super) const CALM: Duration = Duration::from_secs(8);
pub(super) const RECOVERY_WITHIN: Duration = Duration::from_secs(20);

const DEADLINE: Duration = CALM.saturating_add(RECOVERY_WITHIN);

/// Of this many seeds, the last goes beyond the course's network.
const BEYOND_EVERY: u64 = 3;

/// The cuts of all parts.
const CUTS: &str = r#"
    (likely: 0.7, every: ("700ms", "4s"), for: ("300ms", "3s"), do: Partition(isolate: Leader)),
    (likely: 0.6, every: ("700ms", "4s"), for: ("300ms", "3s"), do: Partition(isolate: Random)),
    (likely: 0.3, every: ("1s", "4s"), for: ("500ms", "3s"), do: Partition(groups: [[Minority], [Rest]])),
    (likely: 0.35, on: LeaderElected, after: ("1ms", "400ms"), every: ("100ms", "1s"), for: ("400ms", "2s"),
        do: Partition(isolate: Leader)),
"#;

/// The crashes from the part `persistence` on. Some come just after a step that has to be saved.
const CRASHES: &str = r#"
    (likely: 0.6, every: ("500ms", "4s"), for: ("5ms", "2s"), do: Crash(Random)),
    (likely: 0.4, every: ("700ms", "4s"), for: ("5ms", "2s"), do: Crash(Leader)),
    (likely: 0.15, every: ("1s", "5s"), for: ("5ms", "500ms"), do: Crash(All)),
    (likely: 0.35, on: VoteGranted, after: ("1us", "5ms"), every: ("200ms", "2s"), for: ("1ms", "10ms"),
        do: Crash(EventNode)),
    (likely: 0.2, on: EntryCommitted, after: ("1us", "5ms"), every: ("700ms", "3s"), for: ("1ms", "500ms"),
        do: Crash(EventNode)),
    (likely: 0.25, on: EntryTruncated, after: ("1us", "30ms"), every: ("200ms", "2s"), for: ("1ms", "100ms"),
        do: Crash(EventNode)),
"#;

/// A crash of a server about when it gets a snapshot.
const CRASHES_AT_SNAPSHOTS: &str = r#"
    (likely: 0.35, on: Sent(Snapshots), after: ("200us", "40ms"), every: ("200ms", "2s"), for: ("1ms", "100ms"),
        do: Crash(EventPeer)),
"#;

/// The faults that real networks have, but not that of the course.
const BEYOND_THE_COURSE: &str = r#"
    (likely: 0.5, every: ("700ms", "4s"), for: ("300ms", "3s"),
        do: Partition(oneway: (from: [Random], to: [Rest]))),
    (likely: 0.4, every: ("700ms", "4s"), for: ("300ms", "3s"),
        do: Partition(oneway: (from: [Rest], to: [Leader]))),
    (likely: 0.3, every: ("700ms", "4s"), for: ("300ms", "3s"), do: Partition(bridge: Random)),
    (likely: 0.5, every: ("1s", "4s"), for: ("300ms", "3s"),
        do: Delay(links: All, by: Uniform("1ms", "600ms"))),
"#;

/// The clients from the part `log` on.
const CLIENTS: &str = r#"
    clients: (count: (2, 3), rate: (3, 10), keys: (1, 1), value_bytes: (8, 8), timeout: ("300ms", "1s")),
"#;

/// The service takes a snapshot after this many bytes, which are three to ten commands.
const SNAPSHOTS: &str = "snapshots: (likely: 1, every: (105, 350))";

/// The profiles of a part.
pub(super) struct Storms {
    like_the_course: Profile,
    beyond_the_course: Profile,
}

impl Storms {
    /// The storms of a part for this software.
    pub(super) fn new(part: Part, implementation: Implementation) -> Self {
        let with_faults = |more_faults: &str| {
            let read = scenario::read_profile(&profile(part, more_faults));
            let (profile, _) =
                read.unwrap_or_else(|errors| panic!("the lab's profile is invalid: {errors:?}"));
            Profile { implementation, ..profile }
        };
        Self { like_the_course: with_faults(""), beyond_the_course: with_faults(BEYOND_THE_COURSE) }
    }

    /// The plan of a seed. Recovery is judged by the lab itself, so it has no expectations.
    pub(super) fn plan(&self, seed: u64) -> Plan {
        let is_beyond = seed % BEYOND_EVERY == BEYOND_EVERY - 1;
        let profile = if is_beyond { &self.beyond_the_course } else { &self.like_the_course };
        let mut plan = squall_fuzzer::draw(profile, seed);

        // The fuzzer also draws things that the lab lacks.
        plan.cluster.rpc = Rpc::plain(plan.cluster.rpc.timeout);
        plan.allows_data_loss = false;
        plan.cluster.raft.eager_votes = false;
        if let Some(clients) = &mut plan.clients {
            clients.mix = Mix { put: 1, get: 0, cas: 0 };
            clients.deletes = Rate::ZERO;
            clients.leave_busy = false;
        }

        // Saves take no time, as in the course. Only in every other run with crashes do they take a moment,
        // so that a crash may come between two of them.
        let has_crashes = plan.actions().any(|action| matches!(action, Action::Crash(_)));
        if seed.is_multiple_of(2) || !has_crashes {
            plan.cluster.disk.flush = Distribution::Constant(Duration::ZERO);
        }

        Plan { seed, duration: DEADLINE, expectations: Vec::new(), ..plan }
    }
}

/// The text of a part's profile, with these faults after its own.
fn profile(part: Part, more_faults: &str) -> String {
    let name = name_of(part);
    let clients = if part >= Part::Log { CLIENTS } else { "" };
    let snapshots = if part == Part::Snapshots { SNAPSHOTS } else { "" };

    let mut faults = CUTS.to_owned();
    if part >= Part::Persistence {
        faults += CRASHES;
    }
    if part == Part::Snapshots {
        faults += CRASHES_AT_SNAPSHOTS;
    }
    faults += more_faults;

    // A solution has its own timers. Those given here only make the profile valid.
    format!(
        r#"(format: 1, name: "{name}", duration: "{DEADLINE}", settle: "{CALM}",
        cluster: (voters: [(3, 2), (5, 1)], heartbeat: ("100ms", "100ms"), election_timeout: (4, 4),
            timeout_spread: (2, 2), flush: ("100us", "2ms"), {snapshots}),
        network: (latency: ("200us", "25ms"), loss: (likely: 0.5, rate: (0.02, 0.1))), {clients}
        storm: [{faults}])"#
    )
}

/// What a plan asks of a solution that the lab's API lacks; `None` if there is nothing.
pub(super) fn objection(plan: &Plan) -> Option<&'static str> {
    if has_other_commands(plan) {
        return Some(
            "the lab takes only writes of 8 bytes to one key\n\
             help: write `clients: (count: 1, mix: (put: 1), keys: 1, value_bytes: 8)`",
        );
    }

    let is_foreign = |action: &Action| {
        action.changes_members() || matches!(action, Action::Transfer(_) | Action::Flood { .. })
    };
    if plan.actions().any(is_foreign) {
        return Some("the lab has no transfers, membership changes or floods\nhelp: remove that fault");
    }
    None
}

/// Whether the clients of a plan may send anything but plain writes of 8 bytes to one key.
fn has_other_commands(plan: &Plan) -> bool {
    let Some(clients) = &plan.clients else { return false };

    // A mix matters only if clients choose commands at random, beside the scripted requests.
    let chooses_others = |mix: Mix| !clients.only_requests && !has_only_puts(mix);
    if chooses_others(clients.mix) || !has_size_of_lab(clients) || clients.sessions.is_some() {
        return true;
    }

    let has_other_groups = clients.groups.iter().filter_map(|group| group.mix).any(chooses_others);
    let has_scripted_reads = clients.requests.iter().any(|request| request.reads);
    has_other_groups || has_scripted_reads || clients.deletes != Rate::ZERO
}

/// Whether a smaller plan still asks only what the lab does: an odd cluster of three or more, messages that
/// take time, and puts.
pub(super) fn suits_the_lab(plan: &Plan) -> bool {
    let has_usual_cluster = plan.cluster.voters >= 3 && plan.cluster.voters % 2 == 1;
    let messages_take_time = plan.network.default.latency != Distribution::Constant(Duration::ZERO);
    let has_usual_clients =
        plan.clients.as_ref().is_none_or(|clients| has_only_puts(clients.mix) && has_size_of_lab(clients));
    has_usual_cluster && messages_take_time && has_usual_clients
}

const fn has_only_puts(mix: Mix) -> bool {
    mix.get == 0 && mix.cas == 0
}

/// Whether clients write 8 bytes to one key, which is all that the harness turns into a command.
const fn has_size_of_lab(clients: &Clients) -> bool {
    clients.keys == 1 && clients.value_bytes == 8
}
