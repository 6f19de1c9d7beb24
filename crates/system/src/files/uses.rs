//! The files that a command reads and writes. A command registers each output here before its work.
//!
//! No output may replace an input, another output, or a file with content of another [`Kind`].
//!
//! Once its input has proved valid, a command [begins](Files::begin): it locks its outputs, and removes the
//! earlier reports in their place. However it ends, a report that exists is then its own.

use super::claim::Claim;
use super::kinds::Kind;
use super::{is_stream, plain, withdraw, writable_folder};
use squall_language::scenario;
use squall_runner::{FileError, TextError, error, is_standard_input};
use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, Metadata};
use std::io;
use std::path::{Component, Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

/// Why a command must not write to a place, with a line of help.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
pub struct Refusal(String);

static HAS_READ_PIPE: AtomicBool = AtomicBool::new(false);

/// Whether this process has read input that another process can't read again.
pub fn has_read_pipe() -> bool {
    HAS_READ_PIPE.load(Ordering::SeqCst)
}

/// What the command does with a file.
#[derive(Clone, Debug, PartialEq, Eq)]
enum Use {
    /// It reads the file, by this name.
    Reads(String),
    /// It writes the file for this option, or as a stream.
    Writes(String),
}

/// The files of a command. Each text is read once.
#[derive(Debug)]
pub struct Files {
    /// Uses of files, by their path with links resolved.
    by_path: RefCell<BTreeMap<PathBuf, Use>>,
    /// Uses of files, by device and inode: a file may have several names. Each has the path at which it
    /// was seen, unless it is a standard stream.
    by_number: RefCell<BTreeMap<Number, (Use, Option<PathBuf>)>>,
    /// Texts that were read, by path.
    texts: RefCell<BTreeMap<PathBuf, Arc<str>>>,
    /// The registered outputs.
    outputs: RefCell<Vec<(PathBuf, Kind)>>,
    /// Their locks, one for each folder.
    claims: RefCell<Vec<Claim>>,
}

/// A device and the number of a file on it.
type Number = (u64, u64);

impl Default for Files {
    /// No file yet but the standard streams.
    fn default() -> Self {
        let streams = [of_stream(io::stdout()), of_stream(io::stderr())]
            .into_iter()
            .flatten()
            .filter(Metadata::is_file);
        let output = || Use::Writes("standard output".into());
        let by_number = streams.filter_map(|stream| Some((number(&stream)?, (output(), None)))).collect();
        Self {
            by_path: RefCell::default(),
            by_number: RefCell::new(by_number),
            texts: RefCell::default(),
            outputs: RefCell::default(),
            claims: RefCell::default(),
        }
    }
}

impl Files {
    /// Reads a text of at most `limit` bytes; `what` names the kind of text in messages.
    ///
    /// # Errors
    /// If it can't be read, is no text, or is an output.
    pub fn text(&self, path: &Path, limit: u64, what: &str) -> Result<Arc<str>, TextError> {
        if let Some(text) = self.texts.borrow().get(path) {
            return Ok(text.clone());
        }

        self.reads(path)?;
        let text: Arc<str> = squall_runner::read_text(path, limit, what)?.into();
        if !path.is_file() {
            HAS_READ_PIPE.store(true, Ordering::SeqCst);
        }

        // Long texts are histories or reports, which are needed once. A pipe can be read only once.
        if text.len() <= scenario::MAX_BYTES || !path.is_file() {
            self.texts.borrow_mut().insert(path.to_owned(), text.clone());
        }
        Ok(text)
    }

    /// Registers a file that is read.
    ///
    /// # Errors
    /// If it is an output.
    pub fn reads(&self, path: &Path) -> Result<(), TextError> {
        let name = path.display().to_string();
        match self.note(path, Use::Reads(name)) {
            Some(Use::Writes(output)) => {
                let message = format!("{output} goes to this file, from which the command reads");
                Err(TextError { path: path.to_owned(), line: None, message })
            }
            _ => Ok(()),
        }
    }

    /// Registers a file that is written for an option, such as `--trace`. Pipes and devices take any number
    /// of outputs.
    ///
    /// # Errors
    /// If the command reads the file, writes it for another option, or if it has content of another kind.
    pub fn writes(&self, option: &str, path: &Path, kind: Kind) -> Result<(), Refusal> {
        let name = path.display();
        let (message, help) = match self.note(path, Use::Writes(option.to_owned())) {
            None => {
                self.is_no_folder(option, path)?;
                refuse_other_kind(option, path, kind)?;
                self.outputs.borrow_mut().push((path.to_owned(), kind));
                return Ok(());
            }
            Some(Use::Reads(input)) => {
                let input = if *input == name.to_string() { "it".to_owned() } else { input };
                (
                    format!("{option} would replace {name}, but the command reads {input}"),
                    "name another file or folder",
                )
            }
            Some(Use::Writes(other)) => {
                (format!("{option} and {other} would both write {name}"), "give each a place of its own")
            }
        };
        Err(Refusal(format!("{message}\nhelp: {help}")))
    }

    /// Registers the forms of a report. Each is a file with the path `stem`, and the form as its extension.
    ///
    /// # Errors
    /// As of [`Files::writes`].
    pub fn writes_forms(
        &self,
        option: &str,
        stem: &Path,
        forms: impl IntoIterator<Item = &'static str>,
    ) -> Result<(), Refusal> {
        for form in forms {
            self.writes(option, &stem.with_added_extension(form), Kind::of_form(form))?;
        }
        Ok(())
    }

    /// Locks the registered outputs, and removes the earlier reports among them. Their folders have to exist.
    ///
    /// # Errors
    /// If another command writes one of them, or an earlier report can't be removed.
    pub fn begin(&self) -> Result<(), FileError> {
        self.lock()?;
        self.withdraw_reports()
    }

    /// The first step of [`Files::begin`], for a command that has to look at its earlier outputs.
    pub fn lock(&self) -> Result<(), FileError> {
        let mut folders: BTreeMap<PathBuf, BTreeSet<String>> = BTreeMap::new();

        // A shard locks its results file itself, and thousands of shards may share a folder.
        let outputs = self.outputs.borrow();
        let shared = outputs.iter().filter(|(_, kind)| *kind != Kind::Results);
        for path in shared.filter_map(|(path, _)| Place::new(path).path) {
            if let Some((folder, name)) = path.parent().zip(path.file_name()) {
                folders.entry(folder.to_owned()).or_default().insert(name.to_string_lossy().into_owned());
            }
        }

        let help = "help: wait for that command, or give each command files of its own";
        for (folder, names) in folders {
            let claim = Claim::new(&folder, &names)
                .map_err(|path| error(&path, format!("another process is writing it\n{help}")))?;
            self.claims.borrow_mut().extend(claim);
        }
        Ok(())
    }

    /// The second step of [`Files::begin`]. It removes all that it can, and returns the first error.
    pub fn withdraw_reports(&self) -> Result<(), FileError> {
        let mut result = Ok(());
        for (path, _) in self.outputs.borrow().iter().filter(|(_, kind)| kind.is_report()) {
            result = result
                .and(withdraw(path).map_err(|e| error(path, format!("can't be replaced: {}", plain(&e)))));
        }
        result
    }

    /// Whether an output of this kind may go to this path. For outputs that can take another name.
    pub fn is_free(&self, path: &Path, kind: Kind) -> bool {
        !self.has(path) && objection(path, kind).is_none()
    }

    /// Whether the command reads or writes this file.
    pub fn has(&self, path: &Path) -> bool {
        self.known(&Place::new(path)).is_some()
    }

    /// Registers the use of a file. Returns an earlier use that conflicts with it.
    fn note(&self, path: &Path, new: Use) -> Option<Use> {
        let place = Place::new(path);
        if let Some(known) = self.known(&place) {
            // A file may be read twice.
            let excludes = !matches!((&known, &new), (Use::Reads(_), Use::Reads(_)));
            return excludes.then_some(known);
        }

        let Place { path, number } = place;
        path.clone().map(|path| self.by_path.borrow_mut().insert(path, new.clone()));
        number.map(|number| self.by_number.borrow_mut().insert(number, (new, path)));
        None
    }

    fn known(&self, Place { path, number }: &Place) -> Option<Use> {
        let by_path = path.as_ref().and_then(|path| self.by_path.borrow().get(path).cloned());
        by_path.or_else(|| {
            // Once a file is replaced, the system may give its inode to an unrelated one.
            let (known, seen_at) = self.by_number.borrow().get(number.as_ref()?).cloned()?;
            seen_at.is_none_or(|path| Place::new(&path).number == *number).then_some(known)
        })
    }

    /// Rejects a file where another option needs a folder, and the reverse.
    fn is_no_folder(&self, option: &str, path: &Path) -> Result<(), Refusal> {
        let Some(whole) = Place::new(path).path else { return Ok(()) };
        let known = self.by_path.borrow();
        let above = whole.ancestors().skip(1).find_map(|above| Some((above, known.get(above)?)));
        let below = || known.range(whole.clone()..).nth(1).filter(|(below, _)| below.starts_with(&whole));
        let (place, file, folder) = match (above, below()) {
            (Some((above, Use::Writes(other))), _) => (above, other.as_str(), option),
            (None, Some((_, Use::Writes(other)))) => (whole.as_path(), option, other.as_str()),
            _ => return Ok(()),
        };
        Err(Refusal(format!(
            "{file} needs a file {}, and {folder} a folder\nhelp: give each a place of its own",
            place.display()
        )))
    }
}

/// Fails if the output of this option would destroy content of another kind.
pub fn refuse_other_kind(option: &str, path: &Path, kind: Kind) -> Result<(), Refusal> {
    let Some(reason) = objection(path, kind) else { return Ok(()) };
    Err(Refusal(format!(
        "{option} would replace {}\nnote: this file {reason}\n\
         help: write another name after {option}, or remove the file first",
        path.display()
    )))
}

fn objection(path: &Path, kind: Kind) -> Option<String> {
    if is_stream(path) {
        return None;
    }

    // `new/../old` leads to a file only once the command has created the folder `new`.
    kind.objection(resolved(path).as_deref().unwrap_or(path))
}

/// Fails if nothing can be written to the folder of this option. To be called before the runs, which may take
/// hours.
pub fn refuse_unwritable(option: &str, folder: &Path) -> Result<(), Refusal> {
    let help = format!("name a folder that can be written with `{option} DIR`");
    writable_folder(folder).map_err(|error| Refusal(format!("{error}\nhelp: {help}")))
}

/// The identity of a file. Pipes and devices have none.
#[derive(Debug, Default)]
struct Place {
    path: Option<PathBuf>,
    number: Option<Number>,
}

impl Place {
    fn new(path: &Path) -> Self {
        if is_stream(path) {
            return Self::default();
        }
        let metadata = if is_standard_input(path) { of_stream(io::stdin()) } else { fs::metadata(path).ok() };
        match metadata {
            Some(metadata) if !metadata.is_file() && !metadata.is_dir() => Self::default(),
            _ if is_standard_input(path) => Self { path: None, number: metadata.as_ref().and_then(number) },
            _ => Self { path: resolved(path), number: metadata.as_ref().and_then(number) },
        }
    }
}

/// The absolute path of a file that may not exist yet, with links resolved.
fn resolved(path: &Path) -> Option<PathBuf> {
    let whole = std::path::absolute(path).ok()?;
    let (there, real) = whole.ancestors().find_map(|above| Some((above, fs::canonicalize(above).ok()?)))?;
    let mut resolved = real;
    for part in whole.strip_prefix(there).ok()?.components() {
        match part {
            Component::ParentDir => drop(resolved.pop()),
            part => resolved.push(part),
        }
    }
    Some(resolved)
}

#[cfg(unix)]
#[expect(clippy::unnecessary_wraps, reason = "elsewhere there is none")]
fn number(metadata: &Metadata) -> Option<Number> {
    use std::os::unix::fs::MetadataExt;
    Some((metadata.dev(), metadata.ino()))
}

#[cfg(not(unix))]
fn number(_: &Metadata) -> Option<Number> {
    None
}

/// The file behind a standard stream.
#[cfg(unix)]
fn of_stream(stream: impl std::os::fd::AsFd) -> Option<Metadata> {
    fs::File::from(stream.as_fd().try_clone_to_owned().ok()?).metadata().ok()
}

#[cfg(not(unix))]
fn of_stream<Stream>(_: Stream) -> Option<Metadata> {
    None
}

#[cfg(all(test, unix))]
mod tests {
    use super::*;

    #[test]
    fn an_inode_stands_for_a_file_only_until_that_file_is_replaced() {
        let folder = tempfile::tempdir().expect("a folder");
        let [first, second] = ["first", "second"].map(|name| folder.path().join(name));
        fs::write(&first, "").expect("written");
        fs::hard_link(&first, &second).expect("linked");

        let files = Files::default();
        files.note(&first, Use::Writes("--out".into()));
        assert!(files.has(&second));

        fs::remove_file(&first).expect("removed");
        assert!(files.has(&first) && !files.has(&second));
    }
}
