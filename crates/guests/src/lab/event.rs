//! The events of a server, read from the remarks that the harness makes in a run.
//!
//! The first line of a remark has six columns with tabs between them: kind, term, first index, last index,
//! rule and text. Each further line is a detail, or one of the [`Facts`] if it begins with a tab.
//! `go/lab/story.go` writes them.
//!
//! Facts name code by its *place*: a function with its line, and then its callers, as in
//! `send (raft.go:30), from ticker (raft.go:12)`.

use super::fields::FIELDS;
use squall_core::ids::NodeId;
use squall_core::time::Time;

/// Stands in a place between a function and its caller.
pub(super) const CALLED_FROM: &str = ", from ";

/// Something that a server did, in the student's terms.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Event {
    pub(super) time: Time,
    pub(super) node: NodeId,
    pub(super) kind: Kind,
    pub(super) term: u64,
    /// The range of log indexes that it is about; both are 0 for none. Some kinds put other numbers here.
    pub(super) first_index: u64,
    pub(super) last_index: u64,
    /// Whether the server deletes entries of its log.
    pub(super) deletes_entries: bool,
    /// What the server did, without its name.
    pub(super) text: String,
    /// The RPC and the place in the source, one a line. These are only for display.
    pub(super) details: Vec<String>,
    pub(super) facts: Facts,
}

/// What the harness states about an event as data.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Facts {
    /// Whether the server's state shows that it starts an election.
    pub(super) starts_election: bool,
    /// The candidate that gets its vote.
    pub(super) grants_vote: Option<NodeId>,
    /// Whether it is handling a request.
    pub(super) is_in_handler: bool,
    /// Whether its call was refused.
    pub(super) was_refused: bool,
    /// What has lost a part of its state before a restart.
    pub(super) lost_by: Option<Loser>,
    /// The place at which it happened.
    place: Option<String>,
    /// The place of the call that led to it, if it has no place of its own.
    pub(super) sent_in: Option<String>,
    /// The place at which the lock was taken, if a goroutine still holds it.
    locked_in: Option<String>,
    /// The places at which goroutines wait to send on a channel.
    blocked_sends: Vec<String>,
}

/// The code that has lost a part of the persistent state, with its place.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Loser {
    Save(String),
    Start(Option<String>),
}

impl Facts {
    /// Adds a name and its value, with a tab between them; `None` if they are no fact.
    fn add(&mut self, fact: &str) -> Option<()> {
        match fact.split_once('\t')? {
            ("place", place) => self.place = Some(place.into()),
            ("sent in", place) => self.sent_in = Some(place.into()),
            ("locked in", place) => self.locked_in = Some(place.into()),
            ("blocked send", place) => self.blocked_sends.push(place.into()),
            ("starts election", _) => self.starts_election = true,
            ("grants vote", candidate) => self.grants_vote = Some(NodeId(candidate.parse().ok()?)),
            ("in handler", _) => self.is_in_handler = true,
            ("refused", _) => self.was_refused = true,
            ("lost by save", place) => self.lost_by = Some(Loser::Save(place.into())),
            ("lost by start", "") => self.lost_by = Some(Loser::Start(None)),
            ("lost by start", place) => self.lost_by = Some(Loser::Start(Some(place.into()))),
            _ => return None,
        }
        Some(())
    }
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
    /// What it does disagrees with the field that is taken for this one of [`FIELDS`].
    Doubt(&'static str),
    /// Its state at a panic or a stall. At a stall the indexes are the last applied one and the commit index.
    State,
    /// One of its last calls of this peer in such a run.
    Call(NodeId),
    Goroutines,
    /// It departs from this rule of the paper. The name begins with an [`Area`], as in `vote/old-log`.
    Departure {
        name: String,
        rule: String,
    },
}

/// The part of Raft in which a server departs from the paper.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Area {
    /// Terms, votes and elections.
    Vote,
    /// The persistent state.
    Save,
    /// Appending and committing entries.
    Log,
    /// Handing entries to the service.
    Apply,
}

impl Area {
    /// The beginning of the names of its departures.
    const fn prefix(self) -> &'static str {
        match self {
            Self::Vote => "vote",
            Self::Save => "save",
            Self::Log => "log",
            Self::Apply => "apply",
        }
    }
}

/// What the harness counts in a drill, or tells the tester in a test of the course.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Count {
    /// The index that `Start` has returned.
    Started,
    /// A request, with the number of its commands.
    Sent,
    /// The bytes of the saved state before a snapshot.
    Saved,
    /// In a test of the course: the index of `Start` or the term of `GetState`. The last index is 1 for a
    /// leader.
    Answered,
    /// There: an index on `applyCh`. The last index is its command.
    Applied,
    /// There: the end of a snapshot that the service takes over. The last index is 1 if it is sound.
    Installed,
    /// In any run: the index of a message on `applyCh` that has broken a rule, at the place of its send.
    Misapplied,
}

