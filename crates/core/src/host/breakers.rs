//! Circuit breakers of a leader: a node that does not answer gets only heartbeats for a while.
//!
//! An open breaker drops entries and snapshots, which would fill a slow link and delay heartbeats. Heartbeats
//! are always sent: they are the probes. Raft sends the missing entries again once a heartbeat's answer shows
//! that they are missing.
//!
//! Many Rafts send no empty heartbeats to a follower that lags: their entries are the heartbeats. So a
//! breaker drops entries only as long as other requests keep coming.
//!
//! The replica does not know about breakers, so they work with any implementation that sends missing messages
//! again. Omni-Paxos relies on reliable connections, so scenarios can't give it breakers.

use super::Setup;
use super::process::Process;
use crate::ids::{CallId, NodeId, RecordId};
use crate::net::{Outgoing, Wire};
use crate::replica::{Bug, Function};
use crate::time::Duration;
use crate::trace::{Act, Body, Channel, Impact, Observer, Setting};

/// Heartbeat intervals for which a breaker drops everything to a node before it takes entries for heartbeats.
const SILENT_HEARTBEATS: u64 = 2;

impl Process {
    /// Drops a request if the receiver's breaker does not let it through. Returns whether it did.
    #[cold]
    pub(super) fn breaker_drops<O: Observer>(
        &mut self,
        frame: &Outgoing,
        function: Function,
        cause: Option<RecordId>,
        setup: &Setup<'_>,
        wire: &mut Wire<'_, O>,
    ) -> bool {
        let Outgoing { slot, to, kind, call, .. } = *frame;
        let (Some(limits), Some(peer)) = (setup.breaker, to.as_node()) else { return false };
        let breaker = &mut self.breakers[peer.slot()];
        let dropping_since = self.dropping_since.remove(&peer).unwrap_or(wire.now);
        if breaker.is_closed() {
            return false;
        }
        if function.is_bulk() {
            self.dropping_since.insert(peer, dropping_since);
        }
        if can_be_dropped(function, wire.now.since(dropping_since), setup) {
            wire.trace.because(self.id.into(), cause, Body::Shed { to, kind });
            wire.hinder(Channel::Link(self.id.into(), to), Impact::Dropped, Setting::Breaker, Some(function));
            wire.trace.act(Act::CallSpared, self.id);
            wire.frames.release(slot);
            return true;
        }
        // The message is sent in any case; the breaker only notes that it is a probe.
        if let (_, Some((was, is))) = breaker.may_probe(call, &limits, wire.now) {
            wire.trace.because(self.id.into(), cause, Body::Breaker { to, was, is });
        }
        false
    }

    /// Tells the breaker whether a call of a leader was answered in time.
    #[cold]
    pub(super) fn tell_breaker<O: Observer>(
        &mut self,
        peer: NodeId,
        call: CallId,
        answered: bool,
        setup: &Setup<'_>,
        wire: &mut Wire<'_, O>,
    ) {
        let Some(limits) = setup.breaker else { return };
        let change = self.breakers[peer.slot()].note(call, answered, &limits, wire.now);
        if let Some((was, is)) = change {
            wire.trace.effect(self.id.into(), Body::Breaker { to: peer.into(), was, is });
        }
    }
}

/// Whether an open breaker drops messages with this function: entries and snapshots, unless the leader has
/// sent nothing else for too long. [`Bug::BreakerShedsHeartbeats`]: always, and heartbeats too.
fn can_be_dropped(function: Function, silence: Duration, setup: &Setup<'_>) -> bool {
    if setup.options.bug == Some(Bug::BreakerShedsHeartbeats) {
        return function.is_bulk() || function == Function::Heartbeat;
    }
    function.is_bulk() && silence <= setup.options.heartbeat.saturating_mul(SILENT_HEARTBEATS)
}
