//! The synced files as bytes on a server's disk:
//!
//! ```text
//! inode: number u64 | 0 u64 | length u64, bytes
//!    or: number u64 | 1 u64 | count u64, (length u64, name, inode u64) each
//! ```

use super::{Content, FileSystem, Item, Link, Names, Naming, ROOT, Space};
use std::cell::Cell;
use std::collections::{BTreeMap, VecDeque};

impl FileSystem {
    /// The files that a sync wrote; an empty folder for no bytes.
    pub(crate) fn decode(naming: Naming, mut bytes: &[u8]) -> Option<Self> {
        let rest = &mut bytes;
        let mut items = BTreeMap::from([(ROOT, Item::new(Content::Folder(Names::new()), 0))]);
        // Each named inode with its folder.
        let mut links = vec![(ROOT, ROOT)];
        while let Some(number) = take_number(rest) {
            let content = if take_number(rest)? == 0 {
                Content::File(take_bytes(rest)?)
            } else {
                let names = (0..take_number(rest)?).map(|_| {
                    let (name, inode) = (String::from_utf8(take_bytes(rest)?).ok()?, take_number(rest)?);
                    links.push((inode, number));
                    Some((name, Link { inode, serial: links.len() as u64 }))
                });
                Content::Folder(names.collect::<Option<_>>()?)
            };
            items.insert(number, Item::new(content, 0));
        }
        for (inode, folder) in &links {
            let item = items.get_mut(inode)?;
            (item.links, item.parent) = (item.links + 1, *folder);
        }
        let mut files = Self {
            naming,
            items_in_use: items.len(),
            items,
            used: Space::default(),
            last_serial: links.len() as u64,
            writes: VecDeque::new(),
            waiting: 0,
            work: Cell::new(0),
            now: 0,
        };
        files.count_space();
        Some(files)
    }

    /// All that was synced.
    pub(super) fn encode(&self) -> Vec<u8> {
        let mut out = Vec::new();
        let mut put = |numbers: &[u64], bytes: &[u8]| {
            out.extend(numbers.iter().flat_map(|number| number.to_le_bytes()));
            out.extend_from_slice(bytes);
        };
        for inode in self.reachable(vec![ROOT], |item| [&item.synced]) {
            let content = &self.item(inode).synced;
            self.charge(content.cost());
            match content {
                Content::File(bytes) => put(&[inode, 0, bytes.len() as u64], bytes),
                Content::Folder(names) => {
                    put(&[inode, 1, names.len() as u64], &[]);
                    for (name, link) in names {
                        put(&[name.len() as u64], name.as_bytes());
                        put(&[link.inode], &[]);
                    }
                }
            }
        }
        out
    }
}

fn take_number(bytes: &mut &[u8]) -> Option<u64> {
    bytes.split_off(..8)?.try_into().ok().map(u64::from_le_bytes)
}

fn take_bytes(bytes: &mut &[u8]) -> Option<Vec<u8>> {
    let length = take_number(bytes)? as usize;
    bytes.split_off(..length).map(<[u8]>::to_vec)
}
