//! The checks of a random run that are left out if their premises don't hold.

use squall_core::plan::Plan;
use squall_judges::Judges;

/// A check that a seed was due, but that says nothing about the software.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub enum Unjudged {
    /// The model of single steps could not follow the nodes to the end of the run.
    SingleSteps,
    /// The seed could be given no duty, or its duty was waived.
    Duty,
    /// The run missed an expectation, but the cluster is too slow for its load even without faults.
    Load,
    /// The run missed an expectation after one of two voters was removed, which the software does not allow.
    Removal,
}

impl Unjudged {
    /// All of them.
    pub const ALL: [Self; 4] = [Self::SingleSteps, Self::Duty, Self::Load, Self::Removal];

    /// Its name in reports and results files.
    pub const fn name(self) -> &'static str {
        match self {
            Self::SingleSteps => "single steps",
            Self::Duty => "the duty",
            Self::Load => "recovery under a load that the cluster can't carry even without faults",
            Self::Removal => "recovery from the removal of one of two voters",
        }
    }

    /// What the judges of a finished run have left out.
    pub(super) fn by(judges: &Judges, plan: &Plan) -> Vec<Self> {
        let has_lost_track = plan.strict.steps && !judges.judge_steps();
        has_lost_track.then_some(Self::SingleSteps).into_iter().collect()
    }
}
