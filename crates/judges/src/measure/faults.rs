//! The plan's faults as they happened.

use super::fault_sources;
use super::orders::Orders;
use crate::words::fault_parameters::strength;
use crate::words::format::rounded;
use crate::words::links::{Links, words};
use serde::Serialize;
use squall_core::collections::IdMap;
use squall_core::ids::{Address, NodeId, NodeSet, RecordId, Term};
use squall_core::plan::{Action, Fault, Hits, Plan, Start, StormId, Target};
use squall_core::replica::{Change, ChangeStep, Role, TransferStep};
use squall_core::time::Time;
use squall_core::trace::{ActionKind, Body, FaultSource, Record};
use std::collections::BTreeSet;

/// One fault, as it happened. Links that flap are a fault each time they are cut.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct FaultSpan {
    /// Its id in the scenario, or else its place there.
    pub name: String,
    /// Where it stands in the plan.
    #[serde(skip)]
    pub source: FaultSource,
    /// For flapping links, the index of their first cut among all faults.
    #[serde(skip)]
    pub flapping: Option<usize>,
    /// Its action.
    pub action: ActionKind,
    /// Its strength in a few words: a factor, a rate, an offset; none for a fault that is only on or off.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub strength: Option<String>,
    /// The nodes that it hit; none if it hit links.
    pub nodes: NodeSet,
    /// How many directed links it hit.
    pub links: u64,
    /// These links in words, such as the groups of a partition; empty if it hit nodes.
    pub between: String,
    /// Each of these links, sender first.
    #[serde(skip)]
    pub directed: BTreeSet<(NodeId, NodeId)>,
    /// The result of its request to the leader, with the time; none if there was no request or no result.
    pub outcome: Option<String>,
    /// When it began; none if what it waited for never came, or it had no target.
    pub from_ns: Option<u64>,
    /// When it ended, or was given up; none if it lasted to the end of the run.
    pub to_ns: Option<u64>,
}

impl FaultSpan {
    /// Whether it is over as soon as it has begun, whatever comes of it.
    pub const fn is_done_at_once(&self) -> bool {
        self.action.is_done_at_once()
    }
}

/// What a fault waited for in vain. `came` is whether its `when` came.
fn why_skipped(fault: &Fault, came: bool, plan: &Plan) -> &'static str {
    let asks = fault.action.changes_members() || matches!(fault.action, Action::Transfer(_));
    let hits = fault.action.hits();
    let exists =
        matches!(hits, Hits::Nodes(Target::Node(_) | Target::Nodes(_) | Target::All | Target::EventNode));
    let may_wait = |it: &Action| {
        matches!(it, Action::Hang(_)) || plan.cluster.rpc.forward && matches!(it, Action::OperatorAt(_))
    };
    let has_autopilot = plan.cluster.system.is_some_and(|system| system.operations().has_autopilot);
    let waits_for_autopilot = has_autopilot && matches!(fault.action, Action::Promote(_));
    match (fault.start, asks, exists) {
        (start, ..) if waits_for_autopilot && (came || matches!(start, Start::At(_))) => {
            "Autopilot did not find the learner healthy for 10s, or there was no leader"
        }
        (Start::At(_), true, true) if plan.actions().any(may_wait) => "the request reached no working leader",
        (Start::At(_), true, true) => "there was no leader to ask; `OperatorAt` asks another node",
        (Start::At(_), ..) if matches!(hits, Hits::Nodes(Target::Leader)) => "there was no leader",
        (Start::At(_), true, false) => "there was no leader to ask, or no such target",
        (Start::At(_), false, _) => "there was no such target",
        (Start::When { .. }, ..) if !came => "`when` never came",
        (Start::When { .. }, true, true) => "`when` came, but there was no leader to ask in time",
        (Start::When { .. }, true, false) => "`when` came, but no leader to ask or no such target in time",
        (Start::When { .. }, false, true) => "`when` came too late",
        (Start::When { .. }, false, false) => "`when` came, but there was no such target in time",
    }
}

/// The kind and the targets of a fault that asks for this change.
fn fault_of(change: Change) -> (ActionKind, NodeSet) {
    let nodes = match change {
        Change::AddLearner(node)
        | Change::Promote(node)
        | Change::Remove(node)
        | Change::Replace { old: node, .. }
        | Change::AddVoter(node)
        | Change::Demote(node) => NodeSet::from_iter([node]),
        Change::SetVoters(voters) => voters.into(),
    };
    (change.action(), nodes)
}

