//! Every random run owes recovery once its faults are over: a leader, a new commit, and service for its
//! clients.
//!
//! A drawn plan expects these only if their bounds fit into it (`owed_after_settling`). For the rest it gets
//! *provisional* expectations, whose bounds end with the run. Most runs meet them, and cost nothing more. A
//! run that misses one is made again with a later end, until it has recovered or the full bound has passed.
//! So each run is a plain scenario, and only one that has had its full time fails.
//!
//! The bounds are generous, since they cost time only where software fails to recover. The
//! [exemptions](Exemption) are conditions under which a correct Raft may never recover.

use super::overload::Serving;
use super::owed_after_settling::{
    Load, Times, duration, late_messages, may_accept_forgeries, may_be_disturbed, may_lose_quorum, seconds,
};
use super::owed_by_leaders::{PATIENCE, slow_flush};
use crate::draw::plan::LONGEST;
use crate::draw::timers::Timers;
use squall_core::plan::{Clients, Core, Expectation, Implementation, Moment, Plan, Span};
use squall_core::replica::ReadBy;
use squall_core::time::{Duration, Time};
use squall_judges::report::{Judgement, Report, RunVerdict};

/// The least bound for a leader, unless the user names one.
pub(crate) const USUAL_BOUND: Duration = Duration::from_secs(120);

/// An election or a backlog is not awaited if its bound exceeds both this many seconds and [`MOST_ROUNDS`].
const MOST_SECONDS: f64 = 600.0;

/// The same as a multiple of the longest election timeout.
const MOST_ROUNDS: f64 = 500.0;

/// An election that may take more rounds is slowed down by split votes. A bound of the user does not allow
/// for that.
const USUAL_ROUNDS: f64 = 200.0;

/// Factor by which the time after settling grows from one attempt to the next.
const GROWTH: u64 = 4;

/// What is known about the software under test.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Tested {
    /// Whether it does not come with Squall.
    pub(crate) is_foreign: bool,
    pub(crate) timers: Timers,
    /// The user's bound for a leader, if any.
    pub(crate) bound: Option<Duration>,
}

/// Why a run owes no leader, or no progress.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Exemption {
    Core,
    Disks,
    Forgeries,
    RemovedServers,
    Overload,
    Elections,
    Heartbeats,
    Breakers,
    Backlog,
    NoCommands,
}

impl Exemption {
    /// The reason, and what to change in the profile.
    pub(crate) const fn explanation(self) -> (&'static str, &'static str) {
        match self {
            Self::Core => ("faults last for ever outside a core of the nodes", "lower `core`"),
            Self::Disks => (
                "no quorum of intact disks may be left",
                "draw no `LoseFlush`, and no lost disks together with `changes`",
            ),
            Self::Forgeries => ("nodes may believe forged or corrupted messages", "raise `keyed`"),
            Self::RemovedServers => {
                ("a removed node may depose every leader", "raise `pre_vote` or `sticky`, or lower `changes`")
            }
            Self::Overload => {
                ("the load may be too much for the hosts", "lower the load, or `cost_per_frame`")
            }
            Self::Elections => (
                "the election timeouts are too close to the delays for any Raft",
                "draw shorter latencies and flushes, or longer timeouts with more spread",
            ),
            Self::Heartbeats => (
                "followers may time out between two heartbeats",
                "draw shorter latencies and flushes, or longer timeouts",
            ),
            Self::Breakers => {
                ("circuit breakers may stay open", "draw shorter latencies, or lower `breakers`")
            }
            Self::Backlog => {
                ("followers may need too long to catch up", "lower the load, or raise `max_batch_bytes`")
            }
            Self::NoCommands => ("no client sends commands", "add `clients` that write"),
        }
    }
}

/// The bounds after settling, in seconds.
struct Bounds {
    leader: f64,
    progress: Result<f64, Exemption>,
    /// For the longest time without service; `None` if the load may be too much, or if clients give up too
    /// soon.
    service: Option<f64>,
}

/// What a run owes beyond the expectations that were drawn with it.
#[derive(Clone, Debug)]
pub(crate) struct Recovery {
    /// The expectations of the drawn plan.
    drawn: Vec<Expectation>,
    /// What else is owed, each with the time after settling that its full bound takes.
    owed: Vec<(Duty, Duration)>,
    /// An outage that begins within this time after settling is followed to its end.
    watched: Duration,
    /// Why the run owes no progress, if it owes none.
    pub(crate) exemption: Option<Exemption>,
}

#[derive(Clone, Copy, Debug)]
enum Duty {
    Leader,
    Progress,
    Service,
}

