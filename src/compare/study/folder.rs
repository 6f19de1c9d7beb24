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

use super::html::picture;
use super::{Results, csv, html, json, markdown, render};
use anyhow::Context;
use serde::{Deserialize, Serialize};
use squall_core::plan::Study;
use squall_render::json_document::indented;
use squall_render::page::FILED;
use squall_system::files::{create_folder, together, write_file};
use std::fs;
use std::path::{Path, PathBuf};
use xxhash_rust::xxh3::xxh3_128;

/// The file that names the study.
pub(crate) const FILE: &str = "study.json";

/// The study that a folder belongs to.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Held {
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
    pub(crate) fn new<'a>(study: &Study, keys: impl Iterator<Item = &'a str>) -> Self {
        let Study { name, first_seed, trials, axes, base, .. } = study;
        let keys: Vec<&str> = keys.collect();
        let all = format!("{axes:?} {}", keys.join(" "));
        let seeds = format!("{first_seed}..{}", u128::from(*first_seed) + u128::from(*trials));
        let implementation = base.as_ref().map(|plan| plan.cluster.implementation.name().to_owned());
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
        let is_plain = self.version.chars().all(|c| c.is_ascii_alphanumeric() || ".-+".contains(c));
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

/// Why a study can't have a folder.
pub(crate) enum NotTaken {
    /// It has the results of another study. The message says which, and what to do.
    Occupied(String),
    Unwritable(anyhow::Error),
}

/// Claims a folder for a study. Fails if it contains results of another study, unless `goes_on` says that
/// this one is an edited version. With `fresh`, removes what Squall wrote there. `note` gets a message for
/// the user if results are put aside.
pub(crate) fn take(
    out: &Path,
    study: &Held,
    fresh: bool,
    goes_on: bool,
    note: &dyn Fn(&str),
) -> Result<(), NotTaken> {
    let file = out.join(FILE);
    let held: Option<Held> = fs::read_to_string(&file).ok().and_then(|text| serde_json::from_str(&text).ok());

    if let Some(other) = held.filter(|held| !held.is(study)) {
        let is_edited = goes_on && other.name == study.name;
        if fresh {
            clear(out);
        } else if other.is_of_other_version(study) {
            note(&put_aside(out, &other.version).map_err(NotTaken::Unwritable)?);
        } else if !is_edited {
            return Err(NotTaken::Occupied(format!(
                "{} contains the results of {}\n\
                 help: name another folder with `--out DIR`, or replace them with `--fresh`",
                out.display(),
                other.against(study)
            )));
        }
    }

    create_folder(out).map_err(NotTaken::Unwritable)?;
    write_file(&file, &(indented(study, "") + "\n")).map_err(NotTaken::Unwritable)
}

/// Moves the results of another version of Squall into a folder named after it. Returns a note for the user.
fn put_aside(out: &Path, version: &str) -> anyhow::Result<String> {
    let aside = out.join(format!("squall-{version}"));
    move_all(out, &aside).with_context(|| format!("results can't be moved to {}", aside.display()))?;
    Ok(format!(
        "note: Squall {version} made the results in this folder, so all runs are repeated\n      \
         its results are kept in {}",
        aside.display()
    ))
}

/// Writes the results in all forms. They don't depend on the machine.
pub(crate) fn write_all(results: &Results, folder: &Path) -> anyhow::Result<()> {
    let picture = picture(results);
    let mut forms = vec![
        ("txt", render(results, &FILED)),
        ("csv", csv(results)),
        ("md", markdown(results, picture.as_ref().map(|_| "results.svg"))),
        ("html", html(results)),
        ("json", json(results, None).to_string()),
    ];
    let has_picture = picture.is_some();
    forms.extend(picture.map(|picture| ("svg", picture)));
    together::write_forms(folder, Path::new("results"), &together::marked(forms))?;

    if !has_picture {
        // A picture would be one of earlier results. There may be none.
        let _ = fs::remove_file(folder.join("results.svg"));
    }
    Ok(())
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
    path.extension().is_some_and(|extension| extension == "json")
        && path.file_stem().and_then(|stem| stem.to_str()).is_some_and(is_key)
}
