//! The functions that work on what a descriptor stands for. The machine's files are out of reach.

use super::descriptors::{Descriptor, Target, flag, right};
use super::{Call, Failure, Host, Outcome, Slice, functions};
use crate::file_system::{Errno, FileSystem, Inode};
use crate::fuel;
use crate::work_budget::allow_sync;
use squall_core::collections::SharedSort;
use wasmtime::{Linker, Result};

/// The largest offset in a file.
const FURTHEST: u64 = i64::MAX as u64;

/// The last of the kinds of advice.
const LAST_ADVICE: u32 = 5;

/// The `whence` of a seek from the current offset.
const FROM_OFFSET: u32 = 1;

pub(super) fn offer(linker: &mut Linker<Host>) -> Result<()> {
    functions! { linker:
        fd_read(file: u32, buffers: u32, count: u32, at: u32) => |call| call.read(file, (buffers, count), None, at);
        fd_write(file: u32, buffers: u32, count: u32, at: u32) => |call| call.write(file, (buffers, count), None, at);
        fd_pread(file: u32, buffers: u32, count: u32, offset: u64, at: u32) => |call| {
            call.read(file, (buffers, count), Some(offset), at)
        };
        fd_pwrite(file: u32, buffers: u32, count: u32, offset: u64, at: u32) => |call| {
            call.write(file, (buffers, count), Some(offset), at)
        };
        fd_seek(file: u32, by: i64, whence: u32, at: u32) => |call| call.seek(file, by, whence, at);
        fd_tell(file: u32, at: u32) => |call| call.seek(file, 0, FROM_OFFSET, at);
        fd_sync(file: u32) => |call| call.inode(file, right::SYNC).and_then(|inode| call.sync(inode));
        // The right to sync includes the one to sync data, which C's library gives to writers alone.
        fd_datasync(file: u32) => |call| {
            let inode = call.inode(file, right::DATASYNC).or_else(|_| call.inode(file, right::SYNC))?;
            call.sync(inode)
        };
        fd_advise(file: u32, _offset: u64, _length: u64, advice: u32) => |call| {
            call.inode(file, right::ADVISE)?;
            if advice <= LAST_ADVICE { Ok(()) } else { Err(Errno::Invalid.into()) }
        };
        fd_allocate(file: u32, offset: u64, length: u64) => |call| call.allocate(file, offset, length);
        fd_readdir(file: u32, buffer: u32, room: u32, cookie: u64, at: u32) => |call| {
            call.list(file, (buffer, room), cookie, at)
        };
        fd_filestat_get(file: u32, at: u32) => |call| {
            let open = *call.host.descriptors.get(file)?;
            open.allow(right::STAT)?;
            call.stat(open.target, at)
        };
        fd_filestat_set_size(file: u32, length: u64) => |call| {
            let inode = call.inode(file, right::SET_SIZE)?;
            Ok(call.host.files()?.resize(inode, length)?)
        };
        fd_filestat_set_times(file: u32, accessed: u64, modified: u64, flags: u32) => |call| {
            let inode = call.inode(file, right::SET_TIMES)?;
            call.set_times(inode, [accessed, modified], flags)
        };
    }
    Ok(())
}

/// What a descriptor of this inode stands for.
pub(super) fn target(files: &FileSystem, inode: Inode) -> Target {
    if files.item(inode).is_folder() { Target::Folder(inode) } else { Target::File(inode) }
}

