//! `squall list`: the scenarios, profiles and studies that come with Squall.

use super::options::Printed;
use super::{Failure, Output, Status, answer};
use crate::run::catalogue::incidents::{self, Incident};
use crate::run::catalogue::names::{self, ANY};
use crate::run::catalogue::{self, topics};
use serde::Serialize;
use squall_failure_modes::{Description, RowId};
use squall_judges::format::wrap;
use squall_language::scenario::{shipped, vocabulary};
use std::io::{self, IsTerminal};

/// Arguments of `squall list`.
#[derive(Debug, clap::Args)]
pub(super) struct Arguments {
    /// A folder to list, such as partition/, or a scenario, profile or study to print, such as leader-crash.
    /// Without it, a terminal shows the topics, and a pipe gets a line for each file.
    #[arg(value_name = "NAME", conflicts_with_all = ["json", "form"])]
    name: Option<String>,
    /// List every file, also in a terminal.
    #[arg(long, conflicts_with_all = ["name", "vocabulary", "incidents"])]
    all: bool,
    #[command(flatten)]
    printed: Printed,
    /// Explain the fault, field or other word NAME of the scenario language instead, such as Pause or
    /// breaker, or a failure mode such as bare-quorum. Without NAME, print the whole reference.
    #[arg(long, conflicts_with_all = ["json", "form"])]
    vocabulary: bool,
    /// List the incidents of real clusters instead, or those with these words: a symptom such as "leader
    /// flaps", a cause, or a system.
    #[arg(long, value_name = "WORD", num_args = 0.., conflicts_with_all = ["name", "vocabulary"])]
    incidents: Option<Vec<String>>,
}

pub(super) fn list(arguments: &Arguments, output: &Output) -> Result<Status, Failure> {
    if let Some(words) = &arguments.incidents {
        list_incidents(&words.join(" "), arguments.printed.is_json(), output)?;
    } else if arguments.vocabulary {
        print_vocabulary(arguments.name.as_deref(), output)?;
    } else if let Some(name) = &arguments.name {
        print_folder_or_file(name, output)?;
    } else if arguments.printed.is_json() {
        answer::give_content(&catalogue::list::document());
    } else if io::stdout().is_terminal() && !arguments.all {
        output.print(catalogue::list::overview(&output.form()))?;
    } else {
        output.print(catalogue::list::lines(topics::folders()))?;
    }
    Ok(Status::Held)
}

/// Lists the folder of this name, or prints the file.
fn print_folder_or_file(name: &str, output: &Output) -> Result<(), Failure> {
    match (topics::folder_named(name), shipped::profile(name)) {
        (None, _) => output.print(names::find(name).map_err(Failure::bad_input)?.text)?,
        (Some(folder), Some(profile)) => {
            output.print(profile)?;
            output.diagnose(&format!("note: this is a profile; `squall list {folder}/` lists the folder"));
        }
        (Some(folder), None) if io::stdout().is_terminal() => {
            output.print(catalogue::list::table(folder, &output.form()))?;
        }
        (Some(folder), None) => output.print(catalogue::list::lines([folder]))?,
    }
    Ok(())
}

/// Prints what the reference says of a word, or the whole reference.
fn print_vocabulary(word: Option<&str>, output: &Output) -> Result<(), Failure> {
    let text = match word {
        None => ANY.map(|language| vocabulary::text(language, output.width())).join("\n\n"),
        Some(word) => explain_word(word, output.width())?,
    };
    Ok(output.print(text)?)
}

/// What a word means in the scenario language, and as a failure mode. `corruption` is both.
fn explain_word(word: &str, width: usize) -> Result<String, Failure> {
    let name = word.to_ascii_lowercase();
    let mode = RowId::named(&name).map(RowId::description).map(|Description { family, sentence }| {
        let sentence = wrap(sentence, width.saturating_sub(2)).replace('\n', "\n  ");
        format!(
            "{name}: a failure mode of `squall fuzz SCENARIO` ({})\n  {sentence}\n",
            family.title().to_lowercase()
        )
    });

    match (vocabulary::look_up(word, width), mode) {
        (Ok(text), Some(mode)) => Ok(format!("{text}\n{mode}")),
        (Ok(text), None) | (Err(_), Some(text)) => Ok(text),
        (Err(help), None) => {
            Err(Failure::bad_input(format!("the scenario language has no word {word:?}\nhelp: {help}")))
        }
    }
}

/// Prints the incidents that have all words of the query.
fn list_incidents(query: &str, json: bool, output: &Output) -> Result<(), Failure> {
    #[derive(Serialize)]
    struct Document<'a> {
        incidents: Vec<&'a Incident>,
    }

    let all = incidents::all();
    let found = incidents::search(&all, query);
    if json {
        answer::give_content(&Document { incidents: found });
        return Ok(());
    }

    let Some(text) = incidents::text(&found, &output.form()) else {
        let help = wrap(&incidents::help_to_search(&all), output.width_of_diagnostics());
        return Err(Failure::bad_input(format!("no incident has the words {query:?}\n{help}")));
    };
    Ok(output.print(text)?)
}
