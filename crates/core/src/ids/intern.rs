//! Texts in records and expectations. These are copied, so their texts have to live as long as the process.

use crate::collections::SortedSet;
use std::sync::Mutex;

/// Maximum number of characters of a text.
const LONGEST: usize = 300;

static KEPT: Mutex<SortedSet<&'static str>> = Mutex::new(SortedSet::new());

/// Returns the beginning of a text with a static lifetime. Each text is stored once, and there are few
/// different ones.
#[cold]
pub fn kept(text: &[u8]) -> &'static str {
    let text: String = String::from_utf8_lossy(text).chars().take(LONGEST).collect();
    let mut all = KEPT.lock().unwrap_or_else(std::sync::PoisonError::into_inner);
    if let Ok(place) = all.binary_search_by(|known| (*known).cmp(&text)) {
        return all[place];
    }
    let text: &'static str = Box::leak(text.into_boxed_str());
    all.insert(text);
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_text_is_stored_once_and_cut_to_a_maximum() {
        let first = kept(b"some text");
        assert!(std::ptr::eq(first, kept(b"some text")));
        assert_eq!(kept(&[b'a'; 1000]).len(), LONGEST);
        assert_eq!(kept(&[0xff, b'a']), "\u{fffd}a");
    }
}
