//! A message on the simulated network: a header of the bridge, then the user's message, both in postcard.

use serde::de::value::Error;
use serde::de::{DeserializeOwned, Error as _, Visitor};
use serde::{Deserialize, Deserializer, Serialize};
use squall_core::ids::Term;
use squall_core::replica::{Call, Class};
use squall_core::trace::FIRST_CLIENT_KIND;
use std::any::{Any, type_name};

/// A message between a task and its process. The functions that tasks call don't know the node's type.
pub(crate) struct AnyMessage {
    value: Box<dyn Any + Send>,
    type_name: &'static str,
}

impl AnyMessage {
    pub(crate) fn new<Message: Send + 'static>(message: Message) -> Self {
        Self { value: Box::new(message), type_name: type_name::<Message>() }
    }

    /// The message, or why it is of another type.
    pub(crate) fn downcast<Message: 'static>(self) -> Result<Message, String> {
        self.value.downcast().map(|message| *message).map_err(|_| {
            let (held, wanted) = (self.type_name, type_name::<Message>());
            format!("it mixes `{held}` and `{wanted}`\nhelp: send and receive only its `Node::Message`")
        })
    }
}

/// The part that a message has in a call, with the caller's number for that call.
#[derive(Clone, Copy, Serialize, Deserialize)]
pub(crate) enum Part {
    Notice,
    Request(u64),
    Reply(u64),
}

/// What the bridge adds to a message.
#[derive(Clone, Copy, Serialize, Deserialize)]
pub(crate) struct Header {
    pub(crate) part: Part,
    /// The term of the vote that it grants, or else that of its sender.
    pub(crate) term: u64,
    pub(crate) grants_vote: bool,
    /// Whether its sender leads that term. This tells followers their leader.
    pub(crate) leads: bool,
}

impl Header {
    /// The header at the beginning of a payload, and the user's message after it.
    pub(crate) fn read(payload: &[u8]) -> Option<(Self, &[u8])> {
        postcard::take_from_bytes(payload).ok()
    }

    pub(crate) fn class(self) -> Class {
        let call = match self.part {
            Part::Notice => Call::Notice,
            Part::Request(_) => Call::Request,
            Part::Reply(_) => Call::Response,
        };
        Class { call, term: Term(self.term), grants_vote: self.grants_vote, function: None }
    }
}

/// Appends a message with its header to `buffer`, and returns its kind. `names` are those of [`kind_names`].
pub(crate) fn encode(
    header: Header,
    message: &impl Serialize,
    names: &[&str],
    buffer: &mut Vec<u8>,
) -> Result<u8, String> {
    postcard::to_extend(&header, buffer).map_err(unencodable)?;
    let start = buffer.len();
    postcard::to_extend(message, buffer).map_err(unencodable)?;

    // Postcard begins an enum with the number of its variant.
    let variant = buffer.get(start).copied().filter(|_| names.len() > 1);
    Ok(variant.unwrap_or(0).min(FIRST_CLIENT_KIND - 1))
}

/// The fields of the variant in a payload whose message is an enum.
pub(crate) fn decode_fields<Fields: DeserializeOwned>(payload: &[u8]) -> Result<Fields, String> {
    let decoded = postcard::from_bytes_exact::<(Header, u32, Fields)>(payload);
    decoded.map(|(_, _variant, fields)| fields).map_err(|_| {
        format!(
            "it takes the reply of a `call` as a `{}`, which the reply does not hold\n\
             help: take the reply as your `Node::Message`",
            type_name::<Fields>()
        )
    })
}

/// The header and the message in a payload.
pub(crate) fn decode<Message: DeserializeOwned>(payload: &[u8]) -> Result<(Header, Message), String> {
    postcard::from_bytes_exact(payload).map_err(unencodable)
}

fn unencodable(error: impl std::fmt::Display) -> String {
    format!(
        "it sends a message that the format postcard can't carry ({error})\n\
         help: serde's `tag`, `untagged`, `flatten` and `skip_serializing_if` need a format such as JSON; \
         encode such messages yourself, and send the bytes"
    )
}

/// The names of the variants if the type is an enum, and otherwise a single name.
pub(crate) fn kind_names<Message: DeserializeOwned>() -> &'static [&'static str] {
    let mut names: &[&str] = &["Message"];
    let _ = Message::deserialize(VariantsOf(&mut names));
    names
}

/// A deserializer without data, which notes the variants of the enum that it is asked for.
struct VariantsOf<'a>(&'a mut &'static [&'static str]);

impl<'de> Deserializer<'de> for VariantsOf<'_> {
    type Error = Error;

    fn deserialize_enum<V: Visitor<'de>>(
        self,
        _name: &'static str,
        variants: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, Error> {
        *self.0 = variants;
        self.deserialize_any(visitor)
    }

    fn deserialize_any<V: Visitor<'de>>(self, _: V) -> Result<V::Value, Error> {
        Err(Error::custom("no data"))
    }

    serde::forward_to_deserialize_any! {
        bool i8 i16 i32 i64 u8 u16 u32 u64 f32 f64 char str string bytes byte_buf option unit unit_struct
        newtype_struct seq tuple tuple_struct map struct identifier ignored_any
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const HEADER: Header = Header { part: Part::Request(7), term: 3, grants_vote: false, leads: true };

    fn sent<Message: Serialize + DeserializeOwned>(message: &Message) -> (&'static str, Vec<u8>) {
        let (names, mut payload) = (kind_names::<Message>(), Vec::new());
        let kind = encode(HEADER, message, names, &mut payload).expect("encoded");
        (names[usize::from(kind)], payload)
    }

    #[test]
    fn a_message_is_named_after_its_variant() {
        assert_eq!(sent(&Part::Reply(9)).0, "Reply");
        assert_eq!(sent(&vec![1_u8, 2, 3]).0, "Message");
    }

    #[test]
    fn a_message_that_needs_another_format_names_the_fix() {
        #[derive(Serialize, Deserialize)]
        #[serde(tag = "type")]
        enum Tagged {
            Ping { term: u64 },
        }
        let error = decode::<Tagged>(&sent(&Tagged::Ping { term: 1 }).1).err().expect("an error");
        assert!(error.contains("encode such messages yourself"), "{error}");
    }
}
