//! Counts what each fault did, and what the defences did.
//!
//! An act belongs to every active fault that does such things and has hit that link or node. Two cuts of one
//! link both get its lost messages, since either would have lost them. Acts that no fault claims are left for
//! the defences.

use super::leadership::Places;
use squall_core::collections::IdMap;
use squall_core::ids::{Address, NodeSet, RecordId};
use squall_core::plan::Plan;
use squall_core::replica::{Refusal, Role, VoteRefusal};
use squall_core::trace::{Act, ActionKind, Body, BreakerState, FaultSource, Loss, Record, Rejection};

/// The acts by which a fault of this kind shows.
pub const fn acts_of(kind: ActionKind) -> &'static [Act] {
    use ActionKind as Kind;
    match kind {
        Kind::Partition | Kind::Deaf | Kind::Mute | Kind::NewClusterId => &[Act::Cut],
        Kind::Clog => &[Act::Held],
        Kind::Lose => &[Act::Lost],
        Kind::Duplicate => &[Act::Duplicated],
        Kind::Delay => &[Act::Delayed],
        Kind::Corrupt => &[Act::Corrupted],
        Kind::Misdirect => &[Act::Misdirected],
        Kind::Replay => &[Act::Replayed],
        Kind::Forge => &[Act::Forged],
        Kind::Starve | Kind::NewAddress | Kind::SizeLimit | Kind::Hang => &[Act::Withheld],
        Kind::Slow => &[Act::ServedSlowly],
        Kind::Flood => &[Act::Flooded],
        Kind::Pause => &[Act::Paused],
        Kind::DiskStall => &[Act::FlushStalled],
        Kind::SlowDisk => &[Act::FlushSlowed],
        Kind::DiskFull => &[Act::Stopped, Act::Missed],
        Kind::Rot => &[Act::Rotted],
        Kind::ApplyStall | Kind::SlowStateMachine => &[Act::Deferred, Act::Withheld],
        Kind::WriteErrors => &[Act::PutOff, Act::Withheld],
        Kind::QuotaAlarm => &[Act::PutOff],
        Kind::Diverge => &[Act::Diverged],
        Kind::StepDown | Kind::Campaign | Kind::TakeSnapshot => &[Act::Ordered],
        _ if kind.takes_down() => &[Act::Missed],
        _ => &[],
    }
}

/// The same in a cluster that may imitate a real system, which has its own ways with failed writes.
const fn acts_in(imitates_system: bool, kind: ActionKind) -> &'static [Act] {
    match kind {
        ActionKind::DiskFull | ActionKind::WriteErrors if imitates_system => {
            &[Act::Stopped, Act::Missed, Act::PutOff, Act::Withheld]
        }
        _ => acts_of(kind),
    }
}

/// The numbers of a fault's acts, in the order of [`acts_in`].
type Counts = [u64; 4];

/// The acts of a run.
#[derive(Clone, Debug)]
pub struct Acts {
    active: Vec<ActiveFault>,
    of_faults: IdMap<FaultSource, Counts>,
    unclaimed: [u64; Act::KINDS],
    /// The record with which the last fault began. All that it does at once has this cause.
    last_start: Option<RecordId>,
    has_had_leader: bool,
    imitates_system: bool,
}

#[derive(Clone, Debug)]
struct ActiveFault {
    number: u32,
    source: FaultSource,
    kind: ActionKind,
    nodes: NodeSet,
    /// The links that it has hit, sender first. If there are any, `nodes` does not matter.
    links: IdMap<(Address, Address), ()>,
}

impl ActiveFault {
    fn hits(&self, from: Address, to: Address) -> bool {
        if self.links.is_empty() {
            to.as_node().is_some_and(|node| self.nodes.contains(node))
        } else {
            self.links.get(&(from, to)).is_some()
        }
    }
}

impl Acts {
    pub(crate) fn new(plan: &Plan) -> Self {
        Self {
            active: Vec::new(),
            of_faults: IdMap::default(),
            unclaimed: [0; Act::KINDS],
            last_start: None,
            has_had_leader: false,
            imitates_system: plan.imitated_system().is_some(),
        }
    }

    /// Each act that a fault or a storm of this kind can have, with its number.
    pub fn of_fault(&self, source: FaultSource, kind: ActionKind) -> Vec<(Act, u64)> {
        let counts = self.of_faults.get(&source).copied().unwrap_or_default();
        acts_in(self.imitates_system, kind).iter().copied().zip(counts).collect()
    }

    /// The number of these acts that no fault has caused.
    pub const fn unclaimed(&self, act: Act) -> u64 {
        self.unclaimed[act as usize]
    }

    /// Counts an act on a link. An act at a node has that node as its receiver.
    #[inline(never)]
    pub(crate) fn count(&mut self, act: Act, from: Address, to: Address) {
        // Faults of one storm may overlap, and their act counts once for the storm.
        let mut claimed_by = None;
        for fault in &self.active {
            let acts = acts_in(self.imitates_system, fault.kind);
            let Some(place) = acts.iter().position(|own| *own == act) else { continue };
            if claimed_by != Some(fault.source) && fault.hits(from, to) {
                self.of_faults.entry(fault.source).or_default()[place] += 1;
                claimed_by = Some(fault.source);
            }
        }
        self.unclaimed[act as usize] += u64::from(claimed_by.is_none());
    }

