//! The reason for an outage without a leader: how the last leader was lost, and what delayed the next.
//!
//! An example is "n1 crashed; then votes were split: n2 was slow". The sentence joins two findings. The
//! `Election` knows how the leader was `lost`, and the `cause` that took most of the time. The `Blame` has a
//! share for each fault or setting behind that.

use super::settings::was_or_were;
use super::{BEFORE_THAT, Parts, append, is_over_by, nodes_of};
use crate::blame::history::History;
use crate::blame::period::{Period, before, quarter};
use crate::blame::{Blame, Share};
use squall_core::ids::{NodeId, NodeSet};
use squall_core::replica::VoteRefusal;
use squall_core::time::Time;
use squall_core::trace::Channel;
use squall_judges::format::moment;
use squall_judges::{Answer, Cause, Election};

/// Up to this many faults and settings are joined by "and". More of them get a clause of their own.
const MAX_JOINED: usize = 2;

/// An outage without a leader, and the shares of its blame in the order in which its reason names them.
struct Reason<'a> {
    history: &'a History<'a>,
    election: &'a Election,
    blame: &'a Blame,
    /// The shares that cost the last leader its office.
    triggers: Vec<&'a Share>,
    /// The shares that delayed the next leader.
    during: Vec<&'a Share>,
    /// The shares that did their harm before the outage. The reason names them last, after "before that".
    earlier: Vec<&'a Share>,
    /// When the node that deposed the leader reached its term, if that was long before the outage.
    old_term_since: Option<Time>,
}

impl History<'_> {
    /// Why there was no leader until this election was over.
    pub(crate) fn why_no_leader(&self, election: &Election, blame: &Blame) -> String {
        let reason = Reason::new(self, election, blame);
        match election.why.before {
            Some((leader, _)) => reason.after_loss_of(leader),
            None => reason.before_first_leader(),
        }
    }
}

impl<'a> Reason<'a> {
    fn new(history: &'a History<'a>, election: &'a Election, blame: &'a Blame) -> Self {
        let Parts { mut triggers, mut during, mut earlier } = history.parts(blame);

        // A node may depose the leader with a term that it reached long ago. Triggers that have long been
        // over are then named under "before that".
        let long_ago = before(election.from, history.max_election_timeout());
        let term_since = election.why.deposed_by.map(|(_, since)| since);
        let old_term_since = term_since.filter(|since| *since < long_ago);
        if old_term_since.is_some() {
            earlier.extend(triggers.extract_if(.., |share| is_over_by(share, long_ago)));
        }

        history.drop_repeats(&mut during, &triggers, election.from);
        Self { history, election, blame, triggers, during, earlier, old_term_since }
    }

    /// The reason for the first outage of a run.
    fn before_first_leader(&self) -> String {
        let history = self.history;
        let voters = history.members(self.election.from).voters;
        if voters.iter().all(|voter| history.plan.cluster.joiners.contains(voter)) {
            return "nobody had led yet: all voters waited to join, and none was bootstrapped".into();
        }

        let long_obstacle = obstacle(self.election.why.cause).filter(|_| self.is_drawn_out());
        let afterwards = self.history.unexplained_wait(self.blame).or(long_obstacle.map(String::from));

        let mut why = String::from("nobody had led yet");
        match self.list(&self.during) {
            Some(hindrances) => {
                append(&mut why, ": ", Some(hindrances));
                append(&mut why, "; then ", afterwards);
            }
            None => append(&mut why, ": ", afterwards),
        }
        why
    }

    /// The reason for an outage that began when this leader was lost.
    fn after_loss_of(mut self, leader: NodeId) -> String {
        // A fault on links takes no voter down, so it must not seem to explain why too few were up.
        let why_no_leader = &self.election.why;
        let lacked_voters =
            why_no_leader.cause == Cause::NoQuorumUp && why_no_leader.lost != Cause::NoQuorumUp;
        let on_links: Vec<&Share> =
            self.during.extract_if(.., |share| lacked_voters && is_on_links(share)).collect();

        let mut why = self.how_lost(leader) + &self.what_delayed();
        append(&mut why, "; ", self.missing_voters());
        append(&mut why, "; also ", self.list(&on_links));
        append(&mut why, "; ", self.why_unchallenged(leader));
        append(&mut why, "; then ", self.history.unexplained_wait(self.blame));
        append(&mut why, BEFORE_THAT, self.history.list(&self.earlier, Time::ZERO));
        why
    }

