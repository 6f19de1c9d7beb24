//! A unit of systemd, by systemd.syntax(7), systemd.exec(5) and systemd.service(5).

use super::tokens::{self, Letter, Text, assignment, string};
use super::{Entry, Fate, Form, Malformed, Syntax, shell};

/// The frame of a variable that a unit sets itself.
pub(crate) const ENVIRONMENT: &str = "Environment=";

/// Whether a text is a unit or some lines of one, rather than a script that writes one.
pub(super) fn is_unit(text: &str) -> bool {
    let mut lines =
        text.lines().map(str::trim).filter(|line| !line.is_empty() && !line.starts_with(['#', ';']));
    let begins = |line: &str| {
        ["[Unit]", "[Service]", "[Install]", "ExecStart=", ENVIRONMENT, "EnvironmentFile="]
            .iter()
            .any(|start| line.starts_with(start))
    };
    lines.next().is_some_and(begins)
}

/// The settings of the service. Each `ExecStart` is a part of its own.
pub(super) fn read(text: &[Letter]) -> Result<Vec<Entry>, Malformed> {
    let mut entries: Vec<Entry> = Vec::new();
    let mut is_in_service = true;
    for (text, number) in joined_lines(text).iter().zip(1..) {
        let line = text[0].line as usize;
        let entry = |form, key: &str, value: &str| Entry::new(Syntax::Shell, form, key, value, line);
        let whole = string(text);
        if whole.starts_with('[') {
            is_in_service = whole.trim() == "[Service]";
            entries.extend(is_in_service.then(|| entry(Form::Section, "[Service]", "")));
            continue;
        }

        let (key, value) = whole.split_once('=').unwrap_or((&whole, ""));
        let words = tokens::split(text.get(key.chars().count() + 1..).unwrap_or_default());
        let unread = |why| {
            let settings = shell::entries(&shell::words(&whole, line));
            settings.into_iter().map(move |entry| Entry { fate: Some(Fate::Lost(why)), ..entry })
        };
        match key.trim() {
            _ if !is_in_service => entries.extend(unread("systemd reads it only in the section [Service]")),
            key if key.starts_with('-') => entries.extend(unread(shell::ENDS_EARLIER)),
            key if key.contains('_') => {
                entries.extend(unread("a unit sets variables only with `Environment=`"))
            }
            "Environment" if !words.is_empty() => {
                entries.extend(words.iter().flat_map(|word| variable(word)))
            }
            "ExecStart" if !words.is_empty() => {
                let command = shell::command(&without_prefixes(words), false)?;
                entries.extend(command.into_iter().map(|entry| Entry { part: number, ..entry }));
            }
            "UnsetEnvironment" => {
                for name in words.iter().map(|word| string(word)) {
                    entries.extend([Entry::mention(&name, line), entry(Form::Variable, key.trim(), &name)]);
                }
            }
            key => entries.push(entry(Form::Variable, key, value.trim())),
        }
    }
    Ok(entries)
}

/// The lines with their continuations. A comment takes a whole line, and may stand between those.
fn joined_lines(text: &[Letter]) -> Vec<Text> {
    let mut lines: Vec<Text> = Vec::new();
    let mut goes_on = false;
    for line in text.split(|letter| letter.value == '\n') {
        let line = &line[line.iter().take_while(|letter| letter.value.is_whitespace()).count()..];
        if line.first().is_some_and(|first| "#;".contains(first.value)) {
            continue;
        }

        match lines.last_mut().filter(|_| goes_on) {
            Some(last) => last.extend(line),
            None => lines.extend((!line.is_empty()).then(|| line.to_vec())),
        }
        let end = lines.last_mut().and_then(|last| last.last_mut()).filter(|end| end.value == '\\');
        goes_on = end.map(|end| end.value = ' ').is_some();
    }
    lines
}

/// A command without the signs before its program, such as the `-` that ignores its exit code.
fn without_prefixes(mut words: Vec<Text>) -> Vec<Text> {
    let signs = words[0].iter().take_while(|letter| "-+!:".contains(letter.value)).count();
    words[0].drain(..signs);
    words
}

/// The variable in a word of `Environment=`, and the flags in its value.
fn variable(word: &[Letter]) -> Vec<Entry> {
    let line = word.first().map_or(1, |first| first.line as usize);
    let Some((name, value)) = assignment(word) else { return Vec::new() };
    let own = Entry::new(Syntax::Shell, Form::Variable, &name, &string(value), line);

    let flags = value
        .first()
        .filter(|first| first.value == '-')
        .map(|_| shell::arguments(&tokens::split(value), line, false));
    let flags = flags.into_iter().flatten().map(|flag| Entry { holder: Some(name.clone()), ..flag });
    flags.chain([Entry { frame: ENVIRONMENT.into(), ..own }]).collect()
}
