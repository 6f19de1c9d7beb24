//! Finds the effective leader from the nodes' states, roles and links.
//!
//! **An effective leader has a quorum that can answer.** Only faults with a certain effect count: cuts,
//! clogs, rates of 1, withholding all of a leader's messages (`blocked_traffic`), pauses, and stalled disks
//! that block a process. This module has the only definition, based on records. Random loss shows in the
//! record of elections, as a leader that no quorum follows. Faults that target `Leader` use none of this:
//! they take the leader of the highest term.
//!
//! **An effective leader may be overloaded.** Only its links and its process matter here. The service
//! required under load follows from the parameters (`liveness_bounds/overload` in `crates/fuzzer`).

use super::blocked_traffic::{Taking, Withheld, step, takings};
use squall_core::collections::SortedMap;
use squall_core::ids::{Address, NodeId, NodeSet, RecordId, Term};
use squall_core::plan::{Plan, System};
use squall_core::replica::{Members, Role};
use squall_core::rng::Rate;
use squall_core::time::Time;
use squall_core::trace::{ActionKind, Body, FaultSource, Record};
use squall_core::view::Process;
use std::sync::OnceLock;

/// A period in which one node led effectively. The next leader may follow without a gap.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Leadership {
    /// The leader.
    pub leader: NodeId,
    /// Its term.
    pub term: Term,
    /// The beginning.
    pub from: Time,
    /// The end, or that of the run.
    pub to: Time,
}

/// The nodes and links of a cluster at one moment, as the records show them.
#[derive(Clone, Debug)]
pub(crate) struct Places {
    nodes: Vec<Place>,
    /// By sender and receiver: how the link is hindered.
    links: Vec<Link>,
    /// Whether a quorum of these members is connected, once that was asked. It takes a look at all links, and
    /// stays valid while only roles change.
    connected: OnceLock<(Members, bool)>,
    /// The messages that the plan's faults are certain to block.
    takings: SortedMap<FaultSource, Taking>,
    /// The fault that began or ended last: its record, what it blocks, and whether it began.
    fault: Option<(RecordId, Taking, bool)>,
    /// The nodes whose processes wait for their disks.
    blocking: NodeSet,
}

#[derive(Clone, Copy, Debug)]
struct Place {
    process: Process,
    /// The event in which it became leader. Messages sent since have higher record numbers.
    elected: Option<RecordId>,
    /// The traffic that faults withhold from it.
    withheld: Withheld,
    /// How many faults stall its disk, where its process waits for that.
    stalls: u32,
}

#[derive(Clone, Copy, Debug, Default)]
struct Link {
    cut: bool,
    clogged: bool,
    /// Number of faults that block every message.
    takings: u32,
    /// Number of faults that keep the sender from dialling the receiver.
    stale_addresses: u32,
    /// Whether the receiver also fetches messages, on a connection that it opens itself.
    is_fetched: bool,
}

impl Link {
    /// Whether any message passes.
    const fn passes(&self) -> bool {
        !self.cut && !self.clogged && self.takings == 0
    }

    /// Whether calls pass on this link, and their answers on the link `back`.
    const fn carries_calls(&self, back: &Self) -> bool {
        let is_connected = self.stale_addresses == 0 || self.is_fetched && back.stale_addresses == 0;
        is_connected && self.passes() && back.passes()
    }
}

/// The effect of a record. Each variant may mean a new effective leader.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Change {
    /// Any other change.
    Something,
    /// This node began a pre-vote.
    PreCandidacy(NodeId),
    /// This node began to ask for votes in a term.
    Candidacy(NodeId, Term),
    /// This node became leader of this term.
    Elected(NodeId, Term),
}

