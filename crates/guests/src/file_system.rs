//! The files of one server. Each file and folder has two contents: the current one, and the one that was
//! synced.
//!
//! Each sync is a write of all synced contents to the server's disk (`format`). So they stall, tear and rot
//! with that write, and a restart finds nothing that was not synced. Paths and the operations on names are in
//! `names`.

mod format;
mod names;
#[cfg(test)]
mod tests;

use crate::fuel;
use crate::limits::MIB;
use std::cell::Cell;
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;

/// The number of a file or folder.
pub(super) type Inode = u64;

/// The folder that holds all others.
pub(super) const ROOT: Inode = 1;

/// Maximum size of all files together, in bytes.
const CAPACITY: u64 = 256 * MIB;

/// Maximum number of names in all folders together.
const MOST_NAMES: u64 = 1 << 14;

/// So few files and folders are not worth a search for unused ones.
const FEW_ITEMS: usize = 16;

/// What makes the name of a file durable.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Naming {
    /// Any sync does, as in a file system with one journal.
    Journaled,
    /// Only a sync of its folder does.
    Posix,
}

/// Why an operation fails, by the numbers of WASI.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Errno {
    Again = 6,
    BadFile = 8,
    Exists = 20,
    IllegalBytes = 25,
    Invalid = 28,
    IsFolder = 31,
    TooManyDescriptors = 33,
    NameTooLong = 37,
    NotFound = 44,
    NoSpace = 51,
    NoFolder = 54,
    NotEmpty = 55,
    NoSocket = 57,
    NotSupported = 58,
    NotPermitted = 63,
    NoSeek = 70,
    NotCapable = 76,
}

/// What an inode holds.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Content {
    File(Vec<u8>),
    Folder(Names),
}

pub(super) type Names = BTreeMap<String, Link>;

/// What a name in a folder stands for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Link {
    pub(super) inode: Inode,
    /// Rises with each new name. A folder is listed in this order, so a change in between makes a reader miss
    /// no other name.
    pub(super) serial: u64,
}

/// A file or folder.
#[derive(Clone, Debug)]
pub(super) struct Item {
    pub(super) current: Content,
    synced: Content,
    /// The number of its current names.
    pub(super) links: u64,
    /// The folder in which it last got a name.
    pub(super) parent: Inode,
    /// The number of its descriptors.
    opened: u32,
    /// The times of its last access, modification and change of status, in nanoseconds. They are 0 after a
    /// restart.
    pub(super) times: [u64; 3],
}

/// An amount of space.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
struct Space {
    bytes: u64,
    names: u64,
}

/// A folder, and a path from there.
pub(super) type Path<'a> = (Inode, &'a str);

/// Files and folders.
///
/// - `items` has all that a current or synced folder or a descriptor names. Others are freed when space is
///   short, or when the number of items has doubled.
/// - `used` is the sum of their spaces.
#[derive(Clone, Debug)]
pub(super) struct FileSystem {
    naming: Naming,
    items: BTreeMap<Inode, Item>,
    used: Space,
    /// The number of items that were in use when unused ones were last freed.
    items_in_use: usize,
    last_serial: u64,
    /// What each sync of this step has to write. Syncs that change nothing share it with the one before.
    writes: VecDeque<Arc<Vec<u8>>>,
    /// The size of the distinct ones.
    waiting: u64,
    /// The fuel that operations have used, and that is not paid yet.
    work: Cell<u64>,
    /// The time that changes are stamped with.
    pub(super) now: u64,
}

impl Content {
    fn len(&self) -> u64 {
        match self {
            Self::File(bytes) => bytes.len() as u64,
            Self::Folder(names) => names.len() as u64,
        }
    }

    /// The fuel that it takes to copy it.
    fn cost(&self) -> u64 {
        fuel::NAME + self.len() * if matches!(self, Self::File(_)) { fuel::BYTE } else { fuel::NAME }
    }
}

impl Item {
    fn new(content: Content, now: u64) -> Self {
        Self { synced: content.clone(), current: content, links: 0, parent: ROOT, opened: 0, times: [now; 3] }
    }

    pub(super) fn is_folder(&self) -> bool {
        matches!(self.current, Content::Folder(_))
    }

    /// The size of a file in bytes; 0 for a folder.
    pub(super) fn size(&self) -> u64 {
        if self.is_folder() { 0 } else { self.current.len() }
    }

    /// The space that it takes. Synced content takes space until another sync replaces it.
    fn space(&self) -> Space {
        let most = self.current.len().max(self.synced.len());
        if self.is_folder() { Space { bytes: 0, names: most } } else { Space { bytes: most, names: 0 } }
    }
}

impl FileSystem {
    pub(super) fn item(&self, inode: Inode) -> &Item {
        &self.items[&inode]
    }

    /// Changes an item, and keeps count of the space.
    fn change<T>(&mut self, inode: Inode, change: impl FnOnce(&mut Item) -> T) -> T {
        let item = self.items.get_mut(&inode).expect("an item that is in use is kept");
        let before = item.space();
        let result = change(item);
        let after = item.space();
        self.used.bytes = self.used.bytes - before.bytes + after.bytes;
        self.used.names = self.used.names - before.names + after.names;
        result
    }

    /// Notes that a descriptor names an item, which is kept until it is closed.
    pub(super) fn open(&mut self, inode: Inode) {
        self.change(inode, |item| item.opened += 1);
    }

    pub(super) fn close(&mut self, inode: Inode) {
        // The root is open from the start.
        self.change(inode, |item| item.opened = item.opened.saturating_sub(1));
    }

