//! What can be expected of a random run once it has settled: a leader, progress and service, each within a
//! time that follows from the parameters drawn. What does not fit into the run is left to `owed_recovery`.
//!
//! **Leader.** In a round every node without a leader times out once, so it takes at most the maximum timeout
//! `T2`. At least one node that is up has a log as up to date as that of any majority. Its campaign succeeds
//! if no other timer ends so close to its own that the requests cross. A request takes a time `d`: a latency
//! and a flush, since term and vote have to be durable first, and on average half a flush more, because
//! another one may be in progress. So no other timer may end within `d` before or after. Each does with a
//! probability of at most `2d / (T2 - T1)`, with the mean of `d`, since timers and delays are independent. So
//! with `n` nodes a round succeeds with a probability of at least `(1 - 2d / (T2 - T1))^(n-1)` (Raft paper,
//! section 9.3: the spread of the timeouts decides). The bound allows enough rounds that a false alarm is
//! rarer than one in a million.
//!
//! No leader is expected if requests cross for certain, or if candidates may give up before the slowest
//! answer arrives. With pre-votes (thesis, section 9.6) `d` is longer by their round trip. If servers ignore
//! candidates while a leader is current, the minimum timeout is added.
//!
//! **Progress** needs a stable leader: heartbeats that arrive in time, and a wider window, since votes have
//! to return and the leader has to reach all nodes before the next timer ends. Then the leader brings a
//! majority up to date, in the worst case with everything ever requested. Only one batch for each round trip
//! is counted, because pipelined batches are refused and sent again if links reorder them. If clients request
//! more than that, the backlog may grow for ever, and only a leader is expected. The same holds if circuit
//! breakers of leaders may stay open because a normal call may not be answered in time; otherwise their
//! cool-down is added.
//!
//! **Service** has returned when the last operation that began before is over. It is not expected if a disk
//! was wiped, since a blank node stays silent and a client may ask it first. Nor is it expected if a leader
//! may often be busy, if clients may give up early, or if the membership changes, since clients may ask a
//! node that is no member.
//!
//! **Cost of messages**: each message waits for others (`overload`). Nothing is expected if the usual load
//! may be too much.
//!
//! **Membership changes**: a leader and progress are expected too, with every node counted as a possible
//! candidate, because all voters are up once the faults are over. They are not expected if a quorum of wiped
//! disks may be left, or if removed servers may disturb the others for ever.

use super::overload::{Serving, flooded};
use super::owed_by_leaders;
use crate::draw::retries::USUAL_BACKOFF;
use squall_core::plan::{
    Action, Arrival, Clients, Core, Expectation, Implementation, Integrity, Moment, Plan, Span, Storm,
};
use squall_core::rng::{Distribution, Rate};
use squall_core::time::{Duration, Time};
use std::num::NonZeroU32;

/// Maximum probability of a false alarm.
const FALSE_ALARM: f64 = 1e-6;

/// Maximum share of the time after settling for a bound. The rest of the time is needed to show the result.
pub(crate) const IN_TIME: f64 = 0.8;

/// Minimum number of operations for judging service.
const ENOUGH_OPERATIONS: f64 = 30.0;

/// Factor by which random commands may be faster than their mean for a while.
const SPARE: f64 = 1.25;

/// Bytes of an entry in a message besides its value, rounded up generously.
const ENTRY_OVERHEAD: u32 = 64;

/// What can be expected of a run of this plan, the most important first.
pub(crate) fn expectations(plan: &Plan) -> Vec<Expectation> {
    [once_settled(plan), owed_by_leaders::throughout(plan)].concat()
}

