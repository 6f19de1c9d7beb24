//! The settings of each real system that advice may change, and how they are written.
//!
//! A *pattern* is the text of one setting with the sections above it, in which its name in angle brackets
//! stands for its value: `ETCD_ELECTION_TIMEOUT=<election-timeout>`. A scenario may have the patterns of its
//! user's files, in `written_as`. Otherwise the usual ones count.
//!
//! There a pattern may begin with a line that names its place, such as `# in compose.yml:4`. An item such as
//! `# read by Compose` names the `Tool`, `NO_PRE_VOTE` rules that setting out, and `OWN_IMAGE` says
//! that the files may not have all settings. `# not simulated: the memory limit` names a part of the real
//! cluster that no run tests.

use super::Tool;
use serde::Serialize;
use squall_core::collections::SharedSort;
use squall_core::plan::System;

/// Flags share a line up to this width.
const WIDEST_FLAGS: usize = 60;

const PLACE_MARK: &str = "# in ";
const TOOL_MARK: &str = "# read by ";
const UNSIMULATED_MARK: &str = "# not simulated: ";

/// The item of `written_as` for a release that has no pre-vote.
pub(super) const NO_PRE_VOTE: &str = "# a release without pre-vote";

/// The item of `written_as` for servers whose image is the user's own.
pub(super) const OWN_IMAGE: &str = "# an image of your own";

/// Lines of configuration, and where they go.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Edit {
    /// Each gets all of the lines. Empty if the user's files are not known.
    pub places: Vec<String>,
    pub lines: Vec<String>,
}

/// A setting that advice may change.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Key {
    /// With its sections before it, separated by dots.
    pub(crate) name: &'static str,
    /// Whether it is derived from the others unless it is set. Then it overrules them, and has to change too.
    pub overrules: bool,
}

/// Settings with their values.
pub type Values = Vec<(Key, String)>;

pub const HEARTBEAT_INTERVAL: Key = Key::new("heartbeat-interval");
pub const ELECTION_TIMEOUT: Key = Key::new("election-timeout");
pub const PRE_VOTE: Key = Key::new("pre-vote");

pub const PD_TICK: Key = Key::new("tick-interval");
pub const PD_ELECTION: Key = Key::new("election-interval");
pub const PD_PRE_VOTE: Key = Key::new("enable-prevote");

pub const CONSUL_MULTIPLIER: Key = Key::new("performance.raft_multiplier");
pub const CONSUL_NO_PRE_VOTE: Key = Key::new("raft_prevote_disabled");
pub const NOMAD_MULTIPLIER: Key = Key::new("server.raft_multiplier");
pub const VAULT_MULTIPLIER: Key = Key::new("storage.raft.performance_multiplier");

pub const TIKV_TICK: Key = Key::new("raftstore.raft-base-tick-interval");
pub const TIKV_HEARTBEAT: Key = Key::new("raftstore.raft-heartbeat-ticks");
pub const TIKV_ELECTION: Key = Key::new("raftstore.raft-election-timeout-ticks");
pub const TIKV_LEAST: Key = Key { name: "raftstore.raft-min-election-timeout-ticks", overrules: true };
pub const TIKV_MOST: Key = Key { name: "raftstore.raft-max-election-timeout-ticks", overrules: true };
pub const TIKV_LEASE: Key = Key::new("raftstore.raft-store-max-leader-lease");
pub const TIKV_PRE_VOTE: Key = Key::new("raftstore.prevote");

/// The keys of a system.
pub(crate) const fn keys(system: System) -> &'static [Key] {
    match system {
        System::Etcd => &[HEARTBEAT_INTERVAL, ELECTION_TIMEOUT, PRE_VOTE],
        System::Pd => &[PD_TICK, PD_ELECTION, PD_PRE_VOTE],
        System::Consul => &[CONSUL_MULTIPLIER, CONSUL_NO_PRE_VOTE],
        System::Nomad => &[NOMAD_MULTIPLIER],
        System::Vault => &[VAULT_MULTIPLIER],
        System::Tikv => {
            &[TIKV_TICK, TIKV_HEARTBEAT, TIKV_ELECTION, TIKV_LEAST, TIKV_MOST, TIKV_LEASE, TIKV_PRE_VOTE]
        }
        _ => &[],
    }
}

