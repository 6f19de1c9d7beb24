//! Sums up the runs that were drawn for each row.

use super::fill::Table;
use super::row_figures::RowFigures;
use super::row_impact::{Normal, RowImpact, ServiceGrade};
use super::standing::{Excuse, Excuses, Failures, RowStatus};
use super::thinning::Loads;
use crate::cluster::demand::Demand;
use crate::draw::cluster_under_test::ClusterUnderTest;
use crate::modes::row_id::RowId;
use crate::run::impact::Margin;
use crate::run::measurement::{Measurement, values_by_figure};
use crate::run::observation::Observation;
use crate::run::stale_reads::StaleReads;
use squall_core::plan::{Action, Plan};
use squall_core::statistics::{Interval, Z_95};
use squall_core::time::{Duration, Time};
use squall_judges::RunVerdict;
use std::cmp::Reverse;

/// The runs with one failure mode.
#[derive(Clone, Debug)]
pub struct Row {
    pub id: RowId,
    /// The size and the length of its fault, in words. None without a fault, or if that is not known.
    pub size: Option<String>,
    pub runs: u64,
    /// How many of these had only a part of the load. They all passed, and are in no figure.
    pub thin_runs: u64,
    pub failed: u64,
    pub failures: Failures,
    pub standing: RowStatus,
    /// The reason for the verdict of the worst run.
    pub reason: Option<String>,
    pub stale_reads: Option<StaleReads>,
    pub impact: RowImpact,
    pub of_all_clients: RowFigures,
    /// The figures of its runs with a long fault, for comparisons.
    pub measurements: Vec<Measurement<Vec<u64>>>,
    /// If it passes: the share of runs that may still fail, with 95 % confidence.
    pub may_still_fail: Option<f64>,
    /// Whether it is the file as it is written, and fails with the seed that it names.
    pub fails_own_seed: bool,
    /// Whether a run took more than half of what the goal allows.
    pub near_limit: bool,
    /// The two modes in its worst run, if that has two.
    pub pair: Vec<RowId>,
    /// The sites that were lost, the worst first.
    pub(crate) sites: Vec<String>,
    /// The scenario that repeats the worst run, if it was written.
    pub file: Option<String>,
    /// The seeds of its runs with the full load, the worst first. A saved row has none.
    pub seeds: Vec<u64>,
    pub(crate) end_of_worst_run: Time,
}

/// The failures of each row that has runs.
pub(crate) struct FailuresByRow(Vec<(RowId, Failures)>);

/// What a row needs to know of the rest of its table.
struct Context<'a> {
    excuses: &'a Excuses,
    calm: Failures,
    normal: Normal,
    under_test: &'a ClusterUnderTest,
}

impl FailuresByRow {
    pub(crate) fn new(runs: &[(u64, Observation)]) -> Self {
        let own =
            |row: RowId| runs.iter().map(|(_, run)| run).filter(move |run| run.row == row && !run.is_thin);
        let tested = RowId::all().filter(|row| own(*row).next().is_some());
        Self(tested.map(|row| (row, Failures::of_runs(own(row)))).collect())
    }

    /// Whether a run counts for its row.
    pub(crate) fn admit(&self, run: &Observation, excuses: &Excuses) -> bool {
        run.row != RowId::TwoFaults || self.admit_pair(&run.modes, &Failures::of_runs([run]), excuses)
    }

    pub(crate) fn admit_pair(&self, modes: &[RowId], pair: &Failures, excuses: &Excuses) -> bool {
        excuses.is_news(pair, &Vec::from_iter(modes.iter().map(|mode| (*mode, self.get(*mode)))))
    }

    fn get(&self, row: RowId) -> Option<&Failures> {
        self.0.iter().find(|(id, _)| *id == row).map(|(_, failures)| failures)
    }
}

impl Table {
    /// The rows of its runs, the worst first.
    pub fn rows(&self, under_test: &ClusterUnderTest, excuses: &Excuses) -> Vec<Row> {
        let runs = &self.runs;
        let failures = FailuresByRow::new(runs);
        let context = Context {
            excuses,
            calm: failures
                .get(RowId::NoFault)
                .filter(|_| under_test.is_asked(RowId::NoFault))
                .cloned()
                .unwrap_or_default(),
            normal: Normal::new(runs),
            under_test,
        };

        let mut rows = Vec::new();
        for id in RowId::all().filter(|id| under_test.is_asked(*id)) {
            let own = self.all_runs().filter(|(_, run)| run.row == id && failures.admit(run, excuses));
            rows.extend(Row::new(id, own.collect(), &context));
        }
        rows.sort_by_key(|row| {
            let weakness = row.is_weak().then_some((row.verdict(), !row.failures.is_assumed, row.is_calm()));
            Reverse((weakness, !row.id.rules_out_service(), row.impact.course, row.impact.worst_outage_ns))
        });
        rows
    }
}

