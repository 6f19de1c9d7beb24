//! Client sessions: a command takes effect once, even if the client sends it twice (Raft thesis, section
//! 6.3).
//!
//! Each client opens a session and numbers its commands in it. The state machine keeps the answers of each
//! session:
//!
//! - Opening a session is a command in the log. The index of that entry is the session's id.
//! - A repeated command is answered from the session and has no effect. A client may have several commands in
//!   progress, so more than the last answer is kept. Each command names the lowest serial number that the
//!   client still waits for; lower answers are deleted, and lower commands are no longer executed.
//! - The number of sessions is bounded. One more session drops the one that was unused for longest, by the
//!   index of its last command. A command of a dropped session is refused: the client can't know whether it
//!   took effect.
//!
//! Only the log decides all this, never a clock. So all replicas agree on the sessions.

use crate::ids::{CommandId, Index, Serial, SessionId};
use crate::rpc::store::Ticket;
use crate::trace::{Digest, Outcome};
use std::collections::VecDeque;

/// All sessions.
///
/// - They are ordered by id.
/// - No two were last used by the same entry.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Sessions {
    sessions: Vec<Session>,
}

/// One client's session.
///
/// - Its answers are ordered by serial number, and none is below `awaited`.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Session {
    id: SessionId,
    last_used: Index,
    /// The lowest serial number for which the client still waits.
    awaited: Serial,
    answers: VecDeque<(Serial, Answer)>,
}

/// The outcome of an executed command.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Answer {
    previous: Option<u64>,
    previous_index: Index,
    written: bool,
}

/// What to do with a command in a session.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Admission {
    /// Execute it.
    New,
    /// It was executed before, with this outcome.
    Repeated(Outcome),
    /// The client no longer waits for it.
    NotAwaited,
    /// The session does not exist.
    NoSession,
}

impl Sessions {
    /// Opens the session of the entry at `index`. If there are more than `most` then, drops the one unused
    /// for longest and returns its id.
    pub(super) fn open(&mut self, index: Index, most: u32) -> Option<SessionId> {
        let oldest = || (0..self.sessions.len()).min_by_key(|place| self.sessions[*place].last_used);
        let place = if self.sessions.len() >= most as usize { oldest() } else { None };
        let dropped = place.map(|place| self.sessions.remove(place).id);
        let (id, awaited) = (SessionId(index.0), Serial::ZERO);
        self.sessions.push(Session { id, last_used: index, awaited, answers: VecDeque::new() });
        dropped
    }

    /// Decides about the command of the entry at `index`. In any case it counts as a use of the session.
    pub(super) fn admit(&mut self, ticket: &Ticket, index: Index) -> Admission {
        let Ticket { command: CommandId { session, serial }, awaited } = *ticket;
        let Some(session) = self.find(session) else { return Admission::NoSession };
        session.last_used = index;
        session.forget_below(awaited);
        if serial < session.awaited {
            return Admission::NotAwaited;
        }
        match session.place(serial) {
            Ok(at) => Admission::Repeated(session.answers[at].1.into()),
            Err(_) => Admission::New,
        }
    }

    /// Keeps the outcome of a command, if its session exists and has no answer for it.
    pub(super) fn keep(&mut self, command: CommandId, outcome: Outcome) {
        let Outcome::Done { previous, previous_index, written } = outcome else { return };
        if let Some(session) = self.find(command.session)
            && let Err(at) = session.place(command.serial)
        {
            session.answers.insert(at, (command.serial, Answer { previous, previous_index, written }));
        }
    }

    fn find(&mut self, id: SessionId) -> Option<&mut Session> {
        let at = self.sessions.binary_search_by_key(&id, |session| session.id).ok()?;
        self.sessions.get_mut(at)
    }

    /// Adds all sessions to a digest.
    pub(super) fn fold_into(&self, digest: &mut Digest) {
        for Session { id, last_used, awaited, answers } in &self.sessions {
            digest.fold(&[id.0, last_used.0, awaited.0, answers.len() as u64]);
            for (serial, answer) in answers {
                digest.fold(&[
                    serial.0,
                    answer.flags(),
                    answer.previous.unwrap_or(0),
                    answer.previous_index.0,
                ]);
            }
        }
    }
}

impl Session {
    fn forget_below(&mut self, awaited: Serial) {
        self.awaited = self.awaited.max(awaited);
        while self.answers.pop_front_if(|(serial, _)| *serial < self.awaited).is_some() {}
    }

    /// The place of the answer to this command, or where it would go.
    fn place(&self, serial: Serial) -> Result<usize, usize> {
        self.answers.binary_search_by_key(&serial, |(serial, _)| *serial)
    }
}

impl Answer {
    fn flags(&self) -> u64 {
        u64::from(self.written) << 1 | u64::from(self.previous.is_some())
    }
}

