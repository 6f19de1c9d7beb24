//! The state of an initialised instance, from which others start: the changed pages of its memory, its
//! globals, its clock and its descriptors.

use crate::prepare::name_of_global;
use crate::wasi::{Descriptors, Host};
use wasmtime::{Global, Instance, Memory, Result, Store, Val};

/// Memories are compared in pieces of this size, a page of the machine.
const PIECE: usize = 1 << 12;

/// The size of a page of a module's memory.
const PAGE: usize = 1 << 16;

/// An initialised instance.
pub(super) struct Image {
    /// The size of its memory.
    pages: u64,
    /// The parts of its memory that differ from a new instance's, by offset.
    changes: Vec<(usize, Vec<u8>)>,
    globals: Vec<Val>,
    now: u64,
    descriptors: Descriptors,
}

impl Image {
    /// The image of an instance, given the content of its memory when it was new.
    pub(super) fn of(store: &mut Store<Host>, (instance, memory): (&Instance, &Memory), new: &[u8]) -> Self {
        let now = memory.data(&*store);
        let pages = (now.len() / PAGE) as u64;
        let mut changes: Vec<(usize, Vec<u8>)> = Vec::new();
        for (number, piece) in now.chunks(PIECE).enumerate() {
            let at = number * PIECE;
            let is_same = match new.get(at..at + piece.len()) {
                Some(before) => before == piece,
                None => piece.iter().all(|byte| *byte == 0),
            };
            match changes.last_mut() {
                _ if is_same => {}
                Some((start, bytes)) if *start + bytes.len() == at => bytes.extend_from_slice(piece),
                _ => changes.push((at, piece.to_vec())),
            }
        }
        let globals = exposed_globals(store, instance);
        let globals = globals.iter().map(|global| global.get(&mut *store)).collect();
        let host = store.data();
        Self { pages, changes, globals, now: host.now(), descriptors: host.descriptors.clone() }
    }

    /// Copies the image into a new instance.
    ///
    /// # Errors
    /// If the image exceeds the instance's limit of memory.
    pub(super) fn put(&self, store: &mut Store<Host>, instance: &Instance, memory: &Memory) -> Result<()> {
        let more = self.pages - memory.size(&*store);
        memory.grow(&mut *store, more)?;
        let bytes = memory.data_mut(&mut *store);
        for (at, changed) in &self.changes {
            bytes[*at..*at + changed.len()].copy_from_slice(changed);
        }
        for (global, value) in exposed_globals(store, instance).iter().zip(&self.globals) {
            global.set(&mut *store, *value)?;
        }
        let host = store.data_mut();
        host.advance_to(self.now);
        host.descriptors.clone_from(&self.descriptors);
        Ok(())
    }
}

fn exposed_globals(store: &mut Store<Host>, instance: &Instance) -> Vec<Global> {
    (0..).map_while(|number| instance.get_global(&mut *store, &name_of_global(number))).collect()
}
