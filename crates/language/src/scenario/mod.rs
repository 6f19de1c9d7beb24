//! Scenario files: RON text in, a [`Plan`] or a list of errors out; and back. Profiles and studies likewise.
//!
//! A text is read in three steps. `document` has its tree of values, each with its place, in which
//! `short_forms` spells out what may be left out. `reader` makes of them the structs and enums that are
//! described in `schema`. `validate` checks what these say together, and makes the plan. Each step collects
//! as many mistakes as it can, with their places and remedies; only the first mistake of syntax, since it
//! hides what follows. `rewrite` finds the remedy for a value of the wrong form.

mod assignment;
mod changes;
mod defined_names;
mod described;
mod document;
mod edit;
mod everyday_words;
mod help;
mod language;
mod left_to_library;
mod nearest;
mod notes;
mod parse;
mod patch;
mod path;
mod plain_values;
mod problem;
mod reader;
mod released;
mod rewrite;
mod schema;
pub mod shipped;
mod short_forms;
mod stated;
mod study;
mod suggest;
#[cfg(test)]
mod tests;
mod text;
mod validate;
pub mod vocabulary;
mod write;
mod write_sites;
mod wrong_content;

pub use assignment::Assignment;
pub use changes::{changes, changes_of_text};
pub use help::Replacement;
pub use language::language;
pub use nearest::nearest;
pub use patch::{patched, with_sites};
pub use plain_values::MOST_NODES;
pub use problem::{Errors, Problem, USUAL_WIDTH, Warning};
pub use released::{predates_transport_of_systems, with_datagrams};
pub use stated::Edit;
pub use study::{Fetch, read_study, read_study_for};
pub use validate::is_possible;
pub use validate::{RealTimers, RefusedTimers, runs_in_memory};
pub use write::{write, write_test};

use described::Shape;
use document::{Document, Mistake};
use notes::Notes;
use reader::Reader;
use squall_core::plan::{Implementation, Plan, Profile};
use vocabulary::Language;

/// The longest scenario that is read, in bytes.
pub const MAX_BYTES: usize = 1 << 20;

/// Reads a scenario. A warning is about something that is allowed but probably not intended.
///
/// # Errors
/// Everything that is wrong with it; of mistakes of syntax, which hide what follows them, only the first.
pub fn read(text: &str) -> Result<(Plan, Vec<Warning>), Errors> {
    read_for(text, None)
}

/// Reads a scenario as if it asked for this implementation, whatever it asks for.
///
/// # Errors
/// As of [`read`].
pub fn read_for(text: &str, implementation: Option<Implementation>) -> Result<(Plan, Vec<Warning>), Errors> {
    foreseen(text, |text| understand(text, implementation, validate::limit))
}

/// Reads a profile: what random runs are drawn from. Every plan that can be drawn is a valid scenario.
///
/// # Errors
/// As of [`read`].
pub fn read_profile(text: &str) -> Result<(Profile, Vec<Warning>), Errors> {
    read_profile_with(text, &no_files)
}

/// Reads a profile that may mix in files. `fetch` gets their paths from the profile's folder on.
///
/// # Errors
/// As of [`read`].
pub fn read_profile_with(text: &str, fetch: Fetch<'_>) -> Result<(Profile, Vec<Warning>), Errors> {
    foreseen(text, |text| validate::Source::outermost(text, fetch).read())
}

fn no_files(_: &str) -> Result<String, String> {
    Err("this profile is not read from a folder".to_owned())
}

/// What a file means.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Meant {
    /// It describes a run.
    Scenario(Box<Plan>),
    /// It says what random runs are drawn from.
    Profile(Box<Profile>),
}

