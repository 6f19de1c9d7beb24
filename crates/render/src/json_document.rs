//! A JSON document whose last keys are not known yet.
//!
//! A command knows its results long before its verdict, which also says whether all files were written. So
//! a document keeps its keys apart and in order, and becomes a text only when it is printed or saved.

use serde::ser::{self, Impossible, SerializeMap};
use serde::{Serialize, Serializer};
use serde_json::{Error, Value};
use std::fmt;

/// The format of all documents, and the version of Squall that writes them.
const FORMAT: u32 = 1;
const VERSION: &str = env!("CARGO_PKG_VERSION");

/// Marks a document as Squall's, so that a later output may replace it.
const GENERATOR: &str = "Squall";

/// The key of a list of runs. All of them may not fit into memory, so a command can print each as it comes:
/// first [`JsonDocument::text_before_runs`], then the runs, then [`JsonDocument::text_after_runs`].
const RUNS: &str = "runs";

/// A JSON object with the number of its format and the version of Squall. Its text ends with a line break.
#[derive(Clone, Debug, Default)]
pub struct JsonDocument {
    /// Each key, and its value as JSON.
    entries: Vec<(String, String)>,
}

impl JsonDocument {
    /// The format and the version, and then the fields of a struct or a map.
    pub fn new(content: &impl Serialize) -> Self {
        #[derive(Serialize)]
        struct Versioned<'a, T> {
            format: u32,
            version: &'static str,
            generator: &'static str,
            #[serde(flatten)]
            content: &'a T,
        }
        Self::of_map(&Versioned { format: FORMAT, version: VERSION, generator: GENERATOR, content })
    }

    /// The same for an object of `json!`. All its keys are sorted, also the format and the version.
    pub fn sorted(mut object: Value) -> Self {
        object["format"] = FORMAT.into();
        object["version"] = VERSION.into();
        object["generator"] = GENERATOR.into();
        Self::of_map(&object)
    }

    /// Only the format and the version.
    pub fn empty() -> Self {
        Self::new(&serde_json::Map::new())
    }

    /// A document with these runs, each of which is an [`element`](super::json::element).
    pub fn of_runs(elements: &[String]) -> Self {
        Self::empty().with_json(RUNS, format!("[{}\n  ]", elements.join(",")))
    }

    fn of_map(map: &impl Serialize) -> Self {
        map.serialize(Self::default()).expect("a document is a map whose keys are strings")
    }

    /// Sets a key. A new one comes last.
    #[must_use]
    pub fn with(self, key: &str, value: &impl Serialize) -> Self {
        self.with_json(key, nested(value))
    }

    /// Sets a key if there is a value for it.
    #[must_use]
    pub fn with_some(self, key: &str, value: Option<impl Serialize>) -> Self {
        value.into_iter().fold(self, |document, value| document.with(key, &value))
    }

    /// Sets a key to a value that is JSON already, and has its own layout.
    #[must_use]
    pub fn with_json(mut self, key: &str, json: String) -> Self {
        match self.entries.iter_mut().find(|(own, _)| own == key) {
            Some((_, old)) => *old = json,
            None => self.entries.push((key.to_owned(), json)),
        }
        self
    }

    /// Whether it has this key.
    pub fn has(&self, key: &str) -> bool {
        self.entries.iter().any(|(own, _)| own == key)
    }

    /// Whether this key has this text as its value.
    pub fn says(&self, key: &str, text: &str) -> bool {
        self.entries.iter().any(|(own, json)| own == key && *json == nested(text))
    }

    /// The text of any document of runs, up to its first run.
    pub fn text_before_runs() -> String {
        format!("{{{}", lines(&Self::empty().with_json(RUNS, "[".into()).entries))
    }

    /// The text of this document of runs, after its last run.
    pub fn text_after_runs(&self) -> String {
        let rest = self.entries.rsplit(|(key, _)| key == RUNS).next().unwrap_or_default();
        format!("\n  ]{}{}\n}}\n", if rest.is_empty() { "" } else { "," }, lines(rest))
    }
}

impl fmt::Display for JsonDocument {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "{{{}\n}}", lines(&self.entries))
    }
}

/// Each entry on a new line, with commas between them.
fn lines(entries: &[(String, String)]) -> String {
    let lines = entries.iter().map(|(key, json)| format!("\n  {}: {json}", nested(key)));
    lines.collect::<Vec<_>>().join(",")
}

/// The value of a key at the top of a document.
fn nested(value: &(impl Serialize + ?Sized)) -> String {
    indented(value, "  ")
}

