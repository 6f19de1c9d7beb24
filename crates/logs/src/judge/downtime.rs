//! When clients could not write: what began it, and what kept it going.
//!
//! There are two signs of that. One is a period without a leader, which `outages` finds and `causes` explains
//! by the old leader's fate. The other is a period in which the states of the members leave no quorum,
//! whether or not anybody campaigned. Where both apply, they are one outage.

use super::causes::{self, Answer, Verdict};
use super::history::History;
use super::lives;
use super::office::{Office, Voters};
use super::outages::{Gap, TIMEOUTS_TO_CAMPAIGN};
use super::states::{Source, Spell, States};
use crate::cause::{Cause, Certainty};
use crate::diagnosis::{Bound, Explanation, Outage, System};
use crate::event::{Event, Fact};
use crate::state::State;
use crate::text::listed;
use crate::time::{Span, Time};

/// Maximum number of absent members whose lines are cited.
const MOST_CITED: usize = 4;

/// A member that goes down with the others does so within this many changes of its state.
const MOST_STEPS: usize = 4;

/// A leader that has added a voter in vain steps down within this many timeouts.
const TIMEOUTS_AFTER_ADDING: i64 = 10;

/// The outage of a period without a leader, as the old leader's fate explains it.
pub(super) fn of_gap(gap: &Gap<'_>) -> Outage {
    let history = gap.history;
    let Answer { mut why, start } = causes::explain(gap);

    // A follower campaigns one election timeout after the last heartbeat, at the earliest.
    let by_leader = gap.stepped_down.is_some_and(|event| event.time == gap.noticed);
    let estimate = if by_leader || gap.old.is_none() { gap.noticed } else { gap.noticed - history.timeout };
    let estimate = bounded_by_quorum_check(gap, why.cause, estimate);
    let elected = gap.old.filter(|old| old.election_seen).map_or(Time::FIRST, |old| old.from);
    let from = start.unwrap_or(estimate).max(elected).min(gap.until);
    why.lasted = why.lasted.or_else(|| causes::absence(gap, why.cause, from));

    // A leader that is missed only when it starts again was lost at some time after its last line.
    let is_counted_from_last_line = why.cause == Cause::Crash
        && gap.stepped_down.is_some_and(|event| event.fact == Fact::Started && event.time <= gap.noticed)
        && gap
            .old
            .is_some_and(|old| history.by(old.leader, from, from).any(|event| event.fact != Fact::Fatal));
    // HashiCorp's followers miss a leader that has crashed only when a client asks for it.
    let is_missed_late = history.system != System::Etcd && why.cause == Cause::Crash;
    let is_marked = start.is_some()
        && !is_missed_late
        && gap.new.is_some_and(|new| new.election_seen)
        && !history.is_coarse;
    let bound = match gap.old.zip(gap.new) {
        None if is_counted_from_last_line
            && !gap.history.between(gap.noticed, gap.until).iter().any(|event| event.fact.is_campaign()) =>
        {
            Bound::About
        }
        None => Bound::AtLeast,
        Some(_) if is_counted_from_last_line => Bound::AtMost,
        Some(_) if is_marked => Bound::Exact,
        Some(_) => Bound::About,
    };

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

/// An etcd leader that runs steps down one to two timeouts after it has lost its quorum. A follower that
/// campaigned earlier than that was alone.
fn bounded_by_quorum_check(gap: &Gap<'_>, cause: Cause, estimate: Time) -> Time {
    let history = gap.history;
    let has_run = history.system == System::Etcd && matches!(cause, Cause::Unknown | Cause::Isolation);
    match gap.stepped_down.filter(|line| has_run && line.fact == Fact::NoQuorum) {
        Some(line) => estimate.clamp(line.time - history.timeout * 2, line.time - history.timeout),
        None => estimate,
    }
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
        let mut added = Vec::new();
        for shortage in self.shortages() {
            // A leader needs a few timeouts to notice that its quorum is gone.
            let notice = self.history.timeout * TIMEOUTS_TO_CAMPAIGN;
            let is_open = |outage: &Outage| outage.new_leader.is_none();
            let later = outages
                .partition_point(|outage| !is_open(outage) && outage.from + outage.length <= shortage.from);
            let mut is_known = false;
            for outage in
                outages[later..].iter_mut().take_while(|outage| outage.from <= shortage.until + notice)
            {
                is_known = true;
                if outage.why.cause != Cause::Start
                    && (is_open(outage) || outage.length > self.history.timeout)
                {
                    self.complete(outage, shortage);
                }
            }
            if !is_known {
                added.extend(self.outage_without_election(shortage));
            }
        }

        outages.extend(added);
        outages.sort_by_key(|outage| outage.from);
    }

    /// The voters that were away at a time. One that runs and reaches nobody may be the only one that is
    /// sound, and a peer that it can't reach may be sound too. So those don't count.
    pub(super) fn away(&self, time: Time) -> Vec<Spell<'a>> {
        let mut spells = self.states.absent_voters(self.voters, time);
        spells.retain(|spell| {
            let has_log = self.history.members[spell.member].period.is_some();
            spell.state != State::CutOff && (spell.state != State::Silent || has_log)
        });
        spells
    }

    fn shortages(&self) -> Vec<Shortage> {
        let changes = self.voters.configurations.iter().map(|configuration| configuration.line.time);
        let mut times: Vec<Time> =
            self.states.steps.iter().flatten().map(|step| step.from).chain(changes).collect();
        times.sort_unstable();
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

    /// Adds to an outage what a shortage in it explains.
    fn complete(&self, outage: &mut Outage, shortage: Shortage) {
        let history = self.history;
        let election = history.timeout * TIMEOUTS_TO_CAMPAIGN;
        let end = if shortage.is_open && outage.new_leader.is_none() {
            history.end()
        } else {
            outage.from + outage.length
        };
        let Some(why) =
            self.explain(Shortage { from: shortage.from.max(outage.from - election), ..shortage })
        else {
            return;
        };

        let old_leader = history.member(outage.old_leader.as_deref());
        let is_leader_away =
            self.away(shortage.from.max(outage.from)).iter().any(|spell| Some(spell.member) == old_leader);
        let came_first = shortage.from <= outage.from + election || why.cause == Cause::Membership;
        let is_guess = outage.why.certainty != Certainty::Shown && !is_leader_away;
        if came_first && (why.cause == Cause::AllDown || is_guess) || old_leader.is_none() && is_guess {
            // The quorum was gone before the leader noticed.
            let is_earlier = (outage.from - election..outage.from).contains(&shortage.from);
            if is_earlier
                && old_leader.is_some()
                && self.away(shortage.from).iter().all(|spell| spell.is_exact)
            {
                let elected = self.office.last_reign(outage.from).filter(|reign| reign.election_seen);
                outage.from = elected.map_or(shortage.from, |reign| shortage.from.max(reign.from));
            }
            outage.why = why;
            outage.needless = false;
        } else if shortage.is_open || shortage.until - shortage.from.max(outage.from) > election {
            outage.kept_going_by = Some(why);
        }
        outage.length = end - outage.from;
        if shortage.is_open && outage.new_leader.is_none() {
            outage.bound = Bound::AtLeast;
        }
    }

    /// The outage of a shortage in which no leader was lost.
    fn outage_without_election(&self, shortage: Shortage) -> Option<Outage> {
        let history = self.history;
        let Shortage { from, until, is_open } = shortage;
        let away = self.away(from);
        let leader = self.office.leader(from);

        // A leader that runs would have stepped down, unless its followers answer and only can't write.
        let is_leader_away = away.iter().any(|spell| Some(spell.member) == leader);
        let has_log = leader
            .is_some_and(|leader| history.covers(leader, from + history.timeout * TIMEOUTS_TO_CAMPAIGN));
        let is_refuted =
            has_log && !is_leader_away && away.iter().any(|spell| spell.state != State::OutOfSpace);
        let is_certain =
            is_open || (until - from > history.timeout && away.iter().all(|spell| spell.is_exact));
        let is_before_start = leader.is_none() && !is_open;
        let why = self.explain(shortage).filter(|why| why.cause != Cause::Quota)?;
        if is_refuted || !is_certain || is_before_start {
            return None;
        }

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

    /// Who was away, and how. A member may pass through several states. The one in the middle counts,
    /// or the last if the shortage has no end.
    fn explain(&self, shortage: Shortage) -> Option<Explanation> {
        let history = self.history;
        let Shortage { from, until, is_open } = shortage;
        let middle = if is_open { until } else { from + (until - from) / 2 };
        let at_once = from + history.timeout.min((until - from) / 2);
        let mut away = self.away(at_once);
        if let Some(why) = self.added_in_vain(&away) {
            return Some(why);
        }

        if let Some(all) = self.all_at_once(from) {
            return Some(self.all_down(&all));
        }

        for spell in &mut away {
            *spell = self
                .states
                .absence(spell.member, middle)
                .filter(|later| later.state != State::CutOff)
                .unwrap_or(*spell);
        }

        let has = |sought: fn(&Spell<'_>) -> bool| away.iter().find(|spell| sought(spell));
        let stalled = has(|spell| matches!(spell.line.fact, Fact::SlowSync(_)));
        let silent = has(|spell| spell.state == State::Silent);
        let sealed = has(|spell| spell.state == State::Sealed);
        let are_all = |state| away.iter().all(|spell| spell.state == state);
        let cause = if are_all(State::OutOfSpace) && self.has_quota_alarm() {
            Cause::Quota
        } else if stalled.is_some() {
            Cause::Disk
        } else if sealed.is_some() {
            Cause::Sealed
        } else if are_all(State::Silent) {
            Cause::Silence
        } else {
            Cause::QuorumDown
        };

        // Others can't tell a member that is down from a firewall that refuses them, and silence shows
        // nothing.
        let is_shown = silent.is_none() && away.iter().all(|spell| spell.source != Source::Witness);
        let verdict =
            Verdict::shown_if(is_shown, cause, format!("There was no quorum, with {}", self.describe(&away)));
        let blamed = stalled
            .or(sealed)
            .map(|spell| spell.member)
            .or(self.office.last_reign(from).map(|reign| reign.leader));
        let why =
            verdict.blaming(history, blamed, away.iter().take(MOST_CITED).map(|spell| Some(spell.line)));
        (!away.is_empty()).then_some(why)
    }

    /// The spells of all voters, if they went down together at about this time, and none was back before the
    /// last.
    fn all_at_once(&self, time: Time) -> Option<Vec<Spell<'a>>> {
        let mut spells = Vec::new();
        for member in (0..self.states.steps.len()).filter(|member| self.voters.is_voter(*member, time)) {
            let steps = &self.states.steps[member];
            let current = steps.partition_point(|step| step.from <= time).saturating_sub(1);
            spells.push(
                steps[current..]
                    .iter()
                    .take(MOST_STEPS)
                    .find_map(|step| step.spell.filter(|spell| spell.state == State::Down))?,
            );
        }

        let first_back = spells.iter().map(|spell| spell.until).min()?;
        let latest = time + self.history.timeout * TIMEOUTS_TO_CAMPAIGN;
        let is_with_others =
            |spell: &Spell<'_>| spell.from <= first_back && (spell.from <= latest || !spell.is_exact);
        (spells.len() >= self.voters.count(time).max(2) && spells.iter().all(is_with_others))
            .then_some(spells)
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
        away.sort_by_key(|spell| (words(spell), self.history.name(spell.member)));

        let mut parts = Vec::new();
        for alike in away.chunk_by(|one, next| words(one) == words(next)) {
            let names: Vec<String> =
                alike.iter().map(|spell| self.history.name(spell.member).to_owned()).collect();
            parts.push(format!("{} {}", listed(&names), words(&alike[0])));
        }
        listed(&parts)
    }

    fn all_down(&self, away: &[Spell<'a>]) -> Explanation {
        let history = self.history;
        let summary = match away.iter().all(|spell| spell.line.fact == Fact::Stopping) {
            true => "All members were shut down at the same time",
            false => "All members were down at the same time, as after a loss of power",
        };

        // If a process ended without a word, its next start is what shows that it was down.
        let line = |spell: &Spell<'a>| -> Option<&'a Event> {
            let start = history.of(spell.member, spell.until).find(|event| event.fact == Fact::Started);
            if spell.is_exact { Some(spell.line) } else { start }
        };
        let is_shown = away.iter().all(|spell| spell.source == Source::OwnLog);
        let verdict = Verdict::shown_if(is_shown, Cause::AllDown, summary.into());
        verdict.blaming(history, None, away.iter().take(MOST_CITED).map(line))
    }

    /// The explanation if the quorum grew by a voter that never answered.
    fn added_in_vain(&self, away: &[Spell<'a>]) -> Option<Explanation> {
        let history = self.history;
        let [.., before, last] = &self.voters.configurations[..] else { return None };
        let is_new = |spell: &&Spell<'_>| last.voters.contains(&spell.member) && !before.has(spell.member);
        let spell = away.iter().find(is_new)?;

        let was_reached = history
            .near(last.line.time, spell.from)
            .any(|event| event.fact == Fact::Reached && event.is_about(spell.member));
        let is_soon =
            (Span(0)..history.timeout * TIMEOUTS_AFTER_ADDING).contains(&(spell.from - last.line.time));
        let summary = format!(
            "{} was added as a voter and has not answered since, which raised the quorum to {}",
            history.name(spell.member),
            last.size / 2 + 1
        );
        let why = Verdict::shown(Cause::Membership, summary).blaming(
            history,
            Some(spell.member),
            [Some(last.line), Some(spell.line)],
        );
        (is_soon && !was_reached).then_some(why)
    }
}
