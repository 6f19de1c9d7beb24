//! Finds the servers that settings describe.
//!
//! A *part* is a file, a document of YAML, a service of Compose, a host of TiUP, or a command in a script.
//! Parts that give the same name to a server are one member, and so are a service and the files that it
//! mounts. The other parts are shared by all.

use super::Mistake;
use super::mounts;
use super::settings::{Setting, Settings};
use super::syntax::Form;
use squall_core::plan::System;
use std::collections::BTreeSet;

/// More servers than a scenario can have.
const MOST_MEMBERS: usize = 1_000;

/// A server with settings of its own.
#[derive(Default)]
pub(super) struct Member {
    name: Option<String>,
    /// Where its settings begin.
    pub(super) place: String,
    pub(super) parts: Vec<Part>,
    /// Whether it is certain to take part in Raft.
    pub(super) is_voter: bool,
}

/// Identifies a part among those of all files.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Part {
    /// The place of its file among all. Later files override earlier ones.
    pub(super) file: usize,
    /// Tells it from the other parts of that file.
    pub(super) number: usize,
}

/// The members, or one that has all settings. Removes the parts that are about other programs.
pub(super) fn members(settings: &mut Settings, system: System) -> Result<Vec<Member>, Mistake> {
    settings.keep_only(system);
    let mut members = group_parts(settings, system)?;
    join_mounted_files(&mut members, settings, system);

    // Consul and Nomad run the same program on their clients. Only a switch tells a server from a client.
    // Services that run etcd's image as a proxy or for `etcdctl` have no peers.
    let has_services = settings.all().any(|setting| setting.entry.form == Form::Server);
    let shows_server = |setting: &&Setting| match system {
        System::Etcd => has_services && (is_name(system, setting) || setting.last().ends_with("-peer-urls")),
        System::Consul | System::Nomad => turns_server_on(setting),
        _ => false,
    };
    let server_parts: Vec<Part> = settings.all().filter(shows_server).map(|setting| setting.part).collect();
    let is_server = |member: &Member| member.parts.iter().any(|part| server_parts.contains(part));
    if members.iter().any(is_server) {
        let clients = members.extract_if(.., |member| !is_server(member));
        let mut parts: BTreeSet<Part> = clients.flat_map(|client| client.parts).collect();

        // Servers may mount the same file as clients.
        parts.retain(|part| members.iter().all(|server| !server.parts.contains(part)));
        settings.remove_parts(&parts);
    } else if matches!(system, System::Consul | System::Nomad) {
        for member in &mut members {
            member.is_voter = false;
        }
    }

    settings.reserve(members.iter().flat_map(|member| member.parts.clone()).collect());
    if members.is_empty() {
        members.push(Member::default());
    }
    Ok(members)
}

/// A member for each service or host that runs the system, and for each name that the other parts give.
fn group_parts(settings: &Settings, system: System) -> Result<Vec<Member>, Mistake> {
    let running = settings.parts_running(system);
    let services = settings.all().filter(|setting| setting.name == "services" && setting.is_yaml_section());
    let files_with_services: Vec<usize> = services.map(|setting| setting.part.file).collect();

    let mut members: Vec<Member> = Vec::new();
    for setting in settings.all() {
        // At the top of a file of Compose, `name` is that of the project.
        let names_project = setting.entry.key == "name"
            && setting.entry.form == Form::Key
            && files_with_services.contains(&setting.part.file);
        let name = (is_name(system, setting) && !names_project).then(|| setting.entry.value.clone());
        let begins_server = setting.entry.form == Form::Server && running.contains(&setting.part);
        if !begins_server && name.is_none() {
            continue;
        }

        // The first such setting of a part decides which member the part belongs to.
        if members.iter().any(|member| member.parts.contains(&setting.part)) {
            continue;
        }
        match members.iter_mut().find(|member| member.name.is_some() && member.name == name) {
            Some(member) => member.parts.push(setting.part),
            None => members.push(Member {
                name,
                place: setting.place(),
                parts: vec![setting.part],
                is_voter: true,
            }),
        }

        if members.len() > MOST_MEMBERS {
            let message = format!("there are over {MOST_MEMBERS} servers");
            return Err(settings.mistake(message, "import a few of them"));
        }
    }
    Ok(members)
}

/// Gives each service the imported files that it mounts, which are then no members of their own.
fn join_mounted_files(members: &mut Vec<Member>, settings: &Settings, system: System) {
    let mut mounted: Vec<Part> = Vec::new();
    for member in members.iter_mut() {
        let own: Vec<&Setting> =
            settings.all().filter(|setting| member.parts.contains(&setting.part)).collect();
        for mount in mounts::configurations(system, &own) {
            let in_other_files =
                settings.all().filter(|setting| setting.part.file != mount.setting.part.file);
            for setting in in_other_files {
                if !member.parts.contains(&setting.part) && mount.holds(&setting.file) {
                    member.parts.push(setting.part);
                    mounted.push(setting.part);
                }
            }
        }
    }
    members.retain(|member| !member.parts.iter().all(|part| mounted.contains(part)));
}

/// Whether a setting makes an agent of Consul or Nomad a server.
pub(super) fn turns_server_on(setting: &Setting) -> bool {
    let is_switch = ["server", "server.enabled"].contains(&setting.local.as_str())
        || (setting.entry.form.is_flag() && setting.local == "dev");
    is_switch && setting.entry.value == "true"
}

/// Whether a setting is the name of a server.
fn is_name(system: System, setting: &Setting) -> bool {
    let local = setting.local.as_str();
    !setting.entry.value.is_empty()
        && match system {
            System::Etcd => (local == "name" && !setting.is_variable()) || setting.last() == "etcd-name",
            System::Pd => local == "name" && !setting.is_variable(),
            System::Consul => ["node-name", "node"].contains(&local),
            System::Nomad => ["name", "node"].contains(&local) && !setting.is_variable(),
            System::Vault => local == "storage.raft.node-id",
            _ => local == "server.advertise-addr",
        }
}
