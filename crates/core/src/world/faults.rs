//! The life of a fault: it is bound to its targets when it begins, and undone when it ends.

use super::fault_schedule::{Agenda, FaultEvent};
use super::lost_disks::Abstention;
use super::milestones::{EventNodes, Milestones};
use super::peers::Peers;
use super::storms::{Flap, StormFaults};
use super::targets::{Binding, Choice, Hit, Links};
use super::{Event, World};
use crate::collections::{SortedMap, SortedSet};
use crate::disk::Backup;
use crate::ids::{Address, Epoch, NodeId, NodeSet, RecordId};
use crate::plan::{Action, Core, End, Fault, Milestone, Plan, Start, Target};
use crate::rng::{Expansion, Stream, below};
use crate::time::{Duration, Time};
use crate::trace::{ActionKind, Body, FaultSource, Observer};
use std::num::NonZeroU64;

/// The smallest step of time: a fault that waits for another event begins this much after it.
pub(super) const INSTANT: Duration = Duration::from_nanos(1);

/// The state of all faults of a plan.
#[derive(Clone, Debug, Default)]
pub(super) struct Faults<'p> {
    pub(super) agenda: Agenda,
    scripted: Vec<Scripted>,
    /// The places of the scripted faults that wait for a target, in the order in which they began to wait.
    waiting: Vec<u32>,
    pub(super) milestones: Milestones,
    pub(super) storms: Vec<StormFaults>,
    pub(super) flaps: SortedMap<u32, Flap<'p>>,
    /// The active faults, by number.
    pub(super) active: SortedMap<u32, Active<'p>>,
    /// Number of faults begun.
    begun: u32,
    /// Number of active crashes of each node. It boots when there is none left.
    pub(super) crashes: Vec<u32>,
    /// The leaders that hand over before they stop, and when each stops at the latest.
    pub(super) stopping: Vec<(NodeId, Time)>,
    /// The nodes whose software is shutting down, and when each process ends.
    pub(super) closing: Vec<(NodeId, Time)>,
    /// The stops that wait for a stalled disk.
    pub(super) hung_stops: Vec<super::maintenance::HungStop>,
    /// Each node with another cluster id: the target of its fault, and the nodes that share the id.
    pub(super) cluster_ids: Vec<(NodeId, Target, NodeSet)>,
    /// The nodes that the plan's names stand for.
    pub(super) names: Vec<Named>,
    /// Kinds of faults that no longer begin: a counterfactual has removed them.
    lifted: &'static [ActionKind],
    /// The faults and storms that hit nothing from some time on, for a counterfactual.
    pub(super) left_out: Vec<(FaultSource, Time)>,
    /// The seed of the run.
    pub(super) seed: u64,
    /// The random stream for forged messages to each node, made at its first use.
    pub(super) forgers: SortedMap<NodeId, Stream>,
    /// The nodes among which no more faults occur, if the run has settled for a core.
    pub(super) core: NodeSet,
    /// Copies of all disks, by the time at which they were made.
    pub(super) backups: SortedMap<Time, Vec<Backup>>,
    /// The servers of a real system that don't campaign for now.
    pub(super) abstentions: SortedSet<(NodeId, Abstention)>,
    /// The connections that faults have left; `None` if nothing depends on them.
    pub(super) peers: Option<Peers>,
}

/// A scripted fault.
#[derive(Clone, Debug)]
struct Scripted {
    state: State,
    /// Drawn delay of its beginning.
    late: Duration,
    choice: Choice,
    /// The last record when its milestone was reached.
    reached: Option<RecordId>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum State {
    /// Its time or milestone has not come.
    Ahead,
    /// Its time has come, but its target does not exist yet, such as a leader.
    Waiting,
    /// Its target has appeared; it begins as soon as time moves on.
    Due,
    /// It has begun or was skipped.
    Done,
}

/// A name of the plan.
#[derive(Clone, Debug)]
pub(super) struct Named {
    /// The nodes that it stands for, fixed at its first use.
    pub(super) nodes: Option<NodeSet>,
    /// Random word for the choice of nodes.
    pub(super) word: u64,
}

/// An active fault.
#[derive(Clone, Debug)]
pub(super) struct Active<'p> {
    /// The record of its beginning.
    pub(super) started: RecordId,
    source: FaultSource,
    pub(super) action: &'p Action,
    pub(super) bound: Bound,
    /// The number of the flapping links, if this is one of their cuts.
    pub(super) flap: Option<u32>,
}

