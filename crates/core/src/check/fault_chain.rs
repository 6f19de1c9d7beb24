//! The shortest chain of records from a fault to a given record.
//!
//! Causes alone seldom lead to a fault: a node that lost its vote in a crash answers a request that no fault
//! caused. So some records have another link, to an earlier record that they build upon.

mod silences;
#[cfg(test)]
mod tests;

use crate::collections::{IdMap, SortedMap, SortedSet};
use crate::ids::{Address, Index, NodeId, OperationId, RecordId, Term};
use crate::replica::{Members, Role};
use crate::trace::{ActionKind, Body, Observer, Outcome, Record};
use crate::view::{EntryId, HashedLogs, Process};
use silences::Silences;
use std::collections::{BTreeMap, VecDeque};
use std::mem::{Discriminant, discriminant};

/// Observes the records up to a given one, and the links between them.
#[derive(Clone, Debug)]
pub struct Trail {
    target: RecordId,
    /// Every record, in order.
    seen: Vec<Seen>,
    /// Links besides causes: a record, and an earlier one that it builds upon. Ordered by the first.
    links: Vec<(RecordId, RecordId)>,
    /// Effects of faults on nodes, in order.
    hits: Vec<(Address, RecordId)>,
    /// The reasons for failed calls, which count only if a check [rests on](Self::rest_on) them.
    silences: Silences,
    /// The record that the target contradicts, if any.
    rival: Option<RecordId>,
    past: Past,
    processes: IdMap<Address, Process>,
    logs: HashedLogs,
}

#[derive(Clone, Copy, Debug)]
struct Seen {
    cause: Option<RecordId>,
    node: Address,
    mark: Mark,
    is_delivery: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Mark {
    Fault,
    /// A timer, a request or a start, which needs no explanation.
    Origin,
    Other,
}

/// The latest records that later ones may build upon.
#[derive(Clone, Debug, Default)]
struct Past {
    faults: IdMap<RecordId, ActionKind>,
    /// Faults that affect single messages, by link and kind.
    link_faults: IdMap<(Address, Address, ActionKind), RecordId>,
    /// Messages (by their `Sent`) that were corrupted, misdirected, duplicated or replayed.
    altered: IdMap<RecordId, RecordId>,
    /// The last loss of memory or data of a node.
    lost: IdMap<Address, RecordId>,
    /// The last damage to a node's disk.
    disks: IdMap<Address, RecordId>,
    /// The last boot of a node that had lost something.
    booted: IdMap<Address, RecordId>,
    /// The record that isolated each node: a cut link, a pause or a crash.
    isolated: IdMap<Address, RecordId>,
    /// The last leader that each node has known, in whatever term.
    leaders: IdMap<Address, NodeId>,
    /// The record that last appended an entry at each index of a node's log.
    appended: IdMap<(Address, Index), RecordId>,
    /// The record that removed an entry from a log.
    dropped: IdMap<EntryId, RecordId>,
    granted: IdMap<(Address, Term), Vec<RecordId>>,
    /// The beginning of each operation, and its key.
    invoked: IdMap<OperationId, (RecordId, u32)>,
    /// The answers for each key: the entry that had written the previous value, and whether the operation
    /// wrote.
    returned: IdMap<u32, Vec<(RecordId, Index, bool)>>,
    firsts: Firsts,
}

/// First occurrence of each event that must be unique.
#[derive(Clone, Debug, Default)]
struct Firsts {
    leaders: IdMap<Term, (RecordId, Address)>,
    votes: IdMap<(Address, Term), (RecordId, Address)>,
    entries: IdMap<(Index, Term), (RecordId, u64)>,
    committed: SortedMap<Index, Commit>,
    /// The fate of the command of each entry, as the kind of its record.
    fates: IdMap<Index, (RecordId, Discriminant<Body>)>,
    /// The entry at which each operation took effect.
    effects: IdMap<OperationId, (RecordId, Index)>,
}

/// The first commit of an entry.
#[derive(Clone, Copy, Debug)]
struct Commit {
    record: RecordId,
    hash: u64,
    /// The term of the node that committed it, which may be later than the entry's.
    by_term: Term,
}

/// The shortest chain from a fault to a record.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Chain {
    /// The records in order. The last one is the target.
    pub records: Vec<RecordId>,
    /// For records whose cause is not in the chain: the earlier record in the chain that they build upon.
    pub built_upon: BTreeMap<RecordId, RecordId>,
    /// The fault, if one was involved. It may lead to the record that the target contradicts.
    pub fault: Option<RecordId>,
    /// Whether records connect the fault with the target or with the record that it contradicts. If not, it
    /// is only the last fault that hit one of the nodes.
    pub linked: bool,
}

