//! One finding for each cause, however often it struck. The one that best explains the trouble comes first.
//!
//! Trouble that still goes on comes before trouble that is over.
//!
//! The caller adds each outage, complaint and absence to `Cases`, and then calls `findings`. A `Charge` is a
//! group of like complaints, and a `Spell` is a period in which a member was not serving. The higher the
//! `Rank` of a case, the better it explains the trouble.

use super::advice::{self, Advice};
use super::causes::Attribution;
use super::contradictions::Contradiction;
use super::history::History;
use super::states::{Source, Spell};
use super::weighing::{Charge, Importance, Rank};
use super::{lives, requests};
use crate::cause::{Cause, Certainty};
use crate::diagnosis::{Campaigns, Evidence, Explanation, FailedWrites, Finding, Outage};
use crate::event::{Event, Fact};
use crate::state::State;
use crate::time::{SECOND, Span, Time};
use squall_core::collections::{SharedSort, SortedSet};
use std::cmp::Reverse;

/// Maximum number of complaints that a finding quotes.
const MOST_QUOTED: usize = 4;

/// A server of Vault that unseals itself does so within this time of its start.
const UNSEALING: Span = Span(2 * SECOND.0);

/// An explanation with what it cost.
struct Case {
    why: Explanation,
    rank: Rank,
    goes_on: bool,
    /// Whether lines show that its member has got over it.
    is_resolved: bool,
    advice: Option<Advice>,
    /// Whether it is a group of complaints, which costs nothing by itself.
    is_complaint: bool,
    parties: Option<Parties>,
    outage: Option<Span>,
    without_writes: Span,
    campaigns: usize,
    /// When the member went away, if this is a spell.
    absent_from: Option<Time>,
}

impl Case {
    /// Whether this is the absence of a peer whom a member without a leader calls in vain, or that of a
    /// leader which began with a line of its outage.
    fn is_absence_behind(&self, outage: &Self) -> bool {
        if !matches!(self.why.cause, Cause::MemberDown | Cause::Silence) {
            return false;
        }

        if let Some(parties) = &self.parties {
            return outage.goes_on && self.goes_on && outage.why.member.as_ref() == Some(&parties.writer);
        }
        self.why.member == outage.why.member
            && outage.why.evidence.iter().any(|line| Some(line.time) == self.absent_from)
    }
}

/// The names of a member that complains, and of the peer that it complains of.
struct Parties {
    writer: String,
    peer: String,
}

impl Parties {
    fn include(&self, name: &str) -> bool {
        self.writer == name || self.peer == name
    }
}

/// Everything that findings are made of.
pub(super) struct Cases<'a> {
    history: &'a History,
    list: Vec<Case>,
}

/// Whether an outage is a planned change of the leader, which clients hardly notice.
pub(super) fn is_handover(history: &History, outage: &Outage) -> bool {
    let is_planned = matches!(outage.why.cause, Cause::Transfer | Cause::Shutdown);
    is_planned && outage.new_leader.is_some() && outage.length < history.timeout / 2
}

/// How well a cause that is not from a complaint explains.
pub(super) fn rank(why: &Explanation) -> Rank {
    match why.cause {
        Cause::Unknown => Rank::Nothing,
        Cause::Disk if why.certainty == Certainty::Shown => Rank::Process,
        Cause::Disk | Cause::Pause | Cause::Overload | Cause::Silence => Rank::Inferred,
        Cause::Isolation | Cause::Link | Cause::Disruption => Rank::Inferred,
        _ => Rank::Process,
    }
}

impl<'a> Cases<'a> {
    pub(super) const fn new(history: &'a History) -> Self {
        Self { history, list: Vec::new() }
    }

    /// Adds a case with the usual rank and advice of its cause. The caller fills in what it cost.
    fn add(&mut self, why: &Explanation, goes_on: bool) -> &mut Case {
        let advice = advice::of_cause(self.history, why.cause, goes_on);
        let at = self.list.len();
        self.list.push(Case {
            why: why.clone(),
            rank: rank(why),
            goes_on,
            advice,
            is_resolved: false,
            is_complaint: false,
            parties: None,
            outage: None,
            without_writes: Span(0),
            campaigns: 0,
            absent_from: None,
        });
        &mut self.list[at]
    }