/// The targets of an active fault, fixed when it began.
#[derive(Clone, Debug)]
pub(super) enum Bound {
    Links(Links),
    /// Each with its epoch when the fault began.
    Nodes(Vec<(NodeId, Epoch)>),
}

impl Bound {
    fn nodes(&self) -> NodeSet {
        match self {
            Self::Links(_) => NodeSet::EMPTY,
            Self::Nodes(nodes) => nodes.iter().map(|(node, _)| *node).collect(),
        }
    }
}

impl Active<'_> {
    /// The nodes that it affects, and both ends of the links.
    pub(super) fn affected_nodes(&self) -> Vec<NodeId> {
        match &self.bound {
            Bound::Links(links) => links.iter().flat_map(|(from, to)| [*from, *to]).collect(),
            Bound::Nodes(nodes) => nodes.iter().map(|(node, _)| *node).collect(),
        }
    }
}

impl Faults<'_> {
    pub(super) fn new(plan: &Plan, seed: u64) -> Self {
        let named = |name: &crate::plan::Name| {
            let label = format!("name {}", name.name);
            Named { nodes: None, word: Stream::new(seed, &label, 0, 0).word() }
        };
        Self {
            scripted: scripted(&plan.faults, seed),
            milestones: Milestones::new(plan),
            storms: StormFaults::new_all(plan, seed),
            crashes: vec![0; plan.cluster.nodes() as usize],
            names: plan.names.iter().map(named).collect(),
            peers: Peers::new(plan),
            seed,
            ..Self::default()
        }
    }

    /// Lets no more faults of these kinds begin. Returns the active ones, which have to be ended.
    pub(super) fn lift(&mut self, kinds: &'static [ActionKind]) -> Vec<u32> {
        self.lifted = kinds;
        let active = self.active.iter().filter(|(_, active)| kinds.contains(&active.action.kind()));
        active.map(|(fault, _)| *fault).collect()
    }

    /// The number of the fault that began last.
    pub(super) const fn latest(&self) -> u32 {
        self.begun - 1
    }

    fn set_state(&mut self, place: u32, state: State) {
        self.scripted[place as usize].state = state;
        self.waiting.retain(|waiting| *waiting != place);
        if state == State::Waiting {
            self.waiting.push(place);
        }
    }
}

/// Draws two words for each scripted fault. Its stream is named by what the fault is, not by its place, so
/// removing another fault from the plan leaves it unchanged.
fn scripted(faults: &[Fault], seed: u64) -> Vec<Scripted> {
    let mut names = SortedMap::new();
    let draw = |fault: &Fault| {
        let label = match &fault.id {
            Some(id) => format!("fault {id}"),
            None => format!("fault {} {}", start_label(fault.start, faults), fault.action.kind()),
        };
        let alike = names.get_or_insert(label.clone(), 0);
        let mut stream = Stream::new(seed, &label, *alike, 0);
        *alike += 1;
        let late = below(stream.word(), fault.spread.nanos().saturating_add(1));
        let choice = Choice { word: stream.word(), event: EventNodes::default() };
        Scripted { state: State::Ahead, late: Duration::from_nanos(late), choice, reached: None }
    };
    faults.iter().map(draw).collect()
}

/// The part of a stream's name that says when the fault begins.
fn start_label(start: Start, faults: &[Fault]) -> String {
    let id = |place: u32| faults[place as usize].id.clone().unwrap_or_default();
    match start {
        Start::At(at) => format!("at {}", at.nanos()),
        Start::When { milestone, after } => {
            let milestone = match milestone {
                Milestone::Leader(node) => format!("leader {node}"),
                Milestone::Committed(index) => format!("committed {index}"),
                Milestone::Elected(count) => format!("elected {count}"),
                Milestone::Changed(count) => format!("changed {count}"),
                Milestone::On { event, node, nth, from, .. } => {
                    format!("{event:?} {nth} of {} from {}", node.map_or(0, |node| node.0), from.nanos())
                }
                Milestone::Fault(place) => format!("begin of {}", id(place)),
                Milestone::End(place) => format!("end of {}", id(place)),
            };
            format!("after {milestone} by {}", after.nanos())
        }
    }
}

