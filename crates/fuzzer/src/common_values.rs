//! Values of settings on which drawing, bounds, duties and shrinking have to agree.

use squall_core::plan::{Backoff, Implementation, Jitter, Link};
use squall_core::rng::{Distribution, Rate};
use squall_core::time::Duration;
use squall_language::adapters;

/// The longest time that a scenario allows.
pub(crate) const LONGEST: Duration = Duration::from_secs(30 * 24 * 60 * 60);

/// The longest time between two faults of a storm, as a multiple of the mean. The same as in scenarios.
pub(crate) const LONGEST_GAP_IN_MEANS: u64 = 20;

/// A link without latency, loss and duplicates.
pub const PERFECT_LINK: Link = Link {
    latency: Distribution::Constant(Duration::ZERO),
    loss: Rate::ZERO,
    duplicate: Rate::ZERO,
    bandwidth: None,
};

/// The backoff of clients in most runs.
pub const USUAL_BACKOFF: Backoff = Backoff {
    base: Duration::from_millis(20),
    cap: Duration::from_secs(2),
    jitter: Jitter::Full,
    after_silence: false,
    attempts: None,
    budget: None,
};

/// Whether an event takes many times as long with this implementation as with software in the program's own
/// code. That holds for modules, processes and openraft.
pub fn is_slow(implementation: Implementation) -> bool {
    implementation.is_guest() && adapters::handed_in(implementation).is_none() && adapters::usual().is_none()
}
