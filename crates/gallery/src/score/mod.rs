//! Scores the faults that reports blame, without an answer key: each fault of a run is left out, blamed or
//! not.

mod overlaps;
pub mod tally;

pub use overlaps::overlapping_faults;

use squall_core::collections::SortedSet;
use squall_core::plan::Plan;
use squall_findings::{Harm, Proof, Proven, Prover};
use squall_judges::{FaultSpan, RunVerdict};
use squall_report::{Outage, Report, Suspect};
use squall_runner::Run;

/// One outage, and what the runs without each fault say about its blame.
#[derive(Clone, Debug)]
pub struct Scored {
    /// Its place among the outages of its run, from 1.
    pub(crate) number: usize,
    pub(crate) outage: Outage,
    /// Whether it lasted for at least twice the maximum election timeout.
    pub(crate) is_long: bool,
    /// The proof for each blamed fault.
    pub(crate) blamed: Vec<Proven>,
    /// The names of the faults without which more than half of it is gone, whatever the luck.
    pub(crate) needed: Vec<String>,
}

impl Scored {
    /// The needed faults that were not blamed.
    pub(crate) fn missed(&self) -> Vec<&str> {
        let is_missed = |name: &&str| self.blamed.iter().all(|it| it.suspect.name != *name);
        self.needed.iter().map(String::as_str).filter(is_missed).collect()
    }

    /// The blamed faults that make no difference, alone or with others.
    pub(crate) fn innocent(&self) -> Vec<&str> {
        let innocent = self.blamed.iter().filter(|it| it.proof == Proof::NotConfirmed);
        innocent.map(|it| it.suspect.name.as_str()).collect()
    }
}

/// Maximum number of outages of one run that are scored, evenly spread over it.
const OUTAGES: usize = 8;

/// Scores the outages of a run during which at least `overlap` faults or storms were active.
pub fn score(plan: &Plan, overlap: usize) -> Vec<Scored> {
    let report = Run::new(plan).one_of_many().judge().report();
    if matches!(report.verdict, RunVerdict::Livelock) || report.ending.has_broken_off() {
        return Vec::new();
    }

    let all: Vec<_> = report.outages.iter().filter(|outage| active(&report, outage) >= overlap).collect();
    let chosen: Vec<_> = all.iter().copied().step_by(all.len().div_ceil(OUTAGES).max(1)).collect();
    let Some(last) = chosen.last() else { return Vec::new() };

    let mut prover = Prover::new(plan, &report, last.from + last.length);
    let score = |outage: &Outage| {
        let harm = Harm::outage(outage.from, outage.from + outage.length);
        let blamed: Vec<Suspect> = outage.blame.faults().cloned().collect();
        let suspects = prover.suspects(harm, &blamed);
        let needed =
            suspects.iter().filter_map(|it| prover.needed(harm, it)).map(|it| it.suspect.name).collect();
        let is_long = outage.length >= plan.cluster.raft.election_timeout.1.saturating_mul(2);
        Scored {
            number: outage.place + 1,
            is_long,
            outage: outage.clone(),
            blamed: prover.prove(harm, &blamed),
            needed,
        }
    };
    chosen.into_iter().map(score).collect()
}

/// Number of faults and storms that were active during an outage.
fn active(report: &Report, outage: &Outage) -> usize {
    let (from, to) = (outage.from.nanos(), (outage.from + outage.length).nanos());
    let overlaps =
        |it: &&FaultSpan| it.from_ns.is_some_and(|at| at < to) && it.to_ns.is_none_or(|at| at > from);
    report.faults.iter().filter(overlaps).map(|it| it.source).collect::<SortedSet<_>>().len()
}
