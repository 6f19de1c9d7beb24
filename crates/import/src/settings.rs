//! The settings of all files as one list, and their values by type.
//!
//! A *part* is a file, or one document, service, host or command in it. The caller first passes the parts of
//! all members to `reserve`. For each member it then calls `choose`, and *takes* values with `number`,
//! `switch` and the like. Taking marks a setting as used, so that `left_over` and `unused` can name the
//! others. While a member is chosen, the settings of the other members are out of sight, so that the work for
//! one member does not grow with their number.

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

/// Lines of at least this many bytes are not searched for flags.
const LONGEST_SEARCHED: usize = 10_000;

/// The end of the origin of a value that no setting states.
pub(super) const DEFAULT: &str = "(default)";

const RENDER_FIRST: &str = "import the file that the template produces, or write the value in its place";

/// The settings of all files, in order. Values are taken for one member at a time.
pub(super) struct Settings {
    /// Removed settings stay here, so that the numbers of all remain valid.
    all: Vec<Setting>,
    files: String,
    /// The numbers of the settings in each part, in no member's part, and in sight.
    by_part: BTreeMap<Part, Vec<usize>>,
    shared: Vec<usize>,
    in_sight: Vec<usize>,
    /// The parts that are services of Compose or hosts of TiUP.
    services: BTreeSet<Part>,
    /// The parts of all members, and of the member whose values are being taken.
    reserved: BTreeSet<Part>,
    chosen: Vec<Part>,
    /// The numbers of the settings that were withheld although the server may get them.
    pub(super) in_doubt: Vec<usize>,
    /// The variables that some value refers to.
    referred_to: BTreeSet<String>,
    /// The keys that were asked for, whether or not they are set.
    pub(super) asked: BTreeSet<String>,
    pub(super) warnings: Vec<String>,
    warned: BTreeSet<String>,
    /// The names of the things that affect availability and are not simulated.
    pub(super) unsimulated: Vec<&'static str>,
    pub(super) automation: Vec<super::automation::Rule>,
}

