//! Proposes remedies for nodes that get more requests than they can handle.
//!
//! In a *retry storm* the answers come so late that clients repeat their requests, and the repetitions keep
//! the answers late. Any fault that lets a queue grow can trigger one, and the blame names only that fault.
//! So a storm is recognised by its signs, and gets the same defences whatever triggered it.

use super::measures::Kind;
use super::proposals::Proposals;
use super::settings::TENFOLD;
use super::suspects::Suspects;
use crate::remedy::cost::{Burden, Cost};
use squall_core::plan::{Breaker, Budget, Clients, Lanes, Plan, WhenFull};
use squall_core::rng::Rate;
use squall_core::time::Duration;
use squall_core::trace::{Channel, Setting};
use squall_report::{Blame, Report};
use std::num::NonZeroU32;

/// Retries add notably to the load from one for this many operations on. The proposed budget allows as many.
const OPERATIONS_PER_RETRY: u64 = 10;

/// Whether a period with this blame has the signs of a retry storm. Only a run without retries proves one.
pub(crate) fn suggests_retry_storm(report: &Report, blame: &Blame) -> bool {
    let retries = report.counters.requests_sent.saturating_sub(report.service.invoked);
    retries > report.service.invoked / OPERATIONS_PER_RETRY && blame.has_lasting_overload()
}

/// Proposes more capacity if inboxes are blamed, and less load also against a retry storm.
pub(super) fn propose(plan: &Plan, suspects: &Suspects<'_>, proposals: &mut Proposals<'_>) {
    let blames_inboxes = suspects.blames(Setting::Inbox) || !suspects.hindered_at(Channel::Inbox).is_empty();
    let is_overloaded = blames_inboxes && plan.machines().any(|machine| machine.has_inbox());

    if is_overloaded {
        relieve_inboxes(plan, proposals);
    }
    if is_overloaded || suspects.has_retry_storm {
        refuse_requests(plan, proposals);
        limit_retries(proposals);
    }
    if suspects.has_retry_storm {
        add_client_breakers(plan, proposals);
    }
}

/// Proposes priorities, more room and faster processors for inboxes that overflow.
fn relieve_inboxes(plan: &Plan, proposals: &mut Proposals<'_>) {
    // Let heartbeats and votes overtake the requests of clients.
    let name = "messages of nodes served before those of clients";
    let cost = Cost::new(Burden::Slight, "clients wait longer under load");
    proposals.add(Kind::Setting, name, cost, |plan| plan.cluster.cpu.lanes = Lanes::Two);

    // Make room for a burst.
    let larger = plan.cluster.cpu.inbox.saturating_mul(TENFOLD);
    let name = format!("room for {larger} messages in each inbox");
    let cost = Cost::new(Burden::Work, "more memory, and longer queues");
    proposals.add(Kind::Setting, name, cost, |plan| plan.cluster.cpu.inbox = larger);

    let cost = Cost::new(Burden::Hardware, "faster machines");
    proposals.add(Kind::Setting, "processors that are twice as fast", cost, |changed| {
        let half = |cost: Duration| Some(Duration::from_nanos(cost.nanos() / 2));
        for machine in plan.machines().filter(|machine| machine.cpu.costs()) {
            let overrides = changed.cluster.overrides.entry(machine.id).or_default();
            overrides.cost_per_frame = half(machine.cpu.cost_per_frame);
            overrides.cost_per_kib = half(machine.cpu.cost_per_kib);
        }
    });
}

/// Proposes to keep queues short, so that no heartbeat and no accepted request waits for long.
fn refuse_requests(plan: &Plan, proposals: &mut Proposals<'_>) {
    if !plan.machines().any(|machine| machine.has_inbox()) {
        return;
    }

    let smaller = inbox_that_drains_in_time(plan);
    let name = format!("inboxes that refuse requests beyond {smaller} messages");
    let cost = Cost::new(Burden::Work, "bursts of requests are refused");
    proposals.add(Kind::Setting, name, cost, |plan| {
        plan.cluster.cpu.inbox = smaller;
        plan.cluster.cpu.when_full = WhenFull::Refuse;
    });
}

/// Proposes to keep retries from adding much to the load.
fn limit_retries(proposals: &mut Proposals<'_>) {
    let name = "client backoff, with a retry budget of 10 %";
    let cost = Cost::new(Burden::Work, "some operations fail without a retry");
    proposals.add(Kind::Setting, name, cost, |plan| {
        if let Some(Clients { backoff, retry_after, .. }) = &mut plan.clients {
            backoff.budget = Some(Budget { ratio: Rate::new(0.1).expect("a share"), burst: 10 });
            if let Some(wait) = retry_after {
                backoff.after_silence = true;
                backoff.base = backoff.base.max(wait.saturating_mul(2)).min(backoff.cap);
            }
        }
    });
}

/// Proposes that clients leave a node alone for a while once it stops answering, so that its queue drains.
fn add_client_breakers(plan: &Plan, proposals: &mut Proposals<'_>) {
    let Some(clients) = &plan.clients else { return };

    // A single answer does not show that the queue has drained, so a whole window of probes must succeed.
    let cool_down = clients.retry_after.unwrap_or(clients.timeout);
    let breaker = Breaker { window: 10, open_at: Rate::new(0.5).expect("a share"), cool_down, probes: 10 };
    let name = format!(
        "circuit breakers in the clients that open for {cool_down} and close after {} probes",
        breaker.probes
    );
    let cost = Cost::new(Burden::Work, format!("a node that is back gets no requests for up to {cool_down}"));
    proposals.add(Kind::Setting, name, cost, |plan| {
        if let Some(clients) = &mut plan.clients {
            clients.breaker = Some(breaker);
        }
    });
}

/// The size of an inbox that a node empties in a quarter of the time until an election or a retry, but at
/// most the present size. If no such size exists, the present one stays.
fn inbox_that_drains_in_time(plan: &Plan) -> NonZeroU32 {
    let cpu = plan.cluster.cpu;
    let election_timeout = plan.cluster.raft.election_timeout.0;
    let retry_after = plan.clients.as_ref().and_then(|clients| clients.retry_after);
    let shortest_timeout = retry_after.map_or(election_timeout, |wait| wait.min(election_timeout));

    let Some(messages) = (shortest_timeout.nanos() / 4).checked_div(cpu.cost_per_frame.nanos()) else {
        return cpu.inbox;
    };
    match u32::try_from(messages).ok().and_then(NonZeroU32::new) {
        Some(size) => size.min(cpu.inbox),
        None => cpu.inbox,
    }
}
