//! Mistakes of voters and candidates (sections 5.2 and 5.4.1 of the Raft paper).

use super::node::{HardState, Node};
use super::{Arrival, Audit, Harm, Message, Mistake, Request};
use squall_core::ids::{NodeId, NodeSet, Term};
use squall_core::replica::{Content, Role};
use squall_core::trace::Record;

impl Audit {
    /// A node sends its vote.
    pub(super) fn voted(&mut self, slot: usize, candidate: NodeId, vote: &Message) {
        self.shows_votes = true;
        let node = &mut self.nodes[slot];
        node.promised = node.promised.max(vote.term);
        node.votes.get_or_insert(vote.term, (candidate, vote.sent));

        // A vote for a worse log becomes a mistake only if the candidate wins with that log.
        if let Some(mistake) = vote_for_worse_log(node, candidate, vote) {
            self.doubtful_votes.insert(vote.sent, (vote.last, mistake));
        }

        let mistake = second_vote(node, candidate, vote).or_else(|| vote_not_durable(node, candidate, vote));
        self.mistakes.extend(mistake);
    }

    /// A leader sends entries or a heartbeat.
    pub(super) fn led(&mut self, slot: usize, message: &Message) {
        let node = &mut self.nodes[slot];
        let term = message.term;
        let is_first = term > node.promised;
        node.promised = node.promised.max(term);

        // A leader that forgets its term in a crash could be elected in the same term again.
        if is_first && node.durable_hard_state().is_some_and(|durable| durable.term < term) {
            let what =
                format!("{} acts as the leader of term {term} before that term is on its disk", node.id);
            let written = node.hard_states.last().map(|state| state.record);
            let mistake = Mistake::new(message.sent, Harm::Term(term, node.id), what);
            self.mistakes.push(mistake.shown_by(written).shown_by(node.role_record));
        }
    }

    /// A node changes its role or its term.
    pub(super) fn changed_role(&mut self, slot: usize, role: Role, term: Term, record: &Record) {
        let node = &mut self.nodes[slot];
        let leads_already = node.role == Role::Leader && node.term == term;
        node.role = role;
        node.term = term;
        node.role_record = Some(record.id);

        if role == Role::Candidate {
            node.votes.get_or_insert(term, (node.id, record.id));
        }
        if role == Role::Leader && !leads_already {
            self.won(slot, record);
        }
    }

    /// A node has become the leader of its term.
    fn won(&mut self, slot: usize, record: &Record) {
        // A new leader knows nothing about the logs of its followers.
        let node = &mut self.nodes[slot];
        node.matched.clear();
        node.late.clear();
        self.leaders.get_or_insert(node.term, (node.id, record.id));

        let node = &self.nodes[slot];
        let mistake = self.victory_without_quorum(node, record).or_else(|| lost_claim(node));
        self.mistakes.extend(mistake);

        // Protocols like Paxos elect any log, and bring it up to date before its node leads. So a vote was
        // wrong only if the winner's log is still behind the voter's.
        for vote in votes(node) {
            if let Some((voters_last, mistake)) = self.doubtful_votes.get(&vote.message.sent)
                && *voters_last > node.last()
            {
                self.mistakes.push(mistake.clone());
            }
        }
    }

    /// A node has become the leader with too few votes.
    fn victory_without_quorum(&self, node: &Node, record: &Record) -> Option<Mistake> {
        let Node { id, term, .. } = *node;
        let voters: NodeSet = votes(node).filter_map(|vote| vote.from.as_node()).chain([id]).collect();

        // Votes can be counted only if the implementation reveals them.
        let is_blind = !self.shows_votes && node.ballots.is_empty();
        if is_blind || node.members.may_be_quorum(voters) {
            return None;
        }

        let counted = miscounted_ballot(node, voters, record);
        let what = match counted.map(|ballot| (ballot.from, ballot.message)) {
            Some((from, vote)) if vote.grants_vote => {
                format!("{id} wins term {term} with a vote that {from} gave in term {}", vote.term)
            }
            Some((from, Message { content: Some(Content::Vote(true)), .. })) => {
                format!("{id} counts a pre-vote of {from} as a vote")
            }
            Some((from, _)) => format!("{id} counts a refusal of {from} as a vote"),
            None => format!("{id} wins term {term} with the votes of {voters}, {}", node.members.no_quorum()),
        };

        let answers = votes(node).chain(counted).flat_map(Arrival::records);
        let mistake = Mistake::new(record.id, Harm::Term(term, id), what);
        Some(mistake.shown_by(answers).shown_by(node.members.records()))
    }
}

