//! A circuit breaker: after too many failed calls it lets none through for a while, and then a few as probes.
//!
//! ```text
//!            enough of the last calls failed                 the cool-down is over
//!   closed ─────────────────────────────────▶ open ─────────────────────────────────▶ half-open
//!      ▲                                       ▲                                       │  │
//!      │                                       └─────────── a probe failed ────────────┘  │
//!      └────────────────────────────── as many probes as asked for succeeded ─────────────┘
//! ```
//!
//! It uses no randomness. Call ids rise, so calls made before the end of the cool-down can be told from
//! probes.
//!
//! The result of a probe may never arrive, because the operation has ended. So a half-open breaker allows the
//! same number of probes again after another cool-down.

use crate::ids::CallId;
use crate::rng::Rate;
use crate::time::{Duration, Time};
pub use crate::trace::BreakerState;

/// When a breaker opens, and how it closes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Limits {
    /// Number of last calls that count, from 1 to 64.
    pub window: u32,
    /// Share of the window that has to fail to open the breaker, even if fewer calls were made yet.
    pub open_at: Rate,
    /// Time for which it stays open.
    pub cool_down: Duration,
    /// Number of probes that have to succeed, at least 1.
    pub probes: u32,
}

/// A change of state: the old one, then the new one.
pub type Change = (BreakerState, BreakerState);

/// The breaker of the calls to one peer.
///
/// - While it is closed, `failed` has a bit for each of the last `window` calls, which is 1 if the call
///   failed.
/// - While it is half-open, only calls from `first_probe` on count.
#[derive(Clone, Debug, Default)]
pub struct Breaker {
    state: State,
    failed: u64,
}

#[derive(Clone, Copy, Debug, Default)]
enum State {
    #[default]
    Closed,
    Open {
        until: Time,
    },
    HalfOpen {
        first_probe: CallId,
        succeeded: u32,
        /// Number of probes left until this time, when they are renewed.
        left: u32,
        until: Time,
    },
}

impl Breaker {
    /// Its state.
    pub fn state(&self) -> BreakerState {
        match self.state {
            State::Closed => BreakerState::Closed,
            State::Open { .. } => BreakerState::Open,
            State::HalfOpen { .. } => BreakerState::HalfOpen,
        }
    }

    /// Whether it lets all calls through.
    #[inline]
    pub fn is_closed(&self) -> bool {
        matches!(self.state, State::Closed)
    }

    /// Whether it is open and still cools down.
    pub(crate) fn cools_down(&self, now: Time) -> bool {
        matches!(self.state, State::Open { until } if now < until)
    }

    /// Whether this call may be made now, because the breaker is closed or the call is a probe. Also returns
    /// the change of state, if any.
    pub(crate) fn may_probe(&mut self, call: CallId, limits: &Limits, now: Time) -> (bool, Option<Change>) {
        let round = |first_probe, succeeded| State::HalfOpen {
            first_probe,
            succeeded,
            left: limits.probes - 1,
            until: now + limits.cool_down,
        };
        match &mut self.state {
            State::Closed => (true, None),
            State::Open { until } if now < *until => (false, None),
            State::Open { .. } => {
                self.state = round(call, 0);
                (true, Some((BreakerState::Open, BreakerState::HalfOpen)))
            }
            State::HalfOpen { left: left @ 1.., .. } => {
                *left -= 1;
                (true, None)
            }
            State::HalfOpen { until, .. } if now < *until => (false, None),
            State::HalfOpen { first_probe, succeeded, .. } => {
                self.state = round(*first_probe, *succeeded);
                (true, None)
            }
        }
    }

    /// Notes whether a call was answered in time. Returns the change of state, if any.
    pub fn note(&mut self, call: CallId, answered: bool, limits: &Limits, now: Time) -> Option<Change> {
        match self.state {
            State::Closed => {
                let window = u64::MAX >> (64 - limits.window.clamp(1, 64));
                self.failed = (self.failed << 1 | u64::from(!answered)) & window;
                let failed = u64::from(self.failed.count_ones());
                let opens = !answered && limits.open_at.is_reached(failed, u64::from(limits.window));
                opens.then(|| self.open(BreakerState::Closed, limits, now))
            }
            State::HalfOpen { first_probe, .. } if call < first_probe => None,
            State::HalfOpen { .. } if !answered => Some(self.open(BreakerState::HalfOpen, limits, now)),
            State::HalfOpen { first_probe, succeeded, left, until } if succeeded + 1 < limits.probes => {
                self.state = State::HalfOpen { first_probe, succeeded: succeeded + 1, left, until };
                None
            }
            State::HalfOpen { .. } => {
                *self = Self::default();
                Some((BreakerState::HalfOpen, BreakerState::Closed))
            }
            // The call was made before the breaker opened.
            State::Open { .. } => None,
        }
    }

