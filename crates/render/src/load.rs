//! The offered load, the served load and the latency over time, in one run or as a band over many.

use super::html;
use super::page::{Block, Page};
use super::strip::Strip;
use squall_core::collections::SortedSet;
use squall_core::statistics::percentile;
use squall_core::time::{Duration, Time};
use squall_experiment::batch::course::ServiceCourse;
use squall_experiment::metric::THROUGHPUT;
use squall_judges::ServiceStep;
use squall_judges::format::wrap;
use squall_report::Report;

/// A legend names this many kinds of faults.
const NAMED_FAULTS: usize = 4;

/// The longest label of a row in a terminal.
const LONGEST_LABEL: usize = 24;

/// Some runs in common steps.
#[derive(Default)]
pub(crate) struct Load {
    pub(super) runs: usize,
    pub(super) step_ns: u64,
    /// Empty if no client asked.
    pub(super) points: Vec<Point>,
    /// The periods with faults, if they are not to be rounded to steps.
    exact_faults: Option<Vec<(u64, u64)>>,
    kinds_of_faults: SortedSet<&'static str>,
}

/// One step of a [`Load`]. A value is missing if most runs lack it.
pub(super) struct Point {
    pub(super) offered: Option<Spread>,
    pub(super) served: Option<Spread>,
    /// The median and the 99th percentile.
    pub(super) latencies: [Option<Spread>; 2],
    /// Whether at least half of the runs had an active fault.
    pub(super) has_fault: bool,
}

/// The 5th, 50th and 95th percentile over runs.
#[derive(Clone, Copy)]
pub(super) struct Spread {
    pub(super) low: u64,
    pub(super) median: u64,
    pub(super) high: u64,
}

/// A load and the name of its scenario, which is empty if it is shown alone.
pub(super) type Side<'a> = (&'a str, &'a Load);

