//! The safety net behind all readers: warns of each setting in the text that the import did not use.
//!
//! No reader understands every script, template or tool. So this module knows no syntax but comments:
//!
//! 1. It finds the *mentions*: the words of the text that name a *topic*, such as `election-timeout`.
//! 2. Each setting that the import has used, or knows to be another program's, cancels its own mention.
//! 3. The rest get a warning, and the scenario calls no value of their topics a default.
//!
//! A setting that the import has withheld gets a warning with the reason, in place of the general one.
//!
//! Every key that a reader in `systems` asks for is a topic, so a new key needs no entry here.

use super::draft::Server;
use super::layout::{ASSUMED, LOSS_OF_ZONE, Layout};
use super::members::{Member, Part};
use super::settings::{DEFAULT, Setting, Settings, last, variables};
use super::syntax::{Fate, Form, Syntax};
use super::{Mistake, labels, release, sections, spelling, syntax};
use squall_core::plan::System;
use squall_judges::format::wrap;
use std::collections::{BTreeMap, BTreeSet};

/// A warning names at most this many lines.
const MOST_LINES: usize = 10;

/// What a topic says about a cluster. That decides when a setting counts as used.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Role {
    /// A timer or a switch, which a reader has to take.
    Value,
    /// A number of servers.
    Count,
    /// A setting that each server has once, such as its name.
    OfEachServer,
    /// The addresses of other servers.
    Peers,
    /// A command that adds a member.
    Addition,
    Zone,
    /// A release that has no pre-vote by default.
    OldRelease,
}

/// A setting that matters to a scenario.
struct Topic {
    name: String,
    /// The letters of its name, so that every spelling matches.
    letters: String,
    role: Role,
    /// Whether other settings end with the same words, as `maxReplicas` does with `replicas`.
    is_common: bool,
}

/// The topics that no reader asks for, or that are no plain values. Each has its role, and whether it is
/// common. A dash marks a flag.
const fn special_topics(system: System) -> &'static [(&'static str, Role, bool)] {
    use Role::{Addition, OfEachServer, Peers, Value};
    match system {
        System::Etcd => &[("member add", Addition, true), ("--learner", Value, true)],
        System::Consul => &[
            ("bootstrap_expect", OfEachServer, false),
            ("node_name", OfEachServer, true),
            ("-node", OfEachServer, true),
            ("retry_join", Peers, false),
        ],
        System::Nomad => &[
            ("bootstrap_expect", OfEachServer, false),
            ("-node", OfEachServer, true),
            ("retry_join", Peers, false),
        ],
        System::Vault => {
            &[("node_id", OfEachServer, true), ("retry_join", Peers, false), ("-non-voter", Value, true)]
        }
        System::Tikv => &[("prevote", Value, true), ("sync-log", Value, true)],
        System::Pd => &[("tick-interval", Value, true)],
        _ => &[],
    }
}

/// The topics of one system. The first two are found by rules of their own, and not by their names.
struct Topics {
    system: System,
    all: Vec<Topic>,
}

/// Where a topic is mentioned. Files and topics are numbered.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Mention {
    topic: usize,
    file: usize,
    line: usize,
}

/// The mentions that no setting has cancelled.
pub(super) struct Unused<'a> {
    topics: Topics,
    files: &'a [(String, String)],
    /// Each with the number of times that its line has it.
    mentions: BTreeMap<Mention, usize>,
    /// The warnings for settings that were withheld. Those that the server may get have a mention too.
    reasons: BTreeMap<Mention, String>,
}

