//! Why a member found no quorum, by its own lines. If the states of the others show that too many of them
//! were away, `downtime` puts that in place of these answers.
//!
//! `gap` is the period without a leader between the leaders `gap.old` and `gap.new`. A member first reacted
//! to it at `gap.noticed`. A verdict is *shown* if no other cause leaves the same lines.

use super::{Answer, Attribution, Case, Unheard};
use crate::cause::Cause;
use crate::diagnosis::{Explanation, System};
use crate::event::{Event, Fact, Id};
use crate::judge::outages::{Gap, TIMEOUTS_TO_CAMPAIGN};
use crate::judge::requests::awaited_snapshot;
use crate::text::listed;
use crate::time::{MILLISECOND, MINUTE, SECOND, Span, Time};
use squall_core::collections::SortedSet;

/// An etcd leader that runs steps down within this many timeouts of losing its quorum.
const TIMEOUTS_TO_STEP_DOWN: i64 = 2;

/// Connections time out later than Raft does. Such a line is sought this many timeouts past the step down.
const TIMEOUTS_TO_DISCONNECT: i64 = 6;

/// An old leader that is cut off campaigns within this many timeouts of the election of its successor.
const TIMEOUTS_APART: i64 = 4;

/// Signs that the others heard the old leader are sought for a timeout more than its campaigns are.
const TIMEOUTS_TO_HEAR: i64 = TIMEOUTS_APART + 1;

/// The lease of HashiCorp's leader is a multiple of this.
const LEASE_STEP: Span = Span(500 * MILLISECOND.0);

/// A leader that runs checks its quorum within this time of the end of its lease.
const PUNCTUAL: Span = Span(100 * MILLISECOND.0);

/// The members of a new cluster are usually all started within this time.
const LONGEST_ROLLOUT: Span = MINUTE;

/// A member may take this long from its start until its election timer runs.
const LONGEST_START: Span = Span(10 * SECOND.0);

/// A first election that takes more than this many timeouts is not explained by the start alone.
const FIRST_ELECTION_TIMEOUTS: i64 = 10;

/// The term of the first election of a cluster. Its first configuration has term 1.
const FIRST_TERM: u64 = 2;

/// The rule for a leader that stepped down because it heard no quorum.
pub(super) fn lost(case: &Case<'_>) -> Option<Answer> {
    let Case { gap, history, .. } = *case;
    let gave_up = gap.stepped_down.filter(|event| event.fact == Fact::NoQuorum)?;

    // A leader that steps down too late did not run. HashiCorp's is due before any follower campaigns.
    let due = if history.system == System::Etcd { history.timeout * TIMEOUTS_TO_STEP_DOWN } else { Span(0) };
    if gave_up.time > gap.noticed + due + history.slack() {
        return None;
    }

    // The leader logs for how long it has not heard each follower. The shortest of these times tells when the
    // quorum was lost.
    let complaints = case.unheard(gave_up.time - history.slack(), gave_up.time);
    let unheard = complaints.min_by_key(|unheard| unheard.length);
    Some(Answer { why: why_lost(case, gave_up, unheard), start: unheard.map(Unheard::since) })
}

/// Why a leader heard no quorum. The causes are tried from the strongest evidence to the weakest.
fn why_lost<'a>(case: &Case<'a>, gave_up: &'a Event, unheard: Option<Unheard<'a>>) -> Explanation {
    let Case { history, leader, name, .. } = *case;
    let complaint = unheard.map(|unheard| unheard.line);

    let Cut { rival, apart } = signs_of_a_cut(case, gave_up);
    if apart.is_some() {
        let summary = format!("{name} was cut off: it ran, but it and the others did not hear each other");
        let verdict = Attribution::shown(Cause::Isolation, summary);
        return case.explain(verdict, &[Some(gave_up), complaint, rival, apart]);
    }

    // HashiCorp's leader checks as soon as its lease ends, so it reports a silence just over the lease, such
    // as 2.51 s. A silence of 2.8 s means that the leader itself was held up. That explains the loss only if
    // the silence lasted a whole timeout.
    let is_past_lease = |length: &Span| Span(length.0 % LEASE_STEP.0) > PUNCTUAL;
    if let Some(length) = unheard.map(|unheard| unheard.length).filter(is_past_lease) {
        let summary = format!("{name} was held up, and then found that it had heard no quorum for {length}");
        let is_pause = length >= history.timeout;
        let verdict =
            if is_pause { Attribution::likely(Cause::Pause, summary) } else { Attribution::unknown(summary) };
        return case.explain(verdict, &[Some(gave_up), complaint]);
    }

    // A rival shows that the followers ran, which leaves the network.
    let verdict = if rival.is_some() {
        let summary = format!("{name} was cut off: it heard no quorum, and the others elected a leader");
        Attribution::likely(Cause::Isolation, summary)
    } else {
        Attribution::unknown(format!(
            "{name} ran, but heard no quorum: the network, or its followers stalled"
        ))
    };
    let from = gave_up.time - history.timeout * TIMEOUTS_TO_STEP_DOWN;
    let until = gave_up.time + history.timeout * TIMEOUTS_TO_DISCONNECT;
    let unreachable = history.by(leader, from, until).find(|event| event.fact == Fact::Unreachable);
    case.explain(verdict, &[Some(gave_up), complaint, rival, unreachable])
}

/// The lines that speak for a cut between the leader and the others.
#[derive(Default)]
struct Cut<'a> {
    /// A follower's campaign while the leader's requests reached nobody.
    rival: Option<&'a Event>,
    /// A campaign of the old leader well after the others had elected a new one. With `rival`, it shows that
    /// both sides ran and did not hear each other.
    apart: Option<&'a Event>,
}