impl<'p, O: Observer> World<'p, O> {
    /// Schedules all steps whose time is known from the plan.
    pub(super) fn schedule_faults(&mut self) {
        for (place, fault) in (0..).zip(&self.plan.faults) {
            if let Start::At(at) = fault.start {
                let at = at + self.faults.scripted[place as usize].late;
                self.schedule_fault_event(at, FaultEvent::Start(place));
            }
            if let End::Until(until) = fault.end {
                self.schedule_fault_event(until, FaultEvent::GiveUp(place));
            }
        }
        if let Some(settle) = self.plan.settle {
            self.schedule_fault_event(settle.from, FaultEvent::Settle);
        }
        self.schedule_storms();
        self.schedule_backups();
    }

    pub(super) fn schedule_fault_event(&mut self, time: Time, step: FaultEvent) {
        if self.faults.agenda.add(time, step) {
            self.push(time, Event::Faults);
        }
    }

    /// Takes all steps that are due now.
    pub(super) fn run_fault_steps(&mut self) {
        self.faults.milestones.acted = None;
        while let Some(step) = self.faults.agenda.take(self.now) {
            match step {
                FaultEvent::End(number) => self.end_fault(number),
                FaultEvent::GiveUp(place) => self.give_up(place),
                FaultEvent::Settle => self.settle(),
                FaultEvent::Stop(node) => self.poll_stopping(node),
                FaultEvent::Stay(place) => self.end_stay(place),
                FaultEvent::Backup => self.back_up(),
                FaultEvent::Start(place) => self.start_scripted(place),
                FaultEvent::Storm(place) => self.start_storm_fault(place),
                FaultEvent::Flap(place) => self.cut_flapping_links(place),
                FaultEvent::Forge(fault, node) => self.forge(fault, node),
                FaultEvent::FailedWrite(fault, node) => self.react_to_failed_write(fault, node),
                FaultEvent::Rejoin(node, awaited) => self.rejoin(node, awaited),
            }
            self.update_peers();
        }
    }

    /// Begins a scripted fault whose time has come. If a target is missing it waits.
    fn start_scripted(&mut self, place: u32) {
        if self.faults.scripted[place as usize].state == State::Done {
            return;
        }
        let plan = self.plan;
        let fault = &plan.faults[place as usize];
        let choice = self.faults.scripted[place as usize].choice;
        let until = match fault.end {
            End::Never | End::When(_) => None,
            End::Until(until) => Some(until),
            End::For(length) => Some(self.now + length.max(INSTANT)),
        };
        let number = self.faults.begun;
        if self.bind_and_start(FaultSource::Fault(place), &fault.action, choice, until).is_some() {
            self.faults.set_state(place, State::Done);
            self.reach_milestone(Milestone::Fault(place));
            if let (End::When(milestone), true) = (fault.end, self.faults.begun > number) {
                self.faults.milestones.end_at(milestone, number);
            }
        } else {
            self.faults.set_state(place, State::Waiting);
        }
    }

    /// Binds an action to its targets and begins it. Returns the nodes that it names; `None` if a target is
    /// missing.
    pub(super) fn bind_and_start(
        &mut self,
        source: FaultSource,
        action: &'p Action,
        choice: Choice,
        until: Option<Time>,
    ) -> Option<NodeSet> {
        let Binding { hit, nodes, names } = self.bind(action, choice)?;
        for (place, nodes) in names {
            self.faults.names[place as usize].nodes = Some(nodes);
        }
        match (action, hit) {
            (&Action::Flap { down, up, .. }, Hit::Links(links)) => {
                let stop = self.plan.settle.map_or(Time::ZERO + self.plan.duration, |settle| settle.from);
                let over = until.map_or(stop, |until| until.min(stop));
                let words = Expansion::new(!choice.word);
                self.start_flap(Flap {
                    source,
                    action,
                    links,
                    down,
                    up,
                    words,
                    until,
                    over,
                    next: Time::ZERO,
                });
            }
            (action, hit) => self.start_fault(source, action, hit, until, None),
        }
        Some(nodes)
    }

