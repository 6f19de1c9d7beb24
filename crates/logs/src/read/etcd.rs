//! The lines of etcd. Those of Raft are from `raft.go` and `node.go` of its library. The others have two
//! wordings: that of zap, with fields, and that of capnslog, the default up to 3.4.

use super::entry::{Entry, Style};
use super::meaning::Meaning;
use super::parts;
use crate::diagnosis::{Level, System};
use crate::event::Fact;
use crate::text::scan;
use crate::time::{SECOND, Span};

/// How long a request waits with the default timers: `ReqTimeout` in `server/config/config.go`.
const REQUEST_TIMEOUT: Span = Span(7 * SECOND.0);

/// A write that fails sooner was refused for a mistake of its client, or given no time.
const SHORTEST_WAIT: Span = Span(SECOND.0 / 2);

/// Packages that log in an etcd server. Other programs use the same loggers.
const PACKAGES: [&str; 28] = [
    "api",
    "auth",
    "backend",
    "bbolt",
    "compactor",
    "embed",
    "etcdhttp",
    "etcdmain",
    "etcdserver",
    "fileutil",
    "lease",
    "membership",
    "mvcc",
    "netutil",
    "osutil",
    "pkg",
    "raft",
    "rafthttp",
    "schema",
    "snap",
    "storage",
    "traceutil",
    "txn",
    "v3",
    "v3compactor",
    "v3rpc",
    "version",
    "wal",
];

/// Packages whose name gives etcd away, even in a line without a level.
const OWN_PACKAGES: [&str; 5] = ["etcdmain", "etcdserver", "rafthttp", "mvcc", "wal"];

/// Those of etcd's packages whose names many programs use.
const COMMON_PACKAGES: [&str; 8] = ["api", "auth", "backend", "pkg", "schema", "storage", "v3", "version"];

/// Whether an entry is taken for etcd's only by the name of a package that other programs have too.
pub(super) fn rests_on_common_package(entry: &Entry<'_>, meaning: &Meaning<'_>) -> bool {
    meaning.system == Some(System::Etcd)
        && meaning.is_empty()
        && COMMON_PACKAGES.contains(&parts::package(&entry.module))
}

/// What an entry says, if it is of etcd or of its Raft in another program.
pub(super) fn meaning<'a>(entry: &'a Entry<'_>) -> Option<Meaning<'a>> {
    let mut meaning = Meaning::new(Some(System::Etcd));
    meaning.own = entry.fields.get("local-member-id").filter(|id| is_id(id));

    if let Some((own, text)) = line_of_raft(entry) {
        meaning.own = Some(own);
        meaning.settings.pre_vote = text.starts_with("became pre-candidate").then_some(true);
        leaders(text, &mut meaning).or_else(|| votes(text, &mut meaning));
    } else if entry.style == Style::Other {
        // Only Docker Swarm has this field. All its other lines are about its own business.
        entry.fields.get("node.id")?;
    } else if entry.fields.is_empty() {
        capnslog(&entry.message, &mut meaning);
    } else {
        zap(entry, &mut meaning);
    }

    meaning.facts.extend(meaning.settings.heartbeat.map(|interval| (Fact::Heartbeat(interval), None)));
    meaning
        .facts
        .extend(meaning.settings.election_timeout.map(|timeout| (Fact::ElectionTimeout(timeout), None)));

    meaning.program = match entry.style {
        Style::PingCap => Some("PD"),
        _ => entry.fields.get("node.id").map(|_| "Docker Swarm"),
    };
    let package = parts::package(&entry.module);
    let packages: &[&str] = if entry.style == Style::Bare { &OWN_PACKAGES } else { &PACKAGES };
    let is_etcd = packages.contains(&package) || !meaning.is_empty() || entry.style == Style::Other;
    if !is_etcd {
        return None;
    }

    if meaning.facts.is_empty()
        && let Some(fact) = fate_of_request(entry)
    {
        meaning.add(fact, None);
    }
    if entry.level == Level::Fatal {
        meaning.add(Fact::Fatal, None);
    }
    meaning.peer = meaning.peer.or_else(|| peer(entry, meaning.own));
    Some(meaning)
}

