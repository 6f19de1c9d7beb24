//! Finds the fault or setting that has dropped or delayed something, and tells the observer.

use super::World;
use super::faults::{Active, Bound};
use super::lost_disks::WriteEffects;
use crate::action_kind::ActionKind;
use crate::ids::{Address, NodeId};
use crate::net::Slot;
use crate::net::tcp;
use crate::plan::{Action, FrameFault, Plan};
use crate::replica::{Bug, Flow, Function};
use crate::time::{Duration, Time};
use crate::trace::{Channel, Hindrance, Impact, Observer, Origin, Setting};

/// The settings of Raft that set timers.
const TIMERS: [&str; 3] = ["heartbeat", "election_timeout", "quorum_timeout"];

/// The shortest delay that is reported: a quarter of the shortest timeout of a node, a client or TCP.
pub(super) fn notable_delay(plan: &Plan) -> Duration {
    let nodes = plan.cluster.overrides.keys().map(|node| plan.machine(*node).raft.election_timeout.0);
    let of_tcp = plan.network.transport.is_tcp().then_some(tcp::SHORTEST_TIMEOUT);
    let timeouts = nodes.chain(plan.clients.iter().map(|clients| clients.timeout)).chain(of_tcp);
    let shortest = timeouts.fold(plan.cluster.raft.election_timeout.0, Duration::min);
    Duration::from_nanos((shortest.nanos() / 4).max(1))
}

impl Active<'_> {
    fn hits(&self, node: NodeId) -> bool {
        matches!(&self.bound, Bound::Nodes(nodes) if nodes.iter().any(|it| it.0 == node))
    }

    /// Whether it affects this link. Links of clients are not bound, so any of them may be affected.
    fn hits_link(&self, from: Address, to: Address) -> bool {
        let Bound::Links(links) = &self.bound else { return false };
        from.as_node().zip(to.as_node()).is_none_or(|link| links.contains(&link))
    }
}

