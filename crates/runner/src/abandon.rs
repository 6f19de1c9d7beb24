//! Gives up work in the middle of a run, once nobody waits for its end.
//!
//! Such a run has no result at all, so no clock can decide a verdict.

use squall_core::time::{Duration, Time};
use std::cell::RefCell;
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::rc::Rc;

/// A run checks this many times whether it must stop, with at least `LEAST_GAP` of simulated time in between.
const LOOKS: u64 = 1_000_000;
const LEAST_GAP: Duration = Duration::from_millis(10);

type Condition = Rc<dyn Fn() -> bool>;

thread_local! {
    static MUST_STOP: RefCell<Option<Condition>> = const { RefCell::new(None) };
}

/// What an abandoned run unwinds with.
struct Abandoned;

/// Calls `work`. Returns `None` if one of its runs on this thread finds that it `must_stop`.
pub fn abandoning_when<T>(must_stop: impl Fn() -> bool + 'static, work: impl FnOnce() -> T) -> Option<T> {
    let outer = MUST_STOP.replace(Some(Rc::new(must_stop)));
    let result = catch_unwind(AssertUnwindSafe(work));
    MUST_STOP.set(outer);

    match result {
        Ok(value) => Some(value),
        Err(payload) if payload.is::<Abandoned>() => None,
        Err(payload) => resume_unwind(payload),
    }
}

/// Takes a run to its end with `run_until`, which says whether the run goes on. `None` if it has to stop.
///
/// Software that `is_slow` may need many seconds for one slice of a long run, so it gets the least gap.
pub(super) fn run_in_slices(end: Time, is_slow: bool, mut run_until: impl FnMut(Time) -> bool) -> Option<()> {
    let must_stop = MUST_STOP.with_borrow(Clone::clone);
    let slices = if must_stop.is_some() { LOOKS } else { 1 };
    let gap = if is_slow { LEAST_GAP } else { Duration::from_nanos(end.nanos() / slices).max(LEAST_GAP) };

    let mut now = Time::ZERO;
    while !must_stop.as_ref().is_some_and(|must_stop| must_stop()) {
        now = end.min(now + gap);
        if !run_until(now) || now == end {
            return Some(());
        }
    }
    None
}

/// Leaves the work of [`abandoning_when`].
pub(super) fn unwind() -> ! {
    resume_unwind(Box::new(Abandoned))
}
