//! Decides which servers become the scenario's nodes, which of them vote, and at which sites they run.
//!
//! A member stands for one *host*, or for one for each of its replicas. `count` tells how many vote, `zones`
//! where each host runs, and `sites` writes that. A zone that gets no site always gets a warning.

mod count;
mod sites;
mod zones;

pub(super) use count::ASSUMED;
pub(super) use sites::Sites;
pub(super) use zones::{LOSS_OF_ZONE, Survey};

use super::draft::{Server, most_common};
use super::members::Member;
use super::settings::{Settings, Value};
use squall_core::collections::SharedSort;
use squall_core::plan::System;
use std::collections::BTreeSet;
use zones::Zones;

/// With fewer redundancy zones, one voter in each would tolerate no failure. All servers then vote.
const FEWEST_REDUNDANCY_ZONES: usize = 3;

/// The nodes of a scenario.
pub(super) struct Layout {
    pub(super) voters: Value<u64>,
    pub(super) learners: Option<Value<u64>>,
    /// The number of servers that were counted. For TiKV these are the stores.
    pub(super) servers: u64,
    /// The index of each node's member. The list ends early if the settings describe only some voters.
    pub(super) members: Vec<usize>,
    pub(super) sites: Option<Sites>,
}

/// One process of a member.
#[derive(Clone)]
struct Host {
    member: usize,
    zone: Option<String>,
}

impl Layout {
    pub(super) fn new(
        system: System,
        servers: &[(Member, Server)],
        survey: &Survey,
        settings: &mut Settings,
    ) -> Self {
        let replicas = count::replicas(system, servers, settings);
        let mut voters = count::voters(system, servers, &replicas, settings);
        let (hosts, zones) = zones::hosts(system, servers, &replicas, voters.value, survey, settings);

        let stores = hosts.len() as u64;
        let has_voter = servers.iter().any(|(_, server)| server.votes);
        let (mut voting, mut learning): (Vec<Host>, Vec<Host>) =
            hosts.into_iter().partition(|host| servers[host.member].1.votes || !has_voter);
        if !has_voter {
            settings
                .warn("these are the settings of a server that does not vote. Import the voters too".into());
        }

        let has_all_voters = voting.len() as u64 >= voters.value;
        if has_all_voters && zones.as_ref().is_some_and(|zones| zones.have_one_voter) {
            keep_one_voter_per_zone(&mut voting, &mut learning, &mut voters, settings);
        }
        if voting.len() as u64 > voters.value {
            voting = chosen(system, voting, servers, voters.value, zones.as_ref(), settings);
        }

        // TiKV's voters are the replicas of one region, however many stores there are.
        let total =
            if system == System::Tikv { stores } else { voters.value.saturating_add(learning.len() as u64) };
        count::warn_of_counts(system, servers, total, settings);

        let origin = "the servers that don't vote".into();
        let learners = (!learning.is_empty()).then_some(Value { value: learning.len() as u64, origin });
        let described = voting.len();
        let nodes = [voting, learning].concat();
        let sites = match zones {
            Some(zones) if has_all_voters => Some(Sites::new(&nodes, &zones, settings)),
            Some(Zones { place, .. }) => {
                let known = listed(nodes.iter().filter_map(|host| host.zone.as_deref()));
                zones::warn_of_gap(
                    format!(
                        "{place}: Squall found only {described} of {} voters, in {known}, so the \
                         scenario has no sites. Import the files of every server",
                        voters.value
                    ),
                    settings,
                );
                None
            }
            None => None,
        };

        // Learners are numbered after all voters, so they can follow only a complete list.
        let numbered = if has_all_voters { nodes.len() } else { described };
        let members = nodes[..numbered].iter().map(|host| host.member).collect();
        Self { voters, learners, servers: total, members, sites }
    }
}

