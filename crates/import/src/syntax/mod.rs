//! The formats of configuration files, each read into a flat list.

mod comments;
mod embedded;
mod hcl;
mod here_documents;
mod launch;
mod script;
mod shell;
mod tokens;
mod toml;
mod unit;
mod yaml;

pub(super) use comments::without_comments;
pub(super) use embedded::without_templates;
pub(super) use here_documents::written;
pub(super) use unit::ENVIRONMENT;

use squall_core::plan::System;
use std::fmt;

/// Maximum length of a key with its sections, in bytes.
const LONGEST_KEY: usize = 1_000;

/// Maximum number of sections and lists within each other.
const DEEPEST_NESTING: usize = 64;

/// Maximum number of keys, items and flags in a file, with those that its aliases stand for.
const MOST_VALUES: usize = 500_000;

/// The messages for a file that is beyond these limits.
const TOO_LONG: &str = "this key is too long";
const TOO_DEEP: &str = "sections are nested too deep";
const TOO_MANY: &str = "the file has too many values, or its aliases stand for too many";
const TOO_LONG_TO_FOLLOW: &str = "the script has too many steps, or its variables grow too long";

/// The key of the section that marks a command. For a probe its value is the command's text.
pub(super) const COMMAND: &str = "[command]";

/// The key of the section that marks a here-document of HCL, TOML or YAML that could not be parsed.
pub(super) const UNREAD: &str = "[unread]";

/// The key of a file that a script reads with `.`, and whose variables it does not export.
pub(super) const SOURCE: &str = "[source]";

/// The key of the section that marks a value of Compose which replaces those of other files. Its value is the
/// key of that value.
pub(super) const REPLACES: &str = "[replaces]";

/// The key of a word such as `$OPTIONS` among a server's arguments.
pub(super) const UNKNOWN_ARGUMENTS: &str = "[arguments]";

/// The word that stands for an action of a template.
pub(super) const TEMPLATE: &str = "template";

/// A setting as a file has it.
#[derive(Clone)]
pub(super) struct Entry {
    /// With its sections before it, separated by dots. Items of a list have the list's key.
    pub(super) key: String,
    pub(super) value: String,
    /// From 1.
    pub(super) line: usize,
    pub(super) form: Form,
    /// The format of the text that it stands in, which may be a value in another format.
    pub(super) syntax: Syntax,
    /// The length of the beginning of `key` that names such a value.
    pub(super) outer: usize,
    /// The document, service, host, command or here-document in the file that it belongs to.
    pub(super) part: usize,
    /// The text that leads up to it: in YAML its sections with their indentation, in a script a word such as
    /// `export`. It has only keys, never a value. Behind an alias it leads to the anchor. The frame of a
    /// section leads up to its fields.
    pub(super) frame: String,
    /// The frame of a file that its value may hold; empty outside YAML.
    block: String,
    /// Whether something other than a server reads it, such as a probe, a sidecar or a client.
    pub(super) is_for_others: bool,
    pub(super) style: Style,
    /// Whether its value stands in quotes, in YAML, TOML, HCL or JSON.
    pub(super) is_quoted: bool,
    /// The variable in whose value a flag stands, as `OPTIONS` in an environment file.
    pub(super) holder: Option<String>,
    /// The key of the YAML value among whose words it stands, such as `services.a.command`.
    pub(super) list: Option<String>,
    /// `None` if nothing keeps it from the server.
    pub(super) fate: Option<Fate>,
}

/// Why the server does not get a setting, or may not.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Fate {
    /// Another setting overrides it, or has taken over its value. That needs no warning.
    Replaced,
    /// The server never gets it, for this reason.
    Lost(&'static str),
    /// The condition in this line decides.
    Conditional(usize),
    /// What the server gets can't be known, for this reason.
    Unknown(&'static str),
    /// The server does not start with it: the message, and the remedy.
    Refused(&'static str, &'static str),
}

/// How an entry is written, where its syntax allows several ways.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Style {
    Plain,
    /// `name` and `value`, as Kubernetes writes variables.
    Pair,
    Json,
}

