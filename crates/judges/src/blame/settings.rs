//! Settings that cost time although they drop and hold up nothing, so that the simulator reports no
//! hindrance: distance, witnesses, priorities, timers and compaction. Each gets a stretch here, and is blamed
//! like a fault.

use super::history::{History, Period, part};
use super::inquiry::{Inquiry, Moment};
use super::ways::{Sources, Ways};
use crate::measure::elections::Election;
use crate::measure::fault_sources;
use crate::measure::lags::Lag;
use crate::measure::ledger::{ALL, Grip, OPEN, Stretch};
use crate::measure::obstacles::Cause;
use crate::measure::options_in_force::options_at;
use squall_core::ids::NodeId;
use squall_core::plan::{Action, Link};
use squall_core::replica::{Options, Quirks};
use squall_core::time::{Duration, Time};
use squall_core::trace::{ActionKind, Channel, Origin, Setting};

/// An outage may be put down to distance if it is no longer than this many round trips.
const ROUND_TRIPS: u64 = 4;

/// About the number of bytes that a key or a session takes in a snapshot, besides its value.
const BYTES_PER_ITEM: u64 = 64;

impl History<'_> {
    /// The settings of a node at this time.
    pub(super) fn options(&self, node: NodeId, at: Time) -> (Options, Quirks) {
        options_at(self.plan, self.faults.iter().copied(), node, at)
    }

    /// The settings of each node at the start, and those that faults have made by this time.
    fn all_options(&self, by: Time) -> Vec<(Options, Quirks)> {
        let mut all: Vec<_> = self.plan.machines().map(|it| (it.raft, self.plan.extras.raft)).collect();
        for fault in self.faults.iter().filter(|it| it.from_ns <= Some(by.nanos())) {
            if let Some(Action::Configure { raft, .. }) = fault_sources::action(self.plan, fault.source) {
                all.push(self.plan.tuned(raft));
            }
        }
        all
    }

    /// The longest time that any timer of a node could have taken by this time.
    pub(super) fn longest_timer(&self, by: Time) -> Duration {
        let longest = |(options, quirks): (Options, Quirks)| {
            let retry = quirks.candidate_timeout.map(|(_, most)| most).unwrap_or_default();
            options.election_timeout.1.max(options.heartbeat).max(retry)
        };
        self.all_options(by).into_iter().map(longest).max().unwrap_or_default()
    }

    /// The settings of the link between two nodes.
    pub(super) fn link(&self, from: NodeId, to: NodeId) -> &Link {
        let network = &self.plan.network;
        network.links.iter().rfind(|it| (it.0, it.1) == (from, to)).map_or(&network.default, |it| &it.2)
    }

    fn links(&self) -> impl Iterator<Item = &Link> {
        self.plan.network.links.iter().map(|it| &it.2).chain([&self.plan.network.default])
    }

    /// The shortest and the longest time that a message and its answer take between two nodes.
    pub(super) fn round_trip(&self, one: NodeId, other: NodeId) -> (Duration, Duration) {
        let (there, back) = (self.link(one, other).latency, self.link(other, one).latency);
        (there.min().saturating_add(back.min()), there.max().saturating_add(back.max()))
    }

    /// The longest time that a call between any two nodes takes, with a flush at each end.
    pub(super) fn longest_round_trip(&self) -> Duration {
        let latency = self.links().map(|link| link.latency.max()).max().unwrap_or_default();
        let flush = self.plan.machines().map(|machine| machine.flush.max()).max().unwrap_or_default();
        latency.saturating_add(flush).saturating_mul(2)
    }

    /// For how long a member may wait for a snapshot: one transfer may fail, and is then repeated. There is
    /// no limit if the settings let a leader give snapshots up.
    pub(super) fn time_to_restore(&self, by: Time) -> Duration {
        let transfer = self.snapshot_time(by);
        let gives_up = |(_, quirks): &(Options, Quirks)| {
            quirks.max_snapshots_sent.is_some()
                || quirks.snapshot_timeout.is_some_and(|limit| limit <= transfer)
        };
        let is_endless = self.plan.takes_snapshots() && self.all_options(by).iter().any(gives_up);
        if is_endless { Duration::from_nanos(u64::MAX) } else { transfer.saturating_mul(2) }
    }

    /// About the longest time that a snapshot takes to send, one chunk after the other; zero if there are
    /// none.
    fn snapshot_time(&self, by: Time) -> Duration {
        if !self.plan.takes_snapshots() {
            return Duration::ZERO;
        }
        let state = self.plan.clients.as_ref().map_or(0, |clients| {
            let item = u64::from(clients.value_bytes) + BYTES_PER_ITEM;
            (u64::from(clients.keys) + u64::from(clients.count)) * item
        });
        let bytes = self.plan.extras.raft.snapshot_bytes.unwrap_or(state);

        let bandwidth = self.links().filter_map(|link| link.bandwidth).min();
        let on_link = bandwidth
            .map(|each_second| part(Duration::from_secs(1).saturating_mul(bytes), each_second.get()));
        let round_trip = self.longest_round_trip();
        let besides = |(options, quirks): (Options, Quirks)| {
            let chunks = bytes.div_ceil(options.snapshot_chunk.get().into());
            round_trip.saturating_mul(chunks).saturating_add(quirks.snapshot_transfer.unwrap_or_default())
        };
        let besides = self.all_options(by).into_iter().map(besides).max().unwrap_or_default();
        besides.saturating_add(on_link.unwrap_or_default())
    }
}