/// What a legend calls the faults of these sides; none if none is drawn.
pub(super) fn name_of_faults(sides: &[Side<'_>]) -> Option<String> {
    let drawn = sides.iter().filter(|(_, load)| !load.faults().is_empty());
    let kinds: SortedSet<&str> = drawn.flat_map(|(_, load)| load.kinds_of_faults.iter()).copied().collect();
    match kinds.len() {
        0 => None,
        1..=NAMED_FAULTS => Some(format!("fault: {}", Vec::from_iter(kinds).join(", "))),
        many => Some(format!("faults of {many} kinds")),
    }
}

impl Load {
    pub(super) fn of_run(report: &Report) -> Self {
        Self::new(&[ServiceCourse::of(report)])
    }

    pub(super) fn new(runs: &[ServiceCourse]) -> Self {
        let Some(longest) = runs.iter().max_by_key(|run| run.length()) else { return Self::default() };
        let step_ns = longest.service.step.nanos();

        let point = |index: u64| {
            let steps: Vec<_> = runs.iter().filter_map(|run| run.at(index * step_ns + step_ns / 2)).collect();
            let spread = |value: &dyn Fn(&ServiceStep) -> Option<u64>| {
                let mut values: Vec<u64> = steps.iter().filter_map(|(step, _)| value(step)).collect();
                values.sort_unstable();
                let [low, median, high] = [50, 500, 950].map(|tenths| percentile(&values, tenths));
                (values.len() * 2 >= runs.len()).then_some(Spread { low: low?, median: median?, high: high? })
            };
            Point {
                offered: spread(&|step| Some(step.offered)),
                served: spread(&|step| Some(step.served)),
                latencies: [0, 1].map(|which| spread(&|step| step.latencies[which].map(Duration::nanos))),
                has_fault: steps.iter().filter(|(_, has_fault)| *has_fault).count() * 2 >= runs.len(),
            }
        };
        Self {
            runs: runs.len(),
            step_ns,
            points: (0..longest.service.steps.len() as u64).map(point).collect(),
            exact_faults: None,
            kinds_of_faults: runs.iter().flat_map(|run| run.kinds_of_faults.iter()).copied().collect(),
        }
    }

    pub(super) fn with_exact_faults(self, periods: Vec<(u64, u64)>) -> Self {
        Self { exact_faults: Some(periods), ..self }
    }

    pub(super) fn end_ns(&self) -> u64 {
        self.step_ns.saturating_mul(self.points.len() as u64)
    }

    /// The rate that fills a bar in a terminal. It follows the offered load, so that steady but poor service
    /// does not look full, and a burst after an outage does not dwarf the rest.
    pub(super) fn full_rate(&self) -> u64 {
        let offered = self.points.iter().filter_map(|point| Some(point.offered?.median));
        let mut rates: Vec<u64> = offered.filter(|rate| *rate > 0).collect();
        rates.sort_unstable();
        percentile(&rates, 900).unwrap_or(1)
    }

    /// The served load as a line of bars.
    pub(super) fn bars(&self, strip: &Strip, full_rate: u64) -> String {
        let rates: Vec<u64> =
            self.points.iter().map(|point| point.served.map_or(0, |rate| rate.median)).collect();
        strip.bars(&rates, self.step_ns, full_rate)
    }

    /// The periods with faults, in nanoseconds.
    pub(super) fn faults(&self) -> Vec<(u64, u64)> {
        if let Some(periods) = &self.exact_faults {
            return periods.clone();
        }

        let (mut periods, mut from) = (Vec::new(), 0);
        for alike in self.points.chunk_by(|one, next| one.has_fault == next.has_fault) {
            let to = from + alike.len() as u64 * self.step_ns;
            periods.extend(alike[0].has_fault.then_some((from, to)));
            from = to;
        }
        periods
    }
}

impl Page<'_> {
    /// Adds the picture of these loads, with common axes; nothing if no client asked.
    pub(super) fn loads(&mut self, sides: &[Side<'_>]) {
        let Some(chart) = html::load_chart(sides) else { return };
        let label = |name: &str| match name.chars().count().checked_sub(LONGEST_LABEL) {
            _ if name.is_empty() => "served".to_owned(),
            // Similar files differ at their ends.
            Some(excess @ 1..) => ['…'].into_iter().chain(name.chars().skip(excess + 1)).collect(),
            _ => name.to_owned(),
        };
        let indent =
            sides.iter().map(|(name, _)| label(name).chars().count()).fold("faults".len(), usize::max);
        let end = sides.iter().map(|(_, load)| load.end_ns()).max().unwrap_or(0);
        let full_rate = sides.iter().map(|(_, load)| load.full_rate()).max().unwrap_or(1);
        let strip = Strip { end: Duration::from_nanos(end), width: 76 - indent };

        // Sides with the same faults share a row for them.
        let mut rows = vec![(String::new(), strip.axis())];
        for (index, (name, load)) in sides.iter().enumerate() {
            rows.push((label(name), load.bars(&strip, full_rate)));
            let faults = load.faults();
            if !faults.is_empty() && sides.get(index + 1).is_none_or(|(_, next)| next.faults() != faults) {
                let spans =
                    faults.iter().map(|&(from, to)| (Time::from_nanos(from), Time::from_nanos(to), '▒'));
                rows.push(("faults".into(), strip.drawn(&Vec::from_iter(spans))));
            }
        }
        let mut legend = format!("█ {} served (median)", THROUGHPUT.text(full_rate as f64));
        legend.extend(name_of_faults(sides).map(|faults| format!("; ▒ {faults}")));
        rows.extend(wrap(&legend, strip.width).lines().map(|line| (String::new(), line.to_owned())));

        let lines =
            rows.iter().map(|(name, row)| (false, format!("  {name:indent$}  {row}").trim_end().to_owned()));
        self.gap();
        self.add(Block::Picture(chart.captioned(), lines.collect()));
    }
}
