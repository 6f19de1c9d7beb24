//! Short phrases for periods and faults.

use super::periods::{Kind, Period};
use squall_core::ids::NodeSet;
use squall_core::time::{Duration, Time};
use squall_core::trace::FaultSource;
use squall_judges::FaultSpan;
use squall_judges::format::{counted, moment, short};
use squall_report::{Report, Suspect};

/// Maximum number of phases that are listed by their numbers.
const NUMBERS: usize = 4;

/// "a", "a and b", "a, b and c".
pub(super) fn listed(items: impl IntoIterator<Item = impl ToString>) -> String {
    let mut all: Vec<String> = items.into_iter().map(|item| item.to_string()).collect();
    let last = all.pop().unwrap_or_default();
    if all.is_empty() { last } else { format!("{} and {last}", all.join(", ")) }
}

/// "1.20s from 5.000s on".
pub(super) fn lasting(length: Duration, from: Time) -> String {
    format!("{} from {} on", short(length), moment(from))
}

/// These phases by their numbers, or else how many there are.
pub(super) fn phases(numbers: &[usize]) -> String {
    match *numbers {
        [one] => format!("phase {one}"),
        [first, _, .., last] if last - first + 1 == numbers.len() => format!("phases {first} to {last}"),
        _ if numbers.len() <= NUMBERS => format!("phases {}", listed(numbers)),
        _ => counted(numbers.len() as u64, "phase"),
    }
}

/// "phases 2 and 3, a slow period and the lag of n4".
pub(super) fn periods(all: &[Period<'_>]) -> String {
    let numbers: Vec<usize> =
        all.iter().filter(|period| period.kind == Kind::Outage).map(Period::number).collect();
    let slow = match all.iter().filter(|period| period.kind == Kind::Slow).count() {
        0 => None,
        1 => Some("a slow period".into()),
        slow => Some(counted(slow as u64, "slow period")),
    };

    let lagging: NodeSet = all.iter().filter_map(Period::laggard).collect();
    let lags = (!lagging.is_empty()).then(|| format!("the lag of {lagging}"));
    let others = listed([slow, lags].into_iter().flatten());

    match (numbers.len(), others.is_empty()) {
        (0, _) => others,
        (_, true) => phases(&numbers),
        (1, false) => format!("{} and {others}", phases(&numbers)),
        (_, false) => format!("{}, and {others}", phases(&numbers)),
    }
}

/// The same as a title.
pub(super) fn title(all: &[Period<'_>]) -> String {
    let mut title = match all {
        [one] if one.kind == Kind::Slow => "slow period".into(),
        _ => periods(all),
    };
    title[..1].make_ascii_uppercase();
    title
}

/// A fault's name and what it is: "backup (slow-disk of n1)".
pub(super) fn suspect(report: &Report, suspect: &Suspect) -> String {
    let is_suspect =
        |fault: &&FaultSpan| fault.source == suspect.source && fault.from_ns == Some(suspect.from.nanos());
    let Some(fault) = report.faults.iter().find(is_suspect) else { return suspect.name.clone() };
    match fault.source {
        FaultSource::Fault(_) if !fault.nodes.is_empty() => {
            format!("{} ({} {})", fault.name, fault.action, fault.nodes)
        }
        _ => format!("{} ({})", fault.name, fault.action),
    }
}

/// A fault in a line: what it hit, and when.
pub(super) fn fault_line(fault: &FaultSpan) -> String {
    let whom = if fault.nodes.is_empty() { fault.between.clone() } else { fault.nodes.to_string() };
    let strength = fault.strength.as_ref().map_or(String::new(), |strength| format!(" {strength}"));

    let at = |nanos: Option<u64>| nanos.map(|nanos| moment(Time::from_nanos(nanos)));
    let until = at(fault.to_ns).unwrap_or_else(|| "the end".into());
    let from = at(fault.from_ns).unwrap_or_default();
    let when =
        if fault.is_done_at_once() { format!("at {from}") } else { format!("from {from} until {until}") };
    format!("{} ({}{strength}) hit {whom} {when}", fault.name, fault.action)
}

/// Whether a fault was active at some time in this period.
pub(super) fn is_active(fault: &FaultSpan, (from, to): (Time, Time)) -> bool {
    let lasts = match fault.is_done_at_once() {
        true => fault.from_ns.is_some_and(|at| at >= from.nanos()),
        false => fault.to_ns.is_none_or(|end| end > from.nanos()),
    };
    lasts && fault.from_ns.is_some_and(|at| at <= to.nanos())
}
