//! All that went wrong in a cluster: outages, campaigns in vain, and absent members. Complaints are weighed
//! against these, and take the place of a guess where they name the cause.
//!
//! A *charge* is a group of complaints with its rank, and a *spell* is a period in which a member was not
//! serving. A period is *open* if it lasts until the logs end.

use super::campaigns::{self, longest_wait};
use super::causes::Attribution;
use super::contradictions::Contradiction;
use super::downtime::{Quorum, outage_at};
use super::findings::{self, Cases};
use super::history::History;
use super::lives;
use super::outages::TIMEOUTS_TO_CAMPAIGN;
use super::states::{MOST_MEMBERS, Source, Spell};
use super::weighing::{Charge, Rank, Trouble};
use super::writes;
use crate::cause::Cause;
use crate::diagnosis::{Bound, Campaigns, Explanation, FailedWrites, Finding, Level, Outage};
use crate::event::{Fact, Id};
use crate::state::State;
use crate::time::{SECOND, Span, Time};
use squall_core::collections::SharedSort;

/// Members that have no leader say so at least this often, if they don't campaign.
const LONGEST_SILENCE: Span = Span(60 * SECOND.0);

/// A server that leaves its cluster has shut down within this time.
const LONGEST_LEAVE: Span = Span(15 * SECOND.0);

/// Only this many of the weightiest complaints are tried as explanations.
const MOST_TRIED: usize = 100;

pub(super) struct Troubles<'a> {
    history: &'a History,
    pub(super) outages: Vec<Outage>,
    pub(super) campaigns: Vec<Campaigns>,
    /// The absences of members, without those of healthy clusters.
    spells: Vec<Spell<'a>>,
    contradictions: Vec<Contradiction>,
    /// Whether the last outage goes on when the logs end.
    is_open: bool,
}

impl<'a> Troubles<'a> {
    pub(super) fn new(
        quorum: &Quorum<'a, '_>,
        mut outages: Vec<Outage>,
        mut campaigns: Vec<Campaigns>,
    ) -> Self {
        let history = quorum.history;
        let mut spells = quorum.states.spells();
        spells.retain(|spell| (spell.is_open || !spell.is_routine) && !has_left(history, spell));

        // Clients can write again as soon as the first of several separate clusters has its leader.
        if let Some(split) = quorum.separate_leaders().iter().map(|spell| spell.from).min() {
            outages.retain(|outage| outage.from < split);
            for outage in &mut outages {
                outage.length = outage.length.min(split - outage.from);
            }
        }

        // Campaigns in an outage without an election were not in vain under a working leader.
        campaigns.retain(|row| outage_at(&outages, row.from + row.length / 2).is_none());
        let is_open = !history.is_split && outages.last().is_some_and(|outage| goes_on(history, outage));
        Self { history, outages, campaigns, spells, contradictions: quorum.contradictions(), is_open }
    }

    pub(super) fn open_outage(&self) -> Option<&Outage> {
        self.outages.last().filter(|_| self.is_open)
    }

    fn is_last_and_open(&self, at: usize) -> bool {
        self.is_open && at + 1 == self.outages.len()
    }

    /// When the outage with this number ends, or the logs if it is open.
    fn end_of_outage(&self, at: usize) -> Time {
        let outage = &self.outages[at];
        if self.is_last_and_open(at) { self.history.end() } else { outage.from + outage.length }
    }

    /// The time within which every follower campaigns after it has lost its leader.
    fn election_time(&self) -> Span {
        self.history.timeout * TIMEOUTS_TO_CAMPAIGN
    }

    fn blamed(&self, why: &Explanation) -> Option<Id> {
        self.history.member(why.member.as_deref())
    }

