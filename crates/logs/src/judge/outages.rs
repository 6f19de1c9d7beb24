//! When the cluster had no leader.
//!
//! One member's campaign is no outage: the others may still hear the leader. An outage begins when the leader
//! steps down, or when the followers whose logs there are give up on it.

use super::history::{History, NEAR};
use super::reigns::Reign;
use crate::event::{Event, Fact, Id};
use crate::time::Time;
use std::collections::{BTreeMap, BTreeSet};

/// A period without a leader, before it is explained.
pub(super) struct Gap<'a> {
    pub(super) history: &'a History,
    /// The number of the reign before it.
    pub(super) follows: Option<usize>,
    pub(super) old: Option<Reign>,
    pub(super) new: Option<Reign>,
    /// Lines from this time on can bear on it.
    pub(super) floor: Time,
    /// When a member first acted on it.
    pub(super) noticed: Time,
    pub(super) until: Time,
    /// The campaign by which it was noticed.
    pub(super) timed_out: Option<&'a Event>,
    /// The first line by which the old leader no longer leads. It may come long after the outage.
    pub(super) stepped_down: Option<&'a Event>,
    /// The line in which the old leader, which the others still followed, met a higher term.
    pub(super) deposed: Option<&'a Event>,
}

pub(super) fn find<'a>(history: &'a History, reigns: &[Reign]) -> Vec<Gap<'a>> {
    let after = |at: usize| {
        let earlier = at.checked_sub(1).map_or(Time::FIRST, |before| reigns[before].from);
        after_reign(history, (at, reigns[at]), reigns.get(at + 1).copied(), earlier)
    };
    before_first(history, reigns.first().copied())
        .into_iter()
        .chain((0..reigns.len()).filter_map(after))
        .collect()
}

/// Campaigns before any leader is known.
fn before_first(history: &History, new: Option<Reign>) -> Option<Gap<'_>> {
    let until = new.map_or(Time::LAST, |new| new.from);
    let mut campaigns = history.between(Time::FIRST, until).iter().filter(|event| event.fact.is_campaign());
    let first = campaigns.next()?;
    let last = campaigns.next_back().unwrap_or(first);
    let are_refused = history.near(last.time, last.time + history.timeout).any(|it| it.fact == Fact::Refused);
    // A leader that is first named by the campaign against it, or by those who refuse it, led before.
    if new.map_or(are_refused, |new| !new.election_seen && until - first.time <= history.timeout) {
        return None;
    }
    Some(Gap {
        history,
        follows: None,
        old: None,
        new,
        floor: Time::FIRST,
        noticed: first.time,
        until: new.map_or(last.time, |new| new.from),
        timed_out: Some(first),
        stepped_down: None,
        deposed: None,
    })
}

