//! Who was in office at a time, and who could vote.
//!
//! A `Reign` is the time in office of one leader.

use super::history::History;
use super::reigns::Reign;
use super::states::{MOST_MEMBERS, Spell};
use crate::diagnosis::System;
use crate::event::{Event, Fact, Id};
use crate::time::{SECOND, Span, Time};
use std::ops::RangeInclusive;

/// A configuration that its member replaces within this time is a step of a replay, as etcd logs at each
/// start.
const REPLAY: Span = SECOND;

/// A voter that was added in vain is missed within this many timeouts.
const TIMEOUTS_AFTER_ADDING: i64 = 10;

/// Few clusters have fewer members, so logs that name fewer probably miss some.
pub(super) const USUAL_VOTERS: usize = 3;

/// The reigns, and the periods without a leader between them.
pub(super) struct Office<'a> {
    pub(super) reigns: &'a [Reign],
    /// In order.
    pub(super) without_leader: Vec<RangeInclusive<Time>>,
}

impl Office<'_> {
    /// Whether there was no leader at some time in a period.
    pub(super) fn lacks_leader(&self, from: Time, until: Time) -> bool {
        let later = self.without_leader.partition_point(|period| *period.end() < from);
        self.without_leader.get(later).is_some_and(|period| *period.start() <= until)
    }

    /// The last leader up to a time, whether it was still in office or not.
    ///
    /// If the logs lack the first leader's election, that leader also counts for all earlier times.
    pub(super) fn last_reign(&self, time: Time) -> Option<&Reign> {
        let begun = self.reigns.partition_point(|reign| reign.from <= time);
        let led_earlier = self.reigns.first().filter(|first| !first.election_seen);
        self.reigns[..begun].last().or(led_earlier)
    }

    /// The first leader that was elected at a time or later.
    fn next_leader(&self, time: Time) -> Option<Id> {
        self.reigns.get(self.reigns.partition_point(|reign| reign.from < time)).map(|reign| reign.leader)
    }

    /// The leader that was in office at a time.
    pub(super) fn leader(&self, time: Time) -> Option<Id> {
        // A period without a leader ends at the very moment of the election.
        let just_after = time.after(1);
        self.last_reign(time).filter(|_| !self.lacks_leader(just_after, just_after)).map(|reign| reign.leader)
    }
}

/// The members of a cluster from a line on.
pub(super) struct Configuration<'a> {
    pub(super) line: &'a Event,
    /// Number of voters. The lists lack those that can't be told from a nameless member.
    pub(super) size: usize,
    pub(super) voters: Vec<Id>,
    pub(super) nonvoters: Vec<Id>,
}

impl<'a> Configuration<'a> {
    /// The configuration with `size` voters that the first of these events begins. Further events of the same
    /// line list its members.
    fn read(events: &'a [Event], size: usize) -> Self {
        let line = &events[0];
        let mut configuration = Self { line, size, voters: Vec::new(), nonvoters: Vec::new() };
        for event in events.iter().take_while(|event| event.time == line.time) {
            let is_same_line = event.is_same_line(line);
            match event.fact {
                Fact::Voter if is_same_line => configuration.voters.extend(event.peer),
                Fact::Nonvoter if is_same_line => configuration.nonvoters.extend(event.peer),
                _ => {}
            }
        }
        configuration
    }

    /// Whether it has the member, or may have it under another word.
    pub(super) fn has(&self, member: Id) -> bool {
        self.may_vote(member) || self.nonvoters.contains(&member)
    }

    /// Whether the member is a voter, or may be one of the voters that the list lacks.
    fn may_vote(&self, member: Id) -> bool {
        let lacks_voters = self.voters.len() < self.size;
        self.voters.contains(&member) || (lacks_voters && !self.nonvoters.contains(&member))
    }
}

/// The configurations of a cluster over time.
pub(super) struct Voters<'a> {
    pub(super) configurations: Vec<Configuration<'a>>,
    /// The least number of voters, for logs without a configuration.
    fewest: usize,
    history: &'a History,
}

