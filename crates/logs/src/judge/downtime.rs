//! When clients could not write: what began it, and what kept it going.
//!
//! There are two signs of that. One is a period without a leader, which `outages` finds and `causes` explains
//! by the old leader's fate. The other is a period in which the states of the members leave no quorum,
//! whether or not anybody campaigned. Where both apply, they are one outage.
//!
//! The first kind of period is a *gap*, and the second a *shortage*. A *spell* is a period in which one
//! member was not serving. A period is *open* if it lasts until the logs end.

use super::causes::{self, Answer, Attribution};
use super::history::History;
use super::lives;
use super::office::{Office, Voters};
use super::outages::{Gap, TIMEOUTS_TO_CAMPAIGN};
use super::states::{Source, Spell, States};
use crate::cause::{Cause, Certainty};
use crate::diagnosis::{Bound, Explanation, Outage, System};
use crate::event::{Event, Fact, Id};
use crate::state::State;
use crate::text::listed;
use crate::time::Time;
use squall_core::collections::SharedSort;

/// Maximum number of absent members whose lines are cited.
const MOST_CITED: usize = 4;

/// A member that goes down with the others does so within this many changes of its state.
const MOST_STEPS: usize = 4;

/// It takes this many voters to say that all went down together.
const FEWEST_TOGETHER: usize = 2;

/// The outage of a period without a leader, as the old leader's fate explains it.
pub(super) fn of_gap(gap: &Gap<'_>) -> Outage {
    let history = gap.history;
    let Answer { mut why, start } = causes::explain(gap);

    // A follower campaigns one election timeout after the last heartbeat, at the earliest.
    let by_leader = gap.stepped_down.is_some_and(|event| event.time == gap.noticed);
    let estimate = if by_leader || gap.old.is_none() { gap.noticed } else { gap.noticed - history.timeout };
    let estimate = bounded_by_quorum_check(gap, why.cause, estimate);

    // A line that marks the start is better than the estimate. Neither may precede the old leader's election.
    let elected = gap.old.filter(|old| old.election_seen).map_or(Time::FIRST, |old| old.from);
    let from = start.unwrap_or(estimate).max(elected).min(gap.until);
    why.lasted = why.lasted.or_else(|| causes::absence(gap, why.cause, from));

    let bound = bound_of_length(gap, why.cause, from, start.is_some());
    let during = history.between(gap.noticed, gap.until);
    let needless = matches!(why.cause, Cause::Disk | Cause::Pause | Cause::Overload | Cause::Disruption);
    Outage {
        from,
        length: gap.until - from,
        exact: bound == Bound::Exact,
        bound,
        old_leader: gap.old.map(|old| history.name(old.leader).to_owned()),
        new_leader: gap.new.map(|new| history.name(new.leader).to_owned()),
        campaigns: during.iter().filter(|event| event.fact.is_campaign()).count(),
        needless: needless && gap.new.is_some(),
        why,
        kept_going_by: None,
    }
}

/// How the true length of an outage relates to the length that is counted from `from`.
fn bound_of_length(gap: &Gap<'_>, cause: Cause, from: Time, is_start_marked: bool) -> Bound {
    let history = gap.history;

    // Without an old leader, the outage may have begun before the logs.
    let Some(old) = gap.old else { return Bound::AtLeast };

    // A leader that is missed only when it starts again was lost at some time after its last line.
    let is_missed_at_restart =
        gap.stepped_down.is_some_and(|event| event.fact == Fact::Started && event.time <= gap.noticed);
    let begins_at_plain_line = history.by(old.leader, from, from).any(|event| event.fact != Fact::Fatal);
    let may_begin_later = cause == Cause::Crash && is_missed_at_restart && begins_at_plain_line;

    // Without a new leader, the outage may go on after the logs.
    let Some(new) = gap.new else {
        let during = history.between(gap.noticed, gap.until);
        let has_campaign = during.iter().any(|event| event.fact.is_campaign());
        return if may_begin_later && !has_campaign { Bound::About } else { Bound::AtLeast };
    };

    // HashiCorp's followers miss a leader that has crashed only when a client asks for it.
    let is_missed_late = history.system != System::Etcd && cause == Cause::Crash;
    let are_ends_marked = is_start_marked && !is_missed_late && new.election_seen;
    if may_begin_later {
        Bound::AtMost
    } else if are_ends_marked && !history.is_coarse {
        Bound::Exact
    } else {
        Bound::About
    }
}

