//! The event loop: a world runs one plan with one seed, on one thread.
//!
//! How a run goes:
//!
//! 1. [`World::new`] makes a host for each node and a client for each client of the plan, boots the hosts at
//!    time 0 and schedules the plan's faults.
//! 2. [`World::run_until`] takes the next event from the queue, moves time forward to it, and lets the host
//!    or client concerned act.
//! 3. A host steps its replica and carries out the effects. It leaves to the world what takes time: messages
//!    to send, a flush, and the time at which it wants to be woken.
//! 4. The world turns these into events. The network decides when each message arrives, or that it is lost
//!    (`delivery`).
//! 5. Faults are events too (`faults`): they cut links, crash hosts and stall disks, and take that back when
//!    they end.
//! 6. [`World::finish`] records the final state of each node and returns the digest of all records.
//!
//! Whoever wants to know what happens observes the records: the world knows no checker and no report.
//!
//! Events of the same instant are handled by class: first faults, then ends of flushes, delayed messages and
//! finished services, arrivals, wakes, and last clients and floods. So a message that arrives at the instant
//! of an election timeout is seen before it, and a fault affects everything else at its instant.

mod actions;
mod backups;
mod by_hand;
mod copy;
mod counterfactuals;
mod delivery;
mod event;
mod fault_schedule;
mod faults;
mod floods;
mod forger;
mod frame_faults;
mod hindrances;
mod initial_logs;
mod lost_disks;
mod maintenance;
mod milestones;
mod operators;
mod peers;
mod pulse;
mod reconnecting;
mod settling;
mod start;
mod states;
mod storms;
mod targets;
mod tcp;
mod view;
mod withholding;

pub use actions::kind;
pub use counterfactuals::Remedy;
pub use pulse::Pulse;
pub use view::View;

use crate::client::{Client, Timer};
use crate::collections::IdMap;
use crate::host::{Host, Setup};
use crate::ids::{Address, ClientId, NodeId, OperationId};
use crate::net::tcp::Tcp;
use crate::net::{Frames, Network, Slot, Wire};
use crate::plan::Plan;
use crate::queue::Queue;
use crate::replica::Status;
use crate::time::{Duration, Time};
use crate::trace::digest::content;
use crate::trace::{Body, Digest, Observer, Origin, Trace};
use event::{ClientTimers, Event, Life};
use faults::Faults;
use floods::Floods;
use withholding::Withheld;

/// The cluster id in every message.
const CLUSTER: u64 = u64::from_le_bytes(*b"squall\0\x01");
/// A run with this many events at one instant is stopped: time no longer passes.
const LIVELOCK: u32 = 1_000_000;

/// A run in progress.
pub struct World<'p, O> {
    plan: &'p Plan,
    setup: Setup<'p>,
    now: Time,
    queue: Queue<Event>,
    trace: Trace<O>,
    network: Network,
    tcp: Tcp,
    /// Whether messages travel over `tcp`.
    has_tcp: bool,
    frames: Frames,
    out: Vec<Slot>,
    hosts: Vec<Host>,
    clients: Vec<Client<'p>>,
    timers: ClientTimers,
    operations: OperationId,
    faults: Faults<'p>,
    floods: Floods,
    events: u64,
    at_this_instant: u32,
    livelock: bool,
    most_events: u64,
    pulse: Pulse,
    /// The traffic withheld from nodes, one item for each active fault or setting that does so.
    withheld: Vec<(NodeId, Withheld, Origin)>,
    /// The nodes that have failed to reach a peer, by caller and peer.
    backoffs: IdMap<(NodeId, NodeId), reconnecting::Backoff>,
    /// Whether clients and floods have stopped sending requests for good.
    has_no_load: bool,
    /// Whether only leaders are woken at their deadlines.
    wakes_only_leaders: bool,
    /// Clients start and retry nothing before this time.
    quiet_until: Time,
    disturbance: Option<Duration>,
    /// Whether a disturbance, the software or a connection may delay a message.
    adds_delays: bool,
    /// `None` if nothing in the plan depends on the states of nodes.
    states: Option<Box<states::States>>,
}