impl Trail {
    /// Prepares the chain to this record.
    pub fn of(record: RecordId) -> Self {
        Self {
            target: record,
            seen: Vec::new(),
            links: Vec::new(),
            hits: Vec::new(),
            silences: Silences::default(),
            rival: None,
            past: Past::default(),
            processes: IdMap::default(),
            logs: HashedLogs::default(),
        }
    }

    /// What records build upon beside their causes: pairs of a record and an earlier one, ordered by the
    /// first.
    pub fn links(&self) -> &[(RecordId, RecordId)] {
        &self.links
    }

    /// Lets the target build upon these records, which have produced the state of its check. The chain can
    /// then lead to the fault that made one of those calls fail.
    pub fn rest_on(&mut self, evidence: &[RecordId]) {
        let mut earlier = evidence.iter().filter(|record| **record < self.target);
        if let Some((failure, reason)) =
            earlier.find_map(|record| Some((*record, self.silences.reason_for(*record)?)))
        {
            for link in [(failure, reason), (self.target, failure)] {
                let place = self.links.partition_point(|(later, _)| *later < link.0);
                self.links.insert(place, link);
            }
        }
    }

    /// The chain; `None` if the run ended before the record.
    pub fn chain(&self) -> Option<Chain> {
        if !self.is_done() {
            return None;
        }
        let fault = |id: RecordId| self.mark(id) == Mark::Fault;
        let origin = |id: RecordId| self.mark(id) != Mark::Other;
        let direct = self.nearest(self.target, &fault);
        let mut begin = direct.as_ref().and_then(|way| way.first().copied());
        let way = direct.or_else(|| self.nearest(self.target, &|id| id != self.target && origin(id)));
        let mut ways = vec![way.unwrap_or_else(|| vec![self.target])];
        if let Some(rival) = self.rival {
            let of_fault = if begin.is_none() { self.nearest(rival, &fault) } else { None };
            begin = begin.or(of_fault.as_ref().and_then(|way| way.first().copied()));
            let meets = |id| ways[0].contains(&id) || origin(id);
            ways.push(of_fault.or_else(|| self.nearest(rival, &meets)).unwrap_or_else(|| vec![rival]));
        }
        let mut records: SortedSet<RecordId> = ways.iter().flatten().copied().collect();
        // A shorter way may bypass the message that the node acted upon, which often is the decisive one.
        let cause = |id: &RecordId| self.seen(*id)?.cause;
        for end in [self.target].into_iter().chain(self.rival) {
            let delivery = cause(&end).filter(|event| self.seen(*event).is_some_and(|seen| seen.is_delivery));
            records.extend(std::iter::successors(delivery, cause).take(2));
        }
        let linked = begin.is_some();
        if !linked {
            let nodes: SortedSet<Address> =
                records.iter().filter_map(|id| Some(self.seen(*id)?.node)).collect();
            if let Some((_, hit)) = self.hits.iter().rev().find(|(node, _)| nodes.contains(node)) {
                records.insert(*hit);
                let cause = self.seen(*hit).and_then(|seen| seen.cause);
                records.extend(cause);
                begin = [Some(*hit), cause].into_iter().flatten().find(|id| fault(*id));
            }
        }
        let steps = ways.iter().flat_map(|way| way.windows(2).map(|step| (step[1], step[0])));
        let is_hidden = |id: RecordId| {
            self.seen(id).is_none_or(|seen| !seen.cause.is_some_and(|it| records.contains(&it)))
        };
        let mut built_upon = BTreeMap::new();
        built_upon.extend(steps.filter(|(later, _)| is_hidden(*later)));
        Some(Chain { records: records.into_vec(), built_upon, fault: begin, linked })
    }

    fn seen(&self, id: RecordId) -> Option<&Seen> {
        self.seen.get(usize::try_from(id.0.get() - 1).ok()?)
    }

