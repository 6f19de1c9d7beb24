//! Differences as text.

use crate::experiment::metric::Unit;
use crate::experiment::{FEWEST, Metric, Ruling, Values};
use crate::render::page::{BAD, FAINT, GOOD, ODD};
use anstyle::Style;

impl Metric {
    /// A difference as text, with its sign; for shares in percentage points.
    pub(crate) fn difference(self, value: f64) -> String {
        signed(value, |size| if self.unit == Unit::Share { points(size / 1e7) } else { self.text(size) })
    }
}

impl Values {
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

/// Percentage points, with at least two significant digits.
pub(super) fn points(value: f64) -> String {
    let digits = (2..6).find(|digits| value * 10_f64.powi(*digits) >= 10.0).unwrap_or(6);
    format!("{value:.*} pp", digits as usize)
}

/// Explains a table of differences.
pub(super) const LEGEND: [&str; 5] = [
    "old, new: means over the seeds of both reports. pp: percentage points.",
    "no clear change: the interval of the difference contains 0.",
    "may be chance: the interval excludes 0, but among this many figures that can happen by chance.",
    "worse: clearly worse, but tolerated, or no regression by itself.",
    "changed: neither direction is better, or it follows from serving less or more, slower or faster.",
];
