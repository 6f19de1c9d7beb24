//! The size of a row's fault, in words.

use super::cluster_under_test::ClusterUnderTest;
use super::drawn_run::Stage;
use crate::modes::mode::{Extent, Mode, Pattern};
use crate::modes::row_id::RowId;
use crate::modes::sizes::{POWER_CUT, REPETITIONS, length_of_overload};
use squall_core::plan::{Action, End, Fault, Start};
use squall_core::rng::{Distribution, Rate};
use squall_core::time::Duration;
use squall_judges::format::count;

impl ClusterUnderTest {
    /// The size and the greatest length of a row's fault in words; none without a fault.
    pub(crate) fn size_of(&self, row: RowId) -> Option<String> {
        let mode = match row {
            RowId::NoFault | RowId::AsWritten => return None,
            RowId::TwoFaults => {
                return Some(format!("as in their own rows, within {}", self.schedule.long()));
            }
            RowId::Single(mode) => mode,
        };
        let mut run = self.draw(*self.tests_of(row).first()?);
        let action = run.plan.faults.swap_remove(0).action;
        let length = self.length_of(mode, &action, run.schedule.long());
        Some(strength(&action).map_or(length.clone(), |strength| format!("{strength}, {length}")))
    }

    /// The same for the run of a seed if its fault was short.
    pub fn size_if_short(&self, seed: u64) -> Option<String> {
        let drawn = Some(self.draw(seed)).filter(|drawn| drawn.stage == Stage::Short)?;
        let Fault { start: Start::At(start), end: End::Until(end), action, .. } =
            drawn.drawn_faults().first()?
        else {
            return None;
        };
        let length = format!("for {}", end.since(*start));
        Some(strength(action).map_or(length.clone(), |strength| format!("{strength}, {length}")))
    }

    fn length_of(&self, mode: &Mode, action: &Action, long: Duration) -> String {
        let schedule = self.schedule;
        match (mode.pattern, mode.extent) {
            (Pattern::Briefly, _) => format!("{REPETITIONS} times for up to {}", schedule.shortest_timeout),
            (Pattern::Procedure(procedure), _) => procedure.size(&schedule),
            (Pattern::InTurn, _) => format!("each voter for {}", schedule.timeout),
            (Pattern::WithRestart, _) => format!("one bit, and a restart that takes {}", schedule.timeout),
            (Pattern::BySnapshot, _) => {
                format!("for {}, then a snapshot of up to {}", schedule.long(), schedule.catch_up.transfer)
            }
            (_, Extent::Overload) => format!("for {}", length_of_overload(action, schedule.timeout)),
            (_, Extent::AllNodes) => format!("for {POWER_CUT}"),
            _ => format!("for {long}"),
        }
    }
}

/// None for a fault that has no degrees, such as a crash.
fn strength(action: &Action) -> Option<String> {
    let range = |time: &Distribution, times| {
        format!("{} to {}", time.min().saturating_mul(times), time.max().saturating_mul(times))
    };
    let percent = |rate: &Rate| format!("{:.0} %", rate.as_f64() * 100.0);
    Some(match action {
        Action::SlowDisk { flush, .. } => format!("flushes of {}", range(flush, 1)),
        Action::Delay { by, .. } => format!("round trips {} longer", range(by, 2)),
        Action::Flap { down, .. } => format!("cuts of {}", range(down, 1)),
        Action::Lose { rate, .. } => format!("{} of messages lost", percent(rate)),
        Action::Corrupt { rate, .. } => format!("{} of messages changed", percent(rate)),
        Action::Drift { ppm, .. } => format!("a clock {} % slow", -ppm / 10_000),
        Action::Flood { mean, .. } => format!("{} requests a second", count(1_000_000_000 / mean.nanos())),
        Action::Slow { permille, .. } => format!("{} times slower", permille / 1_000),
        _ => return None,
    })
}
