//! The timers that each real system accepts, and the values of its settings for them.

use super::Setting;
use crate::import::spelling::{self, Key, Values};
use squall_core::plan::{Plan, System};

use squall_core::time::Duration;

const MILLISECOND: u64 = 1_000_000;

/// The default of TiKV.
const TIKV_LEASE: Duration = Duration::from_secs(9);

/// The usual choices of timers for a system, the shortest first.
pub(super) fn choices(system: System) -> Vec<Setting> {
    let (timeouts, heartbeats): (&[u64], u64) = match system {
        System::Consul | System::Nomad | System::Vault => (&[1_000, 2_000, 3_000, 5_000, 7_000, 10_000], 10),
        System::Tikv => (&[1_000, 2_000, 3_000, 5_000, 10_000, 20_000, 50_000], 5),
        _ => (&[250, 500, 750, 1_000, 1_500, 2_000, 3_000, 5_000, 10_000, 20_000, 50_000], 10),
    };
    timeouts
        .iter()
        .map(move |millis| {
            let [least, most, heartbeat] =
                [*millis, 2 * millis, millis / heartbeats].map(Duration::from_millis);
            Setting { least, most, heartbeat }
        })
        .collect()
}

/// Whether a system is built on hashicorp/raft.
pub(super) const fn uses_hashicorp_raft(system: System) -> bool {
    matches!(system, System::Consul | System::Nomad | System::Vault)
}

/// The settings that advice may change, as all members have them before or after a rolling restart.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Stage {
    pub(super) timers: Setting,
    /// The longest lease, if the system has a setting for it.
    pub(super) lease: Option<Duration>,
    /// Whether all members ask for pre-votes.
    pub(super) pre_vote: bool,
}

impl Stage {
    /// The present settings of a plan.
    pub(super) fn of(plan: &Plan, system: System) -> Self {
        let timers = Setting::of(plan);
        let lease = usual_lease(system, timers).map(|usual| plan.extras.raft.max_lease.unwrap_or(usual));
        Self { timers, lease, pre_vote: plan.machines().all(|machine| machine.raft.pre_vote) }
    }

    /// The settings of a plan once it has these timers.
    pub(super) fn with_timers(plan: &Plan, system: System, timers: Setting) -> Self {
        Self::of(&with_timers(plan, timers), system)
    }

    /// The plan with these settings on all nodes.
    pub(super) fn put(self, plan: &Plan) -> Plan {
        let mut plan = with_timers(plan, self.timers);
        plan.extras.raft.max_lease = self.lease.or(plan.extras.raft.max_lease);
        if self.pre_vote {
            plan.cluster.raft.pre_vote = true;
            plan.extras.nodes.values_mut().for_each(|own| own.pre_vote = None);
        }
        plan
    }

    /// Whether the system has such settings, and starts with them.
    pub(super) fn is_accepted(self, system: System) -> bool {
        let fits = |lease| lease <= longest_tikv_lease(self.timers);
        timer_values(system, self.timers).is_some() && self.lease.is_none_or(fits)
    }

    /// The lines that lead to these settings from those of a plan, in its user's form.
    pub(super) fn lines(self, before: &Plan, system: System) -> Vec<String> {
        let old = Self::of(before, system);
        let has_new_timers = with_timers(before, self.timers).machines().ne(before.machines());
        let mut values = self.values(before, system);
        values.retain(|(key, _)| match *key {
            spelling::TIKV_LEASE => self.lease != old.lease,
            _ => has_new_timers,
        });
        values.extend(pre_vote(system).filter(|_| self.pre_vote && !old.pre_vote));
        spelling::lines(system, &before.extras.written_as, &values)
    }