impl<'a> Voters<'a> {
    /// Collects the logged configurations that can be trusted to be current.
    pub(super) fn new(history: &'a History, office: &Office<'_>) -> Self {
        let mut configurations: Vec<Configuration<'a>> = Vec::new();
        for (at, line) in history.events.iter().enumerate() {
            let Fact::Configured(size @ 1..) = line.fact else { continue };
            let Some(own) = line.own else { continue };

            // Only the last step of a replay counts, and only if the process lived to finish it.
            let is_replaced = |later: &Event| {
                let ends_replay =
                    matches!(later.fact, Fact::Fatal | Fact::Panicked) && !configurations.is_empty();
                (ends_replay || matches!(later.fact, Fact::Configured(_))) && later.position > line.position
            };
            if history.by(own, line.time, line.time + REPLAY).any(is_replaced) {
                continue;
            }

            // A member that was away may have an old configuration, so the leader's own counts more. But one
            // that is elected without that leader has been given a new one, as in a recovery.
            let configuration = Configuration::read(&history.events[at..], size);
            if let Some(leader) = office.leader(line.time).filter(|leader| *leader != own) {
                let logs_changes = history.system == System::Etcd && history.covers(leader, line.time);
                let knows_better =
                    configurations.last().is_some_and(|last| logs_changes || last.line.is_by(leader));
                let is_recovery = !configuration.has(leader) && office.next_leader(line.time) == Some(own);
                if knows_better && !is_recovery {
                    continue;
                }
            }

            // HashiCorp's server that has just joined never logs that it has got its vote.
            if history.system == System::Etcd || !configuration.nonvoters.contains(&own) {
                configurations.push(configuration);
            }
        }
        Self { configurations, fewest: voters_by_elections(history).unwrap_or(USUAL_VOTERS), history }
    }

    /// The configuration at a time. Before the first that is logged, it is taken to be that one.
    pub(super) fn at(&self, time: Time) -> Option<&Configuration<'a>> {
        let begun = self.configurations.partition_point(|configuration| configuration.line.time <= time);
        self.configurations.get(begun.saturating_sub(1))
    }

    pub(super) fn is_voter(&self, member: Id, time: Time) -> bool {
        !self.history.members[member].may_be_another
            && self.at(time).is_none_or(|configuration| configuration.may_vote(member))
    }

    /// Number of voters at a time: logged, or else guessed from the members that are named.
    pub(super) fn count(&self, time: Time) -> usize {
        self.at(time).map_or_else(|| self.named().max(self.fewest), |configuration| configuration.size)
    }

    /// The configuration that made an absent member a voter, if the member has not answered since.
    pub(super) fn added_in_vain(&self, spell: &Spell<'_>) -> Option<&Configuration<'a>> {
        let Spell { member, from, until, .. } = *spell;
        let adds_it = |pair: &&[Configuration<'a>]| pair[1].voters.contains(&member) && !pair[0].has(member);
        let adding = &self.configurations.windows(2).rfind(adds_it)?[1];

        // A voter that has run, or that was missed only much later, has some other trouble.
        let added = adding.line.time;
        let is_answer =
            |event: &Event| event.is_by(member) || (event.fact == Fact::Reached && event.is_about(member));
        let is_missed_soon = added < until && from - added < self.history.timeout * TIMEOUTS_AFTER_ADDING;
        let before_return = if spell.is_open { until } else { from.max(added) };
        (is_missed_soon && !self.history.near(added, before_return).any(is_answer)).then_some(adding)
    }

    /// Number of different members that the logs name.
    pub(super) fn named(&self) -> usize {
        self.history.members.iter().filter(|member| !member.may_be_another).count()
    }

    /// Whether the absence of this many voters leaves no quorum.
    pub(super) fn are_too_many(&self, absent: usize, time: Time) -> bool {
        absent * 2 >= self.count(time)
    }
}

/// The number of voters that the last elections suggest. A tally is taken for the quorum of an odd number.
fn voters_by_elections(history: &History) -> Option<usize> {
    let last = history.events.iter().rfind(|event| matches!(event.fact, Fact::Tally(_) | Fact::Asked))?;
    if let Fact::Tally(quorum) = last.fact {
        // A server that has elected itself alone may have added others since.
        let is_current = quorum > 1 || history.members.len() == 1;
        return (is_current && (1..=MOST_MEMBERS).contains(&quorum)).then(|| quorum * 2 - 1);
    }

    // etcd's candidate asks every other voter in turn, so the list is whole once it repeats.
    let mut asked = Vec::new();
    for request in
        history.events.iter().rev().filter(|event| event.fact == Fact::Asked && event.own == last.own)
    {
        if asked.contains(&request.peer) {
            return Some(asked.len() + 1);
        }
        asked.push(request.peer);
    }
    None
}
