//! Writes a setting of the advice in the style of the place where it goes.
//!
//! A *pattern* is a setting's text with a placeholder for its value, such as `--pre-vote=<pre-vote>`. A
//! *frame* is the text that leads up to a setting: its sections in YAML, or `export ` in a script.

use super::COMMAND_LINE;
use super::mounts::Mount;
use super::settings::{Setting, Settings, last, normalised};
use super::spelling::{self, Key};
use super::syntax::{Form, Style, Syntax, frame_below, indentation};
use super::tools::Shape;
use squall_core::collections::SortedSet;
use squall_core::plan::System;

/// A pattern, and where it goes.
pub(super) struct Pattern<'a> {
    text: String,
    place: Place<'a>,
}

enum Place<'a> {
    /// Where this setting, its *model*, stands.
    Beside(&'a Setting),
    /// In a file that was not imported, and that these words name.
    Elsewhere(String),
    Unknown,
}

impl<'a> Pattern<'a> {
    pub(super) const fn without_place(text: String) -> Self {
        Self { text, place: Place::Unknown }
    }

    /// This text within the frame of a model.
    fn beside(model: &'a Setting, text: &str) -> Self {
        Self { text: framed(&model.entry.frame, text), place: Place::Beside(model) }
    }

    /// The pattern as a scenario has it.
    pub(super) fn with_place(self, system: System, settings: &Settings) -> String {
        let is_flag = self.text.starts_with('-') && !self.text.starts_with("- ");
        let place = match self.place {
            Place::Beside(model) if model.file != COMMAND_LINE => place(model, is_flag, system, settings),
            Place::Elsewhere(words) => words,
            Place::Unknown if settings.all().any(|setting| setting.file != COMMAND_LINE) => {
                let what = if is_flag { "command" } else { "configuration file" };
                format!("each server's {what} (Squall can't tell where that is)")
            }
            _ => return self.text,
        };
        spelling::placed(&place, &self.text)
    }
}

/// The place of a model in words. The timers of one section or command get the same place, so that their
/// changes are printed together. It has their own lines if they are set, and otherwise the section's first.
fn place(model: &Setting, is_flag: bool, system: System, settings: &Settings) -> String {
    let entry = &model.entry;
    let file = file_name(model);
    let section = section_of(model, settings);

    let key_of = |setting: &Setting| spelling::keys(system).iter().find(|key| setting.is_taken_as(key.name));
    let mut lines = SortedSet::new();
    if let Some(own) = key_of(model) {
        let is_alike =
            |other: &&&Setting| key_of(other).is_some_and(|key| key.is_switch() == own.is_switch());
        lines.extend(section.iter().filter(is_alike).map(|other| other.entry.line));
    } else if model.last().ends_with("raft-multiplier") {
        // A tool has its own name for it.
        lines.insert(entry.line);
    }

    // YAML may have several documents, so even its top needs a line.
    let is_nested = entry.outer > 0 || entry.syntax == Syntax::Yaml || entry.frame.contains('\n');
    if lines.is_empty() && !is_flag && !is_nested && !entry.is_in_here_document() {
        return file;
    }
    if lines.is_empty() {
        // Vault's multiplier has to go into the block that is there.
        let block = section.iter().find(|setting| setting.is_raft_storage());
        lines.insert(block.or(section.first()).map_or(entry.line, |first| first.entry.line));
    }

    let lines = lines.iter().map(usize::to_string).collect::<Vec<_>>().join(",");
    if is_flag {
        format!("the command at {file}:{lines}")
    } else if entry.frame.contains("containers:") {
        format!("the container at {file}:{lines}")
    } else {
        format!("{file}:{lines}")
    }
}

/// The settings in the section or the command of a model, in the order of the text. A command begins with
/// its program.
fn section_of<'a>(model: &Setting, settings: &'a Settings) -> Vec<&'a Setting> {
    let entry = &model.entry;
    let mut section = Vec::new();
    let mut has_model = false;
    for other in settings.of_parts(&[model.part]) {
        let is_alike = other.entry.frame == entry.frame
            && other.entry.syntax == entry.syntax
            && other.entry.is_for_others == entry.is_for_others
            && other.entry.key[..other.entry.outer] == entry.key[..entry.outer];
        if is_alike && other.begins_command() {
            if has_model {
                break;
            }
            section = vec![other];
        } else if is_alike && other.entry.form.is_flag() == entry.form.is_flag() {
            section.push(other);
        }
        has_model |= std::ptr::eq(other, model);
    }
    section
}

