//! Why nobody led: the cause of each span without an effective leader.
//!
//! At each moment of a span there is one obstacle: too few voters are up, they can't reach one another, a
//! candidacy is under way, or all wait for a timer. The time of a failed candidacy is attributed to whatever
//! kept the votes away. Waiting and successful candidacies are attributed to whatever removed the last
//! leader. The cause with the most time is the span's cause.
//!
//! No record shows a wait on a link or behind a disk. These and the waits in inboxes come from the
//! simulator's hindrances.

mod campaign;
mod cause;
mod delays;

pub use campaign::{Answer, Reply};
pub use cause::Cause;

use super::leadership::Places;
use super::rounds::{RoundResult, Rounds};
use campaign::{Campaign, Ending};
use delays::Delays;
use serde::Serialize;
use squall_core::collections::{SharedSort, SortedMap};
use squall_core::ids::{Address, NodeId, NodeSet, RecordId, Term, WriteId};
use squall_core::plan::Plan;
use squall_core::replica::{Role, TransferStep, VoteRefusal};
use squall_core::time::{Duration, Time};
use squall_core::trace::{ActionKind, Body, Hindrance, Record};

/// How many candidacies of a span are kept as evidence.
const KEPT: usize = 4;

/// Why a span had no effective leader, and what shows it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Explanation {
    /// The cause with the largest share of the time.
    pub cause: Cause,
    /// Why the last leader was lost.
    pub lost: Cause,
    /// The node that deposed the last leader by campaigning, if any, and when it reached the later term.
    pub deposed_by: Option<(NodeId, Time)>,
    /// The span's time by cause, longest first.
    pub shares: Vec<(Cause, Duration)>,
    /// The previous leader and its term.
    pub before: Option<(NodeId, Term)>,
    /// The first candidacies that were under way in it.
    pub candidacies: Vec<Candidacy>,
    /// How many more there were.
    pub more: u64,
}

/// A candidacy, and what became of it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Candidacy {
    /// The candidate.
    pub node: NodeId,
    /// Its term; none for a pre-vote.
    pub term: Option<Term>,
    /// When it began.
    #[serde(rename = "at_ns")]
    pub at: Time,
    /// The outcome of the request to each voter.
    pub replies: Vec<Reply>,
    /// The cause that kept the votes away or delayed them, if any.
    pub hindrance: Option<Cause>,
}

/// The current obstacle to having a leader.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Obstacle {
    Known(Cause),
    /// This node's candidacy, whose outcome is still open.
    Candidacy(NodeId),
}

/// Tracks the obstacles to having a leader.
#[derive(Clone, Debug)]
pub(crate) struct Causes {
    /// Whether candidacies are followed, which takes a sixth of the time of an election.
    pub(crate) follows_candidacies: bool,
    /// The candidacies under way, by node.
    campaigns: SortedMap<NodeId, Campaign>,
    /// The node whose candidacy began last.
    latest: Option<NodeId>,
    /// The last event in which a node was woken.
    woke: Option<RecordId>,
    /// The candidate and the voter whose message was delivered last.
    delivered: Option<(NodeId, NodeId)>,
    delays: Delays,
    /// The leader that kept messages back last, and when.
    shed: Option<(NodeId, Time)>,
    /// Why leaders keep messages back: for a breaker, or else for a full send queue.
    sheds_for: Cause,
    /// The nodes whose disks are stalled, for each fault that does so.
    stalls: Vec<NodeSet>,
    /// Whether the leader has asked another server to succeed it.
    is_handing_over: bool,
    /// The last receiver that accepted an altered or forged message, and the event in which it did.
    believed: Option<(Address, Option<RecordId>)>,
    /// The highest term that any server has been in.
    highest: Term,
    /// The first node to reach that term, and when.
    first_there: Option<(NodeId, Time)>,
    /// The last term in which each node campaigned, and when it began to.
    campaigned: SortedMap<NodeId, (Term, Time)>,
    /// The term of each node that is in the role of leader.
    leading: SortedMap<NodeId, Term>,
    /// The last term in which each node gave up that role by itself, before it learnt of a later term.
    resigned: SortedMap<NodeId, Term>,
    /// The highest term that came only from an altered or forged message.
    made_up: Term,
    span: Option<Span>,
}

