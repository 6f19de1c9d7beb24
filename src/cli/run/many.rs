//! Many runs, in parallel, reported in order.

use super::{Arguments, Work, begin_report};
use crate::ci::Cases;
use crate::cli::inputs::Scenario;
use crate::cli::{Failure, Output, Status};
use crate::files;
use crate::files::reports::{write_batch, write_not_run, write_run_report};
use crate::render::batch::{Batch, Figures, SideBySide, Total};
use crate::render::page::ODD;
use crate::render::{batch, json, run_page, text};
use crate::stopwatch::Stopwatch;
use squall_core::plan::Implementation;
use squall_core::trace::Observer;
use squall_fuzzer::runner::{self, Checkpoints, Progress};
use squall_judges::report::format::counted;
use squall_judges::report::{ExtendedReport, Host, Interruption, Judges, Report, Timeline, with_other};
use std::ops::ControlFlow;

pub(super) fn run(work: &Work, arguments: &Arguments, output: &Output) -> Result<Status, Failure> {
    begin_report(arguments.report.as_deref())?;
    files::report_when_interrupted();
    let jobs = arguments.jobs.threads();
    let mut results = Results::new(work, arguments, output);
    let watch = Stopwatch::start();
    let piece = |number| Ran::new(work, number, arguments);
    runner::in_order(jobs, work.count(), piece, |number, ran| results.take(number, ran));
    results.end(watch.nanos());
    let of_usage = if work.skipped() == 0 { Status::Held } else { Status::BadInput };
    let of_work = if results.interruption().is_some() { Status::Failed } else { Status::Held };
    let status = Status::from(results.total.verdict).worst(of_usage).worst(of_work);
    Ok(output.settle(status, &results.troubles))
}

/// The result of a run, with the report only if it will be used.
struct Ran {
    figures: Figures,
    element: Option<String>,
    report: Option<ExtendedReport>,
    /// The page to move through the run, where it is to be written.
    page: Option<String>,
    trouble: Option<anyhow::Error>,
    wall: std::time::Duration,
}

impl Ran {
    /// Makes a run.
    fn new(work: &Work, number: u64, arguments: &Arguments) -> Self {
        let watch = Stopwatch::start();
        let (scenario, plan) = work.piece(number);
        let mut judges = Judges::new(&plan).stopping_at_violation(arguments.fail_fast);
        let mut checkpoints = Checkpoints::default();
        let again = arguments.again(&plan);
        let options = again.options();
        let shows = arguments.report.is_some() && work.seeds.is_none();
        let mut timeline = shows.then(|| Timeline::new(&plan));
        let mut recorder = shows.then(squall_page::Recorder::default);
        let mut others: Vec<&mut dyn Observer> = Vec::new();
        others.extend(arguments.check_determinism.then_some(&mut checkpoints as &mut dyn Observer));
        others.extend(timeline.as_mut().map(|timeline| timeline as &mut dyn Observer));
        others.extend(recorder.as_mut().map(|recorder| recorder as &mut dyn Observer));
        let mut outcome = runner::judge(&plan, &mut judges, &mut others, &options);
        let evidence = runner::evidence(&plan, &judges, &options);
        outcome.file = Some(scenario.name());
        let mut trouble = None;
        if arguments.check_determinism {
            match again.compare(&checkpoints.finish()) {
                Ok(difference) => outcome.nondeterminism = difference,
                Err(error) => trouble = Some(error),
            }
        }
        let timeline = timeline.map(|timeline| timeline.all(outcome.end));
        let mut report = Report { timeline, evidence, ..Report::without_periods(&plan, &judges, outcome) };
        if !arguments.check_determinism {
            let is_chosen = runner::is_repeated(number, plan.seed);
            report = runner::repeat(report, &plan, (is_chosen, arguments.fail_fast), &|| again.options());
        }
        let report = runner::extend(report, &plan, &judges, &options);
        let wanted = report.failed() && !arguments.json || shows;
        Self {
            figures: Figures::of_extended(&report),
            page: recorder.map(|recorder| run_page::of_run(&plan, &report, recorder)),
            element: arguments.json.then(|| json::extended_element(&report)),
            report: wanted.then_some(report),
            trouble,
            wall: std::time::Duration::from_nanos(watch.nanos()),
        }
    }
}

