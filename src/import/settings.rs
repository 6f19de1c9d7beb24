//! The settings of all files as one list, and their values by type.
//!
//! A *part* is a file, or one document, service, host or command in it. The caller first passes the parts of
//! all members to `reserve`. For each member it then calls `choose`, and *takes* values with `number`,
//! `switch` and the like. Taking marks a setting as used, so that `left_over` can list the others.

use super::Mistake;
use super::labels::REDUNDANCY_ZONE;
use super::members::Part;
use super::syntax::{self, Entry, Form, Style, Syntax};
use squall_core::collections::SharedSort;
use squall_core::plan::System;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Display;
use std::ops::RangeInclusive;

/// A setting with one of these words in its name may bear on Raft.
const RAFT_WORDS: [&str; 11] = [
    "raft",
    "elect",
    "heartbeat",
    "vot",
    "quorum",
    "snapshot",
    "sync",
    "learner",
    "reconfig",
    "autopilot",
    "leave-",
];

/// Only names of at least this length are checked for typos. Shorter ones have neighbours that are no typos.
const SHORTEST_MISTYPED: usize = 12;

/// A flag is looked for in this many lines of its command.
const LONGEST_COMMAND: usize = 100;

const RENDER_FIRST: &str = "import the file that the template produces, or write the value in its place";

/// The settings of all files, in order. Values are taken for one member at a time.
pub(super) struct Settings {
    all: Vec<Setting>,
    files: String,
    /// The parts of all members, and of the member whose values are being taken.
    reserved: BTreeSet<Part>,
    chosen: Vec<Part>,
    pub(super) warnings: Vec<String>,
    /// The names of the things that affect availability and are not simulated.
    pub(super) unsimulated: Vec<&'static str>,
}

/// An entry of a file, and what the system makes of it.
pub(super) struct Setting {
    pub(super) entry: Entry,
    pub(super) file: String,
    /// The number of settings that come from the same text, which is more than one within an anchor.
    pub(super) copies: usize,
    pub(super) part: Part,
    /// The key in lower case and with hyphens.
    pub(super) name: String,
    /// The same within an embedded file: `api-addr`, where `name` is `server.config.api-addr`.
    pub(super) local: String,
    /// Whether its key, or one that looks like it, was asked for.
    is_taken: bool,
    /// What the system does if the key is spelt or placed otherwise than it expects.
    pub(super) if_misspelt: Misspelt,
    /// Why the system ignores it, if it does.
    pub(super) ignored: Option<&'static str>,
}

/// What becomes of a setting whose key is nearly right.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Misspelt {
    /// Another tool reads it, such as Helm or Ansible, and has its own spelling.
    Taken,
    Ignored,
    Refused,
}

/// A value, and where it comes from.
#[derive(Clone)]
pub(super) struct Value<T> {
    pub(super) value: T,
    /// Such as `pre-vote = true (default)`.
    pub(super) origin: String,
}

/// `electionTimeout` and `ELECTION_TIMEOUT` as `election-timeout`.
pub(super) fn normalised(key: &str) -> String {
    let mut name = String::new();
    for (before, letter) in std::iter::once(' ').chain(key.chars()).zip(key.chars()) {
        if before.is_lowercase() && letter.is_uppercase() {
            name.push('-');
        }
        name.push(if letter == '_' { '-' } else { letter.to_ascii_lowercase() });
    }
    name
}

/// A key without its sections.
pub(super) fn last(key: &str) -> &str {
    key.rsplit('.').next().unwrap_or(key)
}

/// The line of a flag that may bear on Raft. YAML folds the lines of a long command into one, so the reader
/// knows only where that command begins.
fn line_of_flag(entry: &Entry, lines: &[&str]) -> Option<usize> {
    let name = last(&entry.key);
    if !entry.form.is_flag() || !RAFT_WORDS.iter().any(|word| name.contains(word)) {
        return None;
    }
    let mut following = lines.iter().skip(entry.line.saturating_sub(1)).take(LONGEST_COMMAND);
    Some(entry.line + following.position(|line| line.contains(name))?)
}

