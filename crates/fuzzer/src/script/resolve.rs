//! Writes a random run down as a script.
//!
//! Records say when each fault began and ended and what it hit, even if targets and times were random.
//! Written as faults with fixed times, nodes and links they give the same run, to the last record. For that
//! the world starts a fault that waited for a target or a milestone one nanosecond later, and handles faults
//! of the same instant in a fixed order (`world/fault_schedule`).

use crate::script::faults::target_for;
use squall_core::collections::SharedSort;
use squall_core::ids::{NodeId, NodeSet, RecordId};
use squall_core::plan::{
    Action, Core, Edge, End, Event, Expectation, Fault, Hits, Moment, Plan, Settle, Shape, Span, Start,
    Target,
};
use squall_core::time::{Duration, Time};
use squall_core::trace::{Body, FaultSource, Observer, Record};
use squall_judges::kept_apart;
use std::collections::BTreeSet;

/// Observes the faults of a run: times and targets.
#[derive(Clone, Debug, Default)]
pub struct Resolver {
    faults: Vec<ObservedFault>,
    /// The beginning of the latest fault, which is the cause of what happens to its links.
    latest: Option<RecordId>,
    /// The core for which the run has settled, if any.
    core: Option<NodeSet>,
}

#[derive(Clone, Debug)]
struct ObservedFault {
    source: FaultSource,
    nodes: NodeSet,
    links: BTreeSet<(NodeId, NodeId)>,
    from: Time,
    to: Option<Time>,
}

impl Observer for Resolver {
    fn observe(&mut self, record: &Record) {
        match record.body {
            Body::FaultStarted { source, nodes, .. } => {
                self.latest = Some(record.id);
                self.faults.push(ObservedFault {
                    source,
                    nodes,
                    links: BTreeSet::new(),
                    from: record.time,
                    to: None,
                });
            }
            Body::FaultEnded { fault, .. } => {
                if let Some(observed) = self.faults.get_mut(fault as usize) {
                    observed.to = Some(record.time);
                }
            }
            Body::SettledFor { nodes } => self.core = Some(nodes),
            Body::Cut { to } | Body::Clogged { to } | Body::HitAlready { to } | Body::Afflicted { to }
                if record.cause == self.latest =>
            {
                if let Some(latest) = self.faults.last_mut() {
                    latest.links.extend(record.node.as_node().zip(to.as_node()));
                }
            }
            _ => {}
        }
    }
}

impl Resolver {
    /// The observed run of this plan and seed as a script: every fault has a fixed time and fixed targets, in
    /// order of beginning, and sites are spelt out. The script gives the same digest. Expectations about a
    /// fault refer to its times instead. Those about a fault that never began, or about skipped faults, are
    /// left out.
    pub fn script(&self, plan: &Plan, seed: u64) -> Plan {
        let faults = self.faults.iter().map(|observed| self.fault(observed, plan)).collect();
        let settle = plan.settle.map(|settle| {
            let core = self.core.map_or(settle.core, Core::Nodes);
            Settle { core, ..settle }
        });
        let expectations =
            plan.expectations.iter().filter_map(|expectation| self.with_times(*expectation, plan));

        // The storms go, since each of their faults is in the script.

        Plan {
            seed,
            passes_untested: false,
            faults,
            storms: Vec::new(),
            names: Vec::new(),
            settle,
            expectations: expectations.collect(),
            ..plan.without_sites()
        }
    }

    /// The faults that the plan's storms began up to this time, with fixed times and targets.
    pub(crate) fn storm_faults(&self, plan: &Plan, until: Time) -> Vec<Fault> {
        let begun = self.faults.iter().take_while(|observed| observed.from <= until);
        let of_storms = begun.filter(|observed| matches!(observed.source, FaultSource::Storm(_)));
        of_storms.map(|observed| self.fault(observed, plan)).collect()
    }

