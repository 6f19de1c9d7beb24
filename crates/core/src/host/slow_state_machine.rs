//! A state machine that hangs or is slow while Raft goes on: entries are committed, and wait to be applied.

use super::process::Process;
use super::{Host, Setup};
use crate::ids::Index;
use crate::net::Wire;
use crate::replica::{Entries, Input, StateCosts};
use crate::time::Time;
use crate::trace::{Act, Observer};

/// Work that waits for a stalled state machine.
#[derive(Clone)]
pub(super) enum Deferred {
    /// An entry to apply.
    Apply(Index, Vec<u8>),
    /// A snapshot to take.
    Snapshot(Index),
    /// The time that it takes to load the snapshot which the state machine already holds.
    Load,
}

impl Process {
    /// Applies committed entries, or keeps them until the stall is over.
    #[inline(always)]
    pub(super) fn apply_or_defer<O: Observer>(
        &mut self,
        first: Index,
        entries: &[u8],
        setup: &Setup<'_>,
        wire: &mut Wire<'_, O>,
    ) {
        if self.is_stalled {
            self.defer(first, entries, wire)
        } else {
            self.apply(first, entries, setup, wire)
        }
    }

    /// Takes a snapshot, or does so after the work that waits.
    #[cold]
    pub(super) fn take_or_defer_snapshot<O: Observer>(&mut self, at: Index, wire: &mut Wire<'_, O>) {
        if self.is_stalled {
            wire.trace.act(Act::Deferred, self.id);
            self.deferred.push_back(Deferred::Snapshot(at));
        } else {
            self.take_snapshot(at, wire);
        }
    }

    #[cold]
    fn defer<O: Observer>(&mut self, first: Index, entries: &[u8], wire: &mut Wire<'_, O>) {
        for (index, entry) in (first.0..).zip(Entries::new(entries)) {
            let mut bytes = Vec::new();
            entry.encode(&mut bytes);
            wire.trace.act(Act::Deferred, self.id);
            self.deferred.push_back(Deferred::Apply(Index(index), bytes));
        }
    }

    /// Makes a slow state machine take time for the snapshot that it has just been given, if any.
    pub(super) fn defer_loading<O: Observer>(&mut self, wire: &mut Wire<'_, O>) {
        if self.is_stalled && self.applied() > Index::ZERO {
            wire.trace.act(Act::Deferred, self.id);
            self.deferred.push_back(Deferred::Load);
        }
    }

    /// Does the work that has waited. The stall itself goes on.
    #[cold]
    pub(super) fn do_deferred<O: Observer>(&mut self, setup: &Setup<'_>, wire: &mut Wire<'_, O>) {
        while !self.deferred.is_empty() {
            self.do_next(setup, wire);
        }
    }

    fn do_next<O: Observer>(&mut self, setup: &Setup<'_>, wire: &mut Wire<'_, O>) {
        self.busy_until = None;
        match self.deferred.pop_front() {
            Some(Deferred::Apply(index, entry)) => self.apply(index, &entry, setup, wire),
            Some(Deferred::Snapshot(at)) => self.take_snapshot(at, wire),
            Some(Deferred::Load) | None => {}
        }
    }

    /// Whether a slow state machine can answer a read. It answers none while it saves or loads.
    fn can_serve_read(&self) -> bool {
        matches!(self.deferred.front(), None | Some(Deferred::Apply(..)))
            && self.reads.has_ready(self.applied())
    }
}

impl Host {
    /// Begins a fault that stalls the state machine, also that of a later process.
    pub(crate) fn stall_applying(&mut self) {
        self.apply_stalls += 1;
        self.process.iter_mut().for_each(|process| process.is_stalled = true);
    }

    /// Ends one such fault.
    pub(crate) fn unstall_applying<O: Observer>(&mut self, setup: &Setup<'_>, wire: &mut Wire<'_, O>) {
        self.apply_stalls -= 1;
        self.catch_up(setup, wire);
    }

    /// Lets a stalled state machine catch up, if the faults are over and the process runs.
    pub(super) fn catch_up<O: Observer>(&mut self, setup: &Setup<'_>, wire: &mut Wire<'_, O>) {
        let is_free = self.can_work() && !self.has_slow_state();
        let Some(process) = self.process.as_mut().filter(|process| is_free && process.is_stalled) else {
            return;
        };
        process.is_stalled = false;
        process.do_deferred(setup, wire);
        process.serve_reads(setup, wire);
        self.hand_over_snapshot(setup, wire);
    }

    fn can_work(&self) -> bool {
        self.apply_stalls == 0 && !self.is_paused()
    }

    /// Begins a fault that slows the state machine down, also that of a later process.
    pub(crate) fn slow_state_down(&mut self, costs: StateCosts) {
        self.state_costs.push(costs);
        self.process.iter_mut().for_each(|process| process.is_stalled = true);
    }

    /// Ends one such fault. After the last one the state machine catches up at once.
    pub(crate) fn speed_state_up<O: Observer>(
        &mut self,
        costs: StateCosts,
        setup: &Setup<'_>,
        wire: &mut Wire<'_, O>,
    ) {
        let at = self.state_costs.iter().position(|it| *it == costs).expect("the fault has begun");
        self.state_costs.swap_remove(at);
        self.catch_up(setup, wire);
    }

    #[inline]
    pub(crate) fn has_slow_state(&self) -> bool {
        !self.state_costs.is_empty()
    }

    /// Number of entries and snapshots that wait for its state machine.
    pub(crate) fn work_ahead(&self) -> u64 {
        self.process.as_ref().map_or(0, |process| process.deferred.len() as u64)
    }

    /// Whether its state machine is loading a snapshot.
    pub(crate) fn is_loading(&self) -> bool {
        self.process.as_ref().is_some_and(|process| matches!(process.deferred.front(), Some(Deferred::Load)))
    }

    /// Lets a slow state machine begin its next work. Returns when to call [`work`](Self::work), if that is
    /// new.
    pub(crate) fn take_work(&mut self, now: Time) -> Option<Time> {
        let can_work = self.can_work();
        let process = self.process.as_mut().filter(|_| can_work)?;
        if process.can_serve_read() || process.busy_until.is_some_and(|due| due <= now) {
            return Some(now);
        }
        let next = process.deferred.front().filter(|_| process.busy_until.is_none())?;
        let cost = |costs: &StateCosts| match next {
            Deferred::Apply(..) => costs.apply,
            Deferred::Snapshot(_) => costs.save,
            Deferred::Load => costs.load,
        };
        process.busy_until = Some(now + self.state_costs.iter().map(cost).max()?);
        process.busy_until
    }

    /// Lets a slow state machine finish the work that is due, and answer reads.
    pub(crate) fn work<O: Observer>(&mut self, setup: &Setup<'_>, wire: &mut Wire<'_, O>) {
        let can_work = self.can_work();
        let Some(process) = self.process.as_mut().filter(|_| can_work) else { return };
        wire.trace.outside(wire.now);
        if process.busy_until.is_some_and(|due| due <= wire.now) {
            process.do_next(setup, wire);
        }
        if process.can_serve_read() {
            process.serve_reads(setup, wire);
        }
        self.hand_over_snapshot(setup, wire);
    }

    fn hand_over_snapshot<O: Observer>(&mut self, setup: &Setup<'_>, wire: &mut Wire<'_, O>) {
        if let Some((index, data)) = self.process.as_mut().and_then(|process| process.snapshot.take()) {
            self.step(Input::SnapshotTaken { index, data: &data }, setup, wire);
        }
    }
}