    fn mark(&self, id: RecordId) -> Mark {
        self.seen(id).map_or(Mark::Other, |seen| seen.mark)
    }

    /// The earlier records that a record builds upon, and last its cause.
    fn predecessors(&self, id: RecordId) -> impl Iterator<Item = RecordId> + '_ {
        let from = self.links.partition_point(|(later, _)| *later < id);
        let links = self.links[from..].iter().take_while(move |(later, _)| *later == id);
        links.map(|(_, earlier)| *earlier).chain(self.seen(id).and_then(|seen| seen.cause))
    }

    /// The shortest chain from a wanted record to `from`, by breadth-first search.
    fn nearest(&self, from: RecordId, wanted: &dyn Fn(RecordId) -> bool) -> Option<Vec<RecordId>> {
        let mut next: IdMap<RecordId, RecordId> = IdMap::default();
        let mut queue = VecDeque::from([from]);
        while let Some(id) = queue.pop_front() {
            if wanted(id) {
                let way = std::iter::successors(Some(id), |id| next.get(id).copied());
                return Some(way.collect());
            }
            for earlier in self.predecessors(id) {
                // `from` itself can't come up again: links lead to earlier records only.
                if let std::collections::hash_map::Entry::Vacant(place) = next.entry(earlier) {
                    place.insert(id);
                    queue.push_back(earlier);
                }
            }
        }
        None
    }

    fn link(&mut self, record: &Record, earlier: Option<RecordId>) {
        if let Some(earlier) = earlier.filter(|earlier| *earlier < record.id) {
            self.links.push((record.id, earlier));
        }
    }

    /// Notes an effect of a fault on a link or node.
    fn note_effect_of_fault(&mut self, record: &Record) {
        let Some(action) = record.cause.and_then(|cause| self.past.faults.get(&cause)).copied() else {
            return;
        };
        let ends = record.link().map(|(_, to)| to).into_iter().chain([record.node]);
        match record.body {
            Body::Cut { .. } | Body::Clogged { .. } | Body::Paused => {
                for end in ends {
                    self.hits.push((end, record.id));
                    self.past.isolated.insert(end, record.id);
                }
            }
            Body::Afflicted { to } => {
                ends.for_each(|end| self.hits.push((end, record.id)));
                self.past.link_faults.insert((record.node, to, action), record.id);
            }
            _ => self.hits.push((record.node, record.id)),
        }
    }

    fn note_fault(&mut self, record: &Record) {
        match record.body {
            Body::FaultStarted { action, nodes, .. } => {
                self.past.faults.insert(record.id, action);
                for node in nodes.iter() {
                    self.hits.push((node.into(), record.id));
                    if action == ActionKind::LoseFlush {
                        self.past.disks.insert(node.into(), record.id);
                    }
                }
            }
            Body::FaultEnded { action: ActionKind::LoseFlush, nodes, .. } => {
                for node in nodes.iter() {
                    self.past.disks.remove(&node.into());
                }
            }
            _ => {}
        }
    }

    /// Links an altered message to the fault that affects its link.
    fn note_alteration(&mut self, record: &Record, action: ActionKind) {
        let of_link = record.link().and_then(|(from, to)| self.past.link_faults.get(&(from, to, action)));
        self.link(record, of_link.copied());
        if let Some(sent) = record.cause {
            self.past.altered.insert(sent, record.id);
        }
    }

    /// Notes that a node has lost memory or data, and links that to the last damage to its disk.
    fn note_loss(&mut self, record: &Record) {
        let node = record.node;
        self.link(record, self.past.disks.get(&node).copied());
        self.past.lost.insert(node, record.id);
        self.past.booted.remove(&node);
        if matches!(record.body, Body::Crashed) {
            self.past.isolated.insert(node, record.id);
        } else {
            self.past.disks.insert(node, record.id);
        }
    }

    /// Links a step of a node to its boot after its last loss.
    fn link_to_boot(&mut self, record: &Record) {
        self.link(record, self.past.booted.get(&record.node).copied());
    }

    /// Links an expired timer to what isolated the node's leader, or the node itself.
    fn link_timer(&mut self, record: &Record) {
        // The first leader campaigns after a nanosecond, whatever faults there are.
        if record.time.nanos() == 1 {
            return;
        }
        let leader = self.past.leaders.get(&record.node).map(|leader| Address::from(*leader));
        let gone = leader.and_then(|leader| self.past.isolated.get(&leader)).copied();
        self.link(record, gone.or_else(|| self.past.isolated.get(&record.node).copied()));
    }

    /// The first commit of an earlier term whose entry this new leader lacks.
    fn missing_commit(&self, node: NodeId, term: Term) -> Option<RecordId> {
        let ends = self.logs.ends(node);
        let log: IdMap<Index, u64> = self.logs.back_from(ends.log).map(|(at, it)| (at, it.hash)).collect();
        let missing = self.past.firsts.committed.iter().find(|(index, commit)| {
            commit.by_term < term && *index > ends.snapshot.index && log.get(index) != Some(&commit.hash)
        });
        missing.map(|(_, commit)| commit.record)
    }

    /// Notes the fate of a command, or an answer to a client. Returns the record that it contradicts, if any.
    fn note_command(&mut self, record: &Record) -> Option<RecordId> {
        let firsts = &mut self.past.firsts;
        let index = match record.body {
            Body::Executed { index, operation, .. } => {
                let effect = operation.map(|it| *firsts.effects.entry(it).or_insert((record.id, index)));
                if let Some((first, elsewhere)) = effect
                    && elsewhere != index
                {
                    self.link_to_entry(record, index);
                    return Some(first);
                }
                index
            }
            Body::Repeated { index, .. } | Body::Disowned { index, .. } => index,
            Body::Acknowledged { index, .. } if record.id == self.target => {
                self.link_to_entry(record, index);
                let hash = self.logs.entry_at(record.node.as_node()?, index)?.hash;
                return self.past.dropped.get(&EntryId { index, hash }).copied();
            }
            Body::Invoked { operation, request } => {
                self.past.invoked.insert(operation, (record.id, request.key()));
                return None;
            }
            Body::Returned { operation, outcome: Outcome::Done { previous_index, written, .. } } => {
                let found = firsts.committed.get(&previous_index).map(|commit| commit.record);
                self.link(record, found.filter(|_| record.id == self.target));
                let invoked = *self.past.invoked.get(&operation)?;
                let missed = self.missed(invoked, previous_index);
                self.past.returned.entry(invoked.1).or_default().push((record.id, previous_index, written));
                return missed.filter(|_| record.id == self.target);
            }
            _ => return None,
        };
        let fate = discriminant(&record.body);
        let (first, known) = *firsts.fates.entry(index).or_insert((record.id, fate));
        self.link_to_entry(record, index);
        (known != fate).then_some(first)
    }

    /// The first answer before this operation began that shows a later write of the key than the one found: a
    /// stale read.
    fn missed(&self, (invoked, key): (RecordId, u32), found: Index) -> Option<RecordId> {
        let earlier = self.past.returned.get(&key)?.iter().take_while(|(returned, ..)| *returned < invoked);
        let later =
            |(_, before, written): &&(RecordId, Index, bool)| *before > found || *written && *before >= found;
        earlier.into_iter().find(later).map(|(returned, ..)| *returned)
    }

    /// Links the target to the record that appended this entry to the node's log.
    fn link_to_entry(&mut self, record: &Record, index: Index) {
        if record.id == self.target {
            self.link(record, self.appended(record.node, index));
        }
    }

    /// The record that appended the entry that a node has at this index.
    fn appended(&self, node: Address, index: Index) -> Option<RecordId> {
        let is_held = index <= self.logs.ends(node.as_node()?).log.index;
        self.past.appended.get(&(node, index)).copied().filter(|_| is_held)
    }

    /// Notes what a replica did, links it to entries and votes, and finds what the target contradicts.
    fn note_replica(&mut self, record: &Record) {
        let (node, past) = (record.node, &mut self.past);
        if let Body::Booted { .. } | Body::RoleChanged { .. } = record.body {
            self.processes.entry(node).or_insert(Process::new(Members::default())).follow(record.body);
        }
        let rival = match record.body {
            Body::Appended { index, term, hash, .. } | Body::Preloaded { index, term, hash } => {
                past.appended.insert((node, index), record.id);
                let first = *past.firsts.entries.entry((index, term)).or_insert((record.id, hash));
                (first.1 != hash).then_some(first.0)
            }
            Body::Committed { index, hash, .. } | Body::Applied { index, hash, .. } => {
                let by_term = self.processes.get(&node).map_or(Term::ZERO, |process| process.term);
                let now = Commit { record: record.id, hash, by_term };
                let first = *past.firsts.committed.get_or_insert(index, now);
                if first.hash == hash {
                    // One that nothing contradicts may be missing where it had been.
                    past.dropped.get(&EntryId { index, hash }).copied()
                } else {
                    self.link(record, self.appended(node, index));
                    Some(first.record)
                }
            }
            Body::Truncated { from, .. } => {
                let log = node.as_node().map(|node| self.logs.ends(node).log).unwrap_or_default();
                for (index, entry) in self.logs.back_from(log).take_while(|(index, _)| *index >= from) {
                    past.dropped.insert(EntryId { index, hash: entry.hash }, record.id);
                }
                None
            }
            Body::Booted { term, vote, .. } => {
                let voted = past.firsts.votes.get(&(node, term)).copied();
                voted.filter(|(_, to)| vote.map(Address::from) != Some(*to)).map(|(sent, _)| sent)
            }
            Body::Sent { to, term, grants_vote: true, .. } => {
                past.granted.entry((to, term)).or_default().push(record.id);
                let first = *past.firsts.votes.entry((node, term)).or_insert((record.id, to));
                (first.1 != to).then_some(first.0)
            }
            Body::RoleChanged { role: Role::Leader, term, .. } => {
                let first = *past.firsts.leaders.entry(term).or_insert((record.id, node));
                for vote in past.granted.get(&(node, term)).cloned().unwrap_or_default() {
                    self.link(record, Some(vote));
                }
                if first.1 != node {
                    Some(first.0)
                } else if record.id == self.target {
                    node.as_node().and_then(|node| self.missing_commit(node, term))
                } else {
                    None
                }
            }
            Body::RoleChanged { leader, .. } => {
                past.leaders.extend(leader.map(|leader| (node, leader)));
                None
            }
            _ => self.note_command(record),
        };
        if record.id == self.target {
            self.rival = rival;
        }
    }
}

