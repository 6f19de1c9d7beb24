//! A single run.

use super::{Arguments, begin_report, focus};
use crate::cli::options::Form;
use crate::cli::output::{AN_ERROR, Printout};
use crate::cli::{Failure, Output, Status};
use crate::run::scenario_runs::{CheckedRun, Reported, Scenario};
use squall_core::plan::Plan;
use squall_core::trace::{Focus, Focused, Observer, Record};
use squall_experiment::batch::{Figures, idle_effects};
use squall_explain::explanation::likelihood;
use squall_judges::{Coverage, Timeline, with_other};
use squall_render::ci::Cases;
use squall_render::links::Links;
use squall_render::page::{ODD, Page, kind_name};
use squall_render::report_files::write_run_report;
use squall_render::{html, json, markdown, run_page, text, verdict_words};
use squall_report::{Host, Report};
use squall_system::files::page::PageFile;
use squall_system::files::trace::{Format, NoTrace, TraceFile};
use squall_system::progress::Progress;
use squall_system::stopwatch::timed;
use std::path::Path;

/// Says that the budget has left a part of the page out.
const CURVE_LEFT_OUT: &str = "\
note: the page omits when the failure was decided, which needs too many runs
help: `squall explain` makes them with --prove";

pub(super) fn run(
    scenario: &Scenario,
    plan: &Plan,
    arguments: &Arguments,
    output: &Output,
) -> Result<Status, Failure> {
    let closer = &arguments.closer;
    let focus = focus::parse(&closer.focus, plan)?;
    let prints = prints_records(arguments)?;
    let trace = closer.trace.as_deref().map(|path| begin_trace(path, closer.trace_format, plan));
    let mut trace = trace.transpose()?.map(|target| Focused::new(focus.clone(), target));
    let mut history = closer.history.as_deref().map(TraceFile::history).transpose()?;
    let page = closer.page.as_deref().map(PageFile::begin).transpose()?;
    let mut recorder = (page.is_some() || arguments.out.is_some()).then(squall_page::Recorder::default);
    begin_report(arguments.out.as_deref(), output)?;

    let again = arguments.again(plan);
    let mut checked = CheckedRun::new(again, arguments.check_determinism);
    checked.coverage = closer.coverage.then(|| Coverage::new(plan.cluster.nodes()));
    checked.timeline = (arguments.out.is_some() || arguments.is_page()).then(|| Timeline::new(plan));
    let mut printer = prints.then(|| Printer::new(focus.clone(), output));

    // A progress bar would garble printed records.
    let progress = (!arguments.quiet && !prints).then(|| Progress::of_run(&plan.name));
    let step = || progress.iter().for_each(Progress::step);
    let run = if progress.is_some() { again.run().with_progress(&step) } else { again.run() };
    let run = run
        .maybe_observed_by(trace.as_mut())
        .maybe_observed_by(history.as_mut())
        .maybe_observed_by(recorder.as_mut())
        .maybe_observed_by(printer.as_mut());
    let (run, wall_ns) = timed(|| checked.judge(run));
    drop(progress);

    let warn = |text: &str| output.diagnose(&text);
    let trace = trace.map(|trace| trace.into_observer().take_printed(plan.seed, &warn));
    let mut troubles = Vec::from_iter(printer.and_then(|printer| printer.end().err()));

    let Reported { report, judges, trouble } = checked.report(run, scenario, 0);
    if arguments.check_determinism && trouble.is_none() && report.nondeterminism.is_none() {
        output.diagnose(&"determinism: the run was the same in a second process");
    }

    // A run that could not be repeated has not passed the check, so it gets no files that say so.
    let has_verdict = trouble.is_none() || report.failed();
    troubles.extend(trouble);

    // The files may take further runs, during which the report can be read.
    let beginning = match arguments.printed.form {
        Form::Text => output.print(text_before_verdict(&report, arguments, output)),
        _ => Ok(()),
    };

    if let Some(mut trace) = trace {
        trace.write_excerpt(plan, &judges, &report, focus, again.end(), &warn);
        troubles.extend(trace.end().err());
    }
    troubles.extend(history.and_then(|history| history.end().err()));
    if let Some(recorder) = recorder.filter(|_| has_verdict) {
        let likelihood = likelihood::measured(plan, &report);
        if likelihood.is_none() && likelihood::is_measurable(&report) && !arguments.quiet {
            output.diagnose(&CURVE_LEFT_OUT);
        }
        let text = run_page::with_likelihood(plan, &report, recorder, likelihood);
        troubles.extend(page.and_then(|page| page.end(&text).err()));
        if let Some(folder) = &arguments.out {
            troubles.extend(write_run_report(folder, &scenario.report_name(), &report, text).err());
        }
    }

    troubles.extend(tell_ci(&scenario.name(), &report, wall_ns, arguments, output));

    // The verdict comes last, since it says whether all files were written.
    let undone = (!troubles.is_empty() && !report.failed()).then_some(AN_ERROR);
    let printed = beginning.and_then(|()| print_rest(&report, &Host { wall_ns }, undone, arguments, output));
    troubles.extend(printed.err());
    if closer.until.is_none() && closer.events.is_none() && !arguments.fail_fast {
        scenario.note_other_run(&report, output);
    }
    Ok(output.settle(report.verdict.into(), &troubles))
}

