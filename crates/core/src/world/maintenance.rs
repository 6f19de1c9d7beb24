//! What operators do without a leader's consent: they change settings, stop nodes, and force a membership or
//! a cluster id on them.

use super::World;
use super::fault_schedule::FaultEvent;
use super::faults::Faults;
use super::targets::with_best_log;
use crate::collections::SharedSort;
use crate::host::{Host, NodeView};
use crate::ids::{Address, NodeId, NodeSet, Term};
use crate::plan::{Action, Target, Tuning};
use crate::replica::{HardState, Order};
use crate::time::Duration;
use crate::trace::Observer;

/// How often a leader that is stopping looks whether it has a successor.
const POLL: Duration = Duration::from_millis(1);

/// The time that software gets to shut down. Messages and requests keep coming meanwhile.
const SHUTDOWN: Duration = Duration::from_millis(10);

/// A graceful stop that waits for a stalled disk. The process runs on meanwhile.
#[derive(Clone, Copy, Debug)]
pub(super) struct HungStop {
    node: NodeId,
    /// Whether its fault is over, so that the node starts again as soon as it has stopped.
    restarts: bool,
}

impl Faults<'_> {
    /// Whether a node has been told to stop, and its process has yet to end.
    pub(super) fn is_stopping(&self, node: NodeId) -> bool {
        self.stopping.iter().chain(&self.closing).any(|(other, _)| *other == node)
            || self.hung_stops.iter().any(|stop| stop.node == node)
    }
}

