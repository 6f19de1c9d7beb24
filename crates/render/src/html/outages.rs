//! The chart that compares single runs: their service over time, and below it their exact outages.
//!
//! The load is drawn in steps, which would hide a short outage. A run without clients has no load, so only
//! its periods without a leader are drawn.

use super::charts::{Chart, Labels};
use super::frame::{Axis, Drawing, Frame, LEFT, area_symbol, line_symbol, n, stack, wide};
use super::load::{Axes, panels};
use crate::load::Load;
use crate::times::short_ns;
use maud::html;
use squall_core::time::Time;
use squall_experiment::batch::course::period_of;
use squall_report::Report;

/// Height of a lane, and of the bars in it.
const LANE: f64 = 20.0;
const BAR: f64 = 12.0;

/// The room between a bar and its label.
const GAP: f64 = 6.0;

/// A beginning and an end in nanoseconds.
type Period = (u64, u64);

/// What the chart needs of one run.
pub struct Service {
    load: Load,
    end_ns: u64,
    faults: Vec<Period>,
    outages: Vec<Period>,
    leaderless: Vec<Period>,
    has_groups: bool,
}

/// The chart of these named runs, on shared axes.
pub fn outage_chart<'a>(labels: Labels<'_>, runs: &'a [(&str, &Service)], with_latency: bool) -> Chart<'a> {
    Chart::new(labels, move |frame| draw(frame, runs, with_latency))
}

fn draw(frame: Frame, runs: &[(&str, &Service)], with_latency: bool) -> Drawing {
    let end_ns = runs.iter().map(|(_, run)| run.end_ns).max().unwrap_or(0);
    let loads: Vec<_> = runs.iter().map(|(name, run)| (*name, &run.load)).collect();
    let Some(axes) = Axes::around(&loads) else {
        return panels(frame, end_ns, runs, &Service::without_clients);
    };

    let mut keys = vec![(line_symbol("line offered"), "offered"), (line_symbol("line"), "served")];
    if runs.iter().any(|(_, run)| !run.faults.is_empty()) {
        keys.push((area_symbol("band"), "fault"));
    }
    let plot = |run: &Service, axis| {
        // A report has only the longest outage of a group, which may be the cold start.
        let no_outage = if run.has_groups { "none that hit all clients" } else { "none" };
        stack([
            axes.filled_rates(&run.load, axis),
            run.lane(axis, ("outage", "vacant"), &run.outages, no_outage),
            run.lane(axis, ("no leader", "follower"), &run.leaderless, "none"),
            (GAP, html! {}),
        ])
    };

    let mut parts = vec![
        frame.legend("operations per second, from a cold start", &keys),
        panels(frame, end_ns, runs, &plot),
    ];
    if with_latency {
        parts.extend(axes.latency_panels(frame, &loads));
    }
    stack(parts)
}

impl Service {
    /// The service of a run, with its outages and its periods without a leader from `start` on.
    pub fn of_run(report: &Report, start: Time) -> Self {
        let end = Time::ZERO + report.simulated;
        let period = |(from, to): (Time, Time)| (from.nanos(), to.nanos());
        let faults: Vec<Period> =
            report.faults.iter().filter_map(|fault| period_of(fault, end)).map(period).collect();

        // One group may have no service while the others are served.
        let groups = report.groups.iter().filter(|group| group.client.is_none() && group.figures.outages > 0);
        let of_groups = groups.filter_map(|group| group.longest).map(|window| (window.from, window.to));
        let of_all = report.client_outages.iter().map(|outage| (outage.from, outage.to));
        let since_start = |(from, to): (Time, Time)| (to > start).then(|| period((from.max(start), to)));
        let leaderless =
            report.elections.iter().map(|election| (election.from, election.from + election.vacant));

        Self {
            load: Load::of_run(report).with_exact_faults(faults.clone()),
            end_ns: end.nanos(),
            faults,
            has_groups: report.groups.iter().any(|group| group.name.is_some()),
            outages: of_all.chain(of_groups).filter_map(since_start).collect(),
            leaderless: leaderless.filter_map(since_start).collect(),
        }
    }

    fn without_clients(&self, axis: Axis) -> Drawing {
        let (height, lanes) = stack([
            (GAP, html! {}),
            self.lane(axis, ("fault", "fault"), &self.faults, "none"),
            self.lane(axis, ("no leader", "vacant"), &self.leaderless, "none"),
        ]);
        (height + LANE + GAP, html! { (axis.ticks(GAP, height)) (lanes) })
    }

    /// A bar for each period, and the length of the longest.
    fn lane(&self, axis: Axis, (name, class): (&str, &str), periods: &[Period], if_empty: &str) -> Drawing {
        let label = periods.iter().map(|(from, to)| to - from).max().map_or(if_empty.into(), short_ns);
        let is_single = periods.iter().all(|(from, _)| *from <= periods[0].1);
        let label = if is_single { label } else { format!("up to {label}") };
        let after_bars = periods.iter().map(|(_, to)| axis.x(*to)).fold(LEFT, f64::max) + GAP;

        let content = html! {
            text.faint.end x=(n(LEFT - GAP)) y=(n(BAR - 1.0)) { (name) }
            rect.follower fill-opacity=".15" x=(n(LEFT)) width=(n(axis.frame.right() - LEFT)) height=(n(BAR)) {}
            @for (x, width) in periods.iter().map(|(from, to)| axis.span(*from, *to)) {
                rect class=(class) x=(n(x)) width=(n(width)) height=(n(BAR)) {}
            }
            text.cause x=(n(after_bars.min(axis.frame.width - wide(&label)))) y=(n(BAR - 1.0)) { (label) }
        };
        (LANE, content)
    }
}
