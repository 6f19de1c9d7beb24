//! Many runs, in parallel, printed in order.

use super::{Arguments, begin_report};
use crate::cli::options::Form;
use crate::cli::output::AN_ERROR;
use crate::cli::{Failure, Output, Status, answer};
use crate::run::scenario_runs::{Ran, Results, Wanted, Work};
use squall_core::plan::Implementation;
use squall_experiment::batch::Batch;
use squall_experiment::ranking::MOST_COMPARED;
use squall_judges::format::{count, counted};
use squall_judges::{arguments_for, option_for, program_for};
use squall_render::batch::document::short_summary;
use squall_render::batch::overview::batch_screen;
use squall_render::batch::summary::batch_text_with;
use squall_render::batch::{ShortSummary, total_text_as};
use squall_render::json_document::JsonDocument;
use squall_render::page::{Block, ODD, Page, kind_name};
use squall_render::report_files::{register_comparison, write_comparison};
use squall_render::{batch, html, markdown, text, verdict_words};
use squall_report::Host;
use squall_system::files;
use squall_system::progress::Progress;
use squall_system::stopwatch::Stopwatch;
use std::ops::ControlFlow;
use std::path::PathBuf;

pub(super) fn run(work: &Work, arguments: &Arguments, output: &Output) -> Result<Status, Failure> {
    let folder = arguments.out.as_deref().filter(|_| work.is_comparison());
    let comparison = folder.map(|folder| register_comparison(folder, &output.files)).transpose()?;
    begin_report(arguments.out.as_deref(), output)?;
    files::report_when_interrupted();
    let jobs = arguments.jobs.threads();
    let wanted = Wanted {
        implementation: arguments.whose.implementation.unwrap_or_default(),
        fail_fast: arguments.fail_fast,
        allowed_failures: arguments.allow_failures,
        check_determinism: arguments.check_determinism,
        disturb: arguments.inject_nondeterminism,
        json: arguments.is_json(),
        folder: arguments.out.as_deref(),
        junit: arguments.junit.as_deref(),
    };
    let mut printer = Printer {
        work,
        arguments,
        output,
        comparison,
        results: Results::new(work, wanted),
        progress: (!arguments.quiet).then(|| Progress::of_runs(work.count())),
        is_mute: false,
        has_printed: false,
        last_batch: None,
        summaries: Vec::new(),
        json_summaries: Vec::new(),
    };

    let watch = Stopwatch::start();
    let make = |number| Ran::new(work, number, wanted);
    files::in_order_until_interrupted(jobs, work.count(), make, |number, ran| printer.take(number, ran));
    let results = printer.end(wanted.implementation, &Host { wall_ns: watch.nanos() });

    print_skipped(work, wanted.implementation, output);
    if arguments.check_determinism && results.troubles.is_empty() {
        let runs = results.total.runs;
        output.diagnose(&format_args!("determinism: {runs} runs were the same in a second process"));
    }
    if let Some(interruption) = results.interruption() {
        output.diagnose(&interruption);
    }

    let of_usage = if work.skipped() == 0 { Status::Held } else { Status::BadInput };
    let of_work = if results.interruption().is_some() { Status::Failed } else { Status::Held };
    let status = Status::from(results.total.verdict).worst(of_usage).worst(of_work);
    Ok(output.settle(status, &results.troubles))
}

/// Repeats after the runs which inputs were not run. Their errors were printed before the runs.
fn print_skipped(work: &Work, implementation: Implementation, output: &Output) {
    // Without any runs those errors are still on the screen.
    if work.count() == 0 {
        return;
    }

    if let Some(first) = work.not_run.first() {
        let scenarios = counted(work.not_run.len() as u64, "scenario");
        let them = if work.not_run.len() == 1 { "it" } else { "them" };
        let (name, program) = (implementation.name(), program_for(implementation));
        let check = format!("{program} check {}{}", arguments_for(&first.file), option_for(implementation));
        output.error(&format_args!(
            "error: {scenarios} not run: `{name}` can't express {them}\n\
             help: `{check}` shows why"
        ));
    }
    for input in &work.invalid {
        output.diagnose(&format_args!("error: {} was not run: see its error above", input.file));
    }
}

/// Prints the results as they come.
struct Printer<'a> {
    work: &'a Work,
    arguments: &'a Arguments,
    output: &'a Output,
    /// The name of the comparison's files, if it has any.
    comparison: Option<PathBuf>,
    results: Results<'a>,
    progress: Option<Progress>,
    /// Whether printing failed, so that nothing more is printed.
    is_mute: bool,
    has_printed: bool,
    /// The runs for a screen or a page. It is printed last, since its verdict covers the files.
    last_batch: Option<Batch>,
    /// The summaries of scenarios that are compared. They wait for the comparison, which is the answer.
    summaries: Vec<String>,
    json_summaries: Vec<ShortSummary>,
}

