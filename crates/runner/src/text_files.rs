//! Reads texts from files, pipes and standard input.

use squall_core::encoding::decoded;
use std::fmt;
use std::fs::{self, File};
use std::io::{self, ErrorKind, Read};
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
    let mut bytes = Vec::new();
    open_text(path, what)?.take(limit + 1).read_to_end(&mut bytes).map_err(|why| error(path, why))?;
    if bytes.len() as u64 > limit {
        return Err(error(path, format!("is longer than {} KiB; no {what} is", limit / 1024)).into());
    }

    let mut text = String::from_utf8(bytes).map_err(|wrong| {
        let (at, bytes) = (wrong.utf8_error().valid_up_to(), wrong.as_bytes());
        let line = 1 + bytes[..at].iter().filter(|byte| **byte == b'\n').count();
        let message = format!(
            "line {line} is not UTF-8: byte {at} of the file, {:#04x}, belongs to no character; save the file as UTF-8",
            bytes[at]
        );
        TextError { path: path.to_owned(), line: Some(line), message }
    })?;

    // The decoder leaves this character for half a character of UTF-16.
    if text.ends_with(char::REPLACEMENT_CHARACTER) {
        return Err(error(path, "is cut short within a character").into());
    }

    // Some programs end lines with a carriage return only. A comment would then continue to the end of the
    // text.
    if text.contains('\r') && !text.contains('\n') {
        text = text.replace('\r', "\n");
    }
    Ok(text)
}

/// Opens a text, to be read as UTF-8. `what` names the kind of text in error messages.
///
/// # Errors
/// If it is missing, unreadable, a folder or a device.
pub fn open_text(path: &Path, what: &str) -> Result<Box<dyn Read>, FileError> {
    let bytes: Box<dyn Read> =
        if is_standard_input(path) { Box::new(io::stdin()) } else { Box::new(open_file(path, what)?) };
    Ok(Box::new(decoded(bytes).map_err(|why| error(path, why))?))
}

/// Opens a file or a pipe.
fn open_file(path: &Path, what: &str) -> Result<File, FileError> {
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
    File::open(path).map_err(|e| error(path, e))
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

#[cfg(test)]
mod tests {
    use super::*;

    fn read(bytes: &[u8]) -> Result<String, String> {
        let folder = tempfile::tempdir().expect("a folder");
        let path = folder.path().join("text");
        fs::write(&path, bytes).expect("written");
        read_text(&path, 1 << 20, "text").map_err(|error| error.message)
    }

    fn utf16(text: &str, unit: fn(u16) -> [u8; 2]) -> Vec<u8> {
        text.encode_utf16().flat_map(unit).collect()
    }

    #[test]
    fn a_text_is_the_same_however_it_is_saved() {
        // Long enough to be decoded in pieces, one of which ends within a character.
        let long = format!("({}{}", "x".repeat((1 << 15) - 2), "\u{1f980}é".repeat(40_000));
        for text in ["(", "()", "(a: \"é\u{1f980}\")\r\n", &long] {
            assert_eq!(read(text.as_bytes()).as_deref(), Ok(text));

            let marked = format!("\u{feff}{text}");
            assert_eq!(read(marked.as_bytes()).as_deref(), Ok(text));
            assert_eq!(read(&utf16(&marked, u16::to_le_bytes)).as_deref(), Ok(text));
            assert_eq!(read(&utf16(&marked, u16::to_be_bytes)).as_deref(), Ok(text));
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

        let mut odd = utf16("\u{feff}(a)", u16::to_le_bytes);
        odd.pop();
        assert!(read(&odd).expect_err("half a character").contains("cut short"));
        assert!(read(&[0xff, 0xfe, b'a', 0, 0x00, 0xd8]).expect_err("half a pair").contains("cut short"));
        for unit in [u16::to_le_bytes, u16::to_be_bytes] {
            assert!(read(&utf16("(a)", unit)).expect_err("no mark").contains("without a byte order mark"));
        }
        assert!(read(&vec![b' '; (1 << 20) + 1]).expect_err("too long").contains("longer than 1024 KiB"));
    }

    #[test]
    fn a_folder_and_a_text_beyond_the_limit_are_refused() {
        let folder = tempfile::tempdir().expect("a folder");
        let message = read_text(folder.path(), 10, "scenario").expect_err("a folder").to_string();
        assert!(message.ends_with("is a folder; name a scenario file in it"), "{message}");

        let long = folder.path().join("long");
        fs::write(&long, [b' '; 11]).expect("written");
        assert!(read_text(&long, 10, "scenario").is_err());
        assert!(read_text(&long, 11, "scenario").is_ok());
    }

    #[cfg(unix)]
    #[test]
    fn devices_are_refused() {
        let message = read_text(Path::new("/dev/zero"), 10, "text").expect_err("a device").message;
        assert!(message.contains("may never end"), "{message}");
    }
}
