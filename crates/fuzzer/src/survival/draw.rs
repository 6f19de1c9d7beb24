//! Draws the faults of a seed.
//!
//! Seeds go through all modes in rounds, and each round has one of the [`STAGES`]. The runs of a round are
//! simulated with the same seed, so they are the same run until their faults begin.

use super::Subject;
use super::modes::{Aim, Extent, LEADER_CRASH, Mode, tolerated};
use super::schedule::Schedule;
use squall_core::ids::NodeSet;
use squall_core::plan::{
    Action, End, Expectation, Fault, Integrity, Milestone, Plan, Start, Target, Trigger,
};
use squall_core::replica::Traffic;
use squall_core::rng::{Stream, below};
use squall_core::time::{Duration, Time};
use std::ops::Range;

/// How a round tests each mode.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Stage {
    Long,
    /// About as long as an election timeout, so that it may end in the middle of an election.
    Short,
    /// It begins at a commit or a snapshot.
    Awkward,
    /// It begins as soon as a leader that has restarted is replaced.
    AfterElection,
    /// Together with another mode, or just after it if the cluster tolerates only one failure.
    Pair,
}

pub(super) const STAGES: [Stage; 6] =
    [Stage::Long, Stage::Short, Stage::Long, Stage::Awkward, Stage::AfterElection, Stage::Pair];

/// An overload lasts for this many election timeouts, but a flood has at most this many requests.
const TIMEOUTS_OF_OVERLOAD: u64 = 4;
const MOST_REQUESTS: u64 = 20_000;

/// The run of a seed.
pub struct Drawn {
    pub plan: Plan,
    /// The mode of each of its faults.
    pub(super) modes: Vec<&'static Mode>,
    pub(super) stage: Stage,
    pub(super) schedule: Schedule,
}

impl Subject {
    /// The run of a seed, for a cluster with these `settings`. The lengths of its faults follow their timers:
    /// otherwise long timeouts would pass only because they outlast the faults.
    pub fn draw(&self, seed: u64, settings: &Plan) -> Drawn {
        let (round, slot) = (seed / self.seeds_per_round(), seed % self.seeds_per_round());
        let stage = STAGES[(round % STAGES.len() as u64) as usize];
        let schedule = Schedule::new(settings, &self.goal, self.recover_within);
        let mut dice = Dice { subject: self, schedule, stream: Stream::new(seed, "failure modes", 0, 0) };
        let faults = slot.checked_sub(1).map(|index| dice.faults(self.modes[index as usize], stage));
        let (modes, faults): (Vec<&Mode>, Vec<Fault>) = faults.into_iter().flatten().unzip();

        let mut expectations = self.goal.of_run(&modes, stage, schedule);

        // Corruption that nobody checks waives the rules of safety, unless a run expects them.
        let corrupts = faults.iter().any(|fault| matches!(fault.action, Action::Corrupt { .. }));
        if corrupts && settings.cluster.integrity == Integrity::Unchecked && settings.clients.is_some() {
            expectations.insert(0, Expectation::Linearizable);
        }

        let duration = schedule.end.since(Time::ZERO);
        let mut plan = Plan { seed: round, duration, faults, expectations, ..settings.clone() };
        if modes.iter().all(|mode| mode.extent != Extent::Site) {
            self.keep_sites_connected(&mut plan);
        }
        Drawn { plan, modes, stage, schedule }
    }

    /// The clients of a site use the links of its first node. They must not be cut off with that node alone.
    fn keep_sites_connected(&self, plan: &mut Plan) {
        use Action::{Clog, Flap, Lose, Partition};
        if plan.actions().any(|action| matches!(action, Partition(_) | Flap { .. } | Clog(_) | Lose { .. })) {
            for group in &mut plan.extras.groups {
                group.beside.take_if(|_| self.names_of_sites.iter().any(|site| site == group.name.as_str()));
            }
        }
    }

    /// The run of the same round without a fault.
    pub(super) fn draw_calm(&self, seed: u64, settings: &Plan) -> Drawn {
        self.draw(seed - seed % self.seeds_per_round(), settings)
    }
}

