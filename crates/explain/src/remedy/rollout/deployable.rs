//! The timers that each real system accepts, and the values of its settings for them.
//!
//! A plan has three timers, its [`Setting`]: the heartbeat, and the least and the most election timeout. A
//! real system has settings of its own, which allow only some combinations. etcd has a heartbeat and one
//! timeout, HashiCorp's systems have one multiplier for all timers, and TiKV counts its timers in ticks.
//!
//! `squall_import::spelling` has the names of these settings. It writes them in the form of the user's own
//! files, which a plan keeps in `written_as`.

use crate::remedy::Setting;
use squall_core::plan::{Plan, System};
use squall_core::time::Duration;
use squall_import::spelling::{self, Edit, Key, Values};
use squall_language::scenario::RealTimers;

/// A millisecond in nanoseconds.
const MILLISECOND: u64 = 1_000_000;

/// The default lease of TiKV.
const TIKV_LEASE: Duration = Duration::from_secs(9);

/// The longest tick that is proposed for TiKV, in milliseconds.
const TIKV_LONGEST_TICK: u64 = 60_000;

/// Whether a system is built on hashicorp/raft.
pub(crate) const fn uses_hashicorp_raft(system: System) -> bool {
    matches!(system, System::Consul | System::Nomad | System::Vault)
}

/// The usual choices of timers for a system, the shortest first.
pub fn choices(system: System) -> Vec<Setting> {
    let timeouts_in_millis: &[u64] = match system {
        System::Consul | System::Nomad | System::Vault => &[1_000, 2_000, 3_000, 5_000, 7_000, 10_000],
        System::Tikv => &[1_000, 2_000, 3_000, 5_000, 10_000, 20_000, 50_000],
        _ => &[250, 500, 750, 1_000, 1_500, 2_000, 3_000, 5_000, 10_000, 20_000, 50_000],
    };
    timeouts_in_millis.iter().map(|&timeout| in_proportion(system, timeout)).collect()
}

/// The timers that a rollout may pass through. A step can double a multiplier, so none of those is left out.
pub(crate) fn stopovers(system: System) -> Vec<Setting> {
    if !uses_hashicorp_raft(system) {
        return choices(system);
    }
    (1..=RealTimers::GREATEST_MULTIPLIER)
        .map(|multiplier| in_proportion(system, 1_000 * multiplier))
        .collect()
}

/// The timers with this election timeout, in the proportions of the system's defaults.
fn in_proportion(system: System, timeout_in_millis: u64) -> Setting {
    let heartbeats_per_timeout = if system == System::Tikv { 5 } else { 10 };
    Setting {
        least: Duration::from_millis(timeout_in_millis),
        most: Duration::from_millis(2 * timeout_in_millis),
        heartbeat: Duration::from_millis(timeout_in_millis / heartbeats_per_timeout),
    }
}

/// The settings that advice may change, as all members have them before or after a rolling restart.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Stage {
    pub(crate) timers: Setting,
    /// The longest lease, if the system has a setting for it. Only TiKV has.
    pub(crate) lease: Option<Duration>,
    /// Whether all members ask for pre-votes.
    pub(crate) pre_vote: bool,
}

impl Stage {
    /// The present settings of a plan.
    pub(crate) fn of(plan: &Plan, system: System) -> Self {
        let timers = Setting::of(plan);
        let lease =
            usual_lease(system, timers).map(|usual| plan.cluster.raft.quirks.max_lease.unwrap_or(usual));
        Self { timers, lease, pre_vote: has_pre_vote(plan) }
    }

    /// The plan with these settings on all nodes. Pre-vote is never turned off.
    pub(crate) fn put(self, plan: &Plan) -> Plan {
        let mut plan = with_timers(plan, self.timers);
        if self.lease.is_some() {
            plan.cluster.raft.quirks.max_lease = self.lease;
        }
        if self.pre_vote { with_pre_vote(plan) } else { plan }
    }

    /// Whether the system has such settings, and starts with them.
    pub(crate) fn is_accepted(self, system: System) -> bool {
        real(self.timers).with_lease(self.lease, tikv_tick(self.timers)).refusal(system).is_none()
    }

