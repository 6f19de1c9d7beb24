//! Counts the acknowledged writes that a run lost, whatever rules were broken or waived.
//!
//! A write is **acknowledged** once its client has the answer that the key was written. Reads, a
//! compare-and-set that found another value, and answers that never arrived don't count.
//!
//! It is **lost** if the last leader lacks it at the end of the run: in its log and snapshot, or because its
//! state machine dropped it. The last leader is the one that a quorum follows at the end, or else the last
//! one that committed. In that second case a write is also lost if no node has it. A node that is down counts
//! with the log that it had, unless its disk was emptied, or had lied about flushes before it lost power.
//!
//! It is also lost if no state machine stored it as its client asked, or if a write that nobody asked for
//! replaced it. Corrupted and forged messages do that.
//!
//! The audit keeps every entry and every write. So it joins the judges only where a verdict may depend on it.
//! Otherwise it watches a second run, if the first one may have lost writes.

mod answers;
mod logs;
mod stores;

use crate::measure::leadership::{Change, Places};
use crate::words::format::{count, counted, moment};
use answers::{Answers, Write};
use logs::{Logs, Replica};
use serde::Serialize;
use squall_core::ids::{Address, Index, NodeId, NodeSet, OperationId, RecordId, Term};
use squall_core::plan::Plan;
use squall_core::property::Property;
use squall_core::replica::{Hidden, Software};
use squall_core::time::Time;
use squall_core::trace::{Body, Observer, Record, Stimulus};
use squall_core::view::View;
use std::fmt;
use stores::{Divergence, Stores};

/// The acknowledged writes that a run lost. It is displayed as a sentence without its full stop.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct LostWrites {
    /// Number of lost writes; at least 1.
    pub count: u64,
    /// Number of all acknowledged writes.
    pub acknowledged: u64,
    /// The first lost write.
    pub first_operation: OperationId,
    /// When its client got the acknowledgement.
    #[serde(rename = "first_ns")]
    pub first: Time,
    /// When the last lost write was acknowledged.
    #[serde(rename = "last_ns")]
    pub last: Time,
    /// The last leader, which lacks them; none if nobody leads at the end and no node has them.
    pub leader: Option<NodeId>,
}

impl LostWrites {
    /// How many were lost, such as "23 acknowledged writes were lost".
    pub fn headline(&self) -> String {
        format!(
            "{} {} lost",
            counted(self.count, "acknowledged write"),
            if self.count == 1 { "was" } else { "were" }
        )
    }

    /// When they were acknowledged and where they are missing, to follow the headline.
    pub fn details(&self) -> String {
        let (when, them) = match self.count {
            1 => (format!("It was acknowledged at {}", moment(self.first)), "it"),
            _ => (
                format!("They were acknowledged from {} to {}", moment(self.first), moment(self.last)),
                "them",
            ),
        };
        let missing = match self.leader {
            Some(leader) => format!("{leader}, the last leader, lacks {them}"),
            None => format!("no node has {them} at the end"),
        };
        format!(", of {} in the run. {when}; {missing}", count(self.acknowledged))
    }
}

impl fmt::Display for LostWrites {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}{}", self.headline(), self.details())
    }
}

/// Watches a run to find the acknowledged writes that it lost.
#[derive(Clone, Debug)]
pub struct WriteAudit {
    /// Number of records to look at.
    records: u64,
    seen: u64,
    /// The last of them, and its time.
    latest: Option<(RecordId, Time)>,
    /// The last one in which a node lost power or its disk, or believed a false message.
    damage: Option<(RecordId, Time)>,
    hidden: Hidden,
    stores: Stores,
    /// The nodes that have lost power, and not started since.
    crashed: NodeSet,
    places: Places,
    logs: Logs,
    answers: Answers,
    /// The last time that each node led.
    led: Vec<Option<Reign>>,
    /// The last leader that committed, and its state then.
    committer: Option<(NodeId, Reign, Replica)>,
}

/// One node's time as leader.
#[derive(Clone, Copy, Debug)]
struct Reign {
    term: Term,
    /// The number of the record in which it was elected.
    elected: u64,
}

impl WriteAudit {
    /// An audit of a run of this plan. It ends after this many records.
    pub fn new(plan: &Plan, records: u64) -> Self {
        let nodes = plan.cluster.nodes() as usize;
        Self {
            records,
            seen: 0,
            latest: None,
            damage: None,
            hidden: Hidden::default(),
            stores: Stores::default(),
            crashed: NodeSet::EMPTY,
            places: Places::new(plan),
            logs: Logs::new(nodes),
            answers: Answers::default(),
            led: vec![None; nodes],
            committer: None,
        }
    }

