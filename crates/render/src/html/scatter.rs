//! Scatter charts of a time and a rate, both on logarithmic axes.

use super::charts::{Chart, Labels};
use super::frame::{Drawing, Frame, LEFT, line_symbol, n, stack, wide};
use maud::{Html, html};
use squall_core::collections::SharedSort;
use squall_core::time::Duration;
use squall_judges::format::count;

/// Top and bottom of the plot, and the y coordinate of a rate of 0.
const TOP: f64 = 24.0;
const BOTTOM: f64 = 270.0;
const NEVER: f64 = 300.0;
const HEIGHT: f64 = 324.0;

/// A point.
pub struct Dot {
    /// Its time in nanoseconds, at least 1, with its confidence interval.
    pub time: (f64, Option<(f64, f64)>),
    /// Its rate, which may be 0.
    pub rate: f64,
    /// Whether the line goes through it.
    pub on_line: bool,
    /// Its symbol.
    pub look: Look,
    /// Its tooltip.
    pub about: String,
    /// Its label; may be empty.
    pub name: String,
}

/// The symbol of a point, which differs in shape and colour.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Look {
    /// A disk.
    Front,
    /// A ring.
    Other,
    /// A diamond.
    Marked,
}

/// A logarithmic scale for positive values.
#[derive(Clone, Copy)]
pub(super) struct Scale {
    pub(super) values: (f64, f64),
    /// The coordinates of these values.
    pub(super) places: (f64, f64),
}

impl Scale {
    /// A scale that fits these values, with round ends; none without values.
    pub(super) fn around(values: impl Iterator<Item = f64>, places: (f64, f64)) -> Option<Self> {
        let (least, most) =
            values.fold((f64::MAX, 0.0_f64), |(least, most), it| (least.min(it), most.max(it)));
        let decade = |value: f64| libm::pow(10.0, libm::floor(libm::log10(value)));
        (most > 0.0).then(|| {
            let low = [5.0, 2.0, 1.0].iter().map(|step| step * decade(least)).find(|low| *low <= least);
            let high =
                [1.0, 2.0, 5.0, 10.0].iter().map(|step| step * decade(most)).find(|high| *high >= most);
            let low = low.unwrap_or(least);
            Self { values: (low, high.unwrap_or(most).max(low * 2.0)), places }
        })
    }

    /// The same scale, ending at the right of this frame.
    pub(super) fn within(self, frame: Frame) -> Self {
        Self { places: (self.places.0, frame.right()), ..self }
    }

    /// Vertical grid lines for a scale of nanoseconds, with as many labels as fit.
    pub(super) fn grid(self, top: f64, bottom: f64) -> Html {
        let mut free = 0.0;
        let mut label = |tick: f64| {
            let text = Duration::from_nanos(tick.round() as u64).to_string();
            let half = wide(&text) / 2.0 + 5.0;
            (self.at(tick) - half >= free).then(|| {
                free = self.at(tick) + half;
                text
            })
        };
        html! {
            @for tick in self.ticks() {
                path.rule d=(format!("M{} {}V{}", n(self.at(tick)), n(top), n(bottom + 4.0))) {}
                @if let Some(text) = label(tick) { text.faint.middle x=(n(self.at(tick))) y=(n(bottom + 18.0)) { (text) } }
            }
        }
    }

    pub(super) fn at(self, value: f64) -> f64 {
        let ((least, most), (from, to)) = (self.values, self.places);
        let share = (libm::log10(value) - libm::log10(least)) / (libm::log10(most) - libm::log10(least));
        from + (to - from) * share.clamp(0.0, 1.0)
    }

    /// Ticks at 1, 2 and 5 of each decade; only at 1 if there are many decades.
    fn ticks(self) -> Vec<f64> {
        let (least, most) = self.values;
        let steps: &[f64] = if most / least > 1e4 { &[1.0] } else { &[1.0, 2.0, 5.0] };
        let first = libm::floor(libm::log10(least)) as i32;
        let last = libm::ceil(libm::log10(most)) as i32;
        let all = (first..=last)
            .flat_map(|power| steps.iter().map(move |step| step * libm::pow(10.0, power.into())));
        all.filter(|tick| *tick >= least * 0.999 && *tick <= most * 1.001).collect()
    }
}

/// The chart. `axes` are the names of the time and the rate.
pub fn scatter(labels: Labels<'_>, axes: (&str, &str), dots: &[Dot]) -> Html {
    let times = dots.iter().flat_map(|dot| {
        let (time, range) = dot.time;
        let range = range.map_or([time, time], |(low, high)| [low.max(1.0), high]);
        [time.max(1.0), range[0], range[1]]
    });
    let Some(x) = Scale::around(times, (LEFT + 12.0, Frame::WIDE.right())) else { return html! {} };
    Chart::new(labels, |frame| draw(frame, x.within(frame), axes, dots)).picture()
}

