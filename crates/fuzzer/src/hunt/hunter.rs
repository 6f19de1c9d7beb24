//! Makes the random run of a seed, blindly or with what earlier runs have shown.
//!
//! **A run depends only on profile, strategy and seed.** A hunt that learns begins anew at each multiple of
//! [`Hunt::series`], and a run builds on those before it in its series. Series are independent, so threads
//! and shards take whole series, and any run can be made again from the beginning of its series.

use super::scout::{Scout, is_service};
use super::unjudged::Unjudged;
use super::{quiet_probe, timeout_probe};
use crate::draw::plan::{SAMPLE, draw, left_out, with_transport};
use crate::learn::learner::{Choice, Learner, SERIES, Strategy};
use crate::learn::situations::Situations;
use crate::liveness_bounds::event_limit::{
    FIRST_LIMIT, FloodGauge, HALF_OF_FIRST_LIMIT, event_limit, is_flood,
};
use crate::liveness_bounds::owed_recovery::{Exemption, Recovery, Tested, USUAL_BOUND};
use crate::liveness_bounds::probes::Probes;
use crate::run::judged::{JudgedRun, Run};
use crate::run::one::{Options, watch};
use crate::run::pool::{in_order, in_turns};
use crate::run::{cut_short, repeat};
use crate::shrink::signature::Failure;
use crate::timers::{Timers, usual_timeout};
use crate::{claims, demands, duties};
use squall_core::plan::{Expectation, Implementation, Plan, Profile};
use squall_core::time::{Duration, Time};
use squall_core::trace::ActionKind;
use squall_judges::report::format::short;
use squall_judges::report::{Assessment, Coverage, Feature, Judges, Livelock, Point, RunVerdict};
use squall_language::adapters::Unexpressed;
use std::collections::BTreeSet;
use std::num::NonZeroU64;
use std::ops::ControlFlow;

/// Service is checked in one learned run out of this many, because such a run can't end early.
const SERVICE_EVERY: u64 = 8;

/// One blind run of Squall's Raft out of this many is probed, because watching for probes slows these fast
/// runs down. Of any software, one in this many runs may have its quorums probed, and lasts to its end.
const PROBES_EVERY: u64 = 8;

/// One seed out of this many also tests a duty.
const DUTY_EVERY: u64 = 2;

/// A thread that has made twice this many runs ahead of their turn waits, since their results take memory.
const MOST_AHEAD: u64 = 50_000;

/// The settings of random runs.
#[derive(Clone, Copy)]
#[non_exhaustive]
pub struct Hunt<'a> {
    /// What may happen.
    pub profile: &'a Profile,
    /// How plans are chosen.
    pub strategy: Strategy,
    /// Maximum number of events in a run. By default it follows from the timers and the load of each run.
    pub events: Option<NonZeroU64>,
    /// Whether coverage is recorded.
    pub has_coverage: bool,
    /// The time within which a leader is owed once the faults are over. By default it follows from the
    /// timers.
    pub recover_within: Option<Duration>,
    /// Number of consecutive seeds whose runs learn from each other; [`SERIES`] by default. Longer series
    /// reach rarer situations, but each takes one thread.
    pub series: NonZeroU64,
}

/// Makes the runs of a hunt on one thread.
pub struct Hunter<'a> {
    hunt: Hunt<'a>,
    /// What was learned in the current series, and the last seed that it includes.
    learned: Option<(Learner, u64)>,
}

/// A random run.
#[non_exhaustive]
pub struct RandomRun {
    /// Its plan. If it was learned, it may have the seed of the run that it varies.
    pub plan: Plan,
    /// Its report. If the run failed, the plan as a scenario gives the same run. One that passed may have
    /// ended before its plan does.
    pub report: Assessment,
    /// What was drawn, but the implementation does not support.
    pub left_out: Vec<Unexpressed>,
    /// Its coverage, if recorded.
    pub coverage: Option<Coverage>,
    /// The points of coverage that show which features took effect, and those that its duty reached.
    pub effects: Vec<Point>,
    /// The checks whose premises did not hold.
    pub unjudged: Vec<Unjudged>,
}

