//! Matching text from logs, and making it safe to show.

/// The text with control characters and marks of writing direction written as escapes.
pub fn printable(text: &str) -> String {
    let mut safe = String::with_capacity(text.len());
    for letter in text.chars() {
        match letter {
            '\t' => safe.push(' '),
            '\u{200e}' | '\u{200f}' | '\u{2028}'..='\u{202e}' | '\u{2066}'..='\u{2069}' => {
                safe.extend(letter.escape_unicode());
            }
            _ if letter.is_control() => safe.extend(letter.escape_default()),
            _ => safe.push(letter),
        }
    }
    safe
}

/// At most `bytes` from the start of a text.
pub(crate) fn start(text: &str, bytes: usize) -> &str {
    &text[..text.floor_char_boundary(bytes)]
}

/// The parts of `text` at the places of `*` in `pattern`, which has to match from the start. A `*` at the end
/// takes one word.
pub(crate) fn scan<'a, const N: usize>(text: &'a str, pattern: &str) -> Option<[&'a str; N]> {
    if !pattern.starts_with('*') && text.as_bytes().first() != pattern.as_bytes().first() {
        return None;
    }
    let mut literals = pattern.split('*');
    let mut rest = text.strip_prefix(literals.next()?)?;
    let mut parts = [""; N];
    for (part, literal) in parts.iter_mut().zip(literals) {
        (*part, rest) = match literal {
            "" => (rest.split([' ', ',', '"']).next()?.trim_end_matches([':', '.']), ""),
            _ => rest.split_once(literal)?,
        };
    }
    Some(parts)
}

/// Whether a text begins with these words, in any case.
#[inline]
pub(crate) fn begins(text: &str, words: &str) -> bool {
    text.as_bytes().get(..words.len()).is_some_and(|start| start.eq_ignore_ascii_case(words.as_bytes()))
}

/// The address that Go failed to dial, as in `dial tcp 192.0.2.1:2380: i/o timeout`.
pub(crate) fn dialled(text: &str) -> Option<&str> {
    // `contains` is much faster than `find`.
    let (_, rest) = text.contains("dial tcp ").then(|| text.split_once("dial tcp "))??;
    let (addresses, _) = rest.split_once(": ")?;

    // A local address may come first.
    addresses.rsplit("->").next().filter(|address| !address.contains(' '))
}

/// The host of an address.
pub(crate) fn host(address: &str) -> &str {
    address.rsplit_once(':').map_or(address, |(host, _)| host)
}

/// Names as a list in a sentence. Long lists are cut short.
pub(crate) fn listed(names: &[String]) -> String {
    match names {
        [] => String::new(),
        [only] => only.clone(),
        _ if names.len() > 5 => format!("{} and {} more", names[..4].join(", "), names.len() - 4),
        [most @ .., last] => format!("{} and {last}", most.join(", ")),
    }
}
