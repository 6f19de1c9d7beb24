//! How large the faults are.
//!
//! **Disks, links and clocks fail by fixed amounts**, since hardware does not know a cluster's timers. Only
//! what has to reach an election follows these: the lengths of faults, stalls and flapping.

use crate::failure_modes::draw::testbed::{Testbed};
use super::mode::{Mode, Extent, Pattern};
use super::row_id::{RowId};
use squall_core::plan::Action;
use squall_core::rng::{Distribution, Rate};
use squall_core::time::Duration;
use squall_judges::report::format::count;

/// The flushes of a disk that fails. etcd's alerts call 500 ms high, and 1 s critical.
pub(crate) const SLOW_FLUSH: Distribution = milliseconds(200, 2_000);

/// The flushes of a disk that is shared. etcd's FAQ asks for less than 10 ms.
pub(crate) const BUSY_FLUSH: Distribution = milliseconds(20, 100);

/// The flushes on overloaded shared storage. etcd alerts from commits of 250 ms on.
pub(crate) const SHARED_FLUSH: Distribution = milliseconds(125, 250);

/// What a message gains on a congested link. etcd alerts from round trips of 150 ms on.
pub(crate) const LINK_DELAY: Distribution =
    Distribution::Uniform(Duration::from_micros(37_500), Duration::from_millis(75));

/// With all disks or links slow, no goal forbids a wait of this length. A write may have to wait for two
/// flushes at the leader and two at a follower, which leaves as much time again for the rest.
pub(crate) const SLOW_WRITE: Duration = Duration::from_secs(2);

/// A clock at half its speed. A smaller drift breaks leases too, but too rarely for a row to show it.
pub(crate) const SLOW_CLOCK_PPM: i32 = -500_000;

/// Nothing happens while all nodes are off, so a longer cut would show no more.
pub(crate) const POWER_CUT: Duration = Duration::from_secs(5);

/// A flood has this many times the requests that a node can take.
pub(crate) const FLOOD_FACTOR: u64 = 5;

/// A brief fault comes this many times in a run.
pub(crate) const REPETITIONS: u64 = 6;

/// An overload lasts for this many election timeouts, but a flood has at most this many requests.
const TIMEOUTS_OF_OVERLOAD: u64 = 4;
const MOST_REQUESTS: u64 = 20_000;

const fn milliseconds(least: u64, most: u64) -> Distribution {
    Distribution::Uniform(Duration::from_millis(least), Duration::from_millis(most))
}

/// The length of a long overload, given the longest election timeout.
pub(crate) fn length_of_overload(action: &Action, timeout: Duration) -> Duration {
    let length = timeout.saturating_mul(TIMEOUTS_OF_OVERLOAD);
    match action {
        Action::Flood { mean, .. } => length.min(mean.saturating_mul(MOST_REQUESTS)),
        _ => length,
    }
}

impl Testbed {
    /// The size and the greatest length of a row's fault in words; none without a fault.
    pub(crate) fn size_of(&self, row: RowId) -> Option<String> {
        let mode = match row {
            RowId::NoFault => return None,
            RowId::TwoFaults => {
                return Some(format!("as in their own rows, within {}", self.schedule.long()));
            }
            RowId::Single(mode) => mode,
        };
        let action = self.draw(*self.tests_of(row).first()?).plan.faults.swap_remove(0).action;
        let length = self.length_of(mode, &action);
        Some(strength(&action).map_or(length.clone(), |strength| format!("{strength}, {length}")))
    }

    fn length_of(&self, mode: &Mode, action: &Action) -> String {
        let schedule = self.schedule;
        match (mode.pattern, mode.extent) {
            (Pattern::Briefly, _) => format!("{REPETITIONS} times for up to {}", schedule.shortest_timeout),
            (Pattern::InTurn, _) => format!("each voter for {}", schedule.timeout),
            (Pattern::WithRestart, _) => format!("one bit, and a restart that takes {}", schedule.timeout),
            (Pattern::BySnapshot, _) => {
                format!("for {}, then a snapshot of up to {}", schedule.long(), schedule.catch_up.transfer)
            }
            (_, Extent::Overload) => format!("for {}", length_of_overload(action, schedule.timeout)),
            (_, Extent::AllNodes) => format!("for {POWER_CUT}"),
            _ => format!("for {}", schedule.long()),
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
