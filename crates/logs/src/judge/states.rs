//! The state of each member over time.
//!
//! Several kinds of lines show *spells*, in which a member was not serving: its own log (`lives`), the failed
//! connections of others (`witnesses`), its campaigns, its complaints, and configurations without it. Spells
//! may overlap, and then the gravest state counts. Outside all spells a member serves if there is evidence of
//! that, and is in an unknown state otherwise.

use super::complaints::{Episode, Group};
use super::downtime::Quorum;
use super::history::History;
use super::office::{Office, Voters};
use super::{campaigns, lives, witnesses};
use crate::cause::Cause;
use crate::diagnosis::{Campaigns, System};
use crate::event::{Event, Fact, Id};
use crate::known::{Weight, Writer};
use crate::state::State;
use crate::time::Time;
use squall_core::collections::SharedSort;
use std::collections::BTreeSet;

/// Only this many members get states. No cluster has more.
pub(super) const MOST_MEMBERS: usize = 64;

/// A period in which a member was not serving.
#[derive(Clone, Copy, Debug)]
pub(super) struct Spell<'a> {
    pub(super) member: Id,
    pub(super) state: State,
    pub(super) from: Time,
    /// Its end, or that of the logs if it is open.
    pub(super) until: Time,
    pub(super) is_open: bool,
    /// Whether a line marks `from`. Otherwise the spell began at some time after that.
    pub(super) is_exact: bool,
    /// Whether a healthy cluster has such spells too, as in a restart, provided that they end.
    pub(super) is_routine: bool,
    pub(super) source: Source,
    /// The line that shows it.
    pub(super) line: &'a Event,
}

/// What shows a spell.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Source {
    /// The member's lines about its process.
    OwnLog,
    /// The lines of others about their connections to it.
    Witness,
    /// Its campaigns in vain.
    Campaigns,
    /// Complaints, which have a finding of their own.
    Complaint,
    /// Requests that failed.
    Requests,
    /// The cluster's configuration.
    Configuration,
}

impl<'a> Spell<'a> {
    /// An open spell that begins with a line of the member's own log.
    pub(super) const fn new(history: &History, member: Id, state: State, line: &'a Event) -> Self {
        let until = history.end();
        Self {
            member,
            state,
            from: line.time,
            until,
            is_open: true,
            is_exact: true,
            is_routine: false,
            source: Source::OwnLog,
            line,
        }
    }

    /// The same spell with this end, if there is one.
    pub(super) fn until(self, end: Option<Time>) -> Self {
        end.map_or(self, |until| Self { until, is_open: false, ..self })
    }
}

/// A state of a member, which lasts until its next step.
#[derive(Clone, Copy, Debug)]
pub(super) struct StateChange<'a> {
    pub(super) from: Time,
    pub(super) state: State,
    pub(super) spell: Option<Spell<'a>>,
}

impl StateChange<'_> {
    /// Whether it has the same state as an earlier step, and no new spell.
    fn continues(&self, earlier: &Self) -> bool {
        let start_of_spell = |step: &Self| step.spell.map(|spell| spell.from);
        self.state == earlier.state && start_of_spell(self) == start_of_spell(earlier)
    }
}

/// The steps of each member.
pub(super) struct States<'a> {
    pub(super) steps: Vec<Vec<StateChange<'a>>>,
}

/// What states are made from.
pub(super) struct Sources<'a, 'b> {
    pub(super) history: &'a History,
    pub(super) office: &'b Office<'b>,
    pub(super) voters: &'b Voters<'a>,
    pub(super) campaigns: &'b [Campaigns],
    pub(super) complaints: &'b [Group<'a>],
}

impl<'a> States<'a> {
    pub(super) fn new(sources: &Sources<'a, '_>) -> Self {
        let history = sources.history;
        let mut spells = Vec::new();
        for member in 0..history.members.len().min(MOST_MEMBERS) {
            spells.extend(
                lives::spells(history, member)
                    .into_iter()
                    .map(|spell| sources.until_added_again(sources.after_reign(spell))),
            );
            spells.extend(stalls(history, member));
        }

        // What others saw of a member that was down adds nothing to its own log.
        let mut witnessed = witnesses::spells(sources);
        witnessed.retain(|seen| seen.is_open || !is_in_own_log(history, seen, &spells));
        spells.extend(witnessed);

        spells.extend(sources.removals());
        for group in sources.complaints {
            let Some((member, state)) = sources.state_by_complaints(group) else { continue };
            for Episode { from, until } in group.episodes(history) {
                let spell = Spell::new(history, member, state, group.quote).until(until);
                spells.push(Spell { from, source: Source::Complaint, ..spell });
            }
        }

        // What campaigns mean depends on who else was away.
        let before = Self::of_spells(sources, &spells);
        spells.extend(sources.campaigns.iter().filter_map(|row| sources.spell_of_campaigns(row, &before)));
        let states = Self::of_spells(sources, &spells);

        // Failed requests tell something new only where all those states leave them unexplained.
        let stuck = Quorum { history, office: sources.office, voters: sources.voters, states: &states }
            .stuck_spells();
        if stuck.is_empty() {
            return states;
        }
        spells.extend(stuck);
        Self::of_spells(sources, &spells)
    }

