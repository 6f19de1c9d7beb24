//! Where a change of members, a leadership transfer, a client's request or a compaction came to a halt.

use super::cluster::{Challenge, Cluster, Request};
use super::node::{Node, is_answer, is_request};
use super::steps::Topic;
use super::{Suspicion, before, portrait, stalls};
use squall_core::ids::{NodeId, NodeSet};
use squall_core::replica::{Change, ChangeStep, Content, Role, TransferStep};
use squall_core::time::{Duration, Time};
use squall_core::trace::Operation;
use squall_judges::format::{moment, short};
use squall_judges::{Order, OrderState};

/// A change of members that did not lead to the members that were expected.
pub(super) fn change(cluster: &Cluster<'_>, order: &Order, change: Change) -> Option<Suspicion> {
    let leader = cluster.node(order.leader)?;
    let id = leader.id;
    let mut nodes: Vec<NodeId> = [id].into_iter().chain(subjects(change, leader).iter()).collect();
    let mut from = order.from;
    let after = match order.since.since(order.from) {
        Duration::ZERO => "at once".into(),
        length => format!("after {}", short(length)),
    };

    let text = match order.state {
        OrderState::ChangeRefused(why) => {
            let mut text = format!("{id} refused to {change}, and says that {why}. {}", standing(leader));

            // Then the refusal is right, and the mistake lies in that earlier change.
            if let Some((time, earlier, ChangeStep::Begun | ChangeStep::CaughtUp { .. })) = leader.change {
                text += &format!(" {}", open_change(cluster, leader, earlier, time));
                nodes = [id].into_iter().chain(subjects(earlier, leader).iter()).collect();
                from = time;
            }
            text
        }
        OrderState::GivenUp(Some(why)) => {
            let mut text = format!("{id} gave up the change to {change} {after}, and says that {why}.");
            let is_own = |challenge: &&Challenge| challenge.time >= from && challenge.is_in_own_term;
            if let Some(Challenge { leader, time, .. }) = cluster.challenges.iter().find(is_own) {
                text += &format!(" {leader} had stepped down in its own term at {}.", moment(*time));
            }
            for node in nodes.iter().filter(|node| **node != id).filter_map(|node| cluster.node(*node)) {
                text += &format!(" {}", last_answer(cluster, leader, node));
            }
            text
        }
        OrderState::Done => {
            let members = portrait::members(leader.members());
            let mut text = format!(
                "{id} reported the change to {change} as done {after}, and its configuration is {members}."
            );

            let entry = leader.state.process.members_index;
            let dissents = |node: &&Node| node.state.commit >= entry && node.members() != leader.members();
            if let Some(other) = cluster.healthy().find(dissents) {
                let members = portrait::members(other.members());
                text += &format!(
                    " {} has committed entry {entry} too, but its configuration is {members}.",
                    other.id
                );
                nodes.insert(1, other.id);
            }
            text
        }
        OrderState::Overtaken(next) => format!("{id} began to {change}, but {next} was elected {after}."),
        _ => format!(
            "{id} began to {change}, and never ended that. {}",
            open_change(cluster, leader, change, from)
        ),
    };

    let is_down = |node: &NodeId| cluster.node(*node).is_some_and(|node| !node.runs());
    let adds_voter = !matches!(change, Change::Remove(_) | Change::Demote(_) | Change::AddLearner(_));
    let has_waited = order.since.since(order.from) >= cluster.plan.cluster.raft.election_timeout.0;
    let may_give_up = matches!(order.state, OrderState::GivenUp(_))
        && adds_voter
        && has_waited
        && nodes.iter().any(is_down);
    let suspicion = Suspicion::new(text, nodes, from, &[Topic::Replication]);
    Some(suspicion.excused_if(may_give_up, "A leader may give up on a new voter that is down."))
}

/// The nodes that a change adds, promotes or removes.
pub(super) fn subjects(change: Change, leader: &Node) -> NodeSet {
    match change {
        Change::AddLearner(node)
        | Change::AddVoter(node)
        | Change::Promote(node)
        | Change::Demote(node)
        | Change::Remove(node)
        | Change::Replace { new: node, .. } => NodeSet::from_iter([node]),
        Change::SetVoters(voters) => {
            NodeSet::from(voters).iter().filter(|node| !leader.members().votes(*node)).collect()
        }
    }
}

/// What the records show of the usual reasons to refuse a change or a transfer.
fn standing(node: &Node) -> String {
    let has_own_commit = node.committed_term == node.term();
    let commit =
        if has_own_commit { "has committed an entry of that term" } else { "has no commit in that term" };
    let change = match node.change {
        Some((time, change, ChangeStep::Begun | ChangeStep::CaughtUp { .. })) => {
            format!("has not ended its change to {change} of {}", moment(time))
        }
        _ => "has no open change".into(),
    };
    let transfer = match node.transfer {
        Some((time, to, TransferStep::Begun | TransferStep::Asked)) => {
            format!("has not ended its transfer to {to} of {}", moment(time))
        }
        _ => "has no open transfer".into(),
    };
    format!(
        "By its records it {} in term {}, {commit}, {change}, and {transfer}.",
        portrait::role(node),
        node.term()
    )
}

