//! The files that come with Squall, each with one mistake that people make. Its remedy has to restore the
//! meaning.

use super::{Meaning, meaning};
use crate::scenario::document::{Content, Document, Value};
use crate::scenario::shipped;
use crate::scenario::vocabulary::Language;
use squall_core::rng::{Stream, below};
use squall_core::time::Duration;
use std::collections::BTreeMap;
use std::ops::Range;

/// What has to come of a mutation.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Owed {
    /// Replacements that restore the meaning, unless it is a short form with that meaning.
    Replacement,
    /// Likewise, or an example or a choice where the text can mean several things.
    ReplacementOrExample,
    /// The meaning is another one, so only the places of problems are checked.
    Places,
}

type Kind = (&'static str, Owed);

/// The ways to get one value wrong.
struct Mutations<'t> {
    file: &'t str,
    found: Vec<(Kind, Range<usize>, String)>,
}

impl Mutations<'_> {
    fn add(&mut self, kind: &'static str, owed: Owed, place: &Range<usize>, text: impl Into<String>) {
        self.found.push(((kind, owed), place.clone(), text.into()));
    }

    /// Finds those of a value in this field and of all values in it.
    fn visit(&mut self, value: &Value<'_>, field: &str) {
        let field = value.key.as_deref().unwrap_or(field);
        if matches!(field, "format" | "about" | "found") {
            return;
        }
        if value.key.is_some() && !self.file[value.key_place.clone()].starts_with('"') {
            self.add("misspelt field", Owed::ReplacementOrExample, &value.key_place, misspelt(field));
            self.add("quoted field", Owed::Replacement, &value.key_place, format!("\"{field}\""));
            let comma = usize::from(self.file[value.place.end..].starts_with(','));
            self.add("left out", Owed::Places, &(value.key_place.start..value.place.end + comma), "");
        }
        match &value.content {
            Content::Text(text) => self.text(value, text),
            Content::Word if value.word.parse::<f64>().is_ok() => self.number(value, field),
            Content::Word if value.word.parse::<bool>().is_ok() => {
                self.add(
                    "yes or no",
                    Owed::Replacement,
                    &value.place,
                    if value.word == "true" { "yes" } else { "\"off\"" },
                );
                self.add("other switch", Owed::Places, &value.place, (value.word != "true").to_string());
            }
            _ if value.word.starts_with(char::is_uppercase) => self.variant(value),
            _ if field != "scenario" && !field.is_empty() => self.brackets(value),
            _ => {}
        }
        value.items().iter().for_each(|item| self.visit(item, field));
    }

    fn text(&mut self, value: &Value<'_>, text: &str) {
        let place = &value.place;
        if text.chars().all(|c| c.is_alphanumeric() || "-.>".contains(c)) && !text.is_empty() {
            self.add("no quotes", Owed::Replacement, place, text);
            self.add("single quotes", Owed::Replacement, place, format!("'{text}'"));
            self.add("text in a list", Owed::Replacement, place, format!("[\"{text}\"]"));
        }
        if let (Ok(time), Some(unit)) = (text.parse::<Duration>(), text.find(char::is_alphabetic))
            && !text.contains(' ')
        {
            self.add(
                "blank before unit",
                Owed::Replacement,
                place,
                format!("{} {}", &text[..unit], &text[unit..]),
            );
            self.add("constant time", Owed::Replacement, place, format!("Constant(\"{text}\")"));
            self.add("no unit", Owed::ReplacementOrExample, place, &text[..unit]);
            self.add("longer", Owed::Places, place, format!("\"{}\"", time.saturating_mul(200)));
            self.add("shorter", Owed::Places, place, "\"2ms\"");
        }
    }

    fn number(&mut self, value: &Value<'_>, field: &str) {
        let (place, word) = (&value.place, value.word);
        let number: f64 = word.parse().expect("a number");
        let times = |exponent: i32| format!("{number}e{exponent}").parse::<f64>().expect("a number");
        self.add("quoted number", Owed::Replacement, place, format!("\"{word}\""));
        self.add("number in a list", Owed::Replacement, place, format!("[{word}]"));
        self.add("larger", Owed::Places, place, (number * 7.0).to_string());
        let with_unit = match field {
            "bandwidth" => format!("\"{}Mbit/s\"", times(-3) * 8.0 / 1e3),
            "ppm" | "drift" | "max_drift" => format!("{}%", times(-4)),
            "percentile" => format!("\"{word}%\""),
            "factor" => format!("{word}x"),
            "rate" if number > 1.0 => format!("{word}/s"),
            "new" | "node" | "first_leader" | "beside" | "from" => format!("Node({word})"),
            _ if field.contains("bytes") || field.starts_with("snapshot_") => {
                format!("\"{} KiB\"", number / 1024.0)
            }
            _ if number > 0.0 && number < 1.0 => format!("{}%", times(2)),
            _ => return,
        };
        self.add("unit", Owed::Replacement, place, with_unit);
    }

    fn variant(&mut self, value: &Value<'_>) {
        let (place, word, written) = (&value.place, value.word, &self.file[value.place.clone()]);
        self.add("misspelt variant", Owed::ReplacementOrExample, &value.head(), misspelt(word));
        self.add("small letters", Owed::Replacement, &value.head(), word.to_lowercase());
        self.add("quoted variant", Owed::Replacement, place, super::super::quoted(written));
        self.add("variant in a list", Owed::Replacement, place, format!("[{written}]"));
        let Some(inside) = written.get(word.len() + 1..written.len() - 1) else {
            return self.add("empty brackets", Owed::Replacement, place, format!("{word}()"));
        };
        self.add("curly variant", Owed::Replacement, place, format!("{word}{{{inside}}}"));
        match (word, value.items()) {
            ("Node" | "Nodes" | "Constant" | "At" | "Named", _) => {
                self.add("no wrapper", Owed::Replacement, place, inside)
            }
            ("Uniform" | "Between", _) => {
                self.add("no wrapper", Owed::Replacement, place, format!("({inside})"))
            }
            (_, [only]) if only.key.is_none() => {
                self.add("named value", Owed::Replacement, place, format!("{word}(it: {inside})"))
            }
            _ => {}
        }
        if let ("Uniform" | "Between" | "BitFlip", [least, most]) = (word, value.items()) {
            let (least, most) = (&self.file[least.place.clone()], &self.file[most.place.clone()]);
            self.add("named ends", Owed::Replacement, place, format!("{word}(max: {most}, min: {least})"));
            self.add("ends exchanged", Owed::Replacement, place, format!("{word}({most}, {least})"));
        }
        // Without its name a bridge is the node that is isolated.
        if value.items().iter().any(|item| item.key.is_some()) && value.field("bridge").is_none() {
            let values: Vec<&str> = value.items().iter().map(|item| &self.file[item.place.clone()]).collect();
            self.add("no names", Owed::ReplacementOrExample, place, format!("{word}({})", values.join(", ")));
        }
    }

    fn brackets(&mut self, value: &Value<'_>) {
        let place = &value.place;
        let inside = &self.file[place.start + 1..place.end - 1];
        match (&value.content, value.items()) {
            (Content::Square(_), items) => {
                self.add("tuple for list", Owed::Replacement, place, format!("({inside})"));
                if let [only] = items {
                    self.add("no list", Owed::Replacement, place, &self.file[only.place.clone()]);
                }
            }
            (Content::Round(_), [least, most]) if least.key.is_none() => {
                self.add("list for tuple", Owed::Replacement, place, format!("[{inside}]"));
                // Two names are no range.
                let is_range =
                    value.key.as_deref() != Some("sites") && most.word.is_empty() == least.word.is_empty();
                if is_range && least.items().is_empty() {
                    let [least, most] =
                        [least, most].map(|end| self.file[end.place.clone()].trim_matches('"'));
                    self.add("range", Owed::Replacement, place, format!("\"{least}..{most}\""));
                }
            }
            (Content::Round(_), _) => {
                self.add("curly struct", Owed::Replacement, place, format!("{{{inside}}}"))
            }
            _ => self.add("round map", Owed::Replacement, place, format!("({inside})")),
        }
    }
}

