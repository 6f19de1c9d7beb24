//! Whether one metric got better or worse, in view of the others.
//!
//! **Chance alone shows a regression of a metric in at most one comparison of 20.** The metrics that can
//! regress share that error. The others have their own, so that showing them makes no verdict less sensitive.
//!
//! **Serving less improves nothing.** Operations that fail have no latency, and clients that don't ask meet
//! no outage and send no messages.
//!
//! **Serving slowly improves nothing.** A stall that is an outage for a fast cluster is within the usual
//! latency of a slow one. Even by one `Yardstick`, a slower closed loop may ask later and so meet less of it.
//!
//! **Asking for more improves nothing.** Throughput also follows the offered load.
//!
//! **Meeting a fault later improves nothing.** The end of the run may then cut its outage short.

use super::metric::{
    CLIENT_AVAILABILITY, COLD_START, DEADLINE, DOWNTIME, ENDS_IN_OUTAGE, LAST_TRIGGER, LATE_AFTER, LATENCY,
    LEADER_AVAILABILITY, LEADERLESS, LONGEST_LEADERLESS, LONGEST_OUTAGE, MEAN_LATENCY, MEAN_WAIT,
    MEDIAN_LATENCY, OF_OUTAGES, SERVICE, THROUGHPUT, TIME_WITH_SERVICE, UNFINISHED_FAILOVERS, Unit, WASTE,
    WHOLE, WORST_GROUP,
};
use super::{Metric, Pairs, Ruling, SIDE_EFFECT_ERROR, Trials, Values, Wish};
use serde::Serialize;
use squall_judges::PATIENCE;

/// A change by less than this share of the old value is not worth a mention. For an availability, that value
/// is what it lacks to 100 %.
const NOTABLE: f64 = 0.05;

/// Serving less by this share can explain a lower latency or less waste.
const SLIGHTLY_LESS: f64 = 0.01;

/// Serving less by this share can explain any gain of the clients.
const MUCH_LESS: f64 = 0.1;

/// Gives the old and new values of any metric.
type PairsOf<'a> = &'a dyn Fn(Metric) -> Pairs;

/// A metric before and after.
#[derive(Clone, Copy, Debug, PartialEq, Serialize)]
pub struct Change {
    #[serde(flatten)]
    pub metric: Metric,
    #[serde(flatten)]
    pub values: Values,
}

impl Change {
    /// Compares a metric; none if no seed has it in the same sense on both sides. `together` comparisons are
    /// made at once. `tolerated` is how much worse the metric may get before that is a regression; none if it
    /// is not judged.
    pub fn new(
        metric: Metric,
        pairs_of: PairsOf<'_>,
        together: usize,
        tolerated: Option<f64>,
    ) -> Option<Self> {
        if metric == TIME_WITH_SERVICE && pairs_of(DEADLINE).difference() != 0.0 {
            return None;
        }
        let pairs = pairs_of(metric);

        // The least rise of the latency shows in the mean wait, and in the throughput of a closed loop.
        let least = if [THROUGHPUT, MEAN_WAIT].contains(&metric) { pairs.means()[0] * NOTABLE } else { 0.0 };
        let tolerated = tolerated.filter(|_| metric.can_regress()).map(|tolerated| tolerated.max(least));
        let tests = Metric::all().filter(|other| other.can_regress() == metric.can_regress()).count();
        let mut values = Values::new(&pairs, metric.wish, together * tests, tolerated)?;

        let is_only_apparent = match values.ruling {
            Ruling::Better if is_cut_short(metric, pairs_of) => true,
            Ruling::Worse if is_cut_short(metric, &|metric| pairs_of(metric).reversed()) => true,
            Ruling::Better if metric == THROUGHPUT && follows_load(pairs_of) => true,
            Ruling::Worse if metric == THROUGHPUT => follows_load(&|metric| pairs_of(metric).reversed()),
            Ruling::Better => is_apparent_gain(metric, pairs_of),
            Ruling::Worse => is_apparent_loss(metric, pairs_of),
            _ => false,
        };
        if is_only_apparent {
            (values.ruling, values.regressed) = (Ruling::Changed, false);
        }

        // A leader is only a means to serve, and the cold start happens only once.
        let has_fallen =
            |other| pairs_of(other).fell(0.0, SIDE_EFFECT_ERROR) && !is_cut_short(other, pairs_of);
        if values.regressed && metric.is_internal() {
            let is_paid_for_by = |gain| {
                has_fallen(gain) && !cold_start_outweighs(values.difference, -pairs_of(gain).difference())
            };
            values.regressed = match metric == COLD_START {
                true => !is_paid_for_by(DOWNTIME) && !is_paid_for_by(LEADERLESS),
                false => !has_fallen(DOWNTIME),
            };
        }

        // A run that ended first can't show that its time is the shorter one.
        if let (Some(unfinished), Ruling::Better | Ruling::Worse) = (metric.cut_off_by(), values.ruling) {
            let [old, new] = pairs_of(unfinished).means();
            if (if values.difference < 0.0 { new } else { old }) > 0.0 {
                values.ruling = Ruling::NoneShown;
            }
        }
        Some(Self { metric, values })
    }

