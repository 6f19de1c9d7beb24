//! Blames the faults that set the stage for an outage, by deciding which node led.
//!
//! A fault that hits one node causes an outage only if that node leads, and clients ask a dead follower only
//! if they have lost their leader. So what took the office from an earlier leader may be blamed too.
//!
//! Say that n1 leads and is made to step down, that n2 takes over, and that the disk of n2 then stalls. The
//! stall is blamed for the outage. But n1 would have gone on serving, so the order to step down is blamed as
//! well.

use super::Awaited;
use super::evidence::Evidence;
use super::inquiry::Inquiry;
use super::moment::Strictness;
use super::outage::Outage;
use super::period::{Period, before};
use super::sources::Sources;
use super::stretches::Stretches;
use super::triggers::deceived_node;
use super::ways::Ways;
use squall_core::ids::NodeId;
use squall_core::time::{Duration, Time};
use squall_core::trace::{ActionKind, Channel};
use squall_judges::{FaultSpan, Leadership};

/// Number of changes of the leader that are looked at, from the latest back.
const LEADER_CHANGES: usize = 3;

/// Number of moments at which an earlier leader is tried. It has to be able to serve at most of them.
const MOMENTS: u64 = 3;

/// An outage or a slow period whose own faults are known, and what came before it.
pub(super) struct Succession<'a> {
    pub(super) inquiry: &'a Inquiry<'a>,
    pub(super) period: Period,
    /// The stretches of time in which faults and settings hindered something in the period.
    pub(super) stretches: &'a Stretches<'a>,
    /// The outages before the period, in order.
    pub(super) earlier_outages: &'a [Outage],
}

