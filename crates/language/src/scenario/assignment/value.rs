//! Values as a command line has them: RON, but times, ranges and plain texts need no quotes.

use crate::scenario::document::Document;
use squall_core::time::Duration;

/// One whole value in RON.
pub(super) fn as_ron(value: &str, is_text: bool) -> Result<String, String> {
    if value.is_empty() {
        return Err("a value is missing\nhelp: write one after `=`, and after each comma".into());
    }
    if is_text && !value.starts_with('"') {
        return Ok(format!("{value:?}"));
    }

    let ron: String = tokens(value).into_iter().map(spelt_out).collect();
    let document = Document::new(&ron);
    match &document.mistake {
        None if !document.root.place.is_empty() => Ok(ron[document.root.place.clone()].into()),
        _ => Err(format!(
            "`{value}` is no value\n\
             help: write it like 3, 0.01, true, Tcp, 20ms, 150ms..300ms or 'OpenLoop(rate: 50)'"
        )),
    }
}

/// A value in RON as one would type it: times without quotes, and pairs of times as ranges.
pub(super) fn as_typed(ron: &str) -> String {
    let tokens = Vec::from_iter(tokens(ron).into_iter().filter(|token| *token != " ").map(|token| {
        let content = token.trim_matches('"');
        if is_time(content) { content } else { token }
    }));
    match tokens[..] {
        ["(", least, ",", most, ")"] if is_time(least) && is_time(most) => format!("{least}..{most}"),
        _ => tokens.concat(),
    }
}

/// The parts of a text between those commas that are in no brackets or quotes.
pub(super) fn items(text: &str) -> Vec<&str> {
    let (mut items, mut start, mut end, mut depth) = (Vec::new(), 0, 0, 0_i64);
    for token in tokens(text) {
        match token {
            "(" | "[" | "{" => depth += 1,
            ")" | "]" | "}" => depth -= 1,
            "," if depth == 0 => {
                items.push(text[start..end].trim());
                start = end + 1;
            }
            _ => {}
        }
        end += token.len();
    }
    items.push(text[start..].trim());
    items
}

fn is_time(word: &str) -> bool {
    word.ends_with(char::is_alphabetic) && word.parse::<Duration>().is_ok()
}

fn spelt_out(token: &str) -> String {
    let quoted = |word: &str| if is_time(word) { format!("\"{word}\"") } else { word.into() };
    match token.split_once("..").filter(|_| !token.starts_with('"')) {
        Some((least, most)) => format!("({}, {})", quoted(least), quoted(most)),
        None => quoted(token),
    }
}

/// Splits a text into words, quoted texts and single other characters.
fn tokens(mut text: &str) -> Vec<&str> {
    let mut tokens = Vec::new();
    while let Some(first) = text.chars().next() {
        let length = match first {
            '"' => length_of_quotation(text),
            _ if is_of_word(first) => length_of_word(text),
            _ => Some(first.len_utf8()),
        };
        let (token, rest) = text.split_at(length.unwrap_or(text.len()));
        tokens.push(token);
        text = rest;
    }
    tokens
}

fn is_of_word(letter: char) -> bool {
    letter.is_alphanumeric() || "._".contains(letter)
}

/// The bytes of the word at the beginning; none if that is the whole text. A blank before a unit ends no
/// word.
fn length_of_word(text: &str) -> Option<usize> {
    let is_before_unit = |place: usize| {
        text[..place].ends_with(|letter: char| letter.is_ascii_digit())
            && text[place..].strip_prefix(' ').is_some_and(|rest| rest.starts_with(char::is_alphabetic))
    };
    let end = text.char_indices().find(|&(place, letter)| !is_of_word(letter) && !is_before_unit(place));
    end.map(|(place, _)| place)
}

/// The bytes of the quoted text at the beginning, with both quotes; none if it has no end.
fn length_of_quotation(text: &str) -> Option<usize> {
    let mut letters = text.char_indices().skip(1);
    loop {
        match letters.next()? {
            (place, '"') => return Some(place + 1),
            (_, '\\') => _ = letters.next(),
            _ => {}
        }
    }
}