fn after_reign(
    history: &History,
    (at, old): (usize, Reign),
    new: Option<Reign>,
    earlier: Time,
) -> Option<Gap<'_>> {
    let (timeout, slack) = (history.timeout, history.slack());
    let floor = if old.election_seen { old.from } else { earlier };
    let from = if old.election_seen { old.from } else { (old.from - slack).max(earlier) };
    let end = new.map_or(Time::LAST, |new| new.from);
    let events = history.between(from, end);
    let stepped_down = step_down(history, old, from, events.len());
    let in_time = stepped_down.filter(|event| event.time <= end);
    let losses = losses(events, old);
    // Followers that heard the same last heartbeat give up within two timeouts of each other. What came
    // before that is one member's own trouble.
    let refused = events.iter().rfind(|event| event.fact == Fact::Refused && !event.is_by(old.leader));
    let refused = refused.map(|event| event.time).filter(|time| in_time.is_none_or(|it| *time <= it.time));
    let last_loss = losses.values().filter(|loss| !loss.restarted).map(|loss| loss.first.time).max();
    let bound = refused.max(last_loss).map_or(Time::FIRST, |time| time - timeout * 2 - timeout / 2 - slack);
    let is_lost = |event: &&Event| {
        event.time >= bound
            && event.own.and_then(|own| losses.get(&own)).is_some_and(|it| it.first.time <= event.time)
    };
    let timed_out = events.iter().filter(is_lost).find(|event| event.fact.is_campaign());
    let first_loss = timed_out.or_else(|| events.iter().filter(is_lost).find(|event| is_loss(event, old)));
    let deposed = in_time.filter(|event| {
        let others_follow =
            losses.iter().all(|(member, loss)| event.is_about(*member) || loss.first.time >= event.time);
        matches!(event.fact, Fact::Overtaken(_)) && others_follow && end - event.time > timeout / 2
    });
    let noticed = deposed.or([first_loss, in_time].into_iter().flatten().min_by_key(|event| event.time));
    if new.is_none() && in_time.is_none() {
        let last = events.iter().rfind(|event| event.fact.is_campaign())?.time;
        let later = noticed?.time + timeout * 3;
        let is_content = |member: &Id| !losses.contains_key(member) && history.covers(*member, later);
        let is_witness =
            |member: Id| member != old.leader && history.covers(member, noticed.map_or(later, |it| it.time));
        let leads_on = history.by(old.leader, later, Time::LAST).next().is_some() && stepped_down.is_none();
        let is_refused = refused.is_some_and(|time| time >= last - slack) && losses.len() == 1;
        if leads_on
            || is_refused
            || losses.len() == 1 && (0..history.members.len()).filter(is_content).any(is_witness)
        {
            return None;
        }
    }
    let noticed_at = noticed.map_or(end, |event| event.time);
    let is_leaderless = |event: &&Event| event.fact.is_campaign() || matches!(event.fact, Fact::Overtaken(_));
    let last_sign = events.iter().rfind(is_leaderless).map(|event| event.time);
    Some(Gap {
        history,
        follows: Some(at),
        old: Some(old),
        new,
        floor,
        noticed: noticed_at,
        until: new.map_or(last_sign.map_or(noticed_at, |it| it.max(noticed_at)), |new| new.from),
        timed_out: timed_out.filter(|it| it.time == noticed_at),
        stepped_down,
        deposed,
    })
}

/// The first line of the leader by which it no longer leads.
fn step_down(history: &History, reign: Reign, from: Time, events: usize) -> Option<&Event> {
    let lines = history.of(reign.leader, from).take(events + NEAR);
    // Lines of the same second may be from before the win.
    let is_win =
        |event: &Event| matches!(event.fact, Fact::Won(term) if term.is_none() || term == reign.term);
    let won = lines.clone().take_while(|event| event.time <= reign.from + history.slack()).position(is_win);
    lines.skip(won.unwrap_or(0)).find(|event| match event.fact {
        Fact::NoQuorum | Fact::Overtaken(_) | Fact::Removed | Fact::Follower(None) => true,
        Fact::Started => event.time > reign.from + history.slack(),
        Fact::Campaigned(term) | Fact::Follows(term) => reign.term.is_some_and(|own| term > own),
        Fact::Follower(term) => term > reign.term,
        Fact::Lost => event.is_about(reign.leader),
        _ => false,
    })
}

/// Since when a follower has been without the leader.
struct Loss<'a> {
    first: &'a Event,
    /// Whether it was down, so that it can't tell when the leader was lost.
    restarted: bool,
}

fn is_loss(event: &Event, reign: Reign) -> bool {
    match event.fact {
        Fact::Campaigned(term) => term == 0 || Some(term) > reign.term,
        Fact::Voted(term) | Fact::Follower(Some(term)) => reign.term.is_some_and(|own| term > own),
        Fact::Lost => event.is_about(reign.leader),
        _ => false,
    }
}

/// The followers that are without the leader at the end of these events.
fn losses(events: &[Event], reign: Reign) -> BTreeMap<Id, Loss<'_>> {
    let (mut losses, mut restarted) = (BTreeMap::new(), BTreeSet::new());
    // HashiCorp's candidate that becomes a follower has heard the leader, or else a higher term.
    let mut resting = BTreeSet::new();
    for event in events {
        let Some(own) = event.own.filter(|own| *own != reign.leader) else { continue };
        let follows = match event.fact {
            Fact::Follows(term) => reign.term == Some(term),
            Fact::Believes | Fact::Lost => event.is_about(reign.leader) && resting.remove(&own),
            _ => false,
        };
        if follows {
            losses.remove(&own);
            restarted.remove(&own);
        }
        if event.fact == Fact::Started {
            restarted.insert(own);
        } else if event.fact == Fact::Follower(None) {
            resting.insert(own);
        } else if is_loss(event, reign) {
            losses.entry(own).or_insert(Loss { first: event, restarted: restarted.contains(&own) });
        }
    }
    losses
}
