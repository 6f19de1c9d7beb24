//! The reason for a lag: what made the member fall behind, what kept it behind, and how that ended.
//!
//! An example is "n3 crashed; catching up then took 2.1s". The `Blame` has a share for each fault or setting
//! behind the lag. It `is_overdue` if the member stayed behind for unusually long with nothing in its way.

use super::{Parts, append};
use crate::blame::Blame;
use crate::blame::history::History;
use crate::blame::period::before;
use squall_core::ids::{NodeId, NodeSet};
use squall_core::trace::{Channel, Origin, Setting};
use squall_judges::format::short;
use squall_judges::measure::lags::LagSpan;
use squall_judges::measure::ledger::Grip;

impl History<'_> {
    /// Why a member lagged; none if nothing hindered it, and the software did not wait either.
    pub(crate) fn why_behind(&self, lag: &LagSpan, blame: &Blame) -> Option<String> {
        // The fault that began the lag may be up to an election timeout older than the lag. From `onset` on
        // it is worded as an event ("n3 crashed"), and before that as a state ("n3 was down").
        let onset = before(lag.from, self.max_election_timeout());
        let Parts { triggers, mut during, .. } = self.parts(blame);
        self.drop_repeats(&mut during, &triggers, onset);

        let mut why = match (self.list(&triggers, onset), self.list(&during, lag.from)) {
            (Some(triggers), Some(during)) => {
                format!("{triggers}; {} then stayed behind because {during}", lag.node)
            }
            (Some(hindrances), None) | (None, Some(hindrances)) => hindrances,
            (None, None) => return self.unexplained_wait(blame),
        };

        // Add the first of these that applies. Each comes with the punctuation that joins it to the reason.
        let aftermath = self
            .unexplained_wait(blame)
            .map(|waited| format!("; then {waited}"))
            .or_else(|| self.trouble_with_snapshots(lag, blame))
            .or_else(|| self.trouble_with_catching_up(lag, blame));
        append(&mut why, "", aftermath);

        append(&mut why, "; ", self.clients_that_depend_on(lag.node));
        Some(why)
    }

    /// Says that snapshots failed to bring the member up to date, if so.
    fn trouble_with_snapshots(&self, lag: &LagSpan, blame: &Blame) -> Option<String> {
        let never_ended = lag.to.is_none();
        if let Some(limit) = self.plan.cluster.raft.quirks.max_snapshots_sent
            && never_ended
            && lag.snapshots.max(lag.snapshots_sent) >= u64::from(limit)
        {
            return Some(format!(", and no snapshot is sent beyond max_snapshots_sent: {limit}"));
        }

        let needed_one_in_vain = lag.snapshots == 0 && blame.blames(Setting::Compaction);
        if needed_one_in_vain && lag.snapshots_sent > 1 {
            Some(format!(", and none of {} snapshots got through", lag.snapshots_sent))
        } else if needed_one_in_vain && never_ended {
            Some(", and no snapshot had arrived by the end".into())
        } else {
            None
        }
    }

    /// Says that the member caught up slowly or not at all while nothing was in its way, if so.
    fn trouble_with_catching_up(&self, lag: &LagSpan, blame: &Blame) -> Option<String> {
        let has_ended = lag.to.is_some();
        if has_ended && !blame.is_overdue {
            return None;
        }

        // This continues the clause "lost entries that it had acknowledged".
        if has_lost_entries(lag.node, blame) && !self.plan.cluster.raft.quirks.resend_lost_entries {
            return Some(", which a leader does not send a second time".into());
        }

        let time = short(blame.unhindered);
        if has_ended {
            Some(format!("; it stayed behind for {time} more"))
        } else if blame.is_overdue {
            Some(format!("; {} did not catch up in the remaining {time}", lag.node))
        } else {
            None
        }
    }

    /// Names the first group of clients that asks only this member, if there is one.
    fn clients_that_depend_on(&self, member: NodeId) -> Option<String> {
        let only_member = NodeSet::from_iter([member]);
        let group = self.plan.groups().iter().find(|group| group.nodes == Some(only_member))?;
        Some(format!("this affects the clients {:?}, which ask no other node", group.name.as_str()))
    }
}

/// Whether the blame has evidence that a fault took entries from the log of this member.
fn has_lost_entries(member: NodeId, blame: &Blame) -> bool {
    let mut roots = blame.shares.iter().flat_map(|share| &share.evidence).map(|piece| &piece.root);
    roots.any(|root| {
        // Compaction is noted on the member's log too, but it takes entries from the leader.
        let is_compaction = root.by == Origin::Setting(Setting::Compaction);
        root.channel == Channel::Log(member) && root.grip == Grip::Blocks && !is_compaction
    })
}
