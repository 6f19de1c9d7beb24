//! Checkers and metrics as one observer.

use super::data_safety;
use super::lost_writes::WriteAudit;
use crate::contracts::Contracts;
use crate::expect::expectations::{Expectations, Expected, Judgement};
use crate::expect::promised_options::PromisedOptions;
use crate::expect::waivers;
use crate::measure::metrics::Metrics;
use squall_core::check::mistake::{Mistake, ModelState, Wrong};
use squall_core::check::{Check, Checkers, Property, Verdict};
use squall_core::collections::SortedSet;
use squall_core::ids::{Address, NodeId, RecordId};
use squall_core::plan::{Action, Expectation, Implementation, Plan};
use squall_core::replica::{Hidden, Software, Topic};
use squall_core::time::Time;
use squall_core::trace::{Act, Body, DataLeft, Hindrance, Note, Observer, Record, Stimulus};
use squall_core::view::View;

/// The checkers, metrics and expectations of a run.
#[derive(Clone, Debug)]
pub struct Judges {
    checkers: Checkers,
    /// None unless the plan is strict about options.
    promised_options: Option<Box<PromisedOptions>>,
    /// None unless the plan is strict about defences, or their state is asked for.
    contracts: Option<Box<Contracts>>,
    /// None unless the run could lose data and pass the checkers.
    audit: Option<Box<WriteAudit>>,
    metrics: Metrics,
    /// None if nothing is expected: then they cost nothing.
    pub(super) expectations: Option<Box<Expectations>>,
    /// Whether the plan expects or may waive a violation. If so, the rest of the run counts too.
    excuses_violations: bool,
    stops_at_violation: bool,
    /// None if a run that has failed goes on to its end.
    patience: Option<Box<Patience>>,
    is_out_of_patience: bool,
    keeps_hindrances: bool,
    /// The calls that led to the first panic for which the software has named them.
    pub traceback: Option<String>,
}

/// How long a run may go on after it has failed.
#[derive(Clone, Debug)]
struct Patience {
    /// The number of records after the first violation.
    records: u64,
    /// The plan, if it may waive that violation.
    waiving: Option<Plan>,
}

impl Judges {
    /// The judges of a run of this plan.
    pub fn new(plan: &Plan) -> Self {
        let expects_violation = plan.expectations.iter().any(|it| matches!(it, Expectation::Violates(_)));
        let mut checkers = Checkers::of(plan.cluster.nodes(), plan.cluster.members());
        let strict = plan.strict;

        // OmniPaxos is no Raft, so the model of single steps does not fit it.
        if (strict.steps || strict.options) && plan.cluster.implementation != Implementation::OmniPaxos {
            checkers.judge_steps(strict.steps);
        }
        let promised_options = PromisedOptions::new(plan, &mut checkers).map(Box::new);
        if plan.cluster.raft.eager_votes {
            checkers.trust_terms();
        }
        checkers.set_clocks(&plan.cluster.drifts_ppm);
        for node in plan.cluster.overrides.keys() {
            checkers.start_with(*node, plan.initial_members(*node));
        }
        let forgets = |action: &Action| {
            action.kind().leaves() == DataLeft::LostEntries || matches!(action, Action::ForceVoters(_))
        };
        if plan.actions().any(forgets) || plan.initial_members_differ() {
            checkers.keep_compacted_entries();
        }
        Self {
            checkers,
            promised_options,
            contracts: strict.defences.then(|| Box::new(Contracts::new(plan))),
            audit: data_safety::needs_audit(plan).then(|| Box::new(WriteAudit::new(plan, u64::MAX))),
            metrics: Metrics::new(plan),
            expectations: Expectations::new(plan).map(Box::new),
            excuses_violations: expects_violation || waivers::may_waive(plan),
            stops_at_violation: false,
            patience: None,
            is_out_of_patience: false,
            keeps_hindrances: true,
            traceback: None,
        }
    }

    /// Sets whether to stop at the first safety violation. Has no effect if the plan expects or may waive
    /// one.
    pub fn stopping_at_violation(self, stops: bool) -> Self {
        Self { stops_at_violation: stops, ..self }
    }

    /// Sets whether to stop a run of this plan at its first failure of a rule, even if that is a wrong step
    /// that has done no harm yet.
    pub fn failing_fast(self, plan: &Plan, stops: bool) -> Self {
        if stops { self.stopping_at_violation(true).with_patience(plan, 2) } else { self }
    }

    /// Stops a run of this plan that is certain to fail, once about this many records have followed its first
    /// violation. A wrong step counts as one, and a waived violation does not.
    pub fn with_patience(self, plan: &Plan, records: u64) -> Self {
        if plan.expectations.iter().any(|it| matches!(it, Expectation::Violates(_))) {
            return self;
        }
        let waiving = self.excuses_violations.then(|| plan.clone());
        Self { patience: Some(Box::new(Patience { records, waiving })), ..self }
    }

