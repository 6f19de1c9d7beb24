//! The service that each group of clients got. A group can be cut off while the cluster serves the others,
//! and that is no outage.
//!
//! A single client counts as **cut off** if its longest outage is more than twice as long as any wait of its
//! group.

use super::{Account, NOTICEABLE_WAIT, Selection, ServiceFigures, Window};
use crate::measure::statistics::Summary;
use squall_core::collections::SharedSort;
use squall_core::ids::ClientId;
use squall_core::plan::{Operations, Plan};
use squall_core::time::{Duration, Time};
use std::cmp::Reverse;

/// No client is cut off by an outage up to this length. By default, one lost request takes less.
const LONGEST_MISHAP: Duration = Duration::from_millis(600);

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
    /// Their availability, outages and latency, as for all clients together.
    pub figures: ServiceFigures,
}

impl GroupService {
    /// The length of the longest time without service.
    pub fn downtime(&self) -> Duration {
        self.longest.map_or(Duration::ZERO, |window| window.length())
    }
}

/// A named group, or the clients in no group.
struct Group<'a> {
    name: Option<&'static str>,
    clients: u32,
    operations: Selection<'a>,
}

impl Account<'_> {
    /// The groups of a plan if it names any, then the clients that were cut off, the worst first.
    pub fn group_services(&self, plan: &Plan) -> Vec<GroupService> {
        let mut services = Vec::new();
        let mut singles = Vec::new();
        for group in self.groups(plan) {
            singles.extend(group.cut_off());
            if !plan.groups().is_empty() {
                let latency = group.operations.latency_of_successes();
                services.push(GroupService { latency, ..group.service() });
            }
        }

        singles.sort_shared_by_key(|single| Reverse(single.downtime().nanos()));
        [services, singles].concat()
    }

    /// The downtime from `start` on of the group that had most; zero if the plan names no group.
    pub fn worst_group_downtime(&self, plan: &Plan, start: Time) -> Duration {
        if plan.groups().is_empty() {
            return Duration::ZERO;
        }
        let downtime = |group: &Group<'_>| group.operations.availability(Window::since(start)).downtime;
        self.groups(plan).iter().map(downtime).max().unwrap_or_default()
    }

    /// The figures in a period, without the latencies: of each named group, then of the other clients.
    pub fn availability_by_group(
        &self,
        plan: &Plan,
        period: Window,
    ) -> Vec<(Option<&'static str>, ServiceFigures)> {
        self.groups(plan).iter().map(|group| (group.name, group.operations.availability(period))).collect()
    }

    /// The named groups, then the other clients if there are any. Clients are numbered in that order.
    fn groups(&self, plan: &Plan) -> Vec<Group<'_>> {
        let named = plan.groups().iter().map(|group| (Some(group.name.as_str()), group.count));
        let count = plan.clients.as_ref().map_or(0, |clients| clients.count);
        let others = count.saturating_sub(named.clone().map(|(_, count)| count).sum());

        let all = self.all();
        let mut groups = Vec::new();
        let mut first = 1;
        for (name, clients) in named.chain((others > 0).then_some((None, others))) {
            let operations = all.only(|operation| (first..first + clients).contains(&operation.client.0));
            groups.push(Group { name, clients, operations });
            first += clients;
        }
        groups
    }
}

impl Group<'_> {
    fn service(&self) -> GroupService {
        GroupService {
            name: self.name,
            client: None,
            clients: self.clients,
            invoked: self.operations.begun.len() as u64,
            done: self.operations.succeeded.len() as u64,
            longest: self.operations.longest_wait(Operations::All, Window::ALWAYS).map(|wait| wait.window),
            latency: None,
            figures: self.operations.figures(),
        }
    }

    /// The service of each of its clients that was cut off.
    fn cut_off(&self) -> Vec<GroupService> {
        let shared = self.operations.waits_longer_than(NOTICEABLE_WAIT);
        let longest_shared = shared.iter().map(|wait| wait.window.length()).max().unwrap_or_default();
        let limit = longest_shared.saturating_mul(2).max(LONGEST_MISHAP);

        let mut singles = Vec::new();
        for operations in self.operations.by_client() {
            if operations.waits_longer_than(limit).iter().any(|wait| wait.has_unserved) {
                let client = operations.first().map(|operation| operation.client);
                let alone = Self { name: self.name, clients: 1, operations };
                singles.push(GroupService { client, ..alone.service() });
            }
        }
        singles
    }
}
