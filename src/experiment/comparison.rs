//! What a change gained, what it made worse, and which expectations fail because of it.
//!
//! **A winner needs evidence.** A seed that turns from passing to failing proves nothing, since any change
//! gives it another run.

use super::change::cold_start_outweighs;
use super::metric::{
    COLD_START, DOWNTIME, LEADER_AVAILABILITY, LEADERLESS, NEEDLESS_FAILOVERS, NOT_RECOVERED, SERVICE,
    TOPICS, UNFINISHED_FAILOVERS,
};
use super::{Change, Metric, Ruling, Trial, Trials, Yardstick};
use serde::Serialize;
use squall_core::collections::SortedSet;
use squall_judges::report::format::counted;

/// How the runs of a new variant differ from those of an old one.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub(crate) struct Comparison {
    /// How both sides were measured; none if each run has its own figures.
    pub(crate) yardstick: Option<Yardstick>,
    /// Each metric that both have, in the order of the table.
    pub(crate) metrics: Vec<Change>,
    pub(crate) new_failures: Vec<NewFailure>,
    /// Whether clearly fewer runs fail.
    fails_less: bool,
    /// Whether clearly fewer or more runs break a safety rule.
    is_safer: bool,
    is_less_safe: bool,
    /// Whether any old run breaks a safety rule, and any new one.
    #[serde(skip)]
    is_ever_unsafe: [bool; 2],
}

/// An expectation, or a kind of verdict, with which more runs fail than before.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub(crate) struct NewFailure {
    pub(crate) reason: String,
    /// Number of runs that failed with it before, and after.
    old: u64,
    new: u64,
    runs: u64,
    /// Whether neither luck nor a new expectation explains the rise.
    pub(crate) is_clear: bool,
}

impl Comparison {
    pub(crate) fn new(old: &Trials, new: &Trials) -> Self {
        let yardstick = Yardstick::for_sides([old, new]);
        let (old, new) = (&old.measured_by(yardstick), &new.measured_by(yardstick));
        let change = |metric| Change::new(metric, &|metric| new.pairs(old, metric), 1, Some(0.0));

        // To drop or loosen an expectation improves nothing.
        let reasons: SortedSet<&String> =
            old.0.iter().chain(&new.0).flat_map(|trial| &trial.missed).collect();
        let shared: Vec<&String> =
            reasons.into_iter().filter(|reason| applies_to_both(reason, old, new)).collect();
        let fails = |trial: &Trial| trial.missed.iter().any(|reason| shared.contains(&reason)).into();
        let fails_less = old.change_from(new, fails).fail_more();

        let is_unsafe = |trial: &Trial| u64::from(!trial.broken_rules.is_empty());
        Self {
            yardstick,
            metrics: Metric::all().filter_map(change).collect(),
            new_failures: NewFailure::all(old, new),
            fails_less,
            is_safer: old.change_from(new, is_unsafe).fail_more(),
            is_less_safe: new.change_from(old, is_unsafe).fail_more(),
            is_ever_unsafe: [old, new].map(|trials| trials.values(is_unsafe).contains(&1)),
        }
    }

    /// The metrics with this ruling that changed by enough to be mentioned.
    pub(crate) fn notable(&self, ruling: Ruling) -> impl Iterator<Item = &Change> {
        self.metrics.iter().filter(move |change| {
            change.values.ruling == ruling && (change.is_notable() || change.is_longer_wait())
        })
    }

    /// The verdict on the new variant, to stand between its name and that of the old one.
    pub(crate) fn verdict(&self) -> &'static str {
        let has_clients = self.metrics.iter().any(|change| SERVICE.contains(&change.metric));
        let deciding = if has_clients { SERVICE } else { &[LEADER_AVAILABILITY] };
        let decides = |change: &Change| {
            change.is_notable()
                && (deciding.contains(&change.metric)
                    || [NOT_RECOVERED, UNFINISHED_FAILOVERS].contains(&change.metric))
        };
        let judged_by = |counts: &dyn Fn(&Change) -> bool| {
            (self.notable(Ruling::Better).any(counts), self.notable(Ruling::Worse).any(counts))
        };
        let (serves_better, serves_worse) = judged_by(&decides);
        let fails_more = self.new_failures.iter().any(|failure| failure.is_clear);

