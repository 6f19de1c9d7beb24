//! What a change gained, what it made worse, and which expectations fail because of it.
//!
//! **Chance alone shows a regression in at most one comparison of 20.** The metrics that can regress share
//! that error. The others have their own, so that showing them makes no verdict less sensitive.
//!
//! **Serving less improves nothing.** Operations that fail have no latency, and clients that don't ask meet
//! no outage and send no messages.

use super::metric::{
    CLIENT_AVAILABILITY, CLUSTER, DOWNTIME, LATENCY, LEADER_AVAILABILITY, LEADERLESS, MEAN_LATENCY,
    NOT_RECOVERED, RECOVERY, SERVICE, THROUGHPUT, TOPICS, Unit, WASTE, WHOLE,
};
use super::{Metric, Pairs, Ruling, SIDE_EFFECT_ERROR, Trial, Trials, Values, Wish};
use serde::Serialize;
use squall_core::collections::SortedSet;
use squall_judges::report::NOTICEABLE_WAIT;
use squall_judges::report::format::counted;

/// A change by less than this share of the old value is not worth a mention. For an availability, that value
/// is what it lacks to 100 %.
const NOTABLE: f64 = 0.05;

/// Serving less by this share can explain a lower latency or less waste.
const SLIGHTLY_LESS: f64 = 0.01;

/// Serving less by this share can explain any gain of the clients.
const MUCH_LESS: f64 = 0.1;

/// How the runs of a new variant differ from those of an old one.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub(crate) struct Comparison {
    /// Each metric that both have, in the order of the table.
    pub(crate) metrics: Vec<Change>,
    pub(crate) new_failures: Vec<NewFailure>,
    /// Whether clearly fewer runs fail.
    fails_less: bool,
    /// Whether clearly fewer or more runs break a safety rule.
    is_safer: bool,
    is_less_safe: bool,
}

/// A metric before and after.
#[derive(Clone, Copy, Debug, PartialEq, Serialize)]
pub(crate) struct Change {
    #[serde(flatten)]
    pub(crate) metric: Metric,
    #[serde(flatten)]
    pub(crate) values: Values,
}

/// An expectation, or a kind of verdict, with which more runs fail than before.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub(crate) struct NewFailure {
    pub(crate) reason: String,
    /// Number of runs that failed with it before, and after.
    old: u64,
    new: u64,
    runs: u64,
    /// Whether luck does not explain the rise.
    pub(crate) is_clear: bool,
}

impl Comparison {
    pub(crate) fn new(old: &Trials, new: &Trials) -> Self {
        let change = |metric| Change::new(metric, &|metric| new.pairs(old, metric), 1, Some(0.0));
        let fails_less = old.change_from(new, |trial| (!trial.passes()).into()).fail_more();
        let is_unsafe = |trial: &Trial| u64::from(!trial.broken_rules.is_empty());
        Self {
            metrics: Metric::all().filter_map(change).collect(),
            new_failures: NewFailure::all(old, new),
            fails_less,
            is_safer: old.change_from(new, is_unsafe).fail_more(),
            is_less_safe: new.change_from(old, is_unsafe).fail_more(),
        }
    }

    /// The metrics with this ruling that changed by enough to be mentioned.
    pub(crate) fn notable(&self, ruling: Ruling) -> impl Iterator<Item = &Change> {
        self.metrics.iter().filter(move |change| change.values.ruling == ruling && change.is_notable())
    }

    /// The verdict on the new variant, to stand between its name and that of the old one.
    pub(crate) fn verdict(&self) -> &'static str {
        let has_clients = self.metrics.iter().any(|change| SERVICE.contains(&change.metric));
        let deciding = if has_clients { SERVICE } else { &[LEADER_AVAILABILITY] };
        let decides = |change: &Change| {
            deciding.contains(&change.metric)
                || change.metric == NOT_RECOVERED
                || change.is_noticeable(MEAN_LATENCY)
        };
        let has = |ruling| self.notable(ruling).any(decides);
        let by_leader = |ruling| self.notable(ruling).any(|change| change.is_noticeable(LEADERLESS));
        let fails_more = self.new_failures.iter().any(|failure| failure.is_clear);

        match (has(Ruling::Better) || self.fails_less, has(Ruling::Worse) || fails_more) {
            // Wrong answers are no service, however many there are.
            _ if self.is_safer => "is safer than",
            _ if self.is_less_safe => "is less safe than",
            (true, false) => "is better than",
            (false, true) => "is worse than",
            (true, true) => "is partly better and partly worse than",
            // Clients that are stuck on both sides can't tell for how long the cluster was down.
            (false, false) if by_leader(Ruling::Worse) => "is worse than",
            (false, false) if by_leader(Ruling::Better) => "is better than",
            (false, false) => "is not clearly more or less available than",
        }
    }

    /// A sentence with the first metric of each topic that got worse; none if nothing did.
    pub(crate) fn side_effects(&self) -> Option<String> {
        let first =
            |topic: &[Metric]| self.notable(Ruling::Worse).find(|change| topic.contains(&change.metric));
        let worse: Vec<String> = TOPICS.into_iter().filter_map(first).map(Change::words).collect();
        (!worse.is_empty()).then(|| format!("Worse: {}.", worse.join("; ")))
    }
}

