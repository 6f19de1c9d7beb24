//! Why a leader was lost. The rules in [`RULES`] are tried in order.
//!
//! A cause is *shown* only if no other cause leaves the same lines. So `slow fdatasync` alone does not show a
//! slow disk: a process that is paused during a sync logs it too.
//!
//! These lines show each cause, or make it likely:
//!
//! - **Shutdown, transfer.** The leader's own lines show them. They are likely if only the successor's line
//!   is there, or if a member of HashiCorp's Raft campaigns without a timeout.
//! - **Crash.** A fatal error shows it. So do closed connections together with a log that goes on with a
//!   start but has no shutdown. One of those two signs makes a crash likely, provided that a shutdown would
//!   be in the logs.
//! - **Disk.** A slow sync shows it if the leader logged other lines during the sync. It is likely if the
//!   followers have slow syncs, or if writes time out in the queue of a leader of HashiCorp's Raft.
//! - **Pause.** No lines show it, because a log on a hung disk is silent too. It is likely if a leader logs
//!   nothing and steps down too late.
//! - **Overload.** No lines show it. It is likely if a running leader sends a heartbeat that is late by most
//!   of an election timeout.
//! - **Isolation.** It is shown if both sides campaign and don't hear each other. It is likely if the leader
//!   hears no quorum while the others elect a leader, or if a member reaches nobody.
//! - **Link.** It is shown if a follower keeps refusing a member's requests for votes because that follower
//!   hears the leader. It is only likely if the leader's log is missing, or if the leader itself refuses the
//!   requests.
//! - **Members that are down.** The end or the restart in their own logs shows it. It is likely if
//!   connections to them are refused.
//! - **Silence.** No lines show it. It is likely if connections to a member time out while the member logs
//!   nothing.
//! - **Disruption.** It is shown if a member campaigns in vain, and its term then deposes the leader. It is
//!   likely if the logs have only the deposing term.

mod ended;
mod quorum;
mod stalled;

use super::advice;
use super::history::{History, NEAR};
use super::outages::{Gap, TIMEOUTS_TO_CAMPAIGN};
use crate::cause::Cause;
use crate::cause::Certainty::{self, Likely, Shown, Unknown};
use crate::diagnosis::Explanation;
use crate::event::{Event, Fact, Id};
use crate::time::{Span, Time};
use squall_core::collections::SharedSort;

