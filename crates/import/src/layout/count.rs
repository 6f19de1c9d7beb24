//! Counts the servers and the voters.

use super::super::clusters::address_to_join;
use super::super::draft::Server;
use super::super::members::{Member, Part};
use super::super::settings::{Setting, Settings, Value};
use super::super::syntax::Form;
use super::super::{COMMAND_LINE, workloads};
use squall_core::plan::System;
use std::collections::{BTreeMap, BTreeSet};

/// The origin of the number of voters if Squall found none.
pub(crate) const ASSUMED: &str = "assumed: Squall could not count the servers";

/// The number of voters if nothing shows it.
const USUAL_VOTERS: u64 = 3;

/// The number of processes of each member, where a workload or a service states it.
pub(super) fn replicas(
    system: System,
    servers: &[(Member, Server)],
    settings: &Settings,
) -> Vec<Option<u64>> {
    let workloads = workloads::all(system, settings);
    let by_part: BTreeMap<Part, &workloads::Workload> = workloads
        .iter()
        .flat_map(|workload| workload.parts.iter().map(move |part| (*part, workload)))
        .collect();
    let of_stores = settings.all().filter(|setting| {
        system == System::Tikv && ["tikv.replicas", "spec.tikv.replicas"].contains(&&*setting.name)
    });
    let of_stores = of_stores.last();

    let of_member = |member: &Member| {
        let own = member.parts.iter().find_map(|part| by_part.get(part).copied());
        if let Some(workload) = if servers.len() == 1 { workloads.first() } else { own } {
            return workload.replicas;
        }

        let of_service = settings.of_parts(&member.parts).filter(|setting| workloads::is_of_service(setting));
        of_service.last().or(of_stores)?.entry.value.parse().ok()
    };
    servers.iter().map(|(member, _)| of_member(member)).collect()
}

/// The most voters that a server knows of, or that the settings describe.
pub(super) fn voters(
    system: System,
    servers: &[(Member, Server)],
    replicas: &[Option<u64>],
    settings: &mut Settings,
) -> Value<u64> {
    let voting = servers.iter().zip(replicas).filter(|((member, server), replicas)| {
        // An agent of Consul or Nomad may be a client, but clients have no number of replicas.
        server.votes && (member.is_voter || replicas.is_some_and(|replicas| replicas > 1))
    });
    let count = voting.map(|(_, replicas)| replicas.unwrap_or(1)).fold(0, u64::saturating_add);
    let described = Value { value: count, origin: "the servers that Squall found".into() };
    let addresses = addresses_to_join(settings);

    let known = servers.iter().filter_map(|(_, server)| Some((server.voters.clone()?, server)));
    let Some((known, server)) = known.max_by_key(|(voters, _)| voters.value) else {
        return if count > 1 && count >= addresses { described } else { guessed(addresses, settings) };
    };
    if let Some(doubt) = server.doubt_about_voters {
        settings.warn(doubt.into());
    }

    let (voters, origin) = (known.value, &known.origin);
    if system == System::Tikv {
        let lists_stores = replicas.iter().any(Option::is_some)
            || settings.all().any(|setting| setting.entry.form == Form::Server);
        let stores = replicas.iter().map(|replicas| replicas.unwrap_or(1)).fold(0, u64::saturating_add);
        if lists_stores && stores < voters {
            settings.warn(format!(
                "a TiKV Region has {voters} replicas, but Squall found stores for only {stores}. If there are no \
                 more, change `voters`"
            ));
        }
    } else if count > voters && server.lists_members {
        settings.warn(format!(
            "Squall found {count} servers, but the scenario has only {origin}. If the others have \
             joined, change `voters`"
        ));
    } else if count > voters {
        // Only Consul and Nomad state how many servers they expect. Elsewhere the number is one workload's.
        if matches!(system, System::Consul | System::Nomad) {
            settings.warn(format!(
                "Squall found {count} servers, more than {origin}. Assumed: all join one cluster. If they \
                 form several, import each apart"
            ));
        }
        return described;
    } else if addresses > voters {
        settings.warn(format!(
            "retry_join has {addresses} addresses, but the scenario follows {origin}. If all are servers of \
             this cluster, change `voters`"
        ));
    }
    known
}

