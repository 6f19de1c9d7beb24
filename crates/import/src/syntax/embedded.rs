//! Configurations that stand within a value, as in config maps, Helm values and the resources of operators.

use super::{Entry, Fate, Form, Syntax, TEMPLATE, indentation};

/// The settings within the value of an entry, or else the entry itself.
///
/// If the YAML key `tikv.config` holds a TOML text with `prevote = true` below `[raftstore]`, the result has
/// an entry with the key `tikv.config.raftstore.prevote`.
pub(super) fn opened(outer: Entry) -> Vec<Entry> {
    let text = outer.value.as_str();
    let begins_with_flag = text.starts_with('-') && text.contains([' ', '=']);
    let is_line_of_flags = begins_with_flag || text.contains(" --");
    let may_hold_settings = text.contains('\n') || text.starts_with('{') || is_line_of_flags;
    if outer.form != Form::Key || !may_hold_settings {
        return vec![outer];
    }

    // A syntax error is no mistake here, since the value may be any text, such as a certificate.
    let read = |text: &str| Syntax::detect(&outer.key, text).read_outer(text);
    let inner = read(text).or_else(|_| read(&without_templates(text))).unwrap_or_default();
    if inner.is_empty() {
        return vec![outer];
    }

    // Each line of a Procfile starts a server of its own. The number of its part counts down from
    // `usize::MAX`, so that it differs from the parts of the outer file.
    let is_command = !text.contains('\n') && inner[0].form == Form::Program;
    let part = if is_command { usize::MAX - outer.line } else { outer.part };

    // A file within YAML is written as a block. Flags within a value have no lines of their own.
    let is_flags = is_line_of_flags && inner[0].syntax == Syntax::Shell;
    let block = if is_flags { "" } else { outer.block.as_str() };
    let within_block =
        |frame: &str| format!("{block}{}", frame.replace('\n', &format!("\n{}", indentation(block))));

    // In quotes, lines are separated by escapes.
    let outer_line = |line: usize| if outer.is_quoted { outer.line } else { outer.line + line - 1 };

    // Each inner entry gets its key and line in the outer file. Its frame, the text that leads up to it, gets
    // the outer sections and their indentation.
    let placed = |entry: Entry| Entry {
        frame: within_block(&entry.frame),
        block: within_block(&entry.block),
        is_for_others: outer.is_for_others || entry.is_for_others,
        key: if entry.key.is_empty() { outer.key.clone() } else { format!("{}.{}", outer.key, entry.key) },
        outer: outer.key.len() + usize::from(!entry.key.is_empty()),
        line: outer_line(entry.line),
        fate: match entry.fate {
            Some(Fate::Conditional(line)) => Some(Fate::Conditional(outer_line(line))),
            fate => fate.or(outer.fate),
        },
        part,
        ..entry
    };
    inner.into_iter().map(placed).collect()
}

/// A text without the `{{ actions }}` of Helm or Ansible. A line of its own is left empty. Any other
/// action becomes a word, which is an error if its value is needed.
pub(crate) fn without_templates(text: &str) -> String {
    let plain = |line: &str| {
        let (before, rest) = line.split_once("{{")?;
        let (_, after) = rest.rsplit_once("}}")?;
        let is_alone = before.trim().is_empty() && after.trim().is_empty();
        Some(if is_alone { String::new() } else { format!("{before}{TEMPLATE}{after}") })
    };

    let mut lines: Vec<String> = Vec::new();
    for line in text.lines() {
        // An empty line would end a command that goes on after the action.
        let above = lines.last().filter(|above| above.ends_with('\\'));
        lines.push(match (plain(line), above) {
            (Some(rest), Some(above)) if rest.is_empty() => format!("{}\\", indentation(above)),
            (rest, _) => rest.unwrap_or_else(|| line.into()),
        });
    }
    lines.join("\n") + "\n"
}