/// The patterns for a cluster whose files are not known.
pub(crate) fn usual_patterns(system: System) -> Vec<String> {
    keys(system).iter().filter(|key| !key.overrules).map(|key| key.usual_pattern(system)).collect()
}

impl Key {
    const fn new(name: &'static str) -> Self {
        Self { name, overrules: false }
    }

    /// Its name without sections.
    pub fn last(self) -> &'static str {
        self.name.rsplit('.').next().unwrap_or(self.name)
    }

    /// Whether it turns pre-vote on or off. All other keys set timers.
    pub(super) fn is_switch(self) -> bool {
        [PRE_VOTE, PD_PRE_VOTE, CONSUL_NO_PRE_VOTE, TIKV_PRE_VOTE].contains(&self)
    }

    /// Its sections, from the outermost.
    pub(crate) fn sections(self) -> impl DoubleEndedIterator<Item = &'static str> {
        let mut names = self.name.split('.');
        names.next_back();
        names
    }

    /// What stands for its value in a pattern.
    pub(crate) fn placeholder(self) -> String {
        format!("<{}>", self.last())
    }

    pub(crate) fn usual_pattern(self, system: System) -> String {
        match system {
            System::Etcd => format!("--{}={}", self.name, self.placeholder()),
            System::Pd | System::Tikv => self.as_toml(),
            _ => self.as_hcl(),
        }
    }

    /// The name of etcd's variable for it.
    pub(super) fn as_variable(self) -> String {
        format!("ETCD_{}", self.name.to_uppercase().replace('-', "_"))
    }

    pub(crate) fn as_toml(self) -> String {
        let header: String = self.sections().map(|section| format!("[{section}]\n")).collect();
        format!("{header}{} = {}", self.last(), self.placeholder())
    }

    /// Its pattern in HCL, such as `server { raft_multiplier = <raft_multiplier> }`.
    pub(crate) fn as_hcl(self) -> String {
        let field = format!("{} = {}", self.last(), self.placeholder());
        match self.sections().collect::<Vec<_>>()[..] {
            [block, label] => format!("{block} \"{label}\" {{ {field} }}"),
            [block] => format!("{block} {{ {field} }}"),
            _ => field,
        }
    }
}

/// The item of `written_as` that names a tool.
pub(super) fn mention(tool: &Tool) -> String {
    format!("{TOOL_MARK}{}", tool.name)
}

/// The tool that a scenario's patterns name.
pub fn tool(patterns: &[String]) -> Option<&'static Tool> {
    patterns.iter().find_map(|pattern| Tool::named(pattern.strip_prefix(TOOL_MARK)?))
}

/// The item of `written_as` for something that affects availability and is not simulated.
pub(super) fn not_simulated(name: &str) -> String {
    format!("{UNSIMULATED_MARK}{name}")
}

/// The things that a scenario's patterns name as not simulated.
pub fn unsimulated(patterns: &[String]) -> impl Iterator<Item = String> {
    patterns.iter().filter_map(|pattern| pattern.strip_prefix(UNSIMULATED_MARK)).map(squall_logs::printable)
}

/// Whether a scenario's patterns say that its release has no pre-vote.
pub fn predate_pre_vote(patterns: &[String]) -> bool {
    patterns.iter().any(|pattern| pattern == NO_PRE_VOTE)
}

/// Whether a scenario's patterns say that its servers run an image of the user's own.
pub fn name_own_image(patterns: &[String]) -> bool {
    patterns.iter().any(|pattern| pattern == OWN_IMAGE)
}

/// A pattern with its place.
pub(super) fn placed(place: &str, text: &str) -> String {
    format!("{PLACE_MARK}{place}\n{text}")
}

