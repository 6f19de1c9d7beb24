//! How large the faults are.
//!
//! **Disks, links and clocks fail by fixed amounts**, since hardware does not know a cluster's timers. Only
//! what has to reach an election follows these: the lengths of faults, stalls and flapping.

use squall_core::plan::Action;
use squall_core::rng::Distribution;
use squall_core::time::Duration;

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
