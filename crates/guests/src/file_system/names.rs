//! Paths, and the operations that change the names in folders. An operation that fails changes nothing.

use super::{Content, Errno, FileSystem, Inode, Item, Link, Names, Path, ROOT, Space};
use crate::fuel;

/// Maximum length of a name, in bytes.
const LONGEST_NAME: usize = 255;

impl FileSystem {
    /// The current names in a folder.
    pub(crate) fn names(&self, folder: Inode) -> Result<&Names, Errno> {
        match &self.item(folder).current {
            Content::Folder(names) => Ok(names),
            Content::File(_) => Err(Errno::NoFolder),
        }
    }

    /// What a path leads to. It can't leave the folder that it starts from.
    pub(crate) fn find(&self, (mut at, path): Path<'_>) -> Result<Inode, Errno> {
        match path {
            "" => return Err(Errno::NotFound),
            _ if path.contains('\0') => return Err(Errno::Invalid),
            _ if path.starts_with('/') => return Err(Errno::NotCapable),
            _ => {}
        }
        let mut above = Vec::new();
        for name in path.split('/') {
            self.charge(fuel::NAME);
            let names = self.names(at)?;
            match name {
                "" | "." => {}
                ".." => at = above.pop().ok_or(Errno::NotCapable)?,
                _ if name.len() > LONGEST_NAME => return Err(Errno::NameTooLong),
                _ => {
                    above.push(at);
                    at = names.get(name).ok_or(Errno::NotFound)?.inode;
                }
            }
        }
        Ok(at)
    }

    /// Makes a file or folder, whose content has to be empty.
    pub(crate) fn create(&mut self, path: Path<'_>, empty: Content) -> Result<Inode, Errno> {
        let place = self.free_place(path, matches!(empty, Content::Folder(_)))?;
        let inode = self.items.keys().next_back().unwrap_or(&ROOT) + 1;
        self.items.insert(inode, Item::new(empty, self.now));
        self.add_name(place, inode);
        Ok(inode)
    }

    /// Gives a file another name.
    pub(crate) fn link(&mut self, from: Path<'_>, to: Path<'_>) -> Result<(), Errno> {
        let inode = self.find(from)?;
        if self.item(inode).is_folder() {
            return Err(Errno::NotPermitted);
        }
        let place = self.free_place(to, false)?;
        self.add_name(place, inode);
        Ok(())
    }

    pub(crate) fn remove(&mut self, path: Path<'_>, is_folder: bool) -> Result<(), Errno> {
        self.check_removal(self.find(path)?, is_folder)?;
        self.remove_name(self.place(path)?);
        Ok(())
    }

    pub(crate) fn rename(&mut self, from: Path<'_>, to: Path<'_>) -> Result<(), Errno> {
        let inode = self.find(from)?;
        let is_folder = self.item(inode).is_folder();
        let replaced = self.find_if_there(to)?;
        let (old, new) = (self.place(from)?, self.place(to)?);
        if !is_folder && to.1.ends_with('/') {
            return Err(Errno::NoFolder);
        }
        if replaced == Some(inode) {
            return Ok(());
        }
        if self.reachable(vec![inode], |item| [&item.current]).contains(&new.0) {
            return Err(Errno::Invalid);
        }
        match replaced {
            Some(replaced) => self.check_removal(replaced, is_folder)?,
            None if old.0 != new.0 => self.make_room(Space { bytes: 0, names: 1 })?,
            None => {}
        }
        self.remove_name(new);
        self.remove_name(old);
        self.add_name(new, inode);
        Ok(())
    }

    /// Like [`Self::find`], with `None` if a name is missing.
    pub(crate) fn find_if_there(&self, path: Path<'_>) -> Result<Option<Inode>, Errno> {
        match self.find(path) {
            Err(Errno::NotFound) => Ok(None),
            found => found.map(Some),
        }
    }

    fn check_removal(&self, inode: Inode, is_folder: bool) -> Result<(), Errno> {
        match &self.item(inode).current {
            Content::File(_) if is_folder => Err(Errno::NoFolder),
            Content::Folder(_) if !is_folder => Err(Errno::IsFolder),
            Content::Folder(names) if !names.is_empty() => Err(Errno::NotEmpty),
            _ => Ok(()),
        }
    }

    /// The folder in which a path ends, and its last name.
    fn place<'a>(&self, (start, path): Path<'a>) -> Result<Path<'a>, Errno> {
        let path = path.trim_end_matches('/');
        let (folder, name) = path.rsplit_once('/').unwrap_or((".", path));
        let folder = self.find((start, folder))?;
        self.names(folder)?;
        match name {
            "." | ".." => Err(Errno::Invalid),
            // A folder that was removed takes no new names.
            _ if name.is_empty() || self.item(folder).links == 0 => Err(Errno::NotFound),
            _ => Ok((folder, name)),
        }
    }

    /// The place of a new name, with room for it.
    fn free_place<'a>(&mut self, path: Path<'a>, is_folder: bool) -> Result<Path<'a>, Errno> {
        if self.find_if_there(path)?.is_some() {
            return Err(Errno::Exists);
        }
        let place = self.place(path)?;
        if !is_folder && path.1.ends_with('/') {
            return Err(Errno::NotFound);
        }
        self.make_room(Space { bytes: 0, names: 1 })?;
        Ok(place)
    }

    fn add_name(&mut self, (folder, name): Path<'_>, inode: Inode) {
        self.last_serial += 1;
        let link = Link { inode, serial: self.last_serial };
        self.change_folder(folder, |names| names.insert(name.into(), link));
        self.change(inode, |item| (item.links, item.parent) = (item.links + 1, folder));
        self.set_times(inode, [None; 2]);
    }

    /// Removes a name, if it is there.
    fn remove_name(&mut self, (folder, name): Path<'_>) {
        if let Some(Link { inode, .. }) = self.change_folder(folder, |names| names.remove(name)) {
            self.change(inode, |item| item.links -= 1);
            self.set_times(inode, [None; 2]);
        }
    }

    fn change_folder(
        &mut self,
        folder: Inode,
        change: impl FnOnce(&mut Names) -> Option<Link>,
    ) -> Option<Link> {
        self.charge(2 * fuel::NAME);
        self.set_times(folder, [None, Some(self.now)]);
        self.change(folder, |item| match &mut item.current {
            Content::Folder(names) => change(names),
            Content::File(_) => None,
        })
    }
}
