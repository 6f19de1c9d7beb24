//! The steps of some nodes: each event, and what the node did about it.
//!
//! A mistake is often something left undone, which has no record. It shows as an event with too few effects,
//! so a step is always shown whole. Steps that differ only in their numbers are shown once, and counted.

use super::cluster::Until;
use super::{harness, portrait};
use serde::Serialize;
use squall_core::collections::{IdMap, SharedSort};
use squall_core::ids::{Index, NodeId, NodeSet, RecordId, RequestId, Term, WriteId};
use squall_core::plan::Plan;
use squall_core::replica::{Content, Members, Role, Software};
use squall_core::time::Time;
use squall_core::trace::{Body, FIRST_CLIENT_KIND, MembersPart, Observer, Record, digest};
use squall_runner::{Run, kind_name};
use std::cmp::Reverse;
use std::mem::{Discriminant, discriminant};

/// Maximum number of different steps to show.
const MOST_TOLD: usize = 12;

/// How many of the first steps after a moment to show. The latest steps fill the remaining places.
const FIRST_TOLD: usize = 5;

/// This many of the last milestones are told, however long ago they were.
const MILESTONES_TOLD: usize = 5;

/// Maximum number of steps that are read after a moment. A livelock has millions.
const MOST_READ: u64 = 5_000;

/// Maximum number of effects to show for one step. A node may apply and answer hundreds of commands in one.
const MOST_EFFECTS: usize = 12;

/// What a record is about.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Topic {
    /// Appends, commits, and their messages.
    Replication,
    /// The snapshots that a node takes, and the compaction of its log.
    Compaction,
    /// Votes, pre-votes, and roles other than the leader's.
    Elections,
    /// The messages between nodes about reads, and those whose content is unknown.
    Exchanges,
    /// The requests of clients.
    Requests,
    /// Rare steps, which are always told: restarts, new leaders, members, transfers, truncations, and
    /// snapshots from a leader.
    Milestones,
}

impl Topic {
    pub(super) const ALL: &[Self] =
        &[Self::Replication, Self::Compaction, Self::Elections, Self::Exchanges, Self::Requests];
}

/// Which steps are told.
pub(super) struct Selection {
    /// Those of these nodes. A message counts only if its other end is one of them, or a client.
    pub(super) nodes: NodeSet,
    pub(super) topics: &'static [Topic],
    /// Steps begin here. A look back has the milestones and compactions from before this time too.
    pub(super) from: Time,
    pub(super) until: Until,
    /// Whether the steps that lead up to `until` matter, rather than those that follow `from`.
    pub(super) looks_back: bool,
    /// The steps with these records are told in any case.
    pub(super) pinned: Vec<RecordId>,
    /// The event of a step in which the run ended with a panic. Its effects are unknown.
    pub(super) broke_off: Option<RecordId>,
}

/// An event at a node and its effects, and how often the like happened.
#[derive(Serialize)]
pub(crate) struct NodeEvent {
    pub(crate) record: RecordId,
    #[serde(rename = "at_ns")]
    pub(crate) time: Time,
    pub(crate) node: NodeId,
    pub(crate) what: String,
    pub(crate) times: u64,
    #[serde(rename = "first_ns")]
    pub(crate) first: Time,
    #[serde(rename = "last_ns")]
    pub(crate) last: Time,
    /// Whether later steps were not read, so that the like may have happened more often.
    #[serde(skip)]
    pub(crate) may_go_on: bool,
    #[serde(skip)]
    pub(crate) is_pinned: bool,
    #[serde(skip)]
    is_milestone: bool,
    /// Equal for steps that are alike.
    #[serde(skip)]
    shape: Vec<Shape>,
}

/// A record without its indexes, terms, counts and clients.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Shape {
    /// Whether a message is sent rather than received, its kind, its peer, and what it says.
    Message(bool, u8, Option<NodeId>, Option<Content>),
    Body(Body),
    Kind(Discriminant<Body>),
}

