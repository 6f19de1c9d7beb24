//! The election timeout: logged, or else the system's default. A guess replaces that only if several lines
//! agree on it and rule the default out.

use super::history::History;
use crate::diagnosis::{Origin, System};
use crate::event::Fact;
use crate::time::{MILLISECOND, SECOND, Span, Time};

/// This many waits have to agree.
const AGREEING: usize = 3;

/// The timeout of HashiCorp's Raft is a multiple of this, and its leader's lease is half as long.
const STEP: Span = SECOND;

/// No timeout that is guessed from campaigns is shorter than this.
const SHORTEST_GUESS: Span = Span(100 * MILLISECOND.0);

/// By default, etcd sends this many heartbeats in an election timeout.
const HEARTBEATS_PER_TIMEOUT: i64 = 10;

/// etcd counts the lateness of a heartbeat from this many intervals on.
const INTERVALS_UNTIL_LATE: i64 = 2;

/// For how long a leader of etcd was silent, if it calls a heartbeat this late.
pub(super) fn stall_behind(history: &History, late: Span) -> Span {
    let interval = history.settings.heartbeat.unwrap_or(history.timeout / HEARTBEATS_PER_TIMEOUT);
    late + interval * INTERVALS_UNTIL_LATE
}

/// The cluster's election timeout, and whether it is logged, estimated or the default.
pub(super) fn election_timeout(history: &History) -> (Span, Origin) {
    if let Some(logged) = history.settings.election_timeout.filter(|timeout| *timeout >= MILLISECOND) {
        return (logged, Origin::Logged);
    }

    let default = match history.system {
        System::Etcd | System::Nomad => SECOND,
        _ if history.program == Some("rqlite") => SECOND,
        _ => SECOND * 5,
    };

    let guess = by_lease(history, default).or_else(|| by_campaigns(history, default));
    guess.map_or((default, Origin::Default), |guess| (guess, Origin::Estimated))
}

/// The timeout that a leader's lease shows, if several lines rule the default out.
///
/// A default of 5 s means a lease of 2.5 s. If the leader reports followers as unheard after 510 ms and after
/// 530 ms, its lease is 500 ms, and this returns 1 s.
fn by_lease(history: &History, default: Span) -> Option<Span> {
    // HashiCorp's leader complains of a follower as soon as its lease is over, and never earlier.
    let default_lease = default / 2;
    let mut early = Vec::new();
    for event in &history.events {
        if let Fact::Unheard(length) = event.fact
            && length < default_lease
        {
            early.push(length);
        }
    }

    if early.len() <= 1 {
        return None;
    }

    // The shortest time is just over a lease, so twice that is rounded down to whole steps.
    let shortest = early.iter().min()?;
    let steps = shortest.0 * 2 / STEP.0;
    Some(STEP * steps.max(1))
}

/// The timeout that repeated campaigns show, if they agree on it and rule the default out.
///
/// With a default of 1 s, waits of 3.5 s, 4.5 s and 5.5 s between campaigns give 3 s.
fn by_campaigns(history: &History, default: Span) -> Option<Span> {
    let waits = waits_between_campaigns(history);
    if !history.has_times() || waits.len() < AGREEING {
        return None;
    }

    // A candidate that gets no answer waits from one to two timeouts until it campaigns again.
    let shortest = *waits.iter().min()?;
    let longest = *waits.iter().max()?;
    let slack = history.slack();
    let do_agree = longest <= shortest * 2 + slack;
    let rule_default_out = shortest + slack < default || shortest > default * 2 + slack;
    if !do_agree || !rule_default_out {
        return None;
    }

    // On average a wait is one and a half timeouts.
    let mean = waits.iter().fold(Span(0), |sum, wait| sum + *wait) / waits.len() as i64;
    Some((mean * 2 / 3).max(SHORTEST_GUESS))
}

/// The times from one campaign of a member to its next, if nothing between them reset its timer. The time
/// from a start to the first campaign says nothing: etcd shortens it, and Vault makes it longer.
fn waits_between_campaigns(history: &History) -> Vec<Span> {
    let mut waits = Vec::new();
    for member in 0..history.members.len() {
        let mut last_campaign: Option<Time> = None;
        for event in history.of(member, Time::FIRST) {
            match event.fact {
                Fact::Campaigned(_) => {
                    if let Some(last) = last_campaign {
                        waits.push(event.time - last);
                    }
                    last_campaign = Some(event.time);
                }
                Fact::Follower(_) | Fact::Started | Fact::Voted(_) => last_campaign = None,
                fact if fact.is_cooperation() => last_campaign = None,
                _ => {}
            }
        }
    }
    waits
}
