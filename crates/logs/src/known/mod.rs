//! The table of known complaints.
//!
//! A row has the texts of one complaint, each with its place in the program's source, what it means, and what
//! to do. The rows are in four files, and the first that matches a line counts:
//!
//! - `storage`, `connections` and `membership` have complaints that name a cause.
//! - `effects` has those that follow from some other trouble, and the noise of healthy clusters.
//!
//! **The table is not what finds trouble.** A complaint without a row is quoted all the same. A row only adds
//! its meaning, and keeps effects and noise from hiding the cause.

mod connections;
mod effects;
mod membership;
mod storage;

use crate::cause::Cause;
use crate::diagnosis::System;
pub(crate) use storage::{MISCOUNTED, UNREADABLE};

/// A known complaint.
#[derive(Debug)]
pub(crate) struct Row {
    pub(crate) cause: Cause,
    pub(crate) weight: Weight,
    pub(crate) wordings: &'static [Wording],
    /// The parts of a program in whose lines the wordings name this cause.
    writers: &'static [Writer],
    /// What it means, as a sentence without its full stop.
    pub(crate) means: &'static str,
    /// What to do in any program.
    pub(crate) remedy: &'static str,
    /// How to do that in particular ones.
    pub(crate) steps: &'static [(System, &'static str)],
    pub(crate) can_lose_data: bool,
    /// Whether other causes can leave the same line, so that it never shows this one.
    pub(crate) may_mislead: bool,
}

/// A text of a complaint, and where it comes from.
#[derive(Debug)]
pub(crate) struct Wording {
    /// A part of the line in lower case. A `*` stands for any text.
    pub(crate) text: &'static str,
    /// The program or library, and its source file.
    pub(crate) source: &'static str,
}

/// How much a complaint tells.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Weight {
    /// Healthy clusters log it too.
    Noise,
    /// It follows from some other trouble, as a refused connection follows from a crash.
    Effect,
    /// Something was slow. A busy cluster logs it now and then, so its length matters.
    Strain,
    /// It names a cause, but may also pass without harm, as when a name does not resolve during a start.
    Obstacle,
    /// It names a cause that always harms the member.
    Harm,
    /// It names a cause for which the whole cluster refuses writes.
    Alarm,
}

/// A row, and the wording by which a line matches it.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Match {
    pub(crate) row: &'static Row,
    pub(crate) wording: &'static Wording,
    /// The place of the row in the table, which has the more exact rows first.
    pub(crate) place: usize,
}

/// All rows, in the order in which they are tried.
pub(crate) fn rows() -> impl Iterator<Item = &'static Row> {
    [effects::MISLEADING, storage::ROWS, connections::ROWS, membership::ROWS, effects::ROWS]
        .into_iter()
        .flatten()
}

/// The part of a program that wrote a line, as far as its logger tells.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Writer {
    /// The line names no part, or ends the process. Any part may pass on such an error.
    Anyone,
    /// Raft or its stores in a program of HashiCorp's.
    Store,
    /// Another part of such a program.
    Server,
    /// etcd's Raft, its stores, or the server that passes their errors on.
    EtcdStore,
    /// etcd's connections, whose errors may quote the other side.
    EtcdNetwork,
    /// A port that fails a handshake with a caller, who may be a peer or a client.
    Port,
    /// The same at a port that Raft does not use.
    ClientPort,
}

impl Writer {
    /// The parts that read and write Raft's data.
    const STORES: &[Self] = &[Self::Store, Self::EtcdStore];
    /// All parts but those whose lines any stranger can bring about.
    const INNER: &[Self] = &[Self::Store, Self::Server, Self::EtcdStore, Self::EtcdNetwork];
    const ALL: &[Self] =
        &[Self::Store, Self::Server, Self::EtcdStore, Self::EtcdNetwork, Self::Port, Self::ClientPort];

