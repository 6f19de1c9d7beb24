//! Makes the runs that show which changes help some rows. `gain` judges them.
//!
//! Candidates get ever more runs of these rows, and the worse half drops out after each round. A finalist
//! then has to prove its gain on fresh seeds.

use super::change::Candidate;
use super::gain::{Aim, FEWEST_FAILURES, Gain, Proof, RUNS_OF_PROOF, gains_in_run, proof};
use super::runs::{Runs, Sample};
use squall_experiment::Trials;
use squall_explain::remedy::search::goal::does_net_harm;
use squall_explain::remedy::search::ranking::in_order;
use squall_explain::remedy::search::rounds::rounds;
use squall_explain::remedy::{FRESH_SEEDS, Goal};
use squall_failure_modes::{ClusterUnderTest, Row};
use std::iter::zip;

/// Maximum number of runs for each candidate.
const RUNS_OF_SCREENING: u64 = 120;

/// Each candidate first repeats at least this many failed runs, if the rows have them.
const WORST_RUNS: usize = 4;

/// The screening ends once this many runs fail without a change.
const TELLING_FAILURES: u64 = 8;

/// This many candidates stay to the end.
const FINALISTS: usize = 4;

/// A change that has proved to help.
pub(super) struct ProvedChange {
    pub(super) candidate: Candidate,

    /// The tests in which it gains, and the number of runs that proved it.
    pub(super) tests: Vec<u64>,
    pub(super) runs: u64,
}

/// The runs of some candidates for some rows.
pub(super) struct Screening<'a> {
    rows: Vec<&'a Row>,
    sample: Sample<'a>,
    /// The runs without a change.
    present: Trials,
    /// The best comes first.
    pub(super) finalists: Vec<(Candidate, Trials)>,
}

impl<'a> Screening<'a> {
    pub(super) fn new(
        candidates: &[Candidate],
        under_test: &'a ClusterUnderTest,
        rows: &[&'a Row],
        runs: &Runs<'_>,
    ) -> Option<Self> {
        let sample = runs.sample(under_test, rows);
        let mut present = Trials::default();
        let promising = promising(candidates, under_test, rows, runs)?;
        let mut field = Vec::from_iter(promising.into_iter().map(|candidate| (candidate, Trials::default())));

        for round in rounds(0..RUNS_OF_SCREENING, sample.size(FRESH_SEEDS)) {
            // No candidate can do better than one that has cured every failure so far.
            let Some((_, of_best)) = field.first() else { break };
            let telling = if of_best.failed() == 0 { FEWEST_FAILURES } else { TELLING_FAILURES };
            if round.start >= 2 * FRESH_SEEDS && present.failed() >= telling {
                break;
            }

            runs.extend(&mut present, &sample, under_test, round.end)?;
            for (candidate, trials) in &mut field {
                runs.extend(trials, &sample, &candidate.under_test, round.end)?;
            }

            field.retain(|(_, trials)| !does_net_harm(trials, &present, Goal::PASS));
            field = in_order(field, |candidate| &candidate.change.remedy, &present, Goal::PASS);

            // Pre-vote without check-quorum lets a deaf leader stay, so both together come first.
            field.sort_by_key(|(Candidate { change, under_test }, _)| {
                let raft = &under_test.plan.cluster.raft;
                !(change.is_standard_defence() && raft.pre_vote && raft.check_quorum)
            });

            // While hardly a run has failed, the order says little about who would pass.
            if present.failed() >= FEWEST_FAILURES {
                field.truncate(FINALISTS.max(field.len() / 2));
            }
        }
        field.truncate(FINALISTS);
        Some(Self { rows: rows.into(), sample, present, finalists: field })
    }

    /// The step with one of its finalists, if fresh seeds show that it gains.
    pub(super) fn proved(
        &self,
        (candidate, trials): &(Candidate, Trials),
        aim: Aim,
        runs: &Runs<'_>,
    ) -> Option<ProvedChange> {
        let under_test = self.sample.under_test;
        let figure = aim.figure(under_test);

        let (mut tests, mut counts_figure) = (Vec::new(), false);
        for row in &self.rows {
            for test in under_test.tests_of(row.id) {
                let [before, after] = [&self.present, trials].map(|all| self.sample.runs_of(test, all));
                if let Some(gain) = aim.gain_in(row, figure, &before, &after) {
                    tests.push(test);
                    counts_figure |= gain == Gain::LowerFigure;
                }
            }
        }
        if tests.is_empty() {
            return None;
        }

        let fresh = runs.sample_of_tests(under_test, tests);
        let runs = runs_to_prove(candidate, &fresh, counts_figure.then_some(aim), runs)?;
        Some(ProvedChange { candidate: candidate.clone(), tests: fresh.tests, runs })
    }
}

/// The candidates that gain in one of the worst runs of these rows. That is cheap to see, but may be luck.
fn promising(
    candidates: &[Candidate],
    under_test: &ClusterUnderTest,
    rows: &[&Row],
    runs: &Runs<'_>,
) -> Option<Vec<Candidate>> {
    let each = WORST_RUNS.div_ceil(rows.len());
    let worst = |row: &&Row| row.seeds[..(row.failed as usize).clamp(1, each)].to_vec();
    let seeds: Vec<u64> = rows.iter().flat_map(worst).collect();
    let present = runs.of_seeds(&seeds, under_test, under_test)?;

    let mut promising = Vec::new();
    for candidate in candidates {
        if zip(&present.0, &runs.of_seeds(&seeds, under_test, &candidate.under_test)?.0)
            .any(|(before, after)| gains_in_run(before, after))
        {
            promising.push(candidate.clone());
        }
    }
    Some(promising)
}

/// The number of fresh runs after which clearly fewer fail, or the figure of an `aim` clearly falls; `None`
/// if neither happens.
fn runs_to_prove(
    candidate: &Candidate,
    sample: &Sample<'_>,
    aim: Option<Aim>,
    runs: &Runs<'_>,
) -> Option<u64> {
    let (mut before, mut after) = (Trials::default(), Trials::default());
    for round in rounds(0..RUNS_OF_PROOF, sample.size(2 * FRESH_SEEDS)) {
        runs.extend(&mut before, sample, sample.under_test, round.end)?;
        runs.extend(&mut after, sample, &candidate.under_test, round.end)?;

        let aim = aim.map(|aim| (aim, aim.figure(sample.under_test)));
        match proof(&before, &after, aim, candidate.change.remedy.cost.is_last_resort()) {
            Proof::Shown => return Some(round.end),
            Proof::Open => {}
            Proof::Refuted => break,
        }
    }
    None
}

/// Whether a row fails too seldom on fresh seeds for a screening to tell its candidates apart. To see that
/// takes the runs of one candidate.
pub(super) fn is_too_rare_to_screen(row: &Row, under_test: &ClusterUnderTest, runs: &Runs<'_>) -> bool {
    let (sample, mut trials) = (runs.sample(under_test, &[row]), Trials::default());
    rounds(0..RUNS_OF_SCREENING, sample.size(FRESH_SEEDS)).all(|round| {
        runs.extend(&mut trials, &sample, under_test, round.end).is_some()
            && trials.failed() < FEWEST_FAILURES
    })
}