impl<'a> Printer<'a> {
    /// Takes the next run. Breaks after an interrupt, and after a failure with --fail-fast.
    fn take(&mut self, number: u64, ran: Ran<'a>) -> ControlFlow<()> {
        let is_cut = files::was_interrupted();
        if is_cut && ran.trouble.is_some() {
            // An interrupt also ends the second process, so the runs can't be compared.
            return ControlFlow::Break(());
        }

        if let Some(element) = &ran.element {
            self.write(|| answer::print_run(element));
        }
        let has_failed = ran.figures.failed();
        let (annotations, scenario) = (&self.output.annotations, ran.scenario);
        let completed = self.results.add(number, ran, |run| {
            if annotations.wanted {
                without_bar(self.progress.as_ref(), || {
                    annotations.failed_run(&scenario.path.display().to_string(), run)
                });
            }
        });

        if let Some(progress) = &self.progress {
            if has_failed {
                progress.failed(self.results.total.failed);
            }
            progress.step();
        }
        if let Some(batch) = completed {
            self.take_batch(batch);
        }

        let ends = self.arguments.fail_fast && !self.results.total.passes();
        if ends || is_cut { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
    }

    /// Prints what follows the last run, and returns the results.
    fn end(mut self, implementation: Implementation, host: &Host) -> Results<'a> {
        if let Some(unfinished) = self.results.end_batch() {
            self.take_batch(unfinished);
        }
        self.progress = None;
        self.results.side_by_side.finish();

        for (scenario, why) in &self.results.untested {
            let file = scenario.path.display().to_string();
            self.output.annotations.failed(&file, &scenario.plan.name, Some(why), None);
        }

        // The verdict says whether all files were written.
        self.output.annotations.end();
        self.write_comparison();
        self.results.end(&self.output.annotations);

        if self.arguments.is_json() {
            answer::give(self.document(host));
        } else if self.arguments.is_page() {
            self.print_page();
        } else if self.work.count() > 0 {
            let last_lines = self.last_lines();
            self.print_failures_and_table(implementation, &last_lines);
            self.section(&last_lines);
        }
        self.results
    }

    /// The JSON document without its runs, which have been printed.
    fn document(&self, host: &Host) -> JsonDocument {
        let Work { not_run, invalid, .. } = self.work;
        let sides = &self.results.side_by_side;
        JsonDocument::of_runs(&[])
            .with_some("not_run", (!not_run.is_empty()).then_some(not_run))
            .with_some("invalid", (!invalid.is_empty()).then_some(invalid))
            .with_some("interrupted", self.results.interruption())
            .with("host", host)
            .with_some("summaries", (!self.json_summaries.is_empty()).then_some(&self.json_summaries))
            .with_some("comparison", sides.pairwise_report())
            .with_some("sweep", sides.sweep.as_ref())
            .with("verdict", &self.results.total.verdict)
    }

    /// Writes the files of the comparison, if there is one.
    fn write_comparison(&mut self) {
        let Some(mut page) = self.results.side_by_side.blocks() else { return };
        let (made, asked) = (self.results.total.runs, self.work.asked());
        let is_complete = made == asked;
        if !is_complete {
            let text = format!("Incomplete: only {} of {} were made.", count(made), counted(asked, "run"));
            page.0 += " (incomplete)";
            page.1.insert(0, Block::Paragraph(text, ODD));
        }

        let Results { side_by_side, troubles, .. } = &mut self.results;
        if let Some((folder, name)) = self.arguments.out.as_ref().zip(self.comparison.as_ref()) {
            troubles.extend(write_comparison(folder, name, &page, side_by_side, is_complete).err());
        }
        if let Some(file) = &self.arguments.closer.page {
            troubles.extend(files::write_file(file, &html::page_of(&page.0, &page.1)).err());
        }
        troubles.extend(self.output.annotations.page(&page).err());
    }

    /// Whether many seeds are summed up on one screen.
    const fn is_screen(&self) -> bool {
        self.work.seeds.is_some() && !self.arguments.full && !self.arguments.quiet
    }

    fn print_page(&mut self) {
        let is_html = self.arguments.printed.form == Form::Html;
        if let Some((title, mut blocks)) = self.results.side_by_side.blocks() {
            let verdict = verdict_words(self.results.total.verdict, self.undone());
            blocks.push(Block::Paragraph(format!("Verdict of the runs: {verdict}."), anstyle::Style::new()));
            let render = if is_html { html::page_of } else { markdown::page_of };
            self.section(&render(&title, &blocks));
        } else if let Some(mut batch) = self.last_batch.take() {
            batch.other_undone = self.undone();
            let render = if is_html { html::render_batch } else { markdown::render_batch };
            self.section(&render(&batch, &kind_name));
        }
    }

