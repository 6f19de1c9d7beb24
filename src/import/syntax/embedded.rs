//! Configurations that stand within a value, as in config maps, Helm values and the resources of operators.

use super::{Entry, Form, Syntax};

/// The settings within the value of an entry, or else the entry itself.
pub(super) fn opened(outer: Entry) -> Vec<Entry> {
    let text = match outer.syntax {
        // Escapes are as they were written.
        Syntax::Hcl => outer.value.replace("\\n", "\n").replace("\\\"", "\""),
        _ => outer.value.clone(),
    };
    let is_line_of_flags = text.contains(" --") || text.starts_with('-') && text.contains([' ', '=']);
    let may_hold_settings = text.contains('\n') || text.starts_with('{') || is_line_of_flags;
    if outer.form != Form::Key || !may_hold_settings {
        return vec![outer];
    }
    let inner = Syntax::detect(&outer.key, &text).read_outer(&text).unwrap_or_default();
    if inner.is_empty() {
        return vec![outer];
    }
    // Each line of a Procfile starts a server of its own.
    let is_command = !text.contains('\n') && inner[0].form == Form::Program;
    let part = if is_command { usize::MAX - outer.line } else { outer.part };
    let placed = |entry: Entry| Entry {
        key: format!("{}.{}", outer.key, entry.key),
        outer: outer.key.len() + 1,
        line: outer.line + entry.line - 1,
        part,
        ..entry
    };
    inner.into_iter().map(placed).collect()
}
