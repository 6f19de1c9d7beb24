//! Tests the cause of a leaderless span: does a leader appear without it?

use squall_core::plan::Plan;
use squall_core::replica::Software;
use squall_core::time::{Duration, Time};
use squall_core::trace::{ActionKind, Hindered, Hindrance, Observer, Record};
use squall_core::world::Remedy;
use squall_judges::{Cause, Election, Judges};
use squall_runner::{Running, Watcher, contain};
use std::cell::RefCell;
use std::sync::LazyLock;

/// Faults that keep nodes down.
static DOWN: LazyLock<Vec<ActionKind>> = LazyLock::new(|| {
    kinds(|kind| kind.hinders() == Hindered::Process || kind.takes_disks() || kind == ActionKind::DiskFull)
});
/// Faults that keep messages from their receivers.
static APART: LazyLock<Vec<ActionKind>> =
    LazyLock::new(|| kinds(|kind| matches!(kind.hinders(), Hindered::Delivery | Hindered::MainLoop)));
/// Faults that drop messages at random.
const LOSSY: &[ActionKind] = &[ActionKind::Lose, ActionKind::Corrupt, ActionKind::Misdirect];
/// Faults that falsify or invent messages.
const MADE_UP: &[ActionKind] =
    &[ActionKind::Corrupt, ActionKind::Misdirect, ActionKind::Replay, ActionKind::Forge];
/// Faults that keep hosts busy.
static BUSY: LazyLock<Vec<ActionKind>> =
    LazyLock::new(|| kinds(|kind| kind.hinders() == Hindered::Processor));

/// The remedy for a cause, and its wording to follow "the same run, but then"; none if there is nothing to
/// remove.
pub fn remedy(cause: Cause) -> Option<(Remedy, &'static str)> {
    let nothing = Remedy::default();
    let remedy = match cause {
        Cause::Start
        | Cause::HandedOver
        | Cause::LeaderDeposed
        | Cause::LeaderGaveUp
        | Cause::SplitVote
        | Cause::VotesRefused
        | Cause::LogsBehind => (
            Remedy { lifted: LOSSY, lossless: true, campaign: true, ..nothing },
            "with an immediate, uncontested election",
        ),
        Cause::FrameBelieved => (
            Remedy { lifted: MADE_UP, campaign: true, ..nothing },
            "no more messages are changed or made up, and the node with the most complete log campaigns",
        ),
        Cause::LeaderDown | Cause::NoQuorumUp => {
            (Remedy { lifted: &DOWN, ..nothing }, "no fault keeps a node down or paused")
        }
        Cause::LeaderCutOff | Cause::NoConnectedQuorum => {
            (Remedy { lifted: &APART, ..nothing }, "all links are whole")
        }
        Cause::FramesLost => {
            (Remedy { lifted: &APART, lossless: true, ..nothing }, "no message is lost or changed")
        }
        Cause::RoundTrip => {
            (Remedy { lifted: &[ActionKind::Delay], near: true, ..nothing }, "messages take no time")
        }
        Cause::Overload => (
            Remedy { lifted: &BUSY, no_load: true, ..nothing },
            "no node is slow, and nobody asks for anything",
        ),
        Cause::SlowLink => (
            Remedy { lifted: &[ActionKind::Delay], near: true, campaign: true, ..nothing },
            "messages take no time, and the node with the most complete log campaigns",
        ),
        Cause::BreakerOpen => (
            Remedy { closed_breakers: true, campaign: true, ..nothing },
            "no circuit breaker opens, and the node with the most complete log campaigns",
        ),
        Cause::DiskStalled => (
            Remedy { lifted: &[ActionKind::DiskStall, ActionKind::SlowDisk], quick_disks: true, ..nothing },
            "flushes take no time",
        ),
        Cause::Unexplained => return None,
    };
    Some(remedy)
}

fn kinds(is_wanted: fn(ActionKind) -> bool) -> Vec<ActionKind> {
    ActionKind::ALL.iter().copied().filter(|kind| is_wanted(*kind)).collect()
}

/// The result of a run without the cause of one of its spans.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Tried {
    /// The time without a leader from the start of the span; none if there was still no leader at its end.
    pub vacant: Option<Duration>,
    /// Whether a leader appears sooner than it did, or sooner than any timer could have run out.
    pub helps: bool,
}

/// Runs a plan again, and removes this span's cause when the span begins. None if nothing can be removed, or
/// the world panicked.
pub fn without_cause(plan: &Plan, span: &Election) -> Option<Tried> {
    let (remedy, _) = remedy(span.why.cause)?;
    let (least, most) = plan.cluster.raft.election_timeout;
    let end = (span.from + span.vacant.max(least)).min(Time::ZERO + plan.duration);

    let judges = RefCell::new(Judges::new(plan));
    let ran = contain(|| {
        let mut observer = Shared(&judges);
        let mut world = Running::new(plan, plan.seed, Watcher::Any(&mut observer));

        // Up to the span, the run is the same as the original.
        world.run_until(span.from);
        world.take_away(&remedy);
        world.run_until(span.from + Duration::from_nanos(1));

        if remedy.campaign {
            // Campaign until there is a leader. The wait doubles each time, so that it outgrows any round
            // trip.
            let mut pause = Duration::from_nanos((least.nanos() / 2).max(1));
            while world.now() < end {
                if judges.borrow().metrics().effective_leader().is_none() {
                    world.have_the_best_campaign();
                }
                // After a livelock, time stands still.
                if !world.run_until((world.now() + pause).min(end)) {
                    break;
                }
                pause = pause.saturating_add(pause).min(most);
            }
        }
        world.run_until(end);
    });
    ran.ok()?;

    let spans = judges.into_inner().metrics().elections(end);
    let vacant = wait_for_leader(&spans, span.from);
    let helps = vacant.is_some_and(|vacant| vacant < span.vacant || vacant < least);
    Some(Tried { vacant, helps })
}

/// The time from `now` until there is a leader, given all spans without one; `None` if none appears.
fn wait_for_leader(spans: &[Election], now: Time) -> Option<Duration> {
    for span in spans {
        let end = span.from + span.vacant;
        if (span.from..end).contains(&now) {
            return span.leader.is_some().then(|| end.since(now));
        }
    }
    Some(Duration::ZERO)
}

/// Judges that can be asked while the world runs.
struct Shared<'a>(&'a RefCell<Judges>);

impl Observer for Shared<'_> {
    fn begins(&mut self, software: &dyn Software) {
        self.0.borrow_mut().begins(software);
    }

    fn observe(&mut self, record: &Record) {
        self.0.borrow_mut().observe(record);
    }

    fn hindered(&mut self, hindrance: &Hindrance) {
        self.0.borrow_mut().hindered(hindrance);
    }
}