impl<O: Observer> World<'_, O> {
    /// Gives a node the plan's settings, changed by its active faults and by one that begins.
    pub(super) fn reconfigure(&mut self, node: NodeId, begun: Option<&Tuning>) {
        let mut settings = super::start::settings(self.plan, node);
        // Like a witness, such a node votes but never campaigns.
        settings.options.quirks.is_witness |= self.faults.abstentions.iter().any(|(other, _)| *other == node);
        let active = self.faults.active.values().filter_map(|fault| match fault.action {
            Action::Configure { raft, .. } if fault.affected_nodes().contains(&node) => Some(&**raft),
            _ => None,
        });
        active.chain(begun).for_each(|tuning| tuning.apply(&mut settings.options));
        self.with_host(node.slot(), |host, _, wire| host.reconfigure(settings, wire.now));
    }

    /// Gives these nodes a cluster id of their own. A rejected message has no effect, so their links count as
    /// cut.
    pub(super) fn change_cluster_id(&mut self, nodes: NodeSet, target: Target) {
        for node in nodes.iter() {
            self.faults.cluster_ids.push((node, target, nodes));
            for (from, to) in self.links_out_of(nodes, node) {
                self.hit_link(from, to, false);
            }
        }
    }

    pub(super) fn restore_cluster_id(&mut self, node: NodeId, target: Target) {
        let ids = &mut self.faults.cluster_ids;
        let at = ids.iter().position(|it| (it.0, it.1) == (node, target)).expect("the fault has begun");
        let (.., nodes) = ids.remove(at);
        for (from, to) in self.links_out_of(nodes, node) {
            self.heal_link(from, to);
        }
    }

    /// The links between a node and all nodes outside its group, both ways.
    fn links_out_of(&self, group: NodeSet, node: NodeId) -> Vec<(Address, Address)> {
        let others = self.hosts.iter().filter(|host| !group.contains(host.id())).map(Host::address);
        others.flat_map(|other| [(node.into(), other), (other, node.into())]).collect()
    }

    /// Stops nodes. With `hand_over` a leader first transfers its leadership to a node that stays.
    pub(super) fn stop(&mut self, nodes: NodeSet, hand_over: bool) {
        for node in nodes.iter() {
            // A leader that waits for its disk does not get as far as a transfer.
            let waits_for_disk =
                self.plan.machine(node).blocking || self.plan.cluster.raft.quirks.wait_for_own_disk;
            let is_stuck = waits_for_disk && self.has_hung_disk(node);
            let Some(successor) = self.successor(node, nodes).filter(|_| hand_over && !is_stuck) else {
                self.close(node);
                continue;
            };
            self.with_host(node.slot(), |host, setup, wire| host.transfer(successor, setup, wire));
            let deadline = self.now + self.plan.machine(node).raft.election_timeout.0;
            self.faults.stopping.push((node, deadline));
            self.schedule_fault_event(self.now + POLL, FaultEvent::Stop(node));
        }
    }

    /// If this node leads: the voter with the best log, among those that it reaches and that are not
    /// `leaving`.
    pub(super) fn successor(&self, node: NodeId, leaving: NodeSet) -> Option<NodeId> {
        let leader = &self.hosts[node.slot()];
        let voters = leader.leads_in().and(leader.members())?.voters;
        let is_fit = |host: &&Host| host.is_running() && self.network.is_linked(node.into(), host.address());
        let staying =
            voters.iter().filter(|voter| !leaving.contains(*voter) && !self.plan.cluster.is_witness(*voter));
        with_best_log(staying.filter_map(|voter| self.hosts.get(voter.slot())).filter(is_fit))
    }

    /// Shuts a stopping leader down once it knows its successor, or has waited long enough.
    pub(super) fn poll_stopping(&mut self, node: NodeId) {
        if let Some(at) = self.faults.closing.iter().position(|it| *it == (node, self.now)) {
            self.faults.closing.remove(at);
            self.trace.outside(self.now);
            self.exit(node);
        }
        let status = self.hosts[node.slot()].status();
        let is_relieved = status.is_none_or(|status| status.leader.is_some_and(|leader| leader != node));
        while let Some(at) = self.faults.stopping.iter().position(|(it, _)| *it == node) {
            if !is_relieved && self.now < self.faults.stopping[at].1 {
                return self.schedule_fault_event(self.now + POLL, FaultEvent::Stop(node));
            }
            self.trace.outside(self.now);
            self.faults.stopping.remove(at);
            self.close(node);
        }
    }

    /// Shuts a node down, after some time if its software has a shutdown of its own.
    fn close(&mut self, node: NodeId) {
        if !self.setup.software.shuts_down()
            || !self.hosts[node.slot()].is_running()
            || self.has_hung_disk(node)
        {
            return self.exit(node);
        }
        self.with_host(node.slot(), |host, setup, wire| host.order(Order::ShutDown, setup, wire));
        self.faults.closing.push((node, self.now + SHUTDOWN));
        self.schedule_fault_event(self.now + SHUTDOWN, FaultEvent::Stop(node));
    }

    /// Restarts a node at the end of its stop. It waits no longer for a successor, or for its software.
    pub(super) fn end_stop(&mut self, node: NodeId) {
        let waiting = [&mut self.faults.stopping, &mut self.faults.closing];
        if waiting
            .into_iter()
            .any(|all| all.iter().position(|(it, _)| *it == node).map(|at| all.remove(at)).is_some())
        {
            self.exit(node);
        }

        match self.faults.hung_stops.iter_mut().find(|stop| stop.node == node && !stop.restarts) {
            Some(stop) => stop.restarts = true,
            None => self.restart(node),
        }
    }

    /// Ends a stopping process once it can flush its disk.
    fn exit(&mut self, node: NodeId) {
        if self.has_hung_disk(node) {
            self.faults.hung_stops.push(HungStop { node, restarts: false });
        } else {
            self.shut_down(node);
        }
    }

    /// Completes the stops of a node if its disk is back, or its process has ended.
    pub(super) fn finish_hung_stops(&mut self, node: NodeId) {
        if self.has_hung_disk(node) {
            return;
        }

        let stops: Vec<HungStop> = self.faults.hung_stops.extract_if(.., |stop| stop.node == node).collect();
        stops.iter().for_each(|_| self.shut_down(node));
        stops.iter().filter(|stop| stop.restarts).for_each(|_| self.restart(node));
    }

    /// Whether a node is up, and its disk stalled.
    fn has_hung_disk(&mut self, node: NodeId) -> bool {
        let host = &mut self.hosts[node.slot()];
        host.is_up() && host.disk_mut().is_stalled()
    }

    pub(super) fn shut_down(&mut self, node: NodeId) {
        if self.hosts[node.slot()].is_up() {
            self.hosts[node.slot()].disk_mut().sync();
        }
        self.crash(node, false);
    }

    /// Restarts these nodes as the only members.
    ///
    /// Each appends an entry that says so. Their logs may differ, so each entry gets a term that no node has
    /// seen. A better log gets a later term, and so remains the better one.
    pub(super) fn force_voters(&mut self, voters: NodeSet) {
        let mut views: Vec<NodeView> = voters.iter().map(|node| self.hosts[node.slot()].view()).collect();
        views.sort_shared_by_key(|view| (view.last.1, view.last.0));
        let highest = self.hosts.iter().map(|host| host.view().term.0).max().unwrap_or(0);
        for (rank, view) in (1..).zip(views) {
            self.shut_down(view.id);
            let host = &mut self.hosts[view.id.slot()];
            if host.disk_mut().bytes() == 0 {
                host.disk_mut().format(&self.plan.initial_members(view.id), HardState::default(), &[]);
            }
            host.force_voters(voters, Term(highest.saturating_add(rank)));
            self.restart(view.id);
        }
    }
}
