//! Finds the servers that settings describe.
//!
//! A *part* is a file, a document of YAML, a service of Compose, a host of TiUP, or a command in a script.
//! Parts that give the same name to a server are one member; parts that give none are shared by all.

use super::Mistake;
use super::settings::{Setting, Settings};
use super::syntax::Form;
use squall_core::plan::System;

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

/// The place of a file among all, and of a part in it.
pub(super) type Part = (usize, usize);

/// The members, or one that has all settings. Removes the parts that are about other programs.
pub(super) fn members(settings: &mut Settings, system: System) -> Result<Vec<Member>, Mistake> {
    settings.keep_only(system);
    let own = settings.parts_running(system);
    let mut members: Vec<Member> = Vec::new();
    for setting in settings.all() {
        let name = is_name(system, setting).then(|| setting.entry.value.clone());
        let is_server = setting.entry.form == Form::Server && own.contains(&setting.part);
        if !is_server && name.is_none() || members.iter().any(|it| it.parts.contains(&setting.part)) {
            continue;
        }
        match members.iter_mut().find(|it| it.name.is_some() && it.name == name) {
            Some(member) => member.parts.push(setting.part),
            None => members.push(Member {
                name,
                place: setting.place(),
                parts: vec![setting.part],
                is_voter: true,
            }),
        }
        if members.len() > MOST_MEMBERS {
            return Err(
                settings.mistake(format!("there are over {MOST_MEMBERS} servers"), "import a few of them")
            );
        }
    }
    // Consul and Nomad run the same program on their clients.
    let is_switch = |it: &&Setting| ["server", "server.enabled"].contains(&it.local.as_str());
    let servers: Vec<Part> =
        settings.all().filter(is_switch).filter(|it| it.entry.value == "true").map(|it| it.part).collect();
    let is_server = |member: &Member| member.parts.iter().any(|part| servers.contains(part));
    settings.reserve(members.iter().flat_map(|member| member.parts.clone()).collect());
    if members.iter().any(is_server) {
        members.retain(is_server);
    }
    let has_clients = matches!(system, System::Consul | System::Nomad);
    let are_servers = !has_clients || members.iter().any(is_server);
    members.iter_mut().for_each(|member| member.is_voter = are_servers);
    if members.is_empty() {
        members.push(Member::default());
    }
    Ok(members)
}

/// Whether a setting is the name of a server.
fn is_name(system: System, setting: &Setting) -> bool {
    let local = setting.local.as_str();
    !setting.entry.value.is_empty()
        && match system {
            System::Etcd => local == "name" && !setting.is_variable() || setting.last() == "etcd-name",
            System::Pd => local == "name" && !setting.is_variable(),
            System::Consul => ["node-name", "node"].contains(&local),
            System::Nomad => ["name", "node"].contains(&local) && !setting.is_variable(),
            System::Vault => local == "storage.raft.node-id",
            _ => local == "server.advertise-addr",
        }
}