/// Whether the text before a name is empty or consists of whole sections, such as `storage.raft.`.
fn is_only_sections(prefix: &str) -> bool {
    prefix.is_empty() || prefix.ends_with('.')
}

impl Setting {
    /// Its key as the user wrote it. For a file that is embedded in another, the outer keys are left out.
    pub(super) fn written_key(&self) -> &str {
        &self.entry.key[self.entry.outer..]
    }

    /// Its normalised key without sections.
    pub(super) fn last(&self) -> &str {
        last(&self.name)
    }

    pub(super) fn is_variable(&self) -> bool {
        self.entry.form == Form::Variable || last(&self.entry.key).starts_with("ETCD_")
    }

    /// Whether it is an environment variable that etcd reads.
    pub(super) fn is_etcd_variable(&self) -> bool {
        self.is_variable() && self.last().starts_with("etcd-")
    }

    /// Whether it is a variable of a container.
    pub(super) fn is_in_environment(&self) -> bool {
        match self.entry.form {
            Form::Variable => self.entry.frame.ends_with("- "),
            Form::Key if self.entry.style == Style::Pair => self.name.rsplit('.').nth(1) == Some("env"),
            Form::Key => self.name.rsplit('.').nth(1) == Some("environment"),
            _ => false,
        }
    }

    pub(super) fn is_yaml_section(&self) -> bool {
        self.entry.form == Form::Section && self.entry.syntax == Syntax::Yaml
    }

    /// Whether it is the program in a command, and not an image.
    pub(super) fn begins_command(&self) -> bool {
        self.entry.form == Form::Program && self.entry.syntax == Syntax::Shell
    }

    /// Whether it is Vault's block for Raft, or stands in it.
    pub(super) fn is_raft_storage(&self) -> bool {
        ["storage.raft", "ha-storage.raft", "backend.raft"].iter().any(|block| self.local.starts_with(block))
    }

    /// The rest of its name, if it is this section or stands within it. The empty section holds everything.
    pub(super) fn name_within(&self, section: &str) -> Option<&str> {
        let rest = self.name.strip_prefix(section)?;
        if section.is_empty() || rest.is_empty() { Some(rest) } else { rest.strip_prefix('.') }
    }

    /// Whether the system has read its value as this key.
    pub(super) fn is_taken_as(&self, key: &str) -> bool {
        // Vault's block for Raft has several names.
        let key = key.trim_start_matches("storage.");
        self.is_taken && self.is_read_as(key, &normalised(key)) && !self.refers_to_variable()
    }

    /// Identifies the text that it comes from, which the aliases of an anchor share.
    fn source(&self) -> (usize, usize, String) {
        (self.part.file, self.entry.line, format!("{}{}", self.entry.frame, self.last()))
    }

    /// Whether it only passes a variable on, as `--name=$NAME` does.
    fn refers_to_variable(&self) -> bool {
        !self.is_variable() && self.entry.value.contains('$')
    }

    /// Whether a template decides its value.
    fn is_template(&self) -> bool {
        self.entry.value.starts_with("{{") || self.entry.value == syntax::TEMPLATE
    }

    /// Whether it is a program that a script starts, or one of its arguments.
    fn is_of_command(&self) -> bool {
        self.entry.syntax == Syntax::Shell && self.entry.part > 0 && self.entry.form != Form::Variable
    }

    fn may_bear_on_raft(&self) -> bool {
        // Keys such as `nodeSelector` contain "elect" by accident.
        let name = self.last();
        RAFT_WORDS.iter().any(|word| name.contains(word)) && !name.contains("select")
    }

    /// Whether it shows that etcd runs within k3s or RKE2.
    pub(super) fn is_of_k3s(&self) -> bool {
        let is_program =
            self.entry.form == Form::Program && ["k3s", "rke2"].contains(&self.entry.value.as_str());
        is_program || self.name.starts_with("etcd-arg.") || self.name == "cluster-init"
    }

    /// The system that it names as an image, a command or an operator's resource.
    pub(super) fn program(&self) -> Option<System> {
        syntax::system_of(&self.program_name()?)
    }

