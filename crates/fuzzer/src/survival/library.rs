//! `squall fuzz SCENARIO` for programs.

use super::{Row, Subject, rows, verdict_of_rows};
use crate::runner::in_order;
use squall_core::plan::Plan;
use squall_core::time::Duration;
use squall_judges::report::RunVerdict;
use squall_language::scenario::{self, Errors};
use std::num::NonZeroUsize;
use std::ops::{ControlFlow, Range};

/// Fuzzes a scenario, like `squall fuzz SCENARIO`. The first page of the crate `squall` has an example.
///
/// Each seed replaces the scenario's faults with a random failure, and checks the safety rules and the
/// scenario's expectations. Nothing is printed or written.
#[must_use]
pub struct Fuzzer {
    subject: Subject,
    seeds: Range<u64>,
    jobs: usize,
}

/// Which failures a scenario survived. It does not depend on the machine or the number of jobs.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct FuzzReport {
    /// The worst verdict of any failure mode; vacuous if no run had both a fault and a verdict.
    pub verdict: RunVerdict,
    /// The failure modes that were tested, the worst first.
    pub failure_modes: Vec<FailureMode>,
    /// The failures that were not tested, each with what a test would need.
    pub not_tested: Vec<(String, String)>,
}

/// The runs with one kind of failure.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct FailureMode {
    /// Its name, such as `leader-crash`.
    pub name: String,
    /// Number of runs.
    pub runs: u64,
    /// Number of runs that failed.
    pub failed: u64,
    /// Why the worst run did not pass, if it did not.
    pub reason: Option<String>,
    /// The longest outage in any run.
    pub worst_outage: Duration,
    /// The worst run. Replay it with [`Run`](crate::runner::Run), or save it with [`scenario::write`].
    pub worst_run: Plan,
}

impl Fuzzer {
    /// Reads the text of a scenario. A [`Plan`] would not do, since it does not have the scenario's sites.
    ///
    /// # Errors
    /// If the text is not a valid scenario.
    pub fn new(text: &str) -> Result<Self, Errors> {
        let (plan, _warnings) = scenario::read(text)?;
        let subject = Subject::new(&plan, text, None);
        Ok(Self { seeds: 0..subject.seeds_for_all(), subject, jobs: 0 })
    }

    /// Sets the seeds. By default there are just enough to test every failure mode.
    pub fn with_seeds(self, seeds: Range<u64>) -> Self {
        Self { seeds, ..self }
    }

    /// Sets the number of runs at a time. The default, 0, is one per core.
    pub fn with_jobs(self, jobs: usize) -> Self {
        Self { jobs, ..self }
    }

    /// Runs all seeds.
    pub fn run(&self) -> FuzzReport {
        let cores = std::thread::available_parallelism().map_or(1, NonZeroUsize::get);
        let mut outcomes = Vec::new();
        in_order(
            if self.jobs == 0 { cores } else { self.jobs },
            self.seeds.end.saturating_sub(self.seeds.start),
            |number| self.subject.run(self.seeds.start + number).outcome,
            |number, outcome| {
                outcomes.push((self.seeds.start + number, outcome));
                ControlFlow::Continue(())
            },
        );

        let rows = rows(&outcomes, &[]);
        let not_tested = self.subject.not_tested_in(&rows);
        FuzzReport {
            verdict: verdict_of_rows(&rows),
            failure_modes: rows.into_iter().map(|row| self.failure_mode(row)).collect(),
            not_tested: not_tested.into_iter().map(|failure| (failure.name, failure.needs)).collect(),
        }
    }

    fn failure_mode(&self, row: Row) -> FailureMode {
        FailureMode {
            worst_run: row.worst_run(&self.subject, &self.subject.plan),
            worst_outage: Duration::from_nanos(row.worst_outage_ns),
            name: row.name,
            runs: row.runs,
            failed: row.failed,
            reason: row.reason,
        }
    }
}
