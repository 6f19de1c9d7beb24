//! Finds the checks, limits and volumes around a server that affect availability.

use super::members::Part;
use super::sections::{self, Section};
use super::settings::{Setting, Settings};
use super::tools::Reading;
use super::{automation, mounts};
use squall_core::plan::System;
use std::path::Path;

/// The name of something around a server, and its risk.
type Risk = (&'static str, String);

/// The folders at which Linux mounts a `tmpfs`, by file-hierarchy(7).
const IN_MEMORY: [&str; 3] = ["/dev/shm", "/run", "/var/run"];

const LOST_DATA: (&str, &str) =
    ("the temporary data volume", "is empty once a pod is replaced, so the server loses its log");

/// Takes the probes and volumes of the member with these parts. Warns once of each other thing around it.
pub(super) fn take(system: System, reading: &Reading, parts: &[Part], settings: &mut Settings) {
    let own = sections::of_server(system, settings.of_member(parts));
    let of_sections =
        sections::all(&own).filter_map(|section| Some((section.head.place(), risk_of_section(&section)?)));
    let of_values = own.iter().filter_map(|setting| Some((setting.place(), risk_of_value(setting)?)));

    let risks: Vec<(String, Risk)> =
        of_sections.chain(of_values).chain(data_in_memory(system, &own)).collect();

    // Bitnami's image replaces a member that starts without its data, by its `libetcd.sh`.
    let is_of_bitnami = |setting: &&Setting| {
        setting.name.ends_with("persistence.enabled") || setting.entry.value.contains("bitnami")
    };
    let readmits = system == System::Etcd && own.iter().any(is_of_bitnami);

    let (rules, warning) = automation::of_probes(system, &own, reading.probes.as_ref());
    if settings.automation.is_empty() {
        warning.into_iter().for_each(|warning| settings.warn(warning));
    }
    settings.automate(rules);

    for (place, (name, effect)) in risks {
        if name == LOST_DATA.0 {
            if settings.automate([automation::of_temporary_volume(&place, readmits)]) {
                settings.warn(format!("{place}: {name} {effect}"));
            }
        } else if settings.note_unsimulated(name) {
            settings.warn(format!("{place}: {name} is not simulated. It {effect}"));
        }
    }
}

fn risk_of_section(section: &Section<'_>) -> Option<Risk> {
    if section.is_empty()
        || section.switch("enabled") == Some(false)
        || section.switch("disable") == Some(true)
    {
        return None;
    }

    let holds_data = section.value("name").is_some_and(|name| name.contains("data"));
    let (name, effect) = match section.head.last().trim_start_matches("custom-") {
        "readiness-probe" => {
            ("the readiness probe", "keeps clients from a server that fails it, also after a failover")
        }
        "healthcheck" => {
            ("the health check", "restarts a server that fails it, if the service runs in a swarm")
        }
        "volumes" if holds_data && section.value("empty-dir").is_some() => LOST_DATA,
        _ => return None,
    };
    Some((name, effect.into()))
}

/// The place and the risk of a folder in memory that holds the server's data.
fn data_in_memory(system: System, own: &[&Setting]) -> Option<(String, Risk)> {
    let last = |is_wanted: fn(&Setting) -> bool| own.iter().copied().rfind(|setting| is_wanted(setting));
    let data = last(|setting| {
        setting.last().ends_with("data-dir") || (setting.is_raft_storage() && setting.last() == "path")
    });
    let log = last(|setting| setting.last().ends_with("wal-dir") && !setting.entry.value.is_empty());
    let folders = Vec::from_iter(data.into_iter().chain(log));
    let holds_data = |path: &str| {
        let seems_for_data = path.contains("data") || path.ends_with(&system.name().to_lowercase());
        let holds_folder = folders.iter().any(|folder| Path::new(&folder.entry.value).starts_with(path));
        path.starts_with('/') && (holds_folder || (data.is_none() && seems_for_data))
    };
    let is_in_memory = |path: &str| IN_MEMORY.iter().any(|folder| Path::new(path).starts_with(folder));

    // Compose has a list of `PATH:OPTIONS`, as the flag of Docker does, or a volume of that type.
    let listed = own.iter().copied().filter(|setting| setting.last() == "tmpfs");
    let volumes = sections::all(own).filter(|volume| volume.value("type") == Some("tmpfs"));
    let mounts = listed.chain(volumes.filter_map(|volume| volume.fields("target").next()));

    // In Kubernetes a container refers to such a volume by its name.
    let of_pod = sections::all(own).filter(|volume| volume.value("empty-dir.medium") == Some("Memory"));
    let of_pod = Vec::from_iter(of_pod.filter_map(|volume| volume.value("name")));
    let of_pod =
        sections::all(own).filter(|mount| mount.value("name").is_some_and(|name| of_pod.contains(&name)));
    let mut mounts = mounts.chain(of_pod.filter_map(|mount| mount.fields("mount-path").next()));
    let tmpfs = mounts.find(|mount| holds_data(mount.entry.value.split(':').next().unwrap_or_default()));

    // A volume takes the place of the container's own folder.
    let is_mounted = own.iter().any(|setting| {
        let mut paths = setting.entry.value.split(':');
        ["mount-path", "target", "volumes"].contains(&setting.last()) && paths.any(holds_data)
    });
    let of_host = mounts::volumes(own)
        .into_iter()
        .find(|(volume, target)| holds_data(target) && is_in_memory(&volume.source));
    let folder = folders.iter().copied().find(|folder| is_in_memory(&folder.entry.value) && !is_mounted);

    let found = tmpfs.or(of_host.map(|(volume, _)| volume.setting)).or(folder)?;
    let effect = "is in memory, so the server loses its log whenever its container or its machine stops";
    Some((found.place(), (LOST_DATA.0, effect.into())))
}

fn risk_of_value(setting: &Setting) -> Option<Risk> {
    let value = setting.entry.value.as_str();
    let is_any = |keys: &[&str]| !value.is_empty() && keys.iter().any(|key| setting.name.ends_with(key));

    let (name, effect) =
        if is_any(&["limits.memory", "mem-limit", "memory-max", "resource-control.memory-limit"]) {
            ("the memory limit", "kills a server that exceeds it, and all servers hold about the same data")
        } else if is_any(&["limits.cpu", "limits.cpus", ".cpus", "cpuquota", "cpu-quota"]) {
            ("the CPU limit", "pauses a busy server, which delays its heartbeats")
        } else if is_any(&["persistence.enabled", "data-storage.enabled"]) && setting.boolean() == Some(false)
        {
            LOST_DATA
        } else {
            return None;
        };
    Some((name, effect.into()))
}
