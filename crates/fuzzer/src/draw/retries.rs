//! Draws rules for retries of clients, and circuit breakers.
//!
//! Each value takes the next word, a random `u64`, from a stream. So the order of the draws must not change.

use super::numbers::{draw_duration, draw_evenly, draw_number, one_in, pick};
use crate::common_values::USUAL_BACKOFF;
use squall_core::plan::{Backoff, Between, Breaker, Budget, Jitter};
use squall_core::rng::{Rate, Stream};
use squall_core::time::Duration;
use std::num::NonZeroU32;

const JITTERS: [Jitter; 4] = [Jitter::NoJitter, Jitter::Full, Jitter::Equal, Jitter::Decorrelated];

/// A client's wait after its first refusal.
const FIRST_WAIT: Between<Duration> =
    Between { least: Duration::from_millis(5), most: Duration::from_millis(100) };

/// The cap on a client's waits.
const LONGEST_WAIT: Between<Duration> =
    Between { least: Duration::from_millis(100), most: Duration::from_secs(2) };

/// One drawn backoff in this many limits attempts. As many have a budget for retries.
const LIMITED_ONE_IN: u64 = 3;

/// The limit on the attempts for one operation, unless the profile has a range.
const ATTEMPTS: Between<u32> = Between { least: 1, most: 20 };

/// The retries that each new operation adds to a budget, in tenths.
const BUDGET_TENTHS: Between<u32> = Between { least: 0, most: 10 };

/// The most retries that a budget can save up.
const BUDGET_BURST: Between<u32> = Between { least: 1, most: 100 };

/// The number of recent calls by which a breaker decides.
const BREAKER_WINDOW: Between<u32> = Between { least: 1, most: 32 };

/// The share of failed calls at which a breaker opens, in tenths.
const BREAKER_TENTHS: Between<u32> = Between { least: 1, most: 10 };

/// The time for which a breaker stays open.
const BREAKER_COOL_DOWN: Between<Duration> =
    Between { least: Duration::from_millis(20), most: Duration::from_secs(2) };

/// The number of trial calls after that time.
const BREAKER_PROBES: Between<u32> = Between { least: 1, most: 3 };

/// Draws the backoff of clients. Only the share `likely` of runs differs from the usual one. If the profile
/// has a range for `attempts`, all of these runs limit them.
pub(super) fn draw_backoff(mut stream: Stream, likely: Rate, attempts: Option<Between<u32>>) -> Backoff {
    if !likely.hits(stream.word()) {
        return USUAL_BACKOFF;
    }

    let jitter = pick(stream.word(), &JITTERS);
    let base = draw_duration(stream.word(), FIRST_WAIT);
    let cap = draw_duration(stream.word(), LONGEST_WAIT);
    let after_silence = one_in(stream.word(), 2);

    // The limit is drawn even if it is not used, so that the budget always gets the same words.
    let limits_attempts = one_in(stream.word(), LIMITED_ONE_IN) || attempts.is_some();
    let limit = draw_number(stream.word(), attempts.unwrap_or(ATTEMPTS));
    let attempts = if limits_attempts { NonZeroU32::new(limit) } else { None };

    let has_budget = one_in(stream.word(), LIMITED_ONE_IN);
    let budget = has_budget.then(|| Budget {
        ratio: draw_tenths(stream.word(), BUDGET_TENTHS),
        burst: draw_number(stream.word(), BUDGET_BURST),
    });

    Backoff { base, cap, jitter, after_silence, attempts, budget }
}

/// Draws a circuit breaker in the share `likely` of runs; `None` in the others.
pub(super) fn draw_breaker(mut stream: Stream, likely: Rate) -> Option<Breaker> {
    if !likely.hits(stream.word()) {
        return None;
    }

    Some(Breaker {
        window: draw_number(stream.word(), BREAKER_WINDOW),
        open_at: draw_tenths(stream.word(), BREAKER_TENTHS),
        cool_down: draw_duration(stream.word(), BREAKER_COOL_DOWN),
        probes: draw_evenly(stream.word(), BREAKER_PROBES),
    })
}

/// A share that is a whole number of tenths from this range, all equally likely.
fn draw_tenths(word: u64, range: Between<u32>) -> Rate {
    let tenths = draw_evenly(word, range);
    Rate::new(f64::from(tenths) / 10.0).expect("at most ten tenths")
}
