//! The state machine: a key-value store and the sessions of its clients.
//!
//! Its encoding for snapshots is canonical: equal states give equal bytes, so the checkers can compare
//! snapshots of different nodes. The fate of each command is recorded only if clients may send one twice
//! (`Setup::clients_repeat`).

use super::sessions::{Admission, Sessions};
use super::store::Store;
use crate::ids::{CommandId, Index, NodeId, OperationId, SessionId};
use crate::net::Wire;
use crate::replica::Bug;
use crate::rpc::store::{Command, Reply, Ticket, decode_command};
use crate::trace::{Body, Digest, Disowned, Observer, Operation, Outcome};

/// Depends on nothing but the entries applied to it, unless it drops writes.
#[derive(Clone, Debug, Default)]
pub(super) struct StateMachine {
    store: Store,
    sessions: Sessions,
    /// The maximum number of sessions, equal on all nodes.
    most_sessions: u32,
    bug: Option<Bug>,
    /// Whether a fault makes it drop writes.
    pub(super) drops_writes: bool,
}

/// The effect of applying an entry.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Applied {
    /// The entry has no valid command.
    Nothing,
    /// A session was opened, and perhaps another one dropped for it.
    Opened { session: SessionId, dropped: Option<SessionId> },
    /// The operation was executed.
    Executed { operation: Operation, command: Option<CommandId>, outcome: Outcome },
    /// The command was executed before, with this outcome.
    Repeated { command: CommandId, outcome: Outcome },
    /// The command was not executed and never will be.
    Disowned { command: CommandId, why: Disowned },
}

impl StateMachine {
    pub(super) fn new(most_sessions: u32, bug: Option<Bug>) -> Self {
        Self { most_sessions, bug, ..Self::default() }
    }

    /// Appends the encoded state to `buffer`.
    pub(super) fn write_to(&self, buffer: &mut Vec<u8>) {
        self.sessions.encode(buffer);
        self.store.write_to(buffer);
    }

    /// Replaces the state by an encoded one. Invalid parts are left out.
    /// [`Bug::SnapshotMerged`]: keys that it lacks stay.
    pub(super) fn read_from(&mut self, bytes: &[u8]) {
        let (sessions, rest) = Sessions::decode(bytes).unwrap_or_default();
        self.sessions = sessions;
        let older = std::mem::replace(&mut self.store, Store::read_from(rest));
        if self.bug == Some(Bug::SnapshotMerged) {
            self.store.merge(&older);
        }
    }

    /// Applies the entry at `index`.
    #[inline(always)]
    pub(super) fn apply(&mut self, index: Index, bytes: &[u8]) -> Applied {
        let Some((command, value)) = decode_command(bytes) else { return Applied::Nothing };
        let (command, operation) = match command {
            Command::Plain(operation) => (None, operation),
            Command::Register => return self.open_session(index),
            Command::InSession(ticket, operation) => match self.admit(&ticket, index) {
                Ok(()) => (Some(ticket.command), operation),
                Err(instead) => return instead,
            },
        };
        let outcome = if self.drops_writes {
            self.pretend(operation)
        } else {
            self.store.apply(index, operation, value)
        };
        if let Some(command) = command {
            self.sessions.keep(command, outcome);
        }
        Applied::Executed { operation, command, outcome }
    }

    /// The outcome that an operation would have. Nothing is stored.
    #[cold]
    fn pretend(&self, operation: Operation) -> Outcome {
        let mut outcome = self.store.read(operation.key());
        if let Outcome::Done { previous, written, .. } = &mut outcome {
            *written = match operation {
                Operation::Get { .. } => false,
                Operation::Put { .. } | Operation::Delete { .. } => true,
                Operation::Cas { expected, .. } => expected == *previous,
            };
        }
        outcome
    }

    fn open_session(&mut self, index: Index) -> Applied {
        let dropped = self.sessions.open(index, self.most_sessions);
        Applied::Opened { session: SessionId(index.0), dropped }
    }

