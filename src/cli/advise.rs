//! `squall advise`: finds protocol options and timers that suit a scenario.

mod system;

use super::files::{create_folder, refuse_unwritable};
use super::inputs::Scenario;
use super::numbers::seeds;
use super::options::{Form, Jobs, Printed};
use super::stopwatch::{Stopwatch, timed};
use super::{Failure, Output, Status};
use crate::advise::{
    Advice, FIRST, Recommendation, Rehearsal, RuledOut, Runs, SEARCH_SEEDS, Setting, Tried, USUAL_STALLS,
    better, crash, grid, horizon, new_warning, other_options, other_timers, promising, quiet, run_trial,
    stands_stalls, thesis_rule,
};
use crate::files;
use crate::paired_runs::{paired_run, paired_runs};
use crate::render::json::versioned;
use crate::render::text;
use serde::Serialize;
use squall_core::plan::{Cell, Plan};
use squall_fuzzer::runner::{self, Progress};
use squall_judges::report::format::{count, counted};
use squall_judges::report::{Host, with_other};
use squall_language::scenario;
use std::ops::Range;
use std::path::PathBuf;

/// Arguments of `squall advise`.
#[derive(Debug, clap::Args)]
#[command(after_help = EXAMPLES)]
pub(super) struct Arguments {
    /// A scenario: a file, or a name that comes with Squall.
    #[arg(value_name = "FILE")]
    file: PathBuf,
    /// The seeds of the trials: every one from A to B, B excluded.
    #[arg(long, value_name = "A..B", value_parser = seeds, default_value = "0..100")]
    seeds: Range<u64>,
    #[command(flatten)]
    jobs: Jobs,
    /// Compare timers only, by one crash of the leader and a run without faults.
    #[arg(long)]
    calm: bool,
    /// How often a day the leader pauses or waits for a sync for over a second. Default: 1, or for etcd as in
    /// `disk.measured`.
    #[arg(long, value_name = "N", value_parser = stalls)]
    stalls: Option<f64>,
    /// Show the table of all timers that were tried.
    #[arg(long)]
    all: bool,
    /// Also write the advice to this folder, in all forms.
    #[arg(long, value_name = "DIR")]
    out: Option<PathBuf>,
    #[command(flatten)]
    printed: Printed,
    /// No progress, and nothing on standard error but errors and warnings.
    #[arg(long, short)]
    quiet: bool,
}

const EXAMPLES: &str = "\
Examples:
  squall advise leader-crash
  squall from etcd.conf.yml | squall advise - --stalls 5
  squall advise mine.ron --calm --seeds 0..1000
  squall advise mine.ron --form html > timers.html

It tries pre-vote, check-quorum, leader stickiness and other timers in the scenario with all its faults. \
The best change is then run again with other seeds, and recommended only if outages get shorter and nothing gets worse. \
Shorter timeouts also have to stand the stalls of real machines. For a cluster `like` a real system it tries only settings which that system accepts.";

fn stalls(text: &str) -> Result<f64, &'static str> {
    text.parse().ok().filter(|it| (0.0..=86_400.0).contains(it)).ok_or("write a number from 0 to 86400")
}

/// Number of trials without faults that every setting gets. They take far longer than those with a crash.
const FIRST_QUIET: u64 = 2;

/// For the estimate: one in this many settings needs all seeds.
const USUAL_PART: u64 = 16;

/// For the estimate: runs of the whole scenario for each seed, with the present setting and the recommended
/// one.
const AS_IT_STANDS: u64 = 2;

const INTERRUPTED: Failure =
    Failure::Interrupted("not all settings were tried, so there is no recommendation");

/// A setting with its two trials.
struct Candidate {
    setting: Setting,
    crash: Cell,
    quiet: Cell,
}

