//! Finds the changes that help some rows, and proves their gain.
//!
//! Candidates race on ever more runs of these rows, and the worse half drops out after each round. A finalist
//! then has to prove its gain on fresh seeds.

use super::change::Candidate;
use super::runs::{Runs, Sample};
use crate::experiment::{Figure, Trial, Trials};
use crate::explain::remedy::search::ranking::in_order;
use crate::explain::remedy::search::rounds::rounds;
use crate::explain::remedy::{FRESH_SEEDS, Goal};
use squall_fuzzer::failure_modes::{Course, Demand, Row, Testbed};
use std::iter::zip;

/// Maximum number of runs for one comparison. Failures that are too rare to show in these get no remedy.
pub(super) const RUNS_OF_PROOF: u64 = 320;
const RUNS_OF_RACE: u64 = 120;

/// Each candidate first repeats at least this many failed runs, if the rows have them.
const WORST_RUNS: usize = 4;

/// An outage that is this many times the typical one has another cause than bad luck with the timers.
const HEIGHT_OF_CLIFF: u64 = 4;

/// Candidates begin to drop out, and the race ends, once these numbers of runs fail without a change.
const FAILURES_TO_DROP: u64 = 3;
const TELLING_FAILURES: u64 = 8;

/// This many candidates stay in the race to its end.
const FINALISTS: usize = 4;

/// A change with which as many runs fail has to save clients this share of their loss.
pub(super) const WORTHWHILE: f64 = 0.2;

/// The probability that luck alone proves a gain. It is small, since a search asks many times.
const ERROR: f64 = 0.01;

/// The expectations that shorter outages make easier to meet.
const GOALS_ABOUT_OUTAGES: [&str; 3] = ["Downtime", "Availability", "LeaderWithin"];

/// What a change has to improve.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Aim {
    /// Fewer runs fail, or rows that rarely fail stay further from the goal's limit.
    Goal,
    /// Clients lose less.
    Service,
}

/// A change that has proved to help.
pub(super) struct Step {
    pub(super) candidate: Candidate,
    pub(super) aim: Aim,
    /// The tests in which it gains, and the number of runs that proved it.
    pub(super) tests: Vec<u64>,
    pub(super) runs: u64,
}

