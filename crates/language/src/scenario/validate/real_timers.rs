//! The timers that each real system can have.
//!
//! These are the only such rules: `from`, `check`, the ranking, plans and advice all ask here. The versions
//! of the sources are those in `replica/operations`.

use crate::scenario::notes::Notes;
use crate::scenario::path::CLUSTER;
use crate::scenario::schema;
use squall_core::plan::{Plan, System};
use squall_core::replica::Options;
use squall_core::time::Duration;

/// The limits in `Validate` of etcd's `embed/config.go`: the fewest heartbeats, and the longest timeout.
const ETCD_FEWEST_HEARTBEATS: u64 = 5;
const ETCD_LONGEST: Duration = Duration::from_secs(50);

/// `DefaultConfig` in hashicorp/raft's `config.go` has this election timeout, which a multiplier scales.
const HASHICORP_UNIT: Duration = Duration::from_secs(1);
/// `heartbeat` in its `replication.go` sends this many heartbeats in that time.
const HASHICORP_HEARTBEATS: u64 = 10;

/// The settings of all systems count in whole milliseconds at best.
const MILLISECOND: Duration = Duration::from_millis(1);

/// The timers of one server.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RealTimers {
    heartbeat: Duration,
    least: Duration,
    most: Duration,
    lease: Option<Duration>,
    /// The tick in which TiKV counts them.
    tick: Duration,
}

/// Why a real system can't run with some timers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RefusedTimers {
    /// The system.
    pub system: System,
    /// The rule that they break, as a clause.
    pub rule: &'static str,
}

impl RealTimers {
    /// `MaxRaftMultiplier` of Consul and Nomad. Vault has no such limit.
    pub const GREATEST_MULTIPLIER: u64 = 10;

    /// A heartbeat interval and a range of election timeouts.
    pub const fn new(heartbeat: Duration, (least, most): (Duration, Duration)) -> Self {
        Self { heartbeat, least, most, lease: None, tick: MILLISECOND }
    }

    /// These timers with a lease, for a TiKV with this tick.
    #[must_use]
    pub const fn with_lease(self, lease: Option<Duration>, tick: Duration) -> Self {
        Self { lease, tick, ..self }
    }

    /// The longest lease with which TiKV starts: it has to end a tick before the election timeout.
    pub const fn longest_lease(election_timeout: Duration, tick: Duration) -> Duration {
        Duration::from_nanos(election_timeout.nanos().saturating_sub(tick.nanos()))
    }

    /// Why this system can't have them; `None` if it can.
    pub fn refusal(self, system: System) -> Option<RefusedTimers> {
        let Self { heartbeat, least, most, lease, tick } = self;
        let is_whole = |time: &Duration, unit: Duration| time.nanos().is_multiple_of(unit.nanos());

        // `resetRandomizedElectionTimeout` in etcd's raft, and `randomTimeout` in HashiCorp's.
        let doubles = (most == least.saturating_mul(2), "its longest election timeout is twice its shortest");
        let has_no_lease = (lease.is_none(), "it has no setting for `max_lease`");
        let in_milliseconds = (
            [heartbeat, least, most].iter().all(|time| is_whole(time, MILLISECOND)),
            "its timers are whole milliseconds",
        );

        let rules: &[(bool, &str)] = match system {
            System::Etcd | System::Pd => &[
                (
                    (heartbeat.saturating_mul(ETCD_FEWEST_HEARTBEATS)..=ETCD_LONGEST).contains(&least),
                    "its election timeout is at least 5 heartbeats, and at most 50s",
                ),
                doubles,
                in_milliseconds,
                has_no_lease,
            ],
            // `Config::validate` in TiKV's `config.rs`.
            System::Tikv => &[
                (heartbeat < least && least < most, "its election timeouts are a range above its heartbeat"),
                in_milliseconds,
                (
                    lease.is_none_or(|lease| lease <= Self::longest_lease(least, tick)),
                    "its lease ends a tick before its election timeout",
                ),
            ],
            // Consul's `agent/config/builder.go`, Nomad's `command/agent/agent.go`, and `ApplyConfigSettings`
            // in Vault's `physical/raft`.
            _ => &[
                match system {
                    System::Vault => (least >= HASHICORP_UNIT, "its election timeout is at least 1s"),
                    _ => (
                        (HASHICORP_UNIT..=longest_timeout(system)).contains(&least),
                        "its election timeout is from 1s to 10s",
                    ),
                },
                (is_whole(&least, HASHICORP_UNIT), "its election timeout is a whole number of seconds"),
                doubles,
                (heartbeat == hashicorp_heartbeat(least), "its heartbeat is a tenth of its election timeout"),
                has_no_lease,
            ],
        };
        rules.iter().find(|(holds, _)| !holds).map(|&(_, rule)| RefusedTimers { system, rule })
    }