impl From<Answer> for Outcome {
    fn from(Answer { previous, previous_index, written }: Answer) -> Self {
        Self::Done { previous, previous_index, written }
    }
}

// ---- encoding, for snapshots ----

impl Sessions {
    /// Appends the encoded sessions: `count u32`, then for each session
    /// `id u64 | last used u64 | awaited u64 | answers u32`, then for each answer
    /// `serial u64 | flags u8 | previous u64 | previous index u64`; little-endian.
    ///
    /// # Panics
    /// If there are 2^32 sessions, or answers in one of them.
    pub(super) fn encode(&self, buffer: &mut Vec<u8>) {
        let count = |many: usize| u32::try_from(many).expect("fewer than 2^32").to_le_bytes();
        buffer.extend_from_slice(&count(self.sessions.len()));
        for Session { id, last_used, awaited, answers } in &self.sessions {
            for number in [id.0, last_used.0, awaited.0] {
                buffer.extend_from_slice(&number.to_le_bytes());
            }
            buffer.extend_from_slice(&count(answers.len()));
            for (serial, answer) in answers {
                buffer.extend_from_slice(&serial.0.to_le_bytes());
                buffer.push(answer.flags() as u8);
                buffer.extend_from_slice(&answer.previous.unwrap_or(0).to_le_bytes());
                buffer.extend_from_slice(&answer.previous_index.0.to_le_bytes());
            }
        }
    }

    /// Reads what [`Sessions::encode`] wrote, and returns the bytes after it too. `None` if the bytes are
    /// anything else. Allocates no more than their length justifies.
    pub(super) fn decode(mut bytes: &[u8]) -> Option<(Self, &[u8])> {
        let mut sessions = Vec::new();
        for _ in 0..u32::from_le_bytes(take(&mut bytes)?) {
            let id = SessionId(take_word(&mut bytes)?);
            let last_used = Index(take_word(&mut bytes)?);
            let awaited = Serial(take_word(&mut bytes)?);
            let count = u32::from_le_bytes(take(&mut bytes)?);
            let answers = (0..count).map(|_| take_answer(&mut bytes)).collect::<Option<_>>()?;
            sessions.push(Session { id, last_used, awaited, answers });
        }
        let all = Self { sessions };
        all.is_sound().then_some((all, bytes))
    }

    /// Whether sessions and answers are ordered.
    fn is_sound(&self) -> bool {
        let answers = |session: &Session| {
            session.answers.front().is_none_or(|(first, _)| *first >= session.awaited)
                && session.answers.iter().map(|(serial, _)| serial).is_sorted_by(|a, b| a < b)
        };
        self.sessions.iter().all(answers) && self.sessions.is_sorted_by(|a, b| a.id < b.id)
    }
}

fn take_answer(bytes: &mut &[u8]) -> Option<(Serial, Answer)> {
    let serial = Serial(take_word(bytes)?);
    let [flags] = take(bytes)?;
    let (previous, previous_index) = (take_word(bytes)?, Index(take_word(bytes)?));
    let is_canonical = flags < 4 && (flags & 1 == 1 || previous == 0);
    let previous = (flags & 1 == 1).then_some(previous);
    is_canonical.then_some((serial, Answer { previous, previous_index, written: flags & 2 == 2 }))
}

fn take_word(bytes: &mut &[u8]) -> Option<u64> {
    take(bytes).map(u64::from_le_bytes)
}

/// Takes the first `N` bytes, if there are as many.
fn take<const N: usize>(bytes: &mut &[u8]) -> Option<[u8; N]> {
    bytes.split_off(..N)?.try_into().ok()
}

#[cfg(test)]
mod tests {
    use super::Admission::{New, NoSession, NotAwaited};
    use super::*;
    use proptest::prelude::*;

    /// Sessions with a log: each command gets the next index.
    #[derive(Default)]
    struct Bench {
        sessions: Sessions,
        index: Index,
    }

    impl Bench {
        fn open(&mut self, most: u32) -> (u64, Option<u64>) {
            self.index = self.index.next();
            let dropped = self.sessions.open(self.index, most);
            (self.index.0, dropped.map(|session| session.0))
        }

        /// Sends a command. Its outcome contains its index, to tell outcomes apart.
        fn send(&mut self, session: u64, serial: u64, awaited: u64) -> Admission {
            self.index = self.index.next();
            let command = CommandId { session: SessionId(session), serial: Serial(serial) };
            let admission = self.sessions.admit(&Ticket { command, awaited: Serial(awaited) }, self.index);
            if admission == New {
                self.sessions.keep(command, done(self.index.0));
            }
            admission
        }
    }

    fn done(index: u64) -> Outcome {
        Outcome::Done {
            previous: Some(index),
            previous_index: Index(index),
            written: index.is_multiple_of(2),
        }
    }

