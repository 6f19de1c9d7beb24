//! What a plan promises about reads and writes. That follows from its settings and faults, whether or not a
//! run shows any harm.
//!
//! The ranking, the remedies and the gate of failure modes all ask here.

use serde::Serialize;
use squall_core::plan::{Integrity, Mix, Plan};
use squall_core::replica::{Bug, ReadBy};

/// A promise about reads or writes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Guarantee {
    /// A read sees every write that was acknowledged before it began, at least while clocks behave.
    CurrentReads,
    /// It also does so if clocks drift or stand still, which a lease can't promise.
    ReadsWithoutClocks,
    /// No write takes effect twice.
    AtMostOnce,
    /// No node is elected that lacks acknowledged writes.
    LogCheck,
    /// Nodes reject corrupted messages.
    Checksums,
    /// Nodes reject forged messages.
    Authentication,
    /// No fault breaks an assumption on which acknowledged writes rest, as a lost flush does.
    DurableWrites,
    /// No planted bug can break a safety rule.
    NoSafetyBug,
}

/// Nobody keeps the second guarantee of a pair without the first, so only the loss of the first is named.
const IMPLIED: [(Guarantee, Guarantee); 2] = [
    (Guarantee::CurrentReads, Guarantee::ReadsWithoutClocks),
    (Guarantee::Checksums, Guarantee::Authentication),
];

/// The guarantees that a plan keeps, and those that it lacks. Clients that never read have no part in a
/// guarantee about reads, and likewise for writes.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Guarantees(Vec<Promise>);

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Promise {
    guarantee: Guarantee,
    /// The group of clients that it concerns; none for the clients in no group, or for the cluster.
    group: Option<&'static str>,
    is_kept: bool,
}

impl Guarantees {
    pub fn of(plan: &Plan) -> Self {
        let mut all = Self::of_cluster(plan);
        for (group, mix, local_reads) in groups(plan) {
            let mut add = |guarantee, is_kept| all.0.push(Promise { guarantee, group, is_kept });
            if mix.get > 0 {
                let is_current = !reads_locally(mix, local_reads, plan);
                add(Guarantee::CurrentReads, is_current);
                add(Guarantee::ReadsWithoutClocks, is_current && plan.cluster.raft.reads.by != ReadBy::Lease);
            }
            if writes(mix) {
                add(Guarantee::AtMostOnce, !may_apply_twice(mix, plan));
            }
        }
        all
    }

    /// Only those that are the same for all clients.
    pub fn of_cluster(plan: &Plan) -> Self {
        let integrity = &plan.cluster.integrity;
        let has_safety_bug = plan.cluster.raft.bug.is_some_and(breaks_safety);
        let promises = [
            (Guarantee::LogCheck, !plan.cluster.raft.quirks.vote_ignores_logs),
            (Guarantee::Checksums, *integrity != Integrity::Unchecked),
            (Guarantee::Authentication, matches!(integrity, Integrity::Keyed { .. })),
            (Guarantee::DurableWrites, !plan.can_lose_data()),
            (Guarantee::NoSafetyBug, !has_safety_bug),
        ];
        Self(promises.map(|(guarantee, is_kept)| Promise { guarantee, group: None, is_kept }).into())
    }

    /// The guarantees that these lack although one of the `others` keeps them, in order.
    pub fn given_up<'a>(&self, others: impl IntoIterator<Item = &'a Self>) -> Vec<Guarantee> {
        let mut given_up = Vec::new();
        for other in others {
            let lost = self.0.iter().filter(|own| !own.is_kept && self.is_kept_by(other, own));
            given_up.extend(lost.map(|own| own.guarantee));
        }
        given_up.sort_unstable();
        given_up.dedup();

        for (basic, implied) in IMPLIED {
            if given_up.contains(&basic) {
                given_up.retain(|guarantee| *guarantee != implied);
            }
        }
        given_up
    }

    fn is_kept_by(&self, other: &Self, own: &Promise) -> bool {
        if let Some(counterpart) = other.counterpart(own) {
            return counterpart.is_kept;
        }

        // A group that only this side has may be one that only the other side has, under a new name.
        let mut alike = other.0.iter().filter(|promise| promise.guarantee == own.guarantee);
        alike.clone().any(|promise| promise.is_kept)
            && !alike.any(|promise| !promise.is_kept && self.counterpart(promise).is_none())
    }

    fn counterpart(&self, promise: &Promise) -> Option<&Promise> {
        self.0.iter().find(|own| (own.guarantee, own.group) == (promise.guarantee, promise.group))
    }
}

/// The name, the mix and the `local_reads` of each group of clients, and then of the clients in none.
fn groups(plan: &Plan) -> Vec<(Option<&'static str>, Mix, bool)> {
    let Some(clients) = &plan.clients else { return Vec::new() };
    let groups = plan.groups().iter();
    let has_others = groups.clone().map(|group| group.count).sum::<u32>() < clients.count;
    let named =
        groups.map(|group| (Some(group.name.as_str()), group.mix.unwrap_or(clients.mix), group.local_reads));
    named.chain(has_others.then_some((None, clients.mix, false))).collect()
}

