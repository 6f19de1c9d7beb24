//! The processes of a member, and the spells that its own log shows between and in them.
//!
//! A *life* is the events of one process. A *spell* is a period in which a member was not serving.
//!
//! A line shows *work* (`is_cooperation`) if its member wins an election or knows a leader.

use super::history::History;
use super::states::{Source, Spell};
use crate::diagnosis::System;
use crate::event::{Event, Fact, Id};
use crate::state::State;
use crate::time::{SECOND, Span, Time};

/// A process that ends with an error within this time of its start has failed to start.
const SHORT_LIFE: Span = Span(30 * SECOND.0);

/// A process that has printed its last words may log for this long until it is gone.
const DYING: Span = Span(10 * SECOND.0);

/// A process that refuses to start does so within this time.
const LONGEST_REFUSAL: Span = Span(3 * SECOND.0);

/// Only this many lines about a member that is gone are looked at.
const MOST_MISSES: usize = 20;

/// The events of one process. There is at least one.
pub(super) struct Life<'a> {
    pub(super) events: Vec<&'a Event>,
}

/// The processes of a member, in order. The start of the first may be before the logs.
pub(super) fn find(history: &History, member: Id) -> Vec<Life<'_>> {
    let mut lives: Vec<Life<'_>> = Vec::new();
    for event in history.of(member, Time::FIRST) {
        match lives.last_mut() {
            Some(life) if event.fact != Fact::Started || life.includes_start_line(event) => {
                life.events.push(event)
            }
            Some(ended) => {
                ended.drop_preamble_of(event);
                if ended.events.is_empty() {
                    lives.pop();
                }
                lives.push(Life { events: vec![event] });
            }
            None => lives.push(Life { events: vec![event] }),
        }
    }
    lives
}

/// Marks the starts that old versions of HashiCorp's programs don't log, and whose banner is missing: a
/// member becomes a follower long after its shutdown.
pub(super) fn mark_unlogged_starts(history: &mut History) {
    let mut stopped = vec![None; history.members.len()];
    for event in &mut history.events {
        let Some(own) = event.own else { continue };
        if event.fact == Fact::Follower(None)
            && stopped[own].is_some_and(|time: Time| event.time - time > SHORT_LIFE)
        {
            event.fact = Fact::Started;
        }
        match event.fact {
            Fact::Stopping => stopped[own] = Some(event.time),
            Fact::Started | Fact::Unsealed => stopped[own] = None,
            _ => {}
        }
    }
}

/// Whether this is the first line of a process of Vault. Its Raft logs a start of its own later.
pub(super) fn is_start_of_vault(line: &Event) -> bool {
    line.text.starts_with("proxy environment")
}

