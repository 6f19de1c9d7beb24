//! Judges a run by its records: its figures and its verdict.
//!
//! This crate is internal, and may change in any release. Depend on `squall` instead.
//!
//! It is optimised, so only code that runs for each record or for each of many runs belongs here. Imports run
//! one way: `words`, `measure`, `contracts`, `expect`, then `assess`. Sums are integers, and floats appear
//! only in rendering.

pub mod assess;
mod contracts;
pub(crate) mod expect;
pub mod measure;
pub mod words;

pub use assess::assessment::Assessment;
pub use assess::coverage::{Coverage, Group, Point, Reached};
pub use assess::data_safety::{ALLOW_DATA_LOSS, DATA_SAFETY};
pub use assess::ending::{BelowLimit, Ending, Limit, Livelock};
pub use assess::evidence::{Evidence, LastRecords};
pub use assess::judges::Judges;
pub use assess::lost_writes::{LostWrites, WriteAudit};
pub use assess::verdict::{Outcome, RunVerdict};
pub use expect::expectations::{Excuse, Expected, Judgement};
pub use expect::expectations::{Measured, Shortfall};
pub use expect::untested::{Part, Untested};
pub use expect::waivers::{Waived, Waiver};
pub use measure::breakers::OneBreaker;
pub use measure::catch_ups::CatchUp;
pub use measure::counters::{Breakers, Counters, Denials, FrameFaults, Losses, Rejections};
pub use measure::election_record::{ElectionReason, ElectionRecord, Succession};
pub use measure::elections::{Announced, Election};
pub use measure::faults::FaultSpan;
pub use measure::floods_and_forgeries::Flooded;
pub use measure::inboxes::{Inbox, OfNode, Waits};
pub use measure::laggards::Laggard;
pub use measure::leadership::Leadership;
pub use measure::metrics::{Believed, Metrics};
pub use measure::obstacles::{Answer, Candidacy, Cause, Explanation, Reply};
pub use measure::options_in_force::options_at;
pub use measure::orders::{Order, OrderState, Task};
pub use measure::refusal_counts::{Aborts, NoChanges, NoTransfers};
pub use measure::rounds::{RoundCounts, RoundResult, Rounds};
pub use measure::service::{Account, ComparableService, NOTICEABLE_WAIT, PATIENCE, ServiceByThreshold};
pub use measure::service::{
    ClientOutage, GroupService, Served, ServiceFigures, ServiceOverTime, ServiceStep, Window,
};
pub use measure::snapshot_transfer::SnapshotTransfer;
pub use measure::standstills::{Standstill, StandstillSums};
pub use measure::statistics::Summary;
pub use measure::timeline::{Bucket, Lane, State, Stretch, Timeline, Timelines};
pub use measure::two_leaders::TwoLeaders;
pub use measure::utilisation::Utilisation;
pub use words::command_line::{option_of_other, shell_word, with_other};
pub use words::invocation::{Invocation, arguments_for, note_edited, option_for, program_for};
pub use words::links::kept_apart;
pub use words::{format, parameters};
