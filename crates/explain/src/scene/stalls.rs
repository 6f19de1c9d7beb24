//! The step of replication that does not come.
//!
//! An entry goes a fixed way: the leader accepts and sends it, followers append and acknowledge it, the
//! leader commits it and tells them, and all apply it. The last messages on each link show where it ends.

use super::cluster::Cluster;
use super::node::{Node, Traffic, is_answer, is_request};
use super::steps::Topic;
use super::{Suspicion, before, elections, packages};
use squall_core::ids::{Index, NodeSet, Term};
use squall_core::replica::{Content, Function, Refusal, TransferStep};
use squall_judges::format::{count, counted, moment};
use squall_runner::kind_name;

/// The topics of the steps between a leader and a follower.
const LINK: &[Topic] = &[Topic::Replication, Topic::Exchanges];

/// What keeps a cluster from going on; `None` if it has a leader, and all members keep up.
pub(super) fn suspicion(cluster: &Cluster<'_>) -> Option<Suspicion> {
    if cluster.has_harness {
        return packages::suspicion(cluster).or_else(|| slow_laggard(cluster, cluster.leader()?));
    }
    if let Some(deaf) = elections::deaf_leader(cluster) {
        return Some(deaf);
    }
    let Some(leader) = cluster.leader() else {
        return stopped(cluster).or_else(|| elections::no_leader(cluster));
    };
    if cluster.hides_logs {
        return stopped(cluster);
    }

    unapplied(cluster)
        .or_else(|| uncommitted(cluster, leader))
        .or_else(|| laggard(cluster, leader))
        .or_else(|| uninformed(cluster, leader))
        .or_else(|| refused_commands(cluster, leader))
        .or_else(|| slow_laggard(cluster, leader))
        .or_else(|| stopped(cluster))
}

/// The first node that stopped by itself for good.
fn stopped(cluster: &Cluster<'_>) -> Option<Suspicion> {
    let all = cluster.spared().filter_map(|node| Some((node.id, node.stopped?)));
    let (id, (time, body)) = all.min_by_key(|(_, (time, _))| *time)?;

    let what = body.gist(&|kind| kind_name(kind).into());
    let text = format!("{id} has been down since {}, when it {what}.", moment(time));
    Some(Suspicion::new(text, [id], before(time, cluster.timeout()), Topic::ALL))
}

/// A node that does not apply what it has committed.
fn unapplied(cluster: &Cluster<'_>) -> Option<Suspicion> {
    let has_stopped =
        |node: &&Node| node.state.applied == Index::ZERO || cluster.is_long_ago(node.committed_at);
    let node = cluster.healthy().filter(has_stopped).find(|node| node.state.applied < node.state.commit)?;

    let (id, committed, applied) = (node.id, node.state.commit, node.state.applied);
    let text = format!("{id} has committed entry {committed}, but does not apply entry {}.", applied.next());
    Some(Suspicion::new(text, [id], node.committed_at, &[Topic::Replication]))
}

/// A leader that has all it needs to commit.
fn uncommitted(cluster: &Cluster<'_>, leader: &Node) -> Option<Suspicion> {
    let since = leader.committed_at.max(leader.role_since);
    let (id, term, committed) = (leader.id, leader.term(), leader.state.commit);
    if committed >= leader.log().last() || !cluster.is_long_ago(since) {
        return None;
    }

    // A leader may count copies only of an entry of its own term (section 5.4.2).
    let mut open = (committed.next().0..=leader.log().last().0).map(Index);
    let Some(entry) = open.find(|index| leader.log().term_at(*index) == Some(term)) else {
        let text = format!(
            "{id} leads term {term}, but has appended no entry of that term, so it can't commit entry {}.",
            committed.next()
        );
        return Some(Suspicion::new(text, [id], leader.role_since, Topic::ALL));
    };

    let mut holders = NodeSet::from_iter([id]);
    for node in &cluster.nodes {
        let answer = leader.last_heard(node.id, is_answer).filter(|answer| answer.last.term == term);
        if let Some(Content::Acknowledgement(index)) = answer.and_then(|answer| answer.last.content)
            && index >= entry
        {
            holders.insert(node.id);
        }
    }
    if !leader.members().is_quorum(holders) {
        return None;
    }

    let text = format!(
        "{id} leads, but does not commit entry {entry} of its term. By the acknowledgements that it has \
         received, {holders} have that entry, and they are a quorum."
    );
    let witness = holders.iter().find(|node| *node != id);
    Some(Suspicion::new(text, [id].into_iter().chain(witness), since, &[Topic::Replication]))
}

