//! The parts of a goal that a run can miss.

use serde::{Deserialize, Serialize};

/// What an expectation of a drawn run stands for. Unlike that expectation, it is the same in all runs.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case", tag = "demand", content = "expectation")]
pub enum Demand {
    /// The scenario's expectation with this text, after the warm-up.
    Goal(String),
    /// The same from the start of the run.
    ColdStart(String),
    /// The scenario's expectation with this text, in the file as it is written.
    Written(String),
    /// There is a leader while a node or a site is lost.
    Quorum,
    /// The operator's procedure is completed.
    Operation,
    /// Service returns after the faults.
    Recovery,
    /// Each member catches up after the faults, or is on its way.
    CatchUp,
    /// The cluster's automation leaves it all its voters.
    Voters,
    /// One of the goal's expectations, after the warm-up or from the start. A stored run need not say which.
    Unnamed,
    UnnamedColdStart,
}

impl Demand {
    pub(crate) const fn is_of_recovery(&self) -> bool {
        matches!(self, Self::Recovery) || self.may_be_missed_late()
    }

    /// Whether it is judged only once the members have had their time to catch up.
    pub(crate) const fn may_be_missed_late(&self) -> bool {
        matches!(self, Self::CatchUp | Self::Voters)
    }

    /// Whether a cluster may miss it only because its nodes are slower than they really are.
    pub(crate) fn depends_on_capacity(&self) -> bool {
        !self.is_goal_of("Linearizable") && !self.is_goal_of("ExactlyOnce")
    }

    pub const fn is_of_cold_start(&self) -> bool {
        matches!(self, Self::ColdStart(_) | Self::UnnamedColdStart)
    }

    /// Whether it is an expectation of this kind, such as `Downtime`, after the warm-up.
    pub fn is_goal_of(&self, kind: &str) -> bool {
        matches!(self, Self::Goal(text) if text.starts_with(kind))
    }

    /// Whether it may limit a share, as an `Availability` does.
    pub fn may_be_of_share(&self) -> bool {
        match self {
            Self::Goal(text) | Self::ColdStart(text) => {
                text.starts_with("Availability") || text.starts_with("Latency")
            }
            Self::Unnamed | Self::UnnamedColdStart => true,
            Self::Written(_)
            | Self::Quorum
            | Self::Operation
            | Self::Recovery
            | Self::CatchUp
            | Self::Voters => false,
        }
    }

    /// Whether it is the `other` one, or may stand for it.
    pub fn includes(&self, other: &Self) -> bool {
        match self {
            Self::Unnamed => true,
            Self::UnnamedColdStart => other.is_of_cold_start(),
            _ => self == other,
        }
    }

    /// What a run does that misses it, as in "it ...".
    pub fn failure(&self) -> String {
        match self {
            Self::Goal(text) | Self::Written(text) => format!("misses {text}"),
            Self::ColdStart(text) => format!("misses {text} with its cold start"),
            Self::Quorum => "loses its quorum".into(),
            Self::Operation => "does not complete the operation".into(),
            Self::Voters => "ends with fewer voters".into(),
            Self::Recovery => "does not recover in time".into(),
            Self::CatchUp => "leaves a member behind".into(),
            Self::Unnamed | Self::UnnamedColdStart => "misses its goal".into(),
        }
    }
}
