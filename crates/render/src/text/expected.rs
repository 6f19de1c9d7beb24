//! The table of expectations.

use super::blamed_faults;
use crate::page::{BAD, FAINT, GOOD, Grid, ODD, Page, WIDE};
use anstyle::Style;
use squall_core::collections::SortedSet;
use squall_core::plan::{Event, Expectation};
use squall_core::time::Time;
use squall_judges::format::{count, moment, wrap};
use squall_judges::{Expected, Judgement};
use squall_report::Report;

/// Width of the column of expectations, in narrow and wide terminals.
const TEXT: (usize, usize) = (34, 54);

impl Page<'_> {
    /// Each expectation with its verdict.
    pub(super) fn expectations(&mut self, report: &Report) {
        if report.expectations.is_empty() {
            return;
        }
        let verdicts = [Judgement::Held, Judgement::Failed, Judgement::Vacuous, Judgement::Waived];
        let number =
            |verdict| report.expectations.iter().filter(|expected| expected.verdict == verdict).count();
        let sums = verdicts.map(|verdict| (number(verdict) as u64, word(verdict).0.to_lowercase()));
        let sums = sums.iter().filter(|(number, _)| *number > 0);
        let sums: Vec<String> = sums.map(|(number, word)| format!("{} {word}", count(*number))).collect();
        self.heading("Expectations", &sums.join(", "));
        let text = if self.form.width >= WIDE { TEXT.1 } else { TEXT.0 };
        let room = self.room() - text - 11;
        let mut grid = Grid::with_head(["expectation", "verdict", "reason"]);
        for expected in &report.expectations {
            let (word, style) = word(expected.verdict);
            let text = wrap(&expected.text, text - 2).replace('\n', "\n  ");
            grid.push_styled(vec![text, word.into(), wrap(&expected.why, room)], [(1, style), (2, FAINT)]);
        }
        self.grid(grid);
        if number(Judgement::Vacuous) > 0 {
            let text = "vacuous: nothing in this run tested the expectation, so it is not a pass.";
            self.paragraph(text, FAINT);
        }
        let notes: SortedSet<_> =
            report.expectations.iter().filter_map(|expected| difference(expected, report)).collect();
        notes.iter().for_each(|note| self.paragraph(note, FAINT));
    }

    /// Repeats the expectations that did not hold, at the end, where they are seen first.
    pub(super) fn missed(&mut self, report: &Report) {
        for expected in &report.expectations {
            let (style, title) = match expected.verdict {
                Judgement::Held | Judgement::Waived => continue,
                Judgement::Failed => (BAD, "Expectation failed"),
                Judgement::Vacuous => (ODD, "Expectation not tested"),
            };
            self.alert(style, title, "");
            self.paragraph(&format!("{}: {}.", expected.text, expected.why), Style::new());
            blamed(expected, report).iter().for_each(|sentence| self.paragraph(sentence, Style::new()));
            cold_start(expected, report).iter().for_each(|hint| self.paragraph(hint, ODD));
            difference(expected, report).iter().for_each(|note| self.paragraph(note, FAINT));
        }
    }
}

/// The faults behind the outages in the time in which this expectation failed, if there are any.
fn blamed(expected: &Expected, report: &Report) -> Option<String> {
    let shortfall = expected.measured.shortfall.as_ref().filter(|shortfall| !shortfall.is_absence)?;
    let (from, to) = (shortfall.period.0.max(shortfall.causes_within.0), shortfall.period.1);

    let outages = report.client_outages.iter().filter(|outage| outage.from <= to && from < outage.to);
    let phases = outages.flat_map(|outage| report.phases_of(outage));
    let phases = phases.filter(|phase| shortfall.admits(phase.from, phase.from + phase.length));
    let faults: SortedSet<&str> = phases.flat_map(|phase| phase.blame.fault_names()).collect();

    let faults = blamed_faults(&Vec::from_iter(faults));
    (!faults.is_empty()).then(|| format!("Clients had an outage in that time{faults}."))
}

/// A hint for an expectation about service that failed while the cluster was starting, before any fault.
pub fn cold_start(expected: &Expected, report: &Report) -> Option<String> {
    let has_span = matches!(
        expected.expectation,
        Expectation::Downtime { .. }
            | Expectation::Availability { .. }
            | Expectation::AvailabilityFor { .. }
            | Expectation::Latency { .. }
    );
    if !has_span || expected.verdict != Judgement::Failed {
        return None;
    }

    let (from, to) = expected.measured.shortfall.as_ref().filter(|shortfall| !shortfall.is_absence)?.period;
    let first = report.outages.first().filter(|first| first.from == Time::ZERO && first.leader.is_none())?;
    let elected = first.from + first.length;

    // Clients may take a while to find the first leader. But a failure that goes on for longer than they had
    // to wait for it has another cause.
    let is_start = from < elected && to <= elected + first.length && first.length < report.simulated;
    let has_fault = report.faults.iter().filter_map(|fault| fault.from_ns).any(|begin| begin < to.nanos());
    (is_start && !has_fault).then(|| {
        format!(
            "That is the cold start: the first leader was elected at {}. To leave it out, give `clients` a \
             later `start`, or give the expectation a `during: Between(..)` that begins later.",
            moment(elected)
        )
    })
}

/// How the figure of this expectation differs from a similar one in the report, if it does.
fn difference(expected: &Expected, report: &Report) -> Option<String> {
    let counters = &report.counters;
    let is_other_lag = || {
        let is_other = |entries| report.lags.iter().all(|lag| lag.entries != entries);
        !report.lags.is_empty() && expected.measured.greatest_lag.is_some_and(is_other)
    };
    Some(match expected.expectation {
        _ if expected.verdict == Judgement::Vacuous => return None,
        Expectation::Count { event: Event::RequestRefused, .. } if counters.floods.refused > 0 => {
            "RequestRefused includes the requests of floods, which the report counts separately.".into()
        }
        Expectation::Count { event: Event::FrameRejected, .. }
            if counters.client_frames_rejected != Default::default() =>
        {
            "FrameRejected includes the messages to and from clients, which the report counts separately.".into()
        }
        Expectation::Count { event: Event::RepeatAnswered | Event::SessionExpired, node: None, .. } => {
            "`Count` counts an event of a session once for each node, and the report only once.".into()
        }
        Expectation::Lag { .. } if is_other_lag() => {
            "Lag looks only at its span and node, and counts the shortest lags too. The report lists the members that stayed behind \
             for an election timeout."
                .into()
        }
        _ => return None,
    })
}

fn word(verdict: Judgement) -> (&'static str, Style) {
    match verdict {
        Judgement::Held => ("held", GOOD),
        Judgement::Failed => ("FAILED", BAD),
        Judgement::Vacuous => ("vacuous", ODD),
        Judgement::Waived => ("waived", ODD),
    }
}
