//! Summary of many runs.
//!
//! Only figures of each run are kept, so that a million seeds fit into memory, and the report of the first
//! one that failed.

mod allowance;
mod clients;
mod document;
mod each;
mod elections;
mod failures;
mod idle;
mod intervals;
mod not_run;
mod overview;
mod periods;
mod series;
mod shares;
mod side_by_side;
mod summary;
pub(crate) mod sweep;

pub(crate) use allowance::Allowance;
pub(crate) use document::ShortSummary;
pub use each::OfSeed;
pub(crate) use not_run::lacking;
pub use not_run::{Lacking, NotRun, not_run};
pub(crate) use side_by_side::SideBySide;

use super::load::{Course, MOST_RUNS};
use super::page::{Form, Grid, Page, WIDE};
use super::text::{idle, verdict_style};
use super::without_further_facts;
use crate::experiment::metric::BUSY;
use crate::experiment::{Metric, Trial};
use clients::{Groups, Lost};
use each::Further;
use elections::Elections;
use failures::Failures;
use idle::AlwaysIdle;
use periods::Periods;
use serde::Serialize;
use series::{SUMMARISED, Series};
use shares::{MetDespiteOutage, Share, Shares, Standstills, Waived, greatest};
use squall_core::check::Verdict;
use squall_core::plan::{Implementation, Plan};
use squall_core::time::Duration;
use squall_core::trace::Digest;
use squall_judges::report::format::count;
use squall_judges::report::{
    Cause, Effect, ElectionRecord, ExtendedReport, GroupService, Interruption, LostWrites, PATIENCE, Report,
    RunVerdict, ServiceFigures, StandstillSums, Window, with_other,
};
use std::collections::BTreeMap;
use std::ops::Range;

/// Number of failed runs that are listed.
pub const LISTED: usize = 10;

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
    trial: Trial,
    election_record: ElectionRecord,
    /// Whether a safety rule could be neither confirmed nor refuted.
    is_undecided: bool,
    service: ServiceFigures,
    /// Each `Downtime` that hides the wait of writes or of a group, with its evidence.
    met_despite_outage: Vec<String>,
    terms: u64,
    /// Time without a leader, by cause.
    causes: Vec<(Cause, Duration)>,
    /// The main cause and the length of each period without a leader.
    spans: Vec<(Cause, Duration)>,
    /// The periods in which no quorum followed an effective leader.
    unfollowed: Vec<Window>,
    standstills: StandstillSums,
    /// Broken safety rules that were waived.
    waived: Vec<&'static str>,
    /// Why it passed without a chance to fail by liveness, if it did.
    pub(crate) unjudged: Option<&'static str>,
    lost_writes: Option<LostWrites>,
    groups: Vec<GroupService>,
    /// The faults and defences that had no effect.
    pub(crate) idle: Vec<Effect>,
    /// Those that had one.
    effects: Vec<Effect>,
    course: Course,
}

impl Figures {
    /// The figures of a run.
    pub fn of(report: &Report) -> Self {
        Self::of_extended(&without_further_facts(report))
    }

    /// The figures of a run, with its lost writes, groups of clients and slow periods.
    pub(crate) fn of_extended(report: &ExtendedReport) -> Self {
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
            is_undecided: report.checks.iter().any(|check| {
                matches!(check.verdict, Verdict::Undecided(_)) && report.waiver(check).is_none()
            }),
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
            lost_writes: report.lost_writes,
            groups: report.groups.clone(),
            idle: idle(report),
            effects: report.effects.iter().filter(|effect| effect.took_effect).cloned().collect(),
            course: Course::of(report),
        }
    }

    /// Whether the run did not pass.
    pub fn failed(&self) -> bool {
        self.verdict != RunVerdict::Pass
    }
}

/// Totals over all runs of a command.
#[derive(Clone, Copy, Debug)]
pub struct Total {
    /// Number of runs.
    pub runs: u64,
    /// Number of failed runs.
    pub failed: u64,
    /// Number of scenarios that were not run.
    pub not_run: u64,
    /// The most serious verdict.
    pub verdict: RunVerdict,
    /// The digests of the runs, folded in their order.
    pub digest: Digest,
}

impl Default for Total {
    fn default() -> Self {
        Self { runs: 0, failed: 0, not_run: 0, verdict: RunVerdict::Pass, digest: Digest::default() }
    }
}

impl Total {
    /// Adds a run.
    pub fn add(&mut self, verdict: RunVerdict, digest: u128) {
        self.runs += 1;
        self.failed += u64::from(verdict != RunVerdict::Pass);
        self.verdict = self.verdict.max(verdict);
        self.digest.fold(&[(digest >> 64) as u64, digest as u64]);
    }

    /// Adds a run. If its failure `is_allowed`, it counts as failed but leaves the verdict as it is.
    pub(crate) fn add_run(&mut self, run: &Figures, is_allowed: bool) {
        self.add(if is_allowed { RunVerdict::Pass } else { run.verdict }, run.digest.value());
        self.failed += u64::from(is_allowed);
    }

    /// Whether no run failed, or only those that were allowed to.
    pub(crate) fn passes(&self) -> bool {
        self.verdict == RunVerdict::Pass
    }

