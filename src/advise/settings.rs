//! Changes of the settings that are blamed: of inboxes, disks, links, calls and clients.

use super::measures::{Add, Kind};
use super::price::Burden::{Hardware, Risk, Slight, Work};
use super::price::Price;
use super::suspects::{Culprit, Suspects};
use squall_core::ids::NodeSet;
use squall_core::plan::{Breaker, Budget, Lanes, Plan, Sessions, WhenFull};
use squall_core::replica::Flow;
use squall_core::rng::{Distribution, Rate};
use squall_core::time::Duration;
use squall_core::trace::{Channel, Setting};
use squall_judges::report::ExtendedReport;
use std::num::{NonZeroU32, NonZeroU64};

/// The factor by which a limit is raised.
const TEN: NonZeroU32 = NonZeroU32::new(10).expect("not 0");

/// The latency of a flush on a fast disk.
const FAST_FLUSH: Duration = Duration::from_millis(1);

/// Takes a change of a setting: its name, its price and its change to the plan.
type Change<'a> = &'a mut dyn FnMut(String, Price, &dyn Fn(&mut Plan));

pub(super) fn propose(plan: &Plan, report: &ExtendedReport, suspects: &Suspects<'_>, add: Add<'_>) {
    let add: Change<'_> = &mut |name, price, change| add(Kind::Setting, name, price, change);
    let is_overloaded =
        suspects.settings.contains(&Setting::Inbox) || !suspects.hindered(Channel::Inbox).is_empty();
    if is_overloaded && plan.machines().any(|it| it.has_inbox()) {
        inboxes(plan, add);
    }
    disks(plan, suspects, add);
    calls(plan, suspects, add);
    replication(plan, report, suspects, add);
    clients(plan, suspects, add);
    let voters = plan.cluster.voters;
    if voters.is_multiple_of(2) && !plan.members_vary() && !suspects.nodes.is_empty() {
        let price = Price::new(Hardware, "one more machine");
        add(format!("{} voters instead of {voters}", voters + 1), price, &|plan| plan.cluster.voters += 1);
    }
}

fn inboxes(plan: &Plan, add: Change<'_>) {
    let cpu = plan.cluster.cpu;
    let price = Price::new(Slight, "clients wait longer under load");
    add("messages of nodes served before those of clients".into(), price, &|plan| {
        plan.cluster.cpu.lanes = Lanes::Two;
    });
    let larger = cpu.inbox.saturating_mul(TEN);
    let price = Price::new(Work, "more memory, and longer queues");
    add(format!("room for {larger} messages in each inbox"), price, &|plan| plan.cluster.cpu.inbox = larger);
    // A full inbox has to drain well within an election timeout.
    let drains = (plan.cluster.raft.election_timeout.0.nanos() / 4).checked_div(cpu.cost_per_frame.nanos());
    let short =
        drains.and_then(|it| NonZeroU32::new(it.try_into().ok()?)).unwrap_or(cpu.inbox).min(cpu.inbox);
    let price = Price::new(Work, "bursts of requests are refused");
    add(format!("inboxes that refuse requests beyond {short} messages"), price, &|plan| {
        (plan.cluster.cpu.inbox, plan.cluster.cpu.when_full) = (short, WhenFull::Refuse);
    });
    let budget = Budget { ratio: Rate::new(0.1).expect("a share"), burst: 10 };
    let price = Price::new(Work, "some operations fail without a retry");
    add("clients that retry one operation in ten at most".into(), price, &|plan| {
        plan.clients.iter_mut().for_each(|clients| _ = clients.backoff.budget.get_or_insert(budget));
    });
}

fn disks(plan: &Plan, suspects: &Suspects<'_>, add: Change<'_>) {
    let slow = suspects.hindered(Channel::Disk);
    // A node that waits for its disk lets its inbox fill.
    if slow.union(suspects.hindered(Channel::Inbox)).iter().any(|node| plan.machine(node).blocking) {
        let price = Price::new(Work, "a leader with a bad disk stays in office");
        add("non-blocking disk writes".into(), price, &|plan| {
            plan.cluster.blocking = false;
            plan.extras.nodes.values_mut().for_each(|own| own.blocking = own.blocking.map(|_| false));
        });
    }
    let by_design = suspects.nodes.iter().filter(|it| it.culprit == Culprit::Setting(Setting::Flush));
    let nodes: NodeSet = by_design.map(|it| it.node).collect();
    if !nodes.is_empty() {
        let price = Price::new(Hardware, "faster disks");
        add(format!("disks that flush in {FAST_FLUSH} for {nodes}"), price, &|plan| {
            for node in nodes.iter() {
                plan.extras.nodes.entry(node).or_default().flush = Some(Distribution::Constant(FAST_FLUSH));
            }
        });
    }
}