    /// The program that it names. TiDB Operator 2 has a kind of resource for each, such as `PDGroup`.
    fn program_name(&self) -> Option<String> {
        match self.name.as_str() {
            _ if self.entry.form == Form::Program => Some(self.entry.value.clone()),
            "kind" => self.entry.value.strip_suffix("Group").map(str::to_lowercase),
            _ => None,
        }
    }

    /// Whether it has this normalised name, in whichever section, or is etcd's environment variable for it.
    ///
    /// `--pre-vote`, `etcd.preVote` and `ETCD_PRE_VOTE` are all named `pre-vote`, but `--no-pre-vote` is not.
    fn is_named(&self, name: &str) -> bool {
        // Command lines have no sections.
        let name = if self.entry.syntax == Syntax::Shell { last(name) } else { name };
        let Some(prefix) = self.name.strip_suffix(name) else { return false };

        // Ansible's roles put their name before a section, as in `consul_performance`.
        let is_section_of_role =
            prefix == "consul-" && self.entry.syntax == Syntax::Yaml && name.contains('.');
        is_section_of_role || is_only_sections(prefix.strip_suffix("etcd-").unwrap_or(prefix))
    }

    /// Whether its key is one typo away from this normalised name.
    fn is_mistyped(&self, name: &str) -> bool {
        let own = self.last().trim_start_matches("etcd-");
        let name = last(name);
        name.len() >= SHORTEST_MISTYPED
            && own.len().abs_diff(name.len()) <= 1
            && strsim::osa_distance(own, name) == 1
    }

    /// Whether the user probably meant this normalised name, even if the section or a letter is wrong.
    fn looks_like(&self, name: &str) -> bool {
        let has_fixed_sections = self.if_misspelt != Misspelt::Taken && self.entry.syntax != Syntax::Yaml;
        let is_misplaced = has_fixed_sections && self.last() == last(name);
        self.is_named(name) || is_misplaced || self.is_mistyped(name)
    }

    /// Whether the system reads it as this key, whose normalised form is `name`.
    ///
    /// `raftMultiplier` counts as `raft_multiplier` only where a tool with its own spelling reads it, as Helm
    /// does.
    fn is_read_as(&self, key: &str, name: &str) -> bool {
        let is_exact = self.entry.key.to_lowercase().strip_suffix(key).is_some_and(is_only_sections);
        self.is_named(name) && (is_exact || self.if_misspelt == Misspelt::Taken)
    }

    /// Whether a word of its value ends with this normalised name. Lines of comments don't count.
    fn mentions(&self, name: &str) -> bool {
        let lines = self.entry.value.lines().filter(|line| !line.trim_start().starts_with('#'));
        let text = normalised(&lines.collect::<Vec<_>>().join(" "));
        text.split(|c: char| !c.is_alphanumeric() && c != '-').any(|word| word.ends_with(name))
    }

    /// Fails if this setting can't override another one with the same key. A tie is equal precedence.
    fn refuse_conflict(&self, other: &Self, key: &str, is_tie: bool) -> Result<(), Mistake> {
        let is_pair = |flag: &Self, variable: &Self| flag.entry.form.is_flag() && variable.is_etcd_variable();
        if is_pair(self, other) || is_pair(other, self) {
            let message = format!("etcd does not start if {key} is both a flag and a variable");
            return Err(self.mistake(message, format!("remove it here or at {}", other.place())));
        }

        // Two values in one part may be meant for two servers, so neither can be chosen. The same holds for
        // two files that a script writes, since their order in it says nothing.
        let are_written = self.entry.is_in_here_document() && other.entry.is_in_here_document();
        if (other.part == self.part || (are_written && is_tie)) && other.entry.value != self.entry.value {
            let message = format!("{key} has another value in line {}", other.entry.line);
            return Err(self.mistake(message, "keep one, or give each server a file of its own"));
        }
        Ok(())
    }

    pub(super) fn place(&self) -> String {
        format!("{}:{}", self.file, self.entry.line)
    }

    pub(super) fn mistake(&self, message: String, help: impl Into<String>) -> Mistake {
        Mistake { place: self.place(), message, help: help.into() }
    }
}

