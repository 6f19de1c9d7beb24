//! The files of one server. Each file and folder has two contents: the current one, and the one that was synced.
//!
//! Each sync is a write of all synced contents to the server's disk:
//!
//! ```text
//! inode: number u64 | 0 u64 | length u64, bytes      or      number u64 | 1 u64 | count u64, (length u64, name, inode u64) each
//! ```
//!
//! So they stall, tear and rot with that write, and a restart finds nothing that was not synced.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

/// The number of a file or folder.
pub(super) type Inode = u64;

/// The folder that holds all others.
pub(super) const ROOT: Inode = 1;

/// Maximum size of all files together, in bytes.
const CAPACITY: usize = 1 << 28;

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
    BadFile = 8,
    Exists = 20,
    Fault = 21,
    Invalid = 28,
    IsFolder = 31,
    NotFound = 44,
    NoSpace = 51,
    NoFolder = 54,
    NotEmpty = 55,
    NotSupported = 58,
}

/// What an inode holds.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Content {
    File(Vec<u8>),
    Folder(BTreeMap<String, Inode>),
}

/// An open file or folder.
#[derive(Clone, Copy, Debug)]
pub(super) struct Descriptor {
    pub(super) inode: Inode,
    pub(super) offset: u64,
    pub(super) appends: bool,
}

/// A folder, and a path from there.
pub(super) type Path<'a> = (Inode, &'a str);

/// Files and folders.
///
/// - `current` and `synced` have the same inodes, among them all that a folder or a descriptor names.
#[derive(Debug)]
pub(super) struct FileSystem {
    naming: Naming,
    current: BTreeMap<Inode, Content>,
    synced: BTreeMap<Inode, Content>,
    pub(super) open: BTreeMap<u32, Descriptor>,
    /// What each sync of this step has to write.
    pub(super) writes: VecDeque<Vec<u8>>,
}

impl FileSystem {
    /// The files that [`Self::encode`] wrote; an empty folder for no bytes.
    pub(super) fn decode(naming: Naming, mut bytes: &[u8]) -> Option<Self> {
        let rest = &mut bytes;
        let mut synced = BTreeMap::from([(ROOT, Content::Folder(BTreeMap::new()))]);
        while let Some(inode) = take_number(rest) {
            let content = if take_number(rest)? == 0 {
                Content::File(take_bytes(rest)?)
            } else {
                let names = (0..take_number(rest)?)
                    .map(|_| Some((String::from_utf8(take_bytes(rest)?).ok()?, take_number(rest)?)));
                Content::Folder(names.collect::<Option<_>>()?)
            };
            synced.insert(inode, content);
        }
        Some(Self { naming, current: synced.clone(), synced, open: BTreeMap::new(), writes: VecDeque::new() })
    }

    /// Appends all that was synced.
    fn encode(&self, out: &mut Vec<u8>) {
        let put = |numbers: &[u64], bytes: &[u8], out: &mut Vec<u8>| {
            out.extend(numbers.iter().flat_map(|number| number.to_le_bytes()));
            out.extend_from_slice(bytes);
        };
        for inode in reachable(&[&self.synced], vec![ROOT]) {
            match &self.synced[&inode] {
                Content::File(bytes) => put(&[inode, 0, bytes.len() as u64], bytes, out),
                Content::Folder(names) => {
                    put(&[inode, 1, names.len() as u64], &[], out);
                    for (name, inode) in names {
                        put(&[name.len() as u64], name.as_bytes(), out);
                        put(&[*inode], &[], out);
                    }
                }
            }
        }
    }

    pub(super) fn content(&self, inode: Inode) -> &Content {
        &self.current[&inode]
    }

    pub(super) fn find(&self, (folder, path): Path<'_>) -> Result<Inode, Errno> {
        let mut names = path.split('/').filter(|name| !matches!(*name, "" | "."));
        names.try_fold(folder, |folder, name| match self.content(folder) {
            Content::Folder(names) => names.get(name).copied().ok_or(Errno::NotFound),
            Content::File(_) => Err(Errno::NoFolder),
        })
    }

