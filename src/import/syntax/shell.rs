//! Flags and environment variables, as in a command line, a script, an environment file or a systemd unit.
//!
//! Quotes are dropped, not obeyed: no value that is taken has a space, and flags often stand within quotes,
//! as in `OPTIONS="--a 1 --b 2"`.

use super::{Entry, Form, Syntax, system_of};

/// Flags that need no value, of those that are taken.
const SWITCHES: [&str; 8] = [
    "pre-vote",
    "unsafe-no-fsync",
    "strict-reconfig-check",
    "server",
    "dev",
    "cluster-init",
    "read-replica",
    "non-voting-server",
];

/// The flag with which k3s and RKE2 pass a setting to their etcd.
pub(super) const ETCD_ARGUMENT: &str = "etcd-arg";

/// A word and its line.
pub(super) struct Word {
    pub(super) text: String,
    pub(super) line: usize,
}

/// The words of a text that begins in this line, without comments.
pub(super) fn words(text: &str, first_line: usize) -> Vec<Word> {
    let mut all: Vec<Word> = Vec::new();
    for (text, line) in text.lines().zip(first_line..) {
        // In a systemd unit such a line is a comment.
        if text.trim_start().starts_with(';') {
            continue;
        }

        for word in simplified(text).split_whitespace() {
            // A list of members goes on after a comma, even in the next line.
            let is_member = word.contains("://") && !word.starts_with('-');
            match all.last_mut() {
                Some(list) if is_member && list.text.ends_with(',') => list.text += word,
                _ => all.push(Word { text: word.to_owned(), line }),
            }
        }
    }
    all
}

/// A line without quotes, backslashes, semicolons and its comment, and with `name = value` as one word.
fn simplified(line: &str) -> String {
    let unquoted = line.replace(['"', '\'', '\\'], "").replace(';', " ");
    let words: Vec<&str> = unquoted.split_whitespace().take_while(|word| !word.starts_with('#')).collect();
    let text = words.join(" ").replace(" = ", "=").replace(" =", "=");

    // In an environment file a space may stand before the value.
    let is_one_variable = !text.starts_with('-') && words.len() == 2 && text.matches('=').count() == 1;
    if is_one_variable { text.replace("= ", "=") } else { text }
}

/// The settings in a script. The flags of the first server that it starts get `part` 1, those of the second
/// `part` 2, and so on. A variable keeps a leading word such as `export ` as its `frame`.
pub(super) fn script(text: &str) -> Vec<Entry> {
    let lines: Vec<&str> = text.lines().map(str::trim_start).collect();
    let mut entries = entries(&words(text, 1));

    let mut part = 0;
    for entry in &mut entries {
        if entry.form == Form::Program {
            part += 1;
        }

        // Variables belong to no single command, so they stay in part 0.
        if entry.form == Form::Variable {
            let begins_line = |word: &&str| lines[entry.line - 1].starts_with(word);
            entry.frame = ["Environment=", "export ", "-e ", "--env "]
                .into_iter()
                .find(begins_line)
                .unwrap_or_default()
                .into();
        } else {
            entry.part = part;
        }
    }
    entries
}

/// The servers and settings among words: `--name=value`, `--name value`, `--name` and `NAME=value`.
pub(super) fn entries(words: &[Word]) -> Vec<Entry> {
    let mut entries = Vec::new();
    for (at, word) in words.iter().enumerate() {
        let before = if at == 0 { "" } else { words[at - 1].text.as_str() };
        let next = words.get(at + 1).map(|next| next.text.as_str());

        // The word after these flags looks like a setting, but was already read as the flag's value.
        let flag = before.trim_start_matches('-');
        if flag == ETCD_ARGUMENT || (flag == "initial-cluster" && word.text.contains("://")) {
            continue;
        }

        match server(before, &word.text, next) {
            Some(program) => entries.push(Entry::new(Syntax::Shell, Form::Program, "", program, word.line)),
            None => entries.extend(setting(word, next)),
        }
    }
    entries
}

/// The flag or the variable in a word, if it has one. The value of a flag may be the `next` word.
fn setting(word: &Word, next: Option<&str>) -> Option<Entry> {
    let entry = |form, key: &str, value: &str| match key {
        ETCD_ARGUMENT => etcd_argument(value, word.line),
        _ => Entry::new(Syntax::Shell, form, key, value, word.line),
    };

    let text = unwrapped(&word.text);
    let is_flag = text.starts_with('-');
    let name = text.trim_start_matches('-');
    if let Some((key, value)) = name.split_once('=') {
        let form = if is_flag { Form::Flag } else { Form::Variable };
        return Some(entry(form, key, value));
    }
    if !is_flag {
        // This section shows that the text is a unit of systemd.
        return (text == "[Service]").then(|| entry(Form::Section, text, ""));
    }

    match next {
        Some(value) if is_value_of(name, value) => Some(entry(Form::FlagAndWord, name, value)),
        _ => Some(entry(Form::Flag, name, "true")),
    }
}

/// Whether the word after a flag is meant as its value.
fn is_value_of(flag: &str, word: &str) -> bool {
    if flag == ETCD_ARGUMENT {
        true
    } else if SWITCHES.contains(&flag) {
        ["true", "false", "0", "1"].contains(&word.to_lowercase().as_str())
    } else {
        // A dash begins the next flag, unless it is the sign of a number.
        !word.starts_with('-') || word.parse::<i64>().is_ok()
    }
}

/// A setting that k3s writes into the configuration file of its etcd.
///
/// `election-timeout=5000` gives the key `etcd-arg.election-timeout` with the value `5000`.
pub(super) fn etcd_argument(text: &str, line: usize) -> Entry {
    let text = text.trim_start_matches('-');
    // k3s drops an argument without a value (`ToConfigFile`), and an empty value is never taken.
    let (key, value) = text.split_once('=').unwrap_or((text, ""));
    Entry::new(Syntax::Shell, Form::Key, &format!("{ETCD_ARGUMENT}.{key}"), value, line)
}

/// The program in a word such as `ExecStart=/usr/bin/etcd`, if it is a server that is being started.
fn server<'a>(before: &str, word: &'a str, next: Option<&str>) -> Option<&'a str> {
    let command = word.strip_prefix("ExecStart=").unwrap_or(word);
    let has_server_arguments =
        next.is_none_or(|next| next.starts_with('-') || ["agent", "server"].contains(&next));
    let is_started = word.starts_with("ExecStart=") || has_server_arguments;

    // As in `--data-dir /var/lib/etcd` or `DIR=/var/lib/etcd`.
    let follows_flag = before.starts_with("--") && !before.contains('=');
    let is_value = follows_flag || command.contains('=');

    // The name stands between the path and an image's tag, as in `bitnami/etcd:3.5`.
    let program = command.rsplit('/').next()?.split(':').next()?;
    (is_started && !is_value && system_of(program).is_some()).then_some(program)
}

/// The setting within `Environment=ETCD_NAME=a`, `OPTIONS=--name=a` or `-hcl=a{b=1}`, or else the word.
fn unwrapped(word: &str) -> &str {
    match word.split_once('=') {
        Some((outer, _)) if outer.ends_with(ETCD_ARGUMENT) => word,
        Some(("-hcl", inner)) => inner.rsplit('{').next().unwrap_or(inner).trim_end_matches('}'),
        Some((_, inner)) if inner.starts_with("--") || inner.starts_with("ETCD_") => inner,
        _ => word,
    }
}