/// What an entry is.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Form {
    /// A key with its value.
    Key,
    /// `--name=value` or `--name`.
    Flag,
    /// `--name value`.
    FlagAndWord,
    /// `NAME=value`.
    Variable,
    /// The beginning of a section, which may be empty.
    Section,
    /// The name of a program or an image, as its value.
    Program,
    /// The beginning of a part that is one server.
    Server,
}

impl Form {
    pub(super) const fn is_flag(self) -> bool {
        matches!(self, Self::Flag | Self::FlagAndWord)
    }
}

impl Entry {
    /// Whether it stands in a configuration file that a script writes.
    pub(super) fn is_in_here_document(&self) -> bool {
        self.part >= here_documents::FIRST_PART && self.syntax != Syntax::Shell
    }

    /// The name of a variable where it gets no value, as in `export NAME`. That needs no warning.
    fn mention(name: &str, line: usize) -> Self {
        Self { fate: Some(Fate::Replaced), ..Self::new(Syntax::Shell, Form::Key, name, "", line) }
    }

    fn new(syntax: Syntax, form: Form, key: &str, value: &str, line: usize) -> Self {
        Self {
            key: key.into(),
            value: value.into(),
            line,
            form,
            syntax,
            outer: 0,
            part: 0,
            frame: String::new(),
            block: String::new(),
            is_for_others: false,
            style: Style::Plain,
            is_quoted: false,
            holder: None,
            list: None,
            fate: None,
        }
    }
}

/// The system that a program or an image of this name runs.
pub(super) fn system_of(program: &str) -> Option<System> {
    Some(match program {
        "etcd" | "k3s" | "rke2" => System::Etcd,
        "consul" | "consul-enterprise" => System::Consul,
        "nomad" => System::Nomad,
        "vault" | "vault-enterprise" => System::Vault,
        "tikv" | "tikv-server" => System::Tikv,
        "pd" | "pd-server" => System::Pd,
        _ => return None,
    })
}

/// Whether a variable or a template stands for a name, or for a piece of it.
pub(super) fn is_unrendered(name: &str) -> bool {
    name.contains(['$', '{', '<']) || name.contains(TEMPLATE)
}

/// A syntax error.
pub(super) struct Malformed {
    /// From 1.
    pub(super) line: usize,
    pub(super) message: String,
}

impl Malformed {
    /// Whether the text may be well formed, but is beyond a limit.
    pub(super) fn is_beyond_limit(&self) -> bool {
        [TOO_LONG, TOO_DEEP, TOO_MANY, TOO_LONG_TO_FOLLOW].contains(&self.message.as_str())
    }

    /// Whether the text has an expression of HCL 2 here, such as a call of a function.
    pub(super) fn is_expression(&self) -> bool {
        self.message == hcl::EXPRESSION
    }
}

/// The format of a file.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Syntax {
    /// HCL or JSON.
    Hcl,
    /// Flags and environment variables.
    Shell,
    Toml,
    Yaml,
}

impl Syntax {
    /// The format by the ending of the file's name, or else by its text.
    pub(super) fn detect(name: &str, text: &str) -> Self {
        Self::by_ending(name).unwrap_or_else(|| Self::guess(text))
    }

    fn by_ending(name: &str) -> Option<Self> {
        match name.to_lowercase().rsplit_once('.')?.1 {
            "hcl" | "json" => Some(Self::Hcl),
            "env" | "service" | "sh" => Some(Self::Shell),
            "toml" => Some(Self::Toml),
            "yml" | "yaml" => Some(Self::Yaml),
            _ => None,
        }
    }

    /// The format that a text looks like, apart from its comments.
    fn guess(text: &str) -> Self {
        let is_comment = |line: &str| line.starts_with('#') || line.starts_with("//");
        let lines = || text.lines().map(str::trim).filter(|line| !is_comment(line));
        let words = || lines().flat_map(str::split_whitespace);
        let is_flag_or_variable = |word: &str| word.starts_with("--") || word.contains("ETCD_");

        // The name of a server begins a command, unless it begins a block of HCL such as `consul {`.
        let first = words().next().unwrap_or_default();
        let names_server = first.rsplit('/').next().and_then(system_of).is_some();
        let is_command = names_server && words().nth(1) != Some("{");

        let begins_list = first == "-" && words().nth(1).is_some_and(|key| key.ends_with(':'));

        if first.starts_with('{') {
            Self::Hcl
        } else if first == "---" || first.ends_with(':') || begins_list {
            Self::Yaml
        } else if is_command || lines().any(|line| line == "[Service]") || words().any(is_flag_or_variable) {
            Self::Shell
        } else if lines().any(|line| line.starts_with('[')) {
            Self::Toml
        } else {
            Self::Hcl
        }
    }

