//! Who led when.
//!
//! The best source is the winner's own line, then a follower's line with the term. Without those, a leader is
//! inferred from gossip, or from a member that names it later.

use super::history::History;
use crate::diagnosis::System;
use crate::event::{Event, Fact, Id};
use crate::time::{SECOND, Span, Time};
use squall_core::collections::{SharedSort, SortedMap};
use std::collections::BTreeMap;

/// Lines about one win, such as the two that HashiCorp's Raft logs, are at most this far apart.
const SAME_WIN: Span = SECOND;

/// An election lasts at most this many timeouts, since a candidate then begins the next.
const ELECTION_TIMEOUTS: i64 = 2;

/// For this long after its start a member is joining, and gossip tells it old news.
const JOINING: Span = Span(3 * SECOND.0);

/// Maximum number of lines that are searched for the term of a lost leader. That line stands close by.
const LINES_AROUND_LOSS: usize = 50;

/// The time in office of one leader. It lasts until the next reign, or until the outage before that.
#[derive(Clone, Copy, Debug)]
pub(super) struct Reign {
    pub(super) leader: Id,
    pub(super) term: Option<u64>,
    pub(super) from: Time,
    /// Whether `from` is its election. Otherwise that was earlier.
    pub(super) election_seen: bool,
}

/// The reigns in order. Adds a note if a term had two leaders.
pub(super) fn find(history: &mut History) -> Vec<Reign> {
    let stated = Stated::read(history);
    if let Some(term) = stated.conflict {
        history.notes.push(format!(
            "Two members led in term {term}, which Raft rules out. These may be logs of two clusters, or of \
             one that was restored."
        ));
    }

    let mut reigns = with_inferred(history, stated.in_order());
    make_starts_ascend(&mut reigns);
    reigns
}

/// Moves starts back, so that no reign begins after its successor. A leader may be named long after its win.
fn make_starts_ascend(reigns: &mut [Reign]) {
    for at in (1..reigns.len()).rev() {
        reigns[at - 1].from = reigns[at - 1].from.min(reigns[at].from);
    }
}

/// The reigns that lines of winners and followers state.
#[derive(Default)]
struct Stated {
    by_term: BTreeMap<u64, Reign>,
    termless: Vec<Reign>,
    /// The first term that was found to have two leaders.
    conflict: Option<u64>,
}

/// A member's part in the latest election.
#[derive(Default)]
struct Participant {
    /// The term in which it campaigned or voted, until it wins.
    term: Option<u64>,
    took_part: Option<Time>,
    won: Option<Time>,
}

impl Stated {
    fn read(history: &History) -> Self {
        let mut stated = Self::default();
        let mut participants = SortedMap::<Option<Id>, Participant>::new();
        for event in &history.events {
            let member = participants.get_or_default(event.own);
            let is_within = |span, time: Option<Time>| time.is_some_and(|time| event.time - time <= span);

            match event.fact {
                Fact::Campaigned(term) | Fact::Voted(term) => {
                    let term = (term > 0).then_some(term);
                    *member = Participant { term, took_part: Some(event.time), won: None };
                }
                // HashiCorp's Raft logs a win twice.
                Fact::Won(None) if is_within(SAME_WIN, member.won) => {}
                Fact::Won(term) => {
                    member.won = Some(event.time);
                    let sought = member.term.take();
                    let Some(leader) = event.own else { continue };
                    let reign =
                        Reign { leader, term: term.or(sought), from: event.time, election_seen: true };
                    stated.add(reign, event, history.slack());
                }
                // A follower that took no part in the election may learn of the leader much later.
                Fact::Follows(term) => {
                    let Some(leader) = event.peer else { continue };
                    let election_seen = is_within(history.timeout * ELECTION_TIMEOUTS, member.took_part);
                    let reign = Reign { leader, term: Some(term), from: event.time, election_seen };
                    stated.add(reign, event, history.slack());
                }
                _ => {}
            }
        }
        stated
    }

    /// Adds the reign that a line states, or merges it with the known reign of its term.
    fn add(&mut self, reign: Reign, line: &Event, slack: Span) {
        let Some(term) = reign.term else {
            self.termless.push(reign);
            return;
        };

        let known = self.by_term.entry(term).or_insert(reign);
        if known.leader != reign.leader {
            self.conflict.get_or_insert(term);
        }

        // A follower's line may seem earlier if it has only whole seconds, so the winner's time is preferred.
        if reign.election_seen && line.time - known.from <= slack {
            known.election_seen = true;
            if matches!(line.fact, Fact::Won(_)) {
                known.from = line.time;
            }
        }
    }

    /// The reigns in the order of their terms. Those without a term are fitted in by time.
    fn in_order(self) -> Vec<Reign> {
        let mut reigns: Vec<Reign> = self.by_term.into_values().collect();
        make_starts_ascend(&mut reigns);

        reigns.extend(self.termless);
        reigns.sort_shared_by_key(|reign| reign.from);
        reigns
    }
}

