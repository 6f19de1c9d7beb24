//! TOML.

use super::{Entry, Form, Malformed, Syntax, check_key, joined};
use toml::de::{DeTable, DeValue};

pub(super) fn read(text: &str) -> Result<Vec<Entry>, Malformed> {
    // The parser gives places as offsets in bytes.
    let line_ends: Vec<usize> = text.match_indices('\n').map(|(offset, _)| offset).collect();
    let line_at = |offset: usize| 1 + line_ends.partition_point(|end| *end < offset);

    let top = DeTable::parse(text).map_err(|error| Malformed {
        line: line_at(error.span().map_or(0, |span| span.start)),
        message: error.message().into(),
    })?;

    let mut entries = Vec::new();
    let mut tables = vec![(String::new(), top.get_ref())];
    while let Some((section, table)) = tables.pop() {
        for (key, value) in table {
            let key = joined(&section, key.get_ref());
            let line = line_at(value.span().start);
            check_key(&key, line)?;

            let entry = |form, written: &str| Entry::new(Syntax::Toml, form, &key, written, line);
            match value.get_ref() {
                DeValue::Table(inner) => {
                    entries.push(entry(Form::Section, ""));
                    tables.push((key, inner));
                }
                DeValue::String(unquoted) => {
                    entries.push(Entry { is_quoted: true, ..entry(Form::Key, unquoted) })
                }
                _ => entries.push(entry(Form::Key, &text[value.span()])),
            }
        }
    }
    Ok(entries)
}
