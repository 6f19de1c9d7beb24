//! The parts of a node's storage that a fault can damage.

/// A part of what a replica has stored.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DiskPart {
    /// The latest snapshot.
    Snapshot,
    /// The entries that were written last.
    LogTail,
}