impl Places {
    /// The nodes of a plan, none of them up.
    pub(crate) fn new(plan: &Plan) -> Self {
        let down = |slot| Place {
            process: Process::new(plan.initial_members(NodeId(slot + 1))),
            elected: None,
            withheld: Withheld::default(),
            stalls: 0,
        };
        let nodes = plan.cluster.nodes() as usize;
        let is_fetched = plan.cluster.system.is_some_and(System::dials_both_ways);
        let link = |loss: Rate| Link { takings: u32::from(loss == Rate::ONE), is_fetched, ..Link::default() };
        let mut places = Self {
            nodes: (0..plan.cluster.nodes()).map(down).collect(),
            links: vec![link(plan.network.default.loss); nodes * nodes],
            connected: OnceLock::new(),
            takings: takings(plan),
            fault: None,
            blocking: plan.machines().filter(|machine| machine.blocking).map(|machine| machine.id).collect(),
        };
        for (from, to, own) in &plan.network.links {
            if let Some(place) = places.link(*from, (*to).into()) {
                *place = link(own.loss);
            }
        }
        places
    }

    /// The effective leader: the live leader with the highest term, if its process runs and a quorum of its
    /// members, counting itself, can answer it.
    ///
    /// A node can answer if its process runs, it has its disk, heartbeats or entries reach it, and messages
    /// pass both ways. A process does not run while it is down or paused. Nor does a blocking process run
    /// while its disk is stalled: its next write would hold it up, so it can take no command. Messages pass
    /// unless the link is cut or clogged, or loses or alters all of them.
    ///
    /// This is the one definition: all figures, expectations and causes go by it.
    pub(crate) fn effective_leader(&self) -> Option<(NodeId, Term)> {
        let leader = self.highest_leader()?;
        self.is_answered(leader, Term(u64::MAX)).then(|| (leader, self.term(leader)))
    }

    /// Whether this node leads beside the leader of the highest term, with a quorum that has seen no term
    /// above its own.
    pub(crate) fn is_rival(&self, node: NodeId) -> bool {
        self.leads(node) && self.highest_leader() != Some(node) && self.is_answered(node, self.term(node))
    }

    /// All nodes that are [rivals](Self::is_rival).
    pub(crate) fn rivals(&self) -> impl Iterator<Item = NodeId> {
        self.ids().filter(|node| self.is_rival(*node))
    }

    /// The leader that can commit: the effective leader unless its quorum has seen a higher term, or else a
    /// rival.
    pub(crate) fn serving_leader(&self) -> Option<NodeId> {
        let highest = self.highest_leader().filter(|leader| self.is_answered(*leader, self.term(*leader)));
        highest.or_else(|| self.rivals().next())
    }

    /// Whether this leader runs, and a quorum of its members whose terms are at most `term` can answer it.
    fn is_answered(&self, leader: NodeId, term: Term) -> bool {
        let nodes = (1..).map(NodeId).zip(&self.nodes).zip(self.hearing(leader));
        let answering = nodes
            .filter(|((_, place), hears)| *hears && !place.process.is_blank && place.process.term <= term);
        let quorum = answering.map(|((node, _), _)| node).chain([leader]).collect();
        self.can_act(leader) && self.members(leader).is_quorum(quorum)
    }

    /// The leader with the highest term among the nodes that are up.
    pub(crate) fn highest_leader(&self) -> Option<NodeId> {
        let nodes = (1..).map(NodeId).zip(&self.nodes);
        let leaders = nodes.filter(|(_, place)| place.process.is_leader());
        leaders.max_by_key(|(id, place)| (place.process.term, std::cmp::Reverse(*id))).map(|(id, _)| id)
    }

    /// Whether this node is up and in the role of leader.
    pub(crate) fn leads(&self, node: NodeId) -> bool {
        self.nodes.get(node.slot()).is_some_and(|place| place.process.is_leader())
    }

    /// The nodes whose processes run in the role of leader, with or without a quorum.
    pub(crate) fn acting_leaders(&self) -> NodeSet {
        self.ids().filter(|node| self.leads(*node) && self.can_act(*node)).collect()
    }

    /// Whether this node is a follower in this term.
    #[inline(always)]
    pub(crate) fn follows_in(&self, node: NodeId, term: Term) -> bool {
        let process = self.nodes.get(node.slot()).map(|place| &place.process);
        process.is_some_and(|process| process.role == Role::Follower && process.term == term)
    }

