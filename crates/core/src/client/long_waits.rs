//! Reports the calls for which a patient client has waited long, although they did not time out.
//!
//! Without these reports, blame could not tell that a client was held up by the node that it had asked.

use super::{Client, RequestState};
use crate::ids::NodeId;
use crate::net::Wire;
use crate::time::Time;
use crate::trace::{Channel, Observer, Setting};

/// A wait is long from this many notable delays on, which makes the shortest timeout in the run.
/// Shorter ones are usual under load.
const NOTABLE_DELAYS: u64 = 4;

impl Client<'_> {
    /// Reports the wait for a call that was sent to a node at this time, if it is long by now.
    #[inline]
    pub(super) fn note_long_wait<O: Observer>(&self, node: NodeId, sent_at: Time, wire: &mut Wire<'_, O>) {
        let waited = wire.now.since(sent_at);
        if waited >= wire.trace.notable.saturating_mul(NOTABLE_DELAYS) {
            wire.note_wait(Channel::Link(self.address(), node.into()), waited, Setting::ClientWait);
        }
    }

    /// Reports the long waits that the end of the run cuts short.
    pub(crate) fn note_open_waits<O: Observer>(&self, wire: &mut Wire<'_, O>) {
        for open in &self.open {
            if let RequestState { call: Some((_, node, _)), sent_at, .. } = open.state {
                self.note_long_wait(node, sent_at, wire);
            }
        }
    }
}