    pub(super) fn add_outage(&mut self, outage: &Outage, goes_on: bool) {
        if is_handover(self.history, outage) {
            return;
        }
        self.add(&outage.why, goes_on && outage.kept_going_by.is_none()).outage = Some(outage.length);

        // What made a second's outage last for minutes matters more than what began it.
        if let Some(why) = &outage.kept_going_by {
            let case = self.add(why, goes_on);
            case.without_writes = outage.length;
            case.rank = case.rank.max(Rank::Forerunner);
        }
    }

    pub(super) fn add_campaigns(&mut self, row: &Campaigns, goes_on: bool) {
        if row.why.cause != Cause::Start {
            self.add(&row.why, goes_on).campaigns = row.count;
        }
    }

    pub(super) fn add_failed_writes(&mut self, period: &FailedWrites) {
        self.add(&period.why, period.goes_on).without_writes = period.length;
    }

    pub(super) fn add_charge(&mut self, charge: &Charge<'_, '_>) {
        let history = self.history;
        let waited = requests::explain_by_snapshot(history, charge);
        let case = self.add(waited.as_ref().unwrap_or(&charge.why), charge.goes_on);
        case.rank = charge.rank;
        if waited.is_none() {
            case.advice.clone_from(&charge.advice);
        }
        case.is_complaint = true;
        case.is_resolved = charge.is_resolved(history);

        // A member that learns of its removal names the peer that told it, which is not at fault.
        let is_about_itself = charge.why.cause == Cause::Membership && charge.rank == Rank::Harm;
        if !is_about_itself
            && let Some(own) = charge.group.own
            && let Some(peer) = charge.group.peer
        {
            case.parties =
                Some(Parties { writer: history.name(own).into(), peer: history.name(peer).into() });
        }
    }

    /// Adds a contradiction, in place of the cases that it mimics. Call this after all others are added.
    pub(super) fn add_contradiction(&mut self, found: &Contradiction) {
        self.list.retain(|case| case.rank == Rank::Contradiction || !found.mimics.contains(&case.why.cause));
        let case = self.add(&found.why, true);
        case.rank = Rank::Contradiction;
        case.advice = Some(Advice { text: found.remedy.into(), can_lose_data: false });
    }

    /// Adds that a member started without the data that it had.
    pub(super) fn add_empty_restart(&mut self, line: &Event, goes_on: bool) {
        let name = line.own.map_or("A member", |own| self.history.name(own));
        let verdict = Attribution::shown(
            Cause::DamagedData,
            format!("{name} had been in the cluster, and started again without its data"),
        );
        self.add(&verdict.blaming(self.history, line.own, [Some(line)]), goes_on).rank = Rank::Forerunner;
    }

    /// Adds that a new voter has not answered until the logs end.
    pub(super) fn add_unstarted_voter(&mut self, why: &Explanation) {
        self.add(why, true);
    }

    /// Adds that the requests of one member failed.
    pub(super) fn add_stuck(&mut self, spell: &Spell<'_>) {
        self.add(&requests::explain(self.history, &[*spell], None), spell.is_open);
    }

    /// Adds the absence of a member, unless complaints or campaigns tell it already.
    pub(super) fn add_spell(&mut self, spell: &Spell<'_>) {
        if matches!(spell.source, Source::Complaint | Source::Campaigns) {
            return;
        }
        let Some(verdict) = verdict_on_absence(self.history, spell) else { return };

        let why = verdict.blaming(self.history, Some(spell.member), [Some(spell.line)]);
        let case = self.add(&why, spell.is_open);
        case.absent_from = Some(spell.from);
        match spell.state {
            _ if spell.line.is_start_timeout() => {
                case.advice = Some(Advice { text: advice::AFTER_START_TIMEOUT.into(), can_lose_data: false });
            }
            // A removal may well be meant, so any other finding comes first.
            State::Removed => {
                case.rank = Rank::Inferred;
                case.advice = None;
                case.goes_on = false;
            }
            // The cause is the error with which the starts end.
            State::FailingToStart => {
                case.rank = Rank::Effect;
                case.advice = None;
            }
            State::Sealed if may_still_unseal(spell) => case.rank = Rank::Effect,
            _ => {}
        }
    }

    /// Notes that a crash goes on, if it began the last outage of a member that is still down. Returns
    /// whether there is such a crash.
    pub(super) fn prolong_crash(&mut self, spell: &Spell<'_>) -> bool {
        let name = self.history.name(spell.member);
        let is_its_outage =
            |case: &&mut Case| case.why.member.as_deref() == Some(name) && case.outage.is_some();
        let Some(last) = self.list.iter_mut().rfind(is_its_outage) else { return false };
        if last.why.cause != Cause::Crash || spell.state != State::Down {
            return false;
        }

        last.goes_on = true;
        true
    }

