//! Which part of a program wrote a line.
//!
//! A server also runs tasks, plugins and checks of services, and answers the mistakes of its clients. Their
//! lines quote the errors of other people's disks, names and databases, in the words that Raft's would have.

use super::entry::{Entry, Style};
use crate::diagnosis::Level;
use crate::known::Writer;
use crate::text::begins;

/// The main loggers of HashiCorp's programs, each before those that it lies below.
const MAIN_LOGGERS: [&str; 6] = ["agent.server", "agent.client", "agent", "consul", "nomad", "core"];

/// The parts that keep a cluster going, by their loggers below a main one or at the top. All other parts are
/// bystanders, since each release and plugin brings new ones.
const PARTS_OF_CLUSTER: [&[&str]; 5] = [
    &STORES,
    // Leadership
    &["autopilot", "ha", "leader", "stats_fetcher"],
    // Connections
    &[
        "cluster-listener",
        "joiner",
        "manager",
        "memberlist",
        "raft-net",
        "router",
        "rpc",
        "serf",
        "tlsutil",
        "yamux",
    ],
    // What a server needs before it serves
    &["audit", "auto_config", "auto_encrypt", "autoseal", "keyring", "seal"],
    // Those who call the leader all the time
    &["anti_entropy", "coordinate", "http", "worker"],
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

    if module == "agent" {
        return begins_with(&LINES_OF_GUESTS);
    }

    // Without a level before it, a word with a colon may just begin a sentence.
    let is_logger = module.starts_with(|letter: char| letter.is_ascii_lowercase())
        && (entry.style == Style::HashiCorp || (entry.style == Style::Bare && is_nested_logger(module)));
    is_logger && !is_part_of_cluster(module) && !misses_own_leader(entry)
}

/// Whether a word is a logger below one that HashiCorp's programs have, and not a file or a unit of systemd.
fn is_nested_logger(module: &str) -> bool {
    ["agent.", "auth.", "client.", "secrets."].iter().any(|parent| module.starts_with(parent))
}

fn is_part_of_cluster(module: &str) -> bool {
    let main = MAIN_LOGGERS.iter().find(|main| is_within(module, main));
    let below = module[main.map_or(0, |main| main.len())..].trim_start_matches('.');

    // Other programs put their own name before that of the library.
    below.is_empty()
        || module.ends_with("raft")
        || PARTS_OF_CLUSTER.into_iter().flatten().any(|part| is_within(below, part))
}

/// Whether a part of Consul or Nomad finds no leader. In a task or a plugin, that would be another cluster's.
fn misses_own_leader(entry: &Entry<'_>) -> bool {
    (is_within(&entry.module, "agent") || is_within(&entry.module, "nomad"))
        && entry.error().unwrap_or(&entry.message).contains("No cluster leader")
}

/// The writer of a complaint. `level` is how grave the complaint is.
pub(super) fn writer(entry: &Entry<'_>, level: Level) -> Writer {
    // Only HashiCorp's programs name their parts. Any part may pass on the error that ends the process.
    if entry.style != Style::HashiCorp || level == Level::Fatal {
        Writer::Anyone
    } else if STORES.iter().any(|store| entry.module.contains(store)) {
        Writer::Store
    } else {
        Writer::Server
    }
}

/// Whether a logger or a source file is `parent`, or lies below it.
fn is_within(module: &str, parent: &str) -> bool {
    module.strip_prefix(parent).is_some_and(|rest| rest.is_empty() || rest.starts_with(['.', '/']))
}
