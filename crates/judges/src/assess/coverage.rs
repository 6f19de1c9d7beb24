//! Coverage: which of the possible events, faults, refusals and role changes happened in runs.
//!
//! **Coverage is tracked only on request**, beside the judges. The points are a fixed list: the events that
//! scenarios may expect, faults, role changes and reasons for refusals. A hunt has levelled off when it
//! reaches nothing new for as many runs as it took to get there, and at least a hundred. A profile's
//! `sometimes` names points that it has to reach. Points still missing after ten times as many runs are given
//! up, because there is no list of what each implementation never does.

use crate::expect::expectations::{Happening, Happenings, What};
use crate::measure::counters::Rejections;
use crate::measure::refusal_counts::{Aborts, NoTransfers};
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use squall_core::collections::SortedMap;
use squall_core::plan::Event;
use squall_core::replica::{Abort, ChangeStep, NoChange, NoTransfer, Role, TransferStep, VoteRefusal};
use squall_core::trace::{ActionKind, Body, Denial, Observer, Record, Rejection};
use std::collections::BTreeSet;
use std::fmt;
use std::sync::LazyLock;

/// Something that a run may reach.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Point {
    /// An event that scenarios may expect.
    Event(Event),
    /// A fault that began.
    Fault(ActionKind),
    /// A change from one role to another.
    Turn(Role, Role),
    /// A vote that was refused.
    Vote(VoteRefusal),
    /// A message that its receiver refused.
    Frame(Rejection),
    /// A message whose sender had no right to what it asked for.
    Right(Denial),
    /// A leadership transfer that was not begun.
    Transfer(NoTransfer),
    /// A membership change that was not begun.
    Change(NoChange),
    /// A membership change that was given up.
    Aborted(Abort),
}

/// The kinds of points, in the order of reports.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Group {
    /// Events that scenarios may expect.
    Events,
    /// Faults.
    Faults,
    /// Changes of role.
    Roles,
    /// Refusals, each with its reason.
    Refusals,
}

impl Group {
    /// All of them.
    pub const ALL: [Self; 4] = [Self::Events, Self::Faults, Self::Roles, Self::Refusals];

    /// Its name in reports.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Events => "events",
            Self::Faults => "faults",
            Self::Roles => "changes of role",
            Self::Refusals => "refusals",
        }
    }
}

/// The protocol's role changes (Raft paper, figure 4; thesis, section 9.6). A candidate that times out
/// becomes a candidate of the next term.
const TURNS: [(Role, Role); 9] = [
    (Role::Follower, Role::PreCandidate),
    (Role::Follower, Role::Candidate),
    (Role::PreCandidate, Role::Follower),
    (Role::PreCandidate, Role::Candidate),
    (Role::Candidate, Role::Follower),
    (Role::Candidate, Role::PreCandidate),
    (Role::Candidate, Role::Candidate),
    (Role::Candidate, Role::Leader),
    (Role::Leader, Role::Follower),
];

const VOTES: [VoteRefusal; 6] = [
    VoteRefusal::TermPast,
    VoteRefusal::Voted,
    VoteRefusal::LogBehind,
    VoteRefusal::Outranked,
    VoteRefusal::LeaderCurrent,
    VoteRefusal::Lease,
];

const CHANGES: [NoChange; 14] = [
    NoChange::NotLeader,
    NoChange::Down,
    NoChange::AnotherOpen,
    NoChange::NoOwnCommit,
    NoChange::HandingOver,
    NoChange::Unknown,
    NoChange::IsMember,
    NoChange::NoMember,
    NoChange::NoLearner,
    NoChange::NoVoter,
    NoChange::NobodyLeft,
    NoChange::NoQuorum,
    NoChange::TooManyLearners,
    NoChange::LearnerBehind,
];

impl Point {
    /// All of them, in order.
    pub fn all() -> BTreeSet<Self> {
        let mut all = BTreeSet::new();
        all.extend(Event::ALL.iter().copied().map(Self::Event));
        all.extend(ActionKind::ALL.iter().copied().map(Self::Fault));
        all.extend(TURNS.map(|(from, to)| Self::Turn(from, to)));
        all.extend(VOTES.map(Self::Vote));
        all.extend(Rejections::default().by_reason().map(|(why, _)| Self::Frame(why)));
        all.extend(Denial::ALL.map(Self::Right));
        all.extend(NoTransfers::default().by_reason().map(|(why, _)| Self::Transfer(why)));
        all.extend(CHANGES.map(Self::Change));
        all.extend(Aborts::default().by_reason().map(|(why, _)| Self::Aborted(why)));
        all
    }