fn draw(frame: Frame, x: Scale, axes: (&str, &str), dots: &[Dot]) -> Drawing {
    let rates = dots.iter().map(|dot| dot.rate).filter(|rate| *rate > 0.0);
    let y = Scale::around(rates, (BOTTOM, TOP));
    let place = |dot: &Dot| {
        let below = if dot.rate > 0.0 { y.map(|y| y.at(dot.rate)) } else { None };
        (x.at(dot.time.0.max(1.0)), below.unwrap_or(NEVER))
    };
    let content = html! {
        @if let Some(y) = y {
            @for tick in y.ticks() { (frame.level(y.at(tick), &rate(tick))) }
        }
        (frame.level(NEVER, "never"))
        (x.grid(TOP, NEVER))
        path.line d=(front(dots, &place)) {}
        @for (dot, name) in dots.iter().zip(names(frame, dots, &place)) { (drawn(dot, (place(dot), name), x)) }
    };
    let key = |look, name| (shape(look, (0.0, 0.0), ""), name);
    let keys = [
        key(Look::Front, "front"),
        key(Look::Marked, "present setting"),
        key(Look::Other, "others"),
        (line_symbol("lead"), "95 % interval"),
    ];
    let (across, up) = (format!("→ {} (logarithmic)", axes.0), format!("↑ {} (logarithmic)", axes.1));
    stack([frame.legend(&up, &keys), (HEIGHT, content), frame.legend(&across, &[])])
}

fn rate(value: f64) -> String {
    if value < 1.0 { format!("{value:.3}").trim_end_matches('0').into() } else { count(value.round() as u64) }
}

/// A stepped line through the best points: those above it and to its right are worse.
fn front(dots: &[Dot], place: &dyn Fn(&Dot) -> (f64, f64)) -> String {
    let mut places: Vec<(f64, f64)> = dots.iter().filter(|dot| dot.on_line).map(place).collect();
    places.sort_shared_by(|a, b| a.0.total_cmp(&b.0));
    let mut path = String::new();
    for (x, y) in places {
        path += &if path.is_empty() { format!("M{} {}", n(x), n(y)) } else { format!("H{}V{}", n(x), n(y)) };
    }
    path
}

/// Positions of the labels: beside the points, moved up if they would overlap.
fn names(frame: Frame, dots: &[Dot], place: &dyn Fn(&Dot) -> (f64, f64)) -> Vec<(f64, f64)> {
    const ROW: f64 = 15.0;
    let mut taken: Vec<(f64, f64, f64)> = Vec::new();
    let each = dots.iter().map(|dot| {
        let (x, mut y) = place(dot);
        let length = wide(&dot.name);
        let from = if x + 9.0 + length > frame.right() { (x - 9.0 - length).max(6.0) } else { x + 9.0 };
        y -= 8.0;
        let meets = |y: f64, (other, end, at): &(f64, f64, f64)| {
            from < end + 6.0 && *other < from + length + 6.0 && (y - at).abs() < ROW
        };
        while !dot.name.is_empty() && taken.iter().any(|other| meets(y, other)) {
            y -= ROW;
        }
        taken.extend((!dot.name.is_empty()).then_some((from, from + length, y)));
        (from, y)
    });
    each.collect()
}

fn drawn(dot: &Dot, ((x, y), (from, above)): ((f64, f64), (f64, f64)), scale: Scale) -> Html {
    let whisker = dot.time.1.filter(|_| dot.look != Look::Other);
    let whisker = whisker
        .map(|(low, high)| format!("M{} {}H{}", n(scale.at(low.max(1.0))), n(y), n(scale.at(high.max(1.0)))));
    html! {
        @if let Some(whisker) = whisker { path.lead d=(whisker) {} }
        (shape(dot.look, (x, y), &dot.about))
        @if !dot.name.is_empty() { text.cause x=(n(from)) y=(n(above)) { (dot.name) } }
    }
}

fn shape(look: Look, (x, y): (f64, f64), about: &str) -> Html {
    let tooltip = html! { @if !about.is_empty() { title { (about) } } };
    match look {
        Look::Front => html! { circle.leader.mark cx=(n(x)) cy=(n(y)) r="5" { (tooltip) } },
        Look::Other => html! { circle.edge cx=(n(x)) cy=(n(y)) r="3.5" { (tooltip) } },
        Look::Marked => {
            html! { path.candidate.mark d=(format!("M{} {}l7 7l-7 7l-7 -7z", n(x), n(y - 7.0))) { (tooltip) } }
        }
    }
}
