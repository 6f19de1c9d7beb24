//! The replica of a node that lives in a child.
//!
//! Libraries sync their disks and take snapshots in the middle of a step, and expect these calls to block.
//! The child returns from them at once, and this replica does the waiting: it carries out the effects up to
//! such a call, and keeps the others until the call is done. A crash meanwhile loses them, just as if the
//! node had never got that far. The host holds most messages back meanwhile; other inputs wait here.

use crate::instance::{Instance, Panic};
use crate::machine::Machine;
use crate::message::Message;
use crate::program::Children;
use crate::protocol::{self, Effect, Input, Start, State, hex};
use squall_core::ids::{Index, NodeId, Term};
use squall_core::replica::{self, Arrival, Boot, EffectCheck, Effects, Members, Replica, Role, Topic};
use squall_core::time::{Duration, LocalTime};
use std::collections::VecDeque;
use std::sync::Arc;

/// Work that is left over goes on after this time, in a step of its own.
const AT_ONCE: Duration = Duration::from_nanos(1);

/// A node may ask for the next wake at once this many times in a row, to work off its tasks.
const MOST_HASTY_WAKES: u32 = 10_000;

pub(crate) struct Node {
    id: NodeId,
    instance: Instance,
    machine: Machine,
    uses_connections: bool,
    booted: LocalTime,
    inputs: VecDeque<Input>,
    /// What is left of the last answer.
    effects: VecDeque<Effect>,
    state: Option<State>,
    /// When the node wants to be woken, and whether that wake is among the `inputs`.
    wake: Option<LocalTime>,
    is_wake_queued: bool,
    hasty_wakes: u32,
}

impl Node {
    /// The child boots the node in its first step, so that a role which it takes at once is recorded.
    pub(crate) fn boot(
        children: &Arc<Children>,
        boot: &Boot<'_>,
        members: &Members,
        out: &mut Effects,
    ) -> Self {
        let machine = Machine::new(boot, members);
        out.status.term = boot.recovered.hard_state.term;
        out.status.last = machine.last();
        out.status.commit = boot.recovered.snapshot.as_ref().map_or(Index::ZERO, |snapshot| snapshot.index);
        out.deadline = Some(boot.now + AT_ONCE);
        Self {
            id: boot.id,
            instance: Instance::new(children, boot.id),
            machine,
            uses_connections: children.hello.connections,
            booted: boot.now,
            inputs: [Input::Boot(Box::new(Start::new(boot, members)))].into(),
            effects: VecDeque::new(),
            state: None,
            wake: None,
            is_wake_queued: false,
            hasty_wakes: 0,
        }
    }

    fn take(&mut self, input: replica::Input<'_>, out: &mut Effects) {
        match input {
            replica::Input::Persisted(write) => self.machine.persisted(write),
            replica::Input::SnapshotTaken { index, data } => {
                self.instance.pay_for(data.len());
                self.machine.snapshot_taken(index, data);
            }
            replica::Input::Receive { from, payload, .. } => self.receive(from, payload),
            replica::Input::Propose { request, command } => {
                let request = self.machine.requests.number(request);
                self.inputs.push_back(Input::Propose { request, command: hex(command) });
            }
            replica::Input::Read { request } => {
                self.inputs.push_back(Input::Read { request: self.machine.requests.number(request) })
            }
            other => other.refuse(out.status.leader, out),
        }
    }

    fn receive(&mut self, from: NodeId, payload: &[u8]) {
        let Some(Message { mark, snapshot, body, receipts }) = Message::decode(payload) else { return };
        let reconnected = match self.uses_connections.then(|| self.machine.connection(from).receive(mark)) {
            None | Some(Arrival::InOrder) => false,
            Some(Arrival::Reconnected) => true,
            Some(Arrival::Stale) => return,
        };
        if let Some(snapshot) = snapshot {
            self.machine.snapshot_received(snapshot);
        }
        self.machine.requests.keep(receipts);
        self.inputs.push_back(Input::Receive { from: from.0, body, reconnected });
    }

    fn is_due(&self, now: LocalTime) -> bool {
        self.wake.is_some_and(|wake| wake <= now)
    }