/// The place of a pattern, if it has one, and its text.
pub fn place_and_text(pattern: &str) -> (Option<&str>, &str) {
    match pattern.strip_prefix(PLACE_MARK).and_then(|rest| rest.split_once('\n')) {
        Some((place, text)) => (Some(place), text),
        None => (None, pattern),
    }
}

/// The edits that set these values, by a scenario's patterns. A key may have several, one for each place in
/// which members have it.
pub fn edits(system: System, patterns: &[String], values: &Values) -> Vec<Edit> {
    let mut by_place: Vec<(Option<&str>, Vec<String>)> = Vec::new();
    for (key, value) in values {
        let placeholder = key.placeholder();
        let usual = key.usual_pattern(system);
        let mut own: Vec<_> = patterns.iter().map(|pattern| place_and_text(pattern)).collect();
        own.retain(|(_, text)| text.contains(&placeholder));

        let mut add = |place, text: &str| {
            let text = text.replace(&placeholder, value);
            match by_place.iter_mut().find(|(other, _)| *other == place) {
                Some((_, texts)) => texts.push(text),
                None => by_place.push((place, vec![text])),
            }
        };
        if own.is_empty() {
            add(None, &usual);
        }
        for (place, text) in own {
            add(place, text);
        }
    }

    // Places that get the same lines are named together.
    let mut edits: Vec<Edit> = Vec::new();
    for (place, texts) in by_place {
        let lines = merged(texts);
        let place = place.map(squall_logs::printable);
        match edits.iter_mut().find(|edit| edit.lines == lines) {
            Some(edit) => edit.places.extend(place),
            None => edits.push(Edit { places: Vec::from_iter(place), lines }),
        }
    }
    edits
}

/// The lines of all these edits as one text, with each section once.
pub fn lines(edits: &[Edit]) -> Vec<String> {
    match edits {
        [only] => only.lines.clone(),
        _ => merged(edits.iter().map(|edit| edit.lines.join("\n")).collect()),
    }
}

/// Whether a scenario's patterns have a key.
pub fn has(patterns: &[String], key: Key) -> bool {
    patterns.iter().any(|pattern| pattern.contains(&key.placeholder()))
}

/// The lines of several settings, with each section once.
///
/// Two texts that each begin with the line `[raftstore]` give that line once, and both settings below it.
/// Flags are joined into one line while they fit.
fn merged(mut texts: Vec<String>) -> Vec<String> {
    // Settings with the same sections have to follow each other.
    let sections = |text: &str| {
        let is_section = |line: &&str| line.ends_with([':', '|', ']']);
        text.lines().filter(is_section).collect::<String>()
    };
    let order: Vec<String> = texts.iter().map(|text| sections(text)).collect();
    texts.sort_shared_by_key(|text| order.iter().position(|other| *other == sections(text)));

    let mut lines: Vec<String> = Vec::new();
    let mut above = "";
    for text in &texts {
        let follows_flag = above.starts_with("--") && text.starts_with("--");
        match lines.last_mut().filter(|line| follows_flag && line.len() + text.len() < WIDEST_FLAGS) {
            Some(line) => *line = format!("{line} {text}"),
            None => lines.extend(continued(text, above).lines().map(squall_logs::printable)),
        }
        above = text;
    }
    lines
}

/// A text without the lines that it shares with the one above. Sections of one item, such as `command` and
/// `env` of a container, share its dash.
fn continued(text: &str, above: &str) -> String {
    let shared = text.lines().zip(above.lines()).take_while(|(line, other)| line == other).count();
    let rest: String = text.split_inclusive('\n').skip(shared).collect();

    let begins_item = |text: &str| {
        let first_own_line = text.lines().nth(shared).unwrap_or_default();
        first_own_line.trim_start().starts_with("- ") && first_own_line.ends_with(':')
    };
    if begins_item(text) && begins_item(above) { rest.replacen("- ", "  ", 1) } else { rest }
}
