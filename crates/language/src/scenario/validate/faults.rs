//! Scripted faults: when each begins and ends, and for which others it waits.

use super::moments::called;
use super::setting::Setting;
use super::targets::check_action;
use crate::scenario::notes::Notes;
use crate::scenario::path::{FAULTS, Path};
use squall_core::collections::SortedMap;
use squall_core::plan::{Action, End, Fault, Hits, Milestone, Start, Target};
use squall_core::time::Time;

/// Notes what is wrong with the faults, by themselves and together.
pub(super) fn check(faults: &mut [Fault], setting: &Setting<'_>, notes: &mut Notes<'_>) {
    let mut ids: SortedMap<&str, usize> = SortedMap::new();
    let mut without_nodes = Vec::new();
    for (place, fault) in faults.iter().enumerate() {
        let item = FAULTS.item(place);
        let first = fault.id.as_ref().map_or(place, |id| *ids.get_or_insert(id, place));
        if first != place {
            let message = format!("two faults have this id: faults[{first}] and faults[{place}]");
            let first = FAULTS.item(first);
            let beside = (&first.field("id"), "given here first");
            notes.error_beside(&item.field("id"), message, "give each its own id", beside);
        }
        begin(&item, place, fault, setting, notes);
        super::triggers::check_fault(&item, fault, setting, notes);
        end(&item, fault, setting, notes);
        if !check_action(&item.field("do"), &fault.action, setting, notes) {
            without_nodes.push(place);
        }
    }
    // The other checks go on as if these hit any node.
    for place in without_nodes {
        if let Hits::Nodes(target) = faults[place].action.hits_mut() {
            *target = Target::Random;
        }
    }
    chains(faults, notes);
    too_late(faults, setting, notes);
}

/// Until when faults can happen, for people.
fn until_stop(setting: &Setting<'_>) -> String {
    match setting.settle {
        Some(settle) => format!("the run settles at {settle}"),
        None => format!("the run ends at {}", setting.run),
    }
}

/// Notes a beginning that comes too late, or waits for something impossible.
fn begin(path: &Path<'_>, place: usize, fault: &Fault, setting: &Setting<'_>, notes: &mut Notes<'_>) {
    let stop = Time::ZERO + setting.stop();
    match fault.start {
        Start::At(at) if at >= stop => {
            let message = format!("the fault begins at {at}, but {}", until_stop(setting));
            let help = if setting.settle.is_some() {
                "let it begin earlier"
            } else {
                "let it begin earlier, or lengthen `duration`"
            };
            notes.error(&path.field("at"), message, help);
        }
        Start::At(at) if at + fault.spread >= stop => {
            let message = format!(
                "with its spread the fault may begin at {}, but {}",
                at + fault.spread,
                until_stop(setting)
            );
            notes.error(&path.field("spread"), message, "shorten `spread`");
        }
        Start::When { after, .. } if after >= setting.stop() => {
            let message = format!("this is too long: {}", until_stop(setting));
            notes.error(&path.field("after"), message, "let it begin sooner");
        }
        Start::At(_) | Start::When { .. } => {}
    }
    let is_own =
        |it| matches!(it, Milestone::Fault(other) | Milestone::End(other) if other as usize == place);
    if matches!(fault.start, Start::When { milestone, .. } if is_own(milestone)) {
        notes.error(
            &path.field("when"),
            "a fault can't wait for itself",
            "name another fault, or write `at`",
        );
    }
    if matches!(fault.end, End::When(milestone) if is_own(milestone)) {
        notes.error(
            &path.field("ends_when"),
            "a fault can't wait for itself",
            "name another fault, or write `for`",
        );
    }
}

