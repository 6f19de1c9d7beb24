//! The types that a mistake is made of: how each reads, and what it says about the mistake's subject.

use crate::ids::{Address, Index, NodeId, NodeSet, OperationId, Term};
use crate::replica::{HardState, Members};
use crate::time::Duration;

/// What a mistake is about.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Facts {
    /// The nodes. In a wrong step the first is the one that erred.
    pub nodes: Vec<NodeId>,
    /// The terms in which they acted.
    pub terms: Vec<Term>,
    /// The indexes of the entries.
    pub entries: Vec<Index>,
    /// The terms of these entries, as far as they are named.
    pub entry_terms: Vec<Term>,
}

/// An entry of a log.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Entry {
    /// Its place in the log.
    pub index: Index,
    /// The term of the leader that made it.
    pub term: Term,
}

impl From<(Term, Index)> for Entry {
    fn from((term, index): (Term, Index)) -> Self {
        Self { index, term }
    }
}

/// The hash of a log or of a state machine.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Hash(pub(crate) u64);

/// Gives a node its name in a sentence.
pub(super) type Naming = fn(NodeId) -> String;

/// A field of a mistake.
pub(in crate::check) trait Fact {
    fn in_words(&self, name: Naming) -> String;

    fn add_to(&self, _: &mut Facts) {}
}

/// A fact in words, with the usual names of nodes.
pub(in crate::check) fn in_words(fact: impl Fact) -> String {
    fact.in_words(|node| node.to_string())
}

/// Facts that read as they are displayed, and the list of [`Facts`] that they join, if any.
macro_rules! displayed {
    ($($type:ty $(=> $list:ident)?),*) => {$(
        impl Fact for $type {
            fn in_words(&self, _: Naming) -> String {
                self.to_string()
            }

            $(fn add_to(&self, facts: &mut Facts) {
                facts.$list.push(*self);
            })?
        }
    )*};
}

displayed!(Term => terms, Index => entries, u32, u64, usize, OperationId, String, &'static str);

/// In whole milliseconds, or with three digits if it is short. It is rounded down, since a time in a mistake
/// was too short, and must not read like its limit.
impl Fact for Duration {
    fn in_words(&self, _: Naming) -> String {
        let nanos = self.nanos();
        let last_of_three_digits = 10_u64.pow(nanos.max(100).ilog10() - 2);
        let unit = last_of_three_digits.min(Self::from_millis(1).nanos());
        Self::from_nanos(nanos - nanos % unit).to_string()
    }
}

impl Fact for NodeId {
    fn in_words(&self, name: Naming) -> String {
        name(*self)
    }

    fn add_to(&self, facts: &mut Facts) {
        facts.nodes.push(*self);
    }
}

impl Fact for Address {
    fn in_words(&self, name: Naming) -> String {
        self.as_node().map_or_else(|| self.to_string(), name)
    }

    fn add_to(&self, facts: &mut Facts) {
        facts.nodes.extend(self.as_node());
    }
}

impl Fact for NodeSet {
    fn in_words(&self, name: Naming) -> String {
        let names: Vec<String> = self.iter().map(name).collect();
        if names.is_empty() { "no node".into() } else { names.join(" ") }
    }

    fn add_to(&self, facts: &mut Facts) {
        facts.nodes.extend(self.iter());
    }
}

impl Fact for Entry {
    fn in_words(&self, _: Naming) -> String {
        format!("entry {} of term {}", self.index, self.term)
    }

    fn add_to(&self, facts: &mut Facts) {
        facts.entries.push(self.index);
        facts.entry_terms.push(self.term);
    }
}

/// The term of the entry that a log had in place of another.
impl Fact for Option<Term> {
    fn in_words(&self, _: Naming) -> String {
        self.map_or("its log is too short".into(), |term| format!("it had one of term {term} there"))
    }

    fn add_to(&self, facts: &mut Facts) {
        facts.entry_terms.extend(*self);
    }
}

/// The entry that names some members.
impl Fact for Option<Index> {
    fn in_words(&self, _: Naming) -> String {
        self.map_or("the initial ones".into(), |index| format!("entry {index}"))
    }
}

impl Fact for HardState {
    fn in_words(&self, name: Naming) -> String {
        let vote = self.vote.map_or("no vote".into(), |vote| format!("a vote for {}", name(vote)));
        format!("{vote} in term {}", self.term)
    }

    fn add_to(&self, facts: &mut Facts) {
        facts.terms.push(self.term);
    }
}

impl Fact for Members {
    fn in_words(&self, name: Naming) -> String {
        let mut text = format!("voters {}", self.voters.in_words(name));
        for (part, nodes) in [("outgoing voters", self.outgoing), ("learners", self.learners)] {
            if !nodes.is_empty() {
                text += &format!(" and {part} {}", nodes.in_words(name));
            }
        }
        text
    }
}

impl Fact for Hash {
    fn in_words(&self, _: Naming) -> String {
        format!("{:016x}", self.0)
    }
}
