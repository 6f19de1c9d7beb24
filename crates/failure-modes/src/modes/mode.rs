//! The parts that a failure mode consists of.

use super::layout::{Layout, Site};
use super::revision::Revision;
use squall_core::ids::NodeSet;
use squall_core::plan::{Action, NodeState, Plan, Target};
use squall_core::time::Duration;

/// One way in which a part of a cluster fails.
pub struct Mode {
    /// It begins with the part that fails.
    pub(crate) name: &'static str,
    pub(crate) description: Description,
    pub(crate) extent: Extent,
    pub(crate) pattern: Pattern,
    pub(crate) action: fn(&Aim<'_>) -> Action,
    /// The revisions that added it or changed its fault.
    pub(crate) revisions: &'static [Revision],
}

/// What a row tests, for a reader who does not know its name.
#[derive(Clone, Copy)]
pub struct Description {
    pub family: Family,
    pub sentence: &'static str,
}

/// A group of similar rows.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Family {
    AsWritten,
    Layout,
    Partitions,
    Unresponsive,
    Overload,
    Corruption,
    Operations,
    Combinations,
    NoFault,
}

/// How much of a cluster a failure takes away.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Extent {
    /// One node, or some of its links.
    Node,
    /// The same, but in a small cluster it would be like another mode.
    NodeOfMany,
    /// The leader's disk. Even a single node has one.
    Disk,
    Minority,
    /// A site without which a quorum remains.
    Site,
    CriticalNode,
    CriticalSite,
    /// The links between two sites, both of which reach a third.
    TwoSites,
    /// These two only slow the cluster down.
    AllDisks,
    AllLinks,
    AllNodes,
    /// The capacity that clients need.
    Overload,
}

/// When the action of a mode takes place.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Pattern {
    Once,
    /// Several times, each shorter than an election timeout.
    Briefly,
    /// Once, and its follower restarts.
    WithRestart,
    /// For each voter in turn.
    InTurn,
    /// Once, while the leader is cut off from the other nodes, and a reader stays with it.
    WithReader,
    /// Once, and the other nodes compact their logs before it ends.
    BySnapshot,
    /// As the first step of an operator's procedure.
    Procedure(Procedure),
}

/// Routine work of several steps. A cluster has to let the operator complete it.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Procedure {
    /// Add a new member, which starts late, and then remove the old one.
    Replace {
        is_down: bool,
    },
    /// Bring a member back that has lost its disk.
    Rebuild,
    HandOver,
    /// Stop members for so long that they need a snapshot, each once the last one serves.
    RestartInTurn,
}

/// What a mode needs to know to become an action.
pub(crate) struct Aim<'a> {
    pub(crate) plan: &'a Plan,
    pub(crate) follower: Target,
    /// That follower in half of the runs, and the leader in the others.
    pub(crate) member: Target,
    /// The numbers from 1 to the number of voters in a random order. No fault may depend on how the user has
    /// numbered the nodes.
    pub(crate) order: &'a [u32],
    /// The sites or the node whose turn it is.
    pub(crate) nodes: NodeSet,
    pub(crate) sites: &'a [Site],
    /// The longest election timeout.
    pub(crate) timeout: Duration,
    pub(crate) cost_per_frame: Duration,
}

impl Mode {
    pub(super) const fn revised_in(self, revisions: &'static [Revision]) -> Self {
        Self { revisions, ..self }
    }

    pub(crate) const fn happening(self, pattern: Pattern) -> Self {
        Self { pattern, ..self }
    }

    /// Whether the leader keeps a healthy quorum, so that no election is needed.
    pub(crate) fn spares_leader(&self) -> bool {
        self.name.starts_with("follower-") || self.name.starts_with("link-") || self.slows_all()
    }

    /// The state in which its fault keeps nodes, if that is all it does.
    pub(crate) fn state_of_nodes(&self) -> Option<NodeState> {
        let states = [("-crash", NodeState::Down), ("-pause", NodeState::Paused)];
        states.into_iter().find_map(|(end, state)| self.name.ends_with(end).then_some(state))
    }

    pub(crate) const fn slows_all(&self) -> bool {
        matches!(self.extent, Extent::AllDisks | Extent::AllLinks)
    }

    pub(crate) const fn procedure(&self) -> Option<Procedure> {
        if let Pattern::Procedure(procedure) = self.pattern { Some(procedure) } else { None }
    }

    pub(crate) const fn has_reader(&self) -> bool {
        matches!(self.pattern, Pattern::WithReader)
    }
}

impl Family {
    pub const fn title(self) -> &'static str {
        match self {
            Self::AsWritten => "Your own scenario",
            Self::Layout => "Single points of failure",
            Self::Partitions => "Partitions",
            Self::Unresponsive => "Unresponsive peers",
            Self::Overload => "Overload",
            Self::Corruption => "Corruption",
            Self::Operations => "Operations",
            Self::Combinations => "Combinations",
            Self::NoFault => "Normal operation",
        }
    }
}

impl Extent {
    /// The setting that a scenario lacks for such a failure; none if it can be tested.
    pub(crate) fn lacks(self, plan: &Plan, layout: &Layout) -> Option<&'static str> {
        let more_tolerance = if layout.absent.is_empty() { "fewer witnesses" } else { "all voters up" };
        match self {
            Self::Node if plan.cluster.voters < 3 => Some("3 `voters`"),
            Self::NodeOfMany | Self::Minority if plan.cluster.voters < 5 => Some("5 `voters`"),
            Self::Node | Self::NodeOfMany if layout.tolerated_failures == 0 => Some(more_tolerance),
            Self::Minority if !layout.tolerates_any_minority() => Some(more_tolerance),
            Self::Site if layout.sites.iter().all(|site| site.critical) => {
                Some("a minority in `network.sites`")
            }
            Self::TwoSites if layout.bridged_pairs().is_empty() => Some("voters at 3 `network.sites`"),
            Self::AllLinks if plan.cluster.voters < 2 => Some("3 `voters`"),
            _ => None,
        }
    }
}