/// What became of a request that needs a quorum, if the line tells.
fn fate_of_request(entry: &Entry<'_>) -> Option<Fact> {
    const FAILURES: [&str; 4] = [
        "timed out waiting for read index response",
        "serving /health false; Range fails",
        "serving /health false; QGET fails",
        "/health error; QGET failed",
    ];
    const PROPOSALS: [&str; 2] = ["failed to revoke", "failed to update"];

    let message = &*entry.message;
    if message == "request stats" {
        return fate_of_write(entry);
    }

    let begins_with = |texts: &[&str]| texts.iter().any(|text| message.starts_with(text));
    let has_failed = begins_with(&FAILURES)
        || (begins_with(&PROPOSALS) && entry.error().unwrap_or(message).contains("request timed out"));
    has_failed.then_some(Fact::RequestFailed(REQUEST_TIMEOUT))
}

/// Reads the statistics of `v3rpc/interceptor.go`. They lack the error, but every response has a header, so
/// a size of 0 means that there was none.
fn fate_of_write(entry: &Entry<'_>) -> Option<Fact> {
    let method = entry.fields.get("response type")?.strip_prefix("/etcdserverpb.KV/")?;
    if !matches!(method, "Put" | "Txn" | "DeleteRange") {
        return None;
    }
    if entry.fields.get("response size")? != "0" {
        // A transaction may only read, and a member can answer that without a quorum.
        let changes_keys =
            |request: &str| request.contains("request_put") || request.contains("request_delete");
        let has_written = method != "Txn" || entry.fields.get("request content").is_some_and(changes_keys);
        return has_written.then_some(Fact::Written);
    }

    // Whole seconds make the facts of a flood equal, so that it can be thinned.
    let waited = Span::parse(entry.fields.get("time spent")?, 1.0)?;
    (waited >= SHORTEST_WAIT).then(|| Fact::RequestFailed(SECOND * (waited.0 / SECOND.0 + 1)))
}

/// The member's id and the text after it, if this is a line of the library.
fn line_of_raft<'a>(entry: &'a Entry<'_>) -> Option<(&'a str, &'a str)> {
    let message = entry.message.strip_prefix("raft.node: ").unwrap_or(&entry.message);
    let (first, rest) = message.split_at(message.bytes().position(|byte| byte == b' ')?);
    let rest = &rest[1..];
    if is_id(first) {
        return Some((first, rest));
    }

    // In the format of an unknown logger, the library's text comes after words that mean nothing here.
    if entry.style != Style::Bare || !message.contains(" at term ") {
        return None;
    }
    let mut rest = message;
    while let Some((word, more)) = rest.split_once([' ', '"', '=', '[']) {
        if is_id(word) {
            return Some((word, more));
        }
        rest = more;
    }
    None
}

/// The peer that a complaint names.
fn peer<'a>(entry: &'a Entry<'_>, own: Option<&str>) -> Option<&'a str> {
    if entry.level == Level::Info && entry.style != Style::Bare {
        return None;
    }
    if entry.fields.is_empty() {
        let mut words = entry.message.split([' ', '[', ']', ',', ')']);
        return words.find(|word| is_id(word) && Some(*word) != own);
    }

    let names_peer = |key: &str| {
        matches!(
            key,
            "remote-peer-id"
                | "remote-member-id"
                | "peer-id"
                | "removed-member-id"
                | "remote-peer-id-from"
                | "to"
        )
    };
    entry.fields.iter().find(|(key, _)| names_peer(key)).map(|(_, id)| id)
}

