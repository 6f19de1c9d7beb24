//! Finds the servers that settings describe.
//!
//! A *part* is a file, a document of YAML, a service of Compose, a host of TiUP, or a command or a
//! here-document in a script. Parts that give the same name to a server are one member, and so are a service
//! and the files that it mounts. Where names tell no servers apart, workloads, whole files, addresses or
//! zones do. The other parts are shared by all.

use super::detect::is_typical;
use super::labels::{self, Force};
use super::settings::{Setting, Settings, variables};
use super::syntax::{self, Form, Syntax, TEMPLATE, UNREAD};
use super::{Mistake, SYSTEMS, clusters, mounts, workloads};
use squall_core::plan::System;
use std::collections::{BTreeMap, BTreeSet};

/// More servers than a scenario can have.
pub(super) const MOST_MEMBERS: usize = 1_000;

/// Maximum number of members times the settings that they share, since each member reads them all.
const MOST_SHARED: usize = 1_000_000;

/// The keys that a server's main file has, and that a file which overrides it has no reason to repeat.
const OF_WHOLE_FILE: [&str; 3] = ["data-dir", "datacenter", "region"];

/// The keys of the addresses at which the other servers reach one server.
const OWN_ADDRESSES: [&str; 6] = [
    "initial-advertise-peer-urls",
    "advertise-peer-urls",
    "advertise-addr",
    "advertise",
    "advertise.rpc",
    "cluster-addr",
];

/// Further keys that make a server. They may be shared, but then no member needs to repeat them.
const OF_EACH_SERVER: [&str; 5] =
    ["data-dir", "storage.data-dir", "storage.raft.path", "server", "server.enabled"];

/// A server with settings of its own.
#[derive(Default)]
pub(super) struct Member {
    pub(super) name: Option<String>,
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
    remove_foreign_here_documents(settings, system);
    let mut members = group_parts(settings, system)?;
    if members.len() <= 1 {
        members = without_names(settings, system, &members).unwrap_or(members);
    }
    if members.len() > MOST_MEMBERS {
        return Err(too_many_members(settings));
    }
    join_mounted_files(&mut members, settings, system);

    // Consul and Nomad run the same program on their clients. Only a switch tells a server from a client.
    // Services that run etcd's image as a proxy or for `etcdctl` have no peers.
    let has_services = settings.all().any(|setting| setting.entry.form == Form::Server);
    let shows_server = |setting: &&Setting| match system {
        System::Etcd => has_services && (is_name(system, setting) || setting.last().ends_with("-peer-urls")),
        System::Consul | System::Nomad => turns_server_on(setting),
        _ => false,
    };
    let server_parts: BTreeSet<Part> =
        settings.all().filter(shows_server).map(|setting| setting.part).collect();
    let is_server = |member: &Member| member.parts.iter().any(|part| server_parts.contains(part));
    if members.iter().any(is_server) {
        let clients = members.extract_if(.., |member| !is_server(member));
        let mut parts: BTreeSet<Part> = clients.flat_map(|client| client.parts).collect();

        // Servers may mount the same file as clients.
        parts = &parts - &parts_of(&members);

        // Agents often share one text, of which clients ignore the settings for Raft.
        settings.explain(|setting| system != System::Etcd && parts.contains(&setting.part));
        settings.remove_parts(&parts);
    } else if matches!(system, System::Consul | System::Nomad) {
        for member in &mut members {
            member.is_voter = false;
        }
    }

    share_templates(&mut members, settings, system);
    settings.reserve(parts_of(&members));
    if members.len() * settings.count_shared() > MOST_SHARED {
        let message = format!(
            "{} servers share {} settings, which is too many",
            members.len(),
            settings.count_shared()
        );
        return Err(settings.mistake(message, "import fewer servers, or only the files that configure them"));
    }
    clusters::keep_first(&mut members, settings, system);
    if members.is_empty() {
        warn_of_merged_files(settings, system);
        members.push(Member::default());
    } else {
        warn_of_nameless_servers(&members, settings, system);
        warn_of_uncounted_here_documents(&members, settings, system);
    }
    Ok(members)
}

pub(super) fn parts_of(members: &[Member]) -> BTreeSet<Part> {
    members.iter().flat_map(|member| member.parts.iter().copied()).collect()
}

