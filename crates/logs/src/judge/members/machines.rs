//! Keeps machines apart that claim to be the same member.
//!
//! A machine is known by its log and by the name in its settings. A member's id is in its data. So a copied
//! disk, or one snapshot that is restored on several machines, gives two machines the same id.

use super::owners::only;
use super::streams;
use crate::diagnosis::System;
use crate::event::{Event, Fact, Id};
use crate::judge::states::MOST_MEMBERS;
use crate::read::{Link, Logs};
use crate::time::{SECOND, Time};
use squall_core::collections::{SharedSort, SortedMap, SortedSet};
use std::collections::BTreeMap;

/// The time in which one machine had one id.
struct Tenure {
    name: Id,
    id: Id,
    former_id: Option<Id>,
    /// The first stream with the machine's source, which its rotated files share.
    source: usize,
    from: Time,
    until: Time,
    /// Whether the machine had known this id as that of another member.
    was_of_peer: bool,
    is_shut_down: bool,
    is_only_voter: bool,
    first_term_won: Option<u64>,
}

impl Tenure {
    /// Whether this machine took an id that another one still had. Otherwise the member has only moved.
    fn copies(&self, earlier: &Self) -> bool {
        let have_run_together = earlier.from <= self.until && self.from + SECOND < earlier.until;

        // A calm member logs nothing, so the end of its log is not that of its process.
        let repeats_election = self.first_term_won.is_some() && self.first_term_won == earlier.first_term_won;
        let is_no_move = !earlier.is_shut_down && (repeats_election || self.was_of_peer);
        self.id == earlier.id && self.name != earlier.name && (have_run_together || is_no_move)
    }
}

/// Corrects the writers of events, and adds an event for each start of a copy.
pub(super) fn tell_apart(logs: &mut Logs, events: &mut Vec<Event>) {
    drop_rival_claims(logs, events);

    let mut numbers = BTreeMap::new();
    let sources: Vec<usize> = (0..logs.streams.len())
        .map(|stream| *numbers.entry(streams::source(logs, stream)).or_insert(stream))
        .collect();
    let mut by_source = SortedMap::<usize, Vec<&Event>>::new();
    for event in events.iter().filter(|event| logs.streams[event.stream].system == Some(System::Etcd)) {
        by_source.get_or_default(sources[event.stream]).push(event);
    }

    let mut all = Vec::new();
    for mut log in by_source.into_values() {
        log.sort_by_key(|event| (event.time, event.line));
        all.extend(tenures(logs, sources[log[0].stream], &log).unwrap_or_default());
    }
    all.sort_shared_by_key(|tenure| (tenure.was_of_peer, tenure.from));
    all.drain(..all.len().saturating_sub(MOST_MEMBERS));

    // The first machine keeps the word for the id. Each copy gets a second word with the same text.
    let mut words: Vec<Id> = Vec::new();
    for (at, tenure) in all.iter().enumerate() {
        let in_older_file =
            all[..at].iter().position(|other| (other.name, other.id) == (tenure.name, tenure.id));
        let word = match in_older_file {
            Some(older) => words[older],
            None if all[..at].iter().any(|earlier| tenure.copies(earlier)) => logs.names.duplicate(tenure.id),
            None => tenure.id,
        };
        words.push(word);
        if word != tenure.id {
            let own = events.iter_mut().filter(|event| sources[event.stream] == tenure.source);
            let starts = give_to_copy(own, tenure, word);
            events.extend(starts);
        }
    }

    // A machine stays the same when it gets a new id, even if its log is rotated in between.
    for (tenure, word) in all.iter().zip(&words) {
        let is_former = |other: &Tenure| other.source == tenure.source && Some(other.id) == tenure.former_id;
        if let Some(former) = all.iter().position(is_former) {
            logs.names
                .links
                .insert(Link { words: [words[former], *word], stream: tenure.source }, tenure.from);
        }
    }
}

