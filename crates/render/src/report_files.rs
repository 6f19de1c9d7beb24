//! Writes the reports of scenarios into a folder, each in all its forms.

use super::batch::{NotRun, SideBySide, not_run};
use super::json_document::JsonDocument;
use super::links::{Links, sibling};
use super::page::{Block, FILED, kind_name};
use super::{html, json, markdown, run_page, text};
use crate::batch::document::batch_document;
use crate::batch::summary::batch_text;
use squall_core::plan::Implementation;
use squall_experiment::batch::Batch;
use squall_report::{Host, Report};
use squall_system::files::kinds::Kind;
use squall_system::files::together;
use squall_system::files::uses::{Files, Refusal};
use std::path::{Path, PathBuf};

/// The forms of a report in a folder.
pub const FORMS: [&str; 5] = ["txt", "json", "md", "html", "svg"];

/// The name of a comparison's files.
const COMPARISON: &str = "comparison";

/// Writes the report of a run, and the page to move through it. They do not depend on the machine.
pub fn write_run_report(folder: &Path, name: &Path, report: &Report, page: String) -> anyhow::Result<()> {
    let document = json::document(std::slice::from_ref(report), &Host::default()).to_string();
    let picture = html::picture(report).map(|picture| ("svg", picture));
    let links = Links {
        page: Some(sibling(name, run_page::FORM)),
        picture: picture.as_ref().map(|_| sibling(name, "svg")),
    };
    let mut forms = vec![
        ("txt", text::full(report, None, &FILED)),
        ("json", document),
        ("md", markdown::render(report, &kind_name, &links, None)),
        ("html", html::render(report, &kind_name, &links, None)),
        (run_page::FORM, page),
    ];
    forms.extend(picture);
    Ok(together::write_together(folder, name, &together::marked(forms))?)
}

/// Writes why a scenario was not run, in place of its report.
pub fn write_not_run(folder: &Path, skipped: &NotRun, implementation: Implementation) -> anyhow::Result<()> {
    let all = std::slice::from_ref(skipped);
    let forms = [
        ("txt", not_run(all, implementation, &FILED)),
        ("json", JsonDocument::of_runs(&[]).with("not_run", &all).with("host", &Host::default()).to_string()),
        ("md", markdown::render_not_run(skipped, implementation)),
        ("html", html::render_not_run(skipped, implementation)),
    ];
    Ok(together::write_together(folder, &name_of_not_run(skipped), &together::marked(forms))?)
}

/// Writes the summary of a scenario's runs with many seeds.
pub fn write_batch(folder: &Path, name: &Path, batch: &Batch) -> anyhow::Result<()> {
    let picture = html::picture_batch(batch);
    let url = picture.as_ref().map(|_| sibling(name, "svg"));
    let mut forms = vec![
        ("txt", batch_text(batch, &FILED, false)),
        ("json", batch_document(batch).to_string()),
        ("md", markdown::render_batch_linked(batch, &kind_name, url.as_deref())),
        ("html", html::render_batch(batch, &kind_name)),
    ];
    forms.extend(picture.map(|picture| ("svg", picture)));
    Ok(together::write_together(folder, name, &together::marked(forms))?)
}

/// Registers the files of a comparison, and returns their name. If a scenario or another file has the usual
/// name, it gets a number.
pub fn register_comparison(folder: &Path, files: &Files) -> Result<PathBuf, Refusal> {
    let forms = || FORMS.into_iter().chain([run_page::FORM]);
    let is_free = |name: &String| {
        forms().all(|form| files.is_free(&folder.join(name).with_extension(form), Kind::of_form(form)))
    };
    let numbered = (2..100).map(|number| format!("{COMPARISON}-{number}"));
    let name = [COMPARISON.to_owned()].into_iter().chain(numbered).find(is_free);
    let name = PathBuf::from(name.as_deref().unwrap_or(COMPARISON));
    files.writes_forms("--out", &folder.join(&name), forms())?;
    Ok(name)
}

/// Writes a comparison. It `is_complete` if it has all runs that were asked for.
pub fn write_comparison(
    folder: &Path,
    name: &Path,
    (title, blocks): &(String, Vec<Block>),
    sides: &SideBySide,
    is_complete: bool,
) -> anyhow::Result<()> {
    let document = |document: JsonDocument| {
        ("json", document.with_some("verdict", (!is_complete).then_some(json::INCOMPLETE)).to_string())
    };
    let mut forms = vec![
        ("txt", FILED.page_of(title, blocks)),
        ("md", markdown::page_of(title, blocks)),
        ("html", html::page_of(title, blocks)),
    ];
    if let Some(pairwise) = sides.pairwise_report() {
        forms.push(document(JsonDocument::new(&pairwise)));
        forms.extend(pairwise.picture().map(|picture| ("svg", picture)));
    } else if let Some(sweep) = &sides.sweep {
        forms.push(document(JsonDocument::new(sweep)));
        forms.extend(sweep.picture().map(|picture| ("svg", picture)));
    }
    Ok(together::write_together(folder, name, &together::marked(forms))?)
}

/// The name of the report on a scenario that was not run.
pub fn name_of_not_run(skipped: &NotRun) -> PathBuf {
    Path::new(&skipped.file).file_stem().unwrap_or_default().into()
}
