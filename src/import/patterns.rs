//! Patterns for the settings that advice may change, in the form of the user's files.
//!
//! The form matters: etcd ignores flags beside a file, and does not start with a flag beside its variable.
//! So a setting that is there keeps its place, and one that is missing is written like its neighbours. If it
//! has none, it goes where the tool that reads the file takes such settings.
//!
//! A *pattern* is a setting's text with a placeholder for its value, such as `--pre-vote=<pre-vote>`. A
//! *frame* is the text that leads up to a setting: its sections in YAML, or `export ` in a script.

use super::settings::{Setting, Settings, last};
use super::spelling::{self, Key};
use super::syntax::{Form, Style, Syntax, indentation};
use squall_core::plan::System;

/// Settings of etcd that show how the others are written, with or without a prefix.
const OF_ETCD: [&str; 6] = ["initial-", "listen-", "advertise-", "snapshot-count", "quota-", "data-dir"];

/// The patterns for the member whose settings have just been taken.
///
/// A key that `overrules` the others, such as TiKV's `raft-min-election-timeout-ticks`, gets a pattern only
/// if the user has set it.
pub(super) fn of_member(system: System, settings: &Settings) -> Vec<String> {
    let keys = spelling::keys(system);
    let taken = |key: &Key| settings.taken(key.name.trim_start_matches("storage."));

    let mut patterns = Vec::new();
    for key in keys.iter().filter(|key| !key.overrules || taken(key).is_some()) {
        // Another key of the advice is a model only if it is in the same section.
        let is_beside = |other: &&Key| other.sections().eq(key.sections());
        let model = taken(key).or_else(|| keys.iter().filter(is_beside).find_map(taken));
        let pattern = match model {
            Some(model) => Some(beside(model, *key)),
            None if system == System::Etcd => for_etcd(settings, *key),
            None => for_file(system, settings, *key),
        };
        patterns.push(pattern.unwrap_or_else(|| key.usual_pattern(system)));
    }
    patterns
}

/// The patterns of all members, each once; none if advice would look the same without them.
pub(super) fn unusual(system: System, all: Vec<String>) -> Vec<String> {
    let mut patterns = Vec::new();
    for pattern in all {
        if !patterns.contains(&pattern) {
            patterns.push(pattern);
        }
    }
    if patterns == spelling::usual_patterns(system) { Vec::new() } else { patterns }
}

/// The pattern for a key in the place and the style of a setting.
///
/// With the model `export ETCD_DATA_DIR=/data`, the key `pre-vote` gives `export ETCD_PRE_VOTE=<pre-vote>`.
fn beside(model: &Setting, key: Key) -> String {
    let entry = &model.entry;
    let name = spelt_like(model, key.last());
    let value = key.placeholder();

    let text = match (entry.syntax, entry.style) {
        (_, Style::Json) => json(key),
        (Syntax::Hcl, _) => key.as_hcl(),
        (Syntax::Toml, _) => key.as_toml(),
        (Syntax::Yaml, Style::Pair) => format!("name: {name}\nvalue: \"{value}\""),
        // Kubernetes and kubeadm take only texts.
        (Syntax::Yaml, _) if model.is_variable() || model.name.contains("extra-args.") => {
            format!("{name}: \"{value}\"")
        }
        (Syntax::Yaml, _) => format!("{name}: {value}"),
        (Syntax::Shell, _) if entry.form.is_flag() => format!("--{name}={value}"),
        (Syntax::Shell, _) if entry.form == Form::Key && !entry.frame.contains("etcd-arg") => {
            format!("--etcd-arg={name}={value}")
        }
        (Syntax::Shell, _) => format!("{name}={value}"),
    };
    framed(&entry.frame, &text)
}

/// A text after its frame, with all its lines indented alike.
fn framed(frame: &str, text: &str) -> String {
    format!("{frame}{}", text.replace('\n', &format!("\n{}", indentation(frame))))
}

/// The name of one of etcd's settings with the prefix, the case and the separators of another. The other
/// systems know only one spelling.
fn spelt_like(model: &Setting, name: &str) -> String {
    let written = last(&model.entry.key);
    let name = if model.last().starts_with("etcd-") { format!("etcd-{name}") } else { name.to_owned() };

    if !written.contains(char::is_lowercase) {
        name.to_uppercase().replace('-', "_")
    } else if written.contains('_') {
        name.replace('-', "_")
    } else if written.contains(char::is_uppercase) {
        camel_case(&name)
    } else {
        name
    }
}

