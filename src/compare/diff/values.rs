//! Differences as text.

use anstyle::Style;
use squall_experiment::metric::Unit;
use squall_experiment::{FEWEST, Metric, Ruling, Values};
use squall_render::page::{BAD, FAINT, GOOD, ODD};

/// A difference as text, with its sign; for shares in percentage points.
pub(crate) fn difference_text(metric: Metric, value: f64) -> String {
    signed(value, |size| if metric.unit == Unit::Share { points(size / 1e7) } else { metric.text(size) })
}

/// The cells of its row in a table: old, new, difference, interval and conclusion.
pub(super) fn value_cells(
    values: &Values,
    value: impl Fn(f64) -> String,
    difference: impl Fn(f64) -> String,
) -> [String; 5] {
    let interval = match values.interval {
        Some(it) => format!("{} to {}", difference(it.low), difference(it.high)),
        None if values.ruling == Ruling::Same || (values.pairs as usize) < FEWEST => String::new(),
        None => "the same for every seed".into(),
    };
    [
        value(values.old),
        value(values.new),
        difference(values.difference),
        interval,
        ruling_word(values).0.into(),
    ]
}

/// The difference and its interval as text.
pub(super) fn change_by(values: &Values, text: impl Fn(f64) -> String) -> String {
    let difference = text(values.difference);
    match values.interval {
        Some(it) => format!("{difference}, 95 %: {} to {}", text(it.low), text(it.high)),
        None => difference,
    }
}

/// The conclusion in a word.
pub(super) fn ruling_word(values: &Values) -> (&'static str, Style) {
    match values.ruling {
        Ruling::Same => ("the same", FAINT),
        Ruling::NoneShown if values.interval.is_some_and(|it| !it.holds(0.0)) => ("may be chance", FAINT),
        Ruling::NoneShown => ("no clear change", FAINT),
        Ruling::TooFew => ("too few", FAINT),
        Ruling::Better => ("better", GOOD),
        Ruling::Worse if values.regressed => ("regression", BAD),
        Ruling::Worse => ("worse", ODD),
        Ruling::Changed => ("changed", Style::new()),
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