    /// The beginning of the reason: how this leader lost its office.
    fn how_lost(&self, leader: NodeId) -> String {
        let triggers = self.list(&self.triggers);
        match self.election.why.lost {
            Cause::HandedOver => format!("{leader} handed over"),
            Cause::LeaderDown => triggers.unwrap_or_else(|| format!("{leader} went down")),
            Cause::FrameBelieved => {
                format!("{leader} was deposed by a later term in a corrupted or forged message")
            }
            Cause::NoQuorumUp => {
                let mut clause = format!("too few voters were up for {leader} to lead");
                append(&mut clause, ": ", triggers);
                clause
            }
            _ if self.history.leads(leader, self.election.from) => {
                triggers.unwrap_or_else(|| format!("{leader} could reach no quorum"))
            }
            _ => self.how_role_ended(leader, triggers),
        }
    }

    /// How a leader came to leave its role: it was deposed, or it stepped down. `triggers` says what the
    /// faults did that began the outage.
    fn how_role_ended(&self, leader: NodeId, triggers: Option<String>) -> String {
        if let Some((rival, _)) = self.election.why.deposed_by {
            let deposed = format!("{rival} deposed {leader}");
            return match (triggers, self.old_term_since) {
                (Some(triggers), _) => format!("{deposed}: {triggers}"),
                (None, Some(since)) => {
                    format!("{deposed} with a term that it had reached at {}", moment(since))
                }
                (None, None) => {
                    format!("{deposed}: its election timeout ran out before it heard from {leader}")
                }
            };
        }

        // If a fault stopped the leader or told it to leave, the clause of that fault says it all.
        if self.was_stopped(leader) || self.triggers.iter().any(|share| is_order(share, leader)) {
            return triggers.unwrap_or_default();
        }

        let mut clause = format!("{leader} stepped down: it had heard from no quorum");
        append(&mut clause, ", since ", triggers);
        clause
    }

    /// What delayed the next leader, with the punctuation that joins it to the text before; empty if only a
    /// timer had to run out.
    fn what_delayed(&self) -> String {
        // `how_lost` has already named an obstacle that also cost the leader its office.
        let cause = self.election.why.cause;
        let new_obstacle = obstacle(cause).filter(|_| cause != self.election.why.lost);
        let named_shares = self.triggers.len() + self.during.len();

        match (self.list(&self.during), new_obstacle) {
            (Some(hindrances), Some(obstacle)) => format!("; then {obstacle}: {hindrances}"),
            (Some(hindrances), None) if named_shares > MAX_JOINED => format!("; also {hindrances}"),
            (Some(hindrances), None) => format!(", and {hindrances}"),
            (None, Some(obstacle)) => self.unblamed_obstacle(obstacle),
            (None, None) => String::new(),
        }
    }

    /// The words for an obstacle behind which no further fault stands, with their punctuation. They are empty
    /// for an obstacle that any election can have, such as one split vote.
    fn unblamed_obstacle(&self, obstacle: &str) -> String {
        let cause = self.election.why.cause;
        if cause == Cause::NoQuorumUp {
            return format!(", so {obstacle}");
        }

        let refusals_explain = cause == Cause::VotesRefused && self.blame.wait.is_none();
        if !(self.is_drawn_out() || refusals_explain) {
            return String::new();
        }

        let mut clause = format!("; then {obstacle}");
        append(&mut clause, ": ", self.loyal_voters());
        clause
    }

    /// Names the voters that refused candidates because they still followed the last leader. None if there
    /// are none, or if refusals were not the main obstacle.
    fn loyal_voters(&self) -> Option<String> {
        if self.election.why.cause != Cause::VotesRefused {
            return None;
        }
        let (leader, term) = self.election.why.before?;

        let mut loyal = NodeSet::EMPTY;
        for candidacy in &self.election.why.candidacies {
            for reply in candidacy.replies.iter().filter(|reply| reply.voter != leader) {
                let role = self.history.roles(reply.voter, candidacy.at).last();
                let follows_old_leader = role.is_some_and(|role| role.is_led && role.term == term);
                if follows_old_leader && reply.answer == Answer::Refused(Some(VoteRefusal::LeaderCurrent)) {
                    loyal.insert(reply.voter);
                }
            }
        }
        (!loyal.is_empty()).then(|| format!("{loyal} still took {leader} for the leader"))
    }