    /// Whether to execute a command in a session. If not, returns what happens instead.
    fn admit(&mut self, ticket: &Ticket, index: Index) -> Result<(), Applied> {
        let command = ticket.command;
        match self.sessions.admit(ticket, index) {
            Admission::NoSession => Err(Applied::Disowned { command, why: Disowned::NoSession }),
            Admission::NotAwaited => Err(Applied::Disowned { command, why: Disowned::NotAwaited }),
            Admission::Repeated(outcome) if self.answers_from_sessions() => {
                Err(Applied::Repeated { command, outcome })
            }
            Admission::New | Admission::Repeated(_) => Ok(()),
        }
    }

    /// The outcome of reading a key.
    pub(super) fn read(&self, key: u32) -> Outcome {
        self.store.read(key)
    }

    /// Whether a repeated command is answered from its session: always (Raft thesis, section 6.3).
    /// [`Bug::NoSessions`]: it is executed again.
    fn answers_from_sessions(&self) -> bool {
        self.bug != Some(Bug::NoSessions)
    }

    /// The hash of all keys, values and sessions.
    pub(super) fn hash(&self) -> u64 {
        if self.sessions == Sessions::default() {
            return self.store.hash();
        }
        let mut all = Digest::default();
        all.fold(&[self.store.hash()]);
        self.sessions.fold_into(&mut all);
        all.value() as u64
    }
}

impl Applied {
    /// The reply to the client that waits for this entry.
    pub(super) fn reply(&self) -> Reply {
        match *self {
            Self::Nothing => Reply::Applied(Outcome::Refused),
            Self::Opened { session, .. } => Reply::Registered(session),
            Self::Executed { outcome, .. } | Self::Repeated { outcome, .. } => Reply::Applied(outcome),
            Self::Disowned { why: Disowned::NoSession, .. } => Reply::NoSession,
            Self::Disowned { why: Disowned::NotAwaited, .. } => Reply::Unknown,
        }
    }

    /// The operation, if its outcome says that it wrote.
    #[inline(always)]
    pub(super) fn write(&self) -> Option<Operation> {
        match *self {
            Self::Executed { operation, outcome: Outcome::Done { written: true, .. }, .. } => Some(operation),
            _ => None,
        }
    }

    /// Whether the client gets the outcome of its command.
    pub(super) fn is_done(&self) -> bool {
        !matches!(self, Self::Disowned { .. })
    }

