//! `squall list`: the scenarios, profiles and studies that come with Squall.

use super::{Failure, Output, Status};
use crate::catalogue;
use crate::catalogue::incidents::{self, Incident};
use crate::catalogue::names::{self, ANY};
use serde::Serialize;
use squall_judges::report::format::wrap;
use squall_language::scenario::vocabulary;

/// Arguments of `squall list`.
#[derive(Debug, clap::Args)]
pub(super) struct Arguments {
    /// Print this scenario, profile or study: a path, or a name such as leader-crash.
    #[arg(value_name = "NAME")]
    name: Option<String>,
    /// Print the list as one JSON document.
    #[arg(long, conflicts_with = "name")]
    json: bool,
    /// Print the reference of the scenario language instead: every field and variant, with an example.
    #[arg(long, conflicts_with_all = ["name", "json"])]
    vocabulary: bool,
    /// List the incidents of real clusters instead, or those with these words: a symptom such as "leader
    /// flaps", a cause, or a system.
    #[arg(long, value_name = "WORD", num_args = 0.., conflicts_with_all = ["name", "vocabulary"])]
    incidents: Option<Vec<String>>,
}

pub(super) fn list(arguments: &Arguments, output: &Output) -> Result<Status, Failure> {
    if let Some(words) = &arguments.incidents {
        list_incidents(&words.join(" "), arguments.json, output)?;
    } else if arguments.vocabulary {
        output.print(ANY.map(|language| vocabulary::text(language, output.width())).join("\n\n"))?;
    } else if let Some(name) = &arguments.name {
        output.print(names::find(name).map_err(Failure::bad_input)?.text)?;
    } else if arguments.json {
        output.print_json(&catalogue::list::document())?;
    } else {
        output.print(catalogue::list::text(&output.form()))?;
    }
    Ok(Status::Held)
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
        return Ok(output.print_json(&Document { incidents: found })?);
    }

    let Some(text) = incidents::text(&found, &output.form()) else {
        let help = wrap(&incidents::help_to_search(&all), output.width_of_diagnostics());
        return Err(Failure::bad_input(format!("no incident has the words {query:?}\n{help}")));
    };
    Ok(output.print(text)?)
}
