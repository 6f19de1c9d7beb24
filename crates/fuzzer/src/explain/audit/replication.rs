//! Mistakes in appending, truncating and acknowledging entries (section 5.3 of the Raft paper).

use super::node::{Entry, Node};
use super::{Arrival, Audit, Harm, Message, Mistake, Request};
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
    /// The event of the last truncation that was a mistake, the mistake's place, and the last entry lost with
    /// its hash.
    needless: Option<(Option<RecordId>, usize, (Index, u64))>,
}

impl Entries {
    /// Makes a node's log end with this entry, as after a boot or a snapshot.
    pub(super) fn adopt(&self, node: &mut Node, last: (Index, u64), record: RecordId, write: WriteId) {
        let (mut index, mut hash) = last;
        node.log.retain(|own, _| *own <= index);
        while !node.holds(index, hash)
            && let Some(&(term, before)) = self.known.get(&(index, hash))
        {
            node.log.insert(index, Entry { term, hash, record, write });
            (index, hash) = (index.previous(), before);
        }
    }
}

impl Audit {
    pub(super) fn appended(&mut self, slot: usize, index: Index, entry: Entry, record: &Record) {
        let trigger = self.trigger(record);
        let node = &mut self.nodes[slot];
        let before = node.log.get(&index.previous()).copied();
        node.log.insert(index, entry);
        node.suffix = None;
        self.entries.known.insert((index, entry.hash), (entry.term, before.map_or(0, |it| it.hash)));
        // Some implementations replace entries by the same ones, in one step.
        if let Some((_, place, _)) =
            self.entries.needless.take_if(|it| it.0 == record.cause && it.2 == (index, entry.hash))
        {
            self.mistakes.remove(place);
        }
        let Some(before) = before else { return };
        let expected = *self.entries.firsts.entry((index, entry.term)).or_insert(before.term);
        if expected != before.term && node.role != Role::Leader {
            let what = format!(
                "{} appends entry {index} after an entry of term {}, but in the leader's log it follows \
                 one of term {expected}",
                node.id, before.term
            );
            let evidence = trigger.iter().flat_map(Arrival::records).chain([before.record]);
            self.mistakes.push(Mistake::new(record.id, Harm::Anything, what).shown_by(evidence));
        }
    }

    pub(super) fn truncated(&mut self, slot: usize, from: Index, record: &Record) {
        let node = &self.nodes[slot];
        if from > node.last().1 {
            self.mistakes.extend(node.kept_suffix(record.id));
        }
        let mistake = self.needless_truncation(node, from, record);
        let node = &mut self.nodes[slot];
        let lost = node.log.split_off(&from);
        node.truncations.extend(lost.keys().map(|index| (*index, record.id)));
        node.members.truncate(from, record.id);
        if let Some((mistake, (index, entry))) = mistake.zip(lost.last_key_value()) {
            self.entries.needless = Some((record.cause, self.mistakes.len(), (*index, entry.hash)));
            self.mistakes.push(mistake);
        }
    }

    fn needless_truncation(&self, node: &Node, from: Index, record: &Record) -> Option<Mistake> {
        let (id, first) = (node.id, node.log.get(&from)?);
        let is_leaders = || self.leader(node.term).is_some_and(|leader| leader.holds(from, first.hash));
        let why = match node.role {
            Role::Leader => "it leads",
            _ if first.term == node.term || is_leaders() => "they don't conflict with the leader's",
            _ => return None,
        };
        let what = format!("{id} drops the entries of its log from {from} on, although {why}");
        let trigger = self.trigger(record);
        let compaction = node.compaction.filter(|(base, ..)| {
            let content = trigger.and_then(|it| it.message.content);
            matches!(content, Some(Content::Entries { after, .. }) if after.0 < *base)
        });
        let mistake = Mistake::new(record.id, Harm::Entries(from, node.last().1), what)
            .shown_by(trigger.iter().flat_map(Arrival::records))
            .shown_by(node.role_record.filter(|_| node.role == Role::Leader))
            .shown_by(compaction.map(|(.., record)| record));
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

    fn false_acknowledgement(&self, node: &Node, index: Index, message: &Message) -> Option<Mistake> {
        let id = node.id;
        let Some(own) = node.log.get(&index) else {
            let asked = message.request.map(|request| request.delivered);
            // The reply was right when it was made. The mistake is the truncation since.
            if node.truncations.get(&index).is_some_and(|truncation| Some(*truncation) > asked) {
                return None;
            }
            let last = node.last().1;
            let what = format!("{id} acknowledges entry {index}, but its log ends at entry {last}");
            let harms = Harm::Entries(last.next(), index);
            let mistake = Mistake::new(message.sent, harms, what).shown_by(node.history(index));
            return Some(node.kept_suffix(message.sent).map_or(mistake, |kept| Mistake { harms, ..kept }));
        };
        // A follower may take for granted that the leader has what is committed.
        let leader = self.leader(message.term).filter(|_| index > node.commit)?;
        // A leader that truncates its own log has made the mistake.
        if leader.truncations.get(&index).copied() > leader.role_record {
            return None;
        }
        let what = match leader.log.get(&index) {
            Some(theirs) if theirs.term == own.term => return None,
            Some(theirs) => format!("the leader's is of term {}", theirs.term),
            None => format!("the leader's log ends at entry {}", leader.last().1),
        };
        let what = format!("{id} acknowledges entry {index}, but its own is of term {} and {what}", own.term);
        let agreed = node.log.range(..index).rfind(|(index, entry)| leader.holds(*index, entry.hash));
        let harms = Harm::Entries(agreed.map_or(Index::ZERO, |(index, _)| *index).next(), index);
        let theirs = leader.log.get(&index).map(|entry| entry.record);
        Some(Mistake::new(message.sent, harms, what).shown_by(theirs.into_iter().chain([own.record])))
    }
}

/// An acknowledgement of an entry that is written but not flushed.
pub(super) fn early_acknowledgement(node: &Node, index: Index, message: &Message) -> Option<Mistake> {
    let entry =
        node.log.get(&index).filter(|entry| message.durable.0 < index && entry.record < message.sent)?;
    let replaced = if node.truncations.get(&index).is_some() {
        ". The entry replaces one that it has truncated"
    } else {
        ""
    };
    let (id, write) = (node.id, entry.write);
    let what =
        format!("{id} acknowledges entry {index} before write {write} has put it on its disk{replaced}");
    let harms = Harm::Entries(message.durable.0.next(), index);
    Some(Mistake::new(message.sent, harms, what).shown_by(node.history(index)))
}
