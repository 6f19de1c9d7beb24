//! The rules that a solution can break, and the words for them in a report.
//!
//! Squall's checkers hold the rules of Raft, each a [`Property`]. The lab adds rules of its own, mostly on
//! the course's API. A failure knows its rule only by name.

use crate::lab::event::Area;
use crate::lab::run::{MAJORITY, property_named};
use squall_core::check::Property;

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
