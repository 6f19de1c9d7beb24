//! Turns the settings of a real cluster into a scenario.
//!
//! `syntax` reads each file into a flat list of `settings`, from which `detect` tells the system, `reach` and
//! `tools` what reaches the servers, `members` who they are, and `clusters` which belong together. For each
//! server a function of `systems` takes what Squall can simulate, with the defaults of its `release`, and
//! `automation` adds probes and cleanup, and `supervision` names what no scenario has.
//! `layout` makes nodes and sites of the servers, by their `workloads`,
//! `labels` and `selectors`. `draft` writes the scenario or adapts a `recipe`, with the `places` and
//! `patterns` for advice in these files or their `mounts`, and a note on unknown `images`. Behind all of
//! them, `unused` warns of each setting in the text that they passed over. Only values that were taken and
//! the names of files are ever printed: configurations hold secrets.
//!
//! **Files are read as their system reads them.** What it ignores is ignored with a warning, and what it
//! refuses is refused.
//!
//! This crate is internal, and may change in any release. Depend on `squall` instead.
#![expect(missing_docs, reason = "only Squall uses this crate, and many names say enough")]

mod automation;
mod clusters;
mod detect;
mod draft;
mod example_test;
mod images;
mod labels;
mod layout;
mod members;
mod mounts;
mod patterns;
mod places;
mod reach;
mod recipe;
mod release;
mod sections;
mod selectors;
mod settings;
pub mod spelling;
mod supervision;
mod syntax;
mod systems;
mod tools;
mod unused;
mod workloads;

pub use recipe::Recipe;
pub(crate) use tools::Tool;

use layout::{Layout, Survey};
use members::Member;
use settings::{Setting, Settings};
use squall_core::plan::System;
use std::collections::{BTreeMap, BTreeSet};
use unused::Unused;

/// The systems whose settings can be imported, each with its name in command lines.
pub const SYSTEMS: [(&str, System); 6] = [
    ("etcd", System::Etcd),
    ("consul", System::Consul),
    ("nomad", System::Nomad),
    ("vault", System::Vault),
    ("tikv", System::Tikv),
    ("pd", System::Pd),
];

/// The name of a command that is imported like a file.
pub const COMMAND_LINE: &str = "the command line";

/// Why settings can't be imported.
#[derive(Debug, thiserror::Error)]
#[error("{place}: {message}\nhelp: {help}")]
pub struct Mistake {
    /// The file, with the line if it is known.
    place: String,
    message: String,
    help: String,
}

/// The scenario for files, each given by name and text, and warnings about them. Later files override earlier
/// ones. Its load, faults and expectations are those of the recipe, if there is one.
///
/// # Errors
/// If a file is malformed, the system would refuse a value, or the system is neither given nor evident.
pub fn scenario(
    files: &[(String, String)],
    system: Option<System>,
    recipe: Option<Recipe>,
) -> Result<(String, Vec<String>), Mistake> {
    let mut settings = Settings::read(files)?;
    let system = system.map_or_else(|| detect::system(&mut settings), Ok)?;

    reach::withhold(system, files, &mut settings)?;
    let survey = Survey::new(system, &settings);
    let reading = tools::read(system, &mut settings)?;
    let members = members::members(&mut settings, system)?;

    let servers = systems::servers(system, &reading, &members, &mut settings).map_err(|mistake| {
        settings.show_all();
        Unused::find(system, files, &settings, &[], None).doubt_mistake(mistake)
    })?;
    let mut written_as = places::written_as(system, &reading, &members, &settings);
    if servers.iter().any(|server| server.predates_pre_vote) {
        written_as.insert(0, spelling::NO_PRE_VOTE.into());
    }
    if members.iter().any(|member| images::is_own(system, settings.of_member(&member.parts))) {
        written_as.insert(0, spelling::OWN_IMAGE.into());
    }
    warn_of_other_files(&mut settings, files, system, &members);
    let unknown = warn_of_unknown_arguments(&mut settings, files);
    let mut servers = Vec::from_iter(members.into_iter().zip(servers));
    let mut layout = Layout::new(system, &servers, &survey, &mut settings);

    if let Some(cleanup) = &draft::most_common(&servers).cleanup {
        automation::clean_up(system, cleanup, &layout, &mut settings);
    }

    let unused = Unused::find(system, files, &settings, &servers, Some(&layout));
    unused.warn(&mut settings);
    unused.doubt_defaults(&mut servers, &mut layout, unknown.as_deref());
    written_as.splice(..0, settings.unsimulated.iter().map(|name| spelling::not_simulated(name)));

    let lacks_fsync = servers.iter().any(|(_, server)| server.without_fsync.is_some());

    // Squall has limits of its own, which show when the scenario is read back.
    let text = match recipe {
        Some(recipe) if recipe.has_disk_faults() && lacks_fsync => {
            return Err(settings.mistake(
                format!("the recipe {} delays flushes, but your servers make none", recipe.name),
                "turn fsync on, or choose another recipe",
            ));
        }
        Some(recipe) => draft::adapt(recipe, system, &servers, layout, &written_as, &mut settings),
        None => draft::write(system, &servers, &layout, &written_as, &mut settings),
    };
    match squall_language::scenario::read(&text) {
        Ok(_) => Ok((text, settings.warnings)),
        Err(errors) => Err(settings.mistake(
            format!("Squall can't simulate these settings: {errors}"),
            "check the timers and the number of servers",
        )),
    }
}

