//! Copies of a running world, for runs that share their beginning.

use super::World;
use crate::host::{Host, Setup};
use crate::plan::Plan;

impl<'p, O> World<'p, O> {
    /// A copy that goes on by itself, exactly as this world would. `observer` gets its further records.
    /// `None` if a replica can't be [copied](crate::replica::Replica::copy).
    pub fn copy<P>(&self, observer: P) -> Option<World<'p, P>> {
        Some(World {
            hosts: self.hosts.iter().map(Host::copy).collect::<Option<_>>()?,
            plan: self.plan,
            setup: Setup { ..self.setup },
            now: self.now,
            queue: self.queue.clone(),
            trace: self.trace.copy(observer),
            network: self.network.clone(),
            tcp: self.tcp.clone(),
            has_tcp: self.has_tcp,
            frames: self.frames.clone(),
            out: self.out.clone(),
            clients: self.clients.clone(),
            timers: self.timers.clone(),
            operations: self.operations,
            faults: self.faults.clone(),
            floods: self.floods.clone(),
            events: self.events,
            at_this_instant: self.at_this_instant,
            livelock: self.livelock,
            pulse: self.pulse.clone(),
            most_events: self.most_events,
            withheld: self.withheld.clone(),
            backoffs: self.backoffs.clone(),
            has_no_load: self.has_no_load,
            wakes_only_leaders: self.wakes_only_leaders,
            quiet_until: self.quiet_until,
            disturbance: self.disturbance,
            adds_delays: self.adds_delays,
            states: self.states.clone(),
        })
    }

    /// Goes on by another plan. It may differ only in the nodes that faults hit which have not begun, and in
    /// the core for which the run is yet to settle.
    pub fn go_on_as(&mut self, plan: &'p Plan) {
        assert_eq!(plan.faults.len(), self.plan.faults.len(), "the plans have the same faults");
        self.plan = plan;
    }
}
