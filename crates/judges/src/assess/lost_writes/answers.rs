//! The writes that clients know to be done, each with the entry that it took effect by.

use squall_core::collections::IdMap;
use squall_core::ids::{Address, CallId, CommandId, OperationId};
use squall_core::time::Time;
use squall_core::trace::{
    Body, CLIENT_REQUEST, FIRST_CLIENT_KIND, FORWARDED_REPLY, Operation, Outcome, Record,
};
use squall_core::view::EntryId;
use std::collections::BTreeMap;

/// A write whose client got the acknowledgement.
#[derive(Clone, Debug)]
pub(super) struct Write {
    pub(super) operation: OperationId,
    /// When the acknowledgement arrived.
    pub(super) at: Time,
    /// The hash of its command.
    pub(super) content: Option<u64>,
    pub(super) request: Operation,
    /// The entries that answers to its call were about; none if the answer was corrupted or forged.
    entries: Vec<EntryId>,
}

/// A request of a client, or one that a follower forwarded.
#[derive(Clone, Debug, Default)]
struct Call {
    /// The hash of its command, if a client sent it.
    content: Option<u64>,
    /// The entries that were acknowledged for it; several if the request was duplicated.
    entries: Vec<EntryId>,
}

/// Follows acknowledgements from the node that applied an entry to the client. Nothing comes between the
/// records of a step, so one `answering` serves all nodes.
#[derive(Clone, Debug, Default)]
pub(super) struct Answers {
    /// In the order of their acknowledgements.
    pub(super) writes: Vec<Write>,
    /// The open operations that may write.
    open: IdMap<OperationId, Operation>,
    /// By caller and number.
    calls: IdMap<(Address, CallId), Call>,
    /// The entry by which the last applied command took effect.
    applied: Option<EntryId>,
    /// The entries that the next reply acknowledges.
    answering: Vec<EntryId>,
    /// The call of the last reply that reached a client.
    answered: Option<(Address, CallId)>,
    /// The entry that executed each command of a session.
    commands: BTreeMap<CommandId, EntryId>,
    /// All entries that executed an operation, if clients repeat operations.
    executions: IdMap<OperationId, Vec<EntryId>>,
}

impl Answers {
    pub(super) fn take(&mut self, record: &Record) {
        match record.body {
            Body::Invoked { operation, request } if !matches!(request, Operation::Get { .. }) => {
                self.open.insert(operation, request);
            }
            Body::Sent { kind: CLIENT_REQUEST, call, hash, .. } if record.node != Address::CROWD => {
                self.calls.entry((record.node, call)).or_default().content = Some(hash);
            }
            Body::Applied { index, hash, .. } => self.applied = Some(EntryId { index, hash }),
            Body::Executed { operation, command, .. } => self.executed(operation, command),
            Body::Repeated { command, .. } => {
                self.applied = self.commands.get(&command).copied().or(self.applied)
            }
            Body::Acknowledged { .. } => self.answering = Vec::from_iter(self.applied),
            Body::Sent { to, kind: FIRST_CLIENT_KIND.., call, .. } => {
                let entries = std::mem::take(&mut self.answering);
                if !entries.is_empty() && to != Address::CROWD {
                    self.calls.entry((to, call)).or_default().entries.extend(entries);
                }
            }
            Body::Delivered { call, .. } if record.node.as_client().is_some() => {
                self.answered = Some((record.node, call));
            }
            Body::Delivered { kind: FORWARDED_REPLY, call, .. } => {
                self.answering =
                    self.calls.get(&(record.node, call)).map_or(Vec::new(), |it| it.entries.clone());
            }
            Body::Delivered { .. } => self.answering.clear(),
            Body::Returned { operation, outcome } => self.returned(record.time, operation, outcome),
            _ => {}
        }
    }

    /// The entries by which a write took effect. It survives if one of them does.
    pub(super) fn entries<'a>(&'a self, write: &'a Write) -> impl Iterator<Item = EntryId> + 'a {
        write.entries.iter().chain(self.executions.get(&write.operation).into_iter().flatten()).copied()
    }

    fn executed(&mut self, operation: Option<OperationId>, command: Option<CommandId>) {
        let Some(entry) = self.applied else { return };
        self.commands.extend(command.map(|command| (command, entry)));
        if let Some(operation) = operation {
            let entries = self.executions.entry(operation).or_default();
            if !entries.contains(&entry) {
                entries.push(entry);
            }
        }
    }

    fn returned(&mut self, at: Time, operation: OperationId, outcome: Outcome) {
        let request = self.open.remove(&operation);
        let Outcome::Done { written, .. } = outcome else { return };
        let Call { content, entries } =
            self.answered.and_then(|it| self.calls.remove(&it)).unwrap_or_default();
        if let Some(request) = request.filter(|_| written) {
            self.writes.push(Write { operation, at, content, request, entries });
        }
    }
}
