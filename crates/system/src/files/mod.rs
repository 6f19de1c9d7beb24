//! Reads files named by users, and writes files completely or not at all.

mod claim;
pub mod kinds;
pub mod logs;
pub mod page;
pub mod seal;
pub mod together;
pub mod trace;
mod unmarked;
pub mod uses;

use anyhow::Context;
use squall_core::collections::SharedSort;
use squall_runner::{FileError, abandoning_when, error, in_order};
use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io::{self, BufWriter, Write};
use std::ops::ControlFlow;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, OnceLock, PoisonError};
use tempfile::NamedTempFile;

/// The longest report that is read, in bytes. In memory it takes several times this size.
pub const LONGEST_REPORT: u64 = 2 << 30;

/// How the names of temporary files begin.
const TEMPORARY: &str = ".squall-";

/// The paths in a folder that have this extension, in order.
pub fn files_in(folder: &Path, extension: &str) -> io::Result<Vec<PathBuf>> {
    let paths = fs::read_dir(folder)?.map(|entry| Ok(entry?.path()));
    let mut paths = paths.collect::<io::Result<Vec<_>>>()?;
    paths.retain(|path| path.extension().is_some_and(|it| it == extension));
    paths.sort_shared();
    Ok(paths)
}

/// The folder in a file's path; none for a bare name.
pub fn folder_of(file: &Path) -> Option<&Path> {
    file.parent().filter(|folder| !folder.as_os_str().is_empty())
}

/// Whether two paths lead to one file that exists.
pub fn is_same_file(one: &Path, other: &Path) -> bool {
    one.canonicalize().is_ok_and(|one| other.canonicalize().is_ok_and(|other| one == other))
}

/// Creates a folder and those above it.
pub fn create_folder(folder: &Path) -> anyhow::Result<()> {
    fs::create_dir_all(folder).with_context(|| format!("{} can't be a folder", folder.display()))
}

/// Writes a file whole, or not at all.
pub fn write_file(path: &Path, text: &str) -> anyhow::Result<()> {
    let mut file = NewFile::create(path)?;
    let text = seal::sealed_document(text);
    file.write_all(text.as_bytes()).map_err(|e| error(path, format!("can't be written: {}", plain(&e))))?;
    Ok(file.commit()?)
}

/// Removes an earlier output, which needs no room on the disk. The target of a link is emptied instead, and
/// so is a file that can't be removed. Streams, devices and folders are left alone.
pub fn withdraw(path: &Path) -> io::Result<()> {
    if is_stream(path) || !path.is_file() || !path.is_symlink() && fs::remove_file(path).is_ok() {
        return Ok(());
    }
    File::options().write(true).truncate(true).open(path).map(drop)
}

/// Checks that files may be written to this folder, which may not exist yet. Leaves nothing behind.
///
/// # Errors
/// If they may not. A full disk is no mistake in the command, so it is left to the writes to report.
pub fn writable_folder(folder: &Path) -> Result<(), FileError> {
    let unwritable = |e: &io::Error| error(folder, format!("can't be written: {}", plain(e)));
    let whole = std::path::absolute(folder).map_err(|e| unwritable(&e))?;
    let there = whole.ancestors().find(|place| fs::symlink_metadata(place).is_ok());
    let Some(there) = there else { return Ok(()) };
    if !there.is_dir() {
        return Err(error(folder, format!("can't be a folder, since {} is not one", there.display())));
    }
    match new_file_in(there) {
        Err(e) if !matches!(e.kind(), io::ErrorKind::StorageFull | io::ErrorKind::QuotaExceeded) => {
            Err(unwritable(&e))
        }
        _ => Ok(()),
    }
}

/// A file that replaces an old one only when it is complete: it is written to a temporary file beside it.
/// Terminals, pipes and devices are written directly.
#[derive(Debug)]
pub struct NewFile {
    path: PathBuf,
    out: BufWriter<Place>,
}

#[derive(Debug)]
enum Place {
    Aside(NamedTempFile, Unfinished),
    Device(File),
}

impl Write for Place {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        match self {
            Self::Aside(file, _) => file.write(bytes),
            Self::Device(file) => file.write(bytes),
        }
    }

    fn flush(&mut self) -> io::Result<()> {
        match self {
            Self::Aside(file, _) => file.flush(),
            Self::Device(file) => file.flush(),
        }
    }
}

