//! Makes the plan of a seed.
//!
//! Seeds go through all tests in rounds, and each round has one of the [`STAGES`]. Each run is simulated with
//! its own seed, so that no two rows share their luck.

use super::cluster_under_test::{ClusterUnderTest, Test};
use super::expectations::expectations_of;
use super::faults::{FaultDrawer, shuffled};
use super::reader::prepare_for_reader;
use crate::cluster::automation::grace_period;
use crate::cluster::demand::Demand;
use crate::cluster::equal_nodes::equals_of;
use crate::cluster::schedule::Schedule;
use crate::cluster::standing_faults::absent_nodes;
use crate::modes::mode::{Extent, Mode, Pattern, Procedure};
use crate::modes::sizes::POWER_CUT;
use squall_core::ids::NodeSet;
use squall_core::plan::{Action, End, Expectation, Fault, GroupName, Plan, Request};
use squall_core::rng::Stream;
use squall_core::time::{Duration, Time};

/// How a round tests each mode.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Stage {
    Long,
    /// About as long as an election timeout, so that it may end in the middle of an election.
    Short,
    /// It begins at a commit or a snapshot.
    Awkward,
}

pub(crate) const STAGES: [Stage; 4] = [Stage::Long, Stage::Short, Stage::Long, Stage::Awkward];

/// The run of a seed.
pub struct DrawnRun {
    pub plan: Plan,
    /// What each expectation of the plan stands for.
    pub(crate) demands: Vec<Demand>,
    /// The mode of its first fault, and of the second in a pair. Further faults belong to the first mode.
    pub(crate) modes: Vec<&'static Mode>,
    pub(crate) test: Test,
    pub(crate) stage: Stage,
    pub(crate) schedule: Schedule,
    /// Whether it has an assumed capacity.
    pub(crate) is_assumed: bool,
    /// Number of faults that were drawn. They come before the standing ones.
    pub(super) fault_count: usize,
}

impl ClusterUnderTest {
    /// The run of a seed. The lengths of its faults follow the timers: otherwise long timeouts would pass
    /// only because they outlast the faults.
    pub fn draw(&self, seed: u64) -> DrawnRun {
        self.draw_for(self, seed, self.schedule)
    }

    /// The run in which a `variant` of this cluster meets the failure of this seed.
    pub fn draw_for(&self, variant: &Self, seed: u64, schedule: Schedule) -> DrawnRun {
        let mut test = self.tests[(seed % self.seeds_per_round()) as usize];

        // The variant may have other nodes at the same sites.
        let names = self.sites_of(test);
        let sites = variant.layout.sites.iter().filter(|site| names.contains(&&*site.name));
        let there = sites.map(|site| site.nodes).reduce(NodeSet::union);
        if let (Test::Single(_, nodes), Some(there)) = (&mut test, there) {
            *nodes = there;
        }
        variant.draw_test(test, seed, schedule)
    }

    /// The same run without its faults.
    pub(crate) fn draw_calm(&self, run: &DrawnRun) -> DrawnRun {
        let mut calm = self.draw_test(Test::NoFault, run.plan.seed, self.schedule);
        calm.plan.change_clients(|clients| clients.start = run.plan.clients_start());
        calm
    }

    /// Seeds that are this far apart have the same test.
    pub const fn seeds_per_round(&self) -> u64 {
        self.tests.len() as u64
    }

    /// Any this many consecutive seeds test each mode in each way.
    pub const fn seeds_for_all(&self) -> u64 {
        self.seeds_per_round() * STAGES.len() as u64
    }

