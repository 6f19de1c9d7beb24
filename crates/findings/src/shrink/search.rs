//! Shrinks a plan that fails to the smallest one that fails in the same way.
//!
//! Shrinking begins with a *script*: the failed run, written down with fixed times and nodes for its faults.
//! There are two ways to make it smaller:
//!
//! - [Cuts](super::remove) remove one thing after the other, large ones first. A proposal that still fails is
//!   kept.
//! - *Gambles* look for the same failure in another run. [Rerolls](super::reseed) run the random plan with
//!   other seeds. [Leaps](super::subset) try much smaller plans, with no fault at all, then with one, and so
//!   on. A cut that passes is tried with other seeds too. One gamble seldom fails, so there are very many.
//!
//! Cuts come first, since they gain most from few runs. Gambles may not use up the limits, which leaves the
//! last word to cuts too: at the end numbers are rounded, and each fault is tested once more.
//!
//! A failed expectation refers to times, so it gets no rerolls or leaps, and [cuts of its
//! own](super::remove_for_expectations).
//!
//! The number of gambles is limited by the events they cost, so short runs are tried often. The result
//! depends on nothing but the plan.

use super::remove::{FOR_VIOLATIONS, Pass, Passes, aimed_at_leader, fewer_faults};
use super::remove_for_expectations::{FOR_EXPECTATIONS, fewer_storms};
use super::reseed::{can_reroll, reroll};
use super::round::rounded;
use super::subset::leap;
use squall_core::plan::{Fault, Plan};
use squall_core::time::{Duration, Time};
use squall_fuzzer::is_slow;
use squall_runner::{Failure, Signature};

/// Numbers of faults that leaps keep.
const KEPT: [usize; 9] = [0, 1, 2, 3, 4, 5, 8, 13, 21];

/// Maximum number of events for all leaps with the same number of faults.
const LEAP_EVENTS: u64 = 2_000_000;

/// They also get at most one in this many of the events that are left.
const LEAP_SHARE: u64 = 20;

/// Maximum number of events for all seeds of a cut.
const CUT_EVENTS: u64 = 20_000;

/// Maximum number of events for the first cuts. A run that is still large after these is hard to cut, since
/// each cut changes all that follows.
const FIRST_CUT_EVENTS: u64 = 3_000_000;

/// Gambles leave one in this many of the allowed runs and events to cuts.
const RESERVED_SHARE: u64 = 4;

/// Rerolls end after this many events without success.
const REROLL_EVENTS: u64 = 5_000_000;

/// Rerolls also end once one in this many of all allowed events is spent.
const REROLL_SHARE: u64 = 3;

/// A plan with at most this many faults needs no rerolls.
const FEW: usize = 6;

/// The fixed cost of a run, in events.
const RUN_EVENTS: u64 = 100;

/// One run of a plan.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Trial {
    /// The failure, and the run as a script; `None` if it did not fail, or the plan is no valid scenario.
    pub failed: Option<(Failure, Plan)>,
    /// Number of events of the run.
    pub events: u64,
}

/// Shrinks a plan.
pub struct Shrink<'a> {
    plan: Plan,
    failure: Failure,
    run: &'a mut dyn FnMut(&Plan) -> Trial,
    /// Called with each smaller plan that is kept.
    kept: &'a mut dyn FnMut(&Plan),
    /// The plan whose run was written down as the script, if known.
    origin: Option<Plan>,
    runs: u64,
    events: u64,
    most_runs: u64,
    most_events: u64,
    must_stop: &'a dyn Fn() -> bool,
    /// The size of the last plan from which no leap found a smaller one.
    leapt: Option<Size>,
    /// Whether a cut that passes is tried with other seeds.
    tries_other_seeds: bool,
}

/// The size of a plan. Sizes compare field by field, in this order.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Size {
    faults: usize,
    nodes: u32,
    duration: Duration,
}

/// The plan from whose faults leaps choose.
struct LeapBase {
    plan: Plan,
    fails_at: Time,
}

