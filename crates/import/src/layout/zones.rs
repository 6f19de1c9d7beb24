//! Gives each host its zone, by the label that tells the largest places apart.

use super::super::draft::Server;
use super::super::labels::{self, Force, REDUNDANCY_ZONE, Statement};
use super::super::members::{MOST_MEMBERS, Member, Part};
use super::super::sections;
use super::super::settings::{Setting, Settings};
use super::super::syntax::Syntax;
use super::{Host, listed};
use squall_core::collections::SharedSort;
use squall_core::plan::System;
use std::collections::{BTreeMap, BTreeSet};

/// The number of zones over which a rule is assumed to spread servers. Most cloud regions have three.
const USUAL_ZONES: usize = 3;

/// What no run tests if the sites are missing or guessed.
pub(crate) const LOSS_OF_ZONE: &str = "the loss of one of your real zones";

/// Labels in `location-labels` that stand for one machine, whose loss is that of a node.
const MACHINES: [&str; 4] = ["host", "hostname", "node", "instance"];

/// What whole files say about zones, before the parts about other programs are removed.
pub(crate) struct Survey {
    /// The labels of TiUP's hosts. PD mostly has none, but may share its machine with a store.
    by_host: BTreeMap<String, Vec<Statement>>,
    /// The parts that run only PD if the system is TiKV, and the reverse. Their rules place no server.
    of_partner: BTreeSet<Part>,
}

/// The label whose zones the hosts have.
pub(super) struct Zones {
    pub(super) label: String,
    /// Where it is first stated.
    pub(super) place: String,
    /// Whether they are Autopilot's redundancy zones.
    pub(super) have_one_voter: bool,
    pub(super) are_spread_by_pd: bool,
}

/// The zones of all hosts by one label, and the warnings that go with them.
struct Placement {
    label: String,
    place: String,
    zones: Vec<Option<String>>,
    doubts: Vec<String>,
}

impl Survey {
    pub(crate) fn new(system: System, settings: &Settings) -> Self {
        let mut by_host: BTreeMap<String, Vec<Statement>> = BTreeMap::new();
        for host in settings.all().filter(|setting| system == System::Pd && is_host(setting)) {
            let stated =
                settings.of_parts(&[host.part]).flat_map(|setting| labels::in_setting(system, setting));
            by_host.entry(host.entry.value.clone()).or_default().extend(stated);
        }

        let own = settings.parts_running(system);
        let of_partner = match system {
            System::Tikv => &settings.parts_running(System::Pd) - &own,
            System::Pd => &settings.parts_running(System::Tikv) - &own,
            _ => BTreeSet::new(),
        };
        Self { by_host, of_partner }
    }

    fn statements(&self, system: System, member: &Member, settings: &Settings) -> Vec<Statement> {
        let mut own = sections::of_server(system, settings.of_member(&member.parts));
        own.retain(|setting| !self.of_partner.contains(&setting.part));
        let mut statements = labels::statements(system, &own);
        if let Some(host) = own.iter().find(|setting| is_host(setting) && statements.is_empty()) {
            statements.extend(self.by_host.get(&host.entry.value).into_iter().flatten().cloned());
        }
        statements
    }
}

/// The datacenter of a Nomad server whose file states none. It counts only if another server states one.
fn default_datacenter(member: &Member, stated: Statement, settings: &Settings) -> Option<Statement> {
    let part = settings.of_parts(&member.parts).find(|setting| setting.entry.syntax == Syntax::Hcl)?.part;
    Some(Statement { zone: Some("dc1".into()), part, ..stated })
}

/// The first datacenter that a server of Nomad states.
fn stated_datacenter(system: System, settings: &Settings) -> Option<Statement> {
    let of_nomad = settings.all().filter(|_| system == System::Nomad);
    let mut stated = of_nomad.flat_map(|setting| labels::in_setting(system, setting));
    stated.find(|statement| statement.label == "datacenter" && statement.force == Force::Own)
}

fn is_host(setting: &Setting) -> bool {
    setting.name.ends_with("-servers.host")
}

