//! Configurations that stand within a value, as in config maps, Helm values and the resources of operators.

use super::{Entry, Form, Style, Syntax, frame_below, indentation};

/// The settings within the value of an entry, or else the entry itself.
///
/// If the YAML key `tikv.config` holds a TOML text with `prevote = true` below `[raftstore]`, the result has
/// an entry with the key `tikv.config.raftstore.prevote`.
pub(super) fn opened(outer: Entry) -> Vec<Entry> {
    let text = match outer.syntax {
        // Escapes are as they were written.
        Syntax::Hcl => outer.value.replace("\\n", "\n").replace("\\\"", "\""),
        _ => outer.value.clone(),
    };

    let begins_with_flag = text.starts_with('-') && text.contains([' ', '=']);
    let is_line_of_flags = begins_with_flag || text.contains(" --");
    let may_hold_settings = text.contains('\n') || text.starts_with('{') || is_line_of_flags;
    if outer.form != Form::Key || !may_hold_settings {
        return vec![outer];
    }

    // A syntax error is no mistake here, since the value may be any text, such as a certificate.
    let inner = Syntax::detect(&outer.key, &text).read_outer(&text).unwrap_or_default();
    if inner.is_empty() {
        return vec![outer];
    }

    // Each line of a Procfile starts a server of its own. The number of its part counts down from
    // `usize::MAX`, so that it differs from the parts of the outer file.
    let is_command = !text.contains('\n') && inner[0].form == Form::Program;
    let part = if is_command { usize::MAX - outer.line } else { outer.part };

    // A file within YAML is written as a block. Flags within a value have no lines of their own.
    let is_block = outer.syntax == Syntax::Yaml && outer.style == Style::Plain && !is_line_of_flags;
    let name = outer.key.rsplit('.').next().unwrap_or_default();
    let block = if is_block { frame_below(&outer.frame, name, " |") } else { String::new() };

    // Each inner entry gets its key and line in the outer file. Its frame, the text that leads up to it, gets
    // the outer sections and their indentation.
    let placed = |entry: Entry| Entry {
        frame: format!("{block}{}", entry.frame.replace('\n', &format!("\n{}", indentation(&block)))),
        key: format!("{}.{}", outer.key, entry.key),
        outer: outer.key.len() + 1,
        line: outer.line + entry.line - 1,
        part,
        ..entry
    };
    inner.into_iter().map(placed).collect()
}
