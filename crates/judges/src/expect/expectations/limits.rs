//! The limits and the span of an expectation that measures something.

use super::{Judged, held_if};
use crate::words::format::rounded_alike;
use squall_core::plan::Span;
use squall_core::time::Duration;

/// Both limits are inclusive.
#[derive(Clone, Copy, Debug)]
pub(super) struct Limits<T> {
    pub(super) at_least: Option<T>,
    pub(super) at_most: Option<T>,
    pub(super) during: Span,
}

impl<T: Copy + Ord> Limits<T> {
    /// Judges a measured value, which `why` describes.
    pub(super) fn judge(&self, value: T, why: String) -> Judged {
        held_if(self.allow(value), why)
    }

    pub(super) fn allow(&self, value: T) -> bool {
        self.at_least.is_none_or(|least| value >= least) && self.at_most.is_none_or(|most| value <= most)
    }

    pub(super) fn is_too_little(&self, value: T) -> bool {
        self.at_least.is_some_and(|least| value < least)
    }
}

impl Limits<Duration> {
    /// A measured length for a sentence.
    pub(super) fn shown(&self, length: Duration) -> Duration {
        rounded_alike(length, |length| self.allow(length))
    }
}
