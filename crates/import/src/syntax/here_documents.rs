//! The configuration files that a script writes, as in `cat > a.hcl <<EOF`.

use super::comments::without_comment;
use super::{Entry, Fate, Form, Malformed, Syntax, TEMPLATE, UNREAD, shell, tokens};
use std::collections::BTreeMap;

/// The number of the first part that is a here-document. The parts of commands count up from 0, and those of
/// commands within values down from `usize::MAX`.
pub(super) const FIRST_PART: usize = usize::MAX / 2;

/// Keys at the top of etcd's configuration file.
const KEYS_OF_ETCD: [&str; 5] =
    ["name", "data-dir", "initial-cluster", "heartbeat-interval", "election-timeout"];

/// A file that a script writes.
pub(crate) struct Written<'a> {
    path: &'a str,
    /// Whether Squall has read the text that goes into it.
    pub(crate) is_read: bool,
}

impl Written<'_> {
    /// Whether this path names the file, or the folder of a configuration file. A variable within the name of
    /// a file stands for any text.
    pub(crate) fn is_at(&self, path: &str) -> bool {
        let [own, path] = [self.path, path].map(|path| path.replace(['"', '\'', '{', '}'], ""));
        let (folder, own_name) = own.rsplit_once('/').unwrap_or(("", &own));
        let name = path.rsplit('/').next().unwrap_or_default();

        let is_in_folder = !folder.is_empty() && folder == path.trim_end_matches('/');
        let fits_pattern = name.split_once('$').is_some_and(|(start, variable)| {
            let end = variable.trim_start_matches(|letter: char| letter.is_alphanumeric() || letter == '_');
            !end.is_empty() && own_name.starts_with(start) && own_name.ends_with(end)
        });
        name == own_name || fits_pattern || (is_in_folder && Syntax::by_ending(own_name).is_some())
    }
}

/// The settings in a script. Each configuration file that it writes is a part of its own.
pub(super) fn script(text: &str) -> Result<Vec<Entry>, Malformed> {
    let (rest, written, _) = read(text);
    let (mut entries, outcome) = shell::script(&tokens::letters(&rest, 1))?;
    let condition = |entry: &Entry| outcome.condition(entry.line).filter(|_| entry.key != UNREAD);
    entries.extend(
        written.into_iter().map(|entry| Entry { fate: condition(&entry).map(Fate::Conditional), ..entry }),
    );
    Ok(entries)
}

/// The files that the commands in a text write, also if they stand within YAML.
pub(crate) fn written<'a>(file: &str, text: &'a str) -> Vec<Written<'a>> {
    let read_lines = if Syntax::detect(file, text) == Syntax::Shell { read(text).2 } else { Vec::new() };
    let all = text.lines().zip(1..).map(|(command, line)| Written {
        path: target(without_comment(command)),
        is_read: read_lines.binary_search(&line).is_ok(),
    });
    all.filter(|written| !written.path.is_empty()).collect()
}

/// A script without the configuration files in it, the settings of those, and the lines of the commands whose
/// here-documents were read.
fn read(text: &str) -> (String, Vec<Entry>, Vec<usize>) {
    let mut read_lines = Vec::new();
    let mut lines: Vec<&str> = text.lines().collect();
    let mut latest = BTreeMap::new();
    let mut written = Vec::new();

    let mut next = 0;
    while let Some(&command) = lines.get(next) {
        next += 1;
        let Some(mark) = end_mark(command) else { continue };
        let first = next;

        // Without its end mark a here-document takes the rest of the script.
        let Some(length) = lines[first..].iter().position(|line| line.trim() == mark) else { break };
        next += length + 1;

        let file = target(command);
        let text = lines[first..first + length].join("\n");
        let syntax = Syntax::detect(file, &text);
        let Ok(entries) = syntax.read_outer(&text).or_else(|_| syntax.read_outer(&without_variables(&text)))
        else {
            // Any other text, such as the script's help, holds no settings.
            if Syntax::by_ending(file).is_some() {
                written.push(Entry::new(Syntax::Shell, Form::Section, UNREAD, "", first));
            }
            continue;
        };

        // Flags and variables are read with the rest of the script.
        let is_part = may_configure_server(file, syntax, &entries);
        read_lines.extend((is_part || syntax == Syntax::Shell).then_some(first));
        if !is_part {
            continue;
        }
        lines[first..first + length].fill("");

        // A script may write the same path on several machines, so only appending continues a file.
        let appends = command.contains(">>") || command.contains("tee -a");
        let number = latest.get(file).copied().filter(|_| appends).unwrap_or(first);
        latest.insert(file, number);
        let placed = |entry: Entry| Entry { line: first + entry.line, part: FIRST_PART + number, ..entry };
        written.extend(entries.into_iter().map(placed));
    }

    (lines.join("\n"), written, read_lines)
}

/// The word that ends the here-document of a command: `EOF` for `cat <<-'EOF'`.
fn end_mark(command: &str) -> Option<&str> {
    let (before, after) = command.split_once("<<")?;
    let rest = after.trim_start_matches(['-', ' ', '\'', '"', '\\']);
    let mark = rest.split(|letter: char| letter.is_whitespace() || "'\";|&<>()".contains(letter)).next()?;

    // Before a number or a variable, `<<` is a shift.
    let is_word = mark.starts_with(|letter: char| !letter.is_ascii_digit() && !"$=:".contains(letter));
    (is_word && !before.trim_start().starts_with('#')).then_some(mark)
}

/// The first word of a command that may be the file that it writes; empty if there is none.
fn target(command: &str) -> &str {
    let after = command.split_once("tee ").or_else(|| command.split_once('>')).unwrap_or_default().1;
    let mut words = after.split_whitespace().map(|word| word.trim_matches(['>', '"', '\'']));
    words.find(|word| !word.is_empty() && !word.starts_with('-')).unwrap_or_default()
}

/// Whether a here-document with these entries may be the configuration file of a server.
fn may_configure_server(file: &str, syntax: Syntax, entries: &[Entry]) -> bool {
    match syntax {
        Syntax::Shell => false,
        // Only etcd reads YAML. Other documents are manifests, or the values of any chart.
        Syntax::Yaml => {
            entries.iter().any(|entry| KEYS_OF_ETCD.contains(&entry.key.as_str()))
                && entries.iter().all(|entry| entry.part == entries[0].part)
        }
        // A list of variables is valid HCL too.
        Syntax::Hcl => file.ends_with(".hcl") || entries.iter().any(|entry| entry.form == Form::Section),
        Syntax::Toml => true,
    }
}

/// A text in which each `$NAME`, `${NAME}` and `$(command)` is the word for the action of a template.
fn without_variables(text: &str) -> String {
    let mut pieces = text.split('$');
    let mut plain = pieces.next().unwrap_or_default().to_owned();
    for piece in pieces {
        let rest = match piece.strip_prefix(['{', '(']) {
            Some(inner) => inner.split_once(['}', ')']).map_or(inner, |(_, rest)| rest),
            None => piece.trim_start_matches(|letter: char| letter.is_alphanumeric() || letter == '_'),
        };
        plain += TEMPLATE;
        plain += rest;
    }
    plain
}