impl<O: Observer> World<'_, O> {
    /// Reports what the fault that begins does to a node.
    pub(super) fn report_hit(&mut self, node: NodeId, action: &Action) {
        let fault = self.faults.latest();

        // A real system may treat a full disk like failing writes, or the other way round, or like both.
        let kinds = match self.effects_on_writes(action) {
            WriteEffects { exits: false, drops_entries: false } => [Some(action.kind()), None],
            WriteEffects { exits, drops_entries } => {
                [exits.then_some(ActionKind::DiskFull), drops_entries.then_some(ActionKind::WriteErrors)]
            }
        };
        for kind in kinds.into_iter().flatten() {
            for hindrance in Hindrance::of_node(self.now, fault, kind, node).into_iter().flatten() {
                self.trace.hinder(hindrance);
            }
        }
        let channels = match action {
            Action::Skew { .. } | Action::Step { .. } => [
                (self.plan.cluster.raft.bug == Some(Bug::TimersByWallClock)).then_some(Channel::Timer(node)),
                None,
            ],
            Action::Configure { raft, .. } => [
                raft.names.iter().any(|name| TIMERS.contains(name)).then_some(Channel::Timer(node)),
                (raft.options.flow != Flow::default()).then_some(Channel::Commands(node)),
            ],
            _ => return,
        };
        channels
            .into_iter()
            .flatten()
            .for_each(|channel| self.report(channel, Impact::Changed, Origin::Fault(fault)));
    }

    pub(super) fn report(&mut self, channel: Channel, impact: Impact, by: Origin) {
        self.trace.hinder(Hindrance::new(self.now, channel, impact, by));
    }

    /// Reports a hindrance of one message, on its link.
    #[cold]
    pub(super) fn report_message(&mut self, slot: Slot, impact: Impact, by: Origin) {
        let frame = self.frames.get(slot);
        let hindrance = Hindrance::new(self.now, Channel::Link(frame.from, frame.to), impact, by);
        self.trace.hinder(Hindrance { record: frame.sent, ..hindrance });
    }

    /// Reports that the settings of its link hold a message up for this long. Latency has to take twice the
    /// notable delay, or else every message between distant sites would be reported.
    #[cold]
    pub(super) fn report_slow_link(&mut self, slot: Slot, delay: Duration) {
        let frame = self.frames.get(slot);
        let queued = Duration::from_nanos(
            delay.nanos().saturating_sub(self.network.longest_latency(frame.link).nanos()),
        );
        // The chunks of a snapshot follow one another, so their short delays add up.
        let is_chunk = frame.class.is_some_and(|it| it.function == Some(Function::InstallSnapshot));
        let setting = match queued >= self.trace.notable || is_chunk && queued > Duration::ZERO {
            true => Setting::Bandwidth,
            false if delay >= self.trace.notable.saturating_mul(2) => Setting::Latency,
            false => return,
        };
        self.report_message(slot, Impact::Delayed(self.now, self.now + delay), Origin::Setting(setting));
    }

    /// Reports what the faults of its link have done to the message that was sent last.
    #[cold]
    pub(super) fn report_frame_faults(&mut self, slot: Slot) {
        let frame = self.frames.get(slot);
        let (from, to) = (frame.from, frame.to);
        while let Some((hit, delay)) = self.network.take_hit() {
            let impact = match hit {
                FrameFault::Delay(_) if delay < self.trace.notable => continue,
                FrameFault::Delay(_) => Impact::Delayed(self.now, self.now + delay),
                _ => Impact::Dropped,
            };
            if let Some(origin) = self.origin_of(hit, from, to) {
                self.report_message(slot, impact, origin);
            }
        }
    }

    /// The active fault that has this effect on a link.
    pub(super) fn origin_of(&self, hit: FrameFault, from: Address, to: Address) -> Option<Origin> {
        let active = self.faults.active.iter();
        let mut alike = active.filter(|(_, it)| it.action.on_frames().is_some_and(|it| it.1 == hit));

        // A fault may have thousands of links, so they are searched only to tell faults apart.
        let is_alone = alike.clone().nth(1).is_none();
        alike.find(|(_, it)| is_alone || it.hits_link(from, to)).map(|(fault, _)| Origin::Fault(*fault))
    }

    /// Reports that a message is withheld from its receiver.
    pub(super) fn report_withheld(
        &mut self,
        slot: Slot,
        on_link: bool,
        impact: Impact,
        by: Origin,
        function: Option<Function>,
    ) {
        let frame = self.frames.get(slot);
        let inbox = frame.to.as_node().filter(|_| !on_link).map(Channel::Inbox);
        let channel = inbox.unwrap_or(Channel::Link(frame.from, frame.to));
        self.trace.hinder(Hindrance {
            function,
            record: frame.sent,
            ..Hindrance::new(self.now, channel, impact, by)
        });
    }

    /// Reports a flush that has begun and takes long.
    #[cold]
    pub(super) fn report_slow_flush(&mut self, node: NodeId, due: Time) {
        let latency = |action: &Action| {
            if let Action::SlowDisk { flush, .. } = action { Some(flush.max()) } else { None }
        };
        let by = self.slowest(node, latency).unwrap_or(Origin::Setting(Setting::Flush));
        self.report(Channel::Disk(node), Impact::Delayed(self.now, due), by);
    }

    /// Reports a slow state machine whose next work is due at this time, if its whole backlog takes long.
    pub(super) fn report_slow_state(&mut self, node: NodeId, due: Time) {
        let backlog = due.since(self.now).saturating_mul(self.hosts[node.slot()].work_ahead());
        let cost = |action: &Action| match action {
            Action::SlowStateMachine { costs, .. } => Some(costs.apply.max(costs.save).max(costs.load)),
            _ => None,
        };
        if backlog >= self.trace.notable
            && let Some(by) = self.slowest(node, cost)
        {
            self.report(Channel::StateMachine(node), Impact::Delayed(self.now, self.now + backlog), by);
        }
    }

    /// Of the active faults of a node that have a `cost`, the one with the greatest.
    fn slowest(&self, node: NodeId, cost: impl Fn(&Action) -> Option<Duration>) -> Option<Origin> {
        let own = self.faults.active.iter().filter(|(_, it)| it.hits(node));
        own.filter_map(|(fault, it)| Some((cost(it.action)?, *fault)))
            .max()
            .map(|(_, fault)| Origin::Fault(fault))
    }
}