pub(super) fn advise(arguments: &Arguments, output: &Output) -> Result<Status, Failure> {
    let scenario = Scenario::read(&arguments.file, None, output)?;
    let plan = &scenario.plan;
    refuse(&scenario, arguments)?;
    if let Some(out) = &arguments.out {
        let names = Form::FILES.map(|(extension, _)| format!("advice.{extension}"));
        output.files.writes_into("--out", out, names)?;
        refuse_unwritable("--out", out)?;
    }
    if let Some(system) = plan.extras.system {
        return system::advise(&scenario, system, arguments, output);
    }
    let mut left_out = Vec::new();
    let (candidates, horizon) = candidates(plan, &mut left_out);
    files::report_when_interrupted();
    let watch = Stopwatch::start();
    if !arguments.quiet {
        output.diagnose(&estimate(plan, &candidates, arguments)?);
    }
    let tried = candidates.iter().map(|it| Tried::new(it.setting, horizon)).collect();
    let mut work = Work { plan, candidates: &candidates, arguments, tried, as_it_stands: None };
    work.carry_out(&scenario.name())?;
    let rehearsed = work.rehearse_all()?;
    let mut advice = Advice::new(plan, arguments.seeds.start, &work.tried, left_out);
    if let Some(Rehearsed { present, advised, ruled_out }) = rehearsed {
        advice = advice.rehearsed(&present, advised, ruled_out);
    } else {
        advice.settings.iter_mut().for_each(|it| it.is_advised = false);
    }
    if !arguments.calm {
        let run = |variants: &[&Plan], first: u64, seeds| {
            let is_made = variants == [plan] && (first..first.wrapping_add(seeds)) == arguments.seeds;
            if let Some(runs) = work.as_it_stands.clone().filter(|_| is_made) {
                return Some(vec![runs]);
            }
            paired_runs(plan, variants, (first, seeds), arguments.jobs.threads(), !arguments.quiet)
        };
        let calm = advice.advised().map(|it| it.setting);
        advice.stalls_per_day = arguments.stalls.unwrap_or(USUAL_STALLS);
        let recommendation =
            Recommendation::with_stalls(plan, (calm, advice.stalls_per_day), &arguments.seeds, run);
        advice.recommendation = Some(recommendation.ok_or(INTERRUPTED)?);
    }
    let wall_ns = watch.nanos();
    let file = scenario.name();
    let whose = format!("{file}{}", with_other(plan.cluster.implementation));
    let render = |form, layout: &text::Form<'_>| match form {
        Form::Text => advice.render(&whose, arguments.all, layout),
        Form::Markdown => advice.markdown(&whose),
        Form::Html => advice.html(&whose),
        Form::Json => document(&advice, &file, &Host { wall_ns }),
    };
    output.print(render(arguments.printed.form(), &output.form()))?;
    if let Some(out) = &arguments.out {
        create_folder(out)?;
        Form::write_all(out, "advice", render)?;
    }
    Ok(Status::Held)
}

/// Rejects clusters without a majority after a crash, and too few seeds.
fn refuse(scenario: &Scenario, arguments: &Arguments) -> Result<(), Failure> {
    let voters = scenario.plan.cluster.voters;
    let Range { start, end } = arguments.seeds;
    if voters < 3 {
        return Err(Failure::bad_input(format!(
            "{}: a cluster with `voters: {voters}` can't elect a leader after a crash\n\
             help: write 3 or more; for `squall from`, name the settings of all members",
            scenario.name()
        )));
    }
    if end - start < FIRST {
        let more =
            start.checked_add(FIRST).map_or("begin lower".into(), |end| format!("write {start}..{end}"));
        return Err(Failure::bad_input(format!(
            "--seeds {start}..{end} names {}, but intervals need at least {FIRST}\nhelp: {more}, or more",
            counted(end - start, "seed")
        )));
    }
    Ok(())
}

/// The number of runs and the time they will take, measured by a trial of the present setting.
fn estimate(plan: &Plan, candidates: &[Candidate], arguments: &Arguments) -> Result<String, Failure> {
    let Range { start, end } = arguments.seeds;
    let (settings, seeds) = (candidates.len() as u64, end - start);
    let later = settings.div_ceil(USUAL_PART).saturating_mul(seeds);
    let (crashes, quiets) =
        (later.saturating_add(settings * FIRST), later.saturating_add(settings * FIRST_QUIET));
    let searched = (other_options(plan).len() + other_timers(plan, None).len() + 2) as u64 * SEARCH_SEEDS / 2;
    let whole = seeds.saturating_mul(AS_IT_STANDS).saturating_add(if arguments.calm { 0 } else { searched });
    let mut seconds = 0.0;
    if let Some(it) = candidates.iter().find(|it| it.setting == Setting::of(plan)).or(candidates.first()) {
        let (crash, crash_ns) = timed(|| run_trial(&it.crash, start));
        crash?;
        let (quiet, quiet_ns) = timed(|| run_trial(&it.quiet, start));
        quiet?;
        seconds += crash_ns as f64 / 1e9 * crashes as f64;
        let longer = plan.duration.nanos() as f64 / it.quiet.plan.duration.nanos().max(1) as f64;
        seconds += quiet_ns as f64 / 1e9 * (quiets as f64 + longer * whole as f64);
    }
    let fewer = if seeds > FIRST { "; fewer --seeds take less" } else { "" };
    Ok(format!(
        "about {} runs, {} of processor time{fewer}",
        count(crashes.saturating_add(quiets).saturating_add(whole)),
        counted(seconds.ceil() as u64, "second")
    ))
}

