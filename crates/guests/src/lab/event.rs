//! The events of a server, read from the harness's remarks. `go/lab/story.go` has their form.

use squall::ids::NodeId;
use squall::time::Time;
use squall::trace::Note;

/// Something that a server did, in the student's terms.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Event {
    pub(super) time: Time,
    pub(super) node: NodeId,
    pub(super) kind: Kind,
    pub(super) term: u64,
    /// The first and last index that it is about; 0 for none.
    pub(super) indexes: (u64, u64),
    /// What the server did, without its name.
    pub(super) text: String,
    /// The RPC and the place in the source, one a line.
    pub(super) details: Vec<String>,
}

/// The subject of an event.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Kind {
    /// It campaigns or votes.
    Vote,
    Leader,
    Restart,
    /// It sends on `applyCh`.
    Apply,
    /// It changes its term, log or commit index.
    Change,
    /// Its state at the end of a run that has not recovered.
    State,
    /// One of its last calls of this peer in such a run.
    Call(NodeId),
    Goroutines,
    /// It departs from this rule of the paper.
    Departure {
        name: String,
        rule: String,
    },
}

impl Event {
    /// The event in a remark; `None` if it has another form.
    pub(super) fn read(note: &Note<'_>) -> Option<Self> {
        let text = String::from_utf8_lossy(note.text);
        let mut lines = text.lines();
        let [kind, term, first, last, rule, text] =
            Vec::from_iter(lines.next()?.splitn(6, '\t')).try_into().ok()?;
        let indexes = (first.parse().ok()?, last.parse().ok()?);
        let kind = match kind.strip_prefix("departure ") {
            Some(name) => Kind::Departure { name: name.into(), rule: rule.into() },
            None => match kind {
                "vote" => Kind::Vote,
                "leader" => Kind::Leader,
                "restart" => Kind::Restart,
                "apply" => Kind::Apply,
                "state" => Kind::State,
                "call" => Kind::Call(NodeId(first.parse().ok()?)),
                "goroutines" => Kind::Goroutines,
                _ => Kind::Change,
            },
        };
        let (time, node, details) = (note.time, note.node, lines.map(str::to_owned).collect());
        Some(Self { time, node, kind, term: term.parse().ok()?, indexes, text: text.into(), details })
    }

    /// The name of the departure, if it is one.
    pub(super) fn departure(&self) -> Option<&str> {
        if let Kind::Departure { name, .. } = &self.kind { Some(name) } else { None }
    }

    pub(super) fn is_about(&self, index: u64) -> bool {
        (self.indexes.0..=self.indexes.1).contains(&index)
    }
}
