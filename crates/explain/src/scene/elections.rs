//! Why no leader is elected, and why a working leader lost its office or kept it for too long.

use super::cluster::{Challenge, Cluster};
use super::node::{Node, Traffic, is_answer, is_candidacy, is_request};
use super::steps::Topic;
use super::{Suspicion, before, portrait, stalls};
use squall_core::ids::{NodeId, NodeSet};
use squall_core::replica::{Content, Role};
use squall_core::time::Time;
use squall_judges::format::{moment, short};
use std::cmp::Reverse;

const TOPICS: &[Topic] = &[Topic::Elections, Topic::Exchanges];

/// The step of an election that does not come.
pub(super) fn no_leader(cluster: &Cluster<'_>) -> Option<Suspicion> {
    if !cluster.shows_contents() || cluster.hides_logs {
        let text = if cluster.is_silent() {
            "Nobody leads, and no node has sent a message to another."
        } else if cluster.hides_logs {
            "Nobody leads. The implementation hides its logs, so only the steps can show why."
        } else {
            "Nobody leads. Squall can't read the implementation's messages, so only the steps can show why."
        };
        let voters = cluster.healthy().filter(|node| node.members().votes(node.id)).map(|node| node.id);
        return Some(Suspicion::new(text.into(), voters, cluster.recent, TOPICS));
    }
    cluster.healthy().find_map(|node| omitted_step(cluster, node)).or_else(|| best_candidate(cluster))
}

/// A step of an election that was up to this node alone.
fn omitted_step(cluster: &Cluster<'_>, node: &Node) -> Option<Suspicion> {
    let id = node.id;
    if let Some((time, role, grants)) = node.unused_quorum {
        let (what, next) =
            if role == Role::Candidate { ("votes", "lead") } else { ("pre-votes", "campaign") };
        let text = format!(
            "{id} had the {what} of {grants} at {}, its own included. They are a quorum, but it did not \
             {next}.",
            moment(time)
        );
        return Some(Suspicion::new(text, [id].into_iter().chain(grants.iter()), cluster.recent, TOPICS));
    }

    if let Some(time) = node.silent_campaign.filter(|time| cluster.is_long_ago(*time)) {
        let omission = match node.members().is_quorum(NodeSet::from_iter([id])) {
            true => "does not lead, although its own vote is a quorum",
            false => "has sent no request for votes since",
        };
        let text = format!("{id} became a candidate at {}, but {omission}.", moment(time));
        return Some(Suspicion::new(text, [id], time, TOPICS));
    }

    let time = node.unsent_vote.filter(|time| cluster.is_long_ago(*time))?;
    let text = format!("{id} wrote a vote for another node at {}, but has sent no vote since.", moment(time));
    Some(Suspicion::new(text, [id], time, TOPICS))
}

/// What keeps the voter with the most up-to-date log from winning.
fn best_candidate(cluster: &Cluster<'_>) -> Option<Suspicion> {
    // No voter may refuse the most up-to-date log, so that node should win.
    let voters = cluster.healthy().filter(|node| node.members().votes(node.id));
    let best = voters.max_by_key(|node| {
        let log = (node.log().term_at(node.log().last()), node.log().last());
        (log, asked(cluster, node).len(), Reverse(node.id))
    })?;
    let id = best.id;
    let suspect = |text, others: NodeSet| {
        Some(Suspicion::new(text, [id].into_iter().chain(others.iter()), cluster.recent, TOPICS))
    };

    let healthy: NodeSet = cluster.healthy().map(|node| node.id).collect();
    let subject = format!(
        "Nobody leads. Of the nodes that count themselves as voters, {id} has the most up-to-date log"
    );

    if !best.members().is_quorum(healthy) {
        let members = portrait::members(best.members());
        let text = format!(
            "{subject}. Its configuration is {members}. The healthy nodes, {healthy}, are not a quorum of it."
        );
        if let Some((voters, time)) = cluster.forced_voters.filter(|(voters, _)| *voters == healthy) {
            let text = format!("{text} But {voters} were made the only voters at {}.", moment(time));
            return Some(Suspicion::new(text, [id], time, TOPICS));
        }

        let is_lost = !cluster.view.members.last_committed().is_quorum(healthy);
        return Some(suspect(text, NodeSet::EMPTY)?.excused_if(is_lost, "No Raft elects a leader then."));
    }
    let asked = asked(cluster, best);
    if asked.is_empty() {
        let text = format!(
            "{subject} and {}, but has sent no request for votes since {}.",
            portrait::role(best),
            moment(cluster.recent)
        );
        return suspect(text, NodeSet::EMPTY);
    }

    let mut text = format!("{subject} but does not win{}.", last_campaign(cluster, best));
    let mut nodes = NodeSet::EMPTY;
    for voter in cluster.healthy().filter(|voter| voter.id != id && best.members().votes(voter.id)) {
        let is_recent = |traffic: &Traffic| traffic.count > 0;
        let answer = voter.last_sent(id, is_vote).filter(is_recent);
        let heard = best.last_heard(voter.id, is_vote).filter(is_recent).map(|heard| heard.last);
        let refusal = best.refusals.get(&voter.id).filter(|(time, _)| *time >= cluster.recent);

        let conduct = match (answer, refusal) {
            _ if !asked.contains(voter.id) => "is not asked".into(),
            (None, _) => "does not answer".into(),
            _ if heard.is_none() => "answers, but is not heard".into(),
            (Some(answer), _) if answer.last.content == Some(Content::Vote(true)) => {
                "grants what it asks for".into()
            }
            (_, Some((_, why))) => format!("has refused it: {why}"),
            (Some(answer), None) if answer.last.content == Some(Content::Vote(false)) => "refuses".into(),
            (Some(_), None) => "grants what it asks for".into(),
        };
        text += &format!(" {} {conduct}{}.", voter.id, last_campaign(cluster, voter));

        // A grant of a pre-vote may name the next term, but a refusal names that of its sender.
        if let Some(heard) = heard
            && heard.content == Some(Content::Vote(false))
            && heard.term > best.term()
        {
            let own = best.term();
            text +=
                &format!(" {id} has received that answer of term {}, but stays in term {own}.", heard.term);
        }
        nodes.insert(voter.id);
    }
    suspect(text, nodes)
}

