//! The needless elections that the measured disks of a cluster cause in a day.

use super::{Incident, measured};
use crate::advise::{Fragility, Laboratory, Stalls};
use crate::render::page::{FAINT, Grid, Page};
use anstyle::Style;
use serde::Serialize;
use squall_core::plan::MeasuredFlushes;
use squall_core::statistics::Interval;
use squall_core::time::Duration;
use squall_judges::report::format::{count, counted, short};
use squall_logs::Metrics;
use std::ops::Range;

/// Maximum number of members in the table.
const ROWS: usize = 20;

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
        incident.plan.extras.measured_flushes.is_some()
    }

    /// `None` if the trials were interrupted, or none [is possible](Self::is_possible).
    pub(crate) fn new(
        incident: &Incident<'_>,
        seeds: &Range<u64>,
        laboratory: &impl Laboratory,
    ) -> Option<Self> {
        let (plan, all) = (&incident.plan, incident.plan.extras.measured_flushes.as_ref()?);
        let fragility = Fragility::measure(plan, Stalls::Measured(all), seeds, laboratory)?;
        let elections = |flushes: &MeasuredFlushes| Elections {
            needless_per_day: fragility.needless_per_day(Stalls::Measured(flushes)),
            interval: fragility.interval(flushes),
        };
        let of_member = |it: &&Metrics| OfMember {
            member: it.member.clone(),
            elections: measured::flushes(&[it]).as_ref().map(elections),
        };
        let members = incident.metrics.iter().map(of_member).collect();
        Some(Self {
            all: elections(all),
            members,
            election_timeout_ns: plan.cluster.raft.election_timeout.0.nanos(),
        })
    }

    pub(crate) fn fill(&self, incident: &Incident<'_>, page: &mut Page<'_>) {
        let Elections { needless_per_day, interval } = self.all;
        let summary = match needless_per_day > 0.0 {
            true => format!(
                "{} needless elections a day ({} to {})",
                about(needless_per_day),
                about(interval.low),
                about(interval.high)
            ),
            false => {
                format!(
                    "no slow sync seen; the period can't rule out {} elections a day",
                    about(interval.high)
                )
            }
        };
        page.heading("Forecast", &summary);
        let head = ["member", "period", "syncs", "median", "slowest", "over 1s", "a day"];
        let mut grid = Grid::with_head(head).numbers(1..7);
        for (metrics, own) in incident.metrics.iter().zip(&self.members).take(ROWS) {
            let flushes = measured::flushes(&[metrics]);
            let figures = flushes.as_ref().map_or_else(Default::default, |it| {
                let slow =
                    it.histogram.buckets().windows(2).filter(|pair| pair[0].0 >= Duration::from_secs(1));
                let is_beyond = metrics.syncs.last().is_some_and(|last| last.count > 0);
                let last_bound = metrics.syncs.iter().rev().find_map(|it| it.up_to).unwrap_or_default();
                [
                    count(it.histogram.total()),
                    short(it.histogram.sample(u64::MAX / 2)),
                    if is_beyond {
                        format!(">{last_bound}")
                    } else {
                        format!("≤{}", short(it.histogram.max()))
                    },
                    count(slow.map(|pair| pair[1].1).sum()),
                ]
            });
            let period = format!("{}{}", if is_vague(metrics) { "~" } else { "" }, metrics.period);
            let daily = own.elections.as_ref().map_or(String::new(), |it| about(it.needless_per_day));
            grid.push_styled(
                [own.member.clone(), period].into_iter().chain(figures).chain([daily]).collect(),
                [],
            );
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

    /// What the forecast rests on, and what would make it better.
    fn basis(&self, incident: &Incident<'_>) -> String {
        let metrics = &incident.metrics;
        let is_logged = incident.cluster.is_some_and(|it| it.election_timeout.is_some());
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
        if let Some((changes, period)) =
            metrics.iter().filter_map(|it| Some((it.leader_changes?, it.period))).max()
        {
            text += &format!(" The members saw {} in {period}.", counted(changes, "change") + " of leader");
        }
        let earlier: u64 = metrics.iter().map(|it| it.earlier_slow_syncs).sum();
        if earlier > 0 {
            text += &format!(
                " {} of over 1s came before the first scrape; to count them, give only the last.",
                counted(earlier, "sync")
            );
        }
        if metrics.iter().any(|it| is_vague(it)) {
            text +=
                " ~ marks a period that is estimated, since a scrape has no time: collect it with `curl -i`.";
        }
        text
    }
}

/// Whether the period may be off by more than a twentieth, and by more than a header's rounding.
fn is_vague(metrics: &Metrics) -> bool {
    metrics.period_error.micros() > (metrics.period.micros() / 20).max(1_000_000)
}

/// A rate with two significant digits.
fn about(rate: f64) -> String {
    match rate {
        ..=0.0 => "0".into(),
        ..0.001 => "<0.001".into(),
        _ => {
            let power = libm::floor(libm::log10(rate)) - 1.0;
            let rounded = (rate / libm::pow(10.0, power)).round() * libm::pow(10.0, power);
            if power < 0.0 { format!("{rounded:.*}", -power as usize) } else { count(rounded as u64) }
        }
    }
}
