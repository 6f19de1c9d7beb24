//! Collects the failed runs of a campaign, and has a few of them examined.

use super::baseline::ProfileBaseline;
use super::grouping::{Clue, group};
use super::needs::examine;
use super::symptom::Symptom;
use squall_core::collections::SharedSort;
use squall_core::plan::{Plan, Profile};
use squall_core::time::{Duration, Time};
use squall_fuzzer::{Conditions, FAULTS, RESTARTS, SAMPLE, draw};
use squall_judges::RunVerdict;
use squall_language::adapters::command_in;
use squall_runner::{Failure, Signature, in_order};
use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::ops::ControlFlow;

/// Short shrinks may cost one in this many of the events that were counted for a campaign. Its duties and
/// probes are not counted, so they take less than a tenth of its time.
const SHARE: u64 = 12;

/// They may cost this much in any case, which takes about a second. A process is slower than its events say.
const LEAST_BUDGET: u64 = 3_000_000;
const LEAST_BUDGET_OF_PROCESS: u64 = LEAST_BUDGET / 10;

/// At most this many failures with one symptom are examined.
const MOST_EXAMINED: usize = 5;

/// This many are examined side by side, whatever the number of threads.
const AT_ONCE: usize = 4;

/// A failed run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FailedRun {
    /// Its seed.
    pub seed: u64,
    /// Its failure.
    pub failure: Failure,
    /// Its verdict.
    pub verdict: RunVerdict,
    /// The reason for that.
    pub reason: Option<String>,
    /// What went wrong first, in one sentence.
    pub account: Option<String>,
    /// The digest of its records.
    pub digest: u128,
    /// Number of the campaign's runs up to this one.
    pub after: u64,
    /// Their virtual time up to this failure.
    pub simulated: Duration,
}

/// Some failed runs.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FailedRuns {
    /// Their number.
    pub count: u64,
    /// Number of those that depend on their seed alone.
    pub unguided: u64,
    /// The real time that they took.
    pub took: std::time::Duration,
    /// The most serious of their verdicts.
    pub verdict: RunVerdict,
    /// The one with the lowest seed.
    pub first: FailedRun,
    /// The one with the fewest conditions, then the fewest faults, then the earliest failure.
    pub smallest: FailedRun,
    /// Number of its conditions.
    conditions: usize,
}

impl FailedRuns {
    /// One run with this clue.
    pub fn of(run: FailedRun, clue: &Clue, is_guided: bool, took: std::time::Duration) -> Self {
        let (unguided, conditions) = (u64::from(!is_guided), clue.has.len());
        Self { count: 1, unguided, took, verdict: run.verdict, first: run.clone(), smallest: run, conditions }
    }

    fn size(&self) -> (usize, u64, Time, u64) {
        (self.conditions, self.smallest.failure.faults, self.smallest.failure.at, self.smallest.seed)
    }

    fn add(&mut self, other: &Self) {
        self.count += other.count;
        self.unguided += other.unguided;
        self.took += other.took;
        self.verdict = self.verdict.max(other.verdict);
        if other.first.seed < self.first.seed {
            self.first = other.first.clone();
        }
        if other.size() < self.size() {
            (self.smallest, self.conditions) = (other.smallest.clone(), other.conditions);
        }
    }
}

/// The failed runs that come from one bug, as far as can be told.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Cause {
    /// The ways in which it shows.
    pub symptoms: Vec<Symptom>,
    /// The conditions that it was shown to need.
    pub needs: Conditions,
    /// The conditions of which none was shown to be needless.
    pub has: Conditions,
    /// Its runs.
    pub runs: FailedRuns,
}

impl Cause {
    /// The check that its smallest run has failed.
    pub const fn signature(&self) -> &Signature {
        &self.runs.smallest.failure.signature
    }

    /// The seed of that run.
    pub const fn seed(&self) -> u64 {
        self.runs.smallest.seed
    }

    /// Its name in reports, such as `linearizability with leases`.
    pub fn name(&self) -> String {
        format!("{}{}", self.signature(), self.needs.as_addition())
    }
}