/// By "Redundancy zones" in the manuals of Consul, Nomad and Vault. A server without a zone votes.
fn keep_one_voter_per_zone(
    voting: &mut Vec<Host>,
    learning: &mut Vec<Host>,
    voters: &mut Value<u64>,
    settings: &mut Settings,
) {
    let zones: BTreeSet<String> = voting.iter().filter_map(|host| host.zone.clone()).collect();
    if voting.iter().filter(|host| host.zone.is_some()).count() == zones.len() {
        return;
    }

    settings.note_unsimulated("promotions in redundancy zones");
    if zones.len() < FEWEST_REDUNDANCY_ZONES {
        settings.warn(
            "assumed: all servers vote, since there are fewer than three redundancy zones. In the Enterprise \
             edition Autopilot may let only one in each zone vote"
                .into(),
        );
        return;
    }

    let mut without_voter = zones;
    let is_standby = |host: &mut Host| host.zone.as_ref().is_some_and(|zone| !without_voter.remove(zone));
    learning.extend(voting.extract_if(.., is_standby));
    *voters = Value { value: voting.len() as u64, origin: "one in each redundancy zone".into() };
    settings.warn(
        "assumed: you run the Enterprise edition, in which one server votes in each redundancy zone. Autopilot \
         promotes another if that one fails, which is not simulated"
            .into(),
    );
}

/// The hosts that vote if there are more than voters, as TiKV has more stores than a region has replicas.
///
/// PD spreads the replicas over the zones of its `location-labels`. Where nothing does so, the worst case
/// counts: as many as possible in one zone.
fn chosen(
    system: System,
    mut hosts: Vec<Host>,
    servers: &[(Member, Server)],
    voters: u64,
    zones: Option<&Zones>,
    settings: &mut Settings,
) -> Vec<Host> {
    let usual = most_common(servers);
    let is_usual = |host: &Host| servers[host.member].1.is_like(usual);
    let count = hosts.len();
    if !hosts.iter().all(is_usual) {
        settings.warn(format!(
            "{count} servers differ in their settings, and the scenario has {voters} of them, the unusual ones \
             first"
        ));
        hosts.sort_shared_by_key(is_usual);
    }

    let is_spread = zones.is_none_or(|zones| zones.are_spread_by_pd);
    let in_zone = |hosts: &[Host], host: &Host| hosts.iter().filter(|other| other.zone == host.zone).count();
    let mut order: Vec<usize> = (0..count).collect();
    let first_in_zone = |host: &Host| hosts.iter().position(|other| other.zone == host.zone);
    order.sort_by_cached_key(|&at| match is_spread {
        true => (in_zone(&hosts[..at], &hosts[at]), None),
        false => (count - in_zone(&hosts, &hosts[at]), first_in_zone(&hosts[at])),
    });
    order.truncate(voters as usize);
    order.sort_shared_by_key(|at| *at);
    let voting: Vec<Host> = order.into_iter().map(|at| hosts[at].clone()).collect();

    if !is_spread && in_zone(&hosts, &hosts[0]) < count {
        let why = match system {
            System::Tikv => {
                "PD spreads replicas only by the labels in replication.location-labels. If you set that, \
                 import PD's settings too"
            }
            _ => "Squall can't tell which of them vote",
        };
        settings.warn(format!("assumed: the {voters} voters share as few zones as possible. {why}"));
    }

    let unused =
        hosts.iter().filter(|host| in_zone(&voting, host) == 0).filter_map(|host| host.zone.as_deref());
    let unused = listed(unused);
    if !unused.is_empty() {
        settings
            .warn(format!("the scenario has {voters} of {count} servers, and none of them is in {unused}"));
    }
    voting
}

/// Zones as a list for a message, each once and in quotes.
fn listed<'a>(zones: impl Iterator<Item = &'a str>) -> String {
    Vec::from_iter(BTreeSet::from_iter(zones).into_iter().map(|zone| format!("{zone:?}"))).join(", ")
}