        // Each criterion only breaks a tie of those before it.
        let criteria = [
            (serves_better || self.fails_less, serves_worse || fails_more),
            // Clients that are stuck on both sides can't tell for how long the cluster was down.
            judged_by(&|change| change.is_noticeable(LEADERLESS) || change.metric == NEEDLESS_FAILOVERS),
            judged_by(&|change| {
                change.is_noticeable(COLD_START) || (!has_clients && change.metric == COLD_START)
            }),
        ];
        let (gains, loses) = criteria.into_iter().find(|(gains, loses)| *gains || *loses).unwrap_or_default();

        let [cold_start, downtime, leaderless] =
            [COLD_START, DOWNTIME, LEADERLESS].map(|metric| self.clear_rise(metric));
        let loses = loses || cold_start_outweighs(cold_start, -downtime.min(leaderless));
        let gains = gains || cold_start_outweighs(-cold_start, downtime.max(leaderless));

        // A slightly longer wait or a rare violation names no winner, but keeps its side from winning.
        let new_cannot_win =
            self.metrics.iter().any(Change::is_longer_wait) || self.is_ever_unsafe == [false, true];
        let old_cannot_win = self.is_ever_unsafe == [true, false];

        match (gains, loses) {
            // Wrong answers are no service, however many there are.
            _ if self.is_safer => "is safer than",
            _ if self.is_less_safe => "is less safe than",
            (false, false) => "is not clearly more or less available than",
            (true, false) if !new_cannot_win => "is better than",
            (false, true) if !old_cannot_win => "is worse than",
            _ => "is partly better and partly worse than",
        }
    }

    /// By how much a metric rose; 0 unless it clearly got better or worse.
    fn clear_rise(&self, metric: Metric) -> f64 {
        let mut clear = self.notable(Ruling::Better).chain(self.notable(Ruling::Worse));
        clear.find(|change| change.metric == metric).map_or(0.0, |change| change.values.difference)
    }

    /// A sentence with the first metric of each topic that got worse; none if nothing did.
    pub(crate) fn side_effects(&self) -> Option<String> {
        let first =
            |topic: &[Metric]| self.notable(Ruling::Worse).find(|change| topic.contains(&change.metric));
        let worse: Vec<String> = TOPICS.into_iter().filter_map(first).map(Change::words).collect();
        (!worse.is_empty()).then(|| format!("Worse: {}.", worse.join("; ")))
    }
}

/// Whether the runs of both sides could fail for this reason alike.
fn applies_to_both(reason: &str, old: &Trials, new: &Trials) -> bool {
    if old.overlook_failures(new, reason) || new.overlook_failures(old, reason) {
        return false;
    }

    let [old, new] = [old, new].map(|trials| trials.0.first().is_some_and(|trial| trial.expects(reason)));
    old == new
}

impl NewFailure {
    /// Each reason is counted by itself, so a change can't hide a new failure behind an old one.
    pub(crate) fn all(old: &Trials, new: &Trials) -> Vec<Self> {
        let reasons: SortedSet<&String> = new.0.iter().flat_map(|trial| &trial.missed).collect();
        let mut all = Vec::new();
        for reason in reasons {
            let fails = new.change_from(old, |trial| trial.missed.contains(reason).into());
            let is_comparable = applies_to_both(reason, old, new);
            let [old, new] = [&fails.old, &fails.new].map(|runs| runs.iter().sum());
            if new > old {
                let (runs, is_clear) = (fails.count() as u64, is_comparable && fails.fail_more());
                all.push(Self { reason: reason.clone(), old, new, runs, is_clear });
            }
        }
        all
    }

    /// A clause such as "19 of 20 runs instead of 0 fail with LeaderChanges(at_most: 1)".
    pub(crate) fn words(&self) -> String {
        format!(
            "{} of {} instead of {} fail with {}",
            self.new,
            counted(self.runs, "run"),
            self.old,
            self.reason
        )
    }
}
