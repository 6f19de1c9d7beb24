//! A node whose storage fails, one that is suspended, one that waits to join, and one whose members an
//! operator has set by hand.

use super::{Host, Setup};
use crate::ids::{Index, NodeSet, Term};
use crate::net::Wire;
use crate::replica::DiskPart;
use crate::rng::Stream;
use crate::time::Time;
use crate::trace::{Body, Observer};

impl Host {
    /// Begins (`true`) or ends (`false`) a fault that makes it refuse commands.
    pub(crate) fn fail_writes(&mut self, more: bool) {
        self.write_errors = if more { self.write_errors + 1 } else { self.write_errors - 1 };
        self.process.iter_mut().for_each(|process| process.has_write_errors = self.write_errors > 0);
    }

    /// Whether such a fault is active.
    pub(crate) const fn fails_writes(&self) -> bool {
        self.write_errors > 0
    }

    /// Whether it has refused a command for that reason since the last call.
    pub(crate) fn take_failed_write(&mut self) -> bool {
        self.process.as_mut().is_some_and(|process| std::mem::take(&mut process.has_failed_write))
    }

    /// Stops its clock, for as long as its process is paused.
    pub(crate) fn stop_clock(&mut self, now: Time) {
        self.suspension.get_or_insert((0, self.clock.local_time(now))).0 += 1;
    }

    /// Undoes one [`stop_clock`](Self::stop_clock). After the last the clock goes on from where it stopped.
    pub(crate) fn start_clock(&mut self, now: Time) {
        match self.suspension.take() {
            Some((1, stopped)) => self.set_clock(self.clock.set_to(stopped, now)),
            more => self.suspension = more.map(|(count, stopped)| (count - 1, stopped)),
        }
    }

    /// Flips a random bit on its disk.
    pub fn rot<O: Observer>(&mut self, setup: &Setup<'_>, wire: &mut Wire<'_, O>) {
        self.rot_in(None, setup, wire);
    }

    /// Whether this part is on its disk, durably.
    pub(crate) fn has_stored(&self, part: DiskPart) -> bool {
        self.disk.find(part).is_some()
    }

    /// Flips a random bit in a part of its disk, or anywhere.
    pub(crate) fn rot_in<O: Observer>(
        &mut self,
        part: Option<DiskPart>,
        setup: &Setup<'_>,
        wire: &mut Wire<'_, O>,
    ) {
        let key = u64::from(self.id.0);
        let word = Stream::new(setup.seed, "rot", key, self.disk.rotted()).word();
        if let Some((at, bit)) = self.disk.rot_in(part, word) {
            wire.trace.effect(self.address(), Body::Rotted { at, bit });
        }
    }

    /// Begins (`true`) or ends (`false`) a fault that makes its state machine drop writes.
    pub(crate) fn drop_writes(&mut self, more: bool) {
        self.divergences = if more { self.divergences + 1 } else { self.divergences - 1 };
        self.process.iter_mut().for_each(|process| process.state.machine.drops_writes = self.divergences > 0);
    }

    /// Gives its disk and its replica the random streams of another seed. Returns false if the replica keeps
    /// its own.
    pub(crate) fn reseed(&mut self, seed: u64) -> bool {
        let stream = |label| Stream::new(seed, label, u64::from(self.id.0), 0);
        self.disk.reseed(stream("disk"));
        self.process.as_mut().is_none_or(|process| process.replica.reseed(stream("replica")))
    }

    /// Whether it knows that an entry of its current term is committed.
    pub(crate) fn has_committed_in_term(&self) -> bool {
        self.process
            .as_ref()
            .is_some_and(|it| it.log.get(it.status.commit).is_some_and(|(term, _)| term == it.status.term))
    }

    /// Keeps it from campaigning whenever its log is empty.
    pub(crate) fn make_joiner(&mut self) {
        self.is_joiner = true;
    }

    #[inline]
    pub(super) fn waits_to_join(&self) -> bool {
        self.is_joiner && self.process.as_ref().is_some_and(|process| process.log.last() == Index::ZERO)
    }

    /// Has its next process start with these voters, named by an entry of at least this term.
    pub(crate) fn force_voters(&mut self, voters: NodeSet, term: Term) {
        self.forced = Some((voters, term));
    }

    /// Hands forced voters to a process that has just booted.
    pub(super) fn take_forced_voters<O: Observer>(&mut self, setup: &Setup<'_>, wire: &mut Wire<'_, O>) {
        let (Some((voters, term)), Some(process)) = (self.forced.take(), &mut self.process) else { return };
        // The disk was wiped after the operator's change.
        if process.membership.members.voters.is_empty() {
            return;
        }
        self.effects.clear();
        process.replica.force_voters(voters, term, &mut self.effects);
        self.step_in_place(None, setup, wire);
    }
}