/// Whether a node answers the reads of these clients without asking anybody.
pub fn reads_locally(mix: Mix, local_reads: bool, plan: &Plan) -> bool {
    mix.get > 0 && (local_reads || plan.cluster.raft.reads.by == ReadBy::Local)
}

/// Whether clients with this mix repeat writes that no session recognises.
pub fn may_apply_twice(mix: Mix, plan: &Plan) -> bool {
    let Some(clients) = &plan.clients else { return false };
    writes(mix)
        && clients.sessions.is_none()
        && clients.retry_after.is_some_and(|wait| wait < clients.timeout)
}

const fn writes(mix: Mix) -> bool {
    mix.put > 0 || mix.cas > 0
}

/// Whether a planted bug can break a safety rule. The others only cost availability.
pub const fn breaks_safety(bug: Bug) -> bool {
    !matches!(
        bug,
        Bug::TimerResetOnRefusal
            | Bug::TimeoutDrawnOnce
            | Bug::NextIndexStuck
            | Bug::BreakerShedsHeartbeats
            | Bug::RetryWithoutBackoff
            | Bug::TransferForgotten
            | Bug::QuorumNeverExpires
            | Bug::ChunkNeverResent
    )
}

#[cfg(test)]
mod tests {
    use super::Guarantee::*;
    use crate::ranking::examples::guarantees_with as with;

    const PLAIN: [&str; 3] = ["", "", ""];
    const LEASES: &str = "raft: (read: Lease, check_quorum: true, sticky: true)";
    const RETRIES: &str = r#"retry_after: "100ms""#;

    fn local(group: &str) -> String {
        format!(r#"groups: [(name: "{group}", count: 1, local_reads: true)]"#)
    }

    #[test]
    fn settings_and_faults_give_guarantees_up() {
        let fault = |action| format!(r#"faults: [(at: "1s", for: "1s", do: {action})]"#);
        for (lesser, guarantee) in [
            (["raft: (read: Local)", "", ""], CurrentReads),
            (["raft: (read: Local)", "", "expect: [Linearizable]"], CurrentReads),
            (["", &local("cache"), ""], CurrentReads),
            ([LEASES, "", ""], ReadsWithoutClocks),
            (["", RETRIES, ""], AtMostOnce),
            (["", "", &fault("LoseFlush(All)")], DurableWrites),
            (["", "", &(fault("Amnesia(Leader)") + ", strict: (safety: true)")], DurableWrites),
            (["raft: (vote_ignores_logs: true)", "", ""], LogCheck),
            (["integrity: Unchecked", "", ""], Checksums),
            (["bug: AckBeforeFlush", "", ""], NoSafetyBug),
        ] {
            assert_eq!(with(lesser).given_up([&with(PLAIN)]), [guarantee], "{lesser:?}");
            assert_eq!(with(PLAIN).given_up([&with(lesser)]), [], "{lesser:?}");
            assert_eq!(with(lesser).given_up([&with(lesser)]), [], "{lesser:?}");
        }
    }

    #[test]
    fn harmless_settings_give_nothing_up() {
        for harmless in [
            ["raft: (read: Index)", "", ""],
            ["", "", r#"faults: [(at: "1s", do: Crash(Leader))]"#],
            ["", &format!("{RETRIES}, sessions: true"), ""],
            ["", &format!("{RETRIES}, mix: (put: 0, get: 1, cas: 0)"), ""],
            ["raft: (read: Local)", "mix: (put: 1, get: 0, cas: 0)", ""],
            ["bug: TimeoutDrawnOnce", "", ""],
        ] {
            assert_eq!(with(harmless).given_up([&with(PLAIN)]), [], "{harmless:?}");
        }
    }

    #[test]
    fn each_group_has_guarantees_of_its_own_whatever_its_name_is() {
        let cache = with(["", &local("cache"), ""]);
        assert_eq!(with(["raft: (read: Local)", &local("cache"), ""]).given_up([&cache]), [CurrentReads]);
        assert_eq!(with(["", &local("renamed"), ""]).given_up([&cache]), []);

        let two = local("cache").replace(']', r#", (name: "more", count: 1, local_reads: true)]"#);
        assert_eq!(with(["", &two, ""]).given_up([&cache]), [CurrentReads]);
    }

    #[test]
    fn clients_that_never_read_do_not_keep_reads_current() {
        let writers = with(["raft: (read: Local)", "mix: (put: 1, get: 0, cas: 0)", ""]);
        assert_eq!(with(["raft: (read: Local)", "", ""]).given_up([&writers]), []);
    }
}
