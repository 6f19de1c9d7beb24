//! Who led when.
//!
//! The best source is the winner's own line, then a follower's line with the term. Without those, a leader is
//! inferred from gossip, or from a member that names it later.

use super::history::History;
use crate::diagnosis::System;
use crate::event::{Event, Fact, Id};
use crate::time::{SECOND, Time};
use std::collections::BTreeMap;

#[derive(Clone, Copy, Debug)]
pub(super) struct Reign {
    pub(super) leader: Id,
    pub(super) term: Option<u64>,
    pub(super) from: Time,
    /// Whether `from` is its election. Otherwise that was earlier.
    pub(super) election_seen: bool,
}

/// The reigns in order.
pub(super) fn find(history: &mut History) -> Vec<Reign> {
    let (stated, conflict) = stated(history);
    let mut reigns = with_inferred(history, stated);
    for at in (1..reigns.len()).rev() {
        reigns[at - 1].from = reigns[at - 1].from.min(reigns[at].from);
    }
    if let Some(term) = conflict {
        history.notes.push(format!(
            "Two members led in term {term}, which Raft rules out. These may be logs of two clusters, or of one that \
             was restored."
        ));
    }
    reigns
}

/// The reigns that lines state, and a term with two leaders.
fn stated(history: &History) -> (Vec<Reign>, Option<u64>) {
    let (mut by_term, mut termless, mut conflict) = (BTreeMap::<u64, Reign>::new(), Vec::new(), None);
    let (mut sought, mut took_part, mut won) = (BTreeMap::new(), BTreeMap::new(), BTreeMap::new());
    for event in &history.events {
        let is_recent = |times: &BTreeMap<_, Time>, span| {
            times.get(&event.own).is_some_and(|it| event.time - *it <= span)
        };
        let (leader, term, election_seen) = match event.fact {
            Fact::Campaigned(_) | Fact::Voted(_) => {
                sought.insert(event.own, event.fact.term().filter(|term| *term > 0));
                took_part.insert(event.own, event.time);
                won.remove(&event.own);
                continue;
            }
            // HashiCorp's Raft logs a win twice.
            Fact::Won(None) if is_recent(&won, SECOND) => continue,
            Fact::Won(term) => {
                won.insert(event.own, event.time);
                (event.own, term.or(sought.remove(&event.own).flatten()), true)
            }
            Fact::Follows(term) => (event.peer, Some(term), is_recent(&took_part, history.timeout * 2)),
            _ => continue,
        };
        let Some(leader) = leader else { continue };
        let reign = Reign { leader, term, from: event.time, election_seen };
        let Some(term) = term else {
            termless.push(reign);
            continue;
        };
        let known = by_term.entry(term).or_insert(reign);
        conflict = conflict.or((known.leader != leader).then_some(term));
        if election_seen && event.time - known.from <= history.slack() {
            known.election_seen = true;
            // A follower's line may seem earlier, if it has only whole seconds.
            known.from = if matches!(event.fact, Fact::Won(_)) { event.time } else { known.from };
        }
    }
    let mut reigns: Vec<Reign> = by_term.into_values().collect();
    for at in (1..reigns.len()).rev() {
        reigns[at - 1].from = reigns[at - 1].from.min(reigns[at].from);
    }
    reigns.extend(termless);
    reigns.sort_by_key(|reign| reign.from);
    (reigns, conflict)
}

fn with_inferred(history: &History, stated: Vec<Reign>) -> Vec<Reign> {
    let mut stated = stated.into_iter().peekable();
    let mut reigns: Vec<Reign> = Vec::new();
    // The leader that each member named last, and when it last became a follower after a campaign.
    let (mut named, mut settled) = (BTreeMap::new(), BTreeMap::new());
    for event in &history.events {
        // Within one line or second, the old leader is named before the new one.
        let is_due = |reign: &Reign| {
            reign.from < event.time
                || reign.from == event.time && matches!(event.fact, Fact::Won(_) | Fact::Follows(_))
        };
        reigns.extend(std::iter::from_fn(|| stated.next_if(is_due)));
        let (current, next) = (reigns.last().copied(), stated.peek());
        let leader = match event.fact {
            Fact::Won(_) => event.own,
            Fact::Follows(_) | Fact::Lost | Fact::Believes | Fact::Announced => event.peer,
            Fact::NoQuorum | Fact::Transfers | Fact::LateHeartbeat(_) | Fact::Unheard(_)
                if current.is_none() =>
            {
                event.own
            }
            Fact::TakesOver if current.is_none() => event.peer,
            Fact::Follower(None) => {
                settled.insert(event.own, event.time);
                None
            }
            _ => None,
        };
        let Some(leader) = leader else { continue };
        let was_up_to_date = named.insert(event.own, leader) == current.map(|it| it.leader);
        let term = term_of_lost_leader(history, event);
        let is_stated = next.is_some_and(|next| {
            let is_soon =
                next.leader == leader && next.from - event.time <= SECOND && event.fact != Fact::Lost;
            is_soon || term.is_some() && next.term.is_some() && next.term <= term
        });
        let is_other = current.is_none_or(|current| current.leader != leader);
        let is_new = match (event.fact, current) {
            (Fact::Won(_) | Fact::Follows(_), _) => false,
            (Fact::Announced, _) => is_news(history, event, leader, current) && (was_up_to_date || is_other),
            (_, None) => true,
            // Its own log would have the win.
            _ if history.covers(leader, event.time) => false,
            (_, Some(Reign { term: Some(known), .. })) if term.is_some() => term > Some(known),
            _ => was_up_to_date && is_other,
        };
        if is_new && !is_stated {
            let since =
                settled.get(&event.own).copied().filter(|it| current.is_some_and(|now| now.from < *it));
            let election_seen = event.fact == Fact::Announced;
            let from = since.filter(|_| !election_seen).unwrap_or(event.time);
            reigns.push(Reign { leader, term, from, election_seen });
        } else if let Some(current) = reigns.last_mut().filter(|current| current.leader == leader) {
            current.term = current.term.or(term);
        }
    }
    reigns.extend(stated);
    reigns
}

/// A member that gives up on its leader campaigns at once, for the term after the leader's. A leader that
/// meets a higher term logs its own.
fn term_of_lost_leader(history: &History, event: &Event) -> Option<u64> {
    let own = event.own.filter(|_| event.fact == Fact::Lost)?;
    let around = history.by(own, event.time - history.slack(), event.time + history.slack());
    // etcd logs the loss after its reason, HashiCorp's Raft before the campaign.
    let is_before = history.system == System::Etcd;
    around.take(50).filter(|other| is_before == (other.position < event.position)).find_map(|other| {
        match other.fact {
            Fact::Campaigned(sought) => sought.checked_sub(1).filter(|term| *term > 0),
            Fact::Overtaken(term) if event.is_about(own) => term,
            _ => None,
        }
    })
}

/// Whether gossip tells of a new reign. A member that joins is told old news, and a leader's own log knows
/// better.
fn is_news(history: &History, event: &Event, leader: Id, current: Option<Reign>) -> bool {
    let own = |from| event.own.into_iter().flat_map(move |own| history.by(own, from, event.time));
    let has_joined = own(event.time - SECOND * 3).any(|it| it.fact == Fact::Started);
    let Some(current) = current else { return !has_joined };
    let has_campaigned = || own(current.from + history.timeout).any(|it| it.fact.is_campaign());
    let is_only_source =
        !history.covers(leader, event.time) || event.is_by(leader) && current.leader != leader;
    !has_joined && is_only_source && (current.leader != leader || has_campaigned())
}