    /// The edits that lead from the settings of the plan `before` to these. Of timers, lease
    /// and pre-vote they name only those that change.
    pub(crate) fn edits_from(self, before: &Plan, system: System) -> Vec<Edit> {
        let old = Self::of(before, system);
        let mut values = Values::new();

        // Compare node by node, since single nodes may have timers of their own.
        if with_timers(before, self.timers).machines().ne(before.machines()) {
            values.extend(needed_timer_values(before, system, self.timers));
        }
        if self.lease != old.lease {
            values.extend(self.lease.map(lease_value));
        }
        if self.pre_vote && !old.pre_vote {
            values.extend(pre_vote_value(system));
        }
        spelling::edits(system, &before.cluster.written_as, &values)
    }
}

/// The edits for the timers and the lease of a plan. With `adds_pre_vote` they also turn pre-vote on.
pub(crate) fn edits(plan: &Plan, system: System, adds_pre_vote: bool) -> Vec<Edit> {
    let stage = Stage::of(plan, system);
    let mut values = needed_timer_values(plan, system, stage.timers);
    values.extend(stage.lease.map(lease_value));
    if adds_pre_vote {
        values.extend(pre_vote_value(system));
    }
    spelling::edits(system, &plan.cluster.written_as, &values)
}

/// The values of all settings that advice may change, as a plan has them. Pre-vote is there only if it is on.
pub fn values(plan: &Plan, system: System) -> Values {
    let stage = Stage::of(plan, system);
    let mut values = timer_values(system, stage.timers).unwrap_or_default();
    values.extend(stage.lease.map(lease_value));
    values.extend(pre_vote_value(system).filter(|_| stage.pre_vote));
    values
}

/// A name for these timers, to be used within a sentence; `None` if the system does not accept them.
pub(crate) fn name(plan: &Plan, system: System, timers: Setting) -> Option<String> {
    timer_values(system, timers)?;

    // The best name is the system's own setting, but only if that is a single line. Where the user's form
    // needs several lines, the system's usual form may not.
    let mut plan = with_timers(plan, timers);
    plan.cluster.written_as.retain(|pattern| !spelling::place_and_text(pattern).1.contains('\n'));
    match spelling::lines(&edits(&plan, system, false)).as_slice() {
        [line] => Some(line.clone()),
        _ => Some(format!("election timeouts from {} to {}", timers.least, timers.most)),
    }
}

/// These timers by the names of the system's settings, such as `raft_multiplier = 2`; `None` if the plan
/// imitates no system that accepts them.
pub fn in_terms_of_system(plan: &Plan, timers: Setting) -> Option<String> {
    let values = needed_timer_values(plan, plan.cluster.system?, timers);
    let settings: Vec<String> =
        values.iter().map(|(key, value)| format!("{} = {value}", key.last())).collect();
    (!settings.is_empty()).then(|| settings.join(", "))
}

/// The values that the user of a plan has to write to get these timers; empty if the system refuses them.
fn needed_timer_values(plan: &Plan, system: System, timers: Setting) -> Values {
    let mut values = timer_values(system, timers).unwrap_or_default();

    // TiKV derives both ends of the range of its timeouts, unless settings overrule that. Such a setting is
    // written only if the user has it already, or if the derived value would be wrong.
    let most_is_derived = timers.most == timers.least.saturating_mul(2);
    values.retain(|(key, _)| {
        let is_needed = *key == spelling::TIKV_MOST && !most_is_derived;
        !key.overrules || is_needed || spelling::has(&plan.cluster.written_as, *key)
    });
    values
}

/// The system's values for these timers; `None` if it has no such settings, or would refuse them.
fn timer_values(system: System, timers: Setting) -> Option<Values> {
    if real(timers).refusal(system).is_some() {
        return None;
    }

    // A multiplier of 1 gives an election timeout of 1 s.
    let millis = Millis::of(timers);
    let multiplier = |key| vec![(key, (millis.least / 1_000).to_string())];
    Some(match system {
        System::Etcd => vec![
            (spelling::HEARTBEAT_INTERVAL, millis.heartbeat.to_string()),
            (spelling::ELECTION_TIMEOUT, millis.least.to_string()),
        ],
        System::Pd => vec![
            (spelling::PD_TICK, quoted_millis(timers.heartbeat)),
            (spelling::PD_ELECTION, quoted_millis(timers.least)),
        ],
        System::Consul => multiplier(spelling::CONSUL_MULTIPLIER),
        System::Nomad => multiplier(spelling::NOMAD_MULTIPLIER),
        System::Vault => multiplier(spelling::VAULT_MULTIPLIER),
        System::Tikv => tikv_values(timers),
        _ => return None,
    })
}

const fn real(timers: Setting) -> RealTimers {
    RealTimers::new(timers.heartbeat, (timers.least, timers.most))
}

