//! Measures the median cost until a strategy catches a bug.
//!
//! All hunts advance together: the one that has cost least makes the next run. They stop once half of them
//! have caught the bug and the others have cost as much. The median is then exact, whatever the others would
//! have needed.

use serde::Serialize;
use squall_core::collections::SharedSort;
use squall_core::plan::Profile;
use squall_core::replica::Bug;
use squall_core::time::Duration;
use squall_fuzzer::{Hunt, Hunter, Strategy};
use squall_runner::Failure;

/// The cost of a hunt up to the end of its first failing run, as the median by nearest rank.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct Medians {
    /// Processor time; `None` if it is above the limit.
    pub processor_ns: Option<u64>,
    /// Number of events, which is the same on all machines; `None` if the limit of time left it open.
    pub events: Option<u64>,
}

/// Hunts a bug from each of these seeds on. A hunt is given up after `limit` of processor time.
pub fn race(profile: &Profile, bug: Bug, strategy: Strategy, starts: &[u64], limit: Duration) -> Medians {
    let mut profile = profile.clone();
    plant(&mut profile, bug);
    let hunt = Hunt::new(&profile, strategy);
    let racer = |&seed: &u64| Racer { hunter: hunt.hunter(), seed, nanos: 0, events: 0, has_caught: false };
    let mut racers: Vec<Racer<'_>> = starts.iter().map(racer).collect();
    Medians {
        processor_ns: median(&mut racers, |racer| racer.nanos, limit),
        events: median(&mut racers, |racer| racer.events, limit),
    }
}

fn plant(profile: &mut Profile, bug: Bug) {
    profile.cluster.bug = Some(bug);
    profile.mixture.iter_mut().for_each(|(_, other)| plant(other, bug));
}

/// A hunt under way, with its next seed and its cost.
struct Racer<'a> {
    hunter: Hunter<'a>,
    seed: u64,
    nanos: u64,
    events: u64,
    has_caught: bool,
}

/// Advances the hunts until the median of a cost is known.
fn median(racers: &mut [Racer<'_>], cost: fn(&Racer<'_>) -> u64, limit: Duration) -> Option<u64> {
    let half = racers.len().div_ceil(2);
    loop {
        racers.sort_shared_by_key(cost);
        let Some(racer) = racers[..half].iter_mut().find(|racer| !racer.has_caught) else {
            return racers[..half].last().map(cost);
        };
        if racer.nanos >= limit.nanos() {
            return None;
        }
        let before = processor_ns();
        let assessment = racer.hunter.run(racer.seed).assessment;
        racer.nanos += processor_ns() - before;
        racer.seed += 1;
        racer.events += assessment.events;
        racer.has_caught = Failure::of(&assessment).is_some();
    }
}

/// The processor time of this thread.
#[cfg(unix)]
fn processor_ns() -> u64 {
    let time = rustix::time::clock_gettime(rustix::time::ClockId::ThreadCPUTime);
    time.tv_sec as u64 * 1_000_000_000 + time.tv_nsec as u64
}

/// Real time, which equals processor time on an idle machine.
#[cfg(not(unix))]
fn processor_ns() -> u64 {
    #[expect(clippy::disallowed_methods, reason = "measures; no record sees it")]
    static BEGUN: std::sync::LazyLock<std::time::Instant> = std::sync::LazyLock::new(std::time::Instant::now);
    BEGUN.elapsed().as_nanos() as u64
}
