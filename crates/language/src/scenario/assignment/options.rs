//! Turns help in the syntax of files into help that can be typed as an option.

use super::field::Field;
use super::{Assignment, value};
use crate::scenario::document::{Content, Document, Value};
use crate::scenario::problem::{Errors, Problem, Warning};

/// Writes an assignment as an option, such as `--set voters=3`.
type Spell<'a> = &'a dyn Fn(&Assignment) -> String;

impl Errors {
    /// The same errors for a text that these assignments have edited.
    pub fn for_options(&self, given: &[Assignment], spell: Spell<'_>) -> Self {
        Self {
            problems: self.problems.iter().map(|problem| for_options(problem, given, spell)).collect(),
            more: self.more,
            warnings: self.warnings.iter().map(|warning| warning.for_options(given, spell)).collect(),
        }
    }
}

impl Warning {
    /// The same warning for a text that these assignments have edited.
    pub fn for_options(&self, given: &[Assignment], spell: Spell<'_>) -> Self {
        Self(for_options(&self.0, given, spell))
    }
}

/// A problem in or beside an assigned field gets options as its help. Any other one lies in the file.
fn for_options(problem: &Problem, given: &[Assignment], spell: Spell<'_>) -> Problem {
    let Ok(field) = Field::named(problem.path()) else { return problem.clone() };
    if !given.iter().any(|one| one.field.is_in_or_beside(&field)) {
        return problem.clone();
    }

    // Users know a field by the name that they gave it.
    let by_known_name = |proposed: &Assignment| {
        let known = given.iter().find(|one| one.field.path == proposed.field.path);
        spell(&Assignment { name: known.unwrap_or(proposed).name.clone(), ..proposed.clone() })
    };
    let parent = problem.path().rsplit_once('.').map_or("", |(parent, _)| parent);
    problem.reworded(
        problem.message().replace(", in quotes", ""),
        with_options(problem.help(), parent, &by_known_name),
    )
}

/// A help whose quoted fields, such as `` `heartbeat: "20ms"` ``, are options. They lie in `parent`.
pub(super) fn with_options(help: &str, parent: &str, spell: Spell<'_>) -> String {
    let converted = help.split('`').enumerate().map(|(place, part)| {
        let is_quoted = place % 2 == 1;
        match is_quoted.then(|| assignments(part, parent)).flatten() {
            Some(all) => Vec::from_iter(all.iter().map(spell)).join(" "),
            None => part.into(),
        }
    });
    Vec::from_iter(converted).join("`")
}

/// An assignment for each innermost field of a piece of a file; none if the piece is anything else.
fn assignments(piece: &str, parent: &str) -> Option<Vec<Assignment>> {
    let text = format!("({piece})");
    let document = Document::new(&text);
    if document.mistake.is_some() || !is_struct(&document.root) {
        return None;
    }
    let mut fields = Vec::new();
    add_innermost(&document.root, "", &text, &mut fields);

    let assignment = |(name, ron): &(String, &str)| {
        let whole = if parent.is_empty() { name.clone() } else { format!("{parent}.{name}") };
        let label = value::as_typed(ron);
        let [by_whole, by_name] = [&whole, name].map(|name| Assignment::new(name, &label).ok());
        match (by_whole, by_name) {
            (Some(whole), Some(short)) if whole.field.path == short.field.path => Some(short),
            (whole, short) => whole.or(short),
        }
    };
    fields.iter().map(assignment).collect()
}

fn add_innermost<'t>(parent: &Value<'_>, prefix: &str, text: &'t str, all: &mut Vec<(String, &'t str)>) {
    for field in parent.items() {
        let name = format!("{prefix}{}", field.key.as_deref().unwrap_or_default());
        if is_struct(field) {
            add_innermost(field, &format!("{name}."), text, all);
        } else {
            all.push((name, &text[field.place.clone()]));
        }
    }
}

fn is_struct(value: &Value<'_>) -> bool {
    let has_names = !value.items().is_empty() && value.items().iter().all(|item| item.key.is_some());
    matches!(value.content, Content::Round(_)) && value.word.is_empty() && has_names
}
