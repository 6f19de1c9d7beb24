//! Limits the bytes in flight to what the link takes without queueing: a simple form of RFC 6817.

use squall_core::time::Duration;

/// The minimum number of bytes in flight: TCP's initial window (RFC 6928), rounded.
const LEAST: usize = 1 << 14;

/// The queueing delay may be this fraction of the patience.
const QUEUE: u64 = 8;

/// Grows by the acknowledged bytes as long as there is no queueing delay, and shrinks by as much when there
/// is.
#[derive(Debug)]
pub(super) struct Window {
    bytes: usize,
    /// The shortest round trip.
    quickest: Option<Duration>,
    /// The queueing delay that is accepted.
    queue: Duration,
}

impl Window {
    /// The minimum window, for a link whose frames may stay unacknowledged for `patience`.
    pub(super) const fn new(patience: Duration) -> Self {
        Self { bytes: LEAST, quickest: None, queue: Duration::from_nanos(patience.nanos() / QUEUE) }
    }

    /// Whether another frame may be sent when this many bytes are in flight.
    pub(super) const fn has_room(&self, bytes: usize) -> bool {
        bytes < self.bytes
    }

    /// Takes the round trip of an acknowledgement of `bytes` bytes. The window grows only if it was full:
    /// otherwise nothing is known about a larger one.
    pub(super) fn note(&mut self, bytes: usize, was_full: bool, took: Duration) {
        let quickest = self.quickest.map_or(took, |quickest| quickest.min(took));
        self.quickest = Some(quickest);
        if took > quickest.saturating_add(self.queue) {
            self.bytes = self.bytes.saturating_sub(bytes).max(LEAST);
        } else if was_full {
            self.bytes += bytes;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const PATIENCE: Duration = Duration::from_millis(400);

    fn millis(millis: u64) -> Duration {
        Duration::from_millis(millis)
    }

    #[test]
    fn it_grows_while_round_trips_are_short_and_shrinks_with_queueing() {
        let mut window = Window::new(PATIENCE);
        assert_eq!((window.has_room(LEAST - 1), window.has_room(LEAST)), (true, false));
        window.note(LEAST, true, millis(20));
        window.note(LEAST, true, millis(70));
        assert_eq!(window.bytes, 3 * LEAST);
        window.note(LEAST, true, millis(71));
        assert_eq!(window.bytes, 2 * LEAST);
        window.note(5 * LEAST, true, millis(71));
        assert_eq!(window.bytes, LEAST);
        // The shortest time measured before included a queueing delay.
        window.note(LEAST, true, millis(5));
        window.note(1, true, millis(56));
        assert_eq!(window.bytes, 2 * LEAST - 1);
    }

    #[test]
    fn it_does_not_grow_unless_it_was_full() {
        let mut window = Window::new(PATIENCE);
        window.note(1, false, millis(20));
        assert_eq!(window.bytes, LEAST);
    }
}
