//! How much of its time the busiest node spends on messages.
//!
//! The busiest node is found anew for each second. Over a whole run, two leaders in turn would each seem
//! half idle.

use super::fault_sources;
use serde::Serialize;
use squall_core::ids::{NodeId, NodeSet};
use squall_core::plan::{Action, Cpu, Plan};
use squall_core::time::{Duration, Time};
use squall_core::trace::{ActionKind, Body, FaultSource, Record};

const WINDOW: Duration = Duration::from_secs(1);
const BILLION: u128 = 1_000_000_000;

/// The shares of time, in parts per billion, from the start of the clients on.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct Utilisation {
    /// That of the whole time.
    pub mean_ppb: u64,
    /// That of the busiest second.
    pub peak_ppb: u64,
}

/// Adds up the costs of the messages that nodes have served. Times are in nanoseconds.
#[derive(Clone, Debug)]
pub(crate) struct Processors {
    /// The model of each node, and its work in the current window; empty if messages cost nothing.
    nodes: Vec<(Cpu, u64)>,
    /// The factor of each fault that slows nodes down, in thousandths.
    factors: Vec<(FaultSource, u32)>,
    slowed: Vec<(FaultSource, NodeSet)>,
    start: Time,
    window: u64,
    /// The sum and the maximum of the busiest node's work in earlier windows.
    total: u64,
    peak: u64,
}

impl Processors {
    pub(crate) fn new(plan: &Plan) -> Self {
        let has_costs = plan.machines().any(|machine| machine.cpu.costs());
        let factor = |(source, action): (FaultSource, &Action)| match action {
            Action::Slow { permille, .. } => Some((source, *permille)),
            _ => None,
        };
        Self {
            nodes: plan.machines().filter(|_| has_costs).map(|machine| (machine.cpu, 0)).collect(),
            factors: fault_sources::actions(plan).filter_map(factor).collect(),
            slowed: Vec::new(),
            start: plan.clients_start(),
            window: 0,
            total: 0,
            peak: 0,
        }
    }

    pub(crate) fn take(&mut self, record: &Record) {
        match (&record.body, record.node.as_node()) {
            (&Body::Delivered { bytes, .. }, Some(node)) if record.time > self.start => {
                self.served(record.time, node, bytes);
            }
            (&Body::FaultStarted { source, action: ActionKind::Slow, nodes, .. }, _) => {
                self.slowed.push((source, nodes));
            }
            (&Body::FaultEnded { source, nodes, .. }, _) => {
                if let Some(place) = self.slowed.iter().position(|fault| *fault == (source, nodes)) {
                    self.slowed.remove(place);
                }
            }
            _ => {}
        }
    }

    /// The utilisation in a run that ended at `end`; none if messages cost nothing.
    pub(crate) fn utilisation(&self, end: Time) -> Option<Utilisation> {
        let last = self.busiest().filter(|_| end > self.start)?;

        // A message counts in full where its service ends.
        let share = |work: u64, time: Duration| {
            (u128::from(work) * BILLION / u128::from(time.nanos())).min(BILLION) as u64
        };
        let mean_ppb = share(self.total.saturating_add(last), end.since(self.start));
        Some(Utilisation { mean_ppb, peak_ppb: share(self.peak.max(last), WINDOW).max(mean_ppb) })
    }

    fn served(&mut self, now: Time, node: NodeId, bytes: u32) {
        let window = now.since(self.start).nanos() / WINDOW.nanos();
        if window > self.window {
            let work = self.busiest().unwrap_or(0);
            (self.window, self.total, self.peak) =
                (window, self.total.saturating_add(work), self.peak.max(work));
            self.nodes.iter_mut().for_each(|(_, work)| *work = 0);
        }

        let slows =
            |source| self.slowed.iter().any(|(active, nodes)| *active == source && nodes.contains(node));
        let factor =
            self.factors.iter().filter(|(source, _)| slows(*source)).map(|(_, factor)| *factor).max();
        if let Some((cpu, work)) = self.nodes.get_mut(node.slot()) {
            let usual =
                cpu.cost_per_frame.nanos() + cpu.cost_per_kib.nanos().saturating_mul(bytes.into()) / 1_024;
            *work = work
                .saturating_add(factor.map_or(usual, |factor| usual.saturating_mul(factor.into()) / 1_000));
        }
    }

    fn busiest(&self) -> Option<u64> {
        self.nodes.iter().map(|(_, work)| *work).max()
    }
}
