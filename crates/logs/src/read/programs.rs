//! Tells programs by their names, and names those whose logs can't be read.

use super::entry::Entry;
use crate::diagnosis::System;

/// A program with a Raft that can be read.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Program {
    pub(crate) system: System,
    /// Its name, if that is not the system's.
    pub(crate) name: Option<&'static str>,
}

/// Words in lower case that give a program away. Those that embed another come before it.
const WORDS: [(&str, Program); 9] = [
    ("k3s", Program { system: System::Etcd, name: Some("k3s") }),
    ("rke2", Program { system: System::Etcd, name: Some("RKE2") }),
    ("swarm", Program { system: System::Etcd, name: Some("Docker Swarm") }),
    ("openbao", Program { system: System::Vault, name: Some("OpenBao") }),
    ("rqlite", Program { system: System::HashiCorp, name: Some("rqlite") }),
    ("etcd", Program { system: System::Etcd, name: None }),
    ("nomad", Program { system: System::Nomad, name: None }),
    ("vault", Program { system: System::Vault, name: None }),
    ("consul", Program { system: System::Consul, name: None }),
];

/// Texts that only the logs of these programs have.
const UNREAD: [(&str, &str); 19] = [
    ("org.apache.zookeeper", "ZooKeeper"),
    ("QuorumPeer", "ZooKeeper"),
    ("[myid:", "ZooKeeper"),
    ("org.apache.kafka", "Kafka"),
    ("[RaftManager", "Kafka"),
    ("(kafka.", "Kafka"),
    ("[region_id=", "TiKV"),
    ("Welcome to TiKV", "TiKV"),
    ("kv/kvserver", "CockroachDB"),
    ("RaftInstance:", "ClickHouse Keeper"),
    ("JetStream cluster", "NATS"),
    ("[shard ", "Redpanda or ScyllaDB"),
    ("\"c\":\"REPL", "MongoDB"),
    ("\"c\":\"ELECTION", "MongoDB"),
    ("Lock owner:", "Patroni"),
    ("rabbit@", "RabbitMQ"),
    ("calling monitor election", "Ceph"),
    ("org.apache.ratis", "Apache Ratis"),
    ("o.e.c.c.", "Elasticsearch"),
];

impl Program {
    /// The program that a text names, such as the name of a file or a line of a stack trace.
    pub(crate) fn named_in(text: &str) -> Option<Self> {
        let text = text.to_ascii_lowercase();
        WORDS.iter().find(|(word, _)| text.contains(word)).map(|(_, program)| *program)
    }

    /// The program that runs under this name, as syslog gives it.
    pub(crate) fn called(name: &str) -> Option<Self> {
        let name = match name {
            "bao" => "openbao",
            "rqlited" => "rqlite",
            "etcd2" => "etcd",
            _ => name,
        };
        WORDS.iter().find(|(word, _)| *word == name).map(|(_, program)| *program)
    }
}

/// Whether a line of a program that does much else is about its Raft.
pub(super) fn mentions_raft(entry: &Entry<'_>) -> bool {
    let texts = [&*entry.message, &*entry.module, entry.error().unwrap_or_default()];
    texts.iter().any(|text| ["etcd", "raft", "swarm"].iter().any(|word| text.contains(word)))
}

/// The program that wrote a line, if it is one with a consensus of its own that can't be read.
pub(super) fn unread(line: &str) -> Option<&'static str> {
    UNREAD.iter().find(|(sign, _)| line.contains(sign)).map(|(_, name)| *name)
}
