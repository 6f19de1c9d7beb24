//! Repeats a run that has not recovered in time, and gives it more.

use super::early_end::judge_drawn;
use crate::draw::cluster_under_test::ClusterUnderTest;
use squall_core::time::{Duration, Time};
use squall_judges::RunVerdict;
use std::iter::zip;

/// A run that has not recovered in time gets this much more.
pub(crate) const FOLLOW_UP: Duration = Duration::from_secs(60);

pub(crate) fn recovers_late(under_test: &ClusterUnderTest, seed: u64) -> bool {
    let mut drawn = under_test.draw_for(under_test, seed, under_test.schedule.with_more_time(FOLLOW_UP));
    (drawn.demands, drawn.plan.expectations) =
        zip(drawn.demands, drawn.plan.expectations).filter(|(demand, _)| demand.is_of_recovery()).unzip();
    judge_drawn(&drawn, Time::ZERO).0.verdict == RunVerdict::Pass
}
