//! The table of descriptors, with their rights and flags.

use super::{Call, Fuel, Host, Outcome, functions};
use crate::file_system::{Errno, Inode, ROOT};
use wasmtime::{Linker, Result};

/// Maximum number of open descriptors.
const MOST_DESCRIPTORS: usize = 1024;

/// The fuel that it takes to look whether a number is free.
const SEARCH: u64 = 8;

/// The rights of a descriptor, each named after the function that it allows.
pub(super) mod right {
    pub(crate) const DATASYNC: u64 = 1 << 0;
    pub(crate) const READ: u64 = 1 << 1;
    pub(crate) const SEEK: u64 = 1 << 2;
    pub(crate) const SET_FLAGS: u64 = 1 << 3;
    pub(crate) const SYNC: u64 = 1 << 4;
    pub(crate) const TELL: u64 = 1 << 5;
    pub(crate) const WRITE: u64 = 1 << 6;
    pub(crate) const ADVISE: u64 = 1 << 7;
    pub(crate) const ALLOCATE: u64 = 1 << 8;
    pub(crate) const PATH_CREATE_FOLDER: u64 = 1 << 9;
    pub(crate) const PATH_CREATE_FILE: u64 = 1 << 10;
    pub(crate) const PATH_LINK_SOURCE: u64 = 1 << 11;
    pub(crate) const PATH_LINK_TARGET: u64 = 1 << 12;
    pub(crate) const PATH_OPEN: u64 = 1 << 13;
    pub(crate) const READDIR: u64 = 1 << 14;
    pub(crate) const PATH_READLINK: u64 = 1 << 15;
    pub(crate) const PATH_RENAME_SOURCE: u64 = 1 << 16;
    pub(crate) const PATH_RENAME_TARGET: u64 = 1 << 17;
    pub(crate) const PATH_STAT: u64 = 1 << 18;
    pub(crate) const PATH_SET_SIZE: u64 = 1 << 19;
    pub(crate) const PATH_SET_TIMES: u64 = 1 << 20;
    pub(crate) const STAT: u64 = 1 << 21;
    pub(crate) const SET_SIZE: u64 = 1 << 22;
    pub(crate) const SET_TIMES: u64 = 1 << 23;
    pub(crate) const PATH_REMOVE_FOLDER: u64 = 1 << 25;
    pub(crate) const PATH_UNLINK: u64 = 1 << 26;
    pub(crate) const POLL: u64 = 1 << 27;

    /// All but those of sockets.
    pub(crate) const ALL: u64 = (1 << 28) - 1;
    /// Those that apply to a file: the first nine, and four more.
    pub(crate) const FILE: u64 = ((1 << 9) - 1) | STAT | SET_SIZE | SET_TIMES | POLL;
    /// Those that apply to a folder.
    pub(crate) const FOLDER: u64 = ALL & !(READ | WRITE | SEEK | TELL | ALLOCATE | SET_SIZE);
}

/// The flags of a descriptor.
pub(super) mod flag {
    pub(crate) const APPEND: u32 = 1;
    pub(crate) const NONBLOCK: u32 = 4;
    /// `dsync` and `sync`: each write is synced.
    pub(crate) const SYNCS_WRITES: u32 = 2 | 16;
    pub(crate) const ALL: u32 = 31;
}

/// What a descriptor stands for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Target {
    Input,
    Output,
    Error,
    File(Inode),
    Folder(Inode),
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Descriptor {
    pub(super) target: Target,
    pub(super) rights: u64,
    /// The most rights of the descriptors that are opened through it.
    pub(super) inherited: u64,
    pub(super) flags: u32,
    pub(super) offset: u64,
    is_preopened: bool,
}

/// The descriptors of an instance, by their numbers.
#[derive(Clone, Debug)]
pub(crate) struct Descriptors(Vec<Option<Descriptor>>);

impl Target {
    pub(super) fn inode(self) -> Option<Inode> {
        match self {
            Self::File(inode) | Self::Folder(inode) => Some(inode),
            Self::Input | Self::Output | Self::Error => None,
        }
    }

    /// Its `filetype`. The standard streams are character devices.
    pub(super) fn file_type(self) -> u64 {
        match self {
            Self::Input | Self::Output | Self::Error => 2,
            Self::Folder(_) => 3,
            Self::File(_) => 4,
        }
    }
}

impl Descriptor {
    pub(super) fn new(target: Target, [rights, inherited]: [u64; 2], flags: u32) -> Self {
        Self { target, rights, inherited, flags, offset: 0, is_preopened: false }
    }

    /// Checks that it has all these rights.
    pub(super) fn allow(&self, rights: u64) -> Outcome {
        match rights & !self.rights {
            0 => Ok(()),
            // POSIX has this error for a descriptor that is not open for reading or writing.
            missing if missing & (right::READ | right::WRITE) != 0 => Err(Errno::BadFile.into()),
            _ => Err(Errno::NotCapable.into()),
        }
    }
}

