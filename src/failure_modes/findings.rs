//! Finds the setting that removes each weakness, and joins the rows that have the same one.
//!
//! The candidates are the settings that `explain` proposes for a row's worst run. Each has to pass that run
//! and the row's other failed runs. Those that cure most rows then have to pass fresh seeds of the row, and
//! **repeat each row of the table**, to look for rows that fail because of them.

use super::table::{Table, condensed};
use crate::experiment::{Budget, Runner};
use crate::remedy::Remedy;
use crate::remedy::propose::measures::remedies;
use crate::remedy::propose::suspects::usual_faults;
use serde::Serialize;
use squall_core::plan::{Implementation, Plan};
use squall_fuzzer::runner::{Progress, extended_report};
use squall_fuzzer::survival::{Outcome, Row, Subject, is_about_layout};
use squall_judges::report::RunVerdict;
use std::cmp::Reverse;

/// The search may take as many events as this many tables with one run of each stage.
const TABLES: u64 = 20;

/// Maximum number of a row's failed runs that are repeated.
const REPEATED: u64 = 6;

/// A remedy has to pass this many fresh runs of its row, of which at least this many fail without it. Any
/// change passes a run that fails rarely, by luck.
const FRESH_RUNS: usize = 20;
const FEWEST_FRESH_FAILURES: u64 = 5;

/// Maximum number of settings for one row that repeat the whole table.
const FINALISTS: usize = 3;

/// One weakness.
#[derive(Serialize)]
pub(crate) struct Finding {
    /// The rows that show it, the worst first.
    pub(crate) modes: Vec<String>,
    pub(super) remedy: Option<Cure>,
    /// Whether all settings were tried. If so and there is no remedy, none of them helps.
    pub(super) searched: bool,
}

/// A change of settings with which the rows of a finding pass.
#[derive(Clone, Serialize)]
pub(super) struct Cure {
    pub(super) with: String,
    pub(super) cost: String,
    /// The remedies of other findings that were in place when it was checked.
    pub(super) on_top_of: Vec<String>,
    /// Other changes that do as well.
    pub(super) alternatives: Vec<String>,
    /// The rows that passed, and fail with it.
    pub(super) breaks: Vec<String>,
    /// The scenario with it, if that was written.
    pub(super) file: Option<String>,
    #[serde(skip)]
    pub(super) remedy: Remedy,
}

impl Cure {
    /// All that its settings change.
    pub(super) fn changes(&self) -> Vec<String> {
        self.on_top_of.iter().chain([&self.with]).cloned().collect()
    }
}

/// The findings in these rows, the worst first. Remedies are searched only with a `runner`.
pub(crate) fn findings(
    subject: &Subject,
    table: &Table,
    rows: &[Row],
    runner: Option<Runner>,
) -> Vec<Finding> {
    let mut open: Vec<&Row> = rows.iter().filter(|row| row.fails_the_table()).collect();
    let mut findings = Vec::new();

    let sample = &table.runs[..table.runs.len().min(subject.seeds_for_all() as usize)];
    let mean_cost = sample.iter().map(|(_, run)| run.cost).sum::<u64>() / sample.len().max(1) as u64;
    let budget = Budget::new(mean_cost.saturating_mul(subject.seeds_for_all() * TABLES), mean_cost);
    let search = runner.map(|runner| Search { subject, rows, sample, runner: runner.within(budget) });
    let searched = search.and_then(|search| search.cure_all(&mut open, &mut findings)).unwrap_or_default();

    // Without a remedy, rows that fail in the same way are taken for one weakness.
    while let Some(&first) = open.first() {
        let way = |row: &Row| {
            let reason = row.reason.clone().filter(|_| row.verdict == RunVerdict::Expectation);
            (
                row.verdict,
                reason,
                row.recovery,
                (row.is_calm() || is_about_layout(&row.name)).then(|| row.name.clone()),
            )
        };
        let modes = open.extract_if(.., |row| way(row) == way(first)).map(|row| row.name.clone()).collect();
        findings.push(Finding { modes, remedy: None, searched: searched.contains(&first.name) });
    }
    findings.sort_by_key(|finding| rows.iter().position(|row| row.name == finding.modes[0]));
    findings
}

