//! Decides where in the user's files each setting of the advice goes.
//!
//! The place matters: etcd ignores flags beside a file, and does not start with a flag beside its variable.
//! Consul's servers never read the section of its clients. For each member the first of these counts:
//!
//! 1. A setting that is there keeps its place.
//! 2. A missing one goes beside the other timers.
//! 3. It goes where the tool takes settings for all servers.
//! 4. It goes beside a *model*: another setting that the server is known to read.
//! 5. It goes into the configuration that the server's container mounts.

use super::detect::is_typical;
use super::members::{Member, turns_server_on};
use super::mounts;
use super::patterns::{self, Pattern};
use super::settings::{Misspelt, Setting, Settings};
use super::spelling::{self, CONSUL_MULTIPLIER, Key};
use super::syntax::{Form, Syntax};
use super::tools::Reading;
use squall_core::plan::System;
use std::cmp::Reverse;
use std::collections::BTreeSet;

/// The beginnings of settings that etcd's servers have, and its clients don't.
const OF_ETCD: [&str; 6] = ["initial-", "listen-", "advertise-", "snapshot-count", "quota-", "data-dir"];

/// The field `written_as` for these members, whose settings have been taken. It is empty if advice would look
/// the same without it.
pub(super) fn written_as(
    system: System,
    reading: &Reading,
    members: &[Member],
    settings: &Settings,
) -> Vec<String> {
    let servers: Vec<Server<'_>> = members
        .iter()
        .map(|member| Server {
            system,
            reading,
            is_voter: member.is_voter || !matches!(system, System::Consul | System::Nomad),
            settings: settings.of_member(&member.parts),
        })
        .collect();

    let mut texts = Vec::from_iter(reading.tool.map(spelling::mention));
    let mut seen = BTreeSet::new();
    for &key in spelling::keys(system) {
        let as_flag = system == System::Etcd && prefers_flag(&servers, key);
        for server in &servers {
            for pattern in server.patterns(key, as_flag) {
                let text = pattern.with_place(system, settings);
                if seen.insert(text.clone()) {
                    texts.push(text);
                }
            }
        }
    }
    if texts == spelling::usual_patterns(system) { Vec::new() } else { texts }
}

/// Whether the members of etcd that lack a key get it as a flag rather than as a variable. That is decided
/// for all at once, since a variable in a shared anchor would stop a member that has the flag.
fn prefers_flag(servers: &[Server<'_>], key: Key) -> bool {
    let mut timers = [&key].into_iter().chain(spelling::keys(System::Etcd));
    if let Some(timer) = timers.find_map(|key| servers.iter().find_map(|server| server.taken(key.name).pop()))
    {
        return timer.entry.form.is_flag();
    }

    // The better form reaches all members and nothing else, from the fewest places.
    let cost = |models: Option<Vec<&Setting>>| {
        let models = models?;
        let places: BTreeSet<String> = models.iter().map(|model| model.place()).collect();
        let reaches_others = models.iter().any(|model| model.entry.is_for_others);
        Some((reaches_others, places.len(), !models.iter().all(|model| is_of_etcd(model))))
    };
    let flags = cost(servers.iter().map(Server::flag).collect());
    let variables = cost(servers.iter().map(Server::variable).collect());
    flags.is_some_and(|flags| variables.is_none_or(|variables| flags < variables))
}

fn is_of_etcd(setting: &Setting) -> bool {
    let name = setting.last();
    let name = if setting.is_variable() { name.strip_prefix("etcd-").unwrap_or_default() } else { name };
    name == "name" || OF_ETCD.iter().any(|start| name.starts_with(start))
}

/// One member, with the settings that it reads.
struct Server<'a> {
    system: System,
    reading: &'a Reading,
    /// Whether it is certain to be a server, and not a client.
    is_voter: bool,
    settings: Vec<&'a Setting>,
}

impl<'a> Server<'a> {
    /// The patterns that give this member a key. A key that `overrules` others gets none unless it is set.
    fn patterns(&self, key: Key, as_flag: bool) -> Vec<Pattern<'a>> {
        let beside =
            |models: Vec<&'a Setting>| models.into_iter().map(|model| patterns::beside(model, key)).collect();

        let present = self.taken(key.name);
        if !present.is_empty() || key.overrules {
            return beside(present);
        }
        if key == CONSUL_MULTIPLIER
            && let Some(pattern) = self.multiplier_of_tool()
        {
            return vec![pattern];
        }

        let neighbours = self.neighbours(key, as_flag);
        if !neighbours.is_empty() {
            return beside(neighbours);
        }

        let at_home = self
            .reading
            .home
            .as_ref()
            .and_then(|(path, shape)| patterns::at_home(&self.settings, path, *shape, key));
        let found = match self.system {
            System::Etcd => Vec::from_iter(self.for_etcd(key, as_flag, at_home)),
            _ if at_home.is_some() => Vec::from_iter(at_home),
            _ => beside(self.configurations()),
        };
        if !found.is_empty() {
            return found;
        }