/// The result of shrinking.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Shrunk {
    /// The smallest plan found.
    pub plan: Plan,
    /// Its failure.
    pub failure: Failure,
    /// Number of runs.
    pub runs: u64,
    /// The total cost in events, including a fixed cost for each run.
    pub events: u64,
    /// Whether a limit was reached, so that more may be cut.
    pub unfinished: bool,
    /// Whether the plan is known to need each of its faults. It may be even if it is `unfinished`.
    pub is_minimal: bool,
}

impl<'a> Shrink<'a> {
    /// A limit for [`within`](Self::within) with which Squall's Raft takes less than a minute.
    pub const USUAL_EVENTS: u64 = 40_000_000;

    /// The same for a module or other slow software.
    const GUEST_EVENTS: u64 = 4_000_000;

    /// The limit of events with which this plan takes about a minute at most.
    pub fn usual_events(plan: &Plan) -> u64 {
        let implementation = plan.cluster.implementation;
        if is_slow(implementation) { Self::GUEST_EVENTS } else { Self::USUAL_EVENTS }
    }

    /// Prepares shrinking a plan with this failure. `run` runs a plan with its seed; `kept` is called with
    /// each smaller plan that is found. With [`attempts_like`](crate::shrink::attempts_like::attempts_like)
    /// as `run`, a failed expectation keeps its cause and its size.
    pub fn new(
        plan: Plan,
        failure: Failure,
        run: &'a mut dyn FnMut(&Plan) -> Trial,
        kept: &'a mut dyn FnMut(&Plan),
    ) -> Self {
        // Nodes, links and groups of clients go one by one, so no site must tie them together.
        Self {
            plan: plan.without_sites(),
            failure,
            run,
            kept,
            origin: None,
            runs: 0,
            events: 0,
            most_runs: u64::MAX,
            most_events: u64::MAX,
            must_stop: &|| false,
            leapt: None,
            tries_other_seeds: true,
        }
    }

    /// Limits the number of runs.
    #[must_use]
    pub fn at_most(self, runs: u64) -> Self {
        Self { most_runs: runs, ..self }
    }

    /// Limits the number of events of all runs, and with it the time. Gambles leave some for cuts.
    #[must_use]
    pub fn within(self, events: u64) -> Self {
        Self { most_events: events, ..self }
    }

    /// Ends shrinking as soon as `must_stop` says so.
    #[must_use]
    pub fn until(self, must_stop: &'a dyn Fn() -> bool) -> Self {
        Self { must_stop, ..self }
    }

    /// Names the plan whose run was written down as the script. Shrinking then begins with large cuts, and
    /// with other seeds for its random faults.
    #[must_use]
    pub fn resolved_from(self, origin: &Plan) -> Self {
        Self { origin: Some(origin.without_sites()), ..self }
    }

    /// Shrinks until nothing more can be removed.
    pub fn finish(mut self) -> Shrunk {
        // The first leaps choose from all faults of the run.
        let mut base = self.leap_base();
        if let Some(origin) = self.origin.take() {
            self.cut_first(&origin);
            if self.is_timeless() && can_reroll(&origin) && self.reroll(origin) {
                base = self.leap_base();
            }
        }

        // Fine cuts get their turn only when neither leaps nor coarse cuts find anything.
        let Passes { coarse, fine, .. } = self.passes();
        loop {
            let has_leapt = self.leap(&base);
            let has_cut = self.cut(coarse) | self.name_leaders();
            if !has_leapt && !has_cut && !self.cut(fine) {
                break;
            }
            base = self.leap_base();
        }

        // Rounding gives another run, which may need fewer faults.
        self.round();
        while self.cut(&[fewer_faults]) {
            self.round();
        }

        let (unfinished, is_minimal) = (!self.may_gamble(), !self.is_exhausted());
        let Self { plan, failure, runs, events, .. } = self;
        Shrunk { plan, failure, runs, events, unfinished, is_minimal }
    }

    fn leap_base(&self) -> LeapBase {
        LeapBase { plan: self.plan.clone(), fails_at: self.failure.at }
    }

    fn is_exhausted(&self) -> bool {
        self.runs >= self.most_runs || self.events >= self.most_events || (self.must_stop)()
    }

    fn may_gamble(&self) -> bool {
        let has_spare = |used: u64, most: u64| used < most - most / RESERVED_SHARE;
        has_spare(self.runs, self.most_runs)
            && has_spare(self.events, self.most_events)
            && !(self.must_stop)()
    }

