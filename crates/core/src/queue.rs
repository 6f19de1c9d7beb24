//! The event queue of a run.
//!
//! Events come out by time, then class, then order of insertion. The caller chooses the class; at the same
//! instant lower classes come first. No two events compare equal, so the order never depends on the queue's
//! implementation.
//!
//! The queue is a calendar of pages, each divided into moments. Most events are due within a few
//! milliseconds, and go unsorted to their moment on the open page. A moment is sorted when its turn comes.
//! Events on later pages wait, also unsorted, until their page is opened. Events beyond the last page wait in
//! a heap, and so do those added to the current moment. So an event costs about the same as long as all fit
//! the cache, while in a single heap the cost grows with each doubling.

use crate::time::Time;
use std::cmp::Reverse;
use std::collections::BinaryHeap;

/// A moment lasts 2^15 ns, or 33 µs.
const MOMENT_SHIFT: u32 = 15;
/// A page has 2^11 moments and lasts 67 ms.
const PAGE_SHIFT: u32 = 11;
/// The number of moments on a page, and of pages in the calendar. Together the pages last 2 minutes.
const PLACES: u64 = 1 << PAGE_SHIFT;
/// The number of words with one bit for each place.
const WORDS: usize = PLACES as usize / 64;
/// Class and sequence number share a word, so that one comparison of 128 bits decides.
const CLASS_SHIFT: u32 = 60;

/// Events of type `E`, earliest first.
///
/// - `current` holds the remaining events of the moment before `next_moment`, the earliest last. `late` holds
///   events that were added to that moment, or to an earlier one, after it was sorted.
/// - `moments` holds the events of the open page from `next_moment` on, `pages` those of the pages after it,
///   and `far` all later ones.
#[derive(Clone, Debug)]
pub struct Queue<E> {
    current: Vec<Entry<E>>,
    late: BinaryHeap<Reverse<Entry<E>>>,
    next_moment: u64,
    page: u64,
    moments: Places,
    pages: Places,
    lists: Lists<E>,
    far: BinaryHeap<Reverse<Entry<E>>>,
    sequence: u64,
}

#[derive(Clone, Copy, Debug)]
struct Entry<E> {
    time: Time,
    /// The class and the sequence number.
    tie: u64,
    event: E,
}

impl<E> Entry<E> {
    /// Not a field, whose alignment would make each link half as large again.
    fn key(&self) -> u128 {
        u128::from(self.time.nanos()) << 64 | u128::from(self.tie)
    }

    fn moment(&self) -> u64 {
        self.time.nanos() >> MOMENT_SHIFT
    }

    fn page(&self) -> u64 {
        self.moment() >> PAGE_SHIFT
    }
}

impl<E> PartialEq for Entry<E> {
    fn eq(&self, other: &Self) -> bool {
        self.key() == other.key()
    }
}
impl<E> Eq for Entry<E> {}
impl<E> PartialOrd for Entry<E> {
    fn partial_cmp(&self, other: &Self) -> Option<std::cmp::Ordering> {
        Some(self.cmp(other))
    }
}
impl<E> Ord for Entry<E> {
    fn cmp(&self, other: &Self) -> std::cmp::Ordering {
        self.key().cmp(&other.key())
    }
}

/// A ring of places, some of which have a list of entries.
#[derive(Clone, Debug)]
struct Places {
    /// The first link of each list. Boxed, because the queue is moved.
    heads: Box<[Option<LinkId>; PLACES as usize]>,
    /// A bit for each place that has one.
    occupied: [u64; WORDS],
    /// A bit for each nonzero word of `occupied`.
    words: u64,
}

/// The number of a link, from 1.
type LinkId = std::num::NonZeroU32;

impl Default for Places {
    fn default() -> Self {
        Self { heads: Box::new([None; PLACES as usize]), occupied: [0; WORDS], words: 0 }
    }
}

