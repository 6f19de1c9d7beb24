//! Draws the plan of a random run from a profile and a seed.
//!
//! Each field has a random stream of its own, named by the field. So a new field in a profile, or one fault
//! less, leaves all other draws as they are. The names are written out here, and tests/draws.txt has what
//! they draw.
//!
//! The default profile is a mixture: some bugs show only where few others would (equal timers, clusters of
//! two, forged messages that are accepted), and a profile with all of that at once would find each of them
//! less often. So a share of its runs is drawn from other profiles, which give the same run for the same
//! seed.

use super::labels::label;
use super::{membership_changes, retries};
use crate::liveness_bounds::{owed_after_settling, owed_by_a_core};
use squall_core::collections::SharedSort;
use squall_core::plan::{
    Action, Arrival, Between, Chance, ClientRanges, Clients, ClockRanges, Cluster, ClusterRanges, Core, Cpu,
    End, Fault, FaultRanges, FlowRanges, HostRanges, Implementation, Integrity, Lanes, LimitRange, Link,
    Logs, Milestone, Network, Plan, Profile, Sessions, Settle, SnapshotRanges, Start, StartRanges, Storm,
    StormRanges, StormTrigger, Trigger, WhenFull,
};
use squall_core::replica::{Changes, Flow, Options, ReadBy, Reads};
use squall_core::rng::{Distribution, Rate, Stream, below, log_uniform};
use squall_core::time::{Duration, Time};
use squall_core::trace::digest::content;
use squall_language::adapters::{self, Unexpressed};
use std::num::NonZeroU32;

/// Time after which a call between nodes counts as failed. It affects nothing but records and breakers.
const CALL_TIMEOUT: Duration = Duration::from_millis(150);

/// The secret of clusters with keyed messages. Nobody tries to guess it.
const SECRET: &str = "storm";

/// Maximum time between two faults of a storm, as a multiple of the mean. The same as in scenarios.
const MOST_MEANS: u64 = 20;

/// The longest time that a scenario allows.
pub(crate) const LONGEST: Duration = Duration::from_secs(30 * 24 * 60 * 60);

/// A link without latency, loss and duplicates.
pub(crate) const PERFECT_LINK: Link = Link {
    latency: Distribution::Constant(Duration::ZERO),
    loss: Rate::ZERO,
    duplicate: Rate::ZERO,
    bandwidth: None,
};

/// Longer runs are not extended any further.
const LONGEST_MADE_LONGER: Duration = Duration::from_secs(60);

/// Leaders announce their commits in one run out of this many. Such runs take more events.
const ANNOUNCING_ONE_IN: u64 = 8;

/// Members count only once they are applied in one run out of this many that change them.
const ONCE_APPLIED_ONE_IN: u64 = 4;

/// Number of seeds that stand for all runs of a profile.
pub(crate) const SAMPLE: u64 = 100;

/// The plan of the random run with this seed, with what is expected of it after settling. The run lasts up to
/// twice as long as the profile says if more can be expected then. What the profile's implementation does not
/// support is [left out](left_out).
///
/// The plan expects only what fits into its length. A hunt also waits for a late recovery: `Hunter::plan` has
/// its run.
pub fn draw(profile: &Profile, seed: u64) -> Plan {
    complete(draw_everything(profile.implementation, profile, seed))
}

/// Fits a drawn plan to software that it does not name: removes what that lacks, and decides again what the
/// run owes.
pub(crate) fn fit(mut plan: Plan, software: Option<adapters::SharedSoftware>) -> Plan {
    let Some(software) = software else { return plan };
    let is_unknown =
        |action: &Action| order_name(action).is_some_and(|name| !software.offers().contains(&name));
    if adapters::lacked(&plan, software).is_empty() && !plan.actions().any(is_unknown) {
        return plan;
    }

    adapters::remove_lacked(&mut plan, software);
    plan.faults.retain(|fault| !is_unknown(&fault.action));
    plan.retain_storms(|storm| !is_unknown(&storm.action));
    complete(plan)
}

