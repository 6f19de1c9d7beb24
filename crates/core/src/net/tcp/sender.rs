//! When TCP sends a packet, and when it sends one again. This follows Linux with its default settings.
//!
//! A sender learns of a loss in one of three ways, from the fastest to the slowest:
//!
//! 1. A packet that was sent later is acknowledged (RFC 8985, section 6).
//! 2. Nothing is acknowledged, and it sends one probe to bring that about (RFC 8985, section 7).
//! 3. Its retransmission timer expires. It then sends a single packet, and waits twice as long (RFC 6298).
//!
//! Light loss is mostly repaired in the first way. Heavy loss shrinks the congestion window until there are
//! no later packets, and then the third way stops a connection for seconds.

use crate::time::{Duration, Time};
use std::collections::VecDeque;

/// The bytes of data in an Ethernet frame of 1,500 bytes, after the headers and TCP's timestamps.
const SEGMENT_BYTES: u64 = 1448;

/// Linux's `TCP_RTO_MIN`, which it adds to the round trip.
pub(crate) const SHORTEST_TIMEOUT: Duration = Duration::from_millis(200);

/// Linux's `TCP_RTO_MAX`.
pub(super) const LONGEST_TIMEOUT: Duration = Duration::from_secs(120);

/// Linux's `TCP_TIMEOUT_MIN_US`, which it adds to the wait for a probe.
const PROBE_MARGIN: Duration = Duration::from_millis(2);

/// The first congestion window, in segments (RFC 6928).
const INITIAL_WINDOW: usize = 10;

/// After a loss CUBIC keeps this share of its window, but at least two segments (RFC 9438, section 4.6).
const KEPT_PERCENT: usize = 70;
const SMALLEST_THRESHOLD: usize = 2;

/// The sending side of a flow.
///
/// - `delivered <= sent <= written`, which are places in the flow's bytes.
/// - A timeout is pending exactly while segments are unacknowledged.
#[derive(Clone, Debug, Default)]
pub(crate) struct Sender {
    written: u64,
    sent: u64,
    delivered: u64,
    /// The unacknowledged segments, in the order of their bytes.
    segments: Vec<Segment>,
    /// Number of packets sent. It identifies the latest.
    packets: u64,
    /// The latest packet that has arrived.
    last_arrived: u64,
    /// Acknowledgements on their way: when each arrives, and the latest packet that it knows of.
    acknowledgements: VecDeque<(Time, u64)>,
    window: Window,
    /// No segment that is not full is sent while this many are unacknowledged.
    most_calls: usize,
    /// Losses before this place have reduced the window already.
    recovers_until: u64,
    timeout_at: Option<Time>,
    /// Number of timeouts in a row.
    backoffs: u32,
    probe_at: Option<Time>,
    has_probed: bool,
}

#[derive(Clone, Copy, Debug)]
struct Segment {
    start: u64,
    end: u64,
    /// The latest packet that has carried it; `None` while it is to be sent again.
    packet: Option<u64>,
    /// The first packet with it that has arrived. The sender learns of that only by an acknowledgement.
    arrived: Option<u64>,
}

/// The congestion window of RFC 5681, in segments.
#[derive(Clone, Copy, Debug, Default)]
struct Window {
    size: usize,
    threshold: usize,
    /// Acknowledged segments that have not yet earned a larger window.
    credit: usize,
}

impl Sender {
    pub(crate) fn new(most_calls: usize) -> Self {
        let window = Window { size: INITIAL_WINDOW, threshold: usize::MAX, credit: 0 };
        Self { window, most_calls, ..Self::default() }
    }

    /// Forgets everything, for a new connection.
    pub(crate) fn reset(&mut self) {
        *self = Self::new(self.most_calls);
    }

    /// Whether this many bytes take a single packet.
    pub(crate) const fn fits_one_packet(bytes: u64) -> bool {
        bytes <= SEGMENT_BYTES
    }

