//! Tests Squall itself. The gallery of planted bugs tests the checkers, and [`score`] tests the blame.
//!
//! Checkers don't know which bug is in a run, so a bug that survives shows a gap in them.
//!
//! **[`GALLERY`] is the only list of bugs**; tests, measurements and `squall gallery` use it. A script counts
//! only if the run breaks the rule named for the bug, and doesn't break it without the bug.
//!
//! This crate is internal, and may change in any release. Depend on `squall` instead.

pub mod bugs_report;
mod exhibits;
mod hunt;
mod outages;
mod outages_report;
mod race;
mod race_report;
pub mod score;

pub use exhibits::{Breaks, Exhibit, GALLERY};
pub use hunt::{Found, hunt};
pub use outages::{Situation, Told};
pub use outages_report::OutagesReport;
pub use race::{Medians, race};
pub use race_report::RaceReport;

use squall_core::check::{self, Check};
use squall_core::collections::SharedSort;
use squall_core::plan::{Event, Expectation, Plan};
use squall_core::property::Property;
use squall_core::statistics::nearest_rank;
use squall_core::time::{Duration, Time};
use squall_judges::{Assessment, Judgement};
use squall_language::scenario::{Errors, read};
use squall_runner::Run;

/// The result of a bug's script.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Shown {
    /// Whether the run broke the expected rule, and the same run without the bug did not.
    pub caught: bool,
    /// The names of all broken rules, in the order of reports.
    pub by: Vec<&'static str>,
    /// When the expected rule was broken; for missing progress or leaders the end of the run.
    pub at: Option<Time>,
}

/// The results of a bug.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BugResult {
    /// The bug.
    pub exhibit: Exhibit,
    /// The result of its script.
    pub shown: Shown,
    /// The results of its hunts.
    pub found: Vec<Found>,
}

impl BugResult {
    /// Whether the script and at least half of the hunts caught the bug.
    pub fn caught(&self) -> bool {
        self.shown.caught && (self.found.is_empty() || self.median_seeds().is_some())
    }

    /// The median number of seeds; none if half of the hunts failed, or there were none.
    pub fn median_seeds(&self) -> Option<u64> {
        self.median(|found| found.seeds)
    }

    /// The median simulated time, like [`BugResult::median_seeds`].
    pub fn median_simulated(&self) -> Option<Duration> {
        self.median(|found| found.simulated)
    }

    /// The median by nearest rank. Hunts without success count as longest.
    fn median<T: Ord + Copy>(&self, of: impl Fn(&Found) -> T) -> Option<T> {
        let mut caught: Vec<T> = self.found.iter().filter(|found| found.by.is_some()).map(of).collect();
        caught.sort_shared();
        caught.get(nearest_rank(self.found.len() as u64, 1, 2) as usize - 1).copied()
    }
}

impl Exhibit {
    /// The path of its script in the repository.
    pub fn path(&self) -> String {
        format!("scenarios/bugs/{}.ron", self.file)
    }

    /// The plan of its script.
    ///
    /// # Errors
    /// If the script is invalid, which a test rules out.
    pub fn plan(&self) -> Result<Plan, Errors> {
        read(self.script).map(|(plan, _)| plan)
    }

    /// Runs its script with the bug and without it.
    ///
    /// # Errors
    /// As of [`Exhibit::plan`].
    pub fn show(&self) -> Result<Shown, Errors> {
        let mut plan = self.plan()?;
        let with = Run::new(&plan).judge().assess();
        plan.cluster.raft.bug = None;
        let without = Run::new(&plan).judge().assess();
        let at = self.breaks.broken(&with);
        let violated = |check: &&Check| matches!(check.verdict, check::Verdict::Violated(_));
        let mut by: Vec<&'static str> = with.checks.iter().filter(violated).map(|check| check.name).collect();
        if at.is_some() && !by.contains(&self.breaks.name()) {
            by.push(self.breaks.name());
        }
        Ok(Shown { caught: at.is_some() && self.breaks.broken(&without).is_none(), by, at })
    }
}

impl Breaks {
    /// Its name in reports.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Safety(property) => property.name(),
            Self::Progress => "progress",
            Self::Leadership => "a leader",
            Self::Transfer => "a transfer",
            Self::StepDown => "stepping down",
            Self::CatchUp => "catching up",
        }
    }

    /// When a run broke it, if it did. How long progress or a leader has to be missing is up to the scenario.
    fn broken(self, assessment: &Assessment) -> Option<Time> {
        let end = Time::ZERO + assessment.simulated;
        let missed = |is_it: fn(&Expectation) -> bool| {
            let held = assessment
                .expectations
                .iter()
                .any(|expected| is_it(&expected.expectation) && expected.verdict == Judgement::Held);
            held.then_some(end)
        };
        match self {
            Self::Safety(property) => violated(assessment, property),
            Self::Progress => missed(|expected| matches!(expected, Expectation::NoProgress { .. })),
            Self::Leadership => missed(|expected| *expected == Expectation::Never(Event::LeaderElected)),
            Self::Transfer => missed(|expected| *expected == Expectation::Sometimes(Event::TransferAborted)),
            Self::StepDown => missed(|expected| *expected == Expectation::Never(Event::LeaderSteppedDown)),
            Self::CatchUp => missed(|expected| *expected == Expectation::Never(Event::SnapshotInstalled)),
        }
    }
}

/// When a run first broke this rule, if it did.
fn violated(assessment: &Assessment, property: Property) -> Option<Time> {
    match &assessment.checks.iter().find(|check| check.name == property.name())?.verdict {
        check::Verdict::Violated(violation) => Some(violation.time),
        _ => None,
    }
}
