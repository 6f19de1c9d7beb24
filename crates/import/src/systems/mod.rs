//! What the settings of each system mean, with the defaults and limits of its source code.

mod etcd;
mod hashicorp;
mod tikv;

use super::draft::Server;
use super::members::Member;
use super::settings::{Setting, Settings, Value};
use super::tools::Reading;
use super::{Mistake, release, supervision};
use squall_core::plan::System;
use squall_core::time::Duration;

/// Any value of this variable keeps a server from voting, even `false`. By Vault's `physical/raft/config.go`.
const VAULT_NON_VOTER: &str = "VAULT_RAFT_RETRY_JOIN_AS_NON_VOTER";

/// Takes the settings that Squall can simulate, for each member.
pub(super) fn servers(
    system: System,
    reading: &Reading,
    members: &[Member],
    settings: &mut Settings,
) -> Result<Vec<Server>, Mistake> {
    // One member's settings may tell something about all.
    let is_k3s = settings.all().any(Setting::is_of_k3s);
    let unseals = settings.all().any(hashicorp::unseals);
    match system {
        System::Consul => hashicorp::warn_of_unknown_start(reading, settings),
        System::Tikv => tikv::set_other_programs_aside(settings),
        _ => {}
    }

    let mut servers = Vec::new();
    for member in members {
        settings.choose(&member.parts);
        let server = match system {
            System::Consul => hashicorp::consul(reading, settings),
            System::Nomad => hashicorp::nomad(reading, settings),
            System::Vault => hashicorp::vault(reading, unseals, settings),
            System::Tikv => tikv::tikv(reading, settings),
            System::Pd => etcd::pd(settings),
            _ => etcd::etcd(reading, is_k3s, settings),
        }?;
        servers.push(completed(server, system, reading, settings)?);
        supervision::take(system, reading, &member.parts, settings);
    }

    settings.show_all();
    if system == System::Vault {
        hashicorp::refuse_other_storage(settings)?;
    }
    Ok(servers)
}

/// A server with the settings that all systems have in some form.
fn completed(
    mut server: Server,
    system: System,
    reading: &Reading,
    settings: &mut Settings,
) -> Result<Server, Mistake> {
    server.voters = reading.servers.clone().or(server.voters);
    server.assumes_pre_vote =
        server.pre_vote.origin.contains("default") && release::of_member(system, reading, settings).is_none();

    for key in keys_against_voting(system) {
        settings.skip_templates(key);
        settings.skip_variables(key);
        server.votes &= match *key {
            VAULT_NON_VOTER => settings.text(key)?.is_none(),
            _ => !settings.switch(key, false)?.value,
        };
    }

    for (key, effect) in unsimulated(system) {
        settings.warn_of_unsimulated(key, effect);
    }
    Ok(server)
}

/// The switches that keep a server from voting.
const fn keys_against_voting(system: System) -> &'static [&'static str] {
    match system {
        System::Consul => &["read_replica", "non_voting_server"],
        System::Nomad => &["server.non_voting_server"],
        System::Vault => &["raft.retry_join_as_non_voter", VAULT_NON_VOTER],
        _ => &[],
    }
}

/// The settings that change how a cluster fares and are not simulated, each with what it does. A value
/// after a key is the one that the simulation agrees with.
const fn unsimulated(system: System) -> &'static [(&'static str, &'static str)] {
    const LEAVES: (&str, &str) =
        ("leave_on_terminate=false", "decides whether a server that is stopped leaves the cluster");
    const INTERRUPTED: &str = "decides whether a server that gets SIGINT leaves the cluster";
    const TRAILING: &str = "decides how far a follower may lag before it needs a snapshot";

    match system {
        System::Etcd => &[
            ("initial-election-tick-advance=false", "decides how soon a member campaigns after its start"),
            ("force-new-cluster=false", "makes this member the only one at each start"),
            ("quota-backend-bytes", "stops all writes once the database has this size"),
            ("snapshot-catchup-entries", TRAILING),
            ("experimental-snapshot-catchup-entries", TRAILING),
        ],
        System::Pd => &[("lease", "delays PD's own leader after a failover")],
        System::Consul => &[
            LEAVES,
            ("skip_leave_on_interrupt=true", INTERRUPTED),
            ("raft_trailing_logs", TRAILING),
            ("performance.rpc_hold_timeout", "decides how long requests wait for a new leader"),
        ],
        System::Nomad => {
            &[LEAVES, ("leave_on_interrupt=false", INTERRUPTED), ("server.raft_trailing_logs", TRAILING)]
        }
        System::Vault => &[("raft.trailing_logs", TRAILING)],
        System::Tikv => &[
            (
                "raftstore.hibernate-regions=false",
                "lets idle regions stop their timers, so they fail over later",
            ),
            (
                "raftstore.max-apply-unpersisted-log-limit",
                "limits how long a leader serves while its disk hangs",
            ),
            ("raftstore.sync-log=true", "turns fsync off in releases before 5.0"),
            ("reject-leader.key", "moves leaders away from the stores with this label"),
            ("replication-mode=majority", "makes writes wait for a second data centre"),
            ("max-store-down-time", "decides when the replicas of a failed store are replaced"),
            ("server.graceful-shutdown-timeout", "limits the time to hand leaders over at a stop"),
        ],
        _ => &[],
    }
}

/// Takes a time with its unit.
fn time(settings: &mut Settings, key: &str, default: Duration) -> Result<Value<Duration>, Mistake> {
    let range = Duration::from_millis(1)..=Duration::from_secs(86_400);
    settings.value(key, default, "a time with its unit, such as \"500ms\" or \"2s\"", |text| {
        text.parse().ok().filter(|time| range.contains(time))
    })
}

/// Takes a number of servers; `None` if it is 0, unknown or not set.
fn count(settings: &mut Settings, key: &str) -> Result<Option<Value<u64>>, Mistake> {
    settings.skip_templates(key);
    settings.skip_variables(key);
    let servers = settings.number(key, 0, 0..=255)?;
    Ok((servers.value > 0).then_some(servers))
}
