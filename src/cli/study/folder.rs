//! Which study a results folder belongs to, so that results of two studies are never mixed.
//!
//! **The key of a finished cell is all that it depends on**: version, seeds, measure and scenario. Its
//! samples are kept, not its figures: those can change without new runs.
//!
//! **Results of another version of Squall are put aside**, into a folder named after it: none of their cells
//! can be reused.
//!
//! **A report is written in all its forms or in none**: they are written to temporary files first, then moved
//! into place together.

use crate::cli::{Failure, Output};
use crate::files::{create_folder, write_file};
use crate::render::json::indented;
use anyhow::Context;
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
    /// The version of Squall that made the results.
    #[serde(default = "first_version")]
    version: String,
}

/// The version that wrote none into its folders.
fn first_version() -> String {
    "0.1.0".into()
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
        Self { name: name.clone(), seeds, implementation, key, version: env!("CARGO_PKG_VERSION").into() }
    }

    /// Whether it is the same study. Equal keys imply the same implementation.
    fn is(&self, other: &Self) -> bool {
        (&self.name, &self.seeds, &self.key) == (&other.name, &other.seeds, &other.key)
    }

    /// Whether it is a study of the same name and implementation, made by another version of Squall.
    fn is_of_other_version(&self, other: &Self) -> bool {
        let is_alike = self.name == other.name
            && (self.implementation.is_none() || self.implementation == other.implementation);
        // The version becomes the name of a folder.
        let is_plain = self.version.chars().all(|it| it.is_ascii_alphanumeric() || ".-+".contains(it));
        is_alike && is_plain && self.version != other.version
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

/// Claims a folder for a study. Fails if it contains results of another study, unless `goes_on` says that
/// this one is an edited version. With `fresh`, removes what Squall wrote there.
pub(super) fn take(
    out: &Path,
    study: &Held,
    fresh: bool,
    goes_on: bool,
    output: &Output,
) -> Result<(), Failure> {
    let file = out.join(FILE);
    let held: Option<Held> = fs::read_to_string(&file).ok().and_then(|text| serde_json::from_str(&text).ok());
    if let Some(other) = held.filter(|held| !held.is(study)) {
        let is_gone_on_with = goes_on && other.name == study.name;
        if !fresh && other.is_of_other_version(study) {
            let aside = out.join(format!("squall-{}", other.version));
            move_all(out, &aside)
                .with_context(|| format!("results can't be moved to {}", aside.display()))?;
            output.diagnose(&format_args!(
                "note: Squall {} made the results in this folder, so all runs are repeated\n      \
                 its results are kept in {}",
                other.version,
                aside.display()
            ));
        } else if !fresh && !is_gone_on_with {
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
    for path in written(out) {
        let _ = fs::remove_file(path);
    }
}

/// Moves all that Squall wrote to another folder, where that study can be resumed.
fn move_all(out: &Path, aside: &Path) -> std::io::Result<()> {
    fs::create_dir_all(aside.join("cells"))?;
    // The file that names the study goes last, so that an interrupted move is finished by the next call.
    for path in written(out).into_iter().chain([out.join(FILE)]).filter(|path| path.exists()) {
        fs::rename(&path, aside.join(path.strip_prefix(out).unwrap_or(&path)))?;
    }
    Ok(())
}

/// The paths of the results and cells in a folder.
fn written(out: &Path) -> Vec<PathBuf> {
    let results =
        ["txt", "csv", "md", "html", "svg", "json"].map(|form| out.join("results").with_extension(form));
    let cells = fs::read_dir(out.join("cells")).into_iter().flatten().flatten().map(|entry| entry.path());
    let cells = cells.filter(|path| is_cell(path));
    results.into_iter().chain(cells).collect()
}

/// Whether a file is named like a cell: by a key.
fn is_cell(path: &Path) -> bool {
    let is_key = |stem: &str| stem.len() == 32 && stem.bytes().all(|byte| byte.is_ascii_hexdigit());
    path.extension().is_some_and(|it| it == "json")
        && path.file_stem().and_then(|it| it.to_str()).is_some_and(is_key)
}
