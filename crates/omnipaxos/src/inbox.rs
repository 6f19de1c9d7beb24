//! The receiving end of a session: hands frames on in order, once each, and acknowledges them, as TCP does.
//!
//! Frames that arrive early wait for those before them. Every frame that goes back acknowledges what has
//! arrived. If there is none for a while, a frame without a message does. An acknowledgement is sent at once
//! if a frame shows that something was lost, or sent again needlessly.

use super::links::Mark;
use super::outbox::ROOM;
use super::parts::Incoming;
use squall_core::ids::WriteId;
use squall_core::time::{Duration, LocalTime};
use std::collections::BTreeMap;

/// The position of a frame in the session.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Turn {
    /// It is the next one.
    Next,
    /// Frames before it are missing, so it has to wait.
    Early,
    /// It was received before.
    Past,
}

/// An acknowledgement.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Receipt {
    /// All frames up to this one have arrived.
    pub(super) upto: u64,
    /// When the first of the newly acknowledged frames was sent, by the sender's clock. This lets the sender
    /// measure the round trip (RFC 7323).
    pub(super) sent: LocalTime,
}

/// The frames received in a session.
#[derive(Debug)]
pub(super) struct Inbox {
    receipt: Receipt,
    early: BTreeMap<u64, (u8, Box<[u8]>)>,
    /// The parts received of an incomplete message.
    pub(super) incoming: Incoming,
    /// When an acknowledgement has to be sent; `None` if nothing is unacknowledged.
    due: Option<LocalTime>,
    /// An acknowledgement in a frame that waits for this write.
    waiting_receipt: Option<(WriteId, Receipt)>,
    /// How long an acknowledgement may wait for a frame that goes back.
    delay: Duration,
}

impl Inbox {
    /// An empty inbox whose acknowledgements wait for at most `delay`.
    pub(super) fn new(delay: Duration) -> Self {
        Self {
            receipt: Receipt::default(),
            early: BTreeMap::new(),
            incoming: Incoming::default(),
            due: None,
            waiting_receipt: None,
            delay,
        }
    }

    /// Begins a new session.
    pub(super) fn begin(&mut self) {
        *self = Self::new(self.delay);
    }

    /// Takes a frame into account.
    pub(super) fn classify(&mut self, mark: &Mark, now: LocalTime) -> Turn {
        if mark.number != self.receipt.upto + 1 {
            self.due = Some(now);
            return if mark.number <= self.receipt.upto { Turn::Past } else { Turn::Early };
        }
        let sent = if self.due.is_none() { mark.at } else { self.receipt.sent };
        self.receipt = Receipt { upto: mark.number, sent };
        let fills_a_gap = !self.early.is_empty();
        let due = if fills_a_gap { now } else { now + self.delay };
        self.due = Some(self.due.map_or(due, |before| before.min(due)));
        Turn::Next
    }

    /// Stores an early frame.
    pub(super) fn keep(&mut self, number: u64, kind: u8, payload: &[u8]) {
        if number - self.receipt.upto <= ROOM as u64 {
            self.early.entry(number).or_insert_with(|| (kind, payload.into()));
        }
    }

    /// The next frame, if it was stored.
    pub(super) fn take(&mut self) -> Option<(u8, Box<[u8]>)> {
        let first = self.early.first_entry().filter(|first| *first.key() == self.receipt.upto + 1)?;
        self.receipt.upto += 1;
        Some(first.remove())
    }

    /// The acknowledgement for a frame that leaves after this write.
    pub(super) fn receipt_after(&mut self, after: Option<WriteId>) -> Receipt {
        match after {
            Some(after) => self.waiting_receipt = Some((after, self.receipt)),
            None => self.due = None,
        }
        self.receipt
    }

    /// Frames that waited for writes up to this one have left.
    pub(super) fn leave(&mut self, durable: WriteId) {
        if let Some((_, receipt)) = self.waiting_receipt.take_if(|(after, _)| *after <= durable)
            && receipt == self.receipt
        {
            self.due = None;
        }
    }

    /// When an acknowledgement has to be sent, if one has to be.
    pub(super) fn due(&self) -> Option<LocalTime> {
        self.due
    }
}

#[cfg(test)]
mod tests {
    use super::super::parts::Part;
    use super::*;

    fn at(millis: u64) -> LocalTime {
        LocalTime::from_nanos(millis * 1_000_000)
    }