    /// Records the fate of the command.
    #[cold]
    pub(super) fn record<O: Observer>(self, index: Index, node: NodeId, wire: &mut Wire<'_, O>) {
        let body = match self {
            Self::Nothing => return,
            Self::Opened { session, dropped } => Body::SessionOpened { session, dropped },
            Self::Executed { operation, command, .. } => {
                let operation = match operation {
                    Operation::Get { .. } | Operation::Delete { .. } => None,
                    Operation::Put { value, .. } | Operation::Cas { value, .. } => Some(OperationId(value)),
                };
                Body::Executed { index, operation, command }
            }
            Self::Repeated { command, .. } => Body::Repeated { index, command },
            Self::Disowned { command, why } => Body::Disowned { index, command, why },
        };
        wire.trace.effect(node.into(), body);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::ids::Serial;
    use crate::rpc::store::encode_command;
    use proptest::prelude::*;
    use std::collections::BTreeSet;

    fn bytes(command: Command) -> Vec<u8> {
        let mut bytes = Vec::new();
        encode_command(&command, 8, &mut bytes);
        bytes
    }

    /// A command that writes a value of its own.
    fn put(session: u64, serial: u64, awaited: u64) -> Vec<u8> {
        let command = CommandId { session: SessionId(session), serial: Serial(serial) };
        let value = session * 1000 + serial;
        bytes(Command::InSession(
            Ticket { command, awaited: Serial(awaited) },
            Operation::Put { key: 1, value },
        ))
    }

    fn done(previous: Option<u64>, index: u64) -> Outcome {
        Outcome::Done { previous, previous_index: Index(index), written: true }
    }

    #[test]
    fn a_repeated_write_does_not_overwrite_a_later_one() {
        let mut machine = StateMachine::new(10, None);
        let mut apply = |index, command: &[u8]| machine.apply(Index(index), command).reply();
        for index in [1, 2] {
            let session = SessionId(index);
            assert_eq!(apply(index, &bytes(Command::Register)), Reply::Registered(session));
        }
        assert_eq!(apply(3, &put(1, 1, 1)), Reply::Applied(done(None, 0)));
        assert_eq!(apply(4, &put(2, 1, 1)), Reply::Applied(done(Some(1001), 3)));
        assert_eq!(apply(5, &put(1, 1, 1)), Reply::Applied(done(None, 0)), "the first answer is repeated");
        assert_eq!(
            apply(6, &put(2, 2, 2)),
            Reply::Applied(done(Some(2001), 4)),
            "the repetition had no effect"
        );
        assert_eq!(apply(7, &put(2, 1, 1)), Reply::Unknown);
        assert_eq!(apply(8, &put(3, 1, 1)), Reply::NoSession);
    }

    #[test]
    fn the_planted_bug_executes_a_repeated_write_again() {
        let mut machine = StateMachine::new(10, Some(Bug::NoSessions));
        machine.apply(Index(1), &bytes(Command::Register));
        machine.apply(Index(2), &put(1, 1, 1));
        assert_eq!(machine.apply(Index(3), &put(1, 1, 1)).reply(), Reply::Applied(done(Some(1001), 2)));
    }

    #[test]
    fn an_invalid_command_changes_nothing() {
        let mut machine = StateMachine::new(10, None);
        let before = machine.hash();
        assert_eq!(machine.apply(Index(1), b"\xff\xff"), Applied::Nothing);
        assert_eq!(machine.hash(), before);
    }

    #[test]
    fn without_sessions_the_hash_is_that_of_the_store() {
        let mut machine = StateMachine::new(10, None);
        machine.apply(Index(1), &bytes(Command::Plain(Operation::Put { key: 1, value: 5 })));
        assert_eq!(machine.hash(), machine.store.hash());
        machine.apply(Index(2), &bytes(Command::Register));
        assert_ne!(machine.hash(), machine.store.hash());
    }

    proptest! {
                /// For any order of commands and repetitions, while sessions are opened and dropped: each
                /// write takes effect at most once, repeated answers are equal, and two replicas agree, even
                /// if one is restored from a snapshot of the other.
                #[test]
                fn each_command_takes_effect_at_most_once(
            steps in prop::collection::vec((0..8_u8, 1..20_u64, 1..5_u64, 0..4_u64), 0..100)
        ) {
            let mut replicas = [StateMachine::new(3, None), StateMachine::new(3, None)];
            let (mut effects, mut answers) = (BTreeSet::new(), std::collections::BTreeMap::new());
            for (index, (kind, session, serial, awaited)) in (1..).map(Index).zip(steps) {
                let command =
                    if kind == 0 { bytes(Command::Register) } else { put(session, serial, awaited.min(serial)) };
                if kind == 7 {
                    let mut written = Vec::new();
                    replicas[0].write_to(&mut written);
                    replicas[1] = StateMachine::new(3, None);
                    replicas[1].read_from(&written);
                }
                let [applied, other] = replicas.each_mut().map(|replica| replica.apply(index, &command));
                prop_assert_eq!(applied, other);
                if let Applied::Executed { command, .. } = applied {
                    prop_assert!(effects.insert(command), "{command:?} took effect twice");
                }
                if let Applied::Executed { command: Some(command), outcome, .. }
                    | Applied::Repeated { command, outcome } = applied
                {
                    prop_assert_eq!(*answers.entry(command).or_insert(outcome), outcome);
                }
                prop_assert_eq!(replicas[0].hash(), replicas[1].hash());
            }
        }
    }
}