    /// The periods of all troubles, in the order of their starts.
    pub(super) fn periods(&self) -> Vec<Trouble> {
        let history = self.history;
        let mut periods = Vec::new();

        for (at, outage) in self.outages.iter().enumerate() {
            if findings::is_handover(history, outage) {
                continue;
            }

            // An open outage never counts as explained, since a complaint may tell why it does not end.
            let is_open = self.is_last_and_open(at);
            let last_cause = outage.kept_going_by.as_ref().unwrap_or(&outage.why);
            periods.push(Trouble {
                from: outage.from,
                until: self.end_of_outage(at),
                is_open,
                member: self.blamed(&outage.why),
                is_explained: !is_open && findings::rank(last_cause) >= Rank::Process,
            });
        }

        for row in self.campaigns.iter().filter(|row| row.why.cause != Cause::Start) {
            periods.push(Trouble {
                from: row.from,
                until: row.from + row.length,
                is_open: campaigns::goes_on(history, row),
                member: self.blamed(&row.why),
                is_explained: false,
            });
        }

        // A spell that was inferred from complaints is left out, or those complaints would seem to explain
        // it.
        for spell in self.spells.iter().filter(|spell| spell.source != Source::Complaint) {
            let is_explained =
                !matches!(spell.state, State::CutOff | State::Silent | State::Sealed | State::Stuck);
            let Spell { from, until, is_open, .. } = *spell;
            periods.push(Trouble { from, until, is_open, member: Some(spell.member), is_explained });
        }

        periods.sort_shared_by_key(|trouble| trouble.from);
        periods
    }

    /// Puts the causes that complaints name in the place of guesses, and adds them where they kept an outage
    /// going.
    pub(super) fn explain_by(&mut self, charges: &[Charge<'_, '_>]) {
        // The charges are sorted, so the first that fits is the weightiest.
        let stated: Vec<&Charge<'_, '_>> =
            charges.iter().filter(|charge| charge.rank >= Rank::Stated).take(MOST_TRIED).collect();

        for at in 0..self.outages.len() {
            self.explain_start_of_outage(at, &stated);
            self.explain_length_of_outage(at, &stated);
        }
        self.doubt_outdated_cause();
        for at in 0..self.campaigns.len() {
            self.explain_campaigns(at, &stated);
        }
    }

    /// Replaces the cause of an outage with the first charge that explains it better.
    ///
    /// `at` is the outage's index, and `stated` has the charges that may name a cause, the weightiest first.
    /// For example, "n1 crashed" gives way to n1's fatal error about a full disk.
    fn explain_start_of_outage(&mut self, at: usize, stated: &[&Charge<'_, '_>]) {
        let history = self.history;
        let outage = &self.outages[at];
        let blamed = self.blamed(&outage.why);
        let is_guess = findings::rank(&outage.why) < Rank::Process;
        let since = outage.from - self.election_time();

        for charge in stated {
            // The loss of a leader is explained only by complaints by or about the member that is blamed.
            if outage.old_leader.is_some() && !charge.group.involves(blamed) {
                continue;
            }

            // A guess gives way to any complaint at the time. A crash gives way only to the last words.
            let is_better = if is_guess {
                charge.group.overlaps(since, self.end_of_outage(at))
            } else {
                let is_at_start = charge.group.overlaps(since, outage.from + history.slack());
                outage.why.cause == Cause::Crash && is_at_start && names_cause_of_crash(history, charge)
            };
            if is_better {
                self.outages[at].why = charge.why.clone();
                self.outages[at].needless = false;
                return;
            }
        }
    }

    /// Notes the first charge that kept an outage going, unless it has the cause that began the outage.
    fn explain_length_of_outage(&mut self, at: usize, stated: &[&Charge<'_, '_>]) {
        let election = self.election_time();
        let is_open = self.is_last_and_open(at);
        let until = self.end_of_outage(at);
        let outage = &mut self.outages[at];

        // The time of two elections needs no explanation.
        let has_ended_late = outage.new_leader.is_some() && outage.length > election * 2;
        if !is_open && !has_ended_late {
            return;
        }

        // What is first logged just before the next leader, such as a forced restart, has not held it up.
        let until = if is_open { until } else { until - election };
        let lasting = stated.iter().find(|charge| {
            let do_both_go_on = is_open && charge.goes_on;
            do_both_go_on || charge.group.overlaps(outage.from + election, until)
        });
        if let Some(charge) = lasting
            && charge.why.cause != outage.why.cause
        {
            outage.kept_going_by = Some(charge.why.clone());
        }
    }

