//! What the records of a run show about its failures.
//!
//! A report keeps no records, so each of these parts repeats the run up to its failure. They are made once,
//! however often an answer is laid out.

use super::answer::Question;
use crate::scene::{Inspection, harness};
use squall_core::plan::Plan;
use squall_findings::{BrokenRules, Decisive, IdleCandidate};
use squall_report::Report;

/// The records behind the failures of a run.
pub(super) struct Evidence {
    /// The rules that broke, and then the panic.
    pub(super) broken: BrokenRules,
    /// For each rule in `broken.told`, the record that shows the mistake.
    pub(super) decisive: Vec<Option<Decisive>>,
    /// The node that could have ended the longest outage by a campaign.
    pub(super) idle: Option<IdleCandidate>,
    pub(super) inspection: Inspection,
    /// Whether the nodes run a Go package in Squall's [`harness`].
    pub(super) has_harness: bool,
}

impl Evidence {
    pub(super) fn new(plan: &Plan, report: &Report, question: Question) -> Self {
        let mut broken = squall_findings::broken_rules(plan, report);
        if let Some(time) = harness::mirror_fails_at(plan, report) {
            let later = broken.told.extract_if(.., |rule| rule.violation.time > time);
            broken.more.splice(..0, later.map(|rule| rule.check));
        }
        broken.told.extend(squall_findings::chain_to_panic(plan, report));
        let decisive: Vec<_> =
            broken.told.iter().map(|rule| squall_findings::decisive_record(plan, rule)).collect();

        // The text about a single outage shows no nodes.
        let inspection = match question.outage {
            Some(_) if !question.is_for_programs => Inspection::default(),
            _ => Inspection::new(plan, report, &broken, &decisive),
        };

        // A Go package has timers of its own, so the scenario does not say when it has to campaign.
        let has_harness = harness::is_used_by(plan);
        let idle = if has_harness { None } else { squall_findings::idle_candidate(plan, report) };
        Self { broken, decisive, idle, inspection, has_harness }
    }
}