/// A step of a membership change, worded as a fault's outcome.
fn outcome(step: ChangeStep) -> String {
    match step {
        ChangeStep::Begun => "begun".to_string(),
        ChangeStep::CaughtUp { .. } => "caught up".to_string(),
        ChangeStep::Done => "done".to_string(),
        ChangeStep::Aborted(why) => format!("given up: {why}"),
        ChangeStep::Refused(why) => format!("refused: {why}"),
    }
}

/// A leadership transfer that a leader has begun.
#[derive(Clone, Copy, Debug)]
struct Handover {
    /// The place of the fault that asked for it, if one did.
    fault: Option<usize>,
    to: NodeId,
    /// Whether the successor was asked to campaign.
    asked: bool,
}

/// Records faults as they begin and end.
#[derive(Clone, Debug, Default)]
pub struct Faults {
    voters: u32,
    /// The ids of the plan's scripted faults.
    ids: Vec<Option<String>>,
    storm_ids: Vec<Option<StormId>>,
    /// The strengths of the faults and storms that are not only on or off.
    strengths: IdMap<FaultSource, String>,
    all: Vec<FaultSpan>,
    /// The index in `all` of each fault that began, in that order.
    begun: Vec<usize>,
    /// The places of the skipped faults of the script, and whether their `when` had come.
    skipped: Vec<(u32, bool)>,
    /// The record of the one that began last: its links name it as their cause.
    latest: Option<RecordId>,
    /// The links that this fault has hit.
    links: Links,
    /// The plan's faults and storms whose links flap.
    flap: Vec<FaultSource>,
    /// For each active flapping fault, the index of its first cut.
    flapping: IdMap<FaultSource, usize>,
    /// For each node, the place of the fault whose membership change it began last.
    changes: IdMap<Address, Option<usize>>,
    /// The leadership transfer under way.
    handover: Option<Handover>,
    /// The highest term that has had a leader.
    led: Term,
    pub orders: Orders,
}

impl Faults {
    pub(crate) fn new(plan: &Plan) -> Self {
        let strengths = fault_sources::actions(plan).filter_map(|(source, it)| Some((source, strength(it)?)));
        Self {
            voters: plan.cluster.nodes(),
            ids: plan.faults.iter().map(|fault| fault.id.clone()).collect(),
            storm_ids: plan.storms.iter().map(|storm| storm.id).collect(),
            strengths: strengths.collect(),
            flap: fault_sources::matching(plan, |action| matches!(action, Action::Flap { .. })),
            ..Self::default()
        }
    }

    /// The names of the scripted faults that never began, each with the reason.
    pub(crate) fn skipped(&self, plan: &Plan) -> Vec<(String, &'static str)> {
        let named = |&(place, came): &(u32, bool)| {
            let source = FaultSource::Fault(place);
            let why = plan.faults.get(place as usize).map(|fault| why_skipped(fault, came, plan));
            (self.name(source), why.unwrap_or(source.why_skipped()))
        };
        self.skipped.iter().map(named).collect()
    }

    /// Handles records of faults, of links, and of the outcomes of faults.
    pub(crate) fn take(&mut self, record: &Record) {
        let now = record.time.nanos();
        match record.body {
            Body::FaultStarted { fault: _, source, action, nodes } => {
                self.finish_links();
                self.latest = Some(record.id);
                self.begun.push(self.all.len());
                let mut span = FaultSpan { nodes, from_ns: Some(now), ..self.span(source, action) };
                if self.flap.contains(&source) {
                    span.flapping = Some(*self.flapping.entry(source).or_insert(self.all.len()));
                }
                self.all.push(span);
            }
            Body::FaultEnded { fault, source, last, .. } => {
                if last {
                    self.flapping.remove(&source);
                }
                if let Some(place) = self.begun.get(fault as usize) {
                    self.all[*place].to_ns = Some(now);
                }
            }
            Body::FaultSkipped { source, action } => {
                self.finish_links();
                self.all.push(FaultSpan { to_ns: Some(now), ..self.span(source, action) });
                if let FaultSource::Fault(place) = source {
                    self.skipped.push((place, record.cause.is_some()));
                }
            }
            Body::Change { change, step } => {
                let (action, nodes) = fault_of(change);
                let latest = self.latest_request(action, nodes);
                if let Some(node) = record.node.as_node() {
                    self.orders.change((record.time, node), change, step, latest);
                }
                if step == ChangeStep::Begun {
                    self.changes.insert(record.node, latest);
                }
                // The same change may be asked for again, and refused, while it is under way.
                let begun =
                    self.changes.get(&record.node).filter(|_| !matches!(step, ChangeStep::Refused(_)));
                let fault = begun.copied().unwrap_or(latest);
                self.set_outcome(fault, &outcome(step), record.time);
            }
            Body::Transfer { to, step } => self.transfer(record, to, step),
            Body::RoleChanged { role: Role::Leader, term, .. } if term > self.led => {
                self.led = term;
                record.node.as_node().into_iter().for_each(|node| self.elected(node, record.time));
            }
            Body::Cut { to } | Body::Clogged { to } | Body::HitAlready { to } | Body::Afflicted { to }
                if record.cause == self.latest =>
            {
                self.links.extend(record.node.as_node().zip(to.as_node()));
            }
            _ => {}
        }
    }

