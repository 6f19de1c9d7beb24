//! Duties: what is asked for is owed.
//!
//! Under faults a correct Raft may refuse any request, so a random run can't tell it from a Raft that refuses
//! every one. Some seeds therefore get a second, short run in which nothing excuses a refusal:
//!
//! 1. `conditions` keeps the options and the first faults of the drawn plan, but makes links, disks and
//!    clients undemanding.
//! 2. `rest` waits until the faults are over and the cluster is at rest, and notes who leads and who votes.
//! 3. `catalogue` adds one duty, such as a change of members, with what is expected of it.
//!
//! The result is a plain scenario, so a missed duty is replayed, explained and shrunk like any finding.

mod catalogue;
mod conditions;
mod rest;

use crate::liveness_bounds::owed_after_settling::may_be_disturbed;
use crate::liveness_bounds::owed_recovery::Tested;
use crate::run::one::{Options, judge, report_with};
use crate::shrink::signature::Failure;
use catalogue::{Duty, Script};
use conditions::Conditions;
use squall_core::plan::Plan;
use squall_core::rng::{Stream, below};
use squall_judges::report::{Judges, Report};
use squall_language::adapters::SharedSoftware;

/// The time that a step of a duty gets at first, in longest election timeouts. It is nearly always enough.
const USUAL_PATIENCE: u64 = 4;

/// The time that a step gets before the software is accused. A leader of Squall's Raft may wait for 64
/// heartbeats before it repeats a chunk of a snapshot, and an election may take dozens of rounds.
const FULL_PATIENCE: u64 = 200;

/// Asks the software for one of the duties that a drawn plan implies. Returns the run if it fails.
pub(crate) fn missed(
    drawn: &Plan,
    seed: u64,
    tested: Tested,
    software: Option<SharedSoftware>,
) -> Option<(Plan, Report)> {
    let mut choices = Stream::new(seed, "duty", 0, 0);
    let conditions = Conditions::new(drawn, tested, software, &mut choices)?;
    let options = Options::over(software);

    let (beginning, rest) = rest::wait_for(&conditions, &options);
    let plan = match rest {
        Some(rest) => {
            let script = |duty, patience| {
                Script::new(&beginning, &conditions, &rest, patience, choices.clone()).demanding(duty)
            };
            let mut owed: Vec<(Duty, Plan)> = Duty::ALL
                .into_iter()
                .filter_map(|duty| Some((duty, script(duty, USUAL_PATIENCE)?)))
                .collect();
            let chosen = below(Stream::new(seed, "kind of duty", 0, 0).word(), owed.len() as u64);
            let (duty, brief) = owed.swap_remove(chosen as usize);
            if !fails(&brief, &options) {
                return None;
            }
            script(duty, FULL_PATIENCE)?
        }
        None if may_be_disturbed(&beginning) => return None,
        None => rest::demanded(beginning, &conditions),
    };

    fails(&plan, &options).then(|| {
        let report = report_with(&plan, &mut [], &options);
        (plan, report)
    })
}

fn fails(plan: &Plan, options: &Options) -> bool {
    let mut judges = Judges::new(plan).without_causes();
    let outcome = judge(plan, &mut judges, &mut [], options);
    Failure::of(&Report::without_periods(plan, &judges, outcome)).is_some()
}
