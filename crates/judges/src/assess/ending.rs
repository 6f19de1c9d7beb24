//! How a run came to its end.

use crate::words::format::moment;
use squall_core::replica::GivenUp;
use squall_core::time::{Duration, Time};
use std::fmt;

/// How a run came to its end.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub enum Ending {
    /// It went on for as long as it was meant to.
    #[default]
    Finished,
    /// It would never have ended.
    Livelock(Livelock),
    /// A node needed more than Squall can simulate. The run has only the verdict of the rules that it broke
    /// before.
    AtLimit(Limit),
    /// A node did something that its adapter can't simulate. This message says what.
    Unsupported(String),
    /// It broke off with a panic that has this message, or with an impossible effect of an adapter. The panic
    /// of a [guarded](squall_core::replica::guarded) replica ends only that node.
    Panicked(String),
}

/// Why a run has no end of its own.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Livelock {
    /// Time stopped: events kept happening at one instant.
    Instant,
    /// It took as many events as it was allowed.
    Events(u64),
}

/// A limit of the simulator at which a run has stopped.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Limit {
    /// When it was reached.
    pub at: Time,
    /// What exceeded it, as a sentence without its full stop.
    pub what: String,
    /// What to try, unless the software is in a loop.
    pub way_out: BelowLimit,
}

/// A change that gives the nodes less work. Its text is the option of `squall run`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum BelowLimit {
    /// The clients begin only this many operations a second.
    Rate(u64),
    /// The run ends after this time.
    Until(Duration),
}

impl Ending {
    /// Whether the run broke off in the middle of a step.
    pub const fn has_broken_off(&self) -> bool {
        matches!(self, Self::AtLimit(_) | Self::Unsupported(_) | Self::Panicked(_))
    }

    /// The message of a run that [broke off](Self::has_broken_off), in one or more lines.
    pub fn message(&self) -> Option<String> {
        match self {
            Self::AtLimit(limit) => Some(format!("{limit}\n{}", limit.way_out)),
            _ => self.failure().map(str::to_owned),
        }
    }

    /// The message of a run that broke off and fails for it. A run at a limit does not fail.
    pub fn failure(&self) -> Option<&str> {
        match self {
            Self::Unsupported(message) | Self::Panicked(message) => Some(message),
            Self::Finished | Self::Livelock(_) | Self::AtLimit(_) => None,
        }
    }

    /// The limit at which the run has stopped, if it has.
    pub const fn limit(&self) -> Option<&Limit> {
        if let Self::AtLimit(limit) = self { Some(limit) } else { None }
    }

    /// The kind of livelock, if it was one.
    pub const fn livelock(&self) -> Option<Livelock> {
        if let Self::Livelock(livelock) = self { Some(*livelock) } else { None }
    }
}

impl fmt::Display for Limit {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} at {}: {}", GivenUp::AT_LIMIT, moment(self.at), self.what)
    }
}

impl fmt::Display for BelowLimit {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Rate(rate) => write!(f, "--set rate={rate}"),
            Self::Until(length) => write!(f, "--until {length}"),
        }
    }
}
