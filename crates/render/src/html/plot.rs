//! Plots of a figure against the values of a field. These need not be numbers, so they are evenly spaced.

use super::charts::{BOTTOM, Chart, TOP};
use super::curves::class;
use super::frame::{Drawing, Frame, LEFT, line_symbol, n, rows, stack, step, wide};
use maud::{Html, html};
use squall_core::statistics::Interval;
use squall_experiment::Metric;

/// Lines are this far apart sideways, so that their intervals don't hide each other.
const SHIFT: f64 = 5.0;

/// The labels of values take up to this many rows, each of this height.
const ROWS_OF_LABELS: usize = 3;
const ROW: f64 = 17.0;

pub(crate) struct Plot {
    pub(crate) title: String,
    pub(crate) caption: String,
    pub(crate) metric: Metric,
    pub(crate) values: Vec<String>,
    pub(crate) lines: Vec<Line>,
}

/// It has a point for each value whose runs have the figure.
pub(crate) struct Line {
    pub(crate) name: String,
    pub(crate) points: Vec<Option<Point>>,
}

pub(crate) struct Point {
    pub(crate) value: f64,
    pub(crate) interval: Option<Interval>,
    pub(crate) is_lower_bound: bool,
}

impl Plot {
    pub(crate) fn chart(&self) -> Chart<'_> {
        let id = format!("plot-{}", self.metric.name.replace([' ', '\''], "-"));
        Chart::new((&id, &self.title, &self.caption), |frame| {
            let named = self.lines.iter().enumerate().filter(|(_, line)| !line.name.is_empty());
            let keys = Vec::from_iter(named.map(|(place, line)| (line_symbol(&class(place)), &*line.name)));
            let title = (ROW + 14.0, html! { text.name x="6" y="26" { (self.title) } });
            stack([title, frame.legend(&self.caption, &keys), self.body(frame), self.labels(frame)])
        })
    }

    fn x(&self, place: usize, frame: Frame) -> f64 {
        LEFT + (frame.right() - LEFT) * (place as f64 + 0.5) / self.values.len() as f64
    }

    fn body(&self, frame: Frame) -> Drawing {
        let points = self.lines.iter().flat_map(|line| &line.points).flatten();
        let highest = points.map(|point| point.interval.map_or(point.value, |interval| interval.high));
        let highest = highest.fold(1.0, f64::max).ceil() as u64;
        let step = step(highest, 5);
        let levels = highest.div_ceil(step);
        let y = |value: f64| BOTTOM - (BOTTOM - TOP) * value / (levels as f64 * step as f64);

        let content = html! {
            @for value in (0..=levels).map(|level| level as f64 * step as f64) {
                (frame.level(y(value), &self.metric.text(value)))
            }
            @for number in 0..self.lines.len() { (self.line(number, frame, &y)) }
        };
        (BOTTOM + 4.0, content)
    }

    fn line(&self, number: usize, frame: Frame, y: &dyn Fn(f64) -> f64) -> Html {
        let shift = SHIFT * (number as f64 - (self.lines.len() - 1) as f64 / 2.0);
        let known = self.lines[number].points.iter().enumerate();
        let points = Vec::from_iter(
            known.filter_map(|(place, point)| Some((self.x(place, frame) + shift, point.as_ref()?))),
        );
        let corners =
            Vec::from_iter(points.iter().map(|(x, point)| format!("{},{}", n(*x), n(y(point.value)))));

        html! {
            g class=(class(number)) {
                polyline points=(corners.join(" ")) {}
                @for (x, point) in &points {
                    @if let Some(Interval { low, high }) = point.interval {
                        path d=(format!("M{} {}h8m-4 0V{}m-4 0h8", n(x - 4.0), n(y(low)), n(y(high)))) {}
                    }
                    circle cx=(n(*x)) cy=(n(y(point.value))) r="2.5" { title { (self.metric.text(point.value)) } }
                }
            }
            @for (x, point) in points.iter().filter(|(_, point)| point.is_lower_bound) {
                text.end x=(n(x - 6.0)) y=(n(y(point.value) + 4.0)) { "≥" }
            }
        }
    }

    fn labels(&self, frame: Frame) -> Drawing {
        let extents = Vec::from_iter(self.values.iter().enumerate().map(|(place, value)| {
            let left = (self.x(place, frame) - wide(value) / 2.0).min(frame.width - wide(value)).max(0.0);
            (left, left + wide(value))
        }));
        let rows = rows(extents.iter().copied(), ROWS_OF_LABELS);
        let content = html! {
            @for ((value, (left, right)), row) in self.values.iter().zip(&extents).zip(&rows) {
                @if let Some(row) = row {
                    text.faint.middle x=(n((left + right) / 2.0)) y=(n(ROW * (row + 1) as f64)) { (value) }
                }
            }
        };
        (ROW * (rows.iter().flatten().max().unwrap_or(&0) + 1) as f64 + 6.0, content)
    }
}
