//! The processor of a node: a server with one thread that takes time for each message.
//!
//! A message that finds the server free is served at once, others wait in a bounded inbox. So delays and
//! drops follow from the load and the cost. With two lanes, messages between nodes go ahead of those of
//! clients, and each lane has its own bound.
//!
//! The server stands still while its process is paused, and during a flush if writes are synchronous. A
//! paused service continues where it stopped.
//!
//! A message counts as delivered when its service ends; until then it is in flight for all checks. Expired
//! timers and finished flushes are handled next, ahead of waiting messages (`host/inbox`). If messages cost
//! nothing there is no server, no inbox and no event.

use crate::plan::{self, Lanes, WhenFull};
use crate::time::{Duration, Time};
use std::collections::VecDeque;

/// The factor of a node that is not slowed down, in thousandths.
const NORMAL: u32 = 1_000;

/// The queue in which a message waits, by its sender.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Lane {
    /// Another node.
    Nodes = 0,
    /// A client.
    Clients = 1,
}

/// The result of an arrival.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Admission<F> {
    /// The message waits.
    Waits,
    /// The inbox was full: this message, the new one or an older one, is dropped.
    Dropped(F),
    /// The inbox was full: this message is refused, and its sender may get an answer.
    Refused(F),
}

/// A message whose service has ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Served<F> {
    /// The message.
    pub frame: F,
    /// Its wait before the service began.
    pub waited: Duration,
    /// Number of messages ahead of it in the inbox when it arrived.
    pub ahead: u32,
}

/// A server with its inbox, for messages of type `F`.
///
/// - No lane exceeds the bound. The message being served is in none.
/// - While the server stands still `fresh` is empty.
#[derive(Clone, Debug)]
pub struct Cpu<F> {
    model: plan::Cpu,
    lanes: [VecDeque<Waiting<F>>; 2],
    serving: Option<(Served<F>, Until)>,
    /// The end of the service that has just begun, until the world takes it.
    fresh: Option<Time>,
    flushing: bool,
    /// The factor of each active fault that slows it down, in thousandths.
    slowed: Vec<u32>,
    /// From when on a wait, and a full inbox, are reported again.
    next_reports: [Time; 2],
}

#[derive(Clone, Copy, Debug)]
struct Waiting<F> {
    frame: F,
    bytes: u32,
    since: Time,
    ahead: u32,
}

/// When a service ends.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Until {
    /// At this time.
    Time(Time),
    /// This long after the process resumes.
    Left(Duration),
}

impl<F: Copy> Cpu<F> {
    /// A server with an empty inbox. `None` if messages cost nothing and flushes don't block it.
    pub fn of(model: plan::Cpu, blocking: bool) -> Option<Self> {
        let lanes = [VecDeque::new(), VecDeque::new()];
        let (serving, fresh, flushing, slowed) = (None, None, false, Vec::new());
        (model.costs() || blocking).then_some(Self {
            model,
            lanes,
            serving,
            fresh,
            flushing,
            slowed,
            next_reports: [Time::ZERO; 2],
        })
    }

    /// Number of waiting messages.
    pub fn waiting(&self) -> usize {
        self.lanes.iter().map(VecDeque::len).sum()
    }

    /// Whether it is time to report a wait, or with `is_full` a full inbox. The next report is due half a
    /// `notable` delay later.
    #[inline]
    pub(crate) fn reports(&mut self, is_full: bool, now: Time, notable: Duration) -> bool {
        let next = &mut self.next_reports[usize::from(is_full)];
        let is_due = now >= *next;
        if is_due {
            *next = Time::from_nanos(now.nanos().saturating_add(notable.nanos() / 2));
        }
        is_due
    }

    /// Whether the messages of clients have a queue of their own.
    pub(crate) fn has_two_lanes(&self) -> bool {
        self.model.lanes == Lanes::Two
    }

    /// Whether a fault makes the next message cost more.
    pub(crate) fn slows_next(&self) -> bool {
        !self.slowed.is_empty() && self.waiting() > 0
    }

    /// Whether the next message is that of a node, and goes before a client's that came earlier.
    pub(crate) fn prioritises_next(&self) -> bool {
        let first = |lane: Lane| self.lanes[lane as usize].front();
        first(Lane::Clients).zip(first(Lane::Nodes)).is_some_and(|(client, node)| client.since <= node.since)
    }

    /// Whether it is serving a message or blocked by a flush.
    pub fn is_busy(&self) -> bool {
        self.serving.is_some() || self.flushing
    }

