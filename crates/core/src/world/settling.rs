//! How a run settles: from some time on there are no more faults, either for all nodes or within a core of
//! them.
//!
//! A link is within the core if both its ends are, or if it joins a client and a node of the core. Faults
//! within the core end. Outside of it everything stays for good as it is at that moment, whatever the plan
//! says: a node that is down stays down, and a flapping link that is cut stays cut. No more faults begin.

use super::fault_schedule::FaultEvent;
use super::faults::{Active, Bound};
use super::{World, targets::Links};
use crate::host::{Host, NodeView};
use crate::ids::{Address, NodeId, NodeSet};
use crate::plan::{Action, Core};
use crate::replica::Members;
use crate::rng::{Expansion, Stream, below};
use crate::trace::{Body, Observer};

impl<O: Observer> World<'_, O> {
    /// Settles the run as the plan says.
    pub(super) fn settle(&mut self) {
        let Some(settle) = self.plan.settle else { return };
        self.quiet_until = settle.loaded();
        match settle.core {
            Core::All => self.settle_for_all(),
            Core::Random => self.settle_for(self.draw_core()),
            Core::Nodes(nodes) => self.settle_for(nodes),
        }
    }

    fn settle_for_all(&mut self) {
        assert!(self.faults.active.is_empty(), "all faults end before the run settles");
        self.give_up_unstarted();
        self.faults.agenda.retain(|step| matches!(step, FaultEvent::Rejoin(..)));
        self.network.settle();
        self.trace.event(self.now, Address::WORLD, None, Body::Settled);
    }

    /// Draws a quorum of the members in force. Nodes whose disks are blank or beyond recovery are taken only
    /// if it can't be reached without them.
    fn draw_core(&self) -> NodeSet {
        let views: Vec<NodeView> = self.hosts.iter().map(Host::view).collect();
        let members = self.current_members(&views);
        let votes = |view: &&NodeView| members.votes(view.id);
        let (fit, unfit): (Vec<&NodeView>, Vec<&NodeView>) =
            views.iter().filter(votes).partition(|view| !view.blank);
        let mut words = Expansion::new(Stream::new(self.faults.seed, "core", 0, 0).word());
        let mut core = NodeSet::EMPTY;
        for mut left in [fit, unfit] {
            while !left.is_empty() && !members.is_quorum(core) {
                core.insert(left.swap_remove(below(words.word(), left.len() as u64) as usize).id);
            }
        }
        core
    }

    /// The members in force for the leader of the highest term. Without a leader, those of the node with the
    /// most up-to-date log.
    fn current_members(&self, views: &[NodeView]) -> Members {
        let leader = self.highest_leader().and_then(|leader| self.hosts[leader.slot()].members());
        let best = || views.iter().filter(|view| !view.blank).max_by_key(|view| (view.last.1, view.last.0));
        leader.or_else(|| best().map(|view| view.membership.members)).unwrap_or_else(|| self.members())
    }

    /// Ends all faults within the core.
    fn settle_for(&mut self, core: NodeSet) {
        self.trace.event(self.now, Address::WORLD, None, Body::SettledFor { nodes: core });
        self.faults.flaps.clear();
        let mut over: Vec<u32> = self.faults.active.keys().copied().collect();
        over.retain(|fault| self.restrict_to_outside(*fault, core));
        self.faults.core = core;
        self.floods.stop_at(core);
        self.network.settle_among(core);
        let nodes = self.nodes_with_lasting_faults();
        if !nodes.is_empty() {
            self.trace.effect(Address::WORLD, Body::Beset { nodes });
        }
        for fault in over {
            self.end_fault(fault);
        }
        self.give_up_unstarted();
        let faults = &mut self.faults;
        let stays = |fault: &u32| faults.active.contains_key(fault);
        faults.agenda.retain(|step| match step {
            FaultEvent::Forge(fault, node) | FaultEvent::FailedWrite(fault, node) => {
                stays(fault) && !core.contains(*node)
            }
            FaultEvent::Rejoin(..) => true,
            _ => false,
        });
    }

    /// Undoes what a fault does within the core. Returns true, and does nothing, if it has no effect outside:
    /// then it has to end as a whole.
    fn restrict_to_outside(&mut self, fault: u32, core: NodeSet) -> bool {
        let Some(active) = self.faults.active.get_mut(&fault) else { return false };
        active.flap = None;
        let action = active.action;
        match &mut active.bound {
            Bound::Links(links) => {
                let is_inside = |(from, to): &(NodeId, NodeId)| core.contains(*from) && core.contains(*to);
                let (inside, outside): (Links, Links) = links.iter().copied().partition(is_inside);
                let everywhere = matches!(action, Action::Corrupt { clients: true, .. });
                if outside.is_empty() && !(everywhere && self.hosts.len() > core.len() as usize) {
                    return true;
                }
                *links = outside;
                self.mend_links(&inside, action, core);
            }
            Bound::Nodes(nodes) => {
                let (inside, outside): (Vec<_>, Vec<_>) =
                    nodes.iter().copied().partition(|(node, _)| core.contains(*node));
                if outside.is_empty() {
                    return true;
                }
                *nodes = outside;
                inside.into_iter().for_each(|hit| self.mend_node(hit, action, fault));
            }
        }
        false
    }

    /// The nodes outside the core; all of them unless the run has settled for one.
    pub(super) fn outside_core(&self) -> NodeSet {
        self.hosts.iter().map(Host::id).filter(|node| !self.faults.core.contains(*node)).collect()
    }

    /// The nodes outside the core that have a lasting fault, or links with one.
    fn nodes_with_lasting_faults(&self) -> NodeSet {
        if self.network.is_lossy() {
            return self.outside_core();
        }
        let lasting = self.faults.active.values().filter(|active| !active.action.is_done_at_once());
        self.outside_core().intersection(lasting.flat_map(Active::affected_nodes).collect())
    }
}
