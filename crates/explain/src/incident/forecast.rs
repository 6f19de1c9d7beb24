//! Forecasts how often a day a slow disk sync costs a healthy leader its office: a *needless* election. The
//! lengths of the syncs come from the metrics of the real cluster.

use super::{Incident, measured};
use crate::remedy::Stalls;
use crate::remedy::timers::fragility::Fragility;
use anstyle::Style;
use serde::Serialize;
use squall_core::plan::MeasuredFlushes;
use squall_core::statistics::Interval;
use squall_core::time::Duration;
use squall_experiment::Runner;
use squall_judges::format::{count, counted, short};
use squall_logs::Metrics;
use squall_render::page::{FAINT, Grid, Page};
use std::ops::Range;

/// Maximum number of members in the table.
const ROWS: usize = 20;

/// The syncs above this length are counted in the column "over 1s".
const SLOW_SYNC: Duration = Duration::from_secs(1);

/// What the disks will cause.
#[derive(Debug, Serialize)]
pub(crate) struct Forecast {
    /// If each member leads equally long.
    #[serde(flatten)]
    all: Elections,
    /// While a member leads, in the order of the metrics.
    members: Vec<OfMember>,
    election_timeout_ns: u64,
}

#[derive(Debug, Serialize)]
struct OfMember {
    member: String,
    #[serde(flatten)]
    elections: Option<Elections>,
}

#[derive(Debug, Serialize)]
struct Elections {
    needless_per_day: f64,
    interval: Interval,
}

impl Forecast {
    /// Whether the metrics have syncs to make one from.
    pub(crate) const fn is_possible(incident: &Incident<'_>) -> bool {
        incident.plan.cluster.disk.measured.is_some()
    }

    /// `None` if the trials were interrupted, or none [is possible](Self::is_possible).
    pub(crate) fn new(incident: &Incident<'_>, seeds: &Range<u64>, runner: &Runner) -> Option<Self> {
        let plan = &incident.plan;
        let all = plan.cluster.disk.measured.as_ref()?;

        // Simulated trials show how likely a stall of each length deposes the leader. They are made once, and
        // then weighted with how often each member's syncs take that long.
        let fragility = Fragility::measure(plan, Stalls::Measured(all), seeds, runner)?;
        let elections = |flushes: &MeasuredFlushes| Elections {
            needless_per_day: fragility.needless_per_day(Stalls::Measured(flushes)),
            interval: fragility.interval(flushes),
        };
        let mut members = Vec::new();
        for metrics in &incident.metrics {
            let flushes = measured::flushes(&[metrics]);
            members.push(OfMember {
                member: metrics.member.clone(),
                elections: flushes.as_ref().map(elections),
            });
        }

        Some(Self {
            all: elections(all),
            members,
            election_timeout_ns: plan.cluster.raft.election_timeout.0.nanos(),
        })
    }

    /// Puts the forecast on a page, with a row for each member.
    pub(crate) fn fill(&self, incident: &Incident<'_>, page: &mut Page<'_>) {
        page.heading("Forecast", &self.summary());

        let head = ["member", "period", "syncs", "median", "slowest", "over 1s", "a day"];
        let mut grid = Grid::with_head(head).numbers(1..7);
        for (metrics, own) in incident.metrics.iter().zip(&self.members).take(ROWS) {
            let mark = if is_vague(metrics) { "~" } else { "" };
            let daily = own.elections.as_ref().map(|elections| about(elections.needless_per_day));

            let mut row = vec![own.member.clone(), format!("{mark}{}", metrics.period)];
            row.extend(sync_cells(metrics).unwrap_or_default());
            row.push(daily.unwrap_or_default());
            grid.push_styled(row, []);
        }
        page.grid(grid);

        page.gap();
        page.paragraph(&self.basis(incident), Style::new());
        page.paragraph(
            "a day: elections that slow syncs cause while this member leads. The 95 % interval covers chance, and where in their \
             buckets the syncs lie. Pauses and the network may cause more.",
            FAINT,
        );
    }

    /// The forecast for the whole cluster, in one line.
    fn summary(&self) -> String {
        let Elections { needless_per_day, interval } = self.all;
        let most = about(interval.high);
        if needless_per_day > 0.0 {
            format!(
                "{} needless elections a day ({} to {most})",
                about(needless_per_day),
                about(interval.low)
            )
        } else {
            format!("no slow sync seen; the period can't rule out {most} elections a day")
        }
    }

