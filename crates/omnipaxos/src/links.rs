//! Sessions over links that lose, duplicate and reorder messages, for a crate that expects TCP connections.
//!
//! Frames within a session are numbered. The other end hands them on in order, once each, and acknowledges
//! them ([`super::inbox`]). Lost ones are sent again ([`super::outbox`]). If nothing gets through, the
//! session ends and another one begins, with the next number. Both ends report that to the crate as a lost
//! connection. A new session also begins when one end has restarted.
//!
//! Heartbeats are outside this order. They are not sent again, and only the newest counts. Messages that the
//! crate itself repeats while it waits for an answer are sent once in a session: they will arrive, and the
//! answer to a promise may be a whole log.

use super::inbox::{Inbox, Receipt};
use super::outbox::{Frame, Outbox};
use squall_core::ids::WriteId;
use squall_core::time::{Duration, LocalTime};
use std::collections::BTreeMap;

/// An acknowledgement waits for at most this fraction of the patience for a frame that goes back.
const DELAY: u64 = 16;

/// The session data in a frame.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Mark {
    /// When its sender started, as a number that rises with each start and is at least 1.
    pub(super) life: u64,
    /// The `life` of the receiver that it is meant for; 0 if the sender does not know it.
    pub(super) meant_for: u64,
    /// The session.
    pub(super) session: u32,
    /// Its number in the session, from 1; 0 if it is outside the order.
    pub(super) number: u64,
    /// When it was sent, by the sender's clock.
    pub(super) at: LocalTime,
    /// The sender's acknowledgement.
    pub(super) receipt: Receipt,
}

/// What a frame means for the session.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Arrival {
    /// It belongs to an earlier session.
    Stale,
    /// It belongs to this session.
    Same,
    /// It begins a new session.
    NewSession,
    /// Its sender has restarted. A new session begins, which the sender does not know yet.
    Restarted,
}

/// One end of a link.
#[derive(Debug)]
pub(super) struct Link {
    /// The `life` of this end.
    own: u64,
    /// The `life` of the other end; 0 until it is known.
    other: u64,
    session: u32,
    pub(super) outbox: Outbox,
    pub(super) inbox: Inbox,
    /// Heartbeats that are sent next, after the numbered frames.
    pub(super) heartbeats: Vec<Frame>,
    /// The last message of each kind that the crate repeats.
    last_sent: BTreeMap<u8, Vec<u8>>,
    /// The last heartbeat rounds asked for and answered.
    asked: u32,
    answered: u32,
}

impl Link {
    /// A link whose frames may stay unacknowledged for `patience`.
    pub(super) fn new(life: u64, patience: Duration) -> Self {
        Self {
            own: life,
            other: 0,
            session: 0,
            outbox: Outbox::new(patience),
            inbox: Inbox::new(Duration::from_nanos(patience.nanos() / DELAY)),
            heartbeats: Vec::new(),
            last_sent: BTreeMap::new(),
            asked: 0,
            answered: 0,
        }
    }

    /// The session data for a frame that is sent now and leaves after this write. `number` is 0 for a frame
    /// outside the order.
    pub(super) fn mark(&mut self, number: u64, after: Option<WriteId>, at: LocalTime) -> Mark {
        let receipt = self.inbox.receipt_after(after);
        Mark { life: self.own, meant_for: self.other, session: self.session, number, at, receipt }
    }

    /// The session data for a frame that only acknowledges, if one is due.
    pub(super) fn acknowledgement(&mut self, now: LocalTime) -> Option<Mark> {
        self.inbox.due().filter(|due| *due <= now).map(|_| self.mark(0, None, now))
    }

    /// The next frame to send now, with its session data: a lost one, or a new one if there is room. It comes
    /// with the write that it waits for, if there is one.
    pub(super) fn send(
        &mut self,
        durable: WriteId,
        now: LocalTime,
    ) -> Option<(Mark, &Frame, Option<WriteId>)> {
        let number = self.outbox.resend(now).or_else(|| self.outbox.send())?;
        let after = self.outbox.frame(number).after.filter(|after| *after > durable);
        let mark = self.mark(number, after, now);
        Some((mark, self.outbox.frame(number), after))
    }

    /// Frames that waited for writes up to this one have left.
    pub(super) fn leave(&mut self, durable: WriteId, now: LocalTime) {
        self.inbox.leave(durable);
        self.outbox.leave(durable, now);
    }