    /// What the blamed faults don't tell about an outage in which too few voters were up: that only one voter
    /// was left, that others were down as well, or that only learners were left.
    fn missing_voters(&self) -> Option<String> {
        if self.election.why.cause != Cause::NoQuorumUp {
            return None;
        }

        let members = self.history.members(self.election.from);
        let began_with_several = self.history.members(Time::ZERO).voters.len() > 1;
        if members.voters.len() == 1 && !members.is_joint() && began_with_several {
            return Some(format!("{} was the only voter left", members.voters));
        }

        // The reason already names the nodes whose processes are in the evidence.
        let evidence = self.blame.shares.iter().flat_map(|share| &share.evidence);
        let channels = evidence.map(|piece| piece.root.channel);
        let named = nodes_of(channels.filter(|channel| matches!(channel, Channel::Process(_))));

        let is_unnamed_voter = |node: &NodeId| members.votes(*node) && !named.contains(*node);
        let down = self.nodes_long_down();
        let others: NodeSet = down.iter().filter(is_unnamed_voter).collect();
        if !others.is_empty() {
            return Some(format!("{others} {} down too", was_or_were(others)));
        }

        let is_up = |node: &NodeId| !down.contains(*node) && !named.contains(*node);
        let learners: NodeSet = members.learners.iter().filter(is_up).collect();
        (!learners.is_empty() && !members.voters.iter().any(|node| is_up(&node)))
            .then(|| format!("{learners} had not been promoted, and so could not vote"))
    }

    /// The nodes that a crash or a stop kept down for at least a quarter of the outage.
    fn nodes_long_down(&self) -> NodeSet {
        let outage = Period::from(self.election.period());

        let mut nodes = NodeSet::EMPTY;
        for stretch in self.history.stretches(outage) {
            let Channel::Process(node) = stretch.channel else { continue };
            let action = self.history.ledger.action(stretch.by);
            let is_down = action.is_some_and(|kind| kind.takes_down() && !kind.leaves_damage());
            let overlap = Period::new(stretch.from.max(outage.from), stretch.to.min(outage.to));
            let is_long = overlap.length() >= quarter(outage.length());
            if is_down && is_long && self.history.ledger.was_down(node, (outage.from, outage.to)) {
                nodes.insert(node);
            }
        }
        nodes
    }

    /// Explains why nobody campaigned, if this leader heard no quorum but its followers still heard it.
    fn why_unchallenged(&self, leader: NodeId) -> Option<String> {
        let election = self.election;
        let is_candidacy_overdue =
            election.candidates.is_empty() && election.vacant > self.history.max_election_timeout();
        let went_on_leading = election.why.lost == Cause::LeaderCutOff
            && self.history.leads(leader, election.from)
            && !self.was_stopped(leader);

        (is_candidacy_overdue && went_on_leading)
            .then(|| format!("the heartbeats of {leader} still arrived, so nobody campaigned"))
    }

    /// Whether the election took unusually long while nothing was in its way, and the software is not to
    /// blame for that. The reason then names what kept the votes away.
    const fn is_drawn_out(&self) -> bool {
        self.blame.is_overdue && !self.blame.has_waited
    }

    /// Whether a trigger of the outage kept the process of this leader from working.
    fn was_stopped(&self, leader: NodeId) -> bool {
        let mut evidence = self.triggers.iter().flat_map(|share| &share.evidence);
        evidence.any(|piece| self.history.stops(&piece.stretch, leader))
    }

    /// What the sources of these shares did; none if there are no shares.
    fn list(&self, shares: &[&Share]) -> Option<String> {
        self.history.list(shares, self.election.from)
    }
}

/// Whether the source of a share hindered only links.
fn is_on_links(share: &Share) -> bool {
    share.evidence.iter().all(|piece| matches!(piece.root.channel, Channel::Link(..)))
}

/// Whether a share is that of an order to this leader, or of a change of the members.
fn is_order(share: &Share, leader: NodeId) -> bool {
    share.evidence.iter().all(|piece| {
        piece.root.channel == Channel::Role(leader) || matches!(piece.root.channel, Channel::Membership(_))
    })
}

/// The words for an obstacle to an election; none for a cause that the rest of the reason tells.
const fn obstacle(cause: Cause) -> Option<&'static str> {
    Some(match cause {
        Cause::SplitVote => "votes were split",
        Cause::VotesRefused => "voters refused",
        Cause::LogsBehind => "candidates lacked entries",
        Cause::RoundTrip => "timers ran out before votes could come",
        Cause::FramesLost => "votes got lost",
        Cause::NoConnectedQuorum => "no quorum was connected",
        Cause::NoQuorumUp => "too few voters were up",
        _ => return None,
    })
}
