//! Files that hold something else than they should: nothing at all, or another language.

use super::document::{Content, Document, Mistake};
use super::vocabulary::Language;

/// What is wrong with a file that doesn't even begin like one of this language; none if it does.
pub(super) fn explain(document: &Document<'_>, language: Language) -> Option<Mistake> {
    if let Content::Round(_) = document.root.content {
        return None;
    }
    let (name, at) = (language.name(), document.root.place.start);
    let rest = &document.text[at..];
    let line = rest.lines().next().unwrap_or_default().trim_end();
    let shortest = match language {
        Language::Scenario => {
            "`(format: 1, name: \"mine\", duration: \"60s\", cluster: (voters: 5))`; `squall list leader-crash` prints one"
        }
        Language::Profile => {
            "`(format: 1, name: \"mine\", duration: \"30s\", settle: \"20s\", cluster: (voters: [(5, 1)]))`; `squall list \
             quick` prints one"
        }
        Language::Study => {
            "`(format: 1, name: \"mine\", scenario: \"mine.ron\", seeds: (0, 1000), measure: FirstLeader)`"
        }
    };
    let lines = || rest.lines().take(LOOKED_AT).map(str::trim).filter(|line| !line.is_empty());
    let is_field =
        !document.root.word.is_empty() && rest[document.root.word.len()..].trim_start().starts_with(':');
    let (message, help) = if rest.is_empty() {
        let what = if document.text.trim().is_empty() { "is empty" } else { "holds nothing but comments" };
        (format!("this file {what}"), format!("the shortest {name} is {shortest}"))
    } else if lines().any(is_toml) && !lines().any(|line| line == "(") {
        let help = format!("fields stand in `(` and `)`, each as `name: value`: {shortest}");
        (format!("this looks like TOML, but a {name} is written in RON"), help)
    } else if line == "---" || is_field && rest.contains('\n') && lines().all(|line| !line.ends_with(',')) {
        let help = format!("fields stand in `(` and `)`, with commas between them: {shortest}");
        (format!("this looks like YAML, but a {name} is written in RON"), help)
    } else if rest.starts_with('#') {
        return None;
    } else if is_field {
        let help = "put a `(` before it and a `)` at the end of the file";
        (format!("a {name} stands in `(` and `)`"), help.to_string())
    } else if rest.starts_with('{') {
        let help = "write `(format: 1, ..)`: fields in round brackets, their names without quotes";
        (format!("a {name} stands in `(` and `)`"), help.to_string())
    } else {
        (format!("a {name} begins with `(`"), format!("the shortest is {shortest}"))
    };
    Some(Mistake { place: at..at + line.len(), message, help: help.into() })
}

/// How many lines are looked at.
const LOOKED_AT: usize = 20;

/// Whether a line is one of TOML: a table's name, or a name with a value.
fn is_toml(line: &str) -> bool {
    let line = line.trim();
    let is_name = |text: &str| {
        let plain = |c: char| c.is_ascii_alphanumeric() || "_-.".contains(c);
        !text.is_empty() && text.chars().all(plain)
    };
    let table = line.strip_prefix('[').and_then(|rest| rest.strip_suffix(']'));
    let table = table.map(|inner| inner.trim_start_matches('[').trim_end_matches(']'));
    table.is_some_and(is_name)
        || line.split_once('=').is_some_and(|(name, value)| is_name(name.trim()) && !value.ends_with(','))
}

/// Words of other systems and of the literature, and what they are called here.
pub(super) const ELSEWHERE: &[(&str, &str)] = &[
    ("AddNode", "AddLearner"),
    ("AddServer", "AddLearner"),
    ("AddNonvoter", "AddLearner"),
    ("RemoveNode", "Remove"),
    ("RemoveServer", "Remove"),
    ("RemoveVoter", "Remove"),
    ("ReplaceNode", "Replace"),
    ("TransferLeader", "Transfer"),
    ("TransferLeadership", "Transfer"),
    ("LeadershipTransfer", "Transfer"),
    ("ReadIndex", "Index"),
    ("LeaseRead", "Lease"),
    ("LeaseBased", "Lease"),
    ("JointConsensus", "Joint"),
    ("Kill", "Crash"),
    ("Restart", "Stop"),
    ("Reboot", "Crash"),
    ("GcPause", "Pause"),
    ("DemoteVoter", "Demote"),
    ("Reconfigure", "SetVoters"),
    ("ChangeMembership", "SetVoters"),
    ("Rollback", "Restore"),
    ("Backup", "Restore"),
    ("Reformat", "Amnesia"),
    ("Blank", "Amnesia"),
    ("DiskSlow", "SlowDisk"),
    ("DiskLatency", "SlowDisk"),
    ("SlowFsync", "SlowDisk"),
    ("DiskHang", "DiskStall"),
    ("Defragment", "ApplyStall"),
    ("Defrag", "ApplyStall"),
    ("SlowApply", "SlowStateMachine"),
    ("SlowSnapshot", "SlowStateMachine"),
    ("SlowStart", "SlowStateMachine"),
    ("Shutdown", "Stop"),
    ("RollingRestart", "Stop"),
    ("Recover", "ForceVoters"),
    ("ForceNewCluster", "ForceVoters"),
    ("Bootstrap", "ForceVoters"),
    ("ChangeAddress", "NewAddress"),
    ("ClusterIdMismatch", "NewClusterId"),
    ("NoSpace", "QuotaAlarm"),
    ("ReadOnly", "WriteErrors"),
    ("NoSpace", "WriteErrors"),
    ("BlackHole", "Partition"),
    ("DiskCorruption", "Rot"),
    ("CorruptDisk", "Rot"),
    ("BitRot", "Rot"),
    ("PacketLoss", "Lose"),
    ("MessageLoss", "Lose"),
    ("Latency", "Delay"),
    ("SlowNetwork", "Delay"),
    ("SlowNode", "Slow"),
    ("Checksum", "Crc32c"),
    ("Hmac", "Keyed"),
    ("None", "Unchecked"),
    ("Fixed", "Constant"),
    ("Gaussian", "Normal"),
    ("LogNormal", "Exponential"),
    ("Pareto", "Exponential"),
    ("Percentile", "Latency"),
    ("P99", "Latency"),
    ("MaxLag", "Lag"),
    ("Outage", "Downtime"),
    ("Unavailable", "Downtime"),
    ("SnapshotsSent", "Count"),
    ("Rename", "CopyDisk"),
    ("NewIdentity", "CopyDisk"),
    ("Clone", "CopyDisk"),
    ("Rejoin", "Reinstall"),
    ("Reset", "Reinstall"),
    ("SetOption", "Configure"),
    ("Deadlock", "Hang"),
    ("arbiter", "witness"),
    ("Mtu", "SizeLimit"),
    ("SplitBrain", "InState"),
    ("Leader", "Leading"),
    ("Follower", "LedBy"),
    ("Candidate", "Campaigning"),
    ("Leaderless", "Stays"),
    ("NoLeader", "Leaderless"),
    ("bootstrap", "joiners"),
    ("duration", "for"),
    ("time", "at"),
    ("stddev", "deviation"),
    ("sigma", "deviation"),
    ("age", "copy_at"),
    ("ago", "copy_at"),
];
