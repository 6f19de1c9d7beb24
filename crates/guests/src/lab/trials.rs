//! What a seed tries in a part: a main run, and the further runs that it calls for.
//!
//! The main run is either a *drill*, which imitates a test of the course, or a *storm* of random faults. If
//! it does not fail but looks suspicious, variants of it follow. A drill is prolonged where the cluster was
//! late. A *chase* adds faults around a step that departed from the paper.

use super::chase::{chases, stale_entries};
use super::drills::{Drill, prolonged};
use super::event::Event;
use super::run::{Failure, Judging, Run, run};
use super::storms::{CALM, Storms};
use squall_core::plan::{Implementation, Plan};
use squall_core::time::Time;
use squall_system::lab::Part;

/// The first seeds are drills, since the course's tests are what a student meets first. After them one seed
/// in this many is.
const FIRST_DRILLS: u64 = 8;
const DRILL_EVERY: u64 = 5;

/// At most this many periods of a drill are prolonged.
const MOST_PROLONGED: usize = 3;

/// A chase takes several runs. So it is made in each storm that has at most `RARE` departures, and in one of
/// `CHASE_EVERY` others.
const RARE: usize = 2;
const CHASE_EVERY: u64 = 4;

/// The trials of a part.
pub(super) struct Trials {
    pub(super) part: Part,
    pub(super) storms: Storms,
    /// The solution with the harness for drills.
    pub(super) drilled: Implementation,
    pub(super) is_strict: bool,
}

/// A run with what is needed to repeat it.
pub(super) struct Tried {
    pub(super) plan: Plan,
    pub(super) judging: Judging,
    pub(super) run: Run,
}

impl Trials {
    /// The first run of a seed that ends the hunt, or else its main run.
    ///
    /// # Errors
    /// If Squall itself panicked.
    pub(super) fn of_seed(&self, seed: u64) -> Result<Tried, String> {
        let drill = self.drill(seed);
        let judging = Judging { drill, is_strict: self.is_strict, lasts_until: Time::ZERO };

        // A drill is made from the storm of its seed.
        let mut plan = self.storms.plan(seed);
        if let Some(drill) = drill {
            plan = drill.plan(self.part, plan);
            plan.cluster.implementation = self.drilled;
        }

        let main = attempt(plan, judging)?;
        if main.run.ends_hunt() {
            return Ok(main);
        }

        let variants = match drill {
            Some(_) => prolonged_drills(&main.run).into_iter().chain(stale_entries(&main.run)).collect(),
            None => self.chases(seed, &main.run),
        };
        for plan in variants {
            let variant = attempt(plan, judging)?;
            if variant.run.ends_hunt() {
                return Ok(variant);
            }
        }
        Ok(main)
    }

    /// The drill of a seed; `None` if the seed is a storm. The drills of the part take turns.
    ///
    /// Seeds 0 to 7 are drills, and then 10, 15, 20 and so on.
    fn drill(&self, seed: u64) -> Option<Drill> {
        let turn = if seed < FIRST_DRILLS {
            seed
        } else if seed.is_multiple_of(DRILL_EVERY) {
            seed / DRILL_EVERY
        } else {
            return None;
        };

        let drills = Drill::of(self.part);
        Some(drills[(turn % drills.len() as u64) as usize])
    }

    /// The chases of one departure in the storm of this seed; none if the seed is not chased.
    fn chases(&self, seed: u64, storm: &Run) -> Vec<Plan> {
        let has_few_departures = storm.events.iter().filter_map(Event::departure).count() <= RARE;
        let has_turn = seed % CHASE_EVERY == CHASE_EVERY - 1;
        if !has_few_departures && !has_turn {
            return Vec::new();
        }

        // A chase adds faults, so it keeps to the time in which a storm has them.
        let mut first_of_each_kind = storm.departures();
        first_of_each_kind.retain(|departure| departure.time < Time::ZERO + CALM);
        if first_of_each_kind.is_empty() {
            return Vec::new();
        }

        // Each kind of departure gets its turn, however often another one occurs.
        let chosen = (seed / CHASE_EVERY) as usize % first_of_each_kind.len();
        chases(storm, first_of_each_kind[chosen], self.part)
    }
}

/// Runs a plan. If it fails, each repetition lasts at least up to that failure.
fn attempt(plan: Plan, judging: Judging) -> Result<Tried, String> {
    let run = run(&plan, judging, false)?;
    let lasts_until = run.failure.as_ref().map_or(Time::ZERO, Failure::time);
    Ok(Tried { plan, judging: Judging { lasts_until, ..judging }, run })
}

/// A variant of a drill for each of its first periods that ended before the cluster had reached agreement.
fn prolonged_drills(drill: &Run) -> Vec<Plan> {
    let periods = drill.undecided.iter().take(MOST_PROLONGED);
    periods.map(|period| prolonged(&drill.script, period)).collect()
}
