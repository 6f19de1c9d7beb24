//! Short forms: what people write first, where it can mean only one thing.
//!
//! | Short form | Stands for |
//! |---|---|
//! | `latency: "35ms"`, `latency: ("1ms", "5ms")` | `Constant("35ms")`, `Uniform("1ms", "5ms")` |
//! | `Crash(1)`, `Crash([1, 3])`, `Crash("east")` | `Node(1)`, `Nodes([1, 3])`, `Named("east")` |
//! | `first_leader: Node(1)` | `first_leader: 1` |
//! | `Slow(Leader, 10)` | `Slow(target: Leader, factor: 10)` |
//! | `Lose(isolate: Leader, ..)`, as in a partition | `Lose(links: Leader, ..)` |
//! | `cut: "1-2"`, `from: Leader` | `cut: ["1-2"]`, `from: [Leader]` |
//!
//! They are spelt out in the tree of values before anything reads it, and each value keeps its place in the
//! text. So the reader, the paths of errors and the paths of studies know only the long forms.
//!
//! Whatever needs a guess, such as a misspelt name or a time without a unit, remains an error, for which
//! `rewrite` finds the remedy. So does a time without quotes, which is no RON.

use super::defined_names;
use super::described::Shape;
use super::document::{Content, Document, Value};
use super::reader::position;
use super::schema::NodeOrSite;
use super::vocabulary::{Default, Entry, Kind, Section};
use squall_core::collections::SortedSet;
use squall_core::ids::NodeId;
use squall_core::plan::{Edge, Target};
use squall_core::rng::Distribution;
use squall_core::time::Duration;

/// The targets that are always one node.
const SINGLE_NODES: [&str; 6] = ["Node", "Leader", "Follower", "Random", "EventNode", "EventPeer"];

impl Document<'_> {
    /// The document with its short forms spelt out. It has to hold a value of the type `S`.
    pub(super) fn spelt_out<S: Shape>(mut self) -> Self {
        let speller = Speller { names: defined_names::all(&self.root).map(str::to_string).collect() };
        if let Some(section) = S::SECTION {
            speller.value(&mut self.root, section);
        }
        self
    }

    /// The text for the library `ron`, which allows no mixture of values with and without names. In such
    /// brackets the names are blanked out, so that everything else keeps its place.
    pub(super) fn as_ron(&self) -> String {
        let mut text = self.text.to_string();
        let mut open = vec![&self.root];
        while let Some(value) = open.pop() {
            let items = value.items();
            if items.first().is_some_and(|first| first.key.is_some() && !first.has_written_key()) {
                for item in items {
                    let name = item.key_place.start..item.place.start;
                    text.replace_range(name.clone(), &" ".repeat(name.len()));
                }
            }
            open.extend(items);
        }
        text
    }
}

/// Walks through the values of a file along the vocabulary.
struct Speller {
    names: SortedSet<String>,
}

impl Speller {
    /// Spells out a struct or a variant of this section, and all values in it.
    fn value(&self, value: &mut Value<'_>, section: &Section) {
        if section.kind == Kind::Struct {
            return self.fields(value, section.entries);
        }
        if section.name == Distribution::FORM {
            spell_distribution(value);
        } else if section.name == Target::FORM {
            self.spell_target(value);
        }

        let variant = position(section.entries, value.word).map(|place| &section.entries[place]);
        match variant.and_then(|variant| variant.rules.inner) {
            Some(inner) if inner.kind == Kind::Struct => {
                self.name_values(value, inner.entries);
                spell_isolate(value, inner.entries);
                self.fields(value, inner.entries);
            }
            Some(inner) if value.wrapped().is_some() => self.value(&mut value.items_mut()[0], inner),
            _ => {}
        }
    }

    fn fields(&self, value: &mut Value<'_>, entries: &[Entry]) {
        if value.wrapped().is_some_and(is_tuple) {
            return self.fields(&mut value.items_mut()[0], entries);
        }
        for item in value.items_mut() {
            if let Some(place) = item.key.as_deref().and_then(|key| position(entries, key)) {
                self.field(item, &entries[place]);
            }
        }
    }

    fn field(&self, value: &mut Value<'_>, entry: &Entry) {
        if value.word == "Some" && value.wrapped().is_some() {
            return self.field(&mut value.items_mut()[0], entry);
        }

        if [NodeId::FORM, NodeOrSite::FORM].contains(&entry.form) && value.word == "Node" {
            if let Some(number) = value.wrapped().filter(|inner| is_number(inner)) {
                (value.word, value.content) = (number.word, Content::Word);
            }
        } else if entry.form == Edge::LIST && value.text().is_some()
            || entry.form == Target::LIST && self.is_target(value)
        {
            wrap(value, "", Content::Square);
        }

        // The form says how deep the values lie: "list of lists of Target".
        let depth = entry.form.matches("list").count() + entry.form.matches("map").count();
        if let Some(section) = entry.rules.inner {
            self.items(value, section, depth);
        }
    }

    /// Spells out the values that lie in this many lists.
    fn items(&self, value: &mut Value<'_>, section: &Section, depth: usize) {
        if depth == 0 {
            self.value(value, section);
        } else if let Content::Square(items) | Content::Curly(items) = &mut value.content {
            items.iter_mut().for_each(|item| self.items(item, section, depth - 1));
        }
    }