impl Selection {
    /// Repeats the run, and returns the steps in order.
    pub(super) fn steps(&self, plan: &Plan) -> Vec<NodeEvent> {
        let mut reader = Reader {
            selection: self,
            has_harness: harness::is_used_by(plan),
            contents: IdMap::default(),
            open: Vec::new(),
            steps: Vec::new(),
            read: 0,
            is_done: false,
        };
        let _ = Run::new(plan).watch(&mut reader);
        reader.close_step();

        let has_stopped_early = reader.has_read_enough();
        let mut steps = reader.steps;
        steps.iter_mut().for_each(|step| step.may_go_on = has_stopped_early);

        // Routine steps are the latest ones in nearly any run, so they must not crowd out the rare ones.
        let first = if self.looks_back { 0 } else { FIRST_TOLD.min(steps.len()) };
        steps[first..].sort_shared_by_key(|step| Reverse((step.is_pinned, step.is_milestone, step.last)));

        let is_rare = |step: &&NodeEvent| step.is_pinned || step.is_milestone;
        let rare = steps[first..].iter().filter(is_rare).count().min(MILESTONES_TOLD + self.pinned.len());
        steps[first + rare..].sort_shared_by_key(|step| Reverse(step.last));

        steps.truncate(MOST_TOLD);
        steps.sort_shared_by_key(|step| step.record);
        steps
    }

    fn wants(&self, item: &Item) -> bool {
        let peer = match item.record.body {
            Body::Sent { to, .. } | Body::Held { to, .. } | Body::Lost { to, .. } => to.as_node(),
            Body::Delivered { from, .. } => from.as_node(),
            _ => None,
        };
        let is_early = item.record.time < self.from;
        let is_topic = |topic| match topic {
            Topic::Milestones => true,
            Topic::Compaction => self.topics.contains(&topic),
            _ => self.topics.contains(&topic) && !is_early,
        };
        item.topic().is_some_and(is_topic) && peer.is_none_or(|peer| self.nodes.contains(peer))
    }
}

/// A record, with what its message says.
#[derive(Clone, Copy)]
struct Item {
    record: Record,
    content: Option<Content>,
    /// Whether it is the work of Squall's [`harness`], not of the Raft.
    is_of_harness: bool,
}

impl Item {
    /// `None` for records that say nothing about a step of Raft.
    fn topic(&self) -> Option<Topic> {
        Some(match self.record.body {
            _ if self.is_of_harness => return None,
            Body::Sent { kind, .. } | Body::Delivered { kind, .. } => match self.content {
                _ if kind >= FIRST_CLIENT_KIND => Topic::Requests,
                Some(Content::Candidacy(..) | Content::Vote(_)) => Topic::Elections,
                Some(Content::Snapshot(_)) => Topic::Milestones,
                Some(Content::ReadIndex(_)) | None => Topic::Exchanges,
                Some(_) => Topic::Replication,
            },
            Body::Appended { .. } | Body::Committed { .. } | Body::Applied { .. } => Topic::Replication,
            Body::SnapshotTaken { .. }
            | Body::SnapshotWritten { .. }
            | Body::Compacted { .. }
            | Body::MembersWritten { in_snapshot: true, .. } => Topic::Compaction,
            Body::RoleChanged { role: Role::Leader, .. } => Topic::Milestones,
            Body::RoleChanged { .. } | Body::VoteRefused { .. } | Body::HardStateWritten { .. } => {
                Topic::Elections
            }
            Body::Refused { .. } | Body::ReadRound { .. } | Body::Served { .. } => Topic::Requests,
            Body::Booted { last: Index::ZERO, .. } if self.record.time == Time::ZERO => return None,
            Body::Booted { .. }
            | Body::Crashed
            | Body::Stopped { .. }
            | Body::Panicked { .. }
            | Body::Truncated { .. }
            | Body::Restored { .. }
            | Body::Membership { .. }
            | Body::MembersWritten { .. }
            | Body::Change { .. }
            | Body::Transfer { .. }
            | Body::Denied { .. } => Topic::Milestones,
            _ => return None,
        })
    }

