//! What members say about themselves that does not fit together: their ids, clusters, timers and addresses.
//!
//! No single line complains of these, and the complaints that they bring about name wrong causes. So a
//! contradiction that holds when the logs end comes before all other findings.

use super::causes::Attribution;
use super::downtime::Quorum;
use super::history::History;
use super::lives;
use super::states::Spell;
use crate::cause::Cause;
use crate::diagnosis::Explanation;
use crate::event::{Event, Fact, Id};
use crate::state::State;
use crate::time::Time;

pub(super) struct Contradiction {
    pub(super) why: Explanation,
    pub(super) remedy: &'static str,
    /// The causes that its effects look like.
    pub(super) mimics: &'static [Cause],
}

impl<'a> Quorum<'a, '_> {
    /// The contradictions that hold when the logs end, the gravest first.
    pub(super) fn contradictions(&self) -> Vec<Contradiction> {
        let members = 0..self.states.steps.len();
        let present: Vec<&Event> = members
            .filter(|member| !self.history.is_stale(*member))
            .filter_map(|member| lives::find(self.history, member).pop())
            .flat_map(|life| life.events)
            .collect();
        let found = [
            self.separate_clusters(),
            self.unfinished_restore(),
            copied_data(self.history, &present),
            self.loopback(&present),
            mixed_timers(self.history, &present),
        ];
        found.into_iter().flatten().collect()
    }

    /// The spells of the members that each lead a cluster of their own, if no common one is left.
    pub(super) fn separate_leaders(&self) -> Vec<Spell<'a>> {
        let last =
            (0..self.states.steps.len()).filter_map(|member| self.states.absence(member, self.history.end()));
        last.filter(|spell| self.history.is_split && spell.state == State::InAnotherCluster).collect()
    }

    fn separate_clusters(&self) -> Option<Contradiction> {
        let leaders = self.separate_leaders();
        if leaders.len() < 2 {
            return None;
        }

        let members: Vec<Id> = leaders.iter().map(|spell| spell.member).collect();
        let summary = format!(
            "{} each became the only voter of a cluster, as when each is restored or set up alone",
            self.names(&members)
        );
        Some(Contradiction {
            why: Attribution::shown(Cause::ClusterId, summary).blaming(
                self.history,
                None,
                leaders.iter().map(|spell| Some(spell.line)),
            ),
            remedy: "If they should be one cluster, stop the clients, and keep every data directory: each may \
                have writes that the others lack. Compare their keys before you join or restore anything.",
            mimics: &[
                Cause::AllDown,
                Cause::QuorumDown,
                Cause::MemberDown,
                Cause::Shutdown,
                Cause::Membership,
            ],
        })
    }

    /// Some members of etcd were restored and wait for a quorum, while others are down with their old data.
    pub(super) fn unfinished_restore(&self) -> Option<Contradiction> {
        let history = self.history;
        let (restored, others): (Vec<Id>, Vec<Id>) =
            (0..self.states.steps.len()).partition(|member| restored_start(history, *member).is_some());
        let start = restored_start(history, *restored.first()?);
        let is_down = |member: &&Id| {
            self.states.absence(**member, history.end()).is_some_and(|spell| spell.state == State::Down)
        };
        others.iter().find(is_down)?;

        let summary = format!("A snapshot was restored on {} only", self.names(&restored));
        Some(Contradiction {
            why: Attribution::likely(Cause::ClusterId, summary).blaming(history, Some(restored[0]), [start]),
            remedy: "Don't mix restored and old members, and keep the old data directories, which may have newer \
                writes. Either restore the same snapshot into a new directory on every member, or stop the \
                restored members and start the others with their old data.",
            mimics: &[Cause::QuorumDown, Cause::MemberDown, Cause::Shutdown, Cause::Unknown],
        })
    }

    /// A proxy may pass calls on to a loopback address, so peers have to be refused while the member runs.
    fn loopback(&self, present: &[&Event]) -> Option<Contradiction> {
        let history = self.history;
        let mut members = Vec::new();
        let mut lines = Vec::new();
        for &start in present.iter().filter(|line| line.fact == Fact::ListensOnLoopback) {
            let member = start.own?;
            let last_line = history.last_of(member, history.end().after(1))?;
            let mut calls = history.near(start.time + history.timeout, last_line.time);
            if let Some(refusal) = calls.rfind(|line| line.is_about(member) && line.text.contains("refused"))
            {
                members.push(member);
                lines.push([Some(start), Some(refusal)]);
            }
        }

        let summary = format!(
            "The peer port of {} listens on the loopback address, so calls to the advertised address are refused",
            self.names(&members)
        );
        Some(Contradiction {
            why: Attribution::likely(Cause::Address, summary).blaming(
                history,
                members.first().copied(),
                *lines.first()?,
            ),
            remedy: "Put the advertised address into `--listen-peer-urls`, and restart one member at a time.",
            mimics: &[Cause::Link, Cause::Isolation, Cause::Shutdown, Cause::Unknown],
        })
    }
}