impl Settings {
    /// Reads files, each given by name and text.
    pub(super) fn read(files: &[(String, String)]) -> Result<Self, Mistake> {
        let mut all = Vec::new();
        let mut warnings = Vec::new();
        for (number, (file, text)) in files.iter().enumerate() {
            let text = &syntax::cleaned(text);
            let syntax = Syntax::detect(file, text);
            let as_template = |malformed| {
                let entries = syntax.read(&syntax::without_templates(text)).map_err(|_| malformed)?;
                warnings.push(format!("{file} is a template. Its actions and conditions are left out"));
                Ok(entries)
            };
            let entries =
                syntax.read(text).or_else(as_template).map_err(|malformed: syntax::Malformed| {
                    Mistake {
                place: format!("{file}:{}", malformed.line),
                message: format!("this is not {syntax}: {}", malformed.message),
                help:
                    "mend the line, or give the file the ending of its format: .yml, .json, .hcl, .toml, .env"
                        .into(),
            }
                })?;

            let lines: Vec<&str> = text.lines().collect();
            for mut entry in entries {
                entry.line = line_of_flag(&entry, &lines).unwrap_or(entry.line);

                // In systemd an empty `ExecStart=` discards the earlier commands, as drop-ins need.
                if entry.key == "ExecStart" && entry.value.is_empty() {
                    all.retain(|setting: &Setting| !setting.is_of_command());
                }
                all.push(Setting {
                    name: normalised(&entry.key),
                    local: normalised(&entry.key[entry.outer..]),
                    part: Part { file: number, number: entry.part },
                    entry,
                    file: file.clone(),
                    copies: 1,
                    is_taken: false,
                    if_misspelt: Misspelt::Taken,
                    ignored: None,
                });
            }
        }

        let mut copies = BTreeMap::new();
        for setting in &all {
            *copies.entry(setting.source()).or_default() += 1;
        }
        for setting in &mut all {
            setting.copies = copies[&setting.source()];
        }

        let files = files.iter().map(|(name, _)| name.as_str()).collect::<Vec<_>>().join(", ");
        Ok(Self {
            all,
            files,
            reserved: BTreeSet::new(),
            chosen: Vec::new(),
            warnings,
            unsimulated: Vec::new(),
        })
    }

    /// A mistake that is in no single line.
    pub(super) fn mistake(&self, message: String, help: &str) -> Mistake {
        Mistake { place: self.files.clone(), message, help: help.into() }
    }

    pub(super) fn warn(&mut self, warning: String) {
        if !self.warnings.contains(&warning) {
            self.warnings.push(warning);
        }
    }

    /// Notes something that is not simulated, and returns whether it is new.
    pub(super) fn note_unsimulated(&mut self, name: &'static str) -> bool {
        let is_new = !self.unsimulated.contains(&name);
        self.unsimulated.extend(is_new.then_some(name));
        is_new
    }

    /// Everything in the files, also sections, programs and the settings of other members.
    pub(super) fn all(&self) -> impl Iterator<Item = &Setting> + Clone {
        self.all.iter()
    }

    pub(super) fn all_mut(&mut self) -> impl Iterator<Item = &mut Setting> {
        self.all.iter_mut()
    }

    /// The parts that name a program of this system.
    pub(super) fn parts_running(&self, system: System) -> BTreeSet<Part> {
        self.all().filter(|setting| setting.program() == Some(system)).map(|setting| setting.part).collect()
    }

    /// Removes the parts that run only other programs, if there are some that run this system.
    pub(super) fn keep_only(&mut self, system: System) {
        let mut own = self.parts_running(system);
        if own.is_empty() {
            return;
        }

        // PD knows the number of TiKV's replicas.
        if system == System::Tikv {
            own.extend(self.parts_running(System::Pd));
        }

        // A part that runs no program may hold shared settings, so it stays.
        let programs = self.all().filter(|setting| setting.program_name().is_some());
        let with_program: BTreeSet<Part> = programs.map(|setting| setting.part).collect();
        self.remove_parts(&(&with_program - &own));
    }

