//! Reads the types of the language from the values of a file, and explains what is wrong with those that it
//! can't read.
//!
//! A mistake doesn't end the reading: a stand-in takes the value's place, and the next mistake is found as
//! well.
//!
//! Generic functions here are compiled for more than a hundred types, so they leave the work to functions
//! that are not generic.

use super::defined_names;
use super::described::Shape;
use super::document::{Content, Document, Value};
use super::help::Help;
use super::notes::Notes;
use super::problem::excerpt;
use super::rewrite::{Allowance, Expected, Number, Rewrite, bare};
use super::vocabulary::{self, Entry, Language, Rules, Section, in_words};
use squall_core::collections::SortedMap;
use squall_core::plan::System;
use squall_core::time::Duration;
use std::fmt::Display;
use std::ops::Range;
use std::rc::Rc;
use std::sync::LazyLock;

/// Reads one file.
#[derive(Debug)]
pub(super) struct Reader<'t> {
    pub(super) notes: Notes<'t>,
    pub(super) language: Language,
    pub(super) document: &'t Document<'t>,
    /// The field or variant whose value is being read.
    pub(super) entry: &'static Entry,
    pub(super) expected: Expected,
    pub(super) references: Rc<References<'t>>,
    pub(super) allowance: Allowance,
    /// The system that the cluster is like, which brings defaults of its own.
    system: Option<System>,
}

/// The names that a file defines, whether they have been read or not, each with its index; and what examples
/// have to fit.
#[derive(Debug, Default)]
pub(super) struct References<'t> {
    /// The faults that have an id.
    pub(super) ids: SortedMap<&'t str, usize>,
    /// The names of targets and sites.
    pub(super) names: SortedMap<&'t str, usize>,
    /// Whether one of them can't be read, so that any unknown one may be meant.
    pub(super) are_in_part: bool,
    /// The length of the run, if it can be read.
    pub(super) duration: Option<Duration>,
    /// How many nodes there are, as far as that can be read.
    pub(super) nodes: usize,
}

impl<'t> References<'t> {
    fn new(file: &'t Value<'t>) -> Self {
        let duration = file.field("duration").and_then(|duration| bare(duration)?.parse().ok());
        let count = |name| file.field("cluster")?.field(name)?.word.parse::<u8>().ok().map(usize::from);
        let nodes = ["voters", "learners", "spares"].into_iter().filter_map(count).sum::<usize>().max(1);
        let mut references = Self { duration, nodes, ..Self::default() };
        let names = file.field("names");
        references.are_in_part = names.is_some_and(|names| !matches!(names.content, Content::Curly(_)));
        for (place, name) in names.map_or(&[][..], Value::items).iter().enumerate() {
            references.names.get_or_insert(name.key.as_deref().unwrap_or_default(), place);
        }
        // The plan has names only for the sites that are used. The others follow, for remedies to propose.
        let sites = [defined_names::sites_as_targets(file), defined_names::sites(file)].concat();
        for (place, site) in (names.map_or(0, |names| names.items().len())..).zip(sites) {
            references.names.get_or_insert(site, place);
        }
        for (place, fault) in file.field("faults").map_or(&[][..], Value::items).iter().enumerate() {
            match fault.field("id").map(|id| &id.content) {
                Some(Content::Text(id)) => {
                    references.ids.get_or_insert(id, place);
                }
                id => references.are_in_part |= id.is_some(),
            }
        }
        references
    }
}

/// A struct of which nothing is written.
static NOTHING: LazyLock<Document<'static>> = LazyLock::new(|| Document::new("()"));

/// The values of a struct's fields.
#[derive(Debug)]
pub(super) struct Fields<'v> {
    /// The struct itself.
    pub(super) around: &'v Value<'v>,
    entries: &'static [Entry],
    /// One for each entry; none where the field is left out.
    values: Vec<Option<&'v Value<'v>>>,
}

impl Fields<'_> {
    /// These fields, of which none is written.
    pub(super) fn left_out(entries: &'static [Entry]) -> Self {
        Self { around: &NOTHING.root, entries, values: vec![None; entries.len()] }
    }

    /// The fields from this one on that another struct has.
    pub(super) fn part(&self, start: usize, entries: &'static [Entry]) -> Self {
        Self { around: self.around, entries, values: self.values[start..start + entries.len()].to_vec() }
    }

    pub(super) fn has(&self, name: &str) -> bool {
        position(self.entries, name).is_some()
    }

    /// Whether this field is written with a value, which may be one that can't be read.
    pub(super) fn is_given(&self, name: &str) -> bool {
        position(self.entries, name)
            .and_then(|place| self.values[place])
            .is_some_and(|value| value.word != "None")
    }

    /// Where the value of this field stands; of one that is left out the struct's place.
    pub(super) fn place(&self, name: &str) -> Range<usize> {
        position(self.entries, name).and_then(|place| self.values[place]).unwrap_or(self.around).place.clone()
    }

    /// The names of those that are written.
    pub(super) fn written(&self) -> Vec<&'static str> {
        let written = self.entries.iter().zip(&self.values).filter(|(_, value)| value.is_some());
        written.map(|(entry, _)| entry.name).collect()
    }
}

