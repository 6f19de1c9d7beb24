//! The options and the output that `fuzz` and `merge` share for a table of failure modes.

use super::forecast::Pace;
use crate::cli::numbers::between;
use crate::cli::options::Form;
use crate::cli::output::{AN_ERROR, Printout};
use crate::cli::{Failure, Output, Status, answer};
use crate::fuzz::failure_modes::page::{RunLinks, WorstRuns};
use crate::fuzz::failure_modes::{SavedTable, TableBaseline, TableReport};
use squall_experiment::{Budget, Runner};
use squall_failure_modes::{ClusterUnderTest, RowId};
use squall_judges::format::wrap;
use squall_judges::{RunVerdict, arguments_for, option_for, program_for, shell_word};
use squall_language::scenario::nearest;
use squall_render::json_document::JsonDocument;
use squall_render::markdown;
use squall_render::page::Detail;
use squall_runner::read_text;
use squall_system::files::kinds::Kind;
use squall_system::files::{self, write_file};
use std::path::{Path, PathBuf};

/// The name of the table's files.
const TABLE: &str = "table";

/// The options of a table. Those for baselines serve a profile too: see `known`.
#[derive(Debug, clap::Args)]
pub(in crate::cli) struct TableOptions {
    /// Compare with a file from --save-baseline. A profile then fails only on new findings. A scenario fails
    /// only on a safety violation, a lost guarantee, or a failure mode that newly fails, got worse or is no
    /// longer tested.
    #[arg(long, value_name = "FILE")]
    pub(super) baseline: Option<PathBuf>,
    /// Accept what fails today, and save it as a JSON file to commit: the findings of a profile, or a
    /// scenario with its table. With --baseline, it is saved only if that comparison passes.
    #[arg(long, value_name = "FILE")]
    pub(super) save_baseline: Option<PathBuf>,
    /// Accept these failure modes, separated by commas. They may then miss the goal, but not break a safety
    /// rule.
    #[arg(long, value_name = "MODES", value_delimiter = ',', value_parser = mode)]
    pub(in crate::cli) accept: Vec<RowId>,
    /// Search for a plan without a limit on runs, and test it with this many fresh seeds; 0 skips the search.
    #[arg(long, value_name = "N", value_parser = between(0, 10_000))]
    pub(in crate::cli) trials: Option<u64>,
}

pub(super) fn mode(text: &str) -> Result<RowId, String> {
    let names = Vec::from_iter(RowId::all().map(RowId::name));
    RowId::named(text.trim()).ok_or_else(|| match nearest(text.trim(), &names) {
        Some(name) => format!("did you mean `{name}`?"),
        None => format!("write one of\n{}", wrap(&names.join(", "), 80)),
    })
}

pub(super) fn needs_scenario(option: &str, profile: &str) -> Failure {
    Failure::bad_input(format!(
        "{profile} is a profile, but {option} needs a scenario\nhelp: leave it out, or name your scenario"
    ))
}

/// Refuses to save a baseline in the place of that of another `owner`.
pub(super) fn would_replace(path: &Path, owner: &str) -> Failure {
    Failure::bad_input(format!(
        "--save-baseline would replace {}\nnote: this baseline is for {owner}\n\
         help: write another name after --save-baseline, or remove the file first",
        path.display()
    ))
}

impl TableOptions {
    pub(in crate::cli) const fn has_baseline(&self) -> bool {
        self.baseline.is_some()
    }

