//! Draws the faults of a seed.
//!
//! Seeds go through all tests in rounds, and each round has one of the [`STAGES`]. Each run is simulated with
//! its own seed, so that no two rows share their luck.

use super::goal::Demand;
use super::modes::{Aim, Extent, LEADER_CRASH, Mode, Pattern};
use super::schedule::Schedule;
use super::subject::{Subject, Test};
use squall_core::ids::{NodeId, NodeSet};
use squall_core::plan::{
    Action, End, Expectation, Fault, GroupName, Integrity, Milestone, Plan, Start, Target, Trigger,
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
}

pub(super) const STAGES: [Stage; 4] = [Stage::Long, Stage::Short, Stage::Long, Stage::Awkward];

/// An overload lasts for this many election timeouts, but a flood has at most this many requests.
const TIMEOUTS_OF_OVERLOAD: u64 = 4;
const MOST_REQUESTS: u64 = 20_000;

/// A brief fault comes this many times in a run.
const REPETITIONS: u64 = 6;

/// The run of a seed.
pub struct Drawn {
    pub plan: Plan,
    /// What each expectation of the plan stands for.
    pub(super) demands: Vec<Demand>,
    /// The mode of its first fault, and of the second in a pair. Further faults belong to the first mode.
    pub(super) modes: Vec<&'static Mode>,
    pub(super) test: Test,
    pub(super) stage: Stage,
    pub(super) schedule: Schedule,
    /// Whether it has an assumed capacity.
    pub(super) is_assumed: bool,
}

impl Subject {
    /// The run of a seed. The lengths of its faults follow the timers: otherwise long timeouts would pass
    /// only because they outlast the faults.
    pub fn draw(&self, seed: u64) -> Drawn {
        self.draw_for(self, seed, self.schedule)
    }

    /// The run in which a `variant` of this cluster meets the failure of this seed.
    pub fn draw_for(&self, variant: &Self, seed: u64, schedule: Schedule) -> Drawn {
        let mut test = self.tests[(seed % self.seeds_per_round()) as usize];

        // The variant may have other nodes at the same site.
        let site = variant.layout.sites.iter().find(|site| Some(&*site.name) == self.site_of(test));
        if let (Test::Single(_, nodes), Some(site)) = (&mut test, site) {
            *nodes = site.nodes;
        }
        variant.draw_test(test, seed, schedule)
    }

    /// The run of the same seed without a fault.
    pub(super) fn draw_calm(&self, seed: u64) -> Drawn {
        self.draw_test(Test::NoFault, seed, self.schedule)
    }

    /// Seeds that are this far apart have the same test.
    pub const fn seeds_per_round(&self) -> u64 {
        self.tests.len() as u64
    }

    fn draw_test(&self, test: Test, seed: u64, schedule: Schedule) -> Drawn {
        let round = seed / self.seeds_per_round();
        let plan = Plan { seed, ..self.plan.clone() };
        let mut drawn = Drawn {
            plan,
            demands: Vec::new(),
            modes: Vec::new(),
            test,
            stage: Stage::Long,
            schedule,
            is_assumed: false,
        };
        if let Test::Single(mode, nodes) = test {
            self.prepare(&mut drawn, mode, nodes, round);
        }

        let stream = Stream::new(seed, "failure modes", 0, 0);
        let mut dice = Dice { subject: self, plan: &drawn.plan, schedule: drawn.schedule, stream };
        (drawn.modes, drawn.plan.faults) = dice.faults(test, drawn.stage, round);
        drawn.plan.duration = drawn.schedule.end.since(Time::ZERO);
        (drawn.demands, drawn.plan.expectations) = self.goal.of_run(&drawn).into_iter().unzip();

        // Corruption that nobody checks waives the rules of safety, unless a run expects them.
        let corrupts = drawn.plan.actions().any(|action| matches!(action, Action::Corrupt { .. }));
        if corrupts && self.plan.cluster.integrity == Integrity::Unchecked && self.plan.clients.is_some() {
            drawn.plan.expectations.insert(0, Expectation::Linearizable);
            drawn.demands.insert(0, Demand::Goal("Linearizable".into()));
        }
        drawn
    }

