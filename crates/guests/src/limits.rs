//! How much a guest may have.

use wasmtime::{ResourceLimiter, Result};

/// The most memory of an instance, in bytes.
const MOST_MEMORY: usize = 1 << 29;

/// Maximum number of turns of all loops in one step: about a second of work.
pub(super) const FUEL: i32 = 250_000_000;

/// Refuses memory beyond the limit, and remembers that it did.
#[derive(Debug, Default)]
pub(super) struct Limits {
    pub(super) wants_too_much: bool,
}

impl ResourceLimiter for Limits {
    fn memory_growing(&mut self, _: usize, desired: usize, _: Option<usize>) -> Result<bool> {
        self.wants_too_much = desired > MOST_MEMORY;
        Ok(!self.wants_too_much)
    }

    fn table_growing(&mut self, _: usize, desired: usize, _: Option<usize>) -> Result<bool> {
        Ok(desired < 1 << 20)
    }
}
