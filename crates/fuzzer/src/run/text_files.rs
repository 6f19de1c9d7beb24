//! Reads texts from files, pipes and standard input, in UTF-8 or UTF-16.

use std::fmt;
use std::fs::{self, File};
use std::io::{self, Chain, Cursor, ErrorKind, Read, Stdin};
use std::path::{Path, PathBuf};

/// An error with its file.
#[derive(Debug)]
pub struct FileError {
    /// The file.
    pub path: PathBuf,
    /// What went wrong.
    pub message: String,
}

impl fmt::Display for FileError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {}", self.path.display(), self.message)
    }
}

impl std::error::Error for FileError {}

/// An error about this file.
pub fn error(path: &Path, message: impl ToString) -> FileError {
    FileError { path: path.to_owned(), message: message.to_string() }
}

/// Whether a path stands for standard input.
pub fn is_standard_input(path: &Path) -> bool {
    path == Path::new("-") || path == Path::new("/dev/stdin")
}

/// An error while reading a text.
#[derive(Debug)]
pub struct TextError {
    /// The file.
    pub path: PathBuf,
    /// The first line with invalid characters, from 1; `None` if the text can't be read at all.
    pub line: Option<usize>,
    /// What went wrong.
    pub message: String,
}

impl fmt::Display for TextError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {}", self.path.display(), self.message)
    }
}

impl std::error::Error for TextError {}

impl From<FileError> for TextError {
    fn from(FileError { path, message }: FileError) -> Self {
        Self { path, line: None, message }
    }
}

/// Reads a text of at most `limit` bytes. `what` names the kind of text in error messages.
///
/// # Errors
/// If it is missing, unreadable, a folder, a device, too long, or no valid text.
pub fn read_text(path: &Path, limit: u64, what: &str) -> Result<String, TextError> {
    let bytes = read_limited(open_text(path, what)?, path, limit, what)?;
    let mut text = String::from_utf8(bytes).map_err(|wrong| {
        let (at, bytes) = (wrong.utf8_error().valid_up_to(), wrong.as_bytes());
        let line = 1 + bytes[..at].iter().filter(|byte| **byte == b'\n').count();
        let message = format!(
            "line {line} is not UTF-8: byte {at} of the file, {:#04x}, belongs to no character; save the file as UTF-8",
            bytes[at]
        );
        TextError { path: path.to_owned(), line: Some(line), message }
    })?;
    if text.starts_with(MARK) {
        text.drain(..MARK.len_utf8());
    }
    // Some programs end lines with a carriage return only. A comment would then continue to the end of the
    // text.
    if text.contains('\r') && !text.contains('\n') {
        text = text.replace('\r', "\n");
    }
    Ok(text)
}

/// Reads all bytes, unless there are more than `limit`.
pub fn read_limited(from: impl Read, path: &Path, limit: u64, what: &str) -> Result<Vec<u8>, FileError> {
    let mut bytes = Vec::new();
    from.take(limit + 1).read_to_end(&mut bytes).map_err(|e| error(path, e))?;
    if bytes.len() as u64 > limit {
        return Err(error(path, format!("is longer than {} KiB; no {what} is", limit / 1024)));
    }
    Ok(bytes)
}

/// The byte order mark, with which some texts begin.
pub const MARK: char = '\u{feff}';

/// Reads a text as UTF-8. The byte order mark of a text in UTF-16 is removed.
#[derive(Debug)]
pub struct Text {
    from: Chain<Cursor<Vec<u8>>, Source>,
    /// For UTF-16, whether it is big-endian.
    units: Option<bool>,
    /// Decoded text that was not read yet.
    ready: Cursor<Vec<u8>>,
    /// An incomplete character at the end.
    left: Vec<u8>,
}

#[derive(Debug)]
pub enum Source {
    File(File),
    StandardInput(Stdin),
}

impl Read for Source {
    fn read(&mut self, into: &mut [u8]) -> io::Result<usize> {
        match self {
            Self::File(file) => file.read(into),
            Self::StandardInput(input) => input.read(into),
        }
    }
}

/// Opens a text. `what` names the kind of text in error messages.
///
/// # Errors
/// If it is missing, unreadable, a folder or a device.
pub fn open_text(path: &Path, what: &str) -> Result<Text, FileError> {
    let mut source = open(path, what)?;
    let mut head = Vec::new();
    (&mut source).take(4).read_to_end(&mut head).map_err(|e| error(path, e))?;
    // Without a mark, the zeros of ASCII characters reveal UTF-16: all texts here begin with ASCII, and none
    // has a NUL.
    let (units, mark) = match head[..] {
        [0xff, 0xfe, ..] => (Some(false), 2),
        [0xfe, 0xff, ..] => (Some(true), 2),
        [1..=0xff, 0] | [1..=0xff, 0, 1..=0xff, _] => (Some(false), 0),
        [0, 1..=0xff] | [0, 1..=0xff, _, 1..=0xff] => (Some(true), 0),
        _ => (None, 0),
    };
    let from = Cursor::new(head.split_off(mark)).chain(source);
    Ok(Text { from, units, ready: Cursor::default(), left: Vec::new() })
}