/// The results so far.
struct Results<'a> {
    work: &'a Work,
    arguments: &'a Arguments,
    output: &'a Output,
    progress: Option<Progress>,
    total: Total,
    /// Number of runs that passed without a chance to fail by liveness, and the reason for the first.
    unjudged: Option<(u64, &'static str)>,
    /// The runs of the current file, with --seeds.
    batch: Option<(&'a Scenario, Batch)>,
    /// The runs of all files, with --seeds.
    side_by_side: SideBySide,
    /// The runs, without --seeds.
    rows: Vec<Figures>,
    /// The reports of failed ones.
    failed: Vec<ExtendedReport>,
    troubles: Vec<anyhow::Error>,
    cases: Cases,
    /// Whether printing failed, so that nothing more is printed.
    is_mute: bool,
    has_printed: bool,
}

impl<'a> Results<'a> {
    fn new(work: &'a Work, arguments: &'a Arguments, output: &'a Output) -> Self {
        Self {
            work,
            arguments,
            output,
            progress: (!arguments.quiet).then(|| Progress::of_runs(work.count())),
            unjudged: None,
            total: Total { not_run: work.skipped(), ..Total::default() },
            batch: None,
            side_by_side: SideBySide::default(),
            rows: Vec::new(),
            failed: Vec::new(),
            troubles: Vec::new(),
            cases: Cases::default(),
            is_mute: false,
            has_printed: false,
        }
    }

    /// Takes the next run. Breaks after an interrupt, and after a failure with --fail-fast.
    fn take(&mut self, number: u64, ran: Ran) -> ControlFlow<()> {
        let Ran { mut figures, element, report, page, trouble, wall } = ran;
        let is_cut = files::was_interrupted();
        if is_cut && trouble.is_some() {
            // An interrupt also ends the second process, so the runs can't be compared.
            return ControlFlow::Break(());
        }
        let scenario = &self.work.scenarios[(number / self.work.seeds()) as usize];
        self.total.add(figures.verdict, figures.digest.value());
        figures.unjudged.into_iter().for_each(|why| self.unjudged.get_or_insert((0, why)).0 += 1);
        self.troubles.extend(trouble.map(|trouble| trouble.context(format!("seed {}", figures.seed))));
        if let Some(element) = element {
            let before = if number == 0 { json::opening() } else { ",".into() };
            self.print(&(before + &element));
        }
        self.cases.add(&scenario.name(), &figures, wall);
        let failed = figures.failed();
        if failed {
            self.tell_failure(scenario, &figures);
        }
        self.progress.iter().for_each(Progress::step);
        let ends = failed && self.arguments.fail_fast;
        let label = &self.work.labels[(number / self.work.seeds()) as usize];
        match &self.work.seeds {
            None => {
                figures.scenario.clone_from(label);
                self.take_row(scenario, figures, report, page);
            }
            Some(seeds) => {
                if self.work.scenarios.len() > 1 {
                    self.side_by_side.add(label, &figures);
                }
                let fresh = || (scenario, Batch::new(&scenario.plan, scenario.name(), seeds.clone()));
                self.batch.get_or_insert_with(fresh).1.add_extended(&figures, report);
                if (number + 1).is_multiple_of(self.work.seeds()) {
                    self.end_batch();
                }
            }
        }
        if ends || is_cut { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
    }

    fn tell_failure(&self, scenario: &Scenario, figures: &Figures) {
        let annotations = &self.output.annotations;
        if annotations.wanted {
            self.without_bar(|| annotations.failed_run(&scenario.name(), figures));
        }
        self.progress.iter().for_each(|progress| progress.failed(self.total.failed));
    }

    /// Hides the progress bar while `print` runs.
    fn without_bar<T>(&self, print: impl FnOnce() -> T) -> T {
        match &self.progress {
            Some(progress) => progress.suspend(print),
            None => print(),
        }
    }

    fn take_row(
        &mut self,
        scenario: &Scenario,
        figures: Figures,
        report: Option<ExtendedReport>,
        page: Option<String>,
    ) {
        let Some(report) = report else { return self.rows.push(figures) };
        if let Some((folder, page)) = self.arguments.report.as_ref().zip(page) {
            self.troubles.extend(write_run_report(folder, &scenario.report_name(), &report, page).err());
        }
        if figures.failed() && !self.arguments.json {
            self.failed.push(report);
        }
        self.rows.push(figures);
    }

    /// Reports the runs of a file after the last one.
    fn end_batch(&mut self) {
        let Some((scenario, mut batch)) = self.batch.take() else { return };
        if self.interruption().is_some() {
            batch.interrupt();
        }
        if let Some(folder) = &self.arguments.report {
            self.troubles.extend(write_batch(folder, &scenario.report_name(), &batch).err());
        }
        if !self.arguments.json {
            let first =
                if self.arguments.full { text::full_among_others } else { text::render_brief_of_many };
            self.section(&batch.render_with(&self.output.form(), self.arguments.quiet, first));
        }
    }

    /// How far the runs came, if they were interrupted.
    fn interruption(&self) -> Option<Interruption> {
        let (made, asked) = (self.total.runs, self.work.count());
        // With --fail-fast the first failure ends the runs.
        let is_over = made == asked || self.total.failed > 0 && self.arguments.fail_fast;
        let is_cut = !is_over && files::was_interrupted();
        is_cut.then_some(Interruption { runs: made, planned: Some(asked) })
    }

    /// Prints the totals and writes the remaining files.
    fn end(&mut self, wall_ns: u64) {
        self.end_batch();
        self.progress = None;
        self.print_end(wall_ns);
        self.output.annotations.end();
        let mut statement = format!("{} of {} failed", self.total.failed, counted(self.total.runs, "run"));
        let interruption = self.interruption();
        if let Some(interruption) = &interruption {
            statement += &format!("; {interruption}");
            self.add_not_made(interruption);
        }
        statement += &self.tell_not_run();
        statement += &self.tell_invalid();
        let junit = self.arguments.junit.as_deref();
        self.troubles.extend(self.cases.end("squall run", &statement, junit, &self.output.annotations));
        if self.arguments.check_determinism && self.troubles.is_empty() {
            let runs = self.total.runs;
            self.output.diagnose(&format_args!("determinism: {runs} runs were the same in a second process"));
        }
        if let Some(interruption) = &interruption {
            self.output.diagnose(interruption);
        }
    }

    /// Adds a test case for each scenario with missing runs.
    fn add_not_made(&mut self, interruption: &Interruption) {
        let (mut made, seeds) = (self.total.runs, self.work.seeds());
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

    /// Prints the totals.
    fn print_end(&mut self, wall_ns: u64) {
        let not_run = &self.work.not_run;
        let form = self.output.form();
        if self.arguments.json {
            let before = if self.total.runs == 0 { json::opening() } else { String::new() };
            let closing =
                json::closing_with(not_run, &self.work.invalid, self.interruption(), &Host { wall_ns });
            self.print(&(before + &closing + "\n"));
        } else if self.work.count() > 0 {
            self.section(&batch::lost_writes(&self.rows, &form));
            for report in std::mem::take(&mut self.failed) {
                self.section(&text::full_among_others(&report, &form));
            }
            if !not_run.is_empty() {
                self.section(&batch::not_run(not_run, self.implementation(), &form));
            }
            // The table comes last, so that it is still on the screen after long reports.
            if !self.arguments.quiet {
                let has_rows = !self.rows.is_empty();
                let table =
                    if has_rows { batch::table(&self.rows, &form) } else { self.side_by_side.render(&form) };
                self.section(&table);
            }
            let unjudged = self.unjudged.filter(|_| self.total.failed == 0);
            let mut unjudged = unjudged.map(|(runs, why)| match runs == self.total.runs {
                true => text::not_judged("", why),
                false => text::not_judged(&format!(" in {}", counted(runs, "run")), why),
            });
            unjudged.take_if(|_| self.arguments.quiet).iter().for_each(|line| self.output.diagnose(line));
            let is_incomplete = self.total.failed == 0 && !self.work.invalid.is_empty();
            let verdict = is_incomplete.then(|| form.styled(ODD, "incomplete, some inputs are invalid"));
            let total = self.total.render_as(verdict.as_deref(), &form);
            self.section(&(unjudged.map_or(String::new(), |line| line + "\n") + &total));
        }
    }

    /// The implementation named in the command.
    fn implementation(&self) -> Implementation {
        self.arguments.whose.implementation.unwrap_or_default()
    }

    /// Reports the scenarios that were not run. Returns a note for the summary.
    fn tell_not_run(&mut self) -> String {
        let not_run = &self.work.not_run;
        if not_run.is_empty() {
            return String::new();
        }
        let implementation = self.implementation();
        for it in not_run {
            self.cases.add_not_run(it, implementation);
            if let Some(folder) = &self.arguments.report {
                self.troubles.extend(write_not_run(folder, it, implementation).err());
            }
        }
        let scenarios = counted(not_run.len() as u64, "scenario");
        // If there are no others, their errors were printed before.
        if self.work.count() > 0 {
            let them = if not_run.len() == 1 { "it" } else { "them" };
            self.output.diagnose(&format_args!(
                "error: {scenarios} not run: `{name}` can't express {them}\nhelp: `squall check --implementation {name}` shows why",
                name = implementation.name()
            ));
        }
        format!("; {scenarios} not run")
    }

    /// Reports the inputs that are invalid. Returns a note for the summary.
    fn tell_invalid(&mut self) -> String {
        let invalid = &self.work.invalid;
        if invalid.is_empty() {
            return String::new();
        }
        for input in invalid {
            self.cases.add_invalid(input);
        }
        // Their errors were printed before the runs.
        if self.work.count() > 0 {
            for input in invalid {
                self.output.diagnose(&format_args!("error: {} was not run: see its error above", input.file));
            }
        }
        format!("; {} not run", counted(invalid.len() as u64, "invalid input"))
    }

    /// Prints text, after an empty line unless it is the first.
    fn section(&mut self, text: &str) {
        if text.is_empty() {
            return;
        }
        let gap = if std::mem::replace(&mut self.has_printed, true) { "\n" } else { "" };
        self.print(&format!("{gap}{text}"));
    }

    fn print(&mut self, text: &str) {
        if !self.is_mute
            && let Err(error) = self.without_bar(|| self.output.print(text))
        {
            self.is_mute = true;
            self.troubles.push(error);
        }
    }
}