fn too_many_members(settings: &Settings) -> Mistake {
    settings.mistake(format!("there are over {MOST_MEMBERS} servers"), "import a few of them")
}

/// Beside services, takes a file whose name for its server is a template as shared by all. Warns of any other
/// file that counts as a server although it may be that of a service.
fn share_templates(members: &mut Vec<Member>, settings: &mut Settings, system: System) {
    let parts_with = |is_wanted: &dyn Fn(&Setting) -> bool| -> BTreeSet<Part> {
        settings.all().filter(|setting| is_wanted(setting)).map(|setting| setting.part).collect()
    };
    let services = parts_with(&|setting| setting.entry.form == Form::Server);
    let named = parts_with(&|setting| is_name(system, setting));
    let has = |member: &Member, parts: &BTreeSet<Part>| member.parts.iter().any(|part| parts.contains(part));
    if !members.iter().any(|member| has(member, &services)) {
        return;
    }

    let is_template = |member: &Member| member.name.as_deref().is_some_and(syntax::is_unrendered);
    members.retain(|member| has(member, &services) || !is_template(member));

    if members.iter().any(|member| has(member, &services) && !has(member, &named)) {
        for file in members.iter().filter(|member| !has(member, &services)) {
            settings.warn(format!(
                "{}: Squall found no service that mounts these settings. Assumed: they are for one more \
                 server. If they are a service's, change `voters`",
                file.place
            ));
        }
    }
}

/// Removes the files that a script writes for other programs. They have no setting that is typical of this
/// system, but one of another system, or a `name` that would pass for a server's.
fn remove_foreign_here_documents(settings: &mut Settings, system: System) {
    let parts_with = |is_wanted: &dyn Fn(&Setting) -> bool| -> BTreeSet<Part> {
        let written = settings.all().filter(|setting| setting.entry.is_in_here_document());
        written.filter(|setting| is_wanted(setting)).map(|setting| setting.part).collect()
    };
    let own = parts_with(&|setting| is_typical(system, setting));
    let of_others = &parts_with(&|setting| SYSTEMS.iter().any(|(_, any)| is_typical(*any, setting))) - &own;
    let named = &parts_with(&|setting| setting.local == "name") - &own;
    settings.explain(|setting| of_others.contains(&setting.part));
    settings.remove_parts(&(&of_others | &named));
}

/// Warns if a script writes the files of servers, and may write more of them than there are members.
fn warn_of_uncounted_here_documents(members: &[Member], settings: &mut Settings, system: System) {
    let is_name_in_script =
        |setting: &Setting| setting.entry.is_in_here_document() && is_name(system, setting);
    if members.len() == 1 || !settings.all().any(is_name_in_script) {
        return;
    }

    let unread = settings.all().filter(|setting| setting.entry.key == UNREAD);
    for place in Vec::from_iter(unread.map(Setting::place)) {
        settings.warn(format!(
            "{place}: Squall can't parse this here-document. If it is for one more server, import the files \
             that the script writes"
        ));
    }

    // A loop may write the file of a server whose name has a variable.
    let is_variable_name = |setting: &&Setting| {
        let value = &setting.entry.value;
        is_name_in_script(setting) && (value.contains('$') || value.contains(TEMPLATE))
    };
    let place = settings.all().find(is_variable_name).map(Setting::place);
    if let Some(place) = place {
        settings.explain(|setting| is_variable_name(&setting));
        settings.warn(format!(
            "{place}: a variable decides this name, so Squall can't tell how many servers it stands for. \
             Assumed: one. Check `voters`"
        ));
    }
}

/// A member for each service or host that runs the system, and for each name that the other parts give.
fn group_parts(settings: &Settings, system: System) -> Result<Vec<Member>, Mistake> {
    let running = settings.parts_running(system);
    let services = settings.all().filter(|setting| setting.name == "services" && setting.is_yaml_section());
    let files_with_services: Vec<usize> = services.map(|setting| setting.part.file).collect();

    let mut members: Vec<Member> = Vec::new();
    let mut assigned = BTreeSet::new();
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
        if !assigned.insert(setting.part) {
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
            return Err(too_many_members(settings));
        }
    }
    Ok(members)
}

