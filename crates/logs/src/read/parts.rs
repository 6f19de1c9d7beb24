//! Which part of a program wrote a line.
//!
//! A server also runs tasks, plugins and checks of services, and answers the mistakes of its clients. Their
//! lines quote the errors of other people's disks, names and databases, in the words that Raft's would have.

use super::entry::{Entry, Style};
use crate::diagnosis::Level;
use crate::text::begins;

/// The loggers of what a server runs for its users. Each also stands for the loggers below it.
const GUESTS: &[&str] = &[
    // Vault
    "auth",
    "expiration",
    "identity",
    "rollback",
    "secrets",
    "token",
    // Nomad
    "agent.plugin_loader",
    "client",
    "consul.sync",
    "nomad.vault",
    "nomad.volumes_watcher",
    // Consul
    "agent.envoy",
    "agent.proxycfg",
    "agent.watch",
];

/// How checks of services and the templates of tasks begin their lines. They use the agent's logger.
const LINES_OF_GUESTS: [&str; 3] = ["check ", "(view)", "(runner)"];

/// How etcd begins the lines that report its answer to a client.
const ANSWERS_OF_ETCD: [&str; 2] = ["failed to apply request", "invalid auth"];

/// The errors with which a request fails through no fault of its client.
const ERRORS_OF_CLUSTER: &[&str] = &[
    "No cluster leader",
    "No known Consul servers",
    "no servers",
    "not the leader",
    "leadership lost",
    "timed out",
    "failed to get conn",
    "i/o deadline",
    "no space",
    "space exceeded",
    "corrupt cluster",
];

/// Words in the names of the loggers of Raft and its stores, in HashiCorp's programs.
const STORES: [&str; 4] = ["raft", "storage", "snapshot", "fsm"];

/// Whether a line is about the business of the cluster's users, and so tells only that the process ran.
pub(super) fn is_bystander(entry: &Entry<'_>) -> bool {
    if entry.level == Level::Fatal {
        return false;
    }
    let module = &*entry.module;
    let begins_with = |texts: &[&str]| texts.iter().any(|text| begins(&entry.message, text));

    let is_answer = match entry.style {
        Style::Etcd => begins_with(&ANSWERS_OF_ETCD),
        // Nomad's client reports its own calls to the servers beside the troubles of its tasks.
        _ => {
            matches!(module, "client" | "client.rpc" | "agent.dns")
                || (matches!(module, "http" | "agent.http")
                    && begins_with(&["request ", "error authenticating"]))
        }
    };
    if is_answer {
        let error = entry.error().unwrap_or(&entry.message);
        return !ERRORS_OF_CLUSTER.iter().any(|words| error.contains(words));
    }
    if entry.style == Style::Etcd {
        return is_within(module, "auth");
    }

    GUESTS.iter().any(|guest| is_within(module, guest))
        || (module == "agent" && begins_with(&LINES_OF_GUESTS))
}

/// Whether the files that a complaint speaks of may be Raft's own. `level` is how grave the complaint is.
pub(super) fn is_of_store(entry: &Entry<'_>, level: Level) -> bool {
    // Only HashiCorp's programs name their parts. Any part may pass on the error that ends the process.
    entry.style != Style::HashiCorp
        || level == Level::Fatal
        || STORES.iter().any(|store| entry.module.contains(store))
}

/// Whether a logger or a source file is `parent`, or lies below it.
fn is_within(module: &str, parent: &str) -> bool {
    module.strip_prefix(parent).is_some_and(|rest| rest.is_empty() || rest.starts_with(['.', '/']))
}