fn once_settled(plan: &Plan) -> Vec<Expectation> {
    let settles_for_all = plan.settle.is_some_and(|settle| settle.core == Core::All);
    if !settles_for_all || may_end_without_quorum(plan) || may_accept_forgeries(plan) {
        return Vec::new();
    }
    let Some(serving) = Serving::new(plan) else { return Vec::new() };
    let times = Times::new(plan, &serving);
    let left = plan.duration.as_secs_f64() - until_settled(plan);
    let late = late_messages(plan) + serving.drain + owed_by_leaders::slow_flush(plan);
    let Some(leader) = times.leader_within(late, left) else { return Vec::new() };
    let mut owed = vec![leader];
    let Some(clients) = &plan.clients else { return owed };
    let Some(stable) = times.stable() else { return owed };
    let load = Load::new(clients, &times, plan);
    let Some(caught_up) = times.caught_up(&load, plan) else { return owed };
    // With sessions a registration and then an operation that waited for it have to end.
    let pursued = if clients.sessions.is_some() { 2.0 } else { 1.0 } * seconds(clients.timeout);
    let Some(closed) = times.breakers_closed(plan) else { return owed };
    let served = late + stable + caught_up + closed + pursued;
    if served + load.gap > IN_TIME * left {
        return owed;
    }
    owed.push(Expectation::Progress { during: Span::Settle });
    let patient = are_clients_patient(clients, &times, plan) && is_leader_rarely_busy(&load, &times, plan);
    let enough = (left - served) * load.served_per_second >= ENOUGH_OPERATIONS;
    let any = |is: fn(&Action) -> bool| plan.faults.iter().any(|fault| is(&fault.action));
    let voters_leave =
        plan.actions().any(|it| matches!(it, Action::SetVoters(_) | Action::Demote(_) | Action::AddVoter(_)))
            || plan.members_vary() && !plan.extras.storm_triggers.is_empty();
    if patient && enough && !voters_leave && !any(Action::takes_disks) && !any(Action::changes_members) {
        owed.push(Expectation::Returns { within: duration(served), after: Moment::Settle, to: None });
    }
    owed.extend(owed_by_leaders::catching_up(plan, &times, served, left));
    owed
}

/// The time before the run settles, in seconds.
pub(crate) fn until_settled(plan: &Plan) -> f64 {
    seconds(plan.settle.map_or(plan.duration, |settle| settle.from.since(Time::ZERO)))
}

/// Whether nodes may accept corrupted or forged messages. Then nothing can be expected of them.
pub(crate) fn may_accept_forgeries(plan: &Plan) -> bool {
    let integrity = &plan.cluster.integrity;
    plan.actions().any(|action| match action {
        Action::Corrupt { .. } => *integrity == Integrity::Unchecked,
        Action::Forge { .. } => !matches!(integrity, Integrity::Keyed { .. }),
        _ => false,
    })
}

/// How long messages that faults delayed may still be in flight after the last fault. Until then nodes may
/// hear from an old candidate or leader. Several faults of a storm may delay the same message.
pub(crate) fn late_messages(plan: &Plan) -> f64 {
    let delay = |action: &Action| match action {
        Action::Delay { by, .. } => seconds(by.max()),
        _ => 0.0,
    };
    let at_once =
        |storm: &Storm| 1.0 + 4.0 * seconds(storm.length.max()) / seconds(storm.every.max()).max(1e-3) * 20.0;
    let storms = plan.storms.iter().map(|storm| delay(&storm.action) * at_once(storm));
    plan.faults.iter().map(|fault| delay(&fault.action)).chain(storms).sum()
}

/// Whether the cluster may never have a stable leader again.
pub(crate) fn may_end_without_quorum(plan: &Plan) -> bool {
    may_lose_quorum(plan) || may_be_disturbed(plan)
}

/// Whether no quorum of intact disks may be left. A leader removes a node only if enough others have answered
/// lately, but one of their disks may be wiped right after. Disks that lie may lose anything.
pub(crate) fn may_lose_quorum(plan: &Plan) -> bool {
    plan.actions().any(Action::changes_members) && plan.actions().any(Action::takes_disks)
        || plan.actions().any(|action| matches!(action, Action::LoseFlush(_)))
}

/// Whether a removed server that does not know it may depose one leader after the other. Sticky servers and
/// pre-votes prevent that (thesis, section 4.2.3).
pub(crate) fn may_be_disturbed(plan: &Plan) -> bool {
    let raft = &plan.cluster.raft;
    !raft.pre_vote && !raft.sticky && plan.actions().any(Action::changes_members)
}

