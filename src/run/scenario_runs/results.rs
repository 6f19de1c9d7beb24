//! The results of many runs: their totals, their tables, their files and their test cases.

use super::checked::{CheckedRun, Reported};
use super::work::{Scenario, Work};
use squall_core::plan::Implementation;
use squall_experiment::batch::{Batch, Figures};
use squall_experiment::verdict::{Allowance, Total};
use squall_judges::format::counted;
use squall_judges::{Timeline, arguments_for, with_other};
use squall_page::Recorder;
use squall_render::batch::SideBySide;
use squall_render::batch::allowance::allowance_words;
use squall_render::ci::{Annotations, Cases};
use squall_render::report_files::{write_batch, write_not_run, write_run_report};
use squall_render::{json, run_page};
use squall_report::{Effect, Interruption, Report};
use squall_system::files;
use squall_system::second_process::Again;
use squall_system::stopwatch::Stopwatch;
use std::path::Path;
use std::time::Duration;

/// How the runs are made, and what is kept of them.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Wanted<'a> {
    /// The implementation that the user has named.
    pub(crate) implementation: Implementation,
    /// Whether a run stops at its first broken rule, and no run follows one that failed.
    pub(crate) fail_fast: bool,
    /// The share of each scenario's seeds that may miss expectations.
    pub(crate) allowed_failures: Option<f64>,
    /// Whether each run is repeated in a second process.
    pub(crate) check_determinism: bool,
    /// Whether the runs are made nondeterministic, to test the check.
    pub(crate) disturb: bool,
    /// Whether the runs are shown as JSON instead of text.
    pub(crate) json: bool,
    /// The folder for reports.
    pub(crate) folder: Option<&'a Path>,
    /// The file for the test cases.
    pub(crate) junit: Option<&'a Path>,
}

/// The result of a run, with the report only if it will be used.
pub(crate) struct Ran<'a> {
    pub(crate) scenario: &'a Scenario,
    pub(crate) figures: Figures,
    /// The run as an element of the JSON document, if that is wanted.
    pub(crate) element: Option<String>,
    /// Why the run could not be compared with a second process.
    pub(crate) trouble: Option<anyhow::Error>,
    report: Option<Report>,
    /// The page to move through the run, if it is to be written.
    page: Option<String>,
    wall: Duration,
}

impl<'a> Ran<'a> {
    /// Makes the run with this number.
    pub(crate) fn new(work: &'a Work, number: u64, wanted: Wanted<'_>) -> Self {
        let watch = Stopwatch::start();
        let (scenario, plan) = work.piece(number);
        let again = Again { plan: &plan, until: None, fail_fast: wanted.fail_fast, disturb: wanted.disturb };
        let mut checked = CheckedRun::new(again, wanted.check_determinism);

        // With many seeds the folder gets a summary for each scenario, and nothing on single runs.
        let is_written = wanted.folder.is_some() && work.seeds.is_none();
        checked.timeline = is_written.then(|| Timeline::new(&plan));
        checked.is_alone = work.seeds() == 1;
        checked.is_always_shown = is_written || wanted.json;
        let mut recorder = is_written.then(Recorder::default);

        let run = checked.judge(again.run().maybe_observed_by(recorder.as_mut()));
        let Reported { report, trouble, .. } = checked.report(run, scenario, number);

        let is_shown = report.failed() && !wanted.json;
        Self {
            scenario,
            figures: Figures::of(&report),
            page: recorder.map(|recorder| run_page::of_run(&plan, &report, recorder)),
            element: wanted.json.then(|| json::element(&report)),
            report: (is_shown || is_written).then_some(report),
            trouble,
            wall: Duration::from_nanos(watch.nanos()),
        }
    }
}

