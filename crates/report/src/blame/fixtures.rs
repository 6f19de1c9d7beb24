//! Made-up runs and short notations for the unit tests of blame. Times are in milliseconds.

use super::history::History;
use super::inquiry::Inquiry;
use super::moment::{Moment, Strictness};
use super::period::Period;
use super::sources::Sources;
use super::stretches::Stretches;
use super::ways::Ways;
use squall_core::ids::{NodeId, NodeSet};
use squall_core::plan::Plan;
use squall_core::plan::plain::plain;
use squall_core::time::{Duration, Time};
use squall_core::trace::{ActionKind, Channel, FaultSource, Origin};
use squall_judges::measure::ledger::{ALL, Grip, Stretch};
use squall_judges::{FaultSpan, Metrics};

/// A run of which nothing is known but its stretches.
pub(super) struct FinishedRun {
    plan: Plan,
    metrics: Metrics,
    faults: Vec<FaultSpan>,
}

impl FinishedRun {
    /// A run of this many voters. It has as many faults as stretches, and each is named by its number.
    pub(super) fn new(voters: u32, stretches: &[Stretch]) -> Self {
        let plan = plain(voters);
        let mut metrics = Metrics::new(&plan);
        metrics.ledger.stretches = stretches.to_vec();
        let faults = (0..stretches.len() as u32).map(fault).collect();
        Self { plan, metrics, faults }
    }

    pub(super) fn history(&self) -> History<'_> {
        History::new(&self.plan, &self.metrics, &self.faults, &[])
    }

    /// Asks a question about one moment, in a new inquiry.
    pub(super) fn look_at<Answer>(
        &self,
        at: Time,
        strictness: Strictness,
        question: impl FnOnce(&Moment<'_>) -> Answer,
    ) -> Answer {
        let history = self.history();
        let stretches = Stretches::without_client_waits(&history, Period::instant(at));
        Inquiry::new(&history).look_at(at, &stretches, strictness, question)
    }
}

/// A scripted fault that lasts for the whole run.
fn fault(number: u32) -> FaultSpan {
    FaultSpan {
        name: number.to_string(),
        source: FaultSource::Fault(number),
        flapping: None,
        action: ActionKind::Partition,
        strength: None,
        nodes: NodeSet::EMPTY,
        links: 0,
        between: String::new(),
        directed: Default::default(),
        outcome: None,
        from_ns: Some(0),
        to_ns: None,
    }
}

/// A stretch that hinders all kinds of messages.
pub(super) const fn stretch(by: Origin, grip: Grip, channel: Channel, period: Period) -> Stretch {
    let Period { from, to } = period;
    Stretch { channel, by, grip, functions: ALL, from, to, longest: Duration::ZERO, record: None }
}

/// The link from one node to another.
pub(super) fn link(from: u32, to: u32) -> Channel {
    Channel::Link(NodeId(from).into(), NodeId(to).into())
}

pub(super) fn ms(millis: u64) -> Time {
    Time::ZERO + Duration::from_millis(millis)
}

pub(super) fn period(from: u64, to: u64) -> Period {
    Period::new(ms(from), ms(to))
}

/// The set of the sources with these numbers.
pub(super) fn set(numbers: &[usize]) -> Sources {
    numbers.iter().copied().map(Sources::single).collect()
}

/// These alternatives, each given by the numbers of its sources.
pub(super) fn ways(alternatives: &[&[usize]]) -> Ways {
    let mut ways = Ways::NONE;
    for numbers in alternatives {
        ways.add(set(numbers));
    }
    ways
}
