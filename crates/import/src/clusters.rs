//! Tells apart the clusters that servers form, by their datacenters and by the addresses that they join.

use super::members::{Member, parts_of};
use super::settings::{Setting, Settings, normalised};
use squall_core::plan::System;
use std::collections::{BTreeMap, BTreeSet};

/// The ports at which Nomad, Consul and Vault are joined if an address has none.
const DEFAULT_PORTS: [&str; 3] = [":4648", ":8301", ":8200"];

/// The keys, besides its name, that tell at which address a server is reached.
const OWN_ADDRESSES: [&str; 9] = [
    "container-name",
    "hostname",
    "aliases",
    "ipv4-address",
    "bind",
    "bind-addr",
    "advertise",
    "api-addr",
    "vault-api-addr",
];

/// The keys that tell which addresses a server joins.
const JOIN_KEYS: [&str; 4] = ["retry-join", "start-join", "join", "leader-api-addr"];

/// The key that names a cluster of this system, and its default.
pub(super) const fn key(system: System) -> Option<(&'static str, &'static str)> {
    match system {
        System::Consul => Some(("datacenter", "dc1")),
        System::Nomad => Some(("region", "global")),
        _ => None,
    }
}

/// Keeps only the first cluster, and warns of the others.
///
/// Each datacenter of Consul and each region of Nomad has a Raft of its own. So has each group of servers
/// that join only each other.
pub(super) fn keep_first(members: &mut Vec<Member>, settings: &mut Settings, system: System) {
    if matches!(system, System::Consul | System::Nomad | System::Vault) {
        keep_first_by_name(members, settings, system);
        keep_first_by_addresses(members, settings, system);
    }
}

fn keep_first_by_name(members: &mut Vec<Member>, settings: &mut Settings, system: System) {
    let Some((key, default)) = key(system) else { return };
    let cluster = |member: &Member| {
        let own = settings.of_member(&member.parts).into_iter();
        let names = own.filter(|setting| {
            // `-dc` is Consul's old name for that flag.
            let is_old_flag =
                system == System::Consul && setting.entry.form.is_flag() && setting.local == "dc";
            setting.local == key || setting.last() == "consul-datacenter" || is_old_flag
        });
        let name = names.max_by_key(|setting| member.parts.contains(&setting.part));
        name.map_or(default.into(), |setting| setting.entry.value.to_lowercase())
    };
    let Some(first) = members.first().map(cluster) else { return };

    let others: Vec<Member> = members.extract_if(.., |member| cluster(member) != first).collect();
    if let Some(other) = others.first() {
        let warning = format!(
            "{}: the {key} {:?} has a Raft of its own. The scenario has only the servers of {first:?}, so import \
             each {key} apart",
            other.place,
            cluster(other)
        );
        settings.warn(warning);
        remove(&others, members, settings);
    }
}

fn keep_first_by_addresses(members: &mut Vec<Member>, settings: &mut Settings, system: System) {
    let groups = JoinGroups::new(members, settings);
    let (numbers, connected) = (&groups.numbers, groups.connected());
    let Some(&first) = connected.first() else { return };
    let Some(&other) = connected.iter().find(|at| numbers[**at] != numbers[first]) else { return };
    let finding = format!(
        "{}: Squall found no address to join that connects this server with the one at {}",
        members[other].place, members[first].place
    );

    // An unknown address may connect the groups, and so may a member that seems to stand alone.
    if !groups.has_unknown_address && connected.len() == members.len() {
        settings.warn(format!(
            "{finding}. Assumed: they are in separate clusters. The scenario has only the first, so import each \
             cluster apart"
        ));
        let mut is_apart = numbers.iter().map(|number| *number != numbers[first]);
        let others: Vec<Member> = members.extract_if(.., |_| is_apart.next() == Some(true)).collect();
        remove(&others, members, settings);
    } else if system == System::Vault {
        // The servers of Consul and Nomad state the size of their cluster, against which they are counted.
        settings.warn(format!(
            "{finding}. Assumed: all join one cluster. If they form several, import each apart"
        ));
    }
}