fn file_name(setting: &Setting) -> String {
    if setting.file == "-" { "your input".into() } else { squall_logs::printable(&setting.file) }
}

/// The pattern for a key in a mounted configuration. Unless that `is_of_server`, it may be a client's.
pub(super) fn in_mount<'a>(mount: &Mount<'_>, is_of_server: bool, system: System, key: Key) -> Pattern<'a> {
    let doubt = if is_of_server { "" } else { ", if it is a server's" };
    let place = format!("{} (mounted by {}){doubt}", mount.name(), file_name(mount.setting));
    let text = if mount.source.ends_with(".json") { json(key) } else { key.usual_pattern(system) };
    Pattern { text, place: Place::Elsewhere(place) }
}

/// The pattern for a key in the place and the style of a setting.
///
/// With the model `export ETCD_DATA_DIR=/data`, the key `pre-vote` gives `export ETCD_PRE_VOTE=<pre-vote>`.
pub(super) fn beside(model: &Setting, key: Key) -> Pattern<'_> {
    let entry = &model.entry;
    let name = spelt_like(model, key.last());
    let value = key.placeholder();

    // Vault's block may also be named `ha_storage` or `backend`.
    let block =
        model.written_key().split('.').next().filter(|_| model.is_raft_storage()).unwrap_or("storage");

    let text = match (entry.syntax, entry.style) {
        (_, Style::Json) => json(key).replacen("storage", block, 1),
        (Syntax::Hcl, _) => key.as_hcl().replacen("storage", block, 1),
        (Syntax::Toml, _) => key.as_toml(),
        // Kubernetes and kubeadm take only texts.
        (Syntax::Yaml, style)
            if style == Style::Pair || model.is_variable() || model.name.contains("extra-args.") =>
        {
            return variable(model, &name, &value);
        }
        (Syntax::Yaml, _) => format!("{name}: {value}"),
        // Without spaces the flag needs no quotes, which differ between shells, units and Compose.
        (Syntax::Shell, _) if spelling::keys(System::Consul).contains(&key) => {
            format!("-hcl={}", key.as_hcl().replace(' ', ""))
        }
        (Syntax::Shell, _) if entry.form.is_flag() => format!("--{name}={value}"),
        (Syntax::Shell, _) if entry.form == Form::Key => return for_k3s(model, key),
        (Syntax::Shell, _) => return variable(model, &name, &value),
    };
    Pattern::beside(model, &text)
}

/// The pattern for a variable in the place and the style of another.
pub(super) fn variable<'a>(model: &'a Setting, name: &str, value: &str) -> Pattern<'a> {
    let text = match (model.entry.syntax, model.entry.style) {
        (Syntax::Yaml, Style::Pair) => pair(name, value),
        (Syntax::Yaml, _) => format!("{name}: \"{value}\""),
        _ => format!("{name}={value}"),
    };
    Pattern::beside(model, &text)
}

/// The pattern for a variable of a container that has none; `None` if this is not the image of a container.
pub(super) fn first_variable<'a>(image: &'a Setting, name: &str, value: &str) -> Option<Pattern<'a>> {
    let text = if image.name.ends_with("containers.image") {
        framed("env:\n  - ", &pair(name, value))
    } else if image.name.starts_with("services.") {
        format!("environment:\n  {name}: \"{value}\"")
    } else {
        return None;
    };
    Some(Pattern::beside(image, &text))
}

/// The pattern for a key that k3s passes to its etcd. `etcd-arg` is a list in its file and a flag in its
/// command.
pub(super) fn for_k3s(model: &Setting, key: Key) -> Pattern<'_> {
    let flag = if model.entry.frame.contains("etcd-arg") { "" } else { "--etcd-arg=" };
    Pattern::beside(model, &format!("{flag}{}={}", key.name, key.placeholder()))
}