/// Whether clients wait long enough to be served by a healthy leader, and keep their sessions.
fn are_clients_patient(clients: &Clients, times: &Times, plan: &Plan) -> bool {
    let answer = 4.0 * (times.round_trip() + seconds(plan.network.clients.latency.max()));
    // A client with a session knows the leader.
    let steps = if clients.sessions.is_some() { 2.0 } else { 1.0 };
    has_usual_retries(clients)
        && seconds(clients.timeout) >= steps * answer + 0.25
        && clients.retry_after.is_none_or(|wait| seconds(wait) >= answer)
        && !may_expire(clients, plan)
}

/// Whether clients may retry an operation without limits, and do so soon.
pub(crate) fn has_usual_retries(clients: &Clients) -> bool {
    let backoff = &clients.backoff;
    let is_bounded = backoff.attempts.is_some() || backoff.budget.is_some();
    clients.breaker.is_none() && !is_bounded && !backoff.after_silence && backoff.cap <= USUAL_BACKOFF.cap
}

/// Whether a healthy leader is rarely busy: it accepts several times as many commands as arrive while it
/// commits one.
fn is_leader_rarely_busy(load: &Load, times: &Times, plan: &Plan) -> bool {
    let Some(most) = plan.cluster.raft.flow.max_uncommitted_bytes else { return true };
    let value = plan.clients.as_ref().map_or(0, |clients| clients.value_bytes);
    let room = f64::from(most.get() / (value + ENTRY_OVERHEAD));
    let meanwhile = load.commands_per_second * times.round_trip();
    room >= 4.0 * meanwhile + 6.0 * libm::sqrt(meanwhile) + 4.0
}

/// Whether sessions may be dropped while they are in use. A registration without an answer leaves an unused
/// session behind. Each client begins at most one within the time of an operation, and one more.
fn may_expire(clients: &Clients, plan: &Plan) -> bool {
    let rounds = plan.duration.as_secs_f64() / seconds(clients.timeout) + 1.0;
    let registrations = f64::from(clients.count) * rounds * entries_per_request(clients, plan);
    clients.sessions.is_some_and(|sessions| f64::from(sessions.most) < registrations)
}

/// Maximum number of log entries for one request: one for each retry, and twice as many if clients' messages
/// are duplicated.
fn entries_per_request(clients: &Clients, plan: &Plan) -> f64 {
    let times =
        clients.retry_after.map_or(1.0, |wait| 1.0 + libm::floor(seconds(clients.timeout) / seconds(wait)));
    times * if plan.network.clients.duplicate == Rate::ZERO { 1.0 } else { 2.0 }
}

/// The times on which elections depend, in seconds.
pub(crate) struct Times {
    nodes: u32,
    pub(crate) heartbeat: f64,
    pub(crate) timeout: (f64, f64),
    /// Difference between the maximum and minimum timeout of a node.
    spread: f64,
    latency: (f64, f64),
    flush: f64,
    /// Mean time of a message that waits for a write.
    usual_way: f64,
    pre_vote: bool,
    check_quorum: bool,
    sticky: bool,
    /// Maximum time for which a leader counts as current.
    current: f64,
    /// Probability that the first candidate of a round is one that can win.
    share: f64,
    /// Whether timers that end together drift apart from round to round. They don't if each campaign restarts
    /// them.
    drift_apart: bool,
}

impl Times {
    pub(crate) fn new(plan: &Plan, serving: &Serving) -> Self {
        let raft = &plan.cluster.raft;
        let latency = &plan.network.default.latency;
        let flush = &plan.cluster.flush;
        let (least, most) = (seconds(raft.election_timeout.0), seconds(raft.election_timeout.1));
        // A fast clock makes timeouts and their spread shorter.
        let (slowest, fastest) = clock_rates(plan);
        // A guest's behaviour is unknown, and most are modelled on etcd's Raft.
        let restarts =
            matches!(plan.cluster.implementation, Implementation::RaftRs | Implementation::Guest(_));
        let mean =
            |distribution: &Distribution| (seconds(distribution.min()) + seconds(distribution.max())) / 2.0;
        Self {
            nodes: plan.cluster.nodes(),
            heartbeat: seconds(raft.heartbeat) / slowest,
            timeout: (least / fastest, most / slowest),
            spread: (most - least) / fastest,
            latency: (seconds(latency.min()), seconds(latency.max()) + serving.queue),
            flush: seconds(flush.max()),
            usual_way: 1.5 * mean(flush) + mean(latency) + serving.queue,
            pre_vote: raft.pre_vote,
            check_quorum: raft.check_quorum,
            sticky: raft.sticky,
            current: seconds(raft.election_timeout.0) / slowest,
            share: if restarts && !raft.pre_vote { best_first(plan) } else { 1.0 },
            drift_apart: true,
        }
    }