/// The result of a run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct End {
    /// The digest of all records.
    pub digest: Digest,
    /// Number of records.
    pub records: u64,
    /// Number of events handled.
    pub events: u64,
    /// The time at which the run ended.
    pub time: Time,
    /// Whether it was stopped because time no longer passed, or because it reached the plan's limit of
    /// events.
    pub livelock: bool,
    /// Number of messages left in the inbox of each node; empty if nodes have no inboxes.
    pub waiting: Vec<u64>,
}

impl<'p, O: Observer> World<'p, O> {
    /// Delays one message by this much more than plan and seed say. The check of determinism tests itself
    /// with this.
    pub fn disturb(&mut self, delay: Duration) {
        self.disturbance = Some(delay);
        self.adds_delays = true;
    }

    /// Saves the time that the digest takes, in a run whose digest nobody reads. That of its [`End`] then
    /// means nothing.
    pub fn skip_digest(&mut self) {
        self.trace.has_digest = false;
    }

    #[inline(always)]
    fn push(&mut self, time: Time, event: Event) {
        self.queue.push(time, event.class(), event);
    }

    /// Runs to the end of the plan.
    pub fn run(mut self) -> End {
        self.run_until(Time::ZERO + self.plan.duration);
        self.finish()
    }

    /// Handles all events before `end`. Returns whether the run can go on: it stops for good when time no
    /// longer passes, or when the observer is done.
    pub fn run_until(&mut self, end: Time) -> bool {
        while !self.livelock
            && !self.trace.observer().is_done()
            && let Some((time, event)) = self.queue.pop_before(end)
        {
            if time > self.now {
                (self.now, self.at_this_instant) = (time, 0);
            }
            self.events += 1;
            self.pulse.beat(self.events);
            // Delayed messages were sent before this instant; however many there are, time still passes.
            self.at_this_instant += u32::from(!matches!(event, Event::LateArrival(_)));
            self.handle(event);
            if self.states.is_some() {
                self.update_states();
            }
            self.start_waiting_faults();
            self.livelock = self.at_this_instant >= LIVELOCK || self.events >= self.most_events;
        }
        let goes_on = !self.livelock && !self.trace.observer().is_done();
        if goes_on && end > self.now {
            (self.now, self.at_this_instant) = (end, 0);
        }
        goes_on
    }

    #[inline(always)]
    fn handle(&mut self, event: Event) {
        match event {
            Event::Arrival(slot) => self.arrive(slot),
            Event::Wake(life) => self.wake(life),
            _ => self.handle_rare(event),
        }
    }

    /// Handles all events but the two most frequent kinds.
    #[inline(never)]
    fn handle_rare(&mut self, event: Event) {
        match event {
            Event::Arrival(_) | Event::Wake(_) => unreachable!("handled by the caller"),
            Event::Faults => self.run_fault_steps(),
            Event::Flush(life) => {
                let slot = life.node().slot();
                if Life::of(&self.hosts[slot]) == life && self.hosts[slot].is_up() {
                    self.with_host(slot, Host::end_flush);
                }
            }
            Event::LateArrival(slot) => self.arrive_late(slot),
            Event::Backlog(node) => self.deliver_backlog(node),
            Event::Connection(id) => self.wake_connection(id),
            Event::Request(_) | Event::Flood(_) if self.has_no_load => {}
            Event::Request(_) if self.now < self.quiet_until => self.push(self.quiet_until, event),
            Event::Request(place) => self.begin_request(place),
            Event::Client(place) => match self.timers.remove(place) {
                _ if self.has_no_load => {}
                (client, timer) if self.now < self.quiet_until && timer.asks() => {
                    let event = self.timers.add(client, timer);
                    self.push(self.quiet_until, event);
                }
                (client, timer) => self.serve_timer(client, timer),
            },
            Event::Served(life) => {
                let slot = life.node().slot();
                if Life::of(&self.hosts[slot]) == life {
                    self.with_host(slot, Host::end_service);
                }
            }
            Event::Flood(flow) => self.flood(flow),
            Event::Work(node) => self.with_host(node.slot(), Host::work),
            Event::Turn(node) => self.with_host(node.slot(), Host::next_turn),
        }
    }

