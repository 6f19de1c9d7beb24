//! One node from its start to its crash. Inputs become tasks, and what the tasks ask for becomes effects.

use crate::bridge::{Bridge, VoteIn};
use crate::clients::Clients;
use crate::log::Log;
use crate::message::{self, AnyMessage, Header, Part};
use crate::node::Node;
use crate::running::{self, Action, Context};
use crate::runtime::{self, Runtime, Stop};
use crate::tasks::set_status;
use crate::texts::Texts;
use crate::watchdog::{UNREAD, UNSAVED, Watchdog};
use squall_core::ids::{NodeId, Term, WriteId};
use squall_core::replica::{Boot, Effect, Effects, GivenUp, Input, Replica, Role, Status};
use squall_core::time::{Duration, LocalTime};
use std::cell::OnceCell;
use std::collections::{BTreeMap, VecDeque};
use std::rc::{Rc, Weak};
use tokio::sync::oneshot;
use tokio::task::spawn_local;

/// A node is woken at least this often, which keeps far timers from overflowing.
const LONGEST_SLEEP: std::time::Duration = std::time::Duration::from_secs(3600);

/// A running node.
pub(crate) struct Process<N: Node> {
    id: NodeId,
    has_disk: bool,
    vote_in: Option<VoteIn<N::Message>>,
    kind_names: &'static [&'static str],
    runtime: Runtime,
    /// Empty until [`Node::start`] has returned. The runtime owns it, so that a crash drops it.
    hosted: Weak<OnceCell<N>>,
    started: LocalTime,
    now: LocalTime,
    log: Log,
    clients: Clients,
    /// The calls that wait for their replies, by number.
    calls: BTreeMap<u64, oneshot::Sender<Vec<u8>>>,
    last_call: u64,
    /// The syncs that wait, each for this write.
    syncs: VecDeque<(WriteId, oneshot::Sender<()>)>,
    durable: WriteId,
    /// The last write before a blocking sync. Messages and applied commands wait for it.
    barrier: WriteId,
    /// The latest leader that has sent a message, with its term.
    heard: Option<(Term, NodeId)>,
    watchdog: Watchdog,
}

impl<N: Node> Replica for Process<N> {
    fn step(&mut self, now: LocalTime, input: Input<'_>, out: &mut Effects) {
        let slept = now.since(std::mem::replace(&mut self.now, now));
        let result = self.take(input, slept, out);
        self.conclude(result, out);
    }

    fn words_drawn(&self) -> u64 {
        self.runtime.context.borrow().stream.position()
    }
}

/// Inputs.
impl<N: Node> Process<N> {
    pub(crate) fn start(bridge: &Bridge<N>, mut boot: Boot<'_>, out: &mut Effects) -> Self {
        let Boot { id, now, options, recovered, .. } = boot;
        let voters = recovered.genesis.unwrap_or_default().voters.iter().map(|id| id.0.into()).collect();
        let log = Log::recovered(recovered, bridge.has_disk);

        // Replies and commands of an earlier life may still be on their way, so numbers begin at random.
        let [last_call, last_serial] = boot.stream.words().map(|word| word >> 16);
        let hosted = Rc::new(OnceCell::<N>::new());
        let observed = hosted.clone();
        let ask_for_status = async move || {
            if let Some(node) = observed.get() {
                let (role, term) = node.status().await;
                set_status(role, term);
            }
        };
        let mut process = Self {
            id,
            has_disk: bridge.has_disk,
            vote_in: bridge.vote_in,
            kind_names: message::kind_names::<N::Message>(),
            runtime: Runtime::new(Context::new(boot, log.saved.clone()), ask_for_status),
            hosted: Rc::downgrade(&hosted),
            started: now,
            now,
            log,
            clients: Clients::new(last_serial),
            calls: BTreeMap::new(),
            last_call,
            syncs: VecDeque::new(),
            durable: WriteId::ZERO,
            barrier: WriteId::ZERO,
            heard: None,
            watchdog: Watchdog::new(options),
        };

        let first_task = async move { drop(hosted.set(N::start(id.0.into(), voters).await)) };
        let result = process.run(|| drop(spawn_local(first_task)), out);
        process.conclude(result, out);
        process
    }

