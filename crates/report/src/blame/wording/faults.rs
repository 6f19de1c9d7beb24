//! Says what a fault did to the nodes or links that it hit, such as "n1 n2 were paused".
//!
//! The *evidence* against a fault are the stretches of time in which it hindered something that was awaited.
//! The `root` of each piece is a stretch of the fault itself, on one channel such as a disk or a link.

use super::{nodes_of, range};
use crate::blame::evidence::Evidence;
use crate::blame::history::History;
use crate::blame::period::Period;
use squall_core::collections::SharedSort;
use squall_core::ids::{NodeId, NodeSet};
use squall_core::plan::Action;
use squall_core::time::Time;
use squall_core::trace::{ActionKind, Channel};
use squall_judges::FaultSpan;
use squall_judges::measure::fault_sources;
use squall_judges::words::fault_parameters::traffic;
use squall_judges::words::links::subject;

/// The words after the subject of a clause, for one node or link and for several.
pub(super) struct Predicate {
    singular: &'static str,
    pub(super) plural: &'static str,
}

impl Predicate {
    const fn new(singular: &'static str, plural: &'static str) -> Self {
        Self { singular, plural }
    }

    /// Words that fit any number.
    const fn same(words: &'static str) -> Self {
        Self::new(words, words)
    }

    /// The words for a subject that is singular or not.
    const fn agreeing(&self, is_singular: bool) -> &'static str {
        if is_singular { self.singular } else { self.plural }
    }
}

impl History<'_> {
    /// What a fault did to the nodes that it hit. `later` is the period, if the fault began before it.
    pub(super) fn describe_on_nodes(
        &self,
        fault: &FaultSpan,
        evidence: &[Evidence],
        later: Option<Period>,
    ) -> String {
        let nodes = self.nodes_to_name(fault, evidence);

        // Take the most specific words: those for a special case ("was down"), then a clause with the fault's
        // parameters ("n1 was told to hand over to n2"), then the usual ones ("crashed").
        let predicate = match self.special_predicate(fault, evidence, nodes, later) {
            Some(predicate) => predicate,
            None => match self.clause_with_parameters(fault, evidence, nodes) {
                Some(clause) => return clause,
                None => befell_nodes(fault.action),
            },
        };
        format!("{nodes} {}", predicate.agreeing(nodes.len() == 1))
    }

    /// The nodes that the clause of a fault names: of those that it hit, the ones that were in the way.
    fn nodes_to_name(&self, fault: &FaultSpan, evidence: &[Evidence]) -> NodeSet {
        // These faults are about their targets as a whole, wherever they were found in the way.
        if fault.action.changes_members() || fault.action == ActionKind::NewClusterId {
            return fault.nodes;
        }

        // The evidence against a storm can be from several of its faults.
        let mut hit = NodeSet::EMPTY;
        for each in evidence.iter().filter_map(|piece| self.fault(piece.root.by)) {
            hit = hit.union(each.nodes);
        }

        let in_the_way = nodes_of(evidence.iter().map(|piece| piece.root.channel)).intersection(hit);
        if in_the_way.is_empty() { fault.nodes } else { in_the_way }
    }

    /// The predicate for a fault whose usual words would mislead in this case; none if they fit.
    fn special_predicate(
        &self,
        fault: &FaultSpan,
        evidence: &[Evidence],
        nodes: NodeSet,
        later: Option<Period>,
    ) -> Option<Predicate> {
        let is_old = later.is_some();
        let damaged_log = fault.action != ActionKind::Forge && is_on_channel(evidence, nodes, Channel::Log);
        let freezes_nodes = nodes.iter().all(|node| self.has_blocking_disk(node));
        let outlasts_fault = |piece: &Evidence| fault.to_ns.is_some_and(|end| piece.root.to.nanos() > end);
        let began = Time::from_nanos(fault.from_ns.unwrap_or(0));

        Some(match fault.action {
            ActionKind::Crash | ActionKind::Stop if let Some(period) = later => {
                return self.being_down(nodes, began, period);
            }
            ActionKind::Wipe if is_old => Predicate::new("had lost its disk", "had lost their disks"),
            _ if damaged_log => Predicate::new(
                "lost entries that it had acknowledged",
                "lost entries that they had acknowledged",
            ),
            ActionKind::DiskStall if !is_old && freezes_nodes => {
                Predicate::new("was frozen by its disk", "were frozen by their disks")
            }
            ActionKind::DiskFull if evidence.iter().any(outlasts_fault) => Predicate::new(
                "could not start after its disk was full",
                "could not start after their disks were full",
            ),
            // The usual words are "hung while heartbeats went on", but a lone member sends no heartbeats.
            ActionKind::Hang if self.members(began).all().len() == 1 => Predicate::same("hung"),
            _ => return None,
        })
    }

    /// The words for nodes that a fault had hit at the time `since`, by their recorded state in a later
    /// period. None if some had yet to go down, as a leader has that hands over first.
    fn being_down(&self, nodes: NodeSet, since: Time, period: Period) -> Option<Predicate> {
        let were_down = |period| nodes.iter().all(|node| self.ledger.was_down(node, period));
        if were_down((period.from, period.to)) {
            Some(Predicate::new("was down", "were down"))
        } else {
            were_down((since, period.from)).then_some(Predicate::same("had been down"))
        }
    }

    /// The whole clause for a fault that needs more than a subject and fixed words; none for other faults.
    fn clause_with_parameters(
        &self,
        fault: &FaultSpan,
        evidence: &[Evidence],
        nodes: NodeSet,
    ) -> Option<String> {
        Some(match (fault.action, fault_sources::action(self.plan, fault.source)) {
            (_, Some(Action::Configure { raft, .. })) if is_on_channel(evidence, nodes, Channel::Timer) => {
                if raft.names.contains(&"election_timeout") {
                    let (shortest, longest) = raft.options.election_timeout;
                    format!("the election timeout of {nodes} was set to {}", range(shortest, longest))
                } else {
                    format!("{nodes} had new timers")
                }
            }
            (ActionKind::ForceVoters, _) => format!("a membership was forced on {nodes}"),
            (ActionKind::Transfer, _) => {
                // The fault names the successor. The evidence is on the role of the leader.
                let leader = nodes_of(evidence.first().map(|piece| piece.root.channel));
                format!("{leader} was told to hand over to {}", fault.nodes)
            }
            (_, Some(Action::Starve { kind, .. })) => format!("{nodes} received no {}", traffic(*kind)),
            _ => return None,
        })
    }
}

