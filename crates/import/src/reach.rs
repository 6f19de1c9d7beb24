//! Withholds the settings that don't reach the servers, where that depends on other parts of the files.
//!
//! The readers in `syntax` give a setting its `Fate` if its own script or unit decides it. The rules here add
//! what units, containers and templates make of each other. `unused` names each setting that is withheld.

use super::members::Part;
use super::settings::{Setting, Settings};
use super::syntax::{self, Fate, Form};
use super::{Mistake, is_same_file, mounts};
use squall_core::plan::System;
use std::collections::{BTreeMap, BTreeSet};

/// The sections of Compose and Kubernetes whose flags and variables no running server gets.
const NO_ENVIRONMENT: [&str; 4] = ["build", "labels", "annotations", "healthcheck"];

/// The number of a setting, and what becomes of it.
type SettingFate = (usize, Fate);

/// # Errors
/// If the server would not start with its command.
pub(super) fn withhold(
    system: System,
    files: &[(String, String)],
    settings: &mut Settings,
) -> Result<(), Mistake> {
    let all: Vec<&Setting> = settings.all().collect();
    let verdicts = [
        by_units(&all),
        by_environment_files(files, &all, settings),
        by_containers(system, &all),
        by_scripts_of_containers(&all),
        by_templates(files, &all),
        by_overrides(&all),
    ];
    let verdicts = BTreeMap::from_iter(verdicts.into_iter().flatten());
    for setting in settings.all_mut() {
        setting.entry.fate = verdicts.get(&setting.number).copied().or(setting.entry.fate);
    }

    let running = settings.parts_running(system);
    for setting in settings.all().filter(|setting| running.contains(&setting.part)) {
        if let Some(Fate::Refused(message, help)) = setting.entry.fate {
            return Err(setting.mistake(message.into(), help));
        }
    }

    // A file of settings changes too much to be left out on the chance that the server does not get it.
    settings.remove(|setting| match setting.entry.fate {
        Some(Fate::Conditional(_)) => !mounts::FLAGS.contains(&setting.last()),
        fate => fate.is_some(),
    });
    let is_in_doubt =
        |setting: &&Setting| matches!(setting.entry.fate, Some(Fate::Conditional(_) | Fate::Unknown(_)));
    settings.in_doubt = settings.with_removed().filter(is_in_doubt).map(|setting| setting.number).collect();
    Ok(())
}

/// In a unit and its drop-ins the last assignment counts, and an empty one discards all before it.
fn by_units(all: &[&Setting]) -> Vec<SettingFate> {
    let unset = all.iter().filter(|setting| setting.entry.key == "UnsetEnvironment");
    let unset = BTreeSet::from_iter(unset.map(|name| name.entry.value.as_str()));

    let mut verdicts = Vec::new();
    let mut assigned = BTreeSet::new();
    let mut is_reset = false;
    for setting in all.iter().rev().filter(|setting| setting.entry.fate.is_none()) {
        let entry = &setting.entry;
        let is_own = entry.frame == syntax::ENVIRONMENT;
        is_reset |= entry.key == "Environment" && entry.value.is_empty();
        if setting.is_variable() && unset.contains(entry.key.as_str()) {
            verdicts.push((setting.number, Fate::Lost("`UnsetEnvironment=` removes this variable")));
        } else if is_own && is_reset {
            verdicts.push((setting.number, Fate::Lost("a later, empty `Environment=` discards it")));
        } else if is_own && !assigned.insert((setting.part, &entry.key)) {
            verdicts.push((setting.number, Fate::Replaced));
        }
    }
    verdicts
}

/// What a file of variables means depends on the unit or the script that reads it.
fn by_environment_files(
    files: &[(String, String)],
    all: &[&Setting],
    settings: &Settings,
) -> Vec<SettingFate> {
    let has_command = all.iter().any(|setting| setting.begins_command());
    let units = all.iter().filter(|setting| setting.entry.key == "[Service]");
    let units = BTreeSet::from_iter(units.map(|unit| unit.part.file));
    let readers = all
        .iter()
        .filter(|setting| ["EnvironmentFile", syntax::SOURCE].contains(&setting.entry.key.as_str()));
    let readers = Vec::from_iter(readers);
    let readers = Vec::from_iter(
        files.iter().map(|(file, _)| readers.iter().find(|reader| is_same_file(&reader.entry.value, file))),
    );
    let lines = Vec::from_iter(files.iter().map(|(_, text)| Vec::from_iter(text.lines())));

    let fate = |setting: &Setting| {
        let entry = &setting.entry;
        if entry.holder.as_ref().is_some_and(|holder| has_command && !settings.is_referred_to(holder)) {
            return Some(Fate::Lost("the server's command does not use the variable that holds it"));
        }

        // By `parse_env_file_internal` in systemd's `src/basic/env-file.c`.
        let reader = readers[setting.part.file].filter(|_| entry.form == Form::Variable)?;
        let is_exported = entry.frame == "export ";
        if units.contains(&reader.part.file) {
            let has_comment = lines[setting.part.file].get(entry.line - 1)?.contains(" #");
            let with_comment =
                has_comment.then_some(Fate::Unknown("systemd takes the comment for a part of the value"));
            return is_exported.then_some(Fate::Lost("systemd skips a line with `export`")).or(with_comment);
        }
        let stays_in_script =
            reader.entry.key == syntax::SOURCE && !is_exported && !settings.is_referred_to(&entry.key);
        stays_in_script.then_some(Fate::Lost("the script that reads this file does not export the variable"))
    };
    let open = all.iter().filter(|setting| setting.entry.fate.is_none());
    open.filter_map(|setting| Some((setting.number, fate(setting)?))).collect()
}

