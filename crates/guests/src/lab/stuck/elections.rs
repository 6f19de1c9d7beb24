//! Tells from the elections of a stall why none of them has brought a leader.
//!
//! Squall can't see a solution's timers. But it sees when each server starts an election, and when it does
//! not.

use super::Stuck;
use crate::lab::event::{Event, Kind};
use crate::lab::text::server;
use squall_core::ids::NodeId;
use squall_core::time::Duration;

/// No election timeout is this short, since the course allows only ten heartbeats a second.
const HASTY: Duration = Duration::from_millis(100);

/// What a server does this often in a stall is no accident.
const OFTEN: usize = 5;

/// Something that has kept the servers from electing a leader.
pub(super) struct Clue {
    /// What was seen, for the report.
    pub(super) text: String,
    /// The code that did it, if that is known.
    pub(super) place: Option<String>,
}

impl Stuck<'_> {
    /// The first clue, if the stall has had no leader.
    pub(super) fn clue_to_elections(&self) -> Option<Clue> {
        if self.stall.had_leader {
            return None;
        }

        let members = || self.stall.group.iter();
        members()
            .find_map(|node| self.hasty_elections(node))
            .or_else(|| members().find_map(|node| self.unused_majority(node)))
            .or_else(|| {
                let clues = members().filter_map(|node| self.postponed_election(node));
                clues.min_by_key(|clue| clue.place.is_none())
            })
    }

    /// A candidate gives its elections no time.
    fn hasty_elections(&self, node: NodeId) -> Option<Clue> {
        let campaigns: Vec<&Event> =
            self.events().filter(|event| event.node == node && is_campaign(event)).collect();
        let hasty = campaigns.array_windows().filter(|[one, next]| next.time.since(one.time) < HASTY).count();
        if hasty < OFTEN {
            return None;
        }

        let text = format!(
            "{} started {hasty} elections less than {HASTY} after its previous one. Figure 2, candidates: \
             reset the election timer when an election starts.",
            server(node)
        );

        // Where the vote can't be read, an election shows only in the code that sends its requests.
        let start = campaigns.iter().rfind(|event| event.facts.starts_election);
        Some(Clue { text, place: start.and_then(|event| event.place()) })
    }

    /// A candidate has got enough votes, and has not taken office.
    fn unused_majority(&self, node: NodeId) -> Option<Clue> {
        let name = server(node);
        let votes: Vec<&Event> = self
            .events()
            .filter(|event| event.node != node && event.facts.grants_vote == Some(node))
            .collect();

        // Its own vote completes the majority. A voter may be asked twice.
        let needed = self.run.script.cluster.voters as usize / 2;
        let voters_in = |term: u64| {
            let has_voted =
                |voter: &NodeId| votes.iter().any(|vote| (vote.node, vote.term) == (*voter, term));
            self.stall.group.iter().filter(has_voted).count()
        };
        let term = votes.iter().map(|vote| vote.term).find(|term| voters_in(*term) >= needed)?;

        let text = format!("A majority voted for {name} in term {term}, but it did not become leader.");
        let mut calls = self.run.events.iter().filter(|event| event.node == node);
        let call = calls.rfind(|event| matches!(event.kind, Kind::Call(_)));
        Some(Clue { text, place: call.and_then(|call| self.solution.places.behind(call)) })
    }

    /// A server refuses one candidate after the other, and never stands itself.
    fn postponed_election(&self, node: NodeId) -> Option<Clue> {
        let own_events = || self.events().filter(move |event| event.node == node);
        if own_events().any(|event| event.kind == Kind::Vote) {
            return None;
        }

        // Without a leader only candidates send requests. A vote would have made the event a `Kind::Vote`.
        let refusals: Vec<&Event> =
            own_events().filter(|event| event.kind == Kind::Term && event.facts.is_in_handler).collect();
        if refusals.len() < OFTEN {
            return None;
        }

        let text = format!(
            "{} refused its vote in {} terms, and started no election itself. Figure 2, followers: only the \
             leader's AppendEntries and a granted vote put off an election.",
            server(node),
            refusals.len()
        );

        // A former leader may instead have stopped its timer, and never started it again.
        let mut roles = self.run.events.iter().filter(|event| event.node == node);
        let last_role =
            roles.rfind(|event| matches!(event.kind, Kind::Leader | Kind::Restart) || is_campaign(event));
        let was_leader = last_role.is_some_and(|event| event.kind == Kind::Leader);
        Some(Clue { text, place: if was_leader { None } else { refusals.last()?.place() } })
    }
}

/// Whether a server starts an election in this event.
fn is_campaign(event: &Event) -> bool {
    event.kind == Kind::Vote && event.facts.grants_vote.is_none()
}