/// Whether a word is a member's id: 64 bits in hexadecimal, without leading zeros.
fn is_id(word: &str) -> bool {
    (10..=16).contains(&word.len()) && word.bytes().all(|byte| matches!(byte, b'0'..=b'9' | b'a'..=b'f'))
}

/// Lines about roles and leaders, after the member's id.
fn leaders<'a>(text: &'a str, meaning: &mut Meaning<'a>) -> Option<()> {
    if let Some([term]) = scan(text, "became leader at term *") {
        meaning.add(Fact::Won(Some(term.parse().ok()?)), None)
    } else if let Some([term]) = scan(text, "became follower at term *") {
        meaning.add(Fact::Follower(Some(term.parse().ok()?)), None)
    } else if let Some([term]) = scan(text, "is starting a new election at term *") {
        meaning.add(Fact::Campaigned(term.parse::<u64>().ok()?.checked_add(1)?), None)
    } else if let Some([leader, term]) = scan(text, "elected leader * at term *") {
        meaning.add(Fact::Follows(term.parse().ok()?), Some(leader))
    } else if let Some([old, new, term]) = scan(text, "changed leader from * to * at term *") {
        meaning.add(Fact::Lost, Some(old));
        meaning.add(Fact::Follows(term.parse().ok()?), Some(new))
    } else if let Some([leader]) = scan(text, "lost leader * at term") {
        meaning.add(Fact::Lost, Some(leader))
    } else if text.starts_with("no leader at term") {
        meaning.add(Fact::Leaderless, None)
    } else if let Some(members) = text.strip_prefix("switched to configuration ") {
        configuration(members, meaning)
    } else if text.starts_with("stepped down to follower since quorum is not active") {
        meaning.add(Fact::NoQuorum, None)
    } else if let Some([_, heir]) = scan(text, "[term *] starts to transfer leadership to *") {
        meaning.add(Fact::Transfers, Some(heir))
    } else {
        let [_, leader] = scan(text, "[term *] received MsgTimeoutNow from *")?;
        meaning.add(Fact::TakesOver, Some(leader))
    }
}

/// Reads `voters=(1 2) learners=(3)`, which has the ids in decimal.
fn configuration(text: &str, meaning: &mut Meaning<'_>) -> Option<()> {
    let [voters] = scan(text, "voters=(*)")?;
    let learners = scan(text, "* learners=(*)").map_or("", |[_, learners]| learners);

    let mut members = Vec::new();
    for (fact, ids) in [(Fact::Voter, voters), (Fact::Nonvoter, learners)] {
        for id in ids.split_ascii_whitespace() {
            members.push((fact, format!("{:x}", id.parse::<u64>().ok()?).into()));
        }
    }
    meaning.configure(members)
}

/// Lines about votes and terms, after the member's id.
fn votes<'a>(text: &'a str, meaning: &mut Meaning<'a>) -> Option<()> {
    if let Some([voter, term]) = scan(text, "received MsgVoteResp from * at term *") {
        return meaning.add(Fact::Counted(term.parse().ok()?), Some(voter));
    }
    let (state, text) = text.split_once("] ")?;
    if let Some([candidate, _, term]) = scan(text, "cast MsgVote for * [*] at term *") {
        meaning.add(Fact::Voted(term.parse().ok()?), Some(candidate))
    } else if let Some([_, voter]) = scan(text, "sent * request to *") {
        meaning.add(Fact::Asked, Some(voter))
    } else if let Some([_, candidate, _]) = scan(text, "ignored * from * [*: lease is not expired") {
        meaning.add(Fact::Refused, Some(candidate))
    } else {
        let [kind, sender] = scan(text, "received a * message with higher term from *")?;
        let is_from_leader = matches!(kind, "MsgApp" | "MsgHeartbeat" | "MsgSnap");
        let term = state.strip_prefix("[term: ").and_then(|term| term.parse().ok());
        if is_from_leader { None } else { meaning.add(Fact::Overtaken(term), Some(sender)) }
    }
}

