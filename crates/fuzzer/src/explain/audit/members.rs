//! The membership that a node uses, and mistakes in changing it (chapter 4 of the Raft thesis).

use super::{Audit, Harm, Mistake};
use squall_core::collections::SortedMap;
use squall_core::ids::{Index, NodeSet, RecordId};
use squall_core::replica::{Members, Role};
use squall_core::trace::{Body, MembersPart, Record};

/// The members that a node has reported and written.
#[derive(Debug)]
pub(super) struct Named {
    initial: Members,
    in_force: Members,
    /// The entry that names the members in force; 0 for the initial ones.
    index: Index,
    /// The entry that named the members before, and the record of their voters.
    before: (Index, Option<RecordId>),
    /// The records of the outgoing voters and of the voters in force.
    pub(super) reported: [Option<RecordId>; 2],
    /// The members that its entries and snapshots name, with their record.
    written: SortedMap<Index, (Members, RecordId)>,
    /// The parts that precede the voters, with the record of the outgoing ones.
    parts: (Members, Option<RecordId>),
    /// The last record that implies a membership which the node has not reported, and what it did.
    unheeded: Option<(RecordId, &'static str)>,
}

impl Named {
    pub(super) fn new(initial: Members) -> Self {
        Self {
            initial,
            in_force: initial,
            index: Index::ZERO,
            before: (Index::ZERO, None),
            reported: [None; 2],
            written: SortedMap::default(),
            parts: Default::default(),
            unheeded: None,
        }
    }

    pub(super) fn records(&self) -> impl Iterator<Item = RecordId> + use<> {
        self.reported.into_iter().flatten()
    }

    /// Whether these nodes are a quorum of the members in force, or of later ones in the log. A node may act
    /// by those in the step in which it reports them.
    pub(super) fn may_be_quorum(&self, nodes: NodeSet) -> bool {
        let mut later = self.written.range(self.index.next()..);
        self.in_force.is_quorum(nodes) || later.any(|(_, (members, _))| members.is_quorum(nodes))
    }

    /// Whether these nodes are a majority of one half of a joint configuration.
    pub(super) fn is_half_quorum(&self, nodes: NodeSet) -> bool {
        let Members { voters, outgoing, .. } = self.in_force;
        let is_majority = |half: NodeSet| Members::of_voters(half.iter()).is_quorum(nodes);
        self.in_force.is_joint() && (is_majority(voters) || is_majority(outgoing))
    }

    /// The end of a sentence about nodes that are no quorum.
    pub(super) fn no_quorum(&self) -> String {
        let Members { voters, outgoing, .. } = self.in_force;
        if self.in_force.is_joint() {
            format!("but its configuration is joint: it needs a majority of {outgoing} and one of {voters}")
        } else {
            format!("but it needs a majority of {voters}")
        }
    }

    pub(super) fn truncate(&mut self, from: Index, record: RecordId) {
        self.written.retain(|index, _| *index < from);
        if from <= self.index {
            self.unheeded = Some((record, "truncates the entry that named its members"));
        }
    }

    /// A node boots with a log up to `last`, and has yet to report its members.
    pub(super) fn boot(&mut self, last: Index, record: RecordId) {
        self.written.retain(|index, _| *index <= last);
        (self.in_force, self.index, self.reported) = (self.initial, Index::ZERO, [None; 2]);
        self.unheeded = Some((record, "boots with members on its disk"));
    }

