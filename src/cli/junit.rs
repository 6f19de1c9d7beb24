//! The option `--junit`.

use super::{Failure, Output};
use crate::ci::Cases;
use crate::files;
use crate::files::kinds::Kind;
use std::path::Path;

/// Fails if the JUnit file can't be written. To be called before the first run.
pub(super) fn refuse_unwritable(file: Option<&Path>) -> Result<(), Failure> {
    file.and_then(files::folder_of).map_or(Ok(()), files::writable_folder).map_err(Failure::bad_input)
}

/// Writes the JUnit file, if one is wanted, of a command whose only input can't be run. Returns the failure
/// with which the command ends.
pub(super) fn refuse_input(
    title: &str,
    input: &str,
    failure: Failure,
    junit: Option<&Path>,
    output: &Output,
) -> Failure {
    let Some(file) = junit else { return failure };
    let write = || -> Result<(), Failure> {
        refuse_unwritable(junit)?;
        output.files.writes("--junit", file, Kind::Junit)?;

        let mut cases = Cases::default();
        cases.add_invalid(&failure.of_input(Path::new(input)));
        let mut troubles = cases.end(title, "nothing was run", junit, &output.annotations);
        troubles.pop().map_or(Ok(()), |trouble| Err(trouble.into()))
    };

    match write() {
        Ok(()) => failure,
        Err(unwritten) => {
            output.error(&failure);
            unwritten
        }
    }
}
