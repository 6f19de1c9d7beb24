//! Reads what settings say about where servers run.
//!
//! A *label* is a kind of place, such as `zone` or `rack`, and a *zone* is one of its values. A server may
//! state its own zone, or a *rule* may tell Kubernetes or a swarm in which zones to start it.

use super::members::Part;
use super::sections::{self, Section};
use super::settings::{Setting, normalised};
use super::{selectors, syntax};
use squall_core::plan::System;
use std::collections::{BTreeMap, BTreeSet};

/// The label of Nomad's `redundancy_zone` and Vault's `autopilot_redundancy_zone`.
pub(super) const REDUNDANCY_ZONE: &str = "redundancy-zone";

/// Vault's chart replaces this word with the zone of each pod.
const PLACEHOLDER: &str = "VAULT_REDUNDANCY_ZONE";

/// The usual names of labels, from the largest places to the smallest.
const LABELS: [&str; 13] = [
    "region",
    "city",
    "datacenter",
    "data-center",
    "dc",
    "idc",
    "site",
    "zone",
    "az",
    "failure-domain",
    "fault-domain",
    "room",
    "rack",
];

/// The keys that hold labels, as a section or as a text such as `zone=a,rack=1`.
const HOLDERS: [&str; 7] =
    ["labels", "label", "node-label", "node-labels", "node-meta", "node-selector", "constraints"];

/// One thing that the settings say about a label.
#[derive(Clone)]
pub(super) struct Statement {
    pub(super) label: String,
    /// `None` for a rule that spreads the servers over whichever zones there are.
    pub(super) zone: Option<String>,
    pub(super) force: Force,
    pub(super) place: String,
    pub(super) part: Part,
    /// Whether it is a rule or stands in a chart's text, and so holds for all replicas.
    pub(super) is_for_replicas: bool,
}

/// How a statement decides the zone. The later kinds override the earlier ones.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Force {
    /// A rule that does not select the servers, and so spreads nothing.
    Idle,
    /// The server states it.
    Own,
    /// A rule that the scheduler may break.
    Preferred,
    Required,
    /// A rule that allows only one server in each zone.
    Exclusive,
}

/// All statements in these settings, also on labels that are no places.
pub(super) fn statements(system: System, settings: &[&Setting]) -> Vec<Statement> {
    let mut all: Vec<Statement> = settings.iter().flat_map(|setting| in_setting(system, setting)).collect();
    for section in sections::all(settings) {
        all.extend(allowed_zones(&section));
        all.extend(preset_zones(&section));
        all.extend(spread(system, &section, settings));
        all.extend(even_spread(&section));
    }
    all
}

/// The label in a key or a value: `zone` for `topology.kubernetes.io/zone` and `node.labels.zone`.
pub(super) fn name(key: &str) -> String {
    normalised(key.trim().rsplit(['.', '/']).next().unwrap_or_default())
}

/// The position of a label among the usual ones, the largest place first; `None` if it seems to be no place.
pub(super) fn rank(label: &str) -> Option<usize> {
    let is_zone =
        label.ends_with("zone") && !["time", "dns", "hosted"].iter().any(|word| label.contains(word));
    LABELS.iter().position(|usual| *usual == if is_zone { "zone" } else { label })
}

/// Whether a setting seems to be about zones, in whatever form.
pub(super) fn mentions_zone(system: System, setting: &Setting) -> bool {
    let value = setting.entry.value.as_str();
    let is_in_key = !value.is_empty() && setting.boolean() != Some(false) && is_place(system, &setting.name);
    let is_in_value =
        ["kubernetes.io/zone", "kubernetes.io/region"].iter().any(|label| value.contains(label))
            && setting.last() != "description";
    let is_in_label = in_setting(system, setting).iter().any(|statement| rank(&statement.label).is_some());
    let is_in_list = lists_places(setting.last(), value);
    is_in_key || is_in_value || is_in_label || is_in_list || names_members_by_zone(system, setting)
}

/// Whether a setting is in one of the forms that `statements` and the layout read.
pub(super) fn is_understood(system: System, setting: &Setting) -> bool {
    let is_in_rule = ["node-affinity", "evenly-spread"].iter().any(|rule| setting.name.contains(rule));
    is_in_rule
        || ["topology-key", "location-labels"].contains(&setting.last())
        || setting.name.contains(REDUNDANCY_ZONE)
        || !in_setting(system, setting).is_empty()
}