    /// Sets the times of access and of modification that are given.
    pub(super) fn set_times(&mut self, inode: Inode, [accessed, modified]: [Option<u64>; 2]) {
        let now = self.now;
        self.change(inode, |Item { times, .. }| {
            *times = [accessed.unwrap_or(times[0]), modified.unwrap_or(times[1]), now];
        });
    }

    /// The bytes of a file.
    pub(super) fn read(&self, inode: Inode) -> Result<&[u8], Errno> {
        match &self.item(inode).current {
            Content::File(bytes) => Ok(bytes),
            Content::Folder(_) => Err(Errno::IsFolder),
        }
    }

    pub(super) fn write(&mut self, inode: Inode, offset: u64, bytes: &[u8]) -> Result<(), Errno> {
        let (end, length) = (offset.saturating_add(bytes.len() as u64), self.read(inode)?.len() as u64);
        if !bytes.is_empty() {
            self.resize(inode, end.max(length))?;
            self.change_file(inode, |file| file[offset as usize..end as usize].copy_from_slice(bytes));
        }
        Ok(())
    }

    /// Cuts a file, or fills it with zeros.
    pub(super) fn resize(&mut self, inode: Inode, length: u64) -> Result<(), Errno> {
        let before = self.read(inode)?.len() as u64;
        self.make_room(Space { bytes: length.saturating_sub(self.item(inode).space().bytes), names: 0 })?;
        self.charge(length.saturating_sub(before) * fuel::BYTE);
        self.change_file(inode, |file| {
            file.resize(length as usize, 0);
            if length < before {
                file.shrink_to_fit();
            }
        });
        if length < before {
            // Growing again may move the file.
            self.charge(length);
        }
        self.set_times(inode, [None, Some(self.now)]);
        Ok(())
    }

    fn change_file(&mut self, inode: Inode, change: impl FnOnce(&mut Vec<u8>)) {
        self.change(inode, |item| {
            if let Content::File(bytes) = &mut item.current {
                change(bytes);
            }
        });
    }

    /// Makes an item's content durable, by a write that [`Self::take_write`] returns.
    pub(super) fn sync(&mut self, inode: Inode) {
        self.charge(self.items.len() as u64 * fuel::NAME / 8);
        let is_journaled = self.naming == Naming::Journaled;
        let covered =
            self.items.iter().filter(|(other, item)| **other == inode || is_journaled && item.is_folder());
        let mut has_changed = false;
        for inode in covered.map(|(inode, _)| *inode).collect::<Vec<_>>() {
            self.charge(self.item(inode).current.cost());
            if self.item(inode).synced != self.item(inode).current {
                self.change(inode, |item| item.synced = item.current.clone());
                has_changed = true;
            }
        }
        let write = self.writes.back().filter(|_| !has_changed).cloned().unwrap_or_else(|| {
            let write = self.encode();
            self.waiting += write.len() as u64;
            Arc::new(write)
        });
        self.writes.push_back(write);
    }

    /// What the next sync of this step has to write.
    pub(super) fn take_write(&mut self) -> Option<Arc<Vec<u8>>> {
        let write = self.writes.pop_front()?;
        if !self.writes.front().is_some_and(|next| Arc::ptr_eq(next, &write)) {
            self.waiting -= write.len() as u64;
        }
        Some(write)
    }

    pub(super) fn has_writes(&self) -> bool {
        !self.writes.is_empty()
    }

    /// The bytes that are kept for the syncs of this step.
    pub(super) fn waiting_bytes(&self) -> u64 {
        self.waiting
    }

    /// The fuel that operations have used since the last call.
    pub(super) fn take_work(&self) -> u64 {
        self.work.take()
    }

    fn charge(&self, fuel: u64) {
        self.work.set(self.work.get() + fuel);
    }

    /// Makes sure that this much more space is there.
    fn make_room(&mut self, more: Space) -> Result<(), Errno> {
        let fits = |used: Space| {
            more.bytes <= CAPACITY.saturating_sub(used.bytes)
                && more.names <= MOST_NAMES.saturating_sub(used.names)
        };

        // Each sync looks at all items, so deleted ones would make a server ever slower.
        let has_doubled = self.items.len() > 2 * self.items_in_use.max(FEW_ITEMS);
        if !fits(self.used) || has_doubled {
            self.free_unused();
        }
        if fits(self.used) { Ok(()) } else { Err(Errno::NoSpace) }
    }

    fn free_unused(&mut self) {
        self.charge(self.items.len() as u64 * fuel::NAME);
        let open = self.items.iter().filter(|(_, item)| item.opened > 0).map(|(inode, _)| *inode);
        let used = self.reachable(open.chain([ROOT]).collect(), |item| [&item.current, &item.synced]);
        self.items.retain(|inode, _| used.contains(inode));
        self.items_in_use = self.items.len();
        self.count_space();
    }

    fn count_space(&mut self) {
        let add =
            |sum: Space, more: Space| Space { bytes: sum.bytes + more.bytes, names: sum.names + more.names };
        self.used = self.items.values().map(Item::space).fold(Space::default(), add);
    }

    /// The inodes in `next`, and all below them by these contents.
    fn reachable<const N: usize>(
        &self,
        mut next: Vec<Inode>,
        contents: impl Fn(&Item) -> [&Content; N],
    ) -> BTreeSet<Inode> {
        let mut found = BTreeSet::new();
        while let Some(inode) = next.pop() {
            self.charge(2 * fuel::NAME);
            if found.insert(inode) {
                for content in contents(self.item(inode)) {
                    if let Content::Folder(names) = content {
                        next.extend(names.values().map(|link| link.inode));
                    }
                }
            }
        }
        found
    }
}
