//! A fault of a run that can be blamed, and left out of a second run.

use squall_core::time::Time;
use squall_core::trace::FaultSource;
use squall_judges::FaultSpan;

/// A scripted fault, or the faults of one storm or flapping link from some time on.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub struct Suspect {
    /// Its place in the plan.
    pub source: FaultSource,
    /// When the first of its faults that matter began.
    pub from: Time,
    /// Its id in the scenario, or else its place there.
    pub name: String,
}

impl Suspect {
    /// This fault and the later ones of its source; none if it never began.
    pub fn since(fault: &FaultSpan) -> Option<Self> {
        let from = Time::from_nanos(fault.from_ns?);
        Some(Self { source: fault.source, from, name: fault.name.clone() })
    }
}