    /// Adds bytes to send, and returns the place at which they end.
    pub(crate) const fn write(&mut self, bytes: u64) -> u64 {
        self.written += bytes;
        self.written
    }

    /// The place up to which all bytes have got through.
    pub(crate) const fn delivered(&self) -> u64 {
        self.delivered
    }

    #[inline]
    pub(crate) const fn is_idle(&self) -> bool {
        self.segments.is_empty() && self.sent == self.written
    }

    /// When it tries again, if it has timed out and no acknowledgement is on its way.
    pub(crate) fn backs_off_until(&self) -> Option<Time> {
        self.timeout_at.filter(|_| self.backoffs > 0 && self.acknowledgements.is_empty())
    }

    /// When [`take_turn`](Self::take_turn) has to be called at the latest.
    pub(crate) fn due(&self) -> Option<Time> {
        let acknowledgement = self.acknowledgements.front().map(|(due, _)| *due);
        [acknowledgement, self.probe_at, self.timeout_at].into_iter().flatten().min()
    }

    /// Takes the acknowledgements and timers that are due, and returns the segments that it sends now. The
    /// caller reports in this order those that [arrive](Self::arrive), and then calls
    /// [`end_turn`](Self::end_turn).
    pub(crate) fn take_turn(&mut self, now: Time, round_trip: Duration) -> Vec<usize> {
        let mut has_advanced = false;
        while let Some((_, packet)) = self.acknowledgements.pop_front_if(|(due, _)| *due <= now) {
            has_advanced |= self.take_acknowledgement(packet);
        }

        let probes = self.probe_at.take_if(|due| *due <= now).is_some();
        if !probes && self.timeout_at.take_if(|due| *due <= now).is_some() {
            self.time_out();
        }

        let sent_before = self.sent;
        let mut sending = self.fill_window(usize::from(probes));
        if probes && sending.is_empty() {
            sending.extend(self.segments.len().checked_sub(1));
        }
        for &segment in &sending {
            self.packets += 1;
            self.segments[segment].packet = Some(self.packets);
        }

        // The timer runs from the last time that the oldest segment, or a probe, was sent.
        self.has_probed |= probes;
        if probes || sending.first() == Some(&0) || self.timeout_at.is_none() {
            let first = round_trip.saturating_add(SHORTEST_TIMEOUT);
            let timeout = first.saturating_mul(2_u64.saturating_pow(self.backoffs));
            self.timeout_at = Some(now + timeout.min(LONGEST_TIMEOUT));
        }
        if has_advanced || self.sent > sent_before {
            self.schedule_probe(now, round_trip);
        }
        sending
    }

    /// Notes that a segment of this turn gets through.
    pub(crate) fn arrive(&mut self, segment: usize) {
        let segment = &mut self.segments[segment];
        self.last_arrived = segment.packet.expect("the segment was sent in this turn");
        segment.arrived.get_or_insert(self.last_arrived);
    }

    /// Lets the sender learn at this time of all packets that have got through by now.
    pub(crate) fn acknowledge(&mut self, due: Time) {
        if self.segments.is_empty() {
            return;
        }
        match self.acknowledgements.back_mut() {
            Some((last, packet)) if *last >= due => *packet = self.last_arrived,
            _ => self.acknowledgements.push_back((due, self.last_arrived)),
        }
    }

    /// Works out what the receiver has after this turn.
    pub(crate) fn end_turn(&mut self) {
        let gap = self.segments.iter().find(|segment| segment.arrived.is_none());
        self.delivered = self.delivered.max(gap.map_or(self.sent, |segment| segment.start));

        // An acknowledgement of everything can change nothing, so it needs no event.
        let acknowledged = self.acknowledgements.back().map_or(0, |(_, packet)| *packet);
        if self.sent == self.written
            && self.segments.iter().all(|segment| segment.has_arrived_by(acknowledged))
        {
            self.deliver_all();
        }
    }