/// The ids that a log of etcd has had, unless it is not known to be one machine's.
fn tenures(logs: &Logs, source: usize, log: &[&Event]) -> Option<Vec<Tenure>> {
    let claims = log.iter().filter(|event| event.fact == Fact::Named).filter_map(|event| event.peer);
    let names: SortedSet<Id> = claims.filter(|word| !logs.names.words[*word].contains(':')).collect();
    let name = only(names.into_iter())?;

    let mut tenures: Vec<Tenure> = Vec::new();
    let mut voters = SortedSet::new();
    for event in log {
        if let Some(id) = event.own.filter(|id| tenures.last().is_none_or(|last| last.id != *id)) {
            // An id that comes and goes is a sign of interleaved logs.
            if tenures.len() >= MOST_MEMBERS
                || (event.fact != Fact::Started && tenures.iter().any(|tenure| tenure.id == id))
            {
                return None;
            }
            tenures.push(Tenure {
                name,
                id,
                former_id: tenures.last().map(|last| last.id).filter(|_| event.fact == Fact::Started),
                source,
                from: event.time,
                until: event.time,
                was_of_peer: voters.contains(&id),
                is_shut_down: false,
                is_only_voter: false,
                first_term_won: None,
            });
        }

        let Some(tenure) = tenures.last_mut() else { continue };
        if event.own.is_some() {
            tenure.until = tenure.until.max(event.time);
        }
        match event.fact {
            Fact::Stopping => tenure.is_shut_down = true,
            Fact::Started if event.own.is_some() => tenure.is_shut_down = false,
            Fact::Configured(size) => tenure.is_only_voter = size == 1,
            Fact::Voter => voters.extend(event.peer.filter(|peer| *peer != tenure.id)),
            Fact::Won(term) => tenure.first_term_won = tenure.first_term_won.or(term),
            _ => {}
        }
    }
    Some(tenures)
}

/// Puts a word of its own in place of the id that a machine has copied. Returns the events to add.
fn give_to_copy<'a>(log: impl Iterator<Item = &'a mut Event>, tenure: &Tenure, word: Id) -> Vec<Event> {
    let mut starts = Vec::new();
    for event in log.filter(|event| event.is_by(tenure.id)) {
        event.own = Some(word);

        // An only voter is a cluster of its own. Any other copy intrudes on the cluster of the original.
        if tenure.is_only_voter {
            event.peer = event.peer.map(|peer| if peer == tenure.id { word } else { peer });
        } else if event.fact == Fact::Started {
            starts.push(Event { fact: Fact::Copied, peer: Some(tenure.id), ..event.clone() });
        }
    }
    starts
}

/// Drops the names that servers were given by gossip, if two that ran at once have the same.
///
/// In JSON, a server of HashiCorp's is taken for the first one that it sees join. But it may log the lines of
/// its start out of order.
fn drop_rival_claims(logs: &Logs, events: &mut [Event]) {
    let is_claim = |event: &Event| {
        event.fact == Fact::Alive
            && event.own.is_some()
            && logs.streams[event.stream].system != Some(System::Etcd)
    };
    let claims: SortedSet<_> = events
        .iter()
        .filter(|event| is_claim(event))
        .take(MOST_MEMBERS)
        .map(|event| (event.stream, event.own))
        .collect();
    let starts = |stream: usize| -> SortedSet<Time> {
        events
            .iter()
            .filter(|event| event.stream == stream && event.fact == Fact::Started)
            .map(|event| event.time)
            .collect()
    };

    // Two files of one server agree on the starts in the time that both cover.
    let claims: Vec<_> = claims.into_iter().map(|(stream, name)| (stream, name, starts(stream))).collect();
    let mut disputed = SortedSet::new();
    for (stream, name, own_starts) in &claims {
        let Some((from, until)) = logs.streams[*stream].period else { continue };
        let mut of_namesakes =
            claims.iter().filter(|(_, other, _)| other == name).flat_map(|(_, _, starts)| starts.iter());
        if of_namesakes.any(|start| (from..until).contains(start) && !own_starts.contains(start)) {
            disputed.insert(*name);
        }
    }

    for event in events.iter_mut().filter(|event| is_claim(event) && disputed.contains(&event.own)) {
        event.own = None;
    }
}
