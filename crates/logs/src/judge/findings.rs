//! One finding for each cause, however often it struck. The one that best explains the trouble comes first.
//!
//! Trouble that still goes on comes before trouble that is over.

use super::advice::{self, Advice};
use super::causes::Verdict;
use super::history::History;
use super::lives;
use super::states::{Source, Spell};
use super::weighing::{Charge, Rank, order};
use crate::cause::{Cause, Certainty};
use crate::diagnosis::{Campaigns, Explanation, FailedWrites, Finding, Outage};
use crate::event::{Event, Fact, Id};
use crate::state::State;
use crate::time::{SECOND, Span};
use std::cmp::Reverse;
use std::collections::BTreeSet;

/// Maximum number of complaints that a finding quotes.
const MOST_QUOTED: usize = 4;

/// A server of Vault that unseals itself does so within this time of its start.
const UNSEALING: Span = Span(2 * SECOND.0);

/// An explanation with what it cost.
struct Case {
    why: Explanation,
    rank: Rank,
    goes_on: bool,
    advice: Option<Advice>,
    /// Whether it is a group of complaints, which costs nothing by itself.
    is_complaint: bool,
    /// The member that complains, and the peer that it complains of.
    parties: Option<[String; 2]>,
    outage: Option<Span>,
    without_writes: Span,
    campaigns: usize,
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

