//! Proposes changes to which nodes clients ask, and to how long they wait.

use super::measures::Kind;
use super::proposals::Proposals;
use super::suspects::Suspects;
use crate::remedy::cost::{Burden, Cost};
use squall_core::plan::{Clients, Expectation, Plan, Sessions};
use squall_core::time::Duration;
use squall_core::trace::Setting;
use squall_report::Report;

/// More patient clients wait this many times as long.
const MORE_PATIENCE: u64 = 4;

/// This many client timeouts must fit into the allowed downtime. A client may wait in vain twice, for the old
/// leader and for a follower that still points to it. The other half is left for the election.
const TIMEOUTS_IN_DOWNTIME: u64 = 4;

/// Proposes changes to the endpoints and timeouts of clients.
pub(super) fn propose(plan: &Plan, report: &Report, suspects: &Suspects<'_>, proposals: &mut Proposals<'_>) {
    if plan.clients.is_some() {
        add_endpoints(plan, suspects, proposals);
        shorten_timeout(plan, suspects, proposals);
        change_client_timeouts(plan, report, suspects, proposals);
        retry_later(plan, report, proposals);
    }
}

/// Proposes other ways to the leader for clients that may ask only some nodes, their *endpoints*.
fn add_endpoints(plan: &Plan, suspects: &Suspects<'_>, proposals: &mut Proposals<'_>) {
    let endpoints_are_blamed = suspects.blames(Setting::Endpoints);
    if endpoints_are_blamed {
        let name = "followers that forward requests";
        let cost = Cost::new(Burden::Slight, "one more hop for requests");
        proposals.add(Kind::Setting, name, cost, |plan| plan.cluster.rpc.forward = true);
    }

    for (place, group) in plan.groups().iter().enumerate() {
        // A group without a list of nodes asks all of them already.
        let Some(endpoints) = group.nodes else { continue };

        let has_failed_client = plan
            .grouped_clients()
            .any(|(client, its_group)| its_group.name == group.name && suspects.clients.contains(&client));
        let asks_blamed_node = suspects.nodes.iter().any(|suspect| endpoints.contains(suspect.node));
        if endpoints_are_blamed || has_failed_client || asks_blamed_node {
            let name = format!("all nodes as endpoints of the group {}", group.name.as_str());
            let cost = Cost::new(Burden::Slight, "its clients have to reach every node");
            proposals.add(Kind::Setting, name, cost, |plan| plan.groups_mut()[place].nodes = None);
        }
    }
}

/// Proposes that clients give up on a silent node sooner. Unlike a retry, that needs no sessions, so the
/// clients of any system can do it.
fn shorten_timeout(plan: &Plan, suspects: &Suspects<'_>, proposals: &mut Proposals<'_>) {
    // Clients that retry leave a silent node before their timeout anyway.
    let Some(clients) = plan.clients.as_ref().filter(|clients| clients.retry_after.is_none()) else { return };

    // Without a goal, wait only until another node may lead.
    let shorter = match allowed_downtime(plan) {
        Some(downtime) => {
            Duration::from_millis((downtime.nanos() / TIMEOUTS_IN_DOWNTIME).div_ceil(1_000_000))
        }
        None => plan.cluster.raft.election_timeout.0,
    };

    // Impatience is of no use while there is no leader, and it drains no queue.
    let saves_time = shorter < clients.timeout.min(suspects.longest_wait_under_leader);
    if !saves_time || suspects.has_retry_storm {
        return;
    }

    let cost =
        Cost::new(Burden::Risk, format!("operations fail after {shorter} instead of {}", clients.timeout));
    proposals.add(Kind::Setting, format!("a client timeout of {shorter}"), cost, |plan| {
        if let Some(clients) = &mut plan.clients {
            clients.timeout = shorter;
        }
    });
}

/// Proposes that clients wait longer for an answer, if operations failed although they were repeated. Clients
/// that ask again sooner than a slow cluster can answer use up their retries.
fn retry_later(plan: &Plan, report: &Report, proposals: &mut Proposals<'_>) {
    let Some(Clients { retry_after: Some(wait), timeout, .. }) = plan.clients else { return };
    let was_repeated = report.counters.requests_sent > report.service.invoked;

    // The timeout has to leave room for one retry.
    let longer = wait.saturating_mul(MORE_PATIENCE).min(Duration::from_nanos(timeout.nanos() / 2));
    if longer > wait && was_repeated && report.failed() && report.service.done < report.service.invoked {
        let cost = Cost::new(
            Burden::Slight,
            format!("clients leave a silent node after {longer} instead of {wait}"),
        );
        proposals.add(Kind::Setting, format!("clients that retry only after {longer}"), cost, |plan| {
            plan.clients.iter_mut().for_each(|clients| clients.retry_after = Some(longer));
        });
    }
}

/// The strictest limit that the plan's expectations set on downtime.
fn allowed_downtime(plan: &Plan) -> Option<Duration> {
    let limits = plan.expectations.iter().filter_map(|expectation| match expectation {
        Expectation::Downtime { at_most, .. } => *at_most,
        _ => None,
    });
    limits.min()
}

/// Proposes that clients try another node sooner, and that they give an operation up later.
fn change_client_timeouts(
    plan: &Plan,
    report: &Report,
    suspects: &Suspects<'_>,
    proposals: &mut Proposals<'_>,
) {
    let Some(clients) = &plan.clients else { return };

    // After an election timeout another node may lead, so a longer wait for a silent node is wasted.
    let election_timeout = plan.cluster.raft.election_timeout.0;
    let wait_for_one_node = clients.retry_after.unwrap_or(clients.timeout);
    let requests_went_unanswered = suspects.awaits_operations || suspects.has_silent_peer();
    if wait_for_one_node > election_timeout && requests_went_unanswered && !suspects.has_retry_storm {
        let name = format!("clients that ask another node after {election_timeout}");
        let cost = Cost::new(Burden::Work, "repeated requests, which need sessions");
        proposals.add(Kind::Setting, name, cost, |plan| {
            if let Some(clients) = &mut plan.clients {
                clients.retry_after = Some(election_timeout);
                clients.backoff.after_silence = true;
                clients.sessions.get_or_insert(Sessions { most: 1_000 });
            }
        });
    }

    // Clients that failed while others were served may only have given up too soon. Patience shortens no
    // outage, but it may be all that an expectation asks for.
    let failed_with_operations = report.failed() && report.service.done < report.service.invoked;
    let longer = clients.timeout.saturating_mul(MORE_PATIENCE);

    // One wait for a silent node must not take all the downtime that is allowed.
    let fits_goal =
        clients.retry_after.is_some() || allowed_downtime(plan).is_none_or(|limit| longer < limit);
    if fits_goal && (!suspects.clients.is_empty() || failed_with_operations) {
        let name = format!("a client timeout of {longer}");
        let cost =
            Cost::new(Burden::Risk, format!("clients wait up to {longer} instead of {}", clients.timeout));
        proposals.add(Kind::Setting, name, cost, |plan| {
            if let Some(clients) = &mut plan.clients {
                clients.timeout = longer;
            }
        });
    }
}
