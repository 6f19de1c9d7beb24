//! The load: who begins which operations when.

use crate::scenario::notes::Notes;
use crate::scenario::path::CLIENTS;
use crate::scenario::plain_values::LONGEST;
use crate::scenario::schema;
use crate::scenario::schema::mean_between;
use squall_core::plan::{Arrival, Clients, Expectation, GroupName, Plan, Property, Sessions};

/// Default number of sessions kept. A client that asks again for a session leaves one behind, so this is far
/// more than most scenarios have clients.
const USUAL_SESSIONS: u32 = 10_000;

pub(super) fn clients(clients: schema::Clients, notes: &mut Notes<'_>) -> Clients {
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
    let arrival = match clients.arrival {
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
    };
    Clients {
        count: clients.count,
        arrival,
        mix: clients.mix,
        keys: clients.keys,
        value_bytes: clients.value_bytes,
        timeout: clients.timeout,
        backoff,
        retry_after: clients.retry_after,
        sessions: clients
            .sessions
            .then_some(Sessions { most: clients.most_sessions.unwrap_or(USUAL_SESSIONS) }),
        breaker: clients.breaker,
    }
}

/// Warns of clients that write twice without sessions, unless that is what the scenario is about.
pub(super) fn doubtful_retries(plan: &Plan, notes: &mut Notes<'_>) {
    let is_point = plan.expectations.contains(&Expectation::Violates(Property::ExactlyOnce));
    let asks_twice = |clients: &Clients| clients.retry_after.is_some() && clients.sessions.is_none();
    if plan.clients.as_ref().is_some_and(asks_twice) && !is_point && !only_read(plan, None) {
        let message = "without sessions a repeated operation may take effect twice";
        let help = "add `sessions: true`, or expect it: `Violates(ExactlyOnce)`";
        notes.warn(&CLIENTS.field("retry_after"), message, help);
    }
}

/// Whether the clients of the `named` group, or else all clients, exist and never write.
pub(super) fn only_read(plan: &Plan, named: Option<GroupName>) -> bool {
    let Some(clients) = &plan.clients else { return false };
    let extras = &plan.extras;

    let groups = extras.groups.iter().filter(|group| named.is_none_or(|name| name == group.name));
    let mut mixes: Vec<_> = groups.map(|group| group.mix.unwrap_or(clients.mix)).collect();
    if named.is_none() && extras.grouped_clients().count() < clients.count as usize {
        mixes.push(clients.mix);
    }

    // A group that does not exist has no mix, and an error of its own.
    let has_scripted_write = extras.requests.iter().any(|request| !request.reads);
    !has_scripted_write && !mixes.is_empty() && mixes.iter().all(|mix| mix.put == 0 && mix.cas == 0)
}
