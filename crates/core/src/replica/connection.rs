//! Connections between nodes, for software that relies on TCP.
//!
//! The network keeps the order of a connection's messages, delivers no copies, and sends again what is lost
//! at random. A message that it loses for good, as in a partition, leaves a gap. A real connection loses
//! messages only when it breaks, so each gap counts as a break, and so does a restart of the other end. Both
//! ends learn of a break with the next message that they get.

use crate::time::LocalTime;

/// What each message says about its connection.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Mark {
    /// Rises with each boot of the sender, and is never 0.
    pub life: u64,
    /// Counts the messages to this receiver, from 1.
    pub number: u64,
    /// The number of gaps that the sender has seen in the other direction.
    pub breaks: u64,
}

/// What a message shows about its connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Arrival {
    /// It follows the message before.
    InOrder,
    /// The connection broke since the message before.
    Reconnected,
    /// It belongs to a broken connection, and is lost with it.
    Stale,
}

/// One end of a connection.
#[derive(Clone, Debug)]
pub struct Connection {
    sent: Mark,
    received: Mark,
}

impl Connection {
    /// The end of a node that booted at this time.
    pub fn new(booted: LocalTime) -> Self {
        let sent = Mark { life: booted.nanos().saturating_add(1), ..Mark::default() };
        Self { sent, received: Mark::default() }
    }

    /// The mark of the next message.
    pub fn send(&mut self) -> Mark {
        self.sent.number += 1;
        self.sent
    }

    /// Takes the mark of a message that has arrived.
    pub fn receive(&mut self, mark: Mark) -> Arrival {
        // A message can be overtaken if a pause and a clog end at the same instant.
        if (mark.life, mark.number) <= (self.received.life, self.received.number) {
            return Arrival::Stale;
        }

        let before = std::mem::replace(&mut self.received, mark);
        let has_restarted = before.life != 0 && before.life != mark.life;
        let has_gap = mark.number != if has_restarted { 1 } else { before.number + 1 };
        self.sent.breaks += u64::from(has_gap);

        let has_broken = has_restarted || has_gap || mark.breaks != before.breaks;
        if has_broken { Arrival::Reconnected } else { Arrival::InOrder }
    }
}

#[cfg(test)]
mod tests {
    use super::Arrival::{InOrder, Reconnected, Stale};
    use super::*;

    /// Two ends that have heard from each other.
    fn ends() -> (Connection, Connection) {
        let (mut a, mut b) = (Connection::new(LocalTime::ZERO), Connection::new(LocalTime::ZERO));
        assert_eq!([b.receive(a.send()), a.receive(b.send())], [InOrder, InOrder]);
        (a, b)
    }

    #[test]
    fn both_ends_learn_of_a_gap_once() {
        let (mut a, mut b) = ends();
        let lost = a.send();
        assert_eq!([b.receive(a.send()), a.receive(b.send())], [Reconnected, Reconnected]);
        assert_eq!(b.receive(lost), Stale);
        assert_eq!([b.receive(a.send()), a.receive(b.send())], [InOrder, InOrder]);
    }

    #[test]
    fn both_ends_learn_of_a_restart() {
        let (mut a, mut b) = ends();
        let old = a.send();
        let mut a = Connection::new(LocalTime::from_nanos(5));
        assert_eq!([b.receive(a.send()), a.receive(b.send())], [Reconnected, Reconnected]);
        assert_eq!(b.receive(old), Stale);
    }
}
