//! Writes the pages of the worst runs beside the table, and knows their URLs.

use super::WorstRuns;
use squall_failure_modes::Row;
use squall_render::run_page::FORM;
use squall_system::files::kinds::Kind;
use squall_system::files::uses::Files;
use squall_system::files::write_file;
use std::collections::BTreeMap;
use std::path::Path;

/// Relative URLs by row. The default has none, for a page that is not in their folder.
#[derive(Default)]
pub(crate) struct RunLinks(BTreeMap<&'static str, String>);

impl RunLinks {
    /// Writes the pages of these runs to a folder that exists. After an error, the earlier links remain.
    pub(crate) fn write(&mut self, runs: &WorstRuns, folder: &Path, files: &Files) -> anyhow::Result<()> {
        for run in &runs.0 {
            let Some(page) = &run.page else { continue };

            // A file of the user stays, and the page gets a number.
            let numbered = (2..).map(|number| format!("{}-{number}.{FORM}", run.row));
            let mut names = [format!("{}.{FORM}", run.row)].into_iter().chain(numbered);
            let name = names
                .find(|name| files.is_free(&folder.join(name), Kind::Page))
                .expect("the numbers have no end");
            write_file(&folder.join(&name), page)?;

            let moment = run.opens_at_ns.map(|nanos| format!("#t={}s", nanos as f64 / 1e9));
            self.0.insert(run.row.name(), name + &moment.unwrap_or_default());
        }
        Ok(())
    }

    pub(super) fn of_row(&self, row: &Row) -> Option<&str> {
        self.0.get(row.id.name()).map(String::as_str)
    }
}
