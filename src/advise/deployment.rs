//! Advice for a cluster that is like a real system: only settings that it accepts, in its own syntax.
//!
//! Each choice of timers is tried with a crash of the leader, which shows the time to fail over, and with the
//! `stalls` of real machines, which show the needless elections a day. **The advice is the fastest choice
//! with at most one such election a day.** The scenario's own faults can rule shorter timers out, and can
//! call for longer ones.

use super::deployable::{self, Stage, with_timers};
use super::grid::{Setting, crash, horizon};
use super::rollout::Rollout;
use super::stalls::{Fragility, Stalls, TOLERATED};
use super::validity::new_warning;
use super::{Runs, SEARCH_SEEDS};
use crate::render::paired::{ERROR, Pairs};
use serde::Serialize;
use squall_core::collections::SharedSort;
use squall_core::plan::{Arrival, Cell, Plan, System};
use squall_core::statistics::Interval;
use squall_core::time::Duration;
use squall_core::trace::Observer;
use squall_fuzzer::study::Trial;
use squall_judges::report::{Report, Summary};
use std::ops::Range;

/// Timers that are up to this many times shorter or longer than the present ones are tried.
const REACH: u64 = 5;

/// Timers are changed for speed alone only if failover then takes at most this share of the time.
const WORTH_A_CHANGE: f64 = 0.75;

/// The most operations in one minimum election timeout of a trial. More would only take time.
const MOST_OPERATIONS: u64 = 50;

/// Makes the runs that the advice needs. Each method returns `None` if it was interrupted.
pub(crate) trait Laboratory {
    /// Runs `count` trials; `trial` gives the cell and the seed of each.
    fn trials(&self, count: u64, trial: &(dyn Fn(u64) -> (Cell, u64) + Sync)) -> Option<Vec<Trial>>;

    /// Runs variants of the scenario with all its faults, each with these seeds.
    fn runs(&self, variants: &[&Plan], seeds: Range<u64>) -> Option<Vec<Runs>>;

    /// Runs the scenario itself with these seeds, and keeps a figure of each run's report and observer.
    fn figures<O: Observer + Default, T: Send>(
        &self,
        seeds: Range<u64>,
        figure: impl Fn(&Report, O) -> T + Sync,
    ) -> Option<Vec<T>>;
}

/// What to deploy, and why.
#[derive(Debug, Serialize)]
pub(crate) struct Deployment {
    pub(super) scenario: String,
    pub(super) system: &'static str,
    #[serde(skip)]
    pub(super) like: System,
    /// The number of stalls a day that are longer than a second.
    pub(super) stalls_per_day: f64,
    /// Whether these are the slow ones of the scenario's measured flushes. Otherwise they are assumed.
    pub(super) stalls_are_measured: bool,
    pub(super) seeds: u64,
    /// The system's settings to deploy, a line for each; none if nothing suits.
    pub(super) settings: Vec<String>,
    /// The way to these settings, if they are not the present ones.
    pub(super) rollout: Option<Rollout>,
    /// The setting that turns pre-vote on.
    #[serde(skip)]
    pub(super) pre_vote: Vec<String>,
    /// Whether the settings to deploy turn pre-vote on.
    pub(super) adds_pre_vote: bool,
    /// Whether pre-vote is off on some member, also with these settings.
    pub(super) lacks_pre_vote: bool,
    /// Whether members have different timers at present.
    pub(super) timers_differ: bool,
    /// The timers that were tried, the shortest first.
    pub(super) choices: Vec<Choice>,
}

/// A choice of timers with its results.
#[derive(Debug, Serialize)]
pub(super) struct Choice {
    #[serde(flatten)]
    pub(super) setting: Setting,

    pub(super) is_present: bool,
    pub(super) is_advised: bool,
    /// The median and the 90th percentile of the time from a leader's crash to the next leader.
    pub(super) failover_ns: u64,
    pub(super) failover_p90_ns: u64,
    pub(super) needless_per_day: f64,
    /// Its 95 % interval, if the stalls are measured.
    pub(super) needless_interval: Option<Interval>,
    /// The share of the scenario's runs in which the first leader stays, if it has faults.
    pub(super) keeps_leader: Option<f64>,
    /// The mean outages in a run of the scenario, if it has faults.
    pub(super) outages_ns: Option<u64>,
    /// Why it can't be advised, apart from its needless elections.
    pub(super) ruled_out: Option<String>,
    /// The mean outages in a run of the scenario, if they are clearly shorter than with the present timers.
    pub(super) shorter_outages_ns: Option<u64>,
}

impl Choice {
    pub(super) fn suits(&self) -> bool {
        self.ruled_out.is_none() && self.needless_per_day <= TOLERATED
    }
}