    /// The end of a process does not explain an outage that goes on long after all members run again.
    fn doubt_outdated_cause(&mut self) {
        let history = self.history;
        let settled = history.end() - self.election_time() * 2;
        let all_run = self.spells.iter().all(|spell| !spell.is_open || spell.state == State::CutOff);
        let last_start =
            history.events.iter().rfind(|line| matches!(line.fact, Fact::Started | Fact::Unsealed));
        let Some(outage) = self.outages.last_mut().filter(|_| self.is_open && all_run) else { return };

        let cause = outage.kept_going_by.as_ref().unwrap_or(&outage.why).cause;
        let is_about_processes =
            matches!(cause, Cause::Shutdown | Cause::Crash | Cause::AllDown | Cause::QuorumDown);
        if let Some(start) =
            last_start.filter(|start| is_about_processes && (outage.from..settled).contains(&start.time))
        {
            let last = |is_sought: fn(Fact) -> bool| {
                history.near(start.time, Time::LAST).rfind(|line| is_sought(line.fact))
            };
            let verdict = Attribution::unknown("The members run again, but elect no leader".into());
            let lines = [last(Fact::is_failed_connection), last(Fact::is_campaign).or(Some(start))];
            outage.kept_going_by = Some(verdict.blaming(history, None, lines));
        }
    }

    /// Replaces the cause of a row of campaigns with the first charge by or about its member at that time.
    fn explain_campaigns(&mut self, at: usize, stated: &[&Charge<'_, '_>]) {
        let row = &self.campaigns[at];
        if row.why.cause == Cause::Start {
            return;
        }

        let member = self.blamed(&row.why);
        let from = row.from - self.election_time();
        let until = row.from + row.length + self.history.timeout;
        let fitting =
            stated.iter().find(|charge| charge.group.involves(member) && charge.group.overlaps(from, until));

        // The explanation still has to name the member that campaigned.
        if let Some(charge) = fitting {
            self.campaigns[at].why = Explanation { member: row.why.member.clone(), ..charge.why.clone() };
        }
    }

    /// The findings of all troubles, complaints and failed writes, the most important first.
    pub(super) fn findings(
        &self,
        quorum: &Quorum<'a, '_>,
        charges: &[Charge<'_, '_>],
        failed: &[FailedWrites],
    ) -> Vec<Finding> {
        let mut cases = Cases::new(self.history);
        for charge in charges {
            cases.add_charge(charge);
        }
        for (at, outage) in self.outages.iter().enumerate() {
            cases.add_outage(outage, self.is_last_and_open(at));
        }
        for row in &self.campaigns {
            cases.add_campaigns(row, campaigns::goes_on(self.history, row));
        }
        for period in failed {
            cases.add_failed_writes(period);
        }

        // An absence is a case of its own only if none of the above accounts for it.
        for spell in &self.spells {
            if spell.state == State::Stuck {
                let is_told =
                    failed.iter().any(|period| {
                        writes::overlaps(period, spell.from, spell.until) && period.goes_on == spell.is_open
                    }) || charges.iter().take(MOST_TRIED).any(|charge| charge.explains_stuck(spell));
                if !is_told {
                    cases.add_stuck(spell);
                }
                continue;
            }
            if self.is_in_outage(spell)
                || self.is_explained_by_complaint(spell, charges)
                || self.is_removal_for_absence(spell)
            {
                continue;
            }
            if let Some(why) = quorum.added_in_vain(&[*spell]).filter(|_| spell.is_open) {
                cases.add_unstarted_voter(&why);
                continue;
            }
            let is_part_of_crash = spell.is_open && cases.prolong_crash(spell);
            if !is_part_of_crash {
                cases.add_spell(spell);
            }
        }

        // The loss of a member's data goes on if the member is away at the end.
        for member in 0..self.history.members.len().min(MOST_MEMBERS) {
            if let Some(line) = lives::empty_restart(self.history, member) {
                let is_away = self.spells.iter().any(|spell| spell.member == member && spell.is_open);
                cases.add_empty_restart(line, is_away);
            }
        }
        for contradiction in &self.contradictions {
            cases.add_contradiction(contradiction);
        }
        cases.findings()
    }

