//! Commits that a node's messages don't justify (sections 5.3 and 5.4.2 of the Raft paper).

use super::node::Node;
use super::replication::early_acknowledgement;
use super::{Arrival, Audit, Commit, Harm, Mistake};
use squall_core::ids::{Index, NodeSet, Term};
use squall_core::replica::{Content, Role};
use squall_core::trace::Record;

impl Audit {
    pub(super) fn committed(
        &mut self,
        slot: usize,
        (index, term, hash): (Index, Term, u64),
        record: &Record,
    ) {
        self.nodes[slot].commit = index;
        let node = &self.nodes[slot];
        let mistake = if !node.log.contains_key(&index) && node.suffix.is_some() {
            node.kept_suffix(record.id).map(|kept| Mistake { harms: Harm::Entries(index, index), ..kept })
        } else if node.role != Role::Leader {
            self.unconfirmed_commit(node, index, record)
        } else if self.commits.contains_key(&index) {
            None
        } else {
            self.commit_without_quorum(node, index, record)
        };
        self.mistakes.extend(mistake);
        let members = node.members.reported;
        self.commits
            .get_or_insert(index, Commit { record: record.id, term, hash, by_term: node.term, members });
    }

    /// A follower commits an entry that is not its leader's.
    fn unconfirmed_commit(&self, node: &Node, index: Index, record: &Record) -> Option<Mistake> {
        let arrival = self.trigger(record).filter(|arrival| arrival.message.altered.is_none())?;
        let (id, from) = (node.id, arrival.from);
        let theirs = self.node(from)?.log.get(&index)?;
        if node.log.get(&index).is_some_and(|own| own.term == theirs.term) {
            return None;
        }
        let (what, compared) = match arrival.message.content {
            Some(Content::Entries { after: (after, _), count, .. })
                if after.0.saturating_add(count) < index.0 =>
            {
                (
                    format!("the message of {from} confirms its log only up to entry {}", after.0 + count),
                    index,
                )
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
        let what = format!("{id} commits entry {index}, but {what}");
        let mistake = Mistake::new(record.id, Harm::Entries(index, index), what);
        Some(mistake.shown_by(node.history(compared).chain(arrival.records())))
    }

    /// A leader is the first to commit an entry, without the acknowledgements for that.
    fn commit_without_quorum(&self, node: &Node, index: Index, record: &Record) -> Option<Mistake> {
        let (id, now, term) = (node.id, node.term, node.log.get(&index)?.term);
        // An entry of an earlier term is committed with the first one of this term.
        let own = node.log.range(index..).find(|(_, entry)| entry.term == now).map(|(index, _)| *index);
        if own.is_some_and(|own| node.members.may_be_quorum(holders(node, own))) {
            return None;
        }
        let mistake = |what| Mistake::new(record.id, Harm::Entries(index, index), what);
        let holders = holders(node, index);
        if node.members.may_be_quorum(holders) {
            let what = format!(
                "{id} commits entry {index} of term {term} by counting its copies, in the later term {now}"
            );
            let trigger = self.trigger(record);
            return Some(
                mistake(what).shown_by(trigger.iter().flat_map(Arrival::records).chain(node.role_record)),
            );
        }
        let with_itself = holders.iter().chain([id]).collect();
        let is_missing = |it: &Arrival| it.from.as_node().is_some_and(|from| !holders.contains(from));
        let trigger = self.trigger(record).filter(is_missing);
        if trigger.is_none() && node.members.may_be_quorum(with_itself) {
            let what = format!("{id} counts its own copy of entry {index} before that is on its disk");
            return Some(mistake(what).shown_by(node.history(index)));
        }
        if let Some(arrival) = trigger.filter(|it| it.message.content.is_none())
            && let Some(early) = early_acknowledgement(self.node(arrival.from)?, index, &arrival.message)
        {
            return Some(early.shown_by(arrival.exchange()));
        }
        let replies = node.replies.values().copied().filter(is_missing);
        let late = node.late.values().filter(|(last, it)| *last >= index && is_missing(it));
        let late = late.map(|(_, reply)| *reply).max_by_key(|reply| reply.delivered);
        let counted = late.or(trigger).or_else(|| replies.max_by_key(|reply| reply.delivered));
        let counted = counted.filter(|_| !node.members.is_half_quorum(with_itself));
        if let Some((reply, what)) = counted.and_then(|reply| Some((reply, misreading(node, index, &reply)?)))
        {
            let sender = self.node(reply.from)?;
            let elected = node.role_record.filter(|_| reply.message.term != now);
            return Some(
                mistake(what).shown_by(reply.exchange().chain(sender.history(index)).chain(elected)),
            );
        }
        let what = format!(
            "{id} commits entry {index} by the copies of {with_itself}, {}",
            node.members.no_quorum()
        );
        Some(mistake(what).shown_by(node.members.records()))
    }
}

/// The nodes that have an entry on disk, as far as the leader knows.
fn holders(leader: &Node, index: Index) -> NodeSet {
    let followers = leader.matched.iter().filter(|(_, matched)| *matched >= index);
    let itself = (leader.durable().0 >= index).then_some(leader.id);
    followers.filter_map(|(follower, _)| follower.as_node()).chain(itself).collect()
}

/// Why a reply does not acknowledge the entry that a leader has committed.
fn misreading(leader: &Node, index: Index, reply: &Arrival) -> Option<String> {
    let (id, from, then) = (leader.id, reply.from, reply.message.term);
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
