//! What operators ask of a running node.

use super::{Host, Setup};
use crate::ids::NodeId;
use crate::net::Wire;
use crate::replica::{
    Change, ChangeStep, Function, Input, Membership, NoChange, NoTransfer, Order, Role, TransferStep,
};
use crate::rpc::access::{self, Right};
use crate::trace::{Act, Body, Observer};

impl Host {
    /// Gives its replica an order, unless it is paused or down, or waits to join.
    pub(crate) fn order<O: Observer>(&mut self, order: Order, setup: &Setup<'_>, wire: &mut Wire<'_, O>) {
        let listens = self.is_running() && !self.waits_to_join();
        if let Some(process) = self.process.as_mut().filter(|_| listens) {
            let leads = process.status.role == Role::Leader;
            let is_pointless = matches!((order, leads), (Order::StepDown, false) | (Order::Campaign, true));
            if !is_pointless {
                wire.trace.act(Act::Ordered, self.id);
            }

            process.replica.obey(self.clock.local_time(wire.now), order);
            self.step(Input::Wake, setup, wire);
        }
    }

    /// Asks for a leadership transfer to another node, as an operator would. A process that is paused or down
    /// can't answer, which is recorded as a refusal.
    pub fn transfer<O: Observer>(&mut self, to: NodeId, setup: &Setup<'_>, wire: &mut Wire<'_, O>) {
        if self.allows_operator(Function::Transfer) {
            self.step(Input::Transfer { to }, setup, wire);
        } else {
            self.refuse_transfer(to, NoTransfer::Down, wire);
        }
    }

    /// Records that a transfer was refused before its replica got the request.
    pub(crate) fn refuse_transfer<O: Observer>(&self, to: NodeId, why: NoTransfer, wire: &mut Wire<'_, O>) {
        wire.trace.effect(self.address(), Body::Transfer { to, step: TransferStep::Refused(why) });
    }

    /// Makes its replica campaign at once, unless it is paused or down.
    pub fn campaign<O: Observer>(&mut self, setup: &Setup<'_>, wire: &mut Wire<'_, O>) {
        if self.is_running() {
            self.step(Input::Campaign, setup, wire);
        }
    }

    /// Asks for a membership change, as an operator would. A process that is paused or down can't answer,
    /// which is recorded as a refusal.
    pub fn change<O: Observer>(&mut self, change: Change, setup: &Setup<'_>, wire: &mut Wire<'_, O>) {
        if self.allows_operator(Function::ChangeMembership) {
            self.step(Input::ChangeMembership(change), setup, wire);
        } else {
            let why = if self.is_running() { NoChange::NotLeader } else { NoChange::Down };
            self.refuse_change(change, why, wire);
        }
    }

    /// Records that a change was refused before its replica got the request.
    pub(crate) fn refuse_change<O: Observer>(&self, change: Change, why: NoChange, wire: &mut Wire<'_, O>) {
        wire.trace.effect(self.address(), Body::Change { change, step: ChangeStep::Refused(why) });
    }

    /// Whether it leads, but can't begin a membership change yet: it has committed no entry of its term
    /// (thesis, 4.1), or another change or a leadership transfer is under way.
    pub(crate) fn is_busy_leader(&self) -> bool {
        let (Some(process), Some(term)) = (&self.process, self.leads_in()) else { return false };

        // Software that hides its log does not show the empty entry that begins its term.
        let is_new = !process.hides_log && !self.has_committed_in_term();
        // A change may also be one that an earlier leader has begun.
        let Membership { index, members } = process.membership;
        let is_changing =
            process.changes_in == Some(term) || index > process.status.commit || members.is_joint();
        is_new || is_changing || process.transfers_in == Some(term)
    }

    /// Whether its replica gets this request of an operator in its current role.
    fn allows_operator(&self, function: Function) -> bool {
        let process = self.process.as_ref().filter(|_| self.is_running());
        process.is_some_and(|it| !it.checks_roles || access::right(it.status.role, function) == Right::Allow)
    }
}