    /// The last lines of the output.
    pub fn render(&self, form: &Form<'_>) -> String {
        self.render_as(None, form)
    }

    /// The same, with other words for the verdict if there are any.
    pub(crate) fn render_as(&self, verdict: Option<&str>, form: &Form<'_>) -> String {
        let mut page = Page::new(form);
        let not_run = if self.not_run == 0 { String::new() } else { format!(", not run: {}", self.not_run) };
        let allowed = if self.failed > 0 && self.passes() { " (allowed)" } else { "" };
        page.text += &format!("runs: {}, failed: {}{allowed}{not_run}\n", self.runs, self.failed);
        match verdict {
            None => page.verdict(self.verdict, self.digest),
            Some(words) => page.text += &format!("verdict: {words}\ndigest: {}\n", self.digest),
        }
        page.text
    }
}

/// The runs of one scenario with many seeds.
#[derive(Clone, Debug, Default)]
pub struct Batch {
    pub(super) scenario: String,
    pub(super) file: String,
    implementation: Implementation,
    seeds: Range<u64>,
    /// Whether the user interrupted the runs.
    was_interrupted: bool,
    /// Why else the command has not done all that was asked for.
    pub(crate) other_undone: Option<&'static str>,
    total: Total,
    pub(crate) allowance: Option<Allowance>,
    pub(super) verdicts: BTreeMap<RunVerdict, u64>,
    /// The time within which an operation has to succeed to count as service.
    deadline: Duration,
    /// In the order of [`SUMMARISED`].
    series: [Series; SUMMARISED.len()],
    pub(super) elections: Elections,
    /// Number of runs that broke a safety rule, with or without an excuse.
    unsafe_runs: u64,
    /// Number of runs in which a safety rule was undecided.
    undecided_runs: u64,
    /// All periods without an effective leader, for JSON.
    vacant: Periods,
    met_despite_outage: Option<MetDespiteOutage>,
    pub(crate) idle: AlwaysIdle,
    terms: Option<(u64, u64)>,
    standstills: Standstills,
    waived: Waived,
    /// The runs that passed with broken rules, which were waived or expected.
    excused: Waived,
    unjudged: Option<&'static str>,
    lost_writes: Lost,
    groups: Groups,
    /// What the faults and defences did in all runs together.
    effects: Vec<Effect>,
    /// The service over time in the first runs.
    courses: Vec<Course>,
    busy: Series,
    /// The operations a second that would saturate the cluster, if that is known.
    pub(crate) capacity: Option<u64>,
    failures: Failures,
    failing: Vec<Figures>,
    first: Option<Box<ExtendedReport>>,
    causes: BTreeMap<Cause, CauseSum>,
    /// The rest of the time without a leader: one was effective, but no quorum followed it.
    unfollowed: CauseSum,
    each: Vec<OfSeed>,
    /// What JSON has of each run beside the released fields of [`OfSeed`].
    further: Vec<Further>,
}

/// Time without a leader due to a cause, over all runs.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
pub struct CauseSum {
    /// Time without a leader, in nanoseconds.
    pub time_ns: u64,
    /// Number of periods with this main cause.
    pub spans: u64,
    /// Number of runs with any time due to it.
    pub runs: u64,
}

impl Batch {
    /// A summary without runs, for a plan from this file with these seeds.
    pub fn new(plan: &Plan, file: String, seeds: Range<u64>) -> Self {
        let implementation = plan.cluster.implementation;
        let deadline = plan.extras.deadline.unwrap_or(PATIENCE);
        Self {
            scenario: plan.name.clone(),
            file,
            implementation,
            seeds,
            deadline,
            elections: Elections::new(plan.duration),
            ..Self::default()
        }
    }

    /// Adds a run. Keeps the report of the first one that failed.
    pub fn add(&mut self, run: &Figures, report: Option<Report>) {
        self.add_extended(run, report.map(Into::into));
    }