/// Notes an end before the beginning, or after all faults are over.
fn end(path: &Path<'_>, fault: &Fault, setting: &Setting<'_>, notes: &mut Notes<'_>) {
    let (at, is_known) = match fault.start {
        Start::At(at) => (at, true),
        Start::When { .. } => (Time::ZERO, false),
    };
    let (field, end) = match fault.end {
        End::Never | End::When(_) => return,
        End::Until(until) if until <= at => {
            let message = format!("the fault ends at {until}, which is not after its beginning at {at}");
            let help = "`until` is a time of the run; a length is given by `for`";
            return notes.error(&path.field("until"), message, help);
        }
        End::Until(until) if until <= at + fault.spread => {
            let latest = at + fault.spread;
            let message = format!("the fault ends at {until}, but with its spread it may begin at {latest}");
            return notes.error(
                &path.field("until"),
                message,
                "shorten `spread`, or write `for` instead of `until`",
            );
        }
        End::Until(until) => ("until", until),
        End::For(length) => ("for", at + length),
    };
    let stop = Time::ZERO + setting.stop();
    if end > stop && at < stop {
        let message = match is_known {
            true => format!("the fault ends at {end}, but {}", until_stop(setting)),
            false => format!("this is too long: {}", until_stop(setting)),
        };
        let help = "leave `until` and `for` out if the fault lasts as long as possible";
        notes.error(&path.field(field), message, help);
    }
}

/// Notes faults that wait for each other, or for the end of one that has none.
fn chains(faults: &[Fault], notes: &mut Notes<'_>) {
    let awaited = |place: usize| match faults[place].start {
        Start::When { milestone: Milestone::Fault(other) | Milestone::End(other), .. } => {
            Some(other as usize)
        }
        _ => None,
    };
    // In which walk each fault was met. A walk that meets itself is a circle.
    let mut met = vec![usize::MAX; faults.len()];
    for first in 0..faults.len() {
        let mut here = Some(first);
        while let Some(place) = here.filter(|place| met[*place] == usize::MAX) {
            met[place] = first;
            here = awaited(place);
        }
        if let Some(again) = here.filter(|place| met[*place] == first) {
            let item = FAULTS.item(again);
            let other = awaited(again).unwrap_or(again);
            let other = called(faults, other);
            let message = format!("this waits for {other}, which in the end waits for this");
            notes.error(&item.field("when"), message, "let one of them begin `at` a time");
        }
    }
    for (place, fault) in faults.iter().enumerate() {
        if let Start::When { milestone: Milestone::End(other), .. } = fault.start
            && faults[other as usize].end == End::Never
            && !notes.is_unread(&FAULTS.item(other as usize))
        {
            let item = FAULTS.item(place);
            let action = &faults[other as usize].action;
            let other = called(faults, other as usize);
            let at_once = format!("this waits for the end of {other}, which has none: it is only a request");
            let (message, help) = match action {
                Action::Transfer(_) => (
                    at_once,
                    "wait for its beginning, `Fault(..)`, or for the next leader, `Elected(2)`".to_string(),
                ),
                action if action.changes_members() => (
                    at_once,
                    "wait for the change, `Changed(1)`, or for its beginning, `Fault(..)`".to_string(),
                ),
                _ => (
                    format!("this waits for the end of {other}, which lasts until no fault may begin"),
                    format!("give {other} an end with `for` or `until`"),
                ),
            };
            notes.error(&item.field("when"), message, help);
        }
    }
}

/// Warns of faults that wait for the end of one that lasts until no fault may begin.
fn too_late(faults: &[Fault], setting: &Setting<'_>, notes: &mut Notes<'_>) {
    let stop = Time::ZERO + setting.stop();
    for (place, fault) in faults.iter().enumerate() {
        let Start::When { milestone: Milestone::End(other), after } = fault.start else { continue };
        let end = match (faults[other as usize].start, faults[other as usize].end) {
            (_, End::Until(until)) => until,
            (Start::At(at), End::For(length)) => at + length,
            _ => continue,
        };
        if end <= stop && end + after >= stop {
            let other = called(faults, other as usize);
            let what = if setting.settle.is_some() { "the run settles" } else { "the run ends" };
            let message = format!("this never begins: {other} ends at {end}, and {what} at {stop}");
            let help = format!("let {other} end earlier");
            notes.warn(&FAULTS.item(place).field("when"), message, help);
        }
    }
}
