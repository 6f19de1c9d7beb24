//! What an instance is once it is initialised, so that others need not do that again: the changed pages of its memory, its globals,
//! its clock and its descriptors.

use crate::prepare::name_of_global;
use crate::wasi::{Descriptors, Host};
use wasmtime::{Global, Instance, Memory, Result, Store, Val};

/// The pieces in which a memory is compared: pages of the machine.
const PIECE: usize = 1 << 12;

/// The size of a page of a module's memory.
const PAGE: usize = 1 << 16;

/// An initialised instance.
pub(super) struct Image {
    /// The size of its memory.
    pages: u64,
    /// What its memory holds otherwise than that of a new instance, by its places.
    changes: Vec<(usize, Vec<u8>)>,
    globals: Vec<Val>,
    now: u64,
    descriptors: Descriptors,
}

impl Image {
    /// What became of an instance whose memory held this when it was new.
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

    /// Makes a new instance into this one.
    ///
    /// # Errors
    /// If it may not have so much memory.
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