impl Succession<'_> {
    /// The faults that set the stage for the period, for which the `chosen` sources are blamed already.
    pub(super) fn faults_that_set_the_stage(&self, chosen: Sources, awaited: Awaited) -> Sources {
        let leaderships = self.inquiry.history.leaderships(self.period.from);
        let Some(leader) = leaderships.last().map(|current| current.leader) else { return Sources::NONE };
        let faults = self.inquiry.faults(chosen);

        let mut blamed = Sources::NONE;
        if awaited != Awaited::Votes && self.may_be_search_for(leader, &faults) {
            blamed = self.behind_search();
        }

        // Try each leader that recently lost its office to another node.
        let changes = leaderships.windows(2).rev().filter(|pair| pair[0].leader != pair[1].leader);
        for previous in changes.take(LEADER_CHANGES).map(|pair| &pair[0]) {
            if previous.leader == leader || !self.might_have_spared(previous, leader, &faults) {
                continue;
            }

            let displacing = self.behind_loss_of_office(previous, leader);
            if !chosen.contains_all(displacing) && self.would_have_served(previous.leader, displacing) {
                blamed |= displacing;
            }
        }
        blamed
    }

    /// Whether the period may only be the time in which clients searched for this leader: it is short, the
    /// blamed `faults` hit other nodes, and the leader could have served.
    fn may_be_search_for(&self, leader: NodeId, faults: &[&FaultSpan]) -> bool {
        self.period.length() <= self.inquiry.history.client_return_time()
            && !faults.iter().any(|fault| hits(fault, leader))
            && !self.ways_to_serve(leader, self.period.from).are_blocked()
    }

    /// The faults that sent clients in search of a leader, if that was so shortly before the period that they
    /// may still be searching.
    fn behind_search(&self) -> Sources {
        let history = self.inquiry.history;
        let is_recent = |end: Time| self.period.from.since(end) < history.client_return_time();

        // Mostly the clients lost their leader in an election.
        let mut recent = self.earlier_outages.iter().rev().take_while(|outage| is_recent(outage.end()));
        if let Some(Outage { blame, .. }) = recent.find(|outage| outage.leader.is_none()) {
            let mut sources = Sources::NONE;
            for share in &blame.shares {
                let only_set_the_stage = !share.is_trigger && share.time == Duration::ZERO;
                if share.fault().is_some() && !only_set_the_stage {
                    sources |= self.inquiry.admit_share(share);
                }
            }
            return sources;
        }

        // A handover can change the leader without an outage.
        match history.leaderships(self.period.from) {
            [.., previous, _current] if is_recent(previous.to) => self.behind_handover(previous),
            _ => Sources::NONE,
        }
    }

    /// Whether the blamed `faults` hurt this `leader` in a way that might have spared the previous one.
    ///
    /// Say that n2 took over from n1. This is true for a disk stall that names n2. It is false for a later
    /// stall that aims at "the leader", since that would have hit n1 just as well.
    fn might_have_spared(&self, previous: &Leadership, leader: NodeId, faults: &[&FaultSpan]) -> bool {
        // A cut hurts a leader or not, depending on its side.
        let depends_on_leader = |fault: &FaultSpan| {
            let is_cut = matches!(fault.action, ActionKind::Partition | ActionKind::Clog);
            is_cut || (hits(fault, leader) && !hits(fault, previous.leader))
        };

        // A fault that aimed at a role after the change would have hit whoever led.
        let follows_leader = |fault: &FaultSpan| {
            let came_after_change = fault.from_ns > Some(previous.to.nanos());
            hits(fault, leader) && came_after_change && self.inquiry.history.targets_roles(fault.source)
        };

        faults.iter().any(|fault| depends_on_leader(fault))
            && !faults.iter().any(|fault| follows_leader(fault))
    }

    /// The faults that ended a `previous` leadership, and that explain why `leader` is in office instead.
    fn behind_loss_of_office(&self, previous: &Leadership, leader: NodeId) -> Sources {
        // Unless an election began when the leadership ended, the leader handed over.
        let next = self.earlier_outages.partition_point(|outage| outage.from < previous.to);
        let blame = match self.earlier_outages.get(next) {
            Some(outage) if outage.from == previous.to && outage.leader.is_none() => &outage.blame,
            _ => return self.behind_handover(previous),
        };

        let mut sources = Sources::NONE;
        for trigger in blame.shares.iter().filter(|share| share.is_trigger && share.fault().is_some()) {
            for piece in trigger.evidence.iter().filter(|piece| self.still_explains(piece, leader)) {
                sources |= self.inquiry.admit(*piece);
            }
        }
        sources
    }

    /// Whether a piece of evidence from an earlier election still explains why this leader is in office.
    fn still_explains(&self, piece: &Evidence, leader: NodeId) -> bool {
        let history = self.inquiry.history;
        // The root says where and when the fault itself acted, as opposed to a backlog that it left.
        let root = &piece.root;

        // The fault has to last until about the period, or be an order such as a handover.
        let is_recent = root.to >= before(self.period.from, history.max_election_timeout());
        let is_order = matches!(root.channel, Channel::Role(_));

        // A fault that began while this same node led can't be the reason why it leads.
        let came_under_leader = history.last_leader(root.from) == Some(leader);

        // A forged message is recorded without an end, so it always looks recent. But it acts only once.
        let is_forgery = deceived_node(root).is_some();

        (is_recent || is_order) && !came_under_leader && !is_forgery
    }

    /// The source that made a leader hand over at the end of its leadership, if it did.
    fn behind_handover(&self, leadership: &Leadership) -> Sources {
        self.inquiry.behind_handover(leadership.leader, leadership.to).unwrap_or(Sources::NONE)
    }

    /// Whether a node could have served clients for most of the period, had these sources been `gone`.
    fn would_have_served(&self, node: NodeId, gone: Sources) -> bool {
        let serving =
            self.period.moments(MOMENTS).filter(|at| self.ways_to_serve(node, *at).open_without(gone));
        serving.count() as u64 > MOMENTS / 2
    }

    /// The ways in which a node could have served clients at this time, had it led.
    fn ways_to_serve(&self, node: NodeId, at: Time) -> Ways {
        self.inquiry
            .look_at(at, self.stretches, Strictness::Strict, |moment| moment.ways_to_serve_as_leader(node))
    }
}

/// Whether a fault hits this node, or hits links that all begin or end at this node.
fn hits(fault: &FaultSpan, node: NodeId) -> bool {
    let hits_only_its_links =
        || fault.links > 0 && fault.directed.iter().all(|&(from, to)| from == node || to == node);
    fault.nodes.contains(node) || hits_only_its_links()
}
