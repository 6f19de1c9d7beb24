//! The encoding of messages.
//!
//! ```text
//! magic u16 | version u8 | kind u8 | length u32 | cluster u64 | from u32 | to u32 | call u64 | payload | tag
//! ```
//!
//! Little-endian. The tag covers everything before it. Its length depends on the cluster's [`Integrity`], on
//! which all nodes agree; the frame itself does not say, because it could lie.
//!
//! A receiver checks a message's integrity first, and then its format. Next it checks the cluster id, the
//! sender and the receiver, which reveals a misdirected message. Last it checks that the content makes sense:
//! indexes and terms don't contradict each other, entries are in order, and the term is possible.

use super::integrity::Integrity;
use crate::ids::{Address, CallId};
use crate::trace::Rejection;

/// The first bytes of every frame.
const MAGIC: u16 = 0x5351;
const VERSION: u8 = 1;
/// Length of the header.
pub(crate) const HEADER: usize = 32;
/// Maximum length of a frame that a node or client sends.
const LONGEST: usize = i32::MAX as usize;
/// A changed or forged frame beyond this length is rejected unread.
pub const LIMIT: usize = 1 << 20;

pub use crate::trace::{CLIENT_REQUEST, FIRST_CLIENT_KIND};
/// The kind of a reply to a client.
pub const CLIENT_REPLY: u8 = 129;

/// The header of a frame.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Header {
    /// The kind of message.
    pub kind: u8,
    /// The cluster id.
    pub cluster: u64,
    /// The sender.
    pub from: Address,
    /// The receiver.
    pub to: Address,
    /// The call it belongs to.
    pub call: CallId,
}

/// Replaces the content of `buffer` by a frame.
///
/// # Panics
/// If the frame would have 2 GiB or more.
pub fn encode(header: &Header, payload: &[u8], integrity: &Integrity, buffer: &mut Vec<u8>) {
    lay_out(header, payload, integrity, buffer);
    seal(integrity, buffer);
}

/// Like [`encode`], but leaves the tag to [`seal`].
///
/// # Panics
/// If the frame would have 2 GiB or more.
#[inline(always)]
pub fn lay_out(header: &Header, payload: &[u8], integrity: &Integrity, buffer: &mut Vec<u8>) {
    assert!(HEADER + payload.len() + integrity.tag_len() <= LONGEST, "the frame is too long");
    let first = u64::from(MAGIC)
        | u64::from(VERSION) << 16
        | u64::from(header.kind) << 24
        | (payload.len() as u64) << 32;
    let addresses = u64::from(header.from.to_wire()) | u64::from(header.to.to_wire()) << 32;
    let words = [first, header.cluster, addresses, header.call.0];
    let mut head = [0; HEADER];
    for (bytes, word) in head.as_chunks_mut::<8>().0.iter_mut().zip(words) {
        *bytes = word.to_le_bytes();
    }
    buffer.clear();
    buffer.reserve(HEADER + payload.len() + integrity.tag_len());
    buffer.extend_from_slice(&head);
    buffer.extend_from_slice(payload);
    integrity.leave_room(buffer);
}

/// Writes the tag of a frame.
pub fn seal(integrity: &Integrity, frame: &mut [u8]) {
    let (covered, tag) = frame.split_at_mut(frame.len() - integrity.tag_len());
    integrity.seal(covered, tag);
}

/// Decodes a frame without allocating. Accepts any bytes. The tag of an `intact` frame, which nothing has
/// changed on its way, is checked in debug builds only.
///
/// # Errors
/// The first thing wrong with it: first its integrity, then its format.
#[inline]
pub fn decode<'b>(
    bytes: &'b [u8],
    intact: bool,
    integrity: &Integrity,
) -> Result<(Header, &'b [u8]), Rejection> {
    let (covered, tag) = split(bytes, integrity)?;
    if intact {
        debug_assert!(integrity.is_sound(covered, tag), "an intact frame has a wrong tag");
    } else if bytes.len() > LIMIT {
        return Err(Rejection::TooLong);
    } else if !integrity.is_sound(covered, tag) {
        return Err(Rejection::Checksum);
    }
    read(covered)
}

/// Decodes a frame without checking its tag, as a receiver with a bug does.
///
/// # Errors
/// What is wrong with its format.
#[inline(always)]
pub(crate) fn decode_unverified<'b>(
    bytes: &'b [u8],
    integrity: &Integrity,
) -> Result<(Header, &'b [u8]), Rejection> {
    read(split(bytes, integrity)?.0)
}

/// Splits a frame into the part that the tag covers, and the tag.
#[inline(always)]
fn split<'b>(bytes: &'b [u8], integrity: &Integrity) -> Result<(&'b [u8], &'b [u8]), Rejection> {
    let covered = bytes.len().checked_sub(integrity.tag_len()).ok_or(Rejection::Length)?;
    bytes.split_at_checked(covered).filter(|(covered, _)| covered.len() >= HEADER).ok_or(Rejection::Length)
}