    /// The states that follow from the spells of all members.
    fn of_spells(sources: &Sources<'a, '_>, spells: &[Spell<'a>]) -> Self {
        let mut steps = Vec::new();
        for member in 0..sources.history.members.len().min(MOST_MEMBERS) {
            let own: Vec<Spell<'a>> = spells.iter().filter(|spell| spell.member == member).copied().collect();
            steps.push(sources.steps(member, &own));
        }
        Self { steps }
    }

    /// The step of a member at a time.
    pub(super) fn at(&self, member: Id, time: Time) -> Option<&StateChange<'a>> {
        let steps = self.steps.get(member)?;
        steps[..steps.partition_point(|step| step.from <= time)].last()
    }

    /// The spell in which a member was no help to a quorum at a time.
    pub(super) fn absence(&self, member: Id, time: Time) -> Option<Spell<'a>> {
        self.at(member, time)?.spell
    }

    /// The spells of the voters that were absent at a time.
    pub(super) fn absent_voters(&self, voters: &Voters<'_>, time: Time) -> Vec<Spell<'a>> {
        let members = (0..self.steps.len()).filter(|member| voters.is_voter(*member, time));
        members.filter_map(|member| self.absence(member, time)).collect()
    }

    /// Each spell that decides the state of its member at some time, once. Only the last can be open.
    pub(super) fn spells(&self) -> Vec<Spell<'a>> {
        let mut spells = Vec::new();
        for steps in &self.steps {
            // A graver spell may split another into several steps. Going backwards finds the last of these
            // first, and the spell ends with that step.
            let mut seen = BTreeSet::new();
            let mut next: Option<Time> = None;
            for step in steps.iter().rev() {
                if let Some(spell) = step.spell
                    && seen.insert((spell.state, spell.from))
                {
                    spells.push(spell.until(next));
                }
                next = Some(step.from);
            }
        }
        spells.reverse();
        spells
    }
}

/// Whether one of `spells` from the member's own log covers what witnesses have seen of it.
fn is_in_own_log(history: &History, seen: &Spell<'_>, spells: &[Spell<'_>]) -> bool {
    // Witnesses may miss a member a little before its last line, and take a while to reach it again.
    let lead = history.timeout;
    let lag = history.timeout * 2;

    let mut own = spells.iter().filter(|own| own.member == seen.member && own.source == Source::OwnLog);
    own.any(|own| own.from - lead <= seen.from && seen.until <= own.until + lag)
}

/// The spells in which a member waited for its disk for longer than a timeout, and so answered nobody.
fn stalls(history: &History, member: Id) -> Vec<Spell<'_>> {
    let mut spells = Vec::new();
    for line in history.of(member, Time::FIRST) {
        // A slow sync is logged when it is over.
        if let Fact::SlowSync(took) = line.fact
            && took > history.timeout
        {
            let spell = Spell::new(history, member, State::Silent, line).until(Some(line.time));
            spells.push(Spell { from: line.time - took, source: Source::Complaint, ..spell });
        }
    }
    spells
}

