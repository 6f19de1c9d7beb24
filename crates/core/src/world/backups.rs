//! Nodes that come back with less than they had promised: a shorter log, an old disk, another's, or an empty
//! one.

use super::World;
use super::fault_schedule::FaultEvent;
use crate::ids::NodeId;
use crate::plan::Action;
use crate::replica::HardState;
use crate::time::Time;
use crate::trace::{Body, Observer};

impl<O: Observer> World<'_, O> {
    /// Schedules the copies that faults will restore.
    pub(super) fn schedule_backups(&mut self) {
        for action in self.plan.actions() {
            if let Action::Restore { copy_at, .. } = action {
                self.schedule_fault_event(*copy_at, FaultEvent::Backup);
            }
        }
    }

    /// Copies all disks, since a fault's targets are not known before it begins.
    pub(super) fn back_up(&mut self) {
        let copies = self.hosts.iter_mut().map(|host| host.disk_mut().backup()).collect();
        self.faults.backups.insert(self.now, copies);
    }

    /// Crashes a node and replaces its disk by the copy made at this time.
    pub(super) fn restore(&mut self, node: NodeId, copy_at: Time) {
        self.crash(node, false);
        self.hosts[node.slot()].disk_mut().restore(&self.faults.backups[&copy_at][node.slot()]);
    }

    /// Crashes a node and replaces its disk by a copy of another node's.
    pub(super) fn copy_disk(&mut self, from: NodeId, node: NodeId) {
        self.crash(node, false);
        let copy = self.hosts[from.slot()].disk_mut().backup();
        self.hosts[node.slot()].disk_mut().restore(&copy);
        self.trace.effect(node.into(), Body::DiskReplaced { copy_of: Some(from) });
    }

    /// Stops a node and cuts off the tail of its log.
    pub(super) fn truncate_log(&mut self, node: NodeId, entries: u32) {
        self.shut_down(node);
        self.hosts[node.slot()].disk_mut().truncate_log(entries.into());
    }

    /// Crashes a node and empties its disk. It will wait for a leader to send it entries.
    pub(super) fn reinstall(&mut self, node: NodeId) {
        self.reformat(node);
        self.hosts[node.slot()].make_joiner();
        self.trace.effect(node.into(), Body::DiskReplaced { copy_of: None });
    }

    /// Crashes a node and leaves only the initial membership on its disk.
    pub(super) fn reformat(&mut self, node: NodeId) {
        self.crash(node, false);
        let disk = self.hosts[node.slot()].disk_mut();
        disk.wipe();
        disk.format(&self.plan.initial_members(node), HardState::default(), &[]);
    }
}
