//! What the records of a run show about its failures.
//!
//! A report keeps no records, so each of these parts repeats the run up to its failure. They are made once,
//! however often an answer is laid out.

use super::answer::Question;
use crate::explain::scene::Inspection;
use squall_core::plan::Plan;
use squall_fuzzer::runner::{self, BrokenRules, Decisive, IdleCandidate};
use squall_judges::report::ExtendedReport;

/// The records behind the failures of a run.
pub(super) struct Evidence {
    /// The rules that broke, and then the panic.
    pub(super) broken: BrokenRules,
    /// For each rule in `broken.told`, the record that shows the mistake.
    pub(super) decisive: Vec<Option<Decisive>>,
    /// The node that could have ended the longest outage by a campaign.
    pub(super) idle: Option<IdleCandidate>,
    pub(super) inspection: Inspection,
}

impl Evidence {
    pub(super) fn new(plan: &Plan, report: &ExtendedReport, question: Question) -> Self {
        let mut broken = runner::broken_rules(plan, report);
        broken.told.extend(runner::chain_to_panic(plan, report));
        let decisive: Vec<_> = broken.told.iter().map(|rule| runner::decisive_record(plan, rule)).collect();

        // The text about a single outage shows no nodes.
        let inspection = match question.outage {
            Some(_) if !question.is_for_programs => Inspection::default(),
            _ => Inspection::new(plan, report, &broken, &decisive),
        };
        Self { broken, decisive, idle: runner::idle_candidate(plan, report), inspection }
    }
}