    /// Makes a file or folder, whose content has to be empty.
    pub(super) fn create(&mut self, path: Path<'_>, empty: Content) -> Result<Inode, Errno> {
        if self.find(path).is_ok() {
            return Err(Errno::Exists);
        }
        self.free_unused();
        let inode = self.current.keys().next_back().unwrap_or(&ROOT) + 1;
        let (names, name) = self.parent(path)?;
        names.insert(name.into(), inode);
        self.current.insert(inode, empty.clone());
        self.synced.insert(inode, empty);
        Ok(inode)
    }

    pub(super) fn remove(&mut self, path: Path<'_>, is_folder: bool) -> Result<(), Errno> {
        match self.content(self.find(path)?) {
            Content::File(_) if is_folder => Err(Errno::NoFolder),
            Content::Folder(_) if !is_folder => Err(Errno::IsFolder),
            Content::Folder(names) if !names.is_empty() => Err(Errno::NotEmpty),
            _ => {
                let (names, name) = self.parent(path)?;
                names.remove(name);
                Ok(())
            }
        }
    }

    pub(super) fn rename(&mut self, from: Path<'_>, to: Path<'_>) -> Result<(), Errno> {
        let inode = self.find(from)?;
        self.parent(from)?;
        self.parent(to)?;
        let (folder, name) = split(to.1);
        let to = (self.find((to.0, folder))?, name);
        if reachable(&[&self.current], vec![inode]).contains(&to.0) {
            return Err(Errno::Invalid);
        }
        if self.find(to).is_ok_and(|replaced| replaced != inode) {
            self.remove(to, matches!(self.content(inode), Content::Folder(_)))?;
        }
        let (names, name) = self.parent(from)?;
        names.remove(name);
        let (names, name) = self.parent(to)?;
        names.insert(name.into(), inode);
        Ok(())
    }

    /// The bytes of a file.
    pub(super) fn read(&self, inode: Inode) -> Result<&[u8], Errno> {
        match self.content(inode) {
            Content::File(bytes) => Ok(bytes),
            Content::Folder(_) => Err(Errno::IsFolder),
        }
    }

    pub(super) fn write(&mut self, inode: Inode, offset: u64, bytes: &[u8]) -> Result<(), Errno> {
        let end = offset.saturating_add(bytes.len() as u64);
        let length = end.max(self.read(inode)?.len() as u64);
        self.resize(inode, length)?[offset as usize..end as usize].copy_from_slice(bytes);
        Ok(())
    }

    /// Cuts a file or fills it with zeros, and returns its bytes.
    pub(super) fn resize(&mut self, inode: Inode, length: u64) -> Result<&mut [u8], Errno> {
        let others = self.current.keys().filter(|other| **other != inode);
        let used: usize = others.map(|other| self.read(*other).map_or(0, <[u8]>::len)).sum();
        let Some(Content::File(bytes)) = self.current.get_mut(&inode) else { return Err(Errno::IsFolder) };
        if length > CAPACITY.saturating_sub(used) as u64 {
            return Err(Errno::NoSpace);
        }
        bytes.resize(length as usize, 0);
        Ok(bytes)
    }

    pub(super) fn sync(&mut self, inode: Inode) {
        for (other, content) in &self.current {
            if *other == inode || self.naming == Naming::Journaled && matches!(content, Content::Folder(_)) {
                self.synced.insert(*other, content.clone());
            }
        }
        let mut write = Vec::new();
        self.encode(&mut write);
        self.writes.push_back(write);
    }

    /// The folder in which a path ends, and its last name.
    fn parent<'a>(&mut self, path: Path<'a>) -> Result<(&mut BTreeMap<String, Inode>, &'a str), Errno> {
        let (folder, name) = split(path.1);
        let folder = self.find((path.0, folder))?;
        match self.current.get_mut(&folder) {
            _ if matches!(name, "" | "." | "..") => Err(Errno::Invalid),
            Some(Content::Folder(names)) => Ok((names, name)),
            _ => Err(Errno::NoFolder),
        }
    }

    fn free_unused(&mut self) {
        let roots = self.open.values().map(|open| open.inode).chain([ROOT]).collect();
        let used = reachable(&[&self.current, &self.synced], roots);
        self.current.retain(|inode, _| used.contains(inode));
        self.synced.retain(|inode, _| used.contains(inode));
    }
}