/// A rule answers if the lines fit its cause.
type Rule = fn(&Case<'_>) -> Option<Answer>;

/// The rules for the loss of a leader. The first that answers decides; if none does, [`went_silent`] answers.
/// Rules that rest on the leader's own words come before those that rest on its silence.
const RULES: [Rule; 8] = [
    // The leader handed over. This is first, since a shutdown may begin with a transfer.
    ended::handed_over,
    // The leader logged its shutdown, its removal or a fatal error.
    ended::shut_down,
    // The leader's process ended without such a line.
    ended::crashed,
    // The leader logged a long sync. That also makes heartbeats late, so it precedes the next rule.
    stalled::slow_sync,
    // The leader logged a late heartbeat.
    stalled::late_heartbeat,
    // The leader met a higher term, and no stall of its own explains that.
    deposed,
    // The leader stepped down in good time because it heard no quorum.
    quorum::lost,
    // The leader logged nothing, and stepped down later than a running one would.
    stalled::froze,
];

/// A rival's campaigns are sought this many timeouts back. A candidate repeats them several times in that.
const RIVAL_SOUGHT_TIMEOUTS: i64 = 8;

/// Followers that lose the leader together campaign within this many timeouts. An earlier rival was alone.
const RIVAL_ALONE_TIMEOUTS: i64 = 2;

/// Why there was an outage, and since when.
pub(super) struct Answer {
    pub(super) why: Explanation,
    /// The start of the outage, if a line marks it.
    pub(super) start: Option<Time>,
}

/// Explains a period without a leader.
pub(super) fn explain(gap: &Gap<'_>) -> Answer {
    let Some(old) = gap.old else { return quorum::without_old_leader(gap) };
    let case = Case { gap, history: gap.history, leader: old.leader, name: gap.history.name(old.leader) };

    // Every rule goes by the times between lines.
    if !gap.history.has_times() {
        let verdict = Attribution::unknown(format!("{} ceased to lead", case.name));
        return Answer { why: case.explain(verdict, &[gap.stepped_down]), start: None };
    }
    RULES.iter().find_map(|rule| rule(&case)).unwrap_or_else(|| went_silent(&case))
}

/// For how long the old leader stayed away, counted from `from`: until its restart after a crash or a
/// shutdown, or until it stepped down after a pause. `None` for other causes, or if its log lacks that line.
pub(super) fn absence(gap: &Gap<'_>, cause: Cause, from: Time) -> Option<Span> {
    let mut later = gap.history.of(gap.old?.leader, from).take(NEAR);
    let back = match cause {
        Cause::Crash | Cause::Shutdown => later.find(|event| event.fact == Fact::Started)?,
        Cause::Pause => gap.stepped_down?,
        _ => return None,
    };
    (back.time > from).then(|| back.time - from)
}

/// A cause, how certain it is, and the sentence that tells it.
pub(super) struct Attribution {
    cause: Cause,
    certainty: Certainty,
    summary: String,
}

impl Attribution {
    pub(super) const fn shown(cause: Cause, summary: String) -> Self {
        Self { cause, certainty: Shown, summary }
    }

    pub(super) const fn likely(cause: Cause, summary: String) -> Self {
        Self { cause, certainty: Likely, summary }
    }

    /// A cause that is shown if the condition holds, and likely otherwise.
    pub(super) const fn shown_if(is_shown: bool, cause: Cause, summary: String) -> Self {
        if is_shown { Self::shown(cause, summary) } else { Self::likely(cause, summary) }
    }

    pub(super) const fn unknown(summary: String) -> Self {
        Self { cause: Cause::Unknown, certainty: Unknown, summary }
    }

    /// The explanation that blames a member, with these lines as its evidence, in the order of time.
    pub(super) fn blaming<'a>(
        self,
        history: &History,
        member: Option<Id>,
        lines: impl IntoIterator<Item = Option<&'a Event>>,
    ) -> Explanation {
        let mut lines: Vec<&Event> = lines.into_iter().flatten().collect();
        lines.sort_shared_by_key(|event| event.position);
        lines.dedup_by_key(|event| (event.stream, event.line));
        self.citing(history, member, &lines)
    }

    /// The explanation that blames a member, with these lines as its evidence, in the given order.
    pub(super) fn citing(self, history: &History, member: Option<Id>, lines: &[&Event]) -> Explanation {
        let Self { cause, certainty, summary } = self;
        let member = member.map(|member| history.name(member).to_owned());
        let to_decide = advice::to_decide(history, cause, member.as_deref()).filter(|_| certainty != Shown);
        let evidence = lines.iter().map(|line| history.evidence(line)).collect();
        Explanation { cause, certainty, member, summary, lasted: None, to_decide, evidence }
    }
}

/// The loss of a known leader.
struct Case<'a> {
    gap: &'a Gap<'a>,
    history: &'a History,
    leader: Id,
    name: &'a str,
}

impl<'a> Case<'a> {
    /// The earliest time at which the fault can have begun. After an earlier fault, the followers would have
    /// campaigned sooner than they did.
    fn earliest(&self) -> Time {
        let Self { gap, history, .. } = *self;
        (gap.noticed - history.timeout * TIMEOUTS_TO_CAMPAIGN - history.slack()).max(gap.floor)
    }

    /// The time, if the fault can have begun then.
    fn plausible_start(&self, time: Time) -> Option<Time> {
        (time >= self.earliest()).then_some(time)
    }

    /// How long after the first campaign an etcd leader that runs has noticed its loss. It checks for a
    /// quorum once in a timeout, and a fifth is added for delays.
    fn etcd_quorum_check(&self) -> Span {
        self.history.timeout * 12 / 10
    }