fn zap<'a>(entry: &'a Entry<'_>, meaning: &mut Meaning<'a>) -> Option<()> {
    let field = |key| entry.fields.get(key);
    let span = |key| Span::parse(field(key)?, 1.0);
    let message = &*entry.message;
    match message {
        "starting an etcd server" => {
            meaning.settings.version = field("etcd-version").map(str::to_owned);
            meaning.settings.election_timeout = span("election-timeout");
            meaning.settings.heartbeat = span("heartbeat-interval");
            meaning.settings.pre_vote = field("pre-vote").map(|value| value == "true");
            initial_cluster(field("initial-cluster").unwrap_or_default(), meaning);
            meaning.add(Fact::Started, None);
            meaning.add(Fact::Named, Some(field("name")?));
            let advertised = field("initial-advertise-peer-urls")?;
            if field("listen-peer-urls").is_some_and(is_loopback) && !is_loopback(advertised) {
                meaning.add(Fact::ListensOnLoopback, None);
            }
            meaning.add(Fact::Named, Some(advertised))
        }
        "published local member to cluster through raft" => {
            meaning.add(Fact::Written, None);
            let [name] = scan(field("local-member-attributes")?, "{Name:*")?;
            meaning.add(Fact::Named, Some(name))
        }
        "added member" => meaning.link(field("added-peer-id")?, field("added-peer-peer-urls")?),
        "recovered/added member from store" => {
            meaning.link(field("recovered-remote-peer-id")?, field("recovered-remote-peer-urls")?)
        }
        "added remote peer" | "updated remote peer" => {
            meaning.link(field("remote-peer-id")?, field("remote-peer-urls")?)
        }
        "alarm disarmed" => meaning.add(Fact::Disarmed, None),
        "peer became active" => meaning.add(Fact::Reached, Some(field("peer-id")?)),
        // A reader is the side that has dialled.
        "established TCP streaming connection with remote peer" if field("stream-reader-type").is_some() => {
            meaning.add(Fact::Reached, Some(field("remote-peer-id")?))
        }
        "failed to reach the peer URL" => {
            meaning.add(Fact::of_connection(field("error")?)?, Some(field("remote-member-id")?))
        }
        "failed to publish local member to cluster through raft" => meaning.add(Fact::Leaderless, None),
        "Running: " | "restarting local member" | "starting local member" => meaning.add(Fact::Started, None),
        "received signal; shutting down" | "closing etcd server" => meaning.add(Fact::Stopping, None),
        "data-dir used by this member must be removed" => meaning.add(Fact::Removed, None),
        "server error" if field("error")?.contains("permanently removed") => meaning.add(Fact::Removed, None),
        "leadership transfer starting" => meaning.add(Fact::Transfers, field("transferee-member-id")),
        "slow fdatasync" => meaning.add(Fact::SlowSync(span("took")?), None),
        "receiving database snapshot" => {
            meaning.add(Fact::ReceivingSnapshot, field("remote-snapshot-sender-id"))
        }
        "received and saved database snapshot" => {
            let took = span("download-took").unwrap_or_default();
            meaning.add(Fact::ReceivedSnapshot(took), field("remote-snapshot-sender-id"))
        }
        "prober found high clock drift" if !entry.blames_clock_for_delay() => {
            meaning.add(Fact::Drift(span("clock-drift")?), Some(field("remote-peer-id")?))
        }
        "lost TCP streaming connection with remote peer" | "prober detected unhealthy status" => {
            meaning.add(Fact::of_connection(field("error")?)?, Some(field("remote-peer-id")?))
        }
        _ if message.starts_with("peer became inactive") => {
            meaning.add(Fact::of_connection(field("error")?)?, Some(field("peer-id")?))
        }
        _ if message.starts_with("leader failed to send out heartbeat on time") => {
            meaning.add(Fact::LateHeartbeat(span("exceeded-duration")?), None)
        }
        _ => None,
    }
}