/// Decodes the part that the tag covers.
#[inline(always)]
fn read(covered: &[u8]) -> Result<(Header, &[u8]), Rejection> {
    let (head, payload) = covered.split_first_chunk::<HEADER>().ok_or(Rejection::Length)?;
    let [first, cluster, addresses, call] = words(head);
    if first as u16 != MAGIC || (first >> 16) as u8 != VERSION {
        return Err(Rejection::Magic);
    }
    if (first >> 32) as usize != payload.len() {
        return Err(Rejection::Length);
    }
    let header = Header {
        kind: (first >> 24) as u8,
        cluster,
        from: Address::from_wire(addresses as u32),
        to: Address::from_wire((addresses >> 32) as u32),
        call: CallId(call),
    };
    Ok((header, payload))
}

#[inline]
fn words(head: &[u8; HEADER]) -> [u64; HEADER / 8] {
    let chunks = head.as_chunks().0;
    std::array::from_fn(|at| u64::from_le_bytes(chunks[at]))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::ids::{ClientId, NodeId};
    use proptest::prelude::*;

    const CRC: &Integrity = &Integrity::Crc32c;

    fn levels() -> [Integrity; 3] {
        [Integrity::Unchecked, Integrity::Crc32c, Integrity::keyed("storm")]
    }

    fn example(integrity: &Integrity) -> (Header, Vec<u8>) {
        let header = Header {
            kind: 3,
            cluster: 7,
            from: NodeId(1).into(),
            to: ClientId(2).into(),
            call: CallId(u64::MAX - 1),
        };
        let mut bytes = Vec::new();
        encode(&header, b"payload", integrity, &mut bytes);
        (header, bytes)
    }

    #[test]
    fn frames_read_back_as_written() {
        for integrity in levels() {
            let (header, bytes) = example(&integrity);
            assert_eq!(decode(&bytes, false, &integrity), Ok((header, &b"payload"[..])));
            assert_eq!(decode(&bytes, true, &integrity), Ok((header, &b"payload"[..])));
            assert_eq!(bytes.len(), HEADER + 7 + integrity.tag_len());
        }
    }

    #[test]
    fn every_flipped_bit_and_every_missing_end_is_found() {
        for integrity in &levels()[1..] {
            let (_, bytes) = example(integrity);
            for bit in 0..bytes.len() * 8 {
                let mut broken = bytes.clone();
                broken[bit / 8] ^= 1 << (bit % 8);
                assert_eq!(decode(&broken, false, integrity), Err(Rejection::Checksum), "bit {bit}");
            }
            for length in 0..bytes.len() {
                assert!(decode(&bytes[..length], false, integrity).is_err(), "cut to {length}");
            }
        }
    }

    #[test]
    fn a_valid_frame_needs_the_secret() {
        let (right, wrong) = (Integrity::keyed("storm"), Integrity::keyed("calm"));
        for other in [wrong, Integrity::Crc32c, Integrity::Unchecked] {
            let (_, bytes) = example(&other);
            assert!(decode(&bytes, false, &right).is_err(), "{other:?}");
        }
        let (_, by_stranger) = example(CRC);
        assert!(decode(&by_stranger, false, CRC).is_ok(), "a checksum needs no secret");
    }

    #[test]
    fn an_invalid_frame_with_a_valid_tag_is_refused() {
        for integrity in levels() {
            let (_, bytes) = example(&integrity);
            for (at, wrong) in [(0, Rejection::Magic), (2, Rejection::Magic), (4, Rejection::Length)] {
                let mut other = bytes.clone();
                other[at] ^= 1;
                seal(&integrity, &mut other);
                assert_eq!(decode(&other, false, &integrity), Err(wrong), "byte {at}");
            }
            let mut long = bytes.clone();
            long.resize(LIMIT + integrity.tag_len(), 0);
            long[4..8].copy_from_slice(&((LIMIT - HEADER) as u32).to_le_bytes());
            seal(&integrity, &mut long);
            let expected = if long.len() > LIMIT { Err(Rejection::TooLong) } else { Ok(LIMIT - HEADER) };
            let read = decode(&long, false, &integrity).map(|(_, payload)| payload.len());
            assert_eq!(read, expected, "{integrity:?}");
        }
    }

    #[test]
    fn decoding_without_verification_accepts_a_changed_payload() {
        let (header, mut bytes) = example(CRC);
        bytes[HEADER] ^= 1;
        assert_eq!(decode(&bytes, false, CRC), Err(Rejection::Checksum));
        assert_eq!(decode_unverified(&bytes, CRC), Ok((header, &b"qayload"[..])));
        assert_eq!(decode_unverified(&bytes[..HEADER], CRC), Err(Rejection::Length));
    }

    proptest! {
        #[test]
        fn decoding_garbage_does_not_panic(bytes in proptest::collection::vec(any::<u8>(), 0..300)) {
            for integrity in levels() {
                prop_assert!(decode(&bytes, false, &integrity).is_err());
            }
            let _ = decode_unverified(&bytes, CRC);
        }
    }
}