/// The current span.
#[derive(Clone, Debug)]
struct Span {
    from: Time,
    /// The previous leader.
    before: Option<(NodeId, Term)>,
    /// Why that leader was lost.
    loss: Cause,
    /// The node that campaigned against it, and since when.
    deposed_by: Option<(NodeId, Time)>,
    /// The current obstacle, and since when.
    obstacle: (Obstacle, Time),
    shares: SortedMap<Cause, Duration>,
    /// The first candidacies that have ended, in the order of `attempts`.
    candidacies: Vec<Candidacy>,
    /// All that have ended. Their time is attributed last, when it is known which votes were split.
    attempts: Vec<Attempt>,
}

/// The time that a candidacy took of a span, and its possible causes.
#[derive(Clone, Copy, Debug)]
struct Attempt {
    term: Option<Term>,
    time: Duration,
    /// The part of that time in which it had been refused, and a voter that could win had yet to time out.
    after_refusal: Duration,
    hindrance: Option<Cause>,
    hindrance_if_split: Option<Cause>,
}

impl Span {
    fn new(before: Option<(NodeId, Term)>, loss: Cause, at: Time) -> Self {
        Self {
            from: at,
            before,
            loss,
            deposed_by: None,
            obstacle: (Obstacle::Known(loss), at),
            shares: SortedMap::new(),
            candidacies: Vec::new(),
            attempts: Vec::new(),
        }
    }

    /// The cause of waiting for a timer: the loss of the leader. A missing quorum counts only for as long as
    /// it is missing.
    const fn waiting(&self) -> Cause {
        match self.loss {
            Cause::NoQuorumUp => Cause::LeaderDown,
            Cause::NoConnectedQuorum => Cause::LeaderCutOff,
            loss => loss,
        }
    }

    fn attribute(&mut self, cause: Cause, time: Duration) {
        if time > Duration::ZERO {
            let share = self.shares.get_or_default(cause);
            *share = *share + time;
        }
    }

    /// Attributes the time of the candidacies to whatever hindered them.
    fn attribute_attempts(&mut self, rounds: &Rounds) {
        for (place, attempt) in std::mem::take(&mut self.attempts).into_iter().enumerate() {
            let is_split = attempt.term.is_some_and(|term| rounds.result(term) == RoundResult::Split);
            let hindrance = if is_split { attempt.hindrance_if_split } else { attempt.hindrance };
            if let Some(candidacy) = self.candidacies.get_mut(place) {
                candidacy.hindrance = hindrance;
            }

            let waited = match hindrance {
                Some(Cause::LogsBehind | Cause::VotesRefused) => attempt.after_refusal,
                _ => Duration::ZERO,
            };
            let hindered = Duration::from_nanos(attempt.time.nanos() - waited.nanos());
            self.attribute(hindrance.unwrap_or(self.waiting()), hindered);
            self.attribute(self.waiting(), waited);
        }
    }
}

impl Causes {
    pub(crate) fn new(plan: &Plan) -> Self {
        Self {
            follows_candidacies: true,
            campaigns: SortedMap::new(),
            latest: None,
            woke: None,
            delivered: None,
            delays: Delays::new(plan),
            shed: None,
            sheds_for: if plan.cluster.rpc.breaker.is_some() { Cause::BreakerOpen } else { Cause::Overload },
            stalls: Vec::new(),
            is_handing_over: false,
            believed: None,
            highest: Term::ZERO,
            first_there: None,
            campaigned: SortedMap::new(),
            leading: SortedMap::new(),
            resigned: SortedMap::new(),
            made_up: Term::ZERO,
            span: Some(Span::new(None, Cause::Start, Time::ZERO)),
        }
    }

    /// Whether messages are of interest.
    #[inline]
    pub(crate) fn watches(&self) -> bool {
        !self.campaigns.is_empty()
    }

    /// Takes a hindrance from the simulator.
    pub(crate) fn hindered(&mut self, hindrance: &Hindrance) {
        self.delays.take(hindrance);
    }

    /// Handles a record of a message between nodes, or of what its receiver does with it.
    #[cold]
    pub(crate) fn frame(&mut self, record: &Record, places: &Places) {
        if !self.watches() {
            return;
        }
        let (Some(node), Some((from, to))) = (record.node.as_node(), record.link()) else { return };
        if self.woke.is_some() && record.cause == self.woke && self.asks_again(node, record) {
            // A repeated pre-vote changes neither role nor term.
            self.end(node, Ending::TimedOut, record.time, places);
            self.begin(Campaign::new(node, None, Duration::ZERO, record));
        }
        let (Some(from), Some(to)) = (from.as_node(), to.as_node()) else { return };
        let other = if from == node { to } else { from };
        let mut is_ours = |candidate: NodeId, voter: NodeId| {
            self.campaigns.get_mut(&candidate).is_some_and(|campaign| campaign.frame(voter, record))
        };
        let ours = [(node, other), (other, node)].into_iter().find(|(one, two)| is_ours(*one, *two));
        if matches!(record.body, Body::Delivered { .. }) {
            self.delivered = ours;
        }
    }

