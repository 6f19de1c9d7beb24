//! Why a member lagged.

use super::Run;
use super::suspects::Suspicion;
use crate::report::{FaultSpan, Lag};
use squall_core::ids::{NodeId, NodeSet};
use squall_core::time::{Duration, Time};
use squall_core::trace::ActionKind;

impl Run<'_> {
    /// The lags, each with the fault that held its member back when it began.
    pub(in crate::report) fn explained_lags(&self) -> Vec<Lag> {
        let explained = |lag: &Lag| {
            let suspect = |fault: &FaultSpan| self.holds_back(fault, lag.node, lag.from);
            let during = |from| self.responsible((from, lag.from), Duration::ZERO, suspect);
            let blame = during(lag.from).or_else(|| during(self.before(lag.from)));
            let (why, fault) = blame
                .map(|(what, fault)| (self.with_tied_clients(what, lag.node), fault.name.clone()))
                .unzip();
            Lag { why, fault, ..*lag }
        };
        self.lags.iter().map(explained).collect()
    }

    /// How a fault keeps a node from getting or applying entries.
    fn holds_back(&self, fault: &FaultSpan, node: NodeId, at: Time) -> Option<Suspicion> {
        let own = |distance, what: &str| {
            fault.nodes.contains(node).then(|| Suspicion::certain(distance, format!("{node} {what}")))
        };
        match fault.action {
            ActionKind::ApplyStall => own(0, "could not apply committed entries"),
            ActionKind::SlowStateMachine => own(3, "had a slow state machine"),
            _ if fault.nodes.contains(node) => {
                self.hinders_nodes(fault, NodeSet::from_iter([node]), (at, at)).map(|(_, how)| how)
            }
            _ => {
                let leader = self.leaderships.iter().rfind(|it| it.from <= at)?.leader;
                let (victims, how) = self.hinders(fault, leader, (at, at))?;
                (victims.contains(node) && !victims.contains(leader)).then_some(how)
            }
        }
    }

    /// Adds the group of clients that depends on this node alone, if there is one.
    fn with_tied_clients(&self, what: String, node: NodeId) -> String {
        match self.plan.extras.groups.iter().find(|group| group.nodes == Some(NodeSet::from_iter([node]))) {
            Some(group) => format!("{what}, and the clients {:?} ask no other node", group.name.as_str()),
            None => what,
        }
    }
}
