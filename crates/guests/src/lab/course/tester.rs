//! Squall's stand-in for the course's tester. It drives a world by hand, since what the course does next
//! depends on who leads, and on when the servers agree.
//!
//! It sees what that tester sees: the results of `Start` and `GetState`, `applyCh`, and panics. Its orders go
//! to the harness as proposals, and `go/lab/course.go` carries them out. Servers are numbered from 0.

use super::scripts::Test;
use crate::lab::event::{Count, Event, Kind};
use crate::lab::progress::AGREEMENT_WITHIN;
use crate::lab::solution::Year;
use squall_core::ids::NodeId;
use squall_core::plan::Plan;
use squall_core::replica::Topic;
use squall_core::rng::{Expansion, below};
use squall_core::time::{Duration, Time};
use squall_core::trace::{Body, Note, Observer, Record};
use squall_core::world::World;
use squall_language::adapters;
use squall_system::lab::Part;
use std::collections::{BTreeMap, BTreeSet};

/// The course fails a test that takes longer.
const TIME_LIMIT: Duration = Duration::from_secs(120);

/// A call of a server that takes longer counts as one that never returns.
const HANGS_AFTER: Duration = Duration::from_secs(20);

/// About what a call of `Start` takes on a real machine.
const CALL: Duration = Duration::from_micros(30);

/// The harness calls `Make` within this time.
const BOOT: Duration = Duration::from_millis(3);

/// The harness reads only positive numbers as commands. These can't be taken for indexes either.
const FIRST_COMMAND: u64 = 1_000_000;

/// Why the course's tester fails a test.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Symptom {
    Panic,
    Hang,
    NoLeader,
    TwoLeaders,
    NoAgreement,
    WithoutMajority,
    OtherCommand,
    OutOfOrder,
    BadSnapshot,
    TooSlow,
}

impl Symptom {
    pub(super) const fn describe(self) -> &'static str {
        match self {
            Self::Panic => "a server ends",
            Self::Hang => "a call of a server never returns",
            Self::NoLeader => "no leader is elected in time",
            Self::TwoLeaders => "a term has two leaders",
            Self::NoAgreement => "the servers don't agree in time",
            Self::WithoutMajority => "a minority elects or commits",
            Self::OtherCommand => "two commands are applied at one index",
            Self::OutOfOrder => "applyCh is out of order",
            Self::BadSnapshot => "applyCh has a wrong snapshot",
            Self::TooSlow => "it takes more than two minutes",
        }
    }
}

/// How a test has ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Ending {
    Passed,
    Failed(Symptom),
    /// It had to stop before its end.
    Unfinished,
}

/// The result of a step of a test, unless the test has ended in it.
pub(super) type UnlessEnded<T = ()> = Result<T, Ending>;

/// How the network treats calls. The harness knows these by their numbers.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Network {
    Reliable,
    /// Short delays, and losses.
    Lossy,
    /// Also replies that come seconds late.
    Reordering,
}

/// What the tester asks of a harness, which knows these by their numbers.
#[derive(Clone, Copy)]
enum Order {
    Start,
    GetState,
    Network,
}

/// What the tester has seen of a run.
#[derive(Default)]
struct Sight {
    /// Whether each index on `applyCh` has to be the next. Otherwise one may come again.
    forbids_repeats: bool,
    /// Whether a server's applied commands are forgotten at its crash.
    forgets_applied: bool,
    /// The command that was applied at each index, and the last index that each server has applied.
    commands: BTreeMap<u64, u64>,
    applied: BTreeMap<NodeId, u64>,
    /// The number of answers to orders, and the last one: an index or a term, if the server leads.
    answers: u64,
    answer: Option<u64>,
    symptom: Option<Symptom>,
}

impl Sight {
    /// Takes what the harness of a server has told.
    fn take_note(&mut self, time: Time, node: NodeId, topic: Topic, text: &[u8]) {
        if !matches!(topic, Topic::Remark) {
            return;
        }
        let Some(event) = Event::read(time, node, &String::from_utf8_lossy(text)) else {
            return;
        };

        match event.kind {
            Kind::Count(Count::Applied) => self.apply(node, event.number(), event.last_index),
            Kind::Count(Count::Installed) => self.install(node, event.number(), event.last_index == 1),
            Kind::Count(Count::Answered) => {
                self.answers += 1;
                self.answer = (event.last_index == 1).then_some(event.number());
            }
            _ => {}
        }
    }

    /// Takes a command from a server's `applyCh`.
    fn apply(&mut self, node: NodeId, index: u64, command: u64) {
        let last = self.applied.entry(node).or_default();
        if index > *last + 1 || (self.forbids_repeats && index <= *last) {
            self.symptom.get_or_insert(Symptom::OutOfOrder);
        }
        *last = index.max(*last);

        if *self.commands.entry(index).or_insert(command) != command {
            self.symptom.get_or_insert(Symptom::OtherCommand);
        }
    }

