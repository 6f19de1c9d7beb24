//! Makes one run for an observer. The module `judged` puts these steps together to make a report.

use super::abandon;
use super::determinism::Checkpoints;
use super::panics::{Panicked, contain};
use super::progress::Progress;
use squall_core::ids::Address;
use squall_core::plan::Plan;
use squall_core::replica::Software;
use squall_core::time::{Duration, Time};
use squall_core::trace::{
    Act, Backlog, Excerpt, Focus, Focused, Hindrance, Note, Observer, Record, Stimulus, Stretch,
};
use squall_core::world::{End, View, World};
use squall_judges::report::{
    Assessment, Evidence, FaultSpan, Judges, LastRecords, Livelock, LostWrites, Outcome, WriteAudit,
};
use squall_language::adapters;
use std::num::NonZeroU64;

/// Options of a run besides its plan and seed.
#[derive(Default)]
pub struct Options {
    /// Shows the progress.
    pub progress: Option<Progress>,
    /// Makes the run differ from its plan, to test the check of determinism.
    pub disturbance: Option<Duration>,
    /// Ends the run at this time, if that is before the plan's end.
    pub until: Option<Time>,
}

impl Options {
    /// Options for repeating the run without showing progress.
    pub(crate) fn again(&self) -> Self {
        Self { progress: None, disturbance: self.disturbance, until: self.until }
    }
}

/// Runs a plan with a seed. After a panic the observer has seen all records up to it.
///
/// # Errors
/// If the run panicked.
pub fn simulate<O: Observer>(
    plan: &Plan,
    seed: u64,
    observer: O,
    options: &Options,
) -> Result<End, Panicked> {
    run(plan, (seed, true), observer, options)
}

pub(super) fn run<O: Observer>(
    plan: &Plan,
    seed_and_digest: (u64, bool),
    observer: O,
    options: &Options,
) -> Result<End, Panicked> {
    run_until_decided(plan, seed_and_digest, observer, options, &[], &mut |_, _| false)
}

/// Ends a run at the first of the `checkpoints` at which its observer shows that it `is_decided`.
pub(super) fn run_until_decided<O: Observer>(
    plan: &Plan,
    (seed, has_digest): (u64, bool),
    observer: O,
    options: &Options,
    checkpoints: &[Time],
    is_decided: &mut dyn FnMut(&O, Time) -> bool,
) -> Result<End, Panicked> {
    let ended = contain(|| {
        let software = adapters::of(plan.cluster.implementation);
        let mut world = World::new(plan, software, seed, observer);
        if !has_digest {
            world.skip_digest();
        }
        if let Some(delay) = options.disturbance {
            world.disturb(delay);
        }
        let end = Time::ZERO + plan.duration;
        let end = options.until.map_or(end, |until| until.min(end));
        if let Some(progress) = &options.progress {
            for step in 1..=Progress::STEPS {
                world.run_until(Time::from_nanos(end.nanos() / Progress::STEPS * step));
                progress.step();
            }
        }
        let is_process = adapters::command_in(plan.cluster.implementation.name()).is_some();
        let mut checkpoints = checkpoints.iter().copied().peekable();
        abandon::run_in_slices(end, is_process, |time| {
            while let Some(checkpoint) = checkpoints.next_if(|checkpoint| *checkpoint <= time) {
                if !world.run_until(checkpoint) || is_decided(world.observer(), checkpoint) {
                    return false;
                }
            }
            world.run_until(time)
        })?;
        Some(world.finish())
    });
    ended.transpose().unwrap_or_else(|| abandon::unwind())
}

/// [`simulate`] for all observers but the judges: they share one compiled copy of the world.
///
/// # Errors
/// If the run panicked.
pub fn watch(
    plan: &Plan,
    seed: u64,
    observer: &mut dyn Observer,
    options: &Options,
) -> Result<End, Panicked> {
    simulate(plan, seed, observer, options)
}

/// [`watch`] with the plan's seed, for a run whose digest nobody reads.
pub(crate) fn watch_without_digest(plan: &Plan, observer: &mut dyn Observer) -> Result<End, Panicked> {
    run(plan, (plan.seed, false), observer, &Options::default())
}

/// Runs a plan and judges it. `others` observe the records too. Returns what a report needs to know about the
/// end of the run.
pub fn judge(
    plan: &Plan,
    judges: &mut Judges,
    others: &mut [&mut dyn Observer],
    options: &Options,
) -> Outcome {
    outcome(plan, run_with_judges(plan, true, judges, others, options), options)
}

/// Runs a plan for the judges and `others`. Judges that are alone have their own, faster copy of the world.
pub(super) fn run_with_judges(
    plan: &Plan,
    has_digest: bool,
    judges: &mut Judges,
    others: &mut [&mut dyn Observer],
    options: &Options,
) -> Result<End, Panicked> {
    if !others.is_empty() {
        run(
            plan,
            (plan.seed, has_digest),
            &mut Both { judges, others, others_may_end: false } as &mut dyn Observer,
            options,
        )
    } else if cfg!(debug_assertions) {
        // Such a build makes no records in place, so a second copy of the world would only take time to
        // compile.
        run(plan, (plan.seed, has_digest), judges as &mut dyn Observer, options)
    } else {
        run(plan, (plan.seed, has_digest), judges, options)
    }
}

