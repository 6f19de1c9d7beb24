//! What one entry says.

use crate::diagnosis::System;
use crate::event::Fact;
use crate::time::Span;

/// The facts of an entry, and what it tells about names and settings.
#[derive(Debug)]
pub(super) struct Meaning<'a> {
    pub(super) system: System,
    /// The id or address of the member that wrote it.
    pub(super) own: Option<&'a str>,
    /// Facts, each with its peer.
    pub(super) facts: Vec<(Fact, Option<&'a str>)>,
    /// Pairs of words for one member; the second is better to read.
    pub(super) aliases: Vec<(&'a str, &'a str)>,
    /// A member that joined the gossip. A server that starts sees itself join first.
    pub(super) joined: Option<&'a str>,
    pub(super) settings: Settings,
}

/// What a member logs about its settings, mostly when it starts.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Settings {
    pub(crate) version: Option<String>,
    pub(crate) election_timeout: Option<Span>,
    pub(crate) heartbeat: Option<Span>,
    pub(crate) pre_vote: Option<bool>,
}

impl Settings {
    /// Takes over what `newer` knows.
    pub(crate) fn update(&mut self, newer: Self) {
        self.version = newer.version.or(self.version.take());
        self.election_timeout = newer.election_timeout.or(self.election_timeout);
        self.heartbeat = newer.heartbeat.or(self.heartbeat);
        self.pre_vote = newer.pre_vote.or(self.pre_vote);
    }
}

/// The methods that add something return `Some`, so that a rule can end with them.
impl<'a> Meaning<'a> {
    pub(super) fn new(system: System) -> Self {
        let (facts, aliases) = (Vec::new(), Vec::new());
        Self { system, own: None, facts, aliases, joined: None, settings: Settings::default() }
    }

    pub(super) fn add(&mut self, fact: Fact, peer: Option<&'a str>) -> Option<()> {
        self.facts.push((fact, peer));
        Some(())
    }

    pub(super) fn alias(&mut self, word: &'a str, better: &'a str) -> Option<()> {
        (word != better && !word.is_empty() && !better.is_empty()).then(|| self.aliases.push((word, better)))
    }

    pub(super) fn is_empty(&self) -> bool {
        self.own.is_none()
            && self.facts.is_empty()
            && self.aliases.is_empty()
            && self.settings == Settings::default()
    }
}
