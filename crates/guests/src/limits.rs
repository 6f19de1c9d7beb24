//! The limits of a module's size, stack and memory. Those of its work are in `work_budget`, and those of its
//! files in `file_system`.

use wasmtime::{ResourceLimiter, Result};

pub(super) const MIB: u64 = 1 << 20;

/// Maximum size of a module's file, in bytes.
pub(super) const MOST_MODULE_BYTES: u64 = 128 * MIB;

/// Maximum number of memories of a module. Each reserves gigabytes of address space for each server.
pub(super) const MOST_MEMORIES: u32 = 16;

/// Maximum size of the call stack in bytes, as `code` counts them.
pub(super) const MOST_STACK: u64 = MIB;

/// The machine's stack that a module may use, in bytes: enough for [`MOST_STACK`], and within the 2 MiB of a
/// Rust thread.
pub(super) const MACHINE_STACK: usize = 3 << 19;

/// Maximum size of all memories of a server together, in bytes.
const MOST_MEMORY: u64 = 512 * MIB;

/// Maximum number of elements in all tables of a server together.
const MOST_ELEMENTS: u64 = 1 << 20;

/// Refuses memory beyond the limits, and remembers that it did.
#[derive(Clone, Debug, Default)]
pub(super) struct Limits {
    memory: u64,
    elements: u64,
    /// Names the limit that the first refused request exceeded.
    pub(super) exceeded: Option<String>,
}

impl ResourceLimiter for Limits {
    fn memory_growing(&mut self, current: usize, desired: usize, maximum: Option<usize>) -> Result<bool> {
        let limit = || format!("{} MiB of memory for a server", MOST_MEMORY / MIB);
        Ok(grow(&mut self.memory, MOST_MEMORY, (current, desired, maximum), &mut self.exceeded, limit))
    }

    fn table_growing(&mut self, current: usize, desired: usize, maximum: Option<usize>) -> Result<bool> {
        let limit = || format!("{MOST_ELEMENTS} table elements for a server");
        Ok(grow(&mut self.elements, MOST_ELEMENTS, (current, desired, maximum), &mut self.exceeded, limit))
    }
}

/// Adds the growth to `used`, unless it exceeds `most` or the module's own maximum.
fn grow(
    used: &mut u64,
    most: u64,
    (current, desired, maximum): (usize, usize, Option<usize>),
    exceeded: &mut Option<String>,
    limit: impl FnOnce() -> String,
) -> bool {
    let total = used.saturating_add((desired - current) as u64);
    if total > most {
        exceeded.get_or_insert_with(limit);
        return false;
    }
    let is_allowed = maximum.is_none_or(|maximum| desired <= maximum);
    if is_allowed {
        *used = total;
    }
    is_allowed
}