impl Deployment {
    /// Searches the settings for a plan that is like this system. With `is_calm` the scenario's faults don't
    /// count.
    pub(crate) fn search(
        (original, system): (&Plan, System),
        (stalls, is_calm): (Stalls<'_>, bool),
        seeds: &Range<u64>,
        laboratory: &impl Laboratory,
    ) -> Option<Self> {
        let has_faults = !is_calm && original.actions().next().is_some();
        let with_pre_vote =
            if has_faults { with_pre_vote(original, system, seeds, laboratory)? } else { None };
        let plan = with_pre_vote.as_ref().unwrap_or(original);
        let candidates = candidates(plan, system, stalls);
        let mut choices = Vec::new();
        for candidate in &candidates {
            let mut choice = measure(candidate, stalls, seeds, laboratory)?;
            choice.is_present = candidate == plan;

            let is_mixed = deployable::timers_differ(candidate);
            let is_refused = !is_mixed && !Stage::of(candidate, system).is_accepted(system);
            let refusal = is_refused.then(|| format!("{} has no such settings", system.name()));
            choice.ruled_out = choice.ruled_out.or(refusal).or_else(|| new_warning(plan, candidate));
            // Near the limit luck would decide, so a change that only brings speed needs a margin.
            let is_shorter = choice.setting.least < Setting::of(plan).least;
            if is_shorter && choice.suits() && stalls.cautious_estimate(system, choice.setting) > TOLERATED {
                choice.ruled_out = Some(match stalls {
                    Stalls::Assumed(_) => "it is too close to one needless election a day".into(),
                    Stalls::Measured(_) => {
                        "pauses, or stalls that the measurement missed, may cause over one election a day"
                            .into()
                    }
                });
            }
            choices.push(choice);
        }
        if has_faults {
            let runs = laboratory.runs(&candidates.iter().collect::<Vec<_>>(), few(seeds))?;
            rehearse(&mut choices, &runs);
        }
        let best = best(&choices);
        best.into_iter().for_each(|best| choices[best].is_advised = true);
        let advised = best.map_or(plan, |best| &candidates[best]);
        let pre_vote = Stage { pre_vote: true, ..Stage::of(original, system) };
        let pre_vote = pre_vote.lines(&with_timers(original, pre_vote.timers), system);
        let settings = match best {
            Some(_) => deployable::spelt(advised, system, with_pre_vote.is_some()),
            None if with_pre_vote.is_some() => pre_vote.clone(),
            None => Vec::new(),
        };
        let rollout = match advised == original {
            true => None,
            false => {
                Some(Rollout::find((original, system), Stage::of(advised, system), seeds.start, laboratory)?)
            }
        };
        Some(Self {
            scenario: plan.name.clone(),
            system: system.name(),
            like: system,
            stalls_per_day: stalls.longer_than(1.0),
            stalls_are_measured: matches!(stalls, Stalls::Measured(_)),
            seeds: seeds.end - seeds.start,
            settings,
            rollout,
            pre_vote,
            adds_pre_vote: with_pre_vote.is_some(),
            lacks_pre_vote: !plan.machines().all(|machine| machine.raft.pre_vote),
            timers_differ: deployable::timers_differ(plan),
            choices,
        })
    }
}

/// The first of these seeds, for runs of the whole scenario.
fn few(seeds: &Range<u64>) -> Range<u64> {
    seeds.start..seeds.end.min(seeds.start.saturating_add(2 * SEARCH_SEEDS))
}

/// The plan with pre-vote, if the system has a setting for it and it clearly helps in the scenario.
fn with_pre_vote(
    plan: &Plan,
    system: System,
    seeds: &Range<u64>,
    laboratory: &impl Laboratory,
) -> Option<Option<Plan>> {
    if deployable::pre_vote(system).is_none() || plan.machines().all(|machine| machine.raft.pre_vote) {
        return Some(None);
    }
    let mut changed = plan.clone();
    changed.cluster.raft.pre_vote = true;
    changed.extras.nodes.values_mut().for_each(|own| own.pre_vote = None);
    let runs = laboratory.runs(&[plan, &changed], few(seeds))?;
    Some((runs[1].helps(&runs[0], 1) && runs[1].failures.len() <= runs[0].failures.len()).then_some(changed))
}

/// The plan, and its variants with the system's timers: those nearby, and longer ones until they stand the
/// stalls.
fn candidates(plan: &Plan, system: System, stalls: Stalls<'_>) -> Vec<Plan> {
    let least = Setting::of(plan).least;
    let sturdy =
        deployable::choices(system).into_iter().find(|it| stalls.estimate(system, *it) <= TOLERATED / 2.0);
    let longest =
        sturdy.map_or(Duration::from_nanos(u64::MAX), |it| it.least.max(least.saturating_mul(REACH)));
    let is_near = |it: &Setting| it.least.saturating_mul(REACH) >= least && it.least <= longest;
    let others = deployable::choices(system).into_iter().filter(is_near).map(|it| with_timers(plan, it));
    let mut all: Vec<Plan> = others.filter(|other| other != plan).chain([plan.clone()]).collect();
    all.sort_shared_by_key(Setting::of);
    all
}

/// Tries the timers of a plan with crashes and with stalls of the leader.
fn measure(
    plan: &Plan,
    stalls: Stalls<'_>,
    seeds: &Range<u64>,
    laboratory: &impl Laboratory,
) -> Option<Choice> {
    let (setting, count) = (Setting::of(plan), seeds.end - seeds.start);
    let plan = &lightly_loaded(plan);
    let horizon = horizon(plan, &[setting]);
    let crashes =
        laboratory.trials(count, &|number| (crash(plan, setting, horizon), seeds.start + number))?;
    // The values of an election: in all, until the first candidate, from then to a leader, until all know it,
    // and terms.
    let failover = |trial: &Trial| Some(trial.values[1]? + trial.values[2]?);
    let times = Summary::of(crashes.iter().map(|it| failover(it).unwrap_or(horizon.nanos())).collect())?;
    let never = crashes.iter().any(|trial| failover(trial).is_none());
    let fragility = Fragility::measure(plan, stalls, seeds, laboratory)?;
    Some(Choice {
        setting,

        is_present: false,
        is_advised: false,
        failover_ns: times.p50,
        failover_p90_ns: times.p90,
        needless_per_day: fragility.needless_per_day(stalls),
        needless_interval: if let Stalls::Measured(it) = stalls {
            Some(fragility.interval(it))
        } else {
            None
        },
        keeps_leader: None,
        outages_ns: None,
        ruled_out: never.then(|| "after some crashes no leader was elected".into()),
        shorter_outages_ns: None,
    })
}

/// The plan with no more load than a trial needs.
///
/// Its clients make one operation at a time. Otherwise the operations that pile up while there is no leader
/// would take most of a trial's time, and they change nothing about an election.
fn lightly_loaded(plan: &Plan) -> Plan {
    let mut plan = plan.clone();
    let least = plan.cluster.raft.election_timeout.0.nanos();
    if let Some(clients) = &mut plan.clients {
        let gap = Duration::from_nanos(least / MOST_OPERATIONS).saturating_mul(clients.count.into());
        let (Arrival::OpenLoop { mean: wait } | Arrival::ClosedLoop { think: wait }) = clients.arrival;
        clients.arrival = Arrival::ClosedLoop { think: gap.max(wait) };
    }
    plan
}

/// Notes how each choice does in the whole scenario. Only shorter timers can fail there: a scenario may be
/// too brief for longer ones.
fn rehearse(choices: &mut [Choice], runs: &[Runs]) {
    let Some(place) = choices.iter().position(|it| it.is_present) else { return };
    let (present, least, count) = (&runs[place], choices[place].setting.least, choices.len());
    for (choice, runs) in choices.iter_mut().zip(runs) {
        let fails_more = runs.fail_more_than(present);
        let elects_more = Pairs::new(&present.elections, &runs.elections).rose(0.0, ERROR / 2.0);
        if choice.setting.least < least && (fails_more || elects_more) {
            let why =
                if fails_more { "more runs of the scenario fail" } else { "the scenario has more elections" };
            choice.ruled_out.get_or_insert(why.into());
        }
        let kept = runs.elections.iter().filter(|elections| **elections == 1).count();
        choice.keeps_leader = Some(kept as f64 / runs.elections.len() as f64);
        choice.outages_ns = Some(runs.mean_unserved().nanos());
        choice.shorter_outages_ns =
            (!fails_more && runs.helps(present, count)).then(|| runs.mean_unserved().nanos());
    }
}

/// The place of the choice to advise, if any suits.
fn best(choices: &[Choice]) -> Option<usize> {
    let suitable = || choices.iter().enumerate().filter(|(_, it)| it.suits());
    let helpful = suitable().filter_map(|(place, it)| Some((it.shorter_outages_ns?, place))).min();
    let (fastest, quick) = suitable().min_by_key(|(_, it)| it.failover_ns)?;
    let Some((kept, present)) = suitable().find(|(_, it)| it.is_present) else {
        return Some(helpful.map_or(fastest, |(_, place)| place));
    };
    let is_worth_it = quick.failover_ns as f64 <= WORTH_A_CHANGE * present.failover_ns as f64;
    Some(match helpful {
        Some((_, place)) if place > kept || is_worth_it => place,
        _ if is_worth_it => fastest,
        _ => kept,
    })
}
