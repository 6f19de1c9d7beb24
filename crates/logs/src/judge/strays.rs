//! Takes out the elections and processes that are not the cluster's, before they can pass for its own.

use super::history::History;
use super::lives::{self, Life};
use super::states::MOST_MEMBERS;
use crate::event::{Event, Fact, Id};
use crate::time::{MINUTE, SECOND, Span, Time};

/// `operator init` takes no longer than this.
const LONGEST_INIT: Span = MINUTE;

/// Two leaders are side by side if both run for this long after the later has won.
const SIDE_BY_SIDE: Span = Span(5 * SECOND.0);

/// A process finds out within this time of its start that its port is taken.
const TIME_TO_LISTEN: Span = Span(3 * SECOND.0);

/// Only this many processes of a member are looked at.
const MOST_LIVES: usize = 20;

/// A process that won an election, until it ceased to lead.
struct Win {
    member: Id,
    started: Time,
    won: Time,
    until: Time,
    /// Whether no line shows that it has ended, or ceased to lead.
    lasts: bool,
    /// The members of its last configuration in that period. Empty unless it is a voter in that.
    members: Vec<Id>,
}

impl Win {
    /// Whether this leader has a cluster of its own beside that of another leader.
    ///
    /// For example, n3 starts without its data and elects itself as the only voter, while n1 still leads n1,
    /// n2 and n3. Then n3 strays from n1.
    fn strays_from(&self, other: &Self) -> bool {
        let are_side_by_side = self.won.max(other.won) + SIDE_BY_SIDE < self.until.min(other.until);
        let excludes_other = !self.members.is_empty() && !self.members.contains(&other.member);

        // The other has the better claim if it knows this member, or was there first.
        let has_worse_claim = other.members.contains(&self.member) || other.won < self.won;
        are_side_by_side && excludes_other && has_worse_claim
    }
}

/// Removes the election that makes a new Vault, and those of members that lead a cluster of their own.
pub(super) fn remove(history: &mut History) {
    remove_initialisation(history);
    history.index();
    remove_second_processes(history);

    let wins = wins(history);

    // Of several only voters, none has a better claim to be the cluster.
    let alone: Vec<&Win> = wins.iter().filter(|win| win.lasts && win.members == [win.member]).collect();
    if alone.len() > 1 && wins.iter().filter(|win| win.lasts).count() == alone.len() {
        history.is_split = true;
        return alone.into_iter().for_each(|win| remove_stray(history, win));
    }

    for win in &wins {
        if wins.iter().any(|other| win.strays_from(other)) {
            remove_stray(history, win);
        }
    }
}

/// Removes what a stray leader logged about elections and members. Its win stays, as [`Fact::Strayed`].
fn remove_stray(history: &mut History, win: &Win) {
    history.events.retain_mut(|event| {
        let is_of_stray = event.is_by(win.member) && (win.started..=win.until).contains(&event.time);
        if !is_of_stray {
            return true;
        }

        if event.time == win.won && matches!(event.fact, Fact::Won(_)) {
            event.fact = Fact::Strayed;
        }
        !is_of_election(event) && !event.fact.is_introduction()
    });
}

/// Removes the starts that found their port in use while the member's earlier process may still have held it.
/// Their errors stay as complaints.
fn remove_second_processes(history: &mut History) {
    for member in 0..history.members.len().min(MOST_MEMBERS) {
        let Some(since) = start_of_second_process(history, member) else { continue };
        history.events.retain(|event| {
            let is_of_process = is_exit(event) || matches!(event.fact, Fact::Started | Fact::Sealed);
            !(is_of_process && event.is_by(member) && event.time >= since)
        });
        history.index();
    }
}

fn start_of_second_process(history: &History, member: Id) -> Option<Time> {
    let work = history.of(member, Time::FIRST).filter(|line| line.fact.is_cooperation()).last()?;
    let mut later = history.of(member, work.time).filter(|line| line.position > work.position);
    let first = later.clone().find(|line| line.fact == Fact::Started || is_exit(line))?;
    let error = later.find(|line| is_exit(line) && line.text.contains("address already in use"))?;

    // A failed start logs a shutdown too. An exit before a start is that of the earlier process.
    let has_exited =
        is_exit(first) && history.by(member, first.time, error.time).any(|line| line.fact == Fact::Started);
    let is_missed = history
        .near(first.time, Time::LAST)
        .any(|line| line.is_about(member) && line.fact.is_failed_connection());
    (error.time - first.time <= TIME_TO_LISTEN && !has_exited && !is_missed).then_some(first.time)
}

const fn is_exit(event: &Event) -> bool {
    matches!(event.fact, Fact::Stopping | Fact::Fatal | Fact::Panicked | Fact::StartFailed)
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
    fact.term().is_some()
        || fact.is_cooperation()
        || matches!(fact, Fact::TimedOut | Fact::Follower(_) | Fact::Tally(_))
}

/// The first win of each process, in the latest processes of each member.
fn wins(history: &History) -> Vec<Win> {
    let mut wins = Vec::new();
    for member in 0..history.members.len().min(MOST_MEMBERS) {
        let lives = lives::find(history, member);
        wins.extend(lives.iter().rev().take(MOST_LIVES).filter_map(|life| first_win(history, member, life)));
    }
    wins
}

fn first_win(history: &History, member: Id, life: &Life<'_>) -> Option<Win> {
    let events = &life.events;
    let won = events.iter().position(|event| matches!(event.fact, Fact::Won(_)))?;

    // It leads until it steps down or stops, or else until its last line.
    let is_loss = |fact| matches!(fact, Fact::Follower(_) | Fact::NoQuorum | Fact::Stopping);
    let lost = (won..events.len()).find(|at| is_loss(events[*at].fact)).unwrap_or(events.len() - 1);

    let is_last_process = history.of(member, life.last().time.after(1)).next().is_none();
    Some(Win {
        member,
        started: life.first().time,
        won: events[won].time,
        until: events[lost].time,
        lasts: is_last_process && life.end().is_none() && !is_loss(events[lost].fact),
        members: last_configuration(member, &events[..=lost]).unwrap_or_default(),
    })
}

/// The members of the last configuration in these events, if `voter` has a vote in it.
fn last_configuration(voter: Id, events: &[&Event]) -> Option<Vec<Id>> {
    // The line of a configuration has one more event for each member.
    let configured = events.iter().rfind(|event| matches!(event.fact, Fact::Configured(_)))?;
    let listed = events.iter().filter(|event| event.is_same_line(configured));

    let has_vote = listed.clone().any(|event| event.fact == Fact::Voter && event.is_about(voter));
    has_vote.then(|| listed.filter_map(|event| event.peer).collect())
}
