//! What a cluster promised before, and no longer does. No figure needs to show that.

use super::counterparts::{Clients, Pair, pairs};
use crate::fuzz::failure_modes::SavedTable;
use squall_core::plan::{Integrity, Plan};
use squall_core::replica::ReadBy;
use squall_fuzzer::failure_modes::{Course, LayoutLoss, Row, RowId};

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum LostGuarantee {
    /// Reads may be stale, for this reason.
    CurrentReads(String),
    /// The same for one group, or for the clients in none, although the reads of others could be stale
    /// before.
    ReadsOfGroup(Option<&'static str>),
    Layout(LayoutLoss),
    /// A write may take effect twice.
    AtMostOnce,
    /// A node that lacks acknowledged writes can be elected.
    LogCheck,
    /// Nodes believe corrupted messages, or only forged ones.
    Checksums,
    Authentication,
}

impl LostGuarantee {
    pub(super) const fn is_of_reads(&self) -> bool {
        matches!(self, Self::CurrentReads(_) | Self::ReadsOfGroup(_))
    }
}

/// Each guarantee that the `new` cluster has lost.
pub(super) fn lost(old: &SavedTable, new: &SavedTable) -> Vec<LostGuarantee> {
    let mut lost = Vec::from_iter(of_reads(old, new));
    let Some((old, new)) = old.testbed.as_ref().zip(new.testbed.as_ref()) else { return lost };
    lost.extend(new.layout.losses_since(&old.layout).into_iter().map(LostGuarantee::Layout));

    let groups = [old, new].map(Clients::all_of);
    let [old, new] = [&old.plan, &new.plan];

    let pairs = pairs(&groups[0], &groups[1]);

    // A further group loses nothing if an old one that is like it had no such guarantee either.
    let loses = |pair: &Pair<'_>, lacks: fn(&Clients, &Plan) -> bool| {
        let mut before =
            groups[0].iter().filter(|old| pair.old.map_or(old.is_like(pair.new), |own| own.name == old.name));
        lacks(pair.new, new) && !before.any(|clients| lacks(clients, old))
    };
    if !lost.iter().any(LostGuarantee::is_of_reads) {
        let stale = pairs.iter().filter(|pair| loses(pair, reads_locally));
        lost.extend(stale.map(|pair| LostGuarantee::ReadsOfGroup(pair.new.name)));
    }
    if pairs.iter().any(|pair| loses(pair, may_apply_twice)) {
        lost.push(LostGuarantee::AtMostOnce);
    }
    if new.extras.raft.vote_ignores_logs && !old.extras.raft.vote_ignores_logs {
        lost.push(LostGuarantee::LogCheck);
    }
    match (&old.cluster.integrity, &new.cluster.integrity) {
        (Integrity::Unchecked, _) | (Integrity::Crc32c, Integrity::Crc32c) => {}
        (_, Integrity::Unchecked) => lost.push(LostGuarantee::Checksums),
        (_, Integrity::Crc32c) => lost.push(LostGuarantee::Authentication),
        _ => {}
    }
    lost
}

/// Leases already allow stale reads under some faults, so each row is compared by itself.
fn of_reads(old: &SavedTable, new: &SavedTable) -> Option<LostGuarantee> {
    // A cluster that serves nobody has no stale reads either.
    if old.row(RowId::NoFault).is_some_and(|calm| calm.impact.course >= Course::Down) {
        return None;
    }

    let was_current = |row: &&Row| old.row(row.id).is_some_and(|old| old.stale_reads.is_none());
    let rows = new
        .rows
        .iter()
        .filter(|row| !row.is_of_pairs() && old.version.has_measurements())
        .filter(was_current);
    let reads = rows.filter_map(|row| row.stale_reads.as_ref()).max()?;
    Some(LostGuarantee::CurrentReads(reads.why.clone()))
}

fn reads_locally(clients: &Clients, plan: &Plan) -> bool {
    clients.mix.get > 0 && (clients.local_reads || plan.cluster.raft.reads.by == ReadBy::Local)
}

fn may_apply_twice(clients: &Clients, plan: &Plan) -> bool {
    let repeats = plan
        .clients
        .as_ref()
        .is_some_and(|all| all.retry_after.is_some_and(|wait| wait < all.timeout) && all.sessions.is_none());
    repeats && (clients.mix.put > 0 || clients.mix.cas > 0)
}