impl Places {
    /// The distance around the ring from `start` to the first place with a list.
    #[inline]
    fn ahead(&self, start: u64) -> Option<u64> {
        let start = start % PLACES;
        let (word, bit) = ((start / 64) as usize, start % 64);
        let here = self.occupied[word] & !0 << bit;
        let (word, found) = if here != 0 {
            (word, here)
        } else {
            // The word with `start` comes last once more, for the places before `start`.
            let later = self.words & (!1 << word);
            let first = if later != 0 { later } else { self.words };
            let word = first.trailing_zeros() as usize;
            (word, *self.occupied.get(word)?)
        };
        let place = word as u64 * 64 + u64::from(found.trailing_zeros());
        Some((place + PLACES - start) % PLACES)
    }

    /// Makes a link the first of this place. Returns the one that was first.
    #[inline]
    fn put(&mut self, place: u64, link: LinkId) -> Option<LinkId> {
        let place = (place % PLACES) as usize;
        self.occupied[place / 64] |= 1 << (place % 64);
        self.words |= 1 << (place / 64);
        self.heads[place].replace(link)
    }

    /// Removes the list from this place.
    #[inline]
    fn take(&mut self, place: u64) -> Option<LinkId> {
        let place = (place % PLACES) as usize;
        let word = &mut self.occupied[place / 64];
        *word &= !(1 << (place % 64));
        if *word == 0 {
            self.words &= !(1 << (place / 64));
        }
        self.heads[place].take()
    }
}

/// The entries of all places, as one linked list for each place, with the last insertion first. The link that
/// was freed last is reused first, since it is still in the cache.
#[derive(Clone, Debug)]
struct Lists<E> {
    links: Vec<Link<E>>,
    free: Option<LinkId>,
    len: usize,
}

#[derive(Clone, Debug)]
struct Link<E> {
    entry: Entry<E>,
    next: Option<LinkId>,
}

impl<E: Copy> Lists<E> {
    #[inline(always)]
    fn add(&mut self, entry: Entry<E>, places: &mut Places, place: u64) {
        let id = self.free.unwrap_or_else(|| self.grow(entry));
        let link = Link { entry, next: places.put(place, id) };
        self.free = std::mem::replace(self.get_mut(id), link).next;
        self.len += 1;
    }

    /// Frees a link, and returns what it held.
    #[inline(always)]
    fn remove(&mut self, id: LinkId) -> Link<E> {
        self.len -= 1;
        let free = self.free.replace(id);
        let link = self.get_mut(id);
        Link { entry: link.entry, next: std::mem::replace(&mut link.next, free) }
    }

    #[cold]
    fn grow(&mut self, entry: Entry<E>) -> LinkId {
        self.links.push(Link { entry, next: None });
        u32::try_from(self.links.len()).ok().and_then(LinkId::new).expect("fewer than 2^32 events wait")
    }

    #[inline]
    fn get_mut(&mut self, id: LinkId) -> &mut Link<E> {
        &mut self.links[id.get() as usize - 1]
    }
}

impl<E> Default for Queue<E> {
    fn default() -> Self {
        Self {
            current: Vec::new(),
            late: BinaryHeap::new(),
            next_moment: 0,
            page: 0,
            moments: Places::default(),
            pages: Places::default(),
            lists: Lists { links: Vec::new(), free: None, len: 0 },
            far: BinaryHeap::new(),
            sequence: 0,
        }
    }
}

impl<E: Copy> Queue<E> {
    /// Adds an event at `time`, with a class from 0 to 15.
    ///
    /// # Panics
    /// If the class is above 15.
    #[inline(always)]
    pub fn push(&mut self, time: Time, class: u8, event: E) {
        assert!(class < 16, "a class fits four bits");
        self.sequence += 1;
        let tie = u64::from(class) << CLASS_SHIFT | self.sequence;
        self.store(Entry { time, tie, event });
    }

