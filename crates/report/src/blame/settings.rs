//! Blames settings that cost time although they drop and hold up nothing: distance, timers and compaction.
//!
//! The simulator reports no hindrance for them, so their evidence is inferred here. From then on each is a
//! *source* like any fault: it can stand in the *ways* to something that is awaited, and so be blamed.

use super::evidence::Evidence;
use super::inquiry::Inquiry;
use super::moment::Moment;
use super::period::{Period, divide, half};
use super::sources::Sources;
use super::ways::Ways;
use squall_core::ids::NodeId;
use squall_core::time::{Duration, Time};
use squall_core::trace::{ActionKind, Channel, Origin, Setting};
use squall_judges::measure::lags::LagSpan;
use squall_judges::{Cause, Election};

/// An outage may be put down to distance if it is no longer than this many round trips.
const MAX_ROUND_TRIPS: u64 = 4;

impl Inquiry<'_> {
    /// Keeps as evidence that a setting hinders this channel from some time on, and returns it as a source.
    pub(super) fn admit_setting(&self, setting: Setting, channel: Channel, from: Time) -> Sources {
        self.admit(Evidence::inferred(Origin::Setting(setting), channel, from))
    }

    /// Blames the range of election timeouts if votes were split because that range is too narrow, such as
    /// 150 to 155 ms where a call takes 10 ms. Returns one way with that setting, or else `Ways::NONE`.
    pub(super) fn narrow_timeout_range(&self, election: &Election) -> Ways {
        if election.why.cause != Cause::SplitVote {
            return Ways::NONE;
        }
        let Some(&candidate) = election.candidates.first() else { return Ways::NONE };

        // If all timers run out within the time of one call, a node campaigns before it hears of its rival.
        let (shortest, longest) = self.history.options(candidate, election.from).election_timeout;
        if longest > shortest.saturating_add(self.history.longest_call()) {
            return Ways::NONE;
        }

        Ways::one(self.admit_setting(Setting::TimeoutRange, Channel::Timer(candidate), election.from))
    }

    /// Blames log compaction if a lagging member needed one snapshot after another, or one that may have
    /// taken half of its lag. Returns one way with that setting, or else `Ways::NONE`.
    pub(super) fn costly_compaction(&self, lag: &LagSpan, period: Period) -> Ways {
        // Not every run records the snapshots that are sent, and the first one may never arrive. But a member
        // needed one if it was outrun: the leader compacted entries that the member lacked.
        let needed_one = self.history.headway.was_outrun(lag.node, period.into());
        let snapshots = lag.snapshots.max(lag.snapshots_sent).max(u64::from(needed_one));

        let is_costly = match snapshots {
            0 => false,
            1 => self.history.snapshot_transfer_time(period.to) >= half(period.length()),
            _ => true,
        };
        if !is_costly {
            return Ways::NONE;
        }

        Ways::one(self.admit_setting(Setting::Compaction, Channel::Log(lag.node), period.from))
    }
}

impl Moment<'_> {
    /// The fault or setting that has given a node so long an election timeout that it has yet to campaign in
    /// this outage, although the cluster's timeout is over.
    ///
    /// Say that the cluster's timeout is at most 300 ms, and that of n2 at most 5 s. The timeout of n2 counts
    /// from 300 ms into the outage until n2 campaigns, or until the 5 s are over.
    pub(super) fn delaying_candidacy(&self, node: NodeId, outage: Period) -> Sources {
        let history = self.history;
        if !history.timers_vary {
            return Sources::NONE;
        }

        // With the cluster's timeout the node would have campaigned by now, but it has not.
        let usual = history.max_election_timeout();
        let is_due = self.at >= outage.from + usual;
        if !is_due || history.first_candidacy(node, Period::new(outage.from, self.at)).is_some() {
            return Sources::NONE;
        }

        // Its own timeout explains that only if it is longer, and may still be running.
        let timeout @ (_, longest) = history.options(node, self.at).election_timeout;
        if longest <= usual || self.at > outage.from + longest {
            return Sources::NONE;
        }

        // Either the node has had this timeout from the start, or the last `Configure` fault has set it.
        if timeout == history.plan.machine(node).raft.election_timeout {
            return self.inquiry.admit_setting(Setting::ElectionTimeout, Channel::Timer(node), outage.from);
        }
        let configured = history.stretches(Period::instant(self.at)).rfind(|stretch| {
            stretch.channel == Channel::Timer(node)
                && history.ledger.action(stretch.by) == Some(ActionKind::Configure)
        });
        configured.map_or(Sources::NONE, |stretch| self.inquiry.admit_stretch(stretch))
    }

    /// The fault or setting that has given a voter so long an election timeout that it still refuses all
    /// candidates in this outage.
    ///
    /// With pre-vote or stickiness a voter stays loyal to its last leader until its own shortest timeout is
    /// over.
    pub(super) fn prolonging_loyalty(&self, voter: NodeId, outage: Period) -> Sources {
        let history = self.history;
        if !history.timers_vary {
            return Sources::NONE;
        }

        let options = history.options(voter, self.at);
        let (shortest_timeout, _) = options.election_timeout;
        let has_leader = history.roles(voter, self.at).last().is_some_and(|turn| turn.is_led);
        let protects_leader = options.pre_vote || options.sticky;
        let is_loyal = has_leader && protects_leader && self.at < outage.from + shortest_timeout;

        if is_loyal { self.delaying_candidacy(voter, outage) } else { Sources::NONE }
    }

    /// The ways in which this leader could have committed faster: over shorter links, or with nearer voters
    /// that faults keep from it. No way if the outage is too long for distance to explain it.
    ///
    /// Say that n1 leads, with round trips of 2 ms to n2 and 140 ms to n3, and that n2 has crashed. For an
    /// outage of up to 560 ms, the ways are `{crash}` and `{distance}`.
    pub(super) fn ways_to_commit_faster(&self, leader: NodeId, outage_length: Duration) -> Ways {
        let members = self.history.members(self.at);
        let round_trip = |voter| {
            if voter == leader { Duration::ZERO } else { self.history.round_trip(leader, voter).longest }
        };
        let hindering = |voter| {
            if voter == leader { Sources::NONE } else { self.hindering_acknowledgement(leader, voter) }
        };

        // A commit takes the shortest round trip within which a quorum of the unhindered members answers.
        let answering: Vec<NodeId> =
            members.all().iter().filter(|voter| hindering(*voter).is_empty()).collect();
        let reaches_quorum = |time: &Duration| {
            let in_time = answering.iter().copied().filter(|voter| round_trip(*voter) <= *time);
            members.is_quorum(in_time.collect())
        };
        let round_trips = answering.iter().map(|voter| round_trip(*voter));
        let commit_time = round_trips.filter(reaches_quorum).min().unwrap_or_default();
        if commit_time.saturating_mul(MAX_ROUND_TRIPS) < outage_length {
            return Ways::NONE;
        }

        // The evidence is the link to the farthest voter of that quorum.
        let farthest = answering.iter().copied().find(|voter| round_trip(*voter) == commit_time);
        let link = Channel::Link(leader.into(), farthest.unwrap_or(leader).into());
        let distance = self.inquiry.admit_setting(Setting::Distance, link, self.at);

        // A voter that is nearly as far away would not have helped: it has to save a third of the time.
        let near_enough = divide(commit_time.saturating_mul(2), 3);
        Ways::to_quorum(members, |voter| {
            let is_near = round_trip(voter) <= near_enough;
            Some(if is_near { hindering(voter) } else { hindering(voter) | distance })
        })
    }
}
