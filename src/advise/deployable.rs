//! The timers that each real system accepts, and how its settings spell them.

use super::Setting;
use squall_core::plan::{Plan, System};
use squall_core::time::Duration;

const MILLISECOND: u64 = 1_000_000;

/// The usual choices of timers for a system, the shortest first.
pub(super) fn choices(system: System) -> impl Iterator<Item = Setting> {
    let (timeouts, heartbeats): (&[u64], u64) = match system {
        System::Consul | System::Nomad | System::Vault => (&[1_000, 2_000, 3_000, 5_000, 7_000, 10_000], 10),
        System::Tikv => (&[1_000, 2_000, 3_000, 5_000, 10_000, 20_000, 50_000], 5),
        _ => (&[250, 500, 750, 1_000, 1_500, 2_000, 3_000, 5_000, 10_000, 20_000, 50_000], 10),
    };
    timeouts.iter().map(move |millis| {
        let [least, most, heartbeat] = [*millis, 2 * millis, millis / heartbeats].map(Duration::from_millis);
        Setting { least, most, heartbeat }
    })
}

/// These timers as the system's settings, a line for each; `None` if it has no such settings, or would refuse
/// them.
pub(super) fn spelt(system: System, Setting { least, most, heartbeat }: Setting) -> Option<Vec<String>> {
    let millis =
        |time: Duration| time.nanos().is_multiple_of(MILLISECOND).then(|| time.nanos() / MILLISECOND);
    let (least, most, heartbeat) = (millis(least)?, millis(most)?, millis(heartbeat)?);
    let suits_etcd = most == 2 * least && (5 * heartbeat..=50_000).contains(&least);
    let multiplier =
        Some(least / 1_000).filter(|it| [heartbeat, least, most] == [100 * it, 1_000 * it, 2_000 * it]);
    let up_to_ten = multiplier.filter(|it| *it <= 10);
    Some(match system {
        System::Etcd if suits_etcd => {
            vec![format!("--heartbeat-interval={heartbeat} --election-timeout={least}")]
        }
        System::Pd if suits_etcd => {
            vec![format!("tick-interval = \"{heartbeat}ms\""), format!("election-interval = \"{least}ms\"")]
        }
        System::Consul => vec![format!("performance {{ raft_multiplier = {} }}", up_to_ten?)],
        System::Nomad => vec![format!("server {{ raft_multiplier = {} }}", up_to_ten?)],
        System::Vault => vec![format!("storage \"raft\" {{ performance_multiplier = {} }}", multiplier?)],
        System::Tikv if least < most => raftstore(least, most, heartbeat),
        _ => return None,
    })
}

/// TiKV's settings for these timers in milliseconds. It starts only if its lease ends a tick before the
/// election timeout.
fn raftstore(least: u64, most: u64, heartbeat: u64) -> Vec<String> {
    let divides_all = |tick: &u64| [heartbeat, least, most].iter().all(|time| time.is_multiple_of(*tick));
    let tick = (1..=(heartbeat / 2).min(60_000)).rev().find(divides_all).unwrap_or(1);
    let mut lines = vec!["[raftstore]".into(), format!("raft-base-tick-interval = \"{tick}ms\"")];
    lines.push(format!("raft-heartbeat-ticks = {}", heartbeat / tick));
    lines.push(format!("raft-election-timeout-ticks = {}", least / tick));
    lines.extend((most != 2 * least).then(|| format!("raft-max-election-timeout-ticks = {}", most / tick)));
    lines.push(format!("raft-store-max-leader-lease = \"{}ms\"", (least - tick).min(9_000)));
    lines
}

/// The setting that turns pre-vote on, if the system has one.
pub(super) const fn pre_vote(system: System) -> Option<&'static str> {
    match system {
        System::Etcd => Some("--pre-vote=true"),
        System::Pd => Some("enable-prevote = true"),
        System::Consul => Some("raft_prevote_disabled = false"),
        System::Tikv => Some("prevote = true"),
        _ => None,
    }
}

/// The plan with these timers on all nodes.
pub(super) fn with_timers(plan: &Plan, setting: Setting) -> Plan {
    let mut plan = setting.put(plan.clone());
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