    /// Counts all bytes as delivered and acknowledged.
    pub(crate) fn deliver_all(&mut self) {
        (self.sent, self.delivered) = (self.written, self.written);
        self.segments.clear();
        self.acknowledgements.clear();
        self.window.size = self.window.size.max(SMALLEST_THRESHOLD);
        self.stop_timers();
    }

    /// Takes an acknowledgement of all that has arrived up to this packet. Returns whether that includes the
    /// oldest segment.
    fn take_acknowledgement(&mut self, packet: u64) -> bool {
        let has_advanced = self.segments.first().is_some_and(|oldest| oldest.has_arrived_by(packet));
        let before = self.segments.len();
        self.segments.retain(|segment| !segment.has_arrived_by(packet));
        if has_advanced {
            self.stop_timers();
        }

        // A window grows only while it is used up (RFC 7661).
        if before >= self.window.size {
            self.window.grow(before - self.segments.len());
        }

        // What was sent before that packet and is still missing is lost.
        let mut has_loss = false;
        for segment in &mut self.segments {
            has_loss |= segment.packet.take_if(|own| *own < packet).is_some();
        }
        if has_loss {
            self.begin_recovery();
        }
        has_advanced
    }

    fn time_out(&mut self) {
        self.begin_recovery();
        self.recovers_until = self.sent;
        self.window.size = 1;
        self.backoffs += 1;
        self.segments.iter_mut().for_each(|segment| segment.packet = None);
    }

    /// Reduces the window, once for all losses among the segments that are on their way.
    fn begin_recovery(&mut self) {
        if !self.is_recovering() {
            self.window.reduce();
            self.recovers_until = self.sent;
        }
        self.probe_at = None;
    }

    fn is_recovering(&self) -> bool {
        self.segments.first().is_some_and(|oldest| oldest.start < self.recovers_until)
    }

    const fn stop_timers(&mut self) {
        (self.timeout_at, self.backoffs) = (None, 0);
        (self.probe_at, self.has_probed) = (None, false);
    }

    /// Chooses lost segments and then new ones, as far as the window and this many `extra` segments allow.
    fn fill_window(&mut self, extra: usize) -> Vec<usize> {
        // Lost neighbours share a packet if they fit, as with Linux's `tcp_retrans_collapse`.
        self.segments.dedup_by(|next, segment| segment.absorb(next));

        let in_flight = self.segments.iter().filter(|segment| segment.packet.is_some()).count();
        let room = self.window.size.saturating_sub(in_flight) + extra;
        let lost = (0..self.segments.len()).filter(|place| self.segments[*place].packet.is_none());
        let mut sending: Vec<usize> = lost.take(room).collect();

        while sending.len() < room && self.sent < self.written {
            let bytes = (self.written - self.sent).min(SEGMENT_BYTES);
            if bytes < SEGMENT_BYTES && self.waits_for_answers() {
                break;
            }
            sending.push(self.segments.len());
            self.segments.push(Segment {
                start: self.sent,
                end: self.sent + bytes,
                packet: None,
                arrived: None,
            });
            self.sent += bytes;
        }
        sending
    }

    /// Whether the program makes no further call for now. Each segment that is not full ends a call.
    fn waits_for_answers(&self) -> bool {
        self.segments.iter().filter(|segment| segment.end - segment.start < SEGMENT_BYTES).count()
            >= self.most_calls
    }

    /// Linux's `tcp_schedule_loss_probe`.
    fn schedule_probe(&mut self, now: Time, round_trip: Duration) {
        if self.has_probed || self.is_recovering() {
            return;
        }

        // The receiver may hold back the acknowledgement of a single segment.
        let margin = if self.segments.len() == 1 { SHORTEST_TIMEOUT } else { PROBE_MARGIN };
        let due = now + round_trip.saturating_mul(2).saturating_add(margin);
        self.probe_at = self.timeout_at.map(|timeout| timeout.min(due));
    }
}

