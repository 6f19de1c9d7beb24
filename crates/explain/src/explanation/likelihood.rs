//! When a failure was decided, as text and as JSON.

use anstyle::Style;
use serde_json::{Value, json};
use squall_core::plan::Plan;
use squall_core::time::Time;
use squall_core::trace::Record;
use squall_experiment::Budget;
use squall_findings::{Jump, Likelihood};
use squall_judges::Ending;
use squall_judges::format::{counted, moment};
use squall_render::page::{FAINT, ODD, Page, kind_name};
use squall_report::Report;
use squall_system::progress::Progress;

/// Maximum number of jumps that are named, and of events for each.
const JUMPS: usize = 3;
const NAMED: usize = 2;

/// Number of columns of the curve, and their heights from none to all failures.
const COLUMNS: u64 = 60;
const HEIGHTS: [char; 9] = ['·', '▁', '▂', '▃', '▄', '▅', '▆', '▇', '█'];

/// The curve of a run that has failed, if that takes no more than a few seconds.
pub fn measured(plan: &Plan, report: &Report) -> Option<Likelihood> {
    within(plan, report, &Budget::for_run(plan, report))
}

/// The same with what is left of the budget of an answer, of which it is the last part.
pub(super) fn within(plan: &Plan, report: &Report, budget: &Budget) -> Option<Likelihood> {
    let _progress = Progress::of_wait("finding when the failure was decided");
    Likelihood::of(plan, &report.assessment(), budget.left() / budget.run)
}

/// Whether a run has a curve, given enough runs.
pub fn is_measurable(report: &Report) -> bool {
    report.failed() && report.ending == Ending::Finished
}

/// The curve as a line of bars, and the last moments at which it jumped.
pub(super) fn show_likelihood(page: &mut Page<'_>, Likelihood { curve, jumps, .. }: &Likelihood) {
    let runs = Likelihood::RUNS;
    let [(_, first), .., (end, _)] = &curve[..] else { return };
    page.heading(
        "When it became certain",
        &format!("how many of {runs} reruns fail if chance is drawn anew from each moment on"),
    );

    // Each column shows the last point of the curve up to its time.
    let height = |column: u64| {
        let at = Time::from_nanos(end.nanos() / (COLUMNS - 1) * column + end.nanos() % (COLUMNS - 1));
        let failed = curve.iter().rfind(|(time, _)| *time <= at).map_or(*first, |(_, failed)| *failed);
        HEIGHTS[(failed * 8).div_ceil(runs) as usize]
    };
    page.text += &format!("  0s {} {}\n", (0..COLUMNS).map(height).collect::<String>(), moment(*end));

    if *first * 2 > runs {
        page.paragraph(&format!("It needs no bad luck: {first} of {runs} runs fail from the start."), ODD);
    } else if jumps.is_empty() {
        page.paragraph("No single moment decided it: the failure became likelier step by step.", FAINT);
    }
    for jump in &jumps[jumps.len().saturating_sub(JUMPS)..] {
        page.paragraph(&sentence(jump), Style::new());
    }
}

/// When a jump was, how high, and what happened in it.
fn sentence(Jump { from, to, events, .. }: &Jump) -> String {
    let begin = moment(from.0);
    let end = moment(to.0);
    let when = if begin == end { format!("At {begin}") } else { format!("Between {begin} and {end}") };

    let mut named: Vec<String> = events.iter().take(NAMED).map(event).collect();
    named.extend(
        events
            .get(NAMED..)
            .filter(|more| !more.is_empty())
            .map(|more| counted(more.len() as u64, "more event")),
    );
    let what = if named.is_empty() {
        "the timing of messages, writes and requests".into()
    } else {
        named.join("; ")
    };
    format!("{when} the failures rose from {} to {}: {what}.", from.1, to.1)
}

fn event(record: &Record) -> String {
    let line = record.body.line_without_hashes(&kind_name);
    record.node.as_node().map_or(line.clone(), |node| format!("{node} {line}"))
}

pub(super) fn value(likelihood: &Likelihood) -> Value {
    let point = |(at, failed): &(Time, u32)| json!({ "at_ns": at, "failed": failed });
    let jump = |jump: &Jump| {
        let events: Vec<String> = jump.events.iter().map(event).collect();
        json!({ "from": point(&jump.from), "to": point(&jump.to), "events": events })
    };
    json!({
        "runs": Likelihood::RUNS,
        "until_ns": likelihood.until,
        "curve": likelihood.curve.iter().map(point).collect::<Vec<_>>(),
        "jumps": likelihood.jumps.iter().map(jump).collect::<Vec<_>>(),
    })
}