    /// Makes the large cuts, each with one run.
    fn cut_first(&mut self, origin: &Plan) {
        if self.is_timeless()
            && let Some((failure, _)) = (self.run)(&self.plan).failed
        {
            // The original run may have gone on after its first violation, but trials stop there, and may
            // then name another rule. So trials are compared with a trial of the unchanged plan.
            self.failure = failure;
        }

        let most_events = self.most_events;
        (self.most_events, self.tries_other_seeds) = (most_events.min(FIRST_CUT_EVENTS), false);
        if !self.is_timeless() {
            // A script may refer to times where its origin refers to faults.
            self.cut_storms(Plan { expectations: self.plan.expectations.clone(), ..origin.clone() });
        }
        self.cut(self.passes().first);
        (self.most_events, self.tries_other_seeds) = (most_events, true);
    }

    /// Removes whole storms from the random plan. Its other faults then find their targets anew, whereas in a
    /// script a fault of the leader needs all the faults that made that node lead.
    fn cut_storms(&mut self, mut origin: Plan) {
        while let Some(calmer) = fewer_storms(&origin).into_iter().find(|it| self.keep_if_fewer_faults(it)) {
            origin = calmer;
        }
    }

    /// Runs a random plan, and keeps its script if that fails in the same way with fewer faults.
    fn keep_if_fewer_faults(&mut self, random: &Plan) -> bool {
        self.run_if_alike(random).is_some_and(|(_, script)| {
            script.faults.len() < self.plan.faults.len() && self.keep_if_alike(&script)
        })
    }

    /// Aims each fault that hits the leader at whichever node leads, so that it no longer depends on earlier
    /// elections. Returns whether any has changed.
    fn name_leaders(&mut self) -> bool {
        let mut any = false;
        for place in 0..self.plan.faults.len() {
            let Some(aimed) = aimed_at_leader(&self.plan, place) else { continue };
            let Some((failure, script)) = self.run_if_alike(&aimed) else { continue };

            let Fault { start, action, .. } = &self.plan.faults[place];
            if script.faults.iter().any(|fault| fault.start == *start && fault.action == *action) {
                self.keep(aimed, failure);
                any = true;
            }
        }
        any
    }

    /// Tries rerolls, each from the last that failed with fewer faults. Returns whether any was kept.
    fn reroll(&mut self, mut origin: Plan) -> bool {
        let mut give_up_at = self.events + REROLL_EVENTS;
        let mut any = false;
        while self.plan.faults.len() > FEW
            && self.events < give_up_at.min(self.most_events / REROLL_SHARE)
            && self.may_gamble()
        {
            let other = reroll(&origin, self.failure.at, self.runs);
            if self.keep_if_fewer_faults(&other) {
                origin = other;
                give_up_at = self.events + REROLL_EVENTS;
                any = true;
            }
        }
        any
    }

    /// Whether the failure is the same whenever it happens, like two leaders in one term or a panic. A failed
    /// expectation, such as "progress from 2 s to 5 s", is tied to its times.
    const fn is_timeless(&self) -> bool {
        !matches!(self.failure.signature, Signature::Expectation(_))
    }

    const fn passes(&self) -> Passes {
        if self.is_timeless() { FOR_VIOLATIONS } else { FOR_EXPECTATIONS }
    }

    /// The last moment that the run needs. A failed expectation shows at the end, which is no part of the
    /// run.
    fn last_needed(&self) -> Time {
        let at = self.failure.at;
        if self.is_timeless() { at } else { Time::from_nanos(at.nanos().saturating_sub(1)) }
    }

    /// Tries leaps, those with the fewest faults first. Returns whether one was kept.
    fn leap(&mut self, base: &LeapBase) -> bool {
        let size = size(&base.plan);
        if !self.is_timeless() || self.leapt == Some(size) {
            return false;
        }

        for keep in KEPT {
            if keep <= self.plan.faults.len() && self.leap_keeping(base, keep) {
                return true;
            }
        }

        self.leapt = Some(size);
        false
    }

