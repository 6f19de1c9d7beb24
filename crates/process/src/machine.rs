//! Turns the effects of a child into those of a replica.
//!
//! The state machine is Squall's, so the contents of snapshots never reach the child. It names a snapshot by
//! its index, and the contents stay here and travel with the messages that name them.

use crate::message::Message;
use crate::protocol::{self, unhex};
use crate::requests::{Receipt, Requests};
use squall_core::ids::{Index, NodeId, NodeSet, Term, WriteId};
use squall_core::replica::{
    Boot, Bytes, Connection, Effect, EffectCheck, Effects, Entry, EntryKind, HardState, Members, ReadRight,
    Refusal, Snapshot, Write,
};
use squall_core::time::LocalTime;
use std::collections::BTreeMap;

/// The disk, snapshots and connections of one node. Each error says why an effect is impossible.
pub(crate) struct Machine {
    id: NodeId,
    voters: NodeSet,
    check: EffectCheck,
    written: WriteId,
    durable: WriteId,
    /// The last write before the latest sync.
    synced: WriteId,
    /// Those that the node has booted from, taken or received.
    snapshots: BTreeMap<Index, Snapshot>,
    /// The snapshot on its disk at the boot, as long as the state machine has not changed.
    booted_from: Option<Index>,
    /// The term of the snapshot that is being taken.
    taking: Option<Term>,
    booted: LocalTime,
    connections: BTreeMap<NodeId, Connection>,
    pub(crate) requests: Requests,
}

impl Machine {
    pub(crate) fn new(boot: &Boot<'_>, members: &Members) -> Self {
        Self {
            id: boot.id,
            voters: members.voters,
            check: EffectCheck::new(boot.recovered),
            written: WriteId::ZERO,
            durable: WriteId::ZERO,
            synced: WriteId::ZERO,
            snapshots: boot
                .recovered
                .snapshot
                .iter()
                .map(|snapshot| (snapshot.index, snapshot.clone()))
                .collect(),
            booted_from: boot.recovered.snapshot.as_ref().map(|snapshot| snapshot.index),
            taking: None,
            booted: boot.now,
            connections: BTreeMap::new(),
            requests: Requests::new(boot.id, boot.now),
        }
    }

    /// Whether the node waits for a sync or a snapshot.
    pub(crate) fn is_blocked(&self) -> bool {
        self.durable < self.synced || self.taking.is_some()
    }

    pub(crate) fn is_alone(&self) -> bool {
        self.voters.len() == 1
    }

    pub(crate) fn last(&self) -> Index {
        self.check.last()
    }

    pub(crate) fn persisted(&mut self, write: WriteId) {
        self.durable = write;
    }

    pub(crate) fn snapshot_taken(&mut self, index: Index, data: &[u8]) {
        let term = self.taking.take().expect("the node has asked for it");
        self.snapshots.insert(index, Snapshot { index, term, membership: None, data: data.to_vec() });
    }

    pub(crate) fn snapshot_received(&mut self, snapshot: Snapshot) {
        self.snapshots.insert(snapshot.index, snapshot);
    }

    pub(crate) fn connection(&mut self, peer: NodeId) -> &mut Connection {
        self.connections.entry(peer).or_insert_with(|| Connection::new(self.booted))
    }

    /// The size of the snapshot that an effect copies, if any.
    pub(crate) fn snapshot_bytes(&self, effect: &protocol::Effect) -> usize {
        use protocol::Effect::{RestoreSnapshot, SaveSnapshot, Send};
        match *effect {
            Send { snapshot: Some(index), .. } | SaveSnapshot { index } | RestoreSnapshot { index } => {
                self.snapshot(index).map_or(0, |snapshot| snapshot.data.len())
            }
            _ => 0,
        }
    }