/// Reads a scenario or a profile, a scenario as if it asked for this implementation. `fetch` gives the files
/// that a profile mixes in.
///
/// # Errors
/// As of [`read`].
pub fn read_either_for(
    text: &str,
    implementation: Option<Implementation>,
    fetch: Fetch<'_>,
) -> Result<(Meant, Vec<Warning>), Errors> {
    if language(text) == Some(Language::Profile) {
        read_profile_with(text, fetch)
            .map(|(profile, warnings)| (Meant::Profile(Box::new(profile)), warnings))
    } else {
        read_for(text, implementation).map(|(plan, warnings)| (Meant::Scenario(Box::new(plan)), warnings))
    }
}

/// Reads a scenario; `limit` may still refuse a plan without other mistakes.
fn understand(
    text: &str,
    implementation: Option<Implementation>,
    limit: fn(&Plan, &mut Notes<'_>),
) -> Result<(Plan, Vec<Warning>), Errors> {
    meaning_of(text, Language::Scenario, |mut shape, notes| {
        released::keep_transport(&mut shape, text, notes);
        let mut plan = validate::plan(shape, implementation, notes);
        released::keep_verdict(&mut plan, text);
        if notes.is_clean() {
            limit(&plan, notes);
        }
        plan
    })
}

/// Reads a text, and adds to its errors what their remedies lead to.
fn foreseen<T>(text: &str, read: impl Fn(&str) -> Result<T, Errors>) -> Result<T, Errors> {
    read(text).map_err(|errors| rewrite::with_consequences(errors, text, |mended| read(mended).err()))
}

/// Reads a text of this language: its values, and then what they mean together.
fn meaning_of<S: Shape, T>(
    text: &str,
    language: Language,
    meaning: impl FnOnce(S, &mut Notes<'_>) -> T,
) -> Result<(T, Vec<Warning>), Errors> {
    let refuse = |problem| Err(Errors { problems: vec![problem], more: 0, warnings: Vec::new() });
    if text.len() > MAX_BYTES {
        let message = format!("a scenario of {} bytes is too long: at most {MAX_BYTES} are read", text.len());
        let help = "a scenario describes a run, and doesn't list its events".to_string();
        return refuse(Problem::new(String::new(), None, message, help));
    }
    let document = Document::new(text).spelt_out::<S>();
    if let Some(problem) = language::other(&document, language) {
        return refuse(problem);
    }
    let problem =
        |Mistake { place, message, help }| Problem::new(document.path(&place), Some(place), message, help);
    if let Some(mistake) = wrong_content::explain(&document, language).or_else(|| unknown_format(&document)) {
        return refuse(problem(mistake));
    }
    let mut reader = Reader::new(&document, language);
    let shape = reader.read::<S>(&document.root);
    let mut notes = reader.notes;
    let fields = document.root.items();
    if fields.iter().skip(1).any(|field| field.key.as_deref() == Some("format")) {
        let help = format!("move `format: 1` to the top of the {}", language.name());
        notes.error_at(fields[0].key_place.clone(), "`format` has to come first", help);
    }
    if let Some(mistake) = &document.mistake {
        notes.push(problem(mistake.clone()));
    }
    let is_whole = document.mistake.is_none() && !notes.is_unread_elsewhere();
    let Some(shape) = shape.filter(|_| is_whole) else {
        return Err(notes.finish().expect_err("some value could not be read"));
    };
    let meant = meaning(shape, &mut notes);
    // The library comes last, since it knows no remedies.
    if notes.is_clean()
        && let Some(mistake) = parse::rejected_by_ron(&document.as_ron())
    {
        return refuse(problem(mistake));
    }
    notes.finish().map(|warnings| (meant, warnings))
}

/// Another format is refused before anything else: whatever seems wrong may be right in it.
fn unknown_format(document: &Document<'_>) -> Option<Mistake> {
    let value = document.root.field("format").filter(|value| &document.text[value.place.clone()] != "1")?;
    let (place, words) = (value.place.clone(), "this version of Squall reads `format: 1`");
    let help = match rewrite::bare(value) {
        Some("1" | "1.0") => help::Help::replace(words, place.clone(), "1"),
        _ => words.into(),
    };
    Some(Mistake { place, message: "this format is unknown".to_string(), help })
}
