//! Numbers that the plan keeps in another unit than the file.

use crate::scenario::described::{Names, Reader, Shape, Text, Value};
use crate::scenario::plain_values::LONGEST;
use squall_core::time::Duration;

/// A number in thousandths.
pub(super) struct Thousandths(u32);
wraps!(Thousandths, u32);

impl Shape for Thousandths {
    const FORM: &'static str = f64::FORM;

    fn read(value: &Value<'_>, reader: &mut Reader<'_>) -> Option<Self> {
        Some(Self((f64::read(value, reader)? * 1e3).round() as u32))
    }

    fn stand_in() -> Self {
        Self(1_000)
    }

    fn write(&self, names: &Names<'_>) -> Text {
        (f64::from(self.0) / 1e3).write(names)
    }
}

/// The mean time between two events, written as their number per second.
pub(super) struct PerSecond(Duration);
wraps!(PerSecond, Duration);

impl Shape for PerSecond {
    const FORM: &'static str = f64::FORM;

    fn read(value: &Value<'_>, reader: &mut Reader<'_>) -> Option<Self> {
        Some(Self(mean_gap(f64::read(value, reader)?)))
    }

    fn stand_in() -> Self {
        Self(Duration::from_secs(1))
    }

    fn write(&self, _: &Names<'_>) -> Text {
        Text::Plain(shortest(1e9 / self.0.nanos() as f64, |rate| mean_gap(rate) == self.0))
    }
}

/// The mean time between two events, from their number per second.
fn mean_gap(rate: f64) -> Duration {
    Duration::from_nanos((1e9 / rate).round().clamp(1.0, LONGEST.nanos() as f64) as u64)
}

/// The shortest number near this one for which something holds.
pub(super) fn shortest(number: f64, is_right: impl Fn(f64) -> bool) -> String {
    let fits = |text: &String| text.parse().is_ok_and(&is_right);
    let short = (0..=17).map(|decimals| format!("{number:.decimals$}")).find(fits);
    // Two roundings may leave the exact quotient a step beside.
    let beside =
        || [number, number.next_up(), number.next_down()].map(|it| it.to_string()).into_iter().find(fits);
    short.or_else(beside).unwrap_or_else(|| number.to_string())
}