/// What a node has last acknowledged to its leader, and when.
fn last_answer(cluster: &Cluster<'_>, leader: &Node, node: &Node) -> String {
    let Some(answer) = leader.last_heard(node.id, is_answer) else {
        return match leader.last_sent(node.id, is_request) {
            _ if !cluster.shows_contents() => {
                format!("{} had applied entry {}.", node.id, node.state.applied)
            }
            Some(_) => format!("{} had not answered yet.", node.id),
            None => format!("It had sent {} nothing.", node.id),
        };
    };
    let said = match answer.last.content {
        Some(Content::Acknowledgement(index)) => {
            format!("acknowledged entry {index} of {}", leader.log().last())
        }
        _ => "refused entries".into(),
    };
    format!("{} had last {said}, at {}.", node.id, moment(answer.last.time))
}

/// The next step of a change that has been open `since` some time.
fn open_change(cluster: &Cluster<'_>, leader: &Node, change: Change, since: Time) -> String {
    if leader.role() != Role::Leader || !leader.runs() {
        return format!("It {} by {}.", portrait::role(leader), moment(cluster.now));
    }
    if cluster.hides_logs {
        return format!("Its configuration is {}.", portrait::members(leader.members()));
    }
    if cluster.is_long_ago(since) && leader.members_written_at.is_some_and(|time| !cluster.is_long_ago(time))
    {
        return "It keeps appending entries with members.".into();
    }

    let written = cluster.view.members.held_by(&leader.state).next().map(|((index, _), _)| index);
    if let Some(entry) = written.filter(|entry| *entry > leader.state.commit) {
        let stall = stalls::suspicion(cluster).map_or(String::new(), |stall| format!(" {}", stall.text));
        return format!("Its last entry with members, {entry}, is not committed.{stall}");
    }
    if let Some(entry) = written.filter(|entry| *entry > leader.state.process.members_index) {
        return format!("It has committed the configuration of entry {entry}, but does not use it.");
    }
    if leader.members().is_joint() {
        let entry = leader.state.process.members_index;
        return format!(
            "It has committed the joint configuration of entry {entry}, but appends no entry that leaves it."
        );
    }

    let mut text = if leader.members_written_at < Some(since) {
        "It has appended no entry with members for it.".into()
    } else {
        format!(
            "It has committed entry {} with members, but takes no further step.",
            leader.state.process.members_index
        )
    };
    let members =
        subjects(change, leader).iter().filter(|node| *node != leader.id && leader.members().contains(*node));
    for node in members.filter_map(|node| cluster.node(node)) {
        let stall =
            stalls::stalled_link(cluster, leader, node).filter(|_| cluster.is_long_ago(node.progressed));
        text += &format!(" {}", stall.unwrap_or_else(|| last_answer(cluster, leader, node)));
    }
    text
}

/// A leader that stays in a joint configuration, although it has committed it.
pub(super) fn lasting_joint(cluster: &Cluster<'_>) -> Option<Suspicion> {
    let leader = cluster.leader().filter(|leader| leader.members().is_joint())?;
    let entry = leader.state.process.members_index;
    let ((last_written, _), _) = cluster.view.members.held_by(&leader.state).next()?;
    if entry > leader.state.commit || last_written > entry {
        return None;
    }

    let text = format!(
        "{} has led since {} and has committed the joint configuration of entry {entry}, but appends no \
         entry that leaves it.",
        leader.id,
        moment(leader.role_since)
    );
    Some(Suspicion::new(text, [leader.id], leader.role_since, &[Topic::Replication]))
}

/// The member that is furthest behind its leader.
pub(super) fn furthest_behind(cluster: &Cluster<'_>) -> Option<Suspicion> {
    let leader = cluster.leader().filter(|_| !cluster.hides_logs)?;
    let members = cluster.healthy().filter(|node| leader.members().contains(node.id));
    let behind = members.filter(|node| node.log().last() < leader.state.commit);
    let follower = behind.min_by_key(|node| node.log().last())?;

    let text = format!(
        "{} has committed entry {}, but the log of {} ends at entry {}. {}",
        leader.id,
        leader.state.commit,
        follower.id,
        follower.log().last(),
        last_answer(cluster, leader, follower)
    );
    Some(Suspicion::new(text, [leader.id, follower.id], cluster.recent, &[Topic::Replication]))
}

