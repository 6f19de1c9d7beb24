//! The commands that a leader was given, and whose clients wait for an answer.

use crate::command::Command;
use crate::log::{Applied, FIRST_SUBMITTED};
use squall_core::ids::RequestId;
use squall_core::replica::{Effect, Effects, Refusal};
use squall_core::time::{Duration, LocalTime};
use std::collections::BTreeMap;

/// A leader with this many recent commands that it has not applied is busy.
///
/// Squall's clients never slow down, and a plain Raft leaves it to the server around it to turn them away.
const MOST_WAITING: usize = 64;

/// A command is recent for this long. A Raft may drop commands, and those must not keep it busy.
const RECENT: Duration = Duration::from_secs(1);

/// The requests that a node has submitted to its Raft and not applied.
pub(crate) struct Clients {
    /// By serial number, each with the time at which it was submitted.
    waiting: BTreeMap<u64, (RequestId, LocalTime)>,
    last_serial: u64,
}

impl Clients {
    /// Serial numbers begin after `offset`, which has to be far from that of other nodes.
    pub(crate) const fn new(offset: u64) -> Self {
        Self { waiting: BTreeMap::new(), last_serial: FIRST_SUBMITTED + offset }
    }

    /// The text to submit for a request. Refuses the request if the leader is busy.
    pub(crate) fn admit(
        &mut self,
        request: RequestId,
        data: &[u8],
        now: LocalTime,
        out: &mut Effects,
    ) -> Option<String> {
        if self.waiting.values().nth_back(MOST_WAITING - 1).is_some_and(|(_, at)| now.since(*at) < RECENT) {
            out.push(Effect::Refuse { request, reason: Refusal::Busy });
            return None;
        }
        self.last_serial += 1;
        self.waiting.insert(self.last_serial, (request, now));
        Some(Command::text(out.status.term, self.last_serial, data))
    }

    /// Ties a request to the entry that is about to be applied, so that the host answers it.
    pub(crate) fn note_applied(&mut self, &Applied { serial, index, term }: &Applied, out: &mut Effects) {
        if let Some((request, _)) = self.waiting.remove(&serial) {
            out.push(Effect::Accepted { request, index, term });
        }
    }
}