/// A name with its last letter twice.
fn misspelt(name: &str) -> String {
    format!("{name}{}", &name[name.len() - 1..])
}

/// Applies replacements until a file is valid, and compares its meaning with that of the original. Returns
/// whether it was compared.
fn mend(
    mut text: String,
    original: &str,
    meant: &Meaning,
    language: Language,
    owed: Owed,
) -> Result<bool, String> {
    let mut outcome = meaning(&text, language);
    let mut most = usize::MAX;
    while let Err(errors) = &outcome {
        let error = &errors[0];
        let is_open = ["example", "` or `", "belongs"].iter().any(|words| error.help().contains(words));
        if owed == Owed::Places
            || owed == Owed::ReplacementOrExample && error.replacement().is_none() && is_open
        {
            return Ok(false);
        }
        let replacement = errors.iter().find_map(|error| error.replacement()).filter(|_| errors.len() < most);
        let replacement = replacement.ok_or_else(|| format!("{error}: {}", error.help()))?;
        (text, most) = (replacement.apply(&text).expect("a place of the file"), errors.len());
        outcome = meaning(&text, language);
    }
    if owed != Owed::Places && outcome.as_ref() != Ok(meant) {
        let same = text.bytes().zip(original.bytes()).take_while(|(one, other)| one == other).count();
        return Err(format!("another meaning: {}", text[same..].lines().next().unwrap_or_default()));
    }
    Ok(owed != Owed::Places)
}

