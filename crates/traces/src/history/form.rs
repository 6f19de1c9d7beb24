//! The text forms of histories.

use super::lines;

/// The text forms of histories.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Form {
    /// Jepsen's histories: maps in EDN, such as `{:process 0, :type :invoke, :f :write, :value 1}`.
    Edn,
    /// Jepsen's logs, with lines such as `INFO jepsen.util - 4 :invoke :read nil`, and its `history.txt`,
    /// which has only the part about operations.
    JepsenLog,
    /// Squall's own form: JSON objects, one per line or in an array.
    JsonLines,
}

impl Form {
    /// The form that a text seems to have; `None` if it is no history.
    pub fn of(text: &str) -> Option<Self> {
        let start = after_space(text);
        if start.is_empty() {
            return (!text.trim().is_empty()).then_some(Self::Edn);
        }
        if lines::begins(start.lines().next().unwrap_or_default()) {
            return Some(Self::JepsenLog);
        }
        let mut first = start;
        while let Some(inside) = first.strip_prefix(['[', '(']) {
            first = after_space(inside);
        }
        match first.strip_prefix('{') {
            Some(inside) if has_text_before_colon(after_space(inside)) => Some(Self::JsonLines),
            Some(_) => Some(Self::Edn),
            None if text.contains("jepsen.util") => Some(Self::JepsenLog),
            None => start.starts_with(['[', '(', '#']).then_some(Self::Edn),
        }
    }

    /// The beginning of an operation in this form.
    pub(super) const fn example(self) -> &'static str {
        match self {
            Self::Edn => "{:process 0, :type :invoke, :f :write, :value 1}",
            Self::JepsenLog => "INFO jepsen.util - 4 :invoke :read nil",
            Self::JsonLines => r#"{"process":1,"type":"invoke","f":"read","key":"k3"}"#,
        }
    }

    /// Whether a process ends with an operation of unknown outcome.
    ///
    /// In Jepsen it does, and a new process continues. In Squall's own histories a process is only a slot for
    /// an operation.
    pub(super) const fn ends_processes(self) -> bool {
        matches!(self, Self::Edn | Self::JepsenLog)
    }
}

/// The text after leading blanks, commas and comments.
fn after_space(text: &str) -> &str {
    let mut rest = text;
    loop {
        rest = rest.trim_start_matches(|c: char| c.is_whitespace() || c == ',');
        if !rest.starts_with(';') {
            return rest;
        }
        rest = rest.split_once('\n').map_or("", |(_, after)| after);
    }
}

/// Whether a map begins as in JSON.
fn has_text_before_colon(inside: &str) -> bool {
    let name = inside.strip_prefix('"').and_then(|name| name.split_once('"'));
    name.is_some_and(|(_, after)| after.trim_start().starts_with(':'))
}

/// A description of all forms.
pub(super) fn describe_all() -> String {
    format!(
        "a history is in Jepsen's EDN, with maps such as `{}`, or a log of Jepsen, with lines such as `{}`, or in Squall's own form, \
         with lines such as `{}`",
        Form::Edn.example(),
        Form::JepsenLog.example(),
        Form::JsonLines.example()
    )
}