    /// The values of its timers and its lease.
    fn values(self, plan: &Plan, system: System) -> Values {
        let mut values = timer_values(system, self.timers).unwrap_or_default();

        // TiKV derives the range of its timeouts, unless that is set or has to be.
        let is_derived = self.timers.most == self.timers.least.saturating_mul(2);
        values.retain(|(key, _)| {
            let is_needed = *key == spelling::TIKV_MOST && !is_derived;
            !key.overrules || is_needed || spelling::has(&plan.extras.written_as, *key)
        });
        values.extend(self.lease.map(|lease| (spelling::TIKV_LEASE, in_milliseconds(lease))));
        values
    }
}

/// The timers of a plan that is like this system, and with `adds_pre_vote` that too, as its user writes them.
pub(super) fn spelt(plan: &Plan, system: System, adds_pre_vote: bool) -> Vec<String> {
    let mut values = Stage::of(plan, system).values(plan, system);
    values.extend(pre_vote(system).filter(|_| adds_pre_vote));
    spelling::lines(system, &plan.extras.written_as, &values)
}

/// A name for these timers: the system's settings if they fit in one line, in the user's form if that needs
/// no more. `None` if the system does not accept them.
pub(super) fn name(plan: &Plan, system: System, timers: Setting) -> Option<String> {
    timer_values(system, timers)?;
    let mut plan = with_timers(plan, timers);
    plan.extras.written_as.retain(|pattern| !pattern.contains('\n'));

    Some(match &spelt(&plan, system, false)[..] {
        [line] => line.clone(),
        _ => format!("election timeouts from {} to {}", timers.least, timers.most),
    })
}

/// Whether the members of a plan have different timers.
pub(super) fn timers_differ(plan: &Plan) -> bool {
    let usual = &plan.cluster.raft;
    plan.machines().any(|machine| {
        (machine.raft.heartbeat, machine.raft.election_timeout) != (usual.heartbeat, usual.election_timeout)
    })
}

/// The system's values for these timers; `None` if it has no such settings, or would refuse them.
fn timer_values(system: System, timers: Setting) -> Option<Values> {
    let millis =
        |time: Duration| time.nanos().is_multiple_of(MILLISECOND).then(|| time.nanos() / MILLISECOND);
    let (least, most, heartbeat) = (millis(timers.least)?, millis(timers.most)?, millis(timers.heartbeat)?);
    let number = |key, value: u64| (key, value.to_string());

    let suits_etcd = most == 2 * least && (5 * heartbeat..=50_000).contains(&least);
    let multiplier =
        Some(least / 1_000).filter(|it| [heartbeat, least, most] == [100 * it, 1_000 * it, 2_000 * it]);
    let up_to_ten = multiplier.filter(|it| *it <= 10);
    Some(match system {
        System::Etcd if suits_etcd => {
            vec![number(spelling::HEARTBEAT_INTERVAL, heartbeat), number(spelling::ELECTION_TIMEOUT, least)]
        }
        System::Pd if suits_etcd => vec![
            (spelling::PD_TICK, in_milliseconds(timers.heartbeat)),
            (spelling::PD_ELECTION, in_milliseconds(timers.least)),
        ],
        System::Consul => vec![number(spelling::CONSUL_MULTIPLIER, up_to_ten?)],
        System::Nomad => vec![number(spelling::NOMAD_MULTIPLIER, up_to_ten?)],
        System::Vault => vec![number(spelling::VAULT_MULTIPLIER, multiplier?)],
        System::Tikv if heartbeat < least && least < most => {
            let tick = tikv_tick(timers);
            let ticks = |key, millis: u64| number(key, millis * MILLISECOND / tick.nanos());
            vec![
                (spelling::TIKV_TICK, in_milliseconds(tick)),
                ticks(spelling::TIKV_HEARTBEAT, heartbeat),
                ticks(spelling::TIKV_ELECTION, least),
                ticks(spelling::TIKV_LEAST, least),
                ticks(spelling::TIKV_MOST, most),
            ]
        }
        _ => return None,
    })
}

fn in_milliseconds(time: Duration) -> String {
    format!("\"{}ms\"", time.nanos() / MILLISECOND)
}