impl<'a> Life<'a> {
    pub(super) fn first(&self) -> &'a Event {
        self.events[0]
    }

    pub(super) fn last(&self) -> &'a Event {
        self.events[self.events.len() - 1]
    }

    /// The line about its start, unless that was before the logs.
    pub(super) fn start(&self) -> Option<&'a Event> {
        Some(self.first()).filter(|event| event.fact == Fact::Started)
    }

    /// Drops the last events if they are of the next process, which logs a few lines before the one that is
    /// taken for its start.
    fn drop_preamble_of(&mut self, start: &Event) {
        while let Some(last) = self.events.last() {
            let may_precede_start = last.fact == Fact::Alive || last.fact.is_introduction();
            if !may_precede_start || start.time - last.time >= SECOND {
                break;
            }
            self.events.pop();
        }
    }

    /// Whether a line about a start is of this process. A start has several such lines, each of which comes
    /// once. Vault has one more whenever it is unsealed.
    fn includes_start_line(&self, start: &Event) -> bool {
        let mut is_starting = self.start().is_some();
        let mut is_sealed = false;
        for event in &self.events {
            match event.fact {
                // Only another process repeats the first line of this one.
                Fact::Started if event.text == start.text && event.is_same_line(self.first()) => {
                    return false;
                }
                Fact::Sealed => is_sealed = true,
                Fact::Unsealed => is_sealed = false,
                // The start is over when the process ends, or takes part in Raft.
                Fact::Stopping | Fact::Fatal | Fact::Panicked | Fact::StartFailed => is_starting = false,
                fact if fact.term().is_some() || fact.is_cooperation() || fact == Fact::Follower(None) => {
                    is_starting = false;
                }
                _ => {}
            }
        }

        (is_starting || is_sealed) && !is_start_of_vault(start)
    }

    /// The line with which it ended, if it has one. An error counts before the shutdown that it brings about.
    pub(super) fn end(&self) -> Option<&'a Event> {
        let shutdown = self.shutdown();
        let Some(error) = self.final_error() else { return shutdown };

        // A shutdown that was asked for may end with an exit code that a supervisor calls a failure.
        let may_be_exit_code =
            error.fact == Fact::Fatal && !error.is_start_timeout() && !self.has_failed_early(error);
        if shutdown.is_some() && may_be_exit_code { shutdown } else { Some(error) }
    }

    /// The first error after which the process did no more work, and soon fell silent.
    fn final_error(&self) -> Option<&'a Event> {
        let last_work =
            self.events.iter().rfind(|event| event.fact.is_cooperation() || event.fact == Fact::Unsealed);

        self.events.iter().copied().find(|event| {
            let is_error = matches!(event.fact, Fact::Fatal | Fact::Panicked | Fact::StartFailed);
            let is_after_work = last_work.is_none_or(|work| work.position < event.position);
            is_error && is_after_work && self.last().time - event.time <= DYING
        })
    }

    /// The line with which its shutdown began. Work may come after that line: a leader hands over first, and
    /// so follows its heir.
    fn shutdown(&self) -> Option<&'a Event> {
        // Sealing stops only Raft.
        let is_sealing = |stop: &Event| {
            self.events.iter().any(|event| event.fact == Fact::Sealed && event.is_same_line(stop))
        };

        let mut stops = self.events.iter().copied().filter(|event| event.fact == Fact::Stopping);
        stops.find(|stop| self.last().time - stop.time <= SHORT_LIFE && !is_sealing(stop))
    }

    /// Whether a process that ended with this line has failed to start. `follows_crash` says whether the
    /// process before it ended without a shutdown.
    fn has_failed_to_start(&self, end: &Event, follows_crash: bool) -> bool {
        // A process that refuses to start may log no start, so its error lands in the life before it. An
        // error long after this life began is therefore that of the next process.
        let is_of_next = end.fact == Fact::StartFailed && end.time - self.first().time > LONGEST_REFUSAL;
        if end.fact == Fact::Stopping || is_of_next {
            return false;
        }

        // A process that ends soon again is in a crash loop, even if it gets as far as to follow a leader.
        let is_in_crash_loop = follows_crash && self.is_soon_after_start(end);
        is_in_crash_loop || self.has_failed_early(end)
    }

    /// Whether an error ended it before it had been of use.
    fn has_failed_early(&self, error: &Event) -> bool {
        self.is_soon_after_start(error) && !self.events.iter().any(|event| event.fact.is_cooperation())
    }

    fn is_soon_after_start(&self, line: &Event) -> bool {
        self.start().is_some_and(|start| line.time - start.time < SHORT_LIFE)
    }
}

/// The line of a member's last start with an empty configuration, if an earlier process of it was in the
/// cluster. etcd begins every start so, but HashiCorp's Raft only if it finds no data.
pub(super) fn empty_restart(history: &History, member: Id) -> Option<&Event> {
    if history.system == System::Etcd {
        return None;
    }

    // The member was in the cluster once another had reached it.
    let joined = history.events.iter().find(|event| event.fact == Fact::Reached && event.is_about(member))?;
    history.of(member, joined.time + SECOND).filter(|event| event.fact == Fact::Configured(0)).last()
}

/// Whether a signal began the shutdown that a member logs in the line `stop`.
pub(super) fn was_signalled(history: &History, member: Id, stop: &Event) -> bool {
    let earlier = history.of(member, Time::FIRST).take_while(|event| event.time <= stop.time);
    let last_turn = earlier.filter(|event| matches!(event.fact, Fact::Started | Fact::Signalled)).last();
    stop.text.contains("signal") || last_turn.is_some_and(|event| event.fact == Fact::Signalled)
}

/// When a member was retired, if it was: it worked until it was removed, and then ended for good.
pub(super) fn retirement(history: &History, member: Id) -> Option<Time> {
    let life = find(history, member).pop()?;
    let removal = life.events.iter().position(|event| event.fact == Fact::Removed)?;
    let has_worked = life.events[..removal].iter().any(|event| event.fact.is_cooperation());
    let time = life.events[removal].time;
    (has_worked && life.last().time - time < DYING).then_some(time)
}

/// The last start of a member of etcd, if it has not learned of a leader since. It would log that.
pub(super) fn start_without_leader(history: &History, member: Id) -> Option<Time> {
    if history.system != System::Etcd {
        return None;
    }

    let life = find(history, member).pop()?;
    let start = life.start()?;
    let has_worked = life.events.iter().any(|event| event.fact.is_cooperation());
    (!has_worked).then_some(start.time)
}