    /// A node is woken.
    #[cold]
    pub(crate) fn woken(&mut self, record: &Record) {
        self.woke = Some(record.id);
    }

    /// Handles the other, rare kinds of records.
    pub(crate) fn rare(&mut self, record: &Record, places: &Places) {
        match record.body {
            Body::Waited { waited, .. } => {
                if let Some((candidate, voter)) = self.delivered
                    && let Some(campaign) = self.campaigns.get_mut(&candidate)
                {
                    campaign.waited(voter, waited);
                }
            }
            Body::VoteRefused { candidate, why, .. } => self.refused(candidate, why, record),
            Body::Rejected { .. } if self.watches() => self.frame(record, places),
            Body::Panicked { .. } => self.panicked(record),
            Body::Shed { .. } => self.shed = record.node.as_node().map(|node| (node, record.time)),
            Body::FaultStarted { action: ActionKind::DiskStall, nodes, .. } => self.stalls.push(nodes),
            Body::FaultEnded { action: ActionKind::DiskStall, nodes, .. } => {
                if let Some(place) = self.stalls.iter().position(|stalled| *stalled == nodes) {
                    self.stalls.swap_remove(place);
                }
            }
            Body::Believed { .. } => self.believed = Some((record.node, record.cause)),
            Body::Transfer { step, .. } => self.is_handing_over = step == TransferStep::Asked,
            _ => {}
        }
    }

    fn refused(&mut self, candidate: NodeId, why: VoteRefusal, record: &Record) {
        if let (Some(campaign), Some(voter)) = (self.campaigns.get_mut(&candidate), record.node.as_node()) {
            campaign.refused(voter, why, record);
        }
    }

    /// A node writes its term or its vote.
    #[cold]
    pub(crate) fn written(&mut self, write: WriteId, record: &Record) {
        if let Some(voter) = record.node.as_node() {
            self.campaigns.values_mut().for_each(|campaign| campaign.written(voter, write, record));
        }
    }

    /// A node's writes up to this one are durable.
    #[inline]
    pub(crate) fn flushed(&mut self, node: Address, write: WriteId, now: Time) {
        if self.watches()
            && let Some(campaign) = node.as_node().and_then(|node| self.campaigns.get_mut(&node))
        {
            campaign.flushed(write, now);
        }
    }

    fn panicked(&mut self, record: &Record) {
        if let Some(voter) = record.node.as_node() {
            self.campaigns.values_mut().for_each(|campaign| campaign.panicked(voter, record));
        }
    }

    /// Handles a record that changed nodes or links; `places` is the state after it.
    pub(crate) fn place(&mut self, record: &Record, places: &Places) {
        let Some(node) = record.node.as_node() else { return };
        match record.body {
            Body::RoleChanged { role, term, .. } if self.follows_candidacies => {
                self.reaches(term, record);
                if role == Role::Leader {
                    self.leading.insert(node, term);
                } else if self.leading.remove(&node) == Some(term) {
                    self.resigned.insert(node, term);
                }
                if role == Role::Candidate {
                    self.campaigned.insert(node, (term, record.time));
                }
                self.role(node, role, term, record, places);
            }
            Body::Crashed | Body::Stopped { .. } => self.end(node, Ending::Overtaken, record.time, places),
            _ => {}
        }
    }

    /// A node is in this term.
    fn reaches(&mut self, term: Term, record: &Record) {
        if term > self.highest {
            self.highest = term;
            self.first_there = record.node.as_node().map(|node| (node, record.time));
            if self.believed == Some((record.node, record.cause)) {
                self.made_up = term;
            }
        }
    }

    /// A node has another role or term.
    fn role(&mut self, node: NodeId, role: Role, term: Term, record: &Record, places: &Places) {
        let asks = match role {
            Role::Candidate => Some(Some(term)),
            Role::PreCandidate => Some(None),
            Role::Follower | Role::Leader => None,
        };
        if asks.is_none() && !self.campaigns.contains_key(&node) {
            return;
        }
        self.pass(record.time);
        let mut carried = Duration::ZERO;
        if let Some(mut old) = self.campaigns.remove(&node) {
            let is_promised = old.term.is_none() && role == Role::Candidate;
            if is_promised {
                // The time of a pre-vote belongs to the candidacy that follows it.
                carried = std::mem::take(&mut old.time);
            }
            let ending = match role {
                _ if is_promised => Ending::Won,
                Role::Leader => Ending::Won,
                Role::Follower => Ending::Overtaken,
                Role::Candidate | Role::PreCandidate => Ending::TimedOut,
            };
            self.close(&old, ending, record.time, places);
        }
        if let Some(term) = asks {
            self.begin(Campaign::new(node, term, carried, record));
        }
    }

