//! Which part of a program wrote a line.
//!
//! A server also runs tasks, plugins and checks of services, and answers the mistakes of its clients. Their
//! lines quote the errors of other people's disks, names and databases, in the words that Raft's would have.

use super::entry::{Entry, Style};
use super::meaning::Meaning;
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

/// How etcd's server begins the lines that report its answer to a client.
const ANSWERS_OF_ETCD: [&str; 2] = ["failed to apply request", "invalid auth"];

/// How lines about the failed handshake of a caller begin, and at which port that was.
const HANDSHAKES: [(&str, Writer); 10] = [
    ("rejected connection on peer endpoint", Writer::EtcdNetwork),
    ("rejected connection on client endpoint", Writer::ClientPort),
    ("TLS handshake error", Writer::ClientPort),
    ("http: TLS handshake error", Writer::ClientPort),
    ("rejected connection", Writer::Port),
    ("failed to read byte", Writer::Port),
    ("failed to read first RPC byte", Writer::Port),
    ("unrecognized RPC byte", Writer::Port),
    ("failed TLS handshake", Writer::Port),
    ("non-TLS connection attempted", Writer::Port),
];

/// The errors with which a request fails through no fault of its client.
const ERRORS_OF_CLUSTER: &[&str] = &[
    "No cluster leader",
    "No known Consul servers",
    "no servers",
    "not the leader",
    "leadership lost",
    "timed out",
    "no space",
    "space exceeded",
    "corrupt cluster",
];

/// The errors with which Consul and Nomad fail to pass a request on to a server.
pub(super) const ERRORS_OF_FORWARDING: [&str; 7] = [
    "failed to get conn",
    "i/o deadline",
    "connection write timeout",
    "session shutdown",
    "failed to start stream",
    "making call: EOF",
    "rpc error: EOF",
];

/// Words in the names of the loggers of Raft and its stores, in HashiCorp's programs.
const STORES: [&str; 5] = ["raft", "storage", "snapshot", "fsm", "wal"];

/// Whether a line is of a client, although it looks like a server's. The library of etcd's clients logs as
/// the server does, and Docker and kubectl print their errors into the logs that they fetch.
pub(super) fn is_of_client(entry: &Entry<'_>) -> bool {
    match entry.style {
        Style::Etcd => entry.message == "retrying of unary invoker failed" && !has_error_of_cluster(entry),
        Style::Bare => ["Error response from daemon", "Error from server ("]
            .iter()
            .any(|words| entry.whole.starts_with(words)),
        _ => false,
    }
}

/// Whether a line is about the business of the cluster's users, and so tells only that the process ran.
pub(super) fn is_bystander(entry: &Entry<'_>, meaning: &Meaning<'_>) -> bool {
    match entry.style {
        _ if entry.level == Level::Fatal => false,
        // Other programs log the lines of etcd's Raft from packages of their own, so facts always count.
        Style::Etcd => meaning.is_complaint && meaning.facts.is_empty() && is_bystander_in_etcd(entry),
        _ => is_bystander_in_hashicorp(entry),
    }
}

fn is_bystander_in_etcd(entry: &Entry<'_>) -> bool {
    let module = &*entry.module;
    let is_answer =
        module.contains("v3rpc") || ANSWERS_OF_ETCD.iter().any(|text| begins(&entry.message, text));
    if is_answer {
        return !has_error_of_cluster(entry);
    }
    !module.is_empty() && part_of_etcd(module).is_none()
}

fn has_error_of_cluster(entry: &Entry<'_>) -> bool {
    let error = entry.error().unwrap_or(&entry.message);
    ERRORS_OF_CLUSTER.iter().chain(&ERRORS_OF_FORWARDING).any(|words| error.contains(words))
}

fn is_bystander_in_hashicorp(entry: &Entry<'_>) -> bool {
    let module = &*entry.module;
    let begins_with = |texts: &[&str]| texts.iter().any(|text| begins(&entry.message, text));

    // Nomad's client reports its own calls to the servers beside the troubles of its tasks.
    let is_answer = matches!(module, "client" | "client.rpc" | "agent.dns")
        || (matches!(module, "http" | "agent.http") && begins_with(&["request ", "error authenticating"]));
    if is_answer {
        return !has_error_of_cluster(entry);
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
    // Other programs put their own name before that of the library.
    if module.ends_with("raft") {
        return true;
    }

    let main = MAIN_LOGGERS.iter().find(|main| is_within(module, main));
    let below = module[main.map_or(0, |main| main.len())..].trim_start_matches('.');

    below.is_empty() || PARTS_OF_CLUSTER.into_iter().flatten().any(|part| is_within(below, part))
}

/// Whether a part of Consul or Nomad finds no leader. In a task or a plugin, that would be another cluster's.
fn misses_own_leader(entry: &Entry<'_>) -> bool {
    (is_within(&entry.module, "agent") || is_within(&entry.module, "nomad"))
        && entry.error().unwrap_or(&entry.message).contains("No cluster leader")
}

/// The writer of a complaint. `level` is how grave the complaint is.
pub(super) fn writer(entry: &Entry<'_>, level: Level) -> Writer {
    if level == Level::Fatal {
        return Writer::Anyone;
    }
    if let Some((_, port)) = HANDSHAKES.iter().find(|(text, _)| begins(&entry.message, text)) {
        return *port;
    }

    match entry.style {
        Style::Etcd => part_of_etcd(&entry.module).unwrap_or(Writer::Anyone),
        Style::HashiCorp if STORES.iter().any(|store| entry.module.contains(store)) => Writer::Store,
        Style::HashiCorp => Writer::Server,
        _ => Writer::Anyone,
    }
}

/// Whether a logger or a source file is `parent`, or lies below it.
fn is_within(module: &str, parent: &str) -> bool {
    module.strip_prefix(parent).is_some_and(|rest| rest.is_empty() || rest.starts_with(['.', '/']))
}

/// The packages of etcd that keep a cluster going. `v3` is the folder of its Raft.
fn part_of_etcd(module: &str) -> Option<Writer> {
    match package(module) {
        "raft" | "v3" | "etcdserver" | "etcdmain" | "apply" | "read" | "txn" | "etcdhttp" | "membership"
        | "version" | "api" | "osutil" | "flags" | "pkg" | "wal" | "snap" | "storage" | "backend"
        | "bbolt" | "mvcc" | "schema" | "fileutil" | "compactor" | "v3compactor" => Some(Writer::EtcdStore),
        "rafthttp" | "embed" | "netutil" | "transport" | "discovery" | "v2discovery" | "v3discovery" => {
            Some(Writer::EtcdNetwork)
        }
        _ => None,
    }
}

/// The package of a source file or a logger of etcd.
pub(super) fn package(module: &str) -> &str {
    &module[..module.bytes().position(|byte| matches!(byte, b'/' | b'@')).unwrap_or(module.len())]
}
