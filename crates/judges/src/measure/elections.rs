//! Spans without an effective leader, and how each came to its end.
//!
//! Expectations and the causes of outages go by these spans. A span is not a failover: see `election_record`.

use super::leadership::{Leadership, Places};
use super::obstacles::{Cause, Causes, Explanation};
use super::rounds::{RoundResult, Rounds};
use super::split_brain::Rivals;
use super::two_leaders::Overlaps;
use squall_core::collections::{SharedSort, SortedMap, SortedSet};
use squall_core::ids::{Index, NodeId, RecordId, Term};
use squall_core::plan::Plan;
use squall_core::replica::Role;
use squall_core::time::{Duration, Time};

/// One span without an effective leader.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Election {
    /// When it began.
    pub from: Time,
    /// How long it lasted; to the end of the run if it had no end.
    pub vacant: Duration,
    /// From its beginning to the first candidacy or pre-candidacy in it.
    pub detect: Option<Duration>,
    /// From there to the effective leader.
    pub elect: Option<Duration>,
    /// Time from the leader becoming effective until every reachable, unpaused member had a message from it.
    /// The leader before it does not count, since it may have been replaced for its bad links.
    pub announce: Option<Duration>,
    /// Time from the leader becoming effective until it committed a client's command that it accepted then or
    /// later.
    pub recover: Option<Duration>,
    /// In how many terms nodes asked for votes.
    pub terms: u64,
    /// How many of these had several candidates and no winner, and belong to no earlier span.
    pub split_votes: u64,
    /// The nodes that asked for votes or pre-votes, in the order of their first requests.
    pub candidates: Vec<NodeId>,
    /// The leader at its end, and its term; none if the run ended first.
    pub leader: Option<(NodeId, Term)>,
    /// Why nobody led.
    pub why: Explanation,
}

impl Election {
    /// For how long there was no effective leader in all these periods.
    pub fn total(all: &[Self]) -> Duration {
        all.iter().fold(Duration::ZERO, |sum, election| sum + election.vacant)
    }

    /// The time of these periods by cause, longest first.
    pub fn time_by_cause(all: &[Self]) -> Vec<(Cause, Duration)> {
        let mut times: SortedMap<Cause, Duration> = SortedMap::new();
        for (cause, time) in all.iter().flat_map(|election| &election.why.shares) {
            let sum = times.get_or_default(*cause);
            *sum = *sum + *time;
        }

        let mut times: Vec<_> = times.into_iter().collect();
        times.sort_shared_by_key(|(_, time)| std::cmp::Reverse(time.nanos()));
        times
    }

    /// Whether no node had led before it.
    pub const fn is_cold_start(&self) -> bool {
        self.why.before.is_none()
    }

    /// Its beginning and its end.
    pub fn period(&self) -> (Time, Time) {
        (self.from, self.end())
    }

    pub(crate) fn end(&self) -> Time {
        self.from + self.vacant
    }
}

/// A change of the effective leader.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Reign {
    /// The instant of the change, judged after all its records.
    pub(crate) from: Time,
    /// The leader and its term; none if there is no leader.
    pub(crate) leader: Option<(NodeId, Term)>,
    /// As [`Election::announce`].
    pub(crate) announce: Option<Duration>,
    /// As [`Election::recover`].
    pub(crate) recover: Option<Duration>,
}

impl Reign {
    /// The one among a run's reigns that began at this instant.
    pub(crate) fn beginning_at(from: Time, reigns: &[Self]) -> Option<&Self> {
        reigns.get(reigns.binary_search_by_key(&from, |reign| reign.from).ok()?)
    }

    /// The leader that a run's reigns have after all records of this instant.
    pub(crate) fn leader_at(at: Time, reigns: &[Self]) -> Option<(NodeId, Term)> {
        reigns[..reigns.partition_point(|reign| reign.from <= at)].last()?.leader
    }
}

/// The periods with a leader in a run that ended at `end`.
pub(crate) fn leaderships(reigns: &[Reign], end: Time) -> Vec<Leadership> {
    let ends = reigns.iter().skip(1).map(|next| next.from).chain([end]);
    let led = |(reign, to): (&Reign, Time)| {
        reign.leader.map(|(leader, term)| Leadership { leader, term, from: reign.from, to })
    };
    reigns.iter().zip(ends).filter_map(led).collect()
}

