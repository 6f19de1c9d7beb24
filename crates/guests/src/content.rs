//! What a message says, if its module `states contents`.
//!
//! The content follows the sender's term and the flag for a vote. It is a byte for its kind, and four numbers
//! of eight bytes, the lowest first. `go/content.go` writes it.

use squall_core::ids::{Index, Term};
use squall_core::replica::Content;

/// The length of a content, in bytes.
pub(super) const LENGTH: usize = 1 + 4 * 8;

/// The content that these bytes begin with; `None` if they state none.
pub(super) fn read(bytes: &[u8]) -> Option<Content> {
    let (kind, numbers) = bytes.split_first()?;
    let [first, term, count, commit] = numbers.as_chunks::<8>().0.first_chunk::<4>()?.map(u64::from_le_bytes);
    let (index, term) = (Index(first), Term(term));
    Some(match kind {
        1 => Content::Candidacy(index, term),
        2 => Content::Vote(first != 0),
        3 => Content::Entries { after: (index, term), count, commit: Index(commit) },
        4 => Content::Acknowledgement(index),
        5 => Content::Refusal(index),
        6 => Content::Snapshot(index),
        7 => Content::ReadIndex(index),
        _ => return None,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_whole_content_is_read() {
        let bytes = [&[3], [7, 2, 1, 5].map(u64::to_le_bytes).as_flattened()].concat();
        assert_eq!(
            read(&bytes),
            Some(Content::Entries { after: (Index(7), Term(2)), count: 1, commit: Index(5) })
        );
        assert!((0..LENGTH).all(|length| read(&bytes[..length]).is_none()));
        assert_eq!(read(&[0; LENGTH]), None);
    }
}
