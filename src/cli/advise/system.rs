//! `squall advise` for a cluster that is like a real system.

use super::super::files::create_folder;
use super::super::inputs::Scenario;
use super::super::options::Form;
use super::super::stopwatch::Stopwatch;
use super::super::{Failure, Output, Status};
use super::{Arguments, INTERRUPTED};
use crate::advise::{Advice, Deployment, Laboratory, Runs, USUAL_STALLS};
use crate::report::json::versioned;
use crate::report::{Host, text, with_other};
use crate::runner::{self, Progress};
use crate::study::Trial;
use serde::Serialize;
use squall_core::plan::{Cell, Plan, System};
use std::cell::OnceCell;
use std::ops::Range;

#[derive(Serialize)]
struct Document<'a> {
    file: &'a str,
    deployment: &'a Deployment,
    advice: Option<&'a Advice>,
    host: &'a Host,
}

pub(super) fn advise(
    scenario: &Scenario,
    system: System,
    arguments: &Arguments,
    output: &Output,
) -> Result<Status, Failure> {
    let plan = &scenario.plan;
    runner::report_when_interrupted();
    let watch = Stopwatch::start();
    let threads = Threads { plan, arguments, panic: OnceCell::new() };
    let assumed = (arguments.stalls.unwrap_or(USUAL_STALLS), arguments.calm);
    let has_json = matches!(arguments.printed.form(), Form::Json) || arguments.out.is_some();
    let found = Deployment::search((plan, system), assumed, &arguments.seeds, &threads).and_then(|it| {
        let advice =
            if has_json { Some(it.advice(plan, arguments.calm, &arguments.seeds, &threads)?) } else { None };
        Some((it, advice))
    });
    let Some((deployment, advice)) = found else {
        return Err(threads.panic.into_inner().map_or(INTERRUPTED, Failure::from));
    };
    let (file, host) = (scenario.name(), Host { wall_ns: watch.nanos() });
    let whose = format!("{file}{}", with_other(plan.cluster.implementation));
    let render = |form, layout: &text::Form<'_>| match form {
        Form::Text => deployment.render(&whose, layout),
        Form::Markdown => deployment.markdown(&whose),
        Form::Html => deployment.html(&whose),
        Form::Json => {
            versioned(&Document {
                file: &file,
                deployment: &deployment,
                advice: advice.as_ref(),
                host: &host,
            }) + "\n"
        }
    };
    output.print(render(arguments.printed.form(), &output.form()))?;
    if let Some(out) = &arguments.out {
        create_folder(out)?;
        Form::write_all(out, "advice", render)?;
    }
    Ok(Status::Held)
}

/// Makes runs in parallel.
struct Threads<'a> {
    plan: &'a Plan,
    arguments: &'a Arguments,
    /// The first trial that panicked.
    panic: OnceCell<anyhow::Error>,
}

impl Laboratory for Threads<'_> {
    fn trials(&self, count: u64, trial: &(dyn Fn(u64) -> (Cell, u64) + Sync)) -> Option<Vec<Trial>> {
        let progress = (!self.arguments.quiet).then(|| Progress::of_trials(count));
        let one = |number| {
            let (cell, seed) = trial(number);
            super::trial(&cell, seed)
        };
        let mut all = Vec::new();
        runner::in_order(self.arguments.jobs.threads(), count, one, |_, trial| {
            match trial {
                Ok(trial) => all.push(trial),
                Err(panic) => drop(self.panic.set(panic)),
            }
            progress.iter().for_each(Progress::step);
            runner::go_on_unless(self.panic.get().is_some())
        });
        (all.len() as u64 == count).then_some(all)
    }

    fn runs(&self, variants: &[&Plan], seeds: Range<u64>) -> Option<Vec<Runs>> {
        let Arguments { jobs, quiet, .. } = self.arguments;
        runner::paired_runs(
            self.plan,
            variants,
            (seeds.start, seeds.end - seeds.start),
            jobs.threads(),
            !quiet,
        )
    }
}