/// The failed runs of a campaign.
#[derive(Clone, Debug, Default)]
pub struct Failures {
    baseline: Option<ProfileBaseline>,
    /// The runs of each finding of the baseline, by its place there.
    known: BTreeMap<usize, FailedRuns>,
    /// All other runs.
    new: BTreeMap<Clue, FailedRuns>,
    /// The clues of those for which no run with the same symptom had only a part of their conditions.
    simplest: Vec<Clue>,
    /// What short shrinks have made of some of these.
    examined: BTreeMap<Clue, Clue>,
}

impl Failures {
    /// No failures yet. Those that the `baseline` knows will be kept apart.
    pub fn new(baseline: Option<ProfileBaseline>) -> Self {
        Self { baseline, ..Self::default() }
    }

    /// Adds runs with this clue. Returns whether they are new: the baseline, if any, does not know them.
    pub fn add(&mut self, clue: Clue, runs: FailedRuns) -> bool {
        if let Some(place) = self.baseline.as_ref().and_then(|baseline| baseline.place_of(&clue)) {
            self.known.entry(place).and_modify(|earlier| earlier.add(&runs)).or_insert(runs);
            return false;
        }

        let is_within =
            |one: &Clue, other: &Clue| one.symptom == other.symptom && one.has.are_among(&other.has);
        if !self.simplest.iter().any(|other| is_within(other, &clue)) {
            self.simplest.retain(|other| !is_within(&clue, other));
            self.simplest.push(clue.clone());
        }
        self.new.entry(clue).and_modify(|earlier| earlier.add(&runs)).or_insert(runs);
        true
    }

    /// Whether the plan of this seed may be needed, to examine it or to show a cause.
    pub fn needs_plan(&self, seed: u64) -> bool {
        self.simplest.iter().any(|clue| self.new[clue].smallest.seed == seed)
    }

    /// The baseline, if there is one.
    pub const fn baseline(&self) -> Option<&ProfileBaseline> {
        self.baseline.as_ref()
    }

    /// The runs of the baseline's finding at this place, if it had any.
    pub fn runs_of_known(&self, place: usize) -> Option<&FailedRuns> {
        self.known.get(&place)
    }

    /// The causes of the new failures, in the order of their rules.
    pub fn causes(&self) -> Vec<Cause> {
        let all: Vec<(&Clue, &FailedRuns)> = self.new.iter().collect();
        let clues: Vec<&Clue> = all.iter().map(|(clue, _)| self.examined.get(clue).unwrap_or(clue)).collect();

        let mut causes = Vec::new();
        for group in group(&clues) {
            let mut common = group.ways[0].clone();
            for way in &group.ways {
                (common.needs, common.has) =
                    (common.needs.shared_with(&way.needs), common.has.shared_with(&way.has));
            }
            let mut runs = all[group.members[0]].1.clone();
            group.members[1..].iter().for_each(|place| runs.add(all[*place].1));

            let symptoms = group.ways.into_iter().map(|way| way.symptom).collect();
            causes.push(Cause { symptoms, needs: common.needs, has: common.has, runs });
        }
        causes.sort_shared_by_key(|cause| (cause.signature().clone(), cause.runs.first.seed));
        causes
    }