    /// Begins a fault at these targets.
    pub(super) fn start_fault(
        &mut self,
        source: FaultSource,
        action: &'p Action,
        hit: Hit,
        until: Option<Time>,
        flap: Option<u32>,
    ) {
        if self.faults.lifted.contains(&action.kind()) {
            return;
        }
        let fault = self.faults.begun;
        self.faults.begun += 1;
        // A fault that is left out still begins and ends, so the faults that wait for it come as before.
        let is_left_out = self.faults.left_out.iter().any(|it| it.0 == source && it.1 <= self.now);
        let bound = match hit {
            _ if is_left_out => Bound::Nodes(Vec::new()),
            Hit::Links(links) => Bound::Links(links),
            Hit::Nodes(nodes) => {
                Bound::Nodes(nodes.iter().map(|node| (node, self.hosts[node.slot()].epoch())).collect())
            }
        };
        let body = Body::FaultStarted { fault, source, action: action.kind(), nodes: bound.nodes() };
        let started = self.trace.event(self.now, Address::WORLD, None, body);
        match &bound {
            Bound::Links(links) => self.hit_links(links, action),
            Bound::Nodes(nodes) => nodes.iter().for_each(|(node, _)| self.hit_node(*node, action)),
        }
        match *action {
            _ if is_left_out => {}
            Action::SetVoters(_) => self.set_voters(bound.nodes()),
            Action::NewClusterId(target) => self.change_cluster_id(bound.nodes(), target),
            Action::ForceVoters(_) => self.force_voters(bound.nodes()),
            Action::Stop { hand_over, .. } => self.stop(bound.nodes(), hand_over),
            Action::Forge { mean, .. } => self.begin_forging(fault, mean, bound.nodes()),
            Action::Flood { mean, bytes, .. } => self.start_flood(fault, bound.nodes(), (mean, bytes)),
            _ => {}
        }
        self.faults.active.insert(fault, Active { started, source, action, bound, flap });
        if let Some(until) = self.end_before_settling(until) {
            self.schedule_fault_event(until, FaultEvent::End(fault));
        }
    }

    /// The end of a fault that should last until `until`. If the run settles for all nodes, every fault ends
    /// at that time at the latest. If it settles for a core, faults that are still active are handled then.
    fn end_before_settling(&self, until: Option<Time>) -> Option<Time> {
        let Some(settle) = self.plan.settle else { return until };
        match settle.core {
            Core::All => Some(until.map_or(settle.from, |until| until.min(settle.from))),
            Core::Random | Core::Nodes(_) => until.filter(|until| *until < settle.from),
        }
    }

    /// Ends a fault and undoes what it did.
    pub(super) fn end_fault(&mut self, fault: u32) {
        // A milestone or a counterfactual may have ended it.
        let Some(active) = self.faults.active.remove(&fault) else { return };
        let Active { source, action, bound, flap, .. } = active;
        let last = flap.is_none_or(|flap| self.faults.flaps[&flap].is_last(self.now));
        let body = Body::FaultEnded { fault, source, action: action.kind(), nodes: bound.nodes(), last };
        self.trace.event(self.now, Address::WORLD, None, body);
        match bound {
            Bound::Links(links) => self.mend_links(&links, action, self.outside_core()),
            Bound::Nodes(nodes) => nodes.into_iter().for_each(|hit| self.mend_node(hit, action, fault)),
        }
        self.floods.end(fault);
        if let Some(flap) = flap {
            self.schedule_next_cut(flap);
        }
        if let (true, FaultSource::Fault(place)) = (last, source) {
            self.reach_milestone(Milestone::End(place));
        }
    }

