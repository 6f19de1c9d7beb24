//! What a random run owes once its faults have ended for all nodes, that is, once it has *settled*.
//!
//! It owes up to three things. Each builds on the one before, and is expected only if its bound fits into the
//! rest of the run. What does not fit is left to `owed_recovery`.
//!
//! 1. **A leader**, within the bound from `elections`.
//! 2. **Progress**: a new entry is committed. That takes a stable leader, which has brought a majority up to
//!    date and whose circuit breakers are closed.
//! 3. **Service**: every operation succeeds, once those that began before are over.
//!
//! A leader and progress are expected after membership changes too, because all voters are up once the faults
//! are over. Times are in seconds.

use super::aftermath::{late_messages, slow_flush};
use super::elections::Timing;
use super::estimates::{DEVIATIONS, duration, seconds, seconds_after_settling};
use super::exemptions::may_stay_leaderless;
use super::load::{ENTRY_OVERHEAD, Load, has_usual_retries, may_lose_sessions};
use super::overload::Serving;
use super::{catch_up, owed_by_leaders};
use squall_core::plan::{Action, Clients, Core, Expectation, Moment, Plan, Span};

pub(crate) use super::exemptions::{may_accept_forgeries, may_be_disturbed};

/// The largest share of the time after settling that a bound may take. The rest is needed to show the result.
pub(super) const USABLE_SHARE: f64 = 0.8;

/// Service is judged only if at least this many operations follow its bound.
const ENOUGH_OPERATIONS: f64 = 30.0;

/// A client may need this many round trips through the cluster to find a healthy leader and be served.
const ROUND_TRIPS_PER_ANSWER: f64 = 4.0;

/// The time that a client's timeout has to leave besides these round trips, such as for a backoff.
const TIMEOUT_MARGIN: f64 = 0.25;

/// A leader needs room for this many times its usual uncommitted commands, and for as many commands more.
const ROOM_MARGIN: f64 = 4.0;

/// What can be expected of a run of this plan, the most important first.
pub(crate) fn expectations(plan: &Plan) -> Vec<Expectation> {
    let mut owed = once_settled(plan);
    owed.extend(owed_by_leaders::throughout(plan));
    owed
}

/// Expects a leader, progress and service, up to the first that has no bound or does not fit into the run.
fn once_settled(plan: &Plan) -> Vec<Expectation> {
    let mut owed = Vec::new();

    // Nothing is owed where a correct Raft may never recover, or where the nodes may be overloaded.
    let settles_for_all = plan.settle.is_some_and(|settle| settle.core == Core::All);
    if !settles_for_all || may_stay_leaderless(plan) || may_accept_forgeries(plan) {
        return owed;
    }
    let Some(serving) = Serving::new(plan) else { return owed };

    // Elections are undisturbed only once the last effects of the faults have passed.
    let timing = Timing::new(plan, &serving);
    let available = seconds_after_settling(plan);
    let aftermath = late_messages(plan) + serving.drain + slow_flush(plan);
    let Some(leader) = timing.expect_leader(aftermath, available) else { return owed };
    owed.push(leader);

    // Progress shows only if a client begins another operation after the cluster has recovered.
    let Some(clients) = &plan.clients else { return owed };
    let load = Load::new(clients, &timing, plan);
    let Some(recovery) = time_to_recover(plan, clients, &timing, &load, aftermath) else { return owed };
    if recovery + load.longest_gap > USABLE_SHARE * available {
        return owed;
    }
    owed.push(Expectation::Progress { during: Span::Settle });

    // Service shows only in many operations, none of which may have an excuse to fail.
    let operations_after_recovery = (available - recovery) * load.served_per_second;
    if operations_after_recovery >= ENOUGH_OPERATIONS
        && are_clients_patient(clients, &timing, plan)
        && is_leader_rarely_busy(clients, &load, &timing, plan)
        && !may_ask_useless_node(plan)
    {
        owed.push(Expectation::Returns { within: duration(recovery), after: Moment::Settle, to: None });
    }

    owed.extend(owed_by_leaders::no_laggards(plan, &timing, recovery, available));
    owed
}

/// The time from settling until the cluster commits and all earlier operations are over; `None` if there is
/// no bound. It begins with the time `aftermath`, for which the faults still have an effect.
fn time_to_recover(
    plan: &Plan,
    clients: &Clients,
    timing: &Timing,
    load: &Load,
    aftermath: f64,
) -> Option<f64> {
    let election = timing.stable_leader()?;
    let catching_up = catch_up::at_full_speed(plan, timing, load)?;
    let closing_breakers = timing.until_breakers_close(plan)?;

    // Operations that began before all this may still run into their timeouts.
    let earlier_operations = requests_in_a_row(clients) * seconds(clients.timeout);

    Some(aftermath + election + catching_up + closing_breakers + earlier_operations)
}

/// The number of requests that one operation may need. With sessions it may wait for a registration first.
fn requests_in_a_row(clients: &Clients) -> f64 {
    if clients.sessions.is_some() { 2.0 } else { 1.0 }
}

/// Whether clients wait long enough to be served by a healthy leader, and keep their sessions.
fn are_clients_patient(clients: &Clients, timing: &Timing, plan: &Plan) -> bool {
    let round_trip = timing.longest_round_trip() + seconds(plan.network.clients.latency.max());
    let slowest_answer = ROUND_TRIPS_PER_ANSWER * round_trip;

    // A client must neither give up nor turn to another node while its answer may be on its way.
    let needed_timeout = requests_in_a_row(clients) * slowest_answer + TIMEOUT_MARGIN;
    let times_out_late = seconds(clients.timeout) >= needed_timeout;
    let retries_late = clients.retry_after.is_none_or(|wait| seconds(wait) >= slowest_answer);

    times_out_late && retries_late && has_usual_retries(clients) && !may_lose_sessions(clients, plan)
}

/// Whether a healthy leader practically never refuses a command because too many are uncommitted.
fn is_leader_rarely_busy(clients: &Clients, load: &Load, timing: &Timing, plan: &Plan) -> bool {
    let Some(limit_bytes) = plan.cluster.raft.flow.max_uncommitted_bytes else { return true };
    let room = f64::from(limit_bytes.get() / (clients.value_bytes + ENTRY_OVERHEAD));

    // A command stays uncommitted for a round trip. By chance, more than usual may arrive in that time.
    let usually_uncommitted = load.commands_per_second * timing.longest_round_trip();
    let by_chance = DEVIATIONS * libm::sqrt(usually_uncommitted);

    room >= ROOM_MARGIN * usually_uncommitted + by_chance + ROOM_MARGIN
}

/// Whether a client may ask a node that can't serve it although the faults are over. A node with a wiped disk
/// stays silent, and a removed node is no member.
fn may_ask_useless_node(plan: &Plan) -> bool {
    let single_fault_sidelines_node =
        plan.faults.iter().any(|fault| fault.action.takes_disks() || fault.action.changes_members());

    // Storms count only if they set the voters directly, or if members vary while storms wait for events.
    let sets_voters = plan
        .actions()
        .any(|action| matches!(action, Action::SetVoters(_) | Action::Demote(_) | Action::AddVoter(_)));
    let storms_wait_for_events = plan.storm_triggers().next().is_some();

    single_fault_sidelines_node || sets_voters || (plan.members_vary() && storms_wait_for_events)
}