    /// The option that is given and needs a whole table, if any.
    pub(in crate::cli) const fn option_for_baseline(&self) -> Option<&'static str> {
        match (&self.baseline, &self.save_baseline) {
            (Some(_), _) => Some("--baseline"),
            (None, Some(_)) => Some("--save-baseline"),
            (None, None) => None,
        }
    }

    /// Registers the table's files in this folder, and the baseline that is to be saved.
    pub(in crate::cli) fn register_outputs(
        &self,
        folder: Option<&Path>,
        output: &Output,
    ) -> Result<(), Failure> {
        if let Some(stem) = folder.map(|folder| folder.join(TABLE)) {
            output.files.writes("--out", &stem.with_extension("json"), Kind::Table)?;
            output.files.writes("--out", &stem.with_extension("html"), Kind::Page)?;
        }

        // A baseline may be updated in place.
        if let Some(path) = self.save_baseline.as_ref().filter(|_| self.save_baseline != self.baseline) {
            files::folder_of(path).map_or(Ok(()), files::writable_folder).map_err(Failure::bad_input)?;
            output.files.writes("--save-baseline", path, Kind::Baseline)?;
        }
        Ok(())
    }

    /// Saves the baseline, if that is asked for. Returns the error, if any.
    pub(in crate::cli) fn save_baseline(&self, answer: &mut TableReport<'_>) -> Option<anyhow::Error> {
        answer.save_baseline(self.save_baseline.as_ref()?).err()
    }

    /// Fails if this profile is given an option that only a scenario has.
    pub(in crate::cli) fn refuse_for(&self, profile: &str) -> Result<(), Failure> {
        if !self.accept.is_empty() {
            return Err(Failure::bad_input(format!(
                "{profile} is a profile, but --accept needs a scenario\nhelp: to accept findings, use --save-baseline FILE"
            )));
        }
        self.trials.map_or(Ok(()), |_| Err(needs_scenario("--trials", profile)))
    }

    /// Reads the baseline for the cluster in this file, if one is named.
    pub(in crate::cli) fn baseline(
        &self,
        under_test: &ClusterUnderTest,
        file: &str,
        output: &Output,
    ) -> Result<Option<TableBaseline>, Failure> {
        self.refuse_to_replace_other_baseline(under_test)?;
        let Some(path) = &self.baseline else { return Ok(None) };
        let name = path.display().to_string();

        let command = command(under_test, file);

        // The command must not replace a file that is something else.
        let refusal = |message: String, target: &str| {
            let message = message.lines().next().unwrap_or_default();
            Failure::bad_input(format!(
                "{message}\nhelp: name this scenario's baseline, or make a new one and commit it:\n  {command} --save-baseline {}",
                shell_word(target)
            ))
        };
        let unfit = |why: String, target| refusal(format!("{name} can't be the baseline: {why}"), target);
        let unread = |error: String| refusal(error, if path.exists() { "NEW.json" } else { &name });

        let text = output
            .files
            .text(path, files::LONGEST_REPORT, "baseline")
            .map_err(|error| unread(error.to_string()))?;
        let table = SavedTable::parse(&text).map_err(|why| unfit(why, &name))?;
        let table = table.ok_or_else(|| unfit("it is no table of failure modes".into(), "NEW.json"))?;
        let target = if table.is_for(under_test) { &name } else { "NEW.json" };
        TableBaseline::new(name.clone(), command.clone(), table, under_test)
            .map(Some)
            .map_err(|why| unfit(why, target))
    }

    fn refuse_to_replace_other_baseline(&self, under_test: &ClusterUnderTest) -> Result<(), Failure> {
        // A baseline that is updated in place is replaced only if it passes the comparison.
        let replaced = self.save_baseline.as_ref().filter(|_| self.save_baseline != self.baseline);
        let Some(path) = replaced.filter(|path| path.is_file()) else { return Ok(()) };
        let text = read_text(path, files::LONGEST_REPORT, "baseline").unwrap_or_default();
        if squall_findings::ProfileBaseline::is_meant_by(&text) {
            return Err(would_replace(path, "a profile"));
        }
        match SavedTable::parse(&text) {
            Ok(Some(earlier)) if !earlier.is_for(under_test) => {
                Err(would_replace(path, "another scenario or implementation"))
            }
            _ => Ok(()),
        }
    }
}

/// The command that makes the runs of the cluster in this file.
fn command(under_test: &ClusterUnderTest, file: &str) -> String {
    let implementation = under_test.plan.cluster.implementation;
    let mut command =
        format!("{} fuzz {}{}", program_for(implementation), arguments_for(file), option_for(implementation));
    command.extend(under_test.recover_within.map(|time| format!(" --recover-within {time}")));
    command.extend(under_test.plan.events.map(|events| format!(" --events {events}")));
    command
}

/// How a table is reported.
pub(in crate::cli) struct Report<'a> {
    pub(in crate::cli) folder: Option<&'a Path>,
    pub(in crate::cli) form: Form,
    pub(in crate::cli) detail: Detail,
    pub(in crate::cli) trials: Option<u64>,
    /// None if this version can't repeat the runs of the table.
    pub(in crate::cli) runner: Option<&'a Runner>,
    pub(in crate::cli) pace: Pace,
}