/// The spells in which a member was down, failing to start, sealed, removed or in another cluster.
///
/// If n1 shuts down at 10 s and starts at 25 s, it is down between these times. If that process ends with a
/// fatal error at 26 s, n1 is failing to start from 25 s until its next start.
pub(super) fn spells(history: &History, member: Id) -> Vec<Spell<'_>> {
    let lives = find(history, member);
    let mut spells = Vec::new();
    let mut has_crashed_before = false;
    for (at, life) in lives.iter().enumerate() {
        // A spell lasts until the next process starts, or else until the logs end.
        let next = lives.get(at + 1).map(|next| next.first().time);
        let spell = |state, line| Spell::new(history, member, state, line).until(next);
        add_spells_while_running(life, at == 0, &spell, &mut spells);

        // A process without last words is known to have ended only if another follows it.
        let Some(end) = life.end() else {
            // A log that begins in the last seconds of a process may have lost the line about its shutdown.
            // And a member that is removed ends by itself.
            let is_cut_short = life.start().is_none() && life.last().time - life.first().time < DYING;
            let is_routine = is_cut_short || life.events.iter().any(|event| event.fact == Fact::Removed);
            spells.extend(
                next.map(|next| Spell { is_routine, ..unexplained_end(history, member, life, next) }),
            );
            has_crashed_before = true;
            continue;
        };

        let has_failed = life.has_failed_to_start(end, has_crashed_before);
        has_crashed_before = end.fact != Fact::Stopping;

        spells.push(match end.fact {
            _ if has_failed => Spell { from: life.first().time, ..spell(State::FailingToStart, end) },
            Fact::Stopping => Spell { is_routine: true, ..spell(State::Down, end) },
            Fact::Fatal => spell(State::Down, end),
            fact => {
                // A panic or a refusal to start is printed without a time. So the failed connections of other
                // members have to tell when the process was gone.
                let state = if fact == Fact::StartFailed { State::FailingToStart } else { State::Down };
                let gone = unexplained_end(history, member, life, next.unwrap_or(history.end()));
                let stop = life.events.iter().find(|event| event.fact == Fact::Stopping);
                let from = stop.map_or(gone.from, |stop| stop.time);
                Spell { from, is_exact: gone.is_exact || stop.is_some(), ..spell(state, end) }
            }
        });
    }
    spells
}

/// Adds the spells in which a process ran without being a member that works. `spell` makes one that lasts as
/// long as the process.
fn add_spells_while_running<'a>(
    life: &Life<'a>,
    is_first: bool,
    spell: &dyn Fn(State, &'a Event) -> Spell<'a>,
    spells: &mut Vec<Spell<'a>>,
) {
    let mut sealed: Option<&Event> = None;
    for event in life.events.iter().copied() {
        match event.fact {
            Fact::Sealed => sealed = sealed.or(Some(event)),
            Fact::Unsealed => {
                let Some(line) = sealed.take() else { continue };

                // Every start of Vault begins sealed, and the logs may lack the start of the first process.
                let may_be_start = line.is_same_line(life.first()) || is_first;
                let is_routine = may_be_start || event.time - line.time < SECOND;
                spells.push(Spell { is_routine, ..spell(State::Sealed, line).until(Some(event.time)) });
            }
            Fact::Removed => spells.push(spell(State::Removed, event)),
            Fact::Copied => {
                let end = life.end().map(|end| end.time.max(event.time));
                spells.push(spell(State::Duplicate, event).until(end));
            }
            Fact::Strayed => spells.push(spell(State::InAnotherCluster, event)),
            _ => {}
        }
    }

    // A process that is not unsealed again stays sealed until it ends.
    if let Some(line) = sealed {
        let whole = spell(State::Sealed, line);
        spells.push(life.end().map_or(whole, |end| whole.until(Some(end.time.max(line.time)))));
    }
}

/// The spell after a process that ended without a word. It was gone when a connection to it failed, or else
/// at some time after its last line.
fn unexplained_end<'a>(history: &'a History, member: Id, life: &Life<'a>, back: Time) -> Spell<'a> {
    let last = life.last();
    let missed = first_miss(history, member, last.time, back);
    let spell = Spell::new(history, member, State::Down, missed.unwrap_or(last)).until(Some(back));
    Spell { is_exact: missed.is_some(), source: Source::OwnLog, ..spell }
}

/// The first failed connection to a member between its last line and its return.
fn first_miss(history: &History, member: Id, last_line: Time, back: Time) -> Option<&Event> {
    let mentions = history.near(last_line - history.slack(), back).filter(|event| event.is_about(member));
    for line in mentions.take(MOST_MISSES) {
        if !line.fact.is_failed_connection() {
            continue;
        }

        // A witness that has started since then was down itself, and tells nothing of the time before.
        let was_down = |witness| {
            history.by(witness, last_line.after(1), line.time).any(|event| event.fact == Fact::Started)
        };
        if !line.own.is_some_and(was_down) {
            return Some(line);
        }
    }
    None
}
