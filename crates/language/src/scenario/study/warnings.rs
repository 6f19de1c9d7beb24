//! The warnings about the scenarios of cells. Each is shown once, with the number of cells that have it.

use super::{Traced, prefix};
use crate::scenario::notes::Notes;
use squall_core::collections::SortedMap;

/// The warnings, by their places and messages.
#[derive(Default)]
pub(super) struct Doubts(SortedMap<(usize, String), Doubt>);

/// A warning, the first cell that has it, and how many have.
struct Doubt {
    traced: Traced,
    about: Option<String>,
    cells: usize,
}

impl Doubts {
    /// Takes a warning of a cell.
    pub(super) fn add(&mut self, traced: Traced, about: Option<&str>) {
        let key = traced.key();
        self.0
            .get_or_insert_with(key, || Doubt { traced, about: about.map(str::to_owned), cells: 0 })
            .cells += 1;
    }

    /// Notes them all, for a grid with this number of cells.
    pub(super) fn note(self, cells: usize, notes: &mut Notes<'_>) {
        for (_, Doubt { traced, about, cells: of }) in self.0 {
            let about = match about.as_deref() {
                Some(first) if of > 1 && of < cells => {
                    format!("in {of} of {cells} cells, first {}", prefix(Some(first)))
                }
                about if of == 1 && cells > 1 => prefix(about),
                _ => String::new(),
            };
            notes.doubt(traced.with_prefix(&about));
        }
    }
}
