//! What a cluster promised before, and no longer does. No figure needs to show that.

use super::counterparts::{Clients, Pair, pairs};
use crate::fuzz::failure_modes::SavedTable;
use squall_core::plan::Plan;
use squall_experiment::guarantees::{Guarantee, Guarantees, may_apply_twice, reads_locally};
use squall_failure_modes::{LayoutLoss, Row, RowId, ServiceGrade};

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum LostGuarantee {
    /// Reads may be stale, for this reason.
    CurrentReads(String),
    /// The same for one group, or for the clients in none, although the reads of others could be stale
    /// before.
    ReadsOfGroup(Option<&'static str>),
    Layout(LayoutLoss),
    Other(Guarantee),
}

impl LostGuarantee {
    pub(super) const fn is_of_reads(&self) -> bool {
        matches!(self, Self::CurrentReads(_) | Self::ReadsOfGroup(_))
    }
}

/// Each guarantee that the `new` cluster has lost.
pub(super) fn lost(old: &SavedTable, new: &SavedTable) -> Vec<LostGuarantee> {
    let mut lost = Vec::from_iter(of_reads(old, new));
    let Some((old, new)) = old.under_test.as_ref().zip(new.under_test.as_ref()) else { return lost };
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
    let reads_stale = |clients: &Clients, plan: &Plan| reads_locally(clients.mix, clients.local_reads, plan);
    let writes_twice = |clients: &Clients, plan: &Plan| may_apply_twice(clients.mix, plan);
    if !lost.iter().any(LostGuarantee::is_of_reads) {
        let stale = pairs.iter().filter(|pair| loses(pair, reads_stale));
        lost.extend(stale.map(|pair| LostGuarantee::ReadsOfGroup(pair.new.name)));
    }
    if pairs.iter().any(|pair| loses(pair, writes_twice)) {
        lost.push(LostGuarantee::Other(Guarantee::AtMostOnce));
    }

    let of_cluster = Guarantees::of_cluster(new).given_up([&Guarantees::of_cluster(old)]);
    lost.extend(of_cluster.into_iter().map(LostGuarantee::Other));
    lost
}

/// Leases already allow stale reads under some faults, so each row is compared by itself.
fn of_reads(old: &SavedTable, new: &SavedTable) -> Option<LostGuarantee> {
    // A cluster that serves nobody has no stale reads either.
    if old.row(RowId::NoFault).is_some_and(|calm| calm.impact.course >= ServiceGrade::Down) {
        return None;
    }

    let was_current = |row: &&Row| old.row(row.id).is_some_and(|old| old.stale_reads.is_none());
    let rows = new.rows.iter().filter(|row| !row.is_of_pairs() && old.has_measurements()).filter(was_current);
    let reads = rows.filter_map(|row| row.stale_reads.as_ref()).max()?;
    Some(LostGuarantee::CurrentReads(reads.why.clone()))
}
