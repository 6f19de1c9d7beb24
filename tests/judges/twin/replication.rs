//! The times to catch up and the periods with two leaders, as `docs/reference/metrics.md` defines them.
//!
//! Only a member's last return counts, and none once committed entries have been replaced.

use super::Differences;
use super::leaders::Cluster;
use crate::common::some_of;
use crate::fuzzer::innocents::asked_seeds;
use crate::hunt::shipped;
use squall_core::ids::{Index, NodeId};
use squall_core::plan::Plan;
use squall_core::time::{Duration, Time};
use squall_core::trace::{Body, Record};
use squall_report::Report;
use squall_runner::Run;

/// When a member was back, the member, when it had caught up, its missed entries, and whether by snapshot.
type CatchUp = (Time, NodeId, Option<Time>, u64, bool);

/// The leaders, and from when to when.
type TwoLeaders = (Vec<NodeId>, Time, Time);

#[test]
fn catching_up_and_two_leaders_follow_from_the_trace() {
    let profiles = ["quick", "compaction", "partitions", "changes"].map(shipped);
    let mut differ = Differences::default();
    let [mut by_entries, mut by_snapshot, mut overlaps] = [0; 3];

    for seed in asked_seeds().unwrap_or_else(|| some_of(0..200)) {
        let plan = squall_fuzzer::draw(&profiles[seed as usize % profiles.len()], seed);
        let mut records = Vec::new();
        let run = Run::new(&plan).observed_by(&mut records).judge();
        let report = Report::new(&plan, &run.judges, &run.outcome);

        let told_catch_ups = report
            .catch_ups
            .iter()
            .map(|it| (it.from, it.node, it.is_finished.then_some(it.to), it.entries, it.by_snapshot));
        let told_leaders = report.two_leaders.iter().map(|it| (it.nodes.iter().collect(), it.from, it.to));
        let (catch_ups, two_leaders) = recompute(&plan, &records, Time::ZERO + report.simulated);

        differ.run = format!("{}, seed {seed}", plan.name);
        differ.note("catch-ups", &told_catch_ups.collect(), &catch_ups);
        differ.note("two leaders", &told_leaders.collect(), &two_leaders);
        by_snapshot += catch_ups.iter().filter(|it| it.4).count();
        by_entries += catch_ups.iter().filter(|it| !it.4).count();
        overlaps += two_leaders.len();
    }

    println!("{by_entries} by entries, {by_snapshot} by snapshot, {overlaps} periods with two leaders");
    assert!(differ.all.is_empty(), "{} differ:\n{}", differ.all.len(), differ.all.join("\n"));
    assert!(by_entries > 0 && by_snapshot > 0 && overlaps > 0);
}

fn recompute(plan: &Plan, records: &[Record], end: Time) -> (Vec<CatchUp>, Vec<TwoLeaders>) {
    let mut cluster = Cluster::new(plan, records);
    let (mut leader, mut members) = (None, plan.cluster.members().all());
    let (mut returns, mut leaders) = (Vec::new(), Vec::new());
    let (mut has_changed, mut present_at_end) = (false, Vec::new());

    for (place, record) in records.iter().enumerate() {
        has_changed |= cluster.take(record, &mut Vec::new());
        let is_present = |node: &NodeId| {
            let is_linked =
                |leader| leader == *node || cluster.pass(leader, *node) && cluster.pass(*node, leader);
            members.contains(*node) && cluster.can_act(*node) && leader.is_some_and(is_linked)
        };
        returns.extend(relieved(record, leader).into_iter().filter(is_present).map(|node| (node, place)));
        if place + 1 == records.len() {
            present_at_end = members.iter().filter(is_present).collect();
        }

        if has_changed && records.get(place + 1).is_none_or(|next| next.time > record.time) {
            let moment = cluster.moment(record.time);
            leader = moment.leader.map(|(node, _)| node).or(leader);
            members = if moment.highest.is_some() { moment.members.all() } else { members };
            leaders.push((cluster.acting_leaders(), record.time));
            has_changed = false;
        }
    }

    let mut catch_ups = Vec::new();
    for (number, &(node, place)) in returns.iter().enumerate() {
        let again = returns[number + 1..].iter().find(|(other, _)| *other == node).map(|(_, place)| *place);
        let Some(catch_up) = catch_up(
            plan,
            node,
            &records[..=place],
            &records[place + 1..again.unwrap_or(records.len()).max(place + 1)],
        ) else {
            continue;
        };
        let is_cut_off_by_end = again.is_none() && catch_up.0 < end && present_at_end.contains(&node);
        if catch_up.2.is_some() || is_cut_off_by_end {
            catch_ups.push(catch_up);
        }
    }
    catch_ups.sort_by_key(|it| (it.0, it.1));

    leaders.dedup_by(|next, previous| next.0 == previous.0);
    let ends: Vec<Time> = leaders.iter().skip(1).map(|(_, from)| *from).chain([end]).collect();
    let periods = leaders.into_iter().zip(ends).map(|((nodes, from), to)| (nodes, from, to));
    (catch_ups, periods.filter(|(nodes, from, to)| nodes.len() > 1 && from < to).collect())
}

/// The nodes for which this record ends a fault of their own, or one of their link to the leader.
fn relieved(record: &Record, leader: Option<NodeId>) -> Vec<NodeId> {
    match record.body {
        Body::Booted { .. } | Body::Resumed => record.node.as_node().into_iter().collect(),
        Body::FaultEnded { action, nodes, .. } if !action.is_done_at_once() => nodes.iter().collect(),
        Body::Healed { to } | Body::Unclogged { to } | Body::Relieved { to } => {
            let ends = [record.node.as_node(), to.as_node()];
            let others = ends.into_iter().filter(|end| ends.contains(&leader) && *end != leader);
            others.flatten().collect()
        }
        _ => Vec::new(),
    }
}

/// How a node caught up that was back after the records `before`; none if it had missed nothing for long.
fn catch_up(plan: &Plan, node: NodeId, before: &[Record], after: &[Record]) -> Option<CatchUp> {
    let (mut kept, mut commits) = (Index::ZERO, Vec::new());
    for record in before {
        match (record.body, record.node == node.into()) {
            (Body::Committed { index, .. }, _) => commits.push((index, record.time)),
            (Body::Applied { index, .. } | Body::Restored { index, .. }, true) => kept = kept.max(index),
            (Body::Booted { last, .. }, true) => kept = kept.min(last),
            _ => {}
        }
    }

    let back = before.last()?.time;
    let (_, missed_since) = commits.iter().find(|(index, _)| *index > kept)?;
    if back.since(*missed_since) < Duration::from_millis(150).min(plan.cluster.raft.election_timeout.1) {
        return None;
    }

    let (last, _) = *commits.iter().max()?;
    let (mut caught_up, mut by_snapshot) = (None, false);
    for record in after.iter().filter(|record| record.node == node.into()) {
        let (Body::Applied { index, .. } | Body::Restored { index, at_start: false, .. }) = record.body
        else {
            continue;
        };
        by_snapshot |= matches!(record.body, Body::Restored { .. });
        if index >= last {
            caught_up = Some(record.time);
            break;
        }
    }
    Some((back, node, caught_up, last.0 - kept.0, by_snapshot))
}
