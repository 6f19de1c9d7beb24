//! Makes the runs of a campaign in the background, so that the campaign can end while a run does not.
//!
//! A thread can't be stopped in a step of the software that never returns. Such a thread is left behind, and
//! ends with the program.

use super::sample::Sample;
use super::seeds::Seeds;
use squall_core::plan::Plan;
use squall_core::world::Pulse;
use squall_fuzzer::{Hunt, Hunter, RandomRun};
use squall_judges::{Coverage, Point};
use squall_runner::abandoning_when;
use squall_system::files::was_interrupted;
use std::collections::BTreeMap;
use std::ops::ControlFlow;
use std::sync::mpsc::{self, Receiver, RecvTimeoutError};
use std::sync::{Arc, Mutex};
use std::thread::JoinHandle;
use std::time::{Duration, Instant};

/// How often a run that takes long is looked at. The times below are sums of these waits, so a machine that
/// sleeps accuses nobody.
const LOOK_EVERY: Duration = Duration::from_millis(100);

/// How long a run may go on after the time of the campaign is over, unless it has failed.
const GRACE: Duration = Duration::from_secs(3);

/// A run hangs if it has handled no event for this long. Once the time is over, the shorter silence counts.
const SILENCE: Duration = Duration::from_secs(30);
const LAST_SILENCE: Duration = Duration::from_secs(5);

/// A run that was just made.
#[derive(Clone)]
pub(crate) struct NewRun {
    pub(crate) sample: Sample,
    /// Its plan, if it failed.
    pub(crate) plan: Option<Box<Plan>>,
    /// The real time that it took.
    pub(crate) took: Duration,
}

/// Why there is no next run.
pub(crate) enum NoRun {
    /// All seeds have had their runs.
    AllMade,
    /// The user does not want to wait for it.
    Interrupted,
    /// The time is over, and the next run is still busy.
    TooSlow,
    /// The same, but the run of this seed has also taken most of the campaign's time.
    Outlasts(u64),
    /// The run of this seed is in a step that does not return.
    Hangs(u64),
}

/// A run that is being made.
struct UnderWay {
    pulse: Pulse,
    /// Whether it is known to fail. No limit of time gives up such a run.
    has_failed: bool,
}

/// The runs of a campaign. Those under way are given up once this is dropped.
pub struct Runs {
    results: Receiver<NewRun>,
    /// The runs under way, by seed.
    under_way: Arc<Mutex<BTreeMap<u64, UnderWay>>>,
    /// The failed runs that have ended, and wait for those of earlier seeds.
    failed_ahead: Arc<Mutex<BTreeMap<u64, NewRun>>>,
    thread: Option<JoinHandle<()>>,
    began: Instant,
    /// The runs go on for as long as this lives.
    _interest: Arc<()>,
}

