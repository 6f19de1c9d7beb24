//! The HTML page to move through a run.

use super::text;
use squall_core::plan::Plan;
use squall_findings::Likelihood;
use squall_judges::with_other;
use squall_page::{Additions, Lesson, Recorder, Sheet};
use squall_report::Report;
use squall_runner::Run;

/// The suffix of a page's name in a folder of reports.
pub const FORM: &str = "page.html";

/// The page of a run that was recorded.
pub fn of_run(plan: &Plan, report: &Report, recorder: Recorder) -> String {
    with_likelihood(plan, report, recorder, None)
}

/// The same with the likelihood of its failure over time, if that was measured.
pub fn with_likelihood(
    plan: &Plan,
    report: &Report,
    recorder: Recorder,
    likelihood: Option<Likelihood>,
) -> String {
    let title = format!("{}{}, seed {}", report.scenario, with_other(report.implementation), report.seed);
    squall_page::render(
        &title,
        &[Sheet::new(plan, report, recorder, Additions { likelihood, ..additions(report) })],
    )
}

/// Runs a plan once, for both its report and its page.
pub fn recorded(plan: &Plan) -> (Report, Recorder) {
    let mut recorder = Recorder::default();
    (Run::new(plan).observed_by(&mut recorder).judge().report(), recorder)
}

/// Runs a plan with a solution of the Raft lab, and returns its page.
pub fn of_lab(plan: &Plan, opens_at: Option<squall_core::time::Time>) -> String {
    let mut recorder = Recorder::for_lab().opening_at(opens_at);
    let report = Run::new(plan).observed_by(&mut recorder).judge().report();
    of_run(plan, &report, recorder)
}

/// What the page shows of a run, with what led to each broken rule.
pub fn sheet(plan: &Plan, report: &Report, recorder: Recorder, lesson: Option<Lesson>) -> Sheet {
    Sheet::new(plan, report, recorder, Additions { lesson, ..additions(report) })
}

fn additions(report: &Report) -> Additions {
    Additions { unserved_group: text::unserved_group(report), ..Additions::default() }
}