    fn asks_again(&self, node: NodeId, record: &Record) -> bool {
        let asks = |campaign: &Campaign| {
            campaign.term.is_none() && record.cause.is_some_and(|event| campaign.is_older_than(event))
        };
        matches!(record.body, Body::Sent { .. } | Body::Held { .. })
            && self.campaigns.get(&node).is_some_and(asks)
    }

    fn begin(&mut self, campaign: Campaign) {
        self.latest = Some(campaign.node);
        self.campaigns.insert(campaign.node, campaign);
    }

    /// A candidacy is over.
    fn close(&mut self, campaign: &Campaign, ending: Ending, now: Time, places: &Places) {
        let Some(span) = &mut self.span else { return };
        let &Campaign { node, term, from, time, .. } = campaign;
        let [hindrance, hindrance_if_split] = [false, true].map(|is_split| {
            let hindrance = campaign.hindrance(ending, is_split, now, places, &self.delays);
            // Messages lost before the span began prevent no election in it.
            hindrance.filter(|why| *why != Cause::FramesLost || from >= span.from)
        });

        let after_refusal = campaign.time_after_refusal(places);
        span.attempts.push(Attempt { term, time, after_refusal, hindrance, hindrance_if_split });
        if span.candidacies.len() < KEPT {
            span.candidacies.push(Candidacy { node, term, at: from, replies: campaign.replies(), hindrance });
        }
    }

    /// Ends this node's candidacy, if it has one.
    fn end(&mut self, node: NodeId, ending: Ending, now: Time, places: &Places) {
        self.pass(now);
        if let Some(campaign) = self.campaigns.remove(&node) {
            self.close(&campaign, ending, now, places);
        }
    }

    /// Attributes the elapsed time to the current obstacle.
    fn pass(&mut self, now: Time) {
        let Some(span) = &mut self.span else { return };
        let (obstacle, since) = span.obstacle;
        let time = now.since(since);
        span.obstacle.1 = now;
        match obstacle {
            Obstacle::Known(cause) => span.attribute(cause, time),
            Obstacle::Candidacy(node) => match self.campaigns.get_mut(&node) {
                Some(campaign) => campaign.pass(since, now),
                None => span.attribute(span.waiting(), time),
            },
        }
    }

    /// Determines the obstacle at the end of an instant without an effective leader.
    pub(crate) fn vacant(&mut self, now: Time, before: Option<(NodeId, Term)>, places: &Places) {
        if self.span.is_none() {
            let loss = self.loss(now, before, places);
            let deposed_by = before.and_then(|before| self.deposer(before, places));
            self.span = Some(Span { deposed_by, ..Span::new(before, loss, now) });
        }
        self.pass(now);
        let obstacle = self.obstacle(before, places);
        if let Some(span) = &mut self.span {
            span.obstacle.0 = obstacle;
        }
    }

    /// The node whose later term this leader has adopted, and since when it is in that term. A node that is
    /// cut off may be further on still.
    fn deposer(&self, (leader, led): (NodeId, Term), places: &Places) -> Option<(NodeId, Time)> {
        if !self.is_deposed((leader, led), places) {
            return None;
        }
        let term = places.term(leader);
        let candidates = self.campaigned.iter().filter(|(node, (own, _))| *node != leader && *own == term);
        let nearest = candidates
            .max_by_key(|(node, (_, since))| (places.is_linked(*node, leader), std::cmp::Reverse(*since)));
        nearest
            .map(|(node, (_, since))| (*node, *since))
            .or(self.first_there.filter(|(node, _)| *node != leader))
    }

    /// Whether a later term has ended this leadership. A leader that steps down by itself may read of a later
    /// term in the same instant, if messages have waited for it.
    fn is_deposed(&self, (leader, led): (NodeId, Term), places: &Places) -> bool {
        places.term(leader) > led && !places.leads(leader) && self.resigned.get(&leader) != Some(&led)
    }