/// Warns if the server gets further settings from a file that is not among these.
fn warn_of_other_files(
    settings: &mut Settings,
    files: &[(String, String)],
    system: System,
    members: &[Member],
) {
    let has_unread_mount = warn_of_mounts(settings, files, system, members);
    let is_only_file = files.len() == 1;
    let maps = settings.all().filter(|kind| kind.name == "kind" && kind.entry.value == "ConfigMap");
    let maps = Vec::from_iter(maps.map(|kind| kind.part));
    let names_of_maps =
        settings.all().filter(|name| name.name == "metadata.name" && maps.contains(&name.part));
    let names_of_maps = Vec::from_iter(names_of_maps.map(|name| name.entry.value.clone()));
    let names_unread_file = |setting: &&Setting| match setting.last() {
        // For etcd this is an error.
        name if mounts::FLAGS.contains(&name) => {
            setting.entry.form.is_flag() && is_only_file && system != System::Etcd && !has_unread_mount
        }
        "environment-file" | "env-file" | syntax::SOURCE => !is_imported(&setting.entry.value, files),
        "name"
            if setting.name.contains(".config-map-ref.") && names_of_maps.contains(&setting.entry.value) =>
        {
            false
        }
        _ => setting.name.contains(".env-from.") && is_only_file,
    };

    let written: Vec<_> = files.iter().flat_map(|(file, text)| syntax::written(file, text)).collect();
    let mut variables = BTreeMap::new();
    for setting in settings.with_removed().filter(|setting| setting.is_variable()) {
        variables.entry(setting.entry.key.as_str()).or_insert(setting.entry.value.as_str());
    }
    let warning_of = |setting: &Setting| {
        // The script may name the file by a variable where it writes it.
        let value = setting.entry.value.as_str();
        let holders = variables.iter().filter(|(_, own)| **own == value).map(|(name, _)| format!("${name}"));
        let paths = Vec::from_iter(holders.chain([value.into(), assigned_value(value, &variables).into()]));
        let writes = Vec::from_iter(written.iter().filter(|file| paths.iter().any(|path| file.is_at(path))));
        let warning = if writes.is_empty() {
            "the server may get further settings from the file that is named here. Import that too"
        } else if writes.iter().all(|file| file.is_read) {
            return None;
        } else {
            "a script writes settings to the path that is named here, but Squall can't tell which. Import the \
             file that it produces"
        };
        Some(format!("{}: {warning}", setting.place()))
    };

    let first = settings
        .all()
        .filter(|setting| !setting.entry.value.is_empty() && names_unread_file(setting))
        .find_map(warning_of);
    if let Some(warning) = first {
        settings.warn(warning);
    }
}

/// Warns if a server's command has a word such as `$OPTIONS` that no file defines. Returns its place, or else
/// that of a file of variables that is missing.
fn warn_of_unknown_arguments(settings: &mut Settings, files: &[(String, String)]) -> Option<String> {
    let variables = settings.all().filter(|setting| setting.is_variable() || setting.is_in_environment());
    let variables = variables.filter(|variable| !variable.entry.value.contains('$'));
    let mut defined = BTreeSet::from_iter(variables.map(|variable| settings::last(&variable.entry.key)));
    defined.extend(settings.all().filter_map(|flag| flag.entry.holder.as_deref()));
    let is_unknown = |word: &&Setting| {
        word.last() == syntax::UNKNOWN_ARGUMENTS
            && !settings::variables(&word.entry.value).all(|name| defined.contains(name))
    };
    let is_missing = |file: &&Setting| {
        let names_file = ["environment-file", "env-file", syntax::SOURCE].contains(&file.last());
        names_file && !file.entry.value.is_empty() && !is_imported(&file.entry.value, files)
    };

    // The missing file has a warning of its own, and may define the word.
    if let Some(file) = settings.all().find(is_missing) {
        return Some(file.place());
    }
    let place = settings.all().find(is_unknown)?.place();
    settings.warn(format!(
        "{place}: the server may get further flags from a variable or a command here, which Squall can't know. \
         Import the command line of a running server"
    ));
    Some(place)
}

/// The value that a script gives a variable such as `$FILE`, or else the text itself.
fn assigned_value<'a>(text: &'a str, variables: &BTreeMap<&str, &'a str>) -> &'a str {
    let value = text.strip_prefix('$').and_then(|name| variables.get(name.trim_matches(['{', '}'])));
    value.unwrap_or(&text)
}

/// Warns of mounted configurations that are not among these files, and returns whether there are any.
fn warn_of_mounts(
    settings: &mut Settings,
    files: &[(String, String)],
    system: System,
    members: &[Member],
) -> bool {
    let has_config_map =
        settings.all().any(|setting| setting.name == "kind" && setting.entry.value == "ConfigMap");
    let is_unread = |mount: &mounts::Mount<'_>| match mount.kind {
        mounts::Kind::File => !is_imported(&mount.source, files),
        // The files in a folder are not known, so any other file may be one of them.
        mounts::Kind::Folder => files.len() == 1,
        mounts::Kind::ConfigMap => files.len() == 1 && !has_config_map,
    };

    let mut names = Vec::new();
    let mut seen = BTreeSet::new();
    let mut first_place = None;
    for member in members {
        for mount in mounts::configurations(system, &settings.of_member(&member.parts)) {
            if is_unread(&mount) && seen.insert(mount.name()) {
                names.push(mount.name());
                first_place.get_or_insert(mount.setting.place());
            }
        }
    }

    let Some(place) = first_place else { return false };
    let names = names.join(", ");
    settings.warn(format!("{place}: further settings are mounted from {names}. Import them too"));
    true
}

/// Whether one of these files has the name at the end of a path.
fn is_imported(path: &str, files: &[(String, String)]) -> bool {
    files.iter().any(|(file, _)| is_same_file(file, path))
}

/// Whether two paths end with the same name.
fn is_same_file(one: &str, other: &str) -> bool {
    one.rsplit(['/', '\\']).next() == other.rsplit(['/', '\\']).next()
}