/// The longest tick of TiKV in which these timers can be counted, with at least two to a heartbeat.
fn tikv_tick(Setting { least, most, heartbeat }: Setting) -> Duration {
    let [least, most, heartbeat] = [least, most, heartbeat].map(|time| time.nanos() / MILLISECOND);
    let divides_all = |tick: &u64| [heartbeat, least, most].iter().all(|time| time.is_multiple_of(*tick));
    Duration::from_millis((1..=(heartbeat / 2).min(60_000)).rev().find(divides_all).unwrap_or(1))
}

/// The lease that goes with these timers, if the system has a setting for it.
fn usual_lease(system: System, timers: Setting) -> Option<Duration> {
    (system == System::Tikv).then(|| longest_tikv_lease(timers).min(TIKV_LEASE))
}

/// TiKV starts only if its lease ends a tick before the election timeout.
fn longest_tikv_lease(timers: Setting) -> Duration {
    Duration::from_nanos(timers.least.nanos().saturating_sub(tikv_tick(timers).nanos()))
}

/// For how long any leader of a plan may answer reads without having heard from a majority.
pub(super) fn longest_lease(plan: &Plan, system: System) -> Duration {
    let timeouts = plan.machines().map(|machine| machine.raft.election_timeout.0);
    // The real system has its leases whatever the scenario says, which reads by index if timers differ.
    let has_leases = !matches!(system, System::Etcd | System::Pd);
    let timeout = timeouts.max().filter(|_| has_leases).unwrap_or(Duration::ZERO);

    // HashiCorp's leader steps down after half its timeout.
    let steps_down = matches!(system, System::Consul | System::Nomad | System::Vault)
        .then(|| plan.extras.raft.quorum_timeout.unwrap_or(Duration::from_nanos(timeout.nanos() / 2)));
    [plan.extras.raft.max_lease, steps_down].into_iter().flatten().fold(timeout, Duration::min)
}

/// The setting that turns pre-vote on, if the system has one.
pub(super) fn pre_vote(system: System) -> Option<(Key, String)> {
    let (key, value) = match system {
        System::Etcd => (spelling::PRE_VOTE, true),
        System::Pd => (spelling::PD_PRE_VOTE, true),
        System::Consul => (spelling::CONSUL_NO_PRE_VOTE, false),
        System::Tikv => (spelling::TIKV_PRE_VOTE, true),
        _ => return None,
    };
    Some((key, value.to_string()))
}

/// The plan with these timers on all nodes, and a lease that fits them.
pub(super) fn with_timers(plan: &Plan, setting: Setting) -> Plan {
    let has_other_timers = Setting::of(plan) != setting || timers_differ(plan);
    let mut plan = setting.put(plan.clone());
    if let Some(lease) = plan.extras.raft.max_lease.as_mut().filter(|_| has_other_timers) {
        *lease = plan.extras.system.and_then(|system| usual_lease(system, setting)).unwrap_or(*lease);
    }
    plan.extras.nodes.values_mut().for_each(|own| (own.heartbeat, own.election_timeout) = (None, None));
    plan.extras.nodes.retain(|_, own| *own != Default::default());
    plan
}

/// Whether a change leaves alone what is built into a real system: its threads, its transport and its
/// protocol with clients.
pub(super) fn keeps_design(before: &Plan, after: &Plan) -> bool {
    let design = |plan: &Plan| {
        let (cluster, extras) = (&plan.cluster, &plan.extras);
        let has_blocking: Vec<bool> =
            plan.machines().take(before.cluster.nodes() as usize).map(|it| it.blocking).collect();
        let calls = (
            cluster.breaker,
            extras.forwards,
            extras.serial_calls,
            extras.send_queue,
            extras.reconnect_backoff,
        );
        (has_blocking, cluster.cpu, cluster.raft.flow, calls, plan.clients.as_ref().map(|it| it.sessions))
    };
    before.extras.system.is_none() || design(before) == design(after)
}