/// Opens a file, a pipe or standard input.
pub fn open(path: &Path, what: &str) -> Result<Source, FileError> {
    if is_standard_input(path) {
        return Ok(Source::StandardInput(io::stdin()));
    }
    let metadata = fs::metadata(path).map_err(|e| match e.kind() {
        ErrorKind::NotFound => error(path, "there is no such file"),
        _ => error(path, e),
    })?;
    if metadata.is_dir() {
        return Err(error(path, format!("is a folder; name a {what} file in it")));
    }
    if is_device(&metadata) {
        return Err(error(path, "is a device, which may never end; name a file"));
    }
    File::open(path).map(Source::File).map_err(|e| error(path, e))
}

#[cfg(unix)]
fn is_device(metadata: &fs::Metadata) -> bool {
    use std::os::unix::fs::FileTypeExt;
    metadata.file_type().is_char_device() || metadata.file_type().is_block_device()
}

#[cfg(not(unix))]
fn is_device(_: &fs::Metadata) -> bool {
    false
}

impl Text {
    /// Decodes more of a text in UTF-16. Returns false at the end.
    fn decode(&mut self, high_first: bool) -> io::Result<bool> {
        const SOME: usize = 1 << 16;
        let mut bytes = std::mem::take(&mut self.left);
        let before = bytes.len();
        (&mut self.from).take((SOME - before) as u64).read_to_end(&mut bytes)?;
        let is_end = bytes.len() < SOME;
        let unit = |pair: &[u8]| match high_first {
            true => u16::from_be_bytes([pair[0], pair[1]]),
            false => u16::from_le_bytes([pair[0], pair[1]]),
        };
        // The rest of the last character may not be read yet.
        let mut whole = bytes.len() / 2 * 2;
        if !is_end && whole >= 2 && (0xd800..0xdc00).contains(&unit(&bytes[whole - 2..])) {
            whole -= 2;
        }
        self.left = bytes.split_off(whole);
        let broken =
            || io::Error::new(ErrorKind::InvalidData, "is cut short or damaged: it is no text in UTF-16");
        if is_end && !self.left.is_empty() {
            return Err(broken());
        }
        let decoded: Result<String, _> = char::decode_utf16(bytes.chunks_exact(2).map(unit)).collect();
        self.ready = Cursor::new(decoded.map_err(|_| broken())?.into_bytes());
        Ok(!bytes.is_empty())
    }
}

impl Read for Text {
    fn read(&mut self, into: &mut [u8]) -> io::Result<usize> {
        let Some(high_first) = self.units else { return self.from.read(into) };
        loop {
            let count = self.ready.read(into)?;
            if count > 0 || into.is_empty() || !self.decode(high_first)? {
                return Ok(count);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(bytes: &[u8]) -> Result<String, String> {
        let folder = tempfile::tempdir().expect("a folder");
        let path = folder.path().join("text");
        fs::write(&path, bytes).expect("written");
        read_text(&path, 1 << 20, "text").map_err(|error| error.message)
    }

    fn utf16(text: &str, mark: bool, unit: fn(u16) -> [u8; 2]) -> Vec<u8> {
        let mark = mark.then_some(0xfeff);
        mark.into_iter().chain(text.encode_utf16()).flat_map(unit).collect()
    }

    #[test]
    fn a_text_is_the_same_however_it_is_saved() {
        // Long enough to be decoded in pieces, one of which ends within a character.
        let long = format!("({}{}", "x".repeat((1 << 15) - 2), "\u{1f980}é".repeat(40_000));
        for text in ["(", "()", "(a: \"é\u{1f980}\")\r\n", &long] {
            assert_eq!(read(text.as_bytes()).as_deref(), Ok(text));
            assert_eq!(read(format!("{MARK}{text}").as_bytes()).as_deref(), Ok(text));
            for mark in [false, true] {
                assert_eq!(read(&utf16(text, mark, u16::to_le_bytes)).as_deref(), Ok(text), "{mark}");
                assert_eq!(read(&utf16(text, mark, u16::to_be_bytes)).as_deref(), Ok(text), "{mark}");
            }
        }
        assert_eq!(read(b"").as_deref(), Ok(""));
        assert_eq!(read(b"// all\r(a)\r").as_deref(), Ok("// all\n(a)\n"));
        assert_eq!(
            read(b"(a: \"\r\")\n").as_deref(),
            Ok("(a: \"\r\")\n"),
            "a carriage return in a text with newlines is kept"
        );
    }

    #[test]
    fn invalid_text_is_reported_with_its_line() {
        let message = read(b"(a,\n\xe9)").expect_err("a legacy code page");
        assert!(message.starts_with("line 2 is not UTF-8: byte 4 of the file, 0xe9"), "{message}");
        let mut odd = utf16("(a)", true, u16::to_le_bytes);
        odd.pop();
        assert!(read(&odd).expect_err("half a character").contains("no text in UTF-16"));
        assert!(read(&[0xff, 0xfe, 0x00, 0xd8, b'a', 0]).expect_err("half a pair").contains("UTF-16"));
        assert!(read(&vec![b' '; (1 << 20) + 1]).expect_err("too long").contains("longer than 1024 KiB"));
    }

    #[cfg(unix)]
    #[test]
    fn devices_are_refused() {
        let message = read_text(Path::new("/dev/zero"), 10, "text").expect_err("a device").message;
        assert!(message.contains("may never end"), "{message}");
    }
}