/// The name under which software offers an operator's order. Other software would take the order for the end
/// of its timer, since it is woken for it.
const fn order_name(action: &Action) -> Option<&'static str> {
    match action {
        Action::StepDown(_) => Some("StepDown"),
        Action::Campaign(_) => Some("Campaign"),
        Action::TakeSnapshot(_) => Some("TakeSnapshot"),
        _ => None,
    }
}

/// Removes from a drawn plan what its implementation does not support, and adds what the run owes.
pub(crate) fn complete(mut plan: Plan) -> Plan {
    adapters::restrict(&mut plan);
    let lasting = |duration: Duration| {
        let mut plan = Plan { duration, ..plan.clone() };
        plan.expectations = owed_after_settling::expectations(&plan);
        owed_by_a_core::add_expectations(&mut plan);
        plan
    };
    let mut drawn = lasting(plan.duration);
    if plan.duration <= LONGEST_MADE_LONGER {
        let quarter = plan.duration.nanos() / 4_000_000;
        for more in 1..=4 {
            // Whole milliseconds, like the bounds of expectations.
            let longer = lasting(plan.duration.saturating_add(Duration::from_millis(quarter * more)));
            if longer.expectations.len() > drawn.expectations.len() {
                drawn = longer;
            }
        }
    }
    drawn
}

/// What the seed draws but the profile's implementation does not support, each switch once.
pub fn left_out(profile: &Profile, seed: u64) -> Vec<Unexpressed> {
    if profile.implementation == Implementation::Squall {
        return Vec::new();
    }
    unsupported(&draw_everything(profile.implementation, profile, seed))
}

/// What a plan has but its implementation does not support, each switch once.
pub(crate) fn unsupported(plan: &Plan) -> Vec<Unexpressed> {
    let mut found = adapters::unexpressed(plan);
    found.dedup_by_key(|it| it.switch);
    found
}

/// What is left out of every run of the profile, judged by the first hundred seeds. Such a profile misses
/// part of its purpose.
pub fn always_left_out(profile: &Profile) -> Vec<Unexpressed> {
    let all: Vec<Vec<Unexpressed>> = (0..SAMPLE).map(|seed| left_out(profile, seed)).collect();
    let is_always =
        |it: &Unexpressed| all.iter().all(|of| of.iter().any(|other| other.about() == it.about()));
    let mut always: Vec<Unexpressed> = all.iter().flatten().copied().filter(is_always).collect();
    always.sort_shared_by_key(|it| (it.about(), it.switch));
    always.dedup_by_key(|it| it.switch);
    always
}

/// The plan of a seed without expectations, including what the implementation does not support.
fn draw_everything(implementation: Implementation, profile: &Profile, seed: u64) -> Plan {
    match (Draws { seeds: &[seed] }).mixed_in(profile) {
        Some(other) => draw_everything(implementation, other, seed),
        None => draw_unmixed(implementation, profile, seed, &[seed]),
    }
}

/// The same from the profile's own ranges. `seed` is that of the run; each field is drawn from one of
/// `seeds`.
pub(crate) fn draw_unmixed(
    implementation: Implementation,
    profile: &Profile,
    seed: u64,
    seeds: &[u64],
) -> Plan {
    let draws = Draws { seeds };
    let mut cluster = draws.cluster(profile);
    cluster.implementation = implementation;
    let changes = draws.changes(profile, &mut cluster);
    cluster.drifts_ppm = draws.drifts(profile.cluster.clocks, cluster.nodes());
    let settle = draws.settle(profile, &mut cluster.raft);
    let voters = cluster.voters;
    let clients = profile.clients.as_ref().and_then(|load| draws.clients(load));
    let mut plan = Plan {
        name: profile.name.clone(),
        about: format!("Drawn from the profile {} with seed {seed}.", profile.name),
        seed,
        duration: profile.duration,
        events: None,
        network: draws.network(profile, clients.as_ref()),
        clients,
        names: Vec::new(),
        faults: draws.faults(&profile.faults, voters).into_iter().chain(changes).collect(),
        storms: Vec::new(),
        settle: Some(settle),
        expectations: Vec::new(),
        found: None,
        extras: Default::default(),
        cluster,
    };
    draws.add_storms(profile, &mut plan);
    draws.sharpen(&mut plan);
    draws.vary_changes(&mut plan);
    plan.extras.skip_role_checks =
        implementation == Implementation::Squall && below(draws.word("skip role checks"), 2) == 0;
    if !plan.cluster.cpu.costs() {
        // Nodes can't be slow if messages cost nothing.
        let is_slow = |action: &Action| matches!(action, Action::Slow { .. });
        plan.faults.retain(|fault| !is_slow(&fault.action));
        plan.retain_storms(|storm| !is_slow(&storm.action));
    }
    plan
}

