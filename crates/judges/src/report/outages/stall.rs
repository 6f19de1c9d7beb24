//! Why no client was served although there was a leader.

use super::suspects::Suspicion;
use super::{Blame, Run, blamed, half, suspects};
use crate::report::{Election, Standstill};
use squall_core::ids::{NodeId, NodeSet};
use squall_core::plan::Action;
use squall_core::time::{Duration, Time};

const IN_VAIN: &str = "committed, but no client got an answer in time";
/// The share of lost messages from which most operations fail: each needs a request and an answer.
const MOST_OPERATIONS: f64 = 0.3;

/// The last outage, from which clients may still be recovering.
pub(super) struct Earlier<'a> {
    pub(super) ended: Time,
    /// Its reason; if it was an after-effect itself, that of the outage before.
    pub(super) blame: Blame<'a>,
}

impl Run<'_> {
    /// Why nobody was served under the leader of this election. The standstill becomes the `earlier` outage.
    pub(super) fn stalled<'a>(
        &'a self,
        leader: NodeId,
        elected: &Election,
        standstill: &Standstill,
        earlier: &mut Earlier<'a>,
    ) -> Blame<'a> {
        let gap = standstill.from.since(std::mem::replace(&mut earlier.ended, standstill.to));
        let mut own = self
            .answered_late(leader, standstill)
            .or_else(|| self.held_up(leader, standstill))
            .or_else(|| self.outstayed(leader, standstill))
            .or_else(|| self.out_of_reach(leader, standstill))
            .or_else(|| self.corrupted_for_clients(standstill, MOST_OPERATIONS))
            .or_else(|| self.after_takeover(elected, standstill));
        // Clients that only have to find the leader are served sooner.
        let is_lasting =
            self.has_commits(standstill) && standstill.length() > self.patience().saturating_mul(4);
        if own.is_none() && is_lasting {
            own = Some(self.without_culprit(leader, standstill));
        }
        if own.is_none() {
            if let Some(blame) = self.after_election(leader, elected, standstill) {
                return blame;
            }
            own = self.hindered_recently(leader, standstill);
        }
        // Each unanswered call sends a client on to another server, and it backs off there.
        let backoff = self.plan.clients.as_ref().map_or(Duration::ZERO, |clients| clients.backoff.cap);
        if own.is_none() && !standstill.is_stuck && gap < self.patience() + backoff {
            let (why, fault) = &earlier.blame;
            return (format!("{why}; afterwards clients took time to find {leader}"), *fault);
        }
        let own = own.or_else(|| self.first_commit(leader, elected, standstill, &earlier.blame));
        earlier.blame = own.unwrap_or_else(|| self.without_culprit(leader, standstill));
        earlier.blame.clone()
    }

    /// The fault that hindered the leader at any time of the standstill, or shortly before.
    fn hindered_recently(&self, leader: NodeId, standstill: &Standstill) -> Option<Blame<'_>> {
        // What hindered former members hinders this leader no more.
        let (changed, _) = self.members_at(standstill.from);
        let recently = (self.before(standstill.from).max(changed), standstill.to);
        let (what, fault) = self.culprit(leader, recently, Duration::ZERO)?;
        if self.overlap(fault, (self.before(standstill.to), standstill.to)).is_some() {
            return Some((what, Some(fault)));
        }
        let state =
            if standstill.was_busy { "kept refusing requests as busy" } else { "still served nobody" };
        Some((format!("{what}; after that had ended {leader} {state}"), Some(fault)))
    }

    /// A new leader that took long to commit, as one does that needs many round trips to find where the logs of its followers end.
    fn first_commit<'a>(
        &'a self,
        leader: NodeId,
        elected: &Election,
        standstill: &Standstill,
        (why, fault): &Blame<'a>,
    ) -> Option<Blame<'a>> {
        let term = self.leaderships.iter().find(|it| it.from == elected.end())?;
        let is_first = standstill.is_stuck && standstill.from == term.from && standstill.to < term.to;
        (is_first && !self.is_deceived && self.stuck(standstill).is_none())
            .then(|| (format!("{why}; afterwards {leader} was slow to replicate to a quorum"), *fault))
    }

    /// Whether the leader went on committing during this outage.
    fn has_commits(&self, standstill: &Standstill) -> bool {
        self.unanswered.binary_search_by_key(&standstill.from, |it| it.from).is_ok()
    }

    /// What held up a leader that went on committing, so that clients gave up before their answers came.
    fn answered_late(&self, leader: NodeId, standstill: &Standstill) -> Option<Blame<'_>> {
        let slowed = Standstill { is_stuck: true, ..*standstill };
        let (what, fault) = self.has_commits(standstill).then(|| self.held_up(leader, &slowed))??;
        Some((format!("{what}; {leader} {IN_VAIN}"), fault))
    }

    /// How long a client waits for an answer.
    fn patience(&self) -> Duration {
        self.client_timeout().max(self.plan.cluster.raft.election_timeout.0)
    }

    /// The fault, leadership transfer or overload that held the leader up for most of the time.
    fn held_up(&self, leader: NodeId, standstill: &Standstill) -> Option<Blame<'_>> {
        let lasted = standstill.period();
        let recently = (self.before(standstill.from), standstill.to);
        // A leader with nothing to commit is held up only if clients can't reach it.
        let culprit = self
            .culprit(leader, lasted, half(standstill.length()))
            .filter(|(_, fault)| standstill.is_stuck || fault.nodes.contains(leader))
            .map(|(what, fault)| (self.with_full_window(what, standstill), fault));
        let handover = || self.responsible(recently, |it| suspects::hands_over(it, leader));
        let culprit = culprit.or_else(handover).or_else(|| self.needs_laggards(leader, lasted));
        culprit.map(blamed).or_else(|| Some((self.overloaded(&[leader], lasted)?, None)))
    }

    /// The change that took the vote from a leader which then neither stepped down nor took commands.
    fn outstayed(&self, leader: NodeId, standstill: &Standstill) -> Option<Blame<'_>> {
        let (since, members) = self.members_at(standstill.from + half(standstill.length()));
        if standstill.is_stuck || self.has_commits(standstill) || members.voters.contains(leader) {
            return None;
        }
        let asked = self.faults.iter().filter(|it| it.from_ns.is_some_and(|from| from <= since.nanos()));
        let (how, fault) = asked.rev().find_map(|fault| Some((suspects::removes(fault, leader)?, fault)))?;
        Some((format!("{}, but went on leading and took no commands", how.what), Some(fault)))
    }

    /// Why an idle leader was not asked, if all clients are tied to other nodes.
    fn out_of_reach(&self, leader: NodeId, standstill: &Standstill) -> Option<Blame<'_>> {
        let extras = &self.plan.extras;
        if standstill.is_stuck
            || extras.grouped_clients().count() < self.plan.clients.as_ref()?.count as usize
        {
            return None;
        }
        let (mut tied, mut may_ask_leader) = (NodeSet::EMPTY, false);
        for group in &extras.groups {
            let others = group.nodes.filter(|nodes| !nodes.contains(leader));
            may_ask_leader |= others.is_none();
            let site = group.beside.filter(|site| *site != leader).map(|site| NodeSet::from_iter([site]));
            tied = tied.union(others.or(site)?);
        }
        let lasted = standstill.period();
        let parts = self.responsible_for(lasted, half(standstill.length()), |fault| {
            let (victims, how) = self.hinders(fault, leader, lasted)?;
            (!victims.intersection(tied).is_empty()).then_some(how)
        });
        match parts {
            Some((what, fault)) => Some((format!("clients were tied to {tied}: {what}"), Some(fault))),
            None => (!extras.forwards && !may_ask_leader)
                .then(|| (format!("clients were tied to {tied}, and followers forward no requests"), None)),
        }
    }

    /// The fault that corrupted at least this share of the messages of clients, while the leader was idle.
    fn corrupted_for_clients(&self, standstill: &Standstill, share: f64) -> Option<Blame<'_>> {
        self.responsible_for(standstill.period(), half(standstill.length()), |fault| {
            let Action::Corrupt { rate, clients: true, .. } = self.action(fault)? else { return None };
            (!standstill.is_stuck && rate.as_f64() >= share)
                .then(|| Suspicion::certain(0, "messages between clients and servers were corrupted"))
        })
        .map(blamed)
    }

    /// A leader that took over without a gap has nothing to do while clients wait for its hindered predecessor.
    fn after_takeover(&self, elected: &Election, standstill: &Standstill) -> Option<Blame<'_>> {
        let begun = self.leaderships.partition_point(|it| it.from <= standstill.from);
        let [.., last, current] = &self.leaderships[..begun] else { return None };
        let took_over = current.from > elected.end() && current.leader != last.leader;
        if standstill.is_stuck || !took_over || standstill.from.since(current.from) >= self.patience() {
            return None;
        }
        let (what, fault) =
            self.culprit(last.leader, (self.before(current.from), current.from), Duration::ZERO)?;
        Some((format!("{what}; clients still waited for answers from {}", last.leader), Some(fault)))
    }

    /// A new leader has nothing to do while clients wait for the answers of the one before.
    fn after_election(
        &self,
        leader: NodeId,
        elected: &Election,
        standstill: &Standstill,
    ) -> Option<Blame<'_>> {
        if standstill.is_stuck || standstill.from.since(elected.end()) >= self.patience() {
            return None;
        }
        let last = elected.why.before.map(|(last, _)| last);
        let silent = self.responsible((standstill.from, standstill.from), |fault| {
            self.fells(fault).filter(|_| last.is_none_or(|last| fault.nodes.contains(last)))
        });
        let Some(last) = last else {
            return Some(match silent {
                Some((what, fault)) => (format!("clients did not find {leader}: {what}"), Some(fault)),
                None => ("clients had asked before anybody led, and still waited".into(), None),
            });
        };
        (last != leader).then(|| {
            // The fault that keeps the old leader from answering need not have cost it its leadership.
            let (why, fault) = match (self.began(elected), silent) {
                ((_, first), Some((what, fault))) if first.is_none_or(|it| self.fells(it).is_none()) => {
                    (what, Some(fault))
                }
                (began, _) => began,
            };
            (format!("{why}; clients still waited for answers from {last}"), fault)
        })
    }

    /// What kept a leader from committing that no fault hindered at the time: overload, slow links or disks, or lost entries.
    fn stuck(&self, standstill: &Standstill) -> Option<Blame<'_>> {
        let voters: Vec<NodeId> = self.members_at(standstill.from).1.voters.iter().collect();
        let circumstance = self.overloaded(&voters, standstill.period()).or_else(|| self.slow_commits());
        match circumstance {
            Some(why) => Some((self.with_full_window(why, standstill), None)),
            None => self.responsible((Time::ZERO, standstill.to), suspects::loses_entries).map(blamed),
        }
    }

    /// The reason if no fault hindered the leader or its quorum at the time.
    fn without_culprit(&self, leader: NodeId, standstill: &Standstill) -> Blame<'_> {
        let slowness = || self.slow_clients().or_else(|| self.slow_commits());
        if self.has_commits(standstill) {
            let why =
                slowness().unwrap_or_else(|| format!("clients give up after {}", self.client_timeout()));
            return (format!("{leader} {IN_VAIN}: {why}"), None);
        }
        // A server keeps what a false message has made it believe.
        let made_up = self.responsible((Time::ZERO, standstill.to), suspects::makes_up);
        if let Some((_, fault)) = made_up.filter(|_| self.is_deceived) {
            let why = "nothing was committed after a corrupted or forged message had been accepted";
            return (why.into(), Some(fault));
        }
        if standstill.is_stuck {
            let (why, fault) = self.stuck(standstill).unwrap_or(("no fault stood in the way".into(), None));
            return (format!("nothing was committed: {why}"), fault);
        }
        let down =
            self.responsible_for(standstill.period(), half(standstill.length()), |fault| self.fells(fault));
        if let Some((what, fault)) = down {
            return (format!("clients did not find {leader}: {what}"), Some(fault));
        }
        self.corrupted_for_clients(standstill, 0.0).unwrap_or_else(|| {
            let why = slowness().unwrap_or_else(|| "no fault stood in the way".into());
            (format!("{leader} had nothing to commit: {why}"), None)
        })
    }
}
