//! The ids, addresses and names of members that lines have, and which of them belong together.

use super::Unreadable;
use crate::event::Id;
use crate::text::{printable, start};
use crate::time::Time;
use std::collections::BTreeMap;

/// Maximum number of words, and of pairs of them.
const MOST_WORDS: usize = 4_096;
const MOST_LINKS: usize = 50_000;

/// Only this many bytes of a word count.
const LONGEST_WORD: usize = 100;

#[derive(Debug, Default)]
pub(crate) struct Names {
    /// The words, by their number.
    pub(crate) words: Vec<String>,
    numbers: BTreeMap<String, Id>,
    /// The pairs of words that a line gives for one member, each with the time of the first such line.
    pub(crate) links: BTreeMap<Link, Time>,
}

/// Two words for one member, and the stream that says so.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Link {
    pub(crate) words: [Id; 2],
    pub(crate) stream: usize,
}

impl Names {
    /// The number of a word. A URL counts as its host and port.
    pub(super) fn number(&mut self, word: &str) -> Result<Id, Unreadable> {
        self.number_below(word, MOST_WORDS).ok_or_else(|| {
            let problem = format!("the logs have more than {MOST_WORDS} ids, addresses and names of members");
            Unreadable::new(problem, "give the logs of one cluster at a time")
        })
    }

    /// The same for a word that may be a client's. Those must leave room for the words of members.
    pub(super) fn number_if_room(&mut self, word: &str) -> Option<Id> {
        self.number_below(word, MOST_WORDS / 2)
    }

    /// A second number for the text of a word, for a machine that has it by mistake.
    pub(crate) fn duplicate(&mut self, word: Id) -> Id {
        self.words.push(self.words[word].clone());
        self.words.len() - 1
    }

    fn number_below(&mut self, word: &str, limit: usize) -> Option<Id> {
        let address = word.strip_prefix("https://").or(word.strip_prefix("http://"));
        let word = start(address.map_or(word, |address| address.trim_end_matches('/')), LONGEST_WORD);
        if let Some(number) = self.numbers.get(word) {
            return Some(*number);
        }
        if self.words.len() >= limit {
            return None;
        }

        self.numbers.insert(word.to_owned(), self.words.len());
        self.words.push(printable(word));
        Some(self.words.len() - 1)
    }

    pub(super) fn link(&mut self, words: [&str; 2], stream: usize, time: Time) -> Result<(), Unreadable> {
        let words = [self.number(words[0])?, self.number(words[1])?];
        if self.links.len() < MOST_LINKS {
            self.links.entry(Link { words, stream }).or_insert(time);
        }
        Ok(())
    }
}