    /// An observed fault with fixed times and targets: "crash the leader after the second election" becomes
    /// "crash n3 from 1.2 s until 1.9 s".
    fn fault(&self, observed: &ObservedFault, plan: &Plan) -> Fault {
        let planned = match observed.source {
            FaultSource::Fault(place) => &plan.faults[place as usize].action,
            FaultSource::Storm(place) => &plan.storms[place as usize].action,
        };
        let mut action = match planned {
            // Each cut of flapping links is a fault of its own.
            Action::Flap { shape, .. } => Action::Partition(shape.clone()),
            other => other.clone(),
        };
        match action.hits_mut() {
            Hits::Links(links) => *links = shape(&observed.links, plan.cluster.nodes()),
            Hits::Nodes(target) => *target = target_for(observed.nodes),
        }

        // A name belongs to one fault, so a fault that began several times loses it.
        let is_only_one = self.faults_of(observed.source).count() == 1;
        let id = match observed.source {
            FaultSource::Fault(place) if is_only_one => plan.faults[place as usize].id.clone(),
            FaultSource::Fault(_) | FaultSource::Storm(_) => None,
        };

        // If settling heals only a quorum, the core, a fault goes on at the other nodes. A fixed end would
        // heal those too, so the fault gets none.
        let is_ended_for_core =
            |to| plan.settle.is_some_and(|settle| settle.core != Core::All && settle.from <= to);
        let end = match observed.to {
            Some(to) if !is_ended_for_core(to) => End::Until(to),
            _ => End::Never,
        };

        let refused =
            matches!(observed.source, FaultSource::Fault(place) if plan.faults[place as usize].refused);
        Fault { id, start: Start::At(observed.from), spread: Duration::ZERO, end, action, refused }
    }

    /// The observed faults from one place of the plan.
    fn faults_of(&self, source: FaultSource) -> impl Iterator<Item = &ObservedFault> {
        self.faults.iter().filter(move |observed| observed.source == source)
    }

    /// When the fault at this place in `plan.faults` first began.
    fn began(&self, place: u32) -> Option<Time> {
        Some(self.faults_of(FaultSource::Fault(place)).next()?.from)
    }

    /// When the fault at this place in `plan.faults` ended for good.
    fn ended(&self, place: u32) -> Option<Time> {
        self.faults_of(FaultSource::Fault(place)).last()?.to
    }

    /// The expectation with times in place of faults: "progress during the partition" becomes "progress from
    /// 2 s to 5 s". `None` if it needs a start or an end that never came, or is about skipped faults.
    fn with_times(&self, mut expectation: Expectation, plan: &Plan) -> Option<Expectation> {
        let moment = |moment| match moment {
            Moment::Fault(place) => self.began(place).map(Moment::At),
            Moment::End(place) => self.ended(place).map(Moment::At),
            Moment::Start | Moment::At(_) | Moment::Settle => Some(moment),
        };
        let span = |span| match span {
            Span::Fault(place) => {
                let from = self.began(place)?;
                let to = self.ended(place).unwrap_or(Time::ZERO + plan.duration);
                Some(Span::Between(from, to))
            }
            Span::Run | Span::Between(..) | Span::Settle => Some(span),
        };

        for named in expectation.moments_mut() {
            *named = moment(*named)?;
        }
        if let Some(during) = expectation.span_mut() {
            *during = span(*during)?;
        }

        // A script has no faults that could be skipped.
        match expectation {
            Expectation::Sometimes(Event::FaultSkipped)
            | Expectation::Never(Event::FaultSkipped)
            | Expectation::Count { event: Event::FaultSkipped, .. } => None,
            _ => Some(expectation),
        }
    }
}

/// The most readable shape for these directed links: an isolated node, groups, or a list.
fn shape(links: &BTreeSet<(NodeId, NodeId)>, nodes: u32) -> Shape {
    // A fault without links is still a fault: all links are kept.
    if links.is_empty() {
        return Shape::Keep(all_edges(nodes));
    }
    if let Some(groups) = kept_apart(links, nodes) {
        return shape_of_groups(groups);
    }

    // A link that is hit in both directions is listed once, from its lower node.
    let mut edges = Vec::new();
    for &(from, to) in links {
        let one_way = !links.contains(&(to, from));
        if one_way || from <= to {
            edges.push(Edge { from: Target::Node(from), to: Target::Node(to), one_way });
        }
    }
    Shape::Cut(edges)
}

/// A two-way link for each pair of nodes.
fn all_edges(nodes: u32) -> Vec<Edge> {
    let mut edges = Vec::new();
    for from in 1..=nodes {
        for to in from + 1..=nodes {
            edges.push(Edge {
                from: Target::Node(NodeId(from)),
                to: Target::Node(NodeId(to)),
                one_way: false,
            });
        }
    }
    edges
}

/// The shape that keeps these groups apart.
fn shape_of_groups(mut groups: Vec<Vec<NodeId>>) -> Shape {
    groups.sort_shared_by_key(|group| group.len() as u64);
    if let [smaller, _] = &groups[..]
        && let [alone] = smaller[..]
    {
        return Shape::Isolate(Target::Node(alone));
    }

    // The largest group needs no list: it is the rest.
    let mut groups: Vec<Vec<Target>> =
        groups.into_iter().map(|group| group.into_iter().map(Target::Node).collect()).collect();
    if let Some(largest) = groups.last_mut() {
        *largest = vec![Target::Rest];
    }
    Shape::Groups(groups)
}
