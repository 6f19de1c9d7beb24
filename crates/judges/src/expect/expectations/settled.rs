//! Whether the core for which a run settles does all that a cluster without faults does.
//!
//! The steps, each within the bound:
//! - There is a leader.
//! - Every node of the core has applied all entries known to be committed when the run settled.
//! - Every node of the core has applied a new command. This is timed from the first command that reaches the
//!   core after clients resume and there is a leader.
//! - From then on no node of the core changes its term.
//! - At the end nothing is overdue by more than the bound: committed entries are applied on the whole core,
//!   the leader's accepted entries are committed, and no message has waited longer in an inbox of the core.
//! - No outage of the clients lasts longer. If the run settles for all nodes, that holds for each single
//!   client, and most later operations succeed.
//!
//! If a run settles for all nodes, the core is the voters and learners that stay members from then to the
//! end.
//!
//! A node with a lost or unreadable disk has lost its vote and is left out. If the others are no quorum, the
//! expectation is waived.

use super::event_stream::{Happening, What};
use super::returns::{describe, overlong_outage};
use super::{Judged, Miss, Run};
use crate::expect::waivers::not_held_up_to;
use crate::measure::elections::Reign;
use crate::measure::service::Window;
use crate::words::format::{count, counted, rounded, rounded_alike};
use squall_core::collections::SortedMap;
use squall_core::ids::{Index, NodeId, NodeSet, Term};
use squall_core::plan::{Plan, Settle};
use squall_core::time::{Duration, Time};
use squall_core::trace::{Body, Record, StopReason};
use squall_core::view::View;
use std::collections::{BTreeMap, VecDeque};

/// A step that can fail.
///
/// Its label is a key: the signatures of findings store it.
#[derive(Clone, Copy, Debug)]
pub(super) enum RecoveryStage {
    Leads,
    Agrees,
    Commits,
    Serves,
    Rests,
    Drains,
    Answers,
}

impl RecoveryStage {
    pub(super) const fn label(self) -> &'static str {
        match self {
            Self::Leads => "no leader",
            Self::Agrees => "no agreement",
            Self::Commits => "no new command",
            Self::Serves => "no new command on the whole core",
            Self::Rests => "unstable terms",
            Self::Drains => "queues",
            Self::Answers => "no service",
        }
    }
}

/// Tracks the nodes of the core.
#[derive(Clone, Debug)]
pub(super) struct Settled {
    within: Duration,
    settle: Option<Settle>,
    /// The core. If the run settles for all nodes, no record names it, and it is the members at that time.
    core: NodeSet,
    for_all: bool,
    /// The nodes with lasting faults.
    beset: NodeSet,
    nodes: SortedMap<NodeId, NodeRecovery>,
    /// The history of the highest commit index of any node, as far back as the bound.
    commits: VecDeque<(Time, Index)>,
    /// The commit index when the run settled, once it has.
    before: Option<Index>,
    /// Uncommitted requests, and when they were accepted.
    open: BTreeMap<(Index, Term), Time>,
    /// When the first command reached each node after clients resumed, while there was a leader.
    asked: SortedMap<NodeId, Time>,
    /// The first committed command that was accepted after clients resumed.
    new: Option<(Index, Time)>,
}

#[derive(Clone, Copy, Debug, Default)]
struct NodeRecovery {
    /// Whether its disk is blank or beyond recovery.
    lost: bool,
    /// When it had applied all entries committed before the run settled.
    agreed: Option<Time>,
    /// When it had applied the new command.
    served: Option<Time>,
    /// Its first change of term that came too late: time, old term and new term.
    turned: Option<(Time, Term, Term)>,
    /// When it took a message that had waited too long, and for how long.
    waited: Option<(Time, Duration)>,
}

impl Settled {
    pub(super) fn new(within: Duration, plan: &Plan) -> Self {
        Self {
            within,
            settle: plan.settle,
            core: NodeSet::EMPTY,
            for_all: false,
            beset: NodeSet::EMPTY,
            nodes: (1..=plan.cluster.nodes()).map(|node| (NodeId(node), NodeRecovery::default())).collect(),
            commits: VecDeque::new(),
            before: None,
            open: BTreeMap::new(),
            asked: SortedMap::new(),
            new: None,
        }
    }