/// Timers in whole milliseconds.
struct Millis {
    heartbeat: u64,
    least: u64,
    most: u64,
}

impl Millis {
    /// These timers, rounded down.
    const fn of(timers: Setting) -> Self {
        Self {
            heartbeat: timers.heartbeat.nanos() / MILLISECOND,
            least: timers.least.nanos() / MILLISECOND,
            most: timers.most.nanos() / MILLISECOND,
        }
    }
}

/// TiKV's values for these timers: the length of a tick, and each timer as a number of ticks.
fn tikv_values(timers: Setting) -> Values {
    let tick = tikv_tick(timers);
    let in_ticks = |time: Duration| (time.nanos() / tick.nanos()).to_string();
    vec![
        (spelling::TIKV_TICK, quoted_millis(tick)),
        (spelling::TIKV_HEARTBEAT, in_ticks(timers.heartbeat)),
        (spelling::TIKV_ELECTION, in_ticks(timers.least)),
        (spelling::TIKV_LEAST, in_ticks(timers.least)),
        (spelling::TIKV_MOST, in_ticks(timers.most)),
    ]
}

/// The longest tick of TiKV in which these timers can be counted, with at least two ticks to a heartbeat.
///
/// A heartbeat of 2 s with timeouts from 10 s to 20 s gives 1 s.
fn tikv_tick(timers: Setting) -> Duration {
    let Millis { heartbeat, least, most } = Millis::of(timers);
    let longest = (heartbeat / 2).min(TIKV_LONGEST_TICK);

    let divides_all = |tick: &u64| [heartbeat, least, most].iter().all(|time| time.is_multiple_of(*tick));
    Duration::from_millis((1..=longest).rfind(divides_all).unwrap_or(1))
}

/// A time as a string of TOML, such as `"500ms"` with its quotes.
fn quoted_millis(time: Duration) -> String {
    format!("\"{}ms\"", time.nanos() / MILLISECOND)
}

fn lease_value(lease: Duration) -> (Key, String) {
    (spelling::TIKV_LEASE, quoted_millis(lease))
}

/// The lease that goes with these timers, if the system has a setting for it.
fn usual_lease(system: System, timers: Setting) -> Option<Duration> {
    (system == System::Tikv)
        .then(|| RealTimers::longest_lease(timers.least, tikv_tick(timers)).min(TIKV_LEASE))
}

/// For how long any leader of a plan may answer reads without having heard from a majority.
///
/// The scenario's way of reading is ignored. An imported scenario uses ReadIndex if its members' timers
/// differ, but the real system still uses leases.
pub(crate) fn longest_lease(plan: &Plan, system: System) -> Duration {
    // These two confirm each read with a majority.
    if matches!(system, System::Etcd | System::Pd) {
        return Duration::ZERO;
    }

    // A lease lasts for the leader's minimum election timeout, unless a setting shortens it.
    let timeouts = plan.machines().map(|machine| machine.raft.election_timeout.0);
    let timeout = timeouts.max().unwrap_or(Duration::ZERO);
    let lease = plan.cluster.raft.quirks.max_lease.map_or(timeout, |max_lease| max_lease.min(timeout));
    if !uses_hashicorp_raft(system) {
        return lease;
    }

    // HashiCorp's leader answers only until it steps down, by default after half its timeout.
    let half_timeout = Duration::from_nanos(timeout.nanos() / 2);
    lease.min(plan.cluster.raft.quirks.quorum_timeout.unwrap_or(half_timeout))
}

/// The setting that turns pre-vote on, with its value; `None` if the system has no such setting.
pub(crate) fn pre_vote_value(system: System) -> Option<(Key, String)> {
    let (key, value) = match system {
        System::Etcd => (spelling::PRE_VOTE, true),
        System::Pd => (spelling::PD_PRE_VOTE, true),
        System::Consul => (spelling::CONSUL_NO_PRE_VOTE, false),
        System::Tikv => (spelling::TIKV_PRE_VOTE, true),
        _ => return None,
    };
    Some((key, value.to_string()))
}

/// Whether the user's release of a system has a setting for pre-vote.
pub(crate) fn can_set_pre_vote(plan: &Plan, system: System) -> bool {
    pre_vote_value(system).is_some() && !spelling::predate_pre_vote(&plan.cluster.written_as)
}

/// Whether all nodes of a plan ask for pre-votes.
pub(crate) fn has_pre_vote(plan: &Plan) -> bool {
    plan.machines().all(|machine| machine.raft.pre_vote)
}

