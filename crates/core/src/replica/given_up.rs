//! Ends a run that can't go on for a reason that is no fault of the library under test.

use crate::ids::NodeId;
use std::fmt;

/// Why Squall gives up a run. The run [unwinds](Self::unwind) with this value in place of a panic's message.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum GivenUp {
    /// This node's adapter has reported an effect that is impossible for this reason. Whatever followed would
    /// accuse the library.
    ImpossibleEffect(NodeId, String),
    /// This node does something that its adapter can't simulate.
    Unsupported(NodeId, String),
    /// This node does something that exceeds a limit which a real machine does not have.
    AtLimit(NodeId, String),
}

impl GivenUp {
    /// How the reason of a run at a limit begins. The results of shards store these words.
    pub const AT_LIMIT: &str = "stopped at a limit";

    /// Ends the run.
    #[cold]
    pub fn unwind(self) -> ! {
        std::panic::resume_unwind(Box::new(self))
    }
}

impl fmt::Display for GivenUp {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::ImpossibleEffect(node, why) => write!(f, "an impossible effect of {node}: {why}"),
            Self::Unsupported(node, what) => write!(f, "Squall does not simulate what {node} does: {what}"),
            Self::AtLimit(node, what) => write!(f, "{}: {node} {what}", Self::AT_LIMIT),
        }
    }
}
