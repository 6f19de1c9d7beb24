//! The tools that stand between a file and the servers, such as Helm, Compose and kubeadm.
//!
//! A tool decides which part of a file reaches the servers, what holds if the file is silent, and what makes
//! a change take effect. `known` describes each tool as data, and this file applies those descriptions.
//!
//! A *condition* is a list of tests, separated by spaces, all of which have to hold. `a.b` holds if that key
//! has a value or is a section, and `a.b=x|y` if its value contains `x` or `y`. `true` and `false` stand for
//! all their spellings. `!` negates a test, and `*` stands for any one section. In paths and commands,
//! `SYSTEM` stands for a name such as `tikv`.

mod known;

pub(super) use known::K3S;

use super::Mistake;
use super::automation::Probes;
use super::detect::is_typical;
use super::members::Part;
use super::settings::{Setting, Settings, Value, normalised};
use super::syntax::{Form, Syntax};
use known::TOOLS;
use squall_core::plan::System;
use std::collections::BTreeMap;

/// The sections in which HashiCorp's charts keep the configurations of clients, and of each mode.
const OTHER_HOMES: [&str; 4] =
    ["client", "server.standalone.config", "server.ha.config", "server.ha.raft.config"];

/// A program that reads the user's files and starts the servers.
#[derive(Debug)]
pub struct Tool {
    /// Scenarios refer to the tool by this name, so it has to stay.
    pub(crate) name: &'static str,
    /// The systems that it starts; empty if it starts any.
    systems: &'static [System],
    /// The names of the sections that may hold its input, where `""` is a whole document. It reads nothing
    /// outside that section. Empty if it reads all of the files.
    roots: &'static [&'static str],
    /// Conditions of which each shows both the tool and its system.
    signs: &'static [&'static str],
    /// Conditions that show the tool once the system is known.
    weak_signs: &'static [&'static str],
    /// Each with its condition. They are applied in order, up to the first `Home` or `NoRaft` that holds.
    rules: &'static [(&'static str, Rule)],
    /// What makes a change take effect.
    apply: &'static str,
    /// The version of the chart whose rendered manifests confirm `apply`. `None` if that only follows the
    /// tool's manual or source.
    checked_with: Option<&'static str>,
    /// Whether that step includes the restart of the servers.
    pub restarts_servers: bool,
}

