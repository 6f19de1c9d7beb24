//! Tells from settings which system they belong to.

use super::settings::{Setting, Settings};
use super::syntax::{Form, Syntax};
use super::{Mistake, SYSTEMS};
use squall_core::plan::System;

/// The only system that has these settings. Of TiKV and its PD it is the one whose Raft they configure.
pub(super) fn system(settings: &mut Settings) -> Result<System, Mistake> {
    let parts_of_pd = settings.parts_running(System::Pd);
    // PD shares some flags with the etcd that it embeds.
    let is_shown = |system: &System| {
        let counts = |it: &&Setting| *system != System::Etcd || !parts_of_pd.contains(&it.part);
        settings.all().filter(counts).any(|it| it.program() == Some(*system) || is_typical(*system, it))
    };
    let found: Vec<System> = SYSTEMS.into_iter().map(|(_, system)| system).filter(is_shown).collect();
    let message = match found[..] {
        [system] => return Ok(system),
        [System::Tikv, System::Pd] => return Ok(tikv_or_pd(settings)),
        [] => "no setting shows which system this is".into(),
        [one, other, ..] => format!("there are settings of both {} and {}", one.name(), other.name()),
    };
    Err(settings.mistake(message, "name it with --system etcd, consul, nomad, vault, tikv or pd"))
}

fn tikv_or_pd(settings: &mut Settings) -> System {
    let tunes_pd =
        ["initial-cluster", "tick-interval", "election-interval"].iter().any(|key| settings.has(key));
    let tunes_tikv = settings.all().any(|it| it.name.contains("raftstore."));
    let (system, other) = if tunes_pd && !tunes_tikv { (System::Pd, "tikv") } else { (System::Tikv, "pd") };
    settings.warn(format!(
        "PD and TiKV each have a Raft of their own. This scenario is {}'s; for the other add --system {other}",
        system.name()
    ));
    system
}

/// Whether a setting or a section is typical of the system.
fn is_typical(system: System, setting: &Setting) -> bool {
    const ETCD: [&str; 8] = [
        "etcd-",
        "heartbeat-interval",
        "election-timeout",
        "pre-vote",
        "initial-cluster",
        "listen-client-urls",
        "listen-peer-urls",
        "cluster-init",
    ];
    const CONSUL: [&str; 5] =
        ["server", "bootstrap-expect", "raft-prevote-disabled", "node-name", "retry-join"];
    const NOMAD: [&str; 3] = ["server.enabled", "server.bootstrap-expect", "server.raft-multiplier"];
    const VAULT: [&str; 4] = ["storage.raft", "ha-storage.raft", "listener.tcp", "api-addr"];
    const PD: [&str; 5] = ["initial-cluster", "tick-interval", "peer-urls", "replication", "schedule"];
    let (name, local, syntax) = (setting.name.as_str(), setting.local.as_str(), setting.entry.syntax);
    let has_section = |section: &str| name.split('.').any(|it| it == section);
    let is_kind = |kind: &str| name == "kind" && setting.entry.value == kind;
    let is_value = setting.entry.form != Form::Section;
    match system {
        System::Etcd => {
            let is_own = is_value && ETCD.iter().any(|start| setting.last().starts_with(start));
            syntax != Syntax::Toml && (is_own || has_section("etcd") && syntax == Syntax::Yaml)
                || is_kind("EtcdCluster")
        }
        System::Consul => match syntax {
            Syntax::Hcl => is_value && CONSUL.contains(&local) || local == "performance.raft-multiplier",
            _ => {
                name == "server.bootstrap-expect" || name == "global.name" && setting.entry.value == "consul"
            }
        },
        System::Nomad => syntax == Syntax::Hcl && NOMAD.contains(&local),
        System::Vault => syntax == Syntax::Hcl && VAULT.contains(&local) || name == "server.ha.raft",
        System::Tikv => {
            ["raftstore", "raftdb", "tikv"].into_iter().any(has_section) || local == "pd.endpoints"
        }
        System::Pd => syntax == Syntax::Toml && PD.contains(&local) || setting.last() == "election-interval",
        _ => false,
    }
}
