//! Flags and environment variables, as in a command line, a script, an environment file or a systemd unit.
//!
//! If the text starts a server, `script` or `unit` tells exactly what that gets. Any other text may be read
//! by a shell, by systemd or by a tool, so all its flags and variables count. There quotes are dropped, not
//! obeyed: no value that is taken has a space, and flags often stand within quotes, as in `OPTIONS="--a 1 --b
//! 2"`.

use super::launch::{self, Launch, Start, Variables};
use super::script::{self, NOT_EXPORTED, Outcome};
use super::tokens::{Letter, Text, string};
use super::{
    Entry, Fate, Form, Malformed, SOURCE, Syntax, UNKNOWN_ARGUMENTS, is_unrendered, system_of, unit,
};
use std::collections::{BTreeMap, BTreeSet};

pub(super) const ENDS_EARLIER: &str = "the server's command ends before this line. A comment, an empty line \
    or a missing backslash can end it";

const JOINED: Fate = Fate::Refused(
    "the server refuses a flag with a space in its name",
    "write `--flag=value`, with each flag as an argument of its own",
);
const STRAY: Fate = Fate::Refused(
    "etcd refuses an argument that is no flag",
    "look for a space after a backslash, a comment, or a value with a space",
);

/// Parts of the names of flags that may be given several times. Of any other flag the last one counts.
const LISTS: [&str; 5] = ["join", "config", "meta", "label", UNKNOWN_ARGUMENTS];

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
    /// The line of a condition that decides some of it.
    pub(super) condition: Option<usize>,
}

impl Word {
    /// An empty word has no line of its own, and gets this one.
    pub(super) fn new(letters: &[Letter], line: usize) -> Self {
        Self {
            text: string(letters),
            line: letters.first().map_or(line, |first| first.line as usize),
            condition: letters.iter().find_map(|letter| Some(letter.condition? as usize)),
        }
    }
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
            push(&mut all, Word { text: word.to_owned(), line, condition: None });
        }
    }
    all
}