/// `election-timeout` as `electionTimeout`.
fn camel_case(name: &str) -> String {
    let mut words = name.split('-');
    let mut text = words.next().unwrap_or_default().to_owned();
    for word in words {
        text += &word[..1].to_uppercase();
        text += &word[1..];
    }
    text
}

/// The pattern for a key in JSON, with an object for each of its sections.
fn json(key: Key) -> String {
    let mut object = format!("{{\"{}\": {}}}", key.last(), key.placeholder());
    for section in key.sections().rev() {
        object = format!("{{\"{section}\": {object}}}");
    }
    object
}

/// The pattern for a key of etcd, if the settings have none of its timers.
fn for_etcd(settings: &Settings, key: Key) -> Option<String> {
    let name = key.last();
    let value = key.placeholder();

    // k3s passes settings on with `etcd-arg`, which is a list in its file and a flag in its command.
    if settings.all().any(Setting::is_of_k3s) {
        let has_yaml = settings.own().any(|setting| setting.entry.syntax == Syntax::Yaml);
        let has_command = settings.all().any(|setting| setting.entry.form == Form::Program);
        let frame = if has_yaml && !has_command { "etcd-arg:\n  - " } else { "--etcd-arg=" };
        return Some(format!("{frame}{name}={value}"));
    }

    // kubeadm passes them on with `extraArgs`.
    let has = |name: &str, ending: &str| {
        settings.own().any(|setting| setting.name == name && setting.entry.value.ends_with(ending))
    };
    if has("kind", "ClusterConfiguration") {
        // Since its API v1beta4, kubeadm has a list.
        let is_map = ["v1beta1", "v1beta2", "v1beta3"].iter().any(|version| has("api-version", version));
        let frame = "etcd:\n  local:\n    extraArgs:\n      ";
        return Some(match is_map {
            true => format!("{frame}{name}: \"{value}\""),
            false => framed(&format!("{frame}- "), &format!("name: {name}\nvalue: \"{value}\"")),
        });
    }

    // A chart's own keys, such as `initialClusterState`, don't show that it has one for this setting.
    let is_model = |setting: &&Setting| {
        let is_etcds = OF_ETCD.iter().any(|start| last(&setting.entry.key).starts_with(start));
        setting.ignored.is_none() && (is_etcds || setting.is_etcd_variable())
    };
    if let Some(model) = settings.own().filter(is_model).last() {
        return Some(beside(model, key));
    }

    // A chart takes further variables in `extraEnvVars`, which stands beside its `replicaCount`.
    let is_replica_count = |setting: &&Setting| setting.name.trim_start_matches("etcd.") == "replica-count";
    let chart = settings.own().filter(is_replica_count).last()?;
    let variable = format!("ETCD_{}", name.to_uppercase().replace('-', "_"));
    let pair = format!("extraEnvVars:\n  - name: {variable}\n    value: \"{value}\"");
    Some(framed(&chart.entry.frame, &pair))
}

/// The pattern for a key of a system that takes it only from its file, if the settings have none beside it.
fn for_file(system: System, settings: &Settings, key: Key) -> Option<String> {
    let has = |start: &str| {
        settings.all().any(|setting| setting.entry.syntax == Syntax::Yaml && setting.name.starts_with(start))
    };

    if matches!(system, System::Tikv | System::Pd) {
        let program = system.name().to_lowercase();
        let is_tiup = has("server-configs") || has("tikv-servers") || has("pd-servers");
        let is_operator = has("spec.tikv") || has("spec.pd");
        return if is_tiup {
            Some(format!("server_configs:\n  {program}:\n    {}: {}", key.name, key.placeholder()))
        } else if is_operator {
            Some(framed(&format!("spec:\n  {program}:\n    config: |\n      "), &key.as_toml()))
        } else {
            None
        };
    }

    // For HashiCorp's systems a setting in their own file is the model. Without one, the key goes where their
    // Helm charts take such a file.
    let in_file = settings.all().filter(|setting| setting.entry.syntax == Syntax::Hcl);
    let is_model = |setting: &&Setting| system != System::Vault || setting.local.contains("storage.raft");
    match in_file.filter(is_model).last() {
        Some(model) => Some(beside(model, key)),
        None if system == System::Consul && (has("server.") || has("global.")) => {
            Some(format!("server:\n  extraConfig: |\n    {}", json(key)))
        }
        None if system == System::Vault && has("server.ha") => {
            Some(framed("server:\n  ha:\n    raft:\n      config: |\n        ", &key.as_hcl()))
        }
        None => None,
    }
}