    /// The times for software whose nodes may restart their timers when they see a later term. Pre-votes
    /// raise no term.
    pub(crate) fn of_restarted_timers(self, plan: &Plan) -> Self {
        if self.pre_vote { self } else { Self { share: best_first(plan), drift_apart: false, ..self } }
    }

    /// The times for software that may ignore the drawn options, each in the way that takes longer.
    pub(crate) fn of_unknown_options(self, plan: &Plan) -> Self {
        Self { share: best_first(plan), drift_apart: false, pre_vote: true, check_quorum: true, ..self }
    }

    /// The times if all nodes except a majority have lasting faults.
    pub(crate) fn of_majority(self) -> Self {
        Self { share: self.share * f64::from(self.nodes / 2 + 1) / f64::from(self.nodes), ..self }
    }

    /// Maximum time of a message that waits for a write.
    fn on_its_way(&self) -> f64 {
        2.0 * self.flush + self.latency.1
    }

    /// Maximum time until a follower's answer arrives.
    pub(crate) fn round_trip(&self) -> f64 {
        self.on_its_way() + self.latency.1
    }

    /// Bound for a stable leader; `None` if there is none.
    pub(crate) fn stable(&self) -> Option<f64> {
        self.elected(self.shown()).filter(|_| self.heartbeats_come_in_time())
    }

    /// Mean length of the window in which a candidate wins and reaches all nodes as their leader.
    fn shown(&self) -> f64 {
        3.0 * self.usual_way + (self.latency.0 + self.latency.1) / 2.0
    }

    /// Bound for a leader, however long; `None` if there is none.
    pub(crate) fn elected_at_length(&self) -> Option<f64> {
        self.at_length(2.0 * self.usual_way)
    }

    /// Bound for a stable leader, however long; `None` if there is none.
    pub(crate) fn stable_at_length(&self) -> Option<f64> {
        self.at_length(self.shown()).filter(|_| self.heartbeats_come_in_time())
    }

    /// Like [`elected`](Self::elected), also if the spread is so small that requests cross in the first
    /// rounds. Each round adds a random time to each timer, so over `m` rounds they spread `sqrt(m)` times as
    /// far, up to a timeout.
    fn at_length(&self, window: f64) -> Option<f64> {
        let over = |doublings: i32| {
            let wider = f64::from(1 << doublings);
            let spread = (self.spread * wider).min(self.timeout.0.max(self.spread));
            // Only a candidate that waits for the slowest answer counts.
            let waits = ((self.timeout.1 - 2.0 * self.on_its_way()) / self.spread).clamp(0.0, 1.0);
            Some(wider * wider * self.elected_with(window, spread, self.share * waits)?)
        };
        (0..if self.drift_apart { 6 } else { 1 }).filter_map(over).min_by(f64::total_cmp)
    }

    /// Expects a leader after settling, if its bound plus `late` seconds fits into the seconds `left`.
    pub(crate) fn leader_within(&self, late: f64, left: f64) -> Option<Expectation> {
        let bound = self.elected(2.0 * self.usual_way)? + late;
        (bound <= left).then(|| Expectation::LeaderWithin { bound: duration(bound), after: Moment::Settle })
    }

    /// Time until the breakers of leaders are closed: one that is open when the faults end has to cool down,
    /// and its probe has to be answered. `None` if they may stay open.
    pub(crate) fn breakers_closed(&self, plan: &Plan) -> Option<f64> {
        let Some(breaker) = &plan.cluster.breaker else { return Some(0.0) };
        let timeout = seconds(plan.cluster.call_timeout);
        (1.5 * self.round_trip() < timeout).then(|| 2.0 * (seconds(breaker.cool_down) + timeout))
    }

