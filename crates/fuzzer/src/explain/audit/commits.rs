//! Commits that a node's messages don't justify (sections 5.3 and 5.4.2 of the Raft paper).

use super::node::Node;
use super::replication::early_acknowledgement;
use super::{Arrival, Audit, Commit, Harm, Mistake};
use squall_core::ids::{Index, NodeSet};
use squall_core::replica::{Content, Role};
use squall_core::trace::{Body, Record};

impl Audit {
    /// A node commits an entry.
    pub(super) fn committed(&mut self, slot: usize, record: &Record) {
        let Body::Committed { index, term, hash } = record.body else { return };
        self.nodes[slot].commit = index;

        let node = &self.nodes[slot];
        let mistake = if !node.log.contains_key(&index) && node.suffix.is_some() {
            // The node commits an entry that a snapshot should have removed.
            node.kept_suffix(record.id).map(|kept| kept.harming(Harm::Entries(index, index)))
        } else if node.role != Role::Leader {
            self.unconfirmed_commit(node, index, record)
        } else if self.commits.contains_key(&index) {
            // Only the first commit of an entry needs a quorum.
            None
        } else {
            self.commit_without_quorum(node, index, record)
        };
        self.mistakes.extend(mistake);

        let commit =
            Commit { record: record.id, term, hash, by_term: node.term, members: node.members.reported };
        self.commits.get_or_insert(index, commit);
    }

    /// A follower commits an entry that is not its leader's.
    fn unconfirmed_commit(&self, node: &Node, index: Index, record: &Record) -> Option<Mistake> {
        let arrival = self.trigger(record).filter(|arrival| arrival.message.altered.is_none())?;
        let from = arrival.from;
        let theirs = self.node(from)?.log.get(&index)?;
        if node.log.get(&index).is_some_and(|own| own.term == theirs.term) {
            return None;
        }

        // Say which check of the message was left out, and at which entry the follower's log shows that.
        let (what, compared) = match arrival.message.content {
            Some(Content::Entries { after: (after, _), count, .. })
                if after.0.saturating_add(count) < index.0 =>
            {
                let confirmed = after.0 + count;
                (format!("the message of {from} confirms its log only up to entry {confirmed}"), index)
            }
            Some(Content::Entries { after: (after, term), .. }) if after >= index => {
                // If the terms agree there, the logs have come apart by an earlier mistake.
                let own = node.log.get(&after).filter(|own| own.term != term)?.term;
                let what = format!(
                    "the message of {from} follows entry {after} of term {term}, and its own is of term {own}"
                );
                (what, after)
            }
            _ => (format!("its own is not the one that {from} has"), index),
        };

        let what = format!("{} commits entry {index}, but {what}", node.id);
        let mistake = Mistake::new(record.id, Harm::Entries(index, index), what);
        Some(mistake.shown_by(node.history(compared).chain(arrival.records())))
    }

    /// A leader is the first to commit an entry, without the acknowledgements for that.
    fn commit_without_quorum(&self, leader: &Node, index: Index, record: &Record) -> Option<Mistake> {
        let term = leader.log.get(&index)?.term;
        let is_on_quorum = |index| leader.members.may_be_quorum(holders(leader, index));

        // An entry of an earlier term is committed with the first one of this term.
        let first_of_own_term = leader.log.range(index..).find(|(_, entry)| entry.term == leader.term);
        if first_of_own_term.is_some_and(|(own, _)| is_on_quorum(*own)) {
            return None;
        }
        if !is_on_quorum(index) {
            return self.miscounted_copy(leader, index, record);
        }

        // The entry has enough copies, but a later leader can still overwrite it (figure 8).
        let what = format!(
            "{} commits entry {index} of term {term} by counting its copies, in the later term {}",
            leader.id, leader.term
        );
        let mistake = Mistake::new(record.id, Harm::Entries(index, index), what);
        Some(mistake.shown_by(self.trigger_records(record)).shown_by(leader.role_record))
    }

