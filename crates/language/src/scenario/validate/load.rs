//! The load: who begins which operations when.

use super::{node, node_set};
use crate::scenario::notes::Notes;
use crate::scenario::path::CLIENTS;
use crate::scenario::plain_values::LONGEST;
use crate::scenario::schema;
use crate::scenario::schema::mean_between;
use squall_core::plan::{Arrival, Clients, Expectation, GroupName, Operations, Plan, Property, Sessions};
use squall_core::time::{Duration, Time};
use std::collections::BTreeMap;

/// Default number of sessions kept. A client that asks again for a session leaves one behind, so this is far
/// more than most scenarios have clients.
const USUAL_SESSIONS: u32 = 10_000;

pub(super) fn clients(clients: schema::Clients, nodes: u32, run: Duration, notes: &mut Notes<'_>) -> Clients {
    let own_links = clients.own_links.unwrap_or_default();
    check_groups(&clients, nodes, notes);
    node_set(&CLIENTS.field("own_links"), own_links, nodes, notes);
    check_requests(&clients, nodes, run, notes);
    if clients.start > Time::ZERO && clients.start >= Time::ZERO + run {
        let message = format!("the clients start at {}, but the run ends at {run}", clients.start);
        notes.error(&CLIENTS.field("start"), message, "let them start earlier, or lengthen `duration`");
    }
    check_retries(&clients, notes);

    Clients {
        count: clients.count,
        start: clients.start,
        arrival: arrival(&clients, notes),
        only_requests: matches!(clients.arrival, schema::Arrival::Scripted),
        mix: clients.mix,
        deletes: clients.deletes,
        keys: clients.keys,
        value_bytes: clients.value_bytes,
        timeout: clients.timeout,
        deadline: clients.deadline,
        backoff: clients.backoff,
        retry_after: clients.retry_after,
        leave_busy: clients.leave_busy,
        discover_members: clients.discover_members,
        sessions: clients
            .sessions
            .then_some(Sessions { most: clients.most_sessions.unwrap_or(USUAL_SESSIONS) }),
        breaker: clients.breaker,
        groups: clients.groups,
        own_links,
        requests: clients.requests.iter().map(Into::into).collect(),
    }
}

fn check_retries(clients: &schema::Clients, notes: &mut Notes<'_>) {
    let backoff = clients.backoff;
    if backoff.base > backoff.cap {
        let message = format!("the first wait, {}, is above the longest, {}", backoff.base, backoff.cap);
        notes.error(&CLIENTS.field("backoff"), message, format!("make `cap` at least \"{}\"", backoff.base));
    }
    if clients.retry_after.is_some_and(|wait| wait >= clients.timeout) {
        let message = format!("no client asks again: operations are given up after {}", clients.timeout);
        notes.warn(&CLIENTS.field("retry_after"), message, "make it shorter than `timeout`, or remove it");
    }
    if clients.most_sessions.is_some() && !clients.sessions {
        let help = "add `sessions: true`, or remove it";
        notes.warn(&CLIENTS.field("most_sessions"), "there are no sessions to keep", help);
    }
}

fn arrival(clients: &schema::Clients, notes: &mut Notes<'_>) -> Arrival {
    match clients.arrival {
        schema::Arrival::OpenLoop { rate } => {
            let mean = mean_between(clients.count, rate);
            if mean > LONGEST && rate > 0.0 {
                let message = format!("at this rate each client begins only one operation in {mean}");
                let help = "raise `rate`, or leave `clients` out for no load";
                notes.error(&CLIENTS.field("arrival").field("rate"), message, help);
            }
            Arrival::OpenLoop { mean }
        }
        schema::Arrival::ClosedLoop { think } => Arrival::ClosedLoop { think },
        schema::Arrival::Scripted => Arrival::OpenLoop { mean: LONGEST },
    }
}

fn check_groups(clients: &schema::Clients, nodes: u32, notes: &mut Notes<'_>) {
    let grouped: u64 = clients.groups.iter().map(|group| u64::from(group.count)).sum();
    if grouped > u64::from(clients.count) {
        let message = format!("the groups have {grouped} clients, but `count` is {}", clients.count);
        notes.error(
            &CLIENTS.field("count"),
            message,
            format!("it counts all clients: write `count: {grouped}`"),
        );
    }
    let (path, mut names) = (CLIENTS.field("groups"), BTreeMap::new());
    for (place, group) in clients.groups.iter().enumerate() {
        let path = path.item(place);
        if names.insert(group.name.as_str(), place).is_some() {
            notes.error(&path.field("name"), "another group has this name", "give each group its own");
        }
        node_set(&path.field("nodes"), group.nodes.unwrap_or_default(), nodes, notes);
        if let Some(beside) = group.beside {
            node(&path.field("beside"), beside, nodes, notes);
        }
    }
}

fn check_requests(clients: &schema::Clients, nodes: u32, run: Duration, notes: &mut Notes<'_>) {
    let (path, keys) = (CLIENTS.field("requests"), clients.keys);
    for (place, request) in clients.requests.iter().enumerate() {
        let path = path.item(place);
        node(&path.field("node"), request.node, nodes, notes);
        if request.key >= keys {
            let message = format!("there is no key {}: keys count from 0, and `keys` is {keys}", request.key);
            notes.error(&path.field("key"), message, "name a lower one, or raise `keys`");
        }
        if request.at >= Time::ZERO + run {
            let message = format!("the request is due at {}, but the run ends at {run}", request.at);
            notes.warn(&path.field("at"), message, "send it earlier, or lengthen `duration`");
        }
    }
}

/// Warns of clients that write twice without sessions, unless that is what the scenario is about.
pub(super) fn doubtful_retries(plan: &Plan, notes: &mut Notes<'_>) {
    let is_point = plan.expectations.contains(&Expectation::Violates(Property::ExactlyOnce));
    let asks_twice = |clients: &Clients| clients.retry_after.is_some() && clients.sessions.is_none();
    if plan.clients.as_ref().is_some_and(asks_twice)
        && !is_point
        && !never_begin(plan, None, Operations::Writes)
    {
        let message = "without sessions a repeated operation may take effect twice";
        let help = "add `sessions: true`, or expect it: `Violates(ExactlyOnce)`";
        notes.warn(&CLIENTS.field("retry_after"), message, help);
    }
}

/// Whether the clients of the `named` group, or else all clients, exist and never read, or never write.
pub(super) fn never_begin(plan: &Plan, named: Option<GroupName>, kind: Operations) -> bool {
    let Some(clients) = &plan.clients else { return false };

    let groups = clients.groups.iter().filter(|group| named.is_none_or(|name| name == group.name));
    let mut mixes: Vec<_> = groups.map(|group| group.mix.unwrap_or(clients.mix)).collect();
    if named.is_none() && plan.grouped_clients().count() < clients.count as usize {
        mixes.push(clients.mix);
    }

    // A group that does not exist has no mix, and an error of its own.
    let reads = kind == Operations::Reads;
    let is_scripted = clients.requests.iter().any(|request| request.reads == reads);
    !is_scripted
        && !mixes.is_empty()
        && mixes.iter().all(|mix| if reads { mix.get } else { mix.put + mix.cas } == 0)
}