/// Splits a path before its last name.
fn split(path: &str) -> (&str, &str) {
    let path = path.trim_end_matches('/');
    path.rsplit_once('/').unwrap_or(("", path))
}

/// The inodes in `next`, and all below them in any of these trees.
fn reachable(trees: &[&BTreeMap<Inode, Content>], mut next: Vec<Inode>) -> BTreeSet<Inode> {
    let mut found = BTreeSet::new();
    while let Some(inode) = next.pop() {
        if found.insert(inode) {
            for tree in trees {
                if let Content::Folder(names) = &tree[&inode] {
                    next.extend(names.values());
                }
            }
        }
    }
    found
}

fn take_number(bytes: &mut &[u8]) -> Option<u64> {
    bytes.split_off(..8)?.try_into().ok().map(u64::from_le_bytes)
}

fn take_bytes(bytes: &mut &[u8]) -> Option<Vec<u8>> {
    let length = take_number(bytes)? as usize;
    bytes.split_off(..length).map(<[u8]>::to_vec)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn write(files: &mut FileSystem, path: &str, bytes: &[u8]) -> Inode {
        let inode = files.create((ROOT, path), Content::File(Vec::new())).unwrap();
        files.write(inode, 0, bytes).unwrap();
        inode
    }

    fn after_a_restart(files: &FileSystem, path: &str) -> Result<Vec<u8>, Errno> {
        let files = FileSystem::decode(files.naming, files.writes.back().map_or(&[], Vec::as_slice)).unwrap();
        files.read(files.find((ROOT, path))?).map(<[u8]>::to_vec)
    }

    #[test]
    fn a_journal_keeps_all_names_and_only_synced_bytes() {
        let mut files = FileSystem::decode(Naming::Journaled, &[]).unwrap();
        let inode = write(&mut files, "a", b"synced");
        write(&mut files, "b", b"lost");
        assert_eq!(after_a_restart(&files, "a"), Err(Errno::NotFound));
        files.sync(inode);
        files.write(inode, 6, b" and more").unwrap();
        assert_eq!(after_a_restart(&files, "a").unwrap(), b"synced");
        assert_eq!(after_a_restart(&files, "b").unwrap(), b"");
    }

    #[test]
    fn by_posix_a_name_is_durable_once_its_folder_is_synced() {
        let mut files = FileSystem::decode(Naming::Posix, &[]).unwrap();
        let mut before = Err(Errno::NotFound);
        for bytes in [b"old", b"new"] {
            let inode = write(&mut files, "a.tmp", bytes);
            files.rename((ROOT, "a.tmp"), (ROOT, "a")).unwrap();
            files.sync(inode);
            files.free_unused();
            assert_eq!(after_a_restart(&files, "a"), before);
            files.sync(ROOT);
            before = Ok(bytes.to_vec());
            assert_eq!(after_a_restart(&files, "a"), before);
        }
        files.free_unused();
        assert_eq!(files.current.len(), 2, "the old file is freed");
    }

    #[test]
    fn wrong_operations_fail_and_change_nothing() {
        let mut files = FileSystem::decode(Naming::Posix, &[]).unwrap();
        files.create((ROOT, "d"), Content::Folder(BTreeMap::new())).unwrap();
        let inode = write(&mut files, "d/a", b"x");
        let before = files.current.clone();
        assert_eq!(files.remove((ROOT, "d"), true), Err(Errno::NotEmpty));
        assert_eq!(files.remove((ROOT, "d"), false), Err(Errno::IsFolder));
        assert_eq!(files.rename((ROOT, "d"), (ROOT, "d/e")), Err(Errno::Invalid));
        assert_eq!(files.rename((ROOT, "d/a"), (ROOT, "e/a")), Err(Errno::NotFound));
        assert_eq!(files.create((ROOT, "d/a/b"), Content::File(Vec::new())), Err(Errno::NoFolder));
        assert_eq!(files.write(inode, u64::MAX, b"x"), Err(Errno::NoSpace));
        assert_eq!(files.current, before);
    }
}
