//! Recognises the reports of the releases up to 0.1.8, which have no mark.
//!
//! Those releases don't change, so neither do these patterns. A title alone could be a user's, so each
//! pattern also has a part of the report's body.

use glob::Pattern;

/// Reports as text. Each is a title, which may wrap, and then a part of the body.
const TEXTS: [[&str; 2]; 8] = [
    ["* *, seed [0-9]*", "* verdict: * digest: ????????????????????????????????"],
    ["* *, seeds [0-9]*..[0-9]*", "* figure value * ──* runs [0-9]*"],
    ["Not run [0-9]* scenario* can't express*", "* `*`: *"],
    ["* [0-9]* cell*, [0-9]* trial* each*", "* mean *95 % * ──*"],
    ["* *", "* [0-9]* setting* tried with [0-9]* seed* crash of the leader, *"],
    ["* *", "* Advice from [0-9]* run* of the scenario* failed runs ──*"],
    ["* *", "* Advice for all servers of * needless * ──*"],
    ["Implementations side by side: *", "* ──*"],
];

/// Reports as Markdown, likewise.
const MARKDOWN: [[&str; 2]; 6] = [
    ["# *", "* [*][*]Verdict: *, digest `????????????????????????????????`; *seed* |*"],
    ["# * with *", "* [*][*]Not run: * can't express *"],
    ["# *", "* [0-9]* trials in each cell. * | n | *"],
    ["# Timers for *, *", "* [0-9]* setting* tried with [0-9]* seed* crash of the leader, *"],
    ["# Settings for *, *", "* ## Advice for all servers of *"],
    ["# Implementations side by side: *", "* | * |*"],
];

/// The first key after `format` and `version`, for each JSON report.
const FIRST_KEYS: [&str; 5] = ["runs", "scenario", "study", "file", "implementations"];

/// A longer text, in bytes, is taken for a user's. Matching it would take seconds.
const LONGEST_PROSE: usize = 4 << 20;

/// Whether a text is a report as text or Markdown.
pub(super) fn is_prose(text: &str) -> bool {
    if text.len() > LONGEST_PROSE {
        return false;
    }

    let mut lines = text.lines();
    let first = lines.next().unwrap_or_default();
    let wrapped = lines.take(5).take_while(|line| line.starts_with("  "));
    let title = in_one_line(&wrapped.fold(first.to_owned(), |title, line| title + line));
    let whole = in_one_line(text);

    let mut patterns = TEXTS.iter().chain(&MARKDOWN);
    patterns.any(|[of_title, of_body]| matches(of_title, &title) && matches(of_body, &whole))
}

pub(super) fn is_json(text: &str) -> bool {
    let opening = in_one_line(&text.lines().take(4).collect::<String>());
    let begins_with = |key| format!(r#"{{ "format": 1, "version": "0.1.*", "{key}": *"#);
    FIRST_KEYS.into_iter().any(|key| matches(&begins_with(key), &opening))
}

pub(super) fn is_page(text: &str) -> bool {
    text.starts_with(r#"<!DOCTYPE html><html lang="en"><head><meta charset="utf-8">"#) && has_own_style(text)
}

/// Every style sheet of those releases has this colour for the time without a leader.
pub(super) fn has_own_style(text: &str) -> bool {
    text.contains("--vacant:#b3005e;") || text.contains("--vacant: #b3005e;")
}

/// The words of a text with one space between them, so that it does not matter where lines were wrapped.
fn in_one_line(text: &str) -> String {
    text.split_whitespace().collect::<Vec<_>>().join(" ")
}

fn matches(pattern: &str, text: &str) -> bool {
    Pattern::new(pattern).expect("the patterns above are valid").matches(text)
}
