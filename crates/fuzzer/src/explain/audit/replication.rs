//! Mistakes in appending, truncating and acknowledging entries (section 5.3 of the Raft paper).

use super::node::{Entry, Node};
use super::{Audit, Harm, Message, Mistake, Request};
use squall_core::collections::IdMap;
use squall_core::ids::{Index, RecordId, Term, WriteId};
use squall_core::replica::{Content, Role};
use squall_core::trace::Record;

/// Every entry that any log has held.
#[derive(Debug, Default)]
pub(super) struct Entries {
    /// By index and chained hash: the term, and the hash before it.
    known: IdMap<(Index, u64), (Term, u64)>,
    /// By index and term: the term before it in the log that had it first.
    firsts: IdMap<(Index, Term), Term>,
    /// The last truncation that was a mistake.
    needless: Option<NeedlessTruncation>,
}

/// A truncation whose mistake is withdrawn if the same step appends the lost entries again.
#[derive(Debug)]
struct NeedlessTruncation {
    /// The event that began the step.
    cause: Option<RecordId>,
    /// The place of the mistake among those of the audit.
    place: usize,
    /// The index and chained hash of the last entry that was lost.
    last_lost: (Index, u64),
}

impl Entries {
    /// Makes a node's log end with this entry, as after a boot or a snapshot.
    pub(super) fn adopt(
        &self,
        node: &mut Node,
        mut index: Index,
        mut hash: u64,
        record: RecordId,
        write: WriteId,
    ) {
        node.log.retain(|own, _| *own <= index);

        // Follow the chain of hashes backwards until it meets the node's log.
        while !node.holds(index, hash)
            && let Some(&(term, before)) = self.known.get(&(index, hash))
        {
            node.log.insert(index, Entry { term, hash, record, write });
            index = index.previous();
            hash = before;
        }
    }
}

impl Audit {
    /// A node appends an entry, or starts the run with it.
    pub(super) fn appended(&mut self, slot: usize, index: Index, entry: Entry, record: &Record) {
        let node = &mut self.nodes[slot];
        let before = node.log.get(&index.previous()).copied();
        node.log.insert(index, entry);
        node.suffix = None;
        let hash_before = before.map_or(0, |before| before.hash);
        self.entries.known.insert((index, entry.hash), (entry.term, hash_before));

        // Some implementations replace entries by the same ones, in one step.
        if let Some(truncation) = &self.entries.needless
            && truncation.cause == record.cause
            && truncation.last_lost == (index, entry.hash)
        {
            self.mistakes.remove(truncation.place);
            self.entries.needless = None;
        }

        // By Log Matching, an entry follows the same entry in every log.
        let Some(before) = before else { return };
        let expected = *self.entries.firsts.entry((index, entry.term)).or_insert(before.term);
        if expected != before.term && node.role != Role::Leader {
            let what = format!(
                "{} appends entry {index} after an entry of term {}, but in the leader's log it follows \
                 one of term {expected}",
                node.id, before.term
            );
            let evidence = self.trigger_records(record).chain([before.record]);
            self.mistakes.push(Mistake::new(record.id, Harm::Anything, what).shown_by(evidence));
        }
    }

    /// A node drops the entries from index `from` on.
    pub(super) fn truncated(&mut self, slot: usize, from: Index, record: &Record) {
        // A cut beyond the end of the log shows entries that the node should no longer have.
        let node = &self.nodes[slot];
        if from > node.last_index() {
            self.mistakes.extend(node.kept_suffix(record.id));
        }
        let mistake = self.needless_truncation(node, from, record);

        let node = &mut self.nodes[slot];
        let lost = node.log.split_off(&from);
        node.truncations.extend(lost.keys().map(|index| (*index, record.id)));
        node.members.truncate(from, record.id);

        if let Some(mistake) = mistake
            && let Some((index, entry)) = lost.last_key_value()
        {
            self.entries.needless = Some(NeedlessTruncation {
                cause: record.cause,
                place: self.mistakes.len(),
                last_lost: (*index, entry.hash),
            });
            self.mistakes.push(mistake);
        }
    }

