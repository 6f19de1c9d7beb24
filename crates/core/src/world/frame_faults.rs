//! Messages that faults lose, delay, duplicate, replay, misdirect or corrupt on their way.

use super::{Event, World};
use crate::ids::NodeId;
use crate::net::{FaultEffects, Slot, alter};
use crate::plan::Corruption;
use crate::rng::below;
use crate::time::Duration;
use crate::trace::{Body, CorruptionKind, Observer};

impl<O: Observer> World<'_, O> {
    /// Uses tags so short that some corrupted messages pass.
    #[cfg(test)]
    pub(crate) fn weaken_tags(&mut self) {
        self.frames.integrity = crate::rpc::Integrity::Weak;
    }

    /// Sends a message that faults affect. Its duplicates are affected in the same way; replayed messages go
    /// out as they were first sent.
    #[cold]
    pub(super) fn send_with_faults(&mut self, slot: Slot, effects: &FaultEffects) {
        self.report_frame_faults(slot);
        if effects.lost {
            return self.lose_at_random(slot);
        }
        self.report_slow_link(slot, effects.delay);
        for &(old, delay) in &effects.replayed {
            self.send_copy(old, delay, |to, kind| Body::Replayed { to, kind });
        }
        if effects.is_kept {
            let copy = self.frames.duplicate(slot);
            let link = self.frames.get(slot).link;
            if let Some(oldest) = self.network.keep(link, copy) {
                self.frames.release(oldest);
            }
        }
        self.alter(slot, &effects.changes);
        if let Some(word) = effects.misdirected {
            self.misdirect(slot, word);
        }
        if effects.delayed > Duration::ZERO {
            let by_ns = effects.delayed.nanos();
            self.record_fate(slot, |to, kind| Body::Delayed { to, kind, by_ns });
        }
        let arrives = |delay: Duration| delay.saturating_add(effects.delayed);
        let arrival = self.arrival_time(slot, arrives(effects.delay));
        self.push(arrival, Event::Arrival(slot));
        for again in &effects.again {
            self.send_copy(slot, arrives(*again), |to, kind| Body::Duplicated { to, kind });
        }
    }

    /// Corrupts a message. It still counts as intact if the bytes are the same in the end.
    fn alter(&mut self, slot: Slot, changes: &[(Corruption, u64)]) {
        if changes.is_empty() {
            return;
        }
        self.frames.seal(slot);
        let original = self.frames.get(slot).bytes.clone();
        for &(how, word) in changes {
            let count = alter(&mut self.frames.get_mut(slot).bytes, how, word);
            let how = match how {
                Corruption::BitFlip(..) => CorruptionKind::BitFlip,
                Corruption::Truncate => CorruptionKind::Truncate,
                Corruption::Extend => CorruptionKind::Extend,
                Corruption::Garbage => CorruptionKind::Garbage,
            };
            self.record_fate(slot, |to, kind| Body::Corrupted { to, kind, how, count });
        }
        let frame = self.frames.get_mut(slot);
        frame.intact &= frame.bytes == original;
    }

    /// Redirects a message to a random other node, which may be its sender.
    fn misdirect(&mut self, slot: Slot, word: u64) {
        let Some(receiver) = self.frames.get(slot).to.as_node() else { return };
        let others = self.hosts.len() as u64 - 1;
        let chosen = 1 + below(word, others) as u32;
        let instead = NodeId(chosen + u32::from(chosen >= receiver.0));
        self.record_fate(slot, |to, kind| Body::Misdirected { to, kind, instead });
        self.frames.get_mut(slot).to = instead.into();
    }
}
