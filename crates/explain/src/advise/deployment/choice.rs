//! One choice of timers for a real system: how it is measured, what rules it out, and which choice is best.
//!
//! A choice *suits* if nothing rules it out, and the [`Stalls`] of real machines cause at most one needless
//! election a day with it. The best is the one that suits and fails over fastest, with three exceptions.
//! Timers with which the scenario passes go first, then timers that clearly shorten its outages. Present
//! timers that suit are not changed for a small gain.

use crate::remedy::propose::validity::objection;
use crate::remedy::rollout::deployable::{Stage, timers_differ};
use crate::remedy::timers::stalls::TOLERATED;
use crate::remedy::{FEW_SEEDS, Setting, Stalls, TimerCosts};
use serde::Serialize;
use squall_core::plan::{Plan, System};
use squall_core::statistics::Interval;
use squall_experiment::{Budget, Comparison, Failures, Runner};
use std::ops::Range;

/// Timers are changed for speed alone only if failover then takes at most this share of the time.
const WORTH_A_CHANGE: f64 = 0.75;

/// With ten seeds, an estimate of needless elections can be wrong by nearly this factor.
const UNCERTAINTY: f64 = 4.0;

/// Timers whose estimate is within that factor of the limit get at least this many seeds.
pub(super) const SEEDS_NEAR_LIMIT: u64 = 100;

/// A choice of timers with its results.
#[derive(Clone, Debug, Serialize)]
pub(super) struct Choice {
    #[serde(flatten)]
    pub(super) setting: Setting,
    /// Whether the cluster has these timers at present.
    pub(super) is_present: bool,
    pub(super) is_advised: bool,
    /// The median time from a leader's crash to the next leader.
    pub(super) failover_ns: u64,
    /// The 90th percentile of that time.
    pub(super) failover_p90_ns: u64,
    /// The elections a day that stalls of the leader cause.
    pub(super) needless_per_day: f64,
    /// The 95 % interval of that number, if the stalls are measured.
    pub(super) needless_interval: Option<Interval>,
    /// The share of the scenario's runs in which the first leader stays, if the scenario has faults.
    pub(super) keeps_leader: Option<f64>,
    /// The mean outages in a run of the scenario, if it has faults.
    pub(super) outages_ns: Option<u64>,
    /// Why it can't be advised, apart from its needless elections.
    pub(super) ruled_out: Option<String>,
    /// The mean outages in a run of the scenario, if they are clearly shorter than with the present timers.
    pub(super) shorter_outages_ns: Option<u64>,
    /// The runs of the scenario that fail with it.
    pub(super) failures: Option<Failures>,
    /// The scenario with it, against the scenario with the present timers.
    pub(super) comparison: Option<Comparison>,
    /// Whether the scenario was run with it, met its faults, and always passed.
    #[serde(skip)]
    pub(super) always_passes: bool,
}

impl Choice {
    /// Tries the timers of `variant` with crashes and with stalls of the leader. `present` is the plan with
    /// the present timers. Returns `None` if the trials were interrupted.
    pub(super) fn measure(
        variant: &Plan,
        present: &Plan,
        system: System,
        stalls: Stalls<'_>,
        seeds: &Range<u64>,
        runner: &Runner,
    ) -> Option<Self> {
        // Timers without a margin are never advised, so further trials would decide nothing.
        let lack_of_margin = lack_of_margin(variant, present, system, stalls);
        let measure = if lack_of_margin.is_some() { TimerCosts::measure } else { decisive_costs };
        let TimerCosts { failover, always_elects, fragility, needless_per_day } =
            measure(variant, stalls, seeds, runner)?;

        let needless_interval = match stalls {
            Stalls::Measured(flushes) => Some(fragility.interval(flushes)),
            Stalls::Assumed(_) | Stalls::Logged { .. } => None,
        };

        let ruled_out = if always_elects {
            objection_to_settings(variant, present, system)
        } else {
            Some("after some crashes no leader was elected".into())
        };
        let mut choice = Self {
            setting: Setting::of(variant),
            is_present: variant == present,
            is_advised: false,
            failover_ns: failover.p50,
            failover_p90_ns: failover.p90,
            needless_per_day,
            needless_interval,
            keeps_leader: None,
            outages_ns: None,
            ruled_out,
            shorter_outages_ns: None,
            failures: None,
            comparison: None,
            always_passes: false,
        };

        if choice.suits() {
            choice.ruled_out = lack_of_margin;
        }
        Some(choice)
    }

