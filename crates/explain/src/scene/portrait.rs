//! A node's role, log, snapshot and members, in words and as data.

use super::cluster::Cluster;
use super::node::Node;
use serde::Serialize;
use squall_core::ids::{Index, NodeId, NodeSet, Term};
use squall_core::replica::{Members, Role};

/// Maximum number of entries with members that are named in the text.
const MOST_ENTRIES: usize = 3;

/// What a node holds.
#[derive(Serialize)]
pub(crate) struct Portrait {
    pub(crate) node: NodeId,
    /// All of the other fields, in words.
    pub(crate) text: String,
    term: Term,
    /// `None` if the software hides its log.
    log: Option<Log>,
    applied: Index,
    /// The last entry of its snapshot.
    snapshot: Option<Index>,
    goes_by: Named,
    named_by_snapshot: Option<Named>,
    /// The members in the entries after its snapshot.
    named_by_log: Vec<Named>,
}

#[derive(Serialize)]
struct Log {
    compacted: Index,
    last: Index,
    last_term: Option<Term>,
    committed: Index,
}

/// Members, and the entry that they come from; 0 for the initial ones.
#[derive(Clone, Copy, Serialize)]
struct Named {
    index: Index,
    is_committed: bool,
    voters: NodeSet,
    outgoing: NodeSet,
    learners: NodeSet,
}

impl Portrait {
    pub(super) fn new(cluster: &Cluster<'_>, node: &Node) -> Self {
        let named = |index: Index, Members { voters, outgoing, learners }| Named {
            index,
            is_committed: index <= node.state.commit,
            voters,
            outgoing,
            learners,
        };
        let snapshot = node.snapshot.map(|(index, _)| index);
        let in_snapshot =
            snapshot.and_then(|index| Some(named(index, *node.members_in_snapshots.get(&index)?)));
        let held =
            cluster.view.members.held_by(&node.state).map(|((index, _), members)| named(index, members));
        let mut named_by_log: Vec<_> = held.filter(|named| Some(named.index) > snapshot).collect();
        named_by_log.reverse();

        let log = Log {
            compacted: node.log().base(),
            last: node.log().last(),
            last_term: node.log().term_at(node.log().last()),
            committed: node.state.commit,
        };

        let mut portrait = Self {
            node: node.id,
            text: String::new(),
            term: node.term(),
            log: (!cluster.hides_logs).then_some(log),
            applied: node.state.applied,
            snapshot,
            goes_by: named(node.state.process.members_index, node.members()),
            named_by_snapshot: in_snapshot,
            named_by_log,
        };
        portrait.text = if cluster.has_harness && node.has_just_restarted {
            // The mirror does not yet show what the Raft has read from its files.
            format!("{} has restarted. Its log was last seen to end at entry {}.", node.id, node.log().last())
        } else {
            format!(
                "{} {} in term {}. {}.",
                node.id,
                role_in(cluster, node),
                node.term(),
                portrait.storage(cluster)
            )
        };
        if cluster.plan.members_vary() {
            portrait.text += &portrait.membership();
        }
        portrait
    }

    fn storage(&self, cluster: &Cluster<'_>) -> String {
        let snapshot = self.snapshot.map_or("no snapshot".into(), |index| format!("snapshot up to {index}"));
        let Some(Log { compacted, last, last_term, committed }) = self.log else {
            return format!("Applied {}; {snapshot}", self.applied);
        };

        let term = last_term.map_or(String::new(), |term| format!(" (term {term})"));
        let term_of_last = last_term.map_or(String::new(), |term| format!(" (the last of term {term})"));
        let entries = match last {
            Index::ZERO => "empty".into(),
            _ if last <= compacted => format!("empty after entry {last}{term}"),
            _ if last == compacted.next() => format!("entry {last}{term}"),
            _ => format!("entries {} to {last}{term_of_last}", compacted.next()),
        };
        if cluster.has_harness {
            return format!("Log: {entries}, applied {}", self.applied);
        }
        format!("Log: {entries}, committed {committed}, applied {}; {snapshot}", self.applied)
    }

    /// The members that it goes by, then those on its disk that differ from them.
    fn membership(&self) -> String {
        let goes_by = self.goes_by;
        let origin = match goes_by.index {
            Index::ZERO => "the initial members".into(),
            index if goes_by.is_committed => format!("entry {index}, committed"),
            index => format!("entry {index}, not committed"),
        };
        let mut text = format!(" Its configuration is {} ({origin}).", members(goes_by.members()));

        if let Some(named) = self.named_by_snapshot {
            let is_same = named.members() == goes_by.members();
            let which = if is_same { "the same".into() } else { members(named.members()) };
            text += &format!(" Its snapshot names {which}.");
        }

        let earlier = self.named_by_log.len().saturating_sub(MOST_ENTRIES);
        for named in &self.named_by_log[earlier..] {
            if (named.index, named.members()) != (goes_by.index, goes_by.members()) {
                text += &format!(" Its entry {} names {}.", named.index, members(named.members()));
            }
        }

        let is_after_snapshot = goes_by.index > self.snapshot.unwrap_or_default();
        let is_in_log = self.named_by_log.iter().any(|named| named.index == goes_by.index);
        if self.log.is_some() && is_after_snapshot && !is_in_log {
            text += &format!(" Its log names no members at entry {}.", goes_by.index);
        }
        text
    }
}

impl Named {
    fn members(self) -> Members {
        Members { voters: self.voters, outgoing: self.outgoing, learners: self.learners }
    }
}

/// "follows n1", "is down".
pub(super) fn role(node: &Node) -> String {
    match (node.role(), node.leader()) {
        _ if !node.is_up() => "is down".into(),
        _ if node.state.process.is_paused => "is paused".into(),
        (Role::Leader, _) => "leads".into(),
        (Role::Candidate, _) => "asks for votes".into(),
        (Role::PreCandidate, _) => "asks for pre-votes".into(),
        (Role::Follower, Some(leader)) => format!("follows {leader}"),
        (Role::Follower, None) => "knows no leader".into(),
    }
}

/// The same, but for a Go package only what the harness can know. It may miss that a node has begun to
/// follow.
pub(super) fn role_in(cluster: &Cluster<'_>, node: &Node) -> String {
    match (node.role(), node.leader()) {
        _ if !cluster.has_harness || !node.runs() => role(node),
        (Role::Candidate, _) => "has campaigned".into(),
        (Role::Follower, None) => "does not lead".into(),
        _ => role(node),
    }
}

/// "voters n1 n2 n3, learners n4".
pub(super) fn members(Members { voters, outgoing, learners }: Members) -> String {
    let mut text = format!("voters {voters}");
    for (name, nodes) in [("outgoing voters", outgoing), ("learners", learners)] {
        if !nodes.is_empty() {
            text += &format!(", {name} {nodes}");
        }
    }
    text
}