    /// Finds out what the new failures need, for a campaign of this profile whose runs had this
    /// [`cost`](super::needs::cost). `with_plan` calls its second argument with the plan of a seed, or gives
    /// up.
    ///
    /// The result does not depend on the number of `threads`.
    pub fn examine(&mut self, (profile, cost): (&Profile, u64), threads: usize, with_plan: WithPlan<'_>) {
        if self.new.is_empty() {
            return;
        }
        let is_process = command_in(profile.implementation.name()).is_some();
        let mut budget = (cost / SHARE).max(if is_process { LEAST_BUDGET_OF_PROCESS } else { LEAST_BUDGET });
        let drawn: Vec<Conditions> =
            (0..SAMPLE).map(|seed| Conditions::of_plan(&draw(profile, seed))).collect();

        loop {
            let mut next = self.next_to_examine(budget > 0);
            let allowance = budget / (next.len().min(2 * AT_ONCE) as u64 + 1);
            next.truncate(AT_ONCE);
            if next.is_empty() {
                return;
            }

            let work = |place: u64| {
                let clue = &next[place as usize];
                let run = &self.new[clue].smallest;
                let prior = |name: &str| self.prior(&clue.symptom, name, &drawn);
                with_plan(run.seed, &|plan| examine((plan, run.failure.at), clue, prior, allowance))
            };
            let mut results = Vec::new();
            in_order(threads, next.len() as u64, work, |_, result| {
                results.push(result);
                ControlFlow::Continue(())
            });

            for (clue, result) in next.into_iter().zip(results) {
                let (shown, cost) = result.unwrap_or_else(|| (clue.clone(), 0));
                budget = budget.saturating_sub(cost);
                self.examined.insert(clue, shown);
            }
        }
    }

    /// The failures with this symptom that no examined one explains.
    fn unexplained(&self, symptom: &Symptom) -> impl Iterator<Item = (&Clue, &FailedRuns)> + Clone {
        let examined = self.examined.values().filter(move |shown| shown.symptom == *symptom);
        self.new.iter().filter(move |(clue, _)| {
            let explains = |shown: &Clue| {
                if shown.needs.is_empty() { &shown.has } else { &shown.needs }.are_among(&clue.has)
            };
            clue.symptom == *symptom && !examined.clone().any(explains)
        })
    }

    /// The smallest unexplained failure of each symptom, those with the most runs first. Without a budget,
    /// only of the symptoms that had none examined.
    fn next_to_examine(&self, has_budget: bool) -> Vec<Clue> {
        let mut symptoms: Vec<&Symptom> = self.new.keys().map(|clue| &clue.symptom).collect();
        symptoms.dedup();

        let mut next = Vec::new();
        for symptom in symptoms {
            let examined = self.examined.keys().filter(|clue| clue.symptom == *symptom).count();
            let open = self.unexplained(symptom);
            let count: u64 = open.clone().map(|(_, runs)| runs.count).sum();
            let smallest = open.min_by_key(|(_, runs)| runs.size());
            if examined < if has_budget { MOST_EXAMINED } else { 1 } {
                next.extend(smallest.map(|(clue, _)| (Reverse(count), clue.clone())));
            }
        }
        next.sort_shared();
        next.into_iter().map(|(_, clue)| clue).collect()
    }

    /// The odds that a failure with this symptom needs a condition. They are higher if more of these failures
    /// had it than of the `drawn` plans. Guided runs resemble each other, so that never decides alone.
    fn prior(&self, symptom: &Symptom, name: &str, drawn: &[Conditions]) -> f64 {
        let count = |wanted: &dyn Fn(&Clue) -> bool| -> u64 {
            self.unexplained(symptom).filter(|(clue, _)| wanted(clue)).map(|(_, runs)| runs.count).sum()
        };
        let (all, with) = (count(&|_| true), count(&|clue| clue.has.has(name)));
        let usual = (drawn.iter().filter(|it| it.has(name)).count() + 1) as f64 / (drawn.len() + 1) as f64;

        let plain = if [FAULTS, RESTARTS].contains(&name) { 0.5 } else { 0.15 };
        if with == all {
            (1..all.min(20)).fold(plain, |odds: f64, _| odds / usual).min(if all < 8 { 4.0 } else { 15.0 })
        } else if with as f64 / all as f64 > (1.0 + usual) / 2.0 && with > 2 {
            1.0
        } else {
            plain / 3.0
        }
    }
}

/// Gives the plan of a seed to a short shrink, and returns its result. `None` if either is given up.
type WithPlan<'a> = &'a (dyn Fn(u64, &dyn Fn(&Plan) -> (Clue, u64)) -> Option<(Clue, u64)> + Sync);