    /// When something has to be sent unless a frame arrives before.
    pub(super) fn due(&self) -> Option<LocalTime> {
        self.inbox.due().into_iter().chain(self.outbox.due()).min()
    }

    /// Takes the session data of a frame that has arrived.
    pub(super) fn receive(&mut self, mark: &Mark, now: LocalTime) -> Arrival {
        let is_for_another = mark.meant_for != 0 && mark.meant_for != self.own;
        if is_for_another || mark.life < self.other {
            return Arrival::Stale;
        }
        if self.other != 0 && mark.life > self.other {
            self.other = mark.life;
            self.begin(self.session.max(mark.session).saturating_add(1));
            return Arrival::Restarted;
        }
        self.other = mark.life;
        if mark.session < self.session {
            return Arrival::Stale;
        }
        if mark.session > self.session {
            self.begin(mark.session);
            return Arrival::NewSession;
        }
        self.outbox.acknowledge(mark.receipt, now);
        Arrival::Same
    }

    fn begin(&mut self, session: u32) {
        self.session = session;
        self.outbox.begin();
        self.inbox.begin();
        self.last_sent.clear();
        self.asked = 0;
    }

    /// Whether this message repeats the last one of its kind in this session.
    pub(super) fn is_repetition(&mut self, kind: u8, message: &[u8]) -> bool {
        let is_same = self.last_sent.get(&kind).is_some_and(|last_sent| last_sent == message);
        if !is_same {
            self.last_sent.insert(kind, message.to_vec());
        }
        is_same
    }

    /// Whether this heartbeat round was not asked for before.
    pub(super) fn is_new_request(&mut self, round: u32) -> bool {
        let is_new = round > self.asked;
        self.asked = self.asked.max(round);
        is_new
    }

    /// Whether this heartbeat round was not answered before.
    pub(super) fn is_new_reply(&mut self, round: u32) -> bool {
        let is_new = round > self.answered;
        self.answered = self.answered.max(round);
        is_new
    }

    /// Ends the session if nothing gets through. Returns whether it does.
    pub(super) fn is_lost(&mut self, now: LocalTime) -> bool {
        let is_lost = self.outbox.is_given_up(now);
        if is_lost {
            self.begin(self.session.saturating_add(1));
        }
        is_lost
    }
}

#[cfg(test)]
mod tests {
    use super::super::inbox::Turn;
    use super::super::parts::Part;
    use super::*;
    use squall_core::ids::Term;

    const PATIENCE: Duration = Duration::from_millis(400);

    fn at(millis: u64) -> LocalTime {
        LocalTime::from_nanos(millis * 1_000_000)
    }

    /// A frame in flight, with its kind.
    type Sent = (Mark, u8);

    /// One end of a link, and the kinds of the frames that it has handed on.
    struct End {
        link: Link,
        handed_on: Vec<u8>,
    }

    impl End {
        fn of_life(life: u64) -> Self {
            Self { link: Link::new(life, PATIENCE), handed_on: Vec::new() }
        }

        fn send(&mut self, kind: u8, now: u64) -> Sent {
            let frame = Frame { kind, part: Part::WHOLE, term: Term::ZERO, message: [].into(), after: None };
            self.link.outbox.keep(frame);
            self.sent(now).expect("there is room")
        }

        fn sent(&mut self, now: u64) -> Option<Sent> {
            let sent = self.link.send(WriteId::ZERO, at(now)).map(|(mark, frame, _)| (mark, frame.kind));
            self.link.leave(WriteId::ZERO, at(now));
            sent
        }

        fn heartbeat(&mut self) -> Sent {
            (self.link.mark(0, None, at(0)), 0)
        }

        /// Sends what is due: frames, and an acknowledgement.
        fn send_due(&mut self, now: u64) -> Vec<Sent> {
            let mut sent: Vec<Sent> = std::iter::from_fn(|| self.sent(now)).collect();
            sent.extend(self.link.acknowledgement(at(now)).map(|mark| (mark, 0)));
            sent
        }

