//! The nodes as the records of a run show them.
//!
//! Whoever needs to know a node's role, term, vote, log, disk or members asks a [`View`], and does not follow
//! the records for itself. Much is not recorded: a start says only where the log ends, and nothing of the
//! members if they are the initial ones. This module knows those gaps, and `tests/judges/view.rs` holds it
//! against the true state of the nodes.
//!
//! The view judges nothing. It follows wrong software as faithfully as right software.

mod by_index;
mod disk;
mod entries;
mod hashed_logs;
mod log;
mod members;
mod messages;
mod node;
mod origins;
mod process;

pub(crate) use by_index::ByIndex;
pub(crate) use disk::Change;
pub use disk::Disk;
pub use hashed_logs::{ChainedEntry, Ends, EntryId, HashedLogs};
pub use log::{Stored, TermRuns};
pub use members::NamedMembers;
pub(crate) use members::Succession;
pub(crate) use messages::{Message, Messages, Passage};
pub use node::Node;
pub(crate) use origins::{Origin, Origins};
pub use process::Process;

use crate::ids::{Address, Epoch, Index, NodeId, NodeSet, Term};
use crate::plan::Plan;
use crate::replica::{HardState, Members};
use crate::trace::{ActionKind, Body, Observer, Record};
use disk::Recovered;
use entries::Entries;

/// All nodes after the records that it has observed.
#[derive(Clone, Debug)]
pub struct View {
    /// Each node, by its slot.
    pub nodes: Vec<Node>,
    /// The members that entries name.
    pub members: NamedMembers,
    /// The highest index that any node has committed.
    pub committed: Index,
    /// The highest term that has had a leader, and that node. It may be down by now.
    pub latest_leader: Option<(Term, NodeId)>,
    /// The members that the latest leader has gone by last. They remain if it restarts and reports none.
    pub latest_members: Members,
    entries: Entries,
}

/// What the view finds out on the way, and what neither the record nor the state after it shows.
#[derive(Clone, Copy, Debug)]
pub(crate) enum News {
    /// A log ends with this entry and has this `hash`. The first log that ended with it had `first_hash`.
    Entry { index: Index, term: Term, hash: u64, first_hash: u64 },
    /// A write has become durable.
    Durable(Change),
    /// A node started from something that its disk can't have held.
    ImpossibleStart(Recovered),
}

impl View {
    /// The nodes of a plan before their start.
    pub fn new(plan: &Plan) -> Self {
        let mut view = Self::of(plan.cluster.nodes(), plan.cluster.members());
        for &node in plan.cluster.overrides.keys() {
            view.start_with(node, plan.initial_members(node));
        }
        view
    }

    /// So many nodes, numbered from 1, which begin with these members.
    pub fn of(nodes: u32, members: Members) -> Self {
        Self {
            nodes: (0..nodes).map(|slot| Node::new(NodeId(slot + 1), members)).collect(),
            members: NamedMembers::new(nodes, members),
            committed: Index::ZERO,
            latest_leader: None,
            latest_members: members,
            entries: Entries::default(),
        }
    }

    /// Lets a node go by these members until its log names others.
    pub(crate) fn start_with(&mut self, node: NodeId, members: Members) {
        self.nodes[node.slot()].process = Process::new(members);
        self.members.note_voters(members);
    }

    /// Adds the nodes up to this one, for observers that are not told the size of the cluster.
    pub fn extend_to(&mut self, last: NodeId) {
        let missing = self.nodes.len() as u32 + 1..=last.0;
        self.nodes.extend(missing.map(|id| Node::new(NodeId(id), Members::default())));
    }

    /// The last entry that a node has applied; 0 if there is no such node.
    #[inline]
    pub fn applied(&self, node: NodeId) -> Index {
        self.node(node).map_or(Index::ZERO, |node| node.applied)
    }

    /// The node at this address. A message may name one that does not exist.
    #[inline]
    pub fn node(&self, address: impl Into<Address>) -> Option<&Node> {
        self.nodes.get(address.into().as_node()?.0.checked_sub(1)? as usize)
    }

    /// Drops the hashes of the entries below this index, which no log holds any longer.
    pub(crate) fn prune(&mut self, below: Index) {
        self.entries.prune(below);
    }

