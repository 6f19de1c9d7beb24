//! The service as clients saw it.

use super::groups::{GroupService, Groups};
use super::statistics::{Samples, Summary};
use squall_core::collections::IdMap;
use squall_core::ids::{Address, OperationId};
use squall_core::plan::Plan;
use squall_core::time::{Duration, Time};
use squall_core::trace::Outcome;

/// A span in which clients asked and nobody was served.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Window {
    /// When the first operation after the last success began.
    pub from: Time,
    /// The next operation that was done, or the end of the run.
    pub to: Time,
}

impl Window {
    /// How long it was.
    pub fn length(&self) -> Duration {
        self.to.since(self.from)
    }
}

/// The current time without service: from the first operation begun after a success to the next success. This is the one definition,
/// for all clients, for groups, and for `Downtime`.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Wait(Option<Time>);

impl Wait {
    /// An operation begins.
    pub(super) fn ask(&mut self, now: Time) {
        self.0.get_or_insert(now);
    }

    /// An operation is done.
    pub(super) fn serve(&mut self) {
        self.0 = None;
    }

    /// The wait if it ends at this time; none if nobody has asked.
    pub(super) fn until(self, to: Time) -> Option<Window> {
        self.0.map(|from| Window { from, to })
    }
}

/// Tracks the operations of all clients.
#[derive(Clone, Debug)]
pub(super) struct Service {
    threshold: Duration,
    open: IdMap<OperationId, Time>,
    wait: Wait,
    groups: Groups,
    windows: Vec<Window>,
    latencies: Samples,
    invoked: u64,
    refused: u64,
    unknown: u64,
}

/// The service of a whole run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Served {
    /// Operations that clients began.
    pub invoked: u64,
    /// Operations that were done.
    pub done: u64,
    /// Operations that were refused, without effect.
    pub refused: u64,
    /// Operations that had no answer in time.
    pub unknown: u64,
    /// Operations that were still open at the end.
    pub open: u64,
    /// Spans in which clients asked and nobody was served for longer than the threshold.
    pub windows: Vec<Window>,
    /// The threshold of these.
    pub threshold: Duration,
    /// From the invocation to the return of operations that were done.
    pub latency: Option<Summary>,
}

impl Service {
    pub(super) fn new(plan: &Plan, threshold: Duration) -> Self {
        Self {
            threshold,
            open: IdMap::default(),
            wait: Wait::default(),
            groups: Groups::new(plan),
            windows: Vec::new(),
            latencies: Samples::default(),
            invoked: 0,
            refused: 0,
            unknown: 0,
        }
    }

    pub(super) fn invoked(&mut self, time: Time, client: Address, operation: OperationId) {
        self.invoked += 1;
        self.open.insert(operation, time);
        self.wait.ask(time);
        self.groups.invoked(time, client);
    }

    pub(super) fn returned(&mut self, time: Time, client: Address, operation: OperationId, outcome: Outcome) {
        let took = self.open.remove(&operation).map(|began| time.since(began));
        self.groups.returned(time, client, took.filter(|_| matches!(outcome, Outcome::Done { .. })));
        match outcome {
            Outcome::Refused => self.refused += 1,
            Outcome::Unknown => self.unknown += 1,
            Outcome::Done { .. } => {
                if let Some(took) = took {
                    self.latencies.add(took.nanos());
                }
                self.windows.extend(self.window(time));
                self.wait.serve();
            }
        }
    }

    /// The window that ends now, if it is one.
    fn window(&self, to: Time) -> Option<Window> {
        self.wait.until(to).filter(|window| window.length() > self.threshold)
    }

    /// The service of groups and of clients that were cut off, in a run that ended at `end`.
    pub(super) fn groups(&self, end: Time) -> Vec<GroupService> {
        let lengths = self.windows.iter().copied().chain(self.window(end)).map(|window| window.length());
        self.groups.all(end, lengths.max().unwrap_or_default())
    }

    /// The service of a run that ended at `end`.
    pub(super) fn all(&self, end: Time) -> Served {
        let windows = self.windows.iter().copied().chain(self.window(end)).collect();
        Served {
            invoked: self.invoked,
            done: self.latencies.count(),
            refused: self.refused,
            unknown: self.unknown,
            open: self.open.len() as u64,
            windows,
            threshold: self.threshold,
            latency: self.latencies.summary(0),
        }
    }
}
