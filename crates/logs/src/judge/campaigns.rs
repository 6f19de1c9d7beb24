//! Members that campaigned while the others had a leader, and why they did not hear it.
//!
//! A *row* is a series of campaigns by one member. A *refusal* is a line in which another member denies it a
//! vote because that member still has a leader. So a refusal proves that the request arrived.

use super::causes::Attribution;
use super::history::History;
use super::office::Office;
use super::outages::TIMEOUTS_TO_CAMPAIGN;
use super::reigns::Reign;
use crate::cause::Cause;
use crate::diagnosis::{Campaigns, Explanation};
use crate::event::{Event, Fact, Id};
use crate::time::{Span, Time};
use squall_core::collections::SharedSort;

/// Maximum number of rows of campaigns of a member; the latest are judged.
const MOST_ROWS: usize = 2_000;

/// The rows of campaigns outside all periods without a leader, in order.
///
/// If n3 campaigns five times in succession while n1 goes on leading n2, that is one row with a count of 5.
pub(super) fn in_vain(history: &History, office: &Office<'_>) -> Vec<Campaigns> {
    let reigns = office.reigns;
    let is_in_outage = |time: Time| office.lacks_leader(time - history.slack(), time);

    let mut all = Vec::new();
    for member in 0..history.members.len() {
        let is_in_vain = |event: &&Event| event.fact.is_campaign() && !is_in_outage(event.time);
        let campaigns: Vec<&Event> = history.of(member, Time::FIRST).filter(is_in_vain).collect();

        // After a longer break the member must have heard a leader, so a new row begins.
        let rows = campaigns.chunk_by(|one, next| next.time - one.time <= longest_wait(history));
        for campaigns in rows.rev().take(MOST_ROWS) {
            let row = Row::new(history, reigns, member, campaigns);
            let why = row.explain();
            all.push(Campaigns { from: row.first.time, length: row.length(), count: campaigns.len(), why });
        }
    }

    all.sort_shared_by_key(|campaigns| campaigns.from);
    all
}

/// Whether a member still campaigns when the logs end.
pub(super) fn goes_on(history: &History, row: &Campaigns) -> bool {
    let last = row.from + row.length;
    let is_next_overdue = history.end() - last > longest_wait(history);
    if row.count <= 1 || is_next_overdue {
        return false;
    }

    // The next campaign is still to come, unless the member has found a leader.
    let Some(member) = history.member(row.why.member.as_deref()) else { return true };
    let has_settled = history.by(member, last, Time::LAST).any(|event| {
        let became_follower = event.fact == Fact::Follower(None) && event.time > last;
        became_follower || event.fact.is_cooperation()
    });
    !has_settled
}

/// The longest time that a member without a leader waits before it campaigns.
pub(super) fn longest_wait(history: &History) -> Span {
    history.timeout * TIMEOUTS_TO_CAMPAIGN + history.slack()
}

/// Campaigns of one member that follow each other without a break.
struct Row<'a> {
    history: &'a History,
    member: Id,
    /// The leader that the others had, if it is known.
    leader: Option<Id>,
    first: &'a Event,
    last: &'a Event,
}

/// The refusals of a row's campaigns, by the leader or by the followers.
#[derive(Clone, Copy)]
struct Refusals<'a> {
    first: &'a Event,
    /// Whether they show that the candidate's requests arrived all along.
    is_link_working: bool,
}