/// An election of which everybody has heard.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Announced {
    /// From when on it led effectively.
    pub led: Time,
    /// In which term.
    pub term: Term,
    /// When every member that it could reach had had a message from it.
    pub at: Time,
}

/// Records spans as they begin and end.
#[derive(Clone, Debug)]
pub struct Elections {
    /// Finished spans, with the terms in which nodes asked for votes. Any of these terms may still get a
    /// leader, so split votes are counted at the end.
    closed: Vec<(Election, SortedSet<Term>)>,
    open: Option<Span>,
    leader: Option<(NodeId, Term)>,
    /// Each change of the effective leader, in order; before the first nobody led.
    pub(crate) reigns: Vec<Reign>,
    /// The last effective leader, whether or not it still is.
    latest: Option<(NodeId, Term)>,
    /// How often another effective leader followed, or the same one in a later term.
    pub(crate) changes: u64,
    watch: Option<Watch>,
    /// The last election of which everybody has heard.
    pub(crate) announced: Option<Announced>,
    pub(crate) rounds: Rounds,
    /// Whether this instant may end with a new effective leader: nobody leads, or a node has just won.
    awaits_leader: bool,
    /// Why nobody leads.
    pub(crate) causes: Causes,
    pub rivals: Rivals,
    pub(crate) overlaps: Overlaps,
    instant: Instant,
}

/// The events of one instant. Whether a span began or ended in it is known only when it is over.
#[derive(Clone, Debug, Default)]
struct Instant {
    at: Time,
    /// The candidates and their terms; a pre-vote has no term.
    candidacies: Vec<(NodeId, Option<Term>)>,
    /// While a leader is awaited: the entries that nodes made of clients' commands.
    accepted: Vec<(NodeId, Index)>,
    /// Likewise how far nodes know entries to be committed.
    committed: Vec<(NodeId, Index)>,
    /// Likewise the messages that arrived.
    delivered: Vec<Arrival>,
}

/// A message that a node in this term receives. A node that knows a later term than the leader's refuses its
/// messages.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Arrival {
    pub(crate) node: NodeId,
    pub(crate) term: Term,
    pub(crate) from: NodeId,
    /// The record in which it was sent.
    pub(crate) sent: RecordId,
}

impl Instant {
    /// Moves to the instant `now`, and forgets the events of an earlier one.
    fn at(&mut self, now: Time) -> &mut Self {
        if self.at != now {
            self.at = now;
            self.candidacies.clear();
            self.accepted.clear();
            self.committed.clear();
            self.delivered.clear();
        }
        self
    }
}

/// The current span.
#[derive(Clone, Debug, Default)]
struct Span {
    from: Time,
    first_candidacy: Option<Time>,
    candidates: Vec<NodeId>,
    /// The terms in which nodes asked for votes.
    terms: SortedSet<Term>,
}

/// The pending phases of the last election: announcement and recovery.
#[derive(Clone, Debug)]
struct Watch {
    leader: NodeId,
    since: Time,
    /// Messages of the leader have later numbers than this.
    elected: RecordId,
    /// For each node, whether it has yet to hear from the leader.
    waiting: Vec<bool>,
    left: usize,
    /// The first entry that it took from a client.
    accepted: Option<Index>,
}

impl Span {
    fn candidacy(&mut self, time: Time, node: NodeId, term: Option<Term>) {
        let first = self.first_candidacy.get_or_insert(time);
        *first = time.min(*first);
        if !self.candidates.contains(&node) {
            self.candidates.push(node);
        }
        self.terms.extend(term);
    }

    /// The span as an election that ended at `to`. Split votes are counted later.
    fn close(&self, to: Time, leader: Option<(NodeId, Term)>, why: Explanation) -> Election {
        let elected = self.first_candidacy.filter(|_| leader.is_some());
        Election {
            from: self.from,
            vacant: to.since(self.from),
            detect: self.first_candidacy.map(|first| first.since(self.from)),
            elect: elected.map(|first| to.since(first)),
            announce: None,
            recover: None,
            terms: self.terms.len() as u64,
            split_votes: 0,
            candidates: self.candidates.clone(),
            leader,
            why,
        }
    }
}