    /// One finding for each cause, the most important first.
    pub(super) fn findings(mut self) -> Vec<Finding> {
        self.drop_what_adds_nothing();
        self.join_outage_and_absence();

        // Complaints keep their order, and stand before the outages that they explain.
        self.list.sort_shared_by_key(|case| {
            let harm = (case.why.certainty, case.outage, case.without_writes, case.campaigns);
            let harm = (!case.is_complaint).then_some(harm);
            (Reverse(Importance::new(case.rank, case.goes_on)), !case.is_complaint, Reverse(harm))
        });

        // A complaint that is not known to have done harm says less than a named cause. Where no cause is
        // known, it says less than what happened.
        let names_cause =
            |case: &Case| case.rank > Rank::Effect && case.goes_on && case.why.cause != Cause::Unknown;
        if self.list.iter().any(names_cause) || self.list.iter().all(|case| case.rank <= Rank::Effect) {
            self.list.sort_shared_by_key(|case| case.why.cause == Cause::Unknown && case.is_complaint);
        }

        // Each cause takes the place of its first case.
        let mut causes: Vec<Cause> = Vec::new();
        for case in &self.list {
            if !causes.contains(&case.why.cause) {
                causes.push(case.why.cause);
            }
        }
        causes.into_iter().map(|cause| self.finding(cause)).collect()
    }

    /// Makes one case of the last outage, if it has no cause, and the absence that is the same event.
    fn join_outage_and_absence(&mut self) {
        let Some(at) = self.list.iter().rposition(|case| case.outage.is_some()) else { return };
        if self.list[at].why.cause != Cause::Unknown {
            return;
        }

        let outage = self.list.remove(at);
        let Some(absence) = self.list.iter_mut().find(|case| case.is_absence_behind(&outage)) else {
            return self.list.insert(at, outage);
        };
        absence.outage = outage.outage;
        absence.why.summary = outage.why.summary;
        absence.why.certainty = Certainty::Likely;
        if !absence.is_complaint {
            absence
                .why
                .evidence
                .retain(|line| outage.why.evidence.iter().all(|other| other.text != line.text));
            absence.why.evidence.splice(..0, outage.why.evidence);
        }

        // Complaints of the missing leader would tell the outage again.
        self.list.retain(|case| case.rank != Rank::Effect || case.why.cause != Cause::Unknown);
    }

    /// Drops the cases that a better one accounts for.
    ///
    /// For example, "connection refused" is a mere effect, and is dropped if another case is a crash.
    fn drop_what_adds_nothing(&mut self) {
        let best = self.list.iter().map(|case| case.rank).max().unwrap_or(Rank::Nothing);
        let first_effect = self.list.iter().find(|case| case.rank == Rank::Effect).map(|case| case.why.cause);
        let has_stated_cause = best >= Rank::Stated;
        let stated_cause_goes_on = self.list.iter().any(|case| case.rank >= Rank::Stated && case.goes_on);

        // Two cases are taken for the same fate if they have one member, and both go on or both are over.
        let fate = |case: &Case| (case.why.member.clone(), case.goes_on);
        let explained: SortedSet<_> =
            self.list.iter().filter(|case| case.rank == Rank::Harm).map(fate).collect();

        let adds_nothing = |case: &Case| match case.rank {
            Rank::Nothing if case.is_complaint => true,
            // An outage without a cause stays, unless a complaint that goes on with it may explain it.
            Rank::Nothing => case.goes_on && stated_cause_goes_on,
            // Effects are findings only if there is nothing better, and then one named cause is enough.
            Rank::Effect if best > Rank::Effect => true,
            Rank::Effect => case.why.cause != Cause::Unknown && Some(case.why.cause) != first_effect,
            // Beside a stated cause, other complaints most likely follow from it, unless they outlast it.
            Rank::Aside | Rank::Suspect | Rank::Forerunner if case.is_complaint => {
                if case.goes_on {
                    stated_cause_goes_on
                } else {
                    has_stated_cause
                }
            }
            // If one of the last lines of a process names the cause, the others add nothing.
            Rank::LastWords => explained.contains(&fate(case)),
            _ => false,
        };
        self.list.retain(|case| !adds_nothing(case));
    }