    /// Timers near these that the system can have, as the fields of a scenario.
    fn example(self, system: System) -> String {
        let unit = if has_one_multiplier(system) { HASHICORP_UNIT } else { MILLISECOND };
        let whole = |time: Duration, unit: Duration| unit.saturating_mul(time.nanos().div_ceil(unit.nanos()));

        let least = match system {
            System::Etcd | System::Pd => {
                self.least.max(self.heartbeat.saturating_mul(ETCD_FEWEST_HEARTBEATS))
            }
            _ => self.least,
        };
        let least = whole(least, unit).min(longest_timeout(system));
        let near = |heartbeat| Self::new(heartbeat, (least, least.saturating_mul(2)));

        let mut fields = format!("election_timeout: (\"{least}\", \"{}\")", least.saturating_mul(2));
        if near(self.heartbeat).refusal(system).is_some() {
            fields = format!("heartbeat: \"{}\", {fields}", whole(hashicorp_heartbeat(least), MILLISECOND));
        }
        fields
    }
}

const fn has_one_multiplier(system: System) -> bool {
    matches!(system, System::Consul | System::Nomad | System::Vault)
}

const fn hashicorp_heartbeat(election_timeout: Duration) -> Duration {
    Duration::from_nanos(election_timeout.nanos().div_ceil(HASHICORP_HEARTBEATS))
}

const fn longest_timeout(system: System) -> Duration {
    match system {
        System::Etcd | System::Pd => ETCD_LONGEST,
        System::Consul | System::Nomad => HASHICORP_UNIT.saturating_mul(RealTimers::GREATEST_MULTIPLIER),
        _ => Duration::from_nanos(u64::MAX),
    }
}

impl RefusedTimers {
    /// Checks the timers of each node and of each `Configure`, if the plan imitates a system.
    pub fn of_plan(plan: &Plan) -> Option<Self> {
        let (system, cluster) = (plan.cluster.system?, &plan.cluster.raft);
        plan.all_options().find_map(|mut options| {
            // Another election timeout for a node stands for another multiplier.
            let has_only_own_timeout = options.heartbeat == cluster.heartbeat
                && options.election_timeout != cluster.election_timeout;
            if has_one_multiplier(system) && has_only_own_timeout {
                options.heartbeat = hashicorp_heartbeat(options.election_timeout.0);
            }
            Self::of_options(system, &options)
        })
    }

    fn of_options(system: System, options: &Options) -> Option<Self> {
        let quirks = &options.quirks;
        let rule = match (quirks.candidate_timeout, quirks.quorum_timeout) {
            (Some(_), _) => "it has no setting for `candidate_timeout`",
            (_, Some(_)) => "it has no setting for `quorum_timeout`",
            // A plan does not tell TiKV's tick, which may be as short as any timer.
            (None, None) => {
                return timers_of(options).with_lease(quirks.max_lease, MILLISECOND).refusal(system);
            }
        };
        Some(Self { system, rule })
    }
}

const fn timers_of(options: &Options) -> RealTimers {
    RealTimers::new(options.heartbeat, options.election_timeout)
}

/// Lets the heartbeat follow the election timeout where one multiplier sets both, unless it is written.
pub(super) fn derive_heartbeat(cluster: &mut schema::Cluster, notes: &Notes<'_>) {
    let is_written = notes.is_written(&CLUSTER.field("raft").field("heartbeat"));
    let timeout = cluster.raft.election_timeout.0;
    if cluster.like.is_some_and(has_one_multiplier) && !is_written && timeout >= MILLISECOND {
        cluster.raft.heartbeat = hashicorp_heartbeat(timeout);
    }
}