/// The hosts of all members, and the label of their zones if they have any.
pub(super) fn hosts(
    system: System,
    servers: &[(Member, Server)],
    replicas: &[Option<u64>],
    voters: u64,
    survey: &Survey,
    settings: &mut Settings,
) -> (Vec<Host>, Option<Zones>) {
    let (of_pd, of_autopilot) = (location_labels(settings), redundancy_label(system, settings));
    let declared: Vec<&String> = of_autopilot.iter().chain(&of_pd).collect();
    let rank = |label: &String| match declared.iter().position(|other| *other == label) {
        Some(position) => Some(position),
        None => Some(declared.len() + labels::rank(label)?),
    };

    let datacenter = stated_datacenter(system, settings);
    let mut members = Vec::new();
    let mut hosts = Vec::new();
    for (at, (member, _)) in servers.iter().enumerate() {
        let mut statements = survey.statements(system, member, settings);
        if statements.iter().all(|statement| statement.label != "datacenter") {
            statements
                .extend(datacenter.clone().and_then(|stated| default_datacenter(member, stated, settings)));
        }
        statements.retain(|statement| rank(&statement.label).is_some());

        // The values of a chart are for all servers, however few of them they count.
        let is_for_all = servers.len() == 1 && statements.iter().any(|statement| statement.is_for_replicas);
        let count = replicas[at].unwrap_or(if is_for_all { voters } else { 1 });
        let count = count.min(MOST_MEMBERS.saturating_sub(hosts.len()) as u64) as usize;
        hosts.extend(vec![Host { member: at, zone: None }; count]);
        members.push((member, statements, count));
    }

    let stated = members.iter().flat_map(|(_, statements, _)| statements).map(|statement| &statement.label);
    let mut names = Vec::from_iter(BTreeSet::from_iter(stated));
    names.sort_shared_by_key(|label| rank(label));

    let mut placements = Vec::new();
    for label in names {
        match Placement::new(label, &members) {
            Ok(placement) => placements.push(placement),
            Err(why) => warn_of_gap(why, settings),
        }
    }
    placements.retain(|placement| placement.zones.iter().any(Option::is_some));
    let chosen = largest_that_differs(placements, settings);

    // Only the label of the sites can choose voters.
    let unused =
        of_autopilot.as_ref().filter(|label| chosen.as_ref().is_none_or(|chosen| chosen.label != **label));
    let mut stated = members.iter().flat_map(|(_, statements, _)| statements);
    if let Some(statement) = stated.find(|statement| Some(&statement.label) == unused) {
        warn_of_redundancy_zones(&statement.place, settings);
    }

    let Some(Placement { label, place, zones, .. }) = chosen else { return (hosts, None) };
    for (host, zone) in hosts.iter_mut().zip(zones) {
        host.zone = zone;
    }
    let have_one_voter = of_autopilot.as_ref() == Some(&label);
    let are_spread_by_pd = system == System::Tikv && of_pd.contains(&label);
    (hosts, Some(Zones { label, place, have_one_voter, are_spread_by_pd }))
}

fn warn_of_redundancy_zones(place: &str, settings: &mut Settings) {
    settings.note_unsimulated("promotions in redundancy zones");
    settings.warn(format!(
        "{place}: Squall can't tell the servers' redundancy zones apart, so all servers vote in the scenario. In \
         the Enterprise edition only one votes in each redundancy zone, so check `voters` and `learners`"
    ));
}

/// Warns that the scenario's sites are missing or guessed, so that a table can't vouch for the real ones.
pub(super) fn warn_of_gap(warning: String, settings: &mut Settings) {
    settings.note_unsimulated(LOSS_OF_ZONE);
    settings.warn(warning);
}

/// The labels by which PD spreads replicas, the largest place first.
fn location_labels(settings: &Settings) -> Vec<String> {
    let lists = settings.all().filter(|setting| setting.last() == "location-labels");

    // TOML's list arrives as its text.
    let words =
        lists.flat_map(|list| list.entry.value.split(|c: char| "[],\"'".contains(c) || c.is_whitespace()));
    words.map(labels::name).filter(|label| !label.is_empty() && !MACHINES.contains(&label.as_str())).collect()
}

/// The label by which Autopilot chooses one voter for each zone, if it does.
fn redundancy_label(system: System, settings: &Settings) -> Option<String> {
    let last = |key: &str| settings.all().filter(|setting| setting.name.ends_with(key)).last();
    let is_on = |key| last(key).and_then(Setting::boolean) == Some(true);
    match system {
        System::Consul => last("redundancy-zone-tag")
            .map(|tag| labels::name(&tag.entry.value))
            .filter(|label| !label.is_empty()),
        System::Nomad if is_on("enable-redundancy-zones") => Some(REDUNDANCY_ZONE.into()),

        // Vault's chart copies the zone of each pod's node into the server's setting.
        System::Vault if is_on("redundancy-zones.enabled") => Some("zone".into()),
        System::Vault => Some(REDUNDANCY_ZONE.into()),
        _ => None,
    }
}

/// The first placement with several zones, or else the first. Gives its warnings, and names the others.
fn largest_that_differs(mut placements: Vec<Placement>, settings: &mut Settings) -> Option<Placement> {
    let differs = |placement: &Placement| BTreeSet::from_iter(placement.zones.iter().flatten()).len() > 1;
    let at = placements.iter().position(differs).or((!placements.is_empty()).then_some(0))?;
    let chosen = placements.remove(at);

    for doubt in &chosen.doubts {
        warn_of_gap(doubt.clone(), settings);
    }
    for Placement { label, place, zones, .. } in placements {
        settings.warn(format!(
            "{place}: a scenario has one level of sites, so it follows the label {:?} and leaves out {label:?}: {}",
            chosen.label,
            listed(zones.iter().flatten().map(String::as_str))
        ));
    }
    Some(chosen)
}

