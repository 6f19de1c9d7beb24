//! The results of many random runs.

use super::covered::Covered;
use super::other_version::OtherVersion;
use super::pairs::{Pairs, Traits};
use super::sample::Sample;
use super::seeds::Shard;
use squall_core::plan::{Implementation, Plan, Profile};
use squall_core::replica::GivenUp;
use squall_core::time::{Duration, Time};
use squall_experiment::batch::Figures;
use squall_experiment::verdict::Total;
use squall_findings::{Cause, Clue, Extent, FailedRun, FailedRuns, Failures, Symptom};
use squall_fuzzer::{Conditions, Drawn, Hunt, Strategy, Unjudged, draw};
use squall_judges::{Point, RunVerdict, option_for, program_for, with_other};
use squall_report::{Interruption, Report};
use squall_runner::{Failure, Run, Signature};
use std::collections::{BTreeMap, BTreeSet};
use std::num::NonZeroU64;
use std::ops::Range;

/// Runs without a verdict: there was no leader, no client was served, or nothing they owe was tested.
#[derive(Clone, Debug)]
pub struct Empty {
    /// Number of runs.
    pub runs: u64,
    /// The first seed.
    pub first: u64,
    /// What its run lacked.
    pub reason: Option<String>,
}

/// The run of a regression scenario.
#[derive(Clone, Debug)]
pub struct Regression {
    /// Its file.
    pub file: String,
    /// Its figures.
    pub figures: Figures,
    /// Its failure, if it failed.
    pub failure: Option<Failure>,
    /// Whether it passes with another digest than it was found with: the run is no longer the one that
    /// failed, so passing says little.
    pub stale: bool,
}

impl Regression {
    /// Runs the plan of this file.
    pub fn run(file: String, plan: &Plan) -> Self {
        let mut run = Run::new(plan).one_of_many().judge();
        run.outcome.file = Some(file.clone());
        Self::of(file, plan, &run.report())
    }

    /// Takes it from a plan and its report.
    pub fn of(file: String, plan: &Plan, report: &Report) -> Self {
        let failure = Failure::of(&report.assessment());
        let other = plan.found.as_ref().is_some_and(|found| found.digest != report.digest.value());
        Self { file, figures: Figures::of(report), stale: other && !report.failed(), failure }
    }
}

