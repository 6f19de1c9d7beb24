//! Writes records in one of several formats.

use squall_core::trace::{Observer, Record};
use std::io::{self, Write};

/// A format for records.
pub trait Format {
    /// Writes what comes before the first record.
    ///
    /// # Errors
    /// If writing fails.
    fn begin(&mut self, _: &mut dyn Write) -> io::Result<()> {
        Ok(())
    }

    /// Writes the next record.
    ///
    /// # Errors
    /// If writing fails.
    fn record(&mut self, record: &Record, out: &mut dyn Write) -> io::Result<()>;

    /// Writes what comes after the last record.
    ///
    /// # Errors
    /// If writing fails.
    fn end(&mut self, _: &mut dyn Write) -> io::Result<()> {
        Ok(())
    }
}

/// The name of a kind of message.
pub type KindName = fn(u8) -> &'static str;

/// Writes each record as it is made.
///
/// An error ends the writing, not the run. [`TraceWriter::finish`] returns it.
pub struct TraceWriter<W> {
    out: W,
    format: Box<dyn Format>,
    /// The text of one record. Formats write it in many small pieces.
    text: Vec<u8>,
    failed: Option<io::Error>,
}

impl<W: Write> TraceWriter<W> {
    /// Writes to `out`.
    pub fn new(mut out: W, mut format: Box<dyn Format>) -> Self {
        let failed = format.begin(&mut out).err();
        Self { out, format, text: Vec::new(), failed }
    }

    /// Writes the end and returns the output.
    ///
    /// # Errors
    /// The first error of any write.
    pub fn finish(mut self) -> io::Result<W> {
        if let Some(error) = self.failed {
            return Err(error);
        }
        self.format.end(&mut self.out)?;
        self.out.flush()?;
        Ok(self.out)
    }
}

impl<W: Write> Observer for TraceWriter<W> {
    fn observe(&mut self, record: &Record) {
        if self.failed.is_none() {
            let text = text_of(record, &mut *self.format, &mut self.text);
            self.failed = text.and_then(|text| self.out.write_all(text)).err();
        }
    }
}

/// Not generic, so that it is compiled with this crate's optimisation and not with the caller's.
fn text_of<'a>(record: &Record, format: &mut dyn Format, text: &'a mut Vec<u8>) -> io::Result<&'a [u8]> {
    text.clear();
    format.record(record, text)?;
    Ok(text)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::JsonLines;
    use squall_core::ids::NodeId;
    use squall_core::time::Time;
    use squall_core::trace::{Body, Trace};

    #[test]
    fn the_first_error_is_returned() {
        struct Full;
        impl Write for Full {
            fn write(&mut self, _: &[u8]) -> io::Result<usize> {
                Err(io::ErrorKind::StorageFull.into())
            }
            fn flush(&mut self) -> io::Result<()> {
                Ok(())
            }
        }
        let mut writer = TraceWriter::new(Full, Box::new(JsonLines::new(|_| "")));
        Trace::new(&mut writer).event(Time::ZERO, NodeId(1).into(), None, Body::Woke);
        assert_eq!(writer.finish().err().map(|error| error.kind()), Some(io::ErrorKind::StorageFull));
    }
}
