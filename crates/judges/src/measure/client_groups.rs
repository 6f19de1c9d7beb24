//! The service that each group of clients got. A group can be cut off while the cluster serves the others,
//! and that is no outage.
//!
//! A single client counts as **cut off** if it went without service for more than twice as long as its group,
//! and for more than two maximum election timeouts. A client that failed once or twice and then stopped
//! asking for a while is not cut off.

use super::downtime::{Wait, Window};
use super::statistics::{Samples, Summary};
use squall_core::collections::SharedSort;
use squall_core::ids::{Address, ClientId};
use squall_core::plan::Plan;
use squall_core::time::{Duration, Time};
use std::cmp::Reverse;

/// A client with this many failures in a row is not served, however seldom it asks.
const FAILURES: u64 = 3;

/// The service that some of the clients got in a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct GroupService {
    /// The name of the group; none for clients in no group.
    pub name: Option<&'static str>,
    /// The one client that these figures are about, if it was cut off while its group was served.
    pub client: Option<ClientId>,
    /// Number of clients.
    pub clients: u32,
    /// Operations that they began.
    pub invoked: u64,
    /// Operations that were done.
    pub done: u64,
    /// The longest time without service, as `Downtime` measures it; none if they never asked.
    pub longest: Option<Window>,
    /// The latency of operations that were done; none if there were none, and for a single client.
    pub latency: Option<Summary>,
}

impl GroupService {
    /// The length of the longest time without service.
    pub fn downtime(&self) -> Duration {
        self.longest.map_or(Duration::ZERO, |window| window.length())
    }
}

/// Tracks the operations of each group and of each client.
#[derive(Clone, Debug)]
pub(crate) struct Groups {
    /// The named groups, then the other clients. Empty if the plan names no group.
    groups: Vec<Group>,
    clients: Vec<Client>,
    /// The time after which a client gives an operation up.
    timeout: Duration,
    /// The maximum election timeout.
    patience: Duration,
}

#[derive(Clone, Debug, Default)]
struct Group {
    name: Option<&'static str>,
    clients: u32,
    tally: Tally,
    latencies: Samples,
}

#[derive(Clone, Copy, Debug, Default)]
struct Client {
    /// The place of its group.
    group: usize,
    tally: Tally,
}

#[derive(Clone, Copy, Debug, Default)]
struct Tally {
    invoked: u64,
    done: u64,
    wait: Wait,
    /// Number of operations that have failed since the last success.
    failures: u64,
    /// The longest wait that has ended, and the number of operations that failed in it.
    longest: Option<(Window, u64)>,
}

impl Tally {
    fn invoked(&mut self, now: Time) {
        self.invoked += 1;
        self.wait.ask(now);
    }

    fn returned(&mut self, now: Time, is_done: bool) {
        if is_done {
            self.longest = self.longest_until(now);
            self.wait.serve();
            (self.done, self.failures) = (self.done + 1, 0);
        } else {
            self.failures += 1;
        }
    }

    /// The longest wait if the current one ends now; the latest of several.
    fn longest_until(&self, now: Time) -> Option<(Window, u64)> {
        let is_longest =
            |it: &Window| self.longest.is_none_or(|(longest, _)| it.length() >= longest.length());
        self.wait.until(now).filter(is_longest).map(|window| (window, self.failures)).or(self.longest)
    }

    /// The figures of one client in no group.
    fn service(&self, end: Time) -> GroupService {
        let Self { invoked, done, .. } = *self;
        let longest = self.longest_until(end).map(|(window, _)| window);
        GroupService { name: None, client: None, clients: 1, invoked, done, longest, latency: None }
    }
}

impl Groups {
    pub(crate) fn new(plan: &Plan) -> Self {
        let (count, timeout) = plan.clients.as_ref().map_or((0, Duration::ZERO), |it| (it.count, it.timeout));
        let group = |name, clients| Group { name, clients, ..Group::default() };
        let mut groups: Vec<Group> =
            plan.extras.groups.iter().map(|it| group(Some(it.name.as_str()), it.count)).collect();
        let others = count.saturating_sub(groups.iter().map(|group| group.clients).sum());
        if !groups.is_empty() && others > 0 {
            groups.push(group(None, others));
        }
        let places = groups.iter().enumerate().flat_map(|(place, it)| (0..it.clients).map(move |_| place));
        let places = places.chain(std::iter::repeat(0)).take(count as usize);
        let clients = places.map(|group| Client { group, ..Client::default() }).collect();
        Self { groups, clients, timeout, patience: plan.cluster.raft.election_timeout.1 }
    }

    /// A client begins an operation.
    pub(crate) fn invoked(&mut self, now: Time, client: Address) {
        let Some(client) = client.as_client().and_then(|it| self.clients.get_mut(it.slot())) else { return };
        client.tally.invoked(now);
        if let Some(group) = self.groups.get_mut(client.group) {
            group.tally.invoked(now);
        }
    }

    /// An operation of a client ends. It has a latency if it was done.
    pub(crate) fn returned(&mut self, now: Time, client: Address, latency: Option<Duration>) {
        let Some(client) = client.as_client().and_then(|it| self.clients.get_mut(it.slot())) else { return };
        client.tally.returned(now, latency.is_some());
        if let Some(group) = self.groups.get_mut(client.group) {
            group.tally.returned(now, latency.is_some());
            latency.into_iter().for_each(|latency| group.latencies.add(latency.nanos()));
        }
    }

    /// The groups of a run that ended at `end`, then the clients that were cut off, the worst first.
    /// `downtime` is the longest time in which no client at all was served.
    pub(crate) fn all(&self, end: Time, downtime: Duration) -> Vec<GroupService> {
        let service = |group: &Group| GroupService {
            name: group.name,
            clients: group.clients,
            latency: group.latencies.summary(0),
            ..group.tally.service(end)
        };
        let groups: Vec<GroupService> = self.groups.iter().map(service).collect();
        let cut_off = |(id, client): (ClientId, &Client)| {
            let (window, failures) = client.tally.longest_until(end)?;
            let group = groups.get(client.group);
            let usual = group.map_or(downtime, GroupService::downtime).max(self.patience);
            let kept_asking =
                failures >= FAILURES || window.length() <= self.timeout.saturating_mul(failures + 1);
            (kept_asking && window.length() > usual.saturating_mul(2)).then(|| GroupService {
                name: group.and_then(|group| group.name),
                client: Some(id),
                ..client.tally.service(end)
            })
        };
        let mut singles: Vec<_> = (1..).map(ClientId).zip(&self.clients).filter_map(cut_off).collect();
        singles.sort_shared_by_key(|it| Reverse(it.downtime().nanos()));
        [groups, singles].concat()
    }
}