/// Data as JSON, with each line but the first indented by `by`.
pub fn indented(data: &(impl Serialize + ?Sized), by: &str) -> String {
    // No value spans lines: line breaks in texts are escaped.
    let text = serde_json::to_string_pretty(data).expect("keys are strings, and nothing else can fail");
    text.replace('\n', &format!("\n{by}"))
}

/// Takes the entries of a map in their order. `serde_json::Value` would sort them.
impl SerializeMap for JsonDocument {
    type Ok = Self;
    type Error = Error;

    fn serialize_key<T: Serialize + ?Sized>(&mut self, key: &T) -> Result<(), Error> {
        self.entries.push((serde_json::from_value(serde_json::to_value(key)?)?, String::new()));
        Ok(())
    }

    fn serialize_value<T: Serialize + ?Sized>(&mut self, value: &T) -> Result<(), Error> {
        let (_, json) = self.entries.last_mut().expect("a key comes before its value");
        *json = nested(value);
        Ok(())
    }

    fn end(self) -> Result<Self, Error> {
        Ok(self)
    }
}

/// Writes the methods of `Serializer` for all that is no map.
macro_rules! refuse {
    ($($method:ident $(<$generic:ident>)? ($($argument:ty),*) -> $output:ty;)*) => {$(
        fn $method $(<$generic: Serialize + ?Sized>)? (self, $(_: $argument),*) -> Result<$output, Error> {
            Err(ser::Error::custom("no map"))
        }
    )*};
}

type Refused = Impossible<JsonDocument, Error>;

impl Serializer for JsonDocument {
    type Ok = Self;
    type Error = Error;
    type SerializeMap = Self;
    type SerializeSeq = Refused;
    type SerializeTuple = Refused;
    type SerializeTupleStruct = Refused;
    type SerializeTupleVariant = Refused;
    type SerializeStruct = Refused;
    type SerializeStructVariant = Refused;

    fn serialize_map(self, _: Option<usize>) -> Result<Self, Error> {
        Ok(self)
    }

    refuse! {
        serialize_bool(bool) -> Self; serialize_char(char) -> Self; serialize_str(&str) -> Self;
        serialize_i8(i8) -> Self; serialize_i16(i16) -> Self; serialize_i32(i32) -> Self;
        serialize_u8(u8) -> Self; serialize_u16(u16) -> Self; serialize_u32(u32) -> Self;
        serialize_i64(i64) -> Self; serialize_u64(u64) -> Self; serialize_bytes(&[u8]) -> Self;
        serialize_f32(f32) -> Self; serialize_f64(f64) -> Self;
        serialize_none() -> Self; serialize_some<T>(&T) -> Self;
        serialize_unit() -> Self; serialize_unit_struct(&'static str) -> Self;
        serialize_unit_variant(&'static str, u32, &'static str) -> Self;
        serialize_newtype_struct<T>(&'static str, &T) -> Self;
        serialize_newtype_variant<T>(&'static str, u32, &'static str, &T) -> Self;
        serialize_seq(Option<usize>) -> Refused; serialize_tuple(usize) -> Refused;
        serialize_tuple_struct(&'static str, usize) -> Refused;
        serialize_tuple_variant(&'static str, u32, &'static str, usize) -> Refused;
        serialize_struct(&'static str, usize) -> Refused;
        serialize_struct_variant(&'static str, u32, &'static str, usize) -> Refused;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[derive(Serialize)]
    struct Content {
        verdict: &'static str,
        lists: [[u8; 1]; 1],
    }

    #[test]
    fn a_key_keeps_its_place_and_a_new_one_comes_last() {
        let document = JsonDocument::new(&Content { verdict: "pass", lists: [[1]] });
        assert!(document.says("verdict", "pass") && !document.has("error"));

        let text = document.with("error", &"a\nb").with("verdict", &"incomplete").to_string();
        let end = "\"verdict\": \"incomplete\",\n  \"lists\": [\n    [\n      1\n    ]\n  ],\n  \"error\": \"a\\nb\"\n}\n";
        assert!(text.starts_with("{\n  \"format\": 1,\n") && text.ends_with(end), "{text}");
    }

    #[test]
    fn runs_that_are_printed_one_by_one_give_the_same_text() {
        let elements = ["\n    1".to_owned(), "\n    2".to_owned()];
        for complete in [|document| document, |document: JsonDocument| document.with("verdict", &"pass")] {
            let end = complete(JsonDocument::of_runs(&[])).text_after_runs();
            let streamed = JsonDocument::text_before_runs() + &elements.join(",") + &end;
            assert_eq!(streamed, complete(JsonDocument::of_runs(&elements)).to_string());
        }
    }
}