    /// Takes a message into the inbox.
    pub fn arrive(&mut self, frame: F, lane: Lane, bytes: u32, now: Time) -> Admission<F> {
        let ahead = self.waiting() as u32;
        let place = match self.model.lanes {
            Lanes::One => Lane::Nodes,
            Lanes::Two => lane,
        };
        let queue = &mut self.lanes[place as usize];
        let mut admission = Admission::Waits;
        if queue.len() >= self.model.inbox.get() as usize {
            match self.model.when_full {
                WhenFull::Refuse if lane == Lane::Clients => return Admission::Refused(frame),
                WhenFull::Refuse | WhenFull::DropNewest => return Admission::Dropped(frame),
                WhenFull::DropOldest => {
                    let oldest = queue.pop_front().expect("the bound of an inbox is at least 1");
                    admission = Admission::Dropped(oldest.frame);
                }
            }
        }
        queue.push_back(Waiting { frame, bytes, since: now, ahead });
        admission
    }

    /// Begins to serve the next message. Returns when that ends; `None` if no message waits.
    ///
    /// # Panics
    /// If it is busy.
    pub fn begin(&mut self, now: Time) -> Option<Time> {
        assert!(!self.is_busy(), "the server is busy");
        let next = self.lanes.iter_mut().find_map(VecDeque::pop_front)?;
        let waited = now.since(next.since);
        let due = now + self.cost(next.bytes);
        self.serving = Some((Served { frame: next.frame, waited, ahead: next.ahead }, Until::Time(due)));
        self.fresh = Some(due);
        Some(due)
    }

    /// Takes the time at which a service that has just begun will end.
    pub(crate) fn take_fresh(&mut self) -> Option<Time> {
        self.fresh.take()
    }

    /// Ends the current service, if it ends at this time.
    pub fn end(&mut self, now: Time) -> Option<Served<F>> {
        let (served, _) = self.serving.take_if(|(_, until)| *until == Until::Time(now))?;
        self.fresh = None;
        Some(served)
    }

    /// The cost of a message with this many bytes, rounded up.
    fn cost(&self, bytes: u32) -> Duration {
        let plan::Cpu { cost_per_frame, cost_per_kib, .. } = self.model;
        let by_length = (u128::from(cost_per_kib.nanos()) * u128::from(bytes)).div_ceil(1024);
        let normal = u128::from(cost_per_frame.nanos()) + by_length;
        let slow = self.slowed.iter().copied().max().unwrap_or(NORMAL);
        let cost = (normal * u128::from(slow)).div_ceil(u128::from(NORMAL));
        Duration::from_nanos(u64::try_from(cost).unwrap_or(u64::MAX))
    }

    /// Begins a fault that multiplies the cost of each message by `permille` thousandths. Only the largest
    /// factor counts.
    pub fn slow_down(&mut self, permille: u32) {
        self.slowed.push(permille);
    }

    /// Ends a fault that [`slow_down`](Self::slow_down) began.
    pub fn speed_up(&mut self, permille: u32) {
        if let Some(at) = self.slowed.iter().position(|slowed| *slowed == permille) {
            self.slowed.swap_remove(at);
        }
    }

    /// Begins a flush that blocks the server.
    pub(crate) fn begin_flush(&mut self) {
        self.flushing = true;
    }

    /// Ends that flush.
    pub(crate) fn end_flush(&mut self) {
        self.flushing = false;
    }

    /// Stops the current service.
    pub fn pause(&mut self, now: Time) {
        if let Some((_, until)) = &mut self.serving
            && let Until::Time(due) = *until
        {
            *until = Until::Left(due.since(now));
            self.fresh = None;
        }
    }

    /// Continues the current service.
    pub fn resume(&mut self, now: Time) {
        if let Some((_, until)) = &mut self.serving
            && let Until::Left(left) = *until
        {
            *until = Until::Time(now + left);
            self.fresh = Some(now + left);
        }
    }

    /// Empties the server and returns all its messages, the one being served first.
    pub fn crash(&mut self) -> Vec<F> {
        (self.fresh, self.flushing) = (None, false);
        let served = self.serving.take().map(|(served, _)| served.frame);
        let waiting = self.lanes.iter_mut().flat_map(|lane| lane.drain(..)).map(|waiting| waiting.frame);
        served.into_iter().chain(waiting).collect()
    }
}

#[cfg(test)]
mod tests;