/// Whether some evidence is on this kind of channel, such as `Channel::Log`, at one of these nodes.
fn is_on_channel(evidence: &[Evidence], nodes: NodeSet, channel_of: fn(NodeId) -> Channel) -> bool {
    evidence.iter().any(|piece| nodes.iter().any(|node| piece.root.channel == channel_of(node)))
}

/// What a fault did to the links that it hit, in a cluster of this many nodes.
pub(super) fn describe_on_links(fault: &FaultSpan, evidence: &[Evidence], nodes: u32) -> String {
    let predicate = befell_links(fault.action);
    let mut channels: Vec<Channel> = evidence.iter().map(|piece| piece.root.channel).collect();
    channels.sort_shared();
    channels.dedup();

    // A fault on links gets into a log only if a node accepts a message that it has corrupted.
    if let [Channel::Log(node)] = channels[..] {
        return format!("{node} accepted a corrupted message");
    }

    // The link of a client has a node at only one end.
    if channels.iter().all(|channel| channel.nodes().count() == 1) {
        return format!("the links of clients {}", predicate.plural);
    }

    match (isolated_node(fault, nodes), &channels[..]) {
        (Some(node), _) if fault.action == ActionKind::Partition => format!("{node} was cut off"),
        (Some(node), _) => format!("the links of {node} {}", predicate.plural),
        (None, [Channel::Link(from, to)]) => format!("the link {from}>{to} {}", predicate.singular),
        (None, _) => {
            let (links, is_singular) = subject(&fault.directed, nodes);
            format!("{links} {}", predicate.agreeing(is_singular))
        }
    }
}