    /// Whether the run was stopped because the [patience](Self::with_patience) was over.
    pub const fn is_out_of_patience(&self) -> bool {
        self.is_out_of_patience
    }

    /// Decides whether a run that has come to this record has gone on for too long after the `first`
    /// violation.
    #[cold]
    fn test_patience(&mut self, first: RecordId, now: RecordId) {
        let since = now.0.get().saturating_sub(first.0.get());
        let Some(mut patience) = self.patience.take_if(|patience| since >= patience.records) else { return };
        self.is_out_of_patience =
            patience.waiving.as_ref().is_none_or(|plan| self.has_unwaived_violation(plan));

        // Waivers take time to work out, so the looks become rarer.
        patience.records += patience.records / 2;
        self.patience = Some(patience);
    }

    /// Whether a rule was broken that no fault has waived, and that no later one can.
    fn has_unwaived_violation(&self, plan: &Plan) -> bool {
        let metrics = &self.metrics;
        let waivers =
            waivers::waivers(plan, &metrics.faults(), metrics.first_believed(), metrics.clocks.apart());
        let is_final = |check: &Check| {
            matches!(check.verdict, Verdict::Violated(_))
                && check.name != Property::AcknowledgedWrites.name()
                && !waivers.iter().any(|waiver| waiver.covers(check))
        };

        // A wrong step counts only in a run without violations, and a waived one may still follow.
        self.violations() > 0 && self.verdicts().iter().any(is_final)
    }

    /// Leaves out the causes of outages and of failed elections. No verdict depends on them.
    pub fn without_causes(self) -> Self {
        Self { metrics: self.metrics.without_causes(), keeps_hindrances: false, ..self }
    }

    /// The verdicts so far, as if the run ended here.
    pub fn verdicts(&self) -> Vec<Check> {
        self.checkers.verdicts()
    }

    /// The first mistake that may have led to the violation of this rule.
    pub(super) fn first_mistake(&self, rule: &str) -> Option<Mistake> {
        self.checkers.first_mistake(rule)
    }

    /// The checkers, for an inquiry.
    pub const fn checkers_mut(&mut self) -> &mut Checkers {
        &mut self.checkers
    }

    /// Lets the contracts keep the evidence for a breach. Call it with each record, before that is observed.
    pub fn keep_evidence(&mut self, record: &Record) {
        if let Some(contracts) = &mut self.contracts {
            contracts.keep_evidence(record);
        }
    }

    /// Follows the [defences](Self::active_defences) of this plan, even if it does not have them judged.
    pub fn following_defences(self, plan: &Plan) -> Self {
        Self { contracts: Some(Box::new(Contracts::new(plan))), ..self }
    }

    /// The links between nodes on which a TCP connection is backing off, sorted.
    pub fn links_backing_off(&self, now: Time) -> Vec<(NodeId, NodeId)> {
        let current = self.metrics.ledger.stretches.iter().filter(|stretch| now < stretch.to);
        let ends = current.filter_map(|stretch| stretch.backing_off());
        let links: SortedSet<_> = ends.filter_map(|(from, to)| from.as_node().zip(to.as_node())).collect();
        links.iter().copied().collect()
    }

    /// The defences that hold something back or count failures, if they are followed.
    pub fn active_defences(&self, now: Time) -> Vec<ModelState> {
        self.contracts.as_ref().map_or(Vec::new(), |contracts| contracts.active(self.view(), now))
    }

    /// Whether single steps are still judged.
    pub const fn judge_steps(&self) -> bool {
        self.checkers.judges_steps()
    }

    /// The state that the software does not report.
    pub fn hidden(&self) -> Hidden {
        self.checkers.hidden()
    }

    /// How many violations of safety there were so far.
    pub fn violations(&self) -> u64 {
        self.checkers.violations()
    }

    /// Whether safety was violated so far in a run that owes it throughout.
    pub fn accuse(&self) -> bool {
        self.violations() > 0 && !self.excuses_violations
    }

    /// Whether the run fails whatever follows. Unlike [`accuse`](Self::accuse), this counts wrong steps that
    /// have done no harm yet.
    pub fn is_failure_certain(&self) -> bool {
        !self.excuses_violations && self.first_violation().is_some()
    }

    /// Whether the rule of durable commits was broken by an acknowledgement that did not wait for the disk.
    pub fn has_early_acknowledgement(&self) -> bool {
        let mistake =
            self.first_violation().and_then(|_| self.checkers.mistake(Property::DurableCommit.name()));
        mistake.is_some_and(|it| {
            matches!(it.what, Wrong::AcknowledgedEarly { .. } | Wrong::AcknowledgedUnflushed { .. })
        })
    }

