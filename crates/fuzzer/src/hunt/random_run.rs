//! What a hunt finds out with one seed.

use super::unjudged::Unjudged;
use crate::cut_short;
use squall_core::plan::Plan;
use squall_judges::{Assessment, Coverage, Judges, Point};
use squall_language::adapters::Unexpressed;
use squall_report::Feature;

/// A random run.
#[non_exhaustive]
pub struct RandomRun {
    /// Its plan. If it was learned, it may have the seed of the run that it varies.
    pub plan: Plan,
    /// Its assessment. If the run failed, the plan as a scenario gives the same run. One that passed may have
    /// ended before its plan does.
    pub assessment: Assessment,
    /// What was drawn, but the implementation does not support.
    pub left_out: Vec<Unexpressed>,
    /// Its coverage, if recorded.
    pub coverage: Option<Coverage>,
    /// The points of coverage that show which features took effect, and those that its duty reached.
    pub effects: Vec<Point>,
    /// The checks whose premises did not hold.
    pub unjudged: Vec<Unjudged>,
    /// Whether it may have been stopped after a broken rule, so that its plan has yet to be cut short.
    pub(super) is_stopped: bool,
}

impl RandomRun {
    /// A run that these judges have seen. Nothing is left out of it yet.
    pub(super) fn new(
        plan: Plan,
        assessment: Assessment,
        judges: &Judges,
        coverage: Option<Coverage>,
    ) -> Self {
        let effects = Feature::points_of(&plan, judges, &assessment);
        let unjudged = Unjudged::by(judges, &plan);
        let is_stopped = cut_short::has_stopped(judges, &plan);
        Self { plan, assessment, left_out: Vec::new(), coverage, effects, unjudged, is_stopped }
    }
}
