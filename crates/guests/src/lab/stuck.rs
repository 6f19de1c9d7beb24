//! The report on a cluster that owed a leader or agreement, and did not get there.

use super::event::{Event, Kind};
use super::progress::Stall;
use super::run::Run;
use super::solution::Solution;
use super::text::{Text, seconds, server, servers};
use squall::ids::NodeId;
use squall_core::collections::SharedSort;

/// A stall in a run whose servers have told their state at its end.
pub(super) struct Stuck<'a> {
    pub(super) stall: &'a Stall,
    pub(super) run: &'a Run,
    pub(super) solution: &'a Solution,
}

impl<'a> Stuck<'a> {
    pub(super) fn title(&self) -> &'static str {
        match (self.stall.had_leader, self.run.script.clients.is_some()) {
            (false, _) => "no leader",
            (true, true) => "no agreement",
            (true, false) => "no leader that all follow",
        }
    }

    /// Says what was owed, and what came of it.
    pub(super) fn write(&self, text: &mut Text) {
        let Stall { period, group, .. } = self.stall;
        let (since, length) = (seconds(period.start), period.end.since(period.start));
        let is_whole = group.len() == self.run.script.cluster.voters;

        let who = match is_whole {
            true => "all servers ran and all messages arrived".into(),
            false => format!("the majority {} ran and got each other's messages", servers(group.iter())),
        };
        text.paragraph(2, &format!("From {since} on {who}, but for {length} {}.", self.what_was_missing()));

        let is_election = |event: &&Event| {
            event.kind == Kind::Leader && group.contains(event.node) && period.contains(&event.time)
        };
        let elections = self.run.events.iter().filter(is_election).count();
        if elections > 1 {
            text.paragraph(2, &format!("They elected {elections} leaders in that time, so followers don't hear from a leader often enough."));
        }

        let deadlines = "The course allows 5 seconds for a leader, and 10 for agreement.";
        if is_whole {
            text.paragraph(2, &format!("Broken rule: a cluster without faults makes progress. {deadlines}"));
        } else {
            let rule = "Section 2: Raft works as long as any majority of the servers can talk to each other.";
            let hint = "A call to a server that is away returns only after up to 7 seconds.";
            text.paragraph(2, &format!("Broken rule: {rule} {deadlines} {hint}"));
        }

        let sends = match &self.solution.apply_places[..] {
            [] => "Squall finds no line of your code that sends on applyCh.".into(),
            places => format!("Your code sends on applyCh in {}.", places.join(", ")),
        };
        if let Some(state) = self.committed_but_not_applied() {
            let (applied, committed) = state.indexes;
            let name = server(state.node);
            text.paragraph(
                2,
                &format!("{name} has committed index {committed}, but applied only up to {applied}. {sends}"),
            );
        } else if self.has_never_applied() {
            text.paragraph(2, &format!("No server has ever applied a command in this run. {sends}"));
        }
    }

    fn what_was_missing(&self) -> String {
        let Stall { had_leader, group, lagging, .. } = self.stall;
        match (had_leader, self.run.script.clients.is_some(), lagging == group) {
            (false, ..) => "none of them was elected".into(),
            (_, true, true) => "none of them applied a new command".into(),
            (_, true, false) => {
                format!("{} applied no new command, unlike the others", servers(lagging.iter()))
            }
            (_, false, true) => "no leader stayed until the others had its term".into(),
            (_, false, false) => format!("{} did not follow the leader", servers(lagging.iter())),
        }
    }

    fn has_never_applied(&self) -> bool {
        self.stall.had_leader && self.run.script.clients.is_some() && self.run.applied == 0
    }

    /// The state of a server that lags only in handing entries to its service.
    fn committed_but_not_applied(&self) -> Option<&'a Event> {
        let is_lagging =
            |event: &&Event| event.kind == Kind::State && self.stall.lagging.contains(event.node);
        self.run.events.iter().filter(is_lagging).find(|state| state.indexes.1 > state.indexes.0)
    }

    /// Whether a departure can have led to the stall: it went on in that time, or has spoilt the log of a
    /// server that lags.
    pub(super) fn may_follow_from(&self, departure: &Event) -> bool {
        let name = departure.departure().unwrap_or_default();
        if self.committed_but_not_applied().is_some() || self.has_never_applied() {
            return name.starts_with("apply") && self.stall.lagging.contains(departure.node);
        }

        let is_in_period =
            departure.time >= self.stall.period.start && self.stall.group.contains(departure.node);
        let is_in_state = ["log", "apply"].iter().any(|area| name.starts_with(area));
        match self.stall.had_leader {
            true => is_in_state && (is_in_period || self.stall.lagging.contains(departure.node)),
            false => is_in_period && name.starts_with("vote"),
        }
    }

    /// The code to look at if no departure explains the stall.
    pub(super) fn suspect(&self) -> Option<String> {
        if self.committed_but_not_applied().is_some() {
            return self.solution.apply_places.first().cloned();
        }

        // If the last call was refused, either side may be wrong. A leader has to cope with refusals, but a
        // candidate can do nothing about them.
        let call = self.final_states().into_iter().rfind(|event| matches!(event.kind, Kind::Call(_)))?;
        let sender = self.solution.without_wrapper(&call.place()?).to_owned();
        Some(match call.detail_after("refused in ") {
            Some(handler) if self.stall.had_leader => format!("{sender}; then at {handler}"),
            Some(handler) => format!("{handler}; then at {sender}"),
            None => sender,
        })
    }

    /// The state of all servers, the last calls that should have helped, and the goroutines of the server
    /// that should have acted.
    pub(super) fn final_states(&self) -> Vec<&'a Event> {
        let caller = self.caller();
        let mut others = self.stall.lagging.iter().chain(self.stall.group.iter());
        let callee = others.find(|node| *node != caller);

        let is_alone_in_lagging = self.stall.lagging != self.stall.group;
        let waiting = match self.committed_but_not_applied() {
            Some(state) => state.node,
            None => callee.filter(|_| is_alone_in_lagging).unwrap_or(caller),
        };

        let is_shown = |event: &&Event| match event.kind {
            Kind::State => true,
            Kind::Call(peer) => event.node == caller && Some(peer) == callee,
            Kind::Goroutines => event.node == waiting,
            _ => false,
        };
        let mut shown: Vec<&Event> = self.run.events.iter().filter(is_shown).collect();
        shown.sort_shared_by_key(|event| {
            (event.kind != Kind::State, event.kind == Kind::Goroutines, event.node)
        });
        shown
    }

    /// The last leader of the group, or without one the last server that has taken part in an election.
    fn caller(&self) -> NodeId {
        let wanted = if self.stall.had_leader { Kind::Leader } else { Kind::Vote };
        let in_group = |event: &&Event| self.stall.group.contains(event.node);
        let last = self.run.events.iter().filter(in_group).rfind(|event| event.kind == wanted);
        last.map(|event| event.node).or(self.stall.group.iter().next()).unwrap_or(NodeId(1))
    }
}
