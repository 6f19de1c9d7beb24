//! Random storms in which servers believe anything: mutated, forged and old messages in every role, and
//! damaged disks.
//!
//! Such a cluster owes no safety. But no server may panic, break its own invariants or the rules of its
//! interface (`server.rs`), or keep messages going for ever. Each seed draws its own options, quirks and
//! members, and some a planted bug. `SQUALL_SEEDS=0..1000000` runs other seeds.

mod dice;
mod disk;
mod forger;
mod server;
mod settings;

use super::message::Message;
use crate::ids::{NodeId, RequestId, Term};
use crate::replica::{Change, Input, Order, Role, Voters};
use crate::time::{Duration, LocalTime};
use dice::Dice;
use forger::Forger;
use server::{Frame, Server};
use std::collections::{BTreeSet, VecDeque};
use std::ops::Range;
use std::panic::{AssertUnwindSafe, catch_unwind};

/// The number of steps of a storm.
const LENGTH: u64 = 1_500;

#[test]
fn no_server_panics_whatever_it_believes() {
    for seed in seeds().unwrap_or(0..400) {
        let ran = catch_unwind(AssertUnwindSafe(|| Storm::new(seed).run()));
        assert!(ran.is_ok(), "repeat it with SQUALL_SEEDS={seed}..{}", seed + 1);
    }
}

#[test]
fn the_storms_bring_every_message_to_every_role_and_still_commit() {
    let (mut met, mut applied, mut restored) = (BTreeSet::new(), 0, 0);
    for seed in 0..80 {
        let mut storm = Storm::new(seed);
        storm.run();
        met.append(&mut storm.met);
        applied += storm.servers.iter().map(|server| server.applications).sum::<u64>();
        restored += storm.servers.iter().map(|server| server.restorations).sum::<u64>();
    }
    assert_eq!(met.len(), 4 * 13, "{met:?}");
    assert!(applied > 1_000 && restored > 100, "{applied} times applied, {restored} times restored");
}

fn seeds() -> Option<Range<u64>> {
    let text = std::env::var_os("SQUALL_SEEDS")?;
    let (first, end) = text.to_str()?.split_once("..")?;
    Some(first.parse().ok()?..end.parse().ok()?)
}

struct Storm {
    dice: Dice,
    now: LocalTime,
    servers: Vec<Server>,
    in_flight: VecDeque<Frame>,
    /// Some of the messages that were delivered.
    old: Vec<Frame>,
    /// One in this many messages is mutated, and as many are forged.
    honesty: u64,
    /// The kinds of messages that each role has received.
    met: BTreeSet<(Role, u8)>,
}

impl Storm {
    fn new(seed: u64) -> Self {
        let mut dice = Dice::new(seed);
        let count = dice.pick(&[1, 2, 3, 3, 3, 4, 5]);
        let (members, options) = (settings::members(count, &mut dice), settings::options(&mut dice));

        let servers = (1..=count).map(|id| Server::new(NodeId(id), members, options.clone()));
        Self {
            honesty: dice.pick(&[3, 10, 40]),
            dice,
            now: LocalTime::ZERO,
            servers: servers.collect(),
            in_flight: VecDeque::new(),
            old: Vec::new(),
            met: BTreeSet::new(),
        }
    }

    fn run(&mut self) {
        self.servers.iter_mut().for_each(|server| server.boot(self.now, &mut self.dice));
        for turn in 0..LENGTH {
            self.take_step(RequestId(turn));
            self.collect();
            if turn % 500 == 499 {
                self.drain();
            }
        }
    }

    fn take_step(&mut self, request: RequestId) {
        let any = self.dice.place(self.servers.len());
        let leader = self.servers.iter().position(|server| server.role() == Some(Role::Leader));
        let asked = leader.filter(|_| !self.dice.one_in(5)).unwrap_or(any);
        if self.dice.one_in(2 * self.honesty) {
            return self.forge(any);
        }
        match self.dice.below(200) {
            0..90 => (0..2).for_each(|_| self.deliver_any()),
            90..92 => _ = self.in_flight.pop_front(),
            92..95 if !self.old.is_empty() => {
                let frame = self.old[self.dice.place(self.old.len())].clone();
                self.deliver(&frame);
            }
            95..140 => self.servers[any].flush(1 + self.dice.place(4), self.now),
            140..150 => self.servers[any].hand_over_snapshot(self.now, &mut self.dice),
            150..157 => self.wake_next(),
            157..180 => {
                let command = &[7; 30][..self.dice.place(30)];
                self.servers[asked].step(self.now, Input::Propose { request, command });
            }
            180..186 => self.servers[any].step(self.now, Input::Read { request }),
            186..191 => self.operate(asked),
            191 if self.dice.one_in(2) => self.servers[any].crash(),
            192..198 if self.servers[any].role().is_none() => self.restart(any),
            _ => self.now += Duration::from_millis(self.dice.below(20)),
        }
    }