/// A member for each workload, or else each whole file, or else each command with its own address, or else
/// each part with its own zone, if there are several.
fn without_names(settings: &Settings, system: System, named: &[Member]) -> Option<Vec<Member>> {
    let member = |place, parts| Member { name: None, place, parts, is_voter: true };
    let workloads = workloads::all(system, settings);
    if workloads.len() > 1 {
        return Some(workloads.into_iter().map(|workload| member(workload.place, workload.parts)).collect());
    }

    if let Some(files) = whole_files(settings, system).filter(|_| workloads.is_empty()) {
        let is_whole = |part: &Part| files.iter().any(|file| file.part == *part);
        if named.iter().flat_map(|member| &member.parts).all(is_whole) {
            return Some(files.into_iter().map(|file| member(file.place(), vec![file.part])).collect());
        }
    }

    let is_address = |setting: &&Setting| setting.entry.form.is_flag() && setting.entry.key == "bind";
    let bound = Vec::from_iter(settings.all().filter(is_address));
    let addresses = BTreeSet::from_iter(bound.iter().map(|setting| &setting.entry.value));
    if bound.len() > 1 && addresses.len() == bound.len() && named.is_empty() && workloads.is_empty() {
        return Some(bound.into_iter().map(|setting| member(setting.place(), vec![setting.part])).collect());
    }

    let mut stated: Vec<_> = settings.all().flat_map(|setting| labels::in_setting(system, setting)).collect();
    stated.retain(|stated| {
        stated.force == Force::Own && !stated.is_for_replicas && labels::rank(&stated.label).is_some()
    });
    let first = |label: &str| stated.iter().find(|other| other.label == label);
    let differ = stated.iter().any(|other| first(&other.label).is_some_and(|first| first.zone != other.zone));
    stated.dedup_by_key(|statement| statement.part);

    let are_servers = differ && stated.len() > 1 && named.is_empty() && workloads.is_empty();
    are_servers.then(|| stated.into_iter().map(|stated| member(stated.place, vec![stated.part])).collect())
}

/// A setting from each file of Consul or Nomad that configures a whole agent, if there are several servers.
fn whole_files(settings: &Settings, system: System) -> Option<Vec<&Setting>> {
    clusters::key(system)?;
    let value = |file: &Setting, key: &str| {
        let found = settings.of_parts(&[file.part]).find(|setting| setting.local == key);
        found.map(|setting| &setting.entry.value)
    };
    let servers = files_with(settings, turns_server_on);
    let key = OF_WHOLE_FILE.into_iter().find(|key| servers.iter().all(|file| value(file, key).is_some()))?;

    // Two files for the same place are more likely a base and its override than a cluster.
    let place = |file: &Setting| ["datacenter", "region"].map(|key| value(file, key));
    let are_several = servers.len() > 2 || servers.iter().any(|file| place(file) != place(servers[0]));

    // Clients become members too, so that the servers don't share their settings.
    let shows_role = |setting: &Setting| {
        let is_client = [("server", Some(false)), ("client.enabled", Some(true))]
            .contains(&(setting.local.as_str(), setting.boolean()));
        turns_server_on(setting) || (is_client && value(setting, key).is_some())
    };
    are_several.then(|| files_with(settings, shows_role))
}

/// Warns if files without names, which count as one server, may be those of several.
fn warn_of_merged_files(settings: &mut Settings, system: System) {
    let Some((key, _)) = clusters::key(system) else { return };
    let clusters = files_with(settings, |setting| setting.local == key);
    let other_cluster = clusters.iter().find(|other| other.entry.value != clusters[0].entry.value);
    let servers = files_with(settings, turns_server_on);
    let Some(second) = servers.get(1).or(other_cluster) else { return };

    let name = if system == System::Consul { "node_name" } else { "name" };
    settings.warn(format!(
        "{}: Squall took the files for one server, because it found no name in them. Later files override \
         earlier ones. If they are for several servers, give each a `{name}`",
        second.place()
    ));
}