impl<'t> Reader<'t> {
    pub(super) fn new(document: &'t Document<'t>, language: Language) -> Self {
        let mut reader = Self {
            notes: Notes::new(document),
            language,
            document,
            entry: &Entry::NONE,
            expected: Expected { read: |_, _| false, entry: &Entry::NONE },
            references: Rc::new(References::new(&document.root)),
            allowance: Allowance::WHOLE,
            system: None,
        };
        // Its mistakes are noted when its turn comes.
        if let Some(like) = document.root.field("cluster").and_then(|cluster| cluster.field("like")) {
            reader.system = reader.for_part(document, Allowance::WHOLE).read(like).flatten();
        }
        reader
    }

    /// A reader for a text that stands in for the value that is being read.
    pub(super) fn for_part<'p>(&self, document: &'p Document<'p>, allowance: Allowance) -> Reader<'p>
    where
        't: 'p,
    {
        Reader {
            notes: Notes::new(document),
            language: self.language,
            document,
            entry: self.expected.entry,
            expected: self.expected,
            references: Rc::clone(&self.references),
            allowance,
            system: self.system,
        }
    }

    /// Reads a value in a struct, a list or a variant. Remedies for it are tried with the same type.
    pub(super) fn read<T: Shape>(&mut self, value: &Value<'_>) -> Option<T> {
        let expected = Expected { read: |value, reader| T::read(value, reader).is_some(), entry: self.entry };
        let outer = std::mem::replace(&mut self.expected, expected);
        let read = T::read(value, self);
        self.expected = outer;
        read
    }

    /// A reader for [`Fields::left_out`].
    pub(super) fn without_text() -> Self {
        Self::new(&NOTHING, Language::Scenario)
    }