impl Duty {
    const fn is_stated_by(self, expectation: &Expectation) -> bool {
        matches!(
            (self, expectation),
            (Self::Leader, Expectation::LeaderWithin { .. })
                | (Self::Progress, Expectation::Progress { .. } | Expectation::Settled { .. })
                | (Self::Service, Expectation::Downtime { .. } | Expectation::Returns { .. })
        )
    }
}

impl Recovery {
    /// Gives a drawn plan the expectations for its first attempt.
    pub(crate) fn begin(plan: &mut Plan, tested: Tested) -> Self {
        if tested.timers != Timers::Drawn || tested.bound.is_some() {
            // Their bounds assume the drawn timers.
            plan.expectations.clear();
        }
        let watched = Duration::from_millis(calm(plan).nanos() / 2_000_000);
        let (leader, progress, service) = match bounds(plan, tested) {
            Ok(Bounds { leader, progress, service }) => (Some(leader), progress, service),
            Err(exemption) => (None, Err(exemption), None),
        };
        let service = service.map(|bound| bound + seconds(watched));
        let all = [(Duty::Leader, leader), (Duty::Progress, progress.ok()), (Duty::Service, service)];
        let is_new = |duty: Duty| !plan.expectations.iter().any(|it| duty.is_stated_by(it));
        let room = Duration::from_nanos(LONGEST.nanos() - settles(plan).nanos());
        let owed = all.into_iter().filter(|(duty, _)| is_new(*duty));
        let recovery = Self {
            owed: owed.filter_map(|(duty, bound)| Some((duty, duration(bound?).min(room)))).collect(),
            exemption: progress.err().filter(|_| is_new(Duty::Progress)),
            drawn: plan.expectations.clone(),
            watched,
        };
        recovery.expect(plan);
        recovery
    }

    /// Sets the expectations of a plan, with bounds that end with it at the latest.
    fn expect(&self, plan: &mut Plan) {
        let calm = calm(plan);
        let owed = self.owed.iter().map(|&(duty, needed)| match duty {
            Duty::Leader => Expectation::LeaderWithin { bound: needed.min(calm), after: Moment::Settle },
            Duty::Progress => Expectation::Progress { during: Span::Settle },
            Duty::Service => {
                let at_most = needed.min(calm).nanos().saturating_sub(self.watched.nanos());
                let at_most = Some(Duration::from_nanos(at_most));
                Expectation::Downtime { clients: None, at_least: None, at_most, during: Span::Settle }
            }
        });
        plan.expectations = self.drawn.iter().copied().chain(owed).collect();
    }

    /// Decides what follows from the report on an attempt. Returns whether another one is due, and prepares
    /// the plan for it. A run that has failed for good loses its provisional expectations, in plan and
    /// report.
    pub(crate) fn goes_on(&self, plan: &mut Plan, report: &mut Report) -> bool {
        let calm = calm(plan);
        let needed = |expectation: &Expectation| {
            let owed = self.owed.iter().find(|(duty, _)| duty.is_stated_by(expectation));
            owed.map(|(_, needed)| *needed).filter(|needed| *needed > calm)
        };
        let mut all = report.expectations.iter();
        let has_failed = report.verdict > RunVerdict::Expectation
            || all.any(|it| it.verdict == Judgement::Failed && needed(&it.expectation).is_none());
        if has_failed {
            plan.expectations.retain(|it| needed(it).is_none());
            report.expectations.retain(|it| needed(&it.expectation).is_none());
            return false;
        }
        let missed = report.expectations.iter().filter(|it| it.verdict != Judgement::Held);
        let Some(needed) = missed.filter_map(|it| needed(&it.expectation)).min() else { return false };
        // A short last step would cost nearly a whole run.
        let next =
            if calm.saturating_mul(3 * GROWTH) < needed { calm.saturating_mul(GROWTH) } else { needed };
        plan.duration = settles(plan).since(Time::ZERO) + next;
        self.expect(plan);
        true
    }
}

/// The bound for every member to catch up after settling; `None` if the run owes no progress.
pub(crate) fn catching_up(plan: &Plan, tested: Tested) -> Option<Duration> {
    let progress = bounds(plan, tested).ok()?.progress.ok()?;
    let bound = duration(progress + PATIENCE * seconds(as_run(plan, tested.timers).cluster.raft.heartbeat));
    Some(bound.min(Duration::from_nanos(LONGEST.nanos() - settles(plan).nanos())))
}

