//! Tells the published images of a system from those that users build.
//!
//! An image of the user's own may hold a configuration or a start script. That can overrule the imported
//! settings, and with them any advice.

use super::detect::is_typical;
use super::sections;
use super::settings::Setting;
use super::syntax::system_of;
use squall_core::plan::System;
use std::collections::BTreeSet;

/// The last folders or registries before the names of published images, as in `quay.io/coreos/etcd`.
const PUBLISHERS: [&str; 12] = [
    "bitnami",
    "bitnamilegacy",
    "coreos",
    "etcd-development",
    "google_containers",
    "hashicorp",
    "k8s.gcr.io",
    "library",
    "milvusdb",
    "pingcap",
    "rancher",
    "registry.k8s.io",
];

/// Whether the member with these settings is built by Compose, or names no published image of its system
/// but another one that may run it. Images of sidecars, helpers and machines don't count.
pub(super) fn is_own(system: System, of_member: Vec<&Setting>) -> bool {
    let mut of_server = sections::of_server(system, of_member);
    of_server.retain(|setting| !setting.entry.is_for_others);

    // `build` is a path or a mapping, as in `services.a.build.context`.
    let is_built = |setting: &&Setting| {
        setting.name.starts_with("services.") && setting.name.split('.').skip(2).any(|key| key == "build")
    };
    if of_server.iter().any(is_built) {
        return true;
    }

    // An image may run the system if it is named so, is a chart's, or gets the system's settings.
    let shows_system = |setting: &&&Setting| setting.program() == Some(system) || is_typical(system, setting);
    let parts: BTreeSet<_> = of_server.iter().filter(shows_system).map(|setting| setting.part).collect();
    let names_image = |setting: &&&Setting| {
        let is_of_chart = setting.name.ends_with("image.repository");
        let is_key = is_of_chart || ["image", "base-image"].contains(&setting.last());
        let may_run_system = is_of_chart
            || parts.contains(&setting.part)
            || setting.entry.value.contains(&system.name().to_lowercase());
        is_key && may_run_system && !setting.entry.value.is_empty()
    };
    let images: Vec<&str> =
        of_server.iter().filter(names_image).map(|setting| setting.entry.value.as_str()).collect();
    !images.is_empty() && !images.iter().any(|image| is_published(system, image))
}

fn is_published(system: System, image: &str) -> bool {
    let mut from_end = image.rsplit('/');
    let name = from_end.next().and_then(|with_tag| with_tag.split([':', '@']).next());

    // Only HashiCorp's programs have official images on Docker Hub, which need no publisher.
    let has_known_publisher = match from_end.next() {
        Some(publisher) => PUBLISHERS.contains(&publisher),
        None => matches!(system, System::Consul | System::Vault),
    };
    has_known_publisher && name.and_then(system_of) == Some(system)
}
