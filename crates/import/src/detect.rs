//! Tells from settings which system they belong to.

use super::settings::{Setting, Settings, last};
use super::syntax::{Form, Syntax};
use super::{Mistake, SYSTEMS, tools};
use squall_core::plan::System;
use std::collections::BTreeSet;

/// The only system that has these settings. Of TiKV and its PD it is the one whose Raft they configure.
pub(super) fn system(settings: &mut Settings) -> Result<System, Mistake> {
    let systems = SYSTEMS.into_iter().map(|(_, system)| system);
    let mut found: Vec<System> = systems.clone().filter(|system| is_shown(*system, settings)).collect();

    // A tool's input may have no setting of its system, or mention another one, as Vault's does Consul.
    let of_tools: Vec<System> = systems.filter(|system| tools::show(*system, settings)).collect();
    if found.is_empty() || (found.len() > 1 && of_tools.len() == 1) {
        found = of_tools;
    }

    let message = match found[..] {
        [system] => return Ok(system),
        [System::Tikv, System::Pd] => return Ok(tikv_or_pd(settings)),
        [] => match guess_by_names(settings) {
            Some(system) => return Ok(system),
            None => "Squall can't tell which system this is".into(),
        },
        [one, other, ..] => format!("there are settings of both {} and {}", one.name(), other.name()),
    };
    Err(settings.mistake(message, "name it with --system etcd, consul, nomad, vault, tikv or pd"))
}

/// The only system that the names of the files and images mention, as `etcd-values.yaml` does. Warns that
/// this is a guess.
fn guess_by_names(settings: &mut Settings) -> Option<System> {
    let mentions = |setting: &Setting, system: &str| {
        let mut file_and_folder = setting.file.rsplit(['/', '\\']).take(2);
        let has_word = |name: &str| name.split(['-', '_', '.']).any(|word| word == system);
        file_and_folder.any(has_word)
            || (setting.entry.form == Form::Program && has_word(&setting.entry.value))
    };
    let is_mentioned = |(name, _): &(&str, System)| settings.all().any(|setting| mentions(setting, name));
    let [(_, system)] = SYSTEMS.into_iter().filter(is_mentioned).collect::<Vec<_>>()[..] else { return None };

    settings.warn(format!(
        "Squall guessed {} from the name of a file or an image. If that is wrong, name the system with --system",
        system.name()
    ));
    Some(system)
}

/// Whether some setting names the system's program or is typical of it.
fn is_shown(system: System, settings: &Settings) -> bool {
    // PD shares some flags with the etcd that it embeds. So a file, service or command that runs PD is no
    // sign of etcd.
    let parts_of_pd = settings.parts_running(System::Pd);

    // Nor are the variables of another system's container, or those beside it that lack etcd's prefix.
    let others =
        settings.all().filter(|setting| setting.program().is_some_and(|program| program != System::Etcd));
    let parts_of_others: BTreeSet<_> = others.map(|setting| setting.part).collect();
    let is_foreign_variable = |setting: &Setting| {
        let key = last(&setting.entry.key);
        let is_variable = key.contains(char::is_uppercase) && !key.contains(char::is_lowercase);
        let is_beside_other = !parts_of_others.is_empty() && !key.starts_with("ETCD_");
        is_variable && (is_beside_other || parts_of_others.contains(&setting.part))
    };
    let counts = |setting: &&Setting| {
        system != System::Etcd || !(parts_of_pd.contains(&setting.part) || is_foreign_variable(setting))
    };

    settings
        .all()
        .filter(counts)
        .any(|setting| setting.program() == Some(system) || is_typical(system, setting))
}

/// Chooses PD if only its Raft is tuned, and otherwise TiKV. Warns that there was a choice.
fn tikv_or_pd(settings: &mut Settings) -> System {
    let tunes_pd =
        ["initial-cluster", "tick-interval", "election-interval"].iter().any(|key| settings.has(key));
    let tunes_tikv = settings.all().any(|setting| setting.name.contains("raftstore."));
    let system = if tunes_pd && !tunes_tikv { System::Pd } else { System::Tikv };

    let other = if system == System::Pd { "tikv" } else { "pd" };
    settings.warn(format!(
        "PD and TiKV each have a Raft of their own. This scenario is {}'s; for the other add --system {other}",
        system.name()
    ));
    system
}

/// Whether a setting or a section is typical of the system.
pub(super) fn is_typical(system: System, setting: &Setting) -> bool {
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

    // A system's own file may stand within a value of another file. For `api_addr` within the Helm value
    // `server.config`, `name` is `server.config.api-addr` and `local` is `api-addr`.
    let name = setting.name.as_str();
    let local = setting.local.as_str();
    let syntax = setting.entry.syntax;
    let has_section = |section: &str| name.split('.').any(|word| word == section);
    let sets = |key: &str, value: &str| name == key && setting.entry.value == value;
    let is_value = setting.entry.form != Form::Section;

    match system {
        System::Etcd => {
            // etcd reads no TOML, so there these keys are PD's.
            let has_its_key = ETCD.iter().any(|start| setting.last().starts_with(start));
            let is_own = is_value && has_its_key && syntax != Syntax::Toml;
            let is_in_its_section = syntax == Syntax::Yaml && has_section("etcd");
            is_own || is_in_its_section || sets("kind", "EtcdCluster")
        }
        System::Consul if syntax == Syntax::Hcl => {
            // `server` is a value in Consul, and a section in Nomad.
            (is_value && CONSUL.contains(&local)) || local == "performance.raft-multiplier"
        }
        System::Consul => name == "server.bootstrap-expect" || sets("global.name", "consul"),
        System::Nomad => syntax == Syntax::Hcl && NOMAD.contains(&local),
        System::Vault => (syntax == Syntax::Hcl && VAULT.contains(&local)) || name == "server.ha.raft",
        System::Tikv => {
            ["raftstore", "raftdb", "tikv"].into_iter().any(has_section) || local == "pd.endpoints"
        }
        System::Pd => {
            (syntax == Syntax::Toml && PD.contains(&local)) || setting.last() == "election-interval"
        }
        _ => false,
    }
}