impl<'a> Unused<'a> {
    /// Finds them once the import is complete. If it has failed, there are no servers and no layout.
    pub(super) fn find(
        system: System,
        files: &'a [(String, String)],
        settings: &Settings,
        servers: &[(Member, Server)],
        layout: Option<&Layout>,
    ) -> Self {
        let topics = Topics::new(system, settings);
        let mut mentions = BTreeMap::new();
        let mut loop_variables = BTreeSet::new();
        for (file, (_, text)) in files.iter().enumerate() {
            let text = syntax::without_comments(&syntax::cleaned(text));
            for (text, line) in text.lines().zip(1..) {
                loop_variables.extend(loop_variable(text));
                for topic in topics.in_line(text) {
                    *mentions.entry(Mention { topic, file, line }).or_default() += 1;
                }
            }
        }

        let counted = layout.filter(|layout| layout.voters.origin != ASSUMED).map(|layout| layout.servers);
        let mut unused = Self { topics, files, mentions, reasons: BTreeMap::new() };
        let has_sites = layout.is_some_and(|layout| layout.sites.is_some());
        let hint = if has_sites { None } else { unused.hint_of_zones(settings) };
        unused.cancel(&unused.used(settings, counted, &loop_variables));
        unused.add_reasons(settings);
        if let Some(hint) = hint {
            unused.mentions.entry(hint).or_insert(1);
        }

        // Replicas add themselves to their cluster. A warning on zones has already put them all in doubt.
        let has_replicas = settings.all().any(|setting| unused.topics.role_of(setting) == Some(Role::Count));
        let are_zones_in_doubt = settings.unsimulated.contains(&LOSS_OF_ZONE);
        let assumes_pre_vote = servers.iter().any(|(_, server)| server.assumes_pre_vote);
        unused.mentions.retain(|mention, _| match unused.topics.all[mention.topic].role {
            Role::Addition => !has_replicas,
            Role::Zone => !are_zones_in_doubt,
            Role::OldRelease => assumes_pre_vote,
            _ => true,
        });
        unused
    }

    /// Notes why the server does not get the settings that were withheld, or may not.
    fn add_reasons(&mut self, settings: &Settings) {
        const REMEDY: &str = "so Squall did not use it. Import the settings that your servers end up with";

        for setting in settings.with_removed().filter(|setting| !setting.is_inert) {
            let Some(fate) = setting.entry.fate else { continue };
            let Some(topic) = self.topics.of_value(setting) else { continue };
            let mention = Mention { topic, file: setting.part.file, line: setting.entry.line };
            let why = match fate {
                Fate::Replaced => continue,
                Fate::Lost(why) | Fate::Refused(why, _) => format!("is ignored: {why}"),
                Fate::Conditional(line) => format!("depends on the condition in line {line}, {REMEDY}"),
                Fate::Unknown(why) => format!("is in doubt: {why}, {REMEDY}"),
            };
            self.reasons
                .insert(mention, format!("{}: {} {why}", setting.place(), self.topics.all[topic].name));
            if matches!(fate, Fate::Conditional(_) | Fate::Unknown(_)) {
                self.mentions.insert(mention, 1);
            }
        }
    }

    /// Gives the reasons, and warns of the other mentions once for each topic and file.
    pub(super) fn warn(&self, settings: &mut Settings) {
        self.reasons.values().for_each(|warning| settings.warn(warning.clone()));

        let mentions =
            Vec::from_iter(self.mentions.keys().filter(|mention| !self.reasons.contains_key(mention)));
        for group in mentions.chunk_by(|one, next| (one.topic, one.file) == (next.topic, next.file)) {
            let Topic { name, role, .. } = &self.topics.all[group[0].topic];
            let others = Vec::from_iter(group[1..].iter().map(|mention| mention.line.to_string()));
            let others = match &others[..] {
                [] => String::new(),
                [line] => format!(" and in line {line}"),
                lines if lines.len() < MOST_LINES => format!(" and in lines {}", lines.join(", ")),
                lines => format!(" and in {} further lines, from {} on", lines.len(), lines[0]),
            };

            let field = match role {
                Role::Value => "the scenario",
                Role::Zone => "`network.sites`",
                Role::OldRelease => "`pre_vote`",
                _ => "`voters`",
            };
            if *role == Role::Zone {
                settings.note_unsimulated(LOSS_OF_ZONE);
            }
            settings.warn(format!(
                "{}: Squall found {name} here{others}, but did not use it. If it applies to your servers, import \
                 the settings that they end up with, or correct {field}",
                self.place(*group[0])
            ));
        }
    }

    /// Marks the defaults that a mention may overrule as assumptions. If the server gets unknown flags or
    /// variables at some place, that may overrule any.
    pub(super) fn doubt_defaults(
        &self,
        servers: &mut [(Member, Server)],
        layout: &mut Layout,
        unknown: Option<&str>,
    ) {
        let origins = servers.iter_mut().flat_map(|(_, server)| server.origins_mut());
        for origin in origins.chain([&mut layout.voters.origin]) {
            *origin = self.without_defaults(origin);
            if let Some(place) = unknown {
                *origin = origin.replace(DEFAULT, &format!("(assumed: Squall can't tell what {place} adds)"));
            }
        }

        if let Some(&release) = self.mentions.keys().find(|mention| mention.topic == Topics::OLD_RELEASES) {
            for (_, server) in servers.iter_mut().filter(|(_, server)| server.assumes_pre_vote) {
                server.pre_vote.origin = self.assumption(release);
            }
        }

        let is_of_members = |role| !matches!(role, Role::Value | Role::Zone | Role::OldRelease);
        let mention = self.mentions.keys().find(|mention| is_of_members(self.topics.all[mention.topic].role));
        if let Some(&mention) = mention.filter(|_| layout.voters.origin.contains("default")) {
            layout.voters.origin = self.assumption(mention);
        }
    }

