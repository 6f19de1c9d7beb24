//! TOML.

use super::{Entry, Form, Malformed, Syntax, check_key, joined};
use toml::de::{DeTable, DeValue};

pub(super) fn read(text: &str) -> Result<Vec<Entry>, Malformed> {
    let ends: Vec<usize> = text.match_indices('\n').map(|(at, _)| at).collect();
    let line = |at: usize| 1 + ends.partition_point(|end| *end < at);
    let top = DeTable::parse(text).map_err(|error| Malformed {
        line: line(error.span().map_or(0, |span| span.start)),
        message: error.message().into(),
    })?;
    let mut entries = Vec::new();
    let mut tables = vec![(String::new(), top.get_ref())];
    while let Some((section, table)) = tables.pop() {
        for (key, value) in table {
            let (key, line) = (joined(&section, key.get_ref()), line(value.span().start));
            check_key(&key, line)?;
            let (form, written) = match value.get_ref() {
                DeValue::Table(inner) => {
                    tables.push((key.clone(), inner));
                    (Form::Section, "")
                }
                DeValue::String(value) => (Form::Key, value.as_ref()),
                _ => (Form::Key, &text[value.span()]),
            };
            entries.push(Entry::new(Syntax::Toml, form, &key, written, line));
        }
    }
    Ok(entries)
}
