//! The contracts of a node's connections to its peers.
//!
//! - A send queue drops a request exactly if `send_queue` calls to that peer are open.
//! - A call that finds its peer down or cut off begins a wait, unless one is under way.
//! - The first wait is the shorter time of `reconnect_backoff`. Each further one doubles, up to the longer.
//! - Calls are held back exactly during a wait. A call that arrives ends the doubling, and so does a restart.

use super::defence::{Defence, Link};
use super::journal::Rank;
use super::reactions::{Reaction, Reactions};
use squall_core::check::mistake::ModelState;
use squall_core::collections::SortedMap;
use squall_core::ids::Address;
use squall_core::plan::Plan;
use squall_core::time::{Duration, Time};

#[derive(Clone, Debug)]
pub(super) struct Connections {
    send_queue: Option<u32>,
    /// The number of open calls that the last request on each link has found.
    queued: SortedMap<Link, usize>,
    backoff: Option<(Duration, Duration)>,
    outages: SortedMap<Link, Outage>,
}

/// The failures on a link since a call last arrived.
#[derive(Clone, Copy, Debug, Default)]
struct Outage {
    waits: u32,
    waits_until: Time,
}

impl Connections {
    pub(super) const fn new(plan: &Plan) -> Self {
        Self {
            send_queue: plan.cluster.rpc.send_queue,
            queued: SortedMap::new(),
            backoff: plan.cluster.rpc.reconnect_backoff,
            outages: SortedMap::new(),
        }
    }

    pub(super) fn queues(&mut self, link: Link, open_calls: usize, reactions: &mut Reactions) {
        self.queued.insert(link, open_calls);
        let defence = Defence::SendQueue(link);
        reactions.note(defence, Rank::Routine, || format!("made a request; open calls: {open_calls}"));
        if self.is_full(open_calls) {
            reactions.demand(defence, Reaction::Withhold, "its send queue is full");
        }
    }

    pub(super) fn dials(&self, link: Link, now: Time, is_held_back: bool, reactions: &mut Reactions) {
        let (defence, peer) = (Defence::Reconnection(link), link.1);
        reactions.note(defence, Rank::Routine, || {
            if is_held_back { "held a call back" } else { "let a call pass" }.into()
        });

        let has_to_wait = self.outages.get(&link).is_some_and(|outage| now < outage.waits_until);
        if has_to_wait && !is_held_back {
            reactions.object(defence, format!("called {peer} before its wait was over"));
        } else if is_held_back && !has_to_wait {
            reactions
                .object(defence, format!("held back a call to {peer}, although it did not have to wait"));
        }
    }

    pub(super) fn reaches(&mut self, link: Link, reactions: &mut Reactions) {
        if self.outages.remove(&link).is_some() {
            reactions.note(Defence::Reconnection(link), Rank::Change, || "reached its peer".into());
        }
    }

    pub(super) fn fails(&mut self, link: Link, now: Time, reactions: &mut Reactions) {
        let Some((first, longest)) = self.backoff else { return };
        let outage = self.outages.get_or_default(link);
        if now >= outage.waits_until {
            let wait = first.saturating_mul(2_u64.saturating_pow(outage.waits)).min(longest);
            *outage = Outage { waits: outage.waits + 1, waits_until: now + wait };
            reactions.note(Defence::Reconnection(link), Rank::Change, || {
                format!("found its peer down or cut off, and had to wait {wait}")
            });
        }
    }

    /// A new process knows of no earlier call.
    pub(super) fn forget(&mut self, node: Address) {
        self.queued.retain(|(caller, _), _| *caller != node);
        self.outages.retain(|(caller, _), _| *caller != node);
    }

    /// The queues that were full at their last request, and the waits that are under way.
    pub(super) fn active(&self, now: Time) -> impl Iterator<Item = Defence> {
        let full = self.queued.iter().filter(|(_, open_calls)| self.is_full(*open_calls));
        let waiting = self.outages.iter().filter(move |(_, outage)| now < outage.waits_until);
        full.map(|(link, _)| Defence::SendQueue(*link))
            .chain(waiting.map(|(link, _)| Defence::Reconnection(*link)))
    }

    pub(super) fn describe_queue(&self, link: Link, out: &mut ModelState) {
        if let Some((most, open_calls)) = self.send_queue.zip(self.queued.get(&link)) {
            out.setting("send_queue", most);
            out.add("open calls at the last request", *open_calls);
        }
    }

    pub(super) fn describe_backoff(&self, link: Link, out: &mut ModelState) {
        if let Some((first, longest)) = self.backoff {
            out.setting("reconnect_backoff", format!("{first} to {longest}"));
        }
        if let Some(outage) = self.outages.get(&link) {
            out.add("waits in a row", outage.waits);
            out.add("wait ends", outage.waits_until);
        }
    }

    fn is_full(&self, open_calls: usize) -> bool {
        self.send_queue.is_some_and(|most| open_calls >= most as usize)
    }
}
