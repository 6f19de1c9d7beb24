//! The sound, lightly loaded clusters that get the mutations.

use std::collections::BTreeMap;

/// The path of a field, and its value. In a path, `[..]` makes a list with one item.
pub(super) type Setting = (&'static str, &'static str);

/// The value that takes a field away.
pub(super) const LEFT_OUT: &str = "";

pub(super) const CLUSTERS: [&[Setting]; 3] = [
    &[
        ("cluster.voters", "3"),
        ("cluster.raft.heartbeat", r#""100ms""#),
        ("cluster.raft.election_timeout", r#"("500ms", "1s")"#),
        ("cluster.raft.pre_vote", "true"),
        ("cluster.raft.check_quorum", "true"),
        ("cluster.raft.read", "Index"),
        ("clients.count", "4"),
        ("clients.arrival", "OpenLoop(rate: 15)"),
        ("clients.timeout", r#""1s""#),
        ("expect", r#"[Downtime(of: Writes, at_most: "4s")]"#),
    ],
    &[
        ("cluster.voters", "5"),
        ("cluster.raft.heartbeat", r#""150ms""#),
        ("cluster.raft.election_timeout", r#"("500ms", "900ms")"#),
        ("cluster.raft.pre_vote", "true"),
        ("cluster.raft.check_quorum", "true"),
        ("clients.count", "2"),
        ("clients.arrival", r#"ClosedLoop(think: "200ms")"#),
        ("clients.timeout", r#""2s""#),
        ("clients.retry_after", r#""400ms""#),
        ("clients.sessions", "true"),
    ],
    &[
        ("cluster.voters", "3"),
        ("cluster.like", "Etcd"),
        ("cluster.raft.heartbeat", r#""200ms""#),
        ("cluster.raft.election_timeout", r#"("1s", "2s")"#),
        ("network.transport", "Tcp"),
        ("network.default.latency", r#"("5ms", "10ms")"#),
        ("clients.count", "3"),
        ("clients.arrival", "OpenLoop(rate: 10)"),
        ("clients.timeout", r#""2s""#),
        ("expect", "[Availability(at_least: 0.8)]"),
    ],
];

/// The text of a scenario. Of two settings with the same path, the later one counts.
pub(super) fn scenario(settings: &[Setting]) -> String {
    let common = [("name", r#""mine""#), ("duration", r#""20s""#), ("clients.start", r#""2s""#)];
    let mut fields = BTreeMap::from_iter([&common, settings].concat());
    fields.retain(|_, value| *value != LEFT_OUT);
    structure(&Vec::from_iter([("format", "1")].into_iter().chain(fields)))
}

fn structure(settings: &[Setting]) -> String {
    let mut fields = Vec::new();
    let mut inner: BTreeMap<&str, Vec<Setting>> = BTreeMap::new();
    for (path, value) in settings {
        match path.replace("[..]", "[__]").find('.') {
            Some(dot) => inner.entry(&path[..dot]).or_default().push((&path[dot + 1..], value)),
            None => fields.push(format!("{path}: {value}")),
        }
    }

    for (name, settings) in inner {
        fields.push(match name.strip_suffix("[..]") {
            Some(list) => format!("{list}: [{}]", structure(&settings)),
            None => format!("{name}: {}", structure(&settings)),
        });
    }
    format!("({})", fields.join(", "))
}