/// Whether a line of any format seems to assign a zone, as `FLAGS+=("--labels=zone=a")` does.
pub(super) fn assigns_zone(system: System, line: &str) -> bool {
    if line.contains("kubernetes.io/zone") {
        return true;
    }
    let line = normalised(line);
    if !LABELS.iter().any(|label| line.contains(label)) {
        return false;
    }
    let is_in_word = |letter: char| letter.is_alphanumeric() || "-./$".contains(letter);
    let has_holder = HOLDERS.iter().any(|holder| line.contains(holder));
    let is_of_ldap = line.contains(",dc=") && (line.matches("dc=").count() > 1 || line.contains("cn="));

    // A key ends at its sign. Each piece begins after the previous sign, so a long line is read only once.
    let pieces: Vec<&str> = line.split(['=', ':']).collect();
    let signs = line.matches(['=', ':']);
    pieces.iter().zip(signs).enumerate().any(|(at, (before, sign))| {
        let before = before.trim_end_matches([' ', '"', '\'', '\\', '+']);
        let key = before.rsplit(|letter| !is_in_word(letter)).next().unwrap_or_default();
        let key = key.trim_start_matches('-');
        let after = pieces[at + 1];
        let value = after.split([']', '}', ',', ';']).next().unwrap_or_default();
        let mut words = value.split(|letter| !is_in_word(letter)).filter(|word| !word.is_empty());

        // Without a space or a quote, a colon mostly stands before a port, a tag or a path.
        let is_assignment = sign == "=" || after.starts_with([' ', '"']) || has_holder;
        let is_other_place = name(key) == "dc" && is_of_ldap;
        let is_other_zone = key.contains("dns") || key.contains("time");
        let is_zone = is_place(system, key) && !is_other_place && !is_other_zone;
        is_assignment && ((is_zone && words.next().is_some_and(may_be_zone)) || lists_places(key, after))
    })
}

/// Whether a key names a kind of place within a cluster.
fn is_place(system: System, key: &str) -> bool {
    let label = name(key);
    let label = label.trim_end_matches('s');

    // Regions are mostly those of a bucket or a key, and a datacenter of Consul is a whole cluster.
    let is_cluster =
        (system != System::Nomad && label == "datacenter") || (system == System::Consul && label == "dc");
    rank(label).is_some() && label != "region" && !is_cluster
}

/// Whether a normalised word may name a zone. Time zones, domains and addresses don't.
fn may_be_zone(word: &str) -> bool {
    let is_domain = word.rsplit_once('.').is_some_and(|(_, end)| end.chars().all(char::is_alphabetic));
    let is_other =
        is_domain || word.contains('/') || ["false", "null", "utc", "http", "https"].contains(&word);
    word.starts_with('$') || !is_other
}

/// Whether this is PD's list of labels, and has one for a place.
fn lists_places(key: &str, list: &str) -> bool {
    let mut words = list.split(|letter: char| "[],\"'".contains(letter) || letter.is_whitespace());
    key.ends_with("location-labels") && words.any(|word| rank(&name(word)).is_some())
}

/// Whether members have names or addresses such as `etcd-az1` or `etcd.eu-west-1a`.
fn names_members_by_zone(system: System, setting: &Setting) -> bool {
    let is_service = setting.is_yaml_section() && setting.name == format!("services.{}", setting.last());
    let names = match setting.last() {
        name if is_service && name.contains(&system.name().to_lowercase()) => name,
        name if name.ends_with("initial-cluster") => &setting.entry.value,
        "host" | "node-name" | "node-id" | "leader-api-addr" => &setting.entry.value,
        _ => return false,
    };

    // A datacenter of Consul is a whole cluster.
    let starts = if system == System::Consul { &["az", "zone"][..] } else { &["az", "zone", "dc"] };
    let is_zone = |word: &str| {
        let is_numbered = |start: &&str| word.strip_prefix(start).is_some_and(|rest| rest.len() == 1);
        starts.iter().any(is_numbered) || ["zone", "east", "west"].contains(&word)
    };
    names.split(|c: char| !c.is_alphanumeric()).any(is_zone)
}

impl Statement {
    fn new(label: &str, zone: Option<&str>, force: Force, setting: &Setting) -> Self {
        Self {
            label: name(label),
            zone: zone.map(|zone| zone.trim().trim_matches(['"', '\'']).into()),
            force,
            place: setting.place(),
            part: setting.part,
            is_for_replicas: force != Force::Own || setting.entry.outer > 0,
        }
    }

    /// Whether a variable or a template stands for its zone.
    pub(super) fn is_unrendered(&self) -> bool {
        self.zone.as_deref().is_some_and(syntax::is_unrendered)
    }
}

