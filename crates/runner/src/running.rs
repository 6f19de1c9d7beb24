//! The one compiled copy of the world.
//!
//! [`World`] is generic over its observer. Each further type of observer would compile all of it again, and
//! in most crates without optimisation. So all runs have a [`Watcher`], and no method here is generic.

use squall_core::ids::Address;
use squall_core::plan::Plan;
use squall_core::replica::Software;
use squall_core::time::Time;
use squall_core::trace::{Act, Backlog, Hindrance, Note, Observer, Record, Stimulus};
use squall_core::world::{End, Remedy, World};
use squall_judges::Judges;
use squall_language::adapters;

/// The observer of a run.
pub enum Watcher<'o> {
    /// The judges alone. They are compiled into the world, which is faster than a call for each record.
    Judges(&'o mut Judges),
    /// Any observer.
    Any(&'o mut dyn Observer),
}

impl Watcher<'_> {
    fn observer(&mut self) -> &mut dyn Observer {
        match self {
            Self::Judges(judges) => *judges,
            Self::Any(observer) => *observer,
        }
    }
}

// An observer that is not inlined gets a copy, so that the judges can keep the original in registers.
impl Observer for Watcher<'_> {
    #[inline(always)]
    fn observe(&mut self, record: &Record) {
        match self {
            Self::Judges(judges) => judges.observe_in_place(record),
            Self::Any(observer) => observer.observe(&record.apart()),
        }
    }

    #[inline(always)]
    fn backlog(&mut self, time: Time, backlog: Backlog) {
        match self {
            Self::Judges(judges) => judges.backlog(time, backlog),
            Self::Any(observer) => observer.backlog(time, backlog),
        }
    }

    #[inline(always)]
    fn stimulated(&mut self, time: Time, at: Address, stimulus: &Stimulus<'_>) {
        match self {
            Self::Judges(judges) => judges.stimulated(time, at, stimulus),
            Self::Any(observer) => observer.stimulated(time, at, &{ *stimulus }),
        }
    }

    #[inline(always)]
    fn payload(&mut self, software: &dyn Software, kind: u8, payload: &[u8]) {
        match self {
            Self::Judges(judges) => judges.payload(software, kind, payload),
            Self::Any(observer) => observer.payload(software, kind, payload),
        }
    }

    #[inline(always)]
    fn is_done(&self) -> bool {
        match self {
            Self::Judges(judges) => judges.is_done(),
            Self::Any(observer) => observer.is_done(),
        }
    }

    fn begins(&mut self, software: &dyn Software) {
        self.observer().begins(software);
    }

    fn hindered(&mut self, hindrance: &Hindrance) {
        self.observer().hindered(hindrance);
    }

    fn acted(&mut self, act: Act, from: Address, to: Address) {
        self.observer().acted(act, from, to);
    }

    fn noted(&mut self, note: &Note<'_>) {
        self.observer().noted(note);
    }
}

/// A run that its caller drives. The methods are those of [`World`].
pub struct Running<'p, 'o>(pub(super) World<'p, Watcher<'o>>);

#[expect(missing_docs, reason = "`World` has them")]
impl<'p, 'o> Running<'p, 'o> {
    /// The run of a plan with the software that it names.
    pub fn new(plan: &'p Plan, seed: u64, watcher: Watcher<'o>) -> Self {
        Self(World::new(plan, adapters::of(plan.cluster.implementation), seed, watcher))
    }

    pub fn now(&self) -> Time {
        self.0.now()
    }

    pub fn run_until(&mut self, end: Time) -> bool {
        self.0.run_until(end)
    }

    pub fn run(self) -> End {
        self.0.run()
    }

    pub fn finish(self) -> End {
        self.0.finish()
    }

    pub fn go_on_as(&mut self, plan: &'p Plan) {
        self.0.go_on_as(plan);
    }

    pub fn change_luck(&mut self, number: u64) {
        self.0.change_luck(number);
    }

    pub fn branch(&mut self, number: u64) {
        self.0.branch(number);
    }

    pub fn take_away(&mut self, remedy: &Remedy) {
        self.0.take_away(remedy);
    }

    pub fn have_the_best_campaign(&mut self) -> bool {
        self.0.have_the_best_campaign()
    }
}

/// A world without an observer, from which several runs go on.
pub(super) struct Paused<'p>(World<'p, ()>);

impl<'p> Paused<'p> {
    /// `None` if the run's software can't be copied.
    pub(super) fn of(running: &Running<'p, '_>) -> Option<Self> {
        running.0.copy(()).map(Self)
    }

    pub(super) fn go_on<'o>(&self, observer: &'o mut dyn Observer) -> Option<Running<'p, 'o>> {
        self.0.copy(Watcher::Any(observer)).map(Running)
    }
}
