//! Writes several files together: all of them, or none.

use super::seal::{sealed_document, sealed_report};
use super::{NewFile, plain};
use squall_runner::FileError;
use std::io::Write;
use std::path::Path;

/// The forms that not every report has. Old ones are removed then, since they would not belong to the new
/// report.
const OPTIONAL: [&str; 2] = ["svg", "page.html"];

/// Writes a report in several forms to a folder, each with its file extension. Old files are replaced only
/// when all forms are complete. An old picture or page of that name is removed if the report has none.
///
/// # Errors
/// If one can't be written; then no old file is changed.
pub fn write_together(folder: &Path, name: &Path, forms: &[(&str, String)]) -> Result<(), FileError> {
    write_forms(folder, name, forms)?;
    for form in OPTIONAL.into_iter().filter(|optional| forms.iter().all(|(form, _)| form != optional)) {
        // There may be none; if it can't be removed nothing is worse than before.
        let _ = std::fs::remove_file(folder.join(name).with_added_extension(form));
    }
    Ok(())
}

/// The forms of a report with the marks by which a later command knows that it may replace them.
pub fn marked<'a>(forms: impl IntoIterator<Item = (&'a str, String)>) -> Vec<(&'a str, String)> {
    forms.into_iter().map(|(form, report)| (form, sealed_report(form, report))).collect()
}

/// [`write_together`] without removing anything.
pub fn write_forms(folder: &Path, name: &Path, forms: &[(&str, String)]) -> Result<(), FileError> {
    let mut files = Vec::new();
    for (form, content) in forms {
        let place = folder.join(name).with_added_extension(form);
        let mut file = NewFile::create(&place)?;
        let written = file.write_all(sealed_document(content).as_bytes()).and_then(|()| file.flush());
        written.map_err(|error| FileError {
            path: place,
            message: format!("can't be written, so no form of the report was: {}", plain(&error)),
        })?;
        files.push(file);
    }
    files.into_iter().try_for_each(NewFile::commit)
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::fs;

    fn names(folder: &Path) -> Vec<String> {
        let entries = fs::read_dir(folder).expect("a folder");
        let mut names: Vec<String> = entries
            .map(|entry| entry.expect("an entry").file_name().to_string_lossy().into_owned())
            .collect();
        names.sort();
        names
    }

    #[test]
    fn a_report_is_written_in_all_forms_or_not_at_all() {
        let folder = tempfile::tempdir().expect("a folder");
        let write = |forms: &[(&str, &str)]| {
            let forms: Vec<(&str, String)> =
                forms.iter().map(|(form, text)| (*form, (*text).into())).collect();
            write_together(folder.path(), Path::new("x.y"), &forms)
        };
        write(&[("txt", "1"), ("svg", "1")]).expect("written");
        fs::write(folder.path().join("x.svg"), "another's").expect("written");
        fs::write(folder.path().join("x.y.ron"), "the scenario").expect("written");
        assert_eq!(names(folder.path()), ["x.svg", "x.y.ron", "x.y.svg", "x.y.txt"]);
        write(&[("txt", "2")]).expect("written");
        assert_eq!(names(folder.path()), ["x.svg", "x.y.ron", "x.y.txt"], "the picture was of another run");
        fs::create_dir(folder.path().join("x.y.md")).expect("a folder in the way");
        write(&[("txt", "3"), ("md", "3")]).expect_err("no file can be there");
        assert_eq!(fs::read_to_string(folder.path().join("x.y.txt")).expect("read"), "2");
        assert_eq!(names(folder.path()).len(), 4, "nothing is left behind");
    }
}
