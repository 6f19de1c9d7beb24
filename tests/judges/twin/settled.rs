//! Whether a core has settled, step by step.

use super::Twin;
use squall_core::ids::{Address, Index, NodeId, Term};
use squall_core::plan::Settle;
use squall_core::replica::{Members, Role};
use squall_core::time::{Duration, Time};
use squall_core::trace::{Body, MembersPart, Record, StopReason};
use squall_judges::Judgement;
use std::collections::{BTreeMap, BTreeSet};

pub fn judge(twin: &Twin<'_>, within: Duration) -> Option<Judgement> {
    let settle = twin.plan.settle?;
    if settle.loaded() + within > twin.end {
        return None;
    }
    let (from, loaded, long_ago) =
        (settle.from, settle.loaded(), Time::ZERO + (twin.end.since(Time::ZERO + within)));
    let named = twin.notable.iter().find_map(|record| match record.body {
        Body::SettledFor { nodes } => Some(nodes.iter().collect()),
        _ => None,
    });
    let members = |at| {
        let members = members(twin, at);
        members.voters.union(members.learners).iter().collect::<BTreeSet<NodeId>>()
    };
    let all: BTreeSet<NodeId> = named.unwrap_or_else(|| &members(from) & &members(twin.end));
    let core: Vec<NodeId> = all.iter().copied().filter(|node| !is_lost(twin, *node)).collect();
    let by = |node: NodeId, index: Index, from: Time, to: Time| {
        let applied = applied(twin, node);
        let before = applied.iter().rfind(|(at, _)| *at <= from);
        let later = applied.iter().filter(|(at, _)| from < *at && *at <= to);
        before.into_iter().chain(later).any(|(_, applied)| *applied >= index)
    };

    let leads = !twin.leaders_between(from, from + within).is_empty();
    let known = committed(twin, from);
    let agrees = core.iter().all(|node| by(*node, known, from, from + within));
    let reaches =
        |(at, node): &&(Time, NodeId)| *at >= loaded && all.contains(node) && twin.leader_at(*at).is_some();
    let asked =
        twin.requests.arrived.iter().find(reaches).map(|(at, _)| *at + within).filter(|due| *due <= twin.end);
    let new = twin.commands.iter().find(|command| command.accepted >= loaded);
    let serves = asked.is_none_or(|due| {
        new.is_some_and(|new| core.iter().all(|node| by(*node, new.index, from, due) && new.committed <= due))
    });
    let is_late = |record: &&Record| record.time > loaded + within;
    let of_core = |record: &&Record| record.node.as_node().is_some_and(|node| core.contains(&node));
    let mut late = twin.turns.iter().filter(|turn| turn.at > loaded + within && core.contains(&turn.node));
    let rests = !late.any(|turn| turn.before.1 != turn.now.1);
    let has_queues = twin
        .records
        .iter()
        .filter(is_late)
        .filter(of_core)
        .any(|record| matches!(record.body, Body::Waited { waited, .. } if waited > within));
    let is_applied = core.iter().all(|node| by(*node, committed(twin, long_ago), twin.end, twin.end));
    let leader = twin.leader_at(twin.end).map(|(_, term)| term);
    let highest = committed(twin, twin.end);
    let is_left = |record: &Record| {
        matches!(record.body, Body::Accepted { index, term, .. } if leader == Some(term) && index > highest)
            && record.time <= long_ago
    };
    let drains = !has_queues && is_applied && !twin.records.iter().any(is_left);

    let answers = answers(twin, loaded, twin.requests.arrived.iter().find(reaches).map(|it| it.0), within);

    if leads && agrees && serves && rests && drains && answers {
        return asked.map(|_| Judgement::Held);
    }
    let voters: Vec<NodeId> = self::members(twin, twin.end).voters.iter().collect();
    let left = voters.iter().filter(|voter| !is_lost(twin, **voter)).count();
    let beset: BTreeSet<NodeId> = twin
        .notable
        .iter()
        .filter_map(|record| match record.body {
            Body::Beset { nodes } => Some(nodes.iter()),
            _ => None,
        })
        .flatten()
        .collect();
    let led = twin.leaders_between(from, twin.end);
    let is_led_astray = led.iter().any(|(node, _)| beset.contains(node) && !all.contains(node));
    Some(if 2 * left <= voters.len() || is_led_astray { Judgement::Waived } else { Judgement::Failed })
}