    /// Prints the summary of one scenario's runs, or keeps it for the end.
    fn take_batch(&mut self, batch: Batch) {
        let first = if self.arguments.full { text::full_among_others } else { text::render_brief_of_many };
        match self.arguments.printed.form {
            Form::Text if !self.is_screen() => {
                let summary = batch_text_with(&batch, &self.output.form(), self.arguments.quiet, first);
                match self.work.scenarios.len() {
                    count if count > 1 && (count <= MOST_COMPARED || self.work.is_varied()) => {
                        self.summaries.push(summary)
                    }
                    _ => self.section(&summary),
                }
            }
            Form::Text | Form::Markdown | Form::Html => self.last_batch = Some(batch),
            Form::Json => self.json_summaries.push(short_summary(&batch)),
        }
    }

    fn print_failures_and_table(&mut self, implementation: Implementation, last_lines: &str) {
        let form = self.output.form();
        self.section(&batch::lost_writes(&self.results.rows, &form));
        for report in std::mem::take(&mut self.results.failed) {
            self.section(&text::full_among_others(&report, &form));
        }
        if !self.work.not_run.is_empty() {
            self.section(&batch::not_run(&self.work.not_run, implementation, &form));
        }

        // The table of a suite comes last, so that it is still on the screen after long reports.
        if let Some(batch) = self.last_batch.take() {
            let screen = match self.work.scenarios.len() {
                1 => batch_screen(&batch, &form, last_lines),
                _ => self.results.side_by_side.screen(&form, last_lines),
            };
            self.section(&screen);
        } else if !self.arguments.quiet {
            let Results { rows, side_by_side, .. } = &self.results;
            let table = if rows.is_empty() { side_by_side.render(&form) } else { batch::table(rows, &form) };
            self.section(&table);
        }
        for summary in std::mem::take(&mut self.summaries) {
            self.section(&summary);
        }
    }

    /// The last lines. If no run failed, they also say what the runs have left open.
    fn last_lines(&self) -> String {
        let form = self.output.form();
        let total = &self.results.total;
        let mut lines = self.idle_lines();
        if self.arguments.quiet && !lines.is_empty() {
            self.output.diagnose(&std::mem::take(&mut lines).trim_end());
        }

        let mut page = Page::new(&form);
        for (scenario, why) in &self.results.untested {
            page.paragraph(&format!("No verdict on {}: in each seed, {why}.", scenario.name()), ODD);
        }
        lines += &page.text;

        if total.passes()
            && let [(first, why), others @ ..] = self.results.unjudged.as_slice()
        {
            let which = match others.len() {
                more if more + 1 == self.work.scenarios.len() => String::new(),
                0 => format!(" in {first}"),
                more => format!(" in {first} and {}", counted(more as u64, "more scenario")),
            };
            let note = text::not_judged(&which, why);
            if self.arguments.quiet {
                self.output.diagnose(&note);
            } else {
                lines += &(note + "\n");
            }
        }

        let undone = self.undone().filter(|_| total.passes());
        let verdict = undone.map(|why| form.styled(ODD, &verdict_words(total.verdict, Some(why))));
        lines + &total_text_as(total, verdict.as_deref(), &form)
    }

    /// Why not all was done that was asked for.
    fn undone(&self) -> Option<&'static str> {
        if self.results.interruption().is_some() {
            Some("interrupted")
        } else if !self.work.invalid.is_empty() {
            Some("some inputs are invalid")
        } else if !self.work.not_run.is_empty() {
            Some("some scenarios were not run")
        } else {
            (!self.results.troubles.is_empty()).then_some(AN_ERROR)
        }
    }

    /// The lines on faults and defences that had no effect in any run of their scenario.
    fn idle_lines(&self) -> String {
        let (form, scenarios) = (self.output.form(), &self.results.idle);
        let (form, shown) = if self.is_screen() { (form.of_screen(), 2) } else { (form, 5) };
        let mut page = Page::new(&form);
        for (label, idle) in scenarios.iter().take(shown) {
            page.idle(&format!(" in {label}"), idle);
        }

        if scenarios.len() > shown {
            let more = counted((scenarios.len() - shown) as u64, "more scenario");
            page.text += &format!("no effect: faults or defences of {more}; see `effects` in `--json`\n");
        }
        page.text
    }

    /// Prints text, after an empty line unless it is the first.
    fn section(&mut self, text: &str) {
        if text.is_empty() {
            return;
        }
        let gap = if std::mem::replace(&mut self.has_printed, true) { "\n" } else { "" };
        let output = self.output;
        self.write(|| output.print(format_args!("{gap}{text}")));
    }

    /// Prints to standard output, unless that has failed before.
    fn write(&mut self, print: impl FnOnce() -> anyhow::Result<()>) {
        if !self.is_mute
            && let Err(error) = without_bar(self.progress.as_ref(), print)
        {
            self.is_mute = true;
            self.results.troubles.push(error);
        }
    }
}

/// Hides the progress bar while `print` runs.
fn without_bar<T>(progress: Option<&Progress>, print: impl FnOnce() -> T) -> T {
    match progress {
        Some(progress) => progress.suspend(print),
        None => print(),
    }
}