    pub(crate) fn carry_out(&mut self, effect: protocol::Effect, out: &mut Effects) -> Result<(), String> {
        use protocol::Effect as Asked;
        let at = |index: u32| Index(index.into());
        match effect {
            Asked::Send { to, term, means, body, snapshot } => {
                let to = self.voter(to)?;
                if to == self.id {
                    return Err(
                        "it sends a message to itself; hand such a message over in the adapter".into()
                    );
                }
                let snapshot = snapshot.map(|index| self.snapshot(index).cloned()).transpose()?;
                let mark = self.connection(to).send();
                let receipts = self.requests.receipts_for(to, means);
                let (kind, payload) = Message { mark, snapshot, body, receipts }.encode(term, means, out);
                out.push(Effect::Send { to, kind, payload, after: None });
            }
            Asked::SaveTerm { term, vote } => {
                let state = HardState { term: Term(term.into()), vote: self.optional_voter(vote)? };
                self.write(Write::HardState(state), out)?;
            }
            Asked::Append { index, term, command, request } => {
                self.write(
                    Write::Append { first: at(index), entries: entry(index, term, command, out)? },
                    out,
                )?;
                if let Some(request) = request.and_then(|number| self.requests.own(number)) {
                    out.push(Effect::Accepted { request, index: at(index), term: Term(term.into()) });
                } else {
                    self.requests.keep(request.map(|request| Receipt { request, index, term }));
                }
            }
            Asked::Truncate { index } => self.write(Write::TruncateFrom(at(index)), out)?,
            Asked::Compact { index } => self.write(Write::CompactTo(at(index)), out)?,
            Asked::Sync => self.synced = self.written,
            Asked::Apply { index, term, command } => {
                if let Some(request) = self.requests.forwarded_as(index, term) {
                    out.push(Effect::Accepted { request, index: at(index), term: Term(term.into()) });
                }
                self.apply(at(index), entry(index, term, command, out)?, out)?
            }
            Asked::Refuse { request } => {
                // Only the node that a client has asked can answer it.
                let Some(request) = self.requests.own(request) else { return Ok(()) };
                let hint = out.status.leader;
                let reason = if hint == Some(self.id) { Refusal::Busy } else { Refusal::NotLeader { hint } };
                out.push(Effect::Refuse { request, reason });
            }
            Asked::Serve { request, index } => {
                let Some(request) = self.requests.own(request) else { return Ok(()) };
                out.push(Effect::Serve { request, at: at(index), right: ReadRight::Index });
            }
            Asked::TakeSnapshot { index, term } => {
                self.taking = Some(Term(term.into()));
                self.push(Effect::TakeSnapshot { at: at(index) }, out)?;
            }
            Asked::SaveSnapshot { index } => {
                let Snapshot { index, term, ref data, .. } = *self.snapshot(index)?;
                let (membership, data) = (out.bytes(&[]), out.bytes(data));
                self.write(Write::Snapshot { index, term, membership, data }, out)?;
            }
            // Libraries load their snapshot when they start, which the host has done already.
            Asked::RestoreSnapshot { index } if self.booted_from.take() == Some(at(index)) => {}
            Asked::RestoreSnapshot { index } => {
                let Snapshot { index, term, ref data, .. } = *self.snapshot(index)?;
                let data = out.bytes(data);
                out.status.commit = index;
                self.push(Effect::RestoreSnapshot { index, term, data }, out)?;
            }
        }
        Ok(())
    }

    pub(crate) fn optional_voter(&self, id: Option<u32>) -> Result<Option<NodeId>, String> {
        id.map(|id| self.voter(id)).transpose()
    }

    fn voter(&self, id: u32) -> Result<NodeId, String> {
        let voter = self.voters.iter().find(|voter| voter.0 == id);
        voter.ok_or_else(|| format!("it names node {id}, which is not among `voters`; nobody is `null`"))
    }

    fn snapshot(&self, index: u32) -> Result<&Snapshot, String> {
        let snapshot = self.snapshots.get(&Index(index.into()));
        snapshot.ok_or_else(|| {
            format!("it names a snapshot at entry {index}, but has neither taken nor received one")
        })
    }

    fn apply(&mut self, index: Index, entries: Bytes, out: &mut Effects) -> Result<(), String> {
        if index > self.last() {
            return Err(format!("it applies entry {index}, but its log has {}", self.check.extent()));
        }
        self.booted_from = None;
        out.status.commit = out.status.commit.max(index);
        self.push(Effect::Apply { first: index, entries }, out)
    }

    fn write(&mut self, write: Write, out: &mut Effects) -> Result<(), String> {
        self.written = self.written.next();
        self.push(Effect::Persist { id: self.written, write }, out)
    }

    fn push(&mut self, effect: Effect, out: &mut Effects) -> Result<(), String> {
        self.check.follow(&effect, out)?;
        out.push(effect);
        Ok(())
    }
}

/// An entry in wire form.
fn entry(index: u32, term: u32, command: Option<String>, out: &mut Effects) -> Result<Bytes, String> {
    let data = unhex(&command.unwrap_or_default()).ok_or_else(|| {
        format!("entry {index} has a command that no client proposed; the library's own entries have \"\"")
    })?;
    let kind = if data.is_empty() { EntryKind::NoOp } else { EntryKind::Command };
    Ok(out.write(|buffer| Entry { term: Term(term.into()), kind, data: &data }.encode(buffer)))
}
