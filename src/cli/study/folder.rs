//! Which study a results folder belongs to, so that results of two studies are never mixed.
//!
//! **The key of a finished cell is all that it depends on**: version, seeds, measure and scenario. Its samples are kept, not its figures:
//! those can change without new runs.
//!
//! **A report is written in all its forms or in none**: they are written to temporary files first, then moved into place together.

use crate::cli::Failure;
use crate::cli::files::{create_folder, write_file};
use crate::report::json::indented;
use serde::{Deserialize, Serialize};
use squall_core::plan::Study;
use std::fs;
use std::path::{Path, PathBuf};
use xxhash_rust::xxh3::xxh3_128;

/// The file that names the study.
pub(super) const FILE: &str = "study.json";

/// The study that a folder belongs to.
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct Held {
    /// Its name.
    name: String,
    /// Its seeds, as `A..B`.
    seeds: String,
    /// The scenario's implementation; none in folders of older versions.
    implementation: Option<String>,
    /// A hash over the keys of its cells and its axes.
    key: String,
}

impl Held {
    /// The study whose cells have these keys.
    pub(super) fn new<'a>(study: &Study, keys: impl Iterator<Item = &'a str>) -> Self {
        let Study { name, first_seed, trials, axes, base, .. } = study;
        let keys: Vec<&str> = keys.collect();
        let all = format!("{axes:?} {}", keys.join(" "));
        let seeds = format!("{first_seed}..{}", u128::from(*first_seed) + u128::from(*trials));
        let implementation = base.as_ref().map(|it| it.cluster.implementation.name().to_owned());
        let key = format!("{:032x}", xxh3_128(all.as_bytes()));
        Self { name: name.clone(), seeds, implementation, key }
    }

    /// Whether it is the same study. Equal keys imply the same implementation.
    fn is(&self, other: &Self) -> bool {
        (&self.name, &self.seeds, &self.key) == (&other.name, &other.seeds, &other.key)
    }

    /// A description that tells it from another study.
    fn against(&self, other: &Self) -> String {
        if self.name != other.name {
            format!("the study {}", self.name)
        } else if self.seeds != other.seeds {
            format!("the study {} with the seeds {}", self.name, self.seeds)
        } else if let (Some(own), Some(others)) = (&self.implementation, &other.implementation)
            && own != others
        {
            format!("the study {} with {own}, not {others}", self.name)
        } else {
            format!(
                "an earlier version of the study {}, before its file, its implementation or Squall changed",
                self.name
            )
        }
    }
}

/// Claims a folder for a study. Fails if it contains results of another study, unless `goes_on` says that this one is an edited version.
/// With `fresh`, removes what Squall wrote there.
pub(super) fn take(out: &Path, study: &Held, fresh: bool, goes_on: bool) -> Result<(), Failure> {
    let file = out.join(FILE);
    let held: Option<Held> = fs::read_to_string(&file).ok().and_then(|text| serde_json::from_str(&text).ok());
    if let Some(other) = held.filter(|held| !held.is(study)) {
        let is_gone_on_with = goes_on && other.name == study.name;
        if !fresh && !is_gone_on_with {
            let folder = out.display();
            return Err(Failure::bad_input(format!(
                "{folder} contains the results of {}\nhelp: name another folder with `--out DIR`, or replace them with \
                 `--fresh`",
                other.against(study)
            )));
        }
        if fresh {
            clear(out);
        }
    }
    create_folder(out)?;
    Ok(write_file(&file, &(indented(study, "") + "\n"))?)
}

/// Removes the results and cells in a folder. Files that can't be removed are overwritten later.
fn clear(out: &Path) {
    let results =
        ["txt", "csv", "md", "html", "svg", "json"].map(|form| out.join("results").with_extension(form));
    let cells = fs::read_dir(out.join("cells")).into_iter().flatten().flatten().map(|entry| entry.path());
    let cells = cells.filter(|path| is_cell(path));
    for path in results.into_iter().chain(cells.collect::<Vec<PathBuf>>()) {
        let _ = fs::remove_file(path);
    }
}

/// Whether a file is named like a cell: by a key.
fn is_cell(path: &Path) -> bool {
    let is_key = |stem: &str| stem.len() == 32 && stem.bytes().all(|byte| byte.is_ascii_hexdigit());
    path.extension().is_some_and(|it| it == "json")
        && path.file_stem().and_then(|it| it.to_str()).is_some_and(is_key)
}
