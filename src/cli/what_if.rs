//! `--set` and `--vary`, which edit a scenario from the command line.
//!
//! `--set` takes effect where a file is read, so no command needs to know of it.

use super::inputs::{Scenario, text_of};
use super::{Failure, Output};
use crate::run::catalogue::names::Unread;
use clap::ArgMatches;
use squall_core::plan::Implementation;
use squall_judges::{arguments_for, note_edited, shell_word};
use squall_language::scenario::vocabulary::Language;
use squall_language::scenario::{self, Assignment, Errors, Warning};
use std::collections::BTreeSet;
use std::path::Path;

const MOST_FIELDS: usize = 2;

/// Maximum length of the assignments that an option makes to one scenario. Each report repeats them.
const MOST_BYTES: usize = 16 << 10;

/// The help for a range of whole numbers lists each one, up to this many.
const MOST_LISTED: u64 = 9;

/// The option of each command that takes a scenario.
#[derive(Debug, clap::Args)]
pub(super) struct Set {
    /// Change a field of the scenario, as in voters=3, heartbeat=20ms, election_timeout=150ms..300ms,
    /// default.latency=5ms (between nodes), default.loss=0.01, clients.timeout=1s or 'faults[0].for=2s'. Any
    /// unambiguous end of a field's path will do. May be repeated.
    #[arg(long, value_name = "FIELD=VALUE", value_parser = one_value)]
    set: Vec<Assignment>,
}

/// The option of the commands that compare values.
#[derive(Debug, clap::Args)]
pub(super) struct Vary {
    /// Compare values of a field, as in voters=3,5,7 or rate=100,200,400. Give it twice for all combinations
    /// of two fields.
    #[arg(long, value_name = "FIELD=A,B,C", value_parser = values)]
    vary: Vec<Values>,
}

/// The values of one field; at least two.
#[derive(Clone, Debug)]
struct Values(Vec<Assignment>);

fn one_value(text: &str) -> Result<Assignment, String> {
    refuse_several_fields(text)?;
    Assignment::parse(text).map_err(|error| match Assignment::parse_each(text) {
        Ok(_) => format!("{error}; to compare the values, write `{}`", option_for(text)),
        Err(_) => error,
    })
}

fn values(text: &str) -> Result<Values, String> {
    refuse_several_fields(text)?;
    let all = Assignment::parse_each(text)?;
    let distinct = BTreeSet::from_iter(all.iter().map(|one| &one.label)).len();
    match all.len() {
        1 => Err(match all[0].ends() {
            Some(ends) => format!(
                "--vary takes a list of values, and no range\nhelp: write `{}`",
                option_for(&format!("{}={}", all[0].name, listed(ends)))
            ),
            None => format!(
                "there is nothing to compare\nhelp: separate several values by commas, or write `{}`",
                option_for(text)
            ),
        }),
        _ if all[0].name == "seed" => {
            Err("each value gets many seeds\nhelp: choose them with `--seeds`".into())
        }
        count if distinct < count => Err("a value comes twice\nhelp: name each once".into()),
        _ => Ok(Values(all)),
    }
}

fn refuse_several_fields(text: &str) -> Result<(), String> {
    let fields = Assignment::split_fields(text);
    if fields.len() < 2 {
        return Ok(());
    }
    let options = Vec::from_iter(fields.iter().map(|field| option_for(field)));
    Err(format!("each field needs an option of its own\nhelp: write `{}`", options.join(" ")))
}

/// The option that takes this field with its value, or with its several values.
fn option_for(text: &str) -> String {
    let has_several = Assignment::parse_each(text).is_ok_and(|all| all.len() > 1);
    format!("{} {}", if has_several { "--vary" } else { "--set" }, shell_word(text))
}

/// The values of a range, with commas: a few whole numbers, or else the two ends.
fn listed((first, last): (&str, &str)) -> String {
    let last = last.trim_start_matches('=');
    match (first.parse::<u64>(), last.parse::<u64>()) {
        (Ok(first), Ok(last)) if first < last && last - first < MOST_LISTED => {
            Vec::from_iter((first..=last).map(|value| value.to_string())).join(",")
        }
        _ => format!("{first},{last}"),
    }
}

impl Set {
    /// What the command line sets, whatever its command is.
    pub(super) fn of(matches: &ArgMatches) -> Self {
        let given = matches.subcommand().and_then(|(_, options)| options.try_get_many("set").ok()?);
        Self { set: given.into_iter().flatten().cloned().collect() }
    }

    /// The options as a command repeats them, each after a blank.
    pub(super) fn options(&self) -> String {
        options(&self.set)
    }

    /// These errors, with options as the help for what was set.
    pub(super) fn errors(&self, errors: &Errors) -> Errors {
        errors.for_options(&self.set, &|one| option_for(&one.to_string()))
    }

