//! The checksum at the end of a generated text. It marks the file as Squall's, and shows whether somebody
//! edited it.
//!
//! Users add their own faults to a scenario, and their notes to a report. A command that is repeated must not
//! replace that work.

use std::borrow::Cow;
use xxhash_rust::xxh3::xxh3_64;

const NOTICE: &str = "Once you edit this file, Squall will not replace it. Checksum: ";

/// What precedes the checksum in a document. Documents may quote a scenario, and with it the other notice.
const DOCUMENT_MARK: &str = "squall-checksum-";

/// How a file's format sets the last line apart from the content.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Syntax {
    Ron,
    /// A user's scenario with a plan. It may begin like a file that Squall wrote, but has the user's edits.
    Planned,
    Text,
    Markdown,
    /// What the nodes of a module printed.
    Log,
}

/// What the last line says about a text.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Seal {
    Missing,
    Intact(Syntax),
    Broken,
}

impl Syntax {
    /// The text before and after the notice.
    const fn delimiters(self) -> (&'static str, &'static str) {
        match self {
            Self::Ron => ("// ", ""),
            Self::Planned => ("// ", " (plan)"),
            Self::Text => ("\n", ""),
            Self::Markdown => ("\n<!-- ", " -->"),
            Self::Log => ("# ", ""),
        }
    }

    /// A text with its checksum as the last line.
    pub(super) fn sealed(self, text: &str) -> String {
        let (open, close) = self.delimiters();
        format!("{text}{open}{NOTICE}{:08x}{close}\n", xxh3_64(text.as_bytes()) as u32)
    }
}

impl Seal {
    pub(super) fn of_text(text: &str) -> Self {
        match Self::of_exact_text(text) {
            // Git on Windows changes the line endings of a committed file, which is not an edit.
            Self::Broken => Self::of_exact_text(&text.replace("\r\n", "\n")),
            seal => seal,
        }
    }

    fn of_exact_text(text: &str) -> Self {
        let Some((before, _)) = text.rsplit_once(NOTICE) else { return Self::Missing };

        let fits = |syntax: &Syntax| {
            before.strip_suffix(syntax.delimiters().0).is_some_and(|content| syntax.sealed(content) == text)
        };
        match [Syntax::Ron, Syntax::Planned, Syntax::Text, Syntax::Markdown, Syntax::Log]
            .into_iter()
            .find(fits)
        {
            Some(syntax) => Self::Intact(syntax),
            None => Self::Broken,
        }
    }
}

/// A scenario with its checksum as the last line.
pub fn sealed(scenario: &str) -> String {
    Syntax::Ron.sealed(scenario)
}

/// A user's scenario with a plan, and with a new checksum in place of any that it had.
pub fn sealed_plan(scenario: &str) -> String {
    let is_seal = |line: &&str| line.strip_prefix("// ").is_some_and(|comment| comment.starts_with(NOTICE));
    let text: String = scenario.split_inclusive('\n').filter(|line| !is_seal(line)).collect();
    let text = if text.ends_with('\n') { text } else { text + "\n" };

    // A file from Windows keeps its line ends, also after the checksum.
    if text.split_inclusive('\n').all(|line| line.ends_with("\r\n")) {
        return Syntax::Planned.sealed(&text.replace("\r\n", "\n")).replace('\n', "\r\n");
    }
    Syntax::Planned.sealed(&text)
}

/// The file's content for a report in this form. The other forms get their marks when they are rendered.
pub fn sealed_report(form: &str, report: String) -> String {
    match form {
        "txt" => Syntax::Text.sealed(&report),
        "md" => Syntax::Markdown.sealed(&report),
        _ => report,
    }
}

/// A page, a picture or a JSON report with a checksum before its closing tag or brace. Other texts stay as
/// they are.
pub(super) fn sealed_document(text: &str) -> Cow<'_, str> {
    let is_report = || text.lines().take(4).any(|line| line == r#"  "generator": "Squall","#);
    let (open, close, end) = match text {
        _ if text.starts_with("<!DOCTYPE html>") => ("<!-- ", " -->", "</html>"),
        _ if text.starts_with("<svg ") => ("<!-- ", " -->", "</svg>"),
        _ if text.starts_with('{') && is_report() => (",\n  \"checksum\": \"", "\"", "\n}"),
        _ => return text.into(),
    };
    let Some(content) = text.trim_end().strip_suffix(end) else { return text.into() };

    let before = format!("{content}{open}{DOCUMENT_MARK}");
    let after = format!("{close}{}", &text[content.len()..]);
    format!("{before}{}{after}", checksum_between(&before, &after)).into()
}

/// Whether a document no longer fits its checksum. Those of releases up to 0.1.21 have none.
pub(super) fn is_edited_document(text: &str) -> bool {
    let Some(mark) = text.rfind(DOCUMENT_MARK) else { return false };
    let (before, rest) = text.split_at(mark + DOCUMENT_MARK.len());
    rest.split_at_checked(8).is_none_or(|(checksum, after)| checksum != checksum_between(before, after))
}

/// The eight digits that belong between these parts of a document, whatever its line endings are.
fn checksum_between(before: &str, after: &str) -> String {
    // A page has megabytes, and seldom a carriage return.
    let mut text = [before, after.trim_end()].concat();
    if text.as_bytes().contains(&b'\r') {
        text = text.replace('\r', "");
    }
    format!("{:08x}", xxh3_64(text.as_bytes()) as u32)
}