        vec![match mounts::configurations(self.system, &self.settings).first() {
            Some(mount) => patterns::in_mount(mount, self.is_voter, self.system, key),
            None => Pattern::without_place(key.usual_pattern(self.system)),
        }]
    }

    fn all(&self, is_wanted: impl Fn(&Setting) -> bool) -> Vec<&'a Setting> {
        self.settings.iter().copied().filter(|setting| is_wanted(setting)).collect()
    }

    /// The settings that the system has read as this key.
    fn taken(&self, key: &str) -> Vec<&'a Setting> {
        self.all(|setting| setting.is_taken_as(key))
    }

    /// The places of another key of the advice that belongs in the same section.
    fn neighbours(&self, key: Key, as_flag: bool) -> Vec<&'a Setting> {
        for other in spelling::keys(self.system).iter().filter(|other| other.sections().eq(key.sections())) {
            let mut found = self.taken(other.name);
            found.retain(|setting| {
                let is_of_one_host = self.reading.home.is_some() && setting.name.contains("-servers.");
                setting.entry.form.is_flag() == as_flag && !is_of_one_host
            });
            if !found.is_empty() {
                return found;
            }
        }
        Vec::new()
    }

    /// The pattern for Consul's multiplier, if the tool has a name of its own for it.
    fn multiplier_of_tool(&self) -> Option<Pattern<'a>> {
        let (name, _) = self.reading.multiplier?;
        let value = CONSUL_MULTIPLIER.placeholder();
        match self.taken(name).pop() {
            Some(present) => Some(patterns::variable(present, name, &value)),
            None if self.reading.home.is_some() => {
                let top = self.all(|setting| setting.is_yaml_section() && setting.name.is_empty()).pop()?;
                Some(patterns::variable(top, name, &value))
            }
            None => self.in_environment(name, &value),
        }
    }

    /// The pattern for a key of etcd, if the member has none of its timers.
    fn for_etcd(&self, key: Key, as_flag: bool, at_home: Option<Pattern<'a>>) -> Option<Pattern<'a>> {
        let beside = |model| patterns::beside(model, key);

        // With a file of its own etcd reads nothing else.
        if let Some(model) = self.best(|setting| setting.if_misspelt == Misspelt::Ignored) {
            return Some(beside(model));
        }
        if at_home.is_some() {
            return at_home;
        }
        if let Some(k3s) = self.all(Setting::is_of_k3s).pop() {
            return Some(patterns::for_k3s(k3s, key));
        }

        // A chart's own keys, such as `initialClusterState`, don't show that it has one for this setting.
        let is_spelt_as_by_etcd = |setting: &Setting| {
            let is_key = setting.entry.form == Form::Key && setting.entry.key.ends_with(setting.last());
            is_key && setting.last() != "name" && is_of_etcd(setting)
        };
        let flag = || self.flag().map(beside);
        flag()
            .filter(|_| as_flag)
            .or_else(|| self.in_environment(&key.as_variable(), &key.placeholder()))
            .or_else(flag)
            .or_else(|| self.best(is_spelt_as_by_etcd).map(beside))
    }

    /// The pattern for a variable, beside the others or else in a new section of the container.
    fn in_environment(&self, name: &str, value: &str) -> Option<Pattern<'a>> {
        if let Some(model) = self.variable() {
            return Some(patterns::variable(model, name, value));
        }
        patterns::first_variable(self.best(|setting| setting.last() == "image")?, name, value)
    }

    /// A flag in the command that starts etcd; `None` if a script starts it in several ways.
    fn flag(&self) -> Option<&'a Setting> {
        let commands = self.all(|setting| setting.begins_command() && !setting.entry.is_for_others);
        let has_branches = commands.windows(2).any(|pair| pair[0].part == pair[1].part);

        // What comes before the program are flags of another one, such as `docker run --name`.
        let precedes_program = |setting: &Setting| {
            setting.part.number == 0 && commands.iter().any(|program| program.part.file == setting.part.file)
        };
        let is_model = |setting: &Setting| {
            setting.entry.form.is_flag() && is_of_etcd(setting) && !precedes_program(setting)
        };
        self.best(is_model).filter(|_| !has_branches)
    }

    /// A variable in the member's environment.
    fn variable(&self) -> Option<&'a Setting> {
        // Beside a command, a variable that is not exported may only be the script's own.
        let commands = self.all(Setting::begins_command);
        let is_local = |setting: &Setting| {
            setting.entry.frame.is_empty()
                && commands.iter().any(|command| command.part.file == setting.part.file)
        };
        let model = self.best(|setting| {
            (setting.is_etcd_variable() || setting.is_in_environment()) && !is_local(setting)
        })?;

        // In a pod, the variables of other containers don't reach the server.
        let is_of_other_container = model.entry.is_for_others && model.name.contains("containers.");
        (!is_of_other_container).then_some(model)
    }

    /// Of some settings, the best model: it concerns only servers, and as many of them as possible.
    fn best(&self, is_model: impl Fn(&Setting) -> bool) -> Option<&'a Setting> {
        self.all(is_model).into_iter().min_by_key(|setting| {
            (setting.entry.is_for_others, Reverse((setting.copies, is_of_etcd(setting), setting.part.file)))
        })
    }

    /// A model in each configuration of this member, for a system that has no flags for its timers.
    fn configurations(&self) -> Vec<&'a Setting> {
        let system = self.system;
        let syntax = if matches!(system, System::Tikv | System::Pd) { Syntax::Toml } else { Syntax::Hcl };
        let is_of_server = |setting: &Setting| match system {
            System::Vault => setting.is_raft_storage(),
            System::Consul | System::Nomad => turns_server_on(setting),
            _ => is_typical(system, setting),
        };
        let of_servers = self.all(|setting| setting.entry.syntax == syntax && is_of_server(setting));
        if !of_servers.is_empty() {
            return of_servers;
        }

        // An embedded text may be anybody's. Consul also takes a piece of configuration as a flag.
        match self.all(|setting| setting.entry.syntax == syntax && setting.entry.outer == 0).pop() {
            Some(own_file) => vec![own_file],
            None if system == System::Consul => {
                let switches = self.all(|setting| setting.entry.form.is_flag() && turns_server_on(setting));
                let count =
                    self.all(|setting| setting.entry.form.is_flag() && setting.last() == "bootstrap-expect");
                if switches.is_empty() { count } else { switches }
            }
            None => Vec::new(),
        }
    }
}