/// The race of some candidates for some rows.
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
        testbed: &'a Testbed,
        rows: &[&'a Row],
        runs: &Runs<'_>,
    ) -> Option<Self> {
        let sample = runs.sample(testbed, rows);
        let mut present = Trials::default();
        let promising = promising(candidates, testbed, rows, runs)?;
        let mut field = Vec::from_iter(promising.into_iter().map(|candidate| (candidate, Trials::default())));

        for round in rounds(0..RUNS_OF_RACE, sample.size(FRESH_SEEDS)) {
            if field.is_empty() || round.start >= 2 * FRESH_SEEDS && present.failed() >= TELLING_FAILURES {
                break;
            }

            runs.extend(&mut present, &sample, testbed, round.end)?;
            for (candidate, trials) in &mut field {
                runs.extend(trials, &sample, &candidate.testbed, round.end)?;
            }

            field.retain(|(_, trials)| !trials.do_net_harm(&present, Goal::PASS));
            field = in_order(field, |candidate| &candidate.change.remedy, &present, Goal::PASS);

            // Pre-vote without check-quorum lets a deaf leader stay, so both together come first.
            field.sort_by_key(|(Candidate { change, testbed }, _)| {
                let raft = &testbed.plan.cluster.raft;
                !(change.is_standard_defence() && raft.pre_vote && raft.check_quorum)
            });

            // While hardly a run has failed, the order says little about who would pass.
            if present.failed() >= FAILURES_TO_DROP {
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
    ) -> Option<Step> {
        let testbed = self.sample.testbed;
        let figure = aim.figure(testbed);

        let (mut tests, mut counts_figure) = (Vec::new(), false);
        for row in &self.rows {
            for test in testbed.tests_of(row.id) {
                let [before, after] = [&self.present, trials].map(|all| self.sample.runs_of(test, all));
                let falls = aim.counts_figure_in(row)
                    && aim.allows_failures(&before, &after)
                    && after.mean(figure) < before.mean(figure) * (1.0 - WORTHWHILE);
                if falls || aim == Aim::Goal && after.failed() < before.failed() {
                    tests.push(test);
                    counts_figure |= falls;
                }
            }
        }
        if tests.is_empty() {
            return None;
        }

        let fresh = runs.sample_of_tests(testbed, tests);
        let runs = runs_to_prove(candidate, &fresh, counts_figure.then_some(aim), runs)?;
        Some(Step { candidate: candidate.clone(), aim, tests: fresh.tests, runs })
    }
}

impl Aim {
    /// The figure that has to fall where as many runs fail.
    pub(super) fn figure(self, testbed: &Testbed) -> Figure {
        match self {
            Self::Service => Trial::loss,
            Self::Goal if testbed.goal.error_budget(testbed.schedule).is_some() => Trial::unavailable,
            Self::Goal => Trial::longest_unserved,
        }
    }

    /// Whether that figure says anything about a row's trouble.
    fn counts_figure_in(self, row: &Row) -> bool {
        let limits_outages = |demand: &Demand| GOALS_ABOUT_OUTAGES.iter().any(|kind| demand.is_goal_of(kind));
        let misses_goal = row.failures.missed.iter().any(|missed| limits_outages(&missed.demand));

        match self {
            Self::Goal => misses_goal && fails_rarely(row) && !is_cliff(row),
            Self::Service => row.impact.course < Course::Down || !is_cliff(row),
        }
    }

    /// Whether few enough runs fail with a change for that figure to count.
    fn allows_failures(self, before: &Trials, after: &Trials) -> bool {
        after.failed() <= if self == Self::Goal { before.failed() / 4 } else { before.failed() }
    }
}

/// The candidates that gain in one of the worst runs of these rows. That is cheap to see, but may be luck.
fn promising(
    candidates: &[Candidate],
    testbed: &Testbed,
    rows: &[&Row],
    runs: &Runs<'_>,
) -> Option<Vec<Candidate>> {
    let each = WORST_RUNS.div_ceil(rows.len());
    let worst = |row: &&Row| row.seeds[..(row.failed as usize).clamp(1, each)].to_vec();
    let seeds: Vec<u64> = rows.iter().flat_map(worst).collect();
    let present = runs.of_seeds(&seeds, testbed, testbed)?;

    let gains = |(before, after): (&Trial, &Trial)| {
        after.passes() && !before.passes()
            || (after.loss() as f64) < before.loss() as f64 * (1.0 - WORTHWHILE)
    };
    let mut promising = Vec::new();
    for candidate in candidates {
        if zip(&present.0, &runs.of_seeds(&seeds, testbed, &candidate.testbed)?.0).any(gains) {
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
        runs.extend(&mut before, sample, sample.testbed, round.end)?;
        runs.extend(&mut after, sample, &candidate.testbed, round.end)?;

        let figure =
            aim.filter(|aim| aim.allows_failures(&before, &after)).map(|aim| aim.figure(sample.testbed));
        let (falls, may_fall) = figure.map_or((false, false), |figure| {
            let (change, least_gain) = (after.change_from(&before, figure), before.mean(figure) * WORTHWHILE);
            (change.fell(least_gain, ERROR), -change.difference() > least_gain)
        });

        // A drastic change needs a large gain.
        let least_cured = if candidate.change.remedy.cost.is_last_resort() { 0.5 } else { WORTHWHILE };
        let fails_less = (after.failed() as f64) < before.failed() as f64 * (1.0 - least_cured);
        if falls || fails_less && after.fail_less(&before, ERROR) {
            return Some(round.end);
        }

        let is_too_early =
            aim != Some(Aim::Service) && round.end < RUNS_OF_PROOF / 4 && before.failed() < FAILURES_TO_DROP;
        if !(fails_less || may_fall || is_too_early) {
            break;
        }
    }
    None
}

/// Whether a row fails too seldom on fresh seeds for a race to tell its candidates apart. To see that takes
/// the runs of one candidate.
pub(super) fn is_too_rare_to_race(row: &Row, testbed: &Testbed, runs: &Runs<'_>) -> bool {
    let (sample, mut trials) = (runs.sample(testbed, &[row]), Trials::default());
    rounds(0..RUNS_OF_RACE, sample.size(FRESH_SEEDS)).all(|round| {
        runs.extend(&mut trials, &sample, testbed, round.end).is_some() && trials.failed() < FAILURES_TO_DROP
    })
}

/// Whether a few runs of a row are far worse than the others. To improve those others does nothing for them.
fn is_cliff(row: &Row) -> bool {
    row.impact.worst_outage_ns / HEIGHT_OF_CLIFF > row.impact.typical_outage_ns
}

/// Whether at most a quarter of a row's runs fail.
pub(super) const fn fails_rarely(row: &Row) -> bool {
    row.failed * 4 <= row.runs
}