    fn take(&mut self, input: Input<'_>, slept: Duration, out: &mut Effects) -> Result<(), Stop> {
        match input {
            Input::Wake => {
                self.watchdog.has_slept(slept)?;
                self.run(|| (), out)
            }
            Input::Receive { from, payload, .. } => self.receive(from, payload, out),
            Input::Persisted(write) => {
                self.durable = write;
                self.log.journal.persisted(write);
                self.run(|| (), out)
            }
            Input::Propose { request, command } if out.status.role == Role::Leader => {
                let command = self.clients.admit(request, command, self.now, out);
                let task = self.hosted.upgrade().zip(command).map(|(hosted, command)| async move {
                    hosted.get().expect("it leads").submit(command).await;
                });
                self.run(|| task.into_iter().for_each(runtime::start), out)
            }
            other => {
                other.refuse(out.status.leader, out);
                self.run(|| (), out)
            }
        }
    }

    fn receive(&mut self, from: NodeId, payload: &[u8], out: &mut Effects) -> Result<(), Stop> {
        let Some((header, _)) = Header::read(payload) else { return self.run(|| (), out) };
        self.watchdog.has_acted();
        if header.leads {
            self.heard = self.heard.max(Some((Term(header.term), from)));
        }

        // A reply that comes late or twice has no call.
        if let Part::Reply(call) = header.part {
            let caller = self.calls.remove(&call);
            return self.run(|| drop(caller.map(|caller| caller.send(payload.to_vec()))), out);
        }

        let (_, message) = message::decode::<N::Message>(payload)?;
        let task = self.hosted.upgrade().map(|hosted| async move {
            let Some(node) = hosted.get() else { return };
            let reply = node.handle(from.0.into(), message).await;
            let Part::Request(call) = header.part else { return };
            if let Some(reply) = reply {
                running::ask(Action::Reply { to: from, call, message: AnyMessage::new(reply) });
            } else if running::with(|node| node.inbox.is_used) {
                let what = "it gets a `call`, which `receive` can't answer\nhelp: implement `Node::handle`";
                running::ask(Action::GiveUp(what.into()));
            }
        });
        self.run(|| task.into_iter().for_each(runtime::start), out)
    }

    /// Calls `begin` on the runtime, runs tasks until all wait, and carries out what they have asked for.
    fn run(&mut self, begin: impl FnOnce(), out: &mut Effects) -> Result<(), Stop> {
        self.run_tasks(begin, out)?;

        // A sync may find nothing left to wait for.
        while self.syncs.front().is_some_and(|(write, _)| *write <= self.durable) {
            self.run_tasks(|| (), out)?;
        }

        while let Some((applied, effect)) = self.log.next_applied(self.durable, out) {
            self.clients.note_applied(&applied, out);
            out.push(effect);
            self.watchdog.has_applied();
        }

        let inbox = &self.runtime.context.borrow().inbox;
        let unread = (inbox.is_used && !inbox.is_read).then_some(UNREAD);
        let omission = self.log.has_waiting().then_some(UNSAVED).or(unread);
        let is_disk_idle = self.durable == self.log.journal.written();
        Ok(self.watchdog.ends_step(self.now, omission.filter(|_| is_disk_idle))?)
    }

    /// One round of [`run`](Self::run), which also wakes the tasks whose writes are durable.
    fn run_tasks(&mut self, begin: impl FnOnce(), out: &mut Effects) -> Result<(), Stop> {
        let elapsed = std::time::Duration::from_nanos(self.now.since(self.started).nanos());
        self.runtime.run(elapsed, || {
            while let Some((_, task)) = self.syncs.pop_front_if(|(write, _)| *write <= self.durable) {
                let _ = task.send(());
            }
            begin();
        })?;

        // The buffers go back, since the next step needs them again.
        let mut context = self.runtime.context.borrow_mut();
        let (mut actions, mut texts) =
            (std::mem::take(&mut context.actions), std::mem::take(&mut context.texts));
        drop(context);
        actions.drain(..).try_for_each(|action| self.carry_out(action, &texts, out))?;
        texts.truncate(0);
        let mut context = self.runtime.context.borrow_mut();
        (context.actions, context.texts) = (actions, texts);
        Ok(())
    }
}

