//! Which complaints bear on the trouble, and how much they tell.
//!
//! A member in trouble complains of much, and most of it follows from one cause. So each group of complaints
//! gets a [`Rank`], by what the table knows of it and by its time. **No row is needed for that**: a complaint
//! counts if a process ends with it, if it begins with the trouble, or if it goes on to the end.
//!
//! A *row* is an entry in the table of known complaints. A *group* has the lines of one member with the same
//! pattern and peer, in *runs* of lines that follow each other closely.

use super::advice::{self, Advice};
use super::causes::Attribution;
use super::complaints::Group;
use super::history::{History, NEAR};
use super::lives;
use super::office::Office;
use super::states::{Source, Spell, States};
use crate::cause::{Cause, Certainty};
use crate::diagnosis::{Explanation, Level};
use crate::event::{Event, Fact, Id};
use crate::known::{MISCOUNTED, Row, UNREADABLE, Weight, Writer};
use crate::read::Run;
use crate::state::State;
use crate::text::{dialled, host};
use crate::time::{MINUTE, SECOND, Span, Time};
use std::cmp::Reverse;

/// Complaints within this time of a start, or of the first election after it, are growing pains.
const SETTLING: Span = Span(10 * SECOND.0);

/// The others notice a member's shutdown within this time, and a tool that stops all has reached the next.
const SHUTDOWN_WAKE: Span = Span(30 * SECOND.0);

/// If nothing shows that the cluster works, a complaint from this long before the end may still hold.
const RECENT: Span = Span(600 * SECOND.0);

/// A cause shows in the logs at most this many timeouts before its trouble does.
const LEAD_TIMEOUTS: i64 = 3;

/// This many errors of one kind are no accident. It takes twice as many warnings.
const REPEATED: u64 = 3;

/// Slowness is a finding from this length on, or from this many lines on that are each over a second.
const VERY_SLOW: Span = Span(2 * SECOND.0);
const OFTEN_SLOW: u64 = 5;

/// How well something explains trouble. Findings are sorted by this.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Rank {
    /// It explains nothing.
    Nothing,
    /// It follows from some other trouble.
    Effect,
    /// A complaint with a known cause that was there long before the trouble, or slowness without any.
    Aside,
    /// The times of lines fit it, as with a pause or a cut.
    Inferred,
    /// An unknown complaint that came with the trouble, or that goes on.
    Suspect,
    /// The fate of a process, such as a crash or a shutdown.
    Process,
    /// An unknown complaint of the member in trouble, just before that began.
    Forerunner,
    /// A complaint that names a cause.
    Stated,
    /// The unknown words with which a process ended.
    LastWords,
    /// A complaint that names a cause which always does harm, or with which a process ended.
    Harm,
    /// What members say about themselves does not fit together.
    Contradiction,
}

/// A period in which the cluster or a member was not well.
pub(super) struct Trouble {
    pub(super) from: Time,
    pub(super) until: Time,
    pub(super) is_open: bool,
    pub(super) member: Option<Id>,
    /// Whether the fate of a process or a slow disk explains it.
    pub(super) is_explained: bool,
}

/// Complaints that may explain trouble.
pub(super) struct Charge<'a, 'b> {
    pub(super) group: &'b Group<'a>,
    pub(super) rank: Rank,
    /// Whether it bears on how things stand when the logs end.
    pub(super) goes_on: bool,
    pub(super) why: Explanation,
    pub(super) advice: Option<Advice>,
}

impl Charge<'_, '_> {
    /// Whether it named a cause that has been fixed since.
    pub(super) fn is_resolved(&self, history: &History) -> bool {
        !self.goes_on && self.group.is_overcome(history)
    }

    /// Whether it names the reason for which a member was stuck.
    pub(super) fn explains_stuck(&self, spell: &Spell<'_>) -> bool {
        // Slow syncs and maintenance are logged only when they are over.
        let is_at_that_time = self.group.overlaps(spell.from, spell.until + SETTLING);
        let names_cause =
            self.rank >= Rank::Suspect && !matches!(self.why.cause, Cause::Complaint | Cause::Unknown);
        names_cause && is_at_that_time && self.group.own == Some(spell.member)
    }
}

/// What complaints are weighed against.
pub(super) struct Scales<'a, 'b> {
    pub(super) history: &'a History,
    pub(super) office: &'b Office<'b>,
    pub(super) states: &'b States<'a>,
    /// In the order of their starts.
    pub(super) troubles: &'b [Trouble],
    /// Whether the logs lack the evidence that the cluster works, so that any complaint may be the trouble.
    pub(super) is_in_doubt: bool,
}

