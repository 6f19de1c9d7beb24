//! Members: a node goes by the members that its log and its snapshot name, and a snapshot names those as of
//! its last entry.
//!
//! A node is judged after each truncation, snapshot, start, entry with members and report of members. The
//! judgement waits until a step begins while its disk is idle, because some implementations change their
//! members only after the write. Where members count once they are applied, a node may go by any from the
//! last applied ones on.

use super::cluster::{Node, Stored};
use super::finding::{Findings, Property};
use super::members::{NamedMembers, gather};
use crate::collections::SortedMap;
use crate::ids::{Index, NodeSet, Term};
use crate::replica::Members;
use crate::trace::{Body, MembersPart, Record};

/// The members in the bytes of entries, and those that nodes report.
#[derive(Clone, Debug)]
pub(super) struct WrittenMembers {
    /// The members that each node starts with.
    pub(super) initial: Vec<Members>,
    /// The members of each entry that names any, and whether it is committed.
    entries: SortedMap<(Index, Term), (Members, bool)>,
    parts: Members,
    /// The members of the snapshot that is recorded next.
    in_snapshot: Option<Members>,
    /// What each node has last reported since it started.
    reported: Vec<Members>,
    /// All nodes that were voters at first, or that any entry or node has named as voters.
    pub(super) ever_voters: NodeSet,
}

/// The members that an entry names, and those that the log names before it.
pub(super) struct Succession {
    pub(super) old: Members,
    pub(super) new: Members,
    pub(super) is_old_committed: bool,
}

impl WrittenMembers {
    pub(super) fn new(nodes: u32, initial: Members) -> Self {
        let reported = vec![initial; nodes as usize];
        Self {
            initial: reported.clone(),
            entries: SortedMap::new(),
            parts: Members::default(),
            in_snapshot: None,
            reported,
            ever_voters: initial.voters,
        }
    }

    /// Takes a record after which the node may have other members.
    #[cold]
    pub(super) fn take(&mut self, node: &mut Node, record: &Record, findings: &mut Findings) {
        if let Body::Membership { part, nodes, .. } | Body::MembersWritten { part, nodes, .. } = record.body
            && part == MembersPart::Voters
        {
            self.ever_voters = self.ever_voters.union(nodes);
        }
        match record.body {
            Body::Booted { .. } => self.reported[node.id.slot()] = self.initial[node.id.slot()],
            Body::Membership { part, nodes, .. } => {
                if let Some(members) = gather(&mut self.parts, part, nodes) {
                    self.reported[node.id.slot()] = members;
                }
            }
            Body::MembersWritten { part, index, nodes, in_snapshot } => {
                let members = gather(&mut self.parts, part, nodes);
                if in_snapshot {
                    self.in_snapshot = members;
                } else if let (Some(members), Some(term)) = (members, node.memory.log.term_at(index)) {
                    self.entries.get_or_insert((index, term), (members, false));
                }
            }
            Body::SnapshotWritten { index, .. } => {
                self.check_snapshot(self.initial[node.id.slot()], index, record, findings)
            }
            _ => {}
        }
        node.has_unchecked_members = !self.entries.is_empty() && !node.disk.blank;
    }

    /// An entry is committed for the first time.
    #[inline]
    pub(super) fn committed(&mut self, index: Index, term: Term) {
        if !self.entries.is_empty()
            && let Some((_, is_committed)) = self.entries.get_mut(&(index, term))
        {
            *is_committed = true;
        }
    }

    /// The members that committed entries before `index` name, as far as this node has yet to apply them.
    pub(super) fn unapplied(&self, node: &Node, index: Index) -> impl Iterator<Item = (Index, Members)> {
        let before = self.entries.range(..(index, Term::ZERO));
        before
            .filter(|(entry, named)| named.1 && entry.0 > node.applied)
            .map(|(entry, named)| (entry.0, named.0))
    }

    /// The members that the entries of a node's log name after this index and after its snapshot, in order.
    pub(super) fn in_log_after(&self, node: &Node, index: Index) -> impl Iterator<Item = (Index, Members)> {
        let after = self.entries.range((index.max(node.memory.snapshot).next(), Term::ZERO)..);
        after
            .filter(|((index, term), _)| node.memory.log.term_at(*index) == Some(*term))
            .map(|(entry, named)| (entry.0, named.0))
    }

    /// How the entry at this index changes the members, if this node leads and has appended it in its term.
    pub(super) fn succession(&self, node: &Node, index: Index) -> Option<Succession> {
        let term = node.memory.log.term_at(index).filter(|term| node.leads(*term))?;
        let (new, _) = *self.entries.get(&(index, term))?;

        let earlier = self.held_by(node).find(|((earlier, _), _)| *earlier < index);
        let (old, is_old_committed) =
            earlier.map_or((self.initial[node.id.slot()], true), |(_, named)| *named);
        Some(Succession { old, new, is_old_committed })
    }

    /// The entries with members that a node has in its log or its snapshot, the latest first.
    fn held_by(&self, node: &Node) -> impl Iterator<Item = &((Index, Term), (Members, bool))> {
        let Stored { log, snapshot } = &node.memory;
        self.entries.iter().rev().filter(|&&((index, term), (_, is_committed))| {
            log.term_at(index) == Some(term) || is_committed && index <= log.base().max(*snapshot)
        })
    }

    fn check_snapshot(&mut self, initial: Members, last: Index, record: &Record, findings: &mut Findings) {
        let named = self.in_snapshot.take().unwrap_or(initial);
        if self.entries.is_empty() {
            return;
        }
        findings.examined(Property::Members);
        let mut covered = self.entries.range(..=(last, Term(u64::MAX))).map(|(_, entry)| *entry);
        let due = covered.rfind(|(_, is_committed)| *is_committed).map_or(initial, |entry| entry.0);
        if named != due {
            findings.accuse(Property::Members, record, || {
                format!(
                    "{} wrote a snapshot up to entry {last} with {}, but up to there the log names {}",
                    record.node,
                    listed(named),
                    listed(due)
                )
            });
        }
    }

    /// A step of a node begins whose members may have changed.
    #[cold]
    pub(super) fn check(
        &self,
        node: &mut Node,
        named: &NamedMembers,
        record: &Record,
        findings: &mut Findings,
    ) {
        if !node.disk.is_idle() {
            return;
        }
        node.has_unchecked_members = false;
        findings.examined(Property::Members);
        let reported = self.reported[node.id.slot()];
        let due = self.held_by(node).find(|&&(entry, (members, _))| {
            members == reported || entry.0 <= node.applied || named.counts_at_once(entry)
        });
        let initial = self.initial[node.id.slot()];
        // A node that has yet to be added may know of no members at all.
        let is_new = due.is_none() && reported.voters.is_empty() && !initial.contains(node.id);
        let members = due.map_or(initial, |(_, entry)| entry.0);
        if members != reported && !is_new {
            findings.accuse(Property::Members, record, || {
                let source =
                    due.map_or("the initial ones".into(), |((index, _), _)| format!("entry {index}"));
                format!(
                    "{} goes by {}, but its log and snapshot name {} ({source})",
                    node.id,
                    listed(reported),
                    listed(members)
                )
            });
        }
    }
}

pub(super) fn listed(Members { voters, outgoing, learners }: Members) -> String {
    let part =
        |name, nodes: NodeSet| if nodes.is_empty() { String::new() } else { format!(" and {name} {nodes}") };
    format!("voters {voters}{}{}", part("outgoing voters", outgoing), part("learners", learners))
}
