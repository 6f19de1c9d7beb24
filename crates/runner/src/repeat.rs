//! Makes runs twice, to check that the software under test is deterministic.

use super::determinism::{Difference, advice_for};
use super::message_kinds::kind_name_in;
use super::one::Run;
use crate::signature::{Failure, Signature};
use squall_core::plan::Implementation;
use squall_core::trace::{Observer, Record};
use squall_judges::{Assessment, Judges, RunVerdict};
use std::sync::mpsc::{SyncSender, sync_channel};

/// Runs that pass are repeated if their seed is a multiple of this, or if they are the first of a call.
const EVERY: u64 = 32;

/// Runs that pass are repeated only up to this number of events, to limit the cost of long ones.
const MOST_EVENTS: u64 = 1_000_000;

/// Number of records that are handed over at a time.
const BATCH: usize = 1_000;

/// Builds a run anew each time, on any thread.
type MakeRun<'plan> = dyn Fn() -> Run<'plan, 'plan> + Sync + 'plan;

/// Whether a run that passes is repeated. `number` is its place among the runs of a call.
pub const fn is_repeated(number: u64, seed: u64) -> bool {
    number == 0 || seed.is_multiple_of(EVERY)
}

/// Repeats a run if it has failed, or if `is_chosen`. If the second run differs, the verdict is
/// nondeterminism, because no other verdict is reliable then. `again` builds each further run.
///
/// A run of Squall's own Raft that passes is not repeated: Squall's tests show that it is deterministic.
pub fn repeat(
    mut assessment: Assessment,
    (is_chosen, fail_fast): (bool, bool),
    again: &MakeRun<'_>,
) -> Assessment {
    let has_failed = Failure::of(&assessment).is_some();
    if !has_failed && (!is_chosen || is_deterministic(&again())) {
        return assessment;
    }
    let is_same = || {
        let run = again();
        let judges = Judges::new(&run.plan).failing_fast(&run.plan, fail_fast);
        run.judge_with(judges).outcome.digest == assessment.digest
    };
    let difference = if has_failed || assessment.events <= MOST_EVENTS {
        (!is_same()).then(|| first_difference(u64::MAX, again))
    } else {
        first_difference(MOST_EVENTS, again).map(Some)
    };
    if let Some(difference) = difference {
        let shown = difference.map_or_else(
            || "two runs had different digests, but two more runs were equal".into(),
            |difference| difference.between("once", "again"),
        );
        let advice = advice_for(again().plan.cluster.implementation);
        assessment.nondeterminism = Some(format!("{shown}\n{advice}"));
        assessment.verdict = RunVerdict::Nondeterminism;
    }
    assessment
}

/// Lets the repetition of a run fail like the `first`, if only that has broken a rule of the software's own.
///
/// Such a rule is no part of the records. It may depend on a clock or on other runs, and break only
/// sometimes.
pub fn keep_own_violation(first: Assessment, again: &mut Assessment) {
    if Signature::of(again).is_none() && matches!(Signature::of(&first), Some(Signature::OwnRule(_))) {
        (again.verdict, again.checks) = (first.verdict, first.checks);
    }
}

/// Whether a run is known to be deterministic.
pub fn is_deterministic(run: &Run<'_, '_>) -> bool {
    run.plan.cluster.implementation == Implementation::Squall && run.disturbance.is_none()
}

/// The first difference of two new runs within `most` records; `None` if there is none.
fn first_difference(most: u64, again: &MakeRun<'_>) -> Option<Difference> {
    std::thread::scope(|scope| {
        let [mut ours, mut theirs] = [(); 2].map(|()| {
            let (out, records) = sync_channel(1);
            scope.spawn(move || {
                let mut handed = Handed { out: Some(out), records: Vec::new() };
                // A panic only ends the records here.
                let _ = again().watch(&mut handed);
                handed.hand_over();
            });
            records.into_iter().flatten()
        });
        // A run that has ended has `None`.
        let pairs = (0..most).map(|_| (ours.next(), theirs.next()));
        let (ours, theirs) =
            pairs.take_while(|pair| *pair != (None, None)).find(|(one, other)| one != other)?;

        let implementation = again().plan.cluster.implementation;
        let line = |record: Record| record.line(&|kind| kind_name_in(implementation, kind).to_owned());
        Some(Difference { ours: ours.map(line), theirs: theirs.map(line) })
    })
}

/// Sends records to another thread in batches, until that stops receiving.
struct Handed {
    out: Option<SyncSender<Vec<Record>>>,
    records: Vec<Record>,
}

impl Handed {
    fn hand_over(&mut self) {
        let records = std::mem::take(&mut self.records);
        if self.out.as_ref().is_some_and(|out| out.send(records).is_err()) {
            self.out = None;
        }
    }
}

impl Observer for Handed {
    fn observe(&mut self, record: &Record) {
        self.records.push(*record);
        if self.records.len() == BATCH {
            self.hand_over();
        }
    }

    fn is_done(&self) -> bool {
        self.out.is_none()
    }
}