/// What a tool makes of its input.
#[derive(Clone, Copy, Debug)]
enum Rule {
    /// It starts no Raft, for this reason.
    NoRaft(&'static str),
    Warning(&'static str),
    /// It adds something that is not simulated, with this name and effect.
    Unsimulated(&'static str, &'static str),
    /// It has these probes for each server.
    Probes(Probes),
    /// The settings at this path never reach the servers, for this reason.
    Unread(&'static str, &'static str),
    /// It starts this many servers.
    Servers(u64),
    /// It has a key or a variable of its own for Consul's multiplier, with this default.
    Multiplier(&'static str, u64),
    /// It passes the settings at this path on to all servers.
    Home(&'static str, Shape),
}

/// How a tool takes the settings that it passes on.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Shape {
    /// `pre-vote: "true"`.
    Arguments,
    /// `- pre-vote=true`.
    ArgumentList,
    /// `- name: pre-vote`, with a `value`.
    ArgumentPairs,
    /// `- name: ETCD_PRE_VOTE`, with a `value`.
    VariablePairs,
    /// `raftstore.prevote: true`.
    DottedKeys,
    /// A text in this format.
    Json,
    Hcl,
    Toml,
    /// A text that replaces the tool's default, and so has to repeat it as this pattern does.
    Whole(&'static str),
}

/// What the tool of some files makes of them. All is `None` if the servers read the files themselves.
#[derive(Default)]
pub(super) struct Reading {
    pub(super) tool: Option<&'static Tool>,
    pub(super) servers: Option<Value<u64>>,
    pub(super) multiplier: Option<(&'static str, u64)>,
    pub(super) home: Option<(String, Shape)>,
    pub(super) probes: Option<Value<Probes>>,
}

/// Finds the tool that reads these settings, and removes those that it does not pass to the servers.
///
/// # Errors
/// If the tool starts no Raft with them.
pub(super) fn read(system: System, settings: &mut Settings) -> Result<Reading, Mistake> {
    for tool in TOOLS.into_iter().filter(|tool| tool.systems.is_empty() || tool.systems.contains(&system)) {
        let signs = [tool.signs, tool.weak_signs].concat();
        let roots = tool.find_roots(system, &signs, settings);
        let reads_all = tool.roots.is_empty() && signs.iter().any(|sign| holds(sign, "", &settings.all()));
        if roots.is_empty() && !reads_all {
            continue;
        }

        if roots.values().any(|root| root.ends_with(&filled("SYSTEM", system))) {
            settings.warn(
                "these are values for a subchart, whose parent may have defaults of its own. If it has, import \
                 the output of `helm get values --all -o yaml`"
                    .into(),
            );
        }
        settings.narrow_to(&roots);
        let is_of_set =
            |setting: &&Setting| (setting.entry.syntax, setting.entry.form) == (Syntax::Shell, Form::Key);
        let of_set = Vec::from_iter(settings.all().filter(is_of_set).map(|setting| setting.name.clone()));
        settings.dismiss(|setting| setting.entry.syntax == Syntax::Yaml && of_set.contains(&setting.name));

        let reading = tool.apply_rules(system, settings);

        // The servers that the tool does not start may be in the other files, as an external etcd is.
        let is_of_tool = |setting: &Setting| roots.keys().any(|part| part.file == setting.part.file);
        if let Err(no_raft) = &reading
            && settings.all().any(|setting| !is_of_tool(setting) && is_of_own_file(system, setting))
        {
            settings.warn(format!("{}. So only the other files count", no_raft.message));
            settings.dismiss(is_of_tool);
            return read(system, settings);
        }
        return reading;
    }

    if settings.all().any(|setting| setting.name == "image.repository") {
        settings.warn(
            "these seem to be values for a chart that Squall does not know, so advice may find no place in them. \
             Import the output of `helm template` instead"
                .into(),
        );
    }
    Ok(Reading::default())
}

/// Whether a setting is one that the system itself reads, and no value for a chart.
fn is_of_own_file(system: System, setting: &Setting) -> bool {
    let may_be_for_chart = setting.entry.syntax == Syntax::Yaml && setting.name.contains('.');
    is_typical(system, setting) && setting.entry.outer == 0 && !setting.is_yaml_section() && !may_be_for_chart
}

/// Whether the settings are for a tool that starts only this system.
pub(super) fn show(system: System, settings: &Settings) -> bool {
    TOOLS
        .iter()
        .any(|tool| tool.starts_only(system) && !tool.find_roots(system, tool.signs, settings).is_empty())
}

impl Tool {
    pub(super) fn named(name: &str) -> Option<&'static Self> {
        TOOLS.into_iter().find(|tool| tool.name == name)
    }

    pub(super) fn starts_only(&self, system: System) -> bool {
        self.systems == [system]
    }

    /// Says what makes a change take effect. The tool is only inferred from keys, so the text names it.
    pub fn how_to_apply(&self, system: System) -> String {
        let mut text = format!("Your settings seem to be for {}. {}", self.name, filled(self.apply, system));
        if system == System::Vault {
            text +=
                " Without auto-unseal each server comes back sealed, so unseal it before the next restarts.";
            if self.restarts_servers {
                text += " If a sealed pod counts as ready, first set the strategy `OnDelete`.";
            }
        }

        match self.checked_with {
            Some(version) => {
                format!("{text} These steps were checked with `helm template` on chart {version}.")
            }
            None => format!("{text} These steps are unchecked: they were not tried with the tool."),
        }
    }

    /// For each document with one of these signs, the name of the innermost section that has it.
    fn find_roots(&self, system: System, signs: &[&str], settings: &Settings) -> BTreeMap<Part, String> {
        let names: Vec<String> = self.roots.iter().map(|root| normalised(&filled(root, system))).collect();
        let all: Vec<&Setting> = settings.all().collect();

        let mut roots = BTreeMap::new();
        for document in all.chunk_by(|one, next| one.part == next.part) {
            // Sections come in the order of the text, so an inner one replaces those around it.
            for (at, section) in document.iter().enumerate().filter(|(_, setting)| setting.is_yaml_section())
            {
                let ends_it =
                    |setting: &Setting| setting.is_yaml_section() && setting.name.len() <= section.name.len();
                let content = document[at + 1..].iter().copied().take_while(|setting| !ends_it(setting));

                let has_sign = |sign: &&str| holds(sign, &section.name, &content);
                if names.iter().any(|name| name == section.last()) && signs.iter().any(has_sign) {
                    roots.insert(section.part, section.name.clone());
                }
            }
        }
        roots
    }

    fn apply_rules(&'static self, system: System, settings: &mut Settings) -> Result<Reading, Mistake> {
        let mut reading = Reading { tool: Some(self), ..Reading::default() };
        for &(condition, rule) in self.rules {
            if !holds(condition, "", &settings.all()) {
                continue;
            }
            match rule {
                Rule::NoRaft(why) => {
                    return Err(settings.mistake(
                        format!("with these settings {} starts no Raft of its own: {why}", self.name),
                        "import the settings of the servers that store the data, or add the files that \
                         override these",
                    ));
                }
                Rule::Warning(text) => settings.warn(text.into()),
                Rule::Unsimulated(name, effect) => {
                    settings.note_unsimulated(name);
                    settings.warn(format!("{} adds {name}, which is not simulated. It {effect}", self.name));
                }
                Rule::Probes(value) => {
                    reading.probes = Some(Value { value, origin: format!("the default of {}", self.name) });
                }
                Rule::Unread(path, why) => {
                    settings.warn(format!("{path} is ignored: {why}"));
                    settings.dismiss(|setting| setting.name_within(path).is_some());
                }
                Rule::Servers(value) => {
                    reading
                        .servers
                        .get_or_insert(Value { value, origin: format!("the default of {}", self.name) });
                }
                Rule::Multiplier(key, default) => reading.multiplier = Some((key, default)),
                Rule::Home(path, shape) => {
                    let path = filled(path, system);

                    // The other configurations in a chart's values are for clients, or for other modes.
                    let home = normalised(&path);
                    let is_elsewhere = |setting: &Setting| {
                        let is_embedded = setting.entry.syntax == Syntax::Hcl && setting.entry.outer > 0;
                        is_embedded && setting.name_within(&home).is_none()
                    };
                    settings.explain(|setting| {
                        is_elsewhere(setting)
                            && OTHER_HOMES.iter().any(|other| setting.name_within(other).is_some())
                    });
                    settings.remove(is_elsewhere);
                    reading.home = Some((path, shape));
                    break;
                }
            }
        }
        Ok(reading)
    }
}

fn filled(text: &str, system: System) -> String {
    text.replace("SYSTEM", &system.name().to_lowercase())
}

/// Whether a condition holds for the settings within the section `root`.
fn holds<'a>(condition: &str, root: &str, settings: &(impl Iterator<Item = &'a Setting> + Clone)) -> bool {
    condition.split_whitespace().all(|test| {
        let positive = test.trim_start_matches('!');
        let (path, values) = positive.split_once('=').unwrap_or((positive, ""));
        let path = normalised(path);

        let is_at_path = |setting: &&Setting| {
            // A flag such as `-server` is no key of the file that it stands in.
            let entry = &setting.entry;
            let is_set = entry.form == Form::Section || (entry.form == Form::Key && !entry.value.is_empty());
            is_set && setting.name_within(root).is_some_and(|name| begins_with(name, &path))
        };
        let found: Vec<&Setting> = settings.clone().filter(is_at_path).collect();

        // A later file overrides the earlier ones.
        let last_file = found.last().map(|setting| setting.part.file);
        let has_value = |setting: &&Setting| {
            let own = setting.entry.value.to_lowercase();
            let fits = |value: &str| match value.parse() {
                Ok(on) => setting.boolean() == Some(on),
                Err(_) => own.contains(value),
            };
            Some(setting.part.file) == last_file && values.to_lowercase().split('|').any(fits)
        };
        found.iter().any(has_value) == (positive == test)
    })
}

/// Whether the first sections of a name are those of a path.
fn begins_with(name: &str, path: &str) -> bool {
    let mut sections = name.split('.');
    path.split('.').all(|wanted| sections.next().is_some_and(|section| wanted == "*" || wanted == section))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn all_steps_say_whether_they_were_checked_and_that_vault_comes_back_sealed() {
        for tool in TOOLS {
            let steps = tool.how_to_apply(System::Vault);
            assert_eq!(steps.contains("unchecked"), tool.checked_with.is_none(), "{steps}");
            assert!(steps.contains("comes back sealed"), "{steps}");
        }
    }

    #[test]
    fn no_chart_for_vault_restarts_its_servers() {
        for tool in TOOLS.into_iter().filter(|tool| tool.starts_only(System::Vault)) {
            assert!(!tool.restarts_servers && tool.apply.contains("restarts no server"), "{}", tool.name);
        }
    }
}
