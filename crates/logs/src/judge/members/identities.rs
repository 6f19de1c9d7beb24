//! Joins the ids, names and addresses that stand for one member.
//!
//! Addresses pass from one member to another, as among pods. So two words are never joined if lines show that
//! they are different members: one calls the other, or one configuration lists both.

use crate::diagnosis::System;
use crate::event::{Event, Fact, Id};
use crate::read::Logs;
use squall_core::collections::SharedSort;
use std::collections::BTreeSet;

/// Maximum number of members of a configuration that are compared with each other.
const MOST_COMPARED: usize = 16;

/// etcd writes an id as up to 16 hexadecimal digits. A word with fewer than this many is taken for a name.
const SHORTEST_ETCD_ID: usize = 10;

/// The ids of HashiCorp's programs are recognised by the shape of a UUID.
const UUID_LENGTH: usize = 36;
const UUID_HYPHENS: usize = 4;

/// What a word is. Reports prefer the earlier kinds.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Kind {
    Name,
    Address,
    Id,
}

/// Sets of words. Each set has one of them as its root, which stands for the member.
pub(super) struct Identities {
    /// The words of the logs, and after them those that were added for nameless members.
    words: Vec<String>,
    roots: Vec<Id>,
    /// For a root, the words of its set in the order in which they joined.
    sets: Vec<Vec<Id>>,
    /// For a root, words of other members.
    others: Vec<Vec<Id>>,
    system: System,
}

impl Identities {
    /// The identities that the lines of one system state.
    pub(super) fn new(logs: &Logs, system: System, events: &[Event]) -> Self {
        let mut identities =
            Self { words: Vec::new(), roots: Vec::new(), sets: Vec::new(), others: Vec::new(), system };
        for word in &logs.names.words {
            identities.add(word.clone());
        }
        for [one, other] in different_members(events) {
            identities.tell_apart(one, other);
        }

        // Two clusters of etcd on the same machines have the same names, so there a name joins nothing.
        let is_of_system = |stream: usize| logs.streams[stream].system == Some(system);
        let mut links: Vec<_> =
            logs.names.links.iter().filter(|(link, _)| is_of_system(link.stream)).collect();
        links.sort_shared_by_key(|(_, time)| **time);
        for (link, _) in links {
            if system != System::Etcd || identities.kind(link.words[1]) != Kind::Name {
                identities.join(link.words[0], link.words[1]);
            }
        }
        identities
    }

    /// Adds a word that is alone in its set.
    pub(super) fn add(&mut self, word: String) -> Id {
        let number = self.words.len();
        self.words.push(word);
        self.roots.push(number);
        self.sets.push(vec![number]);
        self.others.push(Vec::new());
        number
    }

    pub(super) fn word(&self, word: Id) -> &str {
        &self.words[word]
    }

    pub(super) fn root(&self, word: Id) -> Id {
        self.roots[word]
    }

    /// All words for the member of this one.
    pub(super) fn words_like(&self, word: Id) -> &[Id] {
        &self.sets[self.roots[word]]
    }

    pub(super) fn kind(&self, word: Id) -> Kind {
        let word = self.word(word);
        let is_id = match self.system {
            System::Etcd => {
                word.len() >= SHORTEST_ETCD_ID && word.bytes().all(|byte| byte.is_ascii_hexdigit())
            }
            _ => word.len() == UUID_LENGTH && word.matches('-').count() == UUID_HYPHENS,
        };

        if is_id {
            Kind::Id
        } else if word.contains(':') {
            Kind::Address
        } else {
            Kind::Name
        }
    }

    /// Notes that two words are of different members.
    pub(super) fn tell_apart(&mut self, one: Id, other: Id) {
        self.others[self.roots[one]].push(other);
        self.others[self.roots[other]].push(one);
    }

    pub(super) fn are_different(&self, one: Id, other: Id) -> bool {
        let other = self.roots[other];
        self.others[self.roots[one]].iter().any(|word| self.roots[*word] == other)
    }

    /// Makes one member of two, unless they are known to be different. The root of `kept` stays.
    pub(super) fn join(&mut self, kept: Id, joining: Id) {
        let kept = self.roots[kept];
        let joining = self.roots[joining];
        if kept == joining || self.are_different(kept, joining) {
            return;
        }

        for word in std::mem::take(&mut self.sets[joining]) {
            self.roots[word] = kept;
            self.sets[kept].push(word);
        }
        let others = std::mem::take(&mut self.others[joining]);
        self.others[kept].extend(others);
    }
}

/// The pairs of words that can't be one member's.
fn different_members(events: &[Event]) -> BTreeSet<[Id; 2]> {
    let mut pairs = BTreeSet::new();
    for line in events.chunk_by(|one, next| (one.stream, one.line) == (next.stream, next.line)) {
        // A configuration lists each member once.
        let listed = line.iter().filter(|event| matches!(event.fact, Fact::Voter | Fact::Nonvoter));
        let listed: Vec<Id> = listed.filter_map(|event| event.peer).take(MOST_COMPARED).collect();
        for (at, one) in listed.iter().enumerate() {
            pairs.extend(listed[..at].iter().map(|other| [*one, *other]));
        }

        // No member calls itself.
        for event in line.iter().filter(|event| is_about_another(event.fact)) {
            pairs.extend(event.own.zip(event.peer).map(<[Id; 2]>::from));
        }
    }
    pairs
}

/// Whether the peer of such a fact is never the member that logs it.
pub(super) const fn is_about_another(fact: Fact) -> bool {
    fact.is_failed_connection()
        || matches!(fact, Fact::Reached | Fact::Unheard(_) | Fact::Refused | Fact::Drift(_) | Fact::Copied)
}
