//! What to do about a cause that no row of the table names, and what would confirm it.

use super::history::History;
use crate::cause::Cause;
use crate::diagnosis::System;
use crate::known::Row;

pub(super) const AFTER_START_TIMEOUT: &str = "Raise `TimeoutStartSec` in its unit, and start it again. A \
    member gets ready only once it reaches a quorum and has caught up, so check that a majority runs.";

/// What to change.
#[derive(Clone, Debug)]
pub(super) struct Advice {
    pub(super) text: String,
    pub(super) can_lose_data: bool,
}

impl Advice {
    pub(super) fn new(history: &History, text: &str, can_lose_data: bool) -> Self {
        let text =
            if history.program == Some("OpenBao") { text.replace("`vault ", "`bao ") } else { text.into() };
        Self { text, can_lose_data }
    }
}

/// The advice that the table of known log messages has in this row, if any.
pub(super) fn of_row(history: &History, row: &Row) -> Option<Advice> {
    Some(Advice::new(history, &row.advice(history.system_of_commands())?, row.can_lose_data))
}

/// The advice for a cause. `goes_on` tells whether its trouble is still there when the logs end. What to
/// do with members that are still away is left to `remedy`.
pub(super) fn of_cause(history: &History, cause: Cause, goes_on: bool) -> Option<Advice> {
    Some(Advice::new(history, &harmless(history, cause, goes_on)?, false))
}

/// The advice for a cause whose cure can't lose data; `None` if there is nothing to advise.
fn harmless(history: &History, cause: Cause, goes_on: bool) -> Option<String> {
    let system = history.system_of_commands();
    let (timeout, transfer) = match system {
        Some(System::Etcd) => ("`--election-timeout`", ", with `etcdctl move-leader`"),
        Some(System::Consul) => {
            ("`performance.raft_multiplier`", ", with `consul operator raft transfer-leader`")
        }
        Some(System::Nomad) => {
            ("`server.raft_multiplier`", ", with `nomad operator raft transfer-leadership`")
        }
        Some(System::Vault) => ("`performance_multiplier`", ", with `vault operator step-down`"),
        _ => ("the election timeout", ""),
    };
    let or_wait = format!("Raising {timeout} rides out longer stalls, but slows every failover.");

    Some(match cause {
        Cause::QuorumDown | Cause::Silence | Cause::Sealed if goes_on => return None,
        Cause::Address if system == Some(System::Etcd) => {
            "While there is a quorum, enter the new address with \
            `etcdctl member update`. Without one, first give the members their old addresses back."
                .into()
        }
        Cause::Address => "Give the members their old addresses back, and move one at a time.".into(),
        Cause::Shutdown => format!("Hand over leadership before you stop or remove a leader{transfer}."),
        Cause::Crash => "Find what ended it: the OOM killer, a liveness probe, or a person.".into(),
        Cause::Disk if goes_on => "See whether the disk still answers, and stop no other member meanwhile. \
            Give Raft's log a fast disk of its own."
            .into(),
        // HashiCorp's heartbeats don't wait for the disk.
        Cause::Disk if history.system != System::Etcd => "Give Raft's log a fast disk of its own.".into(),
        Cause::Disk => format!("Give Raft's log a fast disk of its own. {or_wait}"),
        Cause::Pause => {
            format!("Look for CPU limits, swapping, and snapshots or migration of the VM. {or_wait}")
        }
        Cause::Overload => format!("Give the members more processor time and a faster disk. {or_wait}"),
        Cause::Isolation => "Check routes and firewalls for the peer port, both ways.".into(),
        Cause::Link => "Check routes, firewalls and bandwidth for the peer port, both ways.".into(),
        Cause::QuorumDown => {
            "Keep a majority up: restart one member at a time, and wait until it is back.".into()
        }
        Cause::AllDown => {
            "Restart one member at a time, and keep the members from sharing a machine or its power.".into()
        }

        Cause::Silence => {
            "See whether the machine ran, and look for CPU limits, swapping and lost packets.".into()
        }

        Cause::Sealed => {
            "Unseal each server before the next is restarted, or let them unseal themselves.".into()
        }
        Cause::DamagedData if goes_on => {
            "Start it with its old data directory, or remove it from the cluster and let \
            it join anew. Keep that directory on a disk that outlasts the process."
                .into()
        }
        Cause::DamagedData => "Keep the data directory on a disk that outlasts the process.".into(),
        Cause::Snapshot => {
            "If snapshots take too long, make the data smaller, or the link and the member's disk faster. A \
            restart begins the download again."
                .into()
        }
        Cause::Disruption => against_disruption(history).into(),
        _ => return None,
    })
}

/// The advice for a cluster in which a member deposed a working leader with a higher term.
fn against_disruption(history: &History) -> &'static str {
    match (history.settings.pre_vote, history.system_of_commands()) {
        (Some(true), _) => "Find out why the member stopped hearing the leader.",
        (_, Some(System::Etcd)) => {
            "Set `--pre-vote` on all members, so that one that was cut off keeps its term."
        }
        _ => "Use a version with pre-vote, so that a member that was cut off keeps its term.",
    }
}

/// The log or metric that would confirm a cause for a member, or name another. It ends a sentence that begins
/// with "To confirm, look at".
pub(super) fn to_decide(history: &History, cause: Cause, member: Option<&str>) -> Option<String> {
    let (disk, network) = match history.system {
        System::Etcd => ("etcd_disk_wal_fsync_duration_seconds", "etcd_network_peer_round_trip_time_seconds"),
        _ => ("raft.commitTime", "raft.leader.lastContact"),
    };
    let known = history.member(member).map(|member| &history.members[member]);
    let member = member.unwrap_or("the members");

    // Logs are asked for only if some are missing.
    let lacks_logs =
        history.members.len() < 2 || history.members.iter().any(|member| member.files.is_empty());
    let logs = match known {
        Some(known) if known.files.is_empty() => format!("the log of {member}, and at "),
        _ if lacks_logs => "the logs of the other members, and at ".into(),
        _ => String::new(),
    };

    Some(match cause {
        Cause::Transfer => format!("the log of {member}, if possible at level debug"),
        Cause::Shutdown | Cause::Crash | Cause::MemberDown => format!(
            "the last lines of {member} (`kubectl logs --previous`), its exit status, and its kernel's log \
             (`journalctl -k`)"
        ),
        Cause::Disk | Cause::Pause | Cause::Overload => format!(
            "the disk's latency on {member} (`iostat -x` or {disk}), and at its steal time, swapping and CPU \
             throttling"
        ),
        Cause::Isolation | Cause::Link | Cause::Disruption => {
            format!("{logs}{network} or the packet loss between {member} and the others")
        }
        Cause::QuorumDown if lacks_logs => "the logs of the other members".into(),
        Cause::Unknown => format!("{logs}the disks ({disk}), the processors and the network ({network})"),
        _ => return None,
    })
}