    fn open(&mut self, from: BreakerState, limits: &Limits, now: Time) -> Change {
        *self = Self { state: State::Open { until: now + limits.cool_down }, failed: 0 };
        (from, BreakerState::Open)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;
    use std::collections::VecDeque;

    fn limits(window: u32, open_at: f64, probes: u32) -> Limits {
        let open_at = Rate::new(open_at).expect("a rate");
        Limits { window, open_at, cool_down: Duration::from_millis(100), probes }
    }

    fn at(millis: u64) -> Time {
        Time::ZERO + Duration::from_millis(millis)
    }

    use BreakerState::{Closed, HalfOpen, Open};

    #[test]
    fn a_breaker_opens_when_enough_of_the_last_calls_failed() {
        let (limits, mut breaker) = (limits(4, 0.5, 1), Breaker::default());
        let mut note = |call, answered| breaker.note(CallId(call), answered, &limits, at(1));
        assert_eq!(note(1, false), None);
        for call in 2..6 {
            assert_eq!(note(call, true), None, "the first failure leaves the window");
        }
        assert_eq!(note(6, false), None);
        assert_eq!(note(7, true), None);
        assert_eq!(note(8, false), Some((Closed, Open)), "two of the last four");
    }

    #[test]
    fn a_breaker_allows_probes_after_its_cool_down() {
        let (limits, mut breaker) = (limits(1, 1.0, 2), Breaker::default());
        assert_eq!(breaker.note(CallId(1), false, &limits, at(0)), Some((Closed, Open)));
        assert_eq!(breaker.may_probe(CallId(2), &limits, at(99)), (false, None));
        assert_eq!(breaker.note(CallId(1), true, &limits, at(99)), None, "made before it opened");
        assert_eq!(breaker.may_probe(CallId(5), &limits, at(100)), (true, Some((Open, HalfOpen))));
        assert_eq!(breaker.note(CallId(4), false, &limits, at(101)), None, "not a probe");
        assert_eq!(breaker.note(CallId(5), true, &limits, at(102)), None, "one of two");
        assert_eq!(breaker.note(CallId(6), false, &limits, at(103)), Some((HalfOpen, Open)));
        assert_eq!(breaker.may_probe(CallId(7), &limits, at(203)), (true, Some((Open, HalfOpen))));
        assert_eq!(breaker.note(CallId(7), true, &limits, at(204)), None);
        assert_eq!(breaker.note(CallId(8), true, &limits, at(204)), Some((HalfOpen, Closed)));
        assert!(breaker.is_closed());
    }

    #[test]
    fn probes_are_renewed_after_another_cool_down() {
        let (limits, mut breaker) = (limits(1, 1.0, 2), Breaker::default());
        breaker.note(CallId(1), false, &limits, at(0));
        let mut may = |call, millis| breaker.may_probe(CallId(call), &limits, at(millis)).0;
        assert_eq!([may(2, 100), may(3, 101), may(4, 102)], [true, true, false]);
        assert_eq!([may(5, 199), may(6, 200)], [false, true], "the first probes have no result");
        assert!(breaker.note(CallId(2), true, &limits, at(201)).is_none());
        assert_eq!(breaker.note(CallId(6), true, &limits, at(201)), Some((HalfOpen, Closed)));
    }

    /// A simple model of the window.
    #[derive(Default)]
    struct Naive {
        window: VecDeque<bool>,
    }

    impl Naive {
        fn opens(&mut self, answered: bool, limits: &Limits) -> bool {
            self.window.push_back(answered);
            if self.window.len() > limits.window as usize {
                self.window.pop_front();
            }
            let failed = self.window.iter().filter(|answered| !**answered).count() as f64;
            !answered && failed >= limits.open_at.as_f64() * f64::from(limits.window) - 1e-9
        }
    }

    proptest! {
        #[test]
        fn the_window_agrees_with_a_simple_model(
            window in 1_u32..=64,
            open_at in 0.01_f64..=1.0,
            results in proptest::collection::vec(any::<bool>(), 0..300),
        ) {
            let limits = limits(window, open_at, 1);
            let (mut breaker, mut naive) = (Breaker::default(), Naive::default());
            for (call, answered) in (1..).zip(results) {
                let opens = breaker.note(CallId(call), answered, &limits, at(0)).is_some();
                prop_assert_eq!(opens, naive.opens(answered, &limits));
                if opens {
                    break;
                }
            }
        }
    }
}