    /// Whether records of this kind are of interest.
    #[inline(always)]
    pub(super) const fn concerns(body: &Body) -> bool {
        matches!(
            body,
            Body::Applied { .. }
                | Body::Committed { .. }
                | Body::Restored { .. }
                | Body::Booted { .. }
                | Body::Stopped { .. }
                | Body::Accepted { .. }
                | Body::RoleChanged { .. }
                | Body::SettledFor { .. }
                | Body::Beset { .. }
                | Body::Membership { .. }
                | Body::Waited { .. }
        )
    }

    pub(super) fn take(&mut self, view: &View, record: &Record) {
        let Some(settle) = self.settle else { return };
        if record.time > settle.from && self.before.is_none() {
            self.freeze(view, settle.from);
        }
        match record.body {
            Body::SettledFor { nodes } => self.core = nodes,
            Body::Beset { nodes } => self.beset = nodes,
            Body::Accepted { index, term, .. } => {
                self.open.insert((index, term), record.time);
            }
            Body::Committed { index, term, .. } if index > view.committed => {
                self.commits(index, term, record.time, settle);
            }
            _ => self.take_of_node(view, record, settle),
        }
    }

    /// Notes a command that reached a node while there was a leader.
    pub(super) fn reached(&mut self, happening: &Happening) {
        if happening.what == What::Reached
            && self.settle.is_some_and(|settle| happening.time >= settle.loaded())
            && let Some(node) = happening.node.as_node()
        {
            self.asked.get_or_insert(node, happening.time);
        }
    }

    /// When the first command reached the core after clients resumed, while there was a leader.
    fn first_asked(&self) -> Option<Time> {
        self.asked.iter().filter(|(node, _)| self.core.contains(*node)).map(|(_, at)| *at).min()
    }

    /// Saves the current state as that of the time when the run settled.
    fn freeze(&mut self, view: &View, at: Time) {
        self.for_all = self.core.is_empty();
        if self.for_all {
            self.core = staying_members(view);
        }
        self.before = Some(view.committed);
        for (standing, node) in self.nodes.values_mut().zip(&view.nodes) {
            standing.agreed = (node.applied >= view.committed).then_some(at);
        }
    }

    /// An entry is committed for the first time.
    fn commits(&mut self, index: Index, term: Term, at: Time, settle: Settle) {
        self.commits.push_back((at, index));
        let is_past = |(next, _): &(Time, Index)| at.since(*next) >= self.within;
        while self.commits.get(1).is_some_and(is_past) {
            self.commits.pop_front();
        }
        let accepted = self.open.remove(&(index, term));
        if self.new.is_none() && accepted.is_some_and(|accepted| accepted >= settle.loaded()) {
            self.new = Some((index, at));
        }
        while self.open.first_key_value().is_some_and(|((first, _), _)| *first <= index) {
            self.open.pop_first();
        }
    }

    fn take_of_node(&mut self, view: &View, record: &Record, settle: Settle) {
        let Some(id) = record.node.as_node() else { return };
        let is_late = record.time > settle.loaded() + self.within;
        let Some(node) = self.nodes.get_mut(&id) else { return };
        match record.body {
            Body::Booted { blank, .. } => node.lost = blank,
            Body::Stopped { reason: StopReason::Unrecoverable | StopReason::Panicked } => node.lost = true,
            Body::Applied { index, .. } | Body::Restored { index, .. } => {
                // A node that was added again takes part again.
                node.lost = false;
                if self.before.is_some_and(|before| index >= before) {
                    node.agreed.get_or_insert(record.time);
                }
                if self.new.is_some_and(|(new, _)| index >= new) {
                    node.served.get_or_insert(record.time);
                }
            }
            Body::RoleChanged { term, .. } => {
                let before = view.nodes[id.slot()].term();
                if is_late && term != before {
                    node.turned.get_or_insert((record.time, before, term));
                }
            }
            Body::Waited { waited, .. } if is_late && waited > self.within => {
                node.waited.get_or_insert((record.time, waited));
            }
            _ => {}
        }
    }

