//! A pool for the frames in flight, with reused buffers. A frame is a message in its encoded form.

use super::LinkId;
use crate::ids::{Address, CallId, RecordId};
use crate::replica::Class;
use crate::rpc::Integrity;
use crate::rpc::frame::{self, Header};
use crate::trace::Body;

/// The place of a frame in the pool.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Slot(u32);

impl Slot {
    #[inline]
    pub(super) const fn place(self) -> usize {
        self.0 as usize
    }
}

/// A message in flight.
#[derive(Clone, Debug)]
pub struct Frame {
    /// The encoded message. The tag may be missing (zeroes) while it is intact.
    pub bytes: Vec<u8>,
    /// The sending end of the link.
    pub from: Address,
    /// The receiving end of the link.
    pub to: Address,
    /// The kind of message, as sent.
    pub kind: u8,
    /// The call it belongs to, as sent.
    pub call: CallId,
    /// The hash of its payload.
    pub hash: u64,
    /// Whether the bytes are still what the sender wrote.
    pub intact: bool,
    /// The link that it is on.
    pub link: LinkId,
    /// The record of its sending; `None` before.
    pub sent: Option<RecordId>,
    /// Its class, if the sender knew it. The receiver of an intact message would find the same.
    pub class: Option<Class>,
}

impl Frame {
    /// The record of its delivery.
    #[inline(always)]
    pub fn delivered(&self) -> Body {
        Body::Delivered {
            from: self.from,
            kind: self.kind,
            call: self.call,
            bytes: self.bytes.len() as u32,
            hash: self.hash,
        }
    }
}

/// All frames in flight.
#[derive(Clone, Debug, Default)]
pub struct Frames {
    frames: Vec<Frame>,
    free: Vec<Slot>,
    /// The integrity check of all frames.
    pub integrity: Integrity,
}

impl Frames {
    /// An empty pool.
    pub fn new(integrity: Integrity) -> Self {
        Self { integrity, ..Self::default() }
    }

    /// Takes a place for a new frame. Its buffer may hold old bytes.
    #[inline(always)]
    pub fn take(&mut self, from: Address, to: Address, kind: u8, call: CallId) -> Slot {
        let Some(slot) = self.free.pop() else { return self.grow(from, to, kind, call) };
        let frame = &mut self.frames[slot.0 as usize];
        (frame.from, frame.to, frame.kind, frame.call) = (from, to, kind, call);
        (frame.sent, frame.class, frame.intact) = (None, None, true);
        slot
    }

    #[cold]
    fn grow(&mut self, from: Address, to: Address, kind: u8, call: CallId) -> Slot {
        let slot = Slot(u32::try_from(self.frames.len()).expect("fewer than 2^32 frames on their way"));
        self.frames.push(Frame {
            bytes: Vec::new(),
            from,
            to,
            kind,
            call,
            hash: 0,
            intact: true,
            link: LinkId::default(),
            sent: None,
            class: None,
        });
        slot
    }

    /// Encodes a message and returns its place and length. The tag is left to [`Frames::seal`], because
    /// nobody reads that of an intact frame; debug builds write it at once and check it on arrival.
    #[inline(always)]
    pub fn lay_out(&mut self, header: &Header, payload: &[u8], hash: u64) -> (Slot, u32) {
        let slot = self.take(header.from, header.to, header.kind, header.call);
        let frame = &mut self.frames[slot.0 as usize];
        frame::lay_out(header, payload, &self.integrity, &mut frame.bytes);
        frame.hash = hash;
        let bytes = frame.bytes.len() as u32;
        if cfg!(debug_assertions) {
            self.seal(slot);
        }
        (slot, bytes)
    }

    /// Writes the tag of an intact frame, before something changes it.
    #[cold]
    pub fn seal(&mut self, slot: Slot) {
        let frame = &mut self.frames[slot.0 as usize];
        if frame.intact {
            frame::seal(&self.integrity, &mut frame.bytes);
        }
    }

    /// Copies a frame to a new place.
    pub fn duplicate(&mut self, slot: Slot) -> Slot {
        let Frame { from, to, kind, call, .. } = *self.get(slot);
        let copy = self.take(from, to, kind, call);
        // `clone_from` reuses the buffer of the new place.
        let mut bytes = std::mem::take(&mut self.get_mut(copy).bytes);
        bytes.clone_from(&self.get(slot).bytes);
        *self.get_mut(copy) = Frame { bytes, ..*self.get(slot) };
        copy
    }

    /// The frame at this place.
    #[inline]
    pub fn get(&self, slot: Slot) -> &Frame {
        &self.frames[slot.0 as usize]
    }

    /// The frame at this place.
    #[inline]
    pub fn get_mut(&mut self, slot: Slot) -> &mut Frame {
        &mut self.frames[slot.0 as usize]
    }

    /// Frees the place of a frame.
    #[inline]
    pub fn release(&mut self, slot: Slot) {
        self.free.push(slot);
    }
}
