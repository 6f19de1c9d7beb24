//! How many committed entries members have yet to apply, at the worst time in a span.

use super::limits::Limits;
use super::moments::Moments;
use super::shortfall::Shortfall;
use super::{Judged, Miss, Run};
use crate::words::format::{count, rounded};
use squall_core::ids::{Index, NodeId};
use squall_core::plan::Plan;
use squall_core::time::Time;
use squall_core::trace::{Body, Record};
use squall_core::view::View;

#[derive(Clone, Debug)]
pub(super) struct Lag {
    /// The member in question; `None` for all.
    node: Option<NodeId>,
    limits: Limits<u64>,
    /// The last entry that each node has applied and still has. Applying its own log again after a restart is
    /// no lag.
    applied: Vec<Index>,
    /// The time of the last record. A state counts only once all records of its instant are in.
    since: Time,
    peak: Option<Peak>,
}

#[derive(Clone, Copy, Debug)]
struct Peak {
    entries: u64,
    node: NodeId,
    at: Time,
}

impl Lag {
    pub(super) fn new(node: Option<NodeId>, limits: Limits<u64>, plan: &Plan) -> Self {
        let applied = vec![Index::ZERO; plan.cluster.nodes() as usize];
        Self { node, limits, applied, since: Time::ZERO, peak: None }
    }

    pub(super) fn take(&mut self, view: &View, record: &Record, moments: &Moments) {
        if record.time > self.since {
            (self.peak, self.since) = (self.peak_until(record.time, view, moments), record.time);
        }
        let Some(applied) = record.node.as_node().and_then(|node| self.applied.get_mut(node.slot())) else {
            return;
        };
        match record.body {
            Body::Applied { index, .. } | Body::Restored { index, .. } => *applied = index.max(*applied),
            Body::Booted { last, .. } => *applied = last.min(*applied),
            _ => {}
        }
    }

    /// The peak if the current state lasts until now.
    fn peak_until(&self, now: Time, view: &View, moments: &Moments) -> Option<Peak> {
        let overlap = moments.overlap(self.limits.during, (self.since, now));
        let Some((at, _)) = overlap.filter(|_| view.committed > Index::ZERO) else { return self.peak };
        let members = view.latest_members.all().iter().filter(|node| self.node.is_none_or(|it| it == *node));
        let lags = members.filter_map(|node| {
            Some(Peak {
                entries: view.committed.0.saturating_sub(self.applied.get(node.slot())?.0),
                node,
                at,
            })
        });
        self.peak
            .into_iter()
            .chain(lags)
            .reduce(|peak, lag| if lag.entries > peak.entries { lag } else { peak })
    }

    pub(super) fn judge(&self, run: &Run<'_>) -> Judged {
        let span = run.moments.lasted(self.limits.during, run.end)?;
        let Some(Peak { entries, node, at }) = self.peak_until(run.end, run.view, run.moments) else {
            let stranger = self.node.map_or(String::new(), |node| format!(", or {node} was no member"));
            return Err(Miss::Vacuous(format!("there was no committed entry {span}{stranger}")));
        };
        let at = rounded(at);
        let unit = if entries == 1 { "entry" } else { "entries" };
        self.limits
            .judge(entries, format!("the greatest lag was {} {unit}, of {node} at {at}", count(entries)))
    }

    /// The greatest lag, in entries.
    pub(super) fn greatest(&self, run: &Run<'_>) -> Option<u64> {
        self.peak_until(run.end, run.view, run.moments).map(|peak| peak.entries)
    }

    pub(super) fn shortfall(&self, run: &Run<'_>) -> Option<Shortfall> {
        let Peak { entries, at, .. } = self.peak_until(run.end, run.view, run.moments)?;
        let shortfall = if self.limits.is_too_little(entries) {
            Shortfall::absence(self.limits.during, run)?
        } else {
            Shortfall::at(at)
        };
        Some(shortfall.by(entries))
    }
}