    fn shape(&self) -> Shape {
        let (index, term) = (Index::ZERO, Term::ZERO);
        let content = self.content.and_then(|content| match content {
            Content::Entries { count, .. } => {
                Some(Content::Entries { after: (index, term), count: count.min(1), commit: index })
            }
            Content::Refusal(_) => Some(Content::Refusal(index)),
            Content::Vote(_) => Some(content),
            _ => None,
        });

        Shape::Body(match self.record.body {
            Body::Sent { to, kind, .. } => return Shape::Message(true, kind, to.as_node(), content),
            Body::Delivered { from, kind, .. } => {
                return Shape::Message(false, kind, from.as_node(), content);
            }
            Body::RoleChanged { role, leader, .. } => Body::RoleChanged { role, term, leader },
            Body::HardStateWritten { vote, .. } => {
                Body::HardStateWritten { write: WriteId::ZERO, term, vote }
            }
            Body::Refused { reason, .. } => Body::Refused { request: RequestId(0), reason },
            Body::Membership { part, nodes, .. } => Body::Membership { part, index, nodes },
            Body::MembersWritten { part, nodes, in_snapshot, .. } => {
                Body::MembersWritten { part, index, nodes, in_snapshot }
            }
            body @ (Body::VoteRefused { .. }
            | Body::Change { .. }
            | Body::Transfer { .. }
            | Body::Stopped { .. }) => body,
            body => return Shape::Kind(discriminant(&body)),
        })
    }

    fn begins_step(&self) -> bool {
        use Body::{Booted, Crashed, Delivered, Flushed, Proposed, Woke};
        matches!(
            self.record.body,
            Woke | Crashed | Delivered { .. } | Flushed { .. } | Proposed { .. } | Booted { .. }
        )
    }

    /// Whether it is told as the effect of a step, even if it is no reason to tell that step.
    fn is_effect(&self) -> bool {
        use Body::{Held, Rejected, Shed, Stale};
        if self.is_of_harness {
            return matches!(self.record.body, Body::Refused { .. });
        }
        self.topic().is_some()
            || matches!(self.record.body, Held { .. } | Rejected { .. } | Shed { .. } | Stale { .. })
    }

    /// Whether it continues the phrase of an earlier effect: the next entry, or the same message to another
    /// node.
    fn continues(&self, earlier: &Self) -> bool {
        match (earlier.record.body, self.record.body) {
            (Body::Sent { kind: one, .. }, Body::Sent { kind: other, .. })
            | (Body::Held { kind: one, .. }, Body::Held { kind: other, .. }) => {
                one == other && earlier.content == self.content
            }
            (Body::Appended { .. }, Body::Appended { .. })
            | (Body::Committed { .. }, Body::Committed { .. })
            | (Body::Applied { .. }, Body::Applied { .. }) => true,
            (Body::Membership { part, .. }, Body::Membership { .. })
            | (Body::MembersWritten { part, .. }, Body::MembersWritten { .. }) => part != MembersPart::Voters,
            _ => false,
        }
    }
}

/// Cuts the records of a run into steps.
struct Reader<'a> {
    selection: &'a Selection,
    has_harness: bool,
    contents: IdMap<(u8, u64), Content>,
    /// The records of the step that is under way.
    open: Vec<Item>,
    steps: Vec<NodeEvent>,
    read: u64,
    is_done: bool,
}