    /// Only a follower may drop entries, and only if they conflict with its leader's.
    fn needless_truncation(&self, node: &Node, from: Index, record: &Record) -> Option<Mistake> {
        let first = node.log.get(&from)?;
        let leads = node.role == Role::Leader;
        let leader_has_it = self.leader(node.term).is_some_and(|leader| leader.holds(from, first.hash));
        let why = if leads {
            "it leads"
        } else if first.term == node.term || leader_has_it {
            "they don't conflict with the leader's"
        } else {
            return None;
        };

        let what = format!("{} drops the entries of its log from {from} on, although {why}", node.id);
        let mut mistake = Mistake::new(record.id, Harm::Entries(from, node.last_index()), what);
        mistake.evidence.extend(self.trigger_records(record));
        if leads {
            mistake.evidence.extend(node.role_record);
        }

        // The node may have seen a conflict because the message begins in the compacted part of its log.
        if let Some(compaction) = node.compaction
            && let Some(arrival) = self.trigger(record)
            && let Some(Content::Entries { after: (after, _), .. }) = arrival.message.content
            && after < compaction.index
        {
            mistake.evidence.push(compaction.record);
        }
        Some(mistake.shown_by([first.record]))
    }

    /// A follower acknowledges the leader's log up to `index`.
    pub(super) fn acknowledged(&mut self, slot: usize, index: Index, message: &Message) {
        let node = &mut self.nodes[slot];
        node.promised = node.promised.max(message.term);

        // The message may have waited for the disk while a later leader changed the log.
        let is_late = node.term != message.term;
        if index == Index::ZERO || is_late || message.request.is_some_and(|request| request.is_altered) {
            return;
        }

        let node = &self.nodes[slot];
        let mistake = self.false_acknowledgement(node, index, message);
        let mistake = mistake.or_else(|| early_acknowledgement(node, index, message));
        let request = message.request.into_iter().flat_map(Request::records);
        self.mistakes.extend(mistake.map(|mistake| mistake.shown_by(request)));
    }

    /// An acknowledgement of an entry that the follower lacks, or that is not the leader's.
    fn false_acknowledgement(&self, node: &Node, index: Index, message: &Message) -> Option<Mistake> {
        let Some(own) = node.log.get(&index) else {
            return acknowledgement_beyond_log(node, index, message);
        };

        // A follower may take for granted that the leader has what is committed.
        if index <= node.commit {
            return None;
        }

        // A leader that truncates its own log has made the mistake.
        let leader = self.leader(message.term)?;
        if leader.has_truncated_since(index, leader.role_record) {
            return None;
        }

        let id = node.id;
        let theirs = leader.log.get(&index);
        let what = match theirs {
            Some(theirs) if theirs.term == own.term => return None,
            Some(theirs) => format!("the leader's is of term {}", theirs.term),
            None => format!("the leader's log ends at entry {}", leader.last_index()),
        };
        let what = format!("{id} acknowledges entry {index}, but its own is of term {} and {what}", own.term);

        // The leader miscounts every entry after the last one on which the two logs agree.
        let agreed = node.log.range(..index).rfind(|(index, entry)| leader.holds(*index, entry.hash));
        let last_agreed = agreed.map_or(Index::ZERO, |(index, _)| *index);
        let mistake = Mistake::new(message.sent, Harm::Entries(last_agreed.next(), index), what);
        Some(mistake.shown_by(theirs.map(|entry| entry.record)).shown_by([own.record]))
    }
}

/// An acknowledgement of an entry that is not in the follower's log.
fn acknowledgement_beyond_log(node: &Node, index: Index, message: &Message) -> Option<Mistake> {
    // The reply was right when it was made. The mistake is the truncation since.
    let asked = message.request.map(|request| request.delivered);
    if node.has_truncated_since(index, asked) {
        return None;
    }

    // After a conflicting snapshot, the reply shows that the node has kept entries which had to go.
    let last = node.last_index();
    let harms = Harm::Entries(last.next(), index);
    if let Some(kept) = node.kept_suffix(message.sent) {
        return Some(kept.harming(harms));
    }

    let what = format!("{} acknowledges entry {index}, but its log ends at entry {last}", node.id);
    Some(Mistake::new(message.sent, harms, what).shown_by(node.history(index)))
}

/// An acknowledgement of an entry that is written but not flushed.
pub(super) fn early_acknowledgement(node: &Node, index: Index, message: &Message) -> Option<Mistake> {
    let entry = node.log.get(&index)?;
    let (last_durable, _) = message.durable;
    let was_written = entry.record < message.sent;
    if !was_written || index <= last_durable {
        return None;
    }

    let mut what =
        format!("{} acknowledges entry {index} before write {} has put it on its disk", node.id, entry.write);
    if node.truncations.get(&index).is_some() {
        what += ". The entry replaces one that it has truncated";
    }
    let harms = Harm::Entries(last_durable.next(), index);
    Some(Mistake::new(message.sent, harms, what).shown_by(node.history(index)))
}
