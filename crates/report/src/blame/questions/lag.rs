//! The question for a lag: what made a member fall behind, and what kept it from catching up?
//!
//! A member has only one way to get entries, which is from the leader. So the `Ways` here are one set of the
//! faults and settings that stand in that way. A `Stretch` is a time in which one of them hindered a channel.

use super::{Past, Question};
use crate::blame::evidence::Evidence;
use crate::blame::history::History;
use crate::blame::inquiry::Inquiry;
use crate::blame::period::{Period, before, half};
use crate::blame::stretches::Stretches;
use crate::blame::ways::Ways;
use crate::blame::{Awaited, Blame};
use squall_core::ids::NodeId;
use squall_core::time::{Duration, Time};
use squall_core::trace::{ActionKind, Channel};
use squall_judges::measure::lags::LagSpan;
use squall_judges::measure::ledger::{ALL, Grip, OPEN, Stretch};

/// Number of maximum election timeouts that catching up may take before the report remarks on it.
const USUAL_TIMEOUTS: u64 = 4;

impl History<'_> {
    /// The blame for a lag, in a run that ended at `end`.
    ///
    /// Say that n3 is down for 5 s, and then needs 2 s to catch up. The crash is the trigger of the lag, and
    /// is blamed for those 2 s as well.
    pub(crate) fn blame_lag(&self, lag: &LagSpan, end: Time) -> Blame {
        let inquiry = Inquiry::new(self);
        let member = lag.node;
        let period = Period::new(lag.from, lag.to.unwrap_or(end));

        // What made the member fall behind also answers for the time that it needs to catch up.
        let onset = self.ways_at_onset(&inquiry, lag);
        let triggers = if onset.are_blocked() { vec![onset.clone()] } else { Vec::new() };

        // A slow state machine is not to blame while the member lacks the entries themselves.
        let awaits_state_machine = self.may_await_state_machine(lag, period);
        let may_prolong = |stretch: &Stretch| {
            let is_slow_work = self.ledger.action(stretch.by) == Some(ActionKind::SlowStateMachine);
            may_affect(stretch, member) && (awaits_state_machine || !is_slow_work)
        };

        let question = Question {
            inquiry: &inquiry,
            awaited: Awaited::Entries(member),
            period,
            past: Past::NONE,
            stretches: Stretches::new(self, period, may_prolong),
            triggers,
            earlier: onset,
            turning_point: period.from,
            usual_wait: self.max_election_timeout().saturating_mul(USUAL_TIMEOUTS),
            software_wait: self.wait_for_entries(member, period),
            costly_settings: &|_| inquiry.costly_compaction(lag, period),
            depends_on_leader: false,
        };
        question.answer(|moment| {
            let moment = moment.ignoring_delays_below(self.min_delay_for_lag());
            Ways::one(moment.hindering_catch_up(member, self.last_leader(moment.at)))
        })
    }

    /// The length from which a delay can make a member lag. A lag takes an election timeout, and two such
    /// delays, one each way, add up to that.
    fn min_delay_for_lag(&self) -> Duration {
        half(self.min_election_timeout())
    }

    /// What made the member fall behind: the sources that last kept an entry from it around the beginning of
    /// its lag, as one way. `Ways::NONE` if nothing did.
    fn ways_at_onset(&self, inquiry: &Inquiry<'_>, lag: &LagSpan) -> Ways {
        // A lag begins when others commit an entry. The member may have missed it before, or only just after.
        let onset = Period::new(
            before(lag.from, self.max_election_timeout()),
            lag.from + half(self.min_election_timeout()),
        );
        let stretches = Stretches::new(self, onset, |stretch| may_affect(stretch, lag.node));

        inquiry.last_blocked(onset, &stretches, |moment| {
            let moment = moment.ignoring_delays_below(self.min_delay_for_lag());
            Ways::one(moment.hindering_next_entry(lag.node, self.last_leader(moment.at)))
        })
    }

    /// Whether a lag may have waited for the member's state machine. It has not if the member installed no
    /// snapshot, and was still behind long after the last slow work: then it lacked the entries themselves.
    fn may_await_state_machine(&self, lag: &LagSpan, period: Period) -> bool {
        if lag.snapshots > 0 {
            return true;
        }
        let last_timeout =
            Period::new(before(period.to, self.max_election_timeout()).max(period.from), period.to);
        self.stretches(last_timeout).any(|stretch| stretch.channel == Channel::StateMachine(lag.node))
    }
}

/// Whether a stretch may keep entries from this member. One on a link can do so only if the link is between
/// the member and another node.
fn may_affect(stretch: &Stretch, member: NodeId) -> bool {
    let Channel::Link(from, to) = stretch.channel else { return true };
    match (from.as_node(), to.as_node()) {
        (Some(from), Some(to)) => from == member || to == member,
        _ => false,
    }
}

/// The evidence that a member's log was behind, for the inquiries into the outages meanwhile: one piece for
/// each source that is blamed for the lag.
///
/// Say that a partition left n3 behind and has healed. If a commit then has to wait for n3, this evidence
/// leads back to the partition.
pub(crate) fn lag_as_evidence<'a>(lag: &'a LagSpan, blame: &'a Blame) -> impl Iterator<Item = Evidence> + 'a {
    blame.shares.iter().filter_map(|share| {
        // A member that only fails to apply entries stores them all the same.
        let keeps_log_behind = |piece: &&Evidence| !matches!(piece.stretch.channel, Channel::StateMachine(_));
        let root = share.evidence.iter().find(keeps_log_behind)?.root;

        // The log stays behind until the lag ends, even if the fault is over sooner.
        let stretch = Stretch {
            channel: Channel::Log(lag.node),
            grip: Grip::Drops,
            functions: ALL,
            from: lag.from.max(root.from),
            to: lag.to.unwrap_or(OPEN),
            ..root
        };
        Some(Evidence { stretch, root })
    })
}