/// The results of a campaign of random runs.
#[derive(Clone, Debug)]
pub struct Campaign {
    /// The profile's name.
    pub profile: String,
    /// The Raft implementation.
    pub implementation: Implementation,
    /// The hash of the implementation's code and the profile's text; none if that code is unknown.
    pub(super) subject: Option<u64>,
    /// The command that makes these runs, without seeds.
    pub command: String,
    /// The first seed of the range.
    pub first: u64,
    /// The seed after the last run so far.
    pub end: u64,
    /// The shard of the seeds.
    pub shard: Shard,
    /// Maximum number of events in a run, if limited.
    pub events: Option<NonZeroU64>,
    /// Totals over the runs. Those without a verdict count as passed.
    pub total: Total,
    /// Runs without a verdict, if any. They are no failures, but a campaign of only such runs is no pass.
    pub empty: Option<Empty>,
    /// Number of runs for each thing drawn.
    pub drawn: BTreeMap<Drawn, u64>,
    /// Number of runs for each thing drawn that the implementation can't express.
    pub left_out: BTreeMap<String, u64>,
    /// The failed runs.
    pub failures: Failures,
    /// The causes of those that no baseline excuses, as of the last grouping.
    pub causes: Vec<Cause>,
    /// How many runs there were, for comparisons with a baseline.
    pub extent: Extent,
    /// The name of the baseline's file, if there is one.
    pub baseline: Option<String>,
    /// The file to which the findings were saved as a baseline. They are no failures then.
    pub saved_as: Option<String>,
    /// Number of failed runs that the baseline knows.
    pub(super) known_runs: u64,
    /// The most serious verdict of the runs without a failure.
    other_verdict: RunVerdict,
    /// Number of runs with a verdict that depend on their seed alone.
    pub(super) unguided: u64,
    /// What all runs have cost, in usual events.
    pub(super) cost: u64,
    /// Whether any runs may be guided.
    pub(super) has_guided_runs: bool,
    /// The runs of regression scenarios.
    pub regressions: Vec<Regression>,
    /// Seeds without a run.
    pub missing: Vec<Range<u64>>,
    /// Coverage, if it was recorded.
    pub covered: Option<Covered>,
    /// Whether the campaign has to cover everything that the profile wants.
    pub until_covered: bool,
    /// How far the campaign came, if it was interrupted.
    pub interrupted: Option<Interruption>,
    /// How the plans were chosen.
    pub strategy: Strategy,
    /// The user's bound for a leader, if any.
    pub recover_within: Option<Duration>,
    /// Number of seeds in a series of runs that learn, if it is not the usual one.
    pub(crate) series: Option<NonZeroU64>,
    /// Why no run could have failed for want of a leader or of progress, and what to do.
    pub(crate) unjudged: Option<String>,
    /// Whether the run after the last one was given up because the time was over.
    pub(crate) ran_out_of_time: bool,
    /// The seed of a run that was given up after it had taken most of the time. It may be a flood that had
    /// yet to reach its limit of events, so the campaign is no pass.
    pub(crate) outlasting: Option<u64>,
    /// The seed of a run that never ended. It can't be made again for its scenario.
    pub hanging: Option<u64>,
    /// Why the command that made the runs has not done all that it was asked to.
    pub undone: Option<&'static str>,
    /// All points that the runs have reached.
    pub(crate) reached: BTreeSet<Point>,
    /// The features that the profile draws, but that took effect in no run.
    pub(crate) untested: Vec<&'static str>,
    /// For each check, the number of runs in which its premise did not hold.
    pub(super) without_premise: BTreeMap<Unjudged, u64>,
    /// The version of Squall that made the runs, unless it is this one.
    pub made_by: Option<OtherVersion>,
    /// The pairs of settings, situations and faults that have met, if coverage is recorded.
    pub(super) pairs: Pairs,
    /// The profile, from which the plan of an unguided seed can be drawn again.
    pub(crate) blind_profile: Option<Box<Profile>>,
    pub(super) verdicts: BTreeMap<RunVerdict, u64>,
    pub(super) simulated: Duration,
    pub(super) faults: u64,
    pub(super) elections: u64,
}

impl Campaign {
    /// A campaign without runs.
    pub fn new(profile: &str, command: String, first: u64, shard: Shard) -> Self {
        Self {
            profile: profile.to_owned(),
            implementation: Implementation::Squall,
            subject: None,
            command,
            first,
            end: first,
            shard,
            events: None,
            total: Total::default(),
            empty: None,
            drawn: BTreeMap::new(),
            left_out: BTreeMap::new(),
            failures: Failures::default(),
            causes: Vec::new(),
            extent: Extent::new(profile, ""),
            baseline: None,
            saved_as: None,
            known_runs: 0,
            other_verdict: RunVerdict::Pass,
            unguided: 0,
            cost: 0,
            has_guided_runs: false,
            regressions: Vec::new(),
            missing: Vec::new(),
            covered: None,
            until_covered: false,
            interrupted: None,
            strategy: Strategy::Mixed,
            recover_within: None,
            series: None,
            unjudged: None,
            ran_out_of_time: false,
            outlasting: None,
            hanging: None,
            undone: None,
            reached: BTreeSet::new(),
            untested: Vec::new(),
            without_premise: BTreeMap::new(),
            made_by: None,
            pairs: Pairs::default(),
            blind_profile: None,
            verdicts: BTreeMap::new(),
            simulated: Duration::ZERO,
            faults: 0,
            elections: 0,
        }
    }

    /// Adds the next run, in order of seeds.
    pub fn add(&mut self, sample: Sample) {
        self.add_timed(sample, std::time::Duration::ZERO);
    }