impl Row {
    /// None without runs.
    fn new(id: RowId, mut runs: Vec<&(u64, Observation)>, context: &Context<'_>) -> Option<Self> {
        let under_test = context.under_test;
        let (goal, schedule) = (&under_test.goal, under_test.schedule);
        let thin_passes = |test: u64| {
            let own = runs.iter().filter(|(seed, _)| seed % under_test.seeds_per_round() == test);
            Loads::new(own.map(|(_, run)| run)).further_passes().len() as u64
        };
        let thin_runs: u64 = under_test.tests_of(id).into_iter().map(thin_passes).sum();
        runs.retain(|(_, run)| !run.is_thin);

        let has_long = runs.iter().any(|(_, run)| !run.is_short);
        let long: Vec<&Observation> =
            runs.iter().map(|(_, run)| run).filter(|run| !run.is_short || !has_long).collect();

        // The worst run is the one to replay, so it should fail by what the row tests.
        let is_own_seed = |seed: u64| id == RowId::AsWritten && seed == under_test.scenario.seed;
        runs.sort_by_key(|(seed, run)| {
            let is_to_the_point = !run.result.fails_by_cold_start() && !run.fails_without_fault();
            let harm = run.impact.as_ref().map(|impact| (impact.outage_ns, impact.lost_ns));
            let figures = run.of_all_clients;
            let has_stale_read = run.stale_reads.as_ref().is_some_and(|reads| reads.seen);
            let kind = (
                run.gravity(),
                run.failed() && is_own_seed(*seed),
                is_to_the_point,
                figures.recovery,
                has_stale_read,
            );
            Reverse((kind, harm, figures.longest_outage_ns))
        });
        let all: Vec<&Observation> = runs.iter().map(|(_, run)| run).collect();
        let worst = all.first()?;

        let mut sites = Vec::new();
        for site in all.iter().filter_map(|run| run.site.clone()) {
            if !sites.contains(&site) {
                sites.push(site);
            }
        }

        let of_all_clients = RowFigures::new(&all, &long)?;
        let mut failures = Failures::of_runs(all.iter().copied());
        if let Some(anyway) = context.normal.longest_outage_ns.filter(|_| id.is_judged_during_fault()) {
            let added = of_all_clients.typical_outage_ns.saturating_sub(anyway);
            failures.blame_faults_for(added, |demand| goal.allowed_outage(demand, schedule));
        }

        // `squall run` makes only this run, so no other can give the file a pass.
        let own_run = runs.iter().find(|(seed, _)| is_own_seed(*seed)).map(|(_, run)| run);
        let deciding = own_run.filter(|run| !worst.failed() && run.result.verdict != RunVerdict::Pass);
        failures.verdict = deciding.map_or(failures.verdict, |run| run.result.verdict);

        let standing = context.excuses.standing(id, &failures, &context.calm);
        let passes = all.iter().filter(|run| run.result.verdict == RunVerdict::Pass).count() as u64;
        let impact = RowImpact::new(&all, &long, &context.normal, goal.error_budget(schedule));
        let observed = Duration::from_nanos(worst.impact.as_ref().map_or(0, |run| run.observed_ns));
        Some(Self {
            id,
            size: under_test.size_of(id).filter(|_| worst.has_fixed_sizes()),
            stale_reads: all.iter().filter_map(|run| run.stale_reads.clone()).max(),
            runs: all.len() as u64 + thin_runs,
            thin_runs,
            failed: all.iter().filter(|run| run.failed()).count() as u64,
            failures,
            standing,
            reason: deciding.unwrap_or(worst).result.reason.clone(),
            impact: impact.unwrap_or_else(|| of_all_clients.estimated_impact()),
            of_all_clients,
            measurements: values_by_figure(&long),
            may_still_fail: (standing == RowStatus::Passes)
                .then(|| Interval::of_rate(0, passes + thin_runs, Z_95).high),
            fails_own_seed: own_run.is_some_and(Observation::failed),
            near_limit: all.iter().flat_map(|run| &run.impact).any(|run| run.margin == Margin::Narrow),
            pair: if worst.modes.len() > 1 { worst.modes.clone() } else { Vec::new() },
            sites,
            file: None,
            seeds: runs.iter().map(|(seed, _)| *seed).collect(),
            end_of_worst_run: under_test.schedule.start + observed,
        })
    }

