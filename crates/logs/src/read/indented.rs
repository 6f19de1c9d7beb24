//! Joins an object of JSON that `jq` or the export of a log viewer has spread over several lines.

/// A longer object is no entry of a log.
const LONGEST: usize = 64 << 10;

/// An object whose end has not been read yet.
#[derive(Debug)]
pub(super) struct Object {
    /// The lines that were read of it, joined.
    pub(super) text: String,
    /// The number of its first line.
    pub(super) line: u64,
    indent: usize,
}

/// What a line is to an object.
pub(super) enum Part {
    Inside,
    End,
    Foreign,
}

impl Object {
    /// The object that the line with this number begins, if it does.
    pub(super) fn begun_by(text: &str, line: u64) -> Option<Self> {
        (text.trim_ascii() == "{").then(|| Self { text: "{".into(), line, indent: indent(text) })
    }

    /// Adds the next line, unless it is foreign.
    pub(super) fn take(&mut self, line: &str) -> Part {
        let text = line.trim_ascii();
        let is_inside = indent(line) > self.indent;
        if self.text.len() > LONGEST || !(is_inside || text.starts_with('}')) {
            return Part::Foreign;
        }

        self.text += text;
        if is_inside { Part::Inside } else { Part::End }
    }
}

fn indent(line: &str) -> usize {
    line.len() - line.trim_ascii_start().len()
}
