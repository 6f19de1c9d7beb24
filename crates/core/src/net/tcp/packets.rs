//! What a link does to the packets of TCP.

use crate::ids::Address;
use crate::net::{LinkId, Network, link_stream};
use crate::plan::FrameFault;
use crate::rng::{Expansion, Rate};
use crate::time::Duration;

/// What a packet carries.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Packet {
    /// Bytes of messages.
    Data,
    /// Only an acknowledgement, or part of a handshake.
    Control,
}

/// Why a link has lost a packet.
#[derive(Clone, Copy, Debug)]
pub(crate) enum PacketLoss {
    Cut,
    /// By the link's own rate of loss.
    Setting,
    Fault(FrameFault),
}

impl Network {
    /// Whether every packet gets through a link.
    #[inline]
    pub(crate) fn is_lossless(&self, id: LinkId) -> bool {
        let link = &self.links[id.0 as usize];
        self.models[link.model as usize].loss == Rate::ZERO && (link.faults == 0 || !self.has_lossy_fault(id))
    }

    #[cold]
    fn has_lossy_fault(&self, id: LinkId) -> bool {
        let loses_packets = |fault: &FrameFault| self.transport.packet_loss(*fault).is_some();
        self.is_cut(id) || self.frame_faults.on_link(id).iter().any(loses_packets)
    }

    /// Random words for any number of packets. The link draws as many for them as for one message.
    pub(crate) fn words_for_packets(&mut self, from: Address, to: Address) -> Expansion {
        let seed = self.seed;
        let stream =
            self.link_mut(from, to).stream.get_or_insert_with(|| link_stream(seed, "link", (from, to)));
        Expansion::new(stream.words::<4>()[0])
    }

    /// Decides whether a link loses a packet.
    #[inline]
    pub(crate) fn loses_packet(
        &self,
        id: LinkId,
        packet: Packet,
        words: &mut Expansion,
    ) -> Option<PacketLoss> {
        let link = &self.links[id.0 as usize];
        if link.cuts > 0 {
            return Some(PacketLoss::Cut);
        }
        if self.models[link.model as usize].loss.hits(words.word()) {
            return Some(PacketLoss::Setting);
        }
        if link.faults == 0 {
            return None;
        }

        let hits = |fault: &FrameFault| {
            self.transport.packet_loss(*fault).is_some_and(|rate| rate.hits(words.word()))
        };
        // `Corrupt` changes the bytes of messages, so it spares packets without any.
        let applies =
            |fault: &FrameFault| packet == Packet::Data || !matches!(fault, FrameFault::Corrupt(..));
        self.frame_faults.on_link(id).iter().copied().filter(applies).find(hits).map(PacketLoss::Fault)
    }

    /// The time that a packet typically takes on a link, with the delays of its faults.
    pub(crate) fn packet_latency(&self, id: LinkId) -> Duration {
        let mut latency = self.median_latency(id);
        for fault in self.frame_faults.on_link(id) {
            if let FrameFault::Delay(by) = fault {
                latency = latency.saturating_add(crate::net::median(by));
            }
        }
        latency
    }
}