impl Elections {
    /// A run of this plan begins without a leader.
    pub(crate) fn new(plan: &Plan) -> Self {
        Self {
            closed: Vec::new(),
            open: Some(Span::default()),
            leader: None,
            reigns: Vec::new(),
            latest: None,
            changes: 0,
            watch: None,
            announced: None,
            rounds: Rounds::default(),
            awaits_leader: true,
            causes: Causes::new(plan),
            rivals: Rivals::default(),
            overlaps: Overlaps::default(),
            instant: Instant::default(),
        }
    }

    /// A node asks for votes in a term, or for pre-votes, which are of no term.
    pub(crate) fn candidacy(&mut self, time: Time, node: NodeId, term: Option<Term>) {
        let role = if term.is_some() { Role::Candidate } else { Role::PreCandidate };
        self.rounds.role_changed(time, node, role, term.unwrap_or(Term::ZERO));
        match &mut self.open {
            Some(span) => span.candidacy(time, node, term),
            None => self.instant.at(time).candidacies.push((node, term)),
        }
    }

    /// A term has a leader, effective or not.
    pub(crate) fn elected(&mut self, time: Time, node: NodeId, term: Term) {
        self.rounds.role_changed(time, node, Role::Leader, term);
        self.awaits_leader = true;
    }

    /// Determines the effective leader at the end of an instant.
    pub(crate) fn settle(&mut self, at: Time, places: &Places) {
        self.rivals.settle(at, places);
        self.overlaps.settle(at, places);
        let now = places.effective_leader();
        self.awaits_leader = now.is_none();
        if now.is_none() {
            self.causes.vacant(at, self.latest, places);
        }
        if now == self.leader {
            self.forget_unreachable(at, places);
            return;
        }
        let why = if now.is_some() { self.causes.filled(at, places, &self.rounds) } else { None };
        self.leader = now;
        self.reigns.push(Reign { from: at, leader: now, announce: None, recover: None });
        self.watch = None;
        let Some((leader, term)) = now else {
            let mut span = Span { from: at, ..Span::default() };
            for (node, term) in self.instant.at(at).candidacies.drain(..) {
                span.candidacy(at, node, term);
            }
            self.open = Some(span);
            return;
        };
        let is_new = self.latest != now;
        self.changes += u64::from(is_new && self.latest.is_some());
        let replaced = std::mem::replace(&mut self.latest, now).map(|(node, _)| node);
        if let (Some(mut span), Some(why)) = (self.open.take(), why)
            && span.from < at
        {
            if is_new && !span.terms.contains(&term) {
                // Its candidacy was under way when the span began.
                span.candidacy(span.from, leader, Some(term));
            }
            let election = span.close(at, now, why);
            self.closed.push((election, span.terms));
        }
        self.watch(leader, replaced, at, places);
    }

    /// Begins to time announcement and recovery, from the instant at which the election ended.
    fn watch(&mut self, leader: NodeId, replaced: Option<NodeId>, at: Time, places: &Places) {
        let mut waiting: Vec<bool> = places.hearing(leader).collect();
        if let Some(replaced) = replaced {
            waiting[replaced.slot()] = false;
        }

        let Instant { accepted, committed, delivered, .. } = std::mem::take(self.instant.at(at));
        self.watch = Some(Watch {
            leader,
            since: at,
            elected: places.elected(leader).expect("a leader was elected"),
            left: waiting.iter().filter(|waits| **waits).count(),
            waiting,
            accepted: None,
        });
        delivered.into_iter().for_each(|arrival| self.hear(arrival));
        self.note_announcement(at);
        accepted.into_iter().for_each(|(node, index)| self.accepted(at, node, index));
        committed.into_iter().for_each(|(node, index)| self.committed(at, node, index));
    }

    /// Stops waiting for nodes that the unchanged leader can no longer reach.
    fn forget_unreachable(&mut self, at: Time, places: &Places) {
        let Some(watch) = &mut self.watch else { return };
        if watch.left == 0 {
            return;
        }
        for (waits, hears) in watch.waiting.iter_mut().zip(places.hearing(watch.leader)) {
            if *waits && !hears {
                *waits = false;
                watch.left -= 1;
            }
        }
        self.note_announcement(at);
    }

