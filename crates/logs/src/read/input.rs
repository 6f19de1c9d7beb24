//! From bytes to lines: gzip, line ends, answers of Prometheus' query API, and limits.

use super::{Unreadable, array, query};
use flate2::read::MultiGzDecoder;
use squall_core::encoding::decoded;
use std::cell::Cell;
use std::io::{self, BufRead, BufReader, Read};

/// Only this much of a line is read.
const LINE: u64 = 64 << 10;
/// A file with a longer line is no log.
const LONGEST_LINE: u64 = 64 << 20;
/// Gzip may unpack to this many times its size, plus [`UNPACKED`]. Logs reach 10 to 50.
const RATIO: u64 = 200;
const UNPACKED: u64 = 16 << 20;
/// Number of bytes that are read at once.
const BUFFER: usize = 256 << 10;
/// Number of bytes in which an answer of Prometheus is recognised. HTTP headers may come before the answer.
const HEAD: u64 = 4 << 10;

/// First bytes of files that need another program, with the command that reads them.
const FOREIGN: [(&[u8], &str, &str); 5] = [
    (b"\x28\xb5\x2f\xfd", "packed with zstd", "zstdcat FILE"),
    (b"\xfd7zXZ", "packed with xz", "xzcat FILE"),
    (b"BZh9", "packed with bzip2", "bzcat FILE"),
    (b"PK\x03\x04", "a zip archive", "unzip -p FILE"),
    (b"LPKSHHRH", "a binary journal", "journalctl -o short-iso-precise --file FILE"),
];

/// Calls `each` with every line, and whether a line break ends it. Returns the error that cut the input
/// short, if there were lines before it.
///
/// An answer of Prometheus' query API is replaced by the lines of the scrapes in it.
pub(super) fn lines(
    input: impl Read,
    mut each: impl FnMut(&str, bool) -> Result<(), Unreadable>,
) -> Result<Option<io::Error>, Unreadable> {
    let packed = Cell::new(0);
    let input = unpacked(Box::new(Counted(input, &packed)))?;
    let (head, input) = with_line_feeds(Box::new(decoded(input)?));

    // An answer may be one line of many megabytes, so it has to be recognised before lines are cut.
    if let Some(start) = query::start_of_answer(&head) {
        let scrapes = query::scrapes(head[start..].chain(input))?;
        scrapes.iter().flat_map(|scrape| scrape.lines()).try_for_each(|line| each(line, true))?;
        return Ok(None);
    }

    let mut input: Bytes<'_> = Box::new(head.chain(input));
    if array::begins(&head) {
        input = Box::new(array::Entries::new(input));
    }

    let mut reader = BufReader::with_capacity(BUFFER, input);
    let mut line = Vec::new();
    let mut skipped = Vec::new();
    let mut total = 0;
    loop {
        let mut length = match read_part_of_line(&mut reader, &mut line) {
            Ok(0) => return Ok(None),
            Ok(length) => length,
            Err(error) if total > 0 => return Ok(Some(error)),
            Err(error) => return Err(error.into()),
        };

        // The rest of a long line is only measured.
        let mut ended = line.ends_with(b"\n");
        while !ended && let Ok(more @ 1..) = read_part_of_line(&mut reader, &mut skipped) {
            length += more;
            ended = skipped.ends_with(b"\n");
            if length > LONGEST_LINE {
                let problem =
                    format!("it has a line of more than {} MiB, so it is no log", LONGEST_LINE >> 20);
                return Err(Unreadable::new(problem, "name a log with one entry a line"));
            }
        }

        // A small file must not unpack without end.
        total += length;
        if total > UNPACKED + packed.get() * RATIO {
            let problem = format!("it unpacks to more than {RATIO} times its size, which no log does");
            return Err(Unreadable::new(problem, "if it is one, run `zcat FILE | squall diagnose -`"));
        }

        match str::from_utf8(&line) {
            Ok(text) => each(text, ended)?,
            Err(_) => each(&String::from_utf8_lossy(&line), ended)?,
        }
    }
}

/// Reads to the end of the line, but at most [`LINE`] bytes, in place of what `into` has. Returns the number
/// of bytes.
fn read_part_of_line(reader: &mut impl BufRead, into: &mut Vec<u8>) -> io::Result<u64> {
    into.clear();
    reader.take(LINE).read_until(b'\n', into).map(|bytes| bytes as u64)
}

type Bytes<'a> = Box<dyn Read + 'a>;

/// The input, unpacked if it is gzip.
fn unpacked(input: Bytes<'_>) -> Result<Bytes<'_>, Unreadable> {
    let (mut head, mut input) = peeked(input)?;
    if head.starts_with(b"\x1f\x8b") {
        (head, input) = peeked(Box::new(MultiGzDecoder::new(input)))?;
    }
    if let Some((_, what, command)) = FOREIGN.iter().find(|(magic, ..)| head.starts_with(magic)) {
        return Err(Unreadable::new(format!("it is {what}"), format!("run `{command} | squall diagnose -`")));
    }
    Ok(input)
}

/// The first bytes, and the whole input.
fn peeked(mut input: Bytes<'_>) -> io::Result<(Vec<u8>, Bytes<'_>)> {
    let mut head = Vec::new();
    input.by_ref().take(8).read_to_end(&mut head)?;
    Ok((head.clone(), Box::new(io::Cursor::new(head).chain(input))))
}

/// The first [`HEAD`] bytes and the rest of the input, both with line feeds as line ends.
fn with_line_feeds(input: Bytes<'_>) -> (Vec<u8>, Bytes<'_>) {
    // `LineFeeds` looks ahead only within one read, so it needs long reads even for the head.
    let mut rest = BufReader::with_capacity(BUFFER, LineFeeds { input, is_after_return: false });
    let mut head = Vec::new();

    // An error has to wait, since the lines before it count.
    match rest.by_ref().take(HEAD).read_to_end(&mut head) {
        Ok(_) => (head, Box::new(rest)),
        Err(error) => (head, Box::new(Failed(Some(error)))),
    }
}

/// The rest of an input that has failed: its error, and then nothing.
struct Failed(Option<io::Error>);

impl Read for Failed {
    fn read(&mut self, _: &mut [u8]) -> io::Result<usize> {
        self.0.take().map_or(Ok(0), Err)
    }
}

/// Counts the bytes that are read.
struct Counted<'a, R>(R, &'a Cell<u64>);

impl<R: Read> Read for Counted<'_, R> {
    fn read(&mut self, into: &mut [u8]) -> io::Result<usize> {
        self.0.read(into).inspect(|bytes| self.1.set(self.1.get() + *bytes as u64))
    }
}

/// Turns every kind of line end into a line feed: carriage returns end a line with or without one.
struct LineFeeds<'a> {
    input: Bytes<'a>,
    is_after_return: bool,
}

impl Read for LineFeeds<'_> {
    fn read(&mut self, into: &mut [u8]) -> io::Result<usize> {
        let length = self.input.read(into)?;
        if !self.is_after_return && !into[..length].contains(&b'\r') {
            return Ok(length);
        }

        let mut kept = 0;
        for at in 0..length {
            // Each terminal on the way adds a carriage return, so two before a line feed are one line end.
            let is_same_end =
                self.is_after_return && matches!(into[at..length], [b'\n', ..] | [b'\r', b'\n', ..]);

            let byte = into[at];
            into[kept] = if byte == b'\r' { b'\n' } else { byte };
            kept += usize::from(!is_same_end);
            self.is_after_return = byte == b'\r';
        }

        // Nothing at all would mean the end of the input.
        if kept == 0 && length > 0 { self.read(into) } else { Ok(kept) }
    }
}