    /// Whether a text that names a cause can be the writer's own. Otherwise the line quotes somebody else.
    fn can_state(self, row: &Row, wording: &Wording) -> bool {
        if self == Self::Anyone || row.weight < Weight::Strain {
            return true;
        }

        let is_of_other_system = match self {
            Self::Store | Self::Server => wording.system() == Some(System::Etcd),
            Self::EtcdStore | Self::EtcdNetwork => wording.system() == Some(System::HashiCorp),
            _ => false,
        };
        let is_of_supervisor =
            ["systemd", "Linux", "Kubernetes"].iter().any(|program| wording.source.starts_with(program));
        row.writers.contains(&self) && !is_of_other_system && !is_of_supervisor
    }
}

/// The first row that has a text of this line, among those that its writer can state.
pub(crate) fn look_up(line: &str, writer: Writer) -> Option<Match> {
    let line = line.to_ascii_lowercase();
    let triples = Triples::of(&line);
    for (place, row) in rows().enumerate() {
        if let Some(wording) = row.wordings.iter().find(|wording| {
            triples.may_have(wording) && is_in(wording.text, &line) && writer.can_state(row, wording)
        }) {
            return Some(Match { row, wording, place });
        }
    }
    None
}

/// Whether a line has a text, in which a `*` stands for anything.
fn is_in(text: &str, line: &str) -> bool {
    let mut rest = line;
    for part in text.split('*') {
        let Some(at) = rest.find(part) else { return false };
        rest = &rest[at + part.len()..];
    }
    true
}

/// The triples of bytes that a line has, as a Bloom filter. It rules out nearly every wording without a
/// search, which matters if all lines of a log are different.
struct Triples([bool; 1 << Self::BITS]);

impl Triples {
    const BITS: u32 = 12;

    fn of(line: &str) -> Self {
        let mut triples = Self([false; 1 << Self::BITS]);
        for triple in line.as_bytes().windows(3) {
            triples.0[Self::place(triple)] = true;
        }
        triples
    }

    /// Fibonacci hashing.
    fn place(triple: &[u8]) -> usize {
        let number = u32::from_le_bytes([triple[0], triple[1], triple[2], 0]);
        (number.wrapping_mul(0x9e37_79b1) >> (u32::BITS - Self::BITS)) as usize
    }

    fn may_have(&self, wording: &Wording) -> bool {
        let mut triples = wording.text.as_bytes().windows(3);
        triples.all(|triple| {
            self.0[Self::place(triple)] || matches!(triple, [b'*', ..] | [_, b'*', _] | [.., b'*'])
        })
    }
}

impl Row {
    /// The defaults for the fields that a row leaves out.
    const PLAIN: Self = Self {
        cause: Cause::Unknown,
        weight: Weight::Obstacle,
        wordings: &[],
        writers: Writer::INNER,
        means: "",
        remedy: "",
        steps: &[],
        can_lose_data: false,
        may_mislead: false,
    };

    /// What to do. `system` is `None` for a program whose commands the table does not have.
    pub(crate) fn advice(&self, system: Option<System>) -> Option<String> {
        let step = self.steps.iter().find(|(known, _)| Some(*known) == system).map(|(_, step)| *step);
        let warning = self.can_lose_data.then_some(BACK_UP_FIRST);

        let sentences: Vec<&str> = [Some(self.remedy), step, warning].into_iter().flatten().collect();
        (!self.remedy.is_empty()).then(|| sentences.join(" "))
    }
}

/// What stands with every remedy that can lose data.
pub(crate) const BACK_UP_FIRST: &str = "This can lose data, so take a backup first, of each data directory.";

impl Wording {
    /// The system that a line with this text must be from, if there is only one.
    pub(crate) fn system(&self) -> Option<System> {
        match self.source.split([' ', ':']).next()? {
            "etcd" | "etcd-io/raft" | "k3s" | "SwarmKit" => Some(System::Etcd),
            "Consul" | "Nomad" | "Vault" | "OpenBao" | "hashicorp/raft" => Some(System::HashiCorp),
            _ => None,
        }
    }
}

/// Writes the wordings of a row, each as `text => source`.
macro_rules! wordings {
    ($($text:literal => $source:literal),* $(,)?) => {
        &[$($crate::known::Wording { text: $text, source: $source }),*]
    };
}
use wordings;