    pub(crate) fn draw_test(&self, test: Test, seed: u64, schedule: Schedule) -> DrawnRun {
        let round = seed / self.seeds_per_round();
        let mut plan = Plan { seed, ..self.plan.clone() };
        if self.is_shuffled {
            shuffle_equals(&mut plan);
        }

        let mut drawn = DrawnRun {
            plan,
            demands: Vec::new(),
            modes: Vec::new(),
            test,
            stage: Stage::Long,
            schedule,
            is_assumed: false,
            fault_count: 0,
        };
        let order = &shuffled(Vec::from_iter(1..=self.plan.cluster.voters), seed, "order of nodes");
        let mut targeted = test;
        if let Test::Single(mode, nodes) = &mut targeted {
            self.prepare(&mut drawn, mode, *nodes, round);
            if let Some(procedure) = mode.procedure() {
                nodes.insert(procedure.prepare(&mut drawn.plan, &mut drawn.schedule, order, round));
            }
        }

        let stream = Stream::new(seed, "failure modes", 0, 0);
        let mut drawer =
            FaultDrawer { under_test: self, plan: &drawn.plan, schedule: drawn.schedule, stream, order };
        let (modes, script) = drawer.script(targeted, drawn.stage, round);
        (drawn.modes, drawn.fault_count, drawn.plan.faults) = (modes, script.faults.len(), script.faults);
        drawn.plan.storms.extend(script.rules);
        if let Some(clients) = self.plan.clients.as_ref().filter(|_| !self.needs_warm_up(&drawn)) {
            let start = schedule.latest_start_of(clients).max(clients.start);
            drawn.plan.change_clients(|clients| clients.start = start);
        }
        drawn.add_reader();

        // A disk that lies breaks a rule in any run, but loses data only in a power cut. So the other rows do
        // without it.
        let cuts_power = drawn.modes.iter().any(|mode| mode.extent == Extent::AllNodes);
        let standing = self
            .plan
            .faults
            .iter()
            .filter(|fault| cuts_power || !matches!(fault.action, Action::LoseFlush(_)));
        drawn.plan.faults.extend(standing.cloned());

        // Only a write ends an outage of writes, and the clients may not attempt one in time.
        let has_writes = self.goal.has_writers || drawn.plan.requests().iter().any(|request| !request.reads);
        if has_writes && self.goal.has_few_writes && !drawn.leaves_damage() {
            let voters = drawn.plan.cluster.members().voters;
            let writes = voters.iter().map(|node| Request::put(drawn.schedule.recovered, node, 0));
            drawn.plan.change_clients(|clients| clients.requests.extend(writes));
        }

        (drawn.demands, drawn.plan.expectations) =
            expectations_of(&self.goal, &drawn, script.outcome).into_iter().unzip();
        drawn.plan.duration = drawn.end_of_recovery().max(drawn.schedule.end).since(Time::ZERO);
        drawn
    }

    /// Whether the operations long before a run's faults may matter: by the log or the queues that they
    /// leave, or because they are judged.
    fn needs_warm_up(&self, run: &DrawnRun) -> bool {
        let reads_old_entries =
            run.leaves_damage() || run.modes.iter().any(|mode| mode.extent == Extent::AllNodes);
        run.modes.is_empty()
            || reads_old_entries
            || self.plan.cluster.raft.snapshot_every.is_some()
            || self.scenario.expectations.iter().any(|one| matches!(one, Expectation::Returns { .. }))
            || !self.plan.requests().is_empty()
            || !self.may_get_fewer_operations()
    }

    /// Fits the stage, the schedule and the settings of a run to its one mode.
    fn prepare(&self, drawn: &mut DrawnRun, mode: &Mode, nodes: NodeSet, round: u64) {
        match mode.pattern {
            Pattern::Once => drawn.stage = STAGES[(round % STAGES.len() as u64) as usize],
            Pattern::InTurn => drawn.schedule = drawn.schedule.with_turns(drawn.plan.cluster.voters),
            Pattern::BySnapshot => drawn.schedule = drawn.schedule.with_transfer(),
            Pattern::Briefly | Pattern::WithRestart | Pattern::Procedure(_) => {}
            Pattern::WithReader => prepare_for_reader(&mut drawn.plan, round),
        }

        // Otherwise a rule would pass only because it outlasts the fault.
        if let Some(grace) = mode.state_of_nodes().and_then(|state| grace_period(&self.plan, state)) {
            drawn.schedule = drawn.schedule.with_faults_for(grace + drawn.schedule.timeout.saturating_mul(2));
        }

        match (mode.extent, self.assumed_cost) {
            (Extent::CriticalNode | Extent::CriticalSite, _) => drawn.stage = Stage::Long,

            (Extent::Site, _) if self.spares_clients_of(nodes) => {
                drawn.plan.change_clients(|clients| clients.own_links = clients.own_links.union(nodes));
            }
            (Extent::Site | Extent::TwoSites, _) => drawn.plan.change_clients(|clients| {
                clients.own_links = clients.own_links.iter().filter(|node| !nodes.contains(*node)).collect();
            }),
            (Extent::AllNodes, _) => drawn.schedule = drawn.schedule.with_fault_of(POWER_CUT),
            (Extent::Overload, Some(assumed)) => {
                let cost = &mut drawn.plan.cluster.cpu.cost_per_frame;
                *cost = if *cost == Duration::ZERO { assumed } else { *cost };
                drawn.is_assumed = true;
            }
            _ => {}
        }
    }
}

