//! What the servers of a real system do by themselves when a disk is lost, or takes no writes.
//! `replica/operations` has the table of the systems.

use super::World;
use super::fault_schedule::FaultEvent;
use crate::host::Host;
use crate::ids::{NodeId, NodeSet, Term};
use crate::plan::Action;
use crate::replica::{Change, FailedWrite, LostDisk, Order, RECONCILE_INTERVAL};
use crate::time::{Duration, Time};
use crate::trace::Observer;

/// How soon a leader learns of a server that has started, and how often that server tries to join.
const REJOIN_INTERVAL: Duration = Duration::from_secs(1);

/// What a member that has lost its disk waits for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Rejoining {
    /// A leader that lets it in.
    Admission,
    /// The end of the vote that its old id has, from a leader that knows of the new id.
    Demotion {
        /// The leader's term when the disk was lost. Each later leader begins by reconciling its members.
        term: Option<Term>,
        /// Gossip tells the leader of a server that is back at this time or later.
        noticed_from: Time,
    },
    /// A vote for its new id.
    Promotion,
}

/// Why a server of a real system can't become the leader.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Abstention {
    /// It has a new id, which the members don't list.
    UnknownId,
    /// This fault keeps it from storing entries.
    FailedWrite(u32),
}

impl<O: Observer> World<'_, O> {
    /// Crashes a node and takes its disk.
    pub(super) fn wipe(&mut self, node: NodeId) {
        self.crash(node, true);
        let first = match self.plan.imitated_system().map(|system| system.operations().lost_disk) {
            None | Some(LostDisk::StaysDown) => return,
            Some(LostDisk::KeepsVote) => Rejoining::Admission,
            Some(LostDisk::RejoinsAsLearner { noticed_after }) => {
                self.abstain(node, Abstention::UnknownId);
                self.admit_wiped(node);
                let term = self.highest_leader().and_then(|leader| self.hosts[leader.slot()].leads_in());
                Rejoining::Demotion { term, noticed_from: self.now + noticed_after }
            }
        };
        self.schedule_fault_event(self.now + REJOIN_INTERVAL, FaultEvent::Rejoin(node, first));
    }

    /// Keeps a node from campaigning.
    fn abstain(&mut self, node: NodeId, why: Abstention) {
        if self.faults.abstentions.insert((node, why)) {
            self.reconfigure(node, None);
        }
    }

    fn end_abstention(&mut self, node: NodeId, why: Abstention) {
        if self.faults.abstentions.remove(&(node, why)) {
            self.reconfigure(node, None);
        }
    }

    /// Lets a wiped node of a real system start as a new member. Does nothing to any other node.
    pub(super) fn admit_wiped(&mut self, node: NodeId) {
        if self.plan.imitated_system().is_some() && self.hosts[node.slot()].disk_mut().bytes() == 0 {
            self.reinstall(node);
            self.restart(node);
        }
    }

    /// Takes the next step by which a wiped member gets back into the cluster, as soon as it can.
    pub(super) fn rejoin(&mut self, node: NodeId, awaited: Rejoining) {
        let next = match self.leader_for(node) {
            Some(leader) => self.rejoin_through(leader, node, awaited),
            None => Some(awaited),
        };
        if let Some(next) = next {
            self.schedule_fault_event(self.now + REJOIN_INTERVAL, FaultEvent::Rejoin(node, next));
        }
    }

    /// The leader, if it can take a change and this node's machine reaches it.
    fn leader_for(&self, node: NodeId) -> Option<NodeId> {
        let leader = &self.hosts[self.highest_leader()?.slot()];
        let is_free = leader.is_running() && !leader.is_busy_leader() && !self.hangs(leader.id());
        let is_back = self.faults.crashes[node.slot()] == 0 && !self.hosts[node.slot()].is_paused();
        (is_free && is_back && self.network.is_linked(node.into(), leader.address())).then_some(leader.id())
    }

    /// Returns what the node waits for next. One that an operator has removed stays out, and one that was a
    /// learner stays a learner.
    fn rejoin_through(&mut self, leader: NodeId, node: NodeId, awaited: Rejoining) -> Option<Rejoining> {
        let members = self.members_led_by(leader)?;
        self.trace.outside(self.now);
        let (change, next) = match awaited {
            Rejoining::Admission if members.contains(node) => {
                self.admit_wiped(node);
                return None;
            }
            Rejoining::Demotion { term, noticed_from } => {
                let is_noticed = self.hosts[leader.slot()].leads_in() != term
                    || self.connected_since(leader, node).is_some_and(|back| {
                        back >= noticed_from || back < self.latest_multiple(RECONCILE_INTERVAL)
                    });
                if members.votes(node) && !is_noticed {
                    return Some(awaited);
                }

                // Both ids are one node here, so to remove the old and add the new one is a demotion.
                self.end_abstention(node, Abstention::UnknownId);
                self.reconnect(node);
                members.votes(node).then_some((Change::Demote(node), Rejoining::Promotion))?
            }
            Rejoining::Promotion if self.waits_for_autopilot(leader, node) => return Some(awaited),
            Rejoining::Promotion if members.learns(node) => (Change::Promote(node), Rejoining::Promotion),
            _ => return None,
        };
        self.with_host(leader.slot(), |host, setup, wire| host.change(change, setup, wire));
        Some(next)
    }

    /// What a node does under `DiskFull` or `WriteErrors`; `None` for other faults, or without a real system.
    pub(super) fn failed_write(&self, action: &Action) -> Option<FailedWrite> {
        let operations = self.plan.imitated_system()?.operations();
        match action {
            Action::DiskFull(_) => Some(operations.full_disk),
            Action::WriteErrors(_) => Some(operations.write_error),
            _ => None,
        }
    }

    /// Whether, under this fault, a node ends at its next write, and whether it keeps entries from its disk.
    pub(super) fn effects_on_writes(&self, action: &Action) -> WriteEffects {
        let (exits, drops_entries) = match self.failed_write(action) {
            Some(FailedWrite::Exits) => (true, false),
            Some(FailedWrite::StepsDown { stores_terms }) => (!stores_terms, true),
            Some(FailedWrite::HandsOver) => (false, true),
            None => (matches!(action, Action::DiskFull(_)), matches!(action, Action::WriteErrors(_))),
        };
        WriteEffects { exits, drops_entries }
    }

    /// Begins `DiskFull` or `WriteErrors` on a node.
    pub(super) fn fail_writes(&mut self, node: NodeId, action: &Action) {
        let effects = self.effects_on_writes(action);
        let host = &mut self.hosts[node.slot()];
        if effects.exits {
            host.disk_mut().fill(true);
        }
        if effects.drops_entries {
            host.fail_writes(true);
            if self.failed_write(action).is_some() {
                self.watch_failed_writes(self.faults.latest(), node);
            }
        }
    }

    /// Ends that fault. A node that has stopped at a write boots, unless another fault still holds it down.
    pub(super) fn mend_writes(&mut self, node: NodeId, action: &Action, fault: u32) {
        self.end_abstention(node, Abstention::FailedWrite(fault));
        let effects = self.effects_on_writes(action);
        let host = &mut self.hosts[node.slot()];
        if effects.drops_entries {
            host.fail_writes(false);
        }
        if effects.exits {
            host.disk_mut().fill(false);
            let is_over = !host.disk_mut().is_full() && host.is_stopped_by_full_disk();
            if is_over && self.faults.crashes[node.slot()] == 0 {
                self.with_host(node.slot(), Host::boot);
            }
        }
    }

    /// Looks again after a heartbeat interval. That costs runs without such faults nothing.
    fn watch_failed_writes(&mut self, fault: u32, node: NodeId) {
        self.schedule_fault_event(
            self.now + self.plan.cluster.raft.heartbeat,
            FaultEvent::FailedWrite(fault, node),
        );
    }

    /// Lets a leader give up its role if it could not store a command.
    pub(super) fn react_to_failed_write(&mut self, fault: u32, node: NodeId) {
        let Some(action) = self.faults.active.get(&fault).map(|fault| fault.action) else { return };
        self.watch_failed_writes(fault, node);
        if !self.hosts[node.slot()].take_failed_write() {
            return;
        }

        self.trace.outside(self.now);
        if matches!(self.failed_write(action), Some(FailedWrite::StepsDown { .. })) {
            // It could win again, but would step down at its first entry, before anybody follows it.
            self.abstain(node, Abstention::FailedWrite(fault));
            return self.order(node, Order::StepDown);
        }
        let failing: NodeSet = self.hosts.iter().filter(|host| host.fails_writes()).map(Host::id).collect();
        if let Some(successor) = self.successor(node, failing)
            && !self.hosts[node.slot()].is_busy_leader()
        {
            self.hand_over(node, successor);
        }
    }
}

/// What a fault does to the writes of a node.
#[derive(Clone, Copy)]
pub(super) struct WriteEffects {
    /// Its process ends at the first write that reaches the disk.
    pub(super) exits: bool,
    /// It refuses commands, and drops entries and snapshots.
    pub(super) drops_entries: bool,
}