    /// Whether a complaint says why a process or the quorum was gone, so that the usual advice is beside the
    /// point.
    fn is_explained_further(&self, case: &Case) -> bool {
        let mut last_words = self.list.iter().filter(|other| other.rank >= Rank::LastWords);
        match case.why.cause {
            _ if case.is_complaint && case.rank == Rank::Harm => false,
            Cause::Crash | Cause::MemberDown => last_words.any(|other| other.why.member == case.why.member),
            Cause::QuorumDown | Cause::AllDown => last_words.next().is_some(),
            _ => false,
        }
    }

    /// The finding of a cause that has cases.
    fn finding(&self, cause: Cause) -> Finding {
        let cases: Vec<&Case> = self.list.iter().filter(|case| case.why.cause == cause).collect();
        assert!(!cases.is_empty(), "the cause of a finding has a case");

        let best = best_example(&cases);
        let mut example = Explanation { evidence: quotes(best, &cases), ..best.why.clone() };

        // The finding counts all outages of its cause. An absence that began none must not seem to be at
        // fault.
        let is_mere_absence = best.absent_from.is_some() && best.outage.is_none();
        let outage = cases.iter().find(|case| case.outage.is_some() && case.why.member != best.why.member);
        if let Some(outage) = outage.filter(|_| is_mere_absence) {
            example.summary += &format!(". {}", outage.why.summary);
            example.certainty = example.certainty.min(outage.why.certainty);
        }

        let goes_on = cases.iter().any(|case| case.goes_on);
        let is_resolved = self.history.is_superseded() || (best.is_resolved && !goes_on);
        let advice = if is_resolved || self.is_explained_further(best) { None } else { best.advice.clone() };

        // Complaints cost nothing by themselves, and lengths mean nothing in logs without times.
        let harmful: Vec<&Case> =
            cases.iter().copied().filter(|case| !case.is_complaint || case.outage.is_some()).collect();
        let mut without_leader = Span(0);
        let mut without_writes = Span(0);
        if self.history.has_times() {
            for case in &harmful {
                without_leader = without_leader + case.outage.unwrap_or_default();
                without_writes = without_writes + case.without_writes;
            }
        }

        // A cause with nothing but complaints counts as one case.
        let count = harmful.len().max(1);
        let as_certain = harmful.iter().filter(|case| case.why.certainty >= example.certainty).count();
        Finding {
            title: cause.title().into(),
            members: concerned(&cases).into_iter().cloned().collect(),
            outages: harmful.iter().filter(|case| case.outage.is_some()).count(),
            without_leader,
            campaigns_in_vain: harmful.iter().map(|case| case.campaigns).sum(),
            without_writes,
            cases: count,
            cases_as_certain: if best.is_complaint { count } else { as_certain },
            goes_on,
            is_resolved,
            can_lose_data: advice.as_ref().is_some_and(|advice| advice.can_lose_data),
            advice: advice.map(|advice| advice.text),
            example,
        }
    }
}

/// What to say about the absence of a member, if its state is worth a finding.
fn verdict_on_absence(history: &History, spell: &Spell<'_>) -> Option<Attribution> {
    let name = history.name(spell.member);
    let is_in_own_log = spell.source == Source::OwnLog;
    let length = if !spell.is_exact || !history.has_times() {
        String::new()
    } else if spell.is_open {
        " for the rest of the logs".to_owned()
    } else {
        format!(" for {}", spell.until - spell.from)
    };

    let verdict = match spell.state {
        _ if spell.line.is_start_timeout() => {
            Attribution::shown(Cause::MemberDown, format!("systemd ended {name} at its start timeout"))
        }
        State::Down if spell.line.fact == Fact::Stopping => {
            Attribution::shown(Cause::MemberDown, format!("{name} was shut down, and is not back"))
        }
        State::Down
            if !is_in_own_log && (!spell.is_open || history.last_of(spell.member, spell.from).is_none()) =>
        {
            Attribution::likely(Cause::MemberDown, format!("{name} refused connections{length}"))
        }
        State::Down if spell.line.text.contains("code=exited") => Attribution::shown(
            Cause::MemberDown,
            format!("{name} exited with an error, and was down{length}"),
        ),
        State::Down => {
            let summary = format!("{name} was killed or crashed, and was down{length}");
            Attribution::shown_if(is_in_own_log, Cause::MemberDown, summary)
        }
        State::FailingToStart => {
            Attribution::shown(Cause::MemberDown, format!("{name} exited soon after each start"))
        }

        State::Sealed if may_still_unseal(spell) => {
            Attribution::likely(Cause::Sealed, format!("{name} has just started, and is not unsealed yet"))
        }
        State::Sealed if lives::is_start_of_vault(spell.line) => {
            Attribution::shown(Cause::Sealed, format!("{name} started, and stayed sealed{length}"))
        }
        State::Sealed => Attribution::shown(Cause::Sealed, format!("{name} was sealed{length}")),

        State::Silent => {
            let summary = format!("{name} did not answer{length}: a pause, its machine or the network");
            Attribution::likely(Cause::Silence, summary)
        }
        State::CutOff => Attribution::likely(Cause::Link, format!("{name} could not be reached{length}")),

        State::InAnotherCluster => Attribution::shown(
            Cause::ClusterId,
            format!("{name} leads a cluster of its own beside the others"),
        ),
        State::Removed if spell.is_open => {
            Attribution::shown(Cause::Membership, format!("{name} was removed from the cluster"))
        }
        _ => return None,
    };
    Some(verdict)
}