/// Warns of numbers of replicas that are unknown, and says what became of several. Squall has counted `total`
/// servers.
pub(super) fn warn_of_counts(
    system: System,
    servers: &[(Member, Server)],
    total: u64,
    settings: &mut Settings,
) {
    let mut counts = workloads::counts(system, settings);

    // The safety net checks a single number against the scenario. All others are patched, or judged here.
    let single = match &counts[..] {
        [only] if only.replicas.is_some() => Some(only.part),
        _ => None,
    };
    settings.explain(|setting| workloads::states_count(system, setting) && Some(setting.part) != single);
    for unknown in counts.extract_if(.., |count| count.replicas.is_none()) {
        settings.warn(format!(
            "{}: Squall does not expand variables or templates, so this number of replicas is not taken. \
             Check `voters`",
            unknown.place
        ));
    }
    counts.retain(|count| count.replicas != Some(0));
    let [first, _, ..] = &counts[..] else { return };
    let place = &first.place;
    let others = Vec::from_iter(counts[1..].iter().map(|count| count.place.as_str())).join(", ");

    // Beside the replicas there may be single servers, which state no number.
    let sum = counts.iter().filter_map(|count| count.replicas).fold(0, u64::saturating_add);
    let with_count = BTreeSet::from_iter(counts.iter().map(|count| count.part));
    let is_single = |member: &Member| {
        !member.parts.is_empty() && member.parts.iter().all(|part| !with_count.contains(part))
    };
    let singles = servers.iter().filter(|(member, _)| is_single(member)).count() as u64;
    let has_sum = total == sum || (servers.len() > 1 && total == sum.saturating_add(singles));

    // Servers that know the size of their cluster confirm the sum, or else `voters` has warned.
    let expects_servers = matches!(system, System::Consul | System::Nomad);
    let is_size_known = servers
        .iter()
        .any(|(_, server)| server.lists_members || (expects_servers && server.voters.is_some()));
    if is_size_known && total >= sum {
        return;
    }

    settings.warn(match has_sum {
        true => format!(
            "{place}: Squall added up the replicas here and at {others}. Assumed: they form one cluster. If \
             they form several, import each apart"
        ),
        false => format!(
            "{place}: the replicas here and at {others} add up to {sum}, but Squall's count of servers is \
             {total}. If all are servers of one cluster, check `voters`. If they form several, import each \
             apart"
        ),
    });
}

/// The number of different addresses in `retry_join` of Consul, Nomad or Vault.
fn addresses_to_join(settings: &Settings) -> u64 {
    BTreeSet::from_iter(settings.all().filter_map(address_to_join)).len() as u64
}

/// The voters of a cluster whose settings neither state nor describe them.
fn guessed(addresses: u64, settings: &mut Settings) -> Value<u64> {
    let own_names =
        settings.own().filter(|setting| ["api-addr", "node-id", "node-name"].contains(&setting.last()));
    let own_names: Vec<&str> = own_names.map(|setting| setting.entry.value.as_str()).collect();
    let is_own = |address: &Setting| own_names.iter().any(|name| address.entry.value.contains(name));
    let lists_itself = settings.all().any(|setting| address_to_join(setting).is_some() && is_own(setting));

    // A single address may be a load balancer. Clusters are odd, so an even list probably lacks this server.
    if addresses > 1 {
        return match lists_itself || addresses % 2 == 1 {
            true => Value { value: addresses, origin: "the addresses in retry_join".into() },
            false => {
                Value { value: addresses + 1, origin: "assumed: this server and those in retry_join".into() }
            }
        };
    }

    if settings.all().any(|setting| setting.file != COMMAND_LINE) {
        settings.warn(format!(
            "Squall could not count the servers, so the scenario has {USUAL_VOTERS}. Import the files of \
             every server, or check `voters`"
        ));
    }
    Value { value: USUAL_VOTERS, origin: ASSUMED.into() }
}
