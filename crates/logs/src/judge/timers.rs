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

pub(super) fn election_timeout(history: &History) -> (Span, Origin) {
    if let Some(logged) = history.settings.election_timeout.filter(|timeout| *timeout >= MILLISECOND) {
        return (logged, Origin::Logged);
    }

    let default = match history.system {
        System::Etcd | System::Nomad => SECOND,
        _ if history.program == Some("rqlite") => SECOND,
        _ => SECOND * 5,
    };
    let guess =
        by_lease(history, default).or_else(|| by_campaigns(history, default).filter(|_| history.has_times()));
    guess.map_or((default, Origin::Default), |guess| (guess, Origin::Estimated))
}

/// HashiCorp's leader complains of a follower as soon as its lease is over, and never earlier.
fn by_lease(history: &History, default: Span) -> Option<Span> {
    let mut early = Vec::new();
    for event in &history.events {
        if let Fact::Unheard(length) = event.fact
            && length < default / 2
        {
            early.push(length);
        }
    }

    let shortest = early.iter().min().filter(|_| early.len() > 1)?;
    Some(STEP * (shortest.0 * 2 / STEP.0).max(1))
}

/// A candidate that gets no answer waits from one to two timeouts until it campaigns again. The time from a
/// start to the first campaign says nothing: etcd shortens it, and Vault makes it longer.
fn by_campaigns(history: &History, default: Span) -> Option<Span> {
    let mut waits = Vec::new();
    for member in 0..history.members.len() {
        let mut since = None;
        for event in history.of(member, Time::FIRST) {
            match event.fact {
                Fact::Campaigned(_) => {
                    waits.extend(since.replace(event.time).map(|since| event.time - since))
                }
                Fact::Follower(_) | Fact::Started | Fact::Voted(_) => since = None,
                fact if fact.is_cooperation() => since = None,
                _ => {}
            }
        }
    }

    let shortest = *waits.iter().min().filter(|_| waits.len() >= AGREEING)?;
    let longest = *waits.iter().max()?;
    let slack = history.slack();
    let do_agree = longest <= shortest * 2 + slack;
    let rule_default_out = shortest + slack < default || shortest > default * 2 + slack;

    // On average a wait is one and a half timeouts.
    let mean = waits.iter().fold(Span(0), |sum, wait| sum + *wait) / waits.len() as i64;
    (do_agree && rule_default_out).then(|| (mean * 2 / 3).max(MILLISECOND * 100))
}
