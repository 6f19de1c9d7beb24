//! The resources of Kubernetes that run servers, each with a number of replicas.

use super::members::Part;
use super::settings::{Setting, Settings};
use squall_core::plan::System;

/// Only the first row that occurs counts. Beside a StatefulSet, the same image runs as a client or a test.
const KINDS: [&[&str]; 3] = [
    &["StatefulSet", "TidbCluster", "PDGroup", "TiKVGroup"],
    &["Deployment", "ReplicaSet", "ReplicationController"],
    &["Pod"],
];

/// A resource whose pods are servers.
pub(super) struct Workload {
    /// Its document, and those of later files that patch it.
    pub(super) parts: Vec<Part>,
    pub(super) place: String,
    /// `None` if a template decides.
    pub(super) replicas: Option<u64>,
}

/// The workloads that run this system.
pub(super) fn all(system: System, settings: &Settings) -> Vec<Workload> {
    let section = format!("spec.{}", system.name().to_lowercase());
    let all: Vec<&Setting> = settings.all().collect();
    let documents: Vec<&[&Setting]> = all.chunk_by(|one, next| one.part == next.part).collect();
    let runs_system = |setting: &&Setting| setting.program() == Some(system) || setting.name == section;
    let identity = |document: &[&Setting]| {
        ["kind", "metadata.name", "metadata.namespace"].map(|name| value(document, name).map(str::to_owned))
    };

    let mut workloads: Vec<Workload> = Vec::new();
    for kinds in KINDS {
        for document in documents.iter().filter(|document| document.iter().any(runs_system)) {
            let Some(kind) = value(document, "kind").filter(|kind| kinds.contains(kind)) else { continue };
            if workloads.iter().any(|known| known.parts.contains(&document[0].part)) {
                continue;
            }

            let key =
                if kind == "TidbCluster" { format!("{section}.replicas") } else { "spec.replicas".into() };
            let alike = documents.iter().filter(|other| identity(other) == identity(document));
            let replicas = alike.clone().filter_map(|other| value(other, &key)).next_back();
            workloads.push(Workload {
                parts: alike.map(|other| other[0].part).collect(),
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

fn value<'a>(document: &[&'a Setting], name: &str) -> Option<&'a str> {
    document.iter().find(|setting| setting.name == name).map(|setting| setting.entry.value.as_str())
}