impl Report<'_> {
    /// Writes and prints the table, and only then searches for a plan and adds it. Takes the errors that came
    /// before, and returns all. The verdict is printed last, since it says whether all files were written,
    /// also those of `tell_ci`.
    pub(in crate::cli) fn give(
        &self,
        answer: &mut TableReport<'_>,
        status: Status,
        mut troubles: Vec<anyhow::Error>,
        tell_ci: impl FnOnce(&TableReport<'_>) -> Vec<anyhow::Error>,
        output: &Output,
    ) -> Vec<anyhow::Error> {
        let path = |extension| self.folder.map(|folder| folder.join(TABLE).with_extension(extension));
        let write = |extension, text: &str| path(extension).and_then(|path| write_file(&path, text).err());
        let json = |answer: &TableReport<'_>| {
            let status = if answer.incomplete.is_some() { status.worst(Status::Failed) } else { status };
            answer::with_verdict(JsonDocument::new(answer), status)
        };

        troubles.extend(self.folder.and_then(|folder| answer.write_rows(folder, &output.files).err()));
        withhold_pass(answer, &troubles);
        troubles.extend(write("json", &json(answer).to_string()));
        if self.form == Form::Text {
            troubles.extend(output.print(answer.opening(&output.form(), self.detail)).err());
        }

        if let Some(runner) = self.runner.filter(|_| self.trials != Some(0) && !files::was_interrupted()) {
            answer.plan(self.trials, runner, |runs| {
                let note = self.pace.note("the plan", runs, "Ctrl-C stops it, and `--trials 0` skips it");
                note.iter().for_each(|note| output.diagnose(note));
            });
            troubles.extend(self.folder.and_then(|folder| answer.write_plan(folder, &output.files).err()));
            troubles.extend(write("json", &json(answer).to_string()));
        }

        let (title, _) = answer.blocks();
        let content = answer.content(&title);

        // The few runs for the pictures may take the grace after the time limit.
        let runner = self.runner.filter(|_| self.folder.is_some() || self.form == Form::Html);
        let runner = runner.map(|runner| runner.within(Budget::unlimited(1)).for_time(None));
        let runs = runner
            .map(|runner| WorstRuns::repeat(&content, &runner, self.folder.is_some()))
            .unwrap_or_default();
        let mut page = None;
        if let Some(folder) = self.folder {
            let mut links = RunLinks::default();
            troubles.extend(links.write(&runs, folder, &output.files).err());
            match write("html", &content.render(&runs, &links)) {
                Some(trouble) => troubles.push(trouble),
                None => page = path("html"),
            }
        }

        withhold_pass(answer, &troubles);
        troubles.extend(tell_ci(answer));
        withhold_pass(answer, &troubles);

        let (title, blocks) = answer.blocks();
        let printout = match self.form {
            Form::Text => Printout::Text(answer.closing(page.as_deref(), &output.form(), self.detail)),
            Form::Markdown => Printout::Text(markdown::page_of(&title, &blocks)),
            Form::Html => Printout::Text(answer.content(&title).render(&runs, &RunLinks::default())),
            Form::Json => Printout::Json(json(answer)),
        };
        troubles.extend(output.print_out(printout).err());
        answer.saved.iter().for_each(|saved| output.diagnose(saved));
        troubles
    }
}

/// Makes a table that passes incomplete if the command has had an error.
fn withhold_pass(answer: &mut TableReport<'_>, troubles: &[anyhow::Error]) {
    if answer.verdict == RunVerdict::Pass && !troubles.is_empty() {
        answer.incomplete.get_or_insert(AN_ERROR);
    }
}

/// Removes the earlier reports. If the table of a file with this `text` goes to a `folder`, also removes the
/// plans there that are for another text.
pub(in crate::cli) fn withdraw_outputs(
    folder: Option<&Path>,
    text: &str,
    output: &Output,
) -> Result<(), Failure> {
    let Some(folder) = folder else { return Ok(output.files.withdraw_reports()?) };

    // Only the earlier table shows which file its plan is for.
    let plans =
        TableReport::remove_outdated_plans(text, &folder.join(TABLE).with_extension("json"), &output.files);
    output.files.withdraw_reports()?;
    plans?.iter().for_each(|plan| output.diagnose(&note_on_removed(plan)));
    Ok(())
}

fn note_on_removed(plan: &Path) -> String {
    format!(
        "note: removed {}\n      It was the plan for another file of this name, or for an earlier version.\n\
         help: to keep the results of both, give each its own `--out DIR`",
        plan.display()
    )
}