impl Default for Descriptors {
    fn default() -> Self {
        let stream = |target, right, flags| {
            Descriptor::new(target, [right | right::SET_FLAGS | right::STAT | right::POLL, 0], flags)
        };
        let root = Descriptor::new(Target::Folder(ROOT), [right::FOLDER, right::ALL], 0);
        let all = [
            stream(Target::Input, right::READ, flag::NONBLOCK),
            stream(Target::Output, right::WRITE, 0),
            stream(Target::Error, right::WRITE, 0),
            Descriptor { is_preopened: true, ..root },
        ];
        Self(all.map(Some).into())
    }
}

impl Descriptors {
    pub(super) fn get(&mut self, number: u32) -> Outcome<&mut Descriptor> {
        Ok(self.0.get_mut(number as usize).and_then(Option::as_mut).ok_or(Errno::BadFile)?)
    }

    /// The folder of a descriptor that has these rights.
    pub(super) fn folder(&mut self, number: u32, rights: u64) -> Outcome<Inode> {
        let open = self.get(number)?;
        let Target::Folder(inode) = open.target else { return Err(Errno::NoFolder.into()) };
        open.allow(rights).map(|()| inode)
    }

    /// The lowest number that is free.
    pub(super) fn free_number(&self, fuel: &mut Fuel) -> Outcome<u32> {
        let free = self.0.iter().position(Option::is_none).unwrap_or(self.0.len());
        fuel.spend(free as u64 * SEARCH)?;
        if free < MOST_DESCRIPTORS { Ok(free as u32) } else { Err(Errno::TooManyDescriptors.into()) }
    }

    pub(super) fn set(&mut self, number: u32, descriptor: Option<Descriptor>) {
        self.0.resize(self.0.len().max(number as usize + 1), None);
        self.0[number as usize] = descriptor;
    }
}

pub(super) fn offer(linker: &mut Linker<Host>) -> Result<()> {
    functions! { linker:
        fd_close(file: u32) => |call| call.close(file);
        fd_renumber(from: u32, to: u32) => |call| call.renumber(from, to);
        fd_fdstat_get(file: u32, at: u32) => |call| {
            let Descriptor { target, rights, inherited, flags, .. } = *call.host.descriptors.get(file)?;
            call.memory.put_words(at, [target.file_type() | u64::from(flags) << 16, rights, inherited])
        };
        fd_fdstat_set_flags(file: u32, flags: u32) => |call| {
            call.host.descriptors.get(file)?.allow(right::SET_FLAGS)?;
            check_flags(flags)?;
            call.host.descriptors.get(file).map(|open| open.flags = flags)
        };
        fd_fdstat_set_rights(file: u32, rights: u64, inherited: u64) => |call| {
            let open = call.host.descriptors.get(file)?;
            if rights & !open.rights != 0 || inherited & !open.inherited != 0 {
                return Err(Errno::NotCapable.into());
            }
            (open.rights, open.inherited) = (rights, inherited);
            Ok(())
        };
        fd_prestat_get(file: u32, at: u32) => |call| {
            call.check_preopened(file)?;
            call.memory.put_words(at, [(call.host.start.folder.len() as u64) << 32])
        };
        fd_prestat_dir_name(file: u32, at: u32, room: u32) => |call| {
            call.check_preopened(file)?;
            if (room as usize) < call.host.start.folder.len() {
                return Err(Errno::NameTooLong.into());
            }
            call.memory.put(at, call.host.start.folder.as_bytes())
        };
        sock_accept(file: u32, _flags: u32, _at: u32) => |call| call.no_socket(file);
        sock_recv(file: u32, _buffers: u32, _count: u32, _flags: u32, _at: u32, _how: u32) => |call| call.no_socket(file);
        sock_send(file: u32, _buffers: u32, _count: u32, _flags: u32, _at: u32) => |call| call.no_socket(file);
        sock_shutdown(file: u32, _how: u32) => |call| call.no_socket(file);
    }
    Ok(())
}

/// Checks that a descriptor may have these flags.
pub(super) fn check_flags(flags: u32) -> Outcome {
    if flags & !flag::ALL == 0 { Ok(()) } else { Err(Errno::Invalid.into()) }
}

impl Call<'_> {
    fn check_preopened(&mut self, file: u32) -> Outcome {
        if self.host.descriptors.get(file)?.is_preopened { Ok(()) } else { Err(Errno::BadFile.into()) }
    }

    fn close(&mut self, file: u32) -> Outcome {
        let inode = self.host.descriptors.get(file)?.target.inode();
        self.host.descriptors.set(file, None);
        if let (Some(inode), Some(files)) = (inode, &mut self.host.files) {
            files.close(inode);
        }
        Ok(())
    }

    fn renumber(&mut self, from: u32, to: u32) -> Outcome {
        let open = *self.host.descriptors.get(from)?;
        if from != to {
            self.close(to)?;
            self.host.descriptors.set(from, None);
            self.host.descriptors.set(to, Some(open));
        }
        Ok(())
    }

    fn no_socket(&mut self, file: u32) -> Outcome {
        self.host.descriptors.get(file)?;
        Err(Errno::NoSocket.into())
    }
}