    /// The same for a run that took this much real time.
    pub(super) fn add_timed(&mut self, sample: Sample, took: std::time::Duration) {
        let is_guided = sample.guided || self.learns();
        self.end = sample.seed + 1;
        self.extent.add(is_guided);
        self.cost = self.cost.saturating_add(sample.cost.unwrap_or(0));
        self.add_failure(&sample, is_guided, took);

        let Sample { seed, verdict, digest, failure, reason, .. } = sample;
        let Sample { simulated, elections, faults, drawn, left_out, reached, .. } = sample;
        if matches!(verdict, RunVerdict::Vacuous | RunVerdict::Undecided) {
            self.total.add(RunVerdict::Pass, digest);

            // An undecided run keeps the campaign from passing, so the first one is named.
            let is_named = verdict == RunVerdict::Undecided && !self.has_undecided_run();
            let runs = self.empty.as_ref().map_or(0, |empty| empty.runs) + 1;
            let this = Empty { runs, first: seed, reason };
            let earlier = self.empty.take().filter(|_| !is_named);
            self.empty = Some(Empty { runs, ..earlier.unwrap_or(this) });
        } else {
            self.total.add(verdict, digest);
            self.unguided += u64::from(!is_guided);
            self.other_verdict =
                self.other_verdict.max(if failure.is_none() { verdict } else { RunVerdict::Pass });
        }
        *self.verdicts.entry(verdict).or_default() += 1;

        // A seed that has met a duty has the points of two runs, which need not have come together.
        let is_unjudged = left_out.iter().any(|name| name == Unjudged::Duty.name());
        let has_duty = Hunt::has_duty(self.implementation, seed, is_guided && self.made_by.is_none());
        let has_met_duty = has_duty && failure.is_none() && !is_unjudged;
        let is_one_run =
            !has_met_duty || self.made_by.as_ref().is_some_and(|other| !other.has_points_of_duties);
        if self.covered.is_some() && is_one_run {
            self.count_pairs((seed, is_guided), &drawn, &reached);
        }
        for drawn in drawn {
            *self.drawn.entry(drawn).or_default() += 1;
        }
        for name in left_out {
            match Unjudged::ALL.into_iter().find(|check| check.name() == name) {
                Some(check) => *self.without_premise.entry(check).or_default() += 1,
                None => *self.left_out.entry(name).or_default() += 1,
            }
        }
        self.simulated = self.simulated.saturating_add(simulated);
        self.faults += faults;
        self.elections += elections;
        if let Some(covered) = &mut self.covered {
            covered.add(seed, &reached);
        }
        self.reached.extend(reached);
    }

    /// Notes the failure of the next run, if it has one.
    fn add_failure(&mut self, sample: &Sample, is_guided: bool, took: std::time::Duration) {
        let Some(failure) = sample.failure.clone() else { return };
        let symptom = sample.symptom.clone().unwrap_or_else(|| Symptom::Harm(failure.signature.to_string()));
        let clue = Clue { symptom, has: sample.conditions.clone(), needs: Conditions::default() };
        let run = FailedRun {
            seed: sample.seed,
            verdict: sample.verdict,
            reason: sample.reason.clone(),
            account: sample.account.clone(),
            digest: sample.digest,
            after: self.total.runs + 1,
            simulated: self.simulated.saturating_add(failure.at.since(Time::ZERO)),
            failure,
        };
        let runs = FailedRuns::of(run, &clue, is_guided, took);
        self.known_runs += u64::from(!self.failures.add(clue, runs));
    }

    /// Groups the failed runs by their causes, as far as these have been examined. A known finding that has
    /// surged is among them.
    pub(super) fn group(&mut self) {
        self.causes = self.failures.causes();
        self.causes.extend(self.failures.standings(&self.extent).iter().filter_map(|known| known.as_new()));
    }

    /// Number of failed runs that no baseline knows.
    pub(crate) const fn newly_failed(&self) -> u64 {
        self.total.failed - self.known_runs
    }

    /// The most serious verdict of the random runs that are not excused.
    fn verdict_of_runs(&self) -> RunVerdict {
        match (&self.saved_as, &self.baseline) {
            (Some(_), _) => self.other_verdict,
            (None, Some(_)) => {
                self.causes.iter().map(|it| it.runs.verdict).fold(self.other_verdict, RunVerdict::max)
            }
            (None, None) => self.total.verdict,
        }
    }

    /// Whether the version that made the runs draws the plans that this one does, and records the same
    /// features.
    pub(super) fn is_drawn_like_today(&self) -> bool {
        self.made_by.as_ref().is_none_or(|other| other.draws_alike)
    }