    fn wake(&mut self, life: Life) {
        let node = life.node();
        let host = &mut self.hosts[node.slot()];
        if Life::of(host) != life || host.armed != Some(self.now) {
            return;
        }
        host.armed = None;
        let host = &self.hosts[node.slot()];
        if (self.wakes_only_leaders || self.hangs(node)) && host.leads_in().is_none() {
            return;
        }
        if host.deadline().is_some_and(|deadline| deadline <= self.now) {
            self.trace.event(self.now, host.address(), host.deadline_cause(), Body::Woke);
            self.with_host(node.slot(), Host::wake);
        } else {
            self.arm(node.slot());
        }
    }

    /// Schedules a wake at the host's deadline, unless one is pending at that time or before. If the deadline
    /// moves to a later time, the pending wake stays and schedules the next one, so a heartbeat that resets a
    /// timeout costs no event.
    #[inline(always)]
    fn arm(&mut self, slot: usize) {
        if !self.hosts[slot].is_armed() {
            self.arm_earlier(slot);
        }
    }

    #[inline(never)]
    fn arm_earlier(&mut self, slot: usize) {
        let host = &mut self.hosts[slot];
        let Some(deadline) = host.deadline() else { return };
        // The deadline has passed if the process was paused.
        let due = deadline.max(self.now);
        if host.armed.is_none_or(|armed| due < armed) {
            host.armed = Some(due);
            let wake = Event::Wake(Life::of(host));
            self.queue.push(due, wake.class(), wake);
        }
    }

    fn serve_timer(&mut self, client: ClientId, timer: Timer) {
        if timer == Timer::Arrival {
            self.operations = self.operations.next();
        }
        if let Timer::Deadline(errand) = timer
            && self.clients[client.slot()]
                .outwaits_pause(errand, self.now, |node| self.hosts[node.slot()].is_paused())
        {
            // This schedules the later deadline.
            return self.with_client(client.slot(), |_, _| ());
        }

        let operation = self.operations;
        self.with_client(client.slot(), |client, wire| match timer {
            Timer::Arrival => client.arrive(operation, wire),
            Timer::Deadline(errand) => client.give_up(errand, wire),
            Timer::Retry(errand) => client.retry(errand, wire),
            Timer::Silence(errand, call) => client.lose_patience(errand, call, wire),
        });
    }

    #[cold]
    fn begin_request(&mut self, place: u32) {
        self.operations = self.operations.next();
        let (operation, request) = (self.operations, self.plan.requests()[place as usize]);
        self.with_client(0, |client, wire| client.begin_scripted(operation, request, wire));
    }

