//! Mistakes of voters and candidates (sections 5.2 and 5.4.1 of the Raft paper).

use super::node::Node;
use super::{Arrival, Audit, Harm, Message, Mistake};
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
        let worse = vote_for_worse_log(node, candidate, vote);
        self.doubtful_votes.extend(worse.map(|mistake| (vote.sent, (vote.last, mistake))));
        let mistake = second_vote(node, candidate, vote).or_else(|| vote_not_durable(node, candidate, vote));
        self.mistakes.extend(mistake);
    }

    /// A leader sends entries or a heartbeat.
    pub(super) fn led(&mut self, slot: usize, message: &Message) {
        let (node, term) = (&mut self.nodes[slot], message.term);
        let is_first = term > node.promised;
        node.promised = node.promised.max(term);
        if is_first && node.durable_hard_state().is_some_and(|durable| durable.term < term) {
            let what =
                format!("{} acts as the leader of term {term} before that term is on its disk", node.id);
            let written = node.hard_states.last().map(|state| state.record);
            let mistake = Mistake::new(message.sent, Harm::Term(term, node.id), what);
            self.mistakes.push(mistake.shown_by(written.into_iter().chain(node.role_record)));
        }
    }

    pub(super) fn changed_role(&mut self, slot: usize, (role, term): (Role, Term), record: &Record) {
        let node = &mut self.nodes[slot];
        let wins = role == Role::Leader && (node.role, node.term) != (role, term);
        (node.role, node.term, node.role_record) = (role, term, Some(record.id));
        if role == Role::Candidate {
            node.votes.get_or_insert(term, (node.id, record.id));
        }
        if wins {
            node.matched.clear();
            node.late.clear();
            self.leaders.get_or_insert(term, (node.id, record.id));
            let node = &self.nodes[slot];
            self.mistakes.extend(self.victory_without_quorum(node, record).or_else(|| lost_claim(node)));
            // Protocols like Paxos elect any log, and bring it up to date before its node leads.
            let doubtful = votes(node).filter_map(|vote| self.doubtful_votes.get(&vote.message.sent));
            let wrong = doubtful.filter(|(last, _)| *last > node.last());
            self.mistakes.extend(wrong.map(|(_, mistake)| mistake.clone()));
        }
    }

    fn victory_without_quorum(&self, node: &Node, record: &Record) -> Option<Mistake> {
        let (id, term) = (node.id, node.term);
        let voters: NodeSet = votes(node).filter_map(|vote| vote.from.as_node()).chain([id]).collect();
        let is_blind = !self.shows_votes && node.ballots.is_empty();
        if is_blind || node.members.may_be_quorum(voters) {
            return None;
        }
        let is_uncounted = |it: &&Arrival| it.from.as_node().is_some_and(|from| !voters.contains(from));
        // The answer that ended the election says most. Otherwise an earlier vote was counted.
        let others = node.ballots.values().filter(is_uncounted);
        let counted = others.filter(|it| it.message.grants_vote || Some(it.delivered) == record.cause);
        let counted = counted.max_by_key(|it| it.delivered).filter(|_| !node.members.is_half_quorum(voters));
        let what = match counted.map(|it| (it.from, it.message)) {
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
        Some(
            Mistake::new(record.id, Harm::Term(term, node.id), what)
                .shown_by(answers.chain(node.members.records())),
        )
    }
}

/// The votes that a node has received in its term.
fn votes(node: &Node) -> impl Iterator<Item = &Arrival> {
    node.granted.iter().filter(|((term, _), _)| *term == node.term).map(|(_, vote)| vote)
}

/// A new leader was elected for a log that it does not have.
fn lost_claim(node: &Node) -> Option<Mistake> {
    votes(node).find_map(|vote| {
        let request = vote.message.request?;
        let (term, index) = request.claim;
        let (id, last) = (node.id, node.last());
        ((term, index) > last).then(|| {
            let what = format!(
                "{id} asks for votes with a log up to entry {index} of term {term}, but wins with one up to \
                 entry {} of term {}",
                last.1, last.0
            );
            let mistake = Mistake::new(request.sent, Harm::Term(node.term, node.id), what);
            mistake.shown_by(vote.exchange().chain(node.booted.filter(|booted| *booted > request.sent)))
        })
    })
}

fn second_vote(node: &Node, candidate: NodeId, vote: &Message) -> Option<Mistake> {
    let (id, term) = (node.id, vote.term);
    let (first, given) = *node.votes.get(&term).filter(|(first, _)| *first != candidate)?;
    let what = format!("{id} votes for {candidate} in term {term}, after a vote for {first}");
    let since = [node.booted, node.role_record].into_iter().flatten().filter(|record| *record > given);
    Some(Mistake::new(vote.sent, Harm::Term(term, node.id), what).shown_by(since.chain([given])))
}

fn vote_for_worse_log(node: &Node, candidate: NodeId, vote: &Message) -> Option<Mistake> {
    let candidacy = node.candidacies.get(&(candidate.into(), vote.term))?;
    let claim = candidacy.arrival.as_request().claim;
    let (own_term, own_index) = Some(candidacy.own_last).filter(|own| *own > claim)?;
    let what = format!(
        "{} votes for {candidate}, whose log ends at entry {} of term {}. Its own log is more up to date: it \
         ends at entry {own_index} of term {own_term}",
        node.id, claim.1, claim.0
    );
    let own = candidacy.own_records.into_iter().flatten();
    let mistake = Mistake::new(vote.sent, Harm::Term(vote.term, node.id), what).shown_by(own);
    // The vote is right for a log that ends with the entries that a snapshot should have replaced.
    let kept = node.kept_suffix(vote.sent).filter(|_| node.suffix.is_some_and(|it| it.last <= claim));
    let mistake = kept.map_or(mistake, |kept| Mistake { harms: Harm::Term(vote.term, node.id), ..kept });
    Some(mistake.shown_by(candidacy.arrival.records()))
}

fn vote_not_durable(node: &Node, candidate: NodeId, vote: &Message) -> Option<Mistake> {
    let (id, term) = (node.id, vote.term);
    let durable = node.durable_hard_state()?;
    if durable.term > term || (durable.term, durable.vote) == (term, Some(candidate)) {
        return None;
    }
    let written = node.hard_states.iter().find(|it| (it.term, it.vote) == (term, Some(candidate)));
    let how = if written.is_some() { "before the vote is on its disk" } else { "without writing the vote" };
    let what = format!("{id} votes for {candidate} in term {term} {how}");
    let write = written.or(node.hard_states.last()).map(|state| state.record);
    let request = vote.request.into_iter().flat_map(|request| request.records());
    Some(Mistake::new(vote.sent, Harm::Term(term, node.id), what).shown_by(request.chain(write)))
}
