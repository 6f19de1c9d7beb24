//! The steps of a plan as sentences, with the commands of each system.

use super::plan::Action;
use crate::diagnosis::System;
use crate::known::BACK_UP_FIRST;

/// An old cluster that comes back beside its replacement would take writes of its own.
pub(super) const UNLESS_REPLACED: &str = "If the later cluster in these logs replaces this one, do nothing.";

/// What to do with the members `names`. `system` is `None` for a program whose commands are not known.
pub(super) fn step(action: Action, names: &str, system: Option<System>) -> String {
    // The makers of Consul and Nomad prefer `force-leave` to `remove-peer` while gossip knows the server.
    let (remove, promote) = match system {
        Some(System::Etcd) => (" (`etcdctl member remove`)", " (`etcdctl member promote`)"),
        Some(System::Consul) => (" (`consul force-leave`)", ""),
        Some(System::Nomad) => (" (`nomad server force-leave`)", ""),
        Some(System::Vault) => (" (`vault operator raft remove-peer`)", ""),
        _ => ("", ""),
    };

    match action {
        Action::Stop => format!("Keep {names} from running with the copied data."),
        Action::Unseal => format!(
            "Unseal {names} with `vault operator unseal`. If `vault status` says a server is not initialized, \
             put its data back or rejoin it instead."
        ),
        Action::Start if system == Some(System::Vault) => format!("Start and unseal {names}."),
        Action::Start => format!("Start {names}."),
        Action::Repair => format!("Fix the problem reported for {names}. Don't delete any data."),
        Action::Find => {
            format!("Check on {names}: start it if it is down, or else check addresses, firewalls and disks.")
        }
        Action::Recover => {
            format!("Check the data and WAL paths of {names}. Only if the data is lost, {}", recovery(system))
        }
        Action::Remove => format!("Start {names} if it is ready. Otherwise remove it{remove}."),
        Action::Replace => format!(
            "If {names}'s own data and WAL are intact elsewhere, use them. Otherwise, once the others accept \
             writes, remove it{remove}, move its data aside and add it again. {BACK_UP_FIRST}"
        ),
        Action::Promote => format!("Promote the learner {names}{promote} once it has caught up."),
    }
}

/// Servers with the old configuration could form a second quorum beside the recovered ones.
pub(super) fn start_during_recovery(names: &str) -> String {
    format!(
        "A recovery with `peers.json` is in progress. Keep {names} stopped unless listed in that file. Start \
         every listed server with the same file."
    )
}

/// The step for a quorum that depends on machines of which the logs know nothing.
pub(super) fn last_resort(system: Option<System>) -> String {
    format!("Only if no majority can ever come back, {}", recovery(system))
}

/// How to regain a quorum. No line shows which member has the newest data, and a recovery without that member
/// loses writes.
fn recovery(system: Option<System>) -> String {
    let guide = match system {
        // https://developer.hashicorp.com/nomad/docs/manage/outage-recovery
        // https://developer.hashicorp.com/vault/docs/concepts/integrated-storage#outage-recovery
        // The election among the remaining servers compares their logs.
        Some(System::Consul | System::Nomad | System::Vault) => {
            "the program's guide on outages: stop all remaining servers, give each the same \
             `raft/peers.json` that lists them all, and start them"
        }
        Some(System::Etcd) => {
            "etcd's guide on disaster recovery with the newest data. `etcdutl snapshot status` gives the \
             revision of a backup, or of a copy of `member/snap/db`"
        }
        _ => "the program's guide on a lost quorum with the member that has the newest data",
    };
    format!("follow {guide}. {BACK_UP_FIRST}")
}
