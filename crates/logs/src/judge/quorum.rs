//! Why a member found no quorum: was it cut off, or were the others down?

use super::causes::{Answer, Case, shown_if};
use super::history::History;
use super::outages::Gap;
use crate::cause::Cause;
use crate::cause::Certainty::{Likely, Shown, Unknown};
use crate::diagnosis::System;
use crate::event::{Event, Fact, Id};
use crate::text::listed;
use crate::time::{MILLISECOND, SECOND, Span, Time};
use std::collections::BTreeMap;

/// The rule for a leader that stepped down since it heard no quorum.
pub(super) fn lost(case: &Case<'_>) -> Option<Answer> {
    let Case { gap, history, leader, name } = *case;
    let line = gap.stepped_down.filter(|event| event.fact == Fact::NoQuorum)?;
    let (timeout, slack) = (history.timeout, history.slack());
    // The follower that it heard last decides, and is the one with the shortest time.
    let unheard = history.by(leader, line.time - slack, line.time).filter_map(|event| match event.fact {
        Fact::Unheard(time) => Some((time, event)),
        _ => None,
    });
    let unheard = unheard.min_by_key(|(time, _)| *time);
    let start = unheard.map(|(time, event)| event.time - time);
    let due = if history.system == System::Etcd { timeout * 2 } else { Span(0) };
    if line.time > gap.noticed + due + slack {
        return None;
    }
    let lines = [Some(line), unheard.map(|(_, event)| event)];
    let (rival, apart) = signs_of_a_cut(case, line);
    if apart.is_some() {
        let summary = format!("{name} was cut off: it ran, but it and the others did not hear each other");
        return Some((
            case.explain((Cause::Isolation, Shown), summary, &[lines[0], lines[1], rival, apart]),
            start,
        ));
    }
    if let Some(answer) = followers_down(case, line) {
        return Some((answer, start));
    }
    // HashiCorp's leader checks as soon as its lease ends, and that is a multiple of 500 ms. Later, it was
    // held up.
    let lease = SECOND / 2;
    if let Some((time, _)) = unheard.filter(|(time, _)| Span(time.0 % lease.0) > MILLISECOND * 100) {
        let summary = format!("{name} was held up, and then found that it had heard no quorum for {time}");
        let verdict = if time >= timeout { (Cause::Pause, Likely) } else { (Cause::Unknown, Unknown) };
        return Some((case.explain(verdict, summary, &lines), start));
    }
    let timed_out = history
        .by(leader, line.time - timeout * 2, line.time + timeout * 6)
        .find(|it| it.fact == Fact::Unreachable);
    let (verdict, summary) = if rival.is_some() {
        (
            (Cause::Isolation, Likely),
            format!("{name} was cut off: it heard no quorum, and the others elected a leader"),
        )
    } else {
        (
            (Cause::Unknown, Unknown),
            format!("{name} ran, but heard no quorum: the network, or its followers stalled"),
        )
    };
    Some((case.explain(verdict, summary, &[lines[0], lines[1], rival, timed_out]), start))
}

/// A follower's campaign while the leader's requests reached nobody, and a campaign of the old leader well
/// after the others had elected a new one. The second shows that both sides ran and did not hear each other.
fn signs_of_a_cut<'a>(case: &Case<'a>, gave_up: &Event) -> (Option<&'a Event>, Option<&'a Event>) {
    let Case { gap, history, leader, .. } = *case;
    let (timeout, slack) = (history.timeout, history.slack());
    let Some(new) = gap.new.filter(|new| new.leader != leader && new.election_seen) else {
        return (None, None);
    };
    // Followers that had stalled find its requests when they go on.
    let is_heard = |event: &Event| {
        event.is_about(leader) && matches!(event.fact, Fact::Refused | Fact::Overtaken(_) | Fact::Voted(_))
    };
    let heard = history.near(gave_up.time, new.from + timeout * 5).find(|event| is_heard(event));
    let is_unheard_until = |time: Time| heard.is_none_or(|heard| heard.time > time);
    let due =
        gave_up.time + slack + if history.system == System::Etcd { timeout * 12 / 10 } else { timeout * 3 };
    let rival =
        history.near(case.earliest(), due).find(|event| event.fact.is_campaign() && !event.is_by(leader));
    let ran = |member: Id| history.slow_sync(member, gave_up.time).is_none();
    let rival = rival.filter(|rival| rival.own.is_some_and(ran) && is_unheard_until(new.from));
    let without_news = history
        .by(leader, gave_up.time, new.from + timeout * 4)
        .take_while(|event| !matches!(event.fact, Fact::Follows(_) | Fact::Started));
    let mut campaigns = without_news.filter(|event| event.fact.is_campaign());
    let apart = campaigns.find(|event| event.time > new.from + timeout / 4 + slack);
    (rival, apart.filter(|apart| rival.is_some() && is_unheard_until(apart.time)))
}

