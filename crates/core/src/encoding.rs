//! Turns the bytes of a user's file into UTF-8. Every reader of such a file begins here.

use encoding_rs_io::DecodeReaderBytesBuilder;
use std::io::{self, BufReader, Cursor, ErrorKind, Read};

/// Reads a text as UTF-8, without its byte order mark. Only that mark makes a text UTF-16.
///
/// Invalid UTF-8 passes unchanged, so that the caller can name its line, or skip it.
///
/// # Errors
/// If the first bytes can't be read, or have zeros between their letters. Lenient readers would find nothing
/// in such a text, and not say why.
pub fn decoded(bytes: impl Read) -> io::Result<impl Read> {
    // The decoder needs a buffer: in reads of a few bytes it loses the end of a text that is cut short.
    let decoder = DecodeReaderBytesBuilder::new().utf8_passthru(true).strip_bom(true).build(bytes);
    let mut text = BufReader::new(decoder);

    let mut head = Vec::new();
    text.by_ref().take(4).read_to_end(&mut head)?;
    if matches!(head[..], [1..=255, 0, 1..=255, 0] | [0, 1..=255, 0, 1..=255]) {
        let message = "it seems to be UTF-16 without a byte order mark, or UTF-32; save it as UTF-8";
        return Err(io::Error::new(ErrorKind::InvalidData, message));
    }
    Ok(Cursor::new(head).chain(text))
}

/// The whole text, with a replacement character for each invalid byte.
///
/// # Errors
/// As those of [`decoded`], or if the rest can't be read.
pub fn lossy_text(bytes: impl Read) -> io::Result<String> {
    let mut text = Vec::new();
    decoded(bytes)?.read_to_end(&mut text)?;
    Ok(String::from_utf8_lossy(&text).into_owned())
}