    /// Stores an entry where its time belongs.
    #[inline(always)]
    fn store(&mut self, entry: Entry<E>) {
        let moment = entry.moment();
        if moment >= self.next_moment && moment >> PAGE_SHIFT == self.page {
            self.lists.add(entry, &mut self.moments, moment);
        } else {
            self.store_elsewhere(entry);
        }
    }

    #[inline(never)]
    fn store_elsewhere(&mut self, entry: Entry<E>) {
        let page = entry.page();
        if entry.moment() < self.next_moment {
            self.late.push(Reverse(entry));
        } else if page - self.page < PLACES {
            self.lists.add(entry, &mut self.pages, page);
        } else {
            self.far.push(Reverse(entry));
        }
    }

    /// Removes and returns the earliest event if it is due before `end`.
    #[inline(always)]
    pub fn pop_before(&mut self, end: Time) -> Option<(Time, E)> {
        if self.current.is_empty() && self.late.is_empty() {
            let link = self.open_next_moment()?;
            let Link { entry, next } = self.lists.remove(link);
            if next.is_none() && entry.time < end {
                return Some((entry.time, entry.event));
            }
            self.current.push(entry);
            self.sort_moment(next);
        }
        let entry = match self.late.peek() {
            Some(Reverse(late)) if self.current.last().is_none_or(|first| late < first) => {
                self.pop_late_before(end)
            }
            _ => self.current.pop_if(|first| first.time < end),
        }?;
        Some((entry.time, entry.event))
    }

    #[inline(never)]
    fn pop_late_before(&mut self, end: Time) -> Option<Entry<E>> {
        self.late.peek().filter(|Reverse(entry)| entry.time < end)?;
        self.late.pop().map(|Reverse(entry)| entry)
    }

    /// Makes the next moment with events the current one. Returns its list.
    #[inline(always)]
    fn open_next_moment(&mut self) -> Option<LinkId> {
        let ahead = loop {
            match self.moments.ahead(self.next_moment) {
                Some(ahead) => break ahead,
                None if self.turn_page() => {}
                None => return None,
            }
        };
        let moment = self.next_moment + ahead;
        self.next_moment = moment + 1;
        self.moments.take(moment)
    }

    /// Moves a list to `current`, and sorts that.
    #[inline(never)]
    fn sort_moment(&mut self, mut list: Option<LinkId>) {
        while let Some(link) = list {
            let Link { entry, next } = self.lists.remove(link);
            self.current.push(entry);
            list = next;
        }
        // Most events were added in their order.
        if !self.current.is_sorted_by_key(|entry| Reverse(entry.key())) {
            self.current.sort_unstable_by_key(|entry| Reverse(entry.key()));
        }
    }

    /// Opens the next page with events, and sorts these into its moments. Returns whether there is one.
    #[cold]
    fn turn_page(&mut self) -> bool {
        let near = self.pages.ahead(self.page + 1).map(|ahead| self.page + 1 + ahead);
        let far = self.far.peek().map(|Reverse(entry)| entry.page());
        let Some(page) = near.into_iter().chain(far).min() else { return false };
        (self.page, self.next_moment) = (page, page << PAGE_SHIFT);
        let mut list = if near == Some(page) { self.pages.take(page) } else { None };
        while let Some(id) = list {
            let link = self.lists.get_mut(id);
            list = std::mem::replace(&mut link.next, self.moments.put(link.entry.moment(), id));
        }
        // Events that were beyond the calendar may now be within it.
        while let Some(Reverse(entry)) = self.far.peek()
            && entry.page() - page < PLACES
        {
            let Some(Reverse(entry)) = self.far.pop() else { unreachable!("it was there") };
            self.store(entry);
        }
        true
    }

    /// The number of events.
    pub fn len(&self) -> usize {
        self.current.len() + self.late.len() + self.lists.len + self.far.len()
    }