/// The stated reigns, and between them those of leaders that lines only mention.
///
/// Say the logs state only that n1 won term 2, and n2's log is missing. If n3 later gives up on its leader n2
/// and campaigns for term 4, a reign of n2 in term 3 is added.
fn with_inferred(history: &History, stated: Vec<Reign>) -> Vec<Reign> {
    let mut stated = stated.into_iter().peekable();
    let mut reigns: Vec<Reign> = Vec::new();
    // These hold the leader that each member named last, and when it last became a follower.
    let mut named = SortedMap::new();
    let mut settled = SortedMap::new();

    for event in &history.events {
        while let Some(reign) = stated.next_if(|reign| has_begun(reign, event)) {
            reigns.push(reign);
        }
        if event.fact == Fact::Follower(None) {
            settled.insert(event.own, event.time);
        }

        let current = reigns.last().copied();
        let Some(leader) = mentioned_leader(event, current) else { continue };
        let named_before = named.insert(event.own, leader);
        let mention = Mention {
            line: event,
            leader,
            term: term_of_lost_leader(history, event),
            was_up_to_date: named_before == current.map(|reign| reign.leader),
        };

        // A mention that begins no reign can still supply the term of the current one.
        let is_stated = stated.peek().is_some_and(|next| mention.is_covered_by(next));
        if !is_stated && mention.begins_reign(history, current) {
            reigns.push(mention.reign(current, settled.get(&event.own).copied()));
        } else if let Some(current) = reigns.last_mut().filter(|current| current.leader == leader) {
            current.term = current.term.or(mention.term);
        }
    }

    reigns.extend(stated);
    reigns
}

/// Whether a reign has begun at an event. Within one line or second, the old leader is named before the new.
fn has_begun(reign: &Reign, event: &Event) -> bool {
    let states_reign = matches!(event.fact, Fact::Won(_) | Fact::Follows(_));
    if states_reign { reign.from <= event.time } else { reign.from < event.time }
}

/// The member that a line takes for the leader.
fn mentioned_leader(event: &Event, current: Option<Reign>) -> Option<Id> {
    match event.fact {
        Fact::Won(_) => event.own,
        Fact::Follows(_) | Fact::Lost | Fact::Believes | Fact::Announced => event.peer,
        // The remaining lines may come after a leader was replaced, so they count only for the first leader.
        _ if current.is_some() => None,
        Fact::NoQuorum | Fact::Transfers | Fact::LateHeartbeat(_) | Fact::Unheard(_) => event.own,
        Fact::TakesOver => event.peer,
        _ => None,
    }
}

/// A line that takes some member for the leader.
struct Mention<'a> {
    line: &'a Event,
    leader: Id,
    term: Option<u64>,
    /// Whether the writer had named the current leader last, so that it does not merely lag behind.
    was_up_to_date: bool,
}

impl Mention<'_> {
    /// Whether the next stated reign accounts for this mention: it is that leader's win a moment later, or
    /// its term is no higher than the mentioned one.
    fn is_covered_by(&self, next: &Reign) -> bool {
        let is_same_win = next.leader == self.leader
            && next.from - self.line.time <= SAME_WIN
            && self.line.fact != Fact::Lost;
        let has_reached_term = next.term.zip(self.term).is_some_and(|(next, own)| next <= own);
        is_same_win || has_reached_term
    }

    /// Whether the mentioned leader came to office after `current`, the latest reign that is known at this
    /// line.
    fn begins_reign(&self, history: &History, current: Option<Reign>) -> bool {
        let is_other = current.is_none_or(|current| current.leader != self.leader);
        match (self.line.fact, current) {
            // The reigns of these lines are among the stated ones.
            (Fact::Won(_) | Fact::Follows(_), _) => false,
            (Fact::Announced, _) => self.is_news(history, current) && (self.was_up_to_date || is_other),
            (_, None) => true,
            // The leader's own log would have the win.
            _ if history.covers(self.leader, self.line.time) => false,
            (_, Some(Reign { term: Some(known), .. })) if self.term.is_some() => self.term > Some(known),
            _ => self.was_up_to_date && is_other,
        }
    }

    /// Whether gossip tells of a new reign.
    fn is_news(&self, history: &History, current: Option<Reign>) -> bool {
        let Self { line, leader, .. } = *self;
        let logged_since = |from, is_sought: fn(Fact) -> bool| {
            line.own.is_some_and(|own| history.by(own, from, line.time).any(|event| is_sought(event.fact)))
        };

        // A member that joins is told old news.
        if logged_since(line.time - JOINING, |fact| fact == Fact::Started) {
            return false;
        }
        let Some(current) = current else { return true };

        // A leader's own log knows better than the gossip that others hear.
        let has_log = history.covers(leader, line.time);
        if current.leader != leader {
            return !has_log || line.is_by(leader);
        }

        // The same leader has won again only if there was an election in between.
        !has_log && logged_since(current.from + history.timeout, Fact::is_campaign)
    }

    /// The reign that it begins. `settled` is when the writer last became a follower.
    fn reign(&self, current: Option<Reign>, settled: Option<Time>) -> Reign {
        // Gossip comes right after the election. Any other mention comes later, so the time at which the
        // writer became a follower is a better start, if it falls in the current reign.
        let election_seen = self.line.fact == Fact::Announced;
        let from = match (settled, current) {
            (Some(settled), Some(current)) if !election_seen && current.from < settled => settled,
            _ => self.line.time,
        };
        Reign { leader: self.leader, term: self.term, from, election_seen }
    }
}

/// The term of the leader that a line gives up on, if the lines around it tell.
fn term_of_lost_leader(history: &History, event: &Event) -> Option<u64> {
    let own = event.own.filter(|_| event.fact == Fact::Lost)?;
    let around = history.by(own, event.time - history.slack(), event.time + history.slack());

    // etcd logs the loss after its reason, HashiCorp's Raft before the campaign.
    let looks_back = history.system == System::Etcd;
    for other in around.take(LINES_AROUND_LOSS) {
        let is_earlier = other.position < event.position;
        if is_earlier != looks_back {
            continue;
        }

        match other.fact {
            // A member that gives up on its leader campaigns at once, for the term after the leader's.
            Fact::Campaigned(sought) if sought > 1 => return Some(sought - 1),
            // A leader that meets a higher term logs its own.
            Fact::Overtaken(Some(term)) if event.is_about(own) => return Some(term),
            _ => {}
        }
    }
    None
}
