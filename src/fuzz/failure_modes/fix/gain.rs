//! Decides from the runs without and with a change whether it helps.

use squall_experiment::{Figure, Trial, Trials};
use squall_explain::remedy::search::goal::fails_less;
use squall_failure_modes::{ClusterUnderTest, Demand, Row, ServiceGrade};
use squall_judges::RunVerdict;

/// Maximum number of runs for one comparison. Failures that are too rare to show in these get no remedy.
pub(super) const RUNS_OF_PROOF: u64 = 320;

/// An outage that is this many times the typical one has another cause than bad luck with the timers.
const HEIGHT_OF_CLIFF: u64 = 4;

/// While fewer runs than this have failed without a change, they say little about any change.
pub(super) const FEWEST_FAILURES: u64 = 3;

/// A change with which as many runs fail has to save clients this share of their loss.
const WORTHWHILE: f64 = 0.2;

/// A change that the goal does not need stays only if it saves clients this share of their loss.
const TOO_GOOD_TO_DROP: f64 = 0.5;

/// The probability that luck alone proves a gain. It is small, since a search asks many times.
const ERROR: f64 = 0.01;

/// The expectations that shorter outages make easier to meet.
const GOALS_ABOUT_OUTAGES: [&str; 3] = ["Downtime", "Availability", "LeaderWithin"];

/// What a change has to improve.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Aim {
    /// Fewer runs fail, or rows that rarely fail stay further from the goal's limit.
    Goal,
    /// Clients lose less.
    Service,
}

/// How a change gains in one test.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Gain {
    FewerFailures,
    /// The figure of its aim falls.
    LowerFigure,
}

/// What some fresh runs say about a gain.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Proof {
    Shown,
    /// More runs may show it.
    Open,
    Refuted,
}

impl Aim {
    /// The figure that has to fall where as many runs fail.
    pub(super) fn figure(self, under_test: &ClusterUnderTest) -> Figure {
        match self {
            Self::Service => Trial::loss,
            Self::Goal if under_test.goal.error_budget(under_test.schedule).is_some() => Trial::unavailable,
            Self::Goal => Trial::longest_unserved,
        }
    }

    /// How a change seems to gain in one test of a row, given that `figure`. This may still be luck.
    pub(super) fn gain_in(self, row: &Row, figure: Figure, before: &Trials, after: &Trials) -> Option<Gain> {
        let falls = after.mean(figure) < before.mean(figure) * (1.0 - WORTHWHILE);
        if falls && self.counts_figure_in(row) && self.allows_failures(before, after) {
            Some(Gain::LowerFigure)
        } else {
            (self == Self::Goal && after.failed() < before.failed()).then_some(Gain::FewerFailures)
        }
    }

    /// Whether that figure says anything about a row's trouble.
    fn counts_figure_in(self, row: &Row) -> bool {
        let limits_outages = |demand: &Demand| GOALS_ABOUT_OUTAGES.iter().any(|kind| demand.is_goal_of(kind));
        let misses_goal = row.failures.missed.iter().any(|missed| limits_outages(&missed.demand));

        match self {
            Self::Goal => misses_goal && fails_rarely(row) && !is_cliff(row),
            Self::Service => row.impact.course < ServiceGrade::Down || !is_cliff(row),
        }
    }

    /// Whether few enough runs fail with a change for that figure to count.
    fn allows_failures(self, before: &Trials, after: &Trials) -> bool {
        after.failed() <= if self == Self::Goal { before.failed() / 4 } else { before.failed() }
    }
}

/// Whether a change does better in one run.
pub(super) fn gains_in_run(before: &Trial, after: &Trial) -> bool {
    after.passes() && !before.passes() || (after.loss() as f64) < before.loss() as f64 * (1.0 - WORTHWHILE)
}

/// Whether clearly fewer fresh runs fail with a change, or the figure of an `aim` clearly falls.
pub(super) fn proof(
    before: &Trials,
    after: &Trials,
    aim: Option<(Aim, Figure)>,
    is_last_resort: bool,
) -> Proof {
    let figure = aim.filter(|(aim, _)| aim.allows_failures(before, after));
    let (falls, may_fall) = figure.map_or((false, false), |(_, figure)| {
        let (change, least_gain) = (after.change_from(before, figure), before.mean(figure) * WORTHWHILE);
        (change.fell(least_gain, ERROR), -change.difference() > least_gain)
    });

    // A drastic change needs a large gain.
    let least_cured = if is_last_resort { 0.5 } else { WORTHWHILE };
    let failures_fell = (after.failed() as f64) < before.failed() as f64 * (1.0 - least_cured);

    let is_too_early = !matches!(aim, Some((Aim::Service, _)))
        && before.seeds() < RUNS_OF_PROOF / 4
        && before.failed() < FEWEST_FAILURES;

    // Fewer violations are no remedy.
    if after.0.iter().any(|trial| trial.verdict == RunVerdict::Safety) {
        Proof::Refuted
    } else if falls || failures_fell && fails_less(after, before, ERROR) {
        Proof::Shown
    } else if failures_fell || may_fall || is_too_early {
        Proof::Open
    } else {
        Proof::Refuted
    }
}

