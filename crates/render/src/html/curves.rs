//! Charts that compare distributions: for each the share that is greater than a given time.
//!
//! **Both axes are logarithmic, to show the tails.** Only cells that differ on one axis share a chart, and
//! all charts of a quantity have the same scales, so that they can be compared by eye.

use super::charts::{Chart, Labels, TOP, tidy};
use super::frame::{Drawing, Frame, LEFT, line_symbol, n, stack};
use super::scatter::Scale;
use maud::html;

/// Maximum number of curves in a chart: six colours, solid and dashed.
pub const MOST: usize = 12;

/// Height of a plot.
const PLOT: f64 = 190.0;
/// Smaller steps are invisible.
const NEAR: f64 = 0.9;

/// A distribution.
pub struct Curve<'a> {
    /// Its name.
    pub name: &'a str,
    /// Times in nanoseconds, in order, each with the number of samples that took longer.
    pub steps: &'a [(u64, u64)],
    /// Number of samples. Those beyond the last step took longer than any known time.
    pub of: u64,
}

/// The common scales of several charts.
#[derive(Clone, Copy)]
pub struct Axes {
    time: Scale,
    /// The lowest share on the axis: half of the smallest possible one.
    least: f64,
}

impl Axes {
    /// Scales that fit all curves; none if no time is known.
    pub fn around<'a>(all: impl Iterator<Item = &'a Curve<'a>> + Clone) -> Option<Self> {
        let times = all.clone().flat_map(|curve| curve.steps).map(|(nanos, _)| (*nanos).max(1) as f64);
        let most = all.map(|curve| curve.of).max()?.max(10);
        Some(Self { time: Scale::around(times, (LEFT, Frame::WIDE.right()))?, least: 0.5 / most as f64 })
    }

    /// The y coordinate of a share. 0 is at the bottom.
    fn y(self, share: f64) -> f64 {
        let depth = libm::log10(share.max(self.least)) / libm::log10(self.least);
        TOP + PLOT * depth
    }

    /// The shares with grid lines: all, half, and each power of ten.
    fn levels(self) -> Vec<f64> {
        let powers = std::iter::successors(Some(0.1), |share| Some(share / 10.0));
        [1.0, 0.5].into_iter().chain(powers.take_while(|share| *share >= self.least)).collect()
    }
}

/// A chart of at most [`MOST`] distributions; `by` says how they differ.
pub fn curves<'a>(labels: Labels<'_>, by: String, axes: Axes, all: &'a [Curve<'_>]) -> Chart<'a> {
    Chart::new(labels, move |frame| draw(frame, &by, axes, all))
}

fn draw(frame: Frame, by: &str, axes: Axes, all: &[Curve<'_>]) -> Drawing {
    let axes = Axes { time: axes.time.within(frame), ..axes };
    let content = html! {
        @for share in axes.levels() { (frame.level(axes.y(share), &tidy(share))) }
        (axes.time.grid(TOP, TOP + PLOT))
        @for (place, curve) in all.iter().enumerate() {
            path class=(class(place)) d=(line(frame, curve, axes)) { title { (curve.name) } }
        }
    };
    let keys: Vec<_> =
        all.iter().enumerate().map(|(place, curve)| (line_symbol(&class(place)), curve.name)).collect();
    let caption = format!("share of trials that took longer{by} (both axes logarithmic)");
    stack([frame.legend(&caption, &keys), (TOP + PLOT + 26.0, content)])
}

/// The CSS class of a line.
pub(super) fn class(place: usize) -> String {
    let dashes = if place % MOST < MOST / 2 { "" } else { " dashed" };
    format!("line c{}{dashes}", place % (MOST / 2))
}

/// The path of a line. It continues to the edge if some samples took longer than any known time.
fn line(frame: Frame, curve: &Curve<'_>, axes: Axes) -> String {
    let mut path = format!("M{} {}", n(LEFT), n(TOP));
    let (mut x, mut y) = (LEFT, TOP);
    let mut waits = None;
    for (nanos, longer) in curve.steps {
        let next = axes.time.at((*nanos).max(1) as f64);
        let below = axes.y(*longer as f64 / curve.of.max(1) as f64);
        waits = Some((next, below));
        if next - x >= NEAR || below - y >= NEAR {
            path += &format!("H{}V{}", n(next), n(below));
            (x, y, waits) = (next, below, None);
        }
    }
    if let Some((next, below)) = waits {
        path += &format!("H{}V{}", n(next), n(below));
    }
    if curve.steps.last().is_none_or(|(_, longer)| *longer > 0) {
        path += &format!("H{}", n(frame.right()));
    }
    path
}