    /// Whether these timers may be advised.
    pub(super) fn suits(&self) -> bool {
        self.ruled_out.is_none() && self.needless_per_day <= TOLERATED
    }

    /// Whether the scenario fails with these timers too often for a pass with others to be luck.
    pub(super) fn clearly_fails(&self) -> bool {
        self.failures.as_ref().is_some_and(|failures| failures.failed >= FEW_SEEDS)
    }
}

/// The costs of some timers, from enough seeds that luck does not decide whether they suit.
fn decisive_costs(
    variant: &Plan,
    stalls: Stalls<'_>,
    seeds: &Range<u64>,
    runner: &Runner,
) -> Option<TimerCosts> {
    let costs = TimerCosts::measure(variant, stalls, seeds, runner)?;
    let is_near_limit = (TOLERATED / UNCERTAINTY..TOLERATED * UNCERTAINTY).contains(&costs.needless_per_day);

    let more_seeds = seeds.start..seeds.start.saturating_add(SEEDS_NEAR_LIMIT);
    if is_near_limit && more_seeds.end > seeds.end {
        // Nobody has asked for these trials, so those whose outcome is clear are always left out.
        let mut runner = runner.within(Budget::unlimited(1));
        runner.stops_early = true;
        return TimerCosts::measure(variant, stalls, &more_seeds, &runner);
    }
    Some(costs)
}

/// Why the settings of `variant` should not be deployed in place of the `present` ones, whatever trials show:
/// the system refuses them, or `squall check` warns of them.
fn objection_to_settings(variant: &Plan, present: &Plan, system: System) -> Option<String> {
    // Members that differ have no common settings which the system could be asked about.
    if !timers_differ(variant) && !Stage::of(variant, system).is_accepted(system) {
        return Some(format!("{} has no such settings", system.name()));
    }
    objection(present, variant)
}

/// An objection to timers that are shorter than the `present` ones, and cause too many needless elections by
/// a cautious estimate. Near the limit luck would decide, so a change that only brings speed needs a margin.
pub(super) fn lack_of_margin(
    variant: &Plan,
    present: &Plan,
    system: System,
    stalls: Stalls<'_>,
) -> Option<String> {
    let setting = Setting::of(variant);
    if setting.least >= Setting::of(present).least {
        return None;
    }

    let why = match stalls {
        Stalls::Assumed(_) | Stalls::Logged { .. } => "it is too close to one needless election a day",
        Stalls::Measured(_) => {
            "pauses, or stalls that the measurement missed, may cause over one election a day"
        }
    };
    (stalls.cautious_estimate(system, setting) > TOLERATED).then(|| why.into())
}

/// The index of the choice to advise; `None` if no choice suits. `choices` has the shortest timers first.
pub(super) fn best(choices: &[Choice]) -> Option<usize> {
    let best = best_of(choices, Choice::suits)?;
    if !choices[best].clearly_fails() {
        return Some(best);
    }
    best_of(choices, |choice| choice.suits() && choice.always_passes).or(Some(best))
}

