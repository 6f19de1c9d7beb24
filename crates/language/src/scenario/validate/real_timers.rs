//! The timers that real systems refuse. `docs/systems.md` names the sources.

use crate::scenario::notes::Notes;
use crate::scenario::path::CLUSTER;
use squall_core::plan::{Plan, System};
use squall_core::time::Duration;

/// etcd's limits for its election timeout: at least this many heartbeats, and at most this long.
const ETCD_FEWEST_HEARTBEATS: u64 = 5;
const ETCD_LONGEST: Duration = Duration::from_secs(50);

/// The election timeouts of hashicorp/raft with a multiplier of 1, and with the greatest one that Consul and
/// Nomad accept.
const HASHICORP_SHORTEST: Duration = Duration::from_secs(1);
const HASHICORP_LONGEST: Duration = Duration::from_secs(10);

/// Why a real system can't run with some timers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RefusedTimers {
    /// The system.
    pub system: System,
    /// The rule that they break, as a clause.
    pub rule: &'static str,
    /// The nearest election timeout that the system accepts; none if the heartbeat is too long for any.
    nearest: Option<Duration>,
}

impl RefusedTimers {
    /// Checks a heartbeat, and the shortest election timeout of a range.
    pub fn of(system: System, heartbeat: Duration, timeout: Duration) -> Option<Self> {
        let (least, most, rule) = match system {
            System::Etcd | System::Pd => (
                heartbeat.saturating_mul(ETCD_FEWEST_HEARTBEATS),
                ETCD_LONGEST,
                "its election timeout is at least 5 heartbeats, and at most 50s",
            ),
            System::Consul | System::Nomad => {
                (HASHICORP_SHORTEST, HASHICORP_LONGEST, "its election timeout is from 1s to 10s")
            }
            System::Vault => {
                (HASHICORP_SHORTEST, timeout.max(HASHICORP_SHORTEST), "its election timeout is at least 1s")
            }
            _ => return None,
        };
        let nearest = (least <= most).then(|| timeout.clamp(least, most));
        (nearest != Some(timeout)).then_some(Self { system, rule, nearest })
    }

    /// Checks the timers of each node, if the plan imitates a system.
    pub fn of_plan(plan: &Plan) -> Option<Self> {
        let system = plan.cluster.system?;
        plan.machines().find_map(|node| Self::of(system, node.raft.heartbeat, node.raft.election_timeout.0))
    }
}

pub(super) fn warn(plan: &Plan, notes: &mut Notes<'_>) {
    let Some(refused) = RefusedTimers::of_plan(plan) else { return };
    let message = format!("{} refuses these timers: {}", refused.system.name(), refused.rule);
    let help = match refused.nearest {
        Some(least) => {
            format!("write, for example, `election_timeout: (\"{least}\", \"{}\")`", least.saturating_mul(2))
        }
        None => "shorten the heartbeat".into(),
    };

    let (raft, cluster) = (CLUSTER.field("raft"), &plan.cluster.raft);
    let (timeout, heartbeat) = (raft.field("election_timeout"), raft.field("heartbeat"));
    if RefusedTimers::of(refused.system, cluster.heartbeat, cluster.election_timeout.0) == Some(refused) {
        notes.warn(notes.first_written([&timeout, &heartbeat]), message, help);
    } else {
        notes.warn(&CLUSTER.field("nodes"), message, "change the timers of the nodes that have their own");
    }
}

#[cfg(test)]
mod tests {
    use crate::scenario::read;

    #[test]
    fn timers_beyond_the_limits_of_a_system_get_a_warning() {
        for (cluster, is_refused) in [
            (r#"like: Etcd, raft: (election_timeout: ("499ms", "1s"))"#, true),
            (r#"like: Etcd, raft: (election_timeout: ("500ms", "1s"))"#, false),
            (r#"like: Etcd, raft: (election_timeout: ("51s", "102s"))"#, true),
            (r#"like: Etcd, raft: (heartbeat: "11s", election_timeout: ("50s", "100s"))"#, true),
            (r#"like: Etcd, nodes: [(node: 2, heartbeat: "300ms")]"#, true),
            (r#"like: Pd, raft: (heartbeat: "1s")"#, true),
            (r#"like: Nomad, raft: (election_timeout: ("900ms", "1800ms"))"#, true),
            (r#"like: Consul, raft: (election_timeout: ("10s", "20s"))"#, false),
            (r#"like: Consul, raft: (election_timeout: ("11s", "22s"))"#, true),
            (r#"like: Vault, raft: (election_timeout: ("11s", "22s"))"#, false),
            (r#"raft: (heartbeat: "100ms")"#, false),
        ] {
            let text =
                format!(r#"(format: 1, name: "a", duration: "600s", cluster: (voters: 3, {cluster}))"#);
            let (_, warnings) = read(&text).unwrap();
            let warns = warnings.iter().any(|warning| warning.problem().message().contains("refuses these"));
            assert_eq!(warns, is_refused, "{cluster}");
        }
    }
}