    fn wire(&mut self) -> Wire<'_, O> {
        Wire { now: self.now, trace: &mut self.trace, frames: &mut self.frames, out: &mut self.out }
    }

    /// Lets a host act, then schedules the end of its flush and service, its next wake, and its messages.
    fn with_host<T>(
        &mut self,
        slot: usize,
        act: impl FnOnce(&mut Host, &Setup<'p>, &mut Wire<'_, O>) -> T,
    ) -> T {
        let watched = self.faults.milestones.watches_nodes;
        let before = if watched { self.watch(slot) } else { None };
        let Self { now, setup, trace, frames, out, hosts, .. } = self;
        let mut wire = Wire { now: *now, trace, frames, out };
        let result = act(&mut hosts[slot], setup, &mut wire);
        self.schedule_host(slot, watched, before);
        result
    }

    /// Not part of [`with_host`](Self::with_host), which is compiled anew for each caller.
    #[inline]
    fn schedule_host(&mut self, slot: usize, watched: bool, before: Option<Status>) {
        let host = &mut self.hosts[slot];
        if host.take_unblocked() {
            let backlog = Event::Backlog(host.id());
            self.queue.push(self.now, backlog.class(), backlog);
        }
        if let Some(due) = host.take_flush() {
            let (node, flush) = (host.id(), Event::Flush(Life::of(host)));
            self.queue.push(due, flush.class(), flush);
            if due.nanos().wrapping_sub(self.now.nanos()) >= self.trace.notable.nanos() {
                self.report_slow_flush(node, due);
            }
        }
        let host = &mut self.hosts[slot];
        if host.has_inbox()
            && let Some(due) = host.take_service()
        {
            let served = Event::Served(Life::of(host));
            self.queue.push(due, served.class(), served);
        }
        self.arm(slot);
        if watched {
            self.check_milestones(slot, before);
        }
        self.route();
        if self.plan.cluster.rpc.serial || self.hosts[slot].has_slow_state() {
            self.schedule_turn_and_work(slot);
        }
    }

    #[cold]
    fn schedule_turn_and_work(&mut self, slot: usize) {
        if let Some(due) = self.hosts[slot].take_work(self.now) {
            self.push(due, Event::Work(self.hosts[slot].id()));
            self.report_slow_state(self.hosts[slot].id(), due);
        }
        if let Some(due) = self.hosts[slot].take_turn(self.now) {
            self.push(due, Event::Turn(self.hosts[slot].id()));
        }
    }

    /// Lets a client act, then schedules its timers and its messages.
    fn with_client<T>(&mut self, slot: usize, act: impl FnOnce(&mut Client<'p>, &mut Wire<'_, O>) -> T) -> T {
        let Self { now, trace, frames, out, clients, timers, queue, .. } = self;
        let mut wire = Wire { now: *now, trace, frames, out };
        let client = &mut clients[slot];
        let result = act(client, &mut wire);
        let id = ClientId(slot as u32 + 1);
        for (time, timer) in client.take_timers() {
            let event = timers.add(id, timer);
            queue.push(time, event.class(), event);
        }
        self.route();
        result
    }

    /// Proposes a command to the leader, without a client. Returns false if there is no leader.
    pub fn propose(&mut self, command: &[u8]) -> bool {
        let Some(leader) = self.effective_leader() else { return false };
        self.propose_at(leader, command);
        true
    }

    fn propose_at(&mut self, node: NodeId, command: &[u8]) {
        let body = Body::Proposed { bytes: command.len() as u32, hash: content(command) };
        self.trace.event(self.now, node.into(), None, body);
        self.with_host(node.slot(), |host, setup, wire| host.propose(command, setup, wire));
    }

    /// The current time of the run.
    pub fn now(&self) -> Time {
        self.now
    }

    /// Ends the run now: records the final state of each node and returns the result.
    pub fn finish(mut self) -> End {
        self.end_last_faults();
        self.give_up_waiting();
        for slot in 0..self.clients.len() {
            self.with_client(slot, |client, wire| client.note_open_waits(wire));
        }

        for host in &self.hosts {
            self.trace.event(self.now, host.address(), None, host.final_record());
        }
        let mut positions = Digest::default();
        let hosts = self.hosts.iter().flat_map(Host::words_drawn);
        let clients = self.clients.iter().map(Client::words_drawn);
        for words in self.network.words_drawn().chain(hosts).chain(clients) {
            positions.fold(&[words]);
        }
        // Two builds of a module get different digests, even if they behave alike.
        for byte in self.setup.software.package().bytes() {
            positions.fold(&[byte.into()]);
        }
        let positions = positions.value() as u64;
        self.trace.event(self.now, Address::WORLD, None, Body::FinalStreams { positions });
        let has_inboxes = self.hosts.iter().any(Host::has_inbox);
        let waiting = self.hosts.iter().map(|host| host.waiting().unwrap_or(0));
        End {
            digest: self.trace.digest(),
            records: self.trace.len(),
            events: self.events,
            time: self.now,
            livelock: self.livelock,
            waiting: if has_inboxes { waiting.collect() } else { Vec::new() },
        }
    }
}
