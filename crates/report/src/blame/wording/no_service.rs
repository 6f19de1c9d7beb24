//! The reason for an outage under a leader: what hindered the operations, and what the leader and the clients
//! did meanwhile.
//!
//! An example is "n4 crashed; clients still waited for n4". The `Standstill` is the outage as it was
//! measured: it `is_stuck` if the leader held commands that it could not commit. The `Blame` has a share for
//! each fault or setting behind it.

use super::clauses::list_with;
use super::{BEFORE_THAT, Parts, append, nodes_of};
use crate::blame::evidence::Evidence;
use crate::blame::history::History;
use crate::blame::period::{Period, before, half};
use crate::blame::questions::Service;
use crate::blame::{Blame, Share};
use squall_core::ids::{NodeId, NodeSet};
use squall_core::plan::System;
use squall_core::time::{Duration, Time};
use squall_core::trace::{Channel, Origin, Setting};
use squall_judges::Standstill;
use squall_judges::format::short;
use squall_judges::measure::ledger::ALL;
use squall_judges::words::command_line::is_go_package;

/// An outage under a leader, with all that its reason draws on.
struct Reason<'a> {
    history: &'a History<'a>,
    leader: NodeId,
    service: Service,
    stall: &'a Standstill,
    blame: &'a Blame,
    /// The shares that were in the way during the outage.
    during: Vec<&'a Share>,
}

impl History<'_> {
    /// Why nobody was served under this leader.
    pub(crate) fn why_no_service(
        &self,
        leader: NodeId,
        service: Service,
        stall: &Standstill,
        blame: &Blame,
    ) -> String {
        let Parts { during, earlier, .. } = self.parts(blame);
        let reason = Reason { history: self, leader, service, stall, blame, during };

        let mut why = match (reason.hindrances(), self.unexplained_wait(blame)) {
            (hindrances, Some(waited)) => reason.with_software_wait(hindrances, &waited),
            (Some(hindrances), None) => reason.with_hindrances(hindrances),
            (None, None) => reason.without_hindrances(),
        };

        // A fault at a follower stops the service only because the clients may ask no other node.
        let has_fault = blame.faults().next().is_some();
        if let Some(nodes) = reason.nodes_that_clients_are_tied_to()
            && has_fault
            && !stall.is_stuck
        {
            why = format!("clients were tied to {nodes}: {why}");
        }

        append(&mut why, ", and ", reason.full_window());
        append(&mut why, BEFORE_THAT, self.list(&earlier, Time::ZERO));
        why
    }
}

