//! The parts of which the faults of a run are made.

use crate::modes::mode::{Aim, Mode};
use squall_core::plan::{
    Action, End, Expectation, Fault, Milestone, Plan, Start, Storm, Target, Trigger, Tuning,
};
use squall_core::time::{Duration, Time};
use std::ops::Range;

impl Mode {
    pub(super) fn fault(&self, aim: &Aim<'_>, Range { start, end }: Range<Time>) -> Fault {
        fault(self.name, Start::At(start), End::Until(end), (self.action)(aim))
    }
}

/// What a run does to its cluster.
#[derive(Default)]
pub(super) struct DrawnFaults {
    /// The first is that of the first mode.
    pub(super) faults: Vec<Fault>,
    /// The steps that an operator repeats until they are done.
    pub(super) rules: Vec<Storm>,
    /// What holds once the operator is done.
    pub(super) outcome: Vec<Expectation>,
}

impl From<Vec<Fault>> for DrawnFaults {
    fn from(faults: Vec<Fault>) -> Self {
        Self { faults, ..Self::default() }
    }
}

pub(super) fn fault(id: &str, start: Start, end: End, action: Action) -> Fault {
    Fault { id: Some(id.into()), start, spread: Duration::ZERO, end, action, refused: false }
}

/// A real log may take hours to outrun a member. So all nodes compact theirs once, just before it is back.
pub(super) fn compaction(plan: &Plan, start: Start, end: End) -> [Fault; 2] {
    let mut options = plan.cluster.raft.clone();
    options.quirks.trailing_bytes = Some(0);
    let raft = Tuning { names: vec!["trailing_bytes"], options }.into();
    [
        fault("short-log", start, end, Action::Configure { target: Target::All, raft }),
        fault("compaction", start, end, Action::TakeSnapshot(Target::All)),
    ]
}

/// Whether a mode that may hit any member hits the leader in this round. It does in half of the rounds of
/// each stage.
pub(super) const fn hits_leader(round: u64) -> bool {
    (round / 2 + round / 4).is_multiple_of(2)
}

/// The start of a fault at the `nth` such event from this time on.
pub(super) const fn on(event: Trigger, nth: u64, from: Time) -> Start {
    Start::When {
        milestone: Milestone::On { event, node: None, nth, from, state: None },
        after: Duration::ZERO,
    }
}

/// One of several equal parts of a time, in whole milliseconds.
pub(super) const fn part_of(time: Duration, parts: u64) -> Duration {
    Duration::from_millis(time.nanos() / parts / 1_000_000)
}

pub(super) fn numbered(fault: Fault, number: u64) -> Fault {
    Fault { id: fault.id.map(|id| format!("{id}-{number}")), ..fault }
}