    /// The settings in a text, also those within its values.
    pub(super) fn read(self, text: &str) -> Result<Vec<Entry>, Malformed> {
        let outer = match self {
            // A script within a value is a single part, so its here-documents could not be told apart.
            Self::Shell => here_documents::script(text)?,
            // To Kubernetes a manifest in JSON means the same as in YAML.
            Self::Hcl if text.trim_start().starts_with('{') && text.contains(r#""apiVersion""#) => {
                yaml::read(text).or_else(|_| hcl::read(text))?
            }
            _ => self.read_outer(text)?,
        };

        // Two levels reach a server's file within a chart's values within a resource of Argo CD.
        let mut all = outer.into_iter().flat_map(embedded::opened).flat_map(embedded::opened);
        let entries = all.by_ref().take(MOST_VALUES).collect();
        all.next().map_or(Ok(entries), |entry| Err(Malformed { line: entry.line, message: TOO_MANY.into() }))
    }

    fn read_outer(self, text: &str) -> Result<Vec<Entry>, Malformed> {
        match self {
            Self::Hcl => hcl::read(text),
            Self::Shell => shell::script(&tokens::letters(text, 1)).map(|(entries, _)| entries),
            Self::Toml => toml::read(text),
            Self::Yaml => yaml::read(text),
        }
    }
}

impl fmt::Display for Syntax {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Hcl => "HCL or JSON",
            Self::Shell => "a command line",
            Self::Toml => "TOML",
            Self::Yaml => "YAML",
        })
    }
}

/// Refuses a key so long that copying it for each setting below it could fill the memory.
fn check_key(key: &str, line: usize) -> Result<(), Malformed> {
    if key.len() > LONGEST_KEY {
        return Err(Malformed { line, message: TOO_LONG.into() });
    }
    Ok(())
}

/// A text without what copying leaves in it: Markdown fences, non-breaking spaces, the zero bytes of
/// `/proc/PID/cmdline`, and the earlier manifest that `kubectl get` prints as an annotation.
pub(super) fn cleaned(text: &str) -> String {
    const ANNOTATION: &str = "kubectl.kubernetes.io/last-applied-configuration";

    let mut lines = Vec::new();
    let mut above = "";
    for line in text.lines() {
        let is_copy = match line.trim_start().strip_prefix('"') {
            Some(key) => key.starts_with(ANNOTATION) && key.contains("apiVersion"),
            None => above.contains(ANNOTATION) && line.trim_start().starts_with('{'),
        };
        lines.push(if is_copy || line.starts_with("```") { "" } else { line });
        above = line;
    }
    lines.join("\n").replace(['\u{a0}', '\0'], " ")
}

/// The full key of a setting in a section, which may be the top one.
fn joined(section: &str, key: &str) -> String {
    if section.is_empty() { key.to_owned() } else { format!("{section}.{key}") }
}

/// The frame of what stands below this key of YAML. `mark` follows the key, as `|` does above a text.
///
/// The empty frame with the key `config` and the mark `" |"` gives `"config: |\n  "`.
pub(super) fn frame_below(frame: &str, key: &str, mark: &str) -> String {
    format!("{frame}{}:{mark}\n{}  ", key.escape_debug(), indentation(frame))
}

/// Spaces that reach as far as the indentation and the dashes of a frame's last line.
pub(super) fn indentation(frame: &str) -> String {
    let line = frame.rsplit('\n').next().unwrap_or_default();
    " ".repeat(line.len() - line.trim_start_matches([' ', '-']).len())
}

/// Refuses sections that are nested so deep that reading them could overflow the stack.
fn check_depth(depth: usize, line: usize) -> Result<(), Malformed> {
    if depth > DEEPEST_NESTING {
        return Err(Malformed { line, message: TOO_DEEP.into() });
    }
    Ok(())
}