/// What a report needs to know about the end of a run.
pub(crate) fn outcome(plan: &Plan, ended: Result<End, Panicked>, options: &Options) -> Outcome {
    let cut = options.until.is_some_and(|until| until < Time::ZERO + plan.duration);
    match ended {
        Ok(End { digest, events, time, livelock, waiting, .. }) => {
            let most = plan.events.map(NonZeroU64::get).filter(|most| events >= *most);
            let livelock = livelock.then(|| most.map_or(Livelock::Instant, Livelock::Events));
            Outcome { digest, end: time, events, livelock, cut, waiting, ..Outcome::default() }
        }
        Err(Panicked { message }) => {
            // A second run gives the time and the digest up to the panic.
            let mut again = Checkpoints::default();
            let _ = watch(plan, plan.seed, &mut again, &options.again());
            Outcome {
                digest: again.digest(),
                end: again.time(),
                panicked: Some(message),
                cut,
                ..Outcome::default()
            }
        }
    }
}

/// The acknowledged writes that a run with these options lost. If there may be any and its judges have not
/// counted them, the run is made once more.
pub(super) fn lost_writes(
    plan: &Plan,
    run: &Assessment,
    judges: &Judges,
    options: &Options,
) -> Option<LostWrites> {
    if let Some(audit) = judges.audit() {
        return audit.lost(judges.view());
    }
    if run.nondeterminism.is_some() || !run.may_have_lost_writes() {
        return None;
    }
    let mut audit = WriteAudit::new(plan, run.counters.records);
    // If the world panics, the records up to the panic still count.
    let _ = watch(plan, plan.seed, &mut audit, &options.again());
    audit.lost(judges.view())
}

/// The last records before the first violation that these judges saw in a run with these options; none if
/// they saw none. The run is made once more, up to there.
pub fn evidence(plan: &Plan, judges: &Judges, options: &Options) -> Option<Evidence> {
    let mut kept = LastRecords::up_to(judges.first_violation()?);
    // If the world panics, the records up to the panic still count.
    let _ = watch(plan, plan.seed, &mut kept, &options.again());
    kept.into_evidence()
}

/// The judges and other observers.
pub(super) struct Both<'a, 'o> {
    pub(super) judges: &'a mut Judges,
    pub(super) others: &'a mut [&'o mut dyn Observer],
    /// Whether the run ends as soon as one of the others is done.
    pub(super) others_may_end: bool,
}

impl Observer for Both<'_, '_> {
    fn begins(&mut self, software: &dyn Software) {
        self.judges.begins(software);
        for observer in &mut *self.others {
            observer.begins(software);
        }
    }

    fn observe(&mut self, record: &Record) {
        self.judges.observe(record);
        for observer in &mut *self.others {
            observer.observe(record);
        }
    }

    fn backlog(&mut self, time: Time, backlog: Backlog) {
        self.judges.backlog(time, backlog);
        for observer in &mut *self.others {
            observer.backlog(time, backlog);
        }
    }

    fn stimulated(&mut self, time: Time, at: Address, stimulus: &Stimulus<'_>) {
        self.judges.stimulated(time, at, stimulus);
        for observer in &mut *self.others {
            observer.stimulated(time, at, stimulus);
        }
    }

    fn acted(&mut self, act: Act, from: Address, to: Address) {
        self.judges.acted(act, from, to);
        for observer in &mut *self.others {
            observer.acted(act, from, to);
        }
    }

    fn hindered(&mut self, hindrance: &Hindrance) {
        self.judges.hindered(hindrance);
        for observer in &mut *self.others {
            observer.hindered(hindrance);
        }
    }

    fn payload(&mut self, software: &dyn Software, kind: u8, payload: &[u8]) {
        self.judges.payload(software, kind, payload);
        for observer in &mut *self.others {
            observer.payload(software, kind, payload);
        }
    }

    fn noted(&mut self, note: &Note<'_>) {
        self.judges.noted(note);
        for observer in &mut *self.others {
            observer.noted(note);
        }
    }

    fn is_done(&self) -> bool {
        self.judges.is_done()
            || (self.others_may_end && self.others.iter().any(|observer| observer.is_done()))
    }
}

/// The state of a run at some time.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Look {
    /// The nodes, the leader and the links.
    pub view: View,
    /// The faults that are active.
    pub faults: Vec<FaultSpan>,
    /// Whether safety was violated and the plan does not expect that.
    pub violated: bool,
}

/// Runs a plan until everything at `time` has happened, and returns its state.
///
/// # Errors
/// If the run panicked before.
pub fn look(plan: &Plan, time: Time, judges: &mut Judges) -> Result<Look, Panicked> {
    let mut view = contain(|| {
        let software = adapters::of(plan.cluster.implementation);
        let mut world = World::new(plan, software, plan.seed, &mut *judges as &mut dyn Observer);
        world.run_until((time + Duration::from_nanos(1)).min(Time::ZERO + plan.duration));
        world.view()
    })?;
    view.leader = judges.metrics().effective_leader().map(|(leader, _)| leader);
    let mut faults = judges.metrics().faults();
    faults.retain(|fault| fault.from_ns.is_some() && fault.to_ns.is_none());
    Ok(Look { view, faults, violated: judges.accuse() })
}

/// Runs a plan and returns at most `most` records of a stretch that pass the filter.
pub fn excerpt(plan: &Plan, stretch: Stretch, focus: Focus, most: usize, options: &Options) -> Excerpt {
    let mut focused = Focused::new(focus, Excerpt::new(stretch, most));
    // If the run panics, the records up to then are still there.
    let _ = watch(plan, plan.seed, &mut focused, &options.again());
    focused.into_observer()
}