/// The settings that make valid scenarios, and for how many nanoseconds their trials wait for a leader. The
/// reasons against the others go to `left_out`.
fn candidates(plan: &Plan, left_out: &mut Vec<String>) -> (Vec<Candidate>, u64) {
    let mut candidates = Vec::new();
    let settings = grid(plan);
    let horizon = horizon(plan, &settings);
    for setting in settings {
        let candidate =
            Candidate { setting, crash: crash(plan, setting, horizon), quiet: quiet(plan, setting) };
        match mistake(&candidate.crash.plan).or_else(|| mistake(&candidate.quiet.plan)) {
            None => candidates.push(candidate),
            Some(why) => left_out.push(format!(
                "a heartbeat of {} with timeouts from {} to {}: {why}",
                setting.heartbeat, setting.least, setting.most
            )),
        }
    }
    (candidates, horizon.nanos())
}

/// Why a plan is no valid scenario, if it is none.
fn mistake(plan: &Plan) -> Option<String> {
    let errors = scenario::read(&scenario::write(plan)).err()?;
    Some(errors.problems().first().map_or("it is not valid", |problem| problem.message()).to_owned())
}

/// What runs of the whole scenario have shown.
struct Rehearsed {
    present: Rehearsal,
    advised: Option<Setting>,
    ruled_out: Vec<RuledOut>,
}

/// The settings under trial.
struct Work<'a> {
    plan: &'a Plan,
    candidates: &'a [Candidate],
    arguments: &'a Arguments,
    tried: Vec<Tried>,
    /// The runs of the whole scenario with the present setting and all seeds, once they are made.
    as_it_stands: Option<Runs>,
}

