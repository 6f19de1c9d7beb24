//! The text of a file as a tree of values, each with its place, so that errors can point at what they are
//! about.

use super::help::Help;
use super::path::{PathSegment, display};
use std::borrow::Cow;
use std::ops::Range;

/// A value of a file.
#[derive(Clone, Debug, Default)]
pub(super) struct Value<'t> {
    /// The name of its field, or its key in a map.
    pub(super) key: Option<Cow<'t, str>>,
    /// Where the key stands.
    pub(super) key_place: Range<usize>,
    /// Where the value stands.
    pub(super) place: Range<usize>,
    /// The word or number that it is, or the name before its brackets.
    pub(super) word: &'t str,
    pub(super) content: Content<'t>,
}

/// The content of a value after its word.
#[derive(Clone, Debug, Default)]
pub(super) enum Content<'t> {
    /// Nothing: it is a word or a number.
    #[default]
    Word,
    /// A text in quotes.
    Text(Cow<'t, str>),
    /// Values in `(` and `)`.
    Round(Vec<Value<'t>>),
    /// Values in `[` and `]`.
    Square(Vec<Value<'t>>),
    /// Values in `{` and `}`.
    Curly(Vec<Value<'t>>),
}

impl<'t> Value<'t> {
    /// The values in its brackets.
    pub(super) fn items(&self) -> &[Self] {
        match &self.content {
            Content::Round(items) | Content::Square(items) | Content::Curly(items) => items,
            Content::Word | Content::Text(_) => &[],
        }
    }

    pub(super) fn items_mut(&mut self) -> &mut [Self] {
        match &mut self.content {
            Content::Round(items) | Content::Square(items) | Content::Curly(items) => items,
            Content::Word | Content::Text(_) => &mut [],
        }
    }

    /// Whether the text has its key. That of a short form is only in the tree.
    pub(super) fn has_written_key(&self) -> bool {
        self.key.is_some() && !self.key_place.is_empty()
    }

    /// Where it stands, with its key.
    pub(super) fn whole_place(&self) -> Range<usize> {
        let start = if self.key.is_some() { self.key_place.start } else { self.place.start };
        start..self.place.end
    }

    /// The place that best represents the whole value: its name, else its key, else its bracket.
    pub(super) fn head(&self) -> Range<usize> {
        match (self.word, self.has_written_key()) {
            ("", true) => self.key_place.clone(),
            ("", false) => self.place.start..self.place.end.min(self.place.start + 1),
            (name, _) => self.place.start..self.place.start + name.len(),
        }
    }

    /// The value in `Some(..)`, `Crash(..)` and the like, if it is just one without a name.
    pub(super) fn wrapped(&self) -> Option<&Self> {
        match &self.content {
            Content::Round(items) => items.first().filter(|item| items.len() == 1 && item.key.is_none()),
            _ => None,
        }
    }

    /// The one of its items in which this place lies, with its number.
    fn item_at(&self, place: &Range<usize>) -> Option<(usize, &Self)> {
        let index =
            self.items().partition_point(|item| item.whole_place().start <= place.start).checked_sub(1)?;
        let item = &self.items()[index];
        (place.end <= item.place.end).then_some((index, item))
    }

    /// The field of this name, perhaps of the struct that it wraps.
    pub(super) fn field(&self, name: &str) -> Option<&Self> {
        let own = self.items().iter().find(|item| item.key.as_deref() == Some(name));
        own.or_else(|| self.wrapped()?.field(name))
    }

    /// What it says, if it is a text in quotes.
    pub(super) fn text(&self) -> Option<&str> {
        if let Content::Text(text) = &self.content { Some(text) } else { None }
    }

    fn item(&self, index: usize) -> Option<&Self> {
        match (&self.content, self.wrapped()) {
            (Content::Round(_), Some(inner)) if !self.word.is_empty() => inner.item(index),
            _ => self.items().get(index),
        }
    }
}

/// The values of a text.
#[derive(Debug)]
pub(super) struct Document<'t> {
    pub(super) text: &'t str,
    pub(super) root: Value<'t>,
    /// The first mistake of syntax. What follows it is not in the tree.
    pub(super) mistake: Option<Mistake>,
}

/// What is wrong with a part of a text, and how to correct it.
#[derive(Clone, Debug)]
pub(super) struct Mistake {
    pub(super) place: Range<usize>,
    pub(super) message: String,
    pub(super) help: Help,
}

impl<'t> Document<'t> {
    /// The value that these steps lead to.
    pub(super) fn value(&self, steps: &[PathSegment<'_>]) -> Option<&Value<'t>> {
        let mut here = &self.root;
        for step in steps {
            here = match step {
                PathSegment::Field(name) => here.field(name)?,
                PathSegment::Item(index) | PathSegment::Entry(_, index) => here.item(*index)?,
                PathSegment::Key => here,
            };
        }
        Some(here)
    }

    /// Where the value stands that these steps lead to, or its key if they end with that.
    pub(super) fn place(&self, steps: &[PathSegment<'_>]) -> Option<Range<usize>> {
        let value = self.value(steps)?;
        Some(if steps.last() == Some(&PathSegment::Key) {
            value.key_place.clone()
        } else {
            value.place.clone()
        })
    }

    /// How many of these steps lead to a value that the text has.
    pub(super) fn written_steps(&self, steps: &[PathSegment<'_>]) -> usize {
        (0..=steps.len()).rev().find(|&length| self.value(&steps[..length]).is_some()).unwrap_or(0)
    }

    /// The path to a place, as people read it: `faults[2].do`.
    pub(super) fn path(&self, place: &Range<usize>) -> String {
        let (mut steps, mut here) = (Vec::new(), &self.root);
        while let Some((index, item)) = here.item_at(place) {
            match (&item.key, &here.content) {
                (Some(key), _) => steps.push(PathSegment::Field(key)),
                (None, Content::Square(_)) => steps.push(PathSegment::Item(index)),
                (None, _) => {}
            }
            here = item;
        }
        display(&steps)
    }

    /// The item of one of the file's own lists around a place.
    pub(super) fn item_around(&self, place: &Range<usize>) -> Option<Range<usize>> {
        let (_, field) = self.root.item_at(place)?;
        let (_, item) = field.item_at(place).filter(|_| matches!(field.content, Content::Square(_)))?;
        Some(item.place.clone())
    }

    /// Where a field can be put into the struct that these steps lead to, or into the one that it wraps, and
    /// whether it is the first there: otherwise a comma goes before it.
    pub(super) fn room(&self, steps: &[PathSegment<'_>]) -> Option<(usize, bool)> {
        let mut value = self.value(steps)?;
        while let Some(inner) = value.wrapped() {
            value = inner;
        }
        match &value.content {
            Content::Round(items) => match items.first() {
                Some(first) if first.key.is_none() => None,
                Some(first) => {
                    // Values without names have to stay at the beginning.
                    let unnamed = items.iter().take_while(|item| !item.has_written_key());
                    Some((unnamed.last().unwrap_or(first).place.end, false))
                }
                None => Some((value.place.start + self.text[value.place.clone()].find('(')? + 1, true)),
            },
            _ => None,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn fields_and_items_are_found_with_their_places_and_paths() {
        use PathSegment::{Field, Item};
        let text = r##"#![enable(x)] Top(a: 1, r#b: [x, Y("(]", 'c'), /* a: 2 */ (z: r#"")"#)], // c: 3
            c: Some((d: '\'', e: "]")), "f": {"g": (1, 2,)}, h: Wrap(Inner(i: -1.5)))"##;
        let document = Document::new(text);
        assert!(document.mistake.is_none(), "{:?}", document.mistake);
        for (steps, expected, path) in [
            (&[Field("a")][..], Some("1"), "a"),
            (&[Field("b"), Item(0)], Some("x"), "b[0]"),
            (&[Field("b"), Item(1), Item(1)], Some("'c'"), "b[1]"),
            (&[Field("b"), Item(2), Field("z")], Some(r##"r#"")"#"##), "b[2].z"),
            (&[Field("b"), Item(3)], None, ""),
            (&[Field("c"), Field("d")], Some(r"'\''"), "c.d"),
            (&[Field("f"), Field("g"), Item(1)], Some("2"), "f.g"),
            (&[Field("h"), Field("i")], Some("-1.5"), "h.i"),
            (&[Field("x")], None, ""),
        ] {
            let place = document.place(steps);
            assert_eq!(place.clone().map(|place| &text[place]), expected, "{steps:?}");
            assert_eq!(place.map_or(String::new(), |place| document.path(&place)), path);
        }
    }
}