/// The index of the best of the choices that are suitable, whether or not the scenario passes with it.
///
/// Say all choices suit, none shortens the outages, and the present timers fail over in 1 s. They give way to
/// timers that take 0.7 s, but not to timers that take 0.8 s.
fn best_of(choices: &[Choice], is_suitable: fn(&Choice) -> bool) -> Option<usize> {
    let suitable = || (0..choices.len()).filter(|&index| is_suitable(&choices[index]));
    let fastest = suitable().min_by_key(|&index| choices[index].failover_ns)?;
    let most_helpful = suitable()
        .filter(|&index| choices[index].shorter_outages_ns.is_some())
        .min_by_key(|&index| choices[index].shorter_outages_ns);

    // Timers that shorten the scenario's outages matter more than the speed of a failover.
    let preferred = most_helpful.unwrap_or(fastest);
    let Some(present) = suitable().find(|&index| choices[index].is_present) else { return Some(preferred) };

    // The present timers suit too, so a change needs a good reason.
    let longer_timers_help = most_helpful.is_some_and(|index| index > present);
    let failover_can_be_much_faster =
        choices[fastest].failover_ns as f64 <= WORTH_A_CHANGE * choices[present].failover_ns as f64;
    Some(if longer_timers_help || failover_can_be_much_faster { preferred } else { present })
}

#[cfg(test)]
mod tests {
    use super::*;
    use squall_core::time::Duration;

    /// A choice that suits, with this time to fail over.
    fn choice(failover_ns: u64) -> Choice {
        let time = Duration::from_nanos(failover_ns);
        Choice {
            setting: Setting { least: time, most: time, heartbeat: time },
            is_present: false,
            is_advised: false,
            failover_ns,
            failover_p90_ns: failover_ns,
            needless_per_day: 0.0,
            needless_interval: None,
            keeps_leader: None,
            outages_ns: None,
            ruled_out: None,
            shorter_outages_ns: None,
            failures: None,
            comparison: None,
            always_passes: false,
        }
    }

    fn present(failover_ns: u64) -> Choice {
        Choice { is_present: true, ..choice(failover_ns) }
    }

    #[test]
    fn timers_that_suit_are_changed_only_for_a_quarter_of_the_failover() {
        assert_eq!(best(&[choice(76), present(100)]), Some(1));
        assert_eq!(best(&[choice(75), present(100)]), Some(0));
    }

    #[test]
    fn timers_with_too_many_elections_or_an_objection_are_never_advised() {
        let fragile = || Choice { needless_per_day: 1.1, ..present(100) };
        let refused = Choice { ruled_out: Some("no".into()), ..choice(200) };
        assert_eq!(best(&[fragile(), refused, choice(300), choice(400)]), Some(2));
        assert_eq!(best(&[fragile()]), None);
    }

    #[test]
    fn timers_with_which_the_scenario_passes_go_first_if_they_suit() {
        let failures = |failed| Some(Failures { failed, runs: 40, reason: String::new() });
        let failing = |failed| Choice { failures: failures(failed), ..present(100) };
        let passing = |failover_ns| Choice { always_passes: true, ..choice(failover_ns) };
        assert_eq!(best(&[failing(40), choice(150), passing(200), passing(300)]), Some(2));
        assert_eq!(best(&[passing(90), failing(40)]), Some(0));
        assert_eq!(best(&[failing(1), passing(200)]), Some(0), "that may be luck");
        assert_eq!(best(&[Choice { needless_per_day: 2.0, ..passing(50) }, failing(40)]), Some(1));
    }

    #[test]
    fn shorter_outages_justify_longer_timers_but_not_slightly_shorter_ones() {
        let helpful = |failover_ns| Choice { shorter_outages_ns: Some(1), ..choice(failover_ns) };
        assert_eq!(best(&[choice(50), present(100), helpful(200)]), Some(2));
        assert_eq!(best(&[helpful(90), present(100)]), Some(1));
    }

    #[test]
    fn the_shortest_outages_go_before_the_fastest_failover() {
        let helpful =
            |failover_ns, outages| Choice { shorter_outages_ns: Some(outages), ..choice(failover_ns) };
        let fragile = Choice { needless_per_day: 1.1, ..present(40) };
        assert_eq!(best(&[fragile, choice(50), helpful(200, 9), helpful(300, 5), helpful(400, 7)]), Some(3));
        assert_eq!(best(&[choice(50), helpful(70, 5), present(100)]), Some(1));
    }
}
