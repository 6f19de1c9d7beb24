//! What a cluster promised before, and no longer does. No figure needs to show that.

use crate::fuzz::failure_modes::SavedTable;
use crate::fuzz::failure_modes::version::Version;
use squall_core::plan::{Integrity, Plan};
use squall_fuzzer::failure_modes::{Course, LayoutLoss, Row, RowId};

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum LostGuarantee {
    /// Reads may be stale, for this reason.
    CurrentReads(String),
    Layout(LayoutLoss),
    /// A write may take effect twice.
    AtMostOnce,
    /// Nodes believe corrupted messages, or only forged ones.
    Checksums,
    Authentication,
}

/// Each guarantee that the `new` cluster has lost.
pub(super) fn lost(old: &SavedTable, new: &SavedTable) -> Vec<LostGuarantee> {
    let mut lost = Vec::from_iter(of_reads(old, new));
    let Some((old, new)) = old.testbed.as_ref().zip(new.testbed.as_ref()) else { return lost };
    lost.extend(new.layout.losses_since(&old.layout).into_iter().map(LostGuarantee::Layout));

    let [old, new] = [&old.plan, &new.plan];
    if may_apply_twice(new) && !may_apply_twice(old) {
        lost.push(LostGuarantee::AtMostOnce);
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
        .filter(|row| !row.is_of_pairs() && old.version == Version::Current)
        .filter(was_current);
    let reads = rows.filter_map(|row| row.stale_reads.as_ref()).max()?;
    Some(LostGuarantee::CurrentReads(reads.why.clone()))
}

fn may_apply_twice(plan: &Plan) -> bool {
    plan.clients.as_ref().is_some_and(|clients| {
        let mut mixes = plan.extras.groups.iter().filter_map(|group| group.mix).chain([clients.mix]);
        mixes.any(|mix| mix.put > 0 || mix.cas > 0)
            && clients.retry_after.is_some_and(|wait| wait < clients.timeout)
            && clients.sessions.is_none()
    })
}