    /// Puts the messages that have left their servers in flight.
    fn collect(&mut self) {
        self.servers.iter_mut().for_each(|server| self.in_flight.extend(server.sent.drain(..)));
    }

    fn deliver_any(&mut self) {
        let place = if self.dice.one_in(4) { self.dice.place(self.in_flight.len().max(1)) } else { 0 };
        let Some(mut frame) = self.in_flight.remove(place) else { return };
        if self.dice.one_in(10) {
            self.old.push(frame.clone());
        }
        if self.dice.one_in(self.honesty)
            && let Some(raft) = self.servers.get(frame.to.slot()).and_then(Server::raft)
        {
            Forger { raft, dice: &mut self.dice }.mutate(&mut frame);
        }
        self.deliver(&frame);
    }

    fn forge(&mut self, to: usize) {
        let Some(raft) = self.servers[to].raft() else { return };
        let frame = Forger { raft, dice: &mut self.dice }.forge();
        self.deliver(&frame);
    }

    fn deliver(&mut self, frame: &Frame) {
        let Frame { from, to, kind, ref payload } = *frame;
        let Some(server) = self.servers.get_mut(to.slot()) else { return };
        self.met.extend(server.role().map(|role| (role, kind)));
        server.step(self.now, Input::Receive { from, kind, payload });
    }

    /// Delivers and flushes everything while time stands still. That has to come to an end.
    fn drain(&mut self) {
        let mut last = Vec::new();
        for left in (0..100_000).rev() {
            self.servers.iter_mut().for_each(|server| server.flush(usize::MAX, self.now));
            self.collect();
            let Some(frame) = self.in_flight.pop_front() else { return };
            self.deliver(&frame);
            if left < 20 {
                let Frame { from, to, kind, payload } = &frame;
                last.push(format!("{from} to {to}: {:?}", Message::decode(*kind, payload)));
            }
        }
        panic!("messages without end:\n{}", last.join("\n"));
    }

    fn wake_next(&mut self) {
        let due = self.servers.iter_mut().filter_map(|server| Some((server.deadline()?, server)));
        if let Some((deadline, server)) = due.min_by_key(|(deadline, _)| *deadline) {
            self.now = self.now.max(deadline);
            server.step(self.now, Input::Wake);
        }
    }

    /// Does what an operator may do.
    fn operate(&mut self, at: usize) {
        let Self { dice, servers, now, .. } = self;
        let count = servers.len() as u32;
        let (node, other) = (settings::node(count, dice), settings::node(count, dice));
        let server = &mut servers[at];
        match dice.below(10) {
            0 => server.step(*now, Input::Transfer { to: node }),
            1 => server.step(*now, Input::Campaign),
            2 => server.obey(*now, dice.pick(&[Order::StepDown, Order::Campaign, Order::TakeSnapshot])),
            3 | 4 => server.reconfigure(*now, dice),
            _ => {
                let voters = Voters::new(settings::nodes(count, dice)).expect("nodes have small numbers");
                let change = dice.pick(&[
                    Change::AddLearner(node),
                    Change::Promote(node),
                    Change::Remove(node),
                    Change::AddVoter(node),
                    Change::Demote(node),
                    Change::Replace { old: node, new: other },
                    Change::SetVoters(voters),
                ]);
                server.step(*now, Input::ChangeMembership(change));
            }
        }
    }

    /// Starts a server that is down: from its disk, from a damaged one, or from a copy of another's.
    fn restart(&mut self, at: usize) {
        let Self { dice, servers, now, .. } = self;
        match dice.below(8) {
            0 | 1 => servers[at].disk.damage(dice),
            2 => servers[at].disk = servers[dice.place(servers.len())].disk.clone(),
            _ => {}
        }
        servers[at].boot(*now, dice);
        if dice.one_in(10) {
            let (voters, term) = (settings::nodes(servers.len() as u32, dice), Term(dice.near(&[1, 10])));
            servers[at].force_voters(voters, term);
        }
    }
}
