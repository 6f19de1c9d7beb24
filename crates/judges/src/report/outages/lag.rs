//! Why a member lagged.

use super::suspects::{self, Suspicion};
use super::{Blame, Culprit, Run, blamed, half};
use crate::report::format::short;
use crate::report::{FaultSpan, Lag, Leadership};
use squall_core::ids::{NodeId, NodeSet};
use squall_core::replica::Traffic;
use squall_core::time::{Duration, Time};
use squall_core::trace::ActionKind;

impl Run<'_> {
    /// The lags, each with its reason if there is one.
    pub(in crate::report) fn explained_lags(&self) -> Vec<Lag> {
        let explained = |lag: &Lag| {
            let Some((what, fault)) = self.lagged(lag) else { return lag.clone() };
            let why = match self.lost_entries(lag, fault) {
                Some(lost) => format!("{what} and {lost}"),
                None => self.with_slow_recovery(what, lag, fault),
            };
            let why = self.with_tied_clients(self.with_snapshot_limit(why, lag), lag.node);
            Lag { why: Some(why), fault: fault.map(|fault| fault.name.clone()), ..*lag }
        };
        self.lags.iter().filter(|lag| !self.leads_own_cluster(lag)).map(explained).collect()
    }

    /// What held a member back when its lag began, and what kept it back.
    fn lagged(&self, lag: &Lag) -> Option<Blame<'_>> {
        let suspect = |fault: &FaultSpan| self.holds_back(fault, lag.node, lag.from);
        let during = |from| self.responsible((from, lag.from), suspect);
        let first = during(lag.from).or_else(|| during(self.before(lag.from)));
        match (self.prolongs(lag, first.as_ref().map(|it| it.1)), first) {
            (Some((then, next)), Some((what, first))) if then != what => {
                Some((format!("{what} ({}), and stayed behind because {then}", first.name), Some(next)))
            }
            (_, Some(first)) => Some(blamed(first)),
            (next, None) => {
                // Messages that cost nothing wait only while something else holds the node up.
                let is_load = next.is_none() || self.plan.machine(lag.node).cpu.costs();
                self.outpaced(lag).filter(|(_, flood)| flood.is_some() || is_load).or(next.map(blamed))
            }
        }
    }

    /// When a lag ended, or else the planned end of the run.
    fn end_of(&self, lag: &Lag) -> Time {
        lag.to.unwrap_or(Time::ZERO + self.plan.duration)
    }

    /// Whether the node only seems to lag: it leads members that were forced on it, and others have a longer log.
    fn leads_own_cluster(&self, lag: &Lag) -> bool {
        let hits = |action| self.faults.iter().any(|it| it.action == action && it.nodes.contains(lag.node));
        let leads = |it: &Leadership| it.leader == lag.node && (it.from..=it.to).contains(&lag.from);
        hits(ActionKind::ForceVoters)
            && !hits(ActionKind::ApplyStall)
            && !hits(ActionKind::SlowStateMachine)
            && self.leaderships.iter().any(leads)
    }

    /// The fault that held a member back for most of the time after the `first` was over.
    fn prolongs(&self, lag: &Lag, first: Option<&FaultSpan>) -> Option<Culprit<'_>> {
        let from = first.map_or(Some(lag.from), |first| first.to_ns.map(Time::from_nanos))?;
        let to = Some(self.end_of(lag)).filter(|to| self.before(*to) > from)?;
        let can_not_start = self.unbootable.last().is_some_and(|(_, nodes)| nodes.contains(lag.node));
        let rot = self.responsible((Time::ZERO, to), |fault| {
            let is_rotten = fault.action == ActionKind::Rot && fault.nodes.contains(lag.node);
            (is_rotten && can_not_start && lag.to.is_none())
                .then(|| Suspicion::certain(0, "its disk had rotted"))
        });
        // Snapshots matter only to a member that is behind already, or new.
        let is_behind = first.is_some() || !self.plan.cluster.members().contains(lag.node);
        let starves = |fault: &FaultSpan| {
            let withholds = self.withheld(fault) == Some(Traffic::Snapshots);
            (withholds && is_behind && fault.nodes.contains(lag.node) && self.plan.takes_snapshots())
                .then(|| Suspicion::certain(3, format!("{} received no snapshots", lag.node)))
        };
        rot.or_else(|| {
            let suspect =
                |fault: &FaultSpan| self.holds_back(fault, lag.node, from).or_else(|| starves(fault));
            self.responsible_for((from, to), half(to.since(from)), suspect)
        })
    }

    /// Describes a lag of a member that was overloaded, or that began under a flood.
    fn outpaced(&self, lag: &Lag) -> Option<Blame<'_>> {
        let flood = self.responsible((self.before(lag.from), lag.from), |fault| {
            (fault.action == ActionKind::Flood).then(|| {
                Suspicion::certain(0, format!("{} did not keep up with a flood of requests", lag.node))
            })
        });
        let (what, fault) = flood.unzip();
        let lasted = (lag.from, self.end_of(lag));
        Some((self.overloaded(&[lag.node], lasted).or(what)?, fault))
    }

    /// How a fault keeps a node from getting or applying entries.
    pub(super) fn holds_back(&self, fault: &FaultSpan, node: NodeId, at: Time) -> Option<Suspicion> {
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

    /// Adds how long the member took to catch up after the fault, if that was long and mostly without other faults.
    fn with_slow_recovery(&self, what: String, lag: &Lag, fault: Option<&FaultSpan>) -> String {
        let over = fault.filter(|it| !it.is_done_at_once()).and_then(|it| it.to_ns).map(Time::from_nanos);
        let Some((over, to)) = over.zip(lag.to).filter(|(over, to)| over < to) else { return what };
        let overlaps = self.faults.iter().filter_map(|it| self.overlap(it, (over, to)));
        let (took, disturbed) = (to.since(over), overlaps.fold(Duration::ZERO, Duration::saturating_add));
        let is_slow = took > self.plan.cluster.raft.election_timeout.1.saturating_mul(4);
        match is_slow && disturbed <= half(half(took)) {
            true => format!("{what}; catching up then took {}", short(took)),
            false => what,
        }
    }

    /// What the member came back without, if it stayed behind under the leader that took it to have its entries.
    fn lost_entries(&self, lag: &Lag, fault: Option<&FaultSpan>) -> Option<&'static str> {
        let end = self.before(self.end_of(lag));
        if lag.to.is_none() && fault.is_some_and(|it| it.action == ActionKind::Wipe) {
            return Some("lost its disk");
        }
        let lost = fault.filter(|it| it.action.takes_down() && suspects::loses_entries(it).is_some());
        let (gone, back) = lost.and_then(|it| it.from_ns.zip(it.to_ns))?;
        let (gone, back) = (Time::from_nanos(gone), Time::from_nanos(back));
        let has_same_leader = self.leaderships.iter().any(|it| it.from < gone && back < self.before(it.to));
        let stayed_member = self.members_at(end).0 < gone;
        (back < end && has_same_leader && stayed_member && !self.plan.extras.raft.resend_lost_entries)
            .then_some("lost entries, which a leader does not send a second time")
    }

    /// Adds the limit of snapshots if the member had reached it and never caught up.
    fn with_snapshot_limit(&self, what: String, lag: &Lag) -> String {
        match self.plan.extras.raft.max_snapshots_sent {
            Some(most) if lag.to.is_none() && lag.snapshots.max(lag.snapshots_sent) >= most.into() => {
                format!("{what}, and no snapshot is sent beyond max_snapshots_sent: {most}")
            }
            _ => what,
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
