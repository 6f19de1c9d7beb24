//! The service as clients saw it.

use super::client_groups::{GroupService, Groups};
use super::downtime::{Wait, Window};
use super::statistics::{Samples, Summary};
use squall_core::collections::IdMap;
use squall_core::ids::{Address, OperationId};
use squall_core::plan::Plan;
use squall_core::time::{Duration, Time};
use squall_core::trace::Outcome;

/// Tracks the operations of all clients.
#[derive(Clone, Debug)]
pub(crate) struct Service {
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
    pub(crate) fn new(plan: &Plan, threshold: Duration) -> Self {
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

    pub(crate) fn invoked(&mut self, time: Time, client: Address, operation: OperationId) {
        self.invoked += 1;
        self.open.insert(operation, time);
        self.wait.ask(time);
        self.groups.invoked(time, client);
    }

    pub(crate) fn returned(&mut self, time: Time, client: Address, operation: OperationId, outcome: Outcome) {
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
    pub(crate) fn groups(&self, end: Time) -> Vec<GroupService> {
        let lengths = self.windows.iter().copied().chain(self.window(end)).map(|window| window.length());
        self.groups.all(end, lengths.max().unwrap_or_default())
    }

    /// The service of a run that ended at `end`.
    pub(crate) fn all(&self, end: Time) -> Served {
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