    fn add(&mut self, why: &Explanation, goes_on: bool) -> &mut Case {
        let advice = advice::of_cause(self.history, why.cause, goes_on);
        let at = self.list.len();
        self.list.push(Case {
            why: why.clone(),
            rank: rank(why),
            goes_on,
            advice,
            is_complaint: false,
            parties: None,
            outage: None,
            without_writes: Span(0),
            campaigns: 0,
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
        let case = self.add(&charge.why, charge.goes_on);
        // A member that learns of its removal names the peer that told it, which is not at fault.
        let is_about_itself = charge.why.cause == Cause::Membership && charge.rank == Rank::Harm;
        let parties =
            charge.group.own.zip(charge.group.peer).filter(|_| !is_about_itself).map(<[Id; 2]>::from);
        case.parties = parties.map(|parties| parties.map(|member| history.name(member).to_owned()));
        case.rank = charge.rank;
        case.advice.clone_from(&charge.advice);
        case.is_complaint = true;
    }

    /// Adds that a member started without the data that it had.
    pub(super) fn add_empty_restart(&mut self, line: &Event, goes_on: bool) {
        let name = line.own.map_or("A member", |own| self.history.name(own));
        let verdict = Verdict::shown(
            Cause::DamagedData,
            format!("{name} had been in the cluster, and started again without its data"),
        );
        self.add(&verdict.blaming(self.history, line.own, [Some(line)]), goes_on).rank = Rank::Forerunner;
    }

    /// Adds the absence of a member, unless complaints or campaigns tell it already.
    pub(super) fn add_spell(&mut self, spell: &Spell<'_>) {
        let history = self.history;
        let name = history.name(spell.member);
        let length = match spell.is_exact && history.has_times() {
            true if spell.is_open => " for the rest of the logs".to_owned(),
            true => format!(" for {}", spell.until - spell.from),
            false => String::new(),
        };

        let is_own = spell.source == Source::OwnLog;
        // Every Vault starts sealed, so that is no cause until it has had time to unseal.
        let is_just_started =
            spell.is_open && lives::is_start_of_vault(spell.line) && spell.until - spell.from < UNSEALING;
        let verdict = match spell.state {
            _ if matches!(spell.source, Source::Complaint | Source::Campaigns) => return,
            State::Down if spell.line.fact == Fact::Stopping => {
                Verdict::shown(Cause::MemberDown, format!("{name} was shut down, and is not back"))
            }
            State::Down if !is_own && history.members[spell.member].files.is_empty() => {
                Verdict::likely(Cause::MemberDown, format!("{name} refused connections{length}"))
            }
            State::Down if spell.line.text.contains("code=exited") => Verdict::shown(
                Cause::MemberDown,
                format!("{name} exited with an error, and was down{length}"),
            ),
            State::Down => Verdict::shown_if(
                is_own,
                Cause::MemberDown,
                format!("{name} was killed or crashed, and was down{length}"),
            ),
            State::FailingToStart => {
                Verdict::shown(Cause::MemberDown, format!("{name} ended again soon after each start"))
            }
            State::Sealed if is_just_started => {
                Verdict::likely(Cause::Sealed, format!("{name} has just started, and is not unsealed yet"))
            }
            State::Sealed if lives::is_start_of_vault(spell.line) => {
                Verdict::shown(Cause::Sealed, format!("{name} started, and stayed sealed{length}"))
            }
            State::Sealed => Verdict::shown(Cause::Sealed, format!("{name} was sealed{length}")),
            State::Silent => Verdict::likely(
                Cause::Silence,
                format!("{name} did not answer{length}: a pause, its machine or the network"),
            ),
            State::CutOff => Verdict::likely(Cause::Link, format!("{name} could not be reached{length}")),
            State::InAnotherCluster => Verdict::shown(
                Cause::ClusterId,
                format!("{name} leads a cluster of its own beside the others"),
            ),
            State::Removed if spell.is_open => {
                Verdict::shown(Cause::Membership, format!("{name} was removed from the cluster"))
            }
            _ => return,
        };

        let case = self.add(&verdict.blaming(history, Some(spell.member), [Some(spell.line)]), spell.is_open);
        match spell.state {
            // A removal may well be meant, so any other finding comes first.
            State::Removed => (case.rank, case.advice, case.goes_on) = (Rank::Inferred, None, false),
            State::FailingToStart => (case.rank, case.advice) = (Rank::Effect, None),
            State::Sealed if is_just_started => case.rank = Rank::Effect,
            _ => {}
        }
    }

    /// Notes that the member whose end began an outage is still away. Returns whether there is such an
    /// outage.
    pub(super) fn is_still_away(&mut self, spell: &Spell<'_>) -> bool {
        let name = self.history.name(spell.member);
        let is_its_end = |case: &&mut Case| case.why.member.as_deref() == Some(name) && case.outage.is_some();
        let last = self.list.iter_mut().rfind(is_its_end);
        let is_same = |case: &&mut Case| case.why.cause == Cause::Crash && spell.state == State::Down;
        last.filter(is_same).map(|case| case.goes_on = true).is_some()
    }

    pub(super) fn findings(mut self) -> Vec<Finding> {
        self.drop_what_adds_nothing();

        // Complaints keep their order, and stand before the outages that they explain.
        self.list.sort_by_key(|case| {
            let harm = (case.why.certainty, case.outage, case.without_writes, case.campaigns);
            let harm = (!case.is_complaint).then_some(harm);
            (Reverse(order(case.rank, case.goes_on)), !case.is_complaint, Reverse(harm))
        });

        // Where no cause is known, what happened says more than a complaint that follows from it.
        if self.list.iter().all(|case| case.rank <= Rank::Effect) {
            self.list.sort_by_key(|case| case.why.cause == Cause::Unknown && case.is_complaint);
        }

        let mut causes: Vec<Cause> = Vec::new();
        for case in &self.list {
            causes.extend(Some(case.why.cause).filter(|cause| !causes.contains(cause)));
        }
        causes.into_iter().map(|cause| self.finding(cause)).collect()
    }

    fn drop_what_adds_nothing(&mut self) {
        let best = self.list.iter().map(|case| case.rank).max().unwrap_or(Rank::Nothing);
        let first_effect = self.list.iter().find(|case| case.rank == Rank::Effect).map(|case| case.why.cause);
        let stated = self.list.iter().filter(|case| case.rank >= Rank::Stated).map(|case| case.goes_on).max();
        let fate = |case: &Case| (case.why.member.clone(), case.goes_on);
        let explained: BTreeSet<_> =
            self.list.iter().filter(|case| case.rank == Rank::Harm).map(fate).collect();

        self.list.retain(|case| match case.rank {
            // An outage without a cause stays, unless a complaint that goes on with it may explain it.
            Rank::Nothing => !(case.is_complaint || (case.goes_on && stated == Some(true))),
            // Effects are findings only if there is nothing better.
            Rank::Effect => {
                best == Rank::Effect && [first_effect, Some(Cause::Unknown)].contains(&Some(case.why.cause))
            }
            // Beside a stated cause, other complaints most likely follow from it.
            Rank::Aside | Rank::Suspect | Rank::Forerunner if case.is_complaint => {
                stated < Some(case.goes_on)
            }
            // If one of the last lines of a process names the cause, the others add nothing.
            Rank::LastWords => !explained.contains(&fate(case)),
            _ => true,
        });
    }

    /// Whether a complaint says why a process or the quorum was gone, so that the usual advice is beside the
    /// point.
    fn is_explained_further(&self, case: &Case) -> bool {
        let mut last_words = self.list.iter().filter(|other| other.rank >= Rank::LastWords);
        match case.why.cause {
            Cause::Crash | Cause::MemberDown => last_words.any(|other| other.why.member == case.why.member),
            Cause::QuorumDown | Cause::AllDown => last_words.next().is_some(),
            _ => false,
        }
    }

    /// The finding of a cause that has cases.
    fn finding(&self, cause: Cause) -> Finding {
        let cases: Vec<&Case> = self.list.iter().filter(|case| case.why.cause == cause).collect();
        // A complaint alone makes a cause likely, where the lines of an outage may show it.
        let is_shown = |case: &&&Case| case.why.certainty == Certainty::Shown && case.outage.is_some();
        let best =
            *cases.iter().find(is_shown).filter(|_| cases[0].rank < Rank::Process).unwrap_or(&cases[0]);
        let mut example = best.why.clone();
        let is_as_telling = |case: &&&Case| {
            let is_like_best = best.is_complaint && (cause != Cause::Complaint || case.rank == best.rank);
            case.is_complaint && (is_like_best || cause == Cause::Unknown)
        };
        for case in cases.iter().skip(1).filter(is_as_telling) {
            // The same words of another member add nothing.
            let is_new = |line: &crate::Evidence| {
                example.evidence.iter().all(|quoted| !is_alike(&quoted.text, &line.text))
            };
            let line =
                case.why.evidence.first().filter(|line| is_new(line) && example.evidence.len() < MOST_QUOTED);
            example.evidence.extend(line.cloned());
        }

        let advice = best.advice.clone().filter(|_| !self.is_explained_further(best));
        let harmful: Vec<&Case> = cases.iter().copied().filter(|case| !case.is_complaint).collect();

        let lengths = || harmful.iter().filter_map(|case| case.outage);
        let sum = |lengths: &mut dyn Iterator<Item = Span>| {
            lengths.filter(|_| self.history.has_times()).fold(Span(0), |sum, length| sum + length)
        };
        let as_certain = harmful.iter().filter(|case| case.why.certainty >= example.certainty).count();
        Finding {
            title: cause.title().into(),
            members: concerned(&cases).into_iter().cloned().collect(),
            outages: lengths().count(),
            without_leader: sum(&mut lengths()),
            campaigns_in_vain: harmful.iter().map(|case| case.campaigns).sum(),
            without_writes: sum(&mut harmful.iter().map(|case| case.without_writes)),
            cases: harmful.len().max(1),
            cases_as_certain: if best.is_complaint { harmful.len().max(1) } else { as_certain },
            goes_on: cases.iter().any(|case| case.goes_on),
            can_lose_data: advice.as_ref().is_some_and(|advice| advice.can_lose_data),
            advice: advice.map(|advice| advice.text),
            example,
        }
    }
}

/// The members that these cases happened to. Where members complain of each other, the fault is with the one
/// that is a party to every complaint. If there is no such one, it is with those that are complained of.
fn concerned<'a>(cases: &[&'a Case]) -> BTreeSet<&'a String> {
    // Lesser complaints are of those that suffer from the trouble.
    let is_telling =
        |case: &&&Case| !case.is_complaint || case.rank == Rank::Harm || cases[0].rank < Rank::Harm;
    let cases = || cases.iter().filter(is_telling);

    let pairs: Vec<&[String; 2]> = cases().filter_map(|case| case.parties.as_ref()).collect();
    let Some(first) = pairs.first() else {
        return cases().filter_map(|case| case.why.member.as_ref()).collect();
    };

    let common: BTreeSet<&String> =
        first.iter().filter(|member| pairs.iter().all(|pair| pair.contains(member))).collect();
    if common.len() == 1 { common } else { pairs.iter().map(|[_, peer]| peer).collect() }
}

/// Whether two quotes differ only in their numbers and ids.
fn is_alike(one: &str, other: &str) -> bool {
    let is_fixed = |word: &&str| !word.contains(|letter: char| letter.is_ascii_digit());
    one.split(' ').filter(is_fixed).eq(other.split(' ').filter(is_fixed))
}
