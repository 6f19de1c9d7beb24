//! The file of an HTML page, which is opened before the run that it shows.

use super::NewFile;
use super::seal::sealed_document;
use anyhow::Context;
use squall_runner::FileError;
use std::io::Write;
use std::path::{Path, PathBuf};

/// A page that is to be a file.
pub struct PageFile {
    path: PathBuf,
    file: NewFile,
}

impl PageFile {
    /// Begins a page, so that an unwritable path is reported before the run.
    pub fn begin(path: &Path) -> Result<Self, FileError> {
        let file = NewFile::create(path)?;
        Ok(Self { path: path.to_owned(), file })
    }

    /// Puts the page in its place.
    pub fn end(mut self, page: &str) -> anyhow::Result<()> {
        let written = self.file.write_all(sealed_document(page).as_bytes());
        written.with_context(|| format!("{}: can't be written", self.path.display()))?;
        Ok(self.file.commit()?)
    }
}