impl Mode {
    pub(super) fn fault(&self, aim: &Aim<'_>, Range { start, end }: Range<Time>) -> Fault {
        let (id, action) = (Some(self.name.into()), (self.action)(aim));
        Fault { id, start: Start::At(start), spread: Duration::ZERO, end: End::Until(end), action }
    }
}

struct Dice<'a> {
    subject: &'a Subject,
    schedule: Schedule,
    stream: Stream,
}

impl Dice<'_> {
    fn faults(&mut self, mode: &'static Mode, stage: Stage) -> Vec<(&'static Mode, Fault)> {
        let schedule = self.schedule;
        let (healed, timeout) = (schedule.healed, schedule.timeout);

        // Any point of the heartbeat is as likely as another.
        let start = schedule.start + self.up_to(self.subject.plan.cluster.raft.heartbeat.min(timeout));
        let is_small = matches!(mode.extent, Extent::Node | Extent::NodeOfMany);

        let fault = match stage {
            Stage::Pair if is_small => return self.pair(mode, start),
            Stage::AfterElection if mode.extent != Extent::Overload => {
                return self.after_election(mode, start);
            }
            _ if mode.extent == Extent::Overload => self.overload(mode, start, stage),
            Stage::Short => {
                let length = self.up_to(timeout.saturating_mul(2));
                self.fault(mode, start..start + length)
            }
            Stage::Awkward => {
                Fault { start: on(self.awkward_event(), start), ..self.fault(mode, start..healed) }
            }
            _ => self.fault(mode, start..healed),
        };
        vec![(mode, fault)]
    }

    fn overload(&mut self, mode: &Mode, start: Time, stage: Stage) -> Fault {
        let mut fault = self.fault(mode, start..start);
        let mut length = self.schedule.timeout.saturating_mul(TIMEOUTS_OF_OVERLOAD);
        if let Action::Flood { mean, .. } = fault.action {
            length = length.min(mean.saturating_mul(MOST_REQUESTS));
        }
        fault.end = End::For(if stage == Stage::Short { self.up_to(length) } else { length });
        fault
    }

    fn after_election(&mut self, mode: &'static Mode, start: Time) -> Vec<(&'static Mode, Fault)> {
        // The old leader is back before the second fault begins, so the quorum remains.
        let back = start + Duration::from_millis(1);
        let restart = Fault { id: Some("restart".into()), ..self.fault(&LEADER_CRASH, start..back) };
        let second = self.fault(mode, back..self.schedule.healed);
        vec![(&LEADER_CRASH, restart), (mode, Fault { start: on(Trigger::LeaderElected, back), ..second })]
    }

    fn pair(&mut self, mode: &'static Mode, start: Time) -> Vec<(&'static Mode, Fault)> {
        let Subject { plan, modes, .. } = self.subject;
        let schedule = self.schedule;
        let others: Vec<_> =
            modes.iter().filter(|other| other.extent == Extent::Node && other.name != mode.name).collect();
        let first = *others[self.index(others.len())];

        let turn = start + self.up_to(Duration::from_nanos(schedule.long().nanos() / 2));
        let first_end = if tolerated(plan) >= 2 { schedule.healed } else { turn };
        let second_start = turn + self.up_to(schedule.timeout);
        vec![
            (first, self.fault(first, start..first_end)),
            (mode, self.fault(mode, second_start..schedule.healed)),
        ]
    }

    fn fault(&mut self, mode: &Mode, period: Range<Time>) -> Fault {
        let Subject { plan, sites, .. } = self.subject;
        let follower = Target::Follower(1 + self.index(plan.cluster.voters as usize - 1) as u32);
        let site = sites.get(self.index(sites.len())).copied().unwrap_or(NodeSet::EMPTY);
        mode.fault(&Aim { plan, follower, site, timeout: self.schedule.timeout }, period)
    }

    fn awkward_event(&mut self) -> Trigger {
        let plan = &self.subject.plan;
        match (self.index(3), &plan.clients) {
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

/// The start of a fault at the first such event from this time on.
const fn on(event: Trigger, from: Time) -> Start {
    Start::When {
        milestone: Milestone::On { event, node: None, nth: 1, from, state: None },
        after: Duration::ZERO,
    }
}