/// A setting would only hide a bug of the software. A cluster that fails without a fault needs `explain`,
/// and a weak layout needs other members.
fn is_curable(row: &Row, subject: &Subject) -> bool {
    let cluster = &subject.plan.cluster;
    let is_own = cluster.implementation == Implementation::Squall && cluster.raft.bug.is_none();
    !row.is_calm()
        && !row.assumed
        && !is_about_layout(&row.name)
        && (row.verdict == RunVerdict::Expectation || row.verdict == RunVerdict::Safety && is_own)
}

/// Its methods return `None` after an interrupt, or once the budget is spent.
struct Search<'a> {
    subject: &'a Subject,
    rows: &'a [Row],
    /// The runs that stand for the whole table.
    sample: &'a [(u64, Outcome)],
    runner: Runner,
}

impl Search<'_> {
    /// Takes the rows that a setting cures out of `open`. Each remedy builds on the earlier ones, so that the
    /// last one has all, and a row may need two. Returns the rows for which all settings were tried.
    fn cure_all(&self, open: &mut Vec<&Row>, findings: &mut Vec<Finding>) -> Option<Vec<String>> {
        let mut curable = Vec::new();
        for row in open.iter().filter(|row| is_curable(row, self.subject)) {
            if self.run(&self.fresh_seeds(row), &self.subject.plan)?.total.failed >= FEWEST_FRESH_FAILURES {
                curable.push(row.name.clone());
            }
        }

        let mut applied: Vec<Remedy> = Vec::new();
        let mut hopeless: Vec<&str> = Vec::new();
        while let Some(&row) =
            open.iter().find(|row| curable.contains(&row.name) && !hopeless.contains(&&*row.name))
        {
            let settings = applied.last().map_or(&self.subject.plan, |last| &last.measure.plan);
            let Some((mut cure, modes)) = self.cure(row, open, settings)? else {
                hopeless.push(&row.name);
                continue;
            };

            open.retain(|row| !modes.contains(&row.name));

            // A further change of the same setting takes the place of the earlier one.
            let stays = |earlier: &Remedy| !earlier.is_like(&cure.remedy);
            cure.on_top_of =
                applied.iter().filter(|one| stays(one)).map(|one| one.measure.name.clone()).collect();
            if cure.breaks.is_empty() {
                applied.retain(stays);
                applied.push(cure.remedy.clone());
                hopeless.clear();
            }
            findings.push(Finding { modes, remedy: Some(cure), searched: true });
        }
        Some(curable)
    }

    fn fresh_seeds(&self, row: &Row) -> Vec<u64> {
        self.subject.fresh_seeds_like(row.seeds[0]).take(FRESH_RUNS).collect()
    }

    /// The best change of `settings` for a row, if there is one, and the `open` rows that it cures.
    fn cure(&self, row: &Row, open: &[&Row], settings: &Plan) -> Option<Option<(Cure, Vec<String>)>> {
        let mut seeds: Vec<u64> = self.sample.iter().map(|(seed, _)| *seed).collect();
        seeds.extend(open.iter().flat_map(|row| failed_seeds(row)));
        seeds.extend(self.fresh_seeds(row));
        seeds.sort_unstable();
        seeds.dedup();

        let mut found: Vec<(Cure, Vec<String>)> = Vec::new();
        for remedy in self.finalists(row, open, settings)? {
            let after = match self.run(&seeds, &remedy.measure.plan) {
                Some(table) => self.subject.rows(&table.runs, &[]),
                None if found.is_empty() => return None,
                None => break,
            };
            let fails = |name: &String| after.iter().any(|row| row.name == *name && row.fails_the_table());
            if fails(&row.name) {
                continue;
            }

            let passed =
                self.rows.iter().filter(|row| !row.accepted && open.iter().all(|weak| weak.name != row.name));
            let cure = Cure {
                with: remedy.measure.name.clone(),
                cost: remedy.cost.words(),
                on_top_of: Vec::new(),
                alternatives: Vec::new(),
                breaks: passed.map(|row| row.name.clone()).filter(fails).collect(),
                file: None,
                remedy,
            };
            let cured = open.iter().filter(|row| !row.is_calm() && !fails(&row.name));
            found.push((cure, cured.map(|row| row.name.clone()).collect()));
        }

        found.sort_by_key(|(cure, cured)| (cure.breaks.len(), Reverse(cured.len())));
        let mut found = found.into_iter();
        Some(found.next().map(|(best, cured)| {
            let equals = found.filter(|(other, rows)| other.breaks == best.breaks && *rows == cured);
            (Cure { alternatives: equals.map(|(other, _)| other.with).collect(), ..best }, cured)
        }))
    }

    /// The candidates that pass the failed runs of a row, and the worst runs of most other `open` rows.
    fn finalists(&self, row: &Row, open: &[&Row], settings: &Plan) -> Option<Vec<Remedy>> {
        let worst_runs: Vec<u64> = open.iter().map(|row| row.seeds[0]).collect();
        let mut passed: Vec<(Remedy, u64)> = Vec::new();
        for remedy in self.candidates(row, settings) {
            let failures = |seeds: &[u64]| Some(self.run(seeds, &remedy.measure.plan)?.total.failed);
            if failures(&row.seeds[..1])? > 0 || failures(&failed_seeds(row)[1..])? > 0 {
                continue;
            }
            let left = failures(&worst_runs)?;
            if !passed.iter().any(|(cheaper, its_left)| remedy.repeats(cheaper) && *its_left <= left) {
                passed.push((remedy, left));
            }
        }
        passed.sort_by_key(|(_, left)| *left);
        Some(passed.into_iter().map(|(remedy, _)| remedy).take(FINALISTS).collect())
    }

    /// The changes of settings that may help in the worst run of a row, the cheapest first.
    fn candidates(&self, row: &Row, settings: &Plan) -> Vec<Remedy> {
        let plan = self.subject.draw(row.seeds[0], settings).plan;
        let report = extended_report(&plan);
        let mut all = remedies(&plan, &report, &usual_faults(&[&report]));

        // With other members or another leader, the same faults would be another test.
        let stage = |plan: &Plan| (plan.faults.clone(), plan.cluster.voters, plan.cluster.first_leader);
        all.retain(|remedy| !remedy.is_aimed() && stage(&remedy.measure.plan) == stage(&plan));

        // A drawn run may have cut the clients of a site off with it.
        for remedy in &mut all {
            remedy.measure.plan.extras.own_links = settings.extras.own_links;
        }
        all.sort_by_key(|remedy| remedy.cost.order());
        all
    }

    fn run(&self, seeds: &[u64], settings: &Plan) -> Option<Table> {
        let subject = self.subject;
        let run = |index: u64| {
            let seed = seeds[index as usize];
            condensed(subject.judge(subject.draw(seed, settings), seed))
        };
        let bar = |runs| Progress::of_stage("trying settings", runs);

        let mut table = Table::default();
        self.runner.each(seeds.len() as u64, bar, run, |_, (sample, outcome)| {
            self.runner.budget.spend(outcome.cost);
            table.add(&sample, outcome);
        })?;
        (self.runner.budget.left() > 0).then_some(table)
    }
}

/// The seeds of the worst runs of a row that failed.
fn failed_seeds(row: &Row) -> &[u64] {
    &row.seeds[..row.failed.min(REPEATED) as usize]
}