fn is_loopback(url: &str) -> bool {
    ["//127.0.0.1:", "//localhost:", "//[::1]:"].iter().any(|host| url.contains(host))
}

fn capnslog<'a>(text: &'a str, meaning: &mut Meaning<'a>) -> Option<()> {
    let span = |text| Span::parse(text, 1.0);
    if let Some([took]) = scan(text, "sync duration of *, expected") {
        meaning.add(Fact::SlowSync(span(took)?), None)
    } else if let Some([_, late]) = scan(text, "failed to send out heartbeat on time (exceeded the * for *") {
        meaning.add(Fact::LateHeartbeat(span(late.trim_end_matches(')'))?), None)
    } else if let Some([peer]) = scan(text, "health check for peer * could not connect") {
        meaning.add(Fact::of_connection(text)?, Some(peer))
    } else if let Some([_, peer]) = scan(text, "failed to * * on ").filter(|[_, peer]| is_id(peer)) {
        meaning.add(Fact::of_connection(text)?, Some(peer))
    } else if let Some([peer]) = scan(text, "peer * became active") {
        meaning.add(Fact::Reached, Some(peer))
    } else if let Some([peer, _]) =
        scan(text, "established a TCP streaming connection with peer * (* reader)")
    {
        meaning.add(Fact::Reached, Some(peer))
    } else if let Some((verb, details)) = text.split_once(" database snapshot [index:") {
        let sender = details.split_once("from")?.1.split([':', ' ', ',', ']']).find(|word| is_id(word));
        match verb.trim_start_matches("successfully ") {
            "receiving" => meaning.add(Fact::ReceivingSnapshot, sender),
            "received and saved" => meaning.add(Fact::ReceivedSnapshot(Span(0)), sender),
            _ => None,
        }
    } else if text.starts_with("alarm disarmed") {
        meaning.add(Fact::Disarmed, None)
    } else if text.starts_with("publish error: etcdserver: request timed out") {
        meaning.add(Fact::Leaderless, None)
    } else if let Some([peer, drift]) = scan(text, "the clock difference against peer * is too high [*") {
        meaning.add(Fact::Drift(span(drift)?), Some(peer))
    } else if let Some([_]) = scan(text, "received * signal, shutting down") {
        meaning.add(Fact::Stopping, None)
    } else if let Some([version]) = scan(text, "etcd Version: *") {
        meaning.settings.version = Some(version.to_owned());
        meaning.add(Fact::Started, None)
    } else if let Some([own]) = scan(text, "restarting member * in").or(scan(text, "starting member * in")) {
        meaning.own = Some(own);
        meaning.add(Fact::Started, None)
    } else if let Some([name]) = scan(text, "published {Name:*") {
        meaning.add(Fact::Written, None);
        meaning.add(Fact::Named, Some(name))
    } else if let Some([url]) = scan(text, "initial advertise peer URLs = *") {
        meaning.add(Fact::Named, Some(url))
    } else if let Some([name]) = scan(text, "name = *") {
        meaning.add(Fact::Named, Some(name))
    } else if let Some([id, url]) = scan(text, "added member * [*]") {
        meaning.link(id, url)
    } else if let Some([timeout]) = scan(text, "election = *") {
        meaning.settings.election_timeout = span(timeout);
        Some(())
    } else if let Some([interval]) = scan(text, "heartbeat = *") {
        meaning.settings.heartbeat = span(interval);
        Some(())
    } else if let Some(members) = text.strip_prefix("initial cluster = ") {
        initial_cluster(members, meaning);
        Some(())
    } else {
        text.starts_with("the data-dir used by this member must be removed").then_some(())?;
        meaning.add(Fact::Removed, None)
    }
}

fn initial_cluster<'a>(members: &'a str, meaning: &mut Meaning<'a>) {
    for (name, url) in members.split(',').filter_map(|member| member.split_once('=')) {
        meaning.link(url, name);
    }
}