impl<'a> Sources<'a, '_> {
    /// Narrows a spell whose start no line marks. A leader ran for as long as its followers heard it.
    fn after_reign(&self, spell: Spell<'a>) -> Spell<'a> {
        if spell.is_exact || self.office.leader(spell.from) != Some(spell.member) {
            return spell;
        }

        let gaps = &self.office.without_leader;
        let next = gaps.get(gaps.partition_point(|gap| *gap.start() < spell.from));
        let lost = next.map(|gap| *gap.start()).filter(|lost| *lost < spell.until);
        Spell { from: lost.unwrap_or(spell.from), ..spell }
    }

    /// Ends a removal when the member is added again. HashiCorp's servers need no restart for that.
    fn until_added_again(&self, spell: Spell<'a>) -> Spell<'a> {
        if spell.state != State::Removed || self.history.system == System::Etcd {
            return spell;
        }

        let with_member =
            self.voters.configurations.iter().filter(|configuration| configuration.has(spell.member));
        let mut times = with_member
            .filter(|configuration| configuration.line.text.starts_with("updating"))
            .map(|configuration| configuration.line.time);
        spell.until(times.find(|time| spell.from < *time && *time <= spell.until))
    }

    /// The spells from a configuration that drops a member to one that has it again.
    fn removals(&self) -> Vec<Spell<'a>> {
        let mut spells = Vec::new();
        for member in 0..self.history.members.len().min(MOST_MEMBERS) {
            let mut was_member = false;
            let mut removal: Option<Spell<'a>> = None;
            for configuration in &self.voters.configurations {
                if configuration.has(member) {
                    was_member = true;
                    spells.extend(removal.take().map(|spell| spell.until(Some(configuration.line.time))));
                } else if was_member && removal.is_none() {
                    let spell = Spell::new(self.history, member, State::Removed, configuration.line);
                    removal = Some(Spell { source: Source::Configuration, ..spell });
                }
            }
            spells.extend(removal);
        }
        spells
    }

    /// The member and state that a group of like complaints shows, if the table gives their cause.
    /// For example, a member that complains of a full disk is out of space while it does so.
    fn state_by_complaints(&self, group: &Group<'a>) -> Option<(Id, State)> {
        let row = group.known?.row;

        // Where members disagree on who belongs to the cluster, the leader is taken to be right.
        let is_by_leader = group.own.is_some() && group.own == self.office.leader(group.last);
        Some(match row.cause {
            Cause::DiskFull | Cause::Quota if group.runs[0].writer != Writer::Server => {
                (group.own?, State::OutOfSpace)
            }
            Cause::Snapshot if group.goes_on => (group.peer.or(group.own)?, State::Behind),
            Cause::ClusterId if is_by_leader => (group.peer?, State::InAnotherCluster),
            Cause::Membership if row.weight == Weight::Harm => (group.own?, State::Removed),
            Cause::Membership if is_by_leader && group.goes_on => (group.peer?, State::Removed),
            _ => return None,
        })
    }

    /// The spell that a row of campaigns in vain shows: the member was cut off, or the leader did not run.
    fn spell_of_campaigns(&self, row: &Campaigns, states: &States<'a>) -> Option<Spell<'a>> {
        if row.why.cause == Cause::Start {
            return None;
        }

        let history = self.history;
        let member = history.member(row.why.member.as_deref())?;
        let line = history.of(member, row.from).find(|event| event.fact.is_campaign())?;
        let last = row.from + row.length;

        let spell = if let Some(leader) = self.stalled_leader(member, row, states) {
            let back = history.of(leader, last).next().map(|event| event.time);
            Spell::new(history, leader, State::Silent, line).until(back)
        } else if row.count > 1 {
            let end = if campaigns::goes_on(history, row) { None } else { Some(last) };
            Spell::new(history, member, State::CutOff, line).until(end)
        } else {
            // One campaign says little about the time around it.
            return None;
        };

        // The member had not heard the leader for a timeout when it first campaigned.
        Some(Spell { from: row.from - history.timeout, source: Source::Campaigns, ..spell })
    }

    /// The leader, if it can't have run during a member's campaigns: it needed that member for a quorum, and
    /// yet neither stepped down nor logged anything.
    ///
    /// For example, n1 leads, n2 is down and n3 campaigns. A running n1 would step down for lack of a quorum.
    fn stalled_leader(&self, member: Id, row: &Campaigns, states: &States<'a>) -> Option<Id> {
        let history = self.history;
        let last = row.from + row.length;
        let leader = self.office.leader(last).filter(|leader| *leader != member)?;

        let absent = states.absent_voters(self.voters, last);
        let others_absent = absent.iter().filter(|spell| spell.member != member).count();
        let needed_member = others_absent > 0 && self.voters.are_too_many(others_absent + 1, last);

        // Silence counts only in a log that had begun when the leader was last heard.
        let last_heard = row.from - history.timeout;
        let has_log = history.members[leader].period.is_some_and(|(first, _)| first < last_heard);
        let is_silent = has_log && history.by(leader, row.from, last).next().is_none();
        (needed_member && is_silent).then_some(leader)
    }

    /// The states of a member that has these spells.
    ///
    /// A follower that is silent from 10 s to 40 s and down from 20 s to 30 s has five steps: serving,
    /// silent, down, silent, serving.
    fn steps(&self, member: Id, spells: &[Spell<'a>]) -> Vec<StateChange<'a>> {
        assert!(spells.iter().all(|spell| spell.member == member), "the spells are the member's own");
        let unfinished_start = lives::start_without_leader(self.history, member);

        // As time goes on, spells move from the end of `coming` into `current`, and then drop out.
        let mut coming = spells.to_vec();
        coming.sort_shared_by_key(|spell| std::cmp::Reverse(spell.from));
        let mut current = Vec::new();

        let mut steps: Vec<StateChange<'a>> = Vec::new();
        for from in self.turning_points(member, spells, unfinished_start) {
            while let Some(begun) = coming.pop_if(|spell| spell.from <= from) {
                current.push(begun);
            }
            current.retain(|spell| spell.is_open || from < spell.until);

            // The gravest state decides. What others see counts only where nothing better is known.
            let spell = current.iter().max_by_key(|spell| {
                (spell.state != State::Stuck, spell.source != Source::Witness, spell.state)
            });
            let mut state = match spell {
                Some(spell) => spell.state,
                None => self.state_between_spells(member, from),
            };

            // A member that has learned of no leader since its start is not known to serve.
            if state == State::Serving && unfinished_start.is_some_and(|start| start <= from) {
                state = State::Unknown;
            }

            let step = StateChange { from, state, spell: spell.copied() };
            if !steps.last().is_some_and(|last| step.continues(last)) {
                steps.push(step);
            }
        }
        steps
    }

    /// The times at which the state of a member can change, in order.
    fn turning_points(&self, member: Id, spells: &[Spell<'a>], unfinished_start: Option<Time>) -> Vec<Time> {
        let history = self.history;

        // These concern the whole cluster: the logs begin, and leaders come and go.
        let mut times = vec![history.period.0, history.latest_logs_begin.max(history.period.0)];
        times.extend(self.office.without_leader.iter().flat_map(|period| [*period.start(), *period.end()]));
        times.extend(self.office.reigns.iter().map(|reign| reign.from));

        // These concern the member alone: its log begins, it comes and goes, and it starts.
        times.extend(history.members[member].period.map(|(first, _)| first));
        times.extend(spells.iter().flat_map(|spell| [spell.from, spell.until]));
        times.extend(unfinished_start);

        times.retain(|time| *time <= history.end());
        times.sort_shared();
        times.dedup();
        times
    }

    /// The state of a member that no spell covers.
    fn state_between_spells(&self, member: Id, time: Time) -> State {
        let is_outdated = self.history.is_stale(member) && time >= self.history.latest_logs_begin;
        let has_log =
            !is_outdated && self.history.members[member].period.is_some_and(|(first, _)| first <= time);
        match self.office.leader(time) {
            Some(leader) if leader == member || self.follows(member, has_log, time) => State::Serving,
            None if has_log && self.office.lacks_leader(time, time) => State::Waiting,
            _ => State::Unknown,
        }
    }

    /// Whether there is evidence that a member follows the leader of this time.
    fn follows(&self, member: Id, has_log: bool, time: Time) -> bool {
        let history = self.history;
        let begun = &self.office.reigns[..self.office.reigns.partition_point(|reign| reign.from <= time)];
        let Some(reign) = self.office.last_reign(time) else { return false };

        // etcd logs every configuration, so a machine that is not in it follows nobody.
        let is_outside = [time, history.end()]
            .into_iter()
            .all(|time| self.voters.at(time).is_some_and(|configuration| !configuration.has(member)));
        if is_outside && history.system == System::Etcd {
            return false;
        }

        // A member with a log follows, or else it would have logged a campaign. The previous leader is an
        // exception: it may be dead, so it has to log something again.
        let was_lost = begun.iter().rev().nth(1).is_some_and(|before| before.leader == member);
        let logs_again = history.of(member, reign.from - history.timeout).next().is_some();
        if has_log && (!was_lost || logs_again) {
            return true;
        }

        // A leader says whom it reaches, and in time it would complain of a follower that is away.
        let is_reached =
            |event: &Event| matches!(event.fact, Fact::Reached | Fact::Counted(_)) && event.is_about(member);
        let since = if was_lost { reign.from } else { Time::FIRST };
        history.by(reign.leader, since, Time::LAST).any(is_reached)
            || history.covers(reign.leader, reign.from + witnesses::LONGEST_PAUSE)
    }
}