    /// The verdict of its worst run.
    pub const fn verdict(&self) -> RunVerdict {
        self.failures.verdict
    }

    /// Whether a run failed, with or without an excuse.
    pub const fn is_weak(&self) -> bool {
        matches!(self.standing, RowStatus::Fails | RowStatus::Excused(_))
    }

    pub fn fails_the_table(&self) -> bool {
        self.standing == RowStatus::Fails
    }

    pub fn is_accepted(&self) -> bool {
        self.standing == RowStatus::Excused(Excuse::Accepted)
    }

    /// Whether it rests on an assumed capacity, and so decides nothing.
    pub fn only_informs(&self) -> bool {
        self.failures.only_inform()
    }

    /// Whether its failed runs all miss the goal only before the end of the warm-up.
    pub fn fails_by_cold_start(&self) -> bool {
        self.verdict() == RunVerdict::Expectation
            && self.failures.missed.iter().all(|missed| missed.demand.is_of_cold_start())
    }

    /// Whether it shows that the cluster fails without a fault even after its warm-up.
    pub fn fails_without_fault(&self) -> bool {
        self.is_calm() && self.is_weak() && !self.fails_by_cold_start()
    }

    /// Whether other sites were lost in its runs, but not this one.
    pub(crate) fn lacks_site(&self, site: &str) -> bool {
        !self.sites.is_empty() && self.sites.iter().all(|lost| lost != site)
    }

    /// Whether service returned in all its runs, but a member did not catch up in some.
    pub fn leaves_member_behind(&self) -> bool {
        self.failures.count(&Demand::CatchUp) > 0 && self.failures.count(&Demand::Recovery) == 0
    }

    /// Whether it meets the goal, although normal service does not return while its fault lasts.
    pub fn is_degraded(&self) -> bool {
        self.standing == RowStatus::Passes
            && self.impact.course >= ServiceGrade::Degraded
            && !self.id.rules_out_service()
            && !self.is_as_written()
    }

    /// The plan of its worst run, for the `under_test` of its table or for a `variant` of that.
    pub fn worst_run(&self, under_test: &ClusterUnderTest, variant: &ClusterUnderTest) -> Plan {
        if self.is_as_written() {
            return variant.draw_as_written(self.seeds[0]).plan;
        }
        under_test
            .draw_for(variant, self.seeds[0], under_test.schedule.covering(variant.schedule))
            .whole_run(self.may_fail_late())
    }

    /// The same without a long calm rest. That has the same events, but a stricter goal of availability.
    pub fn beginning_of_worst_run(&self, under_test: &ClusterUnderTest, variant: &ClusterUnderTest) -> Plan {
        if self.is_as_written() {
            return self.worst_run(under_test, variant);
        }
        let schedule =
            under_test.schedule.covering(variant.schedule).without_rest_after(self.end_of_worst_run);
        under_test.draw_for(variant, self.seeds[0], schedule).whole_run(self.may_fail_late())
    }

    /// Whether its servers make no write durable.
    pub fn lacks_fsync(&self, under_test: &ClusterUnderTest) -> bool {
        self.worst_run(under_test, under_test).actions().any(|action| matches!(action, Action::LoseFlush(_)))
    }

    /// Whether a run may have failed only in the time that members get to catch up.
    fn may_fail_late(&self) -> bool {
        self.verdict() > RunVerdict::Expectation
            || self.failures.missed.iter().any(|missed| missed.demand.may_be_missed_late())
    }

    pub fn is_of_pairs(&self) -> bool {
        self.id == RowId::TwoFaults
    }

    pub fn is_calm(&self) -> bool {
        self.id == RowId::NoFault
    }

    pub fn is_as_written(&self) -> bool {
        self.id == RowId::AsWritten
    }

    pub fn is_harmless(&self) -> bool {
        let RowImpact { course, served, .. } = self.impact;
        self.standing == RowStatus::Passes && course == ServiceGrade::Unaffected && served > 0.99
    }
}