impl Runs {
    /// Begins to make the runs of these seeds on `jobs` threads, apart from the first `done` ones.
    #[expect(
        clippy::disallowed_methods,
        reason = "each world still has one thread, and no record sees the clock"
    )]
    pub fn begin(hunt: Hunt<'static>, seeds: Seeds, done: u64, jobs: usize) -> Self {
        let (sender, results) = mpsc::sync_channel(jobs);
        let under_way = Arc::new(Mutex::new(BTreeMap::new()));

        let interest = Arc::new(());
        let wanted = Arc::downgrade(&interest);
        let pulses = Arc::clone(&under_way);
        let failed_ahead = Arc::new(Mutex::new(BTreeMap::new()));
        let failures = Arc::clone(&failed_ahead);
        let work = move |hunter: &mut Hunter<'_>, seed| {
            let note = |has_failed| {
                let run = UnderWay { pulse: Pulse::of_this_thread(), has_failed };
                pulses.lock().expect("no holder panics").insert(seed, run);
            };
            note(false);
            let wanted = wanted.clone();
            let run = abandoning_when(
                move || wanted.strong_count() == 0,
                || make_run(hunter, (seed, hunt.is_guided(seed)), &|| note(true)),
            );
            if let Some(failed) = run.as_ref().filter(|run| run.sample.failed()) {
                failures.lock().expect("no holder panics").insert(seed, failed.clone());
            }
            pulses.lock().expect("no holder panics").remove(&seed);
            run
        };
        let pass_on = move |run: Option<NewRun>| {
            run.and_then(|run| sender.send(run).ok()).map_or(ControlFlow::Break(()), ControlFlow::Continue)
        };
        let thread = std::thread::spawn(move || {
            hunt.for_seeds(jobs, (seeds.count() - done, |number| seeds.nth(done + number)), work, pass_on);
        });
        Self {
            results,
            under_way,
            failed_ahead,
            thread: Some(thread),
            began: Instant::now(),
            _interest: interest,
        }
    }

    /// Waits for the next run in the order of the seeds, but only for some seconds once the time `is_over`.
    /// A campaign without such a limit waits for as long as it takes, so that no clock decides its result.
    pub(crate) fn next(&mut self, is_over: Option<impl Fn() -> bool>) -> Result<NewRun, NoRun> {
        let spent_on_earlier_runs = self.began.elapsed();
        let mut waited = Duration::ZERO;
        let mut overtime = Duration::ZERO;
        let mut silence = Duration::ZERO;
        let mut before = None;
        loop {
            match self.results.recv_timeout(LOOK_EVERY) {
                Ok(run) => {
                    self.failed_ahead.lock().expect("no holder panics").remove(&run.sample.seed);
                    return Ok(run);
                }
                Err(RecvTimeoutError::Disconnected) => return Err(self.end()),
                Err(RecvTimeoutError::Timeout) if was_interrupted() => return Err(NoRun::Interrupted),
                Err(RecvTimeoutError::Timeout) => {}
            }
            let Some(is_over) = &is_over else { continue };

            waited += LOOK_EVERY;
            let now = self.awaited();
            silence = if now == before { silence + LOOK_EVERY } else { Duration::ZERO };
            before = now;
            if is_over() {
                overtime += LOOK_EVERY;
            }

            let longest_silence = if overtime.is_zero() { SILENCE } else { LAST_SILENCE };
            let is_given_up = silence.is_zero() && overtime >= GRACE && !self.awaits_failure();

            // Only the time before the end counts, or every run that is given up would outlast a short hunt.
            let has_taken_most = waited - overtime > spent_on_earlier_runs;
            match now {
                Some((seed, _)) if silence >= longest_silence => return Err(NoRun::Hangs(seed)),
                Some((seed, _)) if is_given_up && has_taken_most => return Err(NoRun::Outlasts(seed)),
                _ if is_given_up => return Err(NoRun::TooSlow),
                _ => {}
            }
        }
    }

    /// Gives up the remaining runs, except for those that are known to fail, and returns these.
    pub(crate) fn known_failures(self) -> impl Iterator<Item = NewRun> {
        let pulses = || -> BTreeMap<u64, u64> {
            let under_way = self.under_way.lock().expect("no holder panics");
            under_way
                .iter()
                .filter(|(_, run)| run.has_failed)
                .map(|(seed, run)| (*seed, run.pulse.read()))
                .collect()
        };

        let mut awaited = pulses();
        let mut silence = Duration::ZERO;
        while !awaited.is_empty() && silence < LAST_SILENCE && !was_interrupted() {
            std::thread::sleep(LOOK_EVERY);
            let mut now = pulses();
            now.retain(|seed, _| awaited.contains_key(seed));
            silence = if now == awaited { silence + LOOK_EVERY } else { Duration::ZERO };
            awaited = now;
        }
        std::mem::take(&mut *self.failed_ahead.lock().expect("no holder panics")).into_values()
    }

    /// The lowest seed under way, and the pulse of its run.
    fn awaited(&self) -> Option<(u64, u64)> {
        let under_way = self.under_way.lock().expect("no holder panics");
        under_way.first_key_value().map(|(seed, run)| (*seed, run.pulse.read()))
    }

    /// Whether the run of that seed is known to fail.
    fn awaits_failure(&self) -> bool {
        let under_way = self.under_way.lock().expect("no holder panics");
        under_way.first_key_value().is_some_and(|(_, run)| run.has_failed)
    }

    /// Passes on a panic of Squall itself, which must not look like the end of the seeds.
    fn end(&mut self) -> NoRun {
        if let Some(Err(panic)) = self.thread.take().map(JoinHandle::join) {
            std::panic::resume_unwind(panic);
        }
        NoRun::AllMade
    }
}

#[expect(clippy::disallowed_methods, reason = "no record sees the clock")]
fn make_run(hunter: &mut Hunter<'_>, (seed, guided): (u64, bool), has_failed: &dyn Fn()) -> NewRun {
    let began = Instant::now();
    let RandomRun { plan, assessment, left_out, coverage, effects, unjudged, .. } =
        hunter.run_announcing(seed, has_failed);
    let took = began.elapsed();

    // Coverage has each fault that began, but a hunt has tested only those that took effect.
    let mut reached = coverage.map(Coverage::into_reached).unwrap_or_default();
    reached.retain(|point| !matches!(point, Point::Fault(_)));
    reached.extend(effects);

    let mut sample =
        Sample { seed, guided, ..Sample::with_clue(&plan, &assessment) }.without(&left_out).reaching(reached);
    sample.left_out.extend(unjudged.iter().map(|check| check.name().to_owned()));
    NewRun { plan: sample.failed().then(|| Box::new(plan)), sample, took }
}