/// A transfer after which the successor did not lead (thesis, section 3.10). `cluster` is at its deadline.
pub(super) fn transfer(cluster: &Cluster<'_>, order: &Order, to: NodeId) -> Option<Suspicion> {
    let leader = cluster.node(order.leader)?;
    let successor = cluster.node(to)?;
    let id = leader.id;
    let began = format!("{id} began a transfer to {to} at {}", moment(order.from));
    let asked = leader.asked_successor.filter(|(time, _)| *time >= order.from);
    let has_campaigned = successor.campaigned_at >= Some(order.from);

    let mut text = match (order.state, asked, has_campaigned) {
        (OrderState::HandoverRefused(why), ..) => {
            format!("{id} refused a transfer to {to}, and says that {why}. {}", standing(leader))
        }
        (_, None, false) => {
            format!("{began}, but did not ask it to campaign. {}", last_answer(cluster, leader, successor))
        }
        (_, Some((asked, _)), false) => {
            format!("{began}, and asked it to campaign at {}, but {to} did not.", moment(asked))
        }
        (_, _, true) => {
            let mut text = format!("{began}. {to} campaigned, but did not take over.");
            for (voter, (_, why)) in successor.refusals.iter().filter(|(_, (time, _))| *time >= order.from) {
                text += &format!(" {voter} refused: {why}.");
            }
            text
        }
    };

    // A successor needs the whole log, so the leader has to wait for it and to take no commands.
    if let Some((_, Some(entry))) = asked {
        text += &format!(" {id} asked it to campaign before {to} had acknowledged entry {entry}.");
    }
    if let Some(time) = leader.accepted_in_transfer_at.filter(|time| *time >= order.from) {
        text += &format!(" {id} accepted a command during the transfer, at {}.", moment(time));
    }
    Some(Suspicion::new(
        text,
        [id, to],
        order.from,
        &[Topic::Replication, Topic::Elections, Topic::Exchanges],
    ))
}

/// The first recent request that got no answer, or else the first read that was refused.
pub(super) fn unserved_request(cluster: &Cluster<'_>) -> Option<Suspicion> {
    unanswered_request(cluster, cluster.now, cluster.timeout()).or_else(|| {
        let Request { record, time, node, .. } = cluster.refused_read?;
        let text = format!(
            "{node} refused a read at {}, although it serves reads and knew the leader.",
            moment(time)
        );
        Some(Suspicion { pinned: Some(record), ..Suspicion::new(text, [node], time, &[Topic::Requests]) })
    })
}

/// The first recent request that a healthy node has left without an answer for more than `patience`, `by`
/// some time.
pub(super) fn unanswered_request(cluster: &Cluster<'_>, by: Time, patience: Duration) -> Option<Suspicion> {
    let is_healthy = |id| cluster.healthy().any(|node| node.id == id);
    let open = cluster.unanswered.values().filter(|request| by.since(request.time) > patience);
    let request = open.filter(|request| is_healthy(request.node)).min_by_key(|request| request.record)?;

    let what = match request.operation {
        Some(Operation::Get { .. }) => "read",
        Some(_) => "write",
        None => "request",
    };
    let node = cluster.node(request.node)?;
    let text = format!(
        "{} {}, and received a {what} at {} that it had not answered by {}.",
        node.id,
        portrait::role(node),
        moment(request.time),
        moment(by)
    );

    // A read needs the leader, and the leader needs the answer of a follower.
    let leader = cluster.leader().map(|leader| leader.id);
    let is_other_voter = |id: &NodeId| Some(*id) != leader && *id != node.id && node.members().votes(*id);
    let follower = cluster.healthy().map(|node| node.id).find(is_other_voter);
    let nodes = [node.id].into_iter().chain(leader).chain(follower);

    // The replication of other clients' writes would crowd out the steps of a read.
    let topics: &[Topic] = match request.operation {
        Some(Operation::Get { .. }) => &[Topic::Requests, Topic::Exchanges],
        _ => &[Topic::Requests, Topic::Exchanges, Topic::Replication],
    };
    let mut suspicion = Suspicion::new(text, nodes, request.time, topics);
    suspicion.pinned = Some(request.record);
    Some(suspicion)
}

/// The node with the longest log, which lacks a snapshot or a compaction.
pub(super) fn long_log(cluster: &Cluster<'_>) -> Option<Suspicion> {
    let node =
        cluster.healthy().max_by_key(|node| node.log().last().0.saturating_sub(node.log().base().0))?;
    let (id, applied) = (node.id, node.state.applied);
    let first = node.log().base().next();

    let (text, from) = match node.snapshot {
        None => (format!("{id} has applied entry {applied}, but takes no snapshot."), cluster.recent),
        Some((index, time)) => {
            let mut text = format!(
                "{id} got its last snapshot, up to entry {index}, at {}, and has applied entry {applied} \
                 by {}.",
                moment(time),
                moment(cluster.now)
            );
            if first <= index && !cluster.hides_logs {
                text += &format!(" Its log is not compacted up to there, and begins at entry {first}.");
            }
            (text, before(time, cluster.timeout()))
        }
    };
    Some(Suspicion::new(text, [id], from, &[Topic::Compaction]))
}