    /// The same for a mistake, such as timers that don't fit each other.
    pub(super) fn doubt_mistake(&self, mistake: Mistake) -> Mistake {
        let notes: String = self
            .reasons
            .values()
            .map(|warning| format!("\n{}", wrap(&format!("note: {warning}"), 80).trim_end()))
            .collect();
        Mistake { message: self.without_defaults(&mistake.message) + &notes, ..mistake }
    }

    /// A text in which each `KEY = VALUE (default)` is an assumption if its key has a mention.
    fn without_defaults(&self, text: &str) -> String {
        let reworded = |piece: &str| {
            let assignment = piece.strip_suffix(DEFAULT)?;
            let key = assignment.rsplit_once(" = ")?.0.rsplit([' ', '\n']).next()?;
            let topic = self.topics.named(last(key))?;
            let (&mention, _) = self.mentions.range(Mention { topic, file: 0, line: 0 }..).next()?;
            (mention.topic == topic).then(|| format!("{assignment}({})", self.assumption(mention)))
        };
        text.split_inclusive(DEFAULT).map(|piece| reworded(piece).unwrap_or_else(|| piece.into())).collect()
    }

    fn assumption(&self, mention: Mention) -> String {
        format!("assumed: Squall did not use {}", self.place(mention))
    }

    fn place(&self, mention: Mention) -> String {
        format!("{}:{}", self.files[mention.file].0, mention.line)
    }

    /// The first setting that seems to be about zones, if possible in a part of this system. A scenario
    /// without sites has used none of them, whichever program they are for.
    fn hint_of_zones(&self, settings: &Settings) -> Option<Mention> {
        let system = self.topics.system;
        let own = settings.parts_running(system);
        let in_effect = settings.with_removed().filter(|setting| !setting.is_inert);
        let hints = in_effect.filter(|setting| labels::mentions_zone(system, setting));
        let hint = hints.min_by_key(|setting| !own.contains(&setting.part))?;

        // The words of a command, and the settings within a value, may not know their line.
        let mention = Mention { topic: Topics::ZONES, file: hint.part.file, line: hint.entry.line };
        let may_be_off = hint.entry.syntax == Syntax::Shell || hint.entry.outer > 0;
        Some(self.nearest(mention).filter(|_| may_be_off).unwrap_or(mention))
    }