    fn spell_target(&self, value: &mut Value<'_>) {
        let is_node = |item: &Value<'_>| item.key.is_none() && is_number(item);
        if is_number(value) {
            wrap(value, "Node", Content::Round);
        } else if matches!(&value.content, Content::Square(items) if items.iter().all(is_node)) {
            wrap(value, "Nodes", Content::Round);
        } else if self.is_name(value) {
            wrap(value, "Named", Content::Round);
        }
    }

    fn is_name(&self, value: &Value<'_>) -> bool {
        value.text().is_some_and(|text| self.names.contains(&text.to_string()))
    }

    /// Whether this is one target, in a long or a short form other than a list.
    fn is_target(&self, value: &Value<'_>) -> bool {
        let is_variant =
            Target::SECTION.is_some_and(|targets| position(targets.entries, value.word).is_some());
        is_variant || is_number(value) || self.is_name(value)
    }

    /// Names the values at the beginning of a variant, if it is clear which fields they are for.
    fn name_values(&self, variant: &mut Value<'_>, entries: &[Entry]) {
        let items = variant.items();
        let count = items.iter().take_while(|item| item.key.is_none()).count();
        let has_needless_brackets = variant.wrapped().is_some_and(is_tuple);
        if count == 0 || has_needless_brackets || items[count..].iter().any(|item| item.key.is_none()) {
            return;
        }

        let fields = self.fields_in_order(&items[0], entries);
        let Some(fields) = fields.get(..count) else { return };
        let is_given = |field: &&Entry| items.iter().any(|item| item.key.as_deref() == Some(field.name));
        // Nothing would show that two values of the same kind are mixed up.
        let has_twin = |field: &&Entry| fields.iter().filter(|other| other.form == field.form).count() > 1;
        if fields.iter().any(|field| is_given(field) || has_twin(field)) {
            return;
        }
        // `Starve(Leader)` lacks its first value. The remedy for that is found from the text as it is.
        if items.iter().zip(fields).any(|(item, field)| is_misplaced_target(item, field)) {
            return;
        }

        for (item, field) in variant.items_mut().iter_mut().zip(fields) {
            item.key = Some(field.name.into());
            item.key_place = item.place.start..item.place.start;
        }
    }

    /// The fields that values without names are for: the required ones at the beginning. In a fault of links
    /// a target comes before these, and stands for all its links.
    fn fields_in_order<'e>(&self, first: &Value<'_>, entries: &'e [Entry]) -> Vec<&'e Entry> {
        // `isolate` also cuts the links between its nodes. `Partition(Nodes([1, 2]))` may not mean that.
        let is_one_node = SINGLE_NODES.contains(&first.word) || is_number(first);
        let links = position(entries, "links").filter(|_| self.is_target(first));
        let links = links.or(position(entries, "isolate").filter(|_| is_one_node));

        let others = &entries[links.map_or(0, |place| place + 1)..];
        let required = others.iter().take_while(|entry| entry.default == Default::Required);
        links.map(|place| &entries[place]).into_iter().chain(required).collect()
    }
}

/// Whether a value is a target, and the field takes other variants.
fn is_misplaced_target(value: &Value<'_>, field: &Entry) -> bool {
    let has_it = |section: &Section| position(section.entries, value.word).is_some();
    Target::SECTION.is_some_and(has_it) && field.rules.inner.is_some_and(|section| !has_it(section))
}

/// Faults of single messages select their links as a partition does, but have the field `links` for its
/// `isolate`.
fn spell_isolate(variant: &mut Value<'_>, entries: &[Entry]) {
    let is_links = |item: &Value<'_>| item.key.as_deref() == Some("links");
    if position(entries, "links").is_none() || variant.items().iter().any(is_links) {
        return;
    }

    if let Some(item) = variant.items_mut().iter_mut().find(|item| item.key.as_deref() == Some("isolate")) {
        item.key = Some("links".into());
    }
}

fn spell_distribution(value: &mut Value<'_>) {
    let is_end = |item: &Value<'_>| item.key.is_none() && is_time(item);
    if is_time(value) {
        wrap(value, "Constant", Content::Round);
    } else if is_tuple(value) && matches!(value.items(), [least, most] if is_end(least) && is_end(most)) {
        value.word = "Uniform";
    }
}

/// Puts a value into brackets with this word before them. Both have the place of the value.
fn wrap<'t>(value: &mut Value<'t>, word: &'t str, brackets: fn(Vec<Value<'t>>) -> Content<'t>) {
    let content = std::mem::take(&mut value.content);
    let inner = Value { place: value.place.clone(), word: value.word, content, ..Value::default() };
    (value.word, value.content) = (word, brackets(vec![inner]));
}

fn is_number(value: &Value<'_>) -> bool {
    matches!(value.content, Content::Word) && value.word.parse::<u32>().is_ok()
}

fn is_time(value: &Value<'_>) -> bool {
    value.text().is_some_and(|text| text.parse::<Duration>().is_ok())
}

/// Whether it is round brackets without a word before them.
fn is_tuple(value: &Value<'_>) -> bool {
    value.word.is_empty() && matches!(value.content, Content::Round(_))
}