    pub(crate) fn is_notable(&self) -> bool {
        let is_availability = self.metric.unit == Unit::Share && self.metric.wish == Wish::More;
        let old = if is_availability { WHOLE - self.values.old } else { self.values.old };
        self.shows() && (self.values.regressed || self.values.difference.abs() > NOTABLE * old)
    }

    /// Whether this is a clear rise of the mean wait, however small.
    pub(super) fn is_longer_wait(&self) -> bool {
        self.metric == MEAN_WAIT && self.values.ruling == Ruling::Worse && self.shows()
    }

    /// Whether the two means differ as text.
    pub fn shows(&self) -> bool {
        self.metric.text(self.values.old) != self.metric.text(self.values.new)
    }

    /// Its means, such as "downtime 5.01s instead of 220ms".
    pub fn words(&self) -> String {
        let [old, new] = [self.values.old, self.values.new].map(|mean| self.metric.text(mean));
        format!("{} {new} instead of {old}", self.metric.name)
    }
}

/// Whether a cold start that is longer by `loss` is more than a cost of this `gain`, both in nanoseconds. A
/// cluster that starts much later has less of the run in which to fail.
pub(super) fn cold_start_outweighs(loss: f64, gain: f64) -> bool {
    loss > gain.max(0.0) + PATIENCE.nanos() as f64
}

/// Whether the `new` runs serve so much less that none of their gains counts.
pub fn serves_much_less(old: &Trials, new: &Trials) -> bool {
    serves_less(&|metric| new.pairs(old, metric), MUCH_LESS)
}

/// Whether the mean wait is clearly and notably longer in the `new` runs.
pub fn waits_longer(old: &Trials, new: &Trials) -> bool {
    rose_notably(&new.pairs(old, MEAN_WAIT))
}

/// Whether a metric improved only because the new runs serve less, or more slowly.
fn is_apparent_gain(metric: Metric, pairs_of: PairsOf<'_>) -> bool {
    let margin = if LATENCY.contains(&metric) || WASTE.contains(&metric) { SLIGHTLY_LESS } else { MUCH_LESS };
    (!metric.is_internal() && serves_less(pairs_of, margin))
        || (OF_OUTAGES.contains(&metric) && is_slower(pairs_of) && may_hide_outages(pairs_of))
}

/// Whether a metric got worse only because the new runs serve more, or faster.
fn is_apparent_loss(metric: Metric, pairs_of: PairsOf<'_>) -> bool {
    if WASTE.contains(&metric) {
        // More work takes more messages.
        let ([old, new], [old_work, new_work]) = (pairs_of(metric).means(), pairs_of(THROUGHPUT).means());
        new * old_work < old * new_work
    } else if LATENCY.contains(&metric) {
        // Operations that failed before are slow successes. The usual operation must not have paid for that.
        pairs_of(CLIENT_AVAILABILITY).rose(0.0, SIDE_EFFECT_ERROR)
            && pairs_of(MEAN_WAIT).count() > 0
            && !rose_notably(&pairs_of(MEAN_WAIT))
            && !rose_notably(&pairs_of(MEDIAN_LATENCY))
    } else {
        OF_OUTAGES.contains(&metric)
            && pairs_of(MEAN_WAIT).difference() < 0.0
            && may_hide_outages(&|metric| pairs_of(metric).reversed())
    }
}

