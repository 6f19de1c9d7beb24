//! Whether the reads of a run could miss an acknowledged write, and whether one did.

use serde::{Deserialize, Serialize};
use squall_judges::{Assessment, Waived};

/// The settings don't promise that reads are current.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct StaleReads {
    /// Whether a read was in fact stale.
    pub seen: bool,
    /// The reason, as the end of a sentence.
    pub why: String,
}

impl StaleReads {
    /// None if the run's reads had to be current.
    pub(crate) fn of_run(assessment: &Assessment) -> Option<Self> {
        let waiver = assessment.waivers.iter().find(|waiver| waiver.what == Waived::Reads)?;
        Some(Self { seen: assessment.waived().next().is_some(), why: waiver.why.into() })
    }
}