/// Corrects the estimated start of an outage to one to two timeouts before an etcd leader stepped down for
/// lack of a quorum. A running leader takes that long to notice, so an earlier campaign was one follower's
/// own trouble.
fn bounded_by_quorum_check(gap: &Gap<'_>, cause: Cause, estimate: Time) -> Time {
    let history = gap.history;
    let has_run = history.system == System::Etcd && matches!(cause, Cause::Unknown | Cause::Isolation);
    match gap.stepped_down.filter(|line| has_run && line.fact == Fact::NoQuorum) {
        Some(line) => estimate.clamp(line.time - history.timeout * 2, line.time - history.timeout),
        None => estimate,
    }
}

/// The outage that a time is in.
pub(super) fn outage_at(outages: &[Outage], time: Time) -> Option<&Outage> {
    let begun = &outages[..outages.partition_point(|outage| outage.from <= time)];
    begun.last().filter(|outage| time <= outage.from + outage.length)
}

/// A period in which too many voters were absent.
#[derive(Clone, Copy)]
struct Shortage {
    from: Time,
    until: Time,
    is_open: bool,
}

/// The members of a cluster over time.
pub(super) struct Quorum<'a, 'b> {
    pub(super) history: &'a History,
    pub(super) office: &'b Office<'b>,
    pub(super) voters: &'b Voters<'a>,
    pub(super) states: &'b States<'a>,
}