    pub(super) fn judge(&self, run: &Run<'_>) -> Judged {
        let Some(settle) = self.settle.filter(|settle| settle.loaded() + self.within <= run.end) else {
            return Err(Miss::Vacuous("the run ended before it could show this".into()));
        };
        let mut settled = self.clone();
        if settled.before.is_none() {
            settled.freeze(run.view, settle.from);
        }
        if settled.for_all {
            settled.core = settled.core.intersection(staying_members(run.view));
        }
        let Err((step, evidence)) = settled.steps(settle, run) else {
            return match settled.first_asked() {
                Some(asked) if asked + self.within <= run.end => Ok(settled.shown(run.view)),
                Some(asked) => Err(Miss::Vacuous(format!(
                    "the first command since clients go on reached the core at {}",
                    rounded(asked)
                ))),
                None => {
                    let since = settle.loaded();
                    Err(Miss::Vacuous(format!("no command reached the core and its leader from {since} on")))
                }
            };
        };
        let (failed, lost) = (format!("{}: {evidence}", step.label()), settled.lost(run.view));
        let voters = run.view.latest_members.voters;
        let left = voters.iter().filter(|voter| !lost.contains(*voter)).count();
        if left <= voters.len() as usize / 2 {
            let why = format!("{lost} lost what was on disk, and without them there is no quorum");
            return Err(Miss::Waived(format!("{why}; but {failed}")));
        }
        match not_held_up_to((settled.core, self.beset), since(run.reigns, settle.from)) {
            Some(why) => Err(Miss::Waived(format!("{why}; but {failed}"))),
            None => Err(Miss::FailedAt(step, failed)),
        }
    }

    /// Takes the steps until one fails.
    fn steps(&self, settle: Settle, run: &Run<'_>) -> Result<(), (RecoveryStage, String)> {
        self.leads(settle, run)?;
        self.agrees(run.view, settle)?;
        if let Some(asked) = self.first_asked().filter(|asked| *asked + self.within <= run.end) {
            self.serves(run.view, asked, settle)?;
        }
        self.rests(settle)?;
        self.drains(run)?;
        self.answers(settle, run).map_err(|why| (RecoveryStage::Answers, why))
    }

    fn leads(&self, settle: Settle, run: &Run<'_>) -> Result<(), (RecoveryStage, String)> {
        let (from, to) = (settle.from, settle.from + self.within);
        let mut led = since(run.reigns, from).iter().filter(|reign| reign.from <= to);
        let why = || (RecoveryStage::Leads, format!("nobody led from {from} to {to}"));
        led.any(|reign| reign.leader.is_some()).then_some(()).ok_or_else(why)
    }

    fn agrees(&self, view: &View, settle: Settle) -> Result<(), (RecoveryStage, String)> {
        let to = settle.from + self.within;
        match self.core().find(|(_, node)| node.agreed.is_none_or(|at| at > to)) {
            Some((id, _)) => Err((
                RecoveryStage::Agrees,
                format!(
                    "by {to} {id} had not applied entry {}, which was committed before {}; \
                     at the end it has {}",
                    self.before.unwrap_or_default(),
                    settle.from,
                    view.applied(id)
                ),
            )),
            None => Ok(()),
        }
    }

    fn serves(&self, view: &View, asked: Time, settle: Settle) -> Result<(), (RecoveryStage, String)> {
        let (from, to) = (settle.loaded(), asked + self.within);
        let Some((index, _)) = self.new.filter(|(_, at)| *at <= to) else {
            return Err((
                RecoveryStage::Commits,
                format!(
                    "one reached the core at {}, and none that was accepted from {from} on was committed by {}",
                    rounded(asked),
                    rounded(to)
                ),
            ));
        };
        match self.core().find(|(_, node)| node.served.is_none_or(|at| at > to)) {
            Some((id, _)) => Err((
                RecoveryStage::Serves,
                format!(
                    "by {} {id} had not applied entry {index}; at the end it has {}",
                    rounded(to),
                    view.applied(id)
                ),
            )),
            None => Ok(()),
        }
    }

    fn rests(&self, settle: Settle) -> Result<(), (RecoveryStage, String)> {
        let turned =
            self.core().filter_map(|(id, node)| node.turned.map(|(at, from, to)| (at, id, from, to)));
        let Some((at, id, from, to)) = turned.min() else { return Ok(()) };
        let calm = settle.loaded() + self.within;
        Err((
            RecoveryStage::Rests,
            format!("{id} went from term {from} to {to} at {}, after {calm}", rounded(at)),
        ))
    }