    /// Whether acceptances and commits are of interest.
    #[inline]
    pub(crate) fn watches(&self) -> bool {
        self.watch.is_some() || self.awaits_leader
    }

    /// Whether a message that arrives may be the first from a new leader.
    #[inline]
    pub(crate) fn watches_arrivals(&self) -> bool {
        self.watch.as_ref().is_some_and(|watch| watch.left > 0) || self.awaits_leader
    }

    /// A message arrives.
    #[cold]
    pub(crate) fn delivered(&mut self, time: Time, arrival: Arrival) {
        if self.awaits_leader {
            self.instant.at(time).delivered.push(arrival);
        }
        self.hear(arrival);
        self.note_announcement(time);
    }

    /// Stops waiting for a node once it has a message from the new leader.
    fn hear(&mut self, arrival: Arrival) {
        let Arrival { node, term, from, sent } = arrival;
        if let Some(watch) = &mut self.watch
            && from == watch.leader
            && self.leader.is_some_and(|(_, of_leader)| term <= of_leader)
            && sent > watch.elected
            && let Some(waits) = watch.waiting.get_mut(node.slot())
            && std::mem::take(waits)
        {
            watch.left -= 1;
        }
    }

    fn note_announcement(&mut self, time: Time) {
        if let (Some(watch), Some(reign)) = (&self.watch, self.reigns.last_mut())
            && watch.left == 0
            && reign.announce.is_none()
        {
            reign.announce = Some(time.since(watch.since));
            let term = reign.leader.map_or(Term::ZERO, |(_, term)| term);
            self.announced = Some(Announced { led: watch.since, term, at: time });
        }
    }

    /// A node made a client's command an entry.
    #[cold]
    pub(crate) fn accepted(&mut self, time: Time, node: NodeId, index: Index) {
        if self.awaits_leader {
            self.instant.at(time).accepted.push((node, index));
        }
        if let Some(watch) = &mut self.watch
            && watch.leader == node
        {
            watch.accepted.get_or_insert(index);
        }
    }

    /// A node knows an entry to be committed.
    #[cold]
    pub(crate) fn committed(&mut self, time: Time, node: NodeId, index: Index) {
        if self.awaits_leader {
            self.instant.at(time).committed.push((node, index));
        }
        if let (Some(watch), Some(reign)) = (&self.watch, self.reigns.last_mut())
            && watch.leader == node
            && watch.accepted.is_some_and(|accepted| accepted <= index)
        {
            reign.recover.get_or_insert(time.since(watch.since));
            if watch.left == 0 {
                self.watch = None;
            }
        }
    }

    /// Whether there is an effective leader.
    pub(crate) fn has_leader(&self) -> bool {
        self.leader.is_some()
    }

    /// The effective leader.
    pub(crate) fn leader(&self) -> Option<NodeId> {
        self.leader.map(|(leader, _)| leader)
    }

    /// The effective leader, or else the last one.
    pub(crate) fn latest_leader(&self) -> Option<NodeId> {
        self.latest.map(|(leader, _)| leader)
    }

    /// All spans of a run that ended now.
    pub(crate) fn all(&self, end: Time, places: &Places) -> Vec<Election> {
        let open = self.open.as_ref().filter(|span| span.from < end);
        let last = open
            .zip(self.causes.explain(end, places, &self.rounds))
            .map(|(span, why)| (span.close(end, None, why), &span.terms));
        let closed = self.closed.iter().map(|(election, terms)| (election.clone(), terms));

        // Nodes may campaign for one term in two spans. Its split vote counts in the first.
        let mut counted = SortedSet::new();
        let mut is_new_split =
            |term: &&Term| self.rounds.result(**term) == RoundResult::Split && counted.insert(**term);
        let completed = |(election, terms): (Election, &SortedSet<Term>)| {
            let reign = Reign::beginning_at(election.end(), &self.reigns);
            Election {
                split_votes: terms.iter().filter(&mut is_new_split).count() as u64,
                announce: reign.and_then(|reign| reign.announce),
                recover: reign.and_then(|reign| reign.recover),
                ..election
            }
        };
        closed.chain(last).map(completed).collect()
    }
}