/// A server gets only the flags and variables of its own container, and the config maps that are named.
fn by_containers(system: System, all: &[&Setting]) -> Vec<SettingFate> {
    let is_server = |setting: &&&Setting| setting.program() == Some(system) && !setting.entry.is_for_others;
    let with_server = BTreeSet::from_iter(all.iter().filter(is_server).map(|setting| setting.part));
    let has_pod = all
        .iter()
        .any(|setting| setting.name.ends_with("spec.containers") && with_server.contains(&setting.part));

    let maps = all.iter().filter(|setting| setting.name == "kind" && setting.entry.value == "ConfigMap");
    let maps = BTreeSet::from_iter(maps.map(|kind| kind.part));
    let of_others =
        all.iter().filter(|setting| !maps.contains(&setting.part) && setting.name.contains("config-map"));
    let named = BTreeSet::from_iter(of_others.map(|setting| setting.entry.value.as_str()));
    let are_all_known = !named.iter().any(|name| syntax::is_unrendered(name));
    let is_unused = |name: &&&Setting| {
        let is_known = are_all_known && !syntax::is_unrendered(&name.entry.value);
        name.name == "metadata.name"
            && maps.contains(&name.part)
            && !named.contains(name.entry.value.as_str())
            && is_known
    };
    let unused: BTreeSet<Part> =
        all.iter().filter(|_| has_pod).filter(is_unused).map(|name| name.part).collect();

    let why = |setting: &Setting| {
        let is_passed = setting.is_variable() || setting.entry.form.is_flag();
        let mut sections =
            setting.name.split('.').skip(if setting.name.starts_with("services.") { 2 } else { 0 });
        if unused.contains(&setting.part) && setting.name.starts_with("data.") {
            Some("no pod in these files uses this config map")
        } else if is_passed && setting.entry.is_for_others && with_server.contains(&setting.part) {
            Some("it is for another container or command than the server's")
        } else if is_passed && sections.any(|name| NO_ENVIRONMENT.contains(&name) && name != setting.last()) {
            Some("this section is no part of the server's command or environment")
        } else {
            None
        }
    };
    all.iter().filter_map(|setting| Some((setting.number, Fate::Lost(why(setting)?)))).collect()
}

/// Compose merges its files, but an override's command, or its value with `!override` or `!reset`, replaces
/// the whole value. Of two overrides the later one counts.
fn by_overrides(all: &[&Setting]) -> Vec<SettingFate> {
    let marks = all.iter().filter(|setting| setting.entry.key == syntax::REPLACES);
    let last_files = BTreeMap::from_iter(marks.map(|mark| (mark.entry.value.as_str(), mark.part.file)));

    let is_replaced = |setting: &&&Setting| {
        let key = setting.entry.list.as_ref().unwrap_or(&setting.entry.key);
        let sections = key.match_indices('.').map(|(dot, _)| &key[..dot]).chain([key.as_str()]);
        sections.filter_map(|section| last_files.get(section)).any(|file| *file != setting.part.file)
    };
    all.iter().filter(is_replaced).map(|setting| (setting.number, Fate::Replaced)).collect()
}

/// A container's script may change the variables that it inherits.
fn by_scripts_of_containers(all: &[&Setting]) -> Vec<SettingFate> {
    let of_server = || all.iter().filter(|setting| !setting.entry.is_for_others);
    let inherited = of_server().filter(|setting| setting.is_in_environment());
    let inherited = BTreeMap::from_iter(inherited.map(|setting| ((setting.part, setting.last()), setting)));

    let mut verdicts = Vec::new();
    for own in
        of_server().filter(|setting| setting.entry.form == Form::Variable && !setting.is_in_environment())
    {
        let Some(outer) = inherited.get(&(own.part, own.last())).filter(|outer| !own.refers_to(outer)) else {
            continue;
        };
        match own.entry.fate {
            None => verdicts.push((outer.number, Fate::Replaced)),
            Some(_) => verdicts.extend([own, outer].map(|setting| {
                (setting.number, Fate::Unknown("both the container and its script set this variable"))
            })),
        }
    }
    verdicts
}

/// A condition of Helm or Jinja decides the settings within it, unless the server is within it too.
fn by_templates(files: &[(String, String)], all: &[&Setting]) -> Vec<SettingFate> {
    let mut conditions = BTreeMap::new();
    for (file, (_, text)) in files.iter().enumerate() {
        let mut open = Vec::new();
        for (text, line) in text.lines().zip(1..) {
            let mut innermost = open.last().copied();
            for action in text.split("{{").skip(1).chain(text.split("{%").skip(1)) {
                match action.split([' ', '-', '}', '%']).find(|word| !word.is_empty()) {
                    Some("if" | "with" | "range" | "for" | "define") => {
                        innermost = Some(*open.push_mut(line))
                    }
                    Some("end" | "endif" | "endfor") => _ = open.pop(),
                    _ => {}
                }
            }
            conditions.extend(innermost.map(|condition| ((file, line), condition)));
        }
    }

    let condition = |setting: &Setting| {
        Some((setting.part.file, *conditions.get(&(setting.part.file, setting.entry.line))?))
    };
    let is_whole = |setting: &&&Setting| setting.entry.form == Form::Program || setting.name == "kind";
    let around_server =
        BTreeSet::from_iter(all.iter().filter(is_whole).filter_map(|setting| condition(setting)));
    let is_value = |setting: &&&Setting| {
        !setting.is_section() && setting.may_bear_on_raft() && setting.entry.fate.is_none()
    };
    let verdict = |setting: &&Setting| {
        let (_, line) = condition(setting).filter(|condition| !around_server.contains(condition))?;
        Some((setting.number, Fate::Conditional(line)))
    };
    all.iter().filter(is_value).filter_map(verdict).collect()
}
