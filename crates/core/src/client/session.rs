//! A client's session with the cluster (Raft thesis, section 6.3).
//!
//! The client opens a session before its first operation, and numbers its operations in it. An operation may
//! then be sent any number of times, to any node, and takes effect at most once. Several operations may be in
//! progress, so each names the lowest number that the client still waits for.
//!
//! The cluster may drop a session that was unused for long. Then the client can't know whether an operation
//! took effect: it ends as unknown, and the next one opens a new session. If the answer to a registration is
//! lost, nobody uses that session and it is dropped in time.

use super::request::{Errand, RequestState};
use super::{Client, Timer};
use crate::ids::{CommandId, OperationId, Serial, SessionId};
use crate::net::Wire;
use crate::rpc::store::{Command, Ticket};
use crate::trace::{Observer, Operation, Outcome};

/// A client's session, or its attempt to open one.
#[derive(Clone, Debug, Default)]
pub(super) struct SessionState {
    /// The session, and the number of the last command in it.
    current: Option<(SessionId, Serial)>,
    /// The registration in progress.
    registration: Option<RequestState>,
    /// Number of registrations begun.
    registrations: u32,
}

impl SessionState {
    /// The registration with this number, if it is in progress.
    pub(super) fn registration(&mut self, number: u32) -> Option<&mut RequestState> {
        self.registration.as_mut().filter(|_| number == self.registrations)
    }
}

impl Client<'_> {
    /// Sends a new operation in the session, or makes it wait for one.
    pub(super) fn send_in_session<O: Observer>(&mut self, at: usize, wire: &mut Wire<'_, O>) {
        if self.session.current.is_some() {
            return self.send_numbered(at, wire);
        }
        self.open[at].state.waits_since = wire.trace.current();
        if self.session.registration.is_none() {
            self.register(wire);
        }
    }

    /// Numbers an operation and sends it.
    fn send_numbered<O: Observer>(&mut self, at: usize, wire: &mut Wire<'_, O>) {
        let Some((session, last)) = &mut self.session.current else { return };
        *last = last.next();
        let open = &mut self.open[at];
        open.command = Some(CommandId { session: *session, serial: *last });
        let errand = Errand::Operation(open.operation);
        self.send_request(errand, wire);
    }

    /// Requests a session. It is given up after the same time as an operation.
    fn register<O: Observer>(&mut self, wire: &mut Wire<'_, O>) {
        self.session.registrations += 1;
        self.session.registration = Some(RequestState::default());
        let errand = Errand::Registration(self.session.registrations);
        self.timers.push((wire.now + self.model.timeout, Timer::Deadline(errand)));
        self.send_request(errand, wire);
    }

    /// Ends a registration that timed out, and begins another one if an operation waits for it.
    pub(super) fn retry_registration<O: Observer>(&mut self, wire: &mut Wire<'_, O>) {
        self.end_registration();
        if self.open.iter().any(|open| open.command.is_none()) {
            self.register(wire);
        }
    }

    fn end_registration(&mut self) {
        if let Some(state) = self.session.registration.take() {
            self.forget_calls(&state);
        }
    }

    /// Takes over a new session and sends the operations that waited for it.
    pub(super) fn begin_session<O: Observer>(&mut self, session: SessionId, wire: &mut Wire<'_, O>) {
        self.end_registration();
        self.session.current = Some((session, Serial::ZERO));

        // Sending may end an operation, if all breakers are open and it may not be retried.
        let waiting = self.open.iter().filter(|open| open.command.is_none()).map(|open| open.operation);
        for operation in waiting.collect::<Vec<_>>() {
            if let Some(at) = self.position(operation) {
                self.send_numbered(at, wire);
            }
        }
    }

    /// Ends an operation whose session was dropped by the cluster. Nobody knows whether it took effect.
    pub(super) fn lose_session<O: Observer>(&mut self, operation: OperationId, wire: &mut Wire<'_, O>) {
        let left =
            self.position(operation).and_then(|at| self.open[at].command).map(|command| command.session);
        self.session.current.take_if(|(session, _)| Some(*session) == left);
        self.end(operation, Outcome::Unknown, wire);
    }

    /// A numbered operation, with the lowest number that the client still waits for in this session.
    pub(super) fn session_command(&self, command: CommandId, request: Operation) -> Command {
        let mut numbers = self.open.iter().filter_map(|open| open.command);
        let lowest = numbers.find(|other| other.session == command.session);
        let awaited = lowest.map_or(command.serial, |lowest| lowest.serial);
        Command::InSession(Ticket { command, awaited }, request)
    }
}