/// Whether clients were served once they went on, or for a part of the nodes, once they had reached it.
fn answers(twin: &Twin<'_>, loaded: Time, reached: Option<Time>, within: Duration) -> bool {
    let is_served = |start: Time| !twin.history.has_outage_over(start.nanos(), within.nanos());
    if twin.notable.iter().any(|record| matches!(record.body, Body::SettledFor { .. })) {
        return reached.is_none_or(is_served);
    }
    let (done, counted) = twin.history.share(&((loaded + within).nanos()..u64::MAX));
    !twin.history.has_anybody_outage_over(loaded.nanos(), within.nanos()) && 2 * done >= counted
}

/// Whether every member has applied, at the end, what was committed this long before; none if nothing was.
/// While clients are silent, that is owed only if the last leader has.
pub fn laggards(twin: &Twin<'_>, within: Duration) -> Option<Judgement> {
    let due = committed(twin, Time::from_nanos(twin.end.nanos().checked_sub(within.nanos())?));
    let has_all = |node| applied(twin, node).last().is_some_and(|(_, index)| *index >= due);
    if due == Index::ZERO {
        return None;
    }
    if members(twin, twin.end).all().iter().all(has_all) {
        return Some(Judgement::Held);
    }

    let timeout = twin.plan.cluster.raft.election_timeout.0;
    let is_silent = |it: Settle| it.quiet > Duration::ZERO && twin.end < it.from + it.quiet + timeout;
    let led = twin.turns.iter().filter(|turn| turn.now.0 == Role::Leader);
    let leader_lags = led.map(|turn| (turn.now.1, turn.node)).max().is_none_or(|(_, node)| !has_all(node));
    Some(if twin.plan.settle.is_some_and(is_silent) && leader_lags {
        Judgement::Waived
    } else {
        Judgement::Failed
    })
}

/// The highest index that any node knew to be committed by then.
fn committed(twin: &Twin<'_>, by: Time) -> Index {
    twin.commits.iter().rfind(|(at, _)| *at <= by).map_or(Index::ZERO, |(_, index)| *index)
}

/// The members at that time, according to the last leader.
pub fn members(twin: &Twin<'_>, by: Time) -> Members {
    let led = twin.turns.iter().filter(|turn| turn.at <= by && turn.now.0 == Role::Leader);
    let last: Option<(Term, NodeId, Time)> = led.map(|turn| (turn.now.1, turn.node, turn.at)).max();
    let (mut members, mut told) = (twin.plan.cluster.members(), Members::default());
    for record in twin.notable.iter().take_while(|record| record.time <= by) {
        if last.is_none_or(|(_, node, _)| record.node != node.into()) {
            continue;
        }
        match record.body {
            Body::Booted { .. } if last.is_some_and(|(.., elected)| record.time <= elected) => {
                members = twin.plan.cluster.members();
            }
            Body::Membership { part: MembersPart::Learners, nodes, .. } => told.learners = nodes,
            Body::Membership { part: MembersPart::Outgoing, nodes, .. } => told.outgoing = nodes,
            Body::Membership { part: MembersPart::Voters, nodes, .. } => {
                members = Members { voters: nodes, ..std::mem::take(&mut told) };
            }
            _ => {}
        }
    }
    members
}

/// Whether a node has no say at the end, since its disk was lost or is beyond recovery, or its software
/// panicked.
fn is_lost(twin: &Twin<'_>, node: NodeId) -> bool {
    let tells = |record: &Record| match record.body {
        Body::Booted { blank, .. } => Some(blank),
        Body::Stopped { reason } => Some(reason != StopReason::DiskFull),
        _ => None,
    };
    let of_node = |record: &&Record| record.node == node.into();
    twin.notable.iter().rev().filter(of_node).find_map(tells).unwrap_or(false)
}

fn applied<'t>(twin: &'t Twin<'_>, node: NodeId) -> &'t [(Time, Index)] {
    twin.applied.get(&node.into()).map_or(&[], Vec::as_slice)
}

/// Indexes, each with the time from which it holds.
type Progress = Vec<(Time, Index)>;

/// The highest commit index of any node, and what each state machine had applied. A start begins anew.
pub fn progress(records: &[Record]) -> (Progress, BTreeMap<Address, Progress>) {
    let (mut commits, mut applied) = (Progress::new(), BTreeMap::<_, Progress>::new());
    for record in records {
        match record.body {
            Body::Committed { index, .. } if commits.last().is_none_or(|(_, highest)| index > *highest) => {
                commits.push((record.time, index));
            }
            Body::Booted { .. } => applied.entry(record.node).or_default().push((record.time, Index::ZERO)),
            Body::Applied { index, .. } | Body::Restored { index, .. } => {
                applied.entry(record.node).or_default().push((record.time, index));
            }
            _ => {}
        }
    }
    (commits, applied)
}
