//! Scripted faults that repeat what another one does at the same time.

use super::moments::{called, in_order};

use super::overlaps::latest_end;
use super::setting::Setting;
use crate::scenario::notes::Notes;
use crate::scenario::path::FAULTS;
use squall_core::collections::SortedMap;
use squall_core::plan::{Action, Plan, Target};
use squall_core::time::Time;

/// Warns of faults that do the same to the same nodes at the same time, without `overlap: true`.
pub(super) fn warn(plan: &Plan, may: &[bool], notes: &mut Notes<'_>) {
    for (later, earlier) in find(plan, may) {
        let message = format!("{} does the same in this time", called(&plan.faults, earlier));
        let help = "remove one of the two, let it end before the other begins, or write `overlap: true` if it is intended";
        let (later, earlier) = (FAULTS.item(later), FAULTS.item(earlier));
        notes.warn_beside(&later.field("do"), message, help, (&earlier.field("do"), "the same"));
    }
}

/// The places of pairs of faults that do the same at the same time, the later one first. Only faults whose
/// times and nodes are known count.
pub(super) fn find(plan: &Plan, may: &[bool]) -> Vec<(usize, usize)> {
    let (faults, setting) = (&plan.faults, &Setting::of_plan(plan));
    let counts = |place: usize| {
        !may[place] && lasts(&faults[place].action) && are_known(&faults[place].action, setting)
    };
    // Actions have no order, but their debug texts do.
    let mut lasting: SortedMap<String, (Time, usize)> = SortedMap::new();
    let mut found = Vec::new();
    for (at, place) in in_order(faults, setting, counts) {
        let until = latest_end(&faults[place], at);
        let before = lasting.get_or_insert(format!("{:?}", faults[place].action), (until, place));
        let (end, other) = *before;
        if other != place && at < end {
            found.push((place.max(other), place.min(other)));
        }
        if end < until {
            *before = (until, place);
        }
    }
    found
}

/// Whether it lasts until its end, and doing it twice changes nothing. Crashes, pauses and clocks have checks
/// of their own.
const fn lasts(action: &Action) -> bool {
    !action.takes_down()
        && !action.is_done_at_once()
        && !matches!(
            action,
            Action::Pause(_)
                | Action::Suspend(_)
                | Action::Drift { .. }
                | Action::Skew { .. }
                | Action::Flood { .. }
                | Action::Forge { .. }
                | Action::Configure { .. }
        )
}

/// Whether it is known before the run which nodes it hits.
fn are_known(action: &Action, setting: &Setting<'_>) -> bool {
    action.targets().into_iter().all(|target| {
        matches!(setting.unnamed(target), Target::Node(_) | Target::Nodes(_) | Target::All | Target::Rest)
    })
}