/// Whether a plan still needs a change, given its runs `with` and `without` it.
pub(super) fn is_needed(with: &Trials, without: &Trials) -> bool {
    let (is_needed_to_pass, share) = match with.always_pass() {
        true => (!without.always_pass(), TOO_GOOD_TO_DROP),
        false => (fails_less(with, without, squall_experiment::ERROR), WORTHWHILE),
    };
    let loss = with.change_from(without, Trial::loss);
    let is_far_better =
        loss.fell(0.0, squall_experiment::ERROR) && -loss.difference() > without.mean(Trial::loss) * share;
    is_needed_to_pass || is_far_better
}

/// Whether a few runs of a row are far worse than the others. To improve those others does nothing for them.
fn is_cliff(row: &Row) -> bool {
    row.impact.worst_outage_ns / HEIGHT_OF_CLIFF > row.impact.typical_outage_ns
}

/// Whether at most a quarter of a row's runs fail.
pub(super) const fn fails_rarely(row: &Row) -> bool {
    row.failed * 4 <= row.runs
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fuzz::failure_modes::examples::{ExampleRow, row};

    /// Runs that each lose about this much time, and of which the first ones fail.
    fn runs(count: u64, failed: u64, loss: u64) -> Trials {
        let trial = |seed: u64| Trial {
            length: 100_000,
            leaderless: loss + seed * loss % 7,
            failure: (seed < failed).then(|| "too slow".into()),
            ..Trial::default()
        };
        Trials((0..count).map(trial).collect())
    }

    #[test]
    fn a_lower_figure_counts_for_the_goal_only_if_failures_are_rare_and_go_with_it() {
        let gain = |row: ExampleRow, aim: Aim, failed, loss| {
            aim.gain_in(&row.build(), Trial::loss, &runs(20, 4, 1_000), &runs(20, failed, loss))
        };
        let failing = |failed| row("leader-crash").failing(failed, 40);
        let cliff = || failing(4).impact("worst_outage_ns", 8_000_000_000_u64);

        assert_eq!(gain(failing(4), Aim::Goal, 1, 700), Some(Gain::LowerFigure));
        assert_eq!(gain(failing(4), Aim::Goal, 1, 900), Some(Gain::FewerFailures));
        assert_eq!(gain(failing(4), Aim::Goal, 4, 700), None);
        assert_eq!(gain(failing(20), Aim::Goal, 1, 700), Some(Gain::FewerFailures));
        assert_eq!(gain(cliff(), Aim::Goal, 1, 700), Some(Gain::FewerFailures));

        assert_eq!(gain(failing(20), Aim::Service, 4, 700), Some(Gain::LowerFigure));
        assert_eq!(gain(failing(20), Aim::Service, 5, 700), None);
        assert_eq!(gain(cliff().impact("course", "down"), Aim::Service, 0, 700), None);
    }

    #[test]
    fn fewer_failures_have_to_be_clear_and_worth_the_change() {
        for (count, before, after, is_last_resort, expected) in [
            (20, 12, 0, false, Proof::Shown),
            (20, 4, 0, false, Proof::Open),
            (20, 12, 11, false, Proof::Refuted),
            (80, 60, 40, false, Proof::Shown),
            (80, 60, 40, true, Proof::Refuted),
            // Nothing shows before some runs have failed.
            (20, 1, 1, false, Proof::Open),
            (80, 1, 1, false, Proof::Refuted),
        ] {
            let found = proof(&runs(count, before, 1_000), &runs(count, after, 1_000), None, is_last_resort);
            assert_eq!(found, expected, "{before} to {after} of {count}");
        }
    }

    #[test]
    fn fewer_violations_are_no_remedy() {
        let mut after = runs(20, 1, 1_000);
        after.0[0].verdict = RunVerdict::Safety;
        assert_eq!(proof(&runs(20, 20, 1_000), &after, None, false), Proof::Refuted);
    }

    #[test]
    fn better_service_has_to_save_a_fifth_and_fail_no_more_runs() {
        let service = |failed, loss| {
            proof(&runs(20, 0, 1_000), &runs(20, failed, loss), Some((Aim::Service, Trial::loss)), false)
        };
        assert_eq!(
            [service(0, 500), service(0, 900), service(1, 500)],
            [Proof::Shown, Proof::Refuted, Proof::Refuted]
        );
    }

    #[test]
    fn a_change_stays_if_the_goal_needs_it_or_if_it_saves_much() {
        for (with, without, expected) in [
            ((0, 1_000), (1, 1_000), true),
            ((0, 600), (0, 1_000), false),
            ((0, 400), (0, 1_000), true),
            ((5, 1_000), (6, 1_000), false),
            ((5, 1_000), (20, 1_000), true),
            ((5, 600), (5, 1_000), true),
        ] {
            assert_eq!(
                is_needed(&runs(20, with.0, with.1), &runs(20, without.0, without.1)),
                expected,
                "{with:?}, {without:?}"
            );
        }
    }
}
