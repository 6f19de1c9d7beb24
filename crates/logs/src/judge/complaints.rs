//! What each member complains of, known or not, in groups of lines with the same pattern and peer.
//!
//! Every warning, error and panic is a complaint, and so is what systemd, the kernel or a container runtime
//! says about the process. A line at level info counts if it tells of a failure or an error.
//!
//! A report leaves out the complaints that healthy clusters log too, and the last lines of a member that is
//! retired. It quotes a panic with the function in which the panic happened.
//!
//! A `Run` is a burst of such lines. A *row* is an entry in the table of known complaints.

use super::history::History;
use crate::cause::Cause;
use crate::diagnosis::{Complaint, Level};
use crate::event::{Event, Fact, Id};
use crate::known::{Match, Weight, Writer};
use crate::read::Run;
use crate::time::{MINUTE, SECOND, Span, Time};
use squall_core::collections::SharedSort;

/// Complaints go on if the next would not be due yet: within this many of their usual pauses, or this time.
const PAUSES: i64 = 3;
const SHORTEST_WAIT: Span = Span(6 * SECOND.0);

/// After a longer pause, the same complaint is about new trouble.
const LONGEST_PAUSE: Span = Span(10 * MINUTE.0);

/// A period in which the trouble behind some complaints lasted.
pub(super) struct Episode {
    pub(super) from: Time,
    /// `None` if it goes on when the logs end.
    pub(super) until: Option<Time>,
}

/// The runs of one member that have the same pattern and peer.
pub(super) struct Group<'a> {
    /// In order.
    pub(super) runs: Vec<&'a Run>,
    pub(super) own: Option<Id>,
    pub(super) peer: Option<Id>,
    pub(super) level: Level,
    pub(super) known: Option<Match>,
    pub(super) quote: &'a Event,
    pub(super) count: u64,
    pub(super) first: Time,
    pub(super) last: Time,
    /// The longest time that a complaint of slowness names.
    pub(super) slowest: Span,
    /// Whether they go on until the logs end.
    pub(super) goes_on: bool,
}

/// Gathers the runs of complaints into groups.
pub(super) fn groups(history: &History) -> Vec<Group<'_>> {
    // Where the peer is no member, the word that the lines have for it tells the groups apart.
    // Errors of several lines may begin alike, and yet have different rows.
    let row = |run: &Run| run.known.map(|known| known.place);
    let key = |run: &Run| (run.quote.own, run.pattern, row(run), run.level, run.quote.peer.ok_or(run.about));
    let mut runs: Vec<&Run> = history.runs.iter().collect();
    runs.sort_shared_by_key(|run| (key(run), run.first));

    // Files that overlap have the same runs twice.
    runs.dedup_by(|one, other| {
        key(one) == key(other) && one.is_timed && (one.first, one.last) == (other.first, other.last)
    });

    runs.chunk_by(|one, next| key(one) == key(next)).map(|runs| Group::new(history, runs)).collect()
}