    /// Bound for a leader, if no other timer may end within a window of this mean length around its campaign.
    /// `None` if there is none.
    fn elected(&self, window: f64) -> Option<f64> {
        let waits = self.nodes == 1 || self.timeout.0 >= 2.0 * self.on_its_way();
        self.elected_with(window, self.spread, self.share).filter(|_| waits)
    }

    /// The same with this spread of the timers, if this share of the candidates without a rival wins.
    fn elected_with(&self, window: f64, spread: f64, share: f64) -> Option<f64> {
        let (on_its_way, most) = (self.on_its_way(), self.timeout.1);
        if self.nodes == 1 {
            return Some(most + 2.0 * on_its_way);
        }
        // Others may campaign too until the first request for votes arrives, which is a round trip later with
        // pre-votes.
        let asking = if self.pre_vote { self.latency.0 + self.latency.1 } else { 0.0 };
        let crossed = (window + asking) / spread;
        let succeeds = libm::pow(1.0 - crossed, f64::from(self.nodes - 1)) * share;
        if crossed >= 1.0 || succeeds <= 0.0 {
            return None;
        }
        let rounds = if succeeds >= 1.0 - FALSE_ALARM {
            1.0
        } else {
            // If hardly any round succeeds, this exceeds the length of any run.
            libm::ceil(libm::log(FALSE_ALARM) / libm::log1p(-succeeds))
        };
        let asked = if self.pre_vote { 2.0 * self.latency.1 } else { 0.0 };
        // The previous leader may still count as current.
        let current = if self.pre_vote || self.sticky { self.current } else { 0.0 };
        // One more round, since timers may be running at the beginning.
        Some(current + (rounds + 1.0) * (most + asked + 2.0 * on_its_way))
    }

    /// Whether heartbeats arrive before any follower times out, although their latency varies. A leader that
    /// checks its quorum needs the answers in time too.
    fn heartbeats_come_in_time(&self) -> bool {
        let answer = if self.check_quorum { self.round_trip() } else { 0.0 };
        self.timeout.0 > self.heartbeat + self.latency.1 - self.latency.0 + answer
    }

    /// Time to bring an empty follower up to date; `None` if new commands may arrive faster than that.
    pub(crate) fn caught_up(&self, load: &Load, plan: &Plan) -> Option<f64> {
        let terms = until_settled(plan) / self.timeout.0;
        let value = plan.clients.as_ref().map_or(0, |clients| clients.value_bytes).max(flooded(plan).1);
        let raft = &plan.cluster.raft;
        let most = raft.flow.max_inflight_bytes.map_or(u32::MAX, NonZeroU32::get).min(raft.max_batch_bytes);
        let batch = f64::from((most / (value + ENTRY_OVERHEAD)).max(1));
        // Over many round trips the mean counts.
        let usual_trip = self.usual_way + (self.latency.0 + self.latency.1) / 2.0;
        let gained = batch / usual_trip - SPARE * load.commands_per_second;
        // Finding where the logs differ takes a round trip for each term.
        let rounds = 20.0 * self.round_trip();
        let installed = self.installed(value, plan);
        let behind = installed * load.commands_per_second;
        (gained > 0.0).then(|| installed + (load.entries + terms + behind) / gained + rounds)
    }

    /// Like [`caught_up`](Self::caught_up), if a full window may stay full until the next heartbeat. That
    /// happens where messages overtake each other, and limits a leader to one batch for each heartbeat.
    pub(crate) fn caught_up_slowly(&self, load: &Load, plan: &Plan) -> Option<f64> {
        let flow = &plan.cluster.raft.flow;
        let wait = if flow.max_inflight.or(flow.max_inflight_bytes).is_some() { self.heartbeat } else { 0.0 };
        Self { usual_way: self.usual_way + wait, ..*self }.caught_up(load, plan)
    }

    /// Time to find where two logs differ by going back one entry in each round trip, as the paper's Raft
    /// does.
    pub(crate) fn backed_up(&self, load: &Load) -> f64 {
        load.entries * self.round_trip()
    }

