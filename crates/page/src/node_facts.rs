//! What the view knows of a node after a change of its process, a snapshot or a change of members.
//!
//! The page follows plain appends and truncations by itself. But the record of a start does not say which
//! writes the crash has undone, nor which members are left; that of a snapshot does not say what is left of
//! the log.

use super::excerpt::Extent;
use serde::Serialize;
use squall_core::ids::{Index, NodeId, Term};
use squall_core::plan::Plan;
use squall_core::trace::{Body, Observer, Record};
use squall_core::view::{Process, View};
use std::collections::BTreeMap;

/// Fields of a server in `code/state.js`.
#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Facts<'a> {
    #[serde(flatten)]
    log: Option<&'a Log>,
    /// `up`, `paused` or `down`.
    state: &'static str,
    voters: u32,
    is_voter: bool,
}

#[derive(Debug, Serialize)]
struct Log {
    stretches: Vec<(Index, Term)>,
    base: Index,
    last: Index,
}

/// Observes all records of a run.
#[derive(Debug, Default)]
pub(super) struct NodeFacts {
    view: View,
    /// The records that need facts. A start or a snapshot has the log after it.
    records: Vec<(NodeId, Record, Option<Log>)>,
}

impl NodeFacts {
    pub(super) fn observe(&mut self, record: &Record) {
        let Some(node) = record.node.as_node() else { return };
        if let Body::Preloaded { .. } | Body::Booted { .. } = record.body {
            self.view.extend_to(node);
        }
        self.view.observe(record);

        match record.body {
            Body::Booted { .. } | Body::Restored { .. } => {
                self.records.push((node, *record, self.log_after(node, record.body)));
            }
            Body::Membership { .. } | Body::Crashed | Body::Stopped { .. } | Body::Paused | Body::Resumed => {
                self.records.push((node, *record, None));
            }
            _ => {}
        }
    }

    fn log_after(&self, node: NodeId, body: Body) -> Option<Log> {
        // Some software restores a snapshot before it writes it.
        let mut stored = self.view.node(node)?.memory.clone();
        if let Body::Restored { index, term, .. } = body {
            stored.take_snapshot(index, term);
        }
        let log = stored.log;
        Some(Log { stretches: log.starts().to_vec(), base: log.base(), last: log.last() })
    }

    /// The facts by the numbers that their records have in the page. Members are worked out only now, since
    /// a recorder does not know the plan with the initial ones.
    pub(super) fn within(&self, plan: &Plan, extent: &Extent) -> BTreeMap<u64, Facts<'_>> {
        let mut processes = BTreeMap::new();
        let mut facts = BTreeMap::new();
        for (node, record, log) in &self.records {
            let process = processes.entry(node).or_insert_with(|| Process::new(plan.initial_members(*node)));
            process.follow(record.body);

            if let Some(number) = extent.number(record.id) {
                let voters = process.members.voters;
                let state = match (process.is_up, process.is_paused) {
                    (false, _) => "down",
                    (true, true) => "paused",
                    (true, false) => "up",
                };
                let known = Facts {
                    log: log.as_ref(),
                    state,
                    voters: voters.len(),
                    is_voter: voters.contains(*node),
                };
                facts.insert(number.0.get(), known);
            }
        }
        facts
    }
}