    fn count_pairs(&mut self, (seed, is_guided): (u64, bool), drawn: &[Drawn], reached: &BTreeSet<Point>) {
        // A cluster without clients owes no more than a leader.
        let owes_commit = drawn.contains(&Drawn::OwesProgress) || drawn.contains(&Drawn::OwesSettled);
        let is_judged = owes_commit || drawn.contains(&Drawn::Idle) && drawn.contains(&Drawn::OwesLeader);

        // Another version may have drawn other plans.
        let profile = self.blind_profile.as_ref().filter(|_| !is_guided && self.is_drawn_like_today());
        let plan = profile.map(|profile| draw(profile, seed));
        self.pairs.add(&Traits::of(reached, drawn, plan.as_ref()), is_judged);
    }

    /// Adds a run that is stuck in a step of the software. Nothing is known about it but its seed.
    pub(crate) fn add_hanging(&mut self, seed: u64) {
        self.hanging = Some(seed);
        self.add(Sample {
            seed,
            verdict: RunVerdict::Livelock,
            digest: 0,
            failure: Some(Failure {
                signature: Signature::of_rule("endless step"),
                at: Time::ZERO,
                faults: 0,
            }),
            symptom: None,
            account: None,
            conditions: Conditions::default(),
            guided: false,
            cost: None,
            reason: Some("a step of the implementation did not return".into()),
            simulated: Duration::ZERO,
            elections: 0,
            faults: 0,
            drawn: Vec::new(),
            left_out: Vec::new(),
            reached: BTreeSet::new(),
        });
    }

    /// The most serious verdict, including regressions. It is at least vacuous if no run had a verdict, if
    /// runs are missing, if one run has used up the time, or if coverage is incomplete but required.
    pub fn verdict(&self) -> RunVerdict {
        let regressions = self.regressions.iter().map(|regression| regression.figures.verdict);
        let is_empty = (self.empty.is_some() || self.ran_out_of_time) && self.telling() == 0;
        let lacks_runs = !self.missing.is_empty() || self.outlasting.is_some();
        let is_partial = is_empty || lacks_runs || self.uncovered().is_some();
        let partial = is_partial.then_some(RunVerdict::Vacuous);
        let undecided = self.has_undecided_run().then_some(RunVerdict::Undecided);
        regressions.chain(partial).chain(undecided).fold(self.verdict_of_runs(), RunVerdict::max)
    }

    /// Whether a run has stopped at a limit, or has left a rule undecided.
    pub(super) fn has_undecided_run(&self) -> bool {
        self.verdicts.contains_key(&RunVerdict::Undecided)
    }

    /// Why the first such run has no verdict, with help; none if there is no such run.
    pub(super) fn undecided_run(&self) -> Option<String> {
        let Empty { first, reason, .. } = self.empty.as_ref().filter(|_| self.has_undecided_run())?;
        let reason = reason.as_deref().unwrap_or_default();
        let mut text = format!("seed {first} is undecided: {reason}");

        // The results of shards store no more of such a run than its reason.
        if reason.starts_with(GivenUp::AT_LIMIT) {
            let (program, option) = (program_for(self.implementation), option_for(self.implementation));
            text += &if self.profile.starts_with("lean") {
                format!(
                    "\nhelp: look for a call that repeats at once\n\
                     help: this run has less load: {program} run leader-crash --set rate=2{option}"
                )
            } else {
                format!("\nhelp: these runs have less load: {program} fuzz lean{option}")
            };
        }
        Some(text)
    }

    /// Number of runs with a verdict.
    pub fn telling(&self) -> u64 {
        self.total.runs - self.empty.as_ref().map_or(0, |empty| empty.runs)
    }

    /// The coverage, if it is incomplete but required.
    pub fn uncovered(&self) -> Option<&Covered> {
        self.covered.as_ref().filter(|covered| self.until_covered && !covered.is_complete())
    }

    /// Whether all runs are guided.
    pub fn learns(&self) -> bool {
        self.strategy == Strategy::Learning
    }

    /// The implementation and the strategy as an addition to a name; empty for the usual hunt in Squall's
    /// own.
    pub fn with(&self) -> String {
        with_other(self.implementation) + if self.learns() { ", learning" } else { "" }
    }

    /// The command that repeats this run.
    pub fn replay(&self, seed: u64) -> String {
        let events = self.events.map_or(String::new(), |events| format!(" --events {events}"));
        let learn = if self.learns() { " --learn" } else { "" };
        format!("{}{learn} --seeds {seed}..{}{events}", self.command, seed + 1)
    }
}
