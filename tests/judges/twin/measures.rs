//! Lag and counts of events in a span. `None` means that there was nothing to measure.

use super::{Twin, events, settled};
use squall_core::ids::NodeId;
use squall_core::plan::{Event, Expectation};
use squall_core::replica::Role;
use squall_core::time::Time;
use squall_core::trace::Body;
use std::ops::Range;

/// Whether the value that an expectation measures is within its limits.
pub fn holds(twin: &Twin<'_>, expectation: Expectation) -> Option<bool> {
    let span = |during| twin.span(during).map(|(from, to)| from..to);
    Some(match expectation {
        Expectation::Lag { node, at_least, at_most, during } => {
            fits(lag(twin, node, span(during)?)?, at_least, at_most)
        }
        Expectation::Count { node: None, event, at_least, at_most, during } => {
            fits(count(twin, event, span(during)?), at_least, at_most)
        }
        _ => unreachable!("it measures nothing"),
    })
}

fn fits<T: Copy + Ord>(value: T, least: Option<T>, most: Option<T>) -> bool {
    (least.unwrap_or(value)..=most.unwrap_or(value)).contains(&value)
}

fn lag(twin: &Twin<'_>, node: Option<NodeId>, span: Range<Time>) -> Option<u64> {
    let (mut committed, mut applied, mut peak) = (0_u64, [0; 256], None);
    let mut members = twin.plan.cluster.members();
    for (place, record) in twin.records.iter().enumerate().take_while(|(_, record)| record.time < span.end) {
        let own = &mut applied[record.node.as_node().map_or(255, NodeId::slot)];
        match record.body {
            Body::Committed { index, .. } => committed = committed.max(index.0),
            Body::Applied { index, .. } | Body::Restored { index, .. } => *own = index.0.max(*own),
            Body::Booted { last, .. } => *own = last.0.min(*own),
            Body::Membership { .. } | Body::RoleChanged { role: Role::Leader, .. }
                if twin.plan.members_vary() =>
            {
                members = settled::members(twin, record.time)
            }
            _ => {}
        }
        let lasts = twin.records.get(place + 1).is_none_or(|next| next.time > record.time.max(span.start));
        if lasts && committed > 0 {
            let meant = members.all().iter().filter(|member| node.is_none_or(|node| node == *member));
            peak = peak.max(meant.map(|member| committed.saturating_sub(applied[member.slot()])).max());
        }
    }
    peak
}

fn count(twin: &Twin<'_>, event: Event, span: Range<Time>) -> u64 {
    let turns: Vec<_> = twin.turns.iter().filter(|turn| span.contains(&turn.at)).copied().collect();
    let records =
        twin.records.iter().filter(|record| span.contains(&record.time) && events::tells(event, record));
    events::count(event, &turns) + records.count() as u64
}