impl Event {
    /// The event in a remark; `None` if it has another form.
    pub(super) fn read(time: Time, node: NodeId, remark: &str) -> Option<Self> {
        let mut lines = remark.lines();
        let columns: Vec<&str> = lines.next()?.splitn(6, '\t').collect();
        let [kind, term, first_index, last_index, rule, text] = columns.try_into().ok()?;

        let (kind, deletes_entries) =
            kind.strip_suffix(" deleting").map_or((kind, false), |kind| (kind, true));
        let kind = match kind {
            "vote" => Kind::Vote,
            "leader" => Kind::Leader,
            "restart" => Kind::Restart,
            "apply" => Kind::Apply,
            "state" => Kind::State,
            // A call has its peer in the column of the first index.
            "call" => Kind::Call(NodeId(first_index.parse().ok()?)),
            "goroutines" => Kind::Goroutines,
            "install" => Kind::Install,
            "log" => Kind::Log,
            "commit" => Kind::Commit,
            "count started" => Kind::Count(Count::Started),
            "count sent" => Kind::Count(Count::Sent),
            "count answered" => Kind::Count(Count::Answered),
            "count applied" => Kind::Count(Count::Applied),
            "count installed" => Kind::Count(Count::Installed),
            "count misapplied" => Kind::Count(Count::Misapplied),
            "count saved" => Kind::Count(Count::Saved),
            other if let Some(what) = other.strip_prefix("doubt ") => {
                Kind::Doubt(FIELDS.into_iter().find(|known| *known == what)?)
            }
            other => match other.strip_prefix("departure ") {
                Some(name) => Kind::Departure { name: name.into(), rule: rule.into() },
                None => Kind::Term,
            },
        };

        let (mut details, mut facts) = (Vec::new(), Facts::default());
        for line in lines {
            if line.strip_prefix('\t').and_then(|fact| facts.add(fact)).is_none() {
                details.push(line.to_owned());
            }
        }

        Some(Self {
            time,
            node,
            kind,
            term: term.parse().ok()?,
            first_index: first_index.parse().ok()?,
            last_index: last_index.parse().ok()?,
            deletes_entries,
            text: text.into(),
            details,
            facts,
        })
    }

    /// Whether it is a departure from the paper in this area.
    pub(super) fn departs_in(&self, area: Area) -> bool {
        self.departure().is_some_and(|name| name.starts_with(area.prefix()))
    }

    /// The name of the departure, if it is one.
    pub(super) fn departure(&self) -> Option<&str> {
        if let Kind::Departure { name, .. } = &self.kind { Some(name) } else { None }
    }

    /// The number of a [`Kind::Count`].
    pub(super) const fn number(&self) -> u64 {
        self.first_index
    }

    /// The solution's code in which it happened. An innermost helper such as `lock` is left out.
    pub(super) fn place(&self) -> Option<String> {
        let calls = self.facts.place.as_ref().or(self.facts.sent_in.as_ref())?;

        // Many solutions take their lock through a function of their own, whose name tells nothing.
        if let Some((innermost, callers)) = calls.split_once(CALLED_FROM)
            && innermost.to_lowercase().contains("lock (")
        {
            return Some(callers.to_owned());
        }
        Some(calls.clone())
    }

    /// The place at which the goroutine that holds the lock waits, or else at which it took the lock.
    ///
    /// Only [`Kind::Goroutines`] has that.
    pub(super) fn holder_of_lock(&self) -> Option<String> {
        let taken_at = self.facts.locked_in.as_ref()?;

        // The holder is still in one of the functions in which it took the lock. Other goroutines may run
        // the same function, but then they wait for the lock or for a reply, and not for a channel.
        let waits_at = self.facts.blocked_sends.iter().find(|send| have_common_function(taken_at, send));
        Some(waits_at.unwrap_or(taken_at).clone())
    }

    /// Whether this log index is in its range.
    pub(super) fn is_about(&self, index: u64) -> bool {
        (self.first_index..=self.last_index).contains(&index)
    }
}

/// The name of the first function in a place such as `ticker (raft.go:12)`.
pub(super) fn function_of(place: &str) -> &str {
    place.split(" (").next().unwrap_or(place)
}

/// The first function of a place, with its file and line.
pub(super) fn parts_of(place: &str) -> Option<(&str, &str, usize)> {
    let (function, rest) = place.split_once(" (")?;
    let (file_and_line, _callers) = rest.split_once(')')?;
    let (file, line) = file_and_line.rsplit_once(':')?;
    Some((function, file, line.parse().ok()?))
}

/// Whether a function occurs in both places, callers included.
fn have_common_function(one: &str, other: &str) -> bool {
    let others: Vec<&str> = other.split(CALLED_FROM).map(function_of).collect();
    one.split(CALLED_FROM).any(|call| others.contains(&function_of(call)))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(remark: &str) -> Option<Event> {
        Event::read(Time::ZERO, NodeId(1), remark)
    }

    #[test]
    fn a_departure_has_its_area_indexes_and_place() {
        let remark = "departure log/gap\t3\t4\t6\trule\ttext\n\tplace\trLock (a.go:1), from Append (a.go:9)";
        let event = read(remark).expect("an event");

        assert!(event.departs_in(Area::Log) && !event.departs_in(Area::Vote));
        assert_eq!([3, 4, 6, 7].map(|index| event.is_about(index)), [false, true, true, false]);
        assert_eq!(event.place().as_deref(), Some("Append (a.go:9)"));
        assert_eq!(read("vote\t3\t4"), None);
    }

    #[test]
    fn the_holder_of_the_lock_sends_on_a_channel_in_the_function_that_took_it() {
        let holder_with = |goroutine: &str| {
            let head = "goroutines\t1\t0\t0\t\t\n\tlocked in\tapply (a.go:1)";
            read(&format!("{head}\n{goroutine}"))?.holder_of_lock()
        };

        assert_eq!(holder_with("\tblocked send\tapply (a.go:5)").unwrap(), "apply (a.go:5)");
        assert_eq!(holder_with("\tblocked send\tvote (a.go:7)").unwrap(), "apply (a.go:1)");
        assert_eq!(holder_with("1 sending on a channel in apply (a.go:5)").unwrap(), "apply (a.go:1)");
    }
}