impl<'a> Row<'a> {
    /// The row of these campaigns, of which there is at least one.
    fn new(history: &'a History, reigns: &[Reign], member: Id, campaigns: &[&'a Event]) -> Self {
        let first = campaigns[0];
        let last = campaigns[campaigns.len() - 1];

        // A leader may be named only in the answers to the last campaign, up to a timeout after it.
        let begun = reigns.partition_point(|reign| reign.from <= last.time + history.timeout);
        let leader = reigns[..begun].last().map(|reign| reign.leader).filter(|leader| *leader != member);
        Self { history, member, leader, first, last }
    }

    /// Why the member did not hear the leader.
    ///
    /// Say n1 leads and n3 campaigns. If n1 or n2 keeps refusing n3, the link between n1 and n3 is to blame.
    /// If n3 goes on campaigning and n2's log has no refusal, n3 was cut off from everybody.
    fn explain(&self) -> Explanation {
        let by_leader = self.refusals(|writer| writer == self.leader);
        let by_followers = self.refusals(|writer| writer != self.leader);
        let name = self.history.name(self.member);
        let leader = self.name_of_leader();

        // If the leader hears the member, their link fails in one direction only.
        if let Some(Refusals { first, is_link_working: true }) = by_leader {
            let summary = format!("{name} did not hear {leader}, although {leader} heard it");
            return self.blame(Attribution::likely(Cause::Link, summary), &[Some(first), self.unreachable()]);
        }

        // If only followers hear it, the link to the leader fails. That is shown if the leader's log lacks
        // the requests, unless the member had just started and was not connected yet.
        if let Some(Refusals { first, is_link_working: true }) = by_followers {
            let is_shown = self.has_log_of_leader() && self.just_before(Fact::Started).is_none();
            let summary = format!("{name} did not hear {leader}, but reached a member that did");
            let verdict = Attribution::shown_if(is_shown, Cause::Link, summary);
            return self.blame(verdict, &[Some(first), self.unreachable()]);
        }

        if let Some(why) = self.briefly_absent().or_else(|| self.reached_nobody()) {
            return why;
        }

        let refusal = by_followers.or(by_leader).map(|refusals| refusals.first);
        let summary = format!("{name} did not hear {leader}: a pause of its own, or the network");
        self.blame(Attribution::unknown(summary), &[refusal, self.unreachable()])
    }

    /// The explanation of a single campaign after a start or a slow sync.
    fn briefly_absent(&self) -> Option<Explanation> {
        if self.is_lasting() {
            return None;
        }
        let name = self.history.name(self.member);

        if let Some(started) = self.just_before(Fact::Started) {
            let summary = format!("{name} had just started, and not heard {} yet", self.name_of_leader());
            return Some(self.blame(Attribution::likely(Cause::Start, summary), &[Some(started)]));
        }

        let (sync, took) = self.history.slow_sync(self.member, self.first.time)?;
        let summary = format!("{name} had stalled for {took} in a sync");
        Some(self.blame(Attribution::likely(Cause::Disk, summary), &[Some(sync)]))
    }

    /// The explanation if the member ran, and the logs of others lack its requests.
    fn reached_nobody(&self) -> Option<Explanation> {
        // A member that was only paused campaigns once. It surely ran if it campaigned repeatedly, or had
        // just stepped down as leader for lack of a quorum.
        let gave_up = self.just_before(Fact::NoQuorum).is_some();
        let ran = self.is_lasting() || gave_up;

        let mut followers = (0..self.history.members.len()).filter(|other| Some(*other) != self.leader);
        let has_log_of_follower = followers.any(|follower| self.is_witness(follower));
        let has_witness = has_log_of_follower || self.has_log_of_leader();
        if !ran || !has_witness {
            return None;
        }

        // The leader's log alone speaks for one link only.
        let name = self.history.name(self.member);
        let verdict = if gave_up || has_log_of_follower {
            let summary = format!("{name} was cut off: it reached nobody, while the others had a leader");
            Attribution::likely(Cause::Isolation, summary)
        } else {
            let summary = format!("{name} and {} did not hear each other", self.name_of_leader());
            Attribution::likely(Cause::Link, summary)
        };
        Some(self.blame(verdict, &[self.unreachable()]))
    }

    /// The refusals in the logs of the members that `is_writer` accepts.
    fn refusals(&self, is_writer: impl Fn(Option<Id>) -> bool) -> Option<Refusals<'a>> {
        let history = self.history;
        let is_refusal = |event: &&Event| {
            event.fact == Fact::Refused && event.is_about(self.member) && is_writer(event.own)
        };
        let first = self.during().find(is_refusal)?;
        let last = self.during().rfind(is_refusal)?;

        // Requests that a cut held back arrive late and all at once. Over a working link the first is prompt,
        // and they are as far apart as campaigns are, which is about a timeout or more.
        let nearly_a_timeout = history.timeout * 9 / 10;
        let is_spread = last.time - first.time > nearly_a_timeout + history.slack();
        let is_prompt = first.time < self.first.time + history.timeout + history.slack();
        Some(Refusals { first, is_link_working: is_spread && is_prompt })
    }

    /// The events of all members during the row, and for as long afterwards as an answer may take.
    fn during(&self) -> impl DoubleEndedIterator<Item = &'a Event> {
        let history = self.history;
        let longest_answer = history.timeout / 2;
        history.near(self.first.time - history.slack(), self.last.time + longest_answer + history.slack())
    }

    /// The first line during the row about a connection from or to the member that timed out.
    fn unreachable(&self) -> Option<&'a Event> {
        let concerns_member = |event: &Event| event.is_by(self.member) || event.is_about(self.member);
        self.during().find(|event| event.fact == Fact::Unreachable && concerns_member(event))
    }

    /// The member's line with this fact, if it is recent enough to have led to the first campaign.
    fn just_before(&self, fact: Fact) -> Option<&'a Event> {
        let since = self.first.time - longest_wait(self.history);
        self.history.by(self.member, since, self.first.time).find(|event| event.fact == fact)
    }

    fn length(&self) -> Span {
        self.last.time - self.first.time
    }

    /// Whether the member's timer ran out more than once. A pre-vote and its vote are much closer together.
    fn is_lasting(&self) -> bool {
        self.length() > self.history.timeout / 2
    }

    /// Whether this is another member whose log covers the end of the row.
    fn is_witness(&self, other: Id) -> bool {
        other != self.member && self.history.covers(other, self.last.time)
    }

    fn has_log_of_leader(&self) -> bool {
        self.leader.is_some_and(|leader| self.is_witness(leader))
    }

    fn name_of_leader(&self) -> &str {
        self.leader.map_or("the leader", |leader| self.history.name(leader))
    }

    /// The explanation that blames the member. Its first and last campaign join the evidence.
    fn blame(&self, verdict: Attribution, lines: &[Option<&'a Event>]) -> Explanation {
        let lines = lines.iter().copied().chain([Some(self.first), Some(self.last)]);
        verdict.blaming(self.history, Some(self.member), lines)
    }
}
