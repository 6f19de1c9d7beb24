//! The integrity check of messages: a tag after the payload that covers everything before it.
//!
//! - Unchecked: no tag.
//! - CRC-32C: 4 bytes. It finds random changes, except for one in 2^32. Anybody can compute it.
//! - Keyed: the first 16 bytes of an HMAC-SHA-256 with a key derived from the cluster's secret. Without the
//!   secret a forged message passes with a probability of 2^-128.

use hmac_sha256::HMAC;

/// Maximum length of a tag.
const LONGEST_TAG: usize = 16;

/// The purpose of the derived key, which must not be used for anything else.
const CONTEXT: &str = "squall 2026-11 integrity of frames";

/// How the integrity of messages is checked.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum Integrity {
    /// Not at all.
    Unchecked,
    /// By a checksum.
    #[default]
    Crc32c,
    /// By a message authentication code under this key.
    Keyed(Box<[u8; 32]>),
    /// By the lowest byte of the checksum, for tests with corrupted messages that pass.
    #[cfg(test)]
    Weak,
}

impl Integrity {
    /// A keyed check with this secret.
    pub fn keyed(secret: &str) -> Self {
        Self::Keyed(Box::new(HMAC::mac(CONTEXT, secret)))
    }

    /// Length of the tag.
    #[inline(always)]
    pub(crate) const fn tag_len(&self) -> usize {
        match self {
            Self::Crc32c => 4,
            Self::Unchecked => 0,
            Self::Keyed(_) => LONGEST_TAG,
            #[cfg(test)]
            Self::Weak => 1,
        }
    }

    /// Appends zeroes in place of the tag.
    #[inline(always)]
    pub(super) fn leave_room(&self, buffer: &mut Vec<u8>) {
        match self {
            Self::Crc32c => buffer.extend_from_slice(&[0; 4]),
            _ => buffer.resize(buffer.len() + self.tag_len(), 0),
        }
    }

    /// Writes the tag of these bytes.
    #[cold]
    pub(super) fn seal(&self, covered: &[u8], tag: &mut [u8]) {
        tag.copy_from_slice(&self.tag(covered)[..self.tag_len()]);
    }

    /// Whether this is the tag of these bytes.
    #[cold]
    pub(super) fn is_sound(&self, covered: &[u8], tag: &[u8]) -> bool {
        self.tag(covered)[..self.tag_len()] == *tag
    }

    /// The tag, padded with zeroes.
    fn tag(&self, covered: &[u8]) -> [u8; LONGEST_TAG] {
        let mut tag = [0; LONGEST_TAG];
        match self {
            Self::Unchecked => {}
            Self::Crc32c => tag[..4].copy_from_slice(&crc32c::crc32c(covered).to_le_bytes()),
            Self::Keyed(key) => {
                tag.copy_from_slice(&HMAC::mac(covered, **key)[..LONGEST_TAG]);
            }
            #[cfg(test)]
            Self::Weak => tag[0] = crc32c::crc32c(covered) as u8,
        }
        tag
    }
}