/// Looks for signs that the leader, which stepped down in the line `gave_up`, was cut off from the others.
///
/// For example, n1 steps down, n2 campaigns (`rival`) and wins, and n1 still campaigns after that (`apart`).
/// Meanwhile no member logs a reaction to n1's requests.
fn signs_of_a_cut<'a>(case: &Case<'a>, gave_up: &Event) -> Cut<'a> {
    let Case { gap, history, leader, .. } = *case;
    let timeout = history.timeout;
    let Some(new) = gap.new.filter(|new| new.leader != leader && new.election_seen) else {
        return Cut::default();
    };

    // Followers that had only stalled find the old leader's requests when they go on.
    let heard = history.near(gave_up.time, new.from + timeout * TIMEOUTS_TO_HEAR).find(|event| {
        event.is_about(leader) && matches!(event.fact, Fact::Refused | Fact::Overtaken(_) | Fact::Voted(_))
    });
    let is_unheard_until = |time: Time| heard.is_none_or(|heard| heard.time > time);

    // A follower that ran all along campaigns in good time, and has logged no slow sync.
    let is_etcd = history.system == System::Etcd;
    let wait = if is_etcd { case.etcd_quorum_check() } else { timeout * TIMEOUTS_TO_CAMPAIGN };
    let rival = history
        .near(case.earliest(), gave_up.time + history.slack() + wait)
        .find(|event| event.fact.is_campaign() && !event.is_by(leader));
    let follower = rival.and_then(|campaign| campaign.own);
    let follower_ran = follower.is_some_and(|member| history.slow_sync(member, gave_up.time).is_none());
    if !follower_ran || !is_unheard_until(new.from) {
        return Cut::default();
    }

    // Over a working link, the new leader's heartbeats arrive within a quarter of a timeout.
    let news_due = new.from + timeout / 4 + history.slack();
    let apart = history
        .by(leader, gave_up.time, new.from + timeout * TIMEOUTS_APART)
        .take_while(|event| !matches!(event.fact, Fact::Follows(_) | Fact::Started))
        .find(|event| event.fact.is_campaign() && event.time > news_due);
    Cut { rival, apart: apart.filter(|campaign| is_unheard_until(campaign.time)) }
}

/// Explains a period without a leader before any leader is known.
pub(super) fn without_old_leader(gap: &Gap<'_>) -> Answer {
    let history = gap.history;
    let member = gap.timed_out.and_then(|sign| sign.own);
    let name = member.map_or("A member", |member| history.name(member));
    let answer = |verdict: Attribution, line| Answer {
        why: verdict.blaming(history, member, [line, gap.timed_out]),
        start: None,
    };

    // A member that campaigns has lost its leader, whatever is still arriving.
    let waiting = gap.timed_out.filter(|sign| sign.fact == Fact::Leaderless).and(member);
    if let Some((verdict, line)) = waiting.and_then(|member| awaited_snapshot(history, member, gap.noticed)) {
        return answer(verdict, Some(line));
    }

    // A start may be logged before the member's id is known.
    let since = gap.noticed - history.timeout * TIMEOUTS_TO_CAMPAIGN - LONGEST_START;
    let is_start = |event: &&Event| matches!(event.fact, Fact::Started | Fact::Unsealed);
    let mut starts = history.near(since, gap.noticed + history.slack()).filter(is_start);
    let started = starts.find(|event| event.own == member || event.own.is_none() || member.is_none());

    // An excerpt may lack the start. HashiCorp's Raft begins as a follower, and a cluster with a low term.
    let is_beginning = |line: &&Event| {
        line.own == member && matches!(line.fact, Fact::Follower(None) | Fact::Campaigned(1..=FIRST_TERM))
    };
    let started = started.or_else(|| history.near(since, gap.noticed + history.slack()).find(is_beginning));

    // Members start one after another, so the first election may have to wait for the last of them.
    let election = history.timeout * FIRST_ELECTION_TIMEOUTS;
    let length = gap.until - gap.noticed;
    let follows_start = history.near(gap.until - election, gap.until).any(|event| is_start(&event));
    let is_normal = length <= election || (length <= LONGEST_ROLLOUT && follows_start);
    if gap.new.is_some() && is_normal && started.is_some() {
        let summary = format!("{name} had just started, and knew no leader");
        return answer(Attribution::shown(Cause::Start, summary), started);
    }

    // The cause stays open, and a failed connection is the only hint.
    let unanswered = member.map(|member| asked_in_vain(gap, member)).unwrap_or_default();
    let summary = match gap.new {
        None if !unanswered.is_empty() => format!(
            "{name} has no quorum, since it gets no vote from {}: down, or not reachable",
            listed(&unanswered)
        ),
        None => format!("{name} found no leader: it was cut off, or the others were down"),
        Some(_) => format!("{name} had no leader when the logs begin"),
    };
    let failed = history.near(since, gap.until).find(|event| event.fact.is_failed_connection());
    answer(Attribution::unknown(summary), failed)
}

/// The names of the peers that a member asked for their votes in a gap, and that gave none.
fn asked_in_vain(gap: &Gap<'_>, member: Id) -> Vec<String> {
    let history = gap.history;
    let peers = |is_sought: fn(Fact) -> bool| -> SortedSet<Id> {
        let lines = history.by(member, gap.noticed, Time::LAST).filter(|event| is_sought(event.fact));
        lines.filter_map(|event| event.peer).collect()
    };

    let asked = peers(|fact| fact == Fact::Asked || fact.is_failed_connection());
    let answered = peers(|fact| matches!(fact, Fact::Counted(_)));
    asked.difference(&answered).map(|peer| history.name(*peer).to_owned()).collect()
}
