//! The real systems that a cluster can be like, and the settings that each brings. `docs/systems.md` names
//! the sources.

use crate::scenario::vocabulary::Entry;
use squall_core::plan::System;
use squall_describe::describe;

/// A real system, with its rules and defaults: see `docs/systems.md`.
#[describe("System", of = System, non_exhaustive)]
enum Product {
    /// The etcd server, also within Kubernetes and k3s.
    Etcd,
    /// TiKV's Placement Driver, which embeds etcd.
    Pd,
    /// Consul's servers.
    Consul,
    /// Nomad's servers.
    Nomad,
    /// Vault with integrated storage.
    Vault,
    /// One region of TiKV.
    Tikv,
}

/// Fields that are marked `inherited`, each with a value as scenarios write it.
type Settings = &'static [(&'static str, &'static str)];

const ETCD_SERVER: Settings = &[
    ("transport", "Tcp"),
    ("pre_vote", "true"),
    ("check_quorum", "true"),
    ("sticky", "true"),
    ("announce_commits", "true"),
    ("max_inflight", "512"),
    ("read", "Index"),
    ("membership", "Single"),
    ("membership_when_applied", "true"),
    ("max_learners", "1"),
    ("refuse_early_promotion", "true"),
    ("blocking", "true"),
    ("refuse_when_down", "true"),
    ("hand_over", "true"),
];

const ETCD: Settings = &[
    ("heartbeat", r#""100ms""#),
    ("election_timeout", r#"("1s", "2s")"#),
    ("follower_reads", "true"),
    ("forward", "true"),
    ("discover_members", "true"),
];

const PD: Settings = &[("heartbeat", r#""500ms""#), ("election_timeout", r#"("3s", "6s")"#)];

const HASHICORP: Settings = &[
    ("transport", "Tcp"),
    ("pre_vote", "true"),
    ("check_quorum", "true"),
    ("sticky", "true"),
    ("read", "Lease"),
    ("membership", "Single"),
    ("wait_for_own_disk", "true"),
    ("unchecked_changes", "true"),
    // `replicateTo` in hashicorp/raft's `replication.go` steps back as far as a follower asks.
    ("resend_lost_entries", "true"),
    ("only_voters_campaign", "true"),
    ("ignore_unknown_candidates", "true"),
    ("forward", "true"),
    ("refuse_when_down", "true"),
];

const MULTIPLIER_1: Settings = &[("heartbeat", r#""100ms""#), ("election_timeout", r#"("1s", "2s")"#)];
const MULTIPLIER_5: Settings = &[("heartbeat", r#""500ms""#), ("election_timeout", r#"("5s", "10s")"#)];

const TIKV: Settings = &[
    ("transport", "Tcp"),
    ("heartbeat", r#""2s""#),
    ("election_timeout", r#"("10s", "20s")"#),
    ("pre_vote", "true"),
    ("check_quorum", "true"),
    ("sticky", "true"),
    ("max_inflight", "256"),
    ("read", "Lease"),
    ("membership_when_applied", "true"),
    ("refuse_when_down", "true"),
    ("hand_over", "true"),
];

impl Entry {
    /// The value that this field has in a cluster like this system, unless the scenario gives another.
    pub(in crate::scenario) fn inherited(&self, system: Option<System>) -> Option<&'static str> {
        let settings: &[Settings] = match system.filter(|_| self.rules.is_inherited)? {
            System::Etcd => &[ETCD_SERVER, ETCD],
            System::Pd => &[ETCD_SERVER, PD],
            System::Consul => &[HASHICORP, MULTIPLIER_5],
            System::Nomad => &[HASHICORP, MULTIPLIER_1],
            System::Vault => &[HASHICORP, MULTIPLIER_5, &[("hand_over", "true")]],
            System::Tikv => &[TIKV],
            _ => &[],
        };
        settings.iter().copied().flatten().find(|(name, _)| *name == self.name).map(|(_, value)| *value)
    }
}
