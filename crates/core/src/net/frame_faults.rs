//! Faults that affect single messages: loss, duplication, delay, corruption, misdirection and replay.
//!
//! Messages on a link are numbered, whatever happens to them. The number selects random words in the link's
//! second stream, one for each kind of fault, whether active or not. If several faults of one kind hit a
//! link, the word expands to one for each, in the order in which they began.

use super::{LinkId, Slot, link_stream};
use crate::collections::IdMap;
use crate::ids::Address;
use crate::plan::{Corruption, FrameFault, Transport};
use crate::rng::{Distribution, Expansion, Stream, below};
use crate::time::Duration;
use std::collections::VecDeque;

/// Number of words for each message in the second stream. More than there are kinds of faults, to leave room
/// for new ones.
const WORDS: u64 = 8;

/// Maximum number of old messages kept for each link that replays them.
const KEPT: usize = 64;

/// What faults do to a message.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct FaultEffects {
    /// Whether it is lost. Then nothing else matters.
    pub lost: bool,
    /// Its delay without faults.
    pub delay: Duration,
    /// Delay added by faults.
    pub delayed: Duration,
    /// The delay of each duplicate, without faults.
    pub again: Vec<Duration>,
    /// How it is corrupted, each with a random word.
    pub changes: Vec<(Corruption, u64)>,
    /// A random word for the wrong receiver, if it is misdirected.
    pub misdirected: Option<u64>,
    /// Old messages to send again, with their delays.
    pub replayed: Vec<(Slot, Duration)>,
    /// Whether to keep it for a replay.
    pub is_kept: bool,
}

/// The active faults of each link.
#[derive(Clone, Debug)]
pub(super) struct FrameFaults {
    seed: u64,
    links: IdMap<LinkId, FaultyLink>,
    /// The faults that have lost, corrupted, misdirected or delayed the last message, each with its delay.
    pub(super) hits: Vec<(FrameFault, Duration)>,
}

#[derive(Clone, Debug, Default)]
struct FaultyLink {
    /// In the order in which they began.
    faults: Vec<FrameFault>,
    /// Made at its first use.
    stream: Option<Stream>,
    /// Messages kept for a replay, the oldest first.
    old: VecDeque<Slot>,
}

impl FaultyLink {
    fn replays(&self) -> bool {
        self.faults.iter().any(|fault| matches!(fault, FrameFault::Replay(_)))
    }
}

impl FrameFaults {
    pub(super) fn new(seed: u64) -> Self {
        Self { seed, links: IdMap::default(), hits: Vec::new() }
    }

    pub(super) fn reseed(&mut self, seed: u64, links: impl Iterator<Item = LinkId>) {
        self.seed = seed;
        for id in links {
            self.links.get_mut(&id).into_iter().for_each(|link| link.stream = None);
        }
    }

    pub(super) fn on_link(&self, id: LinkId) -> &[FrameFault] {
        self.links.get(&id).map_or(&[], |link| &link.faults)
    }

    pub(super) fn add(&mut self, id: LinkId, fault: FrameFault) {
        self.links.entry(id).or_default().faults.push(fault);
    }

    /// Removes a fault. Returns the kept messages that no other fault needs.
    pub(super) fn remove(&mut self, id: LinkId, fault: FrameFault) -> Vec<Slot> {
        let Some(link) = self.links.get_mut(&id) else { return Vec::new() };
        if let Some(place) = link.faults.iter().position(|other| *other == fault) {
            link.faults.remove(place);
        }
        let old = if link.replays() { Vec::new() } else { std::mem::take(&mut link.old).into() };
        if link.faults.is_empty() {
            self.links.remove(&id);
        }
        old
    }

    /// Keeps a message for a replay. Returns the oldest one if there are too many.
    pub(super) fn keep(&mut self, id: LinkId, frame: Slot) -> Option<Slot> {
        let Some(link) = self.links.get_mut(&id) else { return Some(frame) };
        link.old.push_back(frame);
        if link.old.len() > KEPT { link.old.pop_front() } else { None }
    }

    /// Adds to `effects` what faults do to the message with this number. `latency` is that of the link, for
    /// copies.
    pub(super) fn apply(
        &mut self,
        id: LinkId,
        ends: (Address, Address),
        (number, latency): (u64, &Distribution),
        transport: Transport,
        mut effects: FaultEffects,
    ) -> FaultEffects {
        self.hits.clear();
        let Some(link) = self.links.get_mut(&id) else { return effects };
        let stream = link.stream.get_or_insert_with(|| link_stream(self.seed, "frame faults", ends));
        let mut of_kind: [Option<Expansion>; FrameFault::KINDS] = [None; FrameFault::KINDS];
        for fault in &link.faults {
            let kind = fault.kind();
            let words =
                of_kind[kind].get_or_insert_with(|| Expansion::new(stream.at(number * WORDS + kind as u64)));
            let mut words = Expansion::new(words.word());
            let [hit, choice, long] = std::array::from_fn(|_| words.word());
            match *fault {
                // It has had its effect on the packets.
                _ if transport.packet_loss(*fault).is_some() => {}
                FrameFault::Lose(rate) if rate.hits(hit) => {
                    effects.lost = true;
                    self.hits.push((*fault, Duration::ZERO));
                }
                FrameFault::Duplicate(rate) if rate.hits(hit) => effects.again.push(latency.sample(long)),
                FrameFault::Delay(by) => {
                    let delay = by.sample(choice);
                    effects.delayed = effects.delayed.saturating_add(delay);
                    self.hits.push((*fault, delay));
                }
                FrameFault::Corrupt(rate, how) if rate.hits(hit) => {
                    effects.changes.push((how, choice));
                    self.hits.push((*fault, Duration::ZERO));
                }
                FrameFault::Misdirect(rate) if rate.hits(hit) => {
                    effects.misdirected = Some(choice);
                    self.hits.push((*fault, Duration::ZERO));
                }
                FrameFault::Replay(rate) => {
                    effects.is_kept = true;
                    if rate.hits(hit) && !link.old.is_empty() {
                        let old = link.old[below(choice, link.old.len() as u64) as usize];
                        effects.replayed.push((old, latency.sample(long)));
                    }
                }
                _ => {}
            }
        }
        effects
    }
}