    /// The settings that need no warning. The import has `counted` this many servers, unless it assumed them.
    fn used<'s>(
        &self,
        settings: &'s Settings,
        counted: Option<u64>,
        loop_variables: &BTreeSet<String>,
    ) -> Vec<&'s Setting> {
        let system = self.topics.system;
        let of_server = sections::of_server(system, settings.all().collect());
        let own = BTreeSet::from_iter(of_server.iter().map(|setting| setting.number));
        let surplus = self.beyond_count(&of_server, counted.unwrap_or(1));

        // An image such as `our-etcd` was taken for another program's, but may run servers.
        let name = system.name().to_lowercase();
        let images = settings.with_removed().filter(|setting| setting.entry.form == Form::Program);
        let images = images.filter(|image| image.program().is_none() && image.entry.value.contains(&name));
        let may_run_servers = BTreeSet::from_iter(images.map(|image| image.part));

        let is_used = |setting: &&Setting| {
            let is_foreign = !own.contains(&setting.number) && !may_run_servers.contains(&setting.part);
            let value = setting.entry.value.as_str();
            let is_counted = || value.parse::<u64>().is_ok_and(|count| Some(count) <= counted);
            match self.topics.role_of(setting) {
                _ if setting.is_explained => true,
                _ if setting.entry.fate.is_some() => self.topics.of_value(setting).is_some(),
                None => false,
                Some(_) if value.is_empty() && !setting.is_section() => true,
                // A list of members is taken as text. It may be a variable, or end at a space within `$(..)`.
                Some(Role::Value) if setting.last().ends_with("initial-cluster") => {
                    let is_whole = value.matches('(').count() == value.matches(')').count();
                    setting.is_taken && is_whole && (counted.is_some() || !syntax::is_unrendered(value))
                }
                Some(Role::Value | Role::Addition | Role::OldRelease) => setting.is_taken,
                Some(Role::Count) => is_foreign || setting.is_taken || is_counted(),
                Some(Role::OfEachServer) => {
                    let is_in_loop = variables(value).any(|name| loop_variables.contains(name));
                    let is_for_one = !is_in_loop && !surplus.contains(&setting.number);

                    // Clients have names too, but only servers expect a number of servers.
                    if setting.last().ends_with("expect") {
                        is_for_one && (setting.is_taken || (own.contains(&setting.number) && is_counted()))
                    } else {
                        is_for_one || is_foreign
                    }
                }
                Some(Role::Peers) => true,
                Some(Role::Zone) => is_foreign || labels::is_understood(system, setting),
            }
        };
        settings.with_removed().filter(is_used).collect()
    }

    /// The numbers of the settings that repeat, within one part, what each server has once. That is a sign of
    /// further servers if there are more such settings than `servers`.
    fn beyond_count(&self, settings: &[&Setting], servers: u64) -> BTreeSet<usize> {
        let mut by_topic: BTreeMap<usize, BTreeMap<(Part, usize), usize>> = BTreeMap::new();
        for setting in settings {
            let topic = self.topics.in_line(&as_text(setting)).first().copied();
            if let Some(topic) = topic.filter(|topic| self.topics.all[*topic].role == Role::OfEachServer) {
                by_topic.entry(topic).or_default().insert((setting.part, setting.entry.line), setting.number);
            }
        }

        let mut repeated = BTreeSet::new();
        for places in by_topic.values().filter(|places| places.len() as u64 > servers) {
            let mut parts = BTreeSet::new();
            repeated.extend(places.iter().filter(|((part, _), _)| !parts.insert(*part)).map(|(_, at)| *at));
        }
        repeated
    }

    /// Removes the mentions that belong to these settings.
    fn cancel(&mut self, used: &[&Setting]) {
        let mut claims: BTreeMap<Mention, BTreeMap<Part, usize>> = BTreeMap::new();
        for setting in used {
            let text = syntax::without_comments(&as_text(setting));
            for (text, line) in text.lines().zip(setting.entry.line..) {
                for topic in self.topics.in_line(text) {
                    let mention = Mention { topic, file: setting.part.file, line };
                    *claims.entry(mention).or_default().entry(setting.part).or_default() += 1;
                }
            }
        }

        // A setting's line may be that of its value, or of the start of a folded text. Such settings get the
        // nearest mention that is left. Those of several parts are the copies of one anchor.
        let (exact, near): (Vec<_>, Vec<_>) =
            claims.into_iter().partition(|(mention, _)| self.mentions.contains_key(mention));
        for (mention, by_part) in exact {
            self.remove(mention, by_part.values().sum());
        }
        for (mention, by_part) in near {
            for _ in 0..by_part.into_values().max().unwrap_or(0) {
                let Some(nearest) = self.nearest(mention) else { break };
                self.remove(nearest, 1);
            }
        }
    }

    fn nearest(&self, to: Mention) -> Option<Mention> {
        let before = self.mentions.range(Mention { line: 0, ..to }..to).next_back();
        let after = self.mentions.range(to..Mention { line: usize::MAX, ..to }).next();
        before.into_iter().chain(after).map(|(near, _)| *near).min_by_key(|near| near.line.abs_diff(to.line))
    }

    fn remove(&mut self, mention: Mention, times: usize) {
        if let Some(count) = self.mentions.remove(&mention).filter(|count| *count > times) {
            self.mentions.insert(mention, count - times);
        }
    }
}

impl Topics {
    const ZONES: usize = 0;
    const OLD_RELEASES: usize = 1;

    fn new(system: System, settings: &Settings) -> Self {
        let general = [
            ("a zone", Role::Zone, true),
            ("a release without pre-vote", Role::OldRelease, true),
            ("replicas", Role::Count, true),
            ("replicaCount", Role::Count, true),
        ];
        let of_advice = spelling::keys(system).iter().map(|key| key.name);
        let asked = of_advice.chain(settings.asked.iter().map(String::as_str));

        // Of two topics that fit a word, the first counts.
        let special = general.into_iter().chain(special_topics(system).iter().copied());
        let all = special.chain(asked.map(|key| (last(key), Role::Value, false)));
        let topic = |(name, role, is_common): (&str, _, _)| Topic {
            name: name.into(),
            letters: letters(name),
            role,
            is_common,
        };
        let mut all = Vec::from_iter(all.map(topic));
        let mut seen = BTreeSet::new();
        all.retain(|topic| seen.insert(topic.letters.clone()));
        Self { system, all }
    }

