//! Compares a number over pairs of runs with the same seed.

use super::figure::Wish;
use crate::render::page::{BAD, FAINT, GOOD, ODD};
use crate::render::paired::{ERROR, Pairs};
use anstyle::Style;
use serde::Serialize;
use squall_core::statistics::{FEWEST_PAIRS, Interval};

/// An interval needs this many pairs.
pub const FEWEST: usize = FEWEST_PAIRS;

/// The conclusion from a comparison.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Ruling {
    /// The same for every seed.
    Same,
    /// The difference may be chance, given how many numbers are compared.
    NoneShown,
    /// Too few pairs for an interval.
    TooFew,
    /// It got better.
    Better,
    /// It got worse.
    Worse,
    /// It changed; neither direction is better.
    Changed,
}

/// A number before and after, over pairs of runs with the same seed.
#[derive(Clone, Copy, Debug, PartialEq, Serialize)]
pub struct Values {
    /// Number of pairs.
    pub pairs: u64,
    /// The old mean.
    pub old: f64,
    /// The new mean.
    pub new: f64,
    /// The mean of the paired differences.
    pub difference: f64,
    /// 95 % confidence interval of the difference; none with fewer than [`FEWEST`] pairs, or if all differ by
    /// the same.
    pub interval: Option<Interval>,
    /// The conclusion.
    pub ruling: Ruling,
    /// Whether it is a regression.
    pub regressed: bool,
}

impl Values {
    /// Compares old and new values; none without any. `tolerated` is how much worse the number may get before
    /// that is a regression; none if it can't regress.
    ///
    /// With `together` numbers compared at once, chance makes any of them seem better in at most one
    /// comparison of 20, and worse as often.
    pub(crate) fn new(pairs: &Pairs, wish: Wish, together: usize, tolerated: Option<f64>) -> Option<Self> {
        let error = ERROR / together.max(1) as f64;
        let is_more = pairs.rose(0.0, error);
        let ruling = match wish {
            _ if pairs.count() == 0 => return None,
            _ if pairs.old == pairs.new => Ruling::Same,
            _ if pairs.count() < FEWEST => Ruling::TooFew,
            _ if !is_more && !pairs.fell(0.0, error) => Ruling::NoneShown,
            Wish::Neither => Ruling::Changed,
            Wish::More if is_more => Ruling::Better,
            Wish::Less if !is_more => Ruling::Better,
            Wish::More | Wish::Less => Ruling::Worse,
        };
        let regressed = tolerated.is_some_and(|by| match wish {
            Wish::More => pairs.fell(by, error),
            Wish::Less => pairs.rose(by, error),
            Wish::Neither => false,
        });
        let [old, new] = pairs.means();
        let (difference, interval) = (pairs.difference(), pairs.interval());
        Some(Self { pairs: pairs.count() as u64, old, new, difference, interval, ruling, regressed })
    }

    /// The cells of its row in a table: old, new, difference, interval and conclusion.
    pub(super) fn cells(
        &self,
        value: impl Fn(f64) -> String,
        difference: impl Fn(f64) -> String,
    ) -> [String; 5] {
        let interval = match self.interval {
            Some(it) => format!("{} to {}", difference(it.low), difference(it.high)),
            None if self.ruling == Ruling::Same || (self.pairs as usize) < FEWEST => String::new(),
            None => "the same for every seed".into(),
        };
        [value(self.old), value(self.new), difference(self.difference), interval, self.word().0.into()]
    }

    /// The difference and its interval as text.
    pub(super) fn by(&self, text: impl Fn(f64) -> String) -> String {
        let difference = text(self.difference);
        match self.interval {
            Some(it) => format!("{difference}, 95 %: {} to {}", text(it.low), text(it.high)),
            None => difference,
        }
    }

    /// The conclusion in a word.
    pub(super) fn word(&self) -> (&'static str, Style) {
        match self.ruling {
            Ruling::Same => ("the same", FAINT),
            Ruling::NoneShown if self.interval.is_some_and(|it| !it.holds(0.0)) => ("may be chance", FAINT),
            Ruling::NoneShown => ("no clear change", FAINT),
            Ruling::TooFew => ("too few", FAINT),
            Ruling::Better => ("better", GOOD),
            Ruling::Worse if self.regressed => ("regression", BAD),
            Ruling::Worse => ("worse", ODD),
            Ruling::Changed => ("changed", Style::new()),
        }
    }
}

/// A difference with its sign; `text` words its size.
pub(super) fn signed(difference: f64, text: impl Fn(f64) -> String) -> String {
    match difference {
        0.0 => "0".into(),
        ..0.0 => format!("-{}", text(-difference)),
        _ => format!("+{}", text(difference)),
    }
}

/// Explains a table of differences.
pub(super) const LEGEND: [&str; 4] = [
    "old, new: means over the seeds of both reports. pp: percentage points.",
    "no clear change: the interval of the difference contains 0.",
    "may be chance: the interval excludes 0, but among this many figures that can happen by chance.",
    "worse: clearly worse, but tolerated, or in a figure that is never a regression.",
];
