//! The functions that take a path from a folder's descriptor.

use super::descriptors::{Descriptor, Target, check_flags, right};
use super::files::target;
use super::{Call, Host, Outcome, functions};
use crate::file_system::{Content, Errno, Inode, Names};
use crate::fuel;
use wasmtime::{Linker, Result};

/// Maximum length of a path, in bytes.
const LONGEST_PATH: usize = 4095;

/// Flags of `path_open`.
const CREATE: u32 = 1;
const DIRECTORY: u32 = 2;
const EXCLUSIVE: u32 = 4;
const TRUNCATE: u32 = 8;

/// The descriptor of a folder, and place and length of a path from there.
type PathInMemory = (u32, u32, u32);

pub(super) fn offer(linker: &mut Linker<Host>) -> Result<()> {
    functions! { linker:
        path_open(
            folder: u32, _links: u32, path: u32, length: u32, how: u32, rights: u64, inherited: u64, flags: u32, at: u32
        ) => |call| call.open((folder, path, length), (how, flags), [rights, inherited], at);
        path_create_directory(folder: u32, path: u32, length: u32) => |call| {
            let (folder, path) = call.path((folder, path, length), right::PATH_CREATE_FOLDER)?;
            Ok(call.host.files()?.create((folder, &path), Content::Folder(Names::new())).map(drop)?)
        };
        path_filestat_get(folder: u32, _links: u32, path: u32, length: u32, at: u32) => |call| {
            let inode = call.find((folder, path, length), right::PATH_STAT)?;
            let target = target(call.host.files()?, inode);
            call.stat(target, at)
        };
        path_filestat_set_times(
            folder: u32, _links: u32, path: u32, length: u32, accessed: u64, modified: u64, flags: u32
        ) => |call| {
            let inode = call.find((folder, path, length), right::PATH_SET_TIMES)?;
            call.set_times(inode, [accessed, modified], flags)
        };
        path_unlink_file(folder: u32, path: u32, length: u32) => |call| {
            let (folder, path) = call.path((folder, path, length), right::PATH_UNLINK)?;
            Ok(call.host.files()?.remove((folder, &path), false)?)
        };
        path_remove_directory(folder: u32, path: u32, length: u32) => |call| {
            let (folder, path) = call.path((folder, path, length), right::PATH_REMOVE_FOLDER)?;
            Ok(call.host.files()?.remove((folder, &path), true)?)
        };
        path_rename(folder: u32, path: u32, length: u32, new_folder: u32, new_path: u32, new_length: u32) => |call| {
            let from = call.path((folder, path, length), right::PATH_RENAME_SOURCE)?;
            let to = call.path((new_folder, new_path, new_length), right::PATH_RENAME_TARGET)?;
            Ok(call.host.files()?.rename((from.0, &from.1), (to.0, &to.1))?)
        };
        path_link(
            folder: u32, _links: u32, path: u32, length: u32, new_folder: u32, new_path: u32, new_length: u32
        ) => |call| {
            let from = call.path((folder, path, length), right::PATH_LINK_SOURCE)?;
            let to = call.path((new_folder, new_path, new_length), right::PATH_LINK_TARGET)?;
            Ok(call.host.files()?.link((from.0, &from.1), (to.0, &to.1))?)
        };
        // Whatever the path leads to is no symbolic link.
        path_readlink(folder: u32, path: u32, length: u32, _buffer: u32, _room: u32, _at: u32) => |call| {
            call.find((folder, path, length), right::PATH_READLINK).and(Err(Errno::Invalid.into()))
        };
    }
    Ok(())
}

impl Call<'_> {
    fn open(&mut self, path: PathInMemory, (how, flags): (u32, u32), rights: [u64; 2], at: u32) -> Outcome {
        let has = |flag: u32| how & flag != 0;
        let needs = |flag: u32, right: u64| if has(flag) { right } else { 0 };
        let needed =
            right::PATH_OPEN | needs(CREATE, right::PATH_CREATE_FILE) | needs(TRUNCATE, right::PATH_SET_SIZE);
        let (folder, name) = self.path(path, needed)?;
        check_flags(flags)?;
        if how >= 2 * TRUNCATE || has(DIRECTORY) && has(CREATE | TRUNCATE) {
            return Err(Errno::Invalid.into());
        }
        let [rights, inherited] = rights.map(|rights| rights & right::ALL);
        let offered = self.host.descriptors.get(path.0)?.inherited;
        if (rights | inherited) & !offered != 0 {
            return Err(Errno::NotCapable.into());
        }
        let number = self.host.descriptors.free_number(&mut self.fuel)?;
        let files = self.host.files()?;
        let inode = match files.find_if_there((folder, &name))? {
            Some(_) if has(CREATE) && has(EXCLUSIVE) => return Err(Errno::Exists.into()),
            Some(inode) => inode,
            None if has(CREATE) => files.create((folder, &name), Content::File(Vec::new()))?,
            None => return Err(Errno::NotFound.into()),
        };
        let target = target(files, inode);
        let rights = match target {
            Target::File(_) if has(DIRECTORY) => return Err(Errno::NoFolder.into()),
            Target::File(_) => [rights & right::FILE, inherited],
            _ if has(CREATE | TRUNCATE) || !has(DIRECTORY) && rights & right::WRITE != 0 => {
                return Err(Errno::IsFolder.into());
            }
            // Go asks for folders without the right to truncate the files in them, and then does.
            _ if rights & right::PATH_CREATE_FILE != 0 => {
                [rights & right::FOLDER | offered & right::PATH_SET_SIZE, inherited]
            }
            _ => [rights & right::FOLDER, inherited],
        };
        if has(TRUNCATE) {
            files.resize(inode, 0)?;
        }
        files.open(inode);
        self.host.descriptors.set(number, Some(Descriptor::new(target, rights, flags)));
        self.memory.put(at, &number.to_le_bytes())
    }

    /// What a path leads to, from a descriptor that has these rights.
    fn find(&mut self, path: PathInMemory, rights: u64) -> Outcome<Inode> {
        let (folder, path) = self.path(path, rights)?;
        Ok(self.host.files()?.find((folder, &path))?)
    }

    /// Reads a path, from a descriptor that has these rights.
    fn path(&mut self, (folder, place, length): PathInMemory, rights: u64) -> Outcome<(Inode, String)> {
        let (folder, bytes) =
            (self.host.descriptors.folder(folder, rights)?, self.memory.get(place, length)?);
        if bytes.len() > LONGEST_PATH {
            return Err(Errno::NameTooLong.into());
        }
        self.fuel.spend(u64::from(length) * fuel::BYTE)?;
        Ok((folder, str::from_utf8(bytes).map_err(|_| Errno::IllegalBytes)?.to_owned()))
    }
}
