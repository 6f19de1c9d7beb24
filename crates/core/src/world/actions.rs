//! What each kind of fault does to its links and nodes, and how that is undone.

use super::targets::Links;
use super::{Event, World};
use crate::client::Client;
use crate::host::Host;
use crate::ids::{Address, Epoch, NodeId, NodeSet};
use crate::plan::{Action, FrameFault};
use crate::replica::{Change, Order, Voters};
use crate::trace::{ActionKind, Body, Channel, Impact, Loss, Observer, Origin};

/// The kind of an action, as in records.
pub const fn kind(action: &Action) -> ActionKind {
    action.kind()
}

impl<O: Observer> World<'_, O> {
    pub(super) fn hit_links(&mut self, links: &Links, action: &Action) {
        for (from, to) in self.affected_links(links, action, self.outside_core()) {
            if let Some((_, fault)) = action.on_frames() {
                self.network.afflict(from, to, fault);
                self.trace.effect(from, Body::Afflicted { to });
            } else {
                self.hit_link(from, to, matches!(action, Action::Clog(_)));
            }
        }
    }

    pub(super) fn hit_link(&mut self, from: Address, to: Address, clogs: bool) {
        let was_whole = if clogs { self.network.clog(from, to) } else { self.network.cut(from, to) };
        let body = match (was_whole, clogs) {
            (false, _) => Body::HitAlready { to },
            (true, true) => Body::Clogged { to },
            (true, false) => Body::Cut { to },
        };
        self.trace.effect(from, body);
        self.report(Channel::Link(from, to), Impact::Blocked, Origin::Fault(self.faults.latest()));
    }

    /// Undoes an action on these links. If it affects all links of clients, also on those to the nodes
    /// `served`.
    pub(super) fn mend_links(&mut self, links: &Links, action: &Action, served: NodeSet) {
        for (from, to) in self.affected_links(links, action, served) {
            if let Some((_, fault)) = action.on_frames() {
                for old in self.network.relieve(from, to, fault) {
                    self.frames.release(old);
                }
                self.trace.effect(from, Body::Relieved { to });
            } else if let Action::Clog(_) = action {
                self.unclog_link(from, to);
            } else {
                self.heal_link(from, to);
            }
        }
    }

    fn unclog_link(&mut self, from: Address, to: Address) {
        let Some(held) = self.network.unclog(from, to) else { return };
        self.trace.effect(from, Body::Unclogged { to });
        for slot in held {
            self.push(self.now, Event::LateArrival(slot));
        }
    }

    pub(super) fn heal_link(&mut self, from: Address, to: Address) {
        if self.network.heal(from, to) {
            self.trace.effect(from, Body::Healed { to });
        }
    }

    /// The links to a node, or those from it, including clients' links.
    fn links_at(&self, node: NodeId, incoming: bool) -> Vec<(Address, Address)> {
        let nodes = self.hosts.iter().map(Host::address);
        let clients = self.clients.iter().map(Client::address);
        let node = Address::from(node);
        let others = nodes.chain(clients).filter(|other| *other != node);
        others.map(|other| if incoming { (other, node) } else { (node, other) }).collect()
    }

    /// These links between nodes, and the links of clients that the action affects: if it loses or delays
    /// messages, those of the clients beside their ends; if it corrupts those of all clients, their links
    /// with the nodes `served`.
    fn affected_links(&self, links: &Links, action: &Action, served: NodeSet) -> Vec<(Address, Address)> {
        let mut all: Vec<_> = links.iter().map(|&(from, to)| (from.into(), to.into())).collect();
        if matches!(action.on_frames(), None | Some((_, FrameFault::Lose(_) | FrameFault::Delay(_)))) {
            let spared = self.plan.clients.as_ref().map_or(NodeSet::EMPTY, |clients| clients.own_links);
            all.extend(links.iter().flat_map(|&(from, to)| self.plan.client_links_along(from, to, spared)));
        }
        if let Action::Corrupt { clients: true, .. } = action {
            let nodes = || self.hosts.iter().filter(|host| served.contains(host.id())).map(Host::address);
            for client in self.clients.iter().map(Client::address) {
                all.extend(nodes().flat_map(|node| [(client, node), (node, client)]));
            }
        }
        all
    }

    pub(super) fn hit_node(&mut self, node: NodeId, action: &Action) {
        self.report_hit(node, action);
        self.withhold(node, action);
        let host = &mut self.hosts[node.slot()];
        match action {
            Action::Crash(_) => self.crash(node, false),
            Action::Wipe(_) => self.wipe(node),
            Action::Amnesia(_) => self.reformat(node),
            Action::Reinstall(_) => self.reinstall(node),
            Action::CopyDisk { from, .. } => self.copy_disk(*from, node),
            Action::Restore { copy_at, .. } => self.restore(node, *copy_at),
            Action::SlowDisk { flush, .. } => host.disk_mut().slow_down(*flush),
            Action::ApplyStall(_) => host.stall_applying(),
            Action::Deaf(_) | Action::Mute(_) => {
                for (from, to) in self.links_at(node, matches!(action, Action::Deaf(_))) {
                    self.hit_link(from, to, false);
                }
            }
            Action::DiskStall(_) => host.disk_mut().stall(),
            Action::DiskFull(_) | Action::WriteErrors(_) => self.fail_writes(node, action),
            Action::LoseFlush(_) => host.disk_mut().lie(true),
            Action::Rot(_) => self.with_host(node.slot(), Host::rot),
            Action::RotIn { part, .. } => {
                self.with_host(node.slot(), |host, setup, wire| host.rot_in(Some(*part), setup, wire));
            }
            Action::TruncateLog { entries, .. } => self.truncate_log(node, *entries),
            Action::Drift { ppm, .. } => self.drift(node, i64::from(*ppm)),
            Action::Starve { .. }
            | Action::NewAddress(_)
            | Action::StaleAddress { .. }
            | Action::SizeLimit { .. }
            | Action::Hang(_)
            | Action::OperatorAt(_) => {}
            Action::Diverge(_) => host.drop_writes(true),
            Action::Configure { raft, .. } => self.reconfigure(node, Some(raft)),
            Action::QuotaAlarm(_) => host.fail_writes(true),
            Action::SlowStateMachine { costs, .. } => host.slow_state_down(*costs),
            Action::Skew { ahead_ns, .. } | Action::Step { ahead_ns, .. } => self.step_clock(node, *ahead_ns),
            Action::Pause(_) | Action::Suspend(_) => self.pause(node, action),
            Action::StepDown(_) => self.step_down(node),
            Action::Campaign(_) => self.order(node, Order::Campaign),
            Action::TakeSnapshot(_) => self.order(node, Order::TakeSnapshot),
            Action::Slow { permille, .. } => host.slow_down(*permille),
            Action::Transfer(_) => self.transfer(node),
            Action::AddLearner(_) => self.change_members(Change::AddLearner(node)),
            Action::Promote(_) => self.change_members(Change::Promote(node)),
            Action::Remove(_) => self.change_members(Change::Remove(node)),
            Action::AddVoter(_) => self.change_members(Change::AddVoter(node)),
            Action::Demote(_) => self.change_members(Change::Demote(node)),
            Action::Replace { new, .. } => self.change_members(Change::Replace { old: node, new: *new }),
            // Begun by `start_fault` for all their nodes together.
            Action::Flood { .. }
            | Action::SetVoters(_)
            | Action::ForceVoters(_)
            | Action::NewClusterId(_)
            | Action::Stop { .. }
            | Action::Forge { .. } => {}
            Action::Partition(_)
            | Action::Clog(_)
            | Action::Flap { .. }
            | Action::Lose { .. }
            | Action::Duplicate { .. }
            | Action::Delay { .. }
            | Action::Corrupt { .. }
            | Action::Misdirect { .. }
            | Action::Replay { .. } => unreachable!("this action hits links"),
        }
    }

    /// Undoes an action on a node, given with its epoch when the fault began.
    pub(super) fn mend_node(&mut self, (node, epoch): (NodeId, Epoch), action: &Action, fault: u32) {
        self.stop_withholding(node, fault);
        let host = &mut self.hosts[node.slot()];
        match action {
            Action::Pause(_) | Action::Suspend(_) => self.resume(node, epoch, action),
            Action::SlowDisk { flush, .. } => host.disk_mut().speed_up(*flush),
            Action::ApplyStall(_) => self.with_host(node.slot(), Host::unstall_applying),
            Action::Slow { permille, .. } => host.speed_up(*permille),
            Action::Deaf(_) | Action::Mute(_) => {
                for (from, to) in self.links_at(node, matches!(action, Action::Deaf(_))) {
                    self.heal_link(from, to);
                }
            }
            Action::DiskStall(_) => {
                if host.disk_mut().unstall() {
                    self.with_host(node.slot(), Host::end_flush);
                }
                self.finish_hung_stops(node);
            }
            Action::NewClusterId(target) => self.restore_cluster_id(node, *target),
            Action::Diverge(_) => host.drop_writes(false),
            Action::Configure { .. } => self.reconfigure(node, None),
            Action::Hang(_) => self.arm(node.slot()),
            Action::DiskFull(_) | Action::WriteErrors(_) => self.mend_writes(node, action, fault),
            Action::LoseFlush(_) => host.disk_mut().lie(false),
            Action::Drift { ppm, .. } => self.drift(node, -i64::from(*ppm)),
            Action::Stop { .. } => self.end_stop(node),
            Action::QuotaAlarm(_) => host.fail_writes(false),
            Action::SlowStateMachine { costs, .. } => {
                self.with_host(node.slot(), |host, setup, wire| host.speed_state_up(*costs, setup, wire));
            }
            Action::Skew { ahead_ns, .. } => self.step_clock(node, -*ahead_ns),
            Action::Crash(_)
            | Action::Wipe(_)
            | Action::Amnesia(_)
            | Action::Restore { .. }
            | Action::Reinstall(_)
            | Action::TruncateLog { .. }
            | Action::CopyDisk { .. } => self.restart(node),
            // These act only once, or the world looks them up while they are active.
            Action::Rot(_)
            | Action::Starve { .. }
            | Action::Step { .. }
            | Action::Flood { .. }
            | Action::Forge { .. }
            | Action::Transfer(_)
            | Action::AddLearner(_)
            | Action::Promote(_)
            | Action::Remove(_)
            | Action::AddVoter(_)
            | Action::Demote(_)
            | Action::SetVoters(_)
            | Action::ForceVoters(_)
            | Action::NewAddress(_)
            | Action::OperatorAt(_)
            | Action::RotIn { .. }
            | Action::SizeLimit { .. }
            | Action::Replace { .. }
            | Action::StaleAddress { .. }
            | Action::StepDown(_)
            | Action::Campaign(_)
            | Action::TakeSnapshot(_) => {}
            Action::Partition(_)
            | Action::Clog(_)
            | Action::Flap { .. }
            | Action::Lose { .. }
            | Action::Duplicate { .. }
            | Action::Delay { .. }
            | Action::Corrupt { .. }
            | Action::Misdirect { .. }
            | Action::Replay { .. } => unreachable!("this action hits links"),
        }
    }

    fn drift(&mut self, node: NodeId, by_ppm: i64) {
        self.with_host(node.slot(), |host, _, wire| host.drift(by_ppm, wire));
    }

    fn step_clock(&mut self, node: NodeId, by_ns: i64) {
        self.with_host(node.slot(), |host, setup, wire| host.put_clock(by_ns, setup, wire));
    }

    pub(super) fn crash(&mut self, node: NodeId, wipe: bool) {
        self.faults.crashes[node.slot()] += 1;
        let up = self.hosts[node.slot()].is_up();
        let piled_up = self.with_host(node.slot(), |host, setup, wire| {
            let piled_up = if up { host.crash(setup, wire) } else { Vec::new() };
            if wipe {
                host.wipe(wire);
            }
            piled_up
        });
        for slot in piled_up {
            self.wire().lose(slot, Loss::ReceiverDown);
        }
        self.finish_hung_stops(node);
    }

    /// Ends one crash of a node. It boots unless another crash still holds it down.
    pub(super) fn restart(&mut self, node: NodeId) {
        let crashes = &mut self.faults.crashes[node.slot()];
        *crashes = crashes.checked_sub(1).expect("the node has not crashed");
        if *crashes == 0 {
            self.with_host(node.slot(), Host::boot);
        }
    }

    /// Asks the leader to make these nodes the voters.
    pub(super) fn set_voters(&mut self, nodes: NodeSet) {
        self.change_members(Change::SetVoters(Voters::new(nodes).expect("bound only if they fit")));
    }

    pub(super) fn order(&mut self, node: NodeId, order: Order) {
        if !self.hangs(node) {
            self.with_host(node.slot(), |host, setup, wire| host.order(order, setup, wire));
        }
    }

    fn pause(&mut self, node: NodeId, action: &Action) {
        self.with_host(node.slot(), |host, _, wire| {
            if host.is_up() {
                host.pause(wire);
                if let Action::Suspend(_) = action {
                    host.stop_clock(wire.now);
                }
            }
        });
    }

    /// Resumes a paused process, unless it has crashed meanwhile.
    fn resume(&mut self, node: NodeId, epoch: Epoch, action: &Action) {
        let host = &mut self.hosts[node.slot()];
        if host.epoch() != epoch || !host.is_paused() {
            return;
        }
        if let Action::Suspend(_) = action {
            host.start_clock(self.now);
        }
        self.with_host(node.slot(), Host::resume);
        self.push(self.now, Event::Backlog(node));
    }
}