    /// The group that it belongs to.
    pub const fn group(self) -> Group {
        match self {
            Self::Event(_) => Group::Events,
            Self::Fault(_) => Group::Faults,
            Self::Turn(..) => Group::Roles,
            Self::Vote(_)
            | Self::Frame(_)
            | Self::Right(_)
            | Self::Transfer(_)
            | Self::Change(_)
            | Self::Aborted(_) => Group::Refusals,
        }
    }
}

impl fmt::Display for Point {
    /// Its name, unlike any other's: `LeaderElected`, `Crash`, `Candidate to Leader`, `vote: LogBehind`.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Event(event) => write!(f, "{event:?}"),
            Self::Fault(fault) => write!(f, "{fault:?}"),
            Self::Turn(from, to) => write!(f, "{from:?} to {to:?}"),
            Self::Vote(why) => write!(f, "vote: {why:?}"),
            Self::Frame(why) => write!(f, "frame: {why:?}"),
            Self::Right(why) => write!(f, "access: {why:?}"),
            Self::Transfer(why) => write!(f, "transfer: {why:?}"),
            Self::Change(why) => write!(f, "change: {why:?}"),
            Self::Aborted(why) => write!(f, "change given up: {why:?}"),
        }
    }
}

impl Serialize for Point {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

impl<'de> Deserialize<'de> for Point {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        static NAMES: LazyLock<SortedMap<String, Point>> =
            LazyLock::new(|| Point::all().into_iter().map(|point| (point.to_string(), point)).collect());
        let name = <std::borrow::Cow<'de, str>>::deserialize(deserializer)?;
        let known = NAMES.get(name.as_ref()).copied();
        known.ok_or_else(|| serde::de::Error::custom(format!("{name:?} is nothing that a run can reach")))
    }
}

/// Collects the points that a run reaches.
#[derive(Clone, Debug)]
pub struct Coverage {
    happenings: Happenings,
    found: Vec<Happening>,
    reached: BTreeSet<Point>,
}

impl Coverage {
    /// Empty coverage for a cluster of this size.
    pub fn new(nodes: u32) -> Self {
        Self { happenings: Happenings::new(nodes, true), found: Vec::new(), reached: BTreeSet::new() }
    }

    /// The points reached.
    pub fn into_reached(self) -> BTreeSet<Point> {
        self.reached
    }

    /// The point that this record alone shows.
    fn point(&self, record: &Record) -> Option<Point> {
        match record.body {
            Body::FaultStarted { action, .. } => Some(Point::Fault(action)),
            Body::RoleChanged { role, .. } => {
                let before = self.happenings.role(record.node)?;
                (before != role || role == Role::Candidate).then_some(Point::Turn(before, role))
            }
            Body::VoteRefused { why, .. } => Some(Point::Vote(why)),
            Body::Rejected { why, .. } => Some(Point::Frame(why)),
            Body::Denied { why, .. } => Some(Point::Right(why)),
            Body::Transfer { step: TransferStep::Refused(why), .. } => Some(Point::Transfer(why)),
            Body::Change { step: ChangeStep::Refused(why), .. } => Some(Point::Change(why)),
            Body::Change { step: ChangeStep::Aborted(why), .. } => Some(Point::Aborted(why)),
            _ => None,
        }
    }
}

impl Observer for Coverage {
    fn observe(&mut self, record: &Record) {
        let point = self.point(record);
        self.reached.extend(point);
        if Happenings::concern(&record.body) {
            self.happenings.take(record, &mut self.found);
            for happening in self.found.drain(..) {
                if let What::Event(event) = happening.what {
                    self.reached.insert(Point::Event(event));
                }
            }
        }
    }
}

/// The points that a run reached, and those that no run of its plan can.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Reached {
    /// The points reached.
    pub points: BTreeSet<Point>,
    /// The unreachable points; disjoint from `points`.
    pub out_of_reach: BTreeSet<Point>,
}

impl Reached {
    /// Combines both sets. A point that was reached is removed from `out_of_reach`.
    pub fn new(points: BTreeSet<Point>, mut out_of_reach: BTreeSet<Point>) -> Self {
        out_of_reach.retain(|point| !points.contains(point));
        Self { points, out_of_reach }
    }

    /// The reachable points that were never reached.
    pub fn never(&self) -> impl Iterator<Item = Point> {
        let known = |point: &Point| self.points.contains(point) || self.out_of_reach.contains(point);
        Point::all().into_iter().filter(move |point| !known(point))
    }
}
