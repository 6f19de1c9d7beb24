//! The stage of a hunt that gives a seed its plan, and decides how long its first attempt lasts.

use super::attempts::{FirstAttempt, Length};
use super::settings::Hunt;
use crate::cut_short;
use crate::draw::plan::{left_out, with_transport};
use crate::learn::learner::{Choice, Learner, Lesson};
use squall_core::plan::{Implementation, Plan};
use squall_language::adapters::Unexpressed;
use squall_runner::Failure;

/// One run out of this many gets the costly checks: it lasts to its end to show that every operation
/// succeeds, and may have its quorums probed.
const COSTLY_EVERY: u64 = 8;

/// What a seed has drawn.
pub(super) struct Draft {
    plan: Plan,
    length: Length,
    /// How a learner came to the plan, if one has chosen it.
    choice: Option<Choice>,
    /// The seed's place among those that get the costly checks, if it is one of them.
    pub(super) turn: Option<u64>,
    left_out: Vec<Unexpressed>,
}

impl Draft {
    /// Lets the learner choose the plan.
    pub(super) fn guided(hunt: &Hunt<'_>, seed: u64, learner: &mut Learner) -> Self {
        let (choice, plan, left_out) = learner.choose(seed);
        let plan = with_transport(plan, hunt.profile.network.transport);
        let turn = (seed % COSTLY_EVERY == COSTLY_EVERY - 1).then_some(seed / COSTLY_EVERY);
        Self {
            plan,
            length: Length::Brief { owes_service: turn.is_some() },
            choice: Some(choice),
            turn,
            left_out,
        }
    }

    /// Draws the plan from the seed alone.
    pub(super) fn unguided(hunt: &Hunt<'_>, seed: u64) -> Self {
        let plan = hunt.draw_blindly(seed);
        let turn = seed.is_multiple_of(COSTLY_EVERY).then_some(seed / COSTLY_EVERY);

        // A user's software may take dozens of times as long for an event as Squall's Raft, above all as a
        // module. So most of its runs leave out the calm after their recovery, as guided runs do.
        let implementation = plan.cluster.implementation;
        let saves_time = implementation.is_guest() || hunt.has_guided_runs();
        let length = if saves_time && turn.is_none() || cut_short::stops_at_once(&plan) {
            Length::Brief { owes_service: turn.is_some() }
        } else {
            // Watching for probes slows the fast runs of Squall's Raft down.
            Length::Whole { is_probed: implementation != Implementation::Squall || turn.is_some() }
        };
        Self { plan, length, choice: None, turn, left_out: left_out(hunt.profile, seed) }
    }

    /// Makes the first attempt at the plan. One that a learner has chosen has a lesson for it.
    pub(super) fn attempt(self, hunt: &Hunt<'_>) -> (FirstAttempt, Option<Lesson>) {
        let mut first = FirstAttempt::new(hunt, self.plan, self.length, self.choice.is_some());
        first.run.left_out = self.left_out;

        let assessment = &first.run.assessment;
        let (events, has_failed) = (assessment.events, Failure::of(assessment).is_some());
        let lesson = self.choice.zip(first.lesson.take());
        (
            first,
            lesson.map(|(choice, (situations, faults))| Lesson {
                choice,
                situations,
                faults,
                events,
                has_failed,
            }),
        )
    }
}