    /// Steps the child with the next input, if there is one.
    fn ask(&mut self, now: LocalTime) -> Result<(), Panic> {
        let Some(input) = self.inputs.pop_front() else { return Ok(()) };
        let is_wake = matches!(input, Input::Wake);
        self.is_wake_queued &= !is_wake;

        // An earlier input may have put the wake off.
        if is_wake && !self.is_due(now) {
            return Ok(());
        }
        let micros = now.since(self.booted).nanos() / 1000;
        let (effects, state) = self.instance.step(micros, &input)?;
        (self.effects, self.state) = (effects.into(), Some(state));

        let wake = state.wake.map(|wake| wake.ceil() as u64);
        self.hasty_wakes = if wake.is_some_and(|wake| wake <= micros) { self.hasty_wakes + 1 } else { 0 };
        if self.hasty_wakes > MOST_HASTY_WAKES {
            self.break_off("its `wake` is always in the past; that is a time since the boot, not a delay");
        }

        // A time beyond the end of all clocks means never.
        let nanos =
            wake.and_then(|wake| wake.max(micros + 1).checked_mul(1000)?.checked_add(self.booted.nanos()));
        self.wake = nanos.filter(|nanos| *nanos < 1 << 62).map(LocalTime::from_nanos);
        Ok(())
    }

    /// Carries out the last answer until the node blocks. An error says why an effect is impossible.
    fn carry_out(&mut self, state: State, out: &mut Effects) -> Result<(), String> {
        out.status.term = Term(state.term.into());
        out.status.leader = self.machine.optional_voter(state.leader)?;

        let (mut has_applied, mut has_saved_term) = (false, false);
        while !self.machine.is_blocked() {
            // The host takes the commit index at the first entry that a step applies, and looks it up in the
            // log. So entries that are appended later belong to another step.
            let fits_step = |effect: &mut Effect| !(has_applied && matches!(effect, Effect::Append { .. }));
            let Some(effect) = self.effects.pop_front_if(fits_step) else { break };
            has_applied |= matches!(effect, Effect::Apply { .. });
            has_saved_term |= matches!(effect, Effect::SaveTerm { .. });
            self.instance.pay_for(self.machine.snapshot_bytes(&effect));
            self.machine.carry_out(effect, out)?;
        }
        out.status.last = self.machine.last();

        // A lone voter campaigns and wins in one answer, but it leads only once its vote is synced.
        let syncs_vote = has_saved_term && self.machine.is_blocked() && self.machine.is_alone();
        out.status.role = match state.role {
            protocol::Role::Follower => Role::Follower,
            protocol::Role::PreCandidate => Role::PreCandidate,
            protocol::Role::Candidate => Role::Candidate,
            protocol::Role::Leader if syncs_vote && out.status.role != Role::Leader => Role::Candidate,
            protocol::Role::Leader => Role::Leader,
        };

        // The commit index may rest on a sync, so it counts last.
        if self.effects.is_empty() && !self.machine.is_blocked() {
            out.status.commit = Index(state.commit.into());
            self.state = None;
        }
        Ok(())
    }

    fn break_off(&self, why: &str) -> ! {
        EffectCheck::break_off(self.id, &format!("{why}\n{}", self.instance.last_step()))
    }
}

impl Replica for Node {
    fn step(&mut self, now: LocalTime, input: replica::Input<'_>, out: &mut Effects) {
        self.take(input, out);
        if self.is_due(now) && !std::mem::replace(&mut self.is_wake_queued, true) {
            self.inputs.push_back(Input::Wake);
        }

        // A step has one role and term, so it holds no more than one answer.
        if self.state.is_none()
            && let Err(panic) = self.ask(now)
        {
            if let Some(traceback) = panic.traceback {
                out.note(Topic::Traceback, traceback.as_bytes());
            }
            let message = out.bytes(panic.message.as_bytes());
            return out.push(replica::Effect::Panicked { message });
        }
        if let Some(state) = self.state.filter(|_| !self.machine.is_blocked())
            && let Err(why) = self.carry_out(state, out)
        {
            self.break_off(&why);
        }

        let has_work = self.state.is_some() || !self.inputs.is_empty();
        out.set_blocked(has_work);
        out.deadline = if self.machine.is_blocked() {
            None
        } else if has_work {
            Some(now + AT_ONCE)
        } else {
            self.wake
        };
    }

    fn words_drawn(&self) -> u64 {
        // That of its seed.
        1
    }
}