impl<'a> Group<'a> {
    fn new(history: &History, runs: &[&'a Run]) -> Self {
        assert!(!runs.is_empty(), "a group has a run");

        // The slowest run is quoted. Among equals that is the first, since `max_by_key` takes the last.
        let slowest = runs.iter().rev().max_by_key(|run| run.slowest).unwrap_or(&runs[0]);
        let mut group = Self {
            runs: runs.to_vec(),
            own: slowest.quote.own,
            peer: slowest.quote.peer.filter(|peer| Some(*peer) != slowest.quote.own),
            level: slowest.level,
            known: slowest.known,
            quote: &slowest.quote,
            count: runs.iter().map(|run| run.count).sum(),
            first: runs[0].first,
            last: runs.iter().map(|run| run.last).max().unwrap_or(runs[0].last),
            slowest: slowest.slowest,
            goes_on: false,
        };
        group.goes_on = group.lasts_to_the_end(history);
        group
    }

    /// The weight of its row, if it has one.
    pub(super) fn weight(&self) -> Option<Weight> {
        self.known.map(|known| known.row.weight)
    }

    /// Whether this member complains or is complained of. `None` matches a group that lacks one of the two.
    pub(super) fn involves(&self, member: Option<Id>) -> bool {
        self.own == member || self.peer == member
    }

    /// Whether some of its lines are in a period.
    pub(super) fn overlaps(&self, from: Time, until: Time) -> bool {
        let later = self.runs.partition_point(|run| run.last < from);
        self.runs.get(later).is_some_and(|run| run.first <= until)
    }

    /// The separate times of its trouble, in order. A long pause ends one, and so does a cleared alarm.
    pub(super) fn episodes(&self, history: &History) -> Vec<Episode> {
        let cleared_after = |run: &Run| {
            if self.weight() != Some(Weight::Alarm) {
                return None;
            }
            let mut later = history.near(run.last - SECOND, run.last + LONGEST_PAUSE);
            later.find(|event| event.fact == Fact::Disarmed).map(|event| event.time.max(run.last))
        };
        let are_one = |run: &&Run, next: &&Run| {
            next.first - run.last <= LONGEST_PAUSE && cleared_after(run).is_none_or(|time| time > next.first)
        };

        let mut episodes = Vec::new();
        for runs in self.runs.chunk_by(are_one) {
            let last = runs[runs.len() - 1];
            episodes.push(Episode { from: runs[0].first, until: cleared_after(last).or(Some(last.last)) });
        }
        if let Some(last) = episodes.last_mut().filter(|_| self.goes_on) {
            last.until = None;
        }
        episodes
    }

    /// Whether they name a cause, and one of the two members has since started anew, found a leader and
    /// not failed again.
    pub(super) fn is_overcome(&self, history: &History) -> bool {
        let works_again = |member: Id| {
            let is_turn = |line: &&Event| matches!(line.fact, Fact::Started | Fact::Fatal | Fact::Panicked);
            let last_turn = history.by(member, self.last - SECOND, Time::LAST).filter(is_turn).last();
            let start =
                last_turn.filter(|line| line.fact == Fact::Started && line.position > self.quote.position);
            start.is_some_and(|start| {
                history
                    .by(member, start.time, Time::LAST)
                    .any(|line| line.time > self.last && line.fact.is_cooperation())
            })
        };

        // A failed handshake at etcd's peer port names no member. It is taken for the one that connects next.
        let next_reached = || {
            let own = self.own.filter(|_| self.runs[0].writer == Writer::EtcdNetwork)?;
            history.by(own, self.last, Time::LAST).find(|line| line.fact == Fact::Reached)?.peer
        };

        // An alarm outlasts a restart, and so do the effects of how a cluster was formed.
        let outlasts_restart =
            self.known.is_some_and(|known| known.row.cause == Cause::Bootstrap) && self.level < Level::Fatal;
        let names_cause = matches!(self.weight(), Some(Weight::Obstacle | Weight::Harm));
        names_cause
            && !outlasts_restart
            && self.own.into_iter().chain(self.peer.or_else(next_reached)).any(works_again)
    }

    /// Whether a line says that an alarm of etcd was cleared after these complaints. etcd 3.6 has no such
    /// line.
    pub(super) fn is_cleared(&self, history: &History) -> bool {
        history.between(self.last - SECOND, Time::LAST).iter().any(|event| event.fact == Fact::Disarmed)
    }

    /// Whether the trouble behind these complaints is still there when the logs end.
    ///
    /// For example, a warning that came every 10 s goes on if the last one is at most 30 s before the end.
    fn lasts_to_the_end(&self, history: &History) -> bool {
        if !history.has_times() {
            return true;
        }

        // The last words of a process hold until it works again.
        if self.level == Level::Fatal {
            let Some(own) = self.own else { return true };
            let is_work =
                |fact: Fact| fact.is_cooperation() || matches!(fact, Fact::Unsealed | Fact::Follower(None));
            return !history.of(own, self.last.after(1)).any(|event| is_work(event.fact));
        }

        if self.weight() == Some(Weight::Alarm) && self.is_cleared(history) {
            return false;
        }

        if self.known.is_some_and(|known| known.row.cause == Cause::DiskFull) && self.is_unmended(history) {
            return true;
        }

        // Lines of one moment have no usual pause. Slowness is logged when it is over.
        if self.last - self.first < SECOND {
            return self.weight() != Some(Weight::Strain) && history.end() - self.last <= SECOND;
        }

        // Repeated lines go on if the next is not overdue when the logs end.
        // The calm between two bursts is no usual pause.
        let lines = |runs: &[&Run]| runs.iter().map(|run| run.count as i64).sum::<i64>();
        let burst = self.runs.chunk_by(|run, next| next.first - run.last <= LONGEST_PAUSE).next_back();
        let runs = burst.filter(|burst| lines(burst) > 1).unwrap_or(&self.runs);
        let usual_pause = (self.last - runs[0].first) / (lines(runs) - 1).max(1);
        history.end() - self.last <= (usual_pause * PAUSES).max(SHORTEST_WAIT)
    }

    /// Whether they ceased shortly before the end, and no line shows that their member has written since. A
    /// full disk stays full, but is noticed only when something is written.
    fn is_unmended(&self, history: &History) -> bool {
        let has_written = |event: &Event| match event.fact {
            Fact::Reached => event.peer == self.own,
            Fact::Won(_) | Fact::Follows(_) => event.own == self.own,
            _ => false,
        };
        history.end() - self.last < MINUTE && !history.near(self.last + SECOND, Time::LAST).any(has_written)
    }

    /// The group as a diagnosis has it.
    pub(super) fn complaint(&self, history: &History) -> Complaint {
        Complaint {
            example: history.evidence(self.quote),
            peer: self.peer.map(|peer| history.name(peer).to_owned()),
            level: self.level,
            first: self.first,
            last: self.last,
            count: self.count,
            goes_on: self.goes_on,
            meaning: self.known.map(|known| known.row.means.to_owned()),
            source: self.known.map(|known| known.wording.source.to_owned()),
        }
    }
}