    /// The term that this node has shown last.
    pub(crate) fn term(&self, node: NodeId) -> Term {
        self.nodes.get(node.slot()).map_or(Term::ZERO, |place| place.process.term)
    }

    /// Whether this node's process runs and has not lost its disk.
    pub(crate) fn can_act(&self, node: NodeId) -> bool {
        self.nodes.get(node.slot()).is_some_and(Place::can_act)
    }

    /// Whether this node's process waits for a disk that is stalled.
    pub(crate) fn is_held_up(&self, node: NodeId) -> bool {
        self.nodes.get(node.slot()).is_some_and(|place| place.process.is_up && place.stalls > 0)
    }

    /// Whether messages pass between these two, both ways.
    pub(crate) fn is_linked(&self, one: NodeId, other: NodeId) -> bool {
        let nodes = self.nodes.len();
        let whole = |from: NodeId, to: NodeId| {
            self.links.get(from.slot() * nodes + to.slot()).is_some_and(Link::passes)
        };
        whole(one, other) && whole(other, one)
    }

    /// Whether the nodes that can act form a quorum.
    pub(crate) fn quorum_is_up(&self, members: &Members) -> bool {
        members.is_quorum(self.able().collect())
    }

    /// Whether some node that can act reaches a quorum.
    pub(crate) fn quorum_is_connected(&self, members: &Members) -> bool {
        let search = || self.able().any(|node| self.reaches_quorum(node, members));
        let (known, is_connected) = self.connected.get_or_init(|| (*members, search()));
        if known == members { *is_connected } else { search() }
    }

    /// Whether this node and the nodes linked to it form a quorum, counting only those that can act.
    pub(crate) fn reaches_quorum(&self, node: NodeId, members: &Members) -> bool {
        let (count, own) = (self.nodes.len(), node.slot());
        let Some(outgoing) = self.links.get(own * count..(own + 1) * count) else { return false };
        let incoming = self.links[own..].iter().step_by(count);
        let mut reached = NodeSet::EMPTY;
        for (slot, ((place, out), back)) in self.nodes.iter().zip(outgoing).zip(incoming).enumerate() {
            if place.can_act() && (slot == own || out.carries_calls(back)) {
                reached.insert(NodeId(slot as u32 + 1));
            }
        }
        members.is_quorum(reached)
    }

    /// Whether the calls of one node reach another, and its answers come back.
    fn can_call(&self, from: NodeId, to: NodeId) -> bool {
        let link = |from: NodeId, to: NodeId| self.links.get(from.slot() * self.nodes.len() + to.slot());
        link(from, to).zip(link(to, from)).is_some_and(|(out, back)| out.carries_calls(back))
    }

    fn ids(&self) -> impl Iterator<Item = NodeId> + use<> {
        (1..=self.nodes.len() as u32).map(NodeId)
    }

    fn able(&self) -> impl Iterator<Item = NodeId> {
        self.ids().filter(|node| self.can_act(*node))
    }

    /// For each node in order, whether `from` knows it as another member and can reach its replica. For that
    /// its process has to run, messages have to pass both ways, and leaders' traffic must not all be
    /// withheld.
    pub(crate) fn hearing(&self, from: NodeId) -> impl Iterator<Item = bool> {
        let members = self.members(from).all();
        (1..).map(NodeId).zip(&self.nodes).map(move |(node, place)| {
            node != from
                && members.contains(node)
                && place.runs()
                && !place.withheld.is_all()
                && self.can_call(from, node)
        })
    }

    /// The members according to this node.
    pub(crate) fn members(&self, node: NodeId) -> &Members {
        &self.nodes[node.slot()].process.members
    }

    /// The event in which this node became leader, if it is one.
    pub(crate) fn elected(&self, leader: NodeId) -> Option<RecordId> {
        self.nodes[leader.slot()].elected
    }