/// The member that has stood still for longest, among those whose link shows why.
fn laggard(cluster: &Cluster<'_>, leader: &Node) -> Option<Suspicion> {
    let members = cluster.healthy().filter(|node| node.id != leader.id && leader.members().contains(node.id));
    let waiting = members.filter(|node| cluster.is_long_ago(node.progressed));
    let stalls = waiting.filter_map(|node| Some((node, stalled_link(cluster, leader, node)?)));
    let (follower, text) = stalls.min_by_key(|(node, _)| node.progressed)?;

    let since = follower.progressed.max(leader.role_since);
    Some(Suspicion::new(text, [leader.id, follower.id], since, LINK))
}

/// A follower that takes entries, but has stopped committing them.
fn uninformed(cluster: &Cluster<'_>, leader: &Node) -> Option<Suspicion> {
    let has_stopped = |node: &&Node| {
        let has_more = node.state.commit < cluster.committed_earlier.min(node.log().last());
        has_more && node.committed_at < cluster.recent && node.leader() == Some(leader.id)
    };
    let follower = cluster.healthy().filter(|node| leader.members().contains(node.id)).find(has_stopped)?;

    let request = follower.last_heard(leader.id, is_request)?;
    let Some(Content::Entries { commit, .. }) = request.last.content else { return None };
    let text = Link { cluster, leader, follower }.commit(commit)?;
    Some(Suspicion::new(text, [leader.id, follower.id], cluster.recent, LINK))
}

/// A member that still moves, but does not catch up.
fn slow_laggard(cluster: &Cluster<'_>, leader: &Node) -> Option<Suspicion> {
    let members = cluster.healthy().filter(|node| leader.members().contains(node.id));
    let follower = members.min_by_key(|node| node.state.applied)?;
    if follower.state.applied >= cluster.committed_earlier || !cluster.is_long_ago(cluster.recent) {
        return None;
    }

    let text = format!(
        "{} does not catch up with {}. Entry {} was committed by {}, but it has applied only entry {}.",
        follower.id,
        leader.id,
        cluster.committed_earlier,
        moment(cluster.recent),
        follower.state.applied
    );
    Some(Suspicion::new(text, [leader.id, follower.id], cluster.recent, LINK))
}

/// Why a follower does not get, acknowledge or commit what its leader has.
pub(super) fn stalled_link(cluster: &Cluster<'_>, leader: &Node, follower: &Node) -> Option<String> {
    let link = Link { cluster, leader, follower };
    let (from, to) = (leader.id, follower.id);

    if !cluster.shows_contents() {
        return None;
    }

    let Some(request) = leader.last_sent(to, is_request).filter(|request| link.is_recent(request)) else {
        let silence = leader.last_sent(to, is_request).map_or(leader.role_since, |request| request.last.time);
        return Some(format!(
            "{from} leads, but has sent its member {to} no entries, heartbeat or snapshot since {}. {}",
            moment(silence),
            link.need()
        ));
    };

    if let Some(text) = link.outdated_request() {
        return Some(text);
    }

    // A follower behind a broken link is not to blame.
    let arrived = follower.last_heard(from, is_request).filter(|request| link.is_recent(request))?;
    let Some(answer) = follower.last_sent(from, is_answer).filter(|answer| link.is_recent(answer)) else {
        return link.snapshot().or_else(|| {
            Some(format!("{to} receives {} from {from}, but does not answer.", kind_name(arrived.last.kind)))
        });
    };

    if answer.last.term > leader.term() {
        return Some(format!(
            "{to} answers {from} in term {}, but {from} goes on leading term {}.",
            answer.last.term,
            leader.term()
        ));
    }
    link.snapshot().or_else(|| match answer.last.content? {
        Content::Refusal(after) => Some(link.refusal(after, answer.count, request.last.content?)),
        Content::Acknowledgement(index) => link.acknowledgement(index, request.last.content?),
        _ => None,
    })
}