    /// What the forecast rests on, and what would make it better.
    fn basis(&self, incident: &Incident<'_>) -> String {
        let metrics = &incident.metrics;
        let is_logged = incident.cluster.is_some_and(|cluster| cluster.election_timeout.is_some());
        let mut text = format!(
            "This is for an election timeout of {}{}.",
            short(Duration::from_nanos(self.election_timeout_ns)),
            if is_logged { "" } else { ", which is assumed: add a log with the start of a member" }
        );
        if let Some(trip) = measured::round_trip(metrics) {
            text += &format!(" A round trip takes about {}.", short(trip));
        }
        if let Some((writes, reads)) = measured::load(metrics, incident.plan.cluster.voters as usize) {
            text += &format!(" The load is {} writes and {} reads a second.", about(writes), about(reads));
        }

        // A member may have missed changes of leader, so the highest count stands for the cluster.
        let seen = metrics.iter().filter_map(|member| Some((member.leader_changes?, member.period)));
        if let Some((changes, period)) = seen.max() {
            text += &format!(" The members saw {} in {period}.", counted(changes, "change") + " of leader");
        }

        // The user can mend these two gaps by collecting the metrics differently.
        let earlier: u64 = metrics.iter().map(|member| member.earlier_slow_syncs).sum();
        if earlier > 0 {
            text += &format!(
                " {} of over 1s came before the first scrape; to count them, give only the last.",
                counted(earlier, "sync")
            );
        }
        if metrics.iter().copied().any(is_vague) {
            text +=
                " ~ marks a period that is estimated, since a scrape has no time: collect it with `curl -i`.";
        }
        text
    }
}

/// A member's cells in the columns "syncs", "median", "slowest" and "over 1s"; `None` if it has no syncs.
fn sync_cells(metrics: &Metrics) -> Option<[String; 4]> {
    let flushes = measured::flushes(&[metrics])?;
    let histogram = &flushes.histogram;

    // `sample` maps the range of `u64` to the quantiles, so the middle of that range gives the median.
    let median = histogram.sample(u64::MAX / 2);

    // The last bucket of the metrics has no upper bound, so only a lower one is known for its syncs.
    let slowest = if metrics.syncs.last().is_some_and(|last| last.count > 0) {
        let last_bound = metrics.syncs.iter().rev().find_map(|bucket| bucket.up_to).unwrap_or_default();
        format!(">{last_bound}")
    } else {
        format!("≤{}", short(histogram.max()))
    };

    let mut slow_syncs = 0;
    let mut lower_bound = Duration::ZERO;
    for &(upper_bound, syncs) in histogram.buckets() {
        if lower_bound >= SLOW_SYNC {
            slow_syncs += syncs;
        }
        lower_bound = upper_bound;
    }

    Some([count(histogram.total()), short(median), slowest, count(slow_syncs)])
}

/// Whether the time that the metrics cover may be off by more than 5 %, and by more than the one second to
/// which an HTTP header rounds the time of a scrape.
fn is_vague(metrics: &Metrics) -> bool {
    metrics.period_error.micros() > (metrics.period.micros() / 20).max(1_000_000)
}

/// A rate with two significant digits.
fn about(rate: f64) -> String {
    match rate {
        ..=0.0 => "0".into(),
        ..0.001 => "<0.001".into(),
        _ => {
            // The second digit stands for this power of ten: -2 in 0.25, and 1 in 250.
            let power = libm::floor(libm::log10(rate)) - 1.0;
            let rounded = (rate / libm::pow(10.0, power)).round() * libm::pow(10.0, power);
            if power < 0.0 { format!("{rounded:.*}", -power as usize) } else { count(rounded as u64) }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_forecast_has_two_digits_and_rules_nothing_out_without_slow_syncs() {
        let summary = |needless_per_day, low, high| {
            let all = Elections { needless_per_day, interval: Interval { low, high } };
            Forecast { all, members: Vec::new(), election_timeout_ns: 0 }.summary()
        };
        assert_eq!(summary(2.345, 0.000_4, 1_234.0), "2.3 needless elections a day (<0.001 to 1,200)");
        assert_eq!(
            summary(0.0, 0.0, 0.256),
            "no slow sync seen; the period can't rule out 0.26 elections a day"
        );
    }
}
