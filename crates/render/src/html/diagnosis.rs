//! The page about the logs of real clusters.

use super::charts::Chart;
use super::frame::{Drawing, Frame, n, wide};
use super::{blocks, headed, page};
use crate::diagnosis::timeline::{Lane, Shows, lanes, tick};
use crate::diagnosis::{PAGE_ROWS, findings, history, standing};
use crate::page::{NO_KINDS, Page};
use crate::{diagnosis, page as document};
use maud::{Html, html};
use squall_logs::{Cluster, Diagnosis};

/// Height of a lane, and of the bars in it.
const LANE: f64 = 26.0;
const BAR: f64 = 18.0;
/// Minimum width of a bar.
const THIN: f64 = 2.0;

pub fn render(found: &Diagnosis, simulated: &dyn Fn(&mut Page<'_>)) -> String {
    let body = html! {
        @if found.clusters.is_empty() { h1 { "etcd" } }
        @if let Some(warning) = diagnosis::several(found) { p { (warning) } }
        @for (at, cluster) in diagnosis::in_order(found).into_iter().enumerate() {
            h1 { (diagnosis::title(cluster)) }
            p.faint { (diagnosis::period(cluster)) }
            (part(|page| standing::fill(page, cluster)))
            (part(|page| findings::fill(page, cluster, PAGE_ROWS)))
            (part(|page| standing::fill_steps(page, cluster)))
            (part(|page| findings::other_complaints(page, cluster, PAGE_ROWS)))
            @if history::is_known(cluster) {
                (timeline(cluster, at))
                (part(|page| history::fill(page, cluster, PAGE_ROWS)))
                (lines_of_outages(cluster))
            }
            h2 { "Cluster" }
            (headed("Cluster", &diagnosis::facts(cluster)))
        }
        (part(simulated))
        p.faint { (diagnosis::read(found)) }
    };
    page("Diagnosis of a cluster's logs", &body)
}

fn lines_of_outages(cluster: &Cluster) -> Html {
    let outages = history::outages(cluster);
    html! {
        @if !outages.is_empty() {
            details {
                summary { "The lines behind each outage" }
                @for outage in outages.iter().take(PAGE_ROWS) {
                    h3 { (outage.from.day()) " " (outage.from.clock()) ": " (outage.why.summary) }
                    (part(|page| findings::evidence(page, cluster, &outage.why.evidence)))
                    @if let Some(kept) = outage.kept_going_by {
                        p { "What kept it going: " (kept.summary) "." }
                        (part(|page| findings::evidence(page, cluster, &kept.evidence)))
                    }
                }
            }
        }
    }
}

fn part(fill: impl FnOnce(&mut Page<'_>)) -> Html {
    blocks(&document::blocks(NO_KINDS, fill))
}

fn timeline(cluster: &Cluster, number: usize) -> Html {
    let lanes = lanes(cluster);
    let about = "Who led, when clients could not write, and who was not serving; times in UTC.";
    let id = format!("timeline-{number}");
    let chart = Chart::new((&id, "Timeline", about), |frame| draw(frame, cluster, &lanes));
    html! { @if !lanes.is_empty() { (chart.captioned()) } }
}

fn draw(frame: Frame, cluster: &Cluster, lanes: &[Lane]) -> Drawing {
    let left = lanes.iter().map(|lane| wide(&lane.name)).fold(0.0, f64::max) + 14.0;
    let (right, bottom) = (frame.right() - 14.0, LANE * lanes.len() as f64 + 8.0);
    let length = (cluster.until - cluster.from).micros().max(1);
    let x = |micros: u64| left + (right - left) * micros.min(length) as f64 / length as f64;
    let steps = (((right - left) / 110.0) as u64).max(1);
    // Bars that touch are joined, so that the size of the page does not grow with their number.
    let bars = |lane: &Lane| {
        let mut bars: Vec<(f64, f64)> = Vec::new();
        for (from, until) in
            lane.periods.iter().map(|(from, until)| (x(*from), x(*until).max(x(*from) + THIN)))
        {
            match bars.last_mut().filter(|(_, end)| from <= *end) {
                Some((_, end)) => *end = end.max(until),
                None => bars.push((from, until)),
            }
        }
        bars
    };
    let content = html! {
        @for micros in (0..=steps).map(|step| length / steps * step) {
            path.rule d=(format!("M{} 4V{}", n(x(micros)), n(bottom + 4.0))) {}
            text.faint.middle x=(n(x(micros))) y=(n(bottom + 18.0)) { (tick(cluster, micros)) }
        }
        @for (row, lane) in lanes.iter().enumerate() {
            @let top = 8.0 + LANE * row as f64;
            @let class = match lane.shows {
                Shows::Leader => "leader",
                Shows::Outages => "vacant",
                Shows::Trouble => "pre",
            };
            text.end x=(n(left - 8.0)) y=(n(top + 13.0)) { (lane.name) }
            @for (from, until) in bars(lane) {
                @if lane.shows == Shows::Outages {
                    rect.vacancy x=(n(from)) y="4" width=(n(until - from)) height=(n(bottom - 4.0)) {}
                }
                rect class=(class) x=(n(from)) y=(n(top)) width=(n(until - from)) height=(n(BAR)) {}
            }
        }
    };
    (bottom + 28.0, content)
}