/// How a group of complaints relates to the troubles.
#[derive(Default)]
struct Bearing {
    overlaps_trouble: bool,
    overlaps_open_trouble: bool,
    overlaps_unexplained_trouble: bool,
    precedes_own_trouble: bool,
    /// Whether it was there long before all trouble that it overlaps.
    is_chronic: bool,
    /// Whether it began long after the first trouble that it overlaps.
    is_late: bool,
}

/// What speaks for and against showing a group of complaints, whatever its words mean.
struct Relevance {
    bearing: Bearing,
    /// Whether it came with a start, a shutdown or a new leader, and nothing suggests that it still holds.
    is_passing: bool,
    /// Whether it overlaps a trouble, or may itself be the trouble of a cluster that is in doubt.
    may_be_trouble: bool,
    /// Whether it may be trouble, or repeats until the logs end without being passing.
    matters: bool,
}

impl<'a> Scales<'a, '_> {
    /// The groups that are worth showing, the weightiest first.
    pub(super) fn weigh<'c>(&self, groups: &'c [Group<'a>]) -> Vec<Charge<'a, 'c>> {
        // What members say while one of them is retired is no complaint.
        let mut groups: Vec<&Group<'a>> = groups.iter().collect();
        for member in 0..self.states.steps.len() {
            if let Some(retired) = lives::retirement(self.history, member) {
                groups.retain(|group| !is_farewell(group, member, retired));
            }
        }

        groups.retain(|group| !self.follows_from_shutdown(group));

        // A member that was removed and has joined again was replaced, which is routine.
        let is_removal = |group: &Group<'_>| {
            group.known.is_some_and(|known| {
                known.row.cause == Cause::Membership && known.wording.text.contains("removed")
            })
        };
        groups.retain(|group| !(is_removal(group) && group.is_overcome(self.history)));

        let mut charges: Vec<_> = groups.iter().filter_map(|group| self.charge(group)).collect();
        self.add_reason_for_refusals(&groups, &mut charges);
        charges.sort_by_cached_key(Precedence::new);
        charges
    }

    /// If certificates are a cause, adds the most exact complaint about them of the same member and time. The
    /// alerts of TLS that fill a log lack the reason, which may be in a single line.
    fn add_reason_for_refusals<'c>(&self, groups: &[&'c Group<'a>], charges: &mut Vec<Charge<'a, 'c>>) {
        let place = |group: &Group<'_>| {
            group.known.filter(|known| known.row.cause == Cause::Certificate).map(|known| known.place)
        };
        let stated =
            charges.iter().filter(|charge| charge.rank == Rank::Stated && place(charge.group).is_some());
        let Some(&Charge { group: vague, rank, goes_on, .. }) =
            stated.min_by_key(|charge| place(charge.group))
        else {
            return;
        };

        let is_reason = |group: &&Group<'_>| {
            let is_more_exact = place(group).is_some() && place(group) < place(vague);
            is_more_exact && group.own == vague.own && group.overlaps(vague.first - MINUTE, vague.last)
        };
        let Some(group) = groups.iter().copied().filter(is_reason).min_by_key(|group| place(group)) else {
            return;
        };

        let row = self.row(group);
        let advice = row.and_then(|row| advice::of_row(self.history, row));
        charges.retain(|charge| !std::ptr::eq(charge.group, group));
        charges.push(Charge { group, rank, goes_on, why: self.explain(group, row, rank), advice });
    }

    /// The charge that a group of complaints makes, or `None` if the group is not worth showing.
    fn charge<'c>(&self, group: &'c Group<'a>) -> Option<Charge<'a, 'c>> {
        let relevance = self.relevance(group);

        // A complaint that has ceased may still bear on the end of the logs.
        let is_recent = self.is_in_doubt && self.history.end() - group.last < RECENT;
        let came_with_open_trouble = relevance.bearing.overlaps_open_trouble && !relevance.bearing.is_chronic;
        let still_holds = group.goes_on || is_recent || came_with_open_trouble;

        // A call to an outdated address names the cause, whatever its error is.
        if relevance.matters
            && let Some((why, advice)) = self.old_address(group)
        {
            return Some(Charge { group, rank: Rank::Stated, goes_on: still_holds, why, advice });
        }

        let row = self.row(group);
        if self.is_callers_own_trouble(group, &relevance.bearing) {
            return self.charge_of_caller(group, row?, still_holds);
        }

        let rank = match row {
            _ if self.is_fatal(group) => fatal_rank(row),
            Some(row) => self.rank_with_row(group, row, &relevance)?,
            None => self.rank_without_row(group, &relevance)?,
        };

        // A row without a cause describes a mere symptom. If the group ranks higher than that, as a fatal
        // error does, the row's description would play it down.
        let row = row.filter(|row| row.cause != Cause::Unknown || rank <= Rank::Effect);
        let advice = row.and_then(|row| advice::of_row(self.history, row));

        // A fatal error is over once its member works again, however recent it is.
        let goes_on = match group.level {
            Level::Fatal => group.goes_on,
            _ if group.is_overcome(self.history) => false,
            _ => still_holds || self.is_printed_last(group),
        };
        let mut why = self.explain(group, row, rank);
        if !relevance.bearing.overlaps_trouble && self.needs_trouble(group, row, rank) {
            let summary = format!("{}. The logs don't show whether it did harm", why.summary);
            why = without_cause(Explanation { summary, ..why });
        }
        Some(Charge { group, rank, goes_on, why, advice })
    }

    /// Whether complaints may well be about the mistake of a user, so that only trouble makes them a cause.
    fn needs_trouble(&self, group: &Group<'_>, row: Option<&Row>, rank: Rank) -> bool {
        let Some(row) = row else { return rank <= Rank::Suspect };
        let may_be_beside_raft = group.runs[0].writer == Writer::Server || row.weight == Weight::Effect;
        let may_pass = row.weight <= Weight::Obstacle || row.cause == Cause::Access;
        may_be_beside_raft && group.peer.is_none() && may_pass && !self.is_in_doubt
    }

    /// Whether these are failed handshakes that explain no trouble of the cluster. Anybody can cause such
    /// lines, for as long as they like.
    fn is_callers_own_trouble(&self, group: &Group<'_>, bearing: &Bearing) -> bool {
        // A certificate that has expired did work once, and those of the members are often as old.
        let has_expired = |run: &Run| run.known.is_some_and(|known| known.wording.text.contains("expired"));
        let may_be_of_members =
            || self.is_in_doubt && self.history.runs.iter().rev().take(NEAR).any(has_expired);
        match group.runs[0].writer {
            Writer::ClientPort => !may_be_of_members(),
            Writer::Port => !may_be_of_members() && !bearing.overlaps_unexplained_trouble,
            _ => false,
        }
    }

    /// The charge that quotes a caller's failed handshake without naming a cause. It is a finding only if the
    /// cluster is in doubt, and nothing says more.
    fn charge_of_caller<'c>(&self, group: &'c Group<'a>, row: &Row, goes_on: bool) -> Option<Charge<'a, 'c>> {
        if row.cause != Cause::Certificate {
            return None;
        }

        let summary = format!("A caller, perhaps just a stray client, fails its handshakes. {}", row.means);
        let why = Attribution::unknown(summary).citing(self.history, group.own, &[group.quote]);
        Some(Charge {
            group,
            rank: if self.is_in_doubt { Rank::Effect } else { Rank::Nothing },
            goes_on,
            why: without_cause(why),
            advice: advice::of_row(self.history, row),
        })
    }

    /// Judges a group by its times alone. For example, errors that cease within seconds of a start are
    /// passing if the cluster then works. Errors during an outage matter.
    fn relevance(&self, group: &Group<'_>) -> Relevance {
        let bearing = self.bearing(group);

        // Complaints around a start or a shutdown are harmless only if things went well afterwards.
        let has_gone_on = !self.is_in_doubt || self.is_followed_by_work(group);
        let is_passing = has_gone_on && !bearing.overlaps_open_trouble && self.is_in_transitions(group);

        let may_be_trouble = bearing.overlaps_trouble || (self.is_in_doubt && !is_passing);
        let repeats_to_the_end = group.goes_on && group.count > 1 && !is_passing;
        Relevance { bearing, is_passing, may_be_trouble, matters: may_be_trouble || repeats_to_the_end }
    }

    /// The rank of known complaints that ended no process, if they are worth showing.
    fn rank_with_row(&self, group: &Group<'_>, row: &Row, relevance: &Relevance) -> Option<Rank> {
        // A remark is a line with neither a level nor a word of trouble. It counts only if its row names a
        // cause.
        if group.runs[0].is_remark && row.weight < Weight::Obstacle {
            return None;
        }

        match row.weight {
            Weight::Noise => None,
            Weight::Effect => self.effect_rank(group, relevance),
            Weight::Strain => self.strain_rank(group, &relevance.bearing),
            Weight::Obstacle => self.obstacle_rank(group, relevance),
            // The rest of a program has files and ports that Raft can do without.
            Weight::Harm if group.runs[0].writer == Writer::Server => self.obstacle_rank(group, relevance),
            Weight::Harm | Weight::Alarm => Some(Rank::Harm),
        }
    }

    /// The rank of complaints that usually follow from some other trouble.
    fn effect_rank(&self, group: &Group<'_>, relevance: &Relevance) -> Option<Rank> {
        // If the cluster has never formed, that is itself the trouble.
        if relevance.bearing.overlaps_open_trouble && self.is_unformed(group) {
            return Some(Rank::Inferred);
        }

        // Every new server is in no cluster for a moment.
        if relevance.is_passing && group.known.is_some_and(|known| known.row.cause == Cause::Bootstrap) {
            return None;
        }
        (relevance.may_be_trouble || self.persists(group)).then_some(Rank::Effect)
    }

    /// The rank of complaints that name a cause which does not always do harm.
    fn obstacle_rank(&self, group: &Group<'_>, relevance: &Relevance) -> Option<Rank> {
        if self.is_about_absent_peer(group) {
            return self.effect_rank(group, relevance);
        }

        // A complaint that names no peer hardly caused a trouble if it was there long before. Neither did
        // one that came and went late in the trouble, or in one that the fate of another member explains.
        let bearing = &relevance.bearing;
        let is_explained_otherwise = bearing.overlaps_trouble
            && !bearing.overlaps_unexplained_trouble
            && !bearing.precedes_own_trouble;
        let has_come_and_gone = (bearing.is_late || is_explained_otherwise) && !group.goes_on;

        let is_coincidence = has_come_and_gone && !self.is_in_doubt;
        if is_coincidence && group.peer.is_none() {
            return (!relevance.is_passing).then_some(Rank::Nothing);
        }

        let is_background = bearing.is_chronic && group.peer.is_none();
        if relevance.matters && !is_background {
            Some(Rank::Stated)
        } else if relevance.is_passing {
            None
        } else if group.count >= REPEATED && (relevance.matters || group.peer.is_some()) {
            Some(Rank::Aside)
        } else {
            Some(Rank::Nothing)
        }
    }

    /// The rank of unknown complaints that ended no process, if they are worth showing.
    fn rank_without_row(&self, group: &Group<'_>, relevance: &Relevance) -> Option<Rank> {
        let is_remark = group.runs[0].is_remark;

        if self.is_printed_last(group) {
            return Some(Rank::Forerunner);
        }

        let is_harmless = relevance.is_passing && !relevance.bearing.precedes_own_trouble;
        if is_remark || is_harmless {
            return None;
        }
        self.unknown_rank(group, &relevance.bearing)
    }

    /// The row of a group, unless its words would mislead.
    fn row(&self, group: &Group<'_>) -> Option<&'static Row> {
        let row = group.known?.row;

        // Sound data can look damaged to another version than the one that wrote it.
        let is_damage = row.cause == Cause::DamagedData && row.weight == Weight::Harm;
        if is_damage && self.history.settings.has_other_version {
            return Some(&UNREADABLE);
        }

        if is_damage
            && group.quote.text.contains("tocommit")
            && (!self.has_just_started(group) || self.has_id_mismatch())
        {
            return Some(&MISCOUNTED);
        }

        // A line with which a process ended is no mere effect.
        let misleads = row.weight == Weight::Effect && self.is_fatal(group);
        (!misleads).then_some(row)
    }

    /// Whether some machine answers with another id than its peers expect, as a copy does.
    fn has_id_mismatch(&self) -> bool {
        let mut known = self.history.runs.iter().filter_map(|run| run.known);
        known.any(|known| known.row.cause == Cause::Membership && known.wording.text.contains("id mismatch"))
    }

    /// Whether the process that logged the first of these lines had only just started or found its leader.
    fn has_just_started(&self, group: &Group<'_>) -> bool {
        let own = group.own.into_iter().flat_map(|own| self.history.of(own, Time::FIRST));
        let earlier = own.take_while(|line| line.time <= group.first);
        let last = earlier.filter(|line| line.fact == Fact::Started || line.fact.is_cooperation()).last();
        last.is_some_and(|line| line.fact == Fact::Started || group.first - line.time <= self.history.timeout)
    }

    /// Whether a process ended with these lines. A line that looks fatal counts only if its member's own log
    /// shows an absence then or later, or if its member is unknown. A warning counts if it was printed last.
    fn is_fatal(&self, group: &Group<'_>) -> bool {
        let has_ended = |own: Id| {
            let steps = self.states.steps.get(own).map_or(&[][..], Vec::as_slice);
            let mut spells = steps.iter().filter_map(|step| step.spell);
            spells.any(|spell| spell.source == Source::OwnLog && spell.until >= group.first)
        };
        match group.level {
            // The process that ended may have been a second one beside the member.
            Level::Fatal if group.known.is_some_and(|known| known.row.cause == Cause::Port) => true,
            Level::Fatal => group.own.is_none_or(has_ended),
            Level::Warning => self.is_printed_last(group),
            _ => false,
        }
    }

    /// Whether these lines have no timestamps in a log that has them, and their member is gone and has not
    /// worked since. Programs print in this way why they don't start.
    fn is_printed_last(&self, group: &Group<'_>) -> bool {
        let history = self.history;
        let Some(own) = group.own else { return false };
        let is_beside_log = history.has_times() && !group.runs[0].is_timed;
        if !is_beside_log {
            return false;
        }

        let is_work =
            |fact: Fact| fact.is_cooperation() || matches!(fact, Fact::Follower(_) | Fact::Unsealed);
        let has_worked_since = history.of(own, group.last.after(1)).any(|event| is_work(event.fact));

        // A member that is cut off or stuck still runs.
        let last_absence = self.states.absence(own, history.end());
        let is_gone = last_absence.is_some_and(|spell| !matches!(spell.state, State::CutOff | State::Stuck));

        // A process that goes on to shut down in order did not end with these lines.
        let has_stopped_since =
            last_absence.is_some_and(|spell| spell.line.fact == Fact::Stopping && spell.from > group.last);
        is_gone && !has_worked_since && !has_stopped_since
    }

    /// Whether they say that a server is in no cluster, and no line speaks against that.
    fn is_unformed(&self, group: &Group<'_>) -> bool {
        let says_so = group.known.is_some_and(|known| known.row.cause == Cause::Bootstrap);
        says_so && group.level > Level::Info && self.office.reigns.is_empty()
    }

    /// Whether they go on to the end, and have done so for longer than the start of their peer explains.
    fn persists(&self, group: &Group<'_>) -> bool {
        let since = group.last - SETTLING * 2;
        let mut recent = group.peer.into_iter().flat_map(|peer| self.history.by(peer, since, group.last));
        group.goes_on && group.first < since && !recent.any(|event| event.fact == Fact::Started)
    }

    /// Whether the complaints are about a peer that was not running. A failed lookup or handshake is then
    /// only an effect.
    fn is_about_absent_peer(&self, group: &Group<'_>) -> bool {
        // Calls to a leader fail for a while before its followers miss it.
        let absence = |time| self.states.absence(group.peer?, time);
        let mut soon =
            (1..=LEAD_TIMEOUTS).filter_map(|timeouts| absence(group.last + self.history.timeout * timeouts));
        let spell = absence(group.last).or_else(|| soon.find(|spell| !spell.is_exact));
        spell.is_some_and(|spell| {
            let has_lost_name = spell.line.fact == Fact::Unresolved && spell.state != State::CutOff;
            has_lost_name
                || (spell.source == Source::OwnLog
                    && !matches!(spell.state, State::Removed | State::InAnotherCluster))
        })
    }

    /// How a group relates to the latest troubles.
    ///
    /// Say the timeout is 1 s, and an outage that is blamed on n1 begins at 100 s. Complaints of n1 that
    /// begin at 98 s precede its own trouble. Complaints that have gone on since 20 s are chronic.
    fn bearing(&self, group: &Group<'_>) -> Bearing {
        let lead = self.history.timeout * LEAD_TIMEOUTS;
        let mut bearing = Bearing::default();

        // The loop goes back in time, so it ends with the earliest trouble that the group overlaps.
        let mut first_trouble = Time::LAST;
        for trouble in self.troubles.iter().rev().take(NEAR) {
            if !group.overlaps(trouble.from - lead, trouble.until) {
                continue;
            }
            first_trouble = trouble.from;
            bearing.overlaps_trouble = true;
            bearing.overlaps_open_trouble |= trouble.is_open;
            bearing.overlaps_unexplained_trouble |= !trouble.is_explained;

            let just_before = trouble.from - lead..=trouble.from + self.history.slack();
            let is_own_trouble = group.own.is_some() && group.own == trouble.member;
            bearing.precedes_own_trouble |= is_own_trouble && just_before.contains(&group.first);
        }

        let long_before = first_trouble - (lead + SETTLING) * 2;
        bearing.is_chronic = bearing.overlaps_trouble && group.first < long_before;
        bearing.is_late = bearing.overlaps_trouble && group.first - first_trouble > (lead + SETTLING) * 2;

        // Complaints during a shutdown follow from it.
        bearing.precedes_own_trouble &= !self.is_shutting_down(group.own, group.first);
        bearing
    }

    /// Whether all its runs are while a member starts or shuts down, or a leader takes office.
    fn is_in_transitions(&self, group: &Group<'_>) -> bool {
        let history = self.history;
        let first_election = self.office.reigns.first().filter(|first| first.election_seen);
        let is_beginning =
            |event: &Event| matches!(event.fact, Fact::Started | Fact::Unsealed | Fact::Won(_));

        for run in group.runs.iter().rev().take(NEAR) {
            let awaits_first_leader = first_election.is_some_and(|first| run.last <= first.from);
            if awaits_first_leader || self.is_shutting_down(group.own, run.first) {
                continue;
            }

            // Any other run has to cease soon after a beginning, and be brief if it began under a leader.
            let has_ceased = history.near(run.last - SETTLING, run.last + history.slack()).any(is_beginning);
            let is_long = run.last - run.first >= SETTLING && self.office.leader(run.first).is_some();
            if !has_ceased || is_long {
                return false;
            }
        }
        true
    }

    /// Whether its member went on to work with a leader, or to log other things for a while.
    fn is_followed_by_work(&self, group: &Group<'_>) -> bool {
        let mut later = self.history.near(group.last, Time::LAST).filter(|event| event.own == group.own);
        later.any(|event| {
            event.fact.is_cooperation() || event.fact == Fact::Unsealed || event.time > group.last + SETTLING
        })
    }

    /// Whether a member logs these complaints only while it or its peers shut down. Much fails then, such as
    /// a transfer to peers that have stopped first, and none of that is why they shut down.
    fn follows_from_shutdown(&self, group: &Group<'_>) -> bool {
        let is_in_shutdown = |run: &&Run| {
            let stop = group.own.and_then(|own| self.shutdown(own, run.first));
            run.is_timed
                && stop.is_some_and(|stop| stop.line.position < run.quote.position && run.last <= stop.until)
        };
        let is_grave = group.level == Level::Fatal || group.weight() >= Some(Weight::Harm);
        !is_grave && (group.runs.iter().all(is_in_shutdown) || self.is_in_wake_of_shutdown(group))
    }

    /// Whether complaints began just after another member was shut down, and are accounted for by that: their
    /// writer is stopped next, or a name is gone, as that of a stopped container is.
    fn is_in_wake_of_shutdown(&self, group: &Group<'_>) -> bool {
        let others = (0..self.states.steps.len()).filter(|member| Some(*member) != group.own);
        let mut stops = others.filter_map(|member| self.shutdown(member, group.first));

        // A failed lookup that names its peer is judged by the state of that peer.
        let is_lost_name =
            group.peer.is_none() && group.known.is_some_and(|known| known.row.cause == Cause::Resolution);
        let is_stopped_next = |stop: &Spell<'_>| {
            let soon = (stop.from + SHUTDOWN_WAKE).min(stop.until);
            let own_stop = group.own.and_then(|own| self.shutdown(own, soon));
            own_stop.is_some_and(|own_stop| own_stop.from >= group.first)
        };
        stops.any(|stop| {
            let is_in_wake = group.first - stop.from < SHUTDOWN_WAKE && group.last <= stop.until;
            is_in_wake && (is_lost_name || is_stopped_next(&stop))
        })
    }

    /// The absence of a member at a time, if it began with an orderly shutdown.
    fn shutdown(&self, member: Id, time: Time) -> Option<Spell<'a>> {
        self.states.absence(member, time).filter(|spell| spell.line.fact == Fact::Stopping)
    }

    fn is_shutting_down(&self, member: Option<Id>, time: Time) -> bool {
        let spell = member.and_then(|member| self.states.absence(member, time));
        spell.is_some_and(|spell| {
            matches!(spell.line.fact, Fact::Stopping | Fact::Sealed) && time - spell.from < SETTLING
        })
    }

    /// The rank of complaints of slowness, such as slow syncs, if they are worth showing. A member that waits
    /// for a quorum is slow too. So only severe slowness is a suspect: that of maintenance, or that of a disk
    /// unless the trouble at that time is explained already.
    fn strain_rank(&self, group: &Group<'_>, bearing: &Bearing) -> Option<Rank> {
        let is_severe = group.slowest >= VERY_SLOW || (group.slowest >= SECOND && group.count >= OFTEN_SLOW);
        let is_warning = group.level > Level::Info;
        let explains = match group.known?.row.cause {
            Cause::Maintenance => true,
            Cause::Disk => !bearing.overlaps_trouble || bearing.overlaps_unexplained_trouble,
            _ => false,
        };

        if is_severe && explains {
            Some(Rank::Suspect)
        } else if bearing.overlaps_trouble {
            is_warning.then_some(Rank::Nothing)
        } else {
            (is_severe || (self.is_in_doubt && is_warning)).then_some(Rank::Aside)
        }
    }

    /// The rank of unknown complaints by their level, their number and their time alone.
    fn unknown_rank(&self, group: &Group<'_>, bearing: &Bearing) -> Option<Rank> {
        if group.level == Level::Info {
            return (self.is_in_doubt || bearing.overlaps_open_trouble).then_some(Rank::Effect);
        }

        let enough = if group.level == Level::Warning { REPEATED * 2 } else { REPEATED };
        let is_repeated = (bearing.overlaps_trouble && group.count >= enough)
            || (group.goes_on
                && group.count >= REPEATED
                && (group.level > Level::Warning || group.peer.is_some()));
        let is_suspect = is_repeated || bearing.overlaps_unexplained_trouble || self.is_in_doubt;

        // Complaints that came and went with trouble whose cause is known follow from that cause.
        let is_consequence =
            bearing.overlaps_trouble && !bearing.overlaps_unexplained_trouble && !group.goes_on;

        Some(if bearing.precedes_own_trouble {
            Rank::Forerunner
        } else if bearing.is_chronic {
            Rank::Aside
        } else if is_suspect && !is_consequence {
            Rank::Suspect
        } else {
            Rank::Nothing
        })
    }

    /// The explanation that quotes a group: with the meaning of its row, or else with when it was logged.
    fn explain(&self, group: &Group<'_>, row: Option<&Row>, rank: Rank) -> Explanation {
        let history = self.history;
        let name = group.own.map_or("A member", |own| history.name(own));
        let about = group.peer.map_or(String::new(), |peer| format!(" about {}", history.name(peer)));

        let verdict = if let Some(row) = row.filter(|row| row.cause == Cause::Unknown) {
            Attribution::unknown(row.means.to_owned())
        } else if let Some(row) = row {
            // A complaint about a peer is about the cluster. Others may be about some client.
            // A name is at fault only if its member ran.
            let is_telling =
                |peer| row.cause != Cause::Resolution || history.covers(peer, group.first + history.timeout);
            let is_shown = rank == Rank::Harm || (rank == Rank::Stated && group.peer.is_some_and(is_telling));
            Attribution::shown_if(is_shown && !row.may_mislead, row.cause, row.means.to_owned())
        } else if rank >= Rank::LastWords {
            // Any script around the server can print a line without a time.
            let is_of_server = group.runs[0].is_timed || group.quote.text.starts_with("panic: ");
            Attribution::shown_if(is_of_server, Cause::Complaint, format!("{name} exited with this message"))
        } else if rank == Rank::Forerunner {
            Attribution::likely(
                Cause::Complaint,
                format!("{name} logged this{about} just before the problem began"),
            )
        } else if group.goes_on && group.count > 1 {
            Attribution::likely(Cause::Complaint, format!("{name} logs this{about} until the logs end"))
        } else {
            Attribution::likely(Cause::Complaint, format!("{name} logged this{about}"))
        };

        // A failed call happened to the member that was called.
        let is_failed_call = row.is_some_and(|row| row.weight == Weight::Effect);
        verdict.citing(history, group.peer.filter(|_| is_failed_call).or(group.own), &[group.quote])
    }

    /// The explanation if a member is called at an address that it has no more.
    ///
    /// For example, n2 has restarted at `10.0.0.9:8300`, and n1 still dials it at `10.0.0.2:8300`.
    fn old_address(&self, group: &Group<'_>) -> Option<(Explanation, Option<Advice>)> {
        let history = self.history;
        let peer = group.peer?;
        let known = &history.members[peer];
        let old = dialled(&group.quote.text)?;
        let new = known.own_address.as_deref()?;

        // A name and a number may well be the same machine, and so may the loopback address and any other.
        let is_number =
            |address: &str| address.starts_with(|letter: char| letter.is_ascii_digit() || letter == '[');
        let are_comparable = is_number(old) && is_number(new) && host(new) != "127.0.0.1";
        let had_old = known.addresses.iter().any(|address| address == old);
        if !are_comparable || !had_old || new == old {
            return None;
        }

        // Until the peer's last start, the old address may have been right.
        let started = history.of(peer, Time::FIRST).filter(|event| event.fact == Fact::Started).last()?;
        // A copy of its data on another machine looks like a move.
        if group.last < started.time + history.timeout || self.has_id_mismatch() {
            return None;
        }

        let name = if known.name == new { "A member" } else { &known.name };
        let summary = format!("{name} now runs at {new}, but the others still call it at {old}");
        let why = Attribution::shown(Cause::Address, summary).citing(history, Some(peer), &[group.quote]);
        Some((why, advice::of_cause(history, Cause::Address, group.goes_on)))
    }
}

