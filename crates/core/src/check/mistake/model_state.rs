//! The evidence of a check: the state of its model, and the events that have led to it.
//!
//! Rules of Raft and contracts of defences all hand over this one type. They do so only in a run that is
//! repeated for an explanation.

use crate::ids::{Index, RecordId};
use crate::time::{Duration, Time};
use serde::{Serialize, Serializer};

/// What a check knows about one subject, such as a circuit breaker or a lease.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct ModelState {
    /// The subject, such as "breaker of n1 for n3".
    pub subject: String,
    /// The time at which the state was taken.
    #[serde(rename = "at_ns")]
    pub time: Time,
    /// The settings that apply, by their names in scenarios.
    pub settings: Vec<Field>,
    /// The variables of the model.
    pub state: Vec<Field>,
    /// The last events that concern the subject, in order.
    pub history: Vec<Event>,
}

/// A setting or a variable.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct Field {
    pub name: String,
    #[serde(flatten)]
    pub value: Value,
}

/// The value of a field.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub enum Value {
    #[serde(rename = "number")]
    Number(u64),
    #[serde(rename = "length_ns", serialize_with = "in_nanos")]
    Length(Duration),
    #[serde(rename = "at_ns")]
    Moment(Time),
    #[serde(rename = "text")]
    Text(String),
}

/// Something that has happened to a subject.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Event {
    /// `None` for an input of a defence that leaves no record.
    pub record: Option<RecordId>,
    #[serde(rename = "at_ns")]
    pub time: Time,
    pub what: String,
}

impl ModelState {
    /// A state without fields or history.
    pub const fn new(subject: String, time: Time) -> Self {
        Self { subject, time, settings: Vec::new(), state: Vec::new(), history: Vec::new() }
    }

    /// Adds a setting.
    pub fn setting(&mut self, name: &str, value: impl Into<Value>) {
        self.settings.push(Field { name: name.into(), value: value.into() });
    }

    /// Adds a variable.
    pub fn add(&mut self, name: &str, value: impl Into<Value>) {
        self.state.push(Field { name: name.into(), value: value.into() });
    }
}

fn in_nanos<S: Serializer>(length: &Duration, serializer: S) -> Result<S::Ok, S::Error> {
    serializer.serialize_u64(length.nanos())
}

macro_rules! values {
    ($($name:ident: $type:ty => $value:expr,)*) => {$(
        impl From<$type> for Value {
            fn from($name: $type) -> Self {
                $value
            }
        }
    )*};
}

values! {
    number: u32 => Self::Number(number.into()),
    number: u64 => Self::Number(number),
    number: usize => Self::Number(number as u64),
    index: Index => Self::Number(index.0),
    length: Duration => Self::Length(length),
    time: Time => Self::Moment(time),
    text: String => Self::Text(text),
    text: &str => Self::Text(text.into()),
    holds: bool => Self::Text(holds.to_string()),
}
