//! The layout of the values in a history: with a key, with a version, with both or plain.
//!
//! Jepsen writes `[key value]` for independent keys. Its test of etcd writes `[version value]`, or
//! `[key [version value]]`. A plain value may itself be a vector, so only an operation that has no other
//! reading decides.

use super::event::{Fields, Kind};
use super::mistake::{Mistake, Place};
use super::value::Value;

/// The layout of the values of a history.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Layout {
    has_keys: bool,
    pub(super) has_versions: bool,
    /// The operation that decided it.
    shown_by: Option<Place>,
}

/// The parts of a value.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Parts<'a> {
    pub(super) key: Option<&'a Value<'a>>,
    pub(super) version: Option<u64>,
    /// `None` if it is missing.
    pub(super) value: Option<&'a Value<'a>>,
}

/// Whether an invocation has no other reading.
type IsSure = bool;

impl Layout {
    /// Finds the layout from the invocations of a text. It reads only as far as needed.
    pub(super) fn detect<'a>(events: impl Iterator<Item = (Place, Value<'a>)>) -> Self {
        let mut first = None;
        for (place, value) in events {
            let Value::Map(map) = &value else { continue };
            let fields = Fields { place, map };
            let begins = fields.get("type").ok().flatten().and_then(Value::word) == Some("invoke");
            let (Ok(Some(_)), Ok(kind), true) = (fields.process(), fields.kind(), begins) else { continue };
            match Self::suggested_by(&fields, kind) {
                (layout, true) => return layout,
                (layout, false) => _ = first.get_or_insert(layout),
            }
        }
        first.unwrap_or_default()
    }

    /// The layout that an invocation suggests.
    fn suggested_by(fields: &Fields<'_>, kind: Kind) -> (Self, IsSure) {
        let value = fields.get("value").ok().flatten();
        let layout = |has_keys, has_versions| Self { has_keys, has_versions, shown_by: Some(fields.place) };
        // An invocation does not know the version yet.
        let is_versioned = |value: &Value<'_>| match (kind, value.pair()) {
            (Kind::Cas, Some((version, value))) => *version == Value::Nil && value.pair().is_some(),
            (_, Some((version, _))) => *version == Value::Nil,
            (_, None) => false,
        };
        let Some((first, second)) = value.and_then(Value::pair) else { return (layout(false, false), true) };
        if value.is_some_and(is_versioned) {
            return (layout(false, true), true);
        }
        if fields.get("key").is_ok_and(|key| key.is_some())
            || fields.get("expected").is_ok_and(|it| it.is_some())
        {
            return (layout(false, false), true);
        }
        if is_versioned(second) {
            return (layout(true, true), true);
        }
        match kind {
            Kind::Read => (layout(true, false), *second == Value::Nil),
            Kind::Write => (layout(true, false), false),
            Kind::Cas if second.pair().is_none() => (layout(false, false), true),
            Kind::Cas => (layout(true, false), first.pair().is_none()),
        }
    }

    /// Checks that an invocation has the same layout as the others.
    pub(super) fn check(&self, fields: &Fields<'_>, kind: Kind) -> Result<(), Mistake> {
        let (suggested_by, is_sure) = Self::suggested_by(fields, kind);
        let Some(place) = self.shown_by.filter(|_| is_sure && suggested_by.has_keys != self.has_keys) else {
            return Ok(());
        };
        let (expected, found) = if self.has_keys {
            ("a value with its key, [key value]", "one without a key")
        } else {
            ("a value without a key", "one with a key")
        };
        let expected = format!("{expected}, as on line {}", place.line);
        let help = "with independent keys every value is [key value], or [key nil] for a read; with a single key none is";
        Err(Mistake::new(fields.place, expected, found).help(help).beside(place, "as here"))
    }

    /// Splits a value of this layout into its parts.
    pub(super) fn split<'a>(&self, place: Place, value: Option<&'a Value<'a>>) -> Result<Parts<'a>, Mistake> {
        let mut parts = Parts { value, ..Parts::default() };
        let Some(value_with_key) = value.filter(|value| **value != Value::Nil) else { return Ok(parts) };
        if self.has_keys {
            let (key, value) = value_with_key
                .pair()
                .ok_or_else(|| Mistake::new(place, "[key value] as the value", value_with_key.text()))?;
            (parts.key, parts.value) = (Some(key), Some(value));
        }
        if self.has_versions
            && let Some(value) = parts.value.filter(|value| **value != Value::Nil)
        {
            let wrong = || Mistake::new(place, "[version value]", value.text());
            let (version, value) = value.pair().ok_or_else(wrong)?;
            parts.version = match version {
                Value::Nil => None,
                Value::Integer(version) if *version >= 0 => Some(*version as u64),
                _ => return Err(wrong()),
            };
            parts.value = Some(value);
        }
        Ok(parts)
    }
}