impl Placement {
    /// Takes each member with its statements and its number of hosts. The error is a warning.
    fn new(label: &str, members: &[(&Member, Vec<Statement>, usize)]) -> Result<Self, String> {
        let mut placement =
            Self { label: label.into(), place: String::new(), zones: Vec::new(), doubts: Vec::new() };
        for (member, statements, count) in members {
            let own: Vec<&Statement> =
                statements.iter().filter(|statement| statement.label == label).collect();
            let Some(first) = own.first() else {
                placement.zones.extend(vec![None; *count]);
                placement.doubts.push(format!(
                    "{}: Squall found no label {label:?} for this server. Assumed: all such servers share one more site",
                    member.place
                ));
                continue;
            };
            if placement.place.is_empty() {
                placement.place.clone_from(&first.place);
            }

            let zones = placement.zones_of(member, &own, *count)?;
            placement.zones.extend(zones.into_iter().cycle().take(*count).map(Some));
        }
        Ok(placement)
    }

    /// The zones that the hosts of a member take in turn.
    fn zones_of(&mut self, member: &Member, own: &[&Statement], hosts: usize) -> Result<Vec<String>, String> {
        let place = &own[0].place;
        let spread = own.iter().filter(|statement| statement.zone.is_none()).map(|rule| rule.force).max();

        // Replicas that are spread can't share the zone that their settings state, so that is a placeholder.
        let is_placeholder =
            |statement: &Statement| statement.force == Force::Own && spread > Some(Force::Idle) && hosts > 1;
        let mut named = own.to_vec();
        named.retain(|statement| statement.zone.is_some() && !is_placeholder(statement));
        let precedence = |it: &Statement| (member.parts.contains(&it.part), it.force, it.part.file);
        let highest = named.iter().map(|statement| precedence(statement)).max();
        named.retain(|statement| Some(precedence(statement)) == highest);

        let mut zones = named_zones(&named)?;
        let idle = own.iter().find(|rule| rule.force == Force::Idle && spread == Some(Force::Idle));
        if let Some(Statement { place, .. }) = idle.filter(|_| zones.len() != 1) {
            return Err(format!(
                "{place}: this rule spreads only the pods that its labelSelector matches, and Squall found no match \
                 with the servers. They may all run in one zone, so the scenario has no sites. Correct the \
                 selector, or add `network.sites` to the scenario"
            ));
        }
        if zones.is_empty() && hosts == 1 {
            return Err(format!(
                "{place}: a rule spreads the servers, but Squall found no names for their zones. Add \
                 `network.sites` to the scenario"
            ));
        }
        if zones.is_empty() {
            let count = if spread == Some(Force::Exclusive) { hosts } else { USUAL_ZONES.min(hosts) };
            zones = (1..=count).map(|number| format!("{}-{number}", self.label)).collect();
            self.doubts.push(format!(
                "{place}: a rule spreads the servers, but Squall found no names for their zones. Assumed: there \
                 are {count}. Correct `network.sites` if you have fewer"
            ));
        }

        let is_uneven = zones.len() > 1 && hosts > 1 && spread < Some(Force::Required);
        if is_uneven || named.iter().any(|statement| statement.force == Force::Preferred) {
            self.doubts.push(format!(
                "{place}: the scheduler is free to place the servers otherwise, even all in one zone. Check \
                 `network.sites` against where they run"
            ));
        } else if zones.len() > hosts {
            let zones = listed(zones.iter().map(String::as_str));
            self.doubts.push(format!(
                "{place}: the servers may run in any of {zones}. Assumed: the first in the file"
            ));
        }
        Ok(zones)
    }
}

/// The zones of statements with equal precedence, each once. The error is a warning.
fn named_zones(statements: &[&Statement]) -> Result<Vec<String>, String> {
    let mut zones: Vec<String> = Vec::new();
    for statement in statements {
        let (place, first) = (&statement.place, statements[0]);
        if statement.is_unrendered() {
            return Err(format!(
                "{place}: a variable or a template decides this zone. Import the rendered files of every server, \
                 or add `network.sites` to the scenario"
            ));
        }

        // Only a rule can allow several zones.
        if statement.zone != first.zone && (statement.force == Force::Own || statement.part != first.part) {
            return Err(format!(
                "{place}: this zone differs from the one at {}, and Squall can't tell which server each is for. \
                 Give each server a file of its own, or add `network.sites` to the scenario",
                first.place
            ));
        }
        zones.extend(statement.zone.clone().filter(|zone| !zones.contains(zone)));
    }
    Ok(zones)
}