    /// Why the leader was lost.
    fn loss(&self, now: Time, before: Option<(NodeId, Term)>, places: &Places) -> Cause {
        let Some((leader, term)) = before else { return Cause::Start };
        if places.is_held_up(leader) {
            return Cause::DiskStalled;
        }
        if !places.can_act(leader) {
            return Cause::LeaderDown;
        }
        let members = places.members(leader);
        if places.leads(leader) {
            return if !places.quorum_is_up(members) {
                Cause::NoQuorumUp
            } else if !places.quorum_is_connected(members) {
                Cause::NoConnectedQuorum
            } else {
                Cause::LeaderCutOff
            };
        }
        if self.is_handing_over {
            return Cause::HandedOver;
        }
        let shed = self.shed.is_some_and(|(by, at)| by == leader && now.since(at) <= self.delays.memory);
        if self.made_up > term {
            Cause::FrameBelieved
        } else if shed {
            self.sheds_for
        } else if self.is_deposed((leader, term), places) {
            // A follower that doesn't hear from the leader in time campaigns.
            let is_late = |(node, _)| self.delays.is_behind_slow_link(node, now);
            if self.delays.is_overloaded(leader, now) {
                Cause::Overload
            } else if self.first_there.is_some_and(is_late) {
                Cause::SlowLink
            } else {
                Cause::LeaderDeposed
            }
        } else if !members.is_quorum(members.all().iter().filter(|node| !self.is_stalled(*node)).collect()) {
            Cause::DiskStalled
        } else {
            Cause::LeaderGaveUp
        }
    }

    fn is_stalled(&self, node: NodeId) -> bool {
        self.stalls.iter().any(|stalled| stalled.contains(node))
    }

    fn obstacle(&self, before: Option<(NodeId, Term)>, places: &Places) -> Obstacle {
        let members = places.members(before.map_or(NodeId(1), |(leader, _)| leader));
        let loss = self.span.as_ref().map_or(Cause::Unexplained, Span::waiting);
        if !places.quorum_is_up(members) {
            let is_there = |node: &NodeId| places.can_act(*node) || places.is_held_up(*node);
            let only_stalls = members.is_quorum(members.all().iter().filter(is_there).collect());
            return Obstacle::Known(if only_stalls { Cause::DiskStalled } else { Cause::NoQuorumUp });
        }
        if !places.quorum_is_connected(members) {
            return Obstacle::Known(Cause::NoConnectedQuorum);
        }
        let latest = self.latest.and_then(|node| self.campaigns.get(&node));
        let open = latest.or_else(|| self.campaigns.values().max_by_key(|campaign| campaign.from));
        match open {
            // A candidate that can't win leaves the election to the others.
            Some(campaign) if places.reaches_quorum(campaign.node, members) => {
                Obstacle::Candidacy(campaign.node)
            }
            _ => match places.highest_leader() {
                Some(leader) if places.is_held_up(leader) => Obstacle::Known(Cause::DiskStalled),
                Some(leader) if !places.can_act(leader) => Obstacle::Known(Cause::LeaderDown),
                Some(leader) if !places.reaches_quorum(leader, members) => {
                    Obstacle::Known(Cause::LeaderCutOff)
                }
                _ => Obstacle::Known(loss),
            },
        }
    }

    /// Ends the span, because there is an effective leader, and returns its explanation.
    pub(crate) fn filled(&mut self, now: Time, places: &Places, rounds: &Rounds) -> Option<Explanation> {
        self.pass(now);
        self.is_handing_over = false;
        let explanation = self.explain(now, places, rounds);
        self.span = None;
        // Open candidacies count from zero in the next span.
        self.campaigns.values_mut().for_each(|campaign| campaign.time = Duration::ZERO);
        explanation
    }

    /// The explanation of the current span, as if it ended now.
    pub(crate) fn explain(&self, now: Time, places: &Places, rounds: &Rounds) -> Option<Explanation> {
        let mut end = self.clone();
        end.pass(now);
        for (_, campaign) in std::mem::take(&mut end.campaigns) {
            end.close(&campaign, Ending::Overtaken, now, places);
        }
        let mut span = end.span?;
        let more = (span.attempts.len() - span.candidacies.len()) as u64;
        span.attribute_attempts(rounds);

        let mut shares: Vec<(Cause, Duration)> = span.shares.into_iter().rev().collect();
        shares.sort_shared_by_key(|(_, time)| std::cmp::Reverse(time.nanos()));
        let cause = shares.first().map_or(Cause::Unexplained, |(cause, _)| *cause);
        let mut candidacies = span.candidacies;
        candidacies.sort_shared_by_key(|candidacy| candidacy.at.nanos());
        let Span { before, loss: lost, deposed_by, .. } = span;
        Some(Explanation { cause, lost, deposed_by, shares, before, candidacies, more })
    }
}
