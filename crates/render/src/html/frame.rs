//! Widths, axes, legends and label positions of charts.

use maud::{Html, html};

/// Left end of the time axis.
pub(super) const LEFT: f64 = 72.0;

/// Height of a line of text.
const LINE: f64 = 18.0;

/// The height and the content of a chart, or of a part of it.
pub(super) type Drawing = (f64, Html);

/// An item of a legend: a symbol of at most 24 by 14 units that is centred on (0, 0), and its meaning.
pub(super) type Key<'a> = (Html, &'a str);

/// The room for a chart. Pages have each chart in two widths, since a scaled one would be too small to read
/// on a phone.
#[derive(Clone, Copy)]
pub(super) struct Frame {
    /// Its CSS class, and the suffix of ids in it.
    pub(super) name: &'static str,
    pub(super) width: f64,
    /// Maximum number of steps on the horizontal axis.
    pub(super) steps: u64,
}

impl Frame {
    pub(super) const WIDE: Self = Self { name: "wide", width: 1000.0, steps: 10 };
    pub(super) const NARROW: Self = Self { name: "narrow", width: 400.0, steps: 5 };

    /// Right end of the horizontal axis.
    pub(super) fn right(self) -> f64 {
        self.width - 28.0
    }

    /// A linear axis from 0 to `end`.
    pub(super) fn axis(self, end: u64) -> Axis {
        Axis { frame: self, end: end.max(1) }
    }

    /// A horizontal grid line with its label.
    pub(super) fn level(self, y: f64, text: &str) -> Html {
        html! {
            path.rule d=(format!("M{} {}H{}", n(LEFT), n(y), n(self.right()))) {}
            text.faint.end x=(n(LEFT - 6.0)) y=(n(y + 4.0)) { (text) }
        }
    }

    /// A caption and a legend, wrapped into lines.
    pub(super) fn legend(self, caption: &str, keys: &[Key<'_>]) -> Drawing {
        let mut lines: Vec<String> = Vec::new();
        for word in caption.split_whitespace() {
            match lines.last_mut().filter(|line| wide(line) + wide(word) + 12.0 < self.width) {
                Some(line) => *line += &format!(" {word}"),
                None => lines.push(word.into()),
            }
        }
        let baseline = |row: usize| 14.0 + LINE * row as f64;
        let (mut x, mut rows) = (self.width, lines.len());
        let mut place = |name: &str| {
            let width = 42.0 + wide(name);
            if x + width > self.width {
                (x, rows) = (6.0, rows + 1);
            }
            x += width;
            (x - width, baseline(rows - 1))
        };
        let content = html! {
            @for (row, line) in lines.iter().enumerate() { text.faint x="6" y=(n(baseline(row))) { (line) } }
            @for (symbol, name) in keys {
                @let (x, y) = place(name);
                g transform=(format!("translate({} {})", n(x + 12.0), n(y - 4.0))) { (symbol) }
                text x=(n(x + 28.0)) y=(n(y)) { (name) }
            }
        };
        (LINE * rows as f64 + 4.0, content)
    }
}

/// Drawings one below the other.
pub(super) fn stack(parts: impl IntoIterator<Item = Drawing>) -> Drawing {
    let add = |(top, above): Drawing, (height, part): Drawing| {
        (top + height, html! { (above) g transform=(format!("translate(0 {})", n(top))) { (part) } })
    };
    parts.into_iter().reduce(add).unwrap_or_default()
}

/// The symbol of a line of this CSS class.
pub(super) fn line_symbol(class: &str) -> Html {
    html! { path class=(class) d="M-12 0h24" {} }
}

/// The symbol of an area of this CSS class.
pub(super) fn area_symbol(class: &str) -> Html {
    html! { path class=(class) d="M-7 -7h16v14h-16z" {} }
}

/// Approximate width of a letter.
const LETTER: f64 = 7.2;

/// A coordinate with at most one decimal.
pub(super) fn n(value: f64) -> String {
    let text = format!("{value:.1}");
    text.strip_suffix(".0").map_or(text.clone(), str::to_owned)
}

/// Approximate width of a label.
pub(super) fn wide(text: &str) -> f64 {
    text.chars().count() as f64 * LETTER
}

/// The time axis.
#[derive(Clone, Copy)]
pub(super) struct Axis {
    pub(super) frame: Frame,
    /// Its end in nanoseconds, at least 1.
    pub(super) end: u64,
}

impl Axis {
    /// The x coordinate of a time.
    pub(super) fn x(self, nanos: u64) -> f64 {
        LEFT + (self.frame.right() - LEFT) * nanos.min(self.end) as f64 / self.end as f64
    }

    /// The x coordinate and width of a period, wide enough to be visible.
    pub(super) fn span(self, from: u64, to: u64) -> (f64, f64) {
        let x = self.x(from);
        (x, (self.x(to) - x).max(1.5))
    }

    /// Grid lines and labels of the axis.
    pub(super) fn ticks(self, top: f64, bottom: f64) -> Html {
        self.ticks_with(top, bottom, label)
    }

    /// The same for other values than times. `label` gets a value and the step between two ticks.
    pub(super) fn ticks_with(self, top: f64, bottom: f64, label: fn(u64, u64) -> String) -> Html {
        let step = step(self.end, self.frame.steps);
        html! {
            path.rule d=(format!("M{} {}H{}", n(LEFT), n(bottom), n(self.frame.right()))) {}
            @for at in (0..=self.end / step).map(|tick| tick * step) {
                path.rule d=(format!("M{} {}V{}", n(self.x(at)), n(top), n(bottom + 4.0))) {}
                text.faint.middle x=(n(self.x(at))) y=(n(bottom + 18.0)) { (label(at, step)) }
            }
        }
    }
}

/// A round number that divides `end` into at most `parts` parts.
pub(super) fn step(end: u64, parts: u64) -> u64 {
    let decades = std::iter::successors(Some(1_u64), |decade| Some(decade.saturating_mul(10)));
    let mut steps = decades.flat_map(|decade| [1, 2, 5].map(|step| decade.saturating_mul(step)));
    steps.find(|step| step.saturating_mul(parts) >= end).expect("the steps never end")
}

/// The label of a tick, in the unit of the steps.
pub(super) fn label(at: u64, step: u64) -> String {
    let (unit, name) = match step {
        1_000_000_000.. => (1_000_000_000, "s"),
        1_000_000.. => (1_000_000, "ms"),
        1_000.. => (1_000, "us"),
        _ => (1, "ns"),
    };
    if at == 0 { "0".into() } else { format!("{}{name}", at / unit) }
}

/// Assigns each extent to one of at most `most` rows so that none overlap; none for those without room.
pub(super) fn rows(extents: impl Iterator<Item = (f64, f64)>, most: usize) -> Vec<Option<usize>> {
    let mut taken: Vec<Vec<(f64, f64)>> = Vec::new();
    let place = |(from, to): (f64, f64)| {
        let is_free =
            |row: &Vec<(f64, f64)>| row.iter().all(|(begin, end)| to + 6.0 <= *begin || *end + 6.0 <= from);
        let free = taken.iter().position(is_free);
        if free.is_none() && taken.len() < most {
            taken.push(Vec::new());
        }
        let row = free.or_else(|| taken.iter().position(Vec::is_empty))?;
        taken[row].push((from, to));
        Some(row)
    };
    extents.map(place).collect()
}