impl Segment {
    fn has_arrived_by(&self, packet: u64) -> bool {
        self.arrived.is_some_and(|arrived| arrived <= packet)
    }

    /// Takes in the next segment if both are lost and fit into one packet. Returns whether it did.
    fn absorb(&mut self, next: &Self) -> bool {
        let are_lost = self.packet.is_none() && next.packet.is_none();
        let absorbs = are_lost && self.end == next.start && next.end - self.start <= SEGMENT_BYTES;
        if absorbs {
            self.end = next.end;
            self.arrived = self.arrived.zip(next.arrived).map(|(one, other)| one.max(other));
        }
        absorbs
    }
}

impl Window {
    /// Doubles with each round trip up to the threshold, and gains one segment with each after that.
    fn grow(&mut self, acknowledged: usize) {
        if self.size < self.threshold {
            self.size = (self.size + acknowledged).min(self.threshold);
            return;
        }
        self.credit += acknowledged;
        if self.credit >= self.size {
            (self.size, self.credit) = (self.size + 1, 0);
        }
    }

    fn reduce(&mut self) {
        self.threshold = (self.size * KEPT_PERCENT / 100).max(SMALLEST_THRESHOLD);
        (self.size, self.credit) = (self.threshold, 0);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::rng::{Expansion, below};

    const ROUND_TRIP: Duration = Duration::from_millis(4);

    /// Takes a turn on a link that lets through what `passes` says. Returns the number of packets.
    fn turn(sender: &mut Sender, now: Time, mut passes: impl FnMut() -> bool) -> usize {
        let sending = sender.take_turn(now, ROUND_TRIP);
        for &segment in &sending {
            if passes() {
                sender.arrive(segment);
                if passes() {
                    sender.acknowledge(now + ROUND_TRIP);
                }
            }
        }
        sender.end_turn();
        sending.len()
    }

    #[test]
    fn after_one_probe_the_waits_double_up_to_two_minutes() {
        let (mut sender, mut now) = (Sender::new(usize::MAX), Time::ZERO);
        sender.write(100);
        let waits: [u64; 13] = std::array::from_fn(|_| {
            assert_eq!(turn(&mut sender, now, || false), 1);
            let before = std::mem::replace(&mut now, sender.due().expect("a timer"));
            now.since(before).nanos() / 1_000_000
        });
        assert_eq!(waits[..6], [204, 204, 408, 816, 1_632, 3_264]);
        assert_eq!(waits[10..], [104_448, 120_000, 120_000]);
    }

    #[test]
    fn a_later_packet_reveals_a_loss_within_a_round_trip() {
        let mut sender = Sender::new(usize::MAX);
        for passes in [false, true] {
            sender.write(100);
            turn(&mut sender, Time::ZERO, || passes);
        }
        assert_eq!((sender.delivered(), sender.due()), (0, Some(Time::ZERO + ROUND_TRIP)));

        assert_eq!(turn(&mut sender, Time::ZERO + ROUND_TRIP, || true), 1);
        assert_eq!((sender.delivered(), sender.due()), (200, None));
    }

    #[test]
    fn all_bytes_get_through_whatever_is_lost() {
        for seed in 0..300 {
            let mut words = Expansion::new(seed);
            let (mut sender, mut now) = (Sender::new([1, 2, usize::MAX][seed as usize % 3]), Time::ZERO);
            let (loss, mut written) = (below(words.word(), 70), 0);

            for step in 0.. {
                if step < 20 {
                    written = sender.write(1 << below(words.word(), 14));
                }
                turn(&mut sender, now, || below(words.word(), 100) >= loss);
                assert_eq!(sender.is_idle(), sender.due().is_none(), "seed {seed}");
                match sender.due() {
                    Some(due) => {
                        assert!(std::mem::replace(&mut now, due) < due && step < 10_000, "seed {seed}")
                    }
                    None if step >= 20 => break,
                    None => {}
                }
            }
            assert_eq!(sender.delivered(), written, "seed {seed}");
        }
    }
}
