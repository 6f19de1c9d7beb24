//! The schedule of faults: what begins and ends when, and in which order.

use super::lost_disks::Rejoining;
use crate::ids::NodeId;
use crate::time::Time;
use std::collections::BTreeSet;

/// One step in the life of a fault. Steps of the same instant are taken in this order: first faults end, in
/// the order in which they began; then scripted faults begin, in the order of the plan; then those of storms.
/// So a storm's faults, written down as a script in the order in which they began, give the same run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum FaultEvent {
    /// The fault with this number ends.
    End(u32),
    /// The scripted fault at this place is skipped if it has not begun.
    GiveUp(u32),
    /// The run settles: all faults end, or all within the core, and no more begin.
    Settle,
    /// All disks are copied, for faults that restore them.
    Backup,
    /// The scripted fault at this place begins.
    Start(u32),
    /// The next fault of the storm at this place begins.
    Storm(u32),
    /// The flapping links with this number are cut again.
    Flap(u32),
    /// The next forged message of this fault reaches this node, if the fault is still active.
    Forge(u32, NodeId),
    /// A leader that is stopping looks whether it has a successor, or software has had its time to shut down.
    Stop(NodeId),
    /// The condition at this place among those on states may have held for long enough.
    Stay(u32),
    /// This node of a real system may have failed to store a command, if this fault is still active.
    FailedWrite(u32, NodeId),
    /// A member of a real system that has lost its disk may get what it waits for.
    Rejoin(NodeId, Rejoining),
}

/// Steps by time.
#[derive(Clone, Debug, Default)]
pub(super) struct Agenda {
    steps: BTreeSet<(Time, FaultEvent)>,
}

impl Agenda {
    /// Adds a step. Returns whether it is the first one at its time.
    pub(super) fn add(&mut self, time: Time, step: FaultEvent) -> bool {
        let next = self.steps.range((time, FaultEvent::End(0))..).next();
        let is_first = next.is_none_or(|(next, _)| *next != time);
        self.steps.insert((time, step));
        is_first
    }

    /// Takes the next step at this time, if there is one.
    pub(super) fn take(&mut self, now: Time) -> Option<FaultEvent> {
        let (time, _) = self.steps.first()?;
        debug_assert!(*time >= now, "a step was missed");
        if *time == now { self.steps.pop_first().map(|(_, step)| step) } else { None }
    }

    /// Removes the steps that are not to be kept.
    pub(super) fn retain(&mut self, is_kept: impl Fn(&FaultEvent) -> bool) {
        self.steps.retain(|(_, step)| is_kept(step));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn faults_end_before_others_begin_and_each_time_is_new_once() {
        let (one, two) = (Time::from_nanos(1), Time::from_nanos(2));
        let mut agenda = Agenda::default();
        assert!(agenda.add(two, FaultEvent::Start(0)));
        assert!(!agenda.add(two, FaultEvent::End(7)));
        assert!(!agenda.add(two, FaultEvent::End(3)));
        assert!(agenda.add(one, FaultEvent::Storm(0)));
        assert!(!agenda.add(two, FaultEvent::Settle));
        let steps = |agenda: &mut Agenda, now| std::iter::from_fn(|| agenda.take(now)).collect::<Vec<_>>();
        assert_eq!(steps(&mut agenda, one), [FaultEvent::Storm(0)]);
        assert_eq!(
            steps(&mut agenda, two),
            [FaultEvent::End(3), FaultEvent::End(7), FaultEvent::Settle, FaultEvent::Start(0)]
        );
        assert_eq!(agenda.take(two), None);
    }
}