    /// Removes parts that are no servers, and marks the settings that they share with the rest.
    pub(super) fn remove_parts(&mut self, parts: &BTreeSet<Part>) {
        let removed = self.all.extract_if(.., |setting| parts.contains(&setting.part));
        let sources: BTreeSet<_> = removed.map(|setting| setting.source()).collect();
        for setting in &mut self.all {
            setting.entry.is_for_others |= sources.contains(&setting.source());
        }
    }

    /// Of the files with these parts, keeps only one section of each part, and takes it out of the names.
    pub(super) fn narrow_to(&mut self, sections: &BTreeMap<Part, String>) {
        let files: BTreeSet<usize> = sections.keys().map(|part| part.file).collect();
        self.all.retain_mut(|setting| {
            let Some(section) = sections.get(&setting.part) else {
                return !files.contains(&setting.part.file);
            };

            // The words of a command don't know their section.
            let Some(name) = setting.name_within(section) else {
                return setting.entry.syntax == Syntax::Shell;
            };
            setting.name = name.to_owned();
            true
        });
    }

    /// Says which parts belong to single members.
    pub(super) fn reserve(&mut self, parts: BTreeSet<Part>) {
        self.reserved = parts;
    }

    /// Says for which member values are taken from here on.
    pub(super) fn choose(&mut self, parts: &[Part]) {
        self.chosen = parts.to_vec();
    }

    /// The settings of the chosen member that have a value, with their places in the list.
    fn visible(&self) -> impl Iterator<Item = (usize, &Setting)> {
        self.all().enumerate().filter(|(_, setting)| {
            let is_value = !matches!(setting.entry.form, Form::Section | Form::Program | Form::Server);
            let is_shared = !self.reserved.contains(&setting.part);
            let applies = is_shared || self.chosen.contains(&setting.part);
            is_value && applies && !setting.entry.value.is_empty()
        })
    }

    /// The settings of the chosen member that have a value.
    pub(super) fn own(&self) -> impl Iterator<Item = &Setting> {
        self.visible().map(|(_, setting)| setting)
    }

    /// All that the member with these parts reads, also sections and programs.
    pub(super) fn of_member(&self, parts: &[Part]) -> Vec<&Setting> {
        // A service whose program is not known is no member, but it shares nothing with the members either.
        let mut foreign = self.reserved.clone();
        if !parts.is_empty() {
            foreign.extend(
                self.all().filter(|setting| setting.entry.form == Form::Server).map(|setting| setting.part),
            );
        }

        let applies = |setting: &&Setting| parts.contains(&setting.part) || !foreign.contains(&setting.part);
        self.all().filter(applies).filter(|setting| setting.ignored.is_none()).collect()
    }

    /// Of two settings with one key, the greater counts: that of the later file, and within a file the
    /// member's own rather than a shared one. But systemd's `EnvironmentFile` overrides the unit's own
    /// variables in any order.
    fn precedence(&self, setting: &Setting) -> (bool, usize, bool) {
        let yields_to_file = setting.entry.frame.starts_with("Environment=") && self.has("EnvironmentFile");
        (!yields_to_file, setting.part.file, self.chosen.contains(&setting.part))
    }

    /// Removes the settings of another program that stand in the same file.
    pub(super) fn remove(&mut self, is_foreign: impl Fn(&Setting) -> bool) {
        self.all.retain(|setting| !is_foreign(setting));
    }

    /// Warns if the chosen member has a setting that changes what is simulated. `effect` says what it does.
    /// A key such as `force-new-cluster=false` names the value with which it changes nothing.
    pub(super) fn warn_of_unsimulated(&mut self, key: &'static str, effect: &str) {
        let (key, harmless) = key.split_once('=').unwrap_or((key, ""));
        let name = normalised(key);
        let found = self.own().filter(|setting| setting.is_named(&name) && setting.ignored.is_none()).last();
        let found = found.filter(|setting| !setting.entry.value.eq_ignore_ascii_case(harmless));
        if let Some(place) = found.map(Setting::place) {
            self.note_unsimulated(key);
            self.warn(format!("{place}: {key} is not simulated. It {effect}"));
        }
    }