/// The results of the runs that were added. With a range of seeds the runs of each scenario form a *batch*;
/// without one each run is a *row* of a table.
pub(crate) struct Results<'a> {
    pub(crate) total: Total,
    /// The label of each scenario that passed without a chance to fail by liveness, with the reason.
    pub(crate) unjudged: Vec<(String, &'static str)>,
    /// Each scenario whose faults or defences had no effect in any of its runs, by its label.
    pub(crate) idle: Vec<(String, Vec<Effect>)>,
    /// Each scenario without a verdict although its runs passed, with what none of them tested.
    pub(crate) untested: Vec<(&'a Scenario, String)>,
    /// The batches of all scenarios, if there are several.
    pub(crate) side_by_side: SideBySide,
    pub(crate) rows: Vec<Figures>,
    /// The reports of the rows that failed, unless JSON is wanted.
    pub(crate) failed: Vec<Report>,
    /// The errors beside the runs, such as files that can't be written.
    pub(crate) troubles: Vec<anyhow::Error>,
    work: &'a Work,
    wanted: Wanted<'a>,
    /// What tables call each scenario.
    labels: Vec<String>,
    /// The batch under way.
    batch: Option<(&'a Scenario, Batch)>,
    cases: Cases,
}

impl<'a> Results<'a> {
    pub(crate) fn new(work: &'a Work, wanted: Wanted<'a>) -> Self {
        Self {
            total: Total { not_run: work.skipped(), ..Total::default() },
            unjudged: Vec::new(),
            idle: Vec::new(),
            untested: Vec::new(),
            side_by_side: SideBySide::new(
                work.scenarios
                    .first()
                    .map_or(String::new(), |first| arguments_for(&first.path.to_string_lossy())),
                work.scenarios.iter().map(|scenario| scenario.varied.clone()).collect(),
            ),
            rows: Vec::new(),
            failed: Vec::new(),
            troubles: Vec::new(),
            work,
            wanted,
            labels: work.labels(),
            batch: None,
            cases: Cases::default(),
        }
    }

    /// Adds the next run and writes its files. Returns the batch that the run completes, if any.
    /// `on_failure` gets the run if it failed, and was not allowed to.
    pub(crate) fn add(
        &mut self,
        number: u64,
        ran: Ran<'a>,
        on_failure: impl FnOnce(&Figures),
    ) -> Option<Batch> {
        let Ran { scenario, mut figures, mut report, page, trouble, wall, .. } = ran;
        let is_allowed = self.batch_of(scenario).is_some_and(|batch| batch.add(&figures, report.take()));
        self.total.add_run(figures.verdict, figures.digest, is_allowed);

        if self.work.is_varied() {
            figures.scenario = scenario.name();
        }
        self.cases.add(&scenario.name(), &figures, wall);
        if figures.failed() && !is_allowed {
            on_failure(&figures);
        }

        // A run that could not be repeated has not passed the check, so no file may say that it has.
        let page = page.filter(|_| trouble.is_none() || figures.failed());
        if let Some((_, batch)) = self.batch.as_mut().filter(|_| trouble.is_some()) {
            batch.other_undone = Some("determinism was not checked");
        }
        self.troubles.extend(trouble.map(|trouble| trouble.context(format!("seed {}", figures.seed))));

        let label = &self.labels[self.work.place_of_scenario(number)];
        if self.unjudged.last().is_none_or(|(last, _)| last != label) {
            self.unjudged.extend(figures.unjudged.map(|why| (label.clone(), why)));
        }

        let Some((_, batch)) = &self.batch else {
            figures.scenario.clone_from(label);
            if !figures.idle.is_empty() {
                self.idle.push((label.clone(), figures.idle.clone()));
            }
            self.rows.push(figures);
            if let Some(report) = report {
                self.keep_report_of_row(scenario, report, page);
            }
            return None;
        };

        if self.work.scenarios.len() > 1 {
            self.side_by_side.add(label, &figures);
        }

        let is_last_seed = (number + 1).is_multiple_of(self.work.seeds());
        if is_last_seed && !batch.idle.all().is_empty() {
            self.idle.push((label.clone(), batch.idle.all().to_vec()));
        }
        if is_last_seed { self.end_batch() } else { None }
    }

    /// The batch under way, or a new one for this scenario; none without a range of seeds.
    fn batch_of(&mut self, scenario: &'a Scenario) -> Option<&mut Batch> {
        let seeds = self.work.seeds.clone()?;
        let (_, batch) = self.batch.get_or_insert_with(|| {
            let mut batch = Batch::new(&scenario.plan, scenario.name(), seeds);
            batch.estimated_capacity = scenario.estimated_capacity();
            batch.outcomes.allowance =
                self.wanted.allowed_failures.map(|share| Allowance::new(share, self.work.seeds()));
            (scenario, batch)
        });
        Some(batch)
    }

    /// Ends the batch under way, if there is one, and writes its summary.
    pub(crate) fn end_batch(&mut self) -> Option<Batch> {
        let (scenario, mut batch) = self.batch.take()?;
        if self.interruption().is_some() {
            batch.interrupt();
        }

        let lacking = batch.outcomes.conclude(self.work.seeds()).map(str::to_owned);
        self.total.verdict = self.total.verdict.max(batch.total().verdict);
        if let Some(words) = batch.outcomes.allowance.and_then(allowance_words) {
            self.cases.apply_allowance(batch.total().passes(), &words);
        }
        if let Some(why) = lacking {
            self.cases.fail_as_untested(&why);
            self.untested.push((scenario, why));
        }

        if let [first, _, ..] = &self.work.scenarios[..] {
            self.side_by_side.complete(&batch, &scenario.plan, &first.plan);
        }
        if let Some(folder) = self.wanted.folder.filter(|_| !self.work.is_varied()) {
            self.troubles.extend(write_batch(folder, &scenario.report_name(), &batch).err());
        }
        Some(batch)
    }

    /// How far the runs came, if they were interrupted.
    pub(crate) fn interruption(&self) -> Option<Interruption> {
        let made = self.total.runs;
        let asked = self.work.count();

        // With --fail-fast the first failure ends the runs.
        let is_over = made == asked || !self.total.passes() && self.wanted.fail_fast;
        let is_cut = !is_over && files::was_interrupted();
        is_cut.then_some(Interruption { runs: made, planned: Some(asked) })
    }

    /// Accounts for all that was not run, and reports the test cases to CI.
    pub(crate) fn end(&mut self, annotations: &Annotations) {
        let Work { not_run, invalid, .. } = self.work;
        let mut statement = format!("{} of {} failed", self.total.failed, counted(self.total.runs, "run"));

        if self.total.failed > 0 && self.total.passes() {
            statement += ", which is allowed";
        }
        if !self.untested.is_empty() {
            statement += &format!("; no verdict on {}", counted(self.untested.len() as u64, "scenario"));
        }
        if let Some(interruption) = self.interruption() {
            statement += &format!("; {interruption}");
            self.add_not_made(&interruption);
        }
        if !not_run.is_empty() {
            statement += &format!("; {} not run", counted(not_run.len() as u64, "scenario"));
            self.add_not_run();
        }
        if !invalid.is_empty() {
            statement += &format!("; {} not run", counted(invalid.len() as u64, "invalid input"));
            invalid.iter().for_each(|input| self.cases.add_invalid(input));
        }

        self.troubles.extend(self.cases.end("squall run", &statement, self.wanted.junit, annotations));
    }

    fn keep_report_of_row(&mut self, scenario: &Scenario, report: Report, page: Option<String>) {
        if let Some((folder, page)) = self.wanted.folder.zip(page) {
            self.troubles.extend(write_run_report(folder, &scenario.report_name(), &report, page).err());
        }
        if report.failed() && !self.wanted.json {
            self.failed.push(report);
        }
    }

    /// Adds a test case for each scenario with missing runs.
    fn add_not_made(&mut self, interruption: &Interruption) {
        let seeds = self.work.seeds();
        let mut made = self.total.runs;
        for scenario in &self.work.scenarios {
            let of_these = made.min(seeds);
            made -= of_these;
            if of_these < seeds {
                let plan = &scenario.plan;
                let mut name = format!("{}{}", plan.name, with_other(plan.cluster.implementation));
                if of_these > 0 {
                    name += &format!(", {}", counted(seeds - of_these, "more seed"));
                }
                self.cases.add_not_made(name, &scenario.name(), interruption);
            }
        }
    }

    /// Adds a test case and writes a report for each scenario that the implementation can't express.
    fn add_not_run(&mut self) {
        let implementation = self.wanted.implementation;
        for scenario in &self.work.not_run {
            self.cases.add_not_run(scenario, implementation);
            if let Some(folder) = self.wanted.folder {
                self.troubles.extend(write_not_run(folder, scenario, implementation).err());
            }
        }
    }
}