/// Effects.
impl<N: Node> Process<N> {
    fn carry_out(&mut self, action: Action, texts: &Texts, out: &mut Effects) -> Result<(), String> {
        self.watchdog.has_acted();
        match action {
            Action::Send { to, message, reply } => {
                let part = reply.map_or(Part::Notice, |reply| Part::Request(self.open_call(reply)));
                self.send(node_id(to)?, part, message, out)?;
            }
            Action::Reply { to, call, message } => self.send(to, Part::Reply(call), message, out)?,
            Action::Apply(place) => {
                let (_, text) = texts.from(place).next().expect("it has a text");
                self.log.note_applied(text, self.barrier)?;
            }
            Action::SaveVote { .. } | Action::SaveLog { .. } if !self.has_disk => {
                return Err(
                    "it saves to a disk, but has none\nhelp: add `with_disk()` to its `Bridge`".into()
                );
            }
            Action::SaveVote { term, vote } => {
                self.log.journal.promise(Term(term), vote.map(node_id).transpose()?, out);
            }
            Action::SaveLog { keep, texts: places } => {
                self.log.save(keep, texts.from(places.start).take(places.len()), out)?;
            }
            Action::Sync(task) => self.syncs.push_back((self.log.journal.written(), task)),
            Action::SyncBlocking => self.barrier = self.log.journal.written(),
            Action::GiveUp(what) => return Err(what),
        }
        Ok(())
    }

    /// Numbers a call, and forgets the oldest ones that nobody waits for.
    fn open_call(&mut self, reply: oneshot::Sender<Vec<u8>>) -> u64 {
        while let Some(oldest) = self.calls.first_entry().filter(|call| call.get().is_closed()) {
            oldest.remove();
        }
        self.last_call += 1;
        self.calls.insert(self.last_call, reply);
        self.last_call
    }

    fn send(&self, to: NodeId, part: Part, message: AnyMessage, out: &mut Effects) -> Result<(), String> {
        let message: N::Message = message.downcast()?;
        let Status { role, term, .. } = self.status();
        let vote = self.vote_in.and_then(|vote_in| vote_in(&message));
        let leads = role == Role::Leader && vote.is_none();
        let header = Header { part, term: vote.unwrap_or(term.0), grants_vote: vote.is_some(), leads };

        let mut kind = Ok(0);
        let payload = out.write(|buffer| kind = message::encode(header, &message, self.kind_names, buffer));
        out.push(Effect::Send { to, kind: kind?, payload, after: Some(self.barrier) });
        Ok(())
    }

    /// Ends a step.
    fn conclude(&mut self, result: Result<(), Stop>, out: &mut Effects) {
        match result {
            Ok(()) => {
                let timer = self.runtime.next_timer.map_or(LONGEST_SLEEP, |timer| timer.min(LONGEST_SLEEP));
                out.deadline = Some(self.now + Duration::from_nanos(timer.as_nanos().max(1) as u64));
                out.status = self.status();
                if out.status.role != Role::Follower {
                    self.watchdog.has_acted();
                }
            }
            Err(Stop::Panicked(message)) => {
                let message = out.bytes(message.as_bytes());
                out.push(Effect::Panicked { message });
                out.deadline = None;
            }
            Err(Stop::Unsupported(what)) => GivenUp::Unsupported(self.id, what).unwind(),
        }
    }

    fn status(&self) -> Status {
        let (role, term) = self.runtime.context.borrow().status.unwrap_or_default();
        let (mut role, mut term) = (role, Term(term));

        // While a Raft syncs a new term, its status may be locked, or show that term with the old role.
        let journal = &self.log.journal;
        let has_own_vote = journal.vote() == Some(self.id);
        if journal.term() > term {
            (role, term) = (Role::Follower, journal.term());
        } else if journal.term() == term && !has_own_vote && !self.syncs.is_empty() {
            role = Role::Follower;
        }

        let leader = match role {
            Role::Leader => Some(self.id),
            Role::Follower => self.heard.filter(|(led, _)| *led == term).map(|(_, leader)| leader),
            Role::PreCandidate | Role::Candidate => None,
        };
        Status { role, term, leader, last: journal.last().max(self.log.applied), commit: self.log.applied }
    }
}

fn node_id(id: u64) -> Result<NodeId, String> {
    let known = u32::try_from(id).ok().filter(|id| *id > 0).map(NodeId);
    known.ok_or_else(|| {
        format!("it names the node {id}\nhelp: use the ids of `Node::start`, which count from 1")
    })
}