        fn receive(&mut self, (mark, kind): Sent, now: u64) -> Arrival {
            let heard = self.link.receive(&mark, at(now));
            if matches!(heard, Arrival::Same | Arrival::NewSession) && mark.number > 0 {
                match self.link.inbox.classify(&mark, at(now)) {
                    Turn::Next => self.handed_on.push(kind),
                    Turn::Early => self.link.inbox.keep(mark.number, kind, &[]),
                    Turn::Past => {}
                }
                while let Some((kind, _)) = self.link.inbox.take() {
                    self.handed_on.push(kind);
                }
            }
            heard
        }
    }

    /// Two ends that know each other.
    fn ends() -> (End, End) {
        let (mut a, mut b) = (End::of_life(1), End::of_life(2));
        assert_eq!(b.receive(a.heartbeat(), 0), Arrival::Same);
        assert_eq!(a.receive(b.heartbeat(), 0), Arrival::Same);
        for end in [&mut a, &mut b] {
            end.link.outbox.note_round_trip(Duration::from_millis(20));
        }
        (a, b)
    }

    /// Runs both ends until this time, in steps of a millisecond. Each frame arrives after two, unless it is
    /// lost.
    fn run(a: &mut End, b: &mut End, from: u64, until: u64, mut is_lost: impl FnMut(&Mark) -> bool) {
        let mut on_their_way: Vec<(u64, bool, Sent)> = Vec::new();
        for now in from..until {
            let (here, later) = on_their_way.into_iter().partition(|(when, ..)| *when <= now);
            on_their_way = later;
            for (_, is_to_b, frame) in here {
                (if is_to_b { &mut *b } else { &mut *a }).receive(frame, now);
            }
            for (is_to_b, end) in [(true, &mut *a), (false, &mut *b)] {
                let sent = end.send_due(now).into_iter().filter(|(mark, _)| !is_lost(mark));
                on_their_way.extend(sent.map(|frame| (now + 2, is_to_b, frame)));
            }
        }
    }

    #[test]
    fn any_lost_frame_is_sent_again() {
        for lost in 1..=4 {
            let (mut a, mut b) = ends();
            for kind in 1..=4 {
                let frame = a.send(kind, 0);
                if kind != lost {
                    b.receive(frame, 1);
                }
            }
            assert_eq!(b.handed_on, (1..lost).collect::<Vec<_>>());
            run(&mut a, &mut b, 1, 200, |_| false);
            assert_eq!((&b.handed_on[..], a.link.outbox.due()), (&[1, 2, 3, 4][..], None), "without {lost}");
            assert!(!a.link.is_lost(at(10_000)) && !b.link.is_lost(at(10_000)));
        }
    }

    #[test]
    fn a_frame_sent_again_after_a_lost_acknowledgement_is_handed_on_once() {
        let (mut a, mut b) = ends();
        let frames = [a.send(1, 0), a.send(2, 0)];
        frames.into_iter().for_each(|frame| _ = b.receive(frame, 1));
        let (mut lost, mut again) = (0, 0);
        run(&mut a, &mut b, 1, 300, |mark| {
            let is_lost = mark.number == 0 && lost < 2;
            lost += u32::from(is_lost);
            again += u32::from(mark.number > 0);
            is_lost
        });
        assert_eq!((lost, again, &b.handed_on[..], a.link.outbox.due()), (2, 2, &[1, 2][..], None));
    }

    #[test]
    fn every_frame_acknowledges_but_acknowledgements_are_not_acknowledged() {
        let (mut a, mut b) = ends();
        b.receive(a.send(1, 0), 1);
        assert_eq!((b.send_due(25), b.link.due()), (vec![], Some(at(26))));
        a.receive(b.heartbeat(), 3);
        assert_eq!((b.link.due(), a.link.due()), (None, None));
        b.receive(a.send(2, 3), 4);
        let told = b.send_due(29);
        assert_eq!(
            told.iter().map(|(mark, _)| (mark.number, mark.receipt.upto)).collect::<Vec<_>>(),
            [(0, 2)]
        );
        a.receive(told[0], 30);
        assert_eq!((b.link.due(), a.link.due()), (None, None));
    }

    #[test]
    fn both_ends_can_send_over_a_very_lossy_link() {
        let (mut a, mut b) = ends();
        for kind in 1..=20 {
            let (there, back) = (a.send(kind, 0), b.send(100 + kind, 0));
            if kind % 3 == 1 {
                b.receive(there, 1);
                a.receive(back, 1);
            }
        }
        let mut frames = 0;
        run(&mut a, &mut b, 1, 10_000, |_| {
            frames += 1;
            frames * frames % 11 < 3
        });
        assert_eq!(b.handed_on, (1..=20).collect::<Vec<_>>());
        assert_eq!(a.handed_on, (101..=120).collect::<Vec<_>>());
    }

