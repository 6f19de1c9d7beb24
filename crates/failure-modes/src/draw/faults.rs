//! Draws the times and the targets of a run's faults.

use super::cluster_under_test::{ClusterUnderTest, Test};
use super::drawn_run::{STAGES, Stage};
use super::procedures::Operator;
use super::script::{DrawnFaults, compaction, hits_leader, numbered, on, part_of};
use crate::cluster::schedule::Schedule;
use crate::modes::list::LEADER_CRASH;
use crate::modes::mode::Extent::{Disk, Minority, Node, NodeOfMany};
use crate::modes::mode::{Aim, Extent, Mode, Pattern};
use crate::modes::sizes::{REPETITIONS, length_of_overload};
use squall_core::ids::{NodeId, NodeSet};
use squall_core::plan::{Action, End, Fault, Plan, Shape, Start, Target, Trigger};
use squall_core::replica::Traffic;
use squall_core::rng::{Stream, below};
use squall_core::time::{Duration, Time};

/// This is enough for a read from far away.
const HEAD_START_OF_READER: Duration = Duration::from_millis(200);

pub(crate) struct FaultDrawer<'a> {
    pub(crate) under_test: &'a ClusterUnderTest,
    pub(crate) plan: &'a Plan,
    pub(crate) schedule: Schedule,
    pub(crate) stream: Stream,
    /// As in an [`Aim`].
    pub(crate) order: &'a [u32],
}

impl<'a> FaultDrawer<'a> {
    pub(super) fn script(
        &mut self,
        test: Test,
        stage: Stage,
        round: u64,
    ) -> (Vec<&'static Mode>, DrawnFaults) {
        // Any point of the heartbeat is as likely as another.
        let start = self.schedule.start + self.up_to(self.schedule.heartbeat);

        match test {
            Test::NoFault | Test::AsWritten => (Vec::new(), DrawnFaults::default()),
            Test::AfterElection => self.after_election(start),
            Test::Pair => self.pair(start),
            Test::Single(mode, nodes) => {
                // The followers take turns, shifted so that each meets each stage.
                let followers = u64::from(self.plan.cluster.voters - 1).max(1);
                let turn = round % STAGES.len() as u64 + round / STAGES.len() as u64;
                let follower = Target::Follower(1 + (turn % followers) as u32);
                let member = if hits_leader(round) { Target::Leader } else { follower };
                let aim = Aim { follower, member, nodes, ..self.aim() };
                let faults = match mode.pattern {
                    Pattern::Once if mode.extent == Extent::AllNodes => {
                        vec![self.power_cut(mode, &aim, stage)]
                    }
                    Pattern::Once => vec![self.once(mode, &aim, start, stage)],
                    Pattern::WithReader => self.with_isolation(mode, &aim, start),
                    Pattern::BySnapshot => self.with_compaction(mode, &aim, start),
                    Pattern::Briefly => self.briefly(mode, &aim, start),
                    Pattern::WithRestart => self.with_restart(mode, &aim, start),
                    Pattern::InTurn => self.in_turn(mode, &aim, start),
                    Pattern::Procedure(procedure) => {
                        let operator = Operator { mode, aim: &aim, schedule: self.schedule, start };
                        return (vec![mode], operator.script(procedure));
                    }
                };
                (vec![mode], faults.into())
            }
        }
    }

    fn once(&mut self, mode: &Mode, aim: &Aim<'_>, start: Time, stage: Stage) -> Fault {
        let Schedule { healed, timeout, .. } = self.schedule;
        let long = mode.fault(aim, start..healed);
        if mode.extent == Extent::Overload {
            let length = length_of_overload(&long.action, timeout);
            let length = if stage == Stage::Short { self.up_to(length) } else { length };
            return mode.fault(aim, start..start + length);
        }

        match stage {
            Stage::Long => long,
            Stage::Short => mode.fault(aim, start..start + self.up_to(timeout.saturating_mul(2))),
            Stage::Awkward => Fault { start: on(self.awkward_event(), 1, start), ..long },
        }
    }

    /// Here it shows if the disks never make anything durable.
    fn power_cut(&mut self, mode: &Mode, aim: &Aim<'_>, stage: Stage) -> Fault {
        let Schedule { start, healed, .. } = self.schedule;
        let mut cut = mode.fault(aim, start..healed);
        match stage {
            Stage::Long => {}
            Stage::Short => cut.end = End::Until(start + self.up_to(self.schedule.long())),
            Stage::Awkward => cut.start = on(self.awkward_event(), 1, start),
        }
        cut
    }

    /// The leader hears of its successor only a moment after its fault, as when the peers' connections have
    /// backed off.
    fn with_isolation(&self, mode: &Mode, aim: &Aim<'_>, start: Time) -> Vec<Fault> {
        let healed = self.schedule.healed;
        let resumed = Time::from_nanos(healed.nanos() - HEAD_START_OF_READER.nanos());
        let action = Action::Partition(Shape::Isolate(Target::Leader));
        let isolation = Fault { id: Some("isolation".into()), action, ..mode.fault(aim, start..healed) };
        vec![mode.fault(aim, start..resumed), isolation]
    }

    fn with_compaction(&self, mode: &Mode, aim: &Aim<'_>, start: Time) -> Vec<Fault> {
        let Schedule { healed, judged, catch_up, .. } = self.schedule;
        let back = Time::from_nanos(healed.nanos() - catch_up.transfer.nanos());
        let before = Time::from_nanos(back.nanos() - part_of(judged, 2).nanos());
        let compaction = compaction(self.plan, Start::At(before), End::Until(back));
        [mode.fault(aim, start..back)].into_iter().chain(compaction).collect()
    }

