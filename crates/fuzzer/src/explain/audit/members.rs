//! The membership that a node uses, and mistakes in changing it (chapter 4 of the Raft thesis).

use super::node::Node;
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
    /// The parts that precede the voters.
    parts: Parts,
    /// The last record that implies a membership which the node has not reported, and what it did.
    unheeded: Option<(RecordId, &'static str)>,
}

/// Members that are put together from several records. The record of the voters comes last.
#[derive(Debug, Default)]
struct Parts {
    members: Members,
    outgoing_record: Option<RecordId>,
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
            parts: Parts::default(),
            unheeded: None,
        }
    }

    pub(super) fn records(&self) -> impl Iterator<Item = RecordId> + use<> {
        self.reported.into_iter().flatten()
    }

    /// The record that reported the voters in force.
    fn voters_record(&self) -> Option<RecordId> {
        let [_outgoing, voters] = self.reported;
        voters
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
        self.in_force = self.initial;
        self.index = Index::ZERO;
        self.reported = [None; 2];
        self.unheeded = Some((record, "boots with members on its disk"));
    }

    /// Takes one part of the members. Returns all parts once they are complete.
    fn gather(&mut self, part: MembersPart, nodes: NodeSet, record: RecordId) -> Option<Parts> {
        match part {
            MembersPart::Learners => self.parts.members.learners = nodes,
            MembersPart::Outgoing => {
                self.parts.members.outgoing = nodes;
                self.parts.outgoing_record = Some(record);
            }
            MembersPart::Voters => {
                self.parts.members.voters = nodes;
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
    /// A node reports a part of the members in force.
    pub(super) fn reported_members(&mut self, slot: usize, record: &Record) {
        let Body::Membership { part, index, nodes } = record.body else { return };
        let node = &mut self.nodes[slot];
        let Some(parts) = node.members.gather(part, nodes, record.id) else { return };

        let is_change = index > node.commit && changed_voters(&node.members.in_force, &parts.members) > 0;
        if node.role == Role::Leader
            && is_change
            && let Some(awaited) = awaited_commit(node)
        {
            let what = format!("{} changes the voters to {nodes} before it has committed {awaited}", node.id);
            let mistake = Mistake::new(record.id, Harm::Anything, what);
            self.mistakes.push(mistake.shown_by(node.members.records()).shown_by(node.role_record));
        }

        let named = &mut node.members;
        named.before = (named.index, named.voters_record());
        named.in_force = parts.members;
        named.index = index;
        named.unheeded = None;
        // The initial members need no evidence.
        named.reported =
            if index == Index::ZERO { [None; 2] } else { [parts.outgoing_record, Some(record.id)] };
    }

    /// A node writes a part of some members, in an entry or a snapshot.
    pub(super) fn wrote_members(&mut self, slot: usize, record: &Record) {
        let Body::MembersWritten { part, index, nodes, in_snapshot } = record.body else { return };
        let node = &mut self.nodes[slot];
        let named = &mut node.members;
        let Some(Parts { members, .. }) = named.gather(part, nodes, record.id) else { return };

        // If more than one voter changes, an old and a new majority need not overlap.
        let old = match named.written.range(..index).next_back() {
            Some((_, (old, _))) => *old,
            None => named.initial,
        };
        if node.role == Role::Leader && !in_snapshot && changed_voters(&old, &members) > 1 {
            let what = format!(
                "{} changes the voters from {} to {nodes} in one step, without a joint configuration",
                node.id, old.voters
            );
            self.mistakes.push(Mistake::new(record.id, Harm::Anything, what));
        }
        named.written.insert(index, (members, record.id));

        // Newer members count as unheeded until the node's next report.
        if members != named.in_force && index > named.index {
            let did = if in_snapshot {
                "writes a snapshot that names other members"
            } else {
                "appends an entry that names other members"
            };
            named.unheeded = Some((record.id, did));
        }
    }

    /// The step after which a node's members and those on its disk differ.
    pub(super) fn wrong_members(&self, record: &Record) -> Option<Mistake> {
        let node = self.node(record.node)?;
        let id = node.id;
        let named = &node.members;

        // A snapshot may merely repeat members that the node should have given up before.
        let is_behind = named.unheeded.is_some() && named.index > Index::ZERO;
        if !is_behind && let Body::SnapshotWritten { index, .. } = record.body {
            return Some(wrong_snapshot(node, index, record.id));
        }

        // A leader reports new members before it writes them, so its log can't tell what is wrong with them.
        let (earlier, earlier_record) = named.before;
        let is_change = node.role == Role::Leader && named.voters_record() == Some(record.id);
        if is_change && node.commit < earlier && earlier < named.index {
            let what = format!(
                "{id} changes the members again before it has committed entry {earlier}, its last change"
            );
            return Some(Mistake::new(record.id, Harm::Violation, what).shown_by(earlier_record));
        }

        // Either the node has reported members without a reason, or it has ignored a reason to change them.
        let Some((step, did)) = named.unheeded else {
            let what = format!("{id} takes on members that its log does not name");
            return Some(Mistake::new(named.voters_record()?, Harm::Violation, what));
        };
        let mut what = format!("{id} {did}, but goes on with the voters {}", named.in_force.voters);
        if named.in_force.is_joint() {
            what += &format!(" and the outgoing voters {}", named.in_force.outgoing);
        }
        Some(Mistake::new(step, Harm::Violation, what).shown_by(named.records()))
    }
}

/// What a leader has yet to commit before it may change the voters, in words.
fn awaited_commit(leader: &Node) -> Option<&'static str> {
    if !leader.has_committed_in_term() {
        Some("an entry of its own term")
    } else if leader.members.index > leader.commit {
        Some("its last change")
    } else {
        None
    }
}

/// The mistake of writing a snapshot up to `index` with the wrong members.
fn wrong_snapshot(node: &Node, index: Index, record: RecordId) -> Mistake {
    let written = &node.members.written;
    let mut which = "other members than its log names there".to_owned();
    let mut evidence = Vec::new();

    if let Some((in_snapshot, snapshot_record)) = written.get(&index) {
        evidence.push(*snapshot_record);

        // The node may have taken its latest members in place of those at the snapshot's index.
        let same = written.range(index.next()..).find(|(_, (members, _))| members == in_snapshot);
        if let Some((later, (_, entry_record))) = same {
            which = format!("the members of the later entry {later}");
            evidence.push(*entry_record);
        }
    }

    let what = format!("{} writes a snapshot up to entry {index} with {which}", node.id);
    Mistake::new(record, Harm::Violation, what).shown_by(evidence)
}