impl NewFile {
    /// Begins a file that will be at `path`.
    ///
    /// # Errors
    /// If nothing can be written there.
    pub fn create(path: &Path) -> Result<Self, FileError> {
        if path.is_dir() {
            return Err(error(path, "is a folder; name a file in it"));
        }
        let unwritable = |e: io::Error| error(path, format!("can't be written: {}", plain(&e)));
        if let Some(stream) = stream(path) {
            let out = BufWriter::new(Place::Device(stream.map_err(unwritable)?));
            return Ok(Self { path: path.to_owned(), out });
        }
        // The target of a link is replaced, not the link.
        let target = fs::canonicalize(path).unwrap_or_else(|_| path.to_owned());
        let place = match fs::metadata(&target) {
            Ok(metadata) if !metadata.is_file() => {
                Place::Device(File::options().write(true).open(&target).map_err(unwritable)?)
            }
            _ => {
                let file = new_file_in(folder_of(&target).unwrap_or(Path::new("."))).map_err(unwritable)?;
                let unfinished = Unfinished::new(file.path());
                Place::Aside(file, unfinished)
            }
        };
        Ok(Self { path: target, out: BufWriter::new(place) })
    }

    /// Moves the file into its place.
    ///
    /// # Errors
    /// If it can't be written completely; the old file is then unchanged.
    pub fn commit(self) -> Result<(), FileError> {
        let Self { path, out } = self;
        let unwritable = |e: &io::Error| error(&path, format!("can't be written: {}", plain(e)));
        match out.into_inner().map_err(|e| unwritable(e.error()))? {
            Place::Device(_) => Ok(()),
            Place::Aside(file, _unfinished) => {
                file.persist(&path).map(drop).map_err(|e| unwritable(&e.error))
            }
        }
    }
}

impl Write for NewFile {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.out.write(bytes)
    }

    fn flush(&mut self) -> io::Result<()> {
        self.out.flush()
    }
}

/// Whether a path names standard output or standard error.
pub fn is_stream(path: &Path) -> bool {
    [STANDARD_OUTPUT, STANDARD_ERROR].concat().iter().any(|name| path == Path::new(name))
}

const STANDARD_OUTPUT: [&str; 3] = ["/dev/stdout", "/dev/fd/1", "/proc/self/fd/1"];
const STANDARD_ERROR: [&str; 3] = ["/dev/stderr", "/dev/fd/2", "/proc/self/fd/2"];

/// The standard stream that a path names. It is written directly, since it may go to a file with other
/// content.
#[cfg(unix)]
fn stream(path: &Path) -> Option<io::Result<File>> {
    use std::os::fd::AsFd;
    let names = |names: &[&str]| names.iter().any(|name| path == Path::new(name));
    let stream = if names(&STANDARD_OUTPUT) {
        io::stdout().as_fd().try_clone_to_owned()
    } else if names(&STANDARD_ERROR) {
        io::stderr().as_fd().try_clone_to_owned()
    } else {
        return None;
    };
    Some(stream.map(File::from))
}

#[cfg(not(unix))]
fn stream(_: &Path) -> Option<io::Result<File>> {
    None
}

/// The unfinished files.
static UNFINISHED: Mutex<BTreeSet<PathBuf>> = Mutex::new(BTreeSet::new());

/// Marks a file as unfinished until it is dropped.
#[derive(Debug)]
struct Unfinished(PathBuf);

impl Unfinished {
    fn new(path: &Path) -> Self {
        // The working directory may change before it is removed.
        let path = std::path::absolute(path).unwrap_or_else(|_| path.to_owned());
        UNFINISHED.lock().unwrap_or_else(PoisonError::into_inner).insert(path.clone());
        Self(path)
    }
}

impl Drop for Unfinished {
    fn drop(&mut self) {
        UNFINISHED.lock().unwrap_or_else(PoisonError::into_inner).remove(&self.0);
    }
}

/// Makes an interrupt call `end`, which has to remove the unfinished files and exit.
pub fn when_interrupted(end: fn() -> !) {
    // `timeout` signals the process and then its group, which is meant as one interrupt.
    const ECHO: std::time::Duration = std::time::Duration::from_millis(500);
    // If there is no handler, an interrupt ends the process and leaves such a file.
    let _ = ctrlc::set_handler(move || {
        #[expect(clippy::disallowed_methods, reason = "tells interrupts apart; no record sees it")]
        let now = std::time::Instant::now();
        if REPORTS.load(Ordering::SeqCst) && now - *INTERRUPTED.get_or_init(|| now) < ECHO {
            return;
        }
        end();
    });
}

/// Removes unfinished files, for a process that is about to exit.
pub fn remove_unfinished() {
    for path in UNFINISHED.lock().unwrap_or_else(PoisonError::into_inner).iter() {
        let _ = fs::remove_file(path);
    }
}

/// Whether the first interrupt only sets a flag.
static REPORTS: AtomicBool = AtomicBool::new(false);

/// That flag, with the time of the interrupt.
static INTERRUPTED: OnceLock<std::time::Instant> = OnceLock::new();

