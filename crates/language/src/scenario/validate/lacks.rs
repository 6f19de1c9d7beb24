//! Warnings of faults and defences that can have no effect, whatever the seed.

use crate::scenario::notes::Notes;
use crate::scenario::path::{CLIENTS, FAULTS, STORM};
use squall_core::plan::{Backoff, Jitter, Lack, Plan};
use squall_core::time::Duration;

pub(super) fn warn(plan: &Plan, notes: &mut Notes<'_>) {
    // Nobody has chosen the faults and settings of a finding.
    if plan.found.is_some() {
        return;
    }

    let faults = (0..plan.faults.len()).map(|place| FAULTS.item(place));
    let storms = (0..plan.storms.len()).map(|place| STORM.item(place));
    for (place, (path, action)) in faults.chain(storms).zip(plan.actions()).enumerate() {
        let is_meant = plan.faults.get(place).is_some_and(|fault| fault.refused);
        if let Some(system) = plan.cluster.system.filter(|_| !is_meant)
            && let Some(call) = system.missing_call(action.kind())
        {
            notes.warn(
                &path.field("do"),
                format!("{} {}, so this is refused", system.name(), call.why),
                call.help,
            );
        }
        if let Some(lack) = Lack::of_fault(plan, action) {
            notes.warn(&path.field("do"), lack.why, lack.help);
        }
    }

    // An author who writes `after_silence: false` wants clients that repeat at once.
    let (Some(clients), backoff) = (&plan.clients, CLIENTS.field("backoff")) else { return };
    let is_turned_off = !clients.backoff.after_silence && notes.is_written(&backoff.field("after_silence"));

    // A scenario that Squall wrote spells out the defaults, although nobody has asked for a backoff.
    let Backoff { base, cap, jitter, after_silence, attempts, budget } = clients.backoff;
    let is_default = (base, cap, jitter) == (Duration::from_millis(20), Duration::from_secs(2), Jitter::Full)
        && (after_silence, attempts, budget) == (false, None, None);
    let spells_out_defaults = is_default && notes.is_written(&backoff.field("jitter"));

    if notes.is_written(&backoff)
        && !spells_out_defaults
        && !is_turned_off
        && let Some(lack) = Lack::of_backoff_after_silence(clients)
    {
        notes.warn(&backoff, lack.why, lack.help);
    }
}