/// Opens the file of `--trace`.
fn begin_trace(path: &Path, format: Option<Format>, plan: &Plan) -> Result<TraceFile, Failure> {
    TraceFile::begin(path, format, plan).map_err(|reason| match reason {
        NoTrace::Unwritable(error) => error.into(),
        NoTrace::NothingPrints => Failure::bad_input(
            "--trace-format printed needs a WebAssembly module\n\
             help: name one with --implementation (see docs/guests.md)",
        ),
    })
}

/// Whether the records in focus go to the terminal.
fn prints_records(arguments: &Arguments) -> Result<bool, Failure> {
    let prints = arguments.closer.trace.is_none() && !arguments.closer.focus.is_empty();
    if prints && arguments.printed.form != Form::Text {
        let document = if arguments.is_json() { "a JSON document" } else { "a page" };
        let text =
            format!("--focus prints records, which can't be part of {document}\nhelp: add --trace FILE");
        return Err(Failure::bad_input(text));
    }
    Ok(prints)
}

/// Reports the run to CI. Returns errors.
fn tell_ci(
    file: &str,
    report: &Report,
    wall_ns: u64,
    arguments: &Arguments,
    output: &Output,
) -> Vec<anyhow::Error> {
    let figures = Figures::of(report);
    if report.failed() {
        output.annotations.failed_run(file, &figures);
    }
    let mut cases = Cases::default();
    cases.add(file, &figures, std::time::Duration::from_nanos(wall_ns));
    let Report { scenario, seed, implementation, verdict, .. } = report;
    let statement = format!("{scenario}, seed {seed}{}: {verdict}", with_other(*implementation));
    cases.end("squall run", &statement, arguments.junit.as_deref(), &output.annotations)
}

/// Prints the verdict of a text, or a whole document. `undone` says why a run that has passed leaves the
/// command incomplete.
fn print_rest(
    report: &Report,
    host: &Host,
    undone: Option<&str>,
    arguments: &Arguments,
    output: &Output,
) -> anyhow::Result<()> {
    match arguments.printed.form {
        Form::Text if undone.is_none() => output.print(text::render_end(report, &output.form())),
        Form::Text => {
            let verdict = output.form().styled(ODD, &verdict_words(report.verdict, undone));
            output.print(format_args!("verdict: {verdict}\ndigest: {}\n", report.digest))
        }
        Form::Json => output.print_out(Printout::Json(json::document(std::slice::from_ref(report), host))),
        Form::Markdown => output.print(markdown::render(report, &kind_name, &Links::default(), undone)),
        Form::Html => output.print(html::render(report, &kind_name, &Links::default(), undone)),
    }
}

/// The report for a terminal, without its last lines.
fn text_before_verdict(report: &Report, arguments: &Arguments, output: &Output) -> String {
    let (whole, end) = (as_text(report, arguments, output), text::render_end(report, &output.form()));
    whole.strip_suffix(&end).expect("it ends with the verdict").to_owned()
}

/// The report for a terminal. With --quiet, notes on a pass go to standard error.
fn as_text(report: &Report, arguments: &Arguments, output: &Output) -> String {
    if arguments.quiet && !report.failed() {
        let form = output.form();
        let mut page = Page::new(&form);
        page.idle("", &idle_effects(report));
        if !page.text.is_empty() {
            output.diagnose(&page.text.trim_end());
        }
        if let Some(why) = report.liveness_not_judged() {
            output.diagnose(&text::not_judged("", why));
        }
        text::quiet(report, &form)
    } else if arguments.full || arguments.closer.coverage {
        text::full(report, None, &output.form())
    } else {
        text::brief(report, &output.form())
    }
}

/// Prints the records chosen by --focus, many lines at a time.
struct Printer<'a> {
    focus: Focus,
    output: &'a Output,
    lines: String,
    /// Number of printed records.
    printed: u64,
    failed: Option<anyhow::Error>,
}

impl<'a> Printer<'a> {
    fn new(focus: Focus, output: &'a Output) -> Self {
        Self { focus, output, lines: String::new(), printed: 0, failed: None }
    }

    fn print(&mut self) {
        let lines = std::mem::take(&mut self.lines);
        if self.failed.is_none() {
            self.failed = self.output.print(lines).err();
        }
    }

    /// Prints the remaining records and an empty line.
    fn end(mut self) -> anyhow::Result<()> {
        if !self.lines.is_empty() {
            self.lines.push('\n');
            self.print();
        }
        if self.printed == 0 {
            self.output.diagnose(&"no record of this run matches --focus");
        }
        self.failed.map_or(Ok(()), Err)
    }
}

impl Observer for Printer<'_> {
    fn observe(&mut self, record: &Record) {
        const SOME: usize = 16 << 10;
        if self.focus.takes(record) {
            self.lines += record.line(&kind_name).trim_end();
            self.lines.push('\n');
            self.printed += 1;
            if self.lines.len() > SOME {
                self.print();
            }
        }
    }
}