impl<'a> Hunt<'a> {
    /// A hunt in the profile's implementation, without limits and coverage.
    pub const fn new(profile: &'a Profile, strategy: Strategy) -> Self {
        let series = NonZeroU64::new(SERIES).expect("a series has seeds");
        Self {
            profile,
            strategy,
            events: None,
            has_coverage: false,
            recover_within: profile.recover_within,
            series,
        }
    }

    /// A hunter that has learned nothing yet.
    pub const fn hunter(self) -> Hunter<'a> {
        Hunter { hunt: self, learned: None }
    }

    /// Calls `work` for `count` seeds on `threads` threads, and passes the results to `take` in order, until
    /// it breaks. `nth` gives the seeds in rising order. For learning it should leave out only whole series,
    /// or runs are made twice.
    pub fn for_seeds<R: Send>(
        self,
        threads: usize,
        (count, nth): (u64, impl Fn(u64) -> u64 + Sync),
        work: impl Fn(&mut Hunter<'a>, u64) -> R + Sync,
        mut take: impl FnMut(R) -> ControlFlow<()>,
    ) {
        if self.strategy == Strategy::Blind || count == 0 {
            let run = |number| work(&mut self.hunter(), nth(number));
            return in_order(threads, count, run, |_, it| take(it));
        }
        let length = self.series.get();
        let (skipped, nth, work) = (nth(0) % length, &nth, &work);
        let first = |series: u64| series.saturating_mul(length).saturating_sub(skipped).min(count);
        let series = |series: u64| {
            let mut hunter = self.hunter();
            (first(series)..first(series + 1)).map(move |number| work(&mut hunter, nth(number)))
        };
        let ahead = length.min(count).min(MOST_AHEAD) as usize * 2;
        in_turns(threads, count.saturating_add(skipped).div_ceil(length), ahead, series, take);
    }

    /// A note on software that does not use the drawn timers: what was measured, and what follows from it.
    pub fn note_on_timers(&self) -> Option<String> {
        let Tested { timers, bound } = self.tested();
        let measured = match timers {
            Timers::Drawn => return None,
            Timers::Unknown => {
                "the software's election timeouts are unknown, since no node without links campaigns".into()
            }
            Timers::Own(_) => {
                let usual = usual_timeout(self.profile);
                let (least, most) = timers.timeouts((usual, usual.saturating_mul(2)));
                let longer = match timers.slowness(self.profile) {
                    1 => String::new(),
                    slowness => format!(", so runs and faults last {slowness} times as long"),
                };
                format!(
                    "the software has its own election timeouts, about {} to {}{longer}",
                    short(least),
                    short(most)
                )
            }
        };
        let bound = bound.map_or(format!("{USUAL_BOUND} or more"), |bound| bound.to_string());
        Some(format!("{measured}. After the faults it has {bound} to elect a leader"))
    }

    /// A warning for a hunt from this seed on in which no run owed a leader, or none progress: why, and what
    /// to do. `leaders` and `progress` are the numbers of runs that did.
    pub fn unjudged(&self, seed: u64, leaders: u64, progress: u64) -> Option<String> {
        if progress > 0 {
            return None;
        }
        let what = if leaders == 0 { "liveness" } else { "progress" };
        let exemption = Recovery::begin(&mut self.draw(seed), self.tested()).exemption;
        let (why, help) = exemption.map_or(("no run required it", "run more seeds"), Exemption::explanation);
        let place = if exemption.is_some() { "run more seeds, or in the profile " } else { "" };
        Some(format!("{what} not judged: {why}\nhelp: {place}{help}"))
    }

    /// The names of the features and kinds of fault that the profile draws, but that took no effect in runs
    /// with these points.
    pub fn untested(&self, reached: &BTreeSet<Point>) -> Vec<&'static str> {
        let plans: Vec<Plan> = (0..SAMPLE).map(|seed| draw(self.profile, seed)).collect();
        let mut names = Vec::new();

        for feature in Feature::ALL.iter().filter(|feature| !reached.contains(&feature.point())) {
            if plans.iter().any(|plan| feature.is_in(plan)) {
                names.push(feature.name);
            }
        }

        // A fault may wait for an event that never comes, or meet nothing to act on.
        for kind in ActionKind::ALL.iter().filter(|kind| !reached.contains(&Point::Fault(**kind))) {
            if plans.iter().flat_map(Plan::actions).any(|action| action.kind() == *kind) {
                names.push(kind.name());
            }
        }
        names
    }

    /// Whether a seed gets a second run, which tests a duty.
    pub const fn has_duty(seed: u64) -> bool {
        seed % DUTY_EVERY == 1
    }

    fn tested(&self) -> Tested {
        Tested { timers: timeout_probe::timers_of(self.profile.implementation), bound: self.recover_within }
    }

    /// The plan that a seed draws for this software.
    fn draw(&self, seed: u64) -> Plan {
        self.fitted(draw(&self.tested().timers.stretched(self.profile), seed))
    }

    /// A drawn plan with the transport of the hunt.
    fn fitted(&self, plan: Plan) -> Plan {
        with_transport(plan, self.profile.network.transport)
    }

    /// Makes a run again and again with a later end, until it has recovered or failed.
    fn until_recovered(&self, mut run: RandomRun, recovery: &Recovery) -> RandomRun {
        while recovery.goes_on(&mut run.plan, &mut run.report) {
            run = self.run_whole(run.plan, run.left_out);
        }
        run
    }

    /// The plan with the rules for single steps, and the most events that it may take.
    fn prepared(&self, mut plan: Plan) -> Plan {
        plan.strict = claims::strictness(&plan, self.tested());
        Plan { events: self.events.or_else(|| event_limit(&plan)), ..plan }
    }

    /// The same for the first attempt at a run, which has a lower limit unless the user has named one.
    fn first_attempt(&self, plan: Plan) -> Plan {
        Plan { events: self.events.or(Some(FIRST_LIMIT)), ..self.prepared(plan) }
    }

    /// Whether a first attempt has reached its limit of events, although it may be a busy run and no flood.
    fn needs_more_events(&self, plan: &Plan, report: &Assessment) -> bool {
        let has_reached_limit = self.events.is_none() && matches!(report.livelock, Some(Livelock::Events(_)));
        if !has_reached_limit || is_flood(plan, report.simulated) {
            return false;
        }

        // A long calm beginning would explain the events of a late flood. So the later half is judged alone.
        let first_half = Plan { events: Some(HALF_OF_FIRST_LIMIT), ..plan.clone() };
        match watch(&first_half, plan.seed, &mut (), &Options::default()) {
            Ok(halfway) => !is_flood(plan, (Time::ZERO + report.simulated).since(halfway.time)),
            Err(_) => true,
        }
    }

    fn coverage(&self, plan: &Plan) -> Option<Coverage> {
        self.has_coverage.then(|| Coverage::new(plan.cluster.nodes()))
    }

    fn judges(&self, plan: &Plan) -> Judges {
        Judges::new(plan).stopping_at_violation(cut_short::applies_to(plan)).without_causes()
    }

    /// Runs a plan to its end.
    fn run_whole(&self, plan: Plan, left_out: Vec<Unexpressed>) -> RandomRun {
        self.run_watched(self.prepared(plan), left_out, false).0
    }

    /// Runs a plan with its own limit of events. If it `is_probed`, also finds the moments for its probes.
    fn run_watched(
        &self,
        plan: Plan,
        left_out: Vec<Unexpressed>,
        is_probed: bool,
    ) -> (RandomRun, Option<Probes>) {
        let (judges, mut coverage) = (self.judges(&plan), self.coverage(&plan));
        let options = Options::default();
        let (run, probes) = if is_probed {
            let mut scout = Scout::new(&plan, judges, coverage).until_the_end();
            let ended = watch(&plan, plan.seed, &mut scout, &options);
            coverage = scout.coverage;
            (JudgedRun::new(&plan, scout.judges, ended, &options), Some(scout.probes))
        } else {
            let run = Run::new(&plan).with_options(&options).maybe_observed_by(coverage.as_mut());
            (run.judge_with(judges), None)
        };

        let report = run.assess();
        let effects = Feature::points_of(&plan, &run.judges, &report);
        let unjudged = Unjudged::by(&run.judges, &plan);
        (RandomRun { plan, report, left_out, coverage, effects, unjudged }, probes)
    }

    /// Makes the blind run of a seed.
    fn run_blind(&self, seed: u64) -> RandomRun {
        let mut plan = self.draw(seed);
        let left_out = left_out(self.profile, seed);
        let turn = seed.is_multiple_of(PROBES_EVERY).then_some(seed / PROBES_EVERY);

        // A user's software may take dozens of times as long for an event as Squall's Raft, above all as a
        // module. So most of its runs leave out the calm after their recovery.
        if self.profile.implementation.is_guest() && turn.is_none() || cut_short::applies_to(&plan) {
            return self.run_briefly(plan, left_out, turn, None);
        }

        let recovery = Recovery::begin(&mut plan, self.tested());
        let is_own = self.profile.implementation == Implementation::Squall;
        let (run, probes) = self.run_watched(self.first_attempt(plan), left_out, !is_own || turn.is_some());
        if self.needs_more_events(&run.plan, &run.report) {
            return self.until_recovered(self.run_whole(run.plan, run.left_out), &recovery);
        }
        self.probed(self.until_recovered(run, &recovery), probes.as_ref(), turn)
    }

    /// The run itself, unless it has passed and one of its probes fails: then that probe. Only a run with a
    /// `turn` may have its quorums probed.
    fn probed(&self, run: RandomRun, probes: Option<&Probes>, turn: Option<u64>) -> RandomRun {
        let Some(probes) = probes.filter(|_| Failure::of(&run.report).is_none()) else { return run };
        let (quorums, asking) =
            turn.and_then(|turn| probes.of_disarray(&run.plan, self.tested(), turn)).unwrap_or_default();
        let quorums: Vec<Plan> = quorums.into_iter().map(|plan| self.prepared(plan)).collect();
        let doubtful = quiet_probe::doubtful_quorums(&quorums).unwrap_or_default();
        let doubtful = doubtful.into_iter().map(|probe| probes.with_premises(probe));
        let all = probes.of_stall(&run.plan, self.tested()).into_iter().chain(doubtful).chain(asking);
        let mut all = all.map(|plan| self.prepared(plan));
        match all.find_map(|plan| Some((quiet_probe::failure(&plan)?, plan))) {
            Some((report, plan)) => RandomRun { plan, report, ..run },
            None => run,
        }
    }

    /// The run of a seed, unless it has passed and the software misses that seed's duty: then the duty's run.
    fn with_duty(&self, mut run: RandomRun, seed: u64) -> RandomRun {
        if !Self::has_duty(seed) || Failure::of(&run.report).is_some() {
            return run;
        }

        // The times of a duty leave no room for a connection that backs off.
        if self.profile.network.transport.is_tcp() {
            run.unjudged.push(Unjudged::Duty);
            return run;
        }
        match duties::demand(&run.plan, seed, self.tested(), self.has_coverage) {
            Some(duties::Outcome::Missed(missed)) => (run.plan, run.report) = *missed,
            Some(duties::Outcome::Met(reached)) => run.effects.extend(reached),
            None => run.unjudged.push(Unjudged::Duty),
        }
        run
    }

    /// Repeats a run that has broken a rule after this time. Its recovery does not matter then, and is left
    /// out.
    fn run_broken(&self, first: RandomRun, after: Duration) -> RandomRun {
        if cut_short::applies_to(&first.plan) {
            return first;
        }

        let RandomRun { mut plan, left_out, report, .. } = first;
        let needed = plan.settle.map_or(plan.duration, |settle| settle.loaded().since(Time::ZERO)).max(after);
        plan.duration = Duration::from_secs(needed.nanos() / 1_000_000_000 + 1).min(plan.duration);
        plan.expectations.clear();
        let mut again = self.run_whole(plan, left_out);
        repeat::keep_own_violation(report, &mut again.report);
        again
    }

    /// Runs the plan that the learner chooses, and lets it learn from the run.
    fn run_learned(&self, learner: &mut Learner, seed: u64) -> RandomRun {
        let (choice, plan, left_out) = learner.choose(seed);
        let turn = (seed % SERVICE_EVERY == SERVICE_EVERY - 1).then_some(seed / SERVICE_EVERY);
        self.run_briefly(self.fitted(plan), left_out, turn, Some((learner, choice)))
    }

    /// Runs a plan until it has recovered or broken a rule. Only a run with a `turn` owes service for every
    /// operation. If a learner has chosen the plan, it learns from the run.
    fn run_briefly(
        &self,
        plan: Plan,
        left_out: Vec<Unexpressed>,
        turn: Option<u64>,
        chosen_by: Option<(&mut Learner, Choice)>,
    ) -> RandomRun {
        let mut plan = self.first_attempt(plan);
        if turn.is_none() {
            plan.expectations.retain(|expectation| !is_service(expectation));
        }
        let recovery = Recovery::begin(&mut plan, self.tested());

        let mut scout = Scout::new(&plan, self.judges(&plan), self.coverage(&plan));
        scout.situations = chosen_by.is_some().then(|| Situations::new(&plan));
        scout.flood_gauge =
            (self.events.is_none() && cut_short::applies_to(&plan)).then(|| FloodGauge::new(&plan));
        let options = Options::default();
        let ended = watch(&plan, plan.seed, &mut scout, &options);
        let is_flooded = scout.has_seen_flood();
        let mut judged = JudgedRun::new(&plan, scout.judges, ended, &options);

        // Expectations about the end of the run can't be judged early. The scout has seen that the others
        // hold.
        judged.outcome.cut = scout.has_recovered
            && plan.expectations.iter().any(|it| matches!(it, Expectation::LeaderWithin { .. }));
        let report = judged.assess();
        if let Some(((learner, choice), situations)) = chosen_by.zip(scout.situations) {
            learner.learn(choice, situations, scout.probes.faults.clone(), &report);
        }

        let judges = judged.judges;
        let effects = Feature::points_of(&plan, &judges, &report);
        let unjudged = Unjudged::by(&judges, &plan);
        let simulated = report.simulated;
        let run = RandomRun { plan, report, left_out, coverage: scout.coverage, effects, unjudged };

        if judges.accuse() {
            return self.run_broken(run, simulated);
        }
        // A broken promise does not end the run.
        let is_safety = run.report.verdict == RunVerdict::Safety && judges.first_violation().is_some();
        if let Some(failure) = Failure::of(&run.report).filter(|_| is_safety) {
            return self.run_broken(run, failure.at.since(Time::ZERO));
        }

        // With a limit at the point where the scout stopped it, a flood fails as a scenario too.
        if is_flooded {
            let limited = Plan { events: NonZeroU64::new(run.report.events), ..run.plan };
            return self.until_recovered(self.run_watched(limited, run.left_out, false).0, &recovery);
        }

        // Some rules are checked at the end. A finding has to fail as a scenario, which does not end early.
        let fails_early = scout.has_recovered && Failure::of(&run.report).is_some();
        if fails_early || self.needs_more_events(&run.plan, &run.report) {
            return self.until_recovered(self.run_whole(run.plan, run.left_out), &recovery);
        }
        self.probed(self.until_recovered(run, &recovery), Some(&scout.probes), turn)
    }
}