    /// The nodes after the records so far.
    #[inline]
    pub const fn view(&self) -> &View {
        self.checkers.view()
    }

    /// The audit of the clients' data, if the verdict depends on one.
    pub fn audit(&self) -> Option<&WriteAudit> {
        self.audit.as_deref()
    }

    /// The measurements so far.
    pub fn metrics(&self) -> &Metrics {
        &self.metrics
    }

    /// The same, without the other judges.
    pub fn into_metrics(self) -> Metrics {
        self.metrics
    }

    /// The results of the plan's expectations in a run that ended at `end`, given the checkers' verdicts.
    pub fn expected(&self, end: Time, checks: &[Check]) -> Vec<Expected> {
        let account = &self.metrics.account(end);
        let judged = |all: &Expectations| all.judged(account, self.view(), &self.metrics, checks);
        self.expectations.as_deref().map(judged).unwrap_or_default()
    }

    /// Whether nothing has failed, and a quorum has recovered as far as the plan expects.
    pub fn have_seen_recovery(&self, now: Time) -> bool {
        use Expectation::{LeaderWithin, Progress, Settled};
        let is_met = |it: &Expected| match it.expectation {
            LeaderWithin { .. } | Progress { .. } | Settled { .. } => it.verdict == Judgement::Held,
            _ => it.verdict != Judgement::Failed,
        };
        !self.accuse() && self.expected(now, &[]).iter().all(is_met)
    }

    /// The record that showed the first violation of safety, if there was one.
    pub fn first_violation(&self) -> Option<RecordId> {
        self.checkers.first_violation()
    }

    /// [`observe`](Observer::observe), compiled into the caller. That is faster, but it is a lot of code, and
    /// slow in a crate that is not optimised.
    #[inline(always)]
    pub fn observe_in_place(&mut self, record: &Record) {
        self.metrics.observe_in_place(record);
        if let Some(expectations) = &mut self.expectations {
            expectations.led(self.metrics.is_led());
            expectations.observe(self.checkers.view(), record);
        }
        self.checkers.observe(record);
        if let Some(contracts) = &mut self.contracts {
            contracts.observe(record, &mut self.checkers);
        }
        if let Some(audit) = &mut self.audit {
            audit.observe(&record.apart());
        }
        if let Body::FaultStarted { .. }
        | Body::FaultEnded { .. }
        | Body::SettledFor { .. }
        | Body::ClockRate { .. } = record.body
            && let Some(promised) = &mut self.promised_options
        {
            promised.observe(&record.apart(), &mut self.checkers);
        }

        // Timers are frequent enough for this, and the other records stay cheap.
        if matches!(record.body, Body::Woke)
            && let Some(first) = self.first_violation()
        {
            self.test_patience(first, record.id);
        }
    }
}

impl Observer for Judges {
    fn begins(&mut self, software: &dyn Software) {
        self.checkers.begins(software);
        if let Some(contracts) = &mut self.contracts {
            contracts.begins(software);
        }
        if let Some(audit) = &mut self.audit {
            audit.begins(software);
        }
        if let Some(promised) = &mut self.promised_options {
            promised.begins(software, &mut self.checkers);
        }
    }

    #[inline(never)]
    fn observe(&mut self, record: &Record) {
        self.observe_in_place(record);
    }

    #[inline(always)]
    fn payload(&mut self, software: &dyn Software, kind: u8, payload: &[u8]) {
        self.checkers.payload(software, kind, payload);
    }

    #[inline(always)]
    fn stimulated(&mut self, time: Time, at: Address, stimulus: &Stimulus<'_>) {
        if let &Stimulus::Applied { index, data, write } = stimulus {
            // With a copy of its own, only runs with an audit have to put the stimulus into memory.
            if let Some(audit) = &mut self.audit {
                audit.stimulated(time, at, &Stimulus::Applied { index, data, write });
            }
        } else if let Some(contracts) = &mut self.contracts {
            contracts.stimulated(self.checkers.view(), time, at, stimulus);
        }
    }

    fn acted(&mut self, act: Act, from: Address, to: Address) {
        self.metrics.acted(act, from, to);
    }

    fn hindered(&mut self, hindrance: &Hindrance) {
        if self.keeps_hindrances {
            self.metrics.hindered(hindrance);
        }
    }

    #[inline(always)]
    fn noted(&mut self, note: &Note<'_>) {
        self.checkers.noted(note);
        if matches!(note.topic, Topic::Traceback) && self.traceback.is_none() {
            self.traceback = Some(String::from_utf8_lossy(note.text).into_owned());
        }
    }

    #[inline(always)]
    fn is_done(&self) -> bool {
        self.is_out_of_patience || self.stops_at_violation && self.accuse()
    }
}
