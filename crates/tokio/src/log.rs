//! Follows the entries that a node saves and applies.
//!
//! A Raft names no index when it applies a command, since many state machines never learn one. With a disk,
//! the command has to be the next one in the saved log. Without a disk, commands are counted.

use crate::command::Command;
use crate::texts::Texts;
use squall_core::ids::{Index, Term, WriteId};
use squall_core::replica::{Effect, Effects, Entries, Entry, EntryKind, Journal, Recovered, Rule, Topic};

/// The rules that a node with a disk is judged by here.
pub(crate) const RULES: &[Rule] =
    &[Rule::new("applied in order", "a node applies each command of its log once, and in order")];

/// Serial numbers from this one on are those of submitted commands. A disk has no place for them, so a
/// command that is read from it has its index instead.
pub(crate) const FIRST_SUBMITTED: u64 = 1 << 63;

/// A command that a node has applied, with its entry.
pub(crate) struct Applied {
    pub(crate) serial: u64,
    pub(crate) index: Index,
    pub(crate) term: Term,
}

/// What a node has saved and applied since its start.
///
/// - With a disk, `saved` has the term and the text of each entry of `journal`. Without one, both are empty.
/// - `waiting` has, from `first_waiting` on, the commands that the Raft has applied and Squall has not. Each
///   has the write that has to be durable first.
pub(crate) struct Log {
    pub(crate) journal: Journal,
    has_disk: bool,
    pub(crate) saved: Texts,
    waiting: Texts,
    first_waiting: usize,
    /// The last entry that Squall has applied.
    pub(crate) applied: Index,
    applied_term: Term,
    /// Buffers for the data of a command, and for the entries of a write.
    data: Vec<u8>,
    wire: Vec<u8>,
}

impl Log {
    /// The log on a disk.
    pub(crate) fn recovered(recovered: &Recovered, has_disk: bool) -> Self {
        let mut saved = Texts::default();
        for (serial, Entry { term, kind, data }) in (1..).zip(Entries::new(&recovered.entries)) {
            match kind {
                EntryKind::Command => saved.push(term.0, &Command::text(term, serial, data)),
                _ => saved.push(term.0, &String::from_utf8_lossy(data)),
            }
        }
        Self {
            journal: Journal::recovered(recovered),
            has_disk,
            saved,
            waiting: Texts::default(),
            first_waiting: 0,
            applied: Index::ZERO,
            applied_term: Term::ZERO,
            data: Vec::new(),
            wire: Vec::new(),
        }
    }

    /// Replaces all but the first `keep` entries.
    pub(crate) fn save<'a>(
        &mut self,
        keep: usize,
        entries: impl Iterator<Item = (u64, &'a str)> + Clone,
        out: &mut Effects,
    ) -> Result<(), String> {
        if keep > self.saved.len() {
            return Err(format!(
                "it keeps {keep} entries in `disk::save_log`, but has saved only {}\n\
                 help: save every entry, and pass the number of those before the new ones",
                self.saved.len()
            ));
        }

        // Many Rafts save their whole log each time.
        let same = self.saved.from(keep).zip(entries.clone()).take_while(|(old, new)| old == new).count();
        self.saved.truncate(keep + same);

        self.wire.clear();
        for (term, text) in entries.skip(same) {
            let entry = match Command::read(text)? {
                Some(command) => entry_of(command, Term(term), &mut self.data),
                None => Entry { term: Term(term), kind: EntryKind::NoOp, data: text.as_bytes() },
            };
            entry.encode(&mut self.wire);
            self.saved.push(term, text);
        }

        let last = self.journal.follow(Index((keep + same) as u64), Entries::new(&self.wire), out);
        self.journal.truncate_after(last, out);
        Ok(())
    }

    /// The Raft applies this text. That counts once the write `after` is durable.
    pub(crate) fn note_applied(&mut self, text: &str, after: WriteId) -> Result<(), String> {
        if !self.has_waiting() {
            self.waiting.truncate(0);
            self.first_waiting = 0;
        }
        if Command::read(text)?.is_some() {
            self.waiting.push(after.0, text);
        }
        Ok(())
    }

    /// Whether the Raft has applied a command that Squall has not.
    pub(crate) const fn has_waiting(&self) -> bool {
        self.first_waiting < self.waiting.len()
    }

    /// Takes the next command that can be applied, and the effect that does so.
    pub(crate) fn next_applied(&mut self, durable: WriteId, out: &mut Effects) -> Option<(Applied, Effect)> {
        let (_, text) =
            self.waiting.from(self.first_waiting).next().filter(|(after, _)| *after <= durable.0)?;
        let command = Command::reread(text)?;
        let first = self.applied.next();

        let (index, term, entries) = if self.has_disk {
            let (index, term, is_next) = self.place_of(command)?;
            if !is_next {
                let text = format!("applied entry {index} after entry {}", self.applied);
                out.note(Topic::Broken(0), text.as_bytes());
                self.first_waiting += 1;
                return None;
            }
            out.note(Topic::Held(0), &[]);
            (index, term, out.bytes(self.journal.between(self.applied, index)))
        } else {
            // Every node derives the same term from the same commands.
            let entry = entry_of(command, command.term().max(self.applied_term), &mut self.data);
            (first, entry.term, out.write(|buffer| entry.encode(buffer)))
        };

        self.first_waiting += 1;
        (self.applied, self.applied_term) = (index, term);
        Some((Applied { serial: command.serial(), index, term }, Effect::Apply { first, entries }))
    }

    /// The entry of an applied command, and whether that is the log's next command. It may not be saved yet,
    /// since a leader can commit without its own copy (Raft thesis, section 10.2.1).
    fn place_of(&self, applied: Command<'_>) -> Option<(Index, Term, bool)> {
        let after = |last: Index| {
            let entries = (last.next().0..).map(Index).zip(self.saved.from(last.0 as usize));
            entries.filter_map(|(index, (term, text))| Some((index, Term(term), Command::reread(text)?)))
        };

        // A leader may have sent another copy of an entry that was read from the disk.
        let is_same = |saved: Command<'_>| {
            saved == applied
                || saved.serial().min(applied.serial()) < FIRST_SUBMITTED && saved.data().eq(applied.data())
        };
        let next = after(self.applied).next().filter(|(.., saved)| is_same(*saved));
        let (index, term, _) = next.or_else(|| after(Index::ZERO).find(|(.., saved)| *saved == applied))?;
        Some((index, term, next.is_some()))
    }
}

/// The entry of this term for a command. Its data goes into `buffer`.
fn entry_of<'a>(command: Command<'_>, term: Term, buffer: &'a mut Vec<u8>) -> Entry<'a> {
    buffer.clear();
    buffer.extend(command.data());
    Entry { term, kind: EntryKind::Command, data: buffer }
}
