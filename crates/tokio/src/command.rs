//! A client's command as a word of letters, which fits into any Raft's entries.
//!
//! `sqz | term | serial number | the command's bytes`. Each byte takes two of the letters `a` to `p`, and
//! each number has eight bytes. Different clients may send equal commands, so only the serial number tells
//! whom to answer.

use squall_core::ids::Term;
use std::ops::Range;

/// The beginning of every command.
const MARK: &str = "sqz";

/// The places of the two numbers in a command's text.
const TERM: Range<usize> = MARK.len()..MARK.len() + 16;
const SERIAL: Range<usize> = TERM.end..TERM.end + 16;

/// The text of a command on its way through a Raft. It stays a text, since most uses only compare it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Command<'a>(&'a str);

impl<'a> Command<'a> {
    /// The text of the command with this data, which the leader of this term was given.
    pub(crate) fn text(term: Term, serial: u64, data: &[u8]) -> String {
        let mut text = Vec::with_capacity(SERIAL.end + 2 * data.len());
        text.extend_from_slice(MARK.as_bytes());
        for bytes in [&term.0.to_be_bytes(), &serial.to_be_bytes(), data] {
            text.extend(bytes.iter().flat_map(|byte| [b'a' + (byte >> 4), b'a' + (byte & 15)]));
        }
        String::from_utf8(text).expect("only letters")
    }

    /// Reads what a Raft saves or applies. Returns `None` for anything of its own, such as a no-op.
    ///
    /// # Errors
    /// If the text has a command and more, or only a part of one.
    pub(crate) fn read(text: &'a str) -> Result<Option<Self>, String> {
        // A loop that never ends early takes many letters at a time.
        let are_bytes = |letters: &str| {
            let bits = letters.bytes().fold(0, |bits, letter| bits | value_of(letter));
            letters.len().is_multiple_of(2) && bits < 16
        };
        if text.len() >= SERIAL.end && text.strip_prefix(MARK).is_some_and(are_bytes) {
            Ok(Some(Self(text)))
        } else if text.contains(MARK) {
            Err(format!(
                "it saves or applies `{text:.60}`, which is not a command as it was submitted\n\
                 help: take the word that begins with `{MARK}` out of whatever your Raft wraps it in"
            ))
        } else {
            Ok(None)
        }
    }

    /// Like [`read`](Self::read), for a text that has passed it before.
    pub(crate) fn reread(text: &'a str) -> Option<Self> {
        text.starts_with(MARK).then_some(Self(text))
    }

    pub(crate) fn term(self) -> Term {
        Term(self.number(TERM))
    }

    pub(crate) fn serial(self) -> u64 {
        self.number(SERIAL)
    }

    pub(crate) fn data(self) -> impl Iterator<Item = u8> {
        self.bytes(SERIAL.end..self.0.len())
    }

    fn number(self, place: Range<usize>) -> u64 {
        self.bytes(place).fold(0, |number, byte| number << 8 | u64::from(byte))
    }

    fn bytes(self, place: Range<usize>) -> impl Iterator<Item = u8> {
        let (pairs, _) = self.0.as_bytes()[place].as_chunks();
        pairs.iter().map(|&[high, low]| value_of(high) << 4 | value_of(low))
    }
}

/// The half of a byte that a letter stands for; 16 or more if it stands for none.
const fn value_of(letter: u8) -> u8 {
    letter.wrapping_sub(b'a')
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_command_is_read_as_written_and_told_from_other_texts() {
        let text = Command::text(Term(3), u64::MAX - 1, &[0, 0xa5, 0xff]);
        assert!(text.chars().all(|letter| letter.is_ascii_alphabetic()), "{text}");
        let command = Command::read(&text).expect("valid").expect("a command");
        assert_eq!(
            (command.term(), command.serial(), command.data().collect()),
            (Term(3), u64::MAX - 1, vec![0, 0xa5, 0xff])
        );

        assert_eq!(Command::read("no-op"), Ok(None));
        for altered in
            [format!("SET x {text}"), format!("{text}\r\n"), format!("{text}aq"), text[..11].into()]
        {
            assert!(Command::read(&altered).is_err(), "{altered}");
        }
    }
}
