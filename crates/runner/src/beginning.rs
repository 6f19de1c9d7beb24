//! The beginning of a run, from which several runs go on. It is simulated once if the software can be copied,
//! and again for each of them if not. These runs have no digest.

use super::panics::{Panicked, contain};
use super::running::{Paused, Running, Watcher};
use squall_core::plan::Plan;
use squall_core::time::Time;
use squall_core::trace::{FaultSource, Observer};
use std::cell::OnceCell;

/// A run up to some time.
pub struct Beginning<'p, O> {
    plan: &'p Plan,
    /// The end of the beginning.
    pub until: Time,
    /// The observer before the first record.
    observer: O,
    /// The faults that hit nothing from some time on.
    pub left_out: Vec<(FaultSource, Time)>,
    /// The world and the observer at its end; `None` if the world can't be copied.
    reached: OnceCell<Option<(Paused<'p>, O)>>,
}

impl<'p, O: Observer + Clone> Beginning<'p, O> {
    /// All events before `until`. Nothing is simulated yet.
    pub const fn new(plan: &'p Plan, until: Time, observer: O) -> Self {
        Self { plan, until, observer, left_out: Vec::new(), reached: OnceCell::new() }
    }

    /// Lets `rest` go on from the end of the beginning. Returns an observer that has seen the whole run.
    pub fn go_on<T>(&self, rest: impl FnOnce(Running<'p, '_>) -> T) -> (O, Result<T, Panicked>) {
        let reached = self.reached.get_or_init(|| self.reach()).as_ref();
        let mut observer = reached.map_or(&self.observer, |(_, observer)| observer).clone();
        if let Some(world) = reached.and_then(|(world, _)| world.go_on(&mut observer)) {
            let result = contain(|| rest(world));
            return (observer, result);
        }
        let mut observer = self.observer.clone();
        let result = contain(|| {
            let mut world = start(self.plan, &self.left_out, &mut observer);
            world.run_until(self.until);
            rest(world)
        });
        (observer, result)
    }

    /// Whether the runs go on from a copy of the world. Before the first of them, that is not known yet.
    pub fn is_copied(&self) -> bool {
        self.reached.get().is_some_and(Option::is_some)
    }

    fn reach(&self) -> Option<(Paused<'p>, O)> {
        if self.until == Time::ZERO {
            return None;
        }
        let mut observer = self.observer.clone();
        let world = contain(|| {
            let mut world = start(self.plan, &self.left_out, &mut observer);
            // Find out early if the run would be in vain.
            Paused::of(&world)?;
            world.run_until(self.until);
            Paused::of(&world)
        });
        Some((world.ok()??, observer))
    }
}

/// Not a method of the generic type, so that it is compiled here.
fn start<'p, 'o>(
    plan: &'p Plan,
    left_out: &[(FaultSource, Time)],
    observer: &'o mut dyn Observer,
) -> Running<'p, 'o> {
    let mut world = Running::new(plan, plan.seed, Watcher::Any(observer));
    world.0.skip_digest();
    left_out.iter().for_each(|(source, from)| world.0.leave_out(*source, *from));
    world
}