    /// Whether the chosen member has a setting with this key.
    pub(super) fn has(&self, key: &str) -> bool {
        let name = normalised(key);
        self.own().any(|setting| setting.is_named(&name))
    }

    /// The keys of the settings that may bear on Raft and were not taken, in alphabetical order.
    pub(super) fn left_over(&self) -> BTreeSet<&str> {
        let left = self.own().filter(|setting| !setting.is_taken && setting.may_bear_on_raft());
        left.filter(|setting| !setting.last().ends_with(REDUNDANCY_ZONE)).map(Setting::written_key).collect()
    }

    /// The number of servers that a chart or an operator starts, by the first of these whole keys that has
    /// one.
    pub(super) fn replicas(&self, keys: &[&str]) -> Option<Value<u64>> {
        keys.iter().find_map(|key| {
            let setting = self.own().filter(|setting| setting.name == *key).last()?;
            let value = setting.entry.value.parse().ok().filter(|count| *count > 0)?;
            Some(Value { value, origin: format!("{} = {value}", setting.entry.key) })
        })
    }

    /// Takes a setting as text.
    pub(super) fn text(&mut self, key: &str) -> Result<Option<&str>, Mistake> {
        Ok(self.take(key)?.map(|setting| setting.entry.value.as_str()))
    }

    /// Takes a whole number.
    pub(super) fn number(
        &mut self,
        key: &str,
        default: u64,
        range: RangeInclusive<u64>,
    ) -> Result<Value<u64>, Mistake> {
        let form = format!("a whole number from {} to {}, without a unit", range.start(), range.end());
        let parse = |text: &str| text.strip_suffix(".0").unwrap_or(text).replace('_', "").parse().ok();
        self.value(key, default, &form, |text| parse(text).filter(|number| range.contains(number)))
    }

    /// Takes a switch, as Go's flags or YAML spell it.
    pub(super) fn switch(&mut self, key: &str, default: bool) -> Result<Value<bool>, Mistake> {
        if let Some(flag) = self.take(key)?.filter(|setting| setting.entry.form == Form::FlagAndWord) {
            let message = format!(
                "a switch takes no value after a space, so the server does not start with --{key} like this"
            );
            return Err(flag.mistake(message, format!("write --{key}=false or --{key}=true")));
        }

        // Flags and variables go through Go's `ParseBool`, also if they stand in a YAML file.
        let is_yaml = self.take(key)?.is_some_and(|setting| {
            setting.entry.syntax == Syntax::Yaml && setting.entry.form == Form::Key && !setting.is_variable()
        });
        self.value(key, default, "true or false", |text| match text.to_lowercase().as_str() {
            "true" | "t" | "1" => Some(true),
            "false" | "f" | "0" => Some(false),
            "yes" | "on" if is_yaml => Some(true),
            "no" | "off" if is_yaml => Some(false),
            _ => None,
        })
    }

    /// Takes a value that `parse` reads; `form` describes valid ones.
    pub(super) fn value<T: Display>(
        &mut self,
        key: &str,
        default: T,
        form: &str,
        parse: impl Fn(&str) -> Option<T>,
    ) -> Result<Value<T>, Mistake> {
        let Some(setting) = self.take(key)? else {
            return Ok(Value { origin: format!("{key} = {default} (default)"), value: default });
        };
        if setting.is_template() {
            return Err(setting.mistake(format!("a template decides {key}"), RENDER_FIRST));
        }

        let text = setting.entry.value.trim();
        let value = parse(text)
            .ok_or_else(|| setting.mistake(format!("{key} can't be {text:?}"), format!("write {form}")))?;
        Ok(Value { origin: format!("{key} = {value}"), value })
    }

    /// Leaves out, with a warning, the templates that decide a key which a scenario can do without.
    pub(super) fn skip_templates(&mut self, key: &str) {
        let name = normalised(key);
        let decides_key =
            |setting: &Setting| setting.is_template() && (setting.is_named(&name) || setting.mentions(&name));
        let place = self.all().find(|setting| decides_key(setting)).map(Setting::place);
        if let Some(place) = place {
            self.warn(format!("{place}: a template decides {key}, so it is not taken"));
            self.remove(decides_key);
        }
    }