impl Hunter<'_> {
    /// Makes the run of a seed. For learning it first makes the earlier runs of the series, unless it just
    /// has.
    pub fn run(&mut self, seed: u64) -> RandomRun {
        let run = self.run_by_strategy(seed);
        let mut run = self.hunt.with_duty(run, seed);
        demands::state_failed(&mut run.plan, &run.report);
        if cut_short::applies_to(&run.plan)
            && let Some(failure) = Failure::of(&run.report).filter(|it| it.signature.rule().is_some())
        {
            (run.plan, run.report) = cut_short::finding(&run.plan, &failure);
        }

        // A scenario names the usual limit of events only if it fails by that.
        if run.report.livelock.is_none() {
            run.plan.events = self.hunt.events;
        }
        run
    }

    fn run_by_strategy(&mut self, seed: u64) -> RandomRun {
        let hunt = self.hunt;
        if hunt.strategy == Strategy::Blind {
            return hunt.run_blind(seed);
        }
        let first = seed - seed % hunt.series;
        let (mut learner, next) = match self.learned.take() {
            Some((learner, last)) if (first..seed).contains(&last) => (learner, last + 1),
            _ => (Learner::new(&hunt.tested().timers.stretched(hunt.profile)), first),
        };
        for earlier in next..seed {
            hunt.run_learned(&mut learner, earlier);
        }
        let run = hunt.run_learned(&mut learner, seed);
        self.learned = Some((learner, seed));
        run
    }

    /// The plan of a seed. This takes as long as [`run`](Self::run), since a run lasts until it has
    /// recovered.
    pub fn plan(&mut self, seed: u64) -> Plan {
        self.run(seed).plan
    }
}
