//! The chart of the load and the latency over time. **All its sides have the same axes.**

use super::charts::{Chart, TOP};
use super::frame::{Axis, Drawing, Frame, area_symbol, label, line_symbol, n, stack, step};
use super::scatter::Scale;
use crate::load::{Load, Point, Side, Spread, name_of_faults};
use maud::{Html, html};
use squall_judges::format::counted;

/// The bottom of the plot of the load, and of that of the latency.
const LOAD_BOTTOM: f64 = 130.0;
const LATENCY_BOTTOM: f64 = 100.0;

/// The room below a plot for the labels of its times.
const LABELS: f64 = 26.0;

/// The chart of these loads; none if no client asked.
pub(crate) fn load_chart<'a>(sides: &'a [Side<'_>]) -> Option<Chart<'a>> {
    let axes = Axes::around(sides)?;
    let mut about = "Offered operations count when they begin, and served ones when they succeed.".to_owned();
    if let Some(runs @ 2..) = sides.iter().map(|(_, load)| load.runs as u64).max() {
        about += &format!(" Lines are medians of {}, and bands hold nine runs in ten.", counted(runs, "run"));
    }
    Some(Chart::new(("load", "Service over time", &about), move |frame| axes.draw(frame, sides)))
}

#[derive(Clone, Copy)]
pub(super) struct Axes {
    end_ns: u64,
    highest_rate: u64,
    /// Two powers of ten; none if nothing was served.
    latencies: Option<(u64, u64)>,
}

impl Axes {
    pub(super) fn around(sides: &[Side<'_>]) -> Option<Self> {
        let points = sides.iter().flat_map(|(_, load)| &load.points);
        let rates = points.clone().flat_map(|point| [point.offered, point.served]).flatten();
        let decades =
            points.flat_map(|point| point.latencies).flatten().flat_map(|spread| [spread.low, spread.high]);
        let decades = decades.map(|nanos| 10_u64.pow(nanos.max(1).ilog10()));
        Some(Self {
            end_ns: sides.iter().map(|(_, load)| load.end_ns()).max()?,
            highest_rate: rates.map(|rate| rate.high).max()?.max(1),
            latencies: decades.clone().min().zip(decades.max().map(|highest| highest.saturating_mul(10))),
        })
    }

    fn draw(self, frame: Frame, sides: &[Side<'_>]) -> Drawing {
        let faults = name_of_faults(sides);
        let mut keys = vec![(line_symbol("line offered"), "offered"), (line_symbol("line"), "served")];
        keys.extend(faults.as_deref().map(|name| (area_symbol("band"), name)));

        let rates = panels(frame, self.end_ns, sides, &|load, axis| self.rates(load, axis));
        let mut parts = vec![frame.legend("operations per second", &keys), rates];
        parts.extend(self.latency_panels(frame, sides));
        stack(parts)
    }

    /// The legend and the plots of the latency; empty if nothing was served.
    pub(super) fn latency_panels(self, frame: Frame, sides: &[Side<'_>]) -> Vec<Drawing> {
        let Some(range) = self.latencies else { return Vec::new() };
        let keys = [(line_symbol("line"), "median"), (line_symbol("line tail"), "99th percentile")];
        vec![
            frame.legend("latency of those that succeeded (logarithmic)", &keys),
            panels(frame, self.end_ns, sides, &|load, axis| latencies(load, axis, range)),
        ]
    }

    /// The plot of one run's rates, with the area below the served one filled, so that an outage is a gap.
    pub(super) fn filled_rates(self, load: &Load, axis: Axis) -> Drawing {
        let mut outline = format!("M{} {LOAD_BOTTOM}", n(axis.x(0)));
        for (point, steps) in load.points.iter().zip(1..) {
            let y = self.y_of_rate(point.served.map_or(0, |rate| rate.median));
            outline += &format!("V{}H{}", n(y), n(axis.x(steps * load.step_ns)));
        }

        let (height, plot) = self.rates(load, axis);
        (height, html! { path.spread.done d=(format!("{outline}V{LOAD_BOTTOM}z")) {} (plot) })
    }

    fn y_of_rate(self, rate: u64) -> f64 {
        LOAD_BOTTOM - (LOAD_BOTTOM - TOP) * rate as f64 / self.highest_rate as f64
    }

    fn rates(self, load: &Load, axis: Axis) -> Drawing {
        let y = |rate: u64| self.y_of_rate(rate);
        let step = step(self.highest_rate, 5);
        let content = html! {
            @for rate in (0..=self.highest_rate / step).map(|tick| tick * step) {
                (axis.frame.level(y(rate), &(rate as f64 / 1_000.0).to_string()))
            }
            (background(load, axis, LOAD_BOTTOM))
            (curve(load, axis, ("line offered", "follower"), |point| point.offered, &y))
            (curve(load, axis, ("line", "done"), |point| point.served, &y))
        };
        (LOAD_BOTTOM + LABELS, content)
    }
}

/// A plot for each side, below its name. Two stand next to each other where there is room.
pub(super) fn panels<T>(
    frame: Frame,
    end_ns: u64,
    sides: &[(&str, &T)],
    plot: &dyn Fn(&T, Axis) -> Drawing,
) -> Drawing {
    let columns = if frame.width >= 2.0 * Frame::NARROW.width { sides.len().min(2) } else { 1 };
    let frame = Frame { width: frame.width / columns as f64, steps: frame.steps / columns as u64, ..frame };

    stack(sides.chunks(columns).map(|row| {
        let (mut height, mut drawn) = (0.0, html! {});
        for (column, (name, side)) in row.iter().enumerate() {
            let title = (!name.is_empty()).then(|| (20.0, html! { text.name.middle x=(n(frame.width / 2.0)) y="16" { (name) } }));
            let panel;
            (height, panel) = stack(title.into_iter().chain([plot(side, frame.axis(end_ns))]));
            drawn = html! { (drawn) g transform=(format!("translate({} 0)", n(frame.width * column as f64))) { (panel) } };
        }
        (height, drawn)
    }))
}

fn latencies(load: &Load, axis: Axis, (low, high): (u64, u64)) -> Drawing {
    let scale = Scale { values: (low as f64, high as f64), places: (LATENCY_BOTTOM, TOP) };
    let y = |nanos: u64| scale.at(nanos.max(1) as f64);

    // More than six labels would overlap.
    let decades = (low.ilog10()..=high.ilog10()).step_by(((high / low).ilog10() / 6 + 1) as usize);
    let content = html! {
        @for nanos in decades.map(|power| 10_u64.pow(power)) { (axis.frame.level(y(nanos), &label(nanos, nanos))) }
        (background(load, axis, LATENCY_BOTTOM))
        (curve(load, axis, ("line tail", "failed"), |point| point.latencies[1], &y))
        (curve(load, axis, ("line", "done"), |point| point.latencies[0], &y))
    };
    (LATENCY_BOTTOM + LABELS, content)
}

/// The times, and a shade behind each fault.
fn background(load: &Load, axis: Axis, bottom: f64) -> Html {
    html! {
        (axis.ticks(TOP, bottom))
        @for (x, width) in load.faults().into_iter().map(|(from, to)| axis.span(from, to)) {
            rect.band x=(n(x)) y=(n(TOP)) width=(n(width)) height=(n(bottom - TOP)) {}
        }
    }
}

/// A line of steps and its band, with these CSS classes. It has gaps where the value is missing.
fn curve(
    load: &Load,
    axis: Axis,
    (line_class, band_class): (&str, &str),
    value: fn(&Point) -> Option<Spread>,
    y: &dyn Fn(u64) -> f64,
) -> Html {
    let (mut line, mut band, mut is_joined) = (String::new(), String::new(), false);
    for (spread, index) in load.points.iter().map(value).zip(0..) {
        if let Some(Spread { low, median, high }) = spread {
            let [left, right] = [index, index + 1].map(|step| n(axis.x(step * load.step_ns)));
            let start = if is_joined { "V".into() } else { format!("M{left} ") };
            line += &format!("{start}{}H{right}", n(y(median)));
            if high > low {
                band += &format!("M{left} {}H{right}V{}H{left}z", n(y(low)), n(y(high)));
            }
        }
        is_joined = spread.is_some();
    }
    html! {
        @if !band.is_empty() { path class=(format!("spread {band_class}")) d=(band) {} }
        path class=(line_class) d=(line) {}
    }
}
