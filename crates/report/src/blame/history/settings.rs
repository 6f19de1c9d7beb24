//! Looks up the settings of a run, and how much time they allow for timers, calls and snapshots.

use super::History;
use crate::blame::period::FOREVER;
use squall_core::ids::{ClientId, NodeId, NodeSet};
use squall_core::plan::{Action, Link};
use squall_core::replica::{Options, ReadBy};
use squall_core::time::{Duration, Time};
use squall_judges::SnapshotTransfer;
use squall_judges::measure::fault_sources;
use squall_judges::measure::options_in_force::options_at;
use squall_judges::measure::snapshot_transfer::longest_call;

/// The time that a message and its answer take between two nodes.
pub(crate) struct RoundTrip {
    pub(crate) shortest: Duration,
    pub(crate) longest: Duration,
}

impl History<'_> {
    /// The shortest election timeout of the cluster. Single nodes may have their own.
    pub(crate) const fn min_election_timeout(&self) -> Duration {
        self.plan.cluster.raft.election_timeout.0
    }

    /// The longest election timeout of the cluster. Single nodes may have their own.
    pub(crate) const fn max_election_timeout(&self) -> Duration {
        self.plan.cluster.raft.election_timeout.1
    }

    /// The options of Raft that a node has at this time.
    pub(crate) fn options(&self, node: NodeId, at: Time) -> Options {
        options_at(self.plan, self.faults.iter().copied(), node, at)
    }

    /// The settings of each node at the start, and those that faults have made by this time.
    fn all_settings(&self, by: Time) -> Vec<Options> {
        let mut settings: Vec<_> = self.plan.machines().map(|machine| machine.raft).collect();

        for fault in self.faults.iter().filter(|fault| fault.from_ns <= Some(by.nanos())) {
            if let Some(Action::Configure { raft, .. }) = fault_sources::action(self.plan, fault.source) {
                settings.push(self.plan.tuned(raft));
            }
        }
        settings
    }

    /// The longest time that any timer of a node could have taken by this time.
    pub(crate) fn longest_timer(&self, by: Time) -> Duration {
        let mut longest = Duration::ZERO;
        for options in self.all_settings(by) {
            let (_, election) = options.election_timeout;
            let (_, candidacy) = options.quirks.candidate_timeout.unwrap_or_default();
            longest = longest.max(election).max(candidacy).max(options.heartbeat);
        }
        longest
    }

    /// The longest time that a node waits before it calls a peer again; zero if it does not wait.
    pub(crate) fn longest_reconnect_backoff(&self) -> Duration {
        self.plan.cluster.rpc.reconnect_backoff.map_or(Duration::ZERO, |(_, longest)| longest)
    }

    pub(crate) fn client_count(&self) -> u32 {
        self.plan.clients.as_ref().map_or(0, |clients| clients.count)
    }

    /// The time after which a client gives an operation up; zero without clients.
    pub(crate) fn client_timeout(&self) -> Duration {
        self.plan.clients.as_ref().map_or(Duration::ZERO, |clients| clients.timeout)
    }

    /// The longest time that a client waits before it tries again; zero without clients.
    pub(crate) fn longest_client_backoff(&self) -> Duration {
        self.plan.clients.as_ref().map_or(Duration::ZERO, |clients| clients.backoff.cap)
    }

    /// For how long clients may stay away after the cluster has recovered: they wait for an answer, and then
    /// back off.
    pub(crate) fn client_return_time(&self) -> Duration {
        let wait_for_answer = self.client_timeout().max(self.min_election_timeout());
        wait_for_answer.saturating_add(self.longest_client_backoff())
    }

    /// Whether clients send reads to followers, which answer them only once they have caught up.
    pub(crate) fn reads_wait_at_followers(&self) -> bool {
        let reads = self.plan.cluster.raft.reads;
        let of_groups = self.plan.groups().iter().filter_map(|group| group.mix);
        let mut mixes = self.plan.clients.iter().map(|clients| clients.mix).chain(of_groups);
        reads.at_followers
            && matches!(reads.by, ReadBy::Index | ReadBy::Lease)
            && mixes.any(|mix| mix.get > 0)
    }

    /// The only nodes that a client asks; none if it may ask any.
    pub(crate) fn endpoints(&self, client: ClientId) -> Option<NodeSet> {
        // The groups take the clients in order: groups of 2 and 3 have the clients 1 to 2 and 3 to 5.
        let mut last_of_group = 0;
        for group in self.plan.groups() {
            last_of_group += group.count;
            if client.0 <= last_of_group {
                return group.nodes;
            }
        }
        None
    }

    /// The settings of the link from one node to another. If the scenario has several, the last counts.
    pub(crate) fn link(&self, from: NodeId, to: NodeId) -> &Link {
        let network = &self.plan.network;
        let own = network.links.iter().rfind(|(sender, receiver, _)| *sender == from && *receiver == to);
        own.map_or(&network.default, |(_, _, link)| link)
    }

    /// The time that a message and its answer spend on the links between two nodes.
    pub(crate) fn round_trip(&self, one: NodeId, other: NodeId) -> RoundTrip {
        let there = self.link(one, other).latency;
        let back = self.link(other, one).latency;
        RoundTrip {
            shortest: there.min().saturating_add(back.min()),
            longest: there.max().saturating_add(back.max()),
        }
    }

    /// The longest time that a call between any two nodes takes, with a flush at each end.
    pub(crate) fn longest_call(&self) -> Duration {
        longest_call(self.plan)
    }

    /// For how long a member may have to wait for a snapshot, under the settings up to this time.
    pub(crate) fn longest_wait_for_snapshot(&self, by: Time) -> Duration {
        let transfer = self.snapshot_transfer_time(by);

        // Some settings let a leader stop sending snapshots, or abort each before it has arrived.
        let may_give_up = |Options { quirks, .. }: &Options| {
            let aborts_transfers = quirks.snapshot_timeout.is_some_and(|limit| limit <= transfer);
            quirks.max_snapshots_sent.is_some() || aborts_transfers
        };
        if self.plan.takes_snapshots() && self.all_settings(by).iter().any(may_give_up) {
            return FOREVER;
        }

        // One transfer may fail, and is then repeated.
        transfer.saturating_mul(2)
    }

    /// About the longest time that a snapshot takes to send, under the settings up to this time; zero if the
    /// nodes take no snapshots.
    pub(crate) fn snapshot_transfer_time(&self, by: Time) -> Duration {
        if !self.plan.takes_snapshots() {
            return Duration::ZERO;
        }
        let time = |options: &Options| SnapshotTransfer::new(self.plan, options).time;
        self.all_settings(by).iter().map(time).max().unwrap_or_default()
    }
}