    /// Fits the stage, the schedule and the settings of a run to its one mode.
    fn prepare(&self, drawn: &mut Drawn, mode: &Mode, nodes: NodeSet, round: u64) {
        match mode.pattern {
            Pattern::Once => drawn.stage = STAGES[(round % STAGES.len() as u64) as usize],
            Pattern::InTurn => drawn.schedule = drawn.schedule.with_turns(drawn.plan.cluster.voters),
            Pattern::Briefly | Pattern::WithRestart => {}
        }

        let own_links = &mut drawn.plan.extras.own_links;
        match (mode.extent, self.assumed_cost) {
            (Extent::CriticalNode | Extent::CriticalSite, _) => drawn.stage = Stage::Long,
            // Clients are cut off with their site, unless nobody would be left to test the other sites.
            (Extent::Site, _) if self.has_all_clients(nodes) => *own_links = own_links.union(nodes),
            (Extent::Site, _) => {
                *own_links = own_links.iter().filter(|node| !nodes.contains(*node)).collect()
            }
            (Extent::Overload, Some(assumed)) => {
                let cost = &mut drawn.plan.cluster.cpu.cost_per_frame;
                *cost = if *cost == Duration::ZERO { assumed } else { *cost };
                drawn.is_assumed = true;
            }
            _ => {}
        }
    }
}

impl Drawn {
    pub(super) fn is_overload(&self) -> bool {
        self.modes.iter().any(|mode| mode.extent == Extent::Overload)
    }

    /// Whether a node may stay down after the faults, as one with a damaged disk does.
    pub(super) fn leaves_damage(&self) -> bool {
        self.modes.iter().any(|mode| mode.pattern == Pattern::WithRestart)
    }

    /// Whether this group needs the quorum, and is isolated together with its site.
    pub(super) fn cuts_off(&self, name: GroupName) -> bool {
        let Test::Single(Mode { extent: Extent::Site, .. }, site) = self.test else { return false };
        let extras = &self.plan.extras;
        let group = extras.groups.iter().find(|group| group.name == name && !group.local_reads);
        group
            .and_then(|group| group.beside)
            .is_some_and(|node| site.contains(node) && !extras.own_links.contains(node))
    }

    /// When its last fault ends; none without a fault.
    pub(super) fn end_of_faults(&self) -> Option<Time> {
        let end = |fault: &Fault| if let End::Until(end) = fault.end { end } else { self.schedule.healed };
        self.plan.faults.iter().map(end).max()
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
    plan: &'a Plan,
    schedule: Schedule,
    stream: Stream,
}

impl<'a> Dice<'a> {
    fn faults(&mut self, test: Test, stage: Stage, round: u64) -> (Vec<&'static Mode>, Vec<Fault>) {
        // Any point of the heartbeat is as likely as another.
        let start = self.schedule.start
            + self.up_to(self.subject.plan.cluster.raft.heartbeat.min(self.schedule.timeout));

        match test {
            Test::NoFault => (Vec::new(), Vec::new()),
            Test::AfterElection => self.after_election(start),
            Test::Pair => self.pair(start),
            Test::Single(mode, nodes) => {
                // The followers take turns, shifted so that each meets each stage.
                let followers = u64::from(self.plan.cluster.voters - 1).max(1);
                let turn = round % STAGES.len() as u64 + round / STAGES.len() as u64;
                let aim =
                    Aim { follower: Target::Follower(1 + (turn % followers) as u32), nodes, ..self.aim() };
                let faults = match mode.pattern {
                    Pattern::Once => vec![self.once(mode, &aim, start, stage)],
                    Pattern::Briefly => self.briefly(mode, &aim, start),
                    Pattern::WithRestart => self.with_restart(mode, &aim, start),
                    Pattern::InTurn => self.in_turn(mode, &aim, start),
                };
                (vec![mode], faults)
            }
        }
    }