/// Draws the fields of a plan.
struct Draws<'s> {
    /// Each field is drawn from one of these seeds, chosen by its name.
    seeds: &'s [u64],
}

impl Draws<'_> {
    fn stream(&self, field: &str, number: u64) -> Stream {
        let seed = self.seeds[below(content(field.as_bytes()), self.seeds.len() as u64) as usize];
        Stream::new(seed, &format!("draw {field}"), number, 0)
    }

    /// The stream of one of several fields that may have the same name. `earlier` collects their names.
    fn next_stream(&self, field: String, earlier: &mut Vec<String>) -> Stream {
        let stream = self.stream(&field, earlier.iter().filter(|name| **name == field).count() as u64);
        earlier.push(field);
        stream
    }

    fn word(&self, field: &str) -> u64 {
        self.stream(field, 0).word()
    }

    fn words<const N: usize>(&self, field: &str) -> [u64; N] {
        self.stream(field, 0).words()
    }

    /// The other profile that this seed is drawn from, if any.
    fn mixed_in<'a>(&self, profile: &'a Profile) -> Option<&'a Profile> {
        // The name is needed because a profile in a mixture may be a mixture itself.
        let word = u128::from(self.word(&format!("mixture of {}", profile.name)));
        let mut shares = 0;
        let drawn = profile.mixture.iter().find(|(share, _)| {
            shares += share.parts();
            word < shares
        });
        drawn.map(|(_, other)| other)
    }

    fn number(&self, field: &str, range: Between<u32>) -> u32 {
        draw_number(self.word(field), range)
    }

    fn distribution(&self, field: &str, range: Between<Duration>) -> Distribution {
        uniform(&mut self.stream(field, 0), range)
    }

    /// When the run settles, and for which nodes. Most runs that settle for a core get the switches that
    /// protect it from other nodes, because next to nothing can be expected otherwise.
    fn settle(&self, profile: &Profile, raft: &mut Options) -> Settle {
        let [likely, protected] = self.words("core");
        if !profile.core.hits(likely) {
            return profile.settle;
        }
        if below(protected, 4) > 0 {
            (raft.pre_vote, raft.check_quorum, raft.sticky) = (true, true, true);
        }
        Settle { core: Core::Random, ..profile.settle }
    }

    fn cluster(&self, profile: &Profile) -> Cluster {
        let ranges = &profile.cluster;
        let heartbeat = draw_duration(self.word("heartbeat"), ranges.heartbeat);
        let times = |time: Duration, permille: u32| {
            let product = u128::from(time.nanos()) * u128::from(permille) / 1000;
            Duration::from_nanos(rounded(u64::try_from(product).unwrap_or(u64::MAX))).min(LONGEST)
        };
        let factor = self.number("election timeout", ranges.election_timeout_permille);
        let least = times(heartbeat, factor);
        let most = times(least, self.number("timeout spread", ranges.timeout_spread_permille)).max(least);
        let voters = weighted(self.word("voters"), &ranges.voters);
        let reads = self.reads(ranges);
        let (cpu, blocking) = self.hosts(ranges.hosts);
        let shuffled = ranges.shuffled_logs.hits(self.word("shuffled logs"));
        Cluster {
            implementation: Implementation::Squall,
            voters,
            learners: 0,
            spares: 0,
            first_leader: None,
            priorities: self.priorities(ranges.priorities, voters),
            drifts_ppm: Vec::new(),
            logs: if shuffled { Logs::Shuffled } else { Logs::Same },
            raft: Options {
                heartbeat,
                election_timeout: (least, most),
                max_batch_bytes: self.number("max batch bytes", ranges.max_batch_bytes),
                snapshot_every: self.snapshot_every(ranges.snapshots),
                snapshot_chunk: NonZeroU32::new(self.number("snapshot chunk", ranges.snapshots.chunk))
                    .unwrap_or(NonZeroU32::MIN),
                pre_vote: ranges.pre_vote.hits(self.word("pre-vote")),
                check_quorum: ranges.check_quorum.hits(self.word("check-quorum")),
                flow: self.flow(&ranges.flow),
                eager_votes: false,
                announce_commits: below(self.word("announce commits"), ANNOUNCING_ONE_IN) == 0,
                sticky: ranges.sticky.hits(self.word("sticky")) || reads.by == ReadBy::Lease,
                reads,
                changes: Changes::default(),
                bug: ranges.bug,
            },
            cpu,
            flush: self.distribution("flush", ranges.flush),
            torn: self.chance("torn", ranges.torn),
            blocking,
            call_timeout: CALL_TIMEOUT,
            breaker: retries::breaker(self.stream("breakers", 0), ranges.breakers),
            integrity: self.integrity(ranges),
        }
    }

    fn integrity(&self, ranges: &ClusterRanges) -> Integrity {
        let [keyed, unchecked] = self.words("integrity");
        match (ranges.keyed.hits(keyed), ranges.unchecked.hits(unchecked)) {
            (true, _) => Integrity::Keyed { secret: SECRET.to_owned() },
            (false, true) => Integrity::Unchecked,
            (false, false) => Integrity::Crc32c,
        }
    }

    /// Draws membership changes, in some runs.
    fn changes(&self, profile: &Profile, cluster: &mut Cluster) -> Vec<Fault> {
        let Some(ranges) = &profile.cluster.changes else { return Vec::new() };
        membership_changes::draw(
            ranges,
            &profile.cluster.voters,
            self.stream("changes", 0),
            profile.settle.from,
            cluster,
        )
    }

    /// Draws a priority from 0 to 3 for each node, in some runs.
    fn priorities(&self, likely: Rate, voters: u32) -> Vec<u32> {
        let mut stream = self.stream("priorities", 0);
        let hits = likely.hits(stream.word());
        let drawn: Vec<u32> = (0..voters).map(|_| below(stream.word(), 4) as u32).collect();
        if hits && drawn.iter().any(|priority| *priority > 0) { drawn } else { Vec::new() }
    }

    fn reads(&self, ranges: &ClusterRanges) -> Reads {
        let [likely, lease, followers] = self.words("reads");
        if !ranges.reads.likely.hits(likely) {
            return Reads::default();
        }
        Reads {
            by: if ranges.reads.leases.hits(lease) { ReadBy::Lease } else { ReadBy::Index },
            at_followers: ranges.reads.followers.hits(followers),
            max_drift_ppm: self.most_drift(ranges.clocks).unwrap_or(0),
        }
    }

    /// Draws the cost of messages and the inbox, and whether flushes block.
    fn hosts(&self, ranges: HostRanges) -> (Cpu, bool) {
        let [likely, cost, inbox, full, lanes, blocking] = self.words("hosts");
        if !ranges.likely.hits(likely) {
            return (Cpu::FREE, false);
        }
        let cost = draw_duration(cost, ranges.cost);
        let cpu = Cpu {
            cost_per_frame: cost,
            cost_per_kib: Duration::from_nanos(cost.nanos() / 4),
            inbox: NonZeroU32::new(draw_number(inbox, ranges.inbox)).unwrap_or(NonZeroU32::MIN),
            when_full: [WhenFull::DropNewest, WhenFull::DropOldest, WhenFull::Refuse]
                [below(full, 3) as usize],
            lanes: if ranges.two_lanes.hits(lanes) { Lanes::Two } else { Lanes::One },
        };
        (cpu, ranges.blocking.hits(blocking))
    }

    /// The maximum drift of clocks; `None` if they don't drift.
    fn most_drift(&self, ranges: ClockRanges) -> Option<u32> {
        let likely = ranges.likely.hits(self.word("clocks"));
        likely.then(|| self.number("drift", ranges.drift_ppm))
    }

    /// Draws the drift of each clock. Half of them have the maximum drift, because bugs show at the limits.
    /// Node 1 has the slowest clock, so that faults can target it.
    fn drifts(&self, ranges: ClockRanges, nodes: u32) -> Vec<i32> {
        let Some(most) = self.most_drift(ranges) else { return Vec::new() };
        let mut stream = self.stream("drifts", 0);
        // Clamping gives half of them the maximum.
        let drift = |word| {
            (below(word, 4 * u64::from(most) + 1) as i32 - 2 * most as i32).clamp(-(most as i32), most as i32)
        };
        let mut drifts: Vec<i32> = (0..nodes).map(|_| drift(stream.word())).collect();
        drifts.sort_shared();
        if drifts.iter().any(|drift| *drift != 0) { drifts } else { Vec::new() }
    }

    fn snapshot_every(&self, ranges: SnapshotRanges) -> Option<NonZeroU32> {
        let every = NonZeroU32::new(self.number("snapshot every", ranges.every));
        every.filter(|_| ranges.likely.hits(self.word("snapshots")))
    }

    fn flow(&self, ranges: &FlowRanges) -> Flow {
        let most = |field: &str, range: LimitRange| {
            let [likely, most] = self.words(field);
            NonZeroU32::new(draw_number(most, range.most)).filter(|_| range.likely.hits(likely))
        };
        Flow {
            max_inflight: most("max inflight", ranges.inflight),
            max_inflight_bytes: most("max inflight bytes", ranges.inflight_bytes),
            max_uncommitted_bytes: most("max uncommitted bytes", ranges.uncommitted_bytes),
            max_early_bytes: most("max early bytes", ranges.early_bytes),
        }
    }

    fn network(&self, profile: &Profile, clients: Option<&Clients>) -> Network {
        let link = |prefix: &str, latency, loss, duplicate| Link {
            latency: self.distribution(&format!("{prefix}latency"), latency),
            loss: self.chance(&format!("{prefix}loss"), loss),
            duplicate: self.chance(&format!("{prefix}duplicate"), duplicate),
            bandwidth: None,
        };
        let default = link("", profile.network.latency, profile.network.loss, profile.network.duplicate);
        let have_sessions = clients.is_some_and(|clients| clients.sessions.is_some());
        let ranges = profile.clients.as_ref().and_then(|load| load.sessions.as_ref());
        let clients = match ranges.filter(|_| have_sessions) {
            Some(ranges) => link("clients ", ranges.latency, ranges.loss, ranges.duplicate),
            None => PERFECT_LINK,
        };
        Network { default, links: Vec::new(), clients }
    }

    fn chance(&self, field: &str, chance: Chance) -> Rate {
        let [likely, rate] = self.words(field);
        let rate = Rate::new(f64::from(draw_number(rate, chance.rate_ppb)) / 1e9).unwrap_or(Rate::ZERO);
        if chance.likely.hits(likely) { rate } else { Rate::ZERO }
    }

    fn clients(&self, ranges: &ClientRanges) -> Option<Clients> {
        if !ranges.likely.hits(self.word("clients")) {
            return None;
        }
        let count = self.number("clients count", ranges.count);
        let arrival = if ranges.closed_loop.hits(self.word("clients closed loop")) {
            Arrival::ClosedLoop { think: draw_duration(self.word("clients think"), ranges.think) }
        } else {
            open_loop(count, self.number("clients rate", ranges.rate_milli))
        };
        let sessions = ranges.sessions.as_ref();
        let sessions = sessions.filter(|ranges| ranges.likely.hits(self.word("clients sessions")));
        let retries = sessions.filter(|ranges| ranges.retries.hits(self.word("clients retries")));
        Some(Clients {
            count,
            arrival,
            mix: ranges.mix,
            keys: self.number("clients keys", ranges.keys),
            value_bytes: self.number("clients value bytes", ranges.value_bytes),
            timeout: draw_duration(self.word("clients timeout"), ranges.timeout),
            backoff: retries::backoff(self.stream("clients restraint", 0), ranges.restraint, ranges.attempts),
            retry_after: retries.map(|it| draw_duration(self.word("clients retry after"), it.retry_after)),
            sessions: sessions.map(|it| Sessions { most: self.number("clients sessions kept", it.most) }),
            breaker: retries::breaker(self.stream("clients breakers", 0), ranges.breakers),
        })
    }

    fn faults(&self, all: &[FaultRanges], voters: u32) -> Vec<Fault> {
        let mut names = Vec::new();
        let mut faults = Vec::new();
        for ranges in all {
            let mut stream = self.next_stream(format!("fault {}", label(&ranges.action)), &mut names);
            let [likely, count] = stream.words();
            if !ranges.likely.hits(likely) || voters < ranges.least_voters {
                continue;
            }
            for _ in 0..draw_evenly(count, ranges.count) {
                let [begin, after, long] = stream.words();
                let start = match ranges.start {
                    StartRanges::On { .. } => continue,
                    StartRanges::At(Between { least, most }) => {
                        let late = below(begin, (most - least).nanos() + 1);
                        Start::At(least + Duration::from_nanos(rounded(late)))
                    }
                    StartRanges::Elected { election: Between { least, most }, after: delay } => Start::When {
                        milestone: Milestone::Elected(least + below(begin, most - least + 1)),
                        after: draw_duration(after, delay),
                    },
                };
                faults.push(fault(start, draw_duration(long, ranges.length), ranges.action.clone()));
            }
        }
        faults
    }

    /// Draws settings that make a fault right after an event more harmful. Each comes in half of the runs
    /// whose storms wait for events.
    fn sharpen(&self, plan: &mut Plan) {
        let has_triggers = !plan.extras.storm_triggers.is_empty();
        let is_drawn = |field| has_triggers && below(self.word(field), 2) == 0;
        plan.cluster.raft.eager_votes = is_drawn("eager votes");
        plan.extras.leave_busy = plan.clients.is_some() && is_drawn("clients leave busy");
        if plan.clients.is_some() && is_drawn("clients deletes") {
            plan.extras.deletes = Rate::new(0.25).expect("a share");
        }
    }

    /// Draws how members change, whether the changes come from `changes`, from faults or from storms.
    fn vary_changes(&self, plan: &mut Plan) {
        if plan.actions().any(Action::changes_members) {
            let [single, applied] = self.words("kind of changes");
            let count_once_applied = below(applied, ONCE_APPLIED_ONE_IN) == 0;
            plan.cluster.raft.changes = Changes::new(below(single, 2) == 0, count_once_applied);
        }
    }

    fn add_storms(&self, profile: &Profile, plan: &mut Plan) {
        let by_event = profile.faults.iter().filter_map(|fault| {
            let StartRanges::On { event, every, after } = fault.start else { return None };
            let FaultRanges { likely, least_voters, length, action, .. } = fault.clone();
            Some((StormRanges { likely, least_voters, every, length, action }, Some((event, after))))
        });
        let mut names = Vec::new();
        for (storm, on) in profile.storms.iter().map(|storm| (storm.clone(), None)).chain(by_event) {
            let event = on.map(|(event, _)| format!(" on {event:?}")).unwrap_or_default();
            let mut stream = self.next_stream(format!("storm {}{event}", label(&storm.action)), &mut names);
            if !storm.likely.hits(stream.word()) || plan.cluster.voters < storm.least_voters {
                continue;
            }
            let mean = draw_duration(stream.word(), storm.every);
            let max = mean.saturating_mul(MOST_MEANS).min(LONGEST);
            let storm = Storm {
                during: (Time::ZERO, profile.settle.from),
                every: Distribution::Exponential { min: Duration::ZERO, mean, max },
                length: uniform(&mut stream, storm.length),
                action: storm.action,
            };
            plan.add_storm(storm, on.map(|(event, after)| storm_trigger(event, uniform(&mut stream, after))));
        }
    }
}