/// Warns of each part that counts as shared by the members, but looks like one more server.
fn warn_of_nameless_servers(members: &[Member], settings: &mut Settings, system: System) {
    let own: Vec<&Setting> = settings.all().filter(|setting| setting.entry.outer == 0).collect();
    let each_has = |is_wanted: &dyn Fn(&Setting) -> bool| {
        let parts: BTreeSet<Part> =
            own.iter().filter(|setting| is_wanted(setting)).map(|setting| setting.part).collect();
        members.iter().all(|member| member.parts.iter().any(|part| parts.contains(part)))
    };
    let key = |setting: &Setting| setting.local.trim_start_matches("etcd-").to_owned();

    // If each server has its own switch, an agent without one is a client.
    let needs_switch = matches!(system, System::Consul | System::Nomad) && each_has(&turns_server_on);
    let switches = own.iter().filter(|setting| turns_server_on(setting));
    let with_switch: BTreeSet<Part> = switches.map(|setting| setting.part).collect();
    let is_client = |part| needs_switch && !with_switch.contains(&part);

    let keys = OWN_ADDRESSES.into_iter().chain(OF_EACH_SERVER);
    let of_all: Vec<&str> = keys.filter(|name| each_has(&|setting| key(setting) == *name)).collect();
    let shows_server = |setting: &&Setting| {
        let (name, value) = (key(setting), &setting.entry.value);
        let is_address = OWN_ADDRESSES.contains(&name.as_str());
        if value.is_empty() || !(is_address || OF_EACH_SERVER.contains(&name.as_str())) {
            return false;
        }
        let is_one_address = is_address && members.len() > 1 && !value.contains(['$', '{']);
        (is_one_address || of_all.contains(&name.as_str())) && !is_client(setting.part)
    };
    let reserved = parts_of(members);
    let is_shared = |setting: &&Setting| !reserved.contains(&setting.part);
    let mut signs: Vec<&Setting> = own.iter().copied().filter(is_shared).filter(shows_server).collect();
    signs.dedup_by_key(|setting| setting.part);

    for place in Vec::from_iter(signs.into_iter().map(Setting::place)) {
        settings.warn(format!(
            "{place}: this may be one more server, but Squall found no name for it. Assumed: all servers \
             share these settings. If it is a server, give it a name or check `voters`"
        ));
    }
}

/// The first such setting in each file of HCL or JSON.
fn files_with(settings: &Settings, is_wanted: impl Fn(&Setting) -> bool) -> Vec<&Setting> {
    let own =
        settings.all().filter(|setting| setting.entry.syntax == Syntax::Hcl && setting.entry.outer == 0);
    let mut found: Vec<&Setting> = own.filter(|setting| is_wanted(setting)).collect();
    found.dedup_by_key(|setting| setting.part);
    found
}

/// Gives each service the imported files that it mounts, which are then no members of their own.
fn join_mounted_files(members: &mut Vec<Member>, settings: &Settings, system: System) {
    let mut files: BTreeMap<(usize, &str), BTreeSet<Part>> = BTreeMap::new();
    for setting in settings.all() {
        files.entry((setting.part.file, &setting.file)).or_default().insert(setting.part);
    }

    let mut mounted: BTreeSet<Part> = BTreeSet::new();
    for member in members.iter_mut() {
        let own: Vec<&Setting> = settings.of_parts(&member.parts).collect();
        for mount in mounts::configurations(system, &own) {
            let held = files
                .iter()
                .filter(|((file, name), _)| *file != mount.setting.part.file && mount.holds(name));
            for part in held.flat_map(|(_, parts)| parts) {
                if !member.parts.contains(part) {
                    member.parts.push(*part);
                    mounted.insert(*part);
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
    is_switch && setting.boolean() == Some(true)
}

/// Whether a setting is the name of a server.
fn is_name(system: System, setting: &Setting) -> bool {
    let local = setting.local.as_str();

    // `--name=$ETCD_NAME` only repeats the name in the variable.
    !setting.entry.value.is_empty()
        && variables(&setting.entry.value).all(|name| name != "ETCD_NAME")
        && match system {
            System::Etcd => {
                (["name", "node-name"].contains(&local) && !setting.is_variable())
                    || setting.last() == "etcd-name"
            }
            System::Pd => local == "name" && !setting.is_variable(),
            System::Consul => ["node-name", "node"].contains(&local),
            System::Nomad => ["name", "node"].contains(&local) && !setting.is_variable(),
            System::Vault => local == "storage.raft.node-id",
            _ => local == "server.advertise-addr",
        }
}