/// Whether a metric improved only because a fault was triggered later in the new runs, and they ended before
/// its outage did.
pub(super) fn is_cut_short(metric: Metric, pairs_of: PairsOf<'_>) -> bool {
    let (mut lost, unfinished) = if SERVICE.contains(&metric) || metric == WORST_GROUP {
        (pairs_of(DOWNTIME), pairs_of(ENDS_IN_OUTAGE))
    } else if [LEADERLESS, LEADER_AVAILABILITY, LONGEST_LEADERLESS].contains(&metric) {
        (pairs_of(LEADERLESS), pairs_of(UNFINISHED_FAILOVERS))
    } else {
        return false;
    };
    let triggers = pairs_of(LAST_TRIGGER);
    let has_same_seeds = [triggers.count(), unfinished.count()] == [lost.count(); 2];
    if !has_same_seeds || !triggers.rose(0.0, SIDE_EFFECT_ERROR) || !lost.fell(0.0, SIDE_EFFECT_ERROR) {
        return false;
    }

    // With as much time after the fault as the old run had, the outage might have gone on throughout.
    let gain = -lost.difference();
    for seed in (0..lost.count()).filter(|&seed| unfinished.new[seed] > 0) {
        lost.new[seed] = lost.new[seed].saturating_add(triggers.new[seed].saturating_sub(triggers.old[seed]));
    }
    let explains_most = -lost.difference() < gain / 2.0;
    explains_most && !lost.fell(gain * NOTABLE, SIDE_EFFECT_ERROR)
}

/// Whether the throughput rose mainly because clients asked for more: neither the share of successes nor
/// the speed of the answers improved by half as much.
fn follows_load(pairs_of: PairsOf<'_>) -> bool {
    let [old, new] = pairs_of(THROUGHPUT).means();
    let half_of_gain = (new - old) / new / 2.0;
    let explains = |pairs: Pairs| pairs.rose(pairs.means()[1] * half_of_gain, SIDE_EFFECT_ERROR);

    let speeds = [MEAN_WAIT, MEAN_LATENCY].map(|time| pairs_of(time).reversed());
    !explains(pairs_of(CLIENT_AVAILABILITY)) && !speeds.into_iter().any(explains)
}

/// Whether the clients of the new runs wait longer. Without one threshold for both sides, a higher usual
/// latency is enough.
fn is_slower(pairs_of: PairsOf<'_>) -> bool {
    let thresholds = pairs_of(LATE_AFTER);
    let has_one_threshold = thresholds.count() > 0 && thresholds.old == thresholds.new;
    pairs_of(MEAN_WAIT).difference() > 0.0 || (!has_one_threshold && rose_notably(&pairs_of(MEDIAN_LATENCY)))
}

/// Whether a higher latency could explain that the new runs have fewer outages: nothing was gained in those
/// that are too long for a latency to hide.
fn may_hide_outages(pairs_of: PairsOf<'_>) -> bool {
    let mut long_outages = pairs_of(LONGEST_OUTAGE);
    for length in long_outages.old.iter_mut().chain(&mut long_outages.new) {
        *length = PATIENCE.nanos().max(*length);
    }
    !rose_notably(&long_outages.reversed())
}

/// Whether the number or the share of successes clearly fell by more than this share of its old value.
fn serves_less(pairs_of: PairsOf<'_>, margin: f64) -> bool {
    let has_fallen = |pairs: Pairs| pairs.fell(pairs.means()[0] * margin, SIDE_EFFECT_ERROR);
    has_fallen(pairs_of(THROUGHPUT)) || has_fallen(pairs_of(CLIENT_AVAILABILITY))
}

fn rose_notably(pairs: &Pairs) -> bool {
    pairs.rose(pairs.means()[0] * NOTABLE, SIDE_EFFECT_ERROR)
}