impl Reader<'_> {
    const fn has_read_enough(&self) -> bool {
        !self.selection.looks_back && self.read >= MOST_READ
    }

    fn close_step(&mut self) {
        let items = std::mem::take(&mut self.open);
        let selection = self.selection;
        let is_pinned = items.iter().any(|item| selection.pinned.contains(&item.record.id));
        let Some(first) = items.first() else { return };
        let Some(node) = first.record.node.as_node() else { return };

        // What was not asked for makes no step differ from another. Neither does the routine that a message
        // from elsewhere sets off.
        let is_from_elsewhere =
            matches!(first.record.body, Body::Delivered { .. }) && !selection.wants(first);
        let is_routine = |item: &Item| {
            matches!(item.record.body, Body::Appended { .. } | Body::Committed { .. } | Body::Applied { .. })
        };
        let is_wanted = |item: &&Item| selection.wants(item) && !(is_from_elsewhere && is_routine(item));
        let wanted: Vec<Item> = items.iter().filter(is_wanted).copied().collect();
        if wanted.is_empty() && !is_pinned {
            return;
        }
        self.read += 1;

        let is_milestone = wanted.iter().any(|item| item.topic() == Some(Topic::Milestones));
        let mut shape: Vec<Shape> = wanted.iter().map(Item::shape).collect();
        shape.dedup();

        let Record { id: record, time, .. } = first.record;
        let step = |times, first| {
            let what = sentence(&items, selection.broke_off == Some(record), self.has_harness);
            NodeEvent {
                record,
                time,
                node,
                what,
                times,
                first,
                last: time,
                may_go_on: false,
                is_pinned,
                is_milestone,
                shape: shape.clone(),
            }
        };
        let is_alike = |known: &NodeEvent| known.node == node && known.shape == shape;
        match self.steps.iter_mut().find(|known| is_alike(known) && !known.is_pinned && !is_pinned) {
            Some(known) if selection.looks_back => *known = step(known.times + 1, known.first),
            Some(known) => {
                known.times += 1;
                known.last = time;
            }
            None => self.steps.push(step(1, time)),
        }
    }
}

impl Observer for Reader<'_> {
    fn payload(&mut self, software: &dyn Software, kind: u8, payload: &[u8]) {
        if let Some(content) = software.content(kind, payload) {
            self.contents.insert((kind, digest::content(payload)), content);
        }
    }

    fn observe(&mut self, record: &Record) {
        let is_too_early = record.time < self.selection.from && !self.selection.looks_back;
        if self.is_done || is_too_early {
            return;
        }
        let content = match record.body {
            Body::Sent { kind, hash, .. } | Body::Delivered { kind, hash, .. } => {
                self.contents.get(&(kind, hash)).copied()
            }
            _ => None,
        };
        let item =
            Item { record: *record, content, is_of_harness: self.has_harness && is_of_harness(record) };

        // The last step is read to its end, even beyond the last record that is looked at.
        let is_elsewhere = |open: &Item| open.record.node != record.node || open.record.time != record.time;
        if item.begins_step() || self.open.first().is_none_or(is_elsewhere) {
            self.close_step();
            self.is_done = self.has_read_enough() || self.selection.until.is_passed_by(record);
        }

        let is_selected = record.node.as_node().is_some_and(|node| self.selection.nodes.contains(node));
        if is_selected && !self.is_done && (item.begins_step() || item.is_effect()) {
            self.open.push(item);
        }
    }

    fn is_done(&self) -> bool {
        self.is_done
    }
}

/// Whether a record of a Go package is a message of its connections, or the refusal of a request.
fn is_of_harness(record: &Record) -> bool {
    match record.body {
        Body::Sent { kind, .. } | Body::Held { kind, .. } | Body::Delivered { kind, .. } => {
            kind_name(kind).starts_with(harness::TRANSPORT)
        }
        body => matches!(body, Body::Refused { .. }),
    }
}