    /// Handles a rare record, or one of a message that was lost or turned away.
    pub(crate) fn take(&mut self, record: &Record, places: &Places) {
        let node = record.node;
        match record.body {
            Body::FaultStarted { fault, source, action, nodes } => {
                self.last_start = Some(record.id);
                self.begin(ActiveFault {
                    number: fault,
                    source,
                    kind: action,
                    nodes,
                    links: IdMap::default(),
                });
            }
            Body::FaultEnded { fault, .. } => self.active.retain(|active| active.number != fault),
            Body::Cut { to } | Body::Clogged { to } | Body::HitAlready { to } | Body::Afflicted { to } => {
                if let Some(fault) = self.active.iter_mut().max_by_key(|fault| fault.number)
                    && record.cause == self.last_start
                {
                    fault.links.insert((node, to), ());
                }
            }
            Body::RoleChanged { .. } => self.change_role(record, places),
            _ => {
                if let Some((act, to)) = recorded_act(record) {
                    self.count(act, node, to);
                }
            }
        }
    }

    fn begin(&mut self, fault: ActiveFault) {
        // These faults have acted when they began, and must not get the acts of their successors.
        self.active.retain(|earlier| !earlier.kind.is_done_at_once() && earlier.kind != ActionKind::Pause);

        // `count` needs the faults of one storm side by side.
        let sibling = self.active.iter().position(|other| other.source == fault.source);
        self.active.insert(sibling.unwrap_or(self.active.len()), fault);
    }

    /// Counts pre-candidates, and leaders that resign. The places are those before the record.
    fn change_role(&mut self, record: &Record, places: &Places) {
        let (Body::RoleChanged { role, term, .. }, Some(node)) = (record.body, record.node.as_node()) else {
            return;
        };

        if role == Role::Leader {
            self.has_had_leader = true;
            return;
        }

        // Before the first leader there is none whom a candidate could disturb.
        if role == Role::PreCandidate && self.has_had_leader {
            self.count(Act::PreCandidacy, record.node, record.node);
        }

        // A leader also steps down by an order, because it is no longer a voter, or for a failed write.
        let has_led_this_term = places.leads(node) && places.term(node) == term;
        let is_ordered = record.cause.is_some() && record.cause == self.last_start;
        let fails_writes = |fault: &ActiveFault| {
            matches!(fault.kind, ActionKind::DiskFull | ActionKind::WriteErrors) && fault.nodes.contains(node)
        };
        let is_ordered = is_ordered || self.imitates_system && self.active.iter().any(fails_writes);
        if has_led_this_term && !is_ordered && places.members(node).voters.contains(node) {
            self.count(Act::Resigned, record.node, record.node);
        }
    }
}

/// The act that a record shows by itself, and its receiver.
fn recorded_act(record: &Record) -> Option<(Act, Address)> {
    let node = record.node;
    Some(match record.body {
        Body::Lost { to, why: Loss::CutAtSending | Loss::CutAtArrival, .. } => (Act::Cut, to),
        Body::Lost { to, why: Loss::Random, .. } => (Act::Lost, to),
        Body::Lost { to, why: Loss::ReceiverDown, .. } => (Act::Missed, to),
        Body::Lost { to, why: Loss::Starved, .. } => (Act::Withheld, to),
        Body::Lost { to, why: Loss::InboxFull, .. } => (Act::Overflowed, to),
        Body::Duplicated { to, .. } => (Act::Duplicated, to),
        Body::Delayed { to, .. } => (Act::Delayed, to),
        Body::Corrupted { to, .. } => (Act::Corrupted, to),
        Body::Misdirected { to, .. } => (Act::Misdirected, to),
        Body::Replayed { to, .. } => (Act::Replayed, to),
        Body::Forged { .. } => (Act::Forged, node),
        Body::Stopped { .. } => (Act::Stopped, node),
        Body::Rotted { .. } => (Act::Rotted, node),

        Body::VoteRefused { pre_vote: false, why: VoteRefusal::LeaderCurrent, .. } => {
            (Act::VoteIgnored, node)
        }
        Body::Breaker { to, was: BreakerState::Closed, .. } => match node.as_node() {
            Some(_) => (Act::BreakerOpened, to),
            None => (Act::ClientBreakerOpened, to),
        },
        Body::Forgone { .. } => (Act::Forgone, node),
        Body::TurnedAway { .. } => (Act::TurnedAway, node),
        Body::Refused { reason: Refusal::Busy, .. } => (Act::PutOff, node),
        // A late reply is sound; only nobody waits for it.
        Body::Rejected { why, .. } if why != Rejection::Late => (Act::Rejected, node),
        Body::Believed { .. } => (Act::Believed, node),
        Body::Denied { .. } => (Act::Denied, node),
        _ => return None,
    })
}
