//! The events of a server, read from the harness's remarks. `go/lab/story.go` has their form.

use squall::ids::NodeId;
use squall::time::Time;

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
    /// It sends a command on `applyCh`.
    Apply,
    /// It sends a snapshot there.
    Install,
    Term,
    Log,
    Commit,
    /// A number for the limits of the course.
    Count(Count),
    /// Its state at a panic or a stall. At a stall the indexes are the last applied one and the commit index.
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

/// What the harness counts in a drill.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Count {
    /// The index that `Start` has returned.
    Started,
    /// A request, with the number of its commands.
    Sent,
    /// The bytes of the saved state before a snapshot.
    Saved,
}

impl Event {
    /// The event in a remark; `None` if it has another form.
    pub(super) fn read(time: Time, node: NodeId, remark: &str) -> Option<Self> {
        let mut lines = remark.lines();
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
                "install" => Kind::Install,
                "log" => Kind::Log,
                "commit" => Kind::Commit,
                "count started" => Kind::Count(Count::Started),
                "count sent" => Kind::Count(Count::Sent),
                "count saved" => Kind::Count(Count::Saved),
                _ => Kind::Term,
            },
        };
        let details = lines.map(str::to_owned).collect();
        Some(Self { time, node, kind, term: term.parse().ok()?, indexes, text: text.into(), details })
    }

    /// The name of the departure, if it is one.
    pub(super) fn departure(&self) -> Option<&str> {
        if let Kind::Departure { name, .. } = &self.kind { Some(name) } else { None }
    }

    /// The number of a [`Kind::Count`].
    pub(super) const fn number(&self) -> u64 {
        self.indexes.0
    }

    /// The solution's function in which it happened, with its callers.
    pub(super) fn place(&self) -> Option<String> {
        let calls = self.detail_after("in ").or_else(|| self.detail_after("sent in "))?;

        // Many solutions take their lock through a function of their own.
        let callers =
            calls.split_once(", from ").filter(|(first, _)| first.to_lowercase().contains("lock ("));
        Some(callers.map_or(&*calls, |(_, callers)| callers).to_owned())
    }

    /// Of [`Kind::Goroutines`]: where the goroutine that holds the lock waits, or else where it took the
    /// lock.
    pub(super) fn holder_of_lock(&self) -> Option<String> {
        let taken = self.detail_after("the lock is held since ")?;
        let has_function = |calls: &str, wanted: &str| {
            calls.split(", from ").any(|call| function_of(call) == function_of(wanted))
        };

        // Other goroutines may run the same function, but then they wait for the lock or for a reply.
        let goroutines = self.details.iter().filter_map(|line| line.split_once(" in "));
        let mut senders = goroutines.filter(|(doing, _)| doing.ends_with("sending on a channel"));
        let holder = senders.find(|(_, calls)| taken.split(", from ").any(|call| has_function(calls, call)));
        Some(holder.map_or(taken, |(_, calls)| calls.to_owned()))
    }

    /// The rest of the first detail that begins with these words.
    pub(super) fn detail_after(&self, words: &str) -> Option<String> {
        self.details.iter().find_map(|line| line.strip_prefix(words)).map(str::to_owned)
    }

    pub(super) fn is_about(&self, index: u64) -> bool {
        (self.indexes.0..=self.indexes.1).contains(&index)
    }
}

/// The name of the first function in a place such as `ticker (raft.go:12)`.
pub(super) fn function_of(place: &str) -> &str {
    place.split(" (").next().unwrap_or(place)
}