/// The same lines and words, as something that was seen and explains nothing.
fn without_cause(why: Explanation) -> Explanation {
    Explanation { cause: Cause::Unknown, certainty: Certainty::Unknown, to_decide: None, ..why }
}

fn is_tls_without_peer(group: &Group<'_>) -> bool {
    group.peer.is_none() && group.known.is_some_and(|known| known.row.cause == Cause::Certificate)
}

/// A note on errors of TLS that go on and are no cause. The logs don't tell one stray client from all.
pub(super) fn note_on_clients(history: &History, charges: &[Charge<'_, '_>]) -> Option<String> {
    let charge = charges
        .iter()
        .find(|charge| is_tls_without_peer(charge.group) && charge.group.goes_on && charge.group.count > 1)?;
    let line = charge.why.evidence.first().filter(|_| charge.rank == Rank::Nothing)?;
    let name = charge.group.own.map_or("a member", |own| history.name(own));
    Some(format!(
        "TLS keeps failing at {name}, in lines that name no peer. If clients can't connect, see {}:{}. {}.",
        line.file, line.line, charge.group.known?.row.means
    ))
}

/// The rank of the words with which a process ended.
fn fatal_rank(row: Option<&Row>) -> Rank {
    if row.is_some_and(|row| row.weight >= Weight::Obstacle) { Rank::Harm } else { Rank::LastWords }
}

