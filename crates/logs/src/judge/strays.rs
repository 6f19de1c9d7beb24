//! Takes out the elections that are not the cluster's, before they can pass for changes of its leader.

use super::history::History;
use super::lives::{self, Life};
use super::states::MOST_MEMBERS;
use crate::event::{Event, Fact, Id};
use crate::time::{MINUTE, SECOND, Span, Time};

/// `operator init` takes no longer than this.
const LONGEST_INIT: Span = MINUTE;

/// Two leaders are side by side if both run for this long after the later has won.
const SIDE_BY_SIDE: Span = Span(5 * SECOND.0);

/// Only this many processes of a member are looked at.
const MOST_LIVES: usize = 20;

/// A process that won an election, until it ceased to lead.
struct Win {
    member: Id,
    started: Time,
    won: Time,
    until: Time,
    /// The members of its last configuration in that period, if it is a voter in that.
    members: Vec<Id>,
}

pub(super) fn remove(history: &mut History) {
    remove_initialisation(history);
    history.index();

    // A leader strays if its configuration lacks another leader that knows it, or that was there first.
    let wins = wins(history);
    let mut strays: Vec<&Win> = Vec::new();
    for win in wins.iter().filter(|win| !win.members.is_empty()) {
        let is_beside = |other: &&Win| win.won.max(other.won) + SIDE_BY_SIDE < win.until.min(other.until);
        let has_better_claim = |other: &Win| other.members.contains(&win.member) || other.won < win.won;
        if wins
            .iter()
            .filter(is_beside)
            .any(|other| !win.members.contains(&other.member) && has_better_claim(other))
        {
            strays.push(win);
        }
    }

    for win in strays {
        history.events.retain_mut(|event| {
            let is_stray = event.is_by(win.member) && (win.started..=win.until).contains(&event.time);
            if is_stray && event.time == win.won && matches!(event.fact, Fact::Won(_)) {
                event.fact = Fact::Strayed;
            }
            !is_stray || !is_of_election(event) && !event.fact.is_introduction()
        });
    }
}

/// To make a new Vault, a server runs a Raft of its own for a moment, and then starts the real one.
fn remove_initialisation(history: &mut History) {
    let Some(done) = history.events.iter().find(|event| event.fact == Fact::Initialised).cloned() else {
        return;
    };
    let period = done.time - LONGEST_INIT..=done.time;
    history
        .events
        .retain(|event| !(event.own == done.own && period.contains(&event.time) && is_of_election(event)));
}

fn is_of_election(event: &Event) -> bool {
    let fact = event.fact;
    fact.term().is_some() || fact.is_cooperation() || matches!(fact, Fact::TimedOut | Fact::Follower(_))
}

/// The first win of each process, in the latest processes of each member.
fn wins(history: &History) -> Vec<Win> {
    let mut wins = Vec::new();
    for member in 0..history.members.len().min(MOST_MEMBERS) {
        let lives = lives::find(history, member);
        wins.extend(lives.iter().rev().take(MOST_LIVES).filter_map(|life| first_win(member, life)));
    }
    wins
}

fn first_win(member: Id, life: &Life<'_>) -> Option<Win> {
    let won = life.events.iter().position(|event| matches!(event.fact, Fact::Won(_)))?;
    let is_loss = |event: &&Event| matches!(event.fact, Fact::Follower(_) | Fact::NoQuorum | Fact::Stopping);
    let lost = life.events[won..].iter().position(is_loss).map_or(life.events.len() - 1, |after| won + after);
    let in_office = &life.events[..=lost];

    let configured = in_office.iter().rfind(|event| matches!(event.fact, Fact::Configured(_)));
    let listed = || in_office.iter().filter(|event| configured.is_some_and(|line| line.line == event.line));
    let is_voter = listed().any(|event| event.fact == Fact::Voter && event.is_about(member));
    let members = listed().filter(|_| is_voter).filter_map(|event| event.peer).collect();
    Some(Win {
        member,
        started: life.first().time,
        won: life.events[won].time,
        until: in_office[lost].time,
        members,
    })
}