    /// Takes one part of the members. Returns them with the record of the outgoing voters once they are
    /// complete.
    fn gather(
        &mut self,
        part: MembersPart,
        nodes: NodeSet,
        record: RecordId,
    ) -> Option<(Members, Option<RecordId>)> {
        match part {
            MembersPart::Learners => self.parts.0.learners = nodes,
            MembersPart::Outgoing => (self.parts.0.outgoing, self.parts.1) = (nodes, Some(record)),
            MembersPart::Voters => {
                self.parts.0.voters = nodes;
                return Some(std::mem::take(&mut self.parts));
            }
        }
        None
    }
}

/// How many voters a change adds and removes; 0 for a step into or out of a joint configuration.
fn changed_voters(old: &Members, new: &Members) -> u32 {
    if old.is_joint() || new.is_joint() {
        return 0;
    }
    old.voters.union(new.voters).len() - old.voters.intersection(new.voters).len()
}

impl Audit {
    /// A node reports the members in force, or writes some.
    pub(super) fn named_members(&mut self, slot: usize, record: &Record) {
        let node = &mut self.nodes[slot];
        let (id, leads, may_change) = (node.id, node.role == Role::Leader, node.has_committed_in_term());
        let named = &mut node.members;
        match record.body {
            Body::Membership { part, index, nodes } => {
                let Some((members, outgoing)) = named.gather(part, nodes, record.id) else { return };
                let is_change = index > node.commit && changed_voters(&named.in_force, &members) > 0;
                let is_overlap = named.index > node.commit;
                if leads && is_change && (!may_change || is_overlap) {
                    let awaited = if may_change { "its last change" } else { "an entry of its own term" };
                    let what =
                        format!("{id} changes the voters to {nodes} before it has committed {awaited}");
                    let mistake = Mistake::new(record.id, Harm::Anything, what);
                    self.mistakes.push(mistake.shown_by(named.records().chain(node.role_record)));
                }
                named.before = (named.index, named.reported[1]);
                (named.in_force, named.index, named.unheeded) = (members, index, None);
                named.reported = [outgoing, Some(record.id)].map(|it| it.filter(|_| index > Index::ZERO));
            }
            Body::MembersWritten { part, index, nodes, in_snapshot } => {
                let Some((members, _)) = named.gather(part, nodes, record.id) else { return };
                let old = named.written.range(..index).next_back().map_or(named.initial, |(_, it)| it.0);
                if leads && !in_snapshot && changed_voters(&old, &members) > 1 {
                    let what = format!(
                        "{id} changes the voters from {} to {nodes} in one step, without a joint \
                         configuration",
                        old.voters
                    );
                    self.mistakes.push(Mistake::new(record.id, Harm::Anything, what));
                }
                named.written.insert(index, (members, record.id));
                if members != named.in_force && index > named.index {
                    let did = if in_snapshot {
                        "writes a snapshot that names other members"
                    } else {
                        "appends an entry that names other members"
                    };
                    named.unheeded = Some((record.id, did));
                }
            }
            _ => {}
        }
    }

    /// The step after which a node's members and those on its disk differ.
    pub(super) fn wrong_members(&self, record: &Record) -> Option<Mistake> {
        let node = self.node(record.node)?;
        let (id, named) = (node.id, &node.members);
        // A snapshot may merely repeat members that the node should have given up before.
        let is_behind = named.unheeded.is_some() && named.index > Index::ZERO;
        if !is_behind && let Body::SnapshotWritten { index, .. } = record.body {
            let own = named.written.get(&index);
            let mut later = named.written.range(index.next()..);
            let later = later.find(|(_, (members, _))| own.is_some_and(|own| own.0 == *members));
            let what = match later {
                Some((later, _)) => format!("the members of the later entry {later}"),
                None => "other members than its log names there".into(),
            };
            let what = format!("{id} writes a snapshot up to entry {index} with {what}");
            let evidence = own.into_iter().chain(later.map(|(_, it)| it)).map(|(_, record)| *record);
            return Some(Mistake::new(record.id, Harm::Violation, what).shown_by(evidence));
        }

        // A leader reports new members before it writes them, so its log can't tell what is wrong with them.
        let (earlier, earlier_record) = named.before;
        let is_change = node.role == Role::Leader && named.reported[1] == Some(record.id);
        if is_change && node.commit < earlier && earlier < named.index {
            let what = format!(
                "{id} changes the members again before it has committed entry {earlier}, its last change"
            );
            return Some(Mistake::new(record.id, Harm::Violation, what).shown_by(earlier_record));
        }

        let Some((step, did)) = named.unheeded else {
            let what = format!("{id} takes on members that its log does not name");
            return Some(Mistake::new(named.reported[1]?, Harm::Violation, what));
        };
        let mut what = format!("{id} {did}, but goes on with the voters {}", named.in_force.voters);
        if named.in_force.is_joint() {
            what += &format!(" and the outgoing voters {}", named.in_force.outgoing);
        }
        Some(Mistake::new(step, Harm::Violation, what).shown_by(named.records()))
    }
}
