//! Remedies for fields that don't exist, that are missing, or whose value belongs to another one.

use super::{bare, quoted};
use crate::scenario::described::Shape;
use crate::scenario::document::{Content, Value};
use crate::scenario::everyday_words::Defence;
use crate::scenario::help::Help;
use crate::scenario::problem::excerpt;
use crate::scenario::reader::{Reader, position};
use crate::scenario::suggest::{candidates, for_single_nodes, meant, other_way};
use crate::scenario::vocabulary::{Default, Entry, Language, homes};
use squall_core::time::Duration;

/// In a struct with more fields than this, a single unknown one is not looked for.
const MOST_FIELDS: usize = 32;

impl Reader<'_> {
    /// Notes a field that doesn't exist. Returns the one that was meant by it, if that isn't there as well.
    pub(in crate::scenario) fn unknown_field(
        &mut self,
        around: &Value<'_>,
        item: &Value<'_>,
        entries: &'static [Entry],
    ) -> Option<&'static str> {
        let found = item.key.as_deref().unwrap_or_default();
        let names: Vec<&str> = entries.iter().map(|entry| entry.name).collect();
        let message = format!("unknown field `{}` in {}", excerpt(found), self.name_of(around));
        if matches!(found, "from" | "to")
            && names.contains(&"oneway")
            && around.items().len() <= MOST_FIELDS
            && around.field("from").is_some()
        {
            self.mistake(item.key_place.clone(), message, "it belongs in `oneway: (from: .., to: ..)`");
            return None;
        }
        if let Some(help) = other_way(self.entry.name, found).filter(|_| self.language == Language::Scenario)
        {
            self.mistake(item.key_place.clone(), message, help);
            return None;
        }

        let is_free = |name: &&str| !around.items().iter().any(|item| item.key.as_deref() == Some(*name));
        let near = meant(found, &names, self.entry.rules.is_variant);
        let mut meant: Vec<&str> = near.iter().copied().filter(is_free).collect();
        let home = self.home(found);
        let unknown =
            || around.items().iter().filter(|it| !it.key.as_deref().is_some_and(|key| names.contains(&key)));
        let may_be_missing = near.is_empty()
            && home.is_none()
            && around.items().len() <= MOST_FIELDS
            && self.notes.is_complete(&around.place)
            && unknown().count() == 1;
        if may_be_missing {
            let required = entries.iter().filter(|entry| entry.default == Default::Required);
            meant = required.map(|entry| entry.name).filter(is_free).collect();
        }
        // `loss` in `cluster` is misplaced, and no misspelling of `logs`.
        let has_to_fit = home.is_some() || may_be_missing;
        if has_to_fit || meant.len() > 1 {
            let fitting: Vec<_> =
                meant.iter().copied().filter(|name| self.fits_field(around, item, name)).collect();
            if has_to_fit || !fitting.is_empty() {
                meant = fitting;
            }
        }
        let single = self.single_nodes(self.entry.name).filter(|_| matches!(found, "node" | "nodes"));
        let section = self.entry.rules.inner.map_or(self.language.name(), |section| section.name);
        let help = match (single, &meant[..], home, &near[..]) {
            (Some(words), ..) | (None, [], Some(words), _) => words.into(),
            (None, [], None, [name]) => format!("did you mean `{name}`, which is given already?").into(),
            (None, [name], ..) => {
                Help::replace(candidates(found, &names, &meant, section), item.key_place.clone(), *name)
            }
            (None, ..) => candidates(found, &names, &meant, section).into(),
        };
        self.mistake(item.key_place.clone(), message, help);
        meant.first().copied()
    }

    /// Notes `nodes: 5` in a cluster without `voters`. Returns the field that was meant.
    pub(in crate::scenario) fn number_of_nodes(
        &mut self,
        around: &Value<'_>,
        item: &Value<'_>,
    ) -> Option<&'static str> {
        let is_count = self.entry.name == "cluster"
            && item.key.as_deref() == Some("nodes")
            && item.word.parse::<u8>().is_ok();
        if !is_count
            || self.language != Language::Scenario
            || around.items().len() > MOST_FIELDS
            || around.field("voters").is_some()
        {
            return None;
        }
        let help = Help::replace(format!("write `voters: {}`", item.word), item.key_place.clone(), "voters");
        self.mistake(item.key_place.clone(), "`nodes` lists the nodes that differ from the others", help);
        Some("voters")
    }

    /// The help for a required field that is left out.
    pub(in crate::scenario) fn help_with_missing(&self, around: &Value<'_>, entry: &Entry) -> Help {
        let field = match (entry.name, self.references.duration) {
            // Spares have the highest numbers.
            ("new", _) => format!("new: {}", self.references.nodes),
            (name @ ("from" | "settle"), Some(run)) if entry.form == Duration::FORM => {
                format!("{name}: \"{}\"", Duration::from_nanos(run.nanos() / 4 * 3))
            }
            _ => entry.written(),
        };
        let has_choice = entry.rules.least.is_empty() || entry.rules.least != entry.rules.most;
        Help::add(
            format!("add {}`{field}`", if has_choice { "it, for example " } else { "" }),
            around,
            &field,
        )
    }

    /// The field beside this one that a value is meant for, and how it is written there.
    pub(in crate::scenario) fn other_field(
        &self,
        field: &str,
        value: &Value<'_>,
    ) -> Option<(&'static str, String)> {
        let time = |text: &str| text.parse::<Duration>().is_ok().then(|| quoted(text));
        let is_milestone = || {
            let milestones = <squall_core::plan::Milestone as Shape>::SECTION;
            let is_one = milestones.is_some_and(|section| position(section.entries, value.word).is_some());
            is_one && !value.items().is_empty()
        };
        Some(match (field, &value.content) {
            ("when", _) => {
                ("at", time(bare(value.wrapped().filter(|_| value.word == "At").unwrap_or(value))?)?)
            }
            ("ends_when", _) => ("until", time(bare(value)?)?),
            ("ahead", _) => ("back", time(bare(value)?.strip_prefix('-')?)?),
            ("back", _) => ("ahead", time(bare(value)?.strip_prefix('-')?)?),
            ("at", _) if is_milestone() => ("when", self.text(value).to_string()),
            ("until", _) if is_milestone() => ("ends_when", self.text(value).to_string()),
            ("fields", Content::Text(_)) => ("field", self.text(value).to_string()),
            ("field", Content::Square(items)) if items.len() > 1 => ("fields", self.text(value).to_string()),
            _ => return None,
        })
    }

    /// Where a field of this name belongs, if that is in a few places. For a defence, how to turn it on.
    pub(in crate::scenario) fn home(&self, field: &str) -> Option<String> {
        let field = match Defence::named(field) {
            Some(defence) if self.language == Language::Scenario => return Some(defence.help()),
            // The examples are for scenarios, so a profile gets only the places.
            Some(defence) => defence.field,
            None => field,
        };
        let homes = homes(self.language, field);
        (1..=4).contains(&homes.len()).then(|| format!("`{field}` belongs {}", homes.join(", or ")))
    }

    /// The help for a value that was meant for single nodes, which only scenarios have.
    pub(in crate::scenario) fn single_nodes(&self, field: &str) -> Option<String> {
        for_single_nodes(field).filter(|_| self.language == Language::Scenario)
    }
}
