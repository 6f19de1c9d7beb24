//! Charts: periods without a leader, client operations over time, and what became of messages.

use super::frame::{Drawing, Frame, LEFT, area_symbol, line_symbol, n, stack};
use super::scatter::Scale;
use super::{PICTURE_STYLE, load_chart, tables};
use crate::load::Load;
use crate::over_time;
use crate::times::short_ns;
use maud::{Html, html};
use squall_core::statistics::median;
use squall_judges::format::{count, counted, short};
use squall_report::Report;

/// A distribution needs this many periods.
const LEAST: usize = 2;
/// Top and bottom of a plot.
pub(super) const TOP: f64 = 10.0;
pub(super) const BOTTOM: f64 = 182.0;
pub(super) const HEIGHT: f64 = 210.0;

/// Id, title and description of a chart.
pub(super) type Labels<'a> = (&'a str, &'a str, &'a str);

/// A chart that can be drawn in any width.
pub struct Chart<'a> {
    id: String,
    title: String,
    about: String,
    draw: Box<dyn Fn(Frame) -> Drawing + 'a>,
}

impl<'a> Chart<'a> {
    pub(super) fn new((id, title, about): Labels<'_>, draw: impl Fn(Frame) -> Drawing + 'a) -> Self {
        Self { id: id.into(), title: title.into(), about: about.into(), draw: Box::new(draw) }
    }

    /// The chart in both widths. The style sheet shows the one that fits.
    pub fn picture(&self) -> Html {
        html! { div.picture { @for frame in [Frame::WIDE, Frame::NARROW] { (self.svg(frame, (self.draw)(frame))) } } }
    }

    /// The same with its description below it.
    pub(crate) fn captioned(&self) -> Html {
        html! { (self.picture()) p.faint { (self.about) } }
    }

    /// The chart as an SVG file, with its own colours and a light background.
    pub fn file(&self) -> String {
        let (height, content) = (self.draw)(Frame::WIDE);
        let content = html! {
            style { (PICTURE_STYLE) }
            rect.ground width=(n(Frame::WIDE.width)) height=(n(height)) {}
            (content)
        };
        self.svg(Frame::WIDE, (height, content)).into_string() + "\n"
    }

    fn svg(&self, frame: Frame, (height, content): Drawing) -> Html {
        let view = format!("0 0 {} {}", n(frame.width), n(height));
        let [title_id, about_id] =
            ["title", "about"].map(|part| format!("{}-{part}-{}", self.id, frame.name));
        html! {
            svg xmlns="http://www.w3.org/2000/svg" data-generator="Squall" class=(frame.name) viewBox=(view) role="img" aria-labelledby=(format!("{title_id} {about_id}")) {
                title id=(title_id) { (self.title) }
                desc id=(about_id) { (self.about) }
                (content)
            }
        }
    }
}

/// The distribution of periods without a leader, of a `kind` such as failovers; none if there are too few.
/// `marks` are confidence intervals: the share of longer periods, and two lengths.
pub(super) fn vacancies(
    title: &str,
    kind: &str,
    lengths: Vec<Option<u64>>,
    marks: Vec<(f64, (u64, u64))>,
) -> Option<Chart<'static>> {
    // An unfinished period has no length, and is longer than any time in the chart.
    let all = lengths.len();
    let mut lengths: Vec<u64> = lengths.into_iter().flatten().collect();
    if lengths.len() < LEAST {
        return None;
    }
    lengths.sort_unstable();
    let range = match all - lengths.len() {
        0 => format!(
            "Half lasted at most {}, the longest {}",
            short_ns(median(&lengths).unwrap_or(0)),
            short_ns(lengths[all - 1])
        ),
        unfinished => format!("Unfinished: {}", count(unfinished as u64)),
    };
    let kind = kind.to_lowercase();
    let about =
        format!("The share of {} {kind} that lasted longer than a given time. {range}.", count(all as u64));
    Some(Chart::new(("vacancies", title, &about), move |frame| {
        distribution(frame, &kind, &lengths, all as f64, &marks)
    }))
}