/// A fault without a name that lasts for this time.
pub(crate) const fn fault(start: Start, length: Duration, action: Action) -> Fault {
    Fault { id: None, start, spread: Duration::ZERO, end: End::For(length), action }
}

/// Makes a storm strike some time after an event at any node.
pub(crate) const fn storm_trigger(event: Trigger, after: Distribution) -> StormTrigger {
    StormTrigger { event, node: None, state: None, after, per_node: false }
}

/// The arrivals of each of `count` clients that together begin this many operations in a thousand seconds.
pub(crate) fn open_loop(count: u32, rate_milli: u32) -> Arrival {
    let mean = (f64::from(count) * 1e9 / (f64::from(rate_milli) / 1000.0)).round() as u64;
    Arrival::OpenLoop { mean: Duration::from_nanos(mean).min(LONGEST) }
}

/// A uniform distribution between two draws.
fn uniform(stream: &mut Stream, range: Between<Duration>) -> Distribution {
    let [one, other] = stream.words().map(|word| draw_duration(word, range));
    Distribution::Uniform(one.min(other), one.max(other))
}

/// One of the choices, drawn by weight.
fn weighted(word: u64, choices: &[(u32, u32)]) -> u32 {
    choose(word, choices.iter().map(|&(choice, weight)| (choice, u64::from(weight))))
        .expect("one has a weight")
}

