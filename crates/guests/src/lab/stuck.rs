//! The report on a *stall*: a majority of the servers owed a leader or agreement, and did not get there.
//!
//! The stall names that majority as its `group`, and those members that have made no progress as `lagging`.
//! Shortly before its deadline, each server has told its state, its last calls and its goroutines as events.

mod elections;

use super::event::{Area, Event, Kind};
use super::progress::Stall;
use super::run::Run;
use super::solution::Solution;
use super::text::{Text, seconds, server, servers};
use squall_core::collections::SharedSort;
use squall_core::ids::NodeId;

/// A stall in a run whose servers have told their state at its end.
pub(super) struct Stuck<'a> {
    pub(super) stall: &'a Stall,
    pub(super) run: &'a Run,
    pub(super) solution: &'a Solution,
}

impl<'a> Stuck<'a> {
    /// What has gone wrong, in a few words.
    pub(super) fn title(&self) -> &'static str {
        if !self.stall.had_leader {
            "no leader"
        } else if self.has_commands() {
            "no agreement"
        } else {
            "no leader that all follow"
        }
    }

    /// Says what was owed, and what came of it.
    pub(super) fn write(&self, text: &mut Text) {
        let Stall { period, group, .. } = self.stall;
        let conditions = if self.is_whole_cluster() {
            "all servers ran and all messages arrived".into()
        } else {
            format!("the majority {} ran and got each other's messages", servers(group.iter()))
        };
        let since = seconds(period.start);
        let length = period.end.since(period.start);
        text.indented(&format!(
            "From {since} on {conditions}, but for {length} {}.",
            self.what_was_missing()
        ));

        // Servers that are together need only one election.
        let elections = self.leaders_elected();
        if elections > 1 {
            text.indented(&format!("They elected {elections} leaders in that time."));
        }

        self.write_rule(text);
        self.write_missing_applies(text);
        if let Some(clue) = self.clue_to_elections() {
            text.indented(&clue.text);
        }
    }

    /// The events of the group's members during the stall.
    fn events(&self) -> impl Iterator<Item = &'a Event> {
        let Stall { period, group, .. } = self.stall;
        self.run.events.iter().filter(|event| group.contains(event.node) && period.contains(&event.time))
    }

    fn leaders_elected(&self) -> usize {
        self.events().filter(|event| event.kind == Kind::Leader).count()
    }

    /// Names the rule that is broken.
    fn write_rule(&self, text: &mut Text) {
        let deadlines = "The course allows 5 seconds for a leader, and 10 for agreement.";
        if self.is_whole_cluster() {
            text.indented(&format!("Broken rule: a cluster without faults makes progress. {deadlines}"));
        } else {
            let rule = "Section 2: Raft works as long as any majority of the servers can talk to each other.";
            let hint = "A call to a server that is away returns only after up to 7 seconds.";
            text.indented(&format!("Broken rule: {rule} {deadlines} {hint}"));
        }
    }

    /// Points to the code that sends on `applyCh`, if that may be all that is wrong.
    fn write_missing_applies(&self, text: &mut Text) {
        let sends = match &self.solution.places.apply_sends[..] {
            [] => String::new(),
            places => format!("Your code sends on applyCh in {}.", places.join(", ")),
        };

        if let Some(Unapplied { node, applied, committed }) = self.committed_but_not_applied() {
            let name = server(node);
            text.indented(&format!(
                "{name} has committed index {committed}, but applied only up to {applied}. {sends}"
            ));
        } else if self.has_never_applied() {
            text.indented(&format!("No server has ever applied a command in this run. {sends}"));
        }
    }

    /// The end of a sentence on what the group has failed to do.
    fn what_was_missing(&self) -> String {
        if !self.stall.had_leader {
            return "none of them was elected".into();
        }

        let lagging = servers(self.stall.lagging.iter());
        let all_lag = self.stall.lagging == self.stall.group;
        if self.has_commands() {
            if all_lag {
                "none of them applied a new command".into()
            } else if self.stall.have_others_applied {
                format!("{lagging} applied no new command, unlike the others")
            } else {
                format!("{lagging} applied no new command")
            }
        } else if all_lag {
            "no leader stayed until the others had its term".into()
        } else {
            format!("{lagging} did not follow the leader")
        }
    }

    /// Whether the servers get commands. In the part `elections` they don't.
    fn has_commands(&self) -> bool {
        self.run.script.clients.is_some()
    }

    fn is_whole_cluster(&self) -> bool {
        self.stall.group.len() == self.run.script.cluster.voters
    }

    /// Whether no server has applied anything in the whole run, in spite of a leader and commands.
    fn has_never_applied(&self) -> bool {
        self.stall.had_leader && self.has_commands() && self.run.applied == 0
    }

    /// The first server that lags only in handing entries to its service.
    fn committed_but_not_applied(&self) -> Option<Unapplied> {
        for state in self.run.events.iter().filter(|event| event.kind == Kind::State) {
            // A state has the last applied index as its first index, and the commit index as its last.
            if self.stall.lagging.contains(state.node) && state.first_index < state.last_index {
                return Some(Unapplied {
                    node: state.node,
                    applied: state.first_index,
                    committed: state.last_index,
                });
            }
        }
        None
    }

    /// Whether this departure from the paper can have led to the stall.
    pub(super) fn may_follow_from(&self, departure: &Event) -> bool {
        let is_at_lagging_server = self.stall.lagging.contains(departure.node);
        let is_during_stall =
            departure.time >= self.stall.period.start && self.stall.group.contains(departure.node);

        // If entries only fail to reach the service, nothing but the code that applies them matters.
        if self.committed_but_not_applied().is_some() || self.has_never_applied() {
            return departure.departs_in(Area::Apply) && is_at_lagging_server;
        }

        // Without commands only a leader and its term are owed. An election begins afresh in each term, so
        // earlier mistakes don't hinder it.
        if !self.stall.had_leader || !self.has_commands() {
            return departure.departs_in(Area::Vote) && is_during_stall;
        }

        // But a log that was spoilt at any time may keep its server behind.
        let is_about_entries = departure.departs_in(Area::Log) || departure.departs_in(Area::Apply);
        is_about_entries && (is_during_stall || is_at_lagging_server)
    }

    /// The code to look at if no departure explains the stall; `None` unless the run points to any.
    pub(super) fn suspect(&self) -> Option<String> {
        let places = &self.solution.places;
        if self.committed_but_not_applied().is_some() {
            return places.applier();
        }

        if let Some(clue) = self.clue_to_elections() {
            return clue.place;
        }

        // A server can do nothing while one of its goroutines waits with the lock.
        let final_states = self.final_states();
        if let Some(holder) = final_states.iter().find_map(|event| event.holder_of_lock()) {
            return Some(holder);
        }

        // A leader has to cope with refusals, if it stays long enough. A candidate may be refused rightly.
        let has_lasting_leader = self.stall.had_leader && self.leaders_elected() <= 1;
        let refused = final_states.into_iter().rfind(|event| event.facts.was_refused)?;
        if has_lasting_leader { places.behind(refused) } else { None }
    }

    /// The states of all servers, then the last calls that should have helped, and then the goroutines of the
    /// server that should have acted.
    ///
    /// Say n1 leads, and only n3 lags. This returns all states, the last calls from n1 to n3, and the
    /// goroutines of n3.
    pub(super) fn final_states(&self) -> Vec<&'a Event> {
        // The calls that should have helped go to a server that lags, or else to any other of the group.
        let caller = self.caller();
        let mut peers = self.stall.lagging.iter().chain(self.stall.group.iter());
        let callee = peers.find(|node| *node != caller);

        // If some servers get on, the caller does its work, and the one that lags should have acted.
        let all_lag = self.stall.lagging == self.stall.group;
        let idle_server = match self.committed_but_not_applied() {
            Some(unapplied) => unapplied.node,
            None if all_lag => caller,
            None => callee.unwrap_or(caller),
        };

        let mut states = Vec::new();
        let mut calls = Vec::new();
        let mut goroutines = Vec::new();
        for event in &self.run.events {
            match event.kind {
                Kind::State => states.push(event),
                Kind::Call(peer) if event.node == caller && Some(peer) == callee => calls.push(event),
                Kind::Goroutines if event.node == idle_server => goroutines.push(event),
                _ => {}
            }
        }

        states.sort_shared_by_key(|state| state.node);
        [states, calls, goroutines].concat()
    }

    /// The server whose calls should have ended the stall: the last leader of the group, or without one the
    /// last member that has taken part in an election.
    fn caller(&self) -> NodeId {
        let group = self.stall.group;
        let wanted = if self.stall.had_leader { Kind::Leader } else { Kind::Vote };
        match self.run.events.iter().rfind(|event| event.kind == wanted && group.contains(event.node)) {
            Some(event) => event.node,
            None => group.iter().next().unwrap_or(NodeId(1)),
        }
    }
}

/// A server that has committed more than it has applied, with both indexes.
struct Unapplied {
    node: NodeId,
    applied: u64,
    committed: u64,
}