/// The answer that a winner has most likely counted, although its sender is not among the `voters`.
fn miscounted_ballot<'a>(node: &'a Node, voters: NodeSet, victory: &Record) -> Option<&'a Arrival> {
    // A node that overlooks one half of a joint configuration wins without any further answer.
    if node.members.is_half_quorum(voters) {
        return None;
    }

    // The answer that ended the election says most. Otherwise an earlier vote was counted.
    let others = node.ballots.values().filter(|ballot| ballot.is_from_outside(voters));
    let suspects =
        others.filter(|ballot| ballot.message.grants_vote || Some(ballot.delivered) == victory.cause);
    suspects.max_by_key(|ballot| ballot.delivered)
}

/// The votes that a node has received in its term.
fn votes(node: &Node) -> impl Iterator<Item = &Arrival> {
    node.granted.iter().filter(|((term, _), _)| *term == node.term).map(|(_, vote)| vote)
}

/// A new leader was elected for a log that it does not have.
fn lost_claim(node: &Node) -> Option<Mistake> {
    for vote in votes(node) {
        let Some(request) = vote.message.request else { continue };
        if request.claim <= node.last() {
            continue;
        }

        let (term, index) = request.claim;
        let (own_term, own_index) = node.last();
        let what = format!(
            "{} asks for votes with a log up to entry {index} of term {term}, but wins with one up to \
             entry {own_index} of term {own_term}",
            node.id
        );
        let restart = node.booted.filter(|booted| *booted > request.sent);
        let mistake = Mistake::new(request.sent, Harm::Term(node.term, node.id), what);
        return Some(mistake.shown_by(vote.exchange()).shown_by(restart));
    }
    None
}

/// A node votes for two candidates in one term.
fn second_vote(node: &Node, candidate: NodeId, vote: &Message) -> Option<Mistake> {
    let term = vote.term;
    let (first, given) = *node.votes.get(&term)?;
    if first == candidate {
        return None;
    }

    // A restart or a change of role since the first vote may be what made the node forget it.
    let since = [node.booted, node.role_record].into_iter().flatten().filter(|record| *record > given);
    let what = format!("{} votes for {candidate} in term {term}, after a vote for {first}", node.id);
    Some(Mistake::new(vote.sent, Harm::Term(term, node.id), what).shown_by(since).shown_by([given]))
}

/// A node votes for a candidate whose log was behind its own when the request arrived.
fn vote_for_worse_log(node: &Node, candidate: NodeId, vote: &Message) -> Option<Mistake> {
    let candidacy = node.candidacies.get(&(candidate.into(), vote.term))?;
    let claim = candidacy.arrival.as_request().claim;
    if candidacy.own_last <= claim {
        return None;
    }
    let harms = Harm::Term(vote.term, node.id);
    let request = candidacy.arrival.records();

    // The vote is right for a log that ends with the entries that a snapshot should have replaced.
    if node.suffix.is_some_and(|suffix| suffix.last <= claim)
        && let Some(kept) = node.kept_suffix(vote.sent)
    {
        return Some(kept.harming(harms).shown_by(request));
    }

    let (term, index) = claim;
    let (own_term, own_index) = candidacy.own_last;
    let what = format!(
        "{} votes for {candidate}, whose log ends at entry {index} of term {term}. Its own log is more up \
         to date: it ends at entry {own_index} of term {own_term}",
        node.id
    );
    let own_log = candidacy.own_records.into_iter().flatten();
    Some(Mistake::new(vote.sent, harms, what).shown_by(own_log).shown_by(request))
}

/// A node sends a vote that it would forget in a crash.
fn vote_not_durable(node: &Node, candidate: NodeId, vote: &Message) -> Option<Mistake> {
    let term = vote.term;
    let has_vote = |state: &HardState| state.term == term && state.vote == Some(candidate);

    // A later term on the disk rules out a second vote as well.
    let durable = node.durable_hard_state()?;
    if has_vote(durable) || durable.term > term {
        return None;
    }

    let written = node.hard_states.iter().find(|state| has_vote(state));
    let how = if written.is_some() { "before the vote is on its disk" } else { "without writing the vote" };
    let what = format!("{} votes for {candidate} in term {term} {how}", node.id);

    let request = vote.request.into_iter().flat_map(Request::records);
    let write = written.or(node.hard_states.last()).map(|state| state.record);
    Some(Mistake::new(vote.sent, Harm::Term(term, node.id), what).shown_by(request).shown_by(write))
}