    fn repeated(index: u64) -> Admission {
        Admission::Repeated(done(index))
    }

    #[test]
    fn a_repeated_command_gets_its_first_answer() {
        let mut bench = Bench::default();
        assert_eq!(bench.open(10), (1, None));
        assert_eq!(bench.send(1, 1, 1), New);
        assert_eq!(bench.send(1, 1, 1), repeated(2));
        assert_eq!(bench.send(1, 1, 1), repeated(2));
    }

    #[test]
    fn commands_may_arrive_in_any_order() {
        let mut bench = Bench::default();
        bench.open(10);
        assert_eq!(bench.send(1, 3, 1), New);
        assert_eq!(bench.send(1, 1, 1), New);
        assert_eq!(bench.send(1, 3, 1), repeated(2));
        assert_eq!(bench.send(1, 2, 1), New);
        assert_eq!([1, 2, 3].map(|serial| bench.send(1, serial, 1)), [3, 5, 2].map(repeated));
    }

    #[test]
    fn commands_below_the_awaited_number_are_not_executed() {
        let mut bench = Bench::default();
        bench.open(10);
        bench.send(1, 1, 1);
        assert_eq!(bench.send(1, 3, 3), New, "the client waits for neither 1 nor 2");
        assert_eq!(bench.send(1, 1, 1), NotAwaited, "executed, and its answer is deleted");
        assert_eq!(bench.send(1, 2, 1), NotAwaited, "never executed, and too late");
        assert_eq!(bench.send(1, 4, 1), New, "an old message does not lower the awaited number");
        assert_eq!(bench.send(1, 3, 1), repeated(3));
    }

    #[test]
    fn the_session_unused_for_longest_is_dropped() {
        let mut bench = Bench::default();
        assert_eq!([bench.open(3), bench.open(3), bench.open(3)], [(1, None), (2, None), (3, None)]);
        bench.send(1, 1, 1);
        assert_eq!(bench.open(3), (5, Some(2)));
        assert_eq!(bench.send(2, 1, 1), NoSession);
        // A repeated command is a use as well.
        bench.send(3, 1, 1);
        bench.send(1, 1, 1);
        assert_eq!(bench.open(3), (9, Some(5)));
        assert_eq!(bench.open(3), (10, Some(3)));
    }

    #[test]
    fn a_command_of_an_unknown_session_is_refused() {
        let mut bench = Bench::default();
        assert_eq!(bench.send(7, 1, 1), NoSession);
        bench.open(10);
        assert_eq!(bench.send(7, 1, 1), NoSession);
    }

    /// Commands (session, serial number, lowest awaited number); `None` opens a session.
    fn steps() -> impl Strategy<Value = Vec<Option<(u64, u64, u64)>>> {
        let command = (1..30_u64, 1..6_u64, 0..4_u64).prop_map(Some);
        prop::collection::vec(prop_oneof![1 => Just(None), 6 => command], 0..80)
    }

    fn play(steps: &[Option<(u64, u64, u64)>], bench: &mut Bench) -> Vec<Admission> {
        let mut admissions = Vec::new();
        for step in steps {
            match *step {
                None => drop(bench.open(4)),
                Some((session, serial, awaited)) => admissions.push(bench.send(session, serial, awaited)),
            }
        }
        admissions
    }

    proptest! {
                #[test]
                fn no_command_is_executed_twice(steps in steps()) {
            let mut bench = Bench::default();
            let admissions = play(&steps, &mut bench);
            let commands = steps.iter().flatten().map(|(session, serial, _)| (session, serial));
            let new: Vec<_> = commands.zip(admissions).filter(|(_, it)| *it == New).map(|(it, _)| it).collect();
            let distinct: std::collections::BTreeSet<_> = new.iter().collect();
            prop_assert_eq!(distinct.len(), new.len());
        }

                /// Decoded sessions behave as those that were encoded.
        #[test]
        fn sessions_read_back_as_written(before in steps(), after in steps(), tail: Vec<u8>) {
            let mut bench = Bench::default();
            play(&before, &mut bench);
            let mut bytes = Vec::new();
            bench.sessions.encode(&mut bytes);
            let length = bytes.len();
            bytes.extend_from_slice(&tail);
            let (read, rest) = Sessions::decode(&bytes).expect("as written");
            prop_assert_eq!((&read, rest), (&bench.sessions, &tail[..]));
            let mut other = Bench { sessions: read, index: bench.index };
            prop_assert_eq!(play(&after, &mut other), play(&after, &mut bench));
            prop_assert_eq!(&other.sessions, &bench.sessions);
            for cut in 0..length {
                prop_assert!(Sessions::decode(&bytes[..cut]).is_none());
            }
        }

        #[test]
        fn decoding_garbage_does_not_panic(bytes: Vec<u8>) {
            let _ = Sessions::decode(&bytes);
        }
    }
}