/// The statements that need no other setting, such as `server.labels.zone = "a"` or `-node-meta zone:a`.
pub(super) fn in_setting(system: System, setting: &Setting) -> Vec<Statement> {
    let value = setting.entry.value.as_str();
    let stated = |label: &str, zone: &str| {
        let is_rule = setting.name.contains("node-selector") || setting.last() == "constraints";
        let force = if is_rule { Force::Required } else { Force::Own };
        (!["", PLACEHOLDER].contains(&zone.trim())).then(|| Statement::new(label, Some(zone), force, setting))
    };

    let own_label = match (system, setting.local.as_str()) {
        (System::Nomad, "datacenter" | "dc") => Some("datacenter"),
        _ if setting.last().ends_with(REDUNDANCY_ZONE) => Some(REDUNDANCY_ZONE),
        _ => None,
    };
    if let Some(label) = own_label {
        Vec::from_iter(stated(label, value))
    } else if setting.name.ends_with("placement.preferences.spread") {
        vec![Statement::new(value, None, Force::Preferred, setting)]
    } else if HOLDERS.contains(&setting.last()) {
        let pairs = value.split(',').filter_map(|pair| pair.split_once("==").or(pair.split_once(['=', ':'])));
        pairs.filter_map(|(label, zone)| stated(label, zone)).collect()
    } else if setting.name.split('.').any(|section| HOLDERS.contains(&section)) {
        Vec::from_iter(stated(&setting.name, value))
    } else {
        Vec::new()
    }
}

/// The zones that a term of a pod's node affinity allows. A node has to match all its expressions.
fn allowed_zones(term: &Section<'_>) -> Vec<Statement> {
    let name = term.head.name.as_str();
    let force = match term.head.last() {
        "node-selector-terms" if name.contains("node-affinity.required-during") => Force::Required,
        "preference" if name.contains("node-affinity.preferred-during") => Force::Preferred,
        _ => return Vec::new(),
    };

    let mut allowed: BTreeMap<&str, Vec<&Setting>> = BTreeMap::new();
    let mut excluded = BTreeSet::new();
    for expression in term.inner() {
        let label = expression.value("key").unwrap_or_default();
        let zones = Vec::from_iter(expression.fields("values").filter(|zone| !zone.entry.value.is_empty()));
        let names = BTreeSet::from_iter(zones.iter().map(|zone| zone.entry.value.as_str()));
        match expression.value("operator") {
            Some("In") => {
                allowed.entry(label).or_insert(zones).retain(|zone| names.contains(&*zone.entry.value))
            }
            Some("NotIn") => excluded.extend(names.into_iter().map(|zone| (label, zone))),
            _ => {}
        }
    }

    let mut statements = Vec::new();
    for (label, zones) in allowed {
        let zones = zones.into_iter().filter(|zone| !excluded.contains(&(label, &*zone.entry.value)));
        statements.extend(zones.map(|zone| Statement::new(label, Some(&zone.entry.value), force, zone)));
    }
    statements
}

/// The zones in the preset of Bitnami's charts.
fn preset_zones(section: &Section<'_>) -> Vec<Statement> {
    let force = match section.value("type").filter(|_| section.head.name.ends_with("node-affinity-preset")) {
        Some("hard") => Force::Required,
        Some("soft") => Force::Preferred,
        _ => return Vec::new(),
    };

    let label = section.value("key").unwrap_or_default();
    let zones = section.fields("values").filter(|zone| !zone.entry.value.is_empty());
    zones.map(|zone| Statement::new(label, Some(&zone.entry.value), force, zone)).collect()
}

/// The zones in TiDB Operator's policy `EvenlySpread`, and its rule. Empty if their shares may be unequal.
fn even_spread(section: &Section<'_>) -> Vec<Statement> {
    if section.head.last() != "evenly-spread" || section.value("topologies.weight").is_some() {
        return Vec::new();
    }

    let mut seen = BTreeSet::new();
    let mut statements = Vec::new();
    for label in section.below("topologies.topology") {
        if !seen.insert((&label.name, &label.entry.value)) {
            return Vec::new();
        }
        let zones = [Some(label.entry.value.as_str()), None];
        statements.extend(zones.map(|zone| Statement::new(&label.name, zone, Force::Required, label)));
    }
    statements
}

/// The rule in a topology spread constraint or a pod's anti-affinity.
fn spread(system: System, section: &Section<'_>, own: &[&Setting]) -> Option<Statement> {
    let key = section.fields("topology-key").next()?;
    let name = section.head.name.as_str();
    let is_even = section.value("when-unsatisfiable") != Some("ScheduleAnyway")
        && section.value("max-skew").is_none_or(|skew| skew == "1");

    let force = if name.contains("pod-affinity.") {
        return None;
    } else if !selectors::selects_servers(system, section, own) {
        Force::Idle
    } else if name.contains("pod-anti-affinity.required-during") {
        Force::Exclusive
    } else if name.ends_with("topology-spread-constraints") && is_even {
        Force::Required
    } else {
        Force::Preferred
    };
    Some(Statement::new(&key.entry.value, None, force, key))
}