    /// Leaves out, with a warning, the values such as `${COUNT}` of a key which a scenario can do without.
    pub(super) fn skip_variables(&mut self, key: &str) {
        let name = normalised(key);
        let is_unknown = |setting: &Setting| setting.is_named(&name) && setting.entry.value.contains('$');

        // `--name=$NAME` stands for the variable, if that is among the settings.
        if self.own().any(|setting| setting.is_named(&name) && setting.is_variable() && !is_unknown(setting))
        {
            return;
        }
        let place = self.own().find(|setting| is_unknown(setting)).map(Setting::place);
        if let Some(place) = place {
            self.warn(format!(
                "{place}: Squall does not expand variables, so this value of {key} is not taken. Check `voters`"
            ));
            self.remove(is_unknown);
        }
    }

    /// Warns that the system ignores this key wherever it stands.
    pub(super) fn ignore(&mut self, key: &str, why: &'static str) -> Result<(), Mistake> {
        let name = normalised(key);
        for setting in self.all_mut().filter(|setting| setting.is_named(&name)) {
            setting.ignored = Some(why);
        }

        // Taking the key gives the warnings.
        self.take(key).map(drop)
    }

    /// Marks the settings with this key as taken, and returns the one with the highest precedence.
    fn take(&mut self, key: &str) -> Result<Option<&Setting>, Mistake> {
        let places = self.read_as(key)?;
        let mut found: Vec<&Setting> = places.into_iter().map(|at| &self.all[at]).collect();

        // `--name=$NAME` stands for the variable.
        if found.iter().any(|setting| setting.is_variable()) {
            found.retain(|setting| !setting.refers_to_variable());
        }

        found.sort_shared_by_key(|setting| self.precedence(setting));
        let Some(winner) = found.pop() else {
            self.refuse_embedded(key)?;
            return Ok(None);
        };
        for other in found {
            winner.refuse_conflict(other, key, self.precedence(winner) == self.precedence(other))?;
        }
        Ok(Some(winner))
    }

    /// The places of the settings that the system reads as this key. Warns of those that only look like it.
    fn read_as(&mut self, key: &str) -> Result<Vec<usize>, Mistake> {
        let name = normalised(key);
        let alike = self.visible().filter(|(_, setting)| setting.looks_like(&name));
        let places: Vec<usize> = alike.map(|(at, _)| at).collect();

        let mut found = Vec::new();
        for at in places {
            self.all[at].is_taken = true;
            let setting = &self.all[at];
            if setting.ignored.is_none() && setting.is_read_as(key, &name) {
                found.push(at);
                continue;
            }

            // The user expects this setting to have an effect, so say why it has none.
            let written = setting.written_key().escape_debug();
            let why = match setting.ignored {
                Some(why) => why.to_owned(),
                None if setting.if_misspelt == Misspelt::Refused => {
                    let message = format!("the server does not start with the unknown key {written}");
                    return Err(setting.mistake(message, format!("write {key}")));
                }
                None => format!("the server knows only {key}"),
            };
            self.warn(format!("{}: {written} is ignored: {why}", setting.place()));
        }
        Ok(found)
    }

    /// Fails if the key is mentioned within the value of another setting, such as an embedded file that could
    /// not be parsed. Otherwise the default would silently take the place of the user's value.
    fn refuse_embedded(&self, key: &str) -> Result<(), Mistake> {
        let name = normalised(last(key));
        for outer in self.own().filter(|setting| !setting.is_taken) {
            // A value such as `$ETCD_INITIAL_CLUSTER` only refers to a setting.
            let may_hold_settings = outer.entry.value.contains([' ', '=', '\n']);
            if may_hold_settings && outer.mentions(&name) {
                let message = format!("{key} stands within the value of {:?}", outer.entry.key);
                let apart = "save that value as a file of its own, and import that";
                return Err(outer.mistake(message, if outer.is_template() { RENDER_FIRST } else { apart }));
            }
        }
        Ok(())
    }
}
