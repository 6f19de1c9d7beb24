//! What one entry says.

use super::entry::Entry;
use super::programs::Program;
use crate::diagnosis::{Level, System};
use crate::event::Fact;
use crate::text::dialled;
use crate::time::Span;
use std::borrow::Cow;

/// The facts of an entry, and what it tells about names and settings.
#[derive(Debug)]
pub(super) struct Meaning<'a> {
    /// `None` if the entry could be of any program.
    pub(super) system: Option<System>,
    /// The name of the program, if it is not the system's own.
    pub(super) program: Option<&'static str>,
    /// A program that the entry mentions.
    pub(super) hint: Option<Program>,
    /// The source that the entry is about, if that is not the one that wrote it.
    pub(super) source: Option<String>,
    /// Whether a supervisor or the kernel wrote it about the member.
    pub(super) is_reported: bool,
    pub(super) level: Level,
    pub(super) is_complaint: bool,
    /// Whether it has neither a level nor a word of trouble. Only its row or its place can make it a
    /// complaint.
    pub(super) is_remark: bool,
    /// Whether it is a further line of the error with which a program refuses to start.
    pub(super) continues_refusal: bool,
    /// Whether it says that the process has exited with an error.
    pub(super) is_error_exit: bool,
    /// The function that a line of a stack trace names.
    pub(super) function: Option<&'a str>,
    /// The id or address of the member that wrote it.
    pub(super) own: Option<&'a str>,
    /// The peer that a field of it names. That alone makes no member, since strangers knock too.
    pub(super) peer: Option<&'a str>,
    /// Facts, each with its peer.
    pub(super) facts: Vec<(Fact, Option<Cow<'a, str>>)>,
    /// Pairs of words for one member.
    pub(super) links: Vec<[&'a str; 2]>,
    /// A member that joined the gossip, and one that gossip names as the new leader.
    pub(super) joined: Option<&'a str>,
    pub(super) announced: Option<&'a str>,
    pub(super) banner: Option<Banner>,
    /// The member's name or address, as the program prints it above its log.
    pub(super) banner_name: Option<&'a str>,
    pub(super) settings: Settings,
}

/// What HashiCorp's programs print beside their log.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Banner {
    Start,
    /// The start has failed.
    Failure,
    Shutdown,
}

/// What a member logs about its settings, mostly when it starts.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Settings {
    pub(crate) version: Option<String>,
    /// Whether another version was logged before that one.
    pub(crate) has_other_version: bool,
    pub(crate) election_timeout: Option<Span>,
    pub(crate) heartbeat: Option<Span>,
    pub(crate) pre_vote: Option<bool>,
}

impl Settings {
    /// Takes over what `newer` knows.
    pub(crate) fn update(&mut self, newer: Self) {
        let differs = self.version.as_ref().zip(newer.version.as_ref()).is_some_and(|(old, new)| old != new);
        self.has_other_version |= differs || newer.has_other_version;
        self.version = newer.version.or(self.version.take());
        self.election_timeout = newer.election_timeout.or(self.election_timeout);
        self.heartbeat = newer.heartbeat.or(self.heartbeat);
        self.pre_vote = newer.pre_vote.or(self.pre_vote);
    }
}

/// The methods that add something return `Some`, so that a rule can end with them.
impl<'a> Meaning<'a> {
    pub(super) fn new(system: Option<System>) -> Self {
        Self {
            system,
            program: None,
            hint: None,
            source: None,
            is_reported: false,
            level: Level::Info,
            is_complaint: false,
            is_remark: false,
            continues_refusal: false,
            is_error_exit: false,
            function: None,
            own: None,
            peer: None,
            facts: Vec::new(),
            links: Vec::new(),
            joined: None,
            announced: None,
            banner: None,
            banner_name: None,
            settings: Settings::default(),
        }
    }

    pub(super) fn add(&mut self, fact: Fact, peer: Option<&'a str>) -> Option<()> {
        self.peer = self.peer.or(peer);
        self.facts.push((fact, peer.map(Cow::Borrowed)));
        Some(())
    }

    /// Adds a configuration, which lists each member as a voter or not.
    pub(super) fn configure(&mut self, members: Vec<(Fact, Cow<'a, str>)>) -> Option<()> {
        let voters = members.iter().filter(|(fact, _)| *fact == Fact::Voter).count();
        self.add(Fact::Configured(voters), None);
        self.facts.extend(members.into_iter().map(|(fact, member)| (fact, Some(member))));
        Some(())
    }

    pub(super) fn link(&mut self, one: &'a str, other: &'a str) -> Option<()> {
        (one != other && !one.is_empty() && !other.is_empty()).then(|| self.links.push([one, other]))
    }

    pub(super) fn has(&self, sought: Fact) -> bool {
        self.facts.iter().any(|(fact, _)| *fact == sought)
    }

    /// Whom a complaint is about: the peer that it names, or else the address that it could not reach.
    pub(super) fn about<'b>(&'b self, entry: &'b Entry<'_>) -> Option<&'b str> {
        self.peer.or_else(|| dialled(entry.error().unwrap_or(&entry.message)))
    }

    pub(super) fn is_empty(&self) -> bool {
        self.own.is_none()
            && self.facts.is_empty()
            && self.links.is_empty()
            && self.banner.is_none()
            && self.banner_name.is_none()
            && self.settings == Settings::default()
    }
}
