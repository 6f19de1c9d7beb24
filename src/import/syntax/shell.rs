//! Flags and environment variables, as in a command line, a script, an environment file or a systemd unit.
//!
//! Quotes are dropped, not obeyed: no value that is taken has a space, and flags often stand within quotes,
//! as in `OPTIONS="--a 1 --b 2"`.

use super::{Entry, Form, Syntax, system_of};

/// Flags that need no value, of those that are taken.
const SWITCHES: [&str; 5] =
    ["pre-vote", "unsafe-no-fsync", "strict-reconfig-check", "server", "cluster-init"];

/// The flag with which k3s and RKE2 pass a setting to their etcd.
pub(super) const ETCD_ARGUMENT: &str = "etcd-arg";

/// A word and its line.
pub(super) type Word = (String, usize);

/// The words of a text that begins in this line, without comments.
pub(super) fn words(text: &str, first_line: usize) -> Vec<Word> {
    let mut all: Vec<Word> = Vec::new();
    for (text, line) in text.lines().zip(first_line..).filter(|(text, _)| !text.trim_start().starts_with(';'))
    {
        let text = text.replace(['"', '\'', '\\'], "").replace(';', " ");
        let words: Vec<&str> = text.split_whitespace().take_while(|word| !word.starts_with('#')).collect();
        let mut text = words.join(" ").replace(" = ", "=").replace(" =", "=");
        // In an environment file a space may stand before the value.
        if !text.starts_with('-') && words.len() == 2 && text.matches('=').count() == 1 {
            text = text.replace("= ", "=");
        }
        for word in text.split_whitespace() {
            match all.last_mut() {
                // A list of members goes on after a comma, even in the next line.
                Some((list, _)) if list.ends_with(',') && word.contains("://") && !word.starts_with('-') => {
                    *list += word
                }
                _ => all.push((word.to_owned(), line)),
            }
        }
    }
    all
}

/// The settings in a script. The flags of each server that it starts are a part of their own.
pub(super) fn script(text: &str) -> Vec<Entry> {
    let lines: Vec<&str> = text.lines().map(str::trim_start).collect();
    let (mut entries, mut part) = (entries(&words(text, 1)), 0);
    for entry in &mut entries {
        part += usize::from(entry.form == Form::Program);
        if entry.form == Form::Variable {
            let begins_line = |word: &&str| lines[entry.line - 1].starts_with(word);
            entry.frame =
                ["Environment=", "export "].into_iter().find(begins_line).unwrap_or_default().into();
        } else {
            entry.part = part;
        }
    }
    entries
}

/// The servers and settings among words: `--name=value`, `--name value`, `--name` and `NAME=value`.
pub(super) fn entries(words: &[Word]) -> Vec<Entry> {
    let entry = |(at, (word, line)): (usize, &Word)| {
        let next = words.get(at + 1).map(|(next, _)| next.as_str());
        let before = at.checked_sub(1).map_or("", |at| words[at].0.as_str());
        if let Some(program) = server(before, word, next) {
            return Some(Entry::new(Syntax::Shell, Form::Program, "", program, *line));
        }
        let word = unwrapped(word);
        let name = word.trim_start_matches('-');
        let is_value = |next: &&str| match name {
            ETCD_ARGUMENT => true,
            _ if SWITCHES.contains(&name) => {
                ["true", "false", "0", "1"].contains(&next.to_lowercase().as_str())
            }
            _ => !next.starts_with('-') || next.parse::<i64>().is_ok(),
        };
        let (form, key, value) = match (name.split_once('='), next.filter(is_value)) {
            (Some((key, value)), _) => (if name == word { Form::Variable } else { Form::Flag }, key, value),
            (None, _) if name == word => return None,
            (None, Some(value)) => (Form::FlagAndWord, name, value),
            (None, None) => (Form::Flag, name, "true"),
        };
        Some(if key == ETCD_ARGUMENT {
            etcd_argument(value, *line)
        } else {
            Entry::new(Syntax::Shell, form, key, value, *line)
        })
    };
    let is_passed_on = |at: usize| at > 0 && words[at - 1].0.trim_start_matches('-') == ETCD_ARGUMENT;
    words.iter().enumerate().filter(|(at, _)| !is_passed_on(*at)).filter_map(entry).collect()
}

/// A setting that k3s writes into the configuration file of its etcd.
pub(super) fn etcd_argument(text: &str, line: usize) -> Entry {
    let text = text.trim_start_matches('-');
    // k3s drops an argument without a value (`ToConfigFile`), and an empty value is never taken.
    let (key, value) = text.split_once('=').unwrap_or((text, ""));
    Entry::new(Syntax::Shell, Form::Key, &format!("{ETCD_ARGUMENT}.{key}"), value, line)
}

/// The program in a word such as `ExecStart=/usr/bin/etcd`, if it is a server that is being started.
fn server<'a>(before: &str, word: &'a str, next: Option<&str>) -> Option<&'a str> {
    let command = word.strip_prefix("ExecStart=").unwrap_or(word);
    let is_started = word != command
        || next.is_none_or(|next| next.starts_with('-') || ["agent", "server"].contains(&next));
    // As in `--data-dir /var/lib/etcd`.
    let is_value = before.starts_with("--") && !before.contains('=');
    let program = command.rsplit('/').next()?.split(':').next()?;
    (is_started && !is_value && !command.contains('=') && system_of(program).is_some()).then_some(program)
}

/// The setting within `Environment=ETCD_NAME=a` or `OPTIONS=--name=a`, or else the word itself.
fn unwrapped(word: &str) -> &str {
    match word.split_once('=') {
        Some((outer, _)) if outer.ends_with(ETCD_ARGUMENT) => word,
        Some((_, inner)) if inner.starts_with("--") || inner.starts_with("ETCD_") => inner,
        _ => word,
    }
}