/// The explanation if half of the members or more were down, or waited for their disks.
fn followers_down(case: &Case<'_>, line: &Event) -> Option<crate::Explanation> {
    let Case { gap, history, leader, name } = *case;
    let mut away = down(history, gap.floor, line.time);
    away.remove(&leader);
    let followers = (0..history.members.len()).filter(|member| *member != leader);
    let syncs: Vec<(Id, &Event)> =
        followers.filter_map(|it| Some((it, history.slow_sync(it, line.time)?.0))).collect();
    let is_down = syncs.is_empty();
    away.extend(syncs);
    if !history.is_half(away.len()) {
        return None;
    }
    let names: Vec<String> = away.keys().map(|member| history.name(*member).to_owned()).collect();
    // Its own log confirms that a member was down, if it has a shutdown or goes on with a start.
    let is_confirmed = |(member, event): (&Id, &&Event)| {
        let next = history.of(*member, line.time).find(|it| it.fact != Fact::Alive);
        event.fact != Fact::Closed || next.is_some_and(|next| next.fact == Fact::Started)
    };
    let (verdict, how) = if is_down {
        ((Cause::QuorumDown, shown_if(away.iter().all(is_confirmed))), "down")
    } else {
        ((Cause::Disk, Likely), "down or waiting for a disk")
    };
    let summary = format!("{name} lost its quorum, with {} {how}", listed(&names));
    let lines = away.values().take(4).map(|event| Some(*event)).chain([Some(line)]);
    let member = if is_down {
        Some(leader)
    } else {
        away.iter().find(|(_, it)| it.fact != Fact::Closed).map(|it| *it.0)
    };
    Some(history.explanation(verdict, member, summary, lines))
}

/// The members that stopped or closed their connections in a period, and have not logged since.
fn down(history: &History, from: Time, until: Time) -> BTreeMap<Id, &Event> {
    let mut down = BTreeMap::new();
    for event in history.between(from, until) {
        match (event.fact, event.own, event.peer) {
            (Fact::Stopping | Fact::Fatal, Some(own), _) => drop(down.insert(own, event)),
            (Fact::Closed, _, Some(peer)) => drop(down.entry(peer).or_insert(event)),
            (fact, Some(own), _) => {
                let is_back =
                    |gone: &&Event| gone.fact == Fact::Closed && event.time > gone.time + history.slack();
                if fact == Fact::Started || down.get(&own).is_some_and(is_back) {
                    down.remove(&own);
                }
            }
            _ => {}
        }
    }
    down
}

/// Explains campaigns before any leader is known.
pub(super) fn without_old_leader(gap: &Gap<'_>) -> Answer {
    let (history, campaign) = (gap.history, gap.timed_out);
    let member = campaign.and_then(|campaign| campaign.own);
    let since = gap.noticed - history.timeout * 3 - SECOND * 10;
    let is_start =
        |event: &&Event| event.fact == Fact::Started && (event.own == member || event.own.is_none());
    let started = history.near(since, gap.noticed + history.slack()).find(is_start);
    let name = member.map_or("a member", |member| history.name(member));
    let down = down(history, gap.floor, gap.until + history.slack());
    let is_long = gap.new.is_none() || gap.until - gap.noticed > history.timeout * 10;
    let answer = |verdict, summary, line| history.explanation(verdict, member, summary, [line, campaign]);
    if is_long && history.is_half(down.len()) {
        let names: Vec<String> = down.keys().map(|member| history.name(*member).to_owned()).collect();
        let summary = format!("{name} found no quorum, with {} down", listed(&names));
        (answer((Cause::QuorumDown, Likely), summary, down.values().next().copied()), None)
    } else if let Some(started) = started.filter(|_| !is_long) {
        let summary = format!("{name} had just started, and knew no leader");
        (answer((Cause::Start, Shown), summary, Some(started)), None)
    } else {
        let summary = match gap.new {
            None => format!("{name} found no quorum: it was cut off, or the others were down"),
            Some(_) => format!("{name} had no leader when the logs begin"),
        };
        let failed =
            history.near(since, gap.until).find(|it| matches!(it.fact, Fact::Unreachable | Fact::Closed));
        (answer((Cause::Unknown, Unknown), summary, failed), None)
    }
}
