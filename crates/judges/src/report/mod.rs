//! What a run showed, as one value. This module also lists all that the crate offers.
//!
//! [`Judges`] watches a run. When it is over, an [`Assessment`] gives the verdict, which is all that fuzzing,
//! shrinking and tables need. A [`Report`] adds the blame and everything else that the program prints.
//!
//! Sums are integers, and floats appear only in rendering. The forms for people and programs are in the crate
//! `squall`. Only [`Host`], which is passed to a form, depends on the machine.

mod assessment;
mod coverage;
mod data_safety;
mod effects;
mod ending;
mod evidence;
mod interruption;
mod judges;
mod liveness;
mod lost_writes;
mod run_report;
mod verdict;

pub use crate::blame::lag::Lag;
pub use crate::blame::outage::Outage;
pub use crate::blame::slow_period::SlowPeriod;
pub use crate::blame::suspect::Suspect;
pub use crate::blame::{Awaited, Blame, Share, Source};
pub use crate::expect::expectations::{Excuse, Expected, Judgement};
pub use crate::expect::expectations::{Measured, Shortfall};
pub use crate::expect::untested::{Part, Untested};
pub use crate::expect::waivers::{Waived, Waiver};
pub use crate::measure::breakers::OneBreaker;
pub use crate::measure::catch_ups::CatchUp;
pub use crate::measure::counters::{Breakers, Counters, Denials, FrameFaults, Losses, Rejections};
pub use crate::measure::election_record::{ElectionReason, ElectionRecord, Succession};
pub use crate::measure::elections::{Announced, Election};
pub use crate::measure::faults::FaultSpan;
pub use crate::measure::floods_and_forgeries::Flooded;
pub use crate::measure::inboxes::{Inbox, OfNode, Waits};
pub use crate::measure::laggards::Laggard;
pub use crate::measure::leadership::Leadership;
pub use crate::measure::metrics::{Believed, Metrics};
pub use crate::measure::obstacles::{Answer, Candidacy, Cause, Explanation, Reply};
pub use crate::measure::options_in_force::options_at;
pub use crate::measure::orders::{Order, OrderState, Task};
pub use crate::measure::refusal_counts::{Aborts, NoChanges, NoTransfers};
pub use crate::measure::rounds::{RoundCounts, RoundResult, Rounds};
pub use crate::measure::service::{
    Account, ComparableService, NOTICEABLE_WAIT, PATIENCE, ServiceByThreshold,
};
pub use crate::measure::service::{
    ClientOutage, GroupService, Served, ServiceFigures, ServiceOverTime, ServiceStep, Window,
};
pub use crate::measure::snapshot_transfer::SnapshotTransfer;
pub use crate::measure::standstills::{Standstill, StandstillSums};
pub use crate::measure::statistics::Summary;
pub use crate::measure::timeline::{Bucket, Lane, State, Stretch, Timeline, Timelines};
pub use crate::measure::two_leaders::TwoLeaders;
pub use crate::measure::utilisation::Utilisation;
pub use crate::words::command_line::{option_of_other, shell_word, with_other};
pub use crate::words::invocation::{Invocation, arguments_for, note_edited, option_for, program_for};
pub use crate::words::links::kept_apart;
pub use crate::words::{format, parameters};
pub use assessment::Assessment;
pub use coverage::{Coverage, Group, Point, Reached};
pub use data_safety::{ALLOW_DATA_LOSS, DATA_SAFETY};
pub use effects::{Effect, Feature};
pub use ending::{BelowLimit, Ending, Limit, Livelock};
pub use evidence::{Evidence, LastRecords};
pub use interruption::Interruption;
pub use judges::Judges;
pub use lost_writes::{LostWrites, WriteAudit};
pub use run_report::{Host, Inquiries, Report};
pub use verdict::{Outcome, RunVerdict};