/// Calls between nodes, and their links.
fn calls(plan: &Plan, suspects: &Suspects<'_>, add: Change<'_>) {
    // Where a fault fills a queue or opens a breaker, the blame names only the fault.
    let blames = |setting| suspects.settings.contains(&setting) || suspects.has_silent_peer();
    let raft = &plan.cluster.raft;
    if suspects.settings.contains(&Setting::Bandwidth) {
        add("ten times the bandwidth".into(), Price::new(Hardware, "faster links"), &|plan| {
            let network = &mut plan.network;
            let links = network.links.iter_mut().map(|(.., link)| link);
            for link in links.chain([&mut network.default, &mut network.clients]) {
                link.bandwidth = link.bandwidth.map(|it| it.saturating_mul(NonZeroU64::from(TEN)));
            }
        });
    }
    if blames(Setting::SerialCalls) {
        let price = Price::new(Work, "more open calls");
        add("calls to all followers at once".into(), price, &|plan| plan.extras.serial_calls = false);
    }
    if let Some(queue) = plan.extras.send_queue.filter(|_| blames(Setting::SendQueue)) {
        let queue = queue.saturating_mul(TEN.get());
        let price = Price::new(Work, "more memory");
        add(format!("send queues of {queue} calls"), price, &|plan| plan.extras.send_queue = Some(queue));
    }
    if blames(Setting::ReconnectBackoff) {
        let (most, price) = (raft.heartbeat, Price::new(Slight, "more calls to peers that are down"));
        add(format!("reconnects after {most} at most"), price, &|plan| {
            plan.extras.reconnect_backoff.iter_mut().for_each(|it| *it = (it.0.min(most), it.1.min(most)));
        });
    }
    if blames(Setting::Breaker) {
        let (most, price) = (raft.heartbeat, Price::new(Slight, "more calls to peers that don't answer"));
        add(format!("circuit breakers that stay open for {most}"), price, &|plan| {
            let of_clients = plan.clients.iter_mut().flat_map(|clients| &mut clients.breaker);
            of_clients.chain(&mut plan.cluster.breaker).for_each(|it| it.cool_down = it.cool_down.min(most));
        });
    }
    let queues = plan.extras.serial_calls || plan.extras.send_queue.is_some();
    if suspects.settings.contains(&Setting::Bandwidth) || queues && suspects.has_silent_peer() {
        let (open_at, cool_down) = (Rate::new(0.5).expect("a share"), raft.election_timeout.1);
        let price = Price::new(Work, format!("a peer that is back waits up to {cool_down} for entries"));
        add("circuit breakers between nodes".into(), price, &|plan| {
            plan.cluster.breaker.get_or_insert(Breaker { window: 10, open_at, cool_down, probes: 1 });
        });
    }
}

/// The window of entries in flight, and log compaction.
fn replication(plan: &Plan, report: &ExtendedReport, suspects: &Suspects<'_>, add: Change<'_>) {
    let raft = &plan.cluster.raft;
    if suspects.awaits_entries {
        let unlimited = Flow { max_early_bytes: raft.flow.max_early_bytes, ..Flow::default() };
        let price = Price::new(Risk, "a leader can flood a slow follower");
        add("no limit to the entries in flight".into(), price, &|plan| plan.cluster.raft.flow = unlimited);
    }
    let needs_snapshots = report.lags.iter().any(|lag| lag.snapshots + lag.snapshots_sent > 0);
    if let Some(bytes) = raft.snapshot_every.filter(|_| needs_snapshots) {
        let (bytes, price) = (bytes.saturating_mul(TEN), Price::new(Work, "logs ten times as long"));
        add(format!("a snapshot every {bytes} bytes"), price, &|plan| {
            plan.cluster.raft.snapshot_every = Some(bytes);
        });
    }
}

fn clients(plan: &Plan, suspects: &Suspects<'_>, add: Change<'_>) {
    let Some(clients) = &plan.clients else { return };
    let lacks_endpoint = suspects.settings.contains(&Setting::Endpoints);
    if lacks_endpoint {
        let price = Price::new(Slight, "one more hop for requests");
        add("followers that forward requests".into(), price, &|plan| plan.extras.forwards = true);
    }
    for (place, group) in plan.extras.groups.iter().enumerate() {
        let mut own = plan.extras.grouped_clients().filter(|(_, it)| it.name == group.name);
        let has_failed = own.any(|(client, _)| suspects.clients.contains(&client));
        let asks_suspect = |nodes: NodeSet| suspects.nodes.iter().any(|it| nodes.contains(it.node));
        if group.nodes.is_some_and(|nodes| lacks_endpoint || has_failed || asks_suspect(nodes)) {
            let name = format!("all nodes as endpoints of the group {}", group.name.as_str());
            let price = Price::new(Slight, "its clients have to reach every node");
            add(name, price, &|plan| plan.extras.groups[place].nodes = None);
        }
    }
    let soon = plan.cluster.raft.election_timeout.0;
    let waits = clients.retry_after.unwrap_or(clients.timeout);
    if waits > soon && (suspects.awaits_operations || suspects.has_silent_peer()) {
        let price = Price::new(Work, "repeated requests, which need sessions");
        add(format!("clients that ask another node after {soon}"), price, &|plan| {
            if let Some(clients) = &mut plan.clients {
                clients.retry_after = Some(soon);
                clients.sessions.get_or_insert(Sessions { most: 1_000 });
            }
        });
    }
    if !suspects.clients.is_empty() {
        let timeout = clients.timeout.saturating_mul(4);
        let price = Price::new(Risk, format!("clients wait up to {timeout} instead of {}", clients.timeout));
        add(format!("a client timeout of {timeout}"), price, &|plan| {
            plan.clients.iter_mut().for_each(|clients| clients.timeout = timeout);
        });
    }
}