impl<'a> Quorum<'a, '_> {
    /// Adds the periods without a quorum to the outages, which stay in order.
    pub(super) fn add_to(&self, outages: &mut Vec<Outage>) {
        // A leader needs a few timeouts to notice that its quorum is gone.
        let time_to_notice = self.history.timeout * TIMEOUTS_TO_CAMPAIGN;

        let mut added = Vec::new();
        for shortage in self.shortages() {
            // A shortage that overlaps no outage may be an outage of its own.
            let ends_before =
                |outage: &Outage| outage.new_leader.is_some() && outage.from + outage.length <= shortage.from;
            let begins_in_time = |outage: &&Outage| outage.from <= shortage.until + time_to_notice;
            let first = outages.partition_point(ends_before);
            let overlapping = outages[first..].iter().take_while(begins_in_time).count();
            if overlapping == 0 {
                added.extend(self.outage_without_election(shortage));
            }

            // The first election after a start needs no further explanation, and neither does a quick one.
            for outage in &mut outages[first..first + overlapping] {
                let is_quick = outage.new_leader.is_some() && outage.length <= self.history.timeout;
                if outage.why.cause != Cause::Start && !is_quick {
                    self.revise_outage(outage, shortage);
                }
            }
        }

        outages.extend(added);
        outages.sort_shared_by_key(|outage| outage.from);
    }

    /// The spells of the voters that were surely away at a time.
    ///
    /// A voter that is cut off does not count: if n1 can't reach n2, either of the two may be sound. Neither
    /// do silent voters without a log, if they are enough to have a leader among themselves.
    pub(super) fn away(&self, time: Time) -> Vec<Spell<'a>> {
        let mut spells = self.states.absent_voters(self.voters, time);
        let is_unseen = |spell: &Spell<'_>| {
            spell.state == State::Silent && self.history.members[spell.member].period.is_none()
        };
        let with_log =
            (0..self.states.steps.len()).filter(|member| self.history.members[*member].period.is_some());
        let may_have_quorum = !self.voters.are_too_many(with_log.count(), time);
        spells.retain(|spell| spell.state != State::CutOff && !(may_have_quorum && is_unseen(spell)));

        // An election refutes witnesses by whom it would have had no quorum.
        if let Some(reign) = self
            .office
            .last_reign(time)
            .filter(|reign| reign.election_seen && self.office.leader(time).is_some())
        {
            let is_older = |spell: &Spell<'_>| spell.source == Source::Witness && spell.from < reign.from;
            if self.voters.are_too_many(spells.iter().filter(|spell| is_older(spell)).count(), reign.from) {
                spells.retain(|spell| !is_older(spell));
            }
        }

        // A copy may vote in place of its original.
        spells.retain(|spell| spell.state != State::Duplicate);

        // Raft may work in a stuck member, so it counts only beside one that is gone.
        if spells
            .iter()
            .all(|spell| spell.state == State::Stuck || matches!(spell.line.fact, Fact::SlowSync(_)))
        {
            spells.retain(|spell| spell.state != State::Stuck);
        }
        spells
    }

    /// The periods in which too many voters were away, in order.
    fn shortages(&self) -> Vec<Shortage> {
        // A shortage can begin or end only where a member's state or the configuration changes.
        let mut times: Vec<Time> = self.states.steps.iter().flatten().map(|step| step.from).collect();
        times.extend(self.voters.configurations.iter().map(|configuration| configuration.line.time));
        times.sort_shared();
        times.dedup();

        let mut shortages = Vec::new();
        let mut since = None;
        for time in times {
            if self.voters.are_too_many(self.away(time).len(), time) {
                since = since.or(Some(time));
            } else if let Some(from) = since.take() {
                shortages.push(Shortage { from, until: time, is_open: false });
            }
        }
        shortages.extend(since.map(|from| Shortage { from, until: self.history.end(), is_open: true }));
        shortages
    }

    /// Revises an outage that overlaps a shortage: the shortage may have begun it, or have kept it going.
    ///
    /// If n2 and n3 crash and the leader n1 then steps down, the shortage becomes the cause. If n1 crashes
    /// while n2 is down and both stay away, the crash stays the cause, and the shortage goes into
    /// `kept_going_by`.
    fn revise_outage(&self, outage: &mut Outage, shortage: Shortage) {
        let history = self.history;
        let election = history.timeout * TIMEOUTS_TO_CAMPAIGN;
        let is_open = shortage.is_open && outage.new_leader.is_none();
        let end = if is_open { history.end() } else { outage.from + outage.length };

        // The only voter has no heir, and its absence says all about the quorum.
        let is_alone = self.voters.count(shortage.from) == 1;
        if is_alone && outage.why.cause == Cause::Shutdown {
            outage.why.cause = Cause::MemberDown;
            outage.why.summary = "The only voter was shut down".into();
        }

        // The states of members long before the outage don't explain it.
        let relevant = Shortage { from: shortage.from.max(outage.from - election), ..shortage };
        let Some(why) = self.explain(relevant) else { return };

        // The outage's cause is a guess unless lines show it, or the old leader is among the absent.
        let overlap_from = shortage.from.max(outage.from);
        let old_leader = history.member(outage.old_leader.as_deref());
        let is_leader_away = self.away(overlap_from).iter().any(|spell| Some(spell.member) == old_leader);
        let is_guess = outage.why.certainty != Certainty::Shown && !is_leader_away;

        // A guess gives way to a shortage that came first, or to any if no leader was lost. A better cause
        // gives way only if all members went down.
        let came_first = shortage.from <= outage.from + election || why.cause == Cause::Membership;
        let began_outage = if is_guess {
            came_first || old_leader.is_none()
        } else {
            came_first && why.cause == Cause::AllDown
        };
        let prolonged_outage = shortage.is_open || shortage.until - overlap_from > election;
        if began_outage {
            if old_leader.is_some() {
                self.backdate(outage, shortage.from);
            }
            outage.why = why;
            outage.needless = false;
        } else if prolonged_outage && !is_alone {
            outage.kept_going_by = Some(why);
        }

        outage.length = end - outage.from;
        if is_open {
            outage.bound = Bound::AtLeast;
        }
    }

    /// Moves the start of an outage back to the loss of the quorum, if lines mark that loss shortly before
    /// the leader noticed it. The start stays within the leader's reign.
    fn backdate(&self, outage: &mut Outage, quorum_lost: Time) {
        let shortly_before = outage.from - self.history.timeout * TIMEOUTS_TO_CAMPAIGN..outage.from;
        let is_marked = self.away(quorum_lost).iter().all(|spell| spell.is_exact);
        if !shortly_before.contains(&quorum_lost) || !is_marked {
            return;
        }

        outage.from = match self.office.last_reign(outage.from) {
            Some(reign) if reign.election_seen => quorum_lost.max(reign.from),
            _ => quorum_lost,
        };
    }

    /// The outage of a shortage in which no leader was lost.
    ///
    /// For example, n1 stays leader, but can't commit because the disks of n2 and n3 are full. Returns `None`
    /// if the logs leave in doubt that writes were held up.
    fn outage_without_election(&self, shortage: Shortage) -> Option<Outage> {
        let history = self.history;
        let Shortage { from, until, is_open } = shortage;
        let away = self.away(from);
        let leader = self.office.leader(from);

        // Stuck members under a leader are reported as a period of failed writes.
        if away.iter().any(|spell| spell.state == State::Stuck) {
            return None;
        }

        // A leader that runs would have stepped down, unless its followers answer and only can't write.
        let step_down_due = from + history.timeout * TIMEOUTS_TO_CAMPAIGN;
        let has_log = leader.is_some_and(|leader| history.covers(leader, step_down_due));
        let is_leader_away =
            away.iter().chain(&self.away(step_down_due.min(until))).any(|spell| Some(spell.member) == leader);
        let do_all_answer = away.iter().all(|spell| spell.state == State::OutOfSpace);
        if has_log && !is_leader_away && !do_all_answer {
            return None;
        }

        // A shortage that is over counts only if it began under a leader, and surely outlasted a timeout.
        let is_surely_long = until - from > history.timeout && away.iter().all(|spell| spell.is_exact);
        let has_interrupted_leader = leader.is_some() && is_surely_long;
        if !is_open && !has_interrupted_leader {
            return None;
        }

        // An alarm about the quota is reported as a period of failed writes.
        let why = self.explain(shortage).filter(|why| why.cause != Cause::Quota)?;

        let name = leader.map(|leader| history.name(leader).to_owned());
        Some(Outage {
            from,
            length: until - from,
            exact: false,
            bound: if is_open { Bound::AtLeast } else { Bound::About },
            new_leader: name.clone().filter(|_| !is_open),
            old_leader: name,
            campaigns: history.near(from, until).filter(|event| event.fact.is_campaign()).count(),
            needless: false,
            why,
            kept_going_by: None,
        })
    }

    /// Explains a shortage by who was away, and how.
    fn explain(&self, shortage: Shortage) -> Option<Explanation> {
        let Shortage { from, until, is_open } = shortage;
        let half = (until - from) / 2;

        // Members that fail together are not missed at the same instant, so look a little after the start.
        let mut away = self.away(from + self.history.timeout.min(half));
        if let Some(why) = self.added_in_vain(&away) {
            return Some(why);
        }
        if let Some(all) = self.all_at_once(from) {
            return Some(self.all_down(&all));
        }
        if away.is_empty() {
            return None;
        }

        // A member may pass through several states. The one in the middle counts, or the last if the
        // shortage has no end.
        let deciding_time = if is_open { until } else { from + half };
        for spell in &mut away {
            if let Some(later) = self.states.absence(spell.member, deciding_time)
                && later.state != State::CutOff
            {
                *spell = later;
            }
        }

        let last_leader = self.office.last_reign(from).map(|reign| reign.leader);
        Some(self.only_voter_stopped(&away).unwrap_or_else(|| self.explain_by_states(&away, last_leader)))
    }

    /// The explanation if the cluster has one voter, and that was shut down.
    fn only_voter_stopped(&self, away: &[Spell<'a>]) -> Option<Explanation> {
        let [spell] = away else { return None };
        let was_stopped = spell.state == State::Down && spell.line.fact == Fact::Stopping;
        if !was_stopped || self.voters.count(spell.from) != 1 {
            return None;
        }

        let summary = match lives::was_signalled(self.history, spell.member, spell.line) {
            true => "The only voter was shut down by a signal",
            false => "The only voter was shut down",
        };
        let verdict = Attribution::shown(Cause::MemberDown, summary.into());
        Some(verdict.blaming(self.history, Some(spell.member), [Some(spell.line)]))
    }

    /// Explains the lack of a quorum by the states of the voters that are away.
    fn explain_by_states(&self, away: &[Spell<'a>], last_leader: Option<Id>) -> Explanation {
        assert!(!away.is_empty(), "some voter is away");

        let stalled = away.iter().find(|spell| matches!(spell.line.fact, Fact::SlowSync(_)));
        let sealed = away.iter().find(|spell| spell.state == State::Sealed);
        let are_all = |state| away.iter().all(|spell| spell.state == state);
        let cause = if are_all(State::OutOfSpace) && self.has_quota_alarm() {
            Cause::Quota
        } else if stalled.is_some() {
            Cause::Disk
        } else if sealed.is_some() {
            Cause::Sealed
        } else if are_all(State::Silent) && !away.iter().all(|spell| spell.is_open) {
            Cause::Silence
        } else {
            Cause::QuorumDown
        };

        // Others can't tell a member that is down from a firewall that refuses them, and silence shows
        // nothing. Absences whose starts are unknown need not have overlapped.
        let is_shown = away.iter().all(|spell| {
            spell.is_exact
                && spell.source != Source::Witness
                && !matches!(spell.state, State::Silent | State::Stuck)
        });

        let summary = format!("There was no quorum, with {}", self.describe(away));
        let blamed = stalled.or(sealed).map(|spell| spell.member).or(last_leader);
        let lines = away.iter().take(MOST_CITED).map(|spell| Some(spell.line));
        Attribution::shown_if(is_shown, cause, summary).blaming(self.history, blamed, lines)
    }

    /// The spells of all voters, if they went down together at about this time, and none was back before the
    /// last.
    fn all_at_once(&self, time: Time) -> Option<Vec<Spell<'a>>> {
        // Every voter has to be down at this time, or within its next few states.
        let mut spells = Vec::new();
        for (member, steps) in self.states.steps.iter().enumerate() {
            if !self.voters.is_voter(member, time) {
                continue;
            }
            let current = steps.partition_point(|step| step.from <= time).saturating_sub(1);
            let mut coming = steps[current..].iter().take(MOST_STEPS).filter_map(|step| step.spell);
            let down = coming.find(|spell| spell.state == State::Down)?;
            spells.push(down);
        }
        if spells.len() < self.voters.count(time).max(FEWEST_TOGETHER) {
            return None;
        }

        // A process that ends without a word may have run long past its last line. So the quorum was surely
        // gone at this time only if lines mark enough of the ends.
        let marked = spells.iter().filter(|spell| spell.is_exact && spell.from <= time).count();
        let is_loss_marked = self.voters.are_too_many(marked, time);

        // A voter did not go down with the others if one of them was back by then, or if it ran much longer.
        let first_back = spells.iter().map(|spell| spell.until).min()?;
        let latest = time + self.history.timeout * TIMEOUTS_TO_CAMPAIGN;
        for spell in &spells {
            let is_surely_late = (spell.is_exact || is_loss_marked) && spell.from > latest;
            if spell.from > first_back || is_surely_late {
                return None;
            }
        }
        Some(spells)
    }

    fn has_quota_alarm(&self) -> bool {
        self.history.runs.iter().any(|run| run.known.is_some_and(|known| known.row.cause == Cause::Quota))
    }

    /// The members by their states, as in "m1 and m2 down and m3 sealed".
    fn describe(&self, away: &[Spell<'_>]) -> String {
        let words = |spell: &Spell<'_>| match spell.line.fact {
            Fact::SlowSync(_) => "waiting for a disk".to_owned(),
            Fact::Sealed if lives::is_start_of_vault(spell.line) => "started and not unsealed".to_owned(),
            _ => spell.state.to_string(),
        };
        let mut away = away.to_vec();
        away.sort_shared_by_key(|spell| (words(spell), self.history.name(spell.member)));

        let mut parts = Vec::new();
        for alike in away.chunk_by(|one, next| words(one) == words(next)) {
            let names: Vec<String> =
                alike.iter().map(|spell| self.history.name(spell.member).to_owned()).collect();
            parts.push(format!("{} {}", listed(&names), words(&alike[0])));
        }
        listed(&parts)
    }

    /// The explanation for the spells of voters that were all down together.
    fn all_down(&self, away: &[Spell<'a>]) -> Explanation {
        let history = self.history;
        let has_last_words =
            |spell: &Spell<'_>| matches!(spell.line.fact, Fact::Stopping | Fact::Fatal | Fact::Panicked);
        let summary = if away.iter().all(|spell| spell.line.fact == Fact::Stopping) {
            "All members were shut down at the same time"
        } else if away.iter().any(has_last_words) {
            "All members were down at the same time"
        } else {
            "All members were down at the same time, as after a loss of power"
        };

        // If a process ended without a word, its next start is what shows that it was down.
        let line = |spell: &Spell<'a>| -> Option<&'a Event> {
            let start = history.of(spell.member, spell.until).find(|event| event.fact == Fact::Started);
            if spell.is_exact { Some(spell.line) } else { start }
        };
        let is_shown = away.iter().all(|spell| spell.source == Source::OwnLog);
        let verdict = Attribution::shown_if(is_shown, Cause::AllDown, summary.into());
        verdict.blaming(history, None, away.iter().take(MOST_CITED).map(line))
    }

    /// The explanation if the quorum grew by a voter that never answered.
    ///
    /// For example, n2 is added to a cluster of only n1 and is never started. The quorum is then 2.
    pub(super) fn added_in_vain(&self, away: &[Spell<'a>]) -> Option<Explanation> {
        let history = self.history;
        let (spell, last) = away.iter().find_map(|spell| Some((spell, self.voters.added_in_vain(spell)?)))?;

        let name = history.name(spell.member);
        let quorum = last.size / 2 + 1;
        let mut summary =
            format!("{name} was added as a voter and did not answer, while the quorum was {quorum}");
        let others: Vec<Spell<'_>> =
            away.iter().copied().filter(|other| other.member != spell.member).collect();
        if !others.is_empty() {
            summary += &format!(". That was lost with {}", self.describe(&others));
        }
        let lines = [Some(last.line), Some(spell.line)];
        Some(Attribution::shown(Cause::Membership, summary).blaming(history, Some(spell.member), lines))
    }
}