/// Whether complaints belong to the retirement of a member at the time `retired`.
fn is_farewell(group: &Group<'_>, member: Id, retired: Time) -> bool {
    // The others refuse its last messages, in lines that may not name it.
    let is_of_membership = group.known.is_some_and(|known| known.row.cause == Cause::Membership);
    let concerns_member = is_of_membership || group.involves(Some(member));
    let is_at_that_time = retired - SECOND <= group.first && group.last <= retired + SETTLING;
    concerns_member && is_at_that_time
}

/// The key by which charges are sorted. The fields are compared from top to bottom, and the least is first.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Precedence {
    importance: Reverse<Importance>,
    is_fatal: Reverse<bool>,
    is_information: bool,
    /// `None` for unknown complaints, which so come before known ones.
    place_in_table: Option<usize>,
    level: Reverse<Level>,
    /// Among complaints that are alike in all else, the first is nearest to the cause.
    first: Time,
    line: u64,
}

impl Precedence {
    fn new(charge: &Charge<'_, '_>) -> Self {
        let group = charge.group;

        // The table says how grave a known complaint is, so its errors count no more than its warnings.
        let level = if group.known.is_some() { group.level.min(Level::Warning) } else { group.level };
        Self {
            importance: Reverse(Importance::new(charge.rank, charge.goes_on)),
            is_fatal: Reverse(group.level == Level::Fatal),
            is_information: level == Level::Info,
            place_in_table: group.known.map(|known| known.place),
            level: Reverse(level),
            first: group.first,
            line: group.quote.line,
        }
    }
}

/// How much a finding matters. The fields are compared from top to bottom: what bears on the end matters more
/// than what is over, unless it explains little.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Importance {
    explains_much: bool,
    goes_on: bool,
    rank: Rank,
}

impl Importance {
    pub(super) fn new(rank: Rank, goes_on: bool) -> Self {
        Self { explains_much: rank >= Rank::Inferred, goes_on, rank }
    }
}