/// The chart of `all` periods, given the sorted lengths of the finished ones.
fn distribution(frame: Frame, kind: &str, lengths: &[u64], all: f64, marks: &[(f64, (u64, u64))]) -> Drawing {
    let mut least = 0.1;
    while least > 1.0 / all {
        least /= 10.0;
    }
    let scale = Scale { values: (least, 1.0), places: (BOTTOM, TOP) };
    let axis = frame.axis(lengths.last().map_or(1, |last| last.saturating_add(last / 20)));
    let mut path = format!("M{} {}", n(LEFT), n(TOP));
    let mut drawn = LEFT;
    for (shorter, length) in lengths.iter().enumerate() {
        let (x, left) = (axis.x(*length), all - shorter as f64 - 1.0);
        // Smaller steps are invisible.
        if x - drawn >= 0.3 || left <= 20.0 {
            let y = if left > 0.0 { scale.at(left / all) } else { BOTTOM };
            path += &format!("H{}V{}", n(x), n(y));
            drawn = x;
        }
    }
    if all > lengths.len() as f64 {
        path += &format!("H{}", n(frame.right()));
    }
    let levels = std::iter::successors(Some(1.0), |share| (*share > least * 1.5).then(|| share / 10.0));
    let whiskers: String = marks
        .iter()
        .map(|(share, (low, high))| {
            let (y, (low, width)) = (scale.at(*share), axis.span(*low, *high));
            format!("M{0} {1}v8M{0} {2}h{3}M{4} {1}v8", n(low), n(y - 4.0), n(y), n(width), n(low + width))
        })
        .collect();
    let content = html! {
        @for share in levels { (axis.frame.level(scale.at(share), &tidy(share))) }
        (axis.ticks(TOP, BOTTOM))
        path.line d=(path) {}
        @if !whiskers.is_empty() { path.lead d=(whiskers) {} }
    };
    let key = (!marks.is_empty()).then(|| (line_symbol("lead"), "95 % interval of a percentile"));
    let caption = format!("share of {kind} that lasted longer than this (logarithmic)");
    stack([frame.legend(&caption, key.as_slice()), (HEIGHT, content)])
}

/// Named parts of a whole, and a function that formats their sizes.
pub(super) type Parts<'a> = (&'a [(String, u64)], &'a dyn Fn(u64) -> String);

/// A bar with this name, divided into parts; nothing unless there are several.
pub(super) fn bar(labels: Labels<'_>, name: &str, parts: Parts<'_>) -> Html {
    html! { @if parts.0.len() > 1 { (Chart::new(labels, |frame| stacked(frame, name, parts)).captioned()) } }
}

/// A share in percent, without trailing zeros.
pub(super) fn tidy(share: f64) -> String {
    let percent = share * 100.0;
    let text = format!("{percent:.6}");
    format!("{} %", text.trim_end_matches('0').trim_end_matches('.'))
}

/// Client operations over time, and their latency.
pub(super) fn service(report: &Report) -> Html {
    let load = Load::of_run(report);
    let sides = [("", &load)];
    let Some(chart) = load_chart(&sides) else { return html! {} };
    let clients = &report.clients;
    html! {
        h2 { "Service over time" }
        @if clients.outages > 0 {
            p { "Clients had no service for " (short(clients.downtime)) ", in " (counted(clients.outages, "outage")) "." }
        }
        (chart.captioned())
        @if let Some(timelines) = &report.timeline {
            details {
                summary { "The same as a table" }
                (tables::table("Operations by when they ended", &over_time::service(timelines)))
            }
        }
    }
}

/// What became of the messages between nodes.
pub(super) fn frames(report: &Report) -> Html {
    let bars = over_time::frames(report);
    if bars.is_empty() {
        return html! {};
    }
    let about = "Messages between nodes. The first bar shows how many were delivered, including duplicates, and how many were lost; \
         the others show why messages were lost or rejected.";
    let draw = |frame| stack(bars.iter().map(|(bar, parts)| stacked(frame, bar, (parts, &count))));
    html! {
        h2 { "Messages between nodes" }
        (Chart::new(("frames", "Messages between nodes", about), draw).captioned())
        (tables::table("The same as a table", &over_time::frames_table(&bars)))
    }
}

/// A bar with its parts, below a legend that names them in the same order.
fn stacked(frame: Frame, bar: &str, (parts, shown): Parts<'_>) -> Drawing {
    const CLASSES: [&str; 6] = ["done", "failed", "pre", "vacant", "follower", "fault"];
    let all: u64 = parts.iter().map(|(_, size)| *size).sum::<u64>().max(1);
    let names: Vec<String> = parts.iter().map(|(name, size)| format!("{name}: {}", shown(*size))).collect();
    let (mut x, mut keys, mut drawn) = (6.0, Vec::new(), Vec::new());
    for (((_, size), name), class) in parts.iter().zip(&names).zip(CLASSES.iter().cycle()) {
        let width = ((frame.right() - 6.0) * *size as f64 / all as f64).max(2.0);
        drawn.push(html! { rect class=(format!("mark {class}")) x=(n(x)) width=(n(width)) height="20" { title { (name) } } });
        keys.push((area_symbol(class), name.as_str()));
        x += width;
    }
    stack([frame.legend(bar, &keys), (30.0, html! { @for part in drawn { (part) } })])
}