    /// Each fault is shorter than any election timeout, so an election because of it is needless.
    fn briefly(&mut self, mode: &Mode, aim: &Aim<'_>, start: Time) -> Vec<Fault> {
        let half = part_of(self.schedule.shortest_timeout, 2);
        let step = part_of(self.schedule.healed.since(start), REPETITIONS);

        let fault = |number: u64| {
            let from = start + step.saturating_mul(number);
            numbered(mode.fault(aim, from..from + step.min(half + self.up_to(half))), number + 1)
        };
        (0..REPETITIONS).map(fault).collect()
    }

    /// A node finds the damage on its disk only when it starts.
    fn with_restart(&self, mode: &Mode, aim: &Aim<'_>, start: Time) -> Vec<Fault> {
        let damage = mode.fault(aim, start..self.schedule.healed);
        let end = End::Until(start + self.schedule.timeout);
        let restart =
            Fault { id: Some("restart".into()), end, action: Action::Crash(aim.follower), ..damage.clone() };
        vec![damage, restart]
    }

    /// Each voter is away for an election timeout, and has the rest of its turn to come back.
    fn in_turn(&self, mode: &Mode, aim: &Aim<'_>, start: Time) -> Vec<Fault> {
        let voters = self.plan.cluster.voters;
        let turn = part_of(self.schedule.healed.since(start), voters.into());

        let fault = |(place, node): (u64, &u32)| {
            let from = start + turn.saturating_mul(place);
            let aim = Aim { nodes: NodeSet::from_iter([NodeId(*node)]), ..*aim };
            numbered(mode.fault(&aim, from..from + self.schedule.timeout), place + 1)
        };
        (0..).zip(self.order).map(fault).collect()
    }

    fn after_election(&mut self, start: Time) -> (Vec<&'static Mode>, DrawnFaults) {
        let mode = self.mode(|mode| matches!(mode.extent, Node | Disk | NodeOfMany | Minority));

        // The old leader is back before the second fault begins, so the quorum remains.
        let back = start + Duration::from_millis(1);
        let restart = Fault { id: Some("restart".into()), ..LEADER_CRASH.fault(&self.aim(), start..back) };
        let second = mode.fault(&self.aim(), back..self.schedule.healed);
        (
            vec![&LEADER_CRASH, mode],
            vec![restart, Fault { start: on(Trigger::LeaderElected, 1, back), ..second }].into(),
        )
    }

    fn pair(&mut self, start: Time) -> (Vec<&'static Mode>, DrawnFaults) {
        let schedule = self.schedule;
        let first = self.mode(|mode| matches!(mode.extent, Node | Disk));
        let second =
            self.mode(|mode| matches!(mode.extent, Node | Disk | NodeOfMany) && mode.name != first.name);

        let turn = start + self.up_to(part_of(schedule.long(), 2));
        let first_end = if self.under_test.layout.tolerated_failures >= 2 { schedule.healed } else { turn };
        let second_start = turn + self.up_to(schedule.timeout);
        let faults = vec![
            first.fault(&self.aim(), start..first_end),
            second.fault(&self.aim(), second_start..schedule.healed),
        ];
        (vec![first, second], faults.into())
    }

    /// One of the cluster's modes that has a single fault and meets a condition.
    fn mode(&mut self, is_fit: impl Fn(&Mode) -> bool) -> &'static Mode {
        let fit = |test: &Test| match *test {
            Test::Single(mode, _) if mode.pattern == Pattern::Once && is_fit(mode) => Some(mode),
            _ => None,
        };
        let modes: Vec<&Mode> = self.under_test.tests.iter().filter_map(fit).collect();
        modes[self.index(modes.len())]
    }

    fn aim(&mut self) -> Aim<'a> {
        let follower = Target::Follower(1 + self.index(self.plan.cluster.voters as usize - 1) as u32);
        Aim {
            plan: self.plan,
            follower,
            member: follower,
            order: self.order,
            nodes: NodeSet::EMPTY,
            sites: &self.under_test.layout.sites,
            timeout: self.schedule.timeout,
            cost_per_frame: self.schedule.cost_per_frame,
        }
    }

    fn awkward_event(&mut self) -> Trigger {
        let plan = &self.under_test.plan;

        // Without writes there may be no commit, so the fault would never begin.
        let writers = plan.clients.as_ref().filter(|clients| clients.mix.put > 0 || clients.mix.cas > 0);
        match (self.index(3), writers) {
            (_, None) => Trigger::Sent(Traffic::Heartbeats),
            (0, _) if plan.cluster.raft.snapshot_every.is_some() => Trigger::SnapshotTaken,
            _ => Trigger::EntryCommitted,
        }
    }

    /// A time above zero in whole milliseconds, which people can read.
    fn up_to(&mut self, most: Duration) -> Duration {
        Duration::from_millis(1 + self.index((most.nanos() / 1_000_000) as usize) as u64)
    }

    fn index(&mut self, count: usize) -> usize {
        below(self.stream.word(), count.max(1) as u64) as usize
    }
}

/// These items in the order that a seed has for this purpose.
pub(crate) fn shuffled<T>(mut items: Vec<T>, seed: u64, purpose: &'static str) -> Vec<T> {
    let mut stream = Stream::new(seed, purpose, 0, 0);
    for last in (1..items.len()).rev() {
        items.swap(last, below(stream.word(), last as u64 + 1) as usize);
    }
    items
}
