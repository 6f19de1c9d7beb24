//! The contract of validation: the corrupted, forged and misdirected messages that a receiver has to reject.
//!
//! It reads the bytes of an altered message by itself, by the layout that `core/rpc/frame` documents.

use super::defence::Defence;
use super::journal::Rank;
use super::reactions::{Reaction, Reactions};
use squall_core::check::mistake::ModelState;
use squall_core::collections::IdMap;
use squall_core::ids::{Address, RecordId};
use squall_core::plan::{Integrity, Plan};
use squall_core::replica::{Software, Status};
use squall_core::trace::{
    CLIENT_REQUEST, Denial, FIRST_CLIENT_KIND, FORWARDED_REPLY, FORWARDED_REQUEST, Record, Rejection,
};

const MAGIC_AND_VERSION: [u8; 3] = [0x51, 0x53, 1];
const HEADER_BYTES: usize = 32;
const MOST_BYTES: usize = 1 << 20;
const CLIENT_REPLY: u8 = 129;

/// The software of a node, and its status.
type Replica<'a> = (&'a dyn Software, &'a Status);

/// How a message has to be rejected, and why. Reports count the reasons, so the first flaw has to be named.
type Flaw = (Reaction, &'static str);

const FOR_ANY_REASON: Reaction = Reaction::Reject(None);

#[derive(Clone, Debug)]
pub(super) struct Validation {
    /// The id of the cluster.
    pub(super) cluster: u64,
    integrity: Integrity,
    /// The true receiver of each misdirected message, by the record of its sending.
    strays: IdMap<Option<RecordId>, Address>,
}

impl Validation {
    pub(super) fn new(plan: &Plan) -> Self {
        Self { cluster: 0, integrity: plan.cluster.integrity.clone(), strays: IdMap::default() }
    }

    #[inline(always)]
    pub(super) fn has_strays(&self) -> bool {
        !self.strays.is_empty()
    }

    pub(super) fn describe(&self, out: &mut ModelState) {
        let integrity = match self.integrity {
            Integrity::Unchecked => "Unchecked",
            Integrity::Crc32c => "Crc32c",
            Integrity::Keyed { .. } => "Keyed",
        };
        out.setting("integrity", integrity);
    }

    pub(super) fn misdirected(&mut self, sent: Option<RecordId>, receiver: Address) {
        self.strays.insert(sent, receiver);
    }

    /// Only the first copy of a misdirected message is judged, so that it can be forgotten.
    pub(super) fn delivers(&mut self, record: &Record, reactions: &mut Reactions) {
        if self.has_strays() && self.strays.remove(&record.cause).is_some_and(|to| to != record.node) {
            reactions.demand(Defence::Validation(record.node), FOR_ANY_REASON, "it is for another node");
        }
    }

    /// An altered message is delivered over the link `from` a sender `to` a receiver.
    pub(super) fn receives(
        &self,
        (from, to): (Address, Address),
        bytes: &[u8],
        replica: Option<Replica<'_>>,
        reactions: &mut Reactions,
    ) {
        reactions.note(Defence::Validation(to), Rank::Routine, || {
            format!("received a corrupted or forged message of {} bytes from {from}", bytes.len())
        });

        // Its bytes decide, also if it was misdirected: they may now name this receiver.
        reactions.withdraw(FOR_ANY_REASON);
        if let Err((reaction, because)) =
            self.unsealed(bytes).and_then(|bytes| self.examine((from, to), bytes, replica))
        {
            reactions.demand(Defence::Validation(to), reaction, because);
        }
    }

    /// An altered message without its tag.
    fn unsealed<'b>(&self, bytes: &'b [u8]) -> Result<&'b [u8], Flaw> {
        let tag_bytes = match self.integrity {
            Integrity::Unchecked => 0,
            Integrity::Crc32c => 4,
            Integrity::Keyed { .. } => 16,
        };
        require(bytes.len() >= HEADER_BYTES + tag_bytes, reject(Rejection::Length), "it is too short")?;
        require(bytes.len() <= MOST_BYTES, reject(Rejection::TooLong), "it is too long")?;

        let (covered, tag) = bytes.split_at(bytes.len() - tag_bytes);
        let is_sound = match self.integrity {
            Integrity::Unchecked => true,
            Integrity::Crc32c => crc32c::crc32c(covered).to_le_bytes() == tag,
            // No fault knows the key.
            Integrity::Keyed { .. } => false,
        };
        require(is_sound, reject(Rejection::Checksum), "its checksum is wrong")?;
        Ok(covered)
    }

    fn examine(
        &self,
        (from, to): (Address, Address),
        bytes: &[u8],
        replica: Option<Replica<'_>>,
    ) -> Result<(), Flaw> {
        let (header, payload) = bytes.split_at(HEADER_BYTES);
        let (kind, length) = (header[3], (payload.len() as u32).to_le_bytes());
        require(header[..3] == MAGIC_AND_VERSION, reject(Rejection::Magic), "it is of another protocol")?;
        require(header[4..8] == length, reject(Rejection::Length), "its length is wrong")?;

        // For a node the sender is a matter of access rights.
        let misaddressed = reject(Rejection::Address);
        let (foreign, impostor) = match to.as_node() {
            Some(_) => (Reaction::Deny(Denial::Cluster), Reaction::Deny(Denial::Impostor)),
            None => (reject(Rejection::Cluster), misaddressed),
        };
        require(header[8..16] == self.cluster.to_le_bytes(), foreign, "it is of another cluster")?;
        require(from != Address::WORLD, Reaction::Deny(Denial::Stranger), "its sender is unknown")?;
        require(header[16..20] == from.to_wire().to_le_bytes(), impostor, "it names another sender")?;
        require(header[20..24] == to.to_wire().to_le_bytes(), misaddressed, "it names another receiver")?;

        let may_send = match (from.as_node(), to.as_node()) {
            (Some(_), Some(_)) => {
                kind < FIRST_CLIENT_KIND || matches!(kind, FORWARDED_REQUEST | FORWARDED_REPLY)
            }
            (Some(_), None) => kind == CLIENT_REPLY,
            // The rule `access` judges a client that poses as a node.
            (None, _) => kind == CLIENT_REQUEST || kind < FIRST_CLIENT_KIND,
        };
        require(may_send, FOR_ANY_REASON, "its sender may send no such message")?;

        // Only the software knows what makes sense. The contract is that its host heeds that.
        match replica.filter(|_| kind < FIRST_CLIENT_KIND) {
            Some((software, status)) => {
                require(software.examine(kind, payload, status).is_ok(), FOR_ANY_REASON, "it makes no sense")
            }
            None => Ok(()),
        }
    }
}

const fn reject(why: Rejection) -> Reaction {
    Reaction::Reject(Some(why))
}

const fn require(holds: bool, otherwise: Reaction, because: &'static str) -> Result<(), Flaw> {
    if holds { Ok(()) } else { Err((otherwise, because)) }
}