    /// The writes that are lost after the last record; none if all are there. `view` has the disks by then.
    pub fn lost(&self, view: &View) -> Option<LostWrites> {
        let serving = self.places.serving_leader();
        let last_leader = match (serving, &self.committer) {
            (Some(leader), _) => Some((leader, self.logs.replica(leader))),
            (None, committer) => committer.as_ref().map(|(leader, _, replica)| (*leader, replica.clone())),
        };

        let writes = &self.answers.writes;
        let by_leader = last_leader.as_ref().map(|(_, replica)| self.held_by(replica, None));
        let mut by_any = vec![serving.is_some(); writes.len()];
        for node in view.nodes.iter().filter(|_| serving.is_none()) {
            // Records show what a lying disk has lost only once its node starts again.
            let [claimed, durable] =
                [&node.disk.stored, node.disk.durable()].map(|on| on.log.last().max(on.snapshot));
            let last_kept = (self.crashed.contains(node.id) && durable < claimed).then_some(durable);
            let held = self.held_by(&self.logs.replica(node.id), last_kept);
            by_any.iter_mut().zip(held).for_each(|(any, holds)| *any |= holds);
        }

        let is_kept = |at: usize| by_any[at] && by_leader.as_ref().is_none_or(|held| held[at]);
        let lost: Vec<usize> = (0..writes.len()).filter(|at| !is_kept(*at)).collect();
        let (first, last) = (&writes[*lost.first()?], &writes[*lost.last()?]);
        Some(LostWrites {
            count: lost.len() as u64,
            acknowledged: writes.len() as u64,
            first_operation: first.operation,
            first: first.at,
            last: last.at,
            leader: last_leader.map(|(leader, _)| leader).filter(|_| lost.iter().any(|at| by_any[*at])),
        })
    }

    /// For each acknowledged write, whether this replica has it, in an entry up to the `last_kept`.
    fn held_by(&self, replica: &Replica, last_kept: Option<Index>) -> Vec<bool> {
        let history = (!self.hidden.hides(Property::AcknowledgedWrites)).then(|| self.logs.history(replica));
        let holds = |write: &Write| {
            // Without logs, or without an entry to look for, only the state machines can tell.
            let mut entries = self.answers.entries(write).peekable();
            let history = history.as_ref().filter(|_| entries.peek().is_some());
            let mut kept = entries.filter(|entry| last_kept.is_none_or(|last| entry.index <= last));
            let is_logged = history.is_none_or(|history| kept.any(|entry| history.has(write, entry)));
            is_logged && !self.stores.lack(write.request)
        };
        self.answers.writes.iter().map(holds).collect()
    }

    /// The first sign that replicas hold different data, if there was one.
    pub(super) fn divergence(&self) -> Option<Divergence> {
        self.stores.divergence.filter(|_| !self.hidden.hides(Property::CommittedChain))
    }

    /// The record to blame for lost writes, and its time. No record shows the loss itself, so it is the last
    /// one that destroyed data, or else the last of all.
    pub(super) fn last_damage(&self) -> Option<(RecordId, Time)> {
        self.damage.or(self.latest)
    }

    /// Notes the commit of an entry of this term. A deposed leader may still commit, but its successor has
    /// more.
    fn committed(&mut self, node: NodeId, term: Term) {
        // A leader that removes itself steps down before its last commit is recorded.
        let led = self.led[node.slot()].filter(|led| self.places.leads(node) || led.term == term);
        let Some(led) = led else { return };

        // Nodes that have forgotten their term elect a successor in a lower one.
        let succeeds =
            |latest: &Reign| led.term >= latest.term || led.elected > latest.elected && led.term == term;
        let is_latest = self.committer.as_ref().is_none_or(|(_, latest, _)| succeeds(latest));
        if is_latest || self.places.serving_leader() == Some(node) {
            self.committer = Some((node, led, self.logs.replica(node)));
        }
    }
}

impl Observer for WriteAudit {
    fn begins(&mut self, software: &dyn Software) {
        self.hidden = software.hidden();
    }

    #[inline(never)]
    fn stimulated(&mut self, _: Time, at: Address, stimulus: &Stimulus<'_>) {
        if let (&Stimulus::Applied { index, data, write }, Some(node), Some(seen)) =
            (stimulus, at.as_node(), self.latest)
        {
            self.stores.applied(seen, node, (index, data), write);
        }
    }

    #[inline(never)]
    fn observe(&mut self, record: &Record) {
        if self.is_done() {
            return;
        }
        self.seen += 1;
        self.latest = Some((record.id, record.time));
        if matches!(
            record.body,
            Body::Crashed | Body::Wiped | Body::DiskReplaced { .. } | Body::Believed { .. }
        ) {
            self.damage = self.latest;
        }

        self.stores.take(record);
        let change = self.places.take(record);
        self.logs.take(record, &self.places);
        self.answers.take(record);
        let Some(node) = record.node.as_node().filter(|node| node.slot() < self.led.len()) else { return };
        match (record.body, change) {
            (_, Some(Change::Elected(_, term))) => {
                self.led[node.slot()] = Some(Reign { term, elected: self.seen })
            }
            (Body::Crashed, _) => self.crashed.insert(node),
            (Body::Booted { .. }, _) => {
                self.led[node.slot()] = None;
                self.crashed.remove(node);
            }
            (Body::Committed { term, .. } | Body::Applied { term, .. }, _) => self.committed(node, term),
            _ => {}
        }
    }

    fn is_done(&self) -> bool {
        self.seen >= self.records
    }
}