/// "received TimeoutNow from n2: no effect".
fn sentence(items: &[Item], broke_off: bool, has_harness: bool) -> String {
    let mut phrases = phrases(items, has_harness);
    if phrases.len() > MOST_EFFECTS + 1 {
        let middle = MOST_EFFECTS / 2..phrases.len() - MOST_EFFECTS / 2;
        let left_out = format!("({} more effects)", middle.len());
        phrases.splice(middle, [left_out]);
    }

    phrases.extend(broke_off.then(|| "the run broke off here".into()));
    match (items[0].record.body, &phrases[..]) {
        // The harness does not see every effect.
        (Body::Delivered { .. } | Body::Woke | Body::Flushed { .. }, [event]) if !has_harness => {
            format!("{event}: no effect")
        }
        (_, [event, effects @ ..]) if items[0].begins_step() && !effects.is_empty() => {
            format!("{event}: {}", effects.join("; "))
        }
        _ => phrases.join("; "),
    }
}

fn phrases(items: &[Item], has_harness: bool) -> Vec<String> {
    let observation = |items: &[Item]| harness::observation(items[0].record.body).filter(|_| has_harness);
    let runs = items.chunk_by(|earlier, later| later.continues(earlier));
    runs.map(|items| observation(items).unwrap_or_else(|| phrase(items))).collect()
}

/// Records that continue each other, in words.
fn phrase(items: &[Item]) -> String {
    let content = items[0].content.map_or(String::new(), |content| match content {
        Content::Entries { after: (index, term), count: 0, commit } => {
            format!(" (heartbeat after entry {index} of term {term}, commit index {commit})")
        }
        _ => format!(" ({content})"),
    });
    let entries = |first: Index| match first.0 + items.len() as u64 - 1 {
        last if last == first.0 => format!("entry {first}"),
        last => format!("entries {first} to {last}"),
    };

    match items[0].record.body {
        Body::Woke => "woke by its timer".into(),
        Body::Refused { .. } if items[0].is_of_harness => "Squall did not pass it on".into(),
        Body::Delivered { from, kind, .. } => format!("received {} from {from}{content}", kind_name(kind)),
        Body::Sent { kind, .. } if kind >= FIRST_CLIENT_KIND => {
            format!("sent {} to {}", kind_name(kind), receivers(items))
        }
        Body::Sent { kind, term, .. } => {
            format!("sent {} of term {term} to {}{content}", kind_name(kind), receivers(items))
        }
        Body::Held { kind, after, .. } => {
            format!("{} to {} waits for write {after}", kind_name(kind), receivers(items))
        }
        Body::Appended { index, write, .. } => format!("appended {} in write {write}", entries(index)),
        Body::Committed { index, .. } => format!("committed {}", entries(index)),
        Body::Applied { index, .. } => format!("applied {}", entries(index)),
        Body::SnapshotWritten { index, write, .. } => {
            format!("wrote the snapshot up to {index} in write {write}")
        }
        Body::Membership { index: Index::ZERO, .. } => format!("uses the initial {}", members(items)),
        Body::Membership { index, .. } => {
            format!("uses the configuration of entry {index} ({})", members(items))
        }
        Body::MembersWritten { index, in_snapshot, .. } => {
            let place = if in_snapshot { "the snapshot up to" } else { "entry" };
            format!("{place} {index} names {}", members(items))
        }
        body => body.gist(&|kind| kind_name(kind).into()),
    }
}

fn receivers(items: &[Item]) -> String {
    let mut receivers = Vec::new();
    for item in items {
        if let Body::Sent { to, .. } | Body::Held { to, .. } = item.record.body
            && !receivers.contains(&to.to_string())
        {
            receivers.push(to.to_string());
        }
    }
    receivers.join(" ")
}

fn members(items: &[Item]) -> String {
    let mut members = Members::default();
    for item in items {
        if let Body::Membership { part, nodes, .. } | Body::MembersWritten { part, nodes, .. } =
            item.record.body
        {
            match part {
                MembersPart::Voters => members.voters = nodes,
                MembersPart::Outgoing => members.outgoing = nodes,
                MembersPart::Learners => members.learners = nodes,
            }
        }
    }
    portrait::members(members)
}
