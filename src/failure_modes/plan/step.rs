//! Chooses the best single change for some rows that fail.
//!
//! Candidates race on ever more runs of these rows, and the worse half drops out after each round. The best
//! then has to prove its gain on fresh seeds, and must not harm the table as a whole.

use super::change::Candidate;
use super::runs::{Runs, Sample};
use crate::experiment::{Trial, Trials};
use crate::remedy::search::ranking::in_order;
use crate::remedy::search::rounds::rounds;
use crate::remedy::{FRESH_SEEDS, Goal};
use squall_fuzzer::failure_modes::{Course, Row, Subject};

/// Maximum number of runs for one comparison. Failures that are too rare to show in these get no remedy.
pub(super) const RUNS_OF_PROOF: u64 = 480;

/// Each candidate first repeats at least this many failed runs, if the rows have them.
const WORST_RUNS: usize = 4;

/// An outage that is this many times the typical one has another cause than bad luck with the timers.
const HEIGHT_OF_CLIFF: u64 = 4;

/// Candidates begin to drop out, and the race ends, once these numbers of runs fail without a change.
const FAILURES_TO_DROP: u64 = 3;
const TELLING_FAILURES: u64 = 10;

/// This many candidates stay in the race to its end.
const FINALISTS: usize = 4;

/// A change with which as many runs fail has to save clients this share of their loss.
pub(super) const WORTHWHILE: f64 = 0.2;

/// The probability that luck alone proves a gain. It is small, since a search asks many times.
const ERROR: f64 = 0.01;

/// The best change.
pub(super) struct Step {
    pub(super) candidate: Candidate,
    /// The tests in which it gains, and the number of runs that proved it.
    pub(super) tests: Vec<u64>,
    pub(super) runs: u64,
}

/// The candidates that gain in one of the worst runs of these rows. That is cheap to see, but may be luck.
pub(super) fn promising(
    candidates: Vec<Candidate>,
    subject: &Subject,
    weak: &[&Row],
    runs: &Runs<'_>,
) -> Option<Vec<Candidate>> {
    let each = WORST_RUNS.div_ceil(weak.len());
    let failed = |row: &&Row| row.seeds[..each.min(row.failed as usize)].to_vec();
    let seeds: Vec<u64> = weak.iter().flat_map(failed).collect();
    let present = runs.of_seeds(&seeds, subject, subject)?;

    let mut promising = Vec::new();
    for candidate in candidates {
        let trials = runs.of_seeds(&seeds, subject, &candidate.subject)?;
        if present.0.iter().zip(&trials.0).any(|(before, after)| after.passes() || gains(before, after)) {
            promising.push(candidate);
        }
    }
    Some(promising)
}

/// The best of these changes for the `weak` rows among `all`; `None` if none proves to help.
pub(super) fn best(
    candidates: Vec<Candidate>,
    subject: &Subject,
    weak: &[&Row],
    all: &[Row],
    runs: &Runs<'_>,
) -> Option<Step> {
    let sample = runs.sample(subject, weak);
    let (present, finalists) = race(candidates, &sample, runs)?;

    let gradual: Vec<u64> =
        weak.iter().filter(|row| !is_cliff(row)).flat_map(|row| subject.tests_of(row.id)).collect();
    let everywhere = runs.sample_of_all(subject, all);
    let (mut usual, count) = (Trials::default(), everywhere.size(FRESH_SEEDS));
    for (candidate, trials) in finalists {
        // Only passes are worth a drastic change.
        let counts_loss_in = if candidate.change.remedy.cost.is_last_resort() { &[] } else { &gradual[..] };
        let tests = tests_with_gain(&sample, &present, &trials, counts_loss_in);
        if tests.is_empty() {
            continue;
        }

        runs.extend(&mut usual, &everywhere, subject, count)?;
        if runs.first(count, &everywhere, &candidate.subject)?.do_net_harm(&usual, Goal::PASS) {
            continue;
        }

        let counts_loss = tests.iter().any(|test| counts_loss_in.contains(test));
        let fresh = runs.sample_of_tests(subject, tests);
        if let Some(runs) = runs_to_prove(&candidate, &fresh, counts_loss, runs) {
            return Some(Step { candidate, tests: fresh.tests, runs });
        }
    }
    None
}

