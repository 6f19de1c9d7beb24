//! Proposals for structs: which fields the values are meant for that stand without a name.

use super::numbers::without_commas;
use super::{Rewrite, bare, switch};
use crate::scenario::document::{Document, Value};
use crate::scenario::problem::Problem;
use crate::scenario::reader::Reader;
use crate::scenario::vocabulary::{Default, Entry};
use squall_core::collections::SharedSort;
use squall_core::time::Duration;

/// The most ways to name the values that are tried.
const MOST_WAYS: usize = 260;

/// The most of them that are mended if none fits as it is.
const MOST_MENDED: usize = 8;

impl Reader<'_> {
    /// Proposals for a struct, for a value that has no round brackets.
    pub(in crate::scenario) fn as_struct(&self, value: &Value<'_>) -> Vec<Rewrite> {
        // `breaker: true` is about the whole struct, and no value for one of its fields.
        if let Some(is_on) = bare(value).filter(|word| word.starts_with(char::is_alphabetic)).and_then(switch)
        {
            return vec![if is_on { Rewrite::guess(self.entry.example) } else { Rewrite::certain("None") }];
        }

        let mut proposals = self.peeled(value);
        proposals
            .extend(self.inside(value).map(|inside| Rewrite::certain(format!("{}({inside})", value.word))));
        proposals.push(Rewrite::certain(format!("({})", self.text(value))));
        proposals
    }

    /// A struct in which all values have names.
    pub(in crate::scenario) fn named(&mut self, value: &Value<'_>, entries: &[Entry]) -> Option<Rewrite> {
        if !self.may_try() {
            return None;
        }
        let items = value.items();
        let mut proposals: Vec<Rewrite> = self.gathered(value).into_iter().collect();
        if let Some(joined) = self.joined(value) {
            // The digits after a comma are no value of another field.
            proposals.insert(0, joined);
            return self.best(value, proposals);
        }
        // Where a struct is expected, `Crash(Leader)` is the value of one of its fields.
        let is_field = !value.word.is_empty() && value.word != self.entry.name;
        if is_field && items.iter().all(|item| item.key.is_none()) {
            proposals.push(Rewrite::certain(format!("({})", self.text(value))));
            return self.best(value, proposals);
        }
        self.best(value, proposals).filter(|gathered| gathered.is_certain).or_else(|| {
            let (texts, usual) = self.namings(value, entries);
            self.only(value, &texts, usual.min(MOST_MENDED)).or_else(|| {
                // An example is no reason to use an unusual field.
                let unusual = texts.get(usual..).filter(|unusual| unusual.len() <= MOST_MENDED)?;
                let mended = unusual.iter().filter_map(|text| self.mended(value, Rewrite::certain(text)));
                let mut fitting = mended.filter(|named| named.is_certain);
                let first = fitting.next()?;
                Some(Rewrite { is_certain: fitting.next().is_none(), ..first })
            })
        })
    }

    /// Whether the value of an item of a struct can be read, or rewritten, as the field of this name. True if
    /// that can't be tried.
    pub(super) fn fits_field(&mut self, around: &Value<'_>, item: &Value<'_>, name: &str) -> bool {
        if !self.may_try() {
            return true;
        }
        let text = self.edited(around, &[(item.key_place.clone(), name.to_string())]);
        let start = item.key_place.start - around.place.start + name.len();
        let value = start..start + item.place.end - item.key_place.end;
        let problems = self.try_out(&text, self.allowance.depth.saturating_sub(1)).unwrap_or_default();
        let is_inside =
            |problem: &&Problem| problem.place().is_some_and(|place| value.contains(&place.start));
        problems.iter().filter(is_inside).all(|problem| problem.replacement().is_some())
    }

    /// The struct with numbers such as `1,000,000` and `0,5` written without commas, if it has any.
    fn joined(&self, value: &Value<'_>) -> Option<Rewrite> {
        let is_number = |item: &Value<'_>| item.word.starts_with(|c: char| c.is_ascii_digit());
        let goes_on = |one: &Value<'_>, next: &Value<'_>| {
            next.key.is_none() && next.place.start == one.place.end + 1 && is_number(one) && is_number(next)
        };
        let numbers =
            value.items().chunk_by(goes_on).filter(|parts| parts.len() > 1 && parts[0].key.is_some());
        let (mut edits, mut is_certain) = (Vec::new(), true);
        for parts in numbers {
            let place = parts[0].place.start..parts[parts.len() - 1].place.end;
            let (number, is_only) = without_commas(&self.document.text[place.clone()]);
            is_certain &= is_only;
            edits.push((place, number));
        }
        (!edits.is_empty()).then(|| Rewrite { text: self.edited(value, &edits), is_certain })
    }

    /// The struct with brackets around each field's value and the values without a name that follow it, if
    /// there are any.
    fn gathered(&self, value: &Value<'_>) -> Option<Rewrite> {
        let runs = value.items().chunk_by(|_, next| next.key.is_none());
        let edit = |run: &[Value<'_>]| {
            let place = run[0].place.start..run[run.len() - 1].place.end;
            (place.clone(), format!("({})", &self.document.text[place]))
        };
        let edits: Vec<_> = runs.filter(|run| run.len() > 1 && run[0].key.is_some()).map(edit).collect();
        (!edits.is_empty()).then(|| Rewrite::certain(self.edited(value, &edits)))
    }

    /// The ways to name the values in the order of the fields, and how many of them use only the usual
    /// fields. These come first.
    fn namings(&self, value: &Value<'_>, entries: &[Entry]) -> (Vec<String>, usize) {
        let unnamed: Vec<&Value<'_>> = value.items().iter().filter(|item| item.key.is_none()).collect();
        let is_written =
            |entry: &Entry| value.items().iter().any(|item| item.key.as_deref() == Some(entry.name));
        // A target without a name is whom a fault hits, and a single number says more than how likely it is.
        let is_meant =
            |entry: &Entry| entry.name != "bridge" && (entry.name != "likely" || value.items().len() > 1);
        let free: Vec<&Entry> =
            entries.iter().filter(|entry| !is_written(entry) && is_meant(entry)).collect();
        let example = Document::new(self.entry.example);
        let example =
            example.root.items().first().filter(|_| example.text.starts_with('[')).unwrap_or(&example.root);
        let is_usual =
            |entry: &Entry| entry.default == Default::Required || example.field(entry.name).is_some();
        let mut ways: Vec<Vec<usize>> = vec![Vec::new()];
        for item in &unnamed {
            let is_time = bare(item).is_some_and(|text| text != "0" && text.parse::<Duration>().is_ok());
            let longer = ways.iter().flat_map(|way| {
                let next = way.last().map_or(0, |last| last + 1)..free.len();
                next.filter(|field| !is_time || free[*field].form != "text")
                    .map(|field| [way, &[field][..]].concat())
            });
            ways = longer.take(MOST_WAYS + 1).collect();
            if ways.len() > MOST_WAYS {
                return (Vec::new(), 0);
            }
        }
        let unusual = |way: &Vec<usize>| way.iter().filter(|field| !is_usual(free[**field])).count();
        ways.sort_shared_by_key(unusual);
        let text = |way: &Vec<usize>| {
            let name = |(item, field): (&&Value<'_>, &usize)| {
                (item.place.start..item.place.start, format!("{}: ", free[*field].name))
            };
            self.edited(value, &unnamed.iter().zip(way).map(name).collect::<Vec<_>>())
        };
        (ways.iter().map(text).collect(), ways.iter().filter(|way| unusual(way) == 0).count())
    }
}