    /// Whether the leader's log covers the time at which the outage was noticed.
    fn has_log(&self) -> bool {
        self.history.covers(self.leader, self.gap.noticed)
    }

    /// Whether the leader's lines are mixed with others, so that its silence proves nothing.
    fn is_log_mixed(&self) -> bool {
        self.history.members[self.leader].is_mixed
    }

    /// The leader's complaints in a period that it has not heard a follower.
    fn unheard(&self, from: Time, until: Time) -> impl Iterator<Item = Unheard<'a>> {
        self.history.by(self.leader, from, until).filter_map(|line| match line.fact {
            Fact::Unheard(length) => Some(Unheard { line, length }),
            _ => None,
        })
    }

    /// The explanation that blames the leader. The campaign that noticed the outage joins the evidence.
    fn explain(&self, verdict: Attribution, lines: &[Option<&'a Event>]) -> Explanation {
        let lines = lines.iter().copied().chain([self.gap.timed_out]);
        verdict.blaming(self.history, Some(self.leader), lines)
    }
}

/// A line in which the leader says for how long it has not heard a follower.
#[derive(Clone, Copy)]
struct Unheard<'a> {
    line: &'a Event,
    length: Span,
}

impl Unheard<'_> {
    /// When the leader last heard that follower.
    fn since(self) -> Time {
        self.line.time - self.length
    }
}

/// The rule for a working leader that a member with a higher term deposed.
///
/// For example, n3 is cut off and raises its term with each campaign, while n1 leads n2. When n3 is back, n1
/// sees that term and steps down. The answer blames n3, the *rival*.
fn deposed(case: &Case<'_>) -> Option<Answer> {
    let Case { gap, history, leader, name } = *case;
    let line = gap.deposed?;
    let rival = line.peer?;

    // The fault lies with the rival if it had long been without a leader, while another follower had one.
    let from = (line.time - history.timeout * RIVAL_SOUGHT_TIMEOUTS).max(gap.floor);
    let until = line.time - history.timeout * RIVAL_ALONE_TIMEOUTS - history.slack();
    let refusal = history
        .near(from, until)
        .rfind(|event| event.fact == Fact::Refused && event.is_about(rival) && !event.is_by(leader));
    let campaign = history.near(from, until).rfind(|event| event.fact.is_campaign() && event.is_by(rival));

    // A follower shows that it had a leader by refusing the rival, or by a log without a campaign.
    let is_witness = |member: Id| member != leader && member != rival && history.covers(member, line.time);
    let campaigned_alone = campaign.is_some() && (0..history.members.len()).any(is_witness);

    let summary = format!("{} had not heard {name}, and deposed it with a higher term", history.name(rival));
    let verdict = Attribution::shown_if(refusal.is_some() || campaigned_alone, Cause::Disruption, summary);
    let why = verdict.blaming(history, Some(rival), [Some(line), refusal, campaign]);
    Some(Answer { why, start: Some(line.time) })
}

/// The answer if no rule fits. It names the causes that the logs leave open.
fn went_silent(case: &Case<'_>) -> Answer {
    let Case { gap, history, leader, name } = *case;

    let lacks_election = gap.timed_out.is_none() && gap.noticed == gap.until && gap.new.is_some();
    let survived = gap.stepped_down.is_some_and(|event| event.fact != Fact::Started);
    let summary = if lacks_election {
        format!("{name} was replaced; the logs don't have the election")
    } else if survived && case.has_log() {
        format!("{name} was not heard for a while: its disk, a pause or the network")
    } else if history.members[leader].period.is_some() {
        format!("{name} went silent, and its log has nothing on it: power, disk, a pause or the network")
    } else {
        format!("{name} went silent; without its log, disk, pause and network look alike")
    };

    // The only evidence is that a member missed the leader.
    let missed = history
        .near(gap.noticed - history.slack(), gap.until + history.slack())
        .find(|event| event.is_about(leader) && matches!(event.fact, Fact::Lost | Fact::Unreachable));
    Answer { why: case.explain(Attribution::unknown(summary), &[missed, gap.stepped_down]), start: None }
}