/// The runs without a change, and the finalists with theirs, the best first.
fn race(
    candidates: Vec<Candidate>,
    sample: &Sample<'_>,
    runs: &Runs<'_>,
) -> Option<(Trials, Vec<(Candidate, Trials)>)> {
    let mut present = Trials::default();
    let mut field: Vec<_> = candidates.into_iter().map(|candidate| (candidate, Trials::default())).collect();

    for round in rounds(0..RUNS_OF_PROOF / 2, sample.size(FRESH_SEEDS)) {
        if field.is_empty() || round.start > 2 * FRESH_SEEDS && present.failed() >= TELLING_FAILURES {
            break;
        }

        runs.extend(&mut present, sample, sample.subject, round.end)?;
        for (candidate, trials) in &mut field {
            runs.extend(trials, sample, &candidate.subject, round.end)?;
        }

        field.retain(|(_, trials)| !trials.do_net_harm(&present, Goal::PASS));
        field = in_order(field, |candidate| &candidate.change.remedy, &present, Goal::PASS);

        // While hardly a run has failed, the order says little about who would pass.
        if present.failed() >= FAILURES_TO_DROP {
            field.truncate(FINALISTS.max(field.len() / 2));
        }
    }
    Some((present, field))
}

/// The tests of a sample in which a change gains.
fn tests_with_gain(
    sample: &Sample<'_>,
    present: &Trials,
    trials: &Trials,
    counts_loss_in: &[u64],
) -> Vec<u64> {
    let has_gain = |test: &u64| {
        let own = |all: &Trials| {
            let runs = (0..).zip(&all.0).filter(|(number, _)| sample.test(*number) == *test);
            Trials(runs.map(|(_, trial)| trial.clone()).collect())
        };
        let (before, after) = (own(present), own(trials));
        let loses_less = after.mean(Trial::loss) < before.mean(Trial::loss) * (1.0 - WORTHWHILE);
        after.failed() < before.failed()
            || after.failed() == before.failed() && loses_less && counts_loss_in.contains(test)
    };
    sample.tests.iter().copied().filter(has_gain).collect()
}

/// The number of fresh runs after which a candidate's gain is clear; `None` if it never is.
fn runs_to_prove(
    candidate: &Candidate,
    sample: &Sample<'_>,
    counts_loss: bool,
    runs: &Runs<'_>,
) -> Option<u64> {
    let (mut before, mut after) = (Trials::default(), Trials::default());
    for round in rounds(0..RUNS_OF_PROOF, sample.size(2 * FRESH_SEEDS)) {
        runs.extend(&mut before, sample, sample.subject, round.end)?;
        runs.extend(&mut after, sample, &candidate.subject, round.end)?;

        let least_gain = before.mean(Trial::loss) * WORTHWHILE;
        let loss = after.change_from(&before, Trial::loss);
        let counts_loss = counts_loss && after.failed() <= before.failed();
        if after.fail_less(&before, ERROR) || counts_loss && loss.fell(least_gain, ERROR) {
            return Some(round.end);
        }

        let may_pass_more = before.failed() + after.failed() < TELLING_FAILURES
            || (after.failed() as f64) < before.failed() as f64 * (1.0 - WORTHWHILE);
        if !(may_pass_more || counts_loss && loss.may_fall(least_gain)) {
            break;
        }
    }
    None
}

/// Whether a row fails by staying down in a few runs, while the others are harmless. To improve those others
/// does nothing against that.
fn is_cliff(row: &Row) -> bool {
    let impact = &row.impact;
    impact.course >= Course::Down && impact.worst_outage_ns / HEIGHT_OF_CLIFF > impact.typical_outage_ns
}

fn gains(before: &Trial, after: &Trial) -> bool {
    (after.loss() as f64) < before.loss() as f64 * (1.0 - WORTHWHILE)
}