/// A leader and one of its followers.
struct Link<'a> {
    cluster: &'a Cluster<'a>,
    leader: &'a Node,
    follower: &'a Node,
}

impl Link<'_> {
    fn is_recent(&self, traffic: &Traffic) -> bool {
        traffic.last.time >= self.cluster.recent
    }

    /// The last entry that both logs have, or had before they were compacted.
    fn agreed(&self) -> Index {
        let (leader, follower) = (self.leader.log(), self.follower.log());
        let agrees = |index: &Index| {
            *index <= self.follower.state.commit || leader.term_at(*index) == follower.term_at(*index)
        };
        (0..=leader.last().min(follower.last()).0).rev().map(Index).find(agrees).unwrap_or_default()
    }

    /// A sentence on what the follower needs next.
    fn need(&self) -> String {
        let (from, to) = (self.leader.id, self.follower.id);
        let agreed = self.agreed();
        match agreed.next() {
            _ if agreed >= self.leader.log().last() => format!("{to} has all of its entries."),
            next if agreed < self.leader.log().base() => {
                format!("{to} needs a snapshot, since {from} has compacted entry {next}.")
            }
            next => format!("{to} needs the entries from {next} on, which {from} has."),
        }
    }

    /// A request in an earlier term than the leader's, which every follower has to refuse.
    fn outdated_request(&self) -> Option<String> {
        let (from, to, term) = (self.leader.id, self.follower.id, self.leader.term());

        // A message of its earlier office may have waited for its disk, but no longer than its own vote did.
        let is_outdated = |sent: &&Traffic| {
            let is_in_office = sent.last.time > self.leader.role_since;
            is_request(sent.last.content) && self.is_recent(sent) && is_in_office && sent.last.term < term
        };
        let mut on_link = self.leader.sent.range((to, 0)..=(to, u8::MAX)).map(|(_, sent)| sent);
        let request = on_link.find(is_outdated)?.last;

        // Software that does not tell the term of a message gives zero.
        (request.term > Term::ZERO).then(|| {
            format!(
                "{from} leads term {term}, but sends {to} {} of term {}. {}",
                kind_name(request.kind),
                request.term,
                self.need()
            )
        })
    }

    /// A snapshot that is being sent, and gets the follower no further.
    fn snapshot(&self) -> Option<String> {
        let (from, to) = (self.leader.id, self.follower.id);
        let chunks = self.leader.last_sent(to, is_snapshot).filter(|chunks| self.is_recent(chunks))?;
        let Some(Content::Snapshot(index)) = chunks.last.content else { return None };

        let sending = format!(
            "{from} has sent {to} {} since {}, the last for the snapshot up to entry {index}",
            counted(chunks.count, "snapshot message"),
            moment(self.cluster.recent)
        );
        let answers = self.cluster.sent_lately(self.follower, from, Function::InstallSnapshotReply);
        let is_unanswered = answers == 0;
        let answers = counted(answers, "answer");

        Some(if is_unanswered {
            format!("{sending}. {to} sends no answer to a snapshot.")
        } else if self.follower.state.commit >= index {
            format!(
                "{sending}. {to} has that entry already and has sent {answers}, but {from} does \
                 not go on from there. {}",
                self.need()
            )
        } else {
            // The records don't show which part is sent or asked for, so either node may be at fault.
            format!(
                "{sending}. {to} has sent {answers}, and still lacks the snapshot.{}",
                match chunks.copies {
                    1 => String::new(),
                    copies => format!(" The last {} that {from} has sent are the same.", count(copies)),
                }
            )
        })
    }

    fn refusal(&self, after: Index, times: u64, request: Content) -> String {
        let (from, to) = (self.leader.id, self.follower.id);
        let refuses = format!("{to} refuses the entries that {from} sends after entry {after}");
        if after <= self.agreed() {
            return format!("{refuses}, although both logs agree up to that entry.");
        }

        let is_heartbeat = matches!(request, Content::Entries { count: 0, .. });
        let has_entries = self.agreed() >= self.leader.log().base();
        let omitted = match self.leader.last_sent(to, is_snapshot) {
            _ if has_entries && is_heartbeat => "sends a heartbeat instead of earlier entries".into(),
            _ if has_entries => "does not go back far enough".into(),
            Some(chunks) => format!("has sent no snapshot since {}", moment(chunks.last.time)),
            None => "sends no snapshot".into(),
        };
        let answers = counted(times, "answer");
        format!("{refuses} ({answers} lately), but {from} {omitted}. {}", self.need())
    }

    fn acknowledgement(&self, acknowledged: Index, request: Content) -> Option<String> {
        let (from, to) = (self.leader.id, self.follower.id);
        let Content::Entries { after: (after, _), count, commit } = request else { return None };
        let agreed = self.agreed();

        Some(if acknowledged > agreed {
            format!("{to} acknowledges entry {acknowledged}, but has the log of {from} only up to {agreed}.")
        } else if acknowledged < self.leader.log().last() && count == 0 {
            format!(
                "{to} acknowledges entry {acknowledged}, and the log of {from} goes on to {}, but {from} \
                 sends it only heartbeats. {}",
                self.leader.log().last(),
                self.need()
            )
        } else if acknowledged < self.leader.log().last() && after > acknowledged {
            format!("{to} acknowledges entry {acknowledged}, but {from} sends it entries only after {after}.")
        } else if acknowledged < self.leader.log().last() {
            format!(
                "{from} keeps sending {to} the entries after {after}, and {to} keeps acknowledging entry \
                 {acknowledged}. {}",
                self.need()
            )
        } else {
            return self.commit(commit);
        })
    }

    /// Why the follower commits less than the leader, whose last message had this commit index.
    fn commit(&self, told: Index) -> Option<String> {
        let (from, to) = (self.leader.id, self.follower.id);
        if self.follower.state.commit < told {
            let own = self.follower.state.commit;
            return Some(format!("{from} tells {to} the commit index {told}, but {to} stays at {own}."));
        }
        let committed = self.leader.state.commit;
        (told < committed)
            .then(|| format!("{from} has committed entry {committed}, but tells {to} only {told}."))
    }
}

/// A leader that takes no commands.
fn refused_commands(cluster: &Cluster<'_>, leader: &Node) -> Option<Suspicion> {
    let (since, reason) = leader.refuses.filter(|(since, _)| cluster.is_long_ago(*since))?;
    let reason = if reason == Refusal::Busy { "it is busy" } else { "it is not the leader" };
    let mut text = format!(
        "{} leads, but has accepted no command since {}. It answers that {reason}.",
        leader.id,
        moment(since)
    );

    let mut from = since;
    if let Some((time, to, TransferStep::Begun | TransferStep::Asked)) = leader.transfer {
        text += &format!(" Its transfer to {to} has been open since {}, and is not aborted.", moment(time));
        from = from.min(time);
    }
    Some(Suspicion::new(text, [leader.id], from, &[Topic::Requests]))
}

fn is_snapshot(content: Option<Content>) -> bool {
    matches!(content, Some(Content::Snapshot(_)))
}