/// One of any choices, drawn by weight; `None` if none has a weight.
pub(crate) fn choose<T>(word: u64, mut choices: impl Iterator<Item = (T, u64)> + Clone) -> Option<T> {
    let drawn = below(word, choices.clone().map(|(_, weight)| weight).sum::<u64>().max(1));
    let mut sum = 0;
    choices.find_map(|(choice, weight)| {
        sum += weight;
        (drawn < sum).then_some(choice)
    })
}

/// A duration from a range, with equally likely orders of magnitude.
pub(crate) fn draw_duration(word: u64, range: Between<Duration>) -> Duration {
    Duration::from_nanos(magnitude(word, range.least.nanos(), range.most.nanos()))
}

/// A number from a range, with equally likely orders of magnitude.
pub(crate) fn draw_number(word: u64, range: Between<u32>) -> u32 {
    magnitude(word, range.least.into(), range.most.into()) as u32
}

/// A number from a range in which all are equally likely.
pub(crate) fn draw_evenly(word: u64, range: Between<u32>) -> u32 {
    range.least + below(word, u64::from(range.most - range.least) + 1) as u32
}

/// A number from a range, with equally likely orders of magnitude and three significant digits.
pub(crate) fn magnitude(word: u64, least: u64, most: u64) -> u64 {
    if least == most { least } else { rounded(log_uniform(word, least.max(1), most)).max(least) }
}

/// Rounds down to three significant digits, so that people can read the number.
pub(crate) fn rounded(value: u64) -> u64 {
    let step = 10_u64.pow(value.checked_ilog10().unwrap_or(0).saturating_sub(2));
    value / step * step
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_have_three_significant_digits() {
        for (value, expected) in [(0, 0), (7, 7), (999, 999), (1_234, 1_230), (987_654_321, 987_000_000)] {
            assert_eq!(rounded(value), expected);
        }
        assert_eq!(magnitude(0, 1_234, 5_678), 1_234);
        assert_eq!(magnitude(u64::MAX, 1_234, 5_678), 5_670);
    }

    #[test]
    fn choices_are_drawn_by_weight() {
        let choices = [(3, 100), (5, 300)];
        let mut stream = Stream::new(1, "test", 0, 0);
        let fives = (0..40_000).filter(|_| weighted(stream.word(), &choices) == 5).count();
        assert!((29_500..30_500).contains(&fives), "{fives}");
        assert_eq!(weighted(u64::MAX, &choices), 5);
    }
}
