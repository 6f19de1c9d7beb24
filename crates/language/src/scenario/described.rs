//! What `#[describe]` makes of a struct or an enum: a type of the language, which is read, written and
//! explained in the manual.

pub(super) use super::document::Value;
pub(super) use super::reader::{Fields, Reader};
pub(super) use super::text::{Names, Text};
pub(super) use super::vocabulary::{Default, Entry, Kind, Range, Rules, Section};

/// A type of the language.
pub(super) trait Shape: Sized {
    /// What the manual calls such a value: `time`, `Target`.
    const FORM: &'static str;
    /// What it calls a list of them.
    const LIST: &'static str = "list";
    /// What it calls two of them in brackets.
    const PAIR: &'static str = "";
    /// Its fields or variants; none for plain values.
    const SECTION: Option<&'static Section> = None;
    /// Whether a field of this type may be left out. If so, it means the stand-in.
    const IF_LEFT_OUT: Default = Default::Required;

    /// Reads a value. None if that is impossible; the reason is noted.
    fn read(value: &Value<'_>, reader: &mut Reader<'_>) -> Option<Self>;

    /// A valid value, with which reading goes on where there is none.
    fn stand_in() -> Self;

    /// As scenarios write it.
    fn write(&self, names: &Names<'_>) -> Text;
}

/// Some fields of a struct.
pub(super) trait Group: Sized {
    /// What the manual says of them.
    const ENTRIES: &'static [Entry];

    /// Reads them; of a field that can't be read, a stand-in.
    fn read(fields: &Fields<'_>, reader: &mut Reader<'_>) -> Self;

    /// The fields as scenarios write them, without those that say nothing.
    fn write(&self, names: &Names<'_>) -> Vec<(&'static str, Text)>;
}