/// The pattern for a key at the path where a tool takes the settings of all servers.
pub(super) fn at_home<'a>(
    settings: &[&'a Setting],
    path: &str,
    shape: Shape,
    key: Key,
) -> Option<Pattern<'a>> {
    let home = normalised(path);
    let name = key.name;
    let value = key.placeholder();

    // A text or a list that is there already may stand in an anchor, or have another format.
    let within = settings.iter().filter(|setting| setting.name_within(&home).is_some());
    if let Some(&model) = within.max_by_key(|setting| (setting.part.file, setting.is_raft_storage())) {
        match (shape, model.entry.syntax, model.entry.style) {
            (Shape::Json | Shape::Hcl, Syntax::Hcl, _) | (Shape::ArgumentList, Syntax::Shell, _) => {
                return Some(beside(model, key));
            }
            (Shape::VariablePairs, _, Style::Pair) => {
                return Some(variable(model, &key.as_variable(), &value));
            }
            _ => {}
        }
    }

    // Otherwise go on from the innermost section on the way there that the files have.
    let is_on_way = |section: &&&Setting| {
        section.is_yaml_section()
            && (section.name.is_empty() || format!("{home}.").starts_with(&format!("{}.", section.name)))
    };
    let is_list = matches!(shape, Shape::ArgumentList | Shape::ArgumentPairs | Shape::VariablePairs);
    let sections = settings.iter().filter(is_on_way).filter(|section| !is_list || section.name != home);
    let section = *sections.max_by_key(|section| section.name.len())?;
    let missing: Vec<&str> = path.split('.').skip(section.name.split_terminator('.').count()).collect();

    let (mark, text) = match shape {
        Shape::Arguments => ("", format!("{name}: \"{value}\"")),
        Shape::ArgumentList => ("", format!("- {name}={value}")),
        Shape::ArgumentPairs => ("", framed("- ", &pair(name, &value))),
        Shape::VariablePairs => ("", framed("- ", &pair(&key.as_variable(), &value))),
        Shape::DottedKeys => ("", format!("{name}: {value}")),
        // The user has a mapping in place of the text.
        _ if missing.is_empty() => {
            ("", nested(&Vec::from_iter(key.sections()), "", &format!("{}: {value}", key.last())))
        }
        Shape::Json => (" |", json(key)),
        Shape::Hcl => (" |", key.as_hcl()),
        Shape::Toml => (" |", key.as_toml()),
        Shape::Whole(text) => (" |", text.into()),
    };
    Some(Pattern::beside(section, &nested(&missing, mark, &text)))
}

/// A text below these sections of YAML. `mark` follows the innermost one.
fn nested(sections: &[&str], mark: &str, text: &str) -> String {
    match sections {
        [] => text.into(),
        [outer @ .., innermost] => nested(outer, "", &framed(&frame_below("", innermost, mark), text)),
    }
}

fn pair(name: &str, value: &str) -> String {
    format!("name: {name}\nvalue: \"{value}\"")
}

/// A text after its frame, with all its lines indented alike.
fn framed(frame: &str, text: &str) -> String {
    format!("{frame}{}", text.replace('\n', &format!("\n{}", indentation(frame))))
}

/// The name of one of etcd's settings with the prefix, the case and the separators of another. The other
/// systems know only one spelling.
fn spelt_like(model: &Setting, name: &str) -> String {
    let written = last(&model.entry.key);
    let name = if model.last().starts_with("etcd-") { format!("etcd-{name}") } else { name.to_owned() };

    if !written.contains(char::is_lowercase) {
        name.to_uppercase().replace('-', "_")
    } else if written.contains('_') {
        name.replace('-', "_")
    } else if written.contains(char::is_uppercase) {
        camel_case(&name)
    } else {
        name
    }
}

/// `election-timeout` as `electionTimeout`.
fn camel_case(name: &str) -> String {
    let mut words = name.split('-');
    let mut text = words.next().unwrap_or_default().to_owned();
    for word in words {
        text += &word[..1].to_uppercase();
        text += &word[1..];
    }
    text
}

/// The pattern for a key in JSON, with an object for each of its sections.
fn json(key: Key) -> String {
    let mut object = format!("{{\"{}\": {}}}", key.last(), key.placeholder());
    for section in key.sections().rev() {
        object = format!("{{\"{section}\": {object}}}");
    }
    object
}