/// Whether the logs end just after a start of Vault. Every Vault starts sealed, so that is no cause until it
/// has had time to unseal.
fn may_still_unseal(spell: &Spell<'_>) -> bool {
    spell.is_open && lives::is_start_of_vault(spell.line) && spell.until - spell.from < UNSEALING
}

/// The case that stands for all cases of a cause. They are sorted, the most important first.
fn best_example<'a>(cases: &[&'a Case]) -> &'a Case {
    let first = cases[0];
    if first.rank >= Rank::Process {
        return first;
    }

    // A complaint alone makes a cause likely, where the lines of an outage may show it.
    let is_shown_outage = |case: &&Case| case.why.certainty == Certainty::Shown && case.outage.is_some();
    cases.iter().copied().find(is_shown_outage).unwrap_or(first)
}

/// The lines that a finding quotes: those of its best case, and one of each later complaint that tells as
/// much.
fn quotes(best: &Case, cases: &[&Case]) -> Vec<Evidence> {
    let mut quotes = best.why.evidence.clone();
    for case in cases.iter().skip(1).filter(|case| case.is_complaint) {
        let Some(line) = case.why.evidence.first() else { continue };
        let is_as_telling = match best.why.cause {
            Cause::Unknown => true,
            // All complaints of unknown meaning share this cause, so only their ranks tell them apart.
            Cause::Complaint => best.is_complaint && case.rank == best.rank,
            _ => best.is_complaint,
        };

        // The same words of another member add nothing.
        let is_quoted = quotes.iter().any(|quote| is_alike(&quote.text, &line.text));
        if is_as_telling && !is_quoted && quotes.len() < MOST_QUOTED {
            quotes.push(line.clone());
        }
    }
    quotes
}

/// The names of the members that these cases happened to. The most important case is first.
///
/// If n1 and n2 both complain of n3, or n3 complains of both, this returns only n3.
fn concerned<'a>(cases: &[&'a Case]) -> SortedSet<&'a String> {
    // If one member logs the harm itself, lesser complaints come from members that only feel its effects.
    let mut cases = cases.to_vec();
    if cases[0].rank == Rank::Harm {
        cases.retain(|case| !case.is_complaint || case.rank == Rank::Harm);
    }

    let disputes: Vec<&Parties> = cases.iter().filter_map(|case| case.parties.as_ref()).collect();
    let Some(first) = disputes.first() else {
        return cases.iter().filter_map(|case| case.why.member.as_ref()).collect();
    };

    // Where members complain of each other, the fault is with the only one that is a party to every
    // complaint. If there is no such member, it is with those that are complained of.
    let is_party_to_all = |name: &&String| disputes.iter().all(|parties| parties.include(name));
    let common: SortedSet<_> = [&first.writer, &first.peer].into_iter().filter(is_party_to_all).collect();
    if common.len() == 1 { common } else { disputes.iter().map(|parties| &parties.peer).collect() }
}

/// Whether two quotes differ only in their numbers and ids.
fn is_alike(one: &str, other: &str) -> bool {
    let is_fixed = |word: &&str| !word.contains(|letter: char| letter.is_ascii_digit());
    one.split(' ').filter(is_fixed).eq(other.split(' ').filter(is_fixed))
}
