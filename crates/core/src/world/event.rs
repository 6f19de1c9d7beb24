//! What happens in a world at some time.
//!
//! An event fits into a register. Larger ones are copied in pieces on their way through the queue, and the
//! processor stalls on each of these.

use crate::client::Timer;
use crate::host::Host;
use crate::ids::{ClientId, NodeId};
use crate::net::Slot;
use crate::net::tcp::FlowId;

const _: () = assert!(size_of::<Event>() == 8);

/// What the queue holds.
#[derive(Clone, Copy, Debug)]
#[repr(align(8))]
pub(super) enum Event {
    /// Faults begin or end.
    Faults,
    /// The flush under way ends.
    Flush(Life),
    Arrival(Slot),
    /// A message arrives that a clogged link or a connection held back.
    LateArrival(Slot),
    /// A process that was paused or blocked turns to the messages that arrived meanwhile.
    Backlog(NodeId),
    Wake(Life),
    /// The timer at this place of the [`ClientTimers`] has run out.
    Client(u32),
    /// The request at this place of the plan is due.
    Request(u32),
    /// A node with an inbox has finished serving a message.
    Served(Life),
    /// The next request of a flood.
    Flood(u32),
    /// A leader that serves one follower at a time turns to the next.
    Turn(NodeId),
    /// A slow state machine has finished some work.
    Work(NodeId),
    /// A TCP connection gets an acknowledgement, or one of its timers expires.
    Connection(FlowId),
}

impl Event {
    /// The order of events at one instant.
    pub(super) const fn class(self) -> u8 {
        match self {
            Self::Faults => 0,
            Self::Flush(_) => 1,
            Self::LateArrival(_) | Self::Backlog(_) | Self::Served(_) | Self::Work(_) => 2,
            Self::Arrival(_) | Self::Connection(_) => 3,
            Self::Wake(_) | Self::Turn(_) => 4,
            Self::Client(_) | Self::Request(_) | Self::Flood(_) => 5,
        }
    }
}

/// A node from one start to the next. An event for it is void once the node has restarted.
///
/// It has a byte for the node, and the low 24 bits of the epoch: no event waits for that many restarts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Life(u32);

impl Life {
    #[inline]
    pub(super) fn of(host: &Host) -> Self {
        Self((host.epoch().0 as u32) << 8 | host.id().0)
    }

    #[inline]
    pub(super) const fn node(self) -> NodeId {
        NodeId(self.0 & 0xff)
    }
}

/// The timers of clients that have not run out.
#[derive(Clone, Debug, Default)]
pub(super) struct ClientTimers {
    places: Vec<(ClientId, Timer)>,
    free: Vec<u32>,
}

impl ClientTimers {
    /// Keeps a timer, and returns its event.
    #[inline]
    pub(super) fn add(&mut self, client: ClientId, timer: Timer) -> Event {
        let place = self.free.pop().unwrap_or_else(|| {
            self.places.push((client, timer));
            u32::try_from(self.places.len() - 1).expect("fewer than 2^32 events wait")
        });
        self.places[place as usize] = (client, timer);
        Event::Client(place)
    }

    #[inline]
    pub(super) fn remove(&mut self, place: u32) -> (ClientId, Timer) {
        self.free.push(place);
        self.places[place as usize]
    }
}
