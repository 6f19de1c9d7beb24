//! The resources of Kubernetes that run servers, and all else that states a number of replicas.

use super::members::{Part, turns_server_on};
use super::settings::{Setting, Settings};
use super::syntax::{self, Syntax};
use squall_core::plan::System;
use std::collections::BTreeMap;

/// Only the first row that occurs counts. Beside a StatefulSet, the same image runs as a client or a test.
const KINDS: [&[&str]; 3] = [
    &["StatefulSet", "TidbCluster", "PDGroup", "TiKVGroup"],
    &["Deployment", "ReplicaSet", "ReplicationController"],
    &["Pod"],
];

/// The sections in which a number of replicas may be that of the servers, besides the system's own.
const SECTIONS_OF_SERVERS: [&str; 5] = ["spec", "server", "ha", "statefulset", "cluster"];

/// A resource whose pods are servers.
pub(super) struct Workload {
    /// Its document, and those of later files that patch it.
    pub(super) parts: Vec<Part>,
    pub(super) place: String,
    /// `None` if a template decides.
    pub(super) replicas: Option<u64>,
}

/// A part that may start servers, whether or not Squall knows its kind.
pub(super) struct Count {
    pub(super) part: Part,
    pub(super) place: String,
    /// `None` if a variable or a template decides.
    pub(super) replicas: Option<u64>,
}

/// The workloads that run this system.
pub(super) fn all(system: System, settings: &Settings) -> Vec<Workload> {
    let section = format!("spec.{}", system.name().to_lowercase());
    let all: Vec<&Setting> = settings.all().collect();
    let documents: Vec<&[&Setting]> = all.chunk_by(|one, next| one.part == next.part).collect();
    let runs_system = |setting: &&Setting| runs(system, setting);
    let identity = |document: &[&Setting]| {
        ["kind", "metadata.name", "metadata.namespace"].map(|name| value(document, name).map(str::to_owned))
    };

    let mut by_identity: BTreeMap<_, Vec<&[&Setting]>> = BTreeMap::new();
    for &document in &documents {
        by_identity.entry(identity(document)).or_default().push(document);
    }

    let mut workloads: Vec<Workload> = Vec::new();
    for kinds in KINDS {
        for document in documents.iter().filter(|document| document.iter().any(runs_system)) {
            let Some(kind) = value(document, "kind").filter(|kind| kinds.contains(kind)) else { continue };
            let Some(alike) = by_identity.remove(&identity(document)) else { continue };

            let key =
                if kind == "TidbCluster" { format!("{section}.replicas") } else { "spec.replicas".into() };
            let replicas = alike.iter().filter_map(|other| value(other, &key)).next_back();
            workloads.push(Workload {
                parts: alike.iter().map(|other| other[0].part).collect(),
                place: document[0].place(),
                replicas: replicas.map_or(Some(1), |replicas| replicas.parse().ok()),
            });
        }
        if !workloads.is_empty() {
            break;
        }
    }
    workloads
}

/// The parts that state a number of replicas or are workloads of this system, in the order of the files.
pub(super) fn counts(system: System, settings: &Settings) -> Vec<Count> {
    let workloads = all(system, settings);
    let mut parts: BTreeMap<Part, Vec<&Setting>> = BTreeMap::new();
    for setting in settings.all().filter(|setting| !setting.entry.is_for_others || is_of_service(setting)) {
        parts.entry(setting.part).or_default().push(setting);
    }

    let by_part: BTreeMap<Part, &Workload> = workloads
        .iter()
        .flat_map(|workload| workload.parts.iter().map(move |part| (*part, workload)))
        .collect();

    let mut counts: Vec<Count> = Vec::new();
    for (part, own) in parts {
        let runs_system = own.iter().any(|setting| runs(system, setting));
        if !runs_system && own.iter().any(|setting| setting.program().is_some()) {
            continue;
        }

        // Beside other workloads a pod is mostly a client or a test.
        let workload = by_part.get(&part);
        let has_peers =
            own.iter().any(|setting| turns_server_on(setting) || setting.last().ends_with("peer-urls"));
        let is_workload = value(&own, "kind").is_some_and(|kind| match kind {
            "Pod" => workload.is_some() || has_peers,
            _ => KINDS.concat().contains(&kind),
        });

        // The innermost number is that of a subchart.
        let stated = own
            .iter()
            .filter(|setting| states_count(system, setting))
            .max_by_key(|setting| setting.name.len());
        let (place, replicas) = match stated {
            Some(setting) => (setting.place(), setting.entry.value.parse().ok()),
            None if runs_system && is_workload => (own[0].place(), Some(1)),
            None => continue,
        };

        // A patch replaces the number of its workload.
        if let Some(patched) = workload.filter(|_| !runs_system) {
            counts.retain(|count| !patched.parts.contains(&count.part));
        }
        counts.push(Count { part, place, replicas });
    }
    counts
}

/// Whether a setting is the number of replicas of a service of Compose.
pub(super) fn is_of_service(setting: &Setting) -> bool {
    let is_scale = matches!(Vec::from_iter(setting.name.split('.'))[..], ["services", _, "scale"]);
    is_scale || setting.name.ends_with(".deploy.replicas")
}

/// Whether a setting may be a number of servers to start.
pub(super) fn states_count(system: System, setting: &Setting) -> bool {
    let is_key = ["replicas", "replica-count"].contains(&setting.last()) || setting.name == "spec.size";
    let is_of_servers =
        |section: &str| SECTIONS_OF_SERVERS.contains(&section) || section.eq_ignore_ascii_case(system.name());
    let is_count = is_of_service(setting) || (is_key && setting.name.rsplit('.').skip(1).all(is_of_servers));

    let value = &setting.entry.value;
    let may_be_number = value.parse::<u64>().is_ok() || syntax::is_unrendered(value);
    is_count && may_be_number && setting.entry.syntax == Syntax::Yaml
}

/// Whether a setting shows that its part runs this system.
fn runs(system: System, setting: &Setting) -> bool {
    let is_section = |name: &str| name.eq_ignore_ascii_case(system.name());
    setting.program() == Some(system) || setting.name.strip_prefix("spec.").is_some_and(is_section)
}

fn value<'a>(document: &[&'a Setting], name: &str) -> Option<&'a str> {
    document.iter().find(|setting| setting.name == name).map(|setting| setting.entry.value.as_str())
}