impl Reason<'_> {
    /// What the faults and settings did during the outage; none if none was in the way.
    fn hindrances(&self) -> Option<String> {
        // Clients may still feel a fault that began a little earlier. So it is worded as an event ("n4
        // crashed"), and only a fault from before `old_before` as a state ("n4 was down").
        let old_before = before(self.stall.from, self.history.client_return_time());

        list_with(&self.during, |share| match leader_that_handed_over(share) {
            Some(predecessor) if predecessor != self.leader => format!("{predecessor} handed over"),
            _ => self.history.clause(share, old_before),
        })
    }

    /// The reason if the software `waited`, possibly after some `hindrances`.
    fn with_software_wait(&self, hindrances: Option<String>, waited: &str) -> String {
        let leader = self.leader;
        match hindrances {
            None if self.stall.is_stuck => format!("nothing was committed: {waited}"),
            None if is_go_package(self.history.plan) => format!("{leader} served no command: {waited}"),
            None => format!("{leader} had nothing to commit: {waited}"),
            Some(hindrances) if self.stall.was_busy => {
                format!("{hindrances}; then {waited}: {}", self.refusals())
            }
            Some(hindrances) => format!("{hindrances}; then {waited}"),
        }
    }

    /// The reason if nothing was in the way, and the software is not at fault either.
    fn without_hindrances(&self) -> String {
        if self.service == Service::Late {
            return format!("{}: {}", self.committed_in_vain(), self.clients_give_up());
        }
        self.what_took_time()
    }

    /// The reason that begins with these `hindrances`, and adds what they don't explain.
    fn with_hindrances(&self, hindrances: String) -> String {
        let Self { leader, stall, blame, .. } = *self;

        // If only settings are in the way, the timeout of the clients is as much a reason as they are.
        if self.service == Service::Late {
            let mut why = format!("{hindrances}; {}", self.committed_in_vain());
            let has_no_fault = blame.faults().next().is_none();
            append(&mut why, ": ", has_no_fault.then(|| self.clients_give_up()));
            return why;
        }

        let halfway = before(stall.to, half(stall.length()));
        let leads_without_vote = !self.history.members(halfway).voters.contains(leader);
        if leads_without_vote && !stall.is_stuck {
            return format!("{hindrances}, but {leader} went on leading and took no commands");
        }

        // Time on long links counts as unhindered. If distance is blamed, that time is explained already.
        if blame.blames(Setting::Distance) {
            return hindrances;
        }

        if blame.is_overdue && stall.was_busy {
            return format!("{hindrances}; then {}", self.refusals());
        }
        if self.is_most_of_outage(blame.unhindered) {
            let joint = if self.is_hindered_to_the_end() { ", and" } else { "; afterwards" };
            return format!("{hindrances}{joint} {}", self.what_took_time());
        }

        // During a roll call nobody is served, whichever node the clients ask.
        if !stall.is_stuck && self.is_roll_call() {
            return format!("{}, and {hindrances}", self.roll_call());
        }
        let awaited = self.other_nodes_awaited();
        if !stall.is_stuck && !awaited.is_empty() {
            return format!("{hindrances}; clients still waited for {awaited}");
        }
        hindrances
    }

    /// What took the time in which nothing was in the way.
    fn what_took_time(&self) -> String {
        let leader = self.leader;

        // Of a Go package Squall sees neither when it takes a command nor when it commits one.
        if is_go_package(self.history.plan) {
            return format!("{leader} took time to apply a command");
        }
        if self.stall.is_stuck {
            return format!("{leader} was slow to replicate to a quorum");
        }

        let unasked = self.history.times_without_requests(leader, self.period()).map(Period::length).max();
        match unasked {
            Some(time) if self.blame.is_overdue && self.is_most_of_outage(time) => {
                format!("no client asked {leader} for {}", short(time))
            }
            _ if self.is_roll_call() => self.roll_call(),
            _ => format!("clients took time to find {leader}"),
        }
    }

    /// Says that requests were refused as busy. For a Go package Squall does that, if commands pile up.
    fn refusals(&self) -> String {
        if is_go_package(self.history.plan) {
            format!("commands piled up at {}", self.leader)
        } else {
            format!("{} kept refusing requests as busy", self.leader)
        }
    }

    fn roll_call(&self) -> String {
        format!("{} waited for all members to answer before it served", self.leader)
    }

    fn committed_in_vain(&self) -> String {
        format!("{} committed, but no client got an answer in time", self.leader)
    }

    fn clients_give_up(&self) -> String {
        format!("clients give up after {}", self.history.client_timeout())
    }

    /// Whether most of the outage was a roll call: in some imitated systems a new leader refuses requests for
    /// a limited time, until all members have answered it.
    fn is_roll_call(&self) -> bool {
        let Some(limit) = self.history.plan.cluster.system.and_then(System::roll_call) else { return false };
        let Some(leadership) = self.history.leaderships(self.stall.from).last() else { return false };

        let halfway = self.stall.from + half(self.stall.length());
        self.stall.was_busy && halfway < leadership.from + limit
    }

    /// The nodes that the clients ask, if none of the clients may ask the leader.
    fn nodes_that_clients_are_tied_to(&self) -> Option<NodeSet> {
        // A client outside all groups may ask any node.

        let clients = self.history.plan.clients.as_ref()?;
        if self.history.plan.grouped_clients().count() < clients.count as usize {
            return None;
        }

        // So may the clients of a group that lists no nodes.
        let mut nodes = NodeSet::EMPTY;
        for group in &clients.groups {
            nodes = nodes.union(group.nodes?);
        }
        (!nodes.contains(self.leader)).then_some(nodes)
    }

    /// The nodes for which clients waited in vain, although they could have asked the leader. Empty if some
    /// clients waited for the leader itself.
    fn other_nodes_awaited(&self) -> NodeSet {
        let stretches = self.history.stretches(self.period());
        let waits = stretches.filter(|stretch| stretch.by == Origin::Setting(Setting::ClientWait));
        let awaited = nodes_of(waits.map(|wait| wait.channel));

        let had_no_choice =
            self.nodes_that_clients_are_tied_to().is_some() || self.blame.blames(Setting::Breaker);
        if awaited.contains(self.leader) || had_no_choice { NodeSet::EMPTY } else { awaited }
    }

    /// Names the limit of flow control that the uncommitted commands of a stuck leader had reached, if any.
    fn full_window(&self) -> Option<String> {
        if !self.stall.is_stuck {
            return None;
        }
        let flow = &self.history.plan.cluster.raft.flow;
        let entries = self.stall.uncommitted;
        let bytes = entries * u64::from(self.history.plan.clients.as_ref()?.value_bytes);

        let setting = if let Some(limit) = flow.max_inflight.filter(|limit| entries > limit.get().into()) {
            format!("max_inflight: {limit}")
        } else if let Some(limit) = flow.max_inflight_bytes.filter(|limit| bytes > limit.get().into()) {
            format!("max_inflight_bytes: {limit}")
        } else if self.stall.was_busy {
            // This limit shows only in that the leader refuses further commands as busy.
            format!("max_uncommitted_bytes: {}", flow.max_uncommitted_bytes?)
        } else {
            return None;
        };
        Some(format!("the leader's window was full at {setting}"))
    }

    /// Whether some hindrance lasted until the end of the outage.
    fn is_hindered_to_the_end(&self) -> bool {
        let mut evidence = self.during.iter().flat_map(|share| &share.evidence);
        evidence.any(|piece| piece.stretch.to >= self.stall.to)
    }

    /// Whether this time is more than half of the outage.
    fn is_most_of_outage(&self, time: Duration) -> bool {
        time.saturating_mul(2) > self.stall.length()
    }

    fn period(&self) -> Period {
        self.stall.period().into()
    }
}

/// The leader whose handover is all the evidence in a share, if there is one.
fn leader_that_handed_over(share: &Share) -> Option<NodeId> {
    let Channel::Role(leader) = share.evidence.first()?.stretch.channel else { return None };

    // A handover hinders only commands. Other orders to a node are noted as hindering all kinds of messages.
    let is_handover =
        |piece: &Evidence| piece.stretch.channel == Channel::Role(leader) && piece.stretch.functions != ALL;
    share.evidence.iter().all(is_handover).then_some(leader)
}