    /// Takes a snapshot up to this index from there.
    fn install(&mut self, node: NodeId, index: u64, is_sound: bool) {
        if !is_sound {
            self.symptom.get_or_insert(Symptom::BadSnapshot);
        }
        let last = self.applied.entry(node).or_default();
        *last = if self.forbids_repeats { index } else { index.max(*last) };
    }
}

impl Observer for Sight {
    fn observe(&mut self, record: &Record) {
        match record.body {
            Body::Panicked { .. } => _ = self.symptom.get_or_insert(Symptom::Panic),
            Body::Booted { .. } if self.forgets_applied => {
                self.applied.retain(|node, _| Some(*node) != record.node.as_node());
            }
            _ => {}
        }
    }

    fn noted(&mut self, note: &Note<'_>) {
        self.take_note(note.time, note.node, note.topic, note.text);
    }

    fn is_done(&self) -> bool {
        self.symptom.is_some()
    }
}

/// A cluster in the hands of a test.
pub(super) struct Tester<'a> {
    world: World<'a, Sight>,
    /// Whether the test has to be left unfinished.
    has_to_stop: &'a dyn Fn() -> bool,
    luck: Expansion,
    pub(super) servers: usize,
    /// The servers that are cut off, and those that are down. The latter are cut off too.
    away: BTreeSet<usize>,
    down: BTreeSet<usize>,
    network: Network,
    last_command: u64,
}

/// Plays a test with the software of a plan without faults.
pub(super) fn play(
    test: &Test,
    plan: &Plan,
    seed: u64,
    year: Year,
    has_to_stop: &dyn Fn() -> bool,
) -> Ending {
    let mut plan = Plan { seed, clients: None, duration: TIME_LIMIT, ..plan.clone() };
    plan.cluster.voters = test.servers;

    let sight = Sight {
        forbids_repeats: test.part == Part::Snapshots && !year.allows_repeats(),
        forgets_applied: year.forgets_applied(),
        ..Sight::default()
    };
    let mut tester = Tester {
        world: World::new(&plan, adapters::of(plan.cluster.implementation), seed, sight),
        has_to_stop,
        luck: Expansion::new(seed),
        servers: test.servers as usize,
        away: BTreeSet::new(),
        down: BTreeSet::new(),
        network: Network::Reliable,
        last_command: FIRST_COMMAND,
    };

    let ending = tester.wait(BOOT).and_then(|()| (test.script)(&mut tester)).err();
    ending.unwrap_or(Ending::Passed)
}

const fn node(server: usize) -> NodeId {
    NodeId(server as u32 + 1)
}