    /// Handles a step of a leadership transfer. The transfer is done only once the successor leads.
    #[cold]
    fn transfer(&mut self, record: &Record, to: NodeId, step: TransferStep) {
        let (leader, now) = (record.node, record.time);

        // A real system takes a `StepDown` for a transfer.
        let cause = self.begun.last().copied().filter(|_| record.cause == self.latest);
        let resignation = cause.filter(|place| self.all[*place].action == ActionKind::StepDown);

        // A request has one outcome. A later handover to the same node has another cause, such as a stop.
        let request = self.latest_request(ActionKind::Transfer, NodeSet::from_iter([to]));
        let latest = resignation.or(request.filter(|place| self.all[*place].outcome.is_none()));
        if let Some(leader) = leader.as_node() {
            self.orders.handover((now, leader), to, step, latest);
        }
        let begun = self.handover.filter(|handover| handover.to == to);
        match step {
            TransferStep::Begun => {
                self.handover = Some(Handover { fault: latest, to, asked: false });
                self.set_outcome(latest, "begun", now);
            }
            TransferStep::Asked => {
                let fault = begun.map_or(latest, |handover| handover.fault);
                self.handover = Some(Handover { fault, to, asked: true });
                self.set_outcome(fault, "asked to campaign", now);
            }
            // A leader that can't hear its successor gives up a transfer that is done.
            TransferStep::Aborted => {
                if let Some(Handover { fault, .. }) = begun {
                    self.handover = None;
                    self.set_outcome(fault, "given up", now);
                }
            }
            TransferStep::Refused(why) => self.set_outcome(latest, &format!("refused: {why}"), now),
        }
    }

    /// A node leads a later term than all before it: if that is the successor, the leader has handed over.
    #[cold]
    fn elected(&mut self, node: NodeId, now: Time) {
        self.orders.elected(now, node);
        let Some(Handover { fault, to, asked }) = self.handover.take() else { return };
        if asked && node == to {
            self.set_outcome(fault, "handed over", now);
        } else {
            self.set_outcome(fault, &format!("overtaken: {node} was elected"), now);
        }
    }

    /// The place of the last fault that asked a leader for this.
    fn latest_request(&self, action: ActionKind, nodes: NodeSet) -> Option<usize> {
        self.all.iter().rposition(|span| span.action == action && span.nodes == nodes)
    }

    /// Records the outcome of a fault's request to the leader.
    #[cold]
    fn set_outcome(&mut self, fault: Option<usize>, outcome: &str, now: Time) {
        if let Some(place) = fault {
            self.all[place].outcome = Some(format!("{outcome} at {}", rounded(now)));
        }
    }

    /// A fault that has neither begun nor hit anything.
    fn span(&self, source: FaultSource, action: ActionKind) -> FaultSpan {
        FaultSpan {
            name: self.name(source),
            source,
            flapping: None,
            action,
            strength: self.strengths.get(&source).cloned(),
            nodes: NodeSet::EMPTY,
            links: 0,
            between: String::new(),
            directed: BTreeSet::new(),
            outcome: None,
            from_ns: None,
            to_ns: None,
        }
    }

    /// The id of a fault, or else its place in the scenario.
    pub fn name(&self, source: FaultSource) -> String {
        let id = match source {
            FaultSource::Fault(place) => self.ids.get(place as usize).cloned().flatten(),
            FaultSource::Storm(place) => {
                self.storm_ids.get(place as usize).copied().flatten().map(|id| id.as_str().into())
            }
        };
        id.unwrap_or_else(|| source.to_string())
    }

    /// Stores the collected links in the fault that began last.
    fn finish_links(&mut self) {
        let links = std::mem::take(&mut self.links);
        if let (Some(span), false) = (self.begun.last().map(|last| &mut self.all[*last]), links.is_empty()) {
            (span.links, span.between) = (links.len() as u64, words(&links, self.voters));
            span.directed = links;
        }
    }

    /// All faults, in the order in which they began or were skipped.
    pub(crate) fn all(&self) -> Vec<FaultSpan> {
        let mut told = self.clone();
        told.finish_links();
        told.all
    }
}