/// Tries this many mutations of each kind. Returns how many were mended.
fn mend_mutations(language: Language, tried: usize) -> usize {
    let mut all: BTreeMap<Kind, Vec<_>> = BTreeMap::new();
    for file in shipped::all().into_iter().filter(|file| file.language == language) {
        let mut mutations = Mutations { file: file.text, found: Vec::new() };
        mutations.visit(&Document::new(file.text).root, "");
        for (kind, place, text) in mutations.found {
            all.entry(kind).or_default().push((file, place, text));
        }
    }
    let (mut mended, mut failures, mut meanings) = (0, Vec::new(), BTreeMap::new());
    for ((kind, owed), mut mutations) in all {
        let mut stream = Stream::new(1, kind, 0, 0);
        for _ in 0..tried.min(mutations.len()) {
            let (file, place, new) =
                mutations.swap_remove(below(stream.word(), mutations.len() as u64) as usize);
            let text = [&file.text[..place.start], &new, &file.text[place.end..]].concat();
            let meant =
                meanings.entry(file.path).or_insert_with(|| meaning(file.text, language).expect(file.path));
            match mend(text, file.text, meant, language, owed) {
                Ok(is_mended) => mended += usize::from(is_mended),
                Err(why) => failures.push(format!("{kind} in {}: {new:.80}: {why}", file.path)),
            }
        }
    }
    assert!(failures.is_empty(), "{}", failures.join("\n"));
    mended
}

#[test]
fn mutated_scenarios_are_restored() {
    assert!(mend_mutations(Language::Scenario, 10) > 200);
}

/// A profile is read with all those of its mixture, so fewer are tried.
#[test]
fn mutated_profiles_are_restored() {
    assert!(mend_mutations(Language::Profile, 2) > 30);
}

/// A study is read with all its cells, so fewer are tried.
#[test]
fn mutated_studies_are_restored() {
    assert!(mend_mutations(Language::Study, 1) > 14);
}

#[test]
#[ignore = "volume"]
fn many_mutated_files_are_restored() {
    assert!(mend_mutations(Language::Scenario, 300) > 6_000);
    assert!(mend_mutations(Language::Profile, 30) > 450);
    assert!(mend_mutations(Language::Study, 20) > 300);
}