    /// Handles a record of a node's life, role or links; `None` if it says nothing of these.
    pub(crate) fn take(&mut self, record: &Record) -> Option<Change> {
        let Some(node) = record.node.as_node() else { return self.take_fault(record) };
        let place = self.nodes.get_mut(node.slot())?;
        match record.body {
            Body::Booted { .. } => {
                place.process.follow(record.body);
                place.elected = None;
            }
            Body::Membership { .. } | Body::Crashed | Body::Stopped { .. } | Body::Paused | Body::Resumed => {
                place.process.follow(record.body);
            }
            Body::RoleChanged { role, term, .. } => return Some(place.turn(node, role, term, record)),
            Body::Cut { to } => self.link(node, to)?.cut = true,
            Body::Healed { to } => self.link(node, to)?.cut = false,
            Body::Clogged { to } => self.link(node, to)?.clogged = true,
            Body::Unclogged { to } => self.link(node, to)?.clogged = false,
            Body::Afflicted { to } | Body::Relieved { to } => {
                let (_, taking, begins) = self.fault.filter(|(fault, ..)| Some(*fault) == record.cause)?;
                if taking == Taking::Frames {
                    step(&mut self.link(node, to)?.takings, begins);
                }
            }
            _ => return None,
        }
        self.connected.take();
        Some(Change::Something)
    }

    /// Handles the start or end of a fault, or the settling of all or some nodes.
    #[cold]
    fn take_fault(&mut self, record: &Record) -> Option<Change> {
        self.connected.take();
        let (source, action, hit, begins) = match record.body {
            Body::FaultStarted { source, action, nodes, .. } => (source, action, nodes, true),
            Body::FaultEnded { source, action, nodes, .. } => (source, action, nodes, false),
            Body::Settled => return Some(self.settle(self.ids().collect())),
            Body::SettledFor { nodes } => return Some(self.settle(nodes)),
            _ => return None,
        };
        if !self.blocking.is_empty() && action == ActionKind::DiskStall {
            for node in hit.intersection(self.blocking).iter() {
                step(&mut self.nodes.get_mut(node.slot())?.stalls, begins);
            }
            return Some(Change::Something);
        }
        let taking = *self.takings.get(&source)?;
        self.fault = Some((record.id, taking, begins));
        for node in hit.iter() {
            self.nodes.get_mut(node.slot())?.withheld.count(taking, begins);
            if let Taking::Calls(callers) = taking {
                for caller in self.ids().filter(|it| callers.is_none_or(|callers| callers.contains(*it))) {
                    step(&mut self.link(caller, node.into())?.stale_addresses, begins);
                }
            }
        }
        Some(Change::Something)
    }

    /// Ends the disk stalls of these nodes, and the blocking of messages between them.
    fn settle(&mut self, core: NodeSet) -> Change {
        let nodes = self.nodes.len();
        let among = || core.iter().map(NodeId::slot).filter(|slot| *slot < nodes);
        for slot in among() {
            (self.nodes[slot].withheld, self.nodes[slot].stalls) = (Withheld::default(), 0);
            among().for_each(|other| self.links[slot * nodes + other].takings = 0);
            (0..nodes).for_each(|caller| self.links[caller * nodes + slot].stale_addresses = 0);
        }
        Change::Something
    }

    fn link(&mut self, from: NodeId, to: Address) -> Option<&mut Link> {
        let to = to.as_node()?.slot();
        if to >= self.nodes.len() {
            return None;
        }
        self.links.get_mut(from.slot() * self.nodes.len() + to)
    }
}

impl Place {
    /// Whether its process is up, not paused, and does not wait for a stalled disk.
    const fn runs(&self) -> bool {
        self.process.runs() && self.stalls == 0
    }

    const fn can_act(&self) -> bool {
        self.runs() && !self.process.is_blank
    }

    fn turn(&mut self, node: NodeId, role: Role, term: Term, record: &Record) -> Change {
        let news = (role, term) != (self.process.role, self.process.term);
        self.process.follow(record.body);
        match role {
            Role::PreCandidate if news => Change::PreCandidacy(node),
            Role::Candidate if news => Change::Candidacy(node, term),
            Role::Leader if news => {
                self.elected = Some(record.cause.unwrap_or(record.id));
                Change::Elected(node, term)
            }
            _ => Change::Something,
        }
    }
}