impl Tester<'_> {
    /// A random number below this bound.
    pub(super) fn draw(&mut self, bound: u64) -> u64 {
        below(self.luck.word(), bound)
    }

    pub(super) fn any_server(&mut self) -> usize {
        self.draw(self.servers as u64) as usize
    }

    /// The server that comes this many places after another.
    pub(super) const fn after(&self, server: usize, places: usize) -> usize {
        (server + places) % self.servers
    }

    pub(super) fn is_away(&self, server: usize) -> bool {
        self.away.contains(&server)
    }

    /// The servers that are neither cut off nor down.
    pub(super) fn present(&self) -> Vec<usize> {
        (0..self.servers).filter(|server| !self.is_away(*server)).collect()
    }

    /// Lets this many milliseconds pass.
    pub(super) fn sleep(&mut self, milliseconds: u64) -> UnlessEnded {
        self.wait(Duration::from_millis(milliseconds))
    }

    fn wait(&mut self, span: Duration) -> UnlessEnded {
        let goes_on = self.world.run_until(self.world.now() + span);
        match self.world.observer().symptom {
            Some(symptom) => Err(Ending::Failed(symptom)),
            None if !goes_on || (self.has_to_stop)() => Err(Ending::Unfinished),
            None if self.world.now() > Time::ZERO + TIME_LIMIT => Err(Ending::Failed(Symptom::TooSlow)),
            None => Ok(()),
        }
    }

    /// Cuts a server off from all others.
    pub(super) fn cut_off(&mut self, server: usize) {
        if self.away.insert(server) {
            for other in self.present() {
                self.world.cut(node(server), node(other));
                self.world.cut(node(other), node(server));
            }
        }
    }

    /// Connects a server with those that are present, and starts it if it is down.
    pub(super) fn bring_back(&mut self, server: usize) -> UnlessEnded {
        if self.is_away(server) {
            for other in self.present() {
                self.world.heal(node(server), node(other));
                self.world.heal(node(other), node(server));
            }
            self.away.remove(&server);
        }

        if self.down.remove(&server) {
            self.world.power_on(node(server));
            self.order(server, Order::Network, self.network as u64);
            self.wait(BOOT)?;
        }
        Ok(())
    }

    pub(super) fn bring_all_back(&mut self) -> UnlessEnded {
        (0..self.servers).try_for_each(|server| self.bring_back(server))
    }

    pub(super) fn crash(&mut self, server: usize) {
        self.cut_off(server);
        if self.down.insert(server) {
            self.world.power_off(node(server));
        }
    }

    /// Crashes a server, and brings it back at once.
    pub(super) fn restart(&mut self, server: usize) -> UnlessEnded {
        self.crash(server);
        self.bring_back(server)
    }

    pub(super) fn set_network(&mut self, network: Network) {
        self.network = network;
        for server in 0..self.servers {
            self.order(server, Order::Network, network as u64);
        }
    }

    /// Gives an order, and returns whether the server runs.
    fn order(&mut self, server: usize, order: Order, number: u64) -> bool {
        self.world.propose_to(node(server), &[&[order as u8], &number.to_le_bytes()[..]].concat())
    }

    /// Gives an order and waits for its answer; `None` unless the server leads.
    fn ask(&mut self, server: usize, order: Order, number: u64) -> UnlessEnded<Option<u64>> {
        let earlier_answers = self.world.observer().answers;
        let deadline = self.world.now() + HANGS_AFTER;
        if !self.order(server, order, number) {
            return Ok(None);
        }

        self.wait(CALL)?;
        while self.world.observer().answers == earlier_answers {
            if self.world.now() > deadline {
                return Err(Ending::Failed(Symptom::Hang));
            }
            self.wait(CALL)?;
        }
        Ok(self.world.observer().answer)
    }

    /// Gives a server a new command, and returns its index if the server leads.
    pub(super) fn start(&mut self, server: usize) -> UnlessEnded<Option<u64>> {
        self.last_command += 1;
        self.ask(server, Order::Start, self.last_command)
    }

    /// Gives a server this many commands, one right after the other.
    pub(super) fn start_many(&mut self, server: usize, count: u64) -> UnlessEnded {
        (0..count).try_for_each(|_| self.start(server).map(drop))
    }

    /// The number of servers that have applied an index.
    pub(super) fn holders(&self, index: u64) -> usize {
        self.world.observer().applied.values().filter(|last| **last >= index).count()
    }

    /// Those of the present servers that say they lead, by their terms.
    pub(super) fn leaders(&mut self) -> UnlessEnded<BTreeMap<u64, usize>> {
        let mut leaders = BTreeMap::new();
        for server in self.present() {
            if let Some(term) = self.ask(server, Order::GetState, 0)?
                && leaders.insert(term, server).is_some()
            {
                return Err(Ending::Failed(Symptom::TwoLeaders));
            }
        }
        Ok(leaders)
    }

    /// Looks for a leader about twice a second, ten times at most, and returns that of the latest term.
    pub(super) fn leader(&mut self) -> UnlessEnded<usize> {
        for _ in 0..10 {
            let pause = 450 + self.draw(100);
            self.sleep(pause)?;
            if let Some((_, leader)) = self.leaders()?.pop_last() {
                return Ok(leader);
            }
        }
        Err(Ending::Failed(Symptom::NoLeader))
    }

    /// Gets a command applied by this many servers. It is offered again after two seconds without success.
    pub(super) fn agree(&mut self, servers: usize) -> UnlessEnded {
        self.offer(servers, true)
    }

    /// The same, but the first server that takes the command has to get it through.
    pub(super) fn agree_at_once(&mut self, servers: usize) -> UnlessEnded {
        self.offer(servers, false)
    }

    fn offer(&mut self, servers: usize, may_repeat: bool) -> UnlessEnded {
        self.last_command += 1;
        let command = self.last_command;
        let deadline = self.world.now() + AGREEMENT_WITHIN;

        // The search goes on after the last server that was asked, so a deposed leader can't keep it up.
        let mut asked = 0;
        while self.world.now() < deadline {
            let mut index = None;
            for _ in 0..self.servers {
                asked = self.after(asked, 1);
                if !self.is_away(asked) {
                    index = self.ask(asked, Order::Start, command)?;
                }
                if index.is_some() {
                    break;
                }
            }

            match index {
                None => self.sleep(50)?,
                Some(index) if self.comes_through(command, index, servers)? => return Ok(()),
                Some(_) if may_repeat => {}
                Some(_) => break,
            }
        }
        Err(Ending::Failed(Symptom::NoAgreement))
    }

    /// Whether this many servers apply a command at its index within two seconds.
    fn comes_through(&mut self, command: u64, index: u64, servers: usize) -> UnlessEnded<bool> {
        for _ in 0..100 {
            if self.holders(index) >= servers && self.world.observer().commands.get(&index) == Some(&command)
            {
                return Ok(true);
            }
            self.sleep(20)?;
        }
        Ok(false)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_tester_sees_gaps_and_other_commands_and_repeats_only_where_they_are_forbidden() {
        for (forbids_repeats, index, command, symptom) in [
            (false, 1, 7, None),
            (true, 2, 8, None),
            (true, 1, 7, Some(Symptom::OutOfOrder)),
            (false, 3, 8, Some(Symptom::OutOfOrder)),
            (false, 1, 8, Some(Symptom::OtherCommand)),
        ] {
            let mut sight = Sight { forbids_repeats, ..Sight::default() };
            sight.apply(NodeId(1), 1, 7);
            sight.apply(NodeId(1), index, command);
            assert_eq!(sight.symptom, symptom, "{command} at {index}");
        }
    }
}