    fn role_of(&self, setting: &Setting) -> Option<Role> {
        let text = as_text(setting);
        let of_key = self.named(text.split(['=', ':']).next().unwrap_or_default());
        let topic = of_key.or_else(|| labels::assigns_zone(self.system, &text).then_some(Self::ZONES));
        topic.map(|topic| self.all[topic].role)
    }

    /// The topic of a setting whose value the import would take.
    fn of_value(&self, setting: &Setting) -> Option<usize> {
        let topic = self.named(as_text(setting).split(['=', ':']).next()?)?;
        matches!(self.all[topic].role, Role::Value | Role::OfEachServer).then_some(topic)
    }

    /// The topic that a word names, with any prefix and in any spelling: `etcd_election_timeout_ms`.
    fn named(&self, word: &str) -> Option<usize> {
        let own = letters(word);
        let own = own.strip_suffix("ms").or(own.strip_suffix("millis")).unwrap_or(&own);

        let fits = |topic: &Topic| {
            let Some(prefix) = own.strip_suffix(&topic.letters) else { return false };
            if topic.name.starts_with('-') {
                return prefix.is_empty() && word.starts_with('-');
            }
            let owners = [&letters(self.system.name()), "server", "raftstore", "raft"];
            let rest = || owners.iter().fold(prefix, |rest, owner| rest.strip_prefix(owner).unwrap_or(rest));
            !matches!(topic.role, Role::Zone | Role::OldRelease) && (!topic.is_common || rest().is_empty())
        };
        self.all.iter().position(fits)
    }

    /// The topics in a line without comments, once for each mention.
    fn in_line(&self, line: &str) -> Vec<usize> {
        let line = line.replace("\\n", " ").replace("\\t", " ").replace("member add", "member-add");
        let is_in_word = |letter: char| letter.is_ascii_alphanumeric() || "-_".contains(letter);

        let mut topics = Vec::from_iter(labels::assigns_zone(self.system, &line).then_some(Self::ZONES));
        topics.extend(release::is_named_without_pre_vote(self.system, &line).then_some(Self::OLD_RELEASES));

        let mut end = 0;
        while let Some(start) = line[end..].find(is_in_word).map(|distance| end + distance) {
            end =
                line[start..].find(|letter| !is_in_word(letter)).map_or(line.len(), |length| start + length);
            let (before, word, after) = (&line[..start], &line[start..end], &line[end..]);
            topics.extend(self.named(word).filter(|topic| self.all[*topic].may_be_set(before, word, after)));
        }
        topics
    }
}

impl Topic {
    /// Whether a word for this topic may set it, given the rest of its line.
    fn may_be_set(&self, before: &str, word: &str, after: &str) -> bool {
        // `$NAME` only passes a value on, but `${NAME:-3000}` has one.
        let is_variable = ["$", "${", "$("].iter().any(|mark| before.ends_with(mark));
        if is_variable && !after.starts_with([':', '=']) {
            return false;
        }

        let value = after.trim_start_matches([' ', '\t', '"', '\'', '\\']).strip_prefix([':', '=']);
        let value = value.map(str::trim_start);
        if value.is_some_and(|value| ["null", "~", "[]"].iter().any(|empty| value.starts_with(empty))) {
            return false;
        }

        // Common words are also the names of sections, and parts of sentences.
        let is_section = |value: &str| value.is_empty() || value.starts_with('{') && !value.starts_with("{{");
        let is_command = word.starts_with('-') || self.role == Role::Addition;
        !self.is_common || is_command || value.is_some_and(|value| !is_section(value))
    }
}

/// A setting in the form of a line, without its sections.
fn as_text(setting: &Setting) -> String {
    let (key, value) = (last(&setting.entry.key), &setting.entry.value);
    if setting.entry.form.is_flag() { format!("--{key}={value}") } else { format!("{key}: {value}") }
}

/// The letters and digits of a name, in lower case.
fn letters(name: &str) -> String {
    name.chars().filter(char::is_ascii_alphanumeric).map(|letter| letter.to_ascii_lowercase()).collect()
}

/// The variable of a loop such as `for n in 1 2 3` or `for ((n = 0; ..))`, if the line begins one.
fn loop_variable(line: &str) -> Option<String> {
    let mut words = line.split([' ', '\t', '(', '=', ';']).filter(|word| !word.is_empty());
    words.find(|word| *word == "for")?;
    words.next().map(String::from)
}