/// An entry of a file, and what the system makes of it.
pub(super) struct Setting {
    pub(super) entry: Entry,
    pub(super) file: String,
    /// Its place among all settings.
    pub(super) number: usize,
    /// The number of settings that come from the same text, which is more than one within an anchor.
    pub(super) copies: usize,
    pub(super) part: Part,
    /// The key in lower case and with hyphens.
    pub(super) name: String,
    /// The same within an embedded file: `api-addr`, where `name` is `server.config.api-addr`.
    pub(super) local: String,
    /// Whether its key, or one that looks like it, was asked for.
    pub(super) is_taken: bool,
    /// Whether it needs no warning although it is not taken: it has one, or is known to affect no server.
    pub(super) is_explained: bool,
    /// Whether it reaches no program at all.
    pub(super) is_inert: bool,
    is_removed: bool,
    /// What the system does if the key is spelt or placed otherwise than it expects.
    pub(super) if_misspelt: Misspelt,
    /// Whether the system refuses a text in place of a number or a switch.
    pub(super) is_typed: bool,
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

/// The names after the dollar signs in a text.
pub(super) fn variables(text: &str) -> impl Iterator<Item = &str> {
    let ends_name = |letter: char| !letter.is_alphanumeric() && letter != '_';
    text.split('$')
        .skip(1)
        .filter_map(move |rest| rest.trim_start_matches(['{', '(']).split(ends_name).next())
}

/// A whole number as Go reads it in a flag, YAML or HCL, where a leading zero makes it octal.
fn integer(text: &str) -> Option<u64> {
    let digits = text.replace('_', "");
    match digits.strip_prefix("0x") {
        Some(digits) => u64::from_str_radix(digits, 16).ok(),
        None => u64::from_str_radix(&digits, if digits.starts_with('0') { 8 } else { 10 }).ok(),
    }
}

/// The line of a flag that may bear on Raft. YAML folds the lines of a long command into one, so the reader
/// knows only where that command begins.
fn line_of_flag(entry: &Entry, lines: &[&str]) -> Option<usize> {
    let name = last(&entry.key);
    if !entry.form.is_flag() || !RAFT_WORDS.iter().any(|word| name.contains(word)) {
        return None;
    }
    let mut following = lines.iter().skip(entry.line.saturating_sub(1)).take(LONGEST_COMMAND);
    Some(entry.line + following.position(|line| line.len() < LONGEST_SEARCHED && line.contains(name))?)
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

    /// The name of the service of Compose under which it stands.
    fn service(&self) -> Option<&str> {
        let key = self.entry.list.as_ref().unwrap_or(&self.entry.key);
        Some(key.strip_prefix("services.")?.split_once('.')?.0)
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

    /// Its value as a switch.
    ///
    /// Helm, Kubernetes, TiUP and etcd read YAML 1.1, by `resolve.go` of go-yaml 2. Flags, variables and the
    /// texts in Vault's `storage` go through Go's `strconv.ParseBool`, also if they stand in a YAML file.
    pub(super) fn boolean(&self) -> Option<bool> {
        let entry = &self.entry;
        let is_word_of_yaml = entry.syntax == Syntax::Yaml
            && entry.form == Form::Key
            && !entry.is_quoted
            && !self.is_variable();
        match entry.value.trim() {
            "1" | "t" | "T" | "true" | "True" | "TRUE" => Some(true),
            "0" | "f" | "F" | "false" | "False" | "FALSE" => Some(false),
            "y" | "Y" | "yes" | "Yes" | "YES" | "on" | "On" | "ON" if is_word_of_yaml => Some(true),
            "n" | "N" | "no" | "No" | "NO" | "off" | "Off" | "OFF" if is_word_of_yaml => Some(false),
            _ => None,
        }
    }

    /// Whether its value is this text, or another spelling of this `true` or `false`.
    pub(super) fn has_value(&self, text: &str) -> bool {
        text.parse()
            .map_or_else(|_| self.entry.value.eq_ignore_ascii_case(text), |on| self.boolean() == Some(on))
    }

    pub(super) fn is_section(&self) -> bool {
        self.entry.form == Form::Section
    }

    pub(super) fn is_yaml_section(&self) -> bool {
        self.is_section() && self.entry.syntax == Syntax::Yaml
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

    /// Whether its value has that of this variable in it.
    pub(super) fn refers_to(&self, variable: &Self) -> bool {
        variables(&self.entry.value).any(|name| name == last(&variable.entry.key))
    }

    /// Whether it is a variable whose name has no system's prefix, such as `ELECTION_TIMEOUT`.
    fn is_foreign_variable(&self) -> bool {
        let key = last(&self.entry.key);
        let has_prefix = self.last().split('-').next().and_then(syntax::system_of).is_some();
        (self.is_variable() || self.is_in_environment()) && !key.contains(char::is_lowercase) && !has_prefix
    }

    /// Whether a template decides its value.
    fn is_template(&self) -> bool {
        self.entry.value.starts_with("{{") || self.entry.value == syntax::TEMPLATE
    }

    /// Whether it is a program that a script starts, or one of its arguments.
    fn is_of_command(&self) -> bool {
        self.entry.syntax == Syntax::Shell && self.entry.part > 0 && self.entry.form != Form::Variable
    }

    pub(super) fn may_bear_on_raft(&self) -> bool {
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

    /// Fails if this setting can't override another one with the same key. A tie is equal precedence.
    fn refuse_conflict(&self, other: &Self, key: &str, is_tie: bool) -> Result<(), Mistake> {
        let is_pair = |flag: &Self, variable: &Self| flag.entry.form.is_flag() && variable.is_etcd_variable();
        if is_pair(self, other) || is_pair(other, self) {
            let message = format!("etcd does not start if {key} is both a flag and a variable");
            return Err(self.mistake(message, format!("remove it here or at {}", other.place())));
        }

        // Two variables may stand for the same value.
        if self.refers_to_variable() && other.refers_to_variable() {
            return Ok(());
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

/// The entries of a file, and a warning if it is a template.
fn entries(file: &str, text: &str) -> Result<(Vec<Entry>, Option<String>), Mistake> {
    let syntax = Syntax::detect(file, text);
    let malformed = match syntax.read(text) {
        Ok(entries) => return Ok((entries, None)),
        Err(malformed) => malformed,
    };

    let place = format!("{file}:{}", malformed.line);
    if malformed.is_beyond_limit() {
        let help = "import only the part of the file that configures your servers".into();
        return Err(Mistake { place, message: malformed.message, help });
    }

    // Terraform has many more expressions than the reader can tell from mistakes.
    let is_terraform = [".tf", ".tfvars", ".tofu"].iter().any(|ending| file.ends_with(ending));
    if is_terraform || malformed.is_expression() {
        let what = if is_terraform { "Terraform's code" } else { "expressions of HCL 2" };
        let message = format!("Squall does not evaluate {what}");
        let help = "import the file or the Helm values that it produces".into();
        return Err(Mistake { place, message, help });
    }
    let entries = syntax.read(&syntax::without_templates(text)).map_err(|_| Mistake {
        place,
        message: format!("this is not {syntax}: {}", malformed.message),
        help: "correct the line, or give the file the right extension: .yml, .json, .hcl, .toml, .env".into(),
    })?;
    Ok((entries, Some(format!("{file} is a template. Its actions and conditions are left out"))))
}

impl Settings {
    /// Reads files, each given by name and text.
    pub(super) fn read(files: &[(String, String)]) -> Result<Self, Mistake> {
        let mut all = Vec::new();
        let mut warnings = Vec::new();
        for (number, (file, text)) in files.iter().enumerate() {
            let text = &syntax::cleaned(text);
            let (entries, warning) = entries(file, text)?;
            warnings.extend(warning);

            let lines: Vec<&str> = text.lines().collect();
            for mut entry in entries {
                entry.line = line_of_flag(&entry, &lines).unwrap_or(entry.line);
                all.push(Setting {
                    name: normalised(&entry.key),
                    local: normalised(&entry.key[entry.outer..]),
                    part: Part { file: number, number: entry.part },
                    is_typed: entry.syntax == Syntax::Toml,
                    entry,
                    file: file.clone(),
                    number: all.len(),
                    copies: 1,
                    is_taken: false,
                    is_explained: false,
                    is_inert: false,
                    is_removed: false,
                    if_misspelt: Misspelt::Taken,
                    ignored: None,
                });
            }
        }

        let mut copies = BTreeMap::new();
        let mut by_part: BTreeMap<Part, Vec<usize>> = BTreeMap::new();
        for setting in &all {
            *copies.entry(setting.source()).or_default() += 1;
            by_part.entry(setting.part).or_default().push(setting.number);
        }
        for setting in &mut all {
            setting.copies = copies[&setting.source()];
        }

        let services = all.iter().filter(|setting| setting.entry.form == Form::Server);
        let mut settings = Self {
            files: files.iter().map(|(name, _)| name.as_str()).collect::<Vec<_>>().join(", "),
            by_part,
            shared: (0..all.len()).collect(),
            in_sight: (0..all.len()).collect(),
            services: services.map(|setting| setting.part).collect(),
            reserved: BTreeSet::new(),
            chosen: Vec::new(),
            referred_to: all
                .iter()
                .flat_map(|setting| variables(&setting.entry.value))
                .map(Into::into)
                .collect(),
            in_doubt: Vec::new(),
            asked: BTreeSet::new(),
            warnings,
            warned: BTreeSet::new(),
            unsimulated: Vec::new(),
            automation: Vec::new(),
            all,
        };
        settings.dismiss_inert();
        Ok(settings)
    }

    /// Dismisses what reaches no program at all.
    fn dismiss_inert(&mut self) {
        // In systemd an empty `ExecStart=` discards the earlier commands, as drop-ins need.
        let resets =
            self.all().filter(|setting| setting.entry.key == "ExecStart" && setting.entry.value.is_empty());
        let reset = resets.last().map_or(0, |setting| setting.number);

        // The definition of a kind of resource has the keys of settings, but sets none.
        let kinds = self.all().filter(|setting| setting.name == "kind");
        let definitions = kinds.filter(|kind| kind.entry.value == "CustomResourceDefinition");
        let definitions: BTreeSet<Part> = definitions.map(|kind| kind.part).collect();

        for setting in self.all_mut() {
            setting.is_inert =
                (setting.number < reset && setting.is_of_command()) || definitions.contains(&setting.part);
        }
        self.dismiss(|setting| setting.is_inert);
    }

    /// A mistake that is in no single line.
    pub(super) fn mistake(&self, message: String, help: &str) -> Mistake {
        Mistake { place: self.files.clone(), message, help: help.into() }
    }

    pub(super) fn warn(&mut self, warning: String) {
        if self.warned.insert(warning.clone()) {
            self.warnings.push(warning);
        }
    }

    /// Notes something that is not simulated, and returns whether it is new.
    pub(super) fn note_unsimulated(&mut self, name: &'static str) -> bool {
        let is_new = !self.unsimulated.contains(&name);
        self.unsimulated.extend(is_new.then_some(name));
        is_new
    }

    /// Everything in sight, also sections and programs.
    pub(super) fn all(&self) -> impl Iterator<Item = &Setting> + Clone {
        self.at(self.in_sight.iter().copied())
    }

    pub(super) fn all_mut(&mut self) -> impl Iterator<Item = &mut Setting> {
        let (mut rest, mut next) = (self.all.iter_mut(), 0);
        let in_sight = self.in_sight.iter().filter_map(move |&number| {
            let skipped = number - std::mem::replace(&mut next, number + 1);
            rest.nth(skipped)
        });
        in_sight.filter(|setting| !setting.is_removed)
    }

    /// Whether some value refers to the variable of this name.
    pub(super) fn is_referred_to(&self, variable: &str) -> bool {
        self.referred_to.contains(variable)
    }

    /// Everything that the files have.
    pub(super) fn with_removed(&self) -> impl Iterator<Item = &Setting> {
        self.all.iter()
    }

    /// The settings of these parts, in order.
    pub(super) fn of_parts(&self, parts: &[Part]) -> impl Iterator<Item = &Setting> + Clone + use<'_> {
        self.at(self.with_parts(Vec::new(), parts).into_iter())
    }

    fn at<N: Iterator<Item = usize> + Clone>(
        &self,
        numbers: N,
    ) -> impl Iterator<Item = &Setting> + Clone + use<'_, N> {
        numbers.map(|number| &self.all[number]).filter(|setting| !setting.is_removed)
    }

    /// These numbers of settings and those of these parts, in order.
    fn with_parts(&self, mut numbers: Vec<usize>, parts: &[Part]) -> Vec<usize> {
        numbers.extend(parts.iter().filter_map(|part| self.by_part.get(part)).flatten());
        numbers.sort_shared();
        numbers.dedup();
        numbers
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
        let others = &with_program - &own;

        // An unknown image may be a server all the same, if its part shows any sign of the system.
        let name = system.name().to_lowercase();
        let is_sign = |setting: &&Setting| {
            let is_image = setting.entry.form == Form::Program && setting.entry.value.contains(&name);
            is_image
                || [&name, "initial-cluster", "bootstrap-expect"]
                    .iter()
                    .any(|word| setting.last().contains(word))
        };
        let mut doubtful: BTreeSet<Part> = self.all().filter(is_sign).map(|setting| setting.part).collect();
        for setting in self.all().filter(|setting| setting.program().is_some()) {
            doubtful.remove(&setting.part);
        }
        self.explain(|setting| others.contains(&setting.part) && !doubtful.contains(&setting.part));
        self.remove_parts(&others);
    }

    /// Removes parts that are no servers, and marks the settings that they share with the rest.
    pub(super) fn remove_parts(&mut self, parts: &BTreeSet<Part>) {
        let removed = self.all().filter(|setting| parts.contains(&setting.part));
        let sources: BTreeSet<_> = removed.map(Setting::source).collect();
        self.remove(|setting| parts.contains(&setting.part));
        for setting in self.all_mut() {
            setting.entry.is_for_others |= sources.contains(&setting.source());
        }
    }

    /// Of the files with these parts, keeps only one section of each part, and takes it out of the names.
    pub(super) fn narrow_to(&mut self, sections: &BTreeMap<Part, String>) {
        let files: BTreeSet<usize> = sections.keys().map(|part| part.file).collect();
        for setting in self.all_mut() {
            match sections.get(&setting.part).map(|section| setting.name_within(section)) {
                Some(Some(name)) => setting.name = name.to_owned(),
                // The words of a command don't know their section.
                Some(None) => setting.is_removed = setting.entry.syntax != Syntax::Shell,
                None => setting.is_removed = files.contains(&setting.part.file),
            }
        }
    }

    /// Says which parts belong to single members.
    pub(super) fn reserve(&mut self, parts: BTreeSet<Part>) {
        let shared = self.all().filter(|setting| !parts.contains(&setting.part));
        self.shared = shared.map(|setting| setting.number).collect();
        self.reserved = parts;
    }

    /// The number of settings that belong to no single member.
    pub(super) const fn count_shared(&self) -> usize {
        self.shared.len()
    }

    /// Says for which member values are taken from here on.
    pub(super) fn choose(&mut self, parts: &[Part]) {
        self.chosen = parts.to_vec();
        self.in_sight = self.with_parts(self.shared_with(parts), parts);
    }

    /// The shared settings that apply to the member with these parts. An override of Compose applies only to
    /// the service that it names.
    fn shared_with(&self, parts: &[Part]) -> Vec<usize> {
        let own = self.of_parts(parts).find_map(Setting::service);
        let applies =
            |number: &usize| own.zip(self.all[*number].service()).is_none_or(|(own, named)| own == named);
        self.shared.iter().copied().filter(applies).collect()
    }

    /// Brings the settings of all members into sight again.
    pub(super) fn show_all(&mut self) {
        self.in_sight = (0..self.all.len()).collect();
    }

    /// The settings of the chosen member that have a value.
    pub(super) fn own(&self) -> impl Iterator<Item = &Setting> {
        self.all().filter(|setting| {
            let is_value = !matches!(setting.entry.form, Form::Section | Form::Program | Form::Server);
            is_value
                && !setting.entry.value.is_empty()
                && (!self.reserved.contains(&setting.part) || self.chosen.contains(&setting.part))
        })
    }

    /// All that the member with these parts reads, also sections and programs.
    pub(super) fn of_member(&self, parts: &[Part]) -> Vec<&Setting> {
        // A service whose program is not known is no member, but it shares nothing with the members either.
        let is_shared = |number: &usize| parts.is_empty() || !self.services.contains(&self.all[*number].part);
        let numbers = self.with_parts(self.shared_with(parts).into_iter().filter(is_shared).collect(), parts);
        self.at(numbers.into_iter()).filter(|setting| setting.ignored.is_none()).collect()
    }

    /// Of two settings with one key, the greater counts: that of the later file, and within a file the
    /// member's own rather than a shared one. But systemd's `EnvironmentFile` overrides the unit's own
    /// variables in any order, and a container's own variables override those of a file or a config map.
    fn precedence(&self, setting: &Setting, has_environment_file: bool) -> (bool, bool, usize, bool) {
        let yields_to_file = has_environment_file && setting.entry.frame.starts_with(syntax::ENVIRONMENT);
        let is_in_file = setting.entry.form == Form::Variable && setting.part.number == 0;
        let is_in_map = setting.is_variable() && setting.name.strip_prefix("data.") == Some(setting.last());
        let yields_to_container = is_in_map || is_in_file && !self.services.is_empty();
        (!yields_to_file, !yields_to_container, setting.part.file, self.chosen.contains(&setting.part))
    }

    /// Removes settings of any member that seem to reach no server. The safety net still warns of them.
    pub(super) fn remove(&mut self, is_foreign: impl Fn(&Setting) -> bool) {
        for setting in self.all.iter_mut().filter(|setting| is_foreign(setting)) {
            setting.is_removed = true;
        }
    }

    /// Spares settings of any member the warning of the safety net.
    pub(super) fn explain(&mut self, is_explained: impl Fn(&Setting) -> bool) {
        for setting in self.all.iter_mut().filter(|setting| !setting.is_removed && is_explained(setting)) {
            setting.is_explained = true;
        }
    }

    /// Removes settings that have got a warning, or are known to reach no server.
    pub(super) fn dismiss(&mut self, is_dismissed: impl Fn(&Setting) -> bool) {
        self.explain(&is_dismissed);
        self.remove(is_dismissed);
    }

    /// Warns if the chosen member has a setting that changes what is simulated. `effect` says what it does.
    /// A key such as `force-new-cluster=false` names the value with which it changes nothing.
    pub(super) fn warn_of_unsimulated(&mut self, key: &'static str, effect: &str) {
        let (key, harmless) = key.split_once('=').unwrap_or((key, ""));
        let name = normalised(key);
        let found = self.own().filter(|setting| setting.is_named(&name) && setting.ignored.is_none());
        let found: Vec<usize> = found.map(|setting| setting.number).collect();
        for &number in &found {
            self.all[number].is_explained = true;
        }

        let found = found.last().map(|number| &self.all[*number]);
        if let Some(place) = found.filter(|setting| !setting.has_value(harmless)).map(Setting::place) {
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
    pub(super) fn replicas(&mut self, keys: &[&str]) -> Option<Value<u64>> {
        let (key, replicas) = keys.iter().find_map(|key| {
            let setting = self.own().filter(|setting| setting.name == *key).last()?;
            let value = setting.entry.value.parse().ok().filter(|count| *count > 0)?;
            Some((key, Value { value, origin: format!("{} = {value}", setting.entry.key) }))
        })?;
        for setting in self.all_mut().filter(|setting| setting.name == *key) {
            setting.is_taken = true;
        }
        Some(replicas)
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
        let is_in_file = self.take(key)?.is_some_and(|setting| setting.entry.form == Form::Key);
        let parse = |text: &str| integer(text.strip_suffix(".0").filter(|_| is_in_file).unwrap_or(text));
        self.refuse_text(key)?;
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

        // Only a flag or a variable may be `1` or `t`.
        self.refuse_text(key)?;
        let is_short = |setting: &&Setting| {
            setting.is_typed && ["0", "1", "t", "T", "f", "F"].contains(&&*setting.entry.value)
        };
        let value = self.take(key)?.filter(|setting| !is_short(setting)).and_then(Setting::boolean);
        self.value(key, default, "true or false", |_| value)
    }

    /// Refuses a value in quotes where the system expects a number or a switch.
    fn refuse_text(&mut self, key: &str) -> Result<(), Mistake> {
        let is_text = |setting: &&Setting| {
            setting.is_typed && setting.entry.is_quoted && !syntax::is_unrendered(&setting.entry.value)
        };
        let Some(text) = self.take(key)?.filter(is_text) else { return Ok(()) };
        Err(text.mistake(format!("the server refuses {} in quotes", last(key)), "remove the quotes"))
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
            return Ok(Value { origin: format!("{key} = {default} {DEFAULT}"), value: default });
        };
        if setting.is_template() {
            return Err(setting.mistake(format!("a template decides {key}"), RENDER_FIRST));
        }

        let text = setting.entry.value.trim();
        if text.contains('$') {
            let source = if text.contains("$(") { "a command or a variable" } else { "a variable" };
            let help = "write the value in its place, or import a running server's command line";
            return Err(setting.mistake(format!("{source} decides {key}"), help));
        }
        let value = parse(text)
            .ok_or_else(|| setting.mistake(format!("{key} can't be {text:?}"), format!("write {form}")))?;

        let name = normalised(key);
        let rival = self.in_doubt.iter().map(|number| &self.all[*number]).find(|other| other.is_named(&name));
        let doubt = rival.map(|rival| format!(" (assumed: Squall did not use {})", rival.place()));
        Ok(Value { origin: format!("{key} = {value}{}", doubt.unwrap_or_default()), value })
    }

    /// Leaves out, with a warning, the templates that decide a key which a scenario can do without.
    pub(super) fn skip_templates(&mut self, key: &str) {
        let name = normalised(key);
        let decides_key = |setting: &Setting| setting.is_template() && setting.is_named(&name);
        let place = self.all().find(|setting| decides_key(setting)).map(Setting::place);
        if let Some(place) = place {
            self.warn(format!("{place}: a template decides {key}, so it is not taken"));
            self.dismiss(decides_key);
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
                "{place}: Squall does not expand variables, so this value of {key} is not taken. Check the scenario"
            ));
            self.dismiss(is_unknown);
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
        self.asked.insert(key.into());
        let places = self.read_as(key)?;
        let mut found: Vec<&Setting> = places.into_iter().map(|at| &self.all[at]).collect();

        // `--name=$NAME` stands for the variable.
        let mut variables = found.clone();
        variables.retain(|setting| setting.is_variable() || setting.is_in_environment());
        variables.retain(|variable| !variable.refers_to(variable));
        found.retain(|setting| !variables.iter().any(|variable| setting.refers_to(variable)));

        let has_environment_file = found.len() > 1 && self.has("EnvironmentFile");
        let precedence = |setting: &Setting| self.precedence(setting, has_environment_file);
        found.sort_shared_by_key(|setting| precedence(setting));
        let Some(winner) = found.pop() else { return Ok(None) };
        for other in found {
            winner.refuse_conflict(other, key, precedence(winner) == precedence(other))?;
        }
        Ok(Some(winner))
    }

    /// The places of the settings that the system reads as this key. Warns of those that only look like it.
    fn read_as(&mut self, key: &str) -> Result<Vec<usize>, Mistake> {
        let name = normalised(key);

        // No server reads such a variable, although a script in its image may.
        let is_unread = |setting: &Setting| {
            setting.is_foreign_variable() && !self.is_referred_to(last(&setting.entry.key))
        };
        let alike = self.own().filter(|setting| setting.looks_like(&name) && !is_unread(setting));
        let places: Vec<usize> = alike.map(|setting| setting.number).collect();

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
}