/// The address in `retry_join` of Consul, Nomad or Vault, without a default port.
pub(super) fn address_to_join(setting: &Setting) -> Option<&str> {
    let value = setting.entry.value.as_str();
    let is_key =
        ["retry-join", "leader-api-addr"].contains(&setting.last()) && !setting.local.starts_with("consul.");

    // `provider=aws ..` finds any number of servers.
    (is_key && !value.is_empty() && !value.contains('=')).then(|| without_default_port(value))
}

/// Other ports stay, since they may tell apart the servers on one machine.
fn without_default_port(address: &str) -> &str {
    DEFAULT_PORTS.iter().find_map(|port| address.strip_suffix(port)).unwrap_or(address)
}

/// An address in the form in which it is compared: `https://Vault-1:8200/` is `vault-1`.
fn host(address: &str) -> String {
    let without_scheme = address.split_once("://").map_or(address, |(_, rest)| rest);
    normalised(without_default_port(without_scheme.trim_end_matches('/')))
}

/// Which members join each other, directly or through others.
struct JoinGroups {
    /// For each member, a number that it shares with all of its group.
    numbers: Vec<usize>,
    /// Whether an address belongs to no member. It may connect any groups.
    has_unknown_address: bool,
}

impl JoinGroups {
    fn new(members: &[Member], settings: &Settings) -> Self {
        let mut owners: BTreeMap<String, Vec<usize>> = BTreeMap::new();
        for (at, member) in members.iter().enumerate() {
            for address in BTreeSet::from_iter(own_addresses(member, settings)) {
                owners.entry(address).or_default().push(at);
            }
        }
        let joins =
            |setting: &&Setting| JOIN_KEYS.contains(&setting.last()) && !setting.entry.value.is_empty();

        let mut numbers: Vec<usize> = (0..members.len()).collect();
        let mut first_to_join_unknown = BTreeMap::new();
        for (at, member) in members.iter().enumerate() {
            for setting in settings.of_member(&member.parts).into_iter().filter(joins) {
                let address = host(&setting.entry.value);
                let mut peers = owners.get(&address).cloned().unwrap_or_default();
                if peers.is_empty() {
                    peers.push(*first_to_join_unknown.entry(address).or_insert(at));
                }
                for peer in peers {
                    let (old, new) = (numbers[peer], numbers[at]);
                    if old != new {
                        numbers.iter_mut().filter(|number| **number == old).for_each(|number| *number = new);
                    }
                }
            }
        }
        Self { numbers, has_unknown_address: !first_to_join_unknown.is_empty() }
    }

    /// The members that have a peer in their group.
    fn connected(&self) -> Vec<usize> {
        let size = |at: usize| self.numbers.iter().filter(|number| **number == self.numbers[at]).count();
        (0..self.numbers.len()).filter(|at| size(*at) > 1).collect()
    }
}

/// The normalised names and addresses by which other servers may join this member.
fn own_addresses(member: &Member, settings: &Settings) -> Vec<String> {
    let mut addresses = Vec::from_iter(member.name.as_deref().map(normalised));
    for setting in settings.of_parts(&member.parts) {
        if let Some(path) = setting.name.strip_prefix("services.") {
            addresses.extend(path.split('.').next().map(String::from));
        }
        if OWN_ADDRESSES.contains(&setting.last()) {
            addresses.push(host(&setting.entry.value));
        }
    }
    addresses
}

/// Removes the settings of other clusters' servers.
fn remove(others: &[Member], members: &[Member], settings: &mut Settings) {
    let parts = &parts_of(others) - &parts_of(members);

    // Nomad's regions federate through `retry_join`, so an address that both list may belong to either.
    let foreign = settings.all().filter(|setting| parts.contains(&setting.part));
    let addresses: BTreeSet<String> = foreign.filter_map(address_to_join).map(String::from).collect();
    settings.explain(|setting| parts.contains(&setting.part));
    settings.remove_parts(&parts);
    settings.remove(|setting| address_to_join(setting).is_some_and(|address| addresses.contains(address)));
}