    fn mark(number: u64, millis: u64) -> Mark {
        Mark { life: 1, meant_for: 2, session: 0, number, at: at(millis), receipt: Receipt::default() }
    }

    fn inbox() -> Inbox {
        Inbox::new(Duration::from_millis(10))
    }

    #[test]
    fn frames_are_handed_on_in_order_and_once() {
        let mut inbox = inbox();
        assert_eq!(
            (inbox.classify(&mark(3, 0), at(0)), inbox.classify(&mark(1, 0), at(0))),
            (Turn::Early, Turn::Next)
        );
        inbox.keep(3, 7, b"third");
        assert_eq!((inbox.take(), inbox.classify(&mark(1, 1), at(1))), (None, Turn::Past));
        assert_eq!(
            (inbox.classify(&mark(2, 1), at(1)), inbox.take()),
            (Turn::Next, Some((7, b"third"[..].into())))
        );
        assert_eq!(
            (inbox.take(), inbox.classify(&mark(3, 1), at(1)), inbox.receipt_after(None).upto),
            (None, Turn::Past, 3)
        );
    }

    #[test]
    fn frames_far_ahead_are_not_stored() {
        let mut inbox = inbox();
        inbox.keep(ROOM as u64 + 1, 7, b"");
        assert!(inbox.early.is_empty());
        inbox.keep(ROOM as u64, 7, b"");
        assert_eq!(inbox.early.len(), 1);
    }

    #[test]
    fn an_acknowledgement_waits_for_a_frame_that_goes_back() {
        let mut inbox = inbox();
        assert_eq!(inbox.due(), None);
        inbox.classify(&mark(1, 5), at(5));
        inbox.classify(&mark(2, 8), at(8));
        assert_eq!(inbox.due(), Some(at(15)));
        assert_eq!((inbox.receipt_after(None).upto, inbox.due()), (2, None));
    }

    #[test]
    fn an_acknowledgement_counts_when_its_frame_leaves_unless_more_has_arrived() {
        let mut inbox = inbox();
        inbox.classify(&mark(1, 5), at(5));
        inbox.receipt_after(Some(WriteId(3)));
        inbox.leave(WriteId(2));
        assert_eq!(inbox.due(), Some(at(15)));
        inbox.leave(WriteId(3));
        assert_eq!(inbox.due(), None);
        inbox.classify(&mark(2, 20), at(20));
        inbox.receipt_after(Some(WriteId(4)));
        inbox.classify(&mark(3, 21), at(21));
        inbox.leave(WriteId(4));
        assert_eq!(inbox.due(), Some(at(30)));
    }

    #[test]
    fn a_receipt_has_the_sending_time_of_its_oldest_frame() {
        let mut inbox = inbox();
        inbox.classify(&mark(1, 3), at(5));
        inbox.classify(&mark(2, 4), at(6));
        assert_eq!(inbox.receipt_after(None), Receipt { upto: 2, sent: at(3) });
        // The fourth frame is early, so it is acknowledged at once. Then the third brings news.
        inbox.classify(&mark(4, 7), at(9));
        inbox.keep(4, 7, b"");
        assert_eq!(inbox.receipt_after(None), Receipt { upto: 2, sent: at(3) });
        inbox.classify(&mark(3, 20), at(22));
        inbox.take();
        assert_eq!(inbox.receipt_after(None), Receipt { upto: 4, sent: at(20) });
    }

    #[test]
    fn frames_out_of_order_are_acknowledged_at_once() {
        let mut inbox = inbox();
        inbox.classify(&mark(1, 0), at(0));
        inbox.classify(&mark(3, 1), at(1));
        inbox.keep(3, 7, b"");
        assert_eq!(inbox.due(), Some(at(1)));
        inbox.receipt_after(None);
        inbox.classify(&mark(2, 2), at(2));
        inbox.take();
        assert_eq!((inbox.due(), inbox.receipt_after(None).upto), (Some(at(2)), 3));
        inbox.classify(&mark(3, 4), at(4));
        assert_eq!(inbox.due(), Some(at(4)));
        inbox.begin();
        assert_eq!((inbox.due(), inbox.receipt_after(None).upto), (None, 0));
    }

    #[test]
    fn incomplete_messages_are_dropped_with_their_session() {
        let mut inbox = inbox();
        let (first, last) = (Part { continues: false, more: true }, Part { continues: true, more: false });
        assert_eq!(inbox.incoming.take(first, b"a"), None);
        inbox.begin();
        assert_eq!(inbox.incoming.take(last, b"b"), None);
    }
}