impl Work<'_> {
    /// Tries every setting with the first seeds, and the promising ones with more.
    fn carry_out(&mut self, file: &str) -> Result<(), Failure> {
        let Range { start, end } = self.arguments.seeds;
        let all: Vec<usize> = (0..self.candidates.len()).collect();
        self.try_out(&all, (FIRST, if end - start > FIRST { FIRST_QUIET } else { FIRST }))?;
        if self.tried.iter().all(|it| it.never() == it.trials()) {
            return Err(Failure::bad_input(format!(
                "{file}: no leader was elected after a crash with any of {} settings\n\
                 help: fix the cluster's links, disks or options first; `squall explain {file}` shows why there is no leader",
                self.candidates.len()
            )));
        }
        self.try_promising(&[])
    }

    /// Gives more trials to the settings that are promising once these are ruled out: all with a crash at
    /// once, then twice as many without faults at a time.
    fn try_promising(&mut self, ruled_out: &[RuledOut]) -> Result<(), Failure> {
        let Range { start, end } = self.arguments.seeds;
        let (rule, present) = (thesis_rule(self.plan), Setting::of(self.plan));
        let follows = |it: Setting| it.follows(rule);
        let may_be = |it: &Tried| !ruled_out.iter().any(|out| out.setting == it.setting);
        let left: Vec<usize> = (0..self.tried.len()).filter(|place| may_be(&self.tried[*place])).collect();
        let mut seeds = FIRST;
        loop {
            let tried: Vec<Tried> = left.iter().map(|place| self.tried[*place].clone()).collect();
            let next = promising(&tried, seeds, present, follows);
            let next: Vec<usize> = next.into_iter().map(|place| left[place]).collect();
            if next.iter().any(|place| self.tried[*place].trials() < end - start) {
                self.try_out(&next, (end - start, 0))?;
            } else if !next.is_empty() {
                self.try_out(&next, (end - start, seeds))?;
            } else if seeds < end - start {
                seeds = seeds.saturating_mul(2).min(end - start);
            } else {
                return Ok(());
            }
        }
    }

    /// Runs the whole scenario with the best setting, then with the next best, until one holds there. None if
    /// no setting is better than the present one, or the best can't stand the stalls of real machines.
    fn rehearse_all(&mut self) -> Result<Option<Rehearsed>, Failure> {
        let mut ruled_out: Vec<RuledOut> = Vec::new();
        let mut first: Option<Rehearsal> = None;
        let stalls = if self.arguments.calm { 0.0 } else { self.arguments.stalls.unwrap_or(USUAL_STALLS) };
        let plan = self.plan;
        let stands = |setting: &Setting| stands_stalls(plan, *setting, stalls);
        while let Some(setting) = better(self.plan, &self.tried, &ruled_out).filter(stands) {
            let present = match first.take() {
                Some(present) => present,
                None => self.rehearse(Setting::of(self.plan), None)?.0,
            };
            let (_, Some(why)) = self.rehearse(setting, Some(&present))? else {
                return Ok(Some(Rehearsed { present, advised: Some(setting), ruled_out }));
            };
            ruled_out.push(RuledOut { setting, why });
            first = Some(present);
            // Without the one that is ruled out, others may be promising.
            self.try_promising(&ruled_out)?;
        }
        Ok(first.map(|present| Rehearsed { present, advised: None, ruled_out }))
    }

    /// Runs the whole scenario with a setting: with all seeds, or until it does worse than `present`, and
    /// why.
    fn rehearse(
        &mut self,
        setting: Setting,
        present: Option<&Rehearsal>,
    ) -> Result<(Rehearsal, Option<String>), Failure> {
        let plan = setting.put(self.plan.clone());
        let mut rehearsal = Rehearsal::new(setting);
        if let Some(why) = mistake(&plan).or_else(|| new_warning(self.plan, &plan)) {
            return Ok((rehearsal, Some(why)));
        }
        let Range { start, end } = self.arguments.seeds;
        let progress = (!self.arguments.quiet).then(|| Progress::of_runs(end - start));
        let run = |number: u64| paired_run(self.plan, &Plan { seed: start + number, ..plan.clone() });
        let (mut why, mut runs) = (None, Runs::default());
        runner::in_order(self.arguments.jobs.threads(), end - start, run, |_, (trial, report)| {
            runs.push(&trial);
            rehearsal.add(&report);
            progress.iter().for_each(Progress::step);
            if present.is_some_and(|present| rehearsal.has_failed(present)) {
                let reason = report.reason().map_or(String::new(), |reason| format!(", {reason}"));
                why = Some(format!("seed {}: {}{reason}", report.seed, report.verdict));
            } else if let Some(present) = present.filter(|present| rehearsal.is_plainly_worse(present)) {
                why = rehearsal.drawback(present);
            }
            files::go_on_unless(why.is_some())
        });
        if why.is_none() && rehearsal.runs() < end - start {
            return Err(INTERRUPTED);
        }
        if present.is_none() {
            self.as_it_stands = Some(runs);
        }
        let why = why.or_else(|| rehearsal.drawback(present?));
        Ok((rehearsal, why))
    }

    /// Makes the trials that some settings lack, to have so many with a crash and so many without faults.
    fn try_out(&mut self, places: &[usize], (crashes, quiet): (u64, u64)) -> Result<(), Failure> {
        let start = self.arguments.seeds.start;
        let lacking = |place: &usize| {
            let (place, tried) = (*place, &self.tried[*place]);
            let seeds = |done: usize, wanted: u64| start + done as u64..start + wanted;
            [
                (place, true, seeds(tried.without.len(), crashes)),
                (place, false, seeds(tried.needless.len(), quiet)),
            ]
        };
        let lacking: Vec<(usize, bool, Range<u64>)> = places.iter().flat_map(lacking).collect();
        let count = |(.., seeds): &(usize, bool, Range<u64>)| seeds.end.saturating_sub(seeds.start);
        // The numbers of the trials, counted through all of these, at which each ends.
        let end = |some: usize| lacking[..some].iter().map(count).fold(0, u64::saturating_add);
        let ends: Vec<u64> = (1..=lacking.len()).map(end).collect();
        let mut left = ends.last().copied().unwrap_or(0);
        let progress = (!self.arguments.quiet).then(|| Progress::of_trials(left));
        let (candidates, tried) = (self.candidates, &mut self.tried);
        let work = |number: u64| {
            let at = ends.partition_point(|end| *end <= number);
            let (place, is_crash, seeds) = &lacking[at];
            let cell = if *is_crash { &candidates[*place].crash } else { &candidates[*place].quiet };
            (*place, *is_crash, run_trial(cell, seeds.end - (ends[at] - number)))
        };
        let mut failure = None;
        runner::in_order(self.arguments.jobs.threads(), left, work, |_, (place, is_crash, trial)| {
            match trial {
                Ok(trial) if is_crash => tried[place].add_crash(&trial),
                Ok(trial) => tried[place].add_quiet(&trial),
                Err(error) => failure = Some(error),
            }
            left -= 1;
            progress.iter().for_each(Progress::step);
            files::go_on_unless(failure.is_some())
        });
        match failure {
            Some(failure) => Err(failure.into()),
            None if left > 0 => Err(INTERRUPTED),
            None => Ok(()),
        }
    }
}

fn document(advice: &Advice, file: &str, host: &Host) -> String {
    #[derive(Serialize)]
    struct Document<'a> {
        file: &'a str,
        advice: &'a Advice,
        host: &'a Host,
    }
    versioned(&Document { file, advice, host }) + "\n"
}
