//! Whether every member has, at the end of the run, what was committed some time before.

use super::shortfall::Shortfall;
use super::{Judged, Miss, Run};
use crate::words::format::rounded;
use squall_core::ids::{Index, NodeId};
use squall_core::plan::Plan;
use squall_core::time::{Duration, Time};
use squall_core::trace::{Body, Record};

#[derive(Clone, Debug)]
pub(super) struct NoLaggards {
    within: Duration,
    /// Up to when committed entries count.
    due: Time,
    /// The highest entry that was committed by then.
    committed: Index,
    /// When clients go on, if they fall silent once the run has settled.
    resumed: Option<Time>,
}

impl NoLaggards {
    pub(super) fn new(within: Duration, plan: &Plan) -> Self {
        let due = Time::from_nanos(plan.duration.nanos().saturating_sub(within.nanos()));
        let silent = plan.settle.filter(|settle| settle.quiet > Duration::ZERO);
        Self { within, due, committed: Index::ZERO, resumed: silent.map(|settle| settle.loaded()) }
    }

    pub(super) fn take(&mut self, record: &Record) {
        if let Body::Committed { index, .. } = record.body
            && record.time <= self.due
        {
            self.committed = self.committed.max(index);
        }
    }

    pub(super) fn judge(&self, run: &Run<'_>) -> Judged {
        let Self { within, committed, .. } = self;
        let due = rounded(self.due);
        if run.end < self.due + self.within {
            return Err(Miss::Vacuous("the run ended too early".into()));
        }
        if *committed == Index::ZERO {
            return Err(Miss::Vacuous(format!("nothing was committed by {due}")));
        }
        let applied = |node: NodeId| run.view.applied(node);
        let members = run.view.latest_members.all();
        match members.iter().find(|node| applied(*node) < *committed) {
            Some(_) if self.may_be_unknown_to_leader(run) => Err(Miss::Waived(format!(
                "not tested: no leader has applied entry {committed} either, and clients were silent"
            ))),
            Some(node) => Err(Miss::Failed(format!(
                "{node} lags: entry {committed} was committed by {due}, and at the end {node} has applied {}",
                applied(node)
            ))),
            None => {
                Ok(format!("at the end every member has applied entry {committed}, {within} old or older"))
            }
        }
    }

    /// Without an entry of its own term a leader can't learn what is committed (Raft paper, 5.4.2), and
    /// it need not append one by itself. So while clients are silent, a member may lag as far as its leader.
    fn may_be_unknown_to_leader(&self, run: &Run<'_>) -> bool {
        let are_clients_silent = self.resumed.is_some_and(|resumed| run.end < resumed + run.election_timeout);
        let leader = run.view.latest_leader.map(|(_, leader)| leader);
        are_clients_silent && leader.is_none_or(|leader| run.view.applied(leader) < self.committed)
    }

    /// The amount is the number of entries that the last member lacks.
    pub(super) fn shortfall(&self, run: &Run<'_>) -> Option<Shortfall> {
        let applied = |node: NodeId| run.view.applied(node);
        let least = run.view.latest_members.all().iter().map(applied).min()?;
        Some(Shortfall::between(self.due, run.end).by(self.committed.0.saturating_sub(least.0)).lasting(true))
    }
}
