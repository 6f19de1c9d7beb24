//! Faults that wait for more changes of the members than can be done before them.

use crate::scenario::notes::Notes;
use crate::scenario::path::FAULTS;
use squall_core::plan::{Fault, Milestone, Plan, Start};

/// Notes an error for each of them. A scripted change is done at most once, and one that is meant to be
/// refused never; storms can make any number.
pub(super) fn changes(plan: &Plan, notes: &mut Notes<'_>) {
    let Plan { faults, storms, .. } = plan;
    let makes = |place: usize| faults[place].action.changes_members() && !faults[place].refused;
    if storms.iter().any(|storm| storm.action.changes_members()) || !(0..faults.len()).any(makes) {
        return;
    }
    let (come, changes) = coming(faults, makes);
    for (place, fault) in faults.iter().enumerate() {
        let Start::When { milestone: Milestone::Changed(awaited), .. } = fault.start else { continue };
        if come[place] {
            continue;
        }
        let own = if makes(place) { ": it can't wait for its own" } else { "" };
        let can = match changes {
            0 => "no change".to_string(),
            1 => "only 1 change".to_string(),
            more => format!("only {more} changes"),
        };
        let message = format!("this waits for change {awaited}, and {can} can be done before it{own}");
        let help = match changes {
            0 => "let it begin `at` a time, or when a leader is there: `when: Elected(1), after: \"1s\"`"
                .into(),
            last => format!("wait for one that comes: `Changed({last})`"),
        };
        notes.error(&FAULTS.item(place).field("when"), message, help);
    }
}

/// Which faults may begin, and how many changes they make. Each fault is looked at once.
fn coming(faults: &[Fault], makes: impl Fn(usize) -> bool) -> (Vec<bool>, usize) {
    let mut after: Vec<Vec<usize>> = vec![Vec::new(); faults.len()];
    let mut after_change: Vec<Vec<usize>> = vec![Vec::new(); faults.len() + 1];
    let mut next: Vec<usize> = Vec::new();
    for (place, fault) in faults.iter().enumerate() {
        match fault.start {
            Start::When { milestone: Milestone::Changed(awaited), .. } => {
                // There are no more changes than faults.
                if awaited <= faults.len() as u64 {
                    after_change[awaited as usize].push(place);
                }
            }
            Start::When { milestone: Milestone::Fault(other) | Milestone::End(other), .. } => {
                after[other as usize].push(place);
            }
            Start::When { .. } | Start::At(_) => next.push(place),
        }
    }
    let (mut come, mut changes) = (vec![false; faults.len()], 0);
    while let Some(place) = next.pop() {
        come[place] = true;
        changes += usize::from(makes(place));
        next.append(&mut after[place]);
        next.append(&mut after_change[changes]);
    }
    (come, changes)
}