    /// Tries leaps with `keep` faults until their share of events is spent. Returns whether one was kept.
    fn leap_keeping(&mut self, base: &LeapBase, keep: usize) -> bool {
        let events_left = self.most_events.saturating_sub(self.events);
        let give_up_at = self.events + LEAP_EVENTS.min(events_left / LEAP_SHARE);

        let mut number = 0;
        while self.events < give_up_at && self.may_gamble() {
            let smaller = leap(&base.plan, base.fails_at, keep, number);
            number += 1;
            // Drawing a leap is charged too, so that the loop ends even if none is small enough to run.
            self.events += RUN_EVENTS;

            // Cuts need fixed times and targets, so the leap's script is kept in its place.
            if is_smaller(&smaller, &self.plan)
                && let Some((_, script)) = self.run_if_alike(&smaller)
                && self.keep_if_alike(&script)
            {
                return true;
            }
        }
        false
    }

    /// Repeats each pass in turn until it finds no smaller plan. Returns whether any was kept.
    fn cut(&mut self, passes: &[Pass]) -> bool {
        let mut any = false;
        for pass in passes {
            // After a success the pass goes on at the same place of its new proposals, and then wraps around.
            // The proposals before that place have just passed, and will probably do so again.
            let mut place = 0;
            while let Some(kept) = self.keep_first(pass(&self.plan, self.failure.at), place) {
                (place, any) = (kept, true);
            }
        }
        any
    }

    /// Rounds each number once.
    fn round(&mut self) {
        if self.is_exhausted() {
            return;
        }

        // The proposals are made anew for each number, since they build on the roundings before it.
        let numbers = rounded(&self.plan, self.last_needed()).len();
        for number in 0..numbers {
            if self.is_exhausted() {
                break;
            }
            self.keep_first(rounded(&self.plan, self.last_needed()).swap_remove(number), 0);
        }
    }

    /// Keeps the first proposal that fails in the same way, and returns its place. Those before the place
    /// `from` come last.
    fn keep_first(&mut self, proposals: Vec<Plan>, from: usize) -> Option<usize> {
        let mut places = (from..proposals.len()).chain(0..from.min(proposals.len()));
        places.find(|place| self.keep_with_any_seed(proposals[*place].clone()))
    }

    /// Tries a proposal with its own seed, then with others. Returns whether it was kept.
    fn keep_with_any_seed(&mut self, mut smaller: Plan) -> bool {
        let give_up_at = self.events + CUT_EVENTS;
        let own_seed = self.plan.seed;
        let mut other_seeds = (1..).filter(|seed| *seed != own_seed);

        while !self.keep_if_alike(&smaller) {
            if !self.tries_other_seeds || self.events >= give_up_at || !self.may_gamble() {
                return false;
            }
            smaller.seed = other_seeds.next().expect("seeds never run out");
        }
        true
    }

    /// Runs a plan and keeps it if it fails in the same way.
    fn keep_if_alike(&mut self, smaller: &Plan) -> bool {
        let Some((failure, _)) = self.run_if_alike(smaller) else { return false };
        self.keep(smaller.clone(), failure);
        true
    }

    fn keep(&mut self, smaller: Plan, failure: Failure) {
        (self.plan, self.failure) = (smaller, failure);
        (self.kept)(&self.plan);
    }

    /// Runs a plan, unless a limit is reached. If it fails in the same way, returns the failure and the
    /// script.
    fn run_if_alike(&mut self, smaller: &Plan) -> Option<(Failure, Plan)> {
        if self.is_exhausted() {
            return None;
        }
        self.runs += 1;
        let Trial { failed, events } = (self.run)(smaller);
        self.events += events + RUN_EVENTS;
        failed.filter(|(failure, _)| failure.signature == self.failure.signature)
    }
}

/// Whether a leap is worth trying: it has fewer faults, or fewer nodes, or lasts less than half as long.
fn is_smaller(leap: &Plan, plan: &Plan) -> bool {
    let twice_as_long = Size { duration: leap.duration.saturating_mul(2), ..size(leap) };
    twice_as_long < size(plan)
}

fn size(plan: &Plan) -> Size {
    Size { faults: plan.faults.len(), nodes: plan.cluster.nodes(), duration: plan.duration }
}