/// The end of a sentence about a node. Rivals that campaign at the same time split the vote.
fn last_campaign(cluster: &Cluster<'_>, node: &Node) -> String {
    let requests = node.sent.values().filter(|sent| sent.count > 0 && is_candidacy(sent.last.content));
    match requests.map(|sent| sent.last.time).max() {
        Some(time) => format!(" (it last asked for votes at {})", moment(time)),
        None => format!(" (it has not asked for votes since {})", moment(cluster.recent)),
    }
}

/// The nodes that a node has recently asked for a vote or a pre-vote.
fn asked(cluster: &Cluster<'_>, node: &Node) -> NodeSet {
    let is_asked = |voter: &NodeId| node.last_sent(*voter, is_candidacy).is_some_and(|sent| sent.count > 0);
    cluster.nodes.iter().map(|voter| voter.id).filter(is_asked).collect()
}

/// A leader that gave up its office before another node campaigned.
fn resignation(cluster: &Cluster<'_>, leader: &Node, challenge: Challenge) -> Suspicion {
    let contact = last_contacts(cluster, leader);
    let reason = if challenge.is_in_own_term { "in its own term" } else { "for a later term" };
    let text = format!("{} stepped down at {}, {reason}. {contact}", leader.id, moment(cluster.now));
    let nodes = [leader.id].into_iter().chain(leader.members().voters.iter());

    let timeout = cluster.plan.cluster.raft.election_timeout.0;
    let is_cut_off = !hears_quorum(leader, |time| cluster.now.since(time) < timeout);
    Suspicion::new(text, nodes, before(cluster.now, cluster.timeout()), Topic::ALL)
        .excused_if(is_cut_off, "A leader that hears no quorum may step down.")
}

/// The step that cost a leader its office. `cluster` is at the record of that step.
pub(super) fn deposition(cluster: &Cluster<'_>, challenge: Challenge) -> Option<Suspicion> {
    let leader = cluster.node(challenge.leader)?;
    let node = cluster.node(challenge.node)?;
    let from = before(cluster.now, cluster.timeout());
    if node.id == leader.id {
        return Some(resignation(cluster, leader, challenge));
    }

    let options = &cluster.plan.cluster.raft;
    let silence = |node: &Node| {
        let request = node.last_heard(leader.id, is_request)?;
        Some(cluster.now.since(request.last.time))
    };
    let mut text = format!("{} campaigned at {}, while {} led.", node.id, moment(cluster.now), leader.id);
    if let Some(silence) = silence(node) {
        text += &format!(" It had last heard the leader {} before", short(silence));
        let least = options.election_timeout.0;
        text += &if silence < least && cluster.configured_at.is_none() {
            format!(", and its election timeout is at least {least}.")
        } else {
            ".".into()
        };
    }
    if let Some(time) = cluster.configured_at {
        text += &format!(" Settings were changed at {}.", moment(time));
    }

    // A successor needs no timeout and no pre-votes.
    if let Some((time, _)) = leader.asked_successor.filter(|(time, _)| *time >= from) {
        text += &format!(" {} had asked a successor to campaign at {}.", leader.id, moment(time));
    }
    if !leader.members().votes(node.id) {
        text += &format!(" For {}, {} is no voter.", leader.id, node.id);
    }

    // The pre-votes of this round are those that came after its requests.
    let mut grants = NodeSet::from_iter([node.id]);
    for voter in cluster.nodes.iter().filter(|voter| voter.id != node.id) {
        let asked = node.last_sent(voter.id, is_candidacy).map_or(Time::ZERO, |sent| sent.last.time);
        let answer = node.last_heard(voter.id, is_vote).filter(|answer| answer.last.time >= asked.max(from));
        if answer.is_some_and(|answer| answer.last.content == Some(Content::Vote(true))) {
            grants.insert(voter.id);
            text += &match silence(voter) {
                _ if voter.id == leader.id => " The leader itself granted it a pre-vote.".into(),
                Some(silence) => {
                    format!(
                        " {} granted it a pre-vote, and had heard the leader {} before.",
                        voter.id,
                        short(silence)
                    )
                }
                None => String::new(),
            };
        }
    }
    if options.pre_vote && cluster.shows_contents() && !node.members().is_quorum(grants) {
        text += &format!(" It had only the pre-votes of {grants}, which are not a quorum.");
    } else if !options.pre_vote && options.sticky {
        text += " Sticky nodes that hear their leader have to ignore its request.";
    }

    // A leader may be at fault for its silence.
    let sent = leader.last_sent(node.id, is_request);
    let overdue = sent.filter(|sent| cluster.now.since(sent.last.time) >= options.election_timeout.0);
    if let Some(sent) = overdue {
        text += &format!(" {} had sent it no heartbeat since {}.", leader.id, moment(sent.last.time));
    }
    let nodes = [node.id, leader.id].into_iter().chain(grants.iter());

    let has_timed_out = silence(node).is_some_and(|silence| silence >= options.election_timeout.0);
    let may_campaign = has_timed_out && overdue.is_none() && !options.pre_vote && !options.sticky;
    let suspicion = Suspicion::new(text, nodes, from, &[Topic::Elections]);
    Some(
        suspicion.excused_if(may_campaign, "Without `pre_vote` a node that times out may depose its leader."),
    )
}