    /// Whether a member that had run was removed while it was away. Autopilot does that by itself, so the
    /// absence is the cause.
    fn is_removal_for_absence(&self, removal: &Spell<'_>) -> bool {
        let leads_to_it = |spell: &Spell<'_>| {
            spell.member == removal.member
                && spell.from < removal.from
                && removal.from - spell.until < LONGEST_LEAVE
        };
        let has_run = self.history.members[removal.member].period.is_some();
        removal.source == Source::Configuration && has_run && self.spells.iter().any(leads_to_it)
    }

    /// Whether an outage accounts for the absence of a member.
    fn is_in_outage(&self, spell: &Spell<'_>) -> bool {
        // Outages that are over don't tell that the member is still away.
        if spell.is_open && !self.is_open {
            return false;
        }

        let margin = self.election_time();
        let earlier =
            self.outages.partition_point(|outage| outage.from + outage.length + margin < spell.from);
        let Some(outage) = self.outages.get(earlier) else { return false };
        outage.from <= spell.until && !findings::is_handover(self.history, outage)
    }

    /// Whether a complaint at about that time accounts for the absence of a member.
    fn is_explained_by_complaint(&self, spell: &Spell<'_>, charges: &[Charge<'_, '_>]) -> bool {
        let margin = self.election_time();
        for charge in charges.iter().take(MOST_TRIED) {
            // Any stated cause says more than a guess. Other states give way only to the gravest complaints
            // of the member itself.
            let says_more = if is_guessed(spell.state) {
                charge.rank >= Rank::Stated && charge.group.involves(Some(spell.member))
            } else {
                charge.rank >= Rank::LastWords && charge.group.own == Some(spell.member)
            };
            if says_more && charge.group.overlaps(spell.from - margin, spell.until + margin) {
                return true;
            }
        }
        false
    }
}

/// Whether a member was removed and ended at about the same time, as when it is retired.
fn has_left(history: &History, spell: &Spell<'_>) -> bool {
    if spell.state != State::Removed {
        return false;
    }

    // A server of HashiCorp's is shut down, and one of etcd ends by itself.
    let last = history.last_of(spell.member, Time::LAST).map_or(spell.from, |event| event.time);
    let mut last_lines = history.by(spell.member, last - LONGEST_SILENCE, last);
    let was_stopped =
        last - spell.from < LONGEST_LEAVE && last_lines.any(|event| event.fact == Fact::Stopping);
    was_stopped || (spell.is_open && lives::retirement(history, spell.member).is_some())
}

/// Whether a state says only that a member was not heard, and not why.
const fn is_guessed(state: State) -> bool {
    matches!(state, State::CutOff | State::Silent)
}

/// Whether a charge is a known fatal error with which a running process ended.
fn names_cause_of_crash(history: &History, charge: &Charge<'_, '_>) -> bool {
    charge.group.level == Level::Fatal && charge.rank == Rank::Harm && !is_refusal_to_start(history, charge)
}

/// Whether a process printed a complaint instead of starting. Such a line has no time, and can't have ended
/// the process before it.
fn is_refusal_to_start(history: &History, charge: &Charge<'_, '_>) -> bool {
    let quote = charge.group.quote;
    let mut events = history.between(quote.time, quote.time).iter();
    events.any(|event| event.fact == Fact::StartFailed && event.is_same_line(quote))
}

/// Whether an outage lasts until the logs end. The followers of Nomad and Vault don't log a new leader, so
/// one may have ended although the logs name none: then the campaigns cease.
fn goes_on(history: &History, outage: &Outage) -> bool {
    if outage.new_leader.is_some() || outage.bound != Bound::AtLeast {
        return false;
    }

    // A candidate that becomes a follower after the last sign of the outage has probably found a leader.
    let last_sign = outage.from + outage.length;
    let has_campaigns = outage.campaigns > 0;
    let has_follower = history.near(last_sign, Time::LAST).any(|event| event.fact == Fact::Follower(None));
    if has_campaigns && has_follower && last_sign < history.end() {
        return false;
    }

    // Members without a leader would have campaigned or complained again.
    let patience = if has_campaigns { longest_wait(history) } else { LONGEST_SILENCE };
    let has_ceased = history.has_times() && history.end() - last_sign > patience;
    !has_ceased
}