impl Observer for Trail {
    fn observe(&mut self, record: &Record) {
        if record.id > self.target {
            return;
        }
        let mark = match record.body {
            Body::FaultStarted { .. } => Mark::Fault,
            Body::Woke | Body::Invoked { .. } | Body::Proposed { .. } => Mark::Origin,
            _ if record.cause.is_none() => Mark::Origin,
            _ => Mark::Other,
        };
        let is_delivery = matches!(record.body, Body::Delivered { .. });
        self.seen.push(Seen { cause: record.cause, node: record.node, mark, is_delivery });
        self.silences.follow(record);
        self.note_fault(record);
        self.note_effect_of_fault(record);
        match record.body {
            Body::Corrupted { .. } => self.note_alteration(record, ActionKind::Corrupt),
            Body::Misdirected { .. } => self.note_alteration(record, ActionKind::Misdirect),
            Body::Replayed { .. } => self.note_alteration(record, ActionKind::Replay),
            Body::Duplicated { .. } => self.note_alteration(record, ActionKind::Duplicate),
            Body::Delivered { .. } => {
                self.link(record, record.cause.and_then(|sent| self.past.altered.get(&sent)).copied());
                self.link_to_boot(record);
            }
            Body::Woke => {
                self.link_to_boot(record);
                self.link_timer(record);
            }
            Body::Flushed { .. } => self.link_to_boot(record),
            Body::Crashed
            | Body::Wiped
            | Body::DiskReplaced { .. }
            | Body::Rotted { .. }
            | Body::Stopped { .. } => self.note_loss(record),
            Body::Booted { .. } => {
                if let Some(lost) = self.past.lost.get(&record.node).copied() {
                    self.link(record, Some(lost));
                    self.past.booted.insert(record.node, record.id);
                }
                self.note_replica(record);
            }
            _ => self.note_replica(record),
        }
        self.logs.follow(record);
    }

    fn is_done(&self) -> bool {
        self.seen.len() as u64 >= self.target.0.get()
    }
}
