//! The rules that a solution can break, and the words for them in a report.
//!
//! Squall's checkers hold the rules of Raft, each a [`Property`]. The lab adds rules of its own, mostly on
//! the course's API. A failure knows its rule only by name.

use crate::lab::event::Area;
use crate::lab::run::{MAJORITY, property_named};
use squall::check::Property;
use squall_page::lab::in_lab_terms;

/// A rule that is the lab's own, not one of Squall's checkers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum OwnRule {
    ApplyOrder,
    ApplyContent,
    PersistentState,
    NoDeadlock,
    ResultOfStart,
    ResultOfGetState,
    Majority,
}

impl OwnRule {
    /// The rule with this name. All names but the last are those that the harness in `go/lab` reports.
    pub(super) fn named(name: &str) -> Option<Self> {
        match name {
            "order on applyCh" => Some(Self::ApplyOrder),
            "content of applyCh" => Some(Self::ApplyContent),
            "persistent state" => Some(Self::PersistentState),
            "no deadlock" => Some(Self::NoDeadlock),
            "result of Start" => Some(Self::ResultOfStart),
            "result of GetState" => Some(Self::ResultOfGetState),
            MAJORITY => Some(Self::Majority),
            _ => None,
        }
    }

    /// The areas of the departures from the paper that may break it.
    pub(super) const fn areas(self) -> &'static [Area] {
        match self {
            Self::ApplyOrder => &[Area::Apply],
            Self::ApplyContent => &[Area::Apply, Area::Log],
            Self::PersistentState => &[Area::Save, Area::Apply],
            Self::ResultOfStart => &[Area::Log],
            Self::Majority => &[Area::Vote],
            Self::NoDeadlock | Self::ResultOfGetState => &[],
        }
    }

    /// What has gone wrong if it is broken.
    const fn harm(self) -> &'static str {
        match self {
            Self::ApplyOrder => "wrong order on applyCh",
            Self::ApplyContent => "wrong content on applyCh",
            Self::PersistentState => "state lost in a crash",
            Self::NoDeadlock => "deadlock",
            Self::ResultOfStart => "wrong result of Start",
            Self::ResultOfGetState => "wrong result of GetState",
            Self::Majority => MAJORITY,
        }
    }
}

/// The title of a failure that breaks the rule with this name.
pub(super) fn title_of(name: &'static str) -> &'static str {
    if let Some(property) = property_named(name) {
        return harm(property);
    }
    OwnRule::named(name).map_or(name, OwnRule::harm)
}

/// What has gone wrong if one of Squall's rules is broken.
const fn harm(property: Property) -> &'static str {
    match property {
        Property::ElectionSafety => "two leaders",
        Property::OneVote => "two votes",
        Property::LogMatching => "logs don't match",
        Property::CommittedChain => "different commands applied",
        Property::LeaderCompleteness => "a leader lacks a committed entry",
        Property::DurableCommit => "commit without a majority",
        Property::SoundImplementation => "a server ends",
        other => other.name(),
    }
}

/// A message of Squall's checkers about a server, as a sentence in the lab's terms.
///
/// For example, "S0 voted for S0 in term 3" becomes "S0 became leader of term 3".
pub(super) fn sentence(message: &str, server: &str) -> String {
    // The course speaks of majorities and of stored entries.
    let message = in_lab_terms(message);
    if let Some(rest) = message.strip_prefix("entry") {
        return format!("Entry{rest}")
            .replace("durable on", "stored on")
            .replace("a quorum needs", "a majority is");
    }

    // The checkers count it as a vote for itself that a server becomes leader. A student would not.
    let votes_for_itself = format!("{server} voted for {server} in term");
    let had_voted_for_itself = format!("in which it had voted for {server}");
    let message = message.replacen(&votes_for_itself, &format!("{server} became leader of term"), 1);
    message.replacen(&had_voted_for_itself, "in which it had been leader", 1)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_leader_is_not_said_to_have_voted() {
        let told = |message| sentence(message, "S1");
        assert_eq!(
            told("n2 voted for n2 in term 3, in which it had voted for n1"),
            "S1 became leader of term 3, in which it had voted for S0"
        );
        assert_eq!(
            told("n2 voted for n1 in term 3, in which it had voted for n2"),
            "S1 voted for S0 in term 3, in which it had been leader"
        );
    }
}
