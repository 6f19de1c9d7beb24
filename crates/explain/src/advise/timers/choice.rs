//! Chooses the settings that deserve more trials, and the one to recommend.
//!
//! A [`Tried`] holds the results of one setting: its times without a leader in trials with a crash, and its
//! needless leader changes in quiet trials, which have no faults. A setting *clearly beats* another if it is
//! significantly better in one of these costs, and no worse in the other.

use crate::advise::{RuledOut, Tried};
use crate::remedy::Setting;
use squall_core::plan::Plan;
use squall_core::time::Duration;
use squall_experiment::ERROR;
use std::cmp::Ordering;

/// Every setting is tried with this many seeds, the fewest that give an interval. They show which settings
/// are promising.
pub const FIRST: u64 = 10;

/// The indexes of the promising settings that have had fewer than `trials` quiet trials. Promising are the
/// present setting, the best that `follows_rule`, and those that no other beats.
pub(crate) fn promising(
    tried: &[Tried],
    trials: u64,
    present: Setting,
    follows_rule: impl Fn(Setting) -> bool,
) -> Vec<usize> {
    let best_by_rule = steadiest(tried.iter().filter(|candidate| follows_rule(candidate.setting)));

    let mut indexes = Vec::new();
    for (index, candidate) in tried.iter().enumerate() {
        if candidate.quiet_trials() >= trials {
            continue;
        }

        // The advice always shows these two, so they need all trials even if they are beaten.
        let is_always_shown = candidate.setting == present || Some(candidate.setting) == best_by_rule;
        let beats_it =
            |other: &Tried| other.clearly_beats(candidate, ERROR) || other.stays_ahead_of(candidate);
        if is_always_shown || !tried.iter().any(beats_it) {
            indexes.push(index);
        }
    }
    indexes
}

/// The setting that most often finds a new leader, then has the fewest needless leader changes, and then the
/// shortest time without a leader.
pub(super) fn steadiest<'a>(tried: impl Iterator<Item = &'a Tried>) -> Option<Setting> {
    let best = tried.min_by(|a, b| {
        let by_needless = a.mean_needless().total_cmp(&b.mean_needless());
        a.never().cmp(&b.never()).then(by_needless).then_with(|| by_time(a, b))
    })?;
    Some(best.setting)
}

/// The best setting by these trials, without those that are ruled out; none if none is significantly better
/// than the present one.
pub(crate) fn better(plan: &Plan, tried: &[Tried], ruled_out: &[RuledOut]) -> Option<Setting> {
    let present = tried.iter().find(|candidate| candidate.setting == Setting::of(plan))?;
    choice(tried, present, ruled_out).map(|chosen| chosen.setting)
}

/// The setting to recommend; `None` if no setting clearly beats the present one, apart from those that are
/// ruled out.
fn choice<'a>(tried: &'a [Tried], present: &Tried, ruled_out: &[RuledOut]) -> Option<&'a Tried> {
    let better = settings_that_beat(present, tried, ruled_out);

    // The best of them finds a new leader most often, and then soonest. The setting itself breaks ties.
    let best = better.iter().copied().min_by(|a, b| {
        a.never().cmp(&b.never()).then_with(|| by_time(a, b)).then_with(|| a.setting.cmp(&b.setting))
    })?;

    // Which of several nearly equal settings comes first is luck. So take the one closest to the present one.
    let ties = better.into_iter().filter(|other| other.setting == best.setting || other.is_like(best));
    let change = |candidate: &Tried| distance(candidate.setting, present.setting);
    ties.min_by(|a, b| change(a).total_cmp(&change(b)).then_with(|| a.setting.cmp(&b.setting)))
}

/// The settings that have had as many trials as the present one, clearly beat it, and are not ruled out.
fn settings_that_beat<'a>(present: &Tried, tried: &'a [Tried], ruled_out: &[RuledOut]) -> Vec<&'a Tried> {
    let mut rivals: Vec<&Tried> = tried.iter().filter(|rival| rival.trials() == present.trials()).collect();

    // Among many settings one would seem better by chance. So the allowed probability of a false result is
    // divided among them (Bonferroni's correction).
    let error = ERROR / rivals.len().max(1) as f64;

    rivals.retain(|rival| {
        let is_ruled_out = ruled_out.iter().any(|out| out.setting == rival.setting);
        rival.quiet_trials() == present.quiet_trials() && !is_ruled_out && rival.clearly_beats(present, error)
    });
    rivals
}