    /// [`add`](Self::add) for a report with lost writes and groups of clients. Returns whether the run
    /// failed within the allowance.
    pub(crate) fn add_extended(&mut self, run: &Figures, report: Option<ExtendedReport>) -> bool {
        let seed = run.seed;
        let has_passed = self.total.passes();
        let is_allowed = self.allowance.as_mut().is_some_and(|allowance| allowance.excuses(run));
        self.total.add_run(run, is_allowed);
        *self.verdicts.entry(run.verdict).or_default() += 1;
        for (series, (metric, _)) in self.series.iter_mut().zip(SUMMARISED) {
            series.add(metric, &run.trial, seed);
        }
        self.busy.add(BUSY, &run.trial, seed);
        self.elections.add(&run.election_record, seed);
        self.vacant.add(run.spans.iter().map(|(_, length)| Some(length.nanos())), seed);
        self.unsafe_runs += u64::from(!run.trial.broken_rules.is_empty());
        self.undecided_runs += u64::from(run.is_undecided);
        if !run.met_despite_outage.is_empty() {
            let first = || MetDespiteOutage { runs: 0, seed, why: run.met_despite_outage.clone() };
            self.met_despite_outage.get_or_insert_with(first).runs += 1;
        }

        self.idle.add(&run.idle);
        for effect in &run.effects {
            match self.effects.iter_mut().find(|sum| (&sum.name, sum.action) == (&effect.name, effect.action))
            {
                Some(sum) => sum.add(effect),
                None => self.effects.push(effect.clone()),
            }
        }
        if self.courses.len() < MOST_RUNS {
            self.courses.push(run.course.clone());
        }

        greatest(&mut self.terms, run.terms, seed);
        self.standstills.add(&run.standstills, seed);
        self.waived.add(&run.waived);
        self.excused.add(if run.failed() { &[] } else { &run.trial.broken_rules });
        self.unjudged = self.unjudged.or(run.unjudged);
        self.lost_writes.add(run);
        self.groups.add(run);
        for (cause, time) in &run.causes {
            let sum = self.causes.entry(*cause).or_default();
            sum.time_ns = sum.time_ns.saturating_add(time.nanos());
            sum.runs += 1;
        }
        for (cause, _) in &run.spans {
            self.causes.entry(*cause).or_default().spans += 1;
        }
        for period in &run.unfollowed {
            self.unfollowed.time_ns = self.unfollowed.time_ns.saturating_add(period.length().nanos());
            self.unfollowed.spans += 1;
        }
        self.unfollowed.runs += u64::from(!run.unfollowed.is_empty());
        self.each.push(OfSeed::new(run));
        self.further.push(Further::new(run));
        if run.failed() {
            self.failures.add(run, report.as_ref());

            // The run that fails the scenario is listed first, ahead of those that were allowed to fail.
            let is_decisive = has_passed && !is_allowed;
            self.failing.insert(if is_decisive { 0 } else { self.failing.len() }, run.clone());
            self.failing.truncate(LISTED);
            if self.first.is_none() && !is_allowed {
                self.first = report.map(Box::new);
            }
        }
        is_allowed
    }

    /// The values of one of the [`SUMMARISED`] metrics.
    fn series(&self, metric: Metric) -> &Series {
        &self.series[SUMMARISED.iter().position(|(other, _)| *other == metric).expect("it is summarised")]
    }

    /// Marks the runs as interrupted.
    pub fn interrupt(&mut self) {
        self.was_interrupted = true;
    }

    /// How far the runs came, if they were interrupted.
    pub(super) fn interruption(&self) -> Option<Interruption> {
        let (runs, planned) = (self.total.runs, self.seeds.end - self.seeds.start);
        (self.was_interrupted && runs < planned).then_some(Interruption { runs, planned: Some(planned) })
    }

    /// Why the command has not done all that was asked for, if it has not.
    pub(super) fn undone(&self) -> Option<&'static str> {
        self.interruption().map(|_| "interrupted").or(self.other_undone)
    }

    /// Whether any run failed.
    pub fn failed(&self) -> bool {
        self.total.failed > 0
    }

    /// Totals over the runs.
    pub fn total(&self) -> &Total {
        &self.total
    }

    /// The figures of each run, in order.
    pub fn each(&self) -> &[OfSeed] {
        &self.each
    }

    /// The implementation as an addition to a name; empty for Squall's own.
    pub(super) fn with(&self) -> String {
        with_other(self.implementation)
    }
}

/// A line for each run that lost acknowledged writes.
pub(crate) fn lost_writes(runs: &[Figures], form: &Form<'_>) -> String {
    let mut page = Page::new(form);
    for run in runs {
        let name = format!("{}{}", run.scenario, with_other(run.implementation));
        run.lost_writes.iter().for_each(|lost| page.warning(&format!("{name}: {}.", lost.headline())));
    }
    page.text
}

/// A table with a row for each run.
pub fn table(runs: &[Figures], form: &Form<'_>) -> String {
    let mut page = Page::new(form);
    let wide = form.width >= WIDE + 12;
    let names =
        ["scenario", "with", "seed", "verdict", "elections", "failover", "leader", "clients", "digest"];
    let mut grid = Grid::with_head(names).numbers([2, 4, 5, 6, 7]);
    for run in runs {
        let digest = run.digest.to_string();
        let row = vec![
            run.scenario.clone(),
            run.implementation.name().to_owned(),
            run.seed.to_string(),
            run.verdict.to_string(),
            count(run.trial.elections),
            run.election_record.longest_failover().map_or("-".into(), super::elections::length),
            Share::of(OfSeed::new(run).with_leader()).text(),
            Share::availability(&run.service).text(),
            if wide { digest } else { digest[..8].to_owned() },
        ];
        grid.push_styled(row, [(3, verdict_style(run.verdict))]);
    }
    let has_others = runs.iter().any(|run| run.implementation.other().is_some());
    page.grid(if has_others { grid } else { grid.without(&[1]) });
    page.legend(&[
        "elections: how many were won. failover: the longest time to replace a leader.",
        "leader: the share of the run with a leader.",
        "clients: the share of operations that succeeded, or of the time with service if that is lower.",
        if wide {
            "digest: a hash of the whole run."
        } else {
            "digest: the first 8 digits of a hash of the whole run."
        },
    ]);
    page.text
}