    /// Finds the value of each field of a struct, which may have needless parentheses.
    pub(super) fn fields<'v>(
        &mut self,
        value: &'v Value<'v>,
        entries: &'static [Entry],
    ) -> Option<Fields<'v>> {
        let Content::Round(items) = &value.content else {
            self.misfit(value, no_opening(value), self.as_struct(value));
            return None;
        };
        if let Some(inner) = value
            .wrapped()
            .filter(|inner| matches!(inner.content, Content::Round(_)) && inner.word.is_empty())
        {
            return self.fields(inner, entries);
        }
        if let Some(unnamed) = items.iter().find(|item| item.key.is_none())
            && self.notes.is_complete(&value.place)
        {
            let message = "this value needs the name of its field before it";
            let named = self.named(value, entries);
            self.mistake(unnamed.place.clone(), message, self.help(value, named));
            return None;
        }
        let mut values = vec![None; entries.len()];
        for item in items {
            let Some(key) = &item.key else { continue };
            if self.has_quoted_key(item) {
                let words = format!("write it without quotes: `{}`", excerpt(key));
                let help = match position(entries, key) {
                    Some(_) => Help::replace(words, item.key_place.clone(), key.as_ref()),
                    None => words.into(),
                };
                self.mistake(item.key_place.clone(), "the name of a field can't be in quotes", help);
            }
            let named = |name: &str| position(entries, name);
            let place = self.number_of_nodes(value, item).map_or(named(key), named);
            let place = place.or_else(|| named(self.unknown_field(value, item, entries)?));
            let Some(place) = place else { continue };
            if values[place].is_none() {
                values[place] = Some(item);
            } else if named(key).is_some() {
                let message = format!("`{key}` is given twice in {}", self.name_of(value));
                self.mistake(item.key_place.clone(), message, "remove one of the two");
            }
        }
        Some(Fields { around: value, entries, values })
    }

    /// Reads the field at this place of a struct. If it is left out or can't be read, something else takes
    /// its place.
    pub(super) fn field<T: Shape>(&mut self, fields: &Fields<'_>, place: usize) -> T {
        let mut read = None;
        self.visit_field(fields, place, &mut |value, reader| read = reader.read(value));
        read.unwrap_or_else(T::stand_in)
    }

    /// Calls `read` with the value of a field, or with its default. Notes a required field that is left out.
    fn visit_field(
        &mut self,
        fields: &Fields<'_>,
        place: usize,
        read: &mut dyn FnMut(&Value<'_>, &mut Reader<'_>),
    ) {
        let (entry, around) = (&fields.entries[place], fields.around);
        let left_out = entry.inherited(self.system).unwrap_or(entry.rules.left_out);
        if let Some(value) = fields.values[place] {
            if matches!(value.word, "Each" | "PerNode")
                && let Some(help) = self.single_nodes(entry.name)
            {
                let message = format!("`{}` is one value for all nodes", entry.name);
                return self.mistake(value.place.clone(), message, help);
            }
            if let Some((other, text)) = self.other_field(entry.name, value)
                && position(fields.entries, other).is_some_and(|place| fields.values[place].is_none())
            {
                let help = Help::replace(
                    format!("write `{other}: {text}`"),
                    value.whole_place(),
                    format!("{other}: {text}"),
                );
                return self.mistake(
                    value.place.clone(),
                    format!("this is no value for `{}`", entry.name),
                    help,
                );
            }
            let outer = std::mem::replace(&mut self.entry, entry);
            read(value, self);
            self.entry = outer;
        } else if !left_out.is_empty() {
            let default = Document::new(left_out);
            read(
                &default.root,
                &mut Reader { entry, system: self.system, ..Reader::new(&default, Language::Scenario) },
            );
        } else if entry.default == vocabulary::Default::Required && self.notes.is_complete(&around.place) {
            let message = format!("`{}` is missing in {}", entry.name, self.name_of(around));
            self.mistake(around.head(), message, self.help_with_missing(around, entry));
        }
    }

    /// Reads one of the variants of an enum.
    pub(super) fn variant<T>(
        &mut self,
        value: &Value<'_>,
        section: &'static Section,
        read: impl FnOnce(usize, &mut Self) -> Option<T>,
    ) -> Option<T> {
        let number = self.variant_number(value, section)?;
        let outer = std::mem::replace(&mut self.entry, &section.entries[number]);
        let read = read(number, self);
        self.entry = outer;
        read
    }

    /// The number of the variant that a value is, if it has the brackets that this needs.
    fn variant_number(&mut self, value: &Value<'_>, section: &'static Section) -> Option<usize> {
        let Some(number) = position(section.entries, value.word) else {
            self.unknown_variant(value, section);
            return None;
        };
        if let Some((message, proposal)) = self.as_other_target(value, section) {
            self.misfit(value, message, vec![proposal]);
            return None;
        }
        let entry = &section.entries[number];
        let has_values = entry.form != entry.name;
        let message = match (&value.content, has_values) {
            (Content::Word, false) | (Content::Round(_), true) => return Some(number),
            (Content::Word, true) => format!("`{}` needs values in `(` and `)`", entry.name),
            (Content::Round(_), false) => format!("`{}` takes no values", entry.name),
            _ => no_opening(value),
        };
        let help = match self.best(value, self.as_variant(value, has_values)) {
            None => entry.help().into(),
            rewrite => self.help(value, rewrite),
        };
        self.mistake(value.place.clone(), message, help);
        None
    }

    /// The `count` unnamed values of a variant or a tuple.
    pub(super) fn items<'v, 'u>(&mut self, value: &'v Value<'u>, count: usize) -> Option<&'v [Value<'u>]> {
        let Content::Round(items) = &value.content else {
            self.expected("an opening `(`", value, self.as_items(value, count));
            return None;
        };
        let first_named = items.iter().position(|item| item.key.is_some());
        let (place, message) = if let Some(extra) = items.get(count).filter(|_| first_named == Some(count)) {
            let key = extra.key.as_deref().unwrap_or_default();
            let help = self.home(key).unwrap_or_else(|| "remove it".to_string());
            self.mistake(extra.key_place.clone(), format!("this has no field `{key}`"), help);
            return None;
        } else if let Some(named) = first_named.map(|place| &items[place]) {
            (named.key_place.clone(), "values are written without names here".to_string())
        } else if items.len() != count {
            let values = if count == 1 { "1 value" } else { &format!("{count} values") };
            (value.place.clone(), format!("expected {values} here, found {}", items.len()))
        } else {
            return Some(items);
        };
        let rewrite = self.best(value, self.as_items(value, count));
        self.mistake(place, message, self.help(value, rewrite));
        None
    }

    /// Notes a value that can't be read.
    pub(super) fn mistake(&mut self, place: Range<usize>, message: impl Into<String>, help: impl Into<Help>) {
        self.notes.mistake(place, message.into(), help.into());
    }

    /// Notes that something else than this stands where such a value has to be.
    pub(super) fn expected(&mut self, what: &str, value: &Value<'_>, proposals: Vec<Rewrite>) {
        self.misfit(value, format!("expected {what}"), proposals);
    }

    /// How to write the field or variant whose value is being read.
    pub(super) fn example(&self) -> String {
        self.entry.help()
    }

    /// Notes a number or a time that is out of its field's range. The nearest one that is allowed.
    pub(super) fn within<T>(&mut self, value: &Value<'_>, found: T, parse: impl Fn(&str) -> Option<T>) -> T
    where
        T: Copy + Display + PartialOrd,
    {
        let rules = self.entry.rules;
        let (is_above, least) = (rules.least.starts_with('>'), parse(rules.least.trim_start_matches('>')));
        let is_low = |least: T| found < least || is_above && found == least;
        let nearest = match (least, parse(rules.most)) {
            (Some(least), _) if is_low(least) => least,
            (_, Some(most)) if found > most => most,
            // NaN is neither less nor greater.
            (Some(least), _) if found.partial_cmp(&least).is_none() => least,
            _ => return found,
        };
        let range = allowed(self.entry).unwrap_or_default();
        let found = excerpt(self.text(value));
        let message = format!("`{}` has to be {range}, not {}", self.entry.name, found.trim_matches('"'));
        let is_time = value.text().is_some_and(|text| parse(text).is_some());
        let help = match is_above && least == Some(nearest) {
            true => self.example(),
            false if is_time => format!("the nearest that is allowed is \"{nearest}\""),
            false => format!("the nearest that is allowed is {nearest}"),
        };
        self.notes.error_at(value.place.clone(), message, help);
        nearest
    }

    /// Notes that no number stands where one has to be.
    pub(super) fn no_number(&mut self, number: Number, value: &Value<'_>) {
        let kind = match number {
            Number::Whole => "a whole number",
            Number::Node => "a node number",
            Number::Share if self.entry.rules.least.is_empty() => "a number from 0 to 1",
            Number::Share | Number::Any => "a number",
        };
        let found = self.text(value).lines().next().unwrap_or_default();
        let range = allowed(self.entry).map_or(String::new(), |range| format!(" {range}"));
        let message = format!("`{}` has to be {kind}{range}, not {}", self.entry.name, excerpt(found));
        let help = self.help_with_number(value, number);
        self.mistake(value.place.clone(), message, help);
    }

    /// Whether a value's key stands in quotes, as names for targets do.
    pub(super) fn has_quoted_key(&self, value: &Value<'_>) -> bool {
        self.document.text[value.key_place.clone()].starts_with('"')
    }

    /// A value as it is written.
    pub(super) fn text(&self, value: &Value<'_>) -> &'t str {
        &self.document.text[value.place.clone()]
    }

    /// The struct or variant that this value is, for people.
    pub(super) fn name_of(&self, value: &Value<'_>) -> String {
        let path = self.document.path(&value.place);
        match value.word {
            _ if path.is_empty() => format!("the {}", self.language.name()),
            "" => format!("`{path}`"),
            variant => format!("`{variant}` at `{path}`"),
        }
    }

    /// Notes a variant that doesn't exist, or something else where one has to be.
    fn unknown_variant(&mut self, value: &Value<'_>, section: &'static Section) {
        let name = in_words(section.name);
        let help = self.help_with_variant(value, section);
        if value.word.starts_with(char::is_alphabetic) {
            return self.mistake(value.head(), format!("unknown {name} `{}`", excerpt(value.word)), help);
        }
        let article = if name.starts_with(['a', 'e', 'i', 'o']) { "an" } else { "a" };
        self.mistake(value.place.clone(), format!("expected {article} {name}"), help);
    }
}

pub(super) fn position(entries: &[Entry], name: &str) -> Option<usize> {
    entries.iter().position(|entry| entry.name == name)
}

/// The message for a value that has no round brackets around its fields.
fn no_opening(value: &Value<'_>) -> String {
    let found = match value.content {
        Content::Square(_) => "; `[` begins a list",
        Content::Curly(_) => "; `{` begins a map of names",
        _ => "",
    };
    format!("expected an opening `(`{found}")
}

/// The range of a field, in a sentence: `from 1 to 5`.
fn allowed(entry: &Entry) -> Option<String> {
    let Rules { least, most, .. } = entry.rules;
    Some(match (least.strip_prefix('>'), least, most) {
        (_, "", "") => return None,
        (Some(least), _, "") => format!("more than {least}"),
        (Some(least), _, most) => format!("more than {least} and at most {most}"),
        (None, "", most) => format!("at most {most}"),
        (None, least, "") => format!("at least {least}"),
        (None, least, most) => format!("from {least} to {most}"),
    })
}