/// The plan with pre-vote on all nodes.
pub(crate) fn with_pre_vote(mut plan: Plan) -> Plan {
    plan.cluster.raft.pre_vote = true;
    for overrides in plan.cluster.overrides.values_mut() {
        overrides.pre_vote = None;
    }
    plan
}

/// Whether some node of a plan has other timers than those of the cluster.
pub(crate) fn timers_differ(plan: &Plan) -> bool {
    let cluster = &plan.cluster.raft;
    plan.machines().any(|machine| {
        machine.raft.heartbeat != cluster.heartbeat
            || machine.raft.election_timeout != cluster.election_timeout
    })
}

/// The plan with these timers on all nodes, and a lease that fits them.
pub fn with_timers(plan: &Plan, timers: Setting) -> Plan {
    let timers_change = Setting::of(plan) != timers || timers_differ(plan);
    let mut plan = timers.put(plan.clone());

    // A lease that the user has set for the old timers may not fit the new ones.
    if timers_change
        && plan.cluster.raft.quirks.max_lease.is_some()
        && let Some(system) = plan.cluster.system
        && let Some(lease) = usual_lease(system, timers)
    {
        plan.cluster.raft.quirks.max_lease = Some(lease);
    }

    // Single nodes lose their own timers. Entries that are empty then go, so that equal plans compare equal.
    for overrides in plan.cluster.overrides.values_mut() {
        overrides.heartbeat = None;
        overrides.election_timeout = None;
    }
    plan.cluster.overrides.retain(|_, overrides| *overrides != Default::default());
    plan
}

/// Whether a change of a plan leaves alone what is built into the real system that it imitates: its threads,
/// its transport and its protocol with clients. A plan that imitates no system may change in any way.
pub(crate) fn keeps_design(before: &Plan, after: &Plan) -> bool {
    if before.cluster.system.is_none() {
        return true;
    }

    // The change may add a node, so compare only the nodes that both plans have.
    let same_threads = before.cluster.cpu == after.cluster.cpu
        && before.machines().zip(after.machines()).all(|(old, new)| old.blocking == new.blocking);

    let same_transport = before.cluster.raft.flow == after.cluster.raft.flow
        && before.cluster.rpc.breaker == after.cluster.rpc.breaker
        && before.cluster.rpc.serial == after.cluster.rpc.serial
        && before.cluster.rpc.send_queue == after.cluster.rpc.send_queue
        && before.cluster.rpc.reconnect_backoff == after.cluster.rpc.reconnect_backoff;

    let sessions = |plan: &Plan| plan.clients.as_ref().map(|clients| clients.sessions);
    let same_protocol =
        before.cluster.rpc.forward == after.cluster.rpc.forward && sessions(before) == sessions(after);

    same_threads && same_transport && same_protocol
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Timers with this heartbeat and timeouts of up to twice `least`, in milliseconds.
    fn timers(heartbeat: u64, least: u64) -> Setting {
        let millis = Duration::from_millis;
        Setting { least: millis(least), most: millis(2 * least), heartbeat: millis(heartbeat) }
    }

    #[test]
    fn each_system_accepts_its_usual_choices() {
        for (name, system) in squall_import::SYSTEMS {
            for choice in choices(system) {
                assert!(timer_values(system, choice).is_some(), "{name}: {choice:?}");
            }
        }
    }

    #[test]
    fn timers_beyond_the_limits_of_a_system_are_refused() {
        let accepts = |system, heartbeat, least| timer_values(system, timers(heartbeat, least)).is_some();
        assert!(accepts(System::Etcd, 200, 1_000));
        assert!(!accepts(System::Etcd, 201, 1_000), "fewer than five heartbeats");
        assert!(!accepts(System::Etcd, 100, 50_001));

        assert!(!accepts(System::Consul, 150, 1_500), "no whole multiplier");
        assert!(!accepts(System::Consul, 1_100, 11_000));
        assert!(accepts(System::Vault, 1_100, 11_000));
    }

    #[test]
    fn the_lease_of_tikv_ends_a_tick_before_the_timeout() {
        assert_eq!(tikv_tick(timers(2_000, 10_000)), Duration::from_secs(1));
        assert_eq!(usual_lease(System::Tikv, timers(400, 2_000)), Some(Duration::from_millis(1_800)));
        assert_eq!(usual_lease(System::Tikv, timers(4_000, 20_000)), Some(TIKV_LEASE));
        assert_eq!(usual_lease(System::Etcd, timers(100, 1_000)), None);
    }
}
