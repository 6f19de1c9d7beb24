//! Finds the configuration that a container gets from outside: a file, a folder or a config map.
//!
//! A server reads the paths that its flags name, and a folder that its image adds to them. A volume is its
//! configuration if it is mounted at such a path, within one, or above one.

use super::settings::Setting;
use squall_core::plan::System;
use std::collections::BTreeMap;
use std::path::Path;

/// The flags that name a server's configuration.
pub(super) const FLAGS: [&str; 3] = ["config", "config-file", "config-dir"];

/// A configuration outside the file that mounts it.
pub(super) struct Mount<'a> {
    /// The line that mounts it.
    pub(super) setting: &'a Setting,
    /// Its path on the host, or the name of its config map.
    pub(super) source: String,
    pub(super) kind: Kind,
}

/// What the source of a mount is. Advice prefers the earlier kinds, whose places are more exact.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Kind {
    File,
    Folder,
    ConfigMap,
}

impl Mount<'_> {
    /// Whether an imported file is its source, or lies in it. Either path may have further folders before it.
    pub(super) fn holds(&self, file: &str) -> bool {
        let source = Path::new(self.source.trim_start_matches("./"));
        let file = Path::new(file.trim_start_matches("./"));
        let is_source = |path: &Path| {
            path.file_name().is_some()
                && source.file_name().is_some()
                && (path.ends_with(source) || source.ends_with(path))
        };
        self.kind != Kind::ConfigMap && (is_source(file) || file.parent().is_some_and(is_source))
    }

    /// Its source in words.
    pub(super) fn name(&self) -> String {
        let source = squall_logs::printable(&self.source);
        match self.kind {
            Kind::File => source,
            Kind::Folder => format!("the configuration in {source}"),
            Kind::ConfigMap => format!("the config map {source}"),
        }
    }
}

/// The mounted configurations among the settings of one member, its main one first.
pub(super) fn configurations<'a>(system: System, settings: &[&'a Setting]) -> Vec<Mount<'a>> {
    let flags = settings.iter().filter(|setting| {
        setting.entry.form.is_flag() && !setting.entry.is_for_others && FLAGS.contains(&setting.last())
    });
    let mut paths: Vec<&str> = flags.map(|flag| flag.entry.value.as_str()).collect();
    if paths.is_empty() {
        paths.extend(folder_of_package(system));
    }
    paths.extend(folder_of_image(system));

    let mut mounts = Vec::new();
    for (volume, target) in volumes(settings) {
        let found = paths.iter().find_map(|path| source_at(&volume, target, path));
        mounts.extend(found.map(|(source, kind)| Mount { source, kind, ..volume }));
    }

    // The other files often define services or policies.
    let is_main = |mount: &Mount<'_>| {
        let name = mount.source.rsplit('/').next().unwrap_or_default();
        ["server", "config", &system.name().to_lowercase()].iter().any(|word| name.contains(word))
    };
    mounts.sort_by_cached_key(|mount| (mount.kind, !is_main(mount)));
    mounts
}

/// By `docker-entrypoint.sh` of HashiCorp's images.
const fn folder_of_image(system: System) -> Option<&'static str> {
    match system {
        System::Consul => Some("/consul/config"),
        System::Vault => Some("/vault/config"),
        _ => None,
    }
}

/// The usual folder, for a server whose command is not known. By the units in HashiCorp's packages.
const fn folder_of_package(system: System) -> Option<&'static str> {
    match system {
        System::Consul => Some("/etc/consul.d"),
        System::Nomad => Some("/etc/nomad.d"),
        System::Vault => Some("/etc/vault.d"),
        _ => None,
    }
}

/// What a server gets of a volume that is mounted at `target`, if it reads `path`.
///
/// With `./etc` mounted at `/etc/vault`, the path `/etc/vault/a.hcl` gives the file `./etc/a.hcl`.
fn source_at(volume: &Mount<'_>, target: &str, path: &str) -> Option<(String, Kind)> {
    let [source, target, path] =
        [volume.source.as_str(), target, path].map(|path| path.trim_end_matches('/'));
    let is_file = |path: &str| [".json", ".hcl", ".toml"].iter().any(|ending| path.ends_with(ending));

    // Servers don't read the folders within a folder.
    let is_file_in_path =
        is_file(target) && target.rsplit_once('/').is_some_and(|(folder, _)| folder == path);
    let below_target = match path.strip_prefix(target) {
        Some(rest) if rest.is_empty() || rest.starts_with('/') => rest,
        _ if is_file_in_path => "",
        _ => return None,
    };

    Some(match volume.kind {
        Kind::ConfigMap => (source.to_owned(), Kind::ConfigMap),
        _ if is_file_in_path || is_file(path) => (format!("{source}{below_target}"), Kind::File),
        _ => (format!("{source}{below_target}"), Kind::Folder),
    })
}

/// The paths of the host and the config maps that a member mounts, each with its path in the container.
pub(super) fn volumes<'a>(settings: &[&'a Setting]) -> Vec<(Mount<'a>, &'a str)> {
    let mut volumes = Vec::new();
    let mut add = |setting: &'a Setting, source: &str, kind: Kind, target: &'a str| {
        // Any other name is a volume of Docker, which holds data.
        if kind == Kind::ConfigMap || source.starts_with(['.', '/', '~', '$']) {
            volumes.push((Mount { setting, source: source.into(), kind }, target));
        }
    };

    // Compose has `source:target:mode`, or a mapping. A default such as `${DIR:-.}` has a colon too.
    for &setting in settings.iter().filter(|setting| setting.last() == "volumes") {
        let value = setting.entry.value.as_str();
        if let Some(colon) = value.rfind(":/") {
            let target = value[colon + 1..].split(':').next().unwrap_or_default();
            add(setting, &value[..colon], Kind::Folder, target);
        }
    }
    let declared = items(settings, "volumes");
    for item in &declared {
        if let (Some(source), Some(target)) = (field(item, "source"), field(item, "target")) {
            add(source, &source.entry.value, Kind::Folder, &target.entry.value);
        }
    }

    // A container of Kubernetes refers to the volumes of its pod by name.
    let name = |item: &[&'a Setting]| field(item, "name").map(|name| &name.entry.value);
    let by_name: BTreeMap<_, _> = declared.iter().rev().map(|volume| (name(volume), volume)).collect();
    for item in items(settings, "volume-mounts") {
        let volume = by_name.get(&name(item));
        for (key, kind) in [("config-map.name", Kind::ConfigMap), ("host-path.path", Kind::Folder)] {
            let source = volume.and_then(|volume| field(volume, key));
            if let (Some(source), Some(target)) = (source, field(item, "mount-path")) {
                add(source, &source.entry.value, kind, &target.entry.value);
            }
        }
    }
    volumes
}

/// The mappings in the server's lists of this name. Each begins with its section.
fn items<'a, 'b>(settings: &'b [&'a Setting], list: &str) -> Vec<&'b [&'a Setting]> {
    let begins_item = |setting: &Setting| setting.is_yaml_section() && setting.last() == list;
    let items = settings.chunk_by(|_, next| !begins_item(next));
    items.filter(|item| begins_item(item[0]) && !item[0].entry.is_for_others).collect()
}

fn field<'a>(item: &[&'a Setting], key: &str) -> Option<&'a Setting> {
    item.iter().copied().find(|setting| setting.name_within(&item[0].name) == Some(key))
}
