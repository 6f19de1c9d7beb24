//! Counterfactuals: the same run with an obstacle removed from some moment on, to see whether that was the
//! cause.
//!
//! Nothing is drawn anew, so the run is the same up to that moment, to the last record. Removing the fault
//! from the plan instead would also change everything that waits for it.

use super::World;
use super::fault_schedule::FaultEvent;
use super::targets::with_best_log;
use crate::host::Host;
use crate::rng::{Stream, below};
use crate::time::Time;
use crate::trace::{ActionKind, FaultSource, Observer};

/// The greatest drift that stands in for new timeouts, in parts per million.
const DRIFT: u64 = 200_000;

/// The obstacles to remove from a run.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Remedy {
    /// End faults of these kinds, and let no more begin.
    pub lifted: &'static [ActionKind],
    /// Lose no message at random.
    pub lossless: bool,
    /// Deliver messages without latency.
    pub near: bool,
    /// Flush disks in next to no time.
    pub quick_disks: bool,
    /// Close all circuit breakers.
    pub closed_breakers: bool,
    /// Stop all requests of clients.
    pub no_load: bool,
    /// Have the electable node with the most up-to-date log campaign at once, and let no other election
    /// timeout end.
    pub campaign: bool,
}

impl<O: Observer> World<'_, O> {
    /// Lets the faults of this source hit nothing if they begin at `from` or later.
    pub fn leave_out(&mut self, source: FaultSource, from: Time) {
        self.faults.left_out.push((source, from));
    }

    /// Draws all further timeouts, latencies, losses and operations from other random streams; each number
    /// gives other ones. The faults stay as they are. A replica that can't change its stream gets a clock
    /// that drifts by up to 20 % instead.
    pub fn change_luck(&mut self, number: u64) {
        let seed = self.reseed_all_but_hosts(number);
        for slot in 0..self.hosts.len() {
            if !self.hosts[slot].reseed(seed) {
                let word = Stream::new(seed, "drift", slot as u64, 0).word();
                let ppm = below(word, 2 * DRIFT + 1) as i64 - DRIFT as i64;
                self.with_host(slot, |host, _, wire| host.drift(ppm, wire));
            }
        }
    }

    /// Goes on as another run that could have followed from here: with the other luck of
    /// [`Self::change_luck`], and with other faults of storms. No clock drifts for it, since that could break
    /// a lease.
    pub fn branch(&mut self, number: u64) {
        let seed = self.reseed_all_but_hosts(number);
        self.hosts.iter_mut().for_each(|host| _ = host.reseed(seed));
        self.redraw_storms(seed);
    }

    /// Returns the seed of this luck.
    fn reseed_all_but_hosts(&mut self, number: u64) -> u64 {
        let seed = Stream::new(self.faults.seed, "luck", number, 0).word();
        self.setup.seed = seed;
        self.network.reseed(seed);
        self.clients.iter_mut().for_each(|client| client.reseed(seed));
        self.trace.outside(self.now);
        seed
    }

    /// Removes the obstacles, before anything else happens at this instant. [`Remedy::campaign`] also needs
    /// [`World::have_the_best_campaign`].
    pub fn take_away(&mut self, remedy: &Remedy) {
        for fault in self.faults.lift(remedy.lifted) {
            self.schedule_fault_event(self.now, FaultEvent::End(fault));
        }
        if remedy.lossless {
            self.network.lose_nothing();
        }
        if remedy.near {
            self.network.bring_near();
        }
        if remedy.quick_disks {
            self.hosts.iter_mut().for_each(|host| host.disk_mut().quicken());
        }
        if remedy.closed_breakers {
            self.setup.breaker = None;
            self.hosts.iter_mut().for_each(Host::close_breakers);
        }
        self.has_no_load |= remedy.no_load;
        self.wakes_only_leaders |= remedy.campaign;
    }

    /// Has a node campaign: of those that run and are linked to a running quorum, the one with the most
    /// up-to-date log. As in a leadership transfer, voters do not refuse because they heard from a leader
    /// (Raft thesis, section 3.10). Returns false if there is no such node.
    pub fn have_the_best_campaign(&mut self) -> bool {
        let members = self.members();
        let able =
            |host: &&Host| host.is_running() && host.members().is_some_and(|known| known.votes(host.id()));
        let wins = |host: &&Host| {
            let linked = |other: &&Host| {
                other.id() == host.id() || self.network.is_linked(host.address(), other.address())
            };
            members.is_quorum(self.hosts.iter().filter(able).filter(linked).map(Host::id).collect())
        };
        let may_lead = |host: &&Host| able(host) && wins(host) && !self.plan.cluster.is_witness(host.id());
        let best = with_best_log(self.hosts.iter().filter(may_lead));
        if let Some(node) = best {
            self.trace.outside(self.now);
            self.with_host(node.slot(), Host::campaign);
        }
        best.is_some()
    }
}