/// Makes the first interrupt only set a flag for [`was_interrupted`]; the second ends the process.
pub fn report_when_interrupted() {
    REPORTS.store(true, Ordering::SeqCst);
}

/// Whether the user has interrupted the process.
pub fn was_interrupted() -> bool {
    INTERRUPTED.get().is_some()
}

/// Calls `work`, which makes runs. Returns `None` if they are still under way a second after an interrupt.
pub fn unless_interrupted<T>(work: impl FnOnce() -> T) -> Option<T> {
    abandoning_when(is_interrupt_overdue, work)
}

/// Whether runs have had their time to end after an interrupt.
pub fn is_interrupt_overdue() -> bool {
    const GRACE: std::time::Duration = std::time::Duration::from_secs(1);
    INTERRUPTED.get().is_some_and(|time| time.elapsed() >= GRACE)
}

/// [`in_order`] for runs that may be long. It ends at the first that is given up after an interrupt.
pub fn in_order_until_interrupted<R: Send>(
    threads: usize,
    count: u64,
    work: impl Fn(u64) -> R + Sync,
    mut take: impl FnMut(u64, R) -> ControlFlow<()>,
) {
    let work = |number| unless_interrupted(|| work(number));
    in_order(threads, count, work, |number, result| match result {
        Some(result) => take(number, result),
        None => ControlFlow::Break(()),
    });
}

/// Lets a series of runs go on unless it `is_over` or the user has interrupted the process.
pub fn go_on_unless(is_over: bool) -> ControlFlow<()> {
    if is_over || was_interrupted() { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
}

/// The system's message, without the name of the temporary file.
pub(crate) fn plain(error: &io::Error) -> String {
    let text = error.to_string();
    text.split(" at path ").next().unwrap_or(&text).to_owned()
}

/// A temporary file with the usual permissions of a new file.
fn new_file_in(folder: &Path) -> io::Result<NamedTempFile> {
    let mut builder = tempfile::Builder::new();
    builder.prefix(TEMPORARY);
    #[cfg(unix)]
    {
        use std::os::unix::fs::PermissionsExt;
        builder.permissions(fs::Permissions::from_mode(0o666));
    }
    builder.tempfile_in(folder)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_file_is_replaced_completely_or_not_at_all() {
        let folder = tempfile::tempdir().expect("a folder");
        let path = folder.path().join("report.txt");
        fs::write(&path, "old").expect("written");
        let mut file = NewFile::create(&path).expect("begun");
        file.write_all(b"new").expect("written");
        file.flush().expect("written");
        assert_eq!(fs::read_to_string(&path).expect("read"), "old");
        file.commit().expect("whole");
        assert_eq!(fs::read_to_string(&path).expect("read"), "new");
        drop(NewFile::create(&path).expect("begun"));
        assert_eq!(fs::read_to_string(&path).expect("read"), "new");
        assert_eq!(fs::read_dir(folder.path()).expect("a folder").count(), 1, "nothing is left behind");
    }

    #[cfg(unix)]
    #[test]
    fn devices_are_written_to_and_links_are_followed() {
        let folder = tempfile::tempdir().expect("a folder");
        let (real, link) = (folder.path().join("real"), folder.path().join("link"));
        fs::write(&real, "old").expect("written");
        std::os::unix::fs::symlink(&real, &link).expect("linked");
        let mut file = NewFile::create(&link).expect("begun");
        file.write_all(b"new").expect("written");
        file.commit().expect("whole");
        assert_eq!(fs::read_to_string(&real).expect("read"), "new");
        assert!(fs::symlink_metadata(&link).expect("there").is_symlink());
        let mut null = NewFile::create(Path::new("/dev/null")).expect("begun");
        null.write_all(b"nothing").expect("written");
        null.commit().expect("whole");
        assert!(!fs::metadata("/dev/null").expect("still there").is_file());
    }

    #[test]
    fn checking_a_folder_leaves_it_unchanged() {
        let folder = tempfile::tempdir().expect("a folder");
        for inside in ["", "new", "new/and/newer"] {
            assert!(writable_folder(&folder.path().join(inside)).is_ok());
        }
        assert_eq!(fs::read_dir(folder.path()).expect("a folder").count(), 0);
        fs::write(folder.path().join("file"), "").expect("written");
        for inside in ["file", "file/in/it"] {
            let message = writable_folder(&folder.path().join(inside)).expect_err("no folder").to_string();
            assert!(message.contains("can't be a folder, since "), "{message}");
        }
    }

    #[test]
    fn errors_name_the_file() {
        let folder = tempfile::tempdir().expect("a folder");
        let inside = folder.path().join("missing").join("report.txt");
        let message = NewFile::create(&inside).expect_err("no folder").to_string();
        assert!(message.starts_with(&format!("{}: can't be written", inside.display())), "{message}");
    }
}