/// Why a leader that has lost its quorum is not replaced.
pub(super) fn missing_successor(cluster: &Cluster<'_>) -> Option<Suspicion> {
    match lonely_leader(cluster) {
        // It may stay in office, so look for a step that the others have left out.
        Some(lonely) if lonely.is_lawful => stalls::suspicion(cluster).or(Some(lonely)),
        lonely => lonely.or_else(|| stalls::suspicion(cluster)),
    }
}

/// A leader that a quorum keeps answering in vain. Its followers hear it, so no election is due.
pub(super) fn deaf_leader(cluster: &Cluster<'_>) -> Option<Suspicion> {
    let lonely = lonely_leader(cluster)?;
    let leader = cluster.node(lonely.nodes[0])?;
    let answers = |node: &&Node| {
        node.last_sent(leader.id, is_answer).is_some_and(|answer| !cluster.is_long_ago(answer.last.time))
    };
    let loyal = cluster.nodes.iter().filter(answers).map(|node| node.id).chain([leader.id]);
    leader.members().is_quorum(loyal.collect()).then_some(lonely)
}

/// Whether a leader has heard a quorum at times that count as recent.
fn hears_quorum(leader: &Node, is_recent: impl Fn(Time) -> bool) -> bool {
    let is_heard = |node: &NodeId| {
        *node == leader.id
            || leader.last_heard(*node, |_| true).is_some_and(|heard| is_recent(heard.last.time))
    };
    leader.members().is_quorum(leader.members().all().iter().filter(is_heard).collect())
}

/// A leader that goes on although no quorum answers it.
fn lonely_leader(cluster: &Cluster<'_>) -> Option<Suspicion> {
    // Such a leader often has a lasting fault, so it is not among the healthy nodes.
    let leaders = cluster.nodes.iter().filter(|node| node.runs() && node.role() == Role::Leader);

    // Of several, the one of the earliest term lost its quorum first, since that quorum elected the next.
    let leader = leaders
        .filter(|leader| !hears_quorum(leader, |time| !cluster.is_long_ago(time)))
        .min_by_key(|leader| leader.term())?;

    let contact = last_contacts(cluster, leader);
    let text = format!(
        "{} still leads at {}, although it hears no quorum. {contact}",
        leader.id,
        moment(cluster.now)
    );
    let may_stay = !cluster.plan.machine(leader.id).raft.check_quorum;
    let suspicion = Suspicion::new(text, [leader.id], cluster.recent, Topic::ALL);
    Some(suspicion.excused_if(may_stay, "Without `check_quorum` it may stay in office."))
}

/// A sentence on when a leader last heard each of its voters.
fn last_contacts(cluster: &Cluster<'_>, leader: &Node) -> String {
    let mut contacts = Vec::new();
    for voter in
        leader.members().all().iter().filter(|node| *node != leader.id && leader.members().votes(*node))
    {
        contacts.push(match leader.last_heard(voter, |_| true) {
            Some(traffic) => format!("{voter} {} before", short(cluster.now.since(traffic.last.time))),
            None => format!("{voter} never"),
        });
    }
    if contacts.is_empty() {
        "It has no other voter.".into()
    } else {
        format!("It had last heard {}.", contacts.join(", "))
    }
}

pub(super) fn is_vote(content: Option<Content>) -> bool {
    matches!(content, Some(Content::Vote(_)))
}