    /// Takes the next record, and tells the listener what it finds out. Neither is lent to a function that
    /// is not inlined, for the reason given at [`Record::apart`].
    #[inline(always)]
    pub(crate) fn follow(&mut self, record: &Record, mut listener: impl FnMut(News)) {
        if let Body::FaultStarted { .. } | Body::FaultEnded { .. } | Body::SettledFor { .. } = record.body {
            return self.follow_lies(record.apart().body);
        }
        let Some(id) = record.node.as_node() else { return };
        let Some(node) = self.nodes.get_mut(id.slot()) else { return };

        match record.body {
            Body::Appended { write, index, term, hash } => {
                node.memory.log.append(index, index, term);
                node.disk.write_entry(write, index, term);
                if let Some(news) = self.entries.note((index, term, hash)) {
                    listener(news);
                }
            }
            Body::Preloaded { index, term, hash } => {
                node.disk.stored.log.append(index, index, term);
                if let Some(news) = self.entries.note((index, term, hash)) {
                    listener(news);
                }
            }
            Body::Flushed { write } => node.disk.flush(write, listener),
            Body::Committed { index, term, .. } => {
                node.commit = index;
                if index > self.committed {
                    self.committed = index;
                    self.members.committed(index, term);
                }
            }
            Body::Applied { index, .. } => node.applied = index,
            Body::Booted { .. } => {
                for news in self.boot(id, record.apart().body) {
                    listener(news);
                }
            }
            Body::RoleChanged { .. } | Body::Membership { .. } | Body::MembersWritten { .. } => {
                self.follow_office(id, record.apart().body)
            }
            Body::DiskReplaced { copy_of } => self.replace_disk(id, copy_of),
            Body::Crashed | Body::Stopped { .. } | Body::Paused | Body::Resumed => {
                node.process.follow(record.apart().body);
            }
            Body::HardStateWritten { .. }
            | Body::Truncated { .. }
            | Body::SnapshotWritten { .. }
            | Body::Compacted { .. }
            | Body::Restored { .. }
            | Body::Wiped => node.follow_storage(record.apart().body),
            _ => {}
        }
    }

    /// Follows the role and the members of a node, and with them the latest leader.
    #[cold]
    fn follow_office(&mut self, id: NodeId, body: Body) {
        let node = &mut self.nodes[id.slot()];
        node.process.follow(body);
        self.members.follow(node, body);

        if node.process.is_leader() {
            self.latest_leader = self.latest_leader.max(Some((node.term(), id)));
        }
        let shows_members = node.process.is_leader() || matches!(body, Body::Membership { .. });
        if shows_members && self.latest_leader.is_some_and(|(_, leader)| leader == id) {
            self.latest_members = node.process.members;
        }
    }

    /// A node starts from what its disk holds.
    #[cold]
    fn boot(&mut self, id: NodeId, body: Body) -> Vec<News> {
        let mut news = Vec::new();
        let Body::Booted { epoch, blank, term, vote, last, hash } = body else { return news };
        let recovered = Recovered { hard_state: HardState { term, vote }, last, hash };
        let node = &mut self.nodes[id.slot()];

        // No record has shown the term from before the run, nor that a disk was blank all along.
        if blank && !node.disk.blank {
            node.disk.wipe();
        } else if !blank && epoch <= Epoch(1) {
            node.disk.hard_state = recovered.hard_state;
        }

        let is_possible = node.disk.recover(&recovered, &self.entries);
        node.load();
        node.process.follow(body);
        if blank {
            return news;
        }

        if !is_possible {
            news.push(News::ImpossibleStart(recovered));
        }
        if let Some(term) = node.memory.log.term_at(last) {
            news.extend(self.entries.note((last, term, hash)));
        }
        news
    }

    /// A node gets an empty disk, or a copy of another.
    #[cold]
    fn replace_disk(&mut self, id: NodeId, copy_of: Option<NodeId>) {
        let source = copy_of.and_then(|node| self.node(node)).map(|node| node.disk.clone());
        self.nodes[id.slot()].disk.replace(source.unwrap_or_default());
    }

    /// Follows the faults that make disks lie about flushes.
    #[cold]
    fn follow_lies(&mut self, body: Body) {
        match body {
            Body::FaultStarted { action: ActionKind::LoseFlush, nodes, .. } => {
                self.disks(nodes).for_each(|disk| disk.lie(true));
            }
            Body::FaultEnded { action: ActionKind::LoseFlush, nodes, .. } => {
                self.disks(nodes).for_each(|disk| disk.lie(false));
            }
            Body::SettledFor { nodes } => self.disks(nodes).for_each(Disk::stop_lying),
            _ => {}
        }
    }

    fn disks(&mut self, nodes: NodeSet) -> impl Iterator<Item = &mut Disk> {
        self.nodes.iter_mut().filter(move |node| nodes.contains(node.id)).map(|node| &mut node.disk)
    }
}

/// No nodes yet; see [`View::extend_to`].
impl Default for View {
    fn default() -> Self {
        Self::of(0, Members::default())
    }
}

impl Observer for View {
    fn observe(&mut self, record: &Record) {
        self.follow(record, |_| {});
    }
}
