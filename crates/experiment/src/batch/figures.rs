//! What a batch keeps of each run.

use super::downtime::DowntimeCauses;

use super::course::ServiceCourse;
use super::idle_effects;
use crate::Trial;
use crate::verdict::RunOutcome;
use squall_core::check::Verdict;
use squall_core::plan::Implementation;
use squall_core::time::Duration;
use squall_core::trace::Digest;
use squall_judges::{
    CatchUp, Cause, ElectionRecord, GroupService, LostWrites, RunVerdict, ServiceFigures, StandstillSums,
    TwoLeaders, Untested, Window,
};
use squall_report::{Effect, Report};

/// The figures of a run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Figures {
    /// The scenario's name.
    pub scenario: String,
    /// The seed.
    pub seed: u64,
    /// The Raft implementation.
    pub implementation: Implementation,
    /// The verdict.
    pub verdict: RunVerdict,
    /// The reason for it, if the run did not pass.
    pub reason: Option<String>,
    /// The command that repeats the run, if it failed.
    pub replay: Option<String>,
    /// The digest of all records.
    pub digest: Digest,
    pub trial: Trial,
    pub election_record: ElectionRecord,
    pub(crate) two_leaders: Vec<TwoLeaders>,
    pub(crate) catch_ups: Vec<CatchUp>,
    pub(crate) downtime: DowntimeCauses,
    /// Whether a safety rule could be neither confirmed nor refuted.
    is_undecided: bool,
    has_waiver: bool,
    pub service: ServiceFigures,
    /// Each `Downtime` that hides the wait of writes or of a group, with its evidence.
    pub(crate) met_despite_outage: Vec<String>,
    pub(crate) terms: u64,
    /// Time without a leader, by cause.
    pub(crate) causes: Vec<(Cause, Duration)>,
    /// The main cause and the length of each period without a leader.
    pub(crate) spans: Vec<(Cause, Duration)>,
    /// The periods in which no quorum followed an effective leader.
    pub(crate) unfollowed: Vec<Window>,
    pub(crate) standstills: StandstillSums,
    /// Broken safety rules that were waived.
    pub(crate) waived: Vec<&'static str>,
    /// Why it passed without a chance to fail by liveness, if it did.
    pub unjudged: Option<&'static str>,
    pub(crate) untested: Vec<Untested>,
    pub lost_writes: Option<LostWrites>,
    pub(crate) groups: Vec<GroupService>,
    /// The faults and defences that had no effect.
    pub idle: Vec<Effect>,
    /// Those that had one.
    pub(crate) effects: Vec<Effect>,
    pub(crate) course: ServiceCourse,
}

impl Figures {
    /// The figures of a run.
    pub fn of(report: &Report) -> Self {
        Self {
            scenario: report.scenario.clone(),
            seed: report.seed,
            implementation: report.implementation,
            verdict: report.verdict,
            reason: report.reason(),
            replay: report.replay().filter(|_| report.failed()),
            digest: report.digest,
            trial: Trial::of(report),
            election_record: report.election_record.clone(),
            two_leaders: report.two_leaders.clone(),
            catch_ups: report.catch_ups.clone(),
            downtime: DowntimeCauses::of_run(report),
            is_undecided: report.checks.iter().any(|check| {
                matches!(check.verdict, Verdict::Undecided(_)) && report.waiver(check).is_none()
            }),
            has_waiver: !report.waivers.is_empty(),
            service: report.clients,
            met_despite_outage: report
                .met_in_part()
                .map(|met| format!("{}: {}", met.text, met.why))
                .collect(),
            terms: report.counters.terms,
            causes: report.causes(),
            spans: report.elections.iter().map(|span| (span.why.cause, span.vacant)).collect(),
            unfollowed: report.unfollowed_periods(),
            standstills: report.standstill_sums(),
            waived: report.waived().map(|check| check.name).collect(),
            unjudged: report.liveness_not_judged(),
            untested: report.untested.clone(),
            lost_writes: report.lost_writes,
            groups: report.groups.clone(),
            idle: idle_effects(report),
            effects: report.effects.iter().filter(|effect| effect.took_effect).cloned().collect(),
            course: ServiceCourse::of(report),
        }
    }

    /// Whether the run did not pass.
    pub fn failed(&self) -> bool {
        self.verdict != RunVerdict::Pass
    }

    pub(super) fn outcome(&self) -> RunOutcome<'_> {
        RunOutcome {
            verdict: self.verdict,
            digest: self.digest,
            broke_rule: !self.trial.broken_rules.is_empty(),
            lost_writes: self.lost_writes.is_some(),
            is_undecided: self.is_undecided,
            untested: &self.untested,
            has_waiver: self.has_waiver,
        }
    }
}