    fn once(&mut self, mode: &Mode, aim: &Aim<'_>, start: Time, stage: Stage) -> Fault {
        let Schedule { healed, timeout, .. } = self.schedule;
        let long = mode.fault(aim, start..healed);
        if mode.extent == Extent::Overload {
            let mut length = timeout.saturating_mul(TIMEOUTS_OF_OVERLOAD);
            if let Action::Flood { mean, .. } = long.action {
                length = length.min(mean.saturating_mul(MOST_REQUESTS));
            }
            let length = if stage == Stage::Short { self.up_to(length) } else { length };
            return mode.fault(aim, start..start + length);
        }

        match stage {
            Stage::Long => long,
            Stage::Short => mode.fault(aim, start..start + self.up_to(timeout.saturating_mul(2))),
            Stage::Awkward => Fault { start: on(self.awkward_event(), start), ..long },
        }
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

        let fault = |node: u32| {
            let from = start + turn.saturating_mul((node - 1).into());
            let aim = Aim { nodes: NodeSet::from_iter([NodeId(node)]), ..*aim };
            numbered(mode.fault(&aim, from..from + self.schedule.timeout), node.into())
        };
        (1..=voters).map(fault).collect()
    }

    fn after_election(&mut self, start: Time) -> (Vec<&'static Mode>, Vec<Fault>) {
        let mode =
            self.mode(|mode| matches!(mode.extent, Extent::Node | Extent::NodeOfMany | Extent::Minority));

        // The old leader is back before the second fault begins, so the quorum remains.
        let back = start + Duration::from_millis(1);
        let restart = Fault { id: Some("restart".into()), ..LEADER_CRASH.fault(&self.aim(), start..back) };
        let second = mode.fault(&self.aim(), back..self.schedule.healed);
        (
            vec![&LEADER_CRASH, mode],
            vec![restart, Fault { start: on(Trigger::LeaderElected, back), ..second }],
        )
    }

    fn pair(&mut self, start: Time) -> (Vec<&'static Mode>, Vec<Fault>) {
        let schedule = self.schedule;
        let first = self.mode(|mode| mode.extent == Extent::Node);
        let second = self
            .mode(|mode| matches!(mode.extent, Extent::Node | Extent::NodeOfMany) && mode.name != first.name);

        let turn = start + self.up_to(part_of(schedule.long(), 2));
        let first_end = if self.subject.layout.tolerated_failures >= 2 { schedule.healed } else { turn };
        let second_start = turn + self.up_to(schedule.timeout);
        let faults = vec![
            first.fault(&self.aim(), start..first_end),
            second.fault(&self.aim(), second_start..schedule.healed),
        ];
        (vec![first, second], faults)
    }

    /// One of the subject's modes that has a single fault and meets a condition.
    fn mode(&mut self, is_fit: impl Fn(&Mode) -> bool) -> &'static Mode {
        let fit = |test: &Test| match *test {
            Test::Single(mode, _) if mode.pattern == Pattern::Once && is_fit(mode) => Some(mode),
            _ => None,
        };
        let modes: Vec<&Mode> = self.subject.tests.iter().filter_map(fit).collect();
        modes[self.index(modes.len())]
    }

    fn aim(&mut self) -> Aim<'a> {
        let follower = Target::Follower(1 + self.index(self.plan.cluster.voters as usize - 1) as u32);
        Aim { plan: self.plan, follower, nodes: NodeSet::EMPTY, timeout: self.schedule.timeout }
    }

    fn awkward_event(&mut self) -> Trigger {
        let plan = &self.subject.plan;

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

/// The start of a fault at the first such event from this time on.
const fn on(event: Trigger, from: Time) -> Start {
    Start::When {
        milestone: Milestone::On { event, node: None, nth: 1, from, state: None },
        after: Duration::ZERO,
    }
}

/// One of several equal parts of a time, in whole milliseconds.
const fn part_of(time: Duration, parts: u64) -> Duration {
    Duration::from_millis(time.nanos() / parts / 1_000_000)
}

fn numbered(fault: Fault, number: u64) -> Fault {
    Fault { id: fault.id.map(|id| format!("{id}-{number}")), ..fault }
}
