//! The simplest encoding of a message: some numbers, followed by bytes.

use super::{Bytes, Effects};

/// The numbers at the beginning of a message, 8 bytes each and little-endian, and the rest. `None` if it is
/// too short.
pub fn numbers<const N: usize>(payload: &[u8]) -> Option<([u64; N], &[u8])> {
    let (mut numbers, mut rest) = ([0; N], payload);
    for number in &mut numbers {
        let (bytes, after) = rest.split_first_chunk()?;
        (*number, rest) = (u64::from_le_bytes(*bytes), after);
    }
    Some((numbers, rest))
}

impl Effects {
    /// Encodes a message that begins with these numbers, for use in an effect. [`numbers`] decodes it.
    pub fn numbers<const N: usize>(&mut self, numbers: [u64; N], rest: &[u8]) -> Bytes {
        self.write(|buffer| {
            numbers.iter().for_each(|number| buffer.extend_from_slice(&number.to_le_bytes()));
            buffer.extend_from_slice(rest);
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_are_decoded_as_encoded() {
        let mut out = Effects::default();
        let message = out.numbers([1, u64::MAX], b"rest");
        let bytes = out.get(message);
        assert_eq!(numbers(bytes), Some(([1, u64::MAX], &b"rest"[..])));
        assert_eq!(numbers(&bytes[..16]), Some(([1, u64::MAX], &b""[..])));
        assert_eq!(numbers::<2>(&bytes[..15]), None);
        assert_eq!(numbers::<0>(b""), Some(([], &b""[..])));
    }
}