pub(super) fn warn(plan: &Plan, notes: &mut Notes<'_>) {
    let Some(refused) = RefusedTimers::of_plan(plan) else { return };
    let (system, options) = (refused.system, &plan.cluster.raft);
    let message = format!("{} refuses these timers: {}", system.name(), refused.rule);
    if RefusedTimers::of_options(system, options) != Some(refused) {
        let (nodes, like) = (CLUSTER.field("nodes"), CLUSTER.field("like"));
        let help = "change the timers of the nodes that have their own, or those in `Configure`";
        return notes.warn(notes.first_written([&nodes, &like]), message, help);
    }

    let raft = CLUSTER.field("raft");
    if timers_of(options).refusal(system) == Some(refused) {
        let (timeout, heartbeat) = (raft.field("election_timeout"), raft.field("heartbeat"));
        let help = format!("write, for example, `{}`", timers_of(options).example(system));
        return notes.warn(notes.first_written([&timeout, &heartbeat]), message, help);
    }

    let others = ["candidate_timeout", "quorum_timeout", "max_lease"].map(|field| raft.field(field));
    let help = match system {
        System::Tikv if refused.rule.contains("lease") => "shorten it, or remove it",
        _ => "remove it",
    };
    notes.warn(notes.first_written([&others[0], &others[1], &others[2]]), message, help);
}

#[cfg(test)]
mod tests {
    use crate::scenario::{Warning, read};

    fn refusal(cluster: &str) -> Option<Warning> {
        let text = format!(r#"(format: 1, name: "a", duration: "600s", cluster: (voters: 3, {cluster}))"#);
        let (_, warnings) = read(&text).unwrap();
        warnings.into_iter().find(|warning| warning.problem().message().contains("refuses these"))
    }

    #[test]
    fn timers_that_a_system_can_not_have_get_a_warning() {
        for (cluster, is_refused) in [
            (r#"like: Etcd, raft: (election_timeout: ("499ms", "998ms"))"#, true),
            (r#"like: Etcd, raft: (election_timeout: ("500ms", "1s"))"#, false),
            (r#"like: Etcd, raft: (election_timeout: ("1s", "1100ms"))"#, true),
            (r#"like: Etcd, raft: (election_timeout: ("51s", "102s"))"#, true),
            (r#"like: Etcd, raft: (heartbeat: "11s", election_timeout: ("50s", "100s"))"#, true),
            (r#"like: Etcd, raft: (heartbeat: "1500us")"#, true),
            (r#"like: Etcd, raft: (quorum_timeout: "300ms")"#, true),
            (r#"like: Etcd, nodes: [(node: 2, heartbeat: "300ms")]"#, true),
            (r#"like: Pd, raft: (heartbeat: "1s")"#, true),
            (r#"like: Nomad, raft: (election_timeout: ("900ms", "1800ms"))"#, true),
            (r#"like: Consul, raft: (election_timeout: ("1500ms", "3s"))"#, true),
            (r#"like: Consul, raft: (election_timeout: ("2s", "4s"))"#, false),
            (r#"like: Consul, raft: (election_timeout: ("2s", "5s"))"#, true),
            (r#"like: Consul, raft: (heartbeat: "100ms")"#, true),
            (r#"like: Consul, raft: (max_lease: "1s")"#, true),
            (r#"like: Consul, nodes: [(node: 2, election_timeout: ("1s", "2s"))]"#, false),
            (r#"like: Consul, raft: (election_timeout: ("10s", "20s"))"#, false),
            (r#"like: Consul, raft: (election_timeout: ("11s", "22s"))"#, true),
            (r#"like: Vault, raft: (election_timeout: ("11s", "22s"))"#, false),
            (r#"like: Tikv, raft: (election_timeout: ("4s", "8s"), max_lease: "9s")"#, true),
            (r#"like: Tikv, raft: (election_timeout: ("10s", "12s"), max_lease: "9s")"#, false),
            (r#"raft: (heartbeat: "100ms")"#, false),
        ] {
            assert_eq!(refusal(cluster).is_some(), is_refused, "{cluster}");
        }
    }

    #[test]
    fn the_timers_that_a_warning_suggests_are_accepted() {
        for (system, timers) in [
            ("Etcd", r#"heartbeat: "100ms", election_timeout: ("1s", "1100ms")"#),
            ("Etcd", r#"heartbeat: "11s", election_timeout: ("50s", "100s")"#),
            ("Consul", r#"heartbeat: "500ms", election_timeout: ("1500ms", "3s")"#),
            ("Nomad", r#"heartbeat: "100ms", election_timeout: ("30s", "60s")"#),
        ] {
            let warning = refusal(&format!("like: {system}, raft: ({timers})")).unwrap();
            let suggested = warning.problem().help().split('`').nth(1).unwrap();
            assert!(refusal(&format!("like: {system}, raft: ({suggested})")).is_none(), "{suggested}");
        }
    }
}