    /// Time to send a snapshot of all keys to a follower, chunk by chunk. A follower that is needed for a
    /// majority needs at most one, because without it nothing is committed, and no log is compacted further.
    fn installed(&self, value: u32, plan: &Plan) -> f64 {
        let raft = &plan.cluster.raft;
        if raft.snapshot_every.is_none() {
            return 0.0;
        }
        let keys = plan.clients.as_ref().map_or(0, |clients| clients.keys);
        let bytes = f64::from(value + ENTRY_OVERHEAD) * f64::from(keys);
        let chunks = libm::ceil(bytes / f64::from(raft.snapshot_chunk.get())) + 1.0;
        chunks * (self.latency.0 + self.latency.1) + self.round_trip()
    }
}

/// The rates of the slowest and the fastest clock.
fn clock_rates(plan: &Plan) -> (f64, f64) {
    let rates = plan.cluster.drifts_ppm.iter().map(|drift| 1.0 + f64::from(*drift) / 1e6);
    rates.fold((1.0_f64, 1.0_f64), |(slowest, fastest), rate| (slowest.min(rate), fastest.max(rate)))
}

/// Probability that the node with the most up-to-date log campaigns first in a round. By the paper's rules
/// other candidates don't reset its timer, so this is not needed. In etcd's and TiKV's Raft a node that sees
/// a later term restarts its timer, so each round is a new draw, and its clock may be the slowest.
fn best_first(plan: &Plan) -> f64 {
    let (least, most) = plan.cluster.raft.election_timeout;
    let (least, most, (slowest, fastest)) = (seconds(least), seconds(most), clock_rates(plan));
    let handicap = ((most / slowest - most / fastest) / ((most - least) / fastest)).clamp(0.0, 1.0);
    let nodes = f64::from(plan.cluster.nodes());
    libm::pow(1.0 - handicap, nodes) / nodes
}

/// The load from clients.
pub(crate) struct Load {
    /// Maximum number of entries from before the run settles.
    entries: f64,
    /// Commands per second while nobody answers.
    commands_per_second: f64,
    /// Operations per second while all succeed.
    served_per_second: f64,
    /// Maximum time until the next operation begins, in seconds.
    pub(crate) gap: f64,
}

impl Load {
    pub(crate) fn new(clients: &Clients, times: &Times, plan: &Plan) -> Self {
        let seconds_before = until_settled(plan);
        let count = f64::from(clients.count);
        let timeout = seconds(clients.timeout);
        // If sessions may be dropped, each operation may need a new one.
        let tries = entries_per_request(clients, plan) * if may_expire(clients, plan) { 2.0 } else { 1.0 };
        let registrations = if clients.sessions.is_some() { count * tries / timeout } else { 0.0 };
        let mut load = match clients.arrival {
            Arrival::OpenLoop { mean } => {
                let rate = count / seconds(mean);
                Self {
                    // Six standard deviations above the mean.
                    entries: rate * seconds_before + 6.0 * libm::sqrt(rate * seconds_before),
                    commands_per_second: rate,
                    served_per_second: rate,
                    gap: ENOUGH_OPERATIONS / rate,
                }
            }
            Arrival::ClosedLoop { think } => {
                let think = seconds(think);
                let fastest = think + 2.0 * times.latency.0 + seconds(plan.cluster.flush.min());
                Self {
                    entries: count * seconds_before / fastest,
                    commands_per_second: count / (timeout + think),
                    served_per_second: count / (timeout + think),
                    gap: timeout + think,
                }
            }
        };
        load.entries = load.entries * tries + registrations * seconds_before + flooded(plan).0;
        load.commands_per_second = load.commands_per_second * tries + registrations;
        load
    }

    /// Only the entries that a leader begins with.
    pub(crate) const fn without_arrivals(&self) -> Self {
        Self { commands_per_second: 0.0, ..*self }
    }
}

pub(crate) fn seconds(duration: Duration) -> f64 {
    duration.as_secs_f64()
}

/// Rounds up to whole milliseconds.
pub(crate) fn duration(seconds: f64) -> Duration {
    Duration::from_millis(libm::ceil(seconds * 1e3) as u64)
}
