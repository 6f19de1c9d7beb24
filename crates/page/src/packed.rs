//! Numbers packed into few bytes: a stream for each thing that is counted, all of them deflated together.

use base64::prelude::{BASE64_STANDARD, Engine};
use miniz_oxide::deflate::compress_to_vec_zlib;

/// How hard to pack, as a level of deflate.
#[derive(Clone, Copy, Debug)]
pub(super) enum Effort {
    /// For a page that waits for it. With less, the way to the browser takes what is saved here.
    Quick = 1,
    /// For a file. Beyond this, time grows and size hardly shrinks.
    Thorough = 4,
}

/// Streams of bytes.
#[derive(Clone, Debug)]
pub(super) struct Streams(Vec<Vec<u8>>);

impl Streams {
    pub(super) fn new(count: usize) -> Self {
        Self(vec![Vec::new(); count])
    }

    /// Appends a number to a stream.
    #[inline]
    pub(super) fn push(&mut self, stream: usize, number: u64) {
        push_number(&mut self.0[stream], number);
    }

    /// Appends by how much a number differs from another one: small differences take few bits, whatever their
    /// sign.
    #[inline]
    pub(super) fn push_difference(&mut self, stream: usize, number: u64, other: u64) {
        let difference = number.wrapping_sub(other).cast_signed();
        self.push(stream, (difference << 1 ^ difference >> 63).cast_unsigned());
    }

    /// All streams behind this text, each with its length before it, deflated, in letters that HTML takes as
    /// they are.
    pub(super) fn pack(&self, head: &str, effort: Effort) -> String {
        let mut whole = Vec::new();
        for bytes in std::iter::once(head.as_bytes()).chain(self.0.iter().map(Vec::as_slice)) {
            push_number(&mut whole, bytes.len() as u64);
            whole.extend_from_slice(bytes);
        }
        BASE64_STANDARD.encode(compress_to_vec_zlib(&whole, effort as u8))
    }
}

/// Appends a number: seven bits a byte, the lowest first.
#[inline]
fn push_number(bytes: &mut Vec<u8>, mut number: u64) {
    while number >= 0x80 {
        bytes.push(number as u8 | 0x80);
        number >>= 7;
    }
    bytes.push(number as u8);
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn small_differences_take_a_byte() {
        let mut streams = Streams::new(1);
        streams.push_difference(0, 7, 8);
        streams.push_difference(0, u64::MAX, 62);
        streams.push(0, 300);
        assert_eq!(streams.0, [vec![1, 125, 0xac, 2]]);
    }
}
