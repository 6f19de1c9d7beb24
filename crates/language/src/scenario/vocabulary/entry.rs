//! What the tables of the vocabulary are made of.

/// A struct or an enum of the language.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Section {
    /// Its name. That of a struct is the field that holds it, or the variant whose fields these are.
    pub name: &'static str,
    /// Whether it has fields or variants.
    pub kind: Kind,
    /// Where it stands: field paths such as `cluster.raft`; empty for what stands in many places.
    pub places: &'static [&'static str],
    /// What it is, in one line.
    pub about: &'static str,
    /// Its fields or variants, in the order in which they are usually written.
    pub entries: &'static [Entry],
}

/// Whether a section has fields or variants.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    /// Fields, in any order: `(voters: 5, first_leader: 2)`.
    Struct,
    /// One of several variants: `Leader`, `Node(1)`.
    Enum,
}

/// A field or a variant.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Entry {
    /// Its name.
    pub name: &'static str,
    /// The kind of a field's value, or the form of a variant.
    pub form: &'static str,
    /// Its default.
    pub default: Default,
    /// What it means, in one line.
    pub about: &'static str,
    /// Which values it may have.
    pub range: Range,
    /// A value, as it may stand in a scenario; of a variant the variant itself.
    pub example: &'static str,
    pub(in crate::scenario) rules: Rules,
}

/// The default of a field.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Default {
    /// It can't be left out.
    Required,
    /// This value.
    Value(&'static str),
    /// A default described in words.
    Words(&'static str),
    /// Nothing at all.
    Absent,
}

/// Which values a field or a variant may have.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Range {
    /// All of its form.
    Any,
    /// Whole numbers from the first to the second.
    Whole(u64, u64),
    /// As these words say.
    Words(&'static str),
}

/// What reading and writing need to know of a field or a variant.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::scenario) struct Rules {
    /// The least value, as it is written; with a `>` before it if it is just not allowed. Empty for any.
    pub(in crate::scenario) least: &'static str,
    /// The greatest value; empty for any.
    pub(in crate::scenario) most: &'static str,
    /// What a field means if it is left out; empty if that is nothing.
    pub(in crate::scenario) left_out: &'static str,
    /// The value for which nothing is written.
    pub(in crate::scenario) off: &'static str,
    /// The struct or enum that it holds.
    pub(in crate::scenario) inner: Option<&'static Section>,
    /// Whether it is a variant.
    pub(in crate::scenario) is_variant: bool,
    /// Whether the system that a cluster is like may bring another default.
    pub(in crate::scenario) is_inherited: bool,
}

impl Section {
    pub(in crate::scenario) const fn new(
        name: &'static str,
        kind: Kind,
        about: &'static str,
        entries: &'static [Entry],
    ) -> Self {
        Self { name, kind, places: &[], about, entries }
    }
}

impl Entry {
    /// No field at all.
    pub(in crate::scenario) const NONE: Self = Self {
        name: "",
        form: "",
        default: Default::Absent,
        about: "",
        range: Range::Any,
        example: "",
        rules: Rules {
            least: "",
            most: "",
            left_out: "",
            off: "",
            inner: None,
            is_variant: false,
            is_inherited: false,
        },
    };

    /// The struct or enum that it holds, if any.
    pub const fn inner(&self) -> Option<&'static Section> {
        self.rules.inner
    }

    /// The fields of several lists, in one.
    pub(in crate::scenario) const fn joined<const N: usize>(parts: &[&[Self]]) -> [Self; N] {
        let (mut all, mut count, mut part) = ([Self::NONE; N], 0, 0);
        while part < parts.len() {
            let mut place = 0;
            while place < parts[part].len() {
                all[count] = parts[part][place];
                count += 1;
                place += 1;
            }
            part += 1;
        }
        all
    }

    /// The help that shows how to write it, where the user's own value can't be used.
    pub(in crate::scenario) fn help(&self) -> String {
        format!("write it as in this example: `{}`", self.written())
    }

    /// Its example as it stands in a scenario: a field with its name.
    pub(in crate::scenario) fn written(&self) -> String {
        if self.rules.is_variant {
            self.example.to_string()
        } else {
            format!("{}: {}", self.name, self.example)
        }
    }
}
