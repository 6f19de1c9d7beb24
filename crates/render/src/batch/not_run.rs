//! Scenarios that were not run because the chosen implementation can't express them.

use crate::page::{Block, Form, ODD, Page};
use anstyle::Style;
use serde::Serialize;
use squall_core::plan::{Implementation, Plan};
use squall_judges::format::{counted, wrap};
use squall_judges::with_other;
use squall_language::adapters;
use std::fmt;

/// A feature that a scenario needs and an implementation lacks.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub struct Lacking {
    /// The feature, as written in scenarios.
    pub switch: &'static str,
    /// Why the implementation lacks it.
    pub why: &'static str,
}

impl fmt::Display for Lacking {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "`{}`: {}", self.switch, self.why)
    }
}

/// A scenario without runs.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct NotRun {
    /// The scenario's name.
    pub scenario: String,
    /// The file that it was read from.
    pub file: String,
    /// The features that are lacking, each once.
    pub cannot_express: Vec<Lacking>,
}

impl NotRun {
    /// The title of its page.
    pub(crate) fn title(&self, implementation: Implementation) -> String {
        format!("{}{}", self.scenario, with_other(implementation))
    }

    /// The content of its page.
    pub(crate) fn blocks(&self, implementation: Implementation) -> Vec<Block> {
        let name = implementation.name();
        let head = format!("Not run: {name} can't express {}.", self.file);
        let why = self.cannot_express.iter();
        let why = why.map(|lacking| Block::Paragraph(format!("{lacking}."), Style::new()));
        std::iter::once(Block::Paragraph(head, ODD)).chain(why).collect()
    }
}

/// Lists the scenarios that were not run, with the reasons.
pub fn not_run(all: &[NotRun], implementation: Implementation, form: &Form<'_>) -> String {
    let mut page = Page::new(form);
    let scenarios = counted(all.len() as u64, "scenario");
    page.text += &format!(
        "{}  {scenarios} that {} can't express\n",
        page.styled(ODD, "Not run"),
        implementation.name()
    );
    for it in all {
        page.text += &format!("  {}\n", it.file);
        for lacking in &it.cannot_express {
            let lines = wrap(&lacking.to_string(), page.room() - 2);
            page.text.extend(lines.lines().map(|line| format!("    {line}\n")));
        }
    }
    page.text
}

/// The features of a plan that its implementation can't express, each once.
pub fn lacking(plan: &Plan) -> Vec<Lacking> {
    let mut all = adapters::unexpressed(plan);
    all.dedup_by_key(|feature| feature.switch);
    all.iter().map(|feature| Lacking { switch: feature.switch, why: feature.why }).collect()
}
