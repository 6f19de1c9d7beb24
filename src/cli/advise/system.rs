//! `squall advise` for a cluster that is like a real system.

use super::super::files::create_folder;
use super::super::inputs::Scenario;
use super::super::options::Form;
use super::super::stopwatch::Stopwatch;
use super::super::{Failure, Output, Status};
use super::{Arguments, INTERRUPTED};
use crate::advise::{Advice, Conditions, Deployment, Stalls, Threads};
use crate::files;
use crate::render::json::versioned;
use crate::render::text;
use serde::Serialize;
use squall_core::plan::System;
use squall_judges::report::{Host, with_other};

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
    files::report_when_interrupted();
    let watch = Stopwatch::start();
    let threads = Threads::new(plan, arguments.jobs.threads(), !arguments.quiet);
    let conditions = Conditions { stalls: Stalls::of(plan, arguments.stalls), is_calm: arguments.calm };
    let has_json = matches!(arguments.printed.form(), Form::Json) || arguments.out.is_some();
    let found = Deployment::search(plan, system, conditions, &arguments.seeds, &threads).and_then(|it| {
        let advice =
            if has_json { Some(it.advice(plan, arguments.calm, &arguments.seeds, &threads)?) } else { None };
        Some((it, advice))
    });
    let Some((deployment, advice)) = found else {
        return Err(threads.failure(INTERRUPTED));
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