fn settles(plan: &Plan) -> Time {
    plan.settle.map_or(Time::ZERO + plan.duration, |settle| settle.from)
}

/// The time of a plan after it has settled.
fn calm(plan: &Plan) -> Duration {
    (Time::ZERO + plan.duration).since(settles(plan))
}

fn bounds(plan: &Plan, tested: Tested) -> Result<Bounds, Exemption> {
    let may_restart_timers = tested.is_foreign || plan.cluster.implementation == Implementation::RaftRs;
    let exemptions = [
        (plan.settle.is_none_or(|settle| settle.core != Core::All), Exemption::Core),
        (may_lose_quorum(plan), Exemption::Disks),
        (may_accept_forgeries(plan), Exemption::Forgeries),
        // Its campaigns may restart the timers of all others before these end.
        (may_be_disturbed(plan) && may_restart_timers, Exemption::RemovedServers),
    ];
    if let Some((_, exemption)) = exemptions.into_iter().find(|(applies, _)| *applies) {
        return Err(exemption);
    }
    let plan = &as_run(plan, tested.timers);
    let serving = Serving::at_length(plan).ok_or(Exemption::Overload)?;
    let mut times = Times::new(plan, &serving);
    if tested.timers != Timers::Drawn {
        times = times.of_unknown_options(plan);
    } else if may_restart_timers {
        times = times.of_restarted_timers(plan);
    }
    let most = MOST_SECONDS.max(MOST_ROUNDS * times.timeout.1);
    let late = late_messages(plan) + serving.drain + slow_flush(plan);
    let bound = |estimate: Option<f64>| {
        let estimate = estimate.filter(|estimate| *estimate <= most)?;
        let bound = match tested.bound.map(seconds) {
            Some(named) if tested.timers != Timers::Drawn => {
                return (estimate <= named.max(USUAL_ROUNDS * times.timeout.1)).then_some(named + late);
            }
            named => named.unwrap_or(seconds(USUAL_BOUND)),
        };
        Some(bound.max(estimate + late))
    };
    let leader = bound(times.elected_at_length()).ok_or(Exemption::Elections)?;
    let stable = match may_be_disturbed(plan) {
        true => Err(Exemption::RemovedServers),
        false => bound(times.stable_at_length()).ok_or(Exemption::Heartbeats),
    };
    let Some(clients) = plan.clients.as_ref().filter(|clients| sends_commands(clients, plan)) else {
        return Ok(Bounds { leader, progress: Err(Exemption::NoCommands), service: None });
    };
    let load = Load::new(clients, &times, plan);
    // A client may try other nodes first, each until its timeout.
    let attempt = seconds(clients.timeout) + clients.breaker.map_or(0.0, |it| seconds(it.cool_down));
    let found = f64::from(plan.cluster.nodes() + 4) * attempt + load.gap;
    let found = found + if tested.is_foreign { times.backed_up(&load).min(most) } else { 0.0 };
    let ready =
        stable.and_then(|it| Ok(it + found + times.breakers_closed(plan).ok_or(Exemption::Breakers)?));
    // A leader commits once it has sent what it began with, however many commands arrive meanwhile.
    let backlog = times.caught_up(&load.without_arrivals(), plan).filter(|time| *time <= most);
    let backlog = backlog.and(times.caught_up_slowly(&load.without_arrivals(), plan)).map(|it| it.min(most));
    let progress = ready.and_then(|ready| Ok(ready + backlog.ok_or(Exemption::Backlog)?));
    let answer = 2.0 * (times.round_trip() + seconds(plan.network.clients.latency.max()) + times.heartbeat);
    let caught_up = times
        .caught_up_slowly(&load, plan)
        .filter(|time| *time <= most && seconds(clients.timeout) >= answer);
    Ok(Bounds { leader, progress, service: progress.ok().and(ready.ok()).zip(caught_up).map(|(a, b)| a + b) })
}

/// The plan with the timers that the software really has. Its heartbeat is taken to be a third of its
/// timeout.
fn as_run(plan: &Plan, timers: Timers) -> Plan {
    let mut plan = plan.clone();
    if let Timers::Own(_) = timers {
        let raft = &mut plan.cluster.raft;
        raft.election_timeout = timers.timeouts(raft.election_timeout);
        raft.heartbeat = Duration::from_nanos(raft.election_timeout.0.nanos() / 3);
    }
    plan
}

/// Whether clients ask for anything that has to be committed.
fn sends_commands(clients: &Clients, plan: &Plan) -> bool {
    clients.mix.put + clients.mix.cas > 0 || plan.cluster.raft.reads.by == ReadBy::Log
}