impl Change {
    /// Compares a metric; none if no seed has it on both sides. `pairs_of` gives the values of any metric,
    /// and `together` comparisons are made at once. `tolerated` is how much worse the metric may get before
    /// that is a regression; none if it is not judged.
    pub(crate) fn new(
        metric: Metric,
        pairs_of: &dyn Fn(Metric) -> Pairs,
        together: usize,
        tolerated: Option<f64>,
    ) -> Option<Self> {
        let pairs = pairs_of(metric);

        // In a closed loop any rise of the latency lowers the throughput, and that alone is no regression.
        let least = if metric == THROUGHPUT { pairs.means()[0] * NOTABLE } else { 0.0 };
        let tolerated = tolerated.filter(|_| metric.can_regress()).map(|tolerated| tolerated.max(least));
        let tests = Metric::all().filter(|other| other.can_regress() == metric.can_regress()).count();
        let mut values = Values::new(&pairs, metric.wish, together * tests, tolerated)?;

        let margin =
            if LATENCY.contains(&metric) || WASTE.contains(&metric) { SLIGHTLY_LESS } else { MUCH_LESS };
        if values.ruling == Ruling::Better && !CLUSTER.contains(&metric) && serves_less(pairs_of, margin) {
            values.ruling = Ruling::Changed;
        }

        // A leader is only a means to serve, and more work takes more messages.
        let (downtime, throughput) = (pairs_of(DOWNTIME), pairs_of(THROUGHPUT).means());
        values.regressed &= !(CLUSTER.contains(&metric) && downtime.fell(0.0, SIDE_EFFECT_ERROR));
        let follows_work = values.new * throughput[0] < values.old * throughput[1];
        if values.ruling == Ruling::Worse && WASTE.contains(&metric) && follows_work {
            values.ruling = Ruling::Changed;
        }

        // A run that ended before it had recovered can't show that its time is the shorter one.
        if metric == RECOVERY && matches!(values.ruling, Ruling::Better | Ruling::Worse) {
            let [old, new] = pairs_of(NOT_RECOVERED).means();
            if (if values.difference < 0.0 { new } else { old }) > 0.0 {
                values.ruling = Ruling::NoneShown;
            }
        }
        Some(Self { metric, values })
    }

    /// Whether this is a change of that time, by more than clients would notice.
    fn is_noticeable(&self, time: Metric) -> bool {
        self.metric == time && self.values.difference.abs() > NOTICEABLE_WAIT.nanos() as f64
    }

    fn is_notable(&self) -> bool {
        let is_availability = self.metric.unit == Unit::Share && self.metric.wish == Wish::More;
        let old = if is_availability { WHOLE - self.values.old } else { self.values.old };
        self.shows() && (self.values.regressed || self.values.difference.abs() > NOTABLE * old)
    }

    /// Whether the two means differ as text.
    pub(crate) fn shows(&self) -> bool {
        self.metric.text(self.values.old) != self.metric.text(self.values.new)
    }

    /// Its means, such as "downtime 5.01s instead of 220ms".
    pub(crate) fn words(&self) -> String {
        let [old, new] = [self.values.old, self.values.new].map(|mean| self.metric.text(mean));
        format!("{} {new} instead of {old}", self.metric.name)
    }
}

/// Whether the `new` runs serve so much less that none of their gains counts.
pub(crate) fn serves_much_less(old: &Trials, new: &Trials) -> bool {
    serves_less(&|metric| new.pairs(old, metric), MUCH_LESS)
}

/// Whether the number or the share of successes clearly fell by more than this share of its old value.
fn serves_less(pairs_of: &dyn Fn(Metric) -> Pairs, margin: f64) -> bool {
    let has_fallen = |pairs: Pairs| pairs.fell(pairs.means()[0] * margin, SIDE_EFFECT_ERROR);
    has_fallen(pairs_of(THROUGHPUT)) || has_fallen(pairs_of(CLIENT_AVAILABILITY))
}

impl NewFailure {
    /// Each reason is counted by itself, so a change can't hide a new failure behind an old one.
    pub(crate) fn all(old: &Trials, new: &Trials) -> Vec<Self> {
        let reasons: SortedSet<&String> = new.0.iter().flat_map(|trial| &trial.missed).collect();
        let mut all = Vec::new();
        for reason in reasons {
            let fails = new.change_from(old, |trial| trial.missed.contains(reason).into());
            let [old, new] = [&fails.old, &fails.new].map(|runs| runs.iter().sum());
            if new > old {
                let (runs, is_clear) = (fails.count() as u64, fails.fail_more());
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
