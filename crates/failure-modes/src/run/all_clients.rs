//! What all clients together got in a run.
//!
//! The goal is judged by these figures. `impact` has those of the group that fared worst.

use super::impact::{Finished, Impact, parts};
use super::observation::RunResult;
use crate::cluster::demand::Demand;
use serde::{Deserialize, Serialize};
use squall_core::time::{Duration, Time};

/// What all clients got in a run after its warm-up, or a group that the goal names if that fared worse.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub(crate) struct RunFigures {
    pub(crate) longest_outage_ns: u64,
    pub(crate) downtime_ns: u64,
    pub(crate) served_ppb: u64,
    pub(crate) recovery: Recovery,
}

/// When the outages of these clients ended, from best to worst.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Recovery {
    Unaffected,
    ByItself,
    WhenFaultEnded,
    Never,
}

impl RunFigures {
    /// The figures from `start` on.
    pub(crate) fn new(
        run: &Finished<'_>,
        result: &RunResult,
        impact: &Impact,
        start: Time,
        is_short: bool,
    ) -> Self {
        let Finished { drawn, assessment, .. } = *run;
        let figures = run.of_goal(start);

        let has_broken_off = !assessment.cut && Time::ZERO + assessment.simulated < drawn.schedule.end;
        let recovery = if has_broken_off || result.missed.iter().any(Demand::is_of_recovery) {
            Recovery::Never
        } else if figures.downtime == 0 {
            Recovery::Unaffected
        } else if drawn.is_overload() || !is_short && stayed_down(run) {
            Recovery::WhenFaultEnded
        } else {
            Recovery::ByItself
        };

        // A run that was ended early would have lost no more.
        let planned_ns = if assessment.cut { drawn.schedule.end.since(start).nanos() } else { 0 };
        let whole_ns = impact.observed_ns.max(planned_ns);
        Self {
            longest_outage_ns: figures.longest_outage,
            downtime_ns: figures.downtime,
            served_ppb: parts(1.0 - impact.lost_ns as f64 / whole_ns.max(1) as f64),
            recovery,
        }
    }
}

/// Whether the cluster was down for most of the fault's last quarter.
fn stayed_down(run: &Finished<'_>) -> bool {
    let schedule = run.drawn.schedule;
    let quarter = schedule.long().nanos() / 4;
    let last_quarter = schedule.start + Duration::from_nanos(3 * quarter);
    run.of_goal(last_quarter).downtime.saturating_sub(run.of_goal(schedule.healed).downtime) > quarter / 4 * 3
}
