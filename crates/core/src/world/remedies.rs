//! Counterfactuals: the same run with an obstacle removed from some moment on, to see whether that was the cause.
//!
//! Nothing is drawn anew, so the run is the same up to that moment, to the last record. Removing the fault from the
//! plan instead would also change everything that waits for it.

use super::World;
use super::agenda::Step;
use super::targets::with_best_log;
use crate::host::Host;
use crate::trace::{ActionKind, Observer};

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
    /// Have the electable node with the most up-to-date log campaign at once, and let no other election timeout end.
    pub campaign: bool,
}

impl<O: Observer> World<'_, O> {
    /// Removes the obstacles, before anything else happens at this instant. [`Remedy::campaign`] also needs
    /// [`World::have_the_best_campaign`].
    pub fn take_away(&mut self, remedy: &Remedy) {
        for fault in self.faults.lift(remedy.lifted) {
            self.schedule_step(self.now, Step::End(fault));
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

    /// Has a node campaign: of those that run and are linked to a running quorum, the one with the most up-to-date log.
    /// As in a leadership transfer, voters do not refuse because they heard from a leader (Raft thesis, section 3.10).
    /// Returns false if there is no such node.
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
        let may_lead = |host: &&Host| able(host) && wins(host) && !self.plan.extras.is_witness(host.id());
        let best = with_best_log(self.hosts.iter().filter(may_lead));
        if let Some(node) = best {
            self.trace.outside(self.now);
            self.with_host(node.slot(), Host::campaign);
        }
        best.is_some()
    }
}