/// Adds a word. A list of members goes on after a comma, even in the next line.
fn push(all: &mut Vec<Word>, word: Word) {
    let is_member = word.text.contains("://") && !word.text.starts_with('-');
    match all.last_mut() {
        Some(list) if is_member && list.text.ends_with(',') => {
            list.text += &word.text;
            list.condition = list.condition.or(word.condition);
        }
        _ => all.push(word),
    }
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

/// The settings in a script or a unit, and what it does. Those of the first server that it starts get `part`
/// 1, those of the second `part` 2, and so on. A variable keeps a leading word such as `export ` as its
/// `frame`.
pub(super) fn script(letters: &[Letter]) -> Result<(Vec<Entry>, Outcome), Malformed> {
    let (text, first_line) = (string(letters), letters.first().map_or(1, |first| first.line as usize));
    if unit::is_unit(&text) {
        return Ok((unit::read(letters)?, Outcome::default()));
    }

    let outcome = script::follow(letters)?;
    let written = entries(&words(&text, first_line));
    let mut entries = match outcome.starts.is_empty() {
        true => without_server(written, &outcome, &text),
        false => [of_autopilot(&written), with_servers(written, &outcome)].concat(),
    };
    entries.extend(outcome.named.iter().map(|(name, line)| Entry::mention(name, *line)));
    for (path, line, is_exported) in &outcome.sources {
        let key = if *is_exported { "EnvironmentFile" } else { SOURCE };
        entries.push(Entry::new(Syntax::Shell, Form::Variable, key, path, *line));
    }

    let lines: Vec<&str> = text.lines().map(str::trim_start).collect();
    for entry in entries.iter_mut().filter(|entry| entry.form == Form::Variable) {
        let line = lines.get(entry.line.saturating_sub(first_line)).copied().unwrap_or_default();
        let frames = [unit::ENVIRONMENT, "export ", "-e ", "--env "];
        entry.frame = frames.into_iter().find(|word| line.starts_with(word)).unwrap_or_default().into();
    }
    Ok((entries, outcome))
}

/// The flags with which `autopilot set-config` has dead servers removed. They hold for the whole cluster.
fn of_autopilot(written: &[Entry]) -> Vec<Entry> {
    let keys = ["cleanup-dead-servers", "min-quorum", "dead-server-last-contact-threshold"];
    let flags = written.iter().filter(|entry| entry.form.is_flag() && keys.contains(&entry.key.as_str()));
    flags.map(|entry| Entry { part: 0, ..entry.clone() }).collect()
}

/// The settings that are written in a text which starts no server, such as an environment file or a script
/// that writes one. Of its own variables only the last values count.
fn without_server(mut written: Vec<Entry>, outcome: &Outcome, text: &str) -> Vec<Entry> {
    let is_script = text.starts_with("#!");
    let starts_service = is_script && text.contains("systemctl ");
    let last_lines = outcome.variables.values().flat_map(|variable| variable.value.iter());
    let conditions = BTreeMap::from_iter(last_lines.map(|letter| (letter.line as usize, letter.condition)));

    let mut part = 0;
    for entry in &mut written {
        part += usize::from(entry.form == Form::Program);
        entry.part = if entry.form == Form::Variable { 0 } else { part };

        let Some(holder) = outcome.assigned.get(&entry.line) else {
            entry.fate =
                outcome.condition(entry.line).filter(|_| entry.form != Form::Program).map(Fate::Conditional);
            continue;
        };
        let name = if entry.form == Form::Variable { &entry.key } else { holder };
        let Some(variable) = outcome.variables.get(name) else { continue };
        let is_used = outcome.expanded.contains(name) || entry.form != Form::Variable;
        entry.fate = match conditions.get(&entry.line) {
            Some(Some(line)) => Some(Fate::Conditional(*line as usize)),
            None if variable.line as usize != entry.line => Some(Fate::Replaced),
            _ if is_script && variable.barrier.is_some() && !is_used => Some(Fate::Lost(NOT_EXPORTED)),
            _ if starts_service && !is_used => {
                Some(Fate::Lost("systemd passes no variable of a script to a service"))
            }
            _ => None,
        };
        entry.holder = entry.form.is_flag().then(|| holder.clone());
    }
    written
}

/// What the servers of a script get, and the other settings in its assignments, with the reason why they
/// don't.
fn with_servers(written: Vec<Entry>, outcome: &Outcome) -> Vec<Entry> {
    let mut entries = of_starts(&outcome.starts);
    let received = BTreeSet::from_iter(entries.iter().map(|entry| (entry.line, entry.key.clone())));
    let has_unknown_arguments =
        entries.iter().any(|entry| entry.value.contains("$(") || entry.key == UNKNOWN_ARGUMENTS);

    let mut used_lines = BTreeSet::new();
    for start in &outcome.starts {
        let passed = start.variables.values().filter(|variable| variable.barrier.is_none());
        let letters =
            passed.flat_map(|variable| variable.value.iter()).chain(start.arguments.iter().flatten());
        used_lines.extend(letters.map(|letter| letter.line as usize));
    }

    let fate = |entry: &Entry| {
        if entry.form.is_flag() && outcome.orphans.contains(&entry.line) {
            return Some(Fate::Lost(ENDS_EARLIER));
        }
        let is_used = used_lines.contains(&entry.line);
        if entry.form != Form::Variable {
            outcome.assigned.get(&entry.line)?;
            let why = "the server's command does not get this value of the variable that holds it";
            return (entry.form.is_flag() && !is_used && !has_unknown_arguments).then_some(Fate::Lost(why));
        }

        outcome.assignments.get(&(entry.key.clone(), entry.line))?;
        let own = outcome.starts[0].variables.get(&entry.key);
        Some(match own {
            _ if is_used && outcome.expanded.contains(&entry.key) => Fate::Replaced,
            Some(own) if own.barrier.is_none() && (is_used || own.line as usize > entry.line) => {
                Fate::Replaced
            }
            _ => {
                let barrier = own.filter(|own| !own.value.is_empty()).and_then(|own| own.barrier);
                Fate::Lost(barrier.unwrap_or("this assignment is not in effect when the server starts"))
            }
        })
    };
    let others = written.into_iter().filter(|entry| !received.contains(&(entry.line, entry.key.clone())));
    entries.extend(others.filter_map(|entry| Some(Entry { fate: Some(fate(&entry)?), ..entry })));
    entries
}

/// What each start passes to its server. A script may start one server in several ways, and then only what
/// they have in common is certain.
fn of_starts(starts: &[Start]) -> Vec<Entry> {
    let settings = Vec::from_iter(starts.iter().map(Start::settings));
    let is_name = |entry: &&Entry| {
        entry.form == Form::Program || ["name", "node", "server", "ETCD_NAME"].contains(&entry.key.as_str())
    };
    let names = Vec::from_iter(
        settings.iter().map(|own| Vec::from_iter(own.iter().filter(is_name).map(|entry| &entry.value))),
    );
    let certain = Vec::from_iter(settings.iter().map(|own| {
        BTreeSet::from_iter(
            own.iter().filter(|entry| entry.fate.is_none()).map(|entry| (&entry.key, &entry.value)),
        )
    }));

    let mut entries = Vec::new();
    for (at, start) in starts.iter().enumerate() {
        let is_other_way =
            |other: &usize| names[*other] == names[at] && starts[*other].branches != start.branches;
        let other_ways = Vec::from_iter((0..starts.len()).filter(is_other_way));
        for entry in &settings[at] {
            // References may stand for the same value.
            let lacks_it = |other: &&usize| !certain[**other].contains(&(&entry.key, &entry.value));
            let other = other_ways.iter().find(lacks_it).filter(|_| !entry.value.contains('$'));
            let condition = other.and_then(|other| {
                let [own, other] = [&start.branches, &starts[*other].branches];
                own.iter().chain(other).find(|branch| !own.contains(branch) || !other.contains(branch))
            });
            let fate = entry.fate.or(condition.map(|branch| Fate::Conditional(branch.line as usize)));
            entries.push(Entry { part: at + 1, fate, ..entry.clone() });
        }
    }
    entries
}

/// The settings in a command that no shell has split, as in a unit or a container. It may hand a script to a
/// shell, also by the end of an earlier list: then it `follows_shell`.
pub(super) fn command(words: &[Text], follows_shell: bool) -> Result<Vec<Entry>, Malformed> {
    let texts = Vec::from_iter(words.iter().map(|word| string(word)));
    let line = words.iter().flatten().next().map_or(1, |first| first.line);
    let is_operand = |at: &usize| !texts[*at].starts_with('-');
    let is_script =
        follows_shell || texts.first().is_some_and(|first| first.contains([' ', '\n']) && is_operand(&0));
    let option =
        if is_script { Some(0) } else { texts.iter().position(|word| launch::introduces_script(word)) };

    // The words after a script are its arguments, and not the server's.
    if let Some(at) = option.and_then(|option| (option..words.len()).find(is_operand)) {
        let rest = if texts[at].contains("$@") { &words[at + 1..] } else { &[] };
        return Ok([script(&words[at])?.0, arguments(rest, line as usize, false)].concat());
    }
    Ok(match launch::launch(words, Variables::new(), line) {
        Some(Launch::Server(start)) => start.settings(),
        Some(Launch::Script(text, _)) => script(&text)?.0,
        None => arguments(words, line as usize, false),
    })
}

/// The settings in a server's arguments, as Go's package `flag` reads them. etcd takes nothing but flags.
pub(super) fn arguments(arguments: &[Text], line: usize, is_etcd: bool) -> Vec<Entry> {
    let mut all = Vec::new();
    arguments.iter().for_each(|argument| push(&mut all, Word::new(argument, line)));

    let mut found: Vec<Entry> = Vec::new();
    let mut is_strict = is_etcd;
    let mut rest = all.iter().peekable();
    while let Some(word) = rest.next() {
        let marked =
            |key, fate| Entry { fate, ..Entry::new(Syntax::Shell, Form::Flag, key, &word.text, word.line) };
        let name = word.text.split('=').next().unwrap_or_default();
        let is_flag = name.starts_with('-') && !name.trim_start_matches('-').is_empty();

        // What a variable or a template stands for may be a flag that takes the next word.
        is_strict &= is_flag || (word.condition.is_none() && !is_unrendered(&word.text));
        if !is_flag {
            found.extend(word.text.starts_with('$').then(|| marked(UNKNOWN_ARGUMENTS, None)));

            // A word before all flags may name the program once more, as after an image.
            let is_stray = is_strict && (!found.is_empty() || word.text.trim().is_empty());
            found.extend(is_stray.then(|| marked("", Some(STRAY))));
            continue;
        }
        if name.contains(char::is_whitespace) && word.condition.is_none() && !name.contains(['$', '{']) {
            found.push(marked("", Some(JOINED)));
            continue;
        }

        let value =
            rest.next_if(|next| name == word.text && is_value_of(name.trim_start_matches('-'), &next.text));
        let text = value.map(|value| value.text.as_str());
        let fate = word.condition.or(value.and_then(|value| value.condition)).map(Fate::Conditional);
        let own = match word.text.strip_prefix("-hcl") {
            // Consul's flag holds a piece of its configuration.
            Some(rest) => {
                let piece = text.unwrap_or(rest.trim_start_matches('=')).replace(['{', '}'], " ");
                entries(&words(&piece, word.line))
                    .into_iter()
                    .map(|entry| Entry { form: Form::Flag, ..entry })
                    .collect()
            }
            None => Vec::from_iter(setting(word, text)),
        };
        found.extend(own.into_iter().map(|entry| Entry { fate, ..entry }));
    }

    let mut later = BTreeMap::new();
    for entry in found.iter_mut().rev() {
        if !entry.key.is_empty() && !LISTS.iter().any(|word| entry.key.contains(word)) {
            let overriding = later.get(&entry.key).copied();
            entry.fate = overriding.or(entry.fate);
            later.insert(entry.key.clone(), overriding.or(entry.fate).unwrap_or(Fate::Replaced));
        }
    }
    found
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

        // Helm takes these as keys of its values.
        if ["--set", "--set-string"].contains(&before) {
            let pairs = word.text.split(',').filter_map(|pair| pair.split_once('='));
            entries.extend(
                pairs.map(|(key, value)| Entry::new(Syntax::Shell, Form::Key, key, value, word.line)),
            );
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