    fn drains(&self, run: &Run<'_>) -> Result<(), (RecoveryStage, String)> {
        let waited = self.core().filter_map(|(id, node)| node.waited.map(|(at, waited)| (at, id, waited)));
        if let Some((at, id, waited)) = waited.min() {
            let (at, waited) = (rounded(at), rounded_alike(waited, |waited| waited <= self.within));
            return Err((
                RecoveryStage::Drains,
                format!("at {at} a message had waited in the inbox of {id} for {waited}"),
            ));
        }
        let lately = Time::from_nanos(run.end.nanos().saturating_sub(self.within.nanos()));
        let due = self.commits.iter().take_while(|(at, _)| *at <= lately).last();
        let due = due.map_or(Index::ZERO, |(_, index)| *index);
        if let Some((id, _)) = self.core().find(|(id, _)| run.view.applied(*id) < due) {
            return Err((
                RecoveryStage::Drains,
                format!(
                    "entry {due} was committed by {lately}, and at the end {id} has applied {}",
                    run.view.applied(id)
                ),
            ));
        }
        let leader = run.reigns.last().and_then(|reign| reign.leader);
        let is_left = |((_, term), at): &(&(Index, Term), &Time)| {
            leader.is_some_and(|(_, led)| led == *term) && **at <= lately
        };
        match self.open.iter().find(is_left) {
            Some(((index, _), at)) => Err((
                RecoveryStage::Drains,
                format!("entry {index}, accepted at {}, is not committed at the end", rounded(*at)),
            )),
            None => Ok(()),
        }
    }

    fn answers(&self, settle: Settle, run: &Run<'_>) -> Result<(), String> {
        // While nodes outside the core stay faulty, clients may lose any time and any operation with those.
        let start = if self.for_all { Some(settle.loaded()) } else { self.first_asked() };
        let Some(start) = start else { return Ok(()) };

        let operations = run.operations();
        if let Some((who, outage)) = overlong_outage(&operations, start, self.within, self.for_all) {
            return Err(describe(&who, &outage));
        }

        let due = start + self.within;
        let tally = operations.tally(Window::since(due));
        if self.for_all && 2 * tally.done < tally.counted() {
            let (all, due) = (counted(tally.counted(), "operation"), rounded(due));
            return Err(format!("only {} of {all} that began from {due} on succeeded", count(tally.done)));
        }
        Ok(())
    }

    /// The nodes of the core that are not lost.
    fn core(&self) -> impl Iterator<Item = (NodeId, &NodeRecovery)> {
        let core = self.nodes.iter().filter(|(id, node)| self.core.contains(*id) && !node.lost);
        core.map(|(id, node)| (*id, node))
    }

    /// The lost nodes among the voters and the core.
    fn lost(&self, view: &View) -> NodeSet {
        let voters = view.latest_members.voters;
        let counts = |id: NodeId| self.core.contains(id) || voters.contains(id);
        self.nodes.iter().filter(|(id, node)| node.lost && counts(*id)).map(|(id, _)| *id).collect()
    }

    fn shown(&self, view: &View) -> String {
        let agreed = self.core().filter_map(|(_, node)| node.agreed).max().unwrap_or_default();
        let served = self.core().filter_map(|(_, node)| node.served).max().unwrap_or_default();
        let [agreed, served] = [agreed, served].map(rounded);
        let new = self.new.map_or(Index::ZERO, |(index, _)| index);
        let term = self.core().map(|(id, _)| view.nodes[id.slot()].term()).max().unwrap_or_default();
        let core: NodeSet = self.core().map(|(id, _)| id).collect();
        let lost = self.lost(view);
        let apart = if lost.is_empty() { String::new() } else { format!("; {lost} lost what was on disk") };
        format!(
            "{core} agreed by {agreed} and had applied entry {new} by {served}, in term {term} at the end{apart}"
        )
    }
}

/// The voters and learners of the latest leader, without the outgoing voters.
fn staying_members(view: &View) -> NodeSet {
    view.latest_members.voters.union(view.latest_members.learners)
}

/// The reign in force at `from`, and all later ones.
fn since(reigns: &[Reign], from: Time) -> &[Reign] {
    let begun = reigns.partition_point(|reign| reign.from <= from);
    &reigns[begun.saturating_sub(1)..]
}