impl Call<'_> {
    /// Reads from `offset`, or else from the descriptor's own offset, which then moves.
    fn read(&mut self, file: u32, buffers: Slice, offset: Option<u64>, at: u32) -> Outcome {
        let open = self.for_transfer(file, right::READ, offset)?;
        let start = offset.unwrap_or(open.offset);
        let count = self.transfer(buffers, |host, done, buffer| {
            let Target::File(inode) = open.target else { return host.read_input(buffer) };
            let start = usize::try_from(start + done).unwrap_or(usize::MAX);
            let rest = host.files()?.read(inode)?.get(start..).unwrap_or_default();
            let length = buffer.len().min(rest.len());
            buffer[..length].copy_from_slice(&rest[..length]);
            Ok(length)
        })?;
        self.end_transfer(file, offset.is_none().then_some(start), count, at)
    }

    /// Writes at `offset`, or else at the descriptor's own offset or the file's end. Then that offset moves.
    fn write(&mut self, file: u32, buffers: Slice, offset: Option<u64>, at: u32) -> Outcome {
        let open = self.for_transfer(file, right::WRITE, offset)?;
        let start = match (offset, open.target) {
            (None, Target::File(inode)) if open.flags & flag::APPEND != 0 => {
                self.host.files()?.item(inode).size()
            }
            _ => offset.unwrap_or(open.offset),
        };
        let count = self.transfer(buffers, |host, done, bytes| {
            match open.target {
                Target::File(inode) => host.files()?.write(inode, start + done, bytes)?,
                stream => host.print(bytes, stream == Target::Output),
            }
            Ok(bytes.len())
        })?;
        if let Target::File(inode) = open.target
            && open.flags & flag::SYNCS_WRITES != 0
            && count > 0
        {
            self.sync(inode)?;
        }
        self.end_transfer(file, (offset.is_none() && count > 0).then_some(start), count, at)
    }

    /// A descriptor that has this right, and can be used at this offset.
    fn for_transfer(&mut self, file: u32, right: u64, offset: Option<u64>) -> Outcome<Descriptor> {
        let open = *self.host.descriptors.get(file)?;
        match (open.target, offset) {
            (Target::Folder(_), _) if right == right::READ => Err(Errno::IsFolder.into()),
            (_, None) => open.allow(right),
            (Target::Input | Target::Output | Target::Error, Some(_)) => Err(Errno::NoSeek.into()),
            (_, Some(..=FURTHEST)) => open.allow(right | right::SEEK),
            (_, Some(_)) => Err(Errno::Invalid.into()),
        }
        .map(|()| open)
    }

    /// Calls `copy` with the running total of bytes and each buffer, until it copies only a part. Returns the
    /// total.
    fn transfer(
        &mut self,
        (buffers, count): Slice,
        copy: impl Fn(&mut Host, u64, &mut [u8]) -> Outcome<usize>,
    ) -> Outcome<u32> {
        let mut done = 0;
        for number in 0..count {
            let [buffer] = self.memory.item::<1>(buffers, number)?;
            let (place, length) = (buffer as u32, ((buffer >> 32) as u32).min(i32::MAX as u32 - done));
            let copied = match copy(self.host, done.into(), self.memory.get(place, length)?) {
                Err(Failure::Errno(_)) if done > 0 => break,
                copied => copied? as u32,
            };
            self.fuel.spend(fuel::CALL + u64::from(copied) * fuel::BYTE)?;
            done += copied;
            if copied < (buffer >> 32) as u32 {
                break;
            }
        }
        Ok(done)
    }

    /// Tells the module how many bytes were done, and moves the descriptor's offset past them if they began
    /// at `start`.
    fn end_transfer(&mut self, file: u32, start: Option<u64>, count: u32, at: u32) -> Outcome {
        let open = self.host.descriptors.get(file)?;
        if let (Some(start), Target::File(_)) = (start, open.target) {
            open.offset = start + u64::from(count);
        }
        self.memory.put(at, &count.to_le_bytes())
    }

    fn seek(&mut self, file: u32, by: i64, whence: u32, at: u32) -> Outcome {
        let open = *self.host.descriptors.get(file)?;
        let inode = open.target.inode().ok_or(Errno::NoSeek)?;
        let only_tells = (by, whence) == (0, FROM_OFFSET) && open.rights & right::TELL != 0;
        open.allow(if only_tells { right::TELL } else { right::SEEK })?;
        let from = [0, open.offset, self.host.files()?.item(inode).size()].get(whence as usize).copied();
        let offset = from.and_then(|from| from.checked_add_signed(by)).filter(|offset| *offset <= FURTHEST);
        let offset = offset.ok_or(Errno::Invalid)?;
        self.host.descriptors.get(file)?.offset = offset;
        self.memory.put_words(at, [offset])
    }

    fn allocate(&mut self, file: u32, offset: u64, length: u64) -> Outcome {
        let inode = self.inode(file, right::ALLOCATE)?;
        let (files, end) = (self.host.files()?, offset.saturating_add(length));
        match length {
            0 => Err(Errno::Invalid.into()),
            _ if end > files.item(inode).size() => Ok(files.resize(inode, end)?),
            _ => Ok(()),
        }
    }

    /// Lists a folder from a cookie on: `.` at 0, `..` at 1, and each name at its serial number. The last one
    /// may be cut short.
    fn list(&mut self, file: u32, (buffer, room): Slice, cookie: u64, at: u32) -> Outcome {
        let folder = self.host.descriptors.folder(file, right::READDIR)?;
        let files = self.host.files()?;
        let names = files.names(folder)?;
        self.fuel.spend(names.len() as u64 * fuel::NAME / 2)?;
        let dots = [(0, ".", folder), (1, "..", files.item(folder).parent)];
        let names = names.iter().map(|(name, link)| (link.serial, name.as_str(), link.inode));
        let mut entries: Vec<_> = dots.into_iter().chain(names).filter(|entry| entry.0 >= cookie).collect();
        entries.sort_shared_by_key(|entry| entry.0);
        let mut bytes = Vec::new();
        for (serial, name, inode) in entries {
            if bytes.len() >= room as usize {
                break;
            }
            // The folder above may be gone.
            let kind = if name == ".." { Target::Folder(inode) } else { target(files, inode) }.file_type();
            bytes.extend(
                [serial + 1, inode, name.len() as u64 | kind << 32].map(u64::to_le_bytes).as_flattened(),
            );
            bytes.extend(name.as_bytes());
        }
        bytes.truncate(room as usize);
        self.fuel.spend(bytes.len() as u64 * fuel::BYTE)?;
        self.memory.put(buffer, &bytes)?;
        self.memory.put(at, &(bytes.len() as u32).to_le_bytes())
    }

    /// Puts a `filestat` at this place: device, inode, type, links, size and three times.
    pub(super) fn stat(&mut self, target: Target, at: u32) -> Outcome {
        let kind = target.file_type();
        let Some(inode) = target.inode() else {
            return self.memory.put_words(at, [0, 0, kind, 1, 0, 0, 0, 0]);
        };
        let item = self.host.files()?.item(inode);
        let [accessed, modified, changed] = item.times;
        self.memory.put_words(at, [0, inode, kind, item.links, item.size(), accessed, modified, changed])
    }

    /// `flags` has two bits for each time: one to set it as given, and one to set it to the present.
    pub(super) fn set_times(&mut self, inode: Inode, [accessed, modified]: [u64; 2], flags: u32) -> Outcome {
        let files = self.host.files()?;
        let time = |given, bits: u32| [None, Some(given), Some(files.now)].get(bits as usize).copied();
        let times = time(accessed, flags & 3).zip(time(modified, flags >> 2)).ok_or(Errno::Invalid)?;
        files.set_times(inode, times.into());
        Ok(())
    }

    fn sync(&mut self, inode: Inode) -> Outcome {
        let files = self.host.files()?;
        allow_sync(files.waiting_bytes())?;
        files.sync(inode);
        Ok(())
    }

    /// The file or folder of a descriptor that has these rights.
    fn inode(&mut self, file: u32, rights: u64) -> Outcome<Inode> {
        let open = self.host.descriptors.get(file)?;
        let inode = open.target.inode().ok_or(Errno::Invalid)?;
        open.allow(rights).map(|()| inode)
    }
}