/// The node that a fault parts from all others: it hits all links of this node in both directions, and no
/// other links. None in a cluster of two, where that would be true of both nodes.
fn isolated_node(fault: &FaultSpan, nodes: u32) -> Option<NodeId> {
    if nodes <= 2 || fault.links != 2 * u64::from(nodes - 1) {
        return None;
    }

    let &(one_end, other_end) = fault.directed.first()?;
    let is_on_every_link = |node: &NodeId| fault.directed.iter().all(|(from, to)| from == node || to == node);
    [one_end, other_end].into_iter().find(is_on_every_link)
}

/// What this kind of fault does to links.
pub(super) const fn befell_links(action: ActionKind) -> Predicate {
    match action {
        ActionKind::Partition => Predicate::new("was cut", "were cut"),
        ActionKind::Clog => Predicate::new("was clogged", "were clogged"),
        ActionKind::Delay => Predicate::new("was slow", "were slow"),
        ActionKind::Corrupt => Predicate::same("corrupted messages"),
        ActionKind::Misdirect => Predicate::same("misdirected messages"),
        _ => Predicate::same("lost messages"),
    }
}

/// What this kind of fault does to nodes.
const fn befell_nodes(action: ActionKind) -> Predicate {
    use ActionKind as Kind;
    match action {
        Kind::Crash => Predicate::same("crashed"),
        Kind::Stop => Predicate::new("was stopped", "were stopped"),
        Kind::Pause => Predicate::new("was paused", "were paused"),
        Kind::Wipe | Kind::Amnesia => {
            Predicate::new("crashed and lost its disk", "crashed and lost their disks")
        }
        Kind::Reinstall => Predicate::new("was reinstalled", "were reinstalled"),
        Kind::Restore => Predicate::same("went down to be restored"),
        Kind::CopyDisk => Predicate::new("went down to get another disk", "went down to get other disks"),
        Kind::TruncateLog => {
            Predicate::new("went down to have its log truncated", "went down to have their logs truncated")
        }
        Kind::DiskStall => Predicate::new("waited for its stalled disk", "waited for their stalled disks"),
        Kind::SlowDisk => Predicate::new("waited for its slow disk", "waited for their slow disks"),
        Kind::DiskFull => Predicate::new("stopped: its disk was full", "stopped: their disks were full"),
        Kind::Rot => {
            Predicate::new("could not start: its disk had rotted", "could not start: their disks had rotted")
        }
        Kind::WriteErrors => Predicate::new("could not write to its disk", "could not write to their disks"),
        Kind::QuotaAlarm => Predicate::same("refused writes under a quota alarm"),
        Kind::ApplyStall => Predicate::same("could not apply committed entries"),
        Kind::SlowStateMachine => {
            Predicate::new("was held up by a slow state machine", "were held up by slow state machines")
        }
        Kind::Deaf => Predicate::new("was deaf", "were deaf"),
        Kind::Mute => Predicate::same("could send nothing"),
        Kind::SizeLimit => Predicate::same("received no long messages"),
        Kind::Hang => Predicate::same("hung while heartbeats went on"),
        Kind::NewAddress => Predicate::same("had moved to an unknown address"),
        Kind::NewClusterId => Predicate::same("had another cluster id"),
        Kind::Slow => Predicate::new("was slow", "were slow"),
        Kind::Flood => Predicate::new("was flooded with requests", "were flooded with requests"),
        Kind::Forge => Predicate::same("accepted a forged message"),
        Kind::Drift | Kind::Skew | Kind::Step => {
            Predicate::new("had a clock that was off", "had clocks that were off")
        }
        Kind::Configure => Predicate::new("was held up by a new limit", "were held up by new limits"),
        Kind::StepDown => Predicate::new("was made to step down", "were made to step down"),
        Kind::Campaign => Predicate::new("was made to campaign", "were made to campaign"),
        Kind::Remove => Predicate::new("was removed", "were removed"),
        Kind::Replace => Predicate::new("was replaced", "were replaced"),
        Kind::Demote => Predicate::new("was demoted", "were demoted"),
        Kind::AddVoter | Kind::Promote => Predicate::new("was made a voter", "were made voters"),
        Kind::SetVoters => Predicate::new("was made the only voter", "were made the voters"),
        _ => Predicate::new("was hit by a fault", "were hit by a fault"),
    }
}
