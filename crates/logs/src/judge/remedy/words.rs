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
        Action::Unseal => format!("Unseal {names} with `vault operator unseal`."),
        Action::Start if system == Some(System::Vault) => format!("Start and unseal {names}."),
        Action::Start => format!("Start {names}."),
        Action::Repair => format!("Fix what holds back {names}, and keep the data."),
        Action::Find => {
            format!("Check on {names}: start it if it is down, or else check addresses, firewalls and disks.")
        }
        Action::Recover => {
            format!("If the data of {names} was only moved, put it back. Otherwise {}", recovery(system))
        }
        Action::Remove => format!("Start {names} if it is ready. Otherwise remove it{remove}."),
        Action::Replace => format!(
            "If {names}'s own data was only moved, put it back. Otherwise, once the others take writes, \
             remove it{remove}, move its data aside and add it anew. {BACK_UP_FIRST}"
        ),
        Action::Promote => format!("Promote the learner {names}{promote} once it has caught up."),
    }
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