    #[test]
    fn a_session_ends_if_nothing_gets_through() {
        let (mut a, mut b) = ends();
        let lost = a.send(1, 0);
        run(&mut a, &mut b, 1, 399, |_| true);
        assert!(!a.link.is_lost(at(399)) && a.link.is_lost(at(400)));
        // Frames of the old session are not sent again.
        assert_eq!(a.send_due(1_000), []);
        assert_eq!(b.receive(a.heartbeat(), 401), Arrival::NewSession);
        // The lost frame arrives after all.
        assert_eq!(b.receive(lost, 401), Arrival::Stale);
        assert_eq!((b.receive(a.send(2, 401), 402), &b.handed_on[..]), (Arrival::Same, &[2][..]));
        assert!(!a.link.is_lost(at(800)) && !b.link.is_lost(at(10_000)));
    }

    #[test]
    fn sessions_agree_again_whoever_gives_up() {
        let (mut a, mut b) = ends();
        a.send(1, 0);
        b.send(1, 0);
        assert!(a.link.is_lost(at(400)) && b.link.is_lost(at(400)));
        for kind in 2..5 {
            let (there, back) = (a.send(kind, 401), b.send(kind, 401));
            assert_eq!((b.receive(there, 402), a.receive(back, 402)), (Arrival::Same, Arrival::Same));
        }
        assert_eq!((&a.handed_on[..], &b.handed_on[..]), (&[2, 3, 4][..], &[2, 3, 4][..]));
        a.send(5, 500);
        assert!(a.link.is_lost(at(900)));
        // An end that has given up does not accept or acknowledge frames of the old session.
        let late = b.send(5, 900);
        assert_eq!(a.receive(late, 901), Arrival::Stale);
        assert_eq!((b.receive(a.heartbeat(), 902), b.link.outbox.due()), (Arrival::NewSession, None));
    }

    #[test]
    fn repeated_messages_are_sent_once_in_a_session() {
        let (mut a, _) = ends();
        let mut again = |kind, message: &[u8]| a.link.is_repetition(kind, message);
        assert_eq!(
            [again(67, b"x"), again(68, b"x"), again(67, b"x"), again(68, b"x")],
            [false, false, true, true]
        );
        assert_eq!([again(67, b"y"), again(67, b"x")], [false, false]);
        a.send(1, 0);
        assert!(a.link.is_lost(at(400)));
        assert!(!a.link.is_repetition(67, b"x"));
    }

    #[test]
    fn a_restarted_end_gets_a_new_session() {
        let (mut a, mut b) = ends();
        let old = a.send(1, 0);
        b.receive(old, 1);
        let crossing = b.send(2, 1);
        let mut a = End::of_life(3);
        // The other end has received as many frames from before the restart.
        let first = a.send(3, 2);
        // A frame for the server before its restart is ignored, and so is its acknowledgement.
        assert_eq!((a.receive(crossing, 2), &a.handed_on[..]), (Arrival::Stale, &[][..]));
        assert!(a.link.outbox.due().is_some());
        assert_eq!((b.receive(first, 3), b.link.outbox.due()), (Arrival::Restarted, None));
        assert_eq!(b.receive(old, 3), Arrival::Stale);
        assert_eq!((a.receive(b.send(4, 3), 4), &a.handed_on[..]), (Arrival::NewSession, &[4][..]));
        assert_eq!((b.receive(a.send(5, 4), 5), &b.handed_on[..]), (Arrival::Same, &[1, 5][..]));
    }

    #[test]
    fn an_end_that_gives_up_early_makes_the_other_follow() {
        let (mut a, mut b) = (End::of_life(1), End::of_life(2));
        a.send(1, 0);
        b.send(1, 0);
        assert!(a.link.is_lost(at(1_600)));
        assert_eq!(a.receive(b.heartbeat(), 1_601), Arrival::Stale);
        // It has sent frames that nobody will get.
        assert_eq!((b.receive(a.send(2, 1_601), 1_602), b.link.outbox.due()), (Arrival::NewSession, None));
        assert_eq!(b.handed_on, [2]);
    }
}