impl Inquiry<'_> {
    /// The source for a setting that concerns this channel from some time on.
    pub(super) fn setting(&self, setting: Setting, channel: Channel, from: Time) -> Sources {
        self.admit_own(&Stretch {
            channel,
            by: Origin::Setting(setting),
            grip: Grip::Blocks,
            functions: ALL,
            from,
            to: OPEN,
            longest: Duration::ZERO,
            record: None,
        })
    }

    /// The election timeouts, if votes were split because they are too alike: candidates then begin before
    /// each other's requests arrive.
    pub(super) fn close_timers(&self, span: &Election) -> Ways {
        let Some(candidate) = span.candidates.first().filter(|_| span.why.cause == Cause::SplitVote) else {
            return Ways::NONE;
        };
        let (least, most) = self.history.options(*candidate, span.from).0.election_timeout;
        if most > least.saturating_add(self.history.longest_round_trip()) {
            return Ways::NONE;
        }
        Ways::one(self.setting(Setting::TimeoutRange, Channel::Timer(*candidate), span.from))
    }

    /// Compaction, if a member needed one snapshot after another, or one that took a good part of its lag.
    pub(super) fn compaction(&self, lag: &Lag, (from, to): Period) -> Ways {
        let is_slow = || self.history.snapshot_time(to) >= part(to.since(from), 2);
        // Not every run records the snapshots that are sent, and the first one may never arrive.
        let needed = u64::from(self.history.headway.was_outrun(lag.node, (from, to)));
        let snapshots = lag.snapshots.max(lag.snapshots_sent).max(needed);
        if snapshots > 1 || snapshots == 1 && is_slow() {
            Ways::one(self.setting(Setting::Compaction, Channel::Log(lag.node), from))
        } else {
            Ways::NONE
        }
    }
}

impl Moment<'_> {
    /// The fault or setting that has given a node so long an election timeout that it has yet to campaign in
    /// this outage, although the cluster's timeout is over.
    pub(super) fn long_timer(&self, node: NodeId, outage: Period) -> Sources {
        let history = self.inquiry.history;
        let usual = history.timeouts().1;
        if !history.timers_vary
            || self.at < outage.0 + usual
            || history.first_candidacy(node, (outage.0, self.at)).is_some()
        {
            return 0;
        }
        let timeout = history.options(node, self.at).0.election_timeout;
        if timeout.1 <= usual || self.at > outage.0 + timeout.1 {
            return 0;
        }

        if timeout == history.plan.machine(node).raft.election_timeout {
            return self.inquiry.setting(Setting::ElectionTimeout, Channel::Timer(node), outage.0);
        }
        let is_new_timer = |it: &Stretch| {
            it.channel == Channel::Timer(node) && history.ledger.action(it.by) == Some(ActionKind::Configure)
        };
        history
            .during((self.at, self.at))
            .rfind(|it| is_new_timer(it))
            .map_or(0, |it| self.inquiry.admit_own(it))
    }

    /// The same for a voter that refuses all candidates for that long. With pre-vote or stickiness it relies
    /// on its last leader until its own shortest timeout is over.
    pub(super) fn long_loyalty(&self, voter: NodeId, outage: Period) -> Sources {
        let history = self.inquiry.history;
        if !history.timers_vary {
            return 0;
        }

        let (options, _) = history.options(voter, self.at);
        let has_leader = history.turns(voter, self.at).last().is_some_and(|turn| turn.is_led);
        let is_loyal = has_leader && (options.pre_vote || options.sticky);
        if is_loyal && self.at < outage.0 + options.election_timeout.0 {
            self.long_timer(voter, outage)
        } else {
            0
        }
    }

    /// The ways in which this leader could have committed faster, if an outage of this length is only a few
    /// round trips to its nearest quorum: over shorter links, or with nearer voters that faults keep from it.
    pub(super) fn distance(&self, leader: NodeId, length: Duration) -> Ways {
        let history = self.inquiry.history;
        let members = history.members(self.at);
        let trip = |voter| if voter == leader { Duration::ZERO } else { history.round_trip(leader, voter).1 };
        let hindrance = |voter| if voter == leader { 0 } else { self.acknowledgement(leader, voter) };

        let answering: Vec<NodeId> = members.all().iter().filter(|voter| hindrance(*voter) == 0).collect();
        let is_enough = |time: &Duration| {
            members.is_quorum(answering.iter().copied().filter(|it| trip(*it) <= *time).collect())
        };
        let needed = answering.iter().map(|voter| trip(*voter)).filter(is_enough).min().unwrap_or_default();
        if needed.saturating_mul(ROUND_TRIPS) < length {
            return Ways::NONE;
        }

        // A voter that is nearly as far away would not have helped.
        let is_near = |voter| trip(voter) <= part(needed.saturating_mul(2), 3);
        let farthest = answering.iter().find(|voter| trip(**voter) == needed).copied().unwrap_or(leader);
        let far =
            self.inquiry.setting(Setting::Distance, Channel::Link(leader.into(), farthest.into()), self.at);
        Ways::to_quorum(members, |voter| Some(hindrance(voter) | if is_near(voter) { 0 } else { far }))
    }
}