impl DrawnRun {
    /// Its plan for a run that can't end early. The time to catch up may be most of that run, so it is left
    /// out unless that `is_in_question`.
    pub(crate) fn whole_run(mut self, is_in_question: bool) -> Plan {
        // An expectation such as `TermAtMost` would mean something else in a shorter run.
        let has_period = |mut one: Expectation| one.span_mut().is_some() || !one.moments_mut().is_empty();
        let about_whole_run = self.plan.expectations.iter().filter(|one| !has_period(**one)).count();

        if !is_in_question && about_whole_run == 1 && self.demands.contains(&Demand::CatchUp) {
            let mut demands = self.demands.iter();
            self.plan.expectations.retain(|_| !demands.next().is_some_and(Demand::may_be_missed_late));
            self.plan.duration = self.schedule.end_of_sample().max(self.schedule.end).since(Time::ZERO);
        }
        self.plan
    }

    /// The time by which it is known whether the cluster has recovered.
    pub(crate) fn end_of_recovery(&self) -> Time {
        let caught_up =
            self.schedule.caught_up().filter(|_| self.demands.iter().any(Demand::may_be_missed_late));
        caught_up.unwrap_or(self.schedule.end_of_sample())
    }

    /// Its faults without the standing ones. The file as it is written has none.
    pub(crate) fn drawn_faults(&self) -> &[Fault] {
        &self.plan.faults[..self.fault_count]
    }

    pub(crate) fn procedure(&self) -> Option<Procedure> {
        self.modes.first()?.procedure()
    }

    /// Number of voters that it should end with; none if it may rightly end with fewer than it began with.
    pub(crate) fn intended_voters(&self) -> Option<u32> {
        let is_whole = !self.leaves_damage() && absent_nodes(&self.plan).is_empty();
        is_whole.then_some(self.plan.cluster.voters)
    }

    pub(crate) fn is_overload(&self) -> bool {
        self.modes.iter().any(|mode| mode.extent == Extent::Overload)
    }

    pub(crate) fn slows_all(&self) -> bool {
        self.modes.iter().any(|mode| mode.slows_all())
    }

    pub(crate) fn needs_snapshot(&self) -> bool {
        self.drawn_faults().iter().any(|fault| matches!(fault.action, Action::TakeSnapshot(_)))
    }

    /// Whether a node may stay down after the faults, as one with a damaged disk does.
    pub(crate) fn leaves_damage(&self) -> bool {
        self.modes.iter().any(|mode| mode.pattern == Pattern::WithRestart)
    }

    /// Whether this group needs the quorum, and is isolated together with its site.
    pub(crate) fn cuts_off(&self, name: GroupName) -> bool {
        let Test::Single(Mode { extent: Extent::Site, .. }, site) = self.test else { return false };
        let Some(clients) = &self.plan.clients else { return false };
        let group = clients.groups.iter().find(|group| group.name == name && !group.local_reads);
        group
            .and_then(|group| group.beside)
            .is_some_and(|node| site.contains(node) && !clients.own_links.contains(node))
    }

    /// When its last fault ends, apart from those that take a node away for good; none without a fault.
    pub(crate) fn end_of_faults(&self) -> Option<Time> {
        let end = |fault: &Fault| match fault.end {
            End::Until(end) => Some(end),
            End::For(_) | End::When(_) => Some(self.schedule.healed),
            End::Never => None,
        };
        self.drawn_faults().iter().filter_map(end).max()
    }
}

fn shuffle_equals(plan: &mut Plan) {
    if let Some(first) = plan.cluster.first_leader {
        let equals = Vec::from_iter(equals_of(first, plan).iter());
        plan.cluster.first_leader = shuffled(equals, plan.seed, "first leader").pop();
    }
    if let Some(clients) = &mut plan.clients {
        clients.groups = shuffled(std::mem::take(&mut clients.groups), plan.seed, "order of groups");
    }
}