    /// Likewise for a warning.
    pub(super) fn warning(&self, warning: &Warning) -> Warning {
        warning.for_options(&self.set, &|one| option_for(&one.to_string()))
    }

    /// The text of this file with all values; none if nothing is set.
    pub(super) fn applied_to(&self, text: &str, file: &Path) -> Result<Option<String>, Unread> {
        if self.set.is_empty() {
            return Ok(None);
        }
        let name = file.display().to_string();
        let edited =
            edited(text, &name, &self.set, "--set").map_err(|message| Unread { message, help: None })?;
        note_edited(name.clone(), shell_word(&name) + &self.options());
        Ok(Some(edited))
    }
}

impl Vary {
    pub(super) const fn is_given(&self) -> bool {
        !self.vary.is_empty()
    }

    /// The scenario and its text for each combination of values, the last field varying fastest.
    pub(super) fn scenarios(
        &self,
        file: &Path,
        implementation: Option<Implementation>,
        most: usize,
        output: &Output,
    ) -> Result<Vec<(Scenario, String)>, Failure> {
        let name = file.display().to_string();
        let original = text_of(file, &[Language::Scenario], output).map_err(Failure::bad_input)?;

        let (mut all, mut warned) = (Vec::new(), BTreeSet::new());
        for varied in self.combinations(most)? {
            let text = edited(&original, &name, &varied, "--vary").map_err(Failure::bad_input)?;
            let place = format!("{name}{}", options(&varied));
            let spell = |proposed: &Assignment| self.option_with(proposed, &varied, &original);
            let (plan, warnings) = scenario::read_for(&text, implementation)
                .map_err(|errors| output.reject(&place, &text, &errors.for_options(&varied, &spell)))?;
            for warning in
                warnings.iter().filter(|warning| warned.insert(warning.problem().path().to_owned()))
            {
                output.warn(&place, &text, &warning.for_options(&varied, &spell));
            }

            let scenario = Scenario::new(file.into(), plan, varied);
            note_edited(scenario.name(), arguments_for(&name) + &options(&scenario.varied));
            all.push((scenario, text));
        }
        Ok(all)
    }

    /// The option that has a `proposed` value in place of the `present` one. The other values of its field
    /// probably have the same mistake.
    fn option_with(&self, proposed: &Assignment, present: &[Assignment], scenario: &str) -> String {
        let varied = self.vary.iter().zip(present).find(|(_, present)| present.name == proposed.name);
        let Some((Values(values), present)) = varied else { return option_for(&proposed.to_string()) };

        let mut labels = Vec::new();
        for value in values {
            let is_present = value.label == present.label;
            let label = if is_present { proposed.label.clone() } else { value.probable_label(scenario) };
            if !labels.contains(&label) {
                labels.push(label);
            }
        }
        option_for(&format!("{}={}", proposed.name, labels.join(",")))
    }

    fn combinations(&self, most: usize) -> Result<Vec<Vec<Assignment>>, Failure> {
        if self.vary.len() > MOST_FIELDS
            || self.vary.iter().map(|values| values.0.len()).product::<usize>() > most
        {
            return Err(Failure::bad_input(format!(
                "--vary takes up to {MOST_FIELDS} fields and {most} combinations here\n\
                 help: fix a field with `--set`, or write a larger grid for `squall study`"
            )));
        }
        if let [Values(first), Values(second)] = &self.vary[..]
            && first[0].overlaps(&second[0])
        {
            return Err(Failure::bad_input(format!(
                "`{}` and `{}` would replace each other\nhelp: give all values of a field to one --vary",
                first[0].name, second[0].name
            )));
        }

        let mut all = vec![Vec::new()];
        for Values(values) in &self.vary {
            all = all
                .iter()
                .flat_map(|earlier| values.chunks(1).map(move |value| [earlier, value].concat()))
                .collect();
        }
        Ok(all)
    }
}

fn edited(text: &str, file: &str, assignments: &[Assignment], option: &str) -> Result<String, String> {
    if let Some(other) = scenario::language(text).filter(|language| *language != Language::Scenario) {
        return Err(format!(
            "{file} is a {}, but {option} needs a scenario\nhelp: leave it out, or name your scenario",
            other.name()
        ));
    }
    if options(assignments).len() > MOST_BYTES {
        return Err(format!(
            "the values of {option} take over {} KiB\nhelp: write them into a copy of {file}",
            MOST_BYTES >> 10
        ));
    }
    let apply =
        |text: String, one: &Assignment| one.applied_to(&text).map_err(|error| format!("{file}: {error}"));
    assignments.iter().try_fold(text.to_owned(), apply)
}

fn options(assignments: &[Assignment]) -> String {
    assignments.iter().map(|one| format!(" --set {}", shell_word(&one.to_string()))).collect()
}