/// Compares the mean times without a leader.
fn by_time(a: &Tried, b: &Tried) -> Ordering {
    a.mean_time().total_cmp(&b.mean_time())
}

/// How much two settings differ. Their times count by ratio, so that each doubling or halving adds the same.
fn distance(one: Setting, other: Setting) -> f64 {
    let logarithm = |time: Duration| libm::log(time.nanos().max(1) as f64);
    let apart = |a: Duration, b: Duration| (logarithm(a) - logarithm(b)).abs();
    apart(one.least, other.least) + apart(one.most, other.most) + apart(one.heartbeat, other.heartbeat)
}

#[cfg(test)]
mod tests {
    use super::*;

    const HORIZON: u64 = 1_000;

    /// A setting with this minimum timeout in milliseconds, and the results of its trials.
    fn tried(least: u64, without: &[Option<u64>], needless: &[u64]) -> Tried {
        let millis = Duration::from_millis;
        let setting = Setting { least: millis(least), most: millis(2 * least), heartbeat: millis(1) };
        Tried { without: without.to_vec(), needless: needless.to_vec(), ..Tried::new(setting, HORIZON) }
    }

    /// Times around a mean.
    fn about(mean: u64) -> Vec<Option<u64>> {
        (0..FIRST).map(|seed| Some(mean + seed % 5)).collect()
    }

    /// The minimum timeout of the recommended setting, in milliseconds.
    fn chosen(tried: &[Tried], present: &Tried) -> Option<u64> {
        choice(tried, present, &[]).map(|chosen| chosen.setting.least.nanos() / 1_000_000)
    }

    #[test]
    fn a_difference_by_chance_is_no_reason_to_change() {
        let none = [0; 10];
        let present = tried(8, &about(100), &none);
        let mut lucky = about(100);
        lucky[0] = Some(50);
        lucky[1] = Some(108);
        let all = [present.clone(), tried(2, &lucky, &none)];
        assert!(all[1].mean_time() < present.mean_time());
        assert_eq!(chosen(&all, &present), None);
        assert_eq!(chosen(&[present.clone(), tried(2, &about(80), &none)], &present), Some(2));
        // Shorter, but with needless leader changes.
        assert_eq!(chosen(&[present.clone(), tried(2, &about(80), &[1; 10])], &present), None);
    }

    #[test]
    fn of_settings_that_tie_the_closest_to_the_present_one_is_recommended() {
        let none = [0; 10];
        let present = tried(16, &about(100), &none);
        let mut lucky = about(80);
        lucky[3] = Some(75);
        let all = [
            present.clone(),
            tried(2, &lucky, &none),
            tried(8, &about(80), &none),
            tried(15, &about(90), &none),
        ];
        assert_eq!(chosen(&all, &present), Some(8));
        let ruled_out = [1, 2].map(|at: usize| RuledOut { setting: all[at].setting, why: String::new() });
        let next = choice(&all, &present, &ruled_out).map(|chosen| chosen.setting);
        assert_eq!(next, Some(all[3].setting), "the best of those that are left");
    }

    #[test]
    fn settings_without_a_new_leader_are_never_better() {
        let none = [0; 10];
        let dead = |least| tried(least, &[None; 10], &none);
        let present = dead(8);
        assert_eq!(chosen(&[present.clone(), dead(1), dead(64)], &present), None);
        let alive = tried(64, &about(500), &none);
        assert_eq!(chosen(&[present.clone(), dead(1), alive.clone()], &present), Some(64));
        let mut once = about(1);
        once[9] = None;
        assert!(!tried(1, &once, &none).clearly_beats(&alive, ERROR), "it had a leader less often");
    }

    #[test]
    fn promising_settings_get_more_trials() {
        let none = [0; 10];
        let all = [
            tried(1, &about(10), &[2; 10]),
            tried(2, &about(20), &none),
            tried(3, &about(30), &none),
            tried(4, &about(40), &none),
        ];
        let wanted = |trials| promising(&all, trials, all[3].setting, |setting| setting == all[2].setting);
        assert_eq!(wanted(FIRST), [0; 0]);
        assert_eq!(wanted(100), [0, 1, 2, 3], "two are on the front, one by the rule, one present");
        let wanted = promising(&all, 100, all[1].setting, |_| false);
        assert_eq!(wanted, [0, 1]);
    }
}
