//! Chooses the settings that deserve more trials, and the recommended one.

use super::grid::Setting;
use super::rehearsal::RuledOut;
use super::tried::Tried;
use crate::render::paired::ERROR;

/// Every setting is tried with this many seeds, the fewest that give an interval. They show which settings
/// are promising.
pub const FIRST: u64 = 10;

/// The places of promising settings with fewer than `trials`: the present one, the best that `follows_rule`,
/// and those that no other beats.
pub fn promising(
    tried: &[Tried],
    trials: u64,
    present: Setting,
    follows_rule: impl Fn(Setting) -> bool,
) -> Vec<usize> {
    let is_short = |it: &Tried| (it.needless.len() as u64) < trials;
    let by_rule = tried.iter().filter(|it| follows_rule(it.setting)).min_by(|a, b| by_needless(a, b));
    let is_promising = |it: &Tried| {
        it.setting == present
            || by_rule.is_some_and(|best| best.setting == it.setting)
            || !tried.iter().any(|other| other.clearly_beats(it, ERROR) || other.stays_ahead_of(it))
    };
    (0..tried.len()).filter(|place| is_short(&tried[*place]) && is_promising(&tried[*place])).collect()
}

/// Compares needless leader changes, then the time without a leader.
pub(super) fn by_needless(a: &Tried, b: &Tried) -> std::cmp::Ordering {
    let needless = a.mean_needless().total_cmp(&b.mean_needless());
    a.never().cmp(&b.never()).then(needless).then_with(|| a.mean_time().total_cmp(&b.mean_time()))
}

/// The recommended setting: the one with the shortest time without a leader among those that clearly beat the
/// present one. If several tie, the closest to the present one. None if only settings that are `ruled_out`
/// beat it.
pub(super) fn choice<'a>(tried: &'a [Tried], present: &Tried, ruled_out: &[RuledOut]) -> Option<&'a Tried> {
    let whole = || tried.iter().filter(|it| it.trials() == present.trials());
    // Among many settings one would seem better by chance.
    let error = ERROR / whole().count().max(1) as f64;
    let may_be = |it: &&Tried| {
        it.needless.len() == present.needless.len() && !ruled_out.iter().any(|out| out.setting == it.setting)
    };
    let better: Vec<&Tried> = whole().filter(may_be).filter(|it| it.clearly_beats(present, error)).collect();
    let never = better.iter().map(|it| it.never()).min()?;
    let best = better
        .iter()
        .filter(|it| it.never() == never)
        .min_by(|a, b| a.mean_time().total_cmp(&b.mean_time()).then_with(|| a.setting.cmp(&b.setting)))?;
    let alike = better.iter().filter(|it| it.setting == best.setting || it.is_like(best));
    alike.copied().min_by(|a, b| {
        let far = |it: &Tried| distance(it.setting, present.setting);
        far(a).total_cmp(&far(b)).then_with(|| a.setting.cmp(&b.setting))
    })
}

/// The distance of two settings: the sum of the logarithms of the factors by which their times differ.
fn distance(a: Setting, b: Setting) -> f64 {
    let log = |time: squall_core::time::Duration| libm::log(time.nanos().max(1) as f64);
    [(a.least, b.least), (a.most, b.most), (a.heartbeat, b.heartbeat)]
        .iter()
        .map(|(a, b)| (log(*a) - log(*b)).abs())
        .sum()
}

#[cfg(test)]
mod tests {
    use super::*;
    use squall_core::time::Duration;

    const HORIZON: u64 = 1_000;

    /// A setting with this minimum timeout in milliseconds, and the results of its trials.
    fn tried(least: u64, without: &[Option<u64>], needless: &[u64]) -> Tried {
        let (least, heartbeat) = (Duration::from_millis(least), Duration::from_millis(1));
        let setting = Setting { least, most: least.saturating_mul(2), heartbeat };
        Tried { without: without.to_vec(), needless: needless.to_vec(), ..Tried::new(setting, HORIZON) }
    }

    /// Times around a mean.
    fn about(mean: u64) -> Vec<Option<u64>> {
        (0..FIRST).map(|seed| Some(mean + seed % 5)).collect()
    }

    fn chosen(tried: &[Tried], present: &Tried) -> Option<u64> {
        choice(tried, present, &[]).map(|it| it.setting.least.nanos() / 1_000_000)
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
        let next = choice(&all, &present, &ruled_out).map(|it| it.setting);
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