    /// A leader commits an entry with too few copies. Looks for the copy that it should not have counted.
    fn miscounted_copy(&self, leader: &Node, index: Index, record: &Record) -> Option<Mistake> {
        let id = leader.id;
        let mistake = |what| Mistake::new(record.id, Harm::Entries(index, index), what);
        let holders = holders(leader, index);
        let with_itself: NodeSet = holders.iter().chain([id]).collect();

        // If a node without the entry has set off the commit, its message is suspect. Otherwise the leader's
        // own copy is.
        let trigger = self.trigger(record).filter(|arrival| arrival.is_from_outside(holders));
        if trigger.is_none() && leader.members.may_be_quorum(with_itself) {
            let what = format!("{id} counts its own copy of entry {index} before that is on its disk");
            return Some(mistake(what).shown_by(leader.history(index)));
        }

        // A message that can't be read may be an acknowledgement that the follower sent before its flush.
        if let Some(arrival) = trigger
            && arrival.message.content.is_none()
            && let Some(early) = early_acknowledgement(self.node(arrival.from)?, index, &arrival.message)
        {
            return Some(early.shown_by(arrival.exchange()));
        }

        // The leader has misread a reply, unless it has overlooked one half of a joint configuration.
        if !leader.members.is_half_quorum(with_itself)
            && let Some(reply) = suspect_reply(leader, index, holders, trigger)
            && let Some(what) = misreading(leader, index, &reply)
        {
            let sender = self.node(reply.from)?;
            let elected = if reply.message.term == leader.term { None } else { leader.role_record };
            let evidence = reply.exchange().chain(sender.history(index)).chain(elected);
            return Some(mistake(what).shown_by(evidence));
        }

        let needed = leader.members.no_quorum();
        let what = format!("{id} commits entry {index} by the copies of {with_itself}, {needed}");
        Some(mistake(what).shown_by(leader.members.records()))
    }
}

/// The nodes that have an entry on disk, as far as the leader knows.
fn holders(leader: &Node, index: Index) -> NodeSet {
    let followers = leader.matched.iter().filter(|(_, matched)| *matched >= index);
    let itself = (leader.durable().0 >= index).then_some(leader.id);
    followers.filter_map(|(follower, _)| follower.as_node()).chain(itself).collect()
}

/// The reply that a leader has most likely counted although its sender is not among the `holders`: an
/// acknowledgement from an earlier term, or else the `trigger` of the commit, or else the latest reply.
fn suspect_reply(leader: &Node, index: Index, holders: NodeSet, trigger: Option<Arrival>) -> Option<Arrival> {
    let late = leader.late.values().filter(|(last, reply)| *last >= index && reply.is_from_outside(holders));
    let of_earlier_term = late.map(|(_, reply)| *reply).max_by_key(|reply| reply.delivered);

    let replies = leader.replies.values().filter(|reply| reply.is_from_outside(holders));
    let latest = replies.max_by_key(|reply| reply.delivered).copied();

    of_earlier_term.or(trigger).or(latest)
}

/// Why a reply does not acknowledge the entry that a leader has committed.
fn misreading(leader: &Node, index: Index, reply: &Arrival) -> Option<String> {
    let id = leader.id;
    let from = reply.from;
    let then = reply.message.term;
    Some(match reply.message.content? {
        Content::Refusal(_) => {
            format!("{id} counts a refusal of {from} as an acknowledgement of entry {index}")
        }
        Content::Acknowledgement(_) if then != leader.term => format!(
            "{id} commits entry {index} in term {} by an acknowledgement that {from} gave in term {then}",
            leader.term
        ),
        Content::Acknowledgement(matched) => {
            format!(
                "{id} commits entry {index}, but {from} has acknowledged its log only up to entry {matched}"
            )
        }
        _ => return None,
    })
}