/// The line in which a member that has no leader yet went back to term 1. An empty one would start at term 0.
fn restored_start(history: &History, member: Id) -> Option<&Event> {
    let start = lives::start_without_leader(history, member)?;
    let first = history.of(member, start).find(|line| line.fact.term().is_some())?;
    let has_worked = history.of(member, Time::FIRST).any(|line| line.fact.is_cooperation());
    (has_worked && first.fact == Fact::Follower(Some(1))).then_some(first)
}

/// The leader takes the answers of a copy for the original's, which then seems to have lost entries.
fn copied_data(history: &History, present: &[&Event]) -> Option<Contradiction> {
    let start = *present.iter().find(|line| line.fact == Fact::Copied)?;
    let original = start.peer?;
    let is_crash = |line: &&Event| matches!(line.fact, Fact::Fatal | Fact::Panicked);
    let crash = history.of(original, start.time).find(is_crash);

    let original = history.name(original);
    let mut summary =
        format!("{} was started with a copy of the data and the id of {original}", history.name(start.own?));
    if crash.is_some() {
        summary += &format!(", and {original} has crashed since");
    }
    Some(Contradiction {
        why: Attribution::shown(Cause::Membership, summary).blaming(history, start.own, [Some(start), crash]),
        remedy: "Stop the copy. Never remove the copied id, which is the original's.",
        mimics: &[Cause::DamagedData, Cause::Address, Cause::Complaint, Cause::Link],
    })
}

/// A member campaigns, and its election timeout is too short for the heartbeats of another.
fn mixed_timers(history: &History, present: &[&Event]) -> Option<Contradiction> {
    let intervals = present.iter().filter_map(|line| match line.fact {
        Fact::Heartbeat(interval) => Some((interval, *line)),
        _ => None,
    });
    let last_winner =
        history.events.iter().rfind(|line| matches!(line.fact, Fact::Won(_))).and_then(|line| line.own);
    let (interval, slow) = intervals.max_by_key(|(interval, line)| (*interval, line.own == last_winner))?;
    let (timeout, hasty) = present.iter().find_map(|line| match line.fact {
        Fact::ElectionTimeout(timeout) if timeout <= interval => Some((timeout, *line)),
        _ => None,
    })?;

    // One campaign is usual after a start.
    let campaign =
        history.of(hasty.own?, hasty.time.max(slow.time)).filter(|line| line.fact.is_campaign()).nth(1)?;
    let summary = format!(
        "{} has an election timeout of {timeout}, but {} sends heartbeats only every {interval}",
        history.name(hasty.own?),
        history.name(slow.own?)
    );
    Some(Contradiction {
        why: Attribution::likely(Cause::Configuration, summary).blaming(
            history,
            hasty.own,
            [slow, hasty, campaign].map(Some),
        ),
        remedy: "Give all members the same `--heartbeat-interval` and `--election-timeout`.",
        mimics: &[Cause::Disruption, Cause::Link],
    })
}