    /// Whether there are no events.
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn events_come_by_time_class_and_insertion() {
        let mut queue = Queue::default();
        let at = Time::from_nanos;
        queue.push(at(2), 0, "later");
        queue.push(at(1), 3, "second class, first in");
        queue.push(at(1), 3, "second class, second in");
        queue.push(at(1), 0, "first class");
        let mut order = Vec::new();
        while let Some((time, event)) = queue.pop_before(at(3)) {
            order.push((time.nanos(), event));
        }
        let expected =
            [(1, "first class"), (1, "second class, first in"), (1, "second class, second in"), (2, "later")];
        assert_eq!(order, expected);
    }

    /// A quadratic queue would take minutes.
    #[test]
    fn a_burst_at_one_instant_is_fast() {
        const MANY: u64 = 300_000;
        let mut queue = Queue::default();
        queue.push(Time::from_nanos(7), 0, 0);
        assert_eq!(queue.pop_before(Time::from_nanos(8)), Some((Time::from_nanos(7), 0)));
        for number in 1..=MANY {
            queue.push(Time::from_nanos(7), (number % 2) as u8, number);
        }
        let popped: Vec<u64> =
            std::iter::from_fn(|| queue.pop_before(Time::from_nanos(8)).map(|(_, n)| n)).collect();
        assert!(popped.iter().copied().eq((2..=MANY).step_by(2).chain((1..=MANY).step_by(2))));
    }

    #[test]
    fn an_event_at_the_end_is_not_before_it() {
        let mut queue = Queue::default();
        queue.push(Time::from_nanos(5), 0, ());
        assert_eq!(queue.pop_before(Time::from_nanos(5)), None);
        assert_eq!(queue.len(), 1);
        assert!(queue.pop_before(Time::from_nanos(6)).is_some());
        assert!(queue.is_empty());
    }

    proptest::proptest! {
        /// Random pushes and pops, near and far in time, compared with a sorted list.
        #[test]
        fn it_agrees_with_a_sorted_list(
            steps in proptest::collection::vec(
                (proptest::option::weighted(0.6, (0_u32..9, 0_u64..100_000_000, 0_u8..16)), 0_u64..40), 0..400),
        ) {
            let (mut queue, mut list, mut now) = (Queue::default(), Vec::new(), 0);
            for (number, (push, ahead)) in (0_u64..).zip(steps) {
                match push {
                    Some((magnitude, after, class)) => {
                        let time = now + after % 10_u64.pow(magnitude) * 50;
                        queue.push(Time::from_nanos(time), class, number);
                        list.push((time, class, number));
                        list.sort_unstable();
                    }
                    None => {
                        let end = now + (1 << ahead) / 2;
                        let expected = list.first().copied().filter(|(time, ..)| *time < end);
                        let popped = queue.pop_before(Time::from_nanos(end));
                        proptest::prop_assert_eq!(
                            popped.map(|(time, number)| (time.nanos(), number)),
                            expected.map(|(time, _, number)| (time, number))
                        );
                        match expected {
                            Some((time, ..)) => {
                                now = time;
                                list.remove(0);
                            }
                            None => now = end.min(list.first().map_or(end, |(time, ..)| *time)),
                        }
                    }
                }
                proptest::prop_assert_eq!(queue.len(), list.len());
            }
        }

        #[test]
        fn it_agrees_with_a_stable_sort(events in proptest::collection::vec((0_u64..50, 0_u8..16), 0..200)) {
            let mut queue = Queue::default();
            for (number, &(time, class)) in events.iter().enumerate() {
                queue.push(Time::from_nanos(time), class, number);
            }
            let mut sorted: Vec<usize> = (0..events.len()).collect();
            sorted.sort_by_key(|&number| events[number]);
            let popped: Vec<usize> =
                std::iter::from_fn(|| queue.pop_before(Time::from_nanos(50)).map(|(_, n)| n)).collect();
            proptest::prop_assert_eq!(popped, sorted);
        }
    }
}
