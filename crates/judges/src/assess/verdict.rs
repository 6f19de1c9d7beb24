//! The verdict on a run.

use super::data_safety::DATA_SAFETY;
use super::ending::Ending;
use crate::expect::expectations::{self, Excuse, Expected, Judgement};
use crate::expect::waivers::Waiver;
use serde::{Deserialize, Serialize};
use squall_core::check::{Check, Verdict};
use squall_core::property::Property;
use squall_core::time::Time;
use squall_core::trace::Digest;
use std::fmt;

/// The facts about a run that only its runner knows.
#[derive(Clone, Debug, Default)]
pub struct Outcome {
    /// The file that the scenario was read from.
    pub file: Option<String>,
    /// The digest of all records.
    pub digest: Digest,
    /// When the run ended.
    pub end: Time,
    /// How many events were taken from the queue.
    pub events: u64,
    /// How it came to its end.
    pub ending: Ending,
    /// Whether it was meant to end before its scenario does.
    pub cut: bool,
    /// How a repeat of the run differed, if it did.
    pub nondeterminism: Option<String>,
    /// How many messages wait in the inbox of each node at the end; none where there are no inboxes.
    pub waiting: Vec<u64>,
}

/// The verdict on a run: the gravest thing that happened.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum RunVerdict {
    /// All checks and expectations held.
    #[default]
    Pass,
    /// Nothing happened that could show whether an expectation holds, or the run shows nothing at all: nobody
    /// led or was served.
    Vacuous,
    /// It could not be decided whether a safety property that is owed held, or the run stopped at a limit.
    Undecided,
    /// The run did not do as was expected of it.
    Expectation,
    /// Time stopped because events kept happening at one instant, or the run took more events than allowed.
    Livelock,
    /// The software under test panicked, and broke no other rule; or the run broke off.
    Panicked,
    /// A safety property was violated.
    Safety,
    /// A second run of the same scenario and seed differed: no verdict can be relied on.
    Nondeterminism,
}

impl fmt::Display for RunVerdict {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(match self {
            Self::Pass => "pass",
            Self::Vacuous => "vacuous",
            Self::Undecided => "undecided",
            Self::Expectation => "expectation failed",
            Self::Livelock => "livelock",
            Self::Panicked => "panicked",
            Self::Safety => "safety violated",
            Self::Nondeterminism => "nondeterminism",
        })
    }
}

/// The verdict on a run: the gravest thing that happened. `is_empty` is whether it shows nothing.
pub(super) fn gravest(
    outcome: &Outcome,
    (checks, expectations, waivers): (&[Check], &[Expected], &[Waiver]),
    is_empty: bool,
) -> RunVerdict {
    let is_undecided = |check: &Check| {
        matches!(check.verdict, Verdict::Undecided(_)) && !waivers.iter().any(|waiver| waiver.covers(check))
    };
    let mut failures = failures(checks, expectations, waivers).peekable();
    let is_broken = failures.peek().is_some();
    let is_panic_alone = failures.all(|check| check.name == Property::SoundImplementation.name());
    let any = |verdict| expectations.iter().any(|expected| expected.verdict == verdict);
    if outcome.nondeterminism.is_some() {
        RunVerdict::Nondeterminism
    } else if is_broken && !is_panic_alone {
        RunVerdict::Safety
    } else if is_broken || outcome.ending.failure().is_some() {
        RunVerdict::Panicked
    } else if outcome.ending.livelock().is_some() {
        RunVerdict::Livelock
    } else if any(Judgement::Failed) {
        RunVerdict::Expectation
    } else if outcome.ending.limit().is_some() || checks.iter().any(is_undecided) {
        RunVerdict::Undecided
    } else if any(Judgement::Vacuous) || is_empty {
        RunVerdict::Vacuous
    } else {
        RunVerdict::Pass
    }
}

/// The checks that found a violation without an excuse.
pub(super) fn failures<'a>(
    checks: &'a [Check],
    expected: &'a [Expected],
    waivers: &'a [Waiver],
) -> impl Iterator<Item = &'a Check> {
    let violated = checks.iter().filter(|check| matches!(check.verdict, Verdict::Violated(_)));
    violated.filter(|check| excuse(check, checks, expected, waivers).is_none())
}

/// Why the violation that this check found is no failure of the run; none if it found none, or if it is one.
pub fn excuse(check: &Check, checks: &[Check], expected: &[Expected], waivers: &[Waiver]) -> Option<Excuse> {
    if check.name == DATA_SAFETY {
        return None;
    }

    let is_waived =
        || matches!(check.verdict, Verdict::Violated(_)) && waivers.iter().any(|waiver| waiver.covers(check));
    expectations::excuse(check, checks, expected).or_else(|| is_waived().then_some(Excuse::Waived))
}

/// The waiver of this check's rule; none if there is none, or the rule was violated before it applied.
pub fn waiver<'a>(check: &Check, waivers: &'a [Waiver]) -> Option<&'a Waiver> {
    waivers.iter().find(|waiver| check.name != DATA_SAFETY && waiver.covers(check))
}