    /// Skips a scripted fault, unless it has begun.
    fn give_up(&mut self, place: u32) {
        if self.faults.scripted[place as usize].state != State::Done {
            self.faults.set_state(place, State::Done);
            let reached = self.faults.scripted[place as usize].reached;
            self.skip(FaultSource::Fault(place), &self.plan.faults[place as usize].action, reached);
        }
    }

    pub(super) fn skip(&mut self, source: FaultSource, action: &Action, cause: Option<RecordId>) {
        let body = Body::FaultSkipped { source, action: action.kind() };
        self.trace.event(self.now, Address::WORLD, cause, body);
    }

    /// At the end of the run, ends the faults that last until then. Nothing else happens at that instant.
    pub(super) fn end_last_faults(&mut self) {
        if self.now < Time::ZERO + self.plan.duration {
            return; // The run was cut short.
        }
        while let Some(step) = self.faults.agenda.take(self.now) {
            if let FaultEvent::End(fault) = step {
                self.end_fault(fault);
            }
        }
    }

    /// At the end of the run, skips the faults that still wait for a target or a milestone. One whose time
    /// has not come is no skipped fault: the run was cut short.
    pub(super) fn give_up_waiting(&mut self) {
        for place in 0..self.faults.scripted.len() {
            let is_ahead = self.faults.scripted[place].state == State::Ahead;
            let has_a_time = matches!(self.plan.faults[place].start, Start::At(_));
            if !(is_ahead && has_a_time) {
                self.give_up(place as u32);
            }
        }
    }

    /// Skips all scripted faults that have not begun.
    pub(super) fn give_up_unstarted(&mut self) {
        (0..self.faults.scripted.len()).for_each(|place| self.give_up(place as u32));
    }

    /// Starts the waiting faults whose targets have appeared, one nanosecond after the event that brought
    /// these. A fault scripted for that time then does the same.
    pub(super) fn start_waiting_faults(&mut self) {
        while let Some(&place) = self.faults.waiting.iter().find(|place| self.can_stop_waiting(**place)) {
            self.faults.set_state(place, State::Due);
            self.schedule_fault_event(self.now + INSTANT, FaultEvent::Start(place));
        }
    }

    /// Whether the targets of a waiting fault exist. A membership change also waits for its turn, because a
    /// leader would refuse it right after its election, or beside another request.
    #[cold]
    fn can_stop_waiting(&self, place: u32) -> bool {
        let action = &self.plan.faults[place as usize].action;
        let has_turn = !action.changes_members() || self.may_ask_for_change();
        has_turn && self.bind(action, self.faults.scripted[place as usize].choice).is_some()
    }

    /// Whether the leader is not busy, and no other request to it is about to begin.
    fn may_ask_for_change(&self) -> bool {
        let is_due_request = |(scripted, fault): (&Scripted, &Fault)| {
            scripted.state == State::Due
                && (fault.action.changes_members() || matches!(fault.action, Action::Transfer(_)))
        };
        let is_busy = self.operator_endpoint().is_some_and(|node| self.hosts[node.slot()].is_busy_leader());
        !is_busy && !self.faults.scripted.iter().zip(&self.plan.faults).any(is_due_request)
    }

    fn reach_milestone(&mut self, reached: Milestone) {
        self.reach_milestones(EventNodes::default(), |milestone| *milestone == reached);
    }

    /// Schedules the end of a fault whose milestone is reached, unless the run has settled by then.
    pub(super) fn schedule_end(&mut self, fault: u32) {
        if let Some(at) = self.end_before_settling(Some(self.now + INSTANT)).filter(|at| *at > self.now) {
            self.schedule_fault_event(at, FaultEvent::End(fault));
        }
    }

    /// Schedules a scripted fault whose milestone these nodes have reached.
    pub(super) fn schedule_after_milestone(&mut self, place: u32, event: EventNodes) {
        let Scripted { state, late, ref mut choice, ref mut reached } = self.faults.scripted[place as usize];
        choice.event = event;
        *reached = NonZeroU64::new(self.trace.len()).map(RecordId);
        if let (State::Ahead, Start::When { after, .. }) = (state, self.plan.faults[place as usize].start) {
            self.schedule_fault_event(self.now + after + late + INSTANT, FaultEvent::Start(place));
        }
    }
}
